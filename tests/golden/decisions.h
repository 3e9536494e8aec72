/* Decisions: what a state machine was given and what it made of it. README.md tells what for.
 *
 * A file is a sequence of entries, integers little-endian:
 *
 *     'R'  a new state machine begins
 *     'B'  u64 index, u32 size, the batch (proto/command/batch.h); u8 × commands: the results; u16: half
 *          a checksum of the whole replies
 *     'H'  a restore puts the state on hold: 16 bytes of cluster ID, u64 tokens, u64 generation (engine_rebase)
 *     'S'  u64 digest of the state behind the batch before it */
#ifndef TESTS_GOLDEN_DECISIONS_H
#define TESTS_GOLDEN_DECISIONS_H

#include "base/bytes.h"
#include "base/crc32c.h"
#include "proto/command/reply.h"

enum { DECISIONS_RUN = 'R', DECISIONS_BATCH = 'B', DECISIONS_HOLD = 'H', DECISIONS_STATE = 'S' };

/* Of the fields that the first release had; each later one counts where it is not zero. */
static inline uint32_t decisions_checksum(uint32_t sum, const struct reply *r)
{
    const uint64_t fields[] = {
        r->result,
        r->flags,
        r->order_status,
        r->sale_phase,
        r->detail,
        r->index,
        r->origin_index,
        (uint64_t)r->time_ms,
        r->order,
        (uint64_t)r->amount,
        load_u32(r->currency),
        r->line,
        (uint64_t)r->created_ms,
        (uint64_t)r->pay_by_ms,
        r->version,
        r->token,
        (uint64_t)r->expires_ms,
        (uint64_t)r->opens_ms,
        (uint64_t)r->available,
        (uint64_t)r->reserved,
        (uint64_t)r->sold,
    };
    sum = crc32c(sum, fields, sizeof fields);
    if (r->refunded_amount != 0) {
        sum = crc32c(sum, &r->refunded_amount, sizeof r->refunded_amount);
    }
    return sum;
}

#endif
