/* limits: those in force in the cluster, and how full they are. COMMAND_INIT sets them,
 * COMMAND_LIMITS_RAISE raises them. They are a part of the state, and the same on every node, whatever its
 * options say now. */
#ifndef ENGINE_LIMITS_H
#define ENGINE_LIMITS_H

#include "proto/command/capacity.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"

struct engine;

enum result limits_raise(struct engine *e, const struct command *c, struct reply *r);

/* Only of an initialized engine. */
void engine_get_limits(const struct engine *e, struct command_limits *limits);

/* What this node's memory is laid out for: each is as large as the one in force, or larger. */
void engine_get_room(const struct engine *e, struct command_limits *limits);

/* Sent in NodeStatusResult. */
enum limit_level {
    LIMIT_LEVEL_ROOM = 0,
    LIMIT_LEVEL_NEAR = 1,    /* nothing is refused yet */
    LIMIT_LEVEL_REACHED = 2, /* something is refused until there is room again */
};

struct limit_use {
    enum engine_limit limit;
    uint64_t used, max;
    enum limit_level level;
};

/* Every limit that people can meet, in the order of enum engine_limit: status, readiness, metrics and
 * alerts all follow from this list. Only of an initialized engine. */
#define LIMITS_COUNT 10
void engine_read_limits(const struct engine *e, struct limit_use out[static LIMITS_COUNT]);

#endif
