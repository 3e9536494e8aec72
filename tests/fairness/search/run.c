/* A run has few SKUs, little stock and few buyers, so that they get in each other's way. */
#include "tests/fairness/search/run.h"

#include "engine/state/status.h"
#include "engine/views.h"

#define BATCHES      250
#define ORDERS_MAX   256
#define STEP_MS      30      /* at most, between two batches */
#define RETENTION_MS 3600000 /* without GREEDY_RETENTION: no order leaves memory */

static const char *const skus[] = {"A", "B", "C"};
static const char *const kits[] = {"K1", "K2", "K3"};
static const char *const sales[] = {"s", "t", "v", "w"};
static const char *const users[] = {"ann", "bob", "cy", "di", "ed"};

static const struct generator_population population = {
    .skus = GENERATOR_NAMES(skus),
    .kits = GENERATOR_NAMES(kits),
    .sales = GENERATOR_NAMES(sales),
    .users = GENERATOR_NAMES(users),
    .skus_usual = ARRAY_COUNT(skus),
    .lines_max = 4,
    .order_texts = 1,
    .text_size_max = 16,
    .delivery_max = 4,
    .timeout_ms = 400,
    .sale_ms = 4000,
    .lenient = true,
};

struct run {
    struct generator generator;
    struct script *script;
    struct trial *trial;
};

static uint32_t list_orders(void *context, uint32_t statuses, bool archived,
                            uint64_t ids[static GENERATOR_ORDERS_MAX])
{
    const struct trial *t = context;
    if (archived) {
        return archive_list(t->archive, t->engine, statuses, ids, GENERATOR_ORDERS_MAX);
    }
    const struct order_filter filter = {.statuses = statuses == UINT32_MAX ? 0 : statuses};
    uint64_t cursor = 0;
    size_t count = 0;
    do {
        engine_scan_orders(t->engine, &filter, &cursor, ids, &count, GENERATOR_ORDERS_MAX);
    } while (cursor != 0);
    return (uint32_t)count;
}

static bool read_order(void *context, uint64_t id, struct order_view *out)
{
    const struct trial *t = context;
    return engine_get_order(t->engine, id, out) || archive_read(t->archive, id, out);
}

/* A command of the default mix may be too long, and is left out. */
static void add(struct run *r, const struct command *c)
{
    (void)script_add(r->script, r->generator.index, r->generator.now_ms, c);
}

static void end_batch(struct run *r)
{
    trial_continue(r->trial, r->script);
    r->generator.index += INDEX_STRIDE;
    r->generator.format = (uint32_t)engine_format(r->trial->engine);
}

static void prepare(struct run *r, const struct run_options *options)
{
    struct generator *g = &r->generator;
    bool tiny = options->mixed && generator_one_in(g, 2);
    bool retires = (options->features & GREEDY_RETENTION) != 0;
    /* Without a database, orders leave memory only when it is full. */
    bool has_database = !retires || !generator_one_in(g, 4);
    uint64_t retention_ms = retires ? 1 + generator_below(g, population.timeout_ms) : RETENTION_MS;
    struct command c = {.kind = COMMAND_INIT, .init.shards = 1};
    c.init.limits = (struct command_limits){.skus_max = ARRAY_COUNT(skus) + ARRAY_COUNT(kits),
                                            .sales_max = ARRAY_COUNT(sales),
                                            .users_max = 8,
                                            .eligibilities_max = 32,
                                            .orders_max = tiny || !has_database ? 24 : ORDERS_MAX,
                                            .idempotency_max = SCRIPT_STEPS_MAX,
                                            .leases_max = 1,
                                            .events_max = tiny ? 48 : 4 * ORDERS_MAX,
                                            .expiries_per_batch_max = tiny ? 1 : ORDERS_MAX,
                                            .idempotency_retention_ms = retention_ms};
    add(r, &c);
    add(r, &(struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {options->format}});
    end_batch(r);
    if (!has_database) {
        add(r, &(struct command){.kind = COMMAND_DATABASE_SET, .database_set.none = true});
    }
    for (size_t i = 0; i < ARRAY_COUNT(skus); i++) {
        struct str sku = str_from(skus[i]);
        add(r, &(struct command){.kind = COMMAND_SKU_PUT, .sku_put.sku = sku});
        c = (struct command){.kind = COMMAND_STOCK_ADJUST, .key = sku, .stock_adjust.sku = sku};
        c.stock_adjust.delta = 1 + generator_below(g, generator_one_in(g, 2) ? 4 : 20);
        add(r, &c);
    }
    for (size_t i = 0; i < ARRAY_COUNT(kits); i++) {
        generator_create_sku(g, kits[i], true, &c);
        add(r, &c);
    }
    end_batch(r);
}

static void add_step(struct run *r, const struct run_options *options)
{
    static struct command step[GENERATOR_STEP_MAX];
    struct generator *g = &r->generator;
    uint32_t count = options->mixed && generator_one_in(g, 4)
                         ? generator_step(g, NULL, step)
                         : generator_greedy_step(g, options->features, step);
    for (uint32_t i = 0; i < count; i++) {
        bool is_recall =
            step[i].kind == COMMAND_ORDER_RECALL || step[i].kind == COMMAND_USER_RECALL;
        if (!is_recall) { /* the trial makes those */
            add(r, &step[i]);
        }
    }
}

void run_random(const struct run_options *options, struct script *script, struct trial *t)
{
    static char texts[1 << 20];
    struct prng prng = prng_init(options->seed);
    struct run r = {.script = script, .trial = t};
    struct generator *g = &r.generator;
    *g = (struct generator){.prng = &prng,
                            .population = population,
                            .orders = {.context = t, .list = list_orders, .read = read_order},
                            .engine = t->engine,
                            .index = 1,
                            .now_ms = 1000,
                            .texts = writer_init(texts, sizeof texts)};
    script->count = 0;
    prepare(&r, options);
    for (int batch = 0; batch < BATCHES; batch++) {
        uint32_t steps = generator_one_in(g, 6) ? generator_below(g, 4) : 1;
        g->now_ms += generator_below(g, STEP_MS);
        if (steps == 0) {
            add(&r, NULL);
        }
        for (uint32_t i = 0; i < steps; i++) {
            add_step(&r, options);
        }
        end_batch(&r);
    }
}
