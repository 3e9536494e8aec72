/* workload: the commands that the simulator's clients send to the engine. They read the leader's engine and the simulated
 * database, so that most commands name something that exists. */
#ifndef TESTS_SIM_WORKLOAD_WORKLOAD_H
#define TESTS_SIM_WORKLOAD_WORKLOAD_H

#include "base/prng.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "tests/sim/sim_rows.h"

#define SIM_PLAIN_SKUS 6 /* sku0, sku1 and so on */
#define SIM_KITS       6
#define SIM_SALES_MAX  32
#define SIM_USERS      40

/* ---- commands.c ---- */

/* Adds some commands to the batch. id: different for each batch. */
void sim_workload_add(struct prng *prng, const struct engine *e, uint64_t id, int64_t now_ms,
                      struct batch_builder *b);
/* Leaves out a command that does not fit or is malformed, such as one about order 0. */
void sim_batch_add(struct batch_builder *b, const struct command *c);

/* ---- shop.c: format 5 ---- */

/* Adds one command, and the recalls that it needs. */
void sim_shop_add(struct prng *prng, const struct engine *e, uint64_t id, int64_t now_ms,
                  struct batch_builder *b);
/* Gives some commands of earlier formats extras, parts or the options of format 5. */
void sim_shop_adapt(struct prng *prng, const struct engine *e, struct command *c);

/* ---- kits.c ---- */

struct sim_kit {
    const char *name;
    uint32_t units[SIM_PLAIN_SKUS]; /* of each plain SKU, in one unit of the kit */
};
extern const struct sim_kit sim_kits[SIM_KITS];
extern const char *const sim_plain_skus[SIM_PLAIN_SKUS];
/* The number of a plain SKU; -1: it is none. */
int sim_plain_sku(struct str sku);
/* NULL: it is no kit. */
const struct sim_kit *sim_kit_find(struct str sku);
void sim_kit_put(const struct sim_kit *kit, struct command *c);

/* ---- sim_recall.c ---- */

/* Any order, in memory or not; 0: none. Of the view it fills what commands need: amount and first line. */
uint64_t sim_machine_old_order(struct prng *prng, struct order_view *order);
/* The recall of an order that this engine does not have. False: none was found. */
bool sim_machine_recall(struct prng *prng, const struct engine *e, struct command *c);
/* The same for this order, which may be NULL. */
bool sim_recall_row(const struct engine *e, const struct sim_row_order *o, struct command *c);
/* The payment that the order was paid with, or that came too late, as the archive reads it; NULL: none. */
const struct sim_row_payment *sim_recall_payment(const struct sim_rows *r, uint64_t order);

/* ---- sim_staff.c: format 4 ---- */

/* Gives some commands an author, and replaces a few by those of that format. number: different for each command. */
void sim_machine_staff(uint64_t number, struct command *c);

#endif
