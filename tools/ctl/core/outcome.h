/* outcome: the explanations of ctl_submit, for commands that are sent in another way. They are in session.c. */
#ifndef TOOLS_CTL_OUTCOME_H
#define TOOLS_CTL_OUTCOME_H

#include "tools/ctl/core/ctl.h"

/* Says why a command got no reply. key: with which it can be retried; empty: it needs none. */
enum ctl_exit ctl_explain_outcome(struct ctl *ctl, enum client_outcome outcome, struct str key);

#endif
