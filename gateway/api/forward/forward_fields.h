/* forward_fields: the header fields that pass between a client and the service. */
#ifndef GATEWAY_FORWARD_FIELDS_H
#define GATEWAY_FORWARD_FIELDS_H

#include "gateway/api/exchange.h"

/* Writes the request line and the fields for the service. The framing is the gateway's own. */
void forward_fields_write_request(struct out *head, const struct exchange *x);

/* Whether the client gets this field of the service's response. */
bool forward_fields_pass_response(struct str name);

#endif
