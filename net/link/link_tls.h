/* link_tls: TLS 1.3 between two ends that know a credential's key (RFC 8446, external PSK), without certificates.
 *
 * What it owns: one session of OpenSSL, and the encrypted bytes on their way out. What it refuses: sockets, and to
 * accept anything but the one way: this version, this cipher suite, a key that both know, with new key material for
 * each connection (psk_dhe_ke). Sessions are never resumed: a ticket would outlive a credential that was revoked. */
#ifndef PROTO_LINK_TLS_H
#define PROTO_LINK_TLS_H

#include <sys/types.h>

#include "net/link/link_buffer.h"
#include "proto/credential.h"

/* Bytes with which a client begins: by the first one a server tells such links from plain ones. */
#define LINK_TLS_FIRST_BYTE 0x16

struct link_tls;

/* The client's end. */
struct link_tls *link_tls_connect(const struct credential *own);
/* The server's end: takes every credential of these root keys. */
struct link_tls *link_tls_accept(const struct credential_roots *roots);
void link_tls_free(struct link_tls *t);

/* Both ends have proved that they know the key. */
bool link_tls_is_ready(const struct link_tls *t);
/* The client's credential, once it is ready. */
const struct credential *link_tls_credential(const struct link_tls *t);

/* Encrypted bytes have come: borrowed until link_tls_read has returned 0 or less. */
void link_tls_feed(struct link_tls *t, const void *data, size_t size);
/* Decrypts into `out`. Returns how many bytes, 0: there are no more, -1: link_tls_trouble. */
ssize_t link_tls_read(struct link_tls *t, void *out, size_t size);

/* Encrypts; also what the handshake has to say, so call it with size 0, too. Before it is ready nothing can be written
 * but that. Returns 0, or -1. */
int link_tls_write(struct link_tls *t, const void *data, size_t size);
/* The keys of what is written from now on are new ones. link_tls_write does it before one wears out. */
void link_tls_renew(struct link_tls *t);
/* What is to be sent: the caller takes the buffer, or empties it. */
struct link_buffer *link_tls_output(struct link_tls *t);

/* The name that a client has given, whether it is its own or not; empty: none that is valid. */
const char *link_tls_claimed(const struct link_tls *t);
const char *link_tls_trouble(const struct link_tls *t);

#endif
