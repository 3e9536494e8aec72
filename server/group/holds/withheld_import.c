/* See withheld_import.h. One question to PostgreSQL or one work of the queue is outstanding at a time. The tick takes the next
 * step when it has been answered. */
#include "server/group/holds/withheld_import.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/recovery/held_back.h"
#include "storage/postgres/reader/archive.h"

#define PAGE_ENTRIES  2000
#define WORK_COMMANDS 512
#define RETRY_MS      2000

enum step {
    STEP_FLUSH,   /* Queued commands may still change the ledger. */
    STEP_FLUSHED, /* They have been applied. */
    STEP_PERSIST,
    STEP_READ,
    STEP_STORE,
};

/* One entry of the ledger. */
struct change {
    char sku[ID_SIZE_MAX + 1];
    int64_t units, departed;
};

struct withheld_import {
    struct group *group;
    enum step step;
    uint64_t term; /* in which this attempt began */
    bool must_restart, is_waiting;
    uint64_t retry_ms;
    uint64_t events_next; /* PostgreSQL must have the events before this one */
    uint32_t shard;       /* that is being read or stored */
    uint64_t before;      /* the next page ends before this event; 0: it is the first */
    struct text changes;  /* struct change, of this shard */
    size_t stored;        /* changes */
    struct submit_work work;
    struct submit_outcome outcomes[WORK_COMMANDS];
    struct log_repeat trouble;
};

static size_t count_changes(const struct withheld_import *w)
{
    return w->changes.len / sizeof(struct change);
}

static struct change *get_changes(const struct withheld_import *w)
{
    return (struct change *)(void *)w->changes.data;
}

static void begin_shard(struct withheld_import *w, uint32_t shard)
{
    w->step = STEP_READ;
    w->shard = shard;
    w->before = 0;
    w->stored = 0;
    text_clear(&w->changes);
}

static void retry_later(struct withheld_import *w)
{
    w->must_restart = true;
    w->retry_ms = uv_now(w->group->loop) + RETRY_MS;
}

/* ---- proposing ---- */

static void add_command(struct withheld_import *w, struct command *c)
{
    uint8_t encoded[COMMAND_SIZE_MAX];
    c->scope = STR_LITERAL("sys");
    size_t size = command_encode(c, encoded, sizeof encoded);
    CHECK(size > 0);
    CHECK(w->work.count < WORK_COMMANDS);
    uint32_t position = w->work.count++;
    if (submit_queue_add(w->group->queue, &w->work, position, encoded, size)) {
        w->work.remaining++;
        w->is_waiting = true;
    } else {
        retry_later(w);
    }
}

bool withheld_import_answered(struct withheld_import *w, const struct submit_work *work)
{
    if (work != &w->work) {
        return false;
    }
    for (uint32_t i = 0; i < work->count; i++) {
        if (work->outcomes[i].status != HOLDFAST__STATUS__STATUS_OK) {
            retry_later(w);
        }
    }
    w->is_waiting = false;
    return true;
}

/* The queue keeps its order, and asking for the format in force changes nothing. */
static void flush_queue(struct withheld_import *w)
{
    add_command(w, &(struct command){.kind = COMMAND_FORMAT_RAISE,
                                     .format_raise.format = group_format(w->group)});
    w->step = STEP_FLUSHED;
}

static void store_skus(struct withheld_import *w)
{
    const struct change *changes = get_changes(w);
    size_t count = count_changes(w);
    while (w->stored < count && w->work.count < WORK_COMMANDS && !w->must_restart) {
        const char *sku = changes[w->stored].sku;
        int64_t units = 0, departed = 0;
        for (; w->stored < count && strcmp(changes[w->stored].sku, sku) == 0; w->stored++) {
            units += changes[w->stored].units;
            departed += changes[w->stored].departed;
        }
        units = MIN(MAX(units, -STOCK_MAX), STOCK_MAX);
        add_command(w, &(struct command){
                           .kind = COMMAND_WITHHELD_IMPORT,
                           .withheld_import = {str_from(sku), units, MIN(departed, STOCK_MAX)}});
    }
}

static void complete_import(struct withheld_import *w)
{
    add_command(w, &(struct command){.kind = COMMAND_WITHHELD_IMPORT,
                                     .withheld_import.sku = STR_LITERAL("")});
}

static void store_or_advance(struct withheld_import *w)
{
    if (w->stored < count_changes(w)) {
        store_skus(w);
    } else if (w->shard + 1 < engine_shards(w->group->engine)) {
        begin_shard(w, w->shard + 1);
    } else {
        complete_import(w);
    }
}

/* ---- reading ---- */

static int compare_changes(const void *a, const void *b)
{
    return strcmp(((const struct change *)a)->sku, ((const struct change *)b)->sku);
}

static void add_page(struct withheld_import *w, const struct archive_answer *page)
{
    for (uint32_t i = 0; i < page->count; i++) {
        const Holdfast__StockChange *entry = page->entries[i].message;
        struct held_back held = {0};
        held_back_add_entry(&held, (enum stock_change_kind)entry->kind, entry->change,
                            str_from(entry->reason));
        struct change change = {.units = held.units, .departed = held.departed};
        struct sku_view sku;
        if (engine_get_sku(w->group->engine, str_from(entry->sku), &sku)) {
            CHECK(str_copy(change.sku, sizeof change.sku, sku.id));
            text_append(&w->changes, &change, sizeof change);
        }
        w->before = entry->sequence;
    }
    if (page->count < PAGE_ENTRIES) {
        if (count_changes(w) > 0) {
            qsort(get_changes(w), count_changes(w), sizeof(struct change), compare_changes);
        }
        w->step = STEP_STORE;
    }
}

static void read_page_cb(void *ctx, struct archive_answer *answer)
{
    struct withheld_import *w = ctx;
    w->is_waiting = false;
    if (answer->outcome == ARCHIVE_FOUND) {
        add_page(w, answer);
    } else if (!w->group->ended) {
        log_repeated(&w->trouble, LOG_LEVEL_WARN,
                     "cannot import the withheld units from PostgreSQL yet: %s", answer->reason);
        retry_later(w);
    }
    archive_answer_free(answer);
}

static void read_page(struct withheld_import *w)
{
    const struct group *g = w->group;
    const struct archive_history question = {.kind = HISTORY_HELD_BACK,
                                             .shard = w->shard,
                                             .limit = PAGE_ENTRIES,
                                             .before = w->before,
                                             .persisted = engine_events_acked(g->engine, w->shard)};
    w->is_waiting = true;
    archive_list_history(g->archive, &question, read_page_cb, w);
}

/* ---- the steps ---- */

static void take_step(struct withheld_import *w)
{
    const struct engine *e = w->group->engine;
    w->work = (struct submit_work){.outcomes = w->outcomes};
    if (!engine_has_database(e)) { /* It was told so after the raise. */
        complete_import(w);
        return;
    }
    switch (w->step) {
    case STEP_FLUSH:
        flush_queue(w);
        break;
    case STEP_FLUSHED:
        w->events_next = engine_events_next(e);
        w->step = STEP_PERSIST;
        break;
    case STEP_PERSIST:
        if (engine_events_first(e) >= w->events_next) {
            begin_shard(w, 0);
        }
        break;
    case STEP_READ:
        read_page(w);
        break;
    case STEP_STORE:
        store_or_advance(w);
        break;
    }
}

void withheld_import_tick(struct withheld_import *w, uint64_t now_ms)
{
    const struct group *g = w->group;
    if (w->is_waiting || now_ms < w->retry_ms) {
        return;
    }
    if (g->role != REPLICA_LEADER || !g->ready || !engine_awaits_withheld(g->engine)) {
        return;
    }
    if (g->archive == NULL && engine_has_database(g->engine)) {
        return;
    }
    if (w->must_restart || w->term != g->term) {
        w->must_restart = false;
        w->term = g->term;
        w->step = STEP_FLUSH;
    }
    take_step(w);
}

void withheld_import_restart(struct withheld_import *w)
{
    w->must_restart = true;
}

struct withheld_import *withheld_import_create(struct group *g)
{
    struct withheld_import *w = check_calloc(1, sizeof *w);
    w->group = g;
    w->changes = TEXT_INIT;
    return w;
}

void withheld_import_destroy(struct withheld_import *w)
{
    text_close(&w->changes);
    free(w);
}
