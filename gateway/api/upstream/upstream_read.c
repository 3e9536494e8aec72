/* Owns: reads at nodes, and that none of them takes back what this gateway has answered before.
 *
 * Happy path: upstream_read → client_call, to one of the nodes, which waits until it has applied all that was shown
 * (client_show_index; response_send names it) → call_cb → the handler's callback.
 *
 * Failure modes: no node that runs has applied it in time → 503, since a buyer who sees "to be paid" after "paid" pays
 * twice. Who would rather have an old state says so: ?consistency=local. An order's id tells the log index at which it
 * was placed, through whichever gateway: that is waited for, too, but not for long, for the id may be invented. */
#include <ctype.h>
#include <stdio.h>
#include <sys/param.h>

#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/node/hide_buyers.h"
#include "proto/record/order_id.h"

#define ELECTION_MS 250  /* a new leader is usually there by then */
#define WISH_MS     500  /* for what an answer can do without */
#define BESIDE_MS   500  /* for what an answer is complete without */
#define COPY_MS     2000 /* for what is read for a copy */
#define AHEAD_MAX   4096 /* log entries that may have been written since a node was last heard */

/* What answers each request, and what that is about. */
static const struct {
    Holdfast__Response__BodyCase answer;
    bool one;            /* a list of exactly one item */
    const char *subject; /* NULL: what is always there */
} questions[] = {
#define QUESTION(what, answer, one, subject)                                                       \
    [HOLDFAST__REQUEST__BODY_##what] = {HOLDFAST__RESPONSE__BODY_##answer, one, subject}
    QUESTION(GET_SKU, SKUS, true, "sku"),
    QUESTION(GET_SKUS, SKUS, false, NULL),
    QUESTION(GET_SALE, SALES, true, "sale"),
    QUESTION(GET_PAGE, PAGES, true, "sale"),
    QUESTION(GET_ORDER, ORDERS, true, "order"),
    QUESTION(GET_ELIGIBILITY, ELIGIBILITIES, true, "eligibility"),
    QUESTION(GET_LEASE, LEASES, true, "lease"),
    QUESTION(GET_DENIAL, DENIALS, true, "user"),
    QUESTION(GET_BUYER, BUYER, false, "sale"),
    QUESTION(GET_ORDER_MONEY, ORDER_MONEY, false, "order"),
    QUESTION(GET_PLACED, PLACED, false, NULL),
    QUESTION(LIST_SKUS, SKUS, false, NULL),
    QUESTION(LIST_SALES, SALES, false, NULL),
    QUESTION(LIST_ORDERS, ORDERS, false, NULL),
    QUESTION(LIST_ELIGIBILITIES, ELIGIBILITIES, false, "sale"),
    QUESTION(LIST_ENTRIES, ENTRIES, false, "sale"),
    QUESTION(LIST_LEASES, LEASES, false, NULL),
    QUESTION(LIST_DENIALS, DENIALS, false, NULL),
    QUESTION(LIST_PAYMENTS, PAYMENTS, false, NULL),
    QUESTION(LIST_STOCK_CHANGES, STOCK_CHANGES, false, "sku"),
    QUESTION(LIST_SALE_CHANGES, SALE_CHANGES, false, "sale"),
    QUESTION(LIST_MISSING, MISSING, false, "sku"),
    QUESTION(LIST_DRAW, DRAW_IDS, false, "sale"),
    QUESTION(LIST_SINKS, SINKS, false, NULL),
    QUESTION(NODE_STATUS, NODE_STATUS, false, NULL),
    QUESTION(MOVE_LEADER, _NOT_SET, false, NULL),
};

/* Whether a node says what it was asked for, or why not. */
static bool is_answer(const Holdfast__Response *r, Holdfast__Request__BodyCase what)
{
    return r->status != HOLDFAST__STATUS__STATUS_OK ||
           (r->body_case == questions[what].answer &&
            (!questions[what].one || r->skus->n_items == 1)); /* all lists begin alike */
}

/* ---- refusals ---- */

/* Nobody had in time what the answer must have. */
static void answer_late(struct exchange *x)
{
    if (x->read.how & UPSTREAM_NEWEST) {
        problem_send_retry(x, PROBLEM_NO_LEADER, "No leader is available. Try again.", ELECTION_MS);
    } else if (exchange_query(x, "min_index").ptr != NULL) {
        problem_send_retry(x, PROBLEM_INDEX_NOT_REACHED,
                           "No node applied the requested log index in time. Try again.", 1000);
    } else {
        problem_send_retry(x, PROBLEM_NO_LEADER,
                           "No reachable node has the latest changes. Try again, or read possibly "
                           "stale data with ?consistency=local.",
                           1000);
    }
}

/* Who works for the shop hears from the node why, for that may need somebody. */
static void answer_archive_away(struct exchange *x, const Holdfast__Response *r)
{
    char why[512];
    bool buyer = x->caller.role == ROLE_ANYONE || x->caller.role == ROLE_USER;
    snprintf(why, sizeof why, "%s.", r->message);
    problem_send_retry(x, PROBLEM_ARCHIVE_AWAY,
                       buyer || r->message[0] == '\0'
                           ? "The requested data is in PostgreSQL, which is unavailable. Try again."
                           : why,
                       r->retry_after_ms);
}

static const char *explain_gone_order(const Holdfast__Response *r)
{
    const struct reply forgotten = {.result = RESULT_NOT_FOUND, .detail = SUBJECT_FORGOTTEN_ORDER};
    if (r->may_be_lost) {
        return "The order was not found. By its ID, it was probably lost in a restore or in a "
               "data loss of PostgreSQL.";
    }
    return r->may_be_pruned ? "The order was not found. It may have existed, but orders of that "
                              "age have been deleted."
                            : problem_says_of(&forgotten).detail;
}

static void answer_status(struct exchange *x, const Holdfast__Response *r)
{
    char detail[256];
    if (r->archive_away) {
        answer_archive_away(x, r);
        return;
    }
    switch (r->status) {
    case HOLDFAST__STATUS__STATUS_NOT_FOUND:
        if (r->may_be_forgotten || r->may_be_pruned || r->may_be_lost) {
            problem_send_gone_order(x, explain_gone_order(r));
        } else {
            problem_send_missing(x, questions[x->read.what].subject);
        }
        return;
    case HOLDFAST__STATUS__STATUS_MALFORMED:
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:cursor",
                     "Send the cursor of the previous page unchanged, with the same filters, or "
                     "start again without a cursor.");
        return;
    case HOLDFAST__STATUS__STATUS_NOT_LEADER:
    case HOLDFAST__STATUS__STATUS_BUSY:
    case HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN:
    case HOLDFAST__STATUS__STATUS_REFUSED:
    case HOLDFAST__STATUS__STATUS_LOW_SPACE:
    case HOLDFAST__STATUS__STATUS_ON_HOLD:
        problem_send_retry(x, PROBLEM_NO_LEADER, "No node is available. Try again.", ELECTION_MS);
        return;
    case HOLDFAST__STATUS__STATUS_FORBIDDEN:
        upstream_answer_outcome(x, CLIENT_FORBIDDEN, 0);
        return;
    case HOLDFAST__STATUS__STATUS_UNSUPPORTED:
        if (r->message[0] != '\0' && strcmp(r->message, PROBLEM_UNKNOWN_REQUEST) != 0) {
            snprintf(detail, sizeof detail, "%c%s.", toupper((unsigned char)r->message[0]),
                     r->message + 1);
            problem_send(x, PROBLEM_UNSUPPORTED, NULL, detail);
        } else {
            upstream_answer_outcome(x, CLIENT_UNSUPPORTED, 0);
        }
        return;
    case HOLDFAST__STATUS__STATUS_OK:
    case HOLDFAST__STATUS__STATUS_TIMEOUT:
    case _HOLDFAST__STATUS_IS_INT_SIZE:
        break;
    }
    problem_send(x, PROBLEM_INTERNAL, NULL,
                 "The cluster rejected the gateway's request as malformed.");
}

/* ---- what an answer shows ---- */

static uint64_t newest_change(const Holdfast__Response *r)
{
    uint64_t index = 0;
    if (r->body_case == HOLDFAST__RESPONSE__BODY_ORDERS) {
        for (size_t i = 0; i < r->orders->n_items; i++) {
            index = MAX(index, r->orders->items[i]->changed_index);
        }
    } else if (r->body_case == HOLDFAST__RESPONSE__BODY_BUYER && r->buyer->order != NULL) {
        index = r->buyer->order->changed_index;
    } else if (r->body_case == HOLDFAST__RESPONSE__BODY_STOCK_CHANGES &&
               r->stock_changes->n_items > 0) {
        index = r->stock_changes->items[0]->log_index;
    } else if (r->body_case == HOLDFAST__RESPONSE__BODY_SALE_CHANGES &&
               r->sale_changes->n_items > 0) {
        index = r->sale_changes->items[0]->log_index;
    }
    return index;
}

/* A user's reads are that user's business: else each buyer who has just ordered would have the copy of a hot sale
 * renewed for all. */
static void note_sale(struct exchange *x, const Holdfast__Sale *s, uint64_t index)
{
    struct gateway *g = x->gateway;
    if (x->read.what != HOLDFAST__REQUEST__BODY_LIST_SALES) {
        hot_sales_note_exists(g->hot_sales, str_from(s->id));
    }
    if (x->caller.role == ROLE_USER) {
        seen_by_note(&g->shared->sales_shown->seen_by, str_from(x->caller.name), index,
                     uv_now(g->http.loop));
        hot_sales_note_read(g->hot_sales, s, index);
    } else {
        seen_by_note(&g->shared->sales_shown->sales_seen, str_from(s->id), index,
                     uv_now(g->http.loop));
    }
}

/* Later answers must not be older. What comes from PostgreSQL can be newer than what the node has applied. */
static void note_shown(struct exchange *x, const Holdfast__Response *r)
{
    uint64_t changed = newest_change(r);
    x->log_index = (x->read.how & UPSTREAM_BESIDE) != 0 ? x->log_index : r->index;
    x->shown_index = MAX(x->shown_index, r->index);
    if (changed <= r->index + AHEAD_MAX) {
        x->shown_index = MAX(x->shown_index, changed);
    }
    if (r->body_case == HOLDFAST__RESPONSE__BODY_SALES) {
        for (size_t i = 0; i < r->sales->n_items; i++) {
            note_sale(x, r->sales->items[i], r->index);
        }
    } else if (r->body_case == HOLDFAST__RESPONSE__BODY_BUYER && r->buyer->sale != NULL) {
        note_sale(x, r->buyer->sale, r->index);
    }
}

/* ---- calls ---- */

/* Nobody had all that was wished for: the handler asks again, for what it needs. */
static void read_again(struct exchange *x)
{
    x->wishes_less = true;
    x->route->handle(x);
}

/* Our patience may have ended together with the node's. */
static bool is_late(const struct exchange *x, const Holdfast__Response *r)
{
    return r != NULL ? r->status == HOLDFAST__STATUS__STATUS_TIMEOUT
                     : x->read.outcome == CLIENT_UNKNOWN;
}

bool upstream_found(struct exchange *x, const Holdfast__Response *r)
{
    if (is_late(x, r)) {
        answer_late(x);
    } else if (r == NULL && x->read.outcome == CLIENT_OK) {
        problem_send(x, PROBLEM_INTERNAL, NULL, "A node sent an unexpected response.");
    } else if (r == NULL) {
        upstream_answer_outcome(x, x->read.outcome, 0);
    } else if (r->status != HOLDFAST__STATUS__STATUS_OK) {
        answer_status(x, r);
    }
    return upstream_is_there(r);
}

static void finish(struct exchange *x, enum client_outcome outcome, const Holdfast__Response *r)
{
    x->read.outcome = outcome;
    if (upstream_is_there(r) || upstream_is_absent(r)) {
        note_shown(x, r);
    }
    if (is_late(x, r) && (x->read.how & UPSTREAM_SHORT) != 0) {
        read_again(x);
    } else if ((x->read.how & UPSTREAM_ALL) != 0 || upstream_found(x, r)) {
        x->read.done(x, r);
    }
}

/* The gateway's credential may read more than its caller. No handler gets the buyers that this caller must not see. */
static void finish_without_buyers(struct exchange *x, const Holdfast__Response *r)
{
    struct arena arena;
    arena_init(&arena);
    finish(x, CLIENT_OK, hide_buyers(r, &arena));
    arena_close(&arena);
}

/* The gateway shuts down, and the log index may never be reached. */
static void stop_waiting(struct exchange *x)
{
    client_call_cancel(x->gateway->client, &x->read.call);
    exchange_release(x, HELD_BY_CALL);
    finish(x, CLIENT_UNKNOWN, NULL);
}

static void call_cb(struct client_call *call, enum client_outcome outcome,
                    const Holdfast__Response *response)
{
    struct exchange *x = container_of(call, struct exchange, read.call);
    bool told = outcome == CLIENT_OK && is_answer(response, x->read.what);
    exchange_enter(x, HELD_BY_CALL);
    if (x->wait.list != NULL && x->wait.woken == stop_waiting) {
        wait_cancel(x);
    }
    if (told && (x->caller.role & (ROLE_WAREHOUSE | ROLE_MANAGER | ROLE_OPERATOR)) != 0) {
        finish_without_buyers(x, response);
    } else {
        finish(x, outcome, told ? response : NULL);
    }
    exchange_leave(x);
}

/* It may also be one that nobody has: what is far beyond all that was heard of is not waited for. */
static uint64_t index_of_order(const struct exchange *x)
{
    const struct client *client = x->gateway->client;
    uint64_t index = order_id_index(x->order_id), known = client_shown_index(client);
    if (index > known) {
        struct client_info info;
        client_get_info(client, &info);
        for (size_t i = 0; i < info.nodes_count; i++) {
            known = MAX(info.nodes[i].applied_index, known);
        }
    }
    return index <= known + AHEAD_MAX ? index : 0;
}

/* Without ?min_index and ?consistency=strong. The client adds what was shown. */
static uint64_t wish(struct exchange *x, Holdfast__Request *request)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    uint64_t placed = x->order_id != 0 ? index_of_order(x) : 0;
    uint64_t half_ms = x->deadline_ms > now_ms ? (x->deadline_ms - now_ms) / 2 : 0;
    bool takes_older = exchange_query(x, "consistency").ptr != NULL;
    if (x->wishes_less) {
        return takes_older ? CLIENT_TARGET_OLDER : CLIENT_TARGET_ANY;
    }
    bool waits = placed > client_shown_index(x->gateway->client);
    if (waits) {
        request->consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
        request->min_index = placed;
    }
    if (waits || takes_older) { /* the other half is for read_again */
        request->timeout_ms = (uint32_t)(half_ms < WISH_MS ? half_ms + 1 : WISH_MS);
        x->read.how |= UPSTREAM_SHORT;
    }
    return CLIENT_TARGET_ANY;
}

/* ?consistency=local|strong and ?min_index=N. False after answering. */
static bool read_consistency(struct exchange *x, Holdfast__Request *request, uint64_t *target)
{
    struct str consistency = exchange_query(x, "consistency");
    struct str min_index = exchange_query(x, "min_index");
    bool strong = str_equal(consistency, STR_LITERAL("strong"));
    *target = CLIENT_TARGET_ANY;
    if (consistency.ptr != NULL && !strong && !str_equal(consistency, STR_LITERAL("local"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:consistency",
                     "consistency must be local or strong.");
        return false;
    }
    uint64_t asked = 0, least = (x->read.how & UPSTREAM_AFTER) != 0 ? x->log_index : 0;
    if (min_index.ptr != NULL && !str_to_u64(min_index, &asked)) {
        problem_send(
            x, PROBLEM_INVALID_REQUEST, "query:min_index",
            "min_index must be a whole number: the Holdfast-Log-Index of an earlier response.");
        return false;
    }
    request->min_index = MAX(least, asked);
    if (strong) {
        x->read.how |= UPSTREAM_NEWEST;
    } else if (min_index.ptr != NULL || request->min_index != 0) {
        request->consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
    } else {
        *target = wish(x, request);
    }
    return true;
}

bool upstream_check_consistency(struct exchange *x)
{
    Holdfast__Request unused = HOLDFAST__REQUEST__INIT;
    uint64_t target;
    x->read.how = 0;
    return read_consistency(x, &unused, &target);
}

static void stop_at_shutdown(struct exchange *x, const Holdfast__Request *request)
{
    struct gateway *g = x->gateway;
    if (route_is_read(x->route) &&
        request->consistency == HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX &&
        exchange_query(x, "min_index").ptr != NULL) {
        /* The call's own deadline comes first. */
        wait_begin(x, x->deadline_ms + g->wait_max_ms, &g->index_reads, stop_waiting);
    }
}

static void call(struct exchange *x, Holdfast__Request *request, uint64_t target)
{
    uint64_t until_ms = x->deadline_ms;
    const struct command_author *author = route_is_read(x->route) ? NULL : author_of(x);
    Holdfast__Author named = HOLDFAST__AUTHOR__INIT;
    if (author != NULL) { /* some of these change something, such as who leads */
        named.person = x->author.person;
        named.from = x->author.from;
        request->author = &named;
    }
    if (x->read.how & UPSTREAM_NEWEST) {
        request->consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG;
        target = CLIENT_TARGET_LEADER;
    } else if (x->read.how & UPSTREAM_SHORT) {
        until_ms = uv_now(x->gateway->http.loop) + request->timeout_ms;
    }
    enum client_outcome outcome =
        client_call(x->gateway->client, &x->read.call, request, target, until_ms, call_cb);
    if (outcome == CLIENT_OK) {
        exchange_hold(x, HELD_BY_CALL);
        stop_at_shutdown(x, request);
    } else {
        finish(x, outcome, NULL);
    }
}

Holdfast__Request upstream_request(Holdfast__Request__BodyCase what, void *message)
{
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    request.body_case = what;
    request.get_sku = message; /* the union holds every message in the same place */
    return request;
}

bool upstream_ask_sale(struct gateway *g, struct client_call *call, char *sale, client_call_cb done)
{
    Holdfast__GetSale get = HOLDFAST__GET_SALE__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_GET_SALE, &get);
    get.id = sale;
    get.with_line_heads = true;
    return client_call(g->client, call, &request, CLIENT_TARGET_ANY, uv_now(g->http.loop) + COPY_MS,
                       done) == CLIENT_OK;
}

bool upstream_take_sale(enum client_outcome outcome, const Holdfast__Response *response,
                        const Holdfast__Sale **sale)
{
    bool told = outcome == CLIENT_OK && is_answer(response, HOLDFAST__REQUEST__BODY_GET_SALE);
    *sale = told && upstream_is_there(response) ? response->sales->items[0] : NULL;
    return *sale != NULL || (told && upstream_is_absent(response));
}

void upstream_read(struct exchange *x, Holdfast__Request__BodyCase what, void *message,
                   unsigned how, exchange_response_cb done)
{
    Holdfast__Request request = upstream_request(what, message);
    uint64_t target = CLIENT_TARGET_ANY;
    x->read.how = how;
    x->read.what = what;
    x->read.done = done;
    if ((how & UPSTREAM_NEWEST) != 0 || read_consistency(x, &request, &target)) {
        call(x, &request, target);
    }
}

void upstream_get(struct exchange *x, Holdfast__Request__BodyCase what, unsigned how,
                  exchange_response_cb done)
{
    char *first = (char *)(uintptr_t)x->params[0].ptr,
         *second = (char *)(uintptr_t)x->params[1].ptr;
#define GET(name) PROTOBUF_C_MESSAGE_INIT(&holdfast__get_##name##__descriptor)
    Holdfast__GetSku sku = {GET(sku), first};
    Holdfast__GetSale sale = {GET(sale), first, x->http.listener->number == LISTENER_PUBLIC};
    Holdfast__GetOrder order = {GET(order), x->order_id};
    Holdfast__GetOrderMoney money = {GET(order_money), x->order_id};
    Holdfast__GetEligibility eligibility = {GET(eligibility), first, second};
    Holdfast__GetBuyer buyer = {GET(buyer), first, second, false};
    Holdfast__GetDenial denial = {GET(denial), first};
    Holdfast__GetLease lease = {GET(lease), first};
#undef GET
    const struct {
        Holdfast__Request__BodyCase what;
        void *message;
    } all[] = {{HOLDFAST__REQUEST__BODY_GET_SKU, &sku},
               {HOLDFAST__REQUEST__BODY_GET_SALE, &sale},
               {HOLDFAST__REQUEST__BODY_GET_ORDER, &order},
               {HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY, &money},
               {HOLDFAST__REQUEST__BODY_GET_ELIGIBILITY, &eligibility},
               {HOLDFAST__REQUEST__BODY_GET_BUYER, &buyer},
               {HOLDFAST__REQUEST__BODY_GET_DENIAL, &denial},
               {HOLDFAST__REQUEST__BODY_GET_LEASE, &lease}};
    size_t i = 0;
    while (all[i].what != what) {
        i++;
        CHECK(i < ARRAY_COUNT(all));
    }
    upstream_read(x, what, all[i].message, how, done);
}

void upstream_read_beside(struct exchange *x, uint64_t order, exchange_response_cb done)
{
    Holdfast__GetOrder get = HOLDFAST__GET_ORDER__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_GET_ORDER, &get);
    get.id = x->order_id = order;
    request.consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
    request.min_index = MAX(index_of_order(x), x->log_index);
    x->deadline_ms = uv_now(x->gateway->http.loop) + BESIDE_MS;
    x->read.how = UPSTREAM_BESIDE | UPSTREAM_ALL;
    x->read.what = request.body_case;
    x->read.done = done;
    call(x, &request, CLIENT_TARGET_ANY);
}
