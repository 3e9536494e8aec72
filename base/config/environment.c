#include "base/config/environment.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/str.h"

#define PREFIX       "HOLDFAST_"
#define NAME_SIZE    128
#define COMPARED_MAX 40 /* bytes: the most that str_distance takes */

/* Of all programs, the demo and the tests, because they share shells and environment files. tests/tidy/variables.py
 * keeps the list complete. */
/* clang-format off */
static const char *const known[] = {
    "ACCESS_LOG", "ACCESS_LOG_FORMAT", "ACCESS_LOG_FULL", "ACME_DIR", "ADMIN_KEY_FILE",
    "ADMIN_URL", "ALLOW_ORIGIN", "ALLOW_ORIGIN_ADMIN", "ALL_ROUNDS", "API_KEYS_FILE",
    "API_KEY_FILE", "ASK_ME",
    "BACKEND_KEY_FILE", "BODY_TIMEOUT", "BUFFERS_MAX", "BUILD", "BUYERS",
    "CANCEL", "CATCH_UP_LOG_SIZE", "CATCH_UP_RATE", "CA_FILE", "CHAOS_HOME", "CHAOS_STAND",
    "CHECKOUT_POSTGRES_URL",
    "CHECKOUT_SECRET_FILE", "CHECKOUT_URL", "CHECKPOINT_ENTRIES", "CHECKPOINT_INTERVAL",
    "CHECKPOINT_SIZE", "CLIENT_ADDRESS", "CLUSTER_ID", "CLUSTER_KEY_FILE", "COMPLETE", "CONFIG",
    "CONNECTIONS", "CONNECTIONS_MAX", "CONTEXT", "CTL", "CYCLES",
    "DATA_DIR", "DEMO", "DEMO_DIR", "DRAIN_DELAY", "DRAIN_TIMEOUT", "DURATION",
    "EARLY", "ELECTION_TIMEOUT", "ELIGIBILITIES", "ELIGIBILITIES_MAX", "ENDPOINTS", "ENTERING",
    "EVENTS", "EVENTS_MAX", "EXPIRIES_PER_BATCH",
    "FAILPOINTS", "FAILPOINT_SOCKET", "FORWARD",
    "GATEWAYS",
    "HEAD_TIMEOUT", "HSTS", "HTTP2",
    "ID", "IDEMPOTENCY_MAX", "IDEMPOTENCY_RETENTION", "IDLE_TIMEOUT", "INITDB", "IN_FLIGHT",
    "JSON",
    "KEEP", "KILL_LEADER",
    "LAPSE", "LEAD", "LEASES_MAX", "LIMIT", "LISTEN", "LISTEN_ADMIN", "LISTEN_HTTP",
    "LISTEN_MONITORING", "LISTEN_NODE", "LISTEN_RAFT", "LISTEN_REDIRECT", "LOG_FORMAT", "LOG_LEVEL",
    "LOG_WRITE_DEADLINE", "LOW_SPACE",
    "MEMBER",
    "NAME", "NEW_CLUSTER", "NODES", "NO_CHECK", "NO_SETUP",
    "ORDERS_MAX", "OUTPUT",
    "PATIENCE", "PAUSE", "PAYERS", "PAYMENT_SECRET_FILE", "PAYMENT_TIMEOUT", "PEOPLE",
    "PICTURE_HOSTS", "PIPELINE_MAX", "POSTGRES_SERVERS_FILE", "POSTGRES_URL", "POSTGRES_URL_FILE",
    "PROXY_PROTOCOL", "PUBLISHED",
    "QUANTITY", "QUEUE_MAX", "QUIET",
    "RATE", "REGISTERING", "REQUESTS_MAX", "RESTART_COMMAND", "RETRIES", "REUSE_PORT",
    "ROOT_KEY_FILE", "RUSH",
    "SALES_MAX", "SANDBOX", "SEED", "SEGMENT_SIZE", "SHARDS", "SHOP_URL", "SHOP_WEBHOOK_SECRET_FILE",
    "SIGN_IN_URL", "SKUS", "SKUS_MAX", "SOURCE", "STATE", "STOCK",
    "TIMEOUT", "TIME_ZONE", "TLS_CERT_FILE", "TLS_KEY_FILE", "TRACE_FILE", "TRACE_ONE_IN",
    "TRAILING_ENTRIES", "TRUSTED_PROXIES", "TWICE",
    "UNDELIVERED_MAX", "UNITS", "UNSAFE_NO_SYNC", "URL", "USERS", "USERS_MAX",
    "USER_TOKEN_AUDIENCE", "USER_TOKEN_ISSUER", "USER_TOKEN_JWKS_FILE", "USER_TOKEN_LEEWAY",
    "USER_TOKEN_PUBLIC_KEY_FILE", "USER_TOKEN_SECRET_FILE",
    "WAIT", "WAIT_MAX", "WARMUP", "WINDOW_FRAMES", "WITHIN", "WORDS_DIR", "WORKERS",
    "WRITE_TIMEOUT",
};
/* clang-format on */

/* Kubernetes gives each pod such variables for every service of its namespace, as holdfast-gateway. */
static bool is_service_link(const char *name, const char *value)
{
    static const char *const patterns[] = {"*_SERVICE_HOST",     "*_SERVICE_PORT",
                                           "*_SERVICE_PORT_*",   "*_PORT_[0-9]*_TCP*",
                                           "*_PORT_[0-9]*_UDP*", "*_PORT_[0-9]*_SCTP*"};
    for (size_t i = 0; i < ARRAY_COUNT(patterns); i++) {
        if (fnmatch(patterns[i], name, 0) == 0) {
            return true;
        }
    }
    return fnmatch("*_PORT", name, 0) == 0 && strstr(value, "://") != NULL;
}

static bool is_known(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
        if (strcmp(name, known[i]) == 0) {
            return true;
        }
    }
    return strncmp(name, "TEST_", strlen("TEST_")) == 0;
}

static const char *find_nearest(const char *name)
{
    char upper[COMPARED_MAX + 1] = "";
    for (size_t i = 0; i < COMPARED_MAX && name[i] != '\0'; i++) {
        upper[i] = (char)toupper((unsigned char)name[i]);
    }
    const char *nearest = known[0];
    size_t least = SIZE_MAX;
    for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
        size_t distance = str_distance(str_from(upper), str_from(known[i]));
        if (distance < least) {
            least = distance;
            nearest = known[i];
        }
    }
    return nearest;
}

bool environment_next_unknown(size_t *at, char warning[static ENVIRONMENT_WARNING_SIZE])
{
    while (environ != NULL && environ[*at] != NULL) {
        const char *entry = environ[(*at)++], *value = strchrnul(entry, '=');
        char name[NAME_SIZE];
        if (strncmp(entry, PREFIX, strlen(PREFIX)) != 0) {
            continue;
        }
        snprintf(name, sizeof name, "%.*s", (int)(value - entry), entry);
        if (is_known(name + strlen(PREFIX)) || is_service_link(name, value)) {
            continue;
        }
        for (char *c = name; *c != '\0'; c++) {
            *c = (char)(*c >= ' ' && *c <= '~' ? *c : '?');
        }
        snprintf(warning, ENVIRONMENT_WARNING_SIZE,
                 "the variable %s is unknown and has no effect; the nearest name is " PREFIX "%s",
                 name, find_nearest(name + strlen(PREFIX)));
        return true;
    }
    return false;
}
