#include "tools/ctl/core/services.h"

/* A program is beside holdfastctl when it is installed, and in a folder of its own in a build directory. */
const struct service services[SERVICES] = {
    [SERVICE_NODE] =
        {"holdfastd", "holdfastd", "node.ini", "holdfast", {"holdfastd", "../../server/holdfastd"}},
    [SERVICE_GATEWAY] = {"holdfast-gateway",
                         "holdfast-gateway",
                         "gateway.ini",
                         "holdfast-gateway",
                         {"holdfast-gateway", "../../gateway/holdfast-gateway"}},
    [SERVICE_ADMIN] = {"holdfast-admin",
                       "holdfast-gateway",
                       "admin.ini",
                       "holdfast-admin",
                       {"holdfast-gateway", "../../gateway/holdfast-gateway"}},
    [SERVICE_RELAY] = {"holdfast-relay",
                       "holdfast-relay",
                       "relay.ini",
                       "holdfast-relay",
                       {"holdfast-relay", "../../relay/holdfast-relay"}},
    [SERVICE_BACKUP] =
        {"holdfast-backup", "holdfastctl", "backup.conf", "holdfast-backup", {"holdfastctl"}},
};
