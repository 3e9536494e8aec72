/* sim_database_faults: what goes wrong with the simulated database. See sim_database.h. */
#include <inttypes.h>

#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/sim/sim_database.h"

static struct sim_session *some_session(struct sim_database *db)
{
    size_t count = 0;
    for (struct sim_session *x = db->sessions; x != NULL; x = x->next) {
        count += !x->server_gone;
    }
    uint64_t wanted = sim_database_below(db, count);
    for (struct sim_session *x = db->sessions; x != NULL; x = x->next) {
        if (!x->server_gone && wanted-- == 0) {
            return x;
        }
    }
    return NULL;
}

static void fault_break(struct sim_database *db)
{
    struct sim_session *x = some_session(db);
    if (x == NULL) {
        return;
    }
    switch (sim_database_below(db, 3)) {
    case 0: /* both know at once */
        sim_session_kill(x, 100);
        break;
    case 1: /* the client learns of it late */
        sim_session_kill(x, sim_database_below(db, 3000000));
        break;
    default:
        sim_session_mute(x);
        break;
    }
    sim_trace(db->sim, "database: a connection of node %u breaks", x->node + 1);
}

static void restart(struct sim_database *db, uint64_t down_us)
{
    for (struct sim_session *x = db->sessions; x != NULL; x = x->next) {
        sim_session_kill(x, sim_database_one_in(db, 3) ? sim_database_below(db, 1000000) : 200);
    }
    db->refuses_until_us = db->sim->now_us + down_us;
}

/* Up to which sequence, and so how many, the nodes have acknowledged what the standby lacks: they have to notice, and
 * write that again. */
static uint64_t count_acknowledged(const struct sim_database *db, const struct sim_rows *standby)
{
    const struct sim_node *leader = sim_leader(db->sim);
    const struct engine *e =
        leader != NULL ? db->sim->options.machine->engine(leader->machine) : NULL;
    uint64_t count = 0;
    for (uint32_t i = 0; e != NULL && engine_initialized(e) && i < db->shards; i++) {
        uint64_t acked = engine_events_acked(e, i), there = standby->watermarks[i].sequence;
        count = acked > there && acked - there > count ? acked - there : count;
    }
    return count;
}

void sim_database_fail_over(struct sim_database *db)
{
    /* One at a time: what was lost must have been written again before something is lost anew. */
    if (db->rows.commits_count == 0 ||
        (db->has_saved &&
         sim_rows_least(&db->rows, db->shards) < sim_rows_least(&db->saved, db->shards))) {
        return;
    }
    size_t most = db->rows.commits_count < 200 ? db->rows.commits_count : 200;
    size_t lost =
        1 + (size_t)sim_database_below(db, sim_database_one_in(db, 2) ? most : most / 20 + 1);
    struct sim_rows standby;
    sim_rows_prefix(&db->rows, db->rows.commits_count - lost, &standby);
    /* Memory has only the newest of them: take no more than needed. */
    while (lost % 2 == 1 && lost + 2 <= most && sim_leader(db->sim) != NULL &&
           count_acknowledged(db, &standby) == 0) {
        lost += 2;
        sim_rows_close(&standby);
        sim_rows_prefix(&db->rows, db->rows.commits_count - lost, &standby);
    }
    db->lost_acknowledged = count_acknowledged(db, &standby);
    restart(db, 1000 + sim_database_below(db, 1500000));
    if (db->has_saved) {
        sim_rows_close(&db->saved);
    }
    db->saved = db->rows;
    db->rows = standby;
    db->has_saved = true;
    db->sim->stats.database_fail_overs++;
    sim_trace(db->sim,
              "database: fail-over to a standby that lacks %zu commits, least watermark %" PRIu64
              " of %" PRIu64,
              lost, sim_rows_least(&db->rows, db->shards), sim_rows_least(&db->saved, db->shards));
}

/* Two who lead, in turn: what the first has sent arrives when the second has begun, or is about
 * to. */
static void fault_successor(struct sim_database *db, struct sim_node *leader)
{
    struct sim *s = db->sim;
    db->unreachable_until_us[leader->index] = s->now_us + 20000 + sim_database_below(db, 600000);
    bool asked = driver_transfer(leader->driver, sim_node_now_ms(leader), 0) == REPLICA_OK;
    sim_trace(s, "database: node %u leads, cannot reach it for %" PRIu64 " us%s", leader->index + 1,
              db->unreachable_until_us[leader->index] - s->now_us,
              asked ? ", and is to hand over" : "");
    sim_node_after(leader);
}

/* Two who lead, at the same time. While the first cannot reach the database rows pile up; then his
 * loop stalls, and the others elect another one. His persister has a thread of its own: it gets
 * through at last, after the fence of the second, and nobody has told it anything. */
static void fault_rival(struct sim_database *db, const struct sim_node *leader)
{
    uint64_t stalls_us = 20000 + sim_database_below(db, 300000);
    uint64_t away_us = stalls_us + 1000000 + sim_database_below(db, 1000000);
    db->unreachable_until_us[leader->index] = db->sim->now_us + away_us;
    db->rivals_until_us = db->sim->now_us + away_us + 400000;
    db->refuses_until_us = db->hangs_until_us = db->slow_until_us = db->locked_until_us = 0;
    sim_push(db->sim, stalls_us, SIM_DATABASE, NULL, leader->index, DB_STALL, NULL, 0);
}

void sim_database_stall(struct sim_database *db, unsigned node)
{
    struct sim *s = db->sim;
    struct sim_node *leader = sim_leader(s);
    if (!s->healing && leader != NULL && leader->index == node) {
        leader->paused_until_us = s->now_us + 2000000 + sim_database_below(db, 2000000);
        leader->persister_runs = true;
        sim_trace(s,
                  "database: the loop of node %u, which leads, stalls for %" PRIu64
                  " us; its persister does not",
                  node + 1, leader->paused_until_us - s->now_us);
    }
}

static void fault_rivals(struct sim_database *db)
{
    struct sim_node *leader = sim_leader(db->sim);
    if (leader == NULL) {
        return;
    }
    if (sim_database_one_in(db, 2)) {
        fault_rival(db, leader);
    } else {
        fault_successor(db, leader);
    }
}

void sim_database_strike(struct sim_database *db)
{
    struct sim *s = db->sim;
    uint64_t now = s->now_us;
    if (db->rivals_until_us > now) {
        return;
    }
    s->stats.database_faults++;
    switch (sim_database_below(db, 13)) {
    case 0:
    case 1:
    case 2:
        if (db->breaks) {
            fault_break(db);
        }
        break;
    case 3:
        if (db->slow) {
            db->slow_until_us = now + sim_database_below(db, 3000000);
            sim_trace(s, "database: slow for %" PRIu64 " us", db->slow_until_us - now);
        }
        break;
    case 4:
        if (db->hangs) {
            db->hangs_until_us =
                now + sim_database_below(db, sim_database_one_in(db, 5) ? 8000000 : 800000);
            sim_trace(s, "database: hangs for %" PRIu64 " us", db->hangs_until_us - now);
        }
        break;
    case 5:
    case 6:
        if (db->restarts) {
            restart(db, sim_database_below(db, sim_database_one_in(db, 4) ? 4000000 : 300000));
            s->stats.database_restarts++;
            sim_trace(s, "database: restarts, refuses for %" PRIu64 " us",
                      db->refuses_until_us - now);
        }
        break;
    case 7:
        if (db->locks) {
            db->locked_until_us = now + sim_database_below(db, 5000000);
            sim_push(s, db->locked_until_us - now, SIM_DATABASE, NULL, 0, DB_STEP, NULL, 0);
            sim_trace(s, "database: somebody locks the watermarks for %" PRIu64 " us",
                      db->locked_until_us - now);
        }
        break;
    case 8:
        if (db->fail_overs) {
            sim_database_fail_over(db);
        }
        break;
    case 9:
    case 10:
    case 11:
        if (db->cuts) {
            fault_rivals(db);
        }
        break;
    default:
        if (db->cuts) {
            unsigned node = (unsigned)sim_database_below(db, s->swarm.nodes);
            db->unreachable_until_us[node] = now + sim_database_below(db, 6000000);
            sim_trace(s, "database: node %u cannot reach it for %" PRIu64 " us", node + 1,
                      db->unreachable_until_us[node] - now);
        }
        break;
    }
}
