/* Owns: writing the answers of a connection, in order.
 *
 * Happy path: connection_answered marks the connection dirty → connections_flush, after all I/O of
 * this turn of the loop or when many are dirty, writes all answers of each connection at once, and
 * for many connections in one system call (socket_batch).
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

static void mark_dirty(struct connection *c)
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
    mark_dirty(c);
    if (c->writing) {
        budget_charge(c);
    }
}

void connection_write_constant(struct connection *c, struct str bytes)
{
    uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)bytes.ptr, bytes.len);
    (void)uv_try_write((uv_stream_t *)&c->tcp, &buffer, 1);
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
        if (x->stream != NULL) {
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
            c->stream = stream;
            connection_abandon(c); /* the requests behind it; further ones are never read */
            free(c->held);
            c->held = NULL;
            c->held_size = 0;
            c->server->callbacks->stream_opened(c, stream);
            return false;
        }
        if (close) {
            return true;
        }
    }
    return false;
}

/* Copies the answers that are ready, up to the first that is large, ends the connection or has no end, and lets their
 * exchanges go. Returns the size of the copy; 0: there is none. */
static size_t set_aside(struct connection *c)
{
    size_t size = 0, copied = 0;
    for (const struct http_exchange *x = c->first;
         x != NULL && x->answered && !x->close && x->stream == NULL; x = x->next) {
        size_t left = x->head.size + x->body.size - x->written;
        if (size + left > UNREAD_SIZE_MAX) {
            break;
        }
        size += left;
    }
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
    mark_dirty(c);
    budget_charge(c); /* a stream is not flushed */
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
        /* The socket is full: libuv waits for it. */
        uv_buf_t buffers[FLUSH_BUFFERS_MAX];
        unsigned count = 1;
        size_t copied = set_aside(c);
        c->writing_size = 0;
        if (copied > 0) {
            buffers[0] = uv_buf_init(c->unread, (unsigned)copied);
        } else {
            count = gather(c, buffers, &c->writing_size);
        }
        c->write.data = c;
        if (uv_write(&c->write, (uv_stream_t *)&c->tcp, buffers, count, write_cb) != 0) {
            connection_close(c, HTTP_END_LOST);
            return false;
        }
        connection_write_began(c);
    }
    return true;
}

static void connection_flush(struct connection *c)
{
    uv_buf_t buffers[FLUSH_BUFFERS_MAX];
    size_t total;
    while (c->state == CONNECTION_OPEN && !c->writing) {
        unsigned count = gather(c, buffers, &total);
        if (count == 0) {
            break;
        }
        if (!wrote(c, uv_try_write((uv_stream_t *)&c->tcp, buffers, count), total)) {
            return;
        }
    }
    connection_feed_held(c);
    bool idle =
        c->state == CONNECTION_OPEN && !c->writing && c->first == NULL && c->reading == NULL;
    if (idle && c->last) {
        connection_linger(c);
    } else if (idle && c->ended && c->held == NULL) {
        connection_close(c, HTTP_END_CALLER);
    }
    connection_choose_wait(c);
}

void connections_flush(struct http_server *s)
{
    /* Feeding held bytes may make further connections dirty; it ends, for held bytes only
     * shrink. */
    budget_enforce(s);
    while (s->dirty != NULL) {
        struct connection *to[SOCKET_BATCH_MAX];
        struct socket_call calls[SOCKET_BATCH_MAX];
        unsigned count = 0;
        for (unsigned taken = 0; s->dirty != NULL && taken < SOCKET_BATCH_MAX; taken++) {
            struct connection *c = s->dirty;
            uv_buf_t buffers[FLUSH_BUFFERS_MAX];
            size_t total;
            s->dirty = c->next_dirty;
            s->dirty_count--;
            c->dirty = false;
            if (c->state == CONNECTION_OPEN && !c->writing && gather(c, buffers, &total) == 1) {
                calls[count] = (struct socket_call){
                    .socket = &c->tcp, .send = true, .data = buffers[0].base, .size = total};
                to[count++] = c;
            } else {
                connection_flush(c);
            }
        }
        socket_batch_run(s->sockets, calls, count);
        for (unsigned i = 0; i < count; i++) {
            if (wrote(to[i], calls[i].result, calls[i].size)) {
                connection_flush(to[i]);
            }
        }
        budget_enforce(s);
    }
    s->unflushed_size = 0;
}
