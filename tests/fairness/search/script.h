/* script: the commands of a run, which can be applied again, made smaller and printed. */
#ifndef TESTS_FAIRNESS_SEARCH_SCRIPT_H
#define TESTS_FAIRNESS_SEARCH_SCRIPT_H

#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "tests/fairness/fairness.h"
#include "tests/fairness/search/archive.h"

#define SCRIPT_STEPS_MAX 1024
#define STEP_SIZE_MAX    768
/* Between the log indexes of a script's batches. The trial uses those in between for recalls. */
#define INDEX_STRIDE 10

/* Steps with the same log index form a batch. A step keeps its index when others are removed, and so its order keeps its ID. */
struct script {
    uint32_t count;
    struct step {
        uint64_t index;
        int64_t time_ms;
        size_t size; /* 0: no command, only time passes */
        uint8_t command[STEP_SIZE_MAX];
    } steps[SCRIPT_STEPS_MAX];
};

/* An engine under a checker that enforces the rules of the next format too. It must not move.
 *
 * The trial does the leader's part: it stores the events, recalls what a command needs, and sends that command again. A script
 * therefore has no recalls, which would be false once the shrinker has removed other steps. */
struct trial {
    struct engine *engine;
    struct fairness *checker;
    uint32_t applied;   /* steps */
    uint32_t broken;    /* a bit for each enum fairness_rule */
    bool prints;        /* each command, reply and violation */
    struct reply reply; /* the last one */
    struct archive *archive;
    /* The batch that is being applied, and the one that will repeat its commands after their recalls. */
    struct round *round, *next_round;
};

/* c may be NULL. Returns false, and adds nothing, if the command does not encode or there is no room. */
bool script_add(struct script *s, uint64_t index, int64_t time_ms, const struct command *c);

void trial_begin(struct trial *t);
/* Applies the steps that were added since the last call. */
void trial_continue(struct trial *t, const struct script *s);
void trial_end(struct trial *t);

/* shrink.c: removes steps, offers and options for as long as the script still breaks the rule. */
void script_shrink(struct script *s, enum fairness_rule rule);

/* print.c */
void step_print(const struct step *step, const struct reply *reply);

#endif
