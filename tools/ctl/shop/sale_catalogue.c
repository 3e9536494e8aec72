/* See sale_catalogue.h. The cluster cannot know which SKUs a back end puts in carts, so the warning names none. */
#include "tools/ctl/shop/sale_catalogue.h"

#include "base/check.h"
#include "proto/command/catalogue.h"

#define OWN_SKU                                                                                    \
    "To keep units for a drop, set a floor with 'sku put', or give it a SKU that your back end "   \
    "never puts in a cart"

const char *sale_catalogue_foreign_flag(const struct ctl *ctl, const struct command_sale *sale)
{
    static const char *const lists[] = {"offer", "remove-offer", "token-claim"};
    for (size_t i = 0; i < ARRAY_COUNT(lists); i++) {
        if (ctl_given(ctl, lists[i])) {
            return lists[i];
        }
    }
    const char *name = catalogue_foreign_option(sale);
    const struct sale_option *option = name != NULL ? sale_option_find(name) : NULL;
    return option != NULL && ctl_given(ctl, option->flag) ? option->flag : NULL;
}

void sale_catalogue_warn(struct ctl *ctl, const struct command_sale *sale)
{
    if (sale->catalogue) {
        ctl_say("carts can take the units of every SKU, including those that other sales "
                "offer. " OWN_SKU);
        return;
    }
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.open_catalogues = true;
    list.limit = 1;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list, CLIENT_TARGET_LEADER},
        .quiet = true};
    const Holdfast__Sale *found = NULL;
    while (found == NULL && ctl_next_page(ctl, &pages)) {
        found = pages.count > 0 ? pages.items[0] : NULL;
    }
    if (found != NULL) {
        ctl_say(
            "warning: carts of the catalogue sale %s can take this sale's units, even before it "
            "opens, during a pause or before its draw. " OWN_SKU,
            found->id);
    }
    ctl_free(pages.page);
}

/* False also if the sale cannot be read. */
static bool is_ordinary_sale(struct ctl *ctl, const char *id)
{
    Holdfast__GetSale get = HOLDFAST__GET_SALE__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong = NULL;
    get.id = ctl_lend(id);
    bool is_ordinary = ctl_may(ctl, CREDENTIAL_READS_SALES) &&
                       ctl_ask_quietly(ctl, ASK(GET_SALE, &get, CLIENT_TARGET_LEADER), &response,
                                       &wrong) == CTL_OK &&
                       !response->sales->items[0]->catalogue;
    ctl_free(response);
    return is_ordinary;
}

static bool names_ordinary_sale(struct ctl *ctl)
{
    if (parse_find(&ctl->arguments, "ORDER") == NULL) {
        return is_ordinary_sale(ctl, ctl_text(ctl, "SALE"));
    }
    Holdfast__Response *response = NULL;
    const char *wrong = NULL;
    bool is_ordinary = ctl_may(ctl, CREDENTIAL_READS_ORDERS) &&
                       ctl_ask_quietly(ctl, ASK(GET_ORDER, NULL, CLIENT_TARGET_LEADER), &response,
                                       &wrong) == CTL_OK &&
                       is_ordinary_sale(ctl, response->orders->items[0]->sale);
    ctl_free(response);
    return is_ordinary;
}

enum ctl_exit sale_catalogue_check_lines(struct ctl *ctl, const struct command_line *lines,
                                         uint32_t count)
{
    if (!command_lines_need_catalogue(lines, count)) {
        return CTL_OK;
    }
    enum ctl_exit rv = ctl_open(ctl);
    if (rv != CTL_OK || !names_ordinary_sale(ctl)) {
        return rv;
    }
    if (count <= OFFERED_LINES_MAX) {
        return ctl_usage(ctl, "only a catalogue sale accepts --price");
    }
    return ctl_usage(ctl,
                     "--line is given too many times (at most %d); only a catalogue sale allows %d",
                     OFFERED_LINES_MAX, ORDER_LINES_MAX);
}
