/* Requests to change who the members are (docs/internals/design/replication.md).
 *
 * What it owns: the one change of the configuration that is under way here, and the sentence for
 * each way in which it can end. What it refuses: to decide whether a change is safe
 * (raft/driver_change.c), to queue changes: while one is under way others are told BUSY and ask
 * again.
 *
 *     asking ──replica_member_*──▶ proposed ──committed──▶ OK
 *        │  ▲                         └──leadership lost──▶ OUTCOME_UNKNOWN
 *        │  └─ not now: each tick, for NODE_MEMBER_WAIT_MS, then REFUSED
 *        └─ it is about this node, which leads: handing over ──another leads──▶ NOT_LEADER, with a hint
 *
 * Failure modes: the asker is gone: a change that was proposed goes on, another one is dropped.
 * Every request can be repeated: what is so already is answered with OK. */
#include "server/group/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "net/link/address.h"

#define MESSAGE_SIZE 240 /* group_respond_status cuts at 256 */

enum change_kind { CHANGE_ADD, CHANGE_ASSIGN, CHANGE_MOVE, CHANGE_REMOVE };

struct member_change {
    struct requester *requester;
    uint64_t id; /* of the request */
    enum change_kind kind;
    struct replica_member member; /* address: of CHANGE_ADD and CHANGE_MOVE */
    bool proposed, handing_over;
    uint64_t term; /* in which it was proposed */
    uint64_t begun_ms;
    uint64_t deadline_ms; /* the asker's patience */
};

struct members {
    struct group *group;
    struct member_change *change; /* under way; NULL: none */
};

static const char *role_name(enum replica_member_role role)
{
    return role == REPLICA_VOTER ? "voter" : role == REPLICA_STANDBY ? "standby" : "spare";
}

/* ---- the end of a change ---- */

static void finish(struct members *m, Holdfast__Status status, const char *message)
{
    struct member_change *c = m->change;
    m->change = NULL;
    group_respond_status(m->group, c->requester, c->id, status, message);
    requester_release(c->requester);
    free(c);
}

/* How far a member is, for the sentence. */
static const struct replica_peer_info *find_peer(const struct replica_info *info, uint64_t id)
{
    for (size_t i = 0; i < info->peers_count; i++) {
        if (info->peers[i].member.id == id) {
            return &info->peers[i];
        }
    }
    return NULL;
}

static void explain_laggard(const struct replica_info *info, uint64_t id, char *out, size_t size)
{
    const struct replica_peer_info *peer = find_peer(info, id);
    uint64_t behind = peer != NULL && peer->match_index < info->last_index
                          ? info->last_index - peer->match_index
                          : 0;
    if (peer == NULL || !peer->connected) {
        snprintf(out, size, "node %" PRIu64 " is not connected: start it, then try again", id);
    } else if (behind > 0) {
        snprintf(out, size,
                 "node %" PRIu64 " has not caught up: %" PRIu64
                 " entries behind; check holdfastctl member list and try again later",
                 id, behind);
    } else {
        snprintf(out, size,
                 "node %" PRIu64 " is being refilled and does not vote yet; try again soon", id);
    }
}

static void explain_duplicate(const struct replica_info *info, const struct replica_member *member,
                              bool moves, char *out, size_t size)
{
    const struct replica_peer_info *same = find_peer(info, member->id);
    if (same != NULL && !moves) {
        snprintf(out, size,
                 "node %" PRIu64 " is already a member, at %s. Use a new id for a new machine; if "
                 "those addresses are wrong, remove node %" PRIu64 " first (member remove)",
                 member->id, same->member.address, member->id);
    } else {
        snprintf(out, size,
                 "another member uses one of these addresses (see member list): remove that member "
                 "first, or give other addresses");
    }
}

static void explain(const struct members *m, enum replica_refusal why, char *out, size_t size)
{
    const struct member_change *c = m->change;
    struct replica_info info;
    replica_get_info(m->group->replica, &info);
    switch (why) {
    case REPLICA_REFUSAL_NONE:
    case REPLICA_REFUSAL_NOT_READY:
        snprintf(out, size, "the leader is not ready for changes yet; try again");
        return;
    case REPLICA_REFUSAL_PENDING:
        snprintf(out, size,
                 "the previous change has not reached all connected voters yet; try again, or find "
                 "the lagging voter (member list)");
        return;
    case REPLICA_REFUSAL_LAGGARD:
        explain_laggard(&info, c->member.id, out, size);
        return;
    case REPLICA_REFUSAL_UNKNOWN:
        snprintf(out, size, "node %" PRIu64 " is not a member", c->member.id);
        return;
    case REPLICA_REFUSAL_DUPLICATE:
        explain_duplicate(&info, &c->member, c->kind == CHANGE_MOVE, out, size);
        return;
    case REPLICA_REFUSAL_FULL:
        snprintf(out, size, "the cluster has %d members, which is the maximum: remove one first",
                 REPLICA_MEMBERS_MAX);
        return;
    case REPLICA_REFUSAL_INVALID:
        snprintf(out, size,
                 "a new member must start as a standby or spare, and needs two addresses of the "
                 "form HOST:PORT");
        return;
    case REPLICA_REFUSAL_LAST:
        snprintf(out, size, "node %" PRIu64 " is the only voter: promote another one first",
                 c->member.id);
        return;
    case REPLICA_REFUSAL_SELF:
        snprintf(out, size,
                 "node %" PRIu64 " is the leader, and no other voter can take over: each is "
                 "disconnected, behind or drained",
                 c->member.id);
        return;
    case REPLICA_REFUSAL_CONNECTED:
        snprintf(out, size,
                 "node %" PRIu64
                 " is connected at its current address: check the id. To move this node, stop it "
                 "first, while the other voters are connected (member list)",
                 c->member.id);
        return;
    case REPLICA_REFUSAL_QUORUM:
        if (c->kind == CHANGE_MOVE) {
            snprintf(out, size,
                     "without node %" PRIu64
                     ", too few voters would be connected and caught up for a majority: check the "
                     "id, and bring the others back first (member list)",
                     c->member.id);
            return;
        }
        snprintf(out, size,
                 "after this change, too few voters would be connected and caught up for a "
                 "majority: bring the others back first, or remove a dead one (member list)");
        return;
    }
    CHECK_UNREACHABLE();
}

static bool passes_by_itself(enum replica_refusal why)
{
    return why == REPLICA_REFUSAL_NOT_READY || why == REPLICA_REFUSAL_PENDING ||
           why == REPLICA_REFUSAL_LAGGARD || why == REPLICA_REFUSAL_NONE;
}

/* ---- steps ---- */

/* Whether this node was started with these addresses as its own. */
static bool runs_at(const struct group *g, const char *address)
{
    for (size_t i = 0; i < g->config.members_count; i++) {
        if (g->config.members[i].id == g->config.id) {
            return strcmp(g->config.members[i].address, address) == 0;
        }
    }
    return false;
}

static enum replica_status propose(struct members *m, enum replica_refusal *why)
{
    const struct member_change *c = m->change;
    switch (c->kind) {
    case CHANGE_ADD:
        return replica_member_add(m->group->replica, &c->member, why);
    case CHANGE_ASSIGN:
        return replica_member_assign(m->group->replica, c->member.id, c->member.role, why);
    case CHANGE_MOVE:
        /* A leader can have moved: an only voter needs nobody to reach it. */
        if (c->member.id == m->group->config.id && !runs_at(m->group, c->member.address)) {
            *why = REPLICA_REFUSAL_CONNECTED;
            return REPLICA_REFUSED;
        }
        return replica_member_move(m->group->replica, c->member.id, c->member.address, why);
    case CHANGE_REMOVE:
        return replica_member_remove(m->group->replica, c->member.id, why);
    }
    CHECK_UNREACHABLE();
}

/* What the newest configuration says of it, as if this request had been made before. */
static bool is_so_already(const struct members *m)
{
    const struct member_change *c = m->change;
    struct replica_member now;
    bool is_member = replica_get_member(m->group->replica, c->member.id, &now);
    switch (c->kind) {
    case CHANGE_ADD: /* whatever became of it since */
    case CHANGE_MOVE:
        return is_member && strcmp(now.address, c->member.address) == 0;
    case CHANGE_ASSIGN:
        return is_member && now.role == c->member.role;
    case CHANGE_REMOVE:
        return false; /* NOT_FOUND: it may be a typing error */
    }
    CHECK_UNREACHABLE();
}

static void wait_for_commit(struct members *m, uint64_t now_ms)
{
    const struct member_change *c = m->change;
    struct replica_info info;
    replica_get_info(m->group->replica, &info);
    if (info.term != c->term || m->group->role != REPLICA_LEADER) {
        finish(m, HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN,
               "leadership was lost during the change; it is safe to try again");
    } else if (!info.change_uncommitted) {
        finish(m, HOLDFAST__STATUS__STATUS_OK, "");
    } else if (now_ms >= c->deadline_ms) {
        finish(
            m, HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN,
            "the change was not committed in time: no majority responded; it is safe to try again");
    }
}

static void note_proposed(struct members *m, uint64_t now_ms)
{
    struct member_change *c = m->change;
    struct replica_info info;
    replica_get_info(m->group->replica, &info);
    c->proposed = true;
    c->term = info.term;
    wait_for_commit(m, now_ms); /* an only voter has committed it by now */
}

static void hand_over_first(struct members *m)
{
    struct member_change *c = m->change;
    char message[MESSAGE_SIZE];
    if (replica_successor(m->group->replica) == 0) {
        explain(m, REPLICA_REFUSAL_SELF, message, sizeof message);
        finish(m, HOLDFAST__STATUS__STATUS_REFUSED, message);
        return;
    }
    log_info("transferring leadership before this node's own membership changes");
    c->handing_over = true;
    (void)group_hand_over(m->group, 0);
}

static void ask(struct members *m, uint64_t now_ms)
{
    struct member_change *c = m->change;
    char message[MESSAGE_SIZE];
    enum replica_refusal why = REPLICA_REFUSAL_NONE;
    struct replica_member now;
    if (is_so_already(m)) {
        note_proposed(m, now_ms);
        return;
    }
    if (c->kind == CHANGE_ASSIGN && c->member.role == REPLICA_SPARE &&
        replica_get_member(m->group->replica, c->member.id, &now) && now.role == REPLICA_VOTER) {
        /* A spare is sent nothing, so it would go on believing that it is a voter. */
        finish(m, HOLDFAST__STATUS__STATUS_REFUSED,
               "a voter must become a standby first, then a spare");
        return;
    }
    enum replica_status status = propose(m, &why);
    if (status == REPLICA_OK) {
        log_info("membership: node %" PRIu64 " %s", c->member.id,
                 c->kind == CHANGE_REMOVE ? "leaves"
                 : c->kind == CHANGE_MOVE ? "has a new address"
                                          : role_name(c->member.role));
        note_proposed(m, now_ms);
    } else if (status == REPLICA_NOT_LEADER) {
        finish(m, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
    } else if (why == REPLICA_REFUSAL_SELF) {
        hand_over_first(m);
    } else if (!passes_by_itself(why) || now_ms >= c->begun_ms + NODE_MEMBER_WAIT_MS ||
               now_ms >= c->deadline_ms) {
        explain(m, why, message, sizeof message);
        finish(m,
               why == REPLICA_REFUSAL_UNKNOWN ? HOLDFAST__STATUS__STATUS_NOT_FOUND
                                              : HOLDFAST__STATUS__STATUS_REFUSED,
               message);
    }
}

void members_tick(struct members *m, uint64_t now_ms)
{
    struct member_change *c = m->change;
    if (c == NULL) {
        return;
    }
    if (c->proposed) {
        wait_for_commit(m, now_ms);
    } else if (m->group->role != REPLICA_LEADER) {
        if (m->group->leader_id != 0 || now_ms >= c->begun_ms + NODE_MEMBER_WAIT_MS) {
            finish(m, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        }
    } else if (c->handing_over) {
        if (now_ms >= c->begun_ms + NODE_HAND_OVER_MS) {
            finish(m, HOLDFAST__STATUS__STATUS_REFUSED,
                   "this node is the leader, and no other voter took over from it; try again");
        } else if (now_ms - m->group->transfer_ms >= NODE_TRANSFER_RETRY_MS) {
            (void)group_hand_over(m->group, 0);
        }
    } else {
        ask(m, now_ms);
    }
}

void members_end(struct members *m)
{
    if (m->change != NULL) {
        finish(m,
               m->change->proposed ? HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN
                                   : HOLDFAST__STATUS__STATUS_REFUSED,
               "this node is stopping");
    }
}

/* ---- requests ---- */

static const char *parse_request(const Holdfast__Request *request, struct member_change *c)
{
    uint32_t role = REPLICA_STANDBY;
    switch ((int)request->body_case) {
    case HOLDFAST__REQUEST__BODY_MEMBER_ADD:
        c->kind = CHANGE_ADD;
        c->member.id = request->member_add->id;
        role = request->member_add->role;
        if (!replica_address_join(request->member_add->raft_address,
                                  request->member_add->node_address, c->member.address)) {
            return "an address is not HOST:PORT, or both together are longer than 99 bytes";
        }
        break;
    case HOLDFAST__REQUEST__BODY_MEMBER_MOVE:
        c->kind = CHANGE_MOVE;
        c->member.id = request->member_move->id;
        if (!replica_address_join(request->member_move->raft_address,
                                  request->member_move->node_address, c->member.address)) {
            return "an address is not HOST:PORT, or both together are longer than 99 bytes";
        }
        break;
    case HOLDFAST__REQUEST__BODY_MEMBER_ASSIGN:
        c->kind = CHANGE_ASSIGN;
        c->member.id = request->member_assign->id;
        role = request->member_assign->role;
        break;
    default:
        c->kind = CHANGE_REMOVE;
        c->member.id = request->member_remove->id;
        break;
    }
    c->member.role = (enum replica_member_role)role;
    return c->member.id == 0 || c->member.id > UINT32_MAX ? "an id must be 1 to 4294967295"
           : role > REPLICA_VOTER                         ? "no such role"
                                                          : NULL;
}

void members_request(struct members *m, struct requester *from, const Holdfast__Request *request)
{
    struct group *g = m->group;
    struct member_change parsed = {.id = request->id};
    if (g->role != REPLICA_LEADER) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        return;
    }
    const char *wrong = parse_request(request, &parsed);
    if (wrong != NULL) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_MALFORMED, wrong);
        return;
    }
    if (m->change != NULL) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_BUSY, "");
        return;
    }
    uint64_t now_ms = uv_now(g->loop);
    uint64_t timeout_ms = group_request_timeout_ms(request);
    struct member_change *c = check_malloc(sizeof *c);
    *c = parsed;
    c->requester = from;
    c->begun_ms = now_ms;
    c->deadline_ms = now_ms + timeout_ms - timeout_ms / 8; /* the answer wants to be in time */
    requester_retain(from);
    m->change = c;
    members_tick(m, now_ms);
}

struct members *members_create(struct group *g)
{
    struct members *m = check_calloc(1, sizeof *m);
    m->group = g;
    return m;
}

void members_destroy(struct members *m)
{
    free(m);
}
