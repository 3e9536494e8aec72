#include "tools/ctl/trace/trace_lines.h"

#include <errno.h>
#include <stdlib.h>

#include "base/check.h"

#define FIRST_SIZE ((size_t)1 << 20)

/* Reads on behind what is there of the line. Returns how many bytes came. */
static size_t fill(struct trace_lines *l)
{
    size_t rest = l->end - l->at;
    if (l->data != NULL) {
        memmove(l->data, l->data + l->at, rest);
    }
    if (rest == TRACE_LINE_SIZE_MAX) {
        l->data[0] = 'x';
        rest = 1;
    }
    if (rest == l->size) {
        l->size = l->size > 0 ? 2 * l->size : FIRST_SIZE;
        l->data = check_realloc(l->data, l->size);
    }
    size_t got = fread(l->data + rest, 1, l->size - rest, l->file);
    l->error = got == 0 && ferror(l->file) != 0 ? errno : 0;
    l->at = 0;
    l->end = rest + got;
    return got;
}

bool trace_lines_next(struct trace_lines *l, struct str *line)
{
    size_t fresh = l->end - l->at; /* at the end of what is there, not yet looked at */
    char *end = NULL;
    do {
        end = fresh > 0 ? memchr(l->data + l->end - fresh, '\n', fresh) : NULL;
    } while (end == NULL && (fresh = fill(l)) > 0);
    size_t size = end != NULL ? (size_t)(end - (l->data + l->at)) : l->end - l->at;
    if (end == NULL && size == 0) {
        return false;
    }
    *line = (struct str){l->data + l->at, (uint32_t)size};
    l->at += size + (end != NULL ? 1 : 0);
    l->cut_off = end == NULL;
    l->number++;
    uint32_t mark = l->number == 1 ? str_mark_size(*line) : 0;
    *line = (struct str){line->ptr + mark, line->len - mark};
    return true;
}

void trace_lines_close(struct trace_lines *l)
{
    free(l->data);
    *l = (struct trace_lines){0};
}
