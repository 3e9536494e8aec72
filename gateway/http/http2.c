/* Owns: an nghttp2 session, its streams, and the limits that only HTTP/2 needs. Requests:
 * http2_request.c. Responses: http2_response.c.
 *
 * Happy path: http2_receive → nghttp2's callbacks run the request → http2_answered → the flush calls
 * http2_send → nghttp2 closes the stream.
 *
 * Failure modes:
 * - Memory. Whatever nghttp2 allocates, including header tables and queued frames, is counted and
 *   charged to the budget, as are responses that wait for a window.
 * - Floods. Each frame costs a credit, and only completed responses, bodies and time earn
 *   credits. One rule thus covers resets, PING, SETTINGS, CONTINUATION, empty frames and whatever
 *   else costs CPU time without reaching a request limit. A trusted proxy cannot run out, because
 *   any of its clients can make it send frames.
 * - Slow streams. They end alone, because the connection may be a proxy's that carries others.
 * - The process ends. A client that has sent a request gets a GOAWAY that only asks for no new streams,
 *   and the final one follows when streams that were on their way have arrived (RFC 9113 §6.8). */
#include <arpa/inet.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "gateway/http/http2_session.h"

/* Bodies are consumed as they arrive and charged to the budget, so a small window would only make
 * them slow. */
#define RECEIVE_WINDOW_SIZE (1 << 20)
/* Beyond a new session's memory, which is free of charge: two header tables of ordinary fields. */
#define IDLE_TABLES_SIZE 16384

/* Clients open so many before they have read the settings: RFC 9113 §6.5.2. */
#define STREAMS_MIN 100

#define FRAME_LENGTH_SIZE 3 /* at the beginning of a frame's header */
#define SETTING_ID_SIZE   2
#define FRAME_BUFFER_SIZE 16384 /* at least, of the one that a session allocates for sending */

#define CREDITS_BASE         1000 /* the most that a client can have, plus those for its streams */
#define CREDITS_PER_STREAM   4    /* for each that it may open */
#define CREDITS_PER_RESPONSE 16
#define CREDIT_CONTENT_SIZE  64  /* bytes that earn one credit */
#define CREDIT_MS            100 /* time that earns one */

/* ---- memory ---- */

/* Only response heads pass through a session's frame buffer, so all but its beginning stays unused.
 * Those pages would be a third of an idle connection's memory. */
static void release_unused_pages(char *buffer, size_t size)
{
    size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    size_t skipped = page_size - (uintptr_t)buffer % page_size;
    if (skipped + page_size <= size) {
        (void)madvise(buffer + skipped, (size - skipped) / page_size * page_size, MADV_DONTNEED);
    }
}

static void *reallocate_cb(void *memory, size_t size, void *session)
{
    struct http2 *h = session;
    bool is_frame_buffer = h->idle_memory == 0 && memory == NULL && size >= FRAME_BUFFER_SIZE;
    h->memory -= malloc_usable_size(memory);
    memory = realloc(memory, size > 0 ? size : 1);
    CHECK(memory != NULL);
    if (is_frame_buffer) {
        release_unused_pages(memory, size);
    }
    h->memory += malloc_usable_size(memory);
    return memory;
}

static void *allocate_cb(size_t size, void *session)
{
    return reallocate_cb(NULL, size, session);
}

static void *allocate_zeroed_cb(size_t count, size_t size, void *session)
{
    return memset(allocate_cb(count * size, session), 0, count * size);
}

static void free_cb(void *memory, void *session)
{
    http2_free(session, memory);
}

void *http2_allocate(struct http2 *h, size_t size)
{
    return allocate_cb(size, h);
}

void http2_free(struct http2 *h, void *memory)
{
    h->memory -= malloc_usable_size(memory);
    free(memory);
}

size_t http2_buffered_size(const struct http2 *h)
{
    return h->memory > h->idle_memory ? h->memory - h->idle_memory : 0;
}

/* ---- credits ---- */

static uint32_t streams_max(const struct http_server *s)
{
    return s->limits.pipeline_max > STREAMS_MIN ? (uint32_t)s->limits.pipeline_max : STREAMS_MIN;
}

static int64_t credits_max(const struct http2 *h)
{
    return CREDITS_BASE + CREDITS_PER_STREAM * (int64_t)streams_max(h->connection->server);
}

void http2_earn(struct http2 *h, uint64_t credits)
{
    int64_t sum = h->credits + (int64_t)credits;
    h->credits = sum < credits_max(h) ? sum : credits_max(h);
}

void http2_credit_content(struct http2 *h, size_t size)
{
    http2_earn(h, size / CREDIT_CONTENT_SIZE);
}

static void credit_time(struct http2 *h)
{
    uint64_t credits = (http2_now_ms(h) - h->credited_ms) / CREDIT_MS;
    h->credited_ms += credits * CREDIT_MS;
    http2_earn(h, credits);
}

/* Returns how many of these bytes belong to the frame that is arriving, and charges a new one its
 * credit. nghttp2 does not report the frames that it ignores. */
static size_t measure_frame(struct http2 *h, const uint8_t *data, size_t size)
{
    struct http2_arriving *f = &h->arriving;
    size_t at = 0;
    if (f->header_size == HTTP2_FRAME_HEADER_SIZE && f->payload_left == 0) {
        f->header_size = 0;
        if (h->credits > 0 || !connection_is_shared(h->connection)) {
            h->credits--;
        }
    }
    for (; at < size && f->header_size < HTTP2_FRAME_HEADER_SIZE; at++, f->header_size++) {
        if (f->header_size < FRAME_LENGTH_SIZE) {
            f->payload_left = f->payload_left << 8 | data[at];
        }
    }
    size_t payload = size - at < f->payload_left ? size - at : f->payload_left;
    f->payload_left -= payload;
    return at + payload;
}

/* ---- streams ---- */

static void list_append(struct http2_stream *s)
{
    struct http2_stream_list *list = &s->session->streams[s->stage];
    s->prev = list->last;
    s->next = NULL;
    *(list->last != NULL ? &list->last->next : &list->first) = s;
    list->last = s;
}

static void list_remove(struct http2_stream *s)
{
    struct http2_stream_list *list = &s->session->streams[s->stage];
    *(s->prev != NULL ? &s->prev->next : &list->first) = s->next;
    *(s->next != NULL ? &s->next->prev : &list->last) = s->prev;
}

void http2_stream_move(struct http2_stream *s, enum http2_stage stage)
{
    list_remove(s);
    s->stage = stage;
    list_append(s);
}

struct http2_stream *http2_stream_create(struct http2 *h, int32_t id)
{
    if (h->streams_count == streams_max(h->connection->server)) {
        CHECK(nghttp2_submit_rst_stream(h->nghttp2, NGHTTP2_FLAG_NONE, id,
                                        NGHTTP2_REFUSED_STREAM) == 0);
        return NULL;
    }
    h->streams_count++;
    struct http2_stream *s = http2_allocate(h, sizeof *s);
    *s = (struct http2_stream){
        .events.connection = h->connection, .session = h, .id = id, .stage = STAGE_HEAD};
    list_append(s);
    CHECK(nghttp2_session_set_stream_user_data(h->nghttp2, id, s) == 0);
    return s;
}

struct http2_stream *http2_stream_find(const struct http2 *h, int32_t id)
{
    return nghttp2_session_get_stream_user_data(h->nghttp2, id);
}

void http2_stream_clear(struct http2_stream *s)
{
    struct connection *c = s->session->connection;
    struct http_exchange *x = s->exchange;
    void *listener = s->events.owner;
    http2_free(s->session, s->content);
    s->content = NULL;
    s->content_size = s->content_sent = 0;
    s->exchange = NULL;
    s->events.owner = NULL;
    if (x != NULL) {
        c->answers_size -= s->stage >= STAGE_RUNNING ? x->answer_size : 0;
        connection_release(x, false);
    }
    if (listener != NULL) {
        c->server->callbacks->stream_closed(listener);
    }
}

void http2_stream_finish(struct http2_stream *s)
{
    struct http2 *h = s->session;
    s->deadline_ms = http2_now_ms(h) + h->connection->server->limits.body_timeout_ms;
    http2_stream_move(s, STAGE_DONE);
}

static void stream_destroy(struct http2_stream *s)
{
    http2_stream_clear(s);
    list_remove(s);
    s->session->streams_count--;
    http2_free(s->session, s);
}

static int stream_closed_cb(nghttp2_session *nghttp2, int32_t id, uint32_t error, void *session)
{
    struct http2_stream *s = http2_stream_find(session, id);
    (void)nghttp2;
    (void)error;
    if (s != NULL) {
        stream_destroy(s);
    }
    return 0;
}

/* ---- limits of memory and time ---- */

void http2_stream_reset(struct http2_stream *s, uint32_t error)
{
    CHECK(nghttp2_submit_rst_stream(s->session->nghttp2, NGHTTP2_FLAG_NONE, s->id, error) == 0);
    http2_stream_clear(s);
    http2_stream_finish(s);
    http2_want_flush(s->session);
}

void http2_stream_evict(struct http2_stream *s)
{
    s->session->connection->server->buffers_shed++;
    if (s->stage < STAGE_RUNNING) {
        http2_request_refuse(s, 503, NULL, HTTP_NO_MEMORY);
        http2_response_submit_answered(s->session); /* the socket may be full */
    } else {
        http2_stream_reset(s, NGHTTP2_CANCEL);
    }
}

/* A stream with an open window may be waiting for its turn behind others. */
static bool is_unread(const struct http2_stream *s, uint64_t now_ms)
{
    const struct http2 *h = s->session;
    return now_ms >= h->send_deadline_ms ||
           (now_ms >= s->deadline_ms &&
            nghttp2_session_get_stream_remote_window_size(h->nghttp2, s->id) <= 0);
}

/* The streams of STAGE_BODY and STAGE_DONE are in the order of their deadlines. */
static void end_slow_streams(struct http2 *h, uint64_t now_ms)
{
    struct http2_stream *s, *next;
    while ((s = h->streams[STAGE_BODY].first) != NULL && now_ms >= s->deadline_ms) {
        http2_request_refuse(s, 408, NULL, HTTP_BODY_TOO_LATE);
    }
    while ((s = h->streams[STAGE_DONE].first) != NULL && now_ms >= s->deadline_ms) {
        http2_stream_reset(s, NGHTTP2_NO_ERROR);
    }
    bool has_stopped_reading =
        h->streams[STAGE_SENDING].first != NULL && now_ms >= h->send_deadline_ms;
    for (s = h->streams[STAGE_QUEUED].first; has_stopped_reading && s != NULL; s = next) {
        next = s->next;
        if (s->is_held_back) {
            http2_stream_reset(s, NGHTTP2_REFUSED_STREAM);
        }
    }
    for (s = h->streams[STAGE_SENDING].first; s != NULL; s = next) {
        next = s->next;
        if (is_unread(s, now_ms)) {
            http2_stream_reset(s, NGHTTP2_CANCEL);
        }
    }
}

static bool has_streams(const struct http2 *h, enum http2_stage stage)
{
    return h->streams[stage].first != NULL;
}

enum wait_kind http2_wait_kind(const struct http2 *h)
{
    if (has_streams(h, STAGE_HEAD)) { /* no other frame can interrupt a header block */
        return WAIT_HEAD;
    }
    if (has_streams(h, STAGE_BODY) || has_streams(h, STAGE_SENDING) || has_streams(h, STAGE_DONE)) {
        return WAIT_STREAMS;
    }
    if (has_streams(h, STAGE_QUEUED) || has_streams(h, STAGE_RUNNING) ||
        has_streams(h, STAGE_ANSWERED)) {
        return WAIT_KINDS;
    }
    return has_streams(h, STAGE_LISTENING) ? WAIT_EVENTS : WAIT_IDLE;
}

uint64_t http2_stalled_ms(const struct http2 *h)
{
    uint64_t new_deadline_ms = http2_now_ms(h) + h->connection->server->limits.body_timeout_ms;
    uint64_t first_deadline_ms = new_deadline_ms;
    for (int stage = 0; stage < STAGES; stage++) {
        for (const struct http2_stream *s = h->streams[stage].first; s != NULL; s = s->next) {
            if (stage == STAGE_DONE || (stage == STAGE_BODY && !s->client.is_authenticated)) {
                first_deadline_ms = MIN(first_deadline_ms, s->deadline_ms);
            } else if (stage != STAGE_LISTENING) {
                return 0;
            }
        }
    }
    return new_deadline_ms - first_deadline_ms;
}

/* ---- receiving and sending ---- */

void http2_want_flush(struct http2 *h)
{
    if (h->output == NULL) { /* a connection must not get into one batch of writes twice */
        connection_mark_dirty(h->connection);
    }
}

void http2_receive(struct http2 *h, const char *data, size_t size)
{
    struct connection *c = h->connection;
    credit_time(h);
    ssize_t result = 0;
    for (size_t at = 0; at < size && result >= 0;) {
        const uint8_t *frame = (const uint8_t *)data + at;
        size_t frame_size = measure_frame(h, frame, size - at);
        result = h->credits >= 0 ? nghttp2_session_mem_recv(h->nghttp2, frame, frame_size)
                                 : NGHTTP2_ERR_FLOODED;
        at += frame_size;
    }
    if (result < 0) {
        bool is_flood = h->credits < 0 || result == NGHTTP2_ERR_FLOODED;
        (void)nghttp2_session_terminate_session(h->nghttp2, is_flood ? NGHTTP2_ENHANCE_YOUR_CALM
                                                                     : NGHTTP2_PROTOCOL_ERROR);
        h->has_failed = true;
    }
    /* The flush charges the budget, so it must come before much memory has accumulated. */
    c->server->unflushed_size += c->kept_memory + http2_buffered_size(h);
    http2_want_flush(h);
}

static int frame_sent_cb(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *session)
{
    struct http2 *h = session;
    (void)nghttp2;
    if (frame->hd.type == NGHTTP2_GOAWAY && frame->goaway.error_code != NGHTTP2_NO_ERROR) {
        h->has_failed = true;
    }
    if ((frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
        (frame->hd.flags & NGHTTP2_FLAG_END_STREAM)) {
        http2_earn(h, CREDITS_PER_RESPONSE);
    }
    return 0;
}

/* nghttp2 fails the session for one stream beyond its limit, where RFC 9113 §5.1.2 asks for a stream
 * error. It is therefore given no limit, and ours is written into the first setting that it sends. */
static void announce_streams_max(struct http2 *h, char *settings_frame)
{
    char *value = settings_frame + HTTP2_FRAME_HEADER_SIZE + SETTING_ID_SIZE;
    uint32_t limit = htonl(streams_max(h->connection->server));
    memcpy(value, &limit, sizeof limit);
    h->has_sent_settings = true;
}

static void append_frames(struct http2 *h)
{
    ssize_t size = 1;
    while (size > 0 && h->output->size < h->output_size_max) {
        const uint8_t *frame;
        size = nghttp2_session_mem_send(h->nghttp2, &frame);
        if (size > 0) {
            out_bytes(h->output, frame, (size_t)size);
        }
        if (size > 0 && !h->has_sent_settings && frame[FRAME_LENGTH_SIZE] == NGHTTP2_SETTINGS) {
            announce_streams_max(h, h->output->data + h->output->size - size);
        }
    }
    h->has_failed = h->has_failed || size < 0;
}

static void announce_end(struct http2 *h)
{
    uint64_t now_ms = http2_now_ms(h);
    if (h->notice_ms == 0) {
        h->notice_ms = now_ms;
        CHECK(nghttp2_submit_shutdown_notice(h->nghttp2) == 0);
    } else if (!h->refuses_streams && now_ms - h->notice_ms >= CONNECTION_LAST_CHANCE_MS) {
        h->refuses_streams = true;
        CHECK(nghttp2_submit_goaway(h->nghttp2, NGHTTP2_FLAG_NONE,
                                    nghttp2_session_get_last_proc_stream_id(h->nghttp2),
                                    NGHTTP2_NO_ERROR, NULL, 0) == 0);
    }
}

void http2_send(struct http2 *h, struct out *output, size_t size_max)
{
    h->output = output;
    h->output_size_max = size_max;
    if (h->connection->server->draining &&
        nghttp2_session_get_last_proc_stream_id(h->nghttp2) > 0) {
        announce_end(h);
    }
    http2_response_submit_answered(h);
    append_frames(h);
    h->output = NULL;
}

void http2_send_goaway(struct http2 *h, struct out *output)
{
    if (!h->has_failed) {
        (void)nghttp2_session_terminate_session(h->nghttp2, NGHTTP2_NO_ERROR);
    }
    h->output = output;
    h->output_size_max = SIZE_MAX;
    append_frames(h);
    h->output = NULL;
}

void http2_advance(struct http2 *h)
{
    uint64_t now_ms = http2_now_ms(h);
    http2_request_run_queued(h);
    if (now_ms >= h->check_due_ms) {
        h->check_due_ms = now_ms + HTTP_TICK_MS / 2;
        end_slow_streams(h, now_ms);
    }
}

enum http2_state http2_state(const struct http2 *h)
{
    if (h->has_failed) {
        return HTTP2_FAILED;
    }
    bool is_open = nghttp2_session_want_read(h->nghttp2) || nghttp2_session_want_write(h->nghttp2);
    return is_open ? HTTP2_OPEN : HTTP2_FINISHED;
}

/* ---- life ---- */

static void create_session(struct http2 *h)
{
    nghttp2_mem allocator = {.mem_user_data = h,
                             .malloc = allocate_cb,
                             .free = free_cb,
                             .calloc = allocate_zeroed_cb,
                             .realloc = reallocate_cb};
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, frame_sent_cb);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed_cb);
    http2_request_set_callbacks(callbacks);
    http2_response_set_callbacks(callbacks);
    nghttp2_option_set_no_closed_streams(options, 1);
#ifdef HAVE_NGHTTP2_RESET_LIMIT
    /* Credits limit resets. nghttp2's fixed rate would cut off a busy proxy with all its orders. */
    nghttp2_option_set_stream_reset_rate_limit(options, UINT64_MAX, 0);
#endif
#ifdef HAVE_NGHTTP2_CONTINUATION_LIMIT
    nghttp2_option_set_max_continuations(options, SIZE_MAX); /* credits limit these too */
#endif
    CHECK(nghttp2_session_server_new3(&h->nghttp2, callbacks, h, options, &allocator) == 0);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
}

struct http2 *http2_create(struct connection *c)
{
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, INT32_MAX}, /* see announce_streams_max */
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HTTP2_HEADER_LIST_SIZE_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, RECEIVE_WINDOW_SIZE},
    };
    struct http2 *h = check_calloc(1, sizeof *h);
    h->connection = c;
    h->arriving = (struct http2_arriving){HTTP2_FRAME_HEADER_SIZE, NGHTTP2_CLIENT_MAGIC_LEN};
    h->credits = credits_max(h);
    h->credited_ms = http2_now_ms(h);
    create_session(h);
    h->idle_memory = h->memory + IDLE_TABLES_SIZE;
    CHECK(nghttp2_submit_settings(h->nghttp2, NGHTTP2_FLAG_NONE, settings, ARRAY_COUNT(settings)) ==
          0);
    CHECK(nghttp2_session_set_local_window_size(h->nghttp2, NGHTTP2_FLAG_NONE, 0,
                                                RECEIVE_WINDOW_SIZE) == 0);
    return h;
}

void http2_destroy(struct http2 *h)
{
    for (int stage = 0; stage < STAGES; stage++) {
        for (struct http2_stream *s = h->streams[stage].first, *next; s != NULL; s = next) {
            next = s->next;
            stream_destroy(s);
        }
    }
    http2_request_line_clear(&h->line);
    nghttp2_session_del(h->nghttp2);
    CHECK(h->memory == 0);
    free(h);
}
