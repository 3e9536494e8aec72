/* The draw of a sale, for everybody who wants to check it: what was published when, the list of entries, and
 * the public value that ranks them.
 *
 * The list is text, 16 hex digits and a line feed for each entry, because its SHA-256 is the seal: all pages
 * one behind the other are the very bytes that were sealed. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include <inttypes.h>

#include "gateway/api/response.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

static void put_text(struct json_writer *w, struct str key, const char *value)
{
    if (value[0] != '\0') {
        json_key(w, key);
        json_text(w, str_from(value));
    }
}

/* The sale, if it draws and the caller may see it. NULL after answering. */
static const Holdfast__Sale *find_draw(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sale *s = r->sales->items[0];
    if (sale_needs_key(s) && sales_is_public(x)) {
        problem_send_missing(x, "sale");
        return NULL;
    }
    if (s->allocation != ALLOCATION_DRAW) {
        problem_send_missing(x, "draw");
        return NULL;
    }
    return s;
}

static void answer_draw(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sale *s = find_draw(x, r);
    if (s == NULL) {
        return;
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "sale_id", text, str_from(s->id));
    json_put(&w, "state", text, str_from(draw_stage_name((enum draw_stage)s->draw_stage)));
    json_put(&w, "draws_at", time, s->draws_ms);
    put_text(&w, STR_LITERAL("source"), s->draw_source);
    if (s->draw_seal[0] != '\0') {
        json_put(&w, "entries", uint, s->draw_entries);
    }
    put_text(&w, STR_LITERAL("seal"), s->draw_seal);
    put_text(&w, STR_LITERAL("value"), s->draw_value);
    response_field(x, "Cache-Control", STR_LITERAL("no-cache"));
    body_send(x, &w, 200);
}

void draws_get(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, 0, answer_draw);
}

/* ---- the sealed list ---- */

static void answer_ids(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_absent(r)) {
        problem_send(x, PROBLEM_DRAW_LIST_GONE, NULL,
                     "The entries of this draw have left memory, and their list was not stored.");
        return;
    }
    if (!upstream_found(x, r)) {
        return;
    }
    for (size_t i = 0; i < r->draw_ids->n_ids; i++) {
        out_format(&x->http.body, "%016" PRIx64 "\n", r->draw_ids->ids[i]);
    }
    if (r->next_cursor[0] != '\0') {
        reads_put_next(x, r->next_cursor);
    }
    x->content_type = "text/plain; charset=utf-8";
    response_field(x, "Cache-Control", STR_LITERAL("no-cache"));
    response_send(x, 200);
}

static void read_ids(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sale *s = find_draw(x, r);
    if (s == NULL) {
        return;
    }
    if (s->draw_seal[0] == '\0') {
        struct json_writer w = problem_begin(
            x, PROBLEM_NOT_DRAWN,
            "The list of entries is published when it is sealed, shortly after `draws_at`.");
        json_put(&w, "draws_at", time, s->draws_ms);
        problem_end(x, &w, PROBLEM_NOT_DRAWN);
        return;
    }
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.sale = (char *)(uintptr_t)x->params[0].ptr;
    if (reads_page(x, &list)) {
        list.limit = 0; /* as many as the node gives at once */
        /* Another node may list the entries from before the seal. */
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_DRAW, &list, UPSTREAM_AFTER | UPSTREAM_ALL,
                      answer_ids);
    }
}

void draws_entries(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, 0, read_ids);
}

/* ---- the value ---- */

static void drawn(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    (void)r;
    json_put(&w, "sale_id", text, c->sale_draw.sale);
    json_put(&w, "value", text, c->sale_draw.value);
    body_send(x, &w, 200);
}

void draws_make(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_SALE_DRAW};
    json_read_text(&f, "value", true, DRAW_TEXT_SIZE_MAX, &c.sale_draw.value);
    json_read_end(&f);
    if (!str_is_name(c.sale_draw.value, DRAW_TEXT_SIZE_MAX)) {
        json_fault_set(f.fault, "", "value",
                       "The value must be 1 to 128 bytes of visible UTF-8 text without leading or "
                       "trailing spaces.");
    }
    c.sale_draw.sale = x->params[0];
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, drawn);
    }
}
