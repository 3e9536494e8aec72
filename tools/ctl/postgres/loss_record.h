/* loss_record: tells the cluster that PostgreSQL has lost events, so that it distrusts the rows of older orders
 * (engine/orders/order_outdated.c). Each function explains its own failure. */
#ifndef TOOLS_CTL_LOSS_RECORD_H
#define TOOLS_CTL_LOSS_RECORD_H

#include "tools/ctl/postgres/persist_rewrite.h"

#define LOSS_CONSEQUENCE                                                                           \
    "an archived order from before the loss gives back units only with --accept-outdated"

/* Records that the events `first` to `last` are lost: in the audit log, and in the state. Call it before
 * the watermarks move, because the leader can then read the database, and no later run can see the loss. */
enum ctl_exit loss_record_latest(struct ctl *ctl, const struct rewrite_leader *leader,
                                 json_int_t first, json_int_t last);

/* Records the last loss that the audit log knows, because it may have been accepted in an older data format, or reports that there
 * is none. Recording a loss twice is harmless. A dry run only reports. */
enum ctl_exit loss_report_earlier(struct ctl *ctl, struct ctl_servers *servers,
                                  const struct rewrite_leader *leader, bool is_dry);

#endif
