/* holdfast-gateway: HTTP in front of the cluster.
 *
 * Owns: options, the loop, signals, start and end.
 *
 * Happy path: options → secrets → listeners → client → loop. SIGTERM or SIGINT: readiness fails,
 * after --drain-delay no connection is accepted and idle ones are closed, every request that was
 * taken gets its answer, exit 0. A second signal, or --drain-timeout, ends it at once. SIGHUP reads
 * secrets and log level again. */
#include <errno.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/options.h"
#include "base/failpoint.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/pages.h"
#include "gateway/api/gateway.h"
#include "gateway/api/monitor/access_log.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/admit.h"
#include "gateway/api/secrets.h"
#include "gateway/pages/server/pages.h"
#include "gateway/tls/tls_server.h"
#include "net/client/client.h"
#include "net/link/address.h"
#include "proto/format.h"

#define HEAP_SIZE (16 << 20) /* for about a thousand requests at once */

static struct {
    struct option_list limits, trusted_proxies, header_proxies,
        origins[LISTENER_MONITORING] /* by enum listener_kind */;
    const char *client_address, *access_log_format, *trace_file;
    uint64_t trace_one_in;
    const char *listen, *listen_admin, *listen_monitoring, *log_level;
    const char *words_dir, *time_zone;
    const char *tls_cert_file, *tls_key_file;
    struct option_list nodes, picture_hosts;
    bool reuse_port;
    uint64_t drain_delay_ms, drain_timeout_ms, queue_max, window_frames;
} given;
static struct secret_files secret_files;

static struct {
    int count;
    char **values;
} arguments; /* of main, for options_reload */

static struct gateway gateway; /* one a process; everything else gets it passed */
static struct access_log_config access_log;
static uv_signal_t signals[2], reload_signal;
static uv_timer_t drain_timer;
static struct jwks_watch jwks_watch;
static uint64_t drain_until_ms;
static int exit_code;

static const struct option table[] = {
    {"listen", 'l', OPTION_TEXT, &given.listen, "127.0.0.1:8080", "ADDR",
     "address of the public listener, for buyers and back ends", 0, 0},
    {"listen-admin", 0, OPTION_TEXT, &given.listen_admin, "127.0.0.1:8081", "ADDR",
     "address of the administration listener, which also serves all public routes", 0, 0},
    {"listen-monitoring", 0, OPTION_TEXT, &given.listen_monitoring, NULL, "ADDR",
     "address of a listener that serves only /metrics, /livez, /readyz and /version", 0, 0},
    {"tls-cert-file", 0, OPTION_TEXT, &given.tls_cert_file, NULL, "FILE",
     "serve HTTPS with the certificate and the intermediate certificates in this PEM file; "
     "reloaded when it changes",
     0, 0, true},
    {"tls-key-file", 0, OPTION_TEXT, &given.tls_key_file, NULL, "FILE",
     "PEM file with the private key of --tls-cert-file; reloaded when it changes", 0, 0, true},
    {"reuse-port", 0, OPTION_FLAG, &given.reuse_port, NULL, NULL,
     "share the port of --listen with other gateways on this host; all of them need this option", 0,
     0},
    {"nodes", 'n', OPTION_LIST, &given.nodes, "127.0.0.1:7101", "ADDR",
     "address of a node; repeatable; one reachable node is enough", 0, 0},
    {"cluster-key-file", 'k', OPTION_TEXT, &secret_files.cluster_key, NULL, "FILE",
     "file with this gateway's credential or the cluster key (mode 0600)", 0, 0, true},
    {"api-keys-file", 0, OPTION_TEXT, &secret_files.api_keys, NULL, "FILE",
     "file with one API key per line: name, role and SHA-256 hash of the key", 0, 0, true},
    {"user-token-secret-file", 0, OPTION_TEXT, &secret_files.user_secret, NULL, "FILE",
     "file with the secrets that verify HS256 user tokens, one per line", 0, 0, true},
    {"user-token-public-key-file", 0, OPTION_TEXT, &secret_files.user_public_key, NULL, "FILE",
     "file with the Ed25519 public key (64 hex digits) that verifies EdDSA user tokens", 0, 0,
     true},
    {"user-token-jwks-file", 0, OPTION_TEXT, &secret_files.user_jwks, NULL, "FILE",
     "file with an identity provider's public keys (JWK Set) that verify RS256, ES256 and EdDSA "
     "user tokens; reloaded when it changes",
     0, 0, true},
    {"user-token-leeway", 0, OPTION_DURATION, &secret_files.leeway_ms, "5s", "TIME",
     "allowed clock skew of the issuer of user tokens", 0, 300000, true},
    {"user-token-issuer", 0, OPTION_TEXT, &secret_files.issuer, NULL, "TEXT",
     "accept only user tokens with this iss claim; separate several issuers with commas", 0, 0,
     true},
    {"user-token-audience", 0, OPTION_TEXT, &secret_files.audience, NULL, "TEXT",
     "accept only user tokens whose aud claim is or contains this value; if unset, tokens with an "
     "aud claim are refused",
     0, 0, true},
    {"payment-secret-file", 0, OPTION_TEXT, &secret_files.payment_secrets, NULL, "FILE",
     "file with the secrets (whsec_…) that verify payment events, one per line", 0, 0, true},
    {"checkout-url", 0, OPTION_TEXT, &secret_files.checkout_url, NULL, "URL",
     "URL at which buyers pay, such as https://shop.example/pay?order={token}; {order} and {sale} "
     "are also replaced",
     0, 0, true},
    {"checkout-secret-file", 0, OPTION_TEXT, &secret_files.checkout_secret, NULL, "FILE",
     "file with the secret that signs the {token} of --checkout-url (HS256); the shop verifies the "
     "token with it",
     0, 0, true},
    {"picture-hosts", 0, OPTION_LIST, &given.picture_hosts, NULL, "ORIGIN",
     "origin from which the sale page may load pictures, such as https://cdn.shop.example; "
     "repeatable",
     0, 0, true},
    {"words-dir", 0, OPTION_TEXT, &given.words_dir, NULL, "DIR",
     "directory with your own texts for the sale page, one file per language, such as de.json", 0,
     0, true},
    {"time-zone", 0, OPTION_TEXT, &given.time_zone, NULL, "ZONE",
     "time zone in which link previews show the opening time, such as Europe/Berlin (default: this "
     "host's)",
     0, 0},
    {"wait", 0, OPTION_DURATION, &gateway.wait_ms, "5s", "TIME",
     "how long a request waits for its outcome, unless the caller specifies a time", 1, 60000},
    {"wait-max", 0, OPTION_DURATION, &gateway.wait_max_ms, "60s", "TIME",
     "maximum wait that a caller may specify", 1, 600000},
    {"connections-max", 0, OPTION_U64, &gateway.http.limits.connections_max, "16384", "N",
     "maximum number of open connections, public and administration listeners combined", 1,
     1000000},
    {"requests-max", 0, OPTION_U64, &gateway.admission.places, "16384", "N",
     "maximum number of concurrent requests; one kind of request, such as orders, can use half of "
     "it",
     1, 1000000},
    {"buffers-max", 0, OPTION_SIZE, &gateway.http.limits.buffers_max, "64MiB", "SIZE",
     "maximum memory for incomplete requests, request bodies and unread responses of all clients",
     8 << 20, 1ull << 40},
    {"limit", 0, OPTION_LIST, &given.limits, NULL, "LIMIT",
     "limit for each client, such as \"user POST /v1/orders 1/s burst 5\"; repeatable", 0, 0, true},
    {"trusted-proxies", 0, OPTION_LIST, &given.trusted_proxies, NULL, "NETWORK",
     "network of proxies that are trusted to report the client's address, such as 10.0.0.0/8; "
     "repeatable",
     0, 0, true},
    {"proxy-protocol", 0, OPTION_LIST, &given.header_proxies, NULL, "NETWORK",
     "network of proxies that start each connection to --listen with a PROXY protocol header; "
     "repeatable",
     0, 0, true},
    {"client-address", 0, OPTION_TEXT, &given.client_address, "x-forwarded-for", "FIELD",
     "header in which trusted proxies report the client's address: x-forwarded-for or forwarded", 0,
     0, true},
    {"allow-origin", 0, OPTION_LIST, &given.origins[LISTENER_PUBLIC], NULL, "ORIGIN",
     "origin that may call the public listener from a browser (CORS), such as "
     "https://shop.example; repeatable",
     0, 0, true},
    {"allow-origin-admin", 0, OPTION_LIST, &given.origins[LISTENER_ADMIN], NULL, "ORIGIN",
     "origin that may call the administration listener from a browser (CORS); repeatable", 0, 0,
     true},
    {"pipeline-max", 0, OPTION_U64, &gateway.http.limits.pipeline_max, "64", "N",
     "maximum number of concurrent requests on one connection", 1, 4096},
    {"queue-max", 0, OPTION_U64, &given.queue_max, "65536", "N",
     "maximum number of commands waiting for the leader's response", 1, 1000000},
    {"window-frames", 0, OPTION_U64, &given.window_frames, "16", "N",
     "maximum number of command frames in flight to the leader", 1, 1024},
    {"head-timeout", 0, OPTION_DURATION, &gateway.http.limits.head_timeout_ms, "10s", "TIME",
     "timeout for receiving the headers of a request", 1, 600000},
    {"body-timeout", 0, OPTION_DURATION, &gateway.http.limits.body_timeout_ms, "10s", "TIME",
     "timeout for receiving the body of a request", 1, 600000},
    {"idle-timeout", 0, OPTION_DURATION, &gateway.http.limits.idle_timeout_ms, "75s", "TIME",
     "how long an idle connection stays open", 1, 86400000},
    {"write-timeout", 0, OPTION_DURATION, &gateway.http.limits.write_timeout_ms, "10s", "TIME",
     "timeout for a client that has stopped reading its response", 1, 600000},
    {"drain-delay", 0, OPTION_DURATION, &given.drain_delay_ms, "0s", "TIME",
     "after SIGTERM, report \"not ready\" but keep accepting requests for this long", 0, 600000},
    {"drain-timeout", 0, OPTION_DURATION, &given.drain_timeout_ms, "30s", "TIME",
     "maximum time from SIGTERM until the process exits", 1, 3600000},
    {"access-log", 0, OPTION_TEXT, &access_log.path, NULL, "FILE",
     "write one line per request to this file; - means standard output", 0, 0},
    {"access-log-format", 0, OPTION_TEXT, &given.access_log_format, "json", "FORMAT",
     "format of the access log: json or text", 0, 0},
    {"access-log-full", 0, OPTION_U64, &access_log.full, "1000", "N",
     "log every successful request up to this many per second, and one in 100 above that", 0,
     1000000000},
    {"trace-file", 0, OPTION_TEXT, &given.trace_file, NULL, "FILE",
     "write request traces to this file, as OpenTelemetry JSON lines", 0, 0, true},
    {"trace-one-in", 0, OPTION_U64, &given.trace_one_in, "100", "N",
     "trace one in N requests; 0 traces only those for which a back end asks with a traceparent "
     "header",
     0, 1000000000, true},
    {"log-level", 0, OPTION_TEXT, &given.log_level, "info", "LEVEL",
     "minimum level of log messages: error, warn, info or debug", 0, 0, true},
    FAILPOINT_OPTIONS};

static const struct options options = {
    .program = "holdfast-gateway",
    .summary = "HTTP gateway of a holdfast cluster",
    .examples = "  holdfast-gateway --nodes 10.0.0.1:7101 --nodes 10.0.0.2:7101 \\\n"
                "      --cluster-key-file gateway.credential --api-keys-file api-keys \\\n"
                "      --user-token-secret-file user.secret --payment-secret-file payment.secret\n",
    .table = table,
    .count = ARRAY_COUNT(table),
    .checkable = true,
    .format_newest = FORMAT_NEWEST,
};

static int read_networks(const char *option, const struct option_list *texts,
                         struct networks *networks)
{
    for (size_t i = 0; i < texts->count; i++) {
        if (!networks_add(networks, texts->items[i])) {
            log_error("%s: '%s' is not an address or a network such as 10.0.0.0/8", option,
                      texts->items[i]);
            return -1;
        }
    }
    return 0;
}

/* Who may have how much. g NULL: only looks whether the options can be used. */
static int set_admission(struct gateway *g)
{
    struct networks trusted = {0}, with_header = {0};
    bool forwarded = strcasecmp(given.client_address, "forwarded") == 0;
    if (!forwarded && strcasecmp(given.client_address, "x-forwarded-for") != 0) {
        log_error("client-address must be x-forwarded-for or forwarded, not '%s'",
                  given.client_address);
        return -1;
    }
    if (read_networks("trusted-proxies", &given.trusted_proxies, &trusted) != 0 ||
        read_networks("proxy-protocol", &given.header_proxies, &with_header) != 0 ||
        admit_set_limits(g, &given.limits) != 0) {
        return -1;
    }
    if (g != NULL) {
        g->trusted_proxies = trusted;
        g->header_proxies = with_header;
        g->client_field = forwarded ? FIELD_FORWARDED : FIELD_X_FORWARDED_FOR;
    }
    return 0;
}

/* Which web pages may call. g NULL: only looks whether the options can be used. */
static int set_origins(struct gateway *g)
{
    struct cors next[ARRAY_COUNT(given.origins)];
    for (size_t i = 0; i < ARRAY_COUNT(next); i++) {
        if (cors_set(&next[i], &given.origins[i]) != 0) {
            return -1;
        }
    }
    if (g != NULL) {
        memcpy(g->cors, next, sizeof next);
    }
    return 0;
}

/* Sets *tls, to NULL if the options ask for plain HTTP. Returns 0, or -1 after logging. */
static int open_tls(struct tls_server **tls)
{
    *tls = NULL;
    if (given.tls_cert_file == NULL && given.tls_key_file == NULL) {
        return 0;
    }
    if (given.tls_cert_file == NULL || given.tls_key_file == NULL) {
        log_error("HTTPS needs both tls-cert-file and tls-key-file; they may name the same file");
        return -1;
    }
    *tls = tls_server_open(given.tls_cert_file, given.tls_key_file);
    return *tls != NULL ? 0 : -1;
}

/* What keeps this user from opening the file to append to it, as errno. 0: nothing. Makes no file: it would belong to
 * whoever checks, and the gateway could not write it. */
static int append_error(const char *path, const char *directory)
{
    struct stat st;
    if (stat(path, &st) == 0) {
        return S_ISDIR(st.st_mode) ? EISDIR : access(path, W_OK) == 0 ? 0 : errno;
    }
    return errno != ENOENT || access(directory, W_OK | X_OK) != 0 ? errno : 0;
}

/* what: "access log". */
static bool can_write(const char *what, const char *path)
{
    if (path == NULL || strcmp(path, "-") == 0) {
        return true;
    }
    char *copy = check_strdup(path);
    const char *directory = dirname(copy);
    int error = append_error(path, directory);
    if (error == ENOENT) {
        log_error("cannot open the %s %s: there is no directory %s", what, path, directory);
    } else if (error != 0) {
        log_error("cannot open the %s %s: %s", what, path, strerror(error));
    }
    free(copy);
    return error == 0;
}

/* SIGHUP: secrets, limits, origins, sentences, log level and what is traced are read again, and replaced together or not at all.
 * The access log is opened again in any case: logrotate has moved it away. */
static void reload_cb(uv_signal_t *handle, int number)
{
    struct gateway *g = handle->data;
    static struct secrets next;
    enum log_level level;
    (void)number;
    if (g->client == NULL) {
        return; /* ending */
    }
    access_log_reopen(g->access_log);
    if (options_reload(&options, arguments.count, arguments.values) != OPTIONS_OK ||
        log_parse_level(given.log_level, &level) != 0) {
        log_error("not reloaded: the options are wrong; the previous ones stay in force");
        return;
    }
    struct pages *pages = pages_create(given.words_dir, &given.picture_hosts);
    struct tls_server *tls = NULL;
    if (pages == NULL) {
        log_error("not reloaded: words-dir or picture-hosts cannot be used; the previous settings "
                  "stay in force");
    } else if (secrets_read(&next, &secret_files) != 0) {
        log_error("not reloaded: a secret cannot be used; the previous settings stay in force");
    } else if (open_tls(&tls) != 0) {
        log_error(
            "not reloaded: the certificate cannot be used; the previous settings stay in force");
    } else if (set_origins(NULL) != 0) {
        log_error("not reloaded: an origin cannot be used; the previous settings stay in force");
    } else if (!can_write("trace file", given.trace_file)) {
        log_error("not reloaded; the previous settings stay in force");
    } else if (set_admission(g) != 0) {
        log_error("not reloaded: a limit cannot be used; the previous settings stay in force");
    } else {
        (void)tracing_set(g->tracing, given.trace_file, given.trace_one_in);
        CHECK(set_origins(g) == 0);
        struct pages *before = g->pages;
        g->pages = pages;
        pages = before;
        struct tls_server *tls_before = g->http.tls;
        g->http.tls = tls;
        tls = tls_before;
        secrets_use(g, &next);
        jwks_watch_set(&jwks_watch, secret_files.user_jwks);
        client_set_key(g->client, &next.cluster);
        log_set_level(level);
        log_info("reloaded api_keys=%zu user_secrets=%zu credential=%s traces=%s", next.keys.count,
                 secrets_count_user(&g->tokens), secrets_credential(&next),
                 given.trace_file != NULL ? given.trace_file : "none");
    }
    pages_destroy(pages);
    tls_server_close(tls);
    secrets_close(&next);
}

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

static bool choose_access_log_format(void)
{
    access_log.text = strcasecmp(given.access_log_format, "text") == 0;
    if (!access_log.text && strcasecmp(given.access_log_format, "json") != 0) {
        log_error("access-log-format must be json or text, not '%s'", given.access_log_format);
        return false;
    }
    return true;
}

/* What start would refuse, without a socket. */
static int check_config(void)
{
    static struct secrets secrets;
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    int rv = secrets_read(&secrets, &secret_files);
    secrets_close(&secrets);
    struct tls_server *tls;
    if (rv != 0 || open_tls(&tls) != 0) {
        return 1;
    }
    tls_server_close(tls);
    char why[256];
    if (address_resolve(given.listen, host, &port, why, sizeof why) != 0 ||
        address_resolve(given.listen_admin, host, &port, why, sizeof why) != 0 ||
        (given.listen_monitoring != NULL &&
         address_resolve(given.listen_monitoring, host, &port, why, sizeof why) != 0)) {
        log_error("cannot listen: %s", why);
        return 1;
    }
    for (size_t i = 0; i < given.nodes.count; i++) {
        if (address_parse(given.nodes.items[i], host, &port) != 0 || port == 0) {
            log_error("'%s' is not an address; write HOST:PORT", given.nodes.items[i]);
            return 1;
        }
    }
    struct pages *pages = pages_create(given.words_dir, &given.picture_hosts);
    bool pages_work = pages != NULL;
    pages_destroy(pages);
    if (!pages_work || set_admission(NULL) != 0 || set_origins(NULL) != 0 ||
        !choose_access_log_format() || !can_write("access log", access_log.path) ||
        !can_write("trace file", given.trace_file)) {
        return 1;
    }
    options_print_values(&options);
    return 0;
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
    if (secrets_read(&secrets, &secret_files) != 0 || open_tls(&g->http.tls) != 0) {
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
        access_log_open(&g->access_log, g->http.loop, &access_log) != 0 ||
        tracing_set(g->tracing, given.trace_file, given.trace_one_in) != 0) {
        return -1;
    }
    log_info("starting api_keys=%zu user_secrets=%zu credential=%s", secrets.keys.count,
             secrets_count_user(&secrets.tokens), secrets_credential(&secrets));
    secrets_use(g, &secrets);
    secrets_close(&secrets);
    jwks_watch_start(&jwks_watch, g);
    jwks_watch_set(&jwks_watch, secret_files.user_jwks);
    g->listeners[LISTENER_PUBLIC].shared = given.reuse_port;
    start_signals(g); /* before anybody is told that we listen: from then on SIGTERM drains */
    if (listener_open(&g->listeners[LISTENER_PUBLIC], given.listen) != 0 ||
        listener_open(&g->listeners[LISTENER_ADMIN], given.listen_admin) != 0 ||
        (given.listen_monitoring != NULL &&
         listener_open(&g->listeners[LISTENER_MONITORING], given.listen_monitoring) != 0) ||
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

int main(int argc, char **argv)
{
    int operands;
    enum log_level level;
    arguments.count = argc;
    arguments.values = argv;
    switch (options_parse(&options, argc, argv, &operands)) {
    case OPTIONS_HELP:
        return 0;
    case OPTIONS_INVALID:
        return 2;
    case OPTIONS_OK:
        break;
    }
    int ended = FAILPOINT_START();
    if (ended >= 0) {
        return ended;
    }
    if (operands != argc) {
        fprintf(stderr, "%sholdfast-gateway: takes no operands; see holdfast-gateway --help\n",
                log_priority(LOG_LEVEL_ERROR));
        return 2;
    }
    if (log_parse_level(given.log_level, &level) != 0) {
        option_refuse(&options, &given.log_level, given.log_level,
                      "must be error, warn, info or debug");
        return 2;
    }
    log_init("holdfast-gateway", level);
    CHECK(sodium_init() >= 0);
    if (pages_set_time_zone(given.time_zone) != 0) {
        return 1;
    }
    if (options_check_only()) {
        return check_config();
    }
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* until there is something to reload */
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
