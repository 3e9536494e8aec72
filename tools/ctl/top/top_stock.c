/* The stock of a catalogue, which can sell every SKU: a few of the SKUs that need attention. The node filters them, and both the
 * SKUs and the requests of a search are limited, so a large catalogue costs no more than that. */
#include "tools/ctl/top/top.h"

#include "base/check.h"
#include "proto/credential.h"

#define SKUS_MAX  5  /* of each level */
#define PAGES_MAX 32 /* of each level; the node examines up to 32,768 SKUs for a page */

static const struct level {
    enum stock_filter filter;
    const char *name;
} levels[] = {
    {STOCK_FILTER_MISSING, "missing"},
    {STOCK_FILTER_LOW, "low"},
    {STOCK_FILTER_SOLD_OUT, "sold_out"},
};

static bool is_listed(const json_t *skus, const char *id)
{
    for (size_t i = 0; i < json_array_size(skus); i++) {
        const char *listed = json_string_value(json_object_get(json_array_get(skus, i), "id"));
        if (str_equal(str_from(listed), str_from(id))) {
            return true;
        }
    }
    return false;
}

static json_t *make_record(const Holdfast__Sku *sku, const struct level *level)
{
    json_t *record = ctl_fields(sku, "id, available, reserved, missing, on_hand");
    json_object_set_new(record, "stock", json_string(level->name));
    return record;
}

/* Returns false if the node does not answer. */
static bool search_level(struct ctl *ctl, uint64_t target, const struct level *level, json_t *stock)
{
    json_t *skus = json_object_get(stock, "skus");
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.level = level->filter;
    /* Missing ones are sold out too. */
    list.limit = (uint32_t)json_array_size(skus) + SKUS_MAX + 1;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_SKUS, &list, target},
                              .quiet = true};
    size_t found = 0;
    for (size_t n = 0; found <= SKUS_MAX && n < PAGES_MAX && ctl_next_page(ctl, &pages); n++) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Sku *sku = pages.items[i];
            if (!is_listed(skus, sku->id) && found++ < SKUS_MAX) {
                json_array_append_new(skus, make_record(sku, level));
            }
        }
    }
    if (found > SKUS_MAX || (pages.page != NULL && pages.page->next_cursor[0] != '\0')) {
        json_array_append_new(json_object_get(stock, "more"), json_string(level->name));
    }
    ctl_free(pages.page);
    return pages.rv == CTL_OK;
}

json_t *top_read_stock(struct ctl *ctl, uint64_t target)
{
    if (!ctl_may(ctl, TOP_READS_SKUS)) {
        return NULL;
    }
    json_t *stock = json_pack("{s:[], s:[]}", "skus", "more");
    for (size_t i = 0; i < ARRAY_COUNT(levels); i++) {
        if (!search_level(ctl, target, &levels[i], stock)) {
            json_decref(stock);
            return NULL;
        }
    }
    return stock;
}
