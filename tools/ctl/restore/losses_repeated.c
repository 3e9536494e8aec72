/* Which manual rows a person has repeated. See losses.h.
 *
 * A row expects the audit entries that its command makes. It is repeated if the restored cluster's audit log has them, so the
 * same change by other means counts too. Each entry serves one row. A row that expects nothing is not repeated: it has no
 * command, or it is listed only as long as the cluster or the database lacks its change. */
#include <stdio.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/restore/losses.h"

#define NAMED_ROWS_MAX 20

void losses_expect(struct losses *l, json_t *row, json_t *entry)
{
    CHECK(entry != NULL);
    json_array_append_new(l->expected, json_pack("{s:O, s:o}", "row", row, "entry", entry));
}

/* Returns the list of the entries with the action and the main subject of this one. */
static json_t *find_similar(json_t *log, const json_t *entry)
{
    const char *subject = losses_text(entry, "user");
    if (json_object_get(entry, "order") != NULL) {
        subject = losses_text(entry, "order");
    } else if (subject[0] == '\0') {
        subject = losses_text(entry, "about");
    }
    struct text key = TEXT_INIT;
    text_appendf(&key, "%s %s", losses_text(entry, "action"), subject);
    json_t *similar = losses_array(log, key.data);
    text_close(&key);
    return similar;
}

static void add_entry(json_t *log, const Holdfast__AuditEntry *e)
{
    json_t *entry =
        json_pack("{s:s, s:s, s:s, s:s, s:I}", "action", e->action, "about", e->about, "user",
                  e->user, "reason", e->reason, "amount", (json_int_t)e->amount);
    CHECK(entry != NULL);
    if (strncmp(e->action, "order.", strlen("order.")) == 0 ||
        strcmp(e->action, "payment.refunded") == 0) {
        json_object_set_new(entry, "order",
                            e->order != 0 ? ctl_json_order(e->order) : json_string(""));
    }
    json_array_append_new(find_similar(log, entry), entry);
}

/* Reads the successful changes of the restored cluster, newest first. Returns whether the log could be read. */
static bool read_log(struct losses *l, json_t *log)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER},
        .quiet = true};
    while (ctl_next_page(l->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__AuditEntry *entry = pages.items[i];
            if (entry->id / BATCH_COMMANDS_MAX < losses_old_below(l)) {
                ctl_free(pages.page);
                return true;
            }
            /* No listed command imports a shipment, and there can be a million of them. */
            bool is_import = strcmp(entry->action, "order.ship") == 0 &&
                             strncmp(entry->reason, "imported", strlen("imported")) == 0;
            if (strcmp(entry->outcome, "OK") == 0 && !is_import) {
                add_entry(log, entry);
            }
        }
    }
    return pages.rv == CTL_OK;
}

static bool has_members(const json_t *entry, json_t *expected)
{
    const char *name;
    json_t *value;
    json_object_foreach(expected, name, value)
    {
        if (!json_equal(value, json_object_get(entry, name))) {
            return false;
        }
    }
    return true;
}

/* Takes the oldest matching entry out of the log. new_ids: the orders that repeated exchanges have created, by their lost ids. */
static bool take_entry(json_t *log, json_t *new_ids, const json_t *row, json_t *expected)
{
    json_t *new_id = json_object_get(new_ids, losses_text(expected, "order"));
    if (new_id != NULL) {
        json_object_set(expected, "order", new_id);
    }
    json_t *similar = find_similar(log, expected);
    for (size_t i = json_array_size(similar); i-- > 0;) {
        const json_t *entry = json_array_get(similar, i);
        if (has_members(entry, expected)) {
            if (losses_is_action(entry, "order.exchange")) {
                json_object_set(new_ids, losses_text(row, "id"), json_object_get(entry, "about"));
            }
            json_array_remove(similar, i);
            return true;
        }
    }
    return false;
}

void losses_check_repeated(struct losses *l)
{
    json_t *log = json_object(), *new_ids = json_object();
    size_t count = json_array_size(l->expected);
    bool is_known = count > 0 && read_log(l, log);
    for (size_t i = 0; i < count; i++) {
        json_t *row = json_object_get(json_array_get(l->expected, i), "row");
        json_object_set_new(row, "repeated", is_known ? json_true() : json_null());
    }
    for (size_t i = 0; is_known && i < count; i++) {
        const json_t *expectation = json_array_get(l->expected, i);
        json_t *row = json_object_get(expectation, "row");
        if (!take_entry(log, new_ids, row, json_object_get(expectation, "entry"))) {
            json_object_set_new(row, "repeated", json_false());
        }
    }
    json_decref(log);
    json_decref(new_ids);
}

/* ---- naming the rest ---- */

static bool is_open(const json_t *row)
{
    return strcmp(losses_text(row, "action"), "manual") == 0 &&
           !json_is_true(json_object_get(row, "repeated"));
}

static void say_row(const json_t *row)
{
    struct text line = TEXT_INIT;
    const char *const texts[] = {losses_text(row, "kind"), " ", losses_text(row, "id"), ": ",
                                 losses_text(row, "description")};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        output_append_harmless(&line, texts[i]);
    }
    if (losses_text(row, "command")[0] != '\0') {
        text_appendf(&line, "\n    ");
        output_append_harmless(&line, losses_text(row, "command"));
    }
    fprintf(stderr, "  %s\n", text_cstring(&line));
    text_close(&line);
}

void losses_hint_apply(const struct losses *l)
{
    for (size_t i = 0; i < json_array_size(l->rows); i++) {
        const json_t *row = json_array_get(l->rows, i);
        if (is_open(row) && json_array_size(json_object_get(row, "steps")) > 0) {
            ctl_hint("holdfastctl cluster apply-losses losses.json, with the list that holdfastctl "
                     "cluster resume --dry-run -o json prints during the hold");
            return;
        }
    }
}

void losses_say_unrepeated(const struct losses *l)
{
    size_t count = 0, named = 0;
    bool is_known = true;
    for (size_t i = 0; i < json_array_size(l->rows); i++) {
        const json_t *row = json_array_get(l->rows, i);
        if (is_open(row)) {
            count++;
            is_known = is_known && !json_is_null(json_object_get(row, "repeated"));
        }
    }
    if (count == 0) {
        return;
    }
    ctl_say("warning: %zu manual %s not been repeated%s:", count,
            count == 1 ? "change has" : "changes have",
            is_known ? "" : ", as far as holdfast can tell without the audit log");
    for (size_t i = 0; i < json_array_size(l->rows) && named < NAMED_ROWS_MAX; i++) {
        if (is_open(json_array_get(l->rows, i))) {
            say_row(json_array_get(l->rows, i));
            named++;
        }
    }
    if (named < count) {
        fprintf(stderr, "  and %zu more: see the column REPEATED of the list\n", count - named);
    }
    losses_hint_apply(l);
}
