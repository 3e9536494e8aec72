/* http2_session: the state that http2.c, http2_request.c and http2_response.c share. */
#ifndef GATEWAY_HTTP2_SESSION_H
#define GATEWAY_HTTP2_SESSION_H

#include <nghttp2/nghttp2.h>

#include "gateway/http/connection.h"
#include "gateway/http/http2.h"

#define HTTP2_FRAME_HEADER_SIZE 9
/* Announced to clients. nghttp2 cannot decode a larger field, and then fails the session. */
#define HTTP2_HEADER_LIST_SIZE_MAX 65536

/* A stream passes through these in order, and may skip some. An event stream goes back from
 * STAGE_LISTENING to STAGE_SENDING, and a response in parts from STAGE_SENDING to STAGE_RUNNING.
 * Up to its last STAGE_ANSWERED, a stream has an exchange. */
enum http2_stage {
    STAGE_HEAD,      /* its header block is arriving */
    STAGE_BODY,      /* its body is arriving */
    STAGE_QUEUED,    /* it is complete, and waits because its response will be large */
    STAGE_RUNNING,   /* the owner composes the response */
    STAGE_ANSWERED,  /* the response waits for the next flush */
    STAGE_SENDING,   /* a copy of the response's body waits for the socket or for a window */
    STAGE_LISTENING, /* an event stream with nothing to send */
    STAGE_DONE,      /* the response is complete; the client may still be sending its request */
    STAGES
};

struct http2_stream {
    struct http_stream events; /* its owner is NULL unless this is an open event stream */
    struct http2 *session;
    int32_t id;
    enum http2_stage stage;
    struct http2_stream *prev, *next; /* in the same stage */
    struct http_exchange *exchange;
    struct http_client client; /* of its request; it outlasts the exchange */
    bool is_held_back;         /* in STAGE_QUEUED, by its client's unread responses */
    uint64_t deadline_ms;      /* of STAGE_BODY, STAGE_SENDING and STAGE_DONE */
    char *content;             /* of STAGE_SENDING */
    size_t content_size, content_sent;
    bool has_missed_events; /* the owner gets stream_ready */
};

struct http2_stream_list {
    struct http2_stream *first, *last;
};

/* The pseudo-header fields of the header block that is arriving. NULL: absent. */
struct http2_request_line {
    nghttp2_rcbuf *method, *path, *authority;
    bool is_parsed;
};

/* How far the current frame has arrived. The client's preface counts as a payload. */
struct http2_arriving {
    size_t header_size, payload_left;
};

struct http2 {
    struct connection *connection;
    nghttp2_session *nghttp2;
    struct http2_stream_list streams[STAGES];
    uint32_t streams_count;
    struct http2_arriving arriving;
    struct http2_request_line line;
    size_t fields_size; /* decoded so far, of the header block that is arriving */
    bool has_sent_settings, has_failed;

    size_t memory, idle_memory; /* allocated now, and how much of that is free of charge */
    int64_t credits;            /* against floods: http2.c */
    uint64_t credited_ms;

    struct out *output; /* borrowed during http2_send */
    size_t output_size_max;
    uint64_t send_deadline_ms; /* for all streams in STAGE_SENDING together */
    uint64_t check_due_ms;     /* when the streams' deadlines are checked next */
    uint64_t notice_ms;        /* when the client was told that the process ends; 0: it was not */
    bool refuses_streams;      /* the final GOAWAY has followed that notice */
};

static inline uint64_t http2_now_ms(const struct http2 *h)
{
    return uv_now(h->connection->server->loop);
}

/* ---- http2.c ---- */

/* Memory that counts against the budget. */
void *http2_allocate(struct http2 *h, size_t size);
void http2_free(struct http2 *h, void *memory);

void http2_earn(struct http2 *h, uint64_t credits);
/* The connection has carried so many bytes of bodies. */
void http2_credit_content(struct http2 *h, size_t size);

/* NULL: the connection has too many streams, and this one is refused. */
struct http2_stream *http2_stream_create(struct http2 *h, int32_t id);
/* NULL: the stream is closed, or was refused. */
struct http2_stream *http2_stream_find(const struct http2 *h, int32_t id);
void http2_stream_move(struct http2_stream *s, enum http2_stage stage);
/* Releases the stream's exchange, its content and its listener, whichever it has. */
void http2_stream_clear(struct http2_stream *s);
/* Moves the stream to STAGE_DONE. */
void http2_stream_finish(struct http2_stream *s);
/* Ends the stream with RST_STREAM, and abandons its exchange. */
void http2_stream_reset(struct http2_stream *s, uint32_t error);
/* Frees the stream's memory for the budget. A request that has not run gets status 503. */
void http2_stream_evict(struct http2_stream *s);
/* The next flush sends what nghttp2 has queued. */
void http2_want_flush(struct http2 *h);

/* ---- http2_request.c ---- */

void http2_request_set_callbacks(nghttp2_session_callbacks *callbacks);
void http2_request_line_clear(struct http2_request_line *line);
void http2_request_run_queued(struct http2 *h);
/* Answers a request whose header block or body cannot be accepted. */
void http2_request_refuse(struct http2_stream *s, int status, const char *header, const char *why);

/* ---- http2_response.c ---- */

void http2_response_set_callbacks(nghttp2_session_callbacks *callbacks);
/* Hands a response to nghttp2. head is in the syntax of HTTP/1.1, and the first part of the body may
 * follow it. Both are copied. */
void http2_response_submit(struct http2_stream *s, struct str head, struct str body);

#endif
