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
    return (uint32_t)prng_below(&r->prng, below_ms + 1);
}

/* Few at first, then more and more. */
void rush_begin_person(struct rush *r, uint32_t number)
{
    struct person *p = &r->people.list[number];
    uint64_t last_ms = r->options.lead_ms - r->options.lead_ms / 5;
    uint32_t a = chance(r, last_ms), b = chance(r, last_ms), c = chance(r, 255), d = chance(r, 255);
    p->stage = PERSON_LOOKS;
    p->order = NOBODY;
    p->patience = (uint8_t)(c < d ? c : d); /* most have little */
    p->wanted_ms = a > b ? a : b;
    people_plan(&r->people, number, p->wanted_ms);
}

/* ---- what comes next ---- */

static void end(struct rush *r, struct person *p, enum person_stage stage)
{
    p->stage = stage & 0x7f;
    r->busy--;
    r->left += stage == PERSON_LEFT;
}

static void plan(struct rush *r, struct person *p, uint32_t due_ms)
{
    people_plan(&r->people, (uint32_t)(p - r->people.list), due_ms);
}

/* A new request, meant to be sent at wanted_ms. */
static void want(struct rush *r, struct person *p, enum person_stage stage, uint32_t wanted_ms)
{
    p->stage = stage & 0x7f;
    p->attempts = 0;
    p->wanted_ms = wanted_ms;
    plan(r, p, wanted_ms);
}

/* The same request under the same key: nobody knows whether it took effect. */
static void repeat(struct rush *r, struct person *p, const struct http_reply *reply,
                   uint32_t now_ms)
{
    if (p->attempts < UINT8_MAX) {
        p->attempts++;
    }
    uint64_t wait_ms = p->attempts < 5 ? 250ULL << p->attempts : 8000;
    wait_ms = reply->retry_after_ms > wait_ms ? reply->retry_after_ms : wait_ms;
    plan(r, p, now_ms + (uint32_t)wait_ms + chance(r, wait_ms / 4));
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

static void look(struct rush *r, struct person *p, uint32_t asked_ms,
                 const struct http_reply *reply, uint32_t now_ms)
{
    int64_t opens_ms;
    if (reply->status != 200 || !read_countdown(reply, asked_ms, now_ms, &opens_ms)) {
        if (p->attempts < 15) {
            p->attempts++;
        }
        plan(r, p, now_ms + p->attempts * (500 + chance(r, 1000)));
        return;
    }
    /* Most press at once, some hesitate, a few cannot wait. */
    uint32_t a = chance(r, r->options.within_ms), b = chance(r, r->options.within_ms),
             c = chance(r, r->options.within_ms);
    int64_t press_ms = opens_ms + (a < b ? a < c ? a : c : b < c ? b : c);
    if (prng_one_in(&r->prng, EARLY_ONE_IN) && opens_ms > now_ms) {
        press_ms = opens_ms - chance(r, EARLY_MS);
        press_ms = press_ms > now_ms ? press_ms : now_ms;
    }
    want(r, p, PERSON_WANTS, press_ms > 0 ? (uint32_t)press_ms : 0);
}

/* ---- ordering ---- */

static void got_order(struct rush *r, struct person *p, const struct http_reply *reply,
                      uint64_t now_ns)
{
    uint32_t now_ms = rush_time_ms(r, now_ns), timeout_ms = (uint32_t)r->options.payment_timeout_ms;
    uint64_t fate = r->last_call ? 100 : prng_below(&r->prng, 100);
    uint64_t id = request_order_id(reply);
    p->order = r->granted;
    r->orders[r->granted] = (struct rush_order){
        .id = id != 0 ? id : UINT64_MAX, /* without an id it cannot be listed */
        .expires_ms = p->sent_ms + timeout_ms - EXPIRES_MS,
    };
    witness_granted(&r->witness, p->sent_ms, now_ms);
    rush_granted(r, p->sent_ms, now_ns);
    if (fate < r->options.lapse_percent) {
        r->lapsed++;
        r->returned_ms = now_ms + timeout_ms + EXPIRES_MS;
        witness_returned(&r->witness, r->orders[p->order].expires_ms, r->returned_ms);
        end(r, p, PERSON_LAPSED);
        return;
    }
    bool cancels = fate < r->options.lapse_percent + r->options.cancel_percent;
    want(r, p, cancels ? PERSON_CANCELS : PERSON_PAYS,
         now_ms + timeout_ms / 20 + chance(r, timeout_ms / 4));
}

/* If the patience lasts so long. */
static void come_again(struct rush *r, struct person *p, uint32_t due_ms, bool patient)
{
    if (r->last_call || !patient || p->clicks == UINT8_MAX) {
        end(r, p, PERSON_LEFT);
        return;
    }
    want(r, p, PERSON_WANTS, due_ms);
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
        end(r, p, PERSON_LEFT);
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

void rush_call_person(struct rush *r, uint32_t number, uint32_t now_ms)
{
    struct person *p = &r->people.list[number];
    r->busy++;
    r->left--;
    want(r, p, PERSON_WANTS, now_ms);
}

/* ---- with an order ---- */

static void changed_order(struct rush *r, struct person *p, enum verdict verdict, struct str code,
                          const struct http_reply *reply, uint32_t now_ms)
{
    struct str status = request_scan_text(reply->body, STR_LITERAL("\"status\":"));
    uint32_t expires_ms = r->orders[p->order].expires_ms;
    if (p->stage == PERSON_PAYS &&
        now_ms > expires_ms) { /* it may have been somebody else's meanwhile */
        witness_returned(&r->witness, expires_ms, WITNESS_NEVER);
    }
    if (verdict != VERDICT_DONE && p->stage == PERSON_CANCELS && now_ms > expires_ms) {
        r->lapsed++; /* it had expired before */
        witness_returned(&r->witness, expires_ms, now_ms);
        end(r, p, PERSON_LAPSED);
    } else if (verdict != VERDICT_DONE) {
        tally_add(&r->unexpected, code, 1);
        end(r, p, PERSON_LAPSED);
    } else if (p->stage == PERSON_CANCELS) {
        r->cancelled++;
        witness_returned(&r->witness, p->sent_ms < expires_ms ? p->sent_ms : expires_ms, now_ms);
        end(r, p, PERSON_CANCELLED);
    } else if (str_equal(status, STR_LITERAL("paid"))) {
        r->paid++;
        end(r, p, PERSON_PAID);
    } else { /* the unit was sold to somebody else */
        r->paid_late++;
        end(r, p, PERSON_LAPSED);
    }
}

/* ---- answers ---- */

void rush_take_answer(struct rush *r, const struct visit *v, enum http_failure failure,
                      const struct http_reply *reply, uint64_t now_ns)
{
    struct person *p = &r->people.list[v->person];
    struct str outcome = request_outcome(failure, reply);
    enum verdict verdict = request_judge(failure, reply);
    uint32_t now_ms = rush_time_ms(r, now_ns);
    uint64_t wanted_ns = r->start_ns + p->wanted_ms * NS_PER_MS;
    uint64_t waited_ns = now_ns > wanted_ns ? now_ns - wanted_ns : 0;
    tally_add(&r->answers[p->stage], outcome, 1);
    r->phases[r->phase].requests++;
    if (p->stage == PERSON_LOOKS) {
        histogram_add(&r->latency_look, waited_ns);
        look(r, p, rush_time_ms(r, v->sent_ns), reply, now_ms);
        return;
    }
    if (verdict == VERDICT_TRY_AGAIN || verdict == VERDICT_UNKNOWN) {
        repeat(r, p, reply, now_ms);
        return;
    }
    if (p->stage != PERSON_WANTS) {
        changed_order(r, p, verdict, outcome, reply, now_ms);
        return;
    }
    histogram_add(&r->latency, waited_ns);
    r->pressed += !p->pressed;
    p->pressed = true;
    histogram_add(&r->latency_sent, now_ns - (r->start_ns + p->sent_ms * NS_PER_MS));
    if (verdict == VERDICT_DONE) {
        histogram_add(&r->latency_granted, waited_ns);
        got_order(r, p, reply, now_ns);
    } else {
        refused(r, p, outcome, reply, now_ms);
    }
}
