/* draw_writer: copies the sealed lists of draws from an engine to holdfast.draw_lists, on one PostgreSQL server.
 *
 * It works in rounds, on a connection that never blocks. A round asks for each list in memory how much of it is stored, and
 * writes the rest, one page in each tick. The writer keeps nothing between rounds, so it continues what another node began and
 * repairs what the database has lost. Rows are keyed by the seal and never change, so several nodes may write at once.
 *
 * Failure modes: the first error ends the round. Nothing is written to another cluster's database. */
#ifndef STORAGE_DRAW_WRITER_H
#define STORAGE_DRAW_WRITER_H

#include "engine/views.h"

enum draw_round {
    DRAW_ROUND_RUNNING,
    DRAW_ROUND_DONE,
    DRAW_ROUND_FAILED,
};

/* Is called when PostgreSQL has all of a list, or when too little of it is in memory to be copied. */
typedef void (*draw_writer_cb)(void *ctx, const struct draw_list_view *list);

struct draw_writer;
/* Does not connect yet. url is lent until the writer is destroyed. finished may be NULL. */
struct draw_writer *draw_writer_create(const char *url, const uint8_t cluster_id[16],
                                       draw_writer_cb finished, void *ctx);
void draw_writer_destroy(struct draw_writer *w);

/* Begins or continues a round, without waiting. The engine may change between ticks. */
enum draw_round draw_writer_tick(struct draw_writer *w, const struct engine *e, uint64_t now_ms);
/* Why the last round failed. */
const char *draw_writer_error(const struct draw_writer *w);
/* Abandons the round and closes the connection. */
void draw_writer_rest(struct draw_writer *w);

#endif
