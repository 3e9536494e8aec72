/* What somebody in a rush does with an answer, and when they come again. gateway/pages/sale/element.js is the original. */
#include <string.h>

#include "base/clock.h"
#include "tools/bench/rush/rush.h"

#define EARLY_ONE_IN 20   /* so many cannot wait, and press … */
#define EARLY_MS     2000 /* … up to so long before the opening */
#define SOLD_OUT_MS  5000 /* to come again, where the answer does not say when */
/* By which an order may expire later than in time, for a cluster without work looks at the time twice a second, or earlier,
 * where clocks disagree. */
#define EXPIRES_MS 1000

static uint32_t chance(struct rush *r, uint64_t below_ms)
{
    return crowd_random_ms(&r->run.crowd, below_ms);
}

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* Few at first, then more and more. */
void rush_begin_person(struct rush *r, uint32_t number)
{
    struct person *p = crowd_person(&r->run.crowd, number);
    uint64_t last_ms = r->options.lead_ms - r->options.lead_ms / 5;
    uint32_t a = chance(r, last_ms), b = chance(r, last_ms), c = chance(r, 255), d = chance(r, 255);
    p->order = NOBODY;
    p->patience = (uint8_t)smaller(c, d); /* most have little */
    crowd_plan(&r->run.crowd, p, PERSON_LOOKS, a > b ? a : b);
}

static void count_response(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    tally_add(&r->answers[call->person->stage], call->outcome, 1);
    r->phases[r->phase].requests++;
    if (call->person->stage == PERSON_LOOKS) {
        histogram_add(&r->latency_look,
                      crowd_since_ns(call->crowd, call->person->wanted_ms, call->now_ns));
    }
}

/* ---- looking ---- */

/* When the sale opens by our clock, as this answer tells it. False: it does not. */
static bool read_countdown(const struct http_reply *reply, uint32_t asked_ms, uint32_t now_ms,
                           int64_t *opens_ms)
{
    int64_t opens_at, time = reply->time_ms;
    if (clock_parse_rfc3339(request_scan_text(reply->body, STR_LITERAL("\"opens_at\":")),
                            &opens_at) != 0 ||
        (time == 0 && clock_parse_rfc3339(request_scan_text(reply->body, STR_LITERAL("\"time\":")),
                                          &time) != 0)) {
        return false;
    }
    *opens_ms = (int64_t)asked_ms + (now_ms - asked_ms) / 2 + opens_at - time;
    return true;
}

static void looked(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    uint32_t asked_ms = crowd_time_ms(call->crowd, call->sent_ns), now_ms = call->now_ms;
    int64_t opens_ms;
    if (call->reply->status != 200 || !read_countdown(call->reply, asked_ms, now_ms, &opens_ms)) {
        crowd_retry(call);
        return;
    }
    /* Most press at once, some hesitate, a few cannot wait. */
    uint32_t a = chance(r, r->options.within_ms), b = chance(r, r->options.within_ms),
             c = chance(r, r->options.within_ms);
    int64_t press_ms = opens_ms + smaller(a, smaller(b, c));
    if (prng_one_in(&r->run.crowd.prng, EARLY_ONE_IN) && opens_ms > now_ms) {
        press_ms = opens_ms - chance(r, EARLY_MS);
        press_ms = press_ms > now_ms ? press_ms : now_ms;
    }
    crowd_plan(call->crowd, call->person, PERSON_WANTS, press_ms > 0 ? (uint32_t)press_ms : 0);
}

/* ---- ordering ---- */

static void got_order(struct rush *r, const struct crowd_call *call)
{
    struct person *p = call->person;
    uint32_t now_ms = call->now_ms, timeout_ms = (uint32_t)r->options.payment_timeout_ms;
    uint64_t fate = r->last_call ? 100 : prng_below(&r->run.crowd.prng, 100);
    uint64_t id = request_order_id(call->reply);
    p->order = r->granted;
    r->orders[r->granted] = (struct rush_order){
        .id = id != 0 ? id : UINT64_MAX, /* without an id it cannot be listed */
        .expires_ms = p->sent_ms + timeout_ms - EXPIRES_MS,
    };
    witness_granted(&r->witness, p->sent_ms, now_ms);
    rush_granted(r, call);
    if (fate < r->options.lapse_percent) {
        r->lapsed++;
        r->returned_ms = now_ms + timeout_ms + EXPIRES_MS;
        r->orders[p->order].returned_ms = r->returned_ms;
        witness_returned(&r->witness, r->orders[p->order].expires_ms, r->returned_ms);
        crowd_finish(p, PERSON_LAPSED);
        return;
    }
    bool cancels = fate < r->options.lapse_percent + r->options.cancel_percent;
    crowd_plan(&r->run.crowd, p, cancels ? PERSON_CANCELS : PERSON_PAYS,
               now_ms + timeout_ms / 20 + chance(r, timeout_ms / 4));
}

static void leave(struct rush *r, struct person *p)
{
    r->left++;
    crowd_finish(p, PERSON_LEFT);
}

/* If the patience lasts so long. */
static void come_again(struct rush *r, struct person *p, uint32_t due_ms, bool patient)
{
    if (r->last_call || !patient || p->clicks == UINT8_MAX) {
        leave(r, p);
        return;
    }
    crowd_plan(&r->run.crowd, p, PERSON_WANTS, due_ms);
}

static void refused(struct rush *r, struct person *p, struct str code,
                    const struct http_reply *reply, uint32_t now_ms)
{
    uint64_t told_ms = request_scan_number(reply->body, STR_LITERAL("\"retry_after_ms\":"));
    bool knew_open =
        p->sent_ms > r->found_open_ms; /* somebody had an answer before this was sent */
    if (!request_scan_true(reply->body, STR_LITERAL("\"retry_same_key\":"))) {
        p->clicks++;
    }
    if (str_equal(code, STR_LITERAL("SALE_NOT_OPEN"))) {
        r->not_open_late += knew_open;
        come_again(r, p, now_ms + (told_ms != 0 ? (uint32_t)told_ms : 100), true);
        return;
    }
    if (!str_equal(code, STR_LITERAL("SOLD_OUT"))) {
        tally_add(&r->unexpected, code, 1);
        leave(r, p);
        return;
    }
    r->found_open_ms = now_ms < r->found_open_ms ? now_ms : r->found_open_ms;
    witness_refused(&r->witness, p->sent_ms, now_ms);
    uint32_t due_ms =
        now_ms + (told_ms != 0 ? (uint32_t)told_ms : SOLD_OUT_MS + chance(r, SOLD_OUT_MS));
    uint64_t leaves_ms =
        r->opens_ms + r->options.within_ms + r->options.patience_ms * p->patience / UINT8_MAX;
    come_again(r, p, due_ms, due_ms <= leaves_ms);
}

static void ordered(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    struct person *p = call->person;
    uint64_t waited_ns = crowd_since_ns(call->crowd, p->wanted_ms, call->now_ns);
    histogram_add(&r->latency, waited_ns);
    histogram_add(&r->latency_sent, crowd_since_ns(call->crowd, p->sent_ms, call->now_ns));
    r->pressed += !p->pressed;
    p->pressed = true;
    if (call->verdict == VERDICT_DONE) {
        histogram_add(&r->latency_granted, waited_ns);
        got_order(r, call);
    } else {
        refused(r, p, call->outcome, call->reply, call->now_ms);
    }
}

/* ---- with an order ---- */

static void paid(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    uint32_t expires_ms = r->orders[call->person->order].expires_ms;
    if (call->now_ms > expires_ms) { /* it may have been somebody else's meanwhile */
        witness_returned(&r->witness, expires_ms, WITNESS_NEVER);
    }
    if (call->verdict == VERDICT_REFUSED) {
        tally_add(&r->unexpected, call->outcome, 1);
        crowd_finish(call->person, PERSON_LAPSED);
    } else if (str_equal(request_order_status(call->reply), STR_LITERAL("paid"))) {
        r->paid++;
        crowd_finish(call->person, PERSON_PAID);
    } else { /* the unit was sold to somebody else */
        r->paid_late++;
        crowd_finish(call->person, PERSON_LAPSED);
    }
}

static void cancelled(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    struct person *p = call->person;
    uint32_t expires_ms = r->orders[p->order].expires_ms;
    if (call->verdict == VERDICT_DONE) {
        r->cancelled++;
        witness_returned(&r->witness, smaller(p->sent_ms, expires_ms), call->now_ms);
        crowd_finish(p, PERSON_CANCELLED);
    } else if (call->now_ms > expires_ms) {
        r->lapsed++; /* it had expired before */
        witness_returned(&r->witness, expires_ms, call->now_ms);
        crowd_finish(p, PERSON_LAPSED);
    } else {
        tally_add(&r->unexpected, call->outcome, 1);
        crowd_finish(p, PERSON_LAPSED);
    }
}

/* People who have an order are urgent, because an order must be paid in time. */
const struct crowd_action rush_actions[] = {
    [PERSON_LOOKS] = {.write = rush_write_look,
                      .on_attempt = count_response,
                      .on_answer = looked,
                      .retry_for_ms = CROWD_FOREVER,
                      .backoff_ms = backoff_page_read_ms},
    [PERSON_WANTS] = {.write = rush_write_order,
                      .on_attempt = count_response,
                      .on_answer = ordered,
                      .retry_for_ms = CROWD_FOREVER,
                      .backoff_ms = backoff_page_order_ms},
    [PERSON_PAYS] = {.write = rush_write_payment,
                     .on_attempt = count_response,
                     .on_answer = paid,
                     .retry_for_ms = CROWD_FOREVER,
                     .backoff_ms = backoff_page_order_ms,
                     .urgent = true},
    [PERSON_CANCELS] = {.write = rush_write_cancellation,
                        .on_attempt = count_response,
                        .on_answer = cancelled,
                        .retry_for_ms = CROWD_FOREVER,
                        .backoff_ms = backoff_page_order_ms,
                        .urgent = true},
};
