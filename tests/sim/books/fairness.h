/* fairness: puts the committed batches under the checker of tests/fairness. The checker must see one engine apply them all, and a
 * node restarts from checkpoints, so it gets an engine of its own. */
#ifndef TESTS_SIM_BOOKS_FAIRNESS_H
#define TESTS_SIM_BOOKS_FAIRNESS_H

#include "tests/sim/sim.h"

/* Does nothing unless the run has the engine, and can reach a format that is checked. */
void sim_fairness_create(struct sim *s);
void sim_fairness_close(struct sim *s);
/* After every apply of every node. */
void sim_fairness_applied(struct sim_node *n, const struct record_header *record);

#endif
