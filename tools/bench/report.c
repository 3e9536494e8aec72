#include "tools/bench/report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

void report_tell(const struct report *r, const char *format, ...)
{
    if (r->quiet) {
        return;
    }
    va_list args;
    va_start(args, format);
    fprintf(stderr, "%6.2f s  ", (double)(clock_monotonic_ns() - r->began_ns) / 1e9);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
}

void report_figure(const struct report *r, const char *what, uint64_t figure, const char *remark,
                   ...)
{
    fprintf(r->out, "  %-34s %8" PRIu64, what, figure);
    if (remark != NULL) {
        va_list args;
        va_start(args, remark);
        fputs("   ", r->out);
        vfprintf(r->out, remark, args);
        va_end(args);
    }
    fputc('\n', r->out);
}

void report_tally(const struct report *r, const char *what, const struct tally *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (strcmp(t->rows[i].name, "OK") != 0) {
            char text[80];
            snprintf(text, sizeof text, "%s %s", what, t->rows[i].name);
            report_figure(r, text, t->rows[i].count, NULL);
        }
    }
}

void report_times(const struct report *r, const char *what, const struct histogram *h)
{
    report_figure(r, what, h->count, "p50 %.1f, p99 %.1f, max %.1f ms", report_quantile(h, 0.5),
                  report_quantile(h, 0.99), report_ms(h->max));
}

int report_check(const struct report *r, const char *what, int64_t found, int64_t expected)
{
    bool good = found == expected;
    fprintf(r->out, "  %-66s %s", what, good ? "ok" : "WRONG");
    if (!good) {
        fprintf(r->out, ": %" PRId64 ", expected %" PRId64, found, expected);
    }
    fprintf(r->out, "\n");
    return good ? 0 : 1;
}

int report_checks(const struct report *r, const struct report_row *rows, size_t count)
{
    int wrong = 0;
    for (size_t i = 0; i < count; i++) {
        wrong += report_check(r, rows[i].what, rows[i].found, rows[i].expected);
    }
    return wrong;
}

void report_conclusion(const struct report *r, bool passed, int wrong, const char *success)
{
    if (passed) {
        fprintf(r->out, "\n%s\n", success);
    } else if (wrong > 0) {
        fprintf(r->out, "\nWRONG: %d of the checks failed\n", wrong);
    }
}

json_t *report_tally_json(const struct tally *t)
{
    json_t *object = json_object();
    for (size_t i = 0; i < t->count; i++) {
        json_object_set_new(object, t->rows[i].name, json_integer((json_int_t)t->rows[i].count));
    }
    return object;
}

void report_json(json_t *result)
{
    CHECK(result != NULL);
    json_dumpf(result, stdout, JSON_INDENT(2));
    printf("\n");
    json_decref(result);
}

double report_ms(uint64_t ns)
{
    return (double)ns / 1e6;
}

double report_quantile(const struct histogram *h, double q)
{
    return report_ms(histogram_quantile(h, q));
}
