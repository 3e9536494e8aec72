/* Owns: the copies and who waits for them.
 *
 * Happy path: the twentieth request in half a second → the sale is hot: one read at a node → its answer is
 * written once → all get it, for RENEW_MS; then the next request has it read again, and nobody waits for
 * that while the copy is younger than STALE_MS.
 *
 * Nobody is shown less than before (seen_by.h): a copy is not given to users who have seen the sale in a newer state,
 * and to nobody after a back end has; then it is renewed at once. No order is refused by a copy that a response of this
 * gateway has contradicted, whoever got that response.
 *
 * Workers: whoever has read the sale offers it to the others (sale_copies.h), who take it before their next answer.
 *
 * Failure modes: a read fails → who waits for it asks a node itself, and is answered as that answers. Too
 * many sales at once → those without a place are not copied. */
#include "gateway/api/sales/hot_sales.h"

#include <stdio.h>
#include <stdlib.h>

#include "gateway/api/gzip.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/route.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/sale_copies.h"
#include "gateway/api/sales/sale_outline.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "net/client/client_shared.h"
#include "proto/json/sale_document.h"

#define PLACES    SALE_COPIES_PLACES
#define WINDOW_MS 500
#define HOT       20   /* requests in a window */
#define RENEW_MS  100  /* age from which a copy is renewed */
#define STALE_MS  1000 /* age from which nobody gets it any more */

/* To refuse orders by a copy: from asking for it until now, and how far the node may be behind. One that has no work
 * applies the time twice a second; one that is cut off knows what time it is, and applies nothing. */
#define REFUSE_MS 300
#define BEHIND_MS 1000
/* By which the clocks of nodes may differ, and that of this gateway may go wrong in between. */
#define CLOCKS_MS 1000

struct rendering {
    unsigned holders;
    Holdfast__Sale *sale;
    bool has_sold_out;
    uint64_t outline;      /* sale_outline_hash */
    enum sale_phase phase; /* at which it was written */
    uint64_t index;        /* of the log */
    int64_t ahead_ms;      /* of the cluster's time, to the loop's */
    int64_t time_ms;       /* of the state: it was that late at least */
    int64_t clock_ms;      /* by the node's clock; 0: the copy cannot be relied on to refuse */
    char tag[RESPONSE_TAG_SIZE], compressed_tag[RESPONSE_TAG_SIZE + 8];
    size_t size, compressed_size; /* compressed_size 0: that would not be smaller */
    char *compressed;
    char bytes[];
};

struct sale_copy {
    struct hot_sales *owner;
    char id[ID_SIZE_MAX + 1];
    uint64_t window_ms; /* when it began */
    unsigned asked, asked_before;
    bool exists; /* a node has shown this sale */
    bool reading;
    struct client_call call;
    uint64_t asked_ms;     /* when it was asked for the next copy, … */
    uint64_t sent_ms;      /* … and for this one */
    uint64_t read_ms;      /* when the copy was taken; 0: there is none */
    uint64_t index;        /* of the log, then */
    uint64_t cluster;      /* whose log: client_cluster_tag */
    uint64_t serial;       /* of the shared copy that was seen last */
    struct rendering *now; /* NULL: the public sees no such sale */
    struct waiters waiters;
};

struct hot_sales {
    struct gateway *gateway;
    uint64_t answers, renewals;
    struct sale_copy copies[PLACES];
};

struct rendering *rendering_create(struct str body)
{
    struct rendering *r = check_calloc(1, sizeof *r + body.len);
    memcpy(r->bytes, body.ptr, body.len);
    r->size = body.len;
    r->holders = 1;
    return r;
}

void rendering_lend(struct rendering *r, struct exchange *x)
{
    r->holders++;
    x->rendering = r;
    out_lend(&x->http.body, r->bytes, r->size);
}

void rendering_release(struct rendering *r)
{
    if (r != NULL && --r->holders == 0) {
        free(r->compressed);
        holdfast__sale__free_unpacked(r->sale, NULL);
        free(r);
    }
}

/* ---- writing ---- */

static Holdfast__Sale *copy_sale(const Holdfast__Sale *s)
{
    size_t size = holdfast__sale__get_packed_size(s);
    uint8_t *packed = check_malloc(size + 1);
    holdfast__sale__pack(s, packed);
    Holdfast__Sale *copy = holdfast__sale__unpack(NULL, size, packed);
    CHECK(copy != NULL);
    free(packed);
    return copy;
}

/* Takes over s. */
static struct rendering *render(Holdfast__Sale *s, const struct sale_reading *reading)
{
    int64_t now_ms = reading->now_ms;
    char memory[4096];
    struct out body;
    out_init(&body, memory, sizeof memory);
    struct json_writer w = json_writer_init(&body);
    sale_document_write(&w, s, true, now_ms);
    struct rendering *r = rendering_create((struct str){body.data, (uint32_t)body.size});
    r->sale = s;
    r->outline = sale_outline_hash(s);
    r->has_sold_out = sale_outline_has_sold_out(s);
    r->phase = sale_document_phase(s, now_ms);
    r->index = reading->index;
    r->ahead_ms = (now_ms != 0 ? now_ms : reading->time_ms) - (int64_t)reading->read_ms;
    r->time_ms = reading->time_ms;
    r->clock_ms = reading->clock_ms - reading->time_ms < BEHIND_MS ? reading->clock_ms : 0;
    out_close(&body);
    response_make_tag(r->tag, s->version, (struct str){r->bytes, (uint32_t)r->size});
    /* Other bytes need another tag: RFC 9110 §8.8.3. */
    snprintf(r->compressed_tag, sizeof r->compressed_tag, "%.*s.gzip\"", (int)strlen(r->tag) - 1,
             r->tag);
    r->compressed = gzip_bytes((struct str){r->bytes, (uint32_t)r->size}, &r->compressed_size);
    r->compressed_size = r->compressed_size < r->size ? r->compressed_size : 0;
    return r;
}

/* ---- renewing ---- */

static bool is_young(const struct sale_copy *copy, uint64_t now_ms)
{
    return copy->read_ms != 0 && now_ms - copy->read_ms < STALE_MS &&
           copy->cluster == client_cluster_tag(copy->owner->gateway->client);
}

/* Whoever has just ordered asks a node, until the copy has their order. */
static bool has_seen_more(const struct exchange *x, const struct sale_copy *copy)
{
    const struct gateway *g = x->gateway;
    return x->caller.role == ROLE_USER &&
           seen_by_index(&g->shared->sales_shown->seen_by, str_from(x->caller.name),
                         uv_now(g->http.loop)) > copy->index;
}

static bool is_good(const struct sale_copy *copy, uint64_t now_ms)
{
    const struct gateway *g = copy->owner->gateway;
    return is_young(copy, now_ms) && seen_by_index(&g->shared->sales_shown->sales_seen,
                                                   str_from(copy->id), now_ms) <= copy->index;
}

static bool is_contradicted(const struct sale_copy *copy, uint64_t now_ms)
{
    const struct sales_shown *s = copy->owner->gateway->shared->sales_shown;
    return sales_shown_contradict(s, str_from(copy->id), copy->now->outline, copy->index, now_ms) ||
           (copy->now->has_sold_out && seen_by_read(&s->units_return, now_ms) > copy->index);
}

static size_t number_of(const struct sale_copy *copy)
{
    return (size_t)(copy - copy->owner->copies);
}

/* Takes over sale, which may be NULL. The clock of the worker that read it can be a little ahead of this loop's. */
static void replace(struct sale_copy *copy, const struct sale_reading *r, Holdfast__Sale *sale)
{
    uint64_t now_ms = uv_now(copy->owner->gateway->http.loop);
    rendering_release(copy->now);
    copy->now = sale != NULL ? render(sale, r) : NULL;
    copy->sent_ms = r->sent_ms < now_ms ? r->sent_ms : now_ms;
    copy->read_ms = r->read_ms < now_ms ? r->read_ms : now_ms;
    copy->index = r->index;
    copy->cluster = r->cluster;
}

/* Takes what another worker has read since. */
static void catch_up(struct sale_copy *copy)
{
    struct gateway *g = copy->owner->gateway;
    struct sale_reading reading;
    Holdfast__Sale *sale;
    if (sale_copies_take(g->shared->sale_copies, number_of(copy), copy->id, &copy->serial, &reading,
                         &sale)) {
        if (sale != NULL) {
            claims_learn(g, sale);
        }
        replace(copy, &reading, sale);
    }
}

static void take_response(struct sale_copy *copy, const Holdfast__Response *response,
                          const Holdfast__Sale *sale)
{
    struct gateway *g = copy->owner->gateway;
    struct sale_reading reading = {.cluster = client_cluster_tag(g->client),
                                   .index = response->index,
                                   .time_ms = response->time_ms,
                                   .clock_ms = response->clock_ms,
                                   .now_ms = client_time_ms(g->client),
                                   .sent_ms = copy->asked_ms,
                                   .read_ms = uv_now(g->http.loop)};
    memcpy(reading.id, copy->id, sizeof reading.id);
    if (sale != NULL) {
        claims_learn(g, sale);
    }
    sale = sale != NULL && !sale_needs_key(sale) ? sale : NULL;
    if (sale_copies_put(g->shared->sale_copies, &reading, sale, &g->shared->sales_shown->sales_seen,
                        &copy->serial)) {
        replace(copy, &reading, sale != NULL ? copy_sale(sale) : NULL);
    } else {
        catch_up(copy);
    }
}

static void read_cb(struct client_call *call, enum client_outcome outcome,
                    const Holdfast__Response *response)
{
    struct sale_copy *copy = container_of(call, struct sale_copy, call);
    copy->reading = false;
    const Holdfast__Sale *sale;
    if (upstream_take_sale(outcome, response, &sale)) {
        take_response(copy, response, sale);
    }
    waiters_wake(&copy->waiters);
    http_server_flush(&copy->owner->gateway->http);
}

static void renew(struct sale_copy *copy)
{
    struct gateway *g = copy->owner->gateway;
    copy->owner->renewals++;
    copy->asked_ms = uv_now(g->http.loop);
    copy->reading = upstream_ask_sale(g, &copy->call, copy->id, read_cb);
}

/* ---- answering ---- */

static void answer(struct exchange *x, const struct sale_copy *copy)
{
    struct rendering *r = copy->now;
    copy->owner->answers++;
    if (r == NULL) {
        x->log_index = copy->index;
        problem_send_missing(x, "sale");
        return;
    }
    bool compressed = r->compressed_size != 0 && route_accepts_gzip(&x->http.request);
    r->holders++;
    x->rendering = r;
    x->log_index = r->index;
    out_lend(&x->http.body, compressed ? r->compressed : r->bytes,
             compressed ? r->compressed_size : r->size);
    if (compressed) {
        response_field(x, "Content-Encoding", STR_LITERAL("gzip"));
    }
    x->varies_by_encoding = true;
    reads_put_time(x, r->ahead_ms + (int64_t)uv_now(x->gateway->http.loop));
    response_field(x, "Cache-Control", STR_LITERAL(SALE_CACHE_CONTROL));
    response_send_tagged(x, str_from(compressed ? r->compressed_tag : r->tag));
}

static struct sale_copy *place_of(struct hot_sales *h, struct str id)
{
    return &h->copies[seen_by_place(id)];
}

/* Gives the place to another sale. False: it is in use. */
static bool reassign(struct sale_copy *copy, struct str id, uint64_t now_ms)
{
    if (copy->reading || copy->waiters.count > 0) {
        return false;
    }
    rendering_release(copy->now);
    *copy = (struct sale_copy){.owner = copy->owner, .window_ms = now_ms};
    CHECK(str_copy(copy->id, sizeof copy->id, id));
    return true;
}

/* The place of a sale, if there is one for it. */
static struct sale_copy *find(struct hot_sales *h, struct str id, uint64_t now_ms)
{
    struct sale_copy *copy = place_of(h, id);
    if (str_equal(str_from(copy->id), id)) {
        catch_up(copy);
        return copy;
    }
    if (now_ms - copy->window_ms < 2 * WINDOW_MS || !reassign(copy, id, now_ms)) {
        return NULL;
    }
    catch_up(copy);
    return copy;
}

static bool is_hot(struct sale_copy *copy, uint64_t now_ms)
{
    if (now_ms - copy->window_ms >= WINDOW_MS) {
        copy->asked_before = now_ms - copy->window_ms < 2 * WINDOW_MS ? copy->asked : 0;
        copy->asked = 0;
        copy->window_ms = now_ms;
    }
    copy->asked++;
    return copy->asked >= HOT || copy->asked_before >= HOT;
}

bool hot_sales_answer_now(struct exchange *x)
{
    struct gateway *g = x->gateway;
    uint64_t now_ms = uv_now(g->http.loop);
    const struct sale_copy *copy = find(g->hot_sales, x->params[0], now_ms);
    if (copy == NULL || !is_good(copy, now_ms)) {
        return false;
    }
    answer(x, copy);
    return true;
}

static bool is_due(const struct sale_copy *copy, uint64_t now_ms)
{
    struct sale_copies *shared = copy->owner->gateway->shared->sale_copies;
    return now_ms - copy->read_ms >= RENEW_MS &&
           sale_copies_take_turn(shared, number_of(copy), RENEW_MS, now_ms);
}

/* The copy of a hot sale, which is renewed if it is time for that. NULL: the sale is not hot. */
static struct sale_copy *ask(struct hot_sales *h, struct str sale, uint64_t now_ms)
{
    struct sale_copy *copy = find(h, sale, now_ms);
    if (copy == NULL || !is_hot(copy, now_ms)) {
        return NULL;
    }
    if (!copy->reading && (!is_good(copy, now_ms) || is_due(copy, now_ms))) {
        renew(copy);
    }
    return copy;
}

enum hot_sale hot_sales_check(struct exchange *x)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    const struct sale_copy *copy = ask(x->gateway->hot_sales, x->params[0], now_ms);
    if (copy == NULL || !is_good(copy, now_ms) || has_seen_more(x, copy)) {
        return HOT_SALE_UNKNOWN;
    }
    if (copy->now == NULL) {
        answer(x, copy);
        return HOT_SALE_ABSENT;
    }
    return HOT_SALE_COPIED;
}

bool hot_sales_find(struct exchange *x, struct sale_in_copy *out)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    const struct sale_copy *copy = find(x->gateway->hot_sales, x->params[0], now_ms);
    const struct rendering *r = copy != NULL && is_young(copy, now_ms) ? copy->now : NULL;
    if (r != NULL) {
        *out = (struct sale_in_copy){r->sale, {r->bytes, (uint32_t)r->size}, r->phase, r->index};
    }
    return r != NULL;
}

bool hot_sales_await(struct exchange *x, void (*renewed)(struct exchange *x))
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    struct sale_copy *copy = ask(x->gateway->hot_sales, x->params[0], now_ms);
    bool waits = copy != NULL && !is_young(copy, now_ms) && copy->reading;
    if (waits) {
        wait_begin(x, x->deadline_ms, &copy->waiters, renewed);
    }
    return waits;
}

bool hot_sales_peek(struct exchange *x, const Holdfast__Sale **sale)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    const struct sale_copy *copy = find(x->gateway->hot_sales, x->params[0], now_ms);
    bool there = copy != NULL && is_young(copy, now_ms);
    *sale = there && copy->now != NULL ? copy->now->sale : NULL;
    return there;
}

bool hot_sales_now(struct exchange *x, struct str sale, struct sale_now *out)
{
    uint64_t now_ms = uv_now(x->gateway->http.loop);
    struct sale_copy *copy = ask(x->gateway->hot_sales, sale, now_ms);
    if (copy == NULL || copy->now == NULL || copy->now->clock_ms == 0 ||
        now_ms - copy->sent_ms >= REFUSE_MS || !is_good(copy, now_ms) ||
        seen_by_index(&x->gateway->shared->sales_shown->changed_by, str_from(x->caller.name),
                      now_ms) > copy->index) {
        return false;
    }
    if (is_contradicted(copy, now_ms)) {
        if (!copy->reading) {
            renew(copy);
        }
        return false;
    }
    const struct rendering *r = copy->now;
    *out = (struct sale_now){.sale = r->sale,
                             .time_ms = r->time_ms,
                             .now_ms = r->clock_ms + (int64_t)(now_ms - copy->sent_ms),
                             .index = r->index};
    out->now_latest_ms = out->now_ms + CLOCKS_MS;
    return true;
}

bool hot_sales_answer(struct exchange *x, void (*renewed)(struct exchange *x))
{
    struct gateway *g = x->gateway;
    uint64_t now_ms = uv_now(g->http.loop);
    if (x->query_count > 0 || x->http.request.fields[FIELD_IF_MATCH].ptr != NULL) {
        return false;
    }
    struct sale_copy *copy = ask(g->hot_sales, x->params[0], now_ms);
    if (copy == NULL || has_seen_more(x, copy)) {
        return false;
    }
    if (is_good(copy, now_ms)) {
        answer(x, copy);
    } else if (copy->reading) {
        wait_begin(x, x->deadline_ms, &copy->waiters, renewed);
    } else {
        return false;
    }
    return true;
}

/* ---- what responses have shown ---- */

void hot_sales_note_exists(struct hot_sales *h, struct str id)
{
    struct sale_copy *copy = place_of(h, id);
    if (!copy->exists) {
        copy->exists =
            str_equal(str_from(copy->id), id) || reassign(copy, id, uv_now(h->gateway->http.loop));
    }
}

void hot_sales_note_read(struct hot_sales *h, const Holdfast__Sale *s, uint64_t index)
{
    sales_shown_note(h->gateway->shared->sales_shown, str_from(s->id), sale_outline_hash(s), index,
                     uv_now(h->gateway->http.loop));
}

/* An order shows no whole outline. It agrees with that of the copy if the copy would not have refused it. */
static void note_order(struct hot_sales *h, const struct command_order *o, uint64_t index)
{
    struct sale_copy *copy = place_of(h, o->sale);
    const struct rendering *r = NULL;
    if (str_equal(str_from(copy->id), o->sale)) {
        catch_up(copy);
        r = copy->now;
    }
    bool agrees =
        r != NULL && r->sale->phase == SALE_OPEN && sale_outline_find_sold_out(r->sale, o) == 0;
    sales_shown_note(h->gateway->shared->sales_shown, o->sale,
                     agrees ? r->outline : OUTLINE_UNKNOWN, index, uv_now(h->gateway->http.loop));
}

static bool changes_sale(enum command_kind k)
{
    return k == COMMAND_SALE_PUT || k == COMMAND_SALE_PAUSE || k == COMMAND_SALE_RESUME ||
           k == COMMAND_SALE_CLOSE || k == COMMAND_SALE_CLEAR || k == COMMAND_SALE_DRAW;
}

/* Payments are frequent in a rush. One that succeeds or is under way returns nothing. Whoever leaves the line may free the
 * units that were kept for them. */
static bool may_return_units(const struct command *c, const struct reply *r)
{
    bool is_payment = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    if (c->kind == COMMAND_PAYMENT_PROGRESS) {
        return r->order_status != ORDER_PENDING_PAYMENT;
    }
    return c->kind == COMMAND_LINE_LEAVE || (command_kind_is(c->kind, KIND_MOVES_STOCK) &&
                                             !(is_payment && r->order_status == ORDER_PAID));
}

void hot_sales_note_write(struct hot_sales *h, const struct command *c, const struct reply *r)
{
    uint64_t now_ms = uv_now(h->gateway->http.loop);
    uint64_t index = (r->flags & REPLY_REPLAYED) != 0 ? r->origin_index : r->index;
    if (r->result != RESULT_OK || (r->flags & REPLY_ENTERED) != 0) {
        return;
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        note_order(h, &c->order_place, index);
    } else if (changes_sale(c->kind)) {
        seen_by_note(&h->gateway->shared->sales_shown->sales_seen, command_about(c), index, now_ms);
    } else if (may_return_units(c, r)) {
        /* The reply does not say which sales offer the SKU. */
        seen_by_raise(&h->gateway->shared->sales_shown->units_return, index, now_ms);
    }
}

void hot_sales_count(const struct hot_sales *h, uint64_t *answers, uint64_t *renewals)
{
    *answers = h->answers;
    *renewals = h->renewals;
}

struct hot_sales *hot_sales_create(struct gateway *g)
{
    struct hot_sales *h = check_calloc(1, sizeof *h);
    h->gateway = g;
    for (size_t i = 0; i < PLACES; i++) {
        h->copies[i].owner = h;
    }
    return h;
}

void hot_sales_destroy(struct hot_sales *h)
{
    for (size_t i = 0; i < PLACES; i++) {
        CHECK(!h->copies[i].reading);
        rendering_release(h->copies[i].now);
    }
    free(h);
}
