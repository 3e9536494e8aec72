/* exchange: what the API adds to a request and its answer: route, caller, parameters, the command
 * that goes to the cluster. It begins with the HTTP server's part, `http`, which has the bytes.
 * Embedded memory fits the requests of the hot path, so that placing an order allocates nothing
 * here.
 *
 * Lifetime: gateway/http/http_exchange.h has the rule. Besides the connection these hold an
 * exchange:
 *     HELD_BY_SUBMIT    a command is on its way, also after a 202, also when the caller vanished
 *     HELD_BY_CALL      a read is on its way
 *     HELD_BY_WAIT      it waits for a time or an event: wait.h
 *     HELD_BY_CALLBACK  one of these three has ended and the code behind it runs */
#ifndef GATEWAY_EXCHANGE_H
#define GATEWAY_EXCHANGE_H

#include "gateway/api/gateway.h"
#include "gateway/api/handlers/stock_count.h"
#include "gateway/api/upstream/author.h"
#include "gateway/http/http_exchange.h"
#include "net/client/client.h"
#include "proto/json/json_read.h"
#include "proto/json/json_write.h"
#include "proto/limits.h"
#include "proto/problem/problem.h"

#define EXCHANGE_PARAMS_MAX     2
#define EXCHANGE_QUERY_MAX      12
#define EXCHANGE_TEXT_SIZE      (HTTP_TARGET_SIZE_MAX + 16)
#define EXCHANGE_COMMAND_INLINE 1536
#define REQUEST_ID_SIZE_MAX     128

struct command;
struct count_batch;
struct exchange;
struct forward_call;
struct rendering;
struct route;
struct sale_edit;
struct trace;

typedef void (*exchange_reply_cb)(struct exchange *x, const struct command *c,
                                  const struct reply *reply);
typedef void (*exchange_response_cb)(struct exchange *x, const Holdfast__Response *response);

/* A command on its way to the cluster: upstream.h. */
struct exchange_command {
    uint8_t *bytes;  /* encoded; lent to the client while HELD_BY_SUBMIT */
    size_t size;     /* 0: none was submitted yet */
    unsigned how;    /* enum upstream_how */
    bool repeatable; /* without an outcome it is submitted again */
    enum client_outcome outcome;
    exchange_reply_cb done;
    /* Sees a refusal first: claims.c, precondition.c. True: it goes on by itself. NULL: nobody does. */
    bool (*on_refusal)(struct exchange *x, const struct reply *reply);
    struct client_submit submit;
};

/* A read on its way. */
struct exchange_read {
    unsigned how;
    enum client_outcome outcome;
    Holdfast__Request__BodyCase what;
    exchange_response_cb done;
    struct client_call call;
};

/* A request in list_queue.h. */
struct list_turn {
    uint32_t limit;
    uint64_t reads_before; /* that had begun at its arrival, or before its own read */
    void (*read)(struct exchange *x);
};

enum {
    HELD_BY_SUBMIT = HTTP_HELD_BY_OWNER,
    HELD_BY_CALL = HTTP_HELD_BY_OWNER << 1,
    HELD_BY_WAIT = HTTP_HELD_BY_OWNER << 2,
    HELD_BY_CALLBACK = HTTP_HELD_BY_OWNER << 3,
};

struct exchange {
    struct http_exchange http;
    struct gateway *gateway;

    /* what was asked */
    const struct route *route; /* NULL: met none */
    struct caller caller;
    struct str params[EXCHANGE_PARAMS_MAX]; /* decoded, NUL-terminated, of the right syntax */
    uint64_t order_id;                      /* of a param {order} */
    size_t query_count;                     /* used of query */
    struct str key;                         /* Idempotency-Key without quotes; empty: none */
    struct str scope;                       /* whose key it is */
    bool content_open; /* a chunked request: whether it has a body is not known yet */
    /* By If-Match or If-None-Match of a write; COMMAND_VERSION_ANY: any, 0: it must not exist. */
    uint64_t expected_version;
    uint64_t if_version; /* the same, for the next command: precondition.h; 0: none */
    bool respond_async;
    bool wait_given;
    uint64_t wait_ms;

    /* a refusal found in the head, answered when the message is complete */
    enum problem refusal;
    const char *refusal_field, *refusal_detail;
    unsigned allow; /* methods, for 405: see route.c */

    struct admission_ticket ticket;
    enum webhook_result signature;     /* of a payment event; set by admit_request */
    uint8_t client[PEER_ADDRESS_SIZE]; /* its address, behind proxies, too */

    /* what the answer says, besides its body */
    enum problem problem; /* that is answered; or none */
    bool replayed;
    uint64_t log_index;          /* 0: nothing of the state is in it */
    uint64_t shown_index;        /* parts of it may be as new as this */
    bool varies_by_encoding;     /* another Accept-Encoding may get another answer */
    bool varies_by_language;     /* another Accept-Language, too */
    const char *content_type;    /* NULL: application/json */
    struct rendering *rendering; /* that the body is lent from; or NULL */

    /* on its way to the answer */
    uint64_t deadline_ms; /* by then the cluster must have answered */
    struct wait wait;
    struct forward_call *forward_call; /* or NULL */
    struct order_request_slot
        *tracked;          /* the command's outcome is kept for whoever asks; or NULL */
    unsigned claims_tries; /* how often the cluster has asked for claims: claims.h */
    bool wishes_less;      /* no node had in time all that a read wished for */

    /* kept by handlers */
    json_t *document;             /* the body, parsed: body.h; or NULL */
    const struct sale_edit *edit; /* of a request that changes a part of a sale: sale_edit.h */
    uint64_t deadline_poll_ms;    /* of a long poll */
    uint16_t faults;              /* of a payment event: enum payment_fault, several */
    bool catalogues_checked;      /* catalogue_check.h */

    struct trace *trace; /* trace.h; NULL: it is not traced */

    /* From here on nothing is cleared: it is large, and written before it is read. */
    struct exchange_command command;
    struct exchange_read read;
    struct author author;
    struct stock_count count;
    union {
        struct stock_retry count_retry;
        struct reply not_on_hand; /* the refusal of a shipment, while its SKU is read */
    };
    struct count_batch *count_batch;
    union {
        struct json_fault fault;    /* the first in the body */
        struct list_turn list_turn; /* A list has no body. */
    };
    char scope_text[SCOPE_SIZE_MAX + 1];
    struct {
        struct str name, value; /* decoded, NUL-terminated */
        struct str raw;         /* the value as it was sent */
    } query[EXCHANGE_QUERY_MAX];
    char refusal_memory[384]; /* for a refusal_field and refusal_detail that name what was sent */
    char request_id[REQUEST_ID_SIZE_MAX];
    uint32_t request_id_size;
    char text[EXCHANGE_TEXT_SIZE]; /* of params and query */
    uint8_t command_memory[EXCHANGE_COMMAND_INLINE];
};

static inline struct exchange *exchange_of(struct http_exchange *http)
{
    return container_of(http, struct exchange, http);
}

/* Whether the request is for the service of forward.h. It then has no route. */
static inline bool exchange_is_forwarded(const struct exchange *x)
{
    return x->ticket.class == CLASS_FORWARD || x->ticket.class == CLASS_FORWARD_EVENTS;
}

static inline void exchange_hold(struct exchange *x, unsigned holder)
{
    http_exchange_hold(&x->http, holder);
}

static inline void exchange_release(struct exchange *x, unsigned holder)
{
    http_exchange_release(&x->http, holder);
}

/* What `holder` waited for has come: it releases the exchange, which may be held by it again, and
 * lives until exchange_leave at least. */
static inline void exchange_enter(struct exchange *x, unsigned holder)
{
    exchange_hold(x, HELD_BY_CALLBACK);
    exchange_release(x, holder);
}

static inline void exchange_leave(struct exchange *x)
{
    exchange_release(x, HELD_BY_CALLBACK);
}

/* Frees what did not fit into command_memory. */
void exchange_free_command(struct exchange *x);

/* The decoded value of a query parameter; ptr NULL when it was not given. */
struct str exchange_query(const struct exchange *x, const char *name);

#endif
