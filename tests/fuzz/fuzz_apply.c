/* The state machine under any sequence of well-formed commands (engine/engine.h).
 *
 * Input: a script. Its first bytes choose the data format, the limits, and whether a stocked sale is there to begin with.
 * Each further step is one byte and what it needs: generated commands (tests/generator), the last command again, a whole
 * encoded command as it stands, the end of the batch, time that passes, a checkpoint with a restart. Limits are so small
 * that each is reached. In this form, every choice of the generator is a byte of the input. script/compact.h has a shorter form.
 *
 * Asserted after every batch: no invariant is broken; every reply is one that the wire can carry; the audit log reads as
 * UTF-8; a twin that applied the same has the same digest; what a checkpoint gave loads to the same digest. After a restart,
 * reads agree: script/reads.h.
 *
 * fuzz_seeds also checks the generator: in every format, each kind of that format must succeed.
 * So must each older kind with the fields that format 5 gave it, and each kind that can name the order lines of a long cart. */
#include <stdio.h>
#include <stdlib.h>

#include "base/prng.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/batch.h"
#include "proto/command/reply.h"
#include "proto/format.h"
#include "proto/format_rules.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/script/compact.h"
#include "tests/fuzz/script/orders.h"
#include "tests/fuzz/script/reads.h"
#include "tests/generator/greedy.h"
#include "tests/unit/engine/block_store.h"

#define BATCHES_MAX 128
#define SEED_SIZE   3072
#define STRAYS_MAX  256

#define X64 "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"

/* There are enough SKUs to fill an order. */
static const char *const skus[OFFERED_LINES_MAX] = {"A", "B", X64, "D", "E", "F", "G", "H",
                                                    "I", "J", "K", "L", "M", "N", "O", "shoe/ann"};
static const char *const kits[] = {"K1", "K2"};
static const char *const sales[] = {"s", "t", "drop/ann", X64};
static const char *const users[] = {"ann", "bob", "u1", "u2"};

static const struct generator_population population = {
    .skus = GENERATOR_NAMES(skus),
    .kits = GENERATOR_NAMES(kits),
    .sales = GENERATOR_NAMES(sales),
    .users = GENERATOR_NAMES(users),
    .skus_usual = 3,
    .lines_max = OFFERED_LINES_MAX,
    .order_texts = ORDER_TEXT_COUNT,
    .text_size_max = UINT32_MAX,
    .delivery_max = 12,
    .timeout_ms = 2000,
    .sale_ms = 60000,
    .author_one_in = 2,
    .hostile_one_in = 4,
    .mistake_one_in = 8,
};

/* With few SKUs and short times, buyers get in each other's way and sales end within a script. */
static const struct generator_population ordinary_population = {
    .skus = {.items = skus, .count = 3},
    .kits = GENERATOR_NAMES(kits),
    .sales = GENERATOR_NAMES(sales),
    .users = GENERATOR_NAMES(users),
    .skus_usual = 3,
    .lines_max = 4,
    .order_texts = ORDER_TEXT_COUNT,
    .text_size_max = UINT32_MAX,
    .delivery_max = 4,
    .timeout_ms = 400,
    .sale_ms = 4000,
    .author_one_in = 2,
    .mistake_one_in = 8,
};

static struct block_store store;
static uint8_t batch_memory[BATCH_SIZE_MAX], encoded[COMMAND_SIZE_MAX];

/* By format, the kinds that have succeeded, as bits. Only the check of the generator reads it. */
static uint64_t succeeded[FORMAT_NEWEST + 1];
/* The kinds that have succeeded in a form that needs format 5, and those that must. */
static uint64_t succeeded_in_form_5;
#define KINDS_WITH_FORM_5                                                                          \
    (1ull << COMMAND_SKU_PUT | 1ull << COMMAND_SALE_PUT | 1ull << COMMAND_ORDER_PLACE |            \
     1ull << COMMAND_ORDER_DESCRIBE | 1ull << COMMAND_PAYMENT_REPORT |                             \
     1ull << COMMAND_ORDER_RECALL)
/* Likewise with more order lines than a sale with offers allows. */
static uint64_t succeeded_with_long_cart;
static const uint8_t kinds_with_lines[] = {COMMAND_ORDER_PLACE,  COMMAND_ORDER_REPLACE,
                                           COMMAND_ORDER_CANCEL, COMMAND_ORDER_EXCHANGE,
                                           COMMAND_ORDER_REFUND, COMMAND_ORDER_RECALL};

struct run {
    struct engine *engine, *twin;
    struct reader in;
    struct generator generator;
    struct prng prng; /* of a compact script */
    struct script_orders orders;
    struct batch_builder batch;
    uint8_t kinds[BATCH_COMMANDS_MAX]; /* of the commands in the batch */
    bool in_form_5[BATCH_COMMANDS_MAX];
    bool has_long_cart[BATCH_COMMANDS_MAX];
    bool is_stray[BATCH_COMMANDS_MAX]; /* a payment whose scope is not "pay" */
    uint64_t strays[STRAYS_MAX];       /* the newest orders that accepted one */
    uint32_t strays_count;
    size_t last_size;       /* of the command in `encoded`; 0: there is none */
    uint64_t index, format; /* format: in force before the batch */
    int64_t time_ms;
    uint32_t batches, replies;
    bool is_checkpointing;
    uint64_t checkpoint_index, checkpoint_digest; /* of the state when that checkpoint began */
};

static void check_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    struct run *r = ctx;
    struct reply again;
    uint8_t out[REPLY_SIZE], out_again[REPLY_SIZE];
    CHECK(position == r->replies++);
    CHECK(reply->index == r->index);
    CHECK(reply->origin_index <= reply->index);
    reply_encode(reply, out);
    CHECK(reply_decode(&again, out, sizeof out) == 0);
    reply_encode(&again, out_again);
    CHECK(memcmp(out, out_again, sizeof out) == 0);
    if (reply->result == RESULT_OK) {
        succeeded[r->format] |= 1ull << r->kinds[position];
        succeeded_in_form_5 |= (uint64_t)r->in_form_5[position] << r->kinds[position];
        succeeded_with_long_cart |= (uint64_t)r->has_long_cart[position] << r->kinds[position];
        if (r->is_stray[position]) {
            r->strays[r->strays_count++ % STRAYS_MAX] = reply->order;
        }
    }
}

static void check_audit_log(const struct engine *e)
{
    struct audit_view views[8];
    size_t count = engine_read_audit_log(e, 0, views, ARRAY_COUNT(views));
    for (size_t i = 0; i < count; i++) {
        const struct audit_texts *t = &views[i].texts;
        CHECK(views[i].number == views[0].number - i);
        CHECK(str_is_utf8(t->credential) && str_is_utf8(t->person) && str_is_utf8(t->from));
        CHECK(str_is_utf8(t->about) && str_is_utf8(t->user) && str_is_utf8(t->reason));
    }
}

static void end_batch(struct run *r)
{
    char text[256];
    uint32_t count = r->batch.count;
    size_t size = batch_end(&r->batch, r->time_ms);
    if (batch_judge(batch_memory, size, text, sizeof text) < 0) { /* a node ends here */
        batch_begin(&r->batch, batch_memory, sizeof batch_memory);
        return;
    }
    r->index++;
    r->batches++;
    r->replies = 0;
    engine_apply(r->engine, r->index, batch_memory, size, check_reply, r);
    CHECK(r->replies == count);
    engine_apply(r->twin, r->index, batch_memory, size, NULL, NULL);
    if (engine_check(r->engine, text, sizeof text) != 0) {
        fprintf(stderr, "after batch %u: %s\n", r->batches, text);
        CHECK_UNREACHABLE();
    }
    check_audit_log(r->engine);
    script_orders_observe(&r->orders);
    r->format = engine_format(r->engine);
    batch_begin(&r->batch, batch_memory, sizeof batch_memory);
}

/* A checkpoint must have the state of its beginning, whatever was applied since. */
static void continue_checkpoint(struct run *r, size_t blocks_max)
{
    if (r->is_checkpointing && engine_checkpoint_step(r->engine, blocks_max) == 0) {
        CHECK(engine_checkpoint_digest(r->engine) == r->checkpoint_digest);
        engine_checkpoint_end(r->engine, true);
        engine_destroy(block_store_load(&store, r->checkpoint_index, r->checkpoint_digest, false));
        r->is_checkpointing = false;
    }
}

static void step_checkpoint(struct run *r)
{
    if (!r->is_checkpointing) {
        engine_checkpoint_begin(r->engine, block_store_put, &store);
        r->is_checkpointing = true;
        r->checkpoint_index = r->index;
        r->checkpoint_digest = engine_digest(r->twin);
    } else if (generator_one_in(&r->generator, 4)) {
        engine_checkpoint_end(r->engine, false);
        r->is_checkpointing = false;
    } else {
        continue_checkpoint(r, generator_below(&r->generator, 16));
    }
    (void)engine_settle(r->engine, generator_below(&r->generator, 8));
}

static void ignore_block_cb(void *ctx, const struct engine_block *block)
{
    (void)ctx;
    (void)block;
}

static void restore(struct run *r)
{
    static const uint8_t cluster_id[16] = {1};
    end_batch(r);
    continue_checkpoint(r, SIZE_MAX);
    r->index += RESTORE_GAP_MIN;
    uint64_t generation = r->index / RESTORE_GAP_MIN;
    engine_rebase(r->engine, cluster_id, RESTORE_GAP_MIN, generation, ignore_block_cb, NULL);
    engine_rebase(r->twin, cluster_id, RESTORE_GAP_MIN, generation, ignore_block_cb, NULL);
    end_batch(r);
}

/* The twin goes on from a checkpoint of the engine. */
static void restart(struct run *r)
{
    end_batch(r);
    continue_checkpoint(r, SIZE_MAX);
    block_store_checkpoint(&store, r->engine);
    uint64_t digest = engine_digest(r->engine);
    CHECK(engine_digest(r->twin) == digest);
    engine_destroy(r->twin);
    store.room.orders_max = r->batches % 3 * 100; /* its memory may be laid out in another way */
    r->twin = block_store_load(&store, r->index, digest, r->batches % 2 == 1);
    CHECK(engine_digest(r->twin) == digest);
    reads_check(r->engine, r->twin);
}

static void add(struct run *r, const void *data, size_t size)
{
    if (!batch_add(&r->batch, data, size)) {
        end_batch(r);
        CHECK(batch_add(&r->batch, data, size));
    }
    r->kinds[r->batch.count - 1] = command_kind_of(data, size);
    struct command c;
    CHECK(command_decode(&c, data, size) == 0);
    r->in_form_5[r->batch.count - 1] = r->format >= 5 && command_format(&c) == 5;
    const struct command_line *lines = NULL;
    uint32_t lines_count = c.kind == COMMAND_ORDER_RECALL ? c.order_recall.order.lines_count
                                                          : command_lines(&c, &lines);
    r->has_long_cart[r->batch.count - 1] = lines_count > OFFERED_LINES_MAX;
    r->is_stray[r->batch.count - 1] =
        (c.kind == COMMAND_PAYMENT_APPLY || c.kind == COMMAND_PAYMENT_REPORT) &&
        !str_equal(c.scope, STR_LITERAL("pay"));
}

/* As a node does, which takes no command before its format is in force. command_is_admissible is not asked: the log may
 * be older than its rules. */
static bool is_in_force(const struct run *r, const struct command *c)
{
    return c->kind == COMMAND_INIT || c->kind == COMMAND_FORMAT_RAISE ||
           command_format(c) <= r->format;
}

static void submit(struct run *r, const struct command *c)
{
    r->last_size = command_encode(c, encoded, sizeof encoded);
    r->last_size = r->last_size > 0 && is_in_force(r, c) ? r->last_size : 0;
    if (r->last_size > 0) {
        add(r, encoded, r->last_size);
    }
}

/* Brings the generator up to date. The texts of its earlier commands are no longer valid. */
static struct generator *current_generator(struct run *r)
{
    static char texts[1 << 18];
    r->generator.format = (uint32_t)r->format;
    r->generator.index = r->index;
    r->generator.now_ms = r->time_ms;
    r->generator.texts = writer_init(texts, sizeof texts);
    return &r->generator;
}

/* The script keeps a row for every order, but some rows cannot name a payment. A cluster without a database has no rows, and lists
 * a repeated payment of a forgotten order as one to return. And the engine looks for a row's payment in the scope "pay". */
static bool can_recall_payment(const struct run *r, uint64_t order)
{
    for (uint32_t i = 0; i < r->strays_count && i < STRAYS_MAX; i++) {
        if (r->strays[i] == order) {
            return false;
        }
    }
    return !engine_may_have_forgotten(r->engine, order);
}

static void submit_all(struct run *r, struct command *commands, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct order_view *row = &commands[i].order_recall.order;
        if (commands[i].kind == COMMAND_ORDER_RECALL && !can_recall_payment(r, row->id)) {
            row->payment = STR_LITERAL("");
        }
        submit(r, &commands[i]);
    }
}

/* Submits a step of the default mix, or one command of the kind that the next byte names. */
static void submit_step(struct run *r, bool of_mix)
{
    static struct command commands[GENERATOR_STEP_MAX];
    struct generator *g = current_generator(r);
    uint32_t count = 1;
    if (of_mix) {
        count = generator_step(g, NULL, commands);
    } else {
        generator_command(g, (enum command_kind)(1 + generator_below(g, COMMAND_KIND_MAX)),
                          commands);
    }
    submit_all(r, commands, count);
}

static void step(struct run *r)
{
    struct reader *in = &r->in;
    struct command c;
    uint8_t what = reader_u8(in);
    if (what < 192) {
        submit_step(r, what % 2 == 0);
        if (what >= 64) { /* so that the next command can refer to what this one made */
            end_batch(r);
        }
    } else if (what < 208) {
        for (int i = 0; i <= what % 4 && r->last_size > 0; i++) {
            add(r, encoded, r->last_size);
        }
    } else if (what == 208) {
        uint16_t size = reader_u16(in);
        struct str given = fuzz_str(in, size % 256);
        if (command_decode(&c, given.ptr, given.len) == 0 && is_in_force(r, &c)) {
            add(r, given.ptr, given.len);
        }
    } else if (what < 248) {
        end_batch(r);
        r->time_ms += 1 << reader_u8(in) % (what < 240 ? 9 : 18);
    } else if (what < 252) {
        restart(r);
    } else {
        (void)engine_settle(r->engine, what % 4u);
    }
}

static uint32_t pick_limit(struct generator *g, bool is_cramped, uint32_t usual)
{
    return is_cramped && generator_one_in(g, 4) ? 1 + generator_below(g, usual) : usual;
}

static void initialize(struct run *r, uint32_t format, bool is_cramped)
{
    struct generator *g = &r->generator;
    struct command c = {.kind = COMMAND_INIT, .scope = STR_LITERAL("sys")};
    struct command_limits *l = &c.init.limits;
    c.init.shards = 1 + generator_below(g, 4);
    l->skus_max = ARRAY_COUNT(skus) + ARRAY_COUNT(kits) - generator_below(g, 2);
    l->sales_max = 3;
    l->users_max = pick_limit(g, is_cramped, 12);
    l->eligibilities_max = pick_limit(g, is_cramped, 12);
    l->orders_max = pick_limit(g, is_cramped, 16);
    l->idempotency_max = pick_limit(g, is_cramped, 96);
    l->leases_max = 2;
    l->events_max = pick_limit(g, is_cramped, 96);
    l->skus_max += g->population.shelf;
    l->idempotency_max += g->population.shelf;
    l->events_max += 2 * g->population.shelf;
    l->expiries_per_batch_max = 4 - generator_below(g, 4);
    l->idempotency_retention_ms = (uint64_t)generator_number(g, 0, 1000, DURATION_MS_MAX);
    submit(r, &c);
    if (format > FORMAT_INITIAL) {
        submit(r, &(struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {format}});
    }
    end_batch(r);
}

static void submit_generated(struct run *r, enum command_kind kind)
{
    struct command c;
    generator_command(current_generator(r), kind, &c);
    submit(r, &c);
    end_batch(r);
}

/* Makes a sale that refuses nobody, and has what the traits of a compact script ask for. */
static void design_sale(const struct run *r, unsigned traits, struct command *c)
{
    const struct generator_population *p = &r->generator.population;
    const char *const offered[] = {skus[0], kits[0], kits[1]};
    struct command_sale *s = &c->sale_put;
    *c = (struct command){.kind = COMMAND_SALE_PUT};
    memcpy(s->currency, "EUR", sizeof s->currency);
    s->closes_ms = r->time_ms + p->sale_ms;
    s->payment_timeout_ms = 2 * (uint64_t)p->timeout_ms;
    s->orders_per_user_max = 20;
    s->rehearsal = (traits & TRAIT_REHEARSAL) != 0;
    if ((traits & TRAIT_LINE) != 0) {
        s->allocation = ALLOCATION_LINE;
        s->line_hold_ms = r->format >= GREEDY_FORMAT ? p->timeout_ms : 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(offered); i++) {
        struct sku_view sku;
        if (engine_get_sku(r->engine, str_from(offered[i]), &sku)) {
            s->offers[s->offers_count++] = (struct command_offer){
                .sku = str_from(offered[i]), .unit_price = 1000, .units_per_order_max = 100};
        }
    }
}

static void stock_a_sale(struct run *r, unsigned traits)
{
    struct command c;
    for (size_t i = 0; i < r->generator.population.skus.count; i++) {
        struct str sku = str_from(skus[i]);
        generator_create_sku(current_generator(r), skus[i], false, &c);
        submit(r, &c);
        submit(r, &(struct command){.kind = COMMAND_STOCK_ADJUST,
                                    .key = sku,
                                    .stock_adjust = {.sku = sku, .delta = 6}});
    }
    for (size_t i = 0; i < ARRAY_COUNT(kits) && !generator_one_in(&r->generator, 3); i++) {
        generator_create_sku(current_generator(r), kits[i], true, &c);
        submit(r, &c);
    }
    end_batch(r);
    submit_generated(r, COMMAND_PERSIST_ACK);
    if ((traits & (TRAIT_LINE | TRAIT_REHEARSAL)) != 0) {
        design_sale(r, traits, &c);
    } else {
        generator_command(current_generator(r), COMMAND_SALE_PUT, &c);
    }
    c.sale_put.id = str_from(sales[0]); /* format 1 refuses some of the others */
    c.sale_put.expected_version = COMMAND_VERSION_ANY;
    submit(r, &c);
    end_batch(r);
    for (int i = 0; i < 2; i++) {
        submit_generated(r, COMMAND_ORDER_PLACE);
    }
}

static void stock_a_catalogue(struct run *r)
{
    struct command commands[2];
    for (uint32_t i = 0; i < r->generator.population.shelf; i++) {
        submit_all(r, commands, generator_stock_shelf(current_generator(r), i, commands));
    }
    generator_create_catalogue(current_generator(r), commands);
    submit(r, commands);
    end_batch(r);
}

static void run_script(struct run *r, uint32_t format)
{
    struct generator *g = &r->generator;
    g->script = &r->in;
    g->population = population;
    initialize(r, format, true);
    if (generator_one_in(g, 8)) {
        submit_generated(r, COMMAND_DATABASE_SET);
    }
    g->population.lenient = !generator_one_in(g, 3);
    g->population.contested = generator_one_in(g, 4);
    if (!generator_one_in(g, 16)) {
        stock_a_sale(r, 0);
    }
    while (!fuzz_done(&r->in) && r->batches < BATCHES_MAX) {
        step(r);
    }
}

/* ---- the compact form ---- */

static uint32_t generate_compact_step(struct generator *g, uint32_t what, struct command *out)
{
    uint8_t weights[GENERATOR_WEIGHTS] = {[COMMAND_ORDER_PLACE] = 1}; /* if a story is impossible */
    bool allows_greed = g->format >= GREEDY_FORMAT && g->population.hostile_one_in == 0;
    if (what == STEP_GREEDY && allows_greed) {
        return generator_greedy_step(g, GREEDY_ALL, out);
    }
    if (what == STEP_RETURN && allows_greed) {
        return generator_return_step(g, out);
    }
    if (what != STEP_MIX && what <= COMMAND_KIND_MAX) {
        weights[what] = UINT8_MAX;
        return generator_step(g, weights, out);
    }
    if (what >= STEP_STORY && what < STEP_OF_STORY(GENERATOR_WEIGHTS)) {
        weights[what - STEP_STORY + COMMAND_KIND_MAX + 1] = 8;
        return generator_step(g, weights, out);
    }
    return generator_step(g, NULL, out);
}

static void compact_step(struct run *r, uint32_t what)
{
    static struct command commands[GENERATOR_STEP_MAX];
    struct generator *g = current_generator(r);
    switch (what) {
    case STEP_AGAIN:
        if (r->last_size > 0) {
            add(r, encoded, r->last_size);
        }
        break;
    case STEP_WAIT:
        r->time_ms += generator_below(g, 2 * g->population.timeout_ms);
        break;
    case STEP_CHECKPOINT:
        step_checkpoint(r);
        break;
    case STEP_RESTART:
        restart(r);
        break;
    case STEP_RESTORE:
        restore(r);
        break;
    default:
        submit_all(r, commands, generate_compact_step(g, what, commands));
        r->time_ms += generator_one_in(g, 2) ? generator_below(g, 64) : 0;
    }
}

static void run_compact_script(struct run *r, uint32_t format)
{
    struct generator *g = &r->generator;
    uint8_t traits = reader_u8(&r->in);
    uint64_t seed = (uint64_t)reader_u8(&r->in) << 16;
    r->prng = prng_init(seed);
    g->prng = &r->prng;
    g->population = (traits & TRAIT_HOSTILE) != 0 ? population : ordinary_population;
    g->population.lenient = (traits & TRAIT_STRICT) == 0;
    g->population.contested = (traits & TRAIT_CONTESTED) != 0;
    if ((traits & TRAIT_CATALOGUE) != 0 && format_has_rule(format, RULE_CATALOGUE_SALES)) {
        g->population.catalogue = "shop";
        g->population.shelf =
            (traits & TRAIT_HOSTILE) != 0 ? ORDER_LINES_MAX : OFFERED_LINES_MAX + 2;
    }
    initialize(r, format, (traits & TRAIT_CRAMPED) != 0);
    if ((traits & TRAIT_NO_DATABASE) != 0) {
        submit(r, &(struct command){.kind = COMMAND_DATABASE_SET, .database_set.none = true});
    }
    if (g->population.catalogue != NULL) {
        stock_a_catalogue(r);
    }
    stock_a_sale(r, traits);
    while (!fuzz_done(&r->in) && r->batches < BATCHES_MAX) {
        uint32_t what = reader_u8(&r->in);
        r->prng = prng_init(seed | what % STEP_SAME_BATCH << 8 | reader_u8(&r->in));
        compact_step(r, what % STEP_SAME_BATCH);
        if (what < STEP_SAME_BATCH) {
            end_batch(r);
        }
    }
}

void fuzz_begin(void) {}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct run r = {.engine = engine_create(), .twin = engine_create(), .time_ms = 1000};
    r.in = reader_init(data, size);
    r.orders.engine = r.engine;
    r.generator = (struct generator){.orders = script_orders_source(&r.orders), .engine = r.engine};
    batch_begin(&r.batch, batch_memory, sizeof batch_memory);
    /* The first byte has the format itself, so that a stored input keeps it when a format is added. */
    uint32_t first = reader_u8(&r.in);
    uint32_t named = first % COMPACT % (FORMAT_NEWEST + 1);
    uint32_t format = named != 0 ? named : FORMAT_NEWEST;
    if (first >= COMPACT) {
        run_compact_script(&r, format);
    } else {
        run_script(&r, format);
    }
    end_batch(&r);
    CHECK(engine_digest(r.engine) == engine_digest(r.twin));
    if (r.batches > 8) {
        restart(&r);
    }
    block_store_clear(&store);
    engine_destroy(r.engine);
    engine_destroy(r.twin);
}

/* ---- the check of the generator ---- */

#define SCRIPTS_MAX      5000
#define SEEDS_PER_FORMAT 2

/* The first kind that has not succeeded in this format although the format has it; 0: there is none. COMMAND_INIT
 * succeeds only before any format is in force. */
static uint32_t missing_kind(uint32_t format)
{
    uint64_t kinds = succeeded[format] | (succeeded[0] & 1ull << COMMAND_INIT);
    kinds &= format >= 5 ? succeeded_in_form_5 | ~KINDS_WITH_FORM_5 : UINT64_MAX;
    for (uint32_t kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        if (command_kind_format((enum command_kind)kind) <= format && (kinds >> kind & 1) == 0) {
            return kind;
        }
    }
    return 0;
}

/* Runs pseudo-random scripts that begin in this format, until every kind has succeeded in it. */
static void cover_format(uint32_t format)
{
    struct prng prng = prng_init(format);
    for (uint32_t n = 0; n < SEEDS_PER_FORMAT || missing_kind(format) != 0; n++) {
        uint8_t script[SEED_SIZE];
        if (n == SCRIPTS_MAX) {
            fprintf(stderr, "no generated command of kind %u succeeds in format %u\n",
                    missing_kind(format), format);
            CHECK_UNREACHABLE();
        }
        for (size_t i = 0; i < sizeof script; i++) {
            script[i] = (uint8_t)prng_next(&prng);
        }
        script[0] = (uint8_t)format;
        fuzz_one(script, sizeof script);
        if (n < SEEDS_PER_FORMAT) {
            char name[32];
            snprintf(name, sizeof name, "format-%u-%02u", format, n + 1);
            fuzz_seed(name, script, sizeof script / 3); /* a replay runs it hundreds of times */
        }
    }
}

/* Runs compact scripts that place and pay carts, until this kind has succeeded with a long one. */
static void cover_long_carts(uint8_t kind)
{
    const uint8_t round[] = {COMMAND_ORDER_PLACE, kind,     COMMAND_PAYMENT_APPLY, kind,
                             COMMAND_PERSIST_ACK, STEP_WAIT};
    uint8_t script[3 + 2 * 60] = {COMPACT, TRAIT_CATALOGUE | TRAIT_HOSTILE};
    for (uint32_t i = 0; 3 + 2 * i < sizeof script; i++) {
        script[3 + 2 * i] = round[i % sizeof round];
        script[4 + 2 * i] = (uint8_t)i;
    }
    while ((succeeded_with_long_cart >> kind & 1) == 0) {
        if (script[2]++ == UINT8_MAX) {
            fprintf(stderr, "no generated command of kind %u succeeds with a long cart\n", kind);
            CHECK_UNREACHABLE();
        }
        fuzz_one(script, sizeof script);
    }
}

void fuzz_seeds(void)
{
    for (size_t i = 0; i < ARRAY_COUNT(kinds_with_lines); i++) {
        cover_long_carts(kinds_with_lines[i]);
    }
    for (uint32_t format = FORMAT_OLDEST; format <= FORMAT_NEWEST; format++) {
        cover_format(format);
        compact_write_seeds(format);
    }
}
