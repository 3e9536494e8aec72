/* survey: what all nodes of a cluster say of themselves, and what that means in words. For endpoint status, endpoint health,
 * status and top. */
#ifndef TOOLS_CTL_SURVEY_H
#define TOOLS_CTL_SURVEY_H

#include "net/client/cluster_health.h"
#include "tools/ctl/core/ctl.h"

/* What all members say: an array of records, and the same for cluster_judge. */
struct survey {
    json_t *nodes;
    size_t ready, clocks_suspect;
    size_t silent; /* do not answer, and should: a spare need not run */
    struct cluster_view view;
    Holdfast__Response *answers[CTL_NODES_MAX]; /* NULL: none */
};

/* Asks each member. Whatever it returns, survey_close is the caller's. */
enum ctl_exit survey_take(struct ctl *ctl, struct survey *s);
void survey_close(struct survey *s);

/* Of NodeStatusResult.role: "leader". */
const char *survey_role_name(uint32_t role);
/* On standard error: which nodes wait for a cluster to begin, and which are drained. */
void survey_say_waiting(const struct survey *s);
void survey_say_drained(const struct survey *s);

/* The record that `holdfastctl status` prints: the verdict as "status", with "problems" and "warnings". *draws_count: how
 * many of the problems are draws that wait for their value. */
json_t *survey_summarize(struct ctl *ctl, struct survey *s, size_t *draws_count);

/* What the automatic raise of the data format waits for: as members of a record, and as a message. leader may be NULL. */
void cluster_put_raise(json_t *record, const Holdfast__NodeStatusResult *leader);
void cluster_say_raise(const Holdfast__NodeStatusResult *leader);

#endif
