/* What a count means: a file with the units that are there now, as shops and ERP systems export it.
 *
 * A count and what was shipped are all that ever came in. So the row leads to the total
 *
 *     received = counted + sold units that are no longer part of the count
 *
 * which is the same whatever is ordered and paid meanwhile, and however often the file is imported. COMMAND_STOCK_COUNT
 * asks for the units that are still there instead: with it a payment between the file and its import would make a unit
 * that nobody has. So the difference is sent as an adjustment.
 *
 * holdfast knows nothing of shipping. The user says until when what was paid has left the count (--shipped-until), and
 * the orders say what was paid since. Without sold units, as before the first sale, nothing needs to be said.
 *
 * Units that are held back for lost orders count as paid at the time of the restore. They are not part of `received`, so
 * those that are still in the count are subtracted. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/import/sku_import.h"

/* An order can get more time to pay, and nothing says how much it had: so much is looked for. */
#define MORE_TIME_MS (24 * 3600 * 1000)

/* How long before a payment its order can have been placed. */
static enum ctl_exit read_longest_payment(struct ctl *ctl, int64_t *longest_ms)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list,
                                           CLIENT_TARGET_LEADER, .redacted = true}};
    uint64_t longest = 0;
    while (ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Sale *s = pages.items[i];
            uint64_t timeout_ms = s->payment_timeout_ms > s->line_payment_timeout_ms
                                      ? s->payment_timeout_ms
                                      : s->line_payment_timeout_ms;
            timeout_ms += s->pending_payment_timeout_ms;
            longest = timeout_ms > longest ? timeout_ms : longest;
        }
    }
    *longest_ms = (int64_t)longest + MORE_TIME_MS;
    return pages.rv;
}

/* When the order was paid, by its payments. Without PostgreSQL they are not known: then it is the end of its time to
 * pay, so that no unit counts as shipped that may be there. */
static int64_t find_payment(struct ctl *ctl, const Holdfast__Order *order)
{
    Holdfast__GetOrderMoney body = HOLDFAST__GET_ORDER_MONEY__INIT;
    Holdfast__Response *response;
    const char *wrong;
    int64_t paid_ms = order->pay_by_ms;
    body.order = order->id;
    if (ctl_ask_quietly(ctl, ASK(GET_ORDER_MONEY, &body, CLIENT_TARGET_LEADER, .redacted = true),
                        &response, &wrong) == CTL_OK) {
        for (size_t i = 0; i < response->order_money->n_items; i++) {
            const Holdfast__Money *m = response->order_money->items[i];
            paid_ms = !m->is_refund && strcmp(m->outcome, "paid") == 0 ? m->time_ms : paid_ms;
        }
    }
    ctl_free(response);
    return paid_ms;
}

#define PAID_VERSION 2 /* of an order that was placed, paid, and not changed since */

/* Whether a paid order became so after the time that the user named. */
static bool is_unshipped(const struct import *m, const Holdfast__Order *order)
{
    int64_t until_ms = m->shipped_until_ms;
    if (order->created_ms > until_ms || order->changed_ms <= until_ms) {
        return order->created_ms > until_ms;
    }
    return order->version <= PAID_VERSION || find_payment(m->ctl, order) > until_ms;
}

static void add_order(struct import *m, const Holdfast__Order *order)
{
    for (size_t i = 0; i < order->n_lines; i++) {
        const Holdfast__OrderLine *line = order->lines[i];
        const struct known_sku *sku = known_skus_find(&m->known, str_from(line->sku));
        /* The figures of the SKU may be older than the payment: then they have not sold these units. */
        if (sku != NULL && (order->changed_index <= sku->index || order->version > PAID_VERSION)) {
            m->unshipped[sku - m->known.skus] += (int64_t)line->quantity - line->refunded;
        }
    }
}

static enum ctl_exit read_orders(struct import *m)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    uint32_t paid = ORDER_PAID;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list,
                                           CLIENT_TARGET_LEADER, .redacted = true}};
    int64_t longest_ms;
    enum ctl_exit rv = read_longest_payment(m->ctl, &longest_ms);
    if (rv != CTL_OK) {
        return rv;
    }
    list.archive = true;
    list.statuses = &paid;
    list.n_statuses = 1;
    list.from_ms = m->shipped_until_ms > longest_ms ? m->shipped_until_ms - longest_ms : 1;
    while (ctl_next_page(m->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Order *order = pages.items[i];
            if (order->status == ORDER_PAID && is_unshipped(m, order)) {
                add_order(m, order);
            }
        }
    }
    return pages.rv;
}

enum ctl_exit import_read_unshipped(struct import *m)
{
    bool sold = false;
    for (size_t i = 0; i < m->file.count && !sold; i++) {
        const struct known_sku *sku = known_skus_find(&m->known, m->file.rows[i].sku);
        sold = sku != NULL && sku->sold > 0;
    }
    free(m->unshipped);
    m->unshipped = NULL;
    if (!sold || m->shipped_until_ms == 0) {
        return CTL_OK;
    }
    m->unshipped = check_calloc(m->known.count, sizeof m->unshipped[0]);
    if (m->attempt == 0) {
        char until[CLOCK_RFC3339_SIZE];
        clock_format_rfc3339(m->shipped_until_ms, until);
        ctl_say("units that were paid until %s count as shipped", until);
    }
    return read_orders(m);
}

/* Says it once, for the whole file. */
static void refuse_unclear(struct import *m, const struct change *c, int64_t held)
{
    if (m->unclear++ > 0) {
        return;
    }
    stock_file_fault(
        &m->file, c->row->line,
        "'%s' has received %" PRId64 " units and sold %" PRId64
        " of them, and the file counts %" PRId64
        ": are the sold ones still there, or were they shipped? Say until when paid "
        "orders have left the count: --shipped-until '2026-12-24 06:00 +01:00', or now "
        "for all that were paid before the file was written",
        c->now->id, c->before + held, c->now->sold + held, c->row->counted);
}

void import_plan_count(struct import *m, struct change *c)
{
    int64_t counted = c->row->counted, sold = c->now != NULL ? c->now->sold : 0;
    int64_t held = import_held_back(m, c->now);
    if (sold == 0 && (held == 0 || m->shipped_until_ms != 0)) {
        c->after = counted - held;
    } else if (m->unshipped != NULL) {
        int64_t unshipped = m->unshipped[c->now - m->known.skus];
        c->after = counted - held + sold - (unshipped < sold ? unshipped : sold);
    } else {
        c->after = c->before;
        if (counted != c->before + held) { /* else the file was imported before the first sale */
            refuse_unclear(m, c, held);
        }
    }
}
