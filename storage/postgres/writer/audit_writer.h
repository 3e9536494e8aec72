/* audit_writer: puts entries of the audit log into holdfast.audit_log, on one PostgreSQL server.
 *
 * What it owns: a connection that never blocks and stays open, and when to try again. What it refuses: to know who leads
 * and where entries come from; to write into another cluster's database.
 *
 * Happy path: audit_writer_tick connects and asks for the newest entry that is there → the caller gives it what comes
 * after that one → and so on. An entry that is there already stays as it is, so several nodes may write at once.
 *
 * Failure modes: a server that is away or refuses gets a line in the log that says what to do, and is tried again with
 * backoff. A database without the table, or without this cluster, is looked at again without a word: the persister tells
 * of those. Text with a character that the database's encoding lacks is written again, escaped (persister_escape.h). */
#ifndef STORAGE_AUDIT_WRITER_H
#define STORAGE_AUDIT_WRITER_H

#include "engine/views.h"

#define AUDIT_WRITER_ENTRIES_MAX 2048 /* in one statement */

struct audit_writer;
/* Does not connect yet. url: lent until it is destroyed. */
struct audit_writer *audit_writer_create(const char *url, const uint8_t cluster_id[16]);
void audit_writer_destroy(struct audit_writer *w);

/* Connects, and goes as far as possible without waiting. True: it can take entries, those after *newest. */
bool audit_writer_tick(struct audit_writer *w, uint64_t now_ms, uint64_t *newest);
/* Right after that: the next ones, the oldest first. None: PostgreSQL has them all. */
void audit_writer_put(struct audit_writer *w, const struct audit_view *entries, size_t count,
                      uint64_t now_ms);
/* Why the last attempt failed; empty if it did not. */
const char *audit_writer_error(const struct audit_writer *w);
/* Closes the connection until the next tick. */
void audit_writer_rest(struct audit_writer *w);

#endif
