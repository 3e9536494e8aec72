/* See sandbox.h. Landlock can only allow whole trees, so no tree is allowed that contains the protected directory. A rule
 * that cannot be added, as for a path that this host lacks, only leaves the worker with less. */
#include "gateway/process/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/capability.h>
#include <linux/landlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"
#include "gateway/process/options.h"

constexpr uint64_t READ = LANDLOCK_ACCESS_FS_READ_FILE;
constexpr uint64_t READ_TREE = READ | LANDLOCK_ACCESS_FS_READ_DIR;
constexpr uint64_t WRITE = LANDLOCK_ACCESS_FS_WRITE_FILE;
constexpr uint64_t ALL_OF_VERSION_1 = (LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1;
constexpr uint64_t TRUNCATE_OF_VERSION_3 = 1U << 14; /* Debian 12's header lacks it */

struct rules {
    int fd;
    char protected[PATH_MAX];
};

static long landlock_version(void)
{
    return syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

bool sandbox_check(void)
{
    if (given.sandbox != nullptr && landlock_version() < 1) {
        log_error("the gateway cannot be kept from reading the keys in %s, because Landlock is not "
                  "available (%s). "
                  "Enable it (Linux 5.13 or newer), give each service its own user, or accept the "
                  "risk with "
                  "'holdfastctl serve --no-sandbox'",
                  given.sandbox, strerror(errno));
        return false;
    }
    return true;
}

static void allow(const struct rules *r, const char *path, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {.allowed_access = access,
                                              .parent_fd = open(path, O_PATH | O_CLOEXEC)};
    if (rule.parent_fd >= 0) {
        (void)syscall(SYS_landlock_add_rule, r->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
        close(rule.parent_fd);
    }
}

/* Returns false if the tree is missing, or contains the protected directory. */
static bool allow_tree(const struct rules *r, const char *path, uint64_t access)
{
    char tree[PATH_MAX];
    if (realpath(path, tree) == nullptr) {
        return false;
    }
    size_t size = strcmp(tree, "/") == 0 ? 0 : strlen(tree);
    if (strncmp(r->protected, tree, size) == 0 &&
        (r->protected[size] == '/' || r->protected[size] == '\0')) {
        return false;
    }
    allow(r, tree, access);
    return true;
}

/* A rule for a single file ends when the file is replaced, so all of /etc is allowed unless holdfast has keys there. */
static void allow_system(const struct rules *r)
{
    static const char *const trees[] = {"/proc",           "/lib",
                                        "/lib64",          "/usr/lib",
                                        "/usr/lib64",      "/run/systemd/resolve",
                                        "/run/resolvconf", "/run/NetworkManager"};
    static const char *const files[] = {
        "/etc/hosts",           "/etc/resolv.conf", "/etc/nsswitch.conf",
        "/etc/host.conf",       "/etc/gai.conf",    "/etc/ld.so.cache",
        "/etc/ssl/openssl.cnf", "/dev/null",        "/dev/urandom"};
    for (size_t i = 0; i < ARRAY_COUNT(trees); i++) {
        (void)allow_tree(r, trees[i], READ_TREE);
    }
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        allow(r, files[i], READ);
    }
    if (access("/etc/holdfast", F_OK) != 0) {
        (void)allow_tree(r, "/etc", READ);
    }
}

/* A rotation needs the directory. In the protected one, a worker could then rewrite the configuration. */
static void allow_log(const struct rules *r, const char *path)
{
    char copy[PATH_MAX];
    struct stat status;
    if (path == nullptr || strcmp(path, "-") == 0) {
        return;
    }
    snprintf(copy, sizeof copy, "%s", path);
    bool is_special = stat(path, &status) == 0 && !S_ISREG(status.st_mode);
    if (!is_special && !allow_tree(r, dirname(copy), WRITE | LANDLOCK_ACCESS_FS_MAKE_REG)) {
        (void)mknod(path, S_IFREG | 0640, 0);
    }
    allow(r, path, is_special ? READ | WRITE : WRITE);
}

/* With root's capabilities, a worker could get around Landlock. */
static long drop_capabilities(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {};
    return syscall(SYS_capset, &header, none);
}

static bool restrict_self(struct rules *r)
{
    struct landlock_ruleset_attr handled = {
        .handled_access_fs =
            ALL_OF_VERSION_1 | (landlock_version() >= 3 ? TRUNCATE_OF_VERSION_3 : 0)};
    r->fd = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (r->fd < 0) {
        return false;
    }
    allow_system(r);
    allow_log(r, given.access_log.path);
    allow_log(r, given.trace_file);
    if (given.acme_dir != nullptr) {
        (void)allow_tree(r, given.acme_dir, READ);
    }
    bool is_restricted = prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
                         drop_capabilities() == 0 &&
                         syscall(SYS_landlock_restrict_self, r->fd, 0) == 0;
    close(r->fd);
    return is_restricted;
}

bool sandbox_enter(void)
{
    struct rules r;
    if (given.sandbox == nullptr ||
        (realpath(given.sandbox, r.protected) != nullptr && restrict_self(&r))) {
        return true;
    }
    log_error("cannot keep a worker out of %s: %s", given.sandbox, strerror(errno));
    return false;
}
