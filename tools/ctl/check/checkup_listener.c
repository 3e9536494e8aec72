/* Which process listens at an address: /proc/net/tcp names the socket, /proc/PID/fd its owner. And whose process it is. */
#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "tools/ctl/check/checkup.h"

#define LISTENING   0x0a
#define SOCKETS_MAX 16 /* at one port: several gateways can share it */

/* What is looked for. IPv4 addresses are kept as IPv6 maps them. */
struct search {
    struct in6_addr address;
    uint16_t port;
    bool
        exact; /* false: also sockets that overlap with it, because one of both is for all addresses */
};

static struct in6_addr map_ipv4(uint32_t address)
{
    struct in6_addr mapped = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(mapped.s6_addr + 12, &address, sizeof address);
    return mapped;
}

/* As the kernel prints it: one or four words of 8 hexadecimal digits, each in this machine's byte order. */
static struct in6_addr read_address(const char *text, size_t len)
{
    uint32_t words[4] = {0};
    struct in6_addr address;
    for (size_t i = 0; i < ARRAY_COUNT(words) && 8 * (i + 1) <= len; i++) {
        char digits[9] = "";
        memcpy(digits, text + 8 * i, 8);
        words[i] = (uint32_t)strtoul(digits, NULL, 16);
    }
    memcpy(&address, words, sizeof address);
    return len == 8 ? map_ipv4(words[0]) : address;
}

static bool covers(const struct in6_addr *wide, const struct in6_addr *address)
{
    const struct in6_addr all_ipv4 = map_ipv4(0);
    return IN6_IS_ADDR_UNSPECIFIED(wide) ||
           (IN6_ARE_ADDR_EQUAL(wide, &all_ipv4) && IN6_IS_ADDR_V4MAPPED(address));
}

static bool matches(const struct search *s, struct in6_addr address)
{
    return IN6_ARE_ADDR_EQUAL(&s->address, &address) ||
           (!s->exact && (covers(&s->address, &address) || covers(&address, &s->address)));
}

/* Appends the numbers of the sockets that listen there. */
static size_t find_sockets(const char *table, const struct search *s,
                           uint64_t sockets[static SOCKETS_MAX], size_t count)
{
    char line[512];
    FILE *f = fopen(table, "re");
    while (f != NULL && count < SOCKETS_MAX && fgets(line, sizeof line, f) != NULL) {
        /* sl local_address rem_address st queues timer retransmits uid timeout inode */
        char *fields[10] = {0}, *rest = line;
        for (size_t i = 0; i < ARRAY_COUNT(fields);) {
            char *word = strsep(&rest, " \n");
            if (word == NULL) {
                break;
            }
            if (word[0] != '\0') {
                fields[i++] = word;
            }
        }
        const char *colon = fields[1] != NULL ? strrchr(fields[1], ':') : NULL;
        if (fields[9] != NULL && colon != NULL && strtoul(colon + 1, NULL, 16) == s->port &&
            strtoul(fields[3], NULL, 16) == LISTENING &&
            matches(s, read_address(fields[1], (size_t)(colon - fields[1])))) {
            sockets[count++] = strtoull(fields[9], NULL, 10);
        }
    }
    if (f != NULL) {
        fclose(f);
    }
    return count;
}

static bool has_socket(const char *pid, const uint64_t *sockets, size_t count)
{
    char path[300], target[64], wanted[64];
    bool found = false;
    snprintf(path, sizeof path, "/proc/%s/fd", pid);
    DIR *d = opendir(path);
    for (struct dirent *e; d != NULL && !found && (e = readdir(d)) != NULL;) {
        ssize_t size = readlinkat(dirfd(d), e->d_name, target, sizeof target - 1);
        target[size > 0 ? size : 0] = '\0';
        for (size_t i = 0; i < count; i++) {
            snprintf(wanted, sizeof wanted, "socket:[%" PRIu64 "]", sockets[i]);
            found = found || strcmp(target, wanted) == 0;
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    return found;
}

/* A process with such a socket: that of `p` (own), or any other. */
static int find_process(const struct search *s, const struct checkup_program *p, bool own,
                        char name[static 32])
{
    uint64_t sockets[SOCKETS_MAX];
    size_t count = find_sockets("/proc/net/tcp", s, sockets, 0);
    count = find_sockets("/proc/net/tcp6", s, sockets, count);
    int pid = 0;
    DIR *d = count > 0 ? opendir("/proc") : NULL;
    for (struct dirent *e; d != NULL && pid == 0 && (e = readdir(d)) != NULL;) {
        int found = (int)strtol(e->d_name, NULL, 10); /* 0: no process */
        if (found > 0 && has_socket(e->d_name, sockets, count) &&
            checkup_is_process_of(p, found) == own) {
            char path[300];
            snprintf(path, sizeof path, "/proc/%s/comm", e->d_name);
            pid = file_read_line(path, name, 32) == 0 ? found : 0;
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    return pid;
}

static struct in6_addr parse_host(const char *host)
{
    struct in6_addr address;
    uint32_t ipv4;
    if (inet_pton(AF_INET, host, &ipv4) == 1) {
        return map_ipv4(ipv4);
    }
    /* Of any other, such as one with a zone, the port alone decides. */
    return inet_pton(AF_INET6, host, &address) == 1 ? address : in6addr_any;
}

bool checkup_hosts_overlap(const char *a, const char *b)
{
    return matches(&(struct search){.address = parse_host(a)}, parse_host(b));
}

int checkup_find_listener(const struct checkup_program *p, const char *host, uint16_t port,
                          char name[static 32])
{
    struct search s = {.address = parse_host(host), .port = port, .exact = true};
    int pid = find_process(&s, p, true, name);
    s.exact = false;
    pid = pid != 0 ? pid : find_process(&s, p, false, name);
    return pid != 0 ? pid : find_process(&s, p, true, name);
}

static bool is_same_file(const struct stat *wanted, const char *path)
{
    struct stat s;
    return stat(path, &s) == 0 && s.st_dev == wanted->st_dev && s.st_ino == wanted->st_ino;
}

static bool has_open(int pid, const struct stat *file)
{
    char path[300];
    bool found = false;
    snprintf(path, sizeof path, "/proc/%d/fd", pid);
    DIR *d = opendir(path);
    for (struct dirent *e; d != NULL && !found && (e = readdir(d)) != NULL;) {
        snprintf(path, sizeof path, "/proc/%d/fd/%s", pid, e->d_name);
        found = isdigit((unsigned char)e->d_name[0]) && is_same_file(file, path);
    }
    if (d != NULL) {
        closedir(d);
    }
    return found;
}

/* "--config FILE" or "--config=FILE" */
static bool was_started_with(int pid, const struct stat *file)
{
    static const char option[] = "--config=";
    char path[PATH_MAX + 32], *word = NULL;
    size_t size = 0;
    bool found = false;
    snprintf(path, sizeof path, "/proc/%d/cmdline", pid);
    FILE *f = fopen(path, "re");
    while (f != NULL && !found && getdelim(&word, &size, '\0', f) > 0) {
        const char *name = word + (strncmp(word, option, strlen(option)) == 0 ? strlen(option) : 0);
        int len = name[0] == '/' ? snprintf(path, sizeof path, "%s", name)
                                 : snprintf(path, sizeof path, "/proc/%d/cwd/%s", pid, name);
        found = len < (int)sizeof path && is_same_file(file, path);
    }
    if (f != NULL) {
        fclose(f);
    }
    free(word);
    return found;
}

bool checkup_is_process_of(const struct checkup_program *p, int pid)
{
    const char *data = checkup_value(p, "data-dir");
    char lock[PATH_MAX + 8];
    struct stat file;
    snprintf(lock, sizeof lock, "%s/lock", data != NULL ? data : "");
    return stat(data != NULL ? lock : p->file, &file) == 0 &&
           (data != NULL ? has_open(pid, &file) : was_started_with(pid, &file));
}
