/* The people of a draw: they enter, and those whose turn comes pay or do not. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/draw/draw.h"

#define PATIENCE_NS   60000000000ULL /* how long one request is asked again and again */
#define PAY_AFTER_MS  200 /* the quickest pays this long after it was seen to have an order, */
#define PAY_WITHIN_MS 600 /* the slowest this much later */

static void entrant_done(struct http_exchange *x, enum http_failure failure,
                         const struct http_reply *reply);

static uint64_t moment(struct draw *d)
{
    return d->report.began_ns + prng_below(&d->prng, d->options.enter_ms * 1000000);
}

void entrant_init(struct entrant *b, struct draw *d, unsigned number)
{
    b->draw = d;
    b->x.done = entrant_done;
    b->times = number < d->options.twice ? 2 : 1;
    b->request = TEXT_INIT;
    snprintf(b->user, sizeof b->user, "%s-u%u", d->catalog.sale, number);
    b->wake_ns = b->due_ns = moment(d);
    d->busy++;

    char path[128], body[256];
    snprintf(path, sizeof path, "/v1/sales/%s/entries", d->catalog.sale);
    snprintf(body, sizeof body, "{\"user_id\":\"%s\",\"sku\":\"%s\",\"quantity\":1}", b->user,
             d->catalog.sku);
    request_write(&b->request, &(struct request){.method = "POST",
                                                 .path = path,
                                                 .host = http_client_host(d->client),
                                                 .bearer = d->target.api_key,
                                                 .body = body});
}

struct entrant *entrant_find(struct draw *d, const char *user)
{
    const char *number = strrchr(user, 'u');
    uint64_t i = number != NULL ? strtoull(number + 1, NULL, 10) : UINT64_MAX;
    return i < d->options.buyers && strcmp(d->entrants[i].user, user) == 0 ? &d->entrants[i] : NULL;
}

void entrant_pay(struct entrant *b, uint64_t now, int64_t amount)
{
    char event[KEY_SIZE_MAX + 1];
    struct draw *d = b->draw;
    snprintf(event, sizeof event, "%s-payment", b->user);
    catalog_write_payment(&d->target, event, b->order, amount, &b->request);
    b->state = ENTRANT_PAYING;
    b->attempts = 0;
    b->wake_ns = b->due_ns = now + (PAY_AFTER_MS + prng_below(&d->prng, PAY_WITHIN_MS)) * 1000000;
    d->busy++;
}

void entrant_wake(struct entrant *b, uint64_t now)
{
    if (b->in_flight || b->wake_ns == 0 || now < b->wake_ns) {
        return;
    }
    b->x.request = b->request.data;
    b->x.request_size = b->request.len;
    b->in_flight = true;
    b->wake_ns = 0;
    http_client_submit(b->draw->client, &b->x);
}

/* ---- answers ---- */

static void end(struct entrant *b, enum entrant_state state)
{
    b->state = state;
    b->draw->busy--;
}

static void lose(struct entrant *b, struct str outcome)
{
    tally_add(&b->draw->refused, outcome, 1);
    b->draw->lost++;
    b->draw->lost_paying += b->state == ENTRANT_PAYING;
    end(b, ENTRANT_LOST);
}

static void entered(struct entrant *b, uint64_t entry, uint64_t now)
{
    struct draw *d = b->draw;
    histogram_add(&d->latency_enter, now - b->due_ns);
    d->other_entries += b->entry != 0 && b->entry != entry;
    d->entered += b->entry == 0;
    d->again += b->entry != 0;
    b->entry = entry;
    b->times--;
    if (b->times > 0) {
        uint64_t next = moment(d);
        b->wake_ns = b->due_ns = next > now ? next : now + 1;
    } else {
        end(b, ENTRANT_ENTERED);
    }
}

static uint64_t entry_id(const struct http_reply *reply)
{
    struct str id = request_scan_text(reply->body, STR_LITERAL("\"entry_id\":"));
    return id.len == 16 ? strtoull(id.ptr, NULL, 16) : 0;
}

static void entrant_done(struct http_exchange *x, enum http_failure failure,
                         const struct http_reply *reply)
{
    struct entrant *b = container_of(x, struct entrant, x);
    struct draw *d = b->draw;
    uint64_t now = clock_monotonic_ns(), entry = 0;
    enum verdict verdict = request_judge(failure, reply);
    b->in_flight = false;
    if (b->state == ENTRANT_ENTERING && verdict == VERDICT_DONE) {
        /* Right after a change of leader the answer can lack the entry: entering again tells it. */
        entry = entry_id(reply);
        verdict = entry != 0 ? VERDICT_DONE : VERDICT_UNKNOWN;
    }
    if (verdict == VERDICT_TRY_AGAIN || verdict == VERDICT_UNKNOWN) {
        if (now > b->due_ns + PATIENCE_NS) {
            lose(b, STR_LITERAL("no answer"));
            return;
        }
        b->wake_ns = now + request_backoff_ms(reply, b->attempts) * 1000000;
        b->attempts++;
        d->retries++;
    } else if (verdict == VERDICT_REFUSED) {
        lose(b, request_outcome(failure, reply));
    } else if (b->state == ENTRANT_ENTERING) {
        entered(b, entry, now);
    } else {
        struct str status = request_scan_text(reply->body, STR_LITERAL("\"status\":"));
        if (str_equal(status, STR_LITERAL("paid"))) {
            d->paid++;
            end(b, ENTRANT_PAID);
        } else if (str_equal(status, STR_LITERAL("refund_due"))) {
            d->too_late++;
            end(b, ENTRANT_LAPSED);
        } else {
            lose(b, status);
        }
    }
}
