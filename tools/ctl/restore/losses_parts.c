/* SKUs with parts among the losses. See losses.h.
 *
 * Events name the SKU that was ordered, and only the engine knows its parts. So if such a SKU is lost together with its orders,
 * nobody can tell which units they took. A person must create the SKU again, and nothing is settled before that: each SKU's
 * units are taken off sale once, under one idempotency key. The cluster is on hold meanwhile. */
#include <inttypes.h>

#include "tools/ctl/restore/losses.h"

static void count_parts(const struct losses *l, json_t *counts, const char *sku, int64_t units)
{
    struct known_share shares[SKU_PARTS_MAX];
    size_t count = known_skus_expand(&l->skus, str_from(sku), shares);
    if (units != 0 && count == 0) { /* the SKU is lost, or the format has no parts */
        losses_count(counts, sku, units);
    }
    for (size_t s = 0; units != 0 && s < count; s++) {
        losses_count(counts, shares[s].sku->id, units * shares[s].quantity);
    }
}

void losses_count_lines(const struct losses *l, json_t *counts, const json_t *event,
                        const char *member, int64_t factor)
{
    const json_t *lines = json_object_get(event, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        count_parts(l, counts, losses_text(line, "sku"), factor * losses_number(line, member));
    }
}

const json_t *losses_find_line(const json_t *event, const char *sku)
{
    const json_t *lines = json_object_get(event, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        if (strcmp(losses_text(json_array_get(lines, i), "sku"), sku) == 0) {
            return json_array_get(lines, i);
        }
    }
    return NULL;
}

void losses_count_passed_on(const struct losses *l, json_t *counts, const json_t *given,
                            const json_t *placed, int64_t factor)
{
    const json_t *lines = json_object_get(placed, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *sku = losses_text(json_array_get(lines, i), "sku");
        int64_t wanted = losses_number(json_array_get(lines, i), "quantity");
        int64_t held = losses_number(losses_find_line(given, sku), "refunded_now");
        count_parts(l, counts, sku, factor * (held < wanted ? held : wanted));
    }
}

void losses_add_short_parts(struct losses *l)
{
    for (size_t i = 0; i < l->skus.count; i++) {
        const struct known_sku *s = &l->skus.skus[i];
        for (size_t p = 0; p < s->parts_count; p++) {
            if (json_object_get(l->short_skus, s->parts[p].sku) != NULL) {
                losses_count(l->short_skus, s->id, 0);
            }
        }
    }
}

/* Returns the SKUs that the cluster lacks and PostgreSQL knows the kind of, each with its number of parts. The audit entry of
 * the command that created a SKU has that number, and only a SKU without parts has stock changes. */
static json_t *find_created(const struct losses *l)
{
    json_t *created = json_object();
    for (size_t i = 0; i < json_array_size(l->entries); i++) {
        const json_t *entry = json_array_get(l->entries, i);
        const char *sku = losses_text(entry, "about");
        if (strcmp(losses_text(entry, "action"), "sku.put") == 0 &&
            known_skus_find(&l->skus, str_from(sku)) == NULL && losses_number(created, sku) == 0) {
            losses_count(created, sku, losses_number(entry, "amount"));
        }
    }
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        losses_count(created, losses_text(json_array_get(l->stock_changes, i), "sku"), 0);
    }
    return created;
}

/* Returns the SKUs of lost orders that were neither cancelled nor expired, nor placed in a rehearsal. */
static json_t *find_ordered(const struct losses *l)
{
    json_t *ordered = json_object(), *events;
    const char *id;
    json_object_foreach(l->orders, id, events)
    {
        const json_t *last = json_array_get(events, json_array_size(events) - 1);
        if (!losses_is_type(last, "order.cancelled") && !losses_is_type(last, "order.expired") &&
            json_object_get(last, "rehearsal") == NULL) {
            losses_count_lines(l, ordered, last, "quantity", 1);
        }
    }
    return ordered;
}

static void list_lost_parts(struct losses *l)
{
    json_t *created = find_created(l), *ordered = find_ordered(l), *value;
    const char *sku;
    json_object_foreach(created, sku, value)
    {
        if (json_integer_value(value) > 0) {
            json_object_set_new(l->lost_parts, sku, json_true());
            losses_add(l, "sku", sku, LOSS_MANUAL,
                       "the SKU was created with %" PRId64
                       " %s, which PostgreSQL does not know: create it again with sku put --part",
                       (int64_t)json_integer_value(value),
                       json_integer_value(value) == 1 ? "part" : "parts");
        }
    }
    json_object_foreach(ordered, sku, value)
    {
        if (known_skus_find(&l->skus, str_from(sku)) == NULL &&
            json_object_get(created, sku) == NULL) {
            json_object_set_new(l->lost_parts, sku, json_true());
            losses_add(l, "sku", sku, LOSS_MANUAL,
                       "the SKU is new, and PostgreSQL does not know whether it had parts: create "
                       "it again with sku put, and with --part if it had any");
        }
        l->needs_parts = l->needs_parts || json_object_get(l->lost_parts, sku) != NULL;
    }
    json_decref(created);
    json_decref(ordered);
}

enum ctl_exit losses_read_parts(struct losses *l)
{
    if (l->format < LOSSES_TOTALS_FORMAT) {
        return CTL_OK;
    }
    enum ctl_exit rv = known_skus_read(l->ctl, CLIENT_TARGET_LEADER, 0, &l->skus);
    if (rv == CTL_OK) {
        list_lost_parts(l);
    }
    return rv;
}
