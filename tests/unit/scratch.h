/* A directory for a test that writes much and waits for the disk each time: in memory where there is such a place. What a
 * killed process has written stays either way; what a disk must promise is for tests/unit/raft/test_wal.c and for
 * tests/integration, which run on real disks. */
#ifndef TESTS_UNIT_SCRATCH_H
#define TESTS_UNIT_SCRATCH_H

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"

#define SCRATCH_SIZE 64
#define SCRATCH_ROOM (512ul << 20)

/* A container's /dev/shm has only 64 MB, which PostgreSQL needs too. */
static inline const char *scratch_parent(void)
{
    struct statvfs memory;
    if (access("/dev/shm", W_OK) != 0 || statvfs("/dev/shm", &memory) != 0) {
        return "/tmp";
    }
    return memory.f_bavail * memory.f_frsize >= SCRATCH_ROOM ? "/dev/shm" : "/tmp";
}

static inline void scratch_create(char directory[static SCRATCH_SIZE], const char *name)
{
    int n = snprintf(directory, SCRATCH_SIZE, "%s/holdfast-%s-XXXXXX", scratch_parent(), name);
    CHECK(n > 0 && n < SCRATCH_SIZE);
    CHECK(mkdtemp(directory) != NULL);
}

static inline int scratch_remove_cb(const char *path, const struct stat *st, int type,
                                    struct FTW *walk)
{
    (void)st;
    (void)type;
    (void)walk;
    return remove(path);
}

static inline void scratch_remove(const char *directory)
{
    CHECK(nftw(directory, scratch_remove_cb, 8, FTW_DEPTH | FTW_PHYS) == 0);
}

#endif
