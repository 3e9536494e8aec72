/* Sales: finding them, and what follows from their definition and the time. sale_command.c changes them. */
#include "engine/sales/sale.h"

#include "engine/state/derived.h"

uint32_t sale_find(const struct engine *e, struct str id)
{
    uint32_t slot;
    uint64_t hash = hash_str(&e->secret, id);
    MAP_FIND(slot, &e->sales, hash, str_equal(sale_id(sale_at(e, slot)), id));
    return slot;
}

enum sale_phase sale_phase_at(const struct sale *s, int64_t time_ms)
{
    if (s->closed != 0 || time_ms >= s->closes_ms) {
        return SALE_CLOSED;
    }
    if (s->paused != 0) {
        return SALE_PAUSED;
    }
    if (time_ms >= s->opens_ms) {
        return SALE_OPEN;
    }
    bool window = s->eligibility_opens_ms != 0 || s->eligibility_closes_ms != 0;
    if (!window || time_ms < s->eligibility_opens_ms) {
        return SALE_SCHEDULED;
    }
    return time_ms < s->eligibility_closes_ms ? SALE_ELIGIBILITY : SALE_WAITING;
}

bool draw_is_closed(const struct engine *e, uint32_t sale)
{
    const struct sale_line *l = sale_line_at(e, sale);
    return l->draws_ms != 0 && (l->stage != DRAW_OPEN || e->root->time_ms >= l->draws_ms);
}

bool draw_is_done(const struct engine *e, uint32_t sale)
{
    return sale_line_at(e, sale)->stage == DRAW_DONE;
}

bool draw_is_pending(const struct engine *e, uint32_t sale)
{
    return sale_at(e, sale)->allocation == ALLOCATION_DRAW && !draw_is_done(e, sale);
}

bool sale_gives_turns(const struct engine *e, uint32_t sale)
{
    return sale_phase_at(sale_at(e, sale), e->root->time_ms) == SALE_OPEN &&
           !sale_is_draft(e, sale) && !draw_is_pending(e, sale);
}

bool sale_holds_are_paused(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    return sale_course_at(e, sale)->paused_ms != 0 && e->root->time_ms >= s->opens_ms &&
           sale_phase_at(s, e->root->time_ms) == SALE_PAUSED && !sale_is_draft(e, sale) &&
           !draw_is_pending(e, sale);
}

int64_t sale_paused_total_ms(const struct engine *e, uint32_t sale)
{
    const struct sale_course *course = sale_course_at(e, sale);
    int64_t opens_ms = sale_at(e, sale)->opens_ms;
    int64_t since_ms = course->paused_ms > opens_ms ? course->paused_ms : opens_ms;
    bool is_paused = course->paused_ms != 0 && e->root->time_ms > since_ms;
    return course->paused_total_ms + (is_paused ? e->root->time_ms - since_ms : 0);
}

bool sale_is_draft(const struct engine *e, uint32_t sale)
{
    return sale_more_at(e, sale)->draft != 0;
}

void sale_hide_witness(const struct engine *e, uint32_t sale, struct reply *r)
{
    bool hidden = sale != 0 && sale_more_at(e, sale)->figures_hidden != 0;
    r->flags |= hidden ? REPLY_STOCK_HIDDEN : 0;
}

enum granted_by sale_granted_by(const struct engine *e, uint32_t sale)
{
    const struct sale_more *s = sale_more_at(e, sale);
    return rule_in_force(e, RULE_SHOP_INVITES)
               ? granted_by_of((enum granted_by)s->granted_by, s->open_to_all_ms)
               : GRANTED_BY_UNNAMED;
}

bool sale_needs_right(const struct engine *e, uint32_t sale)
{
    int64_t open_to_all_ms = sale_more_at(e, sale)->open_to_all_ms;
    return sale_at(e, sale)->eligibility_required != 0 &&
           (open_to_all_ms == 0 || e->root->time_ms < open_to_all_ms);
}

enum result sale_check_running(const struct engine *e, const struct sale *s, struct reply *r)
{
    enum sale_phase phase = sale_phase_at(s, e->root->time_ms);
    if (phase != SALE_CLOSED && phase != SALE_PAUSED) {
        return RESULT_OK;
    }
    r->sale_phase = (uint8_t)phase;
    return phase == SALE_CLOSED ? RESULT_SALE_CLOSED : RESULT_SALE_PAUSED;
}

enum result sale_check_claims(const struct engine *e, uint32_t sale, const struct command *c,
                              struct reply *r)
{
    uint32_t asked = sale_at(e, sale)->claims_version;
    if (asked == 0 || asked == c->claims_version || !command_is_of_user(c)) {
        return RESULT_OK;
    }
    r->version = asked;
    return RESULT_CLAIM_REQUIRED;
}

struct command_claims sale_claims_read(const struct sale_claims *s)
{
    struct command_claims c = {.count = 0};
    while (c.count < SALE_CLAIMS_MAX && s->items[c.count].name_size > 0) {
        c.items[c.count] = (struct command_claim){
            {s->items[c.count].name, s->items[c.count].name_size}, s->items[c.count].max_age_ms};
        c.count++;
    }
    return c;
}

const struct offer *sale_offer(const struct engine *e, uint32_t sale, uint32_t sku)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        if (s->offer_skus[i] == sku) {
            return offer_at(e, sale * SALE_OFFERS_MAX + i);
        }
    }
    static const struct offer of_catalogue = {.units_per_order_max = QUANTITY_MAX};
    return sale_is_catalogue(e, sale) ? &of_catalogue : NULL;
}

uint32_t sale_quantity_max(const struct engine *e, uint32_t sale, uint32_t sku)
{
    const struct offer *offer = sale_offer(e, sale, sku);
    uint32_t per_order = offer != NULL ? offer->units_per_order_max : 0;
    uint32_t per_user = sale_at(e, sale)->units_per_user_max;
    return per_user != 0 && per_user < per_order ? per_user : per_order;
}

bool sale_offers_part(const struct engine *e, uint32_t sale, uint32_t part)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        if (sku_part_quantity(e, s->offer_skus[i], part) > 0) {
            return true;
        }
    }
    return false;
}

bool sale_can_reopen(const struct engine *e, const struct sale *s)
{
    if (sale_is_catalogue(e, (uint32_t)(s - sale_at(e, 0)))) {
        return true; /* it needs no per-user data */
    }
    return rule_in_force(e, RULE_SALES_CAN_REOPEN) && s->due_ms > e->root->time_ms &&
           s->due_ms < SALE_PARKED;
}

int64_t sale_retention_end(const struct engine *e, uint32_t sale, int64_t end_ms)
{
    int64_t closes_ms = sale != 0 && !sale_is_catalogue(e, sale) ? sale_at(e, sale)->closes_ms : 0;
    return (closes_ms > end_ms ? closes_ms : end_ms) + (int64_t)e->root->idempotency_retention_ms;
}

/* ---- retirement: see sale_retire.c ---- */

void sale_count_recalled(struct engine *e, uint32_t slot)
{
    struct sale *s = sale_edit(e, slot);
    s->orders_in_memory++;
    e->orders_left--;
    if (s->due_ms == SALE_RETIRED && !sale_is_catalogue(e, slot)) {
        s->due_ms = SALE_PARKED;
    }
}

void sale_unpark(struct engine *e, uint32_t slot)
{
    const struct sale *s = sale_at(e, slot);
    if (s->due_ms == SALE_PARKED && !members_needed(e, s)) {
        sale_edit(e, slot)->due_ms = e->root->time_ms;
        due_heap_put(&e->sale_ends, slot, e->root->time_ms);
    }
}
