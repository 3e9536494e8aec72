/* log_file: lines for a file, for which the loop never waits: they gather in memory, and a thread writes them. When
 * that falls behind, lines are left out and counted, and requests go on. */
#ifndef GATEWAY_LOG_FILE_H
#define GATEWAY_LOG_FILE_H

#include <uv.h>

#include "base/out.h"

struct log_file;

/* what: for messages, "access log". */
struct log_file *log_file_create(uv_loop_t *loop, const char *what);

/* Goes on in this file; "-": standard output; NULL: in none. The same path again: the file was moved away. Returns 0, or
 * -1 after logging why it cannot be written; then everything is as before. */
int log_file_set(struct log_file *f, const char *path);
bool log_file_is_open(const struct log_file *f);

void log_file_add(struct log_file *f, const struct out *lines);
uint64_t log_file_lost(const struct log_file *f);

/* Writes what there is, and waits a few seconds for it. The loop has ended. NULL is fine. */
void log_file_close(struct log_file *f);

#endif
