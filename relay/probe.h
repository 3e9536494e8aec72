/* probe: one event of type holdfast.test, sent as the relay sends events, to see what comes of it:
 * for `holdfastctl webhook test`. Blocks until there is an answer or the time is over. Reads and
 * writes no database.
 *
 * curl_global_init is called here; sodium_init() must have been called. */
#ifndef RELAY_PROBE_H
#define RELAY_PROBE_H

#include <stdbool.h>
#include <stdint.h>

#include "net/webhook.h"
#include "relay/event.h"

#define PROBE_DETAIL_SIZE 256

struct probe {
    const char *url;                       /* as holdfast.sinks has it: http, https, nats or tls */
    const struct webhook_secrets *secrets; /* signed with each; count 0: not signed */
    const char *ca_file;                   /* certificates to trust; NULL: the system's */
    uint64_t timeout_ms;
};

struct probe_report {
    bool delivered;
    unsigned status;                /* of HTTP; 0: no answer, or not HTTP */
    uint64_t duration_us;           /* until the answer */
    char id[EVENT_ID_SIZE];         /* webhook-id of the event that was sent */
    char detail[PROBE_DETAIL_SIZE]; /* what came of it, in words; "" when delivered */
};

void probe_run(const struct probe *p, struct probe_report *report);

#endif
