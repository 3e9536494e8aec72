/* Encrypted links: who gets one, how two ends that know both kinds find it, and who is refused. */
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "net/link/link_internal.h"
#include "tests/unit/proto/link_fixture.h"

static const struct credential_roots root_a = {{1, 2, 3}}, root_b = {{4, 5, 6}};

static void forget_plain_key(struct link_identity *i)
{
    memset(i->keys.shared, 0, sizeof i->keys.shared);
}

/* A server with root keys, and a client with a credential of the first one. */
static void use_credential(struct fixture *f, const char *name)
{
    f->server_identity.keys.roots = root_a;
    credential_derive(&f->client_identity.keys.credential, &root_a, str_from(name));
}

/* As a gateway or a person connects: to the node service, and without a node id. */
static void use_client_credential(struct fixture *f, const char *name)
{
    use_credential(f, name);
    f->server_identity.service = f->client_identity.service = LINK_SERVICE_NODE;
    f->client_identity.id = 0;
}

static void echo_much(struct fixture *f)
{
    static uint8_t body[300000];
    f->accepted[f->accepted_count - 1].echo = true;
    randombytes_buf(body, sizeof body);
    size_t total = 0;
    for (unsigned i = 0; i < 40; i++) {
        size_t size = i % 7 == 0 ? sizeof body : i * 31;
        assert_int_equal(link_send(f->client.link, body, size, NULL, 0), 0);
        total += size;
    }
    RUN_UNTIL(f, f->client.frames == 40);
    assert_int_equal(f->client.bytes, total);
    assert_memory_equal(f->client.last, body, sizeof f->client.last);
}

static void test_with_a_credential(void **state)
{
    struct fixture *f = *state;
    use_client_credential(f, "gateway/berlin-1");
    forget_plain_key(&f->client_identity);
    fixture_open_pair(f);
    assert_string_equal(link_peer_name(f->accepted[0].link), "gateway/berlin-1");
    assert_string_equal(link_peer_name(f->client.link), "");
    assert_int_equal(link_peer_id(f->accepted[0].link), 0);
    echo_much(f);
}

static void test_keys_are_renewed(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "node/2");
    forget_plain_key(&f->client_identity);
    fixture_open_pair(f);
    echo_much(f);
    for (unsigned i = 0; i < 3; i++) {
        link_tls_renew(f->client.link->tls);
        link_tls_renew(f->accepted[0].link->tls);
        uint64_t before = f->client.frames;
        assert_int_equal(link_send(f->client.link, "after", 5, NULL, 0), 0);
        RUN_UNTIL(f, f->client.frames == before + 1);
        assert_memory_equal(f->client.last, "after", 5);
    }
}

/* Both know the cluster's key and the root key, as nodes do while a cluster changes over. */
static void test_both_kinds_meet_encrypted(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "node/2");
    fixture_listen(f, 8);
    fixture_connect(f);
    RUN_UNTIL(f, f->client.opened == 1 && f->accepted_count == 2 && f->accepted[1].opened == 1);
    assert_int_equal(f->accepted[0].opened, 0);
    assert_string_equal(link_peer_name(f->accepted[1].link), "node/2");
    assert_int_equal(link_peer_id(f->accepted[1].link), 2);
    echo_much(f);
}

static void test_older_ends(void **state)
{
    struct fixture *f = *state;
    credential_derive(&f->client_identity.keys.credential, &root_a, str_from("node/2"));
    fixture_open_pair(f); /* the server has the cluster's key alone */
    assert_string_equal(link_peer_name(f->accepted[0].link), "");
    echo_much(f);
    link_close(f->client.link);
    RUN_UNTIL(f, f->client.link == NULL);
    f->client = (struct end){0};
    memset(&f->client_identity.keys.credential, 0, sizeof f->client_identity.keys.credential);
    fixture_connect(f);
    RUN_UNTIL(f, f->client.opened == 1);
}

static void refused(struct fixture *f, const char *client_says, const char *server_says)
{
    fixture_listen(f, 8);
    fixture_connect(f);
    RUN_UNTIL(f, f->client.closed == 1 && f->accepted[f->accepted_count - 1].closed == 1);
    assert_int_equal(f->client.opened + f->accepted[0].opened, 0);
    assert_non_null(strstr(f->client.reason, client_says));
    if (strstr(f->accepted[0].reason, server_says) == NULL) {
        fail_msg("the server said: %s", f->accepted[0].reason);
    }
}

static void test_credential_of_another_root(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "gateway/g");
    forget_plain_key(&f->client_identity);
    f->server_identity.keys.roots = root_b;
    refused(f, "does not accept this credential", "was not made from this cluster's root key");
}

static void test_credential_with_a_wrong_key(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "gateway/g");
    forget_plain_key(&f->client_identity);
    f->client_identity.keys.credential.key[0] ^= 1;
    refused(f, "does not accept this credential", "was not made from this cluster's root key");
}

/* The name is a part of the key: nobody becomes somebody else. */
static void test_credential_under_another_name(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "gateway/g");
    forget_plain_key(&f->client_identity);
    strcpy(f->client_identity.keys.credential.name, "operator/anna");
    refused(f, "does not accept this credential", "was not made from this cluster's root key");
}

/* A good credential that is not node 2's does not make its owner node 2, on either port. All connect at once, because
 * each refusal takes the time of a handshake. */
static void only_node_2_is_node_2(struct fixture *f, enum link_service service)
{
    static const char *const names[] = {"gateway/g", "viewer/v", "admin/a", "admin/2",
                                        "node/3",    "node/22",  "node/02"};
    struct end clients[ARRAY_COUNT(names)] = {{0}};
    use_credential(f, "node/2");
    forget_plain_key(&f->client_identity);
    f->server_identity.service = f->client_identity.service = service;
    fixture_open_pair(f);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        struct link_identity other = f->client_identity;
        credential_derive(&other.keys.credential, &root_a, str_from(names[i]));
        clients[i].link = link_connect(&f->loop, "127.0.0.1", f->port, &other, &f->options,
                                       &callbacks, &clients[i]);
    }
    RUN_UNTIL(f, f->accepted_count == 1 + ARRAY_COUNT(names));
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        const struct end *accepted = &f->accepted[1 + i];
        RUN_UNTIL(f, clients[i].opened + clients[i].closed > 0 &&
                         accepted->opened + accepted->closed > 0);
        assert_int_equal(clients[i].opened + accepted->opened, 0);
        assert_non_null(strstr(accepted->reason, "it claims to be node 2, but its credential"));
    }
    assert_true(link_is_open(f->accepted[0].link));
}

static void test_raft_needs_the_credential_of_that_node(void **state)
{
    only_node_2_is_node_2(*state, LINK_SERVICE_RAFT);
}

static void test_a_node_id_needs_the_credential_of_that_node(void **state)
{
    only_node_2_is_node_2(*state, LINK_SERVICE_NODE);
}

static void test_raft_needs_a_node_id(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "gateway/g");
    forget_plain_key(&f->client_identity);
    f->client_identity.id = 0;
    refused(f, "handshake", "peer sent no node id");
}

static void test_plain_links_are_over(void **state)
{
    struct fixture *f = *state;
    f->server_identity.keys.roots = root_a;
    forget_plain_key(&f->server_identity);
    refused(f, "which need a credential file", "it has no credential");
}

/* Who knows the cluster's key and a credential finds a server that takes no plain links any more. */
static void test_change_over_is_finished_at_the_server(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "node/2");
    forget_plain_key(&f->server_identity);
    fixture_listen(f, 8);
    fixture_connect(f);
    RUN_UNTIL(f, f->client.opened == 1 && f->accepted_count == 2 && f->accepted[1].opened == 1);
    assert_string_equal(link_peer_name(f->accepted[1].link), "node/2");
}

/* While the root key is changed, servers know two. */
static void test_second_root(void **state)
{
    struct fixture *f = *state;
    use_client_credential(f, "relay/r1");
    forget_plain_key(&f->client_identity);
    f->server_identity.keys.roots = root_b;
    memcpy(f->server_identity.keys.roots.keys + CREDENTIAL_KEY_SIZE, root_a.keys,
           CREDENTIAL_KEY_SIZE);
    fixture_open_pair(f);
    assert_string_equal(link_peer_name(f->accepted[0].link), "relay/r1");
}

static void test_broken_bytes(void **state)
{
    struct fixture *f = *state;
    use_credential(f, "gateway/g");
    fixture_listen(f, 8);
    int fd = raw_connect(f);
    uint8_t junk[300] = {LINK_TLS_FIRST_BYTE, 3, 1, 0, 200};
    raw_write(fd, junk, sizeof junk);
    RUN_UNTIL(f, f->accepted_count == 1 && f->accepted[0].closed == 1);
    assert_int_equal(f->accepted[0].opened, 0);
    close(fd);
}

static void test_names(void **state)
{
    static const struct {
        const char *name;
        bool valid;
    } cases[] = {{"node/1", true},     {"operator/anna.b-2_c", true},
                 {"node/", false},     {"/1", false},
                 {"node", false},      {"", false},
                 {"a/b/c", false},     {"a/b c", false},
                 {"a/\xC3\xA4", false}};
    struct credential c, same, found;
    char identity[CREDENTIAL_IDENTITY_SIZE], long_name[CREDENTIAL_NAME_SIZE + 1];
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(credential_name_is_valid(str_from(cases[i].name)), cases[i].valid);
    }
    memset(long_name, 'x', sizeof long_name);
    long_name[1] = '/';
    assert_false(credential_name_is_valid((struct str){"node/1\0x", 8}));
    assert_false(credential_name_is_valid((struct str){long_name, CREDENTIAL_NAME_SIZE}));
    assert_true(credential_name_is_valid((struct str){long_name, CREDENTIAL_NAME_SIZE - 1}));
    credential_derive(&c, &root_a, str_from("node/1"));
    credential_derive(&same, &root_a, str_from("node/1"));
    assert_memory_equal(&c, &same, sizeof c);
    credential_derive(&same, &root_a, str_from("node/2"));
    assert_memory_not_equal(c.key, same.key, sizeof c.key);
    size_t size = credential_identity(&c, identity);
    assert_true(credential_of_identity(&found, &root_a, (struct str){identity, (uint32_t)size}));
    assert_memory_equal(found.key, c.key, sizeof c.key);
    for (uint32_t cut = 0; cut < size; cut++) {
        assert_false(credential_of_identity(&found, &root_a, (struct str){identity, cut}));
    }
    assert_false(credential_of_identity(&found, &root_b, (struct str){identity, (uint32_t)size}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test_setup_teardown(test_with_a_credential, setup, teardown),
        cmocka_unit_test_setup_teardown(test_keys_are_renewed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_both_kinds_meet_encrypted, setup, teardown),
        cmocka_unit_test_setup_teardown(test_older_ends, setup, teardown),
        cmocka_unit_test_setup_teardown(test_credential_of_another_root, setup, teardown),
        cmocka_unit_test_setup_teardown(test_credential_with_a_wrong_key, setup, teardown),
        cmocka_unit_test_setup_teardown(test_credential_under_another_name, setup, teardown),
        cmocka_unit_test_setup_teardown(test_raft_needs_the_credential_of_that_node, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_node_id_needs_the_credential_of_that_node, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_raft_needs_a_node_id, setup, teardown),
        cmocka_unit_test_setup_teardown(test_plain_links_are_over, setup, teardown),
        cmocka_unit_test_setup_teardown(test_change_over_is_finished_at_the_server, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_second_root, setup, teardown),
        cmocka_unit_test_setup_teardown(test_broken_bytes, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
