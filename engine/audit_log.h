/* audit_log: records who did what. */
#ifndef ENGINE_AUDIT_LOG_H
#define ENGINE_AUDIT_LOG_H

#include "engine/state/state.h"

/* The command has an author, and was carried out or refused for the first time. */
void audit_log_add(struct engine *e, const struct command *c, const struct reply *r);
enum result author_erase(struct engine *e, const struct command *c, struct reply *r);

#endif
