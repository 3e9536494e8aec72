/* Owns: the bytes of an answer's head, and the bodies of problems.
 *
 * Happy path: a handler writes x->http.body → response_send composes the head → the connection writes
 * both with everything else that is ready, in order.
 *
 * Refuses: to put anything into a body that a replay of the same key could not give again: log
 * index, request id and stock witness are header fields. */
#include "gateway/api/response.h"

#include <stdio.h>
#include <xxhash.h>

#include "gateway/api/monitor/access_log.h"
#include "gateway/api/monitor/change_log.h"
#include "gateway/api/monitor/request_id.h"
#include "gateway/api/request/routes.h"
#include "proto/command/command.h"
#include "proto/record/order_id.h"

#define FIELD_SIZE        32
#define OPENING_SPREAD_MS 1000
#define REFUSED_AGAIN_MS  5000 /* units come back, and pauses end */

static void put_hsts(struct exchange *x)
{
    if (x->http.encrypted && x->gateway->hsts[0] != '\0') {
        response_field(x, "Strict-Transport-Security", str_from(x->gateway->hsts));
    }
}

/* What each answer of the API says in its head. */
static void write_common_fields(struct exchange *x)
{
    struct out *h = &x->http.head;
    out_literal(h, "X-Request-Id: ");
    out_bytes(h, x->request_id, x->request_id_size);
    out_literal(h, "\r\nHoldfast-Log-Index: ");
    out_u64(h, x->log_index != 0 ? x->log_index : client_shown_index(x->gateway->client));
    out_literal(h, "\r\nX-Content-Type-Options: nosniff\r\n");
    put_hsts(x);
    request_id_put_trace(x);
    cors_write_fields(x);
    if (x->replayed) {
        out_literal(h, "Idempotency-Replayed: true\r\n");
    }
}

/* RateLimit fields, if a limit of the operator's applies. */
static void put_limit(struct exchange *x)
{
    const struct admission_ticket *t = &x->ticket;
    const struct limit *l = t->limit;
    if (l == NULL || l->rate.interval_ns == 0 ||
        t->generation != x->gateway->admission.generation) {
        return;
    }
    /* draft-ietf-httpapi-ratelimit-headers-10: quota, window, what remains, time until it is whole */
    uint64_t window_s = (l->rate.interval_ns * l->rate.burst + 999999999) / 1000000000;
    uint64_t whole_s = (t->state.whole_ns + 999999999) / 1000000000;
    response_fieldf(x, "RateLimit-Policy", "\"%s\";q=%u;w=%llu", l->text, l->rate.burst,
                    (unsigned long long)window_s);
    response_fieldf(x, "RateLimit", "\"%s\";r=%u;t=%llu", l->text, t->state.remaining,
                    (unsigned long long)whole_s);
}

/* By route and status, with the duration from the first byte read. */
static void count_answer(const struct exchange *x)
{
    size_t number = exchange_is_forwarded(x) ? ROUTE_NUMBER_FORWARD : route_number(x->route);
    struct route_stats *s = &x->gateway->stats[number];
    histogram_add(&s->duration_ns, uv_hrtime() - x->http.started_ns);
    s->codes[x->http.status_place]++;
    size_t size = x->http.head.size + x->http.fields.size + x->http.body.size;
    s->answer_size = size > s->answer_size ? size : s->answer_size - (s->answer_size - size) / 16;
}

/* Without a token, a client cannot keep a slot by leaving its response unread. The response counts
 * against buffers-max instead. */
static void end_answer(struct exchange *x)
{
    if (x->ticket.caller == 0 && !x->http.has_more) {
        admission_leave(&x->gateway->admission, &x->ticket);
    }
    http_answer_end(&x->http);
}

void response_send(struct exchange *x, int status)
{
    struct gateway *g = x->gateway;
    client_show_index(g->client, x->log_index);
    client_show_index(g->client, x->shown_index);
    request_id_settle(x);
    put_limit(x);
    http_answer_begin(&x->http, status,
                      str_from(x->content_type != NULL ? x->content_type : "application/json"));
    write_common_fields(x);
    count_answer(x);
    change_log_answer(x, status);
    access_log_answer(g->access_log, x, status);
    end_answer(x);
}

void response_send_forwarded(struct exchange *x, int status)
{
    request_id_settle(x);
    response_field(x, "X-Request-Id", (struct str){x->request_id, x->request_id_size});
    put_hsts(x);
    http_answer_begin(&x->http, status, STR_LITERAL(""));
    count_answer(x);
    access_log_answer(x->gateway->access_log, x, status);
    end_answer(x);
}

void response_send_events(struct exchange *x)
{
    x->content_type = "text/event-stream";
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_field(x, "X-Accel-Buffering", STR_LITERAL("no")); /* nginx would gather events */
    response_send(x, 200);
}

struct etag_search {
    struct str tag; /* with its quotes */
    bool found;
};

static bool is_wanted(void *ctx, struct str element)
{
    struct etag_search *s = ctx;
    /* A write's answer has the version alone. */
    bool is_version = element.len >= 3 && element.ptr[0] == '"' && element.len < s->tag.len &&
                      s->tag.ptr[element.len - 1] == '.' && element.ptr[element.len - 1] == '"' &&
                      memcmp(element.ptr, s->tag.ptr, element.len - 1) == 0;
    s->found = s->found || is_version || str_equal(element, s->tag) ||
               str_equal(element, STR_LITERAL("*"));
    return !s->found;
}

/* If-Match of a read: false when this version is not the one that is asked for. */
static bool is_asked_for(const struct exchange *x, struct str tag)
{
    struct etag_search search = {tag, x->http.request.fields[FIELD_IF_MATCH].ptr == NULL};
    http_field_list(&x->http.request, FIELD_IF_MATCH, is_wanted, &search);
    return search.found;
}

static bool etag_matches(void *ctx, struct str element)
{
    struct etag_search *s = ctx;
    if (element.len > 2 && element.ptr[0] == 'W' && element.ptr[1] == '/') {
        element = (struct str){element.ptr + 2, element.len - 2}; /* weak comparison: RFC 9110 */
    }
    s->found = s->found || str_equal(element, s->tag) || str_equal(element, STR_LITERAL("*"));
    return !s->found;
}

void response_make_tag(char tag[static RESPONSE_TAG_SIZE], uint64_t version, struct str body)
{
    snprintf(tag, RESPONSE_TAG_SIZE, "\"%llu.%016llx\"", (unsigned long long)version,
             (unsigned long long)XXH3_64bits(body.ptr, body.len));
}

static bool is_cached(const struct exchange *x, struct str tag)
{
    struct etag_search search = {tag, false};
    http_field_list(&x->http.request, FIELD_IF_NONE_MATCH, etag_matches, &search);
    return search.found;
}

void response_send_tagged(struct exchange *x, struct str tag)
{
    response_field(x, "ETag", tag);
    response_send(x, is_cached(x, tag) ? 304 : 200);
}

static void refuse_other_version(struct exchange *x, uint64_t version)
{
    struct reply stale = {.result = RESULT_STALE_VERSION, .version = version};
    x->http.fields.size = 0; /* they are about the version that there is */
    problem_send_reply(x, &stale);
}

void response_send_versioned(struct exchange *x, uint64_t version)
{
    char tag[RESPONSE_TAG_SIZE];
    response_make_tag(tag, version, (struct str){x->http.body.data, (uint32_t)x->http.body.size});
    if (!is_asked_for(x, str_from(tag))) {
        refuse_other_version(x, version);
        return;
    }
    response_send_tagged(x, str_from(tag));
}

void response_send_sku(struct exchange *x, const Holdfast__Sku *sku)
{
    uint64_t stock = command_if_stock(sku->version, sku->received);
    unsigned long long version = command_if_definition(stock);
    unsigned long long received = stock & COMMAND_IF_UNITS;
    unsigned long long hash = XXH3_64bits(x->http.body.data, x->http.body.size);
    char tag[2 * RESPONSE_TAG_SIZE];
    snprintf(tag, sizeof tag, "\"%llu.%llu.%lld.%016llx\"", version, received, (long long)sku->sold,
             hash);
    if (!is_asked_for(x, str_from(tag))) {
        refuse_other_version(x, version);
        return;
    }
    response_send_tagged(x, str_from(tag));
}

/* ---- problems ---- */

void problem_open(struct json_writer *w, enum problem p, const char *detail)
{
    const struct problem_info *info = problem_info(p);
    json_object_begin(w);
    json_put(w, "type", ready, STR_LITERAL("\"/problems/"));
    out_str(w->out, str_from(info->slug)); /* letters and dashes */
    out_char(w->out, '"');
    json_put(w, "title", text, str_from(info->title));
    json_put(w, "status", uint, info->status);
    json_put(w, "code", text, str_from(info->code));
    if (detail != NULL) {
        json_put(w, "detail", text, str_from(detail));
    }
}

struct json_writer problem_begin(struct exchange *x, enum problem p, const char *detail)
{
    /* Not only emptied: it may be lent from a constant, or from what other answers are lent from, too. */
    out_close(&x->http.body);
    out_init(&x->http.body, x->http.body_memory, sizeof x->http.body_memory);
    x->problem = p;
    x->content_type = "application/problem+json";
    struct json_writer w = json_writer_init(&x->http.body);
    problem_open(&w, p, detail);
    return w;
}

/* What a caller could authenticate with (RFC 9110 §11.6.1); RFC 6750 §3 for Bearer. */
static void put_challenge(struct exchange *x, enum problem p)
{
    bool refused = x->http.request.fields[FIELD_AUTHORIZATION].ptr != NULL;
    response_field(x, "WWW-Authenticate",
                   p != PROBLEM_UNAUTHENTICATED ? STR_LITERAL("StandardWebhooks realm=\"holdfast\"")
                   : refused ? STR_LITERAL("Bearer realm=\"holdfast\", error=\"invalid_token\"")
                             : STR_LITERAL("Bearer realm=\"holdfast\""));
}

void problem_end(struct exchange *x, struct json_writer *w, enum problem p)
{
    json_object_end(w);
    if (problem_info(p)->status == 401) {
        put_challenge(x, p);
    }
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_send(x, problem_info(p)->status);
}

void problem_send(struct exchange *x, enum problem p, const char *field, const char *detail)
{
    struct json_writer w = problem_begin(x, p, detail);
    if (field != NULL) {
        json_put(&w, "field", text, str_from(field));
    }
    problem_end(x, &w, p);
}

void problem_send_gone_order(struct exchange *x, const char *detail)
{
    struct json_writer w = problem_begin(x, PROBLEM_NOT_FOUND, detail);
    json_put(&w, "subject", text, STR_LITERAL("order"));
    problem_end(x, &w, PROBLEM_NOT_FOUND);
}

/* Whether a node that is some milliseconds behind may have said that it does not exist. Not of an order: its id tells
 * how far the node must be. */
static bool may_be_too_new(const struct exchange *x)
{
    uint8_t method = x->http.request.method;
    return x->log_index != 0 && x->caller.role != ROLE_ANYONE && x->order_id == 0 &&
           (method == HTTP_GET || method == HTTP_HEAD) &&
           !str_equal(exchange_query(x, "consistency"), STR_LITERAL("strong")) &&
           exchange_query(x, "min_index").ptr == NULL;
}

void problem_send_missing(struct exchange *x, const char *subject)
{
    /* The response is the same for a draft and for a sale that does not exist, so it reveals neither. */
    if (x->caller.role == ROLE_ANYONE && x->http.listener->number == LISTENER_ADMIN &&
        subject != NULL && strcmp(subject, "sale") == 0) {
        problem_send(x, PROBLEM_UNAUTHENTICATED, "header:Authorization",
                     "There is no such public sale. To read a draft or a catalogue, send an API "
                     "key: Authorization: Bearer …");
        return;
    }
    char detail[192] = "The requested resource does not exist.";
    if (subject != NULL) {
        snprintf(detail, sizeof detail, "There is no such %s.%s",
                 strcmp(subject, "sku") == 0 ? "SKU" : subject,
                 may_be_too_new(x) ? " If it was just created through another gateway, set "
                                     "`min_index` to the Holdfast-Log-Index of that response."
                                   : "");
    }
    struct json_writer w = problem_begin(x, PROBLEM_NOT_FOUND, detail);
    if (subject != NULL) {
        json_put(&w, "subject", text, str_from(subject));
    }
    problem_end(x, &w, PROBLEM_NOT_FOUND);
}

void problem_send_fault(struct exchange *x, const struct json_fault *fault)
{
    CHECK(fault->set);
    problem_send(x, PROBLEM_INVALID_REQUEST, fault->field, fault->detail);
}

/* After any other status than 200 an EventSource would never try again. */
static void put_off_events(struct exchange *x, enum problem p, uint64_t retry_after_ms)
{
    out_format(&x->http.body, ": %s\nretry: %llu\n\n", problem_info(p)->code,
               (unsigned long long)retry_after_ms);
    response_send_events(x);
}

static void put_retry_after(struct exchange *x, uint64_t ms)
{
    out_literal(&x->http.fields, "Retry-After: ");
    out_u64(&x->http.fields, (ms + 999) / 1000);
    out_literal(&x->http.fields, "\r\n");
}

void problem_send_retry(struct exchange *x, enum problem p, const char *detail,
                        uint64_t retry_after_ms)
{
    retry_after_ms = retry_after_ms > 0 ? retry_after_ms : 1000;
    if (x->route != NULL && strcmp(x->route->media, "text/event-stream") == 0) {
        put_off_events(x, p, retry_after_ms);
        return;
    }
    put_retry_after(x, retry_after_ms);
    struct json_writer w = problem_begin(x, p, detail);
    json_put(&w, "retry_after_ms", uint, retry_after_ms);
    problem_end(x, &w, p);
}

/* Where the request has what the engine found invalid. NULL: the reply does not say. */
static const char *invalid_field(const struct exchange *x, const struct reply *r,
                                 char text[static FIELD_SIZE])
{
    switch ((enum invalid_request)r->detail) {
    case INVALID_TOO_MANY_LINES:
    case INVALID_TOO_MANY_UNITS:
        return "/lines";
    case INVALID_PRICE_NOT_ALLOWED:
    case INVALID_SECOND_PRICE:
    case INVALID_PRICE_MISSING:
    case INVALID_PRICE_IS_FIXED:
        snprintf(text, FIELD_SIZE, "/lines/%u/unit_price", (unsigned)r->line - 1);
        return text;
    case INVALID_IN_CATALOGUE:
        return strstr(x->route->pattern, "{sale}") != NULL ? "path:sale" : "/if_sold_out";
    case INVALID_KIND_IS_FIXED:
        return "/catalogue";
    }
    return NULL;
}

void problem_put_reply_fields(const struct exchange *x, struct json_writer *w,
                              const struct reply *r)
{
    char text[FIELD_SIZE];
    const char *invalid = r->result == RESULT_INVALID ? invalid_field(x, r, text) : NULL;
    if (invalid != NULL) {
        json_put(w, "field", text, str_from(invalid));
    }
    const struct problem_fields f = problem_fields_of(r);
    bool hidden = x->caller.role == ROLE_USER && (r->flags & REPLY_AVAILABLE_HIDDEN) != 0;
    for (size_t i = 0; i < f.count; i++) {
        const struct problem_field *field = &f.at[i];
        if (hidden && strcmp(field->name, "available") == 0) {
            continue;
        }
        json_key(w, str_from(field->name));
        if (field->text[0] != '\0') {
            json_text(w, str_from(field->text));
        } else {
            json_int(w, field->number);
        }
    }
}

void problem_write(struct json_writer *w, enum problem p, const char *detail,
                   uint64_t retry_after_ms)
{
    problem_open(w, p, detail);
    if (retry_after_ms != 0) {
        json_put(w, "retry_after_ms", uint, retry_after_ms);
    }
    json_object_end(w);
}

void problem_write_reply(const struct exchange *x, struct json_writer *w, const struct reply *r)
{
    char text[PROBLEM_TEXT_SIZE];
    problem_open(w, problem_of_result((enum result)r->result),
                 problem_fill(r, problem_says_of(r).detail, text));
    problem_put_reply_fields(x, w, r);
    json_object_end(w);
}

/* What the request was about tells more than the reply. NULL: it does not. */
static const char *request_detail(const struct exchange *x, const struct reply *r,
                                  char text[static PROBLEM_TEXT_SIZE])
{
    if (r->result == RESULT_STALE_VERSION && x->expected_version == 0) {
        return "The resource already exists. To replace it, send If-Match with the ETag that GET "
               "returns.";
    }
    if (r->result == RESULT_SOLD_OUT && x->caller.role == ROLE_USER &&
        command_kind_of(x->command.bytes, x->command.size) == COMMAND_ORDER_EXCHANGE) {
        return "These units are sold out, or kept for another sale, a draw or a waiting line. The "
               "order is unchanged. Contact the shop, which may be able to make the exchange.";
    }
    struct command c;
    bool names_sku = r->result == RESULT_NOT_FOUND && r->detail == SUBJECT_SKU;
    bool changes_closed_sale = r->result == RESULT_SALE_CLOSED && x->caller.role != ROLE_USER;
    bool is_shipment =
        r->result == RESULT_SHIPMENT_TOO_LARGE || r->result == RESULT_ORDER_NOT_SHIPPABLE;
    bool has_command = (names_sku || changes_closed_sale || is_shipment) && x->command.size > 0 &&
                       command_decode(&c, x->command.bytes, x->command.size) == 0;
    return has_command ? problem_of_command(r, &c, text) : NULL;
}

bool response_is_first_try(const struct exchange *x)
{
    return x->caller.role == ROLE_USER &&
           str_equal(x->http.request.fields[FIELD_FIRST_TRY], STR_LITERAL("1"));
}

/* After the opening within a second, for nobody shall be late; else so that a crowd does not come back at once. 0: it is
 * not said. */
static uint64_t again_ms(const struct exchange *x, const struct reply *r)
{
    struct gateway *g = x->gateway;
    if (result_is_try_again(r->result) || !response_is_first_try(x)) {
        return result_is_try_again(r->result) ? PROBLEM_RETRY_MS : 0;
    }
    int64_t now_ms = client_time_ms(g->client);
    if (r->result == RESULT_SALE_NOT_OPEN && now_ms != 0) {
        return (uint64_t)(r->opens_ms > now_ms ? r->opens_ms - now_ms : 0) +
               prng_below(&g->pace.prng, OPENING_SPREAD_MS) + 1;
    }
    return r->result == RESULT_SOLD_OUT || r->result == RESULT_SALE_PAUSED
               ? pace_book_ms(&g->pace, uv_now(g->http.loop), REFUSED_AGAIN_MS)
               : 0;
}

static void send_refusal(struct exchange *x, const struct reply *r, const char *detail,
                         bool retry_same_key)
{
    enum problem p = problem_of_result((enum result)r->result);
    uint64_t retry_after_ms = again_ms(x, r);
    if (retry_after_ms != 0) {
        put_retry_after(x, retry_after_ms);
    }
    struct json_writer w = problem_begin(x, p, detail);
    problem_put_reply_fields(x, &w, r);
    if (retry_after_ms != 0 && !result_is_try_again(r->result)) { /* else it is one of the fields */
        json_put(&w, "retry_after_ms", uint, retry_after_ms);
    }
    if (retry_same_key) {
        json_put(&w, "retry_same_key", bool, true);
    }
    problem_end(x, &w, p);
}

void problem_send_reply(struct exchange *x, const struct reply *r)
{
    char text[PROBLEM_TEXT_SIZE];
    const char *detail = request_detail(x, r, text);
    send_refusal(x, r, detail != NULL ? detail : problem_fill(r, problem_says_of(r).detail, text),
                 false);
}

void problem_send_early(struct exchange *x, const struct reply *r)
{
    send_refusal(x, r,
                 "This refusal is not stored. Use the same Idempotency-Key for the next attempt: "
                 "if a proxy or browser sent this request twice, the order may exist.",
                 true);
}
