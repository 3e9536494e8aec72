/* See redact.h. */
#include "server/session/redact.h"

#include <string.h>

#include "proto/node/hide_buyers.h"
#include "proto/record/audit.h"
#include "server/session/rights.h"

/* A list that ignored such a filter would look like the answer to it. */
static bool mixes_hidden_filters(const Holdfast__List *list)
{
    return (list->sku[0] != '\0' || list->unshipped) &&
           (list->sale[0] != '\0' || list->user[0] != '\0' || list->reference[0] != '\0');
}

bool redact_request(uint32_t rights, Holdfast__Request *request)
{
    if (!request->redacted || !rights_allow_redacted(rights, request->body_case)) {
        return false;
    }
    if (request->body_case != HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY) {
        Holdfast__List *list = request->list_orders; /* list_sales has the same type and place */
        const Holdfast__List given = *list;
        if (mixes_hidden_filters(list)) {
            return false;
        }
        holdfast__list__init(list);
        list->cursor = given.cursor;
        list->limit = given.limit;
        list->archive = given.archive;
        list->n_statuses = given.n_statuses;
        list->statuses = given.statuses;
        list->from_ms = given.from_ms;
        list->to_ms = given.to_ms;
        list->before_order = given.before_order;
        list->sku = given.sku;
        list->unshipped = given.unshipped;
    }
    return true;
}

void redact_audit_request(uint32_t rights, Holdfast__Request *request)
{
    if (request->body_case == HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG &&
        !rights_allow_request(rights, HOLDFAST__REQUEST__BODY_GET_ORDER)) {
        request->redacted = true;
    }
}

bool redact_is_needed(uint32_t rights, const Holdfast__Response *response)
{
    switch ((int)response->body_case) {
    case HOLDFAST__RESPONSE__BODY_ORDERS:
        return !rights_allow_request(rights, HOLDFAST__REQUEST__BODY_LIST_ORDERS);
    case HOLDFAST__RESPONSE__BODY_SALES:
        return !rights_allow_request(rights, HOLDFAST__REQUEST__BODY_LIST_SALES);
    case HOLDFAST__RESPONSE__BODY_ORDER_MONEY:
        return !rights_allow_request(rights, HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY);
    case HOLDFAST__RESPONSE__BODY__NOT_SET:
    case HOLDFAST__RESPONSE__BODY_ENTRIES:
        return false; /* Whoever may list a waiting line may see its users. */
    default:
        return !rights_allow_request(rights, HOLDFAST__REQUEST__BODY_GET_ORDER);
    }
}

static void *new_message(struct arena *arena, const ProtobufCMessageDescriptor *type)
{
    void *message = arena_alloc(arena, type->sizeof_message);
    protobuf_c_message_init(type, message);
    return message;
}

static Holdfast__Order *redact_order(const Holdfast__Order *from, struct arena *arena)
{
    Holdfast__Order *to = new_message(arena, &holdfast__order__descriptor);
    to->id = from->id;
    to->version = from->version;
    to->status = from->status;
    to->created_ms = from->created_ms;
    to->pay_by_ms = from->pay_by_ms;
    to->changed_ms = from->changed_ms;
    to->changed_index = from->changed_index;
    to->n_lines = from->n_lines;
    to->lines = arena_alloc(arena, from->n_lines * sizeof(void *));
    for (size_t i = 0; i < from->n_lines; i++) {
        to->lines[i] = new_message(arena, &holdfast__order_line__descriptor);
        to->lines[i]->sku = from->lines[i]->sku;
        to->lines[i]->quantity = from->lines[i]->quantity;
        to->lines[i]->refunded = from->lines[i]->refunded;
        to->lines[i]->shipped = from->lines[i]->shipped;
    }
    return to;
}

static Holdfast__Orders *redact_orders(const Holdfast__Orders *from, struct arena *arena)
{
    Holdfast__Orders *to = new_message(arena, &holdfast__orders__descriptor);
    to->filtered = from->filtered;
    to->shelf_filtered = from->shelf_filtered;
    to->n_items = from->n_items;
    to->items = arena_alloc(arena, from->n_items * sizeof(void *));
    for (size_t i = 0; i < from->n_items; i++) {
        to->items[i] = redact_order(from->items[i], arena);
    }
    return to;
}

static Holdfast__Sales *redact_sales(const Holdfast__Sales *from, struct arena *arena)
{
    Holdfast__Sales *to = new_message(arena, &holdfast__sales__descriptor);
    to->n_items = from->n_items;
    to->items = arena_alloc(arena, from->n_items * sizeof(void *));
    for (size_t i = 0; i < from->n_items; i++) {
        to->items[i] = new_message(arena, &holdfast__sale__descriptor);
        to->items[i]->payment_timeout_ms = from->items[i]->payment_timeout_ms;
        to->items[i]->line_payment_timeout_ms = from->items[i]->line_payment_timeout_ms;
        to->items[i]->pending_payment_timeout_ms = from->items[i]->pending_payment_timeout_ms;
    }
    return to;
}

static Holdfast__OrderMoney *redact_money(const Holdfast__OrderMoney *from, struct arena *arena)
{
    Holdfast__OrderMoney *to = new_message(arena, &holdfast__order_money__descriptor);
    to->paid_with = from->paid_with;
    to->n_items = from->n_items;
    to->items = arena_alloc(arena, from->n_items * sizeof(void *));
    for (size_t i = 0; i < from->n_items; i++) {
        to->items[i] = new_message(arena, &holdfast__money__descriptor);
        to->items[i]->is_refund = from->items[i]->is_refund;
        to->items[i]->time_ms = from->items[i]->time_ms;
        to->items[i]->outcome = from->items[i]->outcome;
    }
    return to;
}

/* Whether the action is one of proto/record/audit.h, and thus no command about the shop's data. */
static bool is_about_cluster(const char *action)
{
    for (unsigned note = AUDIT_NOTES; note <= UINT8_MAX; note++) {
        if (strcmp(action, audit_action_name((uint8_t)note)) == 0) {
            return strcmp(action, AUDIT_UNKNOWN) != 0;
        }
    }
    return false;
}

static Holdfast__AuditEntry *redact_audit_entry(const Holdfast__AuditEntry *from,
                                                struct arena *arena)
{
    Holdfast__AuditEntry *to = new_message(arena, &holdfast__audit_entry__descriptor);
    to->id = from->id;
    to->number = from->number;
    to->time_ms = from->time_ms;
    to->action = from->action;
    to->outcome = from->outcome;
    to->credential = from->credential;
    to->person = from->person;
    to->address = from->address;
    to->about = from->about;
    to->order = from->order;
    if (is_about_cluster(from->action)) {
        to->amount = from->amount;
        to->reason = from->reason;
    }
    return to;
}

static Holdfast__AuditLog *redact_audit_log(const Holdfast__AuditLog *from, struct arena *arena)
{
    Holdfast__AuditLog *to = new_message(arena, &holdfast__audit_log__descriptor);
    to->n_items = from->n_items;
    to->items = arena_alloc(arena, from->n_items * sizeof(void *));
    for (size_t i = 0; i < from->n_items; i++) {
        to->items[i] = redact_audit_entry(from->items[i], arena);
    }
    return to;
}

void redact_response(Holdfast__Response *response, struct arena *arena)
{
    if (response->body_case == HOLDFAST__RESPONSE__BODY_ORDERS) {
        response->orders = redact_orders(response->orders, arena);
    } else if (response->body_case == HOLDFAST__RESPONSE__BODY_SALES) {
        response->sales = redact_sales(response->sales, arena);
    } else if (response->body_case == HOLDFAST__RESPONSE__BODY_ORDER_MONEY) {
        response->order_money = redact_money(response->order_money, arena);
    } else if (response->body_case == HOLDFAST__RESPONSE__BODY_AUDIT_LOG) {
        response->audit_log = redact_audit_log(response->audit_log, arena);
    } else {
        *response = *hide_buyers(response, arena);
    }
}
