#include "base/config/host_cpus.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"

#define PATH_SIZE 1024

/* The number that is word `index` (0 or 1) of a file; 0 or less if there is none. */
static long read_number(const char *mount, const char *group, const char *name, int index)
{
    char path[3 * PATH_SIZE], line[64];
    snprintf(path, sizeof path, "%s%s/%s", mount, group, name);
    if (file_read_line(path, line, sizeof line) != 0) {
        return 0;
    }
    return strtol(line + (index == 0 ? 0 : strcspn(line, " ")), NULL, 10);
}

/* Goes up to the root, which is the only group that a container may see. Overwrites group. */
static long apply_quotas(long cpus, const char *root, int version, char *group)
{
    char mount[PATH_SIZE];
    snprintf(mount, sizeof mount, "%s/sys/fs/cgroup%s", root, version == 1 ? "/cpu" : "");
    for (;;) {
        long quota = read_number(mount, group, version == 1 ? "cpu.cfs_quota_us" : "cpu.max", 0);
        long period = version == 1 ? read_number(mount, group, "cpu.cfs_period_us", 0)
                                   : read_number(mount, group, "cpu.max", 1);
        if (quota > 0 && period > 0 && (quota - 1) / period + 1 < cpus) {
            cpus = (quota - 1) / period + 1;
        }
        char *slash = strrchr(group, '/');
        if (slash == NULL) {
            return cpus;
        }
        *slash = '\0';
    }
}

unsigned host_cpus(const char *root)
{
    char path[PATH_SIZE], line[PATH_SIZE];
    cpu_set_t set;
    long cpus = sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set)
                                                            : sysconf(_SC_NPROCESSORS_ONLN);
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *f = fopen(path, "re");
    /* "0::/path" for version 2, "4:cpu,cpuacct:/path" for version 1 */
    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        char *controllers = strchr(line, ':');
        char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (group == NULL) {
            continue;
        }
        if (strncmp(line, "0::", 3) == 0) {
            cpus = apply_quotas(cpus, root, 2, group + 1);
        } else if (strncmp(controllers, ":cpu,", 5) == 0 || strncmp(controllers, ":cpu:", 5) == 0) {
            cpus = apply_quotas(cpus, root, 1, group + 1);
        }
    }
    if (f != NULL) {
        fclose(f);
    }
    return cpus > 0 ? (unsigned)cpus : 1;
}
