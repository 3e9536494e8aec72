/* Chooses the dumps for backup restore and loads them with pg_restore, each in one transaction.
 *
 * The role that connects becomes the owner of all objects. Grants are restored, so the roles that
 * they name must exist; that is checked first, because grants come at the end of a long restore. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "storage/backup/log.h"
#include "tools/ctl/backup/pg_program.h"
#include "tools/ctl/backup/pg_versions.h"
#include "tools/ctl/backup/restore.h"

/* ---- choosing ---- */

/* The dumps with one INDEX, in the order of the servers. NULL: that server has none. */
struct dump_set {
    const struct backup_file *of_server[SERVERS_MAX];
};

static const struct backup_file *find_dump(const struct backup_files *dumps, const char *server,
                                           uint64_t index_min, uint64_t index_max)
{
    for (size_t i = 0; i < dumps->count; i++) {
        const struct backup_file *dump = &dumps->items[i];
        if (dump->index >= index_min && dump->index <= index_max &&
            strcmp(dump->server, server) == 0) {
            return dump;
        }
    }
    return NULL;
}

/* Returns false if a dump that an empty server needs is missing or damaged. A server needs none if
 * it was added later. */
static bool collect_set(const struct backup_files *dumps, uint64_t index,
                        const struct postgres_servers *servers, const bool *is_empty,
                        struct dump_set *set)
{
    char error[BACKUP_ERROR_SIZE];
    *set = (struct dump_set){0};
    for (size_t i = 0; i < servers->count; i++) {
        const char *name = servers->items[i].name;
        const struct backup_file *dump = is_empty[i] ? find_dump(dumps, name, index, index) : NULL;
        if (is_empty[i] && dump == NULL && (i == 0 || find_dump(dumps, name, 0, index) != NULL)) {
            return false;
        }
        if (dump != NULL && backup_dump_verify(dump->path, error) < 0) {
            ctl_say("warning: skipping the dump %s", error);
            return false;
        }
        set->of_server[i] = dump;
    }
    return true;
}

/* Whether the log has every entry after `index` up to the restored state. */
static bool can_roll_forward(const struct restore_point *point, uint64_t index)
{
    char ignored[BACKUP_ERROR_SIZE];
    struct backup_log log;
    struct segment_record record;
    backup_log_init(&log, point->folder, index + 1, NULL);
    while (log.next_index <= point->index && backup_log_next(&log, &record, ignored) > 0) {
    }
    backup_log_close(&log);
    return log.next_index > point->index;
}

/* Prefers the newest set that the log can roll forward, then the oldest set that is ahead. */
static bool choose_set(const struct restore_point *point, const struct postgres_servers *servers,
                       const bool *is_empty, struct dump_set *set)
{
    const struct backup_files *dumps = &point->folder->files[BACKUP_DUMP];
    uint64_t tried = 0;
    for (size_t i = dumps->count; i-- > 0;) {
        uint64_t index = dumps->items[i].index;
        if (index > point->index || index == tried) {
            continue;
        }
        if (!can_roll_forward(point, index)) {
            break;
        }
        if (collect_set(dumps, index, servers, is_empty, set)) {
            return true;
        }
        tried = index;
    }
    for (size_t i = 0; i < dumps->count; i++) {
        uint64_t index = dumps->items[i].index;
        if (index > point->index && index != tried &&
            collect_set(dumps, index, servers, is_empty, set)) {
            return true;
        }
        tried = index;
    }
    return false;
}

/* ---- loading ---- */

/* Appends "CREATE ROLE x;" if the line of SQL grants something to a role that does not exist. */
static void check_grantee(PGconn *c, char *line, struct text *missing)
{
    if (strncmp(line, "GRANT ", 6) != 0 && strncmp(line, "ALTER DEFAULT PRIVILEGES ", 25) != 0) {
        return;
    }
    char *role = strstr(line, " TO ");
    char *end = strstr(line, " WITH GRANT OPTION;");
    end = end != NULL ? end : strrchr(line, ';');
    if (role == NULL || end == NULL || end < role) {
        return;
    }
    role += strlen(" TO ");
    *end = '\0';
    struct text statement = TEXT_INIT;
    text_appendf(&statement, " CREATE ROLE %s;", role);
    if (strcmp(role, "PUBLIC") != 0 && strstr(text_cstring(missing), statement.data) == NULL &&
        postgres_value(c, "SELECT WHERE to_regrole($1) IS NULL", role, NULL, 0) == 1) {
        text_append(missing, statement.data, statement.len);
    }
    text_close(&statement);
}

static enum ctl_exit run_pg_restore(const char *const *arguments, const char *dump,
                                    PGconn *connection)
{
    char error[BACKUP_ERROR_SIZE];
    if (pg_program_run(arguments, connection, error) < 0) {
        int fd = open(dump, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) {
            pg_versions_explain(fd, connection, error);
            close(fd);
        }
        ctl_say("%s", error);
        ctl_hint("read the messages of pg_restore above");
        return CTL_FAILURE;
    }
    return CTL_OK;
}

static enum ctl_exit check_roles(PGconn *c, const char *server, const char *dump)
{
    char option[64];
    int fd = memfd_create("schema", 0); /* pg_restore inherits it */
    FILE *sql = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (sql == NULL) {
        ctl_say("cannot create a temporary file: %s", strerror(errno));
        return CTL_FAILURE;
    }
    snprintf(option, sizeof option, "--file=/proc/self/fd/%d", fd);
    const char *const arguments[] = {
        "pg_restore", "--schema-only", "--no-owner", option, "--", dump, NULL};
    enum ctl_exit rv = run_pg_restore(arguments, dump, NULL);
    struct text missing = TEXT_INIT;
    char *line = NULL;
    size_t size = 0;
    while (rv == CTL_OK && getline(&line, &size, sql) > 0) {
        check_grantee(c, line, &missing);
    }
    free(line);
    (void)fclose(sql);
    if (missing.len > 0) {
        ctl_say("%s grants permissions to roles that do not exist on the server '%s'", dump,
                server);
        ctl_hint("create the roles first, with LOGIN and a password if they are in use:%s",
                 missing.data);
        rv = CTL_REFUSED;
    }
    text_close(&missing);
    return rv;
}

static enum ctl_exit check_server(PGconn *c, const char *server, const char *dump)
{
    if (postgres_value(c, "SELECT FROM pg_namespace WHERE nspname = 'holdfast'", NULL, NULL, 0) !=
        0) {
        ctl_say("the database on the server '%s' already has the schema holdfast, without cluster "
                "data; the dump can only be loaded if that schema does not exist",
                server);
        ctl_hint(
            "use a new database, or run this in the existing one: DROP SCHEMA holdfast CASCADE");
        return CTL_REFUSED;
    }
    return check_roles(c, server, dump);
}

enum ctl_exit restore_dumps(struct ctl_servers *servers, const bool is_empty[static SERVERS_MAX],
                            const struct restore_point *point, bool *loaded)
{
    const struct postgres_servers *known = &servers->known;
    struct dump_set set;
    *loaded = false;
    if (memchr(is_empty, 1, known->count) == NULL || point->folder->files[BACKUP_DUMP].count == 0) {
        return CTL_OK;
    }
    if (!choose_set(point, known, is_empty, &set)) {
        ctl_say("%s: has no intact dump that can be rolled forward to the requested state",
                point->folder->path);
        ctl_hint(
            "run holdfastctl backup verify DIR, and choose an --index in a range that has dumps");
        return CTL_FAILURE;
    }
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < known->count && rv == CTL_OK; i++) {
        if (set.of_server[i] != NULL) {
            rv =
                check_server(servers->connections[i], known->items[i].name, set.of_server[i]->path);
        }
    }
    for (size_t i = 0; i < known->count && rv == CTL_OK; i++) {
        if (set.of_server[i] != NULL) {
            const char *const arguments[] = {
                "pg_restore", "--single-transaction", "--no-owner", "--no-tablespaces",
                "--",         set.of_server[i]->path, NULL};
            ctl_say("loading %s into the server '%s'", set.of_server[i]->path,
                    known->items[i].name);
            rv = run_pg_restore(arguments, set.of_server[i]->path, servers->connections[i]);
            *loaded = true;
        }
    }
    return rv;
}
