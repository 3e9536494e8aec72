/* line: entering and leaving a waiting line. */
#ifndef ENGINE_LINE_H
#define ENGINE_LINE_H

#include "engine/state/state.h"

struct order_request;

enum result line_enter(struct engine *e, const struct command *c, struct reply *r);
enum result line_leave(struct engine *e, const struct command *c, struct reply *r);
/* The user of the request, which has one line, waits for it. */
enum result entry_make(struct engine *e, struct order_request *q, struct str user,
                       uint64_t user_hash, struct reply *r);

#endif
