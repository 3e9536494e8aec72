/* witness: what a rush proves about the stock from outside: units that were free while people were told "sold out", and units
 * that more people had than there are.
 *
 * A rush knows all orders of its sale, so it knows between which moments each of them got its unit and gave it back:
 *
 *     first sent ──(got it)── answered          may be back ──(is back)── known to be back
 *     └─ taken, for the free units ──────────────────────────────────────────────────────┘
 *                             └─ held, for the oversold ones ─┘
 *
 * Whoever says "sold out" has looked at the stock between the first sending of the request and its answer, or, a gateway, at
 * a copy that was up to WITNESS_ALLOWED_MS older (docs/internals/design/gateway.md). So the refusal
 * is wrong if a unit was free at every moment of that time. The other way round, units were sold
 * twice if more were held at one moment than there are.
 *
 * Both are proven, not guessed: no delay of the network or of this program makes what is right look wrong. Not everything that
 * is wrong can be proven: while the last units go, or return and go at once, nobody can tell from outside.
 *
 * Pure: times are told, in ms since the run began. */
#ifndef TOOLS_BENCH_WITNESS_H
#define TOOLS_BENCH_WITNESS_H

#include <stdint.h>

/* The copy is used for 300 ms, and the node that it is from may be a second behind. The rest is for a gateway that reads a
 * request late: it goes by the time at which its loop began to read. */
#define WITNESS_ALLOWED_MS 2000

#define WITNESS_NEVER UINT32_MAX

struct witness {
    uint32_t end_ms;
    int32_t *free, *held; /* by ms: by how many they change */
    uint32_t
        *refused; /* by ms of the answer: the latest first sending, plus 1; 0: nobody was refused */
};

void witness_init(struct witness *w, uint32_t end_ms);
void witness_close(struct witness *w);

/* An order got a unit. answered_ms WITNESS_NEVER: it may have got one. */
void witness_granted(struct witness *w, uint32_t sent_ms, uint32_t answered_ms);
/* The unit came back after may_ms. known_ms: it was free by then; WITNESS_NEVER: perhaps it did not come back. */
void witness_returned(struct witness *w, uint32_t may_ms, uint32_t known_ms);
/* Somebody was told "sold out". */
void witness_refused(struct witness *w, uint32_t sent_ms, uint32_t answered_ms);

/* When all is known: the number of milliseconds in which somebody was wrongly refused, … */
uint64_t witness_count_wrong(const struct witness *w, uint64_t stock);
/* … and the most units that people held at one moment beyond the stock. */
uint64_t witness_count_oversold(const struct witness *w, uint64_t stock);

#endif
