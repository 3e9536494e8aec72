/* How the functions for snapshots and backups fail: -1, and a message in the buffer of the caller. */
#ifndef STORAGE_CHECKPOINT_ERROR_H
#define STORAGE_CHECKPOINT_ERROR_H

#include <stddef.h>

/* Formats the message into `error`, truncated to `size` bytes, and returns -1. */
int error_format(char *error, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
