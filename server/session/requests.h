/* requests: every request of the node protocol but Submit finds its part. */
#ifndef SERVER_REQUESTS_H
#define SERVER_REQUESTS_H

#include "proto/node/arena.h"
#include "server/session/session.h"

/* frame: the packed request; all is lent. */
void request_dispatch(struct session *s, const Holdfast__Request *request, const void *frame,
                      size_t size, struct arena *arena);

#endif
