/* sku import: thousands of SKUs from a file. What differs: sku_import_plan.c; how it is sent: sku_import_send.c.
 * With --counted-at, sku_import_shelf.c applies the file, and what follows here about keys does not apply.
 *
 * Happy path: read the file → compare with the cluster → refuse with every fault, or send what differs,
 * many commands at once. Each row is told by two commands at most: title, then units.
 *
 * A second run continues a broken one, because what differs is worked out anew. Commands of the broken
 * run may still arrive then, so each step has a key that is the same in every run.
 *
 * A total gives units only to a SKU that has never had any. A count, or a lower total, is applied as often as it is wanted:
 * the key follows from SKU, total before and total after.
 * If the cluster knows the key from an earlier import, it is read again, and what still differs is sent
 * under the next key.
 *
 * A delivery (column `add`) counts once: the key follows from SKU and delivery, whatever the stock is
 * now. The delivery's name is that of the export the file comes from. As long as the cluster remembers every import of
 * the file, its memory alone decides: each row is sent, and those that came in before change nothing. Totals cannot
 * tell, for refunds, write-offs and other deliveries change them, too.
 *
 * The cluster remembers keys for a day, so a file that is older, or was written by hand, needs a name from the user.
 * Such a row is sent if its total is the one before the delivery, or if the ledger shows that it cannot have come in so
 * long ago that the cluster has forgotten it (sku_import_ledger.c). Else it is refused: the user must look. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/import/sku_import.h"
#include "tools/ctl/import/stock_columns.h"
#include "tools/ctl/shop/stock_confirm.h"

#define ATTEMPTS_MAX 64 /* times that one adjustment may be repeated within the life of its key */

static void say_lines(const struct text *lines, const char *path, const char *prefix)
{
    const char *all = text_cstring(lines);
    for (const char *at = all, *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        ctl_say("%s: %s%.*s", path, prefix, (int)(end - at), at);
    }
}

void import_say_faults(const struct import *m, const char *path)
{
    say_lines(&m->file.faults, path, "");
    if (m->file.faults_count > STOCK_FILE_FAULTS_MAX) {
        ctl_say("and %" PRIu64 " more", m->file.faults_count - STOCK_FILE_FAULTS_MAX);
    }
}

void import_say_skipped(struct import *m, const char *path)
{
    say_lines(&m->file.skipped, path, "skipped ");
    text_clear(&m->file.skipped);
}

void import_warn_of_bad_rows(const struct import *m, const char *path)
{
    bool *is_seen = check_calloc(m->known.count + 1, sizeof is_seen[0]);
    int64_t units = 0;
    size_t skus = 0;
    for (const struct stock_row *row = m->file.rows; row < m->file.rows + m->file.count; row++) {
        const struct known_sku *sku =
            row->state == STOCK_ROW_BAD ? known_skus_find(&m->known, row->sku) : NULL;
        if (sku != NULL && sku->parts_count == 0 && sku->available > 0 &&
            !is_seen[sku - m->known.skus]) {
            is_seen[sku - m->known.skus] = true;
            units += sku->available;
            skus++;
        }
    }
    free(is_seen);
    if (skus > 0) {
        ctl_say("warning: %s: the skipped rows leave %zu %s of %zu %s on sale", path,
                COUNTED(units, "unit"), COUNTED(skus, "SKU"));
    }
}

static void say_refused(struct import *m, const char *path)
{
    import_say_faults(m, path);
    ctl_say("nothing was changed");
    if (m->file.faults_count > 0 && m->file.row_faults_count == m->file.faults_count) {
        ctl_hint("the same command with --skip-bad-rows imports the other rows");
    }
}

static void print_plan(struct import *m)
{
    json_t *records = json_array();
    for (size_t i = 0; i < m->count; i++) {
        const struct change *c = &m->changes[i];
        struct str title = c->put && (c->row->title.len > 0 || c->now == NULL)
                               ? c->row->title
                               : str_from(c->now->title);
        json_array_append_new(
            records, json_pack("{s:I, s:s%, s:b, s:s%, s:I, s:I}", "line", (json_int_t)c->row->line,
                               "id", c->row->sku.ptr, (size_t)c->row->sku.len, "new",
                               c->now == NULL, "title", title.ptr, (size_t)title.len, "received",
                               (json_int_t)c->after, "change", (json_int_t)(c->after - c->before)));
    }
    ctl_print(m->ctl, "line, id=SKU, new, title, received, change", records);
    ctl_say("%zu of %zu %s would change something; nothing was done", m->count,
            COUNTED(m->file.count, "row"));
}

/* What a row was first planned to change. A later plan replaces m->changes and m->known. */
struct first_plan {
    const struct stock_row *row;
    int64_t units;
    bool creates, put;
};

static struct first_plan *keep_first_plan(const struct import *m)
{
    struct first_plan *plan = check_calloc(m->count + 1, sizeof plan[0]);
    for (size_t i = 0; i < m->count; i++) {
        const struct change *c = &m->changes[i];
        plan[i] = (struct first_plan){c->row, c->after - c->before, c->now == NULL, c->put};
    }
    return plan;
}

#define SUM_COLUMNS "rows, unchanged, created=NEW SKUS, titles_changed, units_added, units_taken"

/* What was planned first, less the deliveries that had come in before and the rows that were skipped later. */
static void print_sum(const struct import *m, const struct first_plan *plan, size_t count)
{
    json_int_t created = 0, titles = 0, added = -m->again_added, taken = -m->again_taken;
    json_int_t skipped = 0, skipped_later = 0;
    for (const struct first_plan *p = plan; p < plan + count; p++) {
        created += p->creates ? 1 : 0;
        titles += !p->creates && p->put ? 1 : 0;
        skipped_later += p->row->state == STOCK_ROW_BAD ? 1 : 0;
        if (p->row->state != STOCK_ROW_BAD || m->deliveries[p->row - m->file.rows].counted) {
            added += p->units > 0 ? p->units : 0;
            taken += p->units < 0 ? -p->units : 0;
        }
    }
    for (size_t i = 0; i < m->file.count; i++) {
        skipped += m->file.rows[i].state == STOCK_ROW_BAD ? 1 : 0;
    }
    json_int_t unchanged =
        (json_int_t)(m->file.count - count) - (skipped - skipped_later) + m->again_rows;
    json_t *sum = json_pack("{s:I, s:I, s:I, s:I, s:I, s:I}", "rows", (json_int_t)m->file.count,
                            "unchanged", unchanged, "created", created, "titles_changed", titles,
                            "units_added", added, "units_taken", taken);
    if (m->file.skips_bad_rows) {
        json_object_set_new(sum, "skipped", json_integer(skipped));
    }
    ctl_print(m->ctl, m->file.skips_bad_rows ? SUM_COLUMNS ", skipped" : SUM_COLUMNS, sum);
}

/* Two people may have entered the same pallet: one of them must hear of it. */
static void say_on_top(const struct import *m, const char *path)
{
    size_t count = 0;
    const struct stock_row *first = NULL;
    for (size_t i = m->file.count; i-- > 0;) {
        if (m->deliveries[i].on_top && m->deliveries[i].added) {
            first = &m->file.rows[i];
            count++;
        }
    }
    if (count > 0) {
        ctl_say("%s: since the file was written, someone else also %s %zu of these SKUs, starting "
                "with '%.*s'. Both changes were applied",
                path, first->add.value > 0 ? "added units to" : "removed units from", count,
                (int)first->sku.len, first->sku.ptr);
        char sku[ID_SIZE_MAX + 1];
        (void)str_copy(sku, sizeof sku, first->sku);
        ctl_hint("holdfastctl sku changes %s; if the same units were entered twice, correct the "
                 "stock with sku adjust",
                 shell_word(sku));
    }
}

/* A total that is lower than the cluster's may be a correction. Or the file is older than a delivery, which it would
 * take back. Only the user knows. Returns whether it may be done. */
static bool may_lower_totals(const struct import *m, const char *path)
{
    size_t count = 0;
    const struct change *first = NULL;
    for (size_t i = m->count; i-- > 0;) {
        if (m->changes[i].after < m->changes[i].before) {
            first = &m->changes[i];
            count++;
        }
    }
    if (m->file.adds || count == 0 || ctl_given(m->ctl, "lower")) {
        return true;
    }
    if (m->file.counts) {
        int64_t counted = first->row->counted > 0 ? first->row->counted : 0;
        ctl_say("%s: line %u, '%s' has received %" PRId64 " units, but the file counts %" PRId64
                " and %" PRId64 " were shipped: %" PRId64 " are missing. This affects %zu %s",
                path, first->row->line, first->now->id, first->before, counted,
                first->after + import_held_back(m, first->now) - counted,
                first->before - first->after, COUNTED(count, "row"));
        ctl_hint("the same command with --lower to remove the missing units; if a delivery arrived "
                 "after the file was written, export the file again");
        return false;
    }
    ctl_say("%s: line %u, '%s' has received %" PRId64 " units, but the file says %" PRId64
            ": a delivery may have arrived since the file was written. This affects %zu %s",
            path, first->row->line, first->now->id, first->before, first->after,
            COUNTED(count, "row"));
    if (first->now->sold >= first->before - first->after) {
        ctl_hint("if the file lists the current stock, rename the column to stock: the column "
                 "received includes sold units");
    }
    ctl_hint("if the file lists a delivery, enter it in the column add of a new export: the column "
             "received is the total of all deliveries");
    ctl_hint("holdfastctl sku export for a new file, or the same command with --lower to remove "
             "the units");
    return false;
}

static enum ctl_exit confirm_emptied_skus(const struct import *m)
{
    size_t count = 0;
    const char *first = NULL;
    for (size_t i = m->count; i-- > 0;) {
        const struct change *c = &m->changes[i];
        if (c->now != NULL && stock_is_emptied(c->now->available, c->after - c->before)) {
            first = c->now->id;
            count++;
        }
    }
    return count > 0 ? stock_confirm_emptied(m->ctl, first, count - 1) : CTL_OK;
}

static void say_held_back(const struct import *m, const char *path)
{
    int64_t units = 0;
    size_t rows = 0;
    for (size_t i = 0; i < m->known.count; i++) {
        units += m->held_back[i];
        rows += m->held_back[i] > 0 ? 1 : 0;
    }
    if (rows > 0) {
        ctl_say("%s: units that are held back for lost orders count as sold and not shipped: "
                "%" PRId64 " in %zu %s",
                path, units, COUNTED(rows, "row"));
    }
}

static void say_overlapping(const struct import *m, const char *path)
{
    if (m->overlapping > 0 && !m->file.is_committed_mapped) {
        ctl_say("warning: %s: in %zu %s, the committed units may belong to unshipped orders of "
                "this cluster, so units up to that number did not change the stock. If they "
                "belong to other orders, they can be sold twice",
                path, COUNTED(m->overlapping, "row"));
        ctl_hint("map the column with --column unavailable=HEADING if the other system does not "
                 "know this cluster's orders, or with --column committed=HEADING if it does");
    }
}

static void say_with_parts(const struct import *m, const char *path)
{
    if (m->with_parts > 0) {
        const struct stock_row *row = m->with_parts_row;
        ctl_say("%s: skipped %zu %s whose SKU is made of parts, starting with '%.*s' on line %u: "
                "only the rows of the parts are imported",
                path, COUNTED(m->with_parts, "row"), (int)row->sku.len, row->sku.ptr, row->line);
    }
}

/* The older count infers shipments from a time, and is wrong about every order that was shipped earlier or later. */
static void warn_of_ignored_shipments(const struct import *m, const char *path)
{
    for (size_t i = 0; m->file.counts && i < m->count; i++) {
        const struct known_sku *sku = m->changes[i].now;
        if (sku != NULL && sku->shipped > 0) {
            ctl_say("warning: %s: shipments of '%s' are recorded, but this form of the import "
                    "ignores them",
                    path, sku->id);
            ctl_hint("--counted-at TIME instead of --shipped-until, with the time of the export");
            return;
        }
    }
}

static enum ctl_exit apply(struct import *m, const char *path)
{
    struct first_plan *plan = keep_first_plan(m);
    size_t wanted = m->count;
    for (m->attempt = 0; m->count > 0; m->attempt++) {
        import_send(m);
        if (m->stop || m->refused || !m->replayed) {
            break;
        }
        m->rv = import_plan(m);
        if (m->rv == CTL_OK && m->attempt + 1 == ATTEMPTS_MAX && m->count > 0) {
            ctl_say("the same changes were applied and reverted too many times today");
            m->rv = CTL_REFUSED;
        }
        if (m->rv != CTL_OK) {
            break;
        }
    }
    m->rv = m->rv == CTL_OK && m->refused ? CTL_REFUSED : m->rv;
    import_say_skipped(m, path);
    if (m->rv == CTL_OK) {
        if (m->outdated > 0) {
            ctl_say("%s: an earlier import of this delivery already applied %zu %s, whose total "
                    "has changed since: nothing was added again",
                    path, COUNTED(m->outdated, "row"));
            ctl_hint("for a new delivery, export a new file and enter the units there");
        }
        say_on_top(m, path);
        import_warn_of_bad_rows(m, path);
        print_sum(m, plan, wanted);
        free(plan);
        return CTL_OK;
    }
    free(plan);
    import_say_faults(m, path);
    /* Else the second look at the file found faults: these rows must be changed first. */
    bool again = m->rv != CTL_REFUSED || m->stop || m->refused;
    size_t left = m->count - m->done + (again ? 0 : m->file.faults_count);
    ctl_say("applied %zu of %zu rows with changes", wanted > left ? wanted - left : 0, wanted);
    if (again) {
        ctl_hint("the same command again: it applies only the remaining rows");
    }
    return m->rv;
}

/* ---- commands ---- */

static enum ctl_exit import_data(struct import *m, const char *path)
{
    if (m->file.guessed_line != 0) {
        ctl_say("%s: not UTF-8, read as Windows-1252. Line %u: %s", path, m->file.guessed_line,
                text_cstring(&m->file.guessed));
        ctl_hint("--encoding windows-1250 (or another) if that line looks wrong");
    }
    if (m->file.ignored.len > 0) {
        ctl_say("%s: ignored column %s", path, text_cstring(&m->file.ignored));
    }
    say_lines(&m->file.notes, path, "");
    m->changes = calloc(m->file.count + 1, sizeof m->changes[0]);
    m->deliveries = calloc(m->file.count + 1, sizeof m->deliveries[0]);
    CHECK(m->changes != NULL && m->deliveries != NULL);
    m->delivery = import_name_delivery(m);
    enum ctl_exit rv = import_plan(m);
    if (rv != CTL_OK) {
        if (rv == CTL_REFUSED) {
            say_refused(m, path);
        }
        return rv;
    }
    import_say_skipped(m, path);
    if (m->unknown > 0) {
        ctl_say("%s: skipped %zu %s with an unknown SKU", path, COUNTED(m->unknown, "row"));
    }
    import_warn_of_locations(m, path);
    if (m->counted_at_ms != 0) {
        say_with_parts(m, path);
        return import_apply_on_hand(m, path);
    }
    if (m->overtaken > 0) {
        struct str sku = m->overtaken_row->sku;
        char id[ID_SIZE_MAX + 1];
        (void)str_copy(id, sizeof id, sku);
        ctl_say("%s: line %u, '%s' was not changed: units were removed from it after the file was "
                "written. This affects %zu %s",
                path, m->overtaken_row->line, id, COUNTED(m->overtaken, "row"));
        ctl_hint("holdfastctl sku changes %s; then export the file again", shell_word(id));
    }
    if (m->differing > 0) {
        ctl_say("%s: stock not changed for %zu %s where `add` is empty and `received` differs from "
                "the cluster",
                path, COUNTED(m->differing, "row"));
    }
    if (m->assumed > 0) {
        ctl_say("%s: treated %zu %s as already imported: the total in the cluster equals received "
                "+ add",
                path, COUNTED(m->assumed, "row"));
        ctl_hint("for a new delivery, export a new file and enter the units there");
    }
    say_with_parts(m, path);
    say_held_back(m, path);
    say_overlapping(m, path);
    warn_of_ignored_shipments(m, path);
    bool may_lower = may_lower_totals(m, path);
    if (ctl_given(m->ctl, "dry-run")) {
        import_warn_of_bad_rows(m, path);
        print_plan(m);
        if (m->asked > 0) {
            ctl_say("%s: the total of %zu %s has changed since the file was written. Units that an "
                    "earlier import of this delivery added will not be added again",
                    path, COUNTED(m->asked, "row"));
        }
        return CTL_OK;
    }
    if (!may_lower) {
        ctl_say("nothing was changed");
        return CTL_REFUSED;
    }
    rv = confirm_emptied_skus(m);
    return rv == CTL_OK ? apply(m, path) : rv;
}

/* A pipe has no modification time, and its export may take long. `now` is therefore any time while it is read. */
static enum ctl_exit read_file(struct import *m, const char *path, struct text *data)
{
    struct stat file;
    bool is_pipe = strcmp(path, "-") == 0 || (stat(path, &file) == 0 && S_ISFIFO(file.st_mode));
    const struct ctl_value *given = ctl_value(m->ctl, "shipped-until");
    uint64_t start_ms = clock_monotonic_ms();
    enum ctl_exit rv = is_pipe ? ctl_resolve_time(m->ctl, given, &m->shipped_until_ms) : CTL_OK;
    if (rv != CTL_OK) {
        return rv;
    }
    struct text wrong = TEXT_INIT;
    if (!ctl_read_file(path, STOCK_FILE_SIZE_MAX, data, &wrong)) {
        ctl_say("%s: %s", path, text_cstring(&wrong));
        text_close(&wrong);
        text_close(data);
        return CTL_USAGE;
    }
    if (is_pipe && given->given && given->relative) {
        m->maybe_until_ms = m->shipped_until_ms + (int64_t)(clock_monotonic_ms() - start_ms);
    }
    return CTL_OK;
}

/* When the file was written, and until when sold units are no longer in a count: never later than that. */
static enum ctl_exit read_times(struct import *m, const char *path)
{
    struct stat file;
    const struct ctl_value *given = ctl_value(m->ctl, "shipped-until");
    if ((given->given || m->counted_at_ms != 0) && !m->file.counts) {
        return ctl_usage(m->ctl,
                         "--%s applies only to files that list the current "
                         "stock, but this file has no stock column",
                         given->given ? "shipped-until" : "counted-at");
    }
    enum ctl_exit rv =
        m->shipped_until_ms == 0 ? ctl_resolve_time(m->ctl, given, &m->shipped_until_ms) : CTL_OK;
    if (stat(path, &file) == 0 && S_ISREG(file.st_mode)) {
        m->written_ms = (int64_t)file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1000000;
        m->shipped_until_ms =
            m->written_ms < m->shipped_until_ms ? m->written_ms : m->shipped_until_ms;
    }
    return rv;
}

static enum ctl_exit check_columns(struct ctl *ctl)
{
    const struct ctl_value *given = ctl_value(ctl, "column");
    for (size_t i = 0; i < given->items_count; i++) {
        if (!stock_columns_check(given->items[i])) {
            return ctl_usage(
                ctl,
                "'%s' for --column must be NAME=HEADING, such as sku=Artikelcode. "
                "Names: sku, title, stock, committed, unavailable, location, received, "
                "add",
                given->items[i]);
        }
    }
    return CTL_OK;
}

/* For --known-only. A typo for a known SKU is no other product: it is still refused. */
/* The cluster is asked only if a row depends on it, so that most faults of a file are found without one. */
struct lookup {
    struct import *import;
    bool was_asked;
    enum ctl_exit rv;
};

static bool read_known_skus(struct lookup *l)
{
    if (!l->was_asked) {
        l->was_asked = true;
        l->rv = known_skus_read(l->import->ctl, CLIENT_TARGET_LEADER, 0, &l->import->known);
    }
    return l->rv == CTL_OK;
}

static bool resembles_known_sku(void *context, struct str sku)
{
    struct lookup *l = context;
    return read_known_skus(l) && known_skus_find_alike(&l->import->known, sku) != NULL;
}

static bool locate_sku(void *context, struct str sku, struct str location, struct text *id)
{
    struct lookup *l = context;
    return read_known_skus(l) && import_locate(&l->import->known, sku, location, id);
}

static bool has_located_skus(void *context, struct str sku)
{
    struct lookup *l = context;
    return read_known_skus(l) && import_find_located(&l->import->known, sku) != NULL;
}

static enum ctl_exit parse_file(struct import *m, const struct text *data, const char *name)
{
    struct lookup lookup = {.import = m, .rv = CTL_OK};
    const char *decimal = ctl_text(m->ctl, "decimal");
    const struct ctl_value *columns = ctl_value(m->ctl, "column");
    struct stock_hints hints = {.encoding = ctl_text(m->ctl, "encoding"),
                                .decimal = decimal == NULL                 ? '\0'
                                           : strcmp(decimal, "comma") == 0 ? ','
                                                                           : '.',
                                .columns = columns->items,
                                .columns_count = columns->items_count,
                                .skip_bad_rows = ctl_given(m->ctl, "skip-bad-rows"),
                                .is_wanted =
                                    ctl_given(m->ctl, "known-only") ? resembles_known_sku : NULL,
                                .is_on_hand = m->counted_at_ms != 0,
                                .locate = m->counted_at_ms != 0 ? locate_sku : NULL,
                                .has_locations = has_located_skus,
                                .is_known = resembles_known_sku,
                                .context = &lookup};
    if (stock_file_read(&m->file, data->data, data->len, &hints) != 0 && lookup.rv == CTL_OK) {
        say_refused(m, name);
        return CTL_USAGE;
    }
    return lookup.rv;
}

enum ctl_exit sku_import(struct ctl *ctl)
{
    const char *path = ctl_text(ctl, "FILE");
    struct text data = TEXT_INIT;
    struct import m = {.ctl = ctl};
    enum ctl_exit rv = check_columns(ctl);
    rv = rv == CTL_OK ? import_read_counted_at(&m) : rv;
    rv = rv == CTL_OK ? read_file(&m, path, &data) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
    rv = parse_file(&m, &data, name);
    text_close(&data);
    rv = rv == CTL_OK ? read_times(&m, path) : rv;
    rv = rv == CTL_OK ? import_data(&m, name) : rv;
    known_skus_clear(&m.known);
    free(m.unshipped);
    free(m.paid_after_file);
    free(m.maybe_shipped);
    free(m.held_back);
    free(m.changes);
    free(m.deliveries);
    stock_file_close(&m.file);
    return rv;
}
