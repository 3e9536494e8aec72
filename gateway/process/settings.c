/* Owns: validating the settings, and replacing them in a gateway that runs. */
#include "gateway/process/settings.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/admit.h"
#include "gateway/pages/server/pages.h"
#include "gateway/tls/tls_server.h"
#include "net/client/client.h"
#include "net/link/address.h"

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
int set_admission(struct gateway *g)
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
int set_origins(struct gateway *g)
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

void set_hsts(struct gateway *g)
{
    g->hsts[0] = '\0';
    if (has_hsts()) {
        snprintf(g->hsts, sizeof g->hsts, "max-age=%llu", (unsigned long long)given.hsts_ms / 1000);
    }
}

/* Sets *tls, to NULL if the options ask for plain HTTP. Returns 0, or -1 after logging. */
int open_tls(struct tls_server **tls)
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
void settings_reload(struct gateway *g, struct jwks_watch *jwks_watch)
{
    static struct secrets next;
    enum log_level level;
    if (g->client == NULL) {
        return; /* ending */
    }
    access_log_reopen(g->access_log);
    if (options_reload(&gateway_options, given.arguments_count, given.arguments) != OPTIONS_OK ||
        log_parse_level(given.log_level, &level) != 0) {
        log_error("not reloaded: the options are wrong; the previous ones stay in force");
        return;
    }
    struct pages *pages = pages_create(given.words_dir, &given.picture_hosts);
    struct tls_server *tls = NULL;
    if (pages == NULL) {
        log_error("not reloaded: words-dir or picture-hosts cannot be used; the previous settings "
                  "stay in force");
    } else if (secrets_read(&next, &given.secret_files) != 0) {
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
        set_hsts(g);
        struct pages *before = g->pages;
        g->pages = pages;
        pages = before;
        struct tls_server *tls_before = g->http.tls;
        g->http.tls = tls;
        tls = tls_before;
        secrets_use(g, &next);
        jwks_watch_set(jwks_watch, given.secret_files.user_jwks);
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

bool choose_access_log_format(void)
{
    given.access_log.text = strcasecmp(given.access_log_format, "text") == 0;
    if (!given.access_log.text && strcasecmp(given.access_log_format, "json") != 0) {
        log_error("access-log-format must be json or text, not '%s'", given.access_log_format);
        return false;
    }
    return true;
}

/* What start would refuse, without a socket. */
int settings_check(void)
{
    static struct secrets secrets;
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    int rv = secrets_read(&secrets, &given.secret_files);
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
         address_resolve(given.listen_monitoring, host, &port, why, sizeof why) != 0) ||
        (given.listen_redirect != NULL &&
         address_resolve(given.listen_redirect, host, &port, why, sizeof why) != 0)) {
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
        !choose_access_log_format() || !can_write("access log", given.access_log.path) ||
        !can_write("trace file", given.trace_file)) {
        return 1;
    }
    options_print_values(&gateway_options);
    return 0;
}
