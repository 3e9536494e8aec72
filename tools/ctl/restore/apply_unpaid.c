/* Which lost orders --release-unpaid releases. See apply.h.
 *
 * A row has the last state that reached PostgreSQL, so an order that is listed as unpaid may have been paid since. It is
 * kept if any payment names it, because its units must not go on sale while somebody may still ship it. */
#include "tools/ctl/restore/apply.h"

/* Adds the IDs of the orders that the cluster's payments to refund name. */
static enum ctl_exit read_payments(struct ctl *ctl, json_t *orders)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_PAYMENTS, &list, CLIENT_TARGET_LEADER}};
    while (ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Payment *payment = pages.items[i];
            if (payment->order != 0) {
                json_t *id = ctl_json_order(payment->order);
                json_object_set_new(orders, json_string_value(id), json_string(payment->id));
                json_decref(id);
            }
        }
    }
    return pages.rv;
}

/* Adds the IDs of the orders that the list's lost payments name, unless those were refunded. */
static void add_lost_payments(const json_t *rows, json_t *orders)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const json_t *details = json_object_get(row, "details");
        if (strcmp(losses_text(row, "change"), "payment.unapplied") == 0 &&
            !json_is_true(json_object_get(details, "returned"))) {
            json_object_set_new(orders, losses_text(details, "order_id"),
                                json_string(losses_text(row, "id")));
        }
    }
}

/* Returns a new string that says why the order may be paid, or a JSON null. */
static json_t *find_doubt(const json_t *row, const json_t *payments)
{
    const char *id = losses_text(row, "id");
    /* If two histories used an ID, a suffix tells their rows apart. A payment names the ID alone. */
    const json_t *payment = json_object_getn(payments, id, strcspn(id, "-"));
    if (payment != NULL) {
        return json_sprintf("payment %s names this order; if you refund it, use --release %s",
                            json_string_value(payment), id);
    }
    if (json_is_true(json_object_get(json_object_get(row, "order"), "payment_pending"))) {
        return json_sprintf("a payment is pending; if it fails, use --release %s", id);
    }
    return json_null();
}

enum ctl_exit apply_find_unpaid(struct ctl *ctl, const json_t *rows, json_t *unpaid)
{
    json_t *payments = json_object();
    enum ctl_exit rv = read_payments(ctl, payments);
    add_lost_payments(rows, payments);
    for (size_t i = 0; rv == CTL_OK && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *status = losses_text(json_object_get(row, "order"), "status");
        if (strcmp(status, "pending_payment") == 0) {
            json_object_set_new(unpaid, losses_text(row, "key"), find_doubt(row, payments));
        }
    }
    json_decref(payments);
    return rv;
}
