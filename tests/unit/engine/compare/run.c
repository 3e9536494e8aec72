/* Reports a failure, and what all runs have reached. */
#include "tests/unit/engine/compare/run.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct seen seen;

_Noreturn void fail_of(const struct run *r, const char *check, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fprintf(stderr, "seed %" PRIu64 " step %" PRIu64 ": %s: ", r->seed, r->step, check);
    vfprintf(stderr, format, args);
    va_end(args);
    fprintf(stderr, "\nagain: property --seed %" PRIu64 " --count 1%s\n", r->seed,
            r->random.generator.population.catalogue != NULL ? " --catalogue 1" : "");
    exit(1);
}

/* A long run that never meets one of the answers tests less than it seems to. */
void print_coverage(bool of_catalogue, bool demand)
{
#define NAME(name, text) text,
    static const char *const paths[] = {MODEL_PATHS(NAME) CATALOGUE_PATHS(NAME)};
#undef NAME
    bool all = true;
    for (int i = 0; !of_catalogue && i <= RESULT_MAX; i++) {
        printf("%-24s %" PRIu64 "\n", result_code((enum result)i), seen.results[i]);
        all = all && seen.results[i] > 0;
    }
    for (int i = EVENT_ORDER_PLACED; !of_catalogue && i <= EVENT_KIND_MAX; i++) {
        printf("%-24s %" PRIu64 "\n", event_kind_name((enum event_kind)i), seen.events[i]);
        all = all && seen.events[i] > 0;
    }
    int end = of_catalogue ? PATH_COUNT : CATALOGUE_PATHS_FIRST;
    for (int i = of_catalogue ? CATALOGUE_PATHS_FIRST : 0; i < end; i++) {
        printf("%-24s %" PRIu64 "\n", paths[i], seen.paths[i]);
        all = all && seen.paths[i] > 0;
    }
    printf("%-24s %" PRIu64 "\n%-24s %" PRIu64 "\n%-24s %" PRIu64 "\n", "replays", seen.replays,
           "checkpoints", seen.checkpoints, "restarts", seen.restarts);
    printf("%-24s %" PRIu64 "\n", "longest audit log", seen.audited);
    fflush(stdout);
    CHECK(!demand || all);
}
