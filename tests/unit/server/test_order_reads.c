/* Lists of orders, and the payments of one, while PostgreSQL reads, lags, or is away, and where there is none. The state is real; PostgreSQL is
 * played by the test, so that each event comes when the test wants it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"
#include "server/group/reads/order_reads.h"
#include "storage/postgres/reader/archive.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/sale_change_json.h"
#include "tests/unit/engine/apply.h"

#define SHARDS       2
#define CLOSES_MS    5000
#define RETENTION_MS 1000
#define LISTED_MAX   500

/* ---- PostgreSQL ---- */

static struct {
    unsigned count; /* of questions */
    uint64_t persisted;
    archive_cb cb;
    void *ctx;
} asked;

void archive_list_orders(struct archive *a, const struct archive_list *list, archive_cb cb,
                         void *ctx)
{
    (void)a;
    asked.count++;
    asked.persisted = list->persisted;
    asked.cb = cb;
    asked.ctx = ctx;
}

void archive_answer_free(struct archive_answer *answer)
{
    free(answer);
}

void archive_get_order(struct archive *a, uint64_t id, uint64_t persisted,
                       enum archive_detail detail, archive_cb cb, void *ctx)
{
    assert_int_equal(detail, DETAIL_CONSUMED);
    (void)a, (void)id;
    asked.count++;
    asked.persisted = persisted;
    asked.cb = cb;
    asked.ctx = ctx;
}

void archive_list_history(struct archive *a, const struct archive_history *history, archive_cb cb,
                          void *ctx)
{
    (void)a;
    asked.count++;
    asked.persisted = history->persisted;
    asked.cb = cb;
    asked.ctx = ctx;
}

void persister_append_text(struct text *t, struct str s)
{
    (void)t, (void)s;
    fail();
}

void sale_change_write_fields(struct text *t, const struct sale_change_view *v)
{
    (void)t, (void)v;
    fail();
}

/* Answers the last question with these orders, read when the database had the events up to persisted. */
static void answer_rows(const uint64_t *ids, uint32_t count, uint64_t persisted)
{
    struct archive_answer *a = calloc(1, sizeof *a + count * sizeof a->orders[0]);
    assert_non_null(a);
    a->outcome = ARCHIVE_FOUND;
    a->persisted = persisted;
    for (; a->count < count; a->count++) {
        a->orders[a->count] = (struct order_view){.id = ids[a->count],
                                                  .status = ORDER_CANCELLED,
                                                  .sale = STR_LITERAL("S"),
                                                  .user = STR_LITERAL("u")};
    }
    asked.cb(asked.ctx, a);
}

static void answer_away(void)
{
    struct archive_answer *a = calloc(1, sizeof *a);
    assert_non_null(a);
    a->outcome = ARCHIVE_AWAY;
    snprintf(a->reason, sizeof a->reason, "server b is down");
    asked.cb(asked.ctx, a);
}

/* ---- the caller ---- */

static struct {
    unsigned count; /* of responses */
    Holdfast__Status status;
    bool away;
    uint64_t ids[LISTED_MAX];
    int64_t shipped_changes[LISTED_MAX]; /* of a stock history, whose `ids` are sequences */
    size_t ids_count;
    char cursor[80];
    uint64_t paid_order;
    size_t money_count; /* payments and refunds of an order, and the last of them */
    int64_t refunded_amount, returned_ms;
} got;

static void respond_cb(struct requester *r, const Holdfast__Response *response)
{
    (void)r;
    got.count++;
    got.status = response->status;
    got.away = response->archive_away;
    got.ids_count = 0;
    snprintf(got.cursor, sizeof got.cursor, "%s", response->next_cursor);
    if (response->body_case == HOLDFAST__RESPONSE__BODY_ORDERS) {
        got.paid_order = response->orders->paid_order;
        for (size_t i = 0; i < response->orders->n_items; i++) {
            got.ids[got.ids_count++] = response->orders->items[i]->id;
        }
    }
    if (response->body_case == HOLDFAST__RESPONSE__BODY_STOCK_CHANGES) {
        for (size_t i = 0; i < response->stock_changes->n_items; i++) {
            const Holdfast__StockChange *change = response->stock_changes->items[i];
            got.shipped_changes[got.ids_count] = change->shipped_change;
            got.ids[got.ids_count++] = change->sequence;
        }
    }
    if (response->body_case == HOLDFAST__RESPONSE__BODY_ORDER_MONEY) {
        got.money_count = response->order_money->n_items;
        const Holdfast__Money *last = response->order_money->items[got.money_count - 1];
        got.refunded_amount = last->refunded_amount;
        got.returned_ms = last->returned_ms;
    }
}

static void unused_cb(struct requester *r)
{
    (void)r;
}

static struct requester_callbacks callbacks = {respond_cb, unused_cb};
static struct requester caller = {.callbacks = &callbacks, .references = 1};

/* ---- the state ---- */

static struct group group;
static struct order_reads *reads;
static uint64_t applied;

static struct reply apply(int64_t time_ms, struct command *c)
{
    c->scope = c->scope.len > 0 ? c->scope : STR_LITERAL("t");
    return apply_command(group.engine, ++applied, time_ms, c);
}

static void put_sale(const char *id, int64_t closes_ms)
{
    struct command sale = {.kind = COMMAND_SALE_PUT};
    sale.sale_put = (struct command_sale){.id = str_from(id),
                                          .currency = "EUR",
                                          .opens_ms = 1000,
                                          .closes_ms = closes_ms,
                                          .orders_per_user_max = 1000000,
                                          .payment_timeout_ms = 1000000,
                                          .offers_count = 1};
    sale.sale_put.offers[0] =
        (struct command_offer){.sku = STR_LITERAL("A"), .unit_price = 1, .units_per_order_max = 1};
    assert_int_equal(apply(1000, &sale).result, RESULT_OK);
}

static int setup(void **unused)
{
    (void)unused;
    memset(&asked, 0, sizeof asked);
    memset(&got, 0, sizeof got);
    applied = 0;
    group = (struct group){.engine = engine_create(),
                           .loop = uv_default_loop(),
                           .archive = (struct archive *)(void *)&group};
    struct command init = {.kind = COMMAND_INIT};
    init.init.shards = SHARDS;
    init.init.limits =
        (struct command_limits){8, 8, 64, 64, 16384, 64, 1, 65536, 1000, RETENTION_MS};
    assert_int_equal(apply(1000, &init).result, RESULT_OK);
    struct command sku = {.kind = COMMAND_SKU_PUT};
    sku.sku_put.sku = STR_LITERAL("A");
    assert_int_equal(apply(1000, &sku).result, RESULT_OK);
    struct command stock = {.kind = COMMAND_STOCK_ADJUST, .key = STR_LITERAL("s")};
    stock.stock_adjust.sku = STR_LITERAL("A");
    stock.stock_adjust.delta = 1000000;
    assert_int_equal(apply(1000, &stock).result, RESULT_OK);
    put_sale("S", CLOSES_MS);
    reads = order_reads_create(&group);
    return 0;
}

static int teardown(void **unused)
{
    (void)unused;
    order_reads_end(reads);
    order_reads_destroy(reads);
    engine_destroy(group.engine);
    return 0;
}

static uint64_t place(const char *sale, const char *user)
{
    char key[32];
    snprintf(key, sizeof key, "k%llu", (unsigned long long)applied);
    struct command c = {.kind = COMMAND_ORDER_PLACE, .key = str_from(key)};
    c.order_place.sale = str_from(sale);
    c.order_place.user = str_from(user);
    c.order_place.lines_count = 1;
    c.order_place.lines[0] = (struct command_line){.sku = STR_LITERAL("A"), .quantity = 1};
    struct reply r = apply(2000, &c);
    assert_int_equal(r.result, RESULT_OK);
    return r.order;
}

/* An order that may leave memory after its sale. */
static uint64_t place_finished(const char *sale, const char *user)
{
    uint64_t id = place(sale, user);
    struct command c = {.kind = COMMAND_ORDER_CANCEL};
    c.order_cancel.order = id;
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
    return id;
}

/* PostgreSQL has all events so far of this shard. */
static void acknowledge(uint32_t shard)
{
    struct command c = {.kind = COMMAND_PERSIST_ACK};
    c.persist_ack.count = 1;
    c.persist_ack.acks[0] = (struct command_ack){shard, engine_events_next(group.engine) - 1};
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
}

/* Orders of past sales whose events are acknowledged leave memory. */
static void pass_time(int64_t time_ms)
{
    for (int i = 0; i < 4; i++) {
        apply_encoded(group.engine, ++applied, time_ms, NULL, 0);
    }
}

static bool in_memory(uint64_t id)
{
    struct order_view v;
    return engine_get_order(group.engine, id, &v);
}

static void list_of(const char *sale, const char *user, uint32_t limit, const char *cursor)
{
    Holdfast__List body = HOLDFAST__LIST__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.sale = (char *)(uintptr_t)sale;
    body.user = (char *)(uintptr_t)user;
    body.limit = limit;
    body.cursor = (char *)(uintptr_t)cursor;
    body.archive = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_ORDERS;
    request.list_orders = &body;
    assert_true(order_reads_take(reads, &caller, &request));
}

static void list(const char *sale, uint32_t limit, const char *cursor)
{
    list_of(sale, "", limit, cursor);
}

static const char *user_of(uint32_t shard)
{
    static char users[SHARDS][8];
    for (int i = 0; users[shard][0] == '\0'; i++) {
        char user[8];
        snprintf(user, sizeof user, "u%d", i);
        if (shard_of_user(str_from(user), SHARDS) == shard) {
            memcpy(users[shard], user, sizeof user);
        }
    }
    return users[shard];
}

/* ---- */

/* PostgreSQL reads; then an order that it did not have yet is written, and leaves memory; then the answer comes. */
static void test_an_order_leaves_memory_within_one_read(void **unused)
{
    (void)unused;
    uint64_t old = place_finished("S", user_of(0));
    acknowledge(0);
    acknowledge(1);
    uint64_t persisted = engine_events_next(group.engine) - 1;
    uint64_t late = place_finished("S", user_of(1));
    list("S", 100, "");
    assert_int_equal(asked.count, 1);
    acknowledge(0);
    acknowledge(1);
    pass_time(CLOSES_MS + 2 * RETENTION_MS);
    assert_false(in_memory(late));
    answer_rows(&old, 1, persisted);
    assert_int_equal(got.count, 0);
    assert_int_equal(asked.count, 2);
    answer_rows((const uint64_t[]){late, old}, 2, engine_events_next(group.engine) - 1);
    assert_int_equal(got.count, 1);
    assert_int_equal(got.ids_count, 2);
    assert_int_equal(got.ids[0], late);
    assert_int_equal(got.ids[1], old);
    assert_string_equal(got.cursor, "");
}

/* One shard has no events, so nothing of it is acknowledged. Orders of the other have left memory: a standby without
 * their events cannot answer, although it has as much as both shards have. */
static void test_a_standby_lags_for_one_shard(void **unused)
{
    (void)unused;
    uint64_t left = place_finished("S", user_of(1));
    uint64_t last = engine_events_next(group.engine) - 1;
    acknowledge(1);
    pass_time(CLOSES_MS + 2 * RETENTION_MS);
    assert_false(in_memory(left));
    assert_int_equal(engine_events_acked(group.engine, 0), 0);
    list("S", 100, "");
    assert_int_equal(asked.count, 1);
    assert_true(asked.persisted >= last);
    while (got.count == 0) { /* whatever it is asked, it does not know */
        assert_true(asked.count < 10);
        answer_rows(NULL, 0, last - 1);
    }
    assert_true(got.away);
}

/* Memory has all orders of one sale, in more than one part, and none of another. */
static void test_postgres_is_away(void **unused)
{
    (void)unused;
    enum { COUNT = 10000 };
    static uint64_t ids[COUNT];
    (void)place_finished("S", user_of(0));
    put_sale("now", 1000000);
    for (int i = 0; i < COUNT; i++) {
        ids[i] = place("now", user_of((uint32_t)i % 2));
    }
    acknowledge(0);
    acknowledge(1);
    pass_time(CLOSES_MS + 2 * RETENTION_MS);
    (void)place("now", user_of(0)); /* what PostgreSQL does not have */
    char cursor[64] = "";
    size_t at = COUNT;
    do {
        unsigned before = got.count;
        list("now", LISTED_MAX, cursor);
        if (got.count == before) {
            answer_away();
        }
        while (got.count == before) {
            order_reads_tick(reads, 0);
        }
        assert_false(got.away);
        for (size_t i = 0; i < got.ids_count; i++) {
            if (at == COUNT && i == 0) {
                continue; /* the last one */
            }
            assert_int_equal(got.ids[i], ids[--at]);
        }
        memcpy(cursor, got.cursor, sizeof cursor);
    } while (cursor[0] != '\0');
    assert_int_equal(at, 0);

    list("S", 100, "");
    answer_away();
    while (!got.away) {
        order_reads_tick(reads, 0);
    }
    assert_int_equal(got.ids_count, 0);
}

static bool asks_for_order(uint64_t id)
{
    Holdfast__GetOrder get = HOLDFAST__GET_ORDER__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    unsigned before = asked.count;
    get.id = id;
    request.body_case = HOLDFAST__REQUEST__BODY_GET_ORDER;
    request.get_order = &get;
    bool taken = order_reads_take(reads, &caller, &request);
    assert_int_equal(taken, asked.count > before);
    return taken;
}

/* PostgreSQL has events, and could be away: what memory knows for certain is said all the same. */
static void test_no_order_has_left_memory(void **unused)
{
    (void)unused;
    uint64_t first = place_finished("S", user_of(0)), unknown = first + 1;
    acknowledge(0);
    acknowledge(1);
    assert_false(asks_for_order(unknown));
    Holdfast__List body = HOLDFAST__LIST__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.user = (char *)(uintptr_t)user_of(1);
    body.archive = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_ORDERS;
    request.list_orders = &body;
    unsigned before = asked.count;
    assert_true(order_reads_take(reads, &caller, &request));
    assert_int_equal(asked.count, before);
    assert_true(got.count == 1 && !got.away && got.ids_count == 0 && got.cursor[0] == '\0');

    pass_time(CLOSES_MS + 2 * RETENTION_MS);
    assert_false(in_memory(first));
    assert_true(asks_for_order(unknown));
    answer_away();
    assert_true(order_reads_take(reads, &caller, &request));
    assert_int_equal(asked.count, before + 2);
    answer_away();
    assert_true(got.away);
}

/* ---- without PostgreSQL ---- */

struct placed {
    uint64_t id;
    const char *sale, *user;
};

static bool is_listed(const struct placed *p, const char *sale, const char *user)
{
    return in_memory(p->id) && (sale[0] == '\0' || strcmp(sale, p->sale) == 0) &&
           (user[0] == '\0' || strcmp(user, p->user) == 0);
}

/* All pages together have what memory has of these orders, the newest first. */
static void check_pages(const struct placed *placed, size_t count, const char *sale,
                        const char *user, uint32_t limit)
{
    char cursor[64] = "";
    size_t at = count, pages = 0;
    do {
        unsigned before = got.count;
        list_of(sale, user, limit, cursor);
        while (got.count == before) {
            order_reads_tick(reads, 0);
        }
        assert_int_equal(got.status, HOLDFAST__STATUS__STATUS_OK);
        for (size_t i = 0; i < got.ids_count; i++) {
            do {
                assert_true(at > 0);
            } while (!is_listed(&placed[--at], sale, user));
            assert_int_equal(got.ids[i], placed[at].id);
        }
        memcpy(cursor, got.cursor, sizeof cursor);
        pages++;
    } while (cursor[0] != '\0');
    while (at > 0) {
        assert_false(is_listed(&placed[--at], sale, user));
    }
    assert_true(pages > 1);
}

/* The oldest orders were forgotten, and newer ones stand where they stood. */
static void test_newest_first_without_postgres(void **unused)
{
    (void)unused;
    enum { OLD = 15500, COUNT = OLD + 300 };
    static struct placed placed[COUNT];
    struct command raise = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {2}};
    struct command none = {.kind = COMMAND_DATABASE_SET, .database_set = {.none = true}};
    group.archive = NULL;
    assert_int_equal(apply(1000, &raise).result, RESULT_OK);
    assert_int_equal(apply(1000, &none).result, RESULT_OK);
    put_sale("now", 1000000);
    for (int i = 0; i < COUNT; i++) {
        if (i == OLD) {
            pass_time(CLOSES_MS + 2 * RETENTION_MS);
            assert_false(in_memory(placed[0].id));
        }
        const char *user = i % 50 == 0 ? "few" : "many";
        placed[i] = i < OLD ? (struct placed){place_finished("S", user), "S", user}
                            : (struct placed){place("now", user), "now", user};
    }
    check_pages(placed, COUNT, "", "", LISTED_MAX);
    check_pages(placed, COUNT, "S", "", LISTED_MAX);
    check_pages(placed, COUNT, "now", "", 100);
    check_pages(placed, COUNT, "", "few", 30);
    check_pages(placed, COUNT, "S", "many", LISTED_MAX);

    unsigned answered = got.count;
    while (got.count == answered) { /* many at once: the client is to ask again */
        list("now", 1, "");
    }
    assert_int_equal(got.status, HOLDFAST__STATUS__STATUS_BUSY);
}

/* A program of the first release gets the list that it knows. */
static void test_a_list_without_order(void **unused)
{
    (void)unused;
    Holdfast__List body = HOLDFAST__LIST__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_ORDERS;
    request.list_orders = &body;
    assert_false(order_reads_take(reads, &caller, &request));
    group.archive = NULL;
    assert_false(order_reads_take(reads, &caller, &request));
}

/* ---- payments ---- */

#define PAYMENT "p"

/* Reported for an order that cannot take it. Returns the number of its event. */
static uint64_t report_payment(uint64_t order)
{
    struct command c = {
        .kind = COMMAND_PAYMENT_REPORT, .scope = STR_LITERAL("pay"), .key = STR_LITERAL(PAYMENT)};
    c.payment.order = order;
    c.payment.amount = 1000;
    memcpy(c.payment.currency, "EUR", 4);
    (void)apply(2000, &c);
    return engine_events_next(group.engine) - 1;
}

/* So much of the payment is back at this time. Returns the number of its event. */
static uint64_t report_refund(int64_t amount, int64_t as_of_ms)
{
    struct command c = {.kind = COMMAND_PAYMENT_REFUNDED};
    c.payment_refunded.payment = STR_LITERAL(PAYMENT);
    c.payment_refunded.amount = amount;
    c.payment_refunded.as_of_ms = as_of_ms;
    memcpy(c.payment_refunded.currency, "EUR", 4);
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
    return engine_events_next(group.engine) - 1;
}

/* PostgreSQL has the payment, and this of it is back. */
static void answer_payment(uint64_t sequence, int64_t refunded, uint64_t persisted)
{
    static Holdfast__Money payment;
    static struct archive_entry entry;
    holdfast__money__init(&payment);
    payment.refunded_amount = refunded;
    payment.returned_ms = refunded == 1000 ? 2000 : 0;
    entry = (struct archive_entry){.sequence = sequence, .message = &payment};
    struct archive_answer *a = calloc(1, sizeof *a);
    assert_non_null(a);
    a->outcome = ARCHIVE_FOUND;
    a->persisted = persisted;
    a->count = persisted >= sequence;
    a->entries = &entry;
    asked.cb(asked.ctx, a);
}

/* All of a payment went back, and a part of that came again. However much of it reaches PostgreSQL between the look into
 * memory and the look into the database, the answer is the same. */
static void test_a_payment_is_persisted_within_one_read(void **unused)
{
    (void)unused;
    struct command raise = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {3}};
    assert_int_equal(apply(1000, &raise).result, RESULT_OK);
    uint64_t order = place_finished("S", "u"), before = engine_events_next(group.engine) - 1;
    uint64_t paid = report_payment(order);
    uint64_t returned = report_refund(1000, 10), again = report_refund(300, 20);
    assert_true(before < paid && paid < returned && returned < again);
    Holdfast__GetOrderMoney body = HOLDFAST__GET_ORDER_MONEY__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.order = order;
    request.body_case = HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY;
    request.get_order_money = &body;
    for (uint64_t persisted = before; persisted <= again; persisted++) {
        assert_true(order_reads_take(reads, &caller, &request));
        answer_payment(paid,
                       persisted >= again      ? 300
                       : persisted >= returned ? 1000
                                               : 0,
                       persisted);
        assert_int_equal(got.money_count, 1);
        assert_int_equal(got.refunded_amount, 300);
        assert_int_equal(got.returned_ms, 0);
    }
}

/* ---- the shelf ---- */

static void raise_to_format_9(void)
{
    struct command raise = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {9}};
    assert_int_equal(apply(2000, &raise).result, RESULT_OK);
}

static uint64_t sell(const char *user)
{
    uint64_t order = place("S", user);
    struct command c = {
        .kind = COMMAND_PAYMENT_REPORT, .scope = STR_LITERAL("pay"), .key = str_from(user)};
    c.payment.order = order;
    c.payment.amount = 1;
    memcpy(c.payment.currency, "EUR", 4);
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
    return order;
}

/* Returns the sequence of the event. */
static uint64_t ship(enum command_kind kind, uint64_t order)
{
    struct command c = {.kind = kind};
    c.order_ship.order = order;
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
    return engine_events_next(group.engine) - 1;
}

static void acknowledge_all(void)
{
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        acknowledge(shard);
    }
}

static void find_payment(const char *payment, const char *reference)
{
    Holdfast__List body = HOLDFAST__LIST__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.payment = (char *)(uintptr_t)payment;
    body.reference = (char *)(uintptr_t)reference;
    body.archive = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_ORDERS;
    request.list_orders = &body;
    assert_true(order_reads_take(reads, &caller, &request));
}

static uint64_t set_reference(uint64_t order, const char *reference)
{
    struct command c = {.kind = COMMAND_ORDER_REFERENCE};
    c.order_reference.order = order;
    c.order_reference.reference = str_from(reference);
    assert_int_equal(apply(2000, &c).result, RESULT_OK);
    return order;
}

/* While PostgreSQL is away, only a payment that memory knows is found. Any other may have paid an archived order. */
static void test_an_old_payment_needs_postgres(void **unused)
{
    (void)unused;
    raise_to_format_9();
    uint64_t old = set_reference(sell("old"), "R");
    acknowledge_all();
    uint64_t unpersisted = sell("unpersisted");
    pass_time(CLOSES_MS + RETENTION_MS + 1);
    assert_true(!in_memory(old) && in_memory(unpersisted));
    put_sale("T", 1000000);
    (void)set_reference(place("T", "new"), "R");
    const char *references[] = {"", "R"};
    for (size_t i = 0; i < ARRAY_COUNT(references); i++) {
        got.away = false;
        find_payment("old", references[i]);
        answer_away();
        assert_true(got.away);
    }
    find_payment("unpersisted", "");
    assert_int_equal(asked.count, ARRAY_COUNT(references));
    assert_false(got.away);
    assert_int_equal(got.paid_order, unpersisted);
}

/* Lists a page of unshipped orders. PostgreSQL finds this order, and has not searched below it. */
static void list_unshipped(uint64_t found)
{
    char cursor[sizeof got.cursor];
    Holdfast__List body = HOLDFAST__LIST__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    unsigned questions = asked.count;
    body.cursor = memcpy(cursor, got.cursor, sizeof cursor);
    body.archive = true;
    body.unshipped = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_ORDERS;
    request.list_orders = &body;
    assert_true(order_reads_take(reads, &caller, &request));
    assert_int_equal(asked.count - questions, found != 0);
    if (found != 0) {
        struct archive_answer *a = calloc(1, sizeof *a + sizeof a->orders[0]);
        assert_non_null(a);
        a->persisted = asked.persisted;
        a->complete_from = found;
        assert_true(engine_get_order(group.engine, found, &a->orders[a->count++]));
        asked.cb(asked.ctx, a);
    }
    assert_int_equal(got.ids_count, found != 0);
}

static void test_the_search_ends_with_the_last_unshipped_unit(void **unused)
{
    (void)unused;
    raise_to_format_9();
    put_sale("past", CLOSES_MS / 2);
    place_finished("past", "gone");
    uint64_t oldest = sell("ann");
    uint64_t middle = sell("bob");
    uint64_t newest = sell("cat");
    ship(COMMAND_ORDER_SHIP, middle);
    acknowledge_all();
    pass_time(CLOSES_MS / 2 + RETENTION_MS);

    list_unshipped(newest);
    assert_string_not_equal(got.cursor, "");
    list_unshipped(oldest);
    assert_string_equal(got.cursor, "");

    /* A unit that becomes unshipped between two pages must not take the place of an older one. */
    list_unshipped(newest);
    ship(COMMAND_ORDER_UNSHIP, middle);
    acknowledge_all();
    list_unshipped(middle);
    assert_string_not_equal(got.cursor, "");
    list_unshipped(oldest);
    assert_string_equal(got.cursor, "");

    ship(COMMAND_ORDER_SHIP, oldest);
    ship(COMMAND_ORDER_SHIP, middle);
    ship(COMMAND_ORDER_SHIP, newest);
    list_unshipped(0);
    assert_string_equal(got.cursor, "");
}

/* One server has taken over the second of three shipments, and another one lacks the first. */
static void test_a_shipment_in_memory_and_in_postgres_counts_once(void **unused)
{
    (void)unused;
    raise_to_format_9();
    uint64_t order = sell("ann");
    acknowledge_all();
    uint64_t first = ship(COMMAND_ORDER_SHIP, order);
    uint64_t second = ship(COMMAND_ORDER_SHIP, sell("bob"));
    uint64_t third = ship(COMMAND_ORDER_UNSHIP, order);
    Holdfast__ListStockChanges body = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.sku = "A";
    body.with_shipments = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES;
    request.list_stock_changes = &body;
    assert_true(order_reads_take(reads, &caller, &request));

    Holdfast__StockChange stored = HOLDFAST__STOCK_CHANGE__INIT;
    stored.sequence = second;
    stored.shipped_change = 1;
    struct archive_answer *a = calloc(1, sizeof *a);
    assert_non_null(a);
    a->persisted = first - 1;
    a->count = 1;
    a->entries = &(struct archive_entry){.sequence = second, .message = &stored};
    asked.cb(asked.ctx, a);
    const uint64_t sequences[] = {third, second, first};
    const int64_t changes[] = {-1, 1, 1};
    assert_int_equal(got.ids_count, 3);
    assert_memory_equal(got.ids, sequences, sizeof sequences);
    assert_memory_equal(got.shipped_changes, changes, sizeof changes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_order_leaves_memory_within_one_read, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_standby_lags_for_one_shard, setup, teardown),
        cmocka_unit_test_setup_teardown(test_postgres_is_away, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_order_has_left_memory, setup, teardown),
        cmocka_unit_test_setup_teardown(test_newest_first_without_postgres, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_list_without_order, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_payment_is_persisted_within_one_read, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_an_old_payment_needs_postgres, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_search_ends_with_the_last_unshipped_unit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_shipment_in_memory_and_in_postgres_counts_once,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
