/* See response_fields.h. */
#include "gateway/api/response_fields.h"

#include <stdarg.h>
#include <stdio.h>

#include "proto/record/order_id.h"

void response_field(struct exchange *x, const char *name, struct str value)
{
    out_str(&x->http.fields, str_from(name));
    out_literal(&x->http.fields, ": ");
    out_str(&x->http.fields, value);
    out_literal(&x->http.fields, "\r\n");
}

void response_fieldf(struct exchange *x, const char *name, const char *format, ...)
{
    char value[1024];
    va_list args;
    va_start(args, format);
    int n = vsnprintf(value, sizeof value, format, args);
    va_end(args);
    CHECK(n >= 0 && (size_t)n < sizeof value);
    response_field(x, name, (struct str){value, (uint32_t)n});
}

void response_encode(struct out *o, struct str part)
{
    for (uint32_t i = 0; i < part.len; i++) {
        unsigned char c = (unsigned char)part.ptr[i];
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            (c != '\0' && strchr("-._~", c) != NULL)) {
            out_char(o, (char)c);
        } else {
            out_format(o, "%%%02X", c);
        }
    }
}

void response_path(struct out *o, const char *pattern, const struct str *params, bool hides_user)
{
    for (const char *p = pattern; *p != '\0';) {
        size_t size = strcspn(p, p[0] == '{' ? "/" : "{");
        if (p[0] != '{' || (hides_user && strncmp(p, "{user}", size) == 0)) {
            out_bytes(o, p, size);
        } else {
            response_encode(o, *params);
        }
        params += p[0] == '{' ? 1 : 0;
        p += size;
    }
}

void response_location(struct exchange *x, const char *pattern, struct str first, struct str second)
{
    const struct str params[] = {first, second};
    out_literal(&x->http.fields, "Location: ");
    response_path(&x->http.fields, pattern, params, false);
    out_literal(&x->http.fields, "\r\n");
}

void response_location_order(struct exchange *x, uint64_t order)
{
    char id[ORDER_ID_TEXT_SIZE];
    order_id_format(order, id);
    out_literal(&x->http.fields, "Location: /v1/orders/");
    out_bytes(&x->http.fields, id, ORDER_ID_TEXT_SIZE - 1);
    out_literal(&x->http.fields, "\r\n");
}
