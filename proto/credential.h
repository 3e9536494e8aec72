/* credential: who a process or a person is, and the key that proves it. The key is derived from the cluster's root key
 * and the name, so nodes, which alone have the root key, can check it without a list.
 * docs/internals/design/security.md */
#ifndef PROTO_CREDENTIAL_H
#define PROTO_CREDENTIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"

#define CREDENTIAL_KEY_SIZE  32
#define CREDENTIAL_ROOTS     2  /* the root key, and a second one while it is being changed */
#define CREDENTIAL_NAME_SIZE 80 /* "gateway/berlin-1" and its NUL */
#define CREDENTIAL_ROOT_SIZE 9  /* 8 hex digits that tell root keys apart, and a NUL */

/* Kinds that may read what holdfastctl shows only if it may, besides admins and nodes. server/session/rights.c has all requests. */
#define CREDENTIAL_READS_CLUSTER (CREDENTIAL_OPERATOR | CREDENTIAL_VIEWER)
#define CREDENTIAL_READS_SALES                                                                     \
    (CREDENTIAL_GATEWAY | CREDENTIAL_VIEWER | CREDENTIAL_MANAGER | CREDENTIAL_SUPPORT |            \
     CREDENTIAL_FINANCE)
#define CREDENTIAL_READS_ORDERS                                                                    \
    (CREDENTIAL_GATEWAY | CREDENTIAL_VIEWER | CREDENTIAL_SUPPORT | CREDENTIAL_FINANCE)
#define CREDENTIAL_READS_SINKS (CREDENTIAL_READS_CLUSTER | CREDENTIAL_GATEWAY | CREDENTIAL_MANAGER)

struct credential {
    char name[CREDENTIAL_NAME_SIZE]; /* kind/name; empty: there is none */
    char root[CREDENTIAL_ROOT_SIZE];
    uint8_t key[CREDENTIAL_KEY_SIZE];
};

/* Root keys: all zero where there is none. */
struct credential_roots {
    uint8_t keys[CREDENTIAL_ROOTS * CREDENTIAL_KEY_SIZE];
};
bool credential_has_root(const struct credential_roots *roots);

/* What comes before the slash: server/session/rights.c and proto/command/command_kind.c say what each may do. */
enum credential_kind {
    CREDENTIAL_NODE = 1,
    CREDENTIAL_ADMIN = 2,
    CREDENTIAL_GATEWAY = 4,
    CREDENTIAL_OPERATOR = 8,
    CREDENTIAL_MANAGER = 16,
    CREDENTIAL_WAREHOUSE = 32,
    CREDENTIAL_SUPPORT = 64,
    CREDENTIAL_FINANCE = 128,
    CREDENTIAL_VIEWER = 256,
    CREDENTIAL_SHOP = 512, /* a gateway that also serves API keys with the role shop */
};
#define CREDENTIALS_OF_GATEWAYS (CREDENTIAL_GATEWAY | CREDENTIAL_SHOP)
/* Adds the kinds whose permissions these kinds include. */
static inline uint32_t credential_with_included(uint32_t kinds)
{
    return (kinds & CREDENTIAL_SHOP) != 0 ? kinds | CREDENTIAL_GATEWAY : kinds;
}
/* 0: there is no such kind. */
uint32_t credential_kind_of(const char *name);
/* Their names, one after the other, that of nodes first; NULL behind the last one. */
const char *credential_kind_at(size_t index);

/* A kind, a slash, and a name: letters, digits, dots, hyphens and underscores. */
bool credential_name_is_valid(struct str name);

/* The name of a node's own credential: "node/2". */
void credential_node_name(uint64_t node_id, char out[static CREDENTIAL_NAME_SIZE]);

/* By the first root key. The name is valid. */
void credential_derive(struct credential *c, const struct credential_roots *roots, struct str name);

/* How it is named to the other end: "gateway/berlin-1 8a7f03c2". */
#define CREDENTIAL_IDENTITY_SIZE (CREDENTIAL_NAME_SIZE + CREDENTIAL_ROOT_SIZE)
size_t credential_identity(const struct credential *c, char out[static CREDENTIAL_IDENTITY_SIZE]);
/* The credential that such an identity must have. False: it is none, or of a root key that is not there. */
bool credential_of_identity(struct credential *c, const struct credential_roots *roots,
                            struct str identity);

#endif
