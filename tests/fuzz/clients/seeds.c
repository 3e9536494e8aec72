/* The seeds of fuzz_clients.c. Each story is written once for each protocol. A row is an action, a visitor and a value. */
#include <stdio.h>

#include "tests/fuzz/clients/script.h"
#include "tests/fuzz/fuzz.h"

#define STORY_PROTOCOL 0x80 /* in the value of CONNECT: seed_story adds the protocol */
#define AS(origin)     (STORY_PROTOCOL | FROM(origin, 0))

/* clang-format off */

/* Listeners fall behind, catch up or disappear. */
static const struct step events_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(BOB)},
    {CONNECT, 2, AS(CY)},
    {REQUEST, 0, GET_EVENTS},
    {REQUEST, 1, GET_EVENTS},
    {READ_SOME, 0, 1},
    {READ_SOME, 1, 0},
    {REQUEST, 2, POST_ORDER},
    {REPEAT, .value = 2},
    {WAIT, .value = 4},
    {RESET, 1},
    {REQUEST, 2, POST_ORDER},
    {REPEAT, .value = 2},
    {WAIT, .value = 4},
    {READ_ALL, 0},
    {READ_SOME, 0, 0},
    {REPEAT, .value = 12},
    {WAIT, .value = 12},
};

/* An HTTP/2 listener misses events until it opens its window. */
static const struct step closed_window_story[] = {
    {CONNECT, 0, AS(ANN)},
    {INITIAL_WINDOW, 0, 16},
    {REQUEST, 0, GET_SKU},
    {REQUEST, 0, GET_EVENTS},
    {CONNECT, 1, AS(BOB)},
    {REQUEST, 1, POST_ORDER},
    {REPEAT, .value = 3},
    {WAIT, .value = 4},
    {OPEN_WINDOW, 0, 1},
    {PING, 1, 255},
};

/* Unfinished uploads exceed the budget. */
static const struct step uploads_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(ANN)},
    {CONNECT, 2, AS(BOB)},
    {CONNECT, 3, AS(TRUSTED_PROXY)},
    {FORWARD_FOR, 3, 7},
    {WITHHOLD, 0, 1},
    {PAD_BODY, 0, 90},
    {REQUEST, 0, POST_BATCH},
    {WITHHOLD, 1, 1},
    {PAD_BODY, 1, 90},
    {REQUEST, 1, POST_BATCH},
    {WITHHOLD, 2, 1},
    {PAD_BODY, 2, 50},
    {REQUEST, 2, POST_PAYMENT},
    {WITHHOLD, 3, 1},
    {PAD_BODY, 3, 200},
    {REQUEST, 3, POST_PAYMENT},
    {WITHHOLD, 0, 0},
};

/* Unread responses exceed the budget. */
static const struct step unread_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(TRUSTED_PROXY)},
    {REQUEST, 0, GET_LARGE},
    {READ_SOME, 0, 30},
    {TOGETHER, .value = 8},
    {REPEAT, .value = 8},
    {REQUEST, 0, GET_LARGE},
    {INITIAL_WINDOW, 1, 0},
    {FORWARD_FOR, 1, 1},
    {REPEAT, .value = 4},
    {REQUEST, 1, GET_LARGE},
    {FORWARD_FOR, 1, 2},
    {REPEAT, .value = 4},
    {REQUEST, 1, GET_LARGE},
    {CONNECT, 2, AS(BOB)},
    {INITIAL_WINDOW, 2, 0},
    {REPEAT, .value = 8},
    {REQUEST, 2, GET_LARGE},
};

/* Readers are slow, stop, or reset their connection during a write. */
static const struct step slow_readers_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(BOB)},
    {READ_SOME, 0, 10},
    {READ_SOME, 1, 10},
    {TOGETHER, .value = 12},
    {REPEAT, .value = 12},
    {REQUEST, 0, GET_SKU},
    {REQUEST, 0, GET_LARGE},
    {REQUEST, 1, GET_LARGE},
    {WAIT, .value = 12},
    {READ_SOME, 0, 100},
    {WAIT, .value = 12},
    {RESET, 1},
    {END, 0},
};

/* Large requests pile up while the cluster does not reply. */
static const struct step slow_cluster_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(BOB)},
    {CONNECT, 2, AS(CY)},
    {DELAY_REPLIES, .value = 1},
    {PAD_HEAD, 0, 60},
    {PAD_BODY, 0, 150},
    {REPEAT, .value = 3},
    {REQUEST, 0, POST_BATCH},
    {REQUEST, 1, POST_ORDER},
    {REPEAT, .value = 6},
    {REQUEST, 1, GET_SKU},
    {REQUEST, 2, HEAD_SALE},
    {CANCEL, 1, 2},
    {RESET, 1},
    {DELAY_REPLIES, .value = 0},
};

/* New connections displace idle, stalled and listening ones, and are refused if all are busy. */
static const struct step places_story[] = {
    {CONNECT, 0, AS(CY)},
    {CONNECT, 1, AS(CY_AGAIN)},
    {CONNECT, 2, AS(TRUSTED_PROXY)},
    {CONNECT, 3, AS(ANN)},
    {REQUEST, 3, GET_EVENTS},
    {WITHHOLD, 2, 1},
    {REQUEST, 2, POST_PAYMENT},
    {WAIT, .value = 8},
    {DELAY_REPLIES, .value = 1},
    {REQUEST, 0, POST_ORDER},
    {CONNECT, 4, AS(BOB)},
    {REQUEST, 4, POST_ORDER},
    {CONNECT, 5, AS(TRUSTED_PROXY)},
    {REQUEST, 5, POST_ORDER},
    {CONNECT, 6, AS(ANN)},
    {REQUEST, 6, POST_ORDER},
    {CONNECT, 7, AS(BOB)},
    {CONNECT, 1, AS(OPERATOR)},
    {REQUEST, 1, GET_LIVENESS},
};

/* Clients arrive together, through proxies and at every listener. */
static const struct step origins_story[] = {
    {TOGETHER, .value = 4},
    {CONNECT, 0, AS(HEADER_PROXY)},
    {CONNECT, 1, AS(SILENT_PROXY)},
    {CONNECT, 2, AS(ANN)},
    {CONNECT, 3, AS(REDIRECTED)},
    {REQUEST, 0, GET_SKU},
    {REQUEST, 1, GET_SKU},
    {REQUEST, 3, POST_ORDER},
    {END, 3},
    {END, 2},
    {CONNECT, 4, FROM(OPERATOR, VISITOR_HTTP)},
    {REQUEST, 4, GET_SKU},
    {CONNECT, 5, FROM(BOB, VISITOR_HTTP)},
    {REQUEST, 5, GET_SKU},
    {CONNECT, 6, FROM(SILENT_PROXY, VISITOR_HTTP)},
};

/* Requests are too large, lack a key, or never end. */
static const struct step refused_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(BOB)},
    {CONNECT, 2, AS(CY)},
    {CONNECT, 3, AS(CY)},
    {REQUEST, 0, POST_ORDER_AFTER_CONTINUE},
    {PAD_HEAD, 0, 200},
    {REQUEST, 0, GET_SKU},
    {PAD_BODY, 1, 255},
    {REQUEST, 1, POST_ORDER},
    {REQUEST, 2, POST_ANONYMOUS},
    {WITHHOLD, 3, 9},
    {REQUEST, 3, GET_SKU},
};

/* The gateway shuts down with an idle client, a listener and running orders. */
static const struct step shutdown_story[] = {
    {CONNECT, 0, AS(ANN)},
    {CONNECT, 1, AS(BOB)},
    {CONNECT, 2, AS(CY)},
    {REQUEST, 1, GET_EVENTS},
    {DELAY_REPLIES, .value = 1},
    {REQUEST, 2, POST_ORDER},
    {DRAIN},
    {REQUEST, 2, POST_ORDER},
    {WAIT, .value = 1},
    {DELAY_REPLIES, .value = 0},
};

/* Large responses wait for each other. */
static const struct step queue_story[] = {
    {CONNECT, 0, AS(ANN)},
    {REQUEST, 0, GET_HUGE},
    {READ_SOME, 0, 255},
    {TOGETHER, .value = 6},
    {REPEAT, .value = 6},
    {REQUEST, 0, GET_HUGE},
    {CANCEL, 0, 2},
    {OPEN_WINDOW, 0, 2},
    {RESET, 0},
};

/* clang-format on */

static void seed_story(const char *story, struct setup setup, const struct step *steps,
                       size_t count)
{
    static const char *const protocols[VISITOR_PROTOCOLS] = {"http", "https", "http2"};
    for (unsigned protocol = 0; protocol < VISITOR_PROTOCOLS; protocol++) {
        struct text input = TEXT_INIT;
        char name[64];
        setup.serves_https = protocol != VISITOR_HTTP;
        text_append(&input, &setup, sizeof setup);
        for (size_t i = 0; i < count; i++) {
            struct step s = steps[i];
            if (s.action == CONNECT && s.value >= STORY_PROTOCOL) {
                s.value = (uint8_t)(s.value + protocol - STORY_PROTOCOL);
            }
            text_append(&input, &s, sizeof s);
        }
        snprintf(name, sizeof name, "%s-%s", story, protocols[protocol]);
        fuzz_seed(name, input.data, input.len);
        text_close(&input);
    }
}

#define STEPS(story) (story), ARRAY_COUNT(story)

void fuzz_seeds(void)
{
    seed_story("events", (struct setup){0}, STEPS(events_story));
    seed_story("closed-window", (struct setup){0}, STEPS(closed_window_story));
    seed_story("uploads", (struct setup){.buffers_16_kb = 8}, STEPS(uploads_story));
    seed_story("unread", (struct setup){.buffers_16_kb = 12}, STEPS(unread_story));
    seed_story("slow-readers", (struct setup){0}, STEPS(slow_readers_story));
    seed_story("slow-cluster", (struct setup){.buffers_16_kb = 12, .requests_max = 6},
               STEPS(slow_cluster_story));
    seed_story("places", (struct setup){0}, STEPS(places_story));
    seed_story("origins", (struct setup){0}, STEPS(origins_story));
    seed_story("refused", (struct setup){0}, STEPS(refused_story));
    seed_story("queue", (struct setup){0}, STEPS(queue_story));
    seed_story("shutdown", (struct setup){0}, STEPS(shutdown_story));
}
