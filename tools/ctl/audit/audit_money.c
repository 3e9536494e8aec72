/* Payments against orders, and every cent accounted for, by currency: see audit.h. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/record/currency.h"
#include "tools/ctl/audit/audit.h"
#include "tools/ctl/postgres/postgres.h"

/* Rows of reports that were corrected are of no other money: the payment has a row of its own. */
#define NOT_CORRECTED "p.returned_by IS DISTINCT FROM 'corrected'"

static void check_payments(struct audit *a, PGconn *c)
{
    PGresult *rows = audit_query(
        a, c, "payments",
        "WITH taken AS ("
        "  SELECT order_id, count(*) AS times, max(amount) AS amount, max(currency) AS currency,"
        "  max(outcome) AS outcome FROM holdfast.payments p"
        "  WHERE outcome IN ('paid', 'refund_due') AND " NOT_CORRECTED " GROUP BY order_id)"
        " SELECT count(*), min(holdfast.order_id_text(coalesce(o.id, t.order_id))),"
        " (SELECT count(*) FROM holdfast.payments)"
        " FROM holdfast.orders o FULL JOIN taken t ON t.order_id = o.id"
        " WHERE CASE WHEN o.id IS NULL THEN true"
        "  WHEN o.amount = 0 AND t.times IS NULL THEN false"
        "  WHEN o.status IN ('paid', 'refund_due', 'refunded') THEN t.times IS DISTINCT FROM 1"
        "   OR t.amount <> o.amount OR t.currency <> o.currency"
        "   OR (o.status <> 'refunded' AND t.outcome <> o.status::text)"
        "  ELSE t.times IS NOT NULL END");
    if (rows == NULL) {
        return;
    }
    int64_t wrong = audit_number(rows, 0, 0);
    audit_verdict(a, "payments", "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%s payment events, %" PRId64 " orders that do not fit theirs%s%s",
                  PQgetvalue(rows, 0, 2), wrong, wrong > 0 ? ", such as " : "",
                  PQgetvalue(rows, 0, 1));
    PQclear(rows);
}

/* Payments without an amount that could be added: no sum has them. */
static void tell_unreadable(struct audit *a, PGconn *c)
{
    PGresult *rows =
        audit_query(a, c, "money",
                    "SELECT currency, count(*), count(*) FILTER (WHERE p.returned_at IS NULL)"
                    " FROM holdfast.payments p WHERE currency = '" CURRENCY_UNREADABLE
                    "' AND " NOT_CORRECTED " GROUP BY currency");
    for (int i = 0; rows != NULL && i < PQntuples(rows); i++) {
        audit_verdict(a, "money", "unreadable", AUDIT_GOOD,
                      "%" PRId64 " payments whose amount or currency could not be read, %" PRId64
                      " of them to return: the sums leave them out",
                      audit_number(rows, i, 1), audit_number(rows, i, 2));
    }
    PQclear(rows);
}

/* Money taken - money returned = what the paid orders cost, and what is still to be returned. */
static void check_money(struct audit *a, PGconn *c)
{
    static const char sql[] =
        "WITH p AS ("
        " SELECT p.currency, p.amount, p.outcome = 'paid' AS kept,"
        "  CASE WHEN p.outcome IN ('paid', 'refund_due') THEN coalesce(o.refunded_amount, 0)"
        "   ELSE coalesce(p.refunded_amount, 0) END AS refunded,"
        "  p.outcome <> 'paid' AND (p.returned_at IS NOT NULL"
        "   OR (p.outcome = 'refund_due' AND coalesce(o.status = 'refunded', false))) AS back"
        " FROM holdfast.payments p"
        " LEFT JOIN holdfast.orders o ON o.id = p.order_id AND o.shard = p.shard"
        " WHERE " NOT_CORRECTED
        " UNION ALL SELECT currency, taken, true, returned, false FROM holdfast.pruned_payments),"
        " money AS ("
        " SELECT currency, sum(amount) AS taken,"
        "  sum(CASE WHEN back THEN amount ELSE refunded END) AS returned,"
        "  sum(CASE WHEN kept OR back THEN 0 ELSE amount - refunded END) AS due"
        " FROM p GROUP BY currency),"
        " orders AS ("
        " SELECT currency, sum(amount) AS paid FROM ("
        "  SELECT currency, amount - refunded_amount AS amount FROM holdfast.orders"
        "  WHERE status = 'paid' UNION ALL"
        "  SELECT currency, amount - refunded_amount FROM holdfast.pruned_orders"
        "  WHERE status = 'paid') x"
        " GROUP BY currency)"
        " SELECT currency, coalesce(taken, 0), coalesce(returned, 0), coalesce(due, 0),"
        " coalesce(paid, 0) FROM money FULL JOIN orders USING (currency) ORDER BY currency";
    PGresult *rows = audit_query(a, c, "money", sql);
    for (int i = 0; rows != NULL && i < PQntuples(rows); i++) {
        int64_t taken = audit_number(rows, i, 1), returned = audit_number(rows, i, 2),
                due = audit_number(rows, i, 3);
        int64_t paid = audit_number(rows, i, 4);
        if (strcmp(PQgetvalue(rows, i, 0), CURRENCY_UNREADABLE) == 0) {
            continue;
        }
        const char *currency = PQgetvalue(rows, i, 0);
        char sums[4][MONEY_TEXT_SIZE];
        audit_verdict(
            a, "money", currency, taken - returned - due == paid ? AUDIT_GOOD : AUDIT_WRONG,
            "%s taken, %s returned, %s to return, paid orders are worth %s",
            money_format(taken, currency, sums[0]), money_format(returned, currency, sums[1]),
            money_format(due, currency, sums[2]), money_format(paid, currency, sums[3]));
    }
    PQclear(rows);
}

/* Says how many orders are gone, and until when they were placed: the sums above count them. */
static void tell_pruned_orders(struct audit *a, PGconn *c)
{
    PGresult *rows =
        audit_query(a, c, "pruned orders",
                    "SELECT to_char(max(last_created_at) AT TIME ZONE 'UTC', " POSTGRES_RFC3339
                    "), sum(orders) FROM holdfast.pruned_orders HAVING count(*) > 0");
    for (int i = 0; rows != NULL && i < PQntuples(rows); i++) { /* of several servers */
        audit_verdict(a, "pruned orders", "PostgreSQL", AUDIT_GOOD,
                      "%s, placed until %s: the sums count them", PQgetvalue(rows, i, 1),
                      PQgetvalue(rows, i, 0));
    }
    PQclear(rows);
}

void audit_money(struct audit *a, PGconn *c)
{
    check_payments(a, c);
    check_money(a, c);
    tell_unreadable(a, c);
    tell_pruned_orders(a, c);
}
