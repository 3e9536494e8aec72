/* How a checkpoint's pages reach the disk: little by little.
 *
 * When a transaction is committed LMDB hands all its pages to the kernel, calls fdatasync, and
 * writes its root. That is hundreds of megabytes at once, and whoever else syncs on this disk, the
 * log above all, waits for a fifth of a second and more (docs/internals/design/storage.md). LMDB
 * has no hook there. So this file takes the place of fdatasync for the whole program: on a thread
 * that wants it the file is first written in pieces, with a rest after each, so that little is left
 * for the sync itself.
 * Elsewhere it is the one of the C library.
 *
 * Happy path: checkpoint_sync_pace(pace) → mdb_txn_commit → fdatasync below →
 * checkpoint_sync_pace(NULL).
 *
 * Failure modes: what the kernel tells of a failed write it tells once, to the first who waits for
 * it; so an error of a piece is an error of this fdatasync. A file system that cannot write a part
 * of a file: all is left to the sync.
 *
 * LMDB's options do not help. With MDB_NOSYNC it writes the root before the data is durable, and
 * with MDB_WRITEMAP the commit touches every page again. Several small transactions would not be
 * atomic. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/checkpoint/checkpoint_internal.h"

#define PIECE_SIZE  (512u << 10)
#define REST        4u /* in multiples of what the piece took */
#define REST_MAX_NS 100000000u
#define CALM_MAX_NS 10000000000u /* what is left then goes at once */
#define WRITTEN_NS  50000u       /* what takes less was on the disk already */

static _Thread_local struct checkpoint_pace *wanted; /* NULL: the plain fdatasync */

void checkpoint_sync_pace(struct checkpoint_pace *pace)
{
    wanted = pace;
}

static void rest(uint64_t took_ns)
{
    uint64_t ns = took_ns * REST < REST_MAX_NS ? took_ns * REST : REST_MAX_NS;
    (void)nanosleep(&(struct timespec){.tv_nsec = (long)ns}, NULL);
}

/* 0, or -1 with errno: what is on the disk is unknown. */
static int write_calmly(int file, struct checkpoint_pace *pace)
{
    struct stat st;
    if (fstat(file, &st) != 0) {
        return -1;
    }
    uint64_t begun_ns = clock_monotonic_ns(), now_ns = begun_ns;
    for (off_t at = 0; at < st.st_size; at += PIECE_SIZE) {
        if (now_ns - begun_ns >= CALM_MAX_NS || atomic_load(&pace->hurry)) {
            break;
        }
        pace->pieces++;
        if (sync_file_range(file, at, PIECE_SIZE,
                            SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                SYNC_FILE_RANGE_WAIT_AFTER) != 0) {
            return errno == ENOSYS || errno == EINVAL || errno == ESPIPE ? 0 : -1;
        }
        uint64_t took_ns = clock_monotonic_ns() - now_ns;
        if (took_ns >= WRITTEN_NS) {
            rest(took_ns);
        }
        now_ns = clock_monotonic_ns();
    }
    return 0;
}

int fdatasync(int file)
{
    void *next = dlsym(RTLD_NEXT, "fdatasync"); /* a preloaded library's, or the C library's */
    int (*plain)(int);
    CHECK(next != NULL);
    memcpy(&plain, &next, sizeof plain);
    if (wanted != NULL && write_calmly(file, wanted) != 0) {
        return -1;
    }
    return plain(file);
}
