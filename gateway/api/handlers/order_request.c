/* Order requests: what became of an order that was answered with 202, and waiting for it.
 *
 * This gateway knows it if the order went through it, and then its end wakes those who wait. Of
 * everything else the engine is asked, again after further commands. It is also asked when an order
 * was refused here in a way that the engine does not remember: the same request may have been sent again
 * since, also to another gateway.
 *
 * "There is no such order" is only said by the leader: whoever reads it may order again with another key. */
#include "gateway/api/handlers/handlers.h"

#include "base/clock.h"
#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/order_requests.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/record/records.h"
#include "proto/record/words.h"

#define TRUSTED_MS                                                                                 \
    2000 /* an answer that the engine keeps, too: clearing a rehearsal frees keys there */

static struct json_writer begin(struct exchange *x, const char *state)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "key", text, x->params[0]);
    json_put(&w, "state", text, str_from(state));
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    return w;
}

static void answer_state(struct exchange *x, const char *state)
{
    struct json_writer w = begin(x, state);
    body_send(x, &w, 200);
}

/* now: the order as it is; or no node has told. */
static void answer_placed(struct exchange *x, const Holdfast__Response *now)
{
    struct reply r;
    struct json_writer w = begin(x, "placed");
    CHECK(reply_decode(&r, x->command_memory, REPLY_SIZE) == 0);
    json_put(&w, "order_id", order_id, r.order);
    json_put(&w, "amount", int, r.amount);
    json_put(&w, "currency", text, str_from(r.currency));
    json_put(&w, "created_at", time, r.created_ms);
    json_put(&w, "pay_by", time, r.pay_by_ms);
    if (upstream_is_there(now)) {
        const Holdfast__Order *o = now->orders->items[0];
        json_put(&w, "goods_amount", int, record_goods_amount(o));
        json_put(&w, "user_id", text, str_from(o->user));
        json_put(&w, "status", text, str_from(order_status_name((enum order_status)o->status)));
    }
    response_location_order(x, r.order);
    body_send(x, &w, 200);
}

/* lacking: of CLAIM_REQUIRED, which the engine does not remember. */
static void answer_reply(struct exchange *x, const struct reply *r,
                         const struct lacking_claim *lacking)
{
    if (r->result == RESULT_OK && (r->flags & REPLY_ENTERED) == 0) {
        reply_encode(r, x->command_memory); /* no command is on its way */
        upstream_read_beside(x, r->order, answer_placed);
        return;
    }
    struct json_writer w = begin(x, r->result == RESULT_OK ? "in_line" : "refused");
    if (r->result == RESULT_OK) {
        json_put(&w, "entry_id", entry_id, r->token);
    } else {
        json_key(&w, STR_LITERAL("problem"));
        if (r->result == RESULT_CLAIM_REQUIRED && lacking != NULL) {
            claims_write_problem(&w, lacking);
        } else {
            problem_write_reply(x, &w, r);
        }
    }
    body_send(x, &w, 200);
}

static void absent(struct exchange *x);

static void got(struct exchange *x, const Holdfast__Response *r)
{
    struct reply reply;
    if (upstream_is_absent(r)) {
        absent(x);
    } else if (!upstream_found(x, r)) {
        return;
    } else if (reply_decode(&reply, r->placed.data, r->placed.len) != 0) {
        problem_send(x, PROBLEM_INTERNAL, NULL, "A node sent an unexpected response.");
    } else {
        answer_reply(x, &reply, NULL);
    }
}

static void look(struct exchange *x);
static void ask(struct exchange *x, unsigned how);

/* False: it is answered, for the time to wait is over. */
static bool may_wait(struct exchange *x)
{
    if (uv_now(x->gateway->http.loop) >= x->deadline_poll_ms) {
        return false;
    }
    return !x->gateway->http.draining && x->http.connection != NULL;
}

/* ?until, the end of the time in which another gateway may still have it placed; 0: it is not given. */
static int64_t read_until_ms(const struct exchange *x)
{
    int64_t until_ms = 0;
    struct str until = exchange_query(x, "until");
    return until.ptr != NULL && clock_parse_rfc3339(until, &until_ms) == 0 ? until_ms : 0;
}

/* What this gateway knows of it. False: nothing, or the engine knows better. */
static bool find_known(const struct exchange *x, struct order_request *r)
{
    if (!order_requests_find(x, x->params[0], r)) {
        return false;
    }
    bool kept = r->state == ORDER_REQUEST_ANSWERED && !order_reply_leaves_key_free(&r->reply) &&
                r->reply.result != RESULT_IDEMPOTENCY_KEY_REUSED;
    return !kept || uv_now(x->gateway->http.loop) < r->answered_ms + TRUSTED_MS;
}

/* Whether what became of it here is to be told, unless the engine knows of an order. A later `until`
 * than this gateway has given is of another one, which has taken the same request since. */
static bool has_ended(const struct exchange *x, const struct order_request *r)
{
    return (r->state == ORDER_REQUEST_ANSWERED || r->state == ORDER_REQUEST_FAILED) &&
           read_until_ms(x) <= r->until_ms;
}

static void answer_attempt(struct exchange *x, const struct order_request *r)
{
    if (r->state == ORDER_REQUEST_FAILED) {
        answer_state(x, "not_placed");
    } else {
        answer_reply(x, &r->reply, &r->lacking);
    }
}

static void absent(struct exchange *x)
{
    struct order_request attempt;
    if (find_known(x, &attempt) && has_ended(x, &attempt)) {
        answer_attempt(x, &attempt);
        return;
    }
    if (may_wait(x)) {
        log_watch_wait(x, x->deadline_poll_ms, look);
        return;
    }
    if (client_time_ms(x->gateway->client) < read_until_ms(x)) {
        answer_state(x, "pending");
        return;
    }
    if ((x->read.how & UPSTREAM_NEWEST) == 0) {
        ask(x, UPSTREAM_NEWEST);
        return;
    }
    struct json_writer w =
        problem_begin(x, PROBLEM_NOT_FOUND,
                      "No order has been placed with this key yet. If you sent one, retry it with "
                      "the same key. It is placed at most once.");
    json_put(&w, "subject", text, STR_LITERAL("order_request"));
    problem_end(x, &w, PROBLEM_NOT_FOUND);
}

static void ask(struct exchange *x, unsigned how)
{
    Holdfast__GetPlaced get = HOLDFAST__GET_PLACED__INIT;
    get.scope = x->scope_text;
    x->scope_text[x->scope.len] = '\0';
    get.key = (char *)(uintptr_t)x->params[0].ptr;
    x->deadline_ms = uv_now(x->gateway->http.loop) + x->gateway->wait_ms;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_PLACED, &get, UPSTREAM_ALL | how, got);
}

static void look(struct exchange *x)
{
    struct order_request known;
    bool is_known = find_known(x, &known);
    if (is_known && known.state == ORDER_REQUEST_PENDING) {
        if (may_wait(x)) {
            order_requests_wait(x, &known, x->deadline_poll_ms, look);
        } else {
            answer_state(x, "pending");
        }
        return;
    }
    if (is_known && known.state == ORDER_REQUEST_ANSWERED &&
        !order_reply_leaves_key_free(&known.reply)) {
        x->log_index = known.reply.index;
        answer_reply(x, &known.reply, NULL);
        return;
    }
    /* "refused" must be true now */
    ask(x, is_known && has_ended(x, &known) ? UPSTREAM_NEWEST : 0);
}

void order_requests_get(struct exchange *x)
{
    struct str until = exchange_query(x, "until");
    int64_t until_ms;
    if (until.ptr != NULL && clock_parse_rfc3339(until, &until_ms) != 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:until",
                     "This must be an RFC 3339 time such as 2026-11-22T15:00:00Z. Send the `until` "
                     "of the 202 response.");
        return;
    }
    bool long_poll = exchange_query(x, "wait").ptr != NULL;
    if (long_poll && x->deadline_poll_ms == 0) {
        x->deadline_poll_ms = uv_now(x->gateway->http.loop) + x->wait_ms;
    }
    look(x);
}
