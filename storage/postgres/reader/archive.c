/* See archive.h: the loop's side. */
#include "storage/postgres/reader/archive.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "proto/record/order_id.h"
#include "storage/postgres/reader/archive_merge.h"
#include "storage/postgres/reader/archive_reader.h"
#include "storage/postgres/reader/archive_rows.h"

/* What waits in the one does not hold up the other. */
enum kind { KIND_ORDER, KIND_LIST, KINDS };
static const uint32_t questions_max[KINDS] = {ARCHIVE_QUESTIONS_MAX, ARCHIVE_LISTS_MAX};

struct archive {
    const char *refusal; /* see archive_refuse */
    uv_async_t async;
    struct archive_reader *readers[SERVERS_MAX][KINDS];
    size_t servers;
    uint8_t homes[SHARDS_MAX]; /* the server that had each shard when it was asked last */
    uint32_t questions[KINDS];
    struct archive_request *refused; /* answered without a thread */
    struct histogram answered_ns[KINDS];
    uint64_t away[KINDS]; /* answers ARCHIVE_AWAY */
    bool closing;
    void (*done)(void *ctx);
    void *done_ctx;
};

/* A list of all orders, of sinks or with shipments: a request to each server. */
struct gathering {
    archive_cb cb;
    void *ctx;
    enum archive_history_kind kind;
    uint32_t shards, limit;
    size_t wanted, count;
    struct archive_answer *answers[];
};

static enum kind kind_of(const struct archive_request *request)
{
    return request->question.id != 0 ? KIND_ORDER : KIND_LIST;
}

/* Asks the next server when this one could not tell. False: none is left. */
static bool ask_another(struct archive *a, struct archive_request *request)
{
    struct archive_answer *answer = request->answer;
    if (!request->of_shard) {
        return false;
    } else if (answer->outcome != ARCHIVE_AWAY) {
        a->homes[request->shard] = (uint8_t)request->server;
        return false;
    }
    size_t next = 0;
    while (next < a->servers && (request->asked >> next & 1) != 0) {
        next++;
    }
    if (next == a->servers || a->closing) {
        return false;
    }
    if (request->trouble == NULL ||
        request->trouble->is_elsewhere) { /* the reason that helps most */
        archive_answer_free(request->trouble);
        request->trouble = answer;
    } else {
        archive_answer_free(answer);
    }
    request->answer = NULL;
    request->asked_before = false;
    request->server = next;
    request->asked |= 1u << next;
    archive_reader_put(a->readers[next][kind_of(request)], request);
    return true;
}

static void answer_all(struct archive *a, struct archive_request *request)
{
    while (request != NULL) {
        struct archive_request *next = request->next;
        enum kind kind = kind_of(request);
        if (!ask_another(a, request)) {
            struct archive_answer *answer = request->answer, *other = request->trouble;
            if (answer->outcome == ARCHIVE_AWAY && answer->is_elsewhere && other != NULL) {
                request->answer = other;
                other = answer;
            }
            archive_answer_free(other);
            a->questions[kind]--;
            a->away[kind] += request->answer->outcome == ARCHIVE_AWAY;
            histogram_add(&a->answered_ns[kind], clock_monotonic_ns() - request->asked_ns);
            request->cb(request->ctx, request->answer);
            free(request);
        }
        request = next;
    }
}

static void async_cb(uv_async_t *async)
{
    struct archive *a = async->data;
    struct archive_request *refused = a->refused;
    a->refused = NULL;
    answer_all(a, refused);
    for (size_t i = 0; i < a->servers; i++) {
        for (int kind = 0; kind < KINDS; kind++) {
            answer_all(a, archive_reader_take(a->readers[i][kind]));
        }
    }
}

/* On a reader's thread. */
static void answered_cb(void *ctx)
{
    struct archive *a = ctx;
    CHECK(uv_async_send(&a->async) == 0);
}

static void free_cb(uv_handle_t *handle)
{
    free(handle->data);
}

/* What was not answered comes back, answered with ARCHIVE_AWAY. */
static struct archive_request *destroy_readers(struct archive *a)
{
    struct archive_request *all = NULL;
    for (size_t i = 0; i < a->servers; i++) {
        for (int kind = 0; kind < KINDS && a->readers[i][kind] != NULL; kind++) {
            struct archive_request *left = archive_reader_destroy(a->readers[i][kind]);
            while (left != NULL) {
                struct archive_request *next = left->next;
                left->next = all;
                all = left;
                left = next;
            }
        }
    }
    return all;
}

int archive_create(const struct archive_config *config, struct archive **out)
{
    struct archive *a = check_calloc(1, sizeof *a);
    if (uv_async_init(config->loop, &a->async, async_cb) != 0) {
        free(a);
        return -1;
    }
    a->async.data = a;
    histogram_init(&a->answered_ns[KIND_ORDER]);
    histogram_init(&a->answered_ns[KIND_LIST]);
    for (size_t i = 0; i < config->servers->count; i++) {
        a->servers++;
        for (int kind = 0; kind < KINDS; kind++) {
            a->readers[i][kind] = archive_reader_create(config->servers->items[i].url,
                                                        config->cluster_id, answered_cb, a);
            if (a->readers[i][kind] == NULL) {
                CHECK(destroy_readers(a) == NULL);
                uv_close((uv_handle_t *)&a->async, free_cb);
                return -1;
            }
        }
    }
    *out = a;
    return 0;
}

/* Copies the text to *at, which moves on. */
static void move_text(struct str *text, char **at)
{
    memcpy(*at, text->len > 0 ? text->ptr : "", text->len);
    text->ptr = *at;
    *at += text->len;
}

/* One block of memory, which has its own copy of all that the question borrows. */
static struct archive_request *create_request(const struct archive_question *question)
{
    size_t count = question->skus.count;
    struct archive_request *request =
        check_calloc(1, sizeof *request + count * (sizeof(struct sku_part) + ID_SIZE_MAX));
    struct archive_question *q = &request->question;
    *q = *question;
    char *at = q->texts;
    move_text(&q->filter.sale, &at);
    move_text(&q->filter.user, &at);
    move_text(&q->filter.reference, &at);
    move_text(&q->filter.sku, &at);

    struct sku_part *skus = (struct sku_part *)(request + 1);
    at = (char *)(skus + count);
    for (size_t i = 0; i < count; i++) {
        skus[i] = question->skus.items[i];
        move_text(&skus[i].sku, &at);
    }
    q->skus.items = skus;
    q->history.skus = q->skus;
    return request;
}

/* of_shard: any server may have it. server: to ask, or to ask first. */
static void ask(struct archive *a, const struct archive_question *question, bool of_shard,
                size_t server, archive_cb cb, void *ctx)
{
    struct archive_request *request = create_request(question);
    request->question.is_one_of_several = a->servers > 1;
    request->deadline_ms = clock_monotonic_ms() + ARCHIVE_TIMEOUT_MS;
    request->cb = cb;
    request->ctx = ctx;
    request->asked_ns = clock_monotonic_ns();
    request->server = server;
    request->asked = 1u << server;
    request->of_shard = of_shard;
    request->shard = question->shard;

    enum kind kind = kind_of(request);
    if (a->questions[kind]++ < questions_max[kind] * a->servers && a->refusal == NULL) {
        archive_reader_put(a->readers[server][kind], request);
        return;
    }
    request->of_shard = false; /* the others are not asked instead */
    request->answer = archive_answer_away(
        a->refusal != NULL ? a->refusal : "too many queries are waiting for PostgreSQL");
    request->next = a->refused;
    a->refused = request;
    CHECK(uv_async_send(&a->async) == 0);
}

static void ask_shard(struct archive *a, const struct archive_question *question, uint32_t shard,
                      archive_cb cb, void *ctx)
{
    CHECK(shard < SHARDS_MAX);
    ask(a, question, true, a->homes[shard], cb, ctx);
}

void archive_get_order(struct archive *a, uint64_t id, uint64_t persisted,
                       enum archive_detail detail, archive_cb cb, void *ctx)
{
    CHECK(id != 0);
    const struct archive_question question = {.id = id,
                                              .with_shelf = detail == DETAIL_SHELF,
                                              .shard = order_id_shard(id),
                                              .persisted = persisted};
    ask_shard(a, &question, question.shard, cb, ctx);
}

static struct archive_answer *merge_answers(struct gathering *g)
{
    if (g->kind == HISTORY_SINKS) {
        return archive_merge_sinks(g->answers, g->count);
    }
    if (g->kind == HISTORY_SHELF) {
        return archive_merge_history(g->answers, g->count, g->shards);
    }
    return archive_merge(g->answers, g->count, g->shards, g->limit);
}

static void gathered_cb(void *ctx, struct archive_answer *answer)
{
    struct gathering *g = ctx;
    g->answers[g->count++] = answer;
    if (g->count == g->wanted) {
        g->cb(g->ctx, merge_answers(g));
        free(g);
    }
}

static void ask_all(struct archive *a, const struct archive_question *question,
                    const struct gathering *gathering)
{
    struct gathering *g = check_calloc(1, sizeof *g + a->servers * sizeof(struct archive_answer *));
    *g = *gathering;
    g->wanted = a->servers;
    for (size_t i = 0; i < a->servers; i++) {
        ask(a, question, false, i, gathered_cb, g);
    }
}

void archive_list_orders(struct archive *a, const struct archive_list *list, archive_cb cb,
                         void *ctx)
{
    CHECK(list->filter->sale.len <= ID_SIZE_MAX && list->filter->user.len <= ID_SIZE_MAX &&
          list->filter->reference.len <= REFERENCE_SIZE_MAX &&
          list->filter->sku.len <= ID_SIZE_MAX);
    struct archive_question question = {.filter = *list->filter,
                                        .limit = list->limit,
                                        .with_consumed = list->with_consumed,
                                        .shard = list->user_shard,
                                        .persisted = list->persisted,
                                        .skus = list->skus};
    if (list->payment.len > 0) {
        CHECK(str_copy(question.payment, sizeof question.payment, list->payment));
    }
    if (list->filter->user.len > 0) {
        ask_shard(a, &question, list->user_shard, cb, ctx);
        return;
    }
    ask_all(
        a, &question,
        &(struct gathering){.cb = cb, .ctx = ctx, .shards = list->shards, .limit = list->limit});
}

void archive_list_history(struct archive *a, const struct archive_history *history, archive_cb cb,
                          void *ctx)
{
    const struct archive_question question = {
        .shard = history->shard, .skus = history->skus, .history = *history};
    if (history->kind == HISTORY_SINKS || history->kind == HISTORY_SHELF) {
        ask_all(a, &question,
                &(struct gathering){
                    .cb = cb, .ctx = ctx, .kind = history->kind, .shards = history->shards});
    } else if (history->kind == HISTORY_AUDIT || history->kind == HISTORY_DRAW) {
        ask(a, &question, false, 0, cb, ctx);
    } else {
        ask_shard(a, &question, history->shard, cb, ctx);
    }
}

void archive_refuse(struct archive *a, const char *reason)
{
    a->refusal = reason;
}

void archive_write_metrics(const struct archive *a, struct text *t)
{
    static const char *const labels[KINDS] = {"kind=\"order\"", "kind=\"list\""};
    bool away = false;
    for (size_t i = 0; i < a->servers; i++) {
        for (int kind = 0; kind < KINDS; kind++) {
            away = away || archive_reader_is_away(a->readers[i][kind]);
        }
    }
    metrics_single(t, "holdfast_archive_away", "gauge",
                   "1 while archived orders cannot be read from PostgreSQL.", away);
    metrics_family(
        t, "holdfast_archive_failures_total", "counter",
        "Reads of archived orders that PostgreSQL did not answer. Labels: kind (order, list).");
    for (int kind = 0; kind < KINDS; kind++) {
        metrics_sample_u64(t, "holdfast_archive_failures_total", labels[kind], a->away[kind]);
    }
    metrics_family(t, "holdfast_archive_read_duration_seconds", "histogram",
                   "Duration of reads of archived orders, including the wait for the connection. "
                   "Labels: kind (order, list).");
    for (int kind = 0; kind < KINDS; kind++) {
        metrics_histogram_seconds(t, "holdfast_archive_read_duration_seconds", labels[kind],
                                  &a->answered_ns[kind]);
    }
}

static void closed_cb(uv_handle_t *handle)
{
    struct archive *a = handle->data;
    void (*done)(void *ctx) = a->done;
    void *done_ctx = a->done_ctx;
    free(a);
    done(done_ctx);
}

void archive_destroy(struct archive *a, void (*done)(void *ctx), void *ctx)
{
    a->done = done;
    a->done_ctx = ctx;
    a->closing = true;
    answer_all(a, a->refused);
    a->refused = NULL;
    answer_all(a, destroy_readers(a));
    uv_close((uv_handle_t *)&a->async, closed_cb);
}
