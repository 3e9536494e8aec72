/* checkout: where buyers pay: the shop's own address, made for each order, with a signed token in it.
 *
 * The token (JWT, HS256) tells the shop what to charge without asking anybody: order_id, sale_id, sub (the user),
 * amount, currency, and exp, the time until which the order can be paid. Its secret is another than that of user
 * tokens, so nobody can use one for the other. */
#ifndef GATEWAY_CHECKOUT_H
#define GATEWAY_CHECKOUT_H

#include "base/out.h"
#include "gateway/auth/auth.h"

#define CHECKOUT_URL_SIZE_MAX 1024

struct checkout {
    const char *url; /* with {order}, {sale} and {token}; NULL: the shop has none */
    struct user_secret secret;
};

/* Reads and checks both; each may be NULL. Returns 0, or -1 after logging what is wrong. */
int checkout_read(struct checkout *c, const char *url, const char *secret_file);

struct checkout_order {
    uint64_t id;
    struct str sale, user, currency;
    int64_t amount, pay_by_ms;
};

/* Appends the address for this order. c->url is there. */
void checkout_write_url(const struct checkout *c, const struct checkout_order *order,
                        struct out *o);

#endif
