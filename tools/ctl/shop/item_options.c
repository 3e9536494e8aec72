#include "tools/ctl/shop/item_options.h"

#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/shop/sale_catalogue.h"

/* "SKU" or "SKU=QUANTITY". */
static bool parse_units(const char *text, uint32_t quantity_min, uint32_t quantity_max,
                        struct str *sku, uint32_t *units)
{
    const char *equals = strrchr(text, '=');
    uint64_t quantity = 1;
    if (equals != NULL && (!str_to_u64(str_from(equals + 1), &quantity) ||
                           quantity < quantity_min || quantity > quantity_max)) {
        return false;
    }
    *sku = (struct str){text, equals != NULL ? (uint32_t)(equals - text) : (uint32_t)strlen(text)};
    *units = (uint32_t)quantity;
    return str_is_name(*sku, ID_SIZE_MAX);
}

/* currency: empty until a decimal amount needs it, so that it is read only once. */
static enum ctl_exit parse_price(struct ctl *ctl, const char *text,
                                 char currency[static CURRENCY_SIZE + 1], struct str *sku,
                                 uint64_t *price)
{
    const char *equals = strrchr(text, '=');
    const char *amount = equals != NULL ? equals + 1 : "";
    bool is_decimal = parse_is_decimal(amount);
    if (is_decimal) {
        enum ctl_exit rv = currency[0] == '\0' ? money_find_currency(ctl, currency) : CTL_OK;
        rv = rv == CTL_OK ? money_convert(ctl, amount, currency, price) : rv;
        if (rv != CTL_OK) {
            return rv;
        }
    }
    if ((!is_decimal && !str_to_u64(str_from(amount), price)) || *price > UNIT_PRICE_MAX) {
        return ctl_usage(ctl,
                         "'%s' for --price must be SKU=AMOUNT, with 0 to %lld minor units, "
                         "such as mug=12.90",
                         text, (long long)UNIT_PRICE_MAX);
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): an empty amount was refused */
    *sku = (struct str){text, (uint32_t)(equals - text)};
    return is_decimal ? CTL_OK : money_check_whole(ctl, (int64_t)*price, nullptr);
}

/* A price applies to all order lines of its SKU. */
static enum ctl_exit set_price(struct ctl *ctl, struct str sku, int64_t price,
                               struct command_line *lines, size_t count)
{
    bool is_ordered = false;
    for (struct command_line *line = lines; line < lines + count; line++) {
        if (!str_equal(line->sku, sku)) {
            continue;
        }
        if (line->has_price && line->unit_price != price) {
            return ctl_usage(ctl, "--price gives two prices for '%.*s'", (int)sku.len, sku.ptr);
        }
        line->has_price = true;
        line->unit_price = price;
        is_ordered = true;
    }
    return is_ordered
               ? CTL_OK
               : ctl_usage(ctl, "--price names '%.*s', but no --line does", (int)sku.len, sku.ptr);
}

static enum ctl_exit read_prices(struct ctl *ctl, struct command_line *lines, size_t count)
{
    const struct ctl_value *prices = parse_find(&ctl->arguments, "price");
    char currency[CURRENCY_SIZE + 1] = "";
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && prices != NULL && i < prices->items_count; i++) {
        struct str sku = STR_LITERAL("");
        uint64_t price = 0;
        rv = parse_price(ctl, prices->items[i], currency, &sku, &price);
        rv = rv == CTL_OK ? set_price(ctl, sku, (int64_t)price, lines, count) : rv;
    }
    return rv;
}

static enum ctl_exit read_lines(struct ctl *ctl, uint32_t quantity_min, struct command_line *out,
                                uint8_t *count)
{
    const struct ctl_value *lines = ctl_value(ctl, "line");
    CHECK(lines->items_count <= ORDER_LINES_MAX);
    *count = 0;
    for (size_t i = 0; i < lines->items_count; i++) {
        struct command_line line = {.has_price = false};
        if (!parse_units(lines->items[i], quantity_min, QUANTITY_MAX, &line.sku, &line.quantity)) {
            return ctl_usage(ctl, "'%s' for --line must be SKU or SKU=QUANTITY, %u to %d units",
                             lines->items[i], quantity_min, QUANTITY_MAX);
        }
        if (line.quantity > 0) {
            out[(*count)++] = line;
        }
    }
    if (*count == 0 && lines->items_count > 0) {
        return ctl_usage(
            ctl, "--line leaves the order no units; use 'order refund' or 'order cancel' for that");
    }
    enum ctl_exit rv = read_prices(ctl, out, *count);
    return rv == CTL_OK ? sale_catalogue_check_lines(ctl, out, *count) : rv;
}

enum ctl_exit option_read_lines(struct ctl *ctl, struct command_line *out, uint8_t *count)
{
    return read_lines(ctl, 1, out, count);
}

enum ctl_exit option_read_exchange_lines(struct ctl *ctl, struct command_line *out, uint8_t *count)
{
    return read_lines(ctl, 0, out, count);
}

bool option_names_sku(const struct ctl *ctl, struct str sku)
{
    const struct ctl_value *lines = ctl_value(ctl, "line");
    for (size_t i = 0; i < lines->items_count; i++) {
        struct str named;
        uint32_t units;
        if (parse_units(lines->items[i], 0, QUANTITY_MAX, &named, &units) &&
            str_equal(named, sku)) {
            return true;
        }
    }
    return false;
}

enum ctl_exit option_read_parts(struct ctl *ctl, struct sku_parts *out)
{
    const struct ctl_value *parts = ctl_value(ctl, "part");
    CHECK(parts->items_count <= SKU_PARTS_MAX);
    for (size_t i = 0; i < parts->items_count; i++) {
        struct sku_part *part = &out->items[i];
        if (!parse_units(parts->items[i], 1, PART_QUANTITY_MAX, &part->sku, &part->quantity)) {
            return ctl_usage(ctl, "'%s' for --part must be SKU or SKU=UNITS, 1 to %d units",
                             parts->items[i], PART_QUANTITY_MAX);
        }
    }
    out->count = (uint32_t)parts->items_count;
    return CTL_OK;
}

static enum ctl_exit read_extra(struct ctl *ctl, const char *text, struct extra *out)
{
    const char *equals = strrchr(text, '=');
    const char *amount = equals != NULL ? equals + 1 : "";
    bool negative = amount[0] == '-';
    uint64_t magnitude = 0;
    amount += negative || amount[0] == '+' ? 1 : 0;
    bool is_decimal = parse_is_decimal(amount);
    enum ctl_exit rv = is_decimal ? money_convert(ctl, amount, NULL, &magnitude) : CTL_OK;
    if (rv != CTL_OK) {
        return rv;
    }
    if ((!is_decimal && !str_to_u64(str_from(amount), &magnitude)) ||
        magnitude > EXTRA_AMOUNT_MAX) {
        return ctl_usage(ctl,
                         "'%s' for --extra must be LABEL=AMOUNT, with at most %lld minor units, "
                         "such as Delivery=4.90 or Voucher=-5.00",
                         text, (long long)EXTRA_AMOUNT_MAX);
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): an empty amount was refused */
    out->label = (struct str){text, (uint32_t)(equals - text)};
    out->amount = negative ? -(int64_t)magnitude : (int64_t)magnitude;
    if (out->label.len == 0 || out->label.len > EXTRA_LABEL_SIZE_MAX) {
        return ctl_usage(ctl, "the label of '%s' for --extra must have 1 to %d bytes", text,
                         EXTRA_LABEL_SIZE_MAX);
    }
    return is_decimal ? CTL_OK : money_check_whole(ctl, out->amount, nullptr);
}

enum ctl_exit option_read_extras(struct ctl *ctl, struct extras *out)
{
    const struct ctl_value *extras = ctl_value(ctl, "extra");
    bool none = extras->items_count == 1 && extras->items[0][0] == '\0';
    size_t count = none ? 0 : extras->items_count;
    CHECK(count <= EXTRAS_MAX);
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        rv = read_extra(ctl, extras->items[i], &out->items[i]);
    }
    out->count = (uint32_t)count;
    return rv;
}
