/* Options while the program runs: see options_reload. Values are borrowed by whoever uses them, so all of
 * it happens within one call, and what does not reload is back in place before it returns. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/config/options_internal.h"
#include "base/log.h"

union value {
    const char *text;
    bool flag;
    uint64_t number;
    struct option_list list;
};

static bool text_equal(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool value_equal(const struct option *option, const union value *before)
{
    if (option->type == OPTION_TEXT) {
        return text_equal(*(const char **)option->value, before->text);
    }
    if (option->type != OPTION_LIST) {
        return memcmp(option->value, before, option_value_size(option)) == 0;
    }
    const struct option_list *now = option->value;
    bool equal = now->count == before->list.count;
    for (size_t i = 0; equal && i < now->count; i++) {
        equal = strcmp(now->items[i], before->list.items[i]) == 0;
    }
    return equal;
}

enum options_result options_reload(const struct options *o, int argc, char **argv)
{
    struct option_origin origins[OPTIONS_MAX];
    union value *before = check_calloc(o->count, sizeof *before);
    int operands;
    memcpy(origins, option_origins, sizeof origins);
    for (size_t i = 0; i < o->count; i++) {
        memcpy(&before[i], o->table[i].value, option_value_size(&o->table[i]));
    }
    enum options_result result = options_parse(o, argc, argv, &operands);
    for (size_t i = 0; i < o->count; i++) {
        const struct option *option = &o->table[i];
        if (result == OPTIONS_OK && (option->reloads || value_equal(option, &before[i]))) {
            continue;
        }
        if (result == OPTIONS_OK) {
            log_warn("%s has changed: restart to apply it", option->name);
        }
        memcpy(option->value, &before[i], option_value_size(option));
        option_origins[i] = origins[i];
    }
    free(before);
    return result;
}
