#include "tools/ctl/cluster/snapshot_download.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"

#define CHUNK_SIZE       (1u << 20)
#define OPEN_PATIENCE_MS 60000 /* a checkpoint of much that changed takes its time */
#define PROGRESS_MS      200
#define LAG_MAX          64 /* entries by which a follower is not behind */

/* All that was acknowledged is in the leader's log, and a follower may not have it yet. Without a leader the
 * node that the user chose gives what it has: after a disaster that is all there is. */
static enum ctl_exit read_goal(struct snapshot_download *s)
{
    Holdfast__Response *response;
    const char *wrong;
    if (s->newest) {
        return ctl_open(s->ctl);
    }
    enum ctl_exit rv = ctl_read_status_quietly(s->ctl, CLIENT_TARGET_LEADER, s->ctl->timeout_ms,
                                               &response, &wrong);
    if (rv == CTL_OK) {
        s->index = response->node_status->last_index;
        ctl_free(response);
        return CTL_OK;
    }
    if (s->ctl->session == NULL) {
        return rv;
    }
    const char *outdated = ctl_explain_outdated(s->ctl);
    if (s->node != 0) {
        ctl_say("no leader %s: the snapshot contains the state of node %" PRIu64
                ", and may lack newer orders",
                outdated != nullptr ? "runs this release" : "responds", s->node);
        return CTL_OK;
    }
    if (outdated != nullptr) {
        ctl_say("%s", outdated);
        ctl_hint("the holdfastctl of the nodes' release, which can save their snapshot first");
    } else {
        ctl_say("no leader responds, so it is unknown which node has all orders");
        ctl_hint("holdfastctl endpoint health, then --node ID to save the state of that node");
    }
    return rv;
}

/* A node that answers, knows a leader and has caught up; followers first. */
static enum ctl_exit choose_node(struct snapshot_download *s)
{
    struct ctl_member members[CTL_NODES_MAX];
    size_t count;
    if (s->node != 0) {
        return CTL_OK;
    }
    enum ctl_exit rv = ctl_members(s->ctl, members, &count);
    uint64_t leader = 0;
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        Holdfast__Response *response;
        const char *wrong;
        if (ctl_read_status_quietly(s->ctl, members[i].id, ctl_node_patience_ms(s->ctl), &response,
                                    &wrong) != CTL_OK) {
            continue;
        }
        const Holdfast__NodeStatusResult *status = response->node_status;
        bool leads = status->role == 2;
        bool well = status->ready && !status->installing && !status->refilling &&
                    status->applied_index + LAG_MAX >= s->index;
        ctl_free(response);
        if (well && !leads) {
            s->node = members[i].id;
            return CTL_OK;
        }
        leader = leads ? members[i].id : leader;
    }
    if (rv == CTL_OK && leader == 0) {
        ctl_say("no node is ready to provide a snapshot");
        ctl_hint("holdfastctl endpoint health, or --node ID");
        rv = CTL_UNREACHABLE;
    }
    s->node = leader;
    return rv;
}

static enum ctl_exit ask_ticket(struct snapshot_download *s, bool fresh, const char **wrong)
{
    Holdfast__SnapshotOpen body = HOLDFAST__SNAPSHOT_OPEN__INIT;
    uint64_t timeout_ms = s->ctl->timeout_ms;
    ctl_free(s->opened);
    body.fresh = fresh;
    return ctl_ask_quietly(s->ctl,
                           ASK(SNAPSHOT_OPEN, &body, s->node,
                               .node_timeout_ms = (uint32_t)(timeout_ms - timeout_ms / 4)),
                           &s->opened, wrong);
}

/* Until the node has applied what the backup must hold. */
static enum ctl_exit wait_applied(struct snapshot_download *s, uint64_t deadline_ms,
                                  const char **wrong)
{
    for (;;) {
        Holdfast__Response *response;
        enum ctl_exit rv =
            ctl_read_status_quietly(s->ctl, s->node, s->ctl->timeout_ms, &response, wrong);
        if (rv != CTL_OK) {
            return rv;
        }
        uint64_t applied = response->node_status->applied_index;
        ctl_free(response);
        s->index = s->index == 0 ? applied : s->index; /* nobody knows of more */
        if (applied >= s->index) {
            return CTL_OK;
        }
        if (clock_monotonic_ms() >= deadline_ms) {
            *wrong = "it is behind the leader and did not catch up in time";
            return CTL_UNREACHABLE;
        }
        clock_sleep_ms(PROGRESS_MS);
    }
}

/* A checkpoint of much that changed takes longer than one answer should: while the node is alive it
 * is asked again, for the first one that holds what the leader had when we came. */
static enum ctl_exit wait_ticket(struct snapshot_download *s, const char **wrong)
{
    uint64_t deadline_ms = clock_monotonic_ms() + OPEN_PATIENCE_MS;
    if (s->newest) {
        return ask_ticket(s, false, wrong);
    }
    enum ctl_exit rv = wait_applied(s, deadline_ms, wrong);
    bool is_old = false, fresh = true; /* until the node writes one: that one is waited for */
    while (rv == CTL_OK) {
        rv = ask_ticket(s, fresh, wrong);
        CHECK(rv != CTL_OK || s->opened != NULL);
        bool late = s->opened != NULL && s->opened->status == HOLDFAST__STATUS__STATUS_TIMEOUT;
        /* A fresh one is complete even if the log ends with entries that are not batches. */
        is_old = rv == CTL_OK && !fresh && s->opened->snapshot_open->index < s->index;
        if ((!late && !is_old) || clock_monotonic_ms() >= deadline_ms) {
            break;
        }
        fresh = fresh && !late;
        rv = CTL_OK;
        clock_sleep_ms(PROGRESS_MS);
    }
    if (is_old) {
        *wrong = "it did not write a checkpoint in time: check its log, or use --newest to save "
                 "its newest existing checkpoint";
        rv = CTL_UNREACHABLE;
    }
    return rv;
}

static enum ctl_exit open_ticket(struct snapshot_download *s)
{
    const char *wrong;
    enum ctl_exit rv = wait_ticket(s, &wrong);
    if (rv != CTL_OK) {
        bool message = s->opened != NULL && s->opened->message[0] != '\0';
        ctl_say("node %" PRIu64 " could not provide a snapshot: %s", s->node,
                message ? s->opened->message : wrong);
        ctl_hint("%s", s->opened != NULL && s->opened->status == HOLDFAST__STATUS__STATUS_FORBIDDEN
                           ? "a credential of the kind operator or admin: "
                             "docs/operations/credentials.md"
                           : "holdfastctl endpoint health, then --node with a healthy node");
        return rv;
    }
    const Holdfast__SnapshotOpenResult *r = s->opened->snapshot_open;
    struct snapshot_header *h = &s->header;
    if (r->cluster_id.len != sizeof h->cluster_id || r->position.len > sizeof h->position) {
        ctl_say("node %" PRIu64 " offers a snapshot in a format that this release does not support",
                s->node);
        return CTL_FAILURE;
    }
    *h = (struct snapshot_header){.index = r->index,
                                  .term = r->term,
                                  .digest = r->digest,
                                  .blocks_count = r->blocks,
                                  .time_ms = r->time_ms,
                                  .wall_ms = clock_wall_ms(),
                                  .node_id = s->node,
                                  .position_size = (uint32_t)r->position.len};
    memcpy(h->cluster_id, r->cluster_id.data, sizeof h->cluster_id);
    if (r->position.len > 0) {
        memcpy(h->position, r->position.data, r->position.len);
    }
    str_copy(h->version, sizeof h->version, str_from(HOLDFAST_VERSION));
    return CTL_OK;
}

static void show_progress(struct snapshot_download *s, bool last)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (!s->shows_progress || (!last && now_ms - s->shown_ms < PROGRESS_MS)) {
        return;
    }
    s->shown_ms = now_ms;
    fprintf(stderr, "\rsnapshot of node %" PRIu64 ": %" PRIu64 " of %" PRIu64 " blocks, %.1f MiB%s",
            s->node, snapshot_writer_blocks(s->writer), s->header.blocks_count,
            (double)snapshot_writer_bytes(s->writer) / (1 << 20), last ? "\n" : "");
}

/* One chunk; *more: it was not the last. */
static enum ctl_exit pull(struct snapshot_download *s, uint8_t next[8], size_t *next_size)
{
    Holdfast__SnapshotChunk body = HOLDFAST__SNAPSHOT_CHUNK__INIT;
    Holdfast__Response *response;
    const char *wrong;
    body.ticket = s->opened->snapshot_open->ticket;
    body.from.data = next;
    body.from.len = *next_size;
    body.size_max = CHUNK_SIZE;
    enum ctl_exit rv =
        ctl_ask_quietly(s->ctl, ASK(SNAPSHOT_CHUNK, &body, s->node), &response, &wrong);
    if (rv == CTL_OK && (response->body_case != HOLDFAST__RESPONSE__BODY_SNAPSHOT_CHUNK ||
                         response->snapshot_chunk->next.len > 8)) {
        wrong = "unexpected response";
        rv = CTL_FAILURE;
    }
    if (rv != CTL_OK) {
        bool message = response != NULL && response->message[0] != '\0';
        ctl_say("the snapshot transfer from node %" PRIu64 " failed after %" PRIu64 " of %" PRIu64
                " blocks: %s; %s was not written",
                s->node, snapshot_writer_blocks(s->writer), s->header.blocks_count,
                message ? response->message : wrong, s->path);
        ctl_hint("the same command again, or --node with another node");
    } else {
        const Holdfast__SnapshotChunkResult *chunk = response->snapshot_chunk;
        if (snapshot_writer_put(s->writer, chunk->records.data, chunk->records.len, chunk->crc32c,
                                s->error) < 0) {
            ctl_say("%s", s->error);
            rv = CTL_FAILURE;
        }
        *next_size = chunk->next.len;
        if (*next_size > 0) {
            memcpy(next, chunk->next.data, *next_size);
        }
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit snapshot_download_write(struct snapshot_download *s, const char *path, bool replace)
{
    uint8_t next[8];
    size_t next_size = 0;
    s->path = path;
    if (snapshot_writer_open(s->path, replace, &s->header, &s->writer, s->error) < 0) {
        ctl_say("%s", s->error);
        return CTL_FAILURE;
    }
    do {
        enum ctl_exit rv = pull(s, next, &next_size);
        if (rv != CTL_OK) {
            snapshot_writer_abort(s->writer);
            return rv;
        }
        show_progress(s, next_size == 0);
    } while (next_size > 0);
    struct stat st;
    if (snapshot_writer_commit(s->writer, s->error) < 0 || stat(s->path, &st) < 0) {
        ctl_say("%s", s->error);
        return CTL_FAILURE;
    }
    s->size = (uint64_t)st.st_size;
    return CTL_OK;
}

enum ctl_exit snapshot_download_open(struct snapshot_download *s)
{
    enum ctl_exit rv = read_goal(s);
    if (rv == CTL_OK) {
        rv = choose_node(s);
    }
    return rv == CTL_OK ? open_ticket(s) : rv;
}

void snapshot_download_close(struct snapshot_download *s)
{
    ctl_free(s->opened);
    s->opened = NULL;
}
