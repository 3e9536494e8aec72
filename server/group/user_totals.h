/* user_totals: adds up a user's paid orders in a sale that only PostgreSQL has, one page of the list after the other.
 * engine/sales/user_past.c says why, and refuses totals that have become stale meanwhile. */
#ifndef SERVER_GROUP_USER_TOTALS_H
#define SERVER_GROUP_USER_TOTALS_H

#include "engine/state/status.h"
#include "proto/command/command.h"
#include "server/group/group.h"
#include "storage/postgres/reader/archive.h"

struct user_totals {
    char sale[ID_SIZE_MAX + 1], user[ID_SIZE_MAX + 1];
    uint64_t before; /* the orders from this ID on are counted; 0: none is */
    uint32_t orders;
    uint64_t units;
};

void user_totals_init(struct user_totals *t, struct wanted_user who);
/* Forgets what was counted. */
void user_totals_restart(struct user_totals *t);
/* Asks the group's archive for the next page. */
void user_totals_read(const struct user_totals *t, const struct group *g, archive_cb cb, void *ctx);
/* Counts a page. Returns whether it was the last. */
bool user_totals_add(struct user_totals *t, const struct engine *e,
                     const struct archive_answer *page);
/* Its texts borrow from t. */
struct command_user_recall user_totals_command(const struct user_totals *t, uint64_t read_index);

#endif
