/* TLS for Debian's PostgreSQL on this host, which other hosts need before they can use it.
 *
 * Happy path: the server listens on the network → create a self-signed certificate for this host's name in DIR → install it
 * in the server → bundles give its public part to the new hosts, which trust only that certificate. The key stays in DIR
 * too, so that `recover` can give a new server the certificate that the other hosts know.
 *
 * A server that has a certificate of the administrator's is not changed. */
#include <stdio.h>

#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/postgres.h"
#include "tools/ctl/setup/setup.h"

/* Nothing could renew it on all hosts at once. */
constexpr long LIFETIME_DAYS = 100L * 365;

struct request {
    char port[8];
    const char *pem; /* to install; nullptr: only the state is read */
};

struct tls_state {
    bool is_on_network, has_certificate;
    char error[CONNECT_ERROR_SIZE];
};

/* ---- as the user postgres ---- */

/* Debian's package comes with a certificate named snakeoil, which no client can verify. */
static void read_state(PGconn *c, struct tls_state *state)
{
    static const char on_network[] =
        "SELECT FROM (SELECT current_setting('listen_addresses') UNION" /* or after its restart: */
        " SELECT setting FROM pg_file_settings WHERE name = 'listen_addresses') l (list),"
        " regexp_split_to_table(list, ',') a WHERE trim(a) !~ '^(|localhost|127[.].*|::1)$'";
    static const char has_certificate[] = "SELECT WHERE current_setting('ssl')::boolean"
                                          " AND current_setting('ssl_cert_file') !~ 'snakeoil'";
    state->is_on_network = postgres_value(c, on_network, nullptr, nullptr, 0) > 0;
    state->has_certificate = postgres_value(c, has_certificate, nullptr, nullptr, 0) > 0;
}

/* pg_upgradecluster and pg_basebackup both keep these two files of the data directory. */
static bool install(PGconn *c, const char *pem)
{
    char directory[SETUP_PATH_SIZE];
    struct setup_path key, certificate;
    if (postgres_value(c, "SHOW data_directory", nullptr, directory, sizeof directory) != 1) {
        return false;
    }
    snprintf(key.text, sizeof key.text, "%s/server.key", directory);
    snprintf(certificate.text, sizeof certificate.text, "%s/server.crt", directory);
    return files_write(key.text, pem, 0600) &&
           files_write(certificate.text, certificate_public_part(pem), 0644) &&
           postgres_execute(c, "ALTER SYSTEM SET ssl_key_file = 'server.key'") &&
           postgres_execute(c, "ALTER SYSTEM SET ssl_cert_file = 'server.crt'") &&
           postgres_execute(c, "ALTER SYSTEM SET ssl = on") &&
           postgres_value(c, "SELECT pg_reload_conf()", nullptr, nullptr, 0) == 1;
}

static void serve_request(const void *question, void *result)
{
    const struct request *r = question;
    struct tls_state *state = result;
    PGconn *c = local_postgres_connect(r->port, state->error);
    if (c != nullptr && r->pem == nullptr) {
        read_state(c, state);
    } else if (c != nullptr && !install(c, r->pem)) {
        snprintf(state->error, sizeof state->error, "its certificate was not installed. %s",
                 postgres_error(c));
    }
    PQfinish(c);
}

/* ---- the step ---- */

static bool ask_server(const struct setup *s, const char *pem, struct tls_state *state)
{
    struct request r = {.pem = pem};
    *state = (struct tls_state){};
    const struct passwd *user =
        local_postgres_find_port(s, r.port) ? host_user(s, "postgres") : nullptr;
    if (user == nullptr || !checkup_run_as(user, serve_request, &r, state, sizeof *state)) {
        snprintf(state->error, sizeof state->error, "cannot run as the user postgres");
    }
    return state->error[0] == '\0';
}

bool local_tls_is_needed(const struct setup *s)
{
    struct tls_state state;
    return ask_server(s, nullptr, &state) && !state.has_certificate &&
           (state.is_on_network || files_exist(s, SETUP_POSTGRES_KEY));
}

bool local_tls_install(struct setup *s)
{
    struct text pem = TEXT_INIT;
    struct tls_state state;
    bool good;
    if (files_exist(s, SETUP_POSTGRES_KEY)) {
        good = files_read(s, SETUP_POSTGRES_KEY, &pem);
    } else {
        certificate_generate(s, "PostgreSQL of holdfast", LIFETIME_DAYS, &pem);
        good = files_replace(s, SETUP_POSTGRES_KEY, text_cstring(&pem));
    }
    good = good && files_replace(s, SETUP_POSTGRES_CERTIFICATE,
                                 certificate_public_part(text_cstring(&pem)));
    if (good && !ask_server(s, text_cstring(&pem), &state)) {
        ctl_say("cannot use the PostgreSQL server on this host: %s", state.error);
        good = false;
    }
    text_close(&pem);
    return good;
}
