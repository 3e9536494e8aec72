/* What the persister wrote, read by the archive: every order as it was, and never "there is none" by a
 * database that cannot know.
 *
 * PERSISTER_SEED=N persister_archive [TEST] */
#include "engine/views.h"
#include "persister_node.h"
#include "proto/record/shard.h"
#include "storage/postgres/connection/connect.h"
#include "storage/postgres/reader/archive.h"
#include "storage/postgres/reader/archive_rows.h"

/* Of a step that must be quick: a stall of the machine delays one attempt, a fault delays all. */
#define ATTEMPTS_MAX 5

#define EVENTS 6000
#define QUESTIONS_OPEN                                                                             \
    50 /* at a time: few enough for a busy machine to answer within the time limit */

struct reader {
    struct archive *archive;
    uint32_t open; /* questions */
    uint32_t answered;
    bool gone;
};

struct question {
    struct reader *reader;
    struct archive_answer *answer;
    uint32_t position; /* among the answers */
};

static void answered_cb(void *ctx, struct archive_answer *answer)
{
    struct question *q = ctx;
    assert_null(q->answer);
    q->answer = answer;
    q->position = q->reader->answered++;
    q->reader->open--;
}

static bool none_open(void *ctx)
{
    return ((struct reader *)ctx)->open == 0;
}

static bool is_gone(void *ctx)
{
    return ((struct reader *)ctx)->gone;
}

static void gone_cb(void *ctx)
{
    ((struct reader *)ctx)->gone = true;
}

static void reader_open(struct reader *r, const char *url, const uint8_t cluster_id[16])
{
    *r = (struct reader){.open = 0};
    const struct postgres_servers servers = {.items = {{"main", url}}, .count = 1};
    struct archive_config config = {.loop = &loop, .servers = &servers};
    memcpy(config.cluster_id, cluster_id, sizeof config.cluster_id);
    assert_int_equal(archive_create(&config, &r->archive), 0);
}

static void reader_close(struct reader *r)
{
    archive_destroy(r->archive, gone_cb, r);
    run_until(is_gone, NULL, r);
    assert_int_equal(r->open, 0);
}

static void ask(struct reader *r, struct question *q, uint64_t id, uint64_t persisted)
{
    *q = (struct question){.reader = r};
    r->open++;
    archive_get_order(r->archive, id, persisted, DETAIL_CONSUMED, answered_cb, q);
    assert_null(q->answer); /* never before it returns */
}

static enum archive_outcome ask_one(struct reader *r, uint64_t id, uint64_t persisted,
                                    char reason[static 256])
{
    struct question q;
    ask(r, &q, id, persisted);
    run_until(none_open, NULL, r);
    enum archive_outcome outcome = q.answer->outcome;
    assert_int_equal(q.answer->count, outcome == ARCHIVE_FOUND ? 1 : 0);
    assert_true(outcome != ARCHIVE_FOUND || q.answer->orders[0].id == id);
    memcpy(reason, q.answer->reason, sizeof q.answer->reason);
    archive_answer_free(q.answer);
    return outcome;
}

/* A database with all events of the source. */
static void write_events(struct event_source *source, char *url, size_t size)
{
    struct node n;
    fresh_database(url, size);
    event_source_init(source, seed, SHARDS, EVENTS, false);
    node_create(&n, source, url);
    node_lead(&n, 7);
    run_until(all_acked, NULL, &n);
    node_destroy(&n);
}

/* Every order as the events left it, in the order of ids: the caller frees it. */
static struct order_view *final_orders(const struct event_source *source)
{
    struct order_view *orders = calloc(source->orders_count, sizeof *orders);
    assert_non_null(orders);
    for (uint64_t i = 1; i <= source->count; i++) {
        struct event_view v;
        event_source_read(source, i, &v);
        if (v.order.id != 0 && v.kind != EVENT_PAYMENT_REJECTED) {
            struct order_view *o = &orders[source->events[i - 1].order];
            *o = v.order;
            o->changed_ms = v.time_ms;
            o->changed_index = v.index;
        }
    }
    return orders;
}

static void expect_equal(const struct order_view *is, const struct order_view *must)
{
    assert_int_equal(is->id, must->id);
    assert_int_equal(is->version, must->version);
    assert_true(str_equal(is->sale, must->sale));
    assert_true(str_equal(is->user, must->user));
    assert_int_equal(is->status, must->status);
    assert_string_equal(is->currency, must->currency);
    assert_int_equal(is->amount, must->amount);
    assert_int_equal(is->created_ms, must->created_ms);
    assert_int_equal(is->pay_by_ms, must->pay_by_ms);
    assert_int_equal(is->changed_ms, must->changed_ms);
    assert_int_equal(is->created_index, must->created_index);
    assert_int_equal(is->changed_index, must->changed_index);
    assert_int_equal(is->from_line, must->from_line);
    assert_int_equal(is->lines_count, must->lines_count);
    for (uint32_t i = 0; i < must->lines_count; i++) {
        assert_true(str_equal(is->lines[i].sku, must->lines[i].sku));
        assert_int_equal(is->lines[i].quantity, must->lines[i].quantity);
        assert_int_equal(is->lines[i].unit_price, must->lines[i].unit_price);
    }
}

static void test_every_order(void **unused)
{
    (void)unused;
    char url[160], reason[256];
    struct event_source source;
    struct reader r;
    write_events(&source, url, sizeof url);
    reader_open(&r, url, cluster);
    struct order_view *orders = final_orders(&source);
    struct question *questions = calloc(source.orders_count, sizeof *questions);
    assert_non_null(questions);
    for (size_t i = 0; i < source.orders_count; i += QUESTIONS_OPEN) {
        for (size_t k = i; k < source.orders_count && k < i + QUESTIONS_OPEN; k++) {
            ask(&r, &questions[k], orders[k].id, source.count);
        }
        run_until(none_open, NULL, &r);
    }
    for (size_t i = 0; i < source.orders_count; i++) {
        assert_int_equal(questions[i].answer->outcome, ARCHIVE_FOUND);
        assert_int_equal(questions[i].answer->count, 1);
        expect_equal(&questions[i].answer->orders[0], &orders[i]);
        archive_answer_free(questions[i].answer);
    }
    /* The same place in another batch, and another shard. */
    assert_int_equal(ask_one(&r, orders[0].id + (100ull << 40), source.count, reason),
                     ARCHIVE_ABSENT);
    assert_int_equal(ask_one(&r, orders[0].id ^ 1, source.count, reason), ARCHIVE_ABSENT);
    reader_close(&r);
    free(orders);
    free(questions);
    event_source_close(&source);
}

/* All pages of a list, which must be exactly the orders that match, newest first. Returns how many pages. */
static unsigned expect_list(struct reader *r, struct order_filter filter, uint32_t limit,
                            uint64_t persisted, const struct order_view *orders, size_t count)
{
    unsigned pages = 0;
    const struct order_filter wanted = filter;
    do {
        struct question q = {.reader = r};
        const struct archive_list list = {
            .filter = &filter,
            .limit = limit,
            .shards = SHARDS,
            .user_shard = shard_of_user(filter.user, SHARDS),
            .persisted = persisted,
        };
        r->open++;
        pages++;
        archive_list_orders(r->archive, &list, answered_cb, &q);
        run_until(none_open, NULL, r);
        assert_int_equal(q.answer->outcome, ARCHIVE_FOUND);
        assert_true(q.answer->count <= limit);
        for (uint32_t i = 0; i < q.answer->count; i++) {
            while (count > 0 && !order_filter_matches(&filter, &orders[count - 1])) {
                count--;
            }
            assert_true(count > 0);
            expect_equal(&q.answer->orders[i], &orders[--count]);
        }
        assert_true(q.answer->complete_from == 0 || filter.before == 0 ||
                    q.answer->complete_from < filter.before);
        filter.before = q.answer->complete_from;
        archive_answer_free(q.answer);
    } while (filter.before != 0);
    while (count > 0) {
        assert_false(order_filter_matches(&wanted, &orders[--count]));
    }
    return pages;
}

static void test_lists(void **unused)
{
    (void)unused;
    char url[160];
    struct event_source source;
    struct reader r;
    write_events(&source, url, sizeof url);
    reader_open(&r, url, cluster);
    struct order_view *orders = final_orders(&source);
    struct prng p = prng_init(seed + 1);
    for (int i = 0; i < 60; i++) {
        const struct order_view *one = &orders[prng_below(&p, source.orders_count)];
        const struct order_view *other = &orders[prng_below(&p, source.orders_count)];
        struct order_filter f = {.before = 0};
        f.user = prng_one_in(&p, 3) ? one->user : f.user;
        f.sale = prng_one_in(&p, 2) ? one->sale : f.sale;
        f.statuses = prng_one_in(&p, 2) ? (uint32_t)prng_below(&p, 1u << 7) & ~1u : 0;
        f.from_ms = prng_one_in(&p, 3) ? one->created_ms : 0;
        f.to_ms = prng_one_in(&p, 3) ? other->created_ms : 0;
        f.before = prng_one_in(&p, 5) ? other->id : 0;
        expect_list(&r, f, 10 + (uint32_t)prng_below(&p, 491), source.count, orders,
                    source.orders_count);
    }
    /* What looks like SQL is a text. */
    struct order_filter odd = {.user = STR_LITERAL("a' OR true --"), .sale = STR_LITERAL("\\'")};
    assert_int_equal(expect_list(&r, odd, 10, source.count, orders, source.orders_count), 1);

    /* A rare one behind many others is found page by page. */
    PGconn *c = pg_fixture_connect(url);
    PQclear(pg_fixture_query(c,
                             "INSERT INTO holdfast.orders SELECT id << 12, 3, 'expired', 2, 1, "
                             "now(), now(), now(), 1, 1, 'EUR',"
                             " 'many', 'u' FROM generate_series(1, 50000) AS id;"
                             "INSERT INTO holdfast.order_lines SELECT id << 12, 3, 1, 1, 1, 's' "
                             "FROM generate_series(1, 50000) AS id;"
                             "UPDATE holdfast.orders SET status = 'refunded' WHERE id = 1 << 12"));
    PQfinish(c);
    struct order_filter rare = {.sale = STR_LITERAL("many"), .statuses = 1u << ORDER_REFUNDED};
    uint32_t found = 0;
    unsigned pages = 0;
    do {
        struct question q = {.reader = &r};
        const struct archive_list list = {&rare, 10, SHARDS, 0, source.count};
        r.open++;
        archive_list_orders(r.archive, &list, answered_cb, &q);
        run_until(none_open, NULL, &r);
        assert_int_equal(q.answer->outcome, ARCHIVE_FOUND);
        found += q.answer->count;
        rare.before = q.answer->complete_from;
        pages++;
        archive_answer_free(q.answer);
    } while (rare.before != 0);
    assert_int_equal(found, 1);
    assert_int_equal(pages, 3);
    reader_close(&r);
    free(orders);
    event_source_close(&source);
}

/* One of several servers, and not the one with the first shard: old orders are found behind many newer ones at once. */
static void test_old_ones_elsewhere(void **unused)
{
    (void)unused;
    char url[160], sql[320];
    struct event_source source;
    write_events(&source, url, sizeof url);
    struct archive_question q = {.limit = 10, .is_one_of_several = true};
    struct order_view *orders = final_orders(&source);
    q.filter.to_ms = orders[source.orders_count - 1].created_ms + 1;
    PGconn *c = pg_fixture_connect(url);
    snprintf(sql, sizeof sql,
             "SELECT holdfast.give_up_shard(0, 'b'); INSERT INTO holdfast.orders"
             " SELECT (1::bigint << 62) + n, 3, 'expired', 2, 1, t, t, t, 1, 1, 'EUR', 'new', 'u'"
             " FROM generate_series(1, 5000) n, to_timestamp(%" PRId64 ") t",
             q.filter.to_ms / 1000 + 60);
    PQclear(pg_fixture_query(c, sql));
    struct text query = TEXT_INIT;
    archive_write_sql(&q, &(struct archive_session){0}, DEADLINE_MS, &query);
    PGresult *rows = pg_fixture_query(c, text_cstring(&query));
    struct archive_answer *answer = archive_read_rows(&q, cluster, rows, 0);
    assert_int_equal(answer->outcome, ARCHIVE_FOUND);
    assert_int_equal(answer->count, q.limit);
    archive_answer_free(answer);
    PQclear(rows);
    PQfinish(c);
    text_close(&query);
    free(orders);
    event_source_close(&source);
}

/* Planning is most of the cost of a user's list, and PostgreSQL locks each partition that it plans for. */
static void test_a_users_list_opens_one_shard(void **unused)
{
    (void)unused;
    char url[160];
    struct event_source source;
    write_events(&source, url, sizeof url);
    const struct archive_question q = {
        .filter.user = STR_LITERAL("u"), .shard = 3, .limit = 10, .with_consumed = true};
    struct text query = TEXT_INIT;
    text_appendf(&query, "BEGIN;");
    archive_write_sql(&q, &(struct archive_session){0}, DEADLINE_MS, &query);
    PGconn *c = pg_fixture_connect(url);
    PQclear(pg_fixture_query(c, text_cstring(&query)));
    assert_int_equal(pg_fixture_number(c, "SELECT count(DISTINCT pg_get_expr(relpartbound, oid))"
                                          " FROM pg_locks JOIN pg_class ON oid = relation"
                                          " WHERE pid = pg_backend_pid()"),
                     1);
    PQfinish(c);
    text_close(&query);
    event_source_close(&source);
}

/* An order is read by a prepared statement, which survives a migration and is prepared again in a new session. */
static void test_plans_are_kept(void **unused)
{
    (void)unused;
    static const char *const disturbances[] = {
        "SELECT 1", "ALTER TABLE holdfast.orders ADD COLUMN newer text",
        ("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
         " WHERE application_name = 'holdfast archive'")};
    char url[160], reason[256];
    struct event_source source;
    struct reader r;
    write_events(&source, url, sizeof url);
    PGconn *c = pg_fixture_connect(url);
    reader_open(&r, url, cluster);
    for (size_t i = 0; i < ARRAY_COUNT(disturbances); i++) {
        PQclear(pg_fixture_query(c, disturbances[i]));
        for (int k = 0; k < 4; k++) {
            assert_int_equal(ask_one(&r, source.orders[0].id, source.count, reason), ARCHIVE_FOUND);
        }
        assert_true(pg_fixture_number(
                        c,
                        "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()"
                        " AND query LIKE 'SET %EXECUTE%' AND query NOT LIKE '%SELECT%'") > 0);
    }
    reader_close(&r);
    PQfinish(c);
    event_source_close(&source);
}

/* What is not the cluster's database, or not all of it, says neither yes nor no. */
static void test_a_database_that_cannot_know(void **unused)
{
    (void)unused;
    char url[160], reason[256];
    struct event_source source;
    struct reader r;
    write_events(&source, url, sizeof url);
    uint64_t id = source.orders[0].id;

    reader_open(&r, url, cluster);
    assert_int_equal(ask_one(&r, id, source.count + 1, reason), ARCHIVE_AWAY);
    assert_non_null(strstr(reason, "lacks orders"));
    assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_FOUND);
    reader_close(&r);

    const uint8_t other[16] = {1};
    reader_open(&r, url, other);
    assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_AWAY);
    assert_non_null(strstr(reason, "another cluster"));
    reader_close(&r);

    fresh_database(url, sizeof url);
    reader_open(&r, url, cluster);
    assert_int_equal(ask_one(&r, id, 1, reason), ARCHIVE_AWAY);
    assert_non_null(strstr(reason, "no orders of this cluster"));
    reader_close(&r);

    pg_fixture_create_database(&server, "unmigrated", url, sizeof url);
    reader_open(&r, url, cluster);
    assert_int_equal(ask_one(&r, id, 1, reason), ARCHIVE_AWAY);
    assert_non_null(strstr(reason, "migrate up"));
    reader_close(&r);
    event_source_close(&source);
}

static void test_server_goes_and_comes(void **unused)
{
    (void)unused;
    char url[160], reason[256];
    struct event_source source;
    struct reader r;
    write_events(&source, url, sizeof url);
    uint64_t id = source.orders[0].id;
    reader_open(&r, url, cluster);
    assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_FOUND);

    /* Nobody notices a connection that broke while there is a server. */
    PGconn *c = pg_fixture_connect(server.url);
    for (int i = 0; i < 20; i++) {
        PQclear(pg_fixture_query(c, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                                    "WHERE application_name = 'holdfast archive'"));
        assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_FOUND);
    }
    PQfinish(c);

    pg_fixture_crash(&server);
    assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_AWAY);
    assert_non_null(strstr(reason, "is PostgreSQL running there?"));
    uint64_t begun_ms;
    int attempts = 0;
    do { /* nobody waits for the timeout */
        assert_true(attempts++ < ATTEMPTS_MAX);
        begun_ms = clock_monotonic_ms();
        assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_AWAY);
    } while (clock_monotonic_ms() - begun_ms >= ARCHIVE_TIMEOUT_MS / 2);
    pg_fixture_restart(&server);
    begun_ms = clock_monotonic_ms();
    while (ask_one(&r, id, source.count, reason) == ARCHIVE_AWAY) {
        assert_true(clock_monotonic_ms() - begun_ms < DEADLINE_MS);
        uv_sleep(20);
    }
    reader_close(&r);
    event_source_close(&source);
}

/* A query that waits for a lock: its question and those behind it end in time. */
static void test_a_server_that_is_stuck(void **unused)
{
    (void)unused;
    char url[160], reason[256];
    struct event_source source;
    struct reader r;
    struct question questions[ARCHIVE_QUESTIONS_MAX + 10];
    write_events(&source, url, sizeof url);
    uint64_t id = source.orders[0].id;
    reader_open(&r, url, cluster);
    PGconn *c = pg_fixture_connect(url);
    PQclear(pg_fixture_query(c, "BEGIN; LOCK TABLE holdfast.orders"));
    uint64_t begun_ms = clock_monotonic_ms();
    for (size_t i = 0; i < ARRAY_COUNT(questions); i++) {
        ask(&r, &questions[i], id, source.count);
    }
    run_until(none_open, NULL, &r);
    uint64_t taken_ms = clock_monotonic_ms() - begun_ms;
    assert_in_range(taken_ms, ARCHIVE_TIMEOUT_MS - 100, ARCHIVE_TIMEOUT_MS + 15000);
    for (size_t i = 0; i < ARRAY_COUNT(questions); i++) {
        assert_int_equal(questions[i].answer->outcome, ARCHIVE_AWAY);
        assert_non_null(strstr(questions[i].answer->reason,
                               i < ARCHIVE_QUESTIONS_MAX ? "too slow" : "too many"));
        archive_answer_free(questions[i].answer);
    }
    PQclear(pg_fixture_query(c, "COMMIT"));
    assert_int_equal(ask_one(&r, id, source.count, reason), ARCHIVE_FOUND);

    /* The end does not wait for the server. */
    PQclear(pg_fixture_query(c, "BEGIN; LOCK TABLE holdfast.orders"));
    int attempts = 0;
    do {
        assert_true(attempts < ATTEMPTS_MAX);
        if (attempts++ > 0) {
            reader_open(&r, url, cluster);
        }
        ask(&r, &questions[0], id, source.count);
        ask(&r, &questions[1], id, source.count);
        uv_sleep(50);
        begun_ms = clock_monotonic_ms();
        reader_close(&r);
        taken_ms = clock_monotonic_ms() - begun_ms;
        for (int i = 0; i < 2; i++) {
            assert_int_equal(questions[i].answer->outcome, ARCHIVE_AWAY);
            archive_answer_free(questions[i].answer);
        }
    } while (taken_ms >= ARCHIVE_TIMEOUT_MS / 2);
    PQfinish(c);
    event_source_close(&source);
}

/* A lock stops the first question until the others are in the queue. */
static void test_an_order_passes_searches(void **unused)
{
    (void)unused;
    char url[160];
    struct event_source source;
    struct reader r;
    struct question first, searches[3], last;
    write_events(&source, url, sizeof url);
    const struct order_filter filter = {.unshipped = true};
    const struct archive_list search = {
        .filter = &filter, .limit = 1, .shards = SHARDS, .persisted = source.count};
    reader_open(&r, url, cluster);
    PGconn *c = pg_fixture_connect(url);
    PQclear(pg_fixture_query(c, "BEGIN; LOCK TABLE holdfast.orders"));
    ask(&r, &first, source.orders[0].id, source.count);
    for (struct question *q = searches; q < searches + ARRAY_COUNT(searches); q++) {
        *q = (struct question){.reader = &r};
        r.open++;
        archive_list_orders(r.archive, &search, answered_cb, q);
    }
    ask(&r, &last, source.orders[1].id, source.count);
    PQclear(pg_fixture_query(c, "COMMIT"));
    run_until(none_open, NULL, &r);

    assert_int_equal(last.answer->outcome, ARCHIVE_FOUND);
    for (struct question *q = searches; q < searches + ARRAY_COUNT(searches); q++) {
        assert_true(last.position < q->position);
        archive_answer_free(q->answer);
    }
    archive_answer_free(first.answer);
    archive_answer_free(last.answer);
    reader_close(&r);
    PQfinish(c);
    event_source_close(&source);
}

/* The server ends sessions that rest: whoever connects keeps its own. */
static void test_idle_sessions_are_kept(void **unused)
{
    (void)unused;
    char url[256], error[CONNECT_ERROR_SIZE];
    pg_fixture_create_database(&server, "resting", url, sizeof url);
    PGconn *c = pg_fixture_connect(url);
    if (PQserverVersion(c) >= 140000) {
        PQclear(pg_fixture_query(c, "ALTER DATABASE resting SET idle_session_timeout = '1s'"));
        for (enum connect_purpose purpose = CONNECT_READ; purpose <= CONNECT_SESSION; purpose++) {
            const struct connect_config config = {.url = url, .purpose = purpose};
            PGconn *ours = connect_database(&config, error);
            assert_non_null(ours);
            PGresult *r = pg_fixture_query(ours, "SHOW idle_session_timeout");
            assert_string_equal(PQgetvalue(r, 0, 0), "0");
            PQclear(r);
            PQfinish(ours);
        }
    }
    PQfinish(c);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_order),
        cmocka_unit_test(test_lists),
        cmocka_unit_test(test_old_ones_elsewhere),
        cmocka_unit_test(test_a_users_list_opens_one_shard),
        cmocka_unit_test(test_plans_are_kept),
        cmocka_unit_test(test_a_database_that_cannot_know),
        cmocka_unit_test(test_server_goes_and_comes),
        cmocka_unit_test(test_a_server_that_is_stuck),
        cmocka_unit_test(test_an_order_passes_searches),
        cmocka_unit_test(test_idle_sessions_are_kept),
    };
    return persister_run_tests(argc, argv, tests, ARRAY_COUNT(tests));
}
