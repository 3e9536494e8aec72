#include "tools/bench/http/listeners.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "tools/bench/http/http_tls.h"

#define PART_SIZE 65536
#define KEPT_SIZE 32 /* of the end of a part: a word can be cut in two */

static const char OK[] = "HTTP/1.1 200 ";
static const char EVENT[] = "\nevent: sale\n";
static const char OPEN[] = "\"phase\":\"open\"";
_Static_assert(sizeof EVENT < KEPT_SIZE && sizeof OPEN < KEPT_SIZE, "are found across parts");

struct listener {
    struct listeners *all;
    uv_tcp_t tcp;
    uv_connect_t connect;
    struct http_tls *tls; /* NULL for http:// */
    bool requested, closed, begun, heard;
    char kept[KEPT_SIZE];
    size_t kept_size;
};

struct listeners {
    struct listeners_account account;
    const char *tls_name;
    struct text request;
    struct text in, out; /* of the listener that is being served */
    struct listener *list;
    unsigned count, open; /* open: handles */
    uint64_t open_ns;
    char part[PART_SIZE];
};

const struct listeners_account *listeners_account(const struct listeners *l)
{
    return &l->account;
}

static void close_cb(uv_handle_t *handle)
{
    struct listener *l = handle->data;
    http_tls_destroy(l->tls);
    l->all->open--;
}

static void end(struct listener *l)
{
    if (!l->closed) {
        l->closed = true;
        l->all->account.listening -= l->begun;
        uv_close((uv_handle_t *)&l->tcp, close_cb);
    }
}

static void alloc_cb(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)suggested;
    struct listener *l = handle->data;
    *buf = uv_buf_init(l->all->part, PART_SIZE);
}

/* How often a word ends in text[from..size). */
static unsigned count_words(const char *text, size_t size, size_t from, const char *word)
{
    size_t length = strlen(word);
    unsigned n = 0;
    for (const char *at = text; (at = memmem(at, size - (size_t)(at - text), word, length)); at++) {
        n += (size_t)(at - text) + length > from;
    }
    return n;
}

/* Sends all->out, and then the request if it is due. Both always fit into the socket's buffer. */
static bool flush(struct listener *l, bool established)
{
    struct listeners *all = l->all;
    bool good = true;
    if (established && !l->requested) {
        struct str request = {all->request.data, (uint32_t)all->request.len};
        l->requested = true;
        if (l->tls != NULL) {
            good = http_tls_send(l->tls, request, &all->out);
        } else {
            text_append_str(&all->out, request);
        }
    }
    uv_buf_t buf = uv_buf_init(all->out.data, (unsigned)all->out.len);
    good = good && (buf.len == 0 || uv_try_write((uv_stream_t *)&l->tcp, &buf, 1) == (int)buf.len);
    text_clear(&all->out);
    return good;
}

/* Leaves in all->in what was kept, followed by the new part. */
static bool receive(struct listener *l, struct str received)
{
    struct listeners *all = l->all;
    text_clear(&all->in);
    text_append(&all->in, l->kept, l->kept_size);
    if (l->tls == NULL) {
        text_append_str(&all->in, received);
        return true;
    }
    enum http_tls_result result = http_tls_receive(l->tls, received, &all->in, &all->out);
    return flush(l, result == HTTP_TLS_ESTABLISHED) && result != HTTP_TLS_FAILED;
}

static void read_cb(uv_stream_t *stream, ssize_t nread, const uv_buf_t *buf)
{
    struct listener *l = stream->data;
    struct listeners *all = l->all;
    if (nread == 0) {
        return;
    }
    if (nread < 0 || !receive(l, (struct str){buf->base, (uint32_t)nread})) {
        end(l);
        return;
    }
    const char *text = all->in.data;
    size_t size = all->in.len;
    if (size == l->kept_size) {
        return;
    }
    if (!l->begun) {
        if (size < sizeof OK || memcmp(text, OK, sizeof OK - 1) != 0) {
            end(l);
            return;
        }
        l->begun = true;
        all->account.listening++;
    }
    all->account.events += count_words(text, size, l->kept_size, EVENT);
    if (!l->heard && count_words(text, size, l->kept_size, OPEN) > 0) {
        uint64_t now = clock_monotonic_ns();
        l->heard = true;
        all->account.opened++;
        histogram_add(&all->account.heard, now > all->open_ns ? now - all->open_ns : 0);
    }
    l->kept_size = size < KEPT_SIZE ? size : KEPT_SIZE;
    memcpy(l->kept, text + size - l->kept_size, l->kept_size);
}

static void connect_cb(uv_connect_t *request, int status)
{
    struct listener *l = request->data;
    if (status < 0) {
        if (status != UV_ECANCELED) {
            end(l);
        }
        return;
    }
    uv_read_start((uv_stream_t *)&l->tcp, alloc_cb, read_cb);
    if (l->all->tls_name != NULL) {
        l->tls = http_tls_create(l->all->tls_name, &l->all->out);
    }
    if (!flush(l, l->tls == NULL)) {
        end(l);
    }
}

struct listeners *listeners_create(uv_loop_t *loop, const struct http_client *client,
                                   const char *path, unsigned count, uint64_t open_ns)
{
    struct listeners *all = check_calloc(1, sizeof *all);
    histogram_init(&all->account.heard);
    text_appendf(&all->request, "GET %s HTTP/1.1\r\nHost: %s\r\nAccept: text/event-stream\r\n\r\n",
                 path, http_client_host(client));
    all->tls_name = http_client_tls_name(client);
    all->list = calloc(count, sizeof *all->list);
    CHECK(all->list != NULL || count == 0);
    all->count = count;
    all->open_ns = open_ns;
    for (unsigned i = 0; i < count; i++) {
        struct listener *l = &all->list[i];
        l->all = all;
        CHECK(uv_tcp_init(loop, &l->tcp) == 0);
        l->tcp.data = l->connect.data = l;
        all->open++;
        if (uv_tcp_connect(&l->connect, &l->tcp, http_client_address(client), connect_cb) != 0) {
            end(l);
        }
    }
    return all;
}

void listeners_destroy(struct listeners *l)
{
    for (unsigned i = 0; i < l->count; i++) {
        end(&l->list[i]);
    }
    while (l->open > 0) {
        uv_run(l->list[0].tcp.loop, UV_RUN_ONCE);
    }
    text_close(&l->request);
    text_close(&l->in);
    text_close(&l->out);
    free(l->list);
    free(l);
}
