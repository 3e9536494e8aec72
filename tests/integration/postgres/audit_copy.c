/* The audit log of a real state machine on its way into a real PostgreSQL: every entry comes there once, whatever happens to
 * the database, and whoever reads the log cannot tell what is where.
 *
 * audit_copy [TEST] */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/clock.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "pg_fixture.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "proto/record/order_id.h"
#include "proto/record/person.h"
#include "server/group/copies/audit_copy.h"
#include "server/group/reads/order_reads.h"
#include "storage/postgres/reader/archive.h"
#include "storage/postgres/schema/migrate.h"
#include "storage/postgres/writer/audit_writer.h"
#include "tests/unit/engine/apply.h"

#define DEADLINE_MS 120000 /* of one wait: only so that a hang ends */
#define HOME        "00112233-4455-6677-8899-aabbccddeeff"
#define ORDER       0x1234567890 /* that entries are about */

static const uint8_t cluster[16] = {0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77,
                                    0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff};
static struct pg_fixture server;
static char url[200];
static struct postgres_servers servers;
static PGconn *conn;
static struct group group;
static uint64_t applied;

/* ---- the state ---- */

static void apply(struct command *c)
{
    c->scope = STR_LITERAL("t");
    ++applied;
    (void)apply_command(group.engine, applied, (int64_t)(1000 + applied * 10), c);
}

/* Something that somebody did, another each time. */
static void act(void)
{
    const struct command_author authors[] = {
        {STR_LITERAL("admin/ann"), STR_LITERAL("ann"), STR_LITERAL("10.0.0.1")},
        {STR_LITERAL("warehouse/tom"), STR_LITERAL("tom"), STR_LITERAL("10.0.0.2")},
        {STR_LITERAL("gateway/berlin-1"), STR_LITERAL(""), STR_LITERAL("10.0.0.3")},
        {STR_LITERAL(""), STR_LITERAL("J\xc3\xb6rg \"J\" O'Neill\\"), STR_LITERAL("::1")},
    };
    struct command c = {.author = authors[applied % ARRAY_COUNT(authors)]};
    char key[32];
    snprintf(key, sizeof key, "k%" PRIu64, applied);
    switch (applied % 5) {
    case 0:
        c.kind = COMMAND_STOCK_ADJUST;
        c.key = str_from(key);
        c.stock_adjust.sku = STR_LITERAL("A");
        c.stock_adjust.delta = applied % 3 == 0 ? 5 : -1000000; /* refused */
        c.stock_adjust.reason = STR_LITERAL("a\tcount\x01 of 5 %s");
        break;
    case 1:
        c.kind = COMMAND_DENY_PUT;
        c.deny.user = STR_LITERAL("bob");
        break;
    case 2:
        c.kind = COMMAND_ORDER_CANCEL;
        c.order_cancel.order = ORDER + applied % 2;
        break;
    case 3:
        c.kind = COMMAND_NOTE;
        c.note.action = AUDIT_MEMBER_ADD;
        c.note.about = STR_LITERAL("4");
        break;
    default:
        c.kind = COMMAND_NOTE;
        c.note.action = AUDIT_READ;
        c.note.outcome = AUDIT_FORBIDDEN;
        c.note.about = STR_LITERAL("order.list");
    }
    apply(&c);
}

static void act_often(int times)
{
    while (times-- > 0) {
        act();
    }
}

static void begin_state(void)
{
    struct command init = {.kind = COMMAND_INIT}, raise = {.kind = COMMAND_FORMAT_RAISE},
                   sku = {.kind = COMMAND_SKU_PUT};
    applied = 0;
    group.engine = engine_create();
    init.init.shards = 2;
    init.init.limits = (struct command_limits){8, 8, 64, 64, 16384, 64, 1, 65536, 1000, 1000};
    memcpy(init.init.cluster_id, cluster, sizeof cluster);
    apply(&init);
    for (raise.format_raise.format = 2; raise.format_raise.format <= FORMAT_SERVED;
         raise.format_raise.format++) {
        apply(&raise);
    }
    assert_int_equal(engine_format(group.engine), FORMAT_SERVED);
    sku.sku_put.sku = STR_LITERAL("A");
    apply(&sku);
}

/* ---- the database ---- */

static long long rows(const char *condition)
{
    char sql[200];
    snprintf(sql, sizeof sql, "SELECT count(*) FROM holdfast.audit_log WHERE %s", condition);
    return pg_fixture_number(conn, sql);
}

static uint64_t entries(void)
{
    struct audit_view newest = {0};
    (void)engine_read_audit_log(group.engine, 0, &newest, 1);
    return newest.number;
}

static void tick(struct audit_copy *c)
{
    audit_copy_tick(c, clock_monotonic_ms());
    clock_sleep_ms(2);
}

/* Until PostgreSQL has all. */
static void copy_all(struct audit_copy *c)
{
    uint64_t end_ms = clock_monotonic_ms() + DEADLINE_MS;
    while ((uint64_t)rows("true") < entries()) {
        assert_true(clock_monotonic_ms() < end_ms);
        for (int i = 0; i < 20; i++) {
            tick(c);
        }
    }
    assert_int_equal(rows("true"), entries());
    assert_int_equal(pg_fixture_number(conn, "SELECT max(number) FROM holdfast.audit_log"),
                     entries());
}

static int setup(void **unused)
{
    static int databases;
    char name[32], error[256];
    (void)unused;
    snprintf(name, sizeof name, "audit%d", ++databases);
    pg_fixture_create_database(&server, name, url, sizeof url);
    assert_int_equal(migrate_up(url, 10000, NULL, NULL, error, sizeof error), MIGRATE_OK);
    conn = pg_fixture_connect(url);
    servers = (struct postgres_servers){.items = {{"main", url}}, .count = 1};
    group = (struct group){.loop = uv_default_loop(), .role = REPLICA_LEADER, .ready = true};
    group.config.postgres = &servers;
    memcpy(group.config.cluster_id, cluster, sizeof cluster);
    begin_state();
    return 0;
}

static int teardown(void **unused)
{
    (void)unused;
    engine_destroy(group.engine);
    PQfinish(conn);
    return 0;
}

static void own_database(const char *id)
{
    char sql[200];
    snprintf(sql, sizeof sql,
             "DELETE FROM holdfast.cluster;"
             "INSERT INTO holdfast.cluster (cluster_id, shards) VALUES ('%s', 2)",
             id);
    PQclear(pg_fixture_query(conn, sql));
}

/* ---- copying ---- */

static void test_all_come_once(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group), *former = audit_copy_create(&group);
    own_database(HOME);
    act_often(2 * AUDIT_WRITER_ENTRIES_MAX + 1); /* several statements */
    copy_all(c);
    act_often(10);
    copy_all(c);
    /* A leader that does not know that it is none any more. */
    for (int i = 0; i < 50; i++) {
        act_often(20);
        tick(former);
        tick(c);
    }
    copy_all(c);
    copy_all(former);
    audit_copy_destroy(c);
    audit_copy_destroy(former);
}

static void test_connections_and_servers_end(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    act_often(300);
    for (int round = 0; round < 3; round++) {
        copy_all(c);
        PQclear(pg_fixture_query(conn, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                                       " WHERE pid <> pg_backend_pid() AND datname IS NOT NULL"));
        act_often(300);
    }
    copy_all(c);
    PQfinish(conn);
    pg_fixture_crash(&server);
    act_often(300);
    for (int i = 0; i < 500; i++) {
        tick(c); /* never waits */
    }
    pg_fixture_restart(&server);
    conn = pg_fixture_connect(url);
    copy_all(c);
    audit_copy_destroy(c);
}

/* Nothing is written into a database that is nobody's yet, another cluster's, or too old. */
static void test_the_database_is_not_ready(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    act_often(3);
    for (int i = 0; i < 200; i++) {
        tick(c);
    }
    assert_int_equal(rows("true"), 0);
    own_database("99999999-4455-6677-8899-aabbccddeeff");
    for (int i = 0; i < 200; i++) {
        tick(c);
    }
    assert_int_equal(rows("true"), 0);
    own_database(HOME);
    copy_all(c);

    PQclear(pg_fixture_query(conn, "ALTER TABLE holdfast.audit_log RENAME TO later"));
    act_often(3);
    for (int i = 0; i < 600; i++) {
        tick(c);
    }
    PQclear(pg_fixture_query(conn, "ALTER TABLE holdfast.later RENAME TO audit_log"));
    copy_all(c);
    audit_copy_destroy(c);
}

static void test_only_the_leader(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    act_often(3);
    group.role = REPLICA_FOLLOWER;
    for (int i = 0; i < 200; i++) {
        tick(c);
    }
    assert_int_equal(rows("true"), 0);
    group.role = REPLICA_LEADER;
    copy_all(c);
    audit_copy_destroy(c);
}

/* PostgreSQL was away for longer than memory reaches: the oldest are lost, and the numbers tell. */
static void test_the_oldest_are_lost(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    act_often(3);
    copy_all(c);
    act_often(17000);
    uint64_t end_ms = clock_monotonic_ms() + DEADLINE_MS;
    while (pg_fixture_number(conn, "SELECT max(number) FROM holdfast.audit_log") !=
           (long long)entries()) {
        assert_true(clock_monotonic_ms() < end_ms);
        tick(c);
    }
    assert_int_equal(rows("true"), 3 + 16384);
    assert_int_equal(rows("number > 3"), 16384);
    audit_copy_destroy(c);
}

static void note(const char *about, const char *reason)
{
    struct command c = {
        .kind = COMMAND_NOTE,
        .author = {STR_LITERAL(""), STR_LITERAL("Jörg"), STR_LITERAL("::1")},
        .note = {.action = AUDIT_HTTP, .about = str_from(about), .reason = str_from(reason)}};
    apply(&c);
}

/* An earlier release has filled a database whose encoding lacks some characters. */
static void test_latin1(void **unused)
{
    (void)unused;
    PQclear(pg_fixture_query(
        conn, "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0"));
    PQfinish(conn);
    snprintf(url, sizeof url, "host=%s user=postgres dbname=latin", server.dir);
    conn = pg_fixture_connect(url);
    PQclear(pg_fixture_query(
        conn,
        "SET client_encoding = 'UTF8'; CREATE SCHEMA holdfast;"
        "CREATE TABLE holdfast.cluster (cluster_id uuid, shards int);"
        "CREATE TABLE holdfast.audit_log (id bigint PRIMARY KEY, number bigint,"
        " happened_at timestamptz, action text, outcome text, credential text, person text,"
        " address text, about text, order_id bigint, user_id text, amount bigint, currency text,"
        " reason text)"));
    own_database(HOME);
    struct audit_copy *c = audit_copy_create(&group);
    note("A", "5 € rebate");
    copy_all(c);
    assert_int_equal(rows("reason = '5 \\u20ac rebate' AND person = 'Jörg'"), 1);
    note("łódka", "");
    copy_all(c);
    assert_int_equal(rows("about = '\\u0142\\u00f3dka'"), 1);
    note("B", "für später");
    copy_all(c);
    assert_int_equal(rows("reason = 'für später' AND person = 'Jörg'"), 1);
    audit_copy_destroy(c);
}

/* The longest texts do not fit into an entry, which then ends within a character. */
static void test_a_cut_character(void **unused)
{
    static const char letters[] =
        "0123456789012345678901234567890123456789012345678901234567890123"
        "0123456789012345678901234567890123456789012345678901234567890123";
    char reason[REASON_SIZE_MAX];
    (void)unused;
    for (size_t i = 0; i < sizeof reason; i++) {
        reason[i] = "€"[i % 3];
    }
    struct command long_one = {
        .kind = COMMAND_NOTE,
        .author = {STR_LITERAL("admin/a-rather-long-name-of-a-credential-that-fills-the-entry"),
                   {letters, BY_SIZE_MAX},
                   {letters, AUTHOR_FROM_SIZE_MAX}},
        .note = {.action = AUDIT_HTTP,
                 .about = {letters, KEY_SIZE_MAX},
                 .user = {letters, ID_SIZE_MAX - 1},
                 .reason = {reason, sizeof reason}}};
    struct audit_view entry;
    apply(&long_one);
    assert_int_equal(engine_read_audit_log(group.engine, 0, &entry, 1), 1);
    assert_true(entry.texts.reason.len < sizeof reason && str_is_utf8(entry.texts.reason));
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    copy_all(c);
    audit_copy_destroy(c);
}

/* Whether the copy would be reported as stuck after this long, with these words. */
static bool is_stuck(const struct audit_copy *c, uint64_t after_ms, const char *words)
{
    struct text line = TEXT_INIT;
    bool stuck = audit_copy_write_stuck(c, clock_monotonic_ms() + after_ms, &line) &&
                 strstr(text_cstring(&line), words) != NULL;
    text_close(&line);
    return stuck;
}

static void test_a_stuck_copy_is_reported(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    uint64_t end_ms = clock_monotonic_ms() + DEADLINE_MS;
    own_database(HOME);
    PQclear(pg_fixture_query(conn,
                             "ALTER TABLE holdfast.audit_log ADD CONSTRAINT broken CHECK (false)"));
    act_often(3);
    while (!is_stuck(c, AUDIT_COPY_STUCK_MS, "broken")) {
        assert_true(clock_monotonic_ms() < end_ms);
        tick(c);
    }
    PQclear(pg_fixture_query(conn, "ALTER TABLE holdfast.audit_log DROP CONSTRAINT broken"));
    while (is_stuck(c, AUDIT_COPY_STUCK_MS, "broken")) {
        assert_true(clock_monotonic_ms() < end_ms);
        tick(c);
    }
    /* Nothing is left to copy, however long ago the last entry was written. */
    audit_copy_tick(c, clock_monotonic_ms() + AUDIT_COPY_STUCK_MS);
    assert_false(is_stuck(c, AUDIT_COPY_STUCK_MS, ""));
    audit_copy_destroy(c);
}

static void test_bulk_changes_wait_for_a_copy_that_advances(void **unused)
{
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    uint64_t now_ms = clock_monotonic_ms();
    own_database(HOME);
    act_often(AUDIT_COPY_WAITING_MAX - 1);
    audit_copy_tick(c, now_ms); /* it only begins to connect */
    assert_false(audit_copy_is_behind(c, 0));
    assert_true(audit_copy_is_behind(c, 1));
    audit_copy_end(c);
    audit_copy_tick(c, now_ms + AUDIT_COPY_CONNECT_MS);
    assert_false(audit_copy_is_behind(c, 1));

    /* A copy that has advanced gets more time. */
    copy_all(c);
    do {
        now_ms = clock_monotonic_ms();
        audit_copy_tick(c, now_ms);
    } while (audit_copy_is_behind(c, AUDIT_COPY_WAITING_MAX - 1));
    act_often(AUDIT_COPY_WAITING_MAX);
    audit_copy_end(c);
    audit_copy_tick(c, now_ms + AUDIT_COPY_PATIENCE_MS - 1);
    assert_true(audit_copy_is_behind(c, 0));
    audit_copy_end(c);
    audit_copy_tick(c, now_ms + AUDIT_COPY_PATIENCE_MS);
    assert_false(audit_copy_is_behind(c, 1));
    audit_copy_destroy(c);
}

/* The first question can precede the persister's claim. The copy's clock stands still between the steps. */
static void test_a_new_database_is_used_while_bulk_changes_wait(void **unused)
{
    (void)unused;
    struct audit_writer *w = audit_writer_create(url, cluster);
    uint64_t now_ms = clock_monotonic_ms(), newest;
    while (strstr(audit_writer_error(w), "does not belong") == NULL) {
        assert_false(audit_writer_tick(w, now_ms, &newest));
        assert_true(clock_monotonic_ms() < now_ms + DEADLINE_MS);
        clock_sleep_ms(2);
    }
    own_database(HOME);
    while (!audit_writer_tick(w, now_ms + AUDIT_COPY_PATIENCE_MS / 10, &newest)) {
        assert_true(clock_monotonic_ms() < now_ms + DEADLINE_MS);
        clock_sleep_ms(2);
    }
    audit_writer_destroy(w);
}

/* ---- reading ---- */

static struct text page; /* what came */
static char cursor[32];
static bool answered;
static Holdfast__Status status;

static void respond_cb(struct requester *r, const Holdfast__Response *response)
{
    (void)r;
    answered = true;
    status = response->status;
    snprintf(cursor, sizeof cursor, "%s", response->next_cursor);
    for (size_t i = 0; status == HOLDFAST__STATUS__STATUS_OK && i < response->audit_log->n_items;
         i++) {
        const Holdfast__AuditEntry *e = response->audit_log->items[i];
        text_appendf(&page,
                     "%" PRIu64 " %" PRIu64 " %" PRId64 " %s %s|%s|%s|%s|%s|%" PRIu64 "|%s|%" PRId64
                     "|%s\n",
                     e->id, e->number, e->time_ms, e->action, e->outcome, e->credential, e->person,
                     e->address, e->about, e->order, e->user, e->amount, e->reason);
    }
}

static void unused_cb(struct requester *r)
{
    (void)r;
}

static void ask(struct order_reads *reads, Holdfast__ListAuditLog *list)
{
    static struct requester_callbacks callbacks = {respond_cb, unused_cb};
    static struct requester caller = {.callbacks = &callbacks, .references = 1};
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    uint64_t end_ms = clock_monotonic_ms() + DEADLINE_MS;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG;
    request.list_audit_log = list;
    answered = false;
    assert_true(order_reads_take(reads, &caller, &request));
    while (!answered) {
        assert_true(clock_monotonic_ms() < end_ms);
        (void)uv_run(group.loop, UV_RUN_NOWAIT);
    }
}

/* The whole list, in pages of seven. */
static char *list_all(struct order_reads *reads, const Holdfast__ListAuditLog *filter)
{
    Holdfast__ListAuditLog list = *filter;
    char at[32] = "";
    text_clear(&page);
    list.limit = 7;
    do {
        list.cursor = at;
        ask(reads, &list);
        assert_int_equal(status, HOLDFAST__STATUS__STATUS_OK);
        memcpy(at, cursor, sizeof at);
    } while (at[0] != '\0');
    return strdup(text_cstring(&page));
}

static void done_cb(void *ctx)
{
    *(bool *)ctx = true;
}

#define FILTERS 16
static void test_memory_and_postgres_say_the_same(void **unused)
{
    (void)unused;
    static const struct archive_config config = {.servers = &servers,
                                                 .cluster_id = {0x00, 0x11, 0x22, 0x33, 0x44, 0x55,
                                                                0x66, 0x77, 0x88, 0x99, 0xaa, 0xbb,
                                                                0xcc, 0xdd, 0xee, 0xff}};
    static char order[ORDER_ID_TEXT_SIZE];
    struct archive_config with_loop = config;
    with_loop.loop = group.loop;
    assert_int_equal(archive_create(&with_loop, &group.archive), 0);
    struct order_reads *reads = order_reads_create(&group);
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    order_id_format(ORDER, order);
    act_often(200);

    Holdfast__ListAuditLog filters[FILTERS];
    char *expected[FILTERS];
    for (size_t i = 0; i < FILTERS; i++) {
        holdfast__list_audit_log__init(&filters[i]);
    }
    filters[1].by = "ann";
    filters[2].by = "warehouse/tom";
    filters[3].by = "berlin-1";
    filters[4].by = "J\xc3\xb6rg \"J\" O'Neill\\";
    filters[5].by = "an";
    filters[6].action = "stock.adjust";
    filters[7].action = "stock";
    filters[8].action = "stoc";
    filters[9].about = "A";
    filters[10].about = "bob";
    filters[11].about = order;
    filters[12].about = "4";
    filters[13].refused = true;
    filters[14].from_ms = 1500;
    filters[14].to_ms = 2000;
    filters[15].by = "tom";
    filters[15].action = "member";
    filters[15].from_ms = 1501;
    for (size_t i = 0; i < FILTERS; i++) { /* all from memory */
        expected[i] = list_all(reads, &filters[i]);
        bool finds = i != 5 && i != 8;
        assert_true((expected[i][0] != '\0') == finds);
    }
    copy_all(c);
    for (size_t i = 0; i < FILTERS; i++) { /* all from PostgreSQL */
        char *now = list_all(reads, &filters[i]);
        assert_string_equal(now, expected[i]);
        free(now);
    }
    act_often(30); /* some of both */
    PQclear(pg_fixture_query(conn, "DELETE FROM holdfast.audit_log WHERE number > 190"));
    char *both = list_all(reads, &filters[0]), *tail = strstr(both, expected[0]);
    assert_non_null(tail);
    size_t lines = 0;
    for (const char *at = both; at < tail; at = strchr(at, '\n') + 1) {
        lines++;
    }
    assert_int_equal(lines, 30);
    free(both);

    Holdfast__ListAuditLog wrong = HOLDFAST__LIST_AUDIT_LOG__INIT;
    wrong.cursor = "x";
    ask(reads, &wrong);
    assert_int_equal(status, HOLDFAST__STATUS__STATUS_MALFORMED);
    wrong.cursor = "";
    wrong.limit = 501;
    ask(reads, &wrong);
    assert_int_equal(status, HOLDFAST__STATUS__STATUS_MALFORMED);

    bool gone = false;
    order_reads_end(reads);
    archive_destroy(group.archive, done_cb, &gone);
    while (!gone) {
        (void)uv_run(group.loop, UV_RUN_NOWAIT);
    }
    order_reads_destroy(reads);
    audit_copy_destroy(c);
    for (size_t i = 0; i < FILTERS; i++) {
        free(expected[i]);
    }
    text_close(&page);
}

/* Each text appears once as the credential, once as a revoked credential, once as a SKU and once as an API key. */
static void test_c_and_sql_erase_the_same_staff(void **unused)
{
    static const char *const texts[] = {"warehouse/42", "shoe/42",   "gateway/42", "shop/42",
                                        "node/42",      "a/b/42",    "/42",        "42",
                                        "admin/142",    "admin/42/", "a b/42",     "\xc3\xa9/42"};
    static const char *const actions[] = {"sku.put", "credential.revoke", "sku.put", "key.add"};
    char sql[400];
    long long changed = 0;
    (void)unused;
    struct audit_copy *c = audit_copy_create(&group);
    own_database(HOME);
    act();
    copy_all(c);
    audit_copy_destroy(c);
    for (size_t i = 0; i < 4 * ARRAY_COUNT(texts); i++) {
        const char *action = actions[i % 4];
        const char *credential = i % 4 == 0 ? texts[i / 4] : "admin/ann",
                   *about = i % 4 == 0 ? "A" : texts[i / 4];
        const struct person_entry entry = {str_from(action), str_from(credential),
                                           STR_LITERAL("ann"), str_from(about)};
        long long named = person_is_staff_in(&entry, STR_LITERAL("42")) ? 1 : 0;
        snprintf(sql, sizeof sql,
                 "UPDATE holdfast.audit_log SET action = '%s', credential = '%s', person = 'ann', "
                 "about = '%s'",
                 action, credential, about);
        PQclear(pg_fixture_query(conn, sql));
        assert_int_equal(
            pg_fixture_number(conn,
                              "SELECT holdfast.erase_in_audit_log('42', 'erased-1', true, true)"),
            named);
        assert_int_equal(rows("credential || about LIKE '%/erased-1%'"), named);
        changed += named;
    }
    /* The first two texts, but not as SKUs; and as keys, the eight whose first slash precedes 42. */
    assert_int_equal(changed, 4 + 8);
}

int main(int argc, char **argv)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_all_come_once),
        TEST(test_connections_and_servers_end),
        TEST(test_the_database_is_not_ready),
        TEST(test_only_the_leader),
        TEST(test_the_oldest_are_lost),
        TEST(test_latin1),
        TEST(test_a_cut_character),
        TEST(test_a_stuck_copy_is_reported),
        TEST(test_bulk_changes_wait_for_a_copy_that_advances),
        TEST(test_a_new_database_is_used_while_bulk_changes_wait),
        TEST(test_memory_and_postgres_say_the_same),
        TEST(test_c_and_sql_erase_the_same_staff),
    };
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    pg_fixture_start(&server, "");
    int rv = cmocka_run_group_tests(tests, NULL, NULL);
    pg_fixture_stop(&server);
    return rv;
}
