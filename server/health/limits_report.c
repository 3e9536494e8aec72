#include "server/health/limits_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/metrics.h"
#include "engine/cluster/limits.h"
#include "engine/state/status.h"
#include "engine/views.h"

#define NAME_SIZE 32

#define POSTGRES "see why PostgreSQL is behind: holdfastctl persist status"

/* "`name` is reached: 10 of 10 `records`; `refused`: `remedy`" */
static const struct words {
    const char *name; /* as an administrator calls it */
    const char *records;
    const char *refused;
    const char *remedy; /* other than raising the limit; NULL: there is none */
    bool refuses_orders;
} words[] = {
    [LIMIT_SKUS] = {"skus-max", "SKUs", "new SKUs are refused", NULL, false},
    [LIMIT_SALES] = {"sales-max", "sales", "new sales are refused", NULL, false},
    [LIMIT_USERS] = {"users-max", "users", "orders from new users are refused", NULL, true},
    [LIMIT_ELIGIBILITIES] = {"eligibilities-max", "eligibilities and buyers of all sales",
                             "orders from new buyers are refused", NULL, true},
    [LIMIT_ORDERS] = {"orders-max", "orders", "new orders are refused", NULL, true},
    [LIMIT_IDEMPOTENCY] = {"idempotency-max", "idempotency keys",
                           "requests that would create no order are told to retry later", NULL,
                           false},
    [LIMIT_LEASES] = {"leases-max", "leases", "new leases are refused", NULL, false},
    [LIMIT_EVENTS] = {"events-max", "events not yet in PostgreSQL", "new orders are refused",
                      POSTGRES, true},
    [LIMIT_RETURNS] = {"the limit on payments to refund", "payments",
                       "further ones are refused until the payment platform reports them again",
                       "refund some, then run holdfastctl payment returned", false},
    [LIMIT_SALE_CHANGES] = {"the limit on changes to sales", "changes not yet in PostgreSQL",
                            "changes to sales are refused", POSTGRES, false},
};
_Static_assert(ARRAY_COUNT(words) == LIMITS_COUNT + 1, "words for each limit");

static void advise_raise(enum engine_limit limit, struct text *t)
{
    text_appendf(t, "; to raise %s, configure a higher value and restart the nodes one at a time",
                 words[limit].remedy != NULL ? "the limit" : "it");
}

/* The part of events-max that unpaid orders reserve, each for the event of its end. */
static uint64_t count_reserved_events(const struct engine *e, const struct limit_use *u)
{
    return u->used - (engine_events_next(e) - engine_events_first(e));
}

/* Appends what is so and what to do, or nothing if there is room. */
static void advise(const struct engine *e, const struct limit_use *u, struct text *t)
{
    const struct words *w = &words[u->limit];
    bool reached = u->level == LIMIT_LEVEL_REACHED;
    if (u->level == LIMIT_LEVEL_ROOM) {
        return;
    }
    text_appendf(t, "%s is %s: %" PRIu64 " of %" PRIu64 " %s. %s%s", w->name,
                 reached ? "reached" : "nearly reached", u->used, u->max, w->records,
                 reached ? "Now " : "When it is reached, ", w->refused);
    /* If they have most of it, PostgreSQL is not the cause. */
    if (u->limit == LIMIT_EVENTS && count_reserved_events(e, u) > u->used * 3 / 4) {
        text_appendf(t, "; unpaid orders reserve %" PRIu64 " of them", count_reserved_events(e, u));
    } else if (w->remedy != NULL) {
        text_appendf(t, "; %s", w->remedy);
    }
    if (u->limit <= LIMIT_EVENTS) {
        advise_raise(u->limit, t);
    }
}

void limits_report_fill(const struct engine *e, Holdfast__NodeStatusResult *m, struct arena *arena)
{
    struct limit_use uses[LIMITS_COUNT];
    struct command_limits room;
    if (!engine_initialized(e)) {
        return;
    }
    engine_read_limits(e, uses);
    engine_get_room(e, &room);
    m->limits = arena_alloc(arena, LIMITS_COUNT * sizeof(void *));
    for (size_t i = 0; i < LIMITS_COUNT; i++) {
        Holdfast__LimitUse *to = arena_alloc(arena, sizeof *to);
        holdfast__limit_use__init(to);
        to->name = arena_alloc(arena, NAME_SIZE);
        snprintf(to->name, NAME_SIZE, "%s", engine_limit_name(uses[i].limit));
        to->used = uses[i].used;
        to->max = uses[i].max;
        to->level = (uint32_t)uses[i].level;
        to->room = uses[i].limit <= LIMIT_EVENTS ? command_limits_get(&room, uses[i].limit) : 0;
        to->refuses_orders = words[uses[i].limit].refuses_orders;
        struct text advice = TEXT_INIT;
        advise(e, &uses[i], &advice);
        to->advice = arena_alloc(arena, advice.len + 1);
        memcpy(to->advice, text_cstring(&advice), advice.len + 1);
        text_close(&advice);
        m->limits[m->n_limits++] = to;
    }
}

void limits_report_write_lines(const struct engine *e, struct text *lines)
{
    struct limit_use uses[LIMITS_COUNT];
    if (!engine_initialized(e)) {
        return;
    }
    engine_read_limits(e, uses);
    for (size_t i = 0; i < LIMITS_COUNT; i++) {
        if (uses[i].level != LIMIT_LEVEL_ROOM) {
            text_appendf(lines, "[!]");
            advise(e, &uses[i], lines);
            text_appendf(lines, "\n");
        }
    }
}

void limits_report_write_metrics(const struct engine *e, struct text *t)
{
    static const struct {
        const char *name, *type, *help;
    } families[] = {
        {"holdfast_limit_used", "gauge",
         "How much of each limit of the cluster is used. Labels: limit."},
        {"holdfast_limit_max", "gauge", "Maximum of each limit of the cluster. Labels: limit."},
        {"holdfast_limit_level", "gauge",
         "State of each limit: 0 not near, 1 nearly reached, 2 reached. Labels: limit."},
    };
    struct limit_use uses[LIMITS_COUNT];
    if (!engine_initialized(e)) {
        return;
    }
    engine_read_limits(e, uses);
    for (size_t f = 0; f < ARRAY_COUNT(families); f++) {
        metrics_family(t, families[f].name, families[f].type, families[f].help);
        for (size_t i = 0; i < LIMITS_COUNT; i++) {
            const uint64_t values[] = {uses[i].used, uses[i].max, uses[i].level};
            char labels[64];
            snprintf(labels, sizeof labels, "limit=\"%s\"", engine_limit_name(uses[i].limit));
            metrics_sample_u64(t, families[f].name, labels, values[f]);
        }
    }
}
