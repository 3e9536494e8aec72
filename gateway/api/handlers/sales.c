/* Sales: what is offered, when, to whom, under which limits. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/json/sale_document.h"

bool sales_is_public(const struct exchange *x)
{
    return x->caller.role == ROLE_ANYONE || x->caller.role == ROLE_USER;
}

static void got(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sale *s = r->sales->items[0];
    bool public = sales_is_public(x);
    if (public && sale_needs_key(s)) {
        problem_send_missing(x, "sale");
        return;
    }
    struct json_writer w = json_writer_init(&x->http.body);
    sale_document_write(&w, s, public, client_time_ms(x->gateway->client));
    x->varies_by_encoding = public; /* hot_sales compresses the same sale */
    reads_put_time(x, r->time_ms);
    /* Anyone may read it and everybody does in the last minute: a cache in front may answer for us,
     * but not with what only operators may see, nor in place of the leader. */
    bool secret = !public && (sale_needs_key(s) || s->figures_hidden || s->changed_ms != 0);
    bool strong = str_equal(exchange_query(x, "consistency"), STR_LITERAL("strong"));
    response_field(x, "Cache-Control",
                   secret || strong ? STR_LITERAL("no-store") : STR_LITERAL(SALE_CACHE_CONTROL));
    response_send_versioned(x, s->version);
}

static void read_sale(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, 0, got);
}

static void copy_renewed(struct exchange *x)
{
    if (!hot_sales_answer_now(x)) {
        read_sale(x);
    }
}

void sales_get(struct exchange *x)
{
    if (!sales_is_public(x) || !hot_sales_answer(x, copy_renewed)) {
        read_sale(x);
    }
}

/* ---- pause, resume, close ---- */

void sales_answer_phase(struct exchange *x, struct str sale, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "id", text, sale);
    json_put(&w, "version", uint, r->version);
    json_put(&w, "phase", text, str_from(sale_phase_name((enum sale_phase)r->sale_phase)));
    response_fieldf(x, "ETag", "\"%llu\"", (unsigned long long)r->version);
    body_send(x, &w, 200);
}

static void controlled(struct exchange *x, const struct command *c, const struct reply *r)
{
    sales_answer_phase(x, c->sale_control.sale, r);
}

static void cleared(struct exchange *x, const struct command *c, const struct reply *r);

static void control(struct exchange *x, enum command_kind kind)
{
    struct command c = {.kind = kind};
    c.sale_control.sale = x->params[0];
    c.sale_control.expected_version = x->expected_version;
    if (body_is_empty(x)) {
        upstream_submit(x, &c, controlled);
    }
}

void sales_pause(struct exchange *x)
{
    control(x, COMMAND_SALE_PAUSE);
}

void sales_resume(struct exchange *x)
{
    control(x, COMMAND_SALE_RESUME);
}

/* A rehearsal is cleared in steps, until nothing is left of it. */
static void clear_on(struct exchange *x)
{
    struct command c = {.kind = COMMAND_SALE_CLEAR};
    c.sale_control.sale = x->params[0];
    c.sale_control.by = STR_LITERAL("");
    upstream_submit(x, &c, cleared);
}

static void cleared(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r->detail != 0) {
        clear_on(x);
    } else {
        controlled(x, c, r);
    }
}

void sales_clear(struct exchange *x)
{
    if (body_is_empty(x)) {
        clear_on(x);
    }
}

void sales_close(struct exchange *x)
{
    control(x, COMMAND_SALE_CLOSE);
}
