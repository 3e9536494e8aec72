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

#define ROUND_STEPS_MAX 64

/* The commands of one batch. */
struct round {
    uint32_t count;
    struct step steps[ROUND_STEPS_MAX];
};

static void round_add(struct round *r, const struct step *step)
{
    CHECK(r->count < ROUND_STEPS_MAX);
    r->steps[r->count++] = *step;
}

static void round_add_command(struct round *r, const struct command *c)
{
    struct step step = {.size = 0};
    step.size = command_encode(c, step.command, sizeof step.command);
    if (step.size > 0) {
        round_add(r, &step);
    }
}

static void note_reply(void *context, uint32_t position, const struct reply *reply)
{
    struct trial *t = context;
    const struct step *step = &t->round->steps[position];
    enum command_kind kind = command_kind_of(step->command, step->size);
    struct command recall;
    if (kind == COMMAND_PERSIST_ACK) {
        return;
    }
    t->reply = *reply;
    if (t->prints) {
        step_print(step, reply);
    }
    if (reply->result == RESULT_ARCHIVED && !command_kind_is(kind, KIND_OF_NODES) &&
        archive_recall(t->archive, t->engine, reply, &recall)) {
        round_add_command(t->next_round, &recall);
        round_add(t->next_round, step);
    }
}

void trial_begin(struct trial *t)
{
    const struct fairness_options options = {
        .checks_ahead = true, .report = note_violation, .context = t};
    *t = (struct trial){.engine = engine_create(),
                        .checker = fairness_create(options),
                        .archive = archive_create()};
}

static void apply_round(struct trial *t, uint64_t index, int64_t time_ms)
{
    static uint8_t buffer[BATCH_SIZE_MAX];
    struct batch_builder b;
    struct command ack;
    if (archive_acknowledge(t->archive, t->engine, &ack)) {
        round_add_command(t->round, &ack);
    }
    batch_begin(&b, buffer, sizeof buffer);
    for (struct step *step = t->round->steps; step < t->round->steps + t->round->count; step++) {
        step->index = index;
        step->time_ms = time_ms;
        CHECK(batch_add(&b, step->command, step->size));
    }
    t->next_round->count = 0;
    fairness_apply(t->checker, t->engine, index, buffer, batch_end(&b, time_ms), note_reply, t);
    archive_store(t->archive, t->engine);
    struct round *applied = t->round;
    t->round = t->next_round;
    t->next_round = applied;
}

void trial_continue(struct trial *t, const struct script *s)
{
    static struct round rounds[2];
    t->round = &rounds[0];
    t->next_round = &rounds[1];
    while (t->applied < s->count) {
        const struct step *first = &s->steps[t->applied];
        t->round->count = 0;
        for (; t->applied < s->count && s->steps[t->applied].index == first->index; t->applied++) {
            if (s->steps[t->applied].size > 0) {
                round_add(t->round, &s->steps[t->applied]);
            }
        }
        if (t->prints && t->round->count == 0) {
            step_print(first, NULL);
        }
        apply_round(t, first->index, first->time_ms);
        for (uint32_t i = 1; i < INDEX_STRIDE && t->round->count > 0; i++) {
            apply_round(t, first->index + i, first->time_ms);
        }
    }
}

void trial_end(struct trial *t)
{
    archive_destroy(t->archive);
    fairness_destroy(t->checker);
    engine_destroy(t->engine);
}
