/* late_refusal: why a late payment did not pay its order. */
#ifndef PROTO_LATE_REFUSAL_H
#define PROTO_LATE_REFUSAL_H

#include "proto/command/reply.h"

/* One sentence. It names all possible reasons if the reply has none. */
const char *late_refusal_text(const struct reply *r);
/* Whether accept_late removes the reason that the reply gives. */
bool late_refusal_can_be_overruled(const struct reply *r);
/* Whether it was a cart's confirmation of 0. That cart stays expired, and no payment is listed. */
bool late_refusal_is_unlisted(const struct reply *r);

#endif
