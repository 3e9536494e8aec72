/* The line of a sale: people who want units that are not free yet, or not given out yet.
 *
 * Entering and leaving are idempotent by nature, so they need no key: entering again with the same wish
 * changes nothing. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/line_estimate.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

static void put_estimate(struct json_writer *w, const Holdfast__Sale *s, const Holdfast__Entry *e,
                         bool public, int64_t now_ms)
{
    struct line_estimate estimate = line_estimate_at(s, e, now_ms);
    if (!public || !s->figures_hidden) {
        json_put(w, "units_left", uint, estimate.units_left);
    }
    if (estimate.can_be_passed) {
        json_put(w, "can_be_passed", bool, true);
    }
    json_put(w, "outlook", text, str_from(line_outlook_name(estimate.outlook)));
    if (estimate.outlook != OUTLOOK_UNLIKELY) {
        json_key(w, STR_LITERAL("wait_ms"));
        json_object_begin(w);
        json_put(w, "from", uint, estimate.from_ms);
        json_put(w, "to", uint, estimate.to_ms);
        json_object_end(w);
    }
}

void entries_write(struct json_writer *w, const Holdfast__Sale *s, const Holdfast__Entry *e,
                   bool public, int64_t now_ms)
{
    json_object_begin(w);
    json_put_fields(w, &record_entry, e, 0);
    if (e->ranked) {
        json_put(w, "people_ahead", uint, e->ahead_people);
        json_put(w, "units_ahead", uint, e->ahead_units);
        if (s != NULL) {
            put_estimate(w, s, e, public, now_ms);
        }
    }
    json_object_end(w);
}

/* ---- one entry ---- */

static void answer_entry(struct exchange *x, const Holdfast__Response *r, int status)
{
    if (r->buyer->sale == NULL || r->buyer->entry == NULL) {
        problem_send_missing(x, "entry");
        return;
    }
    int64_t now_ms = client_time_ms(x->gateway->client);
    struct json_writer w = json_writer_init(&x->http.body);
    entries_write(&w, r->buyer->sale, r->buyer->entry, sales_is_public(x),
                  now_ms != 0 ? now_ms : r->time_ms);
    response_field(x, "Cache-Control", STR_LITERAL("private, no-store"));
    response_send(x, status);
}

static void got(struct exchange *x, const Holdfast__Response *r)
{
    answer_entry(x, r, 200);
}

static bool is_own(struct exchange *x, struct str user)
{
    if (x->caller.role == ROLE_USER && !str_equal(user, str_from(x->caller.name))) {
        problem_send(x, PROBLEM_FORBIDDEN, "path:user",
                     "Users can only see and remove their own entry.");
        return false;
    }
    return true;
}

void entries_get(struct exchange *x)
{
    if (is_own(x, x->params[1])) {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_BUYER, 0, got);
    }
}

/* ---- entering ---- */

/* The user has entered, and perhaps nobody can say how many are ahead. */
static void answer_entered(struct exchange *x, const Holdfast__Response *r)
{
    struct command c;
    if (upstream_is_there(r)) {
        got(x, r);
        return;
    }
    CHECK(command_decode(&c, x->command.bytes, x->command.size) == 0);
    struct json_writer w = body_begin(x);
    json_put(&w, "sale_id", text, c.line.sale);
    json_put(&w, "user_id", text, c.line.user);
    json_put(&w, "state", text, str_from(entry_state_name(ENTRY_WAITING)));
    json_put(&w, "sku", text, c.line.wish.sku);
    json_put(&w, "quantity", uint, c.line.wish.quantity);
    body_send(x, &w, 200);
}

static void answer_new(struct exchange *x, const Holdfast__Response *r)
{
    if (!upstream_is_there(r)) {
        answer_entered(x, r);
        return;
    }
    if (r->buyer->entry != NULL) {
        response_location(x, "/v1/sales/{sale}/entries/{user}", x->params[0],
                          str_from(r->buyer->entry->user));
    }
    answer_entry(x, r, 201);
}

static void entered(struct exchange *x, const struct command *c, const struct reply *r)
{
    Holdfast__GetBuyer get = HOLDFAST__GET_BUYER__INIT;
    char user[ID_SIZE_MAX + 1];
    CHECK(str_copy(user, sizeof user, c->line.user));
    get.sale = (char *)(uintptr_t)x->params[0].ptr;
    get.user = user;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_BUYER, &get, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  r->flags & REPLY_EXISTED ? answer_entered : answer_new);
}

void entries_enter(struct exchange *x)
{
    struct json_fields f = body_read(x);
    int64_t quantity = 0;
    struct command c = {.kind = COMMAND_LINE_ENTER, .line = {.sale = x->params[0]}};
    json_read_user(&f, "user_id", x->caller.role != ROLE_USER, &c.line.user);
    json_read_id(&f, "sku", true, &c.line.wish.sku);
    json_read_int(&f, "quantity", true, 1, QUANTITY_MAX, &quantity);
    c.line.wish.quantity = (uint32_t)quantity;
    if (body_is_good(x, &f) &&
        body_settle_user(x, &c.line.user, "Users can only create an entry for themselves.")) {
        claims_submit(x, &c, 0, entered);
    }
}

/* ---- leaving ---- */

void entries_leave(struct exchange *x)
{
    struct command c = {.kind = COMMAND_LINE_LEAVE};
    c.line.sale = x->params[0];
    c.line.user = x->params[1];
    if (is_own(x, x->params[1])) {
        upstream_submit(x, &c, upstream_answer_done);
    }
}

/* ---- all who wait ---- */

static void listed(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = reads_page_begin(x);
    for (size_t i = 0; i < r->entries->n_items; i++) {
        entries_write(&w, NULL, r->entries->items[i], false, 0);
    }
    reads_page_end(x, &w, r);
}

static void listed_not_drawn(struct exchange *x, const Holdfast__Response *r)
{
    struct reply refusal;
    if (reply_decode(&refusal, r->entries->refusal.data, r->entries->refusal.len) == 0) {
        problem_send_reply(x, &refusal);
    } else {
        listed(x, r);
    }
}

void entries_list(struct exchange *x)
{
    struct str outcome = exchange_query(x, "outcome");
    Holdfast__List list = HOLDFAST__LIST__INIT;
    if (outcome.ptr == NULL) {
        reads_list(x, 0, listed);
    } else if (!str_equal(outcome, STR_LITERAL("not_drawn"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:outcome", "outcome must be not_drawn.");
    } else if (reads_page(x, &list)) {
        list.sale = (char *)(uintptr_t)x->params[0].ptr;
        list.not_drawn = true;
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_ENTRIES, &list, 0, listed_not_drawn);
    }
}
