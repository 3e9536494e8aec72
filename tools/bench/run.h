/* run: what every command has: the cluster under test, one sale, a crowd, a report, and possibly
 * a leader to kill. Functions that return int return 0, or -1 after printing the reason. */
#ifndef TOOLS_BENCH_RUN_H
#define TOOLS_BENCH_RUN_H

#include "tools/bench/catalog.h"
#include "tools/bench/cluster.h"
#include "tools/bench/crowd/crowd.h"
#include "tools/bench/report.h"

/* The options that are the same in all commands that have them. */
enum run_option {
    RUN_OPTION_NAME = 1,
    RUN_OPTION_RESTART = 2, /* --ctl and --restart-command */
    RUN_OPTION_USER_TOKENS = 4,
    RUN_OPTION_QUIET = 8,
};

struct run {
    /* Options. */
    const char *name, *ctl, *restart_command, *user_token_secret_path;
    uint64_t connections, seed;
    bool kill_leader;

    struct target target;
    struct report report;
    struct catalog catalog;
    struct cluster cluster;
    struct http_client *client; /* for the crowd; a rush has one for each gateway instead */
    struct crowd crowd;

    /* The failover. */
    uint64_t leader, new_leader;
    bool killed, restarted; /* each is attempted once */
    uint64_t kill_ns;       /* 0: the leader is alive */
    uint64_t failover_ns;   /* from the kill until the cluster answered again; 0: not yet */
};

/* Reads the target's options, the command's own, and the `shared` set of enum run_option. Exits
 * after printing the help or an error. */
void run_read_options(struct run *r, const struct options *own, unsigned shared, int argc,
                      char **argv);
/* Exits with status 2 and the message `rule` unless the options are `valid`. */
void run_require(const char *command, bool valid, const char *rule);

/* Opens all connections of r->client. */
int run_connect(struct run *r);
/* Opens the crowd with the run's seed, and with r->client unless the options name other clients. */
void run_open_crowd(struct run *r, struct crowd_options options);
void run_close(struct run *r);

/* Finds the processes of the local cluster, and its leader. */
int run_find_leader(struct run *r);
/* Whether --kill-leader was given and the leader has not been killed yet. */
bool run_wants_kill(const struct run *r);
/* Kills the leader. The progress message says "after `count` `what`". */
void run_kill_leader(struct run *r, uint64_t count, const char *what);
/* Ends the failover if this answered request was first sent after the kill. */
void run_measure_failover(struct run *r, const struct crowd_call *call);
/* Starts the killed node again, in the background. */
int run_restart_node(struct run *r);
/* After a kill, restarts the node if that is still to do, and waits until all nodes are ready.
 * Also fails if the kill or the restart has failed. */
int run_recover(struct run *r);

#endif
