/* Addresses as text: "127.0.0.1:7001", "[::1]:7001", "node-1.shop:7001". "localhost" means 127.0.0.1. */
#ifndef PROTO_ADDRESS_H
#define PROTO_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ADDRESS_HOST_SIZE 64 /* of a host with its NUL */

/* Splits an address; asks no name server. A name has letters, digits, '-', '_' and '.', and does not
 * end in a number: that would be a mistyped address. Returns 0, or -1 when the text is no such address.
 * Port 0 is one ("choose one"). */
int address_parse(const char *text, char host[static ADDRESS_HOST_SIZE], uint16_t *port);

/* The host is an IP address, no name. */
bool address_is_numeric(const char *host);

/* Where to listen: the same with a numeric host. ":8080" and "*:8080" mean all interfaces. A name is
 * looked up, which may take seconds: only for the start of a program. Returns 0, or -1 and why: a
 * sentence with the text in it. */
int address_resolve(const char *text, char host[static ADDRESS_HOST_SIZE], uint16_t *port,
                    char *why, size_t why_size);

/* Where all interfaces are listened at: "::", which serves IPv4, too; "0.0.0.0" on hosts without IPv6. */
const char *address_any(void);

#endif
