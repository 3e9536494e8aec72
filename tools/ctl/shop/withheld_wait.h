/* withheld_wait: delays a count until the leader knows which units are withheld for lost orders.
 *
 * When a restored cluster is raised to FORMAT_SERVED, its leader first reads these units from the stock history in PostgreSQL.
 * Until then every SKU reports none, and a count would put them on sale. */
#ifndef TOOLS_CTL_WITHHELD_WAIT_H
#define TOOLS_CTL_WITHHELD_WAIT_H

#include "tools/ctl/core/ctl.h"

/* Waits for a few seconds at most. If it returns CTL_OK, the SKUs that the leader reports afterwards have their withheld units,
 * and *is_restored says whether any SKU can have some. Every other result has been reported. */
[[nodiscard]] enum ctl_exit withheld_wait(struct ctl *ctl, bool *is_restored);

#endif
