/* forward_page: what a visitor sees instead of the service's response. */
#ifndef GATEWAY_FORWARD_PAGE_H
#define GATEWAY_FORWARD_PAGE_H

#include "gateway/api/exchange.h"

/* Discards what has arrived of the service's response. */
void forward_page_send(struct exchange *x, int status);

#endif
