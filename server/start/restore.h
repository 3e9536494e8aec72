/* restore: a data directory from a snapshot, as a member of a new cluster. Offline: holdfastd is
 * started on it afterwards. docs/internals/design/backups.md tells why each thing is as it is.
 *
 * Happy path: the snapshot is loaded and proved → its state becomes that of the new cluster
 * (engine_rebase) → a checkpoint of it, whose position lies at least RESTORE_INDEX_GAP behind the snapshot's
 * with the new members as configuration → a log that goes on there → the identity, last: without
 * it no node starts from the directory.
 *
 * As root, the files get the owner of the directory: the user that the node runs as.
 *
 * The same file with the same members, cluster id and first index gives equal states on every member, whatever
 * its id.
 *
 * Failure modes: a result that says whose fault it is, and one line in `error`. What was made is
 * removed again; after a crash in the middle the directory is refused by restore (not empty) and by
 * holdfastd (parts without an identity): remove it and restore again. */
#ifndef SERVER_RESTORE_H
#define SERVER_RESTORE_H

#include <stddef.h>
#include <stdint.h>

#include "raft/replica.h"
#include "storage/checkpoint/snapshot.h"

/* How far behind the snapshot's last log index the new cluster begins. Order ids are made of log
 * indexes: the old cluster's orders after the snapshot must never share an id with the new one's.
 * 2^32 entries are five days at 10,000 batches a second. Lease tokens skip as many. */
#define RESTORE_INDEX_GAP (1ull << 32)

/* The new cluster's term is the next multiple of this, so it is the same after a restore from any snapshot of these
 * months. What its first leader writes is of a later term. So a member that was restored from a newer snapshot than
 * the others can neither take their entries for its own, nor be elected with its longer log. */
#define RESTORE_TERMS 65536u

struct restore_config {
    const char *snapshot, *data_dir;
    const char *cluster_id;     /* as text: the new one */
    uint64_t id;                /* of this node */
    const char *const *members; /* "ID=RAFT/NODE", all voters; one of them has id */
    size_t members_count;
    /* Where the new log begins: at first_index, or index_gap entries after the snapshot. If both are 0, the gap follows from
     * now_ms, which only the member with the lowest id may ask for. The others get its gap and not its index, so that a member
     * with a different snapshot has a different log, and is found out. */
    uint64_t first_index, index_gap;
    int64_t now_ms; /* wall clock */
};

struct restore_report {
    struct snapshot_header header;
    uint64_t first_index; /* the new cluster's first entry */
    uint64_t index_gap;   /* the entries that were skipped before it */
    uint64_t digest;      /* of the restored state: equal on every member */
};

enum restore_result {
    RESTORE_OK,
    RESTORE_INVALID, /* the arguments: nothing was looked at */
    RESTORE_REFUSED, /* the directory is not empty, or the cluster id or first index does not fit the snapshot */
    RESTORE_DAMAGED, /* the snapshot cannot be read or is not whole */
    RESTORE_FAILED,  /* the disk */
};

/* The lowest first log index of a cluster that is restored from this snapshot. 0: its position cannot be decoded. */
uint64_t restore_first_index(const struct snapshot_header *header);

/* How many log indexes a restore skips. The same backup may have been restored before, by a cluster of which nothing is left.
 * The time since the backup therefore counts too, faster than any log grows. It wraps around, so that it also works for an old
 * backup and with a wrong clock. */
uint64_t restore_choose_gap(int64_t backup_ms, int64_t now_ms);

/* The voters of the cluster that the snapshot was taken from. Returns their number, or 0 if they cannot be decoded. */
size_t restore_read_voters(const struct snapshot_header *header,
                           struct replica_member voters[static REPLICA_MEMBERS_MAX]);

/* Blocks. All strings are borrowed. */
enum restore_result restore_run(const struct restore_config *config, struct restore_report *report,
                                char error[static SNAPSHOT_ERROR_SIZE]);

#endif
