/* One TLS session with an OpenSSL client in memory: how it ends, what it refuses, and what it says
 * about incomplete input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/kdf.h>

#include "tests/unit/gateway/tls_client.h"
#include "tests/unit/scratch.h"

#define FLOOD_MAX   100 /* records without data, after which a session must have failed */
#define HEADER_SIZE 5
#define TAG_SIZE    16

static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
static struct tls_server *server;
static SSL *client;
static struct tls_session *session;
static struct text received;            /* the data that the session has read */
static unsigned char client_secret[32]; /* of TLS 1.3, for records that OpenSSL does not send */

static int disconnect(void **state)
{
    (void)state;
    tls_session_destroy(session);
    SSL_free(client);
    text_close(&received);
    session = NULL;
    client = NULL;
    return 0;
}

static void key_log_cb(const SSL *ssl, const char *line)
{
    size_t size;
    (void)ssl;
    if (strstr(line, "CLIENT_TRAFFIC_SECRET_0 ") == line) {
        CHECK(OPENSSL_hexstr2buf_ex(client_secret, sizeof client_secret, &size,
                                    strrchr(line, ' ') + 1, '\0') == 1);
    }
}

static void connect_anew(int version)
{
    disconnect(NULL);
    client = tls_client_create(version);
    SSL_CTX_set_keylog_callback(SSL_get_SSL_CTX(client), key_log_cb);
    session = tls_client_connect(client, server);
}

static void write_text(const char *text)
{
    assert_int_equal(SSL_write(client, text, (int)strlen(text)), strlen(text));
}

static enum tls_result feed(const void *bytes, size_t size)
{
    char memory[64];
    struct out plain;
    out_init(&plain, memory, sizeof memory);
    enum tls_result result = tls_session_read(session, (struct str){bytes, (uint32_t)size}, &plain);
    text_append(&received, plain.data, plain.size);
    out_close(&plain);
    return result;
}

static void expect_a_response_arrives(void)
{
    struct text response = TEXT_INIT;
    assert_true(tls_session_write(session, STR_LITERAL("response"), NULL));
    assert_int_equal(tls_client_receive(client, session, &response), TLS_OK);
    assert_string_equal(text_cstring(&response), "response");
    text_close(&response);
}

/* ---- floods ---- */

static enum tls_result update_keys(int kind)
{
    assert_true(SSL_key_update(client, kind) == 1 && SSL_do_handshake(client) == 1);
    return tls_client_send(client, session, &received);
}

static void a_flood_of_key_updates_fails(void **state)
{
    (void)state;
    for (unsigned variant = 0; variant < 4; variant++) {
        int kind = variant & 1 ? SSL_KEY_UPDATE_REQUESTED : SSL_KEY_UPDATE_NOT_REQUESTED;
        unsigned count = 0;
        connect_anew(TLS1_3_VERSION);
        while (update_keys(kind) == TLS_OK) {
            assert_true(++count < FLOOD_MAX);
            if (variant & 2) { /* a byte of data does not pay for an update */
                write_text("x");
            }
        }
        assert_true(count > 10);
        assert_string_equal(tls_session_error(session), "too many records without data");
        assert_int_equal(feed("", 0), TLS_FAILED);
    }
}

static void a_long_session_may_update_its_keys(void **state)
{
    char request[300] = "";
    (void)state;
    memset(request, 'r', sizeof request - 1);
    connect_anew(TLS1_3_VERSION);
    for (unsigned round = 0; round < 5 * FLOOD_MAX; round++) {
        for (unsigned i = 0; i < 20; i++) {
            write_text(request);
        }
        assert_int_equal(update_keys(SSL_KEY_UPDATE_REQUESTED), TLS_OK);
        assert_int_equal(received.len, 20 * strlen(request));
        text_clear(&received);
        expect_a_response_arrives();
    }
}

/* HKDF-Expand-Label of RFC 8446 §7.1, with an empty context. */
static void derive(const char *label, unsigned char *out, size_t size)
{
    unsigned char info[32] = {0, (unsigned char)size, (unsigned char)strlen(label)};
    memcpy(info + 3, label, strlen(label) + 1);
    EVP_PKEY_CTX *c = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    CHECK(EVP_PKEY_derive_init(c) == 1 && EVP_PKEY_CTX_set_hkdf_md(c, EVP_sha256()) == 1 &&
          EVP_PKEY_CTX_set_hkdf_mode(c, EVP_KDF_HKDF_MODE_EXPAND_ONLY) == 1 &&
          EVP_PKEY_CTX_set1_hkdf_key(c, client_secret, sizeof client_secret) == 1 &&
          EVP_PKEY_CTX_add1_hkdf_info(c, info, info[2] + 4) == 1 &&
          EVP_PKEY_derive(c, out, &size) == 1);
    EVP_PKEY_CTX_free(c);
}

/* Sends the client's record of this number in TLS_AES_128_GCM_SHA256. */
static enum tls_result feed_record(uint8_t number, unsigned char type, struct str content)
{
    unsigned char key[16], iv[12], inner[8];
    int size = (int)content.len + 1, written;
    CHECK(content.len < sizeof inner);
    memcpy(inner, content.ptr, content.len);
    inner[content.len] = type;
    unsigned char record[HEADER_SIZE + sizeof inner + TAG_SIZE] = {
        SSL3_RT_APPLICATION_DATA, 3, 3, 0, (unsigned char)(size + TAG_SIZE)};
    unsigned char *body = record + HEADER_SIZE;
    derive("tls13 key", key, sizeof key);
    derive("tls13 iv", iv, sizeof iv);
    iv[sizeof iv - 1] ^= number;
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    CHECK(EVP_EncryptInit(c, EVP_aes_128_gcm(), key, iv) == 1 &&
          EVP_EncryptUpdate(c, NULL, &written, record, HEADER_SIZE) == 1 &&
          EVP_EncryptUpdate(c, body, &written, inner, size) == 1 &&
          EVP_EncryptFinal(c, body + size, &written) == 1 &&
          EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_GET_TAG, TAG_SIZE, body + size) == 1);
    EVP_CIPHER_CTX_free(c);
    return feed(record, HEADER_SIZE + (size_t)size + TAG_SIZE);
}

/* OpenSSL limits only consecutive empty records, so every tenth record here has data. */
static void a_flood_of_empty_records_fails(void **state)
{
    uint8_t count = 0;
    (void)state;
    connect_anew(TLS1_3_VERSION);
    while (feed_record(count, SSL3_RT_APPLICATION_DATA, (struct str){"x", count % 10 == 0}) ==
           TLS_OK) {
        assert_true(++count < FLOOD_MAX);
    }
    assert_true(received.len > 1);
    assert_string_equal(tls_session_error(session), "too many records without data");
}

static void renegotiation_is_refused(void **state)
{
    char memory[256];
    struct out wire;
    (void)state;
    out_init(&wire, memory, sizeof memory);
    connect_anew(TLS1_2_VERSION);
    assert_true(SSL_renegotiate(client) == 1 && SSL_do_handshake(client) < 0);
    assert_int_equal(tls_client_send(client, session, &received), TLS_OK);
    assert_true(tls_session_write(session, (struct str){NULL, 0}, &wire));
    assert_in_range(wire.size, HEADER_SIZE, 64); /* one alert, and no ServerHello */
    assert_int_equal(wire.data[0], SSL3_RT_ALERT);
    assert_int_equal(tls_client_give(client, (struct str){wire.data, (uint32_t)wire.size}, NULL),
                     TLS_FAILED);
    assert_int_equal(tls_client_send(client, session, &received), TLS_FAILED);
}

/* OpenSSL would hold memory that nobody counts, and refuse to write responses. */
static void a_part_of_a_late_handshake_message_fails(void **state)
{
    (void)state;
    connect_anew(TLS1_3_VERSION);
    assert_int_equal(feed_record(0, SSL3_RT_HANDSHAKE, STR_LITERAL("\x18\0\0\1")), TLS_FAILED);
    assert_string_equal(tls_session_error(session), "a late handshake message is fragmented");
}

static void a_key_update_may_arrive_byte_by_byte(void **state)
{
    struct text wire = TEXT_INIT;
    (void)state;
    connect_anew(TLS1_3_VERSION);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(SSL_key_update(client, SSL_KEY_UPDATE_REQUESTED) == 1 &&
                    SSL_do_handshake(client) == 1);
    }
    tls_client_take(client, &wire);
    for (size_t at = 0; at < wire.len; at++) {
        assert_int_equal(feed(wire.data + at, 1), TLS_OK);
    }
    expect_a_response_arrives();
    text_close(&wire);
}

/* ---- the end ---- */

static void the_server_may_write_after_close_notify(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        connect_anew(versions[i]);
        write_text("request");
        assert_int_equal(SSL_shutdown(client), 0);
        assert_int_equal(tls_client_send(client, session, &received), TLS_CLOSED);
        assert_string_equal(text_cstring(&received), "request");
        assert_null(tls_session_error(session));
        expect_a_response_arrives();
        tls_session_shutdown(session, NULL);
        assert_int_equal(tls_client_receive(client, session, NULL), TLS_CLOSED);
    }
}

static void a_fatal_alert_fails_the_session(void **state)
{
    static const char forged[HEADER_SIZE + 40] = {SSL3_RT_APPLICATION_DATA, 3, 3, 0, 40};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        connect_anew(versions[i]);
        write_text("request");
        /* The client answers this record with the alert bad_record_mac. */
        assert_int_equal(tls_client_give(client, (struct str){forged, sizeof forged}, NULL),
                         TLS_FAILED);
        assert_int_equal(tls_client_send(client, session, &received), TLS_FAILED);
        assert_string_equal(text_cstring(&received), "request");
        assert_non_null(strstr(tls_session_error(session), "alert bad record mac"));
        assert_false(tls_session_write(session, STR_LITERAL("response"), NULL));
        tls_session_shutdown(session, NULL);
        assert_false(tls_session_has_output(session));
    }
}

/* ---- sizes and splits ---- */

/* A new client whose first message offers so many bytes of protocol names. */
static void create_large_client(size_t size)
{
    struct text names = TEXT_INIT;
    while (names.len < size) {
        text_append_str(&names, STR_LITERAL("\x08http/1.1"));
    }
    disconnect(NULL);
    client = tls_client_create(TLS1_3_VERSION);
    CHECK(SSL_set_alpn_protos(client, (unsigned char *)names.data, (unsigned)names.len) == 0);
    text_close(&names);
}

static void a_handshake_has_a_largest_size(void **state)
{
    struct text hello = TEXT_INIT;
    (void)state;
    create_large_client(TLS_HANDSHAKE_SIZE_MAX - 2000);
    session = tls_client_connect(client, server);
    expect_a_response_arrives();

    create_large_client(TLS_HANDSHAKE_SIZE_MAX + 2000);
    session = tls_session_create(server);
    assert_int_equal(tls_client_receive(client, session, NULL), TLS_OK);
    tls_client_take(client, &hello);
    assert_int_equal(feed(hello.data, TLS_HANDSHAKE_SIZE_MAX), TLS_OK);
    assert_int_equal(feed(hello.data + TLS_HANDSHAKE_SIZE_MAX, 1), TLS_FAILED);
    assert_string_equal(tls_session_error(session), "the handshake is too large");
    assert_false(tls_session_has_replied(session));
    text_close(&hello);
}

/* OpenSSL allocates and clears the announced size at once. */
static void an_announced_hello_is_counted(void **state)
{
    static const char header[] = {SSL3_RT_HANDSHAKE, 3, 1, 0, 4, SSL3_MT_CLIENT_HELLO, 2, 0, 0};
    disconnect(state);
    session = tls_session_create(server);
    assert_int_equal(feed(header, sizeof header), TLS_OK);
    assert_true(tls_session_buffered_size(session) > 0x20000 + TLS_RECORD_SIZE);
}

static void a_handshake_is_incomplete_until_its_last_byte(void **state)
{
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        disconnect(state);
        client = tls_client_create(versions[i]);
        session = tls_session_create(server);
        for (unsigned flight = 0; flight < 2; flight++) {
            struct text wire = TEXT_INIT;
            assert_int_equal(tls_client_receive(client, session, NULL), TLS_OK);
            tls_client_take(client, &wire);
            for (size_t at = 0; at < wire.len; at++) {
                assert_true(tls_session_is_incomplete(session));
                assert_true(tls_session_buffered_size(session) > TLS_RECORD_SIZE);
                assert_int_equal(tls_session_has_replied(session), flight > 0);
                assert_int_equal(feed(wire.data + at, 1), TLS_OK);
            }
            text_close(&wire);
        }
        assert_false(tls_session_is_incomplete(session));
        expect_a_response_arrives();
        assert_int_equal(tls_session_buffered_size(session), 0);
    }
}

/* Sends two records, in two pieces. The first is long enough to need both bytes of its length.
 * Returns false if the records end at the split. */
static bool check_split(size_t split)
{
    char first[300] = "";
    struct text wire = TEXT_INIT;
    memset(first, 'f', sizeof first - 1);
    write_text(first);
    tls_client_take(client, &wire);
    size_t boundary = wire.len;
    write_text("second");
    tls_client_take(client, &wire);
    bool inside = split != 0 && split != boundary && split != wire.len, more = split < wire.len;

    text_clear(&received);
    assert_int_equal(feed(wire.data, split), TLS_OK);
    assert_int_equal(tls_session_is_incomplete(session), inside);
    assert_int_equal(tls_session_buffered_size(session) > 0, inside);
    assert_int_equal(received.len, split < boundary ? 0 : strlen(first) + (more ? 0 : 6));
    assert_int_equal(feed(wire.data + split, wire.len - split), TLS_OK);
    assert_false(tls_session_is_incomplete(session));
    assert_int_equal(received.len, strlen(first) + 6);
    assert_string_equal(received.data + strlen(first), "second");
    text_close(&wire);
    return more;
}

static void a_record_is_incomplete_at_every_split(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        size_t split = 0;
        connect_anew(versions[i]);
        while (check_split(split)) {
            split++;
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flood_of_key_updates_fails),
        cmocka_unit_test(a_long_session_may_update_its_keys),
        cmocka_unit_test(a_flood_of_empty_records_fails),
        cmocka_unit_test(renegotiation_is_refused),
        cmocka_unit_test(a_part_of_a_late_handshake_message_fails),
        cmocka_unit_test(a_key_update_may_arrive_byte_by_byte),
        cmocka_unit_test(the_server_may_write_after_close_notify),
        cmocka_unit_test(a_fatal_alert_fails_the_session),
        cmocka_unit_test(a_handshake_has_a_largest_size),
        cmocka_unit_test(an_announced_hello_is_counted),
        cmocka_unit_test(a_handshake_is_incomplete_until_its_last_byte),
        cmocka_unit_test(a_record_is_incomplete_at_every_split),
    };
    char directory[SCRATCH_SIZE];
    scratch_create(directory, "tls");
    server = tls_client_open_server(directory);
    scratch_remove(directory);
    int failed = cmocka_run_group_tests(tests, NULL, disconnect);
    tls_server_close(server);
    return failed;
}
