/* One command at a time, each in a batch of its own: what most tests of a state want. For tests. */
#ifndef TESTS_UNIT_ENGINE_APPLY_H
#define TESTS_UNIT_ENGINE_APPLY_H

#include "proto/command/command.h"
#include "proto/command/reply.h"

struct engine;

/* Applies a well-formed command at a log index and replicated time, and returns its reply. */
struct reply apply_command(struct engine *e, uint64_t index, int64_t time_ms,
                           const struct command *c);

/* The same for a command that is encoded; size 0: a batch without any, whose reply is all zero. */
struct reply apply_encoded(struct engine *e, uint64_t index, int64_t time_ms, const void *command,
                           size_t size);

#endif
