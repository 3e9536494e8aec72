/* body: JSON bodies of requests and of their answers, for handlers. */
#ifndef GATEWAY_BODY_H
#define GATEWAY_BODY_H

#include "gateway/api/exchange.h"

/* The request's body, {} if it may be left out and is. Next: json_read_* for each field, then body_is_good. Texts live as
 * long as the exchange. */
struct json_fields body_read(struct exchange *x);
/* False after answering: something is wrong with a field, or one is unknown. */
bool body_is_good(struct exchange *x, struct json_fields *f);
/* For routes that take no fields. */
bool body_is_empty(struct exchange *x);
/* The first half of it, for a body whose other fields are read later. True after answering. */
bool body_is_refused(struct exchange *x);

/* Users act for themselves, back ends for the user that the body names. False after answering; refusal: what a user
 * cannot do. */
bool body_settle_user(struct exchange *x, struct str *user, const char *refusal);

/* Begins the object that answers, and ends and sends it. */
struct json_writer body_begin(struct exchange *x);
void body_send(struct exchange *x, struct json_writer *w, int status);

#endif
