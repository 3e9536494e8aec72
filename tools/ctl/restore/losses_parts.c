/* SKUs with parts among the losses. See losses.h.
 *
 * Events name the SKU that was ordered, and not its parts. Those are only in the text of an audit entry, which can be cut or
 * missing. So if such a SKU is lost together with its orders, a person must create it again, and nothing is settled before
 * that: each SKU's units are taken off sale once, under one idempotency key. The cluster is on hold meanwhile. */
#include <inttypes.h>
#include <stdlib.h>

#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

static void count_parts(const struct losses *l, json_t *counts, const char *sku, int64_t units)
{
    struct known_share shares[SKU_PARTS_MAX];
    size_t count = known_skus_expand(&l->skus, str_from(sku), shares);
    if (units != 0 && count == 0) { /* the SKU is lost */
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
            int64_t quantity = s->parts[p].quantity;
            int64_t units =
                (losses_number(l->short_skus, s->parts[p].sku) + quantity - 1) / quantity;
            if (units > losses_number(l->short_skus, s->id)) {
                json_object_set_new(l->short_skus, s->id, json_integer(units));
            }
        }
    }
}

/* ---- the audit entry of a SKU with parts: "parts cup=1 saucer=2; Tea set" ---- */

#define PARTS_PREFIX   "parts "
#define UTF8_TAIL_SIZE 3 /* a text is cut between characters, so up to this many bytes earlier */

struct kit_text {
    char text[REASON_SIZE_MAX + 1]; /* the others point into it */
    const char *skus[SKU_PARTS_MAX], *quantities[SKU_PARTS_MAX], *title;
    size_t count;
};

/* Returns why the entry does not tell the parts and the title, or NULL. An id or a title can contain "=2 " too, so the text is
 * read only if no more places look like the end of a part than the SKU has parts. */
static const char *read_kit(const json_t *entry, struct kit_text *k)
{
    static const char ambiguous[] = "the audit entry is ambiguous";
    const char *reason = losses_text(entry, "reason");
    *k = (struct kit_text){.title = ""};
    if (!str_copy(k->text, sizeof k->text - UTF8_TAIL_SIZE - 1, str_from(reason))) {
        return "the audit entry may be cut off";
    }
    if (strncmp(reason, PARTS_PREFIX, strlen(PARTS_PREFIX)) != 0) {
        return "the audit entry does not list the parts";
    }
    char *next = k->text + strlen(PARTS_PREFIX);
    for (char *at = strchr(next, '='); at != NULL; at = strchr(at + 1, '=')) {
        char *end = at + 1 + strspn(at + 1, "0123456789");
        size_t gap = *end == ' ' ? 1 : strncmp(end, "; ", 2) == 0 ? 2 : 0;
        if (end == at + 1 || (gap == 0 && *end != '\0')) {
            continue;
        }
        if (k->count == SKU_PARTS_MAX) {
            return ambiguous;
        }
        k->skus[k->count] = next;
        k->quantities[k->count++] = at + 1;
        *at = *end = '\0';
        k->title = next = end + gap;
        if (gap == 0) {
            break;
        }
        at = next - 1;
    }
    return (int64_t)k->count == losses_number(entry, "amount") ? NULL : ambiguous;
}

bool losses_add_kit_command(const struct losses *l, json_t *row, const json_t *entry)
{
    struct kit_text k;
    const char *why = read_kit(entry, &k);
    losses_set_change(row, "sku.put", "{s:s, s:n, s:I, s:n}", "by", losses_text(entry, "by"),
                      "title", "parts_count", (json_int_t)losses_number(entry, "amount"), "parts");
    if (why != NULL) {
        losses_add_details(row, "{s:s}", "audit_text", losses_text(entry, "reason"));
        losses_set_obstacle(row, "parts_unknown");
        losses_add_task(row, "repeat_by_hand");
        losses_describe(row, "; no command is listed, because %s: %s", why,
                        losses_text(entry, "reason"));
        return false;
    }
    struct text options = TEXT_INIT;
    json_t *parts = json_array();
    for (size_t i = 0; i < k.count; i++) {
        if (known_skus_find(&l->skus, str_from(k.skus[i])) == NULL) { /* the part is lost too */
            losses_add_command(row, "command", "sku put -- %s", shell_word(k.skus[i]));
        }
        text_appendf(&options, " --part=%s=%s", shell_word(k.skus[i]), k.quantities[i]);
        json_array_append_new(parts, json_pack("{s:s, s:I}", "sku", k.skus[i], "quantity",
                                               (json_int_t)strtoll(k.quantities[i], NULL, 10)));
    }
    losses_add_details(row, "{s:s, s:o}", "title", k.title, "parts", parts);
    losses_add_command(row, "command", "sku put --title=%s%s -- %s", shell_word(k.title),
                       text_cstring(&options), shell_word(losses_text(entry, "about")));
    text_close(&options);
    return true;
}

/* ---- lost SKUs ---- */

constexpr uint32_t PARTS_FORMAT = 5; /* the first data format in which a SKU can have parts */

/* Returns the SKUs that the cluster lacks and PostgreSQL knows the kind of. One with parts has the audit entry that created it,
 * whose amount is their number. Only a SKU without parts has stock changes. */
static json_t *find_created(const struct losses *l)
{
    json_t *created = json_object();
    for (size_t i = 0; i < json_array_size(l->entries); i++) {
        json_t *entry = json_array_get(l->entries, i);
        const char *sku = losses_text(entry, "about");
        if (losses_is_action(entry, "sku.put") &&
            known_skus_find(&l->skus, str_from(sku)) == NULL &&
            losses_number(json_object_get(created, sku), "amount") == 0) {
            json_object_set(created, sku, entry);
        }
    }
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        json_object_set_new(created, losses_text(json_array_get(l->stock_changes, i), "sku"),
                            json_null());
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
        const json_t *last = losses_last_event(l, id);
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
    bool may_be_kit = l->origin.format == 0 || l->origin.format >= PARTS_FORMAT;
    const char *sku;
    json_object_foreach(created, sku, value)
    {
        int64_t parts = losses_number(value, "amount");
        if (parts > 0) {
            json_t *row = losses_add(l, "sku", sku, LOSS_MANUAL,
                                     "the SKU was created with %" PRId64
                                     " %s: create it again with 'sku put --part'",
                                     parts, parts == 1 ? "part" : "parts");
            json_object_set(l->lost_parts, sku,
                            losses_add_kit_command(l, row, value) ? value : json_true());
            losses_add_details(row, "{s:b}", "ordered", json_object_get(ordered, sku) != NULL);
        }
    }
    json_object_foreach(ordered, sku, value)
    {
        if (may_be_kit && known_skus_find(&l->skus, str_from(sku)) == NULL &&
            json_object_get(created, sku) == NULL) {
            json_object_set_new(l->lost_parts, sku, json_true());
            json_t *row = losses_add(
                l, "sku", sku, LOSS_MANUAL,
                "the SKU was created after the backup, and PostgreSQL has no record of whether it "
                "had parts: create it again with 'sku put', adding --part if it had any");
            losses_set_change(row, "sku.put", "{s:n, s:n, s:n, s:n, s:b}", "by", "title",
                              "parts_count", "parts", "ordered", true);
            losses_set_obstacle(row, "parts_unknown");
            losses_add_task(row, "repeat_by_hand");
        }
        l->needs_parts = l->needs_parts || json_object_get(l->lost_parts, sku) != NULL;
    }
    json_decref(created);
    json_decref(ordered);
}

enum ctl_exit losses_read_parts(struct losses *l)
{
    enum ctl_exit rv = known_skus_read(l->ctl, CLIENT_TARGET_LEADER, 0, &l->skus);
    if (rv == CTL_OK) {
        list_lost_parts(l);
    }
    return rv;
}
