/* Defining sales: PUT replaces the whole definition, PATCH changes what it names (RFC 7396), and
 * reopening is a PATCH, too. sale_offer.c changes single offers in the same way.
 *
 * Happy path of PATCH: read the sale at the leader → merge the body into what GET would give → read
 * the result as PUT would → put it with the version that was read. When the version was stale by
 * then, somebody was faster, or an attempt of our own had succeeded without an answer: all begins
 * again. So a PATCH needs no key: repeating it is harmless.
 *
 * Failure modes: If-Match names another version, and there is something to change → 412. What the
 * merge makes is no sale → 400 with the field. The sale has fields of a later release → 501. */
#include "gateway/api/handlers/sale_edit.h"

#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/json/sale_document.h"
#include "proto/record/currency.h"
#include "proto/record/sale_definition.h"

/* Reads the sale that the path names. */
static void read_sale(struct exchange *x, unsigned how, exchange_response_cb done)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, UPSTREAM_NEWEST | how, done);
}

static void answer(struct exchange *x, const struct command_sale *s, uint64_t version)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "id", text, s->id);
    json_put(&w, "title", text, s->title);
    json_put(&w, "version", uint, version);
    response_fieldf(x, "ETag", "\"%llu\"", (unsigned long long)version);
    body_send(x, &w, version == 1 && s->expected_version == 0 ? 201 : 200);
}

static bool is_final(const Holdfast__Response *r)
{
    return r != NULL && r->status == HOLDFAST__STATUS__STATUS_OK && r->sales != NULL &&
           r->sales->n_items > 0 && r->sales->items[0]->cannot_reopen;
}

static void refuse_closed_sale(struct exchange *x, const Holdfast__Response *r)
{
    problem_send(x, PROBLEM_SALE_CLOSED, NULL, is_final(r) ? PROBLEM_SALE_IS_FINAL : NULL);
}

static void refuse_closing_time(struct exchange *x, const Holdfast__Response *r)
{
    problem_send(x, PROBLEM_SALE_CLOSED, "/closes_at",
                 is_final(r) ? PROBLEM_SALE_IS_FINAL
                             : "This time is in the past, so the sale would close immediately.");
}

/* False after answering, or after beginning the read that explains SALE_CLOSED. A refusal that is about one field of the body says so; but not under a key, for what a replay
 * gives must not depend on what is read here. */
static bool succeeded(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (x->key.len == 0 && r != NULL && r->result == RESULT_SALE_CLOSED) {
        bool has_field =
            (x->edit == NULL || !x->edit->offer) && c->sale_put.closes_ms <= r->time_ms;
        read_sale(x, UPSTREAM_ALL, has_field ? refuse_closing_time : refuse_closed_sale);
        return false;
    }
    if (!upstream_succeeded(x, c, r)) {
        return false;
    }
    claims_forget(x->gateway, c->sale_put.id, r->version);
    return true;
}

static void was_put(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (succeeded(x, c, r)) {
        answer(x, &c->sale_put, r->version);
    }
}

/* ---- PUT ---- */

/* currency: that of the sale as it is, or NULL. */
static void put(struct exchange *x, const char *currency)
{
    struct json_fault fault = {.set = false};
    struct json_fields f = {.object = x->document, .fault = &fault};
    struct command c = {.kind = COMMAND_SALE_PUT};
    c.sale_put.id = x->params[0];
    c.sale_put.title = STR_LITERAL("");
    c.sale_put.expected_version = x->expected_version;
    sale_document_read(&f, &c.sale_put, currency);
    if (fault.set) {
        problem_send_fault(x, &fault);
    } else {
        upstream_submit_how(x, &c, UPSTREAM_ALL, was_put);
    }
}

static void put_over(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_absent(r)) {
        put(x, NULL);
    } else if (upstream_found(x, r)) {
        put(x, r->sales->items[0]->currency);
    }
}

/* Three letters that are no currency: all right only where the sale has them already. */
static bool has_unlisted_currency(const json_t *document)
{
    const json_t *value = json_object_get(document, "currency");
    char code[CURRENCY_SIZE + 1];
    return json_is_string(value) && currency_normalize(str_from(json_string_value(value)), code) &&
           !currency_is_known(code);
}

void sales_put(struct exchange *x)
{
    (void)body_read(x);
    if (body_is_refused(x)) {
        return;
    }
    if (has_unlisted_currency(x->document)) {
        read_sale(x, UPSTREAM_ALL, put_over);
    } else {
        put(x, NULL);
    }
}

/* ---- PATCH ---- */

/* What GET would give. The caller's to free. */
static json_t *document_of(const Holdfast__Sale *s)
{
    struct out text;
    char memory[2048];
    out_init(&text, memory, sizeof memory);
    struct json_writer w = json_writer_init(&text);
    sale_document_write(&w, s, false, 0);
    json_t *document = json_loadb(text.data, text.size, 0, NULL);
    out_close(&text);
    CHECK(document != NULL);
    return document;
}

static void edit_read(struct exchange *x, const Holdfast__Response *r);

static void was_edited(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && r->result == RESULT_STALE_VERSION) {
        read_sale(x, 0, edit_read);
    } else if (succeeded(x, c, r)) {
        if (c->sale_put.reopen) {
            sales_answer_phase(x, c->sale_put.id, r);
        } else {
            x->edit->done(x, &c->sale_put, r->version);
        }
    }
}

/* "/offers/3/unit_price" is "/unit_price" to who sent one offer. */
static void send_fault(struct exchange *x, struct json_fault *fault)
{
    char *field = fault->field;
    if (x->edit->offer && strncmp(field, "/offers/", 8) == 0) {
        const char *rest = strchr(field + 8, '/');
        memmove(field, rest != NULL ? rest : "", rest != NULL ? strlen(rest) + 1 : 1);
    }
    problem_send_fault(x, fault);
}

static void put_edited(struct exchange *x, const Holdfast__Sale *s, json_t *document)
{
    struct json_fault fault = {.set = false};
    struct json_fields f = {.object = document, .fault = &fault};
    struct command c = {.kind = COMMAND_SALE_PUT};
    struct command_sale present;
    uint64_t expected = x->expected_version;
    sale_definition_read(s, &present);
    c.sale_put.id = x->params[0];
    c.sale_put.title = STR_LITERAL("");
    c.sale_put.expected_version = s->version;
    c.sale_put.reopen = x->route->handle == sales_reopen;
    sale_document_read(&f, &c.sale_put, s->currency);
    if ((c.sale_put.catalogue != 0) !=
        (s->catalogue != 0)) { /* Other faults would follow from it. */
        struct reply fixed = {.result = RESULT_INVALID, .detail = INVALID_KIND_IS_FIXED};
        problem_send_reply(x, &fixed);
    } else if (fault.set) {
        send_fault(x, &fault);
    } else if (sale_definition_equal(&c.sale_put, &present)) {
        x->edit->done(x, &c.sale_put, s->version);
    } else if (expected != COMMAND_VERSION_ANY && expected != s->version) {
        struct reply stale = {.result = RESULT_STALE_VERSION, .version = s->version};
        problem_send_reply(x, &stale);
    } else {
        upstream_submit_how(x, &c, UPSTREAM_ALL | UPSTREAM_REPEATABLE, was_edited);
    }
}

static void edit_read(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sale *s = r->sales->items[0];
    if (sale_document_is_incomplete(s)) {
        problem_send(x, PROBLEM_UNSUPPORTED, NULL,
                     "Nothing was changed. The sale has fields of a later release, which this "
                     "gateway would reset. Upgrade the gateway.");
        return;
    }
    json_t *document = document_of(s);
    if (x->edit->change(x, document)) {
        put_edited(x, s, document);
    }
    json_decref(document);
}

void sale_edit_begin(struct exchange *x, const struct sale_edit *edit)
{
    x->edit = edit;
    read_sale(x, 0, edit_read);
}

/* As RFC 7396 says: a sale holds no objects in objects, so each member replaces one. A null stays,
 * and is read as the default. */
static bool merge(struct exchange *x, json_t *sale)
{
    CHECK(json_object_update(sale, x->document) == 0);
    return true;
}

static const struct sale_edit merge_edit = {.change = merge, .done = answer};

void sales_patch(struct exchange *x)
{
    (void)body_read(x);
    if (!body_is_refused(x)) {
        sale_edit_begin(x, &merge_edit);
    }
}

/* A patch of nothing but closes_at, that also opens what was closed by hand. */
void sales_reopen(struct exchange *x)
{
    struct json_fields f = body_read(x);
    int64_t closes_ms;
    json_read_time(&f, "closes_at", false, &closes_ms);
    if (!body_is_good(x, &f)) {
        return;
    }
    if (json_is_null(json_object_get(x->document, "closes_at"))) {
        json_object_del(x->document, "closes_at"); /* as it is */
    }
    sale_edit_begin(x, &merge_edit);
}
