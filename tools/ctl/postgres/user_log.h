/* user_log: a person's name in the audit log as the nodes have it, for `user erase`. */
#ifndef TOOLS_CTL_USER_LOG_H
#define TOOLS_CTL_USER_LOG_H

#include "tools/ctl/core/ctl.h"

/* Names the credentials of that person that still work: whoever uses one stands in the audit log again. */
void user_log_name_credentials(struct ctl *ctl, const char *user);

/* How many entries name the person. as: PERSON_STAFF, PERSON_BUYER. For a cluster without PostgreSQL, whose nodes have them
 * all. */
enum ctl_exit user_log_count(struct ctl *ctl, const char *user, unsigned as, size_t *count);

/* Puts another name in their place. */
enum ctl_exit user_log_forget(struct ctl *ctl, const char *user, const char *pseudonym,
                              unsigned as);

#endif
