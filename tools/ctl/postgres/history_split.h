/* history_split: where a saved state and PostgreSQL part ways. docs/internals/design/backups.md
 *
 * Normally, the database's first event that the state lacks comes after the state. If the state is that of a rolled-back
 * cluster, it can come before. */
#ifndef TOOLS_CTL_HISTORY_SPLIT_H
#define TOOLS_CTL_HISTORY_SPLIT_H

#include "server/start/replay.h"
#include "tools/ctl/postgres/servers.h"

struct history_split {
    /* The histories agree at most up to here. REPLAY_NEWEST: the state has all events of the database. */
    struct replay_target common;
    /* The state has events or a time beyond that point, so the database cannot be made to fit it. */
    bool has_diverged;
};

/* Compares the state with those of the connected servers that belong to its cluster. */
enum ctl_exit history_split_find(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct snapshot_header *h, const struct engine *e,
                                 struct history_split *split);
/* The same for a snapshot file. */
enum ctl_exit history_split_find_in_file(struct ctl *ctl, const struct ctl_servers *s,
                                         const char *snapshot, struct history_split *split);
/* Returns CTL_REFUSED, with a message, if the state has diverged. */
enum ctl_exit history_split_check(const struct history_split *split);

/* A condition on a row `s` of holdfast.set_aside, to be followed by a time in milliseconds: the row is a stray
 * (storage/postgres/writer/stray_writer.h) that concerns a restore of the state at that time. Both histories can have run at
 * the same time. */
#define HISTORY_IS_STRAY_SINCE                                                                     \
    " s.kind = 'event' AND s.content ? 'stray' AND round(extract(epoch FROM"                       \
    " greatest(s.set_aside_at, (s.content ->> 'created_at')::timestamptz)) * 1000) >= "

#endif
