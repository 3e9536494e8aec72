/* Old orders are pruned (holdfastctl order prune, docs/internals/design/postgresql.md): the
 * administrator's side, and what must hold.
 *
 * The command that stops old orders from coming back is one of the machine's (workload/commands.c). Once an engine has applied
 * it, the administrator asks which orders are in memory, and deletes the rows of all others that it names. What must hold
 * from then on, whatever recalls are still on their way: none of those is in the memory of a node that has come as far,
 * and no event tells of one. Its row could not be changed, and all persisting would stop.
 *
 * The rows themselves stay in the simulated database: the ledger compares them to the end. */
#include <inttypes.h>
#include <string.h>

#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/record/order_id.h"
#include "tests/sim/sim_database.h"

#define LOOK_EVERY 64 /* applied batches */

static bool is_pruned(const struct sim_database *db, uint64_t order)
{
    return db->pruned.count > 0 && sim_rows_find(&db->pruned, ROW_ORDER, order) != NULL;
}

static void check_events(struct sim_database *db)
{
    while (db->pruned_events < db->ledger.count) {
        const struct sim_ledger_event *x = sim_ledger_get(&db->ledger, ++db->pruned_events);
        if (x->has_state && x->state.table == ROW_ORDER && is_pruned(db, x->state.key)) {
            sim_violation(db->sim,
                          "event %" PRIu64 " (%s) is about order %016" PRIx64 ", which was pruned",
                          db->pruned_events, x->outbox.type, x->state.key);
        }
    }
}

static void check_memory(struct sim_database *db, const struct engine *e)
{
    static struct order_view page[16];
    uint64_t cursor = 0;
    do {
        size_t count = engine_list_orders(e, str_from(""), str_from(""), &cursor, page, 16);
        for (size_t i = 0; i < count; i++) {
            if (is_pruned(db, page[i].id)) {
                sim_violation(db->sim, "order %016" PRIx64 " was pruned, and is in memory again",
                              page[i].id);
            }
        }
    } while (cursor != 0);
}

/* An order that waits until its payment is returned comes back for that. So it stays; and so does what changed later than
 * the orders that are pruned were placed, for it may have come back where this engine has not got yet. After a fail-over
 * to an earlier state the rows do not tell which those are, until the right server is back. */
static bool stays(const struct sim_database *db, const struct engine *e,
                  const struct sim_row_order *o)
{
    uint32_t shard = (uint32_t)o->shard;
    return strcmp(o->status, "refund_due") == 0 ||
           db->rows.watermarks[shard].sequence < engine_events_acked(e, shard) ||
           !engine_may_have_pruned(e, order_id_make(o->changed_index, 0, shard));
}

static void delete_rows(struct sim_database *db, const struct engine *e)
{
    static struct order_view view;
    struct sim_ops ops = {.ops = NULL};
    for (size_t i = 0; i < db->rows.count; i++) {
        const struct sim_row *row = &db->rows.rows[i];
        if (row->table == ROW_ORDER && engine_may_have_pruned(e, row->key) &&
            !is_pruned(db, row->key) && !stays(db, e, &row->order) &&
            !engine_get_order(e, row->key, &view)) {
            *sim_ops_add(&ops) = (struct sim_op){.kind = OP_INSERT, .row = *row};
        }
    }
    if (ops.count > 0) {
        sim_rows_commit(&db->pruned, &ops);
        db->pruned_index = engine_index(e);
        db->sim->stats.database_pruned += ops.count;
        sim_trace(db->sim, "database: %zu orders are pruned", ops.count);
    }
    sim_ops_close(&ops);
}

void sim_prune_applied(struct sim_database *db, const struct engine *e)
{
    check_events(db);
    if (++db->pruned_calls % LOOK_EVERY == 0 && engine_initialized(e) &&
        engine_index(e) >= db->pruned_index) {
        check_memory(db, e);
        delete_rows(db, e);
    }
}
