/* The handshake of a link: who lacks the key, or is of another cluster, service or version, stays
 * outside. */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "net/link/link_internal.h"
#include "tests/unit/proto/link_fixture.h"

/* The client is to fail, the server never to open. */
static void expect_refused(struct fixture *f)
{
    fixture_listen(f, 8);
    fixture_connect(f);
    RUN_UNTIL(f, f->client.closed == 1 && f->accepted_count == 1 && f->accepted[0].closed == 1);
    assert_int_equal(f->client.opened, 0);
    assert_int_equal(f->accepted[0].opened, 0);
}

static void test_wrong_key(void **state)
{
    struct fixture *f = *state;
    f->client_identity.keys.shared[31] ^= 1;
    expect_refused(f);
    assert_string_equal(f->client.reason, link_handshake_text(LINK_HANDSHAKE_KEY));
}

/* While a key is changed, some have the old one, some both in either order, some the new one. */
static void test_change_of_key(void **state)
{
    static const struct {
        const char *server, *client; /* first and second key */
        bool meet;
    } cases[] = {{"o", "on", true},  {"on", "o", true},   {"on", "no", true}, {"no", "on", true},
                 {"no", "n", true},  {"n", "no", true},   {"n", "o", false},  {"xn", "n", false},
                 {"n", "xy", false}, {"ox", "xn", false}, {"no", "o", false}};
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct link_identity *sides[] = {&f->server_identity, &f->client_identity};
        const char *keys[] = {cases[i].server, cases[i].client};
        struct link_handshake client, server;
        uint8_t nonce[LINK_NONCE_SIZE] = {1}, reply[LINK_SERVER_REPLY_SIZE], proof[LINK_MAC_SIZE];
        for (size_t k = 0; k < 2; k++) {
            memset(sides[k]->keys.shared, 0, sizeof sides[k]->keys.shared);
            memset(sides[k]->keys.shared, keys[k][0], LINK_KEY_SIZE);
            memset(sides[k]->keys.shared + LINK_KEY_SIZE, keys[k][1], LINK_KEY_SIZE);
        }
        link_handshake_begin(&client, &f->client_identity, nonce);
        assert_int_equal(
            link_handshake_answer(&server, &f->server_identity, nonce, client.client_hello, reply),
            LINK_HANDSHAKE_OK);
        bool meet =
            link_handshake_prove(&client, &f->client_identity, reply, proof) == LINK_HANDSHAKE_OK &&
            link_handshake_verify(&server, &f->server_identity, proof) == LINK_HANDSHAKE_OK;
        if (meet != cases[i].meet) {
            fail_msg("server %s, client %s", cases[i].server, cases[i].client);
        }
    }
}

static void test_wrong_cluster(void **state)
{
    struct fixture *f = *state;
    f->client_identity.cluster_id[0] ^= 1;
    expect_refused(f);
}

static void test_wrong_service(void **state)
{
    struct fixture *f = *state;
    f->client_identity.service = LINK_SERVICE_NODE;
    expect_refused(f);
}

static void test_raft_peer_with_our_id(void **state)
{
    struct fixture *f = *state;
    f->client_identity.id = f->server_identity.id;
    expect_refused(f);
}

static void test_raft_needs_a_cluster(void **state)
{
    struct fixture *f = *state;
    memset(f->client_identity.cluster_id, 0, LINK_CLUSTER_ID_SIZE);
    expect_refused(f);
}

static void test_client_names_the_versions_of_a_newer_server(void **state)
{
    struct fixture *f = *state;
    struct link_handshake client, server;
    char text[128];
    uint8_t nonce[LINK_NONCE_SIZE] = {3}, reply[LINK_SERVER_REPLY_SIZE], proof[LINK_MAC_SIZE];
    link_handshake_begin(&client, &f->client_identity, nonce);
    assert_int_equal(
        link_handshake_answer(&server, &f->server_identity, nonce, client.client_hello, reply),
        LINK_HANDSHAKE_OK);
    store_u16(reply + 4, LINK_VERSION_TLS + 1);
    store_u16(reply + 6, LINK_VERSION_TLS + 2);
    assert_int_equal(link_handshake_prove(&client, &f->client_identity, reply, proof),
                     LINK_HANDSHAKE_VERSION);
    link_handshake_describe(&client, LINK_HANDSHAKE_VERSION, text, sizeof text);
    assert_string_equal(text,
                        "peer speaks link versions 3 to 4, this program 1 to 1: upgrade the older "
                        "one");
}

static void test_client_distrusts_a_server_without_the_key(void **state)
{
    struct fixture *f = *state;
    struct link_handshake client, server;
    uint8_t nonce[LINK_NONCE_SIZE] = {3}, reply[LINK_SERVER_REPLY_SIZE], proof[LINK_MAC_SIZE];
    link_handshake_begin(&client, &f->client_identity, nonce);
    assert_int_equal(
        link_handshake_answer(&server, &f->server_identity, nonce, client.client_hello, reply),
        LINK_HANDSHAKE_OK);
    /* Every single bit of the reply matters. */
    for (size_t bit = 0; bit < sizeof reply * 8; bit++) {
        reply[bit / 8] ^= (uint8_t)(1u << (bit % 8));
        assert_int_not_equal(link_handshake_prove(&client, &f->client_identity, reply, proof),
                             LINK_HANDSHAKE_OK);
        reply[bit / 8] ^= (uint8_t)(1u << (bit % 8));
    }
    assert_int_equal(link_handshake_prove(&client, &f->client_identity, reply, proof),
                     LINK_HANDSHAKE_OK);
    for (size_t bit = 0; bit < sizeof proof * 8; bit++) {
        proof[bit / 8] ^= (uint8_t)(1u << (bit % 8));
        assert_int_equal(link_handshake_verify(&server, &f->server_identity, proof),
                         LINK_HANDSHAKE_KEY);
        proof[bit / 8] ^= (uint8_t)(1u << (bit % 8));
    }
    assert_int_equal(link_handshake_verify(&server, &f->server_identity, proof), LINK_HANDSHAKE_OK);
    /* A proof recorded earlier is worth nothing against another nonce. */
    nonce[0]++;
    assert_int_equal(
        link_handshake_answer(&server, &f->server_identity, nonce, client.client_hello, reply),
        LINK_HANDSHAKE_OK);
    assert_int_equal(link_handshake_verify(&server, &f->server_identity, proof),
                     LINK_HANDSHAKE_KEY);
}

/* The network may cut the bytes anywhere, and join the proof with the first frames. */
static void test_handshake_in_pieces(void **state)
{
    struct fixture *f = *state;
    fixture_listen(f, 8);
    int fd = raw_connect(f);
    struct link_handshake h;
    uint8_t nonce[LINK_NONCE_SIZE] = {9};
    uint8_t reply[LINK_SERVER_REPLY_SIZE], bytes[LINK_MAC_SIZE + 64];
    link_handshake_begin(&h, &f->client_identity, nonce);
    for (size_t i = 0; i < LINK_HELLO_SIZE; i++) {
        raw_write(fd, h.client_hello + i, 1);
        uv_run(&f->loop, UV_RUN_NOWAIT);
    }
    assert_true(raw_read(f, fd, reply, sizeof reply));
    assert_int_equal(link_handshake_prove(&h, &f->client_identity, reply, bytes),
                     LINK_HANDSHAKE_OK);
    size_t n = LINK_MAC_SIZE;
    n += raw_frame(bytes + n, "first", 5, crc32c(0, "first", 5));
    n += raw_frame(bytes + n, "second", 6, crc32c(0, "second", 6));
    raw_write(fd, bytes, n - 9); /* the second one is not whole yet */
    RUN_UNTIL(f, f->accepted_count == 1 && f->accepted[0].frames == 1);
    for (size_t i = n - 9; i < n; i++) {
        assert_int_equal(f->accepted[0].frames, 1);
        raw_write(fd, bytes + i, 1);
        uv_run(&f->loop, UV_RUN_NOWAIT);
    }
    RUN_UNTIL(f, f->accepted[0].frames == 2);
    assert_memory_equal(f->accepted[0].last, "second", 6);
    close(fd);
}

/* From 127.0.0.host. */
static int connect_from(const struct fixture *f, unsigned host)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7F000000 + host)};
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(f->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&own, sizeof own), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

/* The oldest handshake of the busiest address makes room, and an open link never does. */
static void test_silent_callers_keep_nobody_out(void **state)
{
    struct fixture *f = *state;
    fixture_listen(f, 4);
    int open = raw_handshake(f);
    int silent[] = {connect_from(f, 2), connect_from(f, 3), connect_from(f, 3)};
    RUN_UNTIL(f, f->accepted_count == 4);
    int member = raw_handshake(f);
    RUN_UNTIL(f, f->accepted[2].closed == 1);
    assert_string_equal(f->accepted[2].reason,
                        "closed during the handshake to make room for another connection");
    assert_int_equal(f->accepted[0].closed, 0);
    for (size_t i = 0; i < ARRAY_COUNT(silent); i++) {
        close(silent[i]);
    }
    close(open);
    close(member);
}

static unsigned admitted;

static void *count_accepted(void *ctx, struct link *l)
{
    static struct end all;
    (void)ctx;
    (void)l;
    admitted++;
    return &all;
}

/* All wait in the backlog, so the listener sees them in one turn, before any deadline. */
static void test_handshakes_are_limited(void **state)
{
    struct fixture *f = *state;
    int fds[LINK_HANDSHAKES_MAX + 1];
    uint8_t byte;
    assert_int_equal(link_listen(&f->loop, "127.0.0.1", 0, 4096, &f->server_identity, &f->options,
                                 &callbacks, count_accepted, NULL, &f->server),
                     0);
    f->port = link_server_port(f->server);
    for (size_t i = 0; i < ARRAY_COUNT(fds); i++) {
        fds[i] = connect_from(f, 2);
    }
    assert_false(raw_read(f, fds[LINK_HANDSHAKES_MAX], &byte, 1));
    assert_int_equal(admitted, LINK_HANDSHAKES_MAX);
    for (size_t i = 0; i < ARRAY_COUNT(fds); i++) {
        close(fds[i]);
    }
}

/* Each new entry of the table is one line of the log. */
static void test_many_strangers_do_not_flood_the_log(void **state)
{
    struct fixture *f = *state;
    const uint8_t nonsense[LINK_HELLO_SIZE] = {0};
    int fds[LINK_STRANGERS_MAX + 4];
    fixture_listen(f, 16);
    for (unsigned i = 0; i < ARRAY_COUNT(fds); i++) {
        fds[i] = connect_from(f, 2 + i);
        raw_write(fds[i], nonsense, sizeof nonsense);
    }
    for (unsigned i = 0; i < ARRAY_COUNT(fds); i++) {
        RUN_UNTIL(f, f->accepted[i].closed == 1);
        close(fds[i]);
    }
    assert_int_equal(f->server->strangers_next, LINK_STRANGERS_MAX);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_wrong_key),
        TEST(test_change_of_key),
        TEST(test_wrong_cluster),
        TEST(test_wrong_service),
        TEST(test_raft_peer_with_our_id),
        TEST(test_raft_needs_a_cluster),
        TEST(test_client_names_the_versions_of_a_newer_server),
        TEST(test_client_distrusts_a_server_without_the_key),
        TEST(test_handshake_in_pieces),
        TEST(test_silent_callers_keep_nobody_out),
        TEST(test_handshakes_are_limited),
        TEST(test_many_strangers_do_not_flood_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
