/* note: the audit entry of a command whose change does not pass through the state machine. */
#ifndef TOOLS_CTL_NOTE_H
#define TOOLS_CTL_NOTE_H

#include "proto/record/audit.h"
#include "tools/ctl/core/ctl.h"

/* Records a change that ended with rv, and returns rv. CTL_OK and CTL_UNKNOWN get an entry; any other status, and a
 * --dry-run, changed nothing. about is the affected object. format gives details for the entry's reason, and must name
 * neither a secret nor a person. Both texts are truncated to fit. Warns if the cluster cannot take the entry. */
enum ctl_exit ctl_note(struct ctl *ctl, enum ctl_exit rv, enum audit_action action,
                       const char *about, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

#endif
