/* write_probe: checks whether this node could write to the cluster's PostgreSQL servers, and changes nothing there.
 *
 * It connects to each server as the persister does, runs an UPDATE that matches no row, and reads the schema's version
 * and the cluster's ID. It never blocks: the caller ticks it until it has a result. */
#ifndef STORAGE_POSTGRES_WRITE_PROBE_H
#define STORAGE_POSTGRES_WRITE_PROBE_H

#include <stdbool.h>
#include <stdint.h>

#include "storage/postgres/connection/servers.h"

struct write_probe_config {
    const struct postgres_servers *servers; /* borrowed */
    uint8_t cluster_id[16];
    bool accepts_unused; /* a database that belongs to no cluster yet */
};

struct write_probe_result {
    uint32_t unreachable; /* a bit for each server that did not respond or admit this node */
    char error[256];      /* why the first of them is unreachable */
    bool is_writable;     /* every server passed every check */
};

struct write_probe *write_probe_open(const struct write_probe_config *config, uint64_t now_ms);
/* Returns true when it has filled in the result. */
bool write_probe_tick(struct write_probe *p, uint64_t now_ms, struct write_probe_result *result);
/* Allowed at any time, and with NULL. */
void write_probe_close(struct write_probe *p);

#endif
