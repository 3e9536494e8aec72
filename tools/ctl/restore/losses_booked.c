/* The refunds and exchanges whose effect on the stock is booked in advance. See losses.h.
 *
 * A refund without restocking writes its units off, except those that cancel missing ones. So its effect depends on the order of the
 * SKU's changes, which a restore does not repeat. Its listed command therefore has a key that makes it write off all of its units
 * (command.is_booked). The units that cancelled missing ones count as a lost delivery, as restocked units do.
 *
 * Failure mode: only the lack of a ledger entry shows that a unit was missing. PostgreSQL can lack that entry, or the write-off that
 * made the unit missing. So after the first gap in the events, the units count as written off, and the list asks for a count. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "proto/recovery/restore_key.h"
#include "tools/ctl/restore/losses.h"

/* Clearing a rehearsal restocks what its refunds have written off, so these may cancel missing units as usual. Half-settled losses
 * keep the keys that the earlier release has listed, because a refund under a second key would be made twice. */
bool losses_is_booked(const struct losses *l, const json_t *event)
{
    return !l->origin.is_half_settled && json_object_get(event, "rehearsal") == NULL;
}

const char *losses_refund_key(const struct losses *l, const json_t *event, const char *step,
                              const char *id)
{
    char name[64];
    snprintf(name, sizeof name, "%s%s", losses_is_booked(l, event) ? RESTORE_STEP_BOOKED : "",
             step);
    return losses_key(l, name, id);
}

/* ---- gaps in the events ---- */

void losses_note_sequence(struct losses *l, const json_t *event)
{
    struct losses_sequences *s = &l->sequences;
    if (s->count == s->capacity) {
        s->capacity = 2 * s->capacity + 1024;
        s->items = check_realloc(s->items, s->capacity * sizeof s->items[0]);
    }
    s->items[s->count++] = losses_number(event, "sequence");
}

static int by_value(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

void losses_find_first_gap(struct losses *l)
{
    struct losses_sequences *s = &l->sequences;
    if (s->count > 0) {
        qsort(s->items, s->count, sizeof s->items[0], by_value);
    }
    for (size_t i = 0; i < s->count && s->items[i] <= s->complete_through + 1; i++) {
        s->complete_through = MAX(s->complete_through, s->items[i]);
    }
}

/* ---- units that cancelled missing ones ---- */

json_t *losses_count_unrestocked(const struct losses *l, const json_t *event)
{
    json_t *units = json_object();
    const json_t *next =
        losses_find_event(l, losses_text(event, "replaced_by"), "order.exchange_placed");
    if (json_is_true(json_object_get(event, "restocked")) || losses_restores_units(event)) {
        return units;
    }
    if (losses_is_refund(event)) {
        losses_count_lines(l, units, event, "refunded_now", 1);
    } else if (losses_is_type(event, "order.exchanged") && next != NULL) {
        losses_count_lines(l, units, event, "refunded_now", 1);
        losses_count_passed_on(l, units, event, next, -1);
    }
    return units;
}

void losses_count_cancelled(const struct losses *l, json_t *counts, const char *order,
                            int64_t factor)
{
    const json_t *events = json_object_get(l->orders, order);
    if (!losses_is_booked(l, losses_last_event(l, order))) {
        return;
    }
    json_t *given = json_object(), *value;
    const char *sku;
    for (size_t i = 0; i < json_array_size(events); i++) {
        json_t *units = losses_count_unrestocked(l, json_array_get(events, i));
        json_object_foreach(units, sku, value)
        {
            losses_count(given, sku, json_integer_value(value));
        }
        json_decref(units);
    }
    json_object_foreach(given, sku, value)
    {
        int64_t units =
            json_integer_value(value) - losses_number(json_object_get(l->written_off, order), sku);
        if (units > 0) {
            losses_count(counts, sku, factor * units);
        }
    }
    json_decref(given);
}

static bool has_unrestocked_after_gap(const struct losses *l, const json_t *events)
{
    bool found = false;
    for (size_t i = 0; !found && i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        /* The events of a second history have their own sequence numbers. */
        if (json_object_get(event, "is_stray") != NULL ||
            losses_number(event, "sequence") > l->sequences.complete_through) {
            json_t *units = losses_count_unrestocked(l, event);
            found = json_object_size(units) > 0;
            json_decref(units);
        }
    }
    return found;
}

/* Without the new order, nobody knows whether these units were passed on to it or written off. So they stay withheld. */
static void count_half_exchanged(const struct losses *l, json_t *counts, const json_t *events)
{
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (losses_is_type(event, "order.exchanged") && losses_is_booked(l, event) &&
            !json_is_true(json_object_get(event, "restocked")) &&
            losses_find_event(l, losses_text(event, "replaced_by"), "order.exchange_placed") ==
                NULL) {
            losses_count_lines(l, counts, event, "refunded_now", 1);
        }
    }
}

void losses_write_off_uncertain(struct losses *l)
{
    json_t *uncertain = json_object(), *events, *value;
    const char *order, *sku;
    json_object_foreach(l->orders, order, events)
    {
        json_t *units = json_object();
        if (has_unrestocked_after_gap(l, events)) {
            losses_count_cancelled(l, units, order, 1);
        }
        json_object_foreach(units, sku, value)
        {
            losses_count(losses_object(l->written_off, order), sku, json_integer_value(value));
            losses_count(uncertain, sku, json_integer_value(value));
        }
        json_decref(units);
        count_half_exchanged(l, uncertain, events);
    }
    json_object_foreach(uncertain, sku, value)
    {
        json_int_t units = json_integer_value(value);
        json_t *row =
            losses_add(l, "stock", sku, LOSS_MANUAL,
                       "count this SKU after you have applied the list: its stock can be wrong by "
                       "up to %lld, because PostgreSQL lacks events of a refund or an exchange",
                       units);
        losses_set_change(row, "stock.uncertain", "{s:I}", "units", units);
        losses_add_task(row, "count_stock");
    }
    json_decref(uncertain);
}

void losses_book_cancelled(struct losses *l)
{
    const char *order;
    json_t *events;
    json_object_foreach(l->orders, order, events)
    {
        const char *first = losses_first_order(losses_last_event(l, order));
        if (json_object_get(l->absent, first != NULL ? first : order) == NULL) {
            losses_count_cancelled(l, l->units, order, 1);
        }
    }
}
