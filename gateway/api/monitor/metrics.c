/* Owns: what this process counts, and its Prometheus page. No user id or order id is ever in a
 * label: routes appear as their patterns. */
#include "gateway/api/monitor/metrics.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/metrics.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/monitor/access_log.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/sale_events.h"
#include "gateway/tls/tls_server.h"

void metrics_init(struct gateway *g)
{
    g->stats = check_calloc(routes_count + 1, sizeof *g->stats);
    for (size_t i = 0; i <= routes_count; i++) {
        histogram_init(&g->stats[i].duration_ns);
    }
}

void metrics_close(struct gateway *g)
{
    free(g->stats);
    g->stats = NULL;
}

static void route_label(size_t i, char *out, size_t size)
{
    if (i == routes_count) {
        snprintf(out, size, "route=\"none\"");
    } else {
        snprintf(out, size, "route=\"%s %s\"",
                 llhttp_method_name((llhttp_method_t)routes[i].method), routes[i].pattern);
    }
}

static void write_routes(const struct gateway *g, struct text *t)
{
    char route[96], labels[128];
    metrics_family(t, "holdfast_http_requests_total", "counter", "Answers by route and status.");
    for (size_t i = 0; i <= routes_count; i++) {
        route_label(i, route, sizeof route);
        for (size_t c = 0; c < http_statuses_count; c++) {
            if (g->stats[i].codes[c] != 0) {
                snprintf(labels, sizeof labels, "%s,code=\"%d\"", route, http_statuses[c].code);
                metrics_sample_u64(t, "holdfast_http_requests_total", labels, g->stats[i].codes[c]);
            }
        }
    }
    metrics_family(t, "holdfast_http_request_duration_seconds", "histogram",
                   "From the first byte of a request to its answer being ready.");
    for (size_t i = 0; i <= routes_count; i++) {
        if (g->stats[i].duration_ns.count != 0) {
            route_label(i, route, sizeof route);
            metrics_histogram_seconds(t, "holdfast_http_request_duration_seconds", route,
                                      &g->stats[i].duration_ns);
        }
    }
}

static void write_connections(const struct gateway *g, struct text *t)
{
    const struct {
        const char *reason;
        uint64_t count;
    } shed[] = {{"connections", g->http.connections_shed},
                {"requests", g->http.requests_shed},
                {"buffers", g->http.buffers_shed},
                {"class", g->admission.refused[ADMISSION_CLASS_FULL]},
                {"client", g->admission.refused[ADMISSION_CLIENT_FULL]},
                {"rate", g->admission.refused[ADMISSION_TOO_FAST]},
                {"queue", g->commands_shed}};
    char labels[64];
    metrics_single(t, "holdfast_http_connections", "gauge", "Open connections.",
                   (double)g->http.connections_count);
    metrics_single(t, "holdfast_http_requests_in_flight", "gauge",
                   "Requests being read, run or answered.", (double)g->http.requests_count);
    metrics_single(t, "holdfast_http_buffered_bytes", "gauge",
                   "Memory that counts against buffers-max.", (double)g->http.buffered_size);
    metrics_family(t, "holdfast_http_requests_admitted", "gauge",
                   "Requests that hold a place, by class.");
    for (int c = 0; c < CLASSES; c++) {
        snprintf(labels, sizeof labels, "class=\"%s\"", request_class_name((enum request_class)c));
        metrics_sample_u64(t, "holdfast_http_requests_admitted", labels,
                           g->admission.class_count[c]);
    }
    metrics_single(t, "holdfast_sale_listeners", "gauge", "Streams of events of sales.",
                   (double)sale_events_listeners(g->sale_events));
    metrics_family(t, "holdfast_http_connections_closed_total", "counter",
                   "Connections that ended, by the reason.");
    for (int why = 0; why < HTTP_ENDS; why++) {
        snprintf(labels, sizeof labels, "reason=\"%s\"", http_end_name((enum http_end)why));
        metrics_sample_u64(t, "holdfast_http_connections_closed_total", labels, g->http.ends[why]);
    }
    metrics_single(t, "holdfast_access_log_lost_total", "counter",
                   "Lines left out of the access log because the disk was too slow.",
                   (double)access_log_lost(g->access_log));
    metrics_single(t, "holdfast_traces_lost_total", "counter",
                   "Traces left out of the trace file because the disk was too slow.",
                   (double)tracing_lost(g->tracing));
    metrics_single(t, "holdfast_http_received_bytes_total", "counter", "Bytes read from callers.",
                   (double)g->http.bytes_in);
    metrics_single(t, "holdfast_http_sent_bytes_total", "counter", "Bytes written to callers.",
                   (double)g->http.bytes_out);
    metrics_single(t, "holdfast_http_malformed_total", "counter",
                   "Requests that could not be parsed or did not arrive whole.",
                   (double)g->http.requests_refused);
    metrics_family(t, "holdfast_shed_total", "counter",
                   "Requests refused because a limit was reached.");
    for (size_t i = 0; i < ARRAY_COUNT(shed); i++) {
        snprintf(labels, sizeof labels, "reason=\"%s\"", shed[i].reason);
        metrics_sample_u64(t, "holdfast_shed_total", labels, shed[i].count);
    }
}

static void write_tls(const struct gateway *g, struct text *t)
{
    const struct http_server *s = &g->http;
    if (s->tls == NULL) {
        return;
    }
    metrics_single(t, "holdfast_tls_certificate_expiry_timestamp_seconds", "gauge",
                   "When the certificate in use expires.",
                   (double)tls_server_expires_ms(s->tls) / 1000);
    metrics_single(t, "holdfast_tls_certificate_expires_soon", "gauge",
                   "1 when less than a fifth of its lifetime, and less than 14 days, remain.",
                   tls_server_expires_soon(s->tls) ? 1 : 0);
    metrics_single(t, "holdfast_tls_certificate_reload_failed", "gauge",
                   "1 when the certificate's files have changed and cannot be used.",
                   tls_server_reload_failed(s->tls) ? 1 : 0);
    metrics_family(t, "holdfast_tls_handshakes_total", "counter", "Completed TLS handshakes.");
    metrics_sample_u64(t, "holdfast_tls_handshakes_total", "kind=\"full\"", s->handshakes_done[0]);
    metrics_sample_u64(t, "holdfast_tls_handshakes_total", "kind=\"resumed\"",
                       s->handshakes_done[1]);
    metrics_single(t, "holdfast_tls_handshakes_waiting", "gauge",
                   "TLS handshakes that wait for CPU time.", (double)s->handshakes.waiting_count);
}

static void write_hot_sales(const struct gateway *g, struct text *t)
{
    uint64_t answers, renewals;
    hot_sales_count(g->hot_sales, &answers, &renewals);
    metrics_single(t, "holdfast_hot_sale_answers_total", "counter",
                   "Reads of sales that were answered from this gateway's own copy.",
                   (double)answers);
    metrics_single(t, "holdfast_hot_sale_renewals_total", "counter",
                   "Reads at nodes to renew these copies.", (double)renewals);
    metrics_single(t, "holdfast_orders_refused_early_total", "counter",
                   "Orders that were refused by these copies, without asking the cluster.",
                   (double)g->refused_early);
}

static void write_loop(const struct gateway *g, struct text *t)
{
    metrics_single(t, "holdfast_loop_lag_seconds", "gauge",
                   "How late the last tick of the loop was.", (double)g->http.loop_lag_ns / 1e9);
}

static void write_orders(const struct gateway *g, struct text *t)
{
    char labels[64];
    metrics_family(t, "holdfast_orders_total", "counter",
                   "Answers to placed orders by result, replays included.");
    for (int r = 0; r <= RESULT_MAX; r++) {
        if (g->orders[r] != 0) {
            snprintf(labels, sizeof labels, "result=\"%s\"", result_code((enum result)r));
            metrics_sample_u64(t, "holdfast_orders_total", labels, g->orders[r]);
        }
    }
    metrics_family(t, "holdfast_payment_events_total", "counter",
                   "Signed payment events by outcome, repeated ones included.");
    for (int o = 0; o < PAYMENT_OUTCOMES; o++) {
        snprintf(labels, sizeof labels, "outcome=\"%s\"",
                 payment_outcome_name((enum payment_outcome)o));
        metrics_sample_u64(t, "holdfast_payment_events_total", labels, g->payments[o]);
    }
    metrics_single(t, "holdfast_payment_ids_reused_total", "counter",
                   "Payments that were reported again with another order, amount or currency, and "
                   "are recorded nowhere if they are other money: the log names them.",
                   (double)g->payment_ids_reused);
    metrics_single(t, "holdfast_idempotency_replays_total", "counter",
                   "Repeated answers to a repeated key.", (double)g->idempotency_replays);
}

static void write_client(const struct gateway *g, struct text *t)
{
    struct client_info info;
    client_get_info(g->client, &info);
    metrics_single(t, "holdfast_has_leader", "gauge",
                   "1 when this gateway reaches a leader that serves.", info.leader_serves ? 1 : 0);
    metrics_single(t, "holdfast_leader_changes_total", "counter",
                   "Leaders this gateway has followed.", (double)info.leader_changes_total);
    metrics_single(t, "holdfast_proposals_pending", "gauge", "Commands that are not answered yet.",
                   (double)(info.queued + info.in_flight));
    metrics_single(t, "holdfast_client_submits_total", "counter", "Commands sent to the cluster.",
                   (double)info.submits_total);
    metrics_single(t, "holdfast_client_frames_total", "counter",
                   "Frames in which commands were sent.", (double)info.frames_total);
    metrics_single(t, "holdfast_client_retries_total", "counter", "Commands sent again.",
                   (double)info.retries_total);
    metrics_single(t, "holdfast_client_unknown_total", "counter",
                   "Commands whose outcome stayed unknown.", (double)info.unknown_total);
}

void metrics_get(struct exchange *x)
{
    struct text t = TEXT_INIT;
    metrics_family(&t, "holdfast_build_info", "gauge", "Version.");
    metrics_sample_u64(&t, "holdfast_build_info",
                       "version=\"" HOLDFAST_VERSION "\",program=\"holdfast-gateway\"", 1);
    write_routes(x->gateway, &t);
    write_connections(x->gateway, &t);
    write_tls(x->gateway, &t);
    write_hot_sales(x->gateway, &t);
    write_loop(x->gateway, &t);
    write_orders(x->gateway, &t);
    write_client(x->gateway, &t);
    metrics_process(&t);
    out_bytes(&x->http.body, text_cstring(&t), t.len);
    text_close(&t);
    x->content_type = "text/plain; version=0.0.4; charset=utf-8";
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_send(x, 200);
}
