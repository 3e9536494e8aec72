#include "tools/ctl/top/terminal.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#include "base/check.h"

/* Another screen without a cursor, on which lines are cut and not broken; and back. */
#define ENTER "\033[?1049h\033[?25l\033[?7l\033[2J"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"

static struct sigaction abort_before;
static struct termios before;
static volatile sig_atomic_t entered;
static int signals = -1, ended_by;
static sigset_t handled, blocked_before;

bool terminal_is_there(void)
{
    const char *term = getenv("TERM");
    return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && term != NULL &&
           strcmp(term, "dumb") != 0;
}

void terminal_get_size(size_t *width, size_t *height)
{
    struct winsize size = {.ws_col = 0};
    bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;
    *width = known ? size.ws_col : 80;
    *height = known ? size.ws_row : 24;
}

/* After a failure the terminal is gone, which the next wait finds out. */
static void write_all(const char *data, size_t size)
{
    while (size > 0) {
        ssize_t n = write(STDOUT_FILENO, data, size);
        if (n < 0 && errno != EINTR) {
            return;
        }
        data += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
    }
}

static void restore(void)
{
    if (entered) {
        entered = 0;
        write_all(LEAVE, sizeof LEAVE - 1);
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    }
}

static void crash(int number)
{
    int error = errno; /* check_exit_without_memory reads it */
    restore();
    sigaction(SIGABRT, &abort_before, NULL);
    errno = error;
    (void)raise(number); /* SA_RESETHAND: now it ends the process */
}

static void take_screen(void)
{
    struct termios raw;
    (void)tcgetattr(STDIN_FILENO, &before);
    raw = before;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    entered = 1;
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
    write_all(ENTER, sizeof ENTER - 1);
}

void terminal_enter(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH, SIGTSTP};
    static const int crashes[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
    struct sigaction action = {.sa_handler = crash, .sa_flags = (int)SA_RESETHAND | SA_NODEFER};
    sigaction(SIGABRT, NULL, &abort_before);
    sigemptyset(&handled);
    for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
        sigaddset(&handled, ends[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(crashes); i++) {
        sigaction(crashes[i], &action, NULL);
    }
    sigprocmask(SIG_BLOCK, &handled, &blocked_before);
    signals = signalfd(-1, &handled, SFD_CLOEXEC | SFD_NONBLOCK);
    CHECK(signals >= 0);
    take_screen();
}

static enum terminal_event take_signal(void)
{
    struct signalfd_siginfo info;
    if (read(signals, &info, sizeof info) != (ssize_t)sizeof info) {
        return TERMINAL_CHANGE;
    }
    switch (info.ssi_signo) {
    case SIGWINCH:
        return TERMINAL_CHANGE;
    case SIGTSTP: /* Ctrl-Z */
        restore();
        (void)raise(SIGSTOP);
        take_screen();
        return TERMINAL_CHANGE;
    case SIGINT:
        return TERMINAL_QUIT;
    default:
        ended_by = (int)info.ssi_signo;
        return TERMINAL_GONE;
    }
}

enum terminal_event terminal_wait(int fd, uint64_t timeout_ms)
{
    struct pollfd all[] = {{.fd = signals, .events = POLLIN},
                           {.fd = STDIN_FILENO, .events = POLLIN},
                           {.fd = fd, .events = POLLIN}};
    if (poll(all, ARRAY_COUNT(all), (int)timeout_ms) <= 0) {
        return TERMINAL_TIME;
    }
    if (all[0].revents != 0) {
        return take_signal();
    }
    if (all[1].revents != 0) {
        char key;
        ssize_t n = read(STDIN_FILENO, &key, 1);
        return n <= 0 ? TERMINAL_GONE : key == 'q' || key == 'Q' ? TERMINAL_QUIT : TERMINAL_CHANGE;
    }
    return TERMINAL_INPUT;
}

/* From the top left on, each line to its end, then what is left of the last picture. */
void terminal_show(const struct text *lines)
{
    struct text out = TEXT_INIT;
    text_appendf(&out, "\033[H");
    for (const char *at = text_cstring(lines); *at != '\0';) {
        size_t len = strcspn(at, "\n");
        text_append(&out, at, len);
        at += len + (at[len] == '\n' ? 1 : 0);
        text_appendf(&out, "\033[K%s",
                     *at != '\0' ? "\r\n" : ""); /* the last one must not scroll */
    }
    text_appendf(&out, "\033[J");
    write_all(text_cstring(&out), out.len);
    text_close(&out);
}

void terminal_leave(void)
{
    restore();
    close(signals);
    if (ended_by != 0) {
        (void)signal(ended_by, SIG_DFL);
        (void)raise(ended_by); /* comes when it is not blocked any more */
    }
    sigprocmask(SIG_SETMASK, &blocked_before, NULL);
}
