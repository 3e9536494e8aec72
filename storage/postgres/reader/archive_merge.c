/* See archive_merge.h. */
#include "storage/postgres/reader/archive_merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/node.pb-c.h"
#include "storage/postgres/reader/archive_history.h"
#include "storage/postgres/reader/archive_rows.h"

#define SOME_AWAY "a PostgreSQL server is unavailable: its events are waiting and are not counted"

/* What ARCHIVE_SHARD_SUM gives for all shards. */
static uint64_t sum_all(uint32_t shards)
{
    uint64_t sum = 0;
    for (uint64_t i = 1; i <= shards; i++) {
        sum += i * i * i;
    }
    return sum;
}

/* The answer that tells why there is no list, NULL: there is one. */
static struct archive_answer *find_away(struct archive_answer **answers, size_t count,
                                        uint32_t shards)
{
    uint64_t seen = 0, sum = 0;
    for (size_t i = 0; i < count; i++) {
        if (answers[i]->outcome == ARCHIVE_AWAY) {
            return archive_answer_away(answers[i]->reason);
        }
        seen += answers[i]->shards;
        sum += answers[i]->shards_sum;
    }
    return seen == shards && sum == sum_all(shards) ? NULL : archive_answer_elsewhere();
}

/* The answer whose next order is the newest; count: none has one. */
static size_t find_newest(struct archive_answer **answers, const uint32_t *taken, size_t count)
{
    size_t newest = count;
    for (size_t i = 0; i < count; i++) {
        if (taken[i] < answers[i]->count &&
            (newest == count ||
             answers[i]->orders[taken[i]].id > answers[newest]->orders[taken[newest]].id)) {
            newest = i;
        }
    }
    return newest;
}

/* Texts of the part may be used: it is freed with the one that is kept. */
static void keep_part(struct archive_answer *kept, struct archive_answer *part)
{
    struct archive_answer *last = part;
    while (last->parts != NULL) {
        last = last->parts;
    }
    last->parts = kept->parts;
    kept->parts = part;
}

static struct archive_answer *merge(struct archive_answer **answers, size_t count, uint32_t limit)
{
    uint32_t taken[SERVERS_MAX] = {0};
    struct archive_answer *merged = check_malloc(sizeof *merged + limit * sizeof merged->orders[0]);
    memset(merged, 0, sizeof *merged);
    merged->outcome = ARCHIVE_FOUND;
    merged->persisted = UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        uint64_t from = answers[i]->complete_from, persisted = answers[i]->persisted;
        merged->persisted = persisted < merged->persisted ? persisted : merged->persisted;
        merged->complete_from = from > merged->complete_from ? from : merged->complete_from;
        if (answers[i]->paid_order > merged->paid_order) {
            merged->paid_order = answers[i]->paid_order;
        }
    }
    size_t next;
    while (merged->count < limit && (next = find_newest(answers, taken, count)) < count &&
           answers[next]->orders[taken[next]].id >= merged->complete_from) {
        const struct order_view *order = &answers[next]->orders[taken[next]++];
        memcpy(&merged->orders[merged->count++], order, ORDER_VIEW_SIZE(order->lines_count));
    }
    if (merged->count == limit) {
        merged->complete_from = merged->orders[limit - 1].id;
    }
    for (size_t i = 0; i < count; i++) {
        keep_part(merged, answers[i]);
    }
    return merged;
}

struct archive_answer *archive_merge(struct archive_answer **answers, size_t count, uint32_t shards,
                                     uint32_t limit)
{
    CHECK(count > 0 && count <= SERVERS_MAX);
    struct archive_answer *away = find_away(answers, count, shards);
    if (away == NULL) {
        return count == 1 ? answers[0] : merge(answers, count, limit);
    }
    for (size_t i = 0; i < count; i++) {
        archive_answer_free(answers[i]);
    }
    return away;
}

/* ---- histories ---- */

static int compare_newest_first(const void *left, const void *right)
{
    const struct archive_entry *a = left;
    const struct archive_entry *b = right;
    return (a->sequence < b->sequence) - (a->sequence > b->sequence);
}

struct archive_answer *archive_merge_history(struct archive_answer **answers, size_t count,
                                             uint32_t shards)
{
    struct archive_answer *merged = find_away(answers, count, shards);
    if (merged == NULL) {
        uint32_t entries = 0;
        for (size_t i = 0; i < count; i++) {
            entries += answers[i]->count;
        }
        merged = archive_answer_entries(entries);
        merged->persisted = UINT64_MAX;
        for (size_t i = 0; i < count; i++) {
            const struct archive_answer *part = answers[i];
            memcpy(merged->entries + merged->count, part->entries,
                   part->count * sizeof part->entries[0]);
            merged->count += part->count;
            merged->persisted =
                part->persisted < merged->persisted ? part->persisted : merged->persisted;
        }
        qsort(merged->entries, merged->count, sizeof merged->entries[0], compare_newest_first);
    }
    for (size_t i = 0; i < count; i++) {
        keep_part(merged, answers[i]);
    }
    return merged;
}

/* ---- sinks ---- */

static Holdfast__Sink *sink(const struct archive_answer *a, uint32_t i)
{
    return a->entries[i].message;
}

static Holdfast__Sink *find_sink(const struct archive_answer *a, const char *name)
{
    for (uint32_t i = 0; i < a->count; i++) {
        if (strcmp(sink(a, i)->name, name) == 0) {
            return sink(a, i);
        }
    }
    return NULL;
}

static void add_sink(Holdfast__Sink *total, const Holdfast__Sink *s)
{
    /* The text belongs to what is worst: disabled, then away, then a refusal. */
    bool worse = (total->enabled && !s->enabled) || (total->enabled && !total->away && s->away) ||
                 total->trouble[0] == '\0';
    total->trouble = worse ? s->trouble : total->trouble;
    total->enabled = total->enabled && s->enabled;
    total->away = total->away || s->away;
    total->away_ms = s->away_ms > total->away_ms ? s->away_ms : total->away_ms;
    total->pending += s->pending;
    total->lag_ms = s->lag_ms > total->lag_ms ? s->lag_ms : total->lag_ms;
    total->retry += s->retry;
    total->waiting += s->waiting;
    total->dead += s->dead;
}

/* What the others say is shown while a server is away, unless they have no sinks: a new server has none yet. */
static size_t find_first(struct archive_answer **answers, size_t count)
{
    size_t first = 0;
    while (first < count && answers[first]->outcome == ARCHIVE_AWAY) {
        first++;
    }
    bool some = first < count && answers[first]->count > 0;
    for (size_t i = 0; i < count && !some; i++) {
        first = answers[i]->outcome == ARCHIVE_AWAY ? i : first;
    }
    return first;
}

struct archive_answer *archive_merge_sinks(struct archive_answer **answers, size_t count)
{
    size_t first = find_first(answers, count);
    struct archive_answer *all = answers[first];
    bool away = false;
    for (size_t i = 0; i < count; i++) {
        struct archive_answer *other = answers[i];
        away = away || other->outcome == ARCHIVE_AWAY;
        for (uint32_t k = 0; i != first && all->outcome != ARCHIVE_AWAY && k < other->count; k++) {
            Holdfast__Sink *total = find_sink(all, sink(other, k)->name);
            if (total != NULL) { /* else it is being made or removed */
                add_sink(total, sink(other, k));
            }
        }
        if (i != first) {
            keep_part(all, other);
        }
    }
    for (uint32_t i = 0; away && i < all->count; i++) {
        if (sink(all, i)->enabled && sink(all, i)->trouble[0] == '\0') {
            sink(all, i)->trouble = SOME_AWAY;
        }
    }
    return all;
}
