/* See sale_catalogue.h. The cluster cannot know which SKUs a back end puts in carts, so the warning names none. */
#include "tools/ctl/shop/sale_catalogue.h"

#include "base/check.h"
#include "proto/command/catalogue.h"

#define OWN_SKU "To keep units for a drop, give it a SKU that your back end never puts in a cart"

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
    if (found != NULL && found->catalogue) { /* older nodes ignore the filter */
        ctl_say(
            "warning: carts of the catalogue sale %s can take this sale's units, even before it "
            "opens, during a pause or before its draw. " OWN_SKU,
            found->id);
    }
    ctl_free(pages.page);
}
