/* cluster database: whether the cluster has PostgreSQL (docs/internals/design/postgresql.md), and
 * changing a setting of the whole cluster. The leader decides (server/group/settings.c); what it
 * refuses is printed in its words. */
#include <inttypes.h>

#include "base/check.h"
#include "tools/ctl/core/ctl.h"

enum ctl_exit cluster_change_setting(struct ctl *ctl, const struct ctl_question *q,
                                     const char *what)
{
    Holdfast__Response *response;
    const char *wrong;
    enum ctl_exit rv = ctl_ask_quietly(ctl, q, &response, &wrong);
    if (ctl->session == NULL) { /* that was said */
        return rv;
    }
    if (rv != CTL_OK) {
        const char *message = response != NULL ? response->message : "";
        /* What is in the leader's log can still be committed, and there is no way back. */
        ctl_say("%s: %s",
                rv == CTL_UNKNOWN ? "the outcome is unknown, and the change may still take effect"
                                  : what,
                message[0] != '\0' ? message : wrong);
        ctl_hint("holdfastctl %s",
                 rv == CTL_UNKNOWN ? ctl->arguments.command->path : "cluster format");
    }
    ctl_free(response);
    return rv;
}

static enum ctl_exit show(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__NodeStatusResult *s = response->node_status;
    ctl_print(ctl, "database, format",
              json_pack("{s:s, s:I}", "database", s->no_database ? "none" : "postgresql", "format",
                        (json_int_t)s->format));
    ctl_free(response);
    return CTL_OK;
}

enum ctl_exit cluster_database(struct ctl *ctl)
{
    if (!ctl_given(ctl, "WHICH")) {
        return show(ctl);
    }
    const char *which = ctl_text(ctl, "WHICH");
    bool none = strcmp(which, "none") == 0;
    Holdfast__DatabaseSet body = HOLDFAST__DATABASE_SET__INIT;
    body.none = none;
    enum ctl_exit rv =
        ctl_confirm(ctl, which,
                    none ? "orders will be kept only in memory, and the oldest finished orders "
                           "will be discarded permanently to make room for new ones; this cannot "
                           "be undone once there are orders"
                         : "all events will be kept until they are stored in PostgreSQL");
    rv = rv == CTL_OK ? cluster_change_setting(ctl, ASK(DATABASE_SET, &body), "nothing was changed")
                      : rv;
    return rv == CTL_OK ? show(ctl) : rv;
}
