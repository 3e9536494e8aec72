/* Denylist: users refused, by an operator or because of too many strikes. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

static void was_put(struct exchange *x, const struct command *c, const struct reply *r)
{
    /* Not under a key: see sale_edit.c. */
    if (r != NULL && r->result == RESULT_INVALID && x->key.len == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "/until",
                     "This time is in the past, so the denial would end immediately.");
        return;
    }
    if (!upstream_succeeded(x, c, r)) {
        return;
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "user_id", text, c->deny.user);
    json_put(&w, "denied", bool, true);
    json_put(&w, "reason", text, c->deny.reason);
    if (c->deny.until_ms != 0) {
        json_put(&w, "until", time, c->deny.until_ms);
    }
    body_send(x, &w, r->flags & REPLY_EXISTED ? 200 : 201);
}

void denylist_put(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct str user;
    struct command c = {.kind = COMMAND_DENY_PUT};
    c.deny.user = x->params[0];
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &c.deny.reason);
    json_read_time(&f, "until", false, &c.deny.until_ms);
    if (json_read_user(&f, "user_id", false, &user) && !str_equal(user, c.deny.user)) {
        json_fault_set(f.fault, "", "user_id", "This ID differs from the ID in the path.");
    }
    json_read_over(&f, "denied");
    json_read_over(&f, "strikes");
    if (body_is_good(x, &f)) {
        upstream_submit_how(x, &c, UPSTREAM_ALL, was_put);
    }
}

void denylist_remove(struct exchange *x)
{
    struct command c = {.kind = COMMAND_DENY_REMOVE};
    c.deny.user = x->params[0];
    c.deny.reason = STR_LITERAL("");
    upstream_submit(x, &c, upstream_answer_done);
}
