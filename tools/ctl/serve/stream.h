/* stream: the one log of `serve`, on standard error. It consists of whole lines, each with its service:
 *
 *     holdfast-admin   | 2026-11-22T15:04:05.678Z info holdfast-gateway: listening …
 *     {"service":"holdfast-admin","time":"2026-11-22T15:04:05.678Z","level":"info",…}
 *
 * A thread writes them, so a reader that stalls delays neither signals nor the services. When the queue is full, lines
 * are dropped, and a later line says how many. A process has one stream. */
#ifndef TOOLS_CTL_SERVE_STREAM_H
#define TOOLS_CTL_SERVE_STREAM_H

#include <stddef.h>

#include "base/log.h"
#include "tools/ctl/core/services.h"

#define STREAM_LINE_SIZE_MAX 65536 /* a longer line is split */

/* The pipe from a child's standard output or standard error. */
struct stream_source {
    int fd;                        /* does not block; -1: closed */
    const struct service *service; /* NULL: what arrives is discarded */
    enum log_level level;          /* in JSON, of a line that is not JSON itself */
    size_t size;
    char unfinished[STREAM_LINE_SIZE_MAX];
};

/* From now on, log_write goes to the stream too. The thread inherits the caller's blocked signals. Returns 0, or an
 * error number. */
int stream_open(enum log_format format);
/* Waits until the queue is written, for at most timeout_ms. The process must then exit. */
void stream_finish(uint64_t timeout_ms);

/* Reads once, and closes the source at its end. Returns whether anything arrived. */
bool stream_read(struct stream_source *source);
/* Passes on what is left in the pipe, including an unfinished line, and closes it. */
void stream_close_source(struct stream_source *source);

#endif
