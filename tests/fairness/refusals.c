/* The other direction of the properties: a late payment or an exchange that harms nobody is not refused. */
#include "tests/fairness/internal.h"

/* ---- units ---- */

/* as_order: since format 10, a drop's order also leaves the pool to a kit of an idle sale whose other parts are short. */
static bool is_awaited(const struct fairness *f, struct str pool, bool as_order)
{
    bool counts_parts = as_order && engine_format(f->engine) >= 10;
    for (const struct entry *x = f->entries; x < f->entries + f->entries_count; x++) {
        const struct request *r = &x->request;
        const struct need *n = x->state == ENTRY_WAITING ? request_need(r, pool) : nullptr;
        if (n != nullptr &&
            (request_is_fillable(r, nullptr) ||
             (counts_parts && !r->selling && !r->too_large && need_is_fillable(n, nullptr)))) {
            return true;
        }
    }
    return false;
}

/* before: what the buyer gives back; NULL: nothing. */
static void check_units(struct fairness *f, const struct holding *before,
                        const struct holding *wanted)
{
    struct taken taken;
    bool is_promised = true;
    struct sale_view sale;
    CHECK(engine_get_sale(f->engine, name_str(&wanted->sale), &sale));
    taken.count = 0;
    taken_add(f->engine, &taken, wanted, 1);
    if (before != NULL) {
        taken_add(f->engine, &taken, before, -1);
    }
    for (uint32_t i = 0; i < taken.count; i++) {
        struct str pool = taken.items[i].pool;
        int64_t units = taken.items[i].units;
        int64_t free = pool_free(f->engine, pool);
        if (sale.catalogue) {
            free += entries_limit_cart(f, pool, pool_cart_allowance(f->engine, pool));
        }
        if (units > 0 &&
            (units > free || is_awaited(f, pool, before == nullptr && !sale.catalogue) ||
             !leftovers_promise(f, wanted, pool, units))) {
            is_promised = false;
        }
    }
    require(f, f->had_entries ? PROGRESS_BLOCKED : PROGRESS_REFUSED, !is_promised,
            "%s is refused free units that no fillable entry and no other sale can claim",
            wanted->user.text);
}

void refusals_check_late_payment(struct fairness *f)
{
    struct holding wanted;
    struct sale_view sale;
    holding_read_ordered(f->engine, f->before.id, &wanted);
    CHECK(engine_get_sale(f->engine, name_str(&wanted.sale), &sale));
    if (sale.late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE && limits_allow(f, NULL, &wanted)) {
        check_units(f, NULL, &wanted);
    }
}

/* ---- exchanges ---- */

/* The order that the exchange asks for. Only a cart's prices are valid. */
static void read_wanted(const struct fairness *f, struct holding *out)
{
    const struct command *c = &f->command;
    *out = f->before;
    if (c->order_exchange.user.len > 0) {
        out->user = name_copy(c->order_exchange.user);
    }
    if (c->order_exchange.lines_count > 0) {
        out->count = 0;
    }
    for (uint32_t i = 0; i < c->order_exchange.lines_count; i++) {
        const struct command_line *l = &c->order_exchange.lines[i];
        const struct held_line *same = holding_find(out, l->sku);
        if (same != NULL) {
            out->lines[same - out->lines].units += l->quantity;
        } else {
            const struct held_line *old = holding_find(&f->before, l->sku);
            CHECK(out->count < ARRAY_COUNT(out->lines));
            out->lines[out->count++] =
                (struct held_line){.sku = name_copy(l->sku),
                                   .units = l->quantity,
                                   .unit_price = old != NULL ? old->unit_price : l->unit_price};
        }
    }
}

/* The units that a has more than b, if they are all of one SKU; else none. */
static struct held_line only_surplus(const struct holding *a, const struct holding *b)
{
    struct held_line surplus = {.units = 0};
    for (const struct held_line *l = a->lines; l < a->lines + a->count; l++) {
        const struct held_line *other = holding_find(b, name_str(&l->sku));
        int64_t units = l->units - (other != NULL ? other->units : 0);
        if (units > 0 && surplus.units > 0) {
            return (struct held_line){.units = 0};
        }
        if (units > 0) {
            surplus =
                (struct held_line){.sku = l->sku, .units = units, .unit_price = l->unit_price};
        }
    }
    return surplus;
}

static bool is_single(const struct fairness *f, const struct held_line *line)
{
    struct sku_parts parts = parts_read(f->engine, name_str(&line->sku));
    return parts.count == 1 && parts.items[0].quantity == 1;
}

/* Another size of the same article. */
static bool is_even_swap(const struct fairness *f, const struct holding *wanted)
{
    const struct held_line given = only_surplus(&f->before, wanted);
    const struct held_line taken = only_surplus(wanted, &f->before);
    if (given.units == 0 || given.units != taken.units) {
        return false;
    }
    int64_t price = price_today(f->engine, wanted, &given);
    return price >= 0 && price == price_today(f->engine, wanted, &taken) && is_single(f, &given) &&
           is_single(f, &taken);
}

void refusals_check_exchange(struct fairness *f, const struct reply *reply)
{
    struct holding wanted;
    bool by_buyer = command_is_of_user(&f->command);
    read_wanted(f, &wanted);
    if (reply->result == RESULT_SOLD_OUT && by_buyer) {
        check_units(f, &f->before, &wanted);
    } else if (reply->result == RESULT_PRICE_DIFFERS && f->before.status == ORDER_PAID) {
        require(f, VALUE_SWAP, !is_even_swap(f, &wanted),
                "%s cannot swap units that have the same price today", wanted.user.text);
    } else if (reply->result == RESULT_ORDER_LIMIT_REACHED && reply->line != USER_LIMIT_TRIES) {
        require(f, LIMITS_REFUSED, !limits_allow(f, &f->before, &wanted),
                "%s is refused an exchange within the limits", wanted.user.text);
    }
}
