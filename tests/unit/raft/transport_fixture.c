#include "tests/unit/raft/transport_fixture.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"

static void on_message(void *ctx, uint64_t from_id, const struct message *m)
{
    struct node *n = ctx;
    n->messages++;
    n->from_last = from_id;
    n->records_size = m->records_size;
    if (m->kind == MESSAGE_READ) {
        n->out_of_order |= m->seq <= n->seq_last;
        n->seq_last = m->seq;
    }
}

static void on_connected(void *ctx, uint64_t id)
{
    struct node *n = ctx;
    n->broken_alternation |= n->state[id];
    n->state[id] = true;
    n->connected++;
}

static void on_disconnected(void *ctx, uint64_t id)
{
    struct node *n = ctx;
    n->broken_alternation |= !n->state[id];
    n->state[id] = false;
    n->disconnected++;
}

static void on_stranger(void *ctx, uint64_t id, const char *address)
{
    struct node *n = ctx;
    n->strangers++;
    snprintf(n->stranger_address, sizeof n->stranger_address, "%s", address);
    if (n->accept_strangers) {
        assert_int_equal(transport_set_peer(n->transport, id, address), 0);
    }
}

static void on_clock_read(void *ctx, struct replica_clock *clock)
{
    (void)ctx;
    clock->monotonic_ns = clock_monotonic_ns();
}

static void on_clock_sample(void *ctx, uint64_t id, const struct replica_clock *clock,
                            uint64_t sent_ns, uint64_t received_ns)
{
    (void)id;
    assert_in_range(clock->monotonic_ns, sent_ns, received_ns);
    ((struct node *)ctx)->clock_samples++;
}

static void on_closed(void *ctx)
{
    ((struct node *)ctx)->closed = true;
}

static void tick_cb(uv_timer_t *timer)
{
    (void)timer;
}

void run_for(struct fixture *f, uint64_t ms)
{
    uint64_t began = clock_monotonic_ms();
    while (clock_monotonic_ms() - began < ms) {
        uv_run(&f->loop, UV_RUN_ONCE);
    }
}

void node_start_on(struct fixture *f, uint64_t id, uint16_t port)
{
    struct node *n = &f->nodes[id];
    n->fixture = f;
    n->id = id;
    struct transport_config config = {.loop = &f->loop,
                                      .listen_host = "127.0.0.1",
                                      .listen_port = port,
                                      .identity = f->identity,
                                      .formats = n->formats,
                                      .idle_timeout_ms = f->idle_timeout_ms};
    config.identity.id = id;
    const struct transport_callbacks callbacks = {on_message,  on_connected,  on_disconnected,
                                                  on_stranger, on_clock_read, on_clock_sample};
    assert_int_equal(transport_create(&config, &callbacks, n, &n->transport), 0);
    snprintf(n->address, sizeof n->address, "127.0.0.1:%u", transport_port(n->transport));
}

void node_start(struct fixture *f, uint64_t id)
{
    node_start_on(f, id, 0);
}

void node_stop(struct fixture *f, uint64_t id)
{
    struct node *n = &f->nodes[id];
    n->closed = false;
    transport_destroy(n->transport, on_closed, n);
    RUN_UNTIL(f, n->closed);
    n->transport = NULL;
    memset(n->state, 0, sizeof n->state); /* no callbacks once it is being destroyed */
}

uint16_t node_port(const struct node *n)
{
    return (uint16_t)strtoul(strrchr(n->address, ':') + 1, NULL, 10);
}

void join(struct fixture *f, uint64_t a, uint64_t b)
{
    assert_int_equal(transport_set_peer(f->nodes[a].transport, b, f->nodes[b].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[b].transport, a, f->nodes[a].address), 0);
    RUN_UNTIL(f, f->nodes[a].state[b] && f->nodes[b].state[a]);
}

bool send_read(struct fixture *f, uint64_t from, uint64_t to, uint64_t seq)
{
    struct message_out m = {.kind = MESSAGE_READ, .term = 1, .seq = seq};
    return transport_send(f->nodes[from].transport, to, &m);
}

int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    uv_loop_init(&f->loop);
    uv_timer_init(&f->loop, &f->tick);
    uv_timer_start(&f->tick, tick_cb, 5, 5);
    memset(f->identity.keys.shared, 0x5A, LINK_KEY_SIZE);
    memset(f->identity.cluster_id, 0xC1, sizeof f->identity.cluster_id);
    f->idle_timeout_ms = DEADLINE_MS;
    *state = f;
    return 0;
}

int teardown(void **state)
{
    struct fixture *f = *state;
    for (uint64_t id = 1; id <= NODES; id++) {
        if (f->nodes[id].transport != NULL) {
            node_stop(f, id);
        }
        assert_false(f->nodes[id].out_of_order);
        assert_false(f->nodes[id].broken_alternation);
    }
    uv_close((uv_handle_t *)&f->tick, NULL);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    free(f);
    return 0;
}

/* ---- a raw peer: node 2 towards node 1 ---- */

/* Bytes that are there now; SIZE_MAX when the other side has closed. */
static size_t receive_some(int fd, void *data, size_t size)
{
    ssize_t n = recv(fd, data, size, MSG_DONTWAIT);
    if (n == 0 || (n < 0 && errno != EAGAIN)) {
        return SIZE_MAX;
    }
    return n > 0 ? (size_t)n : 0;
}

/* Reads one whole frame. Its message borrows from a buffer that the next call overwrites. */
static struct message raw_receive(struct fixture *f, struct raw *r)
{
    static _Alignas(8) uint8_t frame[512];
    struct message m;
    size_t got = 0;
    RUN_UNTIL(f, (got += receive_some(r->fd, frame + got, 8 - got)) == 8);
    size_t size = load_u32(frame);
    assert_true(size % 8 == 0 && 8 + size <= sizeof frame);
    RUN_UNTIL(f, (got += receive_some(r->fd, frame + got, 8 + size - got)) == 8 + size);
    assert_int_equal(message_decode(frame + 8, size, &m), 0);
    return m;
}

struct message raw_expect(struct fixture *f, struct raw *r, enum message_kind kind)
{
    struct message m = raw_receive(f, r);
    while (m.kind == MESSAGE_PING) {
        m = raw_receive(f, r);
    }
    assert_int_equal(m.kind, kind);
    return m;
}

struct raw raw_begin(struct fixture *f, uint64_t as_id, const struct node *to)
{
    struct raw r = {.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(node_port(to)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    assert_int_equal(connect(r.fd, (struct sockaddr *)&address, sizeof address), 0);
    struct link_identity identity = f->identity;
    identity.id = as_id;
    identity.service = LINK_SERVICE_RAFT;
    struct link_handshake h;
    uint8_t nonce[LINK_NONCE_SIZE] = {1}, reply[LINK_SERVER_REPLY_SIZE];
    link_handshake_begin(&h, &identity, nonce);
    assert_int_equal(send(r.fd, h.client_hello, LINK_HELLO_SIZE, MSG_NOSIGNAL), LINK_HELLO_SIZE);
    size_t got = 0;
    RUN_UNTIL(f, (got += receive_some(r.fd, reply + got, sizeof reply - got)) == sizeof reply);
    assert_int_equal(link_handshake_prove(&h, &identity, reply, r.proof), LINK_HANDSHAKE_OK);
    return r;
}

void raw_prove(struct raw *r)
{
    assert_int_equal(send(r->fd, r->proof, LINK_MAC_SIZE, MSG_NOSIGNAL), LINK_MAC_SIZE);
}

void raw_payload(struct raw *r, const void *data, uint32_t size)
{
    uint8_t frame[512] = {0};
    store_u32(frame, size);
    store_u32(frame + 4, crc32c(0, data, size));
    memcpy(frame + 8, data, size);
    size_t span = 8 + ((size + 7u) & ~7u);
    assert_int_equal(send(r->fd, frame, span, MSG_NOSIGNAL), span);
}

void raw_message(struct raw *r, const struct message_out *m)
{
    _Alignas(8) uint8_t payload[400];
    CHECK(message_size(m) <= sizeof payload);
    message_encode(m, payload);
    raw_payload(r, payload, (uint32_t)message_size(m));
}

void raw_expect_close(struct fixture *f, struct raw *r)
{
    uint8_t bytes[256];
    RUN_UNTIL(f, receive_some(r->fd, bytes, sizeof bytes) == SIZE_MAX);
    close(r->fd);
}

void raw_note(struct raw *r, enum message_kind kind, uint64_t seq)
{
    raw_message(r, &(struct message_out){.kind = kind, .term = 1, .seq = seq});
}

void raw_hello(struct raw *r)
{
    raw_message(r, &(struct message_out){
                       .kind = MESSAGE_HELLO, .seq = FORMAT_OLDEST, .index = FORMAT_NEWEST});
}

void raw_round_trip(struct fixture *f, struct raw *r)
{
    raw_note(r, MESSAGE_PING, 1);
    raw_expect(f, r, MESSAGE_PONG);
}

struct raw raw_connect(struct fixture *f)
{
    struct raw r = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&r);
    raw_hello(&r);
    raw_expect(f, &r, MESSAGE_HELLO);
    return r;
}

struct raw raw_accept(struct fixture *f)
{
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    char text[32];
    snprintf(text, sizeof text, "127.0.0.1:%u", ntohs(address.sin_port));
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, text), 0);
    struct raw r;
    RUN_UNTIL(f, (r.fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0);
    close(listener);

    struct link_identity identity = f->identity;
    identity.id = 2;
    identity.service = LINK_SERVICE_RAFT;
    struct link_handshake h = {.peer_id = 0};
    uint8_t nonce[LINK_NONCE_SIZE] = {2}, hello[LINK_HELLO_SIZE], reply[LINK_SERVER_REPLY_SIZE];
    size_t got = 0;
    RUN_UNTIL(f, (got += receive_some(r.fd, hello + got, sizeof hello - got)) == sizeof hello);
    assert_int_equal(link_handshake_answer(&h, &identity, nonce, hello, reply), LINK_HANDSHAKE_OK);
    assert_int_equal(send(r.fd, reply, sizeof reply, MSG_NOSIGNAL), sizeof reply);
    got = 0;
    RUN_UNTIL(f, (got += receive_some(r.fd, r.proof + got, LINK_MAC_SIZE - got)) == LINK_MAC_SIZE);
    raw_expect(f, &r, MESSAGE_HELLO);
    return r;
}

/* ---- log entries ---- */

void entries_make(struct entries *e, uint32_t count)
{
    enum { SIZE = 65536 };
    uint8_t *data = calloc(1, SIZE);
    CHECK(data != NULL && count <= ENTRIES_MAX);
    *e = (struct entries){.raft = {.type = RAFT_APPEND_ENTRIES}};
    e->raft.append_entries = (struct raft_append_entries){.term = 1, .n_entries = count};
    for (uint32_t i = 0; i < count; i++) {
        void *record = malloc(record_span(SIZE));
        CHECK(record != NULL);
        e->size += record_encode(record, RECORD_COMMAND, i + 1, 1, data, SIZE - i);
        e->records[i] = record;
    }
    free(data);
}

bool send_entries(struct fixture *f, uint64_t from, uint64_t to, struct entries *e)
{
    struct message_out m = {.raft = &e->raft, .records = e->records};
    return transport_send(f->nodes[from].transport, to, &m);
}

void entries_free(struct entries *e)
{
    for (unsigned i = 0; i < e->raft.append_entries.n_entries; i++) {
        free((void *)(uintptr_t)e->records[i]);
    }
}
