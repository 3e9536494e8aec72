/* The list of SKUs and the history of one, with their query parameters. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/query_plus.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/record/words.h"

/* Returns false if the text names no filter. */
static bool parse_stock_filter(struct str text, uint32_t *filter)
{
    static const char *const names[] = {[STOCK_FILTER_LOW] = "low",
                                        [STOCK_FILTER_SOLD_OUT] = "sold_out",
                                        [STOCK_FILTER_MISSING] = "missing"};
    for (*filter = STOCK_FILTER_LOW; *filter < ARRAY_COUNT(names); (*filter)++) {
        if (str_equal(text, str_from(names[*filter]))) {
            return true;
        }
    }
    return false;
}

/* Unlike an ID, a prefix can end with a space. */
static bool is_prefix(struct str text)
{
    struct str trimmed = text;
    while (trimmed.len > 0 && trimmed.ptr[trimmed.len - 1] == ' ') {
        trimmed.len--;
    }
    return text.len <= ID_SIZE_MAX && str_is_name(trimmed, ID_SIZE_MAX);
}

void skus_list(struct exchange *x)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct str prefix = exchange_query(x, "prefix");
    struct str stock = exchange_query(x, "stock");
    if (prefix.len > 0 && !is_prefix(prefix)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:prefix",
                     "prefix must be the beginning of an ID: at most 64 bytes of visible UTF-8 "
                     "text without leading spaces.");
        return;
    }
    if (stock.ptr != NULL && !parse_stock_filter(stock, &list.level)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:stock",
                     "stock must be low, sold_out or missing.");
        return;
    }
    if (query_plus_settle(x)) {
        return;
    }
    if (prefix.len > 0) {
        list.prefix = (char *)(uintptr_t)prefix.ptr;
    }
    if (reads_page(x, &list)) {
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_SKUS, &list, 0, reads_answer_page);
    }
}

void skus_list_changes(struct exchange *x)
{
    struct str shipments = exchange_query(x, "shipments");
    bool with_shipments = str_equal(shipments, STR_LITERAL("true"));
    if (shipments.ptr != NULL && !with_shipments && !str_equal(shipments, STR_LITERAL("false"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:shipments",
                     "shipments must be true or false.");
        return;
    }
    Holdfast__List page = HOLDFAST__LIST__INIT;
    if (!reads_page(x, &page)) {
        return;
    }
    Holdfast__ListStockChanges list = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    list.sku = (char *)(uintptr_t)x->params[0].ptr;
    list.cursor = page.cursor;
    list.limit = page.limit;
    list.with_shipments = with_shipments;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, &list, 0, reads_answer_page);
}
