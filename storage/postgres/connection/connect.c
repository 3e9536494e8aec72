/* See connect.h: from the URL to the hosts, and from host to host. libpq could do this, too, but
 * not without blocking: PQconnectStart resolves names, and PQconnectPoll never leaves a silent
 * host.
 *
 * Its default also accepts a standby. CONNECT_SESSION is for callers that rely on session
 * settings and advisory locks. The other purposes apply their settings inside a transaction, so
 * they work through any pooler. */
#include "storage/postgres/connection/connect.h"

#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/str.h"
#include "storage/postgres/connection/connect_attempt.h"

#define ADDRESS_SIZE 64
#define PORT_SIZE    16
#define TROUBLE_SIZE 320
/* A busy server needs some time for a new process. libpq has the same minimum. */
#define TIMEOUT_MIN_MS 2000

/* ---- options ---- */

/* Adds what went wrong with a host, as far as there is room. */
static void add_trouble(struct attempt *a, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void add_trouble(struct attempt *a, const char *format, ...)
{
    size_t len = strlen(a->error);
    len += (size_t)snprintf(a->error + len, CONNECT_ERROR_SIZE - len, "%s",
                            a->troubles++ == 0 ? ": " : "; ");
    len = len < CONNECT_ERROR_SIZE ? len : CONNECT_ERROR_SIZE - 1;
    va_list args;
    va_start(args, format);
    vsnprintf(a->error + len, CONNECT_ERROR_SIZE - len, format, args);
    va_end(args);
}

const char *connect_option(const PQconninfoOption *options, const char *keyword)
{
    for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++) {
        if (strcmp(o->keyword, keyword) == 0 && o->val != NULL) {
            return o->val;
        }
    }
    return "";
}

bool connect_url_is_good(const char *url, char error[static CONNECT_ERROR_SIZE])
{
    /* A text that is neither a URI nor has an = is the name of a database. */
    bool is_name = strpbrk(url, "=:/@") == NULL;
    PQconninfoOption *given = is_name ? NULL : PQconninfoParse(url, NULL);
    if (given == NULL && !is_name) { /* libpq's message may quote the password */
        snprintf(error, CONNECT_ERROR_SIZE,
                 "the PostgreSQL URL is malformed: use postgresql://USER@HOST:PORT/DATABASE, and "
                 "encode special characters as %%XX");
        return false;
    }
    PQconninfoFree(given);
    return true;
}

bool connect_url_has_password(const char *url)
{
    PQconninfoOption *given = PQconninfoParse(url, NULL);
    bool has = false;
    for (const PQconninfoOption *o = given; o != NULL && o->keyword != NULL; o++) {
        has = has ||
              (o->val != NULL && o->val[0] != '\0' &&
               (strcmp(o->keyword, "password") == 0 || strcmp(o->keyword, "sslpassword") == 0));
    }
    PQconninfoFree(given);
    return has;
}

bool connect_url_fits_command_line(const char *url, const char *option,
                                   char error[static CONNECT_ERROR_SIZE])
{
    if (!connect_url_has_password(url)) {
        return true;
    }
    snprintf(error, CONNECT_ERROR_SIZE,
             "a password in %s is visible to every user of this machine: remove it from the URL, "
             "and put it in a file that PGPASSFILE or the URL's passfile names",
             option);
    return false;
}

/* All options as libpq puts them together from URL, service file and environment. There is no call
 * for it that opens no connection, so one is begun with a version of TLS that does not exist: libpq
 * reads everything, refuses that, and has not yet looked at any host. */
static PQconninfoOption *read_options(const struct attempt *a)
{
    static const char wrong[] = "ssl_min_protocol_version";
    const char *const keys[] = {"dbname", wrong, NULL};
    const char *const values[] = {a->config->url, "none", NULL};
    if (!connect_url_is_good(a->config->url, a->error)) {
        return NULL;
    }
    PGconn *conn = PQconnectStartParams(keys, values, 1);
    CHECK(conn != NULL);
    PQconninfoOption *options = PQconninfo(conn);
    CHECK(options != NULL);
    if (strstr(PQerrorMessage(conn), wrong) == NULL) {
        snprintf(a->error, CONNECT_ERROR_SIZE, "the PostgreSQL URL: %.*s",
                 (int)strcspn(PQerrorMessage(conn), "\n"), PQerrorMessage(conn));
        PQconninfoFree(options);
        options = NULL;
    }
    PQfinish(conn);
    return options;
}

/* Item i of a list with commas; a single one stands for all. */
static void copy_item(const char *list, int i, char *out, size_t size)
{
    bool single = strchr(list, ',') == NULL;
    for (; i > 0 && !single; i--) {
        list += strcspn(list, ",");
        list += *list == ',';
    }
    str_copy(out, size, (struct str){list, (uint32_t)strcspn(list, ",")});
}

static int count_items(const char *list)
{
    int count = 1;
    for (; *list != '\0'; list++) {
        count += *list == ',';
    }
    return count;
}

/* ---- which server ---- */

/* What a server must be, first and, when none is, then. */
struct wish {
    const char *first, *then; /* values of target_session_attrs; then: NULL when that was all */
};

/* libpq's own default is `any`: with several hosts that takes a standby, where no write succeeds.
 * What the URL, the service file or the environment asks for counts. */
static struct wish make_wish(const struct attempt *a, const PQconninfoOption *options, int hosts)
{
    PQconninfoOption *given = PQconninfoParse(a->config->url, NULL);
    const char *attrs = connect_option(options, "target_session_attrs");
    bool wanted = strcmp(attrs, "any") != 0 ||
                  connect_option(given, "target_session_attrs")[0] != '\0' ||
                  getenv("PGTARGETSESSIONATTRS") != NULL;
    PQconninfoFree(given);
    if (strcmp(attrs, "prefer-standby") == 0) {
        return (struct wish){"standby", "any"};
    } else if (wanted) {
        return (struct wish){attrs, NULL};
    } else if (a->config->purpose == CONNECT_READ) {
        return hosts > 1 ? (struct wish){"read-write", "any"} : (struct wish){"any", NULL};
    }
    return (struct wish){"read-write", NULL};
}

/* What keeps a server from being the one that is wished for; NULL: nothing. */
static const char *find_mismatch(const char *attrs, const struct server_state *s)
{
    if (s->is_shared) {
        return "a connection pooler shares this session with other clients between transactions, "
               "so settings and locks are lost. Use its session mode (PgBouncer: pool_mode = "
               "session), or connect to PostgreSQL directly";
    } else if (strcmp(attrs, "any") == 0) {
        return NULL;
    } else if (strcmp(attrs, "read-write") == 0) {
        return !s->is_read_only ? NULL
               : s->is_standby
                   ? "a standby, which accepts only read-only transactions: add the primary's host "
                     "to the URL"
                   : "accepts only read-only transactions (default_transaction_read_only)";
    } else if (strcmp(attrs, "read-only") == 0) {
        return s->is_read_only ? NULL
                               : "accepts read-write transactions, but the URL asks for read-only";
    } else if (strcmp(attrs, "primary") == 0) {
        return s->is_standby ? "a standby, but the URL asks for the primary" : NULL;
    } else if (strcmp(attrs, "standby") == 0) {
        return s->is_standby ? NULL : "the primary, but the URL asks for a standby";
    }
    return "the URL has an unknown value for target_session_attrs";
}

/* ---- hosts ---- */

static const char *find_cure(const char *trouble)
{
    static const char *const cures[][2] = {
        {"Connection refused", " (is PostgreSQL running there?)"},
        {"No such file or directory", " (is PostgreSQL running there?)"},
        {"no password supplied", " (add the password to the file that PGPASSFILE names)"},
        {"password authentication failed", " (check the user, and the password in PGPASSFILE)"},
        {"no pg_hba.conf entry", " (allow this address in the server's pg_hba.conf)"},
        {"does not exist", " (create it, or correct the URL)"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cures); i++) {
        if (strstr(trouble, cures[i][0]) != NULL) {
            return cures[i][1];
        }
    }
    return "";
}

struct host {
    const char *name; /* as in the URL; "" for libpq's default */
    const char *port;
    const char *attrs;
    uint64_t timeout_ms;
    bool *unfit; /* set when a server was there that is not what was wished for */
};

static const char tls_cure[] =
    " (a server on another host is verified by default: give it a certificate for this name and "
    "name its authority with sslrootcert=FILE in the URL, or add sslmode=disable if the network is "
    "private)";

static bool is_over(const struct attempt *a)
{
    return job_is_cancelled(a->job) ||
           (a->config->purpose == CONNECT_CHECK_TLS && a->is_unverified);
}

/* address: NULL for a socket's directory. is_remote: it is neither that nor loopback. */
static PGconn *try_address(struct attempt *a, const struct host *h, const char *address,
                           bool is_remote)
{
    bool verifies = is_remote && !a->has_own_sslmode;
    bool only_checks = a->config->purpose == CONNECT_CHECK_TLS;
    if (only_checks && !verifies) {
        return NULL;
    }
    /* Later keywords win, dbname is expanded where it stands, empty values do not count. */
    const char *const keys[] = {"keepalives_idle",
                                "keepalives_interval",
                                "keepalives_count",
                                "tcp_user_timeout",
                                "dbname",
                                "host",
                                "port",
                                "target_session_attrs",
                                "application_name",
                                "client_encoding",
                                "sslmode",
                                "sslrootcert",
                                address != NULL ? "hostaddr" : NULL,
                                NULL};
    const char *const values[] = {"5",
                                  "3",
                                  "3",
                                  "10000",
                                  a->config->url,
                                  h->name,
                                  h->port,
                                  "any",
                                  a->config->application_name,
                                  "UTF8",
                                  verifies ? "verify-full" : NULL,
                                  verifies ? a->authorities : NULL,
                                  address,
                                  NULL};
    char trouble[TROUBLE_SIZE] = "";
    struct server_state state;
    PGconn *conn = attempt_connect(a, keys, values, h->timeout_ms, trouble, sizeof trouble);
    bool is_unverified = conn == NULL && verifies && tls_is_cause_of(trouble);
    a->is_unverified = a->is_unverified || is_unverified;
    if (only_checks && !is_unverified) {
        PQfinish(conn);
        return NULL;
    }
    if (conn != NULL &&
        attempt_look(a, conn, keys, values, h->timeout_ms, &state, trouble, sizeof trouble)) {
        const char *mismatch = find_mismatch(h->attrs, &state);
        if (mismatch == NULL) {
            return conn;
        }
        *h->unfit = true;
        str_copy(trouble, sizeof trouble, str_from(mismatch));
    }
    PQfinish(conn);
    bool is_named = address != NULL && strcmp(address, h->name) != 0;
    add_trouble(a, "%s%s%s%s port %s: %s%s", h->name[0] != '\0' ? h->name : "the local socket",
                is_named ? " (" : "", is_named ? address : "", is_named ? ")" : "", h->port,
                trouble, is_unverified ? tls_cure : find_cure(trouble));
    return NULL;
}

static PGconn *try_host(struct attempt *a, const struct host *h, const char *address)
{
    struct addrinfo *addresses;
    PGconn *conn = NULL;
    if (address[0] == '\0' && (h->name[0] == '\0' || h->name[0] == '/' || h->name[0] == '@')) {
        return try_address(a, h, NULL, false);
    }
    int rv = job_resolve(a->job, address[0] != '\0' ? address : h->name, &addresses);
    if (rv != 0) {
        add_trouble(a, "%s: this name cannot be resolved (%s): check the URL and the name servers",
                    h->name, gai_strerror(rv));
        return NULL;
    }
    for (const struct addrinfo *i = addresses; i != NULL && conn == NULL && !is_over(a);
         i = i->ai_next) {
        char text[ADDRESS_SIZE];
        if (getnameinfo(i->ai_addr, i->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) ==
            0) {
            conn = try_address(a, h, text, !tls_is_loopback(i->ai_addr));
        }
    }
    freeaddrinfo(addresses);
    return conn;
}

static PGconn *try_hosts(struct attempt *a, const PQconninfoOption *options, const char *attrs,
                         bool *unfit)
{
    const char *names = connect_option(options, "host"),
               *addresses = connect_option(options, "hostaddr");
    int hosts = count_items(addresses[0] != '\0' ? addresses : names);
    uint64_t timeout_s = strtoull(connect_option(options, "connect_timeout"), NULL, 10);
    uint64_t timeout_ms = a->config->timeout_ms != 0 ? a->config->timeout_ms : CONNECT_TIMEOUT_MS;
    timeout_ms = timeout_s > 0 ? timeout_s * 1000 : timeout_ms;
    PGconn *conn = NULL;
    for (int i = 0; i < hosts && conn == NULL && !is_over(a); i++) {
        char name[256], address[ADDRESS_SIZE], port[PORT_SIZE];
        copy_item(names, i, name, sizeof name);
        copy_item(addresses, i, address, sizeof address);
        copy_item(connect_option(options, "port"), i, port, sizeof port);
        struct host h = {.name = name[0] != '\0' ? name : address,
                         .port = port[0] != '\0' ? port : "5432",
                         .attrs = attrs,
                         .timeout_ms = timeout_ms > TIMEOUT_MIN_MS ? timeout_ms : TIMEOUT_MIN_MS,
                         .unfit = unfit};
        conn = try_host(a, &h, address);
    }
    return conn;
}

PGconn *connect_run(struct attempt *a)
{
    bool only_checks = a->config->purpose == CONNECT_CHECK_TLS;
    a->error[0] = '\0';
    PQconninfoOption *options = read_options(a);
    a->has_own_sslmode = options != NULL && tls_is_mode_chosen(a->config->url, options);
    if (only_checks && (options == NULL || a->has_own_sslmode)) {
        a->error[0] = '\0';
        PQconninfoFree(options);
        return NULL;
    }
    if (options == NULL) {
        return NULL;
    }
    a->authorities = tls_default_authorities(options);
    const char *hosts = connect_option(
        options, connect_option(options, "hostaddr")[0] != '\0' ? "hostaddr" : "host");
    struct wish wish = make_wish(a, options, count_items(hosts));
    bool unfit = false;
    const char *database = connect_option(options, "dbname");
    snprintf(a->error, CONNECT_ERROR_SIZE, "cannot connect to database %s",
             database[0] != '\0' ? database : connect_option(options, "user")); /* as libpq does */
    PGconn *conn = try_hosts(a, options, wish.first, &unfit);
    if (conn == NULL && unfit && wish.then != NULL) {
        conn = try_hosts(a, options, wish.then, &unfit);
    }
    if (conn != NULL || (only_checks && !a->is_unverified)) {
        a->error[0] = '\0';
    }
    PQconninfoFree(options);
    return conn;
}

PGconn *connect_database(const struct connect_config *config, char error[static CONNECT_ERROR_SIZE])
{
    struct attempt a = {.config = config, .error = error};
    return connect_run(&a);
}
