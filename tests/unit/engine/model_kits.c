/* SKUs that are made of parts. Here every SKU is: one without parts is its own only part. */
#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

void model_units_add(const struct model *m, struct model_units *sum, int sku, int64_t units)
{
    for (uint32_t i = 0; units > 0 && i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        if (sum->of[part] == 0) {
            sum->skus[sum->count++] = part;
        }
        sum->of[part] += units * m->skus[sku].takes[part];
    }
}

void model_units_add_shipped(const struct model *m, struct model_units *sum, int sku, int64_t units,
                             int64_t shipped)
{
    model_units_add(m, sum, sku, units);
    for (uint32_t i = 0; i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        sum->shipped[part] += shipped * m->skus[sku].takes[part];
    }
}

void model_units_add_order(const struct model *m, struct model_units *sum,
                           const struct model_order *o)
{
    for (uint32_t i = 0; i < o->lines_count; i++) {
        model_units_add(m, sum, o->lines[i].sku, o->lines[i].quantity - o->lines[i].refunded);
    }
}

int64_t model_makes(const struct model *m, int sku, int part, int64_t units)
{
    int64_t each = m->skus[sku].takes[part], made = units / each;
    return made * each > units ? made - 1 : made;
}

static bool is_awaited(const struct model *m, int part)
{
    for (int i = 0; i < m->members_count; i++) {
        const struct model_entry *x = &m->members[i].entry;
        bool counts = x->ranked ? m->skus[part].has_turns
                                : format_has_rule(m->format, RULE_SALES_LEAVE_DRAWN_UNITS);
        if (!m->members[i].gone && counts && model_entry_state(m, i) == ENTRY_WAITING &&
            m->skus[x->sku].takes[part] > 0) {
            return true;
        }
    }
    return false;
}

int64_t model_allowance(const struct model *m, const struct model_order *o, int part)
{
    const struct model_sku *s = &m->skus[part];
    if (model_is_catalogue(m, o->sale)) { /* The floor bounds the figure that is shown. */
        if (s->floor < 0 && is_awaited(m, part)) {
            return 0;
        }
        return s->floor < 0 ? s->missing - s->floor : -s->floor;
    }
    int64_t allowance = INT64_MAX;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int offer = model_offer_of(m, o->sale, o->lines[i].sku);
        int64_t each = m->skus[o->lines[i].sku].takes[part];
        int64_t own = offer >= 0 ? m->sales[o->sale].now.offers[offer].oversell_allowance : 0;
        allowance = each > 0 ? smaller(allowance, own * each) : allowance;
    }
    return allowance;
}

/* ---- what is shown ---- */

struct model_figures model_figures(const struct model *m, int sku)
{
    int64_t available = INT64_MAX, unsold = INT64_MAX, all = INT64_MAX, received = INT64_MAX;
    for (uint32_t i = 0; i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        int64_t of_part = m->skus[part].received + m->skus[part].missing;
        all = smaller(all, model_makes(m, sku, part, of_part));
        of_part -= model_sold(m, part);
        unsold = smaller(unsold, model_makes(m, sku, part, of_part));
        of_part -= model_reserved(m, part);
        available = smaller(available, model_makes(m, sku, part, of_part));
        received = smaller(received, model_makes(m, sku, part, m->skus[part].received));
    }
    return (struct model_figures){available, unsold - available, all - unsold, received,
                                  all - received};
}

int64_t model_offer_free(const struct model *m, int sku, uint32_t allowance)
{
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        units = smaller(units, model_makes(m, sku, part, model_available(m, part)));
    }
    return units + allowance;
}

static bool share_a_part(const struct model *m, int a, int b)
{
    bool shared = false;
    for (int part = 0; part < m->skus_count; part++) {
        shared = shared || (m->skus[a].takes[part] > 0 && m->skus[b].takes[part] > 0);
    }
    return shared;
}

/* Of offers that share a part, only the largest counts, and of equal ones the first. */
int64_t model_sale_units(struct model *m, int sale)
{
    const struct command_sale *d = &m->sales[sale].now;
    int64_t units = 0;
    for (int i = 0; i < d->offers_count; i++) {
        int sku = model_find_sku(m, d->offers[i].sku);
        int64_t own = model_figures(m, sku).received;
        for (int j = 0; j < d->offers_count && own > 0; j++) {
            int other = model_find_sku(m, d->offers[j].sku);
            if (j != i && share_a_part(m, sku, other) &&
                model_figures(m, other).received + (j < i ? 1 : 0) > own) {
                m->reached[PATH_PARTS_COUNTED_ONCE] += d->eligibility_ratio_permille != 0;
                own = 0;
            }
        }
        units += own > 0 ? own : 0;
    }
    return units;
}

/* ---- the parts that a command names ---- */

static uint32_t why_no_part(const struct model *m, const struct command *c, uint32_t i)
{
    const struct sku_part *items = c->sku_put.parts.items;
    int part = model_find_sku(m, items[i].sku);
    bool repeated = false;
    for (uint32_t j = 0; j < i; j++) {
        repeated = repeated || str_equal(items[j].sku, items[i].sku);
    }
    return str_equal(items[i].sku, c->sku_put.sku) ? PART_IS_THE_SKU
           : part < 0                              ? PART_UNKNOWN
           : m->skus[part].has_parts               ? PART_HAS_PARTS
           : repeated                              ? PART_REPEATED
                                                   : 0;
}

enum result model_check_parts(const struct model *m, const struct command *c, int sku,
                              struct reply *r)
{
    const struct sku_parts *named = &c->sku_put.parts;
    bool has_parts = sku >= 0 && m->skus[sku].has_parts;
    bool same = has_parts && m->skus[sku].parts_count == named->count;
    for (uint32_t i = 0; i < named->count; i++) {
        r->detail = why_no_part(m, c, i);
        if (r->detail != 0) {
            r->line = i + 1;
            return RESULT_INVALID_PARTS;
        }
        same = same && m->skus[sku].takes[model_find_sku(m, named->items[i].sku)] ==
                           named->items[i].quantity;
    }
    if (sku >= 0 && named->count > 0 && !same) {
        r->detail = PARTS_FIXED;
        return RESULT_INVALID_PARTS;
    }
    bool needs_stock = c->sku_put.low_units != 0 || c->sku_put.floor != 0;
    return (has_parts || named->count > 0) && needs_stock ? model_has_no_stock(r) : RESULT_OK;
}

void model_set_parts(struct model *m, int sku, const struct sku_parts *named)
{
    struct model_sku *s = &m->skus[sku];
    s->has_parts = named->count > 0;
    s->parts_count = s->has_parts ? named->count : 1;
    for (uint32_t i = 0; i < s->parts_count; i++) {
        s->parts[i] = s->has_parts ? model_find_sku(m, named->items[i].sku) : sku;
        s->takes[s->parts[i]] = s->has_parts ? named->items[i].quantity : 1;
    }
}

enum result model_has_no_stock(struct reply *r)
{
    r->detail = HAS_PARTS_NO_STOCK;
    return RESULT_SKU_HAS_PARTS;
}
