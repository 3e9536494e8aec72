/* See body.h. */
#include "gateway/api/request/body.h"

#include "gateway/api/response.h"

struct json_fields body_read(struct exchange *x)
{
    struct json_fields f;
    struct str body = x->http.request.body;
    json_decref(x->document); /* of the same request, which is handled once more */
    json_read_body(body.len > 0 ? body : STR_LITERAL("{}"), &x->document, &f, &x->fault);
    return f;
}

bool body_is_refused(struct exchange *x)
{
    if (x->fault.set) {
        problem_send_fault(x, &x->fault);
    }
    return x->fault.set;
}

bool body_is_good(struct exchange *x, struct json_fields *f)
{
    json_read_end(f);
    return !body_is_refused(x);
}

bool body_is_empty(struct exchange *x)
{
    struct json_fields f = body_read(x);
    return body_is_good(x, &f);
}

bool body_settle_user(struct exchange *x, struct str *user, const char *refusal)
{
    struct str own = str_from(x->caller.role == ROLE_USER ? x->caller.name : "");
    if (own.len == 0 && user->len == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "/user_id", "This field is missing.");
        return false;
    }
    if (own.len > 0 && user->len > 0 && !str_equal(*user, own)) {
        problem_send(x, PROBLEM_FORBIDDEN, "/user_id", refusal);
        return false;
    }
    *user = own.len > 0 ? own : *user;
    return true;
}

struct json_writer body_begin(struct exchange *x)
{
    struct json_writer w = json_writer_init(&x->http.body);
    json_object_begin(&w);
    return w;
}

void body_send(struct exchange *x, struct json_writer *w, int status)
{
    json_object_end(w);
    response_send(x, status);
}
