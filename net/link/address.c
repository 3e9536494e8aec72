#include "net/link/address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/str.h"

bool address_is_numeric(const char *host)
{
    unsigned char raw[16];
    return inet_pton(AF_INET, host, raw) == 1 || inet_pton(AF_INET6, host, raw) == 1;
}

static bool is_name(const char *host)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    size_t len = strspn(host, allowed);
    if (len == 0 || host[len] != '\0' || host[0] == '-' || host[0] == '.' ||
        strstr(host, "..") != NULL) {
        return false;
    }
    size_t label = host[len - 1] == '.' ? len - 1 : len; /* "name." is a whole name */
    while (label > 0 && host[label - 1] != '.') {
        label--;
    }
    return strspn(host + label, "0123456789.") != strlen(host + label);
}

/* Splits "HOST:PORT" at the last colon. */
static int split(const char *text, char host[static ADDRESS_HOST_SIZE], uint16_t *port,
                 bool *bracketed)
{
    const char *colon = strrchr(text, ':');
    if (colon == NULL || colon[1] < '0' || colon[1] > '9') {
        return -1;
    }
    char *end;
    unsigned long number = strtoul(colon + 1, &end, 10);
    if (*end != '\0' || number > UINT16_MAX || strlen(colon + 1) > 5) {
        return -1;
    }
    size_t len = (size_t)(colon - text);
    *bracketed = len >= 2 && text[0] == '[' && text[len - 1] == ']';
    if (*bracketed) {
        text++;
        len -= 2;
    }
    if (len >= ADDRESS_HOST_SIZE) {
        return -1;
    }
    memcpy(host, text, len);
    host[len] = '\0';
    *port = (uint16_t)number;
    return 0;
}

int address_parse(const char *text, char host[static ADDRESS_HOST_SIZE], uint16_t *port)
{
    bool bracketed;
    unsigned char raw[16];
    if (split(text, host, port, &bracketed) != 0) {
        return -1;
    }
    if (bracketed) {
        return inet_pton(AF_INET6, host, raw) == 1 ? 0 : -1;
    }
    if (strcmp(host, "localhost") == 0) {
        memcpy(host, "127.0.0.1", sizeof "127.0.0.1");
    }
    return inet_pton(AF_INET, host, raw) == 1 || is_name(host) ? 0 : -1;
}

const char *address_any(void)
{
    struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_ANY_INIT};
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool six = fd >= 0 && bind(fd, (const struct sockaddr *)(const void *)&any, sizeof any) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return six ? "::" : "0.0.0.0";
}

int address_resolve(const char *text, char host[static ADDRESS_HOST_SIZE], uint16_t *port,
                    char *why, size_t why_size)
{
    bool bracketed;
    if (split(text, host, port, &bracketed) == 0 &&
        (strcmp(host, "") == 0 || strcmp(host, "*") == 0)) {
        (void)str_copy(host, ADDRESS_HOST_SIZE, str_from(address_any()));
        return 0;
    }
    if (address_parse(text, host, port) != 0) {
        snprintf(why, why_size, "'%s' is not an address; use HOST:PORT, [IPV6]:PORT or :PORT",
                 text);
        return -1;
    }
    if (address_is_numeric(host)) {
        return 0;
    }
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE}, *found;
    int rv = getaddrinfo(host, NULL, &hints, &found);
    if (rv != 0) {
        snprintf(why, why_size, "'%s' cannot be resolved: %s", text, gai_strerror(rv));
        return -1;
    }
    rv = getnameinfo(found->ai_addr, found->ai_addrlen, host, ADDRESS_HOST_SIZE, NULL, 0,
                     NI_NUMERICHOST);
    freeaddrinfo(found);
    if (rv != 0) {
        snprintf(why, why_size, "'%s' cannot be resolved: %s", text, gai_strerror(rv));
    }
    return rv != 0 ? -1 : 0;
}
