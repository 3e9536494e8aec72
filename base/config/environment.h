/* Variables named HOLDFAST_… that no program of holdfast reads: most are typing errors. */
#ifndef BASE_ENVIRONMENT_H
#define BASE_ENVIRONMENT_H

#include <stdbool.h>
#include <stddef.h>

#define ENVIRONMENT_WARNING_SIZE 256

/* Writes the warning for the next such variable of this process, with the nearest known name and without the value.
 * *at begins as 0. False: there are no more. */
bool environment_next_unknown(size_t *at, char warning[static ENVIRONMENT_WARNING_SIZE]);

#endif
