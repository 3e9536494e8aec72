/* The prices with which the lost exchange of a cart is repeated. See losses.h.
 *
 * They are normally those of its event. But if a difference was waived while other order lines stayed, the engine lowered the
 * prices in proportion and rounded them down (engine/refunds/exchange_price.c), and no event has the stated ones. At the lowered
 * prices, the repeated exchange would refund the remainder. So it states higher ones that the engine lowers in the same way. */
#include <inttypes.h>

#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

__extension__ typedef __int128 wide;

struct lowering {
    int64_t units;     /* whose prices the engine may have lowered */
    int64_t remainder; /* by how much the new order costs less than the old one */
    bool keeps_units;
    int64_t old_price, new_price; /* of an order line that grew and became cheaper; else 0 */
};

int64_t losses_price_of(const json_t *event, const char *member)
{
    const json_t *lines = json_object_get(event, "lines");
    int64_t price = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        price += losses_number(line, member) * losses_number(line, "unit_price");
    }
    return price;
}

/* The order line in which the old order still held the SKU, or NULL. */
static const json_t *find_held(const json_t *given, const char *sku)
{
    const json_t *line = losses_find_line(given, sku);
    return losses_number(line, "refunded_now") > 0 ? line : NULL;
}

static struct lowering find_lowering(const json_t *given, const json_t *placed)
{
    const json_t *lines = json_object_get(placed, "lines");
    struct lowering l = {.remainder = losses_price_of(given, "refunded_now") -
                                      losses_price_of(placed, "quantity")};
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        const json_t *held = find_held(given, losses_text(line, "sku"));
        int64_t quantity = losses_number(line, "quantity");
        if (quantity <= losses_number(held, "refunded_now")) {
            l.keeps_units = true;
        } else if (held == NULL) {
            l.units += quantity;
        } else if (losses_number(line, "unit_price") < losses_number(held, "unit_price")) {
            l.units += quantity;
            l.old_price = losses_number(held, "unit_price");
            l.new_price = losses_number(line, "unit_price");
        }
    }
    return l;
}

/* Spreads the remainder over all units, and scales the price up. An order line that grew must keep its old price, and so
 * determines the scale. */
static int64_t raise_price(const struct lowering *l, int64_t price)
{
    wide raised = (wide)price * l->units + l->remainder;
    wide grown = (wide)l->new_price * l->units + l->remainder;
    if (l->old_price > 0 && grown > 0) {
        raised = (raised * l->old_price + grown - 1) / grown;
    }
    return raised < UNIT_PRICE_MAX ? (int64_t)raised : UNIT_PRICE_MAX;
}

void losses_write_prices(struct text *t, const json_t *given, const json_t *placed, bool refunded)
{
    const json_t *lines = json_object_get(placed, "lines");
    const struct lowering l = find_lowering(given, placed);
    bool is_rounded = !refunded && l.keeps_units && l.remainder > 0 && l.remainder < l.units;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *sku = losses_text(json_array_get(lines, i), "sku");
        int64_t price = losses_number(json_array_get(lines, i), "unit_price");
        if (find_held(given, sku) == NULL) {
            text_appendf(t, " --price=%s=%" PRId64, shell_word(sku),
                         is_rounded || l.old_price > 0 ? raise_price(&l, price) : price);
        }
    }
}
