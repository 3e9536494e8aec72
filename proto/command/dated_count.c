/* See dated_count.h. */
#include "proto/command/dated_count.h"

#include <sys/param.h>

int64_t dated_count_total(const struct command *count, int64_t sold)
{
    if (count->stock_count.unshipped < 0) {
        return count->stock_count.counted; /* Nothing was shipped. */
    }
    return count->stock_count.counted + MAX(sold - count->stock_count.unshipped, 0);
}

void dated_count_set_total(struct command *count, int64_t total)
{
    count->stock_count.counted = total;
    count->stock_count.unshipped = -1;
}

bool dated_count_set_sold(struct command *count, int64_t sold)
{
    if (count->stock_count.unshipped > sold) {
        return false;
    }
    dated_count_set_total(count, dated_count_total(count, sold));
    return true;
}

int64_t dated_count_nearest_total(const struct command *count, int64_t sold_before,
                                  int64_t sold_after, int64_t received)
{
    /* Refunds can make the later reading the lower one. */
    int64_t least = dated_count_total(count, MIN(sold_before, sold_after));
    int64_t most = dated_count_total(count, MAX(sold_before, sold_after));
    return received < least ? least : MIN(received, most);
}
