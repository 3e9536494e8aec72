/* Owns: what a gateway without a supervisor does itself: listening, signals, and watching the JWK Set.
 *
 * SIGTERM or SIGINT begins to drain, and a second one ends the process immediately. SIGHUP reloads. */
#include "gateway/process/single.h"

#include <unistd.h>

#include "base/log.h"
#include "gateway/process/serve.h"
#include "gateway/process/settings.h"

#define POLL_MS 250

static struct gateway gateway = {.workers = 1};
static uv_signal_t signals[3];
static uv_timer_t delay_timer, poll_timer;

static void delay_cb(uv_timer_t *timer)
{
    (void)timer;
    serve_end_connections(&gateway);
}

static void drain_cb(uv_signal_t *handle, int number)
{
    (void)handle;
    if (gateway.http.draining) {
        log_warn("second signal: exiting immediately");
        log_exit(128 + number);
    }
    log_info("draining signal=%d requests=%llu", number,
             (unsigned long long)gateway.http.requests_count);
    serve_drain(&gateway);
    uv_timer_start(&delay_timer, delay_cb, given.drain_delay_ms, 0);
}

/* The access log is opened again even if the reload fails: logrotate has moved it away. */
static void reload_cb(uv_signal_t *handle, int number)
{
    (void)handle;
    (void)number;
    if (serve_has_ended()) {
        return;
    }
    access_log_reopen(gateway.access_log);
    if (settings_reload()) {
        (void)settings_use(&gateway);
        settings_log_reloaded();
    }
}

static void poll_cb(uv_timer_t *timer)
{
    (void)timer;
    if (settings_poll_jwks()) {
        settings_use_jwks(&gateway);
    }
}

static void start_handles(uv_loop_t *loop)
{
    const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        uv_signal_init(loop, &signals[i]);
        uv_signal_start(&signals[i], numbers[i] == SIGHUP ? reload_cb : drain_cb, numbers[i]);
    }
    uv_timer_init(loop, &delay_timer);
    uv_timer_init(loop, &poll_timer);
    uv_timer_start(&poll_timer, poll_cb, POLL_MS, POLL_MS);
}

int single_run(void)
{
    if (serve_start(&gateway, false) != 0) {
        return 1;
    }
    /* Before anybody is told that we listen: from then on SIGTERM drains. */
    start_handles(gateway.http.loop);
    for (unsigned i = 0; i < LISTENERS; i++) {
        const char *address = options_listen_address((enum listener_kind)i);
        gateway.listeners[i].shared = options_listen_shared((enum listener_kind)i);
        if (address != NULL && listener_open(&gateway.listeners[i], address) != 0) {
            return 1;
        }
    }
    int status = serve_run(&gateway);
    log_info("ended exit=%d", status);
    return status;
}
