/* audit_copy: the leader copies new entries of the audit log to the first PostgreSQL server.
 * docs/internals/design/security.md
 *
 * What it owns: whose turn it is, and when. What it refuses: to keep an account of what was copied: PostgreSQL knows
 * (storage/postgres/writer/audit_writer.h).
 *
 * Without PostgreSQL it does nothing, and it copies nothing until the database is migrated. */
#ifndef SERVER_GROUP_AUDIT_COPY_H
#define SERVER_GROUP_AUDIT_COPY_H

#include "base/text.h"
#include "server/group/group.h"

#define AUDIT_COPY_MS          1000  /* so often */
#define AUDIT_COPY_STUCK_MS    20000 /* without progress; longer than the writer's backoff */
#define AUDIT_COPY_WAITING_MAX 8192  /* half of the entries that the engine keeps */
#define AUDIT_COPY_PATIENCE_MS 5000  /* without progress; shorter than holdfastctl's timeout */
#define AUDIT_COPY_CONNECT_MS  1000 /* the same for a new leader, whose entries may all be copied */

struct audit_copy;
struct audit_copy *audit_copy_create(const struct group *g);
void audit_copy_destroy(struct audit_copy *c);
void audit_copy_tick(struct audit_copy *c, uint64_t now_ms);
/* Whether bulk changes should wait, so that no entry is overwritten before it is copied. queued: commands that are not applied
 * yet. They do not wait for a copy that makes no progress. */
bool audit_copy_is_behind(const struct audit_copy *c, uint64_t queued);
/* If the copy is stuck although events can be written, appends a line that says why, and returns true. */
bool audit_copy_write_stuck(const struct audit_copy *c, uint64_t now_ms, struct text *lines);
/* Closes the connection. What is not copied yet, the next leader copies. */
void audit_copy_end(struct audit_copy *c);

#endif
