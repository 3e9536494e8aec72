/* SKUs and their stock: available + reserved + sold = received, always.
 *
 * Owns the three quantities: what orders do to them is one of the moves below. How many units there are
 * changes in stock_change.c, and by stock_consume.
 *
 * Units can be written off that orders hold: they are missing. Then `available` is below zero by as many,
 * beyond what offers may oversell, and so whatever comes in or comes back serves those orders before it
 * goes on sale. `missing` only tells this from overselling: no decision depends on it but what a refund
 * without restocking means. Everybody else is shown stock_available, which leaves it out. */
#include "engine/sales/stock.h"

#include <sys/param.h>

#include "engine/sales/leftover.h"
#include "engine/sales/parts.h"
#include "engine/sales/stock_report.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"
#include "engine/turns/turns.h"

uint32_t sku_find(const struct engine *e, struct str id, uint64_t hash)
{
    uint32_t slot;
    MAP_FIND(slot, &e->skus, hash, str_equal(sku_id(sku_at(e, slot)), id));
    return slot;
}

/* Units come in, or are free again: as many are missing less. */
static void fill_missing(struct engine *e, uint32_t slot, int64_t units)
{
    int64_t missing = sku_more_at(e, slot)->missing;
    if (missing > 0) {
        sku_more_edit(e, slot)->missing -= units < missing ? units : missing;
    }
}

static void move(struct engine *e, uint32_t slot, int64_t available, int64_t reserved, int64_t sold)
{
    struct sku *s = sku_edit(e, slot);
    if (available > 0 && s->available < 0) {
        fill_missing(e, slot, available);
    }
    s->available += available;
    s->reserved += reserved;
    s->sold += sold;
    CHECK(s->reserved >= 0);
    CHECK(s->sold >= 0);
    CHECK(stock_available(e, slot) >= -(int64_t)s->oversell_allowance);
    if (available != 0) {
        stock_watch(e, slot);
    }
    if (s->waited != 0 && (available != 0 || reserved != 0)) {
        turns_note_move(e, slot, available > 0);
    }
}

static void move_parts(struct engine *e, uint32_t sku, int64_t available, int64_t reserved,
                       int64_t sold)
{
    if (!sku_has_parts(e, sku)) {
        move(e, sku, available, reserved, sold);
        return;
    }
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        move(e, p.sku, available * p.quantity, reserved * p.quantity, sold * p.quantity);
    }
}

void stock_reserve(struct engine *e, uint32_t sku, int64_t units)
{
    move_parts(e, sku, -units, units, 0);
}

void stock_reserve_again(struct engine *e, uint32_t sale, uint32_t sku, int64_t units,
                         int64_t missing)
{
    const struct sku *s = sku_at(e, sku);
    int64_t below = units - s->available, oversold_too_far = below - (int64_t)s->oversell_allowance;
    missing = missing < below ? missing : below;
    missing = missing > oversold_too_far ? missing : oversold_too_far;
    if (missing > sku_more_at(e, sku)->missing) {
        sku_more_edit(e, sku)->missing = missing;
    }
    move(e, sku, -units, units, 0);
    leftover_change(e, sale, sku, -units);
}

void stock_release(struct engine *e, uint32_t sale, uint32_t sku, int64_t units)
{
    move_parts(e, sku, units, -units, 0);
    leftover_change(e, sale, sku, units);
}

void stock_commit(struct engine *e, uint32_t sku, int64_t units)
{
    move_parts(e, sku, 0, -units, units);
}

void stock_note_missing(struct engine *e, uint32_t sku, int64_t units)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        int64_t free = stock_available(e, p.sku) + sku_at(e, p.sku)->oversell_allowance;
        if (units * p.quantity > free) {
            sku_more_edit(e, p.sku)->missing += units * p.quantity - free;
        }
    }
}

void stock_sell(struct engine *e, uint32_t sale, uint32_t sku, int64_t units)
{
    move_parts(e, sku, -units, 0, units);
    leftover_change(e, sale, sku, -units);
}

void stock_restock(struct engine *e, uint32_t sale, uint32_t sku, int64_t units)
{
    move_parts(e, sku, units, 0, -units);
    leftover_change(e, sale, sku, units);
    shelf_note_move(e, sku);
}

void stock_ship(struct engine *e, uint32_t sku, int64_t units)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        struct sku_shelf *shelf = sku_shelf_edit(e, p.sku);
        shelf->shipped += units * p.quantity;
        CHECK(shelf->shipped >= 0 && shelf->shipped <= sku_at(e, p.sku)->sold);
    }
    shelf_note_move(e, sku);
}

void stock_retire(struct engine *e, uint32_t sku, int64_t units, int64_t shipped)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        sku_edit(e, p.sku)->sold_retired += units * p.quantity;
        if (shipped != 0) {
            sku_shelf_edit(e, p.sku)->shipped_retired += shipped * p.quantity;
        }
    }
}

void stock_restore(struct engine *e, uint32_t sku, int64_t units)
{
    sku_edit(e, sku)->received += units;
    move(e, sku, 0, 0, units);
    shelf_note_move(e, sku);
}

/* The backorders of other orders prove nothing about these units, so only those that exceed the shelf count as not arrived. */
int64_t stock_count_absent(const struct engine *e, uint32_t sku, int64_t units, int64_t removable)
{
    int64_t absent = sku_more_at(e, sku)->missing;
    if (rule_in_force(e, RULE_UNRESTOCKED_UNITS_STAY)) {
        absent = MAX(absent, units - removable);
    }
    return MIN(units, absent);
}

int64_t stock_consume(struct engine *e, uint32_t sku, int64_t units, int64_t removable)
{
    int64_t gone_before = stock_count_absent(e, sku, units, removable);
    move(e, sku, gone_before, 0, -units);
    sku_edit(e, sku)->received -= units - gone_before;
    shelf_note_move(e, sku);
    return units - gone_before;
}

void stock_receive(struct engine *e, uint32_t sku, int64_t units)
{
    if (units > 0) {
        leftover_note_addition(e, sku);
    }
    struct sku *s = sku_edit(e, sku);
    s->received += units;
    int64_t promised = -units - (s->available > 0 ? s->available : 0);
    if (promised > 0) {
        sku_more_edit(e, sku)->missing += promised;
    }
    move(e, sku, units, 0, 0);
    shelf_note_move(e, sku);
}

void stock_oversell(struct engine *e, uint32_t sku, int64_t units)
{
    struct sku *s = sku_edit(e, sku);
    int64_t oversold = units - stock_available(e, sku);
    if (oversold > s->oversell_allowance) { /* the offer that allowed it may be lost too */
        s->oversell_allowance = (uint32_t)oversold;
    }
    s->received -= units;
    move(e, sku, -units, 0, 0);
    shelf_note_move(e, sku);
}

void stock_set_oversold(struct engine *e, uint32_t sku, uint32_t units)
{
    int64_t lacking = MAX(-sku_at(e, sku)->available, 0);
    uint32_t oversold = (uint32_t)MIN(lacking, units);
    if (oversold > sku_at(e, sku)->oversell_allowance) {
        sku_edit(e, sku)->oversell_allowance = oversold;
    }
    sku_more_edit(e, sku)->missing = lacking - oversold;
}

/* Sets what the command names; returns whether that changes something. */
static bool define(struct engine *e, uint32_t slot, const struct command *c)
{
    const struct sku *old = sku_at(e, slot);
    struct str title = c->sku_put.title;
    int64_t low_units =
        c->sku_put.sets_low_units ? c->sku_put.low_units : sku_more_at(e, slot)->low_units;
    bool changed = false;
    if (old->version == 0 || !str_equal((struct str){old->title, old->title_size}, title)) {
        struct sku *s = sku_edit(e, slot);
        memset(s->title, 0, sizeof s->title);
        memcpy(s->title, title.ptr, title.len);
        s->title_size = (uint8_t)title.len;
        changed = true;
    }
    if (low_units != sku_more_at(e, slot)->low_units) {
        sku_more_edit(e, slot)->low_units = low_units;
        if (old->available > 0) { /* else it is sold out, whatever is low */
            stock_watch(e, slot);
        }
        changed = true;
    }
    if (c->sku_put.sets_floor && c->sku_put.floor != sku_shelf_at(e, slot)->floor) {
        sku_shelf_edit(e, slot)->floor = c->sku_put.floor;
        stock_allow_overselling(e, slot, c->sku_put.floor < 0 ? (uint32_t)-c->sku_put.floor : 0);
        changed = true;
    }
    return changed;
}

static enum result refuse_parts(struct reply *r, enum parts_refusal why, uint32_t position)
{
    r->detail = why;
    r->line = position;
    return RESULT_INVALID_PARTS;
}

static bool has_part(const struct stock_part *parts, uint32_t count, struct stock_part p,
                     bool any_quantity)
{
    for (uint32_t i = 0; i < count; i++) {
        if (parts[i].sku == p.sku) {
            return any_quantity || parts[i].quantity == p.quantity;
        }
    }
    return false;
}

/* Finds the parts that the command names. slot: of the SKU, if it exists; then it must have these parts already. */
static enum result resolve_parts(const struct engine *e, const struct command *c, uint32_t slot,
                                 struct sku_makeup *out, struct reply *r)
{
    const struct sku_parts *named = &c->sku_put.parts;
    bool same = sku_at(e, slot)->parts_count == named->count;
    for (uint32_t i = 0; i < named->count; i++) {
        struct str id = named->items[i].sku;
        struct stock_part p = {sku_find(e, id, hash_str(&e->secret, id)), named->items[i].quantity};
        if (str_equal(id, c->sku_put.sku)) {
            return refuse_parts(r, PART_IS_THE_SKU, i + 1);
        }
        if (p.sku == 0 || sku_has_parts(e, p.sku)) {
            return refuse_parts(r, p.sku == 0 ? PART_UNKNOWN : PART_HAS_PARTS, i + 1);
        }
        if (has_part(out->parts, i, p, true)) {
            return refuse_parts(r, PART_REPEATED, i + 1);
        }
        out->parts[i] = p;
        same = same && has_part(sku_makeup_at(e, slot)->parts, named->count, p, false);
    }
    if (slot != 0 && named->count > 0 && !same) {
        return refuse_parts(r, PARTS_FIXED, 0);
    }
    bool needs_stock = c->sku_put.low_units != 0 || c->sku_put.floor != 0;
    if ((named->count > 0 || sku_has_parts(e, slot)) && needs_stock) {
        r->detail = HAS_PARTS_NO_STOCK;
        return RESULT_SKU_HAS_PARTS;
    }
    return RESULT_OK;
}

enum result sku_put(struct engine *e, const struct command *c, struct reply *r)
{
    struct str id = c->sku_put.sku;
    uint64_t expected = c->sku_put.expected_version;
    uint64_t hash = hash_str(&e->secret, id);
    uint32_t slot = sku_find(e, id, hash);
    e->about.sku = slot;
    if (slot == 0 && expected != 0 && expected != COMMAND_VERSION_ANY) {
        return refuse_not_found(r, SUBJECT_SKU);
    }
    if (slot != 0 && expected != COMMAND_VERSION_ANY && expected != sku_at(e, slot)->version) {
        r->version = sku_at(e, slot)->version;
        return RESULT_STALE_VERSION;
    }
    struct sku_makeup makeup = {{{0}}};
    enum result refusal = resolve_parts(e, c, slot, &makeup, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    if (slot == 0 && slab_full(e, TABLE_SKU)) {
        return refuse_capacity(r, LIMIT_SKUS);
    }

    /* Must succeed from here. */
    if (slot == 0) {
        slot = slab_take(e, TABLE_SKU);
        struct sku *s = sku_edit(e, slot);
        s->id_size = (uint8_t)id.len;
        memcpy(s->id, id.ptr, id.len);
        map_insert(&e->skus, hash, slot);
        e->about.sku = slot;
        if (rule_in_force(e, RULE_STOCK_LEVELS_ARE_REPORTED)) {
            sku_more_edit(e, slot)->level = STOCK_SOLD_OUT; /* nobody needs to be told */
        }
        if (rule_in_force(e, RULE_NEXT_SALE_KEEPS_STOCK)) {
            sku_more_edit(e, slot)->never_offered = 1;
        }
        if (c->sku_put.parts.count > 0) {
            s->parts_count = (uint8_t)c->sku_put.parts.count;
            *sku_makeup_edit(e, slot) = makeup;
        }
    }
    if (define(e, slot, c)) {
        sku_edit(e, slot)->version++;
    }
    r->version = sku_at(e, slot)->version;
    return RESULT_OK;
}
