/* persister_bench: how many orders a second the persister writes into PostgreSQL.
 *
 *     persister_bench [--orders N] [--shards N] [--mixed] [--rate N [--snapshot]] [--url CONNECTION]
 *
 * Without --url it starts a private PostgreSQL with its defaults but for fsync=on, shared_buffers
 * and max_wal_size (printed), and removes it after. Each order is an order row, a line and an
 * outbox row; the events are offered as fast as the persister takes them. The outcome is checked:
 * rows and watermarks.
 * --mixed: a share of payments, refunds, eligibilities instead of orders only.
 * --rate: events a second, and how long transactions take in each tenth of the time. --snapshot: beside an open
 * transaction, such as a pg_dump's, which keeps PostgreSQL from removing old versions of rows. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "engine/views.h"
#include "event_source.h"
#include "pg_fixture.h"
#include "proto/command/command.h"
#include "storage/postgres/schema/migrate.h"
#include "storage/postgres/writer/persister.h"

struct bench {
    struct event_source source;
    struct persister *persister;
    uint64_t next, done, available;
    double rate;                 /* events a second; 0: as fast as they are taken */
    uv_timer_t arrival;          /* of the next events, with a rate */
    uint64_t tenths;             /* printed */
    double busy_s, transactions; /* until then */
    uint64_t offer_ns;
    const char *url;
    double backends_cpu;
    uint64_t first_want_ns, end_ns;
};

static void offer(struct bench *b)
{
    uint64_t began = clock_monotonic_ns();
    static struct event_view views[32];
    while (b->next <= b->available) {
        size_t n = 0;
        for (; n < 32 && b->next + n <= b->available; n++) {
            event_source_read(&b->source, b->next + n, &views[n]);
        }
        size_t taken = persister_offer(b->persister, views, n);
        b->next += taken;
        if (taken < n) {
            break;
        }
    }
    b->offer_ns += clock_monotonic_ns() - began;
}

static double read_metric(const struct text *metrics, const char *name)
{
    const char *at = strstr(text_cstring(metrics), name);
    return at != NULL ? strtod(at + strlen(name), NULL) : 0;
}

static void print_transactions(struct bench *b)
{
    struct text metrics = TEXT_INIT;
    persister_write_metrics(&b->persister, 1, &metrics);
    double busy_s = read_metric(&metrics, "\nholdfast_persist_transaction_duration_seconds_sum ");
    double count = read_metric(&metrics, "\nholdfast_persist_transaction_duration_seconds_count ");
    text_close(&metrics);
    double seconds = (double)b->source.count / b->rate / 10;
    printf("%5.0f s: %6.1f transactions/s of %7.2f ms\n", (double)++b->tenths * seconds,
           (count - b->transactions) / seconds,
           (busy_s - b->busy_s) * 1e3 / (count > b->transactions ? count - b->transactions : 1));
    fflush(stdout);
    b->busy_s = busy_s;
    b->transactions = count;
}

static void arrival_cb(uv_timer_t *timer)
{
    struct bench *b = timer->data;
    if (b->first_want_ns == 0) {
        return;
    }
    double arrived = (double)(clock_monotonic_ns() - b->first_want_ns) / 1e9 * b->rate;
    b->available = arrived < (double)b->source.count ? (uint64_t)arrived : b->source.count;
    if (b->available * 10 >= b->source.count * (b->tenths + 1)) {
        print_transactions(b);
    }
    offer(b);
    if (b->available == b->source.count) {
        uv_close((uv_handle_t *)timer, NULL);
    }
}

static void want(void *ctx, uint64_t sequence)
{
    struct bench *b = ctx;
    if (b->first_want_ns == 0) {
        b->first_want_ns = clock_monotonic_ns();
    }
    b->next = sequence;
    offer(b);
}

/* CPU seconds of the backends that write; 0 when they are not on this machine. A figure that other
 * load on the machine disturbs less than the time does. */
static double backends_cpu(const char *url)
{
    double sum = 0;
    PGconn *conn = pg_fixture_connect(url);
    PGresult *r =
        pg_fixture_query(conn, "SELECT pid FROM pg_stat_activity WHERE application_name = "
                               "'holdfast persister'");
    for (int i = 0; i < PQntuples(r); i++) {
        char path[64];
        unsigned long user = 0, system = 0;
        snprintf(path, sizeof path, "/proc/%s/stat", PQgetvalue(r, i, 0));
        FILE *f = fopen(path, "r");
        if (f != NULL &&
            fscanf(f, "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu", &user,
                   &system) == 2) {
            sum += (double)(user + system) / (double)sysconf(_SC_CLK_TCK);
        }
        if (f != NULL) {
            fclose(f);
        }
    }
    PQclear(r);
    PQfinish(conn);
    return sum;
}

static void acked(void *ctx, const struct command_ack *acks, size_t count)
{
    struct bench *b = ctx;
    (void)count;
    b->done = acks[0].sequence;
    if (b->done == b->source.count && b->end_ns == 0) {
        b->end_ns = clock_monotonic_ns();
        b->backends_cpu = backends_cpu(b->url);
        persister_destroy(b->persister, NULL, NULL);
    }
}

int main(int argc, char **argv)
{
    size_t orders = 1000000;
    uint32_t shards = 64;
    bool mixed = false, snapshot = false;
    double rate = 0;
    const char *url = NULL;
    for (int i = 1; i < argc; i++) {
        bool more = i + 1 < argc;
        if (strcmp(argv[i], "--orders") == 0 && more) {
            orders = strtoul(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--shards") == 0 && more) {
            shards = (uint32_t)strtoul(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--url") == 0 && more) {
            url = argv[++i];
        } else if (strcmp(argv[i], "--rate") == 0 && more) {
            rate = strtod(argv[++i], NULL);
        } else if (strcmp(argv[i], "--mixed") == 0) {
            mixed = true;
        } else if (strcmp(argv[i], "--snapshot") == 0) {
            snapshot = true;
        } else {
            fprintf(stderr,
                    "usage: %s [--orders N] [--shards N] [--mixed] [--rate N [--snapshot]]"
                    " [--url CONNECTION]\n",
                    argv[0]);
            return 2;
        }
    }
    log_init("persister_bench", LOG_LEVEL_INFO);
    struct pg_fixture server;
    static const char settings[] = "fsync=on shared_buffers=512MB max_wal_size=8GB";
    if (url == NULL) {
        pg_fixture_start(&server, settings);
        printf("private PostgreSQL: %s\n", settings);
    }
    const char *to = url != NULL ? url : server.url;
    char error[256];
    if (migrate_up(to, 10000, NULL, NULL, error, sizeof error) != MIGRATE_OK) {
        fprintf(stderr, "migrate: %s\n", error);
        return 1;
    }
    static struct bench b;
    b.url = to;
    event_source_init(&b.source, 1, shards, orders, !mixed);
    uv_loop_t loop;
    CHECK(uv_loop_init(&loop) == 0);
    b.available = b.source.count;
    if (rate > 0) {
        b.rate = rate;
        b.available = 0;
        b.arrival.data = &b;
        CHECK(uv_timer_init(&loop, &b.arrival) == 0);
        CHECK(uv_timer_start(&b.arrival, arrival_cb, 1, 1) == 0);
    }
    PGconn *other = snapshot ? pg_fixture_connect(to) : NULL;
    if (snapshot) {
        PQclear(pg_fixture_query(other, "BEGIN ISOLATION LEVEL REPEATABLE READ;"
                                        "SELECT count(*) FROM holdfast.schema_migrations"));
    }
    struct persister_config config = {.loop = &loop,
                                      .url = to,
                                      .shards = shards,
                                      .cluster_id = "persister-bench",
                                      .connect_backoff_min_ms = 100,
                                      .connect_backoff_max_ms = 5000};
    struct persister_callbacks callbacks = {want, acked};
    CHECK(persister_create(&config, &callbacks, &b, &b.persister) == 0);
    persister_lead(b.persister, 1, (const uint64_t[SHARDS_MAX]){0});
    uv_run(&loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&loop) == 0);
    PQfinish(other);

    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    double seconds = (double)(b.end_ns - b.first_want_ns) / 1e9;
    double cpu = (double)usage.ru_utime.tv_sec + (double)usage.ru_utime.tv_usec / 1e6 +
                 (double)usage.ru_stime.tv_sec + (double)usage.ru_stime.tv_usec / 1e6;
    PGconn *conn = pg_fixture_connect(to);
    long long rows = pg_fixture_number(conn, "SELECT count(*) FROM holdfast.orders");
    long long outbox = pg_fixture_number(conn, "SELECT count(*) FROM holdfast.outbox");
    long long least = pg_fixture_number(conn, "SELECT min(sequence) FROM holdfast.watermark");
    PQfinish(conn);
    bool right = (size_t)rows == b.source.orders_count && (size_t)outbox == b.source.count &&
                 (size_t)least == b.source.count;
    printf("%zu events, %zu orders in %.2f s: %.0f events/s, %.0f orders/s; offering cost %.2f us "
           "an event, this process %.1f us and the two backends %.1f us of CPU an event; rows %s\n",
           b.source.count, b.source.orders_count, seconds, (double)b.source.count / seconds,
           (double)b.source.orders_count / seconds,
           (double)b.offer_ns / 1e3 / (double)b.source.count, cpu * 1e6 / (double)b.source.count,
           b.backends_cpu * 1e6 / (double)b.source.count, right ? "right" : "WRONG");
    event_source_close(&b.source);
    if (url == NULL) {
        pg_fixture_stop(&server);
    }
    return right ? 0 : 1;
}
