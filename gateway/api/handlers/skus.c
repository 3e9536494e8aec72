/* SKUs: what is counted, and how many of it there are. */
#include "gateway/api/handlers/handlers.h"

#include <string.h>

#include "gateway/api/request/body.h"
#include "gateway/api/request/json_lists.h"
#include "gateway/api/request/json_lookup.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/record/records.h"

static void got(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sku *s = r->skus->items[0];
    struct json_writer w = json_writer_init(&x->http.body);
    json_record(&w, &record_sku, s, 0);
    response_field(x, "Cache-Control", STR_LITERAL("no-cache"));
    response_send_sku(x, s);
}

void skus_get(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SKU, 0, got);
}

/* Returns false after responding with a problem. */
static bool read_lookup(struct exchange *x, struct lookup *out)
{
    if (json_lookup_read_plain(x->http.request.body, out)) {
        return true;
    }
    struct json_fields f = body_read(x);
    json_lookup_read(&f, out);
    return body_is_good(x, &f);
}

/* The node returns the SKUs that exist, in the order of the request. Reading the body again is cheaper than keeping its IDs. */
static void looked_up(struct exchange *x, const Holdfast__Response *r)
{
    static const struct reply unknown = {.result = RESULT_NOT_FOUND, .detail = SUBJECT_SKU};
    struct lookup lookup;
    if (!read_lookup(x, &lookup)) {
        return;
    }
    size_t found = 0;
    struct json_writer w = body_begin(x);
    json_key(&w, STR_LITERAL("items"));
    json_array_begin(&w);
    for (size_t i = 0; i < lookup.count; i++) {
        struct str id = lookup.ids[i];
        if (found < r->skus->n_items && str_equal(str_from(r->skus->items[found]->id), id)) {
            json_record(&w, &record_sku, r->skus->items[found++], 0);
        } else {
            json_object_begin(&w);
            json_put(&w, "id", text, id);
            json_key(&w, STR_LITERAL("problem"));
            problem_write_reply(x, &w, &unknown);
            json_object_end(&w);
        }
    }
    json_array_end(&w);
    body_send(x, &w, 200);
}

void skus_look_up(struct exchange *x)
{
    struct lookup lookup;
    if (!read_lookup(x, &lookup)) {
        return;
    }
    char texts[LOOKUP_SKUS_MAX][ID_SIZE_MAX + 1];
    char *ids[LOOKUP_SKUS_MAX];
    for (size_t i = 0; i < lookup.count; i++) {
        str_copy(texts[i], sizeof texts[i], lookup.ids[i]);
        ids[i] = texts[i];
    }
    Holdfast__GetSkus get = HOLDFAST__GET_SKUS__INIT;
    get.ids = ids;
    get.n_ids = lookup.count;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_SKUS, &get, 0, looked_up);
}

static void was_put(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "id", text, c->sku_put.sku);
    json_put(&w, "title", text, c->sku_put.title);
    json_put(&w, "version", uint, r->version);
    response_fieldf(x, "ETag", "\"%llu\"", (unsigned long long)r->version);
    body_send(x, &w, r->version == 1 && c->sku_put.expected_version == 0 ? 201 : 200);
}

void skus_put(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_SKU_PUT};
    c.sku_put.sku = x->params[0];
    c.sku_put.title = STR_LITERAL("");
    c.sku_put.expected_version = x->expected_version;
    int64_t low_units = -1;
    json_read_text(&f, "title", false, TITLE_SIZE_MAX, &c.sku_put.title);
    json_read_int(&f, "low_units", false, 0, STOCK_MAX, &low_units);
    c.sku_put.sets_low_units = low_units >= 0;
    c.sku_put.low_units = low_units >= 0 ? low_units : 0;
    c.sku_put.sets_floor =
        json_read_int(&f, "floor", false, -FLOOR_MAX, FLOOR_MAX, &c.sku_put.floor);
    json_read_parts(&f, &c.sku_put.parts);
    json_read_own_id(&f, "id", x->params[0]);
    json_read_over(&f, "version");
    json_read_over(&f, "available");
    json_read_over(&f, "reserved");
    json_read_over(&f, "sold");
    json_read_over(&f, "received");
    json_read_over(&f, "missing");
    json_read_over(&f, "withheld");
    json_read_over(&f, "oversell_allowance");
    json_read_over(&f, "shipped");
    json_read_over(&f, "on_hand");
    json_read_over(&f, "to_restock");
    json_read_over(&f, "stock_version");
    json_read_over(&f, "moved_at");
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, was_put);
    }
}

static void adjusted(struct exchange *x, const struct command *c, const struct reply *r)
{
    (void)r;
    struct json_writer w = body_begin(x);
    json_put(&w, "sku", text, c->stock_adjust.sku);
    json_put(&w, "delta", int, c->stock_adjust.delta);
    json_put(&w, "reason", text, c->stock_adjust.reason);
    response_location(x, "/v1/skus/{sku}/changes", c->stock_adjust.sku, (struct str){"", 0});
    body_send(x, &w, 201);
}

void skus_adjust(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_STOCK_ADJUST};
    c.stock_adjust.sku = x->params[0];
    json_read_int(&f, "delta", true, -STOCK_MAX, STOCK_MAX, &c.stock_adjust.delta);
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &c.stock_adjust.reason);
    json_read_end(&f);
    if (c.stock_adjust.delta == 0) {
        json_fault_set(f.fault, "", "delta", "An adjustment must not be zero.");
    }
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, adjusted);
    }
}
