/* Owns: a worker's side of its channels, and its reports.
 *
 * A worker has no listening socket, ignores the signals that operators send, and never reads a setting from a file. All
 * of these come from the supervisor.
 *
 * Failure modes: it cannot repeat what the supervisor has loaded → it ends, and its replacement inherits the settings. */
#include "gateway/process/worker.h"

#include <unistd.h>

#include "base/config/file_tape.h"
#include "base/log.h"
#include "gateway/api/monitor/board.h"
#include "gateway/http/connection.h"
#include "gateway/process/serve.h"
#include "gateway/process/settings.h"
#include "gateway/tls/tls_server.h"

#define REPORT_MS            5  /* the most by which a report is behind while the loop runs */
#define CONNECTIONS_PER_TURN 64 /* so that a crowd of new connections does not delay requests */

static struct worker_channels channels;
static struct worker_report *report;
static uv_poll_t commands_poll, inbox_poll;
static uv_prepare_t report_prepare;
static uv_timer_t report_timer;
static uint64_t report_due_ms;

static void take_connections(struct gateway *g, unsigned count)
{
    uint8_t kind;
    int socket;
    for (unsigned i = 0; i < count && channel_receive(&channels.inbox, &kind, &socket); i++) {
        int status = socket >= 0 ? connection_accept(&g->listeners[kind], socket) : UV_EMFILE;
        report->connections_taken++;
        if (status != 0) {
            static struct log_repeat repeat;
            log_repeated(&repeat, LOG_LEVEL_WARN, "cannot accept a connection: %s",
                         uv_strerror(status));
        }
    }
}

static void inbox_cb(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    take_connections(poll->data, CONNECTIONS_PER_TURN);
}

static void discard_cb(void *ctx, enum log_level level, const char *message)
{
    (void)ctx;
    (void)level;
    (void)message;
}

/* The supervisor has logged what there is to say about these files. */
static void replay(bool (*load)(void), int tape)
{
    log_set_sink(discard_cb, NULL);
    file_tape_replay(tape);
    bool loaded = load();
    (void)file_tape_stop();
    log_set_sink(NULL, NULL);
    if (!loaded) {
        log_error("a worker cannot load the new settings and exits to be replaced");
        log_exit(1);
    }
}

/* The supervisor watches the files. */
static void stop_watching_certificate(struct gateway *g)
{
    if (g->http.tls != NULL) {
        tls_server_stop_polling(g->http.tls);
    }
}

static void obey(struct gateway *g, enum worker_command command, int tape)
{
    switch (command) {
    case WORKER_RELOAD:
        replay(settings_reload, tape);
        (void)settings_use(g);
        break;
    case WORKER_LOAD_CERTIFICATE:
        replay(settings_load_certificate, tape);
        settings_use_certificate(g);
        break;
    case WORKER_LOAD_JWKS:
        replay(settings_load_jwks, tape);
        settings_use_jwks(g);
        break;
    case WORKER_REOPEN_LOG:
        access_log_reopen(g->access_log);
        break;
    case WORKER_DRAIN:
        serve_drain(g);
        break;
    case WORKER_STOP:
        take_connections(g, UINT_MAX);
        uv_poll_stop(&inbox_poll);
        serve_end_connections(g);
        break;
    }
    stop_watching_certificate(g);
}

static void commands_cb(uv_poll_t *poll, int status, int events)
{
    struct gateway *g = poll->data;
    uint8_t command;
    int tape;
    (void)status;
    (void)events;
    while (channel_receive(&channels.commands, &command, &tape)) {
        if (!serve_has_ended()) {
            obey(g, (enum worker_command)command, tape);
        }
        channel_close_end(&tape);
        report->commands_done++;
    }
}

static void wake_cb(uv_timer_t *timer)
{
    (void)timer;
}

/* Before the loop sleeps. The tick of the HTTP server wakes it several times a second. */
static void report_cb(uv_prepare_t *prepare)
{
    uint64_t now_ms = uv_now(prepare->loop);
    if (serve_has_ended()) {
        return;
    }
    if (now_ms >= report_due_ms) {
        report_due_ms = now_ms + REPORT_MS;
        board_report(prepare->data);
    } else if (!uv_is_active((uv_handle_t *)&report_timer)) {
        uv_timer_start(&report_timer, wake_cb, report_due_ms - now_ms, 0);
    }
}

int worker_run(struct gateway *g, const struct worker_channels *own, bool replacement)
{
    channels = *own;
    report = &g->board->slots[g->worker].report;
    if (serve_start(g, replacement) != 0) {
        log_exit(1);
    }
    stop_watching_certificate(g);
    CHECK(uv_poll_init(g->http.loop, &commands_poll, channels.commands.receiver) == 0);
    CHECK(uv_poll_init(g->http.loop, &inbox_poll, channels.inbox.receiver) == 0);
    CHECK(uv_prepare_init(g->http.loop, &report_prepare) == 0);
    CHECK(uv_timer_init(g->http.loop, &report_timer) == 0);
    commands_poll.data = inbox_poll.data = report_prepare.data = g;
    CHECK(uv_poll_start(&commands_poll, UV_READABLE, commands_cb) == 0);
    CHECK(uv_poll_start(&inbox_poll, UV_READABLE, inbox_cb) == 0);
    CHECK(uv_prepare_start(&report_prepare, report_cb) == 0);
    return serve_run(g);
}
