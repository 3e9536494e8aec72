/* The tree that orders entries, against a list; what a million entries cost; a draw that takes several
 * batches, computed again as docs/guides/waiting-line.md tells everybody to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

static unsigned long long visited; /* nodes */
#define RANK_TREE_VISIT() (visited++)
#include "engine/store/rank_tree.c"

#include "base/prng.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "tests/unit/engine/apply.h"

/* ---- the tree ---- */

static struct rank_tree make_tree(struct memory *m, uint32_t slots_max)
{
    struct rank_tree t = {NULL, 0};
    rank_tree_place(&t, m, slots_max);
    memory_reserve(m);
    rank_tree_place(&t, m, slots_max);
    return t;
}

#define SLOTS 60

struct item {
    struct rank_key key;
    uint32_t quantity; /* 0: not in it */
};

static bool precedes(const struct rank_key *a, const struct rank_key *b)
{
    const uint64_t x[] = {a->sku, a->sale, a->rank, a->id, a->slot};
    const uint64_t y[] = {b->sku, b->sale, b->rank, b->id, b->slot};
    for (int i = 0; i < 5; i++) {
        if (x[i] != y[i]) {
            return x[i] < y[i];
        }
    }
    return false;
}

static void compare(const struct rank_tree *t, const struct item *items, const struct rank_key *key,
                    uint32_t quantity_max)
{
    struct rank_sum sum = {0, 0};
    uint32_t first_slot = 0;
    const struct rank_key end = {.sku = key->sku, .sale = key->sale + 1};
    uint64_t small_units = 0; /* from the key to the end of its queue */
    for (uint32_t i = 1; i <= SLOTS; i++) {
        const struct item *x = &items[i];
        if (x->quantity == 0) {
            continue;
        }
        if (!precedes(&x->key, key) && precedes(&x->key, &end) && x->quantity <= quantity_max) {
            small_units += x->quantity;
        }
        if (precedes(&x->key, key)) {
            sum.count++;
            sum.units += x->quantity;
        } else if (x->quantity <= quantity_max &&
                   (first_slot == 0 || precedes(&x->key, &items[first_slot].key))) {
            first_slot = i;
        }
    }
    struct rank_sum is = rank_tree_before(t, *key);
    assert_true(is.count == sum.count && is.units == sum.units);
    assert_int_equal(rank_tree_first(t, *key, quantity_max), first_slot);
    assert_int_equal(rank_tree_units(t, *key, end, quantity_max, UINT64_MAX), small_units);
    assert_int_equal(rank_tree_units(t, *key, end, quantity_max, small_units / 2), small_units / 2);
}

static void test_tree_is_as_a_list(void **state)
{
    (void)state;
    struct memory m = {NULL, 0};
    struct rank_tree t = make_tree(&m, SLOTS);
    struct item items[SLOTS + 1] = {{.quantity = 0}};
    struct prng p = prng_init(3);
    for (int round = 0; round < 20000; round++) {
        uint32_t slot = 1 + (uint32_t)prng_below(&p, SLOTS);
        struct rank_key key = {.sku = (uint32_t)prng_below(&p, 3),
                               .sale = (uint32_t)prng_below(&p, 3),
                               .rank = prng_below(&p, 8),
                               .id = prng_below(&p, 3),
                               .slot = slot};
        uint32_t quantity = 1 + (uint32_t)prng_below(&p, 9);
        if (items[slot].quantity != 0) {
            rank_tree_remove(&t, slot);
            items[slot].quantity = 0;
        } else {
            rank_tree_insert(&t, key, quantity);
            items[slot] = (struct item){key, quantity};
        }
        compare(&t, items, &key, quantity);
        uint32_t at = (uint32_t)prng_below(&p, SLOTS);
        uint32_t found = rank_tree_at(&t, at);
        assert_int_equal(found != 0, at < t.nodes[t.root].count);
        assert_true(found == 0 || rank_tree_before(&t, items[found].key).count == at);
    }
    memory_release(&m);
}

/* What one user costs who enters, asks for the place, swaps a size, and has a turn: nodes visited, on average. */
static double cost(uint32_t entries)
{
    struct memory m = {NULL, 0};
    struct rank_tree t = make_tree(&m, entries + 1000);
    struct prng p = prng_init(5);
    for (uint32_t i = 1; i <= entries; i++) { /* by arrival; one in a hundred wants little */
        uint32_t quantity = i % 100 == 0 ? 1 : 2 + (uint32_t)prng_below(&p, 8);
        rank_tree_insert(&t, (struct rank_key){1, 1, i, prng_next(&p), i}, quantity);
    }
    visited = 0;
    for (uint32_t i = entries + 1; i <= entries + 1000; i++) {
        rank_tree_insert(&t, (struct rank_key){1, 1, i, prng_next(&p), i}, 2);
        uint32_t somebody = 1 + (uint32_t)prng_below(&p, entries);
        rank_tree_before(&t, (struct rank_key){1, 1, somebody, 0, 0});
        rank_tree_units(&t, (struct rank_key){.sku = 1}, (struct rank_key){.sku = 2}, 3, 3);
        uint32_t next = rank_tree_first(&t, (struct rank_key){.sku = 1, .sale = 1}, i % 2 + 1);
        rank_tree_remove(&t, next != 0 ? next : i);
    }
    memory_release(&m);
    return (double)visited / 1000;
}

static void test_a_million_cost_as_much_each(void **state)
{
    (void)state;
    double thousand = cost(1000), million = cost(1000000);
    printf("nodes visited for each user: %.0f with a thousand entries, %.0f with a million\n",
           thousand, million);
    assert_true(million < 3 * thousand); /* the logarithm doubles */
}

/* ---- a draw ---- */

#define PEOPLE 1500 /* three steps */

static struct engine *engine;
static uint64_t log_index;

static struct reply apply(int64_t time_ms, const struct command *c)
{
    return apply_command(engine, ++log_index, time_ms, c);
}

static void begin(void)
{
    struct command c = {.kind = COMMAND_INIT};
    c.init.shards = 4;
    c.init.limits = (struct command_limits){8, 8, 2000, 2000, 2000, 100, 4, 20000, 10, 1000};
    engine = engine_create();
    log_index = 0;
    apply(1, &c);
    c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {2}};
    apply(1, &c);
    c = (struct command){.kind = COMMAND_SKU_PUT, .sku_put = {.sku = STR_LITERAL("A")}};
    apply(1, &c);
    c = (struct command){.kind = COMMAND_SALE_PUT};
    c.sale_put = (struct command_sale){.id = STR_LITERAL("s"),
                                       .currency = "EUR",
                                       .opens_ms = 1,
                                       .closes_ms = 9000,
                                       .payment_timeout_ms = 5000,
                                       .orders_per_user_max = 1,
                                       .allocation = ALLOCATION_DRAW,
                                       .draws_ms = 100,
                                       .draw_source = STR_LITERAL("drand 4711"),
                                       .offers_count = 1};
    c.sale_put.offers[0] = (struct command_offer){STR_LITERAL("A"), 100, 1, 0};
    assert_int_equal(apply(1, &c).result, RESULT_OK);
}

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

static uint64_t rank_again(uint64_t id)
{
    char text[64];
    uint8_t hash[32];
    int size = snprintf(text, sizeof text, "5f7c\ns\n%016llx", (unsigned long long)id);
    crypto_hash_sha256(hash, (const uint8_t *)text, (unsigned long long)size);
    uint64_t rank = 0;
    for (int i = 0; i < 8; i++) {
        rank = rank << 8 | hash[i];
    }
    return rank;
}

static void test_draw_can_be_computed_again(void **state)
{
    (void)state;
    static uint64_t ids[PEOPLE], listed[PEOPLE + 1];
    static char users[PEOPLE][16];
    begin();
    for (int i = 0; i < PEOPLE; i++) {
        snprintf(users[i], sizeof users[i], "u%d", i);
        struct command c = {.kind = COMMAND_LINE_ENTER};
        c.line.sale = STR_LITERAL("s");
        c.line.user = str_from(users[i]);
        c.line.wish = (struct command_line){.sku = STR_LITERAL("A"), .quantity = 1};
        struct reply r = apply(2, &c);
        assert_int_equal(r.result, RESULT_OK);
        ids[i] = r.token;
    }
    struct command draw = {.kind = COMMAND_SALE_DRAW};
    draw.sale_draw.sale = STR_LITERAL("s");
    draw.sale_draw.value = STR_LITERAL("5f7c");
    assert_int_equal(apply(100, &draw).result,
                     RESULT_NOT_DRAWN); /* the first of three steps follows */
    struct command leave = {.kind = COMMAND_LINE_LEAVE};
    leave.line.sale = STR_LITERAL("s");
    leave.line.user = str_from(users[7]);
    assert_int_equal(apply(100, &leave).result, RESULT_OK); /* too late to leave the list */
    while (engine_next_due_ms(engine) <= 100) {
        struct command c = {.kind = COMMAND_DIGEST_MARK};
        apply(100, &c);
    }
    struct sale_view sale;
    assert_true(engine_get_sale(engine, STR_LITERAL("s"), &sale));
    assert_int_equal(sale.draw_stage, DRAW_SEALED);
    uint64_t cursor = 0;
    assert_int_equal(engine_list_draw(engine, STR_LITERAL("s"), &cursor, listed, PEOPLE + 1),
                     PEOPLE);
    qsort(ids, PEOPLE, sizeof *ids, by_number);
    assert_memory_equal(ids, listed, sizeof ids);
    static char text[PEOPLE * 17 + 1];
    for (int i = 0; i < PEOPLE; i++) {
        snprintf(text + i * 17, 18, "%016llx\n", (unsigned long long)ids[i]);
    }
    uint8_t seal[32];
    crypto_hash_sha256(seal, (const uint8_t *)text, PEOPLE * 17);
    assert_memory_equal(seal, sale.draw_seal, 32);

    assert_int_equal(apply(101, &draw).result, RESULT_OK);
    while (engine_next_due_ms(engine) <= 101) {
        struct command c = {.kind = COMMAND_DIGEST_MARK};
        apply(101, &c);
    }
    static struct entry_view line[PEOPLE];
    cursor = 0;
    size_t count = engine_list_entries(engine, STR_LITERAL("s"), &cursor, line, PEOPLE);
    assert_int_equal(count, PEOPLE - 1); /* one has left */
    for (size_t i = 1; i < count; i++) {
        assert_true(rank_again(line[i - 1].id) < rank_again(line[i].id));
    }
    char found[128];
    assert_int_equal(engine_check(engine, found, sizeof found), 0);
    engine_destroy(engine);
}

/* ---- kits ---- */

static void put_sku(const char *id, const char *first_part, const char *second_part)
{
    struct command c = {.kind = COMMAND_SKU_PUT, .sku_put = {.sku = str_from(id)}};
    if (first_part != NULL) {
        c.sku_put.parts =
            (struct sku_parts){2, {{str_from(first_part), 1}, {str_from(second_part), 1}}};
    }
    assert_int_equal(apply(1, &c).result, RESULT_OK);
}

static void begin_with_kits(uint32_t people)
{
    struct command c = {.kind = COMMAND_INIT, .init.shards = 4};
    c.init.limits =
        (struct command_limits){8, 8, people, people, people, people, 4, 8 * people, 10, 1000};
    engine = engine_create();
    log_index = 0;
    apply(1, &c);
    apply(1, &(struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {6}});
    put_sku("seat", NULL, NULL);
    put_sku("quota", NULL, NULL);
    put_sku("early", "seat", "quota");
    c = (struct command){.kind = COMMAND_SALE_PUT};
    c.sale_put = (struct command_sale){
        .id = STR_LITERAL("s"),
        .currency = "EUR",
        .opens_ms = 1,
        .closes_ms = 9000,
        .payment_timeout_ms = 5000,
        .orders_per_user_max = 1,
        .line_hold_ms = 100,
        .offers_count = 2,
        .offers = {{STR_LITERAL("early"), 80, 1, 0}, {STR_LITERAL("seat"), 100, 1, 0}}};
    assert_int_equal(apply(1, &c).result, RESULT_OK);
}

/* The nodes visited for each entry. The first half waits for a quota that never comes, and the others get single seats. */
static double cost_with_kits(uint32_t people)
{
    begin_with_kits(people);
    visited = 0;
    for (uint32_t i = 0; i < people; i++) {
        char user[16];
        snprintf(user, sizeof user, "u%u", i);
        struct command c = {.kind = COMMAND_LINE_ENTER};
        c.line.sale = STR_LITERAL("s");
        c.line.user = str_from(user);
        c.line.wish = (struct command_line){.sku = str_from(i < people / 2 ? "early" : "seat"),
                                            .quantity = 1};
        assert_int_equal(apply(2, &c).result, RESULT_OK);
    }
    for (uint32_t i = 0; i < people / 2; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        const struct command c = {.kind = COMMAND_STOCK_ADJUST,
                                  .key = str_from(key),
                                  .stock_adjust = {.sku = STR_LITERAL("seat"), .delta = 1}};
        assert_int_equal(apply(3, &c).result, RESULT_OK);
    }
    double cost = (double)visited / people;
    struct sale_view sale;
    assert_true(engine_get_sale(engine, STR_LITERAL("s"), &sale));
    assert_int_equal(sale.orders_placed, people / 2);
    engine_destroy(engine);
    return cost;
}

static void test_kits_that_wait_do_not_slow_others(void **state)
{
    (void)state;
    double few = cost_with_kits(10000);
    double many = cost_with_kits(100000);
    print_message("nodes for each of 10,000 entries: %.0f; of 100,000: %.0f\n", few, many);
    assert_true(many < 1.5 * few);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tree_is_as_a_list),
        cmocka_unit_test(test_a_million_cost_as_much_each),
        cmocka_unit_test(test_draw_can_be_computed_again),
        cmocka_unit_test(test_kits_that_wait_do_not_slow_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
