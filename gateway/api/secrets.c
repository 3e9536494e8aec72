#include "gateway/api/secrets.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/config/secret_file.h"
#include "base/log.h"

/* Providers sign for many with the same keys: the issuer tells ours from those. */
static int read_jwks(struct secrets *s, const struct secret_files *files)
{
    if (files->issuer == NULL) {
        log_error("--user-token-jwks-file needs --user-token-issuer: the `iss` of the provider's "
                  "tokens");
        return -1;
    }
    s->tokens.jwks = jwks_read(files->user_jwks);
    return s->tokens.jwks != NULL ? 0 : -1;
}

/* A shop that can sign for its checkout must not be able to sign for users. */
static bool secrets_differ(const struct secrets *s, const struct secret_files *files)
{
    const struct user_secret *own = &s->checkout.secret;
    for (const struct user_secret *u = s->tokens.secrets; own->size != 0 && u->size != 0; u++) {
        if (own->size == u->size && sodium_memcmp(own->bytes, u->bytes, u->size) == 0) {
            log_error("%s and %s have the same secret: the checkout needs its own secret",
                      files->checkout_secret, files->user_secret);
            return false;
        }
    }
    return true;
}

/* With a person's credential it would run, and refuse every buyer. */
static bool is_of_gateway(const struct secrets *s, const struct secret_files *files)
{
    const char *name = s->cluster.credential.name;
    uint32_t kind = credential_kind_of(name);
    if (name[0] == '\0' || (kind & (CREDENTIALS_OF_GATEWAYS | CREDENTIAL_ADMIN)) != 0) {
        return true;
    }
    log_error("%s is the credential %s: a gateway needs one named gateway/NAME, shop/NAME for a "
              "shop system, or admin/NAME for administration",
              files->cluster_key, name);
    return false;
}

/* An administration gateway that is configured beside the API key file shares that file, and serves the staff. */
static bool has_admin_gateway(const char *api_keys_file)
{
    char path[PATH_MAX];
    const char *slash = strrchr(api_keys_file, '/');
    snprintf(path, sizeof path, "%.*sadmin.ini",
             slash != NULL ? (int)(slash + 1 - api_keys_file) : 0, api_keys_file);
    return access(path, F_OK) == 0;
}

/* The nodes judge a change by the gateway's credential, whatever the role of the caller's API key. */
static void warn_if_staff_is_refused(const struct secrets *s)
{
    const char *name = s->cluster.credential.name;
    for (size_t i = 0;
         (credential_kind_of(name) & CREDENTIALS_OF_GATEWAYS) != 0 && i < s->keys.count; i++) {
        if ((s->keys.keys[i].role & ROLES_OF_PEOPLE) != 0) {
            log_warn("the API key file has keys for staff, but with the credential %s, %s "
                     "changes on the administration listener get 403. Staff need a gateway "
                     "with a credential admin/NAME, which buyers should not reach",
                     name,
                     credential_kind_of(name) == CREDENTIAL_SHOP ? "most" : "refunds and other");
            return;
        }
    }
}

static void warn_if_shop_is_refused(const struct secrets *s)
{
    const char *name = s->cluster.credential.name;
    for (size_t i = 0; credential_kind_of(name) == CREDENTIAL_GATEWAY && i < s->keys.count; i++) {
        if (s->keys.keys[i].role == ROLE_SHOP) {
            log_warn("the API key %s has the role shop, but with the credential %s, its requests "
                     "to pay, extend, refund and exchange orders get 403. " SECRETS_SHOP_CURE,
                     s->keys.keys[i].name, name);
            return;
        }
    }
}

size_t secrets_count_user(const struct user_tokens *t)
{
    size_t count = 0;
    while (t->secrets[count].size != 0) {
        count++;
    }
    return count;
}

const char *secrets_credential(const struct secrets *s)
{
    return s->cluster.credential.name[0] != '\0' ? s->cluster.credential.name : "cluster-key";
}

int secrets_read(struct secrets *s, const struct secret_files *files)
{
    sodium_memzero(s, sizeof *s);
    if (files->cluster_key == NULL) {
        log_error("--cluster-key-file is needed");
        return -1;
    }
    if (link_read_keys(&s->cluster, files->cluster_key) != 0 || !is_of_gateway(s, files) ||
        (files->api_keys != NULL && api_keys_read(&s->keys, files->api_keys) != 0) ||
        (files->user_secret != NULL &&
         user_tokens_read_secrets(&s->tokens, files->user_secret) != 0) ||
        (files->user_public_key != NULL &&
         user_tokens_read_public_key(&s->tokens, files->user_public_key) != 0) ||
        (files->user_jwks != NULL && read_jwks(s, files) != 0) ||
        (files->payment_secrets != NULL &&
         webhook_secrets_read(&s->payments, files->payment_secrets) != 0) ||
        checkout_read(&s->checkout, files->checkout_url, files->checkout_secret) != 0 ||
        !secrets_differ(s, files)) {
        secrets_close(s);
        return -1;
    }
    secret_file_warn(files->user_secret, SECRET_FILE);
    secret_file_warn(files->payment_secrets, SECRET_FILE);
    secret_file_warn(files->checkout_secret, SECRET_FILE);
    secret_file_warn(files->api_keys, TRUST_FILE);
    secret_file_warn(files->user_public_key, TRUST_FILE);
    secret_file_warn(files->user_jwks, TRUST_FILE);
    if (files->api_keys != NULL && !has_admin_gateway(files->api_keys)) {
        warn_if_staff_is_refused(s);
    }
    warn_if_shop_is_refused(s);
    s->tokens.issuer = files->issuer;
    s->tokens.audience = files->audience;
    s->tokens.leeway_s = (int64_t)(files->leeway_ms / 1000);
    if (files->api_keys == NULL) {
        log_warn("no --api-keys-file: back ends and operators cannot use this gateway");
    } else if (s->keys.count == 0) {
        log_warn(
            "%s has no API key: every back end and operator gets 401 until the file has keys and "
            "the gateway is reloaded",
            files->api_keys);
    }
    return 0;
}

/* Callers are remembered by the secrets before. */
static void forget_callers(struct gateway *g)
{
    auth_cache_destroy(g->auth_cache);
    g->auth_cache = auth_cache_create();
}

void secrets_use(struct gateway *g, struct secrets *s)
{
    jwks_free(g->tokens.jwks);
    g->credential_kind = credential_kind_of(s->cluster.credential.name);
    g->keys = s->keys;
    g->tokens = s->tokens;
    g->payment_secrets = s->payments;
    g->checkout = s->checkout;
    s->tokens.jwks = NULL;
    forget_callers(g);
}

void secrets_close(struct secrets *s)
{
    jwks_free(s->tokens.jwks);
    sodium_memzero(s, sizeof *s);
}

void secrets_use_jwks(struct gateway *g, struct secrets *s)
{
    jwks_free(g->tokens.jwks);
    g->tokens.jwks = s->tokens.jwks;
    s->tokens.jwks = NULL;
    forget_callers(g);
}
