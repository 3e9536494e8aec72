/* Owns: channels, one for each sale that somebody listens to, and their listeners.
 *
 * Happy path: a channel reads its sale at a node four times a second → it has changed → one text is written →
 * listeners get it, some hundred in a turn of the loop, so that orders do not wait for ten thousand of them.
 *
 * Failure modes: a read fails → the next one comes soon, listeners notice nothing. The sale is withdrawn → their
 * streams end. Nobody more can listen now → a stream that says when to come again, and ends: after any other
 * status than 200 an EventSource never does. */
#include "gateway/api/sales/sale_events.h"

#include <stdlib.h>
#include <xxhash.h>

#include "gateway/admission/tally.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "gateway/http/http_stream.h"
#include "proto/json/sale_document.h"

#define CHANNELS_MAX 64
#define READ_MS      250
#define FIGURES_MS   1000  /* between two events that only tell of figures */
#define HEARTBEAT_MS 15000 /* proxies close what is silent for longer */
#define TURN         256   /* listeners served in one turn of the loop */

struct sale_listener {
    struct channel *channel;
    struct http_stream *stream; /* NULL: not opened yet */
    uint64_t event;             /* the last one it got, by its number */
    uint64_t client;            /* whose share it counts in */
    struct sale_listener *prev, *next;
};

struct channel {
    struct sale_events *owner;
    char id[ID_SIZE_MAX + 1]; /* "": free */
    struct client_call call;
    bool reading;
    uint64_t read_ms; /* of the last answer; 0: none */
    bool there;
    struct waiters waiters; /* requests for whom it was not read yet */

    struct out text; /* the newest event */
    char text_memory[2048];
    uint64_t event;   /* its number, from 1 */
    uint64_t content; /* hash of the sale in it */
    uint64_t key;     /* hash of what is told at once */
    uint64_t index;   /* of the log: the sale was so then */
    uint64_t sent;    /* number of the last event that went to all, at sent_ms */
    uint64_t sent_ms;

    unsigned references; /* listeners and exchanges that become some */
    struct sale_listener *first;
    struct sale_listener *cursor; /* who gets the newest event next; NULL: all have it */
    struct sale_listener *beat;   /* who gets the next heartbeat */
    unsigned beats_due;           /* in parts of HEARTBEAT_MS / READ_MS */
};

struct sale_events {
    struct gateway *gateway;
    struct channel channels[CHANNELS_MAX];
    uint64_t listeners;
    uint64_t places_taken; /* by listeners, and by exchanges that become some */
    struct tally clients;  /* listeners of each */
    uv_timer_t timer;
    uv_idle_t idle; /* active while some channel has a cursor */
};

/* ---- sending ---- */

static void serve(struct sale_listener *l)
{
    struct channel *ch = l->channel;
    if (l->event != ch->event &&
        http_stream_write(l->stream, (struct str){ch->text.data, (uint32_t)ch->text.size})) {
        l->event = ch->event;
    } /* else stream_ready will see that it lacks one */
}

static void idle_cb(uv_idle_t *idle)
{
    struct sale_events *e = idle->data;
    unsigned left = TURN;
    bool more = false;
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        struct channel *ch = &e->channels[i];
        while (ch->cursor != NULL && left > 0) {
            struct sale_listener *l = ch->cursor;
            ch->cursor = l->next;
            serve(l);
            left--;
        }
        more = more || ch->cursor != NULL;
    }
    if (!more) {
        uv_idle_stop(idle);
    }
}

static void send_to_all(struct channel *ch)
{
    ch->sent = ch->event;
    ch->sent_ms = uv_now(ch->owner->gateway->http.loop);
    ch->cursor = ch->first;
    CHECK(uv_idle_start(&ch->owner->idle, idle_cb) == 0);
}

static void write_event(struct channel *ch, const struct out *sale, uint64_t version)
{
    char tag[RESPONSE_TAG_SIZE];
    response_make_tag(tag, version, (struct str){sale->data, (uint32_t)sale->size});
    ch->text.size = 0;
    out_literal(&ch->text, "id: ");
    out_bytes(&ch->text, tag + 1, strlen(tag) - 2); /* without quotes */
    out_literal(&ch->text, "\nevent: sale\ndata: ");
    out_bytes(&ch->text, sale->data, sale->size);
    out_literal(&ch->text, "\n\n");
    ch->event++;
}

/* ---- reading ---- */

static void end_streams(struct channel *ch)
{
    while (ch->first != NULL) {
        http_stream_end(ch->first->stream);
    }
}

/* Who begins to listen gets the figures of now, all others once in FIGURES_MS. */
static void take_sale(struct channel *ch, const Holdfast__Sale *s, uint64_t index)
{
    struct gateway *g = ch->owner->gateway;
    char memory[4096];
    struct out sale;
    out_init(&sale, memory, sizeof memory);
    struct json_writer w = json_writer_init(&sale);
    int64_t now_ms = client_time_ms(g->client);
    sale_document_write(&w, s, true, now_ms);
    uint64_t content = XXH3_64bits(sale.data, sale.size);
    const uint64_t told_at_once[] = {s->version, sale_document_phase(s, now_ms),
                                     s->sold_out ? 1 : 0};
    uint64_t key = XXH3_64bits(told_at_once, sizeof told_at_once);
    bool due = uv_now(g->http.loop) - ch->sent_ms >= FIGURES_MS || key != ch->key;
    if (content != ch->content && (due || ch->waiters.count > 0)) {
        ch->key = key;
        ch->content = content;
        write_event(ch, &sale, s->version);
    }
    if (content == ch->content) {
        ch->index = index;
        client_show_index(g->client, index);
        seen_by_note(&g->shared->sales_shown->sales_seen, str_from(s->id), index,
                     uv_now(g->http.loop));
    }
    if (due && ch->sent != ch->event) {
        send_to_all(ch);
    }
    out_close(&sale);
}

static void free_if_unused(struct channel *ch)
{
    if (ch->references == 0 && !ch->reading) {
        out_close(&ch->text);
        ch->id[0] = '\0';
    }
}

static void read_cb(struct client_call *call, enum client_outcome outcome,
                    const Holdfast__Response *response)
{
    struct channel *ch = container_of(call, struct channel, call);
    ch->reading = false;
    const Holdfast__Sale *sale;
    if (upstream_take_sale(outcome, response, &sale)) {
        ch->read_ms = uv_now(ch->owner->gateway->http.loop);
        ch->there = sale != NULL && !sale_needs_key(sale);
        if (ch->there) {
            take_sale(ch, sale, response->index);
        } else {
            ch->index = response->index;
            end_streams(ch);
        }
    }
    waiters_wake(&ch->waiters);
    free_if_unused(ch);
}

static void read_sale(struct channel *ch)
{
    ch->reading = upstream_ask_sale(ch->owner->gateway, &ch->call, ch->id, read_cb);
}

/* To a part of them each time, so that all have one within HEARTBEAT_MS. */
static void send_heartbeats(struct channel *ch)
{
    const unsigned parts = HEARTBEAT_MS / READ_MS;
    for (ch->beats_due += ch->references; ch->beats_due >= parts; ch->beats_due -= parts) {
        ch->beat = ch->beat != NULL ? ch->beat : ch->first;
        if (ch->beat == NULL) {
            return;
        }
        (void)http_stream_write(ch->beat->stream, STR_LITERAL(":\n\n"));
        ch->beat = ch->beat->next;
    }
}

static void timer_cb(uv_timer_t *timer)
{
    struct sale_events *e = timer->data;
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        struct channel *ch = &e->channels[i];
        send_heartbeats(ch);
        if (ch->first != NULL && !ch->reading) {
            read_sale(ch);
        }
    }
    if (e->listeners == 0) {
        uv_timer_stop(timer);
    }
}

/* ---- listening ---- */

static struct channel *find(struct sale_events *e, struct str id)
{
    struct channel *unused = NULL;
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        struct channel *ch = &e->channels[i];
        if (str_equal(str_from(ch->id), id)) {
            return ch;
        }
        unused = unused == NULL && ch->id[0] == '\0' ? ch : unused;
    }
    if (unused != NULL) {
        *unused = (struct channel){.owner = e};
        CHECK(str_copy(unused->id, sizeof unused->id, id));
        out_init(&unused->text, unused->text_memory, sizeof unused->text_memory);
    }
    return unused;
}

/* The first event is not older than what was shown before. */
static bool is_new(const struct exchange *x, const struct channel *ch)
{
    return ch->read_ms != 0 && uv_now(x->gateway->http.loop) - ch->read_ms < 2 * READ_MS &&
           ch->index >= x->shown_index;
}

static void answer(struct exchange *x)
{
    struct sale_listener *l = x->http.stream;
    struct channel *ch = l->channel;
    if (!is_new(x, ch)) {
        x->http.stream = NULL;
        sale_events_abandon(l);
        problem_send_retry(x, PROBLEM_NO_LEADER, "No node is available. Try again.", 1000);
        return;
    }
    if (!ch->there) {
        x->http.stream = NULL;
        sale_events_abandon(l);
        problem_send_missing(x, "sale");
        return;
    }
    struct str known = x->http.request.fields[FIELD_LAST_EVENT_ID];
    struct str id = {ch->text.data + 4, (uint32_t)strcspn(ch->text.data + 4, "\n")};
    out_literal(&x->http.body, "retry: 2000\n\n");
    if (!str_equal(known, id)) {
        out_bytes(&x->http.body, ch->text.data, ch->text.size);
    }
    l->event = ch->event;
    x->http.endless = http_request_is_head(&x->http.request);
    if (x->gateway->http.draining || x->http.endless) {
        /* An answer with an end. When the gateway stops, who listens connects again, and finds another one; after a
         * refusal a browser would not try again. */
        x->http.stream = NULL;
        sale_events_abandon(l);
    }
    response_send_events(x);
}

/* Half of the connections can be streams; each client can have as many as are free, as of requests. */
static bool has_room(const struct sale_events *e, uint64_t client)
{
    uint64_t places = e->gateway->http.limits.connections_max / 2;
    uint64_t free = places > e->places_taken ? places - e->places_taken : 0;
    return tally_count(&e->clients, client) < free;
}

static void join(struct exchange *x)
{
    struct channel *ch = ((struct sale_listener *)x->http.stream)->channel;
    if (is_new(x, ch) || uv_now(x->gateway->http.loop) >= x->deadline_ms) {
        answer(x);
        return;
    }
    if (!ch->reading) {
        read_sale(ch);
    }
    wait_begin(x, x->deadline_ms, &ch->waiters, join);
}

void sales_events(struct exchange *x)
{
    struct sale_events *e = x->gateway->sale_events;
    uint64_t client = x->ticket.caller != 0 ? x->ticket.caller : x->ticket.address;
    bool is_full = !has_room(e, client);
    /* A channel is taken only for somebody who listens: nobody else would free it. */
    struct channel *ch = is_full ? NULL : find(e, x->params[0]);
    if (ch == NULL) {
        problem_send_retry(x, PROBLEM_QUEUE_FULL,
                           "Too many event streams are open. Poll the sale instead.", 10000);
        return;
    }
    struct sale_listener *l = check_calloc(1, sizeof *l);
    l->channel = ch;
    l->client = client;
    tally_add(&e->clients, client);
    e->places_taken++;
    ch->references++;
    x->http.stream = l;
    x->shown_index = client_shown_index(x->gateway->client);
    join(x);
}

void sale_events_abandon(void *listener)
{
    struct sale_listener *l = listener;
    tally_remove(&l->channel->owner->clients, l->client);
    l->channel->owner->places_taken--;
    l->channel->references--;
    free_if_unused(l->channel);
    free(l);
}

void sale_events_opened(struct http_stream *stream, void *listener)
{
    struct sale_listener *l = listener;
    struct channel *ch = l->channel;
    struct sale_events *e = ch->owner;
    l->stream = stream;
    l->next = ch->first;
    if (l->next != NULL) {
        l->next->prev = l;
    }
    ch->first = l;
    e->listeners++;
    if (e->listeners == 1) {
        CHECK(uv_timer_start(&e->timer, timer_cb, READ_MS, READ_MS) == 0);
    }
    serve(l); /* of what came while its head was on its way */
}

void sale_events_ready(void *listener)
{
    serve(listener);
}

void sale_events_closed(void *listener)
{
    struct sale_listener *l = listener;
    struct channel *ch = l->channel;
    *(l->prev != NULL ? &l->prev->next : &ch->first) = l->next;
    if (l->next != NULL) {
        l->next->prev = l->prev;
    }
    ch->cursor = ch->cursor == l ? l->next : ch->cursor;
    ch->beat = ch->beat == l ? l->next : ch->beat;
    ch->owner->listeners--;
    sale_events_abandon(l);
}

/* ---- life ---- */

struct sale_events *sale_events_create(struct gateway *g)
{
    struct sale_events *e = check_calloc(1, sizeof *e);
    e->gateway = g;
    tally_init(&e->clients);
    return e;
}

void sale_events_start(struct sale_events *e)
{
    uv_loop_t *loop = e->gateway->http.loop;
    CHECK(uv_timer_init(loop, &e->timer) == 0 && uv_idle_init(loop, &e->idle) == 0);
    e->timer.data = e->idle.data = e;
}

void sale_events_drain(struct sale_events *e)
{
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        end_streams(&e->channels[i]);
    }
}

void sale_events_close(struct sale_events *e)
{
    uv_close((uv_handle_t *)&e->timer, NULL);
    uv_close((uv_handle_t *)&e->idle, NULL);
}

void sale_events_destroy(struct sale_events *e)
{
    CHECK(e->listeners == 0);
    for (size_t i = 0; i < CHANNELS_MAX; i++) {
        out_close(&e->channels[i].text);
    }
    tally_close(&e->clients);
    free(e);
}

uint64_t sale_events_listeners(const struct sale_events *e)
{
    return e->listeners;
}
