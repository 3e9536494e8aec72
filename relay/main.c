/* holdfast-relay: events from the outbox to webhooks and NATS JetStream. Options, signals, the
 * clock of the supervisor; the rest is relay.c.
 *
 * SIGTERM or SIGINT: nothing new is sent, what is under way is waited for (--timeout at most) and
 * noted, exit 0. A second signal ends it at once; then the events under way are delivered again by
 * whoever comes next. SIGHUP reads the log level again. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <curl/curl.h>
#include <sodium.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/config/options.h"
#include "base/config/secret_file.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/log.h"
#include "proto/format.h"
#include "relay/relay.h"
#include "relay/status.h"
#include "storage/postgres/connection/connect.h"

#define POSTGRES_URL_SIZE 4096

static struct {
    const char *postgres_url, *postgres_url_file, *listen, *source, *ca_file, *retries, *log_level,
        *log_format;
    uint64_t timeout_ms, in_flight_max, undelivered_max;
} given;

static const struct option table[] = {
    {"postgres-url", 0, OPTION_TEXT, &given.postgres_url, NULL, "URL",
     "URL of the database that contains the outbox, without a password", 0, 0},
    {"postgres-url-file", 0, OPTION_TEXT, &given.postgres_url_file, NULL, "FILE",
     "file that contains the database URL; only this user should be able to read it", 0, 0},
    {"listen", 'l', OPTION_TEXT, &given.listen, "127.0.0.1:8090", "ADDR",
     "address that serves /metrics, /livez, /readyz and /version", 0, 0},
    {"source", 0, OPTION_TEXT, &given.source, SINK_SOURCE, "URI",
     "ce-source attribute of all events; use it to tell clusters apart", 0, 0},
    {"ca-file", 0, OPTION_TEXT, &given.ca_file, NULL, "FILE",
     "file with CA certificates to trust instead of the system's (for NATS: in addition)", 0, 0},
    {"timeout", 0, OPTION_DURATION, &given.timeout_ms, "15s", "TIME",
     "timeout for a sink's response", 10, 600000},
    {"in-flight", 0, OPTION_U64, &given.in_flight_max, "32", "N",
     "maximum number of events in flight to one sink; they belong to different orders", 1, 1024},
    {"retries", 0, OPTION_TEXT, &given.retries, "5s,5m,30m,2h,5h,10h,14h,20h,24h", "TIMES",
     "delays between attempts to deliver an event that a sink refused", 0, 0},
    {"undelivered-max", 0, OPTION_U64, &given.undelivered_max, "10000", "N",
     "maximum number of refused and waiting events per sink; above it, the sink gets no new events",
     1, 1000000},
    {"log-level", 0, OPTION_TEXT, &given.log_level, "info", "LEVEL",
     "minimum level of log messages: error, warn, info or debug", 0, 0, true},
    {"log-format", 0, OPTION_TEXT, &given.log_format, "text", "FORMAT",
     "format of log messages: text or json", 0, 0},
    FAILPOINT_OPTIONS};

static const struct options options = {
    .program = "holdfast-relay",
    .summary = "delivers events from the outbox to webhooks and NATS JetStream",
    .examples =
        "  holdfast-relay --postgres-url postgresql://relay@db1/shop\n"
        "  holdfastctl webhook add points https://points.example/events --type order.paid\n",
    .table = table,
    .count = ARRAY_COUNT(table),
    .checkable = true,
    .format_newest = FORMAT_NEWEST,
};

/* Each returns NULL, or what is wrong. */
static const char *read_postgres(char buffer[static POSTGRES_URL_SIZE], const char **url)
{
    *url = given.postgres_url;
    switch (options_choose(&options, &given.postgres_url, &given.postgres_url_file)) {
    case 0:
        return "--postgres-url or --postgres-url-file is required";
    case 1:
        return NULL;
    case 2:
        *url = buffer;
        if (file_read_line(given.postgres_url_file, buffer, POSTGRES_URL_SIZE) != 0) {
            return "--postgres-url-file cannot be read";
        }
        secret_file_warn(given.postgres_url_file,
                         connect_url_has_password(buffer) ? SECRET_FILE : TRUST_FILE);
        return NULL;
    default:
        return "--postgres-url and --postgres-url-file cannot be used together";
    }
}

static const char *read_retries(struct ladder *l)
{
    static char copy[512];
    char *rest = copy;
    if (!str_copy(copy, sizeof copy, str_from(given.retries))) {
        return "--retries is too long";
    }
    for (char *item; (item = strsep(&rest, ",")) != NULL;) {
        item += strspn(item, " ");
        item[strcspn(item, " ")] = '\0';
        if (l->count == LADDER_STEPS_MAX ||
            !option_parse_duration(item, &l->pauses_ms[l->count++])) {
            return "--retries must be up to 32 durations separated by commas, such as 5s,5m,2h";
        }
    }
    return NULL;
}

static void second_signal(int number)
{
    _exit(128 + number);
}

/* SIGHUP: the log level is read again. Secrets of sinks are in the database. */
static void reload(int argc, char **argv, const char *postgres_url)
{
    enum log_level level;
    char buffer[POSTGRES_URL_SIZE];
    const char *url;
    if (options_reload(&options, argc, argv) != OPTIONS_OK || read_postgres(buffer, &url) != NULL ||
        log_parse_level(given.log_level, &level) != 0) {
        log_error("not reloaded: the new options are invalid; the previous ones stay in effect");
        return;
    }
    if (strcmp(url, postgres_url) != 0) {
        log_warn("the PostgreSQL URL has changed: restart to apply it");
    }
    log_set_level(level);
    log_info("reloaded");
}

/* Ticks until a signal to end comes; from then on the next one ends the process. */
static void run(struct relay *r, const sigset_t *signals, int argc, char **argv,
                const char *postgres_url)
{
    const struct timespec tick = {.tv_sec = RELAY_TICK_MS / 1000,
                                  .tv_nsec = RELAY_TICK_MS % 1000 * 1000000L};
    int number;
    do {
        relay_tick(r);
        number = sigtimedwait(signals, NULL, &tick);
        if (number == SIGHUP) {
            reload(argc, argv, postgres_url);
        }
    } while (number < 0 || number == SIGHUP);
    log_info("stopping signal=%d", number);
    signal(SIGTERM, second_signal);
    signal(SIGINT, second_signal);
    signal(SIGHUP, SIG_IGN);
    pthread_sigmask(SIG_UNBLOCK, signals, NULL);
}

int main(int argc, char **argv)
{
    static char postgres_url[POSTGRES_URL_SIZE];
    int operands;
    enum log_level level;
    host_paths_export_ca_file();
    log_start_service();
    switch (options_parse(&options, argc, argv, &operands)) {
    case OPTIONS_HELP:
        return 0;
    case OPTIONS_INVALID:
        return 2;
    case OPTIONS_OK:
        break;
    }
    if (!options_start_log(&options, &given.log_format)) {
        return 2;
    }
    int ended = FAILPOINT_START();
    if (ended >= 0) {
        return ended;
    }
    struct courier_config config = {.source = given.source,
                                    .ca_file = given.ca_file,
                                    .timeout_ms = given.timeout_ms,
                                    .in_flight_max = (uint32_t)given.in_flight_max,
                                    .undelivered_max = given.undelivered_max};
    const char *wrong = operands != argc ? "unexpected argument: this program takes only options"
                                         : read_postgres(postgres_url, &config.postgres_url);
    char why[CONNECT_ERROR_SIZE];
    if (wrong == NULL && !connect_url_is_good(config.postgres_url, why)) {
        wrong = why;
    }
    if (wrong == NULL && option_is_on_command_line(&options, &given.postgres_url) &&
        !connect_url_fits_command_line(given.postgres_url, "--postgres-url", why)) {
        wrong = why;
    }
    wrong = wrong == NULL ? read_retries(&config.ladder) : wrong;
    secret_file_warn(given.ca_file, TRUST_FILE);
    if (wrong != NULL) {
        log_print(LOG_LEVEL_ERROR, "holdfast-relay: %s; see holdfast-relay --help\n", wrong);
        return 2;
    }
    if (log_parse_level(given.log_level, &level) != 0) {
        option_refuse(&options, &given.log_level, given.log_level,
                      "must be error, warn, info or debug");
        return 2;
    }
    if (options_check_only()) {
        options_print_values(&options);
        return 0;
    }
    signal(SIGHUP, SIG_IGN); /* until there is something to reload */
    if (!connect_check_tls(&(struct postgres_server){.url = config.postgres_url}, 1, why)) {
        log_print(LOG_LEVEL_ERROR, "holdfast-relay: not started: %s\n", why);
        return 2;
    }

    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals, NULL); /* for all threads: only run() takes them */
    signal(SIGPIPE, SIG_IGN);
    file_raise_limit(); /* a connection is one, and each sink has several */
    log_init("holdfast-relay", level);
    CHECK(sodium_init() >= 0);
    CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    struct relay *r = relay_create(&config);
    struct status_http *s = status_open(given.listen, r);
    if (s != NULL) {
        run(r, &signals, argc, argv, config.postgres_url);
        status_http_close(s, NULL, NULL);
    }
    relay_destroy(r);
    curl_global_cleanup();
    log_info("ended");
    return s != NULL ? 0 : 1;
}
