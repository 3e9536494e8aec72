/* See sku_list.h. */
#include "tools/ctl/shop/sku_list.h"

#include <string.h>

static enum stock_filter parse_level(const char *level)
{
    if (level == NULL) {
        return STOCK_FILTER_NONE;
    }
    if (strcmp(level, "low") == 0) {
        return STOCK_FILTER_LOW;
    }
    return strcmp(level, "sold_out") == 0 ? STOCK_FILTER_SOLD_OUT : STOCK_FILTER_MISSING;
}

enum ctl_exit sku_list(struct ctl *ctl)
{
    Holdfast__List body = HOLDFAST__LIST__INIT;
    body.prefix = ctl_lend(ctl_text(ctl, "prefix"));
    body.level = parse_level(ctl_text(ctl, "stock"));
    return ctl_print_list(ctl, &body, NULL);
}

enum ctl_exit sku_changes(struct ctl *ctl)
{
    if (!ctl_given(ctl, "shipments")) {
        return ctl_read(ctl);
    }
    Holdfast__ListStockChanges body = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    body.sku = ctl_lend(ctl_text(ctl, "SKU"));
    body.with_shipments = true;
    struct text columns = TEXT_INIT;
    text_appendf(&columns, "%s, shipped_change=SHIPPED", ctl->arguments.command->columns);
    const struct ctl_listing listing = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, &body, CTL_TARGET_CHOSEN},
        .columns = text_cstring(&columns)};
    enum ctl_exit rv = ctl_print_listing(ctl, &listing);
    text_close(&columns);
    return rv;
}
