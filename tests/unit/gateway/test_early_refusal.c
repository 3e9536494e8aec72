/* The gateway's own refusals at the edges of time, to the millisecond: early_refusal.c and the real copies of hot_sales.c.
 * The node, the loop's clock and the way out to the buyer are played.
 * docs/internals/design/gateway.md */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/check.h"
#include "gateway/api/sales/early_refusal.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

#define OPENS_MS  1800000000000 /* by the cluster's clock */
#define CLOSES_MS (OPENS_MS + 3600000)
#define PASSED_ON RESULT_OK /* the cluster decides */

static struct {
    uv_loop_t loop;                       /* only its time */
    struct gateway *gateway, *workers[2]; /* the one that requests reach, and both */
    struct exchange *exchange;
    Holdfast__Sale sale;
    Holdfast__Offer offer, *offers[1];
    struct client_call *call; /* the gateway's question; NULL: none is under way */
    client_call_cb answered;
    enum result sent;
    uint64_t index; /* of the node's log */
    uint64_t cluster;
} w;

/* ---- what is played: ld --wrap ---- */

bool __wrap_upstream_ask_sale(struct gateway *g, struct client_call *call, char *sale,
                              client_call_cb done);
void __wrap_problem_send_early(struct exchange *x, const struct reply *r);
int64_t __wrap_client_time_ms(struct client *c);
uint64_t __wrap_client_cluster_tag(const struct client *c);
void __wrap_http_server_flush(struct http_server *s);
void __wrap_claims_learn(struct gateway *g, const Holdfast__Sale *s);

bool __wrap_upstream_ask_sale(struct gateway *g, struct client_call *call, char *sale,
                              client_call_cb done)
{
    (void)g;
    assert_string_equal(sale, "S");
    assert_null(w.call);
    w.call = call;
    w.answered = done;
    return true;
}

void __wrap_problem_send_early(struct exchange *x, const struct reply *r)
{
    (void)x;
    w.sent = (enum result)r->result;
}

int64_t __wrap_client_time_ms(struct client *c)
{
    (void)c;
    return 0; /* not known: the rule must not need it */
}

uint64_t __wrap_client_cluster_tag(const struct client *c)
{
    (void)c;
    return w.cluster;
}

void __wrap_http_server_flush(struct http_server *s)
{
    (void)s;
}

void __wrap_claims_learn(struct gateway *g, const Holdfast__Sale *s)
{
    (void)g;
    (void)s;
}

/* A buyer sends an order for the first time. */
static enum result press(void)
{
    struct command_order order = {.sale = STR_LITERAL("S"),
                                  .lines_count = 1,
                                  .lines = {{.sku = STR_LITERAL("A"), .quantity = 1}}};
    w.sent = PASSED_ON;
    bool refused = refuse_early(w.exchange, &order);
    assert_int_equal(refused, w.sent != PASSED_ON);
    return w.sent;
}

/* The node answers. time_ms: of its state. clock_ms: by its clock. */
static void answer(int64_t time_ms, int64_t clock_ms)
{
    Holdfast__Sale *items[] = {&w.sale};
    Holdfast__Sales sales = HOLDFAST__SALES__INIT;
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    struct client_call *call = w.call;
    assert_non_null(call);
    sales.items = items;
    sales.n_items = 1;
    r.body_case = HOLDFAST__RESPONSE__BODY_SALES;
    r.sales = &sales;
    r.status = HOLDFAST__STATUS__STATUS_OK;
    r.index = w.index;
    r.time_ms = time_ms;
    r.clock_ms = clock_ms;
    w.call = NULL;
    w.answered(call, CLIENT_OK, &r);
}

static void lose_answer(void)
{
    struct client_call *call = w.call;
    w.call = NULL;
    if (call != NULL) {
        w.answered(call, CLIENT_UNKNOWN, NULL);
    }
}

/* Earlier copies are long forgotten, and a crowd presses until the gateway asks a node. */
static void crowd_comes(void)
{
    lose_answer();
    w.loop.time += 10000;
    for (unsigned i = 0; w.call == NULL; i++) {
        assert_true(i < 100);
        assert_int_equal(press(), PASSED_ON);
    }
}

static enum result press_with_copy(int64_t time_ms, int64_t clock_ms)
{
    crowd_comes();
    answer(time_ms, clock_ms);
    return press();
}

static void reach(unsigned worker)
{
    w.exchange->gateway = w.gateway = w.workers[worker];
}

static int setup(void **state)
{
    (void)state;
    memset(&w, 0, sizeof w);
    w.index = 100;
    struct shared_state *shared = shared_state_create(2);
    for (size_t i = 0; i < 2; i++) {
        w.workers[i] = check_calloc(1, sizeof *w.workers[i]);
        w.workers[i]->http.loop = &w.loop;
        w.workers[i]->shared = shared;
        w.workers[i]->hot_sales = hot_sales_create(w.workers[i]);
    }
    w.exchange = check_calloc(1, sizeof *w.exchange);
    reach(0);
    w.exchange->caller.role = ROLE_USER;
    w.exchange->http.request.fields[FIELD_FIRST_TRY] = STR_LITERAL("1");
    static char id[] = "S", sku[] = "A", currency[] = "EUR";
    holdfast__offer__init(&w.offer);
    w.offer.sku = sku;
    w.offer.available = 1;
    w.offers[0] = &w.offer;
    holdfast__sale__init(&w.sale);
    w.sale.id = id;
    w.sale.currency = currency;
    w.sale.phase = SALE_SCHEDULED;
    w.sale.opens_ms = OPENS_MS;
    w.sale.closes_ms = CLOSES_MS;
    w.sale.offers = w.offers;
    w.sale.n_offers = 1;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    lose_answer();
    shared_state_destroy(w.gateway->shared);
    for (size_t i = 0; i < 2; i++) {
        hot_sales_destroy(w.workers[i]->hot_sales);
        free(w.workers[i]);
    }
    free(w.exchange);
    return 0;
}

/* ---- tests ---- */

static void test_the_last_second_belongs_to_the_cluster(void **state)
{
    (void)state;
    assert_int_equal(press_with_copy(OPENS_MS - 1001, OPENS_MS - 1001), RESULT_SALE_NOT_OPEN);
    assert_int_equal(press_with_copy(OPENS_MS - 1000, OPENS_MS - 1000), PASSED_ON);
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), PASSED_ON);
    /* The node's clock counts, not the time of its state. */
    assert_int_equal(press_with_copy(OPENS_MS - 1500, OPENS_MS - 1000), PASSED_ON);
}

/* The node may have read its clock as soon as it was asked. */
static void test_time_counts_from_the_question(void **state)
{
    (void)state;
    crowd_comes();
    w.loop.time += 150;
    answer(OPENS_MS - 1200, OPENS_MS - 1200);
    w.loop.time += 49;
    assert_int_equal(press(), RESULT_SALE_NOT_OPEN);
    w.loop.time += 1;
    assert_int_equal(press(), PASSED_ON);
}

static void test_a_copy_refuses_for_300_ms(void **state)
{
    (void)state;
    assert_int_equal(press_with_copy(OPENS_MS - 60000, OPENS_MS - 60000), RESULT_SALE_NOT_OPEN);
    w.loop.time += 299;
    assert_int_equal(press(), RESULT_SALE_NOT_OPEN);
    assert_non_null(w.call); /* a question that has no answer yet makes no copy younger */
    w.loop.time += 1;
    assert_int_equal(press(), PASSED_ON);

    crowd_comes();
    w.loop.time += 300;
    answer(OPENS_MS - 60000, OPENS_MS - 60000);
    assert_int_equal(press(), PASSED_ON); /* it was old when it came */
}

static void test_a_node_that_is_behind_is_not_believed(void **state)
{
    const int64_t time_ms = OPENS_MS - 60000;
    (void)state;
    assert_int_equal(press_with_copy(time_ms, time_ms + 999), RESULT_SALE_NOT_OPEN);
    assert_int_equal(press_with_copy(time_ms, time_ms + 1000), PASSED_ON);
}

/* Only the time of the state tells that the sale has begun or is over: a clock can be ahead. */
static void test_sold_out_and_over_go_by_the_state(void **state)
{
    (void)state;
    w.offer.available = 0;
    assert_int_equal(press_with_copy(OPENS_MS - 1, OPENS_MS + 500), PASSED_ON);
    w.sale.phase = SALE_OPEN;
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), RESULT_SOLD_OUT);
    w.offer.available = 1;
    assert_int_equal(press_with_copy(CLOSES_MS - 1, CLOSES_MS + 500), PASSED_ON);
    assert_int_equal(press_with_copy(CLOSES_MS, CLOSES_MS), RESULT_SALE_CLOSED);
}

/* The gateway returns the outcome of a write that is newer than every copy so far. */
static void show_write(enum command_kind kind, const char *sku, enum order_status status)
{
    struct command c = {.kind = kind};
    struct reply r = {.result = RESULT_OK, .index = ++w.index, .order_status = (uint8_t)status};
    if (kind == COMMAND_ORDER_PLACE) {
        c.order_place = (struct command_order){
            .sale = STR_LITERAL("S"), .lines_count = 1, .lines = {{str_from(sku), 1}}};
    } else if (kind == COMMAND_SALE_RESUME) {
        c.sale_control.sale = STR_LITERAL("S");
    }
    hot_sales_note_write(w.gateway->hot_sales, &c, &r);
}

/* The copy refuses nothing more, and is replaced without delay. */
static void assert_outdated(enum result afterwards)
{
    assert_int_equal(press(), PASSED_ON);
    answer(OPENS_MS, OPENS_MS);
    assert_int_equal(press(), afterwards);
}

static void test_no_pause_after_its_end_was_shown(void **state)
{
    (void)state;
    Holdfast__Sale open = w.sale;
    open.phase = SALE_OPEN;
    w.sale.phase = SALE_PAUSED;
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), RESULT_SALE_PAUSED);
    hot_sales_note_read(w.gateway->hot_sales, &open, w.index - 1); /* before the pause */
    hot_sales_note_read(w.gateway->hot_sales, &w.sale, ++w.index); /* agrees */
    assert_int_equal(press(), RESULT_SALE_PAUSED);
    hot_sales_note_read(w.gateway->hot_sales, &open, ++w.index);
    assert_outdated(RESULT_SALE_PAUSED);
    show_write(COMMAND_ORDER_PLACE, "A", ORDER_PENDING_PAYMENT);
    assert_outdated(RESULT_SALE_PAUSED);
    show_write(COMMAND_SALE_RESUME, NULL, ORDER_NONE);
    assert_outdated(RESULT_SALE_PAUSED);
    show_write(COMMAND_STOCK_ADJUST, NULL, ORDER_NONE);
    assert_int_equal(press(), RESULT_SALE_PAUSED);
}

static void test_not_sold_out_after_units_were_shown(void **state)
{
    (void)state;
    w.sale.phase = SALE_OPEN;
    Holdfast__Offer offer = w.offer, *offers[] = {&offer};
    Holdfast__Sale stocked = w.sale;
    stocked.offers = offers;
    w.offer.available = 0;
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), RESULT_SOLD_OUT);
    show_write(COMMAND_ORDER_PLACE, "B", ORDER_PENDING_PAYMENT);
    show_write(COMMAND_PAYMENT_REPORT, NULL, ORDER_PAID);
    assert_int_equal(press(), RESULT_SOLD_OUT);
    hot_sales_note_read(w.gateway->hot_sales, &stocked, ++w.index);
    assert_outdated(RESULT_SOLD_OUT);
    show_write(COMMAND_ORDER_PLACE, "A", ORDER_PENDING_PAYMENT);
    assert_outdated(RESULT_SOLD_OUT);
    show_write(COMMAND_STOCK_ADJUST, NULL, ORDER_NONE);
    assert_outdated(RESULT_SOLD_OUT);
    show_write(COMMAND_ORDER_CANCEL, NULL, ORDER_CANCELLED);
    assert_outdated(RESULT_SOLD_OUT);
    show_write(COMMAND_PAYMENT_REPORT, NULL, ORDER_CANCELLED);
    assert_outdated(RESULT_SOLD_OUT);
}

/* A copy of a short pause arrives after an order from after the pause was shown. */
static void test_a_copy_that_was_overtaken(void **state)
{
    (void)state;
    w.sale.phase = SALE_OPEN;
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), PASSED_ON);
    w.loop.time += 100;
    assert_int_equal(press(), PASSED_ON);
    w.index = 109;
    show_write(COMMAND_ORDER_PLACE, "A", ORDER_PENDING_PAYMENT);
    w.index = 105;
    w.sale.phase = SALE_PAUSED;
    answer(OPENS_MS, OPENS_MS);
    w.index = 111;
    assert_outdated(RESULT_SALE_PAUSED);
}

/* ---- two workers ---- */

/* The sale is hot in both, and only the first has asked a node. */
static void both_refuse(enum result refusal)
{
    reach(0);
    assert_int_equal(press_with_copy(OPENS_MS, OPENS_MS), refusal);
    reach(1);
    for (unsigned i = 0; press() != refusal; i++) {
        assert_true(i < 100);
    }
    assert_null(w.call);
}

static void test_workers_have_one_copy(void **state)
{
    (void)state;
    w.sale.phase = SALE_PAUSED;
    both_refuse(RESULT_SALE_PAUSED);
    w.loop.time += 100;
    assert_int_equal(press(), RESULT_SALE_PAUSED);
    reach(0);
    assert_int_equal(press(), RESULT_SALE_PAUSED); /* it does not ask as well */
    w.sale.phase = SALE_OPEN;
    w.index++;
    answer(OPENS_MS, OPENS_MS);
    assert_int_equal(press(), PASSED_ON);
    assert_null(w.call);
}

static void test_another_worker_contradicts(void **state)
{
    (void)state;
    w.sale.phase = SALE_OPEN;
    Holdfast__Offer offer = w.offer, *offers[] = {&offer};
    Holdfast__Sale stocked = w.sale;
    stocked.offers = offers;
    w.offer.available = 0;
    both_refuse(RESULT_SOLD_OUT);
    hot_sales_note_read(w.workers[0]->hot_sales, &w.sale, ++w.index);
    assert_int_equal(press(), RESULT_SOLD_OUT);
    hot_sales_note_read(w.workers[0]->hot_sales, &stocked, ++w.index);
    hot_sales_note_read(w.workers[0]->hot_sales, &w.sale, ++w.index); /* sold out again */
    assert_outdated(RESULT_SOLD_OUT);
    const enum command_kind kinds[] = {COMMAND_ORDER_PLACE, COMMAND_STOCK_ADJUST,
                                       COMMAND_SALE_RESUME};
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        reach(0);
        show_write(kinds[i], "A", ORDER_NONE);
        reach(1);
        assert_outdated(RESULT_SOLD_OUT);
    }
}

/* Its log index would become the floor of all reads in a cluster that may never get there. */
static void test_no_copy_of_another_cluster(void **state)
{
    (void)state;
    w.sale.phase = SALE_PAUSED;
    both_refuse(RESULT_SALE_PAUSED);
    w.cluster++;
    w.index = 5;
    assert_outdated(RESULT_SALE_PAUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_last_second_belongs_to_the_cluster, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_time_counts_from_the_question, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_copy_refuses_for_300_ms, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_node_that_is_behind_is_not_believed, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_sold_out_and_over_go_by_the_state, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_pause_after_its_end_was_shown, setup, teardown),
        cmocka_unit_test_setup_teardown(test_not_sold_out_after_units_were_shown, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_copy_that_was_overtaken, setup, teardown),
        cmocka_unit_test_setup_teardown(test_workers_have_one_copy, setup, teardown),
        cmocka_unit_test_setup_teardown(test_another_worker_contradicts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_copy_of_another_cluster, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
