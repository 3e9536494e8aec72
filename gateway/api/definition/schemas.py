"""What the API takes and gives in bodies: each schema of openapi.json, about a line a field.

A field is "name": kind, and "name!" if it is always there. A kind is the name of another schema, or a word of kinds.py;
field() adds a description and limits, in the keywords of JSON Schema. Descriptions are Markdown for
docs/reference/routes.md, to which links are relative. kinds.py describes the fields that mean the same everywhere.
"""
from kinds import FLAG, INT, TEXT, TIME, Fields, Schema, body, field, list_of, one_of, patch, record, schema_of, shown
from sale_options import EARLY_OPTIONS, LATER_OPTIONS
from states import BUYER_STATE, ENTRY_STATE, PAYMENT_OUTCOME, REQUEST_STATE, SINK_STATE

STOCK_MAX = 10**12
PRICE_MAX = 10**11
QUANTITY_MAX = 10**6
FLOOR_MAX = 10**9
YEAR_MS = 31536000000
UINT32_MAX = 2**32 - 1

WHOSE: Fields = {"sale_id!": "Id", "user_id!": "Id"}
USE_BY = field(TIME, "the deadline for ordering; absent if there is none")
REASON = field(TEXT, "why you make this change, as free text", maxLength=120)
UNITS = field(INT, minimum=0, maximum=STOCK_MAX)
DURATION_MS = field(INT, minimum=1, maximum=YEAR_MS)
DECIMALS = field(INT, "decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none")
ENTRY_ID = field(TEXT, "the ID of the entry in the waiting line or draw", pattern="^[0-9a-f]{16}$")
RANK = {**ENTRY_ID, "description": "the sort key of a waiting entry; a lower one is served first"}

# ---- stock ----

UNIT_COUNTS: Fields = {
    "available!": field(INT, "units that can be ordered; negative if the SKU is oversold"),
    "reserved!": field(INT, "units in unpaid orders"),
    "sold!": field(INT, "units in paid orders"),
    "received!": field(INT, "the total stock, including reserved and sold units"),
}
SKU: Fields = {
    "id!": field("Id", "the SKU"),
    "title!": field(TEXT, "the name that buyers see"),
    "version!": field(INT, "the version of the SKU's definition"),
    **UNIT_COUNTS,
    "missing": field(INT, "the written-off units that are still reserved or sold: available + reserved + sold = received + "
                          "missing"),
    "low_units": field(INT, "stock is low at or below this number of available units; absent if not set"),
    "oversell_allowance": field(INT, "the largest allowance that any offer of the SKU has had"),
    "parts": field(list_of(record({"sku!": "Id", "quantity!": INT})),
                   "what one unit is made of; the figures are then what the scarcest part allows. Absent without parts"),
    "withheld": field(INT, "the units that a restore has taken off sale for lost orders, which are not part of `received`; "
                           "absent if there are none"),
    "shipped!": field(INT, "the sold units that have left the shelf"),
    "on_hand!": field(INT, "the units on the shelf: received + withheld + to_restock - shipped. It can be negative until the "
                           "next count"),
    "stock_version!": field(INT, "changes whenever the shelf moves, but not when buyers order or pay"),
    "moved_at!": field(TIME, "when `stock_version` last changed"),
    "floor": field(INT, "carts cannot take `available` below this number; absent if it is 0"),
    "to_restock": field(INT, "the unshipped units of orders that were refunded at the payment platform. They are on hand, but "
                            "off sale until you restock or count them; absent if there are none"),
}
COUNT: Fields = {
    "on_hand": field(UNITS, "the units on the shelf, including those of unshipped orders; it replaces the SKU's `on_hand`"),
    "stock_version": field(INT, "the SKU's `stock_version` from before you counted; the count is refused if it has changed. "
                                "Not `null`", minimum=1),
    "counted": field(UNITS, "instead of `on_hand`, in the older forms: the units on the shelf"),
    "unshipped": field(UNITS, "with `counted`: how many of the counted units are sold; default: all sold units"),
    "sold": field(UNITS, "with `counted`: the SKU's `sold` at the time when you determined `unshipped`; later orders then do "
                         "not affect the result"),
    "reason": REASON,
}
# Generators make `unknown` of an anyOf here.
COUNT_FORMS: Schema = {"if": {"required": ["on_hand"]}, "else": {"required": ["counted"]}}
COUNT_MISSING = field(INT, "after a count with `on_hand`: the units that orders hold and that the shelf lacks")
STOCK_CHANGE_KIND = one_of("adjustment", "count", "write_off", "refund")
STOCK_CHANGE: Fields = {
    "sequence!": field(INT, "the sequence number of the event"),
    "kind!": field(STOCK_CHANGE_KIND, "what changed the stock"),
    "change!": field(INT, "the units added or, if negative, removed"),
    **UNIT_COUNTS,
    "missing!": field(INT, "the written-off units that are still reserved or sold"),
    "order": field("OrderId", "for a refund: the order"),
    "changed_at!": field(TIME, "when the stock changed"),
    "by!": field(TEXT, "who changed it"),
    "reason!": field(TEXT, "the reason that was given"),
    "log_index!": field(INT, "the log index of the change"),
}
STOCK_CHANGE_FIGURES = ("change!", *UNIT_COUNTS, "missing!")
MISSING_ORDER: Fields = {
    "id!": field("OrderId", "the same as `order_id`"),
    "order_id!": "OrderId",
    "reference": "Reference",
    "sale_id!": "Id",
    "user_id": "Id",
    "status!": field(one_of("pending_payment", "paid"), "the order's status"),
    "created_at!": TIME,
    "units!": field(INT, "units of the SKU in the order"),
    "missing!": field(INT, "how many of those units are missing"),
}

# ---- sales ----

OFFER_SETTINGS: Fields = {
    "unit_price!": field(INT, "the price of one unit, in minor units", minimum=0, maximum=PRICE_MAX),
    "units_per_order_max": field(INT,
                                 "the maximum number of units in one order",
                                 minimum=1, maximum=QUANTITY_MAX, default=QUANTITY_MAX),
    "oversell_allowance": field(INT,
                                "how many units can be sold beyond the available stock",
                                minimum=0, maximum=UINT32_MAX, default=0),
}
OFFER: Fields = {
    "sku!": "Id",
    "title": field(TEXT, "the SKU's title, if it has one"),
    **shown(OFFER_SETTINGS),
    **{count: UNIT_COUNTS[count + "!"] for count in ("available", "reserved", "sold")},
    "sold_out": field(FLAG, "true if no unit is left, even when figures are hidden; absent otherwise"),
    "has_parts": field(FLAG, "true if the SKU has parts, which other offers may share: do not add up its figures"),
    "line_heads": field(list_of("LineHead"),
                        "how far the waiting line has been served; absent if nobody waits, in lists, on the administration "
                        "listener, and in a draw that is not done or hides its figures"),
}
TOKEN_CLAIM: Fields = {
    "name!": field(TEXT, "the name of a top-level claim in the token's payload", minLength=1, maxLength=96),
    "max_age_ms": field(INT,
                        "the claim must be a time of at most this age, which is 1000 or more; with 0, the default, it can be "
                        "any time or `true`",
                        minimum=0, maximum=YEAR_MS),
}
TOKEN_CLAIM_ABOUT = "a claim that a user's token must have to take part in the sale"
SALE_SETTINGS: Fields = {
    "title": field(TEXT, "the name that buyers see", maxLength=120, default=""),
    "currency!": field("Currency", "the currency of all prices"),
    **EARLY_OPTIONS,
    "draw_source": field(TEXT,
                         "which public value will rank the entries; required for a draw, and not allowed otherwise",
                         maxLength=128),
    **LATER_OPTIONS,
}
CLAIMS_ABOUT = "claims that user tokens must have; API keys are exempt"
SALE_PUT: Fields = {
    **SALE_SETTINGS,
    "token_claims": field(list_of("TokenClaimPut"), CLAIMS_ABOUT, maxItems=4),
    "offers!": field(list_of("OfferPut"), "the SKUs to sell, with their prices", minItems=1, maxItems=64),
}
CATALOGUE_PUT: Fields = {
    "catalogue!": field({**FLAG, "const": True}, "the sale is a catalogue; this cannot be changed later"),
    "opens_at": field(TIME, "the time from which it accepts orders; default: immediately"),
    "closes_at": field(TIME, "the time at which it ends; default: `9999-01-01T00:00:00Z`"),
    **{name: SALE_SETTINGS[name]
       for name in ("title", "currency!", "draft", "payment_timeout_ms", "pending_payment_timeout_ms", "late_payment")},
    "token_claims": field(list_of("TokenClaimPut"), "a catalogue has none", maxItems=0),
    "offers": field(list_of("OfferPut"), "a catalogue has none", maxItems=0),
}
SALE: Fields = {
    "id!": field("Id", "the sale"),
    "version!": field(INT, "the version of the sale's definition"),
    "phase!": field(one_of("scheduled", "eligibility", "waiting", "open", "paused", "closed"),
                    "the [current phase](routes.md#get-a-sale)"),
    "sold_out!": field(FLAG, "true if no offer has units left"),
    **shown(SALE_SETTINGS, but=("rehearsal", "draft", "figures_hidden", *LATER_OPTIONS)),
    "currency_decimals": DECIMALS,
    "token_claims": field(list_of("TokenClaim"), CLAIMS_ABOUT),
    "eligibilities_granted": field(INT, "the number of eligible users"),
    "eligibility_exhausted": field(FLAG, "true if the sale's limits allow no further eligibility; absent otherwise"),
    "orders_placed": field(INT, "all accepted orders, whatever their current status"),
    "orders_paid": field(INT, "orders paid on time or late; an order refunded later still counts"),
    "orders_expired": field(INT, "orders not paid on time; one that is paid late and accepted counts in orders_paid, too"),
    "orders_cancelled": field(INT, "orders cancelled before they were paid"),
    "orders_replaced": field(INT,
                             "unpaid orders that were replaced, partly cancelled or exchanged; each adds 1 to "
                             "`orders_placed` and `orders_cancelled`"),
    "orders_exchanged": field(INT, "exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid"),
    "waiting": field(INT, "people in the waiting line"),
    "changed_at": field(TIME, "with an API key: when the sale was last changed"),
    "changed_by": field(TEXT,
                        "with an API key: the name of the API key that made that change, or `holdfastctl` and the user who "
                        "ran it"),
    "offers!": field(list_of("Offer"), "the SKUs on sale, with their prices and stock; empty in a catalogue"),
}
CHANGED_FIELDS: Schema = {"type": "object", "additionalProperties": record({"old": {}, "new": {}}),
                          "description": "the changed fields by name, each with `old` and `new`; null means no value"}

# ---- orders ----

LINE: Fields = {"sku!": "Id", "quantity!": field(INT, minimum=1, maximum=QUANTITY_MAX)}
LINES = field(list_of(body(LINE)), "the order lines, of which only a catalogue sale accepts more than 16; quantities of the "
              "same SKU are added up", minItems=1, maxItems=100)
UNIT_PRICE = field(INT, "only in a [catalogue sale](routes.md#carts): the price of one unit, in minor units; not `null`",
                   minimum=0, maximum=PRICE_MAX)
PRICED_LINES = field(LINES, items=body({**LINE, "unit_price": UNIT_PRICE}))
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
    "extras": field(list_of("Extra"), "delivery, tax, fees and discounts; absent if there are none"),
    "paid_with": field("OrderId", "the order that has the payment, if the exchange of a paid order created this one"),
    "payment_pending": field(FLAG, "true while a payment for the unpaid order is under way; absent otherwise"),
    "extras_version": field(INT, "the version in which the shop or a replacement last changed the amounts of the extras; "
                                 "absent if neither has"),
    "exchanges_closed": field(FLAG, "true if the shop has closed the order to its buyer's exchanges; absent otherwise"),
    "goodwill_amount": field(INT, "the total of the refunds that were marked as goodwill, including failed ones; absent if there "
                                  "are none"),
    "strike_id": field(INT, "identifies the strike that the order's expiry earned; absent if it earned none, or a payment has "
                            "removed it"),
}
IS_GOODWILL = field(FLAG, "true if the refund was marked as goodwill; absent otherwise")
DEDUCTION = field("Deduction", "present if earlier refunds have lowered `refunded_now`")
CLOSES_EXCHANGES = field(FLAG, "true closes the order to its buyer's exchanges, and false opens it")
EXTRA: Fields = {
    "label!": field(TEXT, "the name that buyers see, such as Delivery: 1 to 47 bytes of UTF-8", minLength=1, maxLength=47),
    "amount!": field(INT, "the amount in minor units; a discount is negative", minimum=-PRICE_MAX, maximum=PRICE_MAX),
}
EXTRAS = field(list_of("ExtraPut"), "delivery, tax, fees and discounts; only the shop sets them", maxItems=8)
GOODS_AMOUNT = field(INT, "the sum of the order lines")
TOTAL: Fields = {
    "amount!": field(INT, "the total: goods_amount plus the extras"),
    "goods_amount!": GOODS_AMOUNT,
    "extras": ORDER_FIELDS["extras"],
}
CHECKOUT_URL = field(TEXT, "the URL of [your checkout](../guides/sale-page.md) for this order; absent if no checkout is "
                     "configured, nothing is to be paid, or a payment is under way")
ORDER_POST: Fields = {
    "sale_id!": "Id",
    "user_id": field("UserName", "the buyer. It is required with an API key, and users can send only their own ID"),
    "lines!": PRICED_LINES,
    **ORDER_TEXTS,
    "if_sold_out": field(one_of("refuse", "line"),
                         "with `line`, the user enters the waiting line if the SKU is sold out; only for orders with one "
                         "order line", default="refuse"),
    "amount_max": AMOUNT_MAX,
    "extras": field(EXTRAS, "delivery, tax, fees and discounts; back ends only, and not if `if_sold_out` is `line`"),
}
ORDER_CHANGED: Fields = {"order_id!": "OrderId", "status!": "OrderStatus"}
ORDER_VERSION_SHOWN = field(INT, "the order's version, which grows with each change; a replacement can start above 1")
LINE_REFUNDED = field(INT, "the number of refunded or exchanged units")
LINE_SHIPPED = field(INT, "the shipped units among those that the order still holds; absent if there are none")
SHIPPED_FIRST = field(FLAG, "`true` takes the shipped units of each order line first, and `false` the unshipped ones. It is "
                            "required for a part of an order line that has both")
REMAINING = field(INT, "the units that the order has left to ship")
MONEY: Fields = {
    "amount": field(INT, "the amount in minor units"),
    "currency": "Currency",
}

# ---- what the pages of sales show: proto/record/sale_page.h ----

URL = field(TEXT, format="uri", maxLength=400)
PAGE_CONTENT: Fields = {
    "shop": field(TEXT, "the shop's name", maxLength=120),
    "description": field(TEXT, "the product description: plain text with line breaks", maxLength=1000),
    "picture_url": field(URL, "the product picture; its host must be listed in the gateway's `picture-hosts`"),
    "picture_text": field(TEXT,
                          "the picture's alternative text; a sale with its own picture does not inherit the default text",
                          maxLength=120),
    "logo_url": field(URL, "a logo that replaces the shop's name; its host must be listed in `picture-hosts`"),
    "accent": field(TEXT, "the colour of the button, such as `#7a1f5c` or `#fd0`", maxLength=7),
    "home_url": field(URL, "the target of the logo and of the button shown after payment"),
    "help_url": field(URL, "the help link below the button"),
    "returns_url": field(URL, "the link to the returns policy"),
    "terms_url": field(URL, "the link to the terms of sale"),
    "privacy_url": field(URL, "the link to the privacy policy"),
    "imprint_url": field(URL, "the link to the legal notice"),
    "price_note": field(TEXT, "a text next to the price, such as: VAT included, plus delivery", maxLength=120),
    "language": field(TEXT, "the language for link previews and for browsers that request no supported one; default: `en`",
                      maxLength=8),
    "robots": field(one_of("index", "noindex"),
                    "with `index`, search engines may list the page, except for a rehearsal; default: `noindex`"),
}
PAGE_OWN: Fields = {"own": field(list_of(TEXT), "with an API key: the fields that this sale overrides")}

# ---- payments ----

TEXT_OR_INT: Schema = {"type": ["string", "integer", "null"]}
ORDER_VERSION = field(INT, "the order's version when the checkout began; if the order's extras have changed since then, or at "
                           "all if this is absent, the payment's extras "
                           "[are ignored](../guides/totals.md#reject-an-outdated-checkout)", minimum=1)
PAYMENT_EVENT: Fields = {
    "payment_id": field(TEXT_OR_INT, "the platform's ID of this payment; default: the event's webhook-id"),
    "order_id": "OrderId",
    "reference": field(TEXT, "the order's reference, as an alternative to order_id", type=["string", "null"], maxLength=64),
    "amount": field(INT, "the amount in minor units", minimum=0),
    "currency": field(TEXT, "the ISO 4217 code, in upper or lower case"),
    "paid_at": field(TEXT_OR_INT, "when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as "
                     "on time even if it is reported late", format="date-time"),
    "extras": field(list_of("ExtraPut"), "for payment.succeeded: they replace the order's extras if they and the order lines "
                                         "add up to `amount`. Otherwise, they are ignored", type=["array", "null"], maxItems=8),
    "order_version": {**ORDER_VERSION, **TEXT_OR_INT},
    "refunded_amount": field(INT, "for payment.refunded: the total refunded from this payment so far, in minor units",
                             minimum=0),
    "as_of": field(TEXT_OR_INT, "for payment.refunded: the time at which refunded_amount applied (RFC 3339 or Unix time in "
                   "seconds); it lets a later event lower the total after a failed refund or a won dispute", format="date-time"),
    "reason": field(TEXT, "for payment.refunded: the reason, such as chargeback; up to 120 bytes are stored",
                    type=["string", "null"]),
}
UNCOVERED = "the order's units that the shelf cannot cover after the orders that were paid earlier"
PAYMENT_STATE = one_of("to_return", "returned")
ACCEPT_OUTDATED = field(FLAG, "confirms that the order is correct although PostgreSQL has lost data since it was placed; "
                              "send it only after the problem ORDER_OUTDATED", default=False)
REVIEW: Fields = {"review_reason": field(TEXT, "why you may not owe this money after all: ORDER_LOST, ORDER_DELETED, "
                                         "PAYMENT_UNKNOWN or REFUND_FAILED; do not refund such a payment automatically")}

DENIAL: Fields = {
    "user_id!": "Id",
    "denied!": field(FLAG, "true while the user is blocked"),
    "reason": field(TEXT, "why the user is blocked"),
    "strikes": field(INT, "the user's expired orders in sales with `strikes_max`; it restarts at 0 when it reaches that limit"),
    "until": field(TIME, "the end of the denial; absent if it is permanent"),
}

SCHEMAS: dict[str, Schema] = {
    "Id": field(TEXT, minLength=1, maxLength=64, pattern="^\\S(.*\\S)?$"),
    "UserName": field(TEXT, "a user ID; responses show an ID of more than 64 bytes as a hash", minLength=1,
                      maxLength=255, pattern="^\\S(.*\\S)?$"),
    "OrderId": field(TEXT, "13 digits of Crockford's base 32", pattern="^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{12}$"),
    "Currency": field(TEXT, pattern="^[A-Z]{3}$"),
    "Reference": field(TEXT, "the shop's own ID for an order, such as a cart number: 1 to 64 bytes of visible UTF-8 text without "
                       "leading or trailing spaces", minLength=1, maxLength=64),
    "Empty": body({}),

    "Sku": record(SKU),
    "StockLookupPost": body({"skus!": field(list_of("Id"), "the SKUs to read", minItems=1, maxItems=100)}),
    "StockLookup": record({
        "items!": field(list_of(record({
            "id!": SKU["id!"],
            **{name.rstrip("!"): kind for name, kind in SKU.items() if name != "id!"},
            "problem": field("Problem", "`NOT_FOUND` if there is no such SKU; the only other field is then `id`"),
        })), "one item for each requested SKU, in the sequence of the request"),
    }),
    "SkuPut": body({
        "title": field(TEXT, "the name that buyers see; default: empty", maxLength=120),
        "low_units": field(UNITS,
                           "stock.low is emitted at or below this number of available units; 0: never; default: unchanged"),
        "parts": field(list_of(body({"sku!": "Id", "quantity!": field(INT, minimum=1, maximum=1000)})),
                       "the SKUs that one unit is made of; fixed when the SKU is created; default: unchanged", minItems=1,
                       maxItems=8),
        "floor": field(INT, "carts cannot take `available` below this number: -50 allows 50 backorders, and 3 keeps a safety "
                            "stock; default: unchanged, and 0 for a new SKU", minimum=-FLOOR_MAX, maximum=FLOOR_MAX),
    }, answer=SKU),
    "Written": record({
        "id!": field("Id", "the SKU or sale"),
        "title": field(TEXT, "its title"),
        "version!": field(INT, "its version after the request"),
    }),
    "Adjustment": body({
        "delta!": field({**INT, "minimum": -STOCK_MAX, "maximum": STOCK_MAX, "not": {"const": 0}},
                        "the units to add or, if negative, to remove; not 0"),
        "reason": REASON,
    }),
    "Adjusted": record({
        "sku!": "Id",
        "delta!": field(INT, "as in the request"),
        "reason": field(TEXT, "as in the request"),
    }),
    "Count": body(COUNT, "send either `on_hand` or `counted`", minProperties=1) | COUNT_FORMS,
    "CountsPost": body({
        "counts!": field(list_of(body({
            "key!": field(TEXT, "the count's idempotency key", minLength=1, maxLength=128),
            "sku!": "Id",
            **COUNT,
            "received": field(INT, "from the lookup; the count is refused if it has changed. It needs `version`",
                              minimum=-STOCK_MAX, maximum=STOCK_MAX),
            "version": field(INT, "from the lookup; the count is refused if it has changed", minimum=1),
        }) | COUNT_FORMS), "at most one count for each SKU", minItems=1, maxItems=1000),
    }),
    "CountsReported": record({
        "results!": field(list_of(record({
            "key!": field(TEXT, "the count's idempotency key"),
            "sku!": "Id",
            "status!": field(INT, "the status that the single count would return"),
            "change": field(INT, "the resulting change of the total, if the count was applied"),
            "missing": COUNT_MISSING,
            "problem": "Problem",
            "replayed": field(FLAG, "true if this is the stored response for a known key"),
        })), "one item for each count, in the sequence of the request"),
    }),
    "Counted": record({
        "sku!": TEXT,
        "counted!": field(INT, "the request's `on_hand` or `counted`"),
        "change!": field(INT, "the resulting change of the total"),
        "reason!": field(TEXT, "as in the request"),
        "held_back": field(INT, "units of orders that a restore has lost; they count as sold"),
        "missing": COUNT_MISSING,
    }),
    "WriteOff": body({
        "units!": field(UNITS, "lost units, whether available, reserved or sold", minimum=1),
        "reason": REASON,
    }),
    "WrittenOff": record({
        "sku": TEXT,
        "units": field(INT, "as in the request"),
        "reason": field(TEXT, "as in the request"),
        "missing": field(INT, "lost units of the SKU that are still reserved or sold"),
        "orders": field(list_of("MissingOrder"), "the orders that cannot be fulfilled"),
        "more_orders": field(FLAG, "true if the list is incomplete; see GET /v1/skus/{sku}/missing"),
    }),
    "MissingOrder": record(MISSING_ORDER, "An order that cannot be fulfilled. A `warehouse` or `manager` key gets it without "
                           "`user_id` and `reference`."),
    "StockChange": record(STOCK_CHANGE),
    "StockMove": record({
        **{name.rstrip("!") if name in STOCK_CHANGE_FIGURES else name: kind for name, kind in STOCK_CHANGE.items()},
        "kind!": field(one_of(*STOCK_CHANGE_KIND["enum"], "shipment"),
                       "what changed the stock; a `shipment` has neither `change` nor the SKU's figures"),
        "order": field("OrderId", "for a refund or shipment: the order"),
        "shipped_change": field(INT, "for a shipment: the change of `shipped`; negative for a correction, refund or exchange"),
    }, "An item of the list with `shipments=true`."),

    "Offer": record(OFFER),
    "LineHead": record({"rank!": RANK, "quantity!": field(INT, "the number of units")},
                       "No entry for this SKU with at least this rank and at least this quantity has been served.",
                       additionalProperties=True),
    "OfferPut": body({"sku!": "Id", **OFFER_SETTINGS}, answer=OFFER),
    "OneOfferPut": body({"sku": "Id", **OFFER_SETTINGS}, answer=OFFER),
    "OneOfferPatch": patch({"sku": "Id", **OFFER_SETTINGS}, OFFER),
    "OfferWritten": record({
        "sale_id!": "Id",
        "sku!": "Id",
        **shown(OFFER_SETTINGS),
        "version!": field(INT, "the sale's version after the request"),
    }),
    "TokenClaim": record(TOKEN_CLAIM, TOKEN_CLAIM_ABOUT),
    "TokenClaimPut": body(TOKEN_CLAIM, TOKEN_CLAIM_ABOUT),
    "Sale": record(SALE),
    "SalePut": body(SALE_PUT, "`null` selects the default of an optional field. Read-only fields are ignored.", SALE),
    "CataloguePut": body(CATALOGUE_PUT, "A catalogue sale. Other options of a sale are refused, unless they have the values "
                         "that `GET` returns.", SALE),
    "SaleOrCataloguePut": {"oneOf": [schema_of("SalePut"), schema_of("CataloguePut")]},
    "SalePatch": patch(SALE_PUT, SALE, ". `offers` is replaced as a whole"),
    "SaleReopen": body({"closes_at": field(TIME, "the new closing time; default: unchanged", type=["string", "null"])}),
    "SaleControlled": record({
        "id!": field("Id", "the sale"),
        "version!": field(INT, "its version after the request"),
        "phase!": field(TEXT, "its phase after the request"),
    }),
    "SaleChange": record({
        "sequence!": field(INT, "the sequence number of the event"),
        "version!": field(INT, "the sale's version after the change"),
        "changed_at!": field(TIME, "when the change was made"),
        "by": field(TEXT, "the name of the API key, or `holdfastctl` and the user who ran it"),
        "sku": "Id",
        "fields": CHANGED_FIELDS,
        "log_index": field(INT, "the log index of the change"),
    }, "a change of the sale's own fields or, with `sku`, of one offer"),

    "EligibilityPost": body({
        "user_id": "UserName",
        "use_by": field(TIME, "back ends only: the deadline for ordering"),
    }),
    "EligibilityGranted": record({
        **WHOSE,
        "granted!": field({"const": True}, "the user is eligible"),
        "use_by": USE_BY,
    }),
    "EligibilitiesPost": body({
        "user_ids!": field(list_of("UserName"), "the users to invite", minItems=1, maxItems=1000),
        "use_by": field(TIME, "the deadline for ordering"),
    }),
    "EligibilitiesGranted": record({
        "results!": field(list_of(record({
            "user_id!": "Id",
            "status!": field(INT, "201: granted; 200: the user was eligible already; otherwise the status of `problem`"),
            "use_by": USE_BY,
            "problem": "Problem",
        })), "one item for each user, in the sequence of the request"),
    }),
    "Eligibility": record({
        **WHOSE,
        "granted!": field(FLAG, "whether the user is eligible"),
        "granted_at": field(TIME, "when eligibility was granted"),
        "orders": field(INT, "the user's unpaid and paid orders in this sale"),
        "units": field(INT, "the units in those orders"),
        "use_by": USE_BY,
    }),

    "OrderStatus": field(one_of("pending_payment", "paid", "cancelled", "expired", "refund_due", "refunded"),
                         "the order's status"),
    "Extra": record(EXTRA),
    "ExtraPut": body(EXTRA),
    "OrderPost": body(ORDER_POST),
    "OrderPlaced": record({
        "order_id!": "OrderId",
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": field(list_of(record({
            "sku!": "Id",
            "quantity!": INT,
            "unit_price": field(INT, "the price of one unit, if the request stated it"),
        })), "the order lines"),
        **TOTAL,
        "currency!": "Currency",
        "created_at!": TIME,
        "pay_by": TIME,
        **ORDER_TEXTS,
    }),
    "OrdersPost": body({
        "orders!": field(list_of(body({
            "key!": field(TEXT,
                          "the order's idempotency key; sending it to `POST /v1/orders` finds the same order",
                          minLength=1, maxLength=128),
            **{name: kind for name, kind in ORDER_POST.items() if name != "user_id"},
            "user_id!": "Id",
        })), "the orders to place", minItems=1, maxItems=1000),
    }),
    "OrdersPlaced": record({
        "results!": field(list_of(record({
            "key!": field(TEXT, "the order's idempotency key"),
            "status!": field(INT, "the status that POST /v1/orders would return"),
            "order": field("OrderPlaced", "the order, if it was placed"),
            "problem": "Problem",
            "replayed": field(FLAG, "true if this is the stored response for a known key"),
            "entry": field("Entry", "the entry, if the user entered the waiting line (202)"),
        })), "one item for each order, in the sequence of the request"),
    }),
    "Order": record({
        "order_id!": "OrderId",
        "version!": ORDER_VERSION_SHOWN,
        **WHOSE,
        "status!": "OrderStatus",
        "lines!": field(list_of(record({
            "sku!": "Id",
            "quantity!": INT,
            "unit_price!": field(INT, "the price of one unit, in minor units"),
            "refunded!": LINE_REFUNDED,
            "restockable": field(INT, "the units that the order's final refund wrote off, and that you can still restock; "
                                      "absent if there are none"),
            "shipped": LINE_SHIPPED,
        })), "the order lines"),
        **TOTAL,
        "refunded_amount!": field(INT, "the total of all refunds"),
        "currency!": "Currency",
        "created_at!": TIME,
        "pay_by": TIME,
        "changed_at": field(TIME, "when the order last changed"),
        "created_index": field(INT, "the log index at which the order was placed"),
        "changed_index": field(INT, "the log index of its last change"),
        **ORDER_FIELDS,
    }),
    "WarehouseOrder": record({
        "order_id!": "OrderId",
        "version!": ORDER_VERSION_SHOWN,
        "sale_id!": "Id",
        "status!": "OrderStatus",
        "lines!": field(list_of(record({"sku!": "Id", "quantity!": INT, "refunded!": LINE_REFUNDED, "shipped": LINE_SHIPPED})),
                        "the order lines"),
        "created_at!": TIME,
        "changed_at!": field(TIME, "when the order last changed"),
        "rehearsal": ORDER_FIELDS["rehearsal"],
    }, "An order as a `warehouse` key sees it, without the buyer, prices and texts."),
    "OrderChanged": record(ORDER_CHANGED),
    "OrderReplaced": record({
        **ORDER_CHANGED,
        "replaces": field("OrderId", "the old order, if `order_id` is a new one"),
        **MONEY,
        "pay_by": TIME,
    }),
    "OrderCancel": body({"lines": field(LINES, "cancel only these units; the rest becomes a new order")}),
    "OrderReplace": body({"lines!": PRICED_LINES, **ORDER_TEXTS, "amount_max": AMOUNT_MAX}),
    "OrderExchange": body({
        "lines": field(PRICED_LINES, "all units of the new order; default: the units of the old order"),
        "user_id": field("UserName", "the owner of the new order; default: the present one"),
        "waive_difference": field(FLAG,
                                  "accepts units that cost more than those of a paid order, without a charge", default=False),
        "restock": field(FLAG, "`true` puts the units that a paid order gives back on sale again, and `false` writes them off. "
                               "It is required for shipped units, and for a hand-over of fewer units than the order has. "
                               "Otherwise it is `true` by default"),
        "shipped": SHIPPED_FIRST,
        "accept_outdated": ACCEPT_OUTDATED,
    }, "send `lines`, `user_id` or both") |
    {"if": {"required": ["lines"]}, "else": {"required": ["user_id"]}},  # generators make `unknown` of an anyOf here
    "OrderExchanged": record({
        **ORDER_CHANGED,
        "replaces!": field("OrderId", "the old order"),
        "amount!": field(INT, "the total of the new order; 0 if the old order was paid"),
        "currency!": "Currency",
        "pay_by": field(TIME, "if the old order was unpaid: its deadline"),
        "paid_with": field("OrderId", "if the old order was paid: the order that has the payment"),
        "refunded_now": field(INT, "if the old order was paid: the difference to return to the buyer"),
        "deduction": DEDUCTION,
    }, "the response describes the new order"),
    "OrderRefund": body({
        "lines": field(LINES,
                       "refunds these units at their price less their share of the discounts, up to the money that remains. "
                       "The units no longer count as sold or against the user's limits"),
        "amount": field(INT,
                        "refunds this much money, in minor units. With `lines`, it replaces their price. Without `lines`, it "
                        "must not be 0, and the units stay sold. Refunding all remaining money also refunds the units, unless "
                        "you set `goodwill`", minimum=0),
        "restock": field(FLAG, "`true` puts the refunded units back on sale, and `false` writes them off. It is required for "
                               "backorders, and for unshipped units in a shop that records shipments. Otherwise it is `false` by "
                               "default. With `amount`, `true` needs `lines`"),
        "shipped": SHIPPED_FIRST,
        "goodwill": field(FLAG, "the refund pays for no units, so it does not affect a later return or exchange, as long as "
                                "enough of the payment remains. It needs `amount`, and cannot have `lines`", default=False),
        "additional": field(FLAG, "confirms that an `amount` without `lines` is not a refund that the payment platform has "
                                  "reported already. It is required only if it could be one", default=False),
        "accept_outdated": ACCEPT_OUTDATED,
        "reason": REASON,
    }),
    "OrderRefunded": record({
        **ORDER_CHANGED,
        "currency": "Currency",
        "refunded_now": field(INT, "the amount of this refund"),
        "refunded_amount": field(INT, "the total of all refunds of the order"),
        "deduction": DEDUCTION,
    }),
    "OrderShip": body({
        "lines": field(LINES, "the units that leave the shelf; default: all that remain"),
        "imported": field(FLAG, "records an earlier shipment, for which no webhook is sent", default=False),
        "accept_outdated": ACCEPT_OUTDATED,
    }),
    "OrderShipped": record({
        **ORDER_CHANGED,
        "shipped_now!": field(INT, "the units of this shipment"),
        "remaining!": REMAINING,
    }),
    "OrderUnship": body({
        "lines": field(LINES, "the units that did not leave after all; default: all shipped units"),
        "accept_outdated": ACCEPT_OUTDATED,
    }),
    "OrderUnshipped": record({
        **ORDER_CHANGED,
        "unshipped_now!": field(INT, "the units that count as on the shelf again"),
        "remaining!": REMAINING,
    }),
    "Deduction": record({
        "amount!": field(INT, "how much less is refunded than was paid, in minor units"),
        "reason!": field(TEXT, "`NO_MONEY_LEFT` if nothing remains of the payment, or `EARLIER_REFUND` if an exchange counts a "
                               "refund without units against the old units"),
        "detail!": field(TEXT, "an explanation for staff; its wording can change"),
    }),
    "OrderExtend": body({
        "pay_by": field(TIME, "the new deadline"),
        "extend_ms": field(DURATION_MS,
                           "milliseconds to add to the deadline; requires an `Idempotency-Key`, because a retry would "
                           "otherwise add them twice"),
    }, "send exactly one of the two fields", minProperties=1, maxProperties=1),
    "OrderExtended": record({**ORDER_CHANGED, "pay_by!": TIME}),
    "OrderPatch": body({name: {"anyOf": [schema_of(kind), {"type": "null"}], "description": "`null` removes the value"}
                        for name, kind in [*ORDER_TEXTS.items(), ("extras", EXTRAS), ("exchanges_closed", CLOSES_EXCHANGES)]},
                       minProperties=1),
    "OrderPatched": record({"order_id!": "OrderId", "status": "OrderStatus", **ORDER_TEXTS,
                            **{name.rstrip("!"): kind for name, kind in TOTAL.items()}, "currency": "Currency",
                            "checkout_url": CHECKOUT_URL, "exchanges_closed": field(FLAG, "true if the request set it to true")},
                           "the response has the amounts and checkout_url if the request set extras"),
    "OrderRequest": record({
        "key": field(TEXT, "the idempotency key of the request"),
        "state!": REQUEST_STATE,
        "order_id": "OrderId",
        **MONEY,
        "goods_amount": GOODS_AMOUNT,
        "created_at": TIME,
        "pay_by": TIME,
        "user_id": "Id",
        "status": field("OrderStatus", "the order's current status"),
        "problem": "Problem",
        "until": field(TIME, "in the 202 response: the time by which the outcome is known"),
        "entry_id": ENTRY_ID,
    }),

    "PaymentEvent": record({
        "type!": field(TEXT, "payment.succeeded: money was received; payment.refunded: some or all of it was refunded; "
                       "payment.pending: it is under way; payment.failed: it will not arrive. Other types are ignored"),
        **PAYMENT_EVENT,
        "data": field(record(PAYMENT_EVENT, additionalProperties=True), "an optional wrapper"),
    }, "The payment's fields can be at the top level or inside `data`. Unknown fields are ignored",
        additionalProperties=True),
    "OrderPay": body({
        "payment_id!": field(TEXT, "the payment's ID at the payment platform", minLength=1, maxLength=255),
        "amount!": field(INT, "what the buyer paid", minimum=0),
        "currency!": "Currency",
        "extras": EXTRAS,
        "order_version": ORDER_VERSION,
        "paid_at": field(TIME, "when the money was sent"),
        "accept_late": field(FLAG, "accept a late payment even if the sale refunds late payments, or the units are the next "
                                   "sale's stock"),
    }),
    "OrderPaid": record({
        "order_id!": "OrderId",
        "status!": "OrderStatus",
        "payment_id!": TEXT,
        "amount!": field(INT, "what the buyer paid"),
        "currency!": "Currency",
        "missing!": field(INT, UNCOVERED),
    }),
    "PaymentOutcome": record({
        "outcome!": PAYMENT_OUTCOME,
        "reason": field(TEXT, "why the event was rejected or ignored, such as `AMOUNT_MISMATCH`"),
        "detail": field(TEXT, "an explanation for people"),
        "order_id": "OrderId",
        "status": "OrderStatus",
        "replaced_by": field("OrderId", "the order that replaced this one; you can report the payment for it"),
        "pay_by": field(TIME, "for `pending` and `failed`: the order's current deadline"),
        "missing": field(INT, "for `paid`: " + UNCOVERED),
        "order_amount": field(INT, "what the order costs, if the payment differs"),
        "order_currency": field("Currency", "the currency of `order_amount`"),
        "payment_id": TEXT,
        "state": field(PAYMENT_STATE, "after a refund: the state of a payment that must be refunded in full"),
        "refunded_amount": field(INT,
                                 "for a refund: the total refunded from the order or, if `state` is present, from the payment"),
        "currency": "Currency",
        "currency_decimals": DECIMALS,
        **REVIEW,
    }),
    "Payment": record({
        "payment_id!": TEXT,
        "state!": field(PAYMENT_STATE, "`to_return` until the payment is refunded"),
        "reason": field(TEXT, "`LATE` for a late payment, `NOT_FOUND` for an unmatched one, `REFUND_FAILED` for the money of a "
                              "failed refund, or why it was rejected"),
        **MONEY,
        "currency_decimals": DECIMALS,
        "unreadable": field(TEXT, "fields that could not be parsed, as the platform sent them; amount and currency are absent if "
                            "they are among them"),
        "order_id": "OrderId",
        "received_at": field(TIME, "when the payment was reported"),
        "paid_at": field(TIME, "when the money was sent"),
        "refunded_amount": field(INT, "the part of `amount` that is already refunded, if any"),
        **REVIEW,
    }),
    "OrderPayments": record({
        "order_id!": "OrderId",
        "paid_with": field("OrderId", "for an order that an exchange created: the order that has the payment"),
        "payments!": field(list_of(record({
            "payment_id!": TEXT,
            "outcome!": field(one_of("paid", "refund_due", "rejected"),
                              "whether the payment paid the order, came too late or was rejected"),
            **MONEY,
            "currency_decimals": DECIMALS,
            "reason": field(TEXT, "why it was rejected"),
            "received_at!": field(TIME, "when the payment was reported"),
            "paid_at": field(TIME, "when the money was sent"),
            "refunded_amount": field(INT, "for a payment to refund: the amount refunded so far"),
            "returned_at": field(TIME, "when it was marked as refunded"),
            "returned_by": field(TEXT, "who marked it as refunded"),
        })), "the payments reported for the order, oldest first"),
        "refunds!": field(list_of(record({
            "refunded_at!": field(TIME, "when the refund was recorded"),
            "amount!": field(INT, "the refunded money, in minor units"),
            "currency!": "Currency",
            "currency_decimals": DECIMALS,
            "reason": field(TEXT, "the reason that was given"),
            "lines!": field(list_of(record({"sku!": "Id", "quantity!": INT})),
                            "the refunded units; empty if only money was refunded; negative if they count as sold again"),
            "restocked!": field(FLAG, "whether the units went back on sale"),
            "goodwill": IS_GOODWILL,
            "by": field(TEXT, "the name of an API key, `ctl` for `holdfastctl`, or `platform` for the payment platform"),
        })), "the refunds of the order, oldest first"),
    }),

    "LeasePost": body({
        "name!": field("Id", "the name of the lease"),
        "owner!": field("Id", "who acquires it"),
        "ttl_ms!": field(DURATION_MS, "the milliseconds until it expires"),
    }),
    "LeaseRenew": body({
        "owner!": field("Id", "the current owner"),
        "fencing_token!": field(INT, "the token that was granted", minimum=1),
        "ttl_ms!": field(DURATION_MS, "the milliseconds from now until the lease expires"),
    }),
    "Lease": record({
        "name!": field("Id", "the name of the lease"),
        "owner!": field("Id", "who holds it"),
        "fencing_token!": field(INT, "a number that grows with each new owner; send it to renew or release the lease"),
        "expires_at": field(TIME, "when the lease expires"),
    }),

    "PageContent": record({**PAGE_CONTENT, **PAGE_OWN},
                          "fields that are not set are absent. URLs must start with `https://` or `http://`"),
    "PageContentPatch": patch(PAGE_CONTENT, PAGE_OWN),

    "Denial": record(DENIAL),
    "DenialPut": body({
        "reason": REASON,
        "until": field(TIME, "the end of the denial; default: permanent"),
    }, answer={**DENIAL, "user_id": "UserName"}),

    "Buyer": record({
        "sale_id!": "Id",
        "state!": BUYER_STATE,
        "until": field(TIME, "the cluster time at which `state` changes by itself, for a countdown; absent if unknown"),
        "next_ms!": field(INT, "milliseconds to wait before polling again"),
        "time!": field(TIME, "the cluster time"),
        "can_enter": field(FLAG,
                           "true if the buyer can enter the waiting line or draw instead of ordering; absent otherwise, as "
                           "after `draws_at`"),
        "claim_needed": field(TEXT,
                              "a [claim](../guides/token-claims.md) that the token needs for the next step, or null; absent "
                              "for API keys", type=["string", "null"]),
        "watch": record({
            "state!": field(TEXT, "the buyer's `state` while the sale is not paused"),
            "until!": field(TIME, "when to ask again even if the sale has not changed"),
            "delay_ms!": field(INT, "how long to wait after that time or a change, so that a crowd does not ask at once"),
        }, "present if a page with a user token can poll the public sale instead"),
        "eligibility": field("Eligibility", "the buyer's eligibility, if there is one"),
        "order": field("Order", "the buyer's most relevant order, if there is one"),
        "paid_order_id": field(TEXT,
                               "the newest other order that the buyer has paid and not exchanged. Tell the buyer about it "
                               "before you ask for a second payment"),
        "payment_rejected_at": field(TIME,
                                     "when the newest rejected payment for the unpaid `order`, or for the order that it "
                                     "replaced, was received"),
        "checkout_url": CHECKOUT_URL,
        "denied": field(FLAG, "true if the buyer is on the denylist; absent otherwise"),
        "denied_until": field(TIME, "the end of the denial; absent if it is permanent"),
        "sale!": field("Sale", "the sale"),
        "entry": field("Entry", "the buyer's entry in the waiting line or draw, if there is one"),
    }),
    "EntryPost": body({
        "sku!": "Id",
        "quantity!": field(INT, f"the number of units, at most {QUANTITY_MAX:,}", minimum=1),
        "user_id": field("UserName", "the user; required with an API key"),
    }),
    "Entry": record({
        "entry_id": ENTRY_ID,
        **WHOSE,
        "state!": ENTRY_STATE,
        "sku!": "Id",
        "quantity!": INT,
        "entered_at": field(TIME, "when the user entered"),
        "rank": RANK,
        "people_ahead": field(INT, "entries with an earlier rank; absent before the draw"),
        "units_ahead": field(INT, "the units that those entries request"),
        "can_be_passed": field({"const": True}, "smaller requests behind this entry are served first if too few units are free"),
        "units_left": field(INT, "units that the waiting line can still get: available, or in unpaid orders"),
        "outlook": field(one_of("likely", "possible", "unlikely"),
                         "likely: enough units are available; possible: enough may return from unpaid orders; unlikely: neither"),
        "wait_ms": record({
            "from!": field(INT, "the lower estimate"),
            "to!": field(INT, "the upper estimate"),
        }, "the estimated wait; absent if no turn is expected"),
        "order_id": field("OrderId", "the order created from this entry"),
    }),
    "Draw": record({
        "sale_id!": "Id",
        "state!": field(one_of("open", "sealing", "sealed", "ranking", "done"),
                        "the progress of the draw; you can make it once it is `sealed`"),
        "draws_at!": field(TIME, "when entries close"),
        "source!": field(TEXT, "which public value ranks the entries"),
        "entries": field(INT, "the number of entries, once the list is sealed"),
        "seal": field(TEXT, "SHA-256 of the list of entries", pattern="^[0-9a-f]{64}$"),
        "value": field(TEXT, "the public value, once the draw is made"),
    }),
    "DrawPost": body({"value!": field(TEXT, "the public value", maxLength=128)}),
    "DrawMade": record({
        "sale_id!": "Id",
        "value!": field(TEXT, "the public value"),
    }),

    "Cluster": record({
        "status!": field(TEXT, "`healthy`, or what is wrong, as in `holdfastctl status`"),
        "takes_orders!": field(FLAG, "false if nobody can order; the first item of `problems` is the reason"),
        "problems!": field(list_of(TEXT), "problems that need attention, and what to do"),
        "warnings": field(list_of(TEXT),
                          "upcoming problems, such as a nearly reached limit, and what to do; `status` stays `healthy`"),
        "limits": field(list_of(record({
            "name": field(TEXT, "the name of the limit"),
            "used": field(INT, "how much is in use"),
            "max": field(INT, "the limit"),
        })), "the usage of each cluster limit"),
        "leader_id": field(INT, "the node that leads; absent if there is no leader"),
        "time": field(TIME, "the cluster time"),
        "orders_in_memory": field(INT, "the number of orders that the nodes have in memory"),
        "nodes!": field(list_of(record({
            "id!": field(INT, "the node's ID"),
            "role!": field(one_of("leader", "follower", "candidate", "voter", "standby", "spare"), "its role in Raft"),
            "answers!": field(FLAG, "whether it responds to this gateway"),
            "ready": field(FLAG, "whether it reports that it is ready"),
            "entries_behind": field(INT, "committed log entries that this node has not applied; without a leader, as far as this "
                                    "node knows"),
            "disk_free_bytes": field(INT, "the free space on its data disk"),
            "disk_low": field(FLAG, "whether that disk is nearly full"),
            "clock_offset_ms": field(INT, "how far its clock is ahead of the majority's"),
            "version": field(TEXT, "its release"),
        })), "the members of the cluster"),
        "postgres!": field(record({
            "state!": field(one_of("none", "configured", "connected", "not connected"),
                            "none: the cluster has no PostgreSQL, or there is no leader to report it"),
            "events_pending!": field(INT, "the events that are not stored yet"),
            "lag_ms!": field(INT, "the age of the oldest of them"),
            "servers!": field(list_of(record({
                "name!": field(TEXT, "the server's name"),
                "connected!": field(FLAG, "whether the leader is connected to it"),
                "shards!": field(INT, "shards stored on this server"),
            })), "the PostgreSQL servers"),
        }), "the progress of writing events to PostgreSQL"),
        "orders!": record({
            "step_ms!": field(INT, "the length of a step"),
            "placed!": field(list_of(INT), "orders that were placed"),
            "refused!": field(list_of(INT), "orders that were refused"),
            "p50_us!": field(list_of(INT), "the median response time, in microseconds"),
            "p99_us!": field(list_of(INT), "the 99th percentile of the response time, in microseconds"),
            "cluster_placed!": field(list_of(INT), "orders placed in the whole cluster"),
            "turned_away!": field(list_of(INT), "orders that got 429 or 503"),
            "leader_id!": field(list_of(INT), "the leader at the end of each step; 0 if this gateway knew none"),
            "until": field(TIME, "when the last step ended, by the cluster time"),
        }, "this gateway's statistics for the last ten minutes: one value per step, oldest first"),
        "backup": record({
            "state!": field(one_of("ok", "none", "stale", "unverified", "incomplete", "gap", "unknown"),
                            "incomplete: PostgreSQL is not dumped; unknown: no node can tell"),
            "age_ms": field(INT, "everything that was committed this long ago is in the backup; absent without a backup"),
            "verified_at": field(TIME, "when the newest verified snapshot was saved"),
            "warning": field(TEXT, "what is wrong with the backup, and what to do; `status` stays `healthy`"),
        }, "the continuous backup"),
    }),
    "Leader": body({
        "node_id!": field(INT, "the node that should become the leader", minimum=1),
    }),
    "Caller": record({
        "name!": field(TEXT, "the name of the API key"),
        "role!": field(TEXT, "its role"),
        "routes!": field(list_of(TEXT), "what the role allows on this listener, such as POST /v1/orders/{order}/refund"),
    }),
    "Sink": record({
        "name!": field(TEXT, "the name of the receiver"),
        "kind!": field(one_of("webhook", "nats"), "how it receives events"),
        "state!": SINK_STATE,
        "reason": field(TEXT, "why it is disabled or away, or its last refusal"),
        "away_ms": field(INT, "how long it has been unavailable"),
        "events_pending!": field(INT, "approximate number of unsent events"),
        "lag_ms!": field(INT, "age of the oldest event that was not sent"),
        "events_refused!": field(INT, "refused events that will be retried"),
        "events_waiting!": field(INT, "events waiting behind a refused event of the same order"),
        "events_dead!": field(INT, "events whose automatic retries have ended; an administrator must retry or skip them"),
        "checkout_service!": field(FLAG, "whether the webhook has the name and the path of the checkout service; false does "
                                         "not rule out the service behind a proxy"),
    }),
    "SinkPage": record({
        "items!": field(list_of("Sink"), "all event receivers"),
    }),
    "Version": record({
        "program!": field(TEXT, "the name of the program"),
        "version!": field(TEXT, "its release"),
        "api!": field(TEXT, "the version of the API"),
        "commit!": field(TEXT, "the source commit; ends with +changes if the sources were modified"),
    }),
    "Time": record({
        "time!": field(TIME, "the cluster time"),
    }),
    "OpenApi": {"type": "object"},
}
