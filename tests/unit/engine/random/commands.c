/* Chooses the kind, the key and the sender of each random command, and repeats earlier ones. */
#include "tests/unit/engine/random/commands.h"

#include <stdio.h>
#include <string.h>

#include "proto/format.h"
#include "tests/unit/engine/random/internal.h"

char keys[1024][KEY_SIZE_MAX + 1];

static const uint8_t weights[][COMMAND_KIND_MAX + 1] = {
    [THEME_ALL] =
        {
            [COMMAND_INIT] = 1,
            [COMMAND_SKU_PUT] = 6,
            [COMMAND_STOCK_ADJUST] = 8,
            [COMMAND_SALE_PUT] = 10,
            [COMMAND_SALE_PAUSE] = 2,
            [COMMAND_SALE_RESUME] = 5,
            [COMMAND_SALE_CLOSE] = 1,
            [COMMAND_SALE_CLEAR] = 3,
            [COMMAND_ELIGIBILITY_GRANT] = 16,
            [COMMAND_ELIGIBILITY_REVOKE] = 4,
            [COMMAND_ORDER_PLACE] = 60,
            [COMMAND_ORDER_CANCEL] = 8,
            [COMMAND_ORDER_REPLACE] = 10,
            [COMMAND_PAYMENT_APPLY] = 24,
            [COMMAND_ORDER_REFUND] = 8,
            [COMMAND_LEASE_ACQUIRE] = 5,
            [COMMAND_LEASE_RENEW] = 3,
            [COMMAND_LEASE_RELEASE] = 3,
            [COMMAND_DENY_PUT] = 3,
            [COMMAND_DENY_REMOVE] = 4,
            [COMMAND_PERSIST_ACK] = 14,
            [COMMAND_DIGEST_MARK] = 1,
            [COMMAND_FORMAT_RAISE] = 3,
            [COMMAND_LIMITS_RAISE] = 2,
            [COMMAND_ORDER_RECALL] = 24,
            [COMMAND_STOCK_COUNT] = 4,
            [COMMAND_STOCK_WRITE_OFF] = 4,
            [COMMAND_DATABASE_SET] = 1,
            [COMMAND_PAYMENT_REPORT] = 24,
            [COMMAND_PAYMENT_RETURNED] = 3,
            [COMMAND_PAYMENT_REFUNDED] = 10,
            [COMMAND_ORDER_EXTEND] = 8,
            [COMMAND_ORDER_REFERENCE] = 6,
            [COMMAND_ORDER_DESCRIBE] = 6,
            [COMMAND_ORDERS_PRUNE] = 1,
            [COMMAND_LINE_ENTER] = 30,
            [COMMAND_LINE_LEAVE] = 4,
            [COMMAND_SALE_DRAW] = 8,
            [COMMAND_NOTE] = 2,
            [COMMAND_CREDENTIAL_REVOKE] = 1,
            [COMMAND_AUTHOR_ERASE] = 1,
            [COMMAND_PAGE_SET] = 3,
            [COMMAND_ORDER_EXCHANGE] = 12,
            [COMMAND_PAYMENT_PROGRESS] = 8,
        },
    [THEME_PAYING] =
        {
            [COMMAND_SALE_PUT] = 3,
            [COMMAND_STOCK_ADJUST] = 4,
            [COMMAND_ORDER_PLACE] = 30,
            [COMMAND_ORDER_CANCEL] = 4,
            [COMMAND_ORDER_REPLACE] = 6,
            [COMMAND_ORDER_EXCHANGE] = 4,
            [COMMAND_ORDER_EXTEND] = 4,
            [COMMAND_ORDER_DESCRIBE] = 10,
            [COMMAND_PAYMENT_REPORT] = 16,
            [COMMAND_PAYMENT_PROGRESS] = 24,
            [COMMAND_ORDER_REFUND] = 6,
            [COMMAND_PERSIST_ACK] = 4,
        },
    [THEME_AFTER_SALE] =
        {
            [COMMAND_SALE_PUT] = 2,
            [COMMAND_STOCK_ADJUST] = 3,
            [COMMAND_STOCK_WRITE_OFF] = 1,
            [COMMAND_ORDER_PLACE] = 20,
            [COMMAND_PAYMENT_APPLY] = 8,
            [COMMAND_PAYMENT_REPORT] = 10,
            [COMMAND_ORDER_EXCHANGE] = 26,
            [COMMAND_ORDER_REFUND] = 8,
            [COMMAND_PAYMENT_REFUNDED] = 12,
            [COMMAND_PERSIST_ACK] = 10,
            [COMMAND_SALE_CLEAR] = 3,
            [COMMAND_ORDERS_PRUNE] = 2,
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
};

static enum command_kind some_kind(struct random_commands *r)
{
    const uint8_t *weight = weights[one_in(r, 4) ? THEME_ALL : r->theme];
    uint32_t total = 0;
    for (int i = 0; i <= COMMAND_KIND_MAX; i++) {
        total += weight[i];
    }
    uint32_t at = below(r, total);
    int kind = 0;
    while (at >= weight[kind]) {
        at -= weight[kind++];
    }
    return (enum command_kind)kind;
}

/* A user asks, whose token was mostly checked for what the sale asks for. */
static void let_user_ask(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    struct str sale = c->kind == COMMAND_ORDER_PLACE  ? c->order_place.sale
                      : c->kind == COMMAND_LINE_ENTER ? c->line.sale
                                                      : c->eligibility.sale;
    c->scope = STR_LITERAL("u:test");
    for (int i = 0; i < m->sales_count && m->format >= 2; i++) {
        if (str_equal(m->sales[i].now.id, sale) && !one_in(r, 6)) {
            c->claims_version = (uint32_t)m->sales[i].claims_version;
        }
    }
}

/* The same request, written in another way. */
static void write_otherwise(struct random_commands *r, struct command_line *lines, uint8_t *count)
{
    uint32_t at = below(r, *count), other = below(r, *count);
    const struct command_line line = lines[at];
    lines[at] = lines[other];
    lines[other] = line;
    if (line.quantity > 1 && *count < ORDER_LINES_MAX && one_in(r, 2)) {
        lines[other].quantity--;
        lines[(*count)++] = (struct command_line){line.sku, 1};
    }
}

/* Mostly what is so: SKUs and sales have changed a few times, orders once or twice. */
static void expect_something(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    bool of_stock = c->kind == COMMAND_STOCK_ADJUST || c->kind == COMMAND_STOCK_COUNT ||
                    c->kind == COMMAND_STOCK_WRITE_OFF;
    bool has_version = of_stock || c->kind == COMMAND_SALE_CLEAR || c->kind == COMMAND_SALE_DRAW ||
                       c->kind == COMMAND_ORDER_CANCEL || c->kind == COMMAND_ORDER_REPLACE ||
                       c->kind == COMMAND_ORDER_EXTEND || c->kind == COMMAND_ORDER_REFERENCE ||
                       c->kind == COMMAND_ORDER_DESCRIBE || c->kind == COMMAND_ORDER_REFUND ||
                       c->kind == COMMAND_ORDER_EXCHANGE;
    const struct model_sku *s = &m->skus[m->skus_count > 0 ? below(r, (uint32_t)m->skus_count) : 0];
    c->if_version = !has_version               ? COMMAND_IF_PRESENT - below(r, 2)
                    : of_stock && one_in(r, 2) ? command_if_stock(s->version, s->received)
                                               : 1 + below(r, 4);
}

static void ask_again(struct random_commands *r, struct command *c)
{
    *c = r->history[below(r, r->history_count)];
    if (c->kind == COMMAND_ORDER_PLACE && !c->order_place.or_line && one_in(r, 2)) {
        write_otherwise(r, c->order_place.lines, &c->order_place.lines_count);
    } else if (c->kind == COMMAND_ORDER_REPLACE && one_in(r, 2)) {
        write_otherwise(r, c->order_replace.lines, &c->order_replace.lines_count);
    } else if (c->kind == COMMAND_ORDER_CANCEL && c->order_cancel.lines_count > 0) {
        write_otherwise(r, c->order_cancel.lines, &c->order_cancel.lines_count);
    } else if (c->kind == COMMAND_ORDER_REFUND && c->order_refund.lines_count > 0) {
        write_otherwise(r, c->order_refund.lines, &c->order_refund.lines_count);
    } else if (c->kind == COMMAND_ORDER_EXCHANGE && c->order_exchange.lines_count > 0) {
        write_otherwise(r, c->order_exchange.lines, &c->order_exchange.lines_count);
    }
}

/* A run with a theme begins in the newest format, and has SKUs with parts before its first sales. Returns false after that. */
static bool set_the_scene(struct random_commands *r, struct command *c)
{
    if (r->theme != THEME_ALL && r->model->format < FORMAT_NEWEST) {
        *c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {FORMAT_NEWEST}};
        return true;
    }
    if (r->made == 8 && r->kits > 0) {
        *c = (struct command){.kind = COMMAND_SKU_PUT,
                              .sku_put.expected_version = COMMAND_VERSION_ANY};
        make_kit(r, c, str_from(kits[--r->kits]));
        return true;
    }
    if (r->lone > 0) {
        *c = r->lone-- == 2
                 ? (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {r->format}}
                 : (struct command){.kind = COMMAND_DATABASE_SET, .database_set = {true}};
        return true;
    }
    return false;
}

static bool is_all_over(const struct model *m)
{
    bool over = true;
    for (int i = 0; i < m->sales_count; i++) {
        over = over && model_phase(m, i) == SALE_CLOSED;
    }
    return over;
}

static enum command_kind choose_kind(struct random_commands *r)
{
    const struct model *m = r->model;
    enum command_kind kind = some_kind(r);
    if (r->made < 10) { /* first there must be something to sell */
        static const uint8_t kinds[] = {COMMAND_SKU_PUT, COMMAND_STOCK_ADJUST, COMMAND_SALE_PUT};
        kind = (enum command_kind)kinds[r->made < 4 ? 0 : r->made < 8 ? 1 : 2];
    } else if (r->made == 10 && one_in(r, 2)) {
        kind = COMMAND_FORMAT_RAISE; /* else late in the run, or never */
    } else if (r->reselling > 0 ||
               (r->made % (r->theme == THEME_ALL ? 4 : 32) == 0 && some_late_order(m) != NULL)) {
        static const uint8_t kinds[] = {COMMAND_PAYMENT_APPLY, COMMAND_STOCK_ADJUST,
                                        COMMAND_ORDER_PLACE};
        r->reselling = r->reselling > 0 ? r->reselling : ARRAY_COUNT(kinds);
        kind = (enum command_kind)kinds[r->reselling - 1];
    }
    if (r->theme != THEME_ALL && r->reselling == 0 && kind == COMMAND_ORDER_PLACE &&
        is_all_over(m)) {
        kind = COMMAND_SALE_PUT;
    }
    for (int i = 0; i < m->sales_count; i++) { /* somebody has waited for the value */
        kind = m->sales[i].stage == DRAW_SEALED && one_in(r, 4) ? COMMAND_SALE_DRAW : kind;
    }
    if (m->format < 2 && kind == COMMAND_PAYMENT_REPORT) {
        kind = COMMAND_PAYMENT_APPLY;
    } else if (m->format < 2 && kind == COMMAND_PAYMENT_RETURNED) {
        kind = COMMAND_ORDER_REFUND;
    }
    bool settles = kind == COMMAND_ORDER_CANCEL || kind == COMMAND_PAYMENT_APPLY ||
                   kind == COMMAND_PAYMENT_REPORT || kind == COMMAND_ORDER_REFUND;
    bool in_force =
        m->format >= command_kind_format(kind) || (command_kind_format(kind) == 5 && one_in(r, 4));
    bool recalls_nothing = kind == COMMAND_ORDER_RECALL && m->no_database;
    return (settles && m->orders_count == 0) || !in_force || recalls_nothing ? COMMAND_ORDER_PLACE
                                                                             : kind;
}

/* Its scope, key and author. */
static void choose_sender(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    if (pays || !one_in(r, 12)) {
        c->scope = pays ? STR_LITERAL("pay") : STR_LITERAL("k:test");
        c->key = str_from(keys[one_in(r, 12) ? below(r, r->keys + 1) : ++r->keys % 1024]);
    }
    if (command_kind_is(c->kind, KIND_TAKES_PART) && one_in(r, 2)) {
        let_user_ask(r, c);
    } else if ((c->kind == COMMAND_ORDER_EXCHANGE || c->kind == COMMAND_ORDER_CANCEL) &&
               one_in(r, 4)) {
        let_buyer_send(r, c, command_order(c));
    }
    if (m->format >= 4 && !command_kind_is(c->kind, KIND_OF_NODES) && one_in(r, 3)) {
        c->author = (struct command_author){one_in(r, 3) ? str_from("") : PICK(r, credentials),
                                            PICK(r, people), STR_LITERAL("192.0.2.7")};
    }
    if (c->kind == COMMAND_PAYMENT_REPORT && one_in(r, r->theme == THEME_PAYING ? 2 : 4)) {
        c->key = some_payment(r); /* somebody corrects a report */
        if (one_in(r, 2)) {
            report_again(r, c);
        }
    } else if (c->kind == COMMAND_PAYMENT_REPORT && m->refund_notes_count > 0 &&
               one_in(r, 4)) { /* its refund came first */
        c->key = m->refund_notes[m->refund_notes_count - 1].payment;
    } else if (c->kind == COMMAND_PAYMENT_REFUNDED || c->kind == COMMAND_PAYMENT_PROGRESS) {
        c->scope = STR_LITERAL("pay");
        c->key = str_from("");
    }
}

/* Returns false if no command waits for a recall. */
static bool recall_and_retry(struct random_commands *r, struct command *c)
{
    if (r->archived != 0) {
        c->kind = COMMAND_ORDER_RECALL;
        make_recall(r, c, r->archived);
        r->archived = 0;
        return true;
    }
    if (r->retries) {
        *c = r->retry;
        r->retries = false;
        return true;
    }
    return false;
}

void random_command(struct random_commands *r, struct command *c)
{
    memset(c, 0, sizeof *c);
    if (set_the_scene(r, c) || recall_and_retry(r, c)) {
        return;
    }
    if (r->history_count > 0 && r->made > 10 && one_in(r, 8)) {
        ask_again(r, c);
        return;
    }
    c->kind = choose_kind(r);
    make_body(r, c);
    if (r->reselling > 0) {
        resell(r, c);
    }
    if (r->model->format >= 3 && command_kind_is(c->kind, KIND_TAKES_CONDITION) && one_in(r, 6)) {
        expect_something(r, c);
    }
    if (r->made < 4) {
        c->sku_put.sku = str_from(skus[r->made]);
        c->sku_put.expected_version = r->theme == THEME_ALL ? c->sku_put.expected_version : 0;
    } else if (r->made < 8) {
        c->stock_adjust.sku = str_from(skus[r->made - 4]);
        c->stock_adjust.delta = 1 + below(r, r->theme == THEME_WAITING ? 7 : 30);
    }
    r->made++;
    choose_sender(r, c);
    r->history[r->history_count < RANDOM_HISTORY_MAX ? r->history_count++
                                                     : below(r, RANDOM_HISTORY_MAX)] = *c;
}

void random_commands_answered(struct random_commands *r, const struct command *c,
                              const struct reply *reply)
{
    if (reply->result == RESULT_ARCHIVED && c->kind != COMMAND_ORDER_RECALL &&
        order_with_id(r->model, reply->order) != NULL && !one_in(r, 3)) {
        r->archived = reply->order;
        r->retry = *c;
        r->retries = true;
    }
}

void random_commands_init(struct random_commands *r, uint64_t seed, const struct model *model)
{
    static const enum theme themes[] = {THEME_ALL,        THEME_ALL,       THEME_ALL,
                                        THEME_ALL,        THEME_PAYING,    THEME_WAITING,
                                        THEME_AFTER_SALE, THEME_AFTER_SALE};
    *r = (struct random_commands){.prng = prng_init(seed), .model = model};
    r->theme = themes[below(r, ARRAY_COUNT(themes))];
    r->format =
        r->theme == THEME_ALL && one_in(r, 3) ? 2 + below(r, FORMAT_NEWEST - 2) : FORMAT_NEWEST;
    r->kits = r->theme == THEME_ALL ? 0 : below(r, ARRAY_COUNT(kits) + 1);
    r->lone = one_in(r, 8) ? 2 : 0;
    /* once */
    for (size_t i = 0; keys[ARRAY_COUNT(keys) - 1][0] == '\0' && i < ARRAY_COUNT(keys); i++) {
        snprintf(keys[i], sizeof keys[i], "%s%zu%s",
                 i % 7 == 0 ? "a-key-that-is-longer-than-the-smallest-classes-of-texts-0123456789-"
                            : "k",
                 i % 3 == 2 ? i - 1 : i, i % 3 == 2 ? AGAIN : "");
    }
}
