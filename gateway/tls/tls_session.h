/* tls_session: the server's end of one TLS connection, as a function from bytes to bytes. It has no
 * socket and never waits.
 *
 * Whatever TLS itself has to send (handshake messages, tickets, alerts) stays in the session until
 * the next tls_session_write puts it in front of the application's data. */
#ifndef GATEWAY_TLS_SESSION_H
#define GATEWAY_TLS_SESSION_H

#include <stdbool.h>

#include "base/out.h"
#include "gateway/tls/tls_server.h"

#define TLS_FIRST_BYTE         0x16  /* of every connection: the type of a handshake record */
#define TLS_RECORD_SIZE        16384 /* of application data in one record, at most */
#define TLS_HANDSHAKE_SIZE_MAX 32768 /* received until the handshake is complete */

enum tls_result {
    TLS_OK,
    TLS_CLOSED, /* the client has sent close_notify; the server may still write */
    TLS_FAILED, /* an alert may be waiting; nothing else can be read or written */
};

struct tls_session;

struct tls_session *tls_session_create(const struct tls_server *server);
/* NULL is allowed. */
void tls_session_destroy(struct tls_session *t);

/* Consumes all of input, which advances the handshake, and appends the data of complete records to
 * plain: at most input.len + TLS_RECORD_SIZE bytes. That data is valid whatever the result. */
enum tls_result tls_session_read(struct tls_session *t, struct str input, struct out *plain);
/* Appends to wire what is waiting, followed by the encrypted data, which may be empty. If wire is
 * NULL, the data waits too. Data needs an established session. Returns false if the session has
 * failed. */
bool tls_session_write(struct tls_session *t, struct str data, struct out *wire);
/* Appends to wire what is waiting, followed by close_notify if the session is established. */
void tls_session_shutdown(struct tls_session *t, struct out *wire);

/* Whether the server has answered the client's first message. */
bool tls_session_has_replied(const struct tls_session *t);
bool tls_session_is_established(const struct tls_session *t);
bool tls_session_is_resumed(const struct tls_session *t);
bool tls_session_is_http2(const struct tls_session *t);
bool tls_session_has_output(const struct tls_session *t);
/* Whether the client owes the rest of the handshake or of a record. */
bool tls_session_is_incomplete(const struct tls_session *t);
/* The memory, beyond that of an idle session, which the session holds until the client goes on. */
size_t tls_session_buffered_size(const struct tls_session *t);
/* Why the session has failed. */
const char *tls_session_error(const struct tls_session *t);

#endif
