/* Write-offs, with the orders that they hit. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

/* The units have changed: the newest entry of the ledger says how. */
static void answer_changed(struct exchange *x)
{
    response_location(x, "/v1/skus/{sku}/changes", x->params[0], (struct str){"", 0});
    response_send(x, 201);
}

/* The answer goes on behind what written_off has written. Without a list the units are written off all the same: it can
 * be asked for later. */
static void written_off_hits(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = {&x->http.body, true};
    bool there = upstream_is_there(r);
    if (there) {
        json_key(&w, STR_LITERAL("orders"));
        json_array_begin(&w);
        for (size_t i = 0; i < r->missing->n_items; i++) {
            json_record(&w, &record_missing_order, r->missing->items[i], 0);
        }
        json_array_end(&w);
    }
    json_put(&w, "more_orders", bool, !there || r->next_cursor[0] != '\0');
    json_object_end(&w);
    answer_changed(x);
}

static void written_off(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "sku", text, c->stock_write_off.sku);
    json_put(&w, "units", int, c->stock_write_off.units);
    json_put(&w, "reason", text, c->stock_write_off.reason);
    json_put(&w, "missing", int, r->amount);
    if (r->amount == 0) {
        json_object_end(&w);
        answer_changed(x);
        return;
    }
    Holdfast__ListMissing list = HOLDFAST__LIST_MISSING__INIT;
    list.sku = (char *)(uintptr_t)x->params[0].ptr;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_MISSING, &list, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  written_off_hits);
}

void stock_write_off_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_STOCK_WRITE_OFF};
    c.stock_write_off.sku = x->params[0];
    json_read_int(&f, "units", true, 1, STOCK_MAX, &c.stock_write_off.units);
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &c.stock_write_off.reason);
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, written_off);
    }
}
