/* redirect: the plain HTTP listener beside HTTPS. It has no routes: it redirects every request to the
 * public listener, except for the HTTP-01 challenges of a certificate authority (RFC 8555 §8.3). */
#ifndef GATEWAY_REDIRECT_H
#define GATEWAY_REDIRECT_H

#include "gateway/api/exchange.h"

#define ACME_TOKEN_SIZE_MAX 128
#define ACME_FILE_SIZE_MAX  1024

/* Sends the response. It needs only the head of the request. */
void redirect_respond(struct exchange *x);

#endif
