#include "tools/ctl/backup/pg_program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"

#define EXIT_NOT_STARTED 127

/* The option --dbname with all settings of the connection but its secrets, which every user of the
 * host could read on a command line. */
static void describe_connection(PGconn *connection, struct text *option)
{
    PQconninfoOption *settings = PQconninfo(connection);
    CHECK(settings != NULL);
    text_appendf(option, "--dbname=");
    for (const PQconninfoOption *s = settings; s->keyword != NULL; s++) {
        if (s->val == NULL || s->val[0] == '\0' || strcmp(s->dispchar, "*") == 0) {
            continue;
        }
        text_appendf(option, "%s='", s->keyword);
        for (const char *c = s->val; *c != '\0'; c++) {
            text_appendf(option, "%s%c", *c == '\'' || *c == '\\' ? "\\" : "", *c);
        }
        text_appendf(option, "' ");
    }
    PQconninfoFree(settings);
}

_Noreturn static void execute(const char *const *arguments, PGconn *connection, pid_t parent)
{
    char *argv[PG_PROGRAM_ARGUMENTS_MAX + 2] = {check_strdup(arguments[0])};
    size_t count = 1;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent) {
        _exit(EXIT_FAILURE);
    }
    if (connection != NULL) {
        struct text option = TEXT_INIT;
        describe_connection(connection, &option);
        argv[count++] = option.data;
        if (PQpass(connection)[0] != '\0') {
            CHECK(setenv("PGPASSWORD", PQpass(connection), 1) == 0);
        }
    }
    for (size_t i = 1; arguments[i] != NULL; i++) {
        CHECK(i < PG_PROGRAM_ARGUMENTS_MAX);
        argv[count++] = check_strdup(arguments[i]);
    }
    execvp(argv[0], argv);
    _exit(EXIT_NOT_STARTED);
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
        log_write_as(name, strstr(line, ": error: ") != NULL ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN,
                     line);
    }
    free(line);
    fclose(lines);
}

/* As fork, but the parent returns only after it has logged all that the child writes to stderr. The pipe becomes stderr
 * before the fork: in the child libuv closes two descriptors by number, and a backup job has reused those numbers. */
static pid_t fork_and_log(const char *name)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }
    int own = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    pid_t child = own >= 0 && dup2(ends[1], STDERR_FILENO) >= 0 ? fork() : -1;
    if (child == 0) {
        return 0;
    }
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

int pg_program_run(const char *const *arguments, PGconn *connection,
                   char error[static BACKUP_ERROR_SIZE])
{
    const char *name = arguments[0];
    pid_t parent = getpid();
    pid_t child = log_get_format() == LOG_FORMAT_JSON ? fork_and_log(name) : fork();
    if (child == 0) {
        execute(arguments, connection, parent);
    }
    int status = 0;
    while (child < 0 || waitpid(child, &status, 0) < 0) {
        if (child < 0 || errno != EINTR) {
            return backup_fail(error, "cannot run %s: %s", name, strerror(errno));
        }
    }
    if (!WIFEXITED(status)) {
        return backup_fail(error, "%s was ended by signal %d", name, WTERMSIG(status));
    }
    if (WEXITSTATUS(status) == EXIT_NOT_STARTED) {
        return backup_fail(error, "cannot run %s: install PostgreSQL's client programs", name);
    }
    return WEXITSTATUS(status) == 0
               ? 0
               : backup_fail(error, "%s failed with exit status %d", name, WEXITSTATUS(status));
}
