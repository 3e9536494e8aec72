/* See shard.h.
 *
 * Happy path: its rows are copied, table by table → the source gives the shard up → what changed since is copied →
 * the target takes it → the source deletes its copy. Each arrow is a commit. What was interrupted is found by shard_find:
 * whoever gave the shard up keeps its rows until the target has it. After Ctrl-C it ends before the next step, and the
 * caller says where the shard is.
 *
 * Detaching the partitions waits for running queries and blocks new ones, so it gives up after
 * one second and retries. All servers are locked against other moves and migrations meanwhile. */
#include "tools/ctl/postgres/shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/postgres/interrupt.h"
#include "tools/ctl/postgres/shard_copy.h"

/* Whoever detaches a partition waits for the queries that read the table, and new ones wait behind. So
 * each attempt is short, and there is a pause in between. */
#define GIVE_UP_SQL                                                                                \
    "SET lock_timeout = '1s'; SELECT holdfast.give_up_shard(%u, '%s'); SET lock_timeout = 0"
#define GIVE_UP_MS       120000
#define GIVE_UP_AGAIN_MS 500

/* One of the schema's functions about a shard. */
static bool call(PGconn *c, const char *function, uint32_t shard)
{
    char sql[100];
    snprintf(sql, sizeof sql, "SELECT holdfast.%s(%u)", function, shard);
    PGresult *r = shard_run(c, sql, NULL, NULL);
    PQclear(r);
    return r != NULL;
}

enum ctl_exit shard_find(struct ctl_servers *s, uint32_t shard, struct shard_place *place)
{
    char sql[400];
    *place = (struct shard_place){.home = -1, .left = -1};
    snprintf(sql, sizeof sql,
             "SELECT (SELECT count(*) FROM holdfast.watermark WHERE shard = %u),"
             " m.term, m.sequence, m.log_index, m.gone_through FROM (SELECT 1) AS always"
             " LEFT JOIN holdfast.moved_shards m ON m.shard = %u AND NOT m.done",
             shard, shard);
    for (size_t i = 0; i < s->known.count; i++) {
        PGresult *r = shard_run(s->connections[i], sql, NULL, NULL);
        if (r == NULL) {
            return CTL_FAILURE;
        }
        if (strcmp(PQgetvalue(r, 0, 0), "1") == 0) {
            place->home = (int)i;
            place->homes++;
        }
        if (!PQgetisnull(r, 0, 1)) {
            place->left = (int)i;
            for (int k = 0; k < 4; k++) {
                str_copy(place->watermark[k], sizeof place->watermark[k],
                         str_from(PQgetvalue(r, 0, 1 + k)));
            }
        }
        PQclear(r);
    }
    return CTL_OK;
}

/* ---- the steps ---- */

static bool give_up(PGconn *source, uint32_t shard, const char *target)
{
    char sql[200];
    uint64_t end_ms = clock_monotonic_ms() + GIVE_UP_MS;
    snprintf(sql, sizeof sql, GIVE_UP_SQL, shard, target);
    for (;;) {
        bool busy = false;
        PGresult *r = shard_run(source, sql, "55P03", &busy); /* lock_not_available */
        PQclear(r);
        if (!busy || interrupt_came()) {
            return r != NULL;
        }
        if (clock_monotonic_ms() >= end_ms) {
            ctl_say("long-running queries or a backup are holding locks on the orders; the shard "
                    "was not moved");
            return false;
        }
        clock_sleep_ms(GIVE_UP_AGAIN_MS);
    }
}

static bool take(PGconn *target, uint32_t shard, const struct shard_place *p)
{
    char sql[240];
    snprintf(sql, sizeof sql,
             "SET synchronous_commit = on; SELECT holdfast.take_shard(%u, %s, %s, %s, %s)", shard,
             p->watermark[0], p->watermark[1], p->watermark[2], p->watermark[3]);
    PGresult *r = shard_run(target, sql, NULL, NULL);
    PQclear(r);
    return r != NULL;
}

/* Copies what can be copied while the shard is written, and makes the source give it up. */
static bool leave(struct ctl_servers *s, uint32_t shard, int home, int target,
                  struct shard_copy *copy)
{
    if (shard_copy_begin(s->connections[home], s->connections[target], shard, copy) &&
        give_up(s->connections[home], shard, s->known.items[target].name)) {
        return true;
    }
    (void)shard_copy_forget(s->connections[target], shard);
    return false;
}

/* An interrupted move may have left a copy that was begun, on any server where the shard does not lie. */
static bool clear_others(struct ctl_servers *s, uint32_t shard, int home)
{
    bool good = true;
    for (int i = 0; i < (int)s->known.count && good; i++) {
        good = i == home || shard_copy_forget(s->connections[i], shard);
    }
    return good;
}

enum ctl_exit shard_move(struct ctl *ctl, struct ctl_servers *s, uint32_t shard, int target,
                         struct shard_moved *moved)
{
    struct shard_place p;
    struct shard_copy copy = {.since = ""};
    enum ctl_exit rv = shard_find(s, shard, &p);
    *moved = (struct shard_moved){.rows = 0};
    if (rv != CTL_OK) {
        return rv;
    }
    if (p.homes > 1 || (p.home < 0 && p.left < 0)) {
        ctl_say("shard %u is on %s: nothing was changed", shard,
                p.homes > 1 ? "more than one server" : "none of these servers");
        ctl_hint("docs/operations/postgresql.md, Several servers");
        return CTL_REFUSED;
    }
    if (p.home >= 0 && p.left >= 0) { /* it has arrived, and the old copy was not deleted */
        if (!call(s->connections[p.left], "forget_shard", shard)) {
            return CTL_FAILURE;
        }
    }
    if (p.home == target) {
        return clear_others(s, shard, target) ? CTL_OK : CTL_FAILURE;
    }
    if (p.home >= 0) {
        if (!leave(s, shard, p.home, target, &copy)) {
            return CTL_FAILURE;
        }
        rv = shard_find(s, shard, &p);
        CHECK(rv != CTL_OK || p.left >= 0);
    }
    uint64_t left_ms = clock_monotonic_ms();
    bool good = rv == CTL_OK &&
                (p.left == target ||
                 shard_copy_finish(s->connections[p.left], s->connections[target], shard, &copy)) &&
                !interrupt_came() && take(s->connections[target], shard, &p);
    moved->rows = copy.rows;
    moved->paused_ms = clock_monotonic_ms() - left_ms;
    good = good && (p.left == target || call(s->connections[p.left], "forget_shard", shard));
    if (!good && !interrupt_came()) {
        ctl_say(
            "shard %u is only partly moved: its events wait in memory until the move is finished",
            shard);
        ctl_hint("holdfastctl %s %u --to %s", ctl->arguments.command->path, shard,
                 s->known.items[target].name);
    }
    return good && clear_others(s, shard, target) ? CTL_OK : CTL_FAILURE;
}
