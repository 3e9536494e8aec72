/* See warehouse_client.h. */
#include "tests/sim/workload/warehouse_client.h"

#include <inttypes.h>
#include <sys/param.h>

#include "engine/state/status.h"
#include "proto/format.h"
#include "tests/sim/workload/workload.h"
#include "tests/unit/engine/warehouse/days.h"

#define REPLY_LOST_ONE_IN 16
#define RETRY_DELAY_US    5000

/* One submission of a command. */
struct attempt {
    const struct sim_node *node;
    uint64_t term, index;
    bool is_applied;  /* by any node; `reply` is valid */
    bool is_answered; /* the node has applied it while it was still the leader */
    struct reply reply;
};

struct sim_warehouse {
    struct shop_backend backend;
    struct sim *sim;
    struct prng prng;
    int64_t retention_ms; /* of idempotency keys, and of finished orders in memory */
    struct attempt attempt;
};

/* ---- waiting ---- */

static void advance(struct sim *s)
{
    if (!sim_advance(s)) {
        sim_violation(s, "the warehouse gets no reply although the faults have healed");
    }
}

static struct engine *engine_of(const struct sim_node *n)
{
    return n->sim->options.machine->engine(n->machine);
}

static struct sim_node *wait_for_leader(struct sim *s)
{
    struct sim_node *n;
    while ((n = sim_leader(s)) == NULL || !sim_clock_can_stamp(n)) {
        advance(s);
    }
    return n;
}

/* Waits until the last attempt is applied, or can no longer be. */
static void wait_for_outcome(struct sim_warehouse *w)
{
    while (!w->attempt.is_applied) {
        const struct sim_node *n = sim_leader(w->sim);
        if (n != NULL && driver_get_state(n->driver).term > w->attempt.term) {
            return;
        }
        advance(w->sim);
    }
}

static void wait_to_retry(struct sim *s)
{
    for (uint64_t end_us = s->now_us + RETRY_DELAY_US; s->now_us < end_us;) {
        advance(s);
    }
}

/* Any node will do that has applied the index, and whose retired orders can be read from the database. */
static const struct engine *wait_for_engine(struct sim_warehouse *w, uint64_t index)
{
    struct sim *s = w->sim;
    for (uint64_t i = prng_below(&w->prng, s->swarm.nodes);; i++) {
        const struct sim_node *n = &s->nodes[i % s->swarm.nodes];
        if (n->up && n->applied >= index &&
            sim_recall_is_complete(sim_machine_engine_rows, engine_of(n))) {
            return engine_of(n);
        }
        advance(s);
    }
}

/* ---- commands ---- */

void sim_warehouse_applied(struct sim_node *n, const struct record_header *record)
{
    struct attempt *a = n->sim->warehouse != NULL ? &n->sim->warehouse->attempt : NULL;
    if (a != NULL && !a->is_applied && record->index == a->index && record->term == a->term) {
        const struct driver_state state = driver_get_state(n->driver);
        a->is_applied = true;
        a->is_answered = n == a->node && state.role == REPLICA_LEADER && state.term == a->term;
        a->reply = *sim_machine_engine_reply(n->machine);
    }
}

static void add_command(struct batch_builder *b, const struct command *c)
{
    static uint8_t bytes[COMMAND_SIZE_MAX];
    size_t size = command_encode(c, bytes, sizeof bytes);
    CHECK(size > 0 && batch_add(b, bytes, size));
}

/* Adds the recall that a refusal of the command asks for, as a leader would. */
static void add_recall(struct batch_builder *b, const struct sim_node *n, const struct command *c,
                       const struct reply *refusal)
{
    static char texts[4096];
    static struct command recall;
    struct generator g = {.engine = engine_of(n),
                          .format = FORMAT_NEWEST,
                          .index = engine_index(engine_of(n)),
                          .texts = writer_init(texts, sizeof texts)};
    g.orders = sim_recall_orders(&g);
    if (refusal->detail == ARCHIVED_USER ? generator_recall_user(&g, refusal->order, c, &recall)
                                         : generator_recall(&g, refusal->order, &recall)) {
        add_command(b, &recall);
        n->sim->stats.reached[REACHED_WAREHOUSE_RECALL]++;
    }
}

/* `previous` is the last reply to this command. Returns false if the leader refuses the batch. */
static bool submit(struct sim_warehouse *w, struct sim_node *n, int64_t now_ms,
                   const struct command *c, const struct reply *previous)
{
    static uint8_t batch[2 * COMMAND_SIZE_MAX];
    struct batch_builder b;
    batch_begin(&b, batch, sizeof batch);
    if (previous->result == RESULT_ARCHIVED) {
        add_recall(&b, n, c, previous);
    }
    add_command(&b, c);
    w->attempt = (struct attempt){.node = n, .term = driver_get_state(n->driver).term};
    w->attempt.index = sim_clients_submit(n, batch, batch_end(&b, now_ms));
    sim_node_after(n);
    return w->attempt.index != 0;
}

/* Repeats the command until a final reply arrives. If the reply was lost and the key may have expired since, a retry could
 * apply the command twice. Staff then look up what happened, so the lost reply is returned. */
static struct reply send_until_answered(struct sim_warehouse *w, const struct command *c)
{
    struct sim *s = w->sim;
    struct reply reply = {.result = RESULT_OK};
    int64_t retry_until_ms = INT64_MAX;
    for (;; wait_to_retry(s)) {
        struct sim_node *n = wait_for_leader(s);
        int64_t now_ms = sim_clock_stamp(n);
        uint64_t previous_term = w->attempt.term;
        if (MAX(now_ms, engine_time_ms(engine_of(n))) > retry_until_ms) {
            return reply;
        }
        if (submit(w, n, now_ms, c, &reply)) {
            wait_for_outcome(w);
        }
        if (!w->attempt.is_applied) {
            continue;
        }
        reply = w->attempt.reply;
        bool is_replayed = (reply.flags & REPLY_REPLAYED) != 0;
        sim_trace(s, "warehouse: command of kind %d at %" PRIu64 ": %s%s", (int)c->kind,
                  reply.index, result_code((enum result)reply.result),
                  is_replayed ? ", replayed" : "");
        if (reply.result == RESULT_ARCHIVED || result_is_try_again((enum result)reply.result)) {
            retry_until_ms = INT64_MAX;
            continue;
        }
        bool is_retry = is_replayed && retry_until_ms != INT64_MAX;
        s->stats.reached[REACHED_RETRY_REPLAYED] += is_retry;
        s->stats.reached[REACHED_RETRY_AT_NEW_LEADER] +=
            is_retry && w->attempt.term > previous_term;
        if (c->key.len == 0 ||
            (w->attempt.is_answered && !prng_one_in(&w->prng, REPLY_LOST_ONE_IN))) {
            return reply;
        }
        retry_until_ms = MIN(retry_until_ms, reply.time_ms + w->retention_ms / 2);
    }
}

/* ---- the shop ---- */

static void backend_send(struct shop_backend *b, const struct command *c, struct reply *out)
{
    struct sim_warehouse *w = container_of(b, struct sim_warehouse, backend);
    *out = send_until_answered(w, c);
    b->engine = wait_for_engine(w, out->index);
}

static bool backend_read_order(struct shop_backend *b, uint64_t order, struct order_view *out)
{
    struct generator g = {.engine = b->engine};
    return sim_recall_orders(&g).read(&g, order, out);
}

static void check_shelf(const struct sim *s, enum violation violation)
{
    if (violation != VIOLATION_NONE) {
        sim_violation(s, "%s", violation_text(violation));
    }
}

void sim_warehouse_run(struct sim *s)
{
    /* With the short retention most orders need a recall. With the long one, a retry can wait for the next leader. */
    static const int64_t retentions_ms[] = {40, 300, 4000};
    static struct command init;
    struct sim_warehouse w = {.backend = {.send = backend_send, .read_order = backend_read_order},
                              .sim = s,
                              .prng = prng_init(s->options.seed ^ 0x5E1F),
                              .retention_ms =
                                  retentions_ms[s->options.seed % ARRAY_COUNT(retentions_ms)]};
    struct day_totals totals = {.shipments = 0};
    struct day day;
    s->warehouse = &w;
    sim_workload_make_init(&init);
    init.init.limits.idempotency_retention_ms = (uint64_t)w.retention_ms;
    struct reply reply;
    backend_send(&w.backend, &init, &reply);
    CHECK(reply.result == RESULT_OK);
    day_open(&day, &w.backend, FORMAT_NEWEST, s->options.seed, &totals);
    while (!s->healing) {
        check_shelf(s, day_step(&day));
    }
    s->warehouse = NULL;
    s->stats.reached[REACHED_COUNT_CURRENT] = totals.current_counts;
    s->stats.reached[REACHED_COUNT_OUTDATED] = totals.outdated_counts;
    s->stats.reached[REACHED_SHIPMENT_REFUSED] = totals.shipments_refused;
}
