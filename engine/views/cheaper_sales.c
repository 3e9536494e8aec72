/* Only offers of the same SKU in the same currency are compared.
 *
 * The index of offers merely counts closed sales, so this reads the record of each sale, unless the counts show that no other
 * sale has one of the SKUs. It is a read, and no command depends on it. */
#include "engine/views/cheaper_sales.h"

#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/offers.h"

#define FILTER_SIZE 2048

/* The prices of the dearer sale for the SKUs that other sales offer too, by the low bits of their slots. */
struct sku_filter {
    bool has_any;
    int64_t highest_price[FILTER_SIZE];
};

static void fill_filter(const struct engine *e, uint32_t sale, struct sku_filter *filter)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t sku = s->offer_skus[i];
        int64_t price = offer_at(e, sale * SALE_OFFERS_MAX + i)->unit_price;
        if (price > filter->highest_price[sku % FILTER_SIZE] &&
            offers_count_sales(e, sku_part(e, sku, 0).sku) > 1) {
            filter->has_any = true;
            filter->highest_price[sku % FILTER_SIZE] = price;
        }
    }
}

static bool buyers_can_take_units(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    bool has_unpaid =
        s->orders_expired > 0 || s->orders_placed > s->orders_paid + s->orders_cancelled;
    if (has_unpaid && s->late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE) {
        return true;
    }
    return s->orders_placed > 0 &&
           e->root->time_ms < (int64_t)sale_settings_at(e, sale)->buyer_exchange_until;
}

static bool has_cheaper_offer(const struct engine *e, uint32_t sale, uint32_t than,
                              const struct sku_filter *filter)
{
    const struct sale *s = sale_at(e, sale);
    if (memcmp(s->currency, sale_at(e, than)->currency, CURRENCY_SIZE) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t sku = s->offer_skus[i];
        int64_t price = offer_at(e, sale * SALE_OFFERS_MAX + i)->unit_price;
        const struct offer *other =
            price < filter->highest_price[sku % FILTER_SIZE] ? sale_offer(e, than, sku) : NULL;
        if (other != NULL && price < other->unit_price) {
            return true;
        }
    }
    return false;
}

bool engine_next_cheaper_sale(const struct engine *e, struct str than, uint64_t *cursor,
                              struct sale_view *out)
{
    uint64_t from = *cursor;
    *cursor = 0;
    if (!engine_has_sale(e, than)) {
        return false;
    }
    uint32_t dearer = sale_find(e, than);
    struct sku_filter filter = {.has_any = false};
    fill_filter(e, dearer, &filter);
    uint32_t sale = from == 0 || from > sale_used(e) ? sale_used(e) : (uint32_t)from;
    for (; filter.has_any && sale > 0; sale--) {
        if (sale_phase_at(sale_at(e, sale), e->root->time_ms) == SALE_CLOSED &&
            buyers_can_take_units(e, sale) && has_cheaper_offer(e, sale, dearer, &filter)) {
            *cursor = sale - 1;
            return engine_get_sale(e, sale_id(sale_at(e, sale)), out);
        }
    }
    return false;
}
