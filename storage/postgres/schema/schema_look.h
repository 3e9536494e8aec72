/* schema_look: whether the databases have the migrations that a data format needs.
 *
 * What it owns: the table that says which migration each format needs, and one question to every
 * PostgreSQL server of the cluster. What it refuses: to migrate (holdfastctl does, with an
 * administrator's rights), and to hold up the loop.
 *
 * Happy path: schema_look_open connects to all servers at once → schema_look_tick, each tick of the
 * loop → when all have answered, or the time is over, it says whether all of them have the
 * migrations, and closes itself.
 *
 * Failure modes: a server does not answer: the result is `away`. */
#ifndef STORAGE_SCHEMA_LOOK_H
#define STORAGE_SCHEMA_LOOK_H

#include <stdbool.h>
#include <stdint.h>

#include "storage/postgres/connection/servers.h"

/* The last migration that a database needs for the events of this format. */
uint32_t schema_needed(uint32_t format);

struct schema_seen {
    bool away;     /* a server did not answer */
    char why[240]; /* what is missing, and what to do; "": all servers have the migrations */
};

struct schema_look;
/* Asks for a format. servers are lent until it is closed; there is at least one. */
struct schema_look *schema_look_open(const struct postgres_servers *servers, uint32_t format,
                                     uint64_t now_ms, uint64_t timeout_ms);
/* False: not yet. True: *seen is filled, and the look is closed. */
bool schema_look_tick(struct schema_look *l, uint64_t now_ms, struct schema_seen *seen);
/* Gives it up. NULL is fine. */
void schema_look_close(struct schema_look *l);

#endif
