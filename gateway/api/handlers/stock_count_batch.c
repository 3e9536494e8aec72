/* POST /v1/stock/counts: many stock counts in one request, each with its own key and result.
 *
 * An invalid body gets 400 and changes nothing. Otherwise each count becomes the command that the single route would submit.
 * On a restored cluster, some counts first need their SKU's withheld units. If those cannot be read, the count gets 503 in
 * its result, and does not affect the others. */
#include "gateway/api/handlers/handlers.h"

#include <stdlib.h>

#include "gateway/api/request/body.h"
#include "gateway/api/request/json_order.h"
#include "gateway/api/upstream/command_batch.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/record/new_id.h"

#define COUNTS_BATCH_MAX 1000
#define READS_MAX        32 /* at a time; the others wait */

struct count_item {
    struct count_batch *batch;
    struct str key;
    struct stock_count count;
    uint64_t if_version; /* as in struct command */
    bool lacks_withheld;
    struct client_call call;
};

struct count_batch {
    struct exchange *exchange;
    size_t count;
    size_t next;    /* the first item whose withheld units were not requested yet */
    size_t reading; /* calls in flight */
    uint64_t read_deadline_ms;
    enum withheld_source source;
    struct count_item items[];
};

/* ---- submitting ---- */

static void write_identity(struct json_writer *w, const struct command *c)
{
    json_put(w, "key", text, c->key);
    json_put(w, "sku", text, c->stock_count.sku);
}

static void write_change(struct json_writer *w, const struct command *c, const struct reply *r)
{
    json_put(w, "status", uint, 201);
    json_put(w, "change", int, r->amount);
    if (c->stock_count.is_on_hand) {
        json_put(w, "missing", int, r->missing_units);
    }
}

static void add_command(struct command_batch *commands, const struct count_item *item)
{
    char detail[STOCK_COUNT_DETAIL_SIZE];
    struct command c;
    enum problem problem = stock_count_prepare(&item->count, &c, detail);
    c.scope = item->batch->exchange->scope;
    c.key = item->key;
    c.if_version = item->if_version;
    if (problem == PROBLEM_NONE && !item->lacks_withheld) {
        command_batch_add(commands, &c);
        return;
    }
    c.stock_count.counted = 0; /* It may be out of range. */
    if (item->lacks_withheld && item->batch->source == WITHHELD_IN_SKU) {
        command_batch_add_refused(
            commands, &c, PROBLEM_NO_LEADER,
            "The SKU could not be read in time. Try again with the same key.");
    } else if (item->lacks_withheld) {
        command_batch_add_refused(commands, &c, PROBLEM_ARCHIVE_AWAY, STOCK_COUNT_WITHHELD_UNKNOWN);
    } else {
        command_batch_add_refused(commands, &c, problem, detail);
    }
}

/* Frees the batch. */
static void submit(struct count_batch *b)
{
    static const struct command_batch_format format = {write_identity, write_change, NULL};
    struct command_batch *commands = command_batch_create(b->exchange, b->count, &format);
    for (size_t i = 0; i < b->count; i++) {
        add_command(commands, &b->items[i]);
    }
    free(b);
    command_batch_submit(commands);
}

/* ---- the withheld units of a restored cluster ---- */

static void read_withheld_cb(struct client_call *call, enum client_outcome outcome,
                             const Holdfast__Response *r);

static void read_withheld(struct count_item *item)
{
    struct count_batch *b = item->batch;
    struct gateway *g = b->exchange->gateway;
    Holdfast__GetSku sku = HOLDFAST__GET_SKU__INIT;
    sku.id = (char *)(uintptr_t)item->count.sku.ptr;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_GET_SKU, &sku);
    request.consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG;
    if (uv_now(g->http.loop) < b->read_deadline_ms &&
        client_call(g->client, &item->call, &request, CLIENT_TARGET_LEADER, b->read_deadline_ms,
                    read_withheld_cb) == CLIENT_OK) {
        b->reading++;
    }
}

static void read_or_submit(struct count_batch *b)
{
    while (b->next < b->count && b->reading < READS_MAX) {
        struct count_item *item = &b->items[b->next++];
        item->lacks_withheld = stock_count_needs_withheld(&item->count);
        if (item->lacks_withheld && b->source == WITHHELD_IN_SKU) {
            read_withheld(item);
        }
    }
    if (b->reading > 0) {
        exchange_hold(b->exchange, HELD_BY_CALL);
    } else {
        submit(b);
    }
}

static void read_withheld_cb(struct client_call *call, enum client_outcome outcome,
                             const Holdfast__Response *r)
{
    struct count_item *item = container_of(call, struct count_item, call);
    struct count_batch *b = item->batch;
    struct exchange *x = b->exchange;
    exchange_enter(x, HELD_BY_CALL);
    b->reading--;
    if (outcome == CLIENT_OK) {
        bool is_found = upstream_is_there(r) && r->body_case == HOLDFAST__RESPONSE__BODY_SKUS;
        if (is_found) {
            item->count.withheld = withheld_of_sku(r->skus->items[0]);
        }
        item->lacks_withheld = !is_found && !upstream_is_absent(r);
    }
    read_or_submit(b);
    exchange_leave(x);
}

static void check_restored(struct exchange *x, const Holdfast__Response *r)
{
    struct count_batch *b = x->count_batch;
    if (!upstream_found(x, r)) {
        free(b);
        return;
    }
    b->source = withheld_source_of(r->node_status);
    if (b->source != WITHHELD_NONE) {
        /* The other half of the time is left for the commands. */
        b->read_deadline_ms = (uv_now(x->gateway->http.loop) + x->deadline_ms) / 2;
        read_or_submit(b);
    } else {
        submit(b);
    }
}

/* ---- the request ---- */

/* The two figures of which a single count's ETag consists. */
static uint64_t read_precondition(struct json_fields *f)
{
    int64_t received = 0, version = 0;
    bool has_received = json_read_int(f, "received", false, -STOCK_MAX, STOCK_MAX, &received);
    json_read_int(f, "version", has_received, 1, INT64_MAX, &version);
    return has_received ? command_if_stock((uint64_t)version, received) : (uint64_t)version;
}

/* skus has a member for the SKU of each earlier item. */
static void read_item(struct json_fields *f, json_t *skus, struct count_item *item)
{
    struct str sku = STR_LITERAL("");
    json_read_batch_key(f, &item->key);
    json_read_id(f, "sku", true, &sku);
    item->count = stock_count_read(f, sku);
    item->if_version = read_precondition(f);
    json_read_end(f);
    if (f->fault->set) {
        return;
    }
    if (!new_id_is_good(item->key)) {
        json_fault_set(f->fault, f->path, "key", "Choose another key: " NEW_ID_RULE ".");
    } else if (item->count.unshipped >= 0 && item->count.sold < 0) {
        json_fault_set(f->fault, f->path, "sold",
                       "A count with `unshipped` needs the SKU's `sold` at the time of counting.");
    } else if (json_object_get(skus, sku.ptr) != NULL) {
        json_fault_set(f->fault, f->path, "sku",
                       "This SKU is counted twice. Send one count with all its units.");
    } else {
        CHECK(json_object_set_new(skus, sku.ptr, json_null()) == 0);
    }
}

void stock_counts_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    json_t *counts = json_read_objects(&f, "counts", 1, COUNTS_BATCH_MAX);
    if (!body_is_good(x, &f)) {
        return;
    }
    size_t count = json_array_size(counts);
    struct count_batch *b = check_calloc(1, sizeof *b + count * sizeof b->items[0]);
    b->exchange = x;
    b->count = count;
    bool needs_withheld = false;
    json_t *skus = json_object();
    for (size_t i = 0; i < count && !x->fault.set; i++) {
        struct json_fields element = json_read_element(&f, "counts", counts, i);
        b->items[i].batch = b;
        read_item(&element, skus, &b->items[i]);
        needs_withheld = needs_withheld || stock_count_needs_withheld(&b->items[i].count);
    }
    json_decref(skus);
    if (body_is_refused(x)) {
        free(b);
    } else if (needs_withheld) {
        Holdfast__NodeStatus status = HOLDFAST__NODE_STATUS__INIT;
        x->count_batch = b;
        upstream_read(x, HOLDFAST__REQUEST__BODY_NODE_STATUS, &status,
                      UPSTREAM_NEWEST | UPSTREAM_ALL, check_restored);
    } else {
        submit(b);
    }
}
