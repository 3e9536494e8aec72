/* sku import --counted-at: applies the rows of a file as counts of the units on hand.
 *
 * A row is current if its SKU has not moved since the given time. The import checks that when it reads the SKU, and sends the
 * count with the stock version of that reading, so the cluster refuses it if the SKU moves in between. Outdated rows are
 * skipped and listed.
 *
 * A row that equals the units on hand is not sent unless it finds units that wait for a restock, so a nightly import does not add an
 * entry to the history of every SKU. It is not outdated either, because there is nothing to skip.
 * An import can therefore be repeated, also after an interruption: each
 * row that was applied has moved its SKU, and is either equal or outdated from then on. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/import/sku_import.h"
#include "tools/ctl/shop/stock_confirm.h"

/* The time is resolved before the file is read, because an export through a pipe may take long. */
enum ctl_exit import_read_counted_at(struct import *m)
{
    const struct ctl_value *given = ctl_value(m->ctl, "counted-at");
    if (!given->given) {
        return CTL_OK;
    }
    if (ctl_given(m->ctl, "shipped-until")) {
        return ctl_usage(m->ctl, "--counted-at cannot be combined with --shipped-until: it uses "
                                 "the shipments that were reported");
    }
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(m->ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    /* The cluster's time is that of its last log entry, so it lags while the cluster is idle. */
    m->ctl->now_ms = MAX(response->node_status->time_ms, response->node_status->wall_ms);
    ctl_free(response);
    rv = ctl_resolve_time(m->ctl, given, &m->counted_at_ms);
    m->counted_at_ms = MAX(m->counted_at_ms, 1);
    if (rv == CTL_OK && m->counted_at_ms > m->ctl->now_ms) {
        char now[CLOCK_RFC3339_SIZE];
        clock_format_rfc3339(m->ctl->now_ms, now);
        return ctl_usage(m->ctl, "--counted-at %s is in the future: the cluster's time is %s",
                         given->text, now);
    }
    return rv;
}

enum ctl_exit import_check_shelf(struct import *m, const Holdfast__NodeStatusResult *status)
{
    if (status->on_hold_since_ms != 0 || status->history_hold || status->start_hold) {
        ctl_print_problem(m->ctl, PROBLEM_ON_HOLD);
        ctl_say("the cluster is on hold and its time stands still, so it cannot tell which SKUs "
                "have moved since --counted-at");
        ctl_hint("holdfastctl sku count SKU --on-hand N; or export a new file after holdfastctl "
                 "cluster resume");
        return CTL_REFUSED;
    }
    return CTL_OK;
}

void import_plan_on_hand(struct import *m, struct stock_row *row, const struct known_sku *now)
{
    if (now == NULL && import_refuse_unlocated(m, row)) {
        return;
    }
    struct change c = {.row = row, .now = now, .put = now == NULL, .after = MAX(row->counted, 0)};
    if (now != NULL) {
        c.before = now->received;
        c.after += now->received - (now->on_hand - now->to_restock);
        c.stock_version = now->stock_version;
        c.overtaken = now->moved_ms > m->counted_at_ms;
    }
    if (c.after > STOCK_MAX) {
        stock_row_fault(&m->file, row, "'%.*s' would have more than 1000000000000 units",
                        (int)row->sku.len, row->sku.ptr);
    } else if (c.put || c.after != c.before || now->to_restock > 0) {
        m->changes[m->count++] = c;
    }
}

/* ---- before the counts are sent ---- */

/* A file is not newer than its last modification. That time proves nothing in the other direction, and depends on another
 * clock, so the user's time decides. */
static void warn_of_older_file(const struct import *m, const char *path)
{
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        if (m->written_ms != 0 && c->now != NULL && !c->overtaken &&
            c->now->moved_ms > m->written_ms + 1000) { /* File systems round the time. */
            char written[CLOCK_RFC3339_SIZE];
            clock_format_rfc3339(m->written_ms, written);
            ctl_say("warning: %s was last modified at %s, before --counted-at, and '%s' has moved "
                    "since then. Its row may be outdated, but is not skipped",
                    path, written, c->now->id);
            ctl_hint("give --counted-at the time at which the count or the export began");
            return;
        }
    }
}

static enum ctl_exit confirm(const struct import *m)
{
    struct stock_shortage shortage = {0};
    const char *first_emptied = NULL;
    size_t emptied = 0;
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        const struct known_sku *sku = c->now;
        if (sku == NULL || c->overtaken) {
            continue;
        }
        stock_shortage_add(&shortage, sku->id, sku->available, c->after - c->before,
                           sku->sold > 0 && sku->shipped == 0);
        if (stock_is_emptied(sku->available, c->after - c->before) && emptied++ == 0) {
            first_emptied = sku->id;
        }
    }
    if (shortage.units > 0) {
        return stock_confirm_shortage(m->ctl, &shortage);
    }
    return emptied > 0 ? stock_confirm_emptied(m->ctl, first_emptied, emptied - 1) : CTL_OK;
}

/* ---- sending ---- */

/* A SKU that this import has created is current while it is empty, even if the count precedes the last move of all SKUs. */
static enum ctl_exit read_new_versions(struct import *m)
{
    struct known_skus later = {.count = 0};
    enum ctl_exit rv = known_skus_read(m->ctl, CLIENT_TARGET_LEADER, 0, &later);
    for (struct change *c = m->changes; rv == CTL_OK && c < m->changes + m->count; c++) {
        const struct known_sku *sku = c->put ? known_skus_find(&later, c->row->sku) : NULL;
        if (sku != NULL) {
            c->stock_version = sku->stock_version;
            c->overtaken = sku->received != 0 || sku->on_hand != 0 || sku->parts_count > 0;
        }
    }
    known_skus_clear(&later);
    return rv;
}

static enum ctl_exit send_counts(struct import *m)
{
    m->rv = CTL_OK;
    for (size_t i = 0; i < m->count; i++) {
        m->is_creating = m->is_creating || m->changes[i].put;
    }
    if (m->is_creating) {
        import_send(m);
        m->rv = m->rv == CTL_OK ? read_new_versions(m) : m->rv;
    }
    if (m->rv == CTL_OK) {
        m->is_creating = false;
        m->next = 0;
        import_send(m);
    }
    return m->rv == CTL_OK && m->refused ? CTL_REFUSED : m->rv;
}

/* ---- the result ---- */

/* Lists the outdated rows, and returns their SKUs. */
static json_t *report_outdated(const struct import *m, const char *path)
{
    json_t *skus = json_array();
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        if (!c->overtaken) {
            continue;
        }
        char moved[CLOCK_RFC3339_SIZE];
        bool is_earlier = c->now != NULL && c->now->moved_ms > m->counted_at_ms;
        clock_format_rfc3339(is_earlier ? c->now->moved_ms : 0, moved);
        ctl_say("%s: skipped line %u, '%.*s' is outdated: the shelf moved %s%s", path, c->row->line,
                (int)c->row->sku.len, c->row->sku.ptr, is_earlier ? "at " : "during the import",
                is_earlier ? moved : "");
        json_array_append_new(skus, json_stringn(c->row->sku.ptr, c->row->sku.len));
    }
    if (json_array_size(skus) > 0) {
        ctl_hint("a new export or count for the outdated rows. All SKUs also count as moved when "
                 "a hold ends, and after an upgrade from a release before 0.7.0");
    }
    return skus;
}

static void print_plan(struct import *m, const char *path)
{
    json_t *records = json_array();
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        if (c->overtaken) {
            continue;
        }
        struct str title = c->now == NULL ? c->row->title : str_from(c->now->title);
        int64_t change = c->after - c->before;
        int64_t missing = 0;
        if (c->now != NULL) {
            missing = c->now->missing - change - (change < 0 ? MAX(c->now->available, 0) : 0);
            missing = MAX(missing, change < 0 ? c->now->missing : 0);
        }
        json_array_append_new(
            records,
            json_pack("{s:I, s:s%, s:b, s:s%, s:I, s:I, s:I, s:I}", "line",
                      (json_int_t)c->row->line, "id", c->row->sku.ptr, (size_t)c->row->sku.len,
                      "new", c->put, "title", title.ptr, (size_t)title.len, "received",
                      (json_int_t)c->after, "change", (json_int_t)change, "on_hand",
                      (json_int_t)MAX(c->row->counted, 0), "missing", (json_int_t)missing));
    }
    size_t count = json_array_size(records);
    json_decref(report_outdated(m, path));
    ctl_print(m->ctl, "line, id=SKU, new, title, received, change, on_hand, missing", records);
    ctl_say("%zu of %zu %s would change something; nothing was done", count,
            COUNTED(m->file.count, "row"));
}

static json_int_t report_missing(const struct import *m, const char *path)
{
    json_int_t units = 0;
    size_t skus = 0;
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        units += c->missing;
        skus += c->missing > 0 ? 1 : 0;
    }
    if (skus > 0) {
        ctl_say("%s: orders are missing %zu %s of %zu %s", path, COUNTED(units, "unit"),
                COUNTED(skus, "SKU"));
        ctl_hint("holdfastctl sku list --stock missing --all");
    }
    return units;
}

#define SUM_COLUMNS                                                                                \
    "rows, unchanged, created=NEW SKUS, titles_changed, units_added, units_taken, skipped, "       \
    "outdated, units_missing"

static void print_sum(struct import *m, const char *path)
{
    json_int_t created = 0;
    json_int_t added = 0;
    json_int_t taken = 0;
    json_int_t skipped = 0;
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        int64_t change = c->is_counted ? c->after - c->before : 0;
        created += c->is_created ? 1 : 0;
        added += MAX(change, 0);
        taken += MAX(-change, 0);
    }
    for (size_t i = 0; i < m->file.count; i++) {
        skipped += m->file.rows[i].state == STOCK_ROW_BAD ? 1 : 0;
    }
    if (m->count == 0 && (size_t)skipped + m->unknown + m->with_parts < m->file.count) {
        ctl_say("%s: the units on hand already match the file; nothing was changed", path);
    }
    json_t *outdated = report_outdated(m, path);
    json_int_t outdated_count = (json_int_t)json_array_size(outdated);
    json_int_t missing = report_missing(m, path);
    ctl_print(m->ctl, SUM_COLUMNS,
              json_pack("{s:I, s:I, s:I, s:i, s:I, s:I, s:I, s:I, s:I, s:o}", "rows",
                        (json_int_t)m->file.count, "unchanged",
                        (json_int_t)(m->file.count - m->count) - skipped, "created", created,
                        "titles_changed", 0, "units_added", added, "units_taken", taken, "skipped",
                        skipped, "outdated", outdated_count, "units_missing", missing,
                        "outdated_skus", outdated));
}

/* A relative time would be a later one in the next run, and would vouch for moves that the file does not know. */
static void report_failure(struct import *m, const char *path)
{
    size_t applied = 0;
    for (const struct change *c = m->changes; c < m->changes + m->count; c++) {
        applied += c->is_counted || (c->is_created && c->after == 0) ? 1 : 0;
    }
    json_decref(report_outdated(m, path));
    (void)report_missing(m, path);
    import_say_faults(m, path);
    char counted_at[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(m->counted_at_ms, counted_at);
    ctl_say("applied %zu of %zu rows with changes", applied, m->count);
    ctl_hint("the same command with --counted-at %s: it applies only the remaining rows",
             counted_at);
}

enum ctl_exit import_apply_on_hand(struct import *m, const char *path)
{
    import_warn_of_bad_rows(m, path);
    warn_of_older_file(m, path);
    if (ctl_given(m->ctl, "dry-run")) {
        print_plan(m, path);
        return CTL_OK;
    }
    enum ctl_exit rv = confirm(m);
    if (rv != CTL_OK) {
        return rv;
    }
    rv = send_counts(m);
    if (rv == CTL_OK) {
        print_sum(m, path);
    } else {
        report_failure(m, path);
    }
    return rv;
}
