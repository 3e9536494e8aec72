/* The links between the orders of each exchange: see audit.h and docs/internals/design/sales.md.
 *
 * A chain is a paid order and the orders that its exchanges created. They can lie on different servers, so the rows are
 * compared here and not in SQL. Each shard of a snapshot has its own last event, so a chain that changed after the engine was
 * read may be written only in part. It is left to the next audit; its rows are still compared with the engine.
 *
 * `order prune` judges each order by itself, so any order of a chain can be gone if it is as old as those that were pruned. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/audit/audit.h"

/* All columns are text, so that the rows of several servers are not summed. */
#define CHAINS_SQL                                                                                 \
    "SELECT o.id::text, o.paid_with::text, o.replaces::text, o.replaced_by::text,"                 \
    " o.changed_index::text, o.status::text, o.amount::text, o.rehearsal::integer::text,"          \
    " (SELECT sum(l.quantity - l.refunded) FROM holdfast.order_lines l"                            \
    "  WHERE l.order_id = o.id AND l.shard = o.shard)::text FROM holdfast.orders o"                \
    " WHERE o.paid_with IS NOT NULL"                                                               \
    " OR (o.replaced_by IS NOT NULL AND o.status IN ('paid', 'refunded'))"
enum column { ID, PAID_WITH, REPLACES, REPLACED_BY, CHANGED, STATUS, AMOUNT, REHEARSAL, UNITS };

struct link {
    uint64_t id, first; /* first: the order that has the payment */
    uint64_t replaces, replaced_by, changed_index;
    int64_t amount, units;
    uint32_t status;
    bool rehearsal;
};

struct chain {
    const struct link *begin, *end; /* in order of id, which is that of the exchanges */
    uint64_t pruned_index;          /* orders that were placed up to this log index may be gone */
};

static struct link read_link(const PGresult *rows, int i)
{
    uint64_t paid_with = (uint64_t)audit_number(rows, i, PAID_WITH);
    struct link o = {.id = (uint64_t)audit_number(rows, i, ID),
                     .replaces = (uint64_t)audit_number(rows, i, REPLACES),
                     .replaced_by = (uint64_t)audit_number(rows, i, REPLACED_BY),
                     .changed_index = (uint64_t)audit_number(rows, i, CHANGED),
                     .amount = audit_number(rows, i, AMOUNT),
                     .units = audit_number(rows, i, UNITS),
                     .status = audit_status_parse(PQgetvalue(rows, i, STATUS)),
                     .rehearsal = audit_number(rows, i, REHEARSAL) != 0};
    o.first = paid_with != 0 ? paid_with : o.id;
    return o;
}

static int by_chain(const void *a, const void *b)
{
    const struct link *x = a, *y = b;
    return x->first != y->first ? (x->first > y->first) - (x->first < y->first)
                                : (x->id > y->id) - (x->id < y->id);
}

/* Whether this order can have been pruned, and lies between two others. */
static bool is_gone(const struct chain *c, uint64_t id, uint64_t after, uint64_t before)
{
    return id > after && id < before && order_id_index(id) <= c->pruned_index;
}

/* Returns NULL, or what is wrong with the order that has the payment. */
static const char *judge_first(const struct chain *c, const struct link *o)
{
    const struct link *newest = c->end - 1;
    if (o->replaced_by != newest->id) {
        return is_gone(c, o->replaced_by, newest->id, UINT64_MAX)
                   ? NULL
                   : "does not name the order that holds its units";
    }
    if (newest == o) {
        return "is replaced by itself";
    }
    /* The orders of a rehearsal are refunded one by one. */
    return o->status == ORDER_REFUNDED && newest->status != ORDER_REFUNDED && !o->rehearsal
               ? "is refunded, but the order that holds its units is not"
               : NULL;
}

/* The same for an order that an exchange created. */
static const char *judge_later(const struct chain *c, const struct link *o)
{
    uint64_t before = o > c->begin ? o[-1].id : 0, after = o + 1 < c->end ? o[1].id : 0;
    if (o->amount != 0 || (o->status != ORDER_PAID && o->status != ORDER_REFUNDED)) {
        return "was created by an exchange, but is unpaid or has an amount other than 0";
    }
    if (c->begin->id != o->first && !is_gone(c, o->first, 0, c->begin->id)) {
        return "is paid with an order that does not exist or was not exchanged";
    }
    if (o->replaces != before && !is_gone(c, o->replaces, before, o->id)) {
        return "does not name the order before it";
    }
    if (o->replaced_by != after &&
        !is_gone(c, o->replaced_by, o->id, after != 0 ? after : UINT64_MAX)) {
        return "does not name the order after it";
    }
    return NULL;
}

/* Returns NULL, or what is wrong with the order *id. */
static const char *judge_chain(const struct chain *c, uint64_t *id)
{
    const char *wrong = NULL;
    for (const struct link *o = c->begin; wrong == NULL && o < c->end; o++) {
        *id = o->id;
        wrong = o->replaced_by != 0 && o->units != 0 ? "was exchanged, but still holds units"
                : o->id == o->first                  ? judge_first(c, o)
                                                     : judge_later(c, o);
    }
    return wrong;
}

/* Returns false after a red verdict. */
static bool read_pruned_index(struct audit *a, PGconn *c, uint64_t *index)
{
    PGresult *rows =
        audit_query(a, c, "exchanges", "SELECT max(last_index)::text FROM holdfast.pruned_orders");
    bool read = rows != NULL;
    for (int i = 0; read && i < PQntuples(rows); i++) { /* a server's */
        uint64_t last = (uint64_t)audit_number(rows, i, 0);
        *index = last > *index ? last : *index;
    }
    PQclear(rows);
    return read;
}

static void judge_all(struct audit *a, const struct audit_engine *e, const struct link *links,
                      size_t count, uint64_t pruned_index)
{
    size_t chains = 0, changed = 0, wrong = 0;
    char example[160] = "", text[ORDER_ID_TEXT_SIZE];
    for (struct chain c = {links, links, pruned_index}; c.end < links + count; c.begin = c.end) {
        bool settled = true;
        for (; c.end < links + count && c.end->first == c.begin->first; c.end++) {
            settled = settled && c.end->changed_index <= e->index;
        }
        uint64_t id = 0;
        const char *what = settled ? judge_chain(&c, &id) : NULL;
        chains++;
        changed += settled ? 0 : 1;
        if (what != NULL) {
            wrong++;
            order_id_format(id, text);
            snprintf(example, sizeof example, "; %s %s", text, what);
        }
    }
    audit_verdict(a, "exchanges", "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%zu orders in %zu chains, %zu wrong, %zu changed meanwhile%s", count, chains,
                  wrong, changed, example);
}

void audit_exchanges(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    uint64_t pruned_index = 0;
    if (!read_pruned_index(a, c, &pruned_index)) {
        return;
    }
    PGresult *rows = audit_query(a, c, "exchanges", CHAINS_SQL);
    size_t count = rows != NULL ? (size_t)PQntuples(rows) : 0;
    if (count > 0) {
        struct link *links = check_calloc(count, sizeof *links);
        for (size_t i = 0; i < count; i++) {
            links[i] = read_link(rows, (int)i);
        }
        qsort(links, count, sizeof *links, by_chain);
        judge_all(a, e, links, count, pruned_index);
        free(links);
    }
    PQclear(rows);
}
