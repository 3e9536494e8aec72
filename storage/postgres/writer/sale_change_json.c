/* See sale_change_json.h. */
#include "storage/postgres/writer/sale_change_json.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/sale_options.h"
#include "storage/postgres/writer/persister_json.h"

enum term_type { TYPE_NONE, TYPE_NUMBER, TYPE_TIME, TYPE_FLAG, TYPE_CURRENCY, TYPE_WORD };
#define TYPE_U32      TYPE_NUMBER
#define TYPE_U64      TYPE_NUMBER
#define TYPE_DURATION TYPE_NUMBER

struct term {
    const char *name;
    enum term_type type;
};

/* clang-format off */
#define EARLY(kind, member, record, field, term, json, ...) [term] = {json, TYPE_##kind},
#define LATER(kind, member, ...) [TERM_LATER + SALE_LATER_##member] = {#member, TYPE_##kind},
static const struct term own_terms[SALE_TERMS_MAX] = {
    [TERM_CURRENCY] = {"currency", TYPE_CURRENCY},
    [TERM_DRAWN] = {"drawn", TYPE_FLAG},
    [TERM_PAUSED] = {"paused", TYPE_FLAG},
    [TERM_CLOSED] = {"closed", TYPE_FLAG},
    SALE_EARLY_OPTIONS(EARLY)
    SALE_LATER_OPTIONS(LATER)
};
/* clang-format on */

static const struct term offer_terms[SALE_TERMS_MAX] = {
    [TERM_UNIT_PRICE] = {"unit_price", TYPE_NUMBER},
    [TERM_UNITS_PER_ORDER] = {"units_per_order_max", TYPE_NUMBER},
    [TERM_OVERSELL] = {"oversell_allowance", TYPE_NUMBER},
};

static void put_word(struct text *t, const char *option, int64_t value)
{
    const char *word = sale_option_word(sale_option_find(option), value);
    if (word != NULL) {
        text_appendf(t, "\"%s\"", word);
    } else {
        text_appendf(t, "null");
    }
}

static void put_value(struct text *t, bool there, const struct term *term, int64_t value)
{
    if (!there) {
        text_appendf(t, "null");
        return;
    }
    char time[CLOCK_RFC3339_SIZE];
    switch (term->type) {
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
    case TYPE_WORD:
        put_word(t, term->name, value);
        return;
    }
    CHECK_UNREACHABLE();
}

/* There is nothing to tell of what a new sale does not use. */
static bool is_told(const struct sale_change_view *v, const struct term *terms, int i)
{
    bool offer = v->sku.len > 0;
    return terms[i].type != TYPE_NONE &&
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
    const struct term *terms = v->sku.len > 0 ? offer_terms : own_terms;
    for (int i = 0; i < SALE_TERMS_MAX; i++) {
        if (!is_told(v, terms, i)) {
            continue;
        }
        text_appendf(t, "%s\"%s\":{\"old\":", comma, terms[i].name);
        put_value(t, v->existed, &terms[i], v->before[i]);
        text_appendf(t, ",\"new\":");
        put_value(t, v->exists, &terms[i], v->after[i]);
        text_appendf(t, "}");
        comma = ",";
    }
    text_appendf(t, "}");
}
