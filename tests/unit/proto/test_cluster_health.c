/* What the nodes say → verdict and problems, one row for each way in which somebody is needed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "net/client/backup_health.h"
#include "net/client/cluster_health.h"

static char told[1024];

static void tell(void *ctx, const char *problem)
{
    (void)ctx;
    size_t size = strlen(told);
    snprintf(told + size, sizeof told - size, "%s;", problem);
}

static Holdfast__NodeStatusResult nodes[3];
static Holdfast__PersistStatusResult persist;
static struct cluster_view view;

/* Three voters, of which the second leads; PostgreSQL is connected. */
static void begin(void)
{
    static char none[] = "";
    view = (struct cluster_view){.count = 3, .persist = &persist};
    holdfast__persist_status_result__init(&persist);
    persist.connected = true;
    persist.error = none;
    for (size_t i = 0; i < 3; i++) {
        holdfast__node_status_result__init(&nodes[i]);
        nodes[i].ready = nodes[i].persister_configured = true;
        nodes[i].id = i + 1;
        nodes[i].role = i == 1 ? 2 : 0;
        nodes[i].term = 7;
        view.members[i] = (struct cluster_member){.id = i + 1, .role = 2, .status = &nodes[i]};
    }
}

static void check(const char *verdict, const char *problems)
{
    told[0] = '\0';
    cluster_find_leader(&view);
    assert_string_equal(cluster_judge(&view, tell, NULL), verdict);
    assert_string_equal(told, problems);
}

static void all_is_well(void **state)
{
    (void)state;
    begin();
    check("healthy", "");
    assert_string_equal(cluster_postgres_state(&view), "connected");
}

static void nodes_that_do_not_answer(void **state)
{
    (void)state;
    begin();
    view.members[0].status = NULL;
    check("degraded: a node is down or not ready",
          "node 1 does not answer: start it, or check its address and root key;");
    view.members[2].status = NULL;
    cluster_find_leader(&view);
    assert_true(strncmp(cluster_judge(&view, tell, NULL), "at risk", 7) == 0);
    view.members[1].status = NULL;
    cluster_find_leader(&view);
    assert_true(view.leader == NULL);
    assert_string_equal(cluster_judge(&view, tell, NULL), "no leader: nothing can be ordered");
}

static void whether_orders_are_taken(void **state)
{
    (void)state;
    static Holdfast__LimitUse users;
    Holdfast__LimitUse *limits[] = {&users};
    begin();
    view.members[0].status = NULL;
    persist.connected = false;
    cluster_find_leader(&view);
    assert_true(cluster_takes_orders(&view));
    view.members[2].status = NULL;
    assert_false(cluster_takes_orders(&view));
    /* Whatever else is wrong: the reason comes first. */
    begin();
    view.members[0].status = NULL;
    nodes[1].disk_low = true;
    check("degraded: the leader's disk is nearly full, new orders are refused",
          "the disk of node 2 is nearly full;"
          "node 1 does not answer: start it, or check its address and root key;");
    assert_false(cluster_takes_orders(&view));
    begin();
    holdfast__limit_use__init(&users);
    users.advice = (char[]){"users"};
    users.level = 2;
    users.refuses_orders = true;
    nodes[1].limits = limits;
    nodes[1].n_limits = 1;
    nodes[0].ready = false;
    check("degraded: a limit is reached, new orders are refused", "users;node 1 is not ready;");
    assert_false(cluster_takes_orders(&view));
}

static void a_spare_needs_nobody(void **state)
{
    (void)state;
    begin();
    nodes[0].ready = false; /* no log comes there, so it knows no leader */
    nodes[0].disk_low = true;
    view.members[0].role = MEMBER_SPARE;
    view.members[view.count++] = (struct cluster_member){.id = 4, .role = MEMBER_SPARE};
    check("healthy", "");
    nodes[2].ready = false;
    check("at risk: no majority is ready", "node 3 is not ready;");
}

static void nodes_that_need_somebody(void **state)
{
    (void)state;
    begin();
    nodes[1].disk_low = true;
    check("degraded: the leader's disk is nearly full, new orders are refused",
          "the disk of node 2 is nearly full;");
    begin();
    nodes[0].clock_suspect = true;
    nodes[2].checkpoint_failures = 1;
    check("degraded: orders are taken, and something needs attention",
          "the clock of node 1 disagrees with the majority's;"
          "node 3 cannot write checkpoints: see its log;");
}

static void time_is_apart(void **state)
{
    (void)state;
    begin();
    nodes[1].clock_apart_ms = 9000; /* the cluster follows by itself */
    check("healthy", "");
    nodes[1].clock_apart_ms = 8 * 3600000 - 5; /* the cluster has followed a little */
    check("degraded: orders are taken, and something needs attention",
          "the cluster's time is 8 h behind the wall clocks, so sales open late by the same "
          "amount: adjust "
          "the sales' times, or stop all nodes and start them again;");
    nodes[1].clock_apart_ms = -15000;
    check("degraded: orders are taken, and something needs attention",
          "the cluster's time is 15 s ahead of the wall clocks, so sales open early by the same "
          "amount: "
          "adjust the sales' times;");
}

static void postgres_is_away(void **state)
{
    (void)state;
    begin();
    persist.connected = false;
    persist.lag_ms = 45000;
    check("degraded: orders are taken, and something needs attention",
          "PostgreSQL is away: events wait in memory;PostgreSQL is 45 s behind;");
    assert_string_equal(cluster_postgres_state(&view), "not connected");
    persist.lag_ms = 0;
    persist.error = (char[]){"the database belongs to another cluster"};
    check(
        "degraded: orders are taken, and something needs attention",
        "nothing is written to PostgreSQL: events wait in memory: the database belongs to another "
        "cluster;");
}

static void not_all_is_visible(void **state)
{
    (void)state;
    begin();
    view.persist = NULL;
    check("degraded: orders are taken, and something needs attention",
          "the leader does not tell how PostgreSQL is;");
    view.persist_hidden = true;
    check("healthy", "");
    assert_string_equal(cluster_postgres_state(&view), "configured");
}

static void nobody_said_that_there_is_no_database(void **state)
{
    (void)state;
    begin();
    nodes[1].persister_configured = false;
    check("healthy", "");
    cluster_warn(&view, tell, NULL);
    assert_non_null(strstr(told, "holdfastctl member move-leader"));
    assert_null(strstr(told, "holdfastctl cluster database none"));
    nodes[0].persister_configured = nodes[2].persister_configured = false;
    cluster_warn(&view, tell, NULL);
    assert_non_null(strstr(told, "holdfastctl cluster database none"));
    nodes[1].no_database = true;
    told[0] = '\0';
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "");
}

static void check_backup(const char *state, bool warns)
{
    struct backup_health backup = backup_health_of(&view);
    assert_string_equal(backup.state, state);
    assert_int_equal(backup.warning != NULL, warns);
    check("healthy", "");
}

static void the_state_of_the_backup(void **state)
{
    (void)state;
    Holdfast__BackupState old = HOLDFAST__BACKUP_STATE__INIT;
    Holdfast__BackupState report = HOLDFAST__BACKUP_STATE__INIT;
    begin();
    check_backup("none", true);
    nodes[2].backup = &report;
    check_backup("none", true); /* a service without its first snapshot */
    nodes[0].backup = &old;
    old.restorable = true;
    old.age_ms = BACKUP_STALE_MS + 1;
    check_backup("stale", true);
    report.restorable = true;
    report.age_ms = BACKUP_STALE_MS;
    check_backup("ok", false); /* the newest report counts */
    report.gap = true;
    check_backup("gap", true);
    report.lacks_database = true;
    check_backup("incomplete", true);
    report.unverified = true;
    check_backup("unverified", true);
}

static void two_say_that_they_lead(void **state)
{
    (void)state;
    /* A leader that was replaced while it was cut off still thinks that it leads. */
    begin();
    nodes[0].role = 2;
    nodes[0].term = 6;
    cluster_find_leader(&view);
    assert_true(view.leader == &nodes[1]);
}

/* The leader tells how full the cluster's limits are. */
static void limits_fill(void **state)
{
    (void)state;
    static Holdfast__LimitUse users, skus;
    Holdfast__LimitUse *limits[] = {&users, &skus};
    begin();
    holdfast__limit_use__init(&users);
    holdfast__limit_use__init(&skus);
    users.advice = (char[]){"users"};
    skus.advice = (char[]){"SKUs"};
    users.refuses_orders = true;
    nodes[1].limits = limits;
    nodes[1].n_limits = 2;
    check("healthy", "");
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "");
    users.level = 1;
    check("healthy", "");
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "users;");
    skus.level = 2;
    check("degraded: orders are taken, and something needs attention", "SKUs;");
    users.level = 2;
    check("degraded: a limit is reached, new orders are refused", "users;SKUs;");
    told[0] = '\0';
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "");
}

/* An administrator restarts the nodes one after the other with a larger limit. */
static void a_limit_goes_up(void **state)
{
    (void)state;
    static Holdfast__LimitUse users[3];
    static Holdfast__LimitUse *limits[3];
    char name[] = "users_max";
    begin();
    for (size_t i = 0; i < 3; i++) {
        holdfast__limit_use__init(&users[i]);
        users[i].name = name;
        users[i].max = users[i].room = 1000;
        limits[i] = &users[i];
        nodes[i].limits = &limits[i];
        nodes[i].n_limits = 1;
    }
    told[0] = '\0';
    cluster_find_leader(&view);
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "");
    users[0].room = 2000;
    cluster_warn(&view, tell, NULL);
    assert_string_equal(
        told, "users-max goes up from 1000 to 2000 once these were restarted with it, too: "
              "node 2, node 3;");
    users[1].room = 2000;
    nodes[2].n_limits = 0; /* it is starting */
    told[0] = '\0';
    cluster_warn(&view, tell, NULL);
    assert_string_equal(
        told,
        "users-max goes up from 1000 to 2000 once these were restarted with it, too: node 3;");
    nodes[2].n_limits = 1;
    users[2].room = 2000;
    told[0] = '\0';
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, ""); /* the leader does the rest */
    check("healthy", "");
}

static void an_outdated_node_is_named(void **state)
{
    static const struct {
        uint32_t reads, format;
        const char *words;
    } cases[] = {
        {8, 8, "node 1 runs release 0.6.0 or earlier: stop all nodes"},
        {1, 0, "node 1 runs release 0.6.0 or earlier: stop all nodes"},
        {9, 8, "node 1 runs release 0.7.0 on data in format 8: restart the nodes"},
        {9, 9, nullptr},
        {9, 0, nullptr},
        {10, 8, nullptr},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char why[CLUSTER_OUTDATED_SIZE];
        Holdfast__NodeStatusResult s = HOLDFAST__NODE_STATUS_RESULT__INIT;
        s.id = 1;
        s.format_newest = cases[i].reads;
        s.format = cases[i].format;
        assert_int_equal(cluster_node_is_outdated(&s, why), cases[i].words != nullptr);
        assert_true(cases[i].words == nullptr || strstr(why, cases[i].words) == why);
    }
}

static void faults_around_a_node_are_warnings(void **state)
{
    (void)state;
    begin();
    nodes[0].log_write_age_ms = 4500;
    nodes[1].slow_log_write_ms = 200;
    nodes[2].postgres_cut_off = nodes[2].cpu_starved = nodes[2].stderr_blocked = true;
    check("healthy", "");
    cluster_warn(&view, tell, NULL);
    assert_non_null(strstr(told, "the disk of node 1 has not responded for 4 s;"));
    assert_non_null(strstr(told, "the disk of node 2 is slow: a write to its log takes 200 ms;"));
    assert_non_null(strstr(told, "node 3 cannot reach PostgreSQL"));
    assert_non_null(strstr(told, "node 3 is short of CPU time"));
    assert_non_null(strstr(told, "the log output of node 3 is blocked"));
}

static void writes_fail_although_connected(void **state)
{
    (void)state;
    begin();
    persist.error = (char[]){"lock timeout"};
    check("healthy", "");
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "");
    persist.lag_ms = 6000;
    cluster_warn(&view, tell, NULL);
    assert_string_equal(told, "the last attempt to write to PostgreSQL failed: lock timeout;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_is_well),
        cmocka_unit_test(nodes_that_do_not_answer),
        cmocka_unit_test(a_spare_needs_nobody),
        cmocka_unit_test(nodes_that_need_somebody),
        cmocka_unit_test(time_is_apart),
        cmocka_unit_test(postgres_is_away),
        cmocka_unit_test(not_all_is_visible),
        cmocka_unit_test(nobody_said_that_there_is_no_database),
        cmocka_unit_test(the_state_of_the_backup),
        cmocka_unit_test(two_say_that_they_lead),
        cmocka_unit_test(limits_fill),
        cmocka_unit_test(whether_orders_are_taken),
        cmocka_unit_test(a_limit_goes_up),
        cmocka_unit_test(an_outdated_node_is_named),
        cmocka_unit_test(faults_around_a_node_are_warnings),
        cmocka_unit_test(writes_fail_although_connected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
