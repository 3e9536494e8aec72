/* session: the node's listener, and an authenticated link of a gateway, a tool or a peer. */
#ifndef SERVER_SESSION_H
#define SERVER_SESSION_H

#include <sys/queue.h>

#include "net/link/link.h"
#include "server/group/group.h"

#define NODE_SESSIONS_MAX        4096
#define NODE_FRAME_SIZE_MAX      (1u << 20) /* of a request */
#define NODE_OUTPUT_SIZE_MAX     (64u << 20)
#define NODE_SESSION_IDLE_MS     30000
#define NODE_SUBMIT_COMMANDS_MAX 4096 /* in one frame */

struct node;

struct session {
    struct requester requester; /* who waits for an answer keeps the memory, not the link */
    struct node *node;
    struct link *link;          /* NULL: gone */
    uint32_t rights;            /* of its credential; 0: it is not open yet, or was revoked */
    uint64_t revocations;       /* that were looked at */
    struct report *report;      /* reports.h; NULL: it is no gateway's */
    uint32_t format_newest;     /* that its program reads; 0: it has not asked for the status yet */
    const char *service;        /* see session_note_service; NULL: it is a node or a current tool */
    LIST_ENTRY(session) beside; /* among the services */
};

struct sessions;
/* Listens. NULL after logging. */
struct sessions *sessions_create(struct node *n);
/* The cluster's key of links that are made from now on. */
void sessions_set_key(struct sessions *all, const struct link_keys *keys);
/* Ends all links; then done. */
void sessions_close(struct sessions *all, void (*done)(void *ctx), void *ctx);
void sessions_destroy(struct sessions *all); /* closed, and nobody waits for an answer */
uint32_t sessions_count(const struct sessions *all);
/* Of these, those that have only the cluster's key. from: an address of one of them. */
uint32_t sessions_shared_key(const struct sessions *all, const char **from);

/* Answers with a status alone: group_respond_status. */
void session_respond_status(struct session *s, uint64_t id, Holdfast__Status status,
                            const char *message);
/* Whether the session's program does not know the cluster's data format. It would misread replies, and would not say which fields
 * a request omits, so it gets only the node's status. */
bool session_is_outdated(const struct session *s);
/* Marks the session as that of a service or of an outdated program, whose release delays the raise of the data format.
 * kind is a literal such as "gateway". */
void session_note_service(struct session *s, const char *kind);
/* group_host.find_older_service */
bool session_find_older_service(void *node, uint32_t format, char *name, size_t size);
/* The callback of the group for a Submit. ctx is the node. */
void session_answered(void *node, struct submit_work *work);

#endif
