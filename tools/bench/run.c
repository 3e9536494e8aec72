#include "tools/bench/run.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

void run_read_options(struct run *r, const struct options *own, unsigned shared, int argc,
                      char **argv)
{
    const struct {
        enum run_option set;
        struct option option;
    } rows[] = {
        {RUN_OPTION_NAME,
         {"name", 0, OPTION_TEXT, &r->name, NULL, "NAME",
          "ID of the sale, which must not exist yet (default: random)"}},
        {RUN_OPTION_RESTART,
         {"ctl", 0, OPTION_TEXT, &r->ctl, NULL, "PATH",
          "path of holdfastctl (default: next to this program)"}},
        {RUN_OPTION_RESTART,
         {"restart-command", 0, OPTION_TEXT, &r->restart_command, NULL, "COMMAND",
          "command that restarts the killed node (default: holdfastctl demo up)"}},
        {RUN_OPTION_USER_TOKENS,
         {"user-token-secret-file", 0, OPTION_TEXT, &r->user_token_secret_path, NULL, "FILE",
          "file with the secret that signs user tokens (HS256)"}},
        {RUN_OPTION_QUIET,
         {"quiet", 0, OPTION_FLAG, &r->report.quiet, "false", NULL,
          "do not print progress to standard error"}},
    };
    struct option table[TARGET_OWN_OPTIONS_MAX];
    struct options all = *own;
    CHECK(own->count + ARRAY_COUNT(rows) <= ARRAY_COUNT(table));
    memcpy(table, own->table, own->count * sizeof table[0]);
    all.table = table;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if ((shared & rows[i].set) != 0) {
            table[all.count++] = rows[i].option;
        }
    }
    target_options_read(&r->target, &all, argc, argv);
    run_require(own->program,
                r->name == NULL || str_is_identifier(str_from(r->name), RUN_NAME_SIZE - 1),
                "--name must be a valid sale ID of at most 31 characters");
    r->report.out = r->target.json ? stderr : stdout;
}

void run_require(const char *command, bool valid, const char *rule)
{
    if (!valid) {
        fprintf(stderr, "%s: %s\n", command, rule);
        exit(2);
    }
}

int run_connect(struct run *r)
{
    r->client = http_client_create(r->target.loop, r->target.url, (unsigned)r->connections,
                                   r->target.timeout_ms);
    return r->client != NULL ? http_client_warm(r->client) : -1;
}

void run_open_crowd(struct run *r, struct crowd_options options)
{
    options.seed = r->seed;
    if (options.clients == NULL) {
        options.clients = &r->client;
        options.client_count = 1;
    }
    crowd_open(&r->crowd, &options);
}

void run_close(struct run *r)
{
    crowd_close(&r->crowd);
    if (r->client != NULL) {
        http_client_destroy(r->client);
    }
    target_close(&r->target);
}

/* ---- the failover ---- */

int run_find_leader(struct run *r)
{
    unsigned ready;
    if (cluster_init(&r->cluster, &r->target, r->ctl, r->restart_command) != 0) {
        return -1;
    }
    return cluster_leader(&r->cluster, &r->leader, &ready, true);
}

bool run_wants_kill(const struct run *r)
{
    return r->kill_leader && !r->killed;
}

void run_kill_leader(struct run *r, uint64_t count, const char *what)
{
    r->killed = true;
    if (cluster_kill(&r->cluster, r->leader) == 0) {
        r->kill_ns = clock_monotonic_ns();
        report_tell(&r->report, "killed the leader, node %d, with SIGKILL after %" PRIu64 " %s",
                    (int)r->leader, count, what);
    }
}

void run_measure_failover(struct run *r, const struct crowd_call *call)
{
    if (r->kill_ns != 0 && r->failover_ns == 0 &&
        call->person->sent_ms > crowd_time_ms(&r->crowd, r->kill_ns)) {
        r->failover_ns = call->now_ns - r->kill_ns;
    }
}

int run_restart_node(struct run *r)
{
    r->restarted = true;
    report_tell(&r->report, "restarting node %d", (int)r->leader);
    if (cluster_restart(&r->cluster) != 0) {
        r->cluster.restart_failed = true;
        return -1;
    }
    return 0;
}

int run_recover(struct run *r)
{
    if (!r->killed) {
        return 0;
    }
    if (r->kill_ns == 0 || (!r->restarted && run_restart_node(r) != 0)) {
        return -1;
    }
    if (cluster_wait_ready(&r->cluster, &r->new_leader) != 0) {
        return -1;
    }
    report_tell(&r->report, "all nodes are ready; node %d is the leader", (int)r->new_leader);
    return r->cluster.restart_failed ? -1 : 0;
}
