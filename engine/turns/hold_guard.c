/* See hold_guard.h.
 *
 * The guard sees the applied state, and commands that are queued before this one may still change it. Whether a request may
 * enter the log therefore never depends on its user's entry, orders or eligibility: a buyer could change those meanwhile. */
#include "engine/turns/hold_guard.h"

#include "engine/sales/entry.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/index.h"
#include "engine/turns/turns.h"
#include "engine/views.h"

struct entry_request {
    struct str sale_id, user_id;
    struct command_line wish;
    uint32_t sale, sku; /* 0: there is none of that name */
};

static struct entry_request read_request(const struct engine *e, const struct command *c)
{
    struct entry_request q;
    if (c->kind == COMMAND_LINE_ENTER) {
        q = (struct entry_request){c->line.sale, c->line.user, c->line.wish, 0, 0};
    } else {
        const struct command_order *o = &c->order_place;
        q = (struct entry_request){o->sale, o->user, o->lines[0], 0, 0};
    }
    q.sale = sale_find(e, q.sale_id);
    q.sku = sku_find(e, q.wish.sku, hash_str(&e->secret, q.wish.sku));
    return q;
}

/* The offer, if its sale has a line hold. NULL also if the state machine refuses the request whoever sends it. */
static const struct offer *find_offer_with_hold(const struct engine *e,
                                                const struct entry_request *q)
{
    if (q->sale == 0 || q->sku == 0 || sale_settings_at(e, q->sale)->line_hold_ms == 0) {
        return NULL;
    }
    const struct sale *s = sale_at(e, q->sale);
    enum sale_phase phase = sale_phase_at(s, e->root->time_ms);
    bool is_sealed = s->allocation == ALLOCATION_DRAW && draw_is_closed(e, q->sale);
    if (phase == SALE_CLOSED || phase == SALE_PAUSED || is_sealed || sale_is_draft(e, q->sale) ||
        sku_parts_count(e, q->sku) > 1) {
        return NULL;
    }
    const struct offer *offer = sale_offer(e, q->sale, q->sku);
    return offer != NULL && q->wish.quantity <= offer->units_per_order_max ? offer : NULL;
}

/* A buyer who already waits with this request gets the entry, as from the state machine. */
static bool answer_repetition(const struct engine *e, const struct entry_request *q,
                              struct reply *out)
{
    uint32_t member = member_look_up(e, q->sale_id, q->user_id);
    const struct line_entry *x = line_entry_at(e, member);
    if (member == 0 || entry_state_of(e, member) != ENTRY_WAITING || x->sku != q->sku ||
        x->quantity != q->wish.quantity) {
        return false;
    }
    out->result = RESULT_OK;
    out->flags |= REPLY_EXISTED;
    out->token = x->id;
    out->created_ms = x->entered_ms;
    return true;
}

static void refuse(const struct engine *e, const struct entry_request *q, int64_t free,
                   struct reply *out)
{
    struct stock_part p = sku_part(e, q->sku, 0);
    int64_t spare = free > 0 && sku_at(e, p.sku)->waited != 0 ? turns_leave(e, p.sku, free) : free;
    out->result = RESULT_SOLD_OUT;
    out->detail = 1; /* no SOLD_OUT of the state machine has one */
    out->line = 1;
    out->available = spare > 0 ? part_makes(p, spare) : 0;
    out->flags |= sale_more_at(e, q->sale)->figures_hidden != 0 ? REPLY_AVAILABLE_HIDDEN : 0;
}

bool hold_guard_answer_entry(const struct engine *e, const struct command *c, struct reply *out)
{
    if (!rule_in_force(e, RULE_LINE_HOLDS) || rule_in_force(e, RULE_TURNS_BY_PART)) {
        return false;
    }
    const struct entry_request q = read_request(e, c);
    const struct offer *offer = find_offer_with_hold(e, &q);
    if (offer == NULL || (c->key.len > 0 && engine_knows_key(e, c->scope, c->key))) {
        return false;
    }
    struct stock_part p = sku_part(e, q.sku, 0);
    int64_t free = sku_at(e, p.sku)->available + part_allowance(p, offer->oversell_allowance);
    int64_t free_or_unpaid = free + sku_at(e, p.sku)->reserved;
    /* Without any units there is nothing to withhold, and buyers can wait for a delivery. */
    if (free_or_unpaid <= 0 || q.wish.quantity <= part_makes(p, free_or_unpaid)) {
        return false;
    }
    *out = (struct reply){
        .index = e->root->index, .origin_index = e->root->index, .time_ms = e->root->time_ms};
    stock_witness(e, q.sku, out);
    sale_hide_witness(e, q.sale, out);
    if (!answer_repetition(e, &q, out)) {
        refuse(e, &q, free, out);
    } else if (c->kind == COMMAND_ORDER_PLACE) {
        out->flags |= REPLY_ENTERED;
    }
    return true;
}
