/* JSON bodies of every resource (proto/json/json_read.h, json_order.h, handlers), with a good head
 * around them, in front of the real state machine; and the two readers of an order's body against
 * each other.
 *
 * Input: which resource, how the body is cut into chunks, then the body.
 * Asserted: one answer, the same whether the body comes with a length or in chunks; a body that is
 * no JSON object (jansson says; of a payment's event: also with what nobody reads replaced) is 400; an order that the quick reader takes, the
 * other one takes with the same values, and likewise a stock lookup; the state keeps its invariants (http_world.c). */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/out.h"
#include "gateway/api/request/json_lookup.h"
#include "gateway/api/request/json_mend.h"
#include "gateway/api/request/json_order.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_world.h"

#define BODY_MAX 8192

static const struct {
    const char *line;
    bool admin;
} resources[] = {
    {"POST /v1/orders", false},
    {"POST /v1/sales/s/eligibilities", false},
    {"POST /v1/leases", false},
    {"POST /v1/leases/job/renew", false},
    {"PUT /v1/skus/A", true},
    {"POST /v1/skus/A/adjustments", true},
    {"PUT /v1/sales/s", true},
    {"PUT /v1/sales/new", true},
    {"PUT /v1/denylist/u1", true},
    {"POST /v1/orders/%s/cancel", false},
    {"POST /v1/orders/%s/refund", true},
    {"POST /v1/sales/s/pause", true},
    {"POST /v1/payments/events", false},
    {"PATCH /v1/sales/s", true},
    {"PUT /v1/skus/new", true},
    {"POST /v1/orders/%s/exchange", true},
    {"POST /v1/orders/%s/pay", true},
    {"PATCH /v1/orders/%s", false},
    {"POST /v1/sales/s/eligibilities/batch", false},
    {"POST /v1/stock/lookups", false},
    {"POST /v1/stock/counts", true},
};

void fuzz_begin(void)
{
    http_world_begin();
}

/* ---- the two readers of an order ---- */

struct collected {
    struct order_sink sink;
    struct {
        struct str key;
        struct command_order order;
    } at[ORDERS_BATCH_MAX];
};

static void collect(struct order_sink *sink)
{
    struct collected *c = container_of(sink, struct collected, sink);
    c->at[sink->count].key = sink->command.key;
    c->at[sink->count].order = sink->command.order_place;
}

static void check_same(const struct command_order *quick, const struct command_order *slow)
{
    CHECK(str_equal(quick->sale, slow->sale) && str_equal(quick->user, slow->user));
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        CHECK(str_equal(quick->texts[i], slow->texts[i]));
    }
    CHECK(quick->or_line == slow->or_line && quick->price.agreed == slow->price.agreed);
    CHECK(quick->price.amount_max == slow->price.amount_max);
    CHECK(quick->extras.count == slow->extras.count);
    for (uint32_t i = 0; i < quick->extras.count; i++) {
        CHECK(str_equal(quick->extras.items[i].label, slow->extras.items[i].label));
        CHECK(quick->extras.items[i].amount == slow->extras.items[i].amount);
    }
    CHECK(quick->lines_count == slow->lines_count);
    for (uint32_t i = 0; i < quick->lines_count; i++) {
        CHECK(str_equal(quick->lines[i].sku, slow->lines[i].sku));
        CHECK(quick->lines[i].quantity == slow->lines[i].quantity);
        CHECK(quick->lines[i].has_price == slow->lines[i].has_price);
        CHECK(quick->lines[i].unit_price == slow->lines[i].unit_price);
    }
}

/* The body, less its first byte, ends the first order of a batch: so an order's body makes a good batch. */
static void compare_batch_readers(struct str body)
{
    static struct collected quick, slow;
    quick.sink.add = slow.sink.add = collect;
    struct json_fault fault;
    json_t *trees, *root = NULL;
    char memory[1];
    struct out batch;
    out_init(&batch, memory, sizeof memory);
    out_literal(&batch, "{\"orders\":[{\"key\":\"k\",");
    if (memmem(body.ptr, body.len, "user_id", 7) == NULL) {
        out_literal(&batch, "\"user_id\":\"u\",");
    }
    out_bytes(&batch, body.ptr + (body.len > 0), body.len - (body.len > 0));
    out_literal(&batch, "]}");
    struct str text = {batch.data, (uint32_t)batch.size};
    if (json_orders_read_plain(text, &trees, &quick.sink)) {
        CHECK(json_orders_read(text, &root, &slow.sink, &fault) &&
              quick.sink.count == slow.sink.count);
        for (size_t i = 0; i < quick.sink.count; i++) {
            CHECK(str_equal(quick.at[i].key, slow.at[i].key));
            check_same(&quick.at[i].order, &slow.at[i].order);
        }
    }
    json_decref(trees);
    json_decref(root);
    out_close(&batch);
}

static void compare_lookup_readers(struct str body)
{
    struct lookup quick, slow;
    if (!json_lookup_read_plain(body, &quick)) {
        return;
    }
    struct json_fault fault = {0};
    json_t *root = json_loadb(body.ptr, body.len, JSON_REJECT_DUPLICATES, NULL);
    struct json_fields f = {.object = root, .fault = &fault};
    json_lookup_read(&f, &slow);
    json_read_end(&f);
    CHECK(!fault.set && quick.count == slow.count);
    for (size_t i = 0; i < quick.count; i++) {
        CHECK(str_equal(quick.ids[i], slow.ids[i]));
    }
    json_decref(root);
}

static void compare_readers(struct str body)
{
    struct command_order quick, slow;
    struct json_fault fault = {0};
    json_t *root = NULL;
    char *exact = malloc(body.len > 0 ? body.len : 1);
    CHECK(exact != NULL);
    memcpy(exact, body.ptr, body.len);
    body.ptr = exact;
    bool taken = json_order_read_plain(body, &quick);
    bool good = json_order_read(body, &root, &slow, &fault);
    CHECK(good != fault.set);
    CHECK(!taken || good);
    if (taken) {
        check_same(&quick, &slow);
    }
    json_decref(root);
    compare_batch_readers(body);
    compare_lookup_readers(body);
    free(exact);
}

/* ---- requests ---- */

static size_t put_head(char *out, size_t size, size_t resource, struct str body)
{
    char line[128], sign[64] = "", *zero_ended = malloc(body.len + 1u);
    CHECK(zero_ended != NULL);
    str_copy(zero_ended, body.len + 1u, body);
    if (strlen(zero_ended) == body.len) {
        http_world_sign("evt_7", "1700000000", zero_ended, sign);
    }
    free(zero_ended);
    const char *pattern = resources[resource].line, *hole = strstr(pattern, "%s");
    int n = hole == NULL ? snprintf(line, sizeof line, "%s", pattern)
                         : snprintf(line, sizeof line, "%.*s%s%s", (int)(hole - pattern), pattern,
                                    http_world_order(), hole + 2);
    CHECK(n > 0 && (size_t)n < sizeof line);
    n = snprintf(out, size,
                 "%s HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\nIdempotency-Key: "
                 "j1\r\n%s: *\r\n"
                 "webhook-id: evt_7\r\nwebhook-timestamp: 1700000000\r\nwebhook-signature: %s\r\n"
                 "Content-Type: application/json\r\nConnection: close\r\n",
                 line, HTTP_WORLD_KEY_ADMIN,
                 strstr(line, "/new") != NULL        ? "If-None-Match"
                 : strstr(line, "/denylist") != NULL ? "X-No-Condition" /* nobody is on it */
                                                     : "If-Match",
                 sign[0] != '\0' ? sign : "v1,none");
    CHECK(n > 0 && (size_t)n < size);
    return (size_t)n;
}

static size_t put_whole(char *out, size_t size, size_t resource, struct str body)
{
    size_t n = put_head(out, size, resource, body);
    n += (size_t)snprintf(out + n, size - n, "Content-Length: %u\r\n\r\n", body.len);
    memcpy(out + n, body.ptr, body.len);
    return n + body.len;
}

static size_t put_chunked(char *out, size_t size, size_t resource, struct str body, uint32_t chunk)
{
    size_t n = put_head(out, size, resource, body);
    n += (size_t)snprintf(out + n, size - n, "Transfer-Encoding: chunked\r\n\r\n");
    for (uint32_t at = 0; at < body.len; at += chunk) {
        uint32_t part = body.len - at < chunk ? body.len - at : chunk;
        n += (size_t)snprintf(out + n, size - n, "%x\r\n", part);
        memcpy(out + n, body.ptr + at, part);
        n += part;
        n += (size_t)snprintf(out + n, size - n, "\r\n");
    }
    return n + (size_t)snprintf(out + n, size - n, "0\r\n\r\n");
}

static struct http_answer only_answer(const struct text *t)
{
    struct str left = {text_cstring(t), (uint32_t)t->len};
    struct http_answer a, more;
    CHECK(http_answer_next(&left, &a));
    CHECK(!http_answer_next(&left, &more));
    CHECK(a.status != 500);
    return a;
}

static bool is_object(struct str body, bool from_platform)
{
    json_t *root = json_loadb(body.ptr, body.len, JSON_REJECT_DUPLICATES, NULL);
    if (!json_is_object(root) && from_platform) {
        struct json_mended mended = json_mend(body);
        json_decref(root);
        root = json_loadb(mended.ptr, mended.size, 0, NULL);
        free(mended.ptr);
    }
    bool object = json_is_object(root);
    json_decref(root);
    return object;
}

void fuzz_one(const uint8_t *data, size_t size)
{
    static char request[4 * BODY_MAX + 2048];
    struct reader r = reader_init(data, size);
    size_t resource = reader_u8(&r) % ARRAY_COUNT(resources);
    uint32_t chunk = 8u + reader_u8(&r);
    struct str body = fuzz_str(&r, BODY_MAX);
    struct text whole = TEXT_INIT, chunked = TEXT_INIT;
    struct http_world_input in = {.admin = resources[resource].admin, .write_size = SIZE_MAX};
    compare_readers(body);
    if (body.len == 0) {
        return;
    }
    http_world_run(&in, request, put_whole(request, sizeof request, resource, body), &whole);
    uint32_t commands = http_world_commands;
    struct http_answer a = only_answer(&whole);
    http_world_run(&in, request, put_chunked(request, sizeof request, resource, body, chunk),
                   &chunked);
    struct http_answer b = only_answer(&chunked);
    CHECK(a.status == b.status && str_equal(a.body, b.body) && commands == http_world_commands);
    bool signed_raw = strstr(resources[resource].line, "payments") != NULL;
    if (!is_object(body, signed_raw)) {
        CHECK(a.status == 400 || (signed_raw && a.status == 401));
        CHECK(commands == 0);
    }
    CHECK(a.status < 500 || a.status == 503);
    text_close(&whole);
    text_close(&chunked);
}

static void seed(const char *name, unsigned resource, const char *body)
{
    char out[2048];
    int n = snprintf(out + 2, sizeof out - 2, "%s", body);
    out[0] = (char)resource;
    out[1] = 5;
    fuzz_seed(name, out, 2 + (size_t)n);
}

#define EXTRAS                                                                                     \
    "\"extras\":[{\"label\":\"Delivery\",\"amount\":490},{\"label\":\"Voucher\",\"amount\":-100}]"

static void seed_format_5(void)
{
    char event[512];
    seed("order-extras", 0,
         "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]," EXTRAS
         "}");
    snprintf(event, sizeof event,
             "{\"type\":\"payment.succeeded\",\"payment_id\":\"p\",\"order_id\":\"%s\","
             "\"amount\":6387,\"currency\":\"EUR\"," EXTRAS "}",
             http_world_order());
    seed("payment-extras", 12, event);
    snprintf(event, sizeof event,
             "{\"type\":\"payment.pending\",\"payment_id\":\"p\",\"order_id\":\"%s\"}",
             http_world_order());
    seed("payment-pending", 12, event);
    seed("payment-failed", 12,
         "{\"type\":\"payment.failed\",\"payment_id\":\"p\",\"reference\":\"cart/17\"}");
    seed("sale-patch", 13,
         "{\"pending_payment_timeout_ms\":600000,\"buyer_exchange_until\":\"2033-11-14T22:00:"
         "00Z\"}");
    seed("sku-parts", 14,
         "{\"title\":\"Kit\",\"parts\":[{\"sku\":\"A\",\"quantity\":2},{\"sku\":\"B\",\"quantity\":"
         "1}]}");
    seed("exchange", 15,
         "{\"lines\":[{\"sku\":\"A\",\"quantity\":1}],\"waive_difference\":true,\"restock\":true}");
    seed("hand-over", 15, "{\"user_id\":\"u2\"}");
    seed("pay", 16,
         "{\"payment_id\":\"p\",\"amount\":6387,\"currency\":\"EUR\",\"paid_at\":\"2023-11-14T22:"
         "10:00Z\"," EXTRAS "}");
    seed("order-patch", 17, "{\"reference\":\"cart/17\",\"note\":null," EXTRAS "}");
    seed("eligibility-batch", 18,
         "{\"user_ids\":[\"u3\",\"u9\",\"u3\"],\"use_by\":\"2033-11-14T22:00:00Z\"}");
    seed("stock-lookup", 19, "{\"skus\":[\"B\",\"none\",\"A\",\"B\"]}");
    seed("stock-counts", 20,
         "{\"counts\":[{\"key\":\"a\",\"sku\":\"A\",\"counted\":9,\"unshipped\":1,\"sold\":2},"
         "{\"key\":\"b\",\"sku\":\"B\",\"counted\":1000000000000,\"unshipped\":0,\"sold\":1}]}");
    seed("stock-totals", 20,
         "{\"counts\":[{\"key\":\"a\",\"sku\":\"A\",\"counted\":9,\"reason\":\"shelf\"}]}");
}

void fuzz_seeds(void)
{
    char refund[256];
    seed_format_5();
    seed("order", 0,
         "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"lines\":[{\"sku\":\"A\",\"quantity\":2},"
         "{\"sku\":\"B\",\"quantity\":1}]}");
    seed("order-reference", 0,
         "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"reference\":\"cart/17\","
         "\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}");
    seed("order-escape", 0, "{\"lines\":[{\"quantity\":1,\"sku\":\"\\u0041\"}],\"sale_id\":\"s\"}");
    seed("eligibility", 1, "{\"user_id\":\"u3\"}");
    seed("lease", 2, "{\"name\":\"n\",\"owner\":\"o\",\"ttl_ms\":5000}");
    seed("lease-renew", 3, "{\"owner\":\"w1\",\"fencing_token\":1,\"ttl_ms\":5000}");
    seed("sku", 4, "{\"title\":\"Ein Ding \xE2\x82\xAC\"}");
    seed("adjustment", 5, "{\"delta\":-3,\"reason\":\"lost\"}");
    const char *sale =
        "{\"title\":\"t\",\"currency\":\"EUR\",\"opens_at\":\"2023-11-14T22:00:00Z\","
        "\"closes_at\":\"2023-11-15T22:00:00.5+01:00\",\"payment_timeout_ms\":60000,"
        "\"late_payment\":\"refund\",\"eligibility_required\":false,\"orders_per_user_max\":2,"
        "\"units_per_user_max\":4,\"offers\":[{\"sku\":\"A\",\"unit_price\":100,"
        "\"units_per_order_max\":2,\"oversell_allowance\":0}]}";
    seed("sale", 6, sale);
    seed("sale-new", 7, sale);
    seed("denial", 8, "{\"reason\":\"bot\",\"until\":\"2033-11-14T22:00:00Z\"}");
    seed("cancel", 9, "{\"user_id\":\"u1\"}");
    snprintf(refund, sizeof refund, "{\"restock\":true,\"reason\":\"broken\"}");
    seed("refund", 10, refund);
    seed("pause", 11, "{}");
    char event[512];
    snprintf(event, sizeof event,
             "{\"type\":\"payment.succeeded\",\"data\":{\"order_id\":\"%s\",\"amount\":5997,"
             "\"currency\":\"EUR\"}}",
             http_world_order());
    seed("payment", 12, event);
    snprintf(event, sizeof event,
             "{\"type\":\"payment.succeeded\",\"payment_id\":7,\"order_id\":\"%s\","
             "\"amount\":5997,\"currency\":\"eur\",\"paid_at\":\"2023-11-14T22:10:00Z\"}",
             http_world_order());
    seed("payment-flat", 12, event);
    seed("payment-to-mend", 12,
         "{\"type\":\"payment.succeeded\",\"note\":\"\\u0000\\ud83d\",\"trace\":"
         "123456789012345678901234,"
         "\"far\":-1e999,\"type\":\"x\"}");
    seed("duplicate", 0, "{\"sale_id\":\"s\",\"sale_id\":\"s\"}");
    seed("deep", 0, "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[");
    seed("number", 2, "{\"name\":\"n\",\"owner\":\"o\",\"ttl_ms\":5e3}");
}
