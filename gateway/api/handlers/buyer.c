/* GET /v1/sales/{sale}/me: one answer for one buyer.
 *
 * A node tells what it knows of the buyer; the state follows from that and the cluster's time, so it is right
 * also where nothing has happened in the cluster since a sale opened.
 *
 * Happy path in a crowd: the gateway has a copy of the sale, asks a node for the buyer's part only, which is
 * often nothing, and puts both together. Else the node sends the sale, too. */
#include "gateway/api/handlers/handlers.h"

#include <sys/param.h>

#include "gateway/api/request/body.h"
#include "gateway/api/request/query_plus.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/buyer_state.h"
#include "gateway/api/sales/crowd.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/rejections.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/json/sale_document.h"

#define RECHECK_MS 3000 /* until a buyer asks again whose answer may lack a rejected payment */

void buyers_put_checkout_url(struct exchange *x, struct json_writer *w, const Holdfast__Order *o)
{
    const struct checkout *c = &x->gateway->checkout;
    const struct checkout_order order = {.id = o->id,
                                         .sale = str_from(o->sale),
                                         .user = str_from(o->user),
                                         .currency = str_from(o->currency),
                                         .amount = o->amount,
                                         .pay_by_ms = o->pay_by_ms};
    char memory[2048];
    struct out url;
    if (c->url == NULL) {
        return;
    }
    out_init(&url, memory, sizeof memory);
    checkout_write_url(c, &order, &url);
    json_put(w, "checkout_url", text, ((struct str){url.data, (uint32_t)url.size}));
    out_close(&url);
}

static void write_parts(struct json_writer *w, const Holdfast__Buyer *b, bool public,
                        int64_t now_ms)
{
    if (b->eligibility != NULL) {
        json_key(w, STR_LITERAL("eligibility"));
        json_record(w, &record_eligibility, b->eligibility, 0);
    }
    if (b->order != NULL) {
        json_key(w, STR_LITERAL("order"));
        json_record(w, &record_order, b->order, 0);
    }
    if (b->paid_order != 0) {
        json_put(w, "paid_order_id", order_id, b->paid_order);
    }
    if (b->entry != NULL) {
        json_key(w, STR_LITERAL("entry"));
        entries_write(w, b->sale, b->entry, public, now_ms);
    }
    if (b->denial != NULL && b->denial->denied &&
        (b->denial->until_ms == 0 || b->denial->until_ms > now_ms)) {
        json_put(w, "denied", bool, true);
        if (b->denial->until_ms != 0) {
            json_put(w, "denied_until", time, b->denial->until_ms);
        }
    }
}

static bool is_unpaid(const Holdfast__Order *o)
{
    return o != NULL && (o->status == ORDER_PENDING_PAYMENT || o->status == ORDER_EXPIRED ||
                         o->status == ORDER_CANCELLED);
}

/* The buyer may have paid for the order that this one has replaced. */
static void write_rejection(struct json_writer *w, const struct rejections *r,
                            const Holdfast__Order *o)
{
    int64_t own_ms = rejections_find_ms(r, o->id), before_ms = rejections_find_ms(r, o->replaces);
    if (own_ms != 0 || before_ms != 0) {
        json_put(w, "payment_rejected_at", time, own_ms > before_ms ? own_ms : before_ms);
    }
}

/* Tells a waiting page that it can poll the public sale instead. It then assumes that sales have a waiting line.
 * The public sale does not show what the shop does for this buyer, so `until` is also the time of the next refresh. */
static void write_watch(struct exchange *x, struct json_writer *w, const Holdfast__Buyer *b,
                        struct buyer_status s, int64_t now_ms)
{
    struct gateway *g = x->gateway;
    struct buyer_status watched;
    if (!buyer_can_watch(b, now_ms, &watched)) {
        return;
    }
    int64_t claims_ms = claims_change_ms(x, b->sale, s, now_ms);
    int64_t change_ms = MIN(claims_ms, watched.until_ms);
    uint32_t crowd = crowd_count(g->shared->crowd, uv_now(g->http.loop), x->caller.name);
    uint64_t refresh_ms = pace_refresh_ms(crowd, buyer_interval_ms(b->sale, s, now_ms),
                                          buyer_refresh_limit_ms(b->sale));
    json_key(w, STR_LITERAL("watch"));
    json_object_begin(w);
    json_put(w, "state", text, str_from(buyer_state_name(watched.state)));
    json_put(w, "until", time, MIN(change_ms, now_ms + (int64_t)refresh_ms));
    json_put(w, "delay_ms", uint, pace_delay_ms(&g->pace, crowd));
    json_object_end(w);
}

/* b->sale is there. copy: of it; or NULL. */
static void answer(struct exchange *x, const Holdfast__Buyer *b, const struct sale_in_copy *copy,
                   int64_t now_ms)
{
    struct gateway *g = x->gateway;
    bool public = sales_is_public(x);
    struct buyer_status s = buyer_status_at(b, now_ms);
    uint64_t interval_ms = buyer_interval_ms(b->sale, s, now_ms);
    if (is_unpaid(b->order) && !rejections_refresh(g->rejections) && interval_ms > RECHECK_MS) {
        interval_ms = RECHECK_MS;
    }
    uint64_t next_ms = pace_book_ms(&g->pace, uv_now(g->http.loop), interval_ms);
    struct json_writer w = body_begin(x);
    json_put(&w, "sale_id", text, x->params[0]);
    json_put(&w, "state", text, str_from(buyer_state_name(s.state)));
    if (s.until_ms != 0) {
        json_put(&w, "until", time, s.until_ms);
    }
    json_put(&w, "next_ms", uint, next_ms);
    json_put(&w, "time", time, now_ms);
    if (buyer_can_enter(b, s, now_ms)) {
        json_put(&w, "can_enter", bool, true);
    }
    if (x->caller.role == ROLE_USER) { /* a back end shows no token of the user's */
        const char *claim = claims_needed(x, b->sale, s, now_ms);
        json_key(&w, STR_LITERAL("claim_needed"));
        if (claim != NULL) {
            json_text(&w, str_from(claim));
        } else {
            json_ready(&w, STR_LITERAL("null"));
        }
        write_watch(x, &w, b, s, now_ms);
    }
    write_parts(&w, b, public, now_ms);
    if (is_unpaid(b->order)) {
        write_rejection(&w, g->rejections, b->order);
    }
    if ((s.state == BUYER_PENDING || s.state == BUYER_TURN) && !s.payment_pending) {
        buyers_put_checkout_url(x, &w, b->order);
    }
    json_key(&w, STR_LITERAL("sale"));
    if (copy != NULL && copy->phase == sale_document_phase(b->sale, now_ms)) {
        json_ready(&w, copy->json);
    } else {
        sale_document_write(&w, b->sale, public, now_ms);
    }
    response_field(x, "Cache-Control", STR_LITERAL("private, no-store"));
    body_send(x, &w, 200);
}

static void ask(struct exchange *x, bool has_copy);

static bool is_unknown(const Holdfast__Buyer *b)
{
    return b->eligibility == NULL && b->order == NULL && b->denial == NULL && b->entry == NULL;
}

/* The figures of the sale count the order as it is shown. */
static bool has_order(const struct sale_in_copy *copy, const Holdfast__Buyer *b)
{
    return b->order == NULL || b->order->changed_index <= copy->index;
}

static void got(struct exchange *x, const Holdfast__Response *r)
{
    struct sale_in_copy copy;
    int64_t now_ms = client_time_ms(x->gateway->client);
    now_ms = now_ms != 0 ? now_ms : r->time_ms;
    if (r->buyer->sale != NULL && sale_needs_key(r->buyer->sale) && sales_is_public(x)) {
        problem_send_missing(x, "sale");
    } else if (is_unknown(r->buyer) && query_plus_settle(x)) {
        return; /* this handler runs again */
    } else if (r->buyer->sale != NULL) {
        claims_learn(x->gateway, r->buyer->sale);
        answer(x, r->buyer, NULL, now_ms);
    } else if (hot_sales_find(x, &copy) && has_order(&copy, r->buyer)) {
        Holdfast__Buyer buyer = *r->buyer;
        buyer.sale = (Holdfast__Sale *)(uintptr_t)copy.sale;
        x->log_index = copy.index < x->log_index ? copy.index : x->log_index;
        answer(x, &buyer, &copy, now_ms);
    } else {
        ask(x, false); /* there is no copy any more, or it is too old */
    }
}

/* Whom the request is about. False after answering. */
static bool read_user(struct exchange *x, struct str *user)
{
    struct str given = exchange_query(x, "user_id");
    bool own = x->caller.role == ROLE_USER;
    if (own) {
        query_plus_settle_own(x);
    }
    *user = own ? str_from(x->caller.name) : given;
    if (own && given.ptr != NULL && !str_equal(given, *user)) {
        problem_send(x, PROBLEM_FORBIDDEN, "query:user_id", "Users can only see their own status.");
    } else if (!own && given.ptr == NULL) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:user_id",
                     "With an API key, user_id is required to identify the buyer.");
    } else if (!str_is_name(*user, ID_SIZE_MAX)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:user_id", "This is not a valid ID.");
    } else {
        return true;
    }
    return false;
}

static void ask(struct exchange *x, bool has_copy)
{
    Holdfast__GetBuyer get = HOLDFAST__GET_BUYER__INIT;
    struct str user;
    if (!read_user(x, &user)) {
        return;
    }
    get.sale = (char *)(uintptr_t)x->params[0].ptr;
    get.user = (char *)(uintptr_t)user.ptr;
    get.without_sale = has_copy;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_BUYER, &get, 0, got);
}

void buyers_get(struct exchange *x)
{
    /* Who asks for a consistency means the sale, too. */
    bool takes_copy = sales_is_public(x) && x->query_count == 0;
    enum hot_sale hot = takes_copy ? hot_sales_check(x) : HOT_SALE_UNKNOWN;
    if (hot != HOT_SALE_ABSENT) {
        ask(x, hot == HOT_SALE_COPIED);
    }
}
