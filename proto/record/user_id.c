/* See user_id.h. */
#include "proto/record/user_id.h"

#include <sodium.h>

static const char prefix[] = "sha256:";

#define VARIANT    sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define HASH_SIZE  sodium_base64_ENCODED_LEN(crypto_hash_sha256_BYTES, VARIANT) /* with NUL */
#define SHORT_SIZE (sizeof prefix - 1 + HASH_SIZE - 1)

static void shorten(struct str name, char id[static ID_SIZE_MAX + 1])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    _Static_assert(SHORT_SIZE <= ID_SIZE_MAX, "it is an id");
    crypto_hash_sha256(hash, (const uint8_t *)name.ptr, name.len);
    memcpy(id, prefix, sizeof prefix - 1);
    sodium_bin2base64(id + sizeof prefix - 1, HASH_SIZE, hash, sizeof hash, VARIANT);
}

bool user_id_make(struct str name, char id[static ID_SIZE_MAX + 1])
{
    if (!str_is_name(name, USER_NAME_SIZE_MAX)) {
        return false;
    }
    if (name.len > ID_SIZE_MAX) {
        shorten(name, id);
    } else {
        (void)str_copy(id, ID_SIZE_MAX + 1, name);
    }
    return true;
}

bool user_id_make_of_token(struct str subject, char id[static ID_SIZE_MAX + 1])
{
    if (subject.len == SHORT_SIZE && memcmp(subject.ptr, prefix, sizeof prefix - 1) == 0) {
        shorten(subject, id);
        return str_is_name(subject, USER_NAME_SIZE_MAX);
    }
    return user_id_make(subject, id);
}
