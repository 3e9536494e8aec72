#include "tools/ctl/core/child.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define CAPTURE_SIZE_MAX (1 << 20)

/* ---- in the child ---- */

_Noreturn void child_fail(const char *action, const char *object)
{
    dprintf(STDERR_FILENO, "cannot %s %s: %s\n", action, object, strerror(errno));
    _exit(CHILD_CANNOT_EXECUTE);
}

static bool redirect(int fd, int stream)
{
    return fd == 0 || dup2(fd, stream) >= 0;
}

_Noreturn static void execute(const struct child_options *options, pid_t parent)
{
    const char *program = options->arguments[0];
    if (options->has_own_session) {
        (void)setsid();
    }
    if (!redirect(options->input_fd, STDIN_FILENO) ||
        !redirect(options->output_fd, STDOUT_FILENO) ||
        !redirect(options->error_fd, STDERR_FILENO)) {
        child_fail("redirect the standard streams of", program);
    }
    if (options->prepare != NULL) {
        options->prepare(options->context);
    }
    /* A change of user clears this setting, so it follows `prepare`. */
    if (options->parent_death_signal != 0 &&
        (prctl(PR_SET_PDEATHSIG, (long)options->parent_death_signal) < 0 || getppid() != parent)) {
        child_fail("start", program);
    }
    char *const *environment = options->environment != NULL ? options->environment : environ;
    char *const *arguments; /* exec does not change them, although its type allows that */
    memcpy(&arguments, &options->arguments, sizeof arguments);
    if (strchr(program, '/') != NULL) {
        execve(program, arguments, environment); /* execvpe would pass a damaged file to sh */
    } else {
        execvpe(program, arguments, environment);
    }
    child_fail("run", program);
}

/* ---- in the parent ---- */

pid_t child_start(const struct child_options *options)
{
    pid_t parent = getpid();
    pid_t child = fork();
    if (child == 0) {
        execute(options, parent);
    }
    return child;
}

int child_wait(pid_t child)
{
    int status = 0;
    while (child < 0 || waitpid(child, &status, 0) < 0) {
        if (child < 0 || errno != EINTR) {
            return CHILD_ERROR;
        }
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

/* Unlike a pipe, a file cannot fill up, and we need not wait for a daemon that has inherited it. */
static int open_capture(void)
{
    int fd = memfd_create("output", MFD_CLOEXEC);
    if (fd == 0) { /* our standard input is closed, and the options cannot name descriptor 0 */
        fd = fcntl(0, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
        close(0);
    }
    return fd;
}

static void close_capture(int fd, struct text *to)
{
    if (fd < 0) {
        return;
    }
    char part[4096];
    ssize_t size;
    for (off_t at = 0; at < CAPTURE_SIZE_MAX && (size = pread(fd, part, sizeof part, at)) > 0;
         at += size) {
        text_append(to, part, (size_t)size);
    }
    close(fd);
}

int child_run(const struct child_options *options, struct text *output, struct text *errors)
{
    struct child_options captured = *options;
    if (output != NULL) {
        captured.output_fd = open_capture();
    }
    if (errors != NULL) {
        captured.error_fd = errors == output ? captured.output_fd : open_capture();
    }
    bool is_open = captured.output_fd >= 0 && captured.error_fd >= 0;
    int status = is_open ? child_wait(child_start(&captured)) : CHILD_ERROR;
    int error = errno;
    if (output != NULL) {
        close_capture(captured.output_fd, output);
    }
    if (errors != NULL && errors != output) {
        close_capture(captured.error_fd, errors);
    }
    errno = error;
    return status;
}
