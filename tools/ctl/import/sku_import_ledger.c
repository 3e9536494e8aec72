/* What the ledger of stock knows of a delivery that the cluster may have forgotten, and of a count that is older than
 * a change: see sku_import.c and sku_import_count.c.
 *
 * It is read for rows whose total changed: of deliveries one by one, for they are few. Without PostgreSQL
 * nobody can read it. Then nothing is known: of a delivery the user is told how to find out, and
 * a count is taken as it is. */
#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/import/sku_import.h"

enum recorded import_find_record(struct import *m, const struct change *c, int64_t since_s,
                                 int64_t until_s, int64_t *found_ms)
{
    Holdfast__ListStockChanges changes = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, &changes, CLIENT_TARGET_LEADER},
        .quiet = true};
    int64_t before = c->before; /* the total before the earliest change that was read */
    changes.sku = c->now->id;
    while (!m->ledger_away && ctl_next_page(m->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__StockChange *entry = pages.items[i];
            int64_t time_s = entry->time_ms / 1000;
            bool found = time_s >= since_s && time_s < until_s && entry->kind == STOCK_ADJUSTMENT &&
                         entry->change == c->row->add.value;
            *found_ms = found ? entry->time_ms : *found_ms;
            if (found || time_s < since_s) {
                ctl_free(pages.page);
                return found ? RECORDED_YES : RECORDED_NOT;
            }
            before = entry->received - entry->change;
        }
    }
    m->ledger_away = m->ledger_away || pages.rv != CTL_OK;
    /* The ledger of a cluster that began in data format 1 lacks the changes of that time. */
    return !m->ledger_away && before == 0 ? RECORDED_NOT : RECORDED_UNKNOWN;
}

/* ---- units that were taken out since a count was written ---- */

#define QUESTIONS    64 /* at once: all rows of a large file may get more units */
#define ENTRIES_READ 10 /* of a SKU, newest first: mostly the first one is older than the file */

struct question {
    struct client_call call;
    struct import *import;
    struct change *change;
};

static bool has_loss(const Holdfast__StockChanges *changes, int64_t since_ms)
{
    size_t i = 0;
    while (i < changes->n_items && changes->items[i]->time_ms > since_ms) {
        if (changes->items[i++]->change < 0) {
            return true;
        }
    }
    return i == ENTRIES_READ; /* and perhaps in those before */
}

static void ask_next(struct question *q);

static void told(struct client_call *call, enum client_outcome outcome,
                 const Holdfast__Response *response)
{
    struct question *q = container_of(call, struct question, call);
    struct import *m = q->import;
    m->in_flight--;
    if (outcome == CLIENT_OK && response->status == HOLDFAST__STATUS__STATUS_OK &&
        response->body_case == HOLDFAST__RESPONSE__BODY_STOCK_CHANGES) {
        q->change->overtaken = has_loss(response->stock_changes, m->written_ms);
    } else {
        m->ledger_away = true;
    }
    ask_next(q);
}

static void ask_next(struct question *q)
{
    struct import *m = q->import;
    Holdfast__ListStockChanges body = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    while (m->next < m->count && (m->changes[m->next].before == 0 ||
                                  m->changes[m->next].after <= m->changes[m->next].before)) {
        m->next++;
    }
    if (m->next == m->count || m->ledger_away) {
        return;
    }
    q->change = &m->changes[m->next++];
    body.sku = q->change->now->id;
    body.limit = ENTRIES_READ;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES;
    request.list_stock_changes = &body;
    uint64_t deadline_ms = uv_now(client_sync_loop(m->ctl->session)) + m->ctl->timeout_ms;
    if (client_call(client_sync_client(m->ctl->session), &q->call, &request, CLIENT_TARGET_LEADER,
                    deadline_ms, told) == CLIENT_OK) {
        m->in_flight++;
    } else {
        m->ledger_away = true;
    }
}

void import_leave_overtaken(struct import *m)
{
    uv_loop_t *loop = client_sync_loop(m->ctl->session);
    struct question *questions = check_calloc(QUESTIONS, sizeof questions[0]);
    uv_update_time(loop);
    for (size_t i = 0; i < QUESTIONS; i++) {
        questions[i].import = m;
        ask_next(&questions[i]);
    }
    while (m->in_flight > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
    free(questions);
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (m->changes[i].overtaken) {
            m->overtaken_row = m->overtaken++ == 0 ? m->changes[i].row : m->overtaken_row;
        } else {
            m->changes[kept++] = m->changes[i];
        }
    }
    m->count = kept;
    m->next = 0;
}
