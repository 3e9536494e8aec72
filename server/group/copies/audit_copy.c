/* See audit_copy.h. An entry's id is its log index and its position in the batch, so ids
 * increase even across a restore, and copying needs neither acknowledgement nor fencing.
 *
 * A file of changes could fill the ring faster than it is copied. The leader therefore answers
 * BUSY to a frame with several commands of one author while half of the ring is waiting and the
 * copy advances. Concurrent HTTP requests of one author share such a frame. A frame with one command never waits. */
#include "server/group/copies/audit_copy.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "server/group/persist_driver.h"
#include "storage/postgres/writer/audit_writer.h"

struct audit_copy {
    const struct group *group;
    struct audit_writer *writer; /* NULL: no PostgreSQL is configured */
    uint64_t next_ms;
    uint64_t copied;      /* the newest id that PostgreSQL is known to have */
    uint64_t progress_ms; /* when entries were last copied, or none could be expected to; 0: idle */
    uint64_t patient_ms;  /* until then, the copy counts as advancing */
    bool is_advancing;
};

struct audit_copy *audit_copy_create(const struct group *g)
{
    const struct postgres_servers *servers = g->config.postgres;
    struct audit_copy *c = check_calloc(1, sizeof *c);
    c->group = g;
    if (servers->count > 0) {
        c->writer = audit_writer_create(servers->items[0].url, g->config.cluster_id);
    }
    return c;
}

void audit_copy_destroy(struct audit_copy *c)
{
    audit_writer_destroy(c->writer);
    free(c);
}

void audit_copy_end(struct audit_copy *c)
{
    if (c->writer != NULL) {
        audit_writer_rest(c->writer);
    }
}

/* This node leads, and there is something to copy. */
static bool is_needed(const struct group *g)
{
    struct audit_view newest;
    return g->role == REPLICA_LEADER && g->ready && engine_has_database(g->engine) &&
           engine_read_audit_log(g->engine, 0, &newest, 1) > 0;
}

/* The entries that the engine has and PostgreSQL lacks. */
static uint64_t count_waiting(const struct audit_copy *c)
{
    struct audit_view next, newest;
    if (engine_read_audit_log_after(c->group->engine, c->copied, &next, 1) == 0) {
        return 0;
    }
    CHECK(engine_read_audit_log(c->group->engine, 0, &newest, 1) == 1);
    return newest.number - next.number + 1;
}

bool audit_copy_is_behind(const struct audit_copy *c, uint64_t queued)
{
    return c->is_advancing && count_waiting(c) + queued >= AUDIT_COPY_WAITING_MAX;
}

bool audit_copy_write_stuck(const struct audit_copy *c, uint64_t now_ms, struct text *lines)
{
    if (c->progress_ms == 0 || now_ms < c->progress_ms + AUDIT_COPY_STUCK_MS) {
        return false;
    }
    const char *error = audit_writer_error(c->writer);
    error = error[0] != '\0' ? error : "the server does not respond";
    text_appendf(lines, "the audit log is not being copied to PostgreSQL: %.*s\n",
                 (int)strcspn(error, "\n"), error);
    return true;
}

void audit_copy_tick(struct audit_copy *c, uint64_t now_ms)
{
    static struct audit_view entries[AUDIT_WRITER_ENTRIES_MAX];
    const struct engine *e = c->group->engine;
    uint64_t copied;
    if (c->writer == NULL || !is_needed(c->group)) {
        audit_copy_end(c);
        c->progress_ms = 0;
        c->is_advancing = false;
        return;
    }
    bool ready = audit_writer_tick(c->writer, now_ms, &copied),
         advanced = ready && copied != c->copied;
    c->copied = ready ? copied : c->copied;
    uint64_t waiting = count_waiting(c);
    if (advanced || waiting == 0) {
        c->progress_ms = now_ms;
        c->patient_ms = now_ms + AUDIT_COPY_PATIENCE_MS;
    } else if (c->progress_ms == 0) { /* a new leader does not know yet what PostgreSQL has */
        c->progress_ms = now_ms;
        c->patient_ms = now_ms + AUDIT_COPY_CONNECT_MS;
    } else if (persist_driver_is_away(c->group->persist)) {
        c->progress_ms = now_ms;
    }
    c->is_advancing = now_ms < c->patient_ms;
    if (ready && !c->group->doubts_database && !persist_driver_awaits_schema(c->group->persist) &&
        (now_ms >= c->next_ms || waiting >= ARRAY_COUNT(entries))) {
        size_t count = engine_read_audit_log_after(e, copied, entries, ARRAY_COUNT(entries));
        audit_writer_put(c->writer, entries, count, now_ms);
        c->next_ms = count < ARRAY_COUNT(entries) ? now_ms + AUDIT_COPY_MS : now_ms;
    }
}
