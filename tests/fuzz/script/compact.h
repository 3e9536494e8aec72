/* compact: the short form of a script for fuzz_apply.c. It has the bytes
 *
 *     COMPACT + format, enum compact_trait, seed, and then for each step: enum compact_step, seed
 *
 * A step names what happens, and its details come from a PRNG with these seeds. So a script keeps its steps when the generator gains
 * a field or a kind, and a mutation of one step does not shift the others. Stored inputs depend on the numbers below. */
#ifndef TESTS_FUZZ_SCRIPT_COMPACT_H
#define TESTS_FUZZ_SCRIPT_COMPACT_H

#include "tests/generator/generator.h"

#define COMPACT 0x80

enum compact_trait {
    TRAIT_HOSTILE = 1,   /* many SKUs, odd texts and extreme numbers; no greedy buyers */
    TRAIT_STRICT = 2,    /* sales have restrictive options, and commands suit their order less */
    TRAIT_CONTESTED = 4, /* most buyers want the same SKU */
    TRAIT_NO_DATABASE = 8,
    TRAIT_CRAMPED = 16, /* some limits are even smaller */
    TRAIT_LINE =
        32, /* the first sale has a waiting line, with holds and kits if the format has them */
    TRAIT_REHEARSAL = 64,  /* the first sale is a rehearsal */
    TRAIT_CATALOGUE = 128, /* most orders are carts, if the format has catalogues */
};

/* The numbers below STEP_STORY are those of enum command_kind. Every number without a meaning is STEP_MIX. */
enum compact_step {
    STEP_MIX = 0,      /* of the generator's default mix */
    STEP_STORY = 96,   /* the first of the generator's stories */
    STEP_GREEDY = 112, /* a move of tests/generator/greedy.h */
    STEP_RETURN,       /* a late payment or a hand-over of an order that has left memory */
    STEP_AGAIN,        /* the last command */
    STEP_WAIT,
    STEP_CHECKPOINT, /* begins or continues one, which may fail; batches are applied meanwhile */
    STEP_RESTART,
    STEP_RESTORE,
    STEP_SAME_BATCH = 128, /* added to a step: the batch does not end after it */
};
#define STEP_OF_STORY(story) (STEP_STORY + (story) - (COMMAND_KIND_MAX + 1))

/* Writes the compact seeds of a format. They do not depend on the generator or the engine. */
void compact_write_seeds(unsigned format);

#endif
