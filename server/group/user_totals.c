#include "server/group/user_totals.h"

#include "engine/views.h"
#include "proto/record/shard.h"

#define PAGE_ORDERS 200

void user_totals_init(struct user_totals *t, struct wanted_user who)
{
    str_copy(t->sale, sizeof t->sale, who.sale);
    str_copy(t->user, sizeof t->user, who.user);
}

void user_totals_restart(struct user_totals *t)
{
    t->before = 0;
    t->orders = 0;
    t->units = 0;
}

void user_totals_read(const struct user_totals *t, const struct group *g, archive_cb cb, void *ctx)
{
    const struct order_filter filter = {.sale = str_from(t->sale),
                                        .user = str_from(t->user),
                                        .statuses = 1u << ORDER_PAID,
                                        .before = t->before};
    uint32_t shards = engine_shards(g->engine);
    uint32_t shard = shard_of_user(filter.user, shards);
    const struct archive_list list = {.filter = &filter,
                                      .limit = PAGE_ORDERS,
                                      .shards = shards,
                                      .user_shard = shard,
                                      .persisted = engine_events_acked(g->engine, shard)};
    archive_list_orders(g->archive, &list, cb, ctx);
}

bool user_totals_add(struct user_totals *t, const struct engine *e,
                     const struct archive_answer *page)
{
    static struct order_view in_memory;
    for (const struct order_view *o = page->orders; o < page->orders + page->count; o++) {
        if (o->replaced_by != 0 || engine_get_order(e, o->id, &in_memory)) {
            continue;
        }
        t->orders++;
        for (uint32_t i = 0; i < o->lines_count; i++) {
            t->units += o->lines[i].quantity - o->lines[i].refunded;
        }
    }
    t->before = page->complete_from;
    return page->complete_from == 0;
}

struct command_user_recall user_totals_command(const struct user_totals *t, uint64_t read_index)
{
    return (struct command_user_recall){.sale = str_from(t->sale),
                                        .user = str_from(t->user),
                                        .read_index = read_index,
                                        .orders = t->orders,
                                        .units = t->units};
}
