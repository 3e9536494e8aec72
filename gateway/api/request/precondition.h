/* precondition: what If-Match and If-None-Match mean for each route that writes. */
#ifndef GATEWAY_PRECONDITION_H
#define GATEWAY_PRECONDITION_H

#include "gateway/api/request/route.h"

/* Has the route's handler run, after looking at the resource if the precondition needs it. */
void precondition_run(struct exchange *x);

/* For a change of stock: the SKU's `sold` in the ETag that the request expects; -1 if the ETag does not have it. */
int64_t precondition_sold(const struct exchange *x);
/* The SKU's `received` in an ETag that has `sold`. */
int64_t precondition_received(const struct exchange *x);

#endif
