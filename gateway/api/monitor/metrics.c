/* Owns: the Prometheus page of the gateway, which adds up its workers. No user id or order id is ever in a
 * label: routes appear as their patterns. */
#include "gateway/api/monitor/metrics.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/metrics.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/monitor/board.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/tls/tls_server.h"

void metrics_init(struct gateway *g)
{
    if (g->board == NULL) {
        g->board = board_create(1, g);
    }
    g->stats = g->board->slots[g->worker].stats;
}

void metrics_close(struct gateway *g)
{
    if (g->board->is_single) {
        board_destroy(g->board);
        g->board = NULL;
    }
    g->stats = NULL;
}

static void route_label(size_t i, char *out, size_t size)
{
    if (i == ROUTE_NUMBER_FORWARD) {
        snprintf(out, size, "route=\"forward\"");
    } else if (i == routes_count) {
        snprintf(out, size, "route=\"none\"");
    } else {
        snprintf(out, size, "route=\"%s %s\"",
                 llhttp_method_name((llhttp_method_t)routes[i].method), routes[i].pattern);
    }
}

static void write_routes(const struct board *b, struct text *t)
{
    char route[96], labels[128];
    struct text durations = TEXT_INIT;
    struct route_stats sum;
    metrics_family(t, "holdfast_http_requests_total", "counter",
                   "HTTP responses. Labels: route (method and path pattern, forward or none), code "
                   "(the HTTP status).");
    metrics_family(
        &durations, "holdfast_http_request_duration_seconds", "histogram",
        "Time from the first byte of a request until its response is ready. Labels: route.");
    for (size_t i = 0; i <= ROUTE_NUMBER_FORWARD; i++) {
        board_sum_route(b, i, &sum);
        route_label(i, route, sizeof route);
        for (size_t c = 0; c < http_statuses_count; c++) {
            if (sum.codes[c] != 0) {
                snprintf(labels, sizeof labels, "%s,code=\"%d\"", route, http_statuses[c].code);
                metrics_sample_u64(t, "holdfast_http_requests_total", labels, sum.codes[c]);
            }
        }
        if (sum.duration_ns.count != 0) {
            metrics_histogram_seconds(&durations, "holdfast_http_request_duration_seconds", route,
                                      &sum.duration_ns);
        }
    }
    text_append(t, durations.data, durations.len);
    text_close(&durations);
}

static void write_connections(const struct figures *f, struct text *t)
{
    const struct {
        const char *reason;
        uint64_t count;
    } shed[] = {{"connections", f->counters.connections_shed},
                {"requests", f->counters.requests_shed},
                {"buffers", f->counters.buffers_shed},
                {"class", f->counters.admission_refused[ADMISSION_CLASS_FULL]},
                {"client", f->counters.admission_refused[ADMISSION_CLIENT_FULL]},
                {"rate", f->counters.admission_refused[ADMISSION_TOO_FAST]},
                {"queue", f->counters.commands_shed}};
    char labels[64];
    metrics_single(t, "holdfast_http_connections", "gauge", "Open connections.",
                   (double)f->gauges.connections);
    metrics_single(t, "holdfast_http_requests_in_flight", "gauge",
                   "Requests being received, executed or answered.", (double)f->gauges.requests);
    metrics_single(t, "holdfast_http_buffered_bytes", "gauge",
                   "Memory that counts against buffers-max.", (double)f->gauges.buffered_size);
    metrics_family(t, "holdfast_http_requests_admitted", "gauge",
                   "Requests that count against requests-max. Labels: class (orders, reads, waits, "
                   "forward, forward_events, files, service).");
    for (int c = 0; c < CLASSES; c++) {
        snprintf(labels, sizeof labels, "class=\"%s\"", request_class_name((enum request_class)c));
        metrics_sample_u64(t, "holdfast_http_requests_admitted", labels, f->gauges.admitted[c]);
    }
    metrics_single(t, "holdfast_sale_listeners", "gauge", "Open event streams of sales.",
                   (double)f->gauges.sale_listeners);
    metrics_family(t, "holdfast_http_connections_closed_total", "counter",
                   "Closed connections. Labels: reason (caller, lost, answered, stopping, or a "
                   "value of the access log's closed field).");
    for (int why = 0; why < HTTP_ENDS; why++) {
        snprintf(labels, sizeof labels, "reason=\"%s\"", http_end_name((enum http_end)why));
        metrics_sample_u64(t, "holdfast_http_connections_closed_total", labels,
                           f->counters.ends[why]);
    }
    metrics_log(t);
    metrics_single(t, "holdfast_access_log_lost_total", "counter",
                   "Access log lines dropped because the disk was too slow.",
                   (double)f->counters.log_lines_lost);
    metrics_single(t, "holdfast_traces_lost_total", "counter",
                   "Traces dropped because the disk was too slow.",
                   (double)f->counters.traces_lost);
    metrics_single(t, "holdfast_http_received_bytes_total", "counter", "Bytes read from callers.",
                   (double)f->counters.bytes_in);
    metrics_single(t, "holdfast_http_sent_bytes_total", "counter", "Bytes written to callers.",
                   (double)f->counters.bytes_out);
    metrics_single(t, "holdfast_http_malformed_total", "counter",
                   "Requests that were malformed or incomplete.",
                   (double)f->counters.requests_refused);
    metrics_family(t, "holdfast_shed_total", "counter",
                   "Requests refused because a limit was reached. Labels: reason (connections, "
                   "requests, buffers or queue for the -max option of that name; class or client "
                   "for a fair share; rate).");
    for (size_t i = 0; i < ARRAY_COUNT(shed); i++) {
        snprintf(labels, sizeof labels, "reason=\"%s\"", shed[i].reason);
        metrics_sample_u64(t, "holdfast_shed_total", labels, shed[i].count);
    }
}

static void write_tls(const struct gateway *g, const struct figures *f, struct text *t)
{
    const struct http_server *s = &g->http;
    if (s->tls == NULL) {
        return;
    }
    metrics_single(t, "holdfast_tls_certificate_expiry_timestamp_seconds", "gauge",
                   "When the certificate in use expires.",
                   (double)tls_server_expires_ms(s->tls) / 1000);
    metrics_single(
        t, "holdfast_tls_certificate_expires_soon", "gauge",
        "1 when less than a fifth of the certificate's lifetime, and less than 14 days, remain.",
        tls_server_expires_soon(s->tls) ? 1 : 0);
    metrics_single(t, "holdfast_tls_certificate_reload_failed", "gauge",
                   "1 when the certificate's files have changed and cannot be used.",
                   tls_server_reload_failed(s->tls) || g->board->certificate_failed ? 1 : 0);
    metrics_family(t, "holdfast_tls_handshakes_total", "counter",
                   "Completed TLS handshakes. Labels: kind (full, resumed).");
    metrics_sample_u64(t, "holdfast_tls_handshakes_total", "kind=\"full\"",
                       f->counters.handshakes_done[0]);
    metrics_sample_u64(t, "holdfast_tls_handshakes_total", "kind=\"resumed\"",
                       f->counters.handshakes_done[1]);
    metrics_single(t, "holdfast_tls_handshakes_waiting", "gauge",
                   "TLS handshakes that wait for CPU time.", (double)f->gauges.handshakes_waiting);
}

static void write_hot_sales(const struct figures *f, struct text *t)
{
    metrics_single(t, "holdfast_hot_sale_answers_total", "counter",
                   "Reads of sales that were answered from this gateway's own copy.",
                   (double)f->counters.hot_sale_answers);
    metrics_single(t, "holdfast_hot_sale_renewals_total", "counter",
                   "Reads sent to nodes to refresh this gateway's copies of sales.",
                   (double)f->counters.hot_sale_renewals);
    metrics_single(
        t, "holdfast_orders_refused_early_total", "counter",
        "Orders refused from this gateway's copy of the sale, without asking the cluster.",
        (double)f->counters.refused_early);
}

static void write_loop(const struct figures *f, struct text *t)
{
    metrics_single(t, "holdfast_loop_lag_seconds", "gauge", "Delay of the event loop's last tick.",
                   (double)f->loop_lag_ns / 1e9);
}

static void write_orders(const struct figures *f, struct text *t)
{
    char labels[64];
    metrics_family(t, "holdfast_orders_total", "counter",
                   "Responses to order requests by result, including replays. Labels: result (OK "
                   "or a refusal code).");
    for (int r = 0; r <= RESULT_MAX; r++) {
        if (f->counters.orders[r] != 0) {
            snprintf(labels, sizeof labels, "result=\"%s\"", result_code((enum result)r));
            metrics_sample_u64(t, "holdfast_orders_total", labels, f->counters.orders[r]);
        }
    }
    metrics_family(t, "holdfast_payment_events_total", "counter",
                   "Signed payment events by outcome, including duplicates. Labels: outcome (paid, "
                   "refund_due, rejected, unmatched, ignored, refunded, pending, failed).");
    for (int o = 0; o < PAYMENT_OUTCOMES; o++) {
        snprintf(labels, sizeof labels, "outcome=\"%s\"",
                 payment_outcome_name((enum payment_outcome)o));
        metrics_sample_u64(t, "holdfast_payment_events_total", labels, f->counters.payments[o]);
    }
    metrics_single(t, "holdfast_payment_ids_reused_total", "counter",
                   "Payments reported again with a different order, amount or currency. If they "
                   "are separate payments, they are not recorded; see the log.",
                   (double)f->counters.payment_ids_reused);
    metrics_single(t, "holdfast_idempotency_replays_total", "counter",
                   "Stored responses returned for a repeated idempotency key.",
                   (double)f->counters.idempotency_replays);
}

static void write_client(const struct gateway *g, const struct figures *f, struct text *t)
{
    metrics_single(t, "holdfast_has_leader", "gauge",
                   "1 when this gateway reaches a leader that is ready.",
                   board_has_leader(g->board) ? 1 : 0);
    metrics_single(t, "holdfast_leader_changes_total", "counter",
                   "Leaders this gateway has followed.", (double)g->board->leader_changes);
    metrics_single(t, "holdfast_proposals_pending", "gauge", "Commands waiting for a response.",
                   (double)f->gauges.commands_pending);
    metrics_single(t, "holdfast_client_submits_total", "counter", "Commands sent to the cluster.",
                   (double)f->counters.submits);
    metrics_single(t, "holdfast_client_frames_total", "counter",
                   "Frames in which commands were sent.", (double)f->counters.frames);
    metrics_single(t, "holdfast_client_retries_total", "counter", "Commands sent again.",
                   (double)f->counters.retries);
    metrics_single(t, "holdfast_client_unknown_total", "counter",
                   "Commands whose outcome stayed unknown.", (double)f->counters.unknown);
}

static void write_workers(const struct board *b, const struct figures *f, struct text *t)
{
    metrics_single(t, "holdfast_workers", "gauge",
                   "Worker processes that are running and responsive.", f->responsive);
    metrics_single(t, "holdfast_worker_replacements_total", "counter",
                   "Workers started to replace one that crashed or hung.", (double)b->replacements);
    board_write_processes(b, f, t);
}

void metrics_get(struct exchange *x)
{
    struct text t = TEXT_INIT;
    struct figures sum;
    board_report(x->gateway);
    board_sum(x->gateway->board, &sum);
    metrics_family(&t, "holdfast_build_info", "gauge",
                   "Always 1; the labels identify the build. Labels: version, program.");
    metrics_sample_u64(&t, "holdfast_build_info",
                       "version=\"" HOLDFAST_VERSION "\",program=\"holdfast-gateway\"", 1);
    write_routes(x->gateway->board, &t);
    write_connections(&sum, &t);
    write_tls(x->gateway, &sum, &t);
    write_hot_sales(&sum, &t);
    write_loop(&sum, &t);
    write_orders(&sum, &t);
    write_client(x->gateway, &sum, &t);
    write_workers(x->gateway->board, &sum, &t);
    out_bytes(&x->http.body, text_cstring(&t), t.len);
    text_close(&t);
    x->content_type = "text/plain; version=0.0.4; charset=utf-8";
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_send(x, 200);
}
