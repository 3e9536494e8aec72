/* What the shelf needs after a restore, apart from shipments and the sums of stock. See losses.h and
 * docs/internals/design/stock.md.
 *
 * Two facts are in no sum, and each is repeated as a count that changes nothing. The withholding of an earlier restore's order may
 * have ended. And a SKU may have been counted, so that a won dispute must take its unshipped units from the stock.
 * A count or a restock also ends the wait of units for a restock.
 *
 * The ledger does not tell the forms of a count apart. A lost count is taken for one of the units on hand if the shop reports
 * shipments. If that is wrong, a won dispute adds too few units, never too many. */
#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/restore/losses.h"

#define COUNTED_REASON   "counted before a restore"
#define RESTOCKED_REASON "restocked before a restore"
#define WINDOW_COUNTS    256

/* ---- the end of a withholding ---- */

enum ctl_exit losses_end_withholding(struct ctl *ctl, const char *key, const char *id,
                                     const struct held_back_end *end, struct reply *reply)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sku(ctl, id, &response);
    *reply = (struct reply){.result = RESULT_NOT_FOUND};
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Sku *sku = response->skus->items[0];
    char reason[REASON_SIZE_MAX + 1];
    held_back_write_end(reason, end);
    struct command c = {.kind = COMMAND_STOCK_COUNT,
                        .key = str_from(key),
                        .if_version = command_if_stock(sku->version, sku->received),
                        .stock_count = {.sku = str_from(id),
                                        .reason = str_from(reason),
                                        .counted = sku->received > 0 ? sku->received : 0,
                                        .unshipped = -1}};
    rv = ctl_submit_quietly(ctl, &c, reply);
    ctl->has_changed = ctl->has_changed || rv == CTL_OK;
    ctl_free(response);
    return rv;
}

static enum ctl_exit repeat_end(struct losses *l, const char *sku, const char *name, int64_t units)
{
    struct held_back_end end = {.units = units, .is_shipped = strstr(name, " shipped") != NULL};
    struct reply reply;
    (void)str_copy(end.order, sizeof end.order, str_from(name));
    json_t *subject = json_sprintf("%s %s", name, sku);
    enum ctl_exit rv = losses_end_withholding(
        l->ctl, losses_key(l, "end", json_string_value(subject)), sku, &end, &reply);
    json_decref(subject);
    if (rv == CTL_OK && result_is_try_again((enum result)reply.result)) {
        ctl_refused(l->ctl, &reply, NULL);
        return CTL_REFUSED;
    }
    return rv;
}

enum ctl_exit losses_repeat_ends(struct losses *l)
{
    enum ctl_exit rv = CTL_OK;
    const char *sku, *name;
    json_t *ends, *units;
    json_object_foreach(l->ends, sku, ends)
    {
        json_object_foreach(ends, name, units)
        {
            if (rv == CTL_OK && !l->dry && json_integer_value(units) > 0) {
                rv = repeat_end(l, sku, name, json_integer_value(units));
            }
        }
    }
    return rv;
}

/* ---- units that came back to their order ---- */

/* Adds the units of the event that count as sold again. */
static void count_restored(const struct losses *l, json_t *counts, const json_t *event)
{
    if (losses_restores_units(event)) {
        losses_count_lines(l, counts, event, "refunded_now", -1);
    }
}

/* Whether the order's first lost refund of units is a won dispute. Its command then meets the write-off that the backup has. */
static bool reverses_backup(const json_t *events)
{
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (losses_restores_units(event)) {
            return strcmp(losses_text(event, "by"), "platform") == 0;
        }
        if (losses_is_type(event, "order.refunded")) {
            return false;
        }
    }
    return false;
}

/* Units that count as sold again without a ledger entry were taken from the stock, because a count had found them. */
static void count_taken_from_stock(struct losses *l, const char *order, const json_t *events)
{
    json_t *restored = json_object(), *value;
    const char *sku;
    for (size_t i = 0; i < json_array_size(events); i++) {
        count_restored(l, restored, json_array_get(events, i));
    }
    json_object_foreach(restored, sku, value)
    {
        int64_t units =
            json_integer_value(value) - losses_number(json_object_get(l->written_back, order), sku);
        if (units > 0 && reverses_backup(events)) {
            json_object_set_new(l->counted_first, sku, json_true());
        } else if (units > 0) {
            losses_count(l->units, sku, -units);
        }
    }
    json_decref(restored);
}

void losses_count_taken_from_stock(struct losses *l)
{
    const char *order;
    json_t *events;
    json_object_foreach(l->orders, order, events)
    {
        const json_t *last = losses_last_event(l, order);
        const char *first = losses_first_order(last);
        if (json_object_get(last, "rehearsal") == NULL &&
            json_object_get(l->absent, first != NULL ? first : order) == NULL) {
            count_taken_from_stock(l, order, events);
        }
    }
}

/* ---- counts ---- */

static bool states_oversold(const json_t *entry)
{
    uint32_t units;
    return losses_number(entry, "change") == 0 &&
           held_back_read_oversold(str_from(losses_text(entry, "reason")), &units);
}

/* Returns a new object with the step of each counted SKU. A SKU whose listed refunds must precede the count gets it at the end. */
static json_t *plan_counts(const struct losses *l, bool is_final)
{
    json_t *steps = json_object(), *refunded = json_object(), *value;
    const char *sku;
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        const json_t *entry = json_array_get(l->stock_changes, i);
        const char *kind = losses_text(entry, "kind");
        struct held_back held = {0};
        sku = losses_text(entry, "sku");
        held_back_add_entry(&held, STOCK_COUNT, 0, str_from(losses_text(entry, "reason")));
        if (strcmp(kind, "refund") == 0) {
            losses_count(refunded, sku, losses_number(entry, "change") > 0 ? 1 : 0);
        } else if (strcmp(kind, "count") == 0 && held.units == 0 && held.departed == 0 &&
                   !states_oversold(entry)) {
            bool is_after_refund = json_object_get(refunded, sku) != NULL;
            bool must_wait =
                losses_number(refunded, sku) > 0 && json_object_get(l->counted_first, sku) == NULL;
            json_object_set_new(steps, sku,
                                json_pack("{s:s, s:b}", "step",
                                          is_final && is_after_refund ? "counted-last" : "counted",
                                          "waits", must_wait && !is_final));
        }
    }
    json_t *planned = json_object();
    json_object_foreach(steps, sku, value)
    {
        if (!json_is_true(json_object_get(value, "waits"))) {
            json_object_set(planned, sku, json_object_get(value, "step"));
        }
    }
    json_decref(steps);
    json_decref(refunded);
    return planned;
}

/* A SKU with a negative on_hand cannot be counted. Its stock row raises it before the final run. */
static enum ctl_exit prepare_count(struct losses *l, const char *id, const char *step,
                                   struct losses_command *out)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sku(l->ctl, id, &response);
    out->command.key = STR_LITERAL("");
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Sku *sku = response->skus->items[0];
    /* The stock row has the units that the lost count found among those that waited for a restock. */
    int64_t counted = sku->on_hand - sku->to_restock;
    if (counted >= 0 && (l->has_shipments || sku->shipped > 0 || sku->to_restock > 0 ||
                         json_object_get(l->counted_first, id) != NULL)) {
        struct command *c = losses_begin_command(l, out, step, id);
        c->kind = COMMAND_STOCK_COUNT;
        c->stock_count.sku = str_from(id);
        c->stock_count.reason = STR_LITERAL(COUNTED_REASON);
        c->stock_count.unshipped = -1;
        c->stock_count.counted = counted;
        c->stock_count.is_on_hand = true;
        c->stock_count.stock_version = sku->stock_version;
    }
    ctl_free(response);
    return CTL_OK;
}

/* The stock row has the units of a lost restock, so they would be on hand twice while they still wait for one. A count in the older
 * form ends that wait for all units of the SKU, and does not keep a later restock from adding those of other orders. */
static enum ctl_exit repeat_restock(struct losses *l, const char *id)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sku(l->ctl, id, &response);
    if (rv != CTL_OK || response == nullptr) {
        return rv;
    }
    const Holdfast__Sku *sku = response->skus->items[0];
    if (sku->to_restock > 0) {
        struct losses_command count = {};
        struct command *c = losses_begin_command(l, &count, "restocked", id);
        c->kind = COMMAND_STOCK_COUNT;
        c->if_version = command_if_stock(sku->version, sku->received);
        c->stock_count.sku = str_from(id);
        c->stock_count.reason = STR_LITERAL(RESTOCKED_REASON);
        c->stock_count.counted = sku->received > 0 ? sku->received : 0;
        c->stock_count.unshipped = -1;
        rv = losses_submit_together(l, &count, 1);
    }
    ctl_free(response);
    return rv;
}

static enum ctl_exit repeat_restocks(struct losses *l)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < json_array_size(l->stock_changes); i++) {
        const json_t *entry = json_array_get(l->stock_changes, i);
        if (strcmp(losses_text(entry, "kind"), "refund") == 0 &&
            losses_number(entry, "change") > 0 &&
            strcmp(losses_text(entry, "by"), "platform") != 0) {
            rv = repeat_restock(l, losses_text(entry, "sku"));
        }
    }
    return rv;
}

enum ctl_exit losses_repeat_counts(struct losses *l, bool is_final)
{
    if (l->dry) {
        return CTL_OK;
    }
    struct losses_command *counts = check_calloc(WINDOW_COUNTS, sizeof counts[0]);
    json_t *steps = plan_counts(l, is_final);
    enum ctl_exit rv = CTL_OK;
    void *next = json_object_iter(steps);
    while (rv == CTL_OK && next != NULL) {
        size_t count = 0;
        for (; rv == CTL_OK && next != NULL && count < WINDOW_COUNTS;
             next = json_object_iter_next(steps, next)) {
            rv = prepare_count(l, json_object_iter_key(next),
                               json_string_value(json_object_iter_value(next)), &counts[count++]);
        }
        rv = rv == CTL_OK ? losses_submit_together(l, counts, count) : rv;
    }
    json_decref(steps);
    free(counts);
    return rv == CTL_OK && is_final ? repeat_restocks(l) : rv;
}
