/* CHECK: programming errors, always on.
 *
 * Three channels never mix in holdfast: a negative int is an infrastructure error, a result enum is
 * a business answer, and a failed CHECK is a bug in holdfast itself. A bug aborts: a node that no
 * longer understands its own state must not go on answering, and its peers can go on without it. */
#ifndef BASE_CHECK_H
#define BASE_CHECK_H

#include <stddef.h>

/* Prints "file:line: check failed: expression" to stderr and aborts. Never returns. */
_Noreturn void check_failed(const char *file, int line, const char *expression);

/* One condition per CHECK, stated positively. */
#define CHECK(condition) ((condition) ? (void)0 : check_failed(__FILE__, __LINE__, #condition))

/* Marks a place that cannot be reached. */
#define CHECK_UNREACHABLE() check_failed(__FILE__, __LINE__, "unreachable")

/* As in the C library, but they return only with memory: without it no program here can go on. */
void *check_malloc(size_t size) __attribute__((malloc, returns_nonnull));
void *check_calloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
void *check_realloc(void *old, size_t size) __attribute__((returns_nonnull, warn_unused_result));
char *check_strdup(const char *text) __attribute__((malloc, returns_nonnull));

/* For commands: from now on an abort that follows a failed allocation (errno is ENOMEM), by a CHECK or
 * in a library, prints "program: out of memory" and exits with status 1. */
void check_exit_without_memory(const char *program);

#define container_of(pointer, type, member)                                                        \
    ((type *)(void *)((char *)(pointer)-offsetof(type, member)))

#define ARRAY_COUNT(array) (sizeof(array) / sizeof((array)[0]))

#endif
