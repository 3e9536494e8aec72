/* In data formats 7 to 9, the buyers of a closed sale are limited to its leftover only while another sale claims the part. */
#include "engine/orders/gate_older.h"

#include "engine/sales/denial.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/offers.h"

/* How much more a sale charges for these order lines than their own prices. One that is cheaper there offsets nothing. */
static int64_t markup_of(const struct engine *e, uint32_t sale, const struct order_line *lines,
                         uint32_t count)
{
    int64_t markup = 0;
    for (const struct order_line *l = lines; l < lines + count; l++) {
        const struct offer *offer = sale_offer(e, sale, l->sku);
        if (offer != NULL && offer->unit_price > l->unit_price) {
            markup += (offer->unit_price - l->unit_price) * (int64_t)l->quantity;
        }
    }
    return markup;
}

/* Whether a sale requires a claim in its users' tokens that the buyer's own sale does not. */
static bool has_other_claims(const struct engine *e, uint32_t sale, uint32_t own_sale)
{
    const struct command_claims asked = sale_claims_read(sale_claims_at(e, sale));
    const struct command_claims shown = sale_claims_read(sale_claims_at(e, own_sale));
    for (uint32_t i = 0; i < asked.count; i++) {
        bool is_shown = false;
        for (uint32_t k = 0; k < shown.count; k++) {
            is_shown = is_shown || str_equal(asked.items[i].name, shown.items[k].name);
        }
        if (!is_shown) {
            return true;
        }
    }
    return false;
}

/* Whether the user could order what the request takes of a part in this open sale, and for no more money. */
static bool sells_the_same(const struct engine *e, uint32_t sale, const struct order_request *q,
                           uint32_t part)
{
    bool is_denied = q->user != 0 && user_denied(e, user_at(e, q->user));
    if (has_other_claims(e, sale, q->sale) || is_denied ||
        memcmp(sale_at(e, sale)->currency, order_at(e, q->rest_of)->currency, CURRENCY_SIZE) != 0) {
        return false;
    }
    for (const struct order_line *l = q->line; l < q->line + q->count; l++) {
        const struct order_line *held = order_request_held(q, l->sku);
        int64_t taken = (int64_t)l->quantity - (held != NULL ? held->quantity : 0);
        if (sku_part_quantity(e, l->sku, part) > 0 && taken > sale_quantity_max(e, sale, l->sku)) {
            return false;
        }
    }
    return markup_of(e, sale, q->line, q->count) <= markup_of(e, sale, q->held, q->held_count);
}

bool gate_older_is_claimed(const struct engine *e, const struct order_request *q, uint32_t part)
{
    bool is_on_sale = false, could_be_ordered = false;
    struct offers_walk walk = {.part = part};
    for (uint32_t sale; (sale = offers_next_sale(e, &walk)) != 0;) {
        if (sale_phase_at(sale_at(e, sale), e->root->time_ms) == SALE_CLOSED ||
            sale_is_draft(e, sale) || sale_more_at(e, sale)->rehearsal != 0) {
            continue;
        }
        if (!sale_gives_turns(e, sale) || sale_needs_right(e, sale)) {
            return true;
        }
        is_on_sale = true;
        could_be_ordered = could_be_ordered || sells_the_same(e, sale, q, part);
    }
    return is_on_sale && !could_be_ordered;
}
