/* format: raises the format in force. */
#ifndef ENGINE_FORMAT_H
#define ENGINE_FORMAT_H

#include "engine/state/state.h"

enum result format_raise(struct engine *e, const struct command *c, struct reply *r);

#endif
