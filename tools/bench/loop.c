#include "tools/bench/loop.h"

#include <stdbool.h>

static void closed_cb(uv_handle_t *handle)
{
    *(bool *)handle->data = true;
}

void loop_close(void *handle)
{
    uv_handle_t *h = handle;
    bool closed = false;
    h->data = &closed;
    uv_close(h, closed_cb);
    while (!closed) {
        uv_run(h->loop, UV_RUN_ONCE);
    }
}
