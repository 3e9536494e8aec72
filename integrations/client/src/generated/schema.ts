// Made from openapi.json by `npm run generate`. Do not edit.
export interface paths {
    "/v1/orders": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List orders
         * @description Lists all orders, newest first. A cluster without PostgreSQL (docs/operations/postgresql.md)
         *     lists only the orders that it still has in memory.
         *
         *     A cursor stays valid while orders are placed and changed. With `status`, `from`, `to`, `sku` or `unshipped`, each page
         *     examines a limited number of orders, so some pages are empty if matches are rare.
         *
         *     `sku` finds the orders that hold a SKU, and `unshipped=true` those that you must still ship. A `warehouse` key must use
         *     one of the two. It cannot filter by `user_id` or `reference`, and sees no buyers, prices or texts. Its orders have only
         *     `order_id`, `version`, `sale_id`, `status`, `created_at`, `changed_at`, `rehearsal` and `lines`, with their `sku`,
         *     `quantity`, `refunded` and `shipped`.
         *
         *     The time filters apply to the creation time. To find orders that were paid or refunded in a period, query `changed_at`
         *     in the `orders` table (docs/reference/sql-columns.md) or consume the events (docs/guides/events.md).
         *
         *     While PostgreSQL or one of several PostgreSQL servers (docs/operations/postgresql.md) is unavailable, two kinds of list
         *     remain complete:
         *
         *     - a list with the `sale_id` of a current sale
         *     - any list in a cluster that has not yet removed an order from memory, which happens a day after the first sale at the
         *       earliest
         *
         *     Other lists return the orders in memory first and then 503 `ARCHIVE_AWAY`. Continue with the same cursor when PostgreSQL
         *     is back. A page without `next_cursor` is always the end of a complete list.
         */
        get: operations["listOrders"];
        put?: never;
        /**
         * Place an order
         * @description Reserves units for a buyer until the payment deadline. Carts and stock (docs/guides/catalogue.md) has an example.
         *
         *     An order whose total is 0 is `paid` as soon as it is placed, unless the sale has `free_orders_wait` or is a catalogue.
         *     It can still be cancelled until its `pay_by`, unless a payment event with an amount of 0 has confirmed it.
         *
         *     The response header `Holdfast-Stock` has `available/reserved/sold` of the first order line's SKU right after the
         *     request, for independent checks. With `SOLD_OUT` it describes the SKU that has too few units, and on a retry the current
         *     stock. Payments and stock adjustments have this header too.
         *
         *     #### Carts
         *
         *     An order of a catalogue sale (docs/reference/routes.md) needs an API key. It can have up to 100 order lines of any
         *     SKUs, which are reserved together or not at all. Each can state a `unit_price`, and otherwise costs 0. All order lines
         *     of one SKU must state the same price, or none.
         *
         *     A cart always waits for its confirmation (docs/reference/routes.md), even if it costs nothing.
         *
         *     In a replacement or an exchange, a SKU that the cart already contains keeps its price if you omit `unit_price`. Only a
         *     replacement can change that price. If the cart has any price above 0, each new SKU must state one.
         *
         *     In other sales, and with a user token, `unit_price` or more than 16 order lines get 400 `INVALID_REQUEST`.
         *
         *     #### Price protection
         *
         *     A new order uses the sale's current prices, which can be higher than those the buyer saw. To prevent this, send the
         *     highest acceptable total in minor units, for example `"amount_max": 79900`. If the order would cost more, the response
         *     is 409 `PRICE_CHANGED` with the new `amount`, and nothing is reserved. If it costs less, the buyer pays less.
         *
         *     The sale page (docs/guides/sale-page.md) sends the price shown on its button. `holdfastctl order place` has no such
         *     option and prints the cost instead.
         *
         *     **An entry in a waiting line or draw does not lock in a price.** `amount_max` is checked only when the request is sent,
         *     even with `"if_sold_out": "line"`. When the entry becomes an order, it gets the prices of that moment. The buyer sees
         *     them before paying and can cancel.
         */
        post: operations["placeOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get a sale
         * @description Before `opens_at`, `phase` is `scheduled`. In a sale with an eligibility window, it changes to `eligibility` during the
         *     window and to `waiting` after it. From `opens_at` it is `open`, and at the end `closed`. A sale can be `paused` at any
         *     time before it closes.
         *
         *     The `orders_…` counters start when the sale is created or its rehearsal is cleared. One order can be in several of them.
         *     `orders_replaced` and `orders_exchanged` are omitted while they are 0. Subtract both from `orders_placed` to count each
         *     purchase once, as the dashboard, `holdfastctl top` and the tables of `holdfastctl sale` do.
         *
         *     #### Caching
         *
         *     The response can be cached for one second (`Cache-Control: public, max-age=1, stale-while-revalidate=5`). It cannot be
         *     cached with an API key or `?consistency=strong`. Before you put a cache in front of the gateway, read the
         *     rules for a CDN (docs/reference/sale-page.md): the paths below a sale are private. The header
         *     `Holdfast-Time` is the cluster time at which the response was created.
         *
         *     When a sale is requested 20 times in half a second, the gateway starts to serve it from its own cache. It refreshes this
         *     copy ten times per second and compresses it for clients that accept gzip. No client gets a copy older than what it has
         *     already seen. Requests with an API key or a query always go to a node.
         *
         *     Callers without an API key also get this copy in the `sale` of `/me`. It can be about 100 ms older than what another
         *     caller has seen, or up to a second if the nodes are slow. The stock figures that two users get one after the other can
         *     therefore go back by that much. A user's own reads and orders are always included.
         */
        get: operations["getSale"];
        /**
         * Create or replace a sale
         * @description This request requires a precondition header (docs/reference/http-api.md).
         *
         *     Responses omit `pending_payment_timeout_ms`, `line_hold_ms`, `buyer_exchange_until` and `free_orders_wait` while they
         *     are not set.
         *
         *     Check the unit of `payment_timeout_ms`, because very short values are accepted. With 900 instead of 900000 nobody can
         *     pay in time, and `strikes_max` then puts your buyers on the denylist.
         *
         *     Stock belongs to the SKU, so all sales that offer a SKU share its units. To keep units for one sale only, give them
         *     their own SKU.
         *
         *     #### Catalogue sales
         *
         *     `{"catalogue": true, "currency": "EUR"}` creates a sale that offers every SKU at the prices that each
         *     order (docs/reference/routes.md) states, and need not end. A sale cannot change its kind later.
         *
         *     A catalogue has no offers, page, eligibility, waiting line, strikes or limits per user. A request that sets one of them
         *     gets 400 `INVALID_REQUEST`. As with a draft, callers without an API key do not see the sale.
         *
         *     #### Drafts and hidden figures
         *
         *     A sale with `"draft": true` is visible only to callers with an API key. Other callers get 404 and cannot obtain
         *     eligibility, and nobody can order. To publish the sale, `PATCH` it with `{"draft": false}`. It then opens at `opens_at`.
         *
         *     By default, the public sees the title of each offered SKU and the numbers of units and orders. With
         *     `"figures_hidden": true`, callers without an API key still see `phase`, the prices and the `sold_out` flags of the sale
         *     and its offers. They do not see:
         *
         *     - `available`, `reserved`, `sold`, the `orders_…` counters, `eligibilities_granted` and `waiting`
         *     - the `units_left` of their entry in the waiting line
         *     - the `Holdfast-Stock` header and the `available` field of `SOLD_OUT` in responses to their orders
         */
        put: operations["putSale"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change fields of a sale
         * @description The media type is `application/merge-patch+json` or `application/json`.
         *
         *     The gateway applies the patch to the latest version, so concurrent changes to different fields are all kept. With
         *     `If-Match`, it changes only that version and otherwise returns 412. A patch is safe to retry without an idempotency key.
         *     If it changes nothing, the response is 200 with the unchanged version.
         *
         *     You can change prices and remove offers while a sale has orders. Existing orders keep their units, prices, currency and
         *     deadline. A late payment for a SKU that is no longer offered gets no oversell allowance.
         *
         *     You can end the late payments and exchanges of a closed sale (docs/reference/payment-rules.md) without reopening
         *     it.
         */
        patch: operations["patchSale"];
        trace?: never;
    };
    "/v1/sales/{sale}/me": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get a buyer's status
         * @description Returns everything that a buyer's page needs in one response. Send the user's token, or an API key and `?user_id=`.
         *
         *     If the buyer has several orders, `order` is the most relevant one. The precedence is an unpaid order, a paid order, an
         *     order that is due a refund, and then the newest order. It is returned even long after the sale.
         *
         *     After an exchange, `order` is the new order. If the old one was paid, the new `amount` is 0, and `paid_with` names the
         *     order that has the payment.
         *
         *     If `order` has `replaced_by` and is not due a refund, it was handed over to another user. Its `status` may still be
         *     `paid`, but `state` is that of a buyer without an order. The response does not name the other user.
         *
         *     While `order.payment_pending` is true, `state` stays `pending` or `turn`, and `until` is the extended deadline. Do not
         *     offer to pay or cancel.
         *
         *     After a missed deadline, the state is `expired` for five minutes, or for the rest of the sale if the order came from the
         *     waiting line. This does not apply while the buyer is in the waiting line.
         *
         *     The gateway chooses `next_ms` so that pages stay current without all polling at the same moment. It is minutes when the
         *     sale is far off and seconds while the sale runs, and it grows with the number of polling pages.
         *
         *     If the response has `watch`, a page can instead poll [the sale](#get-a-sale) without a token, which a cache can serve.
         *     Its `phase` and `sold_out` show the opening, a pause and a returned unit. Ask for the status again:
         *
         *     - Immediately, when the buyer's turn may have come. The entry is still waiting as long as one of the offer's
         *       `line_heads` has `head.rank <= entry.rank` and `head.quantity <= entry.quantity`, with ranks compared as text. Ask
         *       when no such head is left. If the entry has a `rank` and this response already has no such head, follow `next_ms`
         *       instead.
         *     - `watch.delay_ms` after `watch.until`, or after a change of the sale's `version` or `eligibility_exhausted`.
         *     - After the buyer has acted, when the page gets the focus, and every five minutes.
         *
         *     The public sale does not show what your back end does for one buyer, so `watch.until` is only
         *     seconds away while few buyers wait (docs/reference/sale-page.md).
         *
         *     A buyer sees a new order immediately on the gateway that placed it. On another gateway, pass
         *     `?min_index=` (docs/reference/http-api.md). The figures in `sale` include the `order` in the same response and
         *     everything up to the response's `Holdfast-Log-Index`.
         *
         *     `payment_rejected_at` appears within a few polls, and only while the payment is to be refunded. The payment can also be
         *     for the order that `order` replaced. That order may have belonged to another user, such as a guest who has since signed
         *     in.
         */
        get: operations["getBuyer"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/page": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the page content of a sale
         * @description Returns the sale's page content merged with the defaults. Without an API key, a draft returns 404, and the response can
         *     be cached for one minute.
         */
        get: operations["getSalePage"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change the page content of one sale
         * @description Overrides the default page content for one sale, and does not change the sale's version. `null` or `""` removes a field.
         */
        patch: operations["patchSalePage"];
        trace?: never;
    };
    "/v1/sales/{sale}/entries": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List entries
         * @description Lists the waiting users by rank or, with `outcome`, those whom a draw gave no order.
         */
        get: operations["listEntries"];
        put?: never;
        /**
         * Enter the waiting line or draw
         * @description The guide (docs/guides/waiting-line.md) explains how entries become orders.
         */
        post: operations["enterLine"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/entries/{user}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a user's position in the waiting line */
        get: operations["getEntry"];
        put?: never;
        post?: never;
        /**
         * Leave the waiting line or draw
         * @description An entry that has become an order returns 404. Cancel that order instead.
         */
        delete: operations["leaveLine"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/draw": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a draw */
        get: operations["getDraw"];
        put?: never;
        /**
         * Make the draw
         * @description Ranks the sealed entries by the public value. A draw is made only once.
         */
        post: operations["makeDraw"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/draw/entries": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the sealed list of entries
         * @description The list stays available after the sale if the cluster has PostgreSQL.
         */
        get: operations["getDrawEntries"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Stream the changes of a sale
         * @description Streams the public view of a sale as
         *     [server-sent events](https://html.spec.whatwg.org/multipage/server-sent-events.html). It sends a `sale` event when you
         *     connect and after each change. Changes to the phase, the definition and `sold_out` arrive within half a second. Changes
         *     to the figures arrive at most once per second.
         *
         *     The stream is intended for programs. The buyers' pages of a large sale should poll instead, because browsers allow only
         *     a few connections to one host.
         *
         *     - A client that reads too slowly skips to the newest event.
         *     - When you reconnect, send the last `id` as `Last-Event-ID`, as browsers do. The sale is then sent only if it has
         *       changed.
         *     - When a gateway stops, its streams end, and clients reconnect to another gateway.
         *     - If the gateway has no room for another stream (docs/reference/limits.md), it returns 200 with the
         *       reason in a comment and a delay in `retry`, and ends the stream. It uses 200 because an `EventSource` does not
         *       reconnect after any other status.
         */
        get: operations["listenToSale"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/order-requests/{key}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the outcome of an order request
         * @description Returns the outcome of an asynchronous order (docs/reference/http-api.md) to the caller that sent it.
         *
         *     `status` is the order's current status, while the other fields show the order as it was placed. `status`, `user_id` and
         *     `goods_amount` are omitted if the gateway cannot read the order in time.
         *
         *     - A 404 response means that no order has been placed with this key yet. Your order may still be in transit, so resend it
         *       with the same key and never with a new one.
         *     - After `not_placed`, or a refusal that is not stored (docs/reference/http-api.md), you can resend the same
         *       request to any gateway. If it succeeds, `state` becomes `placed`.
         *     - If the key was already used for a different request, `state` is `refused` with `IDEMPOTENCY_KEY_REUSED`.
         *       `POST /v1/orders` can also return that problem directly, instead of 202. To learn the outcome of the earlier request,
         *       send that request again.
         *
         *     You can query any gateway, but only the one that accepted the order knows that it is pending. The others return 404 for
         *     a pending order, unless you pass the `until` value of the 202 response as `?until=`.
         */
        get: operations["getOrderRequest"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get an order
         * @description Returns an order of any age. Some time after a sale ends, the nodes remove its orders from memory and read them from
         *     PostgreSQL instead. The response body is the same.
         *
         *     While PostgreSQL is unavailable, reading or changing such an order returns 503
         *     `ARCHIVE_AWAY` (docs/reference/problems.md), and so does an unknown order ID that could belong to one. Orders of current
         *     sales are not affected.
         */
        get: operations["getOrder"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change fields of an order
         * @description Changes the reference, note or extras of an order, or closes it to exchanges. Send at least one field.
         *
         *     #### Order references
         *
         *     Users cannot set `reference`. A back end can send it with an order or a replacement, or set it later in any order
         *     status. The reference appears in responses, events and PostgreSQL. It need not be unique. A replacement order inherits
         *     the reference unless the request sets a new one.
         *
         *     #### Order notes
         *
         *     Buyers and back ends can send `note` with the order, and a back end can change it later.
         *
         *     - The buyer can read the note through the API, but the sale page does not show it. It also appears in events and
         *       PostgreSQL.
         *     - Leading and trailing spaces, line breaks and invisible characters are removed. Line breaks and invisible characters
         *       inside the note are refused.
         *     - A replacement order inherits the note unless the request sets a new one. To remove it, `PATCH` the new order.
         *     - An order that goes through the waiting line has no note.
         *
         *     #### Extras
         *
         *     Extras (docs/guides/totals.md) are an order's delivery costs, taxes, fees and discounts. A back end sends `extras` with
         *     the order. While the order is unpaid, `PATCH /v1/orders/{order}` replaces the whole list, and `[]` or `null` removes it.
         *     Users and `manager` keys cannot set extras. A payment event (docs/guides/payments.md) can also carry
         *     them. `extras_version` is the order's version in which the amounts of the extras last changed. After such a change, a
         *     payment replaces them only if its `order_version` (docs/guides/totals.md) is at least that.
         *
         *     The response to such a `PATCH` has `amount`, `goods_amount`, `extras` and `currency`. If the gateway has a
         *     checkout (docs/guides/sale-page.md) and the order can be paid, it also has a `checkout_url` with the current total. A
         *     retry with the same key gets the stored response, but a new `checkout_url`. The URL is omitted if the gateway cannot
         *     read the order in time.
         */
        patch: operations["patchOrder"];
        trace?: never;
    };
    "/v1/orders/{order}/payments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the payments and refunds of an order */
        get: operations["getOrderPayments"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/eligibilities": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List eligibilities
         * @description For an unknown sale, the list is empty.
         */
        get: operations["listEligibilities"];
        put?: never;
        /**
         * Grant eligibility to a user
         * @description In a sale with `eligibility_required`, only users with eligibility can order. A back end sends `user_id`, and a user
         *     sends no body. The sale's `eligibility_granted_by` controls who can make this request. Responses omit that field if you
         *     have not set it and its value is `"users"`.
         *
         *     A sale without an eligibility window grants eligibility at any time before it closes. The shop can also grant it while
         *     the sale is a draft and before `eligibility_opens_at`. A revoked eligibility no longer counts against the limit and can
         *     be granted to another user.
         *
         *     #### Early access for members
         *
         *     A sale with `open_to_all_at` first sells only to the users whom the shop has invited. From that time on, it sells the
         *     remaining units to everyone. Limits and the denylist apply to all users. Users who request eligibility themselves get
         *     403 `NOT_ELIGIBLE`, and the sale page tells them when they can buy.
         *
         *     - To sell first to users who registered themselves, add `"eligibility_granted_by": "users"`.
         *     - To sell to invited users only, set `"eligibility_required": true`, `"eligibility_granted_by": "shop"`, and no
         *       `open_to_all_at` (or one after `closes_at`).
         *
         *     Removing `open_to_all_at` from a sale leaves it open to invited users only. To open it to everyone immediately, also
         *     send `"eligibility_required": false`.
         *
         *     #### Eligibility that expires
         *
         *     To pass unused eligibility on to another user, grant it with a deadline: `{"user_id": "ann", "use_by": "…"}`. After
         *     `use_by`, the user cannot order. Granting it again with another `use_by` moves the deadline.
         *
         *     If the user has no paid or payable order at the deadline, holdfast revokes the eligibility and emits
         *     `eligibility.revoked` with `"lapsed": true`. It then no longer counts against `eligibility_limit`. When thousands expire
         *     at the same time, they are revoked as fast as PostgreSQL accepts the events, and nobody can use them in the meantime.
         */
        post: operations["grantEligibility"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/eligibilities/batch": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Grant eligibility to many users
         * @description Each user gets the outcome of a single grant (docs/reference/routes.md).
         */
        post: operations["grantEligibilities"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/payments/events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Report a payment event
         * @description The payment platform signs this request according to [Standard Webhooks](https://www.standardwebhooks.com), and sends no
         *     token. The payments guide (docs/guides/payments.md) explains the outcomes. The function `report` in
         *     `examples/payments/payment_adapter.py` signs and sends an event.
         *
         *     The file `--payment-secret-file` contains one secret per line, and the gateway accepts a signature made with any of
         *     them. A secret has the form `whsec_…`. Decode the base64 text after the prefix to get the HMAC key.
         *
         *     To rotate a secret, add the new line and reload all gateways. Then make the sender sign with the new secret, remove the
         *     old line and reload again.
         *
         *     The cluster checks an event in the following order. A check with the status 503 fails the request. The others give a 200
         *     response with an `outcome`.
         *
         *     - `payment.succeeded`: `IDEMPOTENCY_KEY_REUSED`, `ARCHIVE_AWAY`, `BACKLOG_FULL` (only late or rejected payments),
         *       `CAPACITY` (`payments_to_return`), `NOT_FOUND` (order), `ORDER_NOT_PAYABLE`, `AMOUNT_MISMATCH`.
         *     - `payment.pending` and `payment.failed`: ignored as `NO_PAYMENT` (no such order, or no `pending_payment_timeout_ms`),
         *       `ORDER_NOT_PAYABLE`, `BACKLOG_FULL`.
         *     - `payment.refunded`: `ARCHIVE_AWAY` (the paid order), `NOT_FOUND` (payment), `AMOUNT_MISMATCH` (other currency),
         *       `BACKLOG_FULL`.
         */
        post: operations["applyPayment"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/payments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List payments to refund
         * @description Lists the payments that you must refund (docs/guides/payments.md). Without `consistency` or
         *     `min_index`, the leader responds, because a stale list could make you refund a payment twice.
         */
        get: operations["listPayments"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/payments/{payment}/returned": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Mark a payment as refunded
         * @description Records that you have refunded one of the payments to refund.
         */
        post: operations["paymentReturned"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/batch": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Place many orders
         * @description If your shop queues orders itself, a batch is much cheaper than one request per order.
         *
         *     A refused order does not affect the others. If the body itself is invalid, the response is 400 and no order is placed.
         *     If no response arrives, or some items have the status 503 or 504, resend the whole batch. A batch counts as one request
         *     for rate limits (docs/reference/limits.md).
         *
         *     A `unit_price` or more than 16 order lines make the whole body invalid, unless the sale is a catalogue. An invalid
         *     cart (docs/reference/routes.md), such as one with two prices for a SKU, gets 400 in its own item, whose `field` is relative to
         *     that order.
         */
        post: operations["placeOrders"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/cancel": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Cancel an unpaid order
         * @description To cancel only some units, send them as `lines`. The remaining units become a new order, as in a
         *     replacement (docs/reference/routes.md). They keep their prices and `pay_by`, even if the sale has changed or
         *     ended. If you omit `lines`, or no units remain, the whole order is cancelled.
         */
        post: operations["cancelOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/replace": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Replace an unpaid order
         * @description You can change an unpaid order without losing its units. holdfast atomically cancels the order and creates a new one
         *     with a new ID.
         *
         *     - The units of the old order count as free, both in stock and in the user's limits.
         *     - Prices, checks and `pay_by` are those of a new order. With a user token, however, the old `pay_by` is kept, so that a
         *       buyer cannot reserve units indefinitely. Token claims are not checked again.
         *     - If the new order is refused, the old order is unchanged.
         *
         *     Send the buyer to pay the new `order_id`. The old order is now `cancelled`, so a payment for it is rejected and must be
         *     refunded. The fields `replaced_by` on the old order and `replaces` on the new one link the two in responses, events and
         *     PostgreSQL. The new order keeps the extras (docs/reference/routes.md), except for the discounts if its order lines cost another
         *     amount. A user cannot change that amount (docs/guides/totals.md) while the order has charges.
         *     `amount_max` applies to the order lines alone.
         *
         *     While a payment is under way (docs/guides/payments.md), the order has `"payment_pending": true`
         *     and a replacement or partial cancellation returns `PAYMENT_PENDING` (docs/reference/problems.md).
         */
        post: operations["replaceOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List sales
         * @description Lists sales in the order of their creation. With `phase`, a page can be short or empty before the end of the list.
         *
         *     Callers without an API key do not see drafts, rehearsals and catalogues. Their lists also share a
         *     budget (docs/reference/limits.md), so they can be delayed.
         */
        get: operations["listSales"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/time": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the cluster time
         * @description Sales open and close according to the cluster's clock. This response is never cached. For a countdown, request it once
         *     and continue with the browser's monotonic clock. Do not use the `Holdfast-Time` header of a sale for this. Behind a
         *     cache it can be several seconds old.
         */
        get: operations["getTime"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/eligibilities/{user}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a user's eligibility */
        get: operations["getEligibility"];
        put?: never;
        post?: never;
        /** Revoke a user's eligibility */
        delete: operations["revokeEligibility"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List SKUs
         * @description With a filter, some pages can be empty if matches are rare.
         */
        get: operations["listSkus"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a SKU and its stock */
        get: operations["getSku"];
        /**
         * Create or change a SKU
         * @description This request requires a precondition header (docs/reference/http-api.md).
         *
         *     `parts` lists the SKUs that one unit is made of, such as
         *     `[{"sku": "cup", "quantity": 1}, {"sku": "saucer", "quantity": 2}]`. The parts are fixed when the SKU is created, and
         *     cannot have parts themselves. Such a SKU has no stock of its own: its figures are what the scarcest part allows, and its
         *     offers have `"has_parts": true`. Leave it out when you add up stock.
         *
         *     `floor` applies only to carts (docs/reference/routes.md), so a floor of 100 keeps 100 units for other sales. A kit uses the floors
         *     of its parts.
         */
        put: operations["putSku"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/stock/lookups": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Get the stock of many SKUs
         * @description Reads up to 100 SKUs at one log index, such as those of a cart. An unknown SKU does not affect the others. A kit shows
         *     how many units can be assembled, so items that share a part show the same units.
         *
         *     This is a read: it needs no idempotency key, counts as one read for rate limits (docs/reference/limits.md), and works while
         *     the cluster is on hold.
         */
        post: operations["lookUpStock"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}/changes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the changes of a SKU
         * @description The newest change comes first. With `shipments=true`, the list also has the changes of `shipped`, and so explains every
         *     change of `on_hand`. Such an item has the `kind` `shipment`, and `shipped_change` instead of `change` and the SKU's
         *     figures. `shipped_change` is negative if a correction, refund or exchange has lowered `shipped`.
         */
        get: operations["listStockChanges"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}/missing": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List orders with missing units
         * @description Lists the orders that cannot be fulfilled because their units were written off.
         */
        get: operations["listMissing"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/changes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the changes of a sale
         * @description Lists every change to a sale, newest first. Items from the same request have the same `version`. The history is stored
         *     in PostgreSQL, until `holdfastctl sale prune` deletes it.
         */
        get: operations["listSaleChanges"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/leases": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List leases */
        get: operations["listLeases"];
        put?: never;
        /**
         * Acquire a lease
         * @description A lease is a named lock that expires.
         */
        post: operations["acquireLease"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/leases/{name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a lease */
        get: operations["getLease"];
        put?: never;
        post?: never;
        /** Release a lease */
        delete: operations["releaseLease"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/leases/{name}/renew": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Renew a lease */
        post: operations["renewLease"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/s/{sale}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the sale page
         * @description Returns the page on which buyers order (docs/guides/sale-page.md), even for an unknown sale.
         */
        get: operations["salePage"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/holdfast-sale.js": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the sale element
         * @description Returns the script that defines `<holdfast-sale>` for your own page.
         */
        get: operations["saleElement"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/pages/{file}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a static file of the sale page */
        get: operations["pageFile"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/problems/{type}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the description of a problem type
         * @description The `type` of a problem (docs/reference/problems.md) links to this page.
         */
        get: operations["explainProblem"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/livez": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Check liveness
         * @description Returns 200 while the process runs.
         */
        get: operations["live"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/readyz": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Check readiness
         * @description Returns 200 if all of the following are true, and 503 otherwise:
         *
         *     - A leader reported within the last 2.5 seconds that it accepts orders.
         *     - The gateway's credential is not revoked.
         *     - The cluster has not lost its data (docs/reference/problems.md) since the gateway started.
         *     - The gateway is not shutting down.
         *
         *     `/readyz?verbose` lists these checks and the last known status of each node. A node is either ready or shows its
         *     progress in loading a checkpoint, replaying its log or installing a checkpoint.
         *
         *     #### Graceful shutdown
         *
         *     On SIGTERM or SIGINT, the gateway shuts down gracefully:
         *
         *     1. `/readyz` starts to fail immediately.
         *     2. After `--drain-delay` (default 0 s), the gateway stops accepting connections.
         *     3. It responds to every request that it has received, closes connections that have been idle for one second, and exits
         *       with status 0. After that second, a read that still waits for its `min_index` gets 503 `INDEX_NOT_REACHED`.
         *
         *     If this has not finished `--drain-timeout` (default 30 s) after the delay, the gateway exits with status 1. A second
         *     signal ends it immediately.
         */
        get: operations["ready"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/version": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the gateway's version */
        get: operations["version"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/openapi.json": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the OpenAPI document
         * @description The document follows OpenAPI 3.1. It includes the response schemas, one schema for each problem `code`, and the events
         *     that webhooks receive. The default of a request field is in its description and in `x-default`, because generators make
         *     a field with the keyword `default` required.
         */
        get: operations["openapi"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}/adjustments": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Add or remove units */
        post: operations["adjustStock"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}/count": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Report a stock count
         * @description Get the SKU, count the units on the shelf, and send them as `on_hand` with the `stock_version` that you read. holdfast
         *     books the difference as a delivery or a write-off. A low count is never refused: units that orders need become
         *     `missing` (docs/reference/routes.md).
         *
         *     If the shelf has moved since your reading, the response is 412 `STALE_VERSION`, and you must count again. Orders and
         *     payments do not move the shelf. Without `stock_version`, you vouch that the count is current.
         *
         *     **Send `on_hand` only if you report shipments (docs/reference/routes.md).** Otherwise, the units that have left still
         *     count as needed on the shelf, and the count takes as many others off sale.
         *
         *     #### Older forms of a count
         *
         *     A count with `counted` ignores shipments. Without `unshipped`, it states the total, including all sold units. These
         *     forms cannot handle two cases:
         *
         *     - A unit that is returned while you count goes on sale twice, unless you also send `stock_version`.
         *     - A count below what orders hold is refused, so the available units stay on sale.
         *
         *     To count a shelf while orders arrive (docs/reference/older-counts.md), get the SKU, count the
         *     units, and send the count with the SKU's `sold`, and with its ETag in `If-Match`. The SKU's `received` becomes
         *     `counted + sold - unshipped`, whatever was ordered in the meantime.
         *
         *     If you send the ETag without `sold`, holdfast does not know whether you counted before or after the payments that
         *     arrived since your `GET`. It applies the smallest correction that fits any moment in that period, so a lost unit can go
         *     unnoticed. If refunds have lowered `sold` since your `GET`, it takes the count to be from after them, which gives the
         *     lower stock. **With neither `sold` nor the ETag, units that were paid after you determined `unshipped` go on sale again.**
         *
         *     With `If-Match`, the request is refused if the SKU's `received` or definition has changed in the meantime. Orders,
         *     payments and cancellations do not count as such changes. The same applies to adjustments and write-offs.
         *
         *     Use the ETag from `GET /v1/skus/{sku}`, because the ETag from a `PUT` covers only the definition. `If-Match` does not
         *     replace the `Idempotency-Key`: a retry with the same key returns the original response.
         *
         *     Sending `sold` also makes retries reliable. With the ETag alone, reusing a key has these effects, none of which changes
         *     the stock:
         *
         *     - A retry with a different ETag can get `IDEMPOTENCY_KEY_REUSED`.
         *     - The retry of a refused count can get that problem if units were refunded before the count and sold again after it.
         *     - In a cluster without PostgreSQL, any retry can get it in that case, or if the SKU has changed again.
         *     - In such a cluster, another count under the same key can be mistaken for a retry.
         *
         *     After a restore, a count treats the units of lost orders as sold (docs/guides/warehouse.md), and
         *     its response has their number in `held_back`. A cluster with data of release 0.6.0 or earlier first reads these units
         *     from PostgreSQL, once. Until then, a count that depends on them gets 503 `ARCHIVE_AWAY`.
         */
        post: operations["countStock"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/stock/counts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Report many stock counts
         * @description Applies up to 1,000 stock counts (docs/reference/routes.md).
         *     Look up (docs/reference/routes.md) each SKU's `stock_version` before you count, and send it with `on_hand`.
         *
         *     In the older forms, a count with `unshipped` must have `sold`, which you
         *     look up before counting (docs/guides/warehouse.md). Send the lookup's `received`
         *     and `version` too, so that a count gets 412 `STALE_VERSION` instead of undoing a later delivery or write-off.
         *
         *     A refused count does not affect the others. If the body itself is invalid, the response is 400 and nothing changes.
         *     If no response arrives, resend the whole batch. If some items have the status 503 or 504, resend those with the same
         *     keys.
         */
        post: operations["countStocks"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/skus/{sku}/write-off": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Write off lost units
         * @description A write-off takes available units first, and then reserved or sold units.
         */
        post: operations["writeOffStock"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/page": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the default page content */
        get: operations["getPage"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change the default page content
         * @description Sets the default branding (docs/guides/sale-page.md) of all sale pages. `null` or `""` removes a field.
         */
        patch: operations["patchPage"];
        trace?: never;
    };
    "/v1/sales/{sale}/pause": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Pause a sale
         * @description A paused sale accepts no new orders and grants no new eligibility, in any phase.
         */
        post: operations["pauseSale"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/resume": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Resume a paused sale */
        post: operations["resumeSale"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/close": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Close a sale
         * @description When a sale closes, its unpaid orders keep their units and can be paid until their `pay_by`.
         */
        post: operations["closeSale"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/clear": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Clear a rehearsal
         * @description A sale with `"rehearsal": true` is a test run. It uses real SKUs, limits and payments, and differs from a real sale as
         *     follows:
         *
         *     - `GET /v1/sales` hides it from callers without an API key. `GET /v1/sales/{sale}` still returns it, so you can test
         *       your pages.
         *     - Its orders, and all events about its orders and eligibilities, have `"rehearsal": true`. **Programs that ship goods
         *       must check this field.**
         *     - You can undo it with `POST /v1/sales/{sale}/clear` or `holdfastctl sale clear SALE`.
         *
         *     Clearing pauses the sale, cancels or refunds all orders, restocks their units, and removes eligibilities, entries and
         *     strikes. It also restocks the units that refunds and exchanges wrote off, except those that were `missing` then. Clear a
         *     rehearsal before you count or adjust its stock, or these units are added twice. As with any refund, you must pay back
         *     money that was really paid.
         *
         *     Clearing also frees the idempotency keys of the sale's orders, refusals and order changes, so you can rehearse with the
         *     keys that you will use later. For the same reason, stop any program that still retries a rehearsal request before you
         *     resume the sale. **Payment IDs are not freed**, because the payment platform may report them again.
         *
         *     After clearing, you can rehearse again or turn the sale into the real one: `PATCH` it with `{"rehearsal": false}` and
         *     resume it. `rehearsal` cannot change while the sale has orders or eligibilities (`SALE_IN_USE`), and a real sale cannot
         *     be cleared (`NOT_A_REHEARSAL`).
         *
         *     Clear a rehearsal within the retention time after it ends (24 hours by default). After that you must cancel and refund
         *     its orders individually.
         */
        post: operations["clearSale"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/reopen": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Reopen a closed sale
         * @description To continue a sale that ended at `closes_at`, `PATCH` a later `closes_at`. To continue a sale that someone closed, send
         *     `POST /v1/sales/{sale}/reopen`, optionally with `{"closes_at": "…"}`. Users keep their eligibility, and their earlier
         *     orders still count against their limits.
         *
         *     Both are possible until `closes_at` plus the retention time (24 hours by default). After that the cluster discards the
         *     sale's per-user data, and the response is `SALE_CLOSED`. The next sale then needs a new ID.
         */
        post: operations["reopenSale"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sales/{sale}/offers/{sku}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Add or replace an offer
         * @description The body can omit `sku`, because the path has it.
         */
        put: operations["putOffer"];
        post?: never;
        /**
         * Remove an offer from a sale
         * @description The last offer of a sale cannot be removed.
         */
        delete: operations["removeOffer"];
        options?: never;
        head?: never;
        /** Change fields of an offer */
        patch: operations["patchOffer"];
        trace?: never;
    };
    "/v1/orders/{order}/pay": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Confirm the payment of an order
         * @description A shop system (docs/guides/shop-system.md) confirms a payment with this request, and `payment_id` makes a retry safe. If
         *     a problem has the `payment_state` `to_return`, you must refund the money. If it also has a `review_reason`, check the
         *     payment first, because it may have paid the order.
         *
         *     To confirm a cart (docs/reference/routes.md) without prices, send its `order_id` as `payment_id`, an `amount` of 0 and its
         *     `currency`. If the cart has expired and cannot get its units back, the response is `ORDER_NOT_PAYABLE`, and no payment
         *     to refund is recorded.
         *
         *     **Check `missing` before you capture the money.** If it is above 0, the order is paid but the shelf cannot cover that
         *     many of its units, so you may prefer to void the payment and refund the order. Backorders within the SKU's `floor` are
         *     not missing.
         *
         *     With `accept_late`, you can accept a late payment (docs/reference/payment-rules.md) that the sale refuses, also
         *     by repeating a request that made the order `refund_due`.
         */
        post: operations["payOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/extend": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Extend the payment deadline
         * @description Postpones the deadline of an unpaid order, even after its sale has ended. The order keeps its units until the new
         *     deadline.
         *
         *     The new deadline cannot be earlier than the current one or more than a year in the future. An expired order has already
         *     released its units, so the request is refused with `ORDER_NOT_EXTENDABLE` (docs/reference/problems.md).
         */
        post: operations["extendOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/refund": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Refund an order
         * @description Records a refund. holdfast does not move money: pay the returned `refunded_now` back through your payment platform,
         *     unless the checkout service (docs/guides/checkout-service.md) does.
         *
         *     Send `lines` to refund units, or `amount` to refund only money. Either needs an `Idempotency-Key`. If you send neither,
         *     everything that remains of the order is refunded.
         *
         *     If you send both, the units are refunded for exactly that amount, which can be 0. Use this to keep a fee, to add tax, or
         *     to restock a unit whose money the payment platform has already returned. An order with a kept fee stays `paid` without
         *     units. A refund of the last unit without `amount` returns all remaining money except such fees.
         *
         *     - The order stays `paid` while part of it remains, and then becomes `refunded`. A refund of more than remains is refused
         *       with `REFUND_TOO_LARGE`.
         *     - After a refund without units (docs/reference/payment-rules.md) that was not marked as
         *       `goodwill` (docs/guides/refunds.md), a refund of some units must state `amount`.
         *     - An `amount` without `lines` must state `additional` if the payment platform may have
         *       reported the same refund (docs/guides/refunds.md) already.
         *     - With `"restock": true`, the units move from `sold` to `available`. Otherwise they are written off, which reduces `sold`
         *       and `received`. Units that are `missing` or have not arrived do not reduce `received`.
         *     - A refund of backorders, or of unshipped units in a shop that records shipments, must state `restock`. A refund of a
         *       part of a partly shipped order line must state `shipped`: `true` for a return or a lost parcel, and `false` for a
         *       cancellation. Otherwise it is refused with `AMBIGUOUS_REQUEST` (docs/reference/problems.md).
         *     - Refunding shipped units lowers `shipped`. Writing them off changes neither `on_hand` nor `missing`.
         *     - You can restock a `refunded` order whose last refund wrote units off, as a full refund at the payment platform does.
         *       Send `lines` with `restock` and an `amount` of 0. The named units go back on sale, each at most once, and
         *       `restockable` in the order lines shows how many are left. Send this only for units that are really in your warehouse.
         *     - Such a restock appears in the events as three steps that move no money. First, all written-off units of the order
         *       count as sold again. Then the named units are restocked, and finally the others are written off again. The last
         *       event is a further `order.refunded`, whose `refunded_now` is 0.
         *     - An order in the status `refund_due` can only be refunded in full, and its refund does not change stock. `refunded_now`
         *       excludes money that was already refunded on the payment platform (docs/guides/refunds.md).
         */
        post: operations["refundOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/exchange": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Exchange an order
         * @description Atomically moves a paid or unpaid order to other units of the same sale, to another user, or both. It also works after
         *     the sale has ended. Read the guide (docs/guides/exchanges.md) before you exchange goods that have been shipped.
         *
         *     A user can send only `lines` of the same price, and only until the sale's `buyer_exchange_until`.
         *
         *     A user cannot exchange an order that has `"exchanges_closed": true`. A `shop`, `support` or `admin` key
         *     sets this field (docs/guides/exchanges.md) to `true` or `false` with
         *     `PATCH /v1/orders/{order}`. Responses omit it while it is false. A shipment (docs/reference/routes.md) sets it too.
         *
         *     An exchange must state `restock` if it gives back shipped units, or hands over fewer units than a paid order has. One that
         *     gives back a part of a partly shipped order line must state `shipped`. Otherwise it is refused with
         *     `AMBIGUOUS_REQUEST` (docs/reference/problems.md). Shipped units that stay in the new order stay shipped. A user gives
         *     back only unshipped units, and needs neither field.
         */
        post: operations["exchangeOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/ship": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Ship an order
         * @description Records that units of a paid order have left the shelf: those in `lines`, or all that remain. It lowers the SKU's
         *     `on_hand`, and changes neither `available` nor `sold`. A kit ships its parts.
         *
         *     Call it after picking and before posting, and keep the parcel if the request is refused. Each unit is then shipped
         *     once. Send an `Idempotency-Key`, because a retry without one gets `SHIPMENT_TOO_LARGE`. With `lines`, the key is
         *     required.
         *
         *     Confirm an order before you ship it, even if the buyer pays on delivery. A shipment sets the order's `exchanges_closed`.
         */
        post: operations["shipOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/orders/{order}/unship": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Undo a shipment
         * @description Corrects a shipment (docs/reference/routes.md) that was recorded by mistake. The units count as on the shelf again, and
         *     the order still holds them. `exchanges_closed` stays set. For goods that a buyer returns, use a
         *     refund (docs/reference/routes.md) instead.
         */
        post: operations["unshipOrder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/denylist": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List users with strikes or a denial */
        get: operations["listDenials"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/denylist/{user}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a user's denial and strikes */
        get: operations["getDenial"];
        /**
         * Block a user
         * @description This request replaces an existing denial.
         */
        put: operations["putDenial"];
        post?: never;
        /**
         * Unblock a user
         * @description This request also deletes the user's strikes.
         */
        delete: operations["removeDenial"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/sinks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the delivery status of event receivers
         * @description Lists the webhooks and other event receivers (docs/guides/events.md).
         */
        get: operations["listSinks"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/caller": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the permissions of this API key */
        get: operations["getCaller"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/cluster": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get the cluster's health */
        get: operations["getCluster"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/cluster/leader": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Transfer leadership */
        put: operations["moveLeader"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/dashboard": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the dashboard
         * @description Returns the dashboard (docs/operations/dashboard.md) for browsers.
         */
        get: operations["dashboard"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/metrics": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get Prometheus metrics */
        get: operations["metrics"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export interface webhooks {
    event: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * An event that holdfast sends to your webhook, signed per Standard Webhooks
         * @description See docs/guides/events.md. A repeated event has the same webhook-id.
         */
        post: operations["receiveEvent"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export interface components {
    schemas: {
        DenialPage: {
            items: components["schemas"]["Denial"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        EligibilityPage: {
            items: components["schemas"]["Eligibility"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        EntryPage: {
            items: components["schemas"]["Entry"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        LeasePage: {
            items: components["schemas"]["Lease"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        MissingOrderPage: {
            items: components["schemas"]["MissingOrder"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        OrderPage: {
            items: components["schemas"]["Order"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        PaymentPage: {
            items: components["schemas"]["Payment"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        SaleChangePage: {
            items: components["schemas"]["SaleChange"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        SalePage: {
            items: components["schemas"]["Sale"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        SinkPage: {
            /** @description all event receivers */
            items: components["schemas"]["Sink"][];
        };
        SkuPage: {
            items: components["schemas"]["Sku"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        StockChangePage: {
            items: components["schemas"]["StockChange"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        StockMovePage: {
            items: components["schemas"]["StockMove"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        WarehouseOrderPage: {
            items: components["schemas"]["WarehouseOrder"][];
            /** @description absent on the last page */
            next_cursor?: string;
        };
        Id: string;
        /** @description a user ID; responses show an ID of more than 64 bytes as a hash */
        UserName: string;
        /** @description 13 digits of Crockford's base 32 */
        OrderId: string;
        Currency: string;
        /** @description the shop's own ID for an order, such as a cart number: 1 to 64 bytes of visible UTF-8 text without leading or trailing spaces */
        Reference: string;
        Empty: Record<string, never>;
        Sku: {
            /** @description the SKU */
            id: components["schemas"]["Id"];
            /** @description the name that buyers see */
            title: string;
            /**
             * Format: int64
             * @description the version of the SKU's definition
             */
            version: number;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            available: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            reserved: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            sold: number;
            /**
             * Format: int64
             * @description the total stock, including reserved and sold units
             */
            received: number;
            /**
             * Format: int64
             * @description the written-off units that are still reserved or sold: available + reserved + sold = received + missing
             */
            missing?: number;
            /**
             * Format: int64
             * @description stock is low at or below this number of available units; absent if not set
             */
            low_units?: number;
            /**
             * Format: int64
             * @description the largest allowance that any offer of the SKU has had
             */
            oversell_allowance?: number;
            /** @description what one unit is made of; the figures are then what the scarcest part allows. Absent without parts */
            parts?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
            /**
             * Format: int64
             * @description the units that a restore has taken off sale for lost orders, which are not part of `received`; absent if there are none
             */
            withheld?: number;
            /**
             * Format: int64
             * @description the sold units that have left the shelf
             */
            shipped: number;
            /**
             * Format: int64
             * @description the units on the shelf: received + withheld + to_restock - shipped. It can be negative until the next count
             */
            on_hand: number;
            /**
             * Format: int64
             * @description changes whenever the shelf moves, but not when buyers order or pay
             */
            stock_version: number;
            /**
             * Format: date-time
             * @description when `stock_version` last changed
             */
            moved_at: string;
            /**
             * Format: int64
             * @description carts cannot take `available` below this number; absent if it is 0
             */
            floor?: number;
            /**
             * Format: int64
             * @description the unshipped units of orders that were refunded at the payment platform. They are on hand, but off sale until you restock or count them; absent if there are none
             */
            to_restock?: number;
        };
        StockLookupPost: {
            /** @description the SKUs to read */
            skus: components["schemas"]["Id"][];
        };
        StockLookup: {
            /** @description one item for each requested SKU, in the sequence of the request */
            items: {
                /** @description the SKU */
                id: components["schemas"]["Id"];
                /** @description the name that buyers see */
                title?: string;
                /**
                 * Format: int64
                 * @description the version of the SKU's definition
                 */
                version?: number;
                /**
                 * Format: int64
                 * @description units that can be ordered; negative if the SKU is oversold
                 */
                available?: number;
                /**
                 * Format: int64
                 * @description units in unpaid orders
                 */
                reserved?: number;
                /**
                 * Format: int64
                 * @description units in paid orders
                 */
                sold?: number;
                /**
                 * Format: int64
                 * @description the total stock, including reserved and sold units
                 */
                received?: number;
                /**
                 * Format: int64
                 * @description the written-off units that are still reserved or sold: available + reserved + sold = received + missing
                 */
                missing?: number;
                /**
                 * Format: int64
                 * @description stock is low at or below this number of available units; absent if not set
                 */
                low_units?: number;
                /**
                 * Format: int64
                 * @description the largest allowance that any offer of the SKU has had
                 */
                oversell_allowance?: number;
                /** @description what one unit is made of; the figures are then what the scarcest part allows. Absent without parts */
                parts?: {
                    /** @description the SKU */
                    sku: components["schemas"]["Id"];
                    /**
                     * Format: int64
                     * @description the number of units
                     */
                    quantity: number;
                }[];
                /**
                 * Format: int64
                 * @description the units that a restore has taken off sale for lost orders, which are not part of `received`; absent if there are none
                 */
                withheld?: number;
                /**
                 * Format: int64
                 * @description the sold units that have left the shelf
                 */
                shipped?: number;
                /**
                 * Format: int64
                 * @description the units on the shelf: received + withheld + to_restock - shipped. It can be negative until the next count
                 */
                on_hand?: number;
                /**
                 * Format: int64
                 * @description changes whenever the shelf moves, but not when buyers order or pay
                 */
                stock_version?: number;
                /**
                 * Format: date-time
                 * @description when `stock_version` last changed
                 */
                moved_at?: string;
                /**
                 * Format: int64
                 * @description carts cannot take `available` below this number; absent if it is 0
                 */
                floor?: number;
                /**
                 * Format: int64
                 * @description the unshipped units of orders that were refunded at the payment platform. They are on hand, but off sale until you restock or count them; absent if there are none
                 */
                to_restock?: number;
                /** @description `NOT_FOUND` if there is no such SKU; the only other field is then `id` */
                problem?: components["schemas"]["Problem"];
            }[];
        };
        SkuPut: {
            /** @description the name that buyers see; default: empty */
            title?: string;
            /**
             * Format: int64
             * @description stock.low is emitted at or below this number of available units; 0: never; default: unchanged
             */
            low_units?: number;
            /** @description the SKUs that one unit is made of; fixed when the SKU is created; default: unchanged */
            parts?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
            /**
             * Format: int64
             * @description carts cannot take `available` below this number: -50 allows 50 backorders, and 3 keeps a safety stock; default: unchanged, and 0 for a new SKU
             */
            floor?: number;
            /** @description the SKU */
            readonly id?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the version of the SKU's definition
             */
            readonly version?: number;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            readonly available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            readonly reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            readonly sold?: number;
            /**
             * Format: int64
             * @description the total stock, including reserved and sold units
             */
            readonly received?: number;
            /**
             * Format: int64
             * @description the written-off units that are still reserved or sold: available + reserved + sold = received + missing
             */
            readonly missing?: number;
            /**
             * Format: int64
             * @description the largest allowance that any offer of the SKU has had
             */
            readonly oversell_allowance?: number;
            /**
             * Format: int64
             * @description the units that a restore has taken off sale for lost orders, which are not part of `received`; absent if there are none
             */
            readonly withheld?: number;
            /**
             * Format: int64
             * @description the sold units that have left the shelf
             */
            readonly shipped?: number;
            /**
             * Format: int64
             * @description the units on the shelf: received + withheld + to_restock - shipped. It can be negative until the next count
             */
            readonly on_hand?: number;
            /**
             * Format: int64
             * @description changes whenever the shelf moves, but not when buyers order or pay
             */
            readonly stock_version?: number;
            /**
             * Format: date-time
             * @description when `stock_version` last changed
             */
            readonly moved_at?: string;
            /**
             * Format: int64
             * @description the unshipped units of orders that were refunded at the payment platform. They are on hand, but off sale until you restock or count them; absent if there are none
             */
            readonly to_restock?: number;
        };
        Written: {
            /** @description the SKU or sale */
            id: components["schemas"]["Id"];
            /** @description its title */
            title?: string;
            /**
             * Format: int64
             * @description its version after the request
             */
            version: number;
        };
        Adjustment: {
            /**
             * Format: int64
             * @description the units to add or, if negative, to remove; not 0
             */
            delta: number;
            /** @description why you make this change, as free text */
            reason?: string;
        };
        Adjusted: {
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description as in the request
             */
            delta: number;
            /** @description as in the request */
            reason?: string;
        };
        /** @description send either `on_hand` or `counted` */
        Count: {
            /**
             * Format: int64
             * @description the units on the shelf, including those of unshipped orders; it replaces the SKU's `on_hand`
             */
            on_hand?: number;
            /**
             * Format: int64
             * @description the SKU's `stock_version` from before you counted; the count is refused if it has changed. Not `null`
             */
            stock_version?: number;
            /**
             * Format: int64
             * @description instead of `on_hand`, in the older forms: the units on the shelf
             */
            counted?: number;
            /**
             * Format: int64
             * @description with `counted`: how many of the counted units are sold; default: all sold units
             */
            unshipped?: number;
            /**
             * Format: int64
             * @description with `counted`: the SKU's `sold` at the time when you determined `unshipped`; later orders then do not affect the result
             */
            sold?: number;
            /** @description why you make this change, as free text */
            reason?: string;
        };
        CountsPost: {
            /** @description at most one count for each SKU */
            counts: {
                /** @description the count's idempotency key */
                key: string;
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the units on the shelf, including those of unshipped orders; it replaces the SKU's `on_hand`
                 */
                on_hand?: number;
                /**
                 * Format: int64
                 * @description the SKU's `stock_version` from before you counted; the count is refused if it has changed. Not `null`
                 */
                stock_version?: number;
                /**
                 * Format: int64
                 * @description instead of `on_hand`, in the older forms: the units on the shelf
                 */
                counted?: number;
                /**
                 * Format: int64
                 * @description with `counted`: how many of the counted units are sold; default: all sold units
                 */
                unshipped?: number;
                /**
                 * Format: int64
                 * @description with `counted`: the SKU's `sold` at the time when you determined `unshipped`; later orders then do not affect the result
                 */
                sold?: number;
                /** @description why you make this change, as free text */
                reason?: string;
                /**
                 * Format: int64
                 * @description from the lookup; the count is refused if it has changed. It needs `version`
                 */
                received?: number;
                /**
                 * Format: int64
                 * @description from the lookup; the count is refused if it has changed
                 */
                version?: number;
            }[];
        };
        CountsReported: {
            /** @description one item for each count, in the sequence of the request */
            results: {
                /** @description the count's idempotency key */
                key: string;
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the status that the single count would return
                 */
                status: number;
                /**
                 * Format: int64
                 * @description the resulting change of the total, if the count was applied
                 */
                change?: number;
                /**
                 * Format: int64
                 * @description after a count with `on_hand`: the units that orders hold and that the shelf lacks
                 */
                missing?: number;
                /** @description the error, if the request was refused */
                problem?: components["schemas"]["Problem"];
                /** @description true if this is the stored response for a known key */
                replayed?: boolean;
            }[];
        };
        Counted: {
            /** @description the SKU */
            sku: string;
            /**
             * Format: int64
             * @description the request's `on_hand` or `counted`
             */
            counted: number;
            /**
             * Format: int64
             * @description the resulting change of the total
             */
            change: number;
            /** @description as in the request */
            reason: string;
            /**
             * Format: int64
             * @description units of orders that a restore has lost; they count as sold
             */
            held_back?: number;
            /**
             * Format: int64
             * @description after a count with `on_hand`: the units that orders hold and that the shelf lacks
             */
            missing?: number;
        };
        WriteOff: {
            /**
             * Format: int64
             * @description lost units, whether available, reserved or sold
             */
            units: number;
            /** @description why you make this change, as free text */
            reason?: string;
        };
        WrittenOff: {
            /** @description the SKU */
            sku?: string;
            /**
             * Format: int64
             * @description as in the request
             */
            units?: number;
            /** @description as in the request */
            reason?: string;
            /**
             * Format: int64
             * @description lost units of the SKU that are still reserved or sold
             */
            missing?: number;
            /** @description the orders that cannot be fulfilled */
            orders?: components["schemas"]["MissingOrder"][];
            /** @description true if the list is incomplete; see GET /v1/skus/{sku}/missing */
            more_orders?: boolean;
        };
        /** @description An order that cannot be fulfilled. A `warehouse` or `manager` key gets it without `user_id` and `reference`. */
        MissingOrder: {
            /** @description the same as `order_id` */
            id: components["schemas"]["OrderId"];
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            reference?: components["schemas"]["Reference"];
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id?: components["schemas"]["Id"];
            /**
             * @description the order's status
             * @enum {string}
             */
            status: "pending_payment" | "paid";
            /**
             * Format: date-time
             * @description when the order was placed
             */
            created_at: string;
            /**
             * Format: int64
             * @description units of the SKU in the order
             */
            units: number;
            /**
             * Format: int64
             * @description how many of those units are missing
             */
            missing: number;
        };
        StockChange: {
            /**
             * Format: int64
             * @description the sequence number of the event
             */
            sequence: number;
            /**
             * @description what changed the stock
             * @enum {string}
             */
            kind: "adjustment" | "count" | "write_off" | "refund";
            /**
             * Format: int64
             * @description the units added or, if negative, removed
             */
            change: number;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            available: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            reserved: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            sold: number;
            /**
             * Format: int64
             * @description the total stock, including reserved and sold units
             */
            received: number;
            /**
             * Format: int64
             * @description the written-off units that are still reserved or sold
             */
            missing: number;
            /** @description for a refund: the order */
            order?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description when the stock changed
             */
            changed_at: string;
            /** @description who changed it */
            by: string;
            /** @description the reason that was given */
            reason: string;
            /**
             * Format: int64
             * @description the log index of the change
             */
            log_index: number;
        };
        /** @description An item of the list with `shipments=true`. */
        StockMove: {
            /**
             * Format: int64
             * @description the sequence number of the event
             */
            sequence: number;
            /**
             * @description what changed the stock; a `shipment` has neither `change` nor the SKU's figures
             * @enum {string}
             */
            kind: "adjustment" | "count" | "write_off" | "refund" | "shipment";
            /**
             * Format: int64
             * @description the units added or, if negative, removed
             */
            change?: number;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            sold?: number;
            /**
             * Format: int64
             * @description the total stock, including reserved and sold units
             */
            received?: number;
            /**
             * Format: int64
             * @description the written-off units that are still reserved or sold
             */
            missing?: number;
            /** @description for a refund or shipment: the order */
            order?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description when the stock changed
             */
            changed_at: string;
            /** @description who changed it */
            by: string;
            /** @description the reason that was given */
            reason: string;
            /**
             * Format: int64
             * @description the log index of the change
             */
            log_index: number;
            /**
             * Format: int64
             * @description for a shipment: the change of `shipped`; negative for a correction, refund or exchange
             */
            shipped_change?: number;
        };
        Offer: {
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /** @description the SKU's title, if it has one */
            title?: string;
            /**
             * Format: int64
             * @description the price of one unit, in minor units
             */
            unit_price: number;
            /**
             * Format: int64
             * @description the maximum number of units in one order
             */
            units_per_order_max: number;
            /**
             * Format: int64
             * @description how many units can be sold beyond the available stock
             */
            oversell_allowance: number;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            has_parts?: boolean;
            /** @description how far the waiting line has been served; absent if nobody waits, in lists, on the administration listener, and in a draw that is not done or hides its figures */
            line_heads?: components["schemas"]["LineHead"][];
        };
        /** @description No entry for this SKU with at least this rank and at least this quantity has been served. */
        LineHead: {
            /** @description the sort key of a waiting entry; a lower one is served first */
            rank: string;
            /**
             * Format: int64
             * @description the number of units
             */
            quantity: number;
        } & {
            [key: string]: unknown;
        };
        OfferPut: {
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the price of one unit, in minor units
             */
            unit_price: number;
            /**
             * Format: int64
             * @description the maximum number of units in one order; default: 1000000
             */
            units_per_order_max?: number;
            /**
             * Format: int64
             * @description how many units can be sold beyond the available stock; default: 0
             */
            oversell_allowance?: number;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            readonly available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            readonly reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
            /** @description how far the waiting line has been served; absent if nobody waits, in lists, on the administration listener, and in a draw that is not done or hides its figures */
            readonly line_heads?: components["schemas"]["LineHead"][];
        };
        OneOfferPut: {
            /** @description the SKU */
            sku?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the price of one unit, in minor units
             */
            unit_price: number;
            /**
             * Format: int64
             * @description the maximum number of units in one order; default: 1000000
             */
            units_per_order_max?: number;
            /**
             * Format: int64
             * @description how many units can be sold beyond the available stock; default: 0
             */
            oversell_allowance?: number;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            readonly available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            readonly reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
            /** @description how far the waiting line has been served; absent if nobody waits, in lists, on the administration listener, and in a draw that is not done or hides its figures */
            readonly line_heads?: components["schemas"]["LineHead"][];
        };
        /** @description a JSON merge patch (RFC 7396): omitted fields are unchanged, and `null` resets an optional field to its default */
        OneOfferPatch: {
            /** @description the SKU */
            sku?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the price of one unit, in minor units
             */
            unit_price?: number;
            /**
             * Format: int64
             * @description the maximum number of units in one order
             */
            units_per_order_max?: number | null;
            /**
             * Format: int64
             * @description how many units can be sold beyond the available stock
             */
            oversell_allowance?: number | null;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /**
             * Format: int64
             * @description units that can be ordered; negative if the SKU is oversold
             */
            readonly available?: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            readonly reserved?: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
            /** @description how far the waiting line has been served; absent if nobody waits, in lists, on the administration listener, and in a draw that is not done or hides its figures */
            readonly line_heads?: components["schemas"]["LineHead"][];
        };
        OfferWritten: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the price of one unit, in minor units
             */
            unit_price: number;
            /**
             * Format: int64
             * @description the maximum number of units in one order
             */
            units_per_order_max: number;
            /**
             * Format: int64
             * @description how many units can be sold beyond the available stock
             */
            oversell_allowance: number;
            /**
             * Format: int64
             * @description the sale's version after the request
             */
            version: number;
        };
        /** @description a claim that a user's token must have to take part in the sale */
        TokenClaim: {
            /** @description the name of a top-level claim in the token's payload */
            name: string;
            /**
             * Format: int64
             * @description the claim must be a time of at most this age, which is 1000 or more; with 0, the default, it can be any time or `true`
             */
            max_age_ms?: number;
        };
        /** @description a claim that a user's token must have to take part in the sale */
        TokenClaimPut: {
            /** @description the name of a top-level claim in the token's payload */
            name: string;
            /**
             * Format: int64
             * @description the claim must be a time of at most this age, which is 1000 or more; with 0, the default, it can be any time or `true`
             */
            max_age_ms?: number;
        };
        Sale: {
            /** @description the sale */
            id: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the version of the sale's definition
             */
            version: number;
            /**
             * @description the current phase (docs/reference/routes.md)
             * @enum {string}
             */
            phase: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            /** @description true if no offer has units left */
            sold_out: boolean;
            /** @description the name that buyers see */
            title: string;
            /** @description the currency of all prices */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the start of the window in which eligibility is granted; set both ends or neither
             */
            eligibility_opens_at?: string;
            /**
             * Format: date-time
             * @description the end of that window, not later than `closes_at`
             */
            eligibility_closes_at?: string;
            /**
             * Format: date-time
             * @description the time from which buyers can order
             */
            opens_at: string;
            /**
             * Format: date-time
             * @description the time at which the sale ends
             */
            closes_at: string;
            /**
             * Format: int64
             * @description the time to pay, in milliseconds
             */
            payment_timeout_ms: number;
            /**
             * @description with `accept_if_available`, a late payment (docs/reference/problems.md) can still pay the order; with `refund`, you must refund it unless it was sent on time
             * @enum {string}
             */
            late_payment: "refund" | "accept_if_available";
            /** @description only eligible users (docs/reference/routes.md) can order; always true if there is an `open_to_all_at` */
            eligibility_required: boolean;
            /**
             * Format: date-time
             * @description the time from which everyone can order, with or without eligibility
             */
            open_to_all_at?: string;
            /**
             * @description users: users can also request their own eligibility; shop: only API keys and holdfastctl grant it. Default: shop if there is an open_to_all_at, otherwise users
             * @enum {string}
             */
            eligibility_granted_by?: "users" | "shop";
            /** @description the sale is a test run and can be cleared */
            rehearsal?: boolean;
            /**
             * Format: int64
             * @description the maximum number of unpaid and paid orders per user
             */
            orders_per_user_max: number;
            /**
             * Format: int64
             * @description the maximum number of units per user; 0 means no limit
             */
            units_per_user_max: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities; 0 means no limit
             */
            eligibility_limit: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities per 1000 units on offer; 0 means no limit
             */
            eligibility_ratio_permille: number;
            /**
             * Format: int64
             * @description the number of unpaid orders (strikes) after which a user is put on the denylist; 0 means never
             */
            strikes_max: number;
            /**
             * Format: int64
             * @description how long that denial lasts; 0 means permanently. It never shortens an existing denial
             */
            denial_ms: number;
            /** @description nobody can order, and only callers with an API key see the sale */
            draft?: boolean;
            /** @description callers without an API key see whether units are left, not how many */
            figures_hidden?: boolean;
            /**
             * @description how units are allocated: to whoever orders first, or by a waiting line or draw (docs/guides/waiting-line.md)
             * @enum {string}
             */
            allocation: "first_come" | "line" | "draw";
            /**
             * Format: int64
             * @description the time to pay an order from the waiting line; 0: payment_timeout_ms
             */
            line_payment_timeout_ms: number;
            /**
             * Format: date-time
             * @description when entries close, which must be before `closes_at`; required for a draw, and not allowed otherwise
             */
            draws_at?: string;
            /** @description which public value will rank the entries; required for a draw, and not allowed otherwise */
            draw_source?: string;
            /**
             * Format: int64
             * @description how long a pending payment can keep an order's units reserved, from 1 second to 60 days (default: off)
             */
            pending_payment_timeout_ms?: number;
            /**
             * Format: int64
             * @description how long returned units are kept for the first entry of the waiting line, at most 24 hours (default: off)
             */
            line_hold_ms?: number;
            /**
             * Format: date-time
             * @description until when buyers can exchange their units for others at the same price, also after the sale (default: off)
             */
            buyer_exchange_until?: string;
            /** @description an order that costs nothing waits for a payment like any other, so that delivery can be added (default: off) */
            free_orders_wait?: boolean;
            /** @description the sale offers every SKU at the prices that each order states, and need not end; set at creation (default: off) */
            catalogue?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaim"][];
            /**
             * Format: int64
             * @description the number of eligible users
             */
            eligibilities_granted?: number;
            /** @description true if the sale's limits allow no further eligibility; absent otherwise */
            eligibility_exhausted?: boolean;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid on time or late; an order refunded later still counts
             */
            orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid on time; one that is paid late and accepted counts in orders_paid, too
             */
            orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that were replaced, partly cancelled or exchanged; each adds 1 to `orders_placed` and `orders_cancelled`
             */
            orders_replaced?: number;
            /**
             * Format: int64
             * @description exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid
             */
            orders_exchanged?: number;
            /**
             * Format: int64
             * @description people in the waiting line
             */
            waiting?: number;
            /**
             * Format: date-time
             * @description with an API key: when the sale was last changed
             */
            changed_at?: string;
            /** @description with an API key: the name of the API key that made that change, or `holdfastctl` and the user who ran it */
            changed_by?: string;
            /** @description the SKUs on sale, with their prices and stock; empty in a catalogue */
            offers: components["schemas"]["Offer"][];
        };
        /** @description `null` selects the default of an optional field. Read-only fields are ignored. */
        SalePut: {
            /** @description the name that buyers see; default: "" */
            title?: string;
            /** @description the currency of all prices */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the start of the window in which eligibility is granted; set both ends or neither
             */
            eligibility_opens_at?: string;
            /**
             * Format: date-time
             * @description the end of that window, not later than `closes_at`
             */
            eligibility_closes_at?: string;
            /**
             * Format: date-time
             * @description the time from which buyers can order
             */
            opens_at: string;
            /**
             * Format: date-time
             * @description the time at which the sale ends
             */
            closes_at: string;
            /**
             * Format: int64
             * @description the time to pay, in milliseconds; default: 900000
             */
            payment_timeout_ms?: number;
            /**
             * @description with `accept_if_available`, a late payment (docs/reference/problems.md) can still pay the order; with `refund`, you must refund it unless it was sent on time; default: "accept_if_available"
             * @enum {string}
             */
            late_payment?: "refund" | "accept_if_available";
            /** @description only eligible users (docs/reference/routes.md) can order; always true if there is an `open_to_all_at`; default: false */
            eligibility_required?: boolean;
            /**
             * Format: date-time
             * @description the time from which everyone can order, with or without eligibility
             */
            open_to_all_at?: string;
            /**
             * @description users: users can also request their own eligibility; shop: only API keys and holdfastctl grant it. Default: shop if there is an open_to_all_at, otherwise users
             * @enum {string}
             */
            eligibility_granted_by?: "users" | "shop";
            /** @description the sale is a test run and can be cleared; default: false */
            rehearsal?: boolean;
            /**
             * Format: int64
             * @description the maximum number of unpaid and paid orders per user; default: 1
             */
            orders_per_user_max?: number;
            /**
             * Format: int64
             * @description the maximum number of units per user; 0 means no limit; default: 0
             */
            units_per_user_max?: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities; 0 means no limit; default: 0
             */
            eligibility_limit?: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities per 1000 units on offer; 0 means no limit; default: 0
             */
            eligibility_ratio_permille?: number;
            /**
             * Format: int64
             * @description the number of unpaid orders (strikes) after which a user is put on the denylist; 0 means never; default: 0
             */
            strikes_max?: number;
            /**
             * Format: int64
             * @description how long that denial lasts; 0 means permanently. It never shortens an existing denial; default: 0
             */
            denial_ms?: number;
            /** @description nobody can order, and only callers with an API key see the sale; default: false */
            draft?: boolean;
            /** @description callers without an API key see whether units are left, not how many; default: false */
            figures_hidden?: boolean;
            /**
             * @description how units are allocated: to whoever orders first, or by a waiting line or draw (docs/guides/waiting-line.md); default: "first_come"
             * @enum {string}
             */
            allocation?: "first_come" | "line" | "draw";
            /**
             * Format: int64
             * @description the time to pay an order from the waiting line; 0: payment_timeout_ms; default: 0
             */
            line_payment_timeout_ms?: number;
            /**
             * Format: date-time
             * @description when entries close, which must be before `closes_at`; required for a draw, and not allowed otherwise
             */
            draws_at?: string;
            /** @description which public value will rank the entries; required for a draw, and not allowed otherwise */
            draw_source?: string;
            /**
             * Format: int64
             * @description how long a pending payment can keep an order's units reserved, from 1 second to 60 days (default: off); default: 0
             */
            pending_payment_timeout_ms?: number;
            /**
             * Format: int64
             * @description how long returned units are kept for the first entry of the waiting line, at most 24 hours (default: off); default: 0
             */
            line_hold_ms?: number;
            /**
             * Format: date-time
             * @description until when buyers can exchange their units for others at the same price, also after the sale (default: off)
             */
            buyer_exchange_until?: string;
            /** @description an order that costs nothing waits for a payment like any other, so that delivery can be added (default: off); default: false */
            free_orders_wait?: boolean;
            /** @description the sale offers every SKU at the prices that each order states, and need not end; set at creation (default: off); default: false */
            catalogue?: boolean;
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaimPut"][];
            /** @description the SKUs to sell, with their prices */
            offers: components["schemas"]["OfferPut"][];
            /** @description the sale */
            readonly id?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the version of the sale's definition
             */
            readonly version?: number;
            /**
             * @description the current phase (docs/reference/routes.md)
             * @enum {string}
             */
            readonly phase?: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            /** @description true if no offer has units left */
            readonly sold_out?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            readonly currency_decimals?: number;
            /**
             * Format: int64
             * @description the number of eligible users
             */
            readonly eligibilities_granted?: number;
            /** @description true if the sale's limits allow no further eligibility; absent otherwise */
            readonly eligibility_exhausted?: boolean;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            readonly orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid on time or late; an order refunded later still counts
             */
            readonly orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid on time; one that is paid late and accepted counts in orders_paid, too
             */
            readonly orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            readonly orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that were replaced, partly cancelled or exchanged; each adds 1 to `orders_placed` and `orders_cancelled`
             */
            readonly orders_replaced?: number;
            /**
             * Format: int64
             * @description exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid
             */
            readonly orders_exchanged?: number;
            /**
             * Format: int64
             * @description people in the waiting line
             */
            readonly waiting?: number;
            /**
             * Format: date-time
             * @description with an API key: when the sale was last changed
             */
            readonly changed_at?: string;
            /** @description with an API key: the name of the API key that made that change, or `holdfastctl` and the user who ran it */
            readonly changed_by?: string;
        };
        /** @description A catalogue sale. Other options of a sale are refused, unless they have the values that `GET` returns. */
        CataloguePut: {
            /**
             * @description the sale is a catalogue; this cannot be changed later
             * @constant
             */
            catalogue: true;
            /**
             * Format: date-time
             * @description the time from which it accepts orders; default: immediately
             */
            opens_at?: string;
            /**
             * Format: date-time
             * @description the time at which it ends; default: `9999-01-01T00:00:00Z`
             */
            closes_at?: string;
            /** @description the name that buyers see; default: "" */
            title?: string;
            /** @description the currency of all prices */
            currency: components["schemas"]["Currency"];
            /** @description nobody can order, and only callers with an API key see the sale; default: false */
            draft?: boolean;
            /**
             * Format: int64
             * @description the time to pay, in milliseconds; default: 900000
             */
            payment_timeout_ms?: number;
            /**
             * Format: int64
             * @description how long a pending payment can keep an order's units reserved, from 1 second to 60 days (default: off); default: 0
             */
            pending_payment_timeout_ms?: number;
            /**
             * @description with `accept_if_available`, a late payment (docs/reference/problems.md) can still pay the order; with `refund`, you must refund it unless it was sent on time; default: "accept_if_available"
             * @enum {string}
             */
            late_payment?: "refund" | "accept_if_available";
            /** @description a catalogue has none */
            token_claims?: components["schemas"]["TokenClaimPut"][];
            /** @description a catalogue has none */
            offers?: components["schemas"]["OfferPut"][];
            /** @description the sale */
            readonly id?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the version of the sale's definition
             */
            readonly version?: number;
            /**
             * @description the current phase (docs/reference/routes.md)
             * @enum {string}
             */
            readonly phase?: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            /** @description true if no offer has units left */
            readonly sold_out?: boolean;
            /**
             * Format: date-time
             * @description the start of the window in which eligibility is granted; set both ends or neither
             */
            readonly eligibility_opens_at?: string;
            /**
             * Format: date-time
             * @description the end of that window, not later than `closes_at`
             */
            readonly eligibility_closes_at?: string;
            /** @description only eligible users (docs/reference/routes.md) can order; always true if there is an `open_to_all_at` */
            readonly eligibility_required?: boolean;
            /**
             * Format: date-time
             * @description the time from which everyone can order, with or without eligibility
             */
            readonly open_to_all_at?: string;
            /**
             * @description users: users can also request their own eligibility; shop: only API keys and holdfastctl grant it. Default: shop if there is an open_to_all_at, otherwise users
             * @enum {string}
             */
            readonly eligibility_granted_by?: "users" | "shop";
            /** @description the sale is a test run and can be cleared */
            readonly rehearsal?: boolean;
            /**
             * Format: int64
             * @description the maximum number of unpaid and paid orders per user
             */
            readonly orders_per_user_max?: number;
            /**
             * Format: int64
             * @description the maximum number of units per user; 0 means no limit
             */
            readonly units_per_user_max?: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities; 0 means no limit
             */
            readonly eligibility_limit?: number;
            /**
             * Format: int64
             * @description the maximum number of eligibilities per 1000 units on offer; 0 means no limit
             */
            readonly eligibility_ratio_permille?: number;
            /**
             * Format: int64
             * @description the number of unpaid orders (strikes) after which a user is put on the denylist; 0 means never
             */
            readonly strikes_max?: number;
            /**
             * Format: int64
             * @description how long that denial lasts; 0 means permanently. It never shortens an existing denial
             */
            readonly denial_ms?: number;
            /** @description callers without an API key see whether units are left, not how many */
            readonly figures_hidden?: boolean;
            /**
             * @description how units are allocated: to whoever orders first, or by a waiting line or draw (docs/guides/waiting-line.md)
             * @enum {string}
             */
            readonly allocation?: "first_come" | "line" | "draw";
            /**
             * Format: int64
             * @description the time to pay an order from the waiting line; 0: payment_timeout_ms
             */
            readonly line_payment_timeout_ms?: number;
            /**
             * Format: date-time
             * @description when entries close, which must be before `closes_at`; required for a draw, and not allowed otherwise
             */
            readonly draws_at?: string;
            /** @description which public value will rank the entries; required for a draw, and not allowed otherwise */
            readonly draw_source?: string;
            /**
             * Format: int64
             * @description how long returned units are kept for the first entry of the waiting line, at most 24 hours (default: off)
             */
            readonly line_hold_ms?: number;
            /**
             * Format: date-time
             * @description until when buyers can exchange their units for others at the same price, also after the sale (default: off)
             */
            readonly buyer_exchange_until?: string;
            /** @description an order that costs nothing waits for a payment like any other, so that delivery can be added (default: off) */
            readonly free_orders_wait?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            readonly currency_decimals?: number;
            /**
             * Format: int64
             * @description the number of eligible users
             */
            readonly eligibilities_granted?: number;
            /** @description true if the sale's limits allow no further eligibility; absent otherwise */
            readonly eligibility_exhausted?: boolean;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            readonly orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid on time or late; an order refunded later still counts
             */
            readonly orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid on time; one that is paid late and accepted counts in orders_paid, too
             */
            readonly orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            readonly orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that were replaced, partly cancelled or exchanged; each adds 1 to `orders_placed` and `orders_cancelled`
             */
            readonly orders_replaced?: number;
            /**
             * Format: int64
             * @description exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid
             */
            readonly orders_exchanged?: number;
            /**
             * Format: int64
             * @description people in the waiting line
             */
            readonly waiting?: number;
            /**
             * Format: date-time
             * @description with an API key: when the sale was last changed
             */
            readonly changed_at?: string;
            /** @description with an API key: the name of the API key that made that change, or `holdfastctl` and the user who ran it */
            readonly changed_by?: string;
        };
        SaleOrCataloguePut: components["schemas"]["SalePut"] | components["schemas"]["CataloguePut"];
        /** @description a JSON merge patch (RFC 7396): omitted fields are unchanged, and `null` resets an optional field to its default. `offers` is replaced as a whole */
        SalePatch: {
            /** @description the name that buyers see */
            title?: string | null;
            /** @description the currency of all prices */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the start of the window in which eligibility is granted; set both ends or neither
             */
            eligibility_opens_at?: string | null;
            /**
             * Format: date-time
             * @description the end of that window, not later than `closes_at`
             */
            eligibility_closes_at?: string | null;
            /**
             * Format: date-time
             * @description the time from which buyers can order
             */
            opens_at?: string;
            /**
             * Format: date-time
             * @description the time at which the sale ends
             */
            closes_at?: string;
            /**
             * Format: int64
             * @description the time to pay, in milliseconds
             */
            payment_timeout_ms?: number | null;
            /**
             * @description with `accept_if_available`, a late payment (docs/reference/problems.md) can still pay the order; with `refund`, you must refund it unless it was sent on time
             * @enum {string|null}
             */
            late_payment?: "refund" | "accept_if_available" | null;
            /** @description only eligible users (docs/reference/routes.md) can order; always true if there is an `open_to_all_at` */
            eligibility_required?: boolean | null;
            /**
             * Format: date-time
             * @description the time from which everyone can order, with or without eligibility
             */
            open_to_all_at?: string | null;
            /**
             * @description users: users can also request their own eligibility; shop: only API keys and holdfastctl grant it. Default: shop if there is an open_to_all_at, otherwise users
             * @enum {string|null}
             */
            eligibility_granted_by?: "users" | "shop" | null;
            /** @description the sale is a test run and can be cleared */
            rehearsal?: boolean | null;
            /**
             * Format: int64
             * @description the maximum number of unpaid and paid orders per user
             */
            orders_per_user_max?: number | null;
            /**
             * Format: int64
             * @description the maximum number of units per user; 0 means no limit
             */
            units_per_user_max?: number | null;
            /**
             * Format: int64
             * @description the maximum number of eligibilities; 0 means no limit
             */
            eligibility_limit?: number | null;
            /**
             * Format: int64
             * @description the maximum number of eligibilities per 1000 units on offer; 0 means no limit
             */
            eligibility_ratio_permille?: number | null;
            /**
             * Format: int64
             * @description the number of unpaid orders (strikes) after which a user is put on the denylist; 0 means never
             */
            strikes_max?: number | null;
            /**
             * Format: int64
             * @description how long that denial lasts; 0 means permanently. It never shortens an existing denial
             */
            denial_ms?: number | null;
            /** @description nobody can order, and only callers with an API key see the sale */
            draft?: boolean | null;
            /** @description callers without an API key see whether units are left, not how many */
            figures_hidden?: boolean | null;
            /**
             * @description how units are allocated: to whoever orders first, or by a waiting line or draw (docs/guides/waiting-line.md)
             * @enum {string|null}
             */
            allocation?: "first_come" | "line" | "draw" | null;
            /**
             * Format: int64
             * @description the time to pay an order from the waiting line; 0: payment_timeout_ms
             */
            line_payment_timeout_ms?: number | null;
            /**
             * Format: date-time
             * @description when entries close, which must be before `closes_at`; required for a draw, and not allowed otherwise
             */
            draws_at?: string | null;
            /** @description which public value will rank the entries; required for a draw, and not allowed otherwise */
            draw_source?: string | null;
            /**
             * Format: int64
             * @description how long a pending payment can keep an order's units reserved, from 1 second to 60 days (default: off)
             */
            pending_payment_timeout_ms?: number | null;
            /**
             * Format: int64
             * @description how long returned units are kept for the first entry of the waiting line, at most 24 hours (default: off)
             */
            line_hold_ms?: number | null;
            /**
             * Format: date-time
             * @description until when buyers can exchange their units for others at the same price, also after the sale (default: off)
             */
            buyer_exchange_until?: string | null;
            /** @description an order that costs nothing waits for a payment like any other, so that delivery can be added (default: off) */
            free_orders_wait?: boolean | null;
            /** @description the sale offers every SKU at the prices that each order states, and need not end; set at creation (default: off) */
            catalogue?: boolean | null;
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaimPut"][] | null;
            /** @description the SKUs to sell, with their prices */
            offers?: components["schemas"]["OfferPut"][];
            /** @description the sale */
            readonly id?: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the version of the sale's definition
             */
            readonly version?: number;
            /**
             * @description the current phase (docs/reference/routes.md)
             * @enum {string}
             */
            readonly phase?: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            /** @description true if no offer has units left */
            readonly sold_out?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            readonly currency_decimals?: number;
            /**
             * Format: int64
             * @description the number of eligible users
             */
            readonly eligibilities_granted?: number;
            /** @description true if the sale's limits allow no further eligibility; absent otherwise */
            readonly eligibility_exhausted?: boolean;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            readonly orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid on time or late; an order refunded later still counts
             */
            readonly orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid on time; one that is paid late and accepted counts in orders_paid, too
             */
            readonly orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            readonly orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that were replaced, partly cancelled or exchanged; each adds 1 to `orders_placed` and `orders_cancelled`
             */
            readonly orders_replaced?: number;
            /**
             * Format: int64
             * @description exchanges and hand-overs of paid orders; each adds 1 to orders_placed and orders_paid
             */
            readonly orders_exchanged?: number;
            /**
             * Format: int64
             * @description people in the waiting line
             */
            readonly waiting?: number;
            /**
             * Format: date-time
             * @description with an API key: when the sale was last changed
             */
            readonly changed_at?: string;
            /** @description with an API key: the name of the API key that made that change, or `holdfastctl` and the user who ran it */
            readonly changed_by?: string;
        };
        SaleReopen: {
            /**
             * Format: date-time
             * @description the new closing time; default: unchanged
             */
            closes_at?: string | null;
        };
        SaleControlled: {
            /** @description the sale */
            id: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description its version after the request
             */
            version: number;
            /** @description its phase after the request */
            phase: string;
        };
        /** @description a change of the sale's own fields or, with `sku`, of one offer */
        SaleChange: {
            /**
             * Format: int64
             * @description the sequence number of the event
             */
            sequence: number;
            /**
             * Format: int64
             * @description the sale's version after the change
             */
            version: number;
            /**
             * Format: date-time
             * @description when the change was made
             */
            changed_at: string;
            /** @description the name of the API key, or `holdfastctl` and the user who ran it */
            by?: string;
            /** @description the SKU */
            sku?: components["schemas"]["Id"];
            /** @description the changed fields by name, each with `old` and `new`; null means no value */
            fields?: {
                [key: string]: {
                    old?: unknown;
                    new?: unknown;
                };
            };
            /**
             * Format: int64
             * @description the log index of the change
             */
            log_index?: number;
        };
        EligibilityPost: {
            /** @description the user */
            user_id?: components["schemas"]["UserName"];
            /**
             * Format: date-time
             * @description back ends only: the deadline for ordering
             */
            use_by?: string;
        };
        EligibilityGranted: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id: components["schemas"]["Id"];
            /**
             * @description the user is eligible
             * @constant
             */
            granted: true;
            /**
             * Format: date-time
             * @description the deadline for ordering; absent if there is none
             */
            use_by?: string;
        };
        EligibilitiesPost: {
            /** @description the users to invite */
            user_ids: components["schemas"]["UserName"][];
            /**
             * Format: date-time
             * @description the deadline for ordering
             */
            use_by?: string;
        };
        EligibilitiesGranted: {
            /** @description one item for each user, in the sequence of the request */
            results: {
                /** @description the user */
                user_id: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description 201: granted; 200: the user was eligible already; otherwise the status of `problem`
                 */
                status: number;
                /**
                 * Format: date-time
                 * @description the deadline for ordering; absent if there is none
                 */
                use_by?: string;
                /** @description the error, if the request was refused */
                problem?: components["schemas"]["Problem"];
            }[];
        };
        Eligibility: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id: components["schemas"]["Id"];
            /** @description whether the user is eligible */
            granted: boolean;
            /**
             * Format: date-time
             * @description when eligibility was granted
             */
            granted_at?: string;
            /**
             * Format: int64
             * @description the user's unpaid and paid orders in this sale
             */
            orders?: number;
            /**
             * Format: int64
             * @description the units in those orders
             */
            units?: number;
            /**
             * Format: date-time
             * @description the deadline for ordering; absent if there is none
             */
            use_by?: string;
        };
        /**
         * @description the order's status
         * @enum {string}
         */
        OrderStatus: "pending_payment" | "paid" | "cancelled" | "expired" | "refund_due" | "refunded";
        Extra: {
            /** @description the name that buyers see, such as Delivery: 1 to 47 bytes of UTF-8 */
            label: string;
            /**
             * Format: int64
             * @description the amount in minor units; a discount is negative
             */
            amount: number;
        };
        ExtraPut: {
            /** @description the name that buyers see, such as Delivery: 1 to 47 bytes of UTF-8 */
            label: string;
            /**
             * Format: int64
             * @description the amount in minor units; a discount is negative
             */
            amount: number;
        };
        OrderPost: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the buyer. It is required with an API key, and users can send only their own ID */
            user_id?: components["schemas"]["UserName"];
            /** @description the order lines, of which only a catalogue sale accepts more than 16; quantities of the same SKU are added up */
            lines: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description only in a catalogue sale (docs/reference/routes.md): the price of one unit, in minor units; not `null`
                 */
                unit_price?: number;
            }[];
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /**
             * @description with `line`, the user enters the waiting line if the SKU is sold out; only for orders with one order line; default: "refuse"
             * @enum {string}
             */
            if_sold_out?: "refuse" | "line";
            /**
             * Format: int64
             * @description the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED
             */
            amount_max?: number;
            /** @description delivery, tax, fees and discounts; back ends only, and not if `if_sold_out` is `line` */
            extras?: components["schemas"]["ExtraPut"][];
        };
        OrderPlaced: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id: components["schemas"]["Id"];
            status: components["schemas"]["OrderStatus"];
            /** @description the order lines */
            lines: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit, if the request stated it
                 */
                unit_price?: number;
            }[];
            /**
             * Format: int64
             * @description the total: goods_amount plus the extras
             */
            amount: number;
            /**
             * Format: int64
             * @description the sum of the order lines
             */
            goods_amount: number;
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the currency of the amounts */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description when the order was placed
             */
            created_at: string;
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by?: string;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
        };
        OrdersPost: {
            /** @description the orders to place */
            orders: {
                /** @description the order's idempotency key; sending it to `POST /v1/orders` finds the same order */
                key: string;
                /** @description the sale */
                sale_id: components["schemas"]["Id"];
                /** @description the order lines, of which only a catalogue sale accepts more than 16; quantities of the same SKU are added up */
                lines: {
                    /** @description the SKU */
                    sku: components["schemas"]["Id"];
                    /**
                     * Format: int64
                     * @description the number of units
                     */
                    quantity: number;
                    /**
                     * Format: int64
                     * @description only in a catalogue sale (docs/reference/routes.md): the price of one unit, in minor units; not `null`
                     */
                    unit_price?: number;
                }[];
                reference?: components["schemas"]["Reference"];
                /** @description a note from the shop or the buyer: one line of up to 120 bytes */
                note?: string;
                /**
                 * @description with `line`, the user enters the waiting line if the SKU is sold out; only for orders with one order line; default: "refuse"
                 * @enum {string}
                 */
                if_sold_out?: "refuse" | "line";
                /**
                 * Format: int64
                 * @description the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED
                 */
                amount_max?: number;
                /** @description delivery, tax, fees and discounts; back ends only, and not if `if_sold_out` is `line` */
                extras?: components["schemas"]["ExtraPut"][];
                /** @description the user */
                user_id: components["schemas"]["Id"];
            }[];
        };
        OrdersPlaced: {
            /** @description one item for each order, in the sequence of the request */
            results: {
                /** @description the order's idempotency key */
                key: string;
                /**
                 * Format: int64
                 * @description the status that POST /v1/orders would return
                 */
                status: number;
                /** @description the order, if it was placed */
                order?: components["schemas"]["OrderPlaced"];
                /** @description the error, if the request was refused */
                problem?: components["schemas"]["Problem"];
                /** @description true if this is the stored response for a known key */
                replayed?: boolean;
                /** @description the entry, if the user entered the waiting line (202) */
                entry?: components["schemas"]["Entry"];
            }[];
        };
        Order: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the order's version, which grows with each change; a replacement can start above 1
             */
            version: number;
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id: components["schemas"]["Id"];
            status: components["schemas"]["OrderStatus"];
            /** @description the order lines */
            lines: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit, in minor units
                 */
                unit_price: number;
                /**
                 * Format: int64
                 * @description the number of refunded or exchanged units
                 */
                refunded: number;
                /**
                 * Format: int64
                 * @description the units that the order's final refund wrote off, and that you can still restock; absent if there are none
                 */
                restockable?: number;
                /**
                 * Format: int64
                 * @description the shipped units among those that the order still holds; absent if there are none
                 */
                shipped?: number;
            }[];
            /**
             * Format: int64
             * @description the total: goods_amount plus the extras
             */
            amount: number;
            /**
             * Format: int64
             * @description the sum of the order lines
             */
            goods_amount: number;
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /**
             * Format: int64
             * @description the total of all refunds
             */
            refunded_amount: number;
            /** @description the currency of the amounts */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description when the order was placed
             */
            created_at: string;
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by?: string;
            /**
             * Format: date-time
             * @description when the order last changed
             */
            changed_at?: string;
            /**
             * Format: int64
             * @description the log index at which the order was placed
             */
            created_index?: number;
            /**
             * Format: int64
             * @description the log index of its last change
             */
            changed_index?: number;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /** @description true if the order came from the waiting line; absent otherwise */
            from_line?: boolean;
            /** @description true for an order of a rehearsal, which must not be shipped; absent otherwise */
            rehearsal?: boolean;
            /** @description the previous order, after a replacement, a partial cancellation or an exchange */
            replaces?: components["schemas"]["OrderId"];
            /** @description the next order, after a replacement, a partial cancellation or an exchange */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop or a replacement last changed the amounts of the extras; absent if neither has
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
            /**
             * Format: int64
             * @description the total of the refunds that were marked as goodwill, including failed ones; absent if there are none
             */
            goodwill_amount?: number;
            /**
             * Format: int64
             * @description identifies the strike that the order's expiry earned; absent if it earned none, or a payment has removed it
             */
            strike_id?: number;
        };
        /** @description An order as a `warehouse` key sees it, without the buyer, prices and texts. */
        WarehouseOrder: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the order's version, which grows with each change; a replacement can start above 1
             */
            version: number;
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            status: components["schemas"]["OrderStatus"];
            /** @description the order lines */
            lines: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the number of refunded or exchanged units
                 */
                refunded: number;
                /**
                 * Format: int64
                 * @description the shipped units among those that the order still holds; absent if there are none
                 */
                shipped?: number;
            }[];
            /**
             * Format: date-time
             * @description when the order was placed
             */
            created_at: string;
            /**
             * Format: date-time
             * @description when the order last changed
             */
            changed_at: string;
            /** @description true for an order of a rehearsal, which must not be shipped; absent otherwise */
            rehearsal?: boolean;
        };
        OrderChanged: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
        };
        OrderReplaced: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /** @description the old order, if `order_id` is a new one */
            replaces?: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the amount in minor units
             */
            amount?: number;
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by?: string;
        };
        OrderCancel: {
            /** @description cancel only these units; the rest becomes a new order */
            lines?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
        };
        OrderReplace: {
            /** @description the order lines, of which only a catalogue sale accepts more than 16; quantities of the same SKU are added up */
            lines: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description only in a catalogue sale (docs/reference/routes.md): the price of one unit, in minor units; not `null`
                 */
                unit_price?: number;
            }[];
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /**
             * Format: int64
             * @description the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED
             */
            amount_max?: number;
        };
        /** @description send `lines`, `user_id` or both */
        OrderExchange: {
            /** @description all units of the new order; default: the units of the old order */
            lines?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description only in a catalogue sale (docs/reference/routes.md): the price of one unit, in minor units; not `null`
                 */
                unit_price?: number;
            }[];
            /** @description the owner of the new order; default: the present one */
            user_id?: components["schemas"]["UserName"];
            /** @description accepts units that cost more than those of a paid order, without a charge; default: false */
            waive_difference?: boolean;
            /** @description `true` puts the units that a paid order gives back on sale again, and `false` writes them off. It is required for shipped units, and for a hand-over of fewer units than the order has. Otherwise it is `true` by default */
            restock?: boolean;
            /** @description `true` takes the shipped units of each order line first, and `false` the unshipped ones. It is required for a part of an order line that has both */
            shipped?: boolean;
            /** @description confirms that the order is correct although PostgreSQL has lost data since it was placed; send it only after the problem ORDER_OUTDATED; default: false */
            accept_outdated?: boolean;
        };
        /** @description the response describes the new order */
        OrderExchanged: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /** @description the old order */
            replaces: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the total of the new order; 0 if the old order was paid
             */
            amount: number;
            /** @description the currency of the amounts */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description if the old order was unpaid: its deadline
             */
            pay_by?: string;
            /** @description if the old order was paid: the order that has the payment */
            paid_with?: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description if the old order was paid: the difference to return to the buyer
             */
            refunded_now?: number;
            /** @description present if earlier refunds have lowered `refunded_now` */
            deduction?: components["schemas"]["Deduction"];
        };
        OrderRefund: {
            /** @description refunds these units at their price less their share of the discounts, up to the money that remains. The units no longer count as sold or against the user's limits */
            lines?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
            /**
             * Format: int64
             * @description refunds this much money, in minor units. With `lines`, it replaces their price. Without `lines`, it must not be 0, and the units stay sold. Refunding all remaining money also refunds the units, unless you set `goodwill`
             */
            amount?: number;
            /** @description `true` puts the refunded units back on sale, and `false` writes them off. It is required for backorders, and for unshipped units in a shop that records shipments. Otherwise it is `false` by default. With `amount`, `true` needs `lines` */
            restock?: boolean;
            /** @description `true` takes the shipped units of each order line first, and `false` the unshipped ones. It is required for a part of an order line that has both */
            shipped?: boolean;
            /** @description the refund pays for no units, so it does not affect a later return or exchange, as long as enough of the payment remains. It needs `amount`, and cannot have `lines`; default: false */
            goodwill?: boolean;
            /** @description confirms that an `amount` without `lines` is not a refund that the payment platform has reported already. It is required only if it could be one; default: false */
            additional?: boolean;
            /** @description confirms that the order is correct although PostgreSQL has lost data since it was placed; send it only after the problem ORDER_OUTDATED; default: false */
            accept_outdated?: boolean;
            /** @description why you make this change, as free text */
            reason?: string;
        };
        OrderRefunded: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description the amount of this refund
             */
            refunded_now?: number;
            /**
             * Format: int64
             * @description the total of all refunds of the order
             */
            refunded_amount?: number;
            /** @description present if earlier refunds have lowered `refunded_now` */
            deduction?: components["schemas"]["Deduction"];
        };
        OrderShip: {
            /** @description the units that leave the shelf; default: all that remain */
            lines?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
            /** @description records an earlier shipment, for which no webhook is sent; default: false */
            imported?: boolean;
            /** @description confirms that the order is correct although PostgreSQL has lost data since it was placed; send it only after the problem ORDER_OUTDATED; default: false */
            accept_outdated?: boolean;
        };
        OrderShipped: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: int64
             * @description the units of this shipment
             */
            shipped_now: number;
            /**
             * Format: int64
             * @description the units that the order has left to ship
             */
            remaining: number;
        };
        OrderUnship: {
            /** @description the units that did not leave after all; default: all shipped units */
            lines?: {
                /** @description the SKU */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units
                 */
                quantity: number;
            }[];
            /** @description confirms that the order is correct although PostgreSQL has lost data since it was placed; send it only after the problem ORDER_OUTDATED; default: false */
            accept_outdated?: boolean;
        };
        OrderUnshipped: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: int64
             * @description the units that count as on the shelf again
             */
            unshipped_now: number;
            /**
             * Format: int64
             * @description the units that the order has left to ship
             */
            remaining: number;
        };
        Deduction: {
            /**
             * Format: int64
             * @description how much less is refunded than was paid, in minor units
             */
            amount: number;
            /** @description `NO_MONEY_LEFT` if nothing remains of the payment, or `EARLIER_REFUND` if an exchange counts a refund without units against the old units */
            reason: string;
            /** @description an explanation for staff; its wording can change */
            detail: string;
        };
        /** @description send exactly one of the two fields */
        OrderExtend: {
            /**
             * Format: date-time
             * @description the new deadline
             */
            pay_by?: string;
            /**
             * Format: int64
             * @description milliseconds to add to the deadline; requires an `Idempotency-Key`, because a retry would otherwise add them twice
             */
            extend_ms?: number;
        };
        OrderExtended: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by: string;
        };
        OrderPatch: {
            /** @description `null` removes the value */
            reference?: components["schemas"]["Reference"] | null;
            /** @description `null` removes the value */
            note?: string | null;
            /** @description `null` removes the value */
            extras?: components["schemas"]["ExtraPut"][] | null;
            /** @description `null` removes the value */
            exchanges_closed?: boolean | null;
        };
        /** @description the response has the amounts and checkout_url if the request set extras */
        OrderPatched: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status?: components["schemas"]["OrderStatus"];
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /**
             * Format: int64
             * @description the total: goods_amount plus the extras
             */
            amount?: number;
            /**
             * Format: int64
             * @description the sum of the order lines
             */
            goods_amount?: number;
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /** @description the URL of your checkout (docs/guides/sale-page.md) for this order; absent if no checkout is configured, nothing is to be paid, or a payment is under way */
            checkout_url?: string;
            /** @description true if the request set it to true */
            exchanges_closed?: boolean;
        };
        OrderRequest: {
            /** @description the idempotency key of the request */
            key?: string;
            /**
             * @description the outcome of the request
             *
             *     - `pending`: The outcome is not known yet.
             *     - `placed`: The order was placed, and `order_id` identifies it.
             *     - `refused`: The order was refused with `problem`.
             *     - `not_placed`: Nothing happened. Send the order again.
             *     - `in_line`: The SKU was sold out, and the user entered the waiting line with `entry_id`.
             * @enum {string}
             */
            state: "pending" | "placed" | "refused" | "not_placed" | "in_line";
            /** @description the order */
            order_id?: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the amount in minor units
             */
            amount?: number;
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description the sum of the order lines
             */
            goods_amount?: number;
            /**
             * Format: date-time
             * @description when the order was placed
             */
            created_at?: string;
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by?: string;
            /** @description the user */
            user_id?: components["schemas"]["Id"];
            /** @description the order's current status */
            status?: components["schemas"]["OrderStatus"];
            /** @description the error, if the request was refused */
            problem?: components["schemas"]["Problem"];
            /**
             * Format: date-time
             * @description in the 202 response: the time by which the outcome is known
             */
            until?: string;
            /** @description the ID of the entry in the waiting line or draw */
            entry_id?: string;
        };
        /** @description The payment's fields can be at the top level or inside `data`. Unknown fields are ignored */
        PaymentEvent: {
            /** @description payment.succeeded: money was received; payment.refunded: some or all of it was refunded; payment.pending: it is under way; payment.failed: it will not arrive. Other types are ignored */
            type: string;
            /** @description the platform's ID of this payment; default: the event's webhook-id */
            payment_id?: string | number | null;
            /** @description the order */
            order_id?: components["schemas"]["OrderId"];
            /** @description the order's reference, as an alternative to order_id */
            reference?: string | null;
            /**
             * Format: int64
             * @description the amount in minor units
             */
            amount?: number;
            /** @description the ISO 4217 code, in upper or lower case */
            currency?: string;
            /**
             * Format: date-time
             * @description when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as on time even if it is reported late
             */
            paid_at?: string | number | null;
            /** @description for payment.succeeded: they replace the order's extras if they and the order lines add up to `amount`. Otherwise, they are ignored */
            extras?: components["schemas"]["ExtraPut"][] | null;
            /**
             * Format: int64
             * @description the order's version when the checkout began; if the order's extras have changed since then, or at all if this is absent, the payment's extras are ignored (docs/guides/totals.md)
             */
            order_version?: string | number | null;
            /**
             * Format: int64
             * @description for payment.refunded: the total refunded from this payment so far, in minor units
             */
            refunded_amount?: number;
            /**
             * Format: date-time
             * @description for payment.refunded: the time at which refunded_amount applied (RFC 3339 or Unix time in seconds); it lets a later event lower the total after a failed refund or a won dispute
             */
            as_of?: string | number | null;
            /** @description for payment.refunded: the reason, such as chargeback; up to 120 bytes are stored */
            reason?: string | null;
            /** @description an optional wrapper */
            data?: {
                /** @description the platform's ID of this payment; default: the event's webhook-id */
                payment_id?: string | number | null;
                /** @description the order */
                order_id?: components["schemas"]["OrderId"];
                /** @description the order's reference, as an alternative to order_id */
                reference?: string | null;
                /**
                 * Format: int64
                 * @description the amount in minor units
                 */
                amount?: number;
                /** @description the ISO 4217 code, in upper or lower case */
                currency?: string;
                /**
                 * Format: date-time
                 * @description when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as on time even if it is reported late
                 */
                paid_at?: string | number | null;
                /** @description for payment.succeeded: they replace the order's extras if they and the order lines add up to `amount`. Otherwise, they are ignored */
                extras?: components["schemas"]["ExtraPut"][] | null;
                /**
                 * Format: int64
                 * @description the order's version when the checkout began; if the order's extras have changed since then, or at all if this is absent, the payment's extras are ignored (docs/guides/totals.md)
                 */
                order_version?: string | number | null;
                /**
                 * Format: int64
                 * @description for payment.refunded: the total refunded from this payment so far, in minor units
                 */
                refunded_amount?: number;
                /**
                 * Format: date-time
                 * @description for payment.refunded: the time at which refunded_amount applied (RFC 3339 or Unix time in seconds); it lets a later event lower the total after a failed refund or a won dispute
                 */
                as_of?: string | number | null;
                /** @description for payment.refunded: the reason, such as chargeback; up to 120 bytes are stored */
                reason?: string | null;
            } & {
                [key: string]: unknown;
            };
        } & {
            [key: string]: unknown;
        };
        OrderPay: {
            /** @description the payment's ID at the payment platform */
            payment_id: string;
            /**
             * Format: int64
             * @description what the buyer paid
             */
            amount: number;
            /** @description the currency of the amounts */
            currency: components["schemas"]["Currency"];
            /** @description delivery, tax, fees and discounts; only the shop sets them */
            extras?: components["schemas"]["ExtraPut"][];
            /**
             * Format: int64
             * @description the order's version when the checkout began; if the order's extras have changed since then, or at all if this is absent, the payment's extras are ignored (docs/guides/totals.md)
             */
            order_version?: number;
            /**
             * Format: date-time
             * @description when the money was sent
             */
            paid_at?: string;
            /** @description accept a late payment even if the sale refunds late payments, or the units are the next sale's stock */
            accept_late?: boolean;
        };
        OrderPaid: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /** @description the payment's ID at the payment platform */
            payment_id: string;
            /**
             * Format: int64
             * @description what the buyer paid
             */
            amount: number;
            /** @description the currency of the amounts */
            currency: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description the order's units that the shelf cannot cover after the orders that were paid earlier
             */
            missing: number;
        };
        PaymentOutcome: {
            /**
             * @description the effect of the event
             *
             *     - `paid`: The order is paid.
             *     - `refund_due`: The payment came too late, and you must refund it.
             *     - `rejected`: The payment cannot pay this order. Refund it, or correct the report. If it has a `review_reason`, check it first.
             *     - `unmatched`: The event names no existing order. Refund the payment, or correct the report. If it has a `review_reason`, check it first.
             *     - `ignored`: Nothing changed, and `reason` says why.
             *     - `refunded`: A refund was recorded.
             *     - `pending`: A payment is under way.
             *     - `failed`: The payment that was under way has failed.
             * @enum {string}
             */
            outcome: "paid" | "refund_due" | "rejected" | "unmatched" | "ignored" | "refunded" | "pending" | "failed";
            /** @description why the event was rejected or ignored, such as `AMOUNT_MISMATCH` */
            reason?: string;
            /** @description an explanation for people */
            detail?: string;
            /** @description the order */
            order_id?: components["schemas"]["OrderId"];
            status?: components["schemas"]["OrderStatus"];
            /** @description the order that replaced this one; you can report the payment for it */
            replaced_by?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description for `pending` and `failed`: the order's current deadline
             */
            pay_by?: string;
            /**
             * Format: int64
             * @description for `paid`: the order's units that the shelf cannot cover after the orders that were paid earlier
             */
            missing?: number;
            /**
             * Format: int64
             * @description what the order costs, if the payment differs
             */
            order_amount?: number;
            /** @description the currency of `order_amount` */
            order_currency?: components["schemas"]["Currency"];
            /** @description the payment's ID at the payment platform */
            payment_id?: string;
            /**
             * @description after a refund: the state of a payment that must be refunded in full
             * @enum {string}
             */
            state?: "to_return" | "returned";
            /**
             * Format: int64
             * @description for a refund: the total refunded from the order or, if `state` is present, from the payment
             */
            refunded_amount?: number;
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description why you may not owe this money after all: ORDER_LOST, ORDER_DELETED, PAYMENT_UNKNOWN or REFUND_FAILED; do not refund such a payment automatically */
            review_reason?: string;
        };
        Payment: {
            /** @description the payment's ID at the payment platform */
            payment_id: string;
            /**
             * @description `to_return` until the payment is refunded
             * @enum {string}
             */
            state: "to_return" | "returned";
            /** @description `LATE` for a late payment, `NOT_FOUND` for an unmatched one, `REFUND_FAILED` for the money of a failed refund, or why it was rejected */
            reason?: string;
            /**
             * Format: int64
             * @description the amount in minor units
             */
            amount?: number;
            /** @description the currency of the amounts */
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description fields that could not be parsed, as the platform sent them; amount and currency are absent if they are among them */
            unreadable?: string;
            /** @description the order */
            order_id?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description when the payment was reported
             */
            received_at?: string;
            /**
             * Format: date-time
             * @description when the money was sent
             */
            paid_at?: string;
            /**
             * Format: int64
             * @description the part of `amount` that is already refunded, if any
             */
            refunded_amount?: number;
            /** @description why you may not owe this money after all: ORDER_LOST, ORDER_DELETED, PAYMENT_UNKNOWN or REFUND_FAILED; do not refund such a payment automatically */
            review_reason?: string;
        };
        OrderPayments: {
            /** @description the order */
            order_id: components["schemas"]["OrderId"];
            /** @description for an order that an exchange created: the order that has the payment */
            paid_with?: components["schemas"]["OrderId"];
            /** @description the payments reported for the order, oldest first */
            payments: {
                /** @description the payment's ID at the payment platform */
                payment_id: string;
                /**
                 * @description whether the payment paid the order, came too late or was rejected
                 * @enum {string}
                 */
                outcome: "paid" | "refund_due" | "rejected";
                /**
                 * Format: int64
                 * @description the amount in minor units
                 */
                amount?: number;
                /** @description the currency of the amounts */
                currency?: components["schemas"]["Currency"];
                /**
                 * Format: int64
                 * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
                 */
                currency_decimals?: number;
                /** @description why it was rejected */
                reason?: string;
                /**
                 * Format: date-time
                 * @description when the payment was reported
                 */
                received_at: string;
                /**
                 * Format: date-time
                 * @description when the money was sent
                 */
                paid_at?: string;
                /**
                 * Format: int64
                 * @description for a payment to refund: the amount refunded so far
                 */
                refunded_amount?: number;
                /**
                 * Format: date-time
                 * @description when it was marked as refunded
                 */
                returned_at?: string;
                /** @description who marked it as refunded */
                returned_by?: string;
            }[];
            /** @description the refunds of the order, oldest first */
            refunds: {
                /**
                 * Format: date-time
                 * @description when the refund was recorded
                 */
                refunded_at: string;
                /**
                 * Format: int64
                 * @description the refunded money, in minor units
                 */
                amount: number;
                /** @description the currency of the amounts */
                currency: components["schemas"]["Currency"];
                /**
                 * Format: int64
                 * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
                 */
                currency_decimals?: number;
                /** @description the reason that was given */
                reason?: string;
                /** @description the refunded units; empty if only money was refunded; negative if they count as sold again */
                lines: {
                    /** @description the SKU */
                    sku: components["schemas"]["Id"];
                    /**
                     * Format: int64
                     * @description the number of units
                     */
                    quantity: number;
                }[];
                /** @description whether the units went back on sale */
                restocked: boolean;
                /** @description true if the refund was marked as goodwill; absent otherwise */
                goodwill?: boolean;
                /** @description the name of an API key, `ctl` for `holdfastctl`, or `platform` for the payment platform */
                by?: string;
            }[];
        };
        LeasePost: {
            /** @description the name of the lease */
            name: components["schemas"]["Id"];
            /** @description who acquires it */
            owner: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the milliseconds until it expires
             */
            ttl_ms: number;
        };
        LeaseRenew: {
            /** @description the current owner */
            owner: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the token that was granted
             */
            fencing_token: number;
            /**
             * Format: int64
             * @description the milliseconds from now until the lease expires
             */
            ttl_ms: number;
        };
        Lease: {
            /** @description the name of the lease */
            name: components["schemas"]["Id"];
            /** @description who holds it */
            owner: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description a number that grows with each new owner; send it to renew or release the lease
             */
            fencing_token: number;
            /**
             * Format: date-time
             * @description when the lease expires
             */
            expires_at?: string;
        };
        /** @description fields that are not set are absent. URLs must start with `https://` or `http://` */
        PageContent: {
            /** @description the shop's name */
            shop?: string;
            /** @description the product description: plain text with line breaks */
            description?: string;
            /**
             * Format: uri
             * @description the product picture; its host must be listed in the gateway's `picture-hosts`
             */
            picture_url?: string;
            /** @description the picture's alternative text; a sale with its own picture does not inherit the default text */
            picture_text?: string;
            /**
             * Format: uri
             * @description a logo that replaces the shop's name; its host must be listed in `picture-hosts`
             */
            logo_url?: string;
            /** @description the colour of the button, such as `#7a1f5c` or `#fd0` */
            accent?: string;
            /**
             * Format: uri
             * @description the target of the logo and of the button shown after payment
             */
            home_url?: string;
            /**
             * Format: uri
             * @description the help link below the button
             */
            help_url?: string;
            /**
             * Format: uri
             * @description the link to the returns policy
             */
            returns_url?: string;
            /**
             * Format: uri
             * @description the link to the terms of sale
             */
            terms_url?: string;
            /**
             * Format: uri
             * @description the link to the privacy policy
             */
            privacy_url?: string;
            /**
             * Format: uri
             * @description the link to the legal notice
             */
            imprint_url?: string;
            /** @description a text next to the price, such as: VAT included, plus delivery */
            price_note?: string;
            /** @description the language for link previews and for browsers that request no supported one; default: `en` */
            language?: string;
            /**
             * @description with `index`, search engines may list the page, except for a rehearsal; default: `noindex`
             * @enum {string}
             */
            robots?: "index" | "noindex";
            /** @description with an API key: the fields that this sale overrides */
            own?: string[];
        };
        /** @description a JSON merge patch (RFC 7396): omitted fields are unchanged, and `null` resets an optional field to its default */
        PageContentPatch: {
            /** @description the shop's name */
            shop?: string | null;
            /** @description the product description: plain text with line breaks */
            description?: string | null;
            /**
             * Format: uri
             * @description the product picture; its host must be listed in the gateway's `picture-hosts`
             */
            picture_url?: string | null;
            /** @description the picture's alternative text; a sale with its own picture does not inherit the default text */
            picture_text?: string | null;
            /**
             * Format: uri
             * @description a logo that replaces the shop's name; its host must be listed in `picture-hosts`
             */
            logo_url?: string | null;
            /** @description the colour of the button, such as `#7a1f5c` or `#fd0` */
            accent?: string | null;
            /**
             * Format: uri
             * @description the target of the logo and of the button shown after payment
             */
            home_url?: string | null;
            /**
             * Format: uri
             * @description the help link below the button
             */
            help_url?: string | null;
            /**
             * Format: uri
             * @description the link to the returns policy
             */
            returns_url?: string | null;
            /**
             * Format: uri
             * @description the link to the terms of sale
             */
            terms_url?: string | null;
            /**
             * Format: uri
             * @description the link to the privacy policy
             */
            privacy_url?: string | null;
            /**
             * Format: uri
             * @description the link to the legal notice
             */
            imprint_url?: string | null;
            /** @description a text next to the price, such as: VAT included, plus delivery */
            price_note?: string | null;
            /** @description the language for link previews and for browsers that request no supported one; default: `en` */
            language?: string | null;
            /**
             * @description with `index`, search engines may list the page, except for a rehearsal; default: `noindex`
             * @enum {string|null}
             */
            robots?: "index" | "noindex" | null;
            /** @description with an API key: the fields that this sale overrides */
            readonly own?: string[];
        };
        Denial: {
            /** @description the user */
            user_id: components["schemas"]["Id"];
            /** @description true while the user is blocked */
            denied: boolean;
            /** @description why the user is blocked */
            reason?: string;
            /**
             * Format: int64
             * @description the user's expired orders in sales with `strikes_max`; it restarts at 0 when it reaches that limit
             */
            strikes?: number;
            /**
             * Format: date-time
             * @description the end of the denial; absent if it is permanent
             */
            until?: string;
        };
        DenialPut: {
            /** @description why you make this change, as free text */
            reason?: string;
            /**
             * Format: date-time
             * @description the end of the denial; default: permanent
             */
            until?: string;
            /** @description the user */
            readonly user_id?: components["schemas"]["UserName"];
            /** @description true while the user is blocked */
            readonly denied?: boolean;
            /**
             * Format: int64
             * @description the user's expired orders in sales with `strikes_max`; it restarts at 0 when it reaches that limit
             */
            readonly strikes?: number;
        };
        Buyer: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /**
             * @description the buyer's current situation in this sale
             *
             *     - `soon`: The buyer cannot do anything yet. In a draw, entries have closed and the buyer has none; any remaining units can be ordered from `until`.
             *     - `eligibility`: The sale requires eligibility, and the buyer can obtain it now.
             *     - `granted`: The buyer has eligibility, and the sale opens later.
             *     - `exhausted`: The buyer needs eligibility but cannot obtain it, for example because the limit is reached or only the shop grants it (`sale.eligibility_granted_by`). The sale will not open to everyone.
             *     - `waiting`: The buyer can order within a minute. At `until`, a page can switch to `open` without polling.
             *     - `open`: The buyer can order or, before a sale with a waiting line or draw opens, enter.
             *     - `line`: The buyer is in the waiting line. After a draw, the buyer has won and gets an order when the sale opens.
             *     - `draw`: The buyer has entered a draw that has not been made yet.
             *     - `not_drawn`: Others won all units. The buyer keeps a position behind them, and `entry` shows the chance of getting a unit.
             *     - `turn`: The buyer got `order` from the waiting line and must pay it.
             *     - `pending`: The buyer placed `order` directly and must pay it.
             *     - `paid`: `order` is paid and was not handed over.
             *     - `sold_out`: No unit is available, or the winners of the draw get all of them. Units of unpaid orders may return.
             *     - `expired`: The payment deadline has passed, or the payment came too late and will be refunded.
             *     - `denied`: The buyer is on the denylist.
             *     - `paused`: The sale is paused.
             *     - `closed`: The sale has ended.
             * @enum {string}
             */
            state: "soon" | "eligibility" | "granted" | "exhausted" | "waiting" | "open" | "line" | "draw" | "not_drawn" | "turn" | "pending" | "paid" | "sold_out" | "expired" | "denied" | "paused" | "closed";
            /**
             * Format: date-time
             * @description the cluster time at which `state` changes by itself, for a countdown; absent if unknown
             */
            until?: string;
            /**
             * Format: int64
             * @description milliseconds to wait before polling again
             */
            next_ms: number;
            /**
             * Format: date-time
             * @description the cluster time
             */
            time: string;
            /** @description true if the buyer can enter the waiting line or draw instead of ordering; absent otherwise, as after `draws_at` */
            can_enter?: boolean;
            /** @description a claim (docs/guides/token-claims.md) that the token needs for the next step, or null; absent for API keys */
            claim_needed?: string | null;
            /** @description present if a page with a user token can poll the public sale instead */
            watch?: {
                /** @description the buyer's `state` while the sale is not paused */
                state: string;
                /**
                 * Format: date-time
                 * @description when to ask again even if the sale has not changed
                 */
                until: string;
                /**
                 * Format: int64
                 * @description how long to wait after that time or a change, so that a crowd does not ask at once
                 */
                delay_ms: number;
            };
            /** @description the buyer's eligibility, if there is one */
            eligibility?: components["schemas"]["Eligibility"];
            /** @description the buyer's most relevant order, if there is one */
            order?: components["schemas"]["Order"];
            /** @description the newest other order that the buyer has paid and not exchanged. Tell the buyer about it before you ask for a second payment */
            paid_order_id?: string;
            /**
             * Format: date-time
             * @description when the newest rejected payment for the unpaid `order`, or for the order that it replaced, was received
             */
            payment_rejected_at?: string;
            /** @description the URL of your checkout (docs/guides/sale-page.md) for this order; absent if no checkout is configured, nothing is to be paid, or a payment is under way */
            checkout_url?: string;
            /** @description true if the buyer is on the denylist; absent otherwise */
            denied?: boolean;
            /**
             * Format: date-time
             * @description the end of the denial; absent if it is permanent
             */
            denied_until?: string;
            /** @description the sale */
            sale: components["schemas"]["Sale"];
            /** @description the buyer's entry in the waiting line or draw, if there is one */
            entry?: components["schemas"]["Entry"];
        };
        EntryPost: {
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the number of units, at most 1,000,000
             */
            quantity: number;
            /** @description the user; required with an API key */
            user_id?: components["schemas"]["UserName"];
        };
        Entry: {
            /** @description the ID of the entry in the waiting line or draw */
            entry_id?: string;
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the user */
            user_id: components["schemas"]["Id"];
            /**
             * @description the state of the entry
             *
             *     - `waiting`: The buyer is waiting for a turn.
             *     - `ordered`: The entry became the order in `order_id`.
             *     - `left`: The buyer left the waiting line or draw.
             *     - `over`: The entry will not get a turn.
             * @enum {string}
             */
            state: "waiting" | "ordered" | "left" | "over";
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the number of units
             */
            quantity: number;
            /**
             * Format: date-time
             * @description when the user entered
             */
            entered_at?: string;
            /** @description the sort key of a waiting entry; a lower one is served first */
            rank?: string;
            /**
             * Format: int64
             * @description entries with an earlier rank; absent before the draw
             */
            people_ahead?: number;
            /**
             * Format: int64
             * @description the units that those entries request
             */
            units_ahead?: number;
            /**
             * @description smaller requests behind this entry are served first if too few units are free
             * @constant
             */
            can_be_passed?: true;
            /**
             * Format: int64
             * @description units that the waiting line can still get: available, or in unpaid orders
             */
            units_left?: number;
            /**
             * @description likely: enough units are available; possible: enough may return from unpaid orders; unlikely: neither
             * @enum {string}
             */
            outlook?: "likely" | "possible" | "unlikely";
            /** @description the estimated wait; absent if no turn is expected */
            wait_ms?: {
                /**
                 * Format: int64
                 * @description the lower estimate
                 */
                from: number;
                /**
                 * Format: int64
                 * @description the upper estimate
                 */
                to: number;
            };
            /** @description the order created from this entry */
            order_id?: components["schemas"]["OrderId"];
        };
        Draw: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /**
             * @description the progress of the draw; you can make it once it is `sealed`
             * @enum {string}
             */
            state: "open" | "sealing" | "sealed" | "ranking" | "done";
            /**
             * Format: date-time
             * @description when entries close
             */
            draws_at: string;
            /** @description which public value ranks the entries */
            source: string;
            /**
             * Format: int64
             * @description the number of entries, once the list is sealed
             */
            entries?: number;
            /** @description SHA-256 of the list of entries */
            seal?: string;
            /** @description the public value, once the draw is made */
            value?: string;
        };
        DrawPost: {
            /** @description the public value */
            value: string;
        };
        DrawMade: {
            /** @description the sale */
            sale_id: components["schemas"]["Id"];
            /** @description the public value */
            value: string;
        };
        Cluster: {
            /** @description `healthy`, or what is wrong, as in `holdfastctl status` */
            status: string;
            /** @description false if nobody can order; the first item of `problems` is the reason */
            takes_orders: boolean;
            /** @description problems that need attention, and what to do */
            problems: string[];
            /** @description upcoming problems, such as a nearly reached limit, and what to do; `status` stays `healthy` */
            warnings?: string[];
            /** @description the usage of each cluster limit */
            limits?: {
                /** @description the name of the limit */
                name?: string;
                /**
                 * Format: int64
                 * @description how much is in use
                 */
                used?: number;
                /**
                 * Format: int64
                 * @description the limit
                 */
                max?: number;
            }[];
            /**
             * Format: int64
             * @description the node that leads; absent if there is no leader
             */
            leader_id?: number;
            /**
             * Format: date-time
             * @description the cluster time
             */
            time?: string;
            /**
             * Format: int64
             * @description the number of orders that the nodes have in memory
             */
            orders_in_memory?: number;
            /** @description the members of the cluster */
            nodes: {
                /**
                 * Format: int64
                 * @description the node's ID
                 */
                id: number;
                /**
                 * @description its role in Raft
                 * @enum {string}
                 */
                role: "leader" | "follower" | "candidate" | "voter" | "standby" | "spare";
                /** @description whether it responds to this gateway */
                answers: boolean;
                /** @description whether it reports that it is ready */
                ready?: boolean;
                /**
                 * Format: int64
                 * @description committed log entries that this node has not applied; without a leader, as far as this node knows
                 */
                entries_behind?: number;
                /**
                 * Format: int64
                 * @description the free space on its data disk
                 */
                disk_free_bytes?: number;
                /** @description whether that disk is nearly full */
                disk_low?: boolean;
                /**
                 * Format: int64
                 * @description how far its clock is ahead of the majority's
                 */
                clock_offset_ms?: number;
                /** @description its release */
                version?: string;
            }[];
            /** @description the progress of writing events to PostgreSQL */
            postgres: {
                /**
                 * @description none: the cluster has no PostgreSQL, or there is no leader to report it
                 * @enum {string}
                 */
                state: "none" | "configured" | "connected" | "not connected";
                /**
                 * Format: int64
                 * @description the events that are not stored yet
                 */
                events_pending: number;
                /**
                 * Format: int64
                 * @description the age of the oldest of them
                 */
                lag_ms: number;
                /** @description the PostgreSQL servers */
                servers: {
                    /** @description the server's name */
                    name: string;
                    /** @description whether the leader is connected to it */
                    connected: boolean;
                    /**
                     * Format: int64
                     * @description shards stored on this server
                     */
                    shards: number;
                }[];
            };
            /** @description this gateway's statistics for the last ten minutes: one value per step, oldest first */
            orders: {
                /**
                 * Format: int64
                 * @description the length of a step
                 */
                step_ms: number;
                /** @description orders that were placed */
                placed: number[];
                /** @description orders that were refused */
                refused: number[];
                /** @description the median response time, in microseconds */
                p50_us: number[];
                /** @description the 99th percentile of the response time, in microseconds */
                p99_us: number[];
                /** @description orders placed in the whole cluster */
                cluster_placed: number[];
                /** @description orders that got 429 or 503 */
                turned_away: number[];
                /** @description the leader at the end of each step; 0 if this gateway knew none */
                leader_id: number[];
                /**
                 * Format: date-time
                 * @description when the last step ended, by the cluster time
                 */
                until?: string;
            };
            /** @description the continuous backup */
            backup?: {
                /**
                 * @description incomplete: PostgreSQL is not dumped; unknown: no node can tell
                 * @enum {string}
                 */
                state: "ok" | "none" | "stale" | "unverified" | "incomplete" | "gap" | "unknown";
                /**
                 * Format: int64
                 * @description everything that was committed this long ago is in the backup; absent without a backup
                 */
                age_ms?: number;
                /**
                 * Format: date-time
                 * @description when the newest verified snapshot was saved
                 */
                verified_at?: string;
                /** @description what is wrong with the backup, and what to do; `status` stays `healthy` */
                warning?: string;
            };
        };
        Leader: {
            /**
             * Format: int64
             * @description the node that should become the leader
             */
            node_id: number;
        };
        Caller: {
            /** @description the name of the API key */
            name: string;
            /** @description its role */
            role: string;
            /** @description what the role allows on this listener, such as POST /v1/orders/{order}/refund */
            routes: string[];
        };
        Sink: {
            /** @description the name of the receiver */
            name: string;
            /**
             * @description how it receives events
             * @enum {string}
             */
            kind: "webhook" | "nats";
            /**
             * @description the state of delivery
             *
             *     - `delivering`: The receiver is getting its events.
             *     - `refusing`: It is getting events, but has refused some.
             *     - `behind`: It has undelivered events that are older than 30 seconds.
             *     - `away`: It is unavailable, and `reason` says why.
             *     - `disabled`: It gets nothing until you run `holdfastctl webhook enable`.
             * @enum {string}
             */
            state: "delivering" | "refusing" | "behind" | "away" | "disabled";
            /** @description why it is disabled or away, or its last refusal */
            reason?: string;
            /**
             * Format: int64
             * @description how long it has been unavailable
             */
            away_ms?: number;
            /**
             * Format: int64
             * @description approximate number of unsent events
             */
            events_pending: number;
            /**
             * Format: int64
             * @description age of the oldest event that was not sent
             */
            lag_ms: number;
            /**
             * Format: int64
             * @description refused events that will be retried
             */
            events_refused: number;
            /**
             * Format: int64
             * @description events waiting behind a refused event of the same order
             */
            events_waiting: number;
            /**
             * Format: int64
             * @description events whose automatic retries have ended; an administrator must retry or skip them
             */
            events_dead: number;
            /** @description whether the webhook has the name and the path of the checkout service; false does not rule out the service behind a proxy */
            checkout_service: boolean;
        };
        Version: {
            /** @description the name of the program */
            program: string;
            /** @description its release */
            version: string;
            /** @description the version of the API */
            api: string;
            /** @description the source commit; ends with +changes if the sources were modified */
            commit: string;
        };
        Time: {
            /**
             * Format: date-time
             * @description the cluster time
             */
            time: string;
        };
        OpenApi: Record<string, never>;
        /** @description the order immediately after the event */
        OrderEventFields: {
            /** @description the order's id */
            order: components["schemas"]["OrderId"];
            /** @description the order's status */
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: int64
             * @description a number that increases with each change of the order
             */
            version: number;
            /** @description the sale */
            sale: components["schemas"]["Id"];
            /** @description the buyer */
            user: components["schemas"]["Id"];
            /** @description true for an order of a rehearsal, which must not be shipped; absent otherwise */
            rehearsal?: boolean;
            /** @description the order lines */
            lines: {
                /** @description the SKU that was ordered */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units ordered
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit
                 */
                unit_price: number;
            }[];
            /**
             * Format: int64
             * @description the total, with extras
             */
            amount: number;
            /** @description the currency code */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by: string;
            /**
             * Format: int64
             * @description the sum of the order lines; absent if there are no extras
             */
            goods_amount?: number;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /** @description true if the order came from the waiting line; absent otherwise */
            from_line?: boolean;
            /** @description the previous order, after a replacement, a partial cancellation or an exchange */
            replaces?: components["schemas"]["OrderId"];
            /** @description the next order, after a replacement, a partial cancellation or an exchange */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop or a replacement last changed the amounts of the extras; absent if neither has
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
            /**
             * Format: int64
             * @description the total of the refunds that were marked as goodwill, including failed ones; absent if there are none
             */
            goodwill_amount?: number;
            /**
             * Format: int64
             * @description identifies the strike that the order's expiry earned; absent if it earned none, or a payment has removed it
             */
            strike_id?: number;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description the order immediately after the event, and what was given back */
        RefundEventFields: {
            /** @description the order's id */
            order: components["schemas"]["OrderId"];
            /** @description the order's status */
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: int64
             * @description a number that increases with each change of the order
             */
            version: number;
            /** @description the sale */
            sale: components["schemas"]["Id"];
            /** @description the buyer */
            user: components["schemas"]["Id"];
            /** @description true for an order of a rehearsal, which must not be shipped; absent otherwise */
            rehearsal?: boolean;
            /** @description the order lines */
            lines: {
                /** @description the SKU that was ordered */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units ordered
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit
                 */
                unit_price: number;
                /**
                 * Format: int64
                 * @description the units that this event gives back; negative if they count as sold again
                 */
                refunded_now: number;
                /**
                 * Format: int64
                 * @description the units given back so far
                 */
                refunded: number;
            }[];
            /**
             * Format: int64
             * @description the total, with extras
             */
            amount: number;
            /** @description the currency code */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by: string;
            /**
             * Format: int64
             * @description the sum of the order lines; absent if there are no extras
             */
            goods_amount?: number;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /** @description true if the order came from the waiting line; absent otherwise */
            from_line?: boolean;
            /** @description the previous order, after a replacement, a partial cancellation or an exchange */
            replaces?: components["schemas"]["OrderId"];
            /** @description the next order, after a replacement, a partial cancellation or an exchange */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop or a replacement last changed the amounts of the extras; absent if neither has
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
            /**
             * Format: int64
             * @description the total of the refunds that were marked as goodwill, including failed ones; absent if there are none
             */
            goodwill_amount?: number;
            /**
             * Format: int64
             * @description identifies the strike that the order's expiry earned; absent if it earned none, or a payment has removed it
             */
            strike_id?: number;
            /**
             * Format: int64
             * @description the amount of this refund; negative after a withdrawn refund or a won dispute
             */
            refunded_now: number;
            /**
             * Format: int64
             * @description the total of all refunds of the order
             */
            refunded_amount: number;
            /** @description whether the units went back on sale */
            restocked: boolean;
            /** @description true if the refund was marked as goodwill; absent otherwise */
            goodwill?: boolean;
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
            /** @description the reason given */
            reason?: string;
            /** @description for a refund: the id of the order's payment; absent if the order has none of its own. The field is added by an `UPDATE` of the outbox row, so logical replication that publishes only inserts does not see it */
            payment?: string;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description the order immediately after the event, and its shipped units */
        ShipmentEventFields: {
            /** @description the order's id */
            order: components["schemas"]["OrderId"];
            /** @description the order's status */
            status: components["schemas"]["OrderStatus"];
            /**
             * Format: int64
             * @description a number that increases with each change of the order
             */
            version: number;
            /** @description the sale */
            sale: components["schemas"]["Id"];
            /** @description the buyer */
            user: components["schemas"]["Id"];
            /** @description true for an order of a rehearsal, which must not be shipped; absent otherwise */
            rehearsal?: boolean;
            /** @description the order lines */
            lines: {
                /** @description the SKU that was ordered */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units ordered
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit
                 */
                unit_price: number;
                /**
                 * Format: int64
                 * @description the change in the shipped units; negative if they no longer count as shipped
                 */
                shipped_now: number;
                /**
                 * Format: int64
                 * @description the shipped units that the order holds now
                 */
                shipped: number;
            }[];
            /**
             * Format: int64
             * @description the total, with extras
             */
            amount: number;
            /** @description the currency code */
            currency: components["schemas"]["Currency"];
            /**
             * Format: date-time
             * @description the payment deadline
             */
            pay_by: string;
            /**
             * Format: int64
             * @description the sum of the order lines; absent if there are no extras
             */
            goods_amount?: number;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /** @description true if the order came from the waiting line; absent otherwise */
            from_line?: boolean;
            /** @description the previous order, after a replacement, a partial cancellation or an exchange */
            replaces?: components["schemas"]["OrderId"];
            /** @description the next order, after a replacement, a partial cancellation or an exchange */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description delivery, tax, fees and discounts; absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop or a replacement last changed the amounts of the extras; absent if neither has
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
            /**
             * Format: int64
             * @description the total of the refunds that were marked as goodwill, including failed ones; absent if there are none
             */
            goodwill_amount?: number;
            /**
             * Format: int64
             * @description identifies the strike that the order's expiry earned; absent if it earned none, or a payment has removed it
             */
            strike_id?: number;
            /** @description `ship` or `unship` */
            shipment_cause: string;
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description a payment that must be refunded */
        ReturnEventFields: {
            /** @description the payment's id */
            payment: string;
            /**
             * Format: int64
             * @description the payment's amount
             */
            paid_amount: number;
            /** @description the payment's currency */
            paid_currency: string;
            /**
             * Format: date-time
             * @description when the buyer paid, if the platform reported it
             */
            paid_at?: string;
            /** @description the original text of fields that could not be parsed */
            unreadable?: string;
            /** @description the order that the platform named, if any */
            order?: components["schemas"]["OrderId"];
            /** @description why the payment has to be returned: LATE, REFUND_FAILED or a refusal code */
            reason: string;
            /** @description why you may not owe this money after all: ORDER_LOST, ORDER_DELETED, PAYMENT_UNKNOWN or REFUND_FAILED; do not refund such a payment automatically */
            review_reason?: string;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description the eligibility of a user in a sale */
        EligibilityEventFields: {
            /** @description the sale */
            sale: components["schemas"]["Id"];
            /** @description the buyer */
            user: components["schemas"]["Id"];
            /** @description true in a rehearsal, whose orders must not be shipped; absent otherwise */
            rehearsal?: boolean;
            /** @description whether the user now has it */
            granted: boolean;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description the stock immediately after the event */
        StockEventFields: {
            /** @description the SKU */
            sku: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description units that can be ordered
             */
            available: number;
            /**
             * Format: int64
             * @description units in unpaid orders
             */
            reserved: number;
            /**
             * Format: int64
             * @description units in paid orders
             */
            sold: number;
            /**
             * Format: int64
             * @description units received: available + reserved + sold - missing
             */
            received: number;
            /**
             * Format: int64
             * @description the written-off units that are still reserved or sold
             */
            missing: number;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description An order was placed. With `from_line`, the buyer's turn has come */
        OrderPlacedEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.placed";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.placed";
        };
        /** @description The order was paid. A free order has no payment */
        OrderPaidEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.paid";
            /** @description the payment's id */
            payment?: string;
            /**
             * Format: int64
             * @description the payment's amount
             */
            paid_amount?: number;
            /** @description the payment's currency */
            paid_currency?: string;
            /**
             * Format: date-time
             * @description when the buyer paid, if the platform reported it
             */
            paid_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.paid";
        };
        /** @description The order was cancelled */
        OrderCancelledEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.cancelled";
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.cancelled";
        };
        /** @description The order was not paid in time */
        OrderExpiredEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.expired";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.expired";
        };
        /** @description A payment came too late and must be refunded */
        OrderRefundDueEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.refund_due";
            /** @description the payment's id */
            payment: string;
            /**
             * Format: int64
             * @description the payment's amount
             */
            paid_amount: number;
            /** @description the payment's currency */
            paid_currency: string;
            /**
             * Format: date-time
             * @description when the buyer paid, if the platform reported it
             */
            paid_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.refund_due";
        };
        /** @description The order was refunded in full */
        OrderRefundedEvent: components["schemas"]["RefundEventFields"] & {
            /** @enum {string} */
            type: "order.refunded";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.refunded";
        };
        /** @description Part of the order was refunded, or a refund was reversed. The order is then `paid` or `refund_due` */
        OrderPartiallyRefundedEvent: components["schemas"]["RefundEventFields"] & {
            /** @enum {string} */
            type: "order.partially_refunded";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.partially_refunded";
        };
        /** @description `pay_by`, `reference`, `note`, `extras`, `payment_pending`, `exchanges_closed`, `strike_id` or `replaced_by` changed, or a refund or an exchange changed the shipped units. A shipment sets `exchanges_closed` without this event. The status stays. Refunded units and amounts are absent, so keep those of earlier events */
        OrderUpdatedEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.updated";
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
            /** @description `refund` or `exchange` if the shipped units changed; absent otherwise */
            shipment_cause?: string;
            /** @description the order lines; they have the shipped units only with `shipment_cause` */
            lines: {
                /** @description the SKU that was ordered */
                sku: components["schemas"]["Id"];
                /**
                 * Format: int64
                 * @description the number of units ordered
                 */
                quantity: number;
                /**
                 * Format: int64
                 * @description the price of one unit
                 */
                unit_price: number;
                /**
                 * Format: int64
                 * @description the change in the shipped units; negative if they no longer count as shipped
                 */
                shipped_now?: number;
                /**
                 * Format: int64
                 * @description the shipped units that the order holds now
                 */
                shipped?: number;
            }[];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.updated";
        };
        /** @description Units of a paid order were shipped */
        OrderShippedEvent: components["schemas"]["ShipmentEventFields"] & {
            /** @enum {string} */
            type: "order.shipped";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.shipped";
        };
        /** @description A shipment was corrected, so its units are on the shelf again */
        OrderUnshippedEvent: components["schemas"]["ShipmentEventFields"] & {
            /** @enum {string} */
            type: "order.unshipped";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.unshipped";
        };
        /** @description A paid order gave back all its units, but no money, in an exchange or a hand-over. It stays `paid`, and `replaced_by` is the new order */
        OrderExchangedEvent: components["schemas"]["RefundEventFields"] & {
            /** @enum {string} */
            type: "order.exchanged";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.exchanged";
        };
        /** @description An exchange created this order, which is already paid. It gets neither `order.placed` nor `order.paid` */
        OrderExchangePlacedEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.exchange_placed";
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.exchange_placed";
        };
        /** @description A payment could not pay its order */
        PaymentRejectedEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "payment.rejected";
            /** @description the payment's id */
            payment: string;
            /**
             * Format: int64
             * @description the payment's amount
             */
            paid_amount: number;
            /** @description the payment's currency */
            paid_currency: string;
            /**
             * Format: date-time
             * @description when the buyer paid, if the platform reported it
             */
            paid_at?: string;
            /** @description the original text of fields that could not be parsed */
            unreadable?: string;
            /** @description the refusal code */
            reason?: string;
            /** @description why you may not owe this money after all: ORDER_LOST, ORDER_DELETED, PAYMENT_UNKNOWN or REFUND_FAILED; do not refund such a payment automatically */
            review_reason?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "payment.rejected";
        };
        /** @description A payment matched no order */
        PaymentUnmatchedEvent: components["schemas"]["ReturnEventFields"] & {
            /** @enum {string} */
            type: "payment.unmatched";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "payment.unmatched";
        };
        /** @description A payment to refund was returned in full. If that took one step, `refunded_*` is absent */
        PaymentReturnedEvent: components["schemas"]["ReturnEventFields"] & {
            /** @enum {string} */
            type: "payment.returned";
            /**
             * Format: int64
             * @description the sequence of the event that recorded the payment
             */
            reported: number;
            /**
             * Format: int64
             * @description the amount that this event returns; negative if a refund was reversed
             */
            refunded_now?: number;
            /**
             * Format: int64
             * @description the amount returned so far
             */
            refunded_amount?: number;
            /** @description who returned the payment */
            returned_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "payment.returned";
        };
        /** @description Part of a payment to refund was returned, or its refund was reversed */
        PaymentPartiallyReturnedEvent: components["schemas"]["ReturnEventFields"] & {
            /** @enum {string} */
            type: "payment.partially_returned";
            /**
             * Format: int64
             * @description the sequence of the event that recorded the payment
             */
            reported: number;
            /**
             * Format: int64
             * @description the amount that this event returns; negative if a refund was reversed
             */
            refunded_now: number;
            /**
             * Format: int64
             * @description the amount returned so far
             */
            refunded_amount: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "payment.partially_returned";
        };
        /** @description A user gained an eligibility */
        EligibilityGrantedEvent: components["schemas"]["EligibilityEventFields"] & {
            /** @enum {string} */
            type: "eligibility.granted";
            /**
             * Format: date-time
             * @description the deadline for ordering; absent if there is none
             */
            use_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "eligibility.granted";
        };
        /** @description A user lost an eligibility */
        EligibilityRevokedEvent: components["schemas"]["EligibilityEventFields"] & {
            /** @enum {string} */
            type: "eligibility.revoked";
            /** @description true if it expired unused; absent otherwise */
            lapsed?: boolean;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "eligibility.revoked";
        };
        /** @description A row was added to the stock ledger */
        StockChangedEvent: components["schemas"]["StockEventFields"] & {
            /** @enum {string} */
            type: "stock.changed";
            /**
             * @description what caused the change
             * @enum {string}
             */
            kind: "adjustment" | "count" | "write_off" | "refund";
            /**
             * Format: int64
             * @description the change in `received`
             */
            change: number;
            /** @description who made the change */
            by: string;
            /** @description the reason given */
            reason: string;
            /** @description the order, for the kind `refund` */
            order?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "stock.changed";
        };
        /** @description A SKU sold out */
        StockSoldOutEvent: components["schemas"]["StockEventFields"] & {
            /** @enum {string} */
            type: "stock.sold_out";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "stock.sold_out";
        };
        /** @description A sold-out SKU has had available units again for ten seconds */
        StockAvailableEvent: components["schemas"]["StockEventFields"] & {
            /** @enum {string} */
            type: "stock.available";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "stock.available";
        };
        /** @description A SKU's available units fell to its low-stock threshold or below */
        StockLowEvent: components["schemas"]["StockEventFields"] & {
            /** @enum {string} */
            type: "stock.low";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "stock.low";
        };
        /** @description A sale or one of its offers changed */
        SaleChangedEvent: {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "sale.changed";
            /** @description the sale */
            sale: components["schemas"]["Id"];
            /**
             * Format: int64
             * @description the sale's version after the change
             */
            version: number;
            /** @description the SKU whose offer changed; absent if the sale itself changed */
            sku?: components["schemas"]["Id"];
            /** @description the `old` and `new` value of each changed field; null means no value */
            fields: {
                [key: string]: {
                    old?: unknown;
                    new?: unknown;
                };
            };
            /** @description who made the change */
            by: string;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
            /**
             * Format: int64
             * @description the position in the cluster's log; order events by this field, then by `sequence`
             */
            log_index: number;
            /**
             * Format: int64
             * @description the number of the event; it has no gaps, so a restore reuses the numbers of lost events
             */
            sequence: number;
        };
        /** @description Sent by `holdfastctl webhook test` */
        TestEvent: {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "test";
            /** @description always true */
            test: boolean;
            /**
             * Format: date-time
             * @description the time of the event
             */
            occurred_at: string;
        };
        /** @description The body of a webhook. Later releases may add types and fields: ignore those that you do not know. */
        WebhookEvent: components["schemas"]["OrderPlacedEvent"] | components["schemas"]["OrderPaidEvent"] | components["schemas"]["OrderCancelledEvent"] | components["schemas"]["OrderExpiredEvent"] | components["schemas"]["OrderRefundDueEvent"] | components["schemas"]["OrderRefundedEvent"] | components["schemas"]["OrderPartiallyRefundedEvent"] | components["schemas"]["OrderUpdatedEvent"] | components["schemas"]["OrderShippedEvent"] | components["schemas"]["OrderUnshippedEvent"] | components["schemas"]["OrderExchangedEvent"] | components["schemas"]["OrderExchangePlacedEvent"] | components["schemas"]["PaymentRejectedEvent"] | components["schemas"]["PaymentUnmatchedEvent"] | components["schemas"]["PaymentReturnedEvent"] | components["schemas"]["PaymentPartiallyReturnedEvent"] | components["schemas"]["EligibilityGrantedEvent"] | components["schemas"]["EligibilityRevokedEvent"] | components["schemas"]["StockChangedEvent"] | components["schemas"]["StockSoldOutEvent"] | components["schemas"]["StockAvailableEvent"] | components["schemas"]["StockLowEvent"] | components["schemas"]["SaleChangedEvent"] | components["schemas"]["TestEvent"];
        /** @description RFC 9457. Each `code` has its own schema; see docs/reference/problems.md. Later releases may add codes: handle those according to `status`. */
        Problem: {
            type: string;
            title: string;
            /** Format: int64 */
            status: number;
            code: string;
            detail?: string;
            field?: string;
            /** Format: int64 */
            retry_after_ms?: number;
            /**
             * @description the gateway refused a first try without looking up the Idempotency-Key; use the same key for the next attempt
             * @constant
             */
            retry_same_key?: true;
        };
        /** @description The request is not valid */
        ProblemInvalidRequest: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/invalid-request";
            /** @constant */
            status?: 400;
            /** @constant */
            code?: "INVALID_REQUEST";
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INVALID_REQUEST";
        };
        /** @description An Idempotency-Key is required */
        ProblemIdempotencyKeyMissing: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/idempotency-key-missing";
            /** @constant */
            status?: 400;
            /** @constant */
            code?: "IDEMPOTENCY_KEY_MISSING";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "IDEMPOTENCY_KEY_MISSING";
        };
        /** @description The caller must be authenticated */
        ProblemUnauthenticated: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/unauthenticated";
            /** @constant */
            status?: 401;
            /** @constant */
            code?: "UNAUTHENTICATED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "UNAUTHENTICATED";
        };
        /** @description The signature does not match */
        ProblemInvalidSignature: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/invalid-signature";
            /** @constant */
            status?: 401;
            /** @constant */
            code?: "INVALID_SIGNATURE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INVALID_SIGNATURE";
        };
        /** @description The signed timestamp is too far from the current time */
        ProblemStaleTimestamp: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/stale-timestamp";
            /** @constant */
            status?: 401;
            /** @constant */
            code?: "STALE_TIMESTAMP";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "STALE_TIMESTAMP";
        };
        /** @description The caller does not have permission */
        ProblemForbidden: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/forbidden";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "FORBIDDEN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "FORBIDDEN";
        };
        /** @description The resource was not found */
        ProblemNotFound: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-found";
            /** @constant */
            status?: 404;
            /** @constant */
            code?: "NOT_FOUND";
            /** @description the kind of the missing resource, such as `sku`, `sale`, `order`, `lease`, `user`, `eligibility`, `payment` or `order_request` */
            subject?: string;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
            /** @description when you confirm a payment (docs/reference/routes.md): `to_return`, `returned` or `not_recorded` */
            payment_state?: string;
            /** @description when you confirm a payment: why it may have paid the order; do not refund it automatically */
            review_reason?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_FOUND";
        };
        /** @description This resource does not support the method */
        ProblemMethodNotAllowed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/method-not-allowed";
            /** @constant */
            status?: 405;
            /** @constant */
            code?: "METHOD_NOT_ALLOWED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "METHOD_NOT_ALLOWED";
        };
        /** @description None of the accepted media types is available */
        ProblemNotAcceptable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-acceptable";
            /** @constant */
            status?: 406;
            /** @constant */
            code?: "NOT_ACCEPTABLE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_ACCEPTABLE";
        };
        /** @description The request did not arrive in time */
        ProblemRequestTimeout: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/request-timeout";
            /** @constant */
            status?: 408;
            /** @constant */
            code?: "REQUEST_TIMEOUT";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "REQUEST_TIMEOUT";
        };
        /** @description The body is too large */
        ProblemContentTooLarge: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/content-too-large";
            /** @constant */
            status?: 413;
            /** @constant */
            code?: "CONTENT_TOO_LARGE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "CONTENT_TOO_LARGE";
        };
        /** @description The request target is too long */
        ProblemUriTooLong: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/uri-too-long";
            /** @constant */
            status?: 414;
            /** @constant */
            code?: "URI_TOO_LONG";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "URI_TOO_LONG";
        };
        /** @description The body's media type is not supported */
        ProblemUnsupportedMediaType: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/unsupported-media-type";
            /** @constant */
            status?: 415;
            /** @constant */
            code?: "UNSUPPORTED_MEDIA_TYPE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "UNSUPPORTED_MEDIA_TYPE";
        };
        /** @description The Expect header's value is not supported */
        ProblemExpectationFailed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/expectation-failed";
            /** @constant */
            status?: 417;
            /** @constant */
            code?: "EXPECTATION_FAILED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "EXPECTATION_FAILED";
        };
        /** @description The request needs If-Match or If-None-Match */
        ProblemVersionRequired: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/version-required";
            /** @constant */
            status?: 428;
            /** @constant */
            code?: "VERSION_REQUIRED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "VERSION_REQUIRED";
        };
        /** @description The request headers are too large */
        ProblemHeadersTooLarge: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/headers-too-large";
            /** @constant */
            status?: 431;
            /** @constant */
            code?: "HEADERS_TOO_LARGE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "HEADERS_TOO_LARGE";
        };
        /** @description No route supports this method */
        ProblemMethodUnknown: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/method-unknown";
            /** @constant */
            status?: 501;
            /** @constant */
            code?: "METHOD_UNKNOWN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "METHOD_UNKNOWN";
        };
        /** @description This version of HTTP is not supported */
        ProblemVersionNotSupported: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/version-not-supported";
            /** @constant */
            status?: 505;
            /** @constant */
            code?: "VERSION_NOT_SUPPORTED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "VERSION_NOT_SUPPORTED";
        };
        /** @description The key was used for another request */
        ProblemIdempotencyKeyReused: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/idempotency-key-reused";
            /** @constant */
            status?: 422;
            /** @constant */
            code?: "IDEMPOTENCY_KEY_REUSED";
            /** @description when you confirm a payment (docs/reference/routes.md): `to_return`, `returned` or `not_recorded` */
            payment_state?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "IDEMPOTENCY_KEY_REUSED";
        };
        /** @description The resource does not have the expected version */
        ProblemStaleVersion: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/stale-version";
            /** @constant */
            status?: 412;
            /** @constant */
            code?: "STALE_VERSION";
            /**
             * Format: int64
             * @description the current version, if it was checked
             */
            version?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "STALE_VERSION";
        };
        /** @description The sale has ended */
        ProblemSaleClosed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sale-closed";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SALE_CLOSED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SALE_CLOSED";
        };
        /** @description The sale is paused */
        ProblemSalePaused: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sale-paused";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SALE_PAUSED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SALE_PAUSED";
        };
        /** @description The sale has not opened yet */
        ProblemSaleNotOpen: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sale-not-open";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SALE_NOT_OPEN";
            /**
             * Format: date-time
             * @description when the sale or its eligibility window opens
             */
            opens_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SALE_NOT_OPEN";
        };
        /** @description The eligibility window has closed */
        ProblemEligibilityClosed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/eligibility-closed";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ELIGIBILITY_CLOSED";
            /**
             * Format: date-time
             * @description the start of the window
             */
            eligibility_opens_at?: string;
            /**
             * Format: date-time
             * @description the end of the window
             */
            eligibility_closes_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ELIGIBILITY_CLOSED";
        };
        /** @description The order cannot be extended */
        ProblemOrderNotExtendable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-extendable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_EXTENDABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description for an unpaid order: the current deadline
             */
            pay_by?: string;
            /**
             * Format: date-time
             * @description for an unpaid order: the latest possible deadline
             */
            latest_pay_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_EXTENDABLE";
        };
        /** @description The cancellation exceeds the units of the order */
        ProblemCancelTooLarge: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/cancel-too-large";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "CANCEL_TOO_LARGE";
            /**
             * Format: int64
             * @description the units of that SKU that the order still has
             */
            quantity?: number;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "CANCEL_TOO_LARGE";
        };
        /** @description Only rehearsals can be cleared */
        ProblemNotARehearsal: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-a-rehearsal";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "NOT_A_REHEARSAL";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_A_REHEARSAL";
        };
        /** @description The sale has orders, eligibilities or entries */
        ProblemSaleInUse: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sale-in-use";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SALE_IN_USE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SALE_IN_USE";
        };
        /** @description The user already has a different entry */
        ProblemInLine: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/in-line";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "IN_LINE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "IN_LINE";
        };
        /** @description The draw no longer accepts entries */
        ProblemLineClosed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/line-closed";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "LINE_CLOSED";
            /**
             * Format: date-time
             * @description when entries closed
             */
            draws_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "LINE_CLOSED";
        };
        /** @description The draw has not reached this stage yet */
        ProblemNotDrawn: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-drawn";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "NOT_DRAWN";
            /**
             * Format: date-time
             * @description when entries close
             */
            draws_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_DRAWN";
        };
        /** @description The draw was made with another value */
        ProblemDrawn: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/drawn";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "DRAWN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "DRAWN";
        };
        /** @description The draw's list of entries is no longer available */
        ProblemDrawListGone: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/draw-list-gone";
            /** @constant */
            status?: 410;
            /** @constant */
            code?: "DRAW_LIST_GONE";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "DRAW_LIST_GONE";
        };
        /** @description The user is on the denylist */
        ProblemDenylisted: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/denylisted";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "DENYLISTED";
            /**
             * Format: date-time
             * @description the end of the denial; absent if it is permanent
             */
            until?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "DENYLISTED";
        };
        /** @description The quantity exceeds the limit per order */
        ProblemQuantityLimit: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/quantity-limit";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "QUANTITY_LIMIT";
            /**
             * Format: int64
             * @description the maximum number of units
             */
            limit?: number;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "QUANTITY_LIMIT";
        };
        /** @description This user has no eligibility in this sale */
        ProblemNotEligible: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-eligible";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "NOT_ELIGIBLE";
            /** @description who grants eligibility: "users" request their own, or only the "shop" grants it */
            eligibility_granted_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_ELIGIBLE";
        };
        /** @description The user token lacks a required claim */
        ProblemClaimRequired: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/claim-required";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "CLAIM_REQUIRED";
            /** @description the name of the claim */
            claim?: string;
            /**
             * Format: int64
             * @description the maximum age of the claim, if it has one
             */
            max_age_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "CLAIM_REQUIRED";
        };
        /** @description The sale has reached its limit of eligibilities */
        ProblemEligibilityExhausted: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/eligibility-exhausted";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ELIGIBILITY_EXHAUSTED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ELIGIBILITY_EXHAUSTED";
        };
        /** @description The user has reached the order limit */
        ProblemOrderLimitReached: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-limit-reached";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_LIMIT_REACHED";
            /**
             * Format: int64
             * @description the limit that was reached
             */
            limit?: number;
            /**
             * Format: int64
             * @description what remains of a limit of orders
             */
            orders_left?: number;
            /**
             * Format: int64
             * @description what remains of a limit of units
             */
            units_left?: number;
            /** @description the user's newest unpaid order in this sale, if there is one; its response may have been lost */
            order_id?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description the payment deadline of that order
             */
            pay_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_LIMIT_REACHED";
        };
        /** @description Not enough units are left */
        ProblemSoldOut: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sold-out";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SOLD_OUT";
            /**
             * Format: int64
             * @description the units that can still be ordered, including the oversell allowance; users do not get it if the sale hides its figures
             */
            available?: number;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
            /** @description the user's newest unpaid order in this sale, if there is one; its response may have been lost */
            order_id?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description the payment deadline of that order
             */
            pay_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SOLD_OUT";
        };
        /** @description The order costs more than agreed */
        ProblemPriceChanged: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/price-changed";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "PRICE_CHANGED";
            /**
             * Format: int64
             * @description what the order costs
             */
            amount?: number;
            /** @description the currency of the order */
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "PRICE_CHANGED";
        };
        /** @description The change would remove reserved or sold units */
        ProblemInsufficientStock: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/insufficient-stock";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "INSUFFICIENT_STOCK";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INSUFFICIENT_STOCK";
        };
        /** @description The order can no longer be paid */
        ProblemOrderNotPayable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-payable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_PAYABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description when you confirm a payment (docs/reference/routes.md): `to_return`, `returned` or `not_recorded` */
            payment_state?: string;
            /** @description when you confirm a payment: why it may have paid the order; do not refund it automatically */
            review_reason?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_PAYABLE";
        };
        /** @description The amount does not match the order */
        ProblemAmountMismatch: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/amount-mismatch";
            /** @constant */
            status?: 422;
            /** @constant */
            code?: "AMOUNT_MISMATCH";
            /**
             * Format: int64
             * @description what the order costs
             */
            amount?: number;
            /** @description the currency of the order */
            currency?: string;
            /** @description when you confirm a payment (docs/reference/routes.md): `to_return`, `returned` or `not_recorded` */
            payment_state?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "AMOUNT_MISMATCH";
        };
        /** @description The order can no longer be cancelled */
        ProblemOrderNotCancellable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-cancellable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_CANCELLABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_CANCELLABLE";
        };
        /** @description The order has nothing to refund */
        ProblemOrderNotRefundable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-refundable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_REFUNDABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_REFUNDABLE";
        };
        /** @description The refund exceeds what remains of the order */
        ProblemRefundTooLarge: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/refund-too-large";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "REFUND_TOO_LARGE";
            /**
             * Format: int64
             * @description the units of that SKU that the order still has
             */
            quantity?: number;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
            /**
             * Format: int64
             * @description without `line`: the money that remains
             */
            amount?: number;
            /** @description the currency of the order */
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "REFUND_TOO_LARGE";
        };
        /** @description The request has two meanings */
        ProblemAmbiguousRequest: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/ambiguous-request";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "AMBIGUOUS_REQUEST";
            /** @description what the request must state: `restock`, `shipped`, `amount`, `additional` or `reason` */
            field?: string;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
            /**
             * Format: int64
             * @description what was paid for the units
             */
            amount?: number;
            /**
             * Format: int64
             * @description the refunded money that belongs to no units and is not goodwill
             */
            unassigned_amount?: number;
            /** @description the currency of the order */
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "AMBIGUOUS_REQUEST";
        };
        /** @description The order may be outdated */
        ProblemOrderOutdated: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-outdated";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_OUTDATED";
            /** @description the order's current status */
            order_status?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_OUTDATED";
        };
        /** @description The order cannot be shipped */
        ProblemOrderNotShippable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-shippable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_SHIPPABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_SHIPPABLE";
        };
        /** @description The order does not have that many units to ship or unship */
        ProblemShipmentTooLarge: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/shipment-too-large";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SHIPMENT_TOO_LARGE";
            /**
             * Format: int64
             * @description the most that the request could name for that SKU
             */
            quantity?: number;
            /**
             * Format: int64
             * @description the position of the first order line or offer at fault, counted from 1
             */
            line?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SHIPMENT_TOO_LARGE";
        };
        /** @description The shelf does not have the units */
        ProblemNotOnHand: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/not-on-hand";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "NOT_ON_HAND";
            /** @description the SKU that the shelf lacks, which is a part if the order line is a kit; absent if the gateway could not read the order in time */
            sku?: string;
            /**
             * Format: int64
             * @description the units that the shelf lacks
             */
            quantity?: number;
            /**
             * Format: int64
             * @description the position of the order line in the order, counted from 1
             */
            line?: number;
            /**
             * Format: int64
             * @description if the order line is a kit: the position of the part that the shelf lacks, counted from 1
             */
            part?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NOT_ON_HAND";
        };
        /** @description The discounts exceed what the order costs */
        ProblemTotalBelowZero: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/total-below-zero";
            /** @constant */
            status?: 422;
            /** @constant */
            code?: "TOTAL_BELOW_ZERO";
            /**
             * Format: int64
             * @description what the order costs
             */
            amount?: number;
            /** @description the currency of the order */
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "TOTAL_BELOW_ZERO";
        };
        /** @description Only the extras of an unpaid order can change */
        ProblemExtrasFinal: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/extras-final";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "EXTRAS_FINAL";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "EXTRAS_FINAL";
        };
        /** @description A payment for the order is under way */
        ProblemPaymentPending: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/payment-pending";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "PAYMENT_PENDING";
            /**
             * Format: date-time
             * @description the time until which the order waits for the payment
             */
            pay_by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "PAYMENT_PENDING";
        };
        /** @description The order cannot be exchanged */
        ProblemOrderNotExchangeable: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/order-not-exchangeable";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "ORDER_NOT_EXCHANGEABLE";
            /** @description the order's current status */
            order_status?: string;
            /** @description the new order, if this one was replaced, partly cancelled or exchanged */
            replaced_by?: components["schemas"]["OrderId"];
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ORDER_NOT_EXCHANGEABLE";
        };
        /** @description Only the shop can make this exchange */
        ProblemExchangeNotAllowed: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/exchange-not-allowed";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "EXCHANGE_NOT_ALLOWED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "EXCHANGE_NOT_ALLOWED";
        };
        /** @description The new units have a different price */
        ProblemPriceDiffers: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/price-differs";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "PRICE_DIFFERS";
            /**
             * Format: int64
             * @description the new price minus the present one
             */
            difference?: number;
            /** @description the currency of the order */
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "PRICE_DIFFERS";
        };
        /** @description The SKU cannot have these parts */
        ProblemInvalidParts: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/invalid-parts";
            /** @constant */
            status?: 422;
            /** @constant */
            code?: "INVALID_PARTS";
            /**
             * Format: int64
             * @description the position of the part at fault, counted from 1
             */
            part?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INVALID_PARTS";
        };
        /** @description The SKU is made of parts */
        ProblemSkuHasParts: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/sku-has-parts";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "SKU_HAS_PARTS";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SKU_HAS_PARTS";
        };
        /** @description Another owner holds the lease */
        ProblemLeaseHeld: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/lease-held";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "LEASE_HELD";
            /**
             * Format: date-time
             * @description when the lease expires
             */
            expires_at?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "LEASE_HELD";
        };
        /** @description The fencing token is not the current one */
        ProblemStaleFencingToken: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/stale-fencing-token";
            /** @constant */
            status?: 409;
            /** @constant */
            code?: "STALE_FENCING_TOKEN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "STALE_FENCING_TOKEN";
        };
        /** @description The database is too far behind */
        ProblemBacklogFull: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/backlog-full";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "BACKLOG_FULL";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "BACKLOG_FULL";
        };
        /** @description A capacity limit of the cluster is reached */
        ProblemCapacity: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/capacity";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "CAPACITY";
            /** @description the name of the limit (docs/reference/limits.md) */
            limit?: string;
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "CAPACITY";
        };
        /** @description The servers' disks are nearly full */
        ProblemLowSpace: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/low-space";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "LOW_SPACE";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "LOW_SPACE";
        };
        /** @description Selling has not resumed after an outage */
        ProblemOnHold: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/on-hold";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "ON_HOLD";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ON_HOLD";
        };
        /** @description Too many requests are waiting */
        ProblemQueueFull: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/queue-full";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "QUEUE_FULL";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "QUEUE_FULL";
        };
        /** @description This client has too many concurrent requests */
        ProblemTooManyInFlight: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/too-many-in-flight";
            /** @constant */
            status?: 429;
            /** @constant */
            code?: "TOO_MANY_IN_FLIGHT";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "TOO_MANY_IN_FLIGHT";
        };
        /** @description This client has exceeded a rate limit */
        ProblemRateLimited: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/rate-limited";
            /** @constant */
            status?: 429;
            /** @constant */
            code?: "RATE_LIMITED";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "RATE_LIMITED";
        };
        /** @description The cluster has no leader at the moment */
        ProblemNoLeader: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/no-leader";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "NO_LEADER";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "NO_LEADER";
        };
        /** @description The requested log index is not applied yet */
        ProblemIndexNotReached: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/index-not-reached";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "INDEX_NOT_REACHED";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INDEX_NOT_REACHED";
        };
        /** @description Older orders cannot be read at the moment */
        ProblemArchiveAway: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/archive-away";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "ARCHIVE_AWAY";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "ARCHIVE_AWAY";
        };
        /** @description This gateway is shutting down */
        ProblemShuttingDown: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/shutting-down";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "SHUTTING_DOWN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "SHUTTING_DOWN";
        };
        /** @description This gateway's credential was revoked */
        ProblemGatewayRevoked: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/gateway-revoked";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "GATEWAY_REVOKED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "GATEWAY_REVOKED";
        };
        /** @description The cluster has lost its data */
        ProblemClusterReplaced: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/cluster-replaced";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "CLUSTER_REPLACED";
            /**
             * Format: int64
             * @description the milliseconds to wait before a retry
             */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "CLUSTER_REPLACED";
        };
        /** @description The outcome is unknown */
        ProblemOutcomeUnknown: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/outcome-unknown";
            /** @constant */
            status?: 504;
            /** @constant */
            code?: "OUTCOME_UNKNOWN";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "OUTCOME_UNKNOWN";
        };
        /** @description The cluster does not support this request yet */
        ProblemUnsupported: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/unsupported";
            /** @constant */
            status?: 501;
            /** @constant */
            code?: "UNSUPPORTED";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "UNSUPPORTED";
        };
        /** @description Internal error */
        ProblemInternal: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/internal";
            /** @constant */
            status?: 500;
            /** @constant */
            code?: "INTERNAL";
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "INTERNAL";
        };
    };
    responses: {
        /** @description an error: docs/reference/problems.md */
        Problem: {
            headers: {
                "X-Request-Id": components["headers"]["X-Request-Id"];
                "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                "Retry-After": components["headers"]["Retry-After"];
                RateLimit: components["headers"]["RateLimit"];
                "RateLimit-Policy": components["headers"]["RateLimit-Policy"];
                "WWW-Authenticate": components["headers"]["WWW-Authenticate"];
                Allow: components["headers"]["Allow"];
                [name: string]: unknown;
            };
            content: {
                "application/problem+json": components["schemas"]["Problem"];
            };
        };
    };
    parameters: {
        /** @description the SKU */
        sku: components["schemas"]["Id"];
        /** @description the sale */
        sale: components["schemas"]["Id"];
        /** @description the user */
        user: components["schemas"]["UserName"];
        /** @description the order */
        order: components["schemas"]["OrderId"];
        /** @description the name of the lease */
        name: components["schemas"]["Id"];
        /** @description the idempotency key of the order request */
        key: string;
        /** @description the payment's `payment_id` */
        payment: string;
        /** @description the name of the file */
        file: string;
        /** @description the problem type, such as `sold-out` */
        type: string;
        /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
        consistency: "local" | "strong";
        /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
        min_index: number;
        /** @description maximum number of items per page */
        limit: number;
        /** @description next_cursor of the previous page */
        cursor: string;
        /** @description filter by sale */
        sale_id: components["schemas"]["Id"];
        /** @description selects the user; users can name only themselves */
        user_id: components["schemas"]["UserName"];
        /** @description filter by reference; an unencoded + is read as a space if no order matches the value with the + */
        reference: components["schemas"]["Reference"];
        /** @description filter by these comma-separated statuses */
        status: components["schemas"]["OrderStatus"][];
        /** @description filter by these comma-separated phases */
        phase: ("scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed")[];
        /** @description list the participants of a finished draw who got no order and did not leave */
        outcome: "not_drawn";
        /** @description only orders created at or after this time */
        from: string;
        /** @description only orders created before this time */
        to: string;
        /** @description only orders that hold units of this SKU, also as a part of a kit */
        sku_filter: components["schemas"]["Id"];
        /** @description only paid orders with units left to ship, without rehearsals; with `sku`, units of that SKU */
        unshipped: true;
        /** @description only SKUs whose ID begins with this text; case matters */
        prefix: string;
        /** @description low: 1 to `low_units` units are available; sold_out: none are; missing: orders hold missing units */
        stock: "low" | "sold_out" | "missing";
        /** @description also list the changes of `shipped` */
        shipments: boolean;
        /** @description seconds to wait for the outcome (long poll) */
        wait: number;
        /** @description `until` of the 202 response; before this time, an order that no node knows yet is reported as pending */
        until: string;
        /** @description list the individual checks */
        verbose: string;
        /** @description the owner of the lease */
        owner: components["schemas"]["Id"];
        /** @description the token that was granted */
        fencing_token: number;
        /** @description selects the payments that you must refund */
        state: "to_return";
        /** @description identifies this request; a retry with the same key returns the original response */
        IdempotencyKey: string;
        /** @description identifies this request; a retry with the same key returns the original response */
        IdempotencyKeyOptional: string;
        /** @description `respond-async`, `wait=SECONDS` or both; see timeouts (docs/reference/http-api.md) */
        Prefer: string;
        /** @description `1` marks a first try (docs/reference/http-api.md), which the gateway may refuse without looking up the key. Omit it when you resend a request that got no response */
        FirstTry: string;
        /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
        IfMatch: string;
        /** @description *: only if the resource exists (it has no ETag) */
        IfExists: string;
        /** @description *: only if the resource does not exist */
        IfNoneMatch: string;
        /** @description the event's ID, 1 to 128 visible characters; a retry uses the same ID */
        WebhookId: string;
        /** @description Unix time in seconds, within five minutes of the current time */
        WebhookTimestamp: string;
        /** @description `v1,` followed by the base64 HMAC-SHA256 of `{id}.{timestamp}.{raw body}` */
        WebhookSignature: string;
    };
    requestBodies: never;
    headers: {
        /** @description your request's `X-Request-Id` (1 to 128 characters, as for idempotency keys), or a generated one */
        "X-Request-Id": string;
        /** @description the log index that the response reflects; without cluster state, the highest that this gateway has seen */
        "Holdfast-Log-Index": number;
        /** @description version of the resource, for If-Match and If-None-Match */
        ETag: string;
        /** @description the URL of the new resource */
        Location: string;
        /** @description on a retried order: its current status, if the gateway can read the order in time */
        "Holdfast-Order-Status": components["schemas"]["OrderStatus"];
        /** @description this is the stored response; nothing was executed again */
        "Idempotency-Replayed": "true";
        /** @description the URL of the next page (RFC 8288) */
        Link: string;
        /** @description with 429, 503, 504 and refused first tries: the seconds to wait before a retry */
        "Retry-After": number;
        /** @description the remaining quota of a rate limit */
        RateLimit: string;
        /** @description the rate limit (docs/reference/limits.md) that applies */
        "RateLimit-Policy": string;
        /** @description with 401: the authentication scheme */
        "WWW-Authenticate": string;
        /** @description methods of the path, with 405 */
        Allow: string;
    };
    pathItems: never;
}
export type $defs = Record<string, never>;
export interface operations {
    listOrders: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description filter by sale */
                sale_id?: components["parameters"]["sale_id"];
                /** @description selects the user; users can name only themselves */
                user_id?: components["parameters"]["user_id"];
                /** @description filter by reference; an unencoded + is read as a space if no order matches the value with the + */
                reference?: components["parameters"]["reference"];
                /** @description filter by these comma-separated statuses */
                status?: components["parameters"]["status"];
                /** @description only orders created at or after this time */
                from?: components["parameters"]["from"];
                /** @description only orders created before this time */
                to?: components["parameters"]["to"];
                /** @description only orders that hold units of this SKU, also as a part of a kit */
                sku?: components["parameters"]["sku_filter"];
                /** @description only paid orders with units left to ship, without rehearsals; with `sku`, units of that SKU */
                unshipped?: components["parameters"]["unshipped"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPage"] | components["schemas"]["WarehouseOrderPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    placeOrder: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description `respond-async`, `wait=SECONDS` or both; see timeouts (docs/reference/http-api.md) */
                Prefer?: components["parameters"]["Prefer"];
                /** @description `1` marks a first try (docs/reference/http-api.md), which the gateway may refuse without looking up the key. Omit it when you resend a request that got no response */
                "Holdfast-First-Try"?: components["parameters"]["FirstTry"];
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OrderPost"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    "Holdfast-Order-Status": components["headers"]["Holdfast-Order-Status"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPlaced"];
                };
            };
            /** @description the order is asynchronous, and `Location` has its outcome; or the user entered the waiting line */
            202: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderRequest"] | components["schemas"]["Entry"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getSale: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sale"];
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    putSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
                /** @description *: only if the resource does not exist */
                "If-None-Match"?: components["parameters"]["IfNoneMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["SaleOrCataloguePut"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Written"];
                };
            };
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Written"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    patchSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/merge-patch+json": components["schemas"]["SalePatch"];
                "application/json": components["schemas"]["SalePatch"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Written"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getBuyer: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description selects the user; users can name only themselves */
                user_id?: components["parameters"]["user_id"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Buyer"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getSalePage: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PageContent"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    patchSalePage: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/merge-patch+json": components["schemas"]["PageContentPatch"];
                "application/json": components["schemas"]["PageContentPatch"];
            };
        };
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    listEntries: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description list the participants of a finished draw who got no order and did not leave */
                outcome?: components["parameters"]["outcome"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EntryPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    enterLine: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["EntryPost"];
            };
        };
        responses: {
            /** @description already entered */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Entry"];
                };
            };
            /** @description entered */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Entry"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getEntry: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Entry"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    leaveLine: {
        parameters: {
            query?: never;
            header?: {
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    getDraw: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Draw"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    makeDraw: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["DrawPost"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DrawMade"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getDrawEntries: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description 16 hex digits and a line feed for each entry, ascending; `Link` points to the next page */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "text/plain": string;
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listenToSale: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description a stream of `sale` events, whose data is the sale */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    [name: string]: unknown;
                };
                content: {
                    "text/event-stream": string;
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getOrderRequest: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description seconds to wait for the outcome (long poll) */
                wait?: components["parameters"]["wait"];
                /** @description `until` of the 202 response; before this time, an order that no node knows yet is reported as pending */
                until?: components["parameters"]["until"];
            };
            header?: never;
            path: {
                /** @description the idempotency key of the order request */
                key: components["parameters"]["key"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderRequest"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getOrder: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Order"];
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    patchOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/merge-patch+json": components["schemas"]["OrderPatch"];
                "application/json": components["schemas"]["OrderPatch"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPatched"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getOrderPayments: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPayments"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listEligibilities: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EligibilityPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    grantEligibility: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["EligibilityPost"];
            };
        };
        responses: {
            /** @description already eligible */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EligibilityGranted"];
                };
            };
            /** @description granted */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EligibilityGranted"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    grantEligibilities: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["EligibilitiesPost"];
            };
        };
        responses: {
            /** @description the outcome for each user */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EligibilitiesGranted"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    applyPayment: {
        parameters: {
            query?: never;
            header: {
                /** @description the event's ID, 1 to 128 visible characters; a retry uses the same ID */
                "webhook-id": components["parameters"]["WebhookId"];
                /** @description Unix time in seconds, within five minutes of the current time */
                "webhook-timestamp": components["parameters"]["WebhookTimestamp"];
                /** @description `v1,` followed by the base64 HMAC-SHA256 of `{id}.{timestamp}.{raw body}` */
                "webhook-signature": components["parameters"]["WebhookSignature"];
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["PaymentEvent"];
            };
        };
        responses: {
            /** @description the event was recorded */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PaymentOutcome"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listPayments: {
        parameters: {
            query: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description selects the payments that you must refund */
                state: components["parameters"]["state"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PaymentPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    paymentReturned: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
            };
            path: {
                /** @description the payment's `payment_id` */
                payment: components["parameters"]["payment"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Empty"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Payment"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    placeOrders: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OrdersPost"];
            };
        };
        responses: {
            /** @description the outcome of each order */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrdersPlaced"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    cancelOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["OrderCancel"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderReplaced"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    replaceOrder: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OrderReplace"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderReplaced"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listSales: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description filter by these comma-separated phases */
                phase?: components["parameters"]["phase"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SalePage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getTime: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Time"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getEligibility: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Eligibility"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    revokeEligibility: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    listSkus: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description only SKUs whose ID begins with this text; case matters */
                prefix?: components["parameters"]["prefix"];
                /** @description low: 1 to `low_units` units are available; sold_out: none are; missing: orders hold missing units */
                stock?: components["parameters"]["stock"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SkuPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getSku: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sku"];
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    putSku: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
                /** @description *: only if the resource does not exist */
                "If-None-Match"?: components["parameters"]["IfNoneMatch"];
            };
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["SkuPut"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Written"];
                };
            };
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Written"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    lookUpStock: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["StockLookupPost"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["StockLookup"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listStockChanges: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
                /** @description also list the changes of `shipped` */
                shipments?: components["parameters"]["shipments"];
            };
            header?: never;
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["StockChangePage"] | components["schemas"]["StockMovePage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listMissing: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MissingOrderPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listSaleChanges: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleChangePage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listLeases: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LeasePage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    acquireLease: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["LeasePost"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Lease"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getLease: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the name of the lease */
                name: components["parameters"]["name"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Lease"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    releaseLease: {
        parameters: {
            query: {
                /** @description the owner of the lease */
                owner: components["parameters"]["owner"];
                /** @description the token that was granted */
                fencing_token: components["parameters"]["fencing_token"];
            };
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
            };
            path: {
                /** @description the name of the lease */
                name: components["parameters"]["name"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    renewLease: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
            };
            path: {
                /** @description the name of the lease */
                name: components["parameters"]["name"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["LeaseRenew"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Lease"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    salePage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "text/html": string;
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    saleElement: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "text/javascript": string;
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    pageFile: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the name of the file */
                file: components["parameters"]["file"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "text/javascript": string;
                    "text/css": string;
                    "application/json": string;
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    explainProblem: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the problem type, such as `sold-out` */
                type: components["parameters"]["type"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "text/html": string;
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    live: {
        parameters: {
            query?: {
                /** @description list the individual checks */
                verbose?: components["parameters"]["verbose"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    [name: string]: unknown;
                };
                content: {
                    "text/plain": string;
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    ready: {
        parameters: {
            query?: {
                /** @description list the individual checks */
                verbose?: components["parameters"]["verbose"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    [name: string]: unknown;
                };
                content: {
                    "text/plain": string;
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    version: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Version"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    openapi: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OpenApi"];
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    adjustStock: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Adjustment"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Adjusted"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    countStock: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Count"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Counted"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    countStocks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["CountsPost"];
            };
        };
        responses: {
            /** @description the outcome of each count */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CountsReported"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    writeOffStock: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["WriteOff"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["WrittenOff"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getPage: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PageContent"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    patchPage: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/merge-patch+json": components["schemas"]["PageContentPatch"];
                "application/json": components["schemas"]["PageContentPatch"];
            };
        };
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    pauseSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Empty"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleControlled"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    resumeSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Empty"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleControlled"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    closeSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Empty"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleControlled"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    clearSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["Empty"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleControlled"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    reopenSale: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["SaleReopen"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SaleControlled"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    putOffer: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OneOfferPut"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OfferWritten"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    removeOffer: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    patchOffer: {
        parameters: {
            query?: never;
            header?: {
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the sale */
                sale: components["parameters"]["sale"];
                /** @description the SKU */
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/merge-patch+json": components["schemas"]["OneOfferPatch"];
                "application/json": components["schemas"]["OneOfferPatch"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OfferWritten"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    payOrder: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OrderPay"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPaid"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    extendOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["OrderExtend"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderExtended"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    refundOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["OrderRefund"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderRefunded"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    exchangeOrder: {
        parameters: {
            query?: never;
            header: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key": components["parameters"]["IdempotencyKey"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["OrderExchange"];
            };
        };
        responses: {
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    Location: components["headers"]["Location"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderExchanged"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    shipOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["OrderShip"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderShipped"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    unshipOrder: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
                "If-Match"?: components["parameters"]["IfMatch"];
            };
            path: {
                /** @description the order */
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["OrderUnship"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderUnshipped"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    listDenials: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
                /** @description maximum number of items per page */
                limit?: components["parameters"]["limit"];
                /** @description next_cursor of the previous page */
                cursor?: components["parameters"]["cursor"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DenialPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getDenial: {
        parameters: {
            query?: {
                /** @description default: at least what this gateway has returned before, or else 503; local: the same if possible, otherwise stale data; strong: linearizable, from the leader */
                consistency?: components["parameters"]["consistency"];
                /** @description wait until the node has applied this log index; use it to read a write made through another gateway */
                min_index?: components["parameters"]["min_index"];
            };
            header?: never;
            path: {
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Denial"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    putDenial: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
                /** @description *: only if the resource does not exist */
                "If-None-Match"?: components["parameters"]["IfNoneMatch"];
            };
            path: {
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/json": components["schemas"]["DenialPut"];
            };
        };
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Denial"];
                };
            };
            /** @description created */
            201: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Denial"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    removeDenial: {
        parameters: {
            query?: never;
            header?: {
                /** @description identifies this request; a retry with the same key returns the original response */
                "Idempotency-Key"?: components["parameters"]["IdempotencyKeyOptional"];
                /** @description *: only if the resource exists (it has no ETag) */
                "If-Match"?: components["parameters"]["IfExists"];
            };
            path: {
                /** @description the user */
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success, without a body */
            204: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    "Idempotency-Replayed": components["headers"]["Idempotency-Replayed"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    listSinks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SinkPage"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getCaller: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Caller"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    getCluster: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Cluster"];
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    moveLeader: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Leader"];
            };
        };
        responses: {
            /** @description the node was asked to become the leader */
            202: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    dashboard: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content: {
                    "text/html": string;
                };
            };
            /** @description not modified */
            304: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    ETag: components["headers"]["ETag"];
                    [name: string]: unknown;
                };
                content?: never;
            };
            default: components["responses"]["Problem"];
        };
    };
    metrics: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description success */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    [name: string]: unknown;
                };
                content: {
                    "text/plain": string;
                };
            };
            default: components["responses"]["Problem"];
        };
    };
    receiveEvent: {
        parameters: {
            query?: never;
            header: {
                /** @description the event's ID, 1 to 128 visible characters; a retry uses the same ID */
                "webhook-id": components["parameters"]["WebhookId"];
                /** @description Unix time in seconds, within five minutes of the current time */
                "webhook-timestamp": components["parameters"]["WebhookTimestamp"];
                /** @description `v1,` followed by the base64 HMAC-SHA256 of `{id}.{timestamp}.{raw body}` */
                "webhook-signature": components["parameters"]["WebhookSignature"];
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["WebhookEvent"];
            };
        };
        responses: {
            /** @description the event is delivered */
            "2XX": {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
}
