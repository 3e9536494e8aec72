/* See sale_options.h. In the order in which a definition is read: what is wrong first is told. */
#include "proto/record/sale_options.h"

#include "base/check.h"
#include "proto/node.pb-c.h"

static const char *const late_payments[] = {"refund", "accept_if_available"};
static const char *const allocations[] = {"first_come", "line", "draw"};
static const char *const granters[] = {"users", "shop"};

#define MEMBER(member)                                                                             \
    .at = offsetof(struct command_sale, member),                                                   \
    .size = sizeof(((struct command_sale *)0)->member),                                            \
    .message_at = offsetof(Holdfast__Sale, member),                                                \
    .message_size = sizeof(((Holdfast__Sale *)0)->member)

/* clang-format off */
const struct sale_option sale_options[] = {
    {"title", "title", SALE_OPTION_TEXT, .max = TITLE_SIZE_MAX, MEMBER(title)},
    {"currency", "currency", SALE_OPTION_CURRENCY, .needed = true, MEMBER(currency)},
    {"eligibility_opens_at", "eligibility-opens", SALE_OPTION_TIME, MEMBER(eligibility_opens_ms)},
    {"eligibility_closes_at", "eligibility-closes", SALE_OPTION_TIME, MEMBER(eligibility_closes_ms)},
    {"opens_at", "opens", SALE_OPTION_TIME, .needed = true, MEMBER(opens_ms)},
    {"closes_at", "closes", SALE_OPTION_TIME, .needed = true, MEMBER(closes_ms)},
    {"payment_timeout_ms", "payment-timeout", SALE_OPTION_NUMBER, .min = 1, .max = DURATION_MS_MAX,
     .initial = 900000, MEMBER(payment_timeout_ms)},
    {"late_payment", "late-payment", SALE_OPTION_WORD, .max = LATE_PAYMENT_ACCEPT_IF_AVAILABLE,
     .initial = LATE_PAYMENT_ACCEPT_IF_AVAILABLE, .words = late_payments, MEMBER(late_payment)},
    {"open_to_all_at", "open-to-all", SALE_OPTION_TIME, MEMBER(open_to_all_ms)},
    {"eligibility_required", "eligibility-required", SALE_OPTION_YES, MEMBER(eligibility_required)},
    {"eligibility_granted_by", "eligibility-granted-by", SALE_OPTION_WORD, .min = GRANTED_BY_USERS,
     .max = GRANTED_BY_MAX, .initial = GRANTED_BY_UNNAMED, .words = granters, MEMBER(granted_by)},
    {"orders_per_user_max", "orders-per-user", SALE_OPTION_NUMBER, .min = 1, .max = UINT32_MAX,
     .initial = 1, MEMBER(orders_per_user_max)},
    {"units_per_user_max", "units-per-user", SALE_OPTION_NUMBER, .max = UINT32_MAX, MEMBER(units_per_user_max)},
    {"eligibility_limit", "eligibility-limit", SALE_OPTION_NUMBER, .max = STOCK_MAX, MEMBER(eligibility_limit)},
    {"eligibility_ratio_permille", "eligibility-ratio-permille", SALE_OPTION_NUMBER, .max = UINT32_MAX,
     MEMBER(eligibility_ratio_permille)},
    {"strikes_max", "strikes", SALE_OPTION_NUMBER, .max = UINT32_MAX, MEMBER(strikes_max)},
    {"denial_ms", "denial", SALE_OPTION_NUMBER, .max = DURATION_MS_MAX, MEMBER(denial_ms)},
    {"draft", "draft", SALE_OPTION_YES, MEMBER(draft)},
    {"rehearsal", "rehearsal", SALE_OPTION_YES, MEMBER(rehearsal)},
    {"figures_hidden", "figures-hidden", SALE_OPTION_YES, MEMBER(figures_hidden)},
    {"allocation", "allocation", SALE_OPTION_WORD, .max = ALLOCATION_MAX, .words = allocations, MEMBER(allocation)},
    {"line_payment_timeout_ms", "line-payment-timeout", SALE_OPTION_NUMBER, .max = DURATION_MS_MAX,
     MEMBER(line_payment_timeout_ms)},
    {"draws_at", "draws", SALE_OPTION_TIME, MEMBER(draws_ms)},
    {"draw_source", "draw-source", SALE_OPTION_TEXT, .max = DRAW_TEXT_SIZE_MAX, MEMBER(draw_source)},
};
/* clang-format on */
const size_t sale_options_count = ARRAY_COUNT(sale_options);

const struct sale_option *sale_option_find(const char *name)
{
    for (size_t i = 0; i < sale_options_count; i++) {
        if (strcmp(sale_options[i].name, name) == 0) {
            return &sale_options[i];
        }
    }
    return NULL;
}

void *sale_option_member(const struct sale_option *o, struct command_sale *sale)
{
    return (char *)sale + o->at;
}

void sale_option_set(const struct sale_option *o, struct command_sale *sale, int64_t value)
{
    CHECK(o->type != SALE_OPTION_TEXT && o->type != SALE_OPTION_CURRENCY);
    void *member = sale_option_member(o, sale);
    if (o->size == 1) { /* also yes or no */
        *(uint8_t *)member = (uint8_t)value;
    } else if (o->size == 4) {
        *(uint32_t *)member = (uint32_t)value;
    } else {
        *(int64_t *)member = value;
    }
}

void sale_option_reset(const struct sale_option *o, struct command_sale *sale)
{
    if (o->type == SALE_OPTION_TEXT) {
        *(struct str *)sale_option_member(o, sale) = STR_LITERAL("");
    } else if (o->type == SALE_OPTION_CURRENCY) {
        memset(sale_option_member(o, sale), 0, o->size);
    } else {
        sale_option_set(o, sale, o->initial);
    }
}

bool sale_option_set_word(const struct sale_option *o, struct command_sale *sale, struct str word)
{
    for (int64_t i = o->min; i <= o->max; i++) {
        if (str_equal(word, str_from(o->words[i - o->min]))) {
            sale_option_set(o, sale, i);
            return true;
        }
    }
    return false;
}
