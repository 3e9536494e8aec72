#include "tools/bench/catalog.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/order_id.h"

#define PATH_SIZE_MAX   512
#define LIST_PAGE_LIMIT 500
#define DAY_MS          86400000

struct catalog catalog_plan(const char *prefix, const char *name, uint64_t stock)
{
    int64_t now = clock_wall_ms();
    struct catalog c = {
        .skus_count = 1,
        .stock = stock,
        .unit_price = 19900,
        .opens_ms = now - 1000,
        .closes_ms = now + DAY_MS,
        .payment_timeout_ms = DAY_MS,
        .orders_per_user = 1,
        .units_per_order = 1,
    };
    if (name != NULL) {
        snprintf(c.sale, sizeof c.sale, "%s", name);
    } else {
        snprintf(c.sale, sizeof c.sale, "%s-%08x", prefix, randombytes_random());
    }
    snprintf(c.sku, sizeof c.sku, "%s-sku", c.sale);
    return c;
}

bool catalog_is_paid(const struct catalog *c, uint64_t payers, uint64_t nth)
{
    return nth >= c->stock || (nth + 1) * payers / c->stock > nth * payers / c->stock;
}

void catalog_sku_name(const struct catalog *c, unsigned i, char name[static ID_SIZE_MAX + 1])
{
    int n = c->skus_count == 1 ? snprintf(name, ID_SIZE_MAX + 1, "%s", c->sku)
                               : snprintf(name, ID_SIZE_MAX + 1, "%s-%02u", c->sku, i % 100);
    CHECK(n > 0 && n <= ID_SIZE_MAX);
}

static json_t *time_json(int64_t wall_ms)
{
    char text[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(wall_ms, text);
    return json_string(text);
}

static int sku_create(struct target *t, const struct catalog *c, unsigned i)
{
    char name[ID_SIZE_MAX + 1];
    char path[PATH_SIZE_MAX];
    char key[KEY_SIZE_MAX];
    catalog_sku_name(c, i, name);
    snprintf(path, sizeof path, "/v1/skus/%s", name);
    snprintf(key, sizeof key, "sku-%s", name);
    if (target_expect(t, TARGET_ADMIN, "PUT", path, key,
                      json_pack("{s:s}", "title", "A thing that many people want"), NULL) != 0) {
        return -1;
    }
    snprintf(path, sizeof path, "/v1/skus/%s/adjustments", name);
    snprintf(key, sizeof key, "stock-%s", name);
    return target_expect(
        t, TARGET_ADMIN, "POST", path, key,
        json_pack("{s:I,s:s}", "delta", (json_int_t)c->stock, "reason", "delivery"), NULL);
}

int catalog_create(struct target *t, struct catalog *c)
{
    CHECK(c->skus_count >= 1 && c->skus_count <= CATALOG_SKUS_MAX);
    json_t *offers = json_array();
    for (unsigned i = 0; i < c->skus_count; i++) {
        if (sku_create(t, c, i) != 0) {
            json_decref(offers);
            return -1;
        }
        char name[ID_SIZE_MAX + 1];
        catalog_sku_name(c, i, name);
        json_array_append_new(offers, json_pack("{s:s,s:I,s:i}", "sku", name, "unit_price",
                                                (json_int_t)c->unit_price, "units_per_order_max",
                                                (int)c->units_per_order));
    }
    json_t *body = json_pack(
        "{s:s,s:s,s:o,s:o,s:I,s:i,s:b,s:s,s:o}", "title", "Flash sale", "currency",
        CATALOG_CURRENCY, "opens_at", time_json(c->opens_ms), "closes_at", time_json(c->closes_ms),
        "payment_timeout_ms", (json_int_t)c->payment_timeout_ms, "orders_per_user_max",
        (int)c->orders_per_user, "eligibility_required", c->eligibility_opens_ms != 0,
        "late_payment", "accept_if_available", "offers", offers);
    CHECK(body != NULL);
    c->created_ns = clock_monotonic_ns();
    if (c->eligibility_opens_ms != 0) {
        json_object_set_new(body, "eligibility_opens_at", time_json(c->eligibility_opens_ms));
        json_object_set_new(body, "eligibility_closes_at", time_json(c->eligibility_closes_ms));
        json_object_set_new(body, "eligibility_limit",
                            json_integer((json_int_t)c->eligibility_limit));
    }
    if (c->draws_ms != 0) {
        json_object_set_new(body, "allocation", json_string("draw"));
        json_object_set_new(body, "draws_at", time_json(c->draws_ms));
        json_object_set_new(body, "draw_source", json_string(c->draw_source));
    }
    char path[PATH_SIZE_MAX];
    char key[KEY_SIZE_MAX];
    snprintf(path, sizeof path, "/v1/sales/%s", c->sale);
    snprintf(key, sizeof key, "sale-%s", c->sale);
    return target_expect(t, TARGET_ADMIN, "PUT", path, key, body, NULL);
}

void catalog_write_order(const struct catalog *c, const char *user, struct request request,
                         struct text *to)
{
    char user_member[ID_SIZE_MAX + 16] = "", body[512];
    if (user != NULL) {
        snprintf(user_member, sizeof user_member, "\"user_id\":\"%s\",", user);
    }
    snprintf(body, sizeof body,
             "{\"sale_id\":\"%s\",%s\"lines\":[{\"sku\":\"%s%s\",\"quantity\":%u}]}", c->sale,
             user_member, c->sku, c->skus_count > 1 ? "-00" : "", c->units_per_order);
    request.method = "POST";
    request.path = "/v1/orders";
    request.body = body;
    request_write(to, &request);
}

void catalog_write_payment(const struct target *t, const char *event, uint64_t order,
                           int64_t amount, struct text *request)
{
    char id[ORDER_ID_TEXT_SIZE];
    order_id_format(order, id);
    json_t *body = json_pack("{s:s,s:s,s:I,s:s}", "type", "payment.succeeded", "order_id", id,
                             "amount", (json_int_t)amount, "currency", CATALOG_CURRENCY);
    char *text = json_dumps(body, JSON_COMPACT);
    CHECK(text != NULL);
    struct text headers = TEXT_INIT;
    target_sign(t, event, clock_wall_ms(), text, &headers);
    text_clear(request);
    request_write(request, &(struct request){.method = "POST",
                                             .path = "/v1/payments/events",
                                             .host = http_client_host(t->calls),
                                             .headers = headers.data,
                                             .body = text});
    text_close(&headers);
    free(text);
    json_decref(body);
}

/* From the server's own time: our wall clock is no authority. */
int catalog_find_opening(struct target *t, const struct catalog *c, uint64_t *not_before_ns,
                         uint64_t *not_after_ns)
{
    char path[PATH_SIZE_MAX];
    struct answer a;
    snprintf(path, sizeof path, "/v1/sales/%s?consistency=strong", c->sale);
    if (target_expect(t, TARGET_PUBLIC, "GET", path, NULL, NULL, &a) != 0) {
        return -1;
    }
    int64_t opens_ms;
    int rc = clock_parse_rfc3339(str_from(json_member_text(a.json, "opens_at")), &opens_ms);
    int64_t left_ms = opens_ms - a.time_ms;
    answer_close(&a);
    if (rc != 0 || a.time_ms == 0 || left_ms <= 0) {
        fprintf(
            stderr,
            "GET %s: the response lacks opens_at or Holdfast-Time, or the sale is already open\n",
            path);
        return -1;
    }
    /* The time is that of the last log entry, which can be the one that created the sale. */
    *not_before_ns = c->created_ns + (uint64_t)left_ms * 1000000;
    *not_after_ns = clock_monotonic_ns() + (uint64_t)left_ms * 1000000;
    return 0;
}

int catalog_read(struct target *t, const struct catalog *c, struct catalog_figures *out)
{
    char path[PATH_SIZE_MAX];
    struct answer a;
    snprintf(path, sizeof path, "/v1/sales/%s?consistency=strong", c->sale);
    if (target_expect(t, TARGET_PUBLIC, "GET", path, NULL, NULL, &a) != 0) {
        return -1;
    }
    memset(out, 0, sizeof *out);
    str_copy(out->phase, sizeof out->phase, str_from(json_member_text(a.json, "phase")));
    out->placed = json_member_int(a.json, "orders_placed");
    out->paid = json_member_int(a.json, "orders_paid");
    out->expired = json_member_int(a.json, "orders_expired");
    out->eligibilities = json_member_int(a.json, "eligibilities_granted");
    size_t i;
    json_t *offer;
    json_array_foreach(json_object_get(a.json, "offers"), i, offer)
    {
        out->available += json_member_int(offer, "available");
        out->reserved += json_member_int(offer, "reserved");
        out->sold += json_member_int(offer, "sold");
    }
    answer_close(&a);
    return 0;
}

static int status_parse(const char *text, enum order_status *status)
{
    for (int s = ORDER_PENDING_PAYMENT; s <= ORDER_REFUNDED; s++) {
        if (strcmp(text, order_status_name((enum order_status)s)) == 0) {
            *status = (enum order_status)s;
            return 0;
        }
    }
    return -1;
}

static int order_parse(const json_t *json, struct catalog_order *o)
{
    memset(o, 0, sizeof *o);
    size_t i;
    json_t *line;
    json_array_foreach(json_object_get(json, "lines"), i, line)
    {
        o->units += (uint32_t)json_member_int(line, "quantity");
    }
    o->amount = json_member_int(json, "amount");
    return order_id_parse(str_from(json_member_text(json, "order_id")), &o->id) == 0 &&
                   status_parse(json_member_text(json, "status"), &o->status) == 0 &&
                   str_copy(o->user, sizeof o->user, str_from(json_member_text(json, "user_id")))
               ? 0
               : -1;
}

static int order_compare(const void *a, const void *b)
{
    uint64_t x = ((const struct catalog_order *)a)->id;
    uint64_t y = ((const struct catalog_order *)b)->id;
    return x < y ? -1 : x > y;
}

/* Whatever a cursor is made of, as part of a query (RFC 3986). */
static void append_encoded(struct text *t, const char *s)
{
    for (; *s != '\0'; s++) {
        text_appendf(t, isalnum((unsigned char)*s) ? "%c" : "%%%02X", (unsigned char)*s);
    }
}

int catalog_list(struct target *t, const struct catalog *c, struct catalog_order **orders,
                 size_t *count)
{
    struct text path = TEXT_INIT;
    struct answer a = {0};
    bool good = true, more = true;
    *count = 0;
    *orders = NULL;
    text_appendf(&path, "/v1/orders?sale_id=%s&consistency=strong&limit=%d", c->sale,
                 LIST_PAGE_LIMIT);
    for (size_t first = path.len; good && more;) {
        if (target_expect(t, TARGET_PUBLIC, "GET", path.data, NULL, NULL, &a) != 0) {
            good = false;
            break;
        }
        const json_t *items = json_object_get(a.json, "items");
        size_t found = json_array_size(items);
        *orders = realloc(*orders, (*count + found + 1) * sizeof **orders);
        CHECK(*orders != NULL);
        good = json_is_array(items);
        for (size_t i = 0; good && i < found; i++) {
            good = order_parse(json_array_get(items, i), &(*orders)[(*count)++]) == 0;
        }
        if (!good) {
            fprintf(stderr, "GET %s: the response is not a valid list of orders\n", path.data);
        }
        const char *cursor = json_member_text(a.json, "next_cursor");
        more = cursor[0] != '\0';
        path.len = first;
        text_appendf(&path, "&cursor=");
        append_encoded(&path, cursor);
        answer_close(&a);
    }
    text_close(&path);
    if (good) {
        qsort(*orders, *count, sizeof **orders, order_compare);
    } else {
        free(*orders);
        *orders = NULL;
    }
    return good ? 0 : -1;
}

struct catalog_order *catalog_find(struct catalog_order *orders, size_t count, uint64_t id)
{
    struct catalog_order key = {.id = id};
    return count > 0 ? bsearch(&key, orders, count, sizeof key, order_compare) : NULL;
}
