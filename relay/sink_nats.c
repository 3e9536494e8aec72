/* NATS JetStream: each event is a message on the subject holdfast.<type>, with the attributes of
 * the CloudEvent as headers; its id is the message id, by which the broker drops repetitions.
 *
 * Happy path: a message with a reply subject of our own → the stream has stored it and replies
 * there, on a thread of libnats → collected. (libnats' own js_PublishMsgAsync does not tell of
 * replies that never come.)
 *
 * The URL may name several servers of a cluster: NATS://A,B,C. They are tried in turn, from the one that
 * was good last.
 *
 * Failure modes: the connection ends → all that was under way met with silence, the next event
 * connects again. No stream takes the subject, or it is full → the sink is away. The message is too
 * large for it → the event is refused. The user may not do what we need → the sink is away, and the
 * server's own words say why. */
#include <ctype.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <nats/nats.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/reply.h"
#include "relay/cloudevent.h"
#include "relay/nats_servers.h"
#include "relay/sink.h"

#define CONNECT_TIMEOUT_MS 5000 /* for each server */
#define CONNECT_ALL_MS     5000 /* then no other one is tried: PostgreSQL waits for a sign of us */
#define FLUSH_TIMEOUT_MS   3000
/* A server that says nothing to three pings in a row is given up: after 8 to 12 s. A full socket
 * would hold the thread that sends, and the pings with it: so writing has a deadline, too. */
#define PING_INTERVAL_MS     4000
#define PINGS_OUT_MAX        2
#define WRITE_DEADLINE_MS    5000
#define ERROR_CODE_TOO_LARGE 10054 /* JetStream: message size exceeds maximum allowed */
#define SUBJECT_SIZE         256

struct request {
    uint64_t number; /* the last part of its reply subject; 0: free */
    uint64_t until_ms;
    uint32_t slot;
    const char *type; /* of its event */
};

struct sink_nats {
    struct sink sink;
    struct sink_config config;
    size_t server;        /* of those that the URL names: the one to try first */
    natsConnection *conn; /* NULL: none */
    natsSubscription *replies;
    char inbox[SUBJECT_SIZE / 2];
    uint64_t last_number;
    bool unreachable; /* since the last collect: do not try for each event */
    char trouble[SINK_ERROR_SIZE];
    /* shared with the thread of libnats that brings replies */
    pthread_mutex_t lock;
    pthread_cond_t news;
    struct request *requests; /* number % in_flight_max is its place */
    struct answer *answers;   /* not yet collected */
    uint32_t answers_count;
    bool ended; /* no more replies come */
};

/* ---- answers ---- */

/* Under the lock. */
static void add_answer(struct sink_nats *s, uint32_t slot, enum outcome outcome, const char *error)
{
    struct answer *a = &s->answers[s->answers_count++];
    *a = (struct answer){.slot = slot, .outcome = outcome};
    str_copy(a->error, sizeof a->error, str_from(error));
    for (char *c = a->error; *c != '\0'; c++) { /* what the stream says may be anything */
        *c = isprint((unsigned char)*c) ? *c : '?';
    }
    pthread_cond_signal(&s->news);
}

/* What the stream says: {"stream", "seq"} or {"error": {"code", "err_code", "description"}}. */
static void judge(struct sink_nats *s, uint32_t slot, natsMsg *m)
{
    if (natsMsg_IsNoResponders(m)) {
        /* Nobody answers on it; on others somebody may. */
        add_answer(s, slot, OUTCOME_SILENT, "no stream takes this subject");
        return;
    }
    json_t *root = json_loadb(natsMsg_GetData(m), (size_t)natsMsg_GetDataLength(m), 0, NULL);
    const json_t *error = json_object_get(root, "error");
    const char *text = json_string_value(json_object_get(error, "description"));
    bool too_large = json_integer_value(json_object_get(error, "err_code")) == ERROR_CODE_TOO_LARGE;
    if (error == NULL && json_object_get(root, "stream") != NULL) {
        add_answer(s, slot, OUTCOME_DELIVERED, "");
    } else {
        add_answer(s, slot, too_large ? OUTCOME_REFUSED : OUTCOME_AWAY,
                   text != NULL ? text : "not an answer of JetStream");
    }
    json_decref(root);
}

/* On a thread of libnats. What is not waited for any more is dropped. */
static void reply_cb(natsConnection *conn, natsSubscription *sub, natsMsg *m, void *ctx)
{
    struct sink_nats *s = ctx;
    uint64_t number = strtoull(strrchr(natsMsg_GetSubject(m), '.') + 1, NULL, 10);
    (void)conn, (void)sub;
    pthread_mutex_lock(&s->lock);
    struct request *r = &s->requests[number % s->config.in_flight_max];
    if (number != 0 && r->number == number) {
        r->number = 0;
        judge(s, r->slot, m);
    }
    pthread_mutex_unlock(&s->lock);
    natsMsg_Destroy(m);
}

/* On a thread of libnats, after the last reply. */
static void ended_cb(void *ctx)
{
    struct sink_nats *s = ctx;
    pthread_mutex_lock(&s->lock);
    s->ended = true;
    pthread_cond_signal(&s->news);
    pthread_mutex_unlock(&s->lock);
}

/* ---- connection ---- */

static void disconnect(struct sink_nats *s)
{
    if (s->conn != NULL) {
        natsConnection_Close(s->conn);
        pthread_mutex_lock(&s->lock);
        while (!s->ended) {
            pthread_cond_wait(&s->news, &s->lock);
        }
        pthread_mutex_unlock(&s->lock);
    }
    natsSubscription_Destroy(s->replies);
    natsConnection_Destroy(s->conn);
    s->replies = NULL;
    s->conn = NULL;
}

/* What the server does not let us do, in its own words; NULL: nothing, as far as it has said. */
static const char *find_refusal(struct sink_nats *s)
{
    const char *words = NULL;
    bool refused =
        s->conn != NULL && natsConnection_GetLastError(s->conn, &words) == NATS_NOT_PERMITTED;
    return refused && words != NULL && words[0] != '\0' ? words : NULL;
}

/* Replies come to an inbox of our own. Without the right to read it, events would be stored and never be known to be:
 * the server says so before it answers the flush. */
static natsStatus subscribe(struct sink_nats *s)
{
    char subject[SUBJECT_SIZE];
    natsInbox *inbox = NULL;
    natsStatus rv = natsInbox_Create(&inbox);
    if (rv == NATS_OK) {
        str_copy(s->inbox, sizeof s->inbox, str_from(inbox));
        snprintf(subject, sizeof subject, "%s.*", s->inbox);
        rv = natsConnection_Subscribe(&s->replies, s->conn, subject, reply_cb, s);
    }
    if (rv == NATS_OK) {
        s->ended = false;
        rv = natsSubscription_SetOnCompleteCB(s->replies, ended_cb, s);
        s->ended = rv != NATS_OK;
    }
    natsInbox_Destroy(inbox);
    rv = rv == NATS_OK ? natsConnection_FlushTimeout(s->conn, FLUSH_TIMEOUT_MS) : rv;
    return rv == NATS_OK && find_refusal(s) != NULL ? NATS_NOT_PERMITTED : rv;
}

static natsStatus secure(natsOptions *o, const struct sink_config *c, const char *host)
{
    natsStatus rv = natsOptions_SetSecure(o, true);
    if (rv == NATS_OK && c->ca_file != NULL) {
        rv = natsOptions_LoadCATrustedCertificates(o, c->ca_file);
    }
    return rv == NATS_OK ? natsOptions_SetExpectedHostname(o, host) : rv;
}

/* Creates the options for one connection to server i of the URL. The caller destroys them, also after a failure.
 *
 * Options must never be changed after they were used. They share their SSL context with the connection, which libnats
 * frees later on its own threads, and a setter silently replaces a shared context with one that lacks our certificates. */
static natsStatus create_options(const struct sink_config *c, size_t i, natsOptions **o)
{
    struct nats_server server;
    nats_server_at(c->url, i, &server);
    natsStatus rv = natsOptions_Create(o);
    rv = rv == NATS_OK ? natsOptions_SetURL(*o, server.url) : rv;
    rv = rv == NATS_OK ? natsOptions_SetName(*o, "holdfast-relay") : rv;
    rv = rv == NATS_OK ? natsOptions_SetTimeout(*o, CONNECT_TIMEOUT_MS) : rv;
    rv = rv == NATS_OK ? natsOptions_SetPingInterval(*o, PING_INTERVAL_MS) : rv;
    rv = rv == NATS_OK ? natsOptions_SetMaxPingsOut(*o, PINGS_OUT_MAX) : rv;
    rv = rv == NATS_OK ? natsOptions_SetWriteDeadline(*o, WRITE_DEADLINE_MS) : rv;
    /* We connect again ourselves: what was under way is told at once then. */
    rv = rv == NATS_OK ? natsOptions_SetAllowReconnect(*o, false) : rv;
    return rv == NATS_OK && server.secure ? secure(*o, c, server.host) : rv;
}

static bool connect_now(struct sink_nats *s)
{
    size_t count = nats_server_count(s->config.url);
    uint64_t end_ms = clock_monotonic_ms() + CONNECT_ALL_MS;
    natsStatus rv = NATS_OK;
    for (size_t i = 0; i < count && (i == 0 || clock_monotonic_ms() < end_ms); i++) {
        s->ended = true; /* nobody else is there yet */
        natsOptions *options = NULL;
        rv = create_options(&s->config, s->server, &options);
        rv = rv == NATS_OK ? natsConnection_Connect(&s->conn, options) : rv;
        natsOptions_Destroy(options); /* The connection has a copy. */
        rv = rv == NATS_OK ? subscribe(s) : rv;
        if (rv == NATS_OK) {
            return true;
        }
        const char *words = find_refusal(s);
        snprintf(s->trouble, sizeof s->trouble, "%s%s", words != NULL ? "" : "cannot connect: ",
                 words != NULL ? words : natsStatus_GetText(rv));
        disconnect(s);
        s->server = (s->server + 1) % count;
    }
    return false;
}

/* ---- events ---- */

static void add_header(void *ctx, const char *name, const char *value)
{
    CHECK(natsMsgHeader_Set(ctx, name, value) == NATS_OK);
}

/* Takes the next free place, of which there is one. Under the lock. */
static struct request *add_request(struct sink_nats *s, uint32_t slot, const struct event *e)
{
    struct request *r;
    do {
        r = &s->requests[++s->last_number % s->config.in_flight_max];
    } while (r->number != 0);
    *r = (struct request){s->last_number, clock_monotonic_ms() + s->config.timeout_ms, slot,
                          e->type.ptr};
    return r;
}

static natsStatus publish(struct sink_nats *s, uint64_t number, const struct event *e)
{
    char subject[SUBJECT_SIZE], reply[SUBJECT_SIZE];
    natsMsg *m = NULL;
    snprintf(subject, sizeof subject, CLOUDEVENT_PREFIX "%.128s", e->type.ptr);
    snprintf(reply, sizeof reply, "%s.%" PRIu64, s->inbox, number);
    natsStatus rv = natsMsg_Create(&m, subject, reply, e->payload.ptr, (int)e->payload.len);
    if (rv == NATS_OK) {
        cloudevent_headers(e, s->config.source, add_header, m);
        add_header(m, "Nats-Msg-Id", e->id.ptr);
        rv = natsConnection_PublishMsg(s->conn, m);
    }
    natsMsg_Destroy(m);
    return rv;
}

static void send_event(struct sink *sink, uint32_t slot, const struct event *e)
{
    struct sink_nats *s = container_of(sink, struct sink_nats, sink);
    s->unreachable = s->conn == NULL && (s->unreachable || !connect_now(s));
    pthread_mutex_lock(&s->lock);
    if (s->unreachable) {
        add_answer(s, slot, OUTCOME_SILENT, s->trouble);
        pthread_mutex_unlock(&s->lock);
        return;
    }
    struct request *r = add_request(s, slot, e);
    uint64_t number = r->number;
    pthread_mutex_unlock(&s->lock);

    natsStatus rv = publish(s, number, e);
    if (rv != NATS_OK) {
        pthread_mutex_lock(&s->lock);
        r->number = 0;
        add_answer(s, slot, rv == NATS_MAX_PAYLOAD ? OUTCOME_REFUSED : OUTCOME_SILENT,
                   natsStatus_GetText(rv));
        pthread_mutex_unlock(&s->lock);
    }
}

/* Whether the refusal is of messages like this one: Permissions Violation for Publish to "SUBJECT". */
static bool is_refused(const struct request *r, const char *refusal)
{
    char subject[SUBJECT_SIZE];
    snprintf(subject, sizeof subject, "\"" CLOUDEVENT_PREFIX "%.128s\"", r->type);
    return refusal != NULL && strstr(refusal, subject) != NULL;
}

/* Ends what was under way for too long or will get no reply, or everything when the connection has ended. A connection
 * keeps its last refusal for good, and somebody may give the right meanwhile: so the next event gets a new one. */
static void expire(struct sink_nats *s, uint64_t now_ms)
{
    bool is_idle = true;
    char refusal[SINK_ERROR_SIZE];
    bool closed = s->conn != NULL && natsConnection_IsClosed(s->conn);
    const char *words = find_refusal(s);
    str_copy(refusal, sizeof refusal, str_from(words != NULL ? words : ""));
    if (closed) {
        disconnect(s);
    }
    pthread_mutex_lock(&s->lock);
    for (uint32_t i = 0; i < s->config.in_flight_max; i++) {
        struct request *r = &s->requests[i];
        bool refused = r->number != 0 && is_refused(r, refusal);
        if (r->number != 0 && (closed || refused || now_ms >= r->until_ms)) {
            r->number = 0;
            add_answer(s, r->slot, OUTCOME_SILENT,
                       refused  ? refusal
                       : closed ? "the connection ended"
                                : "no answer in time");
        }
        is_idle = is_idle && r->number == 0;
    }
    pthread_mutex_unlock(&s->lock);
    if (is_idle && refusal[0] != '\0') {
        disconnect(s);
    }
}

static size_t take_answers(struct sink_nats *s, struct answer *answers, size_t max,
                           uint64_t timeout_ms)
{
    struct timespec until;
    size_t count = 0;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += (long)(timeout_ms % 1000) * 1000000;
    until.tv_sec += (time_t)(timeout_ms / 1000) + until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    pthread_mutex_lock(&s->lock);
    while (s->answers_count == 0 && timeout_ms > 0 &&
           pthread_cond_timedwait(&s->news, &s->lock, &until) == 0) {
    }
    while (count < max && s->answers_count > 0) {
        answers[count++] = s->answers[--s->answers_count];
    }
    pthread_mutex_unlock(&s->lock);
    return count;
}

static size_t collect(struct sink *sink, struct answer *answers, size_t max, uint64_t timeout_ms)
{
    struct sink_nats *s = container_of(sink, struct sink_nats, sink);
    size_t count = take_answers(s, answers, max, timeout_ms);
    s->unreachable = false;
    if (count == 0) {
        expire(s, clock_monotonic_ms());
        count = take_answers(s, answers, max, 0);
    }
    return count;
}

/* ---- open and close ---- */

static void close_sink(struct sink *sink)
{
    struct sink_nats *s = container_of(sink, struct sink_nats, sink);
    disconnect(s);
    pthread_cond_destroy(&s->news);
    pthread_mutex_destroy(&s->lock);
    free(s->requests);
    free(s->answers);
    free(s);
}

struct sink *sink_nats_open(const struct sink_config *config, char error[static SINK_ERROR_SIZE])
{
    static const struct sink_kind kind = {send_event, collect, close_sink, NULL};
    struct sink_nats *s = calloc(1, sizeof *s);
    CHECK(s != NULL && config->in_flight_max > 0);
    *s = (struct sink_nats){
        .sink = {&kind},
        .config = *config,
        .requests = calloc(config->in_flight_max, sizeof *s->requests),
        .answers = calloc(config->in_flight_max, sizeof *s->answers),
    };
    CHECK(s->requests != NULL && s->answers != NULL);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->news, &monotonic);
    pthread_condattr_destroy(&monotonic);
    natsOptions *options = NULL; /* only to report a bad URL or certificate file now */
    natsStatus rv =
        nats_servers_are_good(config->url) ? create_options(config, 0, &options) : NATS_INVALID_ARG;
    natsOptions_Destroy(options);
    if (rv != NATS_OK) {
        snprintf(error, SINK_ERROR_SIZE, "NATS: %s", natsStatus_GetText(rv));
        close_sink(&s->sink);
        return NULL;
    }
    return &s->sink;
}
