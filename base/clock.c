#include "base/clock.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <time.h>

#include "base/check.h"

#define YEAR_9999_LAST_MS 253402300799999

static uint64_t read_ns(clockid_t id)
{
    struct timespec t;
    CHECK(clock_gettime(id, &t) == 0);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

uint64_t clock_monotonic_ns(void)
{
    return read_ns(CLOCK_MONOTONIC);
}

uint64_t clock_monotonic_ms(void)
{
    return clock_monotonic_ns() / 1000000u;
}

/* The result is too large by the time that passes between the two readings. */
static uint64_t read_suspended_ns(void)
{
    uint64_t monotonic_ns = read_ns(CLOCK_MONOTONIC); /* first, so that it is the smaller one */
    return read_ns(CLOCK_BOOTTIME) - monotonic_ns;
}

uint64_t clock_suspended_ms(void)
{
    /* The process may be preempted or stopped during one measurement. */
    uint64_t first_ns = read_suspended_ns();
    uint64_t second_ns = read_suspended_ns();
    return (first_ns < second_ns ? first_ns : second_ns) / 1000000u;
}

void clock_sleep_ms(uint64_t ms)
{
    struct timespec t = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
    while (nanosleep(&t, &t) != 0 && errno == EINTR) {
    }
}

int64_t clock_wall_ms(void)
{
    return (int64_t)(read_ns(CLOCK_REALTIME) / 1000000u);
}

int64_t clock_wall_ns(void)
{
    return (int64_t)read_ns(CLOCK_REALTIME);
}

static void put_two_digits(char *to, int value)
{
    to[0] = (char)('0' + value / 10);
    to[1] = (char)('0' + value % 10);
}

/* snprintf would take several times as long, and a list has a time in each item. */
void clock_format_rfc3339(int64_t wall_ms, char out[static CLOCK_RFC3339_SIZE])
{
    if (wall_ms < 0) {
        wall_ms = 0;
    }
    if (wall_ms > YEAR_9999_LAST_MS) {
        wall_ms = YEAR_9999_LAST_MS;
    }
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm t;
    CHECK(gmtime_r(&seconds, &t) != NULL);
    int year = t.tm_year + 1900, ms = (int)(wall_ms % 1000);
    memcpy(out, "YYYY-MM-DDThh:mm:ss.fffZ", CLOCK_RFC3339_SIZE);
    put_two_digits(out, year / 100);
    put_two_digits(out + 2, year % 100);
    put_two_digits(out + 5, t.tm_mon + 1);
    put_two_digits(out + 8, t.tm_mday);
    put_two_digits(out + 11, t.tm_hour);
    put_two_digits(out + 14, t.tm_min);
    put_two_digits(out + 17, t.tm_sec);
    put_two_digits(out + 20, ms / 10);
    out[22] = (char)('0' + ms % 10);
}

static bool literal(struct str s, uint32_t *at, char c)
{
    if (*at >= s.len || toupper((unsigned char)s.ptr[*at]) != c) {
        return false;
    }
    (*at)++;
    return true;
}

/* A number with so many digits, from min to max, behind a character. */
struct part {
    char before; /* 0: nothing */
    uint32_t digits;
    int min, max;
};

static bool read_part(struct str s, uint32_t *at, const struct part *p, int *value)
{
    if (p->before != 0 && !literal(s, at, p->before)) {
        return false;
    }
    *value = 0;
    for (uint32_t i = 0; i < p->digits; i++, ++*at) {
        if (*at >= s.len || !isdigit((unsigned char)s.ptr[*at])) {
            return false;
        }
        *value = *value * 10 + (s.ptr[*at] - '0');
    }
    return *value >= p->min && *value <= p->max;
}

int clock_parse_rfc3339(struct str s, int64_t *wall_ms)
{
    static const struct part parts[] = {{0, 4, 0, 9999}, {'-', 2, 1, 12}, {'-', 2, 1, 31},
                                        {'T', 2, 0, 23}, {':', 2, 0, 59}, {':', 2, 0, 59}};
    static const struct part hours = {0, 2, 0, 23}, minutes = {':', 2, 0, 59};
    int is[ARRAY_COUNT(parts)], ms = 0, offset_hours = 0, offset_minutes = 0, sign = 1;
    uint32_t at = 0;
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        if (!read_part(s, &at, &parts[i], &is[i])) {
            return -1;
        }
    }
    if (literal(s, &at, '.')) {
        uint32_t begin = at;
        for (int scale = 100; at < s.len && isdigit((unsigned char)s.ptr[at]); at++, scale /= 10) {
            ms += (s.ptr[at] - '0') * scale;
        }
        if (at == begin || at - begin > 9) {
            return -1;
        }
    }
    if (!literal(s, &at, 'Z')) {
        sign = literal(s, &at, '+') ? 1 : literal(s, &at, '-') ? -1 : 0;
        if (sign == 0 || !read_part(s, &at, &hours, &offset_hours) ||
            !read_part(s, &at, &minutes, &offset_minutes)) {
            return -1;
        }
    }
    struct tm t = {.tm_year = is[0] - 1900,
                   .tm_mon = is[1] - 1,
                   .tm_mday = is[2],
                   .tm_hour = is[3],
                   .tm_min = is[4],
                   .tm_sec = is[5]};
    int64_t seconds = (int64_t)timegm(&t) - sign * (offset_hours * 60 + offset_minutes) * 60;
    if (at != s.len || t.tm_mday != is[2] ||
        seconds < 0) { /* 30 February has become a day in March */
        return -1;
    }
    *wall_ms = seconds * 1000 + ms;
    return 0;
}
