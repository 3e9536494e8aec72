/* token_claim: a claim of a user's token that proves something about the user, such as the time at which
 * a test for bots was passed. Pure.
 *
 * Identity providers write such claims in many ways. Taken are: seconds since 1970, whole or with
 * decimals; milliseconds since 1970; either of them as a string; RFC 3339 with a zone; true, also as a
 * string. false, null, 0 and "" are the same as no claim. */
#ifndef GATEWAY_TOKEN_CLAIM_H
#define GATEWAY_TOKEN_CLAIM_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* What a claim says: a time in ms, or one of these. */
enum token_claim { TOKEN_CLAIM_ABSENT = 0, TOKEN_CLAIM_TRUE = -1, TOKEN_CLAIM_UNREADABLE = -2 };

/* value NULL: the token has no such claim. */
int64_t token_claim_read(const json_t *value);

enum claim_fault {
    CLAIM_GOOD,
    CLAIM_ABSENT,
    CLAIM_UNREADABLE,
    CLAIM_WITHOUT_TIME, /* it is true, and a time is asked for */
    CLAIM_IN_FUTURE,
    CLAIM_TOO_OLD,
};
/* max_age_ms 0: any age will do, and true. leeway_ms: between the provider's clock and ours. */
enum claim_fault token_claim_check(int64_t claim, uint64_t max_age_ms, int64_t now_ms,
                                   int64_t leeway_ms);
/* The sentence for the shop's engineer; `claim` and `max_age_ms` stand beside it. */
const char *claim_fault_detail(enum claim_fault f);

/* Whether the user should pass the test now, to take part at use_ms, which is not before now_ms: the
 * claim is not good; or it would not last for half its age after the sale has opened. Nobody is asked so
 * early that the new claim would not last either. */
bool token_claim_is_needed(int64_t claim, uint64_t max_age_ms, int64_t now_ms, int64_t use_ms,
                           int64_t leeway_ms);

#endif
