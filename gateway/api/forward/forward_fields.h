/* forward_fields: the header fields that pass between a client and the service. */
#ifndef GATEWAY_FORWARD_FIELDS_H
#define GATEWAY_FORWARD_FIELDS_H

#include "gateway/api/exchange.h"

/* False: its Connection field names too many fields. */
bool forward_fields_check_request(const struct http_request *r);
/* Writes the request line and the fields of a checked request. The framing is the gateway's own. */
void forward_fields_write_request(struct out *head, const struct exchange *x);

/* Writes the fields that the client gets. lines: the service's fields, each ending in CRLF.
 * False: they are too many, or the body has a transfer coding that the gateway cannot remove. */
bool forward_fields_write_response(struct out *fields, struct str lines, bool is_chunked);

#endif
