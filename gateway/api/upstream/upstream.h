/* upstream: the way to the cluster, for handlers. A command or a read, one at a time for an exchange, and one callback
 * with what became of it. Usually that sees success only: everything else is answered here. With UPSTREAM_ALL it sees
 * every outcome, takes up those that mean something special, and leaves the others to upstream_succeeded or
 * upstream_found.
 *
 * Above it: claims.h, for commands by which users take part in sales; precondition.h. */
#ifndef GATEWAY_UPSTREAM_H
#define GATEWAY_UPSTREAM_H

#include "gateway/api/exchange.h"

enum upstream_how {
    UPSTREAM_ALL = 1, /* done sees failures, too */
    UPSTREAM_REPEATABLE =
        2, /* of a command without a key: done notices when an attempt without an answer had succeeded */
    UPSTREAM_NEWEST =
        4, /* of a read: what is there now, whatever the query says. The leader answers */
    UPSTREAM_BESIDE = 8, /* of a read: upstream_read_beside */
    UPSTREAM_SHORT =
        16, /* of a read that waits for more than it needs; nobody but upstream_read.c says so */
    UPSTREAM_AFTER = 32, /* of a read: of a state no older than x->log_index */
};

/* ---- commands ---- */

/* Encodes the command and submits it, with the exchange's key and scope unless the command brings its own. Its texts
 * may lie in the exchange's last command. done gets the decoded command, whose texts lie in the exchange, and the reply
 * of the engine; with UPSTREAM_ALL also refusals, and NULL instead of a reply: x->command.outcome tells why. */
void upstream_submit_how(struct exchange *x, struct command *c, unsigned how,
                         exchange_reply_cb done);
static inline void upstream_submit(struct exchange *x, struct command *c, exchange_reply_cb done)
{
    upstream_submit_how(x, c, 0, done);
}

/* For done with UPSTREAM_ALL. False after answering: the command was refused, or has no reply. */
bool upstream_succeeded(struct exchange *x, const struct command *c, const struct reply *r);
/* The part of it for who answers refusals in words of its own: what the answer's head says of the command. */
void upstream_put_fields(struct exchange *x, const struct command *c, const struct reply *r);

/* A done for what has nothing to tell: 204. */
void upstream_answer_done(struct exchange *x, const struct command *c, const struct reply *r);

/* What it means that a command has no reply: for those that go to the client themselves. */
struct upstream_refusal {
    enum problem problem;
    const char *detail;
    uint64_t retry_after_ms; /* 0: none is named */
};
struct upstream_refusal upstream_explain(const struct gateway *g, enum client_outcome outcome,
                                         uint64_t retry_after_ms, const uint8_t *command,
                                         size_t command_size);

/* Answers what became of a command or a read that has no reply. */
void upstream_answer_outcome(struct exchange *x, enum client_outcome outcome,
                             uint64_t retry_after_ms);

/* Later reads have what the caller is told of a command. */
void upstream_note_write(const struct exchange *x, const struct command *c, const struct reply *r);

/* ---- reads: upstream_read.c ---- */

/* Asks a node, with the consistency that the query names; without one, the answer has all that this gateway has
 * answered before. done gets what was asked for: the body that belongs to the request, of a GET_… with one item. With
 * UPSTREAM_ALL, it gets refusals, too, and NULL if no node has answered. */
void upstream_read(struct exchange *x, Holdfast__Request__BodyCase what, void *message,
                   unsigned how, exchange_response_cb done);
/* For a request that waits before its read. False after refusing the consistency that the query names. */
bool upstream_check_consistency(struct exchange *x);
/* For calls that no exchange makes. */
Holdfast__Request upstream_request(Holdfast__Request__BodyCase what, void *message);

/* Reads a sale at any node, for a copy that many are shown. Returns whether done will be called. */
bool upstream_ask_sale(struct gateway *g, struct client_call *call, char *sale,
                       client_call_cb done);
/* What such an answer says. False: no node could tell. *sale is NULL if there is none. */
bool upstream_take_sale(enum client_outcome outcome, const Holdfast__Response *response,
                        const Holdfast__Sale **sale);

/* The same for what the path names. what: HOLDFAST__REQUEST__BODY_GET_… */
void upstream_get(struct exchange *x, Holdfast__Request__BodyCase what, unsigned how,
                  exchange_response_cb done);

/* For done with UPSTREAM_ALL. False after answering: there is not what was asked for, or nobody could tell. */
bool upstream_found(struct exchange *x, const Holdfast__Response *response);
static inline bool upstream_is_there(const Holdfast__Response *response)
{
    return response != NULL && response->status == HOLDFAST__STATUS__STATUS_OK;
}
static inline bool upstream_is_absent(const Holdfast__Response *response)
{
    return response != NULL && response->status == HOLDFAST__STATUS__STATUS_NOT_FOUND;
}

/* For an answer that is complete without it: what has become of an order since. done sees every outcome, soon. */
void upstream_read_beside(struct exchange *x, uint64_t order, exchange_response_cb done);

#endif
