/* postgres_reach: whether this node reaches PostgreSQL, and for how long it has been able to write there.
 *
 * A healthy cluster runs no probes (write_probe.h). A node probes only
 * - while it leads and its persister makes no progress,
 * - while the leader asks it to, and
 * - after it has given up leadership because it was cut off, until it reaches PostgreSQL again.
 *
 * A persister also stops if it refuses the database, for example because migrations are missing. The probe can connect
 * in that case, so the node does not count as cut off. */
#ifndef SERVER_POSTGRES_REACH_H
#define SERVER_POSTGRES_REACH_H

#include "storage/postgres/connection/write_probe.h"

#define POSTGRES_REACH_TRIAL_MS  60000 /* see postgres_reach_resign */
#define POSTGRES_REACH_MEMORY_MS 600000

struct group;

/* Consecutive probes with the same result. */
struct probe_streak {
    uint64_t first_ended_ms; /* 0: there is no streak */
    uint64_t last_begun_ms;
};

/* Zeroed, it is ready. */
struct postgres_reach {
    struct {
        uint64_t sequence, seen_ms;
    } progress[SERVERS_MAX];
    uint32_t stalled; /* a bit for each server whose persister makes no progress */
    uint64_t requested_until_ms;
    uint64_t followed_ms;      /* when it last did not lead */
    bool has_resigned;         /* until a probe connects */
    uint64_t suspect_until_ms; /* see postgres_reach_resign */

    struct write_probe *probe;
    uint64_t begun_ms; /* of the latest probe */
    bool has_result;
    struct write_probe_result result;
    struct probe_streak cut_off, writable;
};

void postgres_reach_tick(struct postgres_reach *r, const struct group *g, uint64_t now_ms);
/* The leader wants this node to probe for the next few seconds. */
void postgres_reach_request(struct postgres_reach *r, uint64_t now_ms);
/* This leader hands over because it is cut off. If it has led for less than POSTGRES_REACH_TRIAL_MS, it does not offer to
 * take over for POSTGRES_REACH_MEMORY_MS: a pool of connections can be large enough for a follower but not for a leader. */
void postgres_reach_resign(struct postgres_reach *r, uint64_t now_ms);
void postgres_reach_close(struct postgres_reach *r);

/* For how long all probes have succeeded; 0 if the last one failed or is not recent, or if this node is suspect. */
uint64_t postgres_reach_writable_ms(const struct postgres_reach *r, uint64_t now_ms);
/* Whether a persister has stalled, and the last probe has failed too. A slow database is not enough. */
bool postgres_reach_cannot_write(const struct postgres_reach *r);
/* Whether a persister has stalled, and no probe shows that its server is reachable. */
bool postgres_reach_is_in_doubt(const struct postgres_reach *r);
/* Whether this leader has failed to connect during the same seconds in which a peer could write. That tells its own
 * outage from the beginning or end of one for all nodes. */
bool postgres_reach_is_cut_off(const struct postgres_reach *r, uint64_t peer_writable_ms,
                               uint64_t now_ms);

#endif
