/* command_batch: many commands of one request, each with an outcome of its own.
 *
 * The commands reach the leader in one frame. The response is 200 with {"results": [...]} in the order of the commands,
 * even if some were not executed or their outcome is unknown. If the caller disconnects, they are executed all the same. */
#ifndef GATEWAY_COMMAND_BATCH_H
#define GATEWAY_COMMAND_BATCH_H

#include "gateway/api/exchange.h"
#include "proto/json/json_write.h"

struct command_batch;

/* How an element of "results" is written. */
struct command_batch_format {
    /* Writes the members that say which command it is. */
    void (*identify)(struct json_writer *w, const struct command *c);
    /* Writes "status" and what follows it, for RESULT_OK. */
    void (*succeed)(struct json_writer *w, const struct command *c, const struct reply *r);
    /* Optional: a more specific sentence for a refusal by the engine, or NULL. */
    const char *(*explain)(const struct reply *r);
};

/* Returns a batch with room for `count` commands, which grows if more are added. format is lent until the response. */
struct command_batch *command_batch_create(struct exchange *x, size_t count,
                                           const struct command_batch_format *format);
/* The command must be well-formed. It is copied. */
void command_batch_add(struct command_batch *b, const struct command *c);
/* Likewise, but the command is not submitted, and its result is this problem. */
void command_batch_add_refused(struct command_batch *b, const struct command *c,
                               enum problem problem, const char *detail);
/* Submits the commands. After the last reply, it sends the response and frees the batch. */
void command_batch_submit(struct command_batch *b);
/* Instead of command_batch_submit. */
void command_batch_free(struct command_batch *b);

#endif
