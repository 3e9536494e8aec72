/* Eligibilities: a user's right to order in a sale, at most one each. Granting is idempotent by
 * nature: the second time the right is there already. */
#include "gateway/api/handlers/handlers.h"

#include <stdio.h>

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/command_batch.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/record/new_id.h"
#include "proto/record/user_id.h"

#define GRANTS_BATCH_MAX 1000

static void granted(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && x->key.len == 0 && r->result == RESULT_INVALID) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "/use_by",
                     "This time is in the past, so the eligibility would expire immediately.");
        return;
    }
    if (!upstream_succeeded(x, c, r)) {
        return;
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "sale_id", text, c->eligibility.sale);
    json_put(&w, "user_id", text, c->eligibility.user);
    json_put(&w, "granted", bool, true);
    if (r->expires_ms != 0) {
        json_put(&w, "use_by", time, r->expires_ms);
    }
    response_location(x, "/v1/sales/{sale}/eligibilities/{user}", c->eligibility.sale,
                      c->eligibility.user);
    body_send(x, &w, r->flags & REPLY_EXISTED ? 200 : 201);
}

void eligibilities_grant(struct exchange *x)
{
    struct json_fields f = body_read(x);
    bool own = x->caller.role == ROLE_USER;
    struct command c = {.kind = COMMAND_ELIGIBILITY_GRANT, .eligibility = {.sale = x->params[0]}};
    json_read_user(&f, "user_id", !own, &c.eligibility.user);
    if (!own) {
        json_read_time(&f, "use_by", false, &c.eligibility.use_by_ms);
    }
    if (body_is_good(x, &f) &&
        body_settle_user(x, &c.eligibility.user, "Users can only request their own eligibility.")) {
        claims_submit(x, &c, UPSTREAM_ALL, granted);
    }
}

static void write_user(struct json_writer *w, const struct command *c)
{
    json_put(w, "user_id", text, c->eligibility.user);
}

static void write_grant(struct json_writer *w, const struct command *c, const struct reply *r)
{
    (void)c;
    json_put(w, "status", uint, (r->flags & REPLY_EXISTED) != 0 ? 200 : 201);
    if (r->expires_ms != 0) {
        json_put(w, "use_by", time, r->expires_ms);
    }
}

static const char *explain_grant(const struct reply *r)
{
    return r->result == RESULT_INVALID ? "The time in use_by is in the past." : NULL;
}

/* Writes the id of element i, or sets a fault. */
static void read_user(struct json_fields *f, const json_t *users, size_t i,
                      char id[static ID_SIZE_MAX + 1])
{
    const json_t *value = json_array_get(users, i);
    struct str name = {json_string_value(value), (uint32_t)json_string_length(value)};
    bool is_id = name.ptr != NULL && user_id_make(name, id);
    if (!is_id || !new_id_is_good(str_from(id))) {
        char position[24];
        snprintf(position, sizeof position, "%zu", i);
        json_fault_set(f->fault, "/user_ids", position,
                       is_id ? "Choose another ID: " NEW_ID_RULE "." : USER_RULE);
    }
}

void eligibilities_batch(struct exchange *x)
{
    static const struct command_batch_format format = {write_user, write_grant, explain_grant};
    char id[ID_SIZE_MAX + 1] = "";
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ELIGIBILITY_GRANT,
                        .scope = x->scope,
                        .eligibility = {.sale = x->params[0]}};
    const json_t *users = json_read_objects(&f, "user_ids", 1, GRANTS_BATCH_MAX);
    size_t count = json_array_size(users);
    json_read_time(&f, "use_by", false, &c.eligibility.use_by_ms);
    for (size_t i = 0; i < count; i++) {
        read_user(&f, users, i, id);
    }
    if (!body_is_good(x, &f)) {
        return;
    }
    struct command_batch *b = command_batch_create(x, count, &format);
    for (size_t i = 0; i < count; i++) {
        read_user(&f, users, i, id);
        c.eligibility.user = str_from(id);
        command_batch_add(b, &c);
    }
    command_batch_submit(b);
}

void eligibilities_get(struct exchange *x)
{
    if (x->caller.role == ROLE_USER && !str_equal(x->params[1], str_from(x->caller.name))) {
        problem_send(x, PROBLEM_FORBIDDEN, "path:user",
                     "Users can only see their own eligibility.");
        return;
    }
    reads_pass_one(x);
}

void eligibilities_revoke(struct exchange *x)
{
    struct command c = {.kind = COMMAND_ELIGIBILITY_REVOKE};
    c.eligibility.sale = x->params[0];
    c.eligibility.user = x->params[1];
    upstream_submit(x, &c, upstream_answer_done);
}
