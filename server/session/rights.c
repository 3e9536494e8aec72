#include "server/session/rights.h"

#include "base/check.h"
#include "proto/command/command.h"

#define SHOP    (CREDENTIAL_GATEWAY | CREDENTIAL_VIEWER) /* what belongs to selling */
#define STOCK   (SHOP | CREDENTIAL_MANAGER | CREDENTIAL_WAREHOUSE)
#define SALES   CREDENTIAL_READS_SALES
#define ORDERS  CREDENTIAL_READS_ORDERS
#define CLUSTER CREDENTIAL_READS_CLUSTER

#define BODY(name) HOLDFAST__REQUEST__BODY_##name

/* Admins and nodes may make all of these requests. The permissions for commands are in proto/command/command_kind.c, and those
 * of roles over HTTP in gateway/api/definition/routes.py. */
static const struct {
    Holdfast__Request__BodyCase what;
    uint16_t kinds;
} requests[] = {
    {BODY(GET_SKU), STOCK},
    {BODY(GET_SKUS), STOCK},
    {BODY(LIST_SKUS), STOCK},
    {BODY(LIST_STOCK_CHANGES), STOCK},
    {BODY(LIST_MISSING), STOCK | CREDENTIAL_SUPPORT | CREDENTIAL_FINANCE},
    {BODY(GET_SALE), SALES},
    {BODY(GET_PAGE), SALES},
    {BODY(LIST_SALES), SALES},
    {BODY(LIST_SALE_CHANGES), SALES},
    {BODY(GET_ORDER), ORDERS},
    {BODY(LIST_ORDERS), ORDERS},
    {BODY(GET_PLACED), ORDERS},
    {BODY(GET_ORDER_MONEY), ORDERS},
    {BODY(LIST_PAYMENTS), SHOP | CREDENTIAL_FINANCE},
    {BODY(GET_BUYER), SHOP | CREDENTIAL_SUPPORT},
    {BODY(GET_ELIGIBILITY), SHOP | CREDENTIAL_SUPPORT},
    {BODY(LIST_ELIGIBILITIES), SHOP},
    {BODY(LIST_ENTRIES), SHOP | CREDENTIAL_SUPPORT | CREDENTIAL_MANAGER},
    {BODY(LIST_DRAW), SALES},
    {BODY(GET_LEASE), SHOP},
    {BODY(LIST_LEASES), SHOP},
    {BODY(GET_DENIAL), SHOP | CREDENTIAL_SUPPORT},
    {BODY(LIST_DENIALS), SHOP},
    /* Those who refund orders need to know whether the checkout service returns the money. */
    {BODY(LIST_SINKS), CREDENTIAL_READS_SINKS | CREDENTIAL_READS_ORDERS},
    {BODY(LIST_AUDIT_LOG), CLUSTER},
    {BODY(LIST_REVOKED), CLUSTER},
    {BODY(MARKED_DIGEST), CLUSTER},
    {BODY(PERSIST_STATUS), CLUSTER},
    {BODY(CHECK_INVARIANTS), CLUSTER},
    {BODY(METRICS), CLUSTER},
    {BODY(MOVE_LEADER), CREDENTIAL_OPERATOR},
    {BODY(DRAIN), CREDENTIAL_OPERATOR},
    {BODY(MEMBER_ADD), CREDENTIAL_OPERATOR},
    {BODY(MEMBER_ASSIGN), CREDENTIAL_OPERATOR},
    {BODY(MEMBER_REMOVE), CREDENTIAL_OPERATOR},
    {BODY(MEMBER_MOVE), CREDENTIAL_OPERATOR},
    {BODY(SNAPSHOT_OPEN), CREDENTIAL_OPERATOR},
    {BODY(SNAPSHOT_CHUNK), CREDENTIAL_OPERATOR},
    {BODY(LOG_READ), CREDENTIAL_OPERATOR},
    {BODY(BACKUP_REPORT), CREDENTIAL_OPERATOR},
    {BODY(CLUSTER_BEGIN), CREDENTIAL_OPERATOR},
    {BODY(FORMAT_RAISE), CREDENTIAL_OPERATOR},
    {BODY(DATABASE_SET), CREDENTIAL_OPERATOR},
    {BODY(CLUSTER_RESUME), CREDENTIAL_OPERATOR},
};

uint32_t rights_of(const char *name)
{
    return name[0] == '\0' ? RIGHTS_ALL : credential_with_included(credential_kind_of(name));
}

bool rights_allow_request(uint32_t rights, Holdfast__Request__BodyCase what)
{
    /* Everybody looks for the leader; commands are judged one by one. */
    bool open = what == BODY(NODE_STATUS) || what == BODY(SUBMIT);
    for (size_t i = 0; rights != 0 && !open && i < ARRAY_COUNT(requests); i++) {
        if (requests[i].what == what) {
            return (rights & (requests[i].kinds | CREDENTIAL_ADMIN | CREDENTIAL_NODE)) != 0;
        }
    }
    return open ? rights != 0
                : rights == RIGHTS_ALL; /* of a newer client: answered as unsupported */
}

bool rights_allow_redacted(uint32_t rights, Holdfast__Request__BodyCase what)
{
    bool imports = (rights & (CREDENTIAL_MANAGER | CREDENTIAL_WAREHOUSE)) != 0;
    bool prunes = (rights & CREDENTIAL_OPERATOR) != 0;
    return what == BODY(LIST_ORDERS)
               ? imports || prunes
               : imports && (what == BODY(LIST_SALES) || what == BODY(GET_ORDER_MONEY));
}

bool rights_allow_command(uint32_t rights, enum command_kind kind)
{
    return (rights & command_kind_senders(kind)) != 0;
}

bool rights_allow_encoded(uint32_t rights, const void *data, size_t size)
{
    enum command_kind kind = command_kind_of(data, size);
    if (!rights_allow_command(rights, kind)) {
        return false;
    }
    bool for_buyers_only = kind == COMMAND_ORDER_EXCHANGE && rights == CREDENTIAL_GATEWAY;
    bool describes_in_part = kind == COMMAND_ORDER_DESCRIBE &&
                             (rights == CREDENTIAL_MANAGER || rights == CREDENTIAL_GATEWAY);
    if (!for_buyers_only && !describes_in_part) {
        return true;
    }
    struct command c;
    if (size > COMMAND_SIZE_MAX || command_decode(&c, data, size) != 0) {
        return true; /* the leader rejects it as malformed or unsupported */
    }
    if (for_buyers_only) {
        return command_is_of_user(&c);
    }
    return !c.order_describe.sets_exchanges &&
           (rights == CREDENTIAL_GATEWAY || !c.order_describe.sets_extras);
}
