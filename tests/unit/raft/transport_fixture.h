/* Transports of several nodes on one loop, over real sockets; a raw socket plays the peer that is
 * late, broken or a stranger. */
#ifndef TESTS_UNIT_RAFT_TRANSPORT_FIXTURE_H
#define TESTS_UNIT_RAFT_TRANSPORT_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "net/link/link_handshake.h"
#include "raft/transport.h"

#define DEADLINE_MS 60000u /* of what must happen: a guard against hanging, not a measurement */
#define NODES       4

struct node {
    struct fixture *fixture;
    struct transport *transport;
    uint64_t id;
    char address[64];
    uint64_t messages;
    uint64_t from_last, seq_last;
    bool out_of_order;
    unsigned connected, disconnected; /* calls */
    bool state[NODES + 1];            /* by peer id: as told */
    bool broken_alternation;
    unsigned strangers;
    unsigned clock_samples;
    char stranger_address[64];
    bool accept_strangers;
    struct format_range formats;
    size_t records_size;
    bool closed;
};

struct fixture {
    uv_loop_t loop;
    uv_timer_t tick;
    struct node nodes[NODES + 1]; /* by id */
    struct link_identity identity;
    /* So long that a process that stands still loses no connection. 0: that of production, where silence
     * is what is tested. */
    uint64_t idle_timeout_ms;
};

#define RUN_UNTIL(f, condition)                                                                    \
    do {                                                                                           \
        uint64_t began = clock_monotonic_ms();                                                     \
        while (!(condition)) {                                                                     \
            uv_run(&(f)->loop, UV_RUN_ONCE);                                                       \
            if (clock_monotonic_ms() - began > DEADLINE_MS) {                                      \
                fail_msg("never happened: %s", #condition);                                        \
            }                                                                                      \
        }                                                                                          \
    } while (0)

/* Lets the loop work for a while, to see that something does not happen. */
void run_for(struct fixture *f, uint64_t ms);

void node_start_on(struct fixture *f, uint64_t id, uint16_t port);

void node_start(struct fixture *f, uint64_t id);

void node_stop(struct fixture *f, uint64_t id);

uint16_t node_port(const struct node *n);

void join(struct fixture *f, uint64_t a, uint64_t b);

bool send_read(struct fixture *f, uint64_t from, uint64_t to, uint64_t seq);

int setup(void **state);

int teardown(void **state);

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* ---- a raw peer: node 2 towards node 1 ---- */

struct raw {
    int fd;
    uint8_t proof[LINK_MAC_SIZE];
};

/* The next message that is not a ping must be of this kind. */
struct message raw_expect(struct fixture *f, struct raw *r, enum message_kind kind);

/* Goes as far as knowing the proof, but keeps it. */
struct raw raw_begin(struct fixture *f, uint64_t as_id, const struct node *to);

void raw_prove(struct raw *r);

void raw_payload(struct raw *r, const void *data, uint32_t size);

void raw_message(struct raw *r, const struct message_out *m);

void raw_expect_close(struct fixture *f, struct raw *r);

void raw_note(struct raw *r, enum message_kind kind, uint64_t seq);

void raw_hello(struct raw *r);

/* Returns when node 1 has handled all earlier frames, and checks that it has sent nothing else. */
void raw_round_trip(struct fixture *f, struct raw *r);

/* A connection from node 2 to node 1, after node 2's hello. */
struct raw raw_connect(struct fixture *f);

/* A connection from node 1 to node 2, after node 1's hello. Node 2 accepts only this one. */
struct raw raw_accept(struct fixture *f);

/* ---- log entries ---- */

#define ENTRIES_MAX 100

/* An AppendEntries with records of the log. */
struct entries {
    const struct record_header *records[ENTRIES_MAX];
    struct raft_message raft;
    size_t size; /* of the records */
};

void entries_make(struct entries *e, uint32_t count);

bool send_entries(struct fixture *f, uint64_t from, uint64_t to, struct entries *e);

void entries_free(struct entries *e);

#endif
