// Made from openapi.json by `npm run generate`. Do not edit.
export interface paths {
    "/v1/orders": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List orders, newest first (users see only their own) */
        get: operations["listOrders"];
        put?: never;
        /** Place an order */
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
        /** Get a sale and its offers */
        get: operations["getSale"];
        /** Create or replace a sale */
        put: operations["putSale"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /** Change fields of a sale */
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
        /** Get a buyer's status in a sale */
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
        /** Get the page content of a sale */
        get: operations["getSalePage"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /** Change the page content of one sale */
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
        /** List waiting users by rank, or those whom a draw gave no order */
        get: operations["listEntries"];
        put?: never;
        /** Enter the waiting line or draw */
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
        /** Leave the waiting line or draw */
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
        /** Get the state of a draw and its published data */
        get: operations["getDraw"];
        put?: never;
        /** Rank the entries by the public value */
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
        /** Get the sealed list of entries */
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
        /** Stream the changes of a sale (server-sent events) */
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
        /** Get the outcome of an order request */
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
        /** Get an order */
        get: operations["getOrder"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /** Change the reference, note or extras of an order, or close it to exchanges */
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
        /** List eligibilities */
        get: operations["listEligibilities"];
        put?: never;
        /** Grant eligibility to a user */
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
        /** Grant eligibility to many users */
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
        /** Report a payment event, signed per Standard Webhooks */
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
         * @description Without consistency or min_index, the leader responds, so that a stale list causes no double refund.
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
        /** Mark a payment as refunded */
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
        /** Place many orders, each under its own key */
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
        /** Cancel an unpaid order, or a part of it */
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
        /** Replace an unpaid order with a new one */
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
        /** List sales */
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
        /** Get the cluster time, by which sales open and close (never cached) */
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
        /** List SKUs */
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
        /** Create or change a SKU */
        put: operations["putSku"];
        post?: never;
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
        /** List the changes of a SKU, newest first */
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
        /** List the orders that cannot be fulfilled because units are missing */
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
        /** List the changes of a sale, newest first */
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
        /** Acquire a lease (a named lock) */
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
        /** Get the sale page (docs/guides/sale-page.md) */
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
        /** Get the <holdfast-sale> element for your own page */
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
        /** Get the description of a problem type */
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
        /** Check liveness */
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
        /** Check readiness for orders */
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
        /** Get this document */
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
        /** Report a stock count */
        post: operations["countStock"];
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
        /** Write off lost units, even if orders hold them */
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
        /** Change the default page content */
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
        /** Pause a sale */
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
        /** Close a sale */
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
        /** Undo a rehearsal */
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
        /** Reopen a closed sale */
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
        /** Offer a SKU in a sale, or replace its offer */
        put: operations["putOffer"];
        post?: never;
        /** Remove an offer from a sale */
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
         * @description payment_id makes a retry safe. A problem with payment_state to_return means that the money must be refunded.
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
        /** Extend the payment deadline of an order */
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
        /** Refund an order, or a part of it */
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
        /** Exchange the units of an order, or hand it over to another user */
        post: operations["exchangeOrder"];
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
        /** Block a user */
        put: operations["putDenial"];
        post?: never;
        /** Unblock a user */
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
        /** Get the delivery status of webhooks and other event receivers */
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
        /** Get the name, role and permitted routes of this API key */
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
        /** Get the cluster's health and recent order statistics */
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
        /** Get the dashboard (docs/operations/dashboard.md) */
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
        Id: string;
        /** @description a user id; responses show an id of more than 64 bytes as a hash */
        UserName: string;
        /** @description 13 digits of Crockford's base 32 */
        OrderId: string;
        Currency: string;
        /** @description the shop's own id for an order, such as a cart number: 1 to 64 bytes of visible UTF-8 text without leading or trailing spaces */
        Reference: string;
        Empty: Record<string, never>;
        Sku: {
            id: components["schemas"]["Id"];
            title: string;
            /** Format: int64 */
            version: number;
            /** Format: int64 */
            available: number;
            /** Format: int64 */
            reserved: number;
            /** Format: int64 */
            sold: number;
            /** Format: int64 */
            received: number;
            /**
             * Format: int64
             * @description written-off units that orders still hold: available + reserved + sold = received + missing
             */
            missing?: number;
            /**
             * Format: int64
             * @description stock is low at or below this number of available units; absent if not set
             */
            low_units?: number;
            /** Format: int64 */
            oversell_allowance?: number;
            /** @description what one unit is made of; the figures are then what the scarcest part allows. Absent without parts */
            parts?: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
        };
        SkuPut: {
            title?: string;
            /**
             * Format: int64
             * @description stock.low is emitted at or below this number of available units; 0: never; default: unchanged
             */
            low_units?: number;
            /** @description the SKUs that one unit is made of; fixed when the SKU is created; default: unchanged */
            parts?: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
            readonly id?: components["schemas"]["Id"];
            /** Format: int64 */
            readonly version?: number;
            /** Format: int64 */
            readonly available?: number;
            /** Format: int64 */
            readonly reserved?: number;
            /** Format: int64 */
            readonly sold?: number;
            /** Format: int64 */
            readonly received?: number;
            /**
             * Format: int64
             * @description written-off units that orders still hold: available + reserved + sold = received + missing
             */
            readonly missing?: number;
            /** Format: int64 */
            readonly oversell_allowance?: number;
        };
        Written: {
            id: components["schemas"]["Id"];
            title?: string;
            /** Format: int64 */
            version: number;
        };
        Adjustment: {
            /** Format: int64 */
            delta: number;
            reason?: string;
        };
        Adjusted: {
            sku: components["schemas"]["Id"];
            /** Format: int64 */
            delta: number;
            reason?: string;
        };
        Count: {
            /** Format: int64 */
            counted: number;
            /**
             * Format: int64
             * @description how many of the counted units are sold; default: all sold units
             */
            unshipped?: number;
            reason?: string;
        };
        Counted: {
            sku: string;
            /** Format: int64 */
            counted: number;
            /**
             * Format: int64
             * @description the resulting change of the total
             */
            change: number;
            reason: string;
            /**
             * Format: int64
             * @description units of orders that a restore has lost; they count as sold
             */
            held_back?: number;
        };
        WriteOff: {
            /**
             * Format: int64
             * @description lost units, whether or not orders hold them
             */
            units: number;
            reason?: string;
        };
        WrittenOff: {
            sku?: string;
            /** Format: int64 */
            units?: number;
            reason?: string;
            /**
             * Format: int64
             * @description lost units of the SKU that orders still hold
             */
            missing?: number;
            /** @description the orders that cannot be fulfilled */
            orders?: components["schemas"]["MissingOrder"][];
            /** @description true if the list is incomplete; see GET /v1/skus/{sku}/missing */
            more_orders?: boolean;
        };
        /** @description An order that cannot be fulfilled. */
        MissingOrder: {
            id: components["schemas"]["OrderId"];
            order_id: components["schemas"]["OrderId"];
            reference?: components["schemas"]["Reference"];
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            /** @enum {string} */
            status: "pending_payment" | "paid";
            /** Format: date-time */
            created_at: string;
            /**
             * Format: int64
             * @description units of the SKU that the order holds
             */
            units: number;
            /**
             * Format: int64
             * @description how many of those units are missing
             */
            missing: number;
        };
        StockChange: {
            /** Format: int64 */
            sequence: number;
            /** @enum {string} */
            kind: "adjustment" | "count" | "write_off" | "refund";
            /** Format: int64 */
            change: number;
            /** Format: int64 */
            available: number;
            /** Format: int64 */
            reserved: number;
            /** Format: int64 */
            sold: number;
            /** Format: int64 */
            received: number;
            /**
             * Format: int64
             * @description written-off units that orders still hold
             */
            missing: number;
            order?: components["schemas"]["OrderId"];
            /** Format: date-time */
            changed_at: string;
            by: string;
            reason: string;
            /** Format: int64 */
            log_index: number;
        };
        Offer: {
            sku: components["schemas"]["Id"];
            /** @description the SKU's title, if it has one */
            title?: string;
            /** Format: int64 */
            unit_price: number;
            /** Format: int64 */
            units_per_order_max: number;
            /** Format: int64 */
            oversell_allowance: number;
            /** Format: int64 */
            available?: number;
            /** Format: int64 */
            reserved?: number;
            /** Format: int64 */
            sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            has_parts?: boolean;
        };
        OfferPut: {
            sku: components["schemas"]["Id"];
            /** Format: int64 */
            unit_price: number;
            /**
             * Format: int64
             * @description default: 1000000
             */
            units_per_order_max?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            oversell_allowance?: number;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /** Format: int64 */
            readonly available?: number;
            /** Format: int64 */
            readonly reserved?: number;
            /** Format: int64 */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
        };
        OneOfferPut: {
            sku?: components["schemas"]["Id"];
            /** Format: int64 */
            unit_price: number;
            /**
             * Format: int64
             * @description default: 1000000
             */
            units_per_order_max?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            oversell_allowance?: number;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /** Format: int64 */
            readonly available?: number;
            /** Format: int64 */
            readonly reserved?: number;
            /** Format: int64 */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
        };
        /** @description a JSON merge patch (RFC 7396): what is not named stays as it is, null resets to the default */
        OneOfferPatch: {
            sku?: components["schemas"]["Id"];
            /** Format: int64 */
            unit_price?: number;
            /** Format: int64 */
            units_per_order_max?: number | null;
            /** Format: int64 */
            oversell_allowance?: number | null;
            /** @description the SKU's title, if it has one */
            readonly title?: string;
            /** Format: int64 */
            readonly available?: number;
            /** Format: int64 */
            readonly reserved?: number;
            /** Format: int64 */
            readonly sold?: number;
            /** @description true if no unit is left, even when figures are hidden; absent otherwise */
            readonly sold_out?: boolean;
            /** @description true if the SKU has parts, which other offers may share: do not add up its figures */
            readonly has_parts?: boolean;
        };
        OfferWritten: {
            sale_id: components["schemas"]["Id"];
            sku: components["schemas"]["Id"];
            /** Format: int64 */
            unit_price: number;
            /** Format: int64 */
            units_per_order_max: number;
            /** Format: int64 */
            oversell_allowance: number;
            /** Format: int64 */
            version: number;
        };
        /** @description a claim that a user's token must have to take part in the sale */
        TokenClaim: {
            /** @description the name of a top-level claim in the token's payload */
            name: string;
            /**
             * Format: int64
             * @description the claim must be a time of at most this age; 0: any time, or true
             */
            max_age_ms?: number;
        };
        /** @description a claim that a user's token must have to take part in the sale */
        TokenClaimPut: {
            /** @description the name of a top-level claim in the token's payload */
            name: string;
            /**
             * Format: int64
             * @description the claim must be a time of at most this age; 0: any time, or true
             */
            max_age_ms?: number;
        };
        Sale: {
            id: components["schemas"]["Id"];
            /** Format: int64 */
            version: number;
            /** @enum {string} */
            phase: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            sold_out: boolean;
            title: string;
            currency: components["schemas"]["Currency"];
            /** Format: date-time */
            eligibility_opens_at?: string;
            /** Format: date-time */
            eligibility_closes_at?: string;
            /** Format: date-time */
            opens_at: string;
            /** Format: date-time */
            closes_at: string;
            /** Format: int64 */
            payment_timeout_ms: number;
            /** @enum {string} */
            late_payment: "refund" | "accept_if_available";
            /** @description always true if there is an open_to_all_at */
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
            /** Format: int64 */
            orders_per_user_max: number;
            /** Format: int64 */
            units_per_user_max: number;
            /** Format: int64 */
            eligibility_limit: number;
            /** Format: int64 */
            eligibility_ratio_permille: number;
            /** Format: int64 */
            strikes_max: number;
            /** Format: int64 */
            denial_ms: number;
            /** @description nobody can order, and only callers with an API key see the sale */
            draft?: boolean;
            /** @description callers without an API key see whether units are left, not how many */
            figures_hidden?: boolean;
            /**
             * @description how units are allocated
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
             * @description for a draw: when entries close
             */
            draws_at?: string;
            /** @description for a draw: which public value will rank the entries */
            draw_source?: string;
            /**
             * Format: int64
             * @description how long a pending payment can hold an order, from 1 second to 60 days (default: off)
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
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaim"][];
            /** Format: int64 */
            eligibilities_granted?: number;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid, in time or late; an order refunded later still counts
             */
            orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid in time; one that is paid late and accepted counts in orders_paid, too
             */
            orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that gave way to a new one; each adds 1 to orders_placed and orders_cancelled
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
            /** Format: date-time */
            changed_at?: string;
            /** @description name of an API key, or holdfastctl */
            changed_by?: string;
            offers: components["schemas"]["Offer"][];
        };
        /** @description null selects the default of an optional field. Read-only fields are ignored. */
        SalePut: {
            /** @description default: "" */
            title?: string;
            currency: components["schemas"]["Currency"];
            /** Format: date-time */
            eligibility_opens_at?: string;
            /** Format: date-time */
            eligibility_closes_at?: string;
            /** Format: date-time */
            opens_at: string;
            /** Format: date-time */
            closes_at: string;
            /**
             * Format: int64
             * @description default: 900000
             */
            payment_timeout_ms?: number;
            /**
             * @description default: "accept_if_available"
             * @enum {string}
             */
            late_payment?: "refund" | "accept_if_available";
            /** @description always true if there is an open_to_all_at; default: false */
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
             * @description default: 1
             */
            orders_per_user_max?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            units_per_user_max?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            eligibility_limit?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            eligibility_ratio_permille?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            strikes_max?: number;
            /**
             * Format: int64
             * @description default: 0
             */
            denial_ms?: number;
            /** @description nobody can order, and only callers with an API key see the sale; default: false */
            draft?: boolean;
            /** @description callers without an API key see whether units are left, not how many; default: false */
            figures_hidden?: boolean;
            /**
             * @description how units are allocated; default: "first_come"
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
             * @description for a draw: when entries close
             */
            draws_at?: string;
            /** @description for a draw: which public value will rank the entries */
            draw_source?: string;
            /**
             * Format: int64
             * @description how long a pending payment can hold an order, from 1 second to 60 days (default: off); default: 0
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
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaimPut"][];
            offers: components["schemas"]["OfferPut"][];
            readonly id?: components["schemas"]["Id"];
            /** Format: int64 */
            readonly version?: number;
            /** @enum {string} */
            readonly phase?: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            readonly sold_out?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            readonly currency_decimals?: number;
            /** Format: int64 */
            readonly eligibilities_granted?: number;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            readonly orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid, in time or late; an order refunded later still counts
             */
            readonly orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid in time; one that is paid late and accepted counts in orders_paid, too
             */
            readonly orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            readonly orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that gave way to a new one; each adds 1 to orders_placed and orders_cancelled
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
            /** Format: date-time */
            readonly changed_at?: string;
            /** @description name of an API key, or holdfastctl */
            readonly changed_by?: string;
        };
        /** @description a JSON merge patch (RFC 7396): what is not named stays as it is, null resets to the default, offers are replaced as a whole */
        SalePatch: {
            title?: string | null;
            currency?: components["schemas"]["Currency"];
            /** Format: date-time */
            eligibility_opens_at?: string | null;
            /** Format: date-time */
            eligibility_closes_at?: string | null;
            /** Format: date-time */
            opens_at?: string;
            /** Format: date-time */
            closes_at?: string;
            /** Format: int64 */
            payment_timeout_ms?: number | null;
            /** @enum {string|null} */
            late_payment?: "refund" | "accept_if_available" | null;
            /** @description always true if there is an open_to_all_at */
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
            /** Format: int64 */
            orders_per_user_max?: number | null;
            /** Format: int64 */
            units_per_user_max?: number | null;
            /** Format: int64 */
            eligibility_limit?: number | null;
            /** Format: int64 */
            eligibility_ratio_permille?: number | null;
            /** Format: int64 */
            strikes_max?: number | null;
            /** Format: int64 */
            denial_ms?: number | null;
            /** @description nobody can order, and only callers with an API key see the sale */
            draft?: boolean | null;
            /** @description callers without an API key see whether units are left, not how many */
            figures_hidden?: boolean | null;
            /**
             * @description how units are allocated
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
             * @description for a draw: when entries close
             */
            draws_at?: string | null;
            /** @description for a draw: which public value will rank the entries */
            draw_source?: string | null;
            /**
             * Format: int64
             * @description how long a pending payment can hold an order, from 1 second to 60 days (default: off)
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
            /** @description claims that user tokens must have; API keys are exempt */
            token_claims?: components["schemas"]["TokenClaimPut"][] | null;
            offers?: components["schemas"]["OfferPut"][];
            readonly id?: components["schemas"]["Id"];
            /** Format: int64 */
            readonly version?: number;
            /** @enum {string} */
            readonly phase?: "scheduled" | "eligibility" | "waiting" | "open" | "paused" | "closed";
            readonly sold_out?: boolean;
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            readonly currency_decimals?: number;
            /** Format: int64 */
            readonly eligibilities_granted?: number;
            /**
             * Format: int64
             * @description all accepted orders, whatever their current status
             */
            readonly orders_placed?: number;
            /**
             * Format: int64
             * @description orders paid, in time or late; an order refunded later still counts
             */
            readonly orders_paid?: number;
            /**
             * Format: int64
             * @description orders not paid in time; one that is paid late and accepted counts in orders_paid, too
             */
            readonly orders_expired?: number;
            /**
             * Format: int64
             * @description orders cancelled before they were paid
             */
            readonly orders_cancelled?: number;
            /**
             * Format: int64
             * @description unpaid orders that gave way to a new one; each adds 1 to orders_placed and orders_cancelled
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
            /** Format: date-time */
            readonly changed_at?: string;
            /** @description name of an API key, or holdfastctl */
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
            id: components["schemas"]["Id"];
            /** Format: int64 */
            version: number;
            phase: string;
        };
        /** @description a change of the sale's own fields or, with sku, of one offer */
        SaleChange: {
            /** Format: int64 */
            sequence: number;
            /**
             * Format: int64
             * @description the sale's version after the change
             */
            version: number;
            /** Format: date-time */
            changed_at: string;
            /** @description name of the API key, or holdfastctl with the user */
            by?: string;
            sku?: components["schemas"]["Id"];
            /** @description the changed fields by name; null means that there was or is no value */
            fields?: {
                [key: string]: {
                    old?: unknown;
                    new?: unknown;
                };
            };
            /** Format: int64 */
            log_index?: number;
        };
        EligibilityPost: {
            user_id?: components["schemas"]["UserName"];
            /**
             * Format: date-time
             * @description back ends only: the deadline for ordering
             */
            use_by?: string;
        };
        EligibilityGranted: {
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            /** @constant */
            granted: true;
            /**
             * Format: date-time
             * @description the deadline for ordering; absent if there is none
             */
            use_by?: string;
        };
        EligibilitiesPost: {
            user_ids: components["schemas"]["UserName"][];
            /**
             * Format: date-time
             * @description the deadline for ordering
             */
            use_by?: string;
        };
        EligibilitiesGranted: {
            /** @description in the order of the request */
            results: {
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
                problem?: components["schemas"]["Problem"];
            }[];
        };
        Eligibility: {
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            granted: boolean;
            /** Format: date-time */
            granted_at?: string;
            /** Format: int64 */
            orders?: number;
            /** Format: int64 */
            units?: number;
            /**
             * Format: date-time
             * @description the deadline for ordering; absent if there is none
             */
            use_by?: string;
        };
        /** @enum {string} */
        OrderStatus: "pending_payment" | "paid" | "cancelled" | "expired" | "refund_due" | "refunded";
        Extra: {
            /** @description such as Delivery: 1 to 47 bytes of UTF-8 */
            label: string;
            /**
             * Format: int64
             * @description minor units; a discount is negative
             */
            amount: number;
        };
        ExtraPut: {
            /** @description such as Delivery: 1 to 47 bytes of UTF-8 */
            label: string;
            /**
             * Format: int64
             * @description minor units; a discount is negative
             */
            amount: number;
        };
        OrderPost: {
            sale_id: components["schemas"]["Id"];
            user_id?: components["schemas"]["UserName"];
            lines: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
            /**
             * @description line: if sold out, the user enters the waiting line; only for orders with one order line; default: "refuse"
             * @enum {string}
             */
            if_sold_out?: "refuse" | "line";
            /**
             * Format: int64
             * @description the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED
             */
            amount_max?: number;
            /** @description delivery, tax, fees and discounts; only the shop sets them */
            extras?: components["schemas"]["ExtraPut"][];
        };
        OrderPlaced: {
            order_id: components["schemas"]["OrderId"];
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            status: components["schemas"]["OrderStatus"];
            lines: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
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
            /** @description absent if there are none */
            extras?: components["schemas"]["Extra"][];
            currency: components["schemas"]["Currency"];
            /** Format: date-time */
            created_at: string;
            /** Format: date-time */
            pay_by?: string;
            reference?: components["schemas"]["Reference"];
            /** @description a note from the shop or the buyer: one line of up to 120 bytes */
            note?: string;
        };
        OrdersPost: {
            orders: {
                /** @description the Idempotency-Key of this order */
                key: string;
                sale_id: components["schemas"]["Id"];
                lines: {
                    sku: components["schemas"]["Id"];
                    /** Format: int64 */
                    quantity: number;
                }[];
                reference?: components["schemas"]["Reference"];
                /** @description a note from the shop or the buyer: one line of up to 120 bytes */
                note?: string;
                /**
                 * @description line: if sold out, the user enters the waiting line; only for orders with one order line; default: "refuse"
                 * @enum {string}
                 */
                if_sold_out?: "refuse" | "line";
                /**
                 * Format: int64
                 * @description the highest acceptable total in minor units; a higher total is refused with PRICE_CHANGED
                 */
                amount_max?: number;
                /** @description delivery, tax, fees and discounts; only the shop sets them */
                extras?: components["schemas"]["ExtraPut"][];
                user_id: components["schemas"]["Id"];
            }[];
        };
        OrdersPlaced: {
            /** @description in the order of the request */
            results: {
                key: string;
                /**
                 * Format: int64
                 * @description the status that POST /v1/orders would return
                 */
                status: number;
                order?: components["schemas"]["OrderPlaced"];
                problem?: components["schemas"]["Problem"];
                /** @description true if this is the stored response for a known key */
                replayed?: boolean;
                entry?: components["schemas"]["Entry"];
            }[];
        };
        Order: {
            order_id: components["schemas"]["OrderId"];
            /** Format: int64 */
            version: number;
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            status: components["schemas"]["OrderStatus"];
            lines: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
                /** Format: int64 */
                unit_price: number;
                /**
                 * Format: int64
                 * @description the number of refunded or exchanged units
                 */
                refunded: number;
                /**
                 * Format: int64
                 * @description from data format 6 on: the units that left the stock with the refund that ended the order, and that can still be restocked; absent if there are none
                 */
                restockable?: number;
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
            /** @description absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /**
             * Format: int64
             * @description the total of all refunds
             */
            refunded_amount: number;
            currency: components["schemas"]["Currency"];
            /** Format: date-time */
            created_at: string;
            /** Format: date-time */
            pay_by?: string;
            /** Format: date-time */
            changed_at?: string;
            /** Format: int64 */
            created_index?: number;
            /** Format: int64 */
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
             * @description the version in which the shop last changed the amounts of the extras; absent if it has not
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
        };
        OrderChanged: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
        };
        OrderReplaced: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            replaces?: components["schemas"]["OrderId"];
            /** Format: int64 */
            amount?: number;
            currency?: components["schemas"]["Currency"];
            /** Format: date-time */
            pay_by?: string;
        };
        OrderCancel: {
            /** @description cancel only these units; the rest becomes a new order */
            lines?: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
        };
        OrderReplace: {
            lines: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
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
        /** @description send lines, user_id or both; a user can send only lines */
        OrderExchange: {
            /** @description all units of the new order; default: those that the order holds */
            lines?: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
            /** @description the owner of the new order; default: the present one */
            user_id?: components["schemas"]["UserName"];
            /** @description accept units that cost more, without a charge; default: false */
            waive_difference?: boolean;
            /** @description whether the units that a paid order gives back go on sale; default: true */
            restock?: boolean;
        };
        /** @description the new order */
        OrderExchanged: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            replaces: components["schemas"]["OrderId"];
            /**
             * Format: int64
             * @description the total of the new order; 0 if the old order was paid
             */
            amount: number;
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
        };
        OrderRefund: {
            /** @description refund these units only */
            lines?: {
                sku: components["schemas"]["Id"];
                /** Format: int64 */
                quantity: number;
            }[];
            /**
             * Format: int64
             * @description refund this much money, in minor units. Alone it refunds no units, and must not be 0. With lines, from data format 6 on, it replaces their price
             */
            amount?: number;
            /** @description default: false */
            restock?: boolean;
            reason?: string;
        };
        OrderRefunded: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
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
        };
        /** @description send exactly one of the two fields */
        OrderExtend: {
            /**
             * Format: date-time
             * @description the new deadline, later than the present one and at most a year from now
             */
            pay_by?: string;
            /**
             * Format: int64
             * @description milliseconds to add to the deadline; requires an Idempotency-Key
             */
            extend_ms?: number;
        };
        OrderExtended: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            /** Format: date-time */
            pay_by: string;
        };
        OrderPatch: {
            /** @description null removes the value */
            reference?: components["schemas"]["Reference"] | null;
            /** @description null removes the value */
            note?: string | null;
            /** @description null removes the value */
            extras?: components["schemas"]["ExtraPut"][] | null;
            /** @description null removes the value */
            exchanges_closed?: boolean | null;
        };
        /** @description it has the amounts and checkout_url if the request set extras */
        OrderPatched: {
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
            /** @description absent if there are none */
            extras?: components["schemas"]["Extra"][];
            currency?: components["schemas"]["Currency"];
            /** @description where the buyer pays the order (docs/guides/checkout.md); absent if no checkout is configured, nothing is to be paid, or a payment is under way */
            checkout_url?: string;
            /** @description true if the request set it to true */
            exchanges_closed?: boolean;
        };
        OrderRequest: {
            key?: string;
            /** @enum {string} */
            state: "pending" | "placed" | "refused" | "not_placed" | "in_line";
            order_id?: components["schemas"]["OrderId"];
            /** Format: int64 */
            amount?: number;
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description the sum of the order lines
             */
            goods_amount?: number;
            /** Format: date-time */
            created_at?: string;
            /** Format: date-time */
            pay_by?: string;
            user_id?: components["schemas"]["Id"];
            /** @description the order's current status */
            status?: components["schemas"]["OrderStatus"];
            problem?: components["schemas"]["Problem"];
            /**
             * Format: date-time
             * @description for a pending request: the time by which the outcome is known
             */
            until?: string;
            entry_id?: string;
        };
        /** @description The payment's fields can be at the top level or inside data. Unknown fields are ignored */
        PaymentEvent: {
            /** @description payment.succeeded: money was received; payment.refunded: some or all of it was refunded; payment.pending: it is under way; payment.failed: it will not arrive. Other types are ignored */
            type: string;
            /** @description the platform's id of this payment; default: the event's webhook-id */
            payment_id?: string | number | null;
            order_id?: components["schemas"]["OrderId"];
            /** @description the order's reference, as an alternative to order_id */
            reference?: string | null;
            /**
             * Format: int64
             * @description minor units of the currency
             */
            amount?: number;
            /** @description ISO 4217, in any case */
            currency?: string;
            /**
             * Format: date-time
             * @description when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as on time even if it is reported late
             */
            paid_at?: string | number | null;
            /** @description for payment.succeeded: they replace the order's extras if they add up to amount with its order lines. Anything else is ignored */
            extras?: components["schemas"]["ExtraPut"][] | null;
            /**
             * Format: int64
             * @description the order's version when the checkout began; the payment's extras do not count if the order's extras_version is higher. Ignored before data format 6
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
            /** @description for payment.refunded: the reason, such as chargeback */
            reason?: string | null;
            data?: {
                /** @description the platform's id of this payment; default: the event's webhook-id */
                payment_id?: string | number | null;
                order_id?: components["schemas"]["OrderId"];
                /** @description the order's reference, as an alternative to order_id */
                reference?: string | null;
                /**
                 * Format: int64
                 * @description minor units of the currency
                 */
                amount?: number;
                /** @description ISO 4217, in any case */
                currency?: string;
                /**
                 * Format: date-time
                 * @description when the money was sent (RFC 3339 or Unix time in seconds); a payment sent on time counts as on time even if it is reported late
                 */
                paid_at?: string | number | null;
                /** @description for payment.succeeded: they replace the order's extras if they add up to amount with its order lines. Anything else is ignored */
                extras?: components["schemas"]["ExtraPut"][] | null;
                /**
                 * Format: int64
                 * @description the order's version when the checkout began; the payment's extras do not count if the order's extras_version is higher. Ignored before data format 6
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
                /** @description for payment.refunded: the reason, such as chargeback */
                reason?: string | null;
            } & {
                [key: string]: unknown;
            };
        } & {
            [key: string]: unknown;
        };
        OrderPay: {
            /** @description the payment's id at the payment platform */
            payment_id: string;
            /**
             * Format: int64
             * @description what the buyer paid
             */
            amount: number;
            currency: components["schemas"]["Currency"];
            /** @description delivery, tax, fees and discounts; only the shop sets them */
            extras?: components["schemas"]["ExtraPut"][];
            /**
             * Format: int64
             * @description the order's version when the checkout began; the payment's extras do not count if the order's extras_version is higher. Ignored before data format 6
             */
            order_version?: number;
            /**
             * Format: date-time
             * @description when the money was sent
             */
            paid_at?: string;
        };
        OrderPaid: {
            order_id: components["schemas"]["OrderId"];
            status: components["schemas"]["OrderStatus"];
            payment_id: string;
            /** Format: int64 */
            amount: number;
            currency: components["schemas"]["Currency"];
        };
        PaymentOutcome: {
            /** @enum {string} */
            outcome: "paid" | "refund_due" | "rejected" | "unmatched" | "ignored" | "refunded" | "pending" | "failed";
            reason?: string;
            detail?: string;
            order_id?: components["schemas"]["OrderId"];
            status?: components["schemas"]["OrderStatus"];
            /** @description the order that replaced this one; you can report the payment for it */
            replaced_by?: components["schemas"]["OrderId"];
            /**
             * Format: date-time
             * @description for pending and failed: the order's deadline now
             */
            pay_by?: string;
            /**
             * Format: int64
             * @description what the order costs, if the payment differs
             */
            order_amount?: number;
            order_currency?: components["schemas"]["Currency"];
            payment_id?: string;
            /**
             * @description for a refund of a payment that must be refunded in full
             * @enum {string}
             */
            state?: "to_return" | "returned";
            /**
             * Format: int64
             * @description for a refund: the total refunded from the order or, if state is present, from the payment
             */
            refunded_amount?: number;
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description why the payment may have paid its order after all: ORDER_LOST, ORDER_DELETED or PAYMENT_UNKNOWN; do not refund such a payment automatically */
            review_reason?: string;
        };
        Payment: {
            payment_id: string;
            /** @enum {string} */
            state: "to_return" | "returned";
            reason?: string;
            /** Format: int64 */
            amount?: number;
            currency?: components["schemas"]["Currency"];
            /**
             * Format: int64
             * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
             */
            currency_decimals?: number;
            /** @description fields that could not be parsed, as the platform sent them; amount and currency are absent if they are among them */
            unreadable?: string;
            order_id?: components["schemas"]["OrderId"];
            /** Format: date-time */
            received_at?: string;
            /** Format: date-time */
            paid_at?: string;
            /**
             * Format: int64
             * @description the part of amount that is already refunded, if any
             */
            refunded_amount?: number;
            /** @description why the payment may have paid its order after all: ORDER_LOST, ORDER_DELETED or PAYMENT_UNKNOWN; do not refund such a payment automatically */
            review_reason?: string;
        };
        /** @description oldest first */
        OrderPayments: {
            order_id: components["schemas"]["OrderId"];
            /** @description for an order that an exchange created: the order that has the payment */
            paid_with?: components["schemas"]["OrderId"];
            payments: {
                payment_id: string;
                /** @enum {string} */
                outcome: "paid" | "refund_due" | "rejected";
                /** Format: int64 */
                amount?: number;
                currency?: components["schemas"]["Currency"];
                /**
                 * Format: int64
                 * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
                 */
                currency_decimals?: number;
                /** @description why it was rejected */
                reason?: string;
                /** Format: date-time */
                received_at: string;
                /** Format: date-time */
                paid_at?: string;
                /**
                 * Format: int64
                 * @description for a payment to refund: the amount refunded so far
                 */
                refunded_amount?: number;
                /** Format: date-time */
                returned_at?: string;
                returned_by?: string;
            }[];
            refunds: {
                /** Format: date-time */
                refunded_at: string;
                /** Format: int64 */
                amount: number;
                currency: components["schemas"]["Currency"];
                /**
                 * Format: int64
                 * @description decimal places of the currency's minor unit: 2 for EUR, 0 for JPY; absent where ISO 4217 names none
                 */
                currency_decimals?: number;
                reason?: string;
                /** @description the refunded units; empty if only money was refunded; negative if they count as sold again */
                lines: {
                    sku: components["schemas"]["Id"];
                    /** Format: int64 */
                    quantity: number;
                }[];
                restocked: boolean;
                /** @description an API key's name, ctl for holdfastctl, platform for the payment platform */
                by?: string;
            }[];
        };
        LeasePost: {
            name: components["schemas"]["Id"];
            owner: components["schemas"]["Id"];
            /** Format: int64 */
            ttl_ms: number;
        };
        LeaseRenew: {
            owner: components["schemas"]["Id"];
            /** Format: int64 */
            fencing_token: number;
            /** Format: int64 */
            ttl_ms: number;
        };
        Lease: {
            name: components["schemas"]["Id"];
            owner: components["schemas"]["Id"];
            /** Format: int64 */
            fencing_token: number;
            /** Format: date-time */
            expires_at?: string;
        };
        /** @description fields that the shop has not set are absent */
        PageContent: {
            /** @description the shop's name */
            shop?: string;
            /** @description what is sold: plain text of up to 1000 bytes, with line breaks */
            description?: string;
            /**
             * Format: uri
             * @description its host must be listed in the gateway's picture-hosts
             */
            picture_url?: string;
            /** @description the picture's alternative text */
            picture_text?: string;
            /**
             * Format: uri
             * @description shown instead of the shop's name; its host must be listed in picture-hosts
             */
            logo_url?: string;
            /** @description the shop's colour, such as #7a1f5c */
            accent?: string;
            /**
             * Format: uri
             * @description the target of the logo and of the button shown after payment
             */
            home_url?: string;
            /** Format: uri */
            help_url?: string;
            /** Format: uri */
            returns_url?: string;
            /** Format: uri */
            terms_url?: string;
            /** Format: uri */
            privacy_url?: string;
            /** Format: uri */
            imprint_url?: string;
            /** @description shown next to the price, such as: VAT included, plus delivery */
            price_note?: string;
            /** @description for link previews and browsers that request no supported language; default: en */
            language?: string;
            /**
             * @description whether search engines may list the page; absent: noindex
             * @enum {string}
             */
            robots?: "index" | "noindex";
            /** @description with an API key: the fields that this sale overrides */
            own?: string[];
        };
        /** @description a JSON merge patch (RFC 7396): what is not named stays as it is, null resets to the default */
        PageContentPatch: {
            /** @description the shop's name */
            shop?: string | null;
            /** @description what is sold: plain text of up to 1000 bytes, with line breaks */
            description?: string | null;
            /**
             * Format: uri
             * @description its host must be listed in the gateway's picture-hosts
             */
            picture_url?: string | null;
            /** @description the picture's alternative text */
            picture_text?: string | null;
            /**
             * Format: uri
             * @description shown instead of the shop's name; its host must be listed in picture-hosts
             */
            logo_url?: string | null;
            /** @description the shop's colour, such as #7a1f5c */
            accent?: string | null;
            /**
             * Format: uri
             * @description the target of the logo and of the button shown after payment
             */
            home_url?: string | null;
            /** Format: uri */
            help_url?: string | null;
            /** Format: uri */
            returns_url?: string | null;
            /** Format: uri */
            terms_url?: string | null;
            /** Format: uri */
            privacy_url?: string | null;
            /** Format: uri */
            imprint_url?: string | null;
            /** @description shown next to the price, such as: VAT included, plus delivery */
            price_note?: string | null;
            /** @description for link previews and browsers that request no supported language; default: en */
            language?: string | null;
            /**
             * @description whether search engines may list the page; absent: noindex
             * @enum {string|null}
             */
            robots?: "index" | "noindex" | null;
            /** @description with an API key: the fields that this sale overrides */
            readonly own?: string[];
        };
        Denial: {
            user_id: components["schemas"]["Id"];
            denied: boolean;
            reason?: string;
            /** Format: int64 */
            strikes?: number;
            /** Format: date-time */
            until?: string;
        };
        DenialPut: {
            reason?: string;
            /** Format: date-time */
            until?: string;
            readonly user_id?: components["schemas"]["UserName"];
            readonly denied?: boolean;
            /** Format: int64 */
            readonly strikes?: number;
        };
        Buyer: {
            sale_id: components["schemas"]["Id"];
            /**
             * @description the buyer's current situation in this sale
             * @enum {string}
             */
            state: "soon" | "eligibility" | "granted" | "exhausted" | "waiting" | "open" | "line" | "draw" | "not_drawn" | "turn" | "pending" | "paid" | "sold_out" | "expired" | "denied" | "paused" | "closed";
            /**
             * Format: date-time
             * @description when the state changes by itself; absent if unknown
             */
            until?: string;
            /**
             * Format: int64
             * @description milliseconds to wait before polling again
             */
            next_ms: number;
            /**
             * Format: date-time
             * @description the cluster's time
             */
            time: string;
            /** @description true if the buyer can enter the waiting line or draw; absent otherwise */
            can_enter?: boolean;
            /** @description a claim that the user's token needs for the next step, or null; only for user tokens */
            claim_needed?: string | null;
            eligibility?: components["schemas"]["Eligibility"];
            /** @description the most relevant order; with `replaced_by`, unless a refund is due, it went to another user */
            order?: components["schemas"]["Order"];
            /** @description a paid order of the buyer in this sale other than `order`, and not exchanged */
            paid_order_id?: string;
            /**
             * Format: date-time
             * @description when a payment for the unpaid `order` was rejected; absent once it is refunded
             */
            payment_rejected_at?: string;
            /** @description where the buyer pays the order (docs/guides/checkout.md); absent if no checkout is configured, nothing is to be paid, or a payment is under way */
            checkout_url?: string;
            /** @description true: the buyer is on the denylist; absent otherwise */
            denied?: boolean;
            /**
             * Format: date-time
             * @description the buyer is on the denylist until then
             */
            denied_until?: string;
            sale: components["schemas"]["Sale"];
            entry?: components["schemas"]["Entry"];
        };
        EntryPost: {
            sku: components["schemas"]["Id"];
            /** Format: int64 */
            quantity: number;
            /** @description required with an API key */
            user_id?: components["schemas"]["UserName"];
        };
        Entry: {
            entry_id?: string;
            sale_id: components["schemas"]["Id"];
            user_id: components["schemas"]["Id"];
            /** @enum {string} */
            state: "waiting" | "ordered" | "left" | "over";
            sku: components["schemas"]["Id"];
            /** Format: int64 */
            quantity: number;
            /** Format: date-time */
            entered_at?: string;
            /**
             * Format: int64
             * @description entries with an earlier rank; absent before the draw
             */
            people_ahead?: number;
            /** Format: int64 */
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
                /** Format: int64 */
                from: number;
                /** Format: int64 */
                to: number;
            };
            /** @description the order created from this entry */
            order_id?: components["schemas"]["OrderId"];
        };
        Draw: {
            sale_id: components["schemas"]["Id"];
            /** @enum {string} */
            state: "open" | "sealing" | "sealed" | "ranking" | "done";
            /**
             * Format: date-time
             * @description when entries close
             */
            draws_at: string;
            /** @description which public value ranks the entries */
            source: string;
            /** Format: int64 */
            entries?: number;
            /** @description SHA-256 of the list of entries */
            seal?: string;
            value?: string;
        };
        DrawPost: {
            /** @description the public value */
            value: string;
        };
        DrawMade: {
            sale_id: components["schemas"]["Id"];
            value: string;
        };
        Cluster: {
            /** @description healthy, or what is wrong, as in holdfastctl status */
            status: string;
            /** @description false if nobody can order; the first item of problems is the reason */
            takes_orders: boolean;
            /** @description problems that need attention, and what to do */
            problems: string[];
            /** @description upcoming problems, such as a nearly reached limit, and what to do; status stays healthy */
            warnings?: string[];
            /** @description the usage of each cluster limit */
            limits?: {
                name?: string;
                /** Format: int64 */
                used?: number;
                /** Format: int64 */
                max?: number;
            }[];
            /**
             * Format: int64
             * @description absent if there is no leader
             */
            leader_id?: number;
            /** Format: date-time */
            time?: string;
            /** Format: int64 */
            orders_in_memory?: number;
            nodes: {
                /** Format: int64 */
                id: number;
                /** @enum {string} */
                role: "leader" | "follower" | "candidate" | "voter" | "standby" | "spare";
                answers: boolean;
                ready?: boolean;
                /**
                 * Format: int64
                 * @description committed log entries that this node has not applied; without a leader, as far as this node knows
                 */
                entries_behind?: number;
                /** Format: int64 */
                disk_free_bytes?: number;
                disk_low?: boolean;
                /** Format: int64 */
                clock_offset_ms?: number;
                version?: string;
            }[];
            postgres: {
                /**
                 * @description none: the cluster has no PostgreSQL, or there is no leader to report it
                 * @enum {string}
                 */
                state: "none" | "configured" | "connected" | "not connected";
                /** Format: int64 */
                events_pending: number;
                /** Format: int64 */
                lag_ms: number;
                servers: {
                    name: string;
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
                /** Format: int64 */
                step_ms: number;
                placed: number[];
                refused: number[];
                p50_us: number[];
                p99_us: number[];
                /** @description orders placed in the whole cluster; absent if the leader runs an older release */
                cluster_placed?: number[];
                /** @description 429 and 503 */
                turned_away: number[];
                /** @description the leader at the end of each step; 0 if this gateway knew none */
                leader_id: number[];
                /**
                 * Format: date-time
                 * @description when the last step ended, by the cluster's time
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
                /** @description what is wrong with the backup, and what to do; status stays healthy */
                warning?: string;
            };
        };
        Leader: {
            /** Format: int64 */
            node_id: number;
        };
        Caller: {
            /** @description the name of the API key */
            name: string;
            role: string;
            /** @description what the role allows on this listener, such as POST /v1/orders/{order}/refund */
            routes: string[];
        };
        Sink: {
            name: string;
            /** @enum {string} */
            kind: "webhook" | "nats";
            /**
             * @description away: the sink is unavailable; behind: it lags by more than 30 s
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
             * @description events given up on, until an administrator retries or skips them
             */
            events_dead: number;
        };
        Version: {
            program: string;
            version: string;
            api: string;
            /** @description the source commit; ends with +changes if the sources were modified */
            commit: string;
        };
        Time: {
            /** Format: date-time */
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
            /** @description absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop last changed the amounts of the extras; absent if it has not
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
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
            /** @description absent if there are none */
            extras?: components["schemas"]["Extra"][];
            /** @description the order that has the payment, if the exchange of a paid order created this one */
            paid_with?: components["schemas"]["OrderId"];
            /** @description true while a payment for the unpaid order is under way; absent otherwise */
            payment_pending?: boolean;
            /**
             * Format: int64
             * @description the version in which the shop last changed the amounts of the extras; absent if it has not
             */
            extras_version?: number;
            /** @description true if the shop has closed the order to its buyer's exchanges; absent otherwise */
            exchanges_closed?: boolean;
            /**
             * Format: int64
             * @description the amount of this refund; negative after a failed refund or a won dispute
             */
            refunded_now: number;
            /**
             * Format: int64
             * @description the total of all refunds of the order
             */
            refunded_amount: number;
            /** @description whether the units went back on sale */
            restocked: boolean;
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
            /** @description the reason given */
            reason?: string;
            /** @description for a refund: the id of the order's payment; absent if the order has none of its own, and in events from before migration 33. PostgreSQL adds it with an update, so a publication of inserts lacks it */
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
            /** @description why the payment has to be returned: LATE or a refusal code */
            reason: string;
            /** @description why the payment may have paid its order after all: ORDER_LOST, ORDER_DELETED or PAYMENT_UNKNOWN; do not refund such a payment automatically */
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
             * @description written-off units that orders still hold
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
        /** @description `pay_by`, `reference`, `note`, `extras`, `payment_pending`, `exchanges_closed` or `replaced_by` changed, but not the status. Refunded units and amounts are absent, so keep those of earlier events */
        OrderUpdatedEvent: components["schemas"]["OrderEventFields"] & {
            /** @enum {string} */
            type: "order.updated";
            /** @description an API key's name, ctl for holdfastctl, platform for the payment platform; absent if the buyer acted */
            by?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            type: "order.updated";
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
            /** @description why the payment may have paid its order after all: ORDER_LOST, ORDER_DELETED or PAYMENT_UNKNOWN; do not refund such a payment automatically */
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
        /** @description A payment to refund was returned in full; the amounts are absent if that took one step */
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
        /** @description A SKU became available again */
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
        /** @description A SKU is running low */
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
        WebhookEvent: components["schemas"]["OrderPlacedEvent"] | components["schemas"]["OrderPaidEvent"] | components["schemas"]["OrderCancelledEvent"] | components["schemas"]["OrderExpiredEvent"] | components["schemas"]["OrderRefundDueEvent"] | components["schemas"]["OrderRefundedEvent"] | components["schemas"]["OrderPartiallyRefundedEvent"] | components["schemas"]["OrderUpdatedEvent"] | components["schemas"]["OrderExchangedEvent"] | components["schemas"]["OrderExchangePlacedEvent"] | components["schemas"]["PaymentRejectedEvent"] | components["schemas"]["PaymentUnmatchedEvent"] | components["schemas"]["PaymentReturnedEvent"] | components["schemas"]["PaymentPartiallyReturnedEvent"] | components["schemas"]["EligibilityGrantedEvent"] | components["schemas"]["EligibilityRevokedEvent"] | components["schemas"]["StockChangedEvent"] | components["schemas"]["StockSoldOutEvent"] | components["schemas"]["StockAvailableEvent"] | components["schemas"]["StockLowEvent"] | components["schemas"]["SaleChangedEvent"] | components["schemas"]["TestEvent"];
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
            subject?: string;
            /**
             * Format: int64
             * @description position in the request's lines, from 1
             */
            line?: number;
            /** @description when confirming a payment: to_return, returned or not_recorded */
            payment_state?: string;
            /** @description when confirming a payment: why it may have paid the order; do not refund it automatically */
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
            /** @description when confirming a payment: to_return, returned or not_recorded */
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
            /** Format: int64 */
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
            /** Format: date-time */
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
            /** Format: date-time */
            eligibility_opens_at?: string;
            /** Format: date-time */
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
            order_status?: string;
            /** @description the order that took its place */
            replaced_by?: components["schemas"]["OrderId"];
            /** Format: date-time */
            pay_by?: string;
            /** Format: date-time */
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
             * @description units that the order has
             */
            quantity?: number;
            /**
             * Format: int64
             * @description position in the request's lines, from 1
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
            /** Format: date-time */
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
            /** Format: date-time */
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
        /** @description The user is on the denylist */
        ProblemDenylisted: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/denylisted";
            /** @constant */
            status?: 403;
            /** @constant */
            code?: "DENYLISTED";
            /** Format: date-time */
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
            /** Format: int64 */
            limit?: number;
            /**
             * Format: int64
             * @description position in the request's lines, from 1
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
             * @description the claim must be a time of at most this age; absent: any time, or true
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
            /** Format: int64 */
            limit?: number;
            /** Format: int64 */
            orders_left?: number;
            /** Format: int64 */
            units_left?: number;
            order_id?: components["schemas"]["OrderId"];
            /** Format: date-time */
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
             * @description units that can still be ordered; not for users if the sale hides its figures
             */
            available?: number;
            /**
             * Format: int64
             * @description position in the request's lines, from 1
             */
            line?: number;
            order_id?: components["schemas"]["OrderId"];
            /** Format: date-time */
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
            /** Format: int64 */
            amount?: number;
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
            order_status?: string;
            /** @description the order that took its place */
            replaced_by?: components["schemas"]["OrderId"];
            /** @description when confirming a payment: to_return, returned or not_recorded */
            payment_state?: string;
            /** @description when confirming a payment: why it may have paid the order; do not refund it automatically */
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
            /** Format: int64 */
            amount?: number;
            currency?: string;
            /** @description when confirming a payment: to_return, returned or not_recorded */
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
            order_status?: string;
            /** @description the order that took its place */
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
            order_status?: string;
            /** @description the order that took its place */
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
             * @description units that the order has
             */
            quantity?: number;
            /**
             * Format: int64
             * @description position in the request's lines, from 1
             */
            line?: number;
            /** Format: int64 */
            amount?: number;
            currency?: string;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "REFUND_TOO_LARGE";
        };
        /** @description The discounts exceed what the order costs */
        ProblemTotalBelowZero: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/total-below-zero";
            /** @constant */
            status?: 422;
            /** @constant */
            code?: "TOTAL_BELOW_ZERO";
            /** Format: int64 */
            amount?: number;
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
            order_status?: string;
            /** @description the order that took its place */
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
            /** Format: date-time */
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
            order_status?: string;
            /** @description the order that took its place */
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
             * @description position in the request's parts, from 1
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
            /** Format: date-time */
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
            /** Format: int64 */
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
            limit?: string;
            /** Format: int64 */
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
            /** Format: int64 */
            retry_after_ms?: number;
        } & {
            /**
             * @description discriminator enum property added by openapi-typescript
             * @enum {string}
             */
            code: "LOW_SPACE";
        };
        /** @description Selling has not resumed after a restore */
        ProblemOnHold: Omit<components["schemas"]["Problem"], "code"> & {
            /** @constant */
            type?: "/problems/on-hold";
            /** @constant */
            status?: 503;
            /** @constant */
            code?: "ON_HOLD";
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
            /** Format: int64 */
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
        sku: components["schemas"]["Id"];
        sale: components["schemas"]["Id"];
        user: components["schemas"]["UserName"];
        order: components["schemas"]["OrderId"];
        name: components["schemas"]["Id"];
        key: string;
        payment: string;
        file: string;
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
        /** @description filter by user */
        user_id: components["schemas"]["UserName"];
        /** @description filter by reference; an unencoded + is read as a space if no order matches the value with the + */
        reference: components["schemas"]["Reference"];
        /** @description filter by status */
        status: components["schemas"]["OrderStatus"][];
        /** @description list the participants of a finished draw who got no order and did not leave */
        outcome: "not_drawn";
        /** @description only orders created at or after this time */
        from: string;
        /** @description only orders created before this time */
        to: string;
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
        state: "to_return";
        /** @description identifies this request; a retry with the same key returns the original response */
        IdempotencyKey: string;
        /** @description identifies this request; a retry with the same key returns the original response */
        IdempotencyKeyOptional: string;
        /** @description respond-async, wait=SECONDS */
        Prefer: string;
        /** @description 1: the gateway may refuse a user's order without looking up the key. Such a refusal has retry_same_key. Omit the header when you resend a request that got no response */
        FirstTry: string;
        /** @description the expected ETag, a comma-separated list, or *; changes caused by orders are ignored */
        IfMatch: string;
        /** @description *: only if the resource exists (it has no ETag) */
        IfExists: string;
        /** @description *: only if the resource does not exist */
        IfNoneMatch: string;
        WebhookId: string;
        WebhookTimestamp: string;
        WebhookSignature: string;
    };
    requestBodies: never;
    headers: {
        "X-Request-Id": string;
        /** @description the log index that the response reflects */
        "Holdfast-Log-Index": number;
        /** @description version of the resource, for If-Match and If-None-Match */
        ETag: string;
        /** @description the URL of the new resource */
        Location: string;
        /** @description on a retry: the order's current status */
        "Holdfast-Order-Status": components["schemas"]["OrderStatus"];
        /** @description this is the stored response; nothing was executed again */
        "Idempotency-Replayed": "true";
        /** @description rel="next": the next page (RFC 8288) */
        Link: string;
        /** @description with 429, 503 and 504: seconds to wait before a retry */
        "Retry-After": number;
        /** @description the remaining quota of a rate limit */
        RateLimit: string;
        /** @description the limit that applies */
        "RateLimit-Policy": string;
        /** @description with 401 */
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
                /** @description filter by user */
                user_id?: components["parameters"]["user_id"];
                /** @description filter by reference; an unencoded + is read as a space if no order matches the value with the + */
                reference?: components["parameters"]["reference"];
                /** @description filter by status */
                status?: components["parameters"]["status"];
                /** @description only orders created at or after this time */
                from?: components["parameters"]["from"];
                /** @description only orders created before this time */
                to?: components["parameters"]["to"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OrderPage"];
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
                /** @description respond-async, wait=SECONDS */
                Prefer?: components["parameters"]["Prefer"];
                /** @description 1: the gateway may refuse a user's order without looking up the key. Such a refusal has retry_same_key. Omit the header when you resend a request that got no response */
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
            /** @description accepted: get the outcome from Location; or sold out, and the user entered the waiting line */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["SalePut"];
            };
        };
        responses: {
            /** @description done */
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
            /** @description done */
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
                /** @description filter by user */
                user_id?: components["parameters"]["user_id"];
            };
            header?: never;
            path: {
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description 16 hex digits and a line feed for each entry, ascending; Link leads to the next page */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description a stream of events `sale`, whose data is the sale */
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
                key: components["parameters"]["key"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                order: components["parameters"]["order"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                "webhook-id": components["parameters"]["WebhookId"];
                "webhook-timestamp": components["parameters"]["WebhookTimestamp"];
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
            /** @description the event was recorded; the body has the outcome */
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
                state: components["parameters"]["state"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
            };
            header?: never;
            path: {
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
            200: {
                headers: {
                    "X-Request-Id": components["headers"]["X-Request-Id"];
                    "Holdfast-Log-Index": components["headers"]["Holdfast-Log-Index"];
                    Link: components["headers"]["Link"];
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["StockChangePage"];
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
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                name: components["parameters"]["name"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                name: components["parameters"]["name"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                file: components["parameters"]["file"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                type: components["parameters"]["type"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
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
            /** @description done */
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
                sale: components["parameters"]["sale"];
                sku: components["parameters"]["sku"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
                sale: components["parameters"]["sale"];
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
                user: components["parameters"]["user"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
            /** @description done */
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
                "webhook-id": components["parameters"]["WebhookId"];
                "webhook-timestamp": components["parameters"]["WebhookTimestamp"];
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
