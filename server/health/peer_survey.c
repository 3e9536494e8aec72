#include "server/health/peer_survey.h"

#include <stdlib.h>

#include "base/check.h"
#include "net/client/client.h"
#include "server/group/group.h"

/* One question to one member. */
struct question {
    struct peer_survey *survey;
    struct client_call call;
    bool busy;
    uint64_t id;
};

struct peer_survey {
    struct group *group;
    peer_survey_cb told;
    void *ctx;
    struct client *client; /* NULL: nobody wants to know */
    bool closing;          /* the client */
    bool asked;            /* a round is under way */
    bool requests_probes;
    uint64_t asked_ms;
    struct question questions[CLIENT_NODES_MAX];
};

struct peer_survey *peer_survey_create(struct group *g, peer_survey_cb told, void *ctx)
{
    struct peer_survey *s = check_calloc(1, sizeof *s);
    s->group = g;
    s->told = told;
    s->ctx = ctx;
    return s;
}

void peer_survey_request_probes(struct peer_survey *s)
{
    s->requests_probes = true;
}

static void client_closed(void *ctx)
{
    struct peer_survey *s = ctx;
    s->client = NULL;
    s->closing = false;
}

void peer_survey_rest(struct peer_survey *s)
{
    if (s->client != NULL && !s->closing) {
        s->closing = true;
        client_destroy(s->client, client_closed, s);
    }
}

static void answered_cb(struct client_call *call, enum client_outcome outcome,
                        const Holdfast__Response *response)
{
    struct question *q = container_of(call, struct question, call);
    q->busy = false;
    if (outcome == CLIENT_OK && response->status == HOLDFAST__STATUS__STATUS_OK &&
        response->body_case == HOLDFAST__RESPONSE__BODY_NODE_STATUS) {
        q->survey->told(q->survey->ctx, q->id, response->node_status);
    }
}

static void ask(struct peer_survey *s, uint64_t now_ms)
{
    struct client_info info;
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.probe_postgres = s->requests_probes;
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    s->asked = true;
    s->asked_ms = now_ms;
    client_get_info(s->client, &info);
    for (size_t i = 0; i < info.nodes_count && i < ARRAY_COUNT(s->questions); i++) {
        struct question *q = &s->questions[i];
        *q = (struct question){.survey = s, .id = info.nodes[i].id};
        if (info.nodes[i].connected && q->id != 0 && q->id != s->group->config.id) {
            q->busy = client_call(s->client, &q->call, &request, q->id,
                                  now_ms + PEER_SURVEY_PATIENCE_MS, answered_cb) == CLIENT_OK;
        }
    }
}

static bool is_waiting(const struct peer_survey *s)
{
    for (size_t i = 0; i < ARRAY_COUNT(s->questions); i++) {
        if (s->questions[i].busy) {
            return true;
        }
    }
    return false;
}

/* A round that is due: connects first. Returns whether it is over already. */
static bool begin(struct peer_survey *s, uint64_t now_ms)
{
    s->asked = false;
    if (now_ms - s->asked_ms < PEER_SURVEY_INTERVAL_MS) {
        return false;
    }
    s->asked_ms = now_ms;
    s->client = group_connect_members(s->group, false);
    if (s->client == NULL) {
        return true;
    }
    s->asked_ms -= PEER_SURVEY_INTERVAL_MS - PEER_SURVEY_CONNECT_MS;
    return false;
}

bool peer_survey_tick(struct peer_survey *s, uint64_t now_ms)
{
    if (s->client == NULL) {
        return begin(s, now_ms);
    }
    if (s->closing || is_waiting(s)) {
        return false;
    }
    if (s->asked) {
        s->asked = false;
        return true;
    }
    if (now_ms - s->asked_ms >= PEER_SURVEY_INTERVAL_MS) {
        ask(s, now_ms);
    }
    return false;
}

void peer_survey_renew_key(struct peer_survey *s)
{
    if (s->client != NULL) {
        client_set_key(s->client, &s->group->config.keys);
    }
}

bool peer_survey_close(struct peer_survey *s)
{
    peer_survey_rest(s);
    if (s->client != NULL) {
        return false;
    }
    free(s);
    return true;
}
