"""What is refused, and how: every answer that is not a success, over HTTP and in holdfastctl.

write_refusals.py makes C of it. In conditions and values, `r` is the engine's reply (struct reply). In sentences
{line} is the value of that field, {limit units} is "1 unit" or "5 units", and {units} those of a change of stock.
docs/reference/problems.md has the cause and solution of each problem, and the order of checks.
"""
from typing import NamedTuple


class Field(NamedTuple):
    """Tells more of a problem, beside `field` and `detail`, which any can have."""
    name: str
    type: str  # "integer", "string", "date-time" or "order_id"
    value: str = ""  # C; without it the gateway adds the field by hand
    when: str = ""  # C; times, orders and texts are left out as well if there is none
    about: str = ""


class Says(NamedTuple):
    text: str = ""  # if the title does not say it all
    http: str = ""  # what to do over HTTP: stands behind the text
    ctl: str = ""  # what to try next with holdfastctl


class Problem(NamedTuple):
    code: str
    status: int
    title: str
    says: Says = Says()
    fields: tuple[Field, ...] = ()
    cases: dict[str, Says] = {}  # the first condition that is true has the sentence, else `says`
    result: int = 0  # of the engine, on the wire and in storage: never changed
    result_name: str = ""  # if it is not the code
    try_again: bool = False  # nothing happened, and the engine keeps no answer under the key

    @property
    def slug(self) -> str:
        """Ends the problem's type: /problems/sold-out."""
        return self.code.lower().replace("_", "-")


LINE = Field("line", "integer", "r->line", "r->line != 0", "position in the request's lines, from 1")
MONEY = (Field("amount", "integer", "r->amount"), Field("currency", "string", "r->currency"))
UNITS_OF_LINE = (Field("quantity", "integer", "r->detail", "r->line != 0", "units that the order has"), LINE)
ORDER_STATUS = Field("order_status", "string", "order_status_name((enum order_status)r->order_status)")
REPLACED_BY = Field("replaced_by", "order_id", "r->token", about="the order that took its place")
# The order of this user that waits for payment.
UNPAID = (Field("order_id", "order_id", "r->order"), Field("pay_by", "date-time", "r->pay_by_ms", "r->order != 0"))
PAYMENT_STATE = Field("payment_state", "string", about="when confirming a payment: to_return, returned or not_recorded")
REVIEW_REASON = Field("review_reason", "string",
                      about="when confirming a payment: why it may have paid the order; do not refund it automatically")
RETRY = Field("retry_after_ms", "integer", "PROBLEM_RETRY_MS")
RETRY_BY_HAND = Field("retry_after_ms", "integer")

SHOW_UNPAID = "holdfastctl order get {order_id}: it is waiting for payment"
SHOW_ORDER = "holdfastctl order get ORDER"

USER_LIMITS = {
    "r->line == USER_LIMIT_ORDERS": "The user has reached this sale's limit of {limit orders} per user.",
    "r->line == USER_LIMIT_UNITS": "This sale allows {limit units} per user. The user can order {units_left} more.",
    "r->line == USER_LIMIT_TRIES": "The user has placed {limit} orders in this sale, including cancelled and expired ones, "
                                   "and cannot place any more.",
}
SOLD_OUT = Says("", "Units may become available when orders are cancelled or expire. Try again later with a new "
                "Idempotency-Key.", "holdfastctl sku list")

# Why an order in this status takes no such change.
BY_STATUS = {
    "r->order_status == ORDER_PENDING_PAYMENT": Says("The order has not been paid. Cancel it instead."),
    "r->order_status == ORDER_PAID && r->token != 0":
        Says("The order was exchanged. `replaced_by` is the order that took its units."),
    "r->order_status == ORDER_PAID": Says("The order is already paid."),
    "r->order_status == ORDER_CANCELLED && r->token != 0":
        Says("The order was replaced or partly cancelled. `replaced_by` is the new order."),
    "r->order_status == ORDER_CANCELLED": Says("The order has already been cancelled."),
    "r->order_status == ORDER_EXPIRED":
        Says("The order has expired, and its units are on sale again. Place a new order."),
    "r->order_status == ORDER_REFUND_DUE": Says("The order's payment arrived too late and must be refunded."),
    "r->order_status == ORDER_REFUNDED": Says("The order has already been refunded in full."),
}

REQUEST = (
    Problem("INVALID_REQUEST", 400, "The request is not valid",
            Says("The values conflict with each other or with the current state of the resource."),
            result=1, result_name="INVALID"),
    Problem("IDEMPOTENCY_KEY_MISSING", 400, "An Idempotency-Key is required"),
    Problem("UNAUTHENTICATED", 401, "The caller must be authenticated"),
    Problem("INVALID_SIGNATURE", 401, "The signature does not match"),
    Problem("STALE_TIMESTAMP", 401, "The signed timestamp is too far from the current time"),
    Problem("FORBIDDEN", 403, "The caller does not have permission", Says("The order belongs to another user."), result=4),
    Problem("NOT_FOUND", 404, "The resource was not found", Says("The requested resource does not exist."), result=3,
            fields=(Field("subject", "string", "reply_subject_name(r->detail)"), LINE, PAYMENT_STATE, REVIEW_REASON), cases={
                "r->detail == SUBJECT_FORGOTTEN_ORDER":
                    Says("The order was not found, but it may have existed. This cluster has no database, and removes "
                         "finished orders from memory to make room for new ones."),
                "r->detail == SUBJECT_PRUNED_ORDER":
                    Says("Orders of that age have been deleted. Any that remain can be read but not changed."),
                "r->detail == SUBJECT_ORDER_SKU": Says("The order has no units of the SKU in line {line}.", ctl=SHOW_ORDER),
                "r->detail == SUBJECT_SKU && r->line != 0":
                    Says("The SKU in line {line} does not exist, or the sale does not offer it.", ctl="holdfastctl sku list"),
                "r->detail == SUBJECT_SKU": Says("There is no such SKU.", ctl="holdfastctl sku list"),
                "r->detail == SUBJECT_SALE": Says("There is no such sale.", ctl="holdfastctl sale list"),
                "r->detail == SUBJECT_ORDER": Says("There is no such order.", ctl="holdfastctl order list"),
                "r->detail == SUBJECT_LEASE": Says("There is no such lease.", ctl="holdfastctl lease list"),
                "r->detail == SUBJECT_ELIGIBILITY":
                    Says("The user has no eligibility in this sale.", ctl="holdfastctl eligibility list"),
                "r->detail == SUBJECT_USER": Says("The user is not on the denylist.", ctl="holdfastctl denylist list"),
                "r->detail == SUBJECT_PAYMENT":
                    Says("The payment is not on the list of payments to refund. It was refunded long ago, it paid for an "
                         "order, or its ID is wrong.", ctl="holdfastctl payment list"),
                "r->detail == SUBJECT_ENTRY": Says("The user has no entry in the waiting line or draw of this sale."),
                "r->detail == SUBJECT_DRAW": Says("The sale has no draw."),
            }),
    Problem("METHOD_NOT_ALLOWED", 405, "This resource does not support the method"),
    Problem("NOT_ACCEPTABLE", 406, "None of the accepted media types is available"),
    Problem("REQUEST_TIMEOUT", 408, "The request did not arrive in time"),
    Problem("CONTENT_TOO_LARGE", 413, "The body is too large"),
    Problem("URI_TOO_LONG", 414, "The request target is too long"),
    Problem("UNSUPPORTED_MEDIA_TYPE", 415, "The body's media type is not supported"),
    Problem("EXPECTATION_FAILED", 417, "The Expect header's value is not supported"),
    Problem("VERSION_REQUIRED", 428, "The request needs If-Match or If-None-Match"),
    Problem("HEADERS_TOO_LARGE", 431, "The request headers are too large"),
    Problem("METHOD_UNKNOWN", 501, "No route supports this method"),
    Problem("VERSION_NOT_SUPPORTED", 505, "This version of HTTP is not supported"),
)

STATE = (
    Problem("IDEMPOTENCY_KEY_REUSED", 422, "The key was used for another request",
            Says("This Idempotency-Key was already used for a different request.",
                 "Use a new key for a new request. If you meant to retry an order, get its outcome first: GET "
                 "/v1/order-requests/KEY.", "check whether the first request was executed before you use another key"),
            fields=(PAYMENT_STATE,), result=2),
    Problem("STALE_VERSION", 412, "The resource does not have the expected version",
            Says("", "Get the resource again, and apply your change to the current version.",
                 "read it again, then retry with --expected-version {version}"),
            fields=(Field("version", "integer", "(int64_t)r->version"),), result=5),
    Problem("SALE_CLOSED", 409, "The sale has ended",
            Says(ctl="holdfastctl sale reopen SALE --closes +1h, to continue selling"),
            cases={  # before data format 2
                "r->sale_phase != SALE_CLOSED":
                    Says("The sale has not ended, but its eligibility window has closed.")}, result=6),
    Problem("SALE_PAUSED", 409, "The sale is paused",
            Says("", "Try again later, with a new Idempotency-Key.", "holdfastctl sale resume SALE"), result=7),
    Problem("SALE_NOT_OPEN", 409, "The sale has not opened yet",
            Says("", "Try again at `opens_at`, with a new Idempotency-Key.", "holdfastctl sale list"),
            fields=(Field("opens_at", "date-time", "r->opens_ms"),), result=8),
    Problem("ELIGIBILITY_CLOSED", 409, "The eligibility window has closed",
            Says("The sale has not ended, but its eligibility window has closed.",
                 ctl="holdfastctl sale put SALE --eligibility-closes +1h"),
            fields=(Field("eligibility_opens_at", "date-time", "r->opens_ms"),
                    Field("eligibility_closes_at", "date-time", "r->expires_ms")), result=26),
    Problem("ORDER_NOT_EXTENDABLE", 409, "The order cannot be extended", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY, Field("pay_by", "date-time", "r->pay_by_ms"),
                    Field("latest_pay_by", "date-time", "r->expires_ms")),
            cases=BY_STATUS | {
                "r->order_status == ORDER_PENDING_PAYMENT":
                    Says("The new deadline must be later than `pay_by` and not later than `latest_pay_by`.")}, result=27),
    Problem("CANCEL_TOO_LARGE", 409, "The cancellation exceeds the units of the order",
            Says("The order has only {quantity units} of the SKU in line {line}. Nothing was cancelled.", ctl=SHOW_ORDER),
            fields=UNITS_OF_LINE, result=28),
    Problem("NOT_A_REHEARSAL", 409, "Only rehearsals can be cleared", result=29),
    Problem("SALE_IN_USE", 409, "The sale has orders, eligibilities or entries",
            Says("`rehearsal` can change only before the first order or eligibility, or after the sale has been cleared.",
                 ctl="holdfastctl sale clear SALE"), cases={
                "r->detail != 0":
                    Says("The draw has entries, so the sale must remain a draw. After entries close, the draw's time and "
                         "source cannot change either.")}, result=30),
    Problem("IN_LINE", 409, "The user already has a different entry",
            Says("The user already has an entry in this sale for a different SKU or quantity. To change it, remove it and "
                 "enter again. In a waiting line, the new entry goes to the end. In a draw, it has the same chance if it is "
                 "made before `draws_at`."), result=31),
    Problem("LINE_CLOSED", 409, "The draw no longer accepts entries",
            Says("Entries closed at {draws_at}. A new draw needs a later time."),
            fields=(Field("draws_at", "date-time", "r->expires_ms"),), result=32),
    Problem("NOT_DRAWN", 409, "The draw has not reached this stage yet",
            Says("This sale allocates its units by a draw. Entries close at `draws_at`. The list of entries is then sealed "
                 "and ranked by the public value. The winners get their orders while the sale is open."),
            fields=(Field("draws_at", "date-time", "r->opens_ms"),), result=33),
    Problem("DRAWN", 409, "The draw was made with another value", Says("The draw has already been made and cannot be repeated."),
            result=34),
    Problem("DENYLISTED", 403, "The user is on the denylist",
            Says("The user is on the denylist permanently.", ctl="holdfastctl denylist list"),
            cases={"r->expires_ms != 0": Says("The user is on the denylist until {until}.", ctl="holdfastctl denylist list")},
            fields=(Field("until", "date-time", "r->expires_ms"),), result=9),
    Problem("QUANTITY_LIMIT", 409, "The quantity exceeds the limit per order",
            Says("One order may have at most {limit units} of the SKU in line {line}."),
            fields=(Field("limit", "integer", "r->detail"), LINE), result=10),
    Problem("NOT_ELIGIBLE", 403, "This user has no eligibility in this sale",
            Says("Until the sale is open to everyone, only eligible users can order.",
                 "Obtain eligibility for the user first.", "holdfastctl eligibility grant SALE USER"),
            fields=(Field("eligibility_granted_by", "string", "granted_by_name((enum granted_by)r->detail)",
                          "r->detail != GRANTED_BY_UNNAMED",
                          'who grants eligibility: "users" request their own, or only the "shop" grants it'),),
            cases={"r->detail == GRANTED_BY_SHOP":
                   Says("Only the shop grants eligibility in this sale. If the sale has an `open_to_all_at`, everyone can "
                        "order without eligibility from that time on.", "Then order with a new Idempotency-Key.")}, result=11),
    Problem("CLAIM_REQUIRED", 403, "The user token lacks a required claim",
            Says("The sale requires claims in the user token.", "Send the same request with a token that has them."),
            fields=(Field("claim", "string", about="the name of the claim"),
                    Field("max_age_ms", "integer",
                          about="the claim must be a time of at most this age; absent: any time, or true")),
            result=35, try_again=True),
    Problem("ELIGIBILITY_EXHAUSTED", 409, "The sale has reached its limit of eligibilities",
            Says("The sale limits the number of eligible users. Another user can become eligible when an eligibility is revoked.",
                 ctl="holdfastctl sale get SALE"), result=12),
    Problem("ORDER_LIMIT_REACHED", 409, "The user has reached the order limit",
            Says("The sale limits the orders and units of each user. If there is an `order_id`, that order is waiting for "
                 "payment.", ctl="holdfastctl order list --user USER"),
            fields=(Field("limit", "integer", "r->detail", "r->line != USER_LIMIT_NONE"),
                    Field("orders_left", "integer", "r->amount",
                          "r->line == USER_LIMIT_ORDERS || r->line == USER_LIMIT_TRIES"),
                    Field("units_left", "integer", "r->amount", "r->line == USER_LIMIT_UNITS"), *UNPAID),
            cases={
                **{f"{limit} && r->order != 0": Says(text, "The order in `order_id` is waiting for payment.", SHOW_UNPAID)
                   for limit, text in USER_LIMITS.items()},
                **{limit: Says(text) for limit, text in USER_LIMITS.items()}}, result=13),
    Problem("SOLD_OUT", 409, "Not enough units are left",
            SOLD_OUT, cases={
                "r->detail != 0": Says(  # from engine/turns/hold_guard.c, in data format 5
                    "The request exceeds all available and unpaid units together, so it cannot wait for them.",
                    "Request fewer units.", "the same command with a smaller quantity"),
                "r->order != 0": SOLD_OUT._replace(ctl=SHOW_UNPAID)},
            fields=(Field("available", "integer", "r->available",
                          about="units that can still be ordered; not for users if the sale hides its figures"),
                    LINE, *UNPAID), result=14),
    Problem("PRICE_CHANGED", 409, "The order costs more than agreed",
            Says("", "Nothing was reserved. The order now costs `amount`. Show the buyer the new price, and order with a new "
                 "Idempotency-Key."),
            fields=MONEY, result=36),
    Problem("INSUFFICIENT_STOCK", 409, "The change would remove reserved or sold units",
            Says("Units that are reserved or sold cannot be removed."), cases={
                "r->detail == STOCK_ADJUSTMENT":
                    Says("Only {units} units are available. The others are reserved or sold.",
                         "If those units are lost, write them off (POST /v1/skus/{sku}/write-off)."),
                "r->detail == STOCK_COUNT":
                    Says("Orders hold more units than were counted.",
                         "If sold units were shipped, set `unshipped` to the number that were not. If {units} units are "
                         "lost, write them off (POST /v1/skus/{sku}/write-off)."),
                "r->detail == STOCK_WRITE_OFF":
                    Says("The SKU has only {units} units, including those that are reserved or sold.",
                         ctl="holdfastctl sku get SKU")}, result=15),
    Problem("ORDER_NOT_PAYABLE", 409, "The order can no longer be paid", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY, PAYMENT_STATE, REVIEW_REASON), result=16),
    Problem("AMOUNT_MISMATCH", 422, "The amount does not match the order",
            Says("", "`amount` and `currency` are what the order costs."), fields=(*MONEY, PAYMENT_STATE), result=17),
    Problem("ORDER_NOT_CANCELLABLE", 409, "The order can no longer be cancelled", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases=BY_STATUS | {"r->order_status == ORDER_PAID": Says("The order is paid. Refund it instead.")}, result=18),
    Problem("ORDER_NOT_REFUNDABLE", 409, "The order has nothing to refund", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases=BY_STATUS | {
                "r->order_status == ORDER_REFUND_DUE":
                    Says("The order's payment arrived too late. Refund it in full, without `lines` or `amount`."),
                "r->order_status == ORDER_REFUNDED":
                    Says("The order has already been refunded in full.",
                         "From data format 6 on, `lines` with `restock` and an `amount` of 0 restock the units that its last "
                         "refund wrote off.", SHOW_ORDER)}, result=19),
    Problem("REFUND_TOO_LARGE", 409, "The refund exceeds what remains of the order",
            Says("", "Nothing was refunded. Get the order to see how much can still be refunded.", SHOW_ORDER),
            fields=(*UNITS_OF_LINE, *(f._replace(when="r->line == 0") for f in MONEY)),
            cases={"r->line != 0":
                   Says("The order has only {quantity units} left of the SKU in line {line}. Nothing was refunded.")},
            result=25),
    Problem("TOTAL_BELOW_ZERO", 422, "The discounts exceed what the order costs",
            Says("The order lines and the extras add up to less than zero. Nothing was changed."), fields=MONEY, result=37),
    Problem("EXTRAS_FINAL", 409, "Only the extras of an unpaid order can change",
            Says("The order is no longer waiting for payment. Nothing was changed.", ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY), result=38),
    Problem("PAYMENT_PENDING", 409, "A payment for the order is under way",
            Says("Until the payment succeeds or fails, only the shop can cancel the order, and nobody can change its units "
                 "or its user.", ctl=SHOW_ORDER),
            fields=(Field("pay_by", "date-time", "r->pay_by_ms"),), result=39),
    Problem("ORDER_NOT_EXCHANGEABLE", 409, "The order cannot be exchanged", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases={"r->detail == EXCHANGE_NO_UNITS": Says("The order no longer holds any units."),
                   "r->detail == EXCHANGE_NO_CHANGE": Says("The order already has these units and this user.")} | BY_STATUS,
            result=40),
    Problem("EXCHANGE_NOT_ALLOWED", 403, "Only the shop can make this exchange",
            Says("Buyers can only exchange units, and only until the sale's `buyer_exchange_until`."),
            cases={"r->detail == EXCHANGE_ORDER_CLOSED": Says("The shop has closed this order to exchanges by its buyer.")},
            result=41),
    Problem("PRICE_DIFFERS", 409, "The new units have a different price",
            Says("The new units cost more than those of the order. Nothing was changed.",
                 "The shop can repeat the exchange with `waive_difference` and a new Idempotency-Key.",
                 "repeat it with --waive-difference"),
            fields=(Field("difference", "integer", "r->amount", about="the new price minus the present one"),
                    Field("currency", "string", "r->currency")),
            cases={"r->amount < 0": Says("The new units cost less than those of the order. Only the shop can make this "
                                         "exchange, because it must refund the difference.")}, result=42),
    Problem("INVALID_PARTS", 422, "The SKU cannot have these parts",
            Says("The parts of a SKU are fixed when it is created. Create another SKU.", ctl="holdfastctl sku get SKU"),
            fields=(Field("part", "integer", "r->line", "r->line != 0", "position in the request's parts, from 1"),),
            cases={"r->detail == PART_UNKNOWN": Says("Part {part} is not a SKU. Create it first.", ctl="holdfastctl sku list"),
                   "r->detail == PART_HAS_PARTS": Says("Part {part} has parts itself. List those parts instead.",
                                                       ctl="holdfastctl sku list"),
                   "r->detail == PART_IS_THE_SKU": Says("Part {part} is the SKU itself.",
                                                        ctl="the same command without that --part"),
                   "r->detail == PART_REPEATED": Says("Part {part} repeats an earlier part. List each SKU once.",
                                                      ctl="one --part PART=UNITS for each part")},
            result=43),
    Problem("SKU_HAS_PARTS", 409, "The SKU is made of parts",
            Says("It has no stock of its own. Make the change for its parts.", ctl="holdfastctl sku get SKU"),
            cases={"r->detail == HAS_PARTS_NO_LINE":
                   Says("Waiting lines and draws need data format 6 for a SKU that has several different parts.",
                        ctl="holdfastctl cluster format")}, result=44),
    Problem("LEASE_HELD", 409, "Another owner holds the lease",
            Says("", "Try again at `expires_at`, with a new Idempotency-Key if you send one.", "holdfastctl lease list"),
            fields=(Field("expires_at", "date-time", "r->expires_ms"),), result=20),
    Problem("STALE_FENCING_TOKEN", 409, "The fencing token is not the current one",
            Says("The lease has another owner or token now.", "Stop the work that it protects, then acquire it again.",
                 "holdfastctl lease list"), result=21),
)

NOT_NOW = (
    Problem("BACKLOG_FULL", 503, "The database is too far behind",
            Says("", "The request was not executed. Try again later.", "holdfastctl persist status"),
            fields=(RETRY,), result=22, try_again=True),
    Problem("CAPACITY", 503, "A capacity limit of the cluster is reached",
            Says("", "The request was not executed. The cluster has reached `limit`. An administrator can raise it or free "
                 "space.",
                 "holdfastctl status"),
            fields=(Field("limit", "string", "engine_limit_name((enum engine_limit)r->detail)"), RETRY),
            result=23, try_again=True),
    Problem("LOW_SPACE", 503, "The servers' disks are nearly full", fields=(RETRY_BY_HAND,)),
    Problem("ON_HOLD", 503, "Selling has not resumed after a restore", fields=(RETRY_BY_HAND,)),
    Problem("QUEUE_FULL", 503, "Too many requests are waiting", fields=(RETRY_BY_HAND,)),
    Problem("TOO_MANY_IN_FLIGHT", 429, "This client has too many concurrent requests", fields=(RETRY_BY_HAND,)),
    Problem("RATE_LIMITED", 429, "This client has exceeded a rate limit", fields=(RETRY_BY_HAND,)),
    Problem("NO_LEADER", 503, "The cluster has no leader at the moment", fields=(RETRY_BY_HAND,)),
    Problem("INDEX_NOT_REACHED", 503, "The requested log index is not applied yet", fields=(RETRY_BY_HAND,)),
    Problem("ARCHIVE_AWAY", 503, "Older orders cannot be read at the moment",
            Says("No node has this order in memory. It may be archived in PostgreSQL, which is unavailable. The request was "
                 "not executed. Try again later.", ctl="holdfastctl persist status"),
            fields=(RETRY,), result=24, result_name="ARCHIVED", try_again=True),
    Problem("SHUTTING_DOWN", 503, "This gateway is shutting down"),
    Problem("GATEWAY_REVOKED", 503, "This gateway's credential was revoked"),
    Problem("CLUSTER_REPLACED", 503, "The cluster has lost its data", fields=(RETRY_BY_HAND,)),
)

OTHERS = (
    Problem("OUTCOME_UNKNOWN", 504, "The outcome is unknown"),  # it may have happened
    Problem("UNSUPPORTED", 501, "The cluster does not support this request yet"),  # of a later release or format
    Problem("INTERNAL", 500, "Internal error"),  # a bug, here or in a node
)

PROBLEMS = (*REQUEST, *STATE, *NOT_NOW, *OTHERS)
