/* What a buyer in a sale sends, and what the buyer does next with each answer. */
#include <stdio.h>

#include "base/check.h"
#include "tools/bench/sale/sale.h"

#define RETRY_FOR_MS     60000
#define PAY_AFTER_MS     200  /* the quickest pays this long after the order, */
#define PAY_WITHIN_MS    1000 /* the slowest this much later */
#define PAGE_INTERVAL_MS 250
#define CALL_BACK_MS     400 /* within this time, buyers notice that units are available again */

static struct buyer *buyer_of(const struct crowd_call *call)
{
    const struct sale *s = call->ctx;
    return &s->buyers[call->number];
}

static void lose(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    s->lost++;
    crowd_finish(call->person, BUYER_LOST);
}

/* ---- ordering ---- */

static uint32_t rush_moment_ms(struct sale *s)
{
    return s->open_ms + crowd_random_ms(&s->run.crowd, s->options.rush_ms);
}

/* Each click has its own key, because the cluster stores a refusal under its key too. */
static void plan_click(struct sale *s, uint64_t number, uint32_t wanted_ms)
{
    s->buyers[number].clicks++;
    crowd_plan(&s->run.crowd, crowd_person(&s->run.crowd, number), BUYER_ORDERING, wanted_ms);
}

void buyer_write_order(const struct sale *s, const struct buyer *b, struct text *to)
{
    char key[KEY_SIZE_MAX + 1];
    int n = snprintf(key, sizeof key, "%s-order-%u", b->user, b->clicks);
    CHECK(n > 0 && n <= KEY_SIZE_MAX);
    struct request request = {
        .host = http_client_host(s->run.client), .bearer = s->run.target.api_key, .key = key};
    catalog_write_order(&s->run.catalog, b->user, request, to);
}

static void write_order(struct crowd_call *call)
{
    buyer_write_order(call->ctx, buyer_of(call), &call->request);
}

static void granted(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    struct buyer *b = buyer_of(call);
    b->has_order = true;
    b->order = request_order_id(call->reply); /* 0: the checks will report it */
    b->amount = (int64_t)request_scan_number(call->reply->body, STR_LITERAL("\"amount\":"));
    b->granted_nth = s->granted++;
    s->granted_early += call->now_ns < s->closed_until_ns;
    if (catalog_is_paid(&s->run.catalog, s->options.payers, b->granted_nth)) {
        crowd_plan(call->crowd, call->person, BUYER_PAYING,
                   call->now_ms + PAY_AFTER_MS + crowd_random_ms(call->crowd, PAY_WITHIN_MS));
    } else {
        crowd_finish(call->person, BUYER_LAPSED);
        if (s->late == NULL) {
            s->late = b;
        }
    }
    if (run_wants_kill(&s->run) && s->granted >= (s->options.units + 1) / 2) {
        run_kill_leader(&s->run, s->granted, "orders");
    }
}

static void ordered(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    tally_add(&s->ordered, call->outcome, 1);
    histogram_add(&s->latency_order, crowd_latency_ns(call));
    run_measure_failover(&s->run, call); /* a refusal also comes from the log */
    if (call->verdict == VERDICT_DONE) {
        granted(call);
    } else if (str_equal(call->outcome, STR_LITERAL("SALE_NOT_OPEN"))) {
        uint32_t next_ms = rush_moment_ms(s);
        s->refused_late += call->person->sent_ms > s->open_ms;
        plan_click(s, call->number, next_ms > call->now_ms ? next_ms : call->now_ms);
    } else if (str_equal(call->outcome, STR_LITERAL("SOLD_OUT")) && buyer_of(call)->eligible) {
        s->watching++;
        crowd_finish(call->person, BUYER_WATCHING);
    } else {
        crowd_finish(call->person, BUYER_GONE);
    }
}

/* ---- requesting eligibility ---- */

static void write_registration(struct crowd_call *call)
{
    const struct sale *s = call->ctx;
    char path[128], key[KEY_SIZE_MAX + 1], body[128];
    snprintf(path, sizeof path, "/v1/sales/%s/eligibilities", s->run.catalog.sale);
    snprintf(key, sizeof key, "%s-right", buyer_of(call)->user);
    snprintf(body, sizeof body, "{\"user_id\":\"%s\"}", buyer_of(call)->user);
    request_write(&call->request, &(struct request){.method = "POST",
                                                    .path = path,
                                                    .host = http_client_host(call->client),
                                                    .bearer = s->run.target.api_key,
                                                    .key = key,
                                                    .body = body});
}

/* Buyers who are not eligible order too: they are part of the crowd. */
static void registered(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    tally_add(&s->registered, call->outcome, 1);
    buyer_of(call)->eligible = call->verdict == VERDICT_DONE;
    if (call->number < s->options.early && call->now_ms < s->open_ms) {
        plan_click(s, call->number, call->now_ms + (s->open_ms - call->now_ms) / 2);
    } else {
        plan_click(s, call->number, rush_moment_ms(s));
    }
}

/* ---- paying ---- */

static void write_payment(struct crowd_call *call)
{
    const struct sale *s = call->ctx;
    const struct buyer *b = buyer_of(call);
    char event[KEY_SIZE_MAX + 1];
    snprintf(event, sizeof event, "%s-payment", b->user);
    catalog_write_payment(&s->run.target, event, b->order, b->amount, &call->request);
}

static void paid(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    const struct buyer *b = buyer_of(call);
    if (call->verdict != VERDICT_DONE ||
        !str_equal(request_order_status(call->reply), STR_LITERAL("paid"))) {
        lose(call);
        return;
    }
    s->paid++;
    s->money_taken += b->amount;
    if (b->granted_nth < s->options.units) {
        s->paid_first++;
    } else {
        s->resold++;
    }
    crowd_finish(call->person, BUYER_PAID);
}

/* ---- watching the sale ---- */

static void write_refresh(struct crowd_call *call)
{
    const struct sale *s = call->ctx;
    char path[128];
    snprintf(path, sizeof path, "/v1/sales/%s", s->run.catalog.sale);
    request_write(&call->request, &(struct request){.method = "GET",
                                                    .path = path,
                                                    .host = http_client_host(call->client),
                                                    .bearer = s->run.target.api_key});
}

/* Those who were told "sold out" order again if units are available, and otherwise leave. */
static void release_watchers(struct sale *s, bool available, uint32_t now_ms)
{
    for (uint64_t i = 0; s->watching > 0; i++) {
        struct person *p = crowd_person(&s->run.crowd, i);
        if (p->stage != BUYER_WATCHING) {
            continue;
        }
        s->watching--;
        if (available) {
            plan_click(s, i, now_ms + crowd_random_ms(&s->run.crowd, CALL_BACK_MS));
        } else {
            crowd_finish(p, BUYER_GONE);
        }
    }
}

static void plan_refresh(struct crowd_call *call)
{
    crowd_plan(call->crowd, call->person, BUYER_REFRESHING, call->now_ms + PAGE_INTERVAL_MS);
}

static void refreshed(struct crowd_call *call)
{
    struct sale *s = call->ctx;
    plan_refresh(call);
    if (call->reply->status != 200) {
        return;
    }
    json_t *page =
        json_loadb(call->reply->body.ptr, call->reply->body.len, JSON_REJECT_DUPLICATES, NULL);
    const json_t *offer = json_array_get(json_object_get(page, "offers"), 0);
    int64_t available = json_member_int(offer, "available");
    int64_t sold = json_member_int(offer, "sold");
    json_decref(page);
    if (available == 0 && !s->told_sold_out) {
        s->told_sold_out = true;
        report_tell(&s->run.report, "sold out: %d orders granted, %d retries with the same key",
                    (int)s->granted, (int)call->crowd->retries);
    }
    if (available > 0 && s->watching > 0) {
        if (!s->told_expired) {
            s->told_expired = true;
            report_tell(&s->run.report, "unpaid orders have expired: %d buyers try again",
                        (int)s->watching);
        }
        release_watchers(s, true, call->now_ms);
        crowd_reschedule(call->crowd, call->person, call->now_ms + CALL_BACK_MS);
    } else if (available <= 0 && sold >= (int64_t)s->options.units) {
        release_watchers(s, false, call->now_ms);
    }
}

const struct crowd_action buyer_actions[] = {
    [BUYER_REGISTERING] = {.write = write_registration,
                           .on_answer = registered,
                           .on_no_answer = lose,
                           .retry_for_ms = RETRY_FOR_MS,
                           .backoff_ms = backoff_backend_ms},
    [BUYER_ORDERING] = {.write = write_order,
                        .on_answer = ordered,
                        .on_no_answer = lose,
                        .retry_for_ms = RETRY_FOR_MS,
                        .backoff_ms = backoff_backend_ms},
    [BUYER_PAYING] = {.write = write_payment,
                      .on_answer = paid,
                      .on_no_answer = lose,
                      .retry_for_ms = RETRY_FOR_MS,
                      .backoff_ms = backoff_backend_ms},
    [BUYER_REFRESHING] = {.write = write_refresh,
                          .on_answer = refreshed,
                          .on_no_answer = plan_refresh},
};
