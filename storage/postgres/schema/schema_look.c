#include "storage/postgres/schema/schema_look.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/format.h"
#include "proto/schema_version.h"
#include "storage/postgres/connection/persister_lane.h"
#include "storage/postgres/schema/migrate.h"

static const uint32_t needed[] = {[9] = 37, [10] = 37};
_Static_assert(ARRAY_COUNT(needed) == FORMAT_NEWEST + 1, "one row for each format");

uint32_t schema_needed(uint32_t format)
{
    CHECK(format <= FORMAT_NEWEST);
    return needed[format_max(format, FORMAT_SERVED)];
}

struct schema_look {
    const struct postgres_servers *servers;
    uint32_t format;
    uint64_t deadline_ms;
    struct lane lanes[SERVERS_MAX]; /* one for each server */
    bool asked[SERVERS_MAX];
};

struct schema_look *schema_look_open(const struct postgres_servers *servers, uint32_t format,
                                     uint64_t now_ms, uint64_t timeout_ms)
{
    CHECK(servers->count > 0);
    struct schema_look *l = calloc(1, sizeof *l);
    CHECK(l != NULL);
    l->servers = servers;
    l->format = format;
    l->deadline_ms = now_ms + timeout_ms;
    for (size_t i = 0; i < servers->count; i++) {
        lane_open(&l->lanes[i], servers->items[i].url, now_ms);
    }
    return l;
}

void schema_look_close(struct schema_look *l)
{
    if (l != NULL) {
        for (size_t i = 0; i < l->servers->count; i++) {
            lane_close(&l->lanes[i]);
        }
        free(l);
    }
}

/* Returns whether the server has answered, or cannot any more. */
static bool ask(struct schema_look *l, size_t server, uint64_t now_ms)
{
    struct lane *lane = &l->lanes[server];
    enum lane_state state = lane_tick(lane, false, now_ms);
    if (state == LANE_IDLE && !l->asked[server]) {
        l->asked[server] = true;
        lane_query(lane, SCHEMA_VERSION_SQL, NULL, 0, now_ms);
        return false;
    }
    return state == LANE_IDLE || state == LANE_FAILED;
}

/* The last migration that the database has. False: it did not say. */
static bool read_version(const struct schema_look *l, size_t server, uint32_t *version)
{
    const struct lane *lane = &l->lanes[server];
    bool missing = strcmp(lane->sqlstate, "42P01") == 0; /* undefined_table: it has no schema */
    if (!l->asked[server] || lane->state != LANE_IDLE || (lane->sqlstate[0] != '\0' && !missing)) {
        return false;
    }
    *version = missing ? 0 : (uint32_t)strtoul(lane_value(lane, 0, 0), NULL, 10);
    return true;
}

static void judge(const struct schema_look *l, size_t server, struct schema_seen *seen)
{
    uint32_t version;
    char name[SERVER_NAME_SIZE + 16] = "";
    if (l->servers->count > 1) {
        snprintf(name, sizeof name, " server '%s'", l->servers->items[server].name);
    }
    if (!read_version(l, server, &version)) {
        const char *error = l->lanes[server].error;
        seen->away = true;
        snprintf(seen->why, sizeof seen->why,
                 "cannot check whether PostgreSQL%s has the migrations of format %" PRIu32
                 ": %.100s",
                 name, l->format, error[0] != '\0' ? error : "no answer in time");
        return;
    }
    if (version < schema_needed(l->format)) {
        snprintf(seen->why, sizeof seen->why,
                 "PostgreSQL%s has migrations up to %" PRIu32 ", and format %" PRIu32
                 " needs %" PRIu32 ": run holdfastctl migrate up",
                 name, version, l->format, schema_needed(l->format));
    }
}

bool schema_look_tick(struct schema_look *l, uint64_t now_ms, struct schema_seen *seen)
{
    size_t answered = 0;
    for (size_t i = 0; i < l->servers->count; i++) {
        answered += ask(l, i, now_ms);
    }
    if (answered < l->servers->count && now_ms < l->deadline_ms) {
        return false;
    }
    *seen = (struct schema_seen){.away = false};
    for (size_t i = 0; i < l->servers->count && seen->why[0] == '\0'; i++) {
        judge(l, i, seen);
    }
    schema_look_close(l);
    return true;
}
