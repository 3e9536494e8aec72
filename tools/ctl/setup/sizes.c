#include "tools/ctl/setup/sizes.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/check.h"
#include "base/config/host_cpus.h"
#include "base/host_memory.h"
#include "proto/command/footprint.h"

#define KIB UINT64_C(1024)
#define MIB (KIB * KIB)
#define GIB (KIB * MIB)

/* Memory of everything but the node. The gateway's figures are those of docs/operations/sizing.md. */
#define SYSTEM_SIZE (128 * MIB) /* the kernel, systemd, sshd and holdfastctl */
#define POSTGRES_SIZE                                                                              \
    (224 * MIB) /* Debian's 128 MB of shared buffers, the server's processes and pg_dump */
#define RELAY_SIZE      (24 * MIB)
#define BACKUP_SIZE     (24 * MIB) /* without the state that it verifies */
#define GATEWAY_SIZE    (45 * MIB)
#define WORKER_SIZE     (16 * MIB) /* each but the first */
#define CONNECTION_SIZE (20 * KIB) /* with HTTPS, and the kernel's socket */
#define HTTP2_SIZE      (16 * KIB) /* in addition */
#define REQUEST_SIZE    (13 * KIB)

#define WORKER_CONNECTIONS_MAX 32768 /* the units allow each worker twice as many open files */
#define POSTGRES_LOG_SIZE      GIB   /* Debian's max_wal_size */

struct gateway_size {
    unsigned workers, connections, requests, buffers_mib;
};

static const struct gateway_size admin_gateway = {1, 256, 128, 8};

struct size {
    unsigned host_gb; /* what the smallest host for it is sold as */
    struct command_limits limits;
    unsigned segment_mib, checkpoint_mib, checkpoint_entries, trailing_entries, catch_up_mib,
        low_space_mib;
    struct gateway_size gateway;
};

/* An unpaid order takes two events, so events-max is larger than orders-max. In a sale, each buyer can leave several
 * refusals under idempotency keys. */
/* clang-format off */
#define LIMITS(skus, sales, users, orders, idempotency, leases, events) \
    {.skus_max = (skus), .sales_max = (sales), .users_max = (users), .eligibilities_max = (users), \
     .orders_max = (orders), .idempotency_max = (idempotency), .leases_max = (leases), .events_max = (events)}
static const struct size ladder[] = {
    /*            SKUs  sales    users   orders  idempot.  leases   events   log and disk                      gateway */
    { 1, LIMITS(  2000,   100,   10000,    4000,    23000,   1000,    8000),  8,   8,  5000,  512,  32,  256, {1,    576,   512,  16}},
    { 2, LIMITS( 10000,   500,  110000,   20000,   400000,   1000,   38000), 16,   8, 10000,  512,  32,  512, {1,   2304,  2048,  28}},
    { 4, LIMITS( 50000,  2000,  250000,  100000,   815000,  20000,  150000), 32,  32, 20000, 1024,  64, 1024, {2,   7680,  4096,  64}},
    { 8, LIMITS(100000,  5000,  600000,  300000,  2010000,  50000,  450000), 64,  64, 50000, 2048, 128, 1024, {4,  12288, 16384, 124}},
    {16, LIMITS(100000, 10000, 1500000,  750000,  4190000, 100000, 1000000), 64, 128, 50000, 4096, 256, 1024, {8,  28672, 16384, 256}},
    {32, LIMITS(100000, 10000, 3000000, 2000000,  8550000, 100000, 2000000), 64, 256, 50000, 8192, 512, 1024, {16, 57344, 32768, 512}},
};
/* clang-format on */

void machine_measure(const char *data_dir, struct machine *m)
{
    char path[PATH_MAX];
    struct statvfs fs;
    snprintf(path, sizeof path, "%s", data_dir);
    char *place = path;
    int failed;
    while ((failed = statvfs(place, &fs)) != 0 && strcmp(place, "/") != 0 &&
           strcmp(place, ".") != 0) {
        place = dirname(place);
    }
    m->disk_bytes = failed ? 0 : (uint64_t)fs.f_bavail * fs.f_frsize;
    m->memory_bytes = host_memory_total("");
    m->cpus = host_cpus("");
}

static struct footprint node_of(const struct size *size)
{
    return (struct footprint){.limits = size->limits,
                              .segment_size = size->segment_mib * MIB,
                              .checkpoint_size = size->checkpoint_mib * MIB,
                              .checkpoint_entries = size->checkpoint_entries,
                              .trailing_entries = size->trailing_entries,
                              .catch_up_log_size = size->catch_up_mib * MIB,
                              .low_space = size->low_space_mib * MIB};
}

static uint64_t gateway_memory(const struct gateway_size *g)
{
    return GATEWAY_SIZE + (g->workers - 1) * WORKER_SIZE + g->connections * CONNECTION_SIZE +
           g->requests * REQUEST_SIZE + g->buffers_mib * MIB;
}

/* PostgreSQL counts even where it runs elsewhere, so that all hosts of a cluster get the same limits. */
static uint64_t memory_needed(const struct size *size)
{
    struct footprint node = node_of(size);
    return SYSTEM_SIZE + POSTGRES_SIZE + RELAY_SIZE + footprint_memory(&node, FILLING_LARGEST) +
           BACKUP_SIZE + footprint_state(&size->limits, FILLING_LARGEST) +
           gateway_memory(&size->gateway) + size->gateway.connections * HTTP2_SIZE +
           gateway_memory(&admin_gateway);
}

/* The database and the backup grow with the shop's history, not with the limits. They start with as much as the node. */
static uint64_t disk_needed(const struct size *size)
{
    struct footprint node = node_of(size);
    return 2 * footprint_disk(&node, FILLING_LARGEST) + POSTGRES_LOG_SIZE;
}

static const struct size *largest_within(uint64_t memory, uint64_t disk)
{
    const struct size *found = NULL;
    for (size_t i = 0; i < ARRAY_COUNT(ladder); i++) {
        if (memory_needed(&ladder[i]) <= memory && disk_needed(&ladder[i]) <= disk) {
            found = &ladder[i];
        }
    }
    return found;
}

static void write_node(const struct size *size, char *out, size_t out_size)
{
    const struct command_limits *l = &size->limits;
    snprintf(out, out_size,
             "skus-max = %u\nsales-max = %u\nusers-max = %u\neligibilities-max = %u\n"
             "orders-max = %u\nidempotency-max = %u\nleases-max = %u\nevents-max = %u\n"
             "segment-size = %uMiB\ncheckpoint-size = %uMiB\ncheckpoint-entries = %u\n"
             "trailing-entries = %u\ncatch-up-log-size = %uMiB\nlow-space = %uMiB\n",
             l->skus_max, l->sales_max, l->users_max, l->eligibilities_max, l->orders_max,
             l->idempotency_max, l->leases_max, l->events_max, size->segment_mib,
             size->checkpoint_mib, size->checkpoint_entries, size->trailing_entries,
             size->catch_up_mib, size->low_space_mib);
}

static void write_gateway(const struct gateway_size *g, char *out, size_t out_size)
{
    snprintf(out, out_size,
             "workers = %u\nconnections-max = %u\nrequests-max = %u\nbuffers-max = %uMiB\n",
             g->workers, g->connections, g->requests, g->buffers_mib);
}

/* Half of the CPUs serve buyers. The node, PostgreSQL and the backup get the rest. */
static struct gateway_size gateway_for(const struct size *size, unsigned cpus)
{
    struct gateway_size g = size->gateway;
    unsigned workers = cpus > 1 ? cpus / 2 : 1;
    g.workers = workers < g.workers ? workers : g.workers;
    if (g.connections > g.workers * WORKER_CONNECTIONS_MAX) {
        g.connections = g.workers * WORKER_CONNECTIONS_MAX;
    }
    return g;
}

/* "1,500,000" */
static const char *grouped(unsigned n, char out[static 16])
{
    char *at = out + 15;
    *at = '\0';
    for (unsigned digits = 0; digits == 0 || n > 0; digits++, n /= 10) {
        if (digits > 0 && digits % 3 == 0) {
            *--at = ',';
        }
        *--at = (char)('0' + n % 10);
    }
    return at;
}

static uint64_t mib_up(uint64_t bytes)
{
    return (bytes + MIB - 1) / MIB;
}

static void explain_refusal(const struct machine *m, char *out, size_t out_size)
{
    uint64_t memory = memory_needed(&ladder[0]), disk = disk_needed(&ladder[0]);
    char of_memory[120] = "", of_disk[120] = "";
    if (m->memory_bytes < memory) {
        snprintf(of_memory, sizeof of_memory,
                 "it needs %" PRIu64 " MiB of memory (a host with %u GB), but has %" PRIu64 " MiB",
                 mib_up(memory), ladder[0].host_gb, m->memory_bytes / MIB);
    }
    if (m->disk_bytes < disk) {
        snprintf(of_disk, sizeof of_disk,
                 "it needs %" PRIu64 " MiB of free disk space, but has %" PRIu64 " MiB",
                 mib_up(disk), m->disk_bytes / MIB);
    }
    snprintf(out, out_size, "%s%s%s", of_memory, *of_memory != '\0' && *of_disk != '\0' ? "; " : "",
             of_disk);
}

bool sizes_choose(const struct machine *m, struct sizes *s)
{
    *s = (struct sizes){.node = ""};
    const struct size *size = largest_within(m->memory_bytes, m->disk_bytes);
    if (size == NULL) {
        explain_refusal(m, s->summary, sizeof s->summary);
        return false;
    }
    /* A small disk does not limit the gateway. */
    const struct size *by_memory = largest_within(m->memory_bytes, UINT64_MAX);
    struct gateway_size gateway = gateway_for(by_memory, m->cpus);
    write_node(size, s->node, sizeof s->node);
    write_gateway(&gateway, s->gateway, sizeof s->gateway);
    write_gateway(&admin_gateway, s->admin, sizeof s->admin);

    char orders[16], users[16], connections[16], disk[96] = "";
    if (size != by_memory) {
        snprintf(disk, sizeof disk,
                 "; %" PRIu64 " GiB of free disk space would allow higher limits",
                 (disk_needed(size + 1) + GIB - 1) / GIB);
    }
    snprintf(s->summary, sizeof s->summary,
             "room for %s orders and %s users in memory, and %s connections%s",
             grouped(size->limits.orders_max, orders), grouped(size->limits.users_max, users),
             grouped(gateway.connections, connections), disk);
    return true;
}

struct machine sizes_needed(const struct machine *m)
{
    return (struct machine){
        .memory_bytes = memory_needed(largest_within(m->memory_bytes, UINT64_MAX)),
        .disk_bytes = disk_needed(largest_within(m->memory_bytes, m->disk_bytes))};
}
