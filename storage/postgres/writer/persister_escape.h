/* persister_escape: text for a database that lacks some characters, because its encoding is not
 * UTF8 (docs/internals/design/postgresql.md).
 *
 * Each character beyond ASCII is written as JSON would escape it: "ł" becomes "\u0142". Whoever
 * reads the row can tell what it was, and the events around it are not held up. */
#ifndef STORAGE_PERSISTER_ESCAPE_H
#define STORAGE_PERSISTER_ESCAPE_H

#include "proto/node/arena.h"
#include "storage/postgres/writer/persister_event.h"

/* The text itself if it is plain ASCII, else an escaped copy in the arena. text must be valid UTF-8. */
struct str persister_escape_text(struct str text, struct arena *arena);

/* Replaces those of the events that need it by copies in the arena, which use the originals, too. */
void persister_escape_events(const struct persister_event **events, size_t count,
                             struct arena *arena);

#endif
