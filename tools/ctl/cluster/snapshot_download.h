/* snapshot_download: fetches one checkpoint from one node into a snapshot file.
 *
 * Happy path: snapshot_download_open chooses a node and gets a ticket → snapshot_download_write pulls
 * the chunks, as a peer does that catches up → snapshot_download_close.
 *
 * Failure modes: each is explained on standard error, and leaves no file. A node that goes away takes
 * its ticket with it, so the caller has to start again. */
#ifndef TOOLS_CTL_SNAPSHOT_DOWNLOAD_H
#define TOOLS_CTL_SNAPSHOT_DOWNLOAD_H

#include "storage/checkpoint/snapshot.h"
#include "tools/ctl/core/ctl.h"

struct snapshot_download {
    /* Set by the caller, who zeroes the rest. */
    struct ctl *ctl;
    uint64_t node; /* 0: a healthy follower, or else the leader */
    bool newest;   /* the newest existing checkpoint instead of a fresh one */
    bool shows_progress;

    struct snapshot_header header; /* after snapshot_download_open */
    uint64_t size;                 /* of the file, after snapshot_download_write */

    /* Private. */
    const char *path;
    uint64_t index; /* what the leader had when we came; 0: any checkpoint will do */
    Holdfast__Response *opened;
    struct snapshot_writer *writer;
    uint64_t shown_ms;
    char error[SNAPSHOT_ERROR_SIZE];
};

enum ctl_exit snapshot_download_open(struct snapshot_download *s);
enum ctl_exit snapshot_download_write(struct snapshot_download *s, const char *path, bool replace);
/* Must be called after snapshot_download_open, whatever that returned. */
void snapshot_download_close(struct snapshot_download *s);

#endif
