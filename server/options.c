#include "server/options.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/config/secret_file.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/log.h"
#include "base/str.h"
#include "proto/format.h"
#include "proto/limits.h"
#include "storage/postgres/connection/connect.h"

/* What the table fills: some options as they are, others are checked and read afterwards. */
static struct {
    struct node_options o;
    uint64_t shards;
    const char *cluster_id, *key_file, *root_key_file, *listen_raft, *listen_node, *listen_http,
        *postgres_url, *postgres_url_file, *postgres_servers_file, *log_level, *log_format;
    struct option_list members;
    uint64_t skus, sales, users, eligibilities, orders, idempotency, leases, events, expiries,
        retention;
    bool no_sync;
} raw;

#define U32 1, UINT32_MAX
/* Limits that a cluster can begin with: COMMAND_INIT takes no others. */
#define RECORDS_MAX       LIMIT_VALUE_MAX
#define SALES_RECORDS_MAX (1u << 25)
#define POSTGRES_URL_SIZE 4096

static char postgres_url[POSTGRES_URL_SIZE];

static const struct option table[] = {
    {"id", 0, OPTION_MEMBER, &raw.o.id, NULL, "N",
     "ID of this node; it must never change. A pod's name such as hf-0 means its ordinal plus 1", 1,
     UINT32_MAX},
    {"data-dir", 0, OPTION_TEXT, &raw.o.data_dir, NULL, "DIR",
     "directory for the log and the checkpoint; created if it does not exist", 0, 0},
    {"cluster-id", 0, OPTION_TEXT, &raw.cluster_id, NULL, "UUID",
     "ID of the cluster; must be the same on every node", 0, 0},
    {"cluster-key-file", 0, OPTION_TEXT, &raw.key_file, NULL, "FILE",
     "file with the shared cluster key (64 hex digits, mode 0600); without it, the node accepts "
     "only encrypted connections",
     0, 0, true},
    {"root-key-file", 0, OPTION_TEXT, &raw.root_key_file, NULL, "FILE",
     "file with the root key (64 hex digits, mode 0600), which encrypts connections and from which "
     "credentials are derived; keep it on nodes only",
     0, 0, true},
    {"member", 0, OPTION_LIST, &raw.members, NULL, "ID=RAFT/NODE",
     "a cluster member, such as 1=10.0.0.1:7001/10.0.0.1:7101; repeatable. For a new cluster, list "
     "all members; for a node that joins later, list itself and the members that you know",
     0, 0},
    {"listen-raft", 0, OPTION_TEXT, &raw.listen_raft, NULL, "ADDR",
     "address on which to listen for other nodes (default: from this node's --member)", 0, 0},
    {"listen-node", 0, OPTION_TEXT, &raw.listen_node, NULL, "ADDR",
     "address on which to listen for gateways and holdfastctl (default: from this node's --member)",
     0, 0},
    {"listen-http", 0, OPTION_TEXT, &raw.listen_http, NULL, "ADDR",
     "address that serves /metrics, /livez, /readyz and /version, or off "
     "(default: " NODE_HTTP_DEFAULT ", if that port is free)",
     0, 0},
    {"postgres-url", 0, OPTION_TEXT, &raw.postgres_url, NULL, "URL",
     "URL of the database for orders and the outbox, without a password", 0, 0},
    {"postgres-url-file", 0, OPTION_TEXT, &raw.postgres_url_file, NULL, "FILE",
     "file that contains the database URL; use it if the URL has a password", 0, 0},
    {"postgres-servers-file", 0, OPTION_TEXT, &raw.postgres_servers_file, NULL, "FILE",
     "file that lists additional PostgreSQL servers for shards, one NAME URL per line", 0, 0},
    /* node_options_warn_limits says what comes of a change, so these count as reloaded.
     * tools/docs/options_page.py recognizes them by the end of their help text. */
    {"shards", 0, OPTION_U64, &raw.shards, "64", "N",
     "number of logical shards for orders; fixed when the cluster is created", 1, SHARDS_MAX, true},
    {"skus-max", 0, OPTION_U64, &raw.skus, "100000", "N",
     "maximum number of SKUs ever created; to raise it, restart every node", U32, true},
    {"sales-max", 0, OPTION_U64, &raw.sales, "10000", "N",
     "maximum number of sales; to raise it, restart every node", U32, true},
    {"users-max", 0, OPTION_U64, &raw.users, "4000000", "N",
     "maximum number of users with an eligibility, an order, a strike or a denylist entry; to "
     "raise it, restart every node",
     U32, true},
    {"eligibilities-max", 0, OPTION_U64, &raw.eligibilities, "8000000", "N",
     "maximum number of eligibilities; to raise it, restart every node", U32, true},
    {"orders-max", 0, OPTION_U64, &raw.orders, "4000000", "N",
     "maximum number of orders in memory; to raise it, restart every node", U32, true},
    {"idempotency-max", 0, OPTION_U64, &raw.idempotency, "8000000", "N",
     "maximum number of stored idempotency keys; to raise it, restart every node", U32, true},
    {"leases-max", 0, OPTION_U64, &raw.leases, "100000", "N",
     "maximum number of leases; to raise it, restart every node", U32, true},
    {"events-max", 0, OPTION_U64, &raw.events, "1000000", "N",
     "maximum number of events not yet written to PostgreSQL; to raise it, restart every node", U32,
     true},
    {"expiries-per-batch", 0, OPTION_U64, &raw.expiries, "1000", "N",
     "maximum number of reservations and other records that expire in one batch; fixed when the "
     "cluster is created",
     1, 100000, true},
    {"idempotency-retention", 0, OPTION_DURATION, &raw.retention, "24h", "TIME",
     "how long an idempotency key is stored; fixed when the cluster is created", 1000,
     DURATION_MS_MAX, true},
    {"election-timeout", 0, OPTION_DURATION, &raw.o.election_timeout_ms, "500ms", "TIME",
     "how long a node waits without hearing from the leader before it starts an election", 50,
     60000},
    {"segment-size", 0, OPTION_SIZE, &raw.o.segment_size, "64MiB", "SIZE", "size of each log file",
     1 << 20, 1ull << 30},
    {"log-write-deadline", 0, OPTION_DURATION, &raw.o.log_write_deadline_ms, "10s", "TIME",
     "stop the node if a write to the log takes this long; a leader transfers leadership earlier",
     200, 3600000},
    {"low-space", 0, OPTION_SIZE, &raw.o.low_space, "1GiB", "SIZE",
     "refuse new orders when free disk space falls below this size; 0 disables the check", 0,
     1ull << 50},
    {"trailing-entries", 0, OPTION_U64, &raw.o.trailing_entries, "8192", "N",
     "number of log entries to keep after a checkpoint; at least 512 are kept", 1, 100000000},
    {"checkpoint-entries", 0, OPTION_U64, &raw.o.checkpoint_entries, "50000", "N",
     "maximum number of log entries between checkpoints", 16, 100000000},
    {"checkpoint-size", 0, OPTION_SIZE, &raw.o.checkpoint_size, "256MiB", "SIZE",
     "maximum total size of the batches between checkpoints", 1 << 20, 1ull << 40},
    {"checkpoint-interval", 0, OPTION_DURATION, &raw.o.checkpoint_interval_ms, "60s", "TIME",
     "time between checkpoints; the nodes take turns", 100, 86400000},
    {"catch-up-rate", 0, OPTION_SIZE, &raw.o.catch_up_rate, "64MiB", "SIZE",
     "maximum bytes per second for sending checkpoints to other nodes and to tools; 0 means "
     "unlimited",
     0, 1ull << 40},
    {"catch-up-log-size", 0, OPTION_SIZE, &raw.o.catch_up_log_size, "512MiB", "SIZE",
     "maximum size of the log that is kept, on disk and in memory, for a node or a backup "
     "that is catching up",
     1 << 20, 1ull << 40},
    {"new-cluster", 0, OPTION_FLAG, &raw.o.new_cluster, NULL, NULL,
     "create a cluster as soon as all members are connected and none has data; see also "
     "holdfastctl cluster init",
     0, 0},
    {"unsafe-no-sync", 0, OPTION_FLAG, &raw.no_sync, NULL, NULL,
     "do not sync the log to disk; for benchmarks only, because acknowledged orders can be lost", 0,
     0},
    {"log-level", 0, OPTION_TEXT, &raw.log_level, "info", "LEVEL",
     "minimum level of log messages: error, warn, info or debug", 0, 0, true},
    {"log-format", 0, OPTION_TEXT, &raw.log_format, "text", "FORMAT",
     "format of log messages: text or json", 0, 0},
    FAILPOINT_OPTIONS};

static const struct options options = {
    .program = "holdfastd",
    .summary = "a node of a holdfast cluster",
    .examples =
        "  holdfastd --id 1 --data-dir /var/lib/holdfast --cluster-id 6f1c… \\\n"
        "    --root-key-file /etc/holdfast/root.key \\\n"
        "    --member 1=10.0.0.1:7001/10.0.0.1:7101 --member 2=10.0.0.2:7001/10.0.0.2:7101 \\\n"
        "    --member 3=10.0.0.3:7001/10.0.0.3:7101\n"
        "  A node with an empty data directory waits until you run: holdfastctl cluster init\n",
    .table = table,
    .count = ARRAY_COUNT(table),
    .checkable = true,
    .format_newest = FORMAT_NEWEST,
};

static enum options_result invalid(const char *what, const char *value)
{
    log_print(LOG_LEVEL_ERROR, "holdfastd: %s%s%s%s\ntry: holdfastd --help\n", what,
              value != NULL ? " '" : "", value != NULL ? value : "", value != NULL ? "'" : "");
    return OPTIONS_INVALID;
}

static enum options_result refuse(const void *option, const char *value, const char *why)
{
    option_refuse(&options, option, value, why);
    return OPTIONS_INVALID;
}

bool node_member_parse(const char *text, struct node_member *m)
{
    char *end, joined[REPLICA_ADDRESS_SIZE];
    const char *slash = strchr(text, '/');
    m->id = strtoull(text, &end, 10);
    if (m->id == 0 || m->id > UINT32_MAX || *end != '=' || slash == NULL || slash < end) {
        return false;
    }
    struct str raft = {end + 1, (uint32_t)(slash - end - 1)};
    return str_copy(m->raft_address, sizeof m->raft_address, raft) &&
           str_copy(m->node_address, sizeof m->node_address, str_from(slash + 1)) &&
           replica_address_join(m->raft_address, m->node_address, joined);
}

const struct node_member *node_options_member(const struct node_options *o, uint64_t id)
{
    for (size_t i = 0; i < o->members_count; i++) {
        if (o->members[i].id == id) {
            return &o->members[i];
        }
    }
    return NULL;
}

static bool is_listed(const struct node_options *o, const struct node_member *m)
{
    const struct node_member *listed = node_options_member(o, m->id);
    return listed != NULL && strcmp(listed->raft_address, m->raft_address) == 0 &&
           strcmp(listed->node_address, m->node_address) == 0;
}

/* An entry may be repeated, because a script may append members that setup has added already. */
static enum options_result read_members(struct node_options *o)
{
    for (size_t i = 0; i < raw.members.count; i++) {
        struct node_member m;
        if (!node_member_parse(raw.members.items[i], &m)) {
            return refuse(&raw.members, raw.members.items[i],
                          "must be ID=RAFT_HOST:PORT/NODE_HOST:PORT, both addresses together in at "
                          "most 99 bytes");
        }
        if (is_listed(o, &m)) {
            continue;
        }
        if (o->members_count == REPLICA_MEMBERS_MAX) {
            return invalid("too many members; at most 9", NULL);
        }
        if (node_options_member(o, m.id) != NULL) {
            return refuse(&raw.members, raw.members.items[i], "has the id of another member");
        }
        for (size_t j = 0; j < o->members_count; j++) {
            if (strcmp(o->members[j].raft_address, m.raft_address) == 0 ||
                strcmp(o->members[j].node_address, m.node_address) == 0) {
                return refuse(&raw.members, raw.members.items[i],
                              "has an address of another member");
            }
        }
        o->members[o->members_count++] = m;
    }
    return OPTIONS_OK;
}

/* Where to listen: as given, else where the others reach this node. A name of our own often means
 * 127.0.1.1 to this host, so that with one all interfaces are listened at. */
static enum options_result read_listener(const char *given, const char *own,
                                         char host[static ADDRESS_HOST_SIZE], uint16_t *port)
{
    char why[256];
    if (given == NULL && address_parse(own, host, port) == 0 && !address_is_numeric(host)) {
        (void)str_copy(host, ADDRESS_HOST_SIZE, str_from(address_any()));
        return OPTIONS_OK;
    }
    if (address_resolve(given != NULL ? given : own, host, port, why, sizeof why) != 0) {
        return invalid(why, NULL);
    }
    return OPTIONS_OK;
}

static enum options_result read_http(struct node_options *o)
{
    const char *given = raw.listen_http;
    o->http_wanted = given != NULL;
    return given != NULL && strcmp(given, "off") == 0
               ? OPTIONS_OK
               : read_listener(given != NULL ? given : NODE_HTTP_DEFAULT, NULL, o->http_host,
                               &o->http_port);
}

static enum options_result read_listeners(struct node_options *o)
{
    const struct node_member *self = node_options_member(o, o->id);
    if (self == NULL && (raw.listen_raft == NULL || raw.listen_node == NULL)) {
        return invalid("no --member for this node's own id; give it, or --listen-raft and "
                       "--listen-node for a node that will be added later",
                       NULL);
    }
    enum options_result result = read_listener(
        raw.listen_raft, self != NULL ? self->raft_address : NULL, o->raft_host, &o->raft_port);
    return result != OPTIONS_OK
               ? result
               : read_listener(raw.listen_node, self != NULL ? self->node_address : NULL,
                               o->node_host, &o->node_port);
}

/* Returns the URL: in the buffer when it comes from a file, NULL when none is given. */
static enum options_result read_postgres_url(char buffer[static POSTGRES_URL_SIZE],
                                             const char **url)
{
    *url = NULL;
    switch (options_choose(&options, &raw.postgres_url, &raw.postgres_url_file)) {
    case 0:
        return OPTIONS_OK;
    case 1:
        *url = raw.postgres_url;
        return OPTIONS_OK;
    case 2:
        *url = buffer;
        if (file_read_line(raw.postgres_url_file, buffer, POSTGRES_URL_SIZE) != 0) {
            return invalid("cannot read", raw.postgres_url_file);
        }
        secret_file_warn(raw.postgres_url_file,
                         connect_url_has_password(buffer) ? SECRET_FILE : TRUST_FILE);
        return OPTIONS_OK;
    default:
        return OPTIONS_INVALID;
    }
}

static enum options_result read_postgres(struct node_options *o)
{
    const char *url;
    char error[CONNECT_ERROR_SIZE];
    if (option_is_on_command_line(&options, &raw.postgres_url) &&
        !connect_url_fits_command_line(raw.postgres_url, "--postgres-url", error)) {
        return invalid(error, NULL);
    }
    if (read_postgres_url(postgres_url, &url) != OPTIONS_OK) {
        return OPTIONS_INVALID;
    }
    return servers_read(&o->postgres, url, raw.postgres_servers_file, error, sizeof error) == 0
               ? OPTIONS_OK
               : invalid(error, NULL);
}

/* ---- limits of the cluster ---- */

static const struct {
    const uint64_t *given;
    enum engine_limit limit; /* LIMIT_NONE: none of the capacities */
} limits[] = {
    {&raw.skus, LIMIT_SKUS},      {&raw.sales, LIMIT_SALES},
    {&raw.users, LIMIT_USERS},    {&raw.eligibilities, LIMIT_ELIGIBILITIES},
    {&raw.orders, LIMIT_ORDERS},  {&raw.idempotency, LIMIT_IDEMPOTENCY},
    {&raw.leases, LIMIT_LEASES},  {&raw.events, LIMIT_EVENTS},
    {&raw.shards, LIMIT_NONE},    {&raw.expiries, LIMIT_NONE},
    {&raw.retention, LIMIT_NONE},
};

static uint64_t most_of(enum engine_limit limit)
{
    return limit == LIMIT_SALES ? SALES_RECORDS_MAX : RECORDS_MAX;
}

enum options_result node_options_check_limits(void)
{
    for (size_t i = 0; i < ARRAY_COUNT(limits) && limits[i].limit != LIMIT_NONE; i++) {
        uint64_t max = most_of(limits[i].limit);
        if (*limits[i].given > max) {
            char given[OPTION_NUMBER_SIZE], why[64];
            option_format_number(OPTION_U64, *limits[i].given, given);
            snprintf(why, sizeof why, "is out of range: at most %" PRIu64, max);
            return refuse(limits[i].given, given, why);
        }
    }
    return OPTIONS_OK;
}

/* Defaults raise nothing: whoever began a cluster with small limits may have left them out since. */
static void read_limits(struct node_options *o)
{
    for (size_t i = 0; i < ARRAY_COUNT(limits) && limits[i].limit != LIMIT_NONE; i++) {
        command_limits_set(&o->limits, limits[i].limit, (uint32_t)*limits[i].given);
        if (option_is_given(&options, limits[i].given) &&
            *limits[i].given <= most_of(limits[i].limit)) {
            command_limits_set(&o->room, limits[i].limit, (uint32_t)*limits[i].given);
        }
    }
}

static int read_keys(struct link_keys *keys, uint64_t id)
{
    memset(keys, 0, sizeof *keys);
    return (raw.key_file == NULL || link_read_key(raw.key_file, keys->shared) == 0) &&
                   (raw.root_key_file == NULL || link_read_root(keys, raw.root_key_file, id) == 0)
               ? 0
               : -1;
}

enum options_result node_options_parse(struct node_options *o, int argc, char **argv)
{
    int operands;
    struct stat st;
    enum options_result result = options_parse(&options, argc, argv, &operands);
    *o = raw.o;
    if (result != OPTIONS_OK) {
        return result;
    }
    if (!options_start_log(&options, &raw.log_format)) {
        return OPTIONS_INVALID;
    }
    int ended = FAILPOINT_START();
    if (ended >= 0) {
        return ended == 0 ? OPTIONS_HELP : OPTIONS_INVALID;
    }
    if (operands < argc) {
        return invalid("unexpected argument", argv[operands]);
    }
    if (o->id == 0 || o->data_dir == NULL || raw.cluster_id == NULL ||
        (raw.key_file == NULL && raw.root_key_file == NULL)) {
        return invalid("--id, --data-dir, --cluster-id, and --cluster-key-file or --root-key-file "
                       "are required",
                       NULL);
    }
    if (stat(o->data_dir, &st) == 0 && !S_ISDIR(st.st_mode)) {
        return refuse(&raw.o.data_dir, o->data_dir, "is not a directory");
    }
    if (cluster_id_parse(raw.cluster_id, o->cluster_id) < 0) {
        return refuse(&raw.cluster_id, raw.cluster_id,
                      "must be a UUID; for a new one: cat /proc/sys/kernel/random/uuid");
    }
    if (log_parse_level(raw.log_level, &o->log_level) < 0) {
        return refuse(&raw.log_level, raw.log_level, "must be error, warn, info or debug");
    }
    if (read_keys(&o->keys, o->id) < 0) {
        return OPTIONS_INVALID; /* it said why */
    }
    if (read_members(o) != OPTIONS_OK || read_listeners(o) != OPTIONS_OK ||
        read_http(o) != OPTIONS_OK || read_postgres(o) != OPTIONS_OK) {
        return OPTIONS_INVALID;
    }
    o->key_file = raw.root_key_file != NULL ? raw.root_key_file : raw.key_file;
    o->shards = (uint32_t)raw.shards;
    o->limits.expiries_per_batch_max = (uint32_t)raw.expiries;
    o->limits.idempotency_retention_ms = raw.retention;
    read_limits(o);
    o->log_sync = !raw.no_sync;
    if (options_check_only()) {
        if (node_options_check_limits() != OPTIONS_OK) {
            return OPTIONS_INVALID;
        }
        options_print_values(&options);
        return OPTIONS_HELP;
    }
    return OPTIONS_OK;
}

static bool servers_differ(const struct postgres_servers *a, const struct postgres_servers *b)
{
    bool differ = a->count != b->count;
    for (size_t i = 0; !differ && i < a->count; i++) {
        differ = strcmp(a->items[i].name, b->items[i].name) != 0 ||
                 strcmp(a->items[i].url, b->items[i].url) != 0;
    }
    return differ;
}

/* Returns false after saying what is wrong. The files may say something else than when the node started. */
static bool look_at_servers(const struct node_options *o)
{
    char buffer[POSTGRES_URL_SIZE], error[512];
    const char *url;
    struct postgres_servers now;
    if (read_postgres_url(buffer, &url) != OPTIONS_OK) {
        return false;
    }
    if (servers_read(&now, url, raw.postgres_servers_file, error, sizeof error) != 0) {
        return invalid(error, NULL) == OPTIONS_OK;
    }
    if (servers_differ(&now, &o->postgres)) {
        log_warn("the PostgreSQL servers have changed: restart to apply it");
    }
    servers_close(&now);
    return true;
}

int node_options_reload(struct node_options *o, int argc, char **argv)
{
    struct link_keys keys;
    enum log_level level;
    if (options_reload(&options, argc, argv) != OPTIONS_OK || !look_at_servers(o) ||
        log_parse_level(raw.log_level, &level) < 0 || read_keys(&keys, o->id) < 0) {
        log_error("not reloaded: the previous options stay in effect");
        return -1;
    }
    o->log_level = level;
    o->keys = keys;
    sodium_memzero(&keys, sizeof keys);
    return 0;
}

static uint64_t in_force(size_t i, const struct command_limits *cluster, uint32_t shards)
{
    return limits[i].given == &raw.shards      ? shards
           : limits[i].given == &raw.expiries  ? cluster->expiries_per_batch_max
           : limits[i].given == &raw.retention ? cluster->idempotency_retention_ms
                                               : command_limits_get(cluster, limits[i].limit);
}

/* What comes of an option that is not what the cluster has: one sentence, which is true when the node
 * starts and when the option is reloaded. */
static void warn_limit(size_t i, uint64_t now)
{
    char origin[OPTION_ORIGIN_SIZE], given[OPTION_NUMBER_SIZE], has[OPTION_NUMBER_SIZE];
    const struct option *option = options.table;
    while (option->value != limits[i].given) {
        option++;
    }
    option_describe_origin(&options, option->value, origin);
    option_format_number(option->type, *limits[i].given, given);
    option_format_number(option->type, now, has);
    if (limits[i].limit == LIMIT_NONE) {
        log_warn("%s: %s = %s has no effect: this cluster was created with %s, which cannot be "
                 "changed (docs/operations/sizing.md)",
                 origin, option->name, given, has);
    } else if (*limits[i].given > most_of(limits[i].limit)) {
        log_warn("%s: %s = %s has no effect: the maximum is %" PRIu64, origin, option->name, given,
                 most_of(limits[i].limit));
    } else if (*limits[i].given < now) {
        log_warn("%s: %s = %s has no effect: this cluster has %s, and limits are never lowered",
                 origin, option->name, given, has);
    } else {
        log_info("%s: %s = %s takes effect once every node is restarted with it; until then this "
                 "cluster has %s",
                 origin, option->name, given, has);
    }
}

void node_options_warn_limits(const struct command_limits *cluster, uint32_t shards)
{
    static uint64_t told[ARRAY_COUNT(limits)]; /* values: each is told once */
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        uint64_t given = *limits[i].given, now = in_force(i, cluster, shards);
        if (given != now && given != told[i] && option_is_given(&options, limits[i].given)) {
            warn_limit(i, now);
        }
        told[i] = given;
    }
}
