/* draw_copy: the leader copies the sealed lists of draws to the first PostgreSQL server.
 * docs/internals/design/sales.md
 *
 * It owns the schedule of the writer's rounds (storage/postgres/writer/draw_writer.h). When a sale's retention is over and a round
 * finds its list stored, it proposes COMMAND_DRAW_STORED, which lets the entries leave memory. The next round repeats a proposal
 * that was lost.
 *
 * Failure modes: a failed round is logged and retried. No round begins until the database is migrated. */
#ifndef SERVER_GROUP_DRAW_COPY_H
#define SERVER_GROUP_DRAW_COPY_H

#include "base/text.h"
#include "server/group/group.h"

#define DRAW_COPY_MS       1000  /* between rounds */
#define DRAW_COPY_RETRY_MS 5000  /* after a round that failed */
#define DRAW_COPY_STUCK_MS 20000 /* of failed rounds, after which an operator is told */

struct draw_copy;
struct draw_copy *draw_copy_create(struct group *g);
void draw_copy_destroy(struct draw_copy *c);
void draw_copy_tick(struct draw_copy *c, uint64_t now_ms);
/* If the copy is stuck although events can be written, appends a line that says why, and returns true. */
bool draw_copy_write_stuck(const struct draw_copy *c, uint64_t now_ms, struct text *lines);

#endif
