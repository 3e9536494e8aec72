/* secrets: all that a gateway proves itself and others with, read from its files: at the start, and
 * again when it is told to (SIGHUP). They are replaced together, or not at all. */
#ifndef GATEWAY_SECRETS_H
#define GATEWAY_SECRETS_H

#include "gateway/api/gateway.h"
#include "net/link/link.h"

#define SECRETS_SHOP_CURE                                                                          \
    "Give the gateway a credential shop/NAME: run `holdfastctl setup --shop-system yes` on its "   \
    "host, "                                                                                       \
    "or `holdfastctl credential create`"

/* Paths and texts of the options; NULL: not given. */
struct secret_files {
    const char *cluster_key, *api_keys, *user_secret, *user_public_key, *user_jwks,
        *payment_secrets, *checkout_secret;
    const char *issuer, *audience, *checkout_url;
    uint64_t leeway_ms;
};

struct secrets {
    struct link_keys cluster;
    struct api_keys keys;
    struct user_tokens tokens;
    struct webhook_secrets payments;
    struct checkout checkout;
};

/* For the log: as whom the gateway asks the nodes, and how many HS256 secrets there are. */
const char *secrets_credential(const struct secrets *s);
size_t secrets_count_user(const struct user_tokens *t);

/* Reads them all. Returns 0, or -1 after logging what is wrong. */
int secrets_read(struct secrets *s, const struct secret_files *files);

/* From the next request on these count. The cluster key is left to the caller. */
void secrets_use(struct gateway *g, struct secrets *s);
/* Forgets what was read, and was not used. */
void secrets_close(struct secrets *s);

/* As secrets_use, for the identity provider's keys alone. */
void secrets_use_jwks(struct gateway *g, struct secrets *s);

#endif
