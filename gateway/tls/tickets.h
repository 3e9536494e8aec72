/* tickets: the keys that encrypt TLS session tickets.
 *
 * The first key is random. Each later one is derived from its predecessor, which is erased one period
 * later. Processes that were forked after tickets_create therefore agree on the keys without
 * communicating, and a stolen key reveals no session that is older than two periods.
 *
 * A ticket is protected by a hash of that key and the certificate's private key. A new private key
 * therefore ends all tickets, in each process as soon as it has loaded that key. */
#ifndef GATEWAY_TLS_TICKETS_H
#define GATEWAY_TLS_TICKETS_H

#include <openssl/types.h>
#include <stdint.h>

#define TICKETS_PERIOD_MS (6ull * 3600 * 1000) /* also the lifetime of a ticket */

/* Creates the keys of this process, unless it has them. */
void tickets_create(uint64_t monotonic_ms);
/* Lets the context, which has its private key, issue tickets and accept those of any context with the
 * same private key. */
void tickets_enable(SSL_CTX *context, uint64_t monotonic_ms);
/* Advances the keys to the period that contains this time. */
void tickets_rotate(uint64_t monotonic_ms);

#endif
