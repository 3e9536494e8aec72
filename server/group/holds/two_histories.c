/* See two_histories.h. */
#include "server/group/holds/two_histories.h"

#include <stdlib.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/log.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "server/group/holds/hold.h"
#include "storage/postgres/reader/archive.h"
#include "storage/postgres/writer/stray_writer.h"

#define STRAYS_RETRY_MS 2000

enum state : uint8_t { FOLLOWING, UNVERIFIED, START_HOLD, SELLING, CONFIRMING, HELD, OVERRULED };

struct two_histories {
    struct group *group;
    enum state state;
    enum persist_history history; /* as of the last tick */
    uint64_t sold_ms;             /* when a leader last advanced the cluster's time, or 0 */
    int64_t seen_selling_ms; /* the cluster time of the last such entry since the start, or 0 */
    uint64_t wait_until_ms;  /* for the first comparison */
    uint64_t stored_ms;      /* when the hold was last proposed */

    struct replica_read confirmation;
    uint64_t confirming_term; /* of the confirmation under way, or 0 */
    uint64_t confirmed_term;

    struct {
        struct stray_writer *writer; /* NULL unless HELD or OVERRULED */
        uint64_t retry_ms;
    } strays[SERVERS_MAX];
    bool has_unrecorded_strays;
    struct log_repeat trouble;
};

/* ---- storing the hold ---- */

static bool is_restored(const struct group *g)
{
    return engine_hold(g->engine) == HOLD_REASON_RESTORE;
}

static void store_hold(struct two_histories *h)
{
    if (hold_store_rollback(h->group)) {
        h->stored_ms = uv_now(h->group->loop);
    }
}

/* A node of the other history can have entries with the same indexes and term as ours. Raft then sends it only the later ones.
 * Without the hold among those, it would sell as a leader, because PostgreSQL has its history. */
static void store_hold_again(struct two_histories *h, uint64_t now_ms)
{
    if (h->state == HELD && !hold_is_released(h->group) &&
        now_ms - h->stored_ms >= NODE_IDLE_BATCH_MS) {
        store_hold(h);
    }
}

/* ---- the states ---- */

static void enter(struct two_histories *h, enum state state)
{
    struct group *g = h->group;
    bool is_split = state == HELD || state == OVERRULED;
    h->state = state;
    h->has_unrecorded_strays = is_split;
    g->has_history_hold = state == HELD;
    g->has_start_hold = state == START_HOLD;
    for (size_t i = 0; i < g->config.postgres->count; i++) {
        stray_writer_destroy(h->strays[i].writer);
        h->strays[i].writer =
            is_split ? stray_writer_create(g->config.postgres->items[i].url) : NULL;
    }
    if (g->archive != NULL && !g->ended) {
        archive_refuse(g->archive,
                       is_split ? "the database has another history of this cluster" : NULL);
    }
}

static void update_history(struct two_histories *h)
{
    struct group *g = h->group;
    h->history = persist_driver_history(g->persist, g->engine);
    g->doubts_database =
        h->history == PERSIST_HISTORY_OTHER || !persist_driver_has_compared(g->persist, 0);
}

static void begin_hold(struct two_histories *h)
{
    struct group *g = h->group;
    enter(h, HELD);
    hold_begin(g);
    store_hold(h);
    log_error("the cluster is on hold: " ADVICE_TWO_HISTORIES);
}

/* ---- after a start of the whole cluster ---- */

static bool is_unverified(const struct two_histories *h)
{
    return h->state == UNVERIFIED || h->state == START_HOLD;
}

static void end_start_hold(struct two_histories *h, const char *reason)
{
    if (h->state == START_HOLD) {
        log_info("orders are accepted again: %s", reason);
    }
    enter(h, SELLING);
}

static void verify_start(struct two_histories *h)
{
    struct group *g = h->group;
    if (h->history == PERSIST_HISTORY_OTHER) {
        enter(h, CONFIRMING);
    } else if (h->history == PERSIST_HISTORY_SAME) {
        end_start_hold(h, "PostgreSQL has the same history");
    } else if (h->state == UNVERIFIED && uv_now(g->loop) >= h->wait_until_ms) {
        enter(h, START_HOLD);
        hold_begin(g);
        log_warn("the cluster is on hold: " ADVICE_START_HOLD);
    }
}

bool two_histories_needs_peers(const struct two_histories *h)
{
    return is_unverified(h);
}

/* This leader's time has not advanced since its start. A peer that saw a later time has entries that this leader has forgotten,
 * and one that saw only a much earlier time was cut off, and cannot know. */
void two_histories_note_peer(struct two_histories *h, const Holdfast__NodeStatusResult *peer)
{
    int64_t own_ms = engine_time_ms(h->group->engine);
    bool saw_the_end = peer->seen_selling_ms != 0 && peer->seen_selling_ms <= own_ms &&
                       peer->seen_selling_ms >= own_ms - TWO_HISTORIES_WAIT_MS;
    if (is_unverified(h) && saw_the_end) {
        h->wait_until_ms = 0;
        end_start_hold(h, "another node has kept running");
    }
}

/* ---- leading ---- */

void two_histories_lead(struct two_histories *h)
{
    const struct group *g = h->group;
    uint64_t now_ms = uv_now(g->loop);
    bool was_selling = h->sold_ms != 0 && now_ms - h->sold_ms < TWO_HISTORIES_WAIT_MS;
    bool waits = !was_selling && engine_initialized(g->engine);
    h->wait_until_ms = waits ? now_ms + TWO_HISTORIES_WAIT_MS : 0;
    update_history(h);
    if (engine_has_rollback_hold(g->engine)) {
        begin_hold(h);
    } else if (h->seen_selling_ms == 0 && engine_initialized(g->engine) && !is_restored(g) &&
               h->history != PERSIST_HISTORY_SAME) {
        enter(h, UNVERIFIED);
    } else {
        enter(h, SELLING);
    }
}

void two_histories_follow(struct two_histories *h)
{
    enter(h, FOLLOWING);
}

void two_histories_note_selling(struct two_histories *h, uint64_t index)
{
    const struct group *g = h->group;
    h->sold_ms = uv_now(g->loop);
    /* After a rollback, an entry from the disk can have the term of the current leader. */
    if (index > g->loaded_index) {
        h->seen_selling_ms = engine_time_ms(g->engine);
    }
    if (h->state == HELD && hold_is_released(g)) {
        enter(h, OVERRULED);
    } else if (h->state == START_HOLD && hold_is_released(g)) {
        enter(h, SELLING);
    }
}

static void confirm_leadership_cb(struct replica_read *read, enum replica_status status)
{
    struct two_histories *h = container_of(read, struct two_histories, confirmation);
    h->confirmed_term = status == REPLICA_OK ? h->confirming_term : 0;
    h->confirming_term = 0;
}

/* A later leader that has written to PostgreSQL was elected by a majority before this is asked. */
static void confirm_leadership(struct two_histories *h)
{
    const struct group *g = h->group;
    if (h->confirmed_term == g->term) {
        h->confirmed_term = 0;
        begin_hold(h);
    } else if (h->confirming_term == 0) {
        h->confirming_term = g->term;
        if (replica_read(g->replica, &h->confirmation, confirm_leadership_cb) != REPLICA_OK) {
            h->confirming_term = 0;
        }
    }
}

static void record_strays(struct two_histories *h, uint64_t now_ms)
{
    const struct group *g = h->group;
    h->has_unrecorded_strays = false;
    for (size_t i = 0; i < g->config.postgres->count && h->history != PERSIST_HISTORY_SAME; i++) {
        if (now_ms < h->strays[i].retry_ms || h->history != PERSIST_HISTORY_OTHER) {
            h->has_unrecorded_strays = true;
            continue;
        }
        enum stray_progress progress = stray_writer_tick(h->strays[i].writer, g->engine, now_ms);
        h->has_unrecorded_strays = h->has_unrecorded_strays || progress != STRAYS_RECORDED;
        if (progress == STRAYS_FAILED) {
            h->strays[i].retry_ms = now_ms + STRAYS_RETRY_MS;
            log_repeated(&h->trouble, LOG_LEVEL_WARN,
                         "cannot record the changes since the rollback in PostgreSQL: %s",
                         stray_writer_error(h->strays[i].writer));
        }
    }
}

void two_histories_tick(struct two_histories *h, uint64_t now_ms)
{
    const struct group *g = h->group;
    if (h->state == FOLLOWING) {
        return;
    }
    update_history(h);
    if (is_unverified(h)) {
        verify_start(h);
        return;
    }
    /* A restore's hold that is about to end cannot take the place of this one. */
    bool is_resuming = is_restored(g) && hold_is_released(g);
    /* Neither an overruled hold nor one within a restore's hold is in the state, so they end when the histories agree. */
    bool is_unstored = h->state == OVERRULED || (h->state == HELD && is_restored(g));
    if (h->state == SELLING && h->history == PERSIST_HISTORY_OTHER && !is_resuming) {
        enter(h, CONFIRMING);
    } else if (is_unstored && h->history == PERSIST_HISTORY_SAME) {
        enter(h, SELLING);
    }
    if (h->state == CONFIRMING) {
        confirm_leadership(h);
    } else if (h->state != SELLING) {
        store_hold_again(h, uv_now(g->loop));
        record_strays(h, now_ms);
    }
}

/* ---- what others ask ---- */

bool two_histories_is_undecided(const struct two_histories *h)
{
    if (h->state != SELLING) {
        return h->state == CONFIRMING || h->state == UNVERIFIED;
    }
    if (h->history == PERSIST_HISTORY_PENDING) {
        return uv_now(h->group->loop) < h->wait_until_ms;
    }
    return h->history == PERSIST_HISTORY_OTHER && !is_restored(h->group);
}

void two_histories_put_status(const struct two_histories *h, Holdfast__NodeStatusResult *status)
{
    status->two_histories = h->state == HELD || h->state == OVERRULED;
    status->history_hold = h->state == HELD;
    status->unrecorded_strays = h->has_unrecorded_strays;
    status->start_hold = h->state == START_HOLD;
    status->seen_selling_ms = h->seen_selling_ms;
}

struct two_histories *two_histories_create(struct group *g)
{
    struct two_histories *h = check_calloc(1, sizeof *h);
    h->group = g;
    return h;
}

void two_histories_destroy(struct two_histories *h)
{
    enter(h, FOLLOWING);
    free(h);
}
