/* Everything that is asked besides Submit and reads: status and administration. Chunks
 * of a checkpoint: chunk_source.c. */
#include "server/session/requests.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "engine/state/stats.h"
#include "engine/views.h"
#include "server/group/backup_source.h"
#include "server/group/chunk_source.h"
#include "server/group/members.h"
#include "server/group/reads/read_requests.h"
#include "server/group/settings.h"
#include "server/group/snapshots.h"
#include "server/health/leader_guard.h"
#include "server/health/own_config.h"
#include "server/health/status.h"
#include "server/node_internal.h"
#include "server/session/reports.h"
#include "server/start/founding.h"
#include "server/start/start.h"

#define SCAN_RECORDS_MAX      10000 /* a leader scans no more than these: some 10 ms */
#define SCAN_RECORDS_PER_SALE 10    /* with all its offers, a sale takes as long as these */

static Holdfast__NodeConfig *make_config(struct session *s, const Holdfast__NodeStatus *request,
                                         struct arena *arena)
{
    struct node *n = s->node;
    Holdfast__NodeConfig *config = arena_alloc(arena, sizeof *config);
    holdfast__node_config__init(config);
    if (request->identify_databases) {
        own_config_identify(n->config, uv_now(n->loop));
    }
    own_config_fill(n->config, uv_now(n->loop), config, arena);
    reports_fill(n->reports, s, config, arena);
    return config;
}

static void answer_status(struct session *s, const Holdfast__Request *request, struct arena *arena)
{
    struct node *n = s->node;
    Holdfast__NodeStatusResult node = HOLDFAST__NODE_STATUS_RESULT__INIT;
    Holdfast__PersistStatusResult persist = HOLDFAST__PERSIST_STATUS_RESULT__INIT;
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    if (request->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS) {
        if (request->node_status->probe_postgres) {
            leader_guard_request_probe(n->guard);
        }
        reports_receive(n->reports, s, request->node_status, arena);
        status_fill(n, &node, arena);
        /* An outdated gateway then fails its readiness check, so load balancers stop using it. */
        node.ready = node.ready && !session_is_outdated(s);
        if (request->node_status->with_config && reports_are_visible(s)) {
            node.config = make_config(s, request->node_status, arena);
        }
        r.body_case = HOLDFAST__RESPONSE__BODY_NODE_STATUS;
        r.node_status = &node;
    } else {
        persist_status_fill(n, &persist, arena);
        r.body_case = HOLDFAST__RESPONSE__BODY_PERSIST_STATUS;
        r.persist_status = &persist;
    }
    group_respond(n->group, &s->requester, request->id, &r);
}

static void answer_metrics(struct session *s, const Holdfast__Request *request)
{
    struct text text = TEXT_INIT;
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    metrics_write(s->node, &text);
    text_append(&text, "", 0);
    r.id = request->id;
    r.body_case = HOLDFAST__RESPONSE__BODY_METRICS;
    r.metrics = text.data;
    requester_respond(&s->requester, &r);
    text_close(&text);
}

/* Why leadership cannot go there. */
static void explain_transfer(const struct group *g, uint64_t to_id, char out[static 160])
{
    struct replica_info info;
    const struct replica_peer_info *to = NULL;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        to = info.peers[i].member.id == to_id ? &info.peers[i] : to;
    }
    if (to_id == 0) {
        snprintf(out, 160,
                 "no other voter is connected and able to lead: see holdfastctl endpoint health");
    } else if (to == NULL) {
        snprintf(out, 160, "node %" PRIu64 " is not a member", to_id);
    } else if (to->member.role != REPLICA_VOTER) {
        snprintf(out, 160,
                 "node %" PRIu64 " is not a voter: run holdfastctl member promote %" PRIu64, to_id,
                 to_id);
    } else if (!to->connected) {
        snprintf(out, 160, "node %" PRIu64 " is not connected", to_id);
    } else if (to->unwilling) {
        snprintf(out, 160,
                 "node %" PRIu64 " is drained (holdfastctl node undrain %" PRIu64
                 "), or has a disk or clock problem",
                 to_id, to_id);
    } else {
        snprintf(out, 160, "a leadership transfer is already in progress");
    }
}

static void move_leader(struct session *s, const Holdfast__Request *request)
{
    struct node *n = s->node;
    if (n->group->role != REPLICA_LEADER) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        return;
    }
    uint64_t to_id = request->move_leader->to_id;
    if (to_id == n->options->id) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_OK, "");
        return;
    }
    if (group_hand_over(n->group, to_id) == REPLICA_OK) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_OK, "under way");
        return;
    }
    char why[160];
    explain_transfer(n->group, to_id, why);
    session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_REFUSED, why);
}

static void drain(struct session *s, const Holdfast__Request *request)
{
    struct node *n = s->node;
    n->drained = request->drain->on;
    n->leaving_ms = 0;
    node_note_willing(n);
    if (n->drained && n->group->role == REPLICA_LEADER) {
        (void)group_hand_over(n->group, 0); /* tried again by the tick */
    }
    session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_OK, "");
}

/* A full scan stops the loop for a second and more per million records, and so would stop all orders.
 * A leader hands over first, if somebody else can lead. The client is told BUSY and asks again: by then
 * this node follows. */
static bool leads_too_much_to_scan(struct node *n)
{
    struct engine_stats s;
    struct group *g = n->group;
    if (g->role != REPLICA_LEADER || replica_successor(g->replica) == 0) {
        return false;
    }
    engine_get_stats(g->engine, &s);
    uint64_t records = s.orders + s.users + s.eligibilities + s.idempotency_keys + s.skus +
                       s.sales * SCAN_RECORDS_PER_SALE;
    if (records < SCAN_RECORDS_MAX) {
        return false;
    }
    if (group_hand_over(g, 0) == REPLICA_OK) {
        log_info("handing leadership over before a full scan (holdfastctl audit)");
    }
    return true;
}

/* They have the numbers 20 to 39 in node.proto, and these. */
static bool is_read(Holdfast__Request__BodyCase what)
{
    return (what >= HOLDFAST__REQUEST__BODY_GET_SKU && what <= HOLDFAST__REQUEST__BODY_LIST_DRAW) ||
           what == HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY ||
           what == HOLDFAST__REQUEST__BODY_LIST_SINKS ||
           what == HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG ||
           what == HOLDFAST__REQUEST__BODY_LIST_REVOKED ||
           what == HOLDFAST__REQUEST__BODY_GET_PAGE || what == HOLDFAST__REQUEST__BODY_GET_SKUS ||
           what == HOLDFAST__REQUEST__BODY_MARKED_DIGEST;
}

void request_dispatch(struct session *s, const Holdfast__Request *request, const void *frame,
                      size_t size, struct arena *arena)
{
    struct group *g = s->node->group;
    if (s->node->closing) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_REFUSED,
                               "this node is stopping");
        return;
    }
    if (request->group != 0) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_UNSUPPORTED,
                               "no such group");
        return;
    }
    bool about_itself = request->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS ||
                        request->body_case == HOLDFAST__REQUEST__BODY_METRICS;
    if (start_is_loading(s->node->start) && !about_itself) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_BUSY,
                               "this node is starting");
        return;
    }
    if (is_read(request->body_case)) {
        read_requests_take(g->reads, &s->requester, request, frame, size, arena);
        return;
    }
    switch ((int)request->body_case) {
    case HOLDFAST__REQUEST__BODY_CHECK_INVARIANTS:
        if (leads_too_much_to_scan(s->node)) {
            session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_BUSY,
                                   "this node is the leader and must transfer leadership first");
        } else {
            read_requests_take(g->reads, &s->requester, request, frame, size, arena);
        }
        return;
    case HOLDFAST__REQUEST__BODY_NODE_STATUS:
    case HOLDFAST__REQUEST__BODY_PERSIST_STATUS:
        answer_status(s, request, arena);
        return;
    case HOLDFAST__REQUEST__BODY_METRICS:
        answer_metrics(s, request);
        return;
    case HOLDFAST__REQUEST__BODY_MOVE_LEADER:
        move_leader(s, request);
        return;
    case HOLDFAST__REQUEST__BODY_DRAIN:
        drain(s, request);
        return;
    case HOLDFAST__REQUEST__BODY_MEMBER_ADD:
    case HOLDFAST__REQUEST__BODY_MEMBER_ASSIGN:
    case HOLDFAST__REQUEST__BODY_MEMBER_REMOVE:
    case HOLDFAST__REQUEST__BODY_MEMBER_MOVE:
        members_request(g->members, &s->requester, request);
        return;
    case HOLDFAST__REQUEST__BODY_FORMAT_RAISE:
    case HOLDFAST__REQUEST__BODY_DATABASE_SET:
    case HOLDFAST__REQUEST__BODY_CLUSTER_RESUME:
        if (node_takes_submits(s->node)) {
            settings_request(g->settings, &s->requester, request);
        } else {
            session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        }
        return;
    case HOLDFAST__REQUEST__BODY_CLUSTER_BEGIN:
        founding_request(s->node->founding, s, request);
        return;
    case HOLDFAST__REQUEST__BODY_SNAPSHOT_CHUNK:
        chunk_source_take(g->chunks, &s->requester, request);
        return;
    case HOLDFAST__REQUEST__BODY_SNAPSHOT_OPEN:
        snapshots_open(g->snapshots, &s->requester, request);
        return;
    case HOLDFAST__REQUEST__BODY_LOG_READ:
        backup_source_read(g->backup, &s->requester, request);
        return;
    case HOLDFAST__REQUEST__BODY_BACKUP_REPORT:
        session_note_service(s, "backup service");
        backup_source_report(g->backup, &s->requester, request);
        return;
    default:
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_UNSUPPORTED,
                               "this version does not know the request");
        return;
    }
}
