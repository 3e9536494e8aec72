#include "server/start/founding_peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/str.h"
#include "net/link/address.h"
#include "net/link/link.h"

#define RETRY_MIN_MS    50u
#define RETRY_MAX_MS    1000u
#define FRAME_SIZE_MAX  (1u << 20)
#define OUTPUT_SIZE_MAX (64u << 10)

struct asked {
    struct founding_peers *peers;
    const struct node_member *member;
    size_t place;
    struct link *link; /* NULL: none */
    uint64_t retry_at_ms, backoff_ms;
    uint64_t asked_ms, heard_ms; /* 0: never */
    char reason[128];
};

struct founding_peers {
    uv_loop_t *loop;
    const struct node_options *options;
    struct link_identity identity;
    bool closing;
    size_t count;
    struct asked asked[REPLICA_MEMBERS_MAX];
    struct founding_peer heard[REPLICA_MEMBERS_MAX];
};

static void link_opened_cb(struct link *l, void *ctx)
{
    struct asked *a = ctx;
    a->asked_ms = 0;
    if (link_peer_id(l) != a->member->id) {
        snprintf(a->reason, sizeof a->reason, "that address belongs to node %llu",
                 (unsigned long long)link_peer_id(l));
        link_close(l);
    }
}

static void link_frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    struct asked *a = ctx;
    struct founding_peers *p = a->peers;
    Holdfast__Response *r = holdfast__response__unpack(NULL, size, data);
    if (r == NULL || r->body_case != HOLDFAST__RESPONSE__BODY_NODE_STATUS) {
        snprintf(a->reason, sizeof a->reason, "it does not report its status");
        link_close(l);
    } else {
        founding_read_status(&p->heard[a->place], r->node_status, p->options);
        snprintf(a->reason, sizeof a->reason, "it is still starting");
        a->heard_ms = uv_now(p->loop);
        a->backoff_ms = RETRY_MIN_MS;
    }
    if (r != NULL) {
        holdfast__response__free_unpacked(r, NULL);
    }
}

static void link_closed_cb(struct link *l, void *ctx, const char *reason)
{
    (void)l;
    struct asked *a = ctx;
    a->link = NULL;
    a->retry_at_ms = uv_now(a->peers->loop) + a->backoff_ms;
    a->backoff_ms = a->backoff_ms < RETRY_MAX_MS / 2 ? a->backoff_ms * 2 : RETRY_MAX_MS;
    if (strcmp(reason, "closed") != 0) { /* by us, who know why */
        str_copy(a->reason, sizeof a->reason, str_from(reason));
    }
}

static void connect_to(struct asked *a)
{
    static const struct link_callbacks callbacks = {link_opened_cb, link_frame_cb, link_closed_cb};
    static const struct link_options options = {.frame_size_max = FRAME_SIZE_MAX,
                                                .output_size_max = OUTPUT_SIZE_MAX,
                                                .idle_timeout_ms = FOUNDING_FRESH_MS};
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    CHECK(address_parse(a->member->node_address, host, &port) == 0); /* node_options_parse did */
    a->link =
        link_connect(a->peers->loop, host, port, &a->peers->identity, &options, &callbacks, a);
    CHECK(a->link != NULL);
}

static void ask(struct asked *a, uint64_t now_ms)
{
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    uint8_t packed[64];
    request.id = 1;
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    CHECK(holdfast__request__get_packed_size(&request) <= sizeof packed);
    size_t size = holdfast__request__pack(&request, packed);
    a->asked_ms = now_ms;
    (void)link_send(a->link, packed, size, NULL, 0); /* its idle limit ends a link that is stuck */
}

void founding_peers_renew_key(struct founding_peers *p)
{
    p->identity.keys = p->options->keys;
}

struct founding_peers *founding_peers_open(uv_loop_t *loop, const struct node_options *options)
{
    struct founding_peers *p = check_calloc(1, sizeof *p);
    p->loop = loop;
    p->options = options;
    p->identity = (struct link_identity){.service = LINK_SERVICE_NODE, .id = options->id};
    founding_peers_renew_key(p);
    memcpy(p->identity.cluster_id, options->cluster_id, sizeof p->identity.cluster_id);
    for (size_t i = 0; i < options->members_count; i++) {
        const struct node_member *m = &options->members[i];
        if (m->id != options->id) {
            p->heard[p->count].id = m->id;
            p->asked[p->count] = (struct asked){.peers = p,
                                                .member = m,
                                                .place = p->count,
                                                .backoff_ms = RETRY_MIN_MS,
                                                .reason = "not reached yet"};
            p->count++;
        }
    }
    return p;
}

void founding_peers_tick(struct founding_peers *p, uint64_t now_ms)
{
    for (size_t i = 0; i < p->count && !p->closing; i++) {
        struct asked *a = &p->asked[i];
        if (a->link == NULL && now_ms >= a->retry_at_ms) {
            connect_to(a);
        } else if (a->link != NULL && link_is_open(a->link) &&
                   now_ms >= a->asked_ms + FOUNDING_ASK_MS) {
            ask(a, now_ms);
        }
        bool stale = now_ms >= a->heard_ms + FOUNDING_FRESH_MS;
        if (p->heard[i].state != FOUNDING_SILENT && (stale || a->link == NULL)) {
            p->heard[i].state = FOUNDING_SILENT;
            if (a->link != NULL) {
                snprintf(a->reason, sizeof a->reason, "it no longer answers");
            }
        }
    }
}

const struct founding_peer *founding_peers_read(const struct founding_peers *p, size_t *count)
{
    *count = p->count;
    return p->heard;
}

const char *founding_peers_reason(const struct founding_peers *p, size_t place)
{
    return p->asked[place].reason;
}

bool founding_peers_close(struct founding_peers *p)
{
    bool closed = true;
    p->closing = true;
    for (size_t i = 0; i < p->count; i++) {
        if (p->asked[i].link != NULL) {
            link_close(p->asked[i].link);
            closed = false;
        }
    }
    if (closed) {
        free(p);
    }
    return closed;
}
