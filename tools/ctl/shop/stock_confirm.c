#include "tools/ctl/shop/stock_confirm.h"

static bool should_ask(const struct ctl *ctl)
{
    return !ctl_given(ctl, "yes") && ctl_can_ask(ctl);
}

bool stock_is_emptied(int64_t available, int64_t change)
{
    return change < 0 && available + change <= 0;
}

enum ctl_exit stock_confirm_emptied(struct ctl *ctl, const char *id, size_t others)
{
    if (!should_ask(ctl)) {
        return CTL_OK;
    }
    if (others == 0) {
        return ctl_confirm(ctl, id, "no units of %s will be left for sale", id);
    }
    return ctl_confirm(ctl, id, "no units of %s and %zu other %s will be left for sale", id,
                       COUNTED(others, "SKU"));
}

/* The change of the received units, as engine/sales/stock_change.c makes it; 0 if the engine refuses. */
static int64_t predict_change(const struct command *c, const Holdfast__Sku *sku)
{
    if (c->kind == COMMAND_STOCK_WRITE_OFF) {
        return c->stock_write_off.units <= sku->received ? -c->stock_write_off.units : 0;
    }
    int64_t change = 0;
    if (c->kind == COMMAND_STOCK_ADJUST) {
        change = c->stock_adjust.delta;
    } else if (c->stock_count.unshipped <= sku->sold) {
        int64_t unshipped = c->stock_count.unshipped < 0 ? sku->sold : c->stock_count.unshipped;
        change = c->stock_count.counted - sku->available - sku->reserved - unshipped;
    }
    return sku->available + change >= 0 ? change : 0;
}

enum ctl_exit stock_confirm_command(struct ctl *ctl, const struct command *command)
{
    if (!should_ask(ctl)) {
        return CTL_OK;
    }
    Holdfast__Response *response = NULL;
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_SKU, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK && response != NULL) {
        const Holdfast__Sku *sku = response->skus->items[0];
        if (stock_is_emptied(sku->available, predict_change(command, sku))) {
            rv = stock_confirm_emptied(ctl, ctl_text(ctl, "SKU"), 0);
        }
    }
    ctl_free(response);
    return rv;
}
