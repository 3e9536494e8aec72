/* Leases: named locks with an owner, an expiry and a fencing token that grows with every
 * acquisition. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

static void write_held(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "name", text, c->lease.name);
    json_put(&w, "owner", text, c->lease.owner);
    json_put(&w, "fencing_token", uint, r->token);
    json_put(&w, "expires_at", time, r->expires_ms);
    json_object_end(&w);
}

static void acquired(struct exchange *x, const struct command *c, const struct reply *r)
{
    write_held(x, c, r);
    response_location(x, "/v1/leases/{name}", c->lease.name, (struct str){"", 0});
    response_send(x, 201);
}

void leases_acquire(struct exchange *x)
{
    struct json_fields f = body_read(x);
    int64_t ttl = 0;
    struct command c = {.kind = COMMAND_LEASE_ACQUIRE};
    json_read_id(&f, "name", true, &c.lease.name);
    json_read_id(&f, "owner", true, &c.lease.owner);
    json_read_int(&f, "ttl_ms", true, 1, DURATION_MS_MAX, &ttl);
    c.lease.ttl_ms = (uint64_t)ttl;
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, acquired);
    }
}

static void renewed(struct exchange *x, const struct command *c, const struct reply *r)
{
    write_held(x, c, r);
    response_send(x, 200);
}

void leases_renew(struct exchange *x)
{
    struct json_fields f = body_read(x);
    int64_t ttl = 0, token = 0;
    struct command c = {.kind = COMMAND_LEASE_RENEW};
    c.lease.name = x->params[0];
    json_read_id(&f, "owner", true, &c.lease.owner);
    json_read_int(&f, "fencing_token", true, 1, INT64_MAX, &token);
    json_read_int(&f, "ttl_ms", true, 1, DURATION_MS_MAX, &ttl);
    c.lease.token = (uint64_t)token;
    c.lease.ttl_ms = (uint64_t)ttl;
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, renewed);
    }
}

void leases_release(struct exchange *x)
{
    struct str owner = exchange_query(x, "owner"), token = exchange_query(x, "fencing_token");
    struct command c = {.kind = COMMAND_LEASE_RELEASE};
    if (owner.ptr == NULL || !str_is_name(owner, ID_SIZE_MAX)) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:owner",
                     "owner is missing or is not a valid ID.");
        return;
    }
    for (uint32_t i = 0; i < token.len; i++) {
        char d = token.ptr[i];
        if (d < '0' || d > '9' || token.len > 18) {
            c.lease.token = 0;
            break;
        }
        c.lease.token = c.lease.token * 10 + (uint64_t)(d - '0');
    }
    if (c.lease.token == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:fencing_token",
                     "fencing_token is missing or is not a positive number.");
        return;
    }
    c.lease.name = x->params[0];
    c.lease.owner = owner;
    upstream_submit(x, &c, upstream_answer_done);
}
