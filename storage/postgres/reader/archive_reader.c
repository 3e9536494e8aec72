/* See archive_reader.h. The thread sleeps in one poll(2): the connection's socket and an eventfd that
 * the loop writes to. Whatever it waits for, requests whose time is over are answered meanwhile. */
#include "storage/postgres/reader/archive_reader.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "proto/schema_version.h"
#include "storage/postgres/connection/connect.h"
#include "storage/postgres/reader/archive_history.h"
#include "storage/postgres/reader/archive_rows.h"

#define BACKOFF_MIN_MS 100
#define BACKOFF_MAX_MS 1000
/* How much longer than the server's own limit an answer may take on its way. */
#define ANSWER_MARGIN_MS 500
/* Orders that one query reads. Its plan covers all partitions, which costs more than a few queries for one order each. */
#define BATCH_MIN 32
#define BATCH_MAX 256

struct list {
    struct archive_request *first, **end;
};

struct archive_reader {
    char *url;
    uint8_t cluster_id[16];
    void (*answered)(void *ctx);
    void *ctx;
    pthread_t thread;
    int wake_fd;

    pthread_mutex_t mutex; /* of what follows; only ever held for some assignments */
    struct list waiting, done;
    bool stopping;
    bool
        away; /* the last connection failed: nobody waits for the next. Only the thread writes it */

    /* the thread's own */
    PGconn *conn;
    struct archive_session session;
    char reason[CONNECT_ERROR_SIZE];
    uint64_t retry_at_ms, backoff_ms;
    struct text sql;
};

/* ---- lists ---- */

static void list_init(struct list *l)
{
    l->first = NULL;
    l->end = &l->first;
}

static void list_add(struct list *l, struct archive_request *request)
{
    request->next = NULL;
    *l->end = request;
    l->end = &request->next;
}

static struct archive_request *list_shift(struct list *l)
{
    struct archive_request *request = l->first;
    if (request != NULL) {
        l->first = request->next;
        l->end = l->first != NULL ? l->end : &l->first;
        request->next = NULL;
    }
    return request;
}

static struct archive_request *list_take_all(struct list *l)
{
    struct archive_request *first = l->first;
    list_init(l);
    return first;
}

/* ---- the loop's side ---- */

static void wake(struct archive_reader *r)
{
    uint64_t one = 1;
    ssize_t n = write(r->wake_fd, &one, sizeof one);
    CHECK(n == sizeof one || errno == EAGAIN);
}

void archive_reader_put(struct archive_reader *r, struct archive_request *request)
{
    pthread_mutex_lock(&r->mutex);
    bool is_first = r->waiting.first == NULL;
    list_add(&r->waiting, request);
    pthread_mutex_unlock(&r->mutex);
    if (is_first) { /* Otherwise the thread has been woken already. */
        wake(r);
    }
}

struct archive_request *archive_reader_take(struct archive_reader *r)
{
    pthread_mutex_lock(&r->mutex);
    struct archive_request *first = list_take_all(&r->done);
    pthread_mutex_unlock(&r->mutex);
    return first;
}

bool archive_reader_is_away(struct archive_reader *r)
{
    pthread_mutex_lock(&r->mutex);
    bool away = r->away;
    pthread_mutex_unlock(&r->mutex);
    return away;
}

/* ---- the thread ---- */

/* The loop gets the answers together, so that their recalls share a log entry. */
static void finish_all(struct archive_reader *r, struct archive_request *const *requests,
                       size_t count)
{
    pthread_mutex_lock(&r->mutex);
    for (size_t i = 0; i < count; i++) {
        list_add(&r->done, requests[i]);
    }
    pthread_mutex_unlock(&r->mutex);
    r->answered(r->ctx);
}

static void finish(struct archive_reader *r, struct archive_request *request,
                   struct archive_answer *answer)
{
    request->answer = answer;
    finish_all(r, &request, 1);
}

static bool can_share_query(const struct archive_question *a, const struct archive_question *b)
{
    return a->id != 0 && b->id != 0 && a->with_shelf == b->with_shelf;
}

/* A search by SKU can take a good part of a second, so other questions go first until it has used half its time. */
static struct archive_request **find_next(struct list *l)
{
    uint64_t patient_ms = clock_monotonic_ms() + ARCHIVE_TIMEOUT_MS / 2;
    struct archive_request **link = &l->first;
    while (*link != NULL && order_filter_searches_units(&(*link)->question.filter) &&
           (*link)->deadline_ms > patient_ms) {
        link = &(*link)->next;
    }
    return *link != NULL ? link : &l->first;
}

/* Takes the requests of the next query, and returns how many there are. */
static size_t next_requests(struct archive_reader *r,
                            struct archive_request *requests[static BATCH_MAX])
{
    size_t count = 0;
    pthread_mutex_lock(&r->mutex);
    struct archive_request **link = find_next(&r->waiting);
    const struct archive_request *first = *link;
    for (const struct archive_request *x = first;
         x != NULL && count < BATCH_MAX && x->question.id <= INT64_MAX &&
         can_share_query(&first->question, &x->question);
         x = x->next) {
        count++;
    }
    if (count < BATCH_MIN) {
        count = first != NULL ? 1 : 0;
    }
    for (size_t i = 0; i < count; i++) {
        requests[i] = *link;
        *link = requests[i]->next;
        requests[i]->next = NULL;
    }
    if (*link == NULL) {
        r->waiting.end = link;
    }
    pthread_mutex_unlock(&r->mutex);
    return count;
}

/* Refuses what waits for too long; without a database, all. Returns when the next one's time is
 * over: they all have the same patience, so the first is the next. */
static uint64_t refuse_late(struct archive_reader *r, uint64_t now_ms)
{
    for (;;) {
        pthread_mutex_lock(&r->mutex);
        const struct archive_request *first = r->waiting.first;
        uint64_t deadline_ms = first != NULL ? first->deadline_ms : UINT64_MAX;
        bool refused = first != NULL && (r->away || deadline_ms <= now_ms);
        struct archive_request *request = refused ? list_shift(&r->waiting) : NULL;
        pthread_mutex_unlock(&r->mutex);
        if (request == NULL) {
            return deadline_ms;
        }
        finish(r, request, archive_answer_away(r->away ? r->reason : "PostgreSQL is too slow"));
    }
}

static bool is_stopping(struct archive_reader *r)
{
    pthread_mutex_lock(&r->mutex);
    bool stopping = r->stopping;
    pthread_mutex_unlock(&r->mutex);
    return stopping;
}

/* Sleeps until the socket (-1: none) is ready, the loop has something new, or the time has come.
 * Returns whether the socket is ready. */
static bool sleep_until(struct archive_reader *r, int fd, short events, uint64_t until_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t late_ms = refuse_late(r, now_ms);
    until_ms = late_ms < until_ms ? late_ms : until_ms;
    uint64_t wait_ms = until_ms <= now_ms ? 0 : until_ms - now_ms;
    struct pollfd fds[2] = {{.fd = r->wake_fd, .events = POLLIN}, {.fd = fd, .events = events}};
    int n = poll(fds, 2, wait_ms < 60000 ? (int)wait_ms : 60000);
    CHECK(n >= 0 || errno == EINTR);
    if (n > 0 && fds[0].revents != 0) {
        uint64_t ignored;
        (void)!read(r->wake_fd, &ignored, sizeof ignored);
    }
    return n > 0 && fds[1].revents != 0;
}

static void set_away(struct archive_reader *r, bool away)
{
    pthread_mutex_lock(&r->mutex);
    r->away = away;
    pthread_mutex_unlock(&r->mutex);
}

static void disconnect(struct archive_reader *r)
{
    PQfinish(r->conn);
    r->conn = NULL;
    r->session = (struct archive_session){0};
}

static void go_away(struct archive_reader *r, const char *reason)
{
    if (!r->away) {
        log_warn("archived orders cannot be read: %s", reason);
    }
    str_copy(r->reason, sizeof r->reason, str_from(reason));
    set_away(r, true);
    r->backoff_ms = r->backoff_ms == 0 ? BACKOFF_MIN_MS : 2 * r->backoff_ms;
    r->backoff_ms = r->backoff_ms < BACKOFF_MAX_MS ? r->backoff_ms : BACKOFF_MAX_MS;
    r->retry_at_ms = clock_monotonic_ms() + r->backoff_ms;
}

/* Reads all results of a query, and returns the one with rows or an error; NULL: the connection is
 * of no use any more, or the thread is to stop. */
static PGresult *read_result(struct archive_reader *r, uint64_t deadline_ms)
{
    PGresult *kept = NULL, *result;
    do {
        int unsent;
        while ((unsent = PQflush(r->conn)) == 1 || PQisBusy(r->conn)) {
            if (is_stopping(r) || clock_monotonic_ms() >= deadline_ms ||
                (sleep_until(r, PQsocket(r->conn), (short)(POLLIN | (unsent == 1 ? POLLOUT : 0)),
                             deadline_ms) &&
                 PQconsumeInput(r->conn) != 1)) {
                PQclear(kept);
                return NULL;
            }
        }
        result = PQgetResult(r->conn);
        if (result != NULL && PQresultStatus(result) != PGRES_COMMAND_OK) {
            PQclear(kept);
            kept = result;
        } else {
            PQclear(result);
        }
    } while (result != NULL);
    return PQstatus(r->conn) == CONNECTION_OK ? kept : (PQclear(kept), NULL);
}

static void describe_error(const PGresult *result, char *reason, size_t size)
{
    const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    if (sqlstate != NULL && strcmp(sqlstate, "42P01") == 0) { /* undefined_table */
        snprintf(reason, size, SCHEMA_NOT_MIGRATED);
    } else if (sqlstate != NULL && strcmp(sqlstate, "57014") == 0) { /* query_canceled */
        snprintf(reason, size, "PostgreSQL is too slow");
    } else {
        snprintf(reason, size, "PostgreSQL: %s", message != NULL ? message : "no answer");
    }
}

/* Returns whether the database of a new connection is migrated. Otherwise it fills in the error. */
static bool check_schema(struct archive_reader *r, char error[static CONNECT_ERROR_SIZE])
{
    PGresult *result = PQsendQuery(r->conn, SCHEMA_VERSION_SQL) == 1
                           ? read_result(r, clock_monotonic_ms() + ARCHIVE_TIMEOUT_MS)
                           : nullptr;
    bool has_version = PQresultStatus(result) == PGRES_TUPLES_OK;
    bool is_migrated =
        has_version && strtoul(PQgetvalue(result, 0, 0), nullptr, 10) >= SCHEMA_SERVED;
    if (!has_version) {
        describe_error(result, error, CONNECT_ERROR_SIZE);
    } else if (!is_migrated) {
        snprintf(error, CONNECT_ERROR_SIZE, SCHEMA_NOT_MIGRATED);
    }
    PQclear(result);
    return is_migrated;
}

static void connect_now(struct archive_reader *r)
{
    char error[CONNECT_ERROR_SIZE];
    const struct connect_config config = {
        .url = r->url, .application_name = "holdfast archive", .purpose = CONNECT_READ};
    struct connect_job *job = connect_start(&config);
    if (job == NULL) {
        go_away(r, "no thread or file descriptor is available to connect to PostgreSQL");
        return;
    }
    while (!connect_finish(job, &r->conn, error)) {
        if (is_stopping(r)) {
            connect_cancel(job);
            return;
        }
        (void)sleep_until(r, connect_fd(job), POLLIN, UINT64_MAX);
    }
    if (r->conn != NULL && PQsetnonblocking(r->conn, 1) != 0) {
        str_copy(error, sizeof error, str_from(PQerrorMessage(r->conn)));
        disconnect(r);
    }
    if (r->conn != NULL && !check_schema(r, error)) {
        disconnect(r);
    }
    if (r->conn == NULL) {
        go_away(r, error);
        return;
    }
    if (r->away) {
        log_info("archived orders can be read again");
    }
    set_away(r, false);
    r->backoff_ms = 0;
}

static struct archive_answer *answer_of(const struct archive_reader *r,
                                        const struct archive_request *request,
                                        const PGresult *result, int row)
{
    char reason[256];
    if (PQresultStatus(result) == PGRES_TUPLES_OK) {
        return archive_read_rows(&request->question, r->cluster_id, result, row);
    }
    describe_error(result, reason, sizeof reason);
    return archive_answer_away(reason);
}

/* A pooler tells its client another process ID than the server's. */
static bool is_from_own_session(const struct archive_reader *r, const PGresult *result)
{
    int column = PQfnumber(result, "pid");
    return column >= 0 && PQntuples(result) > 0 &&
           strtol(PQgetvalue(result, 0, column), NULL, 10) == PQbackendPID(r->conn);
}

static void write_query(struct archive_reader *r, struct archive_request *const *requests,
                        size_t count, uint64_t timeout_ms)
{
    text_clear(&r->sql);
    if (count == 1) {
        archive_write_sql(&requests[0]->question, &r->session, timeout_ms, &r->sql);
        return;
    }
    const struct archive_question *questions[BATCH_MAX];
    for (size_t i = 0; i < count; i++) {
        questions[i] = &requests[i]->question;
    }
    archive_write_batch_sql(questions, count, &r->session, timeout_ms, &r->sql);
}

static void answer_requests(struct archive_reader *r, struct archive_request *const *requests,
                            size_t count, const PGresult *result)
{
    r->session.is_own = r->session.is_own || is_from_own_session(r, result);
    for (size_t i = 0; i < count; i++) {
        struct archive_answer *answer = answer_of(r, requests[i], result, (int)i);
        if (answer->outcome == ARCHIVE_AWAY && !answer->is_elsewhere) {
            disconnect(r); /* another server of the URL may know more */
        }
        requests[i]->answer = answer;
    }
    finish_all(r, requests, count);
}

/* The server may have been restarted while nobody asked, so a request gets a second attempt. */
static void ask_again(struct archive_reader *r, struct archive_request *request)
{
    if (request->asked_before) {
        finish(r, request, archive_answer_away("the connection to PostgreSQL was lost"));
        return;
    }
    request->asked_before = true;
    pthread_mutex_lock(&r->mutex);
    request->next = r->waiting.first;
    r->waiting.end = r->waiting.first != NULL ? r->waiting.end : &request->next;
    r->waiting.first = request;
    pthread_mutex_unlock(&r->mutex);
}

static void ask(struct archive_reader *r, struct archive_request *const *requests, size_t count)
{
    uint64_t now_ms = clock_monotonic_ms();
    for (; count > 0 && requests[0]->deadline_ms <= now_ms; requests++, count--) {
        finish(r, requests[0], archive_answer_away("PostgreSQL is too slow"));
    }
    if (count == 0) {
        return;
    }
    uint64_t deadline_ms = requests[0]->deadline_ms;
    write_query(r, requests, count, deadline_ms - now_ms);
    PGresult *result = PQsendQuery(r->conn, text_cstring(&r->sql)) == 1
                           ? read_result(r, deadline_ms + ANSWER_MARGIN_MS)
                           : NULL;
    if (result != NULL) {
        answer_requests(r, requests, count, result);
        PQclear(result);
        return;
    }
    disconnect(r);
    while (count > 0) {
        ask_again(r, requests[--count]);
    }
}

static bool has_requests(struct archive_reader *r)
{
    pthread_mutex_lock(&r->mutex);
    bool any = r->waiting.first != NULL;
    pthread_mutex_unlock(&r->mutex);
    return any;
}

static void *run(void *arg)
{
    struct archive_reader *r = arg;
    while (!is_stopping(r)) {
        if (r->conn == NULL && (r->away || has_requests(r))) {
            if (clock_monotonic_ms() >= r->retry_at_ms) {
                connect_now(r);
            } else {
                (void)sleep_until(r, -1, 0, r->retry_at_ms);
            }
            continue;
        }
        struct archive_request *requests[BATCH_MAX];
        size_t count = r->conn != NULL ? next_requests(r, requests) : 0;
        if (count > 0) {
            ask(r, requests, count);
        } else if (sleep_until(r, r->conn != NULL ? PQsocket(r->conn) : -1, POLLIN, UINT64_MAX) &&
                   PQconsumeInput(r->conn) != 1) {
            disconnect(r); /* the server says good-bye, or is gone */
        }
    }
    return NULL;
}

/* ---- life ---- */

static void reader_free(struct archive_reader *r)
{
    PQfinish(r->conn);
    text_close(&r->sql);
    pthread_mutex_destroy(&r->mutex);
    close(r->wake_fd);
    free(r->url);
    free(r);
}

struct archive_reader *archive_reader_create(const char *url, const uint8_t cluster_id[16],
                                             void (*answered)(void *ctx), void *ctx)
{
    struct archive_reader *r = check_calloc(1, sizeof *r);
    r->url = check_strdup(url);
    memcpy(r->cluster_id, cluster_id, sizeof r->cluster_id);
    r->answered = answered;
    r->ctx = ctx;
    list_init(&r->waiting);
    list_init(&r->done);
    pthread_mutex_init(&r->mutex, NULL);
    r->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (r->wake_fd < 0 || pthread_create(&r->thread, NULL, run, r) != 0) {
        reader_free(r);
        return NULL;
    }
    return r;
}

struct archive_request *archive_reader_destroy(struct archive_reader *r)
{
    pthread_mutex_lock(&r->mutex);
    r->stopping = true;
    pthread_mutex_unlock(&r->mutex);
    wake(r);
    CHECK(pthread_join(r->thread, NULL) == 0);
    for (struct archive_request *request; (request = list_shift(&r->waiting)) != NULL;) {
        request->answer = archive_answer_away("this node is stopping");
        list_add(&r->done, request);
    }
    struct archive_request *first = list_take_all(&r->done);
    reader_free(r);
    return first;
}
