/* Whose API key a request has, and what it may do: programs and pages need not try, which the audit log would note. */
#include "gateway/api/handlers/handlers.h"

#include <stdio.h>

#include "gateway/api/request/body.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "proto/json/api_keys.h"

static void write_route(struct json_writer *w, const struct route *r)
{
    char text[160];
    snprintf(text, sizeof text, "%s %s", llhttp_method_name((llhttp_method_t)r->method),
             r->pattern);
    json_text(w, str_from(text));
}

void caller_get(struct exchange *x)
{
    char role[32];
    struct json_writer w = body_begin(x);
    roles_list((unsigned)x->caller.role, role, sizeof role);
    json_put(&w, "name", text, str_from(x->caller.name));
    json_put(&w, "role", text, str_from(role));
    json_key(&w, STR_LITERAL("routes"));
    json_array_begin(&w);
    for (size_t i = 0; i < routes_count; i++) {
        const struct route *r = &routes[i];
        if ((r->roles & (unsigned)x->caller.role) &&
            route_is_served(r, x->http.listener->number, x->caller.role)) {
            write_route(&w, r);
        }
    }
    json_array_end(&w);
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    body_send(x, &w, 200);
}
