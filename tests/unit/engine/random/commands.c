/* The population and the themes of the property test, the first commands of a run, and repetitions. */
#include "tests/unit/engine/random/commands.h"

#include "proto/format.h"
#include "proto/format_rules.h"
#include "tests/generator/greedy.h"

static const char *const skus[] = {"A", "B", "C", "sku:with:a:longer:name:than:the:others"};
static const char *const kits[] = {"K1", "K2", "K3"};
static const char *const sales[] = {"s", "t", "v", "x"};
static const char *const users[] = {
    "u1",
    "u2",
    "u3",
    "user-with-an-id-of-forty-bytes-0123456789",
    "user-with-an-id-of-sixty-four-bytes-0123456789012345678901234567",
    "w"};

static const struct generator_population population = {
    .skus = GENERATOR_NAMES(skus),
    .kits = GENERATOR_NAMES(kits),
    .sales = GENERATOR_NAMES(sales),
    .users = GENERATOR_NAMES(users),
    .skus_usual = ARRAY_COUNT(skus),
    .lines_max = OFFERED_LINES_MAX,
    .order_texts = ORDER_TEXT_COUNT,
    .text_size_max = UINT32_MAX,
    .delivery_max = 9,
    .timeout_ms = 400,
    .sale_ms = 9000,
    .author_one_in = 3,
    .mistake_one_in = 20,
    .premature_one_in = 20,
};

/* THEME_ALL has the generator's default mix. */
static const uint8_t weights[][GENERATOR_WEIGHTS] = {
    [THEME_PAYING] =
        {
            [COMMAND_SALE_PUT] = 3,
            [COMMAND_STOCK_ADJUST] = 4,
            [COMMAND_ORDER_PLACE] = 30,
            [COMMAND_ORDER_CANCEL] = 4,
            [COMMAND_ORDER_REPLACE] = 6,
            [COMMAND_ORDER_EXCHANGE] = 4,
            [COMMAND_ORDER_EXTEND] = 4,
            [COMMAND_ORDER_DESCRIBE] = 14,
            [COMMAND_PAYMENT_REPORT] = 16,
            [COMMAND_PAYMENT_PROGRESS] = 22,
            [COMMAND_ORDER_REFUND] = 6,
            [COMMAND_PERSIST_ACK] = 4,
            [COMMAND_DENY_PUT] = 1,
            [STORY_RESALE] = 3,
            [STORY_MANY_ATTEMPTS] = 4,
        },
    [THEME_AFTER_SALE] =
        {
            [COMMAND_SALE_PUT] = 2,
            [COMMAND_STOCK_ADJUST] = 3,
            [COMMAND_STOCK_WRITE_OFF] = 1,
            [COMMAND_ORDER_PLACE] = 20,
            [COMMAND_PAYMENT_APPLY] = 8,
            [COMMAND_PAYMENT_REPORT] = 10,
            [COMMAND_ORDER_EXCHANGE] = 28,
            [COMMAND_ORDER_REFUND] = 8,
            [COMMAND_PAYMENT_REFUNDED] = 15,
            [COMMAND_PERSIST_ACK] = 10,
            [COMMAND_SALE_CLEAR] = 3,
            [COMMAND_ORDERS_PRUNE] = 4,
            [COMMAND_LOSS_RECORD] = 4,
            [COMMAND_ORDER_SHIP] = 4,
        },
    [THEME_WAITING] =
        {
            [COMMAND_SALE_PUT] = 2,
            [COMMAND_STOCK_ADJUST] = 5,
            [COMMAND_ORDER_PLACE] = 30,
            [COMMAND_LINE_ENTER] = 30,
            [COMMAND_LINE_LEAVE] = 3,
            [COMMAND_ORDER_CANCEL] = 12,
            [COMMAND_ORDER_REPLACE] = 3,
            [COMMAND_ORDER_EXCHANGE] = 3,
            [COMMAND_PAYMENT_APPLY] = 3,
            [COMMAND_ORDER_REFUND] = 3,
            [COMMAND_PERSIST_ACK] = 5,
        },
    [THEME_SHELF] =
        {
            [COMMAND_SKU_PUT] = 2,
            [COMMAND_STOCK_ADJUST] = 4,
            [COMMAND_STOCK_COUNT] = 16,
            [COMMAND_STOCK_WRITE_OFF] = 4,
            [COMMAND_ORDER_PLACE] = 20,
            [COMMAND_PAYMENT_REPORT] = 20,
            [COMMAND_ORDER_SHIP] = 16,
            [COMMAND_ORDER_UNSHIP] = 3,
            [COMMAND_SHIPPED_IMPORT] = 4,
            [COMMAND_ORDER_EXCHANGE] = 8,
            [COMMAND_ORDER_REFUND] = 14,
            [COMMAND_PAYMENT_REFUNDED] = 14,
            [COMMAND_PERSIST_ACK] = 10,
            [COMMAND_SALE_CLEAR] = 2,
        },
    [THEME_CARTS] =
        {
            [COMMAND_SALE_PUT] = 6,
            [COMMAND_STOCK_ADJUST] = 3,
            [COMMAND_ORDER_PLACE] = 30,
            [COMMAND_ORDER_REPLACE] = 14,
            [COMMAND_ORDER_CANCEL] = 3,
            [COMMAND_ORDER_EXTEND] = 3,
            [COMMAND_PAYMENT_APPLY] = 10,
            [COMMAND_PAYMENT_REPORT] = 12,
            [COMMAND_ORDER_EXCHANGE] = 14,
            [COMMAND_ORDER_REFUND] = 10,
            [COMMAND_PAYMENT_REFUNDED] = 8,
            [COMMAND_ORDER_SHIP] = 8,
            [COMMAND_SKU_PUT] = 4,
            [COMMAND_STOCK_COUNT] = 3,
            [COMMAND_PERSIST_ACK] = 10,
        },
};

/* Where each part of the preparation begins. */
enum {
    RAISE,
    DATABASE,
    SKUS,
    STOCK = SKUS + ARRAY_COUNT(skus),
    KITS = STOCK + ARRAY_COUNT(skus),
    SALES = KITS + ARRAY_COUNT(kits),
    CATALOGUE = SALES + 2,
    PREPARATION_STEPS,
};

/* Makes a command of the preparation, which leaves something to sell. Returns false if this run omits it. */
static bool prepare(struct random_commands *r, uint32_t step, struct command *c)
{
    struct generator *g = &r->generator;
    if (step == RAISE) {
        *c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {r->format}};
        return r->theme != THEME_ALL || r->lone; /* the others raise it later, or never */
    }
    if (step == DATABASE) {
        *c = (struct command){.kind = COMMAND_DATABASE_SET, .database_set = {true}};
        return r->lone;
    }
    if (step < STOCK) {
        generator_create_sku(g, skus[step - SKUS], false, c);
    } else if (step < KITS) {
        generator_command(g, COMMAND_STOCK_ADJUST, c);
        c->stock_adjust.sku = str_from(skus[step - STOCK]);
        c->stock_adjust.delta = 1 + generator_below(g, r->theme == THEME_WAITING ? 7 : 30);
    } else if (step < SALES) {
        generator_create_sku(g, kits[step - KITS], true, c);
        return step - KITS < r->kits;
    } else if (step < CATALOGUE) {
        generator_command(g, COMMAND_SALE_PUT, c);
    } else if (g->population.catalogue != NULL) {
        generator_create_catalogue(g, c);
    } else {
        return false;
    }
    return true;
}

/* Many orders come back at once, as when a sale is called off, so that some must make room. Returns false if none has left. */
static bool recall_many(struct random_commands *r)
{
    uint32_t count = 0;
    for (int i = 0; i < r->model->orders_count && count < ARRAY_COUNT(r->step); i++) {
        const struct model_order *o = &r->model->orders[i];
        if (o->gone && generator_recall(&r->generator, o->id, &r->step[count])) {
            count++;
        }
    }
    if (count > 0) {
        r->step_count = count;
    }
    return count > 0;
}

/* A sale closes with an empty shelf, new stock arrives, and an expired order of that sale is paid. Random commands rarely come in
 * this sequence. Returns false if no order has expired. */
static bool pay_after_delivery(struct random_commands *r)
{
    const struct model *m = r->model;
    const struct model_order *o = m->orders;
    while (o < m->orders + m->orders_count && (o->gone || o->status != ORDER_EXPIRED)) {
        o++;
    }
    if (o == m->orders + m->orders_count) {
        return false;
    }
    struct str sku = m->skus[m->skus[o->lines[0].sku].parts[0]].id;
    const enum command_kind kinds[] = {COMMAND_SALE_CLOSE, COMMAND_STOCK_COUNT,
                                       COMMAND_STOCK_ADJUST, COMMAND_PAYMENT_APPLY};
    struct command *c = r->step;
    for (r->step_count = 0; r->step_count < ARRAY_COUNT(kinds); r->step_count++) {
        generator_command(&r->generator, kinds[r->step_count], &c[r->step_count]);
    }
    c[0].sale_control.sale = m->sales[o->sale].now.id;
    c[1].stock_count.sku = c[2].stock_adjust.sku = sku;
    c[1].stock_count.counted = c[1].stock_count.unshipped = 0;
    c[1].stock_count.is_on_hand = false;
    c[1].stock_count.stock_version = 0;
    c[2].stock_adjust.delta = 30;
    c[3].payment.order = o->id;
    c[3].payment.amount = o->amount;
    memcpy(c[3].payment.currency, o->currency, sizeof o->currency);
    return true;
}

/* Units arrive for a waiting entry, and a cart asks for them. Returns false if nobody waits. */
static bool race_an_entry(struct random_commands *r)
{
    const struct model *m = r->model;
    const struct model_member *x = m->members;
    while (x < m->members + m->members_count && (x->gone || !x->entry.ranked)) {
        x++;
    }
    if (x == m->members + m->members_count) {
        return false;
    }
    struct str sku = m->skus[m->skus[x->entry.sku].parts[0]].id;
    struct command *c = r->step;
    generator_command(&r->generator, COMMAND_STOCK_ADJUST, &c[0]);
    c[0].stock_adjust.sku = sku;
    c[0].stock_adjust.delta = x->entry.quantity;
    c[1] = (struct command){.kind = COMMAND_ORDER_PLACE,
                            .scope = STR_LITERAL("cart"),
                            .key = c[0].key,
                            .order_place = {.sale = str_from(r->generator.population.catalogue),
                                            .user = str_from(users[0]),
                                            .lines_count = 1,
                                            .lines = {{.sku = sku, .quantity = 1}}}};
    r->step_count = 2;
    return true;
}

/* A cart gets nearly all its money back, and is then exchanged for a cheap unit. Returns false if no cart has money. */
static bool exchange_after_refund(struct random_commands *r)
{
    const struct model *m = r->model;
    const struct model_order *o = m->orders;
    while (o < m->orders + m->orders_count &&
           (o->gone || o->status != ORDER_PAID || !m->sales[o->sale].now.catalogue ||
            o->amount - o->refunded < 2)) {
        o++;
    }
    if (o == m->orders + m->orders_count) {
        return false;
    }
    const struct command_line cheap = {
        .sku = str_from(skus[1]), .quantity = 1, .has_price = true, .unit_price = 5};
    struct command *c = r->step;
    generator_command(&r->generator, COMMAND_ORDER_REFUND, &c[0]);
    memset(&c[0].order_refund, 0, sizeof c[0].order_refund);
    c[0].order_refund.order = o->id;
    c[0].order_refund.amount = o->amount - o->refunded - 1;
    c[1] = (struct command){
        .kind = COMMAND_ORDER_EXCHANGE,
        .scope = STR_LITERAL("cart"),
        .key = c[0].key,
        .order_exchange = {.order = o->id, .restock = true, .lines_count = 1, .lines = {cheap}}};
    r->step_count = 2;
    return true;
}

/* A free order is shipped, and then cancelled. Returns false if there is none. */
static bool cancel_shipped_gift(struct random_commands *r)
{
    const struct model *m = r->model;
    const struct model_order *o = m->orders;
    while (o < m->orders + m->orders_count &&
           (o->gone || !o->was_free || o->status != ORDER_PAID || o->pay_by <= m->time)) {
        o++;
    }
    if (o == m->orders + m->orders_count) {
        return false;
    }
    struct command *c = r->step;
    c[0] = (struct command){.kind = COMMAND_ORDER_SHIP, .order_ship = {.order = o->id}};
    c[1] = (struct command){.kind = COMMAND_ORDER_DESCRIBE,
                            .order_describe = {.order = o->id, .sets_exchanges = true}};
    c[2] = (struct command){.kind = COMMAND_ORDER_CANCEL, .order_cancel = {.order = o->id}};
    c[2].scope = generator_one_in(&r->generator, 2) ? STR_LITERAL("u:test") : STR_LITERAL("k:test");
    r->step_count = 3;
    return true;
}

static bool is_past_purchase(const struct model_order *o)
{
    return o->gone && o->status == ORDER_PAID && o->replaced_by == 0;
}

/* An order that has left memory is handed over to a user whose own purchase has left it too. Returns false if there are no such
 * orders. */
static bool hand_over_to_past_buyer(struct random_commands *r)
{
    const struct model *m = r->model;
    const struct model_order *end = m->orders + m->orders_count;
    struct command *c = r->step;
    for (const struct model_order *a = m->orders; a < end; a++) {
        for (const struct model_order *b = m->orders; is_past_purchase(a) && b < a; b++) {
            if (!is_past_purchase(b) || b->sale != a->sale || b->user == a->user) {
                continue;
            }
            generator_command(&r->generator, COMMAND_ORDER_EXCHANGE, &c[2]);
            memset(&c[2].order_exchange, 0, sizeof c[2].order_exchange);
            c[2].scope = STR_LITERAL("k:test");
            c[2].order_exchange.order = a->id;
            c[2].order_exchange.user = m->users[b->user].id;
            if (!generator_recall(&r->generator, a->id, &c[0]) ||
                !generator_recall_user(&r->generator, a->id, &c[2], &c[1])) {
                return false;
            }
            r->step_count = 3;
            return true;
        }
    }
    return false;
}

static void restock_last_line(struct random_commands *r, const struct model_order *o,
                              struct command *c)
{
    generator_command(&r->generator, COMMAND_ORDER_REFUND, c);
    memset(&c->order_refund, 0, sizeof c->order_refund);
    c->order_refund.order = o->id;
    c->order_refund.restock = c->order_refund.no_money = true;
    c->order_refund.lines_count = 1;
    c->order_refund.lines[0].sku = r->model->skus[o->lines[o->lines_count - 1].sku].id;
    c->order_refund.lines[0].quantity = 1;
}

/* A count follows a write-off that can be undone, and often a restocking follows the count. Returns false if no order has such units. */
static bool count_written_off(struct random_commands *r)
{
    const struct model *m = r->model;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        int part = m->skus[o->lines[0].sku].parts[0];
        if (o->lines[0].consumed > 0 && m->skus[part].counted <= o->written_off_event) {
            restock_last_line(r, o, &r->step[1]);
            r->step_count = 1 + generator_below(&r->generator, 2);
            r->step[0] = (struct command){
                .kind = COMMAND_STOCK_COUNT,
                .stock_count = {.sku = m->skus[part].id, .unshipped = -1, .is_on_hand = true}};
            r->step[0].stock_count.counted = generator_below(&r->generator, 9);
            return true;
        }
    }
    return false;
}

/* A unit of an order that has left memory is imported as shipped, and the import is repeated. Returns false if there is none. */
static bool repeat_import(struct random_commands *r)
{
    const struct model *m = r->model;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        if (is_past_purchase(o)) {
            struct str sku = m->skus[m->skus[o->lines[0].sku].parts[0]].id;
            r->step[0] = r->step[1] = (struct command){.kind = COMMAND_SHIPPED_IMPORT,
                                                       .shipped_import = {.sku = sku, .units = 1}};
            r->step_count = 2;
            return true;
        }
    }
    return false;
}

/* PostgreSQL loses events, and an order that has left memory is then shipped. Returns false if there is none. */
static bool ship_after_loss(struct random_commands *r)
{
    const struct model *m = r->model;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        if (is_past_purchase(o) && generator_recall(&r->generator, o->id, &r->step[1])) {
            generator_command(&r->generator, COMMAND_LOSS_RECORD, &r->step[0]);
            r->step[2] = (struct command){.kind = COMMAND_ORDER_SHIP, .order_ship.order = o->id};
            r->step_count = 3;
            return true;
        }
    }
    return false;
}

/* Stories that random commands rarely tell. Returns false if the step is to be an ordinary one. */
static bool begin_rare_story(struct random_commands *r)
{
    struct generator *g = &r->generator;
    if (r->theme == THEME_SHELF) {
        return (generator_one_in(g, 8) && cancel_shipped_gift(r)) ||
               (generator_one_in(g, 8) && count_written_off(r)) ||
               (generator_one_in(g, 32) && repeat_import(r));
    }
    return r->theme == THEME_AFTER_SALE && g->format >= 7 && !r->model->no_database &&
           ((generator_one_in(g, 8) && hand_over_to_past_buyer(r)) ||
            (g->format >= 9 && generator_one_in(g, 32) && ship_after_loss(r)));
}

/* Returns false if the step is to be an ordinary one. */
static bool begin_catalogue_step(struct random_commands *r)
{
    struct generator *g = &r->generator;
    const struct command_line *lines;
    if (command_lines(&r->step[0], &lines) > 1 && generator_one_in(g, 4)) {
        generator_rephrase(g, &r->step[0]); /* a retry, before its key is forgotten */
        return true;
    }
    return (generator_one_in(g, 6) && race_an_entry(r)) ||
           (generator_one_in(g, 32) && exchange_after_refund(r)) ||
           (generator_one_in(g, 100) && pay_after_delivery(r));
}

static void begin_step(struct random_commands *r)
{
    struct generator *g = &r->generator;
    struct command *first = &r->step[0];
    r->step_next = 0;
    r->step_count = 1;
    while (r->prepared < PREPARATION_STEPS) {
        if (r->prepared == SKUS + 1 && r->shelved < g->population.shelf) {
            r->step_count = generator_stock_shelf(g, r->shelved++, r->step);
            return;
        }
        if (prepare(r, r->prepared++, first)) {
            return;
        }
    }
    if (g->population.catalogue != NULL && r->archived == 0 && begin_catalogue_step(r)) {
        return;
    }
    uint64_t archived = r->archived;
    r->archived = 0;
    if (generator_recall(g, archived, first) ||
        generator_recall_user(g, archived, &r->retry, first)) {
        r->step[r->step_count++] = r->retry;
        return;
    }
    if (r->theme == THEME_PAYING && g->format >= 7 && generator_one_in(g, 12) &&
        pay_after_delivery(r)) {
        return;
    }
    if (format_has_rule(g->format, RULE_RECALLED_ORDERS_MAKE_ROOM) && !r->model->no_database &&
        generator_one_in(g, 16) && recall_many(r)) {
        return;
    }
    if (begin_rare_story(r)) {
        return;
    }
    if (r->history_count > 0 && generator_one_in(g, 8)) {
        *first = r->history[generator_below(g, r->history_count)];
        generator_rephrase(g, first);
        return;
    }
    if (r->greedy_from != 0 && g->format >= r->greedy_from && g->format >= GREEDY_FORMAT &&
        !generator_one_in(g, 6)) {
        r->step_count = generator_greedy_step(g, GREEDY_ALL, r->step);
        return;
    }
    bool themed = r->theme != THEME_ALL && !generator_one_in(g, 4);
    r->step_count = generator_step(g, themed ? weights[r->theme] : NULL, r->step);
    for (uint32_t i = 0; i < r->step_count; i++) {
        uint32_t at = r->history_count < RANDOM_HISTORY_MAX
                          ? r->history_count++
                          : generator_below(g, RANDOM_HISTORY_MAX);
        r->history[at] = r->step[i];
    }
}

void random_command(struct random_commands *r, const struct engine *engine, struct command *c)
{
    r->generator.engine = engine;
    r->generator.format = r->model->format;
    r->generator.index = r->model->index;
    r->generator.now_ms = r->time_ms;
    if (r->step_next == r->step_count) {
        begin_step(r);
    }
    *c = r->step[r->step_next++];
}

void random_commands_answered(struct random_commands *r, const struct command *c,
                              const struct reply *reply)
{
    if (reply->result == RESULT_ARCHIVED && c->kind != COMMAND_ORDER_RECALL &&
        !prng_one_in(&r->prng, 3)) {
        r->archived = reply->order;
        r->retry = *c;
    }
}

void random_commands_init(struct random_commands *r, uint64_t seed, const struct model *model)
{
    static const enum theme themes[] = {THEME_ALL,        THEME_ALL,       THEME_ALL,
                                        THEME_ALL,        THEME_PAYING,    THEME_WAITING,
                                        THEME_AFTER_SALE, THEME_AFTER_SALE};
    static char texts[1 << 22];
    struct generator *g = &r->generator;
    *r = (struct random_commands){.prng = prng_init(seed), .model = model, .format = FORMAT_NEWEST};
    *g = (struct generator){.prng = &r->prng,
                            .population = population,
                            .orders = random_orders(r),
                            .texts = writer_init(texts, sizeof texts)};
    r->theme = themes[generator_below(g, ARRAY_COUNT(themes))];
    r->theme = seed % 6 == 5 ? THEME_SHELF : r->theme;
    r->lone = generator_one_in(g, 8);
    if (r->theme != THEME_ALL) {
        r->kits = generator_below(g, ARRAY_COUNT(kits) + 1);
        r->format = r->theme == THEME_SHELF ? FORMAT_NEWEST : generator_format_of_seed(seed);
    } else if (generator_one_in(g, 2)) {
        r->format = 2 + generator_below(g, FORMAT_NEWEST - 2);
    }
    g->population.lenient = r->theme != THEME_ALL;
    g->population.contested = r->theme == THEME_WAITING;
    if (r->theme == THEME_AFTER_SALE ||
        r->theme == THEME_SHELF) { /* orders leave memory after their sale */
        g->population.sale_ms = 4000;
    }
}

/* The model's cost grows with the square of the shelf, so few runs have a large one. */
void random_commands_add_catalogue(struct random_commands *r, uint64_t seed)
{
    struct generator_population *p = &r->generator.population;
    bool is_contested = seed % 4 == 1;
    r->format = FORMAT_NEWEST;
    r->theme = is_contested ? THEME_WAITING : THEME_CARTS;
    r->theme = seed % 5 == 4 ? THEME_SHELF : r->theme;
    r->kits = ARRAY_COUNT(kits);
    p->catalogue = "shop";
    p->lenient = true;
    p->contested = is_contested;
    if (seed % 2 == 0) {
        p->shelf = seed % 16 == 0 ? ORDER_LINES_MAX : OFFERED_LINES_MAX + 2;
    }
}
