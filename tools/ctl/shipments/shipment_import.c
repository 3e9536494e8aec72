/* The steps of the import, its checks and its report. See shipment_import.h. */
#include "tools/ctl/shipments/shipment_import.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/command.h"
#include "tools/ctl/core/outcome.h"
#include "tools/ctl/import/paid_time.h"
#include "tools/ctl/postgres/interrupt.h"

#define REPORT_EVERY_MS 5000

bool shipment_import_reports_now(struct shipment_import *m)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms < m->reported_ms + REPORT_EVERY_MS) {
        return false;
    }
    m->reported_ms = now_ms;
    return true;
}

static enum ctl_exit check_cluster(struct shipment_import *m)
{
    struct ctl *ctl = m->ctl;
    Holdfast__Response *response = NULL;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__NodeStatusResult *leader = response->node_status;
    bool is_future = m->before_ms > MAX(leader->time_ms, ctl->now_ms);
    m->has_database = !leader->no_database;
    m->has_persister = paid_time_is_recorded(leader);
    ctl_free(response);
    if (!ctl_may(ctl, command_kind_senders(COMMAND_SHIPPED_IMPORT))) {
        return ctl_explain_outcome(ctl, CLIENT_FORBIDDEN, STR_LITERAL(""));
    }
    if (is_future) {
        return ctl_usage(ctl, "--paid-before %s is in the future", ctl_text(ctl, "paid-before"));
    }
    return CTL_OK;
}

/* How many units of a SKU the import will take off the shelf. No order says what earlier imports have counted as totals, but
 * the SKU's figures limit what can be left. Without a database, they are all that is known of forgotten orders. */
static int64_t count_leaving(const struct shipment_import *m, size_t at)
{
    const struct known_sku *sku = &m->known.skus[at];
    const struct unshipped_units *units = &m->units[at];
    if (sku->parts_count > 0) {
        return 0;
    }
    int64_t most = MAX(sku->sold - sku->shipped - units->staying, 0);
    return m->has_database ? MIN(units->listed + units->deleted, most) : most;
}

static enum ctl_exit check_shelf(const struct shipment_import *m)
{
    size_t short_count = 0;
    for (size_t i = 0; i < m->known.count; i++) {
        const struct known_sku *sku = &m->known.skus[i];
        int64_t leaving = count_leaving(m, i);
        if (leaving > 0 && leaving > sku->on_hand) {
            ctl_say("%s: %" PRId64 " to ship, %" PRId64 " on hand, %" PRId64 " too few", sku->id,
                    leaving, sku->on_hand, leaving - sku->on_hand);
            short_count++;
        }
    }
    if (short_count == 0) {
        return CTL_OK;
    }
    ctl_print_problem(m->ctl, PROBLEM_NOT_ON_HAND);
    ctl_say("refused: %s: the units on hand of %zu %s would fall below 0. Nothing was shipped.",
            result_code(RESULT_NOT_ON_HAND), COUNTED(short_count, "SKU"));
    ctl_hint("an earlier time; or, if these units really left: holdfastctl sku adjust SKU +UNITS");
    return CTL_REFUSED;
}

/* The totals of pruned orders are read before the list. An order that is pruned in between is then missed, which the next import
 * repairs. In the other order, it would count twice. */
static enum ctl_exit plan(struct shipment_import *m)
{
    enum ctl_exit rv = known_skus_read(m->ctl, CLIENT_TARGET_LEADER, 0, &m->known);
    m->units = check_calloc(m->known.count + 1, sizeof m->units[0]);
    rv = rv == CTL_OK && m->has_persister ? shipment_import_add_pruned(m) : rv;
    rv = rv == CTL_OK ? shipment_import_list_orders(m) : rv;
    for (size_t i = 0; i < m->known.count; i++) {
        m->planned.deleted_units += MAX(count_leaving(m, i) - m->units[i].listed, 0);
    }
    return rv == CTL_OK ? check_shelf(m) : rv;
}

static enum ctl_exit confirm(const struct shipment_import *m)
{
    char before[CLOCK_RFC3339_SIZE];
    struct text deleted = TEXT_INIT;
    clock_format_rfc3339(m->before_ms, before);
    if (m->planned.deleted_units > 0) {
        text_appendf(
            &deleted, ", and so will %zu %s of %s", COUNTED(m->planned.deleted_units, "unit"),
            m->has_database ? "pruned orders"
                            : "orders that the cluster has deleted, whenever they were paid");
    }
    enum ctl_exit rv =
        ctl_confirm(m->ctl, "orders", "%zu %s of %zu %s paid before %s will count as shipped%s%s",
                    COUNTED(m->planned.units, "unit"), COUNTED(m->planned.orders, "order"), before,
                    text_cstring(&deleted),
                    m->has_persister && m->planned.orders > 0
                        ? "; prune old orders first, because these orders are kept until the "
                          "import's events leave the outbox"
                        : "");
    text_close(&deleted);
    return rv;
}

/* The engine limits a total to the units of orders that have left memory. Without a database, `sold` therefore names them all. */
static void count_forgotten(struct shipment_import *m)
{
    for (size_t i = 0; i < m->known.count; i++) {
        int64_t leaving = count_leaving(m, i);
        bool may_have_some = leaving > (m->unloadable.count > 0 ? 0 : m->units[i].listed);
        m->units[i].deleted = may_have_some ? m->known.skus[i].sold : 0;
    }
}

static enum ctl_exit apply(struct shipment_import *m)
{
    interrupt_catch(NULL, 0);
    m->reported_ms = clock_monotonic_ms();
    enum ctl_exit rv = shipment_import_send_orders(m);
    if (rv == CTL_OK && m->has_database) {
        rv = shipment_import_add_unloadable(m);
    } else if (rv == CTL_OK) {
        count_forgotten(m);
    }
    rv = rv == CTL_OK ? shipment_import_send_totals(m) : rv;
    if (rv != CTL_OK) {
        ctl_say("stopped after %" PRId64 " of %zu %s. Run the same command again to continue",
                m->done.orders, COUNTED(m->planned.orders, "order"));
    }
    return rv;
}

static enum ctl_exit report(const struct shipment_import *m, bool is_dry)
{
    const struct shipment_totals *totals = is_dry ? &m->planned : &m->done;
    size_t refused = m->refused + m->outdated;
    ctl_print(m->ctl,
              "paid_before, orders, units, deleted_units=UNITS OF DELETED ORDERS, refused, shipped",
              json_pack("{s:o, s:I, s:I, s:I, s:I, s:b}", "paid_before",
                        ctl_json_time(m->before_ms), "orders", (json_int_t)totals->orders, "units",
                        (json_int_t)totals->units, "deleted_units",
                        (json_int_t)totals->deleted_units, "refused", (json_int_t)refused,
                        "shipped", !is_dry));
    if (m->outdated > 0) {
        ctl_say("%zu %s may be outdated, because PostgreSQL has lost data, and remained unshipped",
                COUNTED(m->outdated, "order"));
        ctl_hint("check your own records, then the same command with --accept-outdated");
    }
    if (m->refused > 0) {
        ctl_hint("the same command again, which names the SKUs that lack units");
    }
    return refused > 0 ? CTL_REFUSED : CTL_OK;
}

enum ctl_exit shipment_import_run(struct ctl *ctl)
{
    struct shipment_import m = {.ctl = ctl, .reported_ms = clock_monotonic_ms()};
    bool is_dry = ctl_given(ctl, "dry-run");
    enum ctl_exit rv = ctl_resolve_time(ctl, ctl_value(ctl, "paid-before"), &m.before_ms);
    rv = rv == CTL_OK ? check_cluster(&m) : rv;
    rv = rv == CTL_OK ? plan(&m) : rv;
    if (rv == CTL_OK && !is_dry && (m.planned.orders > 0 || m.planned.deleted_units > 0)) {
        rv = confirm(&m);
        rv = rv == CTL_OK ? apply(&m) : rv;
    }
    rv = rv == CTL_OK ? report(&m, is_dry) : rv;
    known_skus_clear(&m.known);
    free(m.units);
    free(m.short_orders.items);
    free(m.long_orders.items);
    free(m.unloadable.items);
    return rv;
}
