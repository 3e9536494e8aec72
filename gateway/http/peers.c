/* Owns: the table of peers, and lists of them by the number of their connections.
 *
 * A peer exists while it has connections. Its connections are in the order in which they were
 * accepted; those found busy by a search move to the end, so that searches do not meet them again. */
#include "gateway/http/peers.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>
#include <xxhash.h>

#include "base/check.h"
#include "gateway/http/connection.h"
#include "gateway/http/listener.h"

/* Connections looked at for one victim: of the largest peer, and then of each kind of wait. */
#define SEARCH_MAX         16
#define WAITING_SEARCH_MAX 256

#define MUCH_LARGER 4 /* times the connections of another peer */

struct peer {
    uint64_t address[2];
    struct peer *chain;       /* of the same slot */
    struct peer *prev, *next; /* with as many connections */
    unsigned count;
    struct connection *first, *last;
    struct handshake_queue handshakes, priority_handshakes;
};

struct peers {
    uint64_t seed; /* so that nobody can choose addresses that meet in one slot */
    size_t slots;  /* a power of two */
    struct peer **table;
    struct peer **by_count; /* [n]: the peers with n connections */
    unsigned count_max;     /* of any peer */
};

static const uint8_t ipv4_prefix[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};

void peer_address(const struct sockaddr *from, uint8_t address[static PEER_ADDRESS_SIZE])
{
    memset(address, 0, PEER_ADDRESS_SIZE);
    if (from->sa_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)from;
        memcpy(address, ipv4_prefix, sizeof ipv4_prefix);
        memcpy(address + sizeof ipv4_prefix, &in->sin_addr, 4);
    } else if (from->sa_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)from;
        memcpy(address, &in6->sin6_addr, PEER_ADDRESS_SIZE);
    }
}

bool peer_address_read(struct str text, uint8_t address[static PEER_ADDRESS_SIZE])
{
    char copy[PEER_ADDRESS_TEXT_SIZE];
    uint8_t read[PEER_ADDRESS_SIZE];
    memcpy(read, ipv4_prefix, sizeof ipv4_prefix);
    if (!str_copy(copy, sizeof copy, text) ||
        (inet_pton(AF_INET, copy, read + sizeof ipv4_prefix) != 1 &&
         inet_pton(AF_INET6, copy, read) != 1)) {
        return false;
    }
    memcpy(address, read, sizeof read);
    return true;
}

const char *peer_address_text(const uint8_t address[static PEER_ADDRESS_SIZE],
                              char text[static PEER_ADDRESS_TEXT_SIZE])
{
    _Static_assert(PEER_ADDRESS_TEXT_SIZE >= INET6_ADDRSTRLEN, "any address fits");
    bool is_ipv4 = memcmp(address, ipv4_prefix, sizeof ipv4_prefix) == 0;
    CHECK(inet_ntop(is_ipv4 ? AF_INET : AF_INET6, address + (is_ipv4 ? sizeof ipv4_prefix : 0),
                    text, PEER_ADDRESS_TEXT_SIZE) != NULL);
    return text;
}

bool peer_is_loopback(const uint8_t address[static PEER_ADDRESS_SIZE])
{
    if (memcmp(address, ipv4_prefix, sizeof ipv4_prefix) == 0) {
        return address[sizeof ipv4_prefix] == IN_LOOPBACKNET;
    }
    return memcmp(address, &in6addr_loopback, PEER_ADDRESS_SIZE) == 0;
}

void peer_truncate(uint8_t address[static PEER_ADDRESS_SIZE])
{
    if (memcmp(address, ipv4_prefix, sizeof ipv4_prefix) != 0) {
        memset(address + 8, 0, PEER_ADDRESS_SIZE - 8);
    }
}

struct peers *peers_create(uint64_t places)
{
    struct peers *all = check_calloc(1, sizeof *all);
    all->slots = 64;
    while (all->slots < places) {
        all->slots *= 2;
    }
    all->table = calloc(all->slots, sizeof(struct peer *));
    all->by_count = calloc(places + 2, sizeof(struct peer *)); /* untouched pages take no memory */
    CHECK(all->table != NULL && all->by_count != NULL);
    CHECK(uv_random(NULL, NULL, &all->seed, sizeof all->seed, 0, NULL) == 0);
    return all;
}

void peers_destroy(struct peers *all)
{
    CHECK(all->count_max == 0);
    free(all->table);
    free(all->by_count);
    free(all);
}

static struct peer **slot_of(const struct peers *all, const uint64_t address[2])
{
    return &all->table[XXH3_64bits_withSeed(address, PEER_ADDRESS_SIZE, all->seed) &
                       (all->slots - 1)];
}

static void leave_count(struct peers *all, struct peer *p)
{
    *(p->prev != NULL ? &p->prev->next : &all->by_count[p->count]) = p->next;
    if (p->next != NULL) {
        p->next->prev = p->prev;
    }
}

static void set_count(struct peers *all, struct peer *p, unsigned count)
{
    leave_count(all, p);
    p->count = count;
    p->prev = NULL;
    p->next = all->by_count[count];
    if (p->next != NULL) {
        p->next->prev = p;
    }
    all->by_count[count] = p;
    all->count_max = count > all->count_max ? count : all->count_max;
    while (all->count_max > 0 && all->by_count[all->count_max] == NULL) {
        all->count_max--;
    }
}

static void append(struct peer *p, struct connection *c)
{
    c->peer_next = NULL;
    c->peer_prev = p->last;
    *(p->last != NULL ? &p->last->peer_next : &p->first) = c;
    p->last = c;
}

static void take_out(struct peer *p, struct connection *c)
{
    *(c->peer_prev != NULL ? &c->peer_prev->peer_next : &p->first) = c->peer_next;
    *(c->peer_next != NULL ? &c->peer_next->peer_prev : &p->last) = c->peer_prev;
}

void peers_enter(struct peers *all, struct connection *c)
{
    uint64_t key[2];
    uint8_t address[PEER_ADDRESS_SIZE];
    memcpy(address, c->address, sizeof address);
    peer_truncate(address);
    memcpy(key, address, sizeof key);
    struct peer **slot = slot_of(all, key), *p = *slot;
    while (p != NULL && (p->address[0] != key[0] || p->address[1] != key[1])) {
        p = p->chain;
    }
    if (p == NULL) {
        p = check_calloc(1, sizeof *p);
        memcpy(p->address, key, sizeof key);
        p->chain = *slot;
        *slot = p;
        p->next = all->by_count[0]; /* set_count takes it out again */
        all->by_count[0] = p;
        if (p->next != NULL) {
            p->next->prev = p;
        }
    }
    c->peer = p;
    append(p, c);
    set_count(all, p, p->count + 1);
}

void peers_leave(struct peers *all, struct connection *c)
{
    struct peer *p = c->peer;
    take_out(p, c);
    set_count(all, p, p->count - 1);
    c->peer = NULL;
    if (p->count == 0) {
        struct peer **at = slot_of(all, p->address);
        while (*at != p) {
            at = &(*at)->chain;
        }
        *at = p->chain;
        leave_count(all, p);
        free(p);
    }
}

struct handshake_queue *peers_handshakes(const struct connection *c)
{
    return c->listener->priority ? &c->peer->priority_handshakes : &c->peer->handshakes;
}

/* A peer with more connections than the newcomer's also loses requests that are only half there. A proxy's
 * clients are all one peer, so there a stalled request counts as idle. */
static bool can_make_room(const struct connection *c, const struct connection *newcomer)
{
    if (c->waiting == WAIT_IDLE || c->waiting == WAIT_EVENTS || connection_is_stalled(c)) {
        return c->peer->count >= newcomer->peer->count - 1;
    }
    return c->peer->count > newcomer->peer->count && c->waiting != WAIT_KINDS &&
           !connection_is_shared(c);
}

/* Whether it should go instead of one that was found earlier, and may be idle. */
static bool is_better_victim(const struct connection *c, const struct connection *found)
{
    bool may_be_order = c->waiting != WAIT_IDLE && (c->client.is_authenticated || c->http2 != NULL);
    return !may_be_order && c->peer->count > MUCH_LARGER * found->peer->count;
}

/* Looks at the connections that have waited longest in these ways, the idle ones first. */
static struct connection *find_waiting(const struct connection *newcomer, enum wait_kind first,
                                       enum wait_kind last)
{
    struct connection *found = NULL;
    for (unsigned kind = first; kind <= last; kind++) {
        struct connection *c = newcomer->server->waits[kind].first;
        for (unsigned i = 0; i < WAITING_SEARCH_MAX && c != NULL; i++, c = c->wait_next) {
            if ((found == NULL || is_better_victim(c, found)) && can_make_room(c, newcomer)) {
                found = c;
            }
        }
    }
    return found;
}

struct connection *peers_choose_victim(struct peers *all, const struct connection *newcomer)
{
    /* Among equals the newcomer's own peer makes room. */
    struct peer *most = newcomer->peer;
    if (most->count < all->count_max) {
        most = all->by_count[all->count_max];
    }
    for (unsigned i = 0; i < SEARCH_MAX && i < most->count; i++) {
        struct connection *c = most->first;
        bool may_have_listeners =
            c->waiting == WAIT_EVENTS || (c->waiting != WAIT_IDLE && connection_is_shared(c));
        if (!may_have_listeners && can_make_room(c, newcomer)) {
            return c;
        }
        take_out(most, c);
        append(most, c);
    }
    /* Those were all in use. An event stream is the last resort, and its client reconnects. */
    struct connection *victim = find_waiting(newcomer, WAIT_IDLE, WAIT_STREAMS);
    return victim != NULL ? victim : find_waiting(newcomer, WAIT_EVENTS, WAIT_EVENTS);
}
