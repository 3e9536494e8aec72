#include "tools/bench/crowd/backoff.h"

#include "tools/bench/http/request.h"

uint64_t backoff_backend_ms(struct prng *prng, const struct http_reply *reply, unsigned retries)
{
    (void)prng;
    return request_backoff_ms(reply, retries);
}

uint64_t backoff_page_order_ms(struct prng *prng, const struct http_reply *reply, unsigned retries)
{
    uint64_t wait_ms = retries < 4 ? 500ULL << retries : 8000;
    if (reply->retry_after_ms > wait_ms) {
        wait_ms = reply->retry_after_ms;
    }
    return wait_ms + prng_below(prng, wait_ms / 4 + 1);
}

uint64_t backoff_page_read_ms(struct prng *prng, const struct http_reply *reply, unsigned retries)
{
    (void)reply;
    uint64_t failures = retries < 15 ? retries + 1 : 15;
    return failures * (500 + prng_below(prng, 1001));
}
