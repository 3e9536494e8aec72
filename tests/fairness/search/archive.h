/* archive: what PostgreSQL does for a trial. It stores orders from the engine's events, and reads them for recalls. */
#ifndef TESTS_FAIRNESS_SEARCH_ARCHIVE_H
#define TESTS_FAIRNESS_SEARCH_ARCHIVE_H

#include "engine/engine.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"

/* With a longer retention no events are acknowledged, so that a run with tiny limits can fill their queue. */
#define ARCHIVE_RETENTION_MS_MAX 10000

struct archive *archive_create(void);
void archive_destroy(struct archive *a);

/* Call it after each batch. */
void archive_store(struct archive *a, const struct engine *e);
/* Makes the command that acknowledges the stored events. Returns false if none is needed. */
bool archive_acknowledge(const struct archive *a, const struct engine *e, struct command *c);

/* Texts borrow from the archive until the next archive_store. */
bool archive_read(const struct archive *a, uint64_t order, struct order_view *out);
/* The newest orders that have left memory. statuses has a bit for each enum order_status that is wanted. */
uint32_t archive_list(const struct archive *a, const struct engine *e, uint32_t statuses,
                      uint64_t *ids, uint32_t max);
/* Makes the recall that a reply of RESULT_ARCHIVED asks for. Call it while the engine gives that reply. */
bool archive_recall(const struct archive *a, const struct engine *e, const struct reply *reply,
                    struct command *c);

#endif
