/* Owns: writing the answers of a connection, in order.
 *
 * Happy path: connection_answered marks the connection dirty → connections_flush, after all I/O of
 * this turn of the loop or when many are dirty, writes all answers of each connection at once, and
 * for many connections in one system call (socket_batch).
 *
 * On a TLS connection, the answers that are ready are encrypted into one piece first. They count as
 * written only when that piece has left, or has been copied like the rest of a plain answer.
 *
 * Failure modes: the socket is full → libuv writes the rest when it can, and nothing is run for this
 * connection meanwhile. The rest is copied, as far as it is small: an exchange has ten times the memory
 * of its answer, and its place is somebody else's again. The caller does not go on taking
 * it → closed (write_watch.h). */
#include <errno.h>
#include <stdlib.h>

#include "gateway/http/budget.h"
#include "gateway/http/connection.h"
#include "gateway/http/socket_batch.h"

#define FLUSH_BUFFERS_MAX 64    /* in one write; two an answer */
#define UNREAD_SIZE_MAX   65536 /* copied; a larger answer stays where it is */
#define BATCH_ENCRYPTED_MAX                                                                        \
    262144 /* a batch of writes ends when it has this many encrypted bytes */

void connection_mark_dirty(struct connection *c)
{
    if (!c->dirty && c->state == CONNECTION_OPEN && !c->writing) {
        c->dirty = true;
        c->next_dirty = c->server->dirty;
        c->server->dirty = c;
        c->server->dirty_count++;
    }
}

void connection_answered(struct connection *c, struct http_exchange *x)
{
    size_t size = x->head.size + x->body.size;
    c->answers_size += size - x->answer_size;
    x->answer_size = size;
    budget_keep(x, budget_exchange_size(x));
    c->server->unflushed_size += x->kept_memory;
    if (x->http2_stream != NULL) {
        http2_answered(x->http2_stream);
    }
    connection_mark_dirty(c);
    if (c->writing) {
        budget_charge(c);
    }
}

static int try_write(struct connection *c, const char *data, size_t size)
{
    uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)data, (unsigned)size);
    return uv_try_write((uv_stream_t *)&c->tcp, &buffer, 1);
}

void connection_write_constant(struct connection *c, struct str bytes)
{
    if (c->tls != NULL) { /* a record must not be dropped, so it waits for the flush */
        (void)tls_session_write(c->tls, bytes, NULL);
        connection_mark_dirty(c);
    } else {
        (void)try_write(c, bytes.ptr, bytes.len);
    }
}

static void encrypt_goaway(struct connection *c, struct out *wire)
{
    char memory[128];
    struct out frames;
    out_init(&frames, memory, sizeof memory);
    http2_send_goaway(c->http2, &frames);
    (void)tls_session_write(c->tls, (struct str){frames.data, (uint32_t)frames.size}, wire);
    out_close(&frames);
}

void connection_write_tls_end(struct connection *c)
{
    if (c->tls == NULL || c->writing) {
        return;
    }
    char memory[512];
    struct out wire;
    out_init(&wire, memory, sizeof memory);
    if (c->http2 != NULL) {
        encrypt_goaway(c, &wire);
    }
    tls_session_shutdown(c->tls, &wire);
    if (wire.size > 0) {
        (void)try_write(c, wire.data, wire.size);
    }
    out_close(&wire);
}

/* Buffers of the answers that are ready and next in order, from where they were left. */
static unsigned gather(struct connection *c, uv_buf_t *buffers, size_t *total)
{
    unsigned count = 0;
    *total = 0;
    for (struct http_exchange *x = c->first; x != NULL && x->answered; x = x->next) {
        struct out *parts[2] = {&x->head, &x->body};
        size_t skip = x->written;
        if (count + 2 > FLUSH_BUFFERS_MAX) {
            break;
        }
        for (int i = 0; i < 2; i++) {
            size_t n = parts[i]->size > skip ? parts[i]->size - skip : 0;
            if (n > 0) {
                buffers[count++] = uv_buf_init(parts[i]->data + skip, (unsigned)n);
                *total += n;
            }
            skip -= parts[i]->size < skip ? parts[i]->size : skip;
        }
        if (x->stream != NULL || x->has_more) {
            break; /* an answer behind it would become a part of it */
        }
    }
    return count;
}

/* So many more bytes are on their way: lets go of every answer that is complete. Returns true when
 * the last answer of the connection was among them. */
static bool advance(struct connection *c, size_t size)
{
    c->server->bytes_out += size;
    while (c->first != NULL && c->first->answered) {
        struct http_exchange *x = c->first;
        size_t left = x->head.size + x->body.size - x->written;
        if (size < left) {
            x->written += size;
            return false;
        }
        if (x->has_more) {
            connection_part_sent(x);
            return false;
        }
        size -= left;
        bool close = x->close;
        void *stream = x->stream;
        x->stream = NULL;
        c->first = x->next;
        c->queued--;
        c->answers_size -= x->answer_size;
        connection_release(x, true);
        if (stream != NULL) {
            c->state = CONNECTION_STREAMING;
            c->stream = (struct http_stream){.connection = c, .owner = stream};
            connection_abandon(c); /* the requests behind it; further ones are never read */
            free(c->held);
            c->held = NULL;
            c->held_size = 0;
            c->server->callbacks->stream_opened(&c->stream, stream);
            return false;
        }
        if (close) {
            return true;
        }
    }
    return false;
}

/* The size of the answers that are ready, up to the first that is large, ends the connection or has no end. */
static size_t detachable_size(const struct connection *c)
{
    size_t size = 0;
    for (const struct http_exchange *x = c->first;
         x != NULL && x->answered && !x->close && x->stream == NULL && !x->has_more; x = x->next) {
        size_t left = x->head.size + x->body.size - x->written;
        if (size + left > UNREAD_SIZE_MAX) {
            break;
        }
        size += left;
    }
    return size;
}

/* Copies the detachable answers and lets their exchanges go. Returns the size of the copy; 0: there is none. */
static size_t set_aside(struct connection *c)
{
    size_t size = detachable_size(c), copied = 0;
    if (size == 0) {
        return 0;
    }
    c->unread = check_malloc(size);
    c->unread_size = size;
    while (copied < size) {
        uv_buf_t buffers[FLUSH_BUFFERS_MAX];
        size_t total, before = copied;
        unsigned count = gather(c, buffers, &total);
        for (unsigned i = 0; i < count && copied < size; i++) {
            size_t left = size - copied, n = buffers[i].len < left ? buffers[i].len : left;
            memcpy(c->unread + copied, buffers[i].base, n);
            copied += n;
        }
        (void)advance(c, copied - before);
    }
    return size;
}

/* A stream notices only by reading that its caller has gone, and reading may have stopped before it opened. */
static void watch_stream(struct connection *c)
{
    if (c->ended) {
        connection_close(c, HTTP_END_CALLER);
        return;
    }
    connection_resume(c);
    connection_choose_wait(c);
}

static void write_cb(uv_write_t *request, int status)
{
    struct connection *c = request->data;
    c->writing = false;
    free(c->unread);
    c->unread = NULL;
    c->unread_size = 0;
    if (c->state == CONNECTION_CLOSING) {
        connection_abandon(c);
        return;
    }
    if (status != 0) {
        connection_close(c, HTTP_END_LOST);
        return;
    }
    if (advance(c, c->writing_size)) {
        connection_linger(c);
        return;
    }
    if (c->state == CONNECTION_STREAMING) {
        watch_stream(c); /* a stream is not flushed, which would end the wait for this write */
        return;
    }
    connection_mark_dirty(c);
    budget_charge(c);
}

/* The socket is full, so libuv writes these buffers when it can. False: the connection is closed. */
static bool write_later(struct connection *c, const uv_buf_t *buffers, unsigned count)
{
    c->write.data = c;
    if (uv_write(&c->write, (uv_stream_t *)&c->tcp, buffers, count, write_cb) != 0) {
        connection_close(c, HTTP_END_LOST);
        return false;
    }
    connection_write_began(c);
    return true;
}

void connection_write_continue(struct connection *c)
{
    const struct str line = STR_LITERAL("HTTP/1.1 100 Continue\r\n\r\n");
    if (c->tls != NULL) {
        connection_write_constant(c, line);
        return;
    }
    int size = try_write(c, line.ptr, line.len);
    if (size == UV_EAGAIN || (size >= 0 && (uint32_t)size < line.len)) {
        uint32_t sent = size > 0 ? (uint32_t)size : 0;
        uv_buf_t rest = uv_buf_init((char *)(uintptr_t)line.ptr + sent, line.len - sent);
        c->writing_size = 0;
        (void)write_later(c, &rest, 1);
    }
}

/* What became of a write of `total` bytes: so many went, or -errno. Returns false when nothing more
 * will be written. */
static bool wrote(struct connection *c, ssize_t size, size_t total)
{
    if (size < 0 && size != -EAGAIN) {
        connection_close(c, HTTP_END_LOST);
        return false;
    }
    if (size > 0 && advance(c, (size_t)size)) {
        connection_linger(c);
        return false;
    }
    if (size < 0 || (size_t)size < total) {
        uv_buf_t buffers[FLUSH_BUFFERS_MAX];
        unsigned count = 1;
        size_t copied = set_aside(c);
        c->writing_size = 0;
        if (copied > 0) {
            buffers[0] = uv_buf_init(c->unread, (unsigned)copied);
        } else {
            count = gather(c, buffers, &c->writing_size);
        }
        return write_later(c, buffers, count);
    }
    return true;
}

/* ---- TLS ---- */

/* Collects small pieces into one record, because each record has a fixed cost. */
struct record {
    struct tls_session *session;
    struct out *wire;
    size_t size, total; /* of this record, and of all since the beginning */
    char data[TLS_RECORD_SIZE];
};

static void record_end(struct record *r)
{
    /* After a failure nothing is written, and write_encrypted closes the connection. */
    (void)tls_session_write(r->session, (struct str){r->data, (uint32_t)r->size}, r->wire);
    r->size = 0;
}

/* Adds the part from `skip` on, up to a total of UNREAD_SIZE_MAX. */
static void record_add(struct record *r, const struct out *part, size_t skip)
{
    _Static_assert(UNREAD_SIZE_MAX % TLS_RECORD_SIZE == 0, "the total ends with a record");
    while (skip < part->size && r->total < UNREAD_SIZE_MAX) {
        size_t left = part->size - skip, room = sizeof r->data - r->size;
        size_t size = left < room ? left : room;
        memcpy(r->data + r->size, part->data + skip, size);
        skip += size;
        r->size += size;
        r->total += size;
        if (r->size == sizeof r->data) {
            record_end(r);
        }
    }
}

static void encrypt_frames(struct connection *c, struct out *wire)
{
    char memory[TLS_RECORD_SIZE];
    struct out frames;
    out_init(&frames, memory, sizeof memory);
    http2_send(c->http2, &frames, UNREAD_SIZE_MAX);
    c->server->bytes_out += frames.size;
    (void)tls_session_write(c->tls, (struct str){frames.data, (uint32_t)frames.size}, wire);
    out_close(&frames);
}

/* Appends TLS's own output and the answers that are ready. Returns the plain size of those whose
 * exchanges wait for the write, which those of HTTP/2 never do. */
static size_t encrypt_answers(struct connection *c, struct out *wire)
{
    if (c->http2 != NULL) {
        encrypt_frames(c, wire);
        return 0;
    }
    struct record r;
    r.session = c->tls;
    r.wire = wire;
    r.size = r.total = 0;
    for (const struct http_exchange *x = c->first; x != NULL && x->answered; x = x->next) {
        record_add(&r, &x->head, x->written);
        record_add(&r, &x->body, x->written > x->head.size ? x->written - x->head.size : 0);
        if (x->close || x->stream != NULL || x->has_more || r.total == UNREAD_SIZE_MAX) {
            break;
        }
    }
    record_end(&r);
    return r.total;
}

/* As wrote, for encrypted bytes that carry `answered` bytes of answers. */
static bool wrote_encrypted(struct connection *c, ssize_t size, struct str wire, size_t answered)
{
    if (size == (ssize_t)wire.len || (size < 0 && size != -EAGAIN)) {
        return wrote(c, size < 0 ? size : (ssize_t)answered, answered);
    }
    size_t sent = size > 0 ? (size_t)size : 0, detached = detachable_size(c);
    detached = detached < answered ? detached : answered;
    c->unread_size = wire.len - sent;
    c->unread = check_malloc(c->unread_size);
    memcpy(c->unread, wire.ptr + sent, c->unread_size);
    (void)advance(c, detached);
    c->writing_size = answered - detached;
    uv_buf_t buffer = uv_buf_init(c->unread, (unsigned)c->unread_size);
    return write_later(c, &buffer, 1);
}

/* ---- flushing ---- */

/* Makes one write. Returns 1, 0 if there was nothing to write, or -1 when nothing more will be written. */
static int write_plain(struct connection *c)
{
    uv_buf_t buffers[FLUSH_BUFFERS_MAX];
    size_t total;
    unsigned count = gather(c, buffers, &total);
    if (count == 0) {
        return 0;
    }
    return wrote(c, uv_try_write((uv_stream_t *)&c->tcp, buffers, count), total) ? 1 : -1;
}

/* As write_plain. */
static int write_encrypted(struct connection *c)
{
    char memory[2048];
    struct out wire;
    int result = 0;
    out_init(&wire, memory, sizeof memory);
    size_t answered = encrypt_answers(c, &wire);
    if (tls_session_error(c->tls) != NULL) { /* no timeout applies while answers are queued */
        connection_close(c, HTTP_END_TLS);
        result = -1;
    } else if (wire.size > 0) {
        struct str bytes = {wire.data, (uint32_t)wire.size};
        result = wrote_encrypted(c, try_write(c, wire.data, wire.size), bytes, answered) ? 1 : -1;
    }
    out_close(&wire);
    return result;
}

/* All frames are written, or the socket is full. */
static void advance_http2(struct connection *c)
{
    enum http2_state state = http2_state(c->http2);
    if (state == HTTP2_FAILED) {
        connection_close(c, HTTP_END_HTTP2);
    } else if (c->writing) {
        connection_choose_wait(c);
    } else if (c->ended) {
        connection_close(c, HTTP_END_CALLER);
    } else if (state == HTTP2_FINISHED) {
        connection_linger(c);
        connection_abandon(c);
    } else {
        http2_advance(c->http2);
        connection_resume(c);
        connection_choose_wait(c);
    }
}

static void connection_flush(struct connection *c)
{
    int result = 1;
    while (result > 0 && c->state == CONNECTION_OPEN && !c->writing) {
        result = c->tls != NULL ? write_encrypted(c) : write_plain(c);
    }
    if (result < 0) {
        return;
    }
    if (c->http2 != NULL) {
        advance_http2(c);
        return;
    }
    if (c->state == CONNECTION_STREAMING) {
        watch_stream(c);
        return;
    }
    connection_feed_held(c);
    bool idle =
        c->state == CONNECTION_OPEN && !c->writing && c->first == NULL && c->reading == NULL;
    if (idle && c->last) {
        connection_linger(c);
    } else if (idle && c->ended && c->held == NULL && c->hello == NULL) {
        connection_close(c, HTTP_END_CALLER);
    }
    connection_choose_wait(c);
}

/* The writes of one system call. */
struct flush_batch {
    unsigned count;
    struct connection *to[SOCKET_BATCH_MAX];
    struct socket_call calls[SOCKET_BATCH_MAX];
    size_t answered
        [SOCKET_BATCH_MAX]; /* of a TLS connection: bytes of answers that its call carries */
};

/* Adds the connection's output to the batch. False: it has none, or not in one piece. */
static bool batch_add(struct flush_batch *b, struct connection *c)
{
    struct socket_call call = {.socket = &c->tcp, .send = true};
    uv_buf_t buffers[FLUSH_BUFFERS_MAX];
    if (c->state != CONNECTION_OPEN || c->writing) {
        return false;
    }
    if (c->tls != NULL) {
        struct out *wire = &c->server->encrypted;
        size_t before = wire->size;
        b->answered[b->count] = encrypt_answers(c, wire);
        call.size = wire->size - before; /* call.data is set later, because the buffer may move */
    } else if (gather(c, buffers, &call.size) == 1) {
        call.data = buffers[0].base;
    } else {
        return false;
    }
    if (call.size > 0) {
        b->calls[b->count] = call;
        b->to[b->count++] = c;
    }
    return call.size > 0;
}

static void batch_send(struct flush_batch *b, struct http_server *s)
{
    char *next = s->encrypted.data;
    for (unsigned i = 0; i < b->count; i++) {
        if (b->to[i]->tls != NULL) {
            b->calls[i].data = next;
            next += b->calls[i].size;
        }
    }
    socket_batch_run(s->sockets, b->calls, b->count);
    for (unsigned i = 0; i < b->count; i++) {
        struct connection *c = b->to[i];
        const struct socket_call *call = &b->calls[i];
        struct str wire = {call->data, (uint32_t)call->size};
        if (c->tls != NULL ? wrote_encrypted(c, call->result, wire, b->answered[i])
                           : wrote(c, call->result, call->size)) {
            connection_flush(c);
        }
    }
    s->encrypted.size = 0;
}

void connections_flush(struct http_server *s)
{
    /* Feeding held bytes may make further connections dirty; it ends, for held bytes only
     * shrink. */
    budget_enforce(s);
    while (s->dirty != NULL) {
        struct flush_batch batch;
        struct connection *others[SOCKET_BATCH_MAX];
        unsigned others_count = 0;
        batch.count = 0;
        /* No request runs until the batch is sent, so no connection gets into it twice. */
        while (s->dirty != NULL && batch.count + others_count < SOCKET_BATCH_MAX &&
               s->encrypted.size < BATCH_ENCRYPTED_MAX) {
            struct connection *c = s->dirty;
            s->dirty = c->next_dirty;
            s->dirty_count--;
            c->dirty = false;
            if (!batch_add(&batch, c)) {
                others[others_count++] = c;
            }
        }
        batch_send(&batch, s);
        for (unsigned i = 0; i < others_count; i++) {
            connection_flush(others[i]);
        }
        budget_enforce(s);
    }
    s->unflushed_size = 0;
}
