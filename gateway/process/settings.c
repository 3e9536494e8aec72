/* Owns: validating and holding the settings, and replacing them in a gateway that runs. See settings.h.
 *
 * What needs no parsing stays in `given`, which a failed reload restores. */
#include "gateway/process/settings.h"

#include <errno.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/admit.h"
#include "gateway/pages/server/pages.h"
#include "gateway/process/report.h"
#include "gateway/tls/tls_server.h"
#include "net/client/client.h"
#include "net/link/address.h"

#define JWKS_POLL_MS 2000

/* Identifies a version of a file. */
struct version {
    int64_t error, inode, size, seconds, nanoseconds;
};

struct settings {
    struct secrets secrets;
    struct tls_server *tls;
    struct pages *pages;
    struct forward_rule forward;
    bool has_hsts;
};

static struct settings held;
static const struct tls_server *served_tls; /* the gateway's, which has taken it from `held` */
static struct version jwks_version;         /* that was read last */
static char summary[256];                   /* of the secrets in force, for the log */

/* ---- the parts ---- */

static struct version read_version(const char *path)
{
    struct stat st;
    if (path == NULL || stat(path, &st) != 0) {
        return (struct version){.error = path != NULL ? errno : 0};
    }
    return (struct version){0, (int64_t)st.st_ino, st.st_size, st.st_ctim.tv_sec,
                            st.st_ctim.tv_nsec};
}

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

static bool has_hsts(void)
{
    return option_is_given(&gateway_options, &given.hsts_ms);
}

/* Validates the options that accompany a certificate. */
static bool check_https_options(void)
{
    if (given.tls_cert_file == NULL && (given.listen_redirect != NULL || has_hsts())) {
        log_error("%s needs HTTPS; set tls-cert-file and tls-key-file",
                  has_hsts() ? "hsts" : "listen-redirect");
        return false;
    }
    if (given.acme_dir == NULL) {
        return true;
    }
    if (given.listen_redirect == NULL) {
        log_error("acme-dir needs listen-redirect, which serves the challenges");
        return false;
    }
    struct stat status;
    bool is_file = stat(given.acme_dir, &status) == 0 && !S_ISDIR(status.st_mode);
    if (is_file || access(given.acme_dir, X_OK) != 0) {
        log_error("acme-dir %s: %s", given.acme_dir, strerror(is_file ? ENOTDIR : errno));
        return false;
    }
    return true;
}

/* An expired certificate can be renewed only while the gateway runs and answers the authority's challenges. It never
 * replaces a valid one. */
static struct tls_server *open_certificate(void)
{
    const struct tls_server *current = held.tls != NULL ? held.tls : served_tls;
    bool has_valid = current != NULL && tls_server_expires_ms(current) > clock_wall_ms();
    struct tls_server *tls = tls_server_open(given.tls_cert_file, given.tls_key_file,
                                             given.acme_dir != NULL && !has_valid);
    if (tls != NULL && given.http2) {
        tls_server_offer_http2(tls);
    }
    return tls;
}

/* Sets *tls, to NULL if the options ask for plain HTTP. Returns 0, or -1 after logging. */
static int open_tls(struct tls_server **tls)
{
    *tls = NULL;
    if (!check_https_options()) {
        return -1;
    }
    if (given.tls_cert_file == NULL && given.tls_key_file == NULL) {
        return 0;
    }
    if (given.tls_cert_file == NULL || given.tls_key_file == NULL) {
        log_error("HTTPS needs both tls-cert-file and tls-key-file; they may name the same file");
        return -1;
    }
    *tls = open_certificate();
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

bool settings_can_write(const char *what, const char *path)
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

static bool choose_access_log_format(void)
{
    given.access_log.text = strcasecmp(given.access_log_format, "text") == 0;
    if (!given.access_log.text && strcasecmp(given.access_log_format, "json") != 0) {
        log_error("access-log-format must be json or text, not '%s'", given.access_log_format);
        return false;
    }
    return true;
}

/* ---- loading ---- */

static void close_settings(struct settings *s)
{
    pages_destroy(s->pages);
    tls_server_close(s->tls);
    secrets_close(&s->secrets);
    s->pages = NULL;
    s->tls = NULL;
}

/* Returns NULL, or which part cannot be used. */
static const char *read_settings(struct settings *s)
{
    if (secrets_read(&s->secrets, &given.secret_files) != 0) {
        return "a secret";
    }
    if (open_tls(&s->tls) != 0) {
        return "the certificate";
    }
    s->has_hsts = has_hsts();
    s->pages = pages_create(given.words_dir, &given.picture_hosts, given.sign_in_url);
    if (s->pages == NULL) {
        return "words-dir, picture-hosts or sign-in-url";
    }
    if (forward_parse_rule(&s->forward, given.forward) != 0) {
        return "forward";
    }
    if (set_admission(NULL) != 0) {
        return "a limit";
    }
    if (set_origins(NULL) != 0) {
        return "an origin";
    }
    return settings_can_write("trace file", given.trace_file) ? NULL : "the trace file";
}

static const char *replace_held(void)
{
    static struct settings next;
    struct version version = read_version(given.secret_files.user_jwks);
    const char *unusable = read_settings(&next);
    if (unusable == NULL) {
        close_settings(&held);
        held = next;
        sodium_memzero(&next, sizeof next);
        jwks_version = version;
        snprintf(summary, sizeof summary, "api_keys=%zu user_secrets=%zu credential=%s",
                 held.secrets.keys.count, secrets_count_user(&held.secrets.tokens),
                 secrets_credential(&held.secrets));
    }
    close_settings(&next);
    return unusable;
}

bool settings_load(void)
{
    report_init();
    return replace_held() == NULL && choose_access_log_format() &&
           settings_can_write("access log", given.access_log.path);
}

bool settings_reload(void)
{
    struct given before = given;
    enum log_level level;
    const char *unusable;
    if (options_reload(&gateway_options, given.arguments_count, given.arguments) != OPTIONS_OK ||
        log_parse_level(given.log_level, &level) != 0) {
        log_error("not reloaded: the options are invalid; the previous options remain in effect");
    } else if ((unusable = replace_held()) != NULL) {
        log_error("not reloaded: %s cannot be used; the previous settings remain in effect",
                  unusable);
    } else {
        log_set_level(level);
        return true;
    }
    given = before;
    return false;
}

bool settings_load_certificate(void)
{
    struct tls_server *next = open_certificate();
    if (next != NULL) {
        tls_server_close(held.tls);
        held.tls = next;
    }
    return next != NULL;
}

bool settings_load_jwks(void)
{
    const char *path = given.secret_files.user_jwks;
    struct jwks *next = jwks_read(path);
    if (next == NULL) {
        log_warn("the previous keys remain in effect");
        return false;
    }
    jwks_free(held.secrets.tokens.jwks);
    held.secrets.tokens.jwks = next;
    log_info("user token keys have changed file=%s keys=%zu", path, jwks_count(next));
    return true;
}

bool settings_poll_jwks(void)
{
    static uint64_t due_ms;
    const char *path = given.secret_files.user_jwks;
    if (path == NULL || clock_monotonic_ms() < due_ms) {
        return false;
    }
    due_ms = clock_monotonic_ms() + JWKS_POLL_MS;
    struct version version = read_version(path);
    if (memcmp(&version, &jwks_version, sizeof version) == 0) {
        return false;
    }
    jwks_version = version;
    if (version.error != 0) {
        log_warn("%s: %s; the previous keys remain in effect", path,
                 uv_strerror((int)-version.error));
        return false;
    }
    return settings_load_jwks();
}

/* ---- using ---- */

void settings_use_certificate(struct gateway *g)
{
    tls_server_close(g->http.tls);
    g->http.tls = held.tls;
    served_tls = held.tls;
    held.tls = NULL;
}

void settings_use_jwks(struct gateway *g)
{
    secrets_use_jwks(g, &held.secrets);
}

int settings_use(struct gateway *g)
{
    CHECK(set_admission(g) == 0 && set_origins(g) == 0);
    g->forward.rule = held.forward;
    g->hsts[0] = '\0';
    if (held.has_hsts) {
        snprintf(g->hsts, sizeof g->hsts, "max-age=%llu", (unsigned long long)given.hsts_ms / 1000);
    }
    pages_destroy(g->pages);
    g->pages = held.pages;
    held.pages = NULL;
    settings_use_certificate(g);
    secrets_use(g, &held.secrets);
    if (g->client != NULL) {
        client_set_key(g->client, &held.secrets.cluster);
        report_send(g);
    }
    settings_close();
    return tracing_set(g->tracing, given.trace_file, given.trace_one_in);
}

const struct link_keys *settings_cluster_keys(void)
{
    return &held.secrets.cluster;
}

const struct api_keys *settings_api_keys(void)
{
    return &held.secrets.keys;
}

struct tls_server *settings_certificate(void)
{
    return held.tls;
}

void settings_log_starting(void)
{
    log_info("starting %s", summary);
}

void settings_log_reloaded(void)
{
    log_info("reloaded %s traces=%s", summary,
             given.trace_file != NULL ? given.trace_file : "none");
}

void settings_close(void)
{
    close_settings(&held);
}

/* What a start would refuse, without a socket. */
int settings_check(void)
{
    char host[ADDRESS_HOST_SIZE], why[256];
    uint16_t port;
    bool loaded = settings_load();
    settings_close();
    if (!loaded) {
        return 1;
    }
    for (unsigned i = 0; i < LISTENERS; i++) {
        const char *address = options_listen_address((enum listener_kind)i);
        if (address != NULL && address_resolve(address, host, &port, why, sizeof why) != 0) {
            log_error("cannot listen: %s", why);
            return 1;
        }
    }
    for (size_t i = 0; i < given.nodes.count; i++) {
        if (address_parse(given.nodes.items[i], host, &port) != 0 || port == 0) {
            log_error("'%s' is not an address; write HOST:PORT", given.nodes.items[i]);
            return 1;
        }
    }
    options_print_values(&gateway_options);
    return 0;
}
