#include "base/check.h"

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"

static char exit_message[64]; /* empty: running out of memory aborts */

static bool exits_for_memory(void)
{
    return errno == ENOMEM && exit_message[0] != '\0';
}

static void abort_cb(int number)
{
    if (exits_for_memory()) {
        if (log_get_format() == LOG_FORMAT_JSON || log_is_service()) {
            log_print(LOG_LEVEL_ERROR, "%s", exit_message);
        } else {
            (void)!write(STDERR_FILENO, exit_message, strlen(exit_message));
        }
        log_exit(EXIT_FAILURE);
    }
    (void)raise(number); /* SA_RESETHAND: now it ends the process */
}

void check_exit_without_memory(const char *program)
{
    struct sigaction action = {.sa_handler = abort_cb, .sa_flags = (int)SA_RESETHAND | SA_NODEFER};
    snprintf(exit_message, sizeof exit_message, "%s: out of memory\n", program);
    CHECK(sigaction(SIGABRT, &action, NULL) == 0);
}

_Noreturn void check_failed(const char *file, int line, const char *expression)
{
    if (!exits_for_memory()) {
        log_print(LOG_LEVEL_ERROR, "%s:%d: check failed: %s\n", file, line, expression);
    }
    log_flush();
    abort();
}

static void *check_memory(void *memory)
{
    return memory != NULL ? memory : (check_failed("memory", 0, "out of memory"), NULL);
}

void *check_malloc(size_t size)
{
    return check_memory(malloc(size));
}

void *check_calloc(size_t count, size_t size)
{
    return check_memory(calloc(count, size));
}

void *check_realloc(void *old, size_t size)
{
    return check_memory(realloc(old, size));
}

char *check_strdup(const char *text)
{
    return check_memory(strdup(text));
}
