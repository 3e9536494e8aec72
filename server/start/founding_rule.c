/* See founding_rule.h. Founding is safe for these reasons:
 *
 * - A majority has every committed entry, and every listed member is asked. A leader that is
 *   missing from the list connects, and so prevents the founding.
 * - The node may have voted before it lost its disk. It starts in the newest reported term and
 *   grants no vote in it, so no term has two leaders.
 * - A node that founds on an outdated answer has not voted or acknowledged anything yet. Raft
 *   treats it like any follower that is behind.
 * - `state new` is durable before the first entry, so a crash in between leads back to waiting.
 *
 * PostgreSQL is not asked, because a node may have none.
 *
 * If one node founded the cluster and added the others, every cluster would begin with a single
 * copy of its data. */
#include "server/start/founding_rule.h"

#include <stdio.h>
#include <string.h>

#include "server/options.h"

enum { PHASE_LOADING = 1, PHASE_REPLAYING = 2 }; /* NodeStatusResult.startup_phase */

/* A status from before log and checkpoint are read says nothing of them. */
static bool is_loading(const Holdfast__NodeStatusResult *s)
{
    return s->term == 0 &&
           (s->startup_phase == PHASE_LOADING || s->startup_phase == PHASE_REPLAYING);
}

static enum founding_state read_state(const Holdfast__NodeStatusResult *s)
{
    if (is_loading(s)) {
        return FOUNDING_SILENT;
    }
    bool nothing = s->checkpoint_index == 0 && !s->installing;
    if (nothing && s->last_index == 0 && s->term == 0) {
        return FOUNDING_BLANK;
    }
    /* With the first entry alone, a node that refills has it from a leader. */
    return nothing && s->last_index == 1 && !s->refilling ? FOUNDING_BEGUN : FOUNDING_DATA;
}

static const Holdfast__Member *find_member(const Holdfast__NodeStatusResult *s, uint64_t id)
{
    for (size_t i = 0; i < s->n_members; i++) {
        if (s->members[i]->id == id) {
            return s->members[i];
        }
    }
    return NULL;
}

static bool is_listed(const struct node_options *o, uint64_t id)
{
    size_t i = 0;
    while (i < o->members_count && o->members[i].id != id) {
        i++;
    }
    return i < o->members_count;
}

/* The first difference, in words. */
static void compare_lists(struct founding_peer *p, const Holdfast__NodeStatusResult *s,
                          const struct node_options *o)
{
    for (size_t i = 0; i < o->members_count; i++) {
        const struct node_member *ours = &o->members[i];
        const Holdfast__Member *theirs = find_member(s, ours->id);
        if (theirs == NULL) {
            snprintf(p->difference, sizeof p->difference, "node %llu's list lacks node %llu",
                     (unsigned long long)p->id, (unsigned long long)ours->id);
            return;
        }
        if (strcmp(theirs->raft_address, ours->raft_address) != 0 ||
            strcmp(theirs->node_address, ours->node_address) != 0) {
            snprintf(p->difference, sizeof p->difference,
                     "node %llu's list has node %llu at %.40s/%.40s, not %.40s/%.40s",
                     (unsigned long long)p->id, (unsigned long long)ours->id, theirs->raft_address,
                     theirs->node_address, ours->raft_address, ours->node_address);
            return;
        }
    }
    for (size_t i = 0; i < s->n_members; i++) {
        if (!is_listed(o, s->members[i]->id)) {
            snprintf(p->difference, sizeof p->difference,
                     "node %llu's list has node %llu, this node's list lacks it",
                     (unsigned long long)p->id, (unsigned long long)s->members[i]->id);
            return;
        }
    }
}

void founding_read_status(struct founding_peer *p, const Holdfast__NodeStatusResult *s,
                          const struct node_options *o)
{
    p->state = read_state(s);
    p->told = s->founding_told || p->state == FOUNDING_BEGUN;
    p->ready = s->founding != FOUNDING_REPORT_WAITS;
    p->knows_us = find_member(s, o->id) != NULL;
    p->term = s->term;
    p->difference[0] = '\0';
    if (p->state == FOUNDING_BLANK || p->state == FOUNDING_BEGUN) {
        compare_lists(p, s, o);
    }
}

struct founding_decision founding_decide(const struct founding_peer *peers, size_t count, bool told)
{
    struct founding_decision d = {.step = FOUNDING_BEGIN};
    size_t silent = count, differs = count, unready = count;
    for (size_t i = 0; i < count; i++) {
        const struct founding_peer *p = &peers[i];
        if (p->state == FOUNDING_DATA) {
            return (struct founding_decision){.step = FOUNDING_JOIN, .about = i};
        }
        silent = silent == count && p->state == FOUNDING_SILENT ? i : silent;
        differs = differs == count && p->difference[0] != '\0' ? i : differs;
        unready = unready == count && !p->ready ? i : unready;
        told = told || p->told;
        d.term = p->term > d.term ? p->term : d.term;
    }
    if (silent < count) {
        return (struct founding_decision){.step = FOUNDING_WAIT_PEER, .about = silent};
    }
    if (differs < count) {
        return (struct founding_decision){.step = FOUNDING_WAIT_LIST, .about = differs};
    }
    if (!told) {
        return (struct founding_decision){.step = FOUNDING_WAIT_WORD};
    }
    if (unready < count) {
        return (struct founding_decision){.step = FOUNDING_WAIT_READY, .about = unready};
    }
    return d;
}
