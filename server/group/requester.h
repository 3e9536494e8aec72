/* requester: who sent a request, as the parts of a group see it.
 *
 * They may answer later: requester_retain keeps the memory until requester_release, also when the
 * connection is gone by then (`gone`); an answer is dropped then. The process embeds it in its
 * sessions (server/session/session.h). One thread. */
#ifndef SERVER_GROUP_REQUESTER_H
#define SERVER_GROUP_REQUESTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/check.h"
#include "proto/node.pb-c.h"

struct requester;

struct requester_callbacks {
    void (*respond)(struct requester *r, const Holdfast__Response *response);
    void (*unused)(struct requester *r); /* the last reference is gone: free it */
};

struct requester {
    const struct requester_callbacks *callbacks;
    uint32_t references;
    bool gone; /* nobody reads an answer any more */
};

static inline void requester_retain(struct requester *r)
{
    r->references++;
}

static inline void requester_release(struct requester *r)
{
    CHECK(r->references > 0);
    if (--r->references == 0) {
        r->callbacks->unused(r);
    }
}

/* Sends the response, unless the requester is gone or reads too slowly. */
static inline void requester_respond(struct requester *r, const Holdfast__Response *response)
{
    if (!r->gone) {
        r->callbacks->respond(r, response);
    }
}

#endif
