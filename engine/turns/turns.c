/* Turns: free units go to whoever waits for them, before they are on sale.
 * docs/internals/design/sales.md.
 *
 * A part is a SKU with stock of its own. After the commands of a batch, each part that is due is looked at: entries become
 * orders until none fits or the batch has done its share. A part is due when its stock has changed, an entry has come or gone,
 * or a sale of it has changed; when a sale with entries for it opens or closes; and when units are no longer kept.
 *
 * When all those sales are over, `waited` of the part is 0 again, so entries that are left cost the next sale nothing.
 *
 * Without room for the order and its events all turns wait: orders leave memory, and PostgreSQL catches
 * up, in batches that run turns again. */
#include "engine/turns/turns.h"

#include "engine/event_queue.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/offers.h"
#include "engine/state/waiting.h"
#include "engine/turns/turn_older.h"

#define BELOW_ALL_STOCK (-(int64_t)UINT32_MAX) /* the largest oversell allowance */

/* ---- which parts are due ---- */

static void set_due(struct engine *e, uint32_t part, int64_t at_ms)
{
    const struct sku_more *old = sku_more_at(e, part);
    if (old->has_turns == 0 || old->turns_ms != at_ms) {
        struct sku_more *s = sku_more_edit(e, part);
        s->has_turns = 1;
        s->turns_ms = at_ms;
        due_heap_put(&e->turns_due, part, at_ms);
    }
}

static void look(struct engine *e, uint32_t part)
{
    if (sku_at(e, part)->waited != 0) {
        set_due(e, part, e->root->time_ms);
    }
}

static void record_kept(struct engine *e, uint32_t part, struct turn t)
{
    int64_t until_ms = t.is_paused ? e->root->time_ms - t.kept_until_ms : t.kept_until_ms;
    const struct sku_kept kept = {sku_at(e, part)->available, t.kept_units, until_ms};
    if (memcmp(sku_kept_at(e, part), &kept, sizeof kept) != 0) {
        *sku_kept_edit(e, part) = kept;
    }
}

void turns_wake(struct engine *e, uint32_t sku)
{
    uint32_t count = rule_in_force(e, RULE_TURNS_BY_PART) ? sku_parts_count(e, sku) : 1;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        if (sku_at(e, part)->waited == 0 && waiting_next_sku(e, part, 0) != 0) {
            sku_edit(e, part)->waited = 1;
            if (rule_in_force(e, RULE_TURNS_BY_PART)) {
                record_kept(e, part, (struct turn){.member = 0});
            }
        }
        look(e, part);
    }
}

static void forget(struct engine *e, uint32_t part)
{
    if (sku_at(e, part)->waited != 0) {
        sku_edit(e, part)->waited = 0;
    }
    if (sku_more_at(e, part)->has_turns != 0) {
        struct sku_more *s = sku_more_edit(e, part);
        s->has_turns = 0;
        s->turns_ms = 0;
        due_heap_remove(&e->turns_due, part);
    }
}

void turns_note_departure(struct engine *e, uint32_t member)
{
    uint32_t sku = line_entry_at(e, member)->sku;
    bool keeps_units = sale_settings_at(e, member_at(e, member)->sale)->line_hold_ms != 0;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        if (waiting_next_sku(e, part, 0) == 0) {
            forget(e, part);
        } else if (keeps_units) {
            look(e, part); /* another entry may be the first now */
        }
    }
    if (entry_hold_at(e, member)->state != HOLD_NONE) {
        *entry_hold_edit(e, member) = (struct entry_hold){.state = HOLD_NONE};
    }
}

void turns_note_end(struct engine *e, uint32_t member)
{
    if (!turn_sale_is_idle(e, member_at(e, member)->sale)) {
        return;
    }
    uint32_t sku = line_entry_at(e, member)->sku;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        look(e, sku_part(e, sku, i).sku);
    }
}

/* Whether units are kept for a kit depends on the stock of all its parts. */
static void look_around(struct engine *e, uint32_t part)
{
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
        for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
            look(e, sku_part(e, sku, i).sku);
        }
    }
}

void turns_note_move(struct engine *e, uint32_t part, bool is_return)
{
    if (rule_in_force(e, RULE_TURNS_BY_PART)) {
        look_around(e, part);
    } else if (is_return) {
        if (rule_in_force(e, RULE_LINE_HOLDS)) {
            sku_more_edit(e, part)->returns++;
        }
        look(e, part);
    }
}

void sale_look(struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        turns_wake(e, s->offer_skus[i]);
    }
}

void turns_note_draw(struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    sale_look(e, sale);
    if (!rule_in_force(e, RULE_TURNS_BY_PART) || sale_settings_at(e, sale)->line_hold_ms == 0) {
        return;
    }
    for (uint32_t offer = 0; offer < s->offers_count; offer++) {
        for (uint32_t i = 0; i < sku_parts_count(e, s->offer_skus[offer]); i++) {
            sku_kept_edit(e, sku_part(e, s->offer_skus[offer], i).sku)->available = BELOW_ALL_STOCK;
        }
    }
}

/* The heap has exactly the parts that somebody waits for. */
void turns_change_rules(struct engine *e)
{
    for (uint32_t i = 0; i < e->turns_due.count; i++) {
        uint32_t part = e->turns_due.slot[i];
        if (!rule_in_force(e, RULE_TURNS_BY_PART)) {
            record_kept(e, part, turn_older_find(e, part));
        }
        sku_more_edit(e, part)->turns_ms = e->root->time_ms;
    }
    due_heap_move_all(&e->turns_due, e->root->time_ms);
}

/* ---- looking ---- */

int64_t turns_next_ms(const struct engine *e)
{
    bool room = e->turns_due.count > 0 && event_room_for(e, 2) && !slab_full(e, TABLE_ORDER);
    return room ? due_heap_first_due(&e->turns_due) : INT64_MAX;
}

struct turn turns_find(const struct engine *e, uint32_t part)
{
    return rule_in_force(e, RULE_TURNS_BY_PART) ? turn_find(e, part) : turn_older_find(e, part);
}

bool turns_are_owed(const struct engine *e, uint32_t sale)
{
    return rule_in_force(e, RULE_TURNS_BY_PART) ? turn_is_owed(e, sale)
                                                : turn_older_is_owed(e, sale);
}

bool turns_are_awaited(const struct engine *e, uint32_t part)
{
    if (e->draws.root != 0 && rule_in_force(e, RULE_SALES_LEAVE_DRAWN_UNITS) &&
        turn_awaits_draw(e, part)) {
        return true;
    }
    if (sku_at(e, part)->waited == 0) {
        return false;
    }
    for (uint32_t sale = 0; (sale = waiting_next_sale(e, part, sale)) != 0;) {
        if (sale_phase_at(sale_at(e, sale), e->root->time_ms) == SALE_CLOSED) {
            continue;
        }
        for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
            if (sale_offer(e, sale, sku) != NULL &&
                waiting_first(e, waiting_queue(sku, sale), UINT32_MAX) != 0) {
                return true;
            }
        }
    }
    return false;
}

/* INT64_MAX: all sales with entries for the part are over. */
static int64_t next_change_ms(const struct engine *e, uint32_t part, struct turn t,
                              bool only_offered)
{
    /* Older formats keep all units, so later sales cannot matter meanwhile. */
    bool keeps_all = t.kept_for != 0 && !rule_in_force(e, RULE_TURNS_BY_PART);
    uint32_t last_sale = keeps_all ? member_at(e, t.kept_for)->sale : UINT32_MAX;
    int64_t change_ms = t.kept_for != 0 && !t.is_paused ? t.kept_until_ms : INT64_MAX;
    for (uint32_t sale = 0; (sale = waiting_next_sale(e, part, sale)) != 0 && sale <= last_sale;) {
        const struct sale *s = sale_at(e, sale);
        int64_t next_ms = e->root->time_ms < s->opens_ms ? s->opens_ms : s->closes_ms;
        if (sale_phase_at(s, e->root->time_ms) != SALE_CLOSED && next_ms < change_ms &&
            (!only_offered || sale_offers_part(e, sale, part))) {
            change_ms = next_ms;
        }
    }
    return change_ms;
}

int64_t turns_change_ms(const struct engine *e, uint32_t part, struct turn t)
{
    return next_change_ms(e, part, t, true);
}

/* When an idle sale of the part closes next. The entries of a draw are in no queue yet, so next_change_ms does not see it. */
static int64_t next_idle_closing_ms(const struct engine *e, uint32_t part)
{
    int64_t closing_ms = INT64_MAX;
    struct offers_walk walk = {.part = part};
    for (uint32_t sale; (sale = offers_next_sale(e, &walk)) != 0;) {
        if (turn_sale_is_idle(e, sale) && sale_at(e, sale)->closes_ms < closing_ms) {
            closing_ms = sale_at(e, sale)->closes_ms;
        }
    }
    return closing_ms;
}

void turns_rest(struct engine *e, uint32_t part, struct turn t)
{
    int64_t change_ms = next_change_ms(e, part, t, false);
    if (change_ms == INT64_MAX) {
        forget(e, part);
        return;
    }
    int64_t closing_ms = next_idle_closing_ms(e, part);
    change_ms = closing_ms < change_ms ? closing_ms : change_ms;
    if (rule_in_force(e, RULE_TURNS_BY_PART)) {
        record_kept(e, part, t);
    } else if (rule_in_force(e, RULE_LINE_HOLDS)) {
        turn_older_note_holds(e, part, t.kept_for);
    }
    /* The record names no entry, so an older sale can take over the hold that began with an opening. */
    bool has_passed = t.kept_for != 0 && rule_in_force(e, RULE_PASSED_HOLD_IS_CHECKED) &&
                      turn_find(e, part).kept_for != t.kept_for;
    set_due(e, part, has_passed ? e->root->time_ms : change_ms);
}

int64_t turns_leave(const struct engine *e, uint32_t part, int64_t free)
{
    struct turn t =
        rule_in_force(e, RULE_TURNS_BY_PART) ? turn_find_claim(e, part) : turn_older_find(e, part);
    return t.member == 0 ? turn_spare(t, free) : 0;
}
