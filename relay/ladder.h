/* ladder: when a refused event is sent again, and how long a sink that is away is left alone. Pure:
 * time is an argument. */
#ifndef RELAY_LADDER_H
#define RELAY_LADDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "relay/sink.h"

#define LADDER_STEPS_MAX   32
#define LADDER_END         UINT64_MAX
#define RETRY_AFTER_MAX_MS 3600000 /* an hour: what a receiver can ask for at most */
#define REST_MIN_MS        1000
#define REST_MAX_MS        60000
#define SILENCES_MAX       3 /* of one event, others being answered in between */

/* Pauses between the attempts for one event, the first being before the second attempt. */
struct ladder {
    uint64_t pauses_ms[LADDER_STEPS_MAX];
    size_t count;
};

/* The pause after so many attempts that failed (at least one), or LADDER_END: it is dead.
 * retry_after_ms: what the receiver asked for, 0 for nothing; it can only make the pause longer. */
uint64_t ladder_pause_ms(const struct ladder *l, uint32_t attempts, uint64_t retry_after_ms);

/* All zero: the sink is well. */
struct rest {
    bool away; /* it took nothing since */
    uint64_t until_ms;
    uint64_t pause_ms; /* the last one that we chose */
};

/* Nothing can be sent now: for as long as the receiver asked, or, when it asked for nothing, for a
 * pause that doubles each time. Several events that fail in one outage are one failure. */
void rest_begin(struct rest *r, uint64_t now_ms, uint64_t retry_after_ms);
/* The sink took something. */
void rest_end(struct rest *r);
/* How long nothing is to be sent. 0: now. */
uint64_t rest_left_ms(const struct rest *r, uint64_t now_ms);

/* The pauses of a sink. An event that fails again says little about the sink, because the event may
 * be the cause. Such failures therefore delay only the events that have failed before. */
struct backoff {
    struct rest all;   /* nothing is sent */
    struct rest tried; /* only untried events are sent; its `away` is that of the sink */
};

/* An event has failed. blames_sink: it was untried, or the response is about the sink itself. */
void backoff_fail(struct backoff *b, uint64_t now_ms, uint64_t retry_after_ms, bool blames_sink);
/* The sink has accepted or refused an event. */
void backoff_end(struct backoff *b);

/* An event met with silence, or with the answer that the sink is away: is that the sink, or the event? */
struct silence {
    uint32_t count;
    uint64_t answers; /* of the sink, at the last that was counted */
};

/* One more. True: it was so often, and each time others had been answered since, so that it is the
 * event that is refused; nobody else shall wait for it. answers: how many the sink ever gave. */
bool silence_is_refusal(struct silence *s, uint64_t answers);

/* What an answer of HTTP means. */
enum outcome outcome_of_status(unsigned status);

#endif
