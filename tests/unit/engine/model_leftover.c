/* What a closed sale has left over of the stock, and when its buyers get no more than that. Since format 7. */
#include "tests/unit/engine/model_commands.h"

static bool came_after_closing(const struct model *m, int sale, const struct model_addition *a)
{
    const struct model_sale *s = &m->sales[sale];
    return s->closed ? a->number > s->additions_at_closing : a->time >= s->now.closes_ms;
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
                separated = separated || came_after_closing(m, sale, &all[i]) !=
                                             came_after_closing(m, sale, &all[i + 1]);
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

void model_leftover_change(struct model *m, int sale, const struct model_units *units, int sign)
{
    for (int part = 0; part < m->skus_count; part++) {
        struct model_sku *s = &m->skus[part];
        int64_t oversold = -(int64_t)s->allowance;
        for (struct model_addition *a = s->additions; a < s->additions + s->additions_count; a++) {
            int64_t next = a->before + sign * units->of[part];
            if (next < a->before && next < oversold) {
                next = a->before < oversold ? a->before : oversold;
            }
            a->before = came_after_closing(m, sale, a) ? next : a->before;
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

static bool claims(const struct model *m, int sale, int part, const struct model_order *o,
                   const struct model_order *replaced)
{
    const struct command_sale *d = &m->sales[sale].now;
    bool offers = false;
    for (int sku = 0; sku < m->skus_count; sku++) {
        offers = offers || (model_offer_of(m, sale, sku) >= 0 && m->skus[sku].takes[part] > 0);
    }
    if (!offers || d->draft || d->rehearsal || model_phase(m, sale) == SALE_CLOSED) {
        return false;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        if (m->skus[o->lines[i].sku].takes[part] > 0 &&
            (model_offer_of(m, sale, o->lines[i].sku) < 0 ||
             strcmp(d->currency, o->currency) != 0)) {
            return true;
        }
    }
    bool is_for_all =
        !d->eligibility_required || (d->open_to_all_ms != 0 && m->time >= d->open_to_all_ms);
    return !model_sells(m, sale) || !is_for_all || markup(m, sale, o) > markup(m, sale, replaced);
}

int64_t model_left_by_sales(const struct model *m, const struct model_order *o,
                            const struct model_order *replaced, int part)
{
    const struct model_sku *s = &m->skus[part];
    int64_t units = model_available(m, part);
    bool is_claimed = false;
    for (int sale = 0; sale < m->sales_count; sale++) {
        is_claimed = is_claimed || claims(m, sale, part, o, replaced);
    }
    for (int i = 0; is_claimed && i < s->additions_count; i++) {
        if (came_after_closing(m, o->sale, &s->additions[i]) && s->additions[i].before < units) {
            units = s->additions[i].before;
        }
    }
    return units;
}
