/* webhook …: where events go. Sinks are rows (holdfast.sinks), so that every relay has the same;
 * secrets are made here, shown once, and never read back. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/config/secret_file.h"
#include "base/file.h"
#include "net/client/cluster_health.h"
#include "net/client/sink_health.h"
#include "net/link/address.h"
#include "net/webhook.h"
#include "relay/probe.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/servers.h"

#define HINT             "holdfastctl webhook list"
#define NAME_SIZE        63 /* as the table has it */
#define CREDENTIALS_SIZE 512

static bool is_webhook(const char *url)
{
    return strncmp(url, "http", 4) == 0;
}

/* Whether the name is one that the table takes. */
static bool is_name(const char *name)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return name[0] != '-' && len > 0 && len <= NAME_SIZE && name[len] == '\0';
}

/* HOST or HOST:PORT, [IPV6] in brackets. Returns NULL, or what is wrong with it. */
static const char *judge_host(const char *text, size_t len)
{
    char address[ADDRESS_HOST_SIZE + 16], host[ADDRESS_HOST_SIZE];
    uint16_t port;
    if (len >= ADDRESS_HOST_SIZE) {
        return "has a host name that is too long";
    }
    const char *colon = text[0] == '[' ? memchr(text, ']', len) : text;
    colon = colon != NULL ? memchr(colon, ':', len - (size_t)(colon - text)) : NULL;
    size_t host_len = colon != NULL ? (size_t)(colon - text) : len;
    snprintf(address, sizeof address, "%.*s:1", (int)host_len, text);
    if (address_parse(address, host, &port) != 0) {
        return "has an invalid host: use a name, an IPv4 address or [IPv6]";
    }
    snprintf(address, sizeof address, "%.*s", (int)len, text);
    if (colon != NULL && (address_parse(address, host, &port) != 0 || port == 0)) {
        return "has an invalid port: use 1 to 65535, or omit the colon";
    }
    return NULL;
}

/* What stands behind the scheme of a URL, up to its end or, of a broker, to the next server. */
static const char *judge_server(const char *host, size_t end, bool webhook)
{
    size_t len = strcspn(host, "/?#");
    len = len < end ? len : end;
    if (len == 0 || host[0] == ':') {
        return "has no host";
    }
    if (memchr(host, '@', len) != NULL) {
        return "must not contain a password, which every user on this machine could read: use "
               "--credentials-file";
    }
    if (!webhook && len < end && (end - len > 1 || host[len] != '/')) {
        return "must not have a path after the broker's address: the relay chooses the subjects";
    }
    return judge_host(host, len);
}

/* Returns NULL, or what is wrong with the URL. */
static const char *judge_url(const char *url)
{
    static const char *const schemes[] = {"http://", "https://", "nats://", "tls://"};
    const char *host = NULL;
    size_t scheme = 0;
    for (size_t i = 0; i < ARRAY_COUNT(schemes); i++) {
        size_t len = strlen(schemes[i]);
        host = strncmp(url, schemes[i], len) == 0 ? url + len : host;
        scheme = host == url + len ? len : scheme;
    }
    if (host == NULL) {
        return "must begin with http://, https://, nats:// or tls://";
    }
    for (const char *c = url; *c != '\0'; c++) {
        if (!isgraph((unsigned char)*c)) {
            return "must be printable ASCII without spaces";
        }
    }
    if (is_webhook(url)) {
        return judge_server(host, strlen(host), true);
    }
    for (;;) { /* NATS://A,B,NATS://C */
        size_t end = strcspn(host, ",");
        const char *wrong = judge_server(host, end, false);
        if (wrong != NULL || host[end] == '\0') {
            return wrong;
        }
        host += end + 1;
        if (strncmp(host, url, scheme) == 0) {
            host += scheme;
        } else if (strstr(host, "://") != NULL && strstr(host, "://") < host + strcspn(host, ",")) {
            return "must use the same scheme for all servers of the broker, or give a scheme only "
                   "for the first";
        }
    }
}

/* The URL with "user:password" or a token in front of each host, from the first line of a file. */
static enum ctl_exit append_url(struct ctl *ctl, struct text *t, const char *url)
{
    const char *path = ctl_text(ctl, "credentials-file");
    char credentials[CREDENTIALS_SIZE];
    if (path == NULL) {
        text_appendf(t, "%s", url);
        return CTL_OK;
    }
    if (file_read_line(path, credentials, sizeof credentials) != 0) {
        ctl_say("%s: %s", path, strerror(errno));
        ctl_hint("a file whose first line is user:password, or a token");
        return CTL_USAGE;
    }
    secret_file_warn(path, SECRET_FILE);
    bool webhook = is_webhook(url); /* a broker's further server can be called httpd */
    for (size_t len; *url != '\0'; url += len) {
        const char *scheme = strstr(url, "://");
        size_t end = webhook ? strlen(url) : strcspn(url, ",");
        const char *host = scheme != NULL && scheme < url + end ? scheme + 3 : url;
        text_append(t, url, (size_t)(host - url));
        for (const char *c = credentials; *c != '\0'; c++) {
            bool plain = isalnum((unsigned char)*c) || strchr("-._~:", *c) != NULL;
            text_appendf(t, plain ? "%c" : "%%%02X", (unsigned char)*c);
        }
        len = url[end] == ',' ? end + 1 : end;
        text_appendf(t, "@%.*s", (int)(url + len - host), host);
    }
    return CTL_OK;
}

static enum ctl_exit say_secret(const struct ctl *ctl)
{
    if (ctl->output.format == OUTPUT_TABLE) { /* a program knows what it asked for */
        ctl_say("copy the secret now: it is not shown again. The receiver needs it to verify "
                "signatures");
    }
    return CTL_OK;
}

/* The length of scheme, host and port. A webhook's path and query can hold a secret. */
static int origin_size(const char *url)
{
    const char *host = strstr(url, "://") + 3;
    return (int)(is_webhook(url) ? (size_t)(host - url) + strcspn(host, "/?#") : strlen(url));
}

static void warn_of_checkout_name(const char *name, const char *url)
{
    if (sink_has_checkout_path(url) && !sink_is_checkout(name, url)) {
        ctl_say("warning: if this is the checkout service, remove it and add it under the name "
                "'%s', or holdfast cannot tell staff that the service makes their refunds",
                SINK_CHECKOUT_NAME);
    }
}

enum ctl_exit webhooks_add(struct ctl *ctl)
{
    const char *name = ctl_text(ctl, "SINK"), *url = ctl_text(ctl, "URL");
    const char *wrong = judge_url(url);
    if (!is_name(name)) {
        return ctl_usage(ctl,
                         "the name '%s' must be 1 to 63 of the characters a-z 0-9 -, and not begin "
                         "with -",
                         name);
    }
    if (wrong != NULL) {
        return ctl_usage(ctl, "the URL '%s' %s", url, wrong);
    }
    struct text types = TEXT_INIT, whole = TEXT_INIT;
    enum ctl_exit rv = append_url(ctl, &whole, url);
    if (rv != CTL_OK) {
        return rv;
    }
    /* "order" stands for all that begins with it. */
    const struct ctl_value *given = ctl_value(ctl, "type");
    for (size_t i = 0; i < given->items_count; i++) {
        const char *type = given->items[i];
        text_appendf(&types, "%s%s%s", i == 0 ? "{" : ",", type,
                     strchr(type, '.') == NULL ? ".*" : "");
    }
    text_appendf(&types, given->items_count == 0 ? "{*}" : "}");
    char secret[WEBHOOK_SECRET_TEXT_SIZE] = "";
    if (is_webhook(url)) {
        webhook_secret_generate(secret);
    }
    struct text unknown =
        TEXT_INIT; /* the same command would make another secret, for one server only */
    text_appendf(
        &unknown,
        "holdfastctl webhook list; where the sink is missing, the same command with --server; then "
        "holdfastctl webhook rotate-secret %s --at-once, so that all servers use the same secret",
        name);
    const struct postgres_statement statement = {
        .sql = "SELECT $1::text AS name, $6::text AS url, $3::text[] AS types, $4::text AS secret"
               " FROM holdfast.add_sink($1, $2, $3, array_remove(ARRAY[$4], NULL), $5::boolean)",
        VALUES(name, text_cstring(&whole), text_cstring(&types), is_webhook(url) ? secret : NULL,
               ctl_given(ctl, "from-start") ? "true" : "false", url),
        .hint = HINT,
        .unknown_hint = is_webhook(url) ? text_cstring(&unknown) : NULL};
    rv = servers_command(ctl, &statement, "name=SINK, url, types=EVENTS, secret");
    text_close(&unknown);
    text_close(&types);
    text_close(&whole);
    (void)ctl_note(ctl, rv, AUDIT_WEBHOOK_ADD, name, "%.*s", origin_size(url), url);
    if (rv != CTL_OK || !is_webhook(url)) {
        return rv;
    }
    warn_of_checkout_name(name, url);
    return say_secret(ctl);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(json_string_value(json_object_get(*(json_t *const *)a, "name")),
                  json_string_value(json_object_get(*(json_t *const *)b, "name")));
}

static bool is_there(const json_t *rows, const char *sink, const char *server)
{
    const json_t *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        if (strcmp(json_string_value(json_object_get(row, "name")), sink) == 0 &&
            strcmp(json_string_value(json_object_get(row, "server")), server) == 0) {
            return true;
        }
    }
    return false;
}

/* Each server with events must have every sink, for they go nowhere else, and sign with the same secret. The first shard
 * that is moved to a server brings the sinks. */
static void judge_sink(const struct ctl_servers *s, const json_t *rows, const json_t *sink,
                       bool differs)
{
    const char *name = json_string_value(json_object_get(sink, "name")), *lacking = NULL;
    size_t missing = 0;
    for (size_t i = 0; i < s->known.count; i++) {
        const char *server = s->known.items[i].name;
        if (!is_there(rows, name, server) && servers_has_shards(s, i)) {
            lacking = missing++ == 0 ? server : lacking;
        }
    }
    if (missing > 0) {
        bool signs = is_webhook(json_string_value(json_object_get(sink, "url")));
        ctl_say("%zu of %zu PostgreSQL servers do not have the sink %s: their events are not "
                "delivered to it",
                missing, s->known.count, name);
        ctl_hint("holdfastctl webhook add %s URL --server %s%s%s%s", name, lacking,
                 signs ? ", then holdfastctl webhook rotate-secret " : "", signs ? name : "",
                 signs ? " --at-once, so that all servers use the same secret" : "");
    }
    if (differs) {
        ctl_say("the PostgreSQL servers have different secrets for %s: its receiver will reject "
                "the events from some of them",
                name);
        ctl_hint("holdfastctl webhook rotate-secret %s --at-once", name);
    }
}

/* One row a sink; takes the rows of all servers. */
static json_t *merge_sinks(const struct ctl_servers *s, json_t *rows)
{
    json_t *merged = json_array(), *first = NULL;
    bool differs = false;
    rows = output_sorted(rows, compare_names);
    for (size_t i = 0; i <= json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i); /* NULL behind the last */
        if (first != NULL && row != NULL && compare_names(&row, &first) == 0) {
            differs = differs || !json_equal(json_object_get(row, "newest_secret"),
                                             json_object_get(first, "newest_secret"));
            continue;
        }
        if (first != NULL) {
            judge_sink(s, rows, first, differs);
        }
        if (row != NULL) {
            json_array_append(merged, row);
        }
        first = row;
        differs = false;
    }
    json_decref(rows);
    json_t *record;
    size_t k;
    json_array_foreach(merged, k, record)
    {
        json_object_del(record, "server");
        json_object_del(record, "newest_secret");
    }
    return merged;
}

#define SINK_COLUMNS                                                                               \
    "name, CASE WHEN url LIKE 'http%' THEN regexp_replace(url, '//[^/@]*@', '//...@')"             \
    " ELSE regexp_replace(url, '([/,])[^/,@]*@', '\\1...@', 'g') END AS url, types, enabled, "     \
    "reason,"                                                                                      \
    " to_char(rotated_at AT TIME ZONE 'UTC', " POSTGRES_RFC3339 ") AS rotated_at,"                 \
    " to_char(created_at AT TIME ZONE 'UTC', " POSTGRES_RFC3339 ") AS created_at"

/* Says nothing if the role may not read the table. */
static void warn_if_suspect(const struct ctl_servers *s)
{
    for (size_t i = 0; i < s->known.count; i++) {
        if (s->connections[i] != NULL &&
            postgres_value(s->connections[i],
                           "SELECT FROM holdfast.cluster WHERE sinks_suspect_since IS NOT NULL",
                           NULL, NULL, 0) > 0) {
            ctl_say("warning: %s", CLUSTER_SINKS_SUSPECT);
            return;
        }
    }
}

enum ctl_exit webhooks_clear_warning(struct ctl *ctl)
{
    static const struct postgres_statement statement = {
        .sql = "SELECT true AS cleared FROM holdfast.clear_sinks_warning()"};
    enum ctl_exit rv = servers_command(ctl, &statement, "cleared");
    return ctl_note(ctl, rv, AUDIT_WEBHOOK_CLEAR_WARNING, "", "%s", "");
}

enum ctl_exit webhooks_list(struct ctl *ctl)
{
    static const struct postgres_statement one = {.sql = "SELECT " SINK_COLUMNS
                                                         " FROM holdfast.sinks ORDER BY name"};
    /* Its hash is enough to compare. */
    static const struct postgres_statement of_several = {
        .sql =
            "SELECT " SINK_COLUMNS ", encode(sha256(convert_to(coalesce(secrets[1], ''), 'UTF8')),"
            " 'hex') AS newest_secret FROM holdfast.sinks ORDER BY name"};
    struct ctl_servers s;
    json_t *rows;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect_some(ctl, &s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = servers_collect(ctl, &s, s.known.count > 1 ? &of_several : &one, &rows);
    if (rv == CTL_OK) {
        ctl_print(ctl, "name=SINK, url, types=EVENTS, enabled, reason, rotated_at=NEW SECRET",
                  merge_sinks(&s, rows));
        warn_if_suspect(&s);
        rv = servers_outcome(&s);
    }
    servers_release(&s);
    return rv;
}

enum ctl_exit webhooks_test(struct ctl *ctl)
{
    const char *const values[] = {ctl_text(ctl, "SINK")};
    const struct postgres_statement statement = {
        .sql = "SELECT url, array_to_string(holdfast.valid_secrets(secrets, rotated_at), E'\n')"
               " AS secrets FROM holdfast.sinks WHERE name = $1",
        .values = values,
        .count = ARRAY_COUNT(values),
        .wanted = "webhook",
        .hint = HINT};
    struct ctl_servers s;
    json_t *records;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect_some(ctl, &s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = servers_collect(ctl, &s, &statement, &records);
    servers_release(&s);
    if (rv != CTL_OK) {
        return rv;
    }
    const json_t *sink = json_array_get(records, 0);
    const char *lines = json_string_value(json_object_get(sink, "secrets"));
    struct webhook_secrets secrets = {.count = 0};
    struct probe_report report;
    if (lines[0] != '\0' && webhook_secrets_parse(&secrets, str_from(lines)) != 0) {
        ctl_say("the stored signing secrets of %s are invalid", values[0]);
        ctl_hint("holdfastctl webhook rotate-secret %s --at-once", values[0]);
        json_decref(records);
        return CTL_FAILURE;
    }
    probe_run(&(struct probe){.url = json_string_value(json_object_get(sink, "url")),
                              .secrets = &secrets,
                              .ca_file = ctl_text(ctl, "ca-file"),
                              .timeout_ms = ctl->timeout_ms},
              &report);
    json_decref(records);
    ctl_print(ctl, "name=SINK, delivered, status, duration_ms:time=TOOK, id=EVENT, detail",
              json_pack("{s:s, s:b, s:i, s:I, s:s, s:o}", "name", values[0], "delivered",
                        (int)report.delivered, "status", (int)report.status, "duration_ms",
                        (json_int_t)report.duration_us / 1000, "id", report.id, "detail",
                        ctl_json_text(report.detail)));
    if (!report.delivered) {
        ctl_say("%s did not accept the test event", values[0]);
        ctl_hint("check the receiver's log; holdfastctl outbox list %s", values[0]);
    }
    return report.delivered ? CTL_OK : CTL_FAILURE;
}

/* ---- changes of one sink ---- */

/* values: the sink's name first. unknown_hint: as in struct postgres_statement. */
static enum ctl_exit change(struct ctl *ctl, const char *sql, const char *const *values, int count,
                            const char *unknown_hint, const char *columns)
{
    const struct postgres_statement statement = {.sql = sql,
                                                 .values = values,
                                                 .count = count,
                                                 .wanted = "webhook",
                                                 .hint = HINT,
                                                 .unknown_hint = unknown_hint,
                                                 .sink = values[0]};
    return servers_command(ctl, &statement, columns);
}

enum ctl_exit webhooks_rotate_secret(struct ctl *ctl)
{
    char secret[WEBHOOK_SECRET_TEXT_SIZE];
    webhook_secret_generate(secret);
    const char *const values[] = {ctl_text(ctl, "SINK"), secret,
                                  ctl_given(ctl, "at-once") ? "true" : "false"};
    enum ctl_exit rv =
        change(ctl,
               "SELECT $1::text AS name, $2::text AS secret, to_char(r AT TIME ZONE "
               "'UTC', " POSTGRES_RFC3339 ") AS old_until"
               " FROM holdfast.rotate_secret($1, $2, $3) r",
               values, ARRAY_COUNT(values),
               "the same command again, for all servers: each run generates a new secret",
               "name=SINK, secret, old_until=OLD ONE ENDS");
    (void)ctl_note(ctl, rv, AUDIT_WEBHOOK_ROTATE_SECRET, values[0], "%s",
                   ctl_given(ctl, "at-once") ? "--at-once" : "");
    return rv == CTL_OK ? say_secret(ctl) : rv;
}

static const char switched[] = "name=SINK, enabled, reason";

enum ctl_exit webhooks_enable(struct ctl *ctl)
{
    const char *const values[] = {ctl_text(ctl, "SINK")};
    enum ctl_exit rv =
        change(ctl,
               "UPDATE holdfast.sinks SET enabled = true, reason = NULL WHERE name = $1"
               " RETURNING name, enabled, reason",
               values, ARRAY_COUNT(values), NULL, switched);
    return ctl_note(ctl, rv, AUDIT_WEBHOOK_ENABLE, values[0], "%s", "");
}

enum ctl_exit webhooks_disable(struct ctl *ctl)
{
    const char *const values[] = {ctl_text(ctl, "SINK"), ctl_text(ctl, "reason")};
    enum ctl_exit rv =
        change(ctl,
               "UPDATE holdfast.sinks SET enabled = false, reason = $2 WHERE name = $1"
               " RETURNING name, enabled, reason",
               values, ARRAY_COUNT(values), NULL, switched);
    return ctl_note(ctl, rv, AUDIT_WEBHOOK_DISABLE, values[0], "%s", ctl_lend(values[1]));
}

enum ctl_exit webhooks_remove(struct ctl *ctl)
{
    const char *const values[] = {ctl_text(ctl, "SINK")};
    enum ctl_exit rv = ctl_confirm(
        ctl, values[0], "%s will receive no more events, and its delivery position will be deleted",
        values[0]);
    if (rv != CTL_OK) {
        return rv;
    }
    rv = change(ctl, "DELETE FROM holdfast.sinks WHERE name = $1 RETURNING name, true AS removed",
                values, ARRAY_COUNT(values), NULL, "name=SINK, removed");
    return ctl_note(ctl, rv, AUDIT_WEBHOOK_REMOVE, values[0], "%s", "");
}
