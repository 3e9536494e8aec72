/* peer_survey: the status of the other members, for a leader that wants to know it.
 *
 * What it owns: the connections to them, from the first tick on until peer_survey_rest. What it refuses: to judge
 * what they say.
 *
 * Happy path: peer_survey_tick, again and again → every member that is connected is asked → each answer is given to
 * the callback → the tick says that the round is over. A member that does not answer within PEER_SURVEY_PATIENCE_MS
 * is not heard in this round.
 *
 * Everything on the loop's thread. */
#ifndef SERVER_PEER_SURVEY_H
#define SERVER_PEER_SURVEY_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/node.pb-c.h"

#define PEER_SURVEY_INTERVAL_MS 2000 /* between two rounds */
#define PEER_SURVEY_CONNECT_MS  300  /* before the first one */
#define PEER_SURVEY_PATIENCE_MS 1500

struct group;
struct peer_survey;
/* status is lent until return. */
typedef void (*peer_survey_cb)(void *ctx, uint64_t id, const Holdfast__NodeStatusResult *status);

struct peer_survey *peer_survey_create(struct group *g, peer_survey_cb told, void *ctx);
/* From now on, members are also asked to find out whether they can write to PostgreSQL. */
void peer_survey_request_probes(struct peer_survey *s);
/* Called as long as somebody wants to know. True, once a round: all have answered who will, or there is no
 * other member. */
bool peer_survey_tick(struct peer_survey *s, uint64_t now_ms);
/* Nobody wants to know. */
void peer_survey_rest(struct peer_survey *s);
/* The group's configuration has another cluster key: the next connections prove it. */
void peer_survey_renew_key(struct peer_survey *s);
/* True: it is gone. False: call again. */
bool peer_survey_close(struct peer_survey *s);

#endif
