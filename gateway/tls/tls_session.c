/* Owns: one OpenSSL session, and the BIO through which it reads borrowed bytes and appends to a
 * buffer. See tls_session.h.
 *
 * The boundaries of incoming records are tracked here as well, because OpenSSL does not tell whether
 * it holds a part of a record, or how many records without data it has processed.
 *
 * Failure modes: a handshake that is too large, or a flood of key updates, alerts or empty records,
 * fails the session. They would cost memory or CPU time without ever reaching a request limit. So does
 * a part of a handshake message after the handshake: OpenSSL would write nothing until the rest came. */
#include "gateway/tls/tls_session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>

#define HEADER_SIZE 5 /* of a record: type, version and length */

/* A session may receive this many records without data, and one more for each EMPTY_EARNED_SIZE
 * bytes of data. */
#define EMPTY_RECORDS_MAX 64
#define EMPTY_EARNED_SIZE 4096

/* What OpenSSL 3.0 allocates while a handshake or a record is incomplete. */
#define HANDSHAKE_MEMORY (48u << 10)
#define RECORD_MEMORY    (17u << 10)
/* In addition, for the largest size that the first four bytes of a ClientHello can announce. */
#define HELLO_MEMORY (172u << 10)

struct tls_session {
    SSL *ssl;
    struct str input; /* borrowed during tls_session_read */
    struct out *wire; /* borrowed during a write; NULL: output goes to `waiting` */
    struct out waiting;
    char waiting_memory[8];
    bool starved; /* OpenSSL has asked for more input than there is */
    bool replied, established;
    const char *error; /* NULL: the session has not failed */

    uint32_t header_size; /* received of the current record's header */
    uint32_t body_left;
    uint64_t records, data_records, data_size, handshake_size;
};

/* ---- the BIO ---- */

static int bio_read(BIO *bio, char *to, size_t capacity, size_t *size)
{
    struct tls_session *t = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    *size = capacity < t->input.len ? capacity : t->input.len;
    if (*size == 0) {
        t->starved = true;
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(to, t->input.ptr, *size);
    t->input.ptr += *size;
    t->input.len -= (uint32_t)*size;
    return 1;
}

static int bio_write(BIO *bio, const char *data, size_t size, size_t *written)
{
    struct tls_session *t = BIO_get_data(bio);
    out_bytes(t->wire != NULL ? t->wire : &t->waiting, data, size);
    t->replied = true;
    *written = size;
    return 1;
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO *create_bio(struct tls_session *t)
{
    static BIO_METHOD *method;
    if (method == NULL) {
        method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "tls_session");
        CHECK(method != NULL && BIO_meth_set_read_ex(method, bio_read) == 1 &&
              BIO_meth_set_write_ex(method, bio_write) == 1 &&
              BIO_meth_set_ctrl(method, bio_control) == 1);
    }
    BIO *bio = BIO_new(method);
    CHECK(bio != NULL);
    BIO_set_data(bio, t);
    BIO_set_init(bio, 1);
    return bio;
}

/* ---- life ---- */

static void clear_waiting(struct tls_session *t)
{
    out_close(&t->waiting);
    out_init(&t->waiting, t->waiting_memory, sizeof t->waiting_memory);
}

struct tls_session *tls_session_create(const struct tls_server *server)
{
    struct tls_session *t = check_calloc(1, sizeof *t);
    BIO *bio = create_bio(t);
    clear_waiting(t);
    t->ssl = SSL_new(tls_server_context(server));
    CHECK(t->ssl != NULL);
    SSL_set_bio(t->ssl, bio, bio);
    SSL_set_accept_state(t->ssl);
    return t;
}

void tls_session_destroy(struct tls_session *t)
{
    if (t != NULL) {
        SSL_free(t->ssl);
        out_close(&t->waiting);
        free(t);
    }
}

/* why: NULL for OpenSSL's reason. */
static enum tls_result fail(struct tls_session *t, const char *why)
{
    why = why != NULL ? why : ERR_reason_error_string(ERR_peek_last_error());
    t->error = why != NULL ? why : "protocol error";
    ERR_clear_error();
    return TLS_FAILED;
}

/* ---- reading ---- */

static void track_records(struct tls_session *t, const char *bytes, uint32_t size)
{
    for (uint32_t at = 0; at < size;) {
        if (t->header_size < HEADER_SIZE) {
            /* The last two bytes of the header are the length of the body. */
            t->body_left = (t->body_left << 8 | (uint8_t)bytes[at++]) & 0xFFFF;
            t->header_size++;
        } else {
            uint32_t step = t->body_left < size - at ? t->body_left : size - at;
            t->body_left -= step;
            at += step;
        }
        if (t->header_size == HEADER_SIZE && t->body_left == 0) {
            t->header_size = 0;
            t->records++;
        }
    }
}

/* Processes input until it is used up or one record has yielded data. */
static enum tls_result read_record(struct tls_session *t, struct out *plain)
{
    size_t size = 0;
    t->starved = false;
    if (!t->established) {
        uint32_t before = t->input.len;
        t->established = SSL_do_handshake(t->ssl) == 1;
        t->handshake_size += before - t->input.len;
        if (t->handshake_size > TLS_HANDSHAKE_SIZE_MAX) {
            return fail(t, "the handshake is too large");
        }
        return t->established || t->starved ? TLS_OK : fail(t, NULL);
    }
    if (SSL_read_ex(t->ssl, out_reserve(plain, TLS_RECORD_SIZE), TLS_RECORD_SIZE, &size) == 1) {
        out_grow(plain, size);
        t->data_records++;
        t->data_size += size;
        return TLS_OK;
    }
    if (t->starved) {
        return SSL_in_init(t->ssl) ? fail(t, "a late handshake message is fragmented") : TLS_OK;
    }
    /* A fatal alert counts as a shutdown too, but it puts the session back into its initial state. */
    bool closed = (SSL_get_shutdown(t->ssl) & SSL_RECEIVED_SHUTDOWN) != 0 && !SSL_in_init(t->ssl);
    return closed ? TLS_CLOSED : fail(t, NULL);
}

enum tls_result tls_session_read(struct tls_session *t, struct str input, struct out *plain)
{
    enum tls_result result = t->error != NULL ? TLS_FAILED : TLS_OK;
    t->input = input;
    while (result == TLS_OK && t->input.len > 0) {
        result = read_record(t, plain);
    }
    t->input = (struct str){NULL, 0};
    track_records(t, input.ptr, input.len);
    if (result == TLS_OK &&
        t->records > t->data_records + EMPTY_RECORDS_MAX + t->data_size / EMPTY_EARNED_SIZE) {
        return fail(t, "too many records without data");
    }
    return result;
}

/* ---- writing ---- */

static void take_waiting(struct tls_session *t, struct out *wire)
{
    if (wire != NULL && t->waiting.size > 0) {
        out_bytes(wire, t->waiting.data, t->waiting.size);
        clear_waiting(t);
    }
}

bool tls_session_write(struct tls_session *t, struct str data, struct out *wire)
{
    size_t written;
    take_waiting(t, wire);
    if (data.len > 0 && t->error == NULL) {
        CHECK(t->established);
        t->wire = wire;
        if (SSL_write_ex(t->ssl, data.ptr, data.len, &written) != 1) {
            fail(t, NULL);
        }
        t->wire = NULL;
    }
    return t->error == NULL;
}

void tls_session_shutdown(struct tls_session *t, struct out *wire)
{
    if (t->established && t->error == NULL && SSL_shutdown(t->ssl) < 0) {
        fail(t, NULL);
    }
    take_waiting(t, wire);
}

/* ---- state ---- */

bool tls_session_has_replied(const struct tls_session *t)
{
    return t->replied;
}

bool tls_session_is_established(const struct tls_session *t)
{
    return t->established;
}

bool tls_session_is_resumed(const struct tls_session *t)
{
    return SSL_session_reused(t->ssl) == 1;
}

bool tls_session_is_http2(const struct tls_session *t)
{
    const unsigned char *protocol;
    unsigned size;
    SSL_get0_alpn_selected(t->ssl, &protocol, &size);
    return str_equal((struct str){(const char *)protocol, size}, STR_LITERAL("h2"));
}

bool tls_session_has_output(const struct tls_session *t)
{
    return t->waiting.size > 0;
}

bool tls_session_is_incomplete(const struct tls_session *t)
{
    return !t->established || t->header_size > 0;
}

size_t tls_session_buffered_size(const struct tls_session *t)
{
    size_t size = !t->established ? HANDSHAKE_MEMORY : t->header_size > 0 ? RECORD_MEMORY : 0;
    if (!t->established && SSL_get_state(t->ssl) == TLS_ST_SR_CLNT_HELLO) {
        size += HELLO_MEMORY;
    }
    return size + t->waiting.size;
}

const char *tls_session_error(const struct tls_session *t)
{
    return t->error;
}
