/* Nodes, links, and who leads.
 *
 * A node's link is IDLE (link NULL) → connecting (link, not open) → open → IDLE. The tick
 * reconnects and polls; every answer to a poll says who leads in which term, and the highest term
 * is believed. */
#include "net/client/client.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "net/client/client_internal.h"
#include "net/client/cluster_health.h"
#include "proto/format.h"
#include "proto/node/submit_frame.h"

const char *client_outcome_name(enum client_outcome o)
{
    static const char *const names[] = {"ok",        "queue_full", "no_leader", "unknown",
                                        "malformed", "low_space",  "on_hold",   "unsupported",
                                        "forbidden", "closed"};
    CHECK((unsigned)o < ARRAY_COUNT(names));
    return names[o];
}

uint64_t client_next_id(struct client *c, unsigned kind)
{
    return ++c->sequence << 2 | kind;
}

struct client_node *client_find_node(struct client *c, uint64_t id)
{
    struct client_node *found = NULL;
    for (size_t i = 0; id != 0 && i < c->nodes_count; i++) {
        if (c->nodes[i].id == id && (found == NULL || c->nodes[i].open)) {
            found = &c->nodes[i];
        }
    }
    return found;
}

/* ---- who leads ---- */

void client_set_leader(struct client *c, struct client_node *node)
{
    CHECK(node->open && !node->unverified);
    client_founding_found(c);
    if (c->detour && !c->silent) {
        log_info("the leader is reachable again node=%llu", (unsigned long long)node->id);
    }
    c->detour = false;
    c->leader = node;
    c->calls_wait = true;
}

/* Who leads, also when another node passes on to it; 0: nobody known. */
static uint64_t leader_id(const struct client *c)
{
    return c->leader == NULL ? 0 : c->detour ? c->leader->leader_id : c->leader->id;
}

/* A node that others name. One that leads, and that only we do not hear, is no use. Its status shows whether it is outdated. */
static bool may_follow_hint(const struct client *c, const struct client_node *n)
{
    uint64_t now_ms = uv_now(c->loop);
    return n != NULL && n->open && !n->unverified && n->heard_ms != 0 &&
           (now_ms - c->leader_heard_ms < CLIENT_DETOUR_MS || !client_node_suspect(n, now_ms));
}

static void count_leader_change(struct client *c)
{
    uint64_t id = leader_id(c);
    if (id != c->counted_leader) {
        c->counted_leader = id;
        c->leader_changes_total += id != 0 ? 1 : 0;
    }
}

void client_not_leader(struct client *c, struct client_node *from, uint64_t hint_id)
{
    if (c->leader == from) {
        c->leader = NULL;
    }
    uint64_t now_ms = uv_now(c->loop);
    struct client_node *hint = client_find_node(c, hint_id);
    /* Two nodes that name each other must not make us run in a circle: one hint a tick. */
    if (c->leader == NULL && hint != from && may_follow_hint(c, hint) &&
        now_ms >= c->hint_ms + CLIENT_TICK_MS) {
        c->hint_ms = now_ms;
        client_set_leader(c, hint);
    }
}

/* Where a further node goes: at the end, else in the place of one that was learned, is not
 * reachable, and that nobody has named for a while: members come and go, and this client stays.
 * Without a link nothing refers to a node. NULL: full. */
static struct client_node *free_node(struct client *c)
{
    if (c->nodes_count < CLIENT_NODES_MAX) {
        return &c->nodes[c->nodes_count++];
    }
    uint64_t now_ms = uv_now(c->loop);
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        bool linked = n->link != NULL || n->renewal.next != NULL || n->renewal.previous != NULL;
        if (!n->given && !linked && now_ms - n->named_ms >= CLIENT_FORGET_MS) {
            return n;
        }
    }
    return NULL;
}

static void learn_member(struct client *c, const char *address)
{
    if (c->fixed_endpoints || strlen(address) >= CLIENT_ADDRESS_SIZE) {
        return;
    }
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    if (address_parse(address, host, &port) < 0 || port == 0) {
        return;
    }
    for (size_t i = 0; i < c->nodes_count; i++) {
        if (c->nodes[i].port == port && strcmp(c->nodes[i].host, host) == 0) {
            c->nodes[i].named_ms = uv_now(c->loop);
            return;
        }
    }
    struct client_node *n = free_node(c);
    if (n == NULL) {
        return;
    }
    *n = (struct client_node){.client = c, .port = port, .named_ms = uv_now(c->loop)};
    memcpy(n->host, host, sizeof host);
    memcpy(n->address, address, strlen(address) + 1);
}

static void learn_index(struct client_node *n, uint64_t index)
{
    uint64_t now_ms = uv_now(n->client->loop);
    /* It has lost its state, and gets it from the others; or it is heard for the first time. */
    bool anew = index < n->applied_index || n->mark_ms == 0;
    if (anew || now_ms - n->mark_ms >= CLIENT_BEHIND_MS) {
        n->index_before = anew ? index : n->index_mark;
        n->index_mark = index;
        n->mark_ms = now_ms;
    }
    n->applied_index = index;
}

/* Each node counts from its own start, so only differences between two statuses of the leader add up. */
static void count_orders(struct client *c, struct client_node *n,
                         const Holdfast__NodeStatusResult *s)
{
    if (c->leader == n && n->counts_orders && s->orders_placed >= n->orders_placed) {
        c->orders_placed_total += s->orders_placed - n->orders_placed;
    }
    n->orders_placed = s->orders_placed;
    n->counts_orders = s->ready; /* one that replays its log applies old orders */
}

/* Only requests that name such a node, such as those for its status, go there. */
static void refuse_outdated(struct client *c, struct client_node *n,
                            const Holdfast__NodeStatusResult *s)
{
    static struct log_repeat repeat;
    static_assert(sizeof n->trouble >= CLUSTER_OUTDATED_SIZE);
    n->trouble[0] = '\0';
    if (!cluster_node_is_outdated(s, n->trouble)) {
        return;
    }
    n->unverified = true;
    if (c->leader == n) {
        c->leader = NULL;
    }
    if (!c->silent) {
        log_repeated(&repeat, LOG_LEVEL_ERROR, "%s", n->trouble);
    }
}

static void learn_status(struct client *c, struct client_node *node,
                         const Holdfast__NodeStatusResult *s)
{
    enum { ROLE_LEADER = 2 };
    node->term = s->term;
    learn_index(node, s->applied_index);
    node->time_ms = s->time_ms;
    node->leader_id = s->leader_id;
    node->ready = s->ready;
    node->passes_on = s->passes_on;
    node->startup_phase = s->startup_phase;
    node->startup_done = s->startup_done;
    node->startup_total = s->startup_total;
    node->heard_ms = uv_now(c->loop);
    if (!client_founding_check(c, node, s)) {
        return;
    }
    refuse_outdated(c, node, s);
    c->format = s->format > c->format ? s->format : c->format;
    if (c->leader == node && !c->detour && s->role != ROLE_LEADER && s->term >= c->term) {
        c->leader = NULL; /* it lost the majority, and there may be nobody else who says so */
    }
    if (s->role == ROLE_LEADER && s->term >= c->term && !node->unverified) {
        c->term = s->term;
        c->leader_heard_ms = node->heard_ms;
        client_set_leader(c, node);
    } else if (s->term > c->term || (s->term == c->term && c->leader == NULL)) {
        struct client_node *leader = client_find_node(c, s->leader_id);
        if (leader != node && may_follow_hint(c, leader)) {
            c->term = s->term;
            client_set_leader(c, leader);
        }
    }
    count_orders(c, node, s);
    for (size_t i = 0; i < s->n_members; i++) {
        learn_member(c, s->members[i]->node_address);
    }
    if (s->n_members > 0 && s->leader_id != 0) {
        c->members_ms = uv_now(c->loop);
    }
}

/* When the node last completed a handshake or answered a poll; 0: never. */
static uint64_t last_answered_ms(const struct client_node *n)
{
    return n->heard_ms > n->opened_ms ? n->heard_ms : n->opened_ms;
}

bool client_node_suspect(const struct client_node *n, uint64_t now_ms)
{
    return now_ms - last_answered_ms(n) >= CLIENT_POLL_MS + CLIENT_SUSPECT_MS;
}

bool client_still_leads(const struct client *c, const struct client_node *n, uint64_t now_ms)
{
    return n == c->leader || (n->id == c->leader->id && !client_node_suspect(n, now_ms));
}

/* A node that was heard, and heard the leader, when we had not for long. */
static bool is_way_round(const struct client *c, const struct client_node *n, uint64_t now_ms)
{
    return n->open && !n->unverified && !c->replaced && n->passes_on &&
           n->heard_ms >= c->leader_heard_ms + CLIENT_DETOUR_MS && !client_node_suspect(n, now_ms);
}

static void choose_detour(struct client *c, uint64_t now_ms)
{
    if (c->direct || now_ms - c->leader_heard_ms < CLIENT_DETOUR_MS ||
        (c->detour && c->leader != NULL && is_way_round(c, c->leader, now_ms))) {
        return;
    }
    struct client_node *best = NULL;
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        if (is_way_round(c, n, now_ms) && (best == NULL || n->term > best->term)) {
            best = n;
        }
    }
    if (best != NULL) {
        if (!c->detour && !c->silent) {
            log_warn("no answer from the leader, node %llu: sending requests through node %llu",
                     (unsigned long long)best->leader_id, (unsigned long long)best->id);
        }
        c->leader = best;
        c->detour = true;
        c->calls_wait = true;
    } else if (c->detour) {
        c->leader = NULL;
    }
}

static void poll_node(struct client *c, struct client_node *n)
{
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    n->poll_id = client_next_id(c, ID_POLL);
    n->poll_sent_ms = uv_now(c->loop);
    request.id = n->poll_id;
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    body.knows_reports = true;
    body.format_newest = FORMAT_NEWEST;
    if (c->report != NULL && !n->has_report) {
        body.report = client_report_pack(c);
    }
    uint8_t small[64];
    size_t size = holdfast__request__get_packed_size(&request);
    uint8_t *packed = size <= sizeof small ? small : check_malloc(size);
    holdfast__request__pack(&request, packed);
    if (link_send(n->link, packed, size, NULL, 0) < 0) {
        n->poll_id = 0;
    } else {
        n->has_report = true;
    }
    if (packed != small) {
        free(packed);
    }
    free(body.report.data);
}

void client_hurry(struct client_node *n)
{
    if (n->open && n->poll_id == 0) {
        poll_node(n->client, n);
    }
}

static void poll_response(struct client *c, struct client_node *n, uint64_t id, const void *data,
                          size_t size)
{
    if (id == n->poll_id) {
        n->poll_id = 0;
    }
    Holdfast__Response *response = holdfast__response__unpack(&c->arena.allocator, size, data);
    if (response != NULL && response->status == HOLDFAST__STATUS__STATUS_OK &&
        response->body_case == HOLDFAST__RESPONSE__BODY_NODE_STATUS) {
        n->revoked = false;
        learn_status(c, n, response->node_status);
    } else if (response != NULL && response->status == HOLDFAST__STATUS__STATUS_FORBIDDEN &&
               !client_renew_hear(c, n, response->status, response->forbidden) &&
               c->leader == NULL && !c->replaced) {
        n->unverified = false;   /* it executes nothing for us */
        client_set_leader(c, n); /* our credential was revoked: what waits is to hear it, too */
    }
    arena_reset(&c->arena);
}

/* ---- links ---- */

static void end_of_event(struct client *c)
{
    if (!c->closing) {
        count_leader_change(c);
    }
}

static void link_open_cb(struct link *l, void *ctx)
{
    struct client_node *n = ctx;
    struct client *c = n->client;
    if (!client_cluster_admits(c, n, link_cluster_id(l))) {
        link_close(l);
        return;
    }
    n->has_report = false;
    if (l == n->renewal.next) {
        client_renew_opened(c, n);
        return;
    }
    if (n->complained) {
        log_info("connected to node %s attempts=%u", n->address, n->attempts + 1);
    }
    n->failing_ms = n->backoff_ms = 0;
    n->attempts = 0;
    n->complained = false;
    n->trouble[0] = '\0';
    n->open = true;
    n->opened_ms = uv_now(c->loop);
    if (n->given && n->id != link_peer_id(l)) {
        client_report_changed(c);
    }
    n->id = link_peer_id(l);
    n->counts_orders = false;
    client_founding_link_opened(c, n);
    n->poll_id = 0;
    c->calls_wait = true;
    poll_node(c, n);
}

static void link_frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    struct client_node *n = ctx;
    struct client *c = n->client;
    struct submit_response head;
    if (c->closing) {
        return;
    }
    if (submit_response_open(&head, data, size) < 0) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN, "malformed response node=%s", n->address);
        link_close(l);
        return;
    }
    c->reads_replaced_link = l != n->link || n->credential != c->credential_number;
    switch (head.id & ID_KIND_MASK) {
    case ID_FRAME:
        client_submit_response(c, n, head.id, data, size);
        break;
    case ID_CALL:
        client_call_response(c, n, head.id, data, size);
        break;
    case ID_POLL:
        poll_response(c, n, head.id, data, size);
        break;
    default:
        break;
    }
    end_of_event(c);
}

static void finish_close(struct client *c)
{
    if (c->handles > 0 || c->links > 0) {
        return;
    }
    while (c->spare != NULL) {
        struct client_frame *f = c->spare;
        c->spare = f->next;
        free(f);
    }
    void (*done)(void *) = c->done;
    void *ctx = c->done_ctx;
    arena_close(&c->arena);
    free(c->out);
    free(c->report);
    free(c);
    if (done != NULL) {
        done(ctx);
    }
}

/* The backoff stays short while the node has answered recently. A network that keeps resetting
 * connections makes many handshakes fail although the node is there. */
static uint64_t backoff_max_ms(const struct client_node *n, uint64_t now_ms)
{
    uint64_t ms = (now_ms - last_answered_ms(n)) / CLIENT_BACKOFF_DIVISOR;
    ms = ms > CLIENT_TICK_MS ? ms : CLIENT_TICK_MS;
    return ms < CLIENT_RECONNECT_MAX_MS ? ms : CLIENT_RECONNECT_MAX_MS;
}

/* An attempt failed: waits longer each time, and says so once for each reason. */
static void note_trouble(struct client_node *n, const char *reason)
{
    uint64_t now_ms = uv_now(n->client->loop);
    n->backoff_ms = n->backoff_ms == 0 ? CLIENT_TICK_MS : 2 * n->backoff_ms;
    uint64_t max_ms = backoff_max_ms(n, now_ms);
    n->backoff_ms = n->backoff_ms < max_ms ? n->backoff_ms : max_ms;
    n->failing_ms = n->failing_ms == 0 ? now_ms : n->failing_ms;
    n->attempts++;
    if (n->given && n->id == 0 && n->attempts == 1) {
        client_report_changed(n->client);
    }
    if (strcmp(n->trouble, reason) != 0) {
        (void)str_copy(n->trouble, sizeof n->trouble, str_from(reason));
        n->complained = false;
    }
    if (!n->complained && !n->client->silent && now_ms - n->failing_ms >= CLIENT_COMPLAIN_MS) {
        log_warn("no connection to node %s: %s; trying again", n->address, reason);
        n->complained = true;
    }
}

static void link_closed_cb(struct link *l, void *ctx, const char *reason)
{
    struct client_node *n = ctx;
    struct client *c = n->client;
    bool was_open = n->open;
    log_debug("link to node ended node=%s reason=\"%s\"", n->address, reason);
    c->links--;
    if (l != n->link) {
        client_renew_closed(c, n, l, reason);
        if (c->closing) {
            finish_close(c);
        }
        return;
    }
    n->link = NULL;
    n->open = n->revoked = false;
    n->poll_id = 0;
    client_renew_stop(n);
    if (c->closing) {
        finish_close(c);
        return;
    }
    if (!was_open) {
        char text[CLIENT_TROUBLE_SIZE];
        note_trouble(n, client_cluster_trouble(n, reason, text));
    }
    n->next_connect_ms = uv_now(c->loop) + n->backoff_ms;
    if (c->leader == n) {
        c->leader = NULL;
    }
    client_submit_link_lost(c, n);
    client_call_link_lost(c, n);
    end_of_event(c);
}

struct link *client_connect(struct client *c, struct client_node *n)
{
    static const struct link_callbacks callbacks = {link_open_cb, link_frame_cb, link_closed_cb};
    struct link_options options = {.frame_size_max = CLIENT_FRAME_SIZE_MAX,
                                   .output_size_max = CLIENT_OUTPUT_SIZE_MAX,
                                   .idle_timeout_ms = CLIENT_IDLE_TIMEOUT_MS};
    c->links++;
    return link_connect(c->loop, n->host, n->port, &c->identity, &options, &callbacks, n);
}

/* ---- the loop's turns ---- */

/* A learned address that newer lists of members lack. While nobody names any members it is still
 * called: it may be the only one that is left. */
bool client_node_forgotten(const struct client *c, const struct client_node *n)
{
    return !n->given && c->members_ms >= n->named_ms + CLIENT_FORGET_MS;
}

static void tick_nodes(struct client *c, uint64_t now_ms)
{
    choose_detour(c, now_ms);
    bool hurry = c->leader == NULL || client_submit_suspects(c, now_ms);
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        if (n->link == NULL && now_ms >= n->next_connect_ms && !client_node_forgotten(c, n)) {
            n->credential = c->credential_number;
            n->link = client_connect(c, n);
        } else if (n->open) {
            /* An unanswered poll is not repeated until it is old: the node may be frozen. */
            uint64_t age = now_ms - n->poll_sent_ms;
            if (n->poll_id == 0 ? age >= (hurry ? CLIENT_POLL_FAST_MS : CLIENT_POLL_MS)
                                : age >= CLIENT_POLL_MS) {
                poll_node(c, n);
            }
        }
    }
}

static void flush(struct client *c)
{
    if (!c->closing) {
        client_submit_flush(c);
        client_call_flush(c);
    }
}

/* What was queued outside the polling phase (timers, before the loop runs) leaves in this iteration
 * too. Not a prepare handle: a link's output leaves in one of its own, which must come after. */
static void idle_cb(uv_idle_t *idle)
{
    uv_idle_stop(idle);
    flush(idle->data);
}

void client_wake(struct client *c)
{
    if (!uv_is_active((uv_handle_t *)&c->idle)) {
        CHECK(uv_idle_start(&c->idle, idle_cb) == 0);
    }
}

static void timer_cb(uv_timer_t *timer)
{
    struct client *c = timer->data;
    uint64_t now_ms = uv_now(c->loop);
    tick_nodes(c, now_ms);
    client_renew_tick(c, now_ms);
    client_submit_tick(c, now_ms);
    if (!c->closing) {
        client_call_tick(c, now_ms);
        client_wake(c);
    }
    end_of_event(c);
}

static void check_cb(uv_check_t *check)
{
    flush(check->data);
}

/* ---- life ---- */

int client_create(const struct client_config *config, struct client **out)
{
    CHECK(config->endpoints_count >= 1 && config->endpoints_count <= CLIENT_NODES_MAX);
    struct client *c = check_calloc(1, sizeof *c);
    c->loop = config->loop;
    c->fixed_endpoints = config->fixed_endpoints;
    c->silent = config->silent;
    c->direct = config->direct;
    c->leader_heard_ms = uv_now(c->loop);
    c->identity.keys = config->keys;
    memcpy(c->identity.cluster_id, config->cluster_id, sizeof c->identity.cluster_id);
    memcpy(c->cluster_id, config->cluster_id, sizeof c->cluster_id);
    c->identity.service = LINK_SERVICE_NODE;
    c->identity.id = config->node_id;
    c->has_author = config->person != NULL;
    if (c->has_author) {
        (void)str_copy(c->person, sizeof c->person, str_from(config->person));
        c->author.person = str_from(c->person);
    }
    for (size_t i = 0; i < config->endpoints_count; i++) {
        struct client_node *n = &c->nodes[c->nodes_count++];
        const char *address = config->endpoints[i];
        n->client = c;
        n->given = true;
        if (strlen(address) >= sizeof n->address || address_parse(address, n->host, &n->port) < 0 ||
            n->port == 0) {
            log_error("'%s' is not an address; use HOST:PORT", address);
            free(c);
            return -1;
        }
        memcpy(n->address, address, strlen(address) + 1);
    }
    c->turn =
        (size_t)(uv_hrtime() / 1000 % c->nodes_count); /* gateways read from different nodes */
    c->queue_commands_max =
        config->queue_commands_max != 0 ? config->queue_commands_max : CLIENT_QUEUE_COMMANDS;
    c->window_frames = config->window_frames != 0 ? config->window_frames : CLIENT_WINDOW_FRAMES;
    CHECK(c->window_frames <= CLIENT_WINDOW_FRAMES_MAX);
    TAILQ_INIT(&c->queue);
    TAILQ_INIT(&c->later);
    for (uint32_t i = 0; i < CLIENT_CALLS_MAX; i++) {
        c->free_slots[i] = CLIENT_CALLS_MAX - 1 - i;
    }
    c->free_count = CLIENT_CALLS_MAX;
    arena_init(&c->arena);
    c->out = check_malloc(CLIENT_FRAME_BYTES_MAX);
    CHECK(uv_timer_init(c->loop, &c->timer) == 0);
    CHECK(uv_idle_init(c->loop, &c->idle) == 0);
    CHECK(uv_check_init(c->loop, &c->check) == 0);
    c->timer.data = c->idle.data = c->check.data = c;
    c->handles = 3;
    CHECK(uv_timer_start(&c->timer, timer_cb, 0, CLIENT_TICK_MS) == 0);
    CHECK(uv_check_start(&c->check, check_cb) == 0);
    *out = c;
    return 0;
}

static void handle_closed_cb(uv_handle_t *handle)
{
    struct client *c = handle->data;
    c->handles--;
    finish_close(c);
}

void client_destroy(struct client *c, void (*done)(void *ctx), void *ctx)
{
    CHECK(!c->closing);
    c->closing = true;
    c->done = done;
    c->done_ctx = ctx;
    client_submit_end(c);
    client_call_end(c);
    for (size_t i = 0; i < c->nodes_count; i++) {
        if (c->nodes[i].link != NULL) {
            link_close(c->nodes[i].link);
        }
        client_renew_stop(&c->nodes[i]);
    }
    uv_close((uv_handle_t *)&c->timer, handle_closed_cb);
    uv_close((uv_handle_t *)&c->idle, handle_closed_cb);
    uv_close((uv_handle_t *)&c->check, handle_closed_cb);
}

void client_get_info(const struct client *c, struct client_info *info)
{
    *info = (struct client_info){.term = c->term,
                                 .calls = c->call_deadlines.count,
                                 .submits_total = c->submits_total,
                                 .frames_total = c->frames_total,
                                 .retries_total = c->retries_total,
                                 .unknown_total = c->unknown_total,
                                 .refused_total = c->refused_total,
                                 .leader_changes_total = c->leader_changes_total,
                                 .orders_placed_total = c->orders_placed_total,
                                 .nodes_count = c->nodes_count};
    memcpy(info->cluster_id, c->cluster_id, sizeof info->cluster_id);
    if (c->leader != NULL) {
        info->leader_id = leader_id(c);
        info->leader_serves =
            c->leader->ready && uv_now(c->loop) - c->leader->heard_ms < CLIENT_SILENCE_MS;
        if (!c->detour) {
            memcpy(info->leader_address, c->leader->address, sizeof info->leader_address);
        }
    }
    for (const struct client_frame *f = c->frames; f != NULL; f = f->next) {
        for (uint32_t i = 0; i < f->count; i++) {
            info->in_flight += f->requests[i] != NULL ? 1 : 0;
        }
    }
    info->queued = c->submit_deadlines.count - info->in_flight;
    for (size_t i = 0; i < c->nodes_count; i++) {
        const struct client_node *n = &c->nodes[i];
        struct client_node_info *to = &info->nodes[i];
        *to = (struct client_node_info){.id = n->id,
                                        .connected = n->open,
                                        .term = n->term,
                                        .applied_index = n->applied_index,
                                        .time_ms = n->time_ms,
                                        .ready = n->ready,
                                        .startup_phase = n->startup_phase,
                                        .startup_done = n->startup_done,
                                        .startup_total = n->startup_total};
        memcpy(to->address, n->address, sizeof to->address);
        memcpy(to->trouble, n->trouble, sizeof to->trouble);
    }
}

bool client_knows_leader(const struct client *c)
{
    return c->leader != NULL;
}

uint32_t client_format(const struct client *c)
{
    return c->format;
}

int64_t client_time_ms(struct client *c)
{
    const struct client_node *best = NULL;
    uint64_t now_ms = uv_now(c->loop);
    for (size_t i = 0; i < c->nodes_count; i++) {
        const struct client_node *n = &c->nodes[i];
        bool heard = n->open && n->time_ms != 0 && now_ms - n->heard_ms < CLIENT_SILENCE_MS;
        if (heard && (best == NULL || n->heard_ms > best->heard_ms)) {
            best = n;
        }
    }
    if (best == NULL) {
        return 0;
    }
    int64_t time_ms = best->time_ms + (int64_t)(now_ms - best->heard_ms);
    if (time_ms > c->told_ms || c->told_ms - time_ms > CLIENT_TIME_BACK_MS) {
        c->told_ms = time_ms;
    }
    return c->told_ms;
}
