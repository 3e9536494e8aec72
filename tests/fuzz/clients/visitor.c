/* See visitor.h. */
#include "tests/fuzz/clients/visitor.h"

#include "gateway/http/connection.h"
#include "tests/fuzz/clients/frames.h"
#include "tests/fuzz/http_world.h"

static struct str str_of(const struct text *t)
{
    return (struct str){text_cstring(t), (uint32_t)t->len};
}

void visitor_connect(struct visitor *v, struct listener *l, const char *address,
                     enum visitor_protocol protocol)
{
    void *from = &v->peer.address;
    CHECK(uv_ip4_addr(address, 1, from) == 0 || uv_ip6_addr(address, 1, from) == 0);
    v->peer.window = SIZE_MAX;
    v->protocol = protocol;
    if (protocol != VISITOR_HTTP) {
        v->tls = tls_client_create(TLS1_3_VERSION);
    }
    if (protocol == VISITOR_HTTP2) {
        CHECK(SSL_set_alpn_protos(v->tls, (const uint8_t *)"\x02h2", 3) == 0);
        text_append_str(&v->unsent, STR_LITERAL(FRAMES_PREFACE));
    }
    memory_uv_offer_peer(&v->peer);
    CHECK(connection_accept(l, CONNECTION_ACCEPTED) == 0);
}

/* Writes the fields with these texts after each name and after each value. */
static void write_fields(const struct visitor *v, const struct visitor_request *request,
                         unsigned idempotency_key, const char *colon, const char *end,
                         struct text *out)
{
    if (request->key != NULL) {
        text_appendf(out, "authorization%sBearer %s%s", colon, request->key, end);
    }
    if (request->body != NULL) {
        text_appendf(out, "idempotency-key%sc%u%s", colon, idempotency_key, end);
        text_appendf(out, "content-type%sapplication/json%s", colon, end);
    }
    if (request->expects_continue) {
        text_appendf(out, "expect%s100-continue%s", colon, end);
    }
    if (v->forwarded_for != 0) {
        text_appendf(out, "x-forwarded-for%s203.0.113.%u%s", colon, v->forwarded_for, end);
    }
    if (v->head_padding > 0) {
        text_appendf(out, "cookie%s%0*d%s", colon, (int)v->head_padding, 0, end);
    }
}

void visitor_add_request(struct visitor *v, const struct visitor_request *request,
                         unsigned idempotency_key)
{
    struct text fields = TEXT_INIT, body = TEXT_INIT;
    if (request->body != NULL) {
        text_appendf(&body, "%s%*s", request->body, (int)v->body_padding, "");
    }
    if (v->protocol == VISITOR_HTTP2) {
        v->stream = v->stream == 0 ? 1 : (uint16_t)(v->stream + 2);
        write_fields(v, request, idempotency_key, "\n", "\n", &fields);
        frames_add_head(&v->unsent, v->stream, request->method, request->path,
                        text_cstring(&fields));
        if (request->body != NULL) {
            frames_add_body(&v->unsent, v->stream, str_of(&body));
        }
    } else {
        write_fields(v, request, idempotency_key, ": ", "\r\n", &fields);
        text_appendf(&v->unsent, "%s %s HTTP/1.1\r\nhost: h\r\n%scontent-length: %zu\r\n\r\n%s",
                     request->method, request->path, text_cstring(&fields), body.len,
                     text_cstring(&body));
    }
    text_close(&fields);
    text_close(&body);
}

/* Returns whether the visitor can send requests. */
static bool receive(struct visitor *v)
{
    bool is_ready = true;
    if (v->tls == NULL) {
        text_append_str(&v->responses, str_of(&v->peer.received));
    } else {
        enum tls_result result = tls_client_give(v->tls, str_of(&v->peer.received), &v->responses);
        CHECK(result != TLS_FAILED);
        is_ready = result == TLS_OK && SSL_is_init_finished(v->tls);
    }
    text_clear(&v->peer.received);
    return is_ready;
}

bool visitor_transfer(struct visitor *v)
{
    struct text wire = TEXT_INIT;
    if (v->peer.tcp == NULL || v->has_ended) {
        return false;
    }
    if (receive(v) && v->unsent.len > v->withheld_size) {
        size_t size = v->unsent.len - v->withheld_size;
        if (v->tls != NULL) {
            CHECK(SSL_write(v->tls, v->unsent.data, (int)size) == (int)size);
        } else {
            text_append(&wire, v->unsent.data, size);
        }
        memmove(v->unsent.data, v->unsent.data + size, v->withheld_size);
        v->unsent.len = v->withheld_size;
    }
    if (v->tls != NULL) {
        tls_client_take(v->tls, &wire);
    }
    bool sends = wire.len > 0;
    if (sends) {
        memory_uv_give(v->peer.tcp, wire.data, wire.len);
    }
    text_close(&wire);
    return sends;
}

void visitor_finish(struct visitor *v)
{
    bool may_be_cut_off = v->peer.is_behind || v->peer.is_reset;
    CHECK(v->peer.tcp == NULL);
    (void)receive(v);
    if (v->protocol == VISITOR_HTTP2) {
        frames_check(&v->responses, may_be_cut_off);
    } else if (!may_be_cut_off) {
        struct str left = str_of(&v->responses);
        for (struct http_answer answer; http_answer_next(&left, &answer);) {
            CHECK(answer.status != 500);
        }
    }
    SSL_free(v->tls);
    text_close(&v->peer.received);
    text_close(&v->unsent);
    text_close(&v->responses);
    *v = (struct visitor){0};
}
