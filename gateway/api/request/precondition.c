/* Owns: what preconditions mean, and looking at resources for them.
 *
 * Happy path: If-Match with one ETag, or `*` for what has none → the state machine compares, in the same step as the
 * change, so of two requests that expect the same one is refused.
 * What it cannot compare (several ETags, those of If-None-Match) is looked at in front of the handler. The version that
 * was found is then the one that is expected. */
#include "gateway/api/request/precondition.h"

#include "gateway/api/request/route_parts.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

/* The state machine compares: in the command's own field, or because each command of this kind can name what it
 * expects. Nothing can change what is always there. */
static bool is_by_command(const struct exchange *x)
{
    return x->route->subject != ABOUT_PLACE && !(x->route->flags & ROUTE_BY_FIELD);
}

/* ---- what only the resource itself can tell ---- */

static void refuse(struct exchange *x, uint64_t present, bool match)
{
    enum precondition_subject about = x->route->subject;
    if (present != 0 && route_has_version(about)) {
        struct reply stale = {.result = RESULT_STALE_VERSION,
                              .version = command_if_definition(present)};
        problem_send_reply(x, &stale);
        return;
    }
    problem_send(
        x, PROBLEM_STALE_VERSION, match ? "header:If-Match" : "header:If-None-Match",
        !match ? "The resource already exists, so If-None-Match: * fails."
        : about == ABOUT_SKU || about == ABOUT_SALE
            ? "The resource does not exist, so If-Match: * fails. Create it with If-None-Match: *."
            : "The resource does not exist, so If-Match: * fails.");
}

/* The state machine refused because what has no ETag is there, or is not. */
static bool refused(struct exchange *x, const struct reply *r)
{
    bool match = x->http.request.fields[FIELD_IF_MATCH].ptr != NULL;
    if (r->result != RESULT_STALE_VERSION || route_has_version(x->route->subject)) {
        return false;
    }
    refuse(x, match ? 0 : 1, match);
    return true;
}

/* present: the version of the resource; 1 where it has none, 0 if it does not exist. */
static void look(struct exchange *x, uint64_t present)
{
    struct route_tags match = route_read_tags(x, FIELD_IF_MATCH, present);
    struct route_tags none = route_read_tags(x, FIELD_IF_NONE_MATCH, present);
    bool has_version = route_has_version(x->route->subject);
    bool is_put = x->route->method == HTTP_PUT;
    bool by_field = (x->route->flags & ROUTE_BY_FIELD) != 0;
    bool is_missing = present == 0 && has_version && !is_put; /* the handler says so */
    bool can_expect = by_field || is_by_command(x);
    if (match.given && !is_missing && (present == 0 || !(match.any || match.found_strong))) {
        if (present != 0 && can_expect) { /* refused there, unless the key has an answer already */
            x->expected_version = x->if_version = match.version;
            x->route->handle(x);
        } else {
            refuse(x, present, true);
        }
        return;
    }
    if (none.given && present != 0 && (none.any || (has_version && none.found))) {
        refuse(x, present, false);
        return;
    }
    if (match.given && !match.any) {
        x->expected_version = present;
        x->if_version = can_expect ? present : 0;
    } else if (present == 0 && is_put && by_field) {
        x->expected_version = 0; /* it is created, which the answer says */
    }
    x->route->handle(x);
}

static uint64_t sku_version(const struct exchange *x, const Holdfast__Sku *s)
{
    return x->route->subject == ABOUT_STOCK ? command_if_stock(s->version, s->received)
                                            : s->version;
}

static void found(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_absent(r)) {
        look(x, 0);
        return;
    }
    if (!upstream_found(x, r)) {
        return;
    }
    switch ((int)r->body_case) { /* an int: the others are not asked for */
    case HOLDFAST__RESPONSE__BODY_SALES:
        look(x, r->sales->items[0]->version);
        return;
    case HOLDFAST__RESPONSE__BODY_SKUS:
        look(x, sku_version(x, r->skus->items[0]));
        return;
    case HOLDFAST__RESPONSE__BODY_ORDERS:
        look(x, r->orders->items[0]->version);
        return;
    case HOLDFAST__RESPONSE__BODY_DENIALS:
        look(x, r->denials->items[0]->denied ? 1 : 0);
        return;
    case HOLDFAST__RESPONSE__BODY_BUYER:
        look(x, x->route->subject == ABOUT_RIGHT
                    ? r->buyer->eligibility != NULL && r->buyer->eligibility->granted
                    : r->buyer->entry != NULL && r->buyer->entry->state == ENTRY_WAITING);
        return;
    default: /* a lease */
        look(x, 1);
    }
}

static void read_resource(struct exchange *x)
{
    static const Holdfast__Request__BodyCase gets[] = {
        [ABOUT_SKU] = HOLDFAST__REQUEST__BODY_GET_SKU,
        [ABOUT_STOCK] = HOLDFAST__REQUEST__BODY_GET_SKU,
        [ABOUT_SALE] = HOLDFAST__REQUEST__BODY_GET_SALE,
        [ABOUT_ORDER] = HOLDFAST__REQUEST__BODY_GET_ORDER,
        [ABOUT_DENIAL] = HOLDFAST__REQUEST__BODY_GET_DENIAL,
        [ABOUT_RIGHT] = HOLDFAST__REQUEST__BODY_GET_BUYER,
        [ABOUT_ENTRY] = HOLDFAST__REQUEST__BODY_GET_BUYER,
        [ABOUT_LEASE] = HOLDFAST__REQUEST__BODY_GET_LEASE,
    };
    upstream_get(x, gets[x->route->subject], UPSTREAM_NEWEST | UPSTREAM_ALL, found);
}

/* ---- who decides ---- */

/* What the next command shall expect, if the state machine can compare it; 0: it cannot. */
static uint64_t expectation(const struct exchange *x, const struct route_tags *match,
                            const struct route_tags *none)
{
    if (!is_by_command(x)) {
        return 0;
    } else if (!route_has_version(x->route->subject)) {
        return match->any ? COMMAND_IF_PRESENT : none->any ? COMMAND_IF_ABSENT : 0;
    }
    return match->versions == 1 && !none->given ? match->version : 0;
}

void precondition_run(struct exchange *x)
{
    const struct str *fields = x->http.request.fields;
    if (x->route->method == HTTP_GET ||
        (fields[FIELD_IF_MATCH].ptr == NULL && fields[FIELD_IF_NONE_MATCH].ptr == NULL)) {
        x->route->handle(x);
        return;
    }
    const struct route *r = x->route;
    struct route_tags match = route_read_tags(x, FIELD_IF_MATCH, 0);
    struct route_tags none = route_read_tags(x, FIELD_IF_NONE_MATCH, 0);
    bool has_version = route_has_version(r->subject);
    x->if_version = expectation(x, &match, &none);
    x->command.on_refusal = refused;
    bool by_field = (r->flags & ROUTE_BY_FIELD) != 0 && x->expected_version != COMMAND_VERSION_ANY;
    /* It exists, or the handler refuses; no ETag is that of a resource without any. */
    bool holds = (!match.given || (match.any && has_version && r->method != HTTP_PUT)) &&
                 (!none.given || (!none.any && !has_version));
    if (r->subject == ABOUT_PLACE || x->if_version != 0 || by_field || holds) {
        x->route->handle(x);
    } else {
        read_resource(x);
    }
}

int64_t precondition_sold(const struct exchange *x)
{
    return route_read_tags(x, FIELD_IF_MATCH, x->expected_version).sold;
}

int64_t precondition_received(const struct exchange *x)
{
    /* Refunds of oversold units can make it negative, and the ETag has only its low bits. */
    int64_t units = (int64_t)(x->expected_version & COMMAND_IF_UNITS);
    return units <= STOCK_MAX ? units : units - (int64_t)COMMAND_IF_UNITS - 1;
}
