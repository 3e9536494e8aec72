/* How many units of each SKU must be missing after a restore, as opposed to oversold. Before data format 9; later formats
 * have losses_booked.c and losses_oversold.c. See losses.h.
 *
 * A SKU's last lost ledger entry tells how many units were missing then. Units that orders gave back later have lowered that number.
 * Those that a refund without restocking has cancelled must be missing again, because its listed command cancels them again.
 *
 * Failure mode: listed commands can also take units that were not missing (l->returned), and would cancel missing ones instead.
 * Such a SKU gets only the missing units that these commands must cancel, and the others become oversold. */
#include "tools/ctl/restore/losses.h"

/* Each member is an object by SKU. */
struct tally {
    json_t *entries;   /* the last lost ledger entry that is not a refund */
    json_t *back;      /* the units that orders gave back after that entry */
    json_t *cancelled; /* the missing units that refunds without restocking have cancelled */
};

/* The refund of a lost order has no command, so its units stay oversold until the order is released. */
static void count_cancelled(const struct losses *l, struct tally *t, const char *order,
                            const char *sku, int64_t units)
{
    const char *first = losses_first_order(losses_last_event(l, order));
    if (json_object_get(l->absent, first != NULL ? first : order) == NULL) {
        losses_count(t->cancelled, sku, units);
    }
}

/* Counts the units that an event takes out of its order, and that do not pass to the order's successor. */
static void count_event(const struct losses *l, struct tally *t, const char *order,
                        const json_t *event)
{
    const json_t *next = losses_last_event(l, losses_text(event, "replaced_by"));
    bool is_exchange = losses_is_type(event, "order.exchanged");
    bool is_end =
        losses_is_type(event, "order.cancelled") || losses_is_type(event, "order.expired");
    bool is_restocked = is_end || json_is_true(json_object_get(event, "restocked"));
    bool is_paid_later = is_end && losses_number(losses_find_event(l, order, "order.paid"),
                                                 "sequence") > losses_number(event, "sequence");
    if (is_paid_later || !(is_end || is_exchange || losses_is_refund(event))) {
        return;
    }
    json_t *given = json_object(), *value;
    const char *sku;
    losses_count_lines(l, given, event, is_end ? "quantity" : "refunded_now", 1);
    if (is_exchange && !is_restocked) {
        losses_count_passed_on(l, given, event, next, -1);
    } else if (is_exchange || is_end) {
        losses_count_lines(l, given, next, "quantity", -1);
    }
    json_object_foreach(given, sku, value)
    {
        int64_t units = json_integer_value(value);
        const json_t *entry = json_object_get(t->entries, sku);
        if (units > 0 && losses_number(event, "sequence") > losses_number(entry, "sequence")) {
            losses_count(t->back, sku, units);
        }
        if (!is_restocked) {
            count_cancelled(l, t, order, sku, units);
        }
    }
    json_decref(given);
}

json_t *losses_count_missing(const struct losses *l)
{
    struct tally t = {.entries = json_object(), .back = json_object(), .cancelled = json_object()};
    json_t *value;
    const char *id;
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        json_t *entry = json_array_get(l->stock_changes, i);
        const char *sku = losses_text(entry, "sku");
        if (strcmp(losses_text(entry, "kind"), "refund") == 0) {
            count_cancelled(l, &t, losses_text(entry, "order"), sku,
                            losses_number(entry, "change"));
        } else {
            json_object_set(t.entries, sku, entry);
        }
    }
    json_object_foreach(l->orders, id, value)
    {
        for (size_t i = 0; i < json_array_size(value); i++) {
            count_event(l, &t, id, json_array_get(value, i));
        }
    }
    json_t *missing = t.cancelled;
    json_object_foreach(t.entries, id, value)
    {
        int64_t left = losses_number(value, "missing") - losses_number(t.back, id);
        if (left > 0 && losses_number(l->returned, id) == 0) {
            losses_count(missing, id, left);
        }
    }
    json_decref(t.entries);
    json_decref(t.back);
    return missing;
}
