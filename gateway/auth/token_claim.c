/* See token_claim.h. */
#include "gateway/auth/token_claim.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/str.h"
#include "proto/limits.h"

#define MS_FROM     1e11 /* as seconds this is the year 5138, as milliseconds it is 1973 */
#define ROUNDING_MS 1000 /* most providers cut the time to seconds */

static int64_t read_number(double number)
{
    double ms = number < MS_FROM ? number * 1000 : number;
    if (number == 0) {
        return TOKEN_CLAIM_ABSENT;
    }
    return ms >= 1 && ms <= (double)TIME_MS_MAX && number < MS_FROM * 1000 ? (int64_t)ms
                                                                           : TOKEN_CLAIM_UNREADABLE;
}

static int64_t read_text(struct str s)
{
    char digits[24];
    int64_t ms;
    if (s.len == 0 || str_equal(s, STR_LITERAL("false"))) {
        return TOKEN_CLAIM_ABSENT;
    }
    if (str_equal(s, STR_LITERAL("true"))) {
        return TOKEN_CLAIM_TRUE;
    }
    if (clock_parse_rfc3339(s, &ms) == 0) {
        return ms > 0 ? ms : TOKEN_CLAIM_UNREADABLE;
    }
    bool is_number = str_copy(digits, sizeof digits, s) && digits[0] != '.' &&
                     strspn(digits, "0123456789.") == s.len &&
                     strchr(digits, '.') == strrchr(digits, '.');
    return is_number ? read_number(strtod(digits, NULL)) : TOKEN_CLAIM_UNREADABLE;
}

int64_t token_claim_read(const json_t *value)
{
    if (value == NULL || json_is_null(value) || json_is_false(value)) {
        return TOKEN_CLAIM_ABSENT;
    }
    if (json_is_true(value)) {
        return TOKEN_CLAIM_TRUE;
    }
    if (json_is_number(value)) {
        return read_number(json_number_value(value));
    }
    return json_is_string(value) ? read_text((struct str){json_string_value(value),
                                                          (uint32_t)json_string_length(value)})
                                 : TOKEN_CLAIM_UNREADABLE;
}

enum claim_fault token_claim_check(int64_t claim, uint64_t max_age_ms, int64_t now_ms,
                                   int64_t leeway_ms)
{
    if (claim == TOKEN_CLAIM_ABSENT || claim == TOKEN_CLAIM_UNREADABLE) {
        return claim == TOKEN_CLAIM_ABSENT ? CLAIM_ABSENT : CLAIM_UNREADABLE;
    }
    if (claim == TOKEN_CLAIM_TRUE) {
        return max_age_ms == 0 ? CLAIM_GOOD : CLAIM_WITHOUT_TIME;
    }
    if (claim > now_ms + leeway_ms) {
        return CLAIM_IN_FUTURE;
    }
    return max_age_ms != 0 && now_ms - claim > (int64_t)max_age_ms ? CLAIM_TOO_OLD : CLAIM_GOOD;
}

const char *claim_fault_detail(enum claim_fault f)
{
    switch (f) {
    case CLAIM_ABSENT:
        return "The user token lacks `claim`, which the sale requires. Let the user pass the "
               "check, get a new token, and resend the request with it.";
    case CLAIM_UNREADABLE:
        return "In the user token, `claim` is neither a time (seconds since 1970, or RFC 3339) nor "
               "true.";
    case CLAIM_WITHOUT_TIME:
        return "In the user token, `claim` is true. The sale limits its age to `max_age_ms`, so it "
               "must be the time at which the check was passed.";
    case CLAIM_IN_FUTURE:
        return "In the user token, `claim` is a time in the future. The clock of the identity "
               "provider or of this gateway is wrong.";
    case CLAIM_TOO_OLD:
        return "In the user token, `claim` is older than `max_age_ms`. Let the user pass the check "
               "again, get a new token, and resend the request with it.";
    case CLAIM_GOOD:
        break;
    }
    CHECK_UNREACHABLE();
}

bool token_claim_is_needed(int64_t claim, uint64_t max_age_ms, int64_t now_ms, int64_t use_ms,
                           int64_t leeway_ms)
{
    int64_t half_ms = (int64_t)(max_age_ms / 2);
    if (max_age_ms != 0 && use_ms - now_ms > half_ms) {
        return false;
    }
    if (token_claim_check(claim, max_age_ms, now_ms, leeway_ms) != CLAIM_GOOD) {
        return true;
    }
    return max_age_ms != 0 && use_ms > now_ms && claim + ROUNDING_MS < use_ms - half_ms;
}
