/* Owns: the one read that waits for the log to move.
 *
 * Happy path: log_watch_wait → ask: a node answers when it has applied more than `index` → a pause,
 * so that a busy cluster is not asked by each waiter at each entry → all waiters are woken, if one of
 * them has not seen the latest command. An idle leader's entries, which only let time pass, wake nobody.
 *
 * Failure modes: no node answers, or none has anything new in time → asked again after a pause, as
 * long as somebody waits. The waiters have deadlines of their own. */
#include "gateway/api/upstream/log_watch.h"

#include <sys/param.h>

#include "gateway/api/upstream/upstream.h"

#define PAUSE_MIN_MS       25
#define LOOKUPS_PER_MS_MAX 8 /* each waiter that is woken asks a node */
#define ASK_TIMEOUT_MS     30000

static void ask(struct log_watch *w);

static struct gateway *gateway_of(struct log_watch *w)
{
    return container_of(w, struct gateway, log_watch);
}

static bool has_news(const struct log_watch *w)
{
    return w->oldest_read < w->commands_index;
}

static void pause_cb(uv_timer_t *timer)
{
    struct log_watch *w = timer->data;
    if (has_news(w)) {
        waiters_wake(&w->waiters);
    }
    ask(w);
}

static void pause_begin(struct log_watch *w)
{
    uv_timer_start(&w->pause, pause_cb, PAUSE_MIN_MS + w->waiters.count / LOOKUPS_PER_MS_MAX, 0);
}

static void answered(struct client_call *call, enum client_outcome outcome,
                     const Holdfast__Response *response)
{
    struct log_watch *w = container_of(call, struct log_watch, call);
    w->asking = false;
    if (outcome == CLIENT_CLOSED || uv_is_closing((uv_handle_t *)&w->pause)) {
        return;
    }
    if (outcome == CLIENT_OK) {
        if (response->index < w->index) { /* of another cluster, where nobody has looked yet */
            w->oldest_read = 0;
        }
        w->index = response->index;
        w->commands_index = response->commands_index != 0 ? response->commands_index : w->index;
    }
    pause_begin(w);
}

static void ask(struct log_watch *w)
{
    if (w->waiters.count == 0 || w->asking || uv_is_active((uv_handle_t *)&w->pause)) {
        return;
    }
    /* What is read does not matter: each answer carries the index. */
    struct gateway *g = gateway_of(w);
    Holdfast__GetSku get = HOLDFAST__GET_SKU__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_GET_SKU, &get);
    request.consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
    request.min_index = w->index + 1;
    enum client_outcome outcome = client_call(g->client, &w->call, &request, CLIENT_TARGET_ANY,
                                              uv_now(g->http.loop) + ASK_TIMEOUT_MS, answered);
    w->asking = outcome == CLIENT_OK;
    if (outcome != CLIENT_OK && outcome != CLIENT_CLOSED) {
        pause_begin(w);
    }
}

void log_watch_wait(struct exchange *x, uint64_t until_ms, void (*woken)(struct exchange *x))
{
    struct log_watch *w = &x->gateway->log_watch;
    w->oldest_read = w->waiters.count == 0 ? x->log_index : MIN(w->oldest_read, x->log_index);
    wait_begin(x, until_ms, &w->waiters, woken);
    if (has_news(w) && !uv_is_active((uv_handle_t *)&w->pause)) {
        /* It has read an older state than others have: what it waits for may be there already. */
        pause_begin(w);
    }
    ask(w);
}

void log_watch_start(struct log_watch *w, uv_loop_t *loop)
{
    CHECK(uv_timer_init(loop, &w->pause) == 0);
    w->pause.data = w;
}

void log_watch_close(struct log_watch *w)
{
    uv_close((uv_handle_t *)&w->pause, NULL);
}
