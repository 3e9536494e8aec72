/* Owns: the address of the shop's checkout for one order, and its token.
 *
 * Failure modes: an address or secret that cannot be used is refused when it is read, never for a buyer. */
#include "gateway/api/sales/checkout.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "gateway/api/response.h"
#include "proto/json/json_write.h"
#include "proto/record/order_id.h"

#define TOKEN_SIZE_MAX 2048

enum place { PLACE_NONE, PLACE_ORDER, PLACE_SALE, PLACE_TOKEN };

/* The placeholder that text begins with. */
static enum place place_at(const char *text, size_t *size)
{
    static const char *const names[] = {
        [PLACE_ORDER] = "{order}", [PLACE_SALE] = "{sale}", [PLACE_TOKEN] = "{token}"};
    for (enum place p = PLACE_ORDER; p <= PLACE_TOKEN; p++) {
        *size = strlen(names[p]);
        if (strncmp(text, names[p], *size) == 0) {
            return p;
        }
    }
    *size = 1;
    return PLACE_NONE;
}

/* NULL, or what is wrong. */
static const char *url_trouble(const char *url, bool has_secret)
{
    bool named = false, signs = false;
    size_t size;
    if (strncasecmp(url, "https://", 8) != 0 && strncasecmp(url, "http://", 7) != 0) {
        return "it must begin with https:// or http://";
    }
    if (strlen(url) > CHECKOUT_URL_SIZE_MAX) {
        return "it is longer than 1024 bytes";
    }
    for (const char *p = url; *p != '\0'; p += size) {
        enum place place = place_at(p, &size);
        if (place == PLACE_NONE && (*p <= ' ' || *p > '~' || strchr("{}\"<>\\^`", *p) != NULL)) {
            return strchr("{}", *p) != NULL
                       ? "the only supported placeholders are {order}, {sale} and {token}"
                       : "it has characters that must be percent-encoded";
        }
        named = named || place == PLACE_ORDER || place == PLACE_TOKEN;
        signs = signs || place == PLACE_TOKEN;
    }
    return !named                 ? "it must contain {token} or {order} to identify the order"
           : signs && !has_secret ? "{token} needs --checkout-secret-file"
                                  : NULL;
}

int checkout_read(struct checkout *c, const char *url, const char *secret_file)
{
    struct user_secret read = {0};
    if (secret_file != NULL && user_secret_read(&read, secret_file) != 0) {
        return -1;
    }
    const char *trouble = url != NULL ? url_trouble(url, read.size > 0) : NULL;
    if (trouble != NULL) {
        log_error("checkout-url '%s': %s", url, trouble);
        sodium_memzero(&read, sizeof read);
        return -1;
    }
    c->url = url;
    c->secret = read;
    sodium_memzero(&read, sizeof read);
    return 0;
}

static void write_base64(struct out *o, const void *data, size_t size)
{
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    size_t room = sodium_base64_encoded_len(size, variant); /* with a NUL */
    sodium_bin2base64(out_reserve(o, room), room, data, size, variant);
    out_grow(o, room - 1);
}

static void write_token(const struct checkout *c, const struct checkout_order *order, struct out *o)
{
    /* `typ` keeps every gateway from taking it for a user token. */
    static const char head[] = "{\"alg\":\"HS256\",\"typ\":\"order+jwt\"}";
    char claims_memory[1024], token_memory[TOKEN_SIZE_MAX];
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    struct out claims, token;
    out_init(&claims, claims_memory, sizeof claims_memory);
    out_init(&token, token_memory, sizeof token_memory);
    struct json_writer w = json_writer_init(&claims);
    json_object_begin(&w);
    json_put(&w, "order_id", order_id, order->id);
    json_put(&w, "sale_id", text, order->sale);
    json_put(&w, "sub", text, order->user);
    json_put(&w, "amount", int, order->amount);
    json_put(&w, "currency", text, order->currency);
    json_put(&w, "exp", int, order->pay_by_ms / 1000);
    json_object_end(&w);
    write_base64(&token, head, sizeof head - 1);
    out_char(&token, '.');
    write_base64(&token, claims.data, claims.size);
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, c->secret.bytes, c->secret.size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)token.data, token.size);
    crypto_auth_hmacsha256_final(&state, mac);
    out_char(&token, '.');
    write_base64(&token, mac, sizeof mac);
    out_bytes(o, token.data, token.size);
    out_close(&claims);
    out_close(&token);
}

void checkout_write_url(const struct checkout *c, const struct checkout_order *order, struct out *o)
{
    char id[ORDER_ID_TEXT_SIZE];
    size_t size;
    CHECK(c->url != NULL);
    for (const char *p = c->url; *p != '\0'; p += size) {
        switch (place_at(p, &size)) {
        case PLACE_NONE:
            out_char(o, *p);
            break;
        case PLACE_ORDER:
            order_id_format(order->id, id);
            out_str(o, str_from(id));
            break;
        case PLACE_SALE:
            response_encode(o, order->sale);
            break;
        case PLACE_TOKEN:
            write_token(c, order, o);
            break;
        }
    }
}
