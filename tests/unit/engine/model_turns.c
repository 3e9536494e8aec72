/* Whose turn it is since format 6, by looking at every entry. */
#include "tests/unit/engine/model_commands.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static const struct command_sale *terms_of(const struct model *m, int member)
{
    return &m->sales[m->members[member].sale].now;
}

/* With or without a rank. */
static int64_t asked_for(const struct model *m, int member, int part)
{
    const struct model_member *x = &m->members[member];
    bool waits = !x->gone && x->entry.state == ENTRY_WAITING;
    return waits ? (int64_t)x->entry.quantity * m->skus[x->entry.sku].takes[part] : 0;
}

static int64_t wanted(const struct model *m, int member, int part)
{
    return m->members[member].entry.ranked ? asked_for(m, member, part) : 0;
}

static bool is_undrawn(const struct model *m, int sale)
{
    return m->sales[sale].now.allocation == ALLOCATION_DRAW && m->sales[sale].stage != DRAW_DONE;
}

bool model_sells(const struct model *m, int sale)
{
    return model_phase(m, sale) == SALE_OPEN && !m->sales[sale].now.draft && !is_undrawn(m, sale);
}

int64_t model_paused_total(const struct model *m, int sale)
{
    const struct model_sale *s = &m->sales[sale];
    int64_t present =
        s->paused_at != 0 ? smaller(m->time - s->paused_at, m->time - s->now.opens_ms) : 0;
    return s->paused_total + (present > 0 ? present : 0);
}

/* Only a pause of format 7 keeps it from selling. */
static bool stands_still(const struct model *m, int sale)
{
    const struct model_sale *s = &m->sales[sale];
    return model_phase(m, sale) == SALE_PAUSED && s->paused_at != 0 && m->time >= s->now.opens_ms &&
           !s->now.draft && !is_undrawn(m, sale);
}

static bool is_served(const struct model *m, int member)
{
    return model_sells(m, m->members[member].sale);
}

static bool share_queue(const struct model *m, int a, int b)
{
    return m->members[a].sale == m->members[b].sale &&
           m->members[a].entry.sku == m->members[b].entry.sku;
}

static bool is_earlier(const struct model *m, int a, int b)
{
    if (b < 0) {
        return true;
    }
    int sale = m->members[a].sale;
    return sale != m->members[b].sale ? sale < m->members[b].sale : model_is_ahead(m, a, b);
}

/* The units of a part that the entry's offer may sell; -1 without an offer. */
static int64_t free_for(const struct model *m, int member, int part)
{
    int sku = m->members[member].entry.sku;
    int offer = model_offer_of(m, m->members[member].sale, sku);
    if (offer < 0) {
        return -1;
    }
    int64_t allowance = terms_of(m, member)->offers[offer].oversell_allowance;
    return model_available(m, part) + allowance * m->skus[sku].takes[part];
}

bool model_allows_quantity(const struct model *m, int sale, int sku, uint32_t quantity)
{
    const struct command_sale *d = &m->sales[sale].now;
    int offer = model_offer_of(m, sale, sku);
    return offer >= 0 && quantity <= d->offers[offer].units_per_order_max &&
           (d->units_per_user_max == 0 || quantity <= d->units_per_user_max);
}

static bool has_claim(const struct model *m, int member)
{
    const struct model_member *x = &m->members[member];
    return m->format < 7 || model_allows_quantity(m, x->sale, x->entry.sku, x->entry.quantity);
}

static bool has_enough(const struct model *m, int member, bool with_unpaid)
{
    bool enough = model_offer_of(m, m->members[member].sale, m->members[member].entry.sku) >= 0;
    for (int part = 0; enough && part < m->skus_count; part++) {
        int64_t units = asked_for(m, member, part);
        enough = units == 0 ||
                 units <= free_for(m, member, part) + (with_unpaid ? model_reserved(m, part) : 0);
    }
    return enough;
}

bool model_is_idle(const struct model *m, int sale)
{
    return m->format >= 10 && model_phase(m, sale) != SALE_CLOSED && !model_sells(m, sale);
}

/* What the entries of idle sales before this index want of a part, as far as `sale` leaves it to them. */
static int64_t wanted_by_idle(const struct model *m, int part, int sale, int before)
{
    int64_t units = 0;
    for (int i = 0; i < m->members_count; i++) {
        int other = m->members[i].sale;
        int64_t asked = asked_for(m, i, part);
        if (asked > 0 && other != sale && other < before && model_is_idle(m, other) &&
            terms_of(m, i)->opens_ms < m->sales[sale].now.closes_ms && has_claim(m, i) &&
            asked <= free_for(m, i, part) + model_reserved(m, part)) {
            units += asked;
        }
    }
    return units;
}

int64_t model_units_awaited_elsewhere(const struct model *m, int part, int sale)
{
    return wanted_by_idle(m, part, sale, m->sales_count);
}

/* Whether the free units suffice for an entry after those of older idle sales. */
static bool has_enough_now(const struct model *m, int member)
{
    int sale = m->members[member].sale;
    bool enough = has_enough(m, member, false);
    for (int part = 0; enough && part < m->skus_count; part++) {
        int64_t asked = asked_for(m, member, part);
        int64_t older = asked > 0 ? wanted_by_idle(m, part, sale, sale) : 0;
        enough = older == 0 || asked + older <= model_available(m, part);
    }
    return enough;
}

static struct model_turn keep_in_sale(const struct model *m, int sale, int part)
{
    const struct model_turn none = {.member = -1, .kept_for = -1};
    const struct command_sale *d = &m->sales[sale].now;
    bool paused = stands_still(m, sale);
    int first = -1;
    for (int i = 0; d->line_hold_ms != 0 && i < m->members_count; i++) {
        if (m->members[i].sale == sale && wanted(m, i, part) > 0 && (paused || is_served(m, i)) &&
            has_enough(m, i, true) && has_claim(m, i) && is_earlier(m, i, first)) {
            first = i;
        }
    }
    if (first < 0 || (!paused && m->skus[m->members[first].entry.sku].parts_count == 1 &&
                      has_enough(m, first, false))) {
        return none;
    }
    const struct model_sku *s = &m->skus[part];
    int64_t hold = (int64_t)d->line_hold_ms;
    int64_t free = free_for(m, first, part), units = free;
    int64_t until = d->opens_ms + model_paused_total(m, sale) + hold;
    if (m->members[first].entry.entered >= d->opens_ms || m->time >= until) {
        int64_t last_until = s->kept_left > 0 ? m->time + s->kept_left : s->kept_until;
        bool runs = m->time < last_until;
        int64_t returned = model_available(m, part) - s->on_sale;
        units = smaller(units, (returned > 0 ? returned : 0) + (runs ? s->kept : 0));
        until = runs ? smaller(last_until, m->time + hold) : m->time + hold;
    }
    int64_t needed = smaller(units, wanted(m, first, part));
    const struct model_turn kept = {-1,    first,         paused ? units : needed,
                                    until, free - needed, paused};
    return needed > 0 && (paused || until < d->closes_ms) ? kept : none;
}

static struct model_turn keep(const struct model *m, int part, int last_sale)
{
    struct model_turn t = {.member = -1, .kept_for = -1};
    for (int sale = 0; sale <= last_sale && t.kept_for < 0; sale++) {
        t = keep_in_sale(m, sale, part);
    }
    return t;
}

static bool fits(const struct model *m, int member)
{
    bool enough = is_served(m, member) && has_enough_now(m, member);
    for (int part = 0; enough && part < m->skus_count; part++) {
        if (wanted(m, member, part) > 0) {
            struct model_turn t = keep(m, part, m->members[member].sale);
            enough = t.kept_for < 0 || t.kept_for == member || wanted(m, member, part) <= t.spare;
        }
    }
    return enough;
}

/* In a sale with holds, an entry without a claim ends once it is the first of its queue for which there are enough units. */
static bool is_dismissed(const struct model *m, int member, int part)
{
    bool ends = terms_of(m, member)->line_hold_ms != 0 && !has_claim(m, member) &&
                is_served(m, member) && has_enough_now(m, member);
    for (int i = 0; ends && i < m->members_count; i++) {
        ends = !(i != member && wanted(m, i, part) > 0 && share_queue(m, i, member) &&
                 is_earlier(m, i, member) && has_enough_now(m, i));
    }
    return ends;
}

/* The earliest entry that fits and wants one of this SKU's parts; -1: none. */
static int first_rival(const struct model *m, int sku)
{
    int first = -1;
    for (int i = 0; i < m->members_count; i++) {
        for (uint32_t p = 0; p < m->skus[sku].parts_count; p++) {
            int part = m->skus[sku].parts[p];
            if (wanted(m, i, part) > 0 && is_earlier(m, i, first) &&
                (fits(m, i) || is_dismissed(m, i, part))) {
                first = i;
            }
        }
    }
    return first;
}

struct model_turn model_find_turn(const struct model *m, int part)
{
    int member = first_rival(m, part);
    if (member < 0) {
        return keep(m, part, m->sales_count - 1);
    }
    while (first_rival(m, m->members[member].entry.sku) != member) {
        member = first_rival(m, m->members[member].entry.sku);
    }
    return (struct model_turn){.member = member, .kept_for = -1};
}

struct model_turn model_find_claim(const struct model *m, int part)
{
    for (int i = 0; i < m->members_count; i++) {
        if (wanted(m, i, part) > 0 && has_claim(m, i) && fits(m, i)) {
            return (struct model_turn){.member = i, .kept_for = -1};
        }
    }
    return keep(m, part, m->sales_count - 1);
}

/* Whether any entry for the same SKU in the same sale could be filled. */
static bool queue_can_be_filled(const struct model *m, int member, int part)
{
    for (int i = 0; i < m->members_count; i++) {
        if (wanted(m, i, part) > 0 && share_queue(m, i, member) && has_enough(m, i, true)) {
            return true;
        }
    }
    return false;
}

int64_t model_units_awaited(const struct model *m, int part)
{
    int64_t units = 0;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        if (x->gone || model_phase(m, x->sale) == SALE_CLOSED) {
            continue;
        }
        if (m->format >= 7) {
            bool counts = asked_for(m, i, part) > 0 && has_enough(m, i, true) && has_claim(m, i);
            units += counts ? asked_for(m, i, part) : 0;
            continue;
        }
        if (!is_undrawn(m, x->sale)) {
            units += queue_can_be_filled(m, i, part) ? wanted(m, i, part) : 0;
            continue;
        }
        int64_t most = 0;
        for (int sku = 0; x->entry.in_draw && sku < m->skus_count; sku++) {
            bool is_larger =
                model_offer_of(m, x->sale, sku) >= 0 && m->skus[sku].takes[part] > most;
            most = is_larger ? m->skus[sku].takes[part] : most;
        }
        units += most * x->entry.quantity;
    }
    return units;
}
