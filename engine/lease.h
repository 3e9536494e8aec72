/* lease: named locks with fencing tokens. */
#ifndef ENGINE_LEASE_H
#define ENGINE_LEASE_H

#include "engine/state/state.h"

enum result lease_acquire(struct engine *e, const struct command *c, struct reply *r);
enum result lease_renew(struct engine *e, const struct command *c, struct reply *r);
enum result lease_release(struct engine *e, const struct command *c, struct reply *r);
uint32_t lease_find(const struct engine *e, struct str name); /* it may have expired */
void lease_end(struct engine *e, uint32_t lease);

#endif
