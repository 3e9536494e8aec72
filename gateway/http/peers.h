/* peers: who is connected, by address, and whose connection makes room when all places are taken.
 *
 * A peer is an IPv4 address or the first 64 bits of an IPv6 address: a household or a server gets at
 * least that many from its provider, and could otherwise appear as any number of strangers.
 *
 * Happy path: peers_enter with each accepted connection, peers_leave when it is closed. When there is
 * no place left, peers_choose_victim names the oldest connection that waits for its client, of
 * whoever has most. So nobody can keep others out by holding connections, and no limit for an address
 * has to be chosen. Each step costs the same whatever the number of peers. */
#ifndef GATEWAY_PEERS_H
#define GATEWAY_PEERS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/str.h"

#define PEER_ADDRESS_SIZE 16

struct connection;
struct handshake_queue;
struct peer;
struct peers;

/* As 16 bytes, IPv4 as ::ffff:a.b.c.d. Neither IPv4 nor IPv6: zeros. */
void peer_address(const struct sockaddr *from, uint8_t address[static PEER_ADDRESS_SIZE]);
/* Of its text. False: that is none, and address stays. */
bool peer_address_read(struct str text, uint8_t address[static PEER_ADDRESS_SIZE]);
/* As people write it; returns text. */
#define PEER_ADDRESS_TEXT_SIZE 46
const char *peer_address_text(const uint8_t address[static PEER_ADDRESS_SIZE],
                              char text[static PEER_ADDRESS_TEXT_SIZE]);
bool peer_is_loopback(const uint8_t address[static PEER_ADDRESS_SIZE]);
/* Keeps the part that tells peers apart. */
void peer_truncate(uint8_t address[static PEER_ADDRESS_SIZE]);

/* places: connections there can be at once. */
struct peers *peers_create(uint64_t places);
void peers_destroy(struct peers *all);

/* Its address is set. */
void peers_enter(struct peers *all, struct connection *c);
void peers_leave(struct peers *all, struct connection *c);

/* The queue of c's peer for c's kind of listener. It must be empty when the peer's last connection leaves. */
struct handshake_queue *peers_handshakes(const struct connection *c);

/* Which connection is to end so that newcomer, which has entered, can stay; NULL: none of those that
 * may. */
struct connection *peers_choose_victim(struct peers *all, const struct connection *newcomer);

#endif
