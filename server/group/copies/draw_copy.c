/* See draw_copy.h. */
#include "server/group/copies/draw_copy.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/state/status.h"
#include "proto/command/command.h"
#include "server/group/persist_driver.h"
#include "storage/postgres/writer/draw_writer.h"

#define NOT_COPIED "the entry list of a draw is not being copied to PostgreSQL"

struct draw_copy {
    struct group *group;
    struct draw_writer *writer; /* NULL: no PostgreSQL is configured */
    uint64_t next_ms;
    uint64_t failing_since_ms; /* 0: the last round succeeded, or the whole server is down */
    struct log_repeat trouble;
};

static void finished_cb(void *ctx, const struct draw_list_view *list)
{
    struct draw_copy *c = ctx;
    if (!list->is_due) {
        return;
    }
    const struct command stored = {
        .kind = COMMAND_DRAW_STORED, .scope = STR_LITERAL("sys"), .draw_stored.sale = list->sale};
    (void)group_propose_own(c->group, &stored);
}

struct draw_copy *draw_copy_create(struct group *g)
{
    const struct postgres_servers *servers = g->config.postgres;
    struct draw_copy *c = check_calloc(1, sizeof *c);
    c->group = g;
    if (servers->count > 0) {
        c->writer = draw_writer_create(servers->items[0].url, g->config.cluster_id, finished_cb, c);
    }
    return c;
}

void draw_copy_destroy(struct draw_copy *c)
{
    draw_writer_destroy(c->writer);
    free(c);
}

bool draw_copy_write_stuck(const struct draw_copy *c, uint64_t now_ms, struct text *lines)
{
    if (c->failing_since_ms == 0 || now_ms < c->failing_since_ms + DRAW_COPY_STUCK_MS) {
        return false;
    }
    text_appendf(lines, NOT_COPIED ": %s\n", draw_writer_error(c->writer));
    return true;
}

static void note_failure(struct draw_copy *c, uint64_t now_ms)
{
    log_repeated(&c->trouble, LOG_LEVEL_WARN,
                 NOT_COPIED ": %s. If a privilege is missing, holdfastctl migrate up grants it",
                 draw_writer_error(c->writer));
    if (persist_driver_is_away(c->group->persist)) {
        c->failing_since_ms = 0;
    } else if (c->failing_since_ms == 0) {
        c->failing_since_ms = now_ms;
    }
}

void draw_copy_tick(struct draw_copy *c, uint64_t now_ms)
{
    const struct group *g = c->group;
    if (c->writer == NULL) {
        return;
    }
    if (g->role != REPLICA_LEADER || !g->ready || !engine_has_database(g->engine) ||
        persist_driver_awaits_schema(g->persist)) {
        draw_writer_rest(c->writer);
        c->failing_since_ms = 0;
        return;
    }
    if (now_ms < c->next_ms) {
        return;
    }
    enum draw_round round = draw_writer_tick(c->writer, g->engine, now_ms);
    if (round == DRAW_ROUND_RUNNING) {
        return;
    }
    c->next_ms = now_ms + (round == DRAW_ROUND_DONE ? DRAW_COPY_MS : DRAW_COPY_RETRY_MS);
    if (round == DRAW_ROUND_FAILED) {
        note_failure(c, now_ms);
    } else {
        log_repeated_over(&c->trouble, "the entry lists of draws are being copied again");
        c->failing_since_ms = 0;
    }
}
