/* precondition: commands that apply only to a given version. */
#ifndef ENGINE_PRECONDITION_H
#define ENGINE_PRECONDITION_H

#include "engine/state/state.h"

/* Whether the thing that the command is about is as c->if_version, which is not 0, says. False: r->version is what it is. */
bool precondition_holds(struct engine *e, const struct command *c, struct reply *r);

#endif
