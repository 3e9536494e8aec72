/* clock_watch: the cluster's clock in a node: who tells it what, and what follows from its
 * verdicts.
 *
 * What it owns: the cluster's clock, what peers are told of it, warnings, and that a leader whose clocks
 * disagree with the majority hands over. What it refuses: any judgement of its own (clock_peers.h)
 * and to keep a node from leading when no other voter with better clocks can. */
#ifndef SERVER_CLOCK_WATCH_H
#define SERVER_CLOCK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "server/group/group.h"

#define CLOCK_WATCH_MEMBERS_MS   500   /* how often voters are looked up */
#define CLOCK_WATCH_HAND_OVER_MS 5000  /* between two attempts to hand over */
#define CLOCK_WATCH_WARN_MS      60000 /* between two warnings of the same thing */
#define CLOCK_WATCH_SUSPENDED_MS 1000  /* of a host: worth a warning */
#define CLOCK_WATCH_APART_MS     1000 /* cluster's time from the agreed wall clock: worth a warning */

struct cluster_clock;
struct clock_watch;

struct clock_watch *clock_watch_create(void);
void clock_watch_destroy(struct clock_watch *w);

/* What the group asks of its clock: ctx is the watch. */
extern const struct group_clock clock_watch_callbacks;

/* Each tick of the node. leaves: this node is about to hand over anyway. */
void clock_watch_tick(struct clock_watch *w, struct group *g, uint64_t now_ms, bool leaves);
const struct cluster_clock *clock_watch_clock(const struct clock_watch *w);
void clock_watch_write_metrics(const struct clock_watch *w, struct text *t);

#endif
