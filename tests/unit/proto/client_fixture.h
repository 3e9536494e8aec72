/* A client and scripted nodes on the same loop. */
#ifndef TESTS_UNIT_PROTO_CLIENT_FIXTURE_H
#define TESTS_UNIT_PROTO_CLIENT_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/client/client.h"
#include "net/link/link.h"

#define NODES    3
#define LINKS    8
#define APPLIED  4096
#define PATIENCE 20000 /* ms: longer than any machine needs, shorter than the test's time limit */

enum mode {
    MODE_FOLLOWER,
    MODE_LEADER,
    MODE_SILENT,
    MODE_BUSY,
    MODE_UNKNOWN,
    MODE_MALFORMED,
    MODE_UNSUPPORTED,
    MODE_PASSES_ON /* follows, and answers for the leader whoever asks for it */
};

struct node {
    struct link_server *server;
    uint64_t id;
    uint16_t port;
    enum mode mode;
    uint64_t term, leader_id;
    bool dies_after_apply; /* applies, then closes the link instead of answering */
    enum mode mode_after;  /* what it is from then on */
    uint32_t frames, commands;
    bool stands;      /* it gets nothing new: it says `applied` for ever; else the loop's time, */
    uint64_t applied; /* less this */
    uint64_t reads, min_index; /* how many reads came; what the last one asked for */
    struct link *links[LINKS];
};

struct forbidden {
    Holdfast__Forbidden reason;
    const char *message; /* NULL: nothing is forbidden */
};

extern uv_loop_t loop;
extern struct node nodes[NODES];
extern uint32_t applied_keys[APPLIED]; /* how often each command took effect, by its number */
extern char member[32];                /* that all nodes name; "": none */
extern struct forbidden forbidden;
extern uint8_t cluster;     /* of nodes that start */
extern bool second_address; /* node 1 is node 0 */
extern uint32_t answered;   /* commands whose callback ran */

void node_start(struct node *n, uint16_t port);

void set_done(void *ctx);

void run_until(const bool *done);

void node_stop(struct node *n);

/* Node 0 leads in term 1. */
struct client *start(uint32_t queue_max, uint32_t window);

void stop(struct client *c);

struct request {
    struct client_submit submit;
    uint8_t bytes[256];
    size_t size;
    bool done;
    enum client_outcome outcome;
    uint64_t index;
};

void encode(struct request *r, uint32_t number, bool keyed);

/* claims_version: of a sale that asks for claims; 0: of any other. */
void encode_order(struct request *r, uint32_t number, bool keyed, uint32_t claims_version);

enum client_outcome submit(struct client *c, struct request *r, uint64_t timeout_ms);

enum client_outcome submit_wait(struct client *c, struct request *r, uint32_t number, bool keyed,
                                uint64_t timeout_ms);

struct call {
    struct client_call call;
    bool done;
    enum client_outcome outcome;
    Holdfast__Status status;
    uint64_t node;
};

void call(struct client *c, struct call *k, uint64_t target, bool strong, uint64_t timeout_ms);

#endif
