/* The entries of waiting lines and draws that lost orders have ended. See losses.h.
 *
 * The backup can show a buyer as waiting who has since been served, or who has reached the sale's purchase limits with other
 * orders. The cluster does not know these orders, so it would give the buyer one more. Such entries are removed. */
#include <stdio.h>

#include "proto/command/reply.h"
#include "tools/ctl/restore/losses.h"

/* The units that an order holds after this event. */
static int64_t units_held(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    int64_t units = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        units += losses_number(line, "quantity") - losses_number(line, "refunded");
    }
    const char *status = losses_text(event, "status");
    bool is_live = strcmp(status, "paid") == 0 || strcmp(status, "pending_payment") == 0;
    return is_live && json_object_get(event, "replaced_by") == NULL ? units : 0;
}

/* Returns sale: user: the numbers of lost "turns", "orders" and "units". */
static json_t *sum_up_buyers(const struct losses *l)
{
    json_t *sales = json_object(), *events;
    const char *id;
    json_object_foreach(l->orders, id, events)
    {
        const json_t *first = json_array_get(events, 0);
        const json_t *last = losses_last_event(l, id);
        const char *paid_with = losses_text(first, "paid_with");
        bool is_placed = losses_is_type(first, "order.placed");
        /* The exchange of a restored order is repeated by its command, and the cluster then counts it. */
        if (!is_placed && json_object_get(l->absent, paid_with) == NULL) {
            continue;
        }
        json_t *buyer = losses_object(losses_object(sales, losses_text(first, "sale")),
                                      losses_text(first, "user"));
        bool is_turn = is_placed && json_object_get(first, "from_line") != NULL &&
                       json_object_get(first, "replaces") == NULL;
        losses_count(buyer, "turns", is_turn ? 1 : 0);
        losses_count(buyer, "orders", units_held(last) > 0 ? 1 : 0);
        losses_count(buyer, "units", units_held(last));
    }
    return sales;
}

/* Returns a limit of the sale as the old cluster last had it. */
static int64_t last_limit(const struct losses *l, const char *sale, const char *name,
                          int64_t restored)
{
    const json_t *changes = json_object_get(l->sale_changes, sale);
    for (size_t i = json_array_size(changes); i-- > 0;) {
        const json_t *fields = json_object_get(json_array_get(changes, i), "fields");
        if (json_object_get(fields, name) != NULL) {
            return losses_number(json_object_get(fields, name), "new");
        }
    }
    return restored;
}

static bool is_over_limit(const struct losses *l, const Holdfast__Buyer *buyer, const json_t *lost)
{
    const Holdfast__Sale *sale = buyer->sale;
    int64_t orders = losses_number(lost, "orders") + 1;
    int64_t units = losses_number(lost, "units") + buyer->entry->quantity;
    if (buyer->eligibility != NULL) {
        orders += buyer->eligibility->orders;
        units += buyer->eligibility->units;
    }
    int64_t units_max = last_limit(l, sale->id, "units_per_user_max", sale->units_per_user_max);
    return orders > last_limit(l, sale->id, "orders_per_user_max", sale->orders_per_user_max) ||
           (units_max != 0 && units > units_max);
}

static enum ctl_exit remove_if_ended(struct losses *l, const char *sale, const char *user,
                                     const json_t *lost)
{
    Holdfast__GetBuyer body = HOLDFAST__GET_BUYER__INIT;
    Holdfast__Response *response;
    body.sale = ctl_lend(sale);
    body.user = ctl_lend(user);
    enum ctl_exit rv = ctl_ask(l->ctl, ASK(GET_BUYER, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__Buyer *buyer = response->buyer;
    if (buyer->entry != NULL &&
        (losses_number(lost, "turns") > 0 ||
         (losses_number(lost, "orders") > 0 && is_over_limit(l, buyer, lost)))) {
        char entry[24];
        snprintf(entry, sizeof entry, "%llx", (unsigned long long)buyer->entry->id);
        struct command c = {.kind = COMMAND_LINE_LEAVE,
                            .key = str_from(losses_key(l, "leave", entry)),
                            .line = {.sale = str_from(sale), .user = str_from(user)}};
        struct reply reply;
        rv = losses_submit(l, &c, &reply);
    }
    ctl_free(response);
    return rv;
}

/* The whole list is read first, because a removal shifts its cursor. */
static enum ctl_exit settle_sale(struct losses *l, const char *sale, const json_t *buyers)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.sale = ctl_lend(sale);
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_ENTRIES, &list, CLIENT_TARGET_LEADER}};
    json_t *waiting = json_object(), *lost;
    while (ctl_next_page(l->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Entry *entry = pages.items[i];
            if ((lost = json_object_get(buyers, entry->user)) != NULL) {
                json_object_set(waiting, entry->user, lost);
            }
        }
    }
    enum ctl_exit rv = pages.rv;
    const char *user;
    json_object_foreach(waiting, user, lost)
    {
        rv = rv == CTL_OK ? remove_if_ended(l, sale, user, lost) : rv;
    }
    json_decref(waiting);
    return rv;
}

enum ctl_exit losses_settle_entries(struct losses *l)
{
    if (l->dry) {
        return CTL_OK;
    }
    json_t *sales = sum_up_buyers(l), *buyers;
    const char *sale;
    enum ctl_exit rv = CTL_OK;
    json_object_foreach(sales, sale, buyers)
    {
        Holdfast__Response *response = NULL;
        rv = rv == CTL_OK ? losses_find_sale(l, sale, &response) : rv;
        if (response != NULL && response->sales->items[0]->waiting > 0) {
            rv = settle_sale(l, sale, buyers);
        }
        ctl_free(response);
    }
    json_decref(sales);
    return rv;
}
