/* precondition: what If-Match and If-None-Match mean for each route that writes. */
#ifndef GATEWAY_PRECONDITION_H
#define GATEWAY_PRECONDITION_H

#include "gateway/api/request/route.h"

/* Has the route's handler run, after looking at the resource if the precondition needs it. */
void precondition_run(struct exchange *x);

#endif
