#include "server/start/founding.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/engine.h"
#include "server/options.h"
#include "server/start/founding_peers.h"

#define SETTLE_MS 2000u  /* what holds for less is not said: members that start together, say */
#define REPEAT_MS 60000u /* a line of the log that still holds */

struct founding {
    struct node *node;
    struct founding_peers *peers;
    enum identity_state state; /* as it is on disk */
    bool told;
    struct founding_decision decision;
    char text[320];            /* what it waits for */
    char said[320];            /* the last one in the log */
    char seen[320];            /* the last text, */
    uint64_t seen_ms, said_ms; /* and since when it holds */
};

int founding_judge_log(const struct node_options *o, enum identity_state *identity,
                       struct group_state *log)
{
    bool empty = replica_log_is_empty(log->replica) && !log->has_position;
    enum identity_state state = *identity;
    if (state == IDENTITY_NEW && empty) {
        state = IDENTITY_TOLD; /* the crash came first: nobody has heard of this founding */
    } else if ((state == IDENTITY_WAITING || state == IDENTITY_TOLD) && !empty) {
        state = IDENTITY_REFILLING; /* a leader had begun to fill it */
    }
    bool changed = state != *identity;
    *identity = state;
    log->config.start = identity_start(state);
    return changed ? identity_set(o->data_dir, o->id, o->cluster_id, state) : 0;
}

struct founding *founding_open(struct node *n, enum identity_state state)
{
    struct founding *f = check_calloc(1, sizeof *f);
    f->node = n;
    f->state = state;
    f->told = state == IDENTITY_TOLD;
    f->peers = founding_peers_open(n->loop, n->options);
    f->decision.step = FOUNDING_WAIT_PEER;
    snprintf(f->text, sizeof f->text, "the other members: not reached yet");
    return f;
}

/* If this write fails the node would forget whether it may vote: it ends. */
static void remember(struct founding *f, enum identity_state state)
{
    const struct node_options *o = f->node->options;
    if (f->state != state && identity_set(o->data_dir, o->id, o->cluster_id, state) < 0) {
        log_error("this node cannot save its state in the cluster (see above) and stops");
        log_exit(1);
    }
    f->state = state;
}

static bool names_itself(const struct founding *f)
{
    return node_options_member(f->node->options, f->node->options->id) != NULL;
}

/* ---- in words ---- */

static void explain(struct founding *f)
{
    size_t count, at = f->decision.about;
    const struct founding_peer *peers = founding_peers_read(f->peers, &count);
    unsigned long long id = at < count ? peers[at].id : 0;
    char *text = f->text;
    const size_t size = sizeof f->text;
    switch (f->decision.step) {
    case FOUNDING_WAIT_PEER: {
        const struct node_member *m = node_options_member(f->node->options, id);
        const char *reason = founding_peers_reason(f->peers, at);
        snprintf(text, size, "node %llu at %.48s: %.100s. %s", id, m->node_address, reason,
                 strstr(reason, "root key") != NULL ? "Compare the root keys of both nodes"
                 : strstr(reason, "cluster key") != NULL || strstr(reason, "handshake") != NULL
                     ? "Compare the cluster keys and cluster ids of both nodes"
                     : "Start it, or correct the list of members");
        break;
    }
    case FOUNDING_WAIT_LIST:
        snprintf(text, size, "the same list of members on every node: %s", peers[at].difference);
        break;
    case FOUNDING_WAIT_WORD:
        snprintf(text, size,
                 count > 0
                     ? "'holdfastctl cluster init': all members are connected, and none has data"
                     : "'holdfastctl cluster init' to start a cluster, or 'holdfastctl member add' "
                       "to join one");
        break;
    case FOUNDING_WAIT_READY:
        snprintf(text, size, "node %llu, which has not reached every member yet", id);
        break;
    case FOUNDING_JOIN:
        snprintf(text, size,
                 peers[at].knows_us
                     ? "the leader of node %llu's cluster to refill it"
                     : "'holdfastctl member add': node %llu belongs to a cluster without this node",
                 id);
        break;
    case FOUNDING_BEGIN:
        snprintf(text, size, "its own address in the list of members (--member)");
        break;
    }
}

static void say(struct founding *f, uint64_t now_ms)
{
    if (strcmp(f->seen, f->text) != 0) {
        memcpy(f->seen, f->text, sizeof f->seen);
        f->seen_ms = now_ms;
    }
    bool news = strcmp(f->said, f->text) != 0;
    if (now_ms < f->seen_ms + SETTLE_MS || (!news && now_ms < f->said_ms + REPEAT_MS)) {
        return;
    }
    log_warn("this node has no data and waits for %s", f->text);
    memcpy(f->said, f->text, sizeof f->said);
    f->said_ms = now_ms;
}

/* ---- the step ---- */

static void begin(struct founding *f)
{
    struct node *n = f->node;
    const struct group_config *g = &n->group->config;
    size_t count = g->members_count;
    /* The process ends if this host refuses the memory. Once the limits are committed that would be at
     * each start, and nobody could change them. */
    engine_try_limits(&g->limits, g->shards);
    log_info("a new cluster begins with %zu member%s", count, count == 1 ? "" : "s");
    remember(f, IDENTITY_NEW); /* before the log has an entry */
    replica_found(n->group->replica, g->members, count, f->decision.term);
}

/* A cluster exists. What was told before is void: should the others lose their data later, that is
 * no reason to begin anew. */
static void join(struct founding *f)
{
    if (f->told) {
        size_t count;
        const struct founding_peer *peers = founding_peers_read(f->peers, &count);
        log_warn("no new cluster begins: node %llu has data, and this node will be refilled from "
                 "its cluster. Remove --new-cluster from the command line or the systemd unit",
                 (unsigned long long)peers[f->decision.about].id);
    }
    f->told = false;
    remember(f, IDENTITY_REFILLING);
}

static void decide(struct founding *f)
{
    size_t count;
    const struct founding_peer *peers = founding_peers_read(f->peers, &count);
    f->decision = founding_decide(peers, count, f->told);
    explain(f);
    if (f->decision.step == FOUNDING_JOIN) {
        join(f);
    } else if (f->decision.step == FOUNDING_BEGIN && names_itself(f)) {
        begin(f);
    }
}

void founding_tick(struct founding *f, uint64_t now_ms)
{
    struct node *n = f->node;
    if (!replica_is_blank(n->group->replica)) { /* a leader calls, or a cluster has begun here */
        struct replica_info info;
        replica_get_info(n->group->replica, &info);
        /* It may have filled this node since the last tick: then the identity says "member" already. */
        if (f->state != IDENTITY_NEW && info.refilling) {
            remember(f, IDENTITY_REFILLING);
        }
        if (founding_close(f)) {
            n->founding = NULL;
        }
        return;
    }
    founding_peers_tick(f->peers, now_ms);
    decide(f);
    if (replica_is_blank(n->group->replica)) {
        say(f, now_ms);
    }
}

/* ---- asked from outside ---- */

void founding_request(struct founding *f, struct session *s, const Holdfast__Request *request)
{
    if (f == NULL || !replica_is_blank(f->node->group->replica)) {
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_OK,
                               "this node already belongs to a cluster");
        return;
    }
    bool told = f->told;
    f->told = true;
    decide(f);
    bool begun = !replica_is_blank(f->node->group->replica);
    f->told = told && f->told;
    char message[sizeof f->text + 32];
    snprintf(message, sizeof message, begun ? "begun" : "it waits for %s", f->text);
    session_respond_status(s, request->id,
                           begun ? HOLDFAST__STATUS__STATUS_OK
                           : f->decision.step == FOUNDING_WAIT_READY
                               ? HOLDFAST__STATUS__STATUS_BUSY
                               : HOLDFAST__STATUS__STATUS_REFUSED,
                           message);
}

bool founding_is_open(const struct founding *f)
{
    return f != NULL && f->decision.step != FOUNDING_JOIN &&
           replica_is_blank(f->node->group->replica);
}

void founding_fill_status(const struct founding *f, Holdfast__NodeStatusResult *m,
                          struct arena *arena)
{
    if (f == NULL || !replica_is_blank(f->node->group->replica)) {
        return;
    }
    enum founding_step step = f->decision.step;
    m->founding = step == FOUNDING_JOIN ? FOUNDING_REPORT_NONE
                  : step == FOUNDING_WAIT_PEER || step == FOUNDING_WAIT_LIST
                      ? FOUNDING_REPORT_WAITS
                      : FOUNDING_REPORT_MAY_BEGIN;
    m->founding_told = f->told;
    m->waiting_for = memcpy(arena_alloc(arena, sizeof f->text), f->text, sizeof f->text);
}

void founding_renew_key(struct founding *f)
{
    if (f->peers != NULL) {
        founding_peers_renew_key(f->peers);
    }
}

bool founding_close(struct founding *f)
{
    if (f->peers != NULL && founding_peers_close(f->peers)) {
        f->peers = NULL;
    }
    if (f->peers != NULL) {
        return false;
    }
    free(f);
    return true;
}
