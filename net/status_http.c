#include "net/status_http.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <microhttpd.h>

#include "base/check.h"
#include "base/commit.h"

#define TEXT_PLAIN   "text/plain; charset=utf-8"
#define TEXT_METRICS "text/plain; version=0.0.4; charset=utf-8"

struct status_http {
    struct status_http_config config;
    struct MHD_Daemon *daemon;
    /* With a loop: */
    uv_poll_t poll;   /* of libmicrohttpd's epoll descriptor */
    uv_timer_t timer; /* its timeouts */
    unsigned handles;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- answers ---- */

static enum MHD_Result answer(struct MHD_Connection *c, unsigned status, const char *type,
                              const struct text *body)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(body->len, body->data, MHD_RESPMEM_MUST_COPY);
    CHECK(response != NULL);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED) {
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    }
    enum MHD_Result rv = MHD_queue_response(c, status, response);
    MHD_destroy_response(response);
    return rv;
}

bool status_http_check(struct text *lines, bool good, const char *name)
{
    text_appendf(lines, good ? "[+]%s ok\n" : "[-]%s failed\n", name);
    return good;
}

static bool is_verbose(struct MHD_Connection *c)
{
    const char *value;
    size_t size;
    return MHD_lookup_connection_value_n(c, MHD_GET_ARGUMENT_KIND, "verbose", strlen("verbose"),
                                         &value, &size) == MHD_YES;
}

static unsigned write_ready(struct status_http *s, bool verbose, struct text *body)
{
    struct text lines = TEXT_INIT;
    const char *why = s->config.check_ready(s->config.ctx, &lines);
    if (verbose) {
        text_append(body, lines.data, lines.len);
    }
    text_close(&lines);
    if (why == NULL) {
        text_appendf(body, "ok\n");
        return MHD_HTTP_OK;
    }
    text_appendf(body, "not ready: %s\n", why);
    return MHD_HTTP_SERVICE_UNAVAILABLE;
}

static enum MHD_Result request_cb(void *ctx, struct MHD_Connection *c, const char *url,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_size, void **request)
{
    struct status_http *s = ctx;
    struct text body = TEXT_INIT;
    const char *type = TEXT_PLAIN;
    unsigned status = MHD_HTTP_OK;
    (void)version, (void)upload, (void)request;
    if (*upload_size > 0) {
        return MHD_NO; /* was answered before its body came */
    }
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        status = MHD_HTTP_METHOD_NOT_ALLOWED;
        text_appendf(&body, "GET and HEAD only\n");
    } else if (strcmp(url, "/metrics") == 0) {
        type = TEXT_METRICS;
        s->config.write_metrics(s->config.ctx, &body);
    } else if (strcmp(url, "/livez") == 0) {
        text_appendf(&body, "ok\n");
    } else if (strcmp(url, "/readyz") == 0) {
        status = write_ready(s, is_verbose(c), &body);
    } else if (strcmp(url, "/version") == 0) {
        type = "application/json";
        text_appendf(
            &body, "{\"program\":\"%s\",\"version\":\"" HOLDFAST_VERSION "\",\"commit\":\"%s\"}\n",
            s->config.program, program_commit);
    } else {
        status = MHD_HTTP_NOT_FOUND;
        text_appendf(&body, "not found; available paths: /metrics, /livez, /readyz and /version\n");
    }
    enum MHD_Result rv = answer(c, status, type, &body);
    text_close(&body);
    return rv;
}

/* ---- by the loop ---- */

static void timer_cb(uv_timer_t *timer);

static void run(struct status_http *s)
{
    MHD_UNSIGNED_LONG_LONG wait_ms;
    (void)MHD_run(s->daemon);
    if (MHD_get_timeout(s->daemon, &wait_ms) == MHD_YES) {
        CHECK(uv_timer_start(&s->timer, timer_cb, wait_ms, 0) == 0);
    } else {
        uv_timer_stop(&s->timer);
    }
}

static void timer_cb(uv_timer_t *timer)
{
    run(container_of(timer, struct status_http, timer));
}

static void poll_cb(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    run(container_of(poll, struct status_http, poll));
}

static void watch(struct status_http *s)
{
    int fd = MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    s->handles = 2;
    s->poll.data = s->timer.data = s;
    CHECK(uv_timer_init(s->config.loop, &s->timer) == 0);
    CHECK(uv_poll_init(s->config.loop, &s->poll, fd) == 0);
    CHECK(uv_poll_start(&s->poll, UV_READABLE, poll_cb) == 0);
}

/* ---- life ---- */

/* Returns the size of the address, or 0 when the host is not numeric. */
static socklen_t fill_address(const struct status_http_config *config, struct sockaddr_storage *out)
{
    struct sockaddr_in *v4 = (struct sockaddr_in *)out;
    struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)out;
    memset(out, 0, sizeof *out);
    if (uv_ip4_addr(config->host, config->port, v4) == 0) {
        return sizeof *v4;
    }
    return uv_ip6_addr(config->host, config->port, v6) == 0 ? sizeof *v6 : 0;
}

struct status_http *status_http_open(const struct status_http_config *config)
{
    struct sockaddr_storage address;
    if (fill_address(config, &address) == 0) {
        errno = EINVAL;
        return NULL;
    }
    struct status_http *s = check_calloc(1, sizeof *s);
    s->config = *config;
    s->config.host = NULL;
    unsigned flags =
        (config->loop != NULL ? MHD_USE_EPOLL : MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL) |
        (address.ss_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0);
    errno = 0;
    s->daemon = MHD_start_daemon(
        flags, 0, NULL, NULL, request_cb, s, MHD_OPTION_SOCK_ADDR, &address,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)STATUS_HTTP_CONNECTIONS_MAX,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, (unsigned)STATUS_HTTP_ADDRESS_MAX,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)STATUS_HTTP_REQUEST_SIZE_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)STATUS_HTTP_TIMEOUT_S, MHD_OPTION_END);
    if (s->daemon == NULL) {
        int error = errno != 0 ? errno : EIO;
        free(s);
        errno = error;
        return NULL;
    }
    if (config->loop != NULL) {
        watch(s);
    }
    return s;
}

uint16_t status_http_port(const struct status_http *s)
{
    return MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

static void finish(struct status_http *s)
{
    void (*closed)(void *) = s->closed;
    void *ctx = s->closed_ctx;
    MHD_stop_daemon(s->daemon);
    free(s);
    if (closed != NULL) {
        closed(ctx);
    }
}

static void handle_closed_cb(uv_handle_t *handle)
{
    struct status_http *s = handle->data;
    if (--s->handles == 0) {
        finish(s);
    }
}

void status_http_close(struct status_http *s, void (*closed)(void *ctx), void *ctx)
{
    s->closed = closed;
    s->closed_ctx = ctx;
    if (s->config.loop == NULL) {
        finish(s);
        return;
    }
    uv_close((uv_handle_t *)&s->poll, handle_closed_cb);
    uv_close((uv_handle_t *)&s->timer, handle_closed_cb);
}
