/* top: see top.h. */
#include "tools/ctl/top/top.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/context.h"
#include "tools/ctl/top/terminal.h"

#define EACH_MS     1000
#define PATIENCE_MS 1000 /* for a node that does not answer */
#define COLUMNS                                                                                    \
    "status, orders_per_second, paid_per_second, refused_per_second, commit_p50_us, "              \
    "commit_p99_us, queue, events_pending, persist_lag_ms, webhooks_pending, webhooks_lag_ms"

/* ---- one picture ---- */

static enum ctl_exit print_once(struct ctl *ctl, const char *about)
{
    struct top_sampler *sampler = top_sampler_open(ctl);
    json_t *sample = top_sample(sampler);
    if (sample != NULL) { /* rates need two */
        clock_sleep_ms(EACH_MS);
        json_decref(sample);
        sample = top_sample(sampler);
    }
    top_sampler_close(sampler);
    if (sample == NULL) {
        return CTL_UNREACHABLE;
    }
    if (ctl->output.format == OUTPUT_TABLE) {
        struct text lines = TEXT_INIT;
        const struct top_view view = {
            .width = ctl->output.width, .context = about, .color = ctl->output.color};
        top_draw(sample, &view, &lines);
        fputs(text_cstring(&lines), stdout);
        text_close(&lines);
        json_decref(sample);
    } else {
        ctl_print(ctl, COLUMNS, sample);
    }
    return CTL_OK;
}

/* ---- who asks the nodes ---- */

/* Writes a line of JSON for each sample, until nobody reads them. */
static _Noreturn void ask_nodes(struct ctl *ctl, int to)
{
    int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)dup2(nowhere, STDERR_FILENO); /* the picture says that nobody answers */
    (void)dup2(nowhere, STDIN_FILENO);
    (void)dup2(nowhere, STDOUT_FILENO);
    ctl->timeout_ms = ctl->timeout_ms < PATIENCE_MS ? ctl->timeout_ms : PATIENCE_MS;
    struct top_sampler *sampler = top_sampler_open(ctl);
    for (;;) {
        uint64_t begin_ms = clock_monotonic_ms();
        json_t *sample = top_sample(sampler);
        if (sample != NULL &&
            (json_dumpfd(sample, to, JSON_COMPACT) != 0 || write(to, "\n", 1) != 1)) {
            _exit(0);
        }
        json_decref(sample);
        uint64_t took_ms = clock_monotonic_ms() - begin_ms;
        clock_sleep_ms(took_ms < EACH_MS ? EACH_MS - took_ms : 1);
    }
}

/* ---- who draws ---- */

struct live {
    int from;
    struct text received; /* up to the end of a line */
    json_t *sample;       /* the last; NULL: none yet */
    uint64_t answered_ms;
    const char *about;
    bool color;
};

/* False: who asks the nodes has ended. */
static bool receive(struct live *l)
{
    char part[65536];
    ssize_t n = read(l->from, part, sizeof part);
    if (n <= 0) {
        return false;
    }
    text_append(&l->received, part, (size_t)n);
    const char *end = memrchr(l->received.data, '\n', l->received.len);
    if (end == NULL) {
        return true;
    }
    size_t size = (size_t)(end - l->received.data), from = size;
    while (from > 0 && l->received.data[from - 1] != '\n') { /* only the newest */
        from--;
    }
    json_t *sample = json_loadb(l->received.data + from, size - from, 0, NULL);
    if (sample != NULL) {
        json_decref(l->sample);
        l->sample = sample;
        l->answered_ms = clock_monotonic_ms();
    }
    struct text rest = TEXT_INIT;
    text_append(&rest, end + 1, l->received.len - size - 1);
    text_close(&l->received);
    l->received = rest;
    return true;
}

static void draw(const struct live *l)
{
    struct top_view view = {
        .silent_ms = clock_monotonic_ms() - l->answered_ms, .context = l->about, .color = l->color};
    struct text lines = TEXT_INIT;
    terminal_get_size(&view.width, &view.height);
    if (l->sample != NULL) {
        top_draw(l->sample, &view, &lines);
    } else {
        text_appendf(&lines, "waiting for the nodes\n");
    }
    terminal_show(&lines);
    text_close(&lines);
}

/* Until somebody ends it. */
static enum ctl_exit watch(struct live *l)
{
    for (;;) {
        draw(l);
        switch (terminal_wait(l->from, EACH_MS)) {
        case TERMINAL_TIME:
        case TERMINAL_CHANGE:
            break;
        case TERMINAL_INPUT:
            if (!receive(l)) {
                return CTL_FAILURE;
            }
            break;
        case TERMINAL_QUIT:
            return CTL_OK;
        case TERMINAL_GONE:
            return CTL_FAILURE;
        }
    }
}

static enum ctl_exit run_live(struct ctl *ctl, const char *about)
{
    int ends[2];
    CHECK(pipe2(ends, O_CLOEXEC) == 0);
    pid_t asker = fork();
    if (asker == 0) {
        close(ends[0]);
        ask_nodes(ctl, ends[1]);
    }
    close(ends[1]);
    struct live live = {.from = ends[0],
                        .received = TEXT_INIT,
                        .answered_ms = clock_monotonic_ms(),
                        .about = about,
                        .color = ctl->output.color};
    enum ctl_exit rv = CTL_FAILURE;
    if (asker > 0) {
        terminal_enter();
        rv = watch(&live);
        kill(asker, SIGKILL);
        while (waitpid(asker, NULL, 0) < 0 && errno == EINTR) {
        }
        terminal_leave();
    }
    close(ends[0]);
    json_decref(live.sample);
    text_close(&live.received);
    return rv;
}

enum ctl_exit top_run(struct ctl *ctl)
{
    struct text about = TEXT_INIT;
    struct ctl_member members[CTL_NODES_MAX];
    size_t count;
    /* What is wrong with key or addresses is told before the screen is taken. */
    enum ctl_exit rv = ctl_members(ctl, members, &count);
    if (rv == CTL_OK) {
        context_describe(ctl, &about);
        bool live =
            ctl->output.format == OUTPUT_TABLE && !ctl_given(ctl, "once") && terminal_is_there();
        if (live) {
            ctl_close(ctl); /* who asks the nodes has a connection of its own */
            rv = run_live(ctl, text_cstring(&about));
        } else {
            rv = print_once(ctl, text_cstring(&about));
        }
    }
    text_close(&about);
    return rv;
}
