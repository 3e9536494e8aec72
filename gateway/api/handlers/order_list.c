/* GET /v1/orders: the filters, and what a warehouse key may see of the result. */
#include "gateway/api/handlers/handlers.h"

#include "base/clock.h"
#include "gateway/api/request/query_plus.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/refusal_note.h"
#include "gateway/api/upstream/upstream.h"

/* ?status=paid,refunded: fills statuses, at most one of each. False: one of them is no status. */
static bool read_statuses(struct str text, uint32_t statuses[static ORDER_REFUNDED], size_t *count)
{
    uint32_t seen = 0;
    *count = 0;
    for (uint32_t begin = 0, end; begin <= text.len; begin = end + 1) {
        for (end = begin; end < text.len && text.ptr[end] != ','; end++) {
        }
        enum order_status s = ORDER_PENDING_PAYMENT;
        struct str name = {text.ptr + begin, end - begin};
        while (s <= ORDER_REFUNDED && !str_equal(name, str_from(order_status_name(s)))) {
            s++;
        }
        if (s > ORDER_REFUNDED) {
            return false;
        }
        if ((seen >> s & 1) == 0) {
            statuses[(*count)++] = s;
        }
        seen |= 1u << s;
    }
    return true;
}

/* ?status, ?from and ?to. Returns false after answering with a problem. */
static bool read_filters(struct exchange *x, Holdfast__List *list,
                         uint32_t statuses[static ORDER_REFUNDED])
{
    struct str status = exchange_query(x, "status");
    struct str from = exchange_query(x, "from"), to = exchange_query(x, "to");
    list->statuses = statuses;
    if (status.ptr != NULL && !read_statuses(status, statuses, &list->n_statuses)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:status",
                     "status must be pending_payment, paid, cancelled, expired, refund_due or "
                     "refunded. Separate several values with commas.");
        return false;
    }
    bool from_good = from.ptr == NULL || clock_parse_rfc3339(from, &list->from_ms) == 0;
    if (!from_good || (to.ptr != NULL && clock_parse_rfc3339(to, &list->to_ms) != 0)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, from_good ? "query:to" : "query:from",
                     "This must be an RFC 3339 time such as 2026-11-22T15:00:00Z.");
        return false;
    }
    if (to.ptr != NULL && list->to_ms <= list->from_ms) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:to", "`to` must be later than `from`.");
        return false;
    }
    return true;
}

static bool has_shelf_filters(const struct exchange *x)
{
    return exchange_query(x, "sku").ptr != NULL || exchange_query(x, "unshipped").ptr != NULL;
}

/* ?sku and ?unshipped. Returns false after responding with a problem. */
static bool read_shelf_filters(struct exchange *x, Holdfast__List *list)
{
    struct str sku = exchange_query(x, "sku");
    struct str unshipped = exchange_query(x, "unshipped");
    if (sku.ptr != NULL && !str_is_name(sku, ID_SIZE_MAX)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:sku", "This is not a valid ID.");
        return false;
    }
    if (unshipped.ptr != NULL && !str_equal(unshipped, STR_LITERAL("true"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:unshipped",
                     "unshipped must be true, or omitted.");
        return false;
    }
    if (sku.ptr != NULL) {
        list->sku = (char *)(uintptr_t)sku.ptr;
    }
    list->unshipped = unshipped.ptr != NULL;
    return true;
}

/* Like every refusal of a role, this one goes into the audit log. */
static void refuse_warehouse(struct exchange *x, const char *field, const char *detail)
{
    x->refusal = PROBLEM_FORBIDDEN;
    refusal_note(x, x->route->segments);
    problem_send(x, PROBLEM_FORBIDDEN, field, detail);
}

/* Returns false after refusing the request. A filter by buyer or reference would reveal what the result leaves out. */
static bool check_warehouse_query(struct exchange *x)
{
    bool names_user = exchange_query(x, "user_id").ptr != NULL;
    if (names_user || exchange_query(x, "reference").ptr != NULL) {
        refuse_warehouse(x, names_user ? "query:user_id" : "query:reference",
                         "A warehouse key cannot filter orders by buyer or reference.");
        return false;
    }
    if (!has_shelf_filters(x)) {
        refuse_warehouse(x, NULL,
                         "A warehouse key can list orders only with the filter sku or unshipped.");
        return false;
    }
    return true;
}

/* This names each field, so that a field that orders gain later stays hidden. */
static void write_for_warehouse(struct json_writer *w, const Holdfast__Order *order)
{
    json_object_begin(w);
    json_put(w, "order_id", order_id, order->id);
    json_put(w, "version", uint, order->version);
    json_put(w, "sale_id", text, str_from(order->sale));
    json_put(w, "status", text, str_from(order_status_name((enum order_status)order->status)));
    json_key(w, STR_LITERAL("lines"));
    json_array_begin(w);
    for (size_t i = 0; i < order->n_lines; i++) {
        const Holdfast__OrderLine *line = order->lines[i];
        json_object_begin(w);
        json_put(w, "sku", text, str_from(line->sku));
        json_put(w, "quantity", uint, line->quantity);
        json_put(w, "refunded", uint, line->refunded);
        if (line->shipped != 0) {
            json_put(w, "shipped", uint, line->shipped);
        }
        json_object_end(w);
    }
    json_array_end(w);
    json_put(w, "created_at", time, order->created_ms);
    json_put(w, "changed_at", time, order->changed_ms);
    if (order->rehearsal) {
        json_put(w, "rehearsal", bool, true);
    }
    json_object_end(w);
}

static void listed(struct exchange *x, const Holdfast__Response *r)
{
    if (x->caller.role != ROLE_WAREHOUSE) {
        reads_answer_page(x, r);
        return;
    }
    struct json_writer w = reads_page_begin(x);
    for (size_t i = 0; i < r->orders->n_items; i++) {
        write_for_warehouse(&w, r->orders->items[i]);
    }
    reads_page_end(x, &w, r);
}

void orders_list(struct exchange *x)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    uint32_t statuses[ORDER_REFUNDED];
    struct str sale = exchange_query(x, "sale_id"), user = exchange_query(x, "user_id");
    if (x->caller.role == ROLE_WAREHOUSE && !check_warehouse_query(x)) {
        return;
    }
    if (x->caller.role == ROLE_USER) {
        query_plus_settle_own(x);
        if (user.ptr != NULL && !str_equal(user, str_from(x->caller.name))) {
            problem_send(x, PROBLEM_FORBIDDEN, "query:user_id",
                         "Users can only see their own orders.");
            return;
        }
        user = str_from(x->caller.name);
    }
    bool sale_good = sale.ptr == NULL || str_is_name(sale, ID_SIZE_MAX);
    if (!sale_good || (user.ptr != NULL && !str_is_name(user, ID_SIZE_MAX))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, sale_good ? "query:user_id" : "query:sale_id",
                     "This is not a valid ID.");
        return;
    }
    struct str reference = exchange_query(x, "reference");
    if (reference.ptr != NULL && !str_is_name(reference, REFERENCE_SIZE_MAX)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:reference",
                     "A reference must be 1 to 64 bytes of visible UTF-8 text without leading or "
                     "trailing spaces.");
        return;
    }
    if (!read_shelf_filters(x, &list) || query_plus_settle(x)) {
        return;
    }
    list.sale = (char *)(uintptr_t)(sale.ptr != NULL ? sale.ptr : "");
    list.user = (char *)(uintptr_t)(user.ptr != NULL ? user.ptr : "");
    list.reference = (char *)(uintptr_t)(reference.ptr != NULL ? reference.ptr : "");
    list.archive = true;
    if (read_filters(x, &list, statuses) && reads_page(x, &list)) {
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list, 0, listed);
    }
}
