/* backup_source: the node's side of the continuous backup (`holdfastctl backup run`).
 *
 * It serves committed log records, keeps the log that the backup has not saved yet, and remembers
 * the service's last report for the node's status and metrics. Nothing here is replicated or
 * stored: the service reports to every node several times a second. */
#ifndef SERVER_GROUP_BACKUP_SOURCE_H
#define SERVER_GROUP_BACKUP_SOURCE_H

#include "base/text.h"
#include "server/group/group.h"

#define NODE_LOG_READS_MAX     16           /* LogRead requests that wait */
#define NODE_LOG_READ_SIZE_MAX (512u << 10) /* bytes of records in one response */
#define NODE_LOG_HOLD_MS       86400000     /* the log is kept this long after the last report */

struct backup_source;
struct backup_source *backup_source_create(struct group *g);
void backup_source_destroy(struct backup_source *b); /* nothing waits */

/* Queues a LogRead request, which backup_source_tick answers. BUSY when too many wait. */
void backup_source_read(struct backup_source *b, struct requester *from,
                        const Holdfast__Request *request);
/* Stores a report. REFUSED when it describes the backup of another cluster. */
void backup_source_report(struct backup_source *b, struct requester *from,
                          const Holdfast__Request *request);
void backup_source_tick(struct backup_source *b, uint64_t now_ms);
/* Refuses all requests that wait. */
void backup_source_end(struct backup_source *b);

/* The last report, with its age as of now. False: there was none. */
bool backup_source_get_state(const struct backup_source *b, Holdfast__BackupState *state);
void backup_source_write_metrics(const struct backup_source *b, struct text *t);

#endif
