/* Unit tests of server/founding: what a node without data writes down, and when. Its replica, its
 * identity and the other members are played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "server/start/founding.h"
#include "server/start/founding_peers.h"

/* ---- replica and identity ---- */

static bool blank, refilling;
static char happened[128]; /* "limits new found" */

static void note(const char *what)
{
    size_t used = strlen(happened);
    snprintf(happened + used, sizeof happened - used, "%s%s", used > 0 ? " " : "", what);
}

void engine_try_limits(const struct command_limits *limits, uint32_t shards)
{
    (void)limits;
    (void)shards;
    note("limits");
}

int identity_set(const char *directory, uint64_t node_id,
                 const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE], enum identity_state state)
{
    (void)directory;
    (void)node_id;
    (void)cluster_id;
    note(state == IDENTITY_NEW ? "new" : state == IDENTITY_REFILLING ? "refilling" : "other");
    return 0;
}

enum replica_start identity_start(enum identity_state state)
{
    (void)state;
    return REPLICA_REFILL;
}

void replica_found(struct replica *r, const struct replica_member *members, size_t count,
                   uint64_t term)
{
    (void)r;
    (void)members;
    (void)count;
    (void)term;
    note("found");
    blank = false;
}

bool replica_is_blank(const struct replica *r)
{
    (void)r;
    return blank;
}

bool replica_log_is_empty(const struct replica *r)
{
    (void)r;
    return blank;
}

void replica_get_info(const struct replica *r, struct replica_info *info)
{
    (void)r;
    *info = (struct replica_info){.refilling = refilling};
}

/* ---- the other members: there are none ---- */

struct founding_peers *founding_peers_open(uv_loop_t *loop, const struct node_options *options)
{
    (void)loop;
    return (struct founding_peers *)(uintptr_t)options;
}

void founding_peers_tick(struct founding_peers *p, uint64_t now_ms)
{
    (void)p;
    (void)now_ms;
}

void founding_peers_renew_key(struct founding_peers *p)
{
    (void)p;
}

const struct founding_peer *founding_peers_read(const struct founding_peers *p, size_t *count)
{
    (void)p;
    *count = 0;
    return NULL;
}

const char *founding_peers_reason(const struct founding_peers *p, size_t place)
{
    (void)p;
    (void)place;
    return "";
}

bool founding_peers_close(struct founding_peers *p)
{
    (void)p;
    return true;
}

struct founding_decision founding_decide(const struct founding_peer *peers, size_t count, bool told)
{
    (void)peers;
    (void)count;
    return (struct founding_decision){.step = told ? FOUNDING_BEGIN : FOUNDING_WAIT_WORD};
}

const struct node_member *node_options_member(const struct node_options *o, uint64_t id)
{
    (void)id;
    return &o->members[0];
}

void session_respond_status(struct session *s, uint64_t id, Holdfast__Status status,
                            const char *message)
{
    (void)s;
    (void)id;
    (void)status;
    (void)message;
}

/* ---- tests ---- */

static struct node_options options = {.id = 1, .data_dir = "/nowhere", .members_count = 1};
static struct group group = {.config = {.members_count = 1}};
static struct node node = {.options = &options, .group = &group};

static void wait_as(enum identity_state state)
{
    blank = refilling = true;
    happened[0] = '\0';
    node.founding = founding_open(&node, state);
    founding_tick(node.founding, 10);
}

/* Once the limits are committed, a host that refuses the memory ends its node at each start. */
static void test_limits_are_tried_before_anything_is_begun(void **state)
{
    (void)state;
    wait_as(IDENTITY_TOLD);
    assert_string_equal(happened, "limits new found");
    founding_tick(node.founding, 20);
    assert_null(node.founding);
    assert_string_equal(happened, "limits new found");
}

static void test_a_node_that_is_being_filled_remembers_it(void **state)
{
    (void)state;
    wait_as(IDENTITY_WAITING);
    assert_string_equal(happened, "");
    blank = false;
    founding_tick(node.founding, 20);
    assert_null(node.founding);
    assert_string_equal(happened, "refilling");
}

/* It is a full member already, and must not be silent after its next start. */
static void test_a_node_that_was_filled_between_two_ticks(void **state)
{
    (void)state;
    wait_as(IDENTITY_WAITING);
    blank = refilling = false;
    founding_tick(node.founding, 20);
    assert_null(node.founding);
    assert_string_equal(happened, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_limits_are_tried_before_anything_is_begun),
        cmocka_unit_test(test_a_node_that_is_being_filled_remembers_it),
        cmocka_unit_test(test_a_node_that_was_filled_between_two_ticks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
