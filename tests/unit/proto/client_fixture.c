#include "tests/unit/proto/client_fixture.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "net/client/client_internal.h"
#include "proto/command/command.h"
#include "proto/node/submit_frame.h"

uv_loop_t loop;
struct node nodes[NODES];
uint32_t applied_keys[APPLIED];
char member[32];
struct forbidden forbidden;
uint8_t cluster = 9;
bool second_address;
uint32_t answered;

static const uint8_t key[LINK_KEY_SIZE] = {1, 2, 3};

static uint64_t node_applied(const struct node *n)
{
    return n->stands ? n->applied : uv_now(&loop) - n->applied;
}

static void node_answer_status(struct node *n, struct link *l, uint64_t id)
{
    Holdfast__NodeStatusResult body = HOLDFAST__NODE_STATUS_RESULT__INIT;
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    uint8_t packed[256];
    body.id = n->id;
    body.role = n->mode == MODE_FOLLOWER || n->mode == MODE_PASSES_ON ? 0 : 2;
    body.passes_on = n->mode == MODE_PASSES_ON;
    body.term = n->term;
    body.leader_id = n->leader_id;
    body.applied_index = node_applied(n);
    Holdfast__Member m = HOLDFAST__MEMBER__INIT, *members[] = {&m};
    m.node_address = member;
    body.members = members;
    body.n_members = member[0] != '\0';
    r.id = id;
    r.body_case = HOLDFAST__RESPONSE__BODY_NODE_STATUS;
    r.node_status = &body;
    link_send(l, packed, holdfast__response__pack(&r, packed), NULL, 0);
}

static void node_answer_forbidden(struct link *l, uint64_t id)
{
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    uint8_t packed[256];
    r.id = id;
    r.status = HOLDFAST__STATUS__STATUS_FORBIDDEN;
    r.forbidden = forbidden.reason;
    r.message = (char *)(uintptr_t)forbidden.message;
    link_send(l, packed, holdfast__response__pack(&r, packed), NULL, 0);
}

static void node_answer_error(struct link *l, uint64_t id, Holdfast__Status status, uint64_t leader)
{
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    uint8_t packed[256];
    r.id = id;
    r.status = status;
    r.leader_id = leader;
    r.retry_after_ms = 7;
    link_send(l, packed, holdfast__response__pack(&r, packed), NULL, 0);
}

static void node_submit(struct node *n, struct link *l, struct submit_request *r)
{
    static struct submit_outcome outcomes[CLIENT_FRAME_COMMANDS_MAX];
    static uint8_t
        out[SUBMIT_RESPONSE_HEAD_MAX + CLIENT_FRAME_COMMANDS_MAX * SUBMIT_RESPONSE_OUTCOME_MAX];
    const void *command;
    size_t size;
    uint32_t i = 0;
    n->frames++;
    n->commands += r->count;
    switch (n->mode) {
    case MODE_FOLLOWER:
        node_answer_error(l, r->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, n->leader_id);
        return;
    case MODE_BUSY:
        node_answer_error(l, r->id, HOLDFAST__STATUS__STATUS_BUSY, 0);
        return;
    case MODE_MALFORMED:
        node_answer_error(l, r->id, HOLDFAST__STATUS__STATUS_MALFORMED, 0);
        return;
    case MODE_UNSUPPORTED:
        node_answer_error(l, r->id, HOLDFAST__STATUS__STATUS_UNSUPPORTED, 0);
        return;
    case MODE_SILENT:
        return;
    case MODE_PASSES_ON:
        if (!r->pass_on) {
            node_answer_error(l, r->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, n->leader_id);
            return;
        }
        break;
    case MODE_UNKNOWN:
    case MODE_LEADER:
        break;
    }
    while (submit_request_next(r, &command, &size)) {
        struct command c;
        CHECK(command_decode(&c, command, size) == 0);
        uint32_t number = c.kind == COMMAND_ORDER_PLACE ? c.order_place.lines[0].quantity
                                                        : (uint32_t)c.stock_adjust.delta;
        CHECK(number < APPLIED);
        applied_keys[number]++;
        struct reply reply = {.index = number};
        outcomes[i].status = n->mode == MODE_UNKNOWN ? HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN : 0;
        reply_encode(&reply, outcomes[i].reply);
        i++;
    }
    if (n->mode == MODE_UNKNOWN) {
        n->mode = MODE_LEADER; /* once */
    }
    if (n->dies_after_apply) {
        n->dies_after_apply = false;
        n->mode = n->mode_after;
        link_close(l);
        return;
    }
    link_send(l, out, submit_response_write(out, r->id, 1, 2, 0, outcomes, i), NULL, 0);
}

static void node_frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    struct node *n = ctx;
    struct submit_request r;
    CHECK(submit_request_open(&r, data, size) == 0);
    if (forbidden.message != NULL) {
        if (r.is_submit) { /* polls get no answer, so only this response tells */
            node_answer_forbidden(l, r.id);
        }
        return;
    }
    if (r.is_submit) {
        node_submit(n, l, &r);
        return;
    }
    Holdfast__Request *m = holdfast__request__unpack(NULL, size, data);
    CHECK(m != NULL);
    bool is_status = m->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS;
    if (!is_status) {
        n->reads++;
        n->min_index = m->min_index;
    }
    if (n->mode == MODE_SILENT || (!is_status && m->min_index > node_applied(n))) {
        /* no answer */
    } else if (is_status) {
        node_answer_status(n, l, m->id);
    } else if (m->consistency == HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG &&
               n->mode == MODE_FOLLOWER) {
        node_answer_error(l, m->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, n->leader_id);
    } else {
        Holdfast__Response answer = HOLDFAST__RESPONSE__INIT;
        uint8_t packed[64];
        answer.id = m->id;
        answer.index = n->id;
        answer.status = HOLDFAST__STATUS__STATUS_NOT_FOUND;
        link_send(l, packed, holdfast__response__pack(&answer, packed), NULL, 0);
    }
    holdfast__request__free_unpacked(m, NULL);
}

static void node_open_cb(struct link *l, void *ctx)
{
    struct node *n = ctx;
    for (size_t i = 0; i < LINKS; i++) {
        if (n->links[i] == NULL) {
            n->links[i] = l;
            return;
        }
    }
    CHECK_UNREACHABLE();
}

static void node_closed_cb(struct link *l, void *ctx, const char *reason)
{
    (void)reason;
    struct node *n = ctx;
    for (size_t i = 0; i < LINKS; i++) {
        if (n->links[i] == l) {
            n->links[i] = NULL;
        }
    }
}

static void *node_accept_cb(void *ctx, struct link *l)
{
    (void)l;
    return ctx;
}

void node_start(struct node *n, uint16_t port)
{
    static const struct link_callbacks callbacks = {node_open_cb, node_frame_cb, node_closed_cb};
    struct link_identity identity = {
        .service = LINK_SERVICE_NODE, .id = n->id, .cluster_id = {cluster}};
    memcpy(identity.keys.shared, key, sizeof key);
    struct link_options options = {.frame_size_max = 8 << 20, .output_size_max = 8 << 20};
    CHECK(link_listen(&loop, "127.0.0.1", port, 16, &identity, &options, &callbacks, node_accept_cb,
                      n, &n->server) == 0);
    n->port = link_server_port(n->server);
}

void set_done(void *ctx)
{
    *(bool *)ctx = true;
}

void run_until(const bool *done)
{
    uint64_t end = uv_hrtime() / 1000000 + PATIENCE;
    while (!*done) {
        uv_run(&loop, UV_RUN_ONCE);
        CHECK(uv_hrtime() / 1000000 < end);
    }
}

void node_stop(struct node *n)
{
    bool done = false;
    link_server_close(n->server, set_done, &done);
    n->server = NULL;
    run_until(&done);
}

struct client *start(uint32_t queue_max, uint32_t window)
{
    char text[NODES][32];
    const char *endpoints[NODES];
    CHECK(uv_loop_init(&loop) == 0);
    memset(applied_keys, 0, sizeof applied_keys);
    for (uint64_t i = 0; i < NODES; i++) {
        nodes[i] = (struct node){
            .id = i + 1, .term = 1, .leader_id = 1, .mode = i == 0 ? MODE_LEADER : MODE_FOLLOWER};
        if (i == 1 && second_address) {
            nodes[1].id = 1;
            nodes[1].mode = MODE_LEADER;
        }
        node_start(&nodes[i], 0);
        snprintf(text[i], sizeof text[i], "127.0.0.1:%u", nodes[i].port);
        endpoints[i] = text[i];
    }
    struct client_config config = {.loop = &loop,
                                   .endpoints = endpoints,
                                   .endpoints_count = NODES,
                                   .queue_commands_max = queue_max,
                                   .window_frames = window};
    memcpy(config.keys.shared, key, sizeof key);
    struct client *c;
    CHECK(client_create(&config, &c) == 0);
    return c;
}

void stop(struct client *c)
{
    bool done = false;
    if (c != NULL) {
        client_destroy(c, set_done, &done);
        run_until(&done);
    }
    for (size_t i = 0; i < NODES; i++) {
        if (nodes[i].server != NULL) {
            node_stop(&nodes[i]);
        }
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&loop) == 0);
}

static void submit_cb(struct client_submit *req, enum client_outcome outcome,
                      const struct reply *reply)
{
    struct request *r = container_of(req, struct request, submit);
    CHECK(!r->done);
    r->done = true;
    r->outcome = outcome;
    r->index = reply != NULL ? reply->index : 0;
    answered++;
}

static void encode_command(struct request *r, struct command *c, uint32_t number, bool keyed)
{
    char name[16];
    snprintf(name, sizeof name, "n%u", number);
    c->scope = STR_LITERAL("k:test");
    c->key = keyed ? str_from(name) : STR_LITERAL("");
    *r = (struct request){0};
    r->size = command_encode(c, r->bytes, sizeof r->bytes);
    CHECK(r->size > 0);
}

void encode(struct request *r, uint32_t number, bool keyed)
{
    struct command c = {.kind = COMMAND_STOCK_ADJUST};
    c.stock_adjust.sku = STR_LITERAL("A");
    c.stock_adjust.delta = number;
    encode_command(r, &c, number, keyed);
}

void encode_order(struct request *r, uint32_t number, bool keyed, uint32_t claims_version)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE, .claims_version = claims_version};
    c.order_place.sale = STR_LITERAL("launch");
    c.order_place.user = STR_LITERAL("alice");
    c.order_place.lines_count = 1;
    c.order_place.lines[0] = (struct command_line){.sku = STR_LITERAL("A"), .quantity = number};
    encode_command(r, &c, number, keyed);
}

enum client_outcome submit(struct client *c, struct request *r, uint64_t timeout_ms)
{
    uv_update_time(&loop);
    return client_submit(c, &r->submit, r->bytes, r->size, uv_now(&loop) + timeout_ms, submit_cb);
}

enum client_outcome submit_wait(struct client *c, struct request *r, uint32_t number, bool keyed,
                                uint64_t timeout_ms)
{
    encode(r, number, keyed);
    assert_int_equal(submit(c, r, timeout_ms), CLIENT_OK);
    run_until(&r->done);
    return r->outcome;
}

static void call_cb(struct client_call *req, enum client_outcome outcome,
                    const Holdfast__Response *response)
{
    struct call *k = container_of(req, struct call, call);
    CHECK(!k->done);
    k->done = true;
    k->outcome = outcome;
    k->status = response != NULL ? response->status : 0;
    k->node = response != NULL ? response->index : 0;
}

void call(struct client *c, struct call *k, uint64_t target, bool strong, uint64_t timeout_ms)
{
    char id[] = "A";
    Holdfast__GetSku body = HOLDFAST__GET_SKU__INIT;
    Holdfast__Request m = HOLDFAST__REQUEST__INIT;
    body.id = id;
    m.body_case = HOLDFAST__REQUEST__BODY_GET_SKU;
    m.get_sku = &body;
    m.consistency = strong ? HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG
                           : HOLDFAST__CONSISTENCY__CONSISTENCY_LOCAL;
    *k = (struct call){0};
    uv_update_time(&loop);
    assert_int_equal(client_call(c, &k->call, &m, target, uv_now(&loop) + timeout_ms, call_cb),
                     CLIENT_OK);
}
