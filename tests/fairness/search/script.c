/* Applies a script to an engine under the checker. */
#include "tests/fairness/search/script.h"

#include <stdio.h>

#include "base/check.h"
#include "proto/command/batch.h"

bool script_add(struct script *s, uint64_t index, int64_t time_ms, const struct command *c)
{
    if (s->count == SCRIPT_STEPS_MAX) {
        return false;
    }
    struct step *step = &s->steps[s->count];
    step->index = index;
    step->time_ms = time_ms;
    step->size = c != NULL ? command_encode(c, step->command, sizeof step->command) : 0;
    if (c != NULL && step->size == 0) {
        return false;
    }
    s->count++;
    return true;
}

static void note_violation(void *context, enum fairness_rule rule, const char *text)
{
    struct trial *t = context;
    t->broken |= 1u << rule;
    if (t->prints) {
        printf("  ! %s: %s\n", fairness_rule_name(rule), text);
    }
}

static void note_reply(void *context, uint32_t position, const struct reply *reply)
{
    struct trial *t = context;
    t->reply = *reply;
    if (t->prints) {
        step_print(&t->batch[position], reply);
    }
}

void trial_begin(struct trial *t)
{
    const struct fairness_options options = {
        .from_format = 1, .report = note_violation, .context = t};
    *t = (struct trial){.engine = engine_create(), .checker = fairness_create(options)};
}

void trial_continue(struct trial *t, const struct script *s)
{
    static uint8_t buffer[BATCH_SIZE_MAX];
    while (t->applied < s->count) {
        struct batch_builder b;
        t->batch = &s->steps[t->applied];
        batch_begin(&b, buffer, sizeof buffer);
        for (; t->applied < s->count && s->steps[t->applied].index == t->batch->index;
             t->applied++) {
            const struct step *step = &s->steps[t->applied];
            CHECK(step->size == 0 || batch_add(&b, step->command, step->size));
        }
        if (t->prints && b.count == 0) {
            step_print(t->batch, NULL);
        }
        size_t size = batch_end(&b, t->batch->time_ms);
        fairness_apply(t->checker, t->engine, t->batch->index, buffer, size, note_reply, t);
    }
}

void trial_end(struct trial *t)
{
    fairness_destroy(t->checker);
    engine_destroy(t->engine);
}
