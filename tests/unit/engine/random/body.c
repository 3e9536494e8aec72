/* The body of a random command of each kind. */
#include "base/check.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "tests/unit/engine/random/internal.h"

static void make_lease(struct random_commands *r, struct command *c)
{
    c->lease.name = PICK(r, names);
    c->lease.owner = PICK(r, users);
    if (c->kind != COMMAND_LEASE_ACQUIRE) {
        c->lease.token = r->model->token > 1 && one_in(r, 4)
                             ? r->model->token - 1
                             : r->model->token + (r->model->token == 0);
        for (int i = 0; i < r->model->leases_count; i++) {
            const struct model_lease *l = &r->model->leases[i];
            if (!l->gone && str_equal(l->name, c->lease.name) && !one_in(r, 4)) {
                c->lease.owner = l->owner;
                c->lease.token = l->token - (l->token > 1 && one_in(r, 5) ? 1 : 0);
            }
        }
    }
    c->lease.ttl_ms = c->kind == COMMAND_LEASE_RELEASE ? 0 : 1 + below(r, 300);
}

static void make_ack(struct random_commands *r, struct command *c)
{
    bool all = one_in(r, 2);
    c->persist_ack.count = all ? r->model->shards : 1;
    for (uint32_t i = 0; i < c->persist_ack.count; i++) {
        c->persist_ack.acks[i].shard =
            all ? i : below(r, r->model->shards + (one_in(r, 20) ? 1 : 0));
        c->persist_ack.acks[i].sequence =
            all ? r->model->events_next - 1
                : prng_below(&r->prng, r->model->events_next + (one_in(r, 20) ? 1 : 0));
    }
}

/* One of them goes up, or none: asked again. The names of SKUs are few. */
static void make_limits(struct random_commands *r, struct command *c)
{
    enum engine_limit which = LIMIT_SALES + below(r, LIMIT_RAISABLE_MAX - LIMIT_SALES + 1);
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_RAISABLE_MAX; i++) {
        uint32_t now = command_limits_get(&r->model->limits, i);
        command_limits_set(&c->limits_raise, i, now + (i == which ? below(r, 4) : 0));
    }
}

/* Mostly one in which an order was exchanged, if there is one. */
static struct str some_rehearsal(struct random_commands *r)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->rehearsed && o->paid_with != 0 && o->status == ORDER_PAID && one_in(r, 2)) {
            return m->sales[o->sale].now.id;
        }
    }
    return some_sale(r);
}

/* Mostly of old orders, so that others still come back; or just of the one that has the payment for a later order. */
static void make_pruning(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->orders_prune.before_index = 1 + below(r, (uint32_t)m->index / (one_in(r, 8) ? 1 : 8) + 2);
    for (int i = m->orders_count; i-- > 0;) {
        const struct model_order *o = &m->orders[i];
        if (o->gone && model_was_exchanged(o) && one_in(r, 2)) {
            c->orders_prune.before_index = order_id_index(o->id) + 1;
        }
    }
}

void make_body(struct random_commands *r, struct command *c)
{
    switch (c->kind) {
    case COMMAND_INIT:
        c->init.shards = 1;
        c->init.limits = r->model->limits;
        return;
    case COMMAND_SKU_PUT:
        make_sku(r, c);
        return;
    case COMMAND_STOCK_ADJUST:
        c->stock_adjust.sku = some_stock(r);
        c->stock_adjust.delta = one_in(r, 3) ? -1 - (int64_t)below(r, 5) : 1 + (int64_t)below(r, 9);
        c->stock_adjust.reason = PICK(r, reasons);
        if (r->model->format >= 2) {
            c->stock_adjust.by = PICK(r, people);
        }
        return;
    case COMMAND_STOCK_COUNT:
        c->stock_count.sku = some_stock(r);
        c->stock_count.counted = below(r, 60);
        c->stock_count.unshipped = one_in(r, 2) ? -1 : (int64_t)below(r, 6);
        c->stock_count.reason = PICK(r, reasons);
        c->stock_count.by = PICK(r, people);
        return;
    case COMMAND_STOCK_WRITE_OFF:
        c->stock_write_off.sku = some_stock(r);
        c->stock_write_off.units = 1 + below(r, 5);
        for (int i = 0; i < r->model->skus_count; i++) { /* mostly some that orders hold, too */
            int64_t free = model_available(r->model, i);
            bool more = str_equal(r->model->skus[i].id, c->stock_write_off.sku) && free > 0;
            c->stock_write_off.units += more && !one_in(r, 4) ? free : 0;
        }
        c->stock_write_off.reason = PICK(r, reasons);
        c->stock_write_off.by = PICK(r, people);
        return;
    case COMMAND_SALE_PUT:
        make_sale(r, &c->sale_put);
        return;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
        c->sale_control.sale = some_sale(r);
        c->sale_control.expected_version = some_version(r);
        c->sale_control.by = r->model->format >= 2 && one_in(r, 3) ? PICK(r, users) : str_from("");
        return;
    case COMMAND_SALE_CLEAR:
        c->sale_control.sale = some_rehearsal(r);
        c->sale_control.by = one_in(r, 3) ? PICK(r, users) : str_from("");
        return;
    case COMMAND_ELIGIBILITY_GRANT:
    case COMMAND_ELIGIBILITY_REVOKE:
        c->eligibility.sale = some_sale(r);
        if (c->kind == COMMAND_ELIGIBILITY_GRANT && r->model->format >= 2 && one_in(r, 3)) {
            c->eligibility.use_by_ms = r->time_ms + below(r, 400);
        }
        c->eligibility.user = c->kind == COMMAND_ELIGIBILITY_REVOKE
                                  ? some_user(r, c->eligibility.sale)
                                  : PICK(r, users);
        return;
    case COMMAND_ORDER_PLACE:
        make_order(r, c);
        return;
    case COMMAND_ORDER_CANCEL:
        c->order_cancel.order =
            r->theme == THEME_ALL ? some_order(r) : some_order_that(r, ORDER_PENDING_PAYMENT);
        c->order_cancel.user = one_in(r, 2) ? PICK(r, users) : str_from("");
        if (r->model->format >= 2 && one_in(r, 2)) {
            c->order_cancel.lines_count =
                some_lines(r, c->order_cancel.order, c->order_cancel.lines);
        }
        return;
    case COMMAND_ORDER_REPLACE:
        make_replacement(r, c);
        return;
    case COMMAND_ORDER_EXTEND:
        make_extension(r, c);
        return;
    case COMMAND_ORDER_REFERENCE:
        c->order_reference.order = some_order(r);
        c->order_reference.reference = PICK(r, references);
        return;
    case COMMAND_ORDER_DESCRIBE:
        make_description(r, c);
        return;
    case COMMAND_PAYMENT_APPLY:
        make_payment(r, c);
        return;
    case COMMAND_PAYMENT_REPORT:
        make_report(r, c);
        return;
    case COMMAND_PAYMENT_RETURNED:
        make_returned(r, c);
        return;
    case COMMAND_PAYMENT_REFUNDED:
        make_platform_refund(r, c);
        date_refund(r, c);
        if (r->theme == THEME_AFTER_SALE && r->model->format >= 3 && !one_in(r, 3)) {
            make_dispute(r, c);
        }
        return;
    case COMMAND_ORDER_REFUND:
        c->order_refund.order =
            r->theme == THEME_ALL ? some_order(r) : some_order_that(r, ORDER_PAID);
        c->order_refund.restock = one_in(r, 2);
        c->order_refund.reason = PICK(r, reasons);
        c->order_refund.by = r->model->format >= 2 && one_in(r, 3) ? PICK(r, people) : str_from("");
        if (r->model->format >= 2 && !one_in(r, 4)) {
            make_part(r, c);
        }
        return;
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        make_lease(r, c);
        return;
    case COMMAND_DENY_PUT:
        c->deny.user = PICK(r, users);
        c->deny.reason = PICK(r, reasons);
        c->deny.until_ms = one_in(r, 4) ? 0 : r->time_ms + below(r, 300);
        return;
    case COMMAND_DENY_REMOVE:
        c->deny.user = PICK(r, users);
        return;
    case COMMAND_PERSIST_ACK:
        make_ack(r, c);
        return;
    case COMMAND_DIGEST_MARK:
        return;
    case COMMAND_FORMAT_RAISE:
        c->format_raise.format =
            r->model->format < r->format || !one_in(r, 3) ? r->format : FORMAT_NEWEST;
        return;
    case COMMAND_LIMITS_RAISE:
        make_limits(r, c);
        return;
    case COMMAND_ORDER_RECALL:
        make_recall(r, c, 0);
        return;
    case COMMAND_DATABASE_SET:
        c->database_set.none = one_in(r, 2);
        return;
    case COMMAND_LINE_ENTER:
        make_wish(r, c);
        return;
    case COMMAND_LINE_LEAVE:
        c->line.sale = some_sale(r);
        c->line.user = PICK(r, users);
        return;
    case COMMAND_SALE_DRAW:
        make_draw(r, c);
        return;
    case COMMAND_NOTE:
        c->note.action = (uint8_t)(1 + below(r, 200));
        c->note.outcome = (uint8_t)below(r, 256);
        c->note.about = one_in(r, 2) ? PICK(r, users) : PICK(r, credentials);
        c->note.reason = PICK(r, reasons);
        c->note.user = one_in(r, 2) ? PICK(r, users) : str_from("");
        c->note.order = one_in(r, 2) ? some_order(r) : 0;
        c->note.amount = (int64_t)below(r, 9) - 4;
        return;
    case COMMAND_ORDER_EXCHANGE:
        make_exchange(r, c);
        return;
    case COMMAND_PAYMENT_PROGRESS:
        make_progress(r, c);
        return;
    case COMMAND_PAGE_SET:
        make_page(r, c);
        return;
    case COMMAND_CREDENTIAL_REVOKE:
        c->credential_revoke.name = PICK(r, credentials);
        return;
    case COMMAND_AUTHOR_ERASE:
        c->author_erase.person = one_in(r, 2) ? STR_LITERAL("ann") : PICK(r, users);
        c->author_erase.pseudonym = STR_LITERAL("erased-1");
        c->author_erase.as = (uint8_t)(1 + below(r, 3));
        return;
    case COMMAND_ORDERS_PRUNE:
        make_pruning(r, c);
        return;
    }
    CHECK_UNREACHABLE();
}
