/* client: the node protocol's side of those who ask: gateway, CLI, load generator, a node that
 * installs.
 *
 * What it owns: one link to every node it knows (given endpoints, and members it learns of), who
 * leads, the bounded queue of commands, every retry. What it refuses: to invent an idempotency key,
 * to say "failed" of what may have happened, to wait past the caller's deadline.
 *
 * Happy path: client_submit → queue → at the end of the loop's iteration all queued commands leave
 * in one Submit frame to the leader (at most `window_frames` unanswered; while the window is full
 * commands gather) → one Response → one callback a command. client_call → its own frame to the node
 * asked for.
 *
 * Following the leader: NOT_LEADER answers carry a hint; NodeStatus is asked of every node every
 * CLIENT_POLL_MS, and every CLIENT_POLL_FAST_MS (with reconnects at that pace too) while no leader
 * is known or the leader owes an answer for longer than CLIENT_SUSPECT_MS. A broken link to the
 * leader means that none is known, at once.
 *
 * A leader that this client does not hear for CLIENT_DETOUR_MS, while another node does (the network between is cut):
 * that node passes on what is for the leader, until the leader is heard again. What has no idempotency key and was sent
 * to the leader before waits for its answer.
 *
 * Reads that may go to any node all go to one, the reader, and to another one when it fails: followers are a little
 * apart, and who asked them in turn would see changes come and go. The reader fails when it owes its status (it may be
 * frozen), lacks what another one had a second ago, or lets a read wait for what others have (it is cut off from them,
 * or catches up). Reads on their way there are sent again to the next one. If there is no other, it is asked all the
 * same.
 *
 * No such read is older than what the caller has shown already: client_show_index.
 *
 * Retries, only inside the deadline:
 *     NOT_LEADER, BUSY            nothing happened: sent again
 *     LOW_SPACE, ON_HOLD          nothing happened: told at once (CLIENT_UNKNOWN after an attempt
 *                                 that may have happened)
 *     OUTCOME_UNKNOWN, link lost  may have happened: sent again if the command has an idempotency
 *                                 key (the key makes it safe), else CLIENT_UNKNOWN at once
 *     deadline                    CLIENT_UNKNOWN if any attempt may have happened, else
 *                                 CLIENT_QUEUE_FULL or CLIENT_NO_LEADER
 * A command that went out again after a lost answer may come back with REPLY_REPLAYED: its own
 * echo.
 *
 * Everything runs on the loop's thread. No callback is made from within a call into the client. */
#ifndef PROTO_CLIENT_H
#define PROTO_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/text.h"
#include "base/timer_heap.h"
#include "net/link/link.h"
#include "proto/node.pb-c.h"
#include "proto/node/submit_times.h"

#define CLIENT_NODES_MAX          16
#define CLIENT_ADDRESS_SIZE       64 /* of "host:port" with its NUL */
#define CLIENT_TROUBLE_SIZE       160
#define CLIENT_POLL_MS            250
#define CLIENT_POLL_FAST_MS       15
#define CLIENT_SILENCE_MS         2500 /* a leader that is silent so long is none for probes */
#define CLIENT_SUSPECT_MS         150
#define CLIENT_DETOUR_MS          1000 /* longer than an election: a dead leader is replaced */
#define CLIENT_FRAME_COMMANDS_MAX 1024 /* joined into one Submit */
#define CLIENT_FRAME_SIZE_MAX     (8u << 20) /* of one answer */

struct client;
struct command;
struct command_author;
struct reply;
struct client_node;

struct client_config {
    uv_loop_t *loop;
    /* "host:port", [v6]:port; 1..CLIENT_NODES_MAX. Names are looked up at each attempt. Copied. Any one that
     * answers is enough: the others are learned. */
    const char *const *endpoints;
    size_t endpoints_count;
    struct link_keys keys;                    /* link_read_keys */
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE]; /* all zero: accepts any */
    uint64_t node_id;                         /* 0: not a node */
    const char *
        person; /* who uses it, for the audit log: of all it sends; "": whose credential it is. Copied;
                           * NULL: it acts for others */
    uint32_t queue_commands_max; /* submits not yet answered, in flight included; 0: 65536 */
    uint32_t window_frames;      /* Submit frames in flight to the leader; 0: 16 */
    bool fixed_endpoints;        /* true: do not learn further members */
    bool direct;                 /* true: asks no node to pass on what is for the leader */
    bool silent; /* true: nodes that cannot be reached are not worth a line in the log */
};

enum client_outcome {
    CLIENT_OK = 0,
    /* nothing happened: the queue here, or the leader's until the deadline, is full */
    CLIENT_QUEUE_FULL,
    /* nothing happened: no leader (or the node asked for) could be reached in time */
    CLIENT_NO_LEADER,
    CLIENT_UNKNOWN,   /* may or may not have happened: ask again with the same key */
    CLIENT_MALFORMED, /* nothing happened: the node does not take these bytes */
    CLIENT_LOW_SPACE, /* nothing happened: the leader's disk is short of space */
    CLIENT_ON_HOLD,   /* nothing happened: the cluster was restored and has not resumed selling */
    /* nothing happened: the nodes' program is older, or the format that the command belongs to is
     * not in force (proto/format.h) */
    CLIENT_UNSUPPORTED,
    CLIENT_FORBIDDEN, /* nothing happened: this program's credential does not allow it */
    CLIENT_CLOSED,    /* nothing happened: the client was destroyed */
};
const char *client_outcome_name(enum client_outcome o); /* "no_leader" */

/* Starts connecting. Returns 0, or -1 after logging which endpoint is not an address. */
int client_create(const struct client_config *config, struct client **c);

/* The keys of connections that are made from now on. If the credential is another one, open connections are replaced
 * too, and no request fails for it. A node that does not accept the new credential keeps its connection. */
void client_set_key(struct client *c, const struct link_keys *keys);

/* For a gateway: what every node gets to know from now on (proto/node/gateway_report.h). Copied.
 * with_contacts: the client adds its endpoints. */
void client_set_report(struct client *c, const Holdfast__GatewayReport *report, bool with_contacts);

/* Ends every pending request (CLIENT_UNKNOWN where it may have happened, else CLIENT_CLOSED; from
 * within this call), closes all links; done is called on the loop when nothing is left. */
void client_destroy(struct client *c, void (*done)(void *ctx), void *ctx);

/* ---- commands ---- */

struct client_submit;
/* reply: only with CLIENT_OK; lent until return. The request may be reused or freed in the
 * callback. With CLIENT_QUEUE_FULL req->retry_after_ms is an estimate of when there is room, with
 * CLIENT_LOW_SPACE of when to look again. */
typedef void (*client_submit_cb)(struct client_submit *req, enum client_outcome outcome,
                                 const struct reply *reply);
struct client_frame;
/* Where the time of a command went; in uv_hrtime, and by the node's own clock. */
struct client_trace {
    uint64_t sent_ns, answered_ns; /* of the last attempt; 0: there was none */
    struct submit_times node;      /* all 0: it did not say */
};
struct client_submit { /* caller's memory, until the callback */
    client_submit_cb cb;
    uint32_t retry_after_ms;
    /* private */
    const uint8_t *command;
    uint32_t size;
    bool keyed, maybe, busy;
    uint32_t slot;
    struct timer deadline;
    uint64_t not_before_ms;              /* 0: it waits for a frame */
    struct client_frame *frame;          /* NULL: not in flight */
    struct client_trace *trace;          /* NULL: nobody asks */
    const struct command_author *author; /* NULL: the node that takes it knows enough */
    TAILQ_ENTRY(client_submit) beside;
};

/* Queues one encoded command (command_encode). Its bytes are lent until the callback. deadline_ms:
 * in uv_now(loop) time. Returns CLIENT_OK, and the callback follows, once, at the deadline at the
 * latest; or CLIENT_QUEUE_FULL (req->retry_after_ms is set), CLIENT_MALFORMED (size),
 * CLIENT_NO_LEADER (client_cluster_is_replaced) or CLIENT_CLOSED: no callback. */
enum client_outcome client_submit(struct client *c, struct client_submit *req, const void *command,
                                  size_t size, uint64_t deadline_ms, client_submit_cb cb);

/* After CLIENT_FORBIDDEN: the node's sentence when it refuses this client altogether, as when its credential was revoked.
 * Empty: only the command was refused. */
const char *client_refusal(const struct client *c);

/* The name of this client's credential if a node says that it was revoked, else NULL. */
const char *client_revoked(const struct client *c);

/* Right after client_submit: fills *trace, which is lent until the callback. */
static inline void client_submit_trace(struct client_submit *req, struct client_trace *trace)
{
    *trace = (struct client_trace){0};
    req->trace = trace;
}

/* Likewise: names whom it is done for, in the audit log. Lent until the callback. */
static inline void client_submit_author(struct client_submit *req,
                                        const struct command_author *author)
{
    req->author = author;
}

/* ---- everything else: reads, status, administration ---- */

#define CLIENT_TARGET_LEADER 0          /* whoever leads */
#define CLIENT_TARGET_ANY    UINT64_MAX /* the reader; the answer has what client_show_index names */
#define CLIENT_TARGET_OLDER  (UINT64_MAX - 1) /* the reader, however old its state is */
                                              /* else: the node with this id */
struct client_call;
/* response: only with CLIENT_OK; lent until return. Its status may be any but NOT_LEADER (when the
 * leader was asked for) and BUSY, which were retried. */
typedef void (*client_call_cb)(struct client_call *req, enum client_outcome outcome,
                               const Holdfast__Response *response);
struct client_call { /* caller's memory, until the callback */
    client_call_cb cb;
    /* private */
    struct timer deadline, late; /* late: in flight to the reader, which is to be looked at then */
    uint64_t target, not_before_ms, sent_ms;
    uint64_t floor; /* the log index that the answer must have, and that some node has */
    uint32_t slot, generation;
    struct client_node *node; /* NULL: not in flight */
    uint8_t *packed;
    size_t packed_size;
    bool maybe;
    LIST_ENTRY(client_call) beside;
};

#define CLIENT_CALLS_MAX 16384 /* unanswered */

/* Packs the request now (lent until return; its id is chosen here, its timeout_ms set from the
 * deadline when it is 0) and sends it, again after a lost link or "not now", until the deadline. So
 * it must be a read or an action that may be repeated (move leader, drain): commands go through
 * client_submit. Returns as client_submit. A cancelled or timed-out read is CLIENT_NO_LEADER, or
 * CLIENT_UNKNOWN when it was sent. */
enum client_outcome client_call(struct client *c, struct client_call *req,
                                const Holdfast__Request *request, uint64_t target,
                                uint64_t deadline_ms, client_call_cb cb);

/* Gives up an unanswered call: no callback. */
void client_call_cancel(struct client *c, struct client_call *req);

/* Somebody has been told of the cluster's state at this log index: reads at CLIENT_TARGET_ANY that begin from now on
 * wait until a node has applied it. STATUS_TIMEOUT: none did in time, so the nodes that have it are away. */
void client_show_index(struct client *c, uint64_t index);
/* The highest of them; 0: none yet, or another cluster has taken the place of the one that it was of. */
uint64_t client_shown_index(const struct client *c);

/* ---- what is known ---- */

struct client_node_info {
    uint64_t id; /* 0: never connected */
    char address[CLIENT_ADDRESS_SIZE];
    bool connected;
    char trouble
        [CLIENT_TROUBLE_SIZE]; /* why it is not, or why it is outdated; "" while nothing is known */
    uint64_t term, applied_index; /* as it last said */
    int64_t time_ms;
    bool ready;
    uint32_t startup_phase; /* as in NodeStatusResult */
    uint64_t startup_done, startup_total;
};
struct client_info {
    uint64_t leader_id; /* 0: nobody known */
    bool leader_serves; /* it said so itself within CLIENT_SILENCE_MS */
    uint64_t term;
    char leader_address[CLIENT_ADDRESS_SIZE];
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE]; /* client_cluster.c; zero: no node was reached yet */
    uint64_t queued, in_flight, calls;        /* now */
    uint64_t submits_total, frames_total, retries_total, unknown_total, refused_total,
        leader_changes_total;
    uint64_t orders_placed_total; /* through any client, as far as leaders have reported them */
    struct client_node_info nodes[CLIENT_NODES_MAX];
    size_t nodes_count;
};
void client_get_info(const struct client *c, struct client_info *info);
/* Whether requests for the leader would leave at once. */
bool client_knows_leader(const struct client *c);
/* Whether the nodes have lost their data and founded another cluster under the same id: client_founding.c. Only calls to
 * a node by its id are made then. */
bool client_cluster_is_replaced(const struct client *c);
/* The cluster's time now, by the node that was heard last; 0: none was within CLIENT_SILENCE_MS. It does not go back:
 * the clocks of two nodes are some milliseconds apart. */
int64_t client_time_ms(struct client *c);
/* The data format in force (proto/format.h), as far as heard; 0: no node has said. */
uint32_t client_format(const struct client *c);

/* ---- the same, waiting: for command-line tools ---- */

/* A client with a loop of its own; each call runs it until the answer or the deadline is there. Not
 * for a program with a loop. */
struct client_sync;
int client_sync_open(const struct client_config *config,
                     struct client_sync **s); /* loop is ignored */
void client_sync_close(struct client_sync *s);
/* Encodes and submits. CLIENT_MALFORMED when the command does not encode. */
enum client_outcome client_sync_submit(struct client_sync *s, const struct command *command,
                                       uint64_t timeout_ms, struct reply *reply);
/* With CLIENT_OK *response is the caller's: holdfast__response__free_unpacked(response, NULL). */
enum client_outcome client_sync_call(struct client_sync *s, const Holdfast__Request *request,
                                     uint64_t target, uint64_t timeout_ms,
                                     Holdfast__Response **response);
/* For those who mix both: the client inside, and its loop, to be run by the caller. */
struct client *client_sync_client(struct client_sync *s);
uv_loop_t *client_sync_loop(struct client_sync *s);

#endif
