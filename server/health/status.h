/* status: what this node says of itself. */
#ifndef SERVER_STATUS_H
#define SERVER_STATUS_H

#include "base/text.h"
#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

struct node;

/* What the messages point to is in the arena. */
void status_fill(struct node *n, Holdfast__NodeStatusResult *m, struct arena *arena);
void persist_status_fill(struct node *n, Holdfast__PersistStatusResult *m, struct arena *arena);
/* Age of the oldest event that PostgreSQL does not have, as far as this node knows. */
uint64_t persist_lag_ms(const struct node *n);
void metrics_write(struct node *n, struct text *t);

#endif
