/* late_refusal: why a late payment made its order refund_due. */
#ifndef PROTO_LATE_REFUSAL_H
#define PROTO_LATE_REFUSAL_H

#include "proto/command/reply.h"

/* One sentence. It names all possible reasons if the reply has none. */
const char *late_refusal_text(const struct reply *r);
/* Whether accept_late removes the reason that the reply gives. */
bool late_refusal_can_be_overruled(const struct reply *r);

#endif
