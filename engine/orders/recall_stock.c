/* A SKU knows how many shipped and unshipped units belong to orders that have left memory, and a recalled order claims its own
 * from these. A row that needs more was changed by hand, or is outdated.
 *
 * An outdated order in memory can claim the units of a correct one, although no request has confirmed it (order_outdated.c).
 * Since format 10, such claims therefore do not count against another row: the orders that make them leave memory instead, one
 * for each recall. They can be recalled again.
 *
 * Only a row that lacks units after an accepted loss causes a pass over the recalled orders. */
#include "engine/orders/recall_stock.h"

#include "engine/cluster/order_evict.h"
#include "engine/orders/demand.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_outdated.h"
#include "engine/state/derived.h"

struct units {
    int64_t shipped, unshipped;
};

/* The parts of which a row needs more than the orders outside memory have. */
struct shortage {
    uint32_t count;
    struct short_part {
        uint32_t sku;
        struct units lacking; /* at least one of them is positive */
        struct units claimed; /* by the orders in memory that may be outdated */
    } parts[ORDER_LINES_MAX * SKU_PARTS_MAX];
};

static void find_shortage(const struct engine *e, const struct order_view *row,
                          const struct order_line *lines, struct shortage *out)
{
    struct demand sold;
    sold.count = 0;
    for (uint32_t i = 0; row->status == ORDER_PAID && i < row->lines_count; i++) {
        uint32_t held = row->lines[i].quantity - row->lines[i].refunded;
        demand_hold_shipped(e, &sold, (struct order_line){lines[i].sku, held, 0},
                            row->lines[i].shipped);
    }
    out->count = 0;
    for (const struct demand_item *item = sold.item; item < sold.item + sold.count; item++) {
        int64_t shipped = sku_shelf_at(e, item->sku)->shipped_retired;
        int64_t unshipped = sku_at(e, item->sku)->sold_retired - shipped;
        const struct units lacking = {.shipped = item->shipped - shipped,
                                      .unshipped = item->held - item->shipped - unshipped};
        if (lacking.shipped > 0 || lacking.unshipped > 0) {
            CHECK(out->count < ARRAY_COUNT(out->parts));
            out->parts[out->count++] = (struct short_part){.sku = item->sku, .lacking = lacking};
        }
    }
}

/* Adds the claims of a paid order, and returns whether it has any unit that the row lacks. */
static bool add_claims(const struct engine *e, uint32_t slot, struct shortage *s)
{
    struct order_line held[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX];
    bool competes = false;
    order_get_shipped(e, slot, shipped);
    for (uint32_t i = 0, count = order_lines_left(e, slot, held); i < count; i++) {
        for (struct short_part *p = s->parts; p < s->parts + s->count; p++) {
            int64_t each = sku_part_quantity(e, held[i].sku, p->sku);
            const struct units claim = {.shipped = each * shipped[i],
                                        .unshipped = each * (held[i].quantity - shipped[i])};
            p->claimed.shipped += claim.shipped;
            p->claimed.unshipped += claim.unshipped;
            competes = competes || (claim.shipped > 0 && p->lacking.shipped > 0) ||
                       (claim.unshipped > 0 && p->lacking.unshipped > 0);
        }
    }
    return competes;
}

static bool was_recalled_before(const struct engine *e, uint32_t slot, uint32_t other)
{
    int64_t own_ms = order_at(e, slot)->recalled_ms;
    int64_t other_ms = order_at(e, other)->recalled_ms;
    return own_ms != other_ms ? own_ms < other_ms : slot < other;
}

/* Returns the first order that must leave memory for the row, or 0 if the row would lack units even without all of them. The
 * result does not depend on the layout of the heap. */
static uint32_t find_first_rival(const struct engine *e, struct shortage *s)
{
    uint32_t first = 0;
    for (uint32_t i = 0; i < e->recalled.count; i++) {
        uint32_t slot = e->recalled.slot[i];
        bool is_rival = order_at(e, slot)->status == ORDER_PAID && order_may_be_outdated(e, slot) &&
                        add_claims(e, slot, s);
        if (is_rival && (first == 0 || was_recalled_before(e, slot, first))) {
            first = slot;
        }
    }
    for (const struct short_part *p = s->parts; p < s->parts + s->count; p++) {
        if (p->claimed.shipped < p->lacking.shipped ||
            p->claimed.unshipped < p->lacking.unshipped) {
            return 0;
        }
    }
    return first;
}

enum result recall_stock_check(struct engine *e, const struct order_view *row,
                               const struct order_line *lines, struct reply *r)
{
    struct shortage s;
    find_shortage(e, row, lines, &s);
    if (s.count == 0) {
        return RESULT_OK;
    }
    if (!rule_in_force(e, RULE_REFUSAL_SPARES_OTHERS) || scalars_at(e, 0)->outdated_before == 0) {
        return RESULT_INVALID;
    }
    uint32_t rival = find_first_rival(e, &s);
    if (rival == 0) {
        return RESULT_INVALID;
    }
    order_evict_if_idle(e, rival);
    find_shortage(e, row, lines, &s);
    return s.count == 0 ? RESULT_OK : refuse_capacity(r, LIMIT_ORDERS);
}
