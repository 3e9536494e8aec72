/* Owns: what the header fields of a request say: who asks, under which key, how long to wait. Media
 * types: route_media.c. Preconditions: route_condition.c.
 *
 * Failure modes: each becomes the refusal that docs/reference/problems.md names. Preferences (RFC 7240) alone
 * are never refused: what is not understood is passed over. */
#include "gateway/api/request/route_parts.h"

#include <strings.h>

#include "base/clock.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/secrets.h"
#include "proto/record/new_id.h"

/* The draft says a quoted string (an sf-string); a bare one is taken too. */
bool route_read_key(struct exchange *x)
{
    struct str key = x->http.request.fields[FIELD_IDEMPOTENCY_KEY];
    if (!(x->route->flags & (ROUTE_KEY | ROUTE_KEY_OPTIONAL))) {
        return true;
    }
    if (key.ptr == NULL) {
        return !(x->route->flags & ROUTE_KEY) ||
               route_refuse(
                   x, PROBLEM_IDEMPOTENCY_KEY_MISSING, "header:Idempotency-Key",
                   "Generate a key for this request, and send the same key with every retry.");
    }
    if (key.len >= 2 && key.ptr[0] == '"' && key.ptr[key.len - 1] == '"') {
        key = (struct str){key.ptr + 1, key.len - 2};
    }
    if (!str_is_identifier(key, KEY_SIZE_MAX)) {
        return route_refuse(
            x, PROBLEM_INVALID_REQUEST, "header:Idempotency-Key",
            "A key must have 1 to 128 characters from A-Z a-z 0-9 . _ : @ | + ~ -.");
    }
    if (!new_id_is_good(key)) { /* its outcome has a URL */
        return route_refuse(x, PROBLEM_INVALID_REQUEST, "header:Idempotency-Key",
                            "Choose another key: " NEW_ID_RULE ".");
    }
    x->key = key;
    return true;
}

static bool parse_seconds(struct str s, uint64_t max_ms, uint64_t *out_ms)
{
    uint64_t value;
    if (s.len > 6 || !str_to_u64(s, &value)) {
        return false;
    }
    *out_ms = value * 1000 < max_ms ? value * 1000 : max_ms;
    return true;
}

/* RFC 7240: what is not known or malformed is passed over. */
static bool prefer_element(void *ctx, struct str element)
{
    struct exchange *x = ctx;
    if (http_is_word(element, "respond-async")) {
        x->respond_async = true;
    } else if (element.len > 5 && strncasecmp(element.ptr, "wait=", 5) == 0 && !x->wait_given) {
        x->wait_given = parse_seconds((struct str){element.ptr + 5, element.len - 5},
                                      x->gateway->wait_max_ms, &x->wait_ms);
    }
    return true;
}

bool route_read_wait(struct exchange *x)
{
    x->wait_ms = x->gateway->wait_ms;
    http_field_list(&x->http.request, FIELD_PREFER, prefer_element, x);
    if (x->wait_ms == 0 && !x->respond_async) {
        x->wait_ms = x->gateway->wait_ms; /* not waiting at all is only possible with 202 */
    }
    struct str wait = exchange_query(x, "wait");
    if (wait.ptr != NULL && !parse_seconds(wait, x->gateway->wait_max_ms, &x->wait_ms)) {
        return route_refuse(x, PROBLEM_INVALID_REQUEST, "query:wait",
                            "wait must be a whole number of seconds.");
    }
    return true;
}

static void set_scope(struct exchange *x)
{
    bool user = x->caller.role == ROLE_USER;
    struct str name = str_from(x->caller.name);
    memcpy(x->scope_text, user ? "u:" : "k:", 2);
    memcpy(x->scope_text + 2, name.ptr, name.len);
    x->scope = (struct str){x->scope_text, name.len + 2};
}

static bool refuse_role(struct exchange *x)
{
    char needed[128], own[16];
    roles_list(x->route->roles, needed, sizeof needed);
    roles_list((unsigned)x->caller.role, own, sizeof own);
    if (x->caller.role == ROLE_USER) {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "This request needs an API key with the role %s; a user token is not enough.",
                 needed);
    } else if ((x->route->roles & ROLE_ANYONE) != 0) {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "The key of %s has the role %s, which cannot read sales. Send the request without "
                 "a key to get the public view.",
                 x->caller.name, own);
    } else {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "This request needs an API key with the role %s. The key of %s has the role %s.",
                 needed, x->caller.name, own);
    }
    return route_refuse(x, PROBLEM_FORBIDDEN, NULL, x->refusal_memory);
}

/* Returns NULL, or what is wrong. */
static const char *identify(const struct exchange *x, struct route_identity *who)
{
    struct gateway *g = x->gateway;
    if (!who->is_read) {
        who->is_read = true;
        who->wrong = auth_identify(&g->keys, &g->tokens, g->auth_cache,
                                   x->http.request.fields[FIELD_AUTHORIZATION],
                                   clock_wall_ms() / 1000, &who->caller);
    }
    return who->wrong;
}

bool route_is_open_to_caller(const struct exchange *x, const struct route *r,
                             struct route_identity *who)
{
    if (r->public_roles == 0 || x->http.listener->number != LISTENER_PUBLIC) {
        return false;
    }
    if (identify(x, who) != NULL) {
        return true;
    }
    /* A browser's preflight for a buyer has no token. */
    return route_is_served(r, LISTENER_PUBLIC,
                           who->caller.role == ROLE_ANYONE ? ROLE_USER : who->caller.role);
}

/* What a shop key may do beyond a back end needs a shop/ credential. The nodes would accept a payment from any gateway,
 * but a shop system that can confirm orders and cannot refund them is half set up, and should learn that at once. */
static bool check_credential(struct exchange *x)
{
    if (x->caller.role != ROLE_SHOP || (x->route->roles & ROLE_BACKEND) != 0 ||
        x->gateway->credential_kind != CREDENTIAL_GATEWAY) {
        return true;
    }
    return route_refuse(x, PROBLEM_FORBIDDEN, NULL,
                        "The request was not executed. This gateway has a credential gateway/NAME, "
                        "which does not permit this request. " SECRETS_SHOP_CURE ".");
}

bool route_read_caller(struct exchange *x, struct route_identity *who)
{
    if (x->route->flags & (ROUTE_BODY_RAW | ROUTE_FILE)) {
        return true; /* the signature says who, or it does not matter */
    }
    const char *wrong = identify(x, who);
    x->caller = who->caller;
    if (wrong != NULL) {
        return route_refuse(x, PROBLEM_UNAUTHENTICATED, "header:Authorization", wrong);
    }
    set_scope(x);
    if (x->route->roles & (unsigned)x->caller.role) {
        return check_credential(x);
    }
    return x->caller.role == ROLE_ANYONE
               ? route_refuse(x, PROBLEM_UNAUTHENTICATED, "header:Authorization",
                              "Send an API key or a user token: Authorization: Bearer …")
               : refuse_role(x);
}
