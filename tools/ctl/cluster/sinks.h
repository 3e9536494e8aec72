/* sinks: what commands learn from the nodes' list of webhooks and other sinks.
 *
 * net/client/sink_health.h says how the checkout service is recognized. The list comes
 * from PostgreSQL, so it can be unavailable while the cluster works. That never fails a command. */
#ifndef TOOLS_CTL_CLUSTER_SINKS_H
#define TOOLS_CTL_CLUSTER_SINKS_H

#include "tools/ctl/core/ctl.h"

/* Who returns the money of a recorded refund. */
enum refunder {
    REFUNDER_STAFF,    /* there is no webhook */
    REFUNDER_CHECKOUT, /* its webhook is recognized */
    REFUNDER_UNKNOWN,  /* the list is unavailable, or a webhook may reach the service by a proxy */
};

enum refunder sinks_find_refunder(struct ctl *ctl);

/* Warns if the user ID is a mail address although buyers may sign in through the checkout service. */
void sinks_warn_if_address(struct ctl *ctl, const char *user);

/* Returns an array with a sentence for each sink that needs attention, or JSON null if the list is unavailable. */
json_t *sinks_read_warnings(struct ctl *ctl);

#endif
