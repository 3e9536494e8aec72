/* pages: everything that is written from the command table. Pure: each appends text. */
#ifndef TOOLS_CTL_PAGES_H
#define TOOLS_CTL_PAGES_H

#include "base/text.h"
#include "tools/ctl/core/table.h"

/* What --help prints. topic: "" for the overview, else a group or a command's path. */
void pages_help(struct text *t, const char *topic);

/* docs/reference/cli.md, whole. */
void pages_markdown(struct text *t);

/* A completion script. shell: bash, zsh or fish. It runs the program with this variable set, and the words of the
 * command line up to the cursor; pages_complete then writes what can stand there: word, tab, about it. */
#define PAGES_COMPLETE "HOLDFAST_COMPLETE"
void pages_completion(struct text *t, const char *shell);
void pages_complete(struct text *t, int argc, char **argv);

/* ---- shared by the writers ---- */

/* "sale put SALE [options]" */
void pages_usage(struct text *t, const struct ctl_command *command);
/* Whether a command belongs to the topic (a group, or its own path). */
bool pages_in_topic(const struct ctl_command *command, const char *topic);

#endif
