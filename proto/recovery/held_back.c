/* See held_back.h. */
#include "proto/recovery/held_back.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"

#define DEPARTED      " shipped or written off, not"
#define END_SEPARATOR ": "
#define END_SHIPPED   " shipped"
#define END_RELEASED  " released"

void held_back_write_reason(char out[static REASON_SIZE_MAX + 1], int64_t units, bool have_departed,
                            int64_t now_ms)
{
    char now[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(now_ms, now);
    snprintf(out, REASON_SIZE_MAX + 1, "%" PRId64 "%s" HELD_BACK_AT "%s", units,
             have_departed ? DEPARTED : "", now);
}

static bool skip_prefix(struct str *text, struct str prefix)
{
    if (text->len < prefix.len || memcmp(text->ptr, prefix.ptr, prefix.len) != 0) {
        return false;
    }
    *text = (struct str){text->ptr + prefix.len, text->len - prefix.len};
    return true;
}

/* Removes the text before the first `stop` from *text, and returns it. */
static struct str take_word(struct str *text, char stop)
{
    struct str word = {text->ptr, 0};
    while (word.len < text->len && text->ptr[word.len] != stop) {
        word.len++;
    }
    if (word.len > 0) {
        *text = (struct str){text->ptr + word.len, text->len - word.len};
    }
    return word;
}

static bool take_units(struct str *text, uint64_t *units)
{
    struct str number = take_word(text, ' ');
    return number.len > 0 && str_to_u64(number, units) && *units <= STOCK_MAX;
}

static bool read_reason(struct str reason, uint64_t *units, bool *have_departed, int64_t *time_ms)
{
    if (!take_units(&reason, units)) {
        return false;
    }
    *have_departed = skip_prefix(&reason, STR_LITERAL(DEPARTED));
    return skip_prefix(&reason, STR_LITERAL(HELD_BACK_AT)) &&
           clock_parse_rfc3339(reason, time_ms) == 0;
}

void held_back_write_end(char out[static REASON_SIZE_MAX + 1], const struct held_back_end *end)
{
    snprintf(out, REASON_SIZE_MAX + 1, HELD_BACK_RELEASE "%s" END_SEPARATOR "%" PRId64 "%s",
             end->order, end->units, end->is_shipped ? END_SHIPPED : END_RELEASED);
}

bool held_back_read_end(enum stock_change_kind kind, int64_t change, struct str reason,
                        struct held_back_end *end)
{
    uint64_t order, units;
    if (!skip_prefix(&reason, STR_LITERAL(HELD_BACK_RELEASE)) ||
        order_id_parse(take_word(&reason, END_SEPARATOR[0]), &order) != 0) {
        return false;
    }
    *end = (struct held_back_end){.units = change};
    order_id_format(order, end->order);
    if (kind != STOCK_COUNT) {
        return kind == STOCK_ADJUSTMENT && reason.len == 0;
    }
    if (!skip_prefix(&reason, STR_LITERAL(END_SEPARATOR)) || !take_units(&reason, &units)) {
        return false;
    }
    end->units = (int64_t)units;
    end->is_shipped = str_equal(reason, STR_LITERAL(END_SHIPPED));
    return end->is_shipped || str_equal(reason, STR_LITERAL(END_RELEASED));
}

bool held_back_read_oversold(struct str reason, uint32_t *units)
{
    uint64_t number;
    if (!take_units(&reason, &number) || number > UINT32_MAX ||
        !str_equal(reason, STR_LITERAL(HELD_BACK_OVERSOLD))) {
        return false;
    }
    *units = (uint32_t)number;
    return true;
}

void held_back_add_entry(struct held_back *h, enum stock_change_kind kind, int64_t change,
                         struct str reason)
{
    uint64_t units;
    int64_t time_ms;
    bool have_departed;
    struct held_back_end end;
    if (kind == STOCK_COUNT && read_reason(reason, &units, &have_departed, &time_ms)) {
        h->units += have_departed ? 0 : (int64_t)units;
        h->departed += have_departed ? (int64_t)units : 0;
        h->units_after += time_ms > h->after_ms ? (int64_t)units : 0;
    } else if (held_back_read_end(kind, change, reason, &end)) {
        h->units -= end.units;
        h->departed += end.is_shipped ? end.units : 0;
    }
}

struct held_back held_back_change_of(const struct command *c, uint64_t index)
{
    struct held_back h = {0};
    if (index >= HELD_BACK_INDEX_MIN && c->kind == COMMAND_STOCK_COUNT) {
        held_back_add_entry(&h, STOCK_COUNT, 0, c->stock_count.reason);
    } else if (index >= HELD_BACK_INDEX_MIN && c->kind == COMMAND_STOCK_ADJUST) {
        held_back_add_entry(&h, STOCK_ADJUSTMENT, c->stock_adjust.delta, c->stock_adjust.reason);
    }
    return h;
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
