/* database: clusters without PostgreSQL. */
#ifndef ENGINE_DATABASE_H
#define ENGINE_DATABASE_H

#include "engine/state/state.h"

enum result database_set(struct engine *e, const struct command *c, struct reply *r);
/* False: finished orders stay, although their retention is over (database.c). */
bool orders_may_retire(const struct engine *e);

#endif
