/* interrupt: for a command that must say how far it came when the user presses Ctrl-C. */
#ifndef TOOLS_CTL_INTERRUPT_H
#define TOOLS_CTL_INTERRUPT_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <stddef.h>

/* From now on SIGINT, SIGTERM and SIGHUP end what these connections are doing, and are noted; the second one ends the
 * program. Once a program. */
void interrupt_catch(PGconn *const *connections, size_t count);
/* Whether one came: the command ends as soon as it can say what state things are in. */
bool interrupt_came(void);

#endif
