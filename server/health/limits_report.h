/* limits_report: how full the cluster's limits are, in words and figures. The list, and when a limit
 * counts as nearly reached, are those of engine/cluster/limits.h; what is written here is all that status,
 * readiness, dashboard and alerts know of them. */
#ifndef SERVER_LIMITS_REPORT_H
#define SERVER_LIMITS_REPORT_H

#include "base/text.h"
#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

struct engine;

void limits_report_fill(const struct engine *e, Holdfast__NodeStatusResult *m, struct arena *arena);
/* A line [!] for each limit that is reached, or nearly. */
void limits_report_write_lines(const struct engine *e, struct text *lines);
void limits_report_write_metrics(const struct engine *e, struct text *t);

#endif
