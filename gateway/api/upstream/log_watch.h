/* log_watch: tells exchanges that the cluster has applied more commands, so that what was not there
 * may be now. One read waits at a node for all of them, however many they are. */
#ifndef GATEWAY_LOG_WATCH_H
#define GATEWAY_LOG_WATCH_H

#include "gateway/api/upstream/wait.h"
#include "net/client/client.h"

struct log_watch {
    struct waiters waiters;
    uint64_t index;          /* of the latest response */
    uint64_t commands_index; /* the entries after it, up to `index`, held no commands */
    uint64_t oldest_read;    /* no waiter has read an older state */
    bool asking;             /* call is on its way */
    struct client_call call;
    uv_timer_t pause;
};

/* Waits for a command after what x has read (x->log_index), or until `until_ms`; then calls
 * woken. A crowd is woken less often than a few: LOOKUPS_PER_MS_MAX. */
void log_watch_wait(struct exchange *x, uint64_t until_ms, void (*woken)(struct exchange *x));

void log_watch_start(struct log_watch *w, uv_loop_t *loop);
void log_watch_close(struct log_watch *w);

#endif
