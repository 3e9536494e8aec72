#include "tools/ctl/serve/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/ctl/core/child.h"

#define STREAMS 3

/* ---- in the child ---- */

/* A container may forbid both. The programs then run with what it allows. */
static void try_limits(const struct unit *u)
{
    const struct unit_rules *rules = u->rules;
    if (u->has_user && rules->open_files != 0) {
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){rules->open_files, rules->open_files});
    }
    int fd =
        rules->oom_adjust != NULL ? open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        dprintf(fd, "%s", rules->oom_adjust);
        close(fd);
    }
}

static int set_capabilities(uint32_t mask)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{mask, mask, mask}};
    return (int)syscall(SYS_capset, &header, sets);
}

static void become_user(const struct unit *u)
{
    if (prctl(PR_SET_KEEPCAPS, 1L, 0L, 0L, 0L) < 0 ||
        setgroups((size_t)u->groups_count, u->groups) < 0 || setgid(u->gid) < 0 ||
        setuid(u->uid) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) < 0) {
        child_fail("become the user", u->service->user);
    }
    /* If root lacks the capability, the gateway can still use high ports. */
    if (u->rules->binds_low_ports && set_capabilities(1u << CAP_NET_BIND_SERVICE) == 0) {
        (void)prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_RAISE, (long)CAP_NET_BIND_SERVICE, 0L, 0L);
    } else if (set_capabilities(0) < 0) {
        child_fail("drop the capabilities of", u->service->user);
    }
}

static void reset_signals(const struct unit *u)
{
    sigset_t none;
    signal(SIGINT, SIG_IGN); /* discards a Ctrl-C that arrived before setsid */
    signal(SIGINT, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    /* A reload must not kill a program that has not installed its handler yet. */
    signal(SIGHUP, u->rules->reloads ? SIG_IGN : SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static void prepare_cb(const void *context)
{
    const struct unit *u = context;
    closefrom(STREAMS);
    umask(S_IRWXG | S_IRWXO);
    try_limits(u);
    if (u->has_user) {
        become_user(u);
    }
    if (chdir("/") < 0) {
        child_fail("start", u->service->unit);
    }
    reset_signals(u);
}

/* ---- in the parent ---- */

pid_t spawn_unit(const struct unit *u, const struct words *arguments, int outputs[static 2])
{
    int pipes[STREAMS][2] = {{0}}; /* standard input is an empty pipe, which needs no /dev/null */
    int opened = 0;
    while (opened < STREAMS && pipe2(pipes[opened], O_CLOEXEC) == 0) {
        opened++;
    }
    struct child_options options = {
        .has_own_session = true,
        .input_fd = pipes[STDIN_FILENO][0],
        .output_fd = pipes[STDOUT_FILENO][1],
        .error_fd = pipes[STDERR_FILENO][1],
        .prepare = prepare_cb,
        .context = u,
        .parent_death_signal = SIGKILL,
        .environment = u->environment.items,
        .arguments = (const char *const *)arguments->items,
    };
    pid_t child = opened == STREAMS ? child_start(&options) : -1;
    int error = errno;
    for (int fd = 0; fd < opened; fd++) {
        close(pipes[fd][1]);
        if (child > 0 && fd != STDIN_FILENO) {
            (void)fcntl(pipes[fd][0], F_SETFL, O_NONBLOCK);
            outputs[fd - 1] = pipes[fd][0];
        } else {
            close(pipes[fd][0]);
        }
    }
    errno = error;
    return child;
}
