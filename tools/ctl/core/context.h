/* context: a cluster by a name of the user's, so that nobody types addresses and key files.
 *
 * Each is a file of the user, ~/.config/holdfast/contexts/NAME.ini, in the form of /etc/holdfast/ctl.ini
 * (host_config.h); ~/.config/holdfast/current-context holds the name of the one that commands use. A file is
 * written whole and then renamed, so two shells at once lose nothing.
 *
 * Failure modes: a context that was named and is not there, or whose file is wrong, ends the command before it does
 * anything: it must not go to another cluster. Without a directory of the user's there are no contexts. */
#ifndef TOOLS_CTL_CONTEXT_H
#define TOOLS_CTL_CONTEXT_H

#include <limits.h>

#include "base/text.h"
#include "tools/ctl/core/ctl.h"

/* Finds out which context is in force (--context, HOLDFAST_CONTEXT, context use) and reads its file, else
 * /etc/holdfast/ctl.ini. Before parse_fill_in. CTL_USAGE after saying what is wrong. */
enum ctl_exit context_enter(struct ctl *ctl);

/* The name of the context in force without a flag. CTL_OK: name is "" when there is none. */
enum ctl_exit context_find(char name[static ID_SIZE_MAX + 1]);
/* ~/.config/holdfast with `inside` behind it. False: the user has no such directory. */
bool context_path(char path[static PATH_MAX], const char *inside);
/* The file of a context. */
bool context_file(char path[static PATH_MAX], const char *name);
/* The names of all contexts, in no order: an array, the caller's to release. */
json_t *context_names(void);
/* Writes a file with its directories, complete or not at all. Without `replace` an existing one stays: EEXIST. Returns 0,
 * or -1 with errno set. */
int context_write(const char *path, const struct text *text, bool replace);
/* Reads a context's file. False after saying what is wrong with it. */
bool context_read(const char *path);

/* Which cluster a command is about to change, as far as it can be told within a second: "context shop, cluster
 * 6f1c…, at 10.0.0.1:7101". */
void context_describe(struct ctl *ctl, struct text *t);

#endif
