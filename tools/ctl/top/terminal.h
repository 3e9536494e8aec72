/* terminal: the whole screen for a picture, and back as it was on every way out.
 *
 * Happy path: terminal_enter → terminal_show for each picture, terminal_wait in between → terminal_leave.
 *
 * Failure modes: Ctrl-C, SIGTERM and a terminal that is gone end terminal_wait; Ctrl-Z gives the terminal back until
 * the process goes on; a crash restores it before the process ends. */
#ifndef TOOLS_CTL_TERMINAL_H
#define TOOLS_CTL_TERMINAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text.h"

enum terminal_event {
    TERMINAL_TIME,   /* the wait is over */
    TERMINAL_INPUT,  /* `fd` can be read */
    TERMINAL_CHANGE, /* of its size, or another program has drawn there: show the picture again */
    TERMINAL_QUIT,   /* q or Ctrl-C */
    TERMINAL_GONE,   /* the terminal, or the process was told to end: see terminal_leave */
};

/* False: standard input and output are no terminal that can do it. */
bool terminal_is_there(void);
/* Columns and lines of standard output; 80 and 24 if it does not say. */
void terminal_get_size(size_t *width, size_t *height);

void terminal_enter(void);
enum terminal_event terminal_wait(int fd, uint64_t timeout_ms);
/* lines: each ends with "\n". */
void terminal_show(const struct text *lines);
/* Restores the terminal. If a signal told the process to end, it ends here, by that signal. */
void terminal_leave(void);

#endif
