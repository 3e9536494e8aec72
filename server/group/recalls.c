/* See recalls.h. Each order that is being recalled has one place:
 *
 *     free ──command──▶ wanted ──turn──▶ reading ──found, absent──▶ proposed ──applied──▶ free
 *                          ▲                │ away                      │ read too early: wanted
 *                          └── a second ────┴────────▶ failed ◀─────────┘ no room, does not fit
 *
 * An order that finds no room while recalled orders are leaving is wanted again. It is read when its turn has come or after a
 * second, and is given up when its command no longer comes.
 *
 * While all places are taken, an order waits: its command is BUSY and comes again. The totals of a user take the place of the
 * order that needs them.
 *
 * An order that was read for a user who does not own it is not proposed, and its place is free again. Its owner is noted
 * elsewhere, because another order can take the place before the command comes again. */
#include "server/group/recalls.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/format_rules.h"
#include "proto/record/order_id.h"
#include "server/group/user_totals.h"
#include "storage/postgres/reader/archive.h"

#define FAILED_MS    1000 /* commands that come again meanwhile are told at once */
#define ABANDONED_MS 2000 /* twice the longest wait of a client after BUSY */

/* Then an order is tried anyway: it may need less room than the engine assumes. */
#define ROOM_WAIT_MS 1000

#define OWNERS_MAX 1024 /* the oldest note gives way, and its order is read again */
#define OWNER_MS   5000 /* a note is valid for so long: an erasure changes the owner */

struct owner_note {
    uint64_t order, until_ms;
    char user[ID_SIZE_MAX + 1];
};

enum recall_state { RECALL_FREE, RECALL_WANTED, RECALL_READING, RECALL_PROPOSED, RECALL_FAILED };

struct recall {
    struct recalls *owner;
    enum recall_state state;
    uint64_t order;
    uint64_t read_index; /* it was not in memory then, and is read after it */
    uint64_t asked_ms;   /* when a command last came for it */
    uint64_t ticket;     /* the lowest gets the next room in memory */
    uint64_t retry_ms;   /* it waits for room no longer than until then */
    uint64_t failed_ms;
    bool lacks_room;             /* it was read before, and has had to wait for room */
    char asker[ID_SIZE_MAX + 1]; /* the user who must own it; empty: anybody may */
    struct reply refusal;        /* RECALL_FAILED: what commands get */
    bool absent;                 /* RECALL_PROPOSED: PostgreSQL does not have it */
    bool of_user;                /* the order is in memory, and these are wanted: */
    struct user_totals totals;
    struct submit_work work;
    struct submit_outcome outcome;
};

struct recalls {
    struct group *group;
    uint32_t wanted, reading; /* the places in these states */
    /* The search for a free place begins here, so that a failure is remembered for as long as possible. */
    uint32_t next;
    uint64_t tickets;
    struct recall_figures figures;
    uint64_t orders[RECALLS_MAX]; /* the order of each place, close together for the search */
    struct recall places[RECALLS_MAX];
    struct owner_note owners[OWNERS_MAX];
};

static bool is_taken(const struct recall *x)
{
    return x->state != RECALL_FREE && x->state != RECALL_FAILED;
}

/* Returns the place that the order has or last had, or else a free one. NULL: all are taken. */
static struct recall *place_of(struct recalls *r, uint64_t order)
{
    for (uint32_t i = 0; i < RECALLS_MAX; i++) {
        if (r->orders[i] == order) {
            return &r->places[i];
        }
    }
    for (uint32_t i = 0; i < RECALLS_MAX; i++) {
        struct recall *x = &r->places[(r->next + i) % RECALLS_MAX];
        if (!is_taken(x)) {
            return x;
        }
    }
    return NULL;
}

static void take_place(struct recalls *r, struct recall *x, uint64_t order, struct str asker)
{
    uint32_t place = (uint32_t)(x - r->places);
    r->next = place + 1;
    r->orders[place] = x->order = order;
    x->owner = r;
    x->of_user = x->lacks_room = false;
    x->ticket = ++r->tickets;
    (void)str_copy(x->asker, sizeof x->asker, asker);
}

static void want(struct recall *x)
{
    x->state = RECALL_WANTED;
    x->owner->wanted++;
}

static void wait_for_room(struct recall *x)
{
    x->lacks_room = true;
    x->retry_ms = uv_now(x->owner->group->loop) + ROOM_WAIT_MS;
    want(x);
}

static void fail(struct recall *x, const struct reply *refusal)
{
    x->state = RECALL_FAILED;
    x->failed_ms = uv_now(x->owner->group->loop);
    x->refusal = *refusal;
}

static bool has_just_failed(const struct recall *x, uint64_t order)
{
    return x->state == RECALL_FAILED && x->order == order &&
           uv_now(x->owner->group->loop) - x->failed_ms < FAILED_MS;
}

static void fail_away(struct recall *x)
{
    fail(x, &(struct reply){.result = RESULT_ARCHIVED, .order = x->order});
}

/* The recall whose own command this work is; NULL: it is a client's. */
static struct recall *recall_of(struct recalls *r, const struct submit_work *work)
{
    uintptr_t offset = (uintptr_t)work - (uintptr_t)r->places;
    return offset < sizeof r->places ? &r->places[offset / sizeof r->places[0]] : NULL;
}

static void note_owner(struct recalls *r, uint64_t order, struct str user)
{
    struct owner_note *note = &r->owners[r->figures.forbidden_total++ % OWNERS_MAX];
    note->order = order;
    note->until_ms = uv_now(r->group->loop) + OWNER_MS;
    (void)str_copy(note->user, sizeof note->user, user);
}

static bool is_stranger(struct str asker, struct str owner)
{
    return asker.len > 0 && !str_equal(asker, owner);
}

static bool is_known_stranger(const struct recalls *r, uint64_t order, struct str asker)
{
    for (uint32_t i = 0; asker.len > 0 && i < OWNERS_MAX; i++) {
        const struct owner_note *note = &r->owners[i];
        if (note->order == order && uv_now(r->group->loop) < note->until_ms) {
            return is_stranger(asker, str_from(note->user));
        }
    }
    return false;
}

Holdfast__Status recalls_answer(struct recalls *r, const struct submit_work *work,
                                struct reply *reply)
{
    const struct group *g = r->group;
    bool away = g->archive == NULL && !engine_has_every_order(g->engine);
    if (recall_of(r, work) != NULL || away) {
        r->figures.away_total += away ? 1 : 0;
        return HOLDFAST__STATUS__STATUS_OK; /* as it is */
    }
    struct str asker = engine_wanted_owner(g->engine, reply->order);
    if (is_known_stranger(r, reply->order, asker)) {
        reply->result = RESULT_FORBIDDEN;
        reply->flags |= REPLY_STOCK_HIDDEN; /* the reply has no figures */
        reply->order = 0;
        return HOLDFAST__STATUS__STATUS_OK;
    }
    struct recall *x = place_of(r, reply->order);
    if (x == NULL) {
        return HOLDFAST__STATUS__STATUS_BUSY;
    }
    if (has_just_failed(x, reply->order)) {
        reply->result = x->refusal.result;
        reply->detail = x->refusal.detail;
        return HOLDFAST__STATUS__STATUS_OK;
    }
    if (!is_taken(x)) {
        take_place(r, x, reply->order, asker);
        if (asker.len == 0) {
            /* Usually a command's second order, because recalls_hold begins the first. It must come before that one leaves. */
            x->ticket = 0;
        }
        x->of_user = reply->detail == ARCHIVED_USER;
        if (x->of_user) {
            user_totals_init(&x->totals, engine_wanted_user(g->engine));
        }
        want(x);
    }
    x->asked_ms = uv_now(g->loop);
    return HOLDFAST__STATUS__STATUS_BUSY;
}

bool recalls_hold(struct recalls *r, const struct command *c)
{
    static struct order_view view;
    const struct group *g = r->group;
    uint64_t order = command_order(c);
    if (order == 0 || c->kind == COMMAND_NOTE) {
        return false;
    }
    /* A user's command goes through the log first, where recalls_answer can refuse a stranger. */
    bool needs_recall = g->archive != NULL && g->ready && command_owner(c).len == 0 &&
                        engine_order_is_archived(g->engine, order);
    if (!needs_recall && r->wanted + r->reading == 0) {
        return false;
    }
    if (engine_knows_key(g->engine, c->scope, c->key)) {
        return false; /* Its stored reply needs no order. */
    }
    struct recall *x = place_of(r, order);
    if (x == NULL) {
        return !engine_get_order(g->engine, order, &view);
    }
    if (needs_recall && !is_taken(x) && !has_just_failed(x, order)) {
        take_place(r, x, order, STR_LITERAL(""));
        want(x);
    }
    x->asked_ms = uv_now(g->loop);
    return x->state == RECALL_WANTED || x->state == RECALL_READING;
}

/* ---- proposing ---- */

/* Returns false when the row is none that an order can have left. */
static bool make_command(const struct recall *x, const struct archive_answer *answer,
                         struct command *c)
{
    struct order_view *o = &c->order_recall.order;
    *c = (struct command){.kind = COMMAND_ORDER_RECALL, .scope = STR_LITERAL("sys")};
    if (x->of_user) {
        c->kind = COMMAND_USER_RECALL;
        c->user_recall = user_totals_command(&x->totals, x->read_index);
        return true;
    }
    c->order_recall.read_index = x->read_index;
    if (answer->outcome == ARCHIVE_ABSENT) {
        o->id = x->order;
        return true;
    }
    *o = answer->orders[0];
    if (!format_has_rule(engine_format(x->owner->group->engine), RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        o->has_platform_refund = false;
    }
    if (o->status != ORDER_PAID && o->status != ORDER_REFUND_DUE) {
        o->refunded_amount = 0;
    }
    for (uint32_t i = 0; i < o->lines_count && o->status != ORDER_PAID; i++) {
        o->lines[i].refunded = 0;
    }
    return o->status != ORDER_NONE;
}

static void report_unfit(const struct recall *x)
{
    static struct log_repeat repeat;
    char id[ORDER_ID_TEXT_SIZE];
    order_id_format(x->order, id);
    log_repeated(&repeat, LOG_LEVEL_ERROR,
                 "order %s cannot be loaded from PostgreSQL: its row does not match the cluster's "
                 "data for its sale and SKUs. Was it changed by hand?",
                 id);
}

/* Returns the size of the command, or 0 if the row is none that an order can have left. */
static size_t encode(const struct recall *x, const struct archive_answer *answer,
                     uint8_t encoded[static COMMAND_SIZE_MAX])
{
    struct command c;
    return make_command(x, answer, &c) ? command_encode(&c, encoded, COMMAND_SIZE_MAX) : 0;
}

static void propose(struct recall *x, const struct archive_answer *answer)
{
    static const struct archive_answer lost = {.outcome = ARCHIVE_ABSENT};
    struct group *g = x->owner->group;
    uint8_t encoded[COMMAND_SIZE_MAX];
    size_t size = encode(x, answer, encoded);
    if (size == 0 && !x->of_user && engine_order_predates_loss(g->engine, x->order)) {
        answer = &lost; /* For example, the row is still unpaid because its payment was lost. */
        size = encode(x, answer, encoded);
    }
    if (size == 0) {
        report_unfit(x);
        x->owner->figures.refused_total++;
        fail_away(x);
        return;
    }
    FAILPOINT("recall/before-propose", "an order was read from PostgreSQL, nobody knows of it yet");
    x->absent = answer->outcome == ARCHIVE_ABSENT;
    x->work = (struct submit_work){.count = 1, .remaining = 1, .outcomes = &x->outcome};
    x->state =
        submit_queue_add(g->queue, &x->work, 0, encoded, size) ? RECALL_PROPOSED : RECALL_FREE;
}

/* The order was read for the first time, and an earlier one is waiting for room. */
static bool would_jump_queue(const struct recall *x)
{
    const struct recalls *r = x->owner;
    for (uint32_t i = 0; !x->of_user && !x->lacks_room && r->wanted > 0 && i < RECALLS_MAX; i++) {
        const struct recall *other = &r->places[i];
        if (other->state == RECALL_WANTED && other->lacks_room && other->ticket < x->ticket) {
            return true;
        }
    }
    return false;
}

static void read_cb(void *ctx, struct archive_answer *answer)
{
    struct recall *x = ctx;
    const struct group *g = x->owner->group;
    x->owner->reading--;
    if (g->ended || g->role != REPLICA_LEADER || !g->ready) {
        x->state = RECALL_FREE;
    } else if (answer->outcome == ARCHIVE_AWAY) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN,
                     "an archived order is needed, but PostgreSQL cannot be read: %s",
                     answer->reason);
        x->owner->figures.away_total++;
        fail_away(x);
    } else if (x->of_user && !user_totals_add(&x->totals, g->engine, answer)) {
        x->owner->reading++;
        user_totals_read(&x->totals, g, read_cb, x);
    } else if (!x->of_user && answer->outcome == ARCHIVE_FOUND &&
               is_stranger(str_from(x->asker), answer->orders[0].user)) {
        note_owner(x->owner, x->order, answer->orders[0].user);
        x->state = RECALL_FREE;
    } else if (answer->outcome == ARCHIVE_FOUND && would_jump_queue(x)) {
        wait_for_room(x);
    } else {
        propose(x, answer);
    }
    archive_answer_free(answer);
}

static void start_read(struct recalls *r, struct recall *x)
{
    const struct group *g = r->group;
    r->wanted--;
    x->state = RECALL_READING;
    x->read_index = engine_index(g->engine);
    if (!x->of_user && engine_has_every_order(g->engine)) { /* what is not in memory is nowhere */
        const struct archive_answer none = {.outcome = ARCHIVE_ABSENT};
        propose(x, &none);
        return;
    }
    if (g->archive == NULL) { /* one has left since it was wanted */
        fail_away(x);
        return;
    }
    r->reading++;
    if (x->of_user) {
        user_totals_restart(&x->totals);
        user_totals_read(&x->totals, g, read_cb, x);
        return;
    }
    archive_get_order(g->archive, x->order,
                      engine_events_acked(g->engine, order_id_shard(x->order)), DETAIL_SHELF,
                      read_cb, x);
}

static bool is_still_wanted(const struct recall *x)
{
    static struct order_view view;
    const struct group *g = x->owner->group;
    if (g->ended || g->role != REPLICA_LEADER || uv_now(g->loop) - x->asked_ms > ABANDONED_MS) {
        return false;
    }
    return x->of_user || !engine_get_order(g->engine, x->order, &view);
}

/* Returns the order that gets the next room in memory. NULL: none waits, or those on their way need all the room. */
static struct recall *next_for_room(struct recalls *r)
{
    struct recall *first = NULL;
    uint32_t coming = 0;
    for (uint32_t i = 0; i < RECALLS_MAX; i++) {
        struct recall *x = &r->places[i];
        if (x->state == RECALL_WANTED && (first == NULL || x->ticket < first->ticket)) {
            first = x;
        } else if ((x->state == RECALL_READING || x->state == RECALL_PROPOSED) && !x->of_user) {
            coming++;
        }
    }
    return coming < engine_recall_room(r->group->engine) ? first : NULL;
}

void recalls_turn(struct recalls *r)
{
    for (uint32_t i = 0; r->wanted > 0 && i < RECALLS_MAX; i++) {
        struct recall *x = &r->places[i];
        if (x->state != RECALL_WANTED) {
            continue;
        }
        if (!is_still_wanted(x)) {
            r->wanted--;
            x->state = RECALL_FREE;
        } else if (!x->lacks_room) {
            start_read(r, x);
        }
    }
    for (struct recall *x; r->wanted > 0 && (x = next_for_room(r)) != NULL;) {
        start_read(r, x);
    }
    /* These come last, so that they do not take the room of an order whose turn it is. */
    for (uint32_t i = 0; r->wanted > 0 && i < RECALLS_MAX; i++) {
        struct recall *x = &r->places[i];
        if (x->state == RECALL_WANTED && uv_now(r->group->loop) >= x->retry_ms) {
            start_read(r, x);
        }
    }
}

bool recalls_answered(struct recalls *r, struct submit_work *work)
{
    struct recall *x = recall_of(r, work);
    if (x == NULL) {
        return false;
    }
    struct reply reply;
    x->state = RECALL_FREE;
    if (x->outcome.status != HOLDFAST__STATUS__STATUS_OK) {
        return true; /* leadership was lost: another leader recalls it */
    }
    CHECK(reply_decode(&reply, x->outcome.reply, sizeof x->outcome.reply) == 0);
    if (reply.result == RESULT_CAPACITY && engine_can_evict_orders(r->group->engine)) {
        /* There will be room soon. What does not wait for it is read again when its command comes again. */
        if (!x->of_user && engine_recall_room(r->group->engine) != UINT32_MAX) {
            wait_for_room(x);
        }
        return true;
    }
    if (reply.result == RESULT_OK) {
        r->figures.recalled_total += x->absent || x->of_user ? 0 : 1;
        r->figures.absent_total += x->absent ? 1 : 0;
    } else if (reply.result == RESULT_ARCHIVED) {
        want(x); /* it came back and left once more since it was read */
    } else {
        r->figures.refused_total++;
        if (reply.result != RESULT_CAPACITY && reply.result != RESULT_BACKLOG_FULL) {
            report_unfit(x);
            reply.result = RESULT_ARCHIVED;
        }
        fail(x, &reply);
    }
    return true;
}

const struct recall_figures *recalls_figures(const struct recalls *r)
{
    return &r->figures;
}

struct recalls *recalls_create(struct group *g)
{
    struct recalls *r = check_calloc(1, sizeof *r);
    r->group = g;
    return r;
}

void recalls_destroy(struct recalls *r)
{
    free(r);
}
