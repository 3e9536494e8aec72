"""What the API takes and gives in bodies: each schema of openapi.json, about a line a field.

A field is "name": kind, and "name!" if it is always there. A kind is the name of another schema, or a word of kinds.py;
field() adds a description and limits, in the keywords of JSON Schema.
"""
from kinds import FLAG, INT, TEXT, TIME, Fields, Schema, body, field, list_of, one_of, patch, record, schema_of, shown

STOCK_MAX = 10**12
PRICE_MAX = 10**11
QUANTITY_MAX = 10**6
YEAR_MS = 31536000000
UINT32_MAX = 2**32 - 1

WHOSE: Fields = {"sale_id!": "Id", "user_id!": "Id"}
USE_BY = field(TIME, "until when the user must have ordered; absent: no end")
REASON = field(TEXT, maxLength=120)
UNITS = field(INT, minimum=0, maximum=STOCK_MAX)
DURATION_MS = field(INT, minimum=1, maximum=YEAR_MS)
DECIMALS = field(INT, "decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none")
ENTRY_ID = field(TEXT, pattern="^[0-9a-f]{16}$")

# ---- stock ----

UNIT_COUNTS: Fields = {"available!": INT, "reserved!": INT, "sold!": INT, "received!": INT}
SKU: Fields = {
    "id!": "Id",
    "title!": TEXT,
    "version!": INT,
    **UNIT_COUNTS,
    "missing": field(INT, "units that orders hold, and that were written off: "
                          "available + reserved + sold = received + missing"),
    "low_units": field(INT, "with so many available, or fewer, stock is low; absent: never"),
    "oversell_allowance": INT,
}
MISSING_ORDER: Fields = {
    "id!": "OrderId",
    "order_id!": "OrderId",
    "reference": "Reference",
    **WHOSE,
    "status!": one_of("pending_payment", "paid"),
    "created_at!": TIME,
    "units!": field(INT, "of the SKU that the order holds"),
    "missing!": field(INT, "of these"),
}

# ---- sales ----

OFFER_SETTINGS: Fields = {
    "unit_price!": field(INT, minimum=0, maximum=PRICE_MAX),
    "units_per_order_max": field(INT, minimum=1, maximum=QUANTITY_MAX, default=QUANTITY_MAX),
    "oversell_allowance": field(INT, minimum=0, maximum=UINT32_MAX, default=0),
}
OFFER: Fields = {
    "sku!": "Id",
    "title": field(TEXT, "of the SKU; absent: it has none"),
    **shown(OFFER_SETTINGS),
    **{count: INT for count in ("available", "reserved", "sold")},
    "sold_out": field(FLAG, "true: no unit of it is left; absent otherwise. Also where figures are hidden"),
}
TOKEN_CLAIM: Fields = {
    "name!": field(TEXT, "as in the token's payload, at its top level", minLength=1, maxLength=96),
    "max_age_ms": field(INT, "the claim is a time, and not older; 0: any time, or true", minimum=0, maximum=YEAR_MS),
}
TOKEN_CLAIM_ABOUT = "a claim that the tokens of users must have, to take part in the sale"
SALE_SETTINGS: Fields = {
    "title": field(TEXT, maxLength=120, default=""),
    "currency!": "Currency",
    "eligibility_opens_at": TIME,
    "eligibility_closes_at": TIME,
    "opens_at!": TIME,
    "closes_at!": TIME,
    "payment_timeout_ms": field(DURATION_MS, default=900000),
    "late_payment": field(one_of("refund", "accept_if_available"), default="accept_if_available"),
    "eligibility_required": field(FLAG, "always true if there is an open_to_all_at", default=False),
    "open_to_all_at": field(TIME, "from then on everybody can order, with or without an eligibility"),
    "eligibility_granted_by": field(one_of("users", "shop"), "who grants eligibilities: the users, who ask for their own, or the "
                                    "shop alone, with an API key or holdfastctl. Not named: the shop if there is an "
                                    "open_to_all_at, else the users"),
    "rehearsal": field(FLAG, "it is played before the real sale, and can be cleared", default=False),
    "orders_per_user_max": field(INT, minimum=1, maximum=UINT32_MAX, default=1),
    "units_per_user_max": field(INT, minimum=0, maximum=UINT32_MAX, default=0),
    "eligibility_limit": field(UNITS, default=0),
    "eligibility_ratio_permille": field(INT, minimum=0, maximum=UINT32_MAX, default=0),
    "strikes_max": field(INT, minimum=0, maximum=UINT32_MAX, default=0),
    "denial_ms": field(INT, minimum=0, maximum=YEAR_MS, default=0),
    "draft": field(FLAG, "nobody can order, and only callers with an API key see the sale", default=False),
    "figures_hidden": field(FLAG, "callers without an API key see whether units are left, not how many", default=False),
    "allocation": field(one_of("first_come", "line", "draw"), "who gets the units first", default="first_come"),
    "line_payment_timeout_ms": field(INT, "how long an order from the line can be paid; 0: as long as others", minimum=0,
                                     maximum=YEAR_MS, default=0),
    "draws_at": field(TIME, "of a draw: when entries close"),
    "draw_source": field(TEXT, "of a draw: which public value will rank the entries", maxLength=128),
}
CLAIMS_ABOUT = "claims that users' tokens must have; API keys are not asked"
SALE_PUT: Fields = {
    **SALE_SETTINGS,
    "token_claims": field(list_of("TokenClaimPut"), CLAIMS_ABOUT, maxItems=4),
    "offers!": field(list_of("OfferPut"), minItems=1, maxItems=64),
}
SALE: Fields = {
    "id!": "Id",
    "version!": INT,
    "phase!": one_of("scheduled", "eligibility", "waiting", "open", "paused", "closed"),
    "sold_out!": FLAG,
    **shown(SALE_SETTINGS, but=("rehearsal", "draft", "figures_hidden")),
    "currency_decimals": DECIMALS,
    "token_claims": field(list_of("TokenClaim"), CLAIMS_ABOUT),
    "eligibilities_granted": INT,
    "orders_placed": field(INT, "orders accepted since the sale was made, whatever became of them"),
    "orders_paid": field(INT, "orders paid, in time or late; an order refunded later still counts"),
    "orders_expired": field(INT, "orders not paid in time; one that is paid late and accepted counts in orders_paid, too"),
    "orders_cancelled": field(INT, "orders cancelled before they were paid"),
    "waiting": field(INT, "people in the line"),
    "changed_at": TIME,
    "changed_by": field(TEXT, "name of an API key, or holdfastctl"),
    "offers!": list_of("Offer"),
}

# ---- orders ----

LINES = field(list_of(body({"sku!": "Id", "quantity!": field(INT, minimum=1, maximum=QUANTITY_MAX)})), minItems=1, maxItems=16)
AMOUNT_MAX = field(INT, "the most that the order may cost, in minor units; if it costs more by now, the answer is PRICE_CHANGED",
                   minimum=0)
# What people write about an order: proto/record/order_text.h.
ORDER_TEXTS: Fields = {
    "reference": "Reference",
    "note": field(TEXT, "what shop or buyer want to say about the order: up to 120 bytes in one line", maxLength=120),
}
ORDER_POST: Fields = {
    "sale_id!": "Id",
    "user_id": "UserName",
    "lines!": LINES,
    **ORDER_TEXTS,
    "if_sold_out": field(one_of("refuse", "line"), "line: the user waits in the line then; only with one line", default="refuse"),
    "amount_max": AMOUNT_MAX,
}
ORDER_CHANGED: Fields = {"order_id!": "OrderId", "status!": "OrderStatus"}
MONEY: Fields = {"amount": INT, "currency": "Currency"}

# ---- what the pages of sales show: proto/record/sale_page.h ----

URL = field(TEXT, format="uri", maxLength=400)
PAGE_CONTENT: Fields = {
    "shop": field(TEXT, "the shop's name", maxLength=120),
    "description": field(TEXT, "what is sold: plain text of up to 1000 bytes, with line breaks", maxLength=1000),
    "picture_url": field(URL, "the gateway's picture-hosts must name its host"),
    "picture_text": field(TEXT, "what the picture shows, for those who cannot see it", maxLength=120),
    "logo_url": field(URL, "stands in place of the shop's name; picture-hosts must name its host"),
    "accent": field(TEXT, "the shop's colour, such as #7a1f5c", maxLength=7),
    "home_url": field(URL, "the logo leads there, and the button after paying"),
    "help_url": URL,
    "returns_url": URL,
    "terms_url": URL,
    "privacy_url": URL,
    "imprint_url": URL,
    "price_note": field(TEXT, "stands at the price, such as: VAT included, plus delivery", maxLength=120),
    "language": field(TEXT, "for browsers that ask for none that there is, and for previews of links; absent: en", maxLength=8),
    "robots": field(one_of("index", "noindex"), "whether search engines may list the page; absent: noindex"),
}
PAGE_OWN: Fields = {"own": field(list_of(TEXT), "to callers with an API key: the fields that are set for this sale, not for all")}

# ---- payments ----

TEXT_OR_INT: Schema = {"type": ["string", "integer", "null"]}
PAYMENT_EVENT: Fields = {
    "payment_id": field(TEXT_OR_INT, "the payment platform's id of this movement of money; without it the event's webhook-id "
                        "stands for it"),
    "order_id": "OrderId",
    "reference": field(TEXT, "instead of order_id: the shop's own name for the order", type=["string", "null"], maxLength=64),
    "amount": field(INT, "minor units of the currency", minimum=0),
    "currency": field(TEXT, "ISO 4217, in any case"),
    "paid_at": field(TEXT_OR_INT, "when the money was sent (a number: in seconds since 1970): in time is in time, however late "
                     "the report", format="date-time"),
    "refunded_amount": field(INT, "of payment.refunded: what went back of the payment until now, in all, in minor units",
                             minimum=0),
    "as_of": field(TEXT_OR_INT, "of payment.refunded: when refunded_amount was so (RFC 3339, or seconds since 1970). With it a "
                   "later amount may be smaller: a refund failed, or a dispute was won"),
    "reason": field(TEXT, "of payment.refunded: why, such as chargeback", type=["string", "null"]),
}
PAYMENT_STATE = one_of("to_return", "returned")

DENIAL: Fields = {"user_id!": "Id", "denied!": FLAG, "reason": TEXT, "strikes": INT, "until": TIME}

SCHEMAS: dict[str, Schema] = {
    "Id": field(TEXT, minLength=1, maxLength=64, pattern="^\\S(.*\\S)?$"),
    "UserName": field(TEXT, "the id of a user; one of more than 64 bytes has a short form, which answers show", minLength=1,
                      maxLength=255, pattern="^\\S(.*\\S)?$"),
    "OrderId": field(TEXT, "13 digits of Crockford's base 32", pattern="^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{12}$"),
    "Currency": field(TEXT, pattern="^[A-Z]{3}$"),
    "Reference": field(TEXT, "the shop's own name for an order, such as a cart's number: 1 to 64 bytes of visible text in UTF-8, "
                       "without a blank at either end", minLength=1, maxLength=64),
    "Empty": body({}),

    "Sku": record(SKU),
    "SkuPut": body({
        "title": field(TEXT, maxLength=120),
        "low_units": field(UNITS, "with so many available, or fewer, stock.low is reported; 0: never; absent: as it is"),
    }, answer=SKU),
    "Written": record({"id!": "Id", "title": TEXT, "version!": INT}),
    "Adjustment": body({
        "delta!": {**INT, "minimum": -STOCK_MAX, "maximum": STOCK_MAX, "not": {"const": 0}},
        "reason": REASON,
    }),
    "Adjusted": record({"sku!": "Id", "delta!": INT, "reason": TEXT}),
    "Count": body({
        "counted!": UNITS,
        "unshipped": field(UNITS, "sold units among them; default: all that are sold"),
        "reason": REASON,
    }),
    "Counted": record({"sku!": TEXT, "counted!": INT, "change!": field(INT, "what it differed by"), "reason!": TEXT}),
    "WriteOff": body({
        "units!": field(UNITS, "that are gone, whether orders hold them or not", minimum=1),
        "reason": REASON,
    }),
    "WrittenOff": record({
        "sku": TEXT,
        "units": INT,
        "reason": TEXT,
        "missing": field(INT, "units of the SKU that orders hold, and that are gone"),
        "orders": field(list_of("MissingOrder"), "those that cannot be served now"),
        "more_orders": field(FLAG, "true: GET /v1/skus/{sku}/missing has all of them"),
    }),
    "MissingOrder": record(MISSING_ORDER, "An order that cannot be served now."),
    "StockChange": record({
        "sequence!": INT,
        "kind!": one_of("adjustment", "count", "write_off", "refund"),
        "change!": INT,
        **UNIT_COUNTS,
        "missing!": field(INT, "units that orders hold, and that were written off"),
        "order": "OrderId",
        "changed_at!": TIME,
        "by!": TEXT,
        "reason!": TEXT,
        "log_index!": INT,
    }),

    "Offer": record(OFFER),
    "OfferPut": body({"sku!": "Id", **OFFER_SETTINGS}, answer=OFFER),
    "OneOfferPut": body({"sku": "Id", **OFFER_SETTINGS}, answer=OFFER),
    "OneOfferPatch": patch({"sku": "Id", **OFFER_SETTINGS}, OFFER),
    "OfferWritten": record({"sale_id!": "Id", "sku!": "Id", **shown(OFFER_SETTINGS), "version!": INT}),
    "TokenClaim": record(TOKEN_CLAIM, TOKEN_CLAIM_ABOUT),
    "TokenClaimPut": body(TOKEN_CLAIM, TOKEN_CLAIM_ABOUT),
    "Sale": record(SALE),
    "SalePut": body(SALE_PUT, "null stands for the default of an optional field. Fields that are only read are ignored.", SALE),
    "SalePatch": patch(SALE_PUT, SALE, ", offers are replaced as a whole"),
    "SaleReopen": body({"closes_at": field(TIME, "the new end; default: as it is", type=["string", "null"])}),
    "SaleControlled": record({"id!": "Id", "version!": INT, "phase!": TEXT}),
    "SaleChange": record({
        "sequence!": INT,
        "version!": field(INT, "of the sale, right after it"),
        "changed_at!": TIME,
        "by": field(TEXT, "name of the API key, or holdfastctl with the user"),
        "sku": "Id",
        "fields": {"type": "object", "description": "what changed, by name; null where there was, or is, nothing",
                   "additionalProperties": record({"old": {}, "new": {}})},
        "log_index": INT,
    }, "a change of the sale's own fields, or with sku of one offer"),

    "EligibilityPost": body({
        "user_id": "UserName",
        "use_by": field(TIME, "backend only: until when the user must have ordered"),
    }),
    "EligibilityGranted": record({**WHOSE, "granted!": {"const": True}, "use_by": USE_BY}),
    "Eligibility": record({**WHOSE, "granted!": FLAG, "granted_at": TIME, "orders": INT, "units": INT, "use_by": USE_BY}),

    "OrderStatus": one_of("pending_payment", "paid", "cancelled", "expired", "refund_due", "refunded"),
    "OrderPost": body(ORDER_POST),
    "OrderPlaced": record({
        "order_id!": "OrderId",
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": list_of(record({"sku": "Id", "quantity": INT})),
        "amount!": INT,
        "currency!": "Currency",
        "created_at!": TIME,
        "pay_by": TIME,
        **ORDER_TEXTS,
    }),
    "OrdersPost": body({"orders!": field(list_of(body({
        "key!": field(TEXT, "the Idempotency-Key of this order", minLength=1, maxLength=128),
        **{name: kind for name, kind in ORDER_POST.items() if name != "user_id"},
        "user_id!": "Id",
    })), minItems=1, maxItems=1000)}),
    "OrdersPlaced": record({"results!": field(list_of(record({
        "key!": TEXT,
        "status!": field(INT, "what POST /v1/orders would answer with"),
        "order": "OrderPlaced",
        "problem": "Problem",
        "replayed": field(FLAG, "true: the key was known, and this is its answer"),
        "entry": "Entry",
    })), "in the order of the request")}),
    "Order": record({
        "order_id!": "OrderId",
        "version!": INT,
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": list_of(record({
            "sku": "Id",
            "quantity": INT,
            "unit_price": INT,
            "refunded": field(INT, "of the quantity: units that were refunded"),
        })),
        "amount!": INT,
        "refunded_amount!": field(INT, "of the amount: what was given back"),
        "currency!": "Currency",
        "created_at!": TIME,
        "pay_by": TIME,
        "changed_at": TIME,
        "created_index": INT,
        "changed_index": INT,
        **ORDER_TEXTS,
        "rehearsal": field(FLAG, "true: it was placed in a rehearsal, do not ship it; absent otherwise"),
        "from_line": field(FLAG, "true: it came from the line; absent otherwise"),
        "replaces": field("OrderId", "the order in whose place this one came: one that was replaced, or cancelled in part; "
                          "absent if there is none"),
        "replaced_by": field("OrderId", "of a cancelled order: the one that came in its place; absent if there is none"),
    }),
    "OrderChanged": record(ORDER_CHANGED),
    "OrderReplaced": record({**ORDER_CHANGED, "replaces": "OrderId", **MONEY, "pay_by": TIME}),
    "OrderCancel": body({"lines": field(LINES, "take these units back only; the rest is a new order")}),
    "OrderReplace": body({"lines!": LINES, **ORDER_TEXTS, "amount_max": AMOUNT_MAX}),
    "OrderRefund": body({
        "lines": field(LINES, "refund these units only"),
        "amount": field(INT, "refund this much money only, in minor units; not together with lines or restock", minimum=1),
        "restock": field(FLAG, default=False),
        "reason": REASON,
    }),
    "OrderRefunded": record({
        **ORDER_CHANGED,
        "currency": "Currency",
        "refunded_now": field(INT, "what this refund gives back"),
        "refunded_amount": field(INT, "what the order has given back in all"),
    }),
    "OrderExtend": body({
        "pay_by": field(TIME, "the new deadline, later than the present one and at most a year from now"),
        "extend_ms": field(DURATION_MS, "by how much the deadline is later than the present one; needs an Idempotency-Key"),
    }, "one of both", minProperties=1, maxProperties=1),
    "OrderExtended": record({**ORDER_CHANGED, "pay_by!": TIME}),
    "OrderPatch": body({name: {"anyOf": [schema_of(kind), {"type": "null"}], "description": "null takes it away"}
                        for name, kind in ORDER_TEXTS.items()}, minProperties=1),
    "OrderPatched": record({"order_id!": "OrderId", "status": "OrderStatus", **ORDER_TEXTS}),
    "OrderRequest": record({
        "key": TEXT,
        "state!": one_of("pending", "placed", "refused", "not_placed", "in_line"),
        "order_id": "OrderId",
        **MONEY,
        "created_at": TIME,
        "pay_by": TIME,
        "user_id": "Id",
        "status": field("OrderStatus", "of the order now"),
        "problem": "Problem",
        "until": field(TIME, "of a pending one: its outcome is certain by then"),
        "entry_id": ENTRY_ID,
    }),

    "PaymentEvent": record({
        "type!": field(TEXT, "payment.succeeded: money came; payment.refunded: some of it went back. Events of all other types "
                       "are ignored"),
        **PAYMENT_EVENT,
        "data": record(PAYMENT_EVENT, additionalProperties=True),
    }, "The fields of a payment stand beside type, or within data. Fields that are not listed are ignored",
        additionalProperties=True),
    "PaymentOutcome": record({
        "outcome!": one_of("paid", "refund_due", "rejected", "unmatched", "ignored", "refunded"),
        "reason": TEXT,
        "detail": TEXT,
        "order_id": "OrderId",
        "status": "OrderStatus",
        "replaced_by": field("OrderId", "the order that took the place of this one: the payment can be reported for it"),
        "order_amount": field(INT, "what the order costs, if the payment differs"),
        "order_currency": "Currency",
        "payment_id": TEXT,
        "state": field(PAYMENT_STATE, "of a refunded payment that must go back as a whole"),
        "refunded_amount": field(INT, "of a refund: what the order has given back, or what went back of a payment with state"),
        "currency": "Currency",
        "currency_decimals": DECIMALS,
    }),
    "Payment": record({
        "payment_id!": TEXT,
        "state!": PAYMENT_STATE,
        "reason": TEXT,
        **MONEY,
        "currency_decimals": DECIMALS,
        "unreadable": field(TEXT, "fields that could not be read, as the platform wrote them; amount and currency are missing "
                            "when they are among them"),
        "order_id": "OrderId",
        "received_at": TIME,
        "paid_at": TIME,
        "refunded_amount": field(INT, "a part of amount that went back already; absent if there is none"),
    }),
    "OrderPayments": record({
        "order_id!": "OrderId",
        "payments!": list_of(record({
            "payment_id!": TEXT,
            "outcome!": one_of("paid", "refund_due", "rejected"),
            **MONEY,
            "currency_decimals": DECIMALS,
            "reason": field(TEXT, "why it was rejected"),
            "received_at!": TIME,
            "paid_at": TIME,
            "refunded_amount": field(INT, "of a payment that must go back: so much did until now"),
            "returned_at": TIME,
            "returned_by": TEXT,
        })),
        "refunds!": list_of(record({
            "refunded_at!": TIME,
            "amount!": INT,
            "currency!": "Currency",
            "currency_decimals": DECIMALS,
            "reason": TEXT,
            "lines!": field(list_of(record({"sku!": "Id", "quantity!": INT})),
                            "units that were given back; empty if it was only money"),
            "restocked!": FLAG,
            "by": field(TEXT, "an API key's name, ctl for holdfastctl, platform for the payment platform"),
        })),
    }, "oldest first"),

    "LeasePost": body({"name!": "Id", "owner!": "Id", "ttl_ms!": DURATION_MS}),
    "LeaseRenew": body({"owner!": "Id", "fencing_token!": field(INT, minimum=1), "ttl_ms!": DURATION_MS}),
    "Lease": record({"name!": "Id", "owner!": "Id", "fencing_token!": INT, "expires_at": TIME}),

    "PageContent": record({**PAGE_CONTENT, **PAGE_OWN}, "what the shop has not set is absent"),
    "PageContentPatch": patch(PAGE_CONTENT, PAGE_OWN),

    "Denial": record(DENIAL),
    "DenialPut": body({"reason": REASON, "until": TIME}, answer={**DENIAL, "user_id": "UserName"}),

    "Buyer": record({
        "sale_id!": "Id",
        "state!": field(one_of("soon", "eligibility", "granted", "exhausted", "waiting", "open", "line", "draw", "not_drawn",
                               "turn", "pending", "paid", "sold_out", "expired", "denied", "paused", "closed"),
                        "what the sale is for this buyer now"),
        "until": field(TIME, "when the state changes by itself; absent: nobody knows"),
        "next_ms!": field(INT, "in how many milliseconds to ask again"),
        "time!": field(TIME, "the cluster's time"),
        "can_enter": field(FLAG, "true: the buyer can enter the line or the draw; absent otherwise"),
        "claim_needed": field(TEXT, "a claim that the user's token needs soon, to take part; null: none. Only for user tokens",
                              type=["string", "null"]),
        "eligibility": "Eligibility",
        "order": "Order",
        "paid_order_id": field(TEXT, "another order than `order` that the buyer has paid in this sale; absent: none"),
        "checkout_url": field(TEXT, "where the buyer pays the order: docs/guides/sale-page.md; absent: the gateway knows no checkout, "
                              "or there is nothing to pay"),
        "denied": field(FLAG, "true: the buyer is on the denylist; absent otherwise"),
        "denied_until": field(TIME, "the buyer is on the denylist until then"),
        "sale!": "Sale",
        "entry": "Entry",
    }),
    "EntryPost": body({
        "sku!": "Id",
        "quantity!": field(INT, minimum=1),
        "user_id": field("UserName", "needed from back ends"),
    }),
    "Entry": record({
        "entry_id": ENTRY_ID,
        **WHOSE,
        "state!": one_of("waiting", "ordered", "left", "over"),
        "sku!": "Id",
        "quantity!": INT,
        "entered_at": TIME,
        "people_ahead": field(INT, "absent before the draw"),
        "units_ahead": INT,
        "units_left": field(INT, "that can still go to the line: free, or ordered and not paid"),
        "outlook": field(one_of("likely", "possible", "unlikely"), "whether units reach this entry: enough are free; so many may "
                         "come back from orders that are not paid; neither"),
        "wait_ms": record({"from!": INT, "to!": INT}, "until the turn; absent when none is to be expected"),
        "order_id": field("OrderId", "that the entry became"),
    }),
    "Draw": record({
        "sale_id!": "Id",
        "state!": one_of("open", "sealing", "sealed", "ranking", "done"),
        "draws_at!": field(TIME, "when entries close"),
        "source!": field(TEXT, "which public value ranks the entries"),
        "entries": INT,
        "seal": field(TEXT, "SHA-256 of the list of entries", pattern="^[0-9a-f]{64}$"),
        "value": TEXT,
    }),
    "DrawPost": body({"value!": field(TEXT, "the public value", maxLength=128)}),
    "DrawMade": record({"sale_id!": "Id", "value!": TEXT}),

    "Cluster": record({
        "status!": field(TEXT, "healthy, or what is wrong: as holdfastctl status says it"),
        "takes_orders!": field(FLAG, "false: nobody can order now; problems begins with the reason"),
        "problems!": field(list_of(TEXT), "what needs somebody, and what to do"),
        "warnings": field(list_of(TEXT), "what will need somebody soon, such as a limit that is nearly reached, and what to do; "
                          "status stays healthy"),
        "limits": field(list_of(record({"name": TEXT, "used": INT, "max": INT})), "how full each limit of the cluster is"),
        "leader_id": field(INT, "absent: none"),
        "time": TIME,
        "orders_in_memory": INT,
        "nodes!": list_of(record({
            "id!": INT,
            "role!": one_of("leader", "follower", "candidate", "voter", "standby", "spare"),
            "answers!": FLAG,
            "ready": FLAG,
            "entries_behind": field(INT, "log entries that the leader has committed and this node has not applied; without a "
                                    "leader: that this node knows"),
            "disk_free_bytes": INT,
            "disk_low": FLAG,
            "clock_offset_ms": INT,
            "version": TEXT,
        })),
        "postgres!": record({
            "state!": field(one_of("none", "configured", "connected", "not connected"),
                            "none: there is none, or there is no leader that tells (no leader_id)"),
            "events_pending!": INT,
            "lag_ms!": INT,
            "servers!": list_of(record({"name!": TEXT, "connected!": FLAG, "shards!": field(INT, "whose orders lie there")})),
        }),
        "orders!": record({
            "step_ms!": INT,
            **{name: list_of(INT) for name in ("placed!", "refused!", "p50_us!", "p99_us!")},
            "turned_away!": field(list_of(INT), "429 and 503"),
            "leader_id!": field(list_of(INT), "the node that led when the step ended; 0: none that this gateway knew"),
            "until": field(TIME, "when the last step ended, by the cluster's time"),
        }, "of this gateway in the last ten minutes, a number for each step, oldest first"),
    }),
    "Leader": body({"node_id!": field(INT, minimum=1)}),
    "Caller": record({
        "name!": field(TEXT, "of the API key"),
        "role!": TEXT,
        "routes!": field(list_of(TEXT), "what the role allows on this listener, such as POST /v1/orders/{order}/refund"),
    }),
    "Sink": record({
        "name!": TEXT,
        "kind!": one_of("webhook", "nats"),
        "state!": field(one_of("delivering", "refusing", "behind", "away", "disabled"),
                        "away: it takes no events now; behind: by more than 30 s"),
        "reason": field(TEXT, "why it is disabled or away, or its last refusal"),
        "away_ms": field(INT, "since when it is away"),
        "events_pending!": field(INT, "not sent yet, about"),
        "lag_ms!": field(INT, "age of the oldest event that was not sent"),
        "events_refused!": field(INT, "will be sent again"),
        "events_waiting!": field(INT, "behind a refused one of the same order"),
        "events_dead!": field(INT, "given up, until somebody retries or skips them"),
    }),
    "SinkPage": record({"items!": list_of("Sink")}),
    "Version": record({
        "program!": TEXT,
        "version!": TEXT,
        "api!": TEXT,
        "commit!": field(TEXT, "that it was built from; ends with +changes if its sources differed"),
    }),
    "Time": record({"time!": TIME}),
    "OpenApi": {"type": "object"},
}
