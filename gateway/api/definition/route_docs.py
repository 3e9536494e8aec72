"""What users need to know about each route beyond its fields, in the order of docs/reference/routes.md.

The keys are the names in routes.py. The texts are Markdown, and their links are relative to docs/reference.
"""
from typing import NamedTuple


class Doc(NamedTuple):
    about: str = ""  # Also the operation's description in openapi.json.
    problems: str = ""  # The route's own codes, in the order in which they are checked.
    example: str = ""  # A test runs the curl commands.


SALE_CHANGE_PROBLEMS = "those of [replacing a sale](routes.md#create-or-replace-a-sale), except VERSION_REQUIRED"
HISTORY_PROBLEMS = "NOT_FOUND, UNSUPPORTED (a cluster without PostgreSQL), ARCHIVE_AWAY"
SHIPMENT_PROBLEMS = ("IDEMPOTENCY_KEY_MISSING (with `lines`), NOT_FOUND (order), ORDER_NOT_SHIPPABLE, "
                     "NOT_FOUND (SKU not in the order), SHIPMENT_TOO_LARGE, ORDER_OUTDATED")
OTHER_USER = "FORBIDDEN (a user names another user)"

ORDERS = {
    "placeOrder": Doc(
        """
        Reserves units for a buyer until the payment deadline. [Carts and stock](../guides/catalogue.md) has an example.

        An order whose total is 0 is `paid` as soon as it is placed, unless the sale has `free_orders_wait` or is a catalogue.
        It can still be cancelled until its `pay_by`, unless a payment event with an amount of 0 has confirmed it.

        The response header `Holdfast-Stock` has `available/reserved/sold` of the first order line's SKU right after the
        request, for independent checks. With `SOLD_OUT` it describes the SKU that has too few units, and on a retry the current
        stock. Payments and stock adjustments have this header too.

        #### Carts

        An order of a [catalogue sale](routes.md#catalogue-sales) needs an API key. It can have up to 100 order lines of any
        SKUs, which are reserved together or not at all. Each can state a `unit_price`, and otherwise costs 0. All order lines
        of one SKU must state the same price, or none.

        A cart always waits for its [confirmation](routes.md#confirm-the-payment-of-an-order), even if it costs nothing.

        In a replacement or an exchange, a SKU that the cart already contains keeps its price if you omit `unit_price`. Only a
        replacement can change that price. If the cart has any price above 0, each new SKU must state one.

        In other sales, and with a user token, `unit_price` or more than 16 order lines get 400 `INVALID_REQUEST`.

        #### Price protection

        A new order uses the sale's current prices, which can be higher than those the buyer saw. To prevent this, send the
        highest acceptable total in minor units, for example `"amount_max": 79900`. If the order would cost more, the response
        is 409 `PRICE_CHANGED` with the new `amount`, and nothing is reserved. If it costs less, the buyer pays less.

        The [sale page](../guides/sale-page.md) sends the price shown on its button. `holdfastctl order place` has no such
        option and prints the cost instead.

        **An entry in a waiting line or draw does not lock in a price.** `amount_max` is checked only when the request is sent,
        even with `"if_sold_out": "line"`. When the entry becomes an order, it gets the prices of that moment. The buyer sees
        them before paying and can cancel.
        """,
        problems="those of the [checks for a new order](problems.md#checks-for-a-new-order), such as SALE_NOT_OPEN, "
                 "ORDER_LIMIT_REACHED and SOLD_OUT"),
    "placeOrders": Doc(
        """
        If your shop queues orders itself, a batch is much cheaper than one request per order.

        A refused order does not affect the others. If the body itself is invalid, the response is 400 and no order is placed.
        If no response arrives, or some items have the status 503 or 504, resend the whole batch. A batch counts as one request
        for [rate limits](limits.md#rate-limits).

        A `unit_price` or more than 16 order lines make the whole body invalid, unless the sale is a catalogue. An invalid
        [cart](routes.md#carts), such as one with two prices for a SKU, gets 400 in its own item, whose `field` is relative to
        that order.
        """,
        example=r"""
        ```
        POST /v1/orders/batch
        {"orders": [{"key": "cart-1", "user_id": "alice", "sale_id": "launch", "lines": [{"sku": "A", "quantity": 1}]},
                    {"key": "cart-2", "user_id": "bob", "sale_id": "launch", "lines": [{"sku": "A", "quantity": 2}]}]}
        ```
        """),
    "getOrderRequest": Doc(
        """
        Returns the outcome of an [asynchronous order](http-api.md#timeouts-and-asynchronous-orders) to the caller that sent it.

        `status` is the order's current status, while the other fields show the order as it was placed. `status`, `user_id` and
        `goods_amount` are omitted if the gateway cannot read the order in time.

        - A 404 response means that no order has been placed with this key yet. Your order may still be in transit, so resend it
          with the same key and never with a new one.
        - After `not_placed`, or a refusal that [is not stored](http-api.md#which-responses-are-stored), you can resend the same
          request to any gateway. If it succeeds, `state` becomes `placed`.
        - If the key was already used for a different request, `state` is `refused` with `IDEMPOTENCY_KEY_REUSED`.
          `POST /v1/orders` can also return that problem directly, instead of 202. To learn the outcome of the earlier request,
          send that request again.

        You can query any gateway, but only the one that accepted the order knows that it is pending. The others return 404 for
        a pending order, unless you pass the `until` value of the 202 response as `?until=`.
        """,
        problems="NOT_FOUND"),
    "getOrder": Doc(
        """
        Returns an order of any age. Some time after a sale ends, the nodes remove its orders from memory and read them from
        PostgreSQL instead. The response body is the same.

        While PostgreSQL is unavailable, reading or changing such an order returns 503
        [`ARCHIVE_AWAY`](problems.md#archive-away), and so does an unknown order ID that could belong to one. Orders of current
        sales are not affected.
        """,
        problems="ARCHIVE_AWAY, NOT_FOUND, FORBIDDEN (another user's order)"),
    "listOrders": Doc(
        """
        Lists all orders, newest first. A [cluster without PostgreSQL](../operations/postgresql.md#a-cluster-without-postgresql)
        lists only the orders that it still has in memory.

        A cursor stays valid while orders are placed and changed. With `status`, `from`, `to`, `sku` or `unshipped`, each page
        examines a limited number of orders, so some pages are empty if matches are rare.

        `sku` finds the orders that hold a SKU, and `unshipped=true` those that you must still ship. A `warehouse` key must use
        one of the two. It cannot filter by `user_id` or `reference`, and sees no buyers, prices or texts. Its orders have only
        `order_id`, `version`, `sale_id`, `status`, `created_at`, `changed_at`, `rehearsal` and `lines`, with their `sku`,
        `quantity`, `refunded` and `shipped`.

        The time filters apply to the creation time. To find orders that were paid or refunded in a period, query `changed_at`
        in the [`orders` table](sql-columns.md#orders) or consume the [events](../guides/events.md).

        While PostgreSQL or one of [several PostgreSQL servers](../operations/postgresql.md) is unavailable, two kinds of list
        remain complete:

        - a list with the `sale_id` of a current sale
        - any list in a cluster that has not yet removed an order from memory, which happens a day after the first sale at the
          earliest

        Other lists return the orders in memory first and then 503 `ARCHIVE_AWAY`. Continue with the same cursor when PostgreSQL
        is back. A page without `next_cursor` is always the end of a complete list.
        """,
        problems="FORBIDDEN (a user names another user, or the filters are not for a `warehouse` key), ARCHIVE_AWAY",
        example=r"""
        ```sh
        curl -H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)" \
             "$HOLDFAST_URL/v1/orders?sale_id=launch&status=paid&from=2026-01-01T00:00:00Z"
        curl -H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)" "$HOLDFAST_URL/v1/orders?reference=R-4711"
        curl -G -H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)" \
             "$HOLDFAST_URL/v1/orders" --data-urlencode 'reference=R-4711 Müller/1'
        ```
        """),
    "patchOrder": Doc(
        """
        Changes the reference, note or extras of an order, or closes it to exchanges. Send at least one field.

        #### Order references

        Users cannot set `reference`. A back end can send it with an order or a replacement, or set it later in any order
        status. The reference appears in responses, events and PostgreSQL. It need not be unique. A replacement order inherits
        the reference unless the request sets a new one.

        #### Order notes

        Buyers and back ends can send `note` with the order, and a back end can change it later.

        - The buyer can read the note through the API, but the sale page does not show it. It also appears in events and
          PostgreSQL.
        - Leading and trailing spaces, line breaks and invisible characters are removed. Line breaks and invisible characters
          inside the note are refused.
        - A replacement order inherits the note unless the request sets a new one. To remove it, `PATCH` the new order.
        - An order that goes through the waiting line has no note.

        #### Extras

        [Extras](../guides/totals.md) are an order's delivery costs, taxes, fees and discounts. A back end sends `extras` with
        the order. While the order is unpaid, `PATCH /v1/orders/{order}` replaces the whole list, and `[]` or `null` removes it.
        Users and `manager` keys cannot set extras. A [payment event](../guides/payments.md#report-a-payment) can also carry
        them. `extras_version` is the order's version in which the amounts of the extras last changed. After such a change, a
        payment replaces them only if its [`order_version`](../guides/totals.md#reject-an-outdated-checkout) is at least that.

        The response to such a `PATCH` has `amount`, `goods_amount`, `extras` and `currency`. If the gateway has a
        [checkout](../guides/sale-page.md) and the order can be paid, it also has a `checkout_url` with the current total. A
        retry with the same key gets the stored response, but a new `checkout_url`. The URL is omitted if the gateway cannot
        read the order in time.
        """,
        problems="FORBIDDEN (the role cannot set the field), NOT_FOUND, EXTRAS_FINAL, TOTAL_BELOW_ZERO, "
                 "ORDER_NOT_EXCHANGEABLE, BACKLOG_FULL",
        example=r"""
        ```sh
        curl -X PATCH -H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)" -H 'Content-Type: application/json' \
             -d '{"reference": "R-4711"}' "$HOLDFAST_URL/v1/orders/00000G0008041"
        curl -X PATCH -H "Authorization: Bearer $(cat $HOLDFAST_BACKEND_KEY_FILE)" -H 'Content-Type: application/json' \
             -d '{"note": "leave it with the neighbours"}' "$HOLDFAST_URL/v1/orders/00000G0008041"
        ```
        """),
    "cancelOrder": Doc(
        """
        To cancel only some units, send them as `lines`. The remaining units become a new order, as in a
        [replacement](routes.md#replace-an-unpaid-order). They keep their prices and `pay_by`, even if the sale has changed or
        ended. If you omit `lines`, or no units remain, the whole order is cancelled.
        """,
        problems="NOT_FOUND (order), FORBIDDEN (another user's order), ORDER_NOT_CANCELLABLE, PAYMENT_PENDING (for users, or "
                 "with `lines`); with `lines` then NOT_FOUND (SKU not in the order), CANCEL_TOO_LARGE, FORBIDDEN (charges), "
                 "BACKLOG_FULL, CAPACITY (`orders_max`)"),
    "replaceOrder": Doc(
        """
        You can change an unpaid order without losing its units. holdfast atomically cancels the order and creates a new one
        with a new ID.

        - The units of the old order count as free, both in stock and in the user's limits.
        - Prices, checks and `pay_by` are those of a new order. With a user token, however, the old `pay_by` is kept, so that a
          buyer cannot reserve units indefinitely. Token claims are not checked again.
        - If the new order is refused, the old order is unchanged.

        Send the buyer to pay the new `order_id`. The old order is now `cancelled`, so a payment for it is rejected and must be
        refunded. The fields `replaced_by` on the old order and `replaces` on the new one link the two in responses, events and
        PostgreSQL. The new order keeps the [extras](routes.md#extras), except for the discounts if its order lines cost another
        amount. A user cannot [change that amount](../guides/totals.md#when-the-goods-change) while the order has charges.
        `amount_max` applies to the order lines alone.

        While [a payment is under way](../guides/payments.md#payments-that-take-days), the order has `"payment_pending": true`
        and a replacement or partial cancellation returns [`PAYMENT_PENDING`](problems.md#payment-pending).
        """,
        problems="NOT_FOUND (order), FORBIDDEN (another user's order), ORDER_NOT_CANCELLABLE, PAYMENT_PENDING, then the "
                 "[checks for a new order](problems.md#checks-for-a-new-order) from step 3, except CLAIM_REQUIRED, with "
                 "FORBIDDEN (charges) after those of the order lines"),
    "extendOrder": Doc(
        """
        Postpones the deadline of an unpaid order, even after its sale has ended. The order keeps its units until the new
        deadline.

        The new deadline cannot be earlier than the current one or more than a year in the future. An expired order has already
        released its units, so the request is refused with [`ORDER_NOT_EXTENDABLE`](problems.md#order-not-extendable).
        """,
        problems="IDEMPOTENCY_KEY_MISSING (with `extend_ms`), NOT_FOUND (order), ORDER_NOT_EXTENDABLE, BACKLOG_FULL",
        example=r"""
        ```sh
        curl -X POST -H "Authorization: Bearer $(cat $HOLDFAST_ADMIN_KEY_FILE)" -H 'Idempotency-Key: call-0815' \
             -H 'Content-Type: application/json' -d '{"extend_ms": 1800000}' \
             "$HOLDFAST_ADMIN_URL/v1/orders/00000G0008041/extend"
        ```
        """),
    "exchangeOrder": Doc(
        """
        Atomically moves a paid or unpaid order to other units of the same sale, to another user, or both. It also works after
        the sale has ended. Read [the guide](../guides/exchanges.md) before you exchange goods that have been shipped.

        A user can send only `lines` of the same price, and only until the sale's `buyer_exchange_until`.

        A user cannot exchange an order that has `"exchanges_closed": true`. A `shop`, `support` or `admin` key
        [sets this field](../guides/exchanges.md#close-an-order-before-you-ship-it) to `true` or `false` with
        `PATCH /v1/orders/{order}`. Responses omit it while it is false. A [shipment](routes.md#ship-an-order) sets it too.

        An exchange must state `restock` if it gives back shipped units, or hands over fewer units than a paid order has. One that
        gives back a part of a partly shipped order line must state `shipped`. Otherwise it is refused with
        [`AMBIGUOUS_REQUEST`](problems.md#ambiguous-request). Shipped units that stay in the new order stay shipped. A user gives
        back only unshipped units, and needs neither field.
        """,
        problems="NOT_FOUND (order); for users FORBIDDEN, EXCHANGE_NOT_ALLOWED and SALE_PAUSED; PAYMENT_PENDING, "
                 "ORDER_NOT_EXCHANGEABLE (status, no units), ORDER_OUTDATED, NOT_FOUND (SKU), "
                 "ORDER_NOT_EXCHANGEABLE (no change), "
                 "AMBIGUOUS_REQUEST, EXCHANGE_NOT_ALLOWED (free units), DENYLISTED "
                 "(a user who asks, or the new owner), QUANTITY_LIMIT, ORDER_LIMIT_REACHED, SOLD_OUT, PRICE_DIFFERS, "
                 "BACKLOG_FULL, CAPACITY"),
    "refundOrder": Doc(
        """
        Records a refund. holdfast does not move money: pay the returned `refunded_now` back through your payment platform,
        unless the [checkout service](../guides/checkout-service.md) does.

        Send `lines` to refund units, or `amount` to refund only money. Either needs an `Idempotency-Key`. If you send neither,
        everything that remains of the order is refunded.

        If you send both, the units are refunded for exactly that amount, which can be 0. Use this to keep a fee, to add tax, or
        to restock a unit whose money the payment platform has already returned. An order with a kept fee stays `paid` without
        units. A refund of the last unit without `amount` returns all remaining money except such fees.

        - The order stays `paid` while part of it remains, and then becomes `refunded`. A refund of more than remains is refused
          with `REFUND_TOO_LARGE`.
        - [After a refund without units](payment-rules.md#after-a-refund-without-units) that was not marked as
          [`goodwill`](../guides/refunds.md#goodwill), a refund of some units must state `amount`.
        - An `amount` without `lines` must state `additional` if the payment platform may have
          [reported the same refund](../guides/refunds.md#refunds-that-your-shop-starts) already.
        - With `"restock": true`, the units move from `sold` to `available`. Otherwise they are written off, which reduces `sold`
          and `received`. Units that are `missing` or have not arrived do not reduce `received`.
        - A refund of backorders, or of unshipped units in a shop that records shipments, must state `restock`. A refund of a
          part of a partly shipped order line must state `shipped`: `true` for a return or a lost parcel, and `false` for a
          cancellation. Otherwise it is refused with [`AMBIGUOUS_REQUEST`](problems.md#ambiguous-request).
        - Refunding shipped units lowers `shipped`. Writing them off changes neither `on_hand` nor `missing`.
        - You can restock a `refunded` order whose last refund wrote units off, as a full refund at the payment platform does.
          Send `lines` with `restock` and an `amount` of 0. The named units go back on sale, each at most once, and
          `restockable` in the order lines shows how many are left. Send this only for units that are really in your warehouse.
        - Such a restock appears in the events as three steps that move no money. First, all written-off units of the order
          count as sold again. Then the named units are restocked, and finally the others are written off again. The last
          event is a further `order.refunded`, whose `refunded_now` is 0.
        - An order in the status `refund_due` can only be refunded in full, and its refund does not change stock. `refunded_now`
          excludes money that was already [refunded on the payment platform](../guides/refunds.md#refunds-at-the-platform).
        """,
        problems="IDEMPOTENCY_KEY_MISSING (with `lines` or `amount`), NOT_FOUND (order), ORDER_NOT_REFUNDABLE, "
                 "REFUND_TOO_LARGE (money), NOT_FOUND (SKU not in the order), REFUND_TOO_LARGE (units), ORDER_OUTDATED, "
                 "AMBIGUOUS_REQUEST, BACKLOG_FULL",
        example=r"""
        ```sh
        curl -X POST -H "Authorization: Bearer $(cat $HOLDFAST_ADMIN_KEY_FILE)" -H 'Idempotency-Key: return-4711' \
             -H 'Content-Type: application/json' -d '{"lines": [{"sku": "phone-x", "quantity": 1}], "restock": true}' \
             "$HOLDFAST_ADMIN_URL/v1/orders/00000G0008041/refund"
        ```
        """),
    "shipOrder": Doc(
        """
        Records that units of a paid order have left the shelf: those in `lines`, or all that remain. It lowers the SKU's
        `on_hand`, and changes neither `available` nor `sold`. A kit ships its parts.

        Call it after picking and before posting, and keep the parcel if the request is refused. Each unit is then shipped
        once. Send an `Idempotency-Key`, because a retry without one gets `SHIPMENT_TOO_LARGE`. With `lines`, the key is
        required.

        Confirm an order before you ship it, even if the buyer pays on delivery. A shipment sets the order's `exchanges_closed`.
        """,
        problems=f"{SHIPMENT_PROBLEMS}, NOT_ON_HAND, BACKLOG_FULL",
        example=r"""
        ```
        POST /v1/orders/00000G0008041/ship
        Idempotency-Key: parcel-4711

        {"lines": [{"sku": "mug", "quantity": 1}]}
        ```
        """),
    "unshipOrder": Doc(
        """
        Corrects a [shipment](routes.md#ship-an-order) that was recorded by mistake. The units count as on the shelf again, and
        the order still holds them. `exchanges_closed` stays set. For goods that a buyer returns, use a
        [refund](routes.md#refund-an-order) instead.
        """,
        problems=f"{SHIPMENT_PROBLEMS}, BACKLOG_FULL"),
}

PAYMENTS = {
    "applyPayment": Doc(
        """
        The payment platform signs this request according to [Standard Webhooks](https://www.standardwebhooks.com), and sends no
        token. The [payments guide](../guides/payments.md) explains the outcomes. The function `report` in
        `examples/payments/payment_adapter.py` signs and sends an event.

        The file `--payment-secret-file` contains one secret per line, and the gateway accepts a signature made with any of
        them. A secret has the form `whsec_…`. Decode the base64 text after the prefix to get the HMAC key.

        To rotate a secret, add the new line and reload all gateways. Then make the sender sign with the new secret, remove the
        old line and reload again.

        The cluster checks an event in the following order. A check with the status 503 fails the request. The others give a 200
        response with an `outcome`.

        - `payment.succeeded`: `IDEMPOTENCY_KEY_REUSED`, `ARCHIVE_AWAY`, `BACKLOG_FULL` (only late or rejected payments),
          `CAPACITY` (`payments_to_return`), `NOT_FOUND` (order), `ORDER_NOT_PAYABLE`, `AMOUNT_MISMATCH`.
        - `payment.pending` and `payment.failed`: ignored as `NO_PAYMENT` (no such order, or no `pending_payment_timeout_ms`),
          `ORDER_NOT_PAYABLE`, `BACKLOG_FULL`.
        - `payment.refunded`: `ARCHIVE_AWAY` (the paid order), `NOT_FOUND` (payment), `AMOUNT_MISMATCH` (other currency),
          `BACKLOG_FULL`.
        """,
        problems="INVALID_SIGNATURE, STALE_TIMESTAMP, ARCHIVE_AWAY, AMBIGUOUS_REQUEST, BACKLOG_FULL, CAPACITY"),
    "payOrder": Doc(
        """
        A [shop system](../guides/shop-system.md) confirms a payment with this request, and `payment_id` makes a retry safe. If
        a problem has the `payment_state` `to_return`, you must refund the money. If it also has a `review_reason`, check the
        payment first, because it may have paid the order.

        To confirm a [cart](routes.md#carts) without prices, send its `order_id` as `payment_id`, an `amount` of 0 and its
        `currency`. If the cart has expired and cannot get its units back, the response is `ORDER_NOT_PAYABLE`, and no payment
        to refund is recorded.

        **Check `missing` before you capture the money.** If it is above 0, the order is paid but the shelf cannot cover that
        many of its units, so you may prefer to void the payment and refund the order. Backorders within the SKU's `floor` are
        not missing.

        With `accept_late`, you can [accept a late payment](payment-rules.md#accept-a-late-payment) that the sale refuses, also
        by repeating a request that made the order `refund_due`.
        """,
        problems="IDEMPOTENCY_KEY_REUSED (`payment_id` was reported with other values), ARCHIVE_AWAY, BACKLOG_FULL (only late "
                 "or rejected payments), CAPACITY (`payments_to_return`), NOT_FOUND (order), ORDER_NOT_PAYABLE (status), "
                 "AMOUNT_MISMATCH, ORDER_NOT_PAYABLE (too late)"),
    "getOrderPayments": Doc(problems="UNSUPPORTED (a cluster without PostgreSQL), ARCHIVE_AWAY, NOT_FOUND"),
    "listPayments": Doc("""
        Lists the [payments that you must refund](../guides/payments.md#payments-to-refund). Without `consistency` or
        `min_index`, the leader responds, because a stale list could make you refund a payment twice.
        """),
    "paymentReturned": Doc(
        "Records that you have refunded one of the payments to refund.",
        problems="NOT_FOUND (no such payment to refund), ARCHIVE_AWAY (its order), BACKLOG_FULL"),
}

SALES = {
    "putSale": Doc(
        """
        This request requires a [precondition header](http-api.md#conditional-requests).

        Responses omit `pending_payment_timeout_ms`, `line_hold_ms`, `buyer_exchange_until` and `free_orders_wait` while they
        are not set.

        Check the unit of `payment_timeout_ms`, because very short values are accepted. With 900 instead of 900000 nobody can
        pay in time, and `strikes_max` then puts your buyers on the denylist.

        Stock belongs to the SKU, so all sales that offer a SKU share its units. To keep units for one sale only, give them
        their own SKU.

        #### Catalogue sales

        `{"catalogue": true, "currency": "EUR"}` creates a sale that offers every SKU at the prices that each
        [order](routes.md#carts) states, and need not end. A sale cannot change its kind later.

        A catalogue has no offers, page, eligibility, waiting line, strikes or limits per user. A request that sets one of them
        gets 400 `INVALID_REQUEST`. As with a draft, callers without an API key do not see the sale.

        #### Drafts and hidden figures

        A sale with `"draft": true` is visible only to callers with an API key. Other callers get 404 and cannot obtain
        eligibility, and nobody can order. To publish the sale, `PATCH` it with `{"draft": false}`. It then opens at `opens_at`.

        By default, the public sees the title of each offered SKU and the numbers of units and orders. With
        `"figures_hidden": true`, callers without an API key still see `phase`, the prices and the `sold_out` flags of the sale
        and its offers. They do not see:

        - `available`, `reserved`, `sold`, the `orders_…` counters, `eligibilities_granted` and `waiting`
        - the `units_left` of their entry in the waiting line
        - the `Holdfast-Stock` header and the `available` field of `SOLD_OUT` in responses to their orders
        """,
        problems="VERSION_REQUIRED, NOT_FOUND (the sale, if a version was expected; the SKU of the offer at position "
                 "`line`), STALE_VERSION, SALE_CLOSED (closed, or `closes_at` not in the future), LINE_CLOSED, CAPACITY "
                 "(`sales_max`), SALE_IN_USE, BACKLOG_FULL"),
    "getSale": Doc(
        """
        Before `opens_at`, `phase` is `scheduled`. In a sale with an eligibility window, it changes to `eligibility` during the
        window and to `waiting` after it. From `opens_at` it is `open`, and at the end `closed`. A sale can be `paused` at any
        time before it closes.

        The `orders_…` counters start when the sale is created or its rehearsal is cleared. One order can be in several of them.
        `orders_replaced` and `orders_exchanged` are omitted while they are 0. Subtract both from `orders_placed` to count each
        purchase once, as the dashboard, `holdfastctl top` and the tables of `holdfastctl sale` do.

        #### Caching

        The response can be cached for one second (`Cache-Control: public, max-age=1, stale-while-revalidate=5`). It cannot be
        cached with an API key or `?consistency=strong`. Before you put a cache in front of the gateway, read the
        [rules for a CDN](sale-page.md#serve-the-page-through-a-cdn): the paths below a sale are private. The header
        `Holdfast-Time` is the cluster time at which the response was created.

        When a sale is requested 20 times in half a second, the gateway starts to serve it from its own cache. It refreshes this
        copy ten times per second and compresses it for clients that accept gzip. No client gets a copy older than what it has
        already seen. Requests with an API key or a query always go to a node.

        Callers without an API key also get this copy in the `sale` of `/me`. It can be about 100 ms older than what another
        caller has seen, or up to a second if the nodes are slow. The stock figures that two users get one after the other can
        therefore go back by that much. A user's own reads and orders are always included.
        """,
        problems="NOT_FOUND"),
    "listSales": Doc(
        """
        Lists sales in the order of their creation. With `phase`, a page can be short or empty before the end of the list.

        Callers without an API key do not see drafts, rehearsals and catalogues. Their lists also share a
        [budget](limits.md#public-lists-of-sales), so they can be delayed.
        """,
        problems="QUEUE_FULL (without an API key)"),
    "patchSale": Doc(
        """
        The media type is `application/merge-patch+json` or `application/json`.

        The gateway applies the patch to the latest version, so concurrent changes to different fields are all kept. With
        `If-Match`, it changes only that version and otherwise returns 412. A patch is safe to retry without an idempotency key.
        If it changes nothing, the response is 200 with the unchanged version.

        You can change prices and remove offers while a sale has orders. Existing orders keep their units, prices, currency and
        deadline. A late payment for a SKU that is no longer offered gets no oversell allowance.

        You can [end the late payments and exchanges of a closed sale](payment-rules.md#tighten-a-closed-sale) without reopening
        it.
        """,
        problems=SALE_CHANGE_PROBLEMS,
        example=r"""
        ```sh
        curl -X PATCH -H "Authorization: Bearer $(cat $HOLDFAST_ADMIN_KEY_FILE)" -H 'Content-Type: application/merge-patch+json' \
            -d '{"payment_timeout_ms": 600000, "units_per_user_max": null}' "$HOLDFAST_ADMIN_URL/v1/sales/launch"
        ```
        """),
    "putOffer": Doc(
        "The body can omit `sku`, because the path has it.",
        problems=f"NOT_FOUND (sale), INVALID_REQUEST (a catalogue, or more than 64 offers), then {SALE_CHANGE_PROBLEMS}"),
    "patchOffer": Doc(
        problems=f"NOT_FOUND (sale, offer), then {SALE_CHANGE_PROBLEMS}",
        example=r"""
        ```sh
        curl -X PATCH -H "Authorization: Bearer $(cat $HOLDFAST_ADMIN_KEY_FILE)" -H 'Content-Type: application/merge-patch+json' \
            -d '{"unit_price": 69900}' "$HOLDFAST_ADMIN_URL/v1/sales/launch/offers/phone-x"
        ```
        """),
    "removeOffer": Doc(
        "The last offer of a sale cannot be removed.",
        problems=f"NOT_FOUND (sale, offer), INVALID_REQUEST (the last offer), then {SALE_CHANGE_PROBLEMS}"),
    "pauseSale": Doc(
        "A paused sale accepts no new orders and grants no new eligibility, in any phase.",
        problems="NOT_FOUND, STALE_VERSION, SALE_CLOSED"),
    "resumeSale": Doc(problems="NOT_FOUND, STALE_VERSION, SALE_CLOSED"),
    "closeSale": Doc(
        "When a sale closes, its unpaid orders keep their units and can be paid until their `pay_by`.",
        problems="NOT_FOUND, STALE_VERSION"),
    "reopenSale": Doc(
        """
        To continue a sale that ended at `closes_at`, `PATCH` a later `closes_at`. To continue a sale that someone closed, send
        `POST /v1/sales/{sale}/reopen`, optionally with `{"closes_at": "…"}`. Users keep their eligibility, and their earlier
        orders still count against their limits.

        Both are possible until `closes_at` plus the retention time (24 hours by default). After that the cluster discards the
        sale's per-user data, and the response is `SALE_CLOSED`. The next sale then needs a new ID.
        """,
        problems=SALE_CHANGE_PROBLEMS),
    "clearSale": Doc(
        """
        A sale with `"rehearsal": true` is a test run. It uses real SKUs, limits and payments, and differs from a real sale as
        follows:

        - `GET /v1/sales` hides it from callers without an API key. `GET /v1/sales/{sale}` still returns it, so you can test
          your pages.
        - Its orders, and all events about its orders and eligibilities, have `"rehearsal": true`. **Programs that ship goods
          must check this field.**
        - You can undo it with `POST /v1/sales/{sale}/clear` or `holdfastctl sale clear SALE`.

        Clearing pauses the sale, cancels or refunds all orders, restocks their units, and removes eligibilities, entries and
        strikes. It also restocks the units that refunds and exchanges wrote off, except those that were `missing` then. Clear a
        rehearsal before you count or adjust its stock, or these units are added twice. As with any refund, you must pay back
        money that was really paid.

        Clearing also frees the idempotency keys of the sale's orders, refusals and order changes, so you can rehearse with the
        keys that you will use later. For the same reason, stop any program that still retries a rehearsal request before you
        resume the sale. **Payment IDs are not freed**, because the payment platform may report them again.

        After clearing, you can rehearse again or turn the sale into the real one: `PATCH` it with `{"rehearsal": false}` and
        resume it. `rehearsal` cannot change while the sale has orders or eligibilities (`SALE_IN_USE`), and a real sale cannot
        be cleared (`NOT_A_REHEARSAL`).

        Clear a rehearsal within the retention time after it ends (24 hours by default). After that you must cancel and refund
        its orders individually.
        """,
        problems="NOT_FOUND, NOT_A_REHEARSAL, SALE_CLOSED (the retention time has passed), BACKLOG_FULL"),
    "listSaleChanges": Doc(
        """
        Lists every change to a sale, newest first. Items from the same request have the same `version`. The history is stored
        in PostgreSQL, until `holdfastctl sale prune` deletes it.
        """,
        problems=HISTORY_PROBLEMS),
    "listenToSale": Doc(
        """
        Streams the public view of a sale as
        [server-sent events](https://html.spec.whatwg.org/multipage/server-sent-events.html). It sends a `sale` event when you
        connect and after each change. Changes to the phase, the definition and `sold_out` arrive within half a second. Changes
        to the figures arrive at most once per second.

        The stream is intended for programs. The buyers' pages of a large sale should poll instead, because browsers allow only
        a few connections to one host.

        - A client that reads too slowly skips to the newest event.
        - When you reconnect, send the last `id` as `Last-Event-ID`, as browsers do. The sale is then sent only if it has
          changed.
        - When a gateway stops, its streams end, and clients reconnect to another gateway.
        - If the gateway has [no room for another stream](limits.md#fair-sharing-between-clients), it returns 200 with the
          reason in a comment and a delay in `retry`, and ends the stream. It uses 200 because an `EventSource` does not
          reconnect after any other status.
        """,
        problems="NOT_FOUND",
        example=r"""
        ```js
        new EventSource("/v1/sales/launch/events").addEventListener("sale", e => show(JSON.parse(e.data)))
        ```
        """),
}

BUYERS = {
    "getBuyer": Doc(
        """
        Returns everything that a buyer's page needs in one response. Send the user's token, or an API key and `?user_id=`.

        If the buyer has several orders, `order` is the most relevant one. The precedence is an unpaid order, a paid order, an
        order that is due a refund, and then the newest order. It is returned even long after the sale.

        After an exchange, `order` is the new order. If the old one was paid, the new `amount` is 0, and `paid_with` names the
        order that has the payment.

        If `order` has `replaced_by` and is not due a refund, it was handed over to another user. Its `status` may still be
        `paid`, but `state` is that of a buyer without an order. The response does not name the other user.

        While `order.payment_pending` is true, `state` stays `pending` or `turn`, and `until` is the extended deadline. Do not
        offer to pay or cancel.

        After a missed deadline, the state is `expired` for five minutes, or for the rest of the sale if the order came from the
        waiting line. This does not apply while the buyer is in the waiting line.

        The gateway chooses `next_ms` so that pages stay current without all polling at the same moment. It is minutes when the
        sale is far off and seconds while the sale runs, and it grows with the number of polling pages.

        If the response has `watch`, a page can instead poll [the sale](#get-a-sale) without a token, which a cache can serve.
        Its `phase` and `sold_out` show the opening, a pause and a returned unit. Ask for the status again:

        - Immediately, when the buyer's turn may have come. The entry is still waiting as long as one of the offer's
          `line_heads` has `head.rank <= entry.rank` and `head.quantity <= entry.quantity`, with ranks compared as text. Ask
          when no such head is left. If the entry has a `rank` and this response already has no such head, follow `next_ms`
          instead.
        - `watch.delay_ms` after `watch.until`, or after a change of the sale's `version` or `eligibility_exhausted`.
        - After the buyer has acted, when the page gets the focus, and every five minutes.

        The public sale does not show what your back end does for one buyer, so `watch.until` is only
        [seconds away while few buyers wait](sale-page.md#how-soon-a-page-shows-a-change).

        A buyer sees a new order immediately on the gateway that placed it. On another gateway, pass
        [`?min_index=`](http-api.md#read-consistency). The figures in `sale` include the `order` in the same response and
        everything up to the response's `Holdfast-Log-Index`.

        `payment_rejected_at` appears within a few polls, and only while the payment is to be refunded. The payment can also be
        for the order that `order` replaced. That order may have belonged to another user, such as a guest who has since signed
        in.
        """,
        problems=f"{OTHER_USER}, INVALID_REQUEST (an API key without `user_id`), NOT_FOUND (sale)"),
    "grantEligibility": Doc(
        """
        In a sale with `eligibility_required`, only users with eligibility can order. A back end sends `user_id`, and a user
        sends no body. The sale's `eligibility_granted_by` controls who can make this request. Responses omit that field if you
        have not set it and its value is `"users"`.

        A sale without an eligibility window grants eligibility at any time before it closes. The shop can also grant it while
        the sale is a draft and before `eligibility_opens_at`. A revoked eligibility no longer counts against the limit and can
        be granted to another user.

        #### Early access for members

        A sale with `open_to_all_at` first sells only to the users whom the shop has invited. From that time on, it sells the
        remaining units to everyone. Limits and the denylist apply to all users. Users who request eligibility themselves get
        403 `NOT_ELIGIBLE`, and the sale page tells them when they can buy.

        - To sell first to users who registered themselves, add `"eligibility_granted_by": "users"`.
        - To sell to invited users only, set `"eligibility_required": true`, `"eligibility_granted_by": "shop"`, and no
          `open_to_all_at` (or one after `closes_at`).

        Removing `open_to_all_at` from a sale leaves it open to invited users only. To open it to everyone immediately, also
        send `"eligibility_required": false`.

        #### Eligibility that expires

        To pass unused eligibility on to another user, grant it with a deadline: `{"user_id": "ann", "use_by": "…"}`. After
        `use_by`, the user cannot order. Granting it again with another `use_by` moves the deadline.

        If the user has no paid or payable order at the deadline, holdfast revokes the eligibility and emits
        `eligibility.revoked` with `"lapsed": true`. It then no longer counts against `eligibility_limit`. When thousands expire
        at the same time, they are revoked as fast as PostgreSQL accepts the events, and nobody can use them in the meantime.
        """,
        problems="INVALID_REQUEST (`use_by` not in the future), NOT_FOUND (sale; for users also a draft), NOT_ELIGIBLE (only "
                 "the shop grants), CLAIM_REQUIRED, SALE_CLOSED, ELIGIBILITY_CLOSED, SALE_PAUSED, SALE_NOT_OPEN (only for "
                 "users), DENYLISTED, ELIGIBILITY_EXHAUSTED, BACKLOG_FULL, CAPACITY (`users_max`, `eligibilities_max`)"),
    "grantEligibilities": Doc("Each user gets the outcome of a [single grant](routes.md#grant-eligibility-to-a-user)."),
    "getEligibility": Doc(problems=f"{OTHER_USER}, NOT_FOUND"),
    "listEligibilities": Doc("For an unknown sale, the list is empty."),
    "revokeEligibility": Doc(problems="NOT_FOUND (sale, eligibility), BACKLOG_FULL"),
}

ENTRIES = {
    "enterLine": Doc(
        "The [guide](../guides/waiting-line.md) explains how entries become orders.",
        problems="NOT_FOUND (sale or draft, SKU), IN_LINE, CLAIM_REQUIRED, SALE_CLOSED, SALE_PAUSED, SALE_NOT_OPEN (only "
                 "with `first_come`), LINE_CLOSED, DENYLISTED, QUANTITY_LIMIT, NOT_ELIGIBLE, "
                 "ORDER_LIMIT_REACHED, CAPACITY (`users_max`, `eligibilities_max`)"),
    "getEntry": Doc(problems=f"{OTHER_USER}, NOT_FOUND"),
    "listEntries": Doc(
        "Lists the waiting users by rank or, with `outcome`, those whom a draw gave no order.",
        problems="with `outcome`, NOT_FOUND and NOT_DRAWN"),
    "leaveLine": Doc(
        "An entry that has become an order returns 404. Cancel that order instead.",
        problems=f"{OTHER_USER}, NOT_FOUND (sale, entry)"),
    "getDraw": Doc(problems="NOT_FOUND"),
    "getDrawEntries": Doc(
        "The list stays available after the sale if the cluster has PostgreSQL.",
        problems="NOT_FOUND, NOT_DRAWN, DRAW_LIST_GONE, ARCHIVE_AWAY"),
    "makeDraw": Doc(
        "Ranks the sealed entries by the public value. A draw is made only once.",
        problems="NOT_FOUND (sale; draw, if the sale has none), DRAWN, NOT_DRAWN"),
}

STOCK = {
    "putSku": Doc(
        """
        This request requires a [precondition header](http-api.md#conditional-requests).

        `parts` lists the SKUs that one unit is made of, such as
        `[{"sku": "cup", "quantity": 1}, {"sku": "saucer", "quantity": 2}]`. The parts are fixed when the SKU is created, and
        cannot have parts themselves. Such a SKU has no stock of its own: its figures are what the scarcest part allows, and its
        offers have `"has_parts": true`. Leave it out when you add up stock.

        `floor` applies only to [carts](routes.md#carts), so a floor of 100 keeps 100 units for other sales. A kit uses the floors
        of its parts.
        """,
        problems="VERSION_REQUIRED, NOT_FOUND (a version was expected), STALE_VERSION, INVALID_PARTS, SKU_HAS_PARTS "
                 "(`low_units`, `floor`), CAPACITY (`skus_max`)"),
    "getSku": Doc(problems="NOT_FOUND"),
    "lookUpStock": Doc(
        """
        Reads up to 100 SKUs at one log index, such as those of a cart. An unknown SKU does not affect the others. A kit shows
        how many units can be assembled, so items that share a part show the same units.

        This is a read: it needs no idempotency key, counts as one read for [rate limits](limits.md#rate-limits), and works while
        the cluster is on hold.
        """,
        example=r"""
        ```
        POST /v1/stock/lookups
        {"skus": ["A", "B"]}
        ```
        """),
    "listSkus": Doc("With a filter, some pages can be empty if matches are rare."),
    "adjustStock": Doc(problems="NOT_FOUND, SKU_HAS_PARTS, INSUFFICIENT_STOCK, BACKLOG_FULL"),
    "countStock": Doc(
        """
        Get the SKU, count the units on the shelf, and send them as `on_hand` with the `stock_version` that you read. holdfast
        books the difference as a delivery or a write-off. A low count is never refused: units that orders need become
        [`missing`](routes.md#list-orders-with-missing-units).

        If the shelf has moved since your reading, the response is 412 `STALE_VERSION`, and you must count again. Orders and
        payments do not move the shelf. Without `stock_version`, you vouch that the count is current.

        **Send `on_hand` only if you [report shipments](routes.md#ship-an-order).** Otherwise, the units that have left still
        count as needed on the shelf, and the count takes as many others off sale.

        #### Older forms of a count

        A count with `counted` ignores shipments. Without `unshipped`, it states the total, including all sold units. These
        forms cannot handle two cases:

        - A unit that is returned while you count goes on sale twice, unless you also send `stock_version`.
        - A count below what orders hold is refused, so the available units stay on sale.

        To [count a shelf while orders arrive](../reference/older-counts.md#counting-while-orders-arrive), get the SKU, count the
        units, and send the count with the SKU's `sold`, and with its ETag in `If-Match`. The SKU's `received` becomes
        `counted + sold - unshipped`, whatever was ordered in the meantime.

        If you send the ETag without `sold`, holdfast does not know whether you counted before or after the payments that
        arrived since your `GET`. It applies the smallest correction that fits any moment in that period, so a lost unit can go
        unnoticed. If refunds have lowered `sold` since your `GET`, it takes the count to be from after them, which gives the
        lower stock. **With neither `sold` nor the ETag, units that were paid after you determined `unshipped` go on sale again.**

        With `If-Match`, the request is refused if the SKU's `received` or definition has changed in the meantime. Orders,
        payments and cancellations do not count as such changes. The same applies to adjustments and write-offs.

        Use the ETag from `GET /v1/skus/{sku}`, because the ETag from a `PUT` covers only the definition. `If-Match` does not
        replace the `Idempotency-Key`: a retry with the same key returns the original response.

        Sending `sold` also makes retries reliable. With the ETag alone, reusing a key has these effects, none of which changes
        the stock:

        - A retry with a different ETag can get `IDEMPOTENCY_KEY_REUSED`.
        - The retry of a refused count can get that problem if units were refunded before the count and sold again after it.
        - In a cluster without PostgreSQL, any retry can get it in that case, or if the SKU has changed again.
        - In such a cluster, another count under the same key can be mistaken for a retry.

        After a restore, a count [treats the units of lost orders as sold](../guides/warehouse.md#counting-after-a-restore), and
        its response has their number in `held_back`. A cluster with data of release 0.6.0 or earlier first reads these units
        from PostgreSQL, once. Until then, a count that depends on them gets 503 `ARCHIVE_AWAY`.
        """,
        problems="NOT_FOUND, SKU_HAS_PARTS, STALE_VERSION, INVALID_REQUEST (more unshipped than sold units), "
                 "INSUFFICIENT_STOCK, BACKLOG_FULL"),
    "countStocks": Doc(
        """
        Applies up to 1,000 [stock counts](routes.md#report-a-stock-count).
        [Look up](routes.md#get-the-stock-of-many-skus) each SKU's `stock_version` before you count, and send it with `on_hand`.

        In the older forms, a count with `unshipped` must have `sold`, which you
        [look up before counting](../guides/warehouse.md#counting-many-products-from-a-program). Send the lookup's `received`
        and `version` too, so that a count gets 412 `STALE_VERSION` instead of undoing a later delivery or write-off.

        A refused count does not affect the others. If the body itself is invalid, the response is 400 and nothing changes.
        If no response arrives, resend the whole batch. If some items have the status 503 or 504, resend those with the same
        keys.
        """,
        example=r"""
        ```
        POST /v1/stock/counts
        {"counts": [{"key": "stocktake-7-A", "sku": "A", "on_hand": 37, "stock_version": 1204},
                    {"key": "stocktake-7-B", "sku": "B", "on_hand": 0, "stock_version": 988}]}
        ```
        """),
    "writeOffStock": Doc(
        "A write-off takes available units first, and then reserved or sold units.",
        problems="NOT_FOUND, SKU_HAS_PARTS, INSUFFICIENT_STOCK, BACKLOG_FULL"),
    "listMissing": Doc(
        "Lists the orders that cannot be fulfilled because their units were written off.",
        problems="NOT_FOUND, ARCHIVE_AWAY"),
    "listStockChanges": Doc(
        """
        The newest change comes first. With `shipments=true`, the list also has the changes of `shipped`, and so explains every
        change of `on_hand`. Such an item has the `kind` `shipment`, and `shipped_change` instead of `change` and the SKU's
        figures. `shipped_change` is negative if a correction, refund or exchange has lowered `shipped`.
        """,
        problems=HISTORY_PROBLEMS),
}

PAGES = {
    "salePage": Doc("Returns the [page on which buyers order](../guides/sale-page.md), even for an unknown sale."),
    "saleElement": Doc("Returns the script that defines `<holdfast-sale>` for your own page."),
    "pageFile": Doc(problems="NOT_FOUND"),
    "getSalePage": Doc(
        """
        Returns the sale's page content merged with the defaults. Without an API key, a draft returns 404, and the response can
        be cached for one minute.
        """,
        problems="NOT_FOUND"),
    "patchSalePage": Doc(
        """
        Overrides the default page content for one sale, and does not change the sale's version. `null` or `""` removes a field.
        """,
        problems="NOT_FOUND",
        example=r"""
        ```sh
        curl -X PATCH -H "Authorization: Bearer $(cat $HOLDFAST_ADMIN_KEY_FILE)" -H 'Content-Type: application/merge-patch+json' \
            -d '{"picture_url": "https://halden.example/t7.jpg", "accent": "#7a1f5c"}' "$HOLDFAST_ADMIN_URL/v1/sales/launch/page"
        ```
        """),
    "getPage": Doc(),
    "patchPage": Doc("""
        Sets the default [branding](../guides/sale-page.md#your-brand) of all sale pages. `null` or `""` removes a field.
        """),
    "getTime": Doc(
        """
        Sales open and close according to the cluster's clock. This response is never cached. For a countdown, request it once
        and continue with the browser's monotonic clock. Do not use the `Holdfast-Time` header of a sale for this. Behind a
        cache it can be several seconds old.
        """,
        example=r"""
        ```js
        const asked = performance.now()
        const { time } = await (await fetch("/v1/time")).json()
        const now = performance.now()
        const ahead = Date.parse(time) + (now - asked) / 2 - now
        const left_ms = () => Date.parse(sale.opens_at) - ahead - performance.now()
        ```
        """),
}

DENYLIST = {
    "putDenial": Doc(
        "This request replaces an existing denial.",
        problems="INVALID_REQUEST (`until` not in the future), CAPACITY (`users_max`)"),
    "getDenial": Doc(problems="NOT_FOUND"),
    "listDenials": Doc(),
    "removeDenial": Doc(
        "This request also deletes the user's strikes.",
        problems="NOT_FOUND (the user has neither a denial nor strikes)"),
}

LEASES = {
    "acquireLease": Doc("A lease is a named lock that expires.", problems="LEASE_HELD, CAPACITY (`leases_max`)"),
    "getLease": Doc(problems="NOT_FOUND"),
    "listLeases": Doc(),
    "renewLease": Doc(problems="NOT_FOUND (not held, or expired), STALE_FENCING_TOKEN (other owner or token)"),
    "releaseLease": Doc(problems="NOT_FOUND (not held, or expired), STALE_FENCING_TOKEN (other owner or token)"),
}

CLUSTER = {
    "getCluster": Doc(),
    "moveLeader": Doc(problems="INVALID_REQUEST (the node is not a voter, or is not ready)"),
    "listSinks": Doc("Lists the [webhooks and other event receivers](../guides/events.md).", problems="ARCHIVE_AWAY"),
    "getCaller": Doc(),
    "live": Doc("Returns 200 while the process runs."),
    "ready": Doc("""
        Returns 200 if all of the following are true, and 503 otherwise:

        - A leader reported within the last 2.5 seconds that it accepts orders.
        - The gateway's credential is not revoked.
        - The cluster has not [lost its data](problems.md#cluster-replaced) since the gateway started.
        - The gateway is not shutting down.

        `/readyz?verbose` lists these checks and the last known status of each node. A node is either ready or shows its
        progress in loading a checkpoint, replaying its log or installing a checkpoint.

        #### Graceful shutdown

        On SIGTERM or SIGINT, the gateway shuts down gracefully:

        1. `/readyz` starts to fail immediately.
        2. After `--drain-delay` (default 0 s), the gateway stops accepting connections.
        3. It responds to every request that it has received, closes connections that have been idle for one second, and exits
          with status 0. After that second, a read that still waits for its `min_index` gets 503 `INDEX_NOT_REACHED`.

        If this has not finished `--drain-timeout` (default 30 s) after the delay, the gateway exits with status 1. A second
        signal ends it immediately.
        """),
    "metrics": Doc(),
    "dashboard": Doc("Returns the [dashboard](../operations/dashboard.md) for browsers."),
    "version": Doc(),
    "openapi": Doc("""
        The document follows OpenAPI 3.1. It includes the response schemas, one schema for each problem `code`, and the events
        that webhooks receive. The default of a request field is in its description and in `x-default`, because generators make
        a field with the keyword `default` required.
        """),
    "explainProblem": Doc("The `type` of a [problem](problems.md) links to this page.", problems="NOT_FOUND"),
}

SECTIONS = {
    "Orders": ORDERS,
    "Payments": PAYMENTS,
    "Sales": SALES,
    "Buyers and eligibility": BUYERS,
    "Waiting lines and draws": ENTRIES,
    "SKUs and stock": STOCK,
    "Sale pages": PAGES,
    "Denylist": DENYLIST,
    "Leases": LEASES,
    "Cluster and gateway": CLUSTER,
}
DOCS = {name: doc for section in SECTIONS.values() for name, doc in section.items()}
