/* A port of 127.0.0.1 for a server that is started later, perhaps several times.
 *
 * It lies below those that the kernel gives to outgoing connections: they would take it meanwhile, and keep it for a minute
 * after their end. And it stays bound here until this process ends, which keeps out whoever does not ask for SO_REUSEADDR:
 * every server does, this function does not. tools/local/processes.py does the same. */
#ifndef TESTS_UNIT_FREE_PORT_H
#define TESTS_UNIT_FREE_PORT_H

#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/prng.h"

#define FREE_PORT_LOW 10000

static inline uint16_t free_port(void)
{
    static struct prng prng;
    unsigned first = 0;
    FILE *f = fopen("/proc/sys/net/ipv4/ip_local_port_range", "r");
    CHECK(f != NULL && fscanf(f, "%u", &first) == 1);
    fclose(f);
    CHECK(first > FREE_PORT_LOW);
    if (prng.s[0] == 0) {
        prng = prng_init((uint64_t)getpid());
    }
    for (int i = 0; i < 1000; i++) {
        uint16_t port = (uint16_t)(FREE_PORT_LOW + prng_below(&prng, first - FREE_PORT_LOW));
        struct sockaddr_in a = {.sin_family = AF_INET,
                                .sin_port = htons(port),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        CHECK(fd >= 0);
        if (bind(fd, (struct sockaddr *)&a, sizeof a) == 0) {
            CHECK(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0);
            return port; /* bound until this process ends */
        }
        close(fd);
    }
    CHECK_UNREACHABLE(); /* no port is free */
}

#endif
