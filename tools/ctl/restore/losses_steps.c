/* The two forms of what repeats a loss: a shell command, and steps with their arguments. See losses.h.
 *
 * Both are made from the same words, so they cannot disagree. */
#include <stdarg.h>

#include "base/check.h"
#include "tools/ctl/restore/losses.h"

/* Appends the first word without the quoting of shell_word, and returns what follows it. */
static const char *read_word(const char *at, struct text *word)
{
    for (bool is_quoted = false; *at != '\0' && (is_quoted || *at != ' '); at++) {
        if (*at == '\'') {
            is_quoted = !is_quoted;
            continue;
        }
        if (!is_quoted && at[0] == '\\' && at[1] == '\'') {
            at++;
        }
        text_append(word, at, 1);
    }
    return at + strspn(at, " ");
}

json_t *losses_make_step(const char *words)
{
    json_t *arguments = json_array();
    struct text word = TEXT_INIT;
    while (*words != '\0') {
        text_clear(&word);
        words = read_word(words, &word);
        json_array_append_new(arguments, json_string(text_cstring(&word)));
    }
    text_close(&word);
    return json_pack("{s:o}", "arguments", arguments);
}

json_t *losses_add_step(json_t *row, const char *member, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *words = json_vsprintf(format, arguments);
    va_end(arguments);
    CHECK(words != NULL);
    json_t *step = losses_make_step(json_string_value(words));
    json_array_append_new(losses_array(row, member), step);
    json_decref(words);
    return step;
}

static void append_to_command(json_t *row, const char *member, const char *words)
{
    const char *before = losses_text(row, member);
    json_object_set_new(
        row, member,
        json_sprintf("%s%sholdfastctl %s", before, before[0] != '\0' ? " && " : "", words));
}

void losses_add_command(json_t *row, const char *member, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *words = json_vsprintf(format, arguments);
    va_end(arguments);
    CHECK(words != NULL);
    append_to_command(row, member, json_string_value(words));
    losses_add_step(row, strcmp(member, "command") == 0 ? "steps" : "release_steps", "%s",
                    json_string_value(words));
    json_decref(words);
}

void losses_add_command_with_amounts(json_t *row, const char *in_decimals,
                                     const char *in_minor_units)
{
    append_to_command(row, "command", in_decimals);
    losses_add_step(row, "steps", "%s", in_minor_units);
}

void losses_add_order_command(json_t *row, const char *verb, bool is_new, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *formatted = json_vsprintf(format, arguments);
    va_end(arguments);
    CHECK(formatted != NULL);
    const char *order = losses_text(row, "id"), *options = json_string_value(formatted);
    if (is_new) {
        struct text words = TEXT_INIT;
        text_appendf(&words, "order %s " LOSSES_NEW_ID " %s", verb, order, options);
        append_to_command(row, "command", text_cstring(&words));
        text_close(&words);
        json_t *step = losses_add_step(row, "steps", "order %s %s %s", verb, order, options);
        json_object_set_new(step, "uses_order", json_string(order));
    } else {
        losses_add_command(row, "command", "order %s %s %s", verb, order, options);
    }
    json_decref(formatted);
}
