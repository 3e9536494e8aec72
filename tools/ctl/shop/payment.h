/* payment: what the commands about orders and payments ask of a payment ID. */
#ifndef TOOLS_CTL_SHOP_PAYMENT_H
#define TOOLS_CTL_SHOP_PAYMENT_H

#include "tools/ctl/core/ctl.h"

/* The order that a payment has paid, if the engine has forgotten it. 0: there is none, or the cluster cannot tell now. */
uint64_t payment_look_up_order(struct ctl *ctl, const char *payment);

#endif
