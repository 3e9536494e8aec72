#include "tools/ctl/backup/pg_program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/log.h"
#include "base/text.h"
#include "tools/ctl/core/child.h"

static const char *find_setting(const PQconninfoOption *settings, const char *keyword)
{
    for (const PQconninfoOption *s = settings; s->keyword != NULL; s++) {
        if (s->val != NULL && strcmp(s->keyword, keyword) == 0) {
            return s->val;
        }
    }
    return "";
}

/* The settings that libpq chooses by itself in this environment. PQconndefaults lacks those that it chooses only for a
 * connection, so this prepares one, which the invalid port ends before it opens a socket. The placeholders keep the port,
 * the user and the database from ever counting as defaults. */
static PQconninfoOption *read_defaults(const char *service)
{
    const char *const keywords[] = {"service", "port", "user", "dbname", "password", NULL};
    const char *const values[] = {service, "0", "\t", "\t", "\t", NULL};
    PGconn *unused = PQconnectStartParams(keywords, values, 0);
    PQconninfoOption *defaults = PQconninfo(unused);
    CHECK(defaults != NULL);
    PQfinish(unused);
    return defaults;
}

/* The option --dbname with the settings of the connection. It omits secrets, which every user of the host could read on
 * a command line, and defaults, because the program may have an older libpq that refuses their keywords. */
static void describe_connection(PGconn *connection, struct text *option)
{
    PQconninfoOption *settings = PQconninfo(connection);
    CHECK(settings != NULL);
    PQconninfoOption *defaults = read_defaults(find_setting(settings, "service"));
    text_appendf(option, "--dbname=");
    for (const PQconninfoOption *s = settings; s->keyword != NULL; s++) {
        if (s->val == NULL || s->val[0] == '\0' || strcmp(s->dispchar, "*") == 0) {
            continue;
        }
        if (strcmp(s->keyword, "service") != 0 &&
            strcmp(s->val, find_setting(defaults, s->keyword)) == 0) {
            continue;
        }
        text_appendf(option, "%s='", s->keyword);
        for (const char *c = s->val; *c != '\0'; c++) {
            text_appendf(option, "%s%c", *c == '\'' || *c == '\\' ? "\\" : "", *c);
        }
        text_appendf(option, "' ");
    }
    PQconninfoFree(defaults);
    PQconninfoFree(settings);
}

static void set_password_cb(const void *connection)
{
    if (connection != NULL && PQpass(connection)[0] != '\0') {
        CHECK(setenv("PGPASSWORD", PQpass(connection), 1) == 0);
    }
}

/* Logs each line that the program writes, until it ends. Closes fd. */
static void log_lines(const char *name, int fd)
{
    FILE *lines = fdopen(fd, "r");
    char *line = NULL;
    size_t size = 0;
    CHECK(lines != NULL);
    while (getline(&line, &size, lines) > 0) {
        line[strcspn(line, "\n")] = '\0';
        if (log_get_format() == LOG_FORMAT_TEXT) {
            fprintf(stderr, "%s\n", line);
            continue;
        }
        log_write_as(name, strstr(line, ": error: ") != NULL ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN,
                     line);
    }
    free(line);
    fclose(lines);
}

/* As child_start, but returns only after it has logged all that the child writes to stderr. The pipe becomes stderr
 * before the fork: in the child libuv closes two descriptors by number, and a backup job has reused those numbers. */
static pid_t start_and_log(const char *name, const struct child_options *options)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }
    int own = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    pid_t child = own >= 0 && dup2(ends[1], STDERR_FILENO) >= 0 ? child_start(options) : -1;
    int error = errno;
    if (own >= 0) {
        CHECK(dup2(own, STDERR_FILENO) >= 0);
        close(own);
    }
    close(ends[1]);
    log_lines(name, ends[0]);
    errno = error;
    return child;
}

static int check_status(const char *name, int status, char error[static BACKUP_ERROR_SIZE])
{
    if (status == CHILD_ERROR) {
        return backup_fail(error, "cannot run %s: %s", name, strerror(errno));
    }
    if (status < 0) {
        return backup_fail(error, "%s was killed by signal %d", name, -status);
    }
    if (status == CHILD_CANNOT_EXECUTE) {
        return backup_fail(error, "cannot run %s: install PostgreSQL's client programs", name);
    }
    return status == 0 ? 0 : backup_fail(error, "%s failed with exit status %d", name, status);
}

int pg_program_run(const char *const *arguments, PGconn *connection,
                   char error[static BACKUP_ERROR_SIZE])
{
    char path[PATH_MAX];
    const char *all[PG_PROGRAM_ARGUMENTS_MAX + 2] = {host_paths_postgres(arguments[0], path)};
    size_t count = 1;
    struct text dbname = TEXT_INIT;
    if (connection != NULL) {
        describe_connection(connection, &dbname);
        all[count++] = text_cstring(&dbname);
    }
    for (size_t i = 1; arguments[i] != NULL; i++) {
        CHECK(i < PG_PROGRAM_ARGUMENTS_MAX);
        all[count++] = arguments[i];
    }
    struct child_options options = {
        .prepare = set_password_cb,
        .context = connection,
        .parent_death_signal = SIGKILL,
        .arguments = all,
    };
    pid_t child = log_is_service() ? start_and_log(arguments[0], &options) : child_start(&options);
    int rv = check_status(arguments[0], child_wait(child), error);
    text_close(&dbname);
    return rv;
}

int pg_program_dump(PGconn *connection, const char *schema, const char *path,
                    char error[static BACKUP_ERROR_SIZE])
{
    char part[BACKUP_PATH_SIZE + 16];
    snprintf(part, sizeof part, "%s%s.part", path[0] == '/' ? "" : "./", path);
    const char *const dump[] = {"pg_dump",
                                "--format=custom",
                                "--schema",
                                schema,
                                "--no-password",
                                "--lock-wait-timeout=60000",
                                "--file",
                                part,
                                NULL};
    /* This reads and decompresses every table, which a listing of the contents would not. */
    const char *const check[] = {"pg_restore", "--file=/dev/null", part, NULL};
    if (pg_program_run(dump, connection, error) < 0 || pg_program_run(check, NULL, error) < 0 ||
        backup_dump_commit(path, error) < 0) {
        (void)unlink(part);
        return -1;
    }
    return 0;
}
