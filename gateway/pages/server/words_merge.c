/* See words_merge.h. Words are objects, lists and texts; null leaves what is there. */
#include "gateway/pages/server/words_merge.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "base/str.h"
#include "base/text.h"

#define PLACE_SIZE   128
#define MESSAGES_MAX 20 /* for one file */

/* The texts of a state, in their order. */
enum { STATE_HEADLINE, STATE_EXPLANATION, STATE_BUTTON, STATE_LINK };

struct merge {
    const char *path;
    struct text state_names; /* "{price}{open}…": each of them can be filled in in any state */
    unsigned errors, warnings;
};

static void refuse(struct merge *m, const char *place, const char *why, const char *more)
{
    if (m->errors++ < MESSAGES_MAX) {
        log_error("%s: %s %s%s", m->path, place[0] != '\0' ? place : "the file", why, more);
    }
}

/* The next "{name}" in a text; ptr NULL: there is none. */
static struct str next_name(const char *text)
{
    const char *open = strchr(text, '{'), *close = open != NULL ? strchr(open, '}') : NULL;
    return close != NULL ? (struct str){open, (uint32_t)(close - open + 1)} : (struct str){NULL, 0};
}

static bool has_name(const char *names, struct str name)
{
    struct str n = next_name(names);
    while (n.ptr != NULL && !str_equal(n, name)) {
        n = next_name(n.ptr + n.len);
    }
    return n.ptr != NULL;
}

/* Each once. */
static void gather_names(struct text *names, json_t *words)
{
    const char *key, *text = json_is_string(words) ? json_string_value(words) : "";
    json_t *part;
    size_t i;
    for (struct str n = next_name(text); n.ptr != NULL; n = next_name(n.ptr + n.len)) {
        if (!has_name(text_cstring(names), n)) {
            text_append_str(names, n);
        }
    }
    json_object_foreach(words, key, part)
    {
        gather_names(names, part);
    }
    json_array_foreach(words, i, part)
    {
        gather_names(names, part);
    }
}

static bool is_state(const char *place)
{
    return strncmp(place, "states.", 7) == 0;
}

/* index: its place in a list. */
static void merge_text(struct merge *m, json_t *text, json_t *given, const char *place,
                       size_t index)
{
    const char *value = json_string_value(given);
    struct text own_names = TEXT_INIT;
    gather_names(&own_names, text);
    const char *names = text_cstring(is_state(place) ? &m->state_names : &own_names);
    bool can_go = is_state(place) && (index == STATE_EXPLANATION || index == STATE_LINK);
    bool was_empty = json_string_length(text) == 0;
    struct str name = next_name(value);
    while (name.ptr != NULL && has_name(names, name)) {
        name = next_name(name.ptr + name.len);
    }
    if (name.ptr != NULL) {
        refuse(m, place,
               names[0] != '\0' ? "has an unsupported placeholder; this text supports: "
                                : "has a placeholder, but this text supports none",
               names);
    } else if (str_trim(str_from(value)).len == 0 && !was_empty && !can_go) {
        refuse(m, place, "must not be empty, because buyers need this text; null keeps the default",
               "");
    } else if (value[0] != '\0' && was_empty && index == STATE_BUTTON) {
        refuse(m, place, "must be empty or null: this state has no button", "");
    } else {
        CHECK(json_string_set(text, value) == 0);
    }
    text_close(&own_names);
}

static void merge(struct merge *m, json_t *words, json_t *given, const char *place, size_t index);

static void warn_unknown(struct merge *m, json_t *words, const char *key, const char *place)
{
    const char *known, *near = NULL;
    json_t *part;
    size_t least = 3;
    json_object_foreach(words, known, part)
    {
        size_t distance = str_distance(str_from(known), str_from(key));
        near = distance < least ? known : near;
        least = distance < least ? distance : least;
    }
    if (m->warnings++ < MESSAGES_MAX) {
        log_warn("%s: %s is ignored: the page has no such text%s%s", m->path, place,
                 near != NULL ? "; did you mean " : "", near != NULL ? near : "");
    }
}

/* Languages have different forms for numbers, and all have "other". */
static bool is_plural_form(json_t *words, const char *key)
{
    static const char *const forms[] = {"zero", "one", "two", "few", "many"};
    const char *other = json_string_value(json_object_get(words, "other"));
    bool is_form = false;
    for (size_t i = 0; other != NULL && i < ARRAY_COUNT(forms); i++) {
        is_form = is_form || strcmp(key, forms[i]) == 0;
    }
    return is_form;
}

static void merge_object(struct merge *m, json_t *words, json_t *given, const char *place)
{
    const char *key;
    json_t *part;
    json_object_foreach(given, key, part)
    {
        char inner[PLACE_SIZE];
        snprintf(inner, sizeof inner, "%.60s%s%.60s", place, place[0] != '\0' ? "." : "", key);
        if (json_object_get(words, key) == NULL && is_plural_form(words, key)) {
            json_object_set_new(words, key, json_copy(json_object_get(words, "other")));
        }
        if (strcmp(inner, "lang") == 0 || strcmp(inner, "languages") == 0) {
            continue; /* the gateway writes these: what it serves can be a shop's file */
        }
        if (json_object_get(words, key) == NULL) {
            warn_unknown(m, words, key, inner);
        } else {
            merge(m, json_object_get(words, key), part, inner, 0);
        }
    }
}

static void merge_list(struct merge *m, json_t *words, json_t *given, const char *place)
{
    char inner[PLACE_SIZE + 24];
    if (json_array_size(given) > json_array_size(words)) {
        snprintf(inner, sizeof inner, "%zu", json_array_size(words));
        refuse(m, place, "has too many texts; the maximum is ", inner);
        return;
    }
    for (size_t i = 0; i < json_array_size(given); i++) {
        snprintf(inner, sizeof inner, "%s[%zu]", place, i);
        merge(m, json_array_get(words, i), json_array_get(given, i), inner, i);
    }
}

static void merge(struct merge *m, json_t *words, json_t *given, const char *place, size_t index)
{
    if (json_is_null(given)) {
        return;
    }
    if (json_typeof(words) != json_typeof(given)) {
        refuse(m, place, "must be ",
               json_is_object(words)  ? "an object in {braces}"
               : json_is_array(words) ? "a list in [brackets]"
                                      : "a string in \"quotes\"");
    } else if (json_is_object(words)) {
        merge_object(m, words, given, place);
    } else if (json_is_array(words)) {
        merge_list(m, words, given, place);
    } else {
        merge_text(m, words, given, place, index);
    }
}

int words_merge(json_t *words, json_t *given, const char *path)
{
    struct merge m = {.path = path, .state_names = TEXT_INIT};
    gather_names(&m.state_names, json_object_get(words, "states"));
    merge(&m, words, given, "", 0);
    text_close(&m.state_names);
    return m.errors == 0 ? 0 : -1;
}
