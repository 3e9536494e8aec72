/* The commands that define, pause, resume and close a sale, and give its draw a value.
 *
 * A sale is named by admins and stays. A closed one can go on as long as nothing was forgotten after
 * its end (before format 2: never). Replacing the definition concerns what comes after it: placed
 * orders keep their units, prices and deadlines, even of a SKU that is no longer on offer.
 *
 * After its retention a sale cannot reopen, because the engine has forgotten who ordered how
 * much. One that an operator closed reopens only on request, so that a program that resends its
 * definition does not undo the closing. A draft is a flag and not a phase, because programs
 * switch on the existing phases.
 *
 * Since format 8, a closed sale can be tightened at any time, and stays closed. */
#include "engine/sales/sale_command.h"

#include "engine/sales/draw.h"
#include "engine/sales/leftover.h"
#include "engine/sales/parts.h"
#include "engine/sales/retention.h"
#include "engine/sales/sale.h"
#include "engine/sales/sale_history.h"
#include "engine/sales/sale_retire.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"
#include "engine/state/offers.h"
#include "engine/turns/turns.h"

/* A draw with another time or source begins anew. This must precede define_options, which sets the time. */
static void define_draw(struct sale_terms *t, const struct command_sale *d)
{
    struct sale_line *l = &t->line;
    struct str source = {l->source, l->source_size};
    if (l->draws_ms != d->draws_ms || !str_equal(source, d->draw_source)) {
        draw_reset(l);
        memset(l->source, 0, sizeof l->source);
        memcpy(l->source, d->draw_source.ptr, d->draw_source.len);
        l->source_size = (uint8_t)d->draw_source.len;
    }
}

static void define_options(struct sale_terms *t, const struct command_sale *d)
{
#define EARLY(kind, member, record, field, ...) t->record.field = d->member;
#define LATER(kind, member, ...)                t->settings.member = (uint64_t)d->member;
    SALE_EARLY_OPTIONS(EARLY)
    SALE_LATER_OPTIONS(LATER)
#undef EARLY
#undef LATER
    /* What holds anyway is not named: so what was read can be written back without a change. */
    if (d->granted_by == granted_by_of(GRANTED_BY_UNNAMED, d->open_to_all_ms)) {
        t->more.granted_by = GRANTED_BY_UNNAMED;
    }
}

/* Claims that differ get the version that the sale will have: what was checked before does not count. */
static void define_claims(struct sale_terms *t, const struct command_claims *claims)
{
    struct sale_claims next;
    memset(&next, 0, sizeof next);
    for (uint32_t i = 0; i < claims->count; i++) {
        next.items[i].max_age_ms = claims->items[i].max_age_ms;
        next.items[i].name_size = (uint8_t)claims->items[i].name.len;
        memcpy(next.items[i].name, claims->items[i].name.ptr, claims->items[i].name.len);
    }
    if (memcmp(&next, &t->claims, sizeof next) != 0) {
        uint32_t version = (uint32_t)(t->sale.version + 1);
        t->sale.claims_version = claims->count == 0 ? 0 : version != 0 ? version : 1;
        t->claims = next;
    }
}

/* Whether nobody could enter a new draw. One that is there may be closed early, or have been made. */
static bool begins_closed_draw(const struct engine *e, uint32_t sale, const struct command_sale *d)
{
    bool draws = sale != 0 && sale_at(e, sale)->allocation == ALLOCATION_DRAW;
    return d->allocation == ALLOCATION_DRAW && !draws && d->draws_ms <= e->root->time_ms;
}

/* Whether the change would take the draw away from those who take part in it. */
static bool spoils_draw(const struct engine *e, uint32_t sale, const struct sale_terms *old,
                        const struct sale_terms *next)
{
    bool draws = old->sale.allocation == ALLOCATION_DRAW;
    bool will_draw = next->sale.allocation == ALLOCATION_DRAW;
    if (!draws || !will_draw) {
        return draws != will_draw && (old->line.waiting > 0 || draw_size(e, sale) > 0);
    }
    bool other = old->line.draws_ms != next->line.draws_ms ||
                 memcmp(old->line.source, next->line.source, sizeof old->line.source) != 0;
    return other && draw_is_closed(e, sale) && draw_size(e, sale) > 0;
}

/* What the sale will be: the definition of the command over what it is now. */
static void define(struct sale_terms *t, const struct command_sale *d,
                   const uint32_t skus[static SALE_OFFERS_MAX])
{
    struct sale *s = &t->sale;
    s->offers_count = d->offers_count;
    memset(s->currency, 0, sizeof s->currency);
    memcpy(s->currency, d->currency, CURRENCY_SIZE);
    s->id_size = (uint8_t)d->id.len;
    memcpy(s->id, d->id.ptr, d->id.len);
    s->title_size = (uint8_t)d->title.len;
    memset(s->title, 0, sizeof s->title);
    memcpy(s->title, d->title.ptr, d->title.len);
    memcpy(s->offer_skus, skus, sizeof s->offer_skus);
    define_draw(t, d);
    define_options(t, d);
    define_claims(t, &d->claims);
    memset(t->offers, 0, sizeof t->offers);
    for (uint32_t i = 0; i < d->offers_count; i++) {
        t->offers[i] = (struct offer){.unit_price = d->offers[i].unit_price,
                                      .units_per_order_max = d->offers[i].units_per_order_max,
                                      .oversell_allowance = d->offers[i].oversell_allowance};
    }
}

/* Writes what differs. */
static void write_terms(struct engine *e, uint32_t slot, const struct sale_terms *old,
                        const struct sale_terms *next)
{
    *sale_edit(e, slot) = next->sale;
    if (memcmp(&old->more, &next->more, sizeof next->more) != 0) { /* never before format 2 */
        *sale_more_edit(e, slot) = next->more;
    }
    if (memcmp(&old->line, &next->line, sizeof next->line) != 0) { /* likewise */
        *sale_line_edit(e, slot) = next->line;
    }
    if (memcmp(&old->claims, &next->claims, sizeof next->claims) != 0) { /* likewise */
        *sale_claims_edit(e, slot) = next->claims;
    }
    if (memcmp(&old->settings, &next->settings, sizeof next->settings) != 0) { /* since format 5 */
        *sale_settings_edit(e, slot) = next->settings;
    }
    for (uint32_t i = 0; i < SALE_OFFERS_MAX; i++) {
        const struct offer *o = &next->offers[i];
        if (memcmp(o, &old->offers[i], sizeof *o) != 0) {
            *offer_edit(e, slot * SALE_OFFERS_MAX + i) = *o;
        }
        uint32_t sku = next->sale.offer_skus[i];
        if (sku != 0) {
            stock_allow_overselling(e, sku, o->oversell_allowance);
            leftover_note_offer(e, sku);
        }
    }
}

/* Finds the SKUs of all offers; returns the position of the first that is unknown, or the count. */
static uint32_t resolve_offers(const struct engine *e, const struct command_sale *d,
                               uint32_t skus[static SALE_OFFERS_MAX])
{
    memset(skus, 0, SALE_OFFERS_MAX * sizeof *skus);
    for (uint32_t i = 0; i < d->offers_count; i++) {
        skus[i] = sku_find(e, d->offers[i].sku, hash_str(&e->secret, d->offers[i].sku));
        if (skus[i] == 0) {
            return i;
        }
    }
    return d->offers_count;
}

void sale_note_change(struct engine *e, uint32_t sale, const struct sale_terms *old,
                      const struct command *c, struct str by)
{
    sale_edit(e, sale)->version++;
    offers_remove_sale(e, sale, &old->sale);
    leftover_note_terms(e, sale, &old->sale);
    offers_add_sale(e, sale);
    if (rule_in_force(e, RULE_SALES_HAVE_HISTORY)) {
        struct sale_more *more = sale_more_edit(e, sale);
        struct str name = by.len > 0 ? by : c->scope;
        more->cleared = 0; /* it may have sold again: clearing begins anew */
        more->changed_ms = e->root->time_ms;
        more->by_size = (uint8_t)name.len;
        memset(more->by, 0, sizeof more->by);
        memcpy(more->by, name.ptr, name.len);
        sale_history_add(e, sale, old, stock_changed_by(c, by));
        sale_look(e, sale);
        draw_schedule(e, sale);
    }
}

/* Whether a closed sale may go on: its members are all remembered, with what they have ordered. One
 * that was closed by hand only opens when that is asked for. */
static bool may_go_on(const struct engine *e, const struct sale *s, const struct command_sale *d)
{
    return sale_can_reopen(e, s) && (s->closed == 0 || d->reopen);
}

static void sale_reply(const struct engine *e, const struct sale *s, struct reply *r)
{
    r->version = s->version;
    r->sale_phase = (uint8_t)sale_phase_at(s, e->root->time_ms);
    r->opens_ms = s->opens_ms;
}

/* Whether something changes, and all that does is that late payments, exchanges or the sale end sooner. The eligibility window
 * must be able to follow, because it cannot outlast the sale. */
static bool only_tightens(const struct sale_terms *old, const struct sale_terms *next)
{
    struct sale_terms allowed = *old;
    if (next->sale.late_payment == LATE_PAYMENT_REFUND) {
        allowed.sale.late_payment = LATE_PAYMENT_REFUND;
    }
    if (next->settings.buyer_exchange_until < old->settings.buyer_exchange_until) {
        allowed.settings.buyer_exchange_until = next->settings.buyer_exchange_until;
    }
    /* A catalogue's command can lack the opening time, so the decoder has not compared the two. */
    if (next->sale.closes_ms < old->sale.closes_ms && next->sale.closes_ms > old->sale.opens_ms) {
        allowed.sale.closes_ms = next->sale.closes_ms;
    }
    if (next->sale.eligibility_closes_ms < old->sale.eligibility_closes_ms) {
        allowed.sale.eligibility_closes_ms = next->sale.eligibility_closes_ms;
    }
    return memcmp(&allowed, next, sizeof *next) == 0 && memcmp(old, next, sizeof *next) != 0;
}

/* A definition must leave the sale unclosed, or tighten a closed one. This decides next->sale.closed. */
static bool check_closing(const struct engine *e, uint32_t slot, const struct command_sale *d,
                          const struct sale_terms *old, struct sale_terms *next)
{
    bool is_closed = slot != 0 && sale_phase_at(&old->sale, e->root->time_ms) == SALE_CLOSED;
    if (d->closes_ms > e->root->time_ms && (!is_closed || may_go_on(e, sale_at(e, slot), d))) {
        next->sale.closed = 0;
        return true;
    }
    return is_closed && !d->reopen && rule_in_force(e, RULE_CLOSED_SALE_CAN_TIGHTEN) &&
           only_tightens(old, next);
}

static void reschedule(struct engine *e, uint32_t slot, const struct sale *old)
{
    const struct sale *s = sale_at(e, slot);
    if (sale_phase_at(s, e->root->time_ms) == SALE_CLOSED && !sale_can_reopen(e, s)) {
        return; /* its retirement has begun */
    }
    sale_schedule_retirement(e, slot);
    if (s->closes_ms < old->closes_ms && !sale_is_catalogue(e, slot) &&
        rule_in_force(e, RULE_RETENTION_FOLLOWS_CLOSING)) {
        retention_request_pass(e);
    }
}

enum result sale_put(struct engine *e, const struct command *c, struct reply *r)
{
    const struct command_sale *d = &c->sale_put;
    uint32_t slot = sale_find(e, d->id);
    e->about.sale = slot;
    uint64_t expected = d->expected_version;
    if (slot == 0 && expected != 0 && expected != COMMAND_VERSION_ANY) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    uint32_t skus[SALE_OFFERS_MAX];
    uint32_t unknown = resolve_offers(e, d, skus);
    if (unknown < d->offers_count) {
        r->line = unknown + 1;
        return refuse_not_found(r, SUBJECT_SKU);
    }
    if (slot != 0 && expected != COMMAND_VERSION_ANY && expected != sale_at(e, slot)->version) {
        r->version = sale_at(e, slot)->version;
        return RESULT_STALE_VERSION;
    }
    if (slot != 0 && d->catalogue != sale_is_catalogue(e, slot)) {
        return refuse_invalid(r, INVALID_KIND_IS_FIXED, 0);
    }
    struct sale_terms old, next;
    sale_terms_read(e, slot, &old); /* record 0 is empty: a new sale */
    next = old;
    define(&next, d, skus);
    if (d->catalogue && d->opens_ms == 0) {
        bool has_opened = slot != 0 && old.sale.opens_ms <= e->root->time_ms;
        next.sale.opens_ms = has_opened ? old.sale.opens_ms : e->root->time_ms;
    }
    if (!check_closing(e, slot, d, &old, &next)) {
        r->sale_phase = SALE_CLOSED;
        return RESULT_SALE_CLOSED;
    }
    if (begins_closed_draw(e, slot, d)) {
        r->expires_ms = d->draws_ms;
        return RESULT_LINE_CLOSED;
    }
    if (slot == 0 && slab_full(e, TABLE_SALE)) {
        return refuse_capacity(r, LIMIT_SALES);
    }
    bool changed = memcmp(&old, &next, sizeof next) != 0;
    if (old.more.rehearsal != next.more.rehearsal &&
        (old.sale.orders_placed > 0 || old.sale.eligibilities_granted > 0)) {
        return RESULT_SALE_IN_USE;
    }
    if (spoils_draw(e, slot, &old, &next)) {
        r->detail = 1;
        return RESULT_SALE_IN_USE;
    }
    if (!sale_history_has_room(e, &old, &next)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (slot == 0) {
        slot = slab_take(e, TABLE_SALE);
        map_insert(&e->sales, hash_str(&e->secret, d->id), slot);
        e->about.sale = slot;
    }
    if (changed && rule_in_force(e, RULE_LINE_HOLDS)) {
        sale_look(
            e, slot); /* an offer that goes may have kept units from the entries of another sale */
    }
    if (old.sale.opens_ms != next.sale.opens_ms && sale_course_at(e, slot)->paused_total_ms != 0) {
        sale_course_edit(e, slot)->paused_total_ms = 0; /* it counts from the opening */
    }
    write_terms(e, slot, &old, &next);
    if (changed) {
        reschedule(e, slot, &old.sale);
        sale_note_change(e, slot, &old, c, d->by);
    }
    sale_reply(e, sale_at(e, slot), r);
    return RESULT_OK;
}

static void stop_or_go(struct engine *e, uint32_t slot, uint8_t paused, bool closed,
                       const struct command *c)
{
    struct sale_terms before;
    sale_terms_read(e, slot, &before);
    if (paused != before.sale.paused && rule_in_force(e, RULE_PAUSE_KEEPS_HOLDS)) {
        struct sale_course *course = sale_course_edit(e, slot);
        course->paused_total_ms = sale_paused_total_ms(e, slot);
        course->paused_ms = paused != 0 ? e->root->time_ms : 0;
    }
    struct sale *s = sale_edit(e, slot);
    s->paused = paused;
    s->closed = closed ? 1 : 0;
    sale_note_change(e, slot, &before, c, c->sale_control.by);
}

void sale_hold(struct engine *e, uint32_t sale, const struct command *c)
{
    stop_or_go(e, sale, 1, false, c);
}

enum result sale_control(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot = sale_find(e, c->sale_control.sale);
    if (slot == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = slot;
    const struct sale *old = sale_at(e, slot);
    uint64_t expected = c->sale_control.expected_version;
    if (expected != COMMAND_VERSION_ANY && expected != old->version) {
        r->version = old->version;
        return RESULT_STALE_VERSION;
    }
    bool closed = sale_phase_at(old, e->root->time_ms) == SALE_CLOSED;
    if (closed && c->kind != COMMAND_SALE_CLOSE) {
        r->sale_phase = SALE_CLOSED;
        return RESULT_SALE_CLOSED;
    }

    bool closes = c->kind == COMMAND_SALE_CLOSE;
    uint8_t paused = closes ? old->paused : c->kind == COMMAND_SALE_PAUSE ? 1 : 0;
    if (closes ? closed : old->paused == paused) { /* it is already */
        sale_reply(e, old, r);
        return RESULT_OK;
    }

    /* Must succeed from here. */
    stop_or_go(e, slot, paused, closes, c);
    sale_reply(e, sale_at(e, slot), r);
    return RESULT_OK;
}

enum result sale_draw(struct engine *e, const struct command *c, struct reply *r)
{
    struct str value = c->sale_draw.value;
    uint32_t sale = sale_find(e, c->sale_draw.sale);
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = sale;
    const struct sale_line *l = sale_line_at(e, sale);
    if (sale_at(e, sale)->allocation != ALLOCATION_DRAW) {
        return refuse_not_found(r, SUBJECT_DRAW);
    }
    r->version = sale_at(e, sale)->version;
    if (l->value_size > 0) {
        bool same = str_equal(value, (struct str){l->value, l->value_size});
        return same ? RESULT_OK : RESULT_DRAWN;
    }
    if (l->stage != DRAW_SEALED) {
        r->opens_ms = l->draws_ms;
        return RESULT_NOT_DRAWN;
    }

    /* Must succeed from here. */
    struct sale_terms before;
    sale_terms_read(e, sale, &before);
    struct sale_line *next = sale_line_edit(e, sale);
    next->value_size = (uint8_t)value.len;
    memcpy(next->value, value.ptr, value.len);
    next->stage = DRAW_RANKING;
    sale_note_change(e, sale, &before, c, c->sale_draw.by);
    r->version = sale_at(e, sale)->version;
    return RESULT_OK;
}
