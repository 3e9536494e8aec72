/* The client against scripted nodes on the same loop: following the leader, joining, every retry.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "net/client/client.h"
#include "net/client/client_internal.h" /* time arrives as an argument there */
#include "net/link/address.h"
#include "proto/command/command.h"
#include "proto/node/submit_frame.h"

#define NODES    3
#define LINKS    8
#define APPLIED  4096
#define PATIENCE 20000 /* ms: longer than any machine needs, shorter than the test's time limit */

enum mode {
    MODE_FOLLOWER,
    MODE_LEADER,
    MODE_SILENT,
    MODE_BUSY,
    MODE_UNKNOWN,
    MODE_MALFORMED,
    MODE_UNSUPPORTED,
    MODE_PASSES_ON /* follows, and answers for the leader whoever asks for it */
};

struct node {
    struct link_server *server;
    uint64_t id;
    uint16_t port;
    enum mode mode;
    uint64_t term, leader_id;
    bool dies_after_apply; /* applies, then closes the link instead of answering */
    enum mode mode_after;  /* what it is from then on */
    uint32_t frames, commands;
    bool stands;      /* it gets nothing new: it says `applied` for ever; else the loop's time, */
    uint64_t applied; /* less this */
    uint64_t reads, min_index; /* how many reads came; what the last one asked for */
    struct link *links[LINKS];
};

static uv_loop_t loop;
static struct node nodes[NODES];
static uint32_t
    applied_keys[APPLIED]; /* how often each command took effect: first byte pair is its number */
static uint8_t key[LINK_KEY_SIZE] = {1, 2, 3};

static char member[32]; /* that all nodes name; "": none */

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

static struct {
    Holdfast__Forbidden reason;
    const char *message; /* NULL: nothing is forbidden */
} forbidden;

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

static uint8_t cluster = 9; /* of nodes that start */

static void node_start(struct node *n, uint16_t port)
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

static void set_done(void *ctx)
{
    *(bool *)ctx = true;
}

static void run_until(const bool *done)
{
    uint64_t end = uv_hrtime() / 1000000 + PATIENCE;
    while (!*done) {
        uv_run(&loop, UV_RUN_ONCE);
        CHECK(uv_hrtime() / 1000000 < end);
    }
}

static void node_stop(struct node *n)
{
    bool done = false;
    link_server_close(n->server, set_done, &done);
    n->server = NULL;
    run_until(&done);
}

static bool second_address; /* node 1 is node 0 */

/* Node 0 leads in term 1. */
static struct client *start(uint32_t queue_max, uint32_t window)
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

static void stop(struct client *c)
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

struct request {
    struct client_submit submit;
    uint8_t bytes[256];
    size_t size;
    bool done;
    enum client_outcome outcome;
    uint64_t index;
};

static uint32_t answered;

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

static void encode(struct request *r, uint32_t number, bool keyed)
{
    struct command c = {.kind = COMMAND_STOCK_ADJUST};
    c.stock_adjust.sku = STR_LITERAL("A");
    c.stock_adjust.delta = number;
    encode_command(r, &c, number, keyed);
}

/* claims_version: of a sale that asks for claims; 0: of any other. */
static void encode_order(struct request *r, uint32_t number, bool keyed, uint32_t claims_version)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE, .claims_version = claims_version};
    c.order_place.sale = STR_LITERAL("launch");
    c.order_place.user = STR_LITERAL("alice");
    c.order_place.lines_count = 1;
    c.order_place.lines[0] = (struct command_line){STR_LITERAL("A"), number};
    encode_command(r, &c, number, keyed);
}

static enum client_outcome submit(struct client *c, struct request *r, uint64_t timeout_ms)
{
    uv_update_time(&loop);
    return client_submit(c, &r->submit, r->bytes, r->size, uv_now(&loop) + timeout_ms, submit_cb);
}

static enum client_outcome submit_wait(struct client *c, struct request *r, uint32_t number,
                                       bool keyed, uint64_t timeout_ms)
{
    encode(r, number, keyed);
    assert_int_equal(submit(c, r, timeout_ms), CLIENT_OK);
    run_until(&r->done);
    return r->outcome;
}

static void test_joined(void **state)
{
    (void)state;
    struct client *c = start(0, 1);
    struct request one;
    assert_int_equal(submit_wait(c, &one, 1, true, PATIENCE), CLIENT_OK);
    uint32_t frames = nodes[0].frames;
    enum { COUNT = 500 };
    static struct request many[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        encode(&many[i], 10 + i, true);
        assert_int_equal(submit(c, &many[i], PATIENCE), CLIENT_OK);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        run_until(&many[i].done);
        assert_int_equal(many[i].outcome, CLIENT_OK);
        assert_int_equal(many[i].index, 10 + i); /* its own answer */
        assert_int_equal(applied_keys[10 + i], 1);
    }
    assert_int_equal(nodes[0].frames, frames + 1); /* all in one */
    stop(c);
}

static void test_follows_hint_and_poll(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_FOLLOWER; /* a transfer: everybody lives on */
    nodes[2].mode = MODE_LEADER;
    for (size_t i = 0; i < NODES; i++) {
        nodes[i].leader_id = 3;
        nodes[i].term = 2;
    }
    assert_int_equal(submit_wait(c, &r, 2, true, PATIENCE), CLIENT_OK);
    assert_int_equal(applied_keys[2], 1);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 3);
    stop(c);
}

static void leader_dies(uint32_t claims_version)
{
    struct client *c = start(0, 0);
    struct request keyed, bare;
    assert_int_equal(submit_wait(c, &keyed, 1, true, PATIENCE), CLIENT_OK);
    encode_order(&keyed, 2, true, claims_version);
    encode_order(&bare, 3, false, claims_version);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_LEADER;
    assert_int_equal(submit(c, &keyed, PATIENCE), CLIENT_OK);
    assert_int_equal(submit(c, &bare, PATIENCE), CLIENT_OK);
    run_until(&bare.done);
    assert_int_equal(bare.outcome, CLIENT_UNKNOWN); /* applied, and never sent again */
    run_until(&keyed.done);
    assert_int_equal(keyed.outcome, CLIENT_OK);
    assert_int_equal(applied_keys[2], 2); /* sent again: its key makes that safe */
    assert_int_equal(applied_keys[3], 1);
    node_stop(&nodes[0]);
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = nodes[2].term = 2;
    nodes[1].leader_id = nodes[2].leader_id = 2;
    assert_int_equal(submit_wait(c, &keyed, 4, true, PATIENCE), CLIENT_OK);
    assert_int_equal(submit_wait(c, &bare, 5, false, PATIENCE), CLIENT_OK);
    stop(c);
}

static void test_leader_dies(void **state)
{
    (void)state;
    for (uint32_t claims_version = 0; claims_version <= 3; claims_version++) {
        leader_dies(claims_version);
    }
}

static void test_frozen_leader(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    encode(&r, 2, true);
    assert_int_equal(submit(c, &r, PATIENCE), CLIENT_OK);
    uv_run(&loop, UV_RUN_ONCE);
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = nodes[2].term = 2;
    nodes[1].leader_id = nodes[2].leader_id = 2;
    run_until(&r.done);
    assert_int_equal(r.outcome, CLIENT_OK);
    assert_int_equal(applied_keys[2], 1);
    /* The old one wakes up and still believes: the higher term counts. */
    nodes[0].mode = MODE_LEADER;
    assert_int_equal(submit_wait(c, &r, 3, true, PATIENCE), CLIENT_OK);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 2);
    stop(c);
}

static void test_leader_that_only_others_hear(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request keyed, unkeyed, later;
    assert_int_equal(submit_wait(c, &keyed, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    nodes[2].mode = MODE_PASSES_ON;
    encode(&keyed, 2, true);
    encode(&unkeyed, 3, false);
    assert_int_equal(submit(c, &keyed, PATIENCE), CLIENT_OK);
    assert_int_equal(submit(c, &unkeyed, 3 * CLIENT_DETOUR_MS), CLIENT_OK);
    run_until(&keyed.done);
    assert_int_equal(keyed.outcome, CLIENT_OK);
    assert_int_equal(submit_wait(c, &later, 4, false, PATIENCE), CLIENT_OK);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 1);
    /* The leader may have it: it is not sent a second time. */
    run_until(&unkeyed.done);
    assert_int_equal(unkeyed.outcome, CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[3], 0);
    assert_int_equal(applied_keys[2] + applied_keys[4], 2);
    assert_int_equal(nodes[1].commands, 0);
    /* Heard again: the direct way. */
    nodes[0].mode = MODE_LEADER;
    uint32_t frames = nodes[0].frames;
    while (nodes[0].frames == frames) { /* a fast machine sends thousands before that */
        assert_int_equal(submit_wait(c, &later, 5, false, PATIENCE), CLIENT_OK);
    }
    stop(c);
}

/* Submits command `number`, has a node see it, and then lets its deadline pass, by the clock that
 * the client is told: once the attempt was answered or its link lost, or with `in_flight` while
 * it is on its way. */
static enum client_outcome submit_expire(struct client *c, struct request *r, uint32_t number,
                                         bool in_flight)
{
    encode(r, number, true);
    uint32_t frames = nodes[0].frames;
    assert_int_equal(submit(c, r, PATIENCE), CLIENT_OK);
    uint64_t end = uv_hrtime() / 1000000 + PATIENCE;
    struct client_info info;
    do {
        uv_run(&loop, UV_RUN_ONCE);
        client_get_info(c, &info);
        CHECK(uv_hrtime() / 1000000 < end && !r->done);
    } while (nodes[0].frames == frames || (info.in_flight > 0) != in_flight);
    client_submit_tick(c, r->submit.deadline.due);
    assert_true(r->done);
    return r->outcome;
}

static void nobody_leads(void)
{
    for (size_t i = 0; i < NODES; i++) {
        nodes[i].mode = MODE_FOLLOWER;
        nodes[i].leader_id = 0;
    }
}

static void test_outcomes_at_deadline(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_BUSY;
    assert_int_equal(submit_expire(c, &r, 2, false), CLIENT_QUEUE_FULL);
    assert_true(r.submit.retry_after_ms > 0);
    assert_int_equal(applied_keys[2], 0);
    nodes[0].mode = MODE_SILENT;
    assert_int_equal(submit_expire(c, &r, 3, true), CLIENT_UNKNOWN);
    nodes[0].mode = MODE_MALFORMED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_MALFORMED);
    nodes[0].mode = MODE_UNSUPPORTED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_UNSUPPORTED);
    nobody_leads();
    assert_int_equal(submit_expire(c, &r, 5, false), CLIENT_NO_LEADER);
    assert_int_equal(applied_keys[5], 0);
    nodes[0].mode = MODE_UNKNOWN;
    nodes[0].term = 2;
    assert_int_equal(submit_wait(c, &r, 6, false, PATIENCE), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[6], 1);
    nodes[0].mode = MODE_UNKNOWN;
    assert_int_equal(submit_wait(c, &r, 7, true, PATIENCE), CLIENT_OK);
    assert_int_equal(applied_keys[7], 2);
    stop(c);
}

/* The field decides. The message does only if it comes from an older node, which lacks the field. */
static void test_revoked(void **state)
{
    static const struct {
        const char *message;
        Holdfast__Forbidden reason;
        bool revoked;
    } cases[] = {
        {"other words", HOLDFAST__FORBIDDEN__FORBIDDEN_REVOKED, true},
        {"the eligibility was revoked", HOLDFAST__FORBIDDEN__FORBIDDEN_NOT_PERMITTED, false},
        {"the credential admin/a was revoked", HOLDFAST__FORBIDDEN__FORBIDDEN_UNSPECIFIED, true},
        {"the credential admin/a does not allow this", HOLDFAST__FORBIDDEN__FORBIDDEN_UNSPECIFIED,
         false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct client *c = start(0, 0);
        struct request r;
        assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
        forbidden.reason = cases[i].reason;
        forbidden.message = cases[i].message;
        enum client_outcome outcome = submit_wait(c, &r, 2, true, PATIENCE);
        forbidden.message = NULL;
        assert_int_equal(outcome, CLIENT_FORBIDDEN);
        assert_int_equal(client_revoked(c) != NULL, cases[i].revoked);
        stop(c);
    }
}

/* "Nothing happened" may be said of a command only if no attempt can have taken effect. */
static void test_link_lost_and_nobody_leads(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_FOLLOWER;
    nodes[1].leader_id = nodes[2].leader_id = nodes[0].leader_id = 0; /* nobody leads after it */
    assert_int_equal(submit_expire(c, &r, 2, false), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[2], 1);
    /* Nor does a refusal of the second attempt say anything about the first. */
    nodes[0].mode = MODE_LEADER;
    nodes[0].term = 2;
    assert_int_equal(submit_wait(c, &r, 3, true, PATIENCE), CLIENT_OK);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_MALFORMED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[4], 1);
    stop(c);
}

static void test_queue_bounded(void **state)
{
    (void)state;
    struct client *c = start(10, 1);
    static struct request r[11];
    for (uint32_t i = 0; i < 10; i++) {
        encode(&r[i], i + 1, true);
        assert_int_equal(submit(c, &r[i], PATIENCE), CLIENT_OK);
    }
    encode(&r[10], 11, true);
    assert_int_equal(submit(c, &r[10], PATIENCE), CLIENT_QUEUE_FULL);
    assert_true(r[10].submit.retry_after_ms > 0);
    for (uint32_t i = 0; i < 10; i++) {
        run_until(&r[i].done);
    }
    assert_false(r[10].done);
    assert_int_equal(submit_wait(c, &r[10], 11, true, PATIENCE), CLIENT_OK);
    stop(c);
}

static void test_destroy_answers_everything(void **state)
{
    (void)state;
    struct client *c = start(0, 1);
    static struct request r[3];
    assert_int_equal(submit_wait(c, &r[0], 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    encode(&r[0], 2, true);
    submit(c, &r[0], PATIENCE);
    uint32_t frames = nodes[0].frames;
    while (nodes[0].frames == frames) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    encode(&r[1], 3, true); /* the window is full: never sent */
    submit(c, &r[1], PATIENCE);
    bool done = false;
    client_destroy(c, set_done, &done);
    assert_int_equal(r[0].outcome, CLIENT_UNKNOWN);
    assert_true(r[1].done);
    assert_int_equal(r[1].outcome, CLIENT_CLOSED);
    run_until(&done);
    stop(NULL);
}

struct call {
    struct client_call call;
    bool done;
    enum client_outcome outcome;
    Holdfast__Status status;
    uint64_t node;
};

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

static void call(struct client *c, struct call *k, uint64_t target, bool strong,
                 uint64_t timeout_ms)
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

static void test_calls(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct call k;
    for (uint64_t target = 0; target <= NODES; target++) {
        call(c, &k, target, target == CLIENT_TARGET_LEADER, PATIENCE);
        run_until(&k.done);
        assert_int_equal(k.outcome, CLIENT_OK);
        assert_int_equal(k.status, HOLDFAST__STATUS__STATUS_NOT_FOUND);
        assert_int_equal(k.node, target == CLIENT_TARGET_LEADER ? 1 : target);
    }
    /* The leader moves while a strong read waits for it. */
    nodes[0].mode = MODE_FOLLOWER;
    nodes[0].leader_id = 2;
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = 2;
    call(c, &k, CLIENT_TARGET_LEADER, true, PATIENCE);
    run_until(&k.done);
    assert_int_equal(k.node, 2);
    /* A link lost on the way: asked again. */
    nodes[2].mode = MODE_SILENT;
    call(c, &k, 3, false, PATIENCE);
    for (int i = 0; i < 5; i++) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    nodes[2].mode = MODE_FOLLOWER;
    for (size_t i = 0; i < LINKS; i++) {
        if (nodes[2].links[i] != NULL) {
            link_close(nodes[2].links[i]);
        }
    }
    run_until(&k.done);
    assert_int_equal(k.outcome, CLIENT_OK);
    assert_int_equal(k.node, 3);
    call(c, &k, 99, false, PATIENCE); /* no such node */
    client_call_tick(c, k.call.deadline.due);
    assert_int_equal(k.outcome, CLIENT_NO_LEADER);
    nodes[2].mode = MODE_SILENT;
    call(c, &k, 3, false, PATIENCE);
    while (k.call.node == NULL) { /* not sent yet */
        uv_run(&loop, UV_RUN_ONCE);
    }
    client_call_tick(c, k.call.deadline.due);
    assert_int_equal(k.outcome, CLIENT_UNKNOWN);
    call(c, &k, 3, false, PATIENCE);
    client_call_cancel(c, &k.call);
    assert_false(k.done);
    stop(c);
}

/* ---- reads that may go to any node ---- */

/* Which node answers; 0: none did within timeout_ms. */
static uint64_t read_any(struct client *c, uint64_t target, uint64_t timeout_ms)
{
    struct call k;
    call(c, &k, target, false, timeout_ms);
    run_until(&k.done);
    return k.outcome == CLIENT_OK ? k.node : 0;
}

static void run_for(uint64_t ms)
{
    for (uint64_t end = uv_now(&loop) + ms; uv_now(&loop) < end;) {
        uv_run(&loop, UV_RUN_ONCE);
    }
}

/* All nodes are heard, so that one of the followers is chosen. Returns it. */
static struct node *find_reader(struct client *c)
{
    bool all = false;
    while (!all) {
        uv_run(&loop, UV_RUN_ONCE);
        all = true;
        for (size_t i = 0; i < NODES; i++) {
            all = all && c->nodes[i].heard_ms > 0;
        }
    }
    uint64_t id = read_any(c, CLIENT_TARGET_ANY, PATIENCE);
    assert_true(id == 2 || id == 3);
    return &nodes[id - 1];
}

static struct node *other_follower(const struct node *n)
{
    return &nodes[n->id == 2 ? 2 : 1];
}

/* All go to one follower. Frozen, it is left at once, and the leader is read when there is no other. */
static void test_one_reader(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c), *other = other_follower(reader);
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    }
    reader->mode = MODE_SILENT;
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    }
    assert_non_null(reader->links[0]); /* nobody waited until the link was given up */
    assert_true(reader->reads <= 4 * NODES + 2);
    other->mode = MODE_SILENT;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), 1);
    reader->mode = MODE_FOLLOWER;
    run_for(2 * CLIENT_POLL_MS);
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), 1); /* it stays for a while */
    c->reader_ms -= CLIENT_RELIEVE_MS;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    stop(c);
}

/* A node that is cut off from the others, and not from the client, would answer from an old state. */
static void test_reads_do_not_go_back(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c), *other = other_follower(reader);
    assert_int_equal(reader->min_index, 0); /* nothing was shown */
    reader->stands = true;
    reader->applied = uv_now(&loop);
    uint64_t shown = uv_now(&loop) + 1;
    client_show_index(c, shown);
    client_show_index(c, 1);
    assert_int_equal(client_shown_index(c), shown);
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    assert_int_equal(other->min_index, shown);
    uint64_t asked = reader->reads;
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    }
    assert_int_equal(reader->reads, asked); /* no other read had to wait for it */

    /* Only the node that is behind is left: it answers those who do not mind. */
    other->mode = nodes[0].mode = MODE_SILENT;
    run_for(CLIENT_POLL_MS + 2 * CLIENT_SUSPECT_MS);
    asked = reader->reads;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, 4 * CLIENT_LATE_MS), 0);
    assert_true(reader->reads <= asked + 1); /* it has it, and is not asked again and again */
    assert_int_equal(read_any(c, CLIENT_TARGET_OLDER, PATIENCE), reader->id);
    assert_int_equal(reader->min_index, 0);
    reader->stands = false; /* it catches up */
    reader->applied = 0;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    stop(c);
}

/* Nobody has told this client of anything new, but other clients may have been. */
static void test_follower_that_is_far_behind(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c);
    reader->stands = true;
    reader->applied = uv_now(&loop);
    while (read_any(c, CLIENT_TARGET_ANY, PATIENCE) == reader->id) {
        assert_true(uv_now(&loop) < reader->applied + PATIENCE);
        run_for(CLIENT_TICK_MS);
    }
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other_follower(reader)->id);
    stop(c);
}

static void test_time_does_not_go_back(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    (void)find_reader(c);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms = 1000000;
        c->nodes[i].heard_ms = uv_now(&loop);
    }
    int64_t now_ms = client_time_ms(c);
    assert_true(now_ms >= 1000000);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms -= 7;
    }
    assert_int_equal(client_time_ms(c), now_ms);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms -= 2 * CLIENT_TIME_BACK_MS; /* it was a wrong clock */
    }
    assert_true(client_time_ms(c) < now_ms - CLIENT_TIME_BACK_MS);
    stop(c);
}

/* The leader is known under two addresses, and slow: nothing that is on its way there is given up because the
 * client heard of it by the other link last. */
static void test_leader_with_two_addresses(void **state)
{
    (void)state;
    second_address = true;
    struct client *c = start(0, 0);
    second_address = false;
    struct request r;
    struct call k;
    assert_int_equal(submit_wait(c, &r, 1, false, PATIENCE), CLIENT_OK);
    while (c->nodes[0].heard_ms == 0 || c->nodes[1].heard_ms == 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(c->nodes[0].id, c->nodes[1].id);
    nodes[0].mode = nodes[1].mode = MODE_SILENT;
    encode(&r, 2, false);
    assert_int_equal(submit(c, &r, PATIENCE), CLIENT_OK);
    call(c, &k, CLIENT_TARGET_LEADER, true, PATIENCE);
    while (r.submit.frame == NULL || k.call.node == NULL) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    uint64_t late_ms = uv_now(&loop) + CLIENT_SUSPECT_MS;
    for (size_t i = 0; i < 2; i++) {
        c->nodes[0].heard_ms = c->nodes[1].heard_ms = late_ms;
        client_set_leader(c, &c->nodes[i]);
        client_submit_tick(c, late_ms);
        client_call_tick(c, late_ms);
        assert_false(r.done);
        assert_non_null(k.call.node);
    }
    stop(c);
}

static void test_bad_endpoint(void **state)
{
    (void)state;
    const char *bad[] = {
        "nowhere", "ho st:1", "1.2.3:1", "1.2.3.4:", "1.2.3.4:0", "1.2.3.4:65536", "[::1:7"};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        struct client_config config = {.endpoints = &bad[i], .endpoints_count = 1};
        struct client_sync *s;
        assert_int_equal(client_sync_open(&config, &s), -1);
    }
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    assert_int_equal(address_parse("[::1]:70", host, &port), 0);
    assert_string_equal(host, "::1");
    assert_int_equal(port, 70);
    assert_int_equal(address_parse("localhost:0", host, &port), 0);
    assert_string_equal(host, "127.0.0.1");
    assert_int_equal(address_parse("node-1.shop.svc.cluster.local:7101", host, &port), 0);
    assert_string_equal(host, "node-1.shop.svc.cluster.local");
    assert_false(address_is_numeric(host));
    static const char *const mistyped[] = {"10.0.0.256:1", "10.0.1:1",  "a..b:1", "-a:1",
                                           "a/b:1",        ":7101",     "*:7101", "[a]:1",
                                           "host",         "host:http", "host:"};
    for (size_t i = 0; i < ARRAY_COUNT(mistyped); i++) {
        assert_int_equal(address_parse(mistyped[i], host, &port), -1);
    }
    char why[256];
    assert_int_equal(address_resolve(":8080", host, &port, why, sizeof why), 0);
    assert_string_equal(host, address_any());
    assert_int_equal(port, 8080);
    assert_int_equal(address_resolve("127.0.0.1:0", host, &port, why, sizeof why), 0);
    assert_int_equal(address_resolve("no.such.name.invalid:1", host, &port, why, sizeof why), -1);
    assert_non_null(strstr(why, "no.such.name.invalid"));
}

/* A node that hangs up at once is called less and less often, and why it cannot be reached is known. */
static void test_backoff(void **state)
{
    (void)state;
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), calls = 0, fd;
    assert_int_equal(bind(listener, (const struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &size), 0);
    assert_int_equal(listen(listener, 64), 0);
    char address[32];
    const char *endpoint = address;
    snprintf(address, sizeof address, "127.0.0.1:%u", ntohs(at.sin_port));
    uv_loop_t alone;
    assert_int_equal(uv_loop_init(&alone), 0);
    struct client_config config = {
        .loop = &alone, .endpoints = &endpoint, .endpoints_count = 1, .silent = true};
    struct client *c;
    assert_int_equal(client_create(&config, &c), 0);
    uint64_t begun_ms = uv_now(&alone);
    while (uv_now(&alone) < begun_ms + 2000) {
        uv_run(&alone, UV_RUN_ONCE);
        while ((fd = accept(listener, NULL, NULL)) >= 0) {
            calls++;
            close(fd);
        }
    }
    assert_in_range(calls, 1, 12); /* 15, 30, 60, 120, 240, 480, 500, … ms */
    struct client_info info;
    client_get_info(c, &info);
    assert_true(info.nodes[0].trouble[0] != '\0');
    client_destroy(c, NULL, NULL);
    uv_run(&alone, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&alone), 0);
    close(listener);
}

static int accept_for(int listener, uint64_t ms)
{
    int calls = 0, fd;
    uv_update_time(&loop);
    for (uint64_t end = uv_now(&loop) + ms; uv_now(&loop) < end;) {
        uv_run(&loop, UV_RUN_ONCE);
        while ((fd = accept(listener, NULL, NULL)) >= 0) {
            calls++;
            close(fd);
        }
    }
    return calls;
}

/* The address of a removed member is not called for ever; while nobody names members, it is. */
static void test_removed_members_are_forgotten(void **state)
{
    (void)state;
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(listener, (const struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &size), 0);
    assert_int_equal(listen(listener, 64), 0);
    snprintf(member, sizeof member, "127.0.0.1:%u", ntohs(at.sin_port));
    struct client *c = start(0, 0);
    assert_true(accept_for(listener, 2000) > 0);
    member[0] = '\0';
    assert_true(accept_for(listener, CLIENT_FORGET_MS + 2000) > 0);
    assert_true(accept_for(listener, 2000) > 0);
    snprintf(member, sizeof member, "127.0.0.1:%u", nodes[0].port);
    accept_for(listener, 2000);
    assert_int_equal(accept_for(listener, 2000), 0);
    member[0] = '\0';
    stop(c);
    close(listener);
}

/* The node at this address is one of another cluster, which is in its first term. */
static void replace(struct node *n, enum mode mode)
{
    if (n->server != NULL) {
        node_stop(n);
    }
    n->mode = mode;
    n->term = 1;
    node_start(n, n->port);
}

/* A cluster that was restored from a backup has a new id, and often the old addresses. A copy of it that
 * somebody looks at, while the old one is there or may come back, gets no orders. */
static void test_cluster_is_replaced(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct client_info info;
    struct request r;
    nodes[0].term = nodes[1].term = nodes[2].term = 7;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);

    cluster = 8;
    nodes[2].leader_id = 3;
    replace(&nodes[2], MODE_LEADER);
    assert_int_equal(submit_wait(c, &r, 2, true, PATIENCE), CLIENT_OK);
    node_stop(&nodes[0]);
    node_stop(&nodes[1]);
    assert_int_equal(submit_wait(c, &r, 3, true, 1500), CLIENT_NO_LEADER);
    client_get_info(c, &info);
    assert_int_equal(info.cluster_id[0], 9);
    assert_non_null(strstr(info.nodes[2].trouble, "cluster 08000000-0000-"));
    assert_non_null(strstr(info.nodes[2].trouble, "once most nodes belong to it"));
    assert_int_equal(nodes[2].commands, 0);

    nodes[1].leader_id = 3;
    replace(&nodes[1], MODE_FOLLOWER);
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_OK);
    assert_int_equal(nodes[2].commands, 1);
    client_get_info(c, &info);
    assert_int_equal(info.cluster_id[0], 8);
    assert_int_equal(info.term, 1);
    cluster = 9;
    stop(c);
}

static void test_sync_without_cluster(void **state)
{
    (void)state;
    const char *endpoint = "127.0.0.1:1";
    struct client_config config = {.endpoints = &endpoint, .endpoints_count = 1};
    struct client_sync *s;
    assert_int_equal(client_sync_open(&config, &s), 0);
    struct command c = {
        .kind = COMMAND_STOCK_ADJUST, .scope = STR_LITERAL("k:a"), .key = STR_LITERAL("1")};
    struct reply reply;
    assert_int_equal(client_sync_submit(s, &c, 100, &reply),
                     CLIENT_MALFORMED); /* no SKU, delta 0 */
    c.stock_adjust.sku = STR_LITERAL("A");
    c.stock_adjust.delta = 5;
    assert_int_equal(client_sync_submit(s, &c, 100, &reply), CLIENT_NO_LEADER);
    Holdfast__Request m = HOLDFAST__REQUEST__INIT;
    Holdfast__Response *response;
    assert_int_equal(client_sync_call(s, &m, CLIENT_TARGET_ANY, 50, &response), CLIENT_NO_LEADER);
    client_sync_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_joined),
        cmocka_unit_test(test_follows_hint_and_poll),
        cmocka_unit_test(test_leader_dies),
        cmocka_unit_test(test_frozen_leader),
        cmocka_unit_test(test_leader_that_only_others_hear),
        cmocka_unit_test(test_outcomes_at_deadline),
        cmocka_unit_test(test_revoked),
        cmocka_unit_test(test_link_lost_and_nobody_leads),
        cmocka_unit_test(test_queue_bounded),
        cmocka_unit_test(test_destroy_answers_everything),
        cmocka_unit_test(test_calls),
        cmocka_unit_test(test_one_reader),
        cmocka_unit_test(test_reads_do_not_go_back),
        cmocka_unit_test(test_follower_that_is_far_behind),
        cmocka_unit_test(test_time_does_not_go_back),
        cmocka_unit_test(test_leader_with_two_addresses),
        cmocka_unit_test(test_bad_endpoint),
        cmocka_unit_test(test_backoff),
        cmocka_unit_test(test_removed_members_are_forgotten),
        cmocka_unit_test(test_cluster_is_replaced),
        cmocka_unit_test(test_sync_without_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
