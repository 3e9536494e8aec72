/* See write_probe.h. */
#include "storage/postgres/connection/write_probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/schema_version.h"
#include "storage/postgres/connection/persister_lane.h"

/* Each address has CONNECT_TIMEOUT_MS. This limit also covers name resolution and the query. */
#define TIMEOUT_MS 20000

#define INSUFFICIENT_PRIVILEGE "42501"

/* A migration locks these tables in another order. The probe gives up before PostgreSQL would detect a deadlock. */
static const char probe_sql[] =
    "SET LOCAL statement_timeout = 2000; SET LOCAL lock_timeout = 200;"
    "UPDATE holdfast.watermark SET term = term WHERE false;"
    "SELECT (SELECT max(version) FROM holdfast.schema_migrations),"
    " (SELECT replace(cluster_id::text, '-', '') FROM holdfast.cluster)";

struct write_probe {
    struct write_probe_config config;
    uint64_t deadline_ms;
    struct lane lanes[SERVERS_MAX];
    bool has_connected[SERVERS_MAX];
};

struct write_probe *write_probe_open(const struct write_probe_config *config, uint64_t now_ms)
{
    struct write_probe *p = check_calloc(1, sizeof *p);
    p->config = *config;
    p->deadline_ms = now_ms + TIMEOUT_MS;
    for (size_t i = 0; i < config->servers->count; i++) {
        lane_open(&p->lanes[i], config->servers->items[i].url, now_ms);
    }
    return p;
}

void write_probe_close(struct write_probe *p)
{
    for (size_t i = 0; p != NULL && i < p->config.servers->count; i++) {
        lane_close(&p->lanes[i]);
    }
    free(p);
}

/* Returns whether the server has responded or failed. */
static bool tick_server(struct write_probe *p, size_t server, uint64_t now_ms)
{
    struct lane *lane = &p->lanes[server];
    if (lane_tick(lane, false, now_ms) == LANE_IDLE && !p->has_connected[server]) {
        p->has_connected[server] = true;
        lane_query(lane, probe_sql, NULL, 0, now_ms);
    }
    return lane->state == LANE_IDLE || lane->state == LANE_FAILED;
}

static bool has_passed(const struct write_probe_config *config, const struct lane *lane)
{
    if (lane->state != LANE_IDLE || lane->sqlstate[0] != '\0' ||
        strtoul(lane_value(lane, 0, 0), NULL, 10) < SCHEMA_SERVED) {
        return false;
    }
    char own[2 * sizeof config->cluster_id + 1];
    for (size_t i = 0; i < sizeof config->cluster_id; i++) {
        snprintf(own + 2 * i, sizeof own - 2 * i, "%02x", config->cluster_id[i]);
    }
    const char *owner = lane_value(lane, 0, 1);
    return owner[0] == '\0' ? config->accepts_unused : strcmp(owner, own) == 0;
}

/* Other refusals are about the database, so they are the same for every node. */
static bool is_unreachable(const struct lane *lane)
{
    return lane->state != LANE_IDLE || strcmp(lane->sqlstate, INSUFFICIENT_PRIVILEGE) == 0;
}

bool write_probe_tick(struct write_probe *p, uint64_t now_ms, struct write_probe_result *result)
{
    size_t count = p->config.servers->count, finished = 0;
    for (size_t i = 0; i < count; i++) {
        finished += tick_server(p, i, now_ms);
    }
    if (finished < count && now_ms < p->deadline_ms) {
        return false;
    }
    *result = (struct write_probe_result){.is_writable = true};
    for (size_t i = 0; i < count; i++) {
        const struct lane *lane = &p->lanes[i];
        if (is_unreachable(lane) && result->unreachable == 0) {
            snprintf(result->error, sizeof result->error, "%s",
                     lane->error[0] != '\0' ? lane->error : "no response");
        }
        result->unreachable |= is_unreachable(lane) ? 1u << i : 0;
        result->is_writable = result->is_writable && has_passed(&p->config, lane);
    }
    return true;
}
