/* What the engine holds, read page by page from the leader: see audit.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "proto/record/order_text.h"
#include "proto/record/records.h"
#include "tools/ctl/audit/audit.h"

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

/* NULL, or what a paid order has given back. */
static char *refunds_of(const Holdfast__Order *o)
{
    struct text refunds = TEXT_INIT;
    uint64_t units = 0;
    text_appendf(&refunds, "%" PRId64, o->refunded_amount);
    for (size_t i = 0; i < o->n_lines; i++) {
        text_appendf(&refunds, "%s%u", i > 0 ? "," : " ", o->lines[i]->refunded);
        units += o->lines[i]->refunded;
    }
    if (o->status != ORDER_PAID || (o->refunded_amount == 0 && units == 0)) {
        text_close(&refunds);
    }
    return refunds.data;
}

static void take_orders(struct audit_engine *e, const void *item)
{
    const Holdfast__Order *o = item;
    e->orders = make_room(e->orders, e->orders_count, sizeof e->orders[0]);
    struct text content = TEXT_INIT;
    text_appendf(&content, "%s %s %s %" PRId64 " %s", o->user, o->sale, o->currency, o->pay_by_ms,
                 o->reference);
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        const char *text = record_text(&record_order, o, order_text_rules[i].name);
        text_appendf(&content, "%s%s", text[0] != '\0' ? " " : "", text);
    }
    if (o->replaces != 0 || o->replaced_by != 0 || o->rehearsal) {
        text_appendf(&content, " %" PRIu64 "<%" PRIu64 "%s", o->replaces, o->replaced_by,
                     o->rehearsal ? " rehearsal" : "");
    }
    for (size_t j = 0; j < o->n_lines; j++) {
        text_appendf(&content, " %s=%u@%" PRId64, o->lines[j]->sku, o->lines[j]->quantity,
                     o->lines[j]->unit_price);
    }
    e->orders[e->orders_count++] = (struct audit_order){.id = o->id,
                                                        .version = o->version,
                                                        .created_index = o->created_index,
                                                        .amount = o->amount,
                                                        .status = o->status,
                                                        .shard = order_id_shard(o->id),
                                                        .content = content.data,
                                                        .refunds = refunds_of(o)};
}

static void take_rights(struct audit_engine *e, const void *item)
{
    const Holdfast__Eligibility *x = item;
    if (!x->granted) {
        return; /* revoked, or the user only ordered */
    }
    e->rights = make_room(e->rights, e->rights_count, sizeof e->rights[0]);
    struct text name = TEXT_INIT;
    text_appendf(&name, "%s" AUDIT_BETWEEN_IDS "%s", x->sale, x->user);
    e->rights[e->rights_count++] = (struct audit_right){name.data};
}

static void take_sales(struct audit_engine *e, const void *item)
{
    const Holdfast__Sale *s = item;
    e->sales = make_room(e->sales, e->sales_count, sizeof e->sales[0]);
    struct audit_sale *to = &e->sales[e->sales_count++];
    *to = (struct audit_sale){.over = s->closes_ms <= e->time_ms};
    str_copy(to->id, sizeof to->id, str_from(s->id));
}

static int by_order(const void *x, const void *y)
{
    uint64_t a = ((const struct audit_order *)x)->id, b = ((const struct audit_order *)y)->id;
    return a < b ? -1 : a > b ? 1 : 0;
}

static int by_right(const void *x, const void *y)
{
    return strcmp(((const struct audit_right *)x)->name, ((const struct audit_right *)y)->name);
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
        ctl_say("the leader does not tell the cluster's id and shards");
        rv = CTL_FAILURE;
    }
    ctl_free(response);
    return rv;
}

/* ---- all of it ---- */

static enum ctl_exit read_list(struct audit *a, Holdfast__Request__BodyCase what,
                               void (*take)(struct audit_engine *e, const void *item),
                               struct audit_engine *e)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {.question = {what, &list, CLIENT_TARGET_LEADER}};
    while (ctl_next_page(a->ctl, &pages)) {
        e->index = e->index == 0 ? pages.page->index : e->index; /* of the first page of orders */
        e->time_ms = pages.page->time_ms;
        for (size_t i = 0; i < pages.count; i++) {
            take(e, pages.items[i]);
        }
    }
    return pages.rv;
}

enum ctl_exit audit_engine_read(struct audit *a, struct audit_engine *e)
{
    *e = (struct audit_engine){0};
    struct audit_persist before, after;
    enum ctl_exit rv = read_identity(a, e);
    rv = rv == CTL_OK ? audit_persist_read(a, &before, NULL, 0) : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_ORDERS, take_orders, e) : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_ELIGIBILITIES, take_rights, e)
                      : rv;
    rv = rv == CTL_OK ? read_list(a, HOLDFAST__REQUEST__BODY_LIST_SALES, take_sales, e) : rv;
    rv = rv == CTL_OK ? known_skus_read(a->ctl, CLIENT_TARGET_LEADER, 0, &e->skus) : rv;
    rv = rv == CTL_OK ? audit_persist_read(a, &after, NULL, 0) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    e->events_next = after.events_next;
    e->quiet = before.events_next == after.events_next;
    if (e->orders_count > 0) {
        qsort(e->orders, e->orders_count, sizeof e->orders[0], by_order);
    }
    if (e->rights_count > 0) {
        qsort(e->rights, e->rights_count, sizeof e->rights[0], by_right);
    }
    e->acked = check_calloc(e->shards, sizeof e->acked[0]);
    return CTL_OK;
}

void audit_engine_close(struct audit_engine *e)
{
    for (size_t i = 0; i < e->orders_count; i++) {
        free(e->orders[i].content);
        free(e->orders[i].refunds);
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
