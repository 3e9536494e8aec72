/* order list. With --sku or --unshipped, it also shows what has been shipped, and a warehouse credential gets redacted orders. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/ctl.h"

#define REDACTED_COLUMNS                                                                           \
    "order_id=ORDER, status, lines:ordered, created_at=CREATED, lines:held=HOLDS"

/* --status: each once, however often it is given. */
static void read_statuses(const struct ctl_value *given, Holdfast__List *list)
{
    for (enum order_status s = ORDER_PENDING_PAYMENT; s <= ORDER_REFUNDED; s++) {
        bool wanted = false;
        for (size_t i = 0; i < given->items_count; i++) {
            wanted = wanted || strcmp(given->items[i], order_status_name(s)) == 0;
        }
        if (wanted) {
            list->statuses[list->n_statuses++] = s;
        }
    }
}

/* A hidden amount must not appear as 0. */
static json_t *make_redacted_record(const void *message)
{
    static const char *const shown[] = {"order_id", "status", "version", "created_at", "lines"};
    json_t *order = ctl_record(&record_order, message);
    json_t *record = json_object();
    for (size_t i = 0; i < ARRAY_COUNT(shown); i++) {
        json_object_set(record, shown[i], json_object_get(order, shown[i]));
    }
    const json_t *lines = json_object_get(record, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_object_del(json_array_get(lines, i), "unit_price");
    }
    json_decref(order);
    return record;
}

static enum ctl_exit print_orders(struct ctl *ctl, Holdfast__List *body)
{
    bool is_about_shelf = ctl_given(ctl, "sku") || ctl_given(ctl, "unshipped");
    /* The node would ignore these in a redacted list, so the request stays one that it refuses. */
    bool filters_hidden =
        ctl_given(ctl, "sale") || ctl_given(ctl, "user") || ctl_given(ctl, "reference");
    bool is_redacted = is_about_shelf && !filters_hidden && !ctl_may(ctl, CREDENTIAL_READS_ORDERS);
    struct text columns = TEXT_INIT;
    text_appendf(&columns, "%s%s", is_redacted ? REDACTED_COLUMNS : ctl->arguments.command->columns,
                 is_about_shelf ? ", lines:shipped=SHIPPED" : "");
    const struct ctl_listing listing = {.question = {HOLDFAST__REQUEST__BODY_LIST_ORDERS, body,
                                                     CTL_TARGET_CHOSEN, .redacted = is_redacted},
                                        .columns = text_cstring(&columns),
                                        .make_record = is_redacted ? make_redacted_record : NULL};
    enum ctl_exit rv = ctl_print_listing(ctl, &listing);
    text_close(&columns);
    return rv;
}

enum ctl_exit order_list(struct ctl *ctl)
{
    uint32_t statuses[ORDER_REFUNDED];
    Holdfast__List *body = ctl_make_body(ctl, HOLDFAST__REQUEST__BODY_LIST_ORDERS);
    body->archive = true;
    body->unshipped = ctl_given(ctl, "unshipped");
    body->statuses = statuses;
    read_statuses(ctl_value(ctl, "status"), body);
    enum ctl_exit rv = ctl_resolve_time(ctl, ctl_value(ctl, "from"), &body->from_ms);
    rv = rv == CTL_OK ? ctl_resolve_time(ctl, ctl_value(ctl, "to"), &body->to_ms) : rv;
    rv = rv == CTL_OK ? ctl_open(ctl) : rv;
    rv = rv == CTL_OK ? print_orders(ctl, body) : rv;
    free(body);
    return rv;
}
