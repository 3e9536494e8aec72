/* Owns: a connection from accept until it is in a worker's inbox.
 *
 * Each goes to the responsive worker with the most free places, so a few long-lived connections spread as evenly as
 * many, and no worker is full while another has room.
 *
 * Failure modes: a worker ends or stalls → the connections in its inbox go to the others. No worker can take one → it is
 * held, and later ones wait in the kernel's backlog. */
#include "gateway/process/dispatch.h"

#include <errno.h>
#include <sys/socket.h>

#include "base/log.h"
#include "gateway/process/options.h"

#define CONNECTIONS_PER_RUN 256 /* then signals get their turn */

int dispatch_open(struct dispatch *d)
{
    *d = (struct dispatch){.held = -1};
    for (unsigned i = 0; i < LISTENERS; i++) {
        d->sockets[i] = (struct pollfd){.fd = -1, .events = POLLIN};
    }
    for (unsigned i = 0; i < LISTENERS; i++) {
        const char *address = options_listen_address((enum listener_kind)i);
        if (address != NULL) {
            d->sockets[i].fd = listener_bind(address, options_listen_shared((enum listener_kind)i));
            if (d->sockets[i].fd < 0) {
                return -1;
            }
        }
    }
    return 0;
}

void dispatch_announce(const struct dispatch *d)
{
    for (unsigned i = 0; i < LISTENERS; i++) {
        if (d->sockets[i].fd >= 0) {
            listener_announce(d->sockets[i].fd, listener_kind_name((enum listener_kind)i));
        }
    }
}

static int64_t count_free_places(const struct pool *p, unsigned number)
{
    const struct board_slot *slot = &p->board->slots[number];
    /* In this order, a connection that is just being taken is counted twice rather than not at all. */
    uint64_t waiting = p->workers[number].connections_sent - slot->report.connections_taken;
    uint64_t open = __atomic_load_n(&slot->gateway->http.connections_count, __ATOMIC_RELAXED);
    return (int64_t)shares_get(number, p->count).connections - (int64_t)(waiting + open);
}

/* Workers with equally many take turns. Returns -1 if all responsive ones are in `full`. */
static int choose_worker(const struct dispatch *d, const struct pool *p, uint64_t full)
{
    _Static_assert(WORKERS_MAX <= 64, "each has a bit");
    int best = -1;
    int64_t most = INT64_MIN;
    for (unsigned i = 0; i < p->count; i++) {
        unsigned number = (d->next_worker + i) % p->count;
        if (!p->board->slots[number].responsive || (full >> number & 1) != 0) {
            continue;
        }
        int64_t places = count_free_places(p, number);
        if (places > most) {
            most = places;
            best = (int)number;
        }
    }
    return best;
}

static bool pass_on(struct dispatch *d, struct pool *p)
{
    uint64_t full = 0;
    for (int number; (number = choose_worker(d, p, full)) >= 0; full |= UINT64_C(1) << number) {
        struct worker *w = &p->workers[number];
        if (channel_send(&w->channels.inbox, d->held_kind, d->held)) {
            w->connections_sent++;
            d->next_worker = (unsigned)number + 1;
            channel_close_end(&d->held);
            return true;
        }
    }
    return false;
}

static void take_back(struct dispatch *d, struct pool *p)
{
    for (unsigned i = 0; i < p->count && d->held < 0; i++) {
        struct worker *w = &p->workers[i];
        if (!p->board->slots[i].responsive &&
            channel_receive(&w->channels.inbox, &d->held_kind, &d->held)) {
            w->connections_sent--;
        }
    }
}

/* The listeners take turns. Returns false if the system lacks the resources. */
static bool accept_next(struct dispatch *d)
{
    for (unsigned i = 0; i < LISTENERS && d->held < 0; i++) {
        unsigned kind = d->next_listener++ % LISTENERS;
        struct pollfd *s = &d->sockets[kind];
        if (s->fd < 0 || (s->revents == 0 && !d->closing)) {
            continue;
        }
        d->held = accept4(s->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        d->held_kind = (uint8_t)kind;
        if (d->held < 0 && errno != EAGAIN) {
            static struct log_repeat repeat;
            log_repeated(&repeat, LOG_LEVEL_WARN, "cannot accept a connection: %s",
                         uv_strerror(-errno));
            return false;
        }
        if (d->held < 0) {
            s->revents = 0;
        }
        if (d->closing && (d->held < 0 || --d->accepts_left[kind] == 0)) {
            channel_close_end(&s->fd);
        }
    }
    return true;
}

bool dispatch_run(struct dispatch *d, struct pool *p)
{
    for (unsigned i = 0; i < CONNECTIONS_PER_RUN; i++) {
        take_back(d, p);
        if (!accept_next(d)) {
            return false;
        }
        if (d->held < 0) {
            return true;
        }
        if (!pass_on(d, p)) {
            return false;
        }
    }
    return true;
}

void dispatch_begin_closing(struct dispatch *d)
{
    d->closing = true;
    for (unsigned i = 0; i < LISTENERS; i++) {
        d->accepts_left[i] = LISTEN_BACKLOG + 1;
    }
}

bool dispatch_is_closed(const struct dispatch *d)
{
    bool closed = d->held < 0;
    for (unsigned i = 0; i < LISTENERS; i++) {
        closed = closed && d->sockets[i].fd < 0;
    }
    return closed;
}

void dispatch_close(struct dispatch *d)
{
    channel_close_end(&d->held);
    for (unsigned i = 0; i < LISTENERS; i++) {
        channel_close_end(&d->sockets[i].fd);
    }
}
