#include "proto/credential.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"

_Static_assert(CREDENTIAL_KEY_SIZE == crypto_generichash_BYTES &&
                   CREDENTIAL_KEY_SIZE == crypto_generichash_KEYBYTES,
               "keyed BLAKE2b-256");

static bool is_there(const uint8_t root[static CREDENTIAL_KEY_SIZE])
{
    return sodium_is_zero(root, CREDENTIAL_KEY_SIZE) != 1;
}

bool credential_has_root(const struct credential_roots *roots)
{
    return is_there(roots->keys);
}

static const struct {
    const char *name;
    enum credential_kind kind;
} kinds[] = {
    {"node", CREDENTIAL_NODE},       {"admin", CREDENTIAL_ADMIN},
    {"gateway", CREDENTIAL_GATEWAY}, {"operator", CREDENTIAL_OPERATOR},
    {"manager", CREDENTIAL_MANAGER}, {"warehouse", CREDENTIAL_WAREHOUSE},
    {"support", CREDENTIAL_SUPPORT}, {"finance", CREDENTIAL_FINANCE},
    {"viewer", CREDENTIAL_VIEWER},   {"shop", CREDENTIAL_SHOP},
};

uint32_t credential_kind_of(const char *name)
{
    struct str kind = {name, (uint32_t)strcspn(name, "/")};
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if (str_equal(kind, str_from(kinds[i].name))) {
            return kinds[i].kind;
        }
    }
    return 0;
}

const char *credential_kind_at(size_t index)
{
    return index < ARRAY_COUNT(kinds) ? kinds[index].name : NULL;
}

static bool is_part(struct str s)
{
    for (uint32_t i = 0; i < s.len; i++) {
        char c = s.ptr[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!letter && c != '.' && c != '_' && c != '-') {
            return false;
        }
    }
    return s.len > 0;
}

bool credential_name_is_valid(struct str name)
{
    const char *slash = name.len > 0 ? memchr(name.ptr, '/', name.len) : NULL;
    if (slash == NULL || name.len >= CREDENTIAL_NAME_SIZE) {
        return false;
    }
    uint32_t kind = (uint32_t)(slash - name.ptr);
    return is_part((struct str){name.ptr, kind}) &&
           is_part((struct str){slash + 1, name.len - kind - 1});
}

void credential_node_name(uint64_t node_id, char out[static CREDENTIAL_NAME_SIZE])
{
    snprintf(out, CREDENTIAL_NAME_SIZE, "node/%llu", (unsigned long long)node_id);
}

/* The label keeps what is made of a root key for one purpose apart from all others. */
static void make(uint8_t out[static CREDENTIAL_KEY_SIZE],
                 const uint8_t root[static CREDENTIAL_KEY_SIZE], const char *label, struct str name)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, root, CREDENTIAL_KEY_SIZE, CREDENTIAL_KEY_SIZE);
    crypto_generichash_update(&state, (const uint8_t *)label, strlen(label) + 1);
    crypto_generichash_update(&state, (const uint8_t *)name.ptr, name.len);
    crypto_generichash_final(&state, out, CREDENTIAL_KEY_SIZE);
    sodium_memzero(&state, sizeof state);
}

static void derive(struct credential *c, const uint8_t root[static CREDENTIAL_KEY_SIZE],
                   struct str name)
{
    uint8_t id[CREDENTIAL_KEY_SIZE];
    memset(c, 0, sizeof *c);
    make(id, root, "holdfast root key", (struct str){"", 0});
    sodium_bin2hex(c->root, sizeof c->root, id, (CREDENTIAL_ROOT_SIZE - 1) / 2);
    make(c->key, root, "holdfast credential", name);
    CHECK(str_copy(c->name, sizeof c->name, name));
}

void credential_derive(struct credential *c, const struct credential_roots *roots, struct str name)
{
    CHECK(credential_name_is_valid(name) && credential_has_root(roots));
    derive(c, roots->keys, name);
}

size_t credential_identity(const struct credential *c, char out[static CREDENTIAL_IDENTITY_SIZE])
{
    return (size_t)snprintf(out, CREDENTIAL_IDENTITY_SIZE, "%s %s", c->name, c->root);
}

bool credential_of_identity(struct credential *c, const struct credential_roots *roots,
                            struct str identity)
{
    const uint32_t tail = CREDENTIAL_ROOT_SIZE; /* with the blank */
    struct str name = {identity.ptr, identity.len > tail ? identity.len - tail : 0};
    if (!credential_name_is_valid(name) || identity.ptr[name.len] != ' ') {
        return false;
    }
    for (const uint8_t *root = roots->keys;
         root < roots->keys + sizeof roots->keys && is_there(root); root += CREDENTIAL_KEY_SIZE) {
        derive(c, root, name);
        if (memcmp(c->root, identity.ptr + name.len + 1, tail - 1) == 0) {
            return true;
        }
    }
    sodium_memzero(c, sizeof *c);
    return false;
}
