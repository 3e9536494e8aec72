#include "gateway/api/monitor/request_id.h"

#include "base/prng.h"

bool request_id_is_trace(struct str s)
{
    static const char zeros[] = "00000000000000000000000000000000";
    bool good = s.len == 55 && memcmp(s.ptr, "ff", 2) != 0 && memcmp(s.ptr + 3, zeros, 32) != 0 &&
                memcmp(s.ptr + 36, zeros, 16) != 0;
    for (uint32_t i = 0; good && i < s.len; i++) {
        bool dash = i == 2 || i == 35 || i == 52;
        char c = s.ptr[i];
        good = dash ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    return good;
}

void request_id_make(struct gateway *g, char id[static REQUEST_ID_SIZE])
{
    static const char hex[] = "0123456789abcdef";
    /* Trace samplers need the last digits to be uniformly distributed. Seeding is a bijection, so ids stay unique. */
    uint64_t number = prng_init(g->request_id_next++).s[0];
    memcpy(id, g->request_id_prefix, 16);
    for (int i = 31; i >= 16; i--) {
        id[i] = hex[number & 15];
        number >>= 4;
    }
}

void request_id_put_trace(struct exchange *x)
{
    struct out *h = &x->http.head;
    struct str trace = x->http.request.fields[FIELD_TRACEPARENT];
    if (trace.ptr == NULL) {
        return;
    }
    out_literal(h, "traceparent: ");
    if (request_id_is_trace(trace)) {
        out_str(h, trace);
    } else {
        char id[REQUEST_ID_SIZE];
        request_id_make(x->gateway, id);
        out_literal(h, "00-");
        out_bytes(h, id, sizeof id);
        out_char(h, '-');
        out_bytes(h, id, 16);
        out_literal(h, "-00");
    }
    out_literal(h, "\r\n");
}

void request_id_settle(struct exchange *x)
{
    struct str given = x->http.request.fields[FIELD_X_REQUEST_ID];
    if (given.ptr != NULL && str_is_identifier(given, REQUEST_ID_SIZE_MAX)) {
        memcpy(x->request_id, given.ptr, given.len);
        x->request_id_size = given.len;
        return;
    }
    request_id_make(x->gateway, x->request_id);
    x->request_id_size = REQUEST_ID_SIZE;
}
