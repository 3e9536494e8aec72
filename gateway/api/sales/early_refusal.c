/* See early_refusal.h. */
#include "gateway/api/sales/early_refusal.h"

#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/sale_outline.h"
#include "proto/command/command.h"
#include "proto/json/sale_document.h"

static bool is_drawing(const Holdfast__Sale *s)
{
    return s->allocation == ALLOCATION_DRAW && s->draw_stage != DRAW_DONE;
}

/* Fills the reply that the engine would give. False: it may accept the order. */
static bool judge(const struct sale_now *now, const struct command_order *o, struct reply *r)
{
    const Holdfast__Sale *s = now->sale;
    enum sale_phase phase = sale_document_phase(s, now->time_ms);
    r->sale_phase = (uint8_t)phase;
    if (phase == SALE_CLOSED || phase == SALE_PAUSED) {
        r->result = phase == SALE_CLOSED ? RESULT_SALE_CLOSED : RESULT_SALE_PAUSED;
    } else if (now->now_latest_ms < s->opens_ms) {
        r->result = RESULT_SALE_NOT_OPEN;
        r->opens_ms = s->opens_ms;
    } else if (now->time_ms >= s->opens_ms && !is_drawing(s) &&
               (r->line = sale_outline_find_sold_out(s, o)) != 0) {
        r->result = RESULT_SOLD_OUT;
        r->flags = s->figures_hidden ? REPLY_AVAILABLE_HIDDEN : 0;
    } else {
        return false;
    }
    return true;
}

bool refuse_early(struct exchange *x, const struct command_order *o)
{
    struct gateway *g = x->gateway;
    struct sale_now now;
    struct reply r = {0};
    if (!response_is_first_try(x) || o->or_line || x->respond_async ||
        !hot_sales_now(x, o->sale, &now) || !judge(&now, o, &r)) {
        return false;
    }
    g->orders[r.result]++;
    g->refused_early++;
    x->log_index = now.index;
    problem_send_early(x, &r);
    return true;
}
