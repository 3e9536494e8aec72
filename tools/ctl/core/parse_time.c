/* Times and durations as people type them.
 *
 * Happy path: now, +10s and -5m count from the cluster's time; anything else is a date, a time and its
 * zone. RFC 3339 is what is printed; a blank for the T, and a time without seconds, are read as well.
 *
 * What is refused: a time without a zone. Servers run in UTC and shops do not, so it would be a guess
 * whether a sale opens an hour late. parse_time_zoned says how to write it. For what only looks back, parse_past takes the
 * zone of this machine: it does no harm, and the command says which that is. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/options.h"
#include "proto/limits.h"
#include "tools/ctl/core/parse.h"

#define TIME_SIZE_MAX 48
#define DATE_LEN      10 /* 2026-12-24 */
#define MINUTE_LEN    16 /* 2026-12-24T18:00 */
#define DAY_S         86400
#define WEEK_MS       (7 * 1000ull * DAY_S)

int parse_duration(const char *text, uint64_t *ms)
{
    struct str number = str_from(text);
    char unit = number.len > 0 ? text[number.len - 1] : '\0';
    if (unit == 'y' || unit == 'w') {
        uint64_t unit_ms = unit == 'y' ? PARSE_YEAR_MS : WEEK_MS;
        number.len--;
        return str_to_u64(number, ms) && !__builtin_mul_overflow(*ms, unit_ms, ms) ? 0 : -1;
    }
    return strchr(text, ' ') == NULL && option_parse_duration(text, ms) ? 0 : -1;
}

/* "2026-12-24 18:00 +01:00" as RFC 3339 writes it; other texts stay as they are. */
static void complete(const char *text, char out[static TIME_SIZE_MAX])
{
    size_t len = strlen(text);
    if (len < MINUTE_LEN || len > TIME_SIZE_MAX - 4 || strchr(" Tt", text[DATE_LEN]) == NULL) {
        snprintf(out, TIME_SIZE_MAX, "%s", text);
        return;
    }
    const char *rest = text + MINUTE_LEN; /* seconds and zone */
    const char *seconds = rest[0] == ':' ? "" : ":00";
    size_t digits = strspn(rest, ":.0123456789");
    const char *zone = rest + digits + (rest[digits] == ' ' ? 1 : 0);
    snprintf(out, TIME_SIZE_MAX, "%.*sT%.*s%s%.*s%s", DATE_LEN, text, MINUTE_LEN - DATE_LEN - 1,
             text + DATE_LEN + 1, seconds, (int)digits, rest, zone);
}

int parse_time(const char *text, int64_t *ms, bool *relative)
{
    *relative = text[0] == '+' || text[0] == '-' || strcmp(text, "now") == 0;
    if (!*relative) {
        char whole[TIME_SIZE_MAX];
        complete(text, whole);
        return clock_parse_rfc3339(str_from(whole), ms) == 0 && *ms >= 0 ? 0 : -1;
    }
    uint64_t offset = 0;
    if (text[0] != 'n' && (parse_duration(text + 1, &offset) != 0 || offset > TIME_MS_MAX)) {
        return -1;
    }
    *ms = text[0] == '-' ? -(int64_t)offset : (int64_t)offset;
    return 0;
}

/* "yesterday" as a date */
static const char *name_day(const char *text, char out[static DATE_LEN + 1])
{
    bool yesterday = strcmp(text, "yesterday") == 0;
    time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm t;
    if ((!yesterday && strcmp(text, "today") != 0) || localtime_r(&now, &t) == NULL) {
        return text;
    }
    t.tm_mday -= yesterday ? 1 : 0;
    t.tm_hour = 12; /* days have 23 to 25 hours */
    t.tm_isdst = -1;
    (void)mktime(&t);
    return strftime(out, DATE_LEN + 1, "%Y-%m-%d", &t) == DATE_LEN ? out : text;
}

bool parse_time_zoned(const char *text, char out[static PARSE_ZONED_SIZE])
{
    char whole[TIME_SIZE_MAX], utc[TIME_SIZE_MAX + 1], day[DATE_LEN + 1];
    int64_t ms;
    text = name_day(text, day);
    complete(text, whole);
    if (strlen(text) == DATE_LEN) {
        snprintf(whole, sizeof whole, "%sT00:00:00", text);
    }
    snprintf(utc, sizeof utc, "%sZ", whole);
    if (clock_parse_rfc3339(str_from(utc), &ms) != 0) {
        return false;
    }
    /* The same figures on the clock of this machine: its offset on that day. */
    time_t seconds = (time_t)(ms / 1000);
    struct tm t;
    CHECK(gmtime_r(&seconds, &t) != NULL);
    t.tm_isdst = -1;
    seconds = mktime(&t);
    char offset[8], name[16];
    if (localtime_r(&seconds, &t) == NULL || strftime(offset, sizeof offset, "%z", &t) != 5 ||
        strftime(name, sizeof name, "%Z", &t) == 0) {
        return false;
    }
    strftime(whole, sizeof whole, "%Y-%m-%dT%H:%M:%S", &t);
    snprintf(out, PARSE_ZONED_SIZE, "%s%.3s:%s (%s, the time zone of this machine)", whole, offset,
             offset + 3, name);
    return true;
}

int parse_past(const char *text, int64_t *ms, bool *relative)
{
    char zoned[PARSE_ZONED_SIZE];
    uint64_t ago_ms;
    if (parse_time(text, ms, relative) == 0) {
        return 0;
    }
    if (parse_duration(text, &ago_ms) == 0 && ago_ms <= TIME_MS_MAX) {
        *relative = true;
        *ms = -(int64_t)ago_ms;
        return 0;
    }
    *relative = false;
    return parse_time_zoned(text, zoned) &&
                   clock_parse_rfc3339((struct str){zoned, (uint32_t)strcspn(zoned, " ")}, ms) == 0
               ? 0
               : -1;
}
