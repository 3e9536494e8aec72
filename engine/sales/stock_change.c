/* Changes of how many units of a SKU there are: adjustments, counts, write-offs; refunds that bring no
 * units back add their entry by order_refund.c.
 *
 * Since format 2 each of them leaves an event, from which PostgreSQL keeps the ledger: who, when, how
 * many, why. The event carries all of it, inline: nothing else in the state remembers a change.
 *
 * An adjustment and a count of the older form are refused when they would take units that orders hold: it may be a slip,
 * or units that somebody wants for something else. A write-off says that they are gone.
 *
 * The orders that a write-off affects are computed on request. Marking them would scan all
 * orders in one log entry, and miss those in PostgreSQL. While units are missing, a refund
 * without restocking does not subtract them again, so goods that come back broken then must be
 * written off manually. */
#include "engine/sales/stock_change.h"

#include "engine/event_queue.h"
#include "engine/recovery/hold.h"
#include "engine/recovery/withheld.h"
#include "engine/sales/stock.h"
#include "engine/shelf/shelf.h"
#include "engine/shelf/to_restock.h"
#include "engine/state/derived.h"
#include "engine/views.h"
#include "proto/record/shard.h"

/* Scopes of API keys are "k:" and the key's name. */
struct str stock_changed_by(const struct command *c, struct str by)
{
    if (by.len > 0) {
        return by;
    }
    bool key = c->scope.len > 2 && c->scope.ptr[1] == ':';
    return key ? (struct str){c->scope.ptr + 2, c->scope.len - 2} : c->scope;
}

void stock_add_entry(struct engine *e, uint32_t slot, const struct stock_entry *entry)
{
    (void)event_add(e, EVENT_STOCK_CHANGED,
                    shard_of_user(sku_id(sku_at(e, slot)), e->root->shards));
    struct event_stock *v = event_stock_describe(e, slot);
    v->kind = (uint8_t)entry->kind;
    v->change = entry->change;
    v->order = entry->order;
    struct str by = str_utf8_prefix(entry->by, sizeof v->by); /* a scope can be longer */
    CHECK(entry->reason.len <= sizeof v->reason);
    v->by_size = (uint8_t)by.len;
    memcpy(v->by, by.ptr, by.len);
    v->reason_size = (uint8_t)entry->reason.len;
    memcpy(v->reason, entry->reason.ptr, entry->reason.len);
}

/* With the number that tells the way out. It is stored, so that a repeated key gets the same one. */
static enum result refuse_units(struct engine *e, enum stock_change_kind kind, int64_t units,
                                struct reply *r)
{
    if (rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS)) {
        r->detail = kind;
        r->amount = units > 0 ? units : 0;
    }
    return RESULT_INSUFFICIENT_STOCK;
}

/* Changes the units of a SKU, if those that are available allow it. */
static enum result change(struct engine *e, uint32_t slot, const struct stock_entry *entry,
                          struct reply *r)
{
    const struct sku *s = sku_at(e, slot);
    if (entry->change < 0 && s->available + entry->change < 0) {
        bool count = entry->kind == STOCK_COUNT;
        return refuse_units(e, entry->kind, count ? -entry->change : s->available, r);
    }
    if (s->received + entry->change > STOCK_MAX) {
        return RESULT_INSUFFICIENT_STOCK;
    }
    if (rule_in_force(e, RULE_STOCK_HAS_LEDGER) && !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (entry->change != 0) {
        stock_receive(e, slot, entry->change);
    }
    if (rule_in_force(e, RULE_STOCK_HAS_LEDGER)) {
        stock_add_entry(e, slot, entry);
    }
    return RESULT_OK;
}

static bool keeps_preorders(const struct engine *e, const struct command *c)
{
    return rule_in_force(e, RULE_RESTORE_KEEPS_PREORDERS) && hold_is_repeating(e, c);
}

/* A restore holds back all units of lost orders, even if they were pre-orders. */
static enum result hold_back(struct engine *e, uint32_t slot, const struct stock_entry *entry)
{
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    stock_oversell(e, slot, -entry->change);
    stock_add_entry(e, slot, entry);
    return RESULT_OK;
}

enum result stock_find_own(struct engine *e, struct str sku, uint32_t *slot, struct reply *r)
{
    *slot = e->about.sku = sku_find(e, sku, hash_str(&e->secret, sku));
    if (*slot == 0) {
        return refuse_not_found(r, SUBJECT_SKU);
    }
    r->version = sku_at(e, *slot)->version;
    if (sku_has_parts(e, *slot)) {
        r->detail = HAS_PARTS_NO_STOCK;
        return RESULT_SKU_HAS_PARTS;
    }
    return RESULT_OK;
}

enum result stock_adjust(struct engine *e, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID; /* adding twice is not adding once */
    }
    uint32_t slot;
    enum result refusal = stock_find_own(e, c->stock_adjust.sku, &slot, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    const struct stock_entry entry = {.kind = STOCK_ADJUSTMENT,
                                      .change = c->stock_adjust.delta,
                                      .by = stock_changed_by(c, c->stock_adjust.by),
                                      .reason = c->stock_adjust.reason};
    bool may_oversell = entry.change < 0 && keeps_preorders(e, c) &&
                        stock_available(e, slot) + entry.change >= -(int64_t)UINT32_MAX;
    enum result result = may_oversell ? hold_back(e, slot, &entry) : change(e, slot, &entry, r);
    if (result == RESULT_OK) {
        withheld_apply(e, slot, c);
    }
    return result;
}

/* The difference is a delivery or a write-off. A low count is never refused, because the units would stay on sale. */
static enum result count_on_hand(struct engine *e, uint32_t slot, const struct command *c,
                                 struct reply *r)
{
    const struct shelf_figures shelf = shelf_figures_of(e, slot);
    int64_t difference = c->stock_count.counted - (shelf.on_hand - shelf.to_restock);
    if (engine_awaits_withheld(e) || !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL; /* Both wait for PostgreSQL. */
    }
    if (sku_at(e, slot)->received + difference > STOCK_MAX) {
        return RESULT_INSUFFICIENT_STOCK;
    }

    /* Must succeed from here. */
    if (difference != 0) {
        stock_receive(e, slot, difference);
    }
    to_restock_clear(e, slot);
    sku_shelf_edit(e, slot)->counted_event = e->root->event_next;
    stock_add_entry(e, slot,
                    &(struct stock_entry){.kind = STOCK_COUNT,
                                          .change = difference,
                                          .by = stock_changed_by(c, c->stock_count.by),
                                          .reason = c->stock_count.reason});
    withheld_apply(e, slot, c);
    r->amount = difference;
    r->missing_units = sku_more_at(e, slot)->missing;
    return RESULT_OK;
}

/* A restore repeats the sum of the lost changes, but their order decides which units are missing and which are oversold. */
static enum result count_oversold(struct engine *e, uint32_t slot, const struct command *c)
{
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    stock_set_oversold(e, slot, c->oversold);
    stock_add_entry(e, slot,
                    &(struct stock_entry){.kind = STOCK_COUNT,
                                          .by = stock_changed_by(c, c->stock_count.by),
                                          .reason = c->stock_count.reason});
    return RESULT_OK;
}

/* The older form ignores shipments, and says itself how many sold units were counted. On the shelf are those, and the available
 * and reserved ones. In either form, a count that finds nothing wrong is an entry of the ledger, too. */
enum result stock_count(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot;
    enum result refusal = stock_find_own(e, c->stock_count.sku, &slot, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    uint64_t expected = c->stock_count.stock_version;
    if (expected != 0 && expected != shelf_figures_of(e, slot).stock_version) {
        r->detail = STALE_STOCK_VERSION;
        return RESULT_STALE_VERSION;
    }
    if (c->states_oversold && hold_is_repeating(e, c)) {
        return count_oversold(e, slot, c);
    }
    if (c->stock_count.is_on_hand) {
        return count_on_hand(e, slot, c, r);
    }
    const struct sku *s = sku_at(e, slot);
    int64_t unshipped = c->stock_count.unshipped < 0 ? s->sold : c->stock_count.unshipped;
    if (unshipped > s->sold) {
        return RESULT_INVALID;
    }
    int64_t difference = c->stock_count.counted - s->available - s->reserved - unshipped;
    bool is_for_ledger = keeps_preorders(e, c) || command_changes_lost_units(c);
    if (s->received < 0 && c->stock_count.counted == 0 && is_for_ledger) {
        difference = 0; /* It must change nothing, and cannot state a negative total. */
    }
    enum result result = change(e, slot,
                                &(struct stock_entry){.kind = STOCK_COUNT,
                                                      .change = difference,
                                                      .by = stock_changed_by(c, c->stock_count.by),
                                                      .reason = c->stock_count.reason},
                                r);
    if (result == RESULT_OK) {
        r->amount = difference;
        withheld_apply(e, slot, c);
    }
    if (result == RESULT_OK && !command_changes_lost_units(c)) { /* That one counts nothing. */
        to_restock_clear(e, slot);
    }
    return result;
}

enum result stock_write_off(struct engine *e, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID; /* losing twice is not losing once */
    }
    uint32_t slot;
    enum result refusal = stock_find_own(e, c->stock_write_off.sku, &slot, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    int64_t units = c->stock_write_off.units;
    /* A restore repeats lost shipments before the deliveries that they needed. */
    int64_t shipped = engine_hold(e) == HOLD_REASON_NONE ? sku_shelf_at(e, slot)->shipped : 0;
    int64_t most = sku_at(e, slot)->received - shipped;
    if (units > most) {                                     /* There are not so many. */
        r->moved_units = sku_to_restock_at(e, slot)->units; /* It selects the advice. */
        return refuse_units(e, STOCK_WRITE_OFF, most, r);
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    stock_receive(e, slot, -units);
    stock_add_entry(e, slot,
                    &(struct stock_entry){.kind = STOCK_WRITE_OFF,
                                          .change = -units,
                                          .by = stock_changed_by(c, c->stock_write_off.by),
                                          .reason = c->stock_write_off.reason});
    r->amount = sku_more_at(e, slot)->missing;
    return RESULT_OK;
}
