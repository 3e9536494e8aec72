/* See sandbox.h. Landlock can only allow whole trees, so no tree is allowed that contains the protected directory. A rule
 * that cannot be added, as for a path that this host lacks, only leaves the worker with less. */
#include "gateway/process/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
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
/* x86-64 has a second set of system calls from this number on. */
constexpr uint32_t X32_CALLS = 1U << 30;

#if defined(__x86_64__)
constexpr uint32_t ARCHITECTURE = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr uint32_t ARCHITECTURE = AUDIT_ARCH_AARCH64;
#else
constexpr uint32_t ARCHITECTURE = 0; /* There is no sandbox. */
#endif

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
    if (given.sandbox != nullptr && ARCHITECTURE == 0) {
        log_error("the gateway's sandbox needs x86-64 or arm64. Give each service its own user, or "
                  "accept the risk with 'holdfastctl serve --no-sandbox'");
        return false;
    }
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

/* PostgreSQL admits whoever reaches its Unix socket, or has the right user ID, and Landlock does not cover such sockets on
 * most kernels. A new io_uring could create one without the system call. A jump skips the given number of instructions. */
static int deny_unix_sockets(void)
{
    constexpr uint32_t DENY = SECCOMP_RET_ERRNO | EACCES;
    struct sock_filter instructions[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, DENY),

        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, X32_CALLS, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, DENY),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_setup, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, DENY),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),

        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_UNIX, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, DENY),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {.len = ARRAY_COUNT(instructions), .filter = instructions};
    return prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &filter);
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
                         drop_capabilities() == 0 && deny_unix_sockets() == 0 &&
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
