/* The client for programs without a loop: each call runs a loop of its own until its answer is
 * there. */
#include <stdlib.h>

#include "base/check.h"
#include "net/client/client.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"

/* One request at a time. */
struct client_sync {
    uv_loop_t loop;
    struct client *client;
    bool closed;
    struct client_submit submit;
    struct client_call call;
    bool done;
    enum client_outcome outcome;
    struct reply *reply;
    Holdfast__Response **response;
};

int client_sync_open(const struct client_config *config, struct client_sync **out)
{
    struct client_sync *s = check_calloc(1, sizeof *s);
    CHECK(uv_loop_init(&s->loop) == 0);
    struct client_config own = *config;
    own.loop = &s->loop;
    if (client_create(&own, &s->client) < 0) {
        CHECK(uv_loop_close(&s->loop) == 0);
        free(s);
        return -1;
    }
    *out = s;
    return 0;
}

static void closed_cb(void *ctx)
{
    ((struct client_sync *)ctx)->closed = true;
}

void client_sync_close(struct client_sync *s)
{
    client_destroy(s->client, closed_cb, s);
    while (!s->closed) {
        uv_run(&s->loop, UV_RUN_ONCE);
    }
    uv_run(&s->loop, UV_RUN_DEFAULT); /* what a link still has to close */
    CHECK(uv_loop_close(&s->loop) == 0);
    free(s);
}

struct client *client_sync_client(struct client_sync *s)
{
    return s->client;
}

uv_loop_t *client_sync_loop(struct client_sync *s)
{
    return &s->loop;
}

/* begun: what the call said that began the request. */
static enum client_outcome wait_for(struct client_sync *s, enum client_outcome begun)
{
    s->done = begun != CLIENT_OK;
    s->outcome = begun;
    while (!s->done) {
        uv_run(&s->loop, UV_RUN_ONCE);
    }
    return s->outcome;
}

static void submit_cb(struct client_submit *req, enum client_outcome outcome,
                      const struct reply *reply)
{
    struct client_sync *s = container_of(req, struct client_sync, submit);
    s->done = true;
    s->outcome = outcome;
    if (reply != NULL) {
        *s->reply = *reply;
    }
}

enum client_outcome client_sync_submit(struct client_sync *s, const struct command *command,
                                       uint64_t timeout_ms, struct reply *reply)
{
    uint8_t encoded[COMMAND_SIZE_MAX];
    size_t size = command_encode(command, encoded, sizeof encoded);
    s->reply = reply;
    uv_update_time(&s->loop);
    return wait_for(s, client_submit(s->client, &s->submit, encoded, size,
                                     uv_now(&s->loop) + timeout_ms, submit_cb));
}

static void call_cb(struct client_call *req, enum client_outcome outcome,
                    const Holdfast__Response *response)
{
    struct client_sync *s = container_of(req, struct client_sync, call);
    s->done = true;
    s->outcome = outcome;
    if (response != NULL) { /* lives in the client's arena: a copy of our own */
        size_t size = holdfast__response__get_packed_size(response);
        uint8_t *packed = check_malloc(size + 1);
        holdfast__response__pack(response, packed);
        *s->response = holdfast__response__unpack(NULL, size, packed);
        CHECK(*s->response != NULL);
        free(packed);
    }
}

enum client_outcome client_sync_call(struct client_sync *s, const Holdfast__Request *request,
                                     uint64_t target, uint64_t timeout_ms,
                                     Holdfast__Response **response)
{
    s->response = response;
    *response = NULL;
    uv_update_time(&s->loop);
    return wait_for(s, client_call(s->client, &s->call, request, target,
                                   uv_now(&s->loop) + timeout_ms, call_cb));
}
