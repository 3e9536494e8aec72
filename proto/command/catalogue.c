#include "proto/command/catalogue.h"

#include <string.h>

#include "base/check.h"

int64_t catalogue_initial(const struct sale_option *option)
{
    if (option->at == offsetof(struct command_sale, closes_ms)) {
        return CATALOGUE_CLOSES_MS;
    }
    if (option->at == offsetof(struct command_sale, orders_per_user_max)) {
        return CATALOGUE_ORDERS_PER_USER;
    }
    return option->initial;
}

/* A new option of sales is refused in a catalogue until it is listed here. */
static bool applies_to_catalogue(const struct sale_option *option)
{
    static const char *const names[] = {
        "catalogue",          "title",        "currency",
        "opens_at",           "closes_at",    "draft",
        "payment_timeout_ms", "late_payment", "pending_payment_timeout_ms",
    };
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (strcmp(names[i], option->name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_set(const struct sale_option *option, const struct command_sale *s)
{
    static const uint64_t zero = 0;
    const void *member = (const char *)s + option->at;
    if (member == &s->orders_per_user_max) {
        return s->orders_per_user_max != CATALOGUE_ORDERS_PER_USER;
    }
    if (option->type == SALE_OPTION_TEXT) {
        return ((const struct str *)member)->len > 0;
    }
    return memcmp(member, &zero, option->size) != 0;
}

const char *catalogue_foreign_option(const struct command_sale *s)
{
    if (!s->catalogue) {
        return NULL;
    }
    if (s->offers_count > 0) {
        return "offers";
    }
    for (size_t i = 0; i < sale_options_count; i++) {
        if (!applies_to_catalogue(&sale_options[i]) && is_set(&sale_options[i], s)) {
            return sale_options[i].name;
        }
    }
    return s->claims.count > 0 ? "token_claims" : NULL;
}
