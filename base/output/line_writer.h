/* line_writer: writes lines to a descriptor that can block, without blocking the caller.
 *
 * A thread does the writing. That works alike for a pipe, a socket, a terminal and a file on a stalled disk, and it needs
 * no O_NONBLOCK, which would affect every process that shares the descriptor.
 *
 * Failure modes: when the queue is full, its older lines are dropped, so a program's last message is always kept. Lines
 * whose write fails are dropped too. Both are counted. While no thread can be started, the caller writes.
 *
 * Any thread may call these functions. */
#ifndef BASE_LINE_WRITER_H
#define BASE_LINE_WRITER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LINE_WRITER_NOTICE_SIZE 4096

struct line_writer_config {
    int fd; /* the writer closes it when it is switched or destroyed */
    size_t queue_size;
    _Atomic uint64_t *dropped_total; /* borrowed */
    /* Formats the line that takes the place of dropped ones, and returns its size. It may be NULL. */
    size_t (*format_notice)(uint64_t dropped, char line[static LINE_WRITER_NOTICE_SIZE]);
};

struct line_writer *line_writer_create(const struct line_writer_config *config);
/* Allowed only after line_writer_stop has returned true. */
void line_writer_destroy(struct line_writer *w);

/* Copies whole lines, at most half of queue_size. Returns whether all earlier lines had been written. */
bool line_writer_add(struct line_writer *w, const char *lines, size_t size);
/* Takes over another descriptor. Lines that are already being written still go to the previous one. */
void line_writer_switch(struct line_writer *w, int fd);
/* Waits until all lines are written, for at most timeout_ms. */
void line_writer_wait(struct line_writer *w, uint64_t timeout_ms);
/* Ends the thread until the next line is added. Returns false and does nothing if there are unwritten lines. */
bool line_writer_stop(struct line_writer *w);
/* For the child of a fork: forgets the parent's thread and lines. */
void line_writer_reset(struct line_writer *w);

/* How long the current write has been waiting; 0 if there is none. */
uint64_t line_writer_blocked_ms(const struct line_writer *w);
/* The errno of the last write that has failed since the previous call, or 0. */
int line_writer_take_error(struct line_writer *w);

#endif
