/* host_cpus: how many CPUs this process can keep busy. */
#ifndef BASE_HOST_CPUS_H
#define BASE_HOST_CPUS_H

/* The CPUs of its affinity mask, or fewer if its control group or one above it has a quota (cgroup v2 cpu.max, v1
 * cpu.cfs_quota_us). A quota is rounded up. root: "" for this machine, or a directory that replaces / in tests. */
unsigned host_cpus(const char *root);

#endif
