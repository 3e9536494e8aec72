/* stray_writer: records the events of a history that PostgreSQL did not follow. docs/internals/design/backups.md
 *
 * A rolled-back cluster's new events have numbers and order IDs that the tables already use, so they can never be written
 * there. These strays go to holdfast.set_aside instead, with the member "stray", where the list of losses finds them.
 *
 * Happy path: it asks one server for its newest stray → it continues after that one if the engine has it too, and otherwise
 * with the first unacknowledged event → the server keeps the events of its own shards that its outbox lacks.
 *
 * Failure modes: after any error, the next tick begins again on a new connection. An event can thus be recorded twice, and
 * readers ignore the repetition. No function blocks. */
#ifndef STORAGE_STRAY_WRITER_H
#define STORAGE_STRAY_WRITER_H

#include <stdint.h>

struct engine;
struct stray_writer;

enum stray_progress {
    STRAYS_RUNNING,
    STRAYS_RECORDED, /* all events that the engine has now */
    STRAYS_FAILED,   /* see stray_writer_error */
};

/* Borrows the URL. */
struct stray_writer *stray_writer_create(const char *url);
void stray_writer_destroy(struct stray_writer *w); /* w may be NULL */

enum stray_progress stray_writer_tick(struct stray_writer *w, const struct engine *e,
                                      uint64_t now_ms);
const char *stray_writer_error(const struct stray_writer *w);

#endif
