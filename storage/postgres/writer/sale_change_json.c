/* See sale_change_json.h. */
#include "storage/postgres/writer/sale_change_json.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/postgres/writer/persister_json.h"

enum term_type {
    TYPE_NONE,
    TYPE_NUMBER,
    TYPE_TIME,
    TYPE_FLAG,
    TYPE_CURRENCY,
    TYPE_LATE_PAYMENT,
    TYPE_ALLOCATION,
    TYPE_GRANTED_BY
};

static const struct term {
    const char *name;
    enum term_type type;
} terms[SALE_TERMS_MAX] = {
    [TERM_CURRENCY] = {"currency", TYPE_CURRENCY},
    [TERM_ELIGIBILITY_OPENS] = {"eligibility_opens_at", TYPE_TIME},
    [TERM_ELIGIBILITY_CLOSES] = {"eligibility_closes_at", TYPE_TIME},
    [TERM_OPENS] = {"opens_at", TYPE_TIME},
    [TERM_CLOSES] = {"closes_at", TYPE_TIME},
    [TERM_PAYMENT_TIMEOUT] = {"payment_timeout_ms", TYPE_NUMBER},
    [TERM_LATE_PAYMENT] = {"late_payment", TYPE_LATE_PAYMENT},
    [TERM_ELIGIBILITY_REQUIRED] = {"eligibility_required", TYPE_FLAG},
    [TERM_ORDERS_PER_USER] = {"orders_per_user_max", TYPE_NUMBER},
    [TERM_UNITS_PER_USER] = {"units_per_user_max", TYPE_NUMBER},
    [TERM_ELIGIBILITY_LIMIT] = {"eligibility_limit", TYPE_NUMBER},
    [TERM_ELIGIBILITY_RATIO] = {"eligibility_ratio_permille", TYPE_NUMBER},
    [TERM_STRIKES] = {"strikes_max", TYPE_NUMBER},
    [TERM_DENIAL] = {"denial_ms", TYPE_NUMBER},
    [TERM_DRAFT] = {"draft", TYPE_FLAG},
    [TERM_FIGURES_HIDDEN] = {"figures_hidden", TYPE_FLAG},
    [TERM_OPEN_TO_ALL] = {"open_to_all_at", TYPE_TIME},
    [TERM_REHEARSAL] = {"rehearsal", TYPE_FLAG},
    [TERM_ALLOCATION] = {"allocation", TYPE_ALLOCATION},
    [TERM_LINE_PAYMENT_TIMEOUT] = {"line_payment_timeout_ms", TYPE_NUMBER},
    [TERM_DRAWS] = {"draws_at", TYPE_TIME},
    [TERM_DRAWN] = {"drawn", TYPE_FLAG},
    [TERM_GRANTED_BY] = {"eligibility_granted_by", TYPE_GRANTED_BY},
    [TERM_PAUSED] = {"paused", TYPE_FLAG},
    [TERM_CLOSED] = {"closed", TYPE_FLAG},
    [TERM_UNIT_PRICE] = {"unit_price", TYPE_NUMBER},
    [TERM_UNITS_PER_ORDER] = {"units_per_order_max", TYPE_NUMBER},
    [TERM_OVERSELL] = {"oversell_allowance", TYPE_NUMBER},
};

static void put_value(struct text *t, bool there, enum term_type type, int64_t value)
{
    if (!there) {
        text_appendf(t, "null");
        return;
    }
    char time[CLOCK_RFC3339_SIZE];
    switch (type) {
    case TYPE_NONE:
        break;
    case TYPE_NUMBER:
        text_appendf(t, "%" PRId64, value);
        return;
    case TYPE_TIME:
        clock_format_rfc3339(value, time);
        text_appendf(t, value != 0 ? "\"%s\"" : "null", time);
        return;
    case TYPE_FLAG:
        text_appendf(t, value != 0 ? "true" : "false");
        return;
    case TYPE_CURRENCY:
        text_appendf(t, "\"%c%c%c\"", (char)(value >> 16), (char)(value >> 8), (char)value);
        return;
    case TYPE_LATE_PAYMENT:
        text_appendf(t, value == LATE_PAYMENT_REFUND ? "\"refund\"" : "\"accept_if_available\"");
        return;
    case TYPE_ALLOCATION:
        text_appendf(t, "\"%s\"", allocation_name((enum allocation)value));
        return;
    case TYPE_GRANTED_BY:
        text_appendf(t, value != GRANTED_BY_UNNAMED ? "\"%s\"" : "null",
                     granted_by_name((enum granted_by)value));
        return;
    }
    CHECK_UNREACHABLE();
}

/* There is nothing to tell of what a new sale does not use. */
static bool is_told(const struct sale_change_view *v, int i)
{
    bool offer = v->sku.len > 0;
    return terms[i].type != TYPE_NONE && offer == (i >= TERM_UNIT_PRICE) &&
           (v->before[i] != v->after[i] || (offer && v->existed != v->exists));
}

static void put_title(struct text *t, const struct sale_change_view *v)
{
    text_appendf(t, "\"title\":{\"old\":");
    if (v->existed) {
        persister_append_text(t, v->title_before);
    } else {
        text_appendf(t, "null");
    }
    text_appendf(t, ",\"new\":");
    persister_append_text(t, v->title_after);
    text_appendf(t, "}");
}

static void put_claims(struct text *t, const struct command_claims *c, bool exists)
{
    if (!exists) {
        text_appendf(t, "null");
        return;
    }
    text_appendf(t, "[");
    for (uint32_t i = 0; i < c->count; i++) {
        text_appendf(t, "%s{\"name\":", i > 0 ? "," : "");
        persister_append_text(t, c->items[i].name);
        text_appendf(t, ",\"max_age_ms\":%" PRIu64 "}", c->items[i].max_age_ms);
    }
    text_appendf(t, "]");
}

void sale_change_write_fields(struct text *t, const struct sale_change_view *v)
{
    text_appendf(t, "{");
    const char *comma = "";
    if (!str_equal(v->title_before, v->title_after)) {
        put_title(t, v);
        comma = ",";
    }
    if (v->claims_before.count + v->claims_after.count > 0) {
        text_appendf(t, "%s\"token_claims\":{\"old\":", comma);
        put_claims(t, &v->claims_before, v->existed);
        text_appendf(t, ",\"new\":");
        put_claims(t, &v->claims_after, v->exists);
        text_appendf(t, "}");
        comma = ",";
    }
    for (int i = 0; i < SALE_TERMS_MAX; i++) {
        if (!is_told(v, i)) {
            continue;
        }
        text_appendf(t, "%s\"%s\":{\"old\":", comma, terms[i].name);
        put_value(t, v->existed, terms[i].type, v->before[i]);
        text_appendf(t, ",\"new\":");
        put_value(t, v->exists, terms[i].type, v->after[i]);
        text_appendf(t, "}");
        comma = ",";
    }
    text_appendf(t, "}");
}
