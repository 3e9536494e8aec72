/* Owns: which class a request is of, who its client is, and how a refusal is worded.
 *
 * Happy path: admit_head → the body arrives → admit_request → the handler. The end of the exchange gives the place
 * back, or the response if the request has no token. */
#include "gateway/api/request/admit.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/config/options.h"
#include "base/log.h"
#include "gateway/admission/forwarded.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/route_parts.h"
#include "gateway/api/response.h"

#define AGAIN_AFTER_MS 1000 /* when a place will be free, nobody knows */

_Static_assert(ADMISSION_ANONYMOUS_MAX < CLIENT_CALLS_MAX, "node reads are left for buyers");

static bool is_probe(const struct route *r)
{
    return r->handle == health_live || r->handle == health_ready || r->handle == health_version;
}

static enum request_class class_of(const struct exchange *x)
{
    const struct route *r = x->route;
    if (x->http.listener->number != LISTENER_PUBLIC || is_probe(r)) {
        return CLASS_SERVICE;
    }
    if (r->flags & ROUTE_FILE || r->handle == health_openapi) {
        return CLASS_FILES;
    }
    if (!route_is_read(r)) {
        return CLASS_ORDERS;
    }
    bool waits = r->handle == sales_events || exchange_query(x, "wait").ptr != NULL ||
                 exchange_query(x, "min_index").ptr != NULL;
    return waits ? CLASS_WAITS : CLASS_READS;
}

/* Kinds of names: two clients of different kinds never count together. */
enum { NAME_ADDRESS, NAME_USER, NAME_KEY };

static void identify(struct exchange *x)
{
    const struct gateway *g = x->gateway;
    struct admission_ticket *t = &x->ticket;
    uint8_t address[PEER_ADDRESS_SIZE];
    memcpy(address, x->client, sizeof address);
    peer_truncate(address);
    t->address = admission_name(&g->admission, NAME_ADDRESS, address, sizeof address);
    t->is_user = x->caller.role == ROLE_USER;
    if (x->caller.role != ROLE_ANYONE) {
        t->caller = admission_name(&g->admission, t->is_user ? NAME_USER : NAME_KEY, x->caller.name,
                                   strlen(x->caller.name));
        x->http.client = (struct http_client){
            .name = t->caller, .is_authenticated = true, .is_trusted = !t->is_user};
    } else if (memcmp(x->client, x->http.address, sizeof x->client) != 0) {
        x->http.client.name = t->address; /* behind a proxy */
    }
}

static enum problem problem_of(enum admission_verdict v)
{
    static const enum problem problems[ADMISSION_VERDICTS] = {
        [ADMISSION_GRANTED] = PROBLEM_NONE,
        [ADMISSION_CLIENT_FULL] = PROBLEM_TOO_MANY_IN_FLIGHT,
        [ADMISSION_CLASS_FULL] = PROBLEM_QUEUE_FULL,
        [ADMISSION_TOO_FAST] = PROBLEM_RATE_LIMITED,
    };
    return problems[v];
}

static struct str sale_in_path(const struct exchange *x)
{
    bool names_sale = x->route != NULL && strncmp(x->route->pattern, "/v1/sales/{sale}", 16) == 0;
    return names_sale ? x->params[0] : STR_LITERAL("");
}

static bool is_payment_event(const struct exchange *x)
{
    return x->route != NULL && x->route->handle == payments_event;
}

/* The head of a real webhook looks like a forged one, so none is refused before it is complete. */
static void announce(struct exchange *x)
{
    const struct http_request *r = &x->http.request;
    bool is_webhook = is_payment_event(x) || x->ticket.class == CLASS_FORWARD_EVENTS;
    bool may_wait = r->chunked || r->content_length > 0 || x->http.http2_stream != NULL;
    if (may_wait && !is_webhook) {
        x->refusal = problem_of(
            admission_announce(&x->gateway->admission, &x->ticket, sale_in_path(x), uv_hrtime()));
    }
}

void admit_head(struct exchange *x)
{
    /* Probes and metrics are answered immediately, so they cannot keep a slot. */
    bool is_monitoring = (x->route->listeners & 1u << LISTENER_MONITORING) != 0;
    x->ticket.class = class_of(x);
    x->ticket.route = (int)route_number(x->route);
    x->ticket.is_anonymous = x->caller.role == ROLE_ANYONE && !is_monitoring;
    x->ticket.is_stream = x->route->handle == sales_events;
    identify(x);
    announce(x);
}

void admit_forwarded_head(struct exchange *x, bool is_event)
{
    x->ticket.class = is_event ? CLASS_FORWARD_EVENTS : CLASS_FORWARD;
    x->ticket.route = (int)ROUTE_NUMBER_FORWARD;
    x->ticket.is_anonymous = true;
    identify(x);
    announce(x);
}

void admit_request(struct exchange *x)
{
    struct gateway *g = x->gateway;
    const struct http_request *r = &x->http.request;
    if (x->refusal != PROBLEM_NONE) {
        return;
    }
    /* A forged event counts as anonymous, and its handler refuses it. */
    if (is_payment_event(x)) {
        x->signature = webhook_verify(
            &g->payment_secrets, r->fields[FIELD_WEBHOOK_ID], r->fields[FIELD_WEBHOOK_TIMESTAMP],
            r->fields[FIELD_WEBHOOK_SIGNATURE], r->body, clock_wall_ms() / 1000);
        x->ticket.is_anonymous = x->signature != WEBHOOK_OK;
    }
    x->refusal =
        problem_of(admission_enter(&g->admission, &x->ticket, sale_in_path(x), uv_hrtime()));
}

void admit_answer_refusal(struct exchange *x)
{
    const struct admission_ticket *t = &x->ticket;
    char detail[LIMIT_TEXT_SIZE_MAX + 128];
    uint64_t wait_ms = AGAIN_AFTER_MS;
    if (t->limit != NULL) {
        snprintf(detail, sizeof detail, "The request was not executed. It exceeds this limit: %s.",
                 t->limit->text);
        wait_ms = t->state.wait_ns > 0 ? (t->state.wait_ns + 999999) / 1000000 : wait_ms;
    } else {
        snprintf(detail, sizeof detail, "The request was not executed. %s",
                 x->refusal == PROBLEM_TOO_MANY_IN_FLIGHT
                     ? "Wait for the responses to your other requests, or send fewer concurrent "
                       "requests."
                     : "Try again later.");
    }
    problem_send_retry(x, x->refusal, detail, wait_ms);
}

bool admit_sale(struct exchange *x, struct str sale)
{
    struct admission *a = &x->gateway->admission;
    enum admission_verdict v = admission_enter_sale(a, &x->ticket, sale, uv_hrtime());
    if (v == ADMISSION_GRANTED) {
        return true;
    }
    x->refusal = problem_of(v);
    admit_answer_refusal(x);
    return false;
}

/* Probes have no limits, so none is found for them. */
static int find_route(struct str method, struct str pattern)
{
    for (size_t i = 0; i < routes_count; i++) {
        if (!is_probe(&routes[i]) && str_equal(pattern, str_from(routes[i].pattern)) &&
            str_equal(method, str_from(llhttp_method_name((llhttp_method_t)routes[i].method)))) {
            return (int)i;
        }
    }
    return -1;
}

int admit_set_limits(struct gateway *g, const struct option_list *texts)
{
    static struct limit limits[LIMITS_MAX];
    char why[128];
    _Static_assert(OPTION_LIST_MAX <= LIMITS_MAX, "each item has a place");
    for (size_t i = 0; i < texts->count; i++) {
        if (!limit_parse(&limits[i], texts->items[i], find_route, why, sizeof why)) {
            log_error("limit \"%s\": %s", texts->items[i], why);
            return -1;
        }
    }
    if (g != NULL) {
        admission_set_limits(&g->admission, limits, texts->count);
    }
    return 0;
}
