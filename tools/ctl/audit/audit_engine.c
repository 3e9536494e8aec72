/* What the engine holds, read page by page from the leader: see audit.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/order_id.h"
#include "proto/record/order_text.h"
#include "proto/record/records.h"
#include "tools/ctl/audit/audit.h"

#define END_POLL_MS 20

/* Grows an array by doubling; *items holds `count` of `size` bytes each with room for one more
 * after. */
static void *make_room(void *items, size_t count, size_t size)
{
    if (count != 0 && (count & (count - 1)) != 0) {
        return items; /* room is always the next power of two */
    }
    return check_realloc(items, (count == 0 ? 1 : 2 * count) * size);
}

/* ---- orders, eligibilities, sales ---- */

/* NULL, or what the order has given back. */
static char *refunds_of(const Holdfast__Order *o)
{
    struct text refunds = TEXT_INIT;
    uint64_t units = 0;
    text_appendf(&refunds, "%" PRId64, o->refunded_amount);
    for (size_t i = 0; i < o->n_lines; i++) {
        text_appendf(&refunds, "%s%u", i > 0 ? "," : " ", o->lines[i]->refunded);
        units += o->lines[i]->refunded;
    }
    if (o->refunded_amount == 0 && units == 0) {
        text_close(&refunds);
    }
    return refunds.data;
}

/* Returns the shipped units of each order line, or NULL if there are none. */
static char *shipped_of(const Holdfast__Order *o)
{
    struct text shipped = TEXT_INIT;
    uint64_t units = 0;
    for (size_t i = 0; i < o->n_lines; i++) {
        text_appendf(&shipped, "%s%u", i > 0 ? "," : "", o->lines[i]->shipped);
        units += o->lines[i]->shipped;
    }
    if (units == 0) {
        text_close(&shipped);
    }
    return shipped.data;
}

/* See AUDIT_TOTAL_SQL. */
static void append_total(struct text *terms, const Holdfast__Order *o)
{
    for (size_t i = 0; i < o->n_extras; i++) {
        text_appendf(terms, " %s=%" PRId64, o->extras[i]->label, o->extras[i]->amount);
    }
    if (o->paid_with != 0) {
        text_appendf(terms, " paid with %" PRIu64, o->paid_with);
    }
    if (o->payment_pending) {
        text_appendf(terms, " payment pending");
    }
}

static void take_orders(struct audit_engine *e, const void *item, uint64_t index)
{
    const Holdfast__Order *o = item;
    e->orders = make_room(e->orders, e->orders_count, sizeof e->orders[0]);
    struct text fixed = TEXT_INIT, terms = TEXT_INIT;
    text_appendf(&fixed, "%s %s %s", o->user, o->sale, o->currency);
    text_appendf(&terms, "%" PRId64 " %s", o->pay_by_ms, o->reference);
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        const char *text = record_text(&record_order, o, order_text_rules[i].name);
        text_appendf(&terms, "%s%s", text[0] != '\0' ? " " : "", text);
    }
    if (o->replaces != 0 || o->replaced_by != 0 || o->rehearsal) {
        text_appendf(&terms, " %" PRIu64 "<%" PRIu64 "%s", o->replaces, o->replaced_by,
                     o->rehearsal ? " rehearsal" : "");
    }
    append_total(&terms, o);
    for (size_t j = 0; j < o->n_lines; j++) {
        text_appendf(&fixed, " %s=%u@%" PRId64, o->lines[j]->sku, o->lines[j]->quantity,
                     o->lines[j]->unit_price);
    }
    e->orders[e->orders_count++] = (struct audit_order){.id = o->id,
                                                        .version = o->version,
                                                        .created_index = o->created_index,
                                                        .amount = o->amount,
                                                        .status = o->status,
                                                        .shard = order_id_shard(o->id),
                                                        .index = index,
                                                        .fixed = fixed.data,
                                                        .terms = terms.data,
                                                        .refunds = refunds_of(o),
                                                        .shipped = shipped_of(o)};
}

static void take_rights(struct audit_engine *e, const void *item, uint64_t index)
{
    (void)index;
    const Holdfast__Eligibility *x = item;
    if (!x->granted) {
        return; /* revoked, or the user only ordered */
    }
    e->rights = make_room(e->rights, e->rights_count, sizeof e->rights[0]);
    struct text name = TEXT_INIT;
    text_appendf(&name, "%s" AUDIT_BETWEEN_IDS "%s", x->sale, x->user);
    e->rights[e->rights_count++] = (struct audit_right){.name = name.data};
}

static void take_sales(struct audit_engine *e, const void *item, uint64_t index)
{
    (void)index;
    const Holdfast__Sale *s = item;
    e->sales = make_room(e->sales, e->sales_count, sizeof e->sales[0]);
    struct audit_sale *to = &e->sales[e->sales_count++];
    *to = (struct audit_sale){.over = s->closes_ms <= e->time_ms};
    str_copy(to->id, sizeof to->id, str_from(s->id));
}

int audit_order_compare(const void *x, const void *y)
{
    uint64_t a = ((const struct audit_order *)x)->id, b = ((const struct audit_order *)y)->id;
    return a < b ? -1 : a > b ? 1 : 0;
}

int audit_right_compare(const void *x, const void *y)
{
    return strcmp(((const struct audit_right *)x)->name, ((const struct audit_right *)y)->name);
}

void audit_order_close(struct audit_order *o)
{
    free(o->fixed);
    free(o->terms);
    free(o->refunds);
    free(o->shipped);
}

/* Two pages can have the same order: it left memory, and was recalled into another slot. */
static void sort_orders(struct audit_engine *e)
{
    qsort(e->orders, e->orders_count, sizeof e->orders[0], audit_order_compare);
    size_t kept = 1;
    for (size_t i = 1; i < e->orders_count; i++) {
        struct audit_order *last = &e->orders[kept - 1], *o = &e->orders[i];
        if (o->id != last->id) {
            e->orders[kept++] = *o;
        } else if (o->index > last->index) {
            audit_order_close(last);
            *last = *o;
        } else {
            audit_order_close(o);
        }
    }
    e->orders_count = kept;
}

static void sort_rights(struct audit_engine *e)
{
    qsort(e->rights, e->rights_count, sizeof e->rights[0], audit_right_compare);
    size_t kept = 0;
    for (size_t i = 0; i < e->rights_count; i++) {
        struct audit_right *r = &e->rights[i];
        if (r->revoked || (kept > 0 && audit_right_compare(&e->rights[kept - 1], r) == 0)) {
            free(r->name);
        } else {
            e->rights[kept++] = *r;
        }
    }
    e->rights_count = kept;
}

void audit_engine_sort(struct audit_engine *e)
{
    if (e->orders_count > 0) {
        sort_orders(e);
    }
    if (e->rights_count > 0) {
        sort_rights(e);
    }
}

/* ---- the persister ---- */

enum ctl_exit audit_persist_read(struct audit *a, struct audit_persist *p, uint64_t *acked,
                                 uint32_t shards)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(a->ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__PersistStatusResult *s = response->persist_status;
    *p = (struct audit_persist){.configured = s->configured,
                                .connected = s->connected,
                                .index = response->index,
                                .events_first = s->events_first,
                                .events_next = s->events_next};
    str_copy(p->error, sizeof p->error, str_from(s->error));
    for (size_t i = 0; acked != NULL && i < s->n_shards; i++) {
        if (s->shards[i]->shard < shards) {
            acked[s->shards[i]->shard] = s->shards[i]->sequence;
        }
    }
    ctl_free(response);
    return CTL_OK;
}

/* A status is not a linearizable read: a node that has just been elected, or deposed, may answer before it has
 * applied what is committed. So a linearizable read says first which index the status must reflect. */
enum ctl_exit audit_engine_read_end(struct audit *a, uint64_t *events_end)
{
    uint64_t deadline_ms = clock_monotonic_ms() + a->ctl->timeout_ms;
    for (;;) {
        Holdfast__Response *response;
        Holdfast__List list = HOLDFAST__LIST__INIT;
        struct audit_persist p;
        list.limit = 1;
        enum ctl_exit rv = ctl_ask(a->ctl, ASK(LIST_SKUS, &list, CLIENT_TARGET_LEADER), &response);
        uint64_t committed = rv == CTL_OK ? response->index : 0;
        ctl_free(response);
        rv = rv == CTL_OK ? audit_persist_read(a, &p, NULL, 0) : rv;
        if (rv != CTL_OK) {
            return rv;
        }
        if (p.index >= committed) {
            *events_end = p.events_next;
            return CTL_OK;
        }
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say("the leader keeps changing");
            return CTL_UNREACHABLE;
        }
        clock_sleep_ms(END_POLL_MS);
    }
}

static enum ctl_exit read_identity(struct audit *a, struct audit_engine *e)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(a->ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    if (response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE &&
        response->node_status->shards >= 1 && response->node_status->shards <= SHARDS_MAX) {
        e->shards = response->node_status->shards;
        cluster_id_format(response->node_status->cluster_id.data, e->cluster_id);
    } else {
        ctl_say("the leader did not report the cluster id and the number of shards");
        rv = CTL_FAILURE;
    }
    ctl_free(response);
    return rv;
}

/* ---- all of it ---- */

static enum ctl_exit read_list(struct audit *a, Holdfast__Request__BodyCase what,
                               void (*take)(struct audit_engine *e, const void *item,
                                            uint64_t index),
                               struct audit_engine *e)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {.question = {what, &list, CLIENT_TARGET_LEADER}};
    while (ctl_next_page(a->ctl, &pages)) {
        e->index = e->index == 0 ? pages.page->index : e->index; /* of the first page of orders */
        e->time_ms = pages.page->time_ms;
        for (size_t i = 0; i < pages.count; i++) {
            take(e, pages.items[i], pages.page->index);
        }
    }
    return pages.rv;
}

enum ctl_exit audit_engine_read(struct audit *a, struct audit_engine *e)
{
    *e = (struct audit_engine){0};
    struct audit_persist before;
    enum ctl_exit rv = read_identity(a, e);
    rv = rv == CTL_OK ? audit_persist_read(a, &before, NULL, 0) : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_ORDERS, take_orders, e) : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_ELIGIBILITIES, take_rights, e)
                      : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_SALES, take_sales, e) : rv;
    rv = rv == CTL_OK ? known_skus_read(a->ctl, CLIENT_TARGET_LEADER, 0, &e->skus) : rv;
    rv = rv == CTL_OK ? audit_engine_read_end(a, &e->events_next) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    e->events_before = before.events_next;
    audit_engine_sort(e);
    e->acked = check_calloc(e->shards, sizeof e->acked[0]);
    return CTL_OK;
}

void audit_engine_close(struct audit_engine *e)
{
    for (size_t i = 0; i < e->orders_count; i++) {
        audit_order_close(&e->orders[i]);
    }
    for (size_t i = 0; i < e->rights_count; i++) {
        free(e->rights[i].name);
    }
    free(e->orders);
    free(e->rights);
    free(e->sales);
    known_skus_clear(&e->skus);
    free(e->acked);
    *e = (struct audit_engine){0};
}
