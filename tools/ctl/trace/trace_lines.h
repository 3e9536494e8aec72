/* trace_lines: a file line by line, of which only one is held in memory. */
#ifndef TOOLS_CTL_TRACE_LINES_H
#define TOOLS_CTL_TRACE_LINES_H

#include <stdio.h>

#include "base/str.h"

#define TRACE_LINE_SIZE_MAX                                                                        \
    ((size_t)64 << 20) /* of a longer one only the end comes, behind an x: it is no trace */

struct trace_lines {
    FILE *file;
    char *data;
    size_t at, end, size;
    uint64_t number; /* of the line that was read last, from 1 */
    int error;       /* errno, if the file could not be read to its end */
    bool cut_off;    /* that line has no end: somebody is still writing it */
};

/* The next line without its end; lent until the next call. False: there is none, or l->error. */
bool trace_lines_next(struct trace_lines *l, struct str *line);
void trace_lines_close(struct trace_lines *l); /* the file stays open */

#endif
