/* See catalogue_check.h.
 *
 * The sales to check are a JSON object that maps each ID to the field and detail of its refusal. As x->document, it is freed
 * even if the caller disconnects during a read. */
#include "gateway/api/sales/catalogue_check.h"

#include <stdio.h>
#include <xxhash.h>

#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "net/client/client_shared.h"

static struct json_fault fault_of(const struct command_line *lines, uint32_t count,
                                  const char *path)
{
    struct json_fault fault = {.set = false};
    if (count > OFFERED_LINES_MAX) {
        json_fault_set(&fault, path, "lines",
                       "This array must have 1 to 16 elements. Only an API key can send up to 100, "
                       "and only in a catalogue sale.");
    }
    for (uint32_t i = 0; !fault.set && i < count; i++) {
        if (lines[i].has_price) {
            char line[64];
            snprintf(line, sizeof line, "%s/lines/%u", path, i);
            json_fault_set(&fault, line, "unit_price",
                           "Only an API key can state a price, and only in a catalogue sale.");
        }
    }
    return fault;
}

static bool refuse_lines(struct exchange *x, const struct command_line *lines, uint32_t count)
{
    struct json_fault fault = fault_of(lines, count, "");
    if (fault.set) {
        problem_send_fault(x, &fault);
    }
    return fault.set;
}

bool catalogue_check_refuse(struct exchange *x, const struct command *c)
{
    const struct command_line *lines = NULL;
    uint32_t count = command_lines(c, &lines);
    return refuse_lines(x, lines, count);
}

/* In a restored cluster, the ID can belong to another kind of sale. */
static uint64_t hash_of(const struct gateway *g, struct str sale)
{
    return XXH3_64bits_withSeed(sale.ptr, sale.len, client_cluster_tag(g->client));
}

void catalogue_check_add(const struct exchange *x, json_t **unchecked,
                         const struct command_order *o, const char *path)
{
    const struct gateway *g = x->gateway;
    uint64_t hash = hash_of(g, o->sale);
    if (x->catalogues_checked || g->catalogues[hash % ARRAY_COUNT(g->catalogues)] == hash ||
        json_object_getn(*unchecked, o->sale.ptr, o->sale.len) != NULL) {
        return;
    }
    if (*unchecked == NULL) {
        *unchecked = json_object();
    }
    struct json_fault fault = fault_of(o->lines, o->lines_count, path);
    CHECK(json_object_setn_new(*unchecked, o->sale.ptr, o->sale.len,
                               json_pack("[ss]", fault.field, fault.detail)) == 0);
}

static void check_next(struct exchange *x);

/* A sale that the node does not have is left to the engine, which knows whether it exists by now. */
static void check_next_cb(struct exchange *x, const Holdfast__Response *r)
{
    struct gateway *g = x->gateway;
    bool exists = upstream_is_there(r);
    if (!exists && !upstream_is_absent(r)) {
        bool was_sent = x->read.outcome == CLIENT_OK || x->read.outcome == CLIENT_UNKNOWN;
        upstream_answer_outcome(x, was_sent ? CLIENT_NO_LEADER : x->read.outcome, 0);
        return;
    }
    const char *sale = json_object_iter_key(json_object_iter(x->document));
    if (exists && !r->sales->items[0]->catalogue) {
        const json_t *refusal = json_object_get(x->document, sale);
        problem_send(x, PROBLEM_INVALID_REQUEST, json_string_value(json_array_get(refusal, 0)),
                     json_string_value(json_array_get(refusal, 1)));
        return;
    }
    if (exists) {
        uint64_t hash = hash_of(g, str_from(sale));
        g->catalogues[hash % ARRAY_COUNT(g->catalogues)] = hash;
    }
    json_object_del(x->document, sale);
    check_next(x);
}

static void check_next(struct exchange *x)
{
    if (json_object_size(x->document) > 0) {
        Holdfast__GetSale get = HOLDFAST__GET_SALE__INIT;
        get.id = (char *)(uintptr_t)json_object_iter_key(json_object_iter(x->document));
        upstream_read(x, HOLDFAST__REQUEST__BODY_GET_SALE, &get, UPSTREAM_ALL, check_next_cb);
        return;
    }
    json_decref(x->document);
    x->document = NULL;
    x->catalogues_checked = true;
    x->route->handle(x);
}

void catalogue_check_begin(struct exchange *x, json_t *unchecked)
{
    json_decref(x->document);
    x->document = unchecked;
    if (x->respond_async) { /* Its own wait can be 0. */
        x->deadline_ms = uv_now(x->gateway->http.loop) + x->gateway->wait_ms;
    }
    check_next(x);
}

bool catalogue_check_order(struct exchange *x, const struct command_order *o)
{
    if (x->caller.role == ROLE_USER) {
        return !refuse_lines(x, o->lines, o->lines_count);
    }
    json_t *unchecked = NULL;
    catalogue_check_add(x, &unchecked, o, "");
    if (unchecked == NULL) {
        return true;
    }
    catalogue_check_begin(x, unchecked);
    return false;
}
