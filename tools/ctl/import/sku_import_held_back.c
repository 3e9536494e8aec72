/* Reads how many units of the file's SKUs are held back for orders that a restore has lost. See proto/recovery/withheld.h.
 *
 * The SKUs report these units. Only --shipped-until also needs the time at which they were withheld, which is in the ledger.
 * If the ledger cannot be read then, the import is refused. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "proto/recovery/held_back.h"
#include "tools/ctl/import/sku_import.h"

#define QUESTIONS 64 /* at once */

struct reading {
    struct import *import;
    size_t next_row, in_flight;
    bool failed;
};

struct question {
    struct client_call call;
    struct reading *reading;
    const struct known_sku *sku;
    struct held_back held;
};

static void take_page(struct client_call *call, enum client_outcome outcome,
                      const Holdfast__Response *response);

static void ask_page(struct question *q, const char *cursor)
{
    const struct ctl *ctl = q->reading->import->ctl;
    Holdfast__ListStockChanges body = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    body.sku = q->sku->id;
    body.cursor = ctl_lend(cursor);
    body.limit = HELD_BACK_PAGE_ITEMS;
    body.held_back = true;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES;
    request.list_stock_changes = &body;
    request.consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG;
    uint64_t deadline_ms = uv_now(client_sync_loop(ctl->session)) + ctl->timeout_ms;
    if (client_call(client_sync_client(ctl->session), &q->call, &request, CLIENT_TARGET_LEADER,
                    deadline_ms, take_page) == CLIENT_OK) {
        q->reading->in_flight++;
    } else {
        q->reading->failed = true;
    }
}

static void set_held_back(struct import *m, const struct known_sku *sku, int64_t units)
{
    m->held_back[sku - m->known.skus] = units;
}

/* Asks about the next row that could put held-back units on sale. */
static void ask_next_row(struct question *q)
{
    struct reading *r = q->reading;
    struct import *m = r->import;
    while (!r->failed && r->next_row < m->file.count) {
        const struct stock_row *row = &m->file.rows[r->next_row++];
        q->sku = known_skus_find(&m->known, row->sku);
        if (q->sku != NULL && q->sku->parts_count == 0 && row->state == STOCK_ROW_GOOD) {
            if (q->sku->withheld > 0 && m->shipped_until_ms != 0) {
                q->held = (struct held_back){.after_ms = m->shipped_until_ms};
                ask_page(q, "");
                return;
            }
            set_held_back(m, q->sku, q->sku->withheld);
        }
    }
}

static void take_page(struct client_call *call, enum client_outcome outcome,
                      const Holdfast__Response *response)
{
    struct question *q = container_of(call, struct question, call);
    struct reading *r = q->reading;
    r->in_flight--;
    if (outcome == CLIENT_OK && held_back_has_no_ledger(response->status)) {
        ask_next_row(q);
    } else if (outcome != CLIENT_OK || response->status != HOLDFAST__STATUS__STATUS_OK ||
               response->body_case != HOLDFAST__RESPONSE__BODY_STOCK_CHANGES) {
        r->failed = true;
    } else if (held_back_add_page(&q->held, response)) {
        ask_page(q, response->next_cursor);
    } else {
        set_held_back(r->import, q->sku, MIN(q->sku->withheld, q->held.units_after));
        ask_next_row(q);
    }
}

enum ctl_exit import_read_held_back(struct import *m)
{
    free(m->held_back);
    m->held_back = check_calloc(m->known.count + 1, sizeof m->held_back[0]);
    if (!m->is_restored || !m->file.counts) {
        return CTL_OK;
    }
    uv_loop_t *loop = client_sync_loop(m->ctl->session);
    struct reading r = {.import = m};
    struct question *questions = check_calloc(QUESTIONS, sizeof questions[0]);
    uv_update_time(loop);
    for (size_t i = 0; i < QUESTIONS; i++) {
        questions[i].reading = &r;
        ask_next_row(&questions[i]);
    }
    while (r.in_flight > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
    free(questions);
    if (r.failed) {
        ctl_say("this cluster was restored, and the stock history cannot be read from PostgreSQL: "
                "the file may include units that are held back for lost orders");
        ctl_hint("the same command when holdfastctl sku changes works again");
        return CTL_UNREACHABLE;
    }
    return CTL_OK;
}

int64_t import_held_back(const struct import *m, const struct known_sku *sku)
{
    return sku != NULL ? m->held_back[sku - m->known.skus] : 0;
}
