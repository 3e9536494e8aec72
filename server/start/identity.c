#include "server/start/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/log.h"
#include "server/options.h"

#define PATH_SIZE   4096
#define TEXT_SIZE   256
#define FORMAT_LINE "holdfast-node 2"

static const char *const state_lines[] = {
    [IDENTITY_MEMBER] = "",
    [IDENTITY_NEW] = "state new\n",
    [IDENTITY_REFILLING] = "state refilling\n",
    [IDENTITY_REMOVED] = "state removed\n",
    [IDENTITY_WAITING] = "state waiting\n",
    [IDENTITY_TOLD] = "state told\n",
};

static int fail(const char *path, const char *what)
{
    log_error("%s: %s", path, what);
    return -1;
}

/* A directory that root has made, or none below /var/lib, is what a replaced disk leaves. */
static int fail_errno(const char *path)
{
    int error = errno;
    const struct passwd *user = error == EACCES ? getpwuid(geteuid()) : NULL;
    if (user == NULL) {
        return fail(path, strerror(error));
    }
    log_error(
        "%s: %s for the user %s. The data directory must exist and belong to the user that runs "
        "the node: install -d -m 700 -o USER DIR, or chown -R USER DIR",
        path, strerror(error), user->pw_name);
    return -1;
}

static int make_directory(const char *directory)
{
    char parent[PATH_SIZE];
    if (mkdir(directory, 0700) < 0) {
        return errno == EEXIST ? 0 : fail_errno(directory);
    }
    snprintf(parent, sizeof parent, "%s/..", directory);
    return file_sync(parent) < 0 ? fail_errno(directory) : 0;
}

/* Root restores and rebuilds a directory, and the node runs as its owner. A node that is root itself can do without. */
static void give_to_owner(int fd, const char *directory)
{
    struct stat status;
    if (geteuid() == 0 && stat(directory, &status) == 0 &&
        fchown(fd, status.st_uid, status.st_gid) < 0) {
        log_warn("%s: cannot give a file to the directory's owner: %s", directory, strerror(errno));
    }
}

static int lock_directory(const char *directory, bool create)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/lock", directory);
    int fd = open(path, (create ? O_RDWR | O_CREAT | O_NOFOLLOW : O_RDONLY) | O_CLOEXEC, 0600);
    if (fd < 0) {
        return !create && errno == ENOENT ? IDENTITY_LOCK_NONE : fail_errno(path);
    }
    if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        close(fd);
        return fail(path, "another process uses this data directory; stop it first");
    }
    return fd;
}

int identity_lock(const char *directory, bool create)
{
    int fd = lock_directory(directory, create);
    if (fd >= 0 && create) {
        give_to_owner(fd, directory);
    }
    return fd;
}

static int write_identity(const char *directory, const char *path, const char *text)
{
    char temporary[PATH_SIZE + 8];
    snprintf(temporary, sizeof temporary, "%s.tmp", path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail_errno(temporary);
    }
    give_to_owner(fd, directory);
    size_t size = strlen(text);
    bool ok = FAILPOINT_WRITE("identity/before-write", "identity.tmp is empty", fd, text, size,
                              -1) == 0 &&
              write(fd, text, size) == (ssize_t)size &&
              FAILPOINT_ERROR("identity/before-sync", "identity.tmp is written, not synced") == 0 &&
              fsync(fd) == 0;
    int error = errno;
    if (close(fd) < 0 || !ok ||
        FAILPOINT_ERROR("identity/before-rename", "identity.tmp is durable, the old one counts") <
            0 ||
        rename(temporary, path) < 0 ||
        FAILPOINT_ERROR("identity/after-rename", "the new identity counts, not durable") < 0 ||
        file_sync(directory) < 0) {
        return fail(path, strerror(ok ? errno : error));
    }
    return 0;
}

static int identity_path(const char *directory, char path[static PATH_SIZE])
{
    if (strlen(directory) >= PATH_SIZE - 32) {
        return fail(directory, "the path is too long");
    }
    snprintf(path, PATH_SIZE, "%s/identity", directory);
    return 0;
}

int identity_write(const char *directory, const struct identity *i)
{
    char path[PATH_SIZE], cluster[CLUSTER_ID_TEXT_SIZE], text[TEXT_SIZE];
    if (identity_path(directory, path) < 0) {
        return -1;
    }
    cluster_id_format(i->cluster_id, cluster);
    int n = snprintf(text, sizeof text, FORMAT_LINE "\nid %llu\ncluster %s\n%s",
                     (unsigned long long)i->node_id, cluster, state_lines[i->state]);
    CHECK(n > 0);
    CHECK((size_t)n < sizeof text - 16);
    snprintf(text + n, sizeof text - (size_t)n, "crc32c %08x\n", crc32c(0, text, (size_t)n));
    return write_identity(directory, path, text);
}

/* ---- reading ---- */

/* Takes the text up to the end of a line off *at; false: there is no whole line. */
static bool take_line(const char **at, char *line, size_t size)
{
    const char *end = strchr(*at, '\n');
    if (end == NULL || (size_t)(end - *at) >= size) {
        return false;
    }
    memcpy(line, *at, (size_t)(end - *at));
    line[end - *at] = '\0';
    *at = end + 1;
    return true;
}

static int damaged(const char *path, const char *text, const char *at, const char *what)
{
    log_error("%s offset %zu: %s: it is damaged. " ADVICE_REBUILD, path, (size_t)(at - text), what);
    return -1;
}

static int parse(const char *path, const char *text, struct identity *i)
{
    const char *at = text;
    char line[TEXT_SIZE];
    if (!take_line(&at, line, sizeof line)) {
        return damaged(path, text, text, "no format line");
    }
    if (strcmp(line, FORMAT_LINE) != 0) {
        for (char *c = line; *c != '\0'; c++) {
            if (*c < ' ' || *c > '~') {
                *c = '?';
            }
        }
        log_error("%s offset 0: '%.32s' is not a format of this version (" FORMAT_LINE
                  "): written by a "
                  "later version, or damaged. Use the version that wrote it. " ADVICE_REBUILD,
                  path, line);
        return -1;
    }
    const char *begin = at;
    char *end;
    if (!take_line(&at, line, sizeof line) || strncmp(line, "id ", 3) != 0 || line[3] < '0' ||
        line[3] > '9' || (i->node_id = strtoull(line + 3, &end, 10)) == 0 || *end != '\0') {
        return damaged(path, text, begin, "no line with the node's id");
    }
    begin = at;
    if (!take_line(&at, line, sizeof line) || strncmp(line, "cluster ", 8) != 0 ||
        cluster_id_parse(line + 8, i->cluster_id) < 0) {
        return damaged(path, text, begin, "no line with the cluster's id");
    }
    i->state = IDENTITY_MEMBER;
    for (size_t k = 1; k < ARRAY_COUNT(state_lines); k++) {
        if (strncmp(at, state_lines[k], strlen(state_lines[k])) == 0) {
            i->state = (enum identity_state)k;
        }
    }
    at += strlen(state_lines[i->state]);
    char expected[32];
    snprintf(expected, sizeof expected, "crc32c %08x\n", crc32c(0, text, (size_t)(at - text)));
    if (strncmp(at, expected, strlen(expected)) != 0) {
        return damaged(path, text, at, "does not match its checksum");
    }
    at += strlen(expected);
    return *at == '\0' ? 0 : damaged(path, text, at, "a line that this version does not know");
}

int identity_read(const char *directory, struct identity *i)
{
    char path[PATH_SIZE], text[TEXT_SIZE];
    *i = (struct identity){0};
    if (identity_path(directory, path) < 0) {
        return -1;
    }
    ssize_t size = file_read(path, text, sizeof text);
    if (size < 0 && errno == EFBIG) {
        return damaged(path, text, text + sizeof text - 1, "the file is too long");
    }
    if (size < 0) {
        return errno == ENOENT ? 1 : fail_errno(path);
    }
    if (strlen(text) != (size_t)size) {
        return damaged(path, text, text + strlen(text), "it contains a non-text byte");
    }
    return parse(path, text, i);
}

/* Without an identity there must be nothing else: what is there belonged to a node that has lost
 * it. */
static int refuse_leftovers(const char *directory)
{
    static const char *const parts[] = {"log", "checkpoint"};
    for (size_t k = 0; k < ARRAY_COUNT(parts); k++) {
        char part[PATH_SIZE];
        struct stat unused;
        snprintf(part, sizeof part, "%s/%s", directory, parts[k]);
        if (stat(part, &unused) == 0) {
            log_error("%s: exists, but %s/identity is missing: part of the data directory was "
                      "lost. Start without --new-cluster afterwards. " ADVICE_REBUILD,
                      part, directory);
            return -1;
        }
    }
    return 0;
}

static void refuse_foreign(const char *directory, const struct identity *found, uint64_t node_id,
                           const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE])
{
    char theirs[CLUSTER_ID_TEXT_SIZE], ours[CLUSTER_ID_TEXT_SIZE];
    bool unused = found->state == IDENTITY_WAITING || found->state == IDENTITY_TOLD;
    cluster_id_format(found->cluster_id, theirs);
    cluster_id_format(cluster_id, ours);
    log_error(
        "%s: this data directory belongs to another node or cluster: node %llu of cluster %s, but "
        "this is node %llu of cluster %s (--id, --cluster-id). %s",
        directory, (unsigned long long)found->node_id, theirs, (unsigned long long)node_id, ours,
        unused ? "Use the right --data-dir or, if you have corrected --id or --cluster-id, remove "
                 "the directory: its node has not joined a cluster yet, so it holds no data"
               : "Use the right --data-dir");
}

int identity_claim(const char *directory, uint64_t node_id,
                   const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE], bool new_cluster,
                   enum identity_state *state)
{
    struct identity i;
    char path[PATH_SIZE];
    if (identity_path(directory, path) < 0 || make_directory(directory) < 0 ||
        lock_directory(directory, true) < 0) {
        return -1;
    }
    int rv = identity_read(directory, &i);
    if (rv < 0) {
        return -1;
    }
    if (rv == 0 &&
        (i.node_id != node_id || memcmp(i.cluster_id, cluster_id, sizeof i.cluster_id) != 0)) {
        refuse_foreign(directory, &i, node_id, cluster_id);
        return -1;
    }
    if (rv == 0 && i.state == IDENTITY_REMOVED) {
        log_error("%s: node %llu was removed from its cluster. Move the whole data directory away "
                  "and add the node again (holdfastctl member add)",
                  directory, (unsigned long long)node_id);
        return -1;
    }
    if (rv == 1) {
        if (refuse_leftovers(directory) < 0) {
            return -1;
        }
        i.state = IDENTITY_WAITING;
    }
    bool waits = i.state == IDENTITY_WAITING;
    if (waits && new_cluster) {
        i.state = IDENTITY_TOLD;
    } else if (new_cluster && i.state != IDENTITY_TOLD) {
        log_info("--new-cluster is ignored: this node %s. Remove the option from the command line "
                 "or the systemd unit",
                 i.state == IDENTITY_REFILLING ? "is being refilled from its cluster"
                                               : "already belongs to a cluster");
    }
    if (rv == 0 && !(waits && new_cluster)) {
        *state = i.state;
        return 0;
    }
    i.node_id = node_id;
    memcpy(i.cluster_id, cluster_id, sizeof i.cluster_id);
    *state = i.state;
    return identity_write(directory, &i);
}

enum replica_start identity_start(enum identity_state state)
{
    return state == IDENTITY_MEMBER ? REPLICA_MEMBER
           : state == IDENTITY_NEW  ? REPLICA_NEW
                                    : REPLICA_REFILL;
}

int identity_set(const char *directory, uint64_t node_id,
                 const uint8_t cluster_id[static LINK_CLUSTER_ID_SIZE], enum identity_state state)
{
    struct identity i = {.node_id = node_id, .state = state};
    memcpy(i.cluster_id, cluster_id, sizeof i.cluster_id);
    return identity_write(directory, &i);
}
