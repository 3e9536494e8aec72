/* The addresses at which a program will listen: free, or held by the program itself. */
#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "net/link/address.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/services.h"

#define SUBJECT "ports"

int checkup_try_address(const char *host, uint16_t port)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC,
                             .ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found;
    char service[8];
    int on = 1, off = 0, error = 0;
    snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(host, service, &hints, &found) != 0) {
        return EADDRNOTAVAIL;
    }
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        (found->ai_family == AF_INET6 &&
         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) != 0) ||
        bind(fd, found->ai_addr, found->ai_addrlen) != 0) {
        error = errno;
    }
    if (fd >= 0) {
        close(fd);
    }
    freeaddrinfo(found);
    return error;
}

int checkup_locate_host(const char *name)
{
    char address[2 * ADDRESS_HOST_SIZE], host[ADDRESS_HOST_SIZE], numeric[NI_MAXHOST];
    uint16_t port;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    snprintf(address, sizeof address, "%s:0", name);
    if (address_parse(address, host, &port) != 0 || getaddrinfo(host, NULL, &hints, &found) != 0) {
        return ENOENT;
    }
    bool is_local = false;
    for (const struct addrinfo *a = found; a != NULL && !is_local; a = a->ai_next) {
        is_local = getnameinfo(a->ai_addr, a->ai_addrlen, numeric, sizeof numeric, NULL, 0,
                               NI_NUMERICHOST) == 0 &&
                   checkup_try_address(numeric, 0) == 0;
    }
    freeaddrinfo(found);
    return is_local ? 0 : EADDRNOTAVAIL;
}

struct listener {
    const char *host;
    uint16_t port;
};

static void look(const void *question, void *result)
{
    const struct listener *l = question;
    *(int *)result = checkup_try_address(l->host, l->port);
}

static void judge_holder(struct checkup *c, const struct checkup_program *p, const char *option,
                         const char *address, const struct listener *l)
{
    char name[32], cure[160];
    int pid = checkup_find_listener(p, l->host, l->port, name);
    /* The kernel keeps the first 15 letters. */
    bool same_program = pid != 0 && strncmp(name, p->name, 15) == 0;
    if (same_program && checkup_is_process_of(p, pid)) {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "%s is running and listens on %s", p->service,
                     address);
    } else if (pid != 0) {
        snprintf(cure, sizeof cure, "stop process %d, or choose another port for %s", pid, option);
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure,
                     "%s, for %s of %s, is in use by %s%s (process %d)", address, option,
                     p->service, same_program ? "another " : "", same_program ? p->name : name,
                     pid);
    } else {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "sudo holdfastctl check, or ss -ltnp",
                     "%s, for %s of %s, is in use by a process that this user cannot see", address,
                     option, p->service);
    }
}

/* Notes that a program will listen there. False after telling that another option has the address already: neither
 * need run yet. */
static bool claim(struct checkup *c, const struct checkup_program *p, const char *option,
                  const char *address, const struct listener *l)
{
    const char *reuse = checkup_value(p, "reuse-port");
    bool shares = reuse != NULL && strcmp(reuse, "true") == 0 &&
                  (strcmp(option, "listen") == 0 || strcmp(option, "listen-redirect") == 0);
    for (size_t i = 0; i < json_array_size(c->claims) && l->port != 0; i++) {
        const char *its_option, *host;
        int program, port, it_shares;
        CHECK(json_unpack(json_array_get(c->claims, i), "[i, s, s, i, b]", &program, &its_option,
                          &host, &port, &it_shares) == 0);
        const struct checkup_program *other = &c->programs[program];
        bool is_named_twice =
            other != p && other->name == p->name && strcmp(other->file, p->file) == 0;
        if (port == l->port && checkup_hosts_overlap(host, l->host) &&
            !(shares && it_shares != 0) && !is_named_twice) {
            checkup_tell(c, VERDICT_WRONG, SUBJECT, "choose another port for one of them",
                         "%s, for %s in %s, is also needed for %s in %s", address, option, p->file,
                         its_option, other->file);
            return false;
        }
    }
    json_array_append_new(c->claims, json_pack("[i, s, s, i, b]", (int)(p - c->programs), option,
                                               l->host, l->port, shares));
    return true;
}

static void judge_address(struct checkup *c, const struct checkup_program *p, const char *option,
                          const char *address)
{
    char host[ADDRESS_HOST_SIZE], why[256], cure[160];
    uint16_t port;
    if (address_resolve(address, host, &port, why, sizeof why) != 0) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, "an address of this host", "%s: %s", option, why);
        return;
    }
    const struct listener l = {host, port};
    if (!claim(c, p, option, address, &l)) {
        return;
    }
    int error = 0;
    /* Only the public gateway's unit has CAP_NET_BIND_SERVICE, which its user alone lacks. */
    const struct passwd *user =
        strcmp(p->service, services[SERVICE_GATEWAY].unit) == 0 ? NULL : p->user;
    if (port != 0 && !checkup_run_as(user, look, &l, &error, sizeof error)) {
        error = EPERM;
    }
    if (error == EACCES) {
        snprintf(cure, sizeof cure, "a port above 1023 for %s%s", option,
                 geteuid() != 0 ? ", or sudo holdfastctl check if it runs as a service" : "");
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure, "%s is not permitted to listen on %s",
                     p->service, address);
    } else if (error == EADDRINUSE) {
        judge_holder(c, p, option, address, &l);
    } else if (error != 0) {
        snprintf(cure, sizeof cure, "set %s to an address of this host; 'ip address' lists them",
                 option);
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure, "%s cannot listen on %s: %s", p->service,
                     address, strerror(error));
    } else {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "%s is free for %s", address, p->service);
    }
}

/* Where a node listens if its options do not say: at its own address among the members. A name of its own may mean
 * another address to this host, so then it listens everywhere. */
static void judge_member(struct checkup *c, const struct checkup_program *node)
{
    static const char *const options[] = {"listen-raft", "listen-node"};
    struct checkup_member self;
    bool known = checkup_find_member(node, checkup_value(node, "id"), &self);
    for (size_t i = 0; i < ARRAY_COUNT(options); i++) {
        const char *own = i == 0 ? self.raft : self.node;
        char host[ADDRESS_HOST_SIZE], anywhere[16];
        uint16_t port;
        if (checkup_value(node, options[i]) != NULL || !known ||
            address_parse(own, host, &port) != 0) {
            continue;
        }
        snprintf(anywhere, sizeof anywhere, ":%u", port);
        judge_address(c, node, options[i], address_is_numeric(host) ? own : anywhere);
    }
}

void checkup_ports(struct checkup *c, const struct checkup_program *p)
{
    static const char *const options[] = {"listen-raft",    "listen-node",  "listen-http",
                                          "listen",         "listen-admin", "listen-monitoring",
                                          "listen-redirect"};
    for (size_t i = 0; i < ARRAY_COUNT(options); i++) {
        const char *address = checkup_value(p, options[i]);
        if (address != NULL && strcmp(address, "off") != 0) {
            judge_address(c, p, options[i], address);
        }
    }
    if (strcmp(p->name, "holdfastd") == 0) {
        judge_member(c, p);
    }
}
