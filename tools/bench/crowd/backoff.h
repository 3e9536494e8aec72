/* backoff: how long each kind of client waits before a retry. Pure. */
#ifndef TOOLS_BENCH_BACKOFF_H
#define TOOLS_BENCH_BACKOFF_H

#include "base/prng.h"
#include "tools/bench/http/http_reply.h"

/* `retries` is the number of earlier retries of the same request. */
typedef uint64_t (*backoff_cb)(struct prng *prng, const struct http_reply *reply, unsigned retries);

/* A shop's backend: see request_backoff_ms. */
uint64_t backoff_backend_ms(struct prng *prng, const struct http_reply *reply, unsigned retries);

/* The sale page (gateway/pages/sale/element.js) after an order: 0.5 s, doubling up to 8 s, but at
 * least Retry-After, plus up to a quarter at random. */
uint64_t backoff_page_order_ms(struct prng *prng, const struct http_reply *reply, unsigned retries);

/* The sale page after a read: 0.5 to 1.5 s for each failure, counting at most 15. */
uint64_t backoff_page_read_ms(struct prng *prng, const struct http_reply *reply, unsigned retries);

#endif
