/* Owns: a copy of the list of payments to refund, sorted by order. All buyers share it, so the load on the nodes does not
 * depend on their number, and it is read only while buyers with unpaid orders ask for their status.
 *
 * Happy path: rejections_refresh → one call to any node for each page → the complete list replaces the copy.
 *
 * Failure modes: no node answers → the previous copy stays in use. */
#include "gateway/api/sales/rejections.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"

#define CALL_TIMEOUT_MS   2000
#define PAUSE_MS          1000 /* between two reads of the list */
#define PAUSE_PER_PAGE_MS 100  /* in addition, so that a long list is read less often */
#define OUTDATED_MS       5000 /* after a read was due */

struct rejection {
    uint64_t order;
    int64_t received_ms;
};

struct rejection_list {
    struct rejection *items;
    size_t count;
};

struct rejections {
    struct gateway *gateway;
    struct client_call call;
    struct rejection_list copy;
    struct rejection_list next; /* the pages that have been read so far */
    uint64_t pages;             /* their number */
    uint64_t due_ms;            /* uv_now of the next read; 0: there was none yet */
    bool reading;
};

struct rejections *rejections_create(struct gateway *g)
{
    struct rejections *r = check_calloc(1, sizeof *r);
    r->gateway = g;
    return r;
}

void rejections_destroy(struct rejections *r)
{
    free(r->copy.items);
    free(r->next.items);
    free(r);
}

/* By order, and the newest payment of an order first. */
static int compare(const void *left, const void *right)
{
    const struct rejection *a = left, *b = right;
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    return (a->received_ms < b->received_ms) - (a->received_ms > b->received_ms);
}

static void finish(struct rejections *r, bool complete)
{
    if (complete) {
        if (r->next.count > 0) {
            qsort(r->next.items, r->next.count, sizeof r->next.items[0], compare);
        }
        free(r->copy.items);
        r->copy = r->next;
    } else {
        free(r->next.items);
    }
    r->next = (struct rejection_list){NULL, 0};
    r->due_ms = uv_now(r->gateway->http.loop) + PAUSE_MS + r->pages * PAUSE_PER_PAGE_MS;
    r->pages = 0;
    r->reading = false;
}

/* A late payment is not a rejected one: its order has the status refund_due. */
static void append(struct rejection_list *list, const Holdfast__Payments *page)
{
    if (page->n_items == 0) {
        return;
    }
    list->items = check_realloc(list->items, (list->count + page->n_items) * sizeof list->items[0]);
    for (size_t i = 0; i < page->n_items; i++) {
        const Holdfast__Payment *p = page->items[i];
        if (p->order != 0 && strcmp(p->reason, "LATE") != 0) {
            list->items[list->count++] = (struct rejection){p->order, p->received_ms};
        }
    }
}

static void read_page(struct rejections *r, const char *cursor);

static void read_page_cb(struct client_call *call, enum client_outcome outcome,
                         const Holdfast__Response *response)
{
    struct rejections *r = container_of(call, struct rejections, call);
    if (outcome == CLIENT_CLOSED) {
        return; /* the process ends */
    }
    if (outcome != CLIENT_OK || !upstream_is_there(response) ||
        response->body_case != HOLDFAST__RESPONSE__BODY_PAYMENTS) {
        finish(r, false);
        return;
    }
    r->pages++;
    append(&r->next, response->payments);
    if (response->next_cursor[0] != '\0') {
        read_page(r, response->next_cursor);
    } else {
        finish(r, true);
    }
}

static void read_page(struct rejections *r, const char *cursor)
{
    struct gateway *g = r->gateway;
    Holdfast__List list = HOLDFAST__LIST__INIT;
    Holdfast__Request request = upstream_request(HOLDFAST__REQUEST__BODY_LIST_PAYMENTS, &list);
    list.cursor = (char *)(uintptr_t)cursor;
    list.limit = PAGE_LIMIT_MAX;
    r->reading = true;
    if (client_call(g->client, &r->call, &request, CLIENT_TARGET_ANY,
                    uv_now(g->http.loop) + CALL_TIMEOUT_MS, read_page_cb) != CLIENT_OK) {
        finish(r, false);
    }
}

bool rejections_refresh(struct rejections *r)
{
    uint64_t now_ms = uv_now(r->gateway->http.loop);
    if (!r->reading && now_ms >= r->due_ms) {
        read_page(r, "");
    }
    return r->due_ms != 0 && now_ms < r->due_ms + OUTDATED_MS;
}

int64_t rejections_find_ms(const struct rejections *r, uint64_t order)
{
    const struct rejection *items = r->copy.items;
    size_t low = 0, high = r->copy.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (items[middle].order < order) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < r->copy.count && items[low].order == order ? items[low].received_ms : 0;
}
