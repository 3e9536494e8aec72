/* access_log: a line for each request, and for each connection that we close, in a file of its own.
 *
 * Under load a part of the successful requests stands for all of them (`sample`); what failed is always there.
 *
 * No user id is in it: a user is "user", and {user} in a path stays as the route has it. */
#ifndef GATEWAY_ACCESS_LOG_H
#define GATEWAY_ACCESS_LOG_H

#include "gateway/api/exchange.h"

struct access_log;

struct access_log_config {
    const char *path; /* NULL: none; "-": standard output */
    bool text;        /* else JSON */
    uint64_t
        full; /* requests a second that are all logged; of further ones one in ACCESS_LOG_SAMPLE */
};
#define ACCESS_LOG_SAMPLE 100

/* Returns 0, or -1 after logging why the file cannot be written. *log is NULL without a path. path is lent. */
int access_log_open(struct access_log **log, uv_loop_t *loop,
                    const struct access_log_config *config);
/* The file was moved away: goes on in a new one of the same name. */
void access_log_reopen(struct access_log *log);
/* Writes what there is, and waits for it. */
void access_log_close(struct access_log *log);

/* All take NULL for no log. */
void access_log_answer(struct access_log *log, const struct exchange *x, int status);
void access_log_connection(struct access_log *log, const uint8_t address[static PEER_ADDRESS_SIZE],
                           const char *why);
uint64_t access_log_lost(const struct access_log *log);

#endif
