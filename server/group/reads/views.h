/* views: reads of the state machine as messages of the node protocol.
 *
 * What it owns: the translation of engine views into protobuf. What it refuses: to wait; whoever
 * calls has made sure that this node has applied enough (read_requests.h). */
#ifndef SERVER_VIEWS_H
#define SERVER_VIEWS_H

#include <stdbool.h>

#include "engine/views.h"
#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

#define VIEWS_LIST_LIMIT_DEFAULT 100
#define VIEWS_LIST_LIMIT_MAX     500

/* Answers a get_*, list_*, marked_digest or check_invariants request from what the engine holds
 * now: sets status, message, index, time_ms, next_cursor and body of `response`, which the caller
 * has initialized. What it points to lives in the arena. Returns false, response untouched, when
 * the request is of another kind. NOT_FOUND and MALFORMED are answers. */
bool views_answer(struct engine *e, const Holdfast__Request *request, Holdfast__Response *response,
                  struct arena *arena);

/* Which orders a List asks for, but for its cursor. Its texts borrow from the list. */
struct order_filter views_order_filter(const Holdfast__List *list);
/* Makes these messages the body of the response: one that has only a list of `items`. */
void views_put_list(Holdfast__Response *response, Holdfast__Response__BodyCase body, void **items,
                    size_t count, struct arena *arena);
/* Makes these orders the body of the response. What it points to lives in the arena. */
void views_put_orders(const struct order_view *const *orders, size_t count,
                      Holdfast__Response *response, struct arena *arena);

/* What one user needs to know about one sale, as the body of the response. order: the one that matters to them,
 * or NULL; it lives as long as the response. */
struct buyer_request {
    struct str sale, user;
    bool without_sale;
};
void views_put_buyer(struct engine *e, const struct buyer_request *b, Holdfast__Order *order,
                     Holdfast__Response *response, struct arena *arena);

#endif
