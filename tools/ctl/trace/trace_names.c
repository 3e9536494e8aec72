#include "tools/ctl/trace/trace_names.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/core/shell.h"

#define TOLD_MAX 10

struct trace_name *trace_names_count(struct trace_names *n, const char *text)
{
    size_t i = 0;
    while (i < n->count && strcmp(n->items[i]->text, text) != 0) {
        i++;
    }
    if (i == TRACE_NAMES_MAX) {
        n->left_out++;
        return NULL;
    }
    if (i == n->count) {
        n->items[n->count++] = check_calloc(1, sizeof *n->items[i]);
        str_copy(n->items[i]->text, TRACE_NAME_SIZE, str_from(text));
    }
    n->items[i]->requests++;
    return n->items[i];
}

static int compare(const void *a, const void *b)
{
    const struct trace_name *x = *(struct trace_name *const *)a,
                            *y = *(struct trace_name *const *)b;
    return x->requests != y->requests ? (x->requests < y->requests ? 1 : -1)
                                      : strcmp(x->text, y->text);
}

/* "POST /v1/orders (1082), GET /v1/orders (1)" */
static void list(const struct trace_names *n, const struct trace_name *but, struct text *to)
{
    size_t told = 0;
    uint64_t more = n->left_out;
    for (size_t i = 0; i < n->count; i++) {
        if (n->items[i] == but) {
            continue;
        }
        if (told < TOLD_MAX) {
            text_appendf(to, "%s%s (%" PRIu64 ")", told > 0 ? ", " : "", n->items[i]->text,
                         n->items[i]->requests);
            told++;
        } else {
            more += n->items[i]->requests;
        }
    }
    if (more > 0) {
        text_appendf(to, ", others (%" PRIu64 ")", more);
    }
}

const struct trace_name *trace_names_choose(struct trace_names *n, const char *text)
{
    const struct trace_name *chosen = NULL;
    struct text others = TEXT_INIT;
    qsort(n->items, n->count, sizeof *n->items, compare);
    for (size_t i = 0; i < n->count && chosen == NULL; i++) {
        chosen = text == NULL || strcmp(n->items[i]->text, text) == 0 ? n->items[i] : NULL;
    }
    list(n, chosen, &others);
    if (chosen == NULL) {
        ctl_say("there is no request %s in the file, only %s", text, text_cstring(&others));
        ctl_hint("the same command with --request %s", shell_word(n->items[0]->text));
    } else if (text == NULL && others.len > 0) {
        ctl_say("showing %s (%" PRIu64 " request%s); use --request for the others: %s",
                chosen->text, chosen->requests, chosen->requests == 1 ? "" : "s",
                text_cstring(&others));
    }
    text_close(&others);
    return chosen;
}

void trace_names_close(struct trace_names *n)
{
    for (size_t i = 0; i < n->count; i++) {
        trace_stages_close(&n->items[i]->stages);
        trace_slowest_close(&n->items[i]->slowest);
        free(n->items[i]);
    }
    n->count = 0;
}
