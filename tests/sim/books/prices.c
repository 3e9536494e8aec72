/* prices: what the offers of each sale cost now, from the events that report changes of sales. */
#include <stddef.h>

#include "base/check.h"
#include "tests/sim/books/books.h"

static int64_t *price_of(struct sim_books *b, struct str sale, struct str sku)
{
    const struct sim_kit *kit = sim_kit_find(sku);
    ptrdiff_t offer = kit != NULL ? SIM_PLAIN_SKUS + (kit - sim_kits) : sim_plain_sku(sku);
    struct book_sale *s = b->sales;
    while (s < b->sales + b->sales_count && !str_equal(str_from(s->id), sale)) {
        s++;
    }
    CHECK(offer >= 0 && s < b->sales + ARRAY_COUNT(b->sales));
    if (s == b->sales + b->sales_count) {
        b->sales_count++;
        CHECK(str_copy(s->id, sizeof s->id, sale));
        for (size_t i = 0; i < ARRAY_COUNT(s->prices); i++) {
            s->prices[i] = -1;
        }
    }
    return &s->prices[offer];
}

void books_take_offer(struct sim_books *b, const struct event_view *v)
{
    const struct sale_change_view *c = &v->sale_change;
    if (c->sku.len > 0) {
        *price_of(b, v->sale, c->sku) = c->exists ? c->after[TERM_UNIT_PRICE] : -1;
    }
}

void books_read_offers(struct sim_books *b, const struct engine *e)
{
    static struct sale_view sale;
    uint64_t cursor = 0;
    b->sales_count = 0;
    do {
        bool found = engine_list_sales(e, &cursor, &sale, 1) == 1;
        for (uint32_t i = 0; found && i < sale.offers_count; i++) {
            *price_of(b, sale.id, sale.offers[i].sku) = sale.offers[i].unit_price;
        }
    } while (cursor != 0);
}

int64_t books_price_today(struct sim_books *b, struct str sale, const struct book_line *line)
{
    if (books_is_catalogue(sale)) {
        return line->price;
    }
    return *price_of(b, sale,
                     str_from(line->kit != NULL ? line->kit->name : sim_plain_skus[line->plain]));
}
