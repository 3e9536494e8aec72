/* Owns: commands on their way to the cluster, and what their outcomes mean over HTTP. Reads: upstream_read.c.
 *
 * Happy path: upstream_submit → command_encode into the exchange → client_submit (which joins it
 * with others into one frame) → submit_cb → RESULT_OK → the handler's callback.
 *
 * Failure modes: the engine's refusal → its problem. Queue full, short of space, no leader → 503,
 * nothing happened. Not known → 504 OUTCOME_UNKNOWN; but a command without a key that is idempotent
 * by nature (granting, pausing, putting on the denylist: done twice is done once) is simply
 * submitted again until the deadline, as the client itself does for those with a key. */
#include "gateway/api/upstream/upstream.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/failpoint.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/author.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "proto/record/new_id.h"

#define AGAIN_MS    20  /* between two attempts of a command idempotent by nature */
#define ELECTION_MS 250 /* a new leader is usually there by then */

/* Who names a version wants to change only that one: the second time it is another. */
static bool names_version(const struct command *c)
{
    return ((c->kind == COMMAND_SALE_PAUSE || c->kind == COMMAND_SALE_RESUME ||
             c->kind == COMMAND_SALE_CLOSE || c->kind == COMMAND_SALE_CLEAR) &&
            c->sale_control.expected_version != COMMAND_VERSION_ANY) ||
           c->if_version != 0;
}

/* A node of an earlier release cannot tell a field that came later from damage. */
static bool needs_newer_format(const uint8_t *command, size_t size)
{
    struct command c;
    return size > 0 && command_decode(&c, command, size) == 0 && command_format(&c) > FORMAT_SERVED;
}

void upstream_answer_done(struct exchange *x, const struct command *c, const struct reply *r)
{
    (void)c;
    (void)r;
    response_send(x, 204);
}

static bool is_shipment(const void *command, size_t size)
{
    return size > 0 && command_kind_of(command, size) == COMMAND_ORDER_SHIP;
}

struct upstream_refusal upstream_explain(const struct gateway *g, enum client_outcome outcome,
                                         uint64_t retry_after_ms, const uint8_t *command,
                                         size_t command_size)
{
    static const struct upstream_refusal refusals[] = {
        [CLIENT_QUEUE_FULL] = {PROBLEM_QUEUE_FULL,
                               "The request was not executed. Try again with the same key.", 1000},
        [CLIENT_LOW_SPACE] = {PROBLEM_LOW_SPACE,
                              "The request was not executed. Only payments and cancellations are "
                              "accepted now. Try again with the same key.",
                              1000},
        [CLIENT_ON_HOLD] = {PROBLEM_ON_HOLD,
                            "The request was not executed. The shop is recovering from an outage. "
                            "Try again later with the same key.",
                            5000},
        [CLIENT_NO_LEADER] = {PROBLEM_NO_LEADER,
                              "The request was not executed. Try again with the same key.",
                              ELECTION_MS},
        [CLIENT_CLOSED] = {PROBLEM_SHUTTING_DOWN,
                           "The request was not executed. Try another gateway.", 1000},
        [CLIENT_UNKNOWN] =
            {PROBLEM_OUTCOME_UNKNOWN,
             "The request may or may not have been executed. Send it again with the same key: it "
             "is executed at most once, and the response gives the outcome.",
             0},
        [CLIENT_MALFORMED] = {PROBLEM_INTERNAL,
                              "The cluster rejected the gateway's request as malformed.", 0},
        [CLIENT_UNSUPPORTED] =
            {PROBLEM_UNSUPPORTED,
             "The request was not executed. The nodes run an older release, or the request "
             "requires a newer data format. Use `holdfastctl cluster format` to check and raise "
             "the format.",
             0},
        [CLIENT_FORBIDDEN] =
            {PROBLEM_FORBIDDEN,
             "The request was not executed. This gateway's credential does not permit "
             "administration. Use a gateway with a credential admin/NAME, or holdfastctl.",
             0},
    };
    CHECK(outcome != CLIENT_OK);
    struct upstream_refusal r = refusals[outcome];
    if (outcome == CLIENT_FORBIDDEN && client_revoked(g->client) != NULL) {
        r = (struct upstream_refusal){PROBLEM_GATEWAY_REVOKED,
                                      "The request was not executed. Try another gateway.", 1000};
    } else if (outcome == CLIENT_NO_LEADER && client_cluster_is_replaced(g->client)) {
        r = (struct upstream_refusal){PROBLEM_CLUSTER_REPLACED,
                                      "The request was not executed. An administrator must restore "
                                      "the cluster's data. Try again later with the same key.",
                                      5000};
    } else if (outcome == CLIENT_MALFORMED && needs_newer_format(command, command_size)) {
        r = refusals[CLIENT_UNSUPPORTED];
    } else if (outcome == CLIENT_ON_HOLD && is_shipment(command, command_size)) {
        r.detail =
            "Nothing was shipped. The shop is recovering from an outage, and may have "
            "forgotten a shipment or refund of this order. Keep the parcel, and try again "
            "later with the same key, even if it has already left. Only after a restore or a "
            "rollback can a support or admin key record such a parcel sooner, with `imported`.";
    } else if (retry_after_ms > 0 &&
               (outcome == CLIENT_QUEUE_FULL || outcome == CLIENT_LOW_SPACE)) {
        r.retry_after_ms = retry_after_ms;
    }
    return r;
}

void upstream_answer_outcome(struct exchange *x, enum client_outcome outcome,
                             uint64_t retry_after_ms)
{
    struct upstream_refusal r =
        upstream_explain(x->gateway, outcome, retry_after_ms, x->command.bytes, x->command.size);
    x->gateway->commands_shed += outcome == CLIENT_QUEUE_FULL;
    if (r.retry_after_ms != 0) {
        problem_send_retry(x, r.problem, r.detail, r.retry_after_ms);
        return;
    }
    if (r.problem == PROBLEM_OUTCOME_UNKNOWN) {
        response_field(x, "Retry-After", STR_LITERAL("1"));
    }
    problem_send(x, r.problem, NULL, r.detail);
}

/* ---- commands ---- */

/* The stock right after the command, for whoever checks that all answers fit together. */
static void add_witness(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (!command_kind_is(c->kind, KIND_MOVES_STOCK) || r->result == RESULT_NOT_FOUND ||
        r->result == RESULT_INVALID || r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        return;
    }
    if (x->caller.role == ROLE_USER && (r->flags & REPLY_STOCK_HIDDEN) != 0) {
        return;
    }
    struct out *f = &x->http.fields;
    out_literal(f, "Holdfast-Stock: ");
    out_i64(f, r->available);
    out_char(f, '/');
    out_i64(f, r->reserved);
    out_char(f, '/');
    out_i64(f, r->sold);
    out_literal(f, "\r\n");
}

void upstream_note_write(const struct exchange *x, const struct command *c, const struct reply *r)
{
    struct seen_by *s = &x->gateway->shared->sales_shown->seen_by;
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    struct str user = command_user(c);
    if (x->caller.role == ROLE_USER) {
        seen_by_note(s, str_from(x->caller.name), r->index, now_ms);
    }
    if (user.len > 0) {
        seen_by_note(s, user, r->index, now_ms);
    }
    if (r->result == RESULT_OK && x->caller.role == ROLE_USER) {
        seen_by_note(&x->gateway->shared->sales_shown->changed_by, str_from(x->caller.name),
                     r->index, now_ms);
    }
    hot_sales_note_write(x->gateway->hot_sales, c, r);
    client_show_index(x->gateway->client, r->index);
}

void upstream_put_fields(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r->flags & REPLY_REPLAYED) {
        x->replayed = true;
        x->gateway->idempotency_replays++;
        response_fieldf(x, "Holdfast-Origin-Index", "%llu", (unsigned long long)r->origin_index);
    }
    add_witness(x, c, r);
}

bool upstream_succeeded(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r == NULL) {
        upstream_answer_outcome(x, x->command.outcome, x->command.submit.retry_after_ms);
        return false;
    }
    upstream_put_fields(x, c, r);
    if (r->result != RESULT_OK) {
        problem_send_reply(x, r);
    }
    return r->result == RESULT_OK;
}

/* r NULL: there is no reply. */
static void finish(struct exchange *x, const struct reply *r)
{
    struct command c;
    command_decode_own(&c, x->command.bytes, x->command.size);
    if (r != NULL) {
        if (c.kind == COMMAND_ORDER_PLACE && r->result < ARRAY_COUNT(x->gateway->orders)) {
            x->gateway->orders[r->result]++;
        }
        upstream_note_write(x, &c, r);
        x->log_index = r->index;
    }
    if ((x->command.how & UPSTREAM_ALL) != 0 || upstream_succeeded(x, &c, r)) {
        x->command.done(x, &c, r);
    }
}

static void submit(struct exchange *x);

static void submit_cb(struct client_submit *req, enum client_outcome outcome,
                      const struct reply *reply)
{
    struct exchange *x = container_of(req, struct exchange, command.submit);
    struct gateway *g = x->gateway;
    uint64_t again_ms = uv_now(g->http.loop) + AGAIN_MS;
    exchange_enter(x, HELD_BY_SUBMIT);
    x->command.outcome = outcome;
    if (outcome == CLIENT_UNKNOWN && x->command.repeatable && !g->http.draining &&
        again_ms < x->deadline_ms) {
        wait_begin(x, again_ms, NULL, submit);
    } else if (outcome == CLIENT_OK) {
        FAILPOINT("gateway/after-commit", "a command is committed, its caller has no answer");
        bool refused = reply->result != RESULT_OK;
        if (!refused || x->command.on_refusal == NULL || !x->command.on_refusal(x, reply)) {
            finish(x, reply);
        }
    } else {
        finish(x, NULL);
    }
    exchange_leave(x);
    http_server_flush(&g->http);
}

static void submit(struct exchange *x)
{
    FAILPOINT("gateway/before-submit", "a request is read, its command is not on its way");
    x->command.outcome = client_submit(x->gateway->client, &x->command.submit, x->command.bytes,
                                       x->command.size, x->deadline_ms, submit_cb);
    if (x->command.outcome == CLIENT_OK) {
        exchange_hold(x, HELD_BY_SUBMIT);
        client_submit_author(&x->command.submit, author_of(x));
        trace_submitted(x);
    } else {
        finish(x, NULL);
    }
}

/* Where the request names what `bad` is about: new_id_find_bad. */
static const char *field_of_new(const struct exchange *x, const struct command *c, const char *bad)
{
    if (strcmp(bad, "user") != 0) {
        return strcmp(bad, "sku") == 0    ? "path:sku"
               : strcmp(bad, "sale") == 0 ? "path:sale"
                                          : "/name";
    }
    return x->caller.role == ROLE_USER   ? "header:Authorization"
           : c->kind == COMMAND_DENY_PUT ? "path:user"
                                         : "/user_id";
}

/* Small commands go where they cost no allocation; a sale with many offers does not fit there. One that follows
 * another is made elsewhere first, for its texts may lie in that. */
static bool encode(struct exchange *x, const struct command *c)
{
    static uint8_t made[COMMAND_SIZE_MAX];
    struct exchange_command *to = &x->command;
    if (to->size == 0) {
        to->size = command_encode(c, x->command_memory, sizeof x->command_memory);
        if (to->size > 0) {
            return true;
        }
    }
    size_t size = command_encode(c, made, sizeof made);
    exchange_free_command(x);
    if (size > sizeof x->command_memory) {
        to->bytes = check_malloc(size);
    }
    memcpy(to->bytes, made, size);
    to->size = size;
    return size > 0;
}

void upstream_submit_how(struct exchange *x, struct command *c, unsigned how,
                         exchange_reply_cb done)
{
    const char *bad = new_id_find_bad(c, false);
    if (bad != NULL) {
        problem_send(x, PROBLEM_INVALID_REQUEST, field_of_new(x, c, bad),
                     "Choose another ID: " NEW_ID_RULE ".");
        return;
    }
    if (c->key.len == 0) {
        c->key = x->key;
    }
    if (c->scope.len == 0) {
        c->scope = x->scope;
    }
    c->if_version = command_kind_is(c->kind, KIND_TAKES_CONDITION) ? x->if_version : 0;
    x->if_version = 0;      /* the steps that follow are of another version */
    c->author.from.len = 0; /* the node that takes it puts its author there */
    x->command.how = how;
    x->command.done = done;
    x->command.repeatable =
        c->key.len == 0 && ((how & UPSTREAM_REPEATABLE) != 0 ||
                            (command_kind_is(c->kind, KIND_REPEATABLE) && !names_version(c)));
    if (!encode(x, c)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "", "The values contradict each other.");
        return;
    }
    submit(x);
}
