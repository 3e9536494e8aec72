#include "tools/bench/cluster.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "tools/bench/process.h"

#define POLL_MS          50
#define READY_TIMEOUT_MS 60000

int cluster_find_ctl(struct cluster *c, const char *ctl)
{
    static const char *const places[] = {"holdfastctl", "../holdfastctl", "../ctl/holdfastctl",
                                         NULL};
    memset(c, 0, sizeof *c);
    if (ctl != NULL && realpath(ctl, c->ctl) == NULL) {
        fprintf(stderr, "%s: %s\n", ctl, strerror(errno));
        return -1;
    }
    if (ctl == NULL && !file_find(places, c->ctl, sizeof c->ctl)) {
        snprintf(c->ctl, sizeof c->ctl, "holdfastctl");
        /* A shell finds it, as it does to run it. */
        if (system("command -v holdfastctl >/dev/null") != 0) { /* NOLINT(cert-env33-c) */
            fprintf(stderr, "holdfastctl was not found next to this program or in PATH; "
                            "give its path with --ctl\n");
            return -1;
        }
    }
    return 0;
}

int cluster_init(struct cluster *c, const struct target *t, const char *ctl,
                 const char *restart_command)
{
    if (t->state_path == NULL) {
        fprintf(stderr, "this run needs --state, the file demo.json of `holdfastctl demo up`\n");
        return -1;
    }
    int rc = cluster_find_ctl(c, ctl);
    c->loop = t->loop;
    c->state_path = t->state_path;
    c->restart_command = restart_command;
    return rc;
}

static json_t *state_load(struct cluster *c)
{
    json_error_t error;
    json_t *state = json_load_file(c->state_path, 0, &error);
    if (state == NULL) {
        fprintf(stderr, "%s: %s\n", c->state_path, error.text);
    }
    return state;
}

/* In the state file. */
static unsigned count_nodes(struct cluster *c)
{
    json_t *state = state_load(c);
    size_t n = json_array_size(json_object_get(state, "nodes"));
    json_decref(state);
    return (unsigned)n;
}

int cluster_command(struct cluster *c, const char *arguments, char *to, size_t size)
{
    char path[PATH_MAX];
    if (c->state_path == NULL) {
        int n = snprintf(to, size, "'%s' %s", c->ctl, arguments);
        return n > 0 && (size_t)n < size ? 0 : -1;
    }
    str_copy(path, sizeof path, str_from(c->state_path));
    int n = snprintf(to, size, "cd '%s' && . ./env && '%s' %s", dirname(path), c->ctl, arguments);
    return n > 0 && (size_t)n < size ? 0 : -1;
}

json_t *cluster_ctl(struct cluster *c, const char *arguments)
{
    char command[CLUSTER_COMMAND_SIZE];
    if (cluster_command(c, arguments, command, sizeof command) != 0) {
        return NULL;
    }
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the paths are the user's own */
    CHECK(out != NULL);
    json_t *answer = json_loadf(out, 0, NULL);
    pclose(out);
    return answer;
}

int cluster_leader(struct cluster *c, uint64_t *id, unsigned *ready, bool loud)
{
    json_t *nodes =
        cluster_ctl(c, loud ? "endpoint status -o json" : "endpoint status -o json 2>/dev/null");
    *id = 0;
    *ready = 0;
    uint64_t term = 0;
    size_t i;
    json_t *node;
    json_array_foreach(nodes, i, node)
    {
        *ready += json_is_true(json_object_get(node, "ready")) ? 1 : 0;
        /* A leader that was just deposed may not know it yet: the higher term is right. */
        if (strcmp(json_member_text(node, "role"), "leader") == 0 &&
            (uint64_t)json_member_int(node, "term") >= term) {
            term = (uint64_t)json_member_int(node, "term");
            *id = (uint64_t)json_member_int(node, "id");
        }
    }
    json_decref(nodes);
    if (*id == 0 && loud) {
        fprintf(stderr, "no leader was found; check `holdfastctl endpoint status`\n");
    }
    return *id != 0 ? 0 : -1;
}

int cluster_kill(struct cluster *c, uint64_t id)
{
    char name[32];
    snprintf(name, sizeof name, "node-%llu", (unsigned long long)id);
    json_t *state = state_load(c);
    const json_t *process = json_object_get(json_object_get(state, "processes"), name);
    pid_t pid = (pid_t)json_member_int(process, "pid");
    uint64_t start = (uint64_t)json_member_int(process, "start");
    json_decref(state);
    if (pid <= 1 || !process_is(pid, start, NULL)) {
        fprintf(stderr, "%s: %s is not running\n", c->state_path, name);
        return -1;
    }
    if (kill(pid, SIGKILL) != 0) {
        fprintf(stderr, "kill -9 %d (%s): %s\n", (int)pid, name, strerror(errno));
        return -1;
    }
    return 0;
}

static void restart_close_cb(uv_handle_t *handle)
{
    struct cluster *c = handle->data;
    c->restarting = false;
}

static void restart_exit_cb(uv_process_t *process, int64_t status, int signal_number)
{
    struct cluster *c = process->data;
    c->restart_failed = status != 0 || signal_number != 0;
    if (c->restart_failed) {
        fprintf(stderr, "the command to restart the node failed: %s\n",
                c->restart_command != NULL ? c->restart_command : "holdfastctl demo up");
    }
    uv_close((uv_handle_t *)process, restart_close_cb);
}

int cluster_restart(struct cluster *c)
{
    CHECK(!c->restarting);
    char command[CLUSTER_COMMAND_SIZE];
    if (c->restart_command != NULL) {
        snprintf(command, sizeof command, "%s", c->restart_command);
    } else if (cluster_command(c, "demo up --dir .", command, sizeof command) != 0) {
        return -1;
    }
    char shell[] = "/bin/sh";
    char flag[] = "-c";
    char *arguments[] = {shell, flag, command, NULL};
    uv_stdio_container_t stdio[3] = {
        {.flags = UV_IGNORE}, {.flags = UV_IGNORE}, {.flags = UV_IGNORE}};
    uv_process_options_t options = {.file = shell,
                                    .args = arguments,
                                    .stdio = stdio,
                                    .stdio_count = 3,
                                    .exit_cb = restart_exit_cb};
    c->process.data = c;
    c->restart_failed = false;
    int rc = uv_spawn(c->loop, &c->process, &options);
    if (rc != 0) {
        fprintf(stderr, "%s: %s\n", command, uv_strerror(rc));
        return -1;
    }
    c->restarting = true;
    return 0;
}

int cluster_wait_ready(struct cluster *c, uint64_t *leader)
{
    uint64_t give_up = clock_monotonic_ms() + READY_TIMEOUT_MS;
    unsigned ready = 0, nodes = count_nodes(c);
    while (clock_monotonic_ms() < give_up) {
        while (c->restarting) {
            uv_run(c->loop, UV_RUN_ONCE);
        }
        if (cluster_leader(c, leader, &ready, false) == 0 && ready >= nodes) {
            return 0;
        }
        clock_sleep_ms(POLL_MS);
    }
    fprintf(stderr, "%u of %u nodes are ready after %d s%s\n", ready, nodes,
            READY_TIMEOUT_MS / 1000, *leader == 0 ? ", and there is no leader" : "");
    return -1;
}
