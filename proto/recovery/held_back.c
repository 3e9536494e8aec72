/* See held_back.h. Programs older than release 0.3.0, and imports in data format 1, ignore held-back units. */
#include "proto/recovery/held_back.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "proto/record/order_id.h"

void held_back_write_reason(char out[static REASON_SIZE_MAX + 1], int64_t units, int64_t now_ms)
{
    char now[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(now_ms, now);
    snprintf(out, REASON_SIZE_MAX + 1, "%" PRId64 HELD_BACK_AT "%s", units, now);
}

static bool skip_prefix(struct str *text, struct str prefix)
{
    if (text->len < prefix.len || memcmp(text->ptr, prefix.ptr, prefix.len) != 0) {
        return false;
    }
    *text = (struct str){text->ptr + prefix.len, text->len - prefix.len};
    return true;
}

static bool read_reason(struct str reason, uint64_t *units, int64_t *time_ms)
{
    struct str number = {reason.ptr, 0};
    while (number.len < reason.len && reason.ptr[number.len] != ' ') {
        number.len++;
    }
    return number.len > 0 && str_to_u64(number, units) && *units <= STOCK_MAX &&
           skip_prefix(&reason, number) && skip_prefix(&reason, STR_LITERAL(HELD_BACK_AT)) &&
           clock_parse_rfc3339(reason, time_ms) == 0;
}

static bool is_release(struct str reason)
{
    uint64_t order;
    return skip_prefix(&reason, STR_LITERAL(HELD_BACK_RELEASE)) &&
           order_id_parse(reason, &order) == 0;
}

void held_back_add_entry(struct held_back *h, enum stock_change_kind kind, int64_t change,
                         struct str reason)
{
    uint64_t units;
    int64_t time_ms;
    if (kind == STOCK_COUNT && read_reason(reason, &units, &time_ms)) {
        h->units += (int64_t)units;
        h->units_after += time_ms > h->after_ms ? (int64_t)units : 0;
    } else if (kind == STOCK_ADJUSTMENT && is_release(reason)) {
        h->units -= change; /* a negative change takes a release back */
    }
}

int64_t held_back_change_of(const struct command *c, uint64_t index)
{
    struct held_back h = {0};
    if (index >= HELD_BACK_INDEX_MIN && c->kind == COMMAND_STOCK_COUNT) {
        held_back_add_entry(&h, STOCK_COUNT, 0, c->stock_count.reason);
    } else if (index >= HELD_BACK_INDEX_MIN && c->kind == COMMAND_STOCK_ADJUST) {
        held_back_add_entry(&h, STOCK_ADJUSTMENT, c->stock_adjust.delta, c->stock_adjust.reason);
    }
    return h.units;
}

bool held_back_is_possible(const Holdfast__NodeStatusResult *leader)
{
    return leader->term == 0 || /* the node is starting, and cannot tell */
           (leader->term >= HELD_BACK_TERM_MIN && leader->last_index >= HELD_BACK_INDEX_MIN);
}

bool held_back_add_page(struct held_back *h, const Holdfast__Response *page)
{
    for (size_t i = 0; i < page->stock_changes->n_items; i++) {
        const Holdfast__StockChange *entry = page->stock_changes->items[i];
        if (entry->log_index < HELD_BACK_INDEX_MIN) {
            return false; /* the rest is older than the first restore */
        }
        held_back_add_entry(h, (enum stock_change_kind)entry->kind, entry->change,
                            str_from(entry->reason));
    }
    return page->next_cursor[0] != '\0';
}

bool held_back_has_no_ledger(Holdfast__Status status)
{
    return status == HOLDFAST__STATUS__STATUS_UNSUPPORTED ||
           status == HOLDFAST__STATUS__STATUS_NOT_FOUND;
}

int64_t held_back_units(const struct held_back *h)
{
    int64_t units = h->units < h->units_after ? h->units : h->units_after;
    return units > 0 ? units : 0;
}
