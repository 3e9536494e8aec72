/* Owns: the loop, signals, and the start and end of a process that serves.
 *
 * Happy path: options → secrets → listeners → client → loop. SIGTERM or SIGINT: readiness fails,
 * after --drain-delay no connection is accepted and idle ones are closed, every request that was
 * taken gets its answer, exit 0. A second signal, or --drain-timeout, ends it at once. SIGHUP reads
 * secrets and log level again. */
#include "gateway/process/serve.h"

#include <sodium.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/pages.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/pages/server/pages.h"
#include "gateway/process/settings.h"
#include "net/client/client.h"

#define HEAP_SIZE (16 << 20) /* for about a thousand requests at once */

static struct gateway gateway; /* one a process; everything else gets it passed */
static uv_signal_t signals[2], reload_signal;
static uv_timer_t drain_timer;
static struct jwks_watch jwks_watch;
static uint64_t drain_until_ms;
static int exit_code;

static void client_closed(void *ctx)
{
    struct gateway *g = ctx;
    g->client = NULL;
    uv_stop(g->http.loop);
}

static void close_listeners(struct gateway *g)
{
    for (size_t i = 0; i < LISTENERS; i++) {
        listener_close(&g->listeners[i]);
    }
}

/* The end, in order: nothing is being answered any more, or it must not be waited for. */
static void finish(struct gateway *g)
{
    uv_timer_stop(&drain_timer);
    close_listeners(g);
    client_destroy(g->client, client_closed, g);
    gateway_close(g);
    http_server_close(&g->http);
}

static void drain_timer_cb(uv_timer_t *timer)
{
    struct gateway *g = timer->data;
    uint64_t now = uv_now(g->http.loop);
    if (now >= drain_until_ms) {
        log_warn("--drain-timeout reached, closing unanswered requests=%llu",
                 (unsigned long long)g->http.requests_count);
        exit_code = 1;
    } else if (g->http.connections_count > 0 || g->http.requests_count > 0) {
        gateway_end_connections(g);
        return;
    }
    finish(g);
}

static void stop_accepting_cb(uv_timer_t *timer)
{
    struct gateway *g = timer->data;
    close_listeners(g);
    gateway_end_connections(g);
    uv_timer_start(timer, drain_timer_cb, 0, 20);
}

static void signal_cb(uv_signal_t *handle, int number)
{
    struct gateway *g = handle->data;
    if (g->http.draining) {
        log_warn("second signal: ending at once");
        _exit(128 + number);
    }
    log_info("draining signal=%d requests=%llu", number,
             (unsigned long long)g->http.requests_count);
    gateway_drain(g);
    drain_until_ms = uv_now(g->http.loop) + given.drain_delay_ms + given.drain_timeout_ms;
    uv_timer_start(&drain_timer, stop_accepting_cb, given.drain_delay_ms, 0);
}

static void reload_cb(uv_signal_t *handle, int number)
{
    (void)number;
    settings_reload(handle->data, &jwks_watch);
}

static void start_signals(struct gateway *g)
{
    uv_timer_init(g->http.loop, &drain_timer);
    drain_timer.data = g;
    const int numbers[] = {SIGTERM, SIGINT};
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        uv_signal_init(g->http.loop, &signals[i]);
        signals[i].data = g;
        uv_signal_start(&signals[i], signal_cb, numbers[i]);
    }
    uv_signal_init(g->http.loop, &reload_signal);
    reload_signal.data = g;
    uv_signal_start(&reload_signal, reload_cb, SIGHUP);
}

static void close_handle_cb(uv_handle_t *handle, void *arg)
{
    (void)arg;
    if (!uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

/* Gives everything back, so that a leak checker has nothing to say. */
static void close_gateway(struct gateway *g)
{
    uv_walk(g->http.loop, close_handle_cb, NULL);
    uv_run(g->http.loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(g->http.loop) == 0);
    access_log_close(g->access_log);
    pages_destroy(g->pages);
    gateway_free(g);
}

#define FILES_OF_OWN 64 /* nodes, listeners, the loop's */

/* Each connection is a file: takes as many as this process may have. With fewer, connections-max is lower, too:
 * else new connections would be dropped instead of taking an idle one's place. */
static void raise_files_limit(struct gateway *g)
{
    struct rlimit limit;
    uint64_t others = HTTP_RESERVE_MAX + FILES_OF_OWN;
    uint64_t needed = g->http.limits.connections_max + others;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed) {
        return;
    }
    struct rlimit raised = {.rlim_cur = needed < limit.rlim_max ? needed : limit.rlim_max,
                            .rlim_max = limit.rlim_max};
    uint64_t files = setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
    if (files < needed) {
        g->http.limits.connections_max = files > others ? files - others : 1;
        log_warn("the limit of open files allows fewer connections than connections-max: "
                 "connections=%llu files=%llu",
                 (unsigned long long)g->http.limits.connections_max, (unsigned long long)files);
    }
}

static int start(struct gateway *g)
{
    struct client_config config = {
        .loop = g->http.loop,
        .endpoints = given.nodes.items,
        .endpoints_count = given.nodes.count,
        .queue_commands_max = (uint32_t)given.queue_max,
        .window_frames = (uint32_t)given.window_frames,
    };
    static struct secrets secrets;
    if (secrets_read(&secrets, &given.secret_files) != 0 || open_tls(&g->http.tls) != 0) {
        return -1;
    }
    config.keys = secrets.cluster;
    raise_files_limit(g);
    /* One request of each connection may be on its way in, or be answered with a refusal. */
    g->http.limits.requests_max = g->admission.places + g->http.limits.connections_max;
    gateway_start(g);
    g->pages = pages_create(given.words_dir, &given.picture_hosts);
    if (g->pages == NULL || set_admission(g) != 0 || set_origins(g) != 0 ||
        !choose_access_log_format() ||
        access_log_open(&g->access_log, g->http.loop, &given.access_log) != 0 ||
        tracing_set(g->tracing, given.trace_file, given.trace_one_in) != 0) {
        return -1;
    }
    log_info("starting api_keys=%zu user_secrets=%zu credential=%s", secrets.keys.count,
             secrets_count_user(&secrets.tokens), secrets_credential(&secrets));
    secrets_use(g, &secrets);
    secrets_close(&secrets);
    jwks_watch_start(&jwks_watch, g);
    jwks_watch_set(&jwks_watch, given.secret_files.user_jwks);
    g->listeners[LISTENER_PUBLIC].shared = given.reuse_port;
    g->listeners[LISTENER_REDIRECT].shared = given.reuse_port;
    g->acme_dir = given.acme_dir;
    set_hsts(g);
    start_signals(g); /* before anybody is told that we listen: from then on SIGTERM drains */
    if (listener_open(&g->listeners[LISTENER_PUBLIC], given.listen) != 0 ||
        listener_open(&g->listeners[LISTENER_ADMIN], given.listen_admin) != 0 ||
        (given.listen_monitoring != NULL &&
         listener_open(&g->listeners[LISTENER_MONITORING], given.listen_monitoring) != 0) ||
        (given.listen_redirect != NULL &&
         listener_open(&g->listeners[LISTENER_REDIRECT], given.listen_redirect) != 0) ||
        client_create(&config, &g->client) != 0) {
        return -1;
    }
    sodium_memzero(&config.keys, sizeof config.keys);
    return 0;
}

/* What requests need is spread over a few megabytes and touched at random. In huge pages the processor
 * finds it at once, in small ones it looks up most addresses anew. */
static void gather_heap(void)
{
    heap_keep(2 * HEAP_SIZE);
    void *at = heap_grow(HEAP_SIZE);
    if (at != NULL) {
        pages_expect(at, HEAP_SIZE);
    }
}

int serve(void)
{
    gateway.wait_ms = given.wait_ms;
    gateway.wait_max_ms = given.wait_max_ms;
    gateway.http.limits = given.http;
    gateway.admission.places = given.requests_max;
    gather_heap();
    gateway.http.loop = uv_default_loop();
    if (start(&gateway) != 0) {
        return 1;
    }
    uv_run(gateway.http.loop, UV_RUN_DEFAULT);
    close_gateway(&gateway);
    log_info("ended exit=%d", exit_code);
    return exit_code;
}
