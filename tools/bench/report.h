/* report: what a run tells while it goes, and what it checks at the end. */
#ifndef TOOLS_BENCH_REPORT_H
#define TOOLS_BENCH_REPORT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/histogram.h"
#include "tools/bench/http/request.h"

struct report {
    FILE *out;         /* table and checks: standard output, or error when that gets JSON */
    bool quiet;        /* no story on standard error */
    uint64_t began_ns; /* from here on the story counts its time, by the monotonic clock */
};

/* A line of the story. */
void report_tell(const struct report *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A line of the table. remark: what stands behind the figure, or NULL. */
void report_figure(const struct report *r, const char *what, uint64_t figure, const char *remark,
                   ...) __attribute__((format(printf, 4, 5)));
/* A line for each outcome but "OK", whose name stands behind `what`. */
void report_tally(const struct report *r, const char *what, const struct tally *t);

/* A line with the count and the quantiles of a histogram in ns. */
void report_times(const struct report *r, const char *what, const struct histogram *h);

/* Prints whether a figure is right. Returns how many are wrong: 0 or 1. */
int report_check(const struct report *r, const char *what, int64_t found, int64_t expected);

/* The same of many. */
struct report_row {
    const char *what;
    int64_t found, expected;
};
#define REPORT_ROW(what, found, expected)                                                          \
    {                                                                                              \
        what, (int64_t)(found), (int64_t)(expected)                                                \
    }
int report_checks(const struct report *r, const struct report_row *rows, size_t count);
/* The last line: `success` if the run has passed, or else how many checks are wrong, if any. */
void report_conclusion(const struct report *r, bool passed, int wrong, const char *success);

/* A tally as a JSON object. */
json_t *report_tally_json(const struct tally *t);
/* Prints a result for programs; takes it. */
void report_json(json_t *result);

double report_ms(uint64_t ns);
/* In ms, of a histogram in ns: below or at which the share q (0..1) of all values lies. */
double report_quantile(const struct histogram *h, double q);

#endif
