/* Commands that create SKUs and change their units, and the reports of stock. */
#include <sys/param.h>

#include "engine/state/event_kind.h"
#include "tests/unit/engine/model_commands.h"

#include "proto/record/shard.h"

enum result model_sku_put(struct model *m, const struct command *c, struct reply *r)
{
    int sku = model_find_sku(m, c->sku_put.sku);
    m->about_sku = sku;
    uint64_t expected = c->sku_put.expected_version;
    if (sku < 0 && model_version_differs(expected, 0)) {
        return model_not_found(r, SUBJECT_SKU);
    }
    if (sku >= 0 && model_version_differs(expected, m->skus[sku].version)) {
        r->version = m->skus[sku].version;
        return RESULT_STALE_VERSION;
    }
    enum result refusal = model_check_parts(m, c, sku, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    if (sku < 0 && (uint32_t)m->skus_count == m->limits.skus_max) {
        return model_full(r, LIMIT_SKUS);
    }
    char title[TITLE_SIZE_MAX + 1];
    str_copy(title, sizeof title, c->sku_put.title);
    bool changes_floor =
        c->sku_put.sets_floor && (sku < 0 || c->sku_put.floor != m->skus[sku].floor);
    if (sku < 0) {
        sku = m->skus_count++;
        m->skus[sku] = (struct model_sku){.id = c->sku_put.sku, .version = 1};
        model_set_parts(m, sku, &c->sku_put.parts);
        m->skus[sku].level = m->format >= 2 ? 2 : 0;
        m->skus[sku].never_offered = m->format >= 7;
        m->skus[sku].low_units = c->sku_put.low_units;
        strcpy(m->skus[sku].title, title);
    } else if (strcmp(m->skus[sku].title, title) != 0 || changes_floor ||
               (c->sku_put.sets_low_units && c->sku_put.low_units != m->skus[sku].low_units)) {
        strcpy(m->skus[sku].title, title);
        m->skus[sku].version++;
        m->skus[sku].low_units =
            c->sku_put.sets_low_units ? c->sku_put.low_units : m->skus[sku].low_units;
    }
    if (changes_floor) {
        m->skus[sku].floor = c->sku_put.floor;
        m->skus[sku].allowance = (uint32_t)MAX(m->skus[sku].allowance, -c->sku_put.floor);
    }
    m->about_sku = sku;
    r->version = m->skus[sku].version;
    return RESULT_OK;
}

struct model_event *model_add_entry(struct model *m, const struct command *c, int sku,
                                    enum stock_change_kind kind, int64_t delta, struct str by,
                                    struct str reason)
{
    struct model_event *v = model_add_stock_event(m, EVENT_STOCK_CHANGED, sku);
    v->stock.kind = kind;
    v->stock.change = delta;
    v->stock.by = by.len > 0                                   ? by
                  : str_equal(c->scope, STR_LITERAL("k:test")) ? STR_LITERAL("test")
                                                               : STR_LITERAL("");
    str_copy(v->reason, sizeof v->reason, reason);
    return v;
}

static enum result change_stock(struct model *m, const struct command *c, int sku,
                                enum stock_change_kind kind, int64_t delta, struct str by,
                                struct str reason, struct reply *r)
{
    int64_t free = model_available(m, sku);
    if (delta < 0 && free + delta < 0) {
        if (m->format >= 2) {
            r->detail = kind;
            r->amount = kind == STOCK_COUNT ? -delta : free > 0 ? free : 0;
        }
        return RESULT_INSUFFICIENT_STOCK;
    }
    if (m->skus[sku].received + delta > STOCK_MAX) {
        return RESULT_INSUFFICIENT_STOCK;
    }
    if (m->format < 2) {
        m->skus[sku].received += delta;
        return RESULT_OK;
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (delta > 0) {
        model_note_addition(m, sku);
    }
    if (delta != 0 || (c->withheld_change != 0 && !m->awaits_withheld)) {
        model_move_shelf(m, sku);
    }
    if (!m->awaits_withheld) {
        if (c->kind == COMMAND_STOCK_COUNT && c->withheld_change != 0 &&
            m->skus[sku].withheld < 0) {
            m->skus[sku].withheld = 0;
        }
        int64_t departed = m->skus[sku].departed + c->departed_change;
        m->skus[sku].departed = departed > STOCK_MAX ? STOCK_MAX : departed;
        int64_t withheld = m->skus[sku].withheld + c->withheld_change;
        m->reached[PATH_WITHHELD_RELEASED] += c->withheld_change < 0 && m->skus[sku].withheld > 0;
        m->skus[sku].withheld = withheld < -STOCK_MAX ? -STOCK_MAX : withheld;
        m->skus[sku].withheld = withheld > STOCK_MAX ? STOCK_MAX : m->skus[sku].withheld;
    }
    m->skus[sku].received += delta;
    model_watch_stock(m);
    model_add_entry(m, c, sku, kind, delta, by, reason);
    return RESULT_OK;
}

enum result model_stock_adjust(struct model *m, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID;
    }
    int sku = model_find_sku(m, c->stock_adjust.sku);
    if (sku < 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    m->about_sku = sku;
    r->version = m->skus[sku].version;
    if (m->skus[sku].has_parts) {
        return model_has_no_stock(r);
    }
    return change_stock(m, c, sku, STOCK_ADJUSTMENT, c->stock_adjust.delta, c->stock_adjust.by,
                        c->stock_adjust.reason, r);
}

enum result model_stock_count(struct model *m, const struct command *c, struct reply *r)
{
    int sku = model_find_sku(m, c->stock_count.sku);
    if (sku < 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    m->about_sku = sku;
    r->version = m->skus[sku].version;
    if (m->skus[sku].has_parts) {
        return model_has_no_stock(r);
    }
    uint64_t seen = c->stock_count.stock_version;
    if (seen != 0 && seen != model_shelf(m, sku).last_move.index) {
        m->reached[PATH_COUNT_OUTDATED]++;
        r->detail = STALE_STOCK_VERSION;
        return RESULT_STALE_VERSION;
    }
    if (c->stock_count.is_on_hand) {
        return model_count_on_hand(m, c, sku, r);
    }
    bool all = c->stock_count.unshipped == -1;
    if (!all && c->stock_count.unshipped > model_sold(m, sku)) {
        return RESULT_INVALID;
    }
    int64_t shipped = all ? 0 : model_sold(m, sku) - c->stock_count.unshipped;
    int64_t delta = c->stock_count.counted + shipped - m->skus[sku].received;
    if ((c->withheld_change != 0 || c->departed_change != 0) && c->stock_count.counted == 0 &&
        m->skus[sku].received < 0) {
        delta = 0;
    }
    enum result result =
        change_stock(m, c, sku, STOCK_COUNT, delta, c->stock_count.by, c->stock_count.reason, r);
    r->amount = result == RESULT_OK ? delta : r->amount;
    if (result == RESULT_OK && c->withheld_change == 0 && c->departed_change == 0) {
        model_end_to_restock(m, sku, m->skus[sku].to_restock);
    }
    return result;
}

enum result model_withheld_import(struct model *m, const struct command *c, struct reply *r)
{
    if (!m->awaits_withheld || c->withheld_import.sku.len == 0) {
        if (m->awaits_withheld) {
            model_move_all_shelves(m, m->time);
        }
        m->awaits_withheld = false;
        return RESULT_OK;
    }
    int sku = model_find_sku(m, c->withheld_import.sku);
    if (sku < 0 || m->skus[sku].has_parts) {
        return model_not_found(r, SUBJECT_SKU);
    }
    m->skus[sku].withheld = c->withheld_import.units;
    m->skus[sku].departed = c->withheld_import.departed;
    return RESULT_OK;
}

enum result model_stock_write_off(struct model *m, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID;
    }
    int sku = model_find_sku(m, c->stock_write_off.sku);
    if (sku < 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    struct model_sku *s = &m->skus[sku];
    int64_t units = c->stock_write_off.units, free = model_available(m, sku);
    m->about_sku = sku;
    r->version = s->version;
    if (m->skus[sku].has_parts) {
        return model_has_no_stock(r);
    }
    int64_t left = s->received - (m->is_on_hold ? 0 : model_shelf(m, sku).shipped);
    if (units > left) {
        r->detail = STOCK_WRITE_OFF;
        r->moved_units = s->to_restock;
        r->amount = left > 0 ? left : 0; /* below 0: oversold, and written off */
        return RESULT_INSUFFICIENT_STOCK;
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    free = free > 0 ? free : 0;
    s->received -= units;
    model_move_shelf(m, sku);
    s->missing += units > free ? units - free : 0;
    model_watch_stock(m);
    model_add_entry(m, c, sku, STOCK_WRITE_OFF, -units, c->stock_write_off.by,
                    c->stock_write_off.reason);
    r->amount = s->missing;
    return RESULT_OK;
}

/* ---- reports of stock ---- */

static int level_of(const struct model *m, int sku)
{
    int64_t available = model_available(m, sku);
    return available <= 0 ? 2 : available <= m->skus[sku].low_units ? 1 : 0;
}

void model_watch_stock(struct model *m)
{
    for (int i = 0; i < m->skus_count; i++) {
        struct model_sku *s = &m->skus[i];
        if (s->has_parts) {
            continue;
        }
        int64_t unsold = s->received - model_sold(m, i);
        int64_t available = unsold - model_reserved(m, i), more = available - s->available;
        int64_t beyond = -available - (int64_t)s->allowance;
        if (m->format >= 6 && (more != 0 || s->reserved != unsold - available)) {
            model_units_moved(m, i);
        } else if (more > 0) {
            model_units_returned(m, i);
        }
        s->reserved = unsold - available;
        if (more > 0) {
            s->missing = s->missing > more ? s->missing - more : 0;
        }
        s->missing = s->missing < beyond ? beyond : s->missing;
        s->available = available;
        int level = level_of(m, i), turn = (level > s->level) - (level < s->level);
        bool looked_at = more != 0 || s->turn != 0 || (s->level < 2 && available > 0);
        if (m->format >= 2 && looked_at && turn != s->turn) {
            s->turn = turn;
            s->report = m->time + (turn < 0 ? 10000 : 0);
        }
    }
}

int model_first_report(const struct model *m)
{
    int best = -1;
    for (int i = 0; i < m->skus_count; i++) {
        if (m->skus[i].turn != 0 && (best < 0 || m->skus[i].report < m->skus[best].report)) {
            best = i;
        }
    }
    return best;
}

struct model_event *model_add_stock_event(struct model *m, enum event_kind kind, int sku)
{
    struct model_event *v = model_add_event(m, kind, 0, 0);
    v->sale = v->user = -1;
    v->shard = shard_of_user(m->skus[sku].id, m->shards);
    v->stock.sku = sku;
    v->stock.received = m->skus[sku].received;
    v->stock.available = model_shown_available(m, sku);
    v->stock.reserved = model_reserved(m, sku);
    v->stock.sold = model_sold(m, sku);
    v->stock.missing = m->skus[sku].missing;
    v->stock.by = STR_LITERAL("");
    return v;
}

bool model_report_one(struct model *m)
{
    int sku = model_first_report(m);
    if (sku < 0 || m->skus[sku].report > m->time) {
        return false;
    }
    struct model_sku *s = &m->skus[sku];
    int level = level_of(m, sku);
    bool told = level == 2 || s->level == 2 || level > s->level;
    if (told && !model_room_beside_margin(m, 1)) {
        s->report = m->time + 1000;
        return true;
    }
    if (told) {
        model_add_stock_event(m,
                              level == 2      ? EVENT_STOCK_SOLD_OUT
                              : s->level == 2 ? EVENT_STOCK_AVAILABLE
                                              : EVENT_STOCK_LOW,
                              sku);
    }
    s->level = level;
    s->turn = 0;
    return true;
}
