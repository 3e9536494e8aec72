/* One open sale page that polls the buyer's status as often as next_ms allows; see pages.h.
 *
 * A page can have a poll and an order in flight at the same time, so it is two people of the
 * crowd: number 2n polls for page n, and number 2n + 1 orders. */
#include <inttypes.h>
#include <stdio.h>

#include "tools/bench/pages.h"

#define TOO_EARLY_MS 100 /* the wait after SALE_NOT_OPEN */

enum page_stage { PAGE_POLLS, PAGE_ORDERS, PAGE_KNOWS };

static struct page *page_of(const struct crowd_call *call)
{
    const struct pages *all = call->ctx;
    return &all->list[call->number / 2];
}

void page_init(struct pages *all, uint64_t number, const struct user_tokens *tokens,
               uint32_t now_ms)
{
    struct crowd *crowd = &all->run.crowd;
    struct page *p = &all->list[number];
    snprintf(p->user, sizeof p->user, "%s-u%" PRIu64, all->run.catalog.sale, number);
    user_tokens_write(tokens, p->user, p->token);
    p->clicks = 1;
    p->poller = crowd_person(crowd, 2 * number);
    crowd_plan(crowd, p->poller, PAGE_POLLS,
               now_ms + crowd_random_ms(crowd, all->options.lead_ms / 2));
    crowd_plan(crowd, crowd_person(crowd, 2 * number + 1), PAGE_ORDERS,
               crowd_time_ms(crowd, all->open_ns) + crowd_random_ms(crowd, all->options.rush_ms));
}

/* ---- polling ---- */

static void write_poll(struct crowd_call *call)
{
    const struct pages *all = call->ctx;
    struct page *p = page_of(call);
    char path[160];
    p->asked_after = p->knows;
    int n = snprintf(path, sizeof path, "/v1/sales/%s/me", all->run.catalog.sale);
    if (p->min_index != 0) {
        snprintf(path + n, sizeof path - (size_t)n, "?min_index=%" PRIu64, p->min_index);
    }
    request_write(&call->request, &(struct request){.method = "GET",
                                                    .path = path,
                                                    .host = http_client_host(call->client),
                                                    .bearer = p->token});
}

/* The next poll after a failure is a new request, whose latency is measured on its own. */
static void poll_failed(struct crowd_call *call)
{
    struct pages *all = call->ctx;
    struct page *p = page_of(call);
    uint64_t wait_ms = backoff_page_read_ms(&call->crowd->prng, call->reply, p->failed_polls);
    if (call->reply->retry_after_ms > wait_ms) {
        wait_ms = call->reply->retry_after_ms;
    }
    tally_add(&all->failed_asks, call->outcome, 1);
    all->troubled += p->failed_polls > 0; /* the first time nothing changes on the page */
    p->failed_polls++;
    crowd_plan(call->crowd, call->person, PAGE_POLLS, call->now_ms + (uint32_t)wait_ms);
}

static void polled(struct crowd_call *call)
{
    struct pages *all = call->ctx;
    struct page *p = page_of(call);
    histogram_add(&all->latency_ask, crowd_latency_ns(call));
    if (call->reply->status != 200) {
        poll_failed(call);
        return;
    }
    p->failed_polls = 0;
    struct str state = request_scan_text(call->reply->body, STR_LITERAL("\"state\":"));
    all->contradicted += p->asked_after && str_equal(state, STR_LITERAL("pending")) != p->granted;
    uint64_t wait_ms = request_scan_number(call->reply->body, STR_LITERAL("\"next_ms\":"));
    bool outdated = p->knows && !p->asked_after; /* the order was answered during this poll */
    crowd_plan(call->crowd, call->person, PAGE_POLLS,
               outdated ? p->knows_ms : call->now_ms + (uint32_t)wait_ms);
}

/* ---- ordering ---- */

static void write_order(struct crowd_call *call)
{
    const struct pages *all = call->ctx;
    const struct page *p = page_of(call);
    char key[KEY_SIZE_MAX + 1];
    snprintf(key, sizeof key, "%s-%u", p->user, p->clicks);
    struct request request = {
        .host = http_client_host(call->client), .bearer = p->token, .key = key};
    catalog_write_order(&all->run.catalog, NULL, request, &call->request);
}

static void count_retry(struct crowd_call *call)
{
    struct pages *all = call->ctx;
    if (!verdict_is_final(call->verdict)) {
        tally_add(&all->again, call->outcome, 1);
        all->troubled +=
            call->person->attempts > 0; /* the first time nothing changes on the page */
    }
}

static void ordered(struct crowd_call *call)
{
    struct pages *all = call->ctx;
    struct page *p = page_of(call);
    histogram_add(&all->latency_order, crowd_latency_ns(call));
    if (str_equal(call->outcome, STR_LITERAL("SALE_NOT_OPEN"))) {
        tally_add(&all->again, call->outcome, 1);
        p->clicks++;
        crowd_plan(call->crowd, call->person, PAGE_ORDERS, call->now_ms + TOO_EARLY_MS);
        return;
    }
    p->granted = call->verdict == VERDICT_DONE;
    p->knows = true;
    p->knows_ms = call->now_ms;
    p->min_index = call->reply->log_index;
    all->granted += p->granted;
    all->know++;
    if (!p->granted) {
        tally_add(&all->refused, call->outcome, 1);
    }
    histogram_add(&all->known, call->now_ns > all->open_ns ? call->now_ns - all->open_ns : 0);
    crowd_finish(call->person, PAGE_KNOWS);
    crowd_reschedule(call->crowd, p->poller, call->now_ms);
}

const struct crowd_action page_actions[] = {
    [PAGE_POLLS] = {.write = write_poll, .on_answer = polled, .on_no_answer = polled},
    [PAGE_ORDERS] = {.write = write_order,
                     .on_attempt = count_retry,
                     .on_answer = ordered,
                     .retry_for_ms = CROWD_FOREVER,
                     .backoff_ms = backoff_page_order_ms},
};
