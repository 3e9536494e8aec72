"""What is refused, and how: every answer that is not a success, over HTTP and in holdfastctl.

write_refusals.py makes C of it. In conditions and values, `r` is the engine's reply (struct reply). In sentences
{line} is the value of that field, {limit units} is "1 unit" or "5 units", and {units} those of a change of stock.
`cause` and `solution` are Markdown for docs/reference/problems.md, to which links are relative, and for the gateway's
/problems pages.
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
    cause: str = ""
    solution: str = ""

    @property
    def slug(self) -> str:
        """Ends the problem's type: /problems/sold-out."""
        return self.code.lower().replace("_", "-")


LINE = Field("line", "integer", "r->line", "r->line != 0",
             "the position of the first order line or offer at fault, counted from 1")
CURRENCY = Field("currency", "string", "r->currency", about="the currency of the order")
COST = Field("amount", "integer", "r->amount", about="what the order costs")
MONEY = (COST, CURRENCY)
UNITS_OF_LINE = (Field("quantity", "integer", "r->detail", "r->line != 0",
                       "the units of that SKU that the order still has"), LINE)
ORDER_STATUS = Field("order_status", "string", "order_status_name((enum order_status)r->order_status)",
                     about="the order's current status")
REPLACED_BY = Field("replaced_by", "order_id", "r->token",
                    about="the new order, if this one was replaced, partly cancelled or exchanged")
UNPAID = (Field("order_id", "order_id", "r->order",
                about="the user's newest unpaid order in this sale, if there is one; its response may have been lost"),
          Field("pay_by", "date-time", "r->pay_by_ms", "r->order != 0", "the payment deadline of that order"))
PAYMENT_STATE = Field("payment_state", "string", about="when you [confirm a payment](routes.md#confirm-the-payment-of-an-order): "
                      "`to_return`, `returned` or `not_recorded`")
REVIEW_REASON = Field("review_reason", "string",
                      about="when you confirm a payment: why it may have paid the order; do not refund it automatically")
RETRY = Field("retry_after_ms", "integer", "PROBLEM_RETRY_MS", about="the milliseconds to wait before a retry")
RETRY_BY_HAND = RETRY._replace(value="")

SHOW_UNPAID = "holdfastctl order get {order_id}: it is waiting for payment"
BOOK_UNITS = "Book a delivery with an adjustment, or else count the shelf with these units. Then repeat this request."
IS_ABOUT_UNASSIGNED = "r->detail == AMBIGUOUS_AMOUNT || r->detail == AMBIGUOUS_REPETITION"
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
            result=1, result_name="INVALID", fields=(LINE,), cases={
                "r->detail == INVALID_TOO_MANY_LINES":
                    Says("An order of this sale can have at most 16 order lines. Only a catalogue sale allows 100."),
                "r->detail == INVALID_TOO_MANY_UNITS": Says("An order can have at most 16,000,000 units."),
                "r->detail == INVALID_PRICE_NOT_ALLOWED":
                    Says("Order line {line} states a price. Only a catalogue sale accepts that."),
                "r->detail == INVALID_SECOND_PRICE":
                    Says("Order line {line} repeats a SKU. State the same price in all its order lines, or in none."),
                "r->detail == INVALID_PRICE_MISSING":
                    Says("The order has prices, so the new SKU in order line {line} needs one. State 0 if it is free."),
                "r->detail == INVALID_PRICE_IS_FIXED":
                    Says("The order already holds the SKU in order line {line}, and an exchange cannot change its price."),
                "r->detail == INVALID_IN_CATALOGUE": Says("A catalogue sale has no page, eligibility or waiting line."),
                "r->detail == INVALID_KIND_IS_FIXED":
                    Says("Whether a sale is a catalogue cannot be changed. Choose a new ID for the other kind of sale."),
            },
            cause="The HTTP request, its JSON or its UTF-8 is malformed. Or the request has an unknown field or query "
                  "parameter, a value of the wrong type, a number out of range, an ID with forbidden characters, or values "
                  "that contradict each other.",
            solution="Correct what `field` and `detail` point to. After a malformed HTTP request the gateway closes the "
                     "connection, because it cannot find the start of the next request."),
    Problem("IDEMPOTENCY_KEY_MISSING", 400, "An Idempotency-Key is required",
            cause="The request requires an `Idempotency-Key` header and has none.",
            solution="Generate a key for each operation, such as a UUID or `cart-4711-checkout`. Keep it until you know the "
                     "outcome, and send it with every retry."),
    Problem("UNAUTHENTICATED", 401, "The caller must be authenticated",
            cause="The request has no token or an unknown API key. Or its user token is malformed, expired, not yet valid, "
                  "or signed with an unknown key.",
            solution="Send `Authorization: Bearer …` with a valid API key or a new user token."),
    Problem("INVALID_SIGNATURE", 401, "The signature does not match",
            cause="A payment event lacks one of the three `webhook-…` headers, or its signature does not match the raw body "
                  "with any configured secret.",
            solution="Sign `{id}.{timestamp}.{body}` according to Standard Webhooks, using exactly the bytes that you send. "
                     "Check that the sender and the gateway have the same secret."),
    Problem("STALE_TIMESTAMP", 401, "The signed timestamp is too far from the current time",
            cause="The `webhook-timestamp` of a payment event differs from the gateway's clock by more than five minutes.",
            solution="Sign each attempt again with the current time and the same `webhook-id`. Check the clocks of the "
                     "sender and the gateway."),
    Problem("FORBIDDEN", 403, "The caller does not have permission", Says("The order belongs to another user."), result=4,
            cases={"r->detail == FORBIDDEN_CATALOGUE":
                   Says("Only API keys and staff can place or change the orders of a catalogue sale."),
                   "r->detail == FORBIDDEN_CHARGES":
                   Says("The shop has calculated charges, such as delivery or tax, for the price of this order's goods.",
                        "Choose goods with the same price, or ask the shop to change the order. If you cancel it, its "
                        "units can go to other buyers.")},
            cause="The caller's role does not permit this request, or the order or eligibility belongs to another user. If "
                  "`field` is present, the role cannot set that field. A user also cannot change the price of an order that "
                  "[has charges](../guides/totals.md#when-the-goods-change).",
            solution="Use an API key with one of the [roles](http-api.md#authentication) that `detail` lists. If `detail` "
                     "names the gateway's credential, give the gateway "
                     "[another kind](../operations/credentials.md#kinds-and-permissions)."),
    Problem("NOT_FOUND", 404, "The resource was not found", Says("The requested resource does not exist."), result=3,
            fields=(Field("subject", "string", "reply_subject_name(r->detail)",
                          about="the kind of the missing resource, such as `sku`, `sale`, `order`, `lease`, `user`, "
                                "`eligibility`, `payment` or `order_request`"), LINE, PAYMENT_STATE, REVIEW_REASON), cases={
                "r->detail == SUBJECT_FORGOTTEN_ORDER":
                    Says("The order was not found, but it may have existed. This cluster has no database, and removes "
                         "finished orders from memory to make room for new ones."),
                "r->detail == SUBJECT_PRUNED_ORDER":
                    Says("Orders of that age have been deleted. Any that remain can be read but not changed."),
                "r->detail == SUBJECT_LOST_ORDER":
                    Says("The order was probably lost in a data loss of PostgreSQL. Its row is missing or outdated, so the "
                         "order cannot be changed."),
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
            },
            cause="The path does not exist on this listener, or the resource does not exist.",
            solution="Check the ID, and send administration requests to the administration listener. To read something that "
                     "you have just written through another gateway, pass the write's `Holdfast-Log-Index` as `?min_index=`. "
                     "This refusal is stored under the idempotency key, so use a new key after you create the missing sale "
                     "or SKU.\n\n"
                     "If `detail` says that the order may have existed, the cluster either "
                     "[has no database](../operations/postgresql.md#a-cluster-without-postgresql) and has removed old orders "
                     "from memory, or has [deleted orders of that age](../operations/retention.md#delete-old-orders). "
                     "If it names a data loss, see [Orders from before the loss]"
                     "(../operations/postgresql.md#orders-from-before-the-loss)."),
    Problem("METHOD_NOT_ALLOWED", 405, "This resource does not support the method",
            cause="The path exists on this listener but does not support the method.",
            solution="Use a method from the `Allow` header. If `detail` mentions the administration listener, send the "
                     "request there."),
    Problem("NOT_ACCEPTABLE", 406, "None of the accepted media types is available",
            cause="The `Accept` header does not allow `application/json` or, for health checks and metrics, `text/plain`.",
            solution="Omit the `Accept` header."),
    Problem("REQUEST_TIMEOUT", 408, "The request did not arrive in time",
            cause="The headers did not arrive within `--head-timeout`, or the body did not arrive within `--body-timeout`. "
                  "The request was not executed.",
            solution="Send the whole request without pauses."),
    Problem("CONTENT_TOO_LARGE", 413, "The body is too large",
            cause="The body is larger than 64 KiB, or 1 MiB for a batch of orders or eligibilities.",
            solution="Send a smaller body, or split the batch."),
    Problem("URI_TOO_LONG", 414, "The request target is too long",
            cause="The path and query are longer than 2048 bytes.",
            solution="Shorten the query."),
    Problem("UNSUPPORTED_MEDIA_TYPE", 415, "The body's media type is not supported",
            cause="The body is not declared as `application/json` in UTF-8, or the request has a `Content-Encoding`.",
            solution="Send `Content-Type: application/json` and an uncompressed body."),
    Problem("EXPECTATION_FAILED", 417, "The Expect header's value is not supported",
            cause="The `Expect` header has a value other than `100-continue`.",
            solution="Omit the header."),
    Problem("VERSION_REQUIRED", 428, "The request needs If-Match or If-None-Match",
            cause="A `PUT` of a SKU or sale has no precondition, so it could overwrite someone else's change.",
            solution="Send `If-None-Match: *` to create the resource, `If-Match` with the ETag from `GET` to replace that "
                     "version, or `If-Match: *` to overwrite any version."),
    Problem("HEADERS_TOO_LARGE", 431, "The request headers are too large",
            cause="The request line and headers are larger than 8192 bytes, or the header that `field` names is repeated "
                  "more than eight times.",
            solution="Send fewer or shorter headers."),
    Problem("METHOD_UNKNOWN", 501, "No route supports this method",
            cause="No route supports this method. Examples are `FOO`, a lower-case `get`, and `CONNECT`. The request was not "
                  "executed, and the gateway closes the connection.",
            solution="Use the method that the [list of routes](routes.md) gives."),
    Problem("VERSION_NOT_SUPPORTED", 505, "This version of HTTP is not supported",
            cause="The request uses an HTTP version other than 1.1 or 1.0.",
            solution="Use HTTP/1.1. HTTP/2 works only over HTTPS, with the gateway's option `http2`."),
)

STATE = (
    Problem("IDEMPOTENCY_KEY_REUSED", 422, "The key was used for another request",
            Says("This Idempotency-Key was already used for a different request.",
                 "Use a new key for a new request. If you meant to retry an order, get its outcome first: GET "
                 "/v1/order-requests/KEY.", "check whether the first request was executed before you use another key"),
            fields=(PAYMENT_STATE,), result=2,
            cause="This caller has already used the key for a different request. The key of a payment is its `payment_id`.",
            solution="Use a new key for a new request, and unchanged content for a retry. If you meant to retry an order, do "
                     "not order again with a new key. Get the outcome of the first request from "
                     "`GET /v1/order-requests/{key}`."),
    Problem("STALE_VERSION", 412, "The resource does not have the expected version",
            Says("", "Get the resource again, and apply your change to the current version.",
                 "read it again, then retry with --expected-version {version}"),
            cases={"r->detail == STALE_STOCK_VERSION":
                   Says("The shelf has moved since you read `stock_version`, so the count may be outdated. Nothing was changed.",
                        "Get the SKU, and count again.", "holdfastctl sku get SKU, then count again")},
            fields=(Field("version", "integer", "(int64_t)r->version", "r->detail != STALE_STOCK_VERSION",
                          "the current version, if it was checked"),), result=5,
            cause="A [precondition](http-api.md#conditional-requests) failed. Usually the resource has changed since you "
                  "read the ETag in `If-Match`, or it exists although you sent `If-None-Match: *`. `If-Match` also fails "
                  "with `*` for a resource that does not exist, with a weak ETag (`W/…`), and with any ETag for a resource "
                  "that has none. A stock count fails if its `stock_version` is no longer that of the SKU.",
            solution="Read the resource again, apply your change to the current version, and resend the request."),
    Problem("SALE_CLOSED", 409, "The sale has ended", result=6,
            cause="The sale has reached its closing time, or an administrator has closed it. If `field` is `/closes_at`, "
                  "your change would end the sale immediately.",
            solution="The buyer can do nothing. An administrator can [reopen the sale](routes.md#reopen-a-closed-sale), by "
                     "default for one day after its closing time. After that, choose a new ID for the next sale. "
                     "A sale that stays closed can only be [tightened](payment-rules.md#tighten-a-closed-sale)."),
    Problem("SALE_PAUSED", 409, "The sale is paused",
            Says("", "Try again later, with a new Idempotency-Key.", "holdfastctl sale resume SALE"), result=7,
            cause="An administrator has paused the sale.",
            solution="Order again when the sale has resumed, with a new key unless the response has `retry_same_key`. "
                     "`GET /v1/sales/{sale}` shows its phase."),
    Problem("SALE_NOT_OPEN", 409, "The sale has not opened yet",
            Says("", "Try again at `opens_at`, with a new Idempotency-Key.", "holdfastctl sale list"),
            fields=(Field("opens_at", "date-time", "r->opens_ms",
                          about="when the sale or its eligibility window opens"),), result=8,
            cause="The sale or its eligibility window has not opened yet.",
            solution="Send the request again at `opens_at`, with a new key unless the response has `retry_same_key`. Base "
                     "your countdown on [`GET /v1/time`](routes.md#get-the-cluster-time), not on the buyer's clock. If the "
                     "sale allocates by waiting line or draw, the buyer can "
                     "[enter](../guides/waiting-line.md#enter-the-waiting-line) before it opens."),
    Problem("ELIGIBILITY_CLOSED", 409, "The eligibility window has closed",
            Says("The sale has not ended, but its eligibility window has closed.",
                 ctl="holdfastctl sale put SALE --eligibility-closes +1h"),
            fields=(Field("eligibility_opens_at", "date-time", "r->opens_ms", about="the start of the window"),
                    Field("eligibility_closes_at", "date-time", "r->expires_ms", about="the end of the window")), result=26,
            cause="The sale has not ended, but the window in which it grants eligibility has closed.",
            solution="The buyer can do nothing. An administrator can move the window with `PATCH /v1/sales/{sale}`."),
    Problem("ORDER_NOT_EXTENDABLE", 409, "The order cannot be extended", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY, Field("pay_by", "date-time", "r->pay_by_ms",
                                                     about="for an unpaid order: the current deadline"),
                    Field("latest_pay_by", "date-time", "r->expires_ms",
                          about="for an unpaid order: the latest possible deadline")),
            cases=BY_STATUS | {
                "r->order_status == ORDER_PENDING_PAYMENT":
                    Says("The new deadline must be later than `pay_by` and not later than `latest_pay_by`.")}, result=27,
            cause="The order is not awaiting payment, or the new deadline is earlier than the current one or more than a "
                  "year from now.",
            solution="Choose a deadline between `pay_by` and `latest_pay_by`. If the order has expired, the buyer needs a new "
                     "order, or can pay late if the sale's `late_payment` setting accepts that."),
    Problem("CANCEL_TOO_LARGE", 409, "The cancellation exceeds the units of the order",
            Says("The order has only {quantity units} of the SKU in line {line}. Nothing was cancelled.", ctl=SHOW_ORDER),
            fields=UNITS_OF_LINE, result=28,
            cause="The request cancels more units of a SKU than the order has. Nothing was cancelled.",
            solution="Get the order, and cancel at most the units that it has."),
    Problem("NOT_A_REHEARSAL", 409, "Only rehearsals can be cleared", result=29,
            cause="The request tried to clear a real sale. Only rehearsals can be cleared.",
            solution="Cancel and refund the sale's orders individually."),
    Problem("SALE_IN_USE", 409, "The sale has orders, eligibilities or entries",
            Says("`rehearsal` can change only before the first order or eligibility, or after the sale has been cleared.",
                 ctl="holdfastctl sale clear SALE"), cases={
                "r->detail != 0":
                    Says("The sale has entries, so it cannot change to or from a draw. After entries close, a draw's time "
                         "and source cannot change either.")}, result=30,
            cause="The request changes `rehearsal` while the sale has orders or eligibilities. Or it changes a draw that "
                  "people have entered: after the first entry the sale must remain a draw, and after entries close its time "
                  "and source are fixed too. Or it turns a sale into a draw while people are in its waiting line.",
            solution="If the sale is a rehearsal, clear it with `POST /v1/sales/{sale}/clear`. Otherwise, create a separate "
                     "sale."),
    Problem("IN_LINE", 409, "The user already has a different entry",
            Says("The user already has an entry in this sale for a different SKU or quantity. To change it, remove it and "
                 "enter again. In a waiting line, the new entry goes to the end. In a draw, it has the same chance if it is "
                 "made before `draws_at`."), result=31,
            cause="The user already has an entry in this sale's waiting line or draw, for a different SKU or quantity.",
            solution="Remove the entry with `DELETE /v1/sales/{sale}/entries/{user}` and enter again. In a waiting line, the "
                     "new entry goes to the end. In a draw it has the same chance as before, but nobody can enter after "
                     "`draws_at`."),
    Problem("LINE_CLOSED", 409, "The draw no longer accepts entries",
            Says("Entries closed at {draws_at}. A new draw needs a later time."),
            fields=(Field("draws_at", "date-time", "r->expires_ms", about="when entries closed"),), result=32,
            cause="The draw no longer accepts entries. Or the request turns a sale into a draw whose `draws_at` has already "
                  "passed.",
            solution="After the draw, a buyer can directly order any units that the entrants do not take. If you are "
                     "changing the sale, choose a later `draws_at`."),
    Problem("NOT_DRAWN", 409, "The draw has not reached this stage yet",
            Says("This sale allocates its units by a draw. Entries close at `draws_at`. The list of entries is then sealed "
                 "and ranked by the public value. The winners get their orders while the sale is open."),
            fields=(Field("draws_at", "date-time", "r->opens_ms", about="when entries close"),), result=33,
            cause="The sale allocates its units by a draw that has not been made yet. Or an administrator submitted the "
                  "draw's public value, or you requested the list of entries, before that list was sealed. Or you asked "
                  "[who was not drawn](../guides/waiting-line.md#tell-those-who-were-not-drawn) before the winners had their "
                  "orders.",
            solution="A buyer must enter the draw before `draws_at` instead of ordering. An administrator must wait until "
                     "the draw shows its seal. Request the list again later."),
    Problem("DRAWN", 409, "The draw was made with another value", Says("The draw has already been made and cannot be repeated."),
            result=34,
            cause="The draw has already been made with a different value.",
            solution="There is none, because a draw cannot be repeated."),
    Problem("DRAW_LIST_GONE", 410, "The draw's list of entries is no longer available",
            cause="The draw's entries have left the cluster's memory, and PostgreSQL does not have their list. The cluster runs "
                  "without PostgreSQL, or the entries left memory under [release 0.4.0 or "
                  "earlier](../operations/upgrade-notes.md#what-keeps-the-old-rules). This says nothing about the "
                  "fairness of the draw.",
            solution="[Verify the draw](../guides/waiting-line.md#verify-a-draw) with a copy of the list that was downloaded "
                     "earlier. The draw still shows its seal and its value."),
    Problem("DENYLISTED", 403, "The user is on the denylist",
            Says("The user is on the denylist permanently.", ctl="holdfastctl denylist list"),
            cases={"r->expires_ms != 0": Says("The user is on the denylist until {until}.", ctl="holdfastctl denylist list")},
            fields=(Field("until", "date-time", "r->expires_ms",
                          about="the end of the denial; absent if it is permanent"),), result=9,
            cause="An administrator has blocked the user, or the user has left too many orders unpaid.",
            solution="Wait until the denial ends, or unblock the user with `DELETE /v1/denylist/{user}`."),
    Problem("QUANTITY_LIMIT", 409, "The quantity exceeds the limit per order",
            Says("One order may have at most {limit units} of the SKU in line {line}."),
            fields=(Field("limit", "integer", "r->detail", about="the maximum number of units"), LINE), result=10,
            cause="The order has more units of a SKU than the offer's `units_per_order_max`. Order lines with the same SKU "
                  "are added up.",
            solution="Order fewer units."),
    Problem("NOT_ELIGIBLE", 403, "This user has no eligibility in this sale",
            Says("Until the sale is open to everyone, only eligible users can order.",
                 "Obtain eligibility for the user first.", "holdfastctl eligibility grant SALE USER"),
            fields=(Field("eligibility_granted_by", "string", "granted_by_name((enum granted_by)r->detail)",
                          "r->detail != GRANTED_BY_UNNAMED",
                          'who grants eligibility: "users" request their own, or only the "shop" grants it'),),
            cases={"r->detail == GRANTED_BY_SHOP":
                   Says("Only the shop grants eligibility in this sale. If the sale has an `open_to_all_at`, everyone can "
                        "order without eligibility from that time on.", "Then order with a new Idempotency-Key.")}, result=11,
            cause="The sale requires eligibility, and the user has none or did not use it before `use_by`. Or a user "
                  "requested eligibility in a sale where only the shop grants it; that request is refused even after the "
                  "sale has opened to everyone.",
            solution="If the sale's `open_to_all_at` has passed, place the order "
                     "[without eligibility](routes.md#early-access-for-members). Otherwise, obtain eligibility first. If "
                     "`eligibility_granted_by` is `shop`, your back end grants it with an API key. If not, the user can "
                     "request it during the eligibility window."),
    Problem("CLAIM_REQUIRED", 403, "The user token lacks a required claim",
            Says("The sale requires claims in the user token.", "Send the same request with a token that has them."),
            fields=(Field("claim", "string", about="the name of the claim"),
                    Field("max_age_ms", "integer",
                          about="the maximum age of the claim, if it has one")),
            result=35, try_again=True,
            cause="The sale requires a [claim in the user's token](../guides/token-claims.md), such as proof of a passed bot "
                  "check. The claim is missing or too old, and `detail` says which.",
            solution="Let the user pass the check and get a new token. Resend the request with that token and the same "
                     "`Idempotency-Key`."),
    Problem("ELIGIBILITY_EXHAUSTED", 409, "The sale has reached its limit of eligibilities",
            Says("The sale limits the number of eligible users. Another user can become eligible when an eligibility is revoked.",
                 ctl="holdfastctl sale get SALE"), result=12,
            cause="The sale has granted as many eligibilities as `eligibility_limit` or `eligibility_ratio_permille` allows. "
                  "The ratio is based on the `received` units of the offered SKUs.",
            solution="Another user can get eligibility only when one is revoked or the limit is raised."),
    Problem("ORDER_LIMIT_REACHED", 409, "The user has reached the order limit",
            Says("The sale limits the orders and units of each user. If there is an `order_id`, that order is waiting for "
                 "payment.", ctl="holdfastctl order list --user USER"),
            fields=(Field("limit", "integer", "r->detail", "r->line != USER_LIMIT_NONE", about="the limit that was reached"),
                    Field("orders_left", "integer", "r->amount",
                          "r->line == USER_LIMIT_ORDERS || r->line == USER_LIMIT_TRIES",
                          about="what remains of a limit of orders"),
                    Field("units_left", "integer", "r->amount", "r->line == USER_LIMIT_UNITS",
                          about="what remains of a limit of units"), *UNPAID),
            cases={
                **{f"{limit} && r->order != 0": Says(text, "The order in `order_id` is waiting for payment.", SHOW_UNPAID)
                   for limit, text in USER_LIMITS.items()},
                **{limit: Says(text) for limit, text in USER_LIMITS.items()}}, result=13,
            cause="The user's unpaid and paid orders have reached the sale's limit of orders or units. Or the user has "
                  "placed [128 orders](limits.md#request-limits) in this sale, including cancelled ones.",
            solution="Order at most `units_left` units with a new key, or cancel or replace the unpaid order. Paying that "
                     "order does not make room for another."),
    Problem("SOLD_OUT", 409, "Not enough units are left",
            SOLD_OUT, cases={"r->order != 0": SOLD_OUT._replace(ctl=SHOW_UNPAID)},
            fields=(Field("available", "integer", "r->available",
                          about="the units that can still be ordered, including the oversell allowance; "
                                "users do not get it if the sale hides its figures"),
                    LINE, *UNPAID), result=14,
            cause="An order line asks for more units than are available, or the available units are due to people in the "
                  "waiting line. A cart also leaves the units that the entries of any sale wait for. "
                  "A user's exchange leaves those too, and "
                  "[the next sale's stock](payment-rules.md#the-next-sales-stock), which staff can still give out. "
                  "Nothing was reserved.",
            solution="Order at most `available` units, or try again later, because the units of cancelled and expired orders "
                     'return. Use a new key unless the response has `retry_same_key`. With `"if_sold_out": "line"`, the user '
                     "waits for them in the [waiting line](../guides/waiting-line.md#enter-the-waiting-line)."),
    Problem("PRICE_CHANGED", 409, "The order costs more than agreed",
            Says("", "Nothing was reserved. The order now costs `amount`. Show the buyer the new price, and order with a new "
                 "Idempotency-Key."),
            fields=MONEY, result=36,
            cause="The order would cost more than its `amount_max`, because a price has changed since the buyer saw it. "
                  "Nothing was reserved.",
            solution="Show the buyer the new price. If the buyer agrees, order with the new amount and a new key."),
    Problem("INSUFFICIENT_STOCK", 409, "The change would remove reserved or sold units",
            Says("Units that are reserved or sold cannot be removed."), cases={
                "r->detail == STOCK_ADJUSTMENT":
                    Says("Only {units} units are available. The others are reserved or sold.",
                         "If those units are lost, write them off (POST /v1/skus/{sku}/write-off)."),
                "r->detail == STOCK_COUNT":
                    Says("Orders hold more units than were counted.",
                         "If sold units were shipped, set `unshipped` to the number that were not. If {units} units are "
                         "lost, write them off (POST /v1/skus/{sku}/write-off)."),
                "r->detail == STOCK_WRITE_OFF && r->moved_units > 0":
                    Says("The SKU has only {units} units apart from those in `to_restock`, which a write-off cannot take.",
                         "If some of those are lost, count the shelf (POST /v1/skus/{sku}/count with `on_hand`). That puts the "
                         "others on sale again.",
                         "if some of those are lost, count the shelf, which puts the others on sale again: holdfastctl sku "
                         "count SKU --on-hand COUNTED"),
                "r->detail == STOCK_WRITE_OFF":
                    Says("The SKU has only {units} units, including those that are reserved or sold.",
                         ctl="holdfastctl sku get SKU")}, result=15,
            cause="An adjustment would remove reserved or sold units or raise the stock above its maximum, a count found "
                  "fewer units than orders need, or a write-off exceeds the units that were received and not shipped.",
            solution="Remove fewer units. If reserved or sold units are really gone, write them off with `POST "
                     "/v1/skus/{sku}/write-off`. If units in `to_restock` are gone, "
                     "[count the shelf](../guides/warehouse.md#count-the-shelf)."),
    Problem("ORDER_NOT_PAYABLE", 409, "The order can no longer be paid", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY, PAYMENT_STATE, REVIEW_REASON), result=16,
            cause="The order cannot be paid in its current status, or you confirmed a "
                  "[late payment](problems.md#deadlines-and-late-payments) that was not accepted.",
            solution="A payment event gets a 200 response with this code as its `reason`, and you must "
                     "[refund the payment](../guides/payments.md#payments-to-refund) or report it for the right order. If it "
                     "has a `review_reason`, check it first. If `holdfastctl order pay` reports this problem, it has recorded "
                     "nothing."),
    Problem("AMOUNT_MISMATCH", 422, "The amount does not match the order",
            Says("", "`amount` and `currency` are what the order costs."), fields=(*MONEY, PAYMENT_STATE), result=17,
            cause="The payment's amount or currency differs from the order's total, and the payment has no extras that "
                  "explain the difference. A payment's extras do not count if they are "
                  "[outdated](../guides/totals.md#reject-an-outdated-checkout), or if the order was "
                  "[free and is already paid](../guides/totals.md#charge-delivery-for-free-orders).",
            solution="A payment event gets a 200 response with this code as its `reason`, and you must "
                     "[refund the payment](../guides/payments.md#payments-to-refund) or correct the report. If "
                     "`holdfastctl order pay` reports this problem, it has recorded nothing, so run it again with the "
                     "correct amount."),
    Problem("ORDER_NOT_CANCELLABLE", 409, "The order can no longer be cancelled", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases={"r->detail == CANCEL_ORDER_CLOSED":
                   Says("The shop is shipping this order, so only the shop can cancel it.")}
            | BY_STATUS | {"r->order_status == ORDER_PAID": Says("The order is paid. Refund it instead.")}, result=18,
            cause="The order is paid or has already ended. A user also cannot cancel a free order that the shop has "
                  "[closed](../guides/exchanges.md#close-an-order-before-you-ship-it). You also get this problem when you "
                  "retry a successful replacement or partial cancellation without its idempotency key.",
            solution="Refund a paid order instead. If `replaced_by` is present, continue with that order."),
    Problem("ORDER_NOT_REFUNDABLE", 409, "The order has nothing to refund", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases={
                "r->detail == SUBJECT_LOST_ORDER":
                    Says("The order was exchanged, and its new order is lost or deleted, so its units cannot be restocked. "
                         "Nothing was refunded.",
                         "Refund the money with `restock` set to false and a new key. Add units that have come back with a "
                         "stock adjustment.",
                         "refund only the money with --no-restock, and add units that have come back with holdfastctl sku "
                         "adjust")} | BY_STATUS | {
                "r->order_status == ORDER_REFUND_DUE":
                    Says("The order's payment arrived too late. Refund it in full, without `lines` or `amount`."),
                "r->order_status == ORDER_REFUNDED":
                    Says("The order has already been refunded in full.",
                         "`lines` with `restock` and an `amount` of 0 restock the units that its last "
                         "refund wrote off.", SHOW_ORDER)}, result=19,
            cause="The order's status is neither `paid` nor `refund_due`, or the request refunds only part of an order in "
                  "`refund_due`. Or an exchange created the order, and it has been exchanged again. Or the request has "
                  "`restock`, and the order that took the units in an exchange is "
                  "[lost](../operations/postgresql.md#orders-from-before-the-loss) or deleted.",
            solution="Refund an order in `refund_due` in full. After several exchanges, refund the first or the newest "
                     "order. If the newest order is lost or deleted, refund the first without restocking, and add returned "
                     "units with a stock adjustment. In any other status there is nothing to refund, but you may be able to "
                     "[restock the units](routes.md#refund-an-order) of a `refunded` order."),
    Problem("REFUND_TOO_LARGE", 409, "The refund exceeds what remains of the order",
            Says("", "Nothing was refunded. Get the order to see how much can still be refunded.", SHOW_ORDER),
            fields=(*UNITS_OF_LINE, COST._replace(when="r->line == 0", about="without `line`: the money that remains"),
                    CURRENCY._replace(when="r->line == 0")),
            cases={"r->line != 0":
                   Says("The order has only {quantity units} left of the SKU in line {line}. Nothing was refunded.")},
            result=25,
            cause="The request refunds more units or money than remain after earlier refunds. Nothing was refunded.",
            solution="Get the order and check `refunded` and `refunded_amount`. Then refund at most what remains, with a new "
                     "key."),
    Problem("AMBIGUOUS_REQUEST", 409, "The request has two meanings", result=49,
            fields=(Field("field", "string", "ambiguity_field(r->detail)",
                          about="what the request must state: `restock`, `shipped`, `amount`, `additional` or `reason`"),
                    LINE,
                    Field("amount", "integer", "r->amount", "r->detail == AMBIGUOUS_AMOUNT", "what was paid for the units"),
                    Field("unassigned_amount", "integer", "r->refunded_amount", IS_ABOUT_UNASSIGNED,
                          "the refunded money that belongs to no units and is not goodwill"),
                    CURRENCY._replace(when=IS_ABOUT_UNASSIGNED)),
            cases={
                "r->detail == AMBIGUOUS_FALL":
                    Says("The lower total can be a won dispute or a failed refund.",
                         "Send the `reason` `chargeback` if the money is yours again, or `refund` if you still owe it.",
                         "add --reason chargeback if the money is yours again, or --reason refund if you still owe it"),
                "r->detail == AMBIGUOUS_REPETITION":
                    Says("The payment platform has reported a refund of this order, which may be the same one.",
                         "If it is, send nothing, because it is recorded already. If the buyer is to get this amount as "
                         "well, send `additional: true`.",
                         "if it is, do nothing, because it is recorded already; if the buyer is to get this amount as well, "
                         "add --additional"),
                "r->detail == AMBIGUOUS_HAND_OVER":
                    Says("The previous owner keeps nothing after a hand-over, so the units that the new owner does not get "
                         "would be refunded. An order cannot be split.",
                         "Leave out `lines` to hand over all units. To refund the others, send `restock: true` if they are in "
                         "your warehouse and can be sold, or else `restock: false` to write them off.",
                         "leave out --line to hand over all units; to refund the others, add --restock if they are in your "
                         "warehouse and can be sold, or else --no-restock to write them off"),
                "r->detail == AMBIGUOUS_UNSHIPPED && r->amount > 0":
                    Says("This amount is all that the order has left, so the refund also gives back units that are not recorded "
                         "as shipped.",
                         "Leave out `amount`, and send `restock: true` to put all units on sale again, or `restock: false` to "
                         "write them off. If the buyer keeps them, send `goodwill: true`.",
                         "replace --amount with --restock to put all units on sale again, or with --no-restock to write them "
                         "off; if the buyer keeps them, add --goodwill"),
                "r->detail == AMBIGUOUS_RETURN && r->moved_units > 0":
                    Says("The exchange gives back both shipped and unshipped units.",
                         "Send `restock: true` if all of them are in your warehouse and can be sold, or `restock: false` to "
                         "write all of them off. To treat them differently, exchange in two steps, each with `shipped`, and "
                         "list in `lines` also the units that the buyer keeps.",
                         "add --restock if all of them are in your warehouse and can be sold, or --no-restock to write all of "
                         "them off; or exchange in two steps, with --shipped and --unshipped, and name with --line also the "
                         "units that the buyer keeps"),
                "r->detail == AMBIGUOUS_UNSHIPPED && r->moved_units > 0":
                    Says("The refund gives back both shipped and unshipped units.",
                         "Send `restock: true` if all of them are in your warehouse and can be sold, or `restock: false` to "
                         "write all of them off. To treat them differently, send one request for each kind, with `lines` and "
                         "`shipped`.",
                         "add --restock if all of them are in your warehouse and can be sold, or --no-restock to write all of "
                         "them off; or give each kind back separately, with --line and --shipped or --unshipped"),
                "r->detail == AMBIGUOUS_RETURN":
                    Says("The exchange gives back units that have been shipped.",
                         "Send `restock: true` if they are back and can be sold, or `restock: false` if they are not.",
                         "add --restock if they are back and can be sold, or --no-restock if they are not"),
                "r->detail == AMBIGUOUS_UNSHIPPED":
                    Says("The refund gives back units that are not recorded as shipped.",
                         "Send `restock: true` to put them on sale again or to free a backorder, or `restock: false` to write "
                         "them off.",
                         "add --restock to put them on sale again or to free a backorder, or --no-restock to write them off"),
                "r->detail == AMBIGUOUS_SHIPPED":
                    Says("Order line {line} has both shipped and unshipped units.",
                         "Send `shipped: true` to take back shipped units, or `shipped: false` to cancel unshipped ones.",
                         "add --shipped to take back shipped units, or --unshipped to cancel unshipped ones"),
                "r->detail == AMBIGUOUS_AMOUNT":
                    Says("This order has refunded more than the price of its returned units, and that money may have been "
                         "for these.",
                         "Send `amount` with the money to refund now: what was paid for the units, or less if the earlier "
                         "refund was for them.",
                         "add --amount with the money to refund now: what was paid for the units, or less if the earlier "
                         "refund was for them"),
            },
            cause="A refund, an exchange or a report of a lower refunded total leaves out a field whose value decides what "
                  "happens to units or money. Nothing was changed.",
            solution="Repeat the request with the field that `field` names. `detail` explains both values. You can use the "
                     "same idempotency key."),
    Problem("ORDER_OUTDATED", 409, "The order may be outdated",
            Says("PostgreSQL has lost data since this order was placed, so its units may have been shipped, refunded or "
                 "exchanged already. Nothing was changed.",
                 "Check your own records. If the order is correct, repeat the request with `accept_outdated`.",
                 "check your own records; if the order is correct, repeat the command with --accept-outdated"),
            fields=(ORDER_STATUS,), result=45,
            cause="The request exchanges an order, or refunds or ships units of it. The order was loaded from PostgreSQL, which "
                  "has [lost data](../operations/postgresql.md#orders-from-before-the-loss) since the order was placed. If "
                  "an earlier refund or exchange was lost, the same units would be given back twice.",
            solution="Compare the order with your own records and those of your payment platform. If it is correct, repeat "
                     "the request with `accept_outdated`. You can use the same idempotency key."),
    Problem("ORDER_NOT_SHIPPABLE", 409, "The order cannot be shipped", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases={"r->detail == SHIP_ORDER_REHEARSED": Says("The order belongs to a rehearsal.")} | BY_STATUS | {
                "r->order_status == ORDER_PENDING_PAYMENT":
                    Says("The order has not been paid, so its units would go on sale again when it expires. Confirm it "
                         "before you ship it, even if the buyer pays on delivery.", ctl="holdfastctl order pay ORDER"),
                "r->order_status == ORDER_EXPIRED": Says("The order has expired, and its units are on sale again.")},
            result=46,
            cause="The order is not `paid`, has been exchanged, or belongs to a rehearsal. Nothing was changed.",
            solution="Do not send the parcel. Confirm an unpaid order first. After an exchange, ship the order in "
                     "`replaced_by`."),
    Problem("SHIPMENT_TOO_LARGE", 409, "The order does not have that many units to ship or unship",
            Says("The order has no units to ship or unship. Nothing was changed.", ctl=SHOW_ORDER),
            fields=(Field("quantity", "integer", "r->detail", "r->line != 0",
                          "the most that the request could name for that SKU"), LINE),
            cases={"r->line != 0": Says("Order line {line} of the request can have at most {quantity units}. Nothing was "
                                        "changed.", ctl=SHOW_ORDER)},
            result=47,
            cause="A shipment names units that were refunded or have been shipped already, or a correction names units that "
                  "are not shipped.",
            solution="Do not send the parcel. Get the order, and compare `quantity`, `refunded` and `shipped` of its order "
                     "lines."),
    Problem("NOT_ON_HAND", 409, "The shelf does not have the units",
            Says("The shelf lacks {quantity units}. Nothing was shipped.", BOOK_UNITS),
            cases={"r->line != 0":
                   Says("The shelf lacks {quantity units} for order line {line}. Nothing was shipped.", BOOK_UNITS)},
            fields=(Field("sku", "string", about="the SKU that the shelf lacks, which is a part if the order line is a kit; "
                                                 "absent if the gateway could not read the order in time"),
                    Field("quantity", "integer", "r->amount", about="the units that the shelf lacks"),
                    LINE._replace(about="the position of the order line in the order, counted from 1"),
                    Field("part", "integer", "r->detail", "r->detail != 0",
                          "if the order line is a kit: the position of the part that the shelf lacks, counted from 1")),
            result=48,
            cause="The shipment takes more units of a SKU than its `on_hand`. They are backordered or missing, or a delivery "
                  "has not been booked.",
            solution="Wait for the delivery, or book it with an adjustment if it has arrived. If the units are there for another "
                     "reason, count the shelf and include them, because a refund may have written them off. Then repeat the "
                     "request. You can use the same idempotency key."),
    Problem("TOTAL_BELOW_ZERO", 422, "The discounts exceed what the order costs",
            Says("The order lines and the extras add up to less than zero. Nothing was changed."), fields=MONEY, result=37,
            cause="The order lines and the [extras](routes.md#extras) add up to less than zero. Nothing was changed.",
            solution="Limit the discounts to what the order costs, and send the request with a new key."),
    Problem("EXTRAS_FINAL", 409, "Only the extras of an unpaid order can change",
            Says("The order is no longer waiting for payment. Nothing was changed.", ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY), result=38,
            cause="The request changes the extras of an order that is no longer awaiting payment.",
            solution="If `replaced_by` is an unpaid order, set the extras there. To lower the total of a paid order, "
                     "[refund an amount](routes.md#refund-an-order)."),
    Problem("PAYMENT_PENDING", 409, "A payment for the order is under way",
            Says("Until the payment succeeds or fails, only the shop can cancel the order, and nobody can change its units "
                 "or its user.", ctl=SHOW_ORDER),
            fields=(Field("pay_by", "date-time", "r->pay_by_ms",
                          about="the time until which the order waits for the payment"),), result=39,
            cause="A payment for the order is under way. Until it succeeds or fails, the buyer cannot cancel the order, and "
                  "nobody can replace, exchange or partly cancel it.",
            solution="Wait for the payment, and then use a new key. The shop can cancel the whole order, and must refund the "
                     "payment if it still arrives."),
    Problem("ORDER_NOT_EXCHANGEABLE", 409, "The order cannot be exchanged", Says(ctl=SHOW_ORDER),
            fields=(ORDER_STATUS, REPLACED_BY),
            cases={"r->detail == EXCHANGE_NO_UNITS": Says("The order no longer holds any units."),
                   "r->detail == EXCHANGE_NO_CHANGE": Says("The order already has these units and this user.")} | BY_STATUS,
            result=40,
            cause="The order is neither paid nor awaiting payment, has already been exchanged, or has no units left. Or it "
                  "already has the requested units and user. Setting `exchanges_closed` gets this problem if the order has "
                  "been exchanged or replaced.",
            solution="If `replaced_by` is present, send the request for that order."),
    Problem("EXCHANGE_NOT_ALLOWED", 403, "Only the shop can make this exchange",
            Says("Buyers can only exchange units, and only until the sale's `buyer_exchange_until`."),
            cases={"r->detail == EXCHANGE_ORDER_CLOSED": Says("The shop has closed this order to exchanges by its buyer."),
                   "r->detail == EXCHANGE_ADDS_GIFTS": Says("Only the shop can add free units to this order now."),
                   "r->detail == EXCHANGE_ORDER_OUTDATED": Says("The shop must check this order before it can be exchanged.")},
            result=41,
            cause="A user requested an [exchange](routes.md#exchange-an-order) in a sale without `buyer_exchange_until` or "
                  'after that time, or sent `user_id`, `"waive_difference": true`, `"restock": false` or '
                  '`"accept_outdated": true`. Or the order [may be outdated](#order-outdated), or the shop has '
                  "[closed the order to exchanges](../guides/exchanges.md#close-an-order-before-you-ship-it). A user also "
                  "cannot [add free units](../guides/exchanges.md#let-buyers-exchange) unless the sale would give them to a "
                  "new order.",
            solution="Make the exchange with a `shop` or `support` key."),
    Problem("PRICE_DIFFERS", 409, "The new units have a different price",
            Says("The new units cost more than those of the order. Nothing was changed.",
                 "The shop can repeat the exchange with `waive_difference` and a new Idempotency-Key.",
                 "repeat it with --waive-difference"),
            fields=(Field("difference", "integer", "r->amount", about="the new price minus the present one"),
                    CURRENCY),
            cases={"r->amount < 0": Says("The new units cost less than those of the order. Only the shop can make this "
                                         "exchange, because it must refund the difference.")}, result=42,
            cause="The new units of an exchange cost more than those of the paid order. With a user token, the price must "
                  "stay the same, whether the order is paid or not. If the new units cost more today than was paid, a user "
                  "can [only swap one SKU for another](../guides/exchanges.md#let-buyers-exchange), without gaining units. "
                  "`difference` includes what [refunds and discounts](payment-rules.md#exchanges-after-a-refund) leave "
                  "unpaid. Nothing was changed.",
            solution="The shop can repeat the exchange with a new key, and with `waive_difference` if the units cost more. A "
                     "user can [replace an unpaid order](routes.md#replace-an-unpaid-order) instead, unless it has charges."),
    Problem("INVALID_PARTS", 422, "The SKU cannot have these parts",
            Says("The parts of a SKU are fixed when it is created. Create another SKU.", ctl="holdfastctl sku get SKU"),
            fields=(Field("part", "integer", "r->line", "r->line != 0", "the position of the part at fault, counted from 1"),),
            cases={"r->detail == PART_UNKNOWN": Says("Part {part} is not a SKU. Create it first.", ctl="holdfastctl sku list"),
                   "r->detail == PART_HAS_PARTS": Says("Part {part} has parts itself. List those parts instead.",
                                                       ctl="holdfastctl sku list"),
                   "r->detail == PART_IS_THE_SKU": Says("Part {part} is the SKU itself.",
                                                        ctl="the same command without that --part"),
                   "r->detail == PART_REPEATED": Says("Part {part} repeats an earlier part. List each SKU once.",
                                                      ctl="one --part PART=UNITS for each part")},
            result=43,
            cause="A part is not a SKU, has parts itself, is the SKU itself, or is listed twice. Or the request changes the "
                  "parts of an existing SKU.",
            solution="Create the parts first, and list each once. For other parts, create another SKU."),
    Problem("SKU_HAS_PARTS", 409, "The SKU is made of parts",
            Says("It has no stock of its own. Make the change for its parts.", ctl="holdfastctl sku get SKU"), result=44,
            cause="The request changes the stock, `floor` or `low_units` of a SKU that is made of parts.",
            solution="Change the stock of the parts."),
    Problem("LEASE_HELD", 409, "Another owner holds the lease",
            Says("", "Try again at `expires_at`, with a new Idempotency-Key if you send one.", "holdfastctl lease list"),
            fields=(Field("expires_at", "date-time", "r->expires_ms", about="when the lease expires"),), result=20,
            cause="Another owner holds the lease.",
            solution="Try again after `expires_at`, with a new key."),
    Problem("STALE_FENCING_TOKEN", 409, "The fencing token is not the current one",
            Says("The lease has another owner or token now.", "Stop the work that it protects, then acquire it again.",
                 "holdfastctl lease list"), result=21,
            cause="The lease is held with another owner or fencing token than you sent. An expired lease that nobody has "
                  "acquired again returns `NOT_FOUND` instead.",
            solution="Stop the work that the lease protected, and then acquire the lease again."),
)

NOT_NOW = (
    Problem("BACKLOG_FULL", 503, "The database is too far behind",
            Says("", "The request was not executed. Try again later.", "holdfastctl persist status"),
            fields=(RETRY,), result=22, try_again=True,
            cause="PostgreSQL is down or slow, and the queue of events waiting for it is full. Each unpaid order also "
                  "takes a place in that queue. The request was not executed.",
            solution="Retry with the same key. An administrator must repair PostgreSQL, and the nodes then catch up "
                     "automatically. If unpaid orders fill the queue, [raise](../operations/sizing.md#raise-a-limit) "
                     "`events-max`."),
    Problem("CAPACITY", 503, "A capacity limit of the cluster is reached",
            Says("", "The request was not executed. The cluster has reached `limit`. An administrator can raise it or free "
                 "space.",
                 "holdfastctl status"),
            fields=(Field("limit", "string", "engine_limit_name((enum engine_limit)r->detail)",
                          about="the name of the [limit](limits.md#cluster-capacity)"), RETRY),
            result=23, try_again=True,
            cause="One of the cluster's in-memory tables is full. The request was not executed.",
            solution="An administrator can [raise the limit](../operations/sizing.md#raise-a-limit) while the cluster keeps "
                     "selling. Space for orders, users and eligibilities is freed a day after a sale ends. Space for "
                     "`payments_to_return` is freed whenever you mark a payment as refunded with "
                     "`holdfastctl payment returned`."),
    Problem("LOW_SPACE", 503, "The servers' disks are nearly full", fields=(RETRY_BY_HAND,),
            cause="The leader's disk is nearly full, and no other node has more space. The request was not executed. "
                  "Payments, cancellations, refunds, pausing and closing sales, releasing leases and revoking eligibility "
                  "still work.",
            solution="An administrator must [free disk space](../operations/disks.md). Retry after `Retry-After` with "
                     "the same key."),
    Problem("ON_HOLD", 503, "Selling has not resumed after an outage", fields=(RETRY_BY_HAND,),
            cause="The cluster was restored from a backup, and an administrator has not [resumed selling](restore-losses.md) "
                  "yet. Or its nodes were [rolled back](../operations/rollback.md), for example to a disk snapshot. "
                  "Or the whole cluster has [started without PostgreSQL](../operations/rollback.md#the-hold-after-a-start). "
                  "The request was not executed. Reads and some changes by staff "
                  "[still work](../operations/backup-and-restore.md#during-the-hold), but shipments and the warehouse's "
                  "counts do not. After a restore, other counts and restocks wait until the list of losses is applied.",
            solution="Retry after `Retry-After` with the same key. Payment platforms do this automatically. Keep a parcel "
                     "until its shipment succeeds. If it has already left during a restore or a rollback, "
                     "[record it](../operations/backup-and-restore.md#6-count-the-shelf)."),
    Problem("QUEUE_FULL", 503, "Too many requests are waiting", fields=(RETRY_BY_HAND,),
            cause="The request queue of this gateway or of the leader is full, or the gateway has no "
                  "[free slot](limits.md#fair-sharing-between-clients) for this class of request. The request was not "
                  "executed.",
            solution="Retry after `Retry-After` with the same key."),
    Problem("TOO_MANY_IN_FLIGHT", 429, "This client has too many concurrent requests", fields=(RETRY_BY_HAND,),
            cause="This client has more concurrent requests of this class than its "
                  "[fair share](limits.md#fair-sharing-between-clients) or a configured limit allows. The request was not "
                  "executed.",
            solution="Wait for responses before you send more requests. Retry after `Retry-After` with the same key."),
    Problem("RATE_LIMITED", 429, "This client has exceeded a rate limit", fields=(RETRY_BY_HAND,),
            cause="This client has exceeded a [rate limit](limits.md#rate-limits), which `detail` names. The request was not "
                  "executed.",
            solution="Retry with the same key after `retry_after_ms`, which is the time until there is room for this "
                     "request, after those that were refused earlier. The `RateLimit` header of each response shows how many "
                     "requests remain."),
    Problem("NO_LEADER", 503, "The cluster has no leader at the moment", fields=(RETRY_BY_HAND,),
            cause="The gateway could not reach a leader in time. For a read, it could not reach a node that has all the "
                  "changes that this gateway has already returned. The request was not executed.",
            solution="Retry with the same key. A leader election takes well under a second. While a majority of the nodes is "
                     "down, `?consistency=local` reads [possibly stale data](http-api.md#read-consistency) from the others."),
    Problem("INDEX_NOT_REACHED", 503, "The requested log index is not applied yet", fields=(RETRY_BY_HAND,),
            cause="No node has applied the log index in `min_index` yet.",
            solution="Retry, or read with `consistency=strong`."),
    Problem("ARCHIVE_AWAY", 503, "Older orders cannot be read at the moment",
            Says("No node has this order in memory. It may be archived in PostgreSQL, which is unavailable. The request was "
                 "not executed. Try again later.", ctl="holdfastctl persist status"),
            fields=(RETRY,), result=24, result_name="ARCHIVED", try_again=True,
            cause="The order, its user's other orders, or this page of a list is not in the cluster's memory, and PostgreSQL "
                  "cannot be read. "
                  "PostgreSQL is unreachable, too slow, or has lost events. A refund, payment or cancellation that gets this "
                  "response was not executed.\n\n"
                  "This response does not tell you whether the order exists, because an unknown ID could belong to an old "
                  "order. The exception is a new cluster: until its first order has left memory, a day after its sale at the "
                  "earliest, an unknown ID returns 404 even while PostgreSQL is down.",
            solution="Retry after `Retry-After` with the same key. The reason is in the node's log and, for callers with an "
                     "API key, in `detail`."),
    Problem("SHUTTING_DOWN", 503, "This gateway is shutting down",
            cause="This gateway is shutting down. The request was not executed.",
            solution="Retry on another gateway."),
    Problem("GATEWAY_REVOKED", 503, "This gateway's credential was revoked",
            cause="This gateway's credential was revoked, so the nodes refuse its requests. The request was not executed.",
            solution="Retry on another gateway. An administrator must "
                     "[give this gateway a new credential](../operations/credentials.md#change-a-gateways-credential)."),
    Problem("CLUSTER_REPLACED", 503, "The cluster has lost its data", fields=(RETRY_BY_HAND,),
            cause="All nodes have lost their data, and a new, empty cluster has begun with the same ID. The gateway sends it "
                  "neither changes nor reads. The request was not executed.",
            solution="Retry later with the same key. An administrator must stop the nodes, and then start them on their "
                     "original data directories or [restore a backup](../operations/backup-and-restore.md#restore). The "
                     "gateway then continues by itself. If you emptied the cluster on purpose, restart the gateway."),
)

OTHERS = (
    Problem("OUTCOME_UNKNOWN", 504, "The outcome is unknown",
            cause="The gateway sent the request to the cluster but got no result in time, because the leader failed or is "
                  "slow. The request may or may not have been executed.",
            solution="Retry the same request with the same key until you get a different response. It is executed at most "
                     "once."),
    Problem("UNSUPPORTED", 501, "The cluster does not support this request yet",
            cause="The gateway is newer than the nodes, or the request needs a data format that the cluster does not use "
                  "yet. An older gateway also refuses to edit a sale that has fields of a later release. The request was not "
                  "executed.\n\n"
                  "A [cluster without PostgreSQL](../operations/postgresql.md#a-cluster-without-postgresql) always returns "
                  "this problem for the changes of a sale or SKU and for the payments of an order. No upgrade changes that.",
            solution="An administrator must [upgrade the nodes or the gateway](../operations/upgrade.md). "
                     "`holdfastctl cluster format` shows the current format and whether it can be raised."),
    Problem("INTERNAL", 500, "Internal error",
            cause="This is a bug, or the versions of the gateway and the nodes are incompatible. The request was not "
                  "executed.",
            solution="Report the problem, and include the `X-Request-Id` and the logs."),
)

PROBLEMS = (*REQUEST, *STATE, *NOT_NOW, *OTHERS)
