/* database: clusters without PostgreSQL. */
#ifndef ENGINE_DATABASE_H
#define ENGINE_DATABASE_H

#include "engine/state/state.h"

#define ROOM_SHARE 16 /* one part in so many of each table is kept free */

enum result database_set(struct engine *e, const struct command *c, struct reply *r);
/* Whether orders_max, users_max or eligibilities_max has no more than that share left. */
bool orders_need_room(const struct engine *e);
/* False: finished orders stay, although their retention is over (database.c). */
bool orders_may_retire(const struct engine *e);

#endif
