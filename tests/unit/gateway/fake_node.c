/* fake_node: a cluster of one that keeps nothing: the real state machine behind the real node
 * protocol, without Raft, log or disk. For trying the gateway by hand and for tests that need no
 * cluster:
 *
 *     fake_node ROOT_KEY_FILE [PORT [FOLLOWER_PORT]]      prints "port N" and serves until it is killed
 *
 * Every Submit frame becomes one batch at the next log index. Of requests with an author it prints who that is. A sale with
 * the title "later sale" or "later offer" has a field of a later release there.
 *
 * With FOLLOWER_PORT there is a second node, a follower. SIGUSR1 cuts it off from the first one, and the next SIGUSR1
 * lets it catch up; SIGUSR2 makes the first one silent, and the next SIGUSR2 lets it speak again. */
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "net/link/link.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "proto/node/arena.h"
#include "proto/node/submit_frame.h"
#include "proto/record/audit.h"
#include "proto/recovery/held_back.h"
#include "server/group/reads/views.h"

struct member {
    struct engine *engine;
    uint64_t id, index;
    uint16_t port;
};

struct entry { /* that the follower lacks */
    struct entry *next;
    size_t size;
    uint8_t batch[];
};

static struct {
    struct member leader, follower; /* follower.id 0: there is none */
    struct entry *lacks;            /* the oldest first */
    bool cut_off, silent;
    struct arena arena;
    uint8_t batch[BATCH_SIZE_MAX];
    struct submit_outcome outcomes[BATCH_COMMANDS_MAX];
    uint8_t out[SUBMIT_RESPONSE_HEAD_MAX + BATCH_COMMANDS_MAX * SUBMIT_RESPONSE_OUTCOME_MAX];
    unsigned filled, base;
    uv_timer_t timer;
    uv_signal_t cut, silence;
} node;

static void keep_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    (void)ctx;
    struct submit_outcome *o = &node.outcomes[node.base + position];
    o->status = HOLDFAST__STATUS__STATUS_OK;
    reply_encode(reply, o->reply);
}

static void ignore_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    (void)ctx;
    (void)position;
    (void)reply;
}

static void catch_up(void)
{
    while (node.lacks != NULL && !node.cut_off) {
        struct entry *e = node.lacks;
        struct member *f = &node.follower;
        engine_apply(f->engine, ++f->index, e->batch, e->size, ignore_reply, NULL);
        node.lacks = e->next;
        free(e);
    }
}

static void replicate(size_t size)
{
    struct entry **last = &node.lacks, *e = malloc(sizeof *e + size);
    CHECK(e != NULL);
    *e = (struct entry){.size = size};
    memcpy(e->batch, node.batch, size);
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = e;
    catch_up();
}

static void apply(struct batch_builder *b)
{
    size_t size = batch_end(b, clock_wall_ms());
    engine_apply(node.leader.engine, ++node.leader.index, node.batch, size, keep_reply, NULL);
    if (node.follower.id != 0) {
        replicate(size);
    }
    node.base = node.filled;
}

static void print_author(const struct submit_request *r, const void *command, size_t size)
{
    struct command c;
    if (r->has_author && command_decode(&c, command, size) == 0) {
        struct str about = command_about(&c), reason = command_reason(&c);
        fprintf(stderr, "%.*s at %.*s: %s %.*s %.*s\n", (int)r->author.person.len,
                r->author.person.ptr, (int)r->author.from.len, r->author.from.ptr,
                audit_action_name(c.kind == COMMAND_NOTE ? c.note.action : (uint8_t)c.kind),
                (int)about.len, about.ptr, (int)reason.len, reason.ptr);
    }
}

static void submit(struct link *l, struct submit_request *r)
{
    const void *command;
    size_t size;
    struct batch_builder b;
    node.filled = node.base = 0;
    batch_begin(&b, node.batch, sizeof node.batch);
    while (node.filled < BATCH_COMMANDS_MAX && submit_request_next(r, &command, &size)) {
        print_author(r, command, size);
        if (!batch_add(&b, command, size)) {
            apply(&b);
            batch_begin(&b, node.batch, sizeof node.batch);
            CHECK(batch_add(&b, command, size));
        }
        node.filled++;
    }
    apply(&b);
    size_t n =
        submit_response_write(node.out, r->id, node.leader.index,
                              engine_time_ms(node.leader.engine), 0, node.outcomes, node.filled);
    link_send(l, node.out, n, NULL, 0);
}

/* With FAKE_NODE_RESTORED, the cluster was restored and does not know its withheld units. The value "postgres" gives it one. */
static void pretend_restore(Holdfast__NodeStatusResult *status)
{
    const char *restored = getenv("FAKE_NODE_RESTORED");
    if (restored != NULL) {
        status->term = HELD_BACK_TERM_MIN;
        status->last_index = HELD_BACK_INDEX_MIN;
        status->persister_configured = strcmp(restored, "postgres") == 0;
    }
}

static void answer_status(const struct member *m, Holdfast__Response *response)
{
    static Holdfast__NodeStatusResult status;
    static Holdfast__Member named[2], *members[2] = {&named[0], &named[1]};
    static char addresses[2][32];
    const struct member *all[] = {&node.leader, &node.follower};
    holdfast__node_status_result__init(&status);
    status.members = members;
    for (size_t i = 0; i < 2 && all[i]->id != 0; i++) {
        snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", all[i]->port);
        holdfast__member__init(&named[i]);
        named[i].id = all[i]->id;
        named[i].node_address = addresses[i];
        named[i].role = 2;
        status.n_members++;
    }
    status.id = m->id;
    status.leader_id = status.term = 1;
    status.role = m == &node.leader ? 2 : 0;
    status.ready = true;
    status.applied_index = m->index;
    status.format = (uint32_t)engine_format(m->engine);
    pretend_restore(&status);
    response->body_case = HOLDFAST__RESPONSE__BODY_NODE_STATUS;
    response->node_status = &status;
    response->index = m->index;
}

static void add_later_field(Holdfast__Sale *s)
{
    static uint8_t value = 1;
    static ProtobufCMessageUnknownField field = {9999, PROTOBUF_C_WIRE_TYPE_VARINT, 1, &value};
    ProtobufCMessage *m = strcmp(s->title, "later sale") == 0    ? &s->base
                          : strcmp(s->title, "later offer") == 0 ? &s->offers[0]->base
                                                                 : NULL;
    if (m != NULL) {
        m->n_unknown_fields = 1;
        m->unknown_fields = &field;
    }
}

static void answer(struct link *l, const struct member *m, const Holdfast__Request *request)
{
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    response.id = request->id;
    response.leader_id = 1;
    bool lacks = request->consistency != HOLDFAST__CONSISTENCY__CONSISTENCY_LOCAL &&
                 request->min_index > m->index;
    if (request->author != NULL) {
        fprintf(stderr, "%s at %s: request %d\n", request->author->person, request->author->from,
                (int)request->body_case);
    }
    if (request->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS) {
        answer_status(m, &response);
    } else if (lacks && m == &node.follower) {
        return; /* it waits, for longer than anybody asks here */
    } else if (lacks) {
        response.status = HOLDFAST__STATUS__STATUS_TIMEOUT;
    } else if (!views_answer(m->engine, request, &response, &node.arena)) {
        response.status = HOLDFAST__STATUS__STATUS_UNSUPPORTED;
    }
    if (request->body_case == HOLDFAST__REQUEST__BODY_GET_SALE &&
        response.status == HOLDFAST__STATUS__STATUS_OK) {
        add_later_field(response.sales->items[0]);
    }
    size_t size = holdfast__response__get_packed_size(&response);
    uint8_t *packed = arena_alloc(&node.arena, size);
    holdfast__response__pack(&response, packed);
    link_send(l, packed, size, NULL, 0);
}

static void frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    struct submit_request r;
    const struct member *m = ctx;
    CHECK(submit_request_open(&r, data, size) == 0);
    if (m == &node.leader && node.silent) {
        return;
    }
    if (r.is_submit) {
        CHECK(m == &node.leader); /* who asks knows who leads */
        submit(l, &r);
        return;
    }
    Holdfast__Request *request = holdfast__request__unpack(&node.arena.allocator, size, data);
    CHECK(request != NULL);
    answer(l, m, request);
    arena_reset(&node.arena);
}

static void open_cb(struct link *l, void *ctx)
{
    (void)l;
    (void)ctx;
}

static void closed_cb(struct link *l, void *ctx, const char *reason)
{
    (void)l;
    (void)ctx;
    (void)reason;
}

static void *accept_cb(void *ctx, struct link *l)
{
    (void)l;
    return ctx;
}

/* What is due ends also when nobody asks for anything. */
static void timer_cb(uv_timer_t *timer)
{
    (void)timer;
    struct batch_builder b;
    if (engine_next_due_ms(node.leader.engine) <= clock_wall_ms()) {
        node.filled = node.base = 0;
        batch_begin(&b, node.batch, sizeof node.batch);
        apply(&b);
    }
}

static void signal_cb(uv_signal_t *handle, int number)
{
    (void)handle;
    if (number == SIGUSR1) {
        node.cut_off = !node.cut_off;
        catch_up();
    } else {
        node.silent = !node.silent;
    }
    fprintf(stderr, "follower cut off: %d, leader silent: %d\n", node.cut_off, node.silent);
}

static void init_engine(void)
{
    uint8_t bytes[COMMAND_SIZE_MAX];
    struct batch_builder b;
    struct command c = {
        .kind = COMMAND_INIT, .scope = STR_LITERAL("sys"), .key = STR_LITERAL("init")};
    c.init.shards = 64;
    c.init.limits = (struct command_limits){.skus_max = 1000,
                                            .sales_max = 1000,
                                            .users_max = 1 << 20,
                                            .eligibilities_max = 1 << 20,
                                            .orders_max = 1 << 22,
                                            .idempotency_max = 1 << 20,
                                            .leases_max = 1000,
                                            .events_max = 1 << 24,
                                            .expiries_per_batch_max = 1000,
                                            .idempotency_retention_ms = 86400000};
    size_t size = command_encode(&c, bytes, sizeof bytes);
    CHECK(size > 0);
    node.leader.engine = engine_create();
    node.follower.engine = engine_create();
    batch_begin(&b, node.batch, sizeof node.batch);
    CHECK(batch_add(&b, bytes, size));
    c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise.format = FORMAT_NEWEST};
    size = command_encode(&c, bytes, sizeof bytes);
    CHECK(batch_add(&b, bytes, size));
    apply(&b);
}

static void serve(uv_loop_t *loop, struct link_identity *identity, struct member *m,
                  const char *port)
{
    static const struct link_callbacks callbacks = {open_cb, frame_cb, closed_cb};
    struct link_options options = {.frame_size_max = 8 << 20, .output_size_max = 64 << 20};
    struct link_server *server;
    identity->id = m->id;
    if (link_listen(loop, "127.0.0.1", port != NULL ? (uint16_t)atoi(port) : 0, 64, identity,
                    &options, &callbacks, accept_cb, m, &server) != 0) {
        fprintf(stderr, "fake_node: cannot listen\n");
        exit(1);
    }
    m->port = link_server_port(server);
    printf("port %u\n", m->port);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    struct link_identity identity = {.service = LINK_SERVICE_NODE, .cluster_id = {7}};
    uv_loop_t *loop = uv_default_loop();
    if (argc < 2 || sodium_init() < 0 || link_read_root(&identity.keys, argv[1], 1) != 0) {
        fprintf(stderr, "usage: fake_node ROOT_KEY_FILE [PORT [FOLLOWER_PORT]]\n");
        return 2;
    }
    signal(SIGPIPE, SIG_IGN);
    arena_init(&node.arena);
    node.leader.id = 1;
    node.follower.id = argc > 3 ? 2 : 0;
    init_engine();
    serve(loop, &identity, &node.leader, argc > 2 ? argv[2] : NULL);
    if (node.follower.id != 0) {
        serve(loop, &identity, &node.follower, argv[3]);
    }
    uv_timer_init(loop, &node.timer);
    uv_timer_start(&node.timer, timer_cb, 10, 10);
    uv_signal_init(loop, &node.cut);
    uv_signal_start(&node.cut, signal_cb, SIGUSR1);
    uv_signal_init(loop, &node.silence);
    uv_signal_start(&node.silence, signal_cb, SIGUSR2);
    return uv_run(loop, UV_RUN_DEFAULT);
}
