/* See hold.h. */
#include "server/group/holds/hold.h"

#include "base/check.h"
#include "engine/state/status.h"
#include "proto/record/held_back.h"

#define FILLED_IDLE_BATCH_MS 20000 /* a filled batch takes 45 kB of the log and the backup */

/* A lost exchange is repeated with the units that were held back for it. During the hold, no buyer can take them first. */
static bool is_from_list_of_losses(const struct command *c)
{
    return str_equal(c->scope, STR_LITERAL("k:ctl")) && held_back_has_prefix(c->key);
}

bool hold_is_on(const struct group *g)
{
    return g->has_history_hold || engine_is_on_hold(g->engine);
}

void hold_begin(struct group *g)
{
    g->hold_released_term = 0;
    submit_queue_fail(g->queue);
    hold_update_queue(g);
}

bool hold_admits(const struct group *g, const struct command *c, bool by_staff)
{
    if (!hold_is_on(g)) {
        return true;
    }
    bool reserves = c->kind == COMMAND_ORDER_PLACE || c->kind == COMMAND_ORDER_REPLACE ||
                    (c->kind == COMMAND_ORDER_EXCHANGE && !is_from_list_of_losses(c)) ||
                    c->kind == COMMAND_LINE_ENTER;
    /* A new lease takes a token, and the last token is part of the mark of the hold. */
    return by_staff && !reserves && c->kind != COMMAND_LEASE_ACQUIRE;
}

bool hold_is_released(const struct group *g)
{
    return g->hold_released_term != 0 && g->hold_released_term == g->term;
}

int64_t hold_stamp_ms(const struct group *g, int64_t now_ms)
{
    if (!hold_is_on(g)) {
        return now_ms;
    }
    int64_t held_ms = engine_time_ms(g->engine);
    if (!hold_is_released(g)) {
        return held_ms;
    }
    return now_ms > held_ms ? now_ms : held_ms + 1;
}

void hold_update_queue(struct group *g)
{
    uint8_t filler[SUBMIT_FILLER_SIZE_MAX];
    size_t size = 0;
    if (hold_is_on(g) && engine_has_waiting_entries(g->engine)) {
        /* Waiting lines exist since format 2, so asking for that format changes nothing. */
        const struct command c = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {.format = 2}};
        size = command_encode(&c, filler, sizeof filler);
        CHECK(size > 0);
    }
    submit_queue_set_filler(g->queue, filler, size);
}

bool hold_wants_idle_batch(const struct group *g, uint64_t idle_ms)
{
    return idle_ms >= NODE_IDLE_BATCH_MS &&
           (idle_ms >= FILLED_IDLE_BATCH_MS || !engine_has_waiting_entries(g->engine));
}

void hold_release(struct group *g)
{
    g->hold_released_term = g->term;
}
