/* See window.h. */
#include "tools/ctl/core/window.h"

#include "base/check.h"

static void window_send_cb(struct client_submit *submit, enum client_outcome outcome,
                           const struct reply *reply)
{
    struct window_item *item = container_of(submit, struct window_item, submit);
    item->outcome = outcome;
    item->has_reply = outcome == CLIENT_OK;
    if (item->has_reply) {
        item->reply = *reply;
    }
    --*item->unanswered;
}

void window_send_gradually(struct ctl *ctl, struct window_item *items, size_t count,
                           size_t in_flight_max)
{
    uv_loop_t *loop = client_sync_loop(ctl->session);
    size_t unanswered = 0;
    uv_update_time(loop);
    uint64_t deadline_ms = uv_now(loop) + ctl->timeout_ms;
    for (struct window_item *item = items; item < items + count; item++) {
        while (unanswered >= in_flight_max) {
            uv_run(loop, UV_RUN_ONCE);
        }
        item->has_reply = false;
        item->unanswered = &unanswered;
        if (item->size > 0) {
            item->outcome = client_submit(client_sync_client(ctl->session), &item->submit,
                                          item->command, item->size, deadline_ms, window_send_cb);
            unanswered += item->outcome == CLIENT_OK ? 1 : 0;
        }
    }
    while (unanswered > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): the loop clears every item */
    for (size_t i = 0; i < count; i++) {
        items[i].unanswered = NULL;
    }
}

void window_send(struct ctl *ctl, struct window_item *items, size_t count)
{
    window_send_gradually(ctl, items, count, SIZE_MAX);
}
