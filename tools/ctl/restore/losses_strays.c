/* The losses of a second history: what rolled-back nodes did. See losses.h and docs/internals/design/backups.md.
 *
 * Their new orders are lost orders like any other, and their payments of older orders are repeated or listed for return.
 * Everything else is only listed, because both histories may have received the same request, and only a person can tell. */
#include <inttypes.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/restore/losses.h"

static bool is_of_group(const json_t *event, const char *prefix)
{
    return strncmp(losses_text(event, "type"), prefix, strlen(prefix)) == 0;
}

static bool is_placement(const json_t *event)
{
    return losses_is_type(event, "order.placed") || losses_is_type(event, "order.exchange_placed");
}

/* Gives each order of the second history a name: its ID, followed by a number if another order has that ID too. */
static void name_order(struct losses *l, const char *id, bool is_restored)
{
    json_t *name = json_string(id);
    for (int number = 2; is_restored || json_object_get(l->orders, json_string_value(name)) != NULL;
         number++) {
        json_decref(name);
        name = json_sprintf("%s-%d", id, number);
        is_restored = false;
    }
    json_object_set_new(l->stray_names, id, name);
}

/* A link to an older order is removed, so that an exchange of that order counts as a lost order of its own. */
static void rename_links(const struct losses *l, json_t *event)
{
    static const char *const links[] = {"order", "replaces", "replaced_by", "paid_with"};
    for (size_t i = 0; i < ARRAY_COUNT(links); i++) {
        json_t *name = json_object_get(l->stray_names, losses_text(event, links[i]));
        if (name != NULL) {
            json_object_set(event, links[i], name);
        } else {
            json_object_del(event, links[i]);
        }
    }
}

static bool is_import(const json_t *event)
{
    return losses_is_type(event, "order.shipment_imported") ||
           losses_is_type(event, "stock.shipment_imported");
}

/* The restored cluster finds these out by itself, or another event tells them. */
static bool follows_from_state(const json_t *event)
{
    bool is_stock_level = is_of_group(event, "stock.") && !losses_is_type(event, "stock.changed") &&
                          !is_import(event);
    bool is_part_of_refund =
        losses_is_type(event, "order.updated") && json_object_get(event, "shipment_cause") != NULL;
    return is_stock_level || is_part_of_refund || losses_is_type(event, "order.expired") ||
           json_object_get(event, "lapsed") != NULL;
}

/* Lists the event's payment among those that paid no order. */
static void take_unapplied(struct losses *l, json_t *event)
{
    json_object_set_new(event, "lost", json_true());
    json_object_set(l->returnable, losses_text(event, "payment"), event);
    l->any = true;
}

/* The payment of an order from before the split. restored: the ID of the payment that it has in the cluster, or "". */
static void take_payment(struct losses *l, json_t *event, const char *restored)
{
    const char *order = losses_text(event, "order");
    const json_t *lost = losses_find_event(l, order, "order.paid");
    const char *first = lost != NULL ? losses_text(lost, "payment") : restored;
    const char *second = losses_text(event, "payment");
    if (first[0] != '\0' && second[0] != '\0' && strcmp(first, second) != 0) {
        json_object_set_new(event, "duplicate_of", json_string(first));
        take_unapplied(l, event);
    } else if (lost == NULL) {
        losses_take_event(l, order, event);
    }
}

static void take_stray(struct losses *l, const json_t *row)
{
    json_t *event = json_object_get(row, "payload");
    const char *order = losses_text(event, "order");
    if (is_of_group(event, "order.") && json_object_get(l->stray_names, order) != NULL) {
        rename_links(l, event);
        losses_take_event(l, losses_text(event, "order"), event);
    } else if (losses_is_type(event, "order.paid")) {
        take_payment(l, event, losses_text(row, "payment"));
    } else if (losses_is_type(event, "order.refund_due") ||
               losses_is_type(event, "payment.rejected") ||
               losses_is_type(event, "payment.unmatched")) {
        take_unapplied(l, event);
    } else if (is_import(event) && l->has_stray_import) {
        return; /* One row stands for all of them. */
    } else if (!follows_from_state(event)) {
        const char *name = losses_text(l->stray_names, order);
        if (losses_is_type(event, "stock.changed") && name[0] != '\0') {
            losses_take_write_off(l, name, event);
        }
        l->has_stray_import = l->has_stray_import || is_import(event);
        json_array_append(l->stray_changes, event);
        l->any = true;
    }
}

/* A payment that one history has refused can have paid an order in the other. */
static void ask_for_reviews(const struct losses *l)
{
    const char *id;
    json_t *event;
    json_object_foreach(l->returnable, id, event)
    {
        if (json_object_get(event, "duplicate_of") == NULL &&
            json_object_get(event, "review_reason") == NULL) {
            json_object_set_new(event, "review_reason", json_string("OTHER_HISTORY"));
        }
    }
}

/* The event that ends an order can name its replacement before that is placed. */
static void name_orders_of_batch(struct losses *l, size_t first)
{
    int64_t index = losses_number(json_array_get(l->strays, first), "index");
    for (size_t i = first; losses_number(json_array_get(l->strays, i), "index") == index; i++) {
        const json_t *row = json_array_get(l->strays, i);
        const json_t *event = json_object_get(row, "payload");
        if (is_placement(event)) {
            name_order(l, losses_text(event, "order"),
                       json_is_true(json_object_get(row, "restored")));
        }
    }
}

void losses_take_strays(struct losses *l)
{
    int64_t index = 0;
    for (size_t i = 0; i < json_array_size(l->strays); i++) {
        const json_t *row = json_array_get(l->strays, i);
        if (losses_number(row, "index") != index) {
            index = losses_number(row, "index");
            name_orders_of_batch(l, i);
        }
        take_stray(l, row);
    }
    if (json_array_size(l->strays) > 0) {
        ask_for_reviews(l);
    }
}

/* ---- rows ---- */

static void mark_if_reused(const struct losses *l, json_t *row)
{
    char id[ORDER_ID_TEXT_SIZE];
    (void)str_copy(id, sizeof id, str_from(losses_text(row, "id")));
    if (strlen(losses_text(l->stray_names, id)) > strlen(id)) {
        losses_describe(row, "; both histories used the ID %s, so check whose payment names it",
                        id);
        losses_add_details(row, "{s:s}", "reused_id", id);
        losses_add_task(row, "review_payment");
    }
}

static const char *find_subject(const json_t *event)
{
    static const char *const members[] = {"order", "payment", "user", "sale", "sku"};
    const char *subject = "";
    for (size_t i = 0; i < ARRAY_COUNT(members) && subject[0] == '\0'; i++) {
        subject = losses_text(event, members[i]);
    }
    return subject;
}

static void describe_change(json_t *row, const json_t *event)
{
    if (losses_is_type(event, "stock.changed")) {
        losses_describe(row, ": %s of %+" PRId64 "; count the SKU before you resume",
                        losses_text(event, "kind"), losses_number(event, "change"));
    } else if (is_import(event)) {
        losses_describe(row, ", possibly for many orders; repeat the import of earlier shipments "
                             "before you ship or count");
    } else if (losses_is_type(event, "order.shipped")) {
        losses_describe(row, "; do not ship these units again: record them with 'order ship' and "
                             "an --idempotency-key that begins with restore-, or "
                             "count the SKU if both histories have shipped them");
    } else if (is_of_group(event, "payment.")) {
        losses_describe(
            row, "; check payment %s at the platform before you return it again or ship for it",
            losses_text(event, "payment"));
    } else if (losses_number(event, "refunded_now") > 0) {
        losses_describe(row,
                        "; record it if the order lacks it, but do not pay the money out again");
        losses_set_money(row, json_object_get(event, "refunded_now"),
                         json_object_get(event, "currency"));
    } else {
        losses_describe(row, "; repeat it if it is still needed");
    }
}

void losses_list_strays(struct losses *l)
{
    for (size_t i = 0; i < json_array_size(l->rows); i++) {
        json_t *row = json_array_get(l->rows, i);
        if (strcmp(losses_text(row, "kind"), "order") == 0) {
            mark_if_reused(l, row);
        }
    }
    for (size_t i = 0; i < json_array_size(l->stray_changes); i++) {
        json_t *event = json_array_get(l->stray_changes, i);
        const char *type = losses_text(event, "type");
        json_t *row = losses_add(l, "other_history", find_subject(event), LOSS_MANUAL,
                                 "%s happened on the rolled-back nodes", type);
        describe_change(row, event);
        json_object_del(event, "is_stray");
        losses_set_change(row, "other_history", "{s:s, s:O}", "type", type, "event", event);
        losses_add_task(row, "repeat_by_hand");
    }
}
