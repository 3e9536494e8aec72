/* tls_server: what all TLS connections of a gateway share: the protocol settings and the
 * certificate, which is loaded again when its files change. */
#ifndef GATEWAY_TLS_SERVER_H
#define GATEWAY_TLS_SERVER_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#define TLS_SERVER_POLL_MS 1000 /* how often the files are checked for changes */

struct tls_server;

/* Copies the paths. Returns NULL after logging why the certificate or the key cannot be used. */
struct tls_server *tls_server_open(const char *chain_path, const char *key_path,
                                   bool accepts_expired);
/* Lets clients choose HTTP/2 by ALPN. */
void tls_server_offer_http2(struct tls_server *t);
/* Sessions that have begun go on. NULL is allowed. */
void tls_server_close(struct tls_server *t);

/* Rotates the ticket keys, and loads the files if they have changed. If they cannot be used, that
 * is logged once and the previous certificate stays in use. Call it at least once a second.
 * Returns whether it has loaded a certificate. */
bool tls_server_tick(struct tls_server *t, uint64_t monotonic_ms);
/* From now on tls_server_tick does not look at the files. */
void tls_server_stop_polling(struct tls_server *t);

/* The context for a new session. */
SSL_CTX *tls_server_context(const struct tls_server *t);
/* When the certificate in use expires, on the wall clock. */
int64_t tls_server_expires_ms(const struct tls_server *t);
/* Whether its renewal is overdue: less than a fifth of its lifetime, and less than 14 days, remain.
 * The log warns of that when the certificate is loaded, and then once an hour. */
bool tls_server_expires_soon(const struct tls_server *t);
/* Whether the files have changed and cannot be used. */
bool tls_server_reload_failed(const struct tls_server *t);

#endif
