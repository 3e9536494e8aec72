/* sink: where events go. Two kinds stand behind this: webhooks (sink_http.c) and NATS JetStream
 * (sink_nats.c); the URL says which.
 *
 *     sink_send(s, slot, event) … sink_collect(s, answers, max, timeout_ms) → one answer for each
 *
 * A sink knows neither order nor attempts: it sends what it is given, at once, and says what came
 * of it. One thread. */
#ifndef RELAY_SINK_H
#define RELAY_SINK_H

#include <stddef.h>
#include <stdint.h>

#include "net/webhook.h"
#include "relay/event.h"

#define SINK_ERROR_SIZE 256
#define SINK_SOURCE     "/holdfast" /* of the CloudEvents, unless configured */
#define SINK_CHECK_SLOT UINT32_MAX  /* in the answer to sink_check */

enum outcome {
    OUTCOME_DELIVERED,
    OUTCOME_REFUSED, /* this event; others may be welcome */
    OUTCOME_AWAY,    /* it says that it takes nothing for now */
    OUTCOME_SILENT,  /* no connection, nobody behind it, or no answer in time */
    OUTCOME_GONE,    /* it wants nothing any more */
};

struct answer {
    uint32_t slot; /* as given to sink_send */
    enum outcome outcome;
    unsigned status;             /* of HTTP; 0: none */
    uint64_t retry_after_ms;     /* what it asked for; 0: nothing */
    char error[SINK_ERROR_SIZE]; /* printable ASCII; "" when delivered */
};

struct sink_config {
    const char *url;
    struct webhook_secrets secrets; /* webhooks are signed with each */
    const char *source;             /* of the CloudEvents */
    const char *ca_file;            /* certificates to trust; NULL: the system's */
    uint64_t timeout_ms;            /* for an answer, from sending on */
    uint32_t in_flight_max;         /* events sent and not answered */
};

struct sink {
    const struct sink_kind *kind;
};

/* What a kind does; see the functions below. */
struct sink_kind {
    void (*send)(struct sink *s, uint32_t slot, const struct event *e);
    size_t (*collect)(struct sink *s, struct answer *answers, size_t max, uint64_t timeout_ms);
    void (*close)(struct sink *s);
    void (*check)(struct sink *s); /* optional */
};

/* Copies nothing but the secrets: texts are borrowed until sink_close. Connects when there is
 * something to send. Returns NULL with the reason when the URL or a setting cannot be used. */
struct sink *sink_open(const struct sink_config *config, char error[static SINK_ERROR_SIZE]);
struct sink *sink_http_open(const struct sink_config *config, char error[static SINK_ERROR_SIZE]);
struct sink *sink_nats_open(const struct sink_config *config, char error[static SINK_ERROR_SIZE]);

/* At most in_flight_max between send and answer. The event is lent until its answer was collected.
 */
static inline void sink_send(struct sink *s, uint32_t slot, const struct event *e)
{
    s->kind->send(s, slot, e);
}

/* Opens a connection and closes it again, without sending a request. The answer has SINK_CHECK_SLOT, and an error if that
 * failed. Does nothing while a check is under way, or if the kind has none. */
static inline void sink_check(struct sink *s)
{
    if (s->kind->check != NULL) {
        s->kind->check(s);
    }
}

/* Waits up to timeout_ms for the first answer; returns how many there are. */
static inline size_t sink_collect(struct sink *s, struct answer *answers, size_t max,
                                  uint64_t timeout_ms)
{
    return s->kind->collect(s, answers, max, timeout_ms);
}

/* What was not answered is forgotten; the receiver may have it all the same. */
static inline void sink_close(struct sink *s)
{
    s->kind->close(s);
}

#endif
