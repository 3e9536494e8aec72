/* hold_reason: why a cluster is on hold. engine/recovery/hold.h describes the hold. */
#ifndef PROTO_HOLD_REASON_H
#define PROTO_HOLD_REASON_H

/* Storage and wire values. */
enum hold_reason {
    HOLD_REASON_NONE = 0,    /* the cluster is not on hold */
    HOLD_REASON_RESTORE = 1, /* it was restored from a backup, and lacks what happened afterwards */
    HOLD_REASON_ROLLBACK =
        2, /* its nodes were put back in time, and PostgreSQL has another history */
};

#endif
