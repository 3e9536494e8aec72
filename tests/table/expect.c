/* Owns: the names that a table has for what can be seen of the state, and the comparison. */
#include "engine/engine.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/table/scenario.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"

/* Values as the table writes them. */
#define VALUE_SIZE 64

struct field {
    const char *name;
    int64_t value;
};

/* Writes the value of the field of this name; false: there is none. */
static bool pick(const struct field *fields, size_t count, const char *name,
                 char out[static VALUE_SIZE])
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(fields[i].name, name) == 0) {
            snprintf(out, VALUE_SIZE, "%" PRId64, fields[i].value);
            return true;
        }
    }
    return false;
}

/* Writes the value of the field `name` of what the words `of` name; false: it has no such field. */
typedef bool (*field_reader)(const struct scenario *s, char *const *of, const char *name,
                             char out[static VALUE_SIZE]);

/* Each word is name=value, and so it must be. */
static void compare(const struct scenario *s, char **words, int count, field_reader read,
                    char *const *of)
{
    for (int i = 0; i < count; i++) {
        char *equals = strchr(words[i], '=');
        char is[VALUE_SIZE] = "", wanted[VALUE_SIZE], message[256];
        if (equals == NULL) {
            scenario_fail(s, "not name=value", words[i]);
        }
        *equals = '\0';
        if (!read(s, of, words[i], is)) {
            scenario_fail(s, "no such field", words[i]);
        }
        str_copy(wanted, sizeof wanted, str_from(equals + 1));
        if (wanted[0] == '$') {
            snprintf(wanted, sizeof wanted, "%" PRId64, word_number(s, equals + 1));
        }
        if (strcmp(is, wanted) != 0) {
            snprintf(message, sizeof message, "%s is %s, not %s", words[i], is, wanted);
            scenario_fail(s, "wrong", message);
        }
    }
}

/* ---- replies ---- */

/* What was not found, or is at its limit, by name; a number for everything else. */
static bool reply_detail(const struct reply *r, char out[static VALUE_SIZE])
{
    static const char *const subjects[] = {
        "none",      "sku",     "sale",      "order",  "lease", "user", "eligibility",
        "forgotten", "payment", "order_sku", "pruned", "entry", "draw", "lost"};
    switch (r->result) {
    case RESULT_NOT_FOUND:
        return str_copy(out, VALUE_SIZE, str_from(subjects[r->detail]));
    case RESULT_CAPACITY:
        return str_copy(out, VALUE_SIZE, str_from(engine_limit_name((enum engine_limit)r->detail)));
    default:
        snprintf(out, VALUE_SIZE, "%u", r->detail);
        return true;
    }
}

static bool reply_field(const struct scenario *s, char *const *of, const char *name,
                        char out[static VALUE_SIZE])
{
    (void)of;
    const struct reply *r = &s->reply;
    const struct field fields[] = {
        {"line", r->line},
        {"amount", r->amount},
        {"created", r->created_ms},
        {"pay_by", r->pay_by_ms},
        {"version", (int64_t)r->version},
        {"token", (int64_t)r->token},
        {"expires", r->expires_ms},
        {"opens", r->opens_ms},
        {"available", r->available},
        {"reserved", r->reserved},
        {"sold", r->sold},
        {"order", (int64_t)r->order},
        {"refunded", r->refunded_amount},
        {"deducted", r->deducted_amount},
        {"moved", r->moved_units},
        {"unshipped", r->unshipped_units},
        {"missing", r->missing_units},
        {"replayed", (r->flags & REPLY_REPLAYED) != 0},
        {"existed", (r->flags & REPLY_EXISTED) != 0},
        {"entered", (r->flags & REPLY_ENTERED) != 0},
        {"returned", (r->flags & REPLY_RETURNED) != 0},
        {"stock_hidden", (r->flags & REPLY_STOCK_HIDDEN) != 0},
        {"available_hidden", (r->flags & REPLY_AVAILABLE_HIDDEN) != 0},
        {"listed", r->result != RESULT_NOT_FOUND && r->detail == SUBJECT_PAYMENT},
        {"fresh", r->origin_index == r->index},
    };
    if (strcmp(name, "status") == 0) {
        return str_copy(out, VALUE_SIZE,
                        str_from(order_status_name((enum order_status)r->order_status)));
    }
    if (strcmp(name, "review") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(payment_review_code(reply_review(r))));
    }
    if (strcmp(name, "phase") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(sale_phase_name((enum sale_phase)r->sale_phase)));
    }
    if (strcmp(name, "currency") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(r->currency));
    }
    if (strcmp(name, "detail") == 0) {
        return reply_detail(r, out);
    }
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

void scenario_expect_reply(struct scenario *s, char **words, int count)
{
    compare(s, words, count, reply_field, NULL);
}

/* ---- views ---- */

static bool sku_field(const struct scenario *s, char *const *of, const char *name,
                      char out[static VALUE_SIZE])
{
    struct sku_view v;
    if (!engine_get_sku(s->engine, str_from(of[0]), &v)) {
        scenario_fail(s, "no such SKU", of[0]);
    }
    const struct field fields[] = {
        {"available", v.available},
        {"reserved", v.reserved},
        {"sold", v.sold},
        {"received", v.received},
        {"missing", v.missing},
        {"withheld", v.withheld},
        {"to_restock", v.to_restock},
        {"shipped", v.shipped},
        {"on_hand", v.on_hand},
        {"stock_version", (int64_t)v.stock_version},
        {"moved", v.moved_ms},
        {"floor", v.floor},
        {"low", v.low_units},
        {"version", (int64_t)v.version},
        {"allowance", v.oversell_allowance},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool cluster_field(const struct scenario *s, char *const *of, const char *name,
                          char out[static VALUE_SIZE])
{
    static const char *const holds[] = {[HOLD_REASON_NONE] = "none",
                                        [HOLD_REASON_RESTORE] = "restore",
                                        [HOLD_REASON_ROLLBACK] = "rollback"};
    (void)of;
    if (strcmp(name, "hold") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(holds[engine_hold(s->engine)]));
    }
    const struct field fields[] = {
        {"time", engine_time_ms(s->engine)},
        {"knows_withheld", engine_knows_withheld(s->engine)},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool sale_field(const struct scenario *s, char *const *of, const char *name,
                       char out[static VALUE_SIZE])
{
    static struct sale_view v;
    if (!engine_get_sale(s->engine, str_from(of[0]), &v)) {
        scenario_fail(s, "no such sale", of[0]);
    }
    if (strcmp(name, "phase") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(sale_phase_name(v.phase)));
    }
    if (strcmp(name, "by") == 0) {
        return str_copy(out, VALUE_SIZE, v.changed_by);
    }
    if (strcmp(name, "grants") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(granted_by_name(v.granted_by)));
    }
#define FIELD(kind, member, flag, ...) {flag, (int64_t)v.member},
    const struct field later[] = {SALE_LATER_OPTIONS(FIELD)};
#undef FIELD
    if (pick(later, ARRAY_COUNT(later), name, out)) {
        return true;
    }
    const struct field fields[] = {
        {"version", (int64_t)v.version},
        {"draft", v.draft},
        {"hidden", v.figures_hidden},
        {"rehearsal", v.rehearsal},
        {"all", v.open_to_all_ms},
        {"changed", v.changed_ms},
        {"sold_out", v.sold_out},
        {"granted", (int64_t)v.eligibilities_granted},
        {"placed", (int64_t)v.orders_placed},
        {"paid", (int64_t)v.orders_paid},
        {"expired", (int64_t)v.orders_expired},
        {"cancelled", (int64_t)v.orders_cancelled},
        {"replaced", (int64_t)v.orders_replaced},
        {"exchanged", (int64_t)v.orders_exchanged},
        {"offers", v.offers_count},
        {"closes", v.closes_ms},
        {"claims", v.claims.count},
        {"asks", v.claims_version},
        {"waiting", (int64_t)v.waiting},
        {"missing", v.offers[0].missing}, /* of the first offer */
        {"available", v.offers[0].available},
        {"reserved", v.offers[0].reserved},
        {"draws", v.draws_ms},
        {"entries", (int64_t)v.draw_entries},
        {"sealed", v.draw_seal != NULL},
        {"complete", engine_has_all_orders(s->engine, str_from(of[0]))},
    };
    if (strcmp(name, "stage") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(draw_stage_name(v.draw_stage)));
    }
    if (strcmp(name, "value") == 0) {
        return str_copy(out, VALUE_SIZE, v.draw_value);
    }
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool order_field(const struct scenario *s, char *const *of, const char *name,
                        char out[static VALUE_SIZE])
{
    static struct order_view v;
    if (!engine_get_order(s->engine, (uint64_t)word_number(s, of[0]), &v)) {
        scenario_fail(s, "no such order", of[0]);
    }
    if (strcmp(name, "status") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(order_status_name(v.status)));
    }
    if (strcmp(name, "user") == 0) {
        return str_copy(out, VALUE_SIZE, v.user);
    }
    if (strcmp(name, "sale") == 0) {
        return str_copy(out, VALUE_SIZE, v.sale);
    }
    if (strcmp(name, "ref") == 0) {
        return str_copy(out, VALUE_SIZE, v.reference);
    }
    if (strcmp(name, "extras") == 0) { /* 490,-150 */
        int at = 0;
        for (uint32_t i = 0; i < v.extras.count; i++) {
            at += snprintf(out + at, VALUE_SIZE - (size_t)at, "%s%" PRId64, i > 0 ? "," : "",
                           v.extras.items[i].amount);
            CHECK(at < VALUE_SIZE);
        }
        return true;
    }
    if (strcmp(name, "units") == 0) { /* A:1/2,B:0/1: refunded of ordered */
        int at = 0;
        for (uint32_t i = 0; i < v.lines_count; i++) {
            at += snprintf(out + at, VALUE_SIZE - (size_t)at, "%s%.*s:%u/%u", i > 0 ? "," : "",
                           (int)v.lines[i].sku.len, v.lines[i].sku.ptr, v.lines[i].refunded,
                           v.lines[i].quantity);
            CHECK(at < VALUE_SIZE);
        }
        return true;
    }
    if (strcmp(name, "shipped") == 0) { /* 2,0 */
        int at = 0;
        for (uint32_t i = 0; i < v.lines_count; i++) {
            at += snprintf(out + at, VALUE_SIZE - (size_t)at, "%s%u", i > 0 ? "," : "",
                           v.lines[i].shipped);
            CHECK(at < VALUE_SIZE);
        }
        return true;
    }
    if (strcmp(name, "lines") == 0) { /* A:2:100,B:1:50 */
        int at = 0;
        for (uint32_t i = 0; i < v.lines_count; i++) {
            at += snprintf(out + at, VALUE_SIZE - (size_t)at, "%s%.*s:%u:%" PRId64,
                           i > 0 ? "," : "", (int)v.lines[i].sku.len, v.lines[i].sku.ptr,
                           v.lines[i].quantity, v.lines[i].unit_price);
            CHECK(at < VALUE_SIZE);
        }
        return true;
    }
    const struct field fields[] = {
        {"amount", v.amount},
        {"version", (int64_t)v.version},
        {"pay_by", v.pay_by_ms},
        {"rehearsal", v.rehearsal},
        {"from_line", v.from_line},
        {"replaces", (int64_t)v.replaces},
        {"replaced_by", (int64_t)v.replaced_by},
        {"paid_with", (int64_t)v.paid_with},
        {"extras_version", (int64_t)v.extras_version},
        {"under_way", v.payment_pending},
        {"exchanges_closed", v.exchanges_closed},
        {"goodwill", (int64_t)v.goodwill_amount},
        {"strike_id", (int64_t)v.strike_id},
        {"created", v.created_ms},
        {"changed", v.changed_ms},
        {"refunded", v.refunded_amount},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool eligibility_field(const struct scenario *s, char *const *of, const char *name,
                              char out[static VALUE_SIZE])
{
    struct eligibility_view v;
    if (!engine_get_eligibility(s->engine, str_from(of[0]), str_from(of[1]), &v)) {
        scenario_fail(s, "nothing known of this user in the sale", of[1]);
    }
    const struct field fields[] = {
        {"granted", v.granted},  {"orders", v.orders},    {"units", v.units},
        {"since", v.granted_ms}, {"use_by", v.use_by_ms},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool entry_field(const struct scenario *s, char *const *of, const char *name,
                        char out[static VALUE_SIZE])
{
    struct entry_view v;
    if (!engine_get_entry(s->engine, str_from(of[0]), str_from(of[1]), &v)) {
        scenario_fail(s, "the user never entered the line", of[1]);
    }
    if (strcmp(name, "state") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(entry_state_name(v.state)));
    }
    if (strcmp(name, "sku") == 0) {
        return str_copy(out, VALUE_SIZE, v.sku);
    }
    const struct field fields[] = {
        {"quantity", v.quantity},
        {"entered", v.entered_ms},
        {"ranked", v.ranked},
        {"people", (int64_t)v.ahead_people},
        {"units", (int64_t)v.ahead_units},
        {"order", (int64_t)v.order},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool denial_field(const struct scenario *s, char *const *of, const char *name,
                         char out[static VALUE_SIZE])
{
    struct denial_view v;
    if (!engine_get_denial(s->engine, str_from(of[0]), &v)) {
        scenario_fail(s, "nothing held against this user", of[0]);
    }
    if (strcmp(name, "reason") == 0) {
        return str_copy(out, VALUE_SIZE, v.reason);
    }
    const struct field fields[] = {
        {"strikes", v.strikes},
        {"denied", v.denied},
        {"until", v.until_ms},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool lease_field(const struct scenario *s, char *const *of, const char *name,
                        char out[static VALUE_SIZE])
{
    struct lease_view v;
    if (!engine_get_lease(s->engine, str_from(of[0]), &v)) {
        scenario_fail(s, "no such lease", of[0]);
    }
    if (strcmp(name, "owner") == 0) {
        return str_copy(out, VALUE_SIZE, v.owner);
    }
    const struct field fields[] = {{"token", (int64_t)v.token}, {"expires", v.expires_ms}};
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

/* A payment that is to be returned. */
static bool find_return(const struct scenario *s, const char *id, struct return_view *v)
{
    uint64_t cursor = 0;
    do {
        if (engine_list_returns(s->engine, &cursor, v, 1) == 1 &&
            str_equal(v->payment, str_from(id))) {
            return true;
        }
    } while (cursor != 0);
    return false;
}

static bool return_field(const struct scenario *s, char *const *of, const char *name,
                         char out[static VALUE_SIZE])
{
    struct return_view v;
    if (!find_return(s, of[0], &v)) {
        scenario_fail(s, "no such payment to return", of[0]);
    }
    if (strcmp(name, "reason") == 0) {
        return str_copy(out, VALUE_SIZE, v.reason);
    }
    if (strcmp(name, "currency") == 0) {
        return str_copy(out, VALUE_SIZE, str_from(v.currency));
    }
    if (strcmp(name, "review") == 0) {
        return str_copy(out, VALUE_SIZE, v.review);
    }
    if (strcmp(name, "unreadable") == 0) {
        return str_copy(out, VALUE_SIZE, v.unreadable);
    }
    const struct field fields[] = {
        {"order", (int64_t)v.order}, {"amount", v.amount}, {"refunded", v.refunded_amount},
        {"received", v.received_ms}, {"sent", v.paid_ms},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

static bool stats_field(const struct scenario *s, char *const *of, const char *name,
                        char out[static VALUE_SIZE])
{
    (void)of;
    struct engine_stats v;
    engine_get_stats(s->engine, &v);
    const struct field fields[] = {
        {"orders", (int64_t)v.orders},
        {"pending", (int64_t)v.orders_pending},
        {"users", (int64_t)v.users},
        {"eligibilities", (int64_t)v.eligibilities},
        {"keys", (int64_t)v.idempotency_keys},
        {"leases", (int64_t)v.leases},
        {"denials", (int64_t)v.denials},
        {"events", (int64_t)v.events},
        {"first", (int64_t)engine_events_first(s->engine)},
    };
    return pick(fields, ARRAY_COUNT(fields), name, out);
}

/* ---- what is not fields ---- */

/* Changes of sales since they were last expected: "sale:version:by:sku:before:after", the last two the price of an
 * offer, or without a SKU the end of the sale; "-" where there was, or is, nothing. */
static void expect_changes(struct scenario *s)
{
    int at = 2;
    uint64_t sequence = s->changes_seen + 1, first = engine_events_first(s->engine);
    for (sequence = sequence > first ? sequence : first; sequence < engine_events_next(s->engine);
         sequence++) {
        static struct event_view v;
        CHECK(engine_read_events(s->engine, sequence, &v, 1) == 1);
        if (v.kind != EVENT_SALE_CHANGED) {
            continue;
        }
        const struct sale_change_view *c = &v.sale_change;
        int term = c->sku.len > 0 ? TERM_UNIT_PRICE : TERM_CLOSES;
        char is[256], before[24] = "-", after[24] = "-";
        if (c->existed) {
            snprintf(before, sizeof before, "%" PRId64, c->before[term]);
        }
        if (c->exists) {
            snprintf(after, sizeof after, "%" PRId64, c->after[term]);
        }
        snprintf(is, sizeof is, "%.*s:%" PRIu64 ":%.*s:%.*s:%s:%s", (int)v.sale.len, v.sale.ptr,
                 v.version, (int)v.by.len, v.by.ptr, (int)c->sku.len, c->sku.ptr, before, after);
        if (at >= s->words_count || strcmp(s->words[at], is) != 0) {
            scenario_fail(s, "another change", is);
        }
        at++;
    }
    if (at < s->words_count) {
        scenario_fail(s, "a change is missing", s->words[at]);
    }
    s->changes_seen = sequence - 1;
}

/* Events since they were last expected, without the changes of sales: "kind:user" words, "kind:user:payment:reason:restocked"; of
 * stock "kind:sku:change" or "kind:sku:change:by:reason:received", "stock.low:sku" or "stock.low:sku:available". */
static void expect_events(struct scenario *s)
{
    int at = 2;
    uint64_t sequence = s->events_seen + 1;
    for (; sequence < engine_events_next(s->engine); sequence++) {
        static struct event_view v;
        char full[256], brief[128];
        if (engine_read_events(s->engine, sequence, &v, 1) != 1 || v.sequence != sequence) {
            scenario_fail(s, "an event was trimmed before it was expected", "");
        }
        if (v.kind == EVENT_SALE_CHANGED) {
            continue;
        }
        if (event_is_about_stock(v.kind) && v.kind != EVENT_STOCK_CHANGED) {
            snprintf(brief, sizeof brief, "%s:%.*s", event_kind_name(v.kind), (int)v.stock.sku.len,
                     v.stock.sku.ptr);
            snprintf(full, sizeof full, "%s:%" PRId64, brief, v.stock.available);
        } else if (v.kind == EVENT_STOCK_CHANGED) {
            const struct stock_change_view *k = &v.stock;
            snprintf(brief, sizeof brief, "%s:%.*s:%+d", stock_change_kind_name(k->kind),
                     (int)k->sku.len, k->sku.ptr, (int)k->change);
            snprintf(full, sizeof full, "%s:%.*s:%.*s:%d", brief, (int)k->by.len, k->by.ptr,
                     (int)k->reason.len, k->reason.ptr, (int)k->received);
        } else {
            snprintf(brief, sizeof brief, "%s%s:%.*s", v.rehearsal ? "rehearsal." : "",
                     v.lapsed ? "eligibility.lapsed" : event_kind_name(v.kind), (int)v.user.len,
                     v.user.ptr);
            snprintf(full, sizeof full, "%s:%.*s:%.*s:%d", brief, (int)v.payment.len, v.payment.ptr,
                     (int)v.reason.len, v.reason.ptr, v.restocked);
        }
        if (v.shipment != SHIPMENT_NONE) {
            snprintf(full, sizeof full, "%s~%d/%u", brief, v.refund.quantity[0],
                     v.refund.total_quantity[0]);
        }
        if (v.refund.amount != 0 && strchr(at < s->words_count ? s->words[at] : "", '/')) {
            size_t len = strlen(brief);
            snprintf(brief + len, sizeof brief - len, ":%" PRId64 "/%" PRId64, v.refund.amount,
                     v.refund.total_amount);
        }
        if (strchr(at < s->words_count ? s->words[at] : "", '@')) {
            size_t len = strlen(brief);
            snprintf(brief + len, sizeof brief - len, "@%" PRId64 ":%.*s", v.order.pay_by_ms,
                     (int)v.order.reference.len, v.order.reference.ptr);
        }
        if (strchr(at < s->words_count ? s->words[at] : "", '=')) {
            size_t len = strlen(brief);
            snprintf(brief + len, sizeof brief - len, "=%" PRId64, v.order.amount);
        }
        if (at >= s->words_count) {
            scenario_fail(s, "an event too many", full);
        }
        if (strcmp(s->words[at], brief) != 0 && strcmp(s->words[at], full) != 0) {
            scenario_fail(s, s->words[at], full);
        }
        at++;
    }
    if (at < s->words_count) {
        scenario_fail(s, "an event is missing", s->words[at]);
    }
    s->events_seen = sequence - 1;
}

static void expect_absent(struct scenario *s)
{
    const char *what = word_at(s, 2), *name = word_at(s, 3);
    static struct order_view order;
    struct lease_view lease;
    struct denial_view denial;
    struct eligibility_view eligibility;
    struct return_view payment;
    bool there;
    if (strcmp(what, "order") == 0) {
        there = engine_get_order(s->engine, (uint64_t)word_number(s, name), &order);
    } else if (strcmp(what, "lease") == 0) {
        there = engine_get_lease(s->engine, str_from(name), &lease);
    } else if (strcmp(what, "return") == 0) {
        there = find_return(s, name, &payment);
    } else if (strcmp(what, "denial") == 0) {
        there = engine_get_denial(s->engine, str_from(name), &denial);
    } else if (strcmp(what, "entry") == 0) {
        struct entry_view entry;
        there = engine_get_entry(s->engine, str_from(name), str_from(word_at(s, 4)), &entry);
    } else if (strcmp(what, "eligibility") == 0) {
        there = engine_get_eligibility(s->engine, str_from(name), str_from(word_at(s, 4)),
                                       &eligibility);
    } else {
        scenario_fail(s, "expect no what", what);
    }
    if (there) {
        scenario_fail(s, "it is there", name);
    }
}

/* Users in the order of their turns. */
static void expect_line(struct scenario *s)
{
    static struct entry_view page[3]; /* smaller than most lines */
    uint64_t cursor = 0;
    int at = 3;
    do {
        size_t count = engine_list_entries(s->engine, str_from(word_at(s, 2)), &cursor, page, 3);
        for (size_t i = 0; i < count; i++, at++) {
            char user[ID_SIZE_MAX + 1];
            str_copy(user, sizeof user, page[i].user);
            if (at >= s->words_count || strcmp(s->words[at], user) != 0) {
                scenario_fail(s, "somebody else waits there", user);
            }
        }
    } while (cursor != 0);
    if (at < s->words_count) {
        scenario_fail(s, "somebody does not wait", s->words[at]);
    }
}

static void expect_due(struct scenario *s)
{
    const char *text = word_at(s, 2);
    int64_t wanted = strcmp(text, "never") == 0 ? INT64_MAX : word_number(s, text);
    int64_t is = engine_next_due_ms(s->engine);
    if (is != wanted) {
        char due[32];
        snprintf(due, sizeof due, "%" PRId64, is);
        scenario_fail(s, "due at another time", due);
    }
}

void scenario_expect(struct scenario *s)
{
    static const struct {
        const char *what;
        int subjects; /* words that name it */
        field_reader read;
    } readers[] = {
        {"sku", 1, sku_field},       {"sale", 1, sale_field},
        {"order", 1, order_field},   {"eligibility", 2, eligibility_field},
        {"denial", 1, denial_field}, {"lease", 1, lease_field},
        {"stats", 0, stats_field},   {"return", 1, return_field},
        {"entry", 2, entry_field},   {"cluster", 0, cluster_field},
    };
    const char *what = word_at(s, 1);
    if (strcmp(what, "events") == 0) {
        expect_events(s);
        return;
    }
    if (strcmp(what, "changes") == 0) {
        expect_changes(s);
        return;
    }
    if (strcmp(what, "no") == 0) {
        expect_absent(s);
        return;
    }
    if (strcmp(what, "line") == 0) {
        expect_line(s);
        return;
    }
    if (strcmp(what, "due") == 0) {
        expect_due(s);
        return;
    }
    for (size_t i = 0; i < ARRAY_COUNT(readers); i++) {
        if (strcmp(readers[i].what, what) == 0) {
            int from = 2 + readers[i].subjects;
            (void)word_at(s, from - 1); /* all that name it are there */
            compare(s, s->words + from, s->words_count - from, readers[i].read, s->words + 2);
            return;
        }
    }
    scenario_fail(s, "expect what", what);
}
