#include "tools/bench/process.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* Fields of /proc/PID/stat: see proc(5). */
#define FIELD_STATE           3
#define FIELD_PARENT          4
#define FIELD_USER            14
#define FIELD_KERNEL          15
#define FIELD_CHILDREN_USER   16
#define FIELD_CHILDREN_KERNEL 17
#define FIELD_START           22

static bool read_fields(pid_t pid, uint64_t fields[static FIELD_START + 1])
{
    char path[64];
    char line[1024];
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return false;
    }
    bool read = fgets(line, sizeof line, f) != NULL;
    fclose(f);
    /* Counted from behind the name, which may hold anything but ends with the last ')'. */
    const char *at = read ? strrchr(line, ')') : NULL;
    for (int field = FIELD_STATE; at != NULL && field <= FIELD_START; field++) {
        at = strchr(at + 1, ' ');
        fields[field] = at != NULL ? strtoull(at, NULL, 10) : 0;
    }
    return at != NULL;
}

/* Includes the children that have ended and were waited for. */
static uint64_t used_ticks(const uint64_t fields[static FIELD_START + 1])
{
    return fields[FIELD_USER] + fields[FIELD_KERNEL] + fields[FIELD_CHILDREN_USER] +
           fields[FIELD_CHILDREN_KERNEL];
}

/* Searches all processes, because not every kernel has /proc/PID/task/TID/children. */
static uint64_t running_children_ticks(pid_t parent)
{
    DIR *all = opendir("/proc");
    if (all == NULL) {
        return 0;
    }
    uint64_t ticks = 0;
    for (const struct dirent *entry; (entry = readdir(all)) != NULL;) {
        uint64_t fields[FIELD_START + 1] = {0};
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0 && read_fields(pid, fields) && fields[FIELD_PARENT] == (uint64_t)parent) {
            ticks += used_ticks(fields);
        }
    }
    closedir(all);
    return ticks;
}

bool process_is(pid_t pid, uint64_t start, uint64_t *used_ns)
{
    uint64_t fields[FIELD_START + 1] = {0};
    if (!read_fields(pid, fields) || fields[FIELD_START] != start) {
        return false;
    }
    if (used_ns != NULL) {
        *used_ns = (used_ticks(fields) + running_children_ticks(pid)) *
                   (1000000000U / (uint64_t)sysconf(_SC_CLK_TCK));
    }
    return true;
}

uint64_t process_own_cpu_ns(void)
{
    struct rusage u;
    getrusage(RUSAGE_SELF, &u);
    return ((uint64_t)u.ru_utime.tv_sec + (uint64_t)u.ru_stime.tv_sec) * 1000000000U +
           ((uint64_t)u.ru_utime.tv_usec + (uint64_t)u.ru_stime.tv_usec) * 1000U;
}

uint64_t process_own_memory(void)
{
    struct rusage u;
    getrusage(RUSAGE_SELF, &u);
    return (uint64_t)u.ru_maxrss * 1024;
}
