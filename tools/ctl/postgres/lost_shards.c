/* See lost_shards.h. A server from which a shard was moved remembers for which one it left (holdfast.moved_shards). Whoever
 * neither has the shard nor knows where it went is the last of that chain. */
#include "tools/ctl/postgres/lost_shards.h"

#include <stdio.h>
#include <string.h>

#define ELSEWHERE SERVERS_MAX /* it lies somewhere, or is on its way, or nobody can tell */

/* What one server says of its shards, present and past. */
static enum ctl_exit read_places(struct ctl *ctl, PGconn *c, json_t **rows)
{
    static const struct postgres_statement statement = {
        .sql = "SELECT shard, '' AS target, true AS done FROM holdfast.watermark"
               " UNION ALL SELECT shard, target, done FROM holdfast.moved_shards",
        .hint = "holdfastctl migrate up"};
    enum ctl_exit rv = postgres_read(ctl, c, &statement, rows);
    return rv;
}

static size_t find_server(const struct ctl_servers *s, const char *name)
{
    size_t i = 0;
    while (i < s->known.count && strcmp(s->known.items[i].name, name) != 0) {
        i++;
    }
    return i < s->known.count ? i : ELSEWHERE;
}

/* knows: by shard, the servers that have it or know where it went, as bits. */
static void choose_homes(const struct ctl_servers *s, json_t *const places[],
                         const uint32_t knows[SHARDS_MAX], struct lost_shards *l)
{
    bool settled[SHARDS_MAX] = {false};
    for (size_t i = 0; i < s->known.count; i++) {
        const json_t *row;
        size_t k;
        json_array_foreach(places[i], k, row)
        {
            size_t shard = (size_t)json_integer_value(json_object_get(row, "shard")) % SHARDS_MAX;
            const char *target = json_string_value(json_object_get(row, "target"));
            size_t to = target[0] != '\0' && json_is_true(json_object_get(row, "done"))
                            ? find_server(s, target)
                            : ELSEWHERE;
            if (to == ELSEWHERE) {
                settled[shard] = true;
            } else if ((knows[shard] >> to & 1) == 0) {
                l->home[shard] = to + 1;
            }
        }
    }
    for (size_t i = 0; i < SHARDS_MAX; i++) {
        l->home[i] = settled[i] ? 0 : l->home[i];
        l->count += l->home[i] != 0;
    }
}

enum ctl_exit lost_shards_find(struct ctl *ctl, const struct ctl_servers *s, struct lost_shards *l)
{
    json_t *places[SERVERS_MAX] = {NULL};
    uint32_t knows[SHARDS_MAX] = {0};
    enum ctl_exit rv = CTL_OK;
    *l = (struct lost_shards){0};
    for (size_t i = 0; i < s->known.count && s->known.count > 1 && rv == CTL_OK; i++) {
        const json_t *row;
        size_t k;
        rv = read_places(ctl, s->connections[i], &places[i]);
        json_array_foreach(places[i], k, row)
        {
            json_int_t shard = json_integer_value(json_object_get(row, "shard"));
            knows[shard % SHARDS_MAX] |= 1u << i;
        }
    }
    if (rv == CTL_OK) {
        choose_homes(s, places, knows, l);
    }
    for (size_t i = 0; i < s->known.count; i++) {
        size_t count = 0, first = 0;
        for (size_t shard = SHARDS_MAX; shard-- > 0;) {
            count += l->home[shard] == i + 1;
            first = l->home[shard] == i + 1 ? shard : first;
        }
        if (count > 0) {
            ctl_say("the PostgreSQL server '%s' has lost %zu shards that were moved to it, "
                    "starting with shard %zu, and all their rows",
                    s->known.items[i].name, count, first);
        }
        json_decref(places[i]);
    }
    return rv;
}

enum ctl_exit lost_shards_create(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct lost_shards *l)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t shard = 0; shard < SHARDS_MAX && rv == CTL_OK; shard++) {
        char number[12];
        const char *const values[] = {number};
        const struct postgres_statement statements[] = {
            {.sql = "SELECT holdfast.expect_shard($1)", .values = values, .count = 1},
            {.sql = "SELECT holdfast.take_shard($1, 0, 0, 0, 0)", .values = values, .count = 1}};
        if (l->home[shard] == 0) {
            continue;
        }
        snprintf(number, sizeof number, "%zu", shard);
        for (size_t i = 0; i < 2 && rv == CTL_OK; i++) {
            json_t *records;
            rv = postgres_change(ctl, s->connections[l->home[shard] - 1], &statements[i],
                                 ctl->timeout_ms, false, &records);
            json_decref(records);
        }
    }
    return rv;
}
