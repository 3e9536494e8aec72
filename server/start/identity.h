/* identity: whose data directory this is.
 *
 * DIR/identity names the node id, the cluster and the format version; it is written once, before
 * anything else. A directory of another node, cluster or version is refused: two nodes that answer
 * with one identity, or votes of one node believed to be another's, break consensus. Its last line
 * is a checksum of all before: without it a file that was cut could lose the line that says
 * "refilling", and the node would vote. DIR/lock
 * is held for the life of the process, so that two processes never share a directory.
 *
 * A further line says what the node still lacks (docs/internals/design/replication.md). `state
 * waiting`: it has nothing and knows of no cluster; `state told`: the same, and --new-cluster
 * was given; `state new`: it begins a new cluster, and its first log is not durable yet; `state
 * refilling`: it may have been a member once and must catch up before it votes. The line goes
 * when the log is whole. It is written before the log is, so that a crash in between does not
 * forget it. `state removed`: it is no member any more, and its data must not come back
 * (docs/internals/design/replication.md). */
#ifndef SERVER_IDENTITY_H
#define SERVER_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "net/link/link.h"
#include "raft/replica.h"

enum identity_state {
    IDENTITY_MEMBER,
    IDENTITY_NEW,
    IDENTITY_REFILLING,
    IDENTITY_REMOVED,
    IDENTITY_WAITING,
    IDENTITY_TOLD,
};

struct identity {
    uint64_t node_id;
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE];
    enum identity_state state;
};

/* 0; 1: there is none; -1 after logging what is damaged and where. Changes nothing. */
int identity_read(const char *directory, struct identity *i);
/* Durable on return. As root, this and identity_lock give their file to the directory's owner. -1 after logging. */
int identity_write(const char *directory, const struct identity *i);
/* Locks the directory for as long as the file that is returned stays open: nobody else may use it.
 * With create it makes the lock's file if it is missing, else IDENTITY_LOCK_NONE is returned then.
 * -1 after logging: in use, or not readable. */
#define IDENTITY_LOCK_NONE (-2)
int identity_lock(const char *directory, bool create);

/* Makes the directory if it is missing, locks it, and writes or checks its identity. An empty
 * directory becomes one of IDENTITY_WAITING, and with new_cluster of IDENTITY_TOLD, as one that waits
 * does. Any other has a cluster: then new_cluster is ignored, and the log says so. Returns 0, or -1
 * after logging what is wrong and what to do. The lock ends with the process. */
int identity_claim(const char *directory, uint64_t node_id,
                   const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE], bool new_cluster,
                   enum identity_state *state);

/* What the log of such a directory may be like: that of a member is there. */
enum replica_start identity_start(enum identity_state state);

/* Writes the state of a directory that was claimed, durably. IDENTITY_MEMBER: the log is whole;
 * IDENTITY_REMOVED: identity_claim refuses the directory from now on. Returns 0, or -1 after logging. Blocks for one small synced write. */
int identity_set(const char *directory, uint64_t node_id,
                 const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE], enum identity_state state);

#endif
