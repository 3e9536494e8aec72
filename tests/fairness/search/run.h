/* run: one random run of the greedy profile. */
#ifndef TESTS_FAIRNESS_SEARCH_RUN_H
#define TESTS_FAIRNESS_SEARCH_RUN_H

#include "tests/fairness/search/script.h"
#include "tests/generator/greedy.h"

struct run_options {
    uint64_t seed;
    uint32_t format;
    uint32_t features; /* a set of enum greedy_feature */
    bool mixed;        /* with commands of the default mix, and perhaps tiny limits */
};

/* Writes the script while it applies it to a trial that has just begun. */
void run_random(const struct run_options *options, struct script *script, struct trial *t);

#endif
