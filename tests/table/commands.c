/* Owns: what each verb means as a command, and what stands where nothing was said. */
#include "engine/cluster/format.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/table/scenario.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/command/catalogue.h"
#include "proto/record/order_id.h"

static uint64_t version_option(const struct scenario *s)
{
    const char *text = word_option(s, "if");
    return text != NULL ? (uint64_t)word_number(s, text) : COMMAND_VERSION_ANY;
}

static struct str text_option(const struct scenario *s, const char *name)
{
    return str_from(word_option(s, name));
}

static void read_limits(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_INIT;
    c->init.shards = (uint32_t)word_option_number(s, "shards", 4);
    memset(c->init.hash_seed, 7, sizeof c->init.hash_seed);
    c->init.limits = (struct command_limits){
        .skus_max = (uint32_t)word_option_number(s, "skus", 8),
        .sales_max = (uint32_t)word_option_number(s, "sales", 8),
        .users_max = (uint32_t)word_option_number(s, "users", 32),
        .eligibilities_max = (uint32_t)word_option_number(s, "eligibilities", 32),
        .orders_max = (uint32_t)word_option_number(s, "orders", 32),
        .idempotency_max = (uint32_t)word_option_number(s, "idempotency", 128),
        .leases_max = (uint32_t)word_option_number(s, "leases", 4),
        .events_max = (uint32_t)word_option_number(s, "events", 256),
        .expiries_per_batch_max = (uint32_t)word_option_number(s, "expiries", 16),
        .idempotency_retention_ms = (uint64_t)word_option_number(s, "retention", 100000),
    };
}

/* Those that are not named stay as they are. */
static void read_raise(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_LIMITS_RAISE;
    c->limits_raise = (struct command_limits){
        .skus_max = (uint32_t)word_option_number(s, "skus", 1),
        .sales_max = (uint32_t)word_option_number(s, "sales", 1),
        .users_max = (uint32_t)word_option_number(s, "users", 1),
        .eligibilities_max = (uint32_t)word_option_number(s, "eligibilities", 1),
        .orders_max = (uint32_t)word_option_number(s, "orders", 1),
        .idempotency_max = (uint32_t)word_option_number(s, "idempotency", 1),
        .leases_max = (uint32_t)word_option_number(s, "leases", 1),
        .events_max = (uint32_t)word_option_number(s, "events", 0),
    };
}

static void read_offer(const struct scenario *s, char *text, struct command_offer *o)
{
    char *parts[4];
    int count = word_split(text, parts, 4);
    *o = (struct command_offer){
        .sku = str_from(parts[0]), .unit_price = 100, .units_per_order_max = 10};
    if (count > 1) {
        o->unit_price = word_number(s, parts[1]);
    }
    if (count > 2) {
        o->units_per_order_max = (uint32_t)word_number(s, parts[2]);
    }
    if (count > 3) {
        o->oversell_allowance = (uint32_t)word_number(s, parts[3]);
    }
}

static void read_claim(const struct scenario *s, char *text, struct command_claim *c)
{
    char *parts[2];
    int count = word_split(text, parts, 2);
    c->name = str_from(parts[0]);
    c->max_age_ms = count > 1 ? (uint64_t)word_number(s, parts[1]) : 0;
}

static void read_sale(struct scenario *s, struct command *c)
{
    struct command_sale *d = &c->sale_put;
    const char *policy = word_option(s, "late");
    *d = (struct command_sale){
        .id = str_from(word_at(s, 1)),
        .title = text_option(s, "title"),
        .expected_version = version_option(s),
        .opens_ms = word_option_number(s, "opens", 1000),
        .closes_ms = word_option_number(s, "closes", 100000),
        .payment_timeout_ms = (uint64_t)word_option_number(s, "timeout", 500),
        .late_payment = policy != NULL && strcmp(policy, "accept") == 0
                            ? LATE_PAYMENT_ACCEPT_IF_AVAILABLE
                            : LATE_PAYMENT_REFUND,
        .eligibility_required = word_option_number(s, "eligible", 0) != 0,
        .orders_per_user_max = (uint32_t)word_option_number(s, "orders", 1),
        .units_per_user_max = (uint32_t)word_option_number(s, "units", 0),
        .eligibility_limit = (uint64_t)word_option_number(s, "rights", 0),
        .eligibility_ratio_permille = (uint32_t)word_option_number(s, "ratio", 0),
        .strikes_max = (uint32_t)word_option_number(s, "strikes", 0),
        .denial_ms = (uint64_t)word_option_number(s, "denial", 0),
        .draft = word_option_number(s, "draft", 0) != 0,
        .figures_hidden = word_option_number(s, "hidden", 0) != 0,
        .reopen = word_option_number(s, "reopen", 0) != 0,
        .by = text_option(s, "by"),
        .open_to_all_ms = word_option_number(s, "all", 0),
        .rehearsal = word_option_number(s, "rehearsal", 0) != 0,
        .line_payment_timeout_ms = (uint64_t)word_option_number(s, "line", 0),
        .draws_ms = word_option_number(s, "draws", 0),
        .draw_source = text_option(s, "source"),
    };
#define READ(kind, member, flag, ...) d->member = (SALE_TYPE_##kind)word_option_number(s, flag, 0);
    SALE_LATER_OPTIONS(READ)
#undef READ
    if (d->catalogue) {
        d->opens_ms = word_option_number(s, "opens", 0);
        d->closes_ms = word_option_number(s, "closes", CATALOGUE_CLOSES_MS);
        d->orders_per_user_max = CATALOGUE_ORDERS_PER_USER;
    }
    const char *gives = word_option(s, "gives");
    while (gives != NULL && d->allocation <= ALLOCATION_MAX &&
           strcmp(gives, allocation_name((enum allocation)d->allocation)) != 0) {
        d->allocation++;
    }
    const char *grants = word_option(s, "grants");
    while (grants != NULL && d->granted_by <= GRANTED_BY_MAX &&
           strcmp(grants, granted_by_name((enum granted_by)d->granted_by)) != 0) {
        d->granted_by++;
    }
    c->kind = COMMAND_SALE_PUT;
    const char *currency = word_option(s, "currency");
    str_copy(d->currency, sizeof d->currency, str_from(currency != NULL ? currency : "EUR"));
    const char *window = word_option(s, "window");
    if (window != NULL) {
        char copy[64], *parts[2];
        str_copy(copy, sizeof copy, str_from(window));
        if (word_split(copy, parts, 2) != 2) {
            scenario_fail(s, "window=OPENS:CLOSES", "");
        }
        d->eligibility_opens_ms = word_number(s, parts[0]);
        d->eligibility_closes_ms = word_number(s, parts[1]);
    }
    for (int i = 2; i < s->words_count; i++) {
        if (strncmp(s->words[i], "offer=", 6) == 0) {
            read_offer(s, s->words[i] + 6, &d->offers[d->offers_count++]);
        } else if (strncmp(s->words[i], "claim=", 6) == 0) {
            read_claim(s, s->words[i] + 6, &d->claims.items[d->claims.count++]);
        }
    }
}

/* SKU:QUANTITY[:PRICE] words, from the word `from` on; returns how many. */
static uint8_t read_lines(struct scenario *s, int from, struct command_line *lines)
{
    uint8_t count = 0;
    for (int i = from; i < s->words_count; i++) {
        char *parts[3];
        int parts_count = strchr(s->words[i], '=') == NULL ? word_split(s->words[i], parts, 3) : 0;
        if (parts_count < 2) {
            continue;
        }
        lines[count++] = (struct command_line){
            .sku = str_from(parts[0]),
            .quantity = (uint32_t)word_number(s, parts[1]),
            .has_price = parts_count == 3,
            .unit_price = parts_count == 3 ? word_number(s, parts[2]) : 0,
        };
    }
    return count;
}

static struct command_price read_price(struct scenario *s)
{
    return (struct command_price){word_option(s, "max") != NULL, word_option_number(s, "max", 0)};
}

/* extra=LABEL:AMOUNT words; extra=none for an empty list. Returns whether there is such a word. */
static bool read_extras(struct scenario *s, struct extras *x)
{
    for (int i = 1; i < s->words_count; i++) {
        char *parts[2];
        if (strncmp(s->words[i], "extra=", 6) == 0 && word_split(s->words[i] + 6, parts, 2) == 2) {
            x->items[x->count++] = (struct extra){str_from(parts[0]), word_number(s, parts[1])};
        }
    }
    return word_option(s, "extra") != NULL;
}

static void read_parts(struct scenario *s, struct sku_parts *out)
{
    struct command_line lines[ORDER_LINES_MAX];
    out->count = read_lines(s, 2, lines);
    for (uint32_t i = 0; i < out->count; i++) {
        out->items[i] = (struct sku_part){lines[i].sku, lines[i].quantity};
    }
}

static void read_exchange(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_ORDER_EXCHANGE;
    c->order_exchange.order = (uint64_t)word_number(s, word_at(s, 1));
    c->order_exchange.lines_count = read_lines(s, 2, c->order_exchange.lines);
    c->order_exchange.user = text_option(s, "to");
    c->order_exchange.waive_difference = word_option_number(s, "waive", 0) != 0;
    c->order_exchange.restock = word_option_number(s, "restock", 1) != 0;
    c->order_exchange.shipped_first = word_option_number(s, "shipped", 0) != 0;
    c->order_exchange.accept_outdated = word_option_number(s, "outdated", 0) != 0;
}

static void read_order(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_ORDER_PLACE;
    c->order_place.sale = str_from(word_at(s, 1));
    c->order_place.user = str_from(word_at(s, 2));
    c->order_place.lines_count = read_lines(s, 3, c->order_place.lines);
    c->order_place.reference = text_option(s, "ref");
    c->order_place.or_line = word_option(s, "else") != NULL;
    c->order_place.price = read_price(s);
    (void)read_extras(s, &c->order_place.extras);
}

static void read_line(struct scenario *s, struct command *c)
{
    c->kind = strcmp(s->words[0], "enter") == 0 ? COMMAND_LINE_ENTER : COMMAND_LINE_LEAVE;
    c->line.sale = str_from(word_at(s, 1));
    c->line.user = str_from(word_at(s, 2));
    if (c->kind == COMMAND_LINE_ENTER) {
        struct command_line wishes[ORDER_LINES_MAX] = {{.sku = {"", 0}}};
        read_lines(s, 3, wishes);
        c->line.wish = wishes[0];
    }
}

static void read_refund(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_ORDER_REFUND;
    c->order_refund.order = (uint64_t)word_number(s, word_at(s, 1));
    c->order_refund.lines_count = read_lines(s, 2, c->order_refund.lines);
    c->order_refund.amount = word_option_number(s, "amount", 0);
    c->order_refund.no_money = word_option(s, "amount") != NULL && c->order_refund.amount == 0 &&
                               c->order_refund.lines_count > 0;
    c->order_refund.restock = word_option_number(s, "restock", 0) != 0;
    c->order_refund.goodwill = word_option_number(s, "goodwill", 0) != 0;
    c->order_refund.shipped_first = word_option_number(s, "shipped", 0) != 0;
    c->order_refund.accept_outdated = word_option_number(s, "outdated", 0) != 0;
    c->order_refund.reason = text_option(s, "reason");
    c->order_refund.by = text_option(s, "by");
}

static void read_shipment(struct scenario *s, struct command *c)
{
    c->kind = strcmp(s->words[0], "ship") == 0 ? COMMAND_ORDER_SHIP : COMMAND_ORDER_UNSHIP;
    c->order_ship.order = (uint64_t)word_number(s, word_at(s, 1));
    c->order_ship.lines_count = read_lines(s, 2, c->order_ship.lines);
    c->order_ship.is_import = word_option_number(s, "import", 0) != 0;
    c->order_ship.accept_outdated = word_option_number(s, "outdated", 0) != 0;
}

static void read_lease(struct scenario *s, struct command *c)
{
    const char *verb = word_at(s, 1);
    bool acquire = strcmp(verb, "acquire") == 0, release = strcmp(verb, "release") == 0;
    c->kind = acquire   ? COMMAND_LEASE_ACQUIRE
              : release ? COMMAND_LEASE_RELEASE
                        : COMMAND_LEASE_RENEW;
    c->lease.name = str_from(word_at(s, 2));
    c->lease.owner = str_from(word_at(s, 3));
    c->lease.token = acquire ? 0 : (uint64_t)word_option_number(s, "token", 1);
    c->lease.ttl_ms = release ? 0 : (uint64_t)word_option_number(s, "ttl", 100);
}

static void read_ack(struct scenario *s, struct command *c)
{
    c->kind = COMMAND_PERSIST_ACK;
    if (strcmp(word_at(s, 1), "all") == 0) {
        for (uint32_t i = 0; i < engine_shards(s->engine); i++) {
            c->persist_ack.acks[c->persist_ack.count++] =
                (struct command_ack){i, engine_events_next(s->engine) - 1};
        }
        return;
    }
    for (int i = 1; i < s->words_count; i++) {
        char *parts[2];
        if (word_split(s->words[i], parts, 2) == 2) {
            c->persist_ack.acks[c->persist_ack.count++] = (struct command_ack){
                (uint32_t)word_number(s, parts[0]), (uint64_t)word_number(s, parts[1])};
        }
    }
}

/* An order as it is in the archive now, or as a "read" step found it. */
static void read_recall(struct scenario *s, struct command *c)
{
    const char *what = word_at(s, 1);
    c->kind = COMMAND_ORDER_RECALL;
    for (int i = 0; i < s->reads_count; i++) {
        if (strcmp(s->reads[i].name, what) == 0) {
            c->order_recall = s->reads[i].copy.row;
            c->order_recall.read_index =
                (uint64_t)word_option_number(s, "read", (int64_t)c->order_recall.read_index);
            return;
        }
    }
    c->order_recall = scenario_read_archive(s, (uint64_t)word_number(s, what));
    if (c->order_recall.order.status != ORDER_NONE) {
        c->order_recall.order.version =
            (uint64_t)word_option_number(s, "version", (int64_t)c->order_recall.order.version);
        struct str sale = text_option(s, "sale"), sku = text_option(s, "sku");
        c->order_recall.order.sale = sale.len > 0 ? sale : c->order_recall.order.sale;
        c->order_recall.order.lines[0].sku = sku.len > 0 ? sku : c->order_recall.order.lines[0].sku;
        struct str payment = text_option(s, "payment");
        c->order_recall.order.payment = payment.len > 0 ? payment : c->order_recall.order.payment;
        for (enum order_status is = ORDER_PENDING_PAYMENT; is <= ORDER_REFUNDED; is++) {
            if (str_equal(text_option(s, "status"), str_from(order_status_name(is)))) {
                c->order_recall.order.status = is;
            }
        }
    }
}

/* if=VERSION, if=VERSION:UNITS of a SKU that has received so many, if=present, if=absent. */
static uint64_t read_condition(struct scenario *s)
{
    const char *condition = word_option(s, "if");
    char copy[64] = "", *parts[2];
    if (condition != NULL && strchr(condition, ':') != NULL) {
        str_copy(copy, sizeof copy, str_from(condition));
        word_split(copy, parts, 2);
        return command_if_stock((uint64_t)word_number(s, parts[0]), word_number(s, parts[1]));
    }
    return condition == NULL                   ? 0
           : strcmp(condition, "present") == 0 ? COMMAND_IF_PRESENT
           : strcmp(condition, "absent") == 0  ? COMMAND_IF_ABSENT
                                               : (uint64_t)word_number(s, condition);
}

/* key=…, scope=…; a command that needs a key gets a new one when none is given. key=none: none. */
static void read_key(struct scenario *s, struct command *c)
{
    const char *key = word_option(s, "key"), *scope = word_option(s, "scope");
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    bool needs = c->kind == COMMAND_STOCK_ADJUST || c->kind == COMMAND_STOCK_WRITE_OFF ||
                 c->kind == COMMAND_ORDER_PLACE || c->kind == COMMAND_ORDER_EXCHANGE || pays ||
                 (c->kind == COMMAND_ORDER_REFUND && command_format(c) > 1) ||
                 ((c->kind == COMMAND_ORDER_SHIP || c->kind == COMMAND_ORDER_UNSHIP) &&
                  c->order_ship.lines_count > 0) ||
                 (c->kind == COMMAND_ORDER_EXTEND && c->order_extend.extend_ms != 0);
    c->claims_version = (uint32_t)word_option_number(s, "checked", 0);
    c->is_repeated = word_option_number(s, "repeated", 0) != 0;
    const char *omitted = word_option(s, "omit");
    if (omitted != nullptr) {
        c->omitted = (strstr(omitted, "restock") != nullptr ? COMMAND_FIELD_RESTOCK : 0) |
                     (strstr(omitted, "shipped") != nullptr ? COMMAND_FIELD_SHIPPED : 0) |
                     (strstr(omitted, "additional") != nullptr ? COMMAND_FIELD_ADDITIONAL : 0);
    }
    c->is_booked = word_option_number(s, "booked", 0) != 0;
    int64_t oversold = word_option_number(s, "oversold", -1);
    c->states_oversold = oversold >= 0;
    c->oversold = c->states_oversold ? (uint32_t)oversold : 0;
    c->withheld_change = word_option_number(s, "withhold", 0);
    c->if_version = command_kind_is(c->kind, KIND_TAKES_CONDITION) ? read_condition(s)
                                                                   : 0; /* others have their own */
    if (scope != NULL) {
        str_copy(s->scope, sizeof s->scope, str_from(scope));
        c->scope = str_from(s->scope);
    }
    if (key != NULL ? strcmp(key, "none") == 0 : !needs) {
        return;
    }
    if (key != NULL) {
        str_copy(s->key, sizeof s->key, str_from(key));
    } else {
        snprintf(s->key, sizeof s->key, "auto-%" PRIu64, ++s->keys);
    }
    if (scope != NULL) { /* it is there already */
    } else if (c->kind == COMMAND_ORDER_PLACE) {
        snprintf(s->scope, sizeof s->scope, "u:%.*s", (int)c->order_place.user.len,
                 c->order_place.user.ptr);
    } else {
        str_copy(s->scope, sizeof s->scope, str_from(pays ? "pay" : "k:admin"));
    }
    c->key = str_from(s->key);
    c->scope = str_from(s->scope);
}

bool scenario_read_command(struct scenario *s, struct command *c)
{
    const char *verb = s->words[0];
    memset(c, 0, sizeof *c);
    if (strcmp(verb, "init") == 0) {
        read_limits(s, c);
    } else if (strcmp(verb, "sku") == 0) {
        c->kind = COMMAND_SKU_PUT;
        c->sku_put.sku = str_from(word_at(s, 1));
        c->sku_put.title = text_option(s, "title");
        c->sku_put.expected_version = version_option(s);
        c->sku_put.sets_low_units = word_option(s, "low") != NULL;
        c->sku_put.low_units = word_option_number(s, "low", 0);
        c->sku_put.sets_floor = word_option(s, "floor") != NULL;
        c->sku_put.floor = word_option_number(s, "floor", 0);
        read_parts(s, &c->sku_put.parts);
    } else if (strcmp(verb, "stock") == 0) {
        c->kind = COMMAND_STOCK_ADJUST;
        c->stock_adjust.sku = str_from(word_at(s, 1));
        c->stock_adjust.delta = word_number(s, word_at(s, 2));
        c->stock_adjust.reason = text_option(s, "reason");
        c->stock_adjust.by = text_option(s, "by");
    } else if (strcmp(verb, "count") == 0 || strcmp(verb, "on-hand") == 0) {
        c->kind = COMMAND_STOCK_COUNT;
        c->stock_count.is_on_hand = strcmp(verb, "on-hand") == 0;
        c->stock_count.stock_version = (uint64_t)word_option_number(s, "seen", 0);
        c->stock_count.sku = str_from(word_at(s, 1));
        c->stock_count.counted = word_number(s, word_at(s, 2));
        c->stock_count.unshipped = word_option_number(s, "unshipped", -1);
        c->stock_count.reason = text_option(s, "reason");
        c->stock_count.by = text_option(s, "by");
    } else if (strcmp(verb, "ship") == 0 || strcmp(verb, "unship") == 0) {
        read_shipment(s, c);
    } else if (strcmp(verb, "import-shipped") == 0) {
        c->kind = COMMAND_SHIPPED_IMPORT;
        c->shipped_import.sku = str_from(word_at(s, 1));
        c->shipped_import.units = word_number(s, word_at(s, 2));
    } else if (strcmp(verb, "write-off") == 0) {
        c->kind = COMMAND_STOCK_WRITE_OFF;
        c->stock_write_off.sku = str_from(word_at(s, 1));
        c->stock_write_off.units = word_number(s, word_at(s, 2));
        c->stock_write_off.reason = text_option(s, "reason");
        c->stock_write_off.by = text_option(s, "by");
    } else if (strcmp(verb, "sale") == 0) {
        read_sale(s, c);
    } else if (strcmp(verb, "pause") == 0 || strcmp(verb, "resume") == 0 ||
               strcmp(verb, "close") == 0) {
        c->kind = verb[0] == 'p'   ? COMMAND_SALE_PAUSE
                  : verb[0] == 'r' ? COMMAND_SALE_RESUME
                                   : COMMAND_SALE_CLOSE;
        c->sale_control.sale = str_from(word_at(s, 1));
        c->sale_control.expected_version = version_option(s);
        c->sale_control.by = text_option(s, "by");
    } else if (strcmp(verb, "clear") == 0) {
        c->kind = COMMAND_SALE_CLEAR;
        c->sale_control.sale = str_from(word_at(s, 1));
        c->sale_control.by = text_option(s, "by");
    } else if (strcmp(verb, "grant") == 0 || strcmp(verb, "revoke") == 0) {
        c->kind = verb[0] == 'g' ? COMMAND_ELIGIBILITY_GRANT : COMMAND_ELIGIBILITY_REVOKE;
        c->eligibility.sale = str_from(word_at(s, 1));
        c->eligibility.user = str_from(word_at(s, 2));
        c->eligibility.use_by_ms = word_option_number(s, "use", 0);
    } else if (strcmp(verb, "order") == 0) {
        read_order(s, c);
    } else if (strcmp(verb, "enter") == 0 || strcmp(verb, "leave") == 0) {
        read_line(s, c);
    } else if (strcmp(verb, "draw") == 0) {
        c->kind = COMMAND_SALE_DRAW;
        c->sale_draw.sale = str_from(word_at(s, 1));
        c->sale_draw.value = str_from(word_at(s, 2));
        c->sale_draw.by = text_option(s, "by");
    } else if (strcmp(verb, "cancel") == 0) {
        c->kind = COMMAND_ORDER_CANCEL;
        c->order_cancel.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_cancel.user = text_option(s, "user");
        c->order_cancel.lines_count = read_lines(s, 2, c->order_cancel.lines);
    } else if (strcmp(verb, "replace") == 0) {
        c->kind = COMMAND_ORDER_REPLACE;
        c->order_replace.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_replace.user = text_option(s, "user");
        c->order_replace.lines_count = read_lines(s, 2, c->order_replace.lines);
        c->order_replace.reference = text_option(s, "ref");
        c->order_replace.price = read_price(s);
    } else if (strcmp(verb, "exchange") == 0) {
        read_exchange(s, c);
    } else if (strcmp(verb, "extras") == 0) {
        c->kind = COMMAND_ORDER_DESCRIBE;
        c->order_describe.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_describe.sets_extras = read_extras(s, &c->order_describe.extras);
    } else if (strcmp(verb, "exchanges") == 0) {
        c->kind = COMMAND_ORDER_DESCRIBE;
        c->order_describe.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_describe.sets_exchanges = true;
        c->order_describe.exchanges_closed = strcmp(word_at(s, 2), "closed") == 0;
    } else if (strcmp(verb, "pending") == 0 || strcmp(verb, "failed") == 0) {
        c->kind = COMMAND_PAYMENT_PROGRESS;
        c->payment_progress.order = (uint64_t)word_number(s, word_at(s, 1));
        c->payment_progress.payment = str_from(word_at(s, 2));
        c->payment_progress.failed = verb[0] == 'f';
    } else if (strcmp(verb, "extend") == 0) {
        c->kind = COMMAND_ORDER_EXTEND;
        c->order_extend.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_extend.pay_by_ms = word_option_number(s, "to", 0);
        c->order_extend.extend_ms = (uint64_t)word_option_number(s, "by", 0);
    } else if (strcmp(verb, "refer") == 0) {
        c->kind = COMMAND_ORDER_REFERENCE;
        c->order_reference.order = (uint64_t)word_number(s, word_at(s, 1));
        c->order_reference.reference = text_option(s, "ref");
    } else if (strcmp(verb, "pay") == 0 || strcmp(verb, "report") == 0) {
        c->kind = verb[0] == 'p' ? COMMAND_PAYMENT_APPLY : COMMAND_PAYMENT_REPORT;
        c->payment.paid_ms = word_option_number(s, "sent", 0);
        c->payment.has_extras = read_extras(s, &c->payment.extras);
        c->payment.order_version = (uint64_t)word_option_number(s, "since", 0);
        c->payment.accept_late = word_option_number(s, "accept", 0) != 0;
        c->payment.event = text_option(s, "event");
        c->payment.unreadable = text_option(s, "unreadable");
        c->payment.order = (uint64_t)word_number(s, word_at(s, 1));
        c->payment.amount = word_number(s, word_at(s, 2));
        const char *currency = word_option(s, "currency");
        str_copy(c->payment.currency, sizeof c->payment.currency,
                 str_from(currency != NULL ? currency : "EUR"));
    } else if (strcmp(verb, "returned") == 0) {
        c->kind = COMMAND_PAYMENT_RETURNED;
        c->payment_returned.payment = str_from(word_at(s, 1));
        c->payment_returned.by = text_option(s, "by");
    } else if (strcmp(verb, "refunded") == 0) {
        const char *currency = word_option(s, "currency");
        c->kind = COMMAND_PAYMENT_REFUNDED;
        c->payment_refunded.payment = str_from(word_at(s, 1));
        c->payment_refunded.amount = word_number(s, word_at(s, 2));
        c->payment_refunded.order = (uint64_t)word_option_number(s, "order", 0);
        c->payment_refunded.reason = text_option(s, "reason");
        c->payment_refunded.as_of_ms = word_option_number(s, "at", 0);
        str_copy(c->payment_refunded.currency, sizeof c->payment_refunded.currency,
                 str_from(currency != NULL ? currency : "EUR"));
    } else if (strcmp(verb, "refund") == 0) {
        read_refund(s, c);
    } else if (strcmp(verb, "lease") == 0) {
        read_lease(s, c);
    } else if (strcmp(verb, "deny") == 0) {
        c->kind = COMMAND_DENY_PUT;
        c->deny.user = str_from(word_at(s, 1));
        c->deny.reason = text_option(s, "reason");
        c->deny.until_ms = word_option_number(s, "until", 0);
    } else if (strcmp(verb, "undeny") == 0) {
        c->kind = COMMAND_DENY_REMOVE;
        c->deny.user = str_from(word_at(s, 1));
    } else if (strcmp(verb, "ack") == 0) {
        read_ack(s, c);
    } else if (strcmp(verb, "mark") == 0) {
        c->kind = COMMAND_DIGEST_MARK;
    } else if (strcmp(verb, "format") == 0) {
        c->kind = COMMAND_FORMAT_RAISE;
        c->format_raise.format = (uint32_t)word_number(s, word_at(s, 1));
        if (word_option_number(s, "leader", 0) != 0) {
            c->format_raise = engine_make_raise(s->engine, c->format_raise.format).format_raise;
        }
    } else if (strcmp(verb, "limits") == 0) {
        read_raise(s, c);
    } else if (strcmp(verb, "stored") == 0) {
        c->kind = COMMAND_DRAW_STORED;
        c->draw_stored.sale = str_from(word_at(s, 1));
    } else if (strcmp(verb, "hold") == 0) {
        c->kind = COMMAND_HOLD_SET;
        c->hold_set.reason =
            strcmp(word_at(s, 1), "end") == 0 ? HOLD_REASON_NONE : HOLD_REASON_ROLLBACK;
    } else if (strcmp(verb, "import") == 0) {
        c->kind = COMMAND_WITHHELD_IMPORT;
        c->withheld_import.sku = text_option(s, "sku");
        c->withheld_import.units = word_option_number(s, "units", 0);
    } else if (strcmp(verb, "database") == 0) {
        c->kind = COMMAND_DATABASE_SET;
        c->database_set.none = strcmp(word_at(s, 1), "none") == 0;
    } else if (strcmp(verb, "prune") == 0) {
        c->kind = COMMAND_ORDERS_PRUNE;
        uint64_t number = (uint64_t)word_number(s, word_at(s, 1));
        c->orders_prune.before_index =
            word_at(s, 1)[0] == '$' ? order_id_index(number) + 1 : number;
    } else if (strcmp(verb, "loss") == 0) {
        c->kind = COMMAND_LOSS_RECORD;
        c->loss_record.before_index =
            (uint64_t)word_option_number(s, "before", (int64_t)s->index + 1);
    } else if (strcmp(verb, "recall-user") == 0) {
        c->kind = COMMAND_USER_RECALL;
        c->user_recall = scenario_read_user(s, str_from(word_at(s, 1)), str_from(word_at(s, 2)));
        c->user_recall.read_index = (uint64_t)word_option_number(s, "read", (int64_t)s->index);
    } else if (strcmp(verb, "recall") == 0) {
        read_recall(s, c);
    } else {
        return false;
    }
    read_key(s, c);
    return true;
}
