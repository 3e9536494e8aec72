/* Owns: reading the one body that arrives a hundred times as often as all others together.
 *
 * Happy path: the plain reader walks the bytes once, takes fields in any order, strings without
 * escapes, quantities of plain digits. Everything else, above all everything
 * that is wrong, it leaves to jansson, which also finds the words for the fault. So the plain
 * reader has no error messages, and only one property to hold: what it accepts, jansson accepts as
 * the same values. tests/unit/gateway/test_json_order.c compares the two on mutated bodies. */
#include "gateway/api/request/json_order.h"

#include <stdio.h>

#include "base/check.h"
#include "gateway/api/request/json_lists.h"
#include "proto/json/json_cursor.h"

#define PLAIN_AMOUNT_MAX 1000000000000 /* few orders cost more: jansson reads those */

static bool take_id(struct cursor *c, struct str *out)
{
    return out->len == 0 && take_string(c, out) && str_is_name(*out, ID_SIZE_MAX);
}

/* One of order_text.h, unless it is empty or has blanks to lose. */
static bool take_text(struct cursor *c, struct str key, struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        if (str_equal(key, str_from(order_text_rules[i].name))) {
            return texts[i].len == 0 && take_string(c, &texts[i]) &&
                   str_is_name(texts[i], order_text_rules[i].size_max);
        }
    }
    return false;
}

/* 1..max in plain digits, without a leading zero. */
static bool take_number(struct cursor *c, int64_t max, int64_t *out)
{
    skip_space(c);
    int64_t value = 0;
    if (c->at == c->end || *c->at < '1' || *c->at > '9') {
        return false;
    }
    while (c->at < c->end && *c->at >= '0' && *c->at <= '9') {
        value = value * 10 + (*c->at++ - '0');
        if (value > max) {
            return false;
        }
    }
    *out = value;
    /* A fraction or exponent would go on here; both end in what no caller expects next. */
    return true;
}

static bool take_quantity(struct cursor *c, uint32_t *out)
{
    int64_t value = 0;
    bool good = *out == 0 && take_number(c, QUANTITY_MAX, &value);
    *out = (uint32_t)value;
    return good;
}

static bool take_price(struct cursor *c, struct command_price *out)
{
    bool good = !out->agreed && take_number(c, PLAIN_AMOUNT_MAX, &out->amount_max);
    out->agreed = true;
    return good;
}

static bool take_unit_price(struct cursor *c, struct command_line *line)
{
    bool is_first = !line->has_price;
    line->has_price = true;
    return is_first && (take(c, '0') || take_number(c, UNIT_PRICE_MAX, &line->unit_price));
}

static bool take_line(struct cursor *c, struct command_line *line)
{
    if (!take(c, '{')) {
        return false;
    }
    do {
        struct str key;
        if (!take_string(c, &key) || !take(c, ':')) {
            return false;
        }
        bool good;
        if (str_equal(key, STR_LITERAL("sku"))) {
            good = take_id(c, &line->sku);
        } else if (str_equal(key, STR_LITERAL("quantity"))) {
            good = take_quantity(c, &line->quantity);
        } else {
            good = str_equal(key, STR_LITERAL("unit_price")) && take_unit_price(c, line);
        }
        if (!good) {
            return false;
        }
    } while (take(c, ','));
    return take(c, '}') && line->sku.len > 0 && line->quantity > 0;
}

static bool take_lines(struct cursor *c, struct command_order *out)
{
    if (out->lines_count != 0 || !take(c, '[')) {
        return false;
    }
    do {
        if (out->lines_count == ORDER_LINES_MAX) {
            return false;
        }
        struct command_line *line = &out->lines[out->lines_count++];
        *line = (struct command_line){.sku = {NULL, 0}, .quantity = 0};
        if (!take_line(c, line)) {
            return false;
        }
    } while (take(c, ','));
    return take(c, ']');
}

/* idempotency_key NULL: there is no such field. */
static bool take_order(struct cursor *c, struct command_order *out, struct str *idempotency_key)
{
    out->sale = out->user = (struct str){NULL, 0};
    memset(out->texts, 0, sizeof out->texts);
    out->price = (struct command_price){false, 0};
    out->or_line = false;  /* few ask for it: jansson reads those */
    out->extras.count = 0; /* likewise */
    out->lines_count = 0;
    if (!take(c, '{')) {
        return false;
    }
    do {
        struct str key;
        bool good;
        if (!take_string(c, &key) || !take(c, ':')) {
            return false;
        }
        if (str_equal(key, STR_LITERAL("sale_id"))) {
            good = take_id(c, &out->sale);
        } else if (str_equal(key, STR_LITERAL("user_id"))) {
            good = take_id(c, &out->user);
        } else if (str_equal(key, STR_LITERAL("lines"))) {
            good = take_lines(c, out);
        } else if (str_equal(key, STR_LITERAL("amount_max"))) {
            good = take_price(c, &out->price);
        } else if (idempotency_key != NULL && str_equal(key, STR_LITERAL("key"))) {
            good = idempotency_key->len == 0 && take_string(c, idempotency_key) &&
                   str_is_identifier(*idempotency_key, KEY_SIZE_MAX);
        } else {
            good = take_text(c, key, out->texts);
        }
        if (!good) {
            return false;
        }
    } while (take(c, ','));
    return take(c, '}') && out->sale.len > 0 && out->lines_count > 0;
}

bool json_order_read_plain(struct str body, struct command_order *out)
{
    struct cursor c = {body.ptr, body.ptr + body.len};
    return take_order(&c, out, NULL) && is_at_end(&c);
}

/* Unlike elsewhere, null does not stand for the default: a price that the shop failed to look up must not become 0. */
static void read_unit_price(struct json_fields *f, struct command_line *line)
{
    if (json_is_null(json_object_get(f->object, "unit_price"))) {
        json_fault_set(f->fault, f->path, "unit_price",
                       "This field must be an integer, or omitted.");
    }
    line->has_price = json_read_int(f, "unit_price", false, 0, UNIT_PRICE_MAX, &line->unit_price);
}

void json_read_lines(struct json_fields *f, enum json_lines kind,
                     struct command_line lines[static ORDER_LINES_MAX], uint8_t *count)
{
    json_t *array = json_read_objects(f, "lines", 1, ORDER_LINES_MAX);
    *count = 0;
    for (size_t i = 0; array != NULL && !f->fault->set && i < json_array_size(array); i++) {
        struct json_fields l = json_read_element(f, "lines", array, i);
        int64_t quantity = 0;
        lines[i] = (struct command_line){.has_price = false};
        json_read_id(&l, "sku", true, &lines[i].sku);
        json_read_int(&l, "quantity", true, 1, QUANTITY_MAX, &quantity);
        if (kind == LINES_WITH_PRICES) {
            read_unit_price(&l, &lines[i]);
        }
        json_read_end(&l);
        lines[i].quantity = (uint32_t)quantity;
        *count = (uint8_t)(i + 1);
    }
}

void json_read_lines_or_none(struct json_fields *f, enum json_lines kind,
                             struct command_line lines[static ORDER_LINES_MAX], uint8_t *count)
{
    json_t *given = json_object_get(f->object, "lines");
    *count = 0;
    if (given == NULL || json_is_null(given)) {
        json_read_over(f, "lines");
    } else {
        json_read_lines(f, kind, lines, count);
    }
}

uint32_t json_read_order_texts(struct json_fields *f, struct str texts[static ORDER_TEXT_COUNT])
{
    uint32_t given = 0;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        const char *name = order_text_rules[i].name;
        char why[ORDER_TEXT_WHY_SIZE];
        texts[i] = (struct str){"", 0};
        given |= json_object_get(f->object, name) != NULL ? 1u << i : 0;
        if (json_read_text(f, name, false, UINT32_MAX, &texts[i]) &&
            !order_text_take(i, &texts[i], why)) {
            json_fault_set(f->fault, f->path, name, why);
        }
    }
    return given;
}

void json_read_price(struct json_fields *f, struct command_price *out)
{
    out->amount_max = 0;
    out->agreed = json_read_int(f, "amount_max", false, 0, INT64_MAX, &out->amount_max);
}

void json_read_batch_key(struct json_fields *f, struct str *out)
{
    if (json_read_text(f, "key", true, KEY_SIZE_MAX, out) &&
        !str_is_identifier(*out, KEY_SIZE_MAX)) {
        json_fault_set(f->fault, f->path, "key",
                       "A key must have 1 to 128 characters from A-Z a-z 0-9 . _ : @ | + ~ -.");
    }
}

static void read_if_sold_out(struct json_fields *f, struct command_order *out)
{
    static const char *const words[] = {"refuse", "line"};
    size_t word = 0;
    json_read_word(f, "if_sold_out", false, words, ARRAY_COUNT(words), &word);
    out->or_line = word == 1;
    if (out->or_line && out->lines_count > 1) {
        json_fault_set(
            f->fault, f->path, "if_sold_out",
            "A waiting line entry is for one SKU. Send an order with a single order line.");
    }
}

static void read_order(struct json_fields *f, struct command_order *out, bool needs_user)
{
    out->sale = out->user = (struct str){NULL, 0};
    json_read_id(f, "sale_id", true, &out->sale);
    json_read_user(f, "user_id", needs_user, &out->user);
    json_read_order_texts(f, out->texts);
    json_read_lines(f, LINES_WITH_PRICES, out->lines, &out->lines_count);
    read_if_sold_out(f, out);
    json_read_price(f, &out->price);
    json_read_extras(f, &out->extras);
    if (out->or_line && out->extras.count > 0) {
        json_fault_set(f->fault, f->path, "extras",
                       "A waiting line entry cannot have extras. Add them to its order later with "
                       "PATCH /v1/orders/{order}.");
    }
}

bool json_order_read(struct str body, json_t **root, struct command_order *out,
                     struct json_fault *fault)
{
    struct json_fields f;
    json_read_body(body, root, &f, fault);
    read_order(&f, out, false);
    json_read_end(&f);
    return !fault->set;
}

static void read_keyed_order(struct json_fields *f, struct command *out)
{
    json_read_batch_key(f, &out->key);
    read_order(f, &out->order_place, true);
    json_read_end(f);
}

/* What may be an object: up to the brace that closes the first one. Jansson judges it. */
static struct str take_braces(struct cursor *c)
{
    const char *start = c->at;
    bool quoted = false;
    for (int depth = 0; c->at < c->end;) {
        char byte = *c->at++;
        quoted = quoted != (byte == '"');
        if (quoted) {
            c->at += byte == '\\' && c->at < c->end ? 1 : 0;
        } else if (byte == '{') {
            depth++;
        } else if (byte == '}' && --depth <= 0) {
            break;
        }
    }
    return (struct str){start, (uint32_t)(c->at - start)};
}

/* One order of a batch, so that an escape in it does not send all others to jansson. Its tree joins *trees. */
static bool take_keyed_order(struct cursor *c, json_t **trees, struct command *out)
{
    struct cursor plain = *c;
    out->key = (struct str){NULL, 0};
    if (take_order(&plain, &out->order_place, &out->key) && out->key.len > 0 &&
        out->order_place.user.len > 0) {
        *c = plain;
        return true;
    }
    struct json_fields f;
    struct json_fault fault;
    json_t *tree;
    json_read_body(take_braces(c), &tree, &f, &fault);
    read_keyed_order(&f, out);
    *trees = *trees != NULL ? *trees : json_array();
    return json_array_append_new(*trees, tree) == 0 && !fault.set;
}

bool json_orders_read_plain(struct str body, json_t **root, struct order_sink *sink)
{
    struct cursor c = {body.ptr, body.ptr + body.len};
    struct str name;
    *root = NULL;
    sink->count = 0;
    bool good = take(&c, '{') && take_string(&c, &name) && str_equal(name, STR_LITERAL("orders")) &&
                take(&c, ':') && take(&c, '[');
    do {
        good = good && sink->count < ORDERS_BATCH_MAX && take_keyed_order(&c, root, &sink->command);
        if (good) {
            sink->add(sink);
            sink->count++;
        }
    } while (good && take(&c, ','));
    if (good && take(&c, ']') && take(&c, '}') && is_at_end(&c)) {
        return true;
    }
    json_decref(*root);
    *root = NULL;
    return false;
}

bool json_orders_read(struct str body, json_t **root, struct order_sink *sink,
                      struct json_fault *fault)
{
    struct json_fields f;
    json_read_body(body, root, &f, fault);
    json_t *array = json_read_objects(&f, "orders", 1, ORDERS_BATCH_MAX);
    sink->count = 0;
    for (size_t i = 0; array != NULL && !fault->set && i < json_array_size(array); i++) {
        struct json_fields o = json_read_element(&f, "orders", array, i);
        read_keyed_order(&o, &sink->command);
        if (!fault->set) {
            sink->add(sink);
            sink->count++;
        }
    }
    json_read_end(&f);
    return !fault->set;
}
