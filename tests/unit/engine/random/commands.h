/* random_commands: commands such as people might send, from a seed: mostly sensible ones, about few
 * names, with repetitions, reused keys, old versions and unknown ids among them. Looks at the
 * model for what there is to name. */
#ifndef TESTS_UNIT_ENGINE_RANDOM_COMMANDS_H
#define TESTS_UNIT_ENGINE_RANDOM_COMMANDS_H

#include "base/prng.h"
#include "tests/unit/engine/model.h"

#define RANDOM_HISTORY_MAX 128

struct random_commands {
    struct prng prng;
    const struct model *model;
    int64_t time_ms; /* replicated; the user's to move */
    struct command history[RANDOM_HISTORY_MAX];
    uint32_t history_count;
    uint32_t keys, made;
    uint32_t lone;      /* commands still to come that make it a cluster without a database */
    uint32_t reselling; /* commands still to come of resell() */
};

void random_commands_init(struct random_commands *r, uint64_t seed, const struct model *model);
/* Its texts stay: they are constants, or the model's. */
void random_command(struct random_commands *r, struct command *c);

#endif
