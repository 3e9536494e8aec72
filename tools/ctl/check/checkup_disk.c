/* The data directory and its file system: docs/operations/sizing.md, disks.md. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/options.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/shell.h"

#define SUBJECT        "disk"
#define WRITES         20
#define WRITE_SIZE     4096                /* the smallest of the log */
#define WRITES_MS_MAX  3000                /* a slow disk has shown it by then */
#define SLOW_US        1000                /* sizing.md */
#define ROOM_FOR_A_NEW (8ull << 30)        /* disks.md, How much space */
#define STATE_DIR      "/var/lib/holdfast" /* which systemd creates, and where the service can write */

struct disk_seen {
    char place[PATH_MAX]; /* the directory, or what there is above it */
    int missing;          /* directories that do not exist; a node creates one */
    bool empty;
    int error; /* why nothing can be written there; 0: it can */
    uint64_t free_bytes, size_bytes;
    long type; /* of the file system: statfs */
    uint64_t median_us, longest_us;
};

static int compare_times(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return *x < *y ? -1 : *x > *y ? 1 : 0;
}

/* A few synced writes into room that is there, as the log does them. */
static void measure(int fd, struct disk_seen *seen)
{
    static char block[WRITE_SIZE];
    uint64_t times[WRITES], begin_ms = clock_monotonic_ms();
    size_t count = 0;
    for (int i = 0; i < WRITES && seen->error == 0; i++) {
        seen->error = pwrite(fd, block, sizeof block, (off_t)i * WRITE_SIZE) < 0 ? errno : 0;
    }
    seen->error = seen->error == 0 && fsync(fd) != 0 ? errno : seen->error;
    while (seen->error == 0 && count < WRITES && clock_monotonic_ms() - begin_ms < WRITES_MS_MAX) {
        uint64_t before_ns = clock_monotonic_ns();
        block[0]++;
        bool written = pwrite(fd, block, sizeof block, (off_t)count * WRITE_SIZE) == WRITE_SIZE &&
                       fdatasync(fd) == 0;
        seen->error = written ? 0 : errno;
        times[count++] = (clock_monotonic_ns() - before_ns) / 1000;
    }
    if (count > 0) {
        qsort(times, count, sizeof times[0], compare_times);
        seen->median_us = times[count / 2];
        seen->longest_us = times[count - 1];
    }
}

/* A file without a name: nothing of it is left, even if this process is killed. Where the file system has none, one that
 * loses its name at once. */
static int open_nameless(const char *directory)
{
    int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR)) {
        char path[PATH_MAX + 32];
        snprintf(path, sizeof path, "%s/.holdfastctl-check-XXXXXX", directory);
        fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0) {
            (void)unlink(path);
        }
    }
    return fd;
}

static void look(const void *question, void *result)
{
    struct disk_seen *seen = result;
    struct statvfs space;
    struct statfs kind;
    struct stat st;
    *seen = (struct disk_seen){.missing = 0};
    (void)str_copy(seen->place, sizeof seen->place, str_from(question));
    while (stat(seen->place, &st) != 0 && errno == ENOENT && strcmp(seen->place, "/") != 0) {
        char *slash = strrchr(seen->place, '/');
        (void)(slash == NULL ? str_copy(seen->place, 2, STR_LITERAL("."))
                             : str_copy(slash + (slash == seen->place), 1, STR_LITERAL("")));
        seen->missing++;
    }
    if (statvfs(seen->place, &space) == 0 && statfs(seen->place, &kind) == 0) {
        seen->free_bytes = (uint64_t)space.f_bavail * space.f_frsize;
        seen->size_bytes = (uint64_t)space.f_blocks * space.f_frsize;
        seen->type = (long)kind.f_type;
    }
    char identity[PATH_MAX + 16];
    snprintf(identity, sizeof identity, "%s/identity", seen->place);
    seen->empty = access(identity, F_OK) != 0;
    int fd = open_nameless(seen->place);
    if (fd < 0) {
        seen->error = errno;
        return;
    }
    measure(fd, seen);
    close(fd);
}

static void judge_type(struct checkup *c, const char *directory, long type)
{
    static const struct {
        long type;
        enum verdict verdict;
        const char *what;
    } kinds[] = {
        {TMPFS_MAGIC, VERDICT_WRONG,
         "is in memory (tmpfs): the data is lost when the host restarts"},
        {RAMFS_MAGIC, VERDICT_WRONG,
         "is in memory (ramfs): the data is lost when the host restarts"},
        {NFS_SUPER_MAGIC, VERDICT_WRONG,
         "is on a network file system (NFS): a node needs a local disk"},
        {SMB_SUPER_MAGIC, VERDICT_WRONG,
         "is on a network file system (SMB): a node needs a local disk"},
        {0xFF534D42, VERDICT_WRONG,
         "is on a network file system (CIFS): a node needs a local disk"},
        {OVERLAYFS_SUPER_MAGIC, VERDICT_WARNING,
         "is in a container's writable layer (overlayfs): the data is lost when the container is "
         "removed"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if (kinds[i].type == type) {
            checkup_tell(c, kinds[i].verdict, SUBJECT,
                         "mount a local disk there, or point data-dir to one: "
                         "docs/operations/sizing.md, Disk",
                         "%s %s", directory, kinds[i].what);
        }
    }
}

static void judge_space(struct checkup *c, const struct checkup_program *node,
                        const struct disk_seen *seen)
{
    const char *directory = checkup_value(node, "data-dir"),
               *set = checkup_value(node, "low-space");
    uint64_t low = 0, free_mib = seen->free_bytes >> 20;
    (void)option_parse_size(set != NULL ? set : "0", &low);
    const char *cure = "free or add disk space: docs/operations/disks.md, How much space";
    if (seen->free_bytes < low) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure,
                     "%s has %" PRIu64 " MiB free, less than low-space (%s): orders are refused",
                     directory, free_mib, set);
    } else if (seen->free_bytes < 2 * low) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, cure,
                     "%s has %" PRIu64 " MiB free: orders are refused below low-space (%s)",
                     directory, free_mib, set);
    } else if (seen->empty && seen->free_bytes < ROOM_FOR_A_NEW) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, cure,
                     "%s has %" PRIu64 " MiB free; a new node should have at least 8 GiB",
                     directory, free_mib);
    } else {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "%s has %" PRIu64 " GiB free", directory,
                     seen->free_bytes >> 30);
    }
}

static void judge_writes(struct checkup *c, const char *directory, const struct disk_seen *seen)
{
    bool slow = seen->median_us > SLOW_US;
    checkup_tell(c, slow ? VERDICT_WARNING : VERDICT_OK, SUBJECT,
                 slow ? "a disk with power-loss protection: docs/operations/sizing.md, Disk" : NULL,
                 "a synced write in %s takes %.2f ms, at most %.2f ms%s", directory,
                 (double)seen->median_us / 1e3, (double)seen->longest_us / 1e3,
                 slow ? "; every order waits for such a write" : "");
}

/* Whether the node can write there, and how fast. */
static void judge_place(struct checkup *c, const struct checkup_program *node,
                        const struct disk_seen *seen)
{
    const char *directory = checkup_value(node, "data-dir");
    const char *user = node->user != NULL ? node->user->pw_name : "this user";
    char cure[PATH_MAX + 128];
    struct stat st;
    bool of_another = node->user == NULL && geteuid() != 0 && stat(seen->place, &st) == 0 &&
                      st.st_uid != geteuid();
    snprintf(cure, sizeof cure, "install -d -m 700 -o %s %s", node->user != NULL ? user : "USER",
             shell_word(directory));
    if (seen->missing > 0 && node->user != NULL && strcmp(directory, STATE_DIR) == 0) {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "%s is created when the service starts",
                     directory);
    } else if (seen->missing > 1) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure,
                     "%s does not exist, and a node does not create missing parent directories",
                     directory);
    } else if (of_another && seen->error == EACCES) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "sudo holdfastctl check",
                     "%s belongs to another user, so the write latency was not measured",
                     seen->place);
    } else if (seen->error != 0) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure, "%s cannot write to %s: %s", user,
                     seen->place, strerror(seen->error));
    } else {
        judge_writes(c, seen->place, seen);
    }
}

static char denied[PATH_MAX]; /* nftw passes no context */

static int try_file_cb(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status, (void)walk;
    int needed = type == FTW_D ? R_OK | W_OK | X_OK : R_OK | W_OK;
    bool is_denied = access(path, needed) != 0 && errno == EACCES;
    return is_denied && str_copy(denied, sizeof denied, str_from(path)) ? 1 : 0;
}

static void try_files(const void *path, void *result)
{
    (void)result; /* it is `denied` */
    if (try_file_cb(path, NULL, FTW_F, NULL) == 0) {
        (void)nftw(path, try_file_cb, 8, 0);
    }
}

bool checkup_find_denied(const struct passwd *user, const char *directory, const char *const *names,
                         struct text *problem, struct text *cure)
{
    denied[0] = '\0';
    for (; user != NULL && *names != NULL; names++) {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%s/%s", directory, *names);
        if (checkup_run_as(user, try_files, path, denied, sizeof denied) && denied[0] != '\0') {
            text_appendf(problem, "%s cannot read and write %s", user->pw_name, denied);
            text_appendf(cure, "chown -RH %s: %s && chmod -R u+rwX %s", user->pw_name,
                         shell_word(directory), shell_word(directory));
            return true;
        }
    }
    return false;
}

/* A running node has its files open, so it would fail only at its next start. */
static void check_files(struct checkup *c, const struct passwd *user, const char *directory)
{
    static const char *const names[] = {"identity", "lock", "log", "checkpoint", NULL};
    struct text problem = TEXT_INIT, cure = TEXT_INIT;
    if (checkup_find_denied(user, directory, names, &problem, &cure)) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, text_cstring(&cure), "%s", text_cstring(&problem));
    }
    text_close(&problem);
    text_close(&cure);
}

uint64_t checkup_disk(struct checkup *c, const struct checkup_program *node)
{
    static struct disk_seen seen;
    const char *directory = checkup_value(node, "data-dir");
    if (directory == NULL || !checkup_run_as(node->user, look, directory, &seen, sizeof seen)) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "sudo holdfastctl check",
                     "the data directory could not be checked");
        return 0;
    }
    judge_type(c, directory, seen.type);
    judge_space(c, node, &seen);
    check_files(c, node->user, directory);
    judge_place(c, node, &seen);
    if (node->user != NULL && strncmp(directory, STATE_DIR, strlen(STATE_DIR)) != 0 &&
        access("/etc/systemd/system/holdfastd.service.d", F_OK) != 0) {
        checkup_tell(
            c, VERDICT_WRONG, SUBJECT,
            "systemctl edit holdfastd, with ReadWritePaths: docs/operations/manual-setup.md, The "
            "units",
            "the service can write only to " STATE_DIR ", but data-dir is %s", directory);
    }
    return seen.size_bytes;
}
