/* What a link makes of time: the idle limit, and the deadline of a handshake. The sockets are
 * played and the clock is an argument (tests/fuzz/memory_uv.h), so no machine is too slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "net/link/link.h"
#include "net/link/link_handshake.h"
#include "tests/fuzz/memory_uv.h"

#define IDLE_MS 200u
#define STEP_MS 10u /* how exactly the moment of a close is told */

struct end { /* of a link that was accepted: what it was told */
    struct link *link;
    uv_tcp_t *tcp;
    unsigned opened;
    uint64_t closed_ms; /* 0: open */
    char reason[160];
};

static uv_loop_t loop; /* a name only */
static struct link_server *server;
static struct end ends[8];
static unsigned ends_count;
static const struct link_identity ours = {.keys.shared = "the key of this cluster",
                                          .cluster_id = "cluster",
                                          .service = LINK_SERVICE_RAFT,
                                          .id = 1};
static struct link_identity peer;

static void opened(struct link *l, void *ctx)
{
    (void)l;
    ((struct end *)ctx)->opened++;
}

static void frame(struct link *l, void *ctx, const void *data, size_t size)
{
    (void)l, (void)ctx, (void)data, (void)size;
    fail_msg("nobody sends a frame here");
}

static void closed(struct link *l, void *ctx, const char *reason)
{
    struct end *e = ctx;
    assert_ptr_equal(l, e->link);
    e->closed_ms = memory_uv_now_ms;
    e->link = NULL;
    snprintf(e->reason, sizeof e->reason, "%s", reason);
}

static void *accepted(void *ctx, struct link *l)
{
    (void)ctx;
    CHECK(ends_count < ARRAY_COUNT(ends));
    ends[ends_count].link = l;
    return &ends[ends_count++];
}

/* Whatever can be done without time passing; a write that the peer takes slowly goes one step. */
static void turns(void)
{
    for (unsigned i = 0; i < 10; i++) {
        (void)memory_uv_turn();
    }
}

static void pass(uint64_t ms)
{
    for (uint64_t end_ms = memory_uv_now_ms + ms; memory_uv_now_ms < end_ms;) {
        memory_uv_now_ms += STEP_MS;
        (void)memory_uv_turn();
    }
}

static int setup(void **state)
{
    (void)state;
    static const struct link_callbacks callbacks = {opened, frame, closed};
    static const struct link_options options = {1u << 20, 8u << 20, IDLE_MS};
    memory_uv_reset();
    memset(ends, 0, sizeof ends);
    ends_count = 0;
    peer = ours;
    peer.id = 2;
    return link_listen(&loop, "127.0.0.1", 1, 8, &ours, &options, &callbacks, accepted, NULL,
                       &server);
}

static void server_done(void *ctx)
{
    *(bool *)ctx = true;
}

static int teardown(void **state)
{
    (void)state;
    bool done = false;
    memory_uv_limit_drain(SIZE_MAX);
    link_server_close(server, server_done, &done);
    turns();
    return done && memory_uv_handles() == 0 ? 0 : -1;
}

/* A connection of which nothing has come yet. */
static struct end *connect_peer(void)
{
    struct end *e = &ends[ends_count];
    size_t streams = 0;
    while (memory_uv_tcp(streams) != NULL) {
        streams++;
    }
    memory_uv_connect(memory_uv_tcp(0)); /* the listener was first */
    turns();
    e->tcp = memory_uv_tcp(streams);
    assert_non_null(e->tcp);
    return e;
}

static void give(struct end *e, const void *data, size_t size)
{
    memory_uv_give(e->tcp, data, size);
    turns();
}

static struct end *open_peer(void)
{
    struct end *e = connect_peer();
    struct link_handshake h;
    uint8_t nonce[LINK_NONCE_SIZE] = {1}, proof[LINK_MAC_SIZE];
    link_handshake_begin(&h, &peer, nonce);
    give(e, h.client_hello, LINK_HELLO_SIZE);
    const struct text *reply = memory_uv_written(e->tcp);
    assert_int_equal(reply->len, LINK_SERVER_REPLY_SIZE);
    assert_int_equal(link_handshake_prove(&h, &peer, (const uint8_t *)reply->data, proof),
                     LINK_HANDSHAKE_OK);
    give(e, proof, sizeof proof);
    assert_int_equal(e->opened, 1);
    return e;
}

static void test_half_open_peer(void **state)
{
    (void)state;
    struct end *e = open_peer(); /* and then silence, with the socket open */
    pass(IDLE_MS);
    assert_int_equal(e->closed_ms, 0);
    pass(IDLE_MS);
    assert_int_not_equal(e->closed_ms, 0);
    assert_string_equal(e->reason, "nothing received for 200 ms");
}

/* A peer that says nothing because it is busy taking what we send is alive; one that stops is not.
 */
static void test_slow_reader_is_alive(void **state)
{
    (void)state;
    static const uint8_t body[1u << 19];
    struct end *e = open_peer();
    memory_uv_limit_writes(0);
    memory_uv_limit_drain(1000);
    while (link_send(e->link, body, sizeof body, NULL, 0) == 0) {
    }
    size_t queued = link_output_queued(e->link);
    pass(10 * IDLE_MS);
    assert_int_equal(e->closed_ms, 0);
    assert_in_range(link_output_queued(e->link), 1, queued - 1);
    memory_uv_limit_drain(0);
    pass(2 * IDLE_MS);
    assert_int_not_equal(e->closed_ms, 0);
    assert_string_equal(e->reason, "nothing received for 200 ms");
}

/* A process that stood still sees its timers first and the input that waited for it afterwards. */
static void test_pause_is_not_the_peers_fault(void **state)
{
    (void)state;
    static const uint8_t empty[8]; /* a frame without payload would be one: an unfinished head */
    struct end *e = open_peer();
    for (unsigned i = 0; i < 7; i++) {
        memory_uv_now_ms += 100 * IDLE_MS;
        memory_uv_give(e->tcp, empty + i, 1);
        turns();
        assert_int_equal(e->closed_ms, 0);
    }
}

/* Nor is it during the handshake. */
static void test_pause_within_a_handshake(void **state)
{
    (void)state;
    struct end *e = connect_peer();
    struct link_handshake h;
    uint8_t nonce[LINK_NONCE_SIZE] = {1}, proof[LINK_MAC_SIZE];
    link_handshake_begin(&h, &peer, nonce);
    memory_uv_now_ms += 5ULL * LINK_HANDSHAKE_TIMEOUT_MS;
    give(e, h.client_hello, LINK_HELLO_SIZE);
    const struct text *reply = memory_uv_written(e->tcp);
    assert_int_equal(reply->len, LINK_SERVER_REPLY_SIZE);
    assert_int_equal(link_handshake_prove(&h, &peer, (const uint8_t *)reply->data, proof),
                     LINK_HANDSHAKE_OK);
    memory_uv_now_ms += 5ULL * LINK_HANDSHAKE_TIMEOUT_MS;
    give(e, proof, sizeof proof);
    assert_int_equal(e->opened, 1);
}

/* Who does not belong here learns nothing, not even how soon it was found out. */
static void test_strangers_get_silence_until_the_deadline(void **state)
{
    (void)state;
    struct link_handshake h;
    uint8_t nonce[LINK_NONCE_SIZE] = {1}, reply[LINK_SERVER_REPLY_SIZE];
    static const char request[] = "GET /v1/sales HTTP/1.1\r\nHost: example.org\r\n"
                                  "User-Agent: a curious stranger\r\n\r\n";
    uint64_t began_ms = memory_uv_now_ms;
    struct end *silent = connect_peer();
    struct end *garbage = connect_peer();
    assert_true(sizeof request > LINK_HELLO_SIZE);
    give(garbage, request, sizeof request - 1);
    struct end *version = connect_peer();
    link_handshake_begin(&h, &peer, nonce);
    store_u16(h.client_hello + 4, LINK_VERSION_TLS + 1);
    store_u16(h.client_hello + 6, LINK_VERSION_TLS + 3);
    give(version, h.client_hello, LINK_HELLO_SIZE);
    struct end *proof = connect_peer();
    link_handshake_begin(&h, &peer, nonce);
    give(proof, h.client_hello, LINK_HELLO_SIZE);
    assert_int_equal(memory_uv_written(proof->tcp)->len, sizeof reply);
    memcpy(reply, memory_uv_written(proof->tcp)->data, sizeof reply);
    give(proof, reply + LINK_HELLO_SIZE, LINK_MAC_SIZE); /* the server's own MAC, reflected */
    struct end *loris = connect_peer();

    assert_int_equal(memory_uv_now_ms, began_ms);
    for (size_t i = 0; memory_uv_now_ms < began_ms + LINK_HANDSHAKE_TIMEOUT_MS - STEP_MS; i++) {
        if (i % 10 == 0 && i / 10 < LINK_HELLO_SIZE) { /* far too slow, but never idle */
            memory_uv_give(loris->tcp, h.client_hello + i / 10, 1);
        }
        pass(STEP_MS);
    }
    assert_int_equal(memory_uv_written(silent->tcp)->len, 0);
    assert_int_equal(memory_uv_written(garbage->tcp)->len, 0);
    assert_int_equal(memory_uv_written(loris->tcp)->len, 0);
    assert_int_equal(memory_uv_written(proof->tcp)->len, sizeof reply); /* and no answer to it */
    /* A client of another version is told which there are here, and no more. */
    assert_int_equal(memory_uv_written(version->tcp)->len, sizeof reply);
    memcpy(reply, memory_uv_written(version->tcp)->data, sizeof reply);
    assert_int_equal(load_u16(reply + 4), LINK_VERSION_PLAIN);
    assert_int_equal(load_u16(reply + 6), LINK_VERSION_PLAIN);
    assert_int_equal(load_u32(reply + 12), 0); /* none chosen */

    char versions[128];
    snprintf(versions, sizeof versions,
             "peer speaks link versions %d to %d, this program %d to %d: upgrade the older one",
             LINK_VERSION_TLS + 1, LINK_VERSION_TLS + 3, LINK_VERSION_PLAIN, LINK_VERSION_PLAIN);
    const char *reasons[] = {"handshake timed out", link_handshake_text(LINK_HANDSHAKE_NOT_LINK),
                             versions, link_handshake_text(LINK_HANDSHAKE_KEY),
                             "handshake timed out"};
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(ends[i].closed_ms, 0);
    }
    pass(STEP_MS);
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(ends[i].closed_ms, began_ms + LINK_HANDSHAKE_TIMEOUT_MS);
        assert_string_equal(ends[i].reason, reasons[i]);
        assert_int_equal(ends[i].opened, 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_half_open_peer),
        TEST(test_slow_reader_is_alive),
        TEST(test_pause_is_not_the_peers_fault),
        TEST(test_pause_within_a_handshake),
        TEST(test_strangers_get_silence_until_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
