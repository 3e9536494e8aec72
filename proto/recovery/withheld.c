/* See withheld.h. If a lost order is released between a count and its retry, the retry is a different command and gets
 * IDEMPOTENCY_KEY_REUSED. */
#include "proto/recovery/withheld.h"

#include <sys/param.h>

#include "proto/recovery/held_back.h"

enum withheld_source withheld_source_of(const Holdfast__NodeStatusResult *leader)
{
    if (!held_back_is_possible(leader)) {
        return WITHHELD_NONE;
    }
    if (leader->knows_withheld) {
        return WITHHELD_IN_SKU;
    }
    bool is_starting = leader->term == 0;
    return leader->persister_configured || is_starting ? WITHHELD_AWAITED : WITHHELD_NONE;
}

int64_t withheld_of_sku(const Holdfast__Sku *sku)
{
    return sku->withheld + sku->departed;
}

int64_t withheld_deduct(int64_t withheld, int64_t *counted, int64_t *unshipped)
{
    int64_t units = withheld;
    if (*unshipped >= 0) {
        units = MIN(units, *unshipped);
        *unshipped -= units;
    }
    *counted -= units;
    return units;
}
