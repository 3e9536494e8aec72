/* change_log: who changed what. One line in the log for each change that people make with their API keys:
 *
 *     info holdfast-gateway: changed by=anna role=support request="POST /v1/orders/0K3…/refund" id=9f86…
 *
 * Not for what back ends and users do: that is as much as there are orders, and orders say whose they are. */
#ifndef GATEWAY_CHANGE_LOG_H
#define GATEWAY_CHANGE_LOG_H

#include "gateway/api/exchange.h"

/* An answer with this status is being sent. */
void change_log_answer(const struct exchange *x, int status);

#endif
