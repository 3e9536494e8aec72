/* child: the one way in which holdfastctl runs another program.
 *
 *     const char *arguments[] = {"pg_dump", "--version", NULL};
 *     struct child_options options = {.arguments = arguments};
 *     int status = child_run(&options, &output, NULL);
 *
 * The child inherits whatever the options do not change, including the ignored SIGPIPE. It applies them in the order of
 * the fields. If a step fails, it writes the reason to its standard error and exits with CHILD_CANNOT_EXECUTE. */
#ifndef TOOLS_CTL_CHILD_H
#define TOOLS_CTL_CHILD_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/text.h"

#define CHILD_CANNOT_EXECUTE 127
#define CHILD_ERROR          INT_MIN

struct child_options {
    bool has_own_session;              /* so that signals from the terminal do not reach it */
    int input_fd, output_fd, error_fd; /* become its standard streams; 0: inherited */
    /* Runs in the child, for example to change its user. Reports a failure with child_fail. */
    void (*prepare)(const void *context);
    const void *context;
    int parent_death_signal;      /* is sent to it when the calling thread ends; 0: none */
    char *const *environment;     /* NULL: inherited */
    const char *const *arguments; /* the first is a path, or a name to look up in PATH */
};

/* Returns the process ID, or -1 with errno set. The caller keeps its descriptors, and must reap the child. */
pid_t child_start(const struct child_options *options);

/* Waits without a timeout. Returns the exit status, or the negated number of the signal that killed the child. Returns
 * CHILD_ERROR with errno set if it cannot wait, or if `child` is the -1 from child_start. */
int child_wait(pid_t child);

/* Starts a program, waits for it and returns as child_wait does. Appends the first MiB of its standard output to
 * `output`, and of its standard error to `errors`. They may be the same text. NULL leaves a stream to the options. */
int child_run(const struct child_options *options, struct text *output, struct text *errors);

/* For `prepare`: writes "cannot ACTION OBJECT" with errno's text, and exits with CHILD_CANNOT_EXECUTE. */
_Noreturn void child_fail(const char *action, const char *object);

#endif
