/* See fairness.h. */
#include "tests/sim/books/fairness.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "proto/format.h"
#include "tests/fairness/fairness.h"
#include "tests/sim/workload/workload.h"

struct sim_fairness {
    struct engine *engine;
    struct fairness *checker;
    uint64_t index; /* the last that was applied */
};

static void check_fairness(void *context, enum fairness_rule rule, const char *text)
{
    const struct sim *s = context;
    sim_violation(s, "%s at %" PRIu64 ": %s", fairness_rule_name(rule), s->fairness->index, text);
}

void sim_fairness_create(struct sim *s)
{
    const struct fairness_options options = {.from_format =
                                                 s->options.fair_in_format_5 ? 5 : FAIRNESS_FORMAT,
                                             .report = check_fairness,
                                             .context = s};
    /* Format 5 has other rules for the same features. */
    bool stays_in_5 = s->options.fair_in_format_5 || s->options.seed % 3 == 0;
    sim_workload_greedy_from = options.from_format;
    sim_workload_last_format = stays_in_5 ? 5 : FORMAT_NEWEST;
    if (s->options.machine->engine == NULL || options.from_format > sim_workload_last_format) {
        return;
    }
    s->fairness = malloc(sizeof *s->fairness);
    CHECK(s->fairness != NULL);
    *s->fairness =
        (struct sim_fairness){.engine = engine_create(), .checker = fairness_create(options)};
}

void sim_fairness_close(struct sim *s)
{
    if (s->fairness == NULL) {
        return;
    }
    fairness_destroy(s->fairness->checker);
    engine_destroy(s->fairness->engine);
    free(s->fairness);
    s->fairness = NULL;
}

void sim_fairness_applied(struct sim_node *n, const struct record_header *record)
{
    struct sim_fairness *f = n->sim->fairness;
    if (f == NULL || record->index <= f->index) {
        return; /* another node was first */
    }
    CHECK(record->index == f->index + 1);
    f->index = record->index;
    if (record->type == RECORD_COMMAND) {
        fairness_apply(f->checker, f->engine, record->index, record_data(record), record->size,
                       NULL, NULL);
    }
}
