/* gateway: what the parts of the API share. One loop, one thread, one of these. */
#ifndef GATEWAY_GATEWAY_H
#define GATEWAY_GATEWAY_H

#include "base/histogram.h"
#include "gateway/admission/admission.h"
#include "gateway/admission/forwarded.h"
#include "gateway/api/forward/forward.h"
#include "gateway/api/request/cors.h"
#include "gateway/api/sales/checkout.h"
#include "gateway/api/sales/pace.h"
#include "gateway/api/sales/sales_shown.h"
#include "gateway/api/shared_state.h"
#include "gateway/api/upstream/log_watch.h"
#include "gateway/api/upstream/refusal_note.h"
#include "gateway/api/upstream/wait.h"
#include "gateway/auth/auth.h"
#include "gateway/http/http_exchange.h"
#include "gateway/http/http_server.h"
#include "gateway/http/listener.h"
#include "net/webhook.h"
#include "proto/command/reply.h"

struct access_log;
struct board;
struct claims;
struct client;
struct cluster_watch;
struct hot_sales;
struct list_queue;
struct order_history;
struct sale_events;
struct pages;
struct tracing;

enum listener_kind {
    LISTENER_PUBLIC,
    LISTENER_ADMIN,
    LISTENER_MONITORING,
    LISTENER_REDIRECT,
    LISTENERS
};

const char *listener_kind_name(enum listener_kind kind); /* "admin" */

/* What became of a payment event. */
enum payment_outcome {
    PAYMENT_PAID,       /* the order is paid */
    PAYMENT_REFUND_DUE, /* it came too late: to be returned */
    PAYMENT_REJECTED,   /* the order cannot take it: to be returned */
    PAYMENT_UNMATCHED,  /* there is no such order: to be returned */
    PAYMENT_IGNORED,    /* it brings no money */
    PAYMENT_REFUNDED,   /* money went back */
    PAYMENT_PENDING,    /* it is under way */
    PAYMENT_FAILED,     /* it is not any more */
    PAYMENT_OUTCOMES
};
const char *payment_outcome_name(enum payment_outcome o); /* "refund_due" */

struct route_stats {
    size_t answer_size; /* of the largest ones of late */
    struct histogram duration_ns;
    uint64_t codes[HTTP_STATUSES_MAX]; /* by place in http_statuses */
};

struct gateway {
    struct http_server http;
    struct listener listeners[LISTENERS]; /* by enum listener_kind */
    struct client *client;
    struct shared_state *shared; /* NULL before gateway_start: it makes one for a single worker */
    unsigned worker, workers;    /* this one, from 0, and how many there are; set with shared */
    bool owns_shared;
    uint64_t wait_ms;         /* for an outcome, unless Prefer: wait says otherwise: 504 */
    uint64_t wait_max_ms;     /* what Prefer: wait and ?wait may ask for */
    uint32_t credential_kind; /* enum credential_kind; 0: it has the cluster key */
    struct api_keys keys;
    struct user_tokens tokens;
    struct auth_cache *auth_cache;
    struct webhook_secrets payment_secrets;
    struct checkout checkout;        /* where buyers pay */
    struct cors cors[LISTENERS];     /* by enum listener_kind */
    struct admission admission;      /* places is set before gateway_start */
    struct networks header_proxies;  /* they begin connections with a PROXY protocol header */
    struct networks trusted_proxies; /* they tell the client's address, … */
    enum http_field client_field;    /* … in this field */
    const char *acme_dir;            /* NULL: the redirect listener serves no challenges */
    char hsts[32];                   /* the value of Strict-Transport-Security; empty: none */

    struct forward forward;
    struct waits waits;
    struct log_watch log_watch;
    struct waiters index_reads; /* reads with ?min_index; waking them ends their wait */
    struct hot_sales *hot_sales;
    struct list_queue *list_queue;
    struct claims *claims;
    struct sale_events *sale_events;
    struct rejections *rejections;
    struct cluster_watch *cluster_watch;
    struct order_history *order_history;
    struct pace pace;              /* of buyers' pages */
    struct access_log *access_log; /* NULL: none; opened and closed by the owner */
    struct pages *pages; /* gateway/pages/server/pages.h; made and destroyed by the owner */
    struct tracing *tracing;
    char request_id_prefix[17];
    uint64_t request_id_next;

    struct board *board; /* set by the owner of several workers; otherwise gateway_start makes it */
    struct route_stats *stats; /* by route_number, then ROUTE_NUMBER_FORWARD */
    uint64_t idempotency_replays, orders[RESULT_MAX + 1];
    uint64_t refused_early;              /* of these: early_refusal.h */
    uint64_t payments[PAYMENT_OUTCOMES]; /* reports, by enum payment_outcome */
    uint64_t payment_ids_reused;         /* for another order, amount or currency */
    uint64_t commands_shed;              /* refused because the queue to the leader was full */

    uint64_t catalogues[256]; /* hashes of sales that are known to be one: catalogue_check.h */
};

/* Prepares everything that has a lifetime, but the client. http.loop, the limits and the secrets
 * are set. */
void gateway_start(struct gateway *g);
/* The process is to end: who waits for something to happen is answered now. */
void gateway_drain(struct gateway *g);
/* Closes the connections that wait for nothing, and those whose answer has no end. After gateway_drain, again and
 * again until none is left. */
void gateway_end_connections(struct gateway *g);
/* Requests that still wait for something are never answered. Before http_server_close. */
void gateway_close(struct gateway *g);
/* Frees the rest, after the loop has run once more. */
void gateway_free(struct gateway *g);

#endif
