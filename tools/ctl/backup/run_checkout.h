/* run_checkout: the part of the backup service that dumps the checkout service's database.
 *
 * No log can roll these dumps forward, so they are frequent. They have a child process of their own,
 * because the other jobs can take hours, and they do not need the cluster.
 *
 * Failure modes: a dump logs why it failed, and is retried. Only a successful dump prunes others. */
#ifndef TOOLS_CTL_BACKUP_RUN_CHECKOUT_H
#define TOOLS_CTL_BACKUP_RUN_CHECKOUT_H

#include "tools/ctl/backup/run_jobs.h"

struct run_checkout {
    const struct run_options *options; /* set by the caller, who zeroes the rest */
    pid_t child;                       /* 0: no dump runs */
    uint64_t begun_ms, due_ms;         /* monotonic: of the last dump, and of the next one */
    unsigned failures;                 /* in a row */
};

/* Collects a dump that has ended, and starts the next one if it is due. It does not wait. */
void run_checkout_step(struct run_checkout *checkout);
/* Whether the dumps keep failing, or one hangs. */
bool run_checkout_is_failing(const struct run_checkout *checkout);

#endif
