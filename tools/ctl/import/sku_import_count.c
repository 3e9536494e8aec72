/* What a count means: a file with the units that are there now, as shops and ERP systems export it.
 *
 * A count and what was shipped are all that ever came in. So the row leads to the total
 *
 *     received = counted + sold units that are no longer part of the count
 *
 * which is the same whatever is ordered and paid meanwhile, and however often the file is imported. The difference is
 * sent as an adjustment.
 *
 * holdfast knows nothing of shipping. The user says until when what was paid has left the count (--shipped-until), and
 * the orders say what was paid since. Without sold units, as before the first sale, nothing needs to be said.
 *
 * An order for a SKU with parts holds units of the parts. An order that an exchange created has no payment, and its units are
 * shipped anew: they count as paid at the time of the exchange.
 *
 * Units that are held back for lost orders count as paid at the time of the restore. They are not part of `received`, so
 * those that are still in the count are subtracted.
 *
 * The other system's committed units are not part of the count. They may belong to its own orders, or to this cluster's
 * unshipped orders, which `sold` has taken off sale already. The file does not say which, so it gives a range of totals,
 * and the total moves only as far as it must to be in that range.
 *
 * An export that comes through a pipe may or may not have deducted the orders that were paid while it ran. That gives such a
 * range too.
 *
 * A negative count is a backlog of orders, which were sold but cannot have been shipped. It counts as 0 and never raises
 * the total.
 *
 * Two cases are inexact. Without PostgreSQL, the payment time of an order that changed or shipped later is
 * unknown; it counts as unshipped if its deadline was after the given time. An order whose
 * deadline was extended by more than a day, and that was paid after that time, counts as
 * shipped. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/import/paid_time.h"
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

#define PAID_VERSION 2 /* of an order that was placed, paid, and not changed since */

/* Whether the order's last change counts as its payment. A free order has this version after a shipment. */
static bool has_ended_with_payment(const Holdfast__Order *order)
{
    for (size_t i = 0; i < order->n_lines; i++) {
        if (order->lines[i]->shipped > 0) {
            return false;
        }
    }
    return order->version <= PAID_VERSION;
}

/* Whether a paid order became so after this time. If its payments cannot be read, its deadline decides, so that no unit counts
 * as shipped that may be there. */
static bool is_paid_after(const struct import *m, const Holdfast__Order *order, int64_t until_ms)
{
    if (order->created_ms > until_ms || order->changed_ms <= until_ms || order->paid_with != 0) {
        return order->created_ms > until_ms;
    }
    if (has_ended_with_payment(order)) {
        return true;
    }
    int64_t paid_ms = order->pay_by_ms;
    if (m->has_payments) {
        (void)paid_time_read(m->ctl, order, true, &paid_ms);
    }
    return paid_ms > until_ms;
}

/* How many units of an order line are part of the SKU's `sold`, which was read before the order. If the order has changed
 * in between, this errs on the high side, so that no unit counts as shipped that may be on the shelf. */
static int64_t units_in_sold(const Holdfast__Order *order, const Holdfast__OrderLine *line,
                             const struct known_sku *sku)
{
    if (order->changed_index <= sku->index) {
        return order->status == ORDER_PAID ? (int64_t)line->quantity - line->refunded : 0;
    }
    /* The units of an exchange may have been sold to the order before it. */
    bool was_only_paid =
        has_ended_with_payment(order) && order->paid_with == 0 && order->status == ORDER_PAID;
    return was_only_paid ? 0 : line->quantity;
}

static void add_order(struct import *m, const Holdfast__Order *order)
{
    bool is_after_file = m->written_ms != 0 && is_paid_after(m, order, m->written_ms);
    bool may_be_shipped = m->maybe_until_ms != 0 && !is_paid_after(m, order, m->maybe_until_ms);
    for (size_t i = 0; i < order->n_lines; i++) {
        const Holdfast__OrderLine *line = order->lines[i];
        struct known_share shares[SKU_PARTS_MAX];
        size_t count = known_skus_expand(&m->known, str_from(line->sku), shares);
        for (const struct known_share *s = shares; s < shares + count; s++) {
            int64_t units = units_in_sold(order, line, s->sku) * s->quantity;
            m->unshipped[s->sku - m->known.skus] += units;
            m->paid_after_file[s->sku - m->known.skus] += is_after_file ? units : 0;
            m->maybe_shipped[s->sku - m->known.skus] += may_be_shipped ? units : 0;
        }
    }
}

static enum ctl_exit read_orders(struct import *m)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    uint32_t statuses[] = {ORDER_PAID, ORDER_REFUNDED};
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list,
                                           CLIENT_TARGET_LEADER, .redacted = true}};
    int64_t longest_ms;
    enum ctl_exit rv = read_longest_payment(m->ctl, &longest_ms);
    if (rv != CTL_OK) {
        return rv;
    }
    list.archive = true;
    list.statuses = statuses;
    list.n_statuses = ARRAY_COUNT(statuses);
    list.from_ms = m->shipped_until_ms > longest_ms ? m->shipped_until_ms - longest_ms : 1;
    while (ctl_next_page(m->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Order *order = pages.items[i];
            bool was_paid = order->status == ORDER_PAID || order->status == ORDER_REFUNDED;
            if (was_paid && is_paid_after(m, order, m->shipped_until_ms)) {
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
        sold = sku != NULL && sku->parts_count == 0 && sku->sold > 0;
    }
    free(m->unshipped);
    free(m->paid_after_file);
    free(m->maybe_shipped);
    m->unshipped = m->paid_after_file = m->maybe_shipped = NULL;
    if (!sold || m->shipped_until_ms == 0) {
        return CTL_OK;
    }
    m->unshipped = check_calloc(m->known.count, sizeof m->unshipped[0]);
    m->paid_after_file = check_calloc(m->known.count, sizeof m->paid_after_file[0]);
    m->maybe_shipped = check_calloc(m->known.count, sizeof m->maybe_shipped[0]);
    if (m->attempt == 0) {
        char until[CLOCK_RFC3339_SIZE];
        clock_format_rfc3339(m->shipped_until_ms, until);
        ctl_say("orders paid before %s count as shipped", until);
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
        ": it is unclear which sold units were shipped. Give the time up to which "
        "paid orders were shipped: --shipped-until '2026-12-24 06:00 +01:00', or "
        "--shipped-until now for all that were paid before the file was written%s",
        c->now->id, c->before + held, c->now->sold + held, c->row->counted,
        c->now->shipped > 0
            ? ". If you report all shipments, pass --counted-at with the time of the export instead"
            : "");
}

/* The total that a row leads to, if it is known which sold units were shipped. */
static int64_t find_total(struct import *m, const struct change *c, int64_t held)
{
    int64_t shipped = 0, maybe_shipped = 0;
    int64_t waiting = held; /* paid and not shipped when the file was written */
    if (c->now != NULL && m->unshipped != NULL) {
        size_t at = (size_t)(c->now - m->known.skus);
        int64_t unshipped = MIN(m->unshipped[at], c->now->sold);
        shipped = c->now->sold - unshipped;
        maybe_shipped = MIN(m->maybe_shipped[at], unshipped);
        waiting += MAX(unshipped - maybe_shipped - m->paid_after_file[at], 0);
    }
    int64_t counted = c->row->counted, overlap = MIN(c->row->committed, waiting);
    int64_t least = MAX(counted, 0) + shipped - held;
    int64_t most = MAX(counted + overlap, 0) + shipped - held;
    m->overlapping += most > least ? 1 : 0;
    most += maybe_shipped;
    int64_t total = MAX(least, MIN(c->before, most));
    return counted < 0 ? MIN(total, c->before) : total;
}

void import_plan_count(struct import *m, struct change *c)
{
    int64_t sold = c->now != NULL ? c->now->sold : 0, held = import_held_back(m, c->now);
    if (m->shipped_until_ms != 0 || (sold == 0 && held == 0)) {
        c->after = find_total(m, c, held);
        return;
    }
    c->after = c->before;
    /* If they are equal, the file was imported before the first sale. */
    if (MAX(c->row->counted, 0) != c->before + held) {
        refuse_unclear(m, c, held);
    }
}
