#include "server/session/pass_on.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "net/client/client.h"
#include "server/node_internal.h"
#include "server/session/author.h"

#define PASS_ON_CONNECT_MS 1000  /* a new client has so long to find the leader */
#define PASS_ON_IDLE_MS    60000 /* without requests the client is closed */

struct pass_on {
    struct node *node;
    struct client *client; /* NULL: nobody needs it */
    bool closing;          /* the client */
    uint64_t begun_ms, used_ms;
    uint32_t under_way;
};

struct passed_command {
    struct pass_on *owner;
    struct client_submit submit;
    struct submit_work *work;
    uint32_t position;
    struct author_copy author;
    uint8_t bytes[];
};

struct passed_request {
    struct pass_on *owner;
    struct client_call call;
    struct requester *from;
    uint64_t id;
};

struct pass_on *pass_on_create(struct node *n)
{
    struct pass_on *p = check_calloc(1, sizeof *p);
    p->node = n;
    return p;
}

/* ---- the client ---- */

static void start_client(struct pass_on *p)
{
    struct group *g = p->node->group;
    p->client = group_connect_members(g, true);
    if (p->client != NULL) {
        p->begun_ms = uv_now(g->loop);
        log_info("a gateway cannot reach the leader: this node forwards its requests");
    }
}

static void client_closed(void *ctx)
{
    struct pass_on *p = ctx;
    p->client = NULL;
    p->closing = false;
}

static void stop_client(struct pass_on *p)
{
    if (p->client != NULL && !p->closing) {
        p->closing = true;
        client_destroy(p->client, client_closed, p);
    }
}

bool pass_on_offers(const struct pass_on *p)
{
    const struct node *n = p->node;
    bool follows = n->group->role == REPLICA_FOLLOWER && n->group->leader_id != 0;
    bool reaches = p->client == NULL || client_knows_leader(p->client) ||
                   uv_now(n->loop) - p->begun_ms < PASS_ON_CONNECT_MS;
    return follows && reaches && !p->closing && !n->draining && !n->closing;
}

bool pass_on_ready(struct pass_on *p)
{
    if (!pass_on_offers(p)) {
        return false;
    }
    if (p->client == NULL) {
        start_client(p);
    }
    p->used_ms = uv_now(p->node->loop);
    return p->client != NULL && client_knows_leader(p->client);
}

void pass_on_tick(struct pass_on *p, uint64_t now_ms)
{
    if (p->client != NULL && p->under_way == 0 && now_ms - p->used_ms >= PASS_ON_IDLE_MS) {
        stop_client(p);
    }
}

void pass_on_renew_key(struct pass_on *p)
{
    if (p->client != NULL) {
        client_set_key(p->client, &p->node->group->config.keys);
    }
}

bool pass_on_close(struct pass_on *p)
{
    stop_client(p);
    if (p->client != NULL) {
        return false;
    }
    CHECK(p->under_way == 0);
    free(p);
    return true;
}

/* ---- commands ---- */

static Holdfast__Status status_of(enum client_outcome outcome)
{
    switch (outcome) {
    case CLIENT_OK:
        return HOLDFAST__STATUS__STATUS_OK;
    case CLIENT_QUEUE_FULL:
        return HOLDFAST__STATUS__STATUS_BUSY;
    case CLIENT_MALFORMED:
        return HOLDFAST__STATUS__STATUS_MALFORMED;
    case CLIENT_LOW_SPACE:
        return HOLDFAST__STATUS__STATUS_LOW_SPACE;
    case CLIENT_ON_HOLD:
        return HOLDFAST__STATUS__STATUS_ON_HOLD;
    case CLIENT_UNSUPPORTED:
        return HOLDFAST__STATUS__STATUS_UNSUPPORTED;
    case CLIENT_FORBIDDEN:
        return HOLDFAST__STATUS__STATUS_FORBIDDEN;
    case CLIENT_UNKNOWN:
        return HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN;
    case CLIENT_NO_LEADER:
    case CLIENT_CLOSED:
        return HOLDFAST__STATUS__STATUS_NOT_LEADER;
    }
    CHECK_UNREACHABLE();
}

static void submitted_cb(struct client_submit *submit, enum client_outcome outcome,
                         const struct reply *reply)
{
    struct passed_command *c = container_of(submit, struct passed_command, submit);
    struct submit_work *work = c->work;
    struct submit_outcome *o = &work->outcomes[c->position];
    struct node *n = c->owner->node;
    o->status = (uint8_t)status_of(outcome);
    if (outcome == CLIENT_OK) {
        reply_encode(reply, o->reply);
    }
    c->owner->under_way--;
    free(c);
    if (--work->remaining == 0) {
        session_answered(n, work);
    }
}

static uint64_t deadline_ms(const struct pass_on *p, uint32_t timeout_ms)
{
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    request.timeout_ms = timeout_ms;
    return uv_now(p->node->loop) + group_request_timeout_ms(&request);
}

Holdfast__Status pass_on_command(struct pass_on *p, struct submit_work *work, uint32_t position,
                                 const void *command, size_t size, uint32_t timeout_ms,
                                 const struct command_author *author)
{
    struct passed_command *c = check_malloc(sizeof *c + size);
    c->owner = p;
    c->work = work;
    c->position = position;
    memcpy(c->bytes, command, size);
    enum client_outcome outcome = client_submit(p->client, &c->submit, c->bytes, size,
                                                deadline_ms(p, timeout_ms), submitted_cb);
    if (outcome != CLIENT_OK) {
        free(c);
        return status_of(outcome);
    }
    if (author != NULL) {
        author_copy(&c->author, author);
        client_submit_author(&c->submit, &c->author.author);
    }
    p->under_way++;
    return HOLDFAST__STATUS__STATUS_OK;
}

/* ---- everything else ---- */

static void called_cb(struct client_call *call, enum client_outcome outcome,
                      const Holdfast__Response *response)
{
    struct passed_request *r = container_of(call, struct passed_request, call);
    if (outcome == CLIENT_OK) {
        Holdfast__Response answer = *response;
        answer.id = r->id;
        requester_respond(r->from, &answer);
    } else {
        group_respond_status(r->owner->node->group, r->from, r->id, status_of(outcome), "");
    }
    r->owner->under_way--;
    requester_release(r->from);
    free(r);
}

void pass_on_request(struct pass_on *p, struct requester *from, const Holdfast__Request *request,
                     const struct command_author *author)
{
    enum client_outcome outcome = CLIENT_NO_LEADER;
    if (pass_on_ready(p)) {
        struct passed_request *r = check_malloc(sizeof *r);
        *r = (struct passed_request){.owner = p, .from = from, .id = request->id};
        Holdfast__Request copy = *request;
        copy.pass_on = false;
        Holdfast__Author a = HOLDFAST__AUTHOR__INIT;
        struct author_names names;
        copy.author = author != NULL ? author_message(&a, &names, author) : NULL;
        outcome = client_call(p->client, &r->call, &copy, CLIENT_TARGET_LEADER,
                              deadline_ms(p, request->timeout_ms), called_cb);
        if (outcome == CLIENT_OK) {
            p->under_way++;
            requester_retain(from);
            return;
        }
        free(r);
    }
    group_respond_status(p->node->group, from, request->id, status_of(outcome), "");
}
