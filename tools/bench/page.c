/* One open sale page. gateway/pages/sale/element.js is the original of what it does, and how long it waits. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/pages.h"

#define NS_PER_MS   1000000ULL
#define PATIENCE_NS (10000 * NS_PER_MS) /* for one answer */

static void asked(struct http_exchange *x, enum http_failure failure,
                  const struct http_reply *reply);
static void ordered(struct http_exchange *x, enum http_failure failure,
                    const struct http_reply *reply);

/* ---- when ---- */

static uint64_t *ask_time(struct page *p)
{
    return &p->all->wakes[2 * (p - p->all->list)];
}

static uint64_t *order_time(struct page *p)
{
    return ask_time(p) + 1;
}

static uint64_t chance(struct page *p, uint64_t below_ms)
{
    return prng_below(&p->all->prng, below_ms * NS_PER_MS);
}

void page_init(struct page *p, struct pages *all, unsigned number, const struct user_tokens *tokens)
{
    p->all = all;
    p->ask.x.done = asked;
    p->order.x.done = ordered;
    snprintf(p->user, sizeof p->user, "%s-u%u", all->catalog.sale, number);
    user_tokens_write(tokens, p->user, p->token);
    uint64_t now = clock_monotonic_ns();
    *ask_time(p) = now + chance(p, all->options.lead_ms / 2);
    *order_time(p) = all->open_ns + chance(p, all->options.rush_ms);
}

void page_close(struct page *p)
{
    text_close(&p->ask.request);
    text_close(&p->order.request);
}

static void submit(struct page *p, struct page_call *c, const struct request *r)
{
    text_clear(&c->request);
    request_write(&c->request, r);
    c->x.request = c->request.data;
    c->x.request_size = c->request.len;
    c->x.timeout_ns = PATIENCE_NS;
    c->in_flight = true;
    http_client_submit(p->all->client, &c->x);
}

/* ---- asking ---- */

void page_wake_ask(struct page *p, uint64_t now)
{
    char path[160];
    if (p->ask.in_flight || now < *ask_time(p)) {
        return;
    }
    p->asked_after = p->knows;
    p->ask.due_ns = *ask_time(p);
    *ask_time(p) = UINT64_MAX;
    int n = snprintf(path, sizeof path, "/v1/sales/%s/me", p->all->catalog.sale);
    if (p->min_index != 0) {
        snprintf(path + n, sizeof path - (size_t)n, "?min_index=%" PRIu64, p->min_index);
    }
    submit(p, &p->ask,
           &(struct request){.method = "GET",
                             .path = path,
                             .host = http_client_host(p->all->client),
                             .bearer = p->token});
}

/* The page shows what became of its order: does that fit the answer that it got? */
static void compare(struct page *p, struct str state)
{
    bool has_order = str_equal(state, STR_LITERAL("pending"));
    p->all->contradicted += p->asked_after && has_order != p->granted;
}

static void asked(struct http_exchange *x, enum http_failure failure,
                  const struct http_reply *reply)
{
    struct page *p = container_of(x, struct page, ask.x);
    struct pages *all = p->all;
    uint64_t now = clock_monotonic_ns();
    p->ask.in_flight = false;
    all->asks++;
    histogram_add(&all->latency_ask, now - p->ask.due_ns);
    if (failure != HTTP_ANSWERED || reply->status != 200) {
        tally_add(&all->failed_asks, request_outcome(failure, reply), 1);
        p->ask.failed++;
        all->troubled += p->ask.failed > 1; /* the first time nothing changes on the page */
        unsigned times = p->ask.failed < 15 ? p->ask.failed : 15;
        uint64_t wait = times * (500 * NS_PER_MS + chance(p, 1000));
        uint64_t told = reply->retry_after_ms * NS_PER_MS;
        *ask_time(p) = now + (told > wait ? told : wait);
        return;
    }
    p->ask.failed = 0;
    compare(p, request_scan_text(reply->body, STR_LITERAL("\"state\":")));
    uint64_t next = now + request_scan_number(reply->body, STR_LITERAL("\"next_ms\":")) * NS_PER_MS;
    *ask_time(p) = next < *ask_time(p) ? next : *ask_time(p);
}

/* ---- ordering ---- */

void page_wake_order(struct page *p, uint64_t now)
{
    char key[KEY_SIZE_MAX + 1], body[256];
    if (p->order.in_flight || now < *order_time(p)) {
        return;
    }
    if (p->order.failed == 0) { /* else it is the same order again */
        p->order.due_ns = *order_time(p);
        p->clicks++;
    }
    *order_time(p) = UINT64_MAX;
    snprintf(key, sizeof key, "%s-%u", p->user, p->clicks);
    snprintf(body, sizeof body, "{\"sale_id\":\"%s\",\"lines\":[{\"sku\":\"%s\",\"quantity\":1}]}",
             p->all->catalog.sale, p->all->catalog.sku);
    submit(p, &p->order,
           &(struct request){.method = "POST",
                             .path = "/v1/orders",
                             .host = http_client_host(p->all->client),
                             .bearer = p->token,
                             .key = key,
                             .body = body});
}

static void repeat(struct page *p, struct str outcome, const struct http_reply *reply, uint64_t now)
{
    tally_add(&p->all->again, outcome, 1);
    p->order.failed++;
    p->all->troubled += p->order.failed > 1; /* the first time nothing changes on the page */
    uint64_t wait_ms = p->order.failed < 5 ? 250ULL << p->order.failed : 8000;
    wait_ms = reply->retry_after_ms > wait_ms ? reply->retry_after_ms : wait_ms;
    *order_time(p) = now + wait_ms * NS_PER_MS + chance(p, wait_ms / 4);
}

static void ordered(struct http_exchange *x, enum http_failure failure,
                    const struct http_reply *reply)
{
    struct page *p = container_of(x, struct page, order.x);
    struct pages *all = p->all;
    uint64_t now = clock_monotonic_ns();
    enum verdict verdict = request_judge(failure, reply);
    struct str outcome = request_outcome(failure, reply);
    p->order.in_flight = false;
    if (verdict == VERDICT_TRY_AGAIN || verdict == VERDICT_UNKNOWN) {
        repeat(p, outcome, reply, now);
        return;
    }
    histogram_add(&all->latency_order, now - p->order.due_ns);
    p->order.failed = 0;
    if (str_equal(outcome, STR_LITERAL("SALE_NOT_OPEN"))) { /* a moment too early: another order */
        tally_add(&all->again, outcome, 1);
        *order_time(p) = now + 100 * NS_PER_MS;
        return;
    }
    p->granted = verdict == VERDICT_DONE;
    p->knows = true;
    all->granted += p->granted;
    all->know++;
    if (!p->granted) {
        tally_add(&all->refused, outcome, 1);
    }
    histogram_add(&all->known, now > all->open_ns ? now - all->open_ns : 0);
    p->min_index = reply->log_index;
    *ask_time(p) = now;
}
