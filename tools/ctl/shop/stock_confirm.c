#include "tools/ctl/shop/stock_confirm.h"

#include <sys/param.h>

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

void stock_shortage_add(struct stock_shortage *s, const char *id, int64_t available, int64_t change,
                        bool is_never_shipped)
{
    int64_t units = -change - MAX(available, 0);
    if (units <= 0) {
        return;
    }
    s->units += units;
    if (s->skus++ == 0) {
        s->first_sku = id;
    }
    if (is_never_shipped && s->never_shipped++ == 0) {
        s->first_never_shipped = id;
    }
}

/* "mug", or "mug and 2 other SKUs". */
static const char *name_skus(struct text *out, const char *first, size_t count)
{
    text_clear(out);
    text_appendf(out, "%s", first);
    if (count > 1) {
        text_appendf(out, " and %zu other %s", COUNTED(count - 1, "SKU"));
    }
    return text_cstring(out);
}

enum ctl_exit stock_confirm_shortage(struct ctl *ctl, const struct stock_shortage *s)
{
    if (!should_ask(ctl)) {
        return CTL_OK;
    }
    struct text names = TEXT_INIT;
    if (s->never_shipped > 0) {
        ctl_say("warning: no unit of %s has ever been shipped, so all sold units are expected on "
                "the shelf. If some have left, this count takes as many others off sale",
                name_skus(&names, s->first_never_shipped, s->never_shipped));
        ctl_hint("report the shipments first: holdfastctl order ship --help");
    }
    enum ctl_exit rv =
        ctl_confirm(ctl, s->first_sku, "%zu %s of %s that orders hold will be missing",
                    COUNTED(s->units, "unit"), name_skus(&names, s->first_sku, s->skus));
    text_close(&names);
    return rv;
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
    } else if (c->stock_count.stock_version != 0 &&
               c->stock_count.stock_version != sku->stock_version) {
        return 0;
    } else if (c->stock_count.is_on_hand) {
        return sku->n_parts == 0 ? c->stock_count.counted - (sku->on_hand - sku->to_restock) : 0;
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
        int64_t change = predict_change(command, sku);
        struct stock_shortage shortage = {0};
        if (command->kind == COMMAND_STOCK_COUNT) {
            stock_shortage_add(&shortage, sku->id, sku->available, change,
                               sku->sold > 0 && sku->shipped == 0);
        }
        if (shortage.units > 0) {
            rv = stock_confirm_shortage(ctl, &shortage);
        } else if (stock_is_emptied(sku->available, change)) {
            rv = stock_confirm_emptied(ctl, ctl_text(ctl, "SKU"), 0);
        }
    }
    ctl_free(response);
    return rv;
}
