/* status: what monitoring asks a relay over HTTP (net/status_http.h), served by a thread of its
 * own. */
#ifndef RELAY_STATUS_H
#define RELAY_STATUS_H

#include "net/status_http.h"
#include "relay/relay.h"

/* listen: "127.0.0.1:8090"; port 0: the kernel chooses, the log says which. Returns NULL after
 * logging why not. To be closed before relay_destroy. */
struct status_http *status_open(const char *listen, struct relay *r);

#endif
