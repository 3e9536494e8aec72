/* An OpenSSL client in memory, and a server with a throwaway certificate, for tests of TLS. */
#ifndef TESTS_UNIT_GATEWAY_TLS_CLIENT_H
#define TESTS_UNIT_GATEWAY_TLS_CLIENT_H

#include <openssl/ssl.h>

#include "base/text.h"
#include "gateway/tls/tls_session.h"

/* OpenSSL's random numbers begin the same sequence again, and with them the sizes of signatures and tickets. */
void tls_client_fix_random(void);

/* Writes a self-signed certificate into the directory, and opens a server with it. */
struct tls_server *tls_client_open_server(const char *directory);

/* version: TLS1_2_VERSION or TLS1_3_VERSION. It accepts any certificate. Free it with SSL_free. */
SSL *tls_client_create(int version);
/* Appends what the client has sent since the last call. */
void tls_client_take(SSL *client, struct text *wire);
/* Gives it the server's bytes, which advances the handshake, and appends the data to plain. */
enum tls_result tls_client_give(SSL *client, struct str wire, struct text *plain);

/* Gives the session what the client has sent, and appends the data to plain, which may be NULL. */
enum tls_result tls_client_send(SSL *client, struct tls_session *session, struct text *plain);
/* Gives the client what waits in the session, and appends the data to plain, which may be NULL. */
enum tls_result tls_client_receive(SSL *client, struct tls_session *session, struct text *plain);
/* A new session that has completed its handshake with the client. */
struct tls_session *tls_client_connect(SSL *client, const struct tls_server *server);

#endif
