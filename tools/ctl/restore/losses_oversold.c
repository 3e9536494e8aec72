/* Which of the units that orders lack are missing, and which are oversold. See losses.h.
 *
 * The sum of a SKU's losses gives it the right stock, but only their order tells missing units from oversold ones. So this file
 * follows the old cluster's figures through the lost events of orders, by the rules of engine/sales/stock.c. It begins at the SKU's
 * last lost ledger entry, or else at the backup.
 *
 * A count that changes nothing then tells the cluster how many units were oversold. Unlike the missing units, that number is the same
 * before and after the listed commands, and after a write-off during the hold. So every run can state it again.
 *
 * The figures of the backup are known only until the first run changes them. Later runs read the number from that run's count. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "tools/ctl/restore/losses.h"

struct figures {
    int64_t free; /* negative by the units that are missing or oversold */
    int64_t missing;
};

static void give_back(struct figures *f, int64_t units)
{
    f->free += units;
    f->missing = MAX(f->missing - units, 0);
}

/* Returns the object in `skus` with the SKU's figures so far, or NULL if they are unknown. */
static json_t *find_figures(const struct losses *l, json_t *skus, const char *id)
{
    const struct known_sku *sku = known_skus_find(&l->skus, str_from(id));
    if (json_object_get(skus, id) == NULL && sku != NULL &&
        sku->stock_version < l->origin.unchanged_below) {
        json_object_set_new(skus, id,
                            json_pack("{s:I, s:I, s:b}", "free",
                                      (json_int_t)(sku->available - sku->missing), "missing",
                                      (json_int_t)sku->missing, "must_record", sku->missing > 0));
    }
    return json_object_get(skus, id);
}

static void begin_at_entry(json_t *skus, const json_t *entry)
{
    json_int_t missing = losses_number(entry, "missing");
    json_object_set_new(skus, losses_text(entry, "sku"),
                        json_pack("{s:I, s:I, s:I, s:s}", "free",
                                  (json_int_t)losses_number(entry, "available") - missing,
                                  "missing", missing, "sequence",
                                  (json_int_t)losses_number(entry, "sequence"), "order",
                                  losses_text(entry, "order")));
}

/* ---- the events of orders ---- */

static bool is_end(const json_t *event)
{
    return losses_is_type(event, "order.cancelled") || losses_is_type(event, "order.expired");
}

/* Whether the order had given up its units, and this payment took them again. */
static bool is_late_payment(const struct losses *l, const json_t *event)
{
    if (!losses_is_type(event, "order.paid") || json_object_get(event, "payment") == NULL) {
        return false;
    }
    return strcmp(losses_text(event, "occurred_at"), losses_text(event, "pay_by")) >= 0 ||
           losses_find_event(l, losses_text(event, "order"), "order.cancelled") != NULL;
}

/* Returns a new object with the units that leave the event's order, or with a negative number, enter it. A replacement or an
 * exchange counts as a whole, with the event of its old order. */
static json_t *count_moved(const struct losses *l, const json_t *event)
{
    json_t *units = json_object();
    bool is_exchange = losses_is_type(event, "order.exchanged");
    bool is_new =
        losses_is_type(event, "order.placed") && json_object_get(event, "replaces") == NULL;
    if (is_new || is_late_payment(l, event)) {
        losses_count_lines(l, units, event, "quantity", -1);
    } else if (is_end(event) || is_exchange || losses_is_refund(event)) {
        losses_count_lines(l, units, event, is_end(event) ? "quantity" : "refunded_now", 1);
    }
    if (is_end(event) || is_exchange) {
        losses_count_lines(l, units, losses_last_event(l, losses_text(event, "replaced_by")),
                           "quantity", -1);
    }
    return units;
}

/* moved: from count_moved. cancelled: those of the units that were not restocked. They left no ledger entry, so they were missing. */
static void move_units(struct figures *f, const json_t *event, int64_t moved, int64_t cancelled)
{
    int64_t others = moved - cancelled;
    if (losses_restores_units(event)) { /* The order took them from the stock, after a count. */
        f->missing += MAX(-moved - MAX(f->free, 0), 0);
        f->free += moved;
    } else if (is_end(event) && json_object_get(event, "replaced_by") != NULL) {
        f->free += moved;
        f->missing = MIN(f->missing, MAX(-f->free, 0));
    } else {
        f->free += MIN(others, 0);
        give_back(f, MAX(others, 0) + cancelled);
    }
}

static void follow_event(const struct losses *l, json_t *skus, const json_t *event)
{
    json_t *moved = count_moved(l, event), *cancelled = losses_count_unrestocked(l, event), *value;
    const char *sku;
    json_object_foreach(moved, sku, value)
    {
        json_t *known = find_figures(l, skus, sku);
        if (known == NULL || losses_number(event, "sequence") < losses_number(known, "sequence")) {
            continue;
        }
        if (strcmp(losses_text(known, "order"), losses_text(event, "order")) == 0) {
            json_object_del(
                known, "order"); /* The ledger entry is this event's, and includes its effect. */
            continue;
        }
        struct figures f = {losses_number(known, "free"), losses_number(known, "missing")};
        move_units(&f, event, json_integer_value(value), losses_number(cancelled, sku));
        json_object_set_new(known, "free", json_integer(f.free));
        json_object_set_new(known, "missing", json_integer(f.missing));
    }
    json_decref(moved);
    json_decref(cancelled);
}

json_t *losses_follow_figures(const struct losses *l)
{
    json_t *skus = json_object(), *all = json_array(), *value;
    const char *id;
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        begin_at_entry(skus, json_array_get(l->stock_changes, i));
    }
    json_object_foreach(l->orders, id, value)
    {
        json_array_extend(all, value);
    }
    const json_t **events = losses_sort_events(all);
    for (size_t i = 0; events[i] != NULL; i++) {
        if (json_object_get(events[i], "is_stray") == NULL) {
            follow_event(l, skus, events[i]);
        }
    }
    free((void *)events);
    json_decref(all);
    return skus;
}

/* ---- the count ---- */

enum ctl_exit losses_prepare_oversold(struct losses *l, const char *id, const json_t *figures,
                                      struct losses_command *out,
                                      char reason[static REASON_SIZE_MAX + 1])
{
    const json_t *recorded = json_object_get(l->oversold, id);
    out->command.key = STR_LITERAL("");
    /* The units that two histories have both sold stay missing. */
    if (l->dry || (figures == NULL && recorded == NULL) || json_array_size(l->strays) > 0) {
        return CTL_OK;
    }
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sku(l->ctl, id, &response);
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Sku *sku = response->skus->items[0];
    int64_t missing = losses_number(figures, "missing");
    int64_t oversold = recorded != NULL ? json_integer_value(recorded)
                                        : MAX(-losses_number(figures, "free") - missing, 0);
    int64_t lacking = MAX(sku->missing - sku->available, 0);
    bool has_missing = missing > 0 || sku->missing > 0 || recorded != NULL;
    bool must_record = recorded == NULL && json_is_true(json_object_get(figures, "must_record"));
    if (must_record || (has_missing && sku->missing != lacking - MIN(oversold, lacking))) {
        char step[40];
        snprintf(step, sizeof step, "oversold-%" PRIu64, sku->stock_version);
        snprintf(reason, REASON_SIZE_MAX + 1, "%" PRId64 HELD_BACK_OVERSOLD,
                 MIN(oversold, UINT32_MAX));
        struct command *c = losses_begin_command(l, out, step, id);
        c->kind = COMMAND_STOCK_COUNT;
        c->if_version = command_if_stock(sku->version, sku->received);
        c->stock_count.sku = str_from(id);
        c->stock_count.reason = str_from(reason);
        c->stock_count.counted = MAX(sku->received, 0);
        c->stock_count.unshipped = -1;
    }
    ctl_free(response);
    return CTL_OK;
}
