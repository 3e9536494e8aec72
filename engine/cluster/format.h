/* format: raises the format in force. */
#ifndef ENGINE_FORMAT_H
#define ENGINE_FORMAT_H

#include "proto/command/command.h"
#include "proto/command/reply.h"

struct engine;

enum result format_raise(struct engine *e, const struct command *c, struct reply *r);

/* Returns a command that raises this state to the format, however full the event queue is. */
struct command engine_make_raise(const struct engine *e, uint32_t format);

#endif
