/* sim_json: what the simulated database reads from the JSON that the persister writes. Relies on the order of its keys, and on
 * texts that need no escape. */
#ifndef TESTS_SIM_SIM_JSON_H
#define TESTS_SIM_SIM_JSON_H

#include "tests/sim/sim_rows.h"

/* The last operation that inserts or changes the order's row; NULL: none. */
struct sim_op *sim_ops_find_order(struct sim_ops *ops, uint64_t id);

/* Reads [{"label":"A","amount":1},...] and returns what follows it. */
const char *sim_json_read_extras(const char *json, struct sim_total *out);
/* The function holdfast.put_totals. False: it names an order that the transaction does not change. */
bool sim_json_put_totals(struct sim_ops *ops, const char *json);
/* The trigger keep_refund, for an event order.refunded. False: the transaction does not write its order. */
bool sim_json_keep_refund(struct sim_ops *ops, const char *order, const char *payload);

#endif
