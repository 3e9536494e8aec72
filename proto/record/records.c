#include "proto/record/records.h"

#include <string.h>

#include "base/check.h"
#include "proto/record/order_fields.h"
#include "proto/record/sale_page.h"
#include "proto/record/views.h"

/* record_field.name takes a number, and a function must be called with the type that it declares. */
#define DEFINE_NAME_OF(type)                                                                       \
    static const char *name_##type(unsigned value)                                                 \
    {                                                                                              \
        return type##_name(value);                                                                 \
    }
DEFINE_NAME_OF(sale_phase)
DEFINE_NAME_OF(allocation)
DEFINE_NAME_OF(granted_by)
DEFINE_NAME_OF(order_status)
DEFINE_NAME_OF(entry_state)
DEFINE_NAME_OF(stock_change_kind)

#define ROWS(name, descriptor, table)                                                              \
    const struct record name = {&(descriptor), table, ARRAY_COUNT(table)}

#define SKU_PART(member)                                                                           \
    RECORD_FIELD(struct sku_part, Holdfast__SkuPart, #member, member, SHOW_PLAIN)
static const struct record_field sku_part[] = {
    {SKU_PART(sku)},
    {SKU_PART(quantity)},
};
ROWS(record_sku_part, holdfast__sku_part__descriptor, sku_part);

static bool has_shelf(const void *message)
{
    return ((const Holdfast__Sku *)message)->stock_version != 0;
}

#define SKU(json, member, how) RECORD_FIELD(struct sku_view, Holdfast__Sku, json, member, how)
static const struct record_field sku[] = {
    {SKU("id", id, SHOW_PLAIN)},
    {SKU("title", title, SHOW_PLAIN)},
    {SKU("version", version, SHOW_PLAIN)},
    {SKU("available", available, SHOW_PLAIN)},
    {SKU("reserved", reserved, SHOW_PLAIN)},
    {SKU("sold", sold, SHOW_PLAIN)},
    {SKU("received", received, SHOW_PLAIN)},
    {SKU("missing", missing, SHOW_PLAIN)},
    {SKU("low_units", low_units, SHOW_FILLED)},
    {SKU("oversell_allowance", oversell_allowance, SHOW_PLAIN)},
    {RECORD_FIELD_LIST(struct sku_view, Holdfast__Sku, "parts", parts.items, parts.count, parts,
                       record_sku_part),
     .how = SHOW_FILLED},
    {SKU("withheld", withheld, SHOW_FILLED)},
    {SKU(NULL, departed, SHOW_PLAIN)},
    {SKU("shipped", shipped, SHOW_PLAIN), .is_known = has_shelf},
    {SKU("on_hand", on_hand, SHOW_PLAIN), .is_known = has_shelf},
    {SKU("stock_version", stock_version, SHOW_PLAIN), .is_known = has_shelf},
    {SKU("moved_at", moved_ms, SHOW_TIME), .is_known = has_shelf},
    {SKU(NULL, has_moved, SHOW_PLAIN)},
    {SKU("floor", floor, SHOW_FILLED)},
    {SKU("to_restock", to_restock, SHOW_FILLED)},
};
ROWS(record_sku, holdfast__sku__descriptor, sku);

/* ---- sales ---- */

#define LINE_HEAD(member, how)                                                                     \
    RECORD_FIELD(struct line_head_view, Holdfast__LineHead, #member, member, how)
static const struct record_field line_head[] = {
    {LINE_HEAD(rank, SHOW_ENTRY)},
    {LINE_HEAD(quantity, SHOW_PLAIN)},
};
static ROWS(record_line_head, holdfast__line_head__descriptor, line_head);

#define OFFER(json, member, how) RECORD_FIELD(struct offer_view, Holdfast__Offer, json, member, how)
static const struct record_field offer[] = {
    {OFFER("sku", sku, SHOW_PLAIN)},
    {OFFER("title", title, SHOW_FILLED)},
    {OFFER("unit_price", unit_price, SHOW_PLAIN)},
    {OFFER("units_per_order_max", units_per_order_max, SHOW_PLAIN)},
    {OFFER("oversell_allowance", oversell_allowance, SHOW_PLAIN)},
    {OFFER("available", available, SHOW_FIGURE)},
    {OFFER("reserved", reserved, SHOW_FIGURE)},
    {OFFER("sold", sold, SHOW_FIGURE)},
    {OFFER("sold_out", sold_out, SHOW_FILLED)},
    {OFFER("has_parts", has_parts, SHOW_FILLED)},
    {RECORD_FIELD_LIST(struct offer_view, Holdfast__Offer, "line_heads", line_heads,
                       line_heads_count, line_heads, record_line_head),
     .how = SHOW_FILLED},
    {OFFER(NULL, missing, SHOW_PLAIN)},
};
ROWS(record_offer, holdfast__offer__descriptor, offer);

#define CLAIM(json, member)                                                                        \
    RECORD_FIELD(struct command_claim, Holdfast__TokenClaim, json, member, SHOW_PLAIN)
static const struct record_field token_claim[] = {
    {CLAIM("name", name)},
    {CLAIM("max_age_ms", max_age_ms)},
};
ROWS(record_token_claim, holdfast__token_claim__descriptor, token_claim);

static const char *late_payment_name(unsigned policy)
{
    return policy == LATE_PAYMENT_REFUND                ? "refund"
           : policy == LATE_PAYMENT_ACCEPT_IF_AVAILABLE ? "accept_if_available"
                                                        : "";
}

#define SALE(json, member, how) RECORD_FIELD(struct sale_view, Holdfast__Sale, json, member, how)
#define SALE_LIST(json, items, count, list, element)                                               \
    RECORD_FIELD_LIST(struct sale_view, Holdfast__Sale, json, items, count, list, element)
#define SALE_LATER(kind, member, ...) {SALE(#member, member, SALE_SHOW_##kind | SHOW_FILLED)},
#define SALE_SHOW_FLAG                SHOW_PLAIN
#define SALE_SHOW_U32                 SHOW_PLAIN
#define SALE_SHOW_U64                 SHOW_PLAIN
#define SALE_SHOW_DURATION            SHOW_PLAIN
#define SALE_SHOW_TIME                SHOW_TIME
static const struct record_field sale[] = {
    {SALE("id", id, SHOW_PLAIN)},
    {SALE("title", title, SHOW_PLAIN)},
    {SALE("version", version, SHOW_PLAIN)},
    {SALE("phase", phase, SHOW_NAME), .name = name_sale_phase},
    {SALE("sold_out", sold_out, SHOW_PLAIN)},
    {SALE("currency", currency, SHOW_CURRENCY)},
    {SALE("rehearsal", rehearsal, SHOW_IF_TRUE)},
    {SALE("eligibility_opens_at", eligibility_opens_ms, SHOW_TIME | SHOW_FILLED)},
    {SALE("eligibility_closes_at", eligibility_closes_ms, SHOW_TIME | SHOW_FILLED)},
    {SALE("opens_at", opens_ms, SHOW_TIME)},
    {SALE("closes_at", closes_ms, SHOW_TIME)},
    {SALE("payment_timeout_ms", payment_timeout_ms, SHOW_PLAIN)},
    {SALE("late_payment", late_payment, SHOW_NAME), .name = late_payment_name},
    {SALE("eligibility_required", eligibility_required, SHOW_PLAIN)},
    {SALE("open_to_all_at", open_to_all_ms, SHOW_TIME | SHOW_FILLED)},
    {SALE("orders_per_user_max", orders_per_user_max, SHOW_PLAIN)},
    {SALE("units_per_user_max", units_per_user_max, SHOW_PLAIN)},
    {SALE("eligibility_limit", eligibility_limit, SHOW_PLAIN)},
    {SALE("eligibility_ratio_permille", eligibility_ratio_permille, SHOW_PLAIN)},
    {SALE("strikes_max", strikes_max, SHOW_PLAIN)},
    {SALE("denial_ms", denial_ms, SHOW_PLAIN)},
    {SALE("allocation", allocation, SHOW_NAME), .name = name_allocation},
    {SALE("line_payment_timeout_ms", line_payment_timeout_ms, SHOW_PLAIN)},
    {SALE("draws_at", draws_ms, SHOW_TIME | SHOW_FILLED)},
    {SALE("draw_source", draw_source, SHOW_FILLED)},
    {SALE_LIST("token_claims", claims.items, claims.count, claims, record_token_claim),
     .how = SHOW_FILLED},
    {SALE("eligibilities_granted", eligibilities_granted, SHOW_FIGURE)},
    {SALE("orders_placed", orders_placed, SHOW_FIGURE)},
    {SALE("orders_paid", orders_paid, SHOW_FIGURE)},
    {SALE("orders_expired", orders_expired, SHOW_FIGURE)},
    {SALE("orders_cancelled", orders_cancelled, SHOW_FIGURE)},
    {SALE("orders_replaced", orders_replaced, SHOW_FIGURE | SHOW_FILLED)},
    {SALE("orders_exchanged", orders_exchanged, SHOW_FIGURE | SHOW_FILLED)},
    {SALE("waiting", waiting, SHOW_FIGURE)},
    {SALE("draft", draft, SHOW_IF_TRUE)},
    {SALE("figures_hidden", figures_hidden, SHOW_IF_TRUE)},
    {SALE("changed_at", changed_ms, SHOW_TIME | SHOW_FILLED | SHOW_INTERNAL)},
    {SALE_LIST("offers", offers, offers_count, offers, record_offer)},
    /* as sale_shown leaves them */
    {SALE("changed_by", changed_by, SHOW_FILLED | SHOW_INTERNAL)},
    {SALE("eligibility_granted_by", granted_by, SHOW_NAME | SHOW_FILLED), .name = name_granted_by},
    SALE_LATER_OPTIONS(SALE_LATER)
    /* derived */
    {SALE("eligibility_exhausted", rights_exhausted, SHOW_FILLED)},
    /* for the gateway alone */
    {SALE(NULL, granted_by_now, SHOW_PLAIN)},
    {SALE(NULL, claims_version, SHOW_PLAIN)},
    {SALE(NULL, draw_stage, SHOW_PLAIN)},
    {SALE(NULL, cannot_reopen, SHOW_PLAIN)},
    {SALE(NULL, draw_entries, SHOW_PLAIN)},
    {SALE(NULL, draw_value, SHOW_PLAIN)},
};
ROWS(record_sale, holdfast__sale__descriptor, sale);

#define PAGE(json, member)                            RECORD_FIELD(struct sale_page, Holdfast__Page, json, member, SHOW_FILLED)
#define PAGE_TEXT(ID, name, syntax, size_max, format) {PAGE(#name, name)},
static const struct record_field page[] = {PAGE_FIELDS(PAGE_TEXT){PAGE(NULL, named)}};
ROWS(record_page, holdfast__page__descriptor, page);

/* ---- orders ---- */

#define ORDER_LINE(member)                                                                         \
    RECORD_FIELD(struct line_view, Holdfast__OrderLine, #member, member, SHOW_PLAIN)
static const struct record_field order_line[] = {
    {ORDER_LINE(sku)},
    {ORDER_LINE(quantity)},
    {ORDER_LINE(unit_price)},
    {ORDER_LINE(refunded)},
    {RECORD_FIELD(struct line_view, Holdfast__OrderLine, "restockable", consumed, SHOW_FILLED)},
    {RECORD_FIELD(struct line_view, Holdfast__OrderLine, "shipped", shipped, SHOW_FILLED)},
};
ROWS(record_order_line, holdfast__order_line__descriptor, order_line);

#define EXTRA(member) RECORD_FIELD(struct extra, Holdfast__Extra, #member, member, SHOW_PLAIN)
static const struct record_field extra[] = {
    {EXTRA(label)},
    {EXTRA(amount)},
};
ROWS(record_extra, holdfast__extra__descriptor, extra);

int64_t record_goods_amount(const Holdfast__Order *o)
{
    uint64_t amount = (uint64_t)o->amount;
    for (size_t i = 0; i < o->n_extras; i++) {
        amount -= (uint64_t)o->extras[i]->amount;
    }
    return (int64_t)amount;
}

/* The node protocol has no such field, so the receiver computes it. */
static int64_t goods_amount(const void *message)
{
    return record_goods_amount(message);
}

#define ORDER(json, member, how) RECORD_FIELD(struct order_view, Holdfast__Order, json, member, how)
#define OPTIONAL(ID, name, kind) {OPTIONAL_##kind(name)},
#define OPTIONAL_FLAG(name)      ORDER(#name, name, SHOW_FILLED)
#define OPTIONAL_BOOLEAN(name)   ORDER(#name, name, SHOW_FILLED)
#define OPTIONAL_TEXT(name)      ORDER(#name, name, SHOW_FILLED)
#define OPTIONAL_NUMBER(name)    ORDER(#name, name, SHOW_FILLED)
#define OPTIONAL_ORDER(name)     ORDER(#name, name, SHOW_ORDER | SHOW_FILLED)
#define OPTIONAL_EXTRAS(name)                                                                      \
    RECORD_FIELD_LIST(struct order_view, Holdfast__Order, #name, name.items, name.count, name,     \
                      record_extra),                                                               \
        .how = SHOW_FILLED
static const struct record_field order[] = {
    {ORDER("order_id", id, SHOW_ORDER)},
    {ORDER("version", version, SHOW_PLAIN)},
    {ORDER("sale_id", sale, SHOW_PLAIN)},
    {ORDER("user_id", user, SHOW_PLAIN)},
    {ORDER("status", status, SHOW_NAME), .name = name_order_status},
    {RECORD_FIELD_LIST(struct order_view, Holdfast__Order, "lines", lines, lines_count, lines,
                       record_order_line)},
    {ORDER("amount", amount, SHOW_PLAIN)},
    {ORDER("refunded_amount", refunded_amount, SHOW_PLAIN)},
    {ORDER("currency", currency, SHOW_PLAIN)},
    {ORDER("created_at", created_ms, SHOW_TIME)},
    {ORDER("pay_by", pay_by_ms, SHOW_TIME)},
    {ORDER("changed_at", changed_ms, SHOW_TIME)},
    {ORDER("created_index", created_index, SHOW_PLAIN)},
    {ORDER("changed_index", changed_index, SHOW_PLAIN)},
    {RECORD_NAME("goods_amount"), .message_type = RECORD_I64, .derive = goods_amount},
    ORDER_FIELDS(OPTIONAL)};
ROWS(record_order, holdfast__order__descriptor, order);

struct sale_purchases record_sale_purchases(const Holdfast__Sale *s)
{
    return (struct sale_purchases){.placed =
                                       s->orders_placed - s->orders_replaced - s->orders_exchanged,
                                   .paid = s->orders_paid - s->orders_exchanged,
                                   .cancelled = s->orders_cancelled - s->orders_replaced};
}

/* ---- people ---- */

#define ELIGIBILITY(json, member, how)                                                             \
    RECORD_FIELD(struct eligibility_view, Holdfast__Eligibility, json, member, how)
static const struct record_field eligibility[] = {
    {ELIGIBILITY("sale_id", sale, SHOW_PLAIN)},
    {ELIGIBILITY("user_id", user, SHOW_PLAIN)},
    {ELIGIBILITY("granted", granted, SHOW_PLAIN)},
    {ELIGIBILITY("granted_at", granted_ms, SHOW_TIME | SHOW_FILLED)},
    {ELIGIBILITY("use_by", use_by_ms, SHOW_TIME | SHOW_FILLED)},
    {ELIGIBILITY("orders", orders, SHOW_PLAIN)},
    {ELIGIBILITY("units", units, SHOW_PLAIN)},
};
ROWS(record_eligibility, holdfast__eligibility__descriptor, eligibility);

#define ENTRY(json, member, how) RECORD_FIELD(struct entry_view, Holdfast__Entry, json, member, how)
static const struct record_field entry[] = {
    {ENTRY("entry_id", id, SHOW_ENTRY)},
    {ENTRY("sale_id", sale, SHOW_PLAIN)},
    {ENTRY("user_id", user, SHOW_PLAIN)},
    {ENTRY("state", state, SHOW_NAME), .name = name_entry_state},
    {ENTRY("sku", sku, SHOW_PLAIN)},
    {ENTRY("quantity", quantity, SHOW_PLAIN)},
    {ENTRY("entered_at", entered_ms, SHOW_TIME)},
    {ENTRY("order_id", order, SHOW_ORDER | SHOW_FILLED)},
    {ENTRY("rank", rank, SHOW_ENTRY | SHOW_FILLED)},
    /* these two are known if it is ranked */
    {ENTRY(NULL, ranked, SHOW_PLAIN)},
    {ENTRY(NULL, ahead_people, SHOW_PLAIN)},
    {ENTRY(NULL, ahead_units, SHOW_PLAIN)},
    {ENTRY(NULL, smaller_units, SHOW_PLAIN)},
    {ENTRY(NULL, lacking_units, SHOW_PLAIN)},
    {ENTRY(NULL, unfillable_units, SHOW_PLAIN)},
};
ROWS(record_entry, holdfast__entry__descriptor, entry);

#define LEASE(json, member, how) RECORD_FIELD(struct lease_view, Holdfast__Lease, json, member, how)
static const struct record_field lease[] = {
    {LEASE("name", name, SHOW_PLAIN)},
    {LEASE("owner", owner, SHOW_PLAIN)},
    {LEASE("fencing_token", token, SHOW_PLAIN)},
    {LEASE("expires_at", expires_ms, SHOW_TIME)},
};
ROWS(record_lease, holdfast__lease__descriptor, lease);

#define DENIAL(json, member, how)                                                                  \
    RECORD_FIELD(struct denial_view, Holdfast__Denial, json, member, how)
static const struct record_field denial[] = {
    {DENIAL("user_id", user, SHOW_PLAIN)},
    {DENIAL("denied", denied, SHOW_PLAIN)},
    {DENIAL("reason", reason, SHOW_PLAIN)},
    {DENIAL("strikes", strikes, SHOW_PLAIN)},
    {DENIAL("until", until_ms, SHOW_TIME | SHOW_FILLED)},
};
ROWS(record_denial, holdfast__denial__descriptor, denial);

/* ---- money to return ---- */

#define PAYMENT(json, member, how)                                                                 \
    RECORD_FIELD(struct return_view, Holdfast__Payment, json, member, how)
static const struct record_field payment[] = {
    {RECORD_FIELD_AS(struct return_view, Holdfast__Payment, "payment_id", payment, id, SHOW_PLAIN)},
    {PAYMENT("reason", reason, SHOW_PLAIN)},
    {PAYMENT("refunded_amount", refunded_amount, SHOW_FILLED)},
    {PAYMENT("unreadable", unreadable, SHOW_FILLED)},
    {PAYMENT("order_id", order, SHOW_ORDER | SHOW_FILLED)},
    {PAYMENT("received_at", received_ms, SHOW_TIME)},
    {PAYMENT("paid_at", paid_ms, SHOW_TIME | SHOW_FILLED)},
    {PAYMENT("review_reason", review, SHOW_FILLED)},
    /* what nobody can read has none of them */
    {PAYMENT(NULL, amount, SHOW_PLAIN)},
    {PAYMENT(NULL, currency, SHOW_PLAIN)},
    {PAYMENT(NULL, reported, SHOW_PLAIN)},
    {PAYMENT(NULL, shard, SHOW_PLAIN)},
};
ROWS(record_payment, holdfast__payment__descriptor, payment);

/* ---- histories ---- */

static bool is_shipment(const void *message)
{
    return ((const Holdfast__StockChange *)message)->kind == STOCK_SHIPMENT;
}

static bool has_figures(const void *message)
{
    return !is_shipment(message);
}

#define STOCK_CHANGE(json, member, how)                                                            \
    RECORD_FIELD(Holdfast__StockChange, Holdfast__StockChange, json, member, how)
static const struct record_field stock_change[] = {
    {STOCK_CHANGE("sequence", sequence, SHOW_PLAIN)},
    {STOCK_CHANGE("kind", kind, SHOW_NAME), .name = name_stock_change_kind},
    {STOCK_CHANGE("change", change, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("received", received, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("available", available, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("reserved", reserved, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("sold", sold, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("missing", missing, SHOW_PLAIN), .is_known = has_figures},
    {STOCK_CHANGE("order", order, SHOW_ORDER | SHOW_FILLED)},
    {STOCK_CHANGE("changed_at", time_ms, SHOW_TIME)},
    {STOCK_CHANGE("by", by, SHOW_PLAIN)},
    {STOCK_CHANGE("reason", reason, SHOW_PLAIN)},
    {STOCK_CHANGE("log_index", log_index, SHOW_PLAIN)},
    {STOCK_CHANGE("shipped_change", shipped_change, SHOW_FILLED), .is_known = is_shipment},
};
ROWS(record_stock_change, holdfast__stock_change__descriptor, stock_change);

#define SALE_CHANGE(json, member, how)                                                             \
    RECORD_FIELD(Holdfast__SaleChange, Holdfast__SaleChange, json, member, how)
static const struct record_field sale_change[] = {
    {SALE_CHANGE("sequence", sequence, SHOW_PLAIN)},
    {SALE_CHANGE("version", version, SHOW_PLAIN)},
    {SALE_CHANGE("changed_at", time_ms, SHOW_TIME)},
    {SALE_CHANGE("by", by, SHOW_PLAIN)},
    {SALE_CHANGE("sku", sku, SHOW_FILLED)},
    {SALE_CHANGE("fields", fields, SHOW_JSON)},
    {SALE_CHANGE("log_index", log_index, SHOW_PLAIN)},
};
ROWS(record_sale_change, holdfast__sale_change__descriptor, sale_change);

#define MISSING(json, member, how)                                                                 \
    RECORD_FIELD(Holdfast__MissingOrder, Holdfast__MissingOrder, json, member, how)
static const struct record_field missing_order[] = {
    {MISSING("id", order, SHOW_ORDER)},
    {MISSING("order_id", order, SHOW_ORDER)},
    {MISSING("reference", reference, SHOW_FILLED)},
    {MISSING("sale_id", sale, SHOW_PLAIN)},
    {MISSING("user_id", user, SHOW_FILLED)},
    {MISSING("status", status, SHOW_NAME), .name = name_order_status},
    {MISSING("created_at", created_ms, SHOW_TIME)},
    {MISSING("units", units, SHOW_PLAIN)},
    {MISSING("missing", missing, SHOW_PLAIN)},
};
ROWS(record_missing_order, holdfast__missing_order__descriptor, missing_order);

/* ---- who did what, and who may no longer ---- */

#define AUDIT(json, member, how)                                                                   \
    RECORD_FIELD(Holdfast__AuditEntry, Holdfast__AuditEntry, json, member, how)
static const struct record_field audit_entry[] = {
    {AUDIT("id", id, SHOW_PLAIN)},
    {AUDIT("number", number, SHOW_PLAIN)},
    {AUDIT("happened_at", time_ms, SHOW_TIME)},
    {AUDIT("person", person, SHOW_FILLED)},
    {AUDIT("credential", credential, SHOW_FILLED)},
    {AUDIT("address", address, SHOW_PLAIN)},
    {AUDIT("action", action, SHOW_PLAIN)},
    {AUDIT("about", about, SHOW_FILLED)},
    {AUDIT("order_id", order, SHOW_ORDER | SHOW_FILLED)},
    {AUDIT("user_id", user, SHOW_FILLED)},
    {AUDIT("amount", amount, SHOW_FILLED)},
    {AUDIT("currency", currency, SHOW_FILLED)},
    {AUDIT("outcome", outcome, SHOW_PLAIN)},
    {AUDIT("reason", reason, SHOW_FILLED)},
};
ROWS(record_audit_entry, holdfast__audit_entry__descriptor, audit_entry);

#define REVOKED(json, member, how)                                                                 \
    RECORD_FIELD(struct revoked_view, Holdfast__RevokedCredential, json, member, how)
static const struct record_field revoked[] = {
    {REVOKED("name", name, SHOW_PLAIN)},
    {REVOKED("revoked_at", time_ms, SHOW_TIME)},
};
ROWS(record_revoked, holdfast__revoked_credential__descriptor, revoked);

/* ---- answers ---- */

static const struct record *const records[] = {
    &record_sku,          &record_sale,        &record_order,         &record_eligibility,
    &record_entry,        &record_lease,       &record_denial,        &record_payment,
    &record_stock_change, &record_sale_change, &record_missing_order, &record_audit_entry,
    &record_revoked,      &record_page,
};

const struct record *records_in(const Holdfast__Response *r, void *const **items, size_t *count)
{
    const ProtobufCFieldDescriptor *body =
        protobuf_c_message_descriptor_get_field(&holdfast__response__descriptor, r->body_case);
    const ProtobufCMessage *list;
    *count = 0;
    if (body == NULL || body->type != PROTOBUF_C_TYPE_MESSAGE) {
        return NULL;
    }
    memcpy(&list, (const char *)r + body->offset, sizeof list);
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(list->descriptor, "items");
    for (size_t i = 0; i < ARRAY_COUNT(records); i++) {
        if (f != NULL && f->descriptor == records[i]->message) {
            memcpy(count, (const char *)list + f->quantifier_offset, sizeof *count);
            memcpy(items, (const char *)list + f->offset, sizeof *items);
            return records[i];
        }
    }
    return NULL;
}
