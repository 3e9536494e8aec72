/* settings: requests to change a setting of the whole cluster, one at a time: the format in force,
 * whether there is a database, and the end of the hold after a restore. */
#ifndef SERVER_GROUP_SETTINGS_H
#define SERVER_GROUP_SETTINGS_H

#include "server/group/group.h"

struct settings;
struct settings *settings_create(struct group *g);
void settings_destroy(struct settings *s); /* no request is under way */

/* A format_raise, database_set or cluster_resume request. */
void settings_request(struct settings *s, struct requester *from, const Holdfast__Request *request);
/* Also tells peers what format is in force. */
void settings_tick(struct settings *s, uint64_t now_ms);
/* Answers the one under way. */
void settings_end(struct settings *s);

#endif
