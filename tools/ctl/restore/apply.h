/* cluster apply-losses: runs the steps of a saved list of losses. docs/internals/design/backups.md
 *
 *     apply_read_list → apply_journal_open → preview → confirmation → apply_run_job for each row → report
 *
 * It works from a file, because a person chooses the rows, and because some are applied after the hold, when the cluster
 * no longer lists them. Each step runs as a child process of this program, without a shell.
 *
 * Failure modes: a refused step fails its row, and blocks the rows that require it. A step without a response ends the
 * run. The journal has every finished step, and the next run repeats the unfinished one with the same idempotency key. */
#ifndef TOOLS_CTL_RESTORE_APPLY_H
#define TOOLS_CTL_RESTORE_APPLY_H

#include "tools/ctl/restore/losses.h"

/* ---- apply_list.c ---- */

/* Reads and validates the list. On CTL_OK, the caller releases *rows. */
enum ctl_exit apply_read_list(const char *path, json_t **rows);
/* Returns the command of a step, or NULL if a list of losses cannot contain it. */
const struct ctl_command *apply_find_command(const json_t *step);

/* ---- apply_journal.c ---- */

struct apply_journal {
    struct text path;
    FILE *file;
    json_t *values; /* name: the last value that was recorded for it */
};

/* Reads the cluster's journal in the directory of the list. Unless read_only, creates it and locks it against a second run.
 * Returns false after saying why. The journal must be closed in either case. */
bool apply_journal_open(struct apply_journal *j, const char *list, const char *cluster,
                        bool read_only);
/* Records a value durably, and takes it. Returns false after saying why. */
bool apply_journal_put(struct apply_journal *j, const char *name, json_t *value);
void apply_journal_close(struct apply_journal *j);

/* ---- apply_run.c ---- */

#define APPLY_ROW_KEY_SIZE_MAX 32

/* One of a row's lists of steps. */
struct apply_job {
    const json_t *row, *steps;
    char name[APPLY_ROW_KEY_SIZE_MAX + sizeof ".deferred"]; /* of its progress in the journal */
    json_t *report;                                         /* the record that is printed */
    bool is_shipment; /* It records that the row's withheld units have left, and has no steps. */
};

enum apply_outcome {
    APPLY_DONE,
    APPLY_FAILED,
    APPLY_UNKNOWN, /* no response, or the journal cannot be written: nothing more may run */
};

/* Whether the journal has all steps of the job with this name, and whether it has any. */
bool apply_is_done(const struct apply_journal *j, const char *name);
bool apply_has_begun(const struct apply_journal *j, const char *name);
size_t apply_count_finished(const struct apply_journal *j, const char *name);
/* Runs the steps that the journal lacks. After a failure, sets "code" and "message" in the job's report. */
enum apply_outcome apply_run_job(const struct ctl *ctl, struct apply_journal *j,
                                 const struct apply_job *job);

/* ---- apply_unpaid.c ---- */

/* Adds the key of each row of an unpaid lost order to the object `unpaid`. The value is null if the order can be released,
 * and otherwise a string that says why it may be paid after all. */
enum ctl_exit apply_find_unpaid(struct ctl *ctl, const json_t *rows, json_t *unpaid);

/* ---- apply_withheld.c ---- */

#define APPLY_WAS_RELEASED                                                                         \
    "the order was released, so its units are on sale: if they have left, write them off with "    \
    "holdfastctl sku write-off"
#define APPLY_WAS_SHIPPED                                                                          \
    "the order is recorded as shipped: if its units are on the shelf, add them with holdfastctl "  \
    "sku adjust"

struct apply_withheld {
    struct ctl *ctl;
    bool is_known;   /* the SKUs' figure `withheld` is valid */
    bool is_settled; /* that figure includes the losses in the list */
    bool is_ledger_unreadable;
    json_t *ledgers; /* SKU: what its ledger says, once that was read */
    json_t *planned; /* SKU: the units of the jobs that have passed the check and not run yet */
};

bool apply_has_withheld(const json_t *row);
/* Returns a new string that says why a release or a shipment must not run, or NULL. finished: the SKUs that the journal has.
 * *is_done: an earlier run has done the job. */
json_t *apply_check_withheld(struct apply_withheld *w, const struct apply_job *job, size_t finished,
                             bool *is_done);
/* Like apply_run_job, for a job with is_shipment. */
enum apply_outcome apply_record_shipment(struct apply_withheld *w, struct apply_journal *j,
                                         const struct apply_job *job);

/* ---- apply_exchange.c ---- */

/* Returns a new string that says why the row's exchange would record a wrong refund if it ran now, or NULL. */
json_t *apply_check_exchange(struct ctl *ctl, const struct apply_journal *j, const json_t *row);

#endif
