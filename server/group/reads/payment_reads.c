/* Finds the order to which the events of a payment apply, by the payment's ID alone.
 *
 * Memory is asked first, and PostgreSQL's index of payment IDs only if memory does not settle the question. If PostgreSQL is needed
 * and cannot answer, the request is refused: "no order" would make the caller ignore a chargeback.
 *
 * With from_ms, the question comes from a report that has an order: has this ID paid one before? from_ms is then the time of the
 * payment, or 1 if that is unknown. The answer is 0 whenever the engine can judge the report by itself. */
#include <stdio.h>

#include "engine/state/status.h"
#include "server/group/reads/order_read.h"
#include "server/group/reads/views.h"

/* Memory has the newer state. rows: PostgreSQL's answer, or nullptr. */
static enum order_status find_status(const struct engine *e, const struct archive_answer *rows,
                                     uint64_t order)
{
    struct order_view view;
    if (order != 0 && engine_get_order(e, order, &view)) {
        return view.status;
    }
    for (uint32_t i = 0; rows != nullptr && i < rows->count; i++) {
        if (rows->orders[i].id == order) {
            return rows->orders[i].status;
        }
    }
    return ORDER_NONE;
}

static bool is_for_report(const struct order_read *r)
{
    return r->list.filter.from_ms != 0;
}

/* Whether no correction matters: the money is still with the order that it paid under its own ID, or a report is repeated. */
static bool has_first_order(const struct order_read *r, const struct archive_answer *rows)
{
    uint64_t first = r->payment.orders[0];
    return first != 0 && (is_for_report(r) ||
                          find_status(r->owner->group->engine, rows, first) != ORDER_REFUNDED);
}

/* The precedence is that of payment_find_refunded in the engine. */
static uint64_t choose_order(const struct order_read *r, const struct archive_answer *rows)
{
    const uint64_t *orders = r->payment.orders;
    uint64_t chosen = orders[0];
    if (has_first_order(r, rows)) {
        return chosen;
    }
    for (size_t i = 1; i < PAYMENT_SUFFIX_COUNT; i++) {
        enum order_status status = find_status(r->owner->group->engine, rows, orders[i]);
        if (status == ORDER_PAID) {
            return orders[i];
        }
        if (orders[i] != 0 && chosen == orders[0]) {
            chosen = orders[i]; /* a won dispute can bring its money back */
        }
    }
    return chosen;
}

static void respond(struct order_read *r, uint64_t order)
{
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    views_put_orders(nullptr, 0, &response, &r->owner->arena);
    response.orders->paid_order = order;
    order_read_respond(r, &response);
    arena_reset(&r->owner->arena);
    order_read_free(r);
}

/* PostgreSQL cannot answer, so the order must be one that memory knows. */
static void respond_from_memory(struct order_read *r, const char *reason)
{
    uint64_t order = choose_order(r, nullptr);
    if (order != 0) {
        respond(r, order);
        return;
    }
    order_read_respond_away(r, reason);
    order_read_free(r);
}

/* The rows are sorted by ID, so the newest order wins if a payment ID was used again. */
static void add_rows(struct order_read *r, const struct archive_answer *rows)
{
    for (size_t suffix = 0; suffix < PAYMENT_SUFFIX_COUNT; suffix++) {
        char id[sizeof r->list.payment + sizeof PAYMENT_SUFFIXES];
        snprintf(id, sizeof id, "%s%s", r->list.payment, PAYMENT_SUFFIXES[suffix]);
        for (uint32_t i = 0; i < rows->count && r->payment.orders[suffix] == 0; i++) {
            if (str_equal(rows->orders[i].payment, str_from(id))) {
                r->payment.orders[suffix] = rows->orders[i].id;
            }
        }
    }
}

static void payment_rows_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    if (r->owner->group->engine_absent) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_BUSY, LOADING);
        order_read_free(r);
    } else if (answer->outcome == ARCHIVE_AWAY) {
        respond_from_memory(r, answer->reason);
    } else {
        add_rows(r, answer);
        respond(r, choose_order(r, answer));
    }
    archive_answer_free(answer);
}

void payment_reads_take(struct order_read *r)
{
    const struct group *g = r->owner->group;
    const struct engine *e = g->engine;
    if (is_for_report(r) &&
        engine_remembers_payment(e, str_from(r->list.payment), r->list.filter.from_ms)) {
        respond(r, 0);
        return;
    }
    r->payment = engine_find_payment_orders(e, str_from(r->list.payment));
    bool has_database = engine_has_database(e);
    bool has_rows = has_database && engine_events_first(e) > 1;
    if (r->payment.is_listed) {
        respond(r, 0);
    } else if (has_database && r->payment.is_incomplete) {
        respond_from_memory(r, "it is too far behind to find a payment");
    } else if (!has_rows || has_first_order(r, nullptr)) {
        respond(r, choose_order(r, nullptr));
    } else if (g->archive == nullptr) {
        respond_from_memory(r, "this node has no postgres-url");
    } else {
        struct archive_list question = order_list_question(&r->list, e);
        struct order_filter filter = r->list.filter;
        filter.from_ms = 0; /* it selects no orders */
        question.filter = &filter;
        question.persisted = engine_events_first(e) - 1; /* memory has covered all later events */
        archive_list_orders(g->archive, &question, payment_rows_cb, r);
    }
}
