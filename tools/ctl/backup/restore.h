/* restore: what `backup verify` and the parts of `backup restore` share. */
#ifndef TOOLS_CTL_BACKUP_RESTORE_H
#define TOOLS_CTL_BACKUP_RESTORE_H

#include "storage/backup/folder.h"
#include "tools/ctl/postgres/servers.h"

/* The state that was restored, as far as the database is concerned. */
struct restore_point {
    const struct backup_folder *folder;
    uint64_t index; /* in the log */
    uint64_t last_event;
    uint64_t audit_id; /* of the newest entry; 0: there is none */
    uint32_t shards;
};

/* Lists the clusters' folders in the operand DIR. Fails with a message if there is none. */
enum ctl_exit restore_list_folders(struct ctl *ctl, struct backup_folder **folders, size_t *count);
/* Prints each line with a prefix on standard error, and clears the text. */
void restore_say_lines(const char *prefix, struct text *lines);

/* Brings the connected servers up to the point. *outcome describes what was done. */
enum ctl_exit restore_database(struct ctl *ctl, struct ctl_servers *servers,
                               const struct restore_point *point, const char **outcome);
/* Loads a dump into each server that is marked as empty. *loaded: at least one was loaded. */
enum ctl_exit restore_dumps(struct ctl_servers *servers, const bool is_empty[static SERVERS_MAX],
                            const struct restore_point *point, bool *loaded);

#endif
