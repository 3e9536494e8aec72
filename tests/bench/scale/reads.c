/* The reads of the benchmark, one row each. A list returns its first page. */
#include "tests/bench/scale/reads.h"

#include <string.h>

#include "engine/checkpoint.h"
#include "engine/cluster/limits.h"
#include "engine/engine.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "proto/record/sale_page.h"

#define PAGE 8

static union {
    struct sku_view skus[PAGE];
    struct sale_view sales[PAGE];
    struct order_view orders[PAGE];
    struct eligibility_view eligibilities[PAGE];
    struct entry_view entries[PAGE];
    struct lease_view leases[PAGE];
    struct denial_view denials[PAGE];
    struct return_view returns[PAGE];
    struct revoked_view revoked[PAGE];
    struct event_view events[PAGE];
    struct audit_view audits[PAGE];
    uint64_t ids[PAGE];
    struct sale_page page;
    struct draw_list_view draw_list;
    struct event_stamp stamp;
    struct reply reply;
    struct engine_stats stats;
    struct command_limits limits;
    struct limit_use uses[LIMITS_COUNT];
    struct engine_memory memory[ENGINE_AHEAD_COUNT];
} out;
static uint64_t cursor;
static size_t counted;

static void count_block_cb(void *ctx, const struct engine_block *block)
{
    (void)block;
    *(uint64_t *)ctx += 1;
}

static uint64_t write_checkpoint(struct engine *e)
{
    uint64_t blocks = 0;
    engine_checkpoint_begin(e, count_block_cb, &blocks);
    (void)engine_checkpoint_step(e, SIZE_MAX);
    engine_checkpoint_end(e, true);
    return blocks;
}

/* clang-format off */
#define READS(VALUE, VOID) \
    VALUE(index, engine_index(e)) \
    VALUE(time_ms, engine_time_ms(e)) \
    VALUE(initialized, engine_initialized(e)) \
    VALUE(format, engine_format(e)) \
    VALUE(shards, engine_shards(e)) \
    VALUE(has_database, engine_has_database(e)) \
    VALUE(hold, engine_hold(e)) \
    VALUE(has_rollback_hold, engine_has_rollback_hold(e)) \
    VALUE(knows_withheld, engine_knows_withheld(e)) \
    VALUE(awaits_withheld, engine_awaits_withheld(e)) \
    VALUE(founding_id, engine_founding_id(e)) \
    VALUE(next_due_ms, engine_next_due_ms(e)) \
    VALUE(has_every_order, engine_has_every_order(e)) \
    VALUE(left_event, engine_left_event(e)) \
    VALUE(events_first, engine_events_first(e)) \
    VALUE(events_next, engine_events_next(e)) \
    VALUE(events_oldest, engine_events_oldest(e)) \
    VALUE(revocations, engine_revocations(e)) \
    VALUE(digest, engine_digest(e)) \
    VALUE(checkpoint_ready, engine_checkpoint_ready(e)) \
    VALUE(last_raise, engine_last_raise(e).index) \
    VALUE(wanted_user, engine_wanted_user(e).user.len) \
    VALUE(wanted_owner, engine_wanted_owner(e, a->number).len) \
    VALUE(can_evict_orders, engine_can_evict_orders(e)) \
    VALUE(recall_room, engine_recall_room(e)) \
    VALUE(cluster_id, engine_cluster_id(e) != NULL) \
    VALUE(index_memory, engine_index_memory(e).size) \
    VALUE(can_set_database, engine_can_set_database(e, true)) \
    VALUE(events_acked, engine_events_acked(e, 0)) \
    VALUE(settle, engine_settle(e, SIZE_MAX)) \
    VALUE(get_mark, engine_get_mark(e, engine_index(e), out.ids)) \
    VALUE(check, engine_check(e, NULL, 0)) \
    VALUE(may_have_forgotten, engine_may_have_forgotten(e, a->number)) \
    VALUE(may_have_pruned, engine_may_have_pruned(e, a->number)) \
    VALUE(may_have_lost, engine_may_have_lost(e, a->number)) \
    VALUE(order_predates_loss, engine_order_predates_loss(e, a->number)) \
    VALUE(order_is_archived, engine_order_is_archived(e, a->number)) \
    VALUE(has_sale, engine_has_sale(e, a->id)) \
    VALUE(has_all_orders, engine_has_all_orders(e, a->id)) \
    VALUE(is_revoked, engine_is_revoked(e, a->id)) \
    VALUE(get_sku, engine_get_sku(e, a->id, out.skus)) \
    VALUE(get_sale, engine_get_sale(e, a->id, out.sales)) \
    VALUE(get_lease, engine_get_lease(e, a->id, out.leases)) \
    VALUE(get_denial, engine_get_denial(e, a->id, out.denials)) \
    VALUE(get_page, engine_get_page(e, a->id, &out.page)) \
    VALUE(get_draw_list, engine_get_draw_list(e, a->id, &out.draw_list)) \
    VALUE(draw_is_settled, engine_draw_is_settled(e, a->id, &out.reply)) \
    VALUE(get_order, engine_get_order(e, a->number, out.orders)) \
    VALUE(get_eligibility, engine_get_eligibility(e, a->id, a->user, out.eligibilities)) \
    VALUE(get_entry, engine_get_entry(e, a->id, a->user, out.entries)) \
    VALUE(get_answer, engine_get_answer(e, a->user, a->id, &out.reply)) \
    VALUE(get_placed, engine_get_placed(e, a->user, a->id, &out.reply)) \
    VALUE(knows_key, engine_knows_key(e, a->user, a->id)) \
    VALUE(find_buyer_order, engine_find_buyer_order(e, a->id, a->user)) \
    VALUE(next_draw_list, engine_next_draw_list(e, (uint32_t)a->number, &out.draw_list)) \
    VALUE(list_skus, engine_list_skus(e, &cursor, out.skus, PAGE)) \
    VALUE(list_sales, engine_list_sales(e, &cursor, out.sales, PAGE)) \
    VALUE(list_unclosed_sales, engine_list_unclosed_sales(e, &cursor, out.sales, PAGE)) \
    VALUE(list_open_catalogues, engine_list_open_catalogues(e, &cursor, out.sales, PAGE)) \
    VALUE(list_leases, engine_list_leases(e, &cursor, out.leases, PAGE)) \
    VALUE(list_denials, engine_list_denials(e, &cursor, out.denials, PAGE)) \
    VALUE(list_returns, engine_list_returns(e, &cursor, out.returns, PAGE)) \
    VALUE(list_revoked, engine_list_revoked(e, &cursor, out.revoked, PAGE)) \
    VALUE(list_eligibilities, engine_list_eligibilities(e, a->id, &cursor, out.eligibilities, PAGE)) \
    VALUE(list_entries, engine_list_entries(e, a->id, &cursor, out.entries, PAGE)) \
    VALUE(list_not_drawn, engine_list_not_drawn(e, a->id, &cursor, out.entries, PAGE)) \
    VALUE(list_draw, engine_list_draw(e, a->id, &cursor, out.ids, PAGE)) \
    VALUE(list_orders, engine_list_orders(e, a->id, a->user, &cursor, out.orders, PAGE)) \
    VALUE(find_user_orders, engine_find_user_orders(e, &a->filter, out.ids, PAGE)) \
    VALUE(find_referring_orders, engine_find_referring_orders(e, &a->filter, out.ids, PAGE)) \
    VALUE(find_paid_order, engine_find_paid_order(e, a->filter.reference, a->id)) \
    VALUE(find_holders, engine_find_holders(e, a->id, &a->filter, out.ids, PAGE)) \
    VALUE(find_fresh_orders, engine_find_fresh_orders(e, &a->filter, engine_events_acked(e, 0), out.ids, PAGE, &counted, &cursor)) \
    VALUE(get_event_stamp, engine_get_event_stamp(e, engine_events_first(e), &out.stamp)) \
    VALUE(compare_event, engine_compare_event(e, (struct event_stamp){.sequence = engine_events_first(e)})) \
    VALUE(find_stock_change, engine_find_stock_change(e, a->id, engine_events_first(e), engine_events_first(e) + PAGE)) \
    VALUE(read_events, engine_read_events(e, engine_events_first(e), out.events, PAGE)) \
    VALUE(read_audit_log, engine_read_audit_log(e, 0, out.audits, PAGE)) \
    VALUE(read_audit_log_after, engine_read_audit_log_after(e, 0, out.audits, PAGE)) \
    VOID(scan_orders, engine_scan_orders(e, &a->filter, &cursor, out.ids, &counted, PAGE)) \
    VOID(prefetch_skus, engine_prefetch_skus(e, &a->id, 1)) \
    VOID(get_stats, engine_get_stats(e, &out.stats)) \
    VOID(get_limits, engine_get_limits(e, &out.limits)) \
    VOID(get_room, engine_get_room(e, &out.limits)) \
    VOID(read_limits, engine_read_limits(e, out.uses)) \
    VOID(memory_ahead, engine_memory_ahead(e, 1, out.memory)) \
    VALUE(checkpoint_step, write_checkpoint(e))
/* clang-format on */

#define DEFINE_VALUE(name, call)                                                                   \
    static uint64_t call_##name(struct engine *e, const struct read_arguments *a)                  \
    {                                                                                              \
        (void)a;                                                                                   \
        cursor = 0;                                                                                \
        counted = 0;                                                                               \
        return (uint64_t)(call);                                                                   \
    }
#define DEFINE_VOID(name, call) DEFINE_VALUE(name, ((call), 1))
READS(DEFINE_VALUE, DEFINE_VOID)

#define ROW(name, call) {#name, call_##name},
static const struct {
    const char *name;
    read_function function;
} reads[] = {READS(ROW, ROW)};

read_function read_find(const char *name)
{
    for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
        if (strcmp(reads[i].name, name) == 0) {
            return reads[i].function;
        }
    }
    return NULL;
}
