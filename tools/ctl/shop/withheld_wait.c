/* See withheld_wait.h. */
#include "tools/ctl/shop/withheld_wait.h"

#include <sys/param.h>

#include "proto/recovery/held_back.h"
#include "proto/recovery/withheld.h"

static constexpr uint64_t WAIT_MS_MAX = 5000;
static constexpr unsigned POLL_INTERVAL_MS = 100;

enum ctl_exit withheld_wait(struct ctl *ctl, bool *is_restored)
{
    for (uint64_t waited_ms = 0;; waited_ms += POLL_INTERVAL_MS) {
        Holdfast__Response *response = nullptr;
        enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
        if (rv != CTL_OK) {
            return rv;
        }
        *is_restored = held_back_is_possible(response->node_status);
        bool is_known = withheld_source_of(response->node_status) != WITHHELD_AWAITED;
        ctl_free(response);
        if (is_known) {
            return CTL_OK;
        }
        if (waited_ms >= MIN(ctl->timeout_ms, WAIT_MS_MAX)) {
            break;
        }
        uv_sleep(POLL_INTERVAL_MS);
    }
    ctl_print_problem(ctl, PROBLEM_ARCHIVE_AWAY);
    ctl_say("this cluster was restored, and its leader has not yet read from PostgreSQL which "
            "units are held back for lost orders: a count could put them on sale");
    ctl_hint("holdfastctl status; then the same command again");
    return CTL_UNREACHABLE;
}
