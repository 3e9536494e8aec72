/* Compares SKUs, sales, pages, waiting lines and users with the model. */
#include "tests/unit/engine/compare/run.h"

void compare_sku(struct run *r, int i)
{
    const struct model *m = r->model;
    struct sku_view v;
    EXPECT(r, engine_get_sku(r->engine, m->skus[i].id, &v), "SKU");
    EXPECT(r, v.version == m->skus[i].version, "SKU");
    EXPECT(r, str_equal(v.title, str_from(m->skus[i].title)), "SKU");
    const struct model_sku *s = &m->skus[i];
    struct model_figures f = model_figures(m, i);
    EXPECT(r, v.available == f.available && v.reserved == f.reserved && v.sold == f.sold, "SKU");
    EXPECT(r, v.received == f.received && v.missing == f.missing, "SKU");
    EXPECT(r, v.available + v.reserved + v.sold == v.received + v.missing, "SKU");
    EXPECT(r, v.low_units == s->low_units && v.oversell_allowance == s->allowance, "SKU");
    EXPECT(r, v.withheld == (m->awaits_withheld || s->withheld < 0 ? 0 : s->withheld), "withheld");
    EXPECT(r, v.departed == s->departed, "departed");
    struct model_shelf shelf = model_shelf(m, i);
    EXPECT(r,
           v.shipped == shelf.shipped && v.on_hand == shelf.on_hand &&
               v.to_restock == shelf.to_restock,
           "shelf");
    EXPECT(r, v.stock_version == shelf.last_move.index, "stock version");
    EXPECT(r, v.moved_ms == shelf.last_move.time && v.floor == s->floor, "shelf");
    EXPECT(r, v.has_moved == (s->last_move.index != 0), "shelf");
    EXPECT(r, s->has_parts || v.available >= -v.oversell_allowance, "oversold");
    EXPECT(r, v.parts.count == (s->has_parts ? s->parts_count : 0), "parts");
    for (uint32_t p = 0; p < v.parts.count; p++) {
        EXPECT(r, str_equal(v.parts.items[p].sku, m->skus[s->parts[p]].id), "parts");
        EXPECT(r, v.parts.items[p].quantity == s->takes[s->parts[p]], "parts");
    }
    r->books.skus[i] = v;
}

/* Orders that took the place of another in format 6, and began with this event. */
static uint64_t count_successors(const struct model *m, int sale, enum event_kind kind)
{
    uint64_t count = 0;
    for (uint64_t i = m->sales[sale].cleared_events + 1; i < m->events_next; i++) {
        const struct model_event *v = &m->events[i - 1];
        count += v->sale == sale && v->kind == kind && v->replaces != 0 && v->format >= 6;
    }
    return count;
}

/* Units that are kept for a waiting entry are shown as reserved. */
static void compare_offer(struct run *r, int sale, const struct command_offer *d,
                          const struct offer_view *v)
{
    const struct model *m = r->model;
    int sku = model_find_sku(m, d->sku);
    const struct sku_view *f = &r->books.skus[sku]; /* as compare_sku has found it */
    int64_t free = model_offer_free(m, sku, d->oversell_allowance);
    int64_t kept = model_offer_kept(m, sale, sku, d->oversell_allowance);
    EXPECT(r, str_equal(v->sku, d->sku) && v->has_parts == m->skus[sku].has_parts, "offer");
    EXPECT(r, v->available == f->available - kept && v->reserved == f->reserved + kept, "offer");
    EXPECT(r, v->sold == f->sold && v->missing == f->missing, "offer");
    EXPECT(r, v->sold_out == (free <= kept), "offer");
}

static void compare_draw(struct run *r, int i, const struct sale_view *v)
{
    const struct model_sale *s = &r->model->sales[i];
    const struct command_sale *d = &s->now;
    bool sealed = s->stage >= DRAW_SEALED, closed = model_phase(r->model, i) == SALE_CLOSED;
    EXPECT(r, v->allocation == d->allocation, "line");
    EXPECT(r, v->line_payment_timeout_ms == d->line_payment_timeout_ms, "line");
    EXPECT(r, v->waiting == (uint64_t)(closed ? 0 : model_waiting(r->model, i)), "line");
    EXPECT(r, v->draws_ms == d->draws_ms && str_equal(v->draw_source, d->draw_source), "draw");
    EXPECT(r, v->draw_stage == s->stage && str_equal(v->draw_value, s->value), "draw");
    EXPECT(r, v->draw_entries == (sealed ? s->entries : 0), "draw");
    EXPECT(r, !sealed || memcmp(v->draw_seal, s->seal, sizeof s->seal) == 0, "draw");
}

void compare_sale(struct run *r, int i)
{
    static struct sale_view v;
    const struct model *m = r->model;
    const struct command_sale *d = &m->sales[i].now;
    EXPECT(r, engine_get_sale(r->engine, d->id, &v), "sale");
    EXPECT(r, v.version == m->sales[i].version, "sale");
    EXPECT(r, v.phase == model_phase(m, i), "sale");
    EXPECT(r, v.closes_ms == d->closes_ms && v.opens_ms == d->opens_ms, "sale");
    EXPECT(r, v.offers_count == d->offers_count, "sale");
    EXPECT(r, !d->catalogue || !v.sold_out, "catalogue");
    EXPECT(r, v.draft == d->draft && v.figures_hidden == d->figures_hidden, "sale");
    EXPECT(r, v.rehearsal == d->rehearsal && v.open_to_all_ms == d->open_to_all_ms, "sale");
    EXPECT(r, v.granted_by == model_named(d), "sale");
#define COMPARE(kind, member, ...) EXPECT(r, v.member == d->member, #member);
    SALE_LATER_OPTIONS(COMPARE)
#undef COMPARE
    EXPECT(r, command_claims_equal(&v.claims, &d->claims), "claims");
    EXPECT(r, v.claims_version == m->sales[i].claims_version, "claims");
    EXPECT(r, v.changed_ms == m->sales[i].changed, "sale");
    EXPECT(r, str_equal(v.changed_by, m->sales[i].changed_by), "sale");
    EXPECT(r, v.eligibilities_granted == model_granted(m, i), "sale");
    compare_draw(r, i, &v);
    for (uint32_t k = 0; k < v.offers_count; k++) {
        compare_offer(r, i, &d->offers[k], &v.offers[k]);
    }
    uint64_t exchanges = model_events_of(m, i, EVENT_ORDER_EXCHANGE_PLACED);
    EXPECT(r, v.orders_placed == model_events_of(m, i, EVENT_ORDER_PLACED) + exchanges, "sale");
    EXPECT(r, v.orders_paid == model_events_of(m, i, EVENT_ORDER_PAID) + exchanges, "sale");
    EXPECT(r, v.orders_expired == model_events_of(m, i, EVENT_ORDER_EXPIRED), "sale");
    EXPECT(r, v.orders_cancelled == model_cancelled(m, i), "sale");
    EXPECT(r, v.orders_replaced == count_successors(m, i, EVENT_ORDER_PLACED), "sale");
    EXPECT(r, v.orders_exchanged == count_successors(m, i, EVENT_ORDER_EXCHANGE_PLACED), "sale");
}

/* The heads never claim that a served entry waits, and they show every waiting entry for a few units. */
static void compare_line_heads(struct run *r, const struct entry_view *entry, uint64_t rank)
{
    static struct sale_view sale;
    EXPECT(r, engine_get_sale(r->engine, entry->sale, &sale), "sale");
    bool waits = false;
    for (const struct offer_view *o = sale.offers; o < sale.offers + sale.offers_count; o++) {
        for (uint32_t i = 0; i < o->line_heads_count && str_equal(o->sku, entry->sku); i++) {
            waits |= o->line_heads[i].rank <= rank && o->line_heads[i].quantity <= entry->quantity;
        }
    }
    bool is_secret =
        sale.allocation == ALLOCATION_DRAW && (sale.draw_stage != DRAW_DONE || sale.figures_hidden);
    if (is_secret || entry->state == ENTRY_ORDERED) {
        EXPECT(r, !waits, "line heads");
    } else if (entry->ranked) {
        EXPECT(r, entry->rank == rank && (waits || entry->quantity >= LINE_HEADS_MAX),
               "line heads");
    }
}

/* One entry, and who is ahead of it. */
static void compare_entry(struct run *r, int member)
{
    const struct model *m = r->model;
    const struct model_member *x = &m->members[member];
    struct entry_view v;
    bool there = engine_get_entry(r->engine, m->sales[x->sale].now.id, m->users[x->user].id, &v);
    EXPECT(r, there == (x->entry.state != ENTRY_NONE), "entry");
    if (!there) {
        return;
    }
    EXPECT(r, v.id == x->entry.id && v.state == model_entry_state(m, member), "entry");
    EXPECT(r, str_equal(v.sku, m->skus[x->entry.sku].id), "entry");
    EXPECT(r, v.quantity == x->entry.quantity && v.entered_ms == x->entry.entered, "entry");
    EXPECT(r, v.order == x->entry.order, "entry");
    EXPECT(r, v.ranked == (v.state == ENTRY_WAITING && x->entry.ranked), "entry");
    compare_line_heads(r, &v, x->entry.rank);
    uint64_t most_people = 0, most_units = 0;
    for (uint32_t p = 0; p < m->skus[x->entry.sku].parts_count && v.ranked; p++) {
        int part = m->skus[x->entry.sku].parts[p];
        uint64_t people = 0, units = 0, each = m->skus[x->entry.sku].takes[part];
        for (int i = 0; i < m->members_count; i++) {
            const struct model_member *y = &m->members[i];
            bool ahead = !y->gone && y->sale == x->sale && y->entry.ranked && i != member &&
                         m->skus[y->entry.sku].takes[part] > 0 && model_is_ahead(m, i, member);
            people += ahead ? 1 : 0;
            units += ahead ? (uint64_t)y->entry.quantity * m->skus[y->entry.sku].takes[part] : 0;
        }
        units = (units + each - 1) / each;
        most_people = people > most_people ? people : most_people;
        most_units = units > most_units ? units : most_units;
    }
    EXPECT(r, v.ahead_people == most_people && v.ahead_units == most_units, "place in line");
}

/* A member that had gone may have come back with a recalled order: as another one. */
static bool has_successor(const struct model *m, int member)
{
    const struct model_member *x = &m->members[member];
    for (int i = member + 1; i < m->members_count; i++) {
        if (m->members[i].sale == x->sale && m->members[i].user == x->user) {
            return true;
        }
    }
    return false;
}

void compare_users(struct run *r)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        struct eligibility_view v;
        if (x->gone && has_successor(m, i)) {
            continue;
        }
        bool there =
            engine_get_eligibility(r->engine, m->sales[x->sale].now.id, m->users[x->user].id, &v);
        EXPECT(r, there == !x->gone, "eligibility");
        if (there) {
            EXPECT(r, v.granted == x->granted && v.granted_ms == x->granted_ms, "eligibility");
            EXPECT(r, v.use_by_ms == x->use_by, "eligibility");
            EXPECT(r, v.orders == model_member_orders(m, x->sale, x->user), "eligibility");
            EXPECT(r, v.units == model_member_units(m, x->sale, x->user), "eligibility");
            compare_entry(r, i);
        }
    }
    for (int i = 0; i < m->users_count; i++) {
        const struct model_user *u = &m->users[i];
        struct denial_view v;
        bool there = engine_get_denial(r->engine, u->id, &v);
        EXPECT(r, there == (u->denied || u->strikes > 0), "denial");
        if (there) {
            EXPECT(r, v.denied == model_user_denied(m, i) && v.until_ms == u->until, "denial");
            EXPECT(r, v.strikes == u->strikes, "denial");
            EXPECT(r, !u->denied || str_equal(v.reason, str_from(u->reason)), "denial");
        }
    }
    for (int i = 0; i < m->leases_count; i++) {
        const struct model_lease *l = &m->leases[i];
        struct lease_view v;
        if (!l->gone && l->expires > m->time) {
            EXPECT(r, engine_get_lease(r->engine, l->name, &v), "lease");
            EXPECT(r, v.token == l->token && v.expires_ms == l->expires, "lease");
        }
    }
}

void compare_pages(struct run *r)
{
    const struct model *m = r->model;
    for (int sale = -1; sale < m->sales_count; sale++) {
        const struct sale_page *own = &m->pages[sale + 1];
        struct sale_page v;
        EXPECT(r, engine_get_page(r->engine, sale < 0 ? str_from("") : m->sales[sale].now.id, &v),
               "page");
        for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
            bool said = own->texts[i].len > 0;
            bool of_own_picture = i == PAGE_PICTURE_TEXT && own->picture_url.len > 0;
            struct str text = said || of_own_picture ? own->texts[i] : m->pages[0].texts[i];
            EXPECT(r, str_equal(v.texts[i], text), "page");
            EXPECT(r, (v.named >> i & 1) == (sale >= 0 && said), "page");
        }
    }
}

static bool has_line(const struct model *m, int sale, int part)
{
    bool found = false;
    for (int i = 0; i < m->skus_count; i++) {
        found = found || (m->skus[i].parts[0] == part && model_offer_of(m, sale, i) >= 0);
    }
    return found;
}

/* All who wait, in the order of their turns. */
void compare_lines(struct run *r)
{
    const struct model *m = r->model;
    static struct entry_view page[3];
    for (int s = 0; s < m->sales_count; s++) {
        uint64_t cursor = 0, count;
        int listed = 0, last = -1;
        do {
            count = engine_list_entries(r->engine, m->sales[s].now.id, &cursor, page, 3);
            for (uint64_t i = 0; i < count; i++, listed++) {
                int member = 0;
                while (m->members[member].gone || m->members[member].entry.id != page[i].id) {
                    member++;
                }
                const struct model_entry *x = &m->members[member].entry;
                bool same = last >= 0 && x->ranked &&
                            model_entry_part(m, x) == model_entry_part(m, &m->members[last].entry);
                EXPECT(r, x->state == ENTRY_WAITING && m->members[member].sale == s, "line");
                EXPECT(r, !same || model_is_ahead(m, last, member), "line");
                last = member;
            }
        } while (cursor != 0);
        int wanted = 0;
        for (int i = 0; i < m->members_count; i++) {
            const struct model_member *x = &m->members[i];
            wanted += !x->gone && x->sale == s && x->entry.state == ENTRY_WAITING &&
                              (!x->entry.ranked || has_line(m, s, model_entry_part(m, &x->entry)))
                          ? 1
                          : 0;
        }
        EXPECT(r, listed == wanted, "line");
    }
}
