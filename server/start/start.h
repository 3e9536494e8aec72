/* start: checkpoint and log are loaded while the loop goes on, and how far that is. */
#ifndef SERVER_START_H
#define SERVER_START_H

#include <stdbool.h>
#include <stdint.h>

#include "server/start/identity.h"

/* NodeStatusResult.startup_phase */
enum startup_phase {
    STARTUP_SERVING = 0,
    STARTUP_LOADING = 1,    /* the checkpoint, in blocks */
    STARTUP_REPLAYING = 2,  /* the log behind it: first it is read, then applied, in entries */
    STARTUP_INSTALLING = 3, /* a checkpoint from a peer, in blocks */
    STARTUP_WAITING = 4,    /* for a cluster to begin: founding.h */
};

struct startup_progress {
    unsigned phase;
    uint64_t done, total;
};

struct node;
struct start;
/* Ends with node_join, or with the process. */
struct start *start_begin(struct node *n, enum identity_state state);
void start_destroy(struct start *s);
/* Until this is false replica and store are NULL, and the engine is empty. */
bool start_is_loading(const struct start *s);
/* This node is being filled, as its identity says. */
bool start_refills(const struct start *s);
struct startup_progress start_progress(const struct start *s);
void start_tick(struct start *s, uint64_t now_ms);
/* The options were reloaded: the next tick says what comes of limits that have changed. */
void start_compare_limits(struct start *s);

#endif
