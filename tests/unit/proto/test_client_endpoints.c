/* The addresses of the client: invalid, duplicate, unreachable, removed, or of another cluster. */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "net/client/client_internal.h"
#include "net/link/address.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "tests/unit/proto/client_fixture.h"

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

/* Failed attempts do not lengthen the backoff while the node has answered recently. */
static void test_backoff_after_an_answer(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    const struct client_node *n = &c->nodes[1];
    while (n->heard_ms == 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    node_stop(&nodes[1]);
    while (n->attempts < 6) {
        uv_run(&loop, UV_RUN_ONCE);
        uint64_t silent_ms = uv_now(&loop) - n->heard_ms;
        assert_true(n->backoff_ms <= CLIENT_TICK_MS || n->backoff_ms <= silent_ms / 8);
    }
    stop(c);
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
        cmocka_unit_test(test_leader_with_two_addresses),
        cmocka_unit_test(test_bad_endpoint),
        cmocka_unit_test(test_backoff),
        cmocka_unit_test(test_backoff_after_an_answer),
        cmocka_unit_test(test_removed_members_are_forgotten),
        cmocka_unit_test(test_cluster_is_replaced),
        cmocka_unit_test(test_sync_without_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
