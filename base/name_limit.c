/* See name_limit.h. Each slot is a token bucket, stored as the time at which it is full. */
#include "base/name_limit.h"

#include <string.h>

#include "base/str.h"

/* The name's slot, else a free one, else NULL. */
static struct name_allowance *find_slot(struct name_limit *limit, const char *name, uint64_t now_ms)
{
    struct name_allowance *unused = NULL;
    for (size_t i = 0; i < NAME_LIMIT_SLOTS; i++) {
        struct name_allowance *slot = &limit->slots[i];
        if (slot->full_ms <= now_ms) {
            unused = slot;
        } else if (strncmp(slot->name, name, sizeof slot->name - 1) == 0) {
            return slot;
        }
    }
    if (unused != NULL) {
        (void)str_copy(unused->name, sizeof unused->name, str_from(name));
        unused->full_ms = now_ms;
    }
    return unused;
}

bool name_limit_take(struct name_limit *limit, const char *name, uint32_t burst,
                     uint64_t interval_ms, uint64_t now_ms)
{
    struct name_allowance *slot = find_slot(limit, name, now_ms);
    if (slot == NULL || slot->full_ms + interval_ms > now_ms + burst * interval_ms) {
        return false;
    }
    slot->full_ms += interval_ms;
    return true;
}
