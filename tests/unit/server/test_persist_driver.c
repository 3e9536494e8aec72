/* persist_driver against a persister that is played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "server/group/persist_driver.h"
#include "tests/unit/engine/apply.h"

/* ---- the persisters ---- */

static struct played {
    struct persister_callbacks callbacks;
    void *ctx;
    uint64_t term;
    uint64_t offered; /* the last event */
    bool away;
    unsigned hurried;
    unsigned losses;                  /* noted */
    struct persister_leaving leaving; /* target "": none */
} played[2];

int persister_create(const struct persister_config *config,
                     const struct persister_callbacks *callbacks, void *ctx, struct persister **p)
{
    struct played *x = &played[config->place == PERSISTER_FURTHER];
    *x = (struct played){.callbacks = *callbacks, .ctx = ctx};
    *p = (struct persister *)(void *)x;
    return 0;
}

void persister_lead(struct persister *p, uint64_t term, const uint64_t *floors)
{
    (void)p;
    (void)floors;
    played[0].term = term;
}

void persister_follow(struct persister *p)
{
    (void)p;
    played[0].term = 0;
}

void persister_set_ceiling(struct persister *p, uint64_t sequence)
{
    (void)p;
    (void)sequence;
}

void persister_note_loss(struct persister *p)
{
    ((struct played *)(void *)p)->losses++;
}

size_t persister_offer(struct persister *p, const struct event_view *events, size_t count)
{
    ((struct played *)(void *)p)->offered = events[count - 1].sequence;
    return count;
}

void persister_hurry(struct persister *p)
{
    ((struct played *)(void *)p)->hurried++;
}

void persister_get_status(const struct persister *p, struct persister_status *out)
{
    memset(out, 0, sizeof *out);
    const struct played *x = (const struct played *)(const void *)p;
    out->connected = !x->away;
    out->leaving[0] = x->leaving;
    out->leaving_count = x->leaving.target[0] != '\0';
}

void persister_write_metrics(struct persister *const *persisters, size_t count, struct text *t)
{
    (void)persisters;
    (void)count;
    (void)t;
}

void persister_destroy(struct persister *p, void (*done)(void *ctx), void *ctx)
{
    (void)p;
    done(ctx);
}

/* ---- */

static struct engine *engine_with_backlog(uint32_t events_max)
{
    struct command c = {.kind = COMMAND_INIT};
    c.init.shards = 2;
    c.init.limits = (struct command_limits){1, 1, 8, 8, 8, 8, 1, events_max, 8, 0};
    struct engine *e = engine_create();
    assert_int_equal(apply_command(e, 1, 1000, &c).result, RESULT_OK);
    return e;
}

static struct engine *initialized_engine(void)
{
    return engine_with_backlog(64);
}

static unsigned proposals;
static uint64_t proposed;
static struct command last_proposal;

static bool propose_cb(void *ctx, const struct command *command)
{
    (void)ctx;
    proposals++;
    proposed = command->persist_ack.acks[0].sequence;
    last_proposal = *command;
    return true;
}

static void done_cb(void *ctx)
{
    *(bool *)ctx = true;
}

/* A node leads, hears that events up to 100 are in the database, and loses the lead before that is
 * committed. The next leader's database is a standby that has less. When the first leads again,
 * what it once heard is no news: acknowledged by it, events would leave all engines that no
 * database has. */
static void test_what_an_earlier_lead_heard_is_not_acknowledged(void **unused)
{
    (void)unused;
    static const uint8_t cluster[16] = {1};
    static const struct command_ack heard[] = {{0, 100}, {1, 100}}, now[] = {{0, 60}, {1, 60}};
    static const struct postgres_servers servers = {.items = {{"main", "host=x"}}, .count = 1};
    struct persist_driver *d;
    struct engine *e = initialized_engine();
    assert_int_equal(persist_driver_create(NULL, &servers, cluster, propose_cb, NULL, &d), 0);
    assert_int_equal(persist_driver_start(d, 2), 0);

    persist_driver_lead(d, 1);
    persist_driver_step(d, e, 10000);
    assert_int_equal(played[0].term, 1);
    played[0].callbacks.acked(played[0].ctx, heard, 2);
    persist_driver_step(d, e, 10010);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposed, 100);
    persist_driver_follow(d); /* its outcome is unknown; it was lost */

    persist_driver_lead(d, 3);
    persist_driver_step(d, e, 20000);
    persist_driver_step(d, e, 22000);
    assert_int_equal(played[0].term, 3);
    assert_int_equal(proposals, 1);
    played[0].callbacks.acked(played[0].ctx, now, 2); /* what this lead's database has */
    persist_driver_step(d, e, 22010);
    assert_int_equal(proposals, 2);
    assert_int_equal(proposed, 60);

    bool done = false;
    persist_driver_destroy(d, done_cb, &done);
    assert_true(done);
    engine_destroy(e);
}

/* One event: a right in a sale. */
static void make_event(struct engine *e)
{
    struct command sku = {.kind = COMMAND_SKU_PUT, .scope = STR_LITERAL("t")};
    sku.sku_put.sku = STR_LITERAL("A");
    assert_int_equal(apply_command(e, 2, 1000, &sku).result, RESULT_OK);
    struct command sale = {.kind = COMMAND_SALE_PUT, .scope = STR_LITERAL("t")};
    sale.sale_put.id = STR_LITERAL("S");
    memcpy(sale.sale_put.currency, "EUR", 4);
    sale.sale_put.opens_ms = 1000;
    sale.sale_put.closes_ms = 100000;
    sale.sale_put.eligibility_opens_ms = 1000;
    sale.sale_put.eligibility_closes_ms = 100000;
    sale.sale_put.orders_per_user_max = 1;
    sale.sale_put.payment_timeout_ms = 1000;
    sale.sale_put.offers_count = 1;
    sale.sale_put.offers[0] =
        (struct command_offer){.sku = STR_LITERAL("A"), .unit_price = 1, .units_per_order_max = 1};
    assert_int_equal(apply_command(e, 3, 1000, &sale).result, RESULT_OK);
    struct command right = {.kind = COMMAND_ELIGIBILITY_GRANT, .scope = STR_LITERAL("t")};
    right.eligibility.sale = STR_LITERAL("S");
    right.eligibility.user = STR_LITERAL("u");
    assert_int_equal(apply_command(e, 4, 1000, &right).result, RESULT_OK);
    assert_int_equal(engine_events_next(e), 2);
}

static bool is_hurried(uint32_t events_max)
{
    static const uint8_t cluster[16] = {1};
    static const struct postgres_servers servers = {.items = {{"main", "host=x"}}, .count = 1};
    struct persist_driver *d;
    struct engine *e = engine_with_backlog(events_max);
    make_event(e);
    assert_int_equal(persist_driver_create(NULL, &servers, cluster, propose_cb, NULL, &d), 0);
    assert_int_equal(persist_driver_start(d, 2), 0);
    persist_driver_lead(d, 1);
    persist_driver_step(d, e, 10000);
    played[0].callbacks.opened(played[0].ctx, (const uint64_t[]){0, 0});
    played[0].callbacks.want(played[0].ctx, 1);
    persist_driver_step(d, e, 10010);
    assert_int_equal(played[0].offered, 1);
    bool done = false;
    persist_driver_destroy(d, done_cb, &done);
    engine_destroy(e);
    return played[0].hurried > 0;
}

static void test_events_are_not_gathered_in_a_small_backlog(void **unused)
{
    (void)unused;
    assert_true(is_hurried(10000));
    assert_false(is_hurried(20000));
}

/* A server was restored from a backup of before its shard moved: written to both, orders would be there twice.
 * When one of them is away, or has given the shard up, the other gets its events. */
static void test_a_shard_on_two_servers(void **unused)
{
    (void)unused;
    static const uint8_t cluster[16] = {1};
    static const struct postgres_servers servers = {.items = {{"main", "host=x"}, {"b", "host=y"}},
                                                    .count = 2};
    struct persister_status status;
    struct persist_driver *d;
    struct engine *e = initialized_engine();
    make_event(e);
    assert_int_equal(persist_driver_create(NULL, &servers, cluster, propose_cb, NULL, &d), 0);
    assert_int_equal(persist_driver_start(d, 2), 0);
    persist_driver_lead(d, 1);
    persist_driver_step(d, e, 10000);
    for (int i = 0; i < 2; i++) { /* shard 1 is on both */
        played[i].callbacks.opened(played[i].ctx,
                                   (const uint64_t[]){i == 0 ? 0 : SHARD_ELSEWHERE, 0});
        played[i].callbacks.want(played[i].ctx, 1);
    }
    persist_driver_step(d, e, 10010);
    assert_int_equal(played[0].offered + played[1].offered, 0);
    assert_true(persist_driver_get_status(d, 1, &status));
    assert_non_null(strstr(status.error, "shard 1 is also on the PostgreSQL server 'main'"));

    played[0].away = true;
    persist_driver_step(d, e, 10020);
    assert_int_equal(played[1].offered, 1);
    played[0].away = false;
    played[0].callbacks.opened(played[0].ctx, (const uint64_t[]){0, SHARD_ELSEWHERE});
    played[0].callbacks.want(played[0].ctx, 1);
    persist_driver_step(d, e, 10030);
    assert_int_equal(played[0].offered, 1);
    assert_true(persist_driver_get_status(d, 1, &status));
    assert_string_equal(status.error, "");

    bool done = false;
    persist_driver_destroy(d, done_cb, &done);
    assert_true(done);
    engine_destroy(e);
}

/* Applies what the driver proposed. */
static void apply_proposal(struct engine *e, uint64_t index)
{
    assert_true(proposals > 0);
    assert_int_equal(apply_command(e, index, 1000, &last_proposal).result, RESULT_OK);
    proposals = 0;
}

/* PostgreSQL fails over to a copy that lacks the newest event, which had left the queue. An acknowledgement from before
 * is still on its way. */
static void test_lost_events_are_written_again(void **unused)
{
    (void)unused;
    static const uint8_t cluster[16] = {1};
    static const struct command_ack all[] = {{0, 1}, {1, 1}};
    static const struct postgres_servers servers = {.items = {{"main", "host=x"}}, .count = 1};
    struct persist_driver *d;
    struct engine *e = initialized_engine();
    make_event(e);
    struct command raise = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {3}};
    assert_int_equal(apply_command(e, 5, 1000, &raise).result, RESULT_OK);
    assert_int_equal(persist_driver_create(NULL, &servers, cluster, propose_cb, NULL, &d), 0);
    assert_int_equal(persist_driver_start(d, 2), 0);
    persist_driver_lead(d, 1);
    persist_driver_step(d, e, 10000);
    played[0].callbacks.opened(played[0].ctx, (const uint64_t[]){0, 0});
    played[0].callbacks.want(played[0].ctx, 1);
    persist_driver_step(d, e, 10010);
    assert_int_equal(played[0].offered, 1);
    proposals = 0;
    played[0].callbacks.acked(played[0].ctx, all, 2);
    persist_driver_step(d, e, 10020);
    assert_int_equal(proposals, 1);
    assert_int_equal(played[0].losses, 0);

    played[0].offered = 0;
    played[0].callbacks.opened(played[0].ctx, (const uint64_t[]){0, 0}); /* the copy */
    played[0].callbacks.want(played[0].ctx, 1);
    apply_proposal(e, 6);
    assert_int_equal(engine_events_first(e), 2);
    persist_driver_step(d, e, 10030);
    assert_int_equal(played[0].offered, 0);
    apply_proposal(e, 7);
    assert_int_equal(engine_events_first(e), 1);
    assert_int_equal(engine_events_acked(e, 0) + engine_events_acked(e, 1), 0);
    persist_driver_step(d, e, 10040);
    assert_int_equal(played[0].offered, 1);
    assert_int_equal(persist_driver_rewritten_lately(d), 1);
    assert_int_equal(played[0].losses, 1);
    played[0].callbacks.acked(played[0].ctx, all, 2);
    persist_driver_step(d, e, 10050);
    apply_proposal(e, 8);
    assert_int_equal(engine_events_first(e), 2);

    bool done = false;
    persist_driver_destroy(d, done_cb, &done);
    assert_true(done);
    engine_destroy(e);
}

static void expect_missing(const struct persist_driver *d, uint32_t count, const char *said)
{
    struct text lines = TEXT_INIT;
    assert_int_equal(persist_driver_write_missing(d, &lines), count);
    assert_non_null(strstr(text_cstring(&lines), said));
    text_close(&lines);
}

/* A move was interrupted when the first server had given the shard up. */
static void test_a_shard_on_no_server(void **unused)
{
    (void)unused;
    static const uint8_t cluster[16] = {1};
    static const struct postgres_servers servers = {.items = {{"main", "host=x"}, {"b", "host=y"}},
                                                    .count = 2};
    struct persist_driver *d;
    struct engine *e = initialized_engine();
    assert_int_equal(persist_driver_create(NULL, &servers, cluster, propose_cb, NULL, &d), 0);
    assert_int_equal(persist_driver_start(d, 2), 0);
    persist_driver_step(d, e, 10000);
    expect_missing(d, 0, ""); /* a follower does not know */
    persist_driver_lead(d, 1);
    for (int i = 0; i < 2; i++) {
        played[i].callbacks.opened(
            played[i].ctx, (const uint64_t[]){i == 0 ? 0 : SHARD_ELSEWHERE, SHARD_ELSEWHERE});
    }
    played[0].leaving = (struct persister_leaving){1, "b", true};
    persist_driver_step(d, e, 10000 + PERSIST_SETTLE_MS - 1);
    expect_missing(d, 0, "");
    persist_driver_step(d, e, 10000 + PERSIST_SETTLE_MS);
    expect_missing(d, 0, ""); /* it is being moved */
    played[0].leaving.is_moving = false;
    expect_missing(d, 1, "shard 1 is on no PostgreSQL server");
    expect_missing(d, 1, "run holdfastctl shard move 1 --to b\n");
    played[1].away = true;
    expect_missing(d, 1, "shard move 1 --to b");

    /* Nobody knows of a move: a server may be missing in the file. While one is away, the shard may lie there. */
    played[0].leaving.target[0] = '\0';
    expect_missing(d, 0, "");
    played[1].away = false;
    expect_missing(d, 1, "1 of 2 shards, starting with shard 1, are on none");
    played[1].callbacks.opened(played[1].ctx, (const uint64_t[]){SHARD_ELSEWHERE, 0});
    persist_driver_step(d, e, 20000);
    expect_missing(d, 0, "");

    bool done = false;
    persist_driver_destroy(d, done_cb, &done);
    assert_true(done);
    engine_destroy(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_an_earlier_lead_heard_is_not_acknowledged),
        cmocka_unit_test(test_events_are_not_gathered_in_a_small_backlog),
        cmocka_unit_test(test_a_shard_on_two_servers),
        cmocka_unit_test(test_lost_events_are_written_again),
        cmocka_unit_test(test_a_shard_on_no_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
