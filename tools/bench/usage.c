#include "tools/bench/usage.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/bench/process.h"

/* The place of a process; count: there is none left. */
static size_t find(struct usage *u, const char *name)
{
    size_t i = 0;
    while (i < u->count && strcmp(u->known[i].name, name) != 0) {
        i++;
    }
    if (i == u->count && i < USAGE_PROCESSES_MAX) {
        str_copy(u->known[i].name, sizeof u->known[i].name, str_from(name));
        u->count++;
    }
    return i;
}

void usage_look(struct usage *u, unsigned phase)
{
    CHECK(phase < USAGE_PHASES_MAX);
    bool first = u->count == 0;
    json_t *state = u->state_path != NULL ? json_load_file(u->state_path, 0, NULL) : NULL;
    const char *name;
    json_t *process;
    json_object_foreach(json_object_get(state, "processes"), name, process)
    {
        uint64_t start = (uint64_t)json_member_int(process, "start"), now_ns;
        size_t i = find(u, name);
        if (i == u->count || !process_is((pid_t)json_member_int(process, "pid"), start, &now_ns)) {
            continue;
        }
        /* One that was started again has used all of it since. */
        uint64_t before_ns = u->known[i].start == start ? u->known[i].seen_ns : 0;
        /* A worker that ends while the times are read is missing from this reading only. */
        now_ns = now_ns > before_ns ? now_ns : before_ns;
        u->known[i].used_ns[phase] += first ? 0 : now_ns - before_ns;
        u->known[i].start = start;
        u->known[i].seen_ns = now_ns;
    }
    json_decref(state);
}

static bool is_in_use(const struct usage *u, const char *gateway)
{
    for (unsigned i = 0; i < u->gateways->count; i++) {
        const char *name = u->gateways->processes[i];
        if (name != NULL && strcmp(name, gateway) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_run(const struct usage *u, const char *name)
{
    for (size_t i = 0; i < u->count; i++) {
        if (strcmp(u->known[i].name, name) == 0) {
            return u->known[i].start != 0;
        }
    }
    return false;
}

bool usage_knows_gateways(const struct usage *u)
{
    for (unsigned i = 0; i < u->gateways->count; i++) {
        const char *name = u->gateways->processes[i];
        if (name == NULL || !has_run(u, name)) {
            return false;
        }
    }
    return true;
}

void usage_sum(const struct usage *u, unsigned phase, uint64_t leader,
               uint64_t used_ns[static USAGE_KINDS])
{
    char leading[24];
    snprintf(leading, sizeof leading, "node-%llu", (unsigned long long)leader);
    for (size_t i = 0; i < u->count; i++) {
        const char *name = u->known[i].name;
        if (strncmp(name, "gateway", 7) == 0) {
            used_ns[USAGE_GATEWAYS] += is_in_use(u, name) ? u->known[i].used_ns[phase] : 0;
        } else if (strncmp(name, "node-", 5) == 0) {
            used_ns[strcmp(name, leading) == 0 ? USAGE_LEADER : USAGE_FOLLOWERS] +=
                u->known[i].used_ns[phase];
        }
    }
}
