/* name_limit: a rate limit for each of many names, in fixed memory. One busy name does not use up the allowance of another.
 *
 * Zero-initialize the struct. A name needs a slot only until its allowance is full again. If more than NAME_LIMIT_SLOTS
 * names are active together, the additional names are refused, so the total rate is bounded too. */
#ifndef BASE_NAME_LIMIT_H
#define BASE_NAME_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#define NAME_LIMIT_SLOTS     256
#define NAME_LIMIT_NAME_SIZE 80 /* with the NUL; longer names count by their beginning */

struct name_limit {
    struct name_allowance {
        char name[NAME_LIMIT_NAME_SIZE];
        uint64_t full_ms; /* when the whole burst is available again */
    } slots[NAME_LIMIT_SLOTS];
};

/* Allows a name `burst` events together, and then one every interval_ms. Returns whether this event is allowed. */
bool name_limit_take(struct name_limit *limit, const char *name, uint32_t burst,
                     uint64_t interval_ms, uint64_t now_ms);

#endif
