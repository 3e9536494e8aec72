/* sizes: the limits that `holdfastctl setup` chooses for a machine. docs/operations/sizing.md lists them.
 *
 * There is a short ladder of sizes, and a machine gets the largest one that it can hold with every limit reached at
 * once: a node, the backup's copy of the state, two gateways, a relay and PostgreSQL. Hosts that differ a little
 * therefore get the same limits. */
#ifndef TOOLS_CTL_SETUP_SIZES_H
#define TOOLS_CTL_SETUP_SIZES_H

#include <stdbool.h>
#include <stdint.h>

struct machine {
    uint64_t memory_bytes; /* of the host, or of its control group if that is less */
    uint64_t disk_bytes;   /* free, on the file system of the data directory */
    unsigned cpus;
};

/* data_dir need not exist yet. */
void machine_measure(const char *data_dir, struct machine *m);

struct sizes {
    /* Lines "name = value\n" for node.ini, gateway.ini and admin.ini. `node` depends only on memory and disk. */
    char node[1024], gateway[512], admin[512];
    char summary[256]; /* "room for 500,000 orders and …" */
};

/* False: the machine is too small, and the summary says what is needed. */
bool sizes_choose(const struct machine *m, struct sizes *s);

/* The memory and disk of the smallest machine that gets the same sizes as `m`, which must be large enough for some. */
struct machine sizes_needed(const struct machine *m);

#endif
