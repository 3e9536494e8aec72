/* GET /v1/sales. Callers without an API key get only what is announced, and take turns (list_queue.h). */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/response.h"
#include "gateway/api/sales/list_queue.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/json/sale_document.h"
#include "proto/json/sale_phases.h"

/* A bit for each enum sale_phase; 0 if the parameter is not valid. */
static uint32_t wanted_phases(const struct exchange *x)
{
    struct str text = exchange_query(x, "phase");
    return text.ptr != NULL ? sale_phases_parse(text) : UINT32_MAX;
}

static void send_page(struct exchange *x, const Holdfast__Response *r)
{
    reads_put_time(x, r->time_ms);
    reads_page_send(x, r);
}

static void read_page_cb(struct exchange *x, const Holdfast__Response *r)
{
    bool public = sales_is_public(x);
    if (public) {
        list_queue_settle(x, r);
    }
    if (!upstream_found(x, r)) {
        return;
    }
    uint32_t phases = wanted_phases(x);
    int64_t now_ms = client_time_ms(x->gateway->client);
    struct json_writer w = reads_page_begin(x);
    for (size_t i = 0; i < r->sales->n_items; i++) {
        const Holdfast__Sale *s = r->sales->items[i];
        bool is_hidden = public && (sale_needs_key(s) || s->rehearsal);
        if (!is_hidden && sale_phases_have(phases, sale_document_phase(s, now_ms))) {
            sale_document_write(&w, s, public, now_ms);
        }
    }
    reads_page_close(&w, r);
    if (public) {
        list_queue_share(x, r, send_page);
    }
    send_page(x, r);
}

static void read_page(struct exchange *x)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    CHECK(reads_page(x, &list));
    list.skip_closed = !sale_phases_have(wanted_phases(x), SALE_CLOSED);
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_SALES, &list, UPSTREAM_ALL, read_page_cb);
}

void sales_list(struct exchange *x)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    if (!reads_page(x, &list) || !upstream_check_consistency(x)) {
        return;
    }
    if (wanted_phases(x) == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:phase",
                     "phase must be " SALE_PHASES_TEXT ". Separate several values with commas.");
    } else if (sales_is_public(x) && !x->wishes_less) { /* A second attempt has had its turn. */
        list_queue_enter(x, list.limit, read_page);
    } else {
        read_page(x);
    }
}
