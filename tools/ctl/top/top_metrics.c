/* Two answers to /metrics of a node, one after the other: what happened in between. See top.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/ctl/top/top.h"

double top_figure(const char *metrics, const char *name)
{
    size_t len = strlen(name);
    for (const char *at = metrics; (at = strstr(at, name)) != NULL; at += len) {
        if ((at == metrics || at[-1] == '\n') && at[len] == ' ') {
            return strtod(at + len, NULL);
        }
    }
    return -1;
}

double top_growth(const char *metrics, const char *before, const char *name)
{
    double now = top_figure(metrics, name), then = top_figure(before, name);
    return now < 0 || then < 0 || now < then ? -1 : now - then;
}

double top_quantile_us(const char *metrics, const char *before, const char *histogram,
                       double quantile)
{
    char name[128], prefix[96];
    snprintf(name, sizeof name, "%s_count", histogram);
    double total = top_growth(metrics, before, name), from_s = 0, from = 0;
    int size = snprintf(prefix, sizeof prefix, "\n%s_bucket{le=\"", histogram);
    for (const char *at = metrics; total > 0 && (at = strstr(at, prefix)) != NULL;) {
        at += size;
        double to_s = strtod(at, NULL);
        snprintf(name, sizeof name, "%s%.*s\"}", prefix + 1, (int)strcspn(at, "\""), at);
        double to = top_growth(metrics, before, name);
        if (to >= quantile * total) { /* as if they were spread evenly within the bucket */
            double part = to > from ? (quantile * total - from) / (to - from) : 1;
            return 1e6 * (at[0] == '+' ? from_s : from_s + part * (to_s - from_s));
        }
        from_s = to_s;
        from = to;
    }
    return -1;
}
