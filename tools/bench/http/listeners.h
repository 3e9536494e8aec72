/* listeners: programs that hear of a sale's changes: GET /v1/sales/{sale}/events, a stream on each connection.
 *
 * Failure modes: a stream that cannot be opened, ends or answers anything else is counted, and not opened again.
 *
 * Everything runs on the loop's thread. */
#ifndef TOOLS_BENCH_LISTENERS_H
#define TOOLS_BENCH_LISTENERS_H

#include <uv.h>

#include "base/histogram.h"
#include "tools/bench/http/http_client.h"

struct listeners;

struct listeners_account {
    uint64_t listening; /* now */
    uint64_t events;
    uint64_t opened;        /* listeners who heard that the sale is open */
    struct histogram heard; /* ns from open_ns until they did */
};

/* Opens `count` streams to the server of `client`. path: of the events. */
struct listeners *listeners_create(uv_loop_t *loop, const struct http_client *client,
                                   const char *path, unsigned count, uint64_t open_ns);
const struct listeners_account *listeners_account(const struct listeners *l);
/* Closes all and runs the loop until that is done. Frees. */
void listeners_destroy(struct listeners *l);

#endif
