"""What the API takes and gives in bodies: each schema of openapi.json, about a line a field.

A field is "name": kind, and "name!" if it is always there. A kind is the name of another schema, or a word of kinds.py;
field() adds a description and limits, in the keywords of JSON Schema.
"""
from kinds import FLAG, INT, TEXT, TIME, Fields, Schema, body, field, list_of, one_of, patch, record, schema_of, shown
from sale_options import EARLY_OPTIONS, LATER_OPTIONS

STOCK_MAX = 10**12
PRICE_MAX = 10**11
QUANTITY_MAX = 10**6
YEAR_MS = 31536000000
UINT32_MAX = 2**32 - 1

WHOSE: Fields = {"sale_id!": "Id", "user_id!": "Id"}
USE_BY = field(TIME, "the deadline for ordering; absent if there is none")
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
    "missing": field(INT, "written-off units that orders still hold: available + reserved + sold = received + missing"),
    "low_units": field(INT, "stock is low at or below this number of available units; absent if not set"),
    "oversell_allowance": INT,
    "parts": field(list_of(record({"sku!": "Id", "quantity!": INT})),
                   "what one unit is made of; the figures are then what the scarcest part allows. Absent without parts"),
}
STOCK_CHANGE_KIND = one_of("adjustment", "count", "write_off", "refund")
MISSING_ORDER: Fields = {
    "id!": "OrderId",
    "order_id!": "OrderId",
    "reference": "Reference",
    **WHOSE,
    "status!": one_of("pending_payment", "paid"),
    "created_at!": TIME,
    "units!": field(INT, "units of the SKU that the order holds"),
    "missing!": field(INT, "how many of those units are missing"),
}

# ---- sales ----

OFFER_SETTINGS: Fields = {
    "unit_price!": field(INT, minimum=0, maximum=PRICE_MAX),
    "units_per_order_max": field(INT, minimum=1, maximum=QUANTITY_MAX, default=QUANTITY_MAX),
    "oversell_allowance": field(INT, minimum=0, maximum=UINT32_MAX, default=0),
}
OFFER: Fields = {
    "sku!": "Id",
    "title": field(TEXT, "the SKU's title, if it has one"),
    **shown(OFFER_SETTINGS),
    **{count: INT for count in ("available", "reserved", "sold")},
    "sold_out": field(FLAG, "true if no unit is left, even when figures are hidden; absent otherwise"),
    "has_parts": field(FLAG, "true if the SKU has parts, which other offers may share: do not add up its figures"),
}
TOKEN_CLAIM: Fields = {
    "name!": field(TEXT, "the name of a top-level claim in the token's payload", minLength=1, maxLength=96),
    "max_age_ms": field(INT, "the claim must be a time of at most this age; 0: any time, or true", minimum=0, maximum=YEAR_MS),
}
TOKEN_CLAIM_ABOUT = "a claim that a user's token must have to take part in the sale"
SALE_SETTINGS: Fields = {
    "title": field(TEXT, maxLength=120, default=""),
    "currency!": "Currency",
    **EARLY_OPTIONS,
    "draw_source": field(TEXT, "for a draw: which public value will rank the entries", maxLength=128),
    **LATER_OPTIONS,
}
CLAIMS_ABOUT = "claims that user tokens must have; API keys are exempt"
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
    **shown(SALE_SETTINGS, but=("rehearsal", "draft", "figures_hidden", *LATER_OPTIONS)),
    "currency_decimals": DECIMALS,
    "token_claims": field(list_of("TokenClaim"), CLAIMS_ABOUT),
    "eligibilities_granted": INT,
    "orders_placed": field(INT, "all accepted orders, whatever their current status"),
    "orders_paid": field(INT, "orders paid, in time or late; an order refunded later still counts"),
    "orders_expired": field(INT, "orders not paid in time; one that is paid late and accepted counts in orders_paid, too"),
    "orders_cancelled": field(INT, "orders cancelled before they were paid"),
    "orders_replaced": field(INT, "unpaid orders that gave way to a new one; each adds 1 to orders_placed and orders_cancelled"),
    "orders_exchanged": field(INT, "exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid"),
    "waiting": field(INT, "people in the waiting line"),
    "changed_at": TIME,
    "changed_by": field(TEXT, "name of an API key, or holdfastctl"),
    "offers!": list_of("Offer"),
}
CHANGED_FIELDS: Schema = {"type": "object", "additionalProperties": record({"old": {}, "new": {}}),
                          "description": "the changed fields by name; null means that there was or is no value"}

# ---- orders ----

LINES = field(list_of(body({"sku!": "Id", "quantity!": field(INT, minimum=1, maximum=QUANTITY_MAX)})), minItems=1, maxItems=16)
AMOUNT_MAX = field(INT, "the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED",
                   minimum=0)
# What people write about an order: proto/record/order_text.h.
ORDER_TEXTS: Fields = {
    "reference": "Reference",
    "note": field(TEXT, "a note from the shop or the buyer: one line of up to 120 bytes", maxLength=120),
}
# The optional fields of an order, in responses and events: proto/record/order_fields.h.
ORDER_FIELDS: Fields = {
    **ORDER_TEXTS,
    "from_line": field(FLAG, "true if the order came from the waiting line; absent otherwise"),
    "rehearsal": field(FLAG, "true for an order of a rehearsal, which must not be shipped; absent otherwise"),
    "replaces": field("OrderId", "the previous order, after a replacement, a partial cancellation or an exchange"),
    "replaced_by": field("OrderId", "the next order, after a replacement, a partial cancellation or an exchange"),
    "extras": field(list_of("Extra"), "absent if there are none"),
    "paid_with": field("OrderId", "the order that has the payment, if the exchange of a paid order created this one"),
    "payment_pending": field(FLAG, "true while a payment for the unpaid order is under way; absent otherwise"),
    "extras_version": field(INT, "the version in which the shop last changed the amounts of the extras; absent if it has not"),
    "exchanges_closed": field(FLAG, "true if the shop has closed the order to its buyer's exchanges; absent otherwise"),
}
CLOSES_EXCHANGES = field(FLAG, "true closes the order to its buyer's exchanges, and false opens it")
EXTRA: Fields = {
    "label!": field(TEXT, "such as Delivery: 1 to 47 bytes of UTF-8", minLength=1, maxLength=47),
    "amount!": field(INT, "minor units; a discount is negative", minimum=-PRICE_MAX, maximum=PRICE_MAX),
}
EXTRAS = field(list_of("ExtraPut"), "delivery, tax, fees and discounts; only the shop sets them", maxItems=8)
GOODS_AMOUNT = field(INT, "the sum of the order lines")
TOTAL: Fields = {
    "amount!": field(INT, "the total: goods_amount plus the extras"),
    "goods_amount!": GOODS_AMOUNT,
    "extras": ORDER_FIELDS["extras"],
}
CHECKOUT_URL = field(TEXT, "where the buyer pays the order (docs/guides/checkout.md); absent if no checkout is configured, "
                     "nothing is to be paid, or a payment is under way")
ORDER_POST: Fields = {
    "sale_id!": "Id",
    "user_id": "UserName",
    "lines!": LINES,
    **ORDER_TEXTS,
    "if_sold_out": field(one_of("refuse", "line"), "line: if sold out, the user enters the waiting line; only for orders with "
                         "one order line", default="refuse"),
    "amount_max": AMOUNT_MAX,
    "extras": EXTRAS,
}
ORDER_CHANGED: Fields = {"order_id!": "OrderId", "status!": "OrderStatus"}
MONEY: Fields = {"amount": INT, "currency": "Currency"}

# ---- what the pages of sales show: proto/record/sale_page.h ----

URL = field(TEXT, format="uri", maxLength=400)
PAGE_CONTENT: Fields = {
    "shop": field(TEXT, "the shop's name", maxLength=120),
    "description": field(TEXT, "what is sold: plain text of up to 1000 bytes, with line breaks", maxLength=1000),
    "picture_url": field(URL, "its host must be listed in the gateway's picture-hosts"),
    "picture_text": field(TEXT, "the picture's alternative text", maxLength=120),
    "logo_url": field(URL, "shown instead of the shop's name; its host must be listed in picture-hosts"),
    "accent": field(TEXT, "the shop's colour, such as #7a1f5c", maxLength=7),
    "home_url": field(URL, "the target of the logo and of the button shown after payment"),
    "help_url": URL,
    "returns_url": URL,
    "terms_url": URL,
    "privacy_url": URL,
    "imprint_url": URL,
    "price_note": field(TEXT, "shown next to the price, such as: VAT included, plus delivery", maxLength=120),
    "language": field(TEXT, "for link previews and browsers that request no supported language; default: en", maxLength=8),
    "robots": field(one_of("index", "noindex"), "whether search engines may list the page; absent: noindex"),
}
PAGE_OWN: Fields = {"own": field(list_of(TEXT), "with an API key: the fields that this sale overrides")}

# ---- payments ----

TEXT_OR_INT: Schema = {"type": ["string", "integer", "null"]}
ORDER_VERSION = field(INT, "the order's version when the checkout began; the payment's extras do not count if the order's "
                      "extras_version is higher. Ignored before data format 6", minimum=1)
PAYMENT_EVENT: Fields = {
    "payment_id": field(TEXT_OR_INT, "the platform's id of this payment; default: the event's webhook-id"),
    "order_id": "OrderId",
    "reference": field(TEXT, "the order's reference, as an alternative to order_id", type=["string", "null"], maxLength=64),
    "amount": field(INT, "minor units of the currency", minimum=0),
    "currency": field(TEXT, "ISO 4217, in any case"),
    "paid_at": field(TEXT_OR_INT, "when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as "
                     "on time even if it is reported late", format="date-time"),
    "extras": field(list_of("ExtraPut"), "for payment.succeeded: they replace the order's extras if they add up to amount "
                    "with its order lines. Anything else is ignored", type=["array", "null"], maxItems=8),
    "order_version": {**ORDER_VERSION, **TEXT_OR_INT},
    "refunded_amount": field(INT, "for payment.refunded: the total refunded from this payment so far, in minor units",
                             minimum=0),
    "as_of": field(TEXT_OR_INT, "for payment.refunded: the time at which refunded_amount applied (RFC 3339 or Unix time in "
                   "seconds); it lets a later event lower the total after a failed refund or a won dispute", format="date-time"),
    "reason": field(TEXT, "for payment.refunded: the reason, such as chargeback", type=["string", "null"]),
}
PAYMENT_STATE = one_of("to_return", "returned")
REVIEW: Fields = {"review_reason": field(TEXT, "why the payment may have paid its order after all: ORDER_LOST, ORDER_DELETED or "
                                         "PAYMENT_UNKNOWN; do not refund such a payment automatically")}

DENIAL: Fields = {"user_id!": "Id", "denied!": FLAG, "reason": TEXT, "strikes": INT, "until": TIME}

SCHEMAS: dict[str, Schema] = {
    "Id": field(TEXT, minLength=1, maxLength=64, pattern="^\\S(.*\\S)?$"),
    "UserName": field(TEXT, "a user id; responses show an id of more than 64 bytes as a hash", minLength=1,
                      maxLength=255, pattern="^\\S(.*\\S)?$"),
    "OrderId": field(TEXT, "13 digits of Crockford's base 32", pattern="^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{12}$"),
    "Currency": field(TEXT, pattern="^[A-Z]{3}$"),
    "Reference": field(TEXT, "the shop's own id for an order, such as a cart number: 1 to 64 bytes of visible UTF-8 text without "
                       "leading or trailing spaces", minLength=1, maxLength=64),
    "Empty": body({}),

    "Sku": record(SKU),
    "SkuPut": body({
        "title": field(TEXT, maxLength=120),
        "low_units": field(UNITS,
                           "stock.low is emitted at or below this number of available units; 0: never; default: unchanged"),
        "parts": field(list_of(body({"sku!": "Id", "quantity!": field(INT, minimum=1, maximum=1000)})),
                       "the SKUs that one unit is made of; fixed when the SKU is created; default: unchanged", minItems=1,
                       maxItems=8),
    }, answer=SKU),
    "Written": record({"id!": "Id", "title": TEXT, "version!": INT}),
    "Adjustment": body({
        "delta!": {**INT, "minimum": -STOCK_MAX, "maximum": STOCK_MAX, "not": {"const": 0}},
        "reason": REASON,
    }),
    "Adjusted": record({"sku!": "Id", "delta!": INT, "reason": TEXT}),
    "Count": body({
        "counted!": UNITS,
        "unshipped": field(UNITS, "how many of the counted units are sold; default: all sold units"),
        "reason": REASON,
    }),
    "Counted": record({"sku!": TEXT, "counted!": INT, "change!": field(INT, "the resulting change of the total"),
                       "reason!": TEXT,
                       "held_back": field(INT, "units of orders that a restore has lost; they count as sold")}),
    "WriteOff": body({
        "units!": field(UNITS, "lost units, whether or not orders hold them", minimum=1),
        "reason": REASON,
    }),
    "WrittenOff": record({
        "sku": TEXT,
        "units": INT,
        "reason": TEXT,
        "missing": field(INT, "lost units of the SKU that orders still hold"),
        "orders": field(list_of("MissingOrder"), "the orders that cannot be fulfilled"),
        "more_orders": field(FLAG, "true if the list is incomplete; see GET /v1/skus/{sku}/missing"),
    }),
    "MissingOrder": record(MISSING_ORDER, "An order that cannot be fulfilled."),
    "StockChange": record({
        "sequence!": INT,
        "kind!": STOCK_CHANGE_KIND,
        "change!": INT,
        **UNIT_COUNTS,
        "missing!": field(INT, "written-off units that orders still hold"),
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
    "SalePut": body(SALE_PUT, "null selects the default of an optional field. Read-only fields are ignored.", SALE),
    "SalePatch": patch(SALE_PUT, SALE, ", offers are replaced as a whole"),
    "SaleReopen": body({"closes_at": field(TIME, "the new closing time; default: unchanged", type=["string", "null"])}),
    "SaleControlled": record({"id!": "Id", "version!": INT, "phase!": TEXT}),
    "SaleChange": record({
        "sequence!": INT,
        "version!": field(INT, "the sale's version after the change"),
        "changed_at!": TIME,
        "by": field(TEXT, "name of the API key, or holdfastctl with the user"),
        "sku": "Id",
        "fields": CHANGED_FIELDS,
        "log_index": INT,
    }, "a change of the sale's own fields or, with sku, of one offer"),

    "EligibilityPost": body({
        "user_id": "UserName",
        "use_by": field(TIME, "back ends only: the deadline for ordering"),
    }),
    "EligibilityGranted": record({**WHOSE, "granted!": {"const": True}, "use_by": USE_BY}),
    "EligibilitiesPost": body({
        "user_ids!": field(list_of("UserName"), minItems=1, maxItems=1000),
        "use_by": field(TIME, "the deadline for ordering"),
    }),
    "EligibilitiesGranted": record({"results!": field(list_of(record({
        "user_id!": "Id",
        "status!": field(INT, "201: granted; 200: the user was eligible already; otherwise the status of `problem`"),
        "use_by": USE_BY,
        "problem": "Problem",
    })), "in the order of the request")}),
    "Eligibility": record({**WHOSE, "granted!": FLAG, "granted_at": TIME, "orders": INT, "units": INT, "use_by": USE_BY}),

    "OrderStatus": one_of("pending_payment", "paid", "cancelled", "expired", "refund_due", "refunded"),
    "Extra": record(EXTRA),
    "ExtraPut": body(EXTRA),
    "OrderPost": body(ORDER_POST),
    "OrderPlaced": record({
        "order_id!": "OrderId",
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": list_of(record({"sku!": "Id", "quantity!": INT})),
        **TOTAL,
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
        "status!": field(INT, "the status that POST /v1/orders would return"),
        "order": "OrderPlaced",
        "problem": "Problem",
        "replayed": field(FLAG, "true if this is the stored response for a known key"),
        "entry": "Entry",
    })), "in the order of the request")}),
    "Order": record({
        "order_id!": "OrderId",
        "version!": INT,
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": list_of(record({
            "sku!": "Id",
            "quantity!": INT,
            "unit_price!": INT,
            "refunded!": field(INT, "the number of refunded or exchanged units"),
            "restockable": field(INT, "from data format 6 on: the units that left the stock with the refund that ended the "
                                      "order, and that can still be restocked; absent if there are none"),
        })),
        **TOTAL,
        "refunded_amount!": field(INT, "the total of all refunds"),
        "currency!": "Currency",
        "created_at!": TIME,
        "pay_by": TIME,
        "changed_at": TIME,
        "created_index": INT,
        "changed_index": INT,
        **ORDER_FIELDS,
    }),
    "OrderChanged": record(ORDER_CHANGED),
    "OrderReplaced": record({**ORDER_CHANGED, "replaces": "OrderId", **MONEY, "pay_by": TIME}),
    "OrderCancel": body({"lines": field(LINES, "cancel only these units; the rest becomes a new order")}),
    "OrderReplace": body({"lines!": LINES, **ORDER_TEXTS, "amount_max": AMOUNT_MAX}),
    "OrderExchange": body({
        "lines": field(LINES, "all units of the new order; default: those that the order holds"),
        "user_id": field("UserName", "the owner of the new order; default: the present one"),
        "waive_difference": field(FLAG, "accept units that cost more, without a charge", default=False),
        "restock": field(FLAG, "whether the units that a paid order gives back go on sale", default=True),
    }, "send lines, user_id or both; a user can send only lines") |
    {"if": {"required": ["lines"]}, "else": {"required": ["user_id"]}},  # generators make `unknown` of an anyOf here
    "OrderExchanged": record({
        **ORDER_CHANGED,
        "replaces!": "OrderId",
        "amount!": field(INT, "the total of the new order; 0 if the old order was paid"),
        "currency!": "Currency",
        "pay_by": field(TIME, "if the old order was unpaid: its deadline"),
        "paid_with": field("OrderId", "if the old order was paid: the order that has the payment"),
        "refunded_now": field(INT, "if the old order was paid: the difference to return to the buyer"),
    }, "the new order"),
    "OrderRefund": body({
        "lines": field(LINES, "refund these units only"),
        "amount": field(INT, "refund this much money, in minor units. Alone it refunds no units, and must not be 0. "
                             "With lines, from data format 6 on, it replaces their price", minimum=0),
        "restock": field(FLAG, default=False),
        "reason": REASON,
    }),
    "OrderRefunded": record({
        **ORDER_CHANGED,
        "currency": "Currency",
        "refunded_now": field(INT, "the amount of this refund"),
        "refunded_amount": field(INT, "the total of all refunds of the order"),
    }),
    "OrderExtend": body({
        "pay_by": field(TIME, "the new deadline, later than the present one and at most a year from now"),
        "extend_ms": field(DURATION_MS, "milliseconds to add to the deadline; requires an Idempotency-Key"),
    }, "send exactly one of the two fields", minProperties=1, maxProperties=1),
    "OrderExtended": record({**ORDER_CHANGED, "pay_by!": TIME}),
    "OrderPatch": body({name: {"anyOf": [schema_of(kind), {"type": "null"}], "description": "null removes the value"}
                        for name, kind in [*ORDER_TEXTS.items(), ("extras", EXTRAS), ("exchanges_closed", CLOSES_EXCHANGES)]},
                       minProperties=1),
    "OrderPatched": record({"order_id!": "OrderId", "status": "OrderStatus", **ORDER_TEXTS,
                            **{name.rstrip("!"): kind for name, kind in TOTAL.items()}, "currency": "Currency",
                            "checkout_url": CHECKOUT_URL, "exchanges_closed": field(FLAG, "true if the request set it to true")},
                           "it has the amounts and checkout_url if the request set extras"),
    "OrderRequest": record({
        "key": TEXT,
        "state!": one_of("pending", "placed", "refused", "not_placed", "in_line"),
        "order_id": "OrderId",
        **MONEY,
        "goods_amount": GOODS_AMOUNT,
        "created_at": TIME,
        "pay_by": TIME,
        "user_id": "Id",
        "status": field("OrderStatus", "the order's current status"),
        "problem": "Problem",
        "until": field(TIME, "for a pending request: the time by which the outcome is known"),
        "entry_id": ENTRY_ID,
    }),

    "PaymentEvent": record({
        "type!": field(TEXT, "payment.succeeded: money was received; payment.refunded: some or all of it was refunded; "
                       "payment.pending: it is under way; payment.failed: it will not arrive. Other types are ignored"),
        **PAYMENT_EVENT,
        "data": record(PAYMENT_EVENT, additionalProperties=True),
    }, "The payment's fields can be at the top level or inside data. Unknown fields are ignored",
        additionalProperties=True),
    "OrderPay": body({
        "payment_id!": field(TEXT, "the payment's id at the payment platform", minLength=1, maxLength=255),
        "amount!": field(INT, "what the buyer paid", minimum=0),
        "currency!": "Currency",
        "extras": EXTRAS,
        "order_version": ORDER_VERSION,
        "paid_at": field(TIME, "when the money was sent"),
    }),
    "OrderPaid": record({"order_id!": "OrderId", "status!": "OrderStatus", "payment_id!": TEXT, "amount!": INT,
                         "currency!": "Currency"}),
    "PaymentOutcome": record({
        "outcome!": one_of("paid", "refund_due", "rejected", "unmatched", "ignored", "refunded", "pending", "failed"),
        "reason": TEXT,
        "detail": TEXT,
        "order_id": "OrderId",
        "status": "OrderStatus",
        "replaced_by": field("OrderId", "the order that replaced this one; you can report the payment for it"),
        "pay_by": field(TIME, "for pending and failed: the order's deadline now"),
        "order_amount": field(INT, "what the order costs, if the payment differs"),
        "order_currency": "Currency",
        "payment_id": TEXT,
        "state": field(PAYMENT_STATE, "for a refund of a payment that must be refunded in full"),
        "refunded_amount": field(INT,
                                 "for a refund: the total refunded from the order or, if state is present, from the payment"),
        "currency": "Currency",
        "currency_decimals": DECIMALS,
        **REVIEW,
    }),
    "Payment": record({
        "payment_id!": TEXT,
        "state!": PAYMENT_STATE,
        "reason": TEXT,
        **MONEY,
        "currency_decimals": DECIMALS,
        "unreadable": field(TEXT, "fields that could not be parsed, as the platform sent them; amount and currency are absent if "
                            "they are among them"),
        "order_id": "OrderId",
        "received_at": TIME,
        "paid_at": TIME,
        "refunded_amount": field(INT, "the part of amount that is already refunded, if any"),
        **REVIEW,
    }),
    "OrderPayments": record({
        "order_id!": "OrderId",
        "paid_with": field("OrderId", "for an order that an exchange created: the order that has the payment"),
        "payments!": list_of(record({
            "payment_id!": TEXT,
            "outcome!": one_of("paid", "refund_due", "rejected"),
            **MONEY,
            "currency_decimals": DECIMALS,
            "reason": field(TEXT, "why it was rejected"),
            "received_at!": TIME,
            "paid_at": TIME,
            "refunded_amount": field(INT, "for a payment to refund: the amount refunded so far"),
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
                            "the refunded units; empty if only money was refunded; negative if they count as sold again"),
            "restocked!": FLAG,
            "by": field(TEXT, "an API key's name, ctl for holdfastctl, platform for the payment platform"),
        })),
    }, "oldest first"),

    "LeasePost": body({"name!": "Id", "owner!": "Id", "ttl_ms!": DURATION_MS}),
    "LeaseRenew": body({"owner!": "Id", "fencing_token!": field(INT, minimum=1), "ttl_ms!": DURATION_MS}),
    "Lease": record({"name!": "Id", "owner!": "Id", "fencing_token!": INT, "expires_at": TIME}),

    "PageContent": record({**PAGE_CONTENT, **PAGE_OWN}, "fields that the shop has not set are absent"),
    "PageContentPatch": patch(PAGE_CONTENT, PAGE_OWN),

    "Denial": record(DENIAL),
    "DenialPut": body({"reason": REASON, "until": TIME}, answer={**DENIAL, "user_id": "UserName"}),

    "Buyer": record({
        "sale_id!": "Id",
        "state!": field(one_of("soon", "eligibility", "granted", "exhausted", "waiting", "open", "line", "draw", "not_drawn",
                               "turn", "pending", "paid", "sold_out", "expired", "denied", "paused", "closed"),
                        "the buyer's current situation in this sale"),
        "until": field(TIME, "when the state changes by itself; absent if unknown"),
        "next_ms!": field(INT, "milliseconds to wait before polling again"),
        "time!": field(TIME, "the cluster's time"),
        "can_enter": field(FLAG, "true if the buyer can enter the waiting line or draw; absent otherwise"),
        "claim_needed": field(TEXT, "a claim that the user's token needs for the next step, or null; only for user tokens",
                              type=["string", "null"]),
        "eligibility": "Eligibility",
        "order": field("Order", "the most relevant order; with `replaced_by`, unless a refund is due, it went to another user"),
        "paid_order_id": field(TEXT, "a paid order of the buyer in this sale other than `order`, and not exchanged"),
        "payment_rejected_at": field(TIME, "when a payment for the unpaid `order` was rejected; absent once it is refunded"),
        "checkout_url": CHECKOUT_URL,
        "denied": field(FLAG, "true: the buyer is on the denylist; absent otherwise"),
        "denied_until": field(TIME, "the buyer is on the denylist until then"),
        "sale!": "Sale",
        "entry": "Entry",
    }),
    "EntryPost": body({
        "sku!": "Id",
        "quantity!": field(INT, minimum=1),
        "user_id": field("UserName", "required with an API key"),
    }),
    "Entry": record({
        "entry_id": ENTRY_ID,
        **WHOSE,
        "state!": one_of("waiting", "ordered", "left", "over"),
        "sku!": "Id",
        "quantity!": INT,
        "entered_at": TIME,
        "people_ahead": field(INT, "entries with an earlier rank; absent before the draw"),
        "units_ahead": INT,
        "can_be_passed": field({"const": True}, "smaller requests behind this entry are served first if too few units are free"),
        "units_left": field(INT, "units that the waiting line can still get: available, or in unpaid orders"),
        "outlook": field(one_of("likely", "possible", "unlikely"),
                         "likely: enough units are available; possible: enough may return from unpaid orders; unlikely: neither"),
        "wait_ms": record({"from!": INT, "to!": INT}, "the estimated wait; absent if no turn is expected"),
        "order_id": field("OrderId", "the order created from this entry"),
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
        "status!": field(TEXT, "healthy, or what is wrong, as in holdfastctl status"),
        "takes_orders!": field(FLAG, "false if nobody can order; the first item of problems is the reason"),
        "problems!": field(list_of(TEXT), "problems that need attention, and what to do"),
        "warnings": field(list_of(TEXT),
                          "upcoming problems, such as a nearly reached limit, and what to do; status stays healthy"),
        "limits": field(list_of(record({"name": TEXT, "used": INT, "max": INT})), "the usage of each cluster limit"),
        "leader_id": field(INT, "absent if there is no leader"),
        "time": TIME,
        "orders_in_memory": INT,
        "nodes!": list_of(record({
            "id!": INT,
            "role!": one_of("leader", "follower", "candidate", "voter", "standby", "spare"),
            "answers!": FLAG,
            "ready": FLAG,
            "entries_behind": field(INT, "committed log entries that this node has not applied; without a leader, as far as this "
                                    "node knows"),
            "disk_free_bytes": INT,
            "disk_low": FLAG,
            "clock_offset_ms": INT,
            "version": TEXT,
        })),
        "postgres!": record({
            "state!": field(one_of("none", "configured", "connected", "not connected"),
                            "none: the cluster has no PostgreSQL, or there is no leader to report it"),
            "events_pending!": INT,
            "lag_ms!": INT,
            "servers!": list_of(record({"name!": TEXT, "connected!": FLAG,
                                        "shards!": field(INT, "shards stored on this server")})),
        }),
        "orders!": record({
            "step_ms!": INT,
            **{name: list_of(INT) for name in ("placed!", "refused!", "p50_us!", "p99_us!")},
            "cluster_placed": field(list_of(INT),
                                    "orders placed in the whole cluster; absent if the leader runs an older release"),
            "turned_away!": field(list_of(INT), "429 and 503"),
            "leader_id!": field(list_of(INT), "the leader at the end of each step; 0 if this gateway knew none"),
            "until": field(TIME, "when the last step ended, by the cluster's time"),
        }, "this gateway's statistics for the last ten minutes: one value per step, oldest first"),
        "backup": record({
            "state!": field(one_of("ok", "none", "stale", "unverified", "incomplete", "gap", "unknown"),
                            "incomplete: PostgreSQL is not dumped; unknown: no node can tell"),
            "age_ms": field(INT, "everything that was committed this long ago is in the backup; absent without a backup"),
            "verified_at": field(TIME, "when the newest verified snapshot was saved"),
            "warning": field(TEXT, "what is wrong with the backup, and what to do; status stays healthy"),
        }, "the continuous backup"),
    }),
    "Leader": body({"node_id!": field(INT, minimum=1)}),
    "Caller": record({
        "name!": field(TEXT, "the name of the API key"),
        "role!": TEXT,
        "routes!": field(list_of(TEXT), "what the role allows on this listener, such as POST /v1/orders/{order}/refund"),
    }),
    "Sink": record({
        "name!": TEXT,
        "kind!": one_of("webhook", "nats"),
        "state!": field(one_of("delivering", "refusing", "behind", "away", "disabled"),
                        "away: the sink is unavailable; behind: it lags by more than 30 s"),
        "reason": field(TEXT, "why it is disabled or away, or its last refusal"),
        "away_ms": field(INT, "how long it has been unavailable"),
        "events_pending!": field(INT, "approximate number of unsent events"),
        "lag_ms!": field(INT, "age of the oldest event that was not sent"),
        "events_refused!": field(INT, "refused events that will be retried"),
        "events_waiting!": field(INT, "events waiting behind a refused event of the same order"),
        "events_dead!": field(INT, "events given up on, until an administrator retries or skips them"),
    }),
    "SinkPage": record({"items!": list_of("Sink")}),
    "Version": record({
        "program!": TEXT,
        "version!": TEXT,
        "api!": TEXT,
        "commit!": field(TEXT, "the source commit; ends with +changes if the sources were modified"),
    }),
    "Time": record({"time!": TIME}),
    "OpenApi": {"type": "object"},
}
