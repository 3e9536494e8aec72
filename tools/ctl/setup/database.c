/* A database that the administrator names: its URL, its password, and whether the cluster can use it. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/postgres.h"
#include "tools/ctl/setup/setup.h"

#define SERVER_VERSION_MIN 130000
#define PASSFILE_PREFIX    "*:*:*:*:" /* the file is only ever used with one URL */

/* ---- the URL ---- */

void database_append_encoded(struct text *t, const char *value)
{
    for (const unsigned char *c = (const unsigned char *)value; *c != '\0'; c++) {
        bool is_plain = *c < 0x80 && (isalnum(*c) || strchr("-._/", *c) != NULL);
        text_appendf(t, is_plain ? "%c" : "%%%02X", *c);
    }
}

/* Returns an option's value and removes it from the list. The caller frees it. */
static char *remove_option(PQconninfoOption *options, const char *keyword)
{
    for (PQconninfoOption *o = options; o->keyword != NULL; o++) {
        if (strcmp(o->keyword, keyword) == 0) {
            char *value = o->val;
            o->val = NULL;
            return value;
        }
    }
    return NULL;
}

/* Whether a value can stand before the query of a URL as it is. */
static bool is_simple(const char *value)
{
    for (const char *c = value; *c != '\0'; c++) {
        if ((unsigned char)*c >= 0x80 ||
            (!isalnum((unsigned char)*c) && strchr("-._", *c) == NULL)) {
            return false;
        }
    }
    return value[0] != '\0';
}

static const char *find_option(const PQconninfoOption *options, const char *keyword)
{
    while (strcmp(options->keyword, keyword) != 0) {
        options++;
    }
    return options->val != NULL ? options->val : "";
}

/* Moves an option to its place before the query, if it is simple enough. */
static void append_part(struct text *url, PQconninfoOption *options, const char *keyword,
                        const char *before, const char *after)
{
    if (is_simple(find_option(options, keyword))) {
        char *value = remove_option(options, keyword);
        text_appendf(url, "%s%s%s", before, value, after);
        free(value);
    }
}

static void build_url(PQconninfoOption *options, const char *host, struct text *url)
{
    text_appendf(url, "postgresql://");
    append_part(url, options, "user", "", "@");
    if (host != NULL) {
        free(remove_option(options, "host"));
        text_appendf(url, "%s", host);
    } else {
        append_part(url, options, "host", "", "");
    }
    append_part(url, options, "port", ":", "");
    text_appendf(url, "/");
    append_part(url, options, "dbname", "", "");
    char separator = '?';
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++) {
        if (o->val != NULL) {
            text_appendf(url, "%c%s=", separator, o->keyword);
            database_append_encoded(url, o->val);
            separator = '&';
        }
    }
}

/* Returns why the options cannot be used, or NULL. */
static const char *take_options(struct setup *s, PQconninfoOption *options, const char *host)
{
    if (find_option(options, "user")[0] == '\0' || find_option(options, "dbname")[0] == '\0') {
        return "it must name the role and the database";
    }
    if (find_option(options, "sslpassword")[0] != '\0' ||
        find_option(options, "service")[0] != '\0') {
        return "setup does not support sslpassword and service";
    }
    char *password = remove_option(options, "password");
    char *passfile = remove_option(options, "passfile");
    struct text url = TEXT_INIT;
    build_url(options, host, &url);
    bool fits =
        str_copy(s->url, sizeof s->url, str_from(text_cstring(&url))) &&
        str_copy(s->password, sizeof s->password, str_from(password != NULL ? password : ""));
    CHECK(passfile == NULL || setenv("PGPASSFILE", passfile, 1) == 0);
    text_close(&url);
    free(password);
    free(passfile);
    return fits ? NULL : "it is too long";
}

bool database_parse_url(struct setup *s, const char *text, const char *host)
{
    /* libpq's message would repeat the password. */
    PQconninfoOption *options = PQconninfoParse(text, NULL);
    const char *wrong = options != NULL ? take_options(s, options, host)
                                        : "it is not 'local', 'none' or a valid URL";
    PQconninfoFree(options);
    if (wrong != NULL) {
        ctl_say("invalid PostgreSQL setting: %s", wrong);
        ctl_hint("postgresql://ROLE@HOST/DATABASE; in a password, write @ as %%40 and / as %%2F");
    }
    return wrong == NULL;
}

/* ---- the password file ---- */

void database_append_passfile(const char *password, struct text *t)
{
    text_appendf(t, PASSFILE_PREFIX);
    for (const char *c = password; *c != '\0'; c++) {
        text_appendf(t, "%s%c", *c == ':' || *c == '\\' ? "\\" : "", *c);
    }
    text_appendf(t, "\n");
}

void database_read_passfile(struct setup *s, const char *content)
{
    size_t size = 0, colons = 0;
    for (const char *c = content; *c != '\0' && *c != '\n' && *c != '\r'; c++) {
        bool is_escaped = *c == '\\' && c[1] != '\0';
        c += is_escaped ? 1 : 0;
        if (*c == ':' && !is_escaped) {
            colons++;
        } else if (colons == 4 && size < sizeof s->password - 1) {
            s->password[size++] = *c;
        }
    }
    s->password[size] = '\0';
}

/* ---- the checks ---- */

/* A new host connects before it writes any file, so it reads the bundle's certificate from memory. Returns the descriptor,
 * which stays open for all checks, or -1 if the URL needs none. */
static int open_bundled_certificate(const struct setup *s)
{
    static int fd = -1;
    const char *content = json_string_value(json_object_get(s->files, SETUP_POSTGRES_CERTIFICATE));
    if (content == nullptr || files_exist(s, SETUP_POSTGRES_CERTIFICATE) ||
        strstr(s->url, "/" SETUP_POSTGRES_CERTIFICATE) == nullptr) {
        return -1;
    }
    if (fd < 0) {
        fd = memfd_create("certificate", MFD_CLOEXEC);
        CHECK(fd >= 0 && dprintf(fd, "%s", content) >= 0);
    }
    return fd;
}

static void append_url(const struct setup *s, struct text *url)
{
    text_appendf(url, "%s", s->url);
    int certificate = open_bundled_certificate(s);
    if (certificate >= 0) {
        text_appendf(url, "&sslrootcert=/proc/self/fd/%d", certificate);
    }
    if (s->password[0] != '\0') {
        text_appendf(url, "%cpassword=", strchr(s->url, '?') != NULL ? '&' : '?');
        database_append_encoded(url, s->password);
    }
}

static PGconn *open_database(const struct setup *s, char error[static CONNECT_ERROR_SIZE])
{
    struct text url = TEXT_INIT;
    append_url(s, &url);
    const struct connect_config config = {.url = text_cstring(&url),
                                          .application_name = "holdfastctl",
                                          .purpose = CONNECT_SESSION,
                                          .timeout_ms = s->ctl->timeout_ms};
    PGconn *c = connect_database(&config, error);
    text_close(&url);
    return c;
}

/* Root may get in where a service does not: by peer authentication, or with files that only root can read. */
static bool check_as_node(const struct setup *s)
{
    struct text url = TEXT_INIT, error = TEXT_INIT;
    const struct passwd *user = host_user(s, services[SERVICE_NODE].user);
    append_url(s, &url);
    bool good = user == NULL || s->node_id == 0 ||
                checkup_try_database(user, text_cstring(&url), s->ctl->timeout_ms, &error);
    if (!good) {
        ctl_say("root can connect to PostgreSQL, but the user %s cannot: %s",
                services[SERVICE_NODE].user, text_cstring(&error));
        ctl_hint("use a role with a password, and keep certificates outside /root and /home");
    }
    text_close(&url);
    text_close(&error);
    return good;
}

static bool check_owner(struct setup *s, PGconn *c)
{
    char owner[CLUSTER_ID_TEXT_SIZE] = "", is_allowed[2];
    bool has_schema =
        postgres_value(c, "SELECT FROM pg_namespace WHERE nspname = 'holdfast'", NULL, NULL, 0) > 0;
    (void)postgres_value(c,
                         has_schema ? "SELECT has_schema_privilege('holdfast', 'CREATE')"
                                    : "SELECT has_database_privilege(current_database(), 'CREATE')",
                         NULL, is_allowed, sizeof is_allowed);
    if (is_allowed[0] != 't') {
        ctl_say(
            "the role %s is not allowed to create tables in the schema holdfast of the database %s",
            PQuser(c), PQdb(c));
        ctl_hint("in psql: CREATE DATABASE NAME OWNER %s ENCODING 'UTF8' TEMPLATE template0",
                 PQuser(c));
        return false;
    }
    (void)postgres_value(c, "SELECT cluster_id FROM holdfast.cluster", NULL, owner, sizeof owner);
    bool is_ours = strcmp(owner, s->cluster_id) == 0;
    s->has_history = s->has_history || is_ours;
    if (owner[0] != '\0' && !is_ours) {
        ctl_say("the database %s holds the orders of another holdfast cluster, %s", PQdb(c), owner);
        ctl_hint("use an empty database; to restore that cluster, see "
                 "docs/operations/backup-and-restore.md");
        return false;
    }
    return true;
}

static bool check_server(PGconn *c)
{
    char encoding[256];
    if (PQserverVersion(c) < SERVER_VERSION_MIN) {
        ctl_say("holdfast needs PostgreSQL %d or newer", SERVER_VERSION_MIN / 10000);
        return false;
    }
    if (connect_has_other_encoding(c, encoding, sizeof encoding)) {
        ctl_say("%s", encoding);
        ctl_hint("in psql: CREATE DATABASE NAME OWNER %s ENCODING 'UTF8' TEMPLATE template0",
                 PQuser(c));
        return false;
    }
    return true;
}

static void warn_of_other_pg_dump(PGconn *c)
{
    static const char before[] = "(PostgreSQL) ";
    struct text output = TEXT_INIT;
    char path[PATH_MAX];
    const char *program = host_paths_postgres("pg_dump", path);
    const char *version = host_run(HOST_WORDS(program, "--version"), &output) == 0
                              ? strstr(text_cstring(&output), before)
                              : NULL;
    long server = PQserverVersion(c) / 10000;
    long client = version != NULL ? strtol(version + strlen(before), NULL, 10) : 0;
    if (client < server) {
        ctl_say("warning: backing up PostgreSQL %ld requires pg_dump %ld", server, server);
        ctl_hint("install the client programs of PostgreSQL %ld (Debian: postgresql-client-%ld); "
                 "or back up PostgreSQL yourself and add --no-postgres to backup.conf",
                 server, server);
    } else if (client > server) {
        ctl_say("warning: the server has PostgreSQL %ld, but this host has pg_dump %ld. To restore "
                "the backup, you will need a server of version %ld or newer",
                server, client, client);
    }
    text_close(&output);
}

static bool keep_password(struct setup *s, const PGconn *c)
{
    const char *password = PQpass(c);
    if (!str_copy(s->password, sizeof s->password, str_from(password)) ||
        strpbrk(password, "\r\n") != NULL || !str_is_utf8(str_from(password))) {
        ctl_say("the PostgreSQL password must be a single line of UTF-8 with at most %d bytes",
                SETUP_PASSWORD_SIZE - 1);
        return false;
    }
    return true;
}

static const char *advise_on_connection(const struct setup *s)
{
    if (s->replaced_id != 0) {
        return "allow the new host in pg_hba.conf. If PostgreSQL ran on the lost host, restore it "
               "first: see docs/operations/cluster.md, If host 1 is lost";
    }
    if (s->hosts_known > 0) {
        return "allow the new hosts to connect: see docs/operations/cluster.md, "
               "Grow from one host to three";
    }
    return "check the URL, the password in PGPASSWORD, and listen_addresses and pg_hba.conf on the "
           "server";
}

bool database_check(struct setup *s, bool warns)
{
    char error[CONNECT_ERROR_SIZE];
    PGconn *c = open_database(s, error);
    if (c == NULL) {
        ctl_say("cannot connect to PostgreSQL at %s: %s", s->url, error);
        ctl_hint("%s", advise_on_connection(s));
        return false;
    }
    bool good = keep_password(s, c) && check_server(c) && check_owner(s, c);
    if (good && warns && config_runs(s, SERVICE_BACKUP)) {
        warn_of_other_pg_dump(c);
    }
    PQfinish(c);
    return good && check_as_node(s);
}

uint64_t database_count_events(const struct setup *s)
{
    char error[CONNECT_ERROR_SIZE], count[32] = "";
    PGconn *c = open_database(s, error);
    if (c != NULL) {
        (void)postgres_value(c, "SELECT sum(sequence) FROM holdfast.watermark", NULL, count,
                             sizeof count);
    }
    PQfinish(c);
    return strtoull(count, NULL, 10);
}

/* ---- the schema ---- */

bool database_create_schema(struct setup *s)
{
    struct text url = TEXT_INIT;
    config_append_url(s, "pgpass", &url);
    bool good = host_must_ctl(s, HOST_WORDS("migrate", "up", "--postgres-url", text_cstring(&url)));
    text_close(&url);
    return good;
}
