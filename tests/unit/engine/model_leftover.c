/* What a closed sale has left over of the stock, and when its buyers get no more than that. Since format 7. */
#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

/* How far the sale may oversell the part; -1: it does not offer it. */
static int64_t allowance_in(const struct model *m, int sale, int part)
{
    int64_t most = -1;
    for (int sku = 0; sku < m->skus_count; sku++) {
        int offer = m->skus[sku].takes[part] > 0 ? model_offer_of(m, sale, sku) : -1;
        if (offer >= 0) {
            int64_t units = (int64_t)m->sales[sale].now.offers[offer].oversell_allowance *
                            m->skus[sku].takes[part];
            most = units > most ? units : most;
        }
    }
    return most;
}

static bool came_after_closing(const struct model *m, int sale, int part,
                               const struct model_addition *a)
{
    const struct model_sale *s = &m->sales[sale];
    if (s->now.catalogue) {
        return false; /* all stock is meant for it */
    }
    if (allowance_in(m, sale, part) < 0 && a->number > m->skus[part].additions_at_withdrawal) {
        return true;
    }
    if (!s->closed && m->time >= s->now.closes_ms) {
        return a->number > s->additions_at_closing && a->time >= s->now.closes_ms;
    }
    return a->number > s->additions_at_closing && a->time >= s->ran_out_at &&
           (s->closed || m->time < s->now.opens_ms);
}

void model_note_stop(struct model *m, int sale, const struct command_sale *next)
{
    struct model_sale *s = &m->sales[sale];
    if (s->version == 0 || model_orders_placed(m, sale) == 0) {
        return;
    }
    for (int part = 0; next != NULL && part < m->skus_count; part++) {
        bool goes = allowance_in(m, sale, part) >= 0;
        for (int i = 0; i < next->offers_count; i++) {
            goes = goes && m->skus[model_find_sku(m, next->offers[i].sku)].takes[part] == 0;
        }
        struct model_sku *sku = &m->skus[part];
        uint64_t before = m->additions;
        for (int i = sku->additions_count - 1; goes && i >= 0; i--) {
            if (came_after_closing(m, sale, part, &sku->additions[i])) {
                before = sku->additions[i].number - 1;
            }
        }
        if (goes && before > sku->additions_at_withdrawal) {
            sku->additions_at_withdrawal = before;
        }
    }
    if (s->closed || m->time < s->now.opens_ms) {
        return;
    }
    if (m->time >= s->now.closes_ms) {
        s->ran_out_at = s->now.closes_ms;
    } else if (next == NULL || m->time < next->opens_ms) {
        s->additions_at_closing = m->additions;
    }
}

void model_note_addition(struct model *m, int part)
{
    struct model_sku *s = &m->skus[part];
    struct model_addition *all = s->additions;
    if (m->format < 7 || s->never_offered) {
        return;
    }
    if (s->additions_count ==
        MODEL_ADDITIONS) { /* the newest two that no closing separates become one */
        int at = 0;
        for (int i = 1; i + 1 < MODEL_ADDITIONS; i++) {
            bool separated = false;
            for (int sale = 0; sale < m->sales_count; sale++) {
                if (allowance_in(m, sale, part) < 0) {
                    separated = separated || (all[i].number <= s->additions_at_withdrawal &&
                                              all[i + 1].number > s->additions_at_withdrawal);
                    continue;
                }
                separated = separated || came_after_closing(m, sale, part, &all[i]) !=
                                             came_after_closing(m, sale, part, &all[i + 1]);
            }
            at = separated ? at : i;
        }
        all[at].before = all[at + 1].before < all[at].before ? all[at + 1].before : all[at].before;
        for (int i = at + 1; i + 1 < MODEL_ADDITIONS; i++) {
            all[i] = all[i + 1];
        }
        s->additions_count--;
        m->reached[PATH_ADDITIONS_MERGED]++;
    }
    all[s->additions_count++] =
        (struct model_addition){++m->additions, m->time, model_available(m, part)};
}

void model_note_restock(struct model *m, int sale, const struct model_units *units)
{
    bool is_addition =
        format_has_rule(m->format, RULE_CLOSED_SALE_GETS_NO_STOCK) && model_is_catalogue(m, sale);
    for (int part = 0; is_addition && part < m->skus_count; part++) {
        if (units->of[part] > 0) {
            model_note_addition(m, part);
        }
    }
}

void model_leftover_change(struct model *m, int sale, const struct model_units *units, int sign)
{
    for (int part = 0; part < m->skus_count; part++) {
        struct model_sku *s = &m->skus[part];
        int64_t oversold = allowance_in(m, sale, part) > 0 ? -allowance_in(m, sale, part) : 0;
        for (struct model_addition *a = s->additions; a < s->additions + s->additions_count; a++) {
            int64_t next = a->before + sign * units->of[part];
            if (next < a->before && next < oversold) {
                next = a->before < oversold ? a->before : oversold;
            }
            a->before = came_after_closing(m, sale, part, a) ? next : a->before;
        }
    }
}

void model_leftover_change_by_order(struct model *m, const struct model_order *o, int sign)
{
    struct model_units units = {0};
    model_units_add_order(m, &units, o);
    model_leftover_change(m, o->sale, &units, sign);
}

static int64_t markup(const struct model *m, int sale, const struct model_order *o)
{
    int64_t sum = 0;
    for (uint32_t i = 0; o != NULL && i < o->lines_count; i++) {
        int offer = model_offer_of(m, sale, o->lines[i].sku);
        if (offer >= 0 && m->sales[sale].now.offers[offer].unit_price > o->lines[i].price) {
            sum += (m->sales[sale].now.offers[offer].unit_price - o->lines[i].price) *
                   (o->lines[i].quantity - o->lines[i].refunded);
        }
    }
    return sum;
}

/* The last that applies to any sale decides. */
enum claim { NOT_OFFERED, OTHER_TERMS, SAME_TERMS, NOT_FOR_ALL };

static enum claim claim_of(const struct model *m, int sale, int part, const struct model_order *o,
                           const struct model_order *replaced)
{
    const struct command_sale *d = &m->sales[sale].now;
    if (allowance_in(m, sale, part) < 0 || d->draft || d->rehearsal ||
        model_phase(m, sale) == SALE_CLOSED) {
        return NOT_OFFERED;
    }
    bool is_for_all =
        !d->eligibility_required || (d->open_to_all_ms != 0 && m->time >= d->open_to_all_ms);
    if (!model_sells(m, sale) || !is_for_all) {
        return NOT_FOR_ALL;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int64_t taken = o->lines[i].quantity;
        for (uint32_t k = 0; replaced != NULL && k < replaced->lines_count; k++) {
            if (replaced->lines[k].sku == o->lines[i].sku) {
                taken -= replaced->lines[k].quantity - replaced->lines[k].refunded;
            }
        }
        if (taken > 0 && m->skus[o->lines[i].sku].takes[part] > 0 &&
            !model_allows_quantity(m, sale, o->lines[i].sku, (uint32_t)taken)) {
            return OTHER_TERMS;
        }
    }
    const struct command_claims own = m->sales[o->sale].now.claims;
    for (uint32_t i = 0; i < d->claims.count; i++) {
        uint32_t k = 0;
        while (k < own.count && !str_equal(own.items[k].name, d->claims.items[i].name)) {
            k++;
        }
        if (k == own.count) {
            return OTHER_TERMS;
        }
    }
    bool is_same = strcmp(d->currency, o->currency) == 0 && !model_user_denied(m, o->user) &&
                   markup(m, sale, o) <= markup(m, sale, replaced);
    return is_same ? SAME_TERMS : OTHER_TERMS;
}

int64_t model_left_by_sales(const struct model *m, const struct model_order *o,
                            const struct model_order *replaced, int part)
{
    const struct model_sku *s = &m->skus[part];
    int64_t units = model_available(m, part);
    enum claim deciding = NOT_OFFERED;
    for (int sale = 0; sale < m->sales_count; sale++) {
        enum claim claim = claim_of(m, sale, part, o, replaced);
        deciding = claim > deciding ? claim : deciding;
    }
    bool is_claimed = format_has_rule(m->format, RULE_CLOSED_SALE_GETS_NO_STOCK) ||
                      deciding == OTHER_TERMS || deciding == NOT_FOR_ALL;
    for (int i = 0; is_claimed && i < s->additions_count; i++) {
        if (came_after_closing(m, o->sale, part, &s->additions[i]) &&
            s->additions[i].before < units) {
            units = s->additions[i].before;
        }
    }
    return units;
}
