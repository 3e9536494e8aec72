/* What differs between a stock file and the cluster: see sku_import.c. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/new_id.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/import/paid_time.h"
#include "tools/ctl/import/sku_import.h"
#include "tools/ctl/shop/withheld_wait.h"
#include "tools/sheet/sheet_garbled.h"

#define CLOCKS_DIFFER_S (4 * 3600) /* at most: of those who export and of the cluster */

#define IF_NEW ". If it is a new product, create it with holdfastctl sku put first"

/* A delivery that the cluster knew when it was sent. */
static void plan_known_delivery(struct import *m, const struct change *c)
{
    struct stock_row *row = c->row;
    if (c->before == row->received.value + row->add.value) {
        return; /* a command of a broken run arrived meanwhile */
    }
    int64_t since_s = m->file.exported_s != 0 ? m->file.exported_s - CLOCKS_DIFFER_S
                                              : (int64_t)time(NULL) - 24 * 3600 - CLOCKS_DIFFER_S;
    int64_t recorded_ms;
    /* The key's command had another number, another reason, or was of somebody else. */
    if (m->deliveries[row - m->file.rows].key_reused &&
        import_find_record(m, c, since_s, INT64_MAX, &recorded_ms) != RECORDED_YES) {
        stock_row_fault(&m->file, row,
                        "'%.*s' was in an earlier import of this delivery with a different "
                        "quantity or reason. If the quantity differed, export a new file and enter "
                        "only the units that remain to be added",
                        (int)row->sku.len, row->sku.ptr);
        return;
    }
    m->outdated++;
}

/* The total is another one than before the delivery: by this delivery, by others, or by both. The cluster knows, for
 * it remembers the delivery. So the row is sent, and counts once. */
static void ask_cluster(struct import *m, struct change *c)
{
    struct stock_row *row = c->row;
    int64_t others = c->before - row->received.value;
    c->after = c->before + row->add.value;
    c->asks = true;
    m->asked++;
    m->deliveries[row - m->file.rows].on_top =
        row->received.given ? (others > 0) == (row->add.value > 0) : others == row->add.value;
}

/* Nobody can tell whether the row came in: whoever enters it again may add the units twice. recorded_ms: when as many
 * came in; 0: not known. */
static void refuse_unclear(struct import *m, const struct change *c, int64_t recorded_ms)
{
    struct stock_row *row = c->row;
    char when[CLOCK_RFC3339_SIZE] = "", how[ID_SIZE_MAX + 64];
    clock_format_rfc3339(recorded_ms, when);
    snprintf(how, sizeof how, "check with holdfastctl sku changes %s", shell_word(c->now->id));
    stock_row_fault(
        &m->file, row,
        "'%s' has received %" PRId64 " units, but the file says %" PRId64 " before and %" PRId64
        " after this delivery. This row may already have been imported%s%s: %s. If it was, delete "
        "the row. If not, export a new file and enter the units there",
        c->now->id, c->before, row->received.value, row->received.value + row->add.value,
        recorded_ms != 0 ? " at " : "", recorded_ms != 0 ? when : "", how);
}

/* As above, but the cluster may have forgotten the delivery. The ledger tells whether it can have come in so long
 * ago; if not, the key decides. */
static void plan_forgotten(struct import *m, struct change *c)
{
    struct stock_row *row = c->row;
    const struct stock_file *f = &m->file;
    bool reached = c->before == row->received.value + row->add.value;
    int64_t remembered_s = (int64_t)time(NULL) - IMPORT_REMEMBERED_S;
    int64_t recorded_ms = 0;
    if (reached && (row->received.given || m->delivery != NULL)) {
        m->assumed++;
        return;
    }
    if (m->delivery == NULL && !row->received.given) {
        m->unanchored++;
        if (f->has_received) { /* else it is said once, for the whole file */
            stock_row_fault(&m->file, row,
                            "'%.*s' has received %" PRId64
                            " units, but its cell in the column received is empty: enter that "
                            "number, so that a repeated import cannot add the delivery twice",
                            (int)row->sku.len, row->sku.ptr, c->before);
        }
        return;
    }
    if (m->delivery == NULL) {
        refuse_unclear(m, c, 0);
        return;
    }
    if (f->exported_s != 0 && f->exported_s + IMPORT_REMEMBERED_S > remembered_s) {
        remembered_s = f->exported_s + IMPORT_REMEMBERED_S; /* before, it had the export's name */
    }
    int64_t since_s = f->exported_s != 0 ? f->exported_s - CLOCKS_DIFFER_S : 0;
    switch (import_find_record(m, c, since_s, remembered_s, &recorded_ms)) {
    case RECORDED_NOT:
        ask_cluster(m, c);
        break;
    case RECORDED_YES:
    case RECORDED_UNKNOWN:
        refuse_unclear(m, c, recorded_ms);
        break;
    }
}

/* A row of a file with the column `add`: from `received` to `received` + `add`. */
static void plan_addition(struct import *m, struct change *c)
{
    struct stock_row *row = c->row;
    const struct delivery *d = &m->deliveries[row - m->file.rows];
    int64_t expected = row->received.value;
    c->after = c->before;
    if (d->added) {
        return; /* a moment ago, by this command */
    }
    if (c->now == NULL && expected != 0) {
        stock_row_fault(&m->file, row,
                        "'%.*s' is a new SKU: enter its units in the column add, and 0 in "
                        "received. To import the totals in received instead, delete the column add",
                        (int)row->sku.len, row->sku.ptr);
    } else if (row->add.value == 0) {
        m->differing += row->received.given && c->before != expected ? 1 : 0;
    } else if (d->counted) {
        plan_known_delivery(m, c);
    } else if (c->before == expected) {
        c->after = expected + row->add.value;
        m->unnamed += m->delivery == NULL ? 1 : 0;
    } else if (import_is_recent(&m->file)) {
        ask_cluster(m, c);
    } else {
        plan_forgotten(m, c);
    }
}

static bool is_digits(struct str t)
{
    uint32_t digits = 0;
    while (digits < t.len && isdigit((unsigned char)t.ptr[digits])) {
        digits++;
    }
    return digits == t.len;
}

static void refuse_alike(struct import *m, struct stock_row *row, const char *known)
{
    bool zeros = is_digits(row->sku) && strlen(known) > row->sku.len && is_digits(str_from(known));
    stock_row_fault(&m->file, row, "'%.*s' does not exist, but '%s' does: %s" IF_NEW,
                    (int)row->sku.len, row->sku.ptr, known,
                    zeros ? "a spreadsheet has removed the leading zeros. Format the column as "
                            "text before you open the file"
                          : "use exactly that spelling");
}

/* A slip would become a product, and none can be removed. */
static bool refuse_no_product(struct import *m, struct stock_row *row)
{
    const struct known_sku *alike = known_skus_find_alike(&m->known, row->sku);
    struct text repaired = TEXT_INIT;
    int size = (int)row->sku.len;
    if (row->like_note) {
        stock_row_fault(&m->file, row,
                        "'%.*s' is the only value on its line, like a note below a table: delete "
                        "the line, or give the new product a title",
                        size, row->sku.ptr);
    } else if (row->like_total || row->like_subtotal) {
        stock_row_fault(&m->file, row, "'%.*s' looks like a total: delete the line" IF_NEW, size,
                        row->sku.ptr);
    } else if (alike != NULL) {
        refuse_alike(m, row, alike->id);
    } else if (sheet_garbled(row->sku, &repaired)) {
        stock_row_fault(&m->file, row,
                        "'%.*s' should probably be '%s': a program has read UTF-8 as "
                        "Windows-1252" IF_NEW,
                        size, row->sku.ptr, text_cstring(&repaired));
    } else if (sku_without_marks(row->sku).len != row->sku.len) {
        stock_row_fault(
            &m->file, row,
            "'%.*s' looks like '%.*s' altered by a program: restore the original spelling" IF_NEW,
            size, row->sku.ptr, (int)sku_without_marks(row->sku).len,
            sku_without_marks(row->sku).ptr);
    } else if (row->like_date) {
        stock_row_fault(&m->file, row,
                        "'%.*s' looks like a date that a spreadsheet created from a SKU such as "
                        "3-4: format the column as text, and enter the SKU again" IF_NEW,
                        size, row->sku.ptr);
    }
    text_close(&repaired);
    return row->state == STOCK_ROW_BAD;
}

/* A write-off can have brought the total back to 0. */
static bool has_had_units(const struct known_sku *sku)
{
    return sku != nullptr && (sku->received != 0 || sku->withheld != 0 || sku->has_moved);
}

/* A higher total may include a delivery. It may also be older than a write-off, a refund or a restore, whose units it would put
 * on sale. The file does not say which. */
static void refuse_higher_total(struct import *m, const struct change *c)
{
    stock_row_fault(
        &m->file, c->row,
        "'%s' has received %" PRId64 " units, but the file says %" PRId64
        ": a higher total could put units on sale that were written off or are held back. To "
        "leave the stock unchanged, empty the cell in the column received. If units have "
        "arrived, enter them in the column add of a new export, or run holdfastctl sku adjust "
        "%s %" PRId64,
        c->now->id, c->before, c->row->received.value, shell_word(c->now->id),
        c->row->received.value - c->before);
}

/* Orders hold some of the units that the row takes away. */
static void refuse_shortfall(struct import *m, const struct change *c)
{
    int64_t units = c->before - c->after;
    int64_t available = c->now != NULL && c->now->available > 0 ? c->now->available : 0;
    struct text cure = TEXT_INIT;
    if (c->now != NULL && c->after >= 0) {
        text_appendf(&cure,
                     ", so orders would be short by %" PRId64
                     ". If the units are lost: holdfastctl sku write-off %s %" PRId64,
                     units - available, shell_word(c->now->id), units);
    }
    stock_row_fault(&m->file, c->row,
                    "'%.*s': %" PRId64 " units cannot be removed: only %" PRId64 " are available%s",
                    (int)c->row->sku.len, c->row->sku.ptr, units, available, text_cstring(&cure));
    text_close(&cure);
}

/* A SKU with parts has no stock. Shops list such SKUs in every count, with what the parts allow, so a count leaves the row
 * out. In another file a person has entered the units, and must learn that they did not come in. */
static void plan_row_with_parts(struct import *m, struct stock_row *row,
                                const struct known_sku *now)
{
    if (m->file.counts) {
        m->with_parts_row = m->with_parts++ == 0 ? row : m->with_parts_row;
    } else if (m->file.adds ? row->add.value != 0 : row->received.given) {
        stock_row_fault(&m->file, row,
                        "'%s' is made of parts and has no stock of its own: enter the units in "
                        "the rows of its parts, such as '%s'",
                        now->id, now->parts[0].sku);
    } else if (row->title.len > 0 && !str_equal(row->title, str_from(now->title))) {
        m->changes[m->count++] = (struct change){.row = row, .now = now, .put = true};
    }
}

static void plan_row(struct import *m, struct stock_row *row)
{
    const struct known_sku *now = known_skus_find(&m->known, row->sku);
    int64_t before = now != NULL ? now->received : 0;
    struct change c = {.row = row, .now = now, .before = before};
    if (now != NULL && now->parts_count > 0) {
        plan_row_with_parts(m, row, now);
        return;
    }
    if (now == NULL && !new_id_is_good(row->sku)) {
        stock_row_fault(&m->file, row, "'%.*s' is not a valid SKU: " NEW_ID_RULE, (int)row->sku.len,
                        row->sku.ptr);
        return;
    }
    if (now == NULL && refuse_no_product(m, row)) {
        return;
    }
    if (m->counted_at_ms != 0) {
        import_plan_on_hand(m, row, now);
        return;
    }
    if (m->file.adds) {
        plan_addition(m, &c);
    } else if (m->file.counts) {
        import_plan_count(m, &c);
    } else if (row->received.given && row->received.value > before && has_had_units(now)) {
        refuse_higher_total(m, &c);
        return;
    } else {
        c.after = row->received.given ? row->received.value : before;
    }
    int64_t available = now != NULL ? now->available : 0;
    if (c.asks) {
        /* The cluster judges it: perhaps these units were taken away before. */
    } else if (c.after < before && available + c.after - before < 0) {
        refuse_shortfall(m, &c);
    } else if (c.after > STOCK_MAX) {
        stock_row_fault(&m->file, row, "'%.*s' would have more than 1000000000000 units",
                        (int)row->sku.len, row->sku.ptr);
    }
    /* A count names products as another program does, perhaps each night: buyers read the title that is here. */
    c.put = now == NULL ||
            (!m->file.counts && row->title.len > 0 && !str_equal(row->title, str_from(now->title)));
    if (row->state == STOCK_ROW_GOOD && (c.put || c.after != before)) {
        m->changes[m->count++] = c;
    }
}

/* A row is about the SKU that is meant, where only one can be. A count is written by a program, which marks a SKU as
 * text with a leading apostrophe: there the apostrophe is no part of a new SKU either. */
static void recognise_skus(struct import *m)
{
    for (size_t i = 0; i < m->file.count; i++) {
        struct stock_row *row = &m->file.rows[i];
        struct str meant = sku_without_marks(row->sku);
        if (meant.len == row->sku.len || known_skus_find(&m->known, row->sku) != NULL) {
            continue;
        }
        struct str unmarked = {row->sku.ptr + 1, row->sku.len - 1};
        if (known_skus_find(&m->known, meant) != NULL) {
            row->sku = meant;
        } else if (m->file.counts && row->sku.ptr[0] == '\'' &&
                   str_is_name(unmarked, ID_SIZE_MAX)) {
            row->sku = unmarked;
        }
    }
}

struct plain_row {
    struct stock_row *row;
    const struct known_sku *known; /* or NULL */
    char plain[SKU_PLAIN_SIZE];
};

static int compare_plain(const void *a, const void *b)
{
    const struct plain_row *x = a, *y = b;
    int order = strcmp(x->plain, y->plain);
    /* Equal SKUs must be neighbours, also with a third row that only looks like them. */
    order = order != 0 ? order
                       : ((uintptr_t)x->known > (uintptr_t)y->known) -
                             ((uintptr_t)x->known < (uintptr_t)y->known);
    return order != 0 ? order : (x->row->line > y->row->line) - (x->row->line < y->row->line);
}

/* Two rows of one product: each would be right by itself. */
static void refuse_alike_rows(struct import *m)
{
    size_t count = 0;
    struct plain_row *rows = check_malloc((m->file.count + 1) * sizeof rows[0]);
    for (size_t i = 0; i < m->file.count; i++) {
        struct stock_row *row = &m->file.rows[i];
        if (row->state != STOCK_ROW_UNWANTED && str_is_name(row->sku, ID_SIZE_MAX)) {
            rows[count].row = row;
            rows[count].known = known_skus_find(&m->known, row->sku);
            sku_plain(row->sku, rows[count++].plain);
        }
    }
    qsort(rows, count, sizeof rows[0], compare_plain);
    for (size_t i = 1; i < count; i++) {
        struct stock_row *first = rows[i - 1].row, *row = rows[i].row;
        if (strcmp(rows[i - 1].plain, rows[i].plain) != 0 ||
            (first->state == STOCK_ROW_BAD && row->state == STOCK_ROW_BAD)) {
            continue;
        }
        if (str_equal(first->sku, row->sku)) {
            stock_row_refuse_repeated(&m->file, first, row);
        } else if (!ctl_given(m->ctl, "known-only") && rows[i - 1].known == NULL &&
                   rows[i].known == NULL) {
            stock_row_fault(
                &m->file, row, "'%.*s' looks like '%.*s' on line %u, and both are new" IF_NEW,
                (int)row->sku.len, row->sku.ptr, (int)first->sku.len, first->sku.ptr, first->line);
            first->state = STOCK_ROW_BAD;
        }
    }
    free(rows);
}

static enum ctl_exit read_status(struct import *m)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(m->ctl, CLIENT_TARGET_LEADER, &response);
    if (rv == CTL_OK) {
        const Holdfast__NodeStatusResult *status = response->node_status;
        m->has_payments = paid_time_is_recorded(status);
        for (size_t i = 0; i < status->n_limits; i++) {
            if (strcmp(status->limits[i]->name, "skus_max") == 0) {
                m->skus_max = status->limits[i]->max;
            }
        }
        rv = m->counted_at_ms != 0 ? import_check_shelf(m, status) : CTL_OK;
        ctl_free(response);
    }
    return rv;
}

/* A SKU is there for good, so a column of serial numbers would take the room of all products to come. */
static void refuse_too_many(struct import *m)
{
    size_t created = 0;
    for (size_t i = 0; i < m->count; i++) {
        created += m->changes[i].now == NULL ? 1 : 0;
    }
    size_t free = m->skus_max > m->known.count ? m->skus_max - m->known.count : 0;
    if (m->skus_max != 0 && created > free) {
        stock_file_fault(
            &m->file, 0,
            "the file has %zu new SKUs, and the cluster has room for %zu more (skus-max is %zu). "
            "SKUs cannot be deleted, so check that the column sku does not hold something else, "
            "such as serial numbers. If the file is correct, raise skus-max first",
            created, free, m->skus_max);
    }
}

enum ctl_exit import_plan(struct import *m)
{
    enum ctl_exit rv = read_status(m);
    /* A delivery only adds its own units, so it does not depend on the withheld ones. */
    rv = rv == CTL_OK && !m->file.adds ? withheld_wait(m->ctl, &m->is_restored) : rv;
    rv = rv == CTL_OK ? known_skus_read(m->ctl, CLIENT_TARGET_LEADER, 0, &m->known) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    m->count = m->next = m->done = m->differing = m->unanchored = m->unnamed = m->outdated = 0;
    m->assumed = m->asked = m->unclear = m->unknown = m->overtaken = m->overlapping = 0;
    m->with_parts = 0;
    if (m->attempt == 0) {
        recognise_skus(m);
        refuse_alike_rows(m);
    }
    if (m->counted_at_ms == 0) {
        rv = m->file.counts ? import_read_unshipped(m) : CTL_OK;
        rv = rv == CTL_OK ? import_read_held_back(m) : rv;
    }
    if (rv != CTL_OK) {
        return rv;
    }
    for (size_t i = 0; i < m->file.count; i++) {
        struct stock_row *row = &m->file.rows[i];
        m->unknown += row->state == STOCK_ROW_UNWANTED ? 1 : 0;
        if (row->state == STOCK_ROW_GOOD) {
            plan_row(m, row);
        }
    }
    refuse_too_many(m);
    if (m->unanchored > 0 && !m->file.has_received) {
        stock_file_fault(&m->file, 0,
                         "the file has a column add but no column received with the previous "
                         "total, so a second import would add the units again. Start from the "
                         "output of holdfastctl sku export, and fill in its column add");
    }
    if (m->unnamed > 0) {
        stock_file_fault(&m->file, 0,
                         "%s, so it is unknown whether this delivery was already imported. If it "
                         "was not, export a new file and enter the units there, or give the "
                         "delivery a unique name: --idempotency-key 'delivery-4712'",
                         m->file.exported_s != 0
                             ? "the file was exported more than 20 hours ago"
                             : "the file has a column add but no value in the column export");
    }
    if (m->file.faults_count > 0) {
        return CTL_REFUSED;
    }
    /* A file of before the pallet fell would bring its units back. */
    if (m->file.counts && m->counted_at_ms == 0 && m->written_ms != 0) {
        import_leave_overtaken(m);
    }
    return CTL_OK;
}

bool import_is_recent(const struct stock_file *file)
{
    return file->exported_s != 0 && (int64_t)time(NULL) - file->exported_s <= IMPORT_REMEMBERED_S;
}

/* A recent export has its name already: under another one, given now and then, its units would count twice. */
const char *import_name_delivery(const struct import *m)
{
    return import_is_recent(&m->file) ? m->file.export_id : ctl_text(m->ctl, "idempotency-key");
}
