/* sim_founding: nodes begin as in production (docs/internals/design/replication.md), with
 * --founding. Every node has the flag --new-cluster for all of its life: it starts blank, asks the
 * others, and founds when the rule of server/start/founding_rule.h says so; one whose disk was lost
 * is told to begin, too.
 *
 * Worse than real: an answer counts for as long as the asker lives, and one member is asked at a
 * time, so that what they say is of different moments. With --disable-guard founding nobody is
 * asked. */
#include "server/options.h"
#include "server/start/founding_rule.h"
#include "tests/sim/sim.h"

#define ASK_US 50000

/* As server/node.c judges an identity and the log beside it. */
void sim_founding_judge(struct sim_node *n, const struct wal_recovered *recovered)
{
    bool empty = recovered->term == 0 && recovered->count == 0 && recovered->base_index == 0 &&
                 n->kept[0].position.index == 0;
    if (!n->waits) {
        return;
    }
    if (empty) {
        n->founded = false; /* nobody has heard of it */
        return;
    }
    n->waits = false;
    n->refilling = !n->founded;
}

void sim_founding_start(struct sim_node *n)
{
    if (driver_is_blank(n->driver)) {
        n->founding_asked = 0;
        sim_push(n->sim, ASK_US, SIM_FOUNDING, n, 0, 0, NULL, 0);
    }
}

static bool hears(const struct sim *s, const struct sim_node *n, const struct sim_node *other)
{
    return other->up && other->paused_until_us <= s->now_us && !s->cut[n->index][other->index] &&
           !s->cut[other->index][n->index];
}

/* What a NodeStatus of the other one would say. */
static struct founding_peer ask(const struct sim_node *other)
{
    static const struct node_options no_list;
    Holdfast__NodeStatusResult status = HOLDFAST__NODE_STATUS_RESULT__INIT;
    struct founding_peer peer = {.id = other->id};
    struct driver_stats stats;
    driver_get_stats(other->driver, &stats);
    status.term = driver_get_state(other->driver).term;
    status.last_index = stats.last_index;
    status.checkpoint_index = other->kept[0].position.index;
    status.refilling = driver_refilling(other->driver);
    status.installing = other->installing;
    status.founding = driver_is_blank(other->driver) ? other->founding_report : 0;
    status.founding_told = true;
    founding_read_status(&peer, &status, &no_list);
    return peer;
}

void sim_founding_event(struct sim_node *n)
{
    struct sim *s = n->sim;
    struct founding_peer peers[SIM_NODES_MAX];
    size_t count = 0;
    if (!driver_is_blank(n->driver)) {
        return;
    }
    const struct sim_node *asked = &s->nodes[n->founding_asked++ % s->swarm.nodes];
    if (asked != n && hears(s, n, asked)) {
        n->founding_heard[asked->index] = ask(asked);
    }
    for (unsigned i = 0; i < s->swarm.nodes; i++) {
        if (i != n->index && !s->options.founding_unasked) {
            peers[count++] = n->founding_heard[i];
        }
    }
    struct founding_decision d = founding_decide(peers, count, true);
    n->founding_report = d.step == FOUNDING_WAIT_PEER ? FOUNDING_REPORT_WAITS
                         : d.step == FOUNDING_JOIN    ? FOUNDING_REPORT_NONE
                                                      : FOUNDING_REPORT_MAY_BEGIN;
    if (d.step == FOUNDING_BEGIN) {
        struct membership m;
        sim_node_bootstrap(s, &m);
        sim_trace(s, "node %u: founds", n->index + 1);
        s->stats.founded++;
        n->founded = n->waits = true; /* the identity is durable first */
        driver_found(n->driver, sim_node_now_ms(n), d.term, &m);
        return;
    }
    sim_push(s, ASK_US, SIM_FOUNDING, n, 0, 0, NULL, 0);
}
