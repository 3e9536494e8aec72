/* The people of a draw: they enter, and those whose turn comes pay or do not. */
#include <stdio.h>
#include <stdlib.h>

#include "tools/bench/draw/draw.h"

#define RETRY_FOR_MS  60000
#define PAY_AFTER_MS  200 /* the quickest pays this long after it was seen to have an order, */
#define PAY_WITHIN_MS 600 /* the slowest this much later */

static struct entrant *entrant_of(const struct crowd_call *call)
{
    const struct draw *d = call->ctx;
    return &d->entrants[call->number];
}

struct entrant *entrant_find(struct draw *d, const char *user)
{
    const char *number = strrchr(user, 'u');
    uint64_t i = number != NULL ? strtoull(number + 1, NULL, 10) : UINT64_MAX;
    return i < d->options.buyers && strcmp(d->entrants[i].user, user) == 0 ? &d->entrants[i] : NULL;
}

static void lose(struct crowd_call *call, struct str reason)
{
    struct draw *d = call->ctx;
    tally_add(&d->refused, reason, 1);
    d->lost++;
    d->lost_paying += call->person->stage == ENTRANT_PAYING;
    crowd_finish(call->person, ENTRANT_LOST);
}

static void give_up(struct crowd_call *call)
{
    lose(call, STR_LITERAL("(no response)"));
}

/* ---- entering ---- */

static void write_entry(struct crowd_call *call)
{
    const struct draw *d = call->ctx;
    char path[128], body[256];
    snprintf(path, sizeof path, "/v1/sales/%s/entries", d->run.catalog.sale);
    snprintf(body, sizeof body, "{\"user_id\":\"%s\",\"sku\":\"%s\",\"quantity\":1}",
             entrant_of(call)->user, d->run.catalog.sku);
    request_write(&call->request, &(struct request){.method = "POST",
                                                    .path = path,
                                                    .host = http_client_host(call->client),
                                                    .bearer = d->run.target.api_key,
                                                    .body = body});
}

static void entered(struct crowd_call *call)
{
    struct draw *d = call->ctx;
    struct entrant *b = entrant_of(call);
    if (call->verdict == VERDICT_REFUSED) {
        lose(call, call->outcome);
        return;
    }
    struct str id = request_scan_text(call->reply->body, STR_LITERAL("\"entry_id\":"));
    uint64_t entry = id.len == 16 ? strtoull(id.ptr, NULL, 16) : 0;
    if (entry == 0) {
        /* Right after a change of leader the answer can lack the entry: entering again tells it. */
        crowd_retry(call);
        return;
    }
    bool first = b->entry == 0;
    histogram_add(&d->latency_enter, crowd_latency_ns(call));
    d->other_entries += !first && b->entry != entry;
    d->entered += first;
    d->again += !first;
    b->entry = entry;
    if (first && call->number < d->options.twice) {
        uint32_t next_ms = crowd_random_ms(call->crowd, d->options.enter_ms);
        crowd_plan(call->crowd, call->person, ENTRANT_ENTERING,
                   next_ms > call->now_ms ? next_ms : call->now_ms);
    } else {
        crowd_finish(call->person, ENTRANT_ENTERED);
    }
}

/* ---- paying ---- */

void entrant_take_turn(struct draw *d, struct entrant *b, const struct catalog_order *o,
                       uint32_t now_ms)
{
    struct crowd *crowd = &d->run.crowd;
    struct person *p = crowd_person(crowd, (uint64_t)(b - d->entrants));
    if (p->stage != ENTRANT_ENTERED) {
        return;
    }
    b->order = o->id;
    b->amount = o->amount;
    d->moved_up += b->place > d->options.units;
    if (catalog_is_paid(&d->run.catalog, d->options.payers, b->place - 1)) {
        crowd_plan(crowd, p, ENTRANT_PAYING,
                   now_ms + PAY_AFTER_MS + crowd_random_ms(crowd, PAY_WITHIN_MS));
    } else {
        crowd_finish(p, ENTRANT_LAPSED);
    }
}

static void write_payment(struct crowd_call *call)
{
    const struct draw *d = call->ctx;
    const struct entrant *b = entrant_of(call);
    char event[KEY_SIZE_MAX + 1];
    snprintf(event, sizeof event, "%s-payment", b->user);
    catalog_write_payment(&d->run.target, event, b->order, b->amount, &call->request);
}

static void paid(struct crowd_call *call)
{
    struct draw *d = call->ctx;
    struct str status = request_order_status(call->reply);
    if (call->verdict == VERDICT_REFUSED) {
        lose(call, call->outcome);
    } else if (str_equal(status, STR_LITERAL("paid"))) {
        d->paid++;
        crowd_finish(call->person, ENTRANT_PAID);
    } else if (str_equal(status, STR_LITERAL("refund_due"))) {
        d->too_late++;
        crowd_finish(call->person, ENTRANT_LAPSED);
    } else {
        lose(call, status);
    }
}

const struct crowd_action entrant_actions[] = {
    [ENTRANT_ENTERING] = {.write = write_entry,
                          .on_answer = entered,
                          .on_no_answer = give_up,
                          .retry_for_ms = RETRY_FOR_MS,
                          .backoff_ms = backoff_backend_ms},
    [ENTRANT_PAYING] = {.write = write_payment,
                        .on_answer = paid,
                        .on_no_answer = give_up,
                        .retry_for_ms = RETRY_FOR_MS,
                        .backoff_ms = backoff_backend_ms},
};
