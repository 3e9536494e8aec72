/* catalogue_check: refuses prices and long orders outside catalogue sales, before anything is submitted.
 *
 * The engine refuses them too, but by then an asynchronous order has its 202, and the other orders of a batch are placed.
 * A sale never changes its kind, so any node can tell, and a worker remembers the catalogues that it has seen. */
#ifndef GATEWAY_CATALOGUE_CHECK_H
#define GATEWAY_CATALOGUE_CHECK_H

#include "gateway/api/exchange.h"
#include "proto/command/command.h"

/* Each of these takes an order for which command_lines_need_catalogue is true. */

/* Returns false after refusing the order, or after catalogue_check_begin. */
bool catalogue_check_order(struct exchange *x, const struct command_order *o);
/* Adds the order's sale to *unchecked, which starts as NULL, unless it needs no check. path is the order's JSON pointer. */
void catalogue_check_add(const struct exchange *x, json_t **unchecked,
                         const struct command_order *o, const char *path);
/* Reads these sales, and then either responds or calls the route's handler again. `unchecked` replaces x->document. */
void catalogue_check_begin(struct exchange *x, json_t *unchecked);

/* For a command that cannot be about a catalogue. Returns true after refusing its order lines. */
bool catalogue_check_refuse(struct exchange *x, const struct command *c);

#endif
