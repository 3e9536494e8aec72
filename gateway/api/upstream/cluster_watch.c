/* Owns: one survey of the cluster at a time: the status of each node, then how PostgreSQL is, by the leader.
 *
 * Happy path: cluster_watch_ask → a call to each node → the last answer → a call to the leader → all who asked are
 * woken. A node without an answer within ASK_TIMEOUT_MS counts as one that does not answer. */
#include "gateway/api/upstream/cluster_watch.h"

#include <stdlib.h>

#include "base/check.h"
#include "gateway/api/upstream/upstream.h"

#define ASK_TIMEOUT_MS 1000

struct asked {
    struct client_call call;
    struct cluster_watch *watch;
    uint64_t id;
    Holdfast__Response *answer; /* a copy; NULL: none */
};

struct cluster_watch {
    struct gateway *gateway;
    struct waiters waiters;
    struct asked nodes[CLIENT_NODES_MAX], persist;
    size_t nodes_count, unanswered;
    uint64_t taken_ms; /* uv_now; 0: never */
    bool running;
    struct cluster_view view;
};

struct cluster_watch *cluster_watch_create(struct gateway *g)
{
    struct cluster_watch *w = check_calloc(1, sizeof *w);
    w->gateway = g;
    return w;
}

static void forget(struct asked *a)
{
    if (a->answer != NULL) {
        holdfast__response__free_unpacked(a->answer, NULL);
        a->answer = NULL;
    }
}

static void forget_all(struct cluster_watch *w)
{
    for (size_t i = 0; i < w->nodes_count; i++) {
        forget(&w->nodes[i]);
    }
    forget(&w->persist);
    w->nodes_count = 0;
    w->view = (struct cluster_view){.count = 0};
}

void cluster_watch_destroy(struct cluster_watch *w)
{
    forget_all(w);
    free(w);
}

const struct cluster_view *cluster_watch_view(const struct cluster_watch *w)
{
    return &w->view;
}

/* The answer is lent until the callback returns. */
static void keep(struct asked *a, enum client_outcome outcome, const Holdfast__Response *response)
{
    if (outcome != CLIENT_OK || response->status != HOLDFAST__STATUS__STATUS_OK) {
        return;
    }
    size_t size = holdfast__response__get_packed_size(response);
    uint8_t *packed = check_malloc(size);
    holdfast__response__pack(response, packed);
    a->answer = holdfast__response__unpack(NULL, size, packed);
    free(packed);
}

static const Holdfast__NodeStatusResult *status_of(const struct asked *a)
{
    bool told = a->answer != NULL && a->answer->body_case == HOLDFAST__RESPONSE__BODY_NODE_STATUS;
    return told ? a->answer->node_status : NULL;
}

static const struct asked *find(const struct cluster_watch *w, uint64_t id)
{
    for (size_t i = 0; i < w->nodes_count; i++) {
        if (w->nodes[i].id == id) {
            return &w->nodes[i];
        }
    }
    return NULL;
}

/* Who the members are, by the leader or else by anybody who answers. */
static void make_view(struct cluster_watch *w)
{
    const Holdfast__NodeStatusResult *teller = NULL;
    for (size_t i = 0; i < w->nodes_count; i++) {
        const Holdfast__NodeStatusResult *s = status_of(&w->nodes[i]);
        bool better = s != NULL && (teller == NULL || (s->role == 2 && s->term >= teller->term));
        teller = better ? s : teller;
    }
    w->view = (struct cluster_view){.count = 0};
    for (size_t i = 0; teller != NULL && i < teller->n_members && i < CLIENT_NODES_MAX; i++) {
        const Holdfast__Member *m = teller->members[i];
        const struct asked *a = find(w, m->id);
        w->view.members[w->view.count++] = (struct cluster_member){
            .id = m->id, .role = m->role, .status = a != NULL ? status_of(a) : NULL};
    }
    cluster_find_leader(&w->view);
}

static void finish(struct cluster_watch *w)
{
    w->running = false;
    w->taken_ms = uv_now(w->gateway->http.loop);
    waiters_wake(&w->waiters);
}

static bool ask(struct asked *a, const Holdfast__Request *request, client_call_cb answered)
{
    struct gateway *g = a->watch->gateway;
    return client_call(g->client, &a->call, request, a->id, uv_now(g->http.loop) + ASK_TIMEOUT_MS,
                       answered) == CLIENT_OK;
}

static void persist_answered(struct client_call *call, enum client_outcome outcome,
                             const Holdfast__Response *response)
{
    struct asked *a = container_of(call, struct asked, call);
    if (outcome == CLIENT_CLOSED) {
        return; /* the process ends */
    }
    keep(a, outcome, response);
    if (a->answer != NULL && a->answer->body_case == HOLDFAST__RESPONSE__BODY_PERSIST_STATUS) {
        a->watch->view.persist = a->answer->persist_status;
    }
    a->watch->view.persist_hidden =
        outcome == CLIENT_OK && response->status == HOLDFAST__STATUS__STATUS_FORBIDDEN;
    finish(a->watch);
}

static void all_answered(struct cluster_watch *w)
{
    Holdfast__PersistStatus body = HOLDFAST__PERSIST_STATUS__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_PERSIST_STATUS, &body);
    make_view(w);
    const Holdfast__NodeStatusResult *leader = w->view.leader;
    w->persist.watch = w;
    w->persist.id = leader != NULL ? leader->id : 0;
    if (leader == NULL || !leader->persister_configured ||
        !ask(&w->persist, &request, persist_answered)) {
        finish(w);
    }
}

static void node_answered(struct client_call *call, enum client_outcome outcome,
                          const Holdfast__Response *response)
{
    struct asked *a = container_of(call, struct asked, call);
    keep(a, outcome, response);
    if (--a->watch->unanswered == 0 && outcome != CLIENT_CLOSED) {
        all_answered(a->watch);
    }
}

static void begin(struct cluster_watch *w)
{
    struct client_info info;
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_NODE_STATUS, &body);
    client_get_info(w->gateway->client, &info);
    forget_all(w);
    w->running = true;
    w->unanswered = 1; /* this function: an answer never comes from within a call */
    for (size_t i = 0; i < info.nodes_count; i++) {
        if (info.nodes[i].id != 0 && info.nodes[i].connected && find(w, info.nodes[i].id) == NULL) {
            struct asked *a = &w->nodes[w->nodes_count++];
            *a = (struct asked){.watch = w, .id = info.nodes[i].id};
            w->unanswered += ask(a, &request, node_answered) ? 1 : 0;
        }
    }
    if (--w->unanswered == 0) {
        all_answered(w);
    }
}

void cluster_watch_ask(struct exchange *x, void (*done)(struct exchange *x))
{
    struct cluster_watch *w = x->gateway->cluster_watch;
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    if (!w->running && w->taken_ms != 0 && now_ms - w->taken_ms < WATCH_FRESH_MS) {
        done(x);
        return;
    }
    /* A little longer than both questions together may take: then what there is must do. */
    wait_begin(x, now_ms + 2 * ASK_TIMEOUT_MS + 500, &w->waiters, done);
    if (!w->running) {
        begin(w);
    }
}
