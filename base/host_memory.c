#include "base/host_memory.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"

#define PATH_SIZE 1024
#define MIB       (UINT64_C(1) << 20)

/* The number behind a word at the beginning of a line ("" for the first line); fallback when there is
 * none, or a word such as "max". */
static uint64_t read_number(const char *path, const char *word, uint64_t fallback)
{
    char line[256];
    uint64_t value = fallback, found;
    FILE *f = fopen(path, "re");
    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        if (strncmp(line, word, strlen(word)) == 0) {
            value = sscanf(line + strlen(word), "%" SCNu64, &found) == 1 ? found : fallback;
            break;
        }
    }
    if (f != NULL) {
        fclose(f);
    }
    return value;
}

struct group_files {
    const char *mount;     /* below root */
    const char *limits[2]; /* the lowest holds */
    const char *usage, *cache;
};

static const struct group_files version_1 = {"/sys/fs/cgroup/memory",
                                             {"memory.limit_in_bytes", "memory.limit_in_bytes"},
                                             "memory.usage_in_bytes",
                                             "total_inactive_file "};
static const struct group_files version_2 = {
    "/sys/fs/cgroup", {"memory.max", "memory.high"}, "memory.current", "inactive_file "};

static uint64_t read_file_of(const char *group, const char *name, const char *word,
                             uint64_t fallback)
{
    char path[PATH_SIZE + 64];
    snprintf(path, sizeof path, "%s/%s", group, name);
    return read_number(path, word, fallback);
}

/* What a group and those above it allow, without what they use now if less_usage is set. */
static uint64_t group_room(const char *root, const struct group_files *files, const char *path,
                           bool less_usage)
{
    char group[PATH_SIZE];
    size_t mount = (size_t)snprintf(group, sizeof group, "%s%s", root, files->mount);
    int n = snprintf(group, sizeof group, "%s%s%s", root, files->mount, path);
    uint64_t least = UINT64_MAX;
    if (mount >= sizeof group || n < 0 || (size_t)n >= sizeof group) {
        return least;
    }
    if (access(group, F_OK) != 0) {
        group[mount] = '\0'; /* a container sees its own group as the first one */
    }
    for (;;) {
        uint64_t usage = less_usage ? read_file_of(group, files->usage, "", 0) : 0;
        uint64_t cache = read_file_of(group, "memory.stat", files->cache, 0);
        usage -= cache < usage ? cache : usage;
        for (size_t i = 0; i < ARRAY_COUNT(files->limits); i++) {
            uint64_t limit = read_file_of(group, files->limits[i], "", UINT64_MAX);
            uint64_t left = limit > usage ? limit - usage : 0;
            least = left < least ? left : least;
        }
        char *slash = strrchr(group, '/');
        if (slash == NULL || (size_t)(slash - group) < mount) {
            return least;
        }
        *slash = '\0';
    }
}

/* Lines of /proc/self/cgroup: "0::/path" for version 2, "9:memory:/path" for version 1. */
static uint64_t groups_room(const char *root, bool less_usage)
{
    char path[PATH_SIZE], line[PATH_SIZE];
    uint64_t least = UINT64_MAX;
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *f = fopen(path, "re");
    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        const char *controllers = strchr(line, ':');
        const char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (group == NULL) {
            continue;
        }
        group = strcmp(group + 1, "/") == 0 ? "" : group + 1;
        uint64_t left = UINT64_MAX;
        if (strncmp(line, "0::", 3) == 0) {
            left = group_room(root, &version_2, group, less_usage);
        } else if (strncmp(controllers, ":memory:", 8) == 0) {
            left = group_room(root, &version_1, group, less_usage);
        }
        least = left < least ? left : least;
    }
    if (f != NULL) {
        fclose(f);
    }
    return least;
}

static uint64_t read_meminfo(const char *root, const char *word)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/proc/meminfo", root);
    return read_number(path, word, 0) * 1024;
}

uint64_t host_memory_free(const char *root)
{
    uint64_t host = read_meminfo(root, "MemFree:"), groups = groups_room(root, true);
    return host < groups ? host : groups;
}

uint64_t host_memory_total(const char *root)
{
    uint64_t host = read_meminfo(root, "MemTotal:"), groups = groups_room(root, false);
    return host != 0 && host < groups ? host : groups;
}

void host_memory_explain(const char *root, uint64_t size, char *why, size_t why_size)
{
    char path[PATH_SIZE];
    struct rlimit limit;
    snprintf(path, sizeof path, "%s/proc/sys/vm/overcommit_memory", root);
    if (read_number(path, "", 0) == 2) {
        uint64_t all = read_meminfo(root, "CommitLimit:"),
                 used = read_meminfo(root, "Committed_AS:");
        uint64_t left = all > used ? all - used : 0;
        snprintf(why, why_size,
                 "%" PRIu64 " MiB of memory are needed, and vm.overcommit_memory=2 leaves %" PRIu64
                 " MiB: raise vm.overcommit_ratio, or set vm.overcommit_memory=0",
                 size / MIB, left / MIB);
    } else if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        snprintf(why, why_size,
                 "%" PRIu64
                 " MiB of address space are needed, and this process is limited to %" PRIu64
                 " MiB: raise its limit (ulimit -v, LimitAS=)",
                 size / MIB, (uint64_t)limit.rlim_cur / MIB);
    } else {
        snprintf(why, why_size,
                 "%" PRIu64
                 " MiB of address space are needed, and the system refused to allocate them",
                 size / MIB);
    }
}

_Noreturn void host_memory_refused(uint64_t size)
{
    char why[256];
    host_memory_explain("", size, why, sizeof why);
    log_error("not enough memory for the tables of the state machine: %s. For a new cluster, you "
              "can lower --orders-max and --users-max instead",
              why);
    log_exit(1);
}
