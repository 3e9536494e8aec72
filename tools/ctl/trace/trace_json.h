/* trace_json: reads JSON where it lies, without a tree. A file of traces is large, and most of it is skipped.
 *
 * An object is read so; an array alike, with trace_json_item:
 *     if (trace_json_enter(j, '{')) {
 *         while (trace_json_member(j, &name)) { read or skip the value }
 *     }
 * After a fault `wrong` is set and every function returns false, so that callers look at it once. What is skipped is
 * only looked through for its end. */
#ifndef TOOLS_CTL_TRACE_JSON_H
#define TOOLS_CTL_TRACE_JSON_H

#include "base/str.h"

struct trace_json {
    const char *at, *end;
    bool begun; /* an object or array, of which nothing has been read */
    bool wrong;
};

/* Enters the value if it begins with this bracket; another value is skipped. */
bool trace_json_enter(struct trace_json *j, char bracket);
/* Whether another value follows in the array; in the object, with its name. */
bool trace_json_item(struct trace_json *j);
bool trace_json_member(struct trace_json *j, struct str *name);

/* A text without its quotes, or a number; escapes stay as they are. Another value is skipped, and is "". */
struct str trace_json_text(struct trace_json *j);
void trace_json_skip(struct trace_json *j);

/* Nothing but blanks follows, and nothing was wrong. */
bool trace_json_is_over(struct trace_json *j);

#endif
