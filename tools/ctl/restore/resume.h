/* resume: the steps between a restore and selling, which `persist adopt` and `cluster resume` share. */
#ifndef TOOLS_CTL_RESTORE_RESUME_H
#define TOOLS_CTL_RESTORE_RESUME_H

#include "proto/node/cluster_id.h"
#include "tools/ctl/restore/losses.h"

enum resume_outcome {
    RESUME_SELLING,   /* an operator had ended the hold before the adoption */
    RESUME_UNSETTLED, /* the cluster could not be reached, or refused a command */
    RESUME_LOSSES,
    RESUME_KEPT,       /* PostgreSQL knows of no loss */
    RESUME_REBUILT,    /* a database was rebuilt from a backup, so it would not know of losses */
    RESUME_BEHIND,     /* a database ends before the backup, with the same consequence */
    RESUME_OLD_FORMAT, /* in the backup's format, stock changes left no trace in PostgreSQL */
};

/* Settles the losses after the databases have been adopted, and leaves the hold as it is. The caller has
 * initialized l and prints its rows. was_behind: a database lacked events that the backup has. */
enum resume_outcome resume_after_adoption(struct losses *l, struct ctl_servers *s,
                                          const char *old_cluster, bool was_behind);
/* Says what is left to do. */
void resume_explain(const struct losses *l, enum resume_outcome outcome);

/* Settles the losses of a cluster that is on hold and has adopted its database, and leaves it on hold. *rows is the list,
 * which the caller releases. ctl has the options of `cluster resume` or `cluster apply-losses`. */
enum ctl_exit resume_settle(struct ctl *ctl, json_t **rows);

/* Whether the row has steps that change the stock or the shelf, so that counts and restocks must wait for it. */
bool resume_row_moves_units(const json_t *row);
/* Tells the cluster that no such row is left. From then on, it accepts counts and restocks during the hold. */
enum ctl_exit resume_permit_counts(struct ctl *ctl);

/* Marks databases that are rebuilt from a backup, so that their adoption does not report that nothing was lost. */
enum ctl_exit resume_mark_rebuilt(const struct ctl_servers *s,
                                  const uint8_t cluster_id[static CLUSTER_ID_SIZE]);

#endif
