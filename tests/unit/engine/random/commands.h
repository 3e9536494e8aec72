/* random_commands: commands such as people might send, from a seed: mostly sensible ones, about few
 * names, with repetitions, reused keys, old versions and unknown ids among them. Looks at the
 * model for what there is to name. */
#ifndef TESTS_UNIT_ENGINE_RANDOM_COMMANDS_H
#define TESTS_UNIT_ENGINE_RANDOM_COMMANDS_H

#include "base/prng.h"
#include "tests/unit/engine/model.h"

#define RANDOM_HISTORY_MAX 128

/* What a run is mostly about. Chance alone hardly ever tells the longer stories. */
enum theme {
    THEME_ALL,
    THEME_PAYING,     /* extras, and payments under way */
    THEME_AFTER_SALE, /* exchanges, refunds and disputes */
    THEME_WAITING,    /* few units, and a waiting line */
};

struct random_commands {
    struct prng prng;
    const struct model *model;
    int64_t time_ms; /* replicated; the user's to move */
    struct command history[RANDOM_HISTORY_MAX];
    uint32_t history_count;
    uint32_t keys, made;
    uint32_t lone;      /* commands still to come that make it a cluster without a database */
    uint32_t reselling; /* commands still to come of resell() */
    enum theme theme;
    uint32_t format;   /* that the run raises to first */
    uint32_t kits;     /* SKUs with parts still to come before the first sale */
    uint64_t archived; /* 0, or the order to recall next */
    bool retries;      /* and then this command comes again: */
    struct command retry;
};

void random_commands_init(struct random_commands *r, uint64_t seed, const struct model *model);
/* Its texts stay: they are constants, or the model's. */
void random_command(struct random_commands *r, struct command *c);
/* A command that needs an order from PostgreSQL is mostly sent again after a recall. */
void random_commands_answered(struct random_commands *r, const struct command *c,
                              const struct reply *reply);

#endif
