/* founding_peers: a node without data asks the other members of its list how they are.
 *
 * Owns one link to the node port of each, which it keeps open and over which it asks for the status
 * every FOUNDING_ASK_MS. Decides nothing: what was last heard is there to be read, and is forgotten
 * after FOUNDING_FRESH_MS. A member that cannot be reached is tried again for ever, at most once a
 * second. Everything runs on the loop's thread, and no callback is made. */
#ifndef SERVER_FOUNDING_PEERS_H
#define SERVER_FOUNDING_PEERS_H

#include <uv.h>

#include "server/options.h"
#include "server/start/founding_rule.h"

#define FOUNDING_ASK_MS   100u
#define FOUNDING_FRESH_MS 3000u

struct founding_peers;

/* options are borrowed. */
struct founding_peers *founding_peers_open(uv_loop_t *loop, const struct node_options *options);
void founding_peers_tick(struct founding_peers *p, uint64_t now_ms);
/* The key of connections that are made from now on: as it is in the options. */
void founding_peers_renew_key(struct founding_peers *p);

/* What they say, in the order of the list without this node. Lent until the next tick. */
const struct founding_peer *founding_peers_read(const struct founding_peers *p, size_t *count);
/* Why a silent one is: "connect: connection refused". */
const char *founding_peers_reason(const struct founding_peers *p, size_t place);

/* Closes the links; true: they are closed, and p is freed. Else call again later. */
bool founding_peers_close(struct founding_peers *p);

#endif
