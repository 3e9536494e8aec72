/* See persister_node.h.
 *
 * A failed assertion leaves its test by longjmp, and what was on its stack is gone. So the timer of the loop and the
 * list of persisters stand here, callbacks only note what is wrong, and clean_up ends what a test left behind. */
#include "persister_node.h"
#include "engine/views.h"
#include "proto/command/command.h"

struct pg_fixture server;
uv_loop_t loop;
uint64_t seed = 20261122;

static uv_timer_t heart;
static const char *wrong; /* noted by a callback; NULL: nothing */

/* Persisters that there are. */
static struct guest {
    struct persister *persister; /* NULL: free */
    struct node *node;           /* NULL: its test has failed */
    bool ending;
} guests[32];

const uint8_t cluster[16] = {0x9a, 1, 2, 3, 0xff, 5, 0x67, 0x89, 8, 9, 10, 11, 12, 13, 14, 15};

static void expect(bool holds, const char *what)
{
    wrong = wrong == NULL && !holds ? what : wrong;
}

void node_offer(struct node *n)
{
    static struct event_view views[32];
    while (n->next != 0 && n->next <= n->available) {
        size_t count = 0;
        for (; count < 32 && n->next + count <= n->available; count++) {
            event_source_read(n->source, n->next + count, &views[count]);
        }
        size_t taken = persister_offer(n->persister, views, count);
        expect(taken <= count, "more was taken than offered");
        n->next += taken;
        n->offered += taken;
        if (taken < count) {
            break;
        }
    }
}

static void want(void *ctx, uint64_t sequence)
{
    struct node *n = ctx;
    expect(sequence > n->dropped, "wants what the engine has dropped");
    expect(sequence <= n->source->count + 1, "wants an event of the future");
    n->wants++;
    n->next = sequence;
    node_offer(n);
}

static void acked(void *ctx, const struct command_ack *acks, size_t count)
{
    struct node *n = ctx;
    expect(count == SHARDS, "another number of shards is acknowledged");
    for (size_t i = 0; i < count; i++) {
        expect(acks[i].shard == i, "a shard is not acknowledged");
        expect(acks[i].sequence == acks[0].sequence,
               "shards are acknowledged up to different events");
    }
    expect(acks[0].sequence <= n->available, "an event is acknowledged that was not offered");
    expect(acks[0].sequence >= n->reported, "less is acknowledged than before");
    n->reported = acks[0].sequence;
    n->acked = n->reported > n->acked ? n->reported : n->acked;
}

/* A new connection compares the events that the engine has kept, and acknowledges them again. */
static void opened(void *ctx, const uint64_t *watermarks)
{
    struct node *n = ctx;
    for (size_t i = 0; i < SHARDS; i++) {
        expect(watermarks[i] >= n->acked, "the database lacks what was acknowledged");
    }
    n->reported = n->dropped;
}

static void gone(void *ctx)
{
    struct guest *g = ctx;
    if (g->node != NULL) {
        g->node->gone = true;
    }
    *g = (struct guest){.persister = NULL};
}

static void end_guest(struct guest *g)
{
    g->ending = true;
    persister_destroy(g->persister, gone, g);
}

static struct guest *find_guest(const struct persister *p)
{
    for (size_t i = 0; i < ARRAY_COUNT(guests); i++) {
        if (guests[i].persister == p) {
            return &guests[i];
        }
    }
    CHECK_UNREACHABLE();
}

static void heartbeat(uv_timer_t *timer)
{
    (void)timer; /* keeps uv_run coming back */
}

void node_create(struct node *n, const struct event_source *source, const char *url)
{
    *n = (struct node){.source = source, .available = source->count};
    struct persister_config config = {.loop = &loop,
                                      .url = url,
                                      .shards = SHARDS,
                                      .connect_backoff_min_ms = 5,
                                      .connect_backoff_max_ms = 100};
    memcpy(config.cluster_id, cluster, sizeof cluster);
    struct persister_callbacks callbacks = {want, acked, opened};
    assert_int_equal(persister_create(&config, &callbacks, n, &n->persister), 0);
    *find_guest(NULL) = (struct guest){.persister = n->persister, .node = n};
}

void node_lead(struct node *n, uint64_t term)
{
    n->next = 0;
    n->dropped = n->acked;
    uint64_t floors[SHARDS];
    for (int i = 0; i < SHARDS; i++) {
        floors[i] = n->acked + 1;
    }
    persister_lead(n->persister, term, floors);
}

void run_until(bool (*condition)(void *), void (*disturb)(void *), void *ctx)
{
    uint64_t deadline = clock_monotonic_ms() + DEADLINE_MS;
    uv_timer_start(&heart, heartbeat, 1, 1);
    while (!condition(ctx)) {
        uv_run(&loop, UV_RUN_ONCE);
        if (disturb != NULL) {
            disturb(ctx);
        }
        if (wrong != NULL || clock_monotonic_ms() > deadline) {
            fail_msg("%s; PERSISTER_SEED=%" PRIu64, wrong != NULL ? wrong : "hangs", seed);
        }
    }
    uv_timer_stop(&heart);
}

static bool is_gone(void *ctx)
{
    return ((struct node *)ctx)->gone;
}

void node_destroy(struct node *n)
{
    end_guest(find_guest(n->persister));
    run_until(is_gone, NULL, n);
}

bool all_acked(void *ctx)
{
    const struct node *n = ctx;
    return n->acked == n->source->count;
}

struct persister_status node_status(const struct node *n)
{
    struct persister_status s;
    persister_get_status(n->persister, &s);
    return s;
}

bool has_error(void *ctx)
{
    return node_status(ctx).error[0] != '\0';
}

bool is_connected(void *ctx)
{
    return node_status(ctx).connected;
}

bool is_fenced(void *ctx)
{
    return node_status(ctx).fenced;
}

static bool goal_acked(void *ctx)
{
    const struct node *n = ctx;
    return n->acked >= n->goal;
}

void run_until_acked(struct node *n, uint64_t sequence)
{
    n->goal = sequence;
    run_until(goal_acked, NULL, n);
}

int fresh_database(char *url, size_t size)
{
    static int databases;
    char name[32], error[256];
    snprintf(name, sizeof name, "db%d", ++databases);
    pg_fixture_create_database(&server, name, url, size);
    assert_int_equal(migrate_up(url, 10000, NULL, NULL, error, sizeof error), MIGRATE_OK);
    return databases;
}

static bool is_empty(void *unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_COUNT(guests); i++) {
        if (guests[i].persister != NULL) {
            return false;
        }
    }
    return true;
}

/* After each test: nothing of one that failed disturbs the next. */
static int clean_up(void **unused)
{
    wrong = NULL;
    for (size_t i = 0; i < ARRAY_COUNT(guests); i++) {
        guests[i].node = NULL;
        if (guests[i].persister != NULL && !guests[i].ending) {
            end_guest(&guests[i]);
        }
    }
    run_until(is_empty, NULL, unused);
    return 0;
}

static int start(void **unused)
{
    (void)unused;
    const char *given = getenv("PERSISTER_SEED");
    seed = given != NULL ? strtoull(given, NULL, 10) : seed;
    printf("PERSISTER_SEED=%" PRIu64 "\n", seed);
    pg_fixture_start(&server, "");
    int rv = uv_loop_init(&loop);
    return rv == 0 ? uv_timer_init(&loop, &heart) : rv;
}

static int stop(void **unused)
{
    (void)unused;
    pg_fixture_stop(&server);
    uv_close((uv_handle_t *)&heart, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

int persister_run_tests(int argc, char **argv, const struct CMUnitTest *tests, size_t count)
{
    struct CMUnitTest cleaned[32];
    CHECK(count <= ARRAY_COUNT(cleaned));
    for (size_t i = 0; i < count; i++) {
        cleaned[i] = tests[i];
        cleaned[i].teardown_func = clean_up;
    }
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    return _cmocka_run_group_tests("persister", cleaned, count, start, stop);
}
