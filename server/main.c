/* holdfastd: a node of a holdfast cluster. Options, signals, the loop; the rest is node.c. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <sodium.h>
#include <uv.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/file.h"
#include "base/heap.h"
#include "base/log.h"
#include "engine/engine.h"
#include "server/node.h"
#include "server/options.h"
#include "storage/postgres/connection/connect.h"

#define HEAP_WARM_SIZE (64 << 20)

struct process {
    uv_loop_t loop;
    uv_signal_t terminate, interrupt, reload;
    struct node *node;
    struct node_options options;
    int argc; /* of main, for node_options_reload */
    char **argv;
    bool stopping;
};

static void stopped_cb(void *ctx)
{
    struct process *p = ctx;
    uv_close((uv_handle_t *)&p->terminate, NULL);
    uv_close((uv_handle_t *)&p->interrupt, NULL);
    uv_close((uv_handle_t *)&p->reload, NULL);
}

static void signal_cb(uv_signal_t *handle, int number)
{
    struct process *p = handle->data;
    if (p->stopping) {
        log_warn("second signal: exiting immediately");
        log_exit(128 + number);
    }
    p->stopping = true;
    node_drain(p->node, stopped_cb, p);
}

/* SIGHUP: cluster key and log level are read again. */
static void reload_cb(uv_signal_t *handle, int number)
{
    struct process *p = handle->data;
    (void)number;
    if (!p->stopping && node_options_reload(&p->options, p->argc, p->argv) == 0) {
        node_renew_key(p->node);
        node_compare_limits(p->node);
        log_set_level(p->options.log_level);
        log_info("reloaded");
    }
}

static void ended_cb(void *ctx)
{
    struct process *p = ctx;
    if (!p->stopping) {
        p->stopping = true;
        node_drain(p->node, stopped_cb, p);
    }
}

/* What the log's cache takes first is backed with memory before anybody waits for it: a rush would
 * otherwise make the kernel find a page for every tenth order, on this thread. */
static void warm_heap(void)
{
    heap_keep(HEAP_KEPT_BY_NODE);
    void *at = heap_grow(HEAP_WARM_SIZE);
    if (at != NULL) {
        (void)engine_memory_warm((struct engine_memory){at, HEAP_WARM_SIZE});
    }
}

int main(int argc, char **argv)
{
    static struct process p;
    struct node_options *options = &p.options;
    host_paths_export_ca_file();
    log_start_service();
    p.argc = argc;
    p.argv = argv;
    switch (node_options_parse(options, argc, argv)) {
    case OPTIONS_OK:
        break;
    case OPTIONS_HELP:
        return 0;
    case OPTIONS_INVALID:
        return 2;
    }
    log_init("holdfastd", options->log_level);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* until there is something to reload */
    char error[CONNECT_ERROR_SIZE];
    if (!connect_check_tls(options->postgres.items, options->postgres.count, error)) {
        log_error("not started: %s", error);
        log_exit(2);
    }
    file_raise_limit();
    warm_heap();
    CHECK(sodium_init() >= 0);
    CHECK(uv_loop_init(&p.loop) == 0);
    log_info("holdfast " HOLDFAST_VERSION " starting id=%llu", (unsigned long long)options->id);
    if (!options->log_sync) {
        log_warn("the log is not synced: a crash of the machine loses acknowledged orders");
    }
    if (node_start(&p.loop, options, &p.node) < 0) {
        log_exit(1); /* what it holds, threads and all, ends with the process */
    }
    CHECK(uv_signal_init(&p.loop, &p.terminate) == 0);
    CHECK(uv_signal_init(&p.loop, &p.interrupt) == 0);
    CHECK(uv_signal_init(&p.loop, &p.reload) == 0);
    p.terminate.data = p.interrupt.data = p.reload.data = &p;
    node_watch_end(p.node, ended_cb, &p);
    CHECK(uv_signal_start(&p.terminate, signal_cb, SIGTERM) == 0);
    CHECK(uv_signal_start(&p.interrupt, signal_cb, SIGINT) == 0);
    CHECK(uv_signal_start(&p.reload, reload_cb, SIGHUP) == 0);
    uv_run(&p.loop, UV_RUN_DEFAULT);
    int rv = uv_loop_close(&p.loop);
    if (rv != 0) {
        log_warn("handles of the event loop were still open at exit: %s", uv_strerror(rv));
    }
    log_info("stopped");
    return 0;
}
