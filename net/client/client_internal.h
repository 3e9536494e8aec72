/* Inside of the client: client.c (nodes, links, who leads), client_submit.c (commands),
 * client_call.c (everything else). Nobody else includes this, but the client's own test. */
#ifndef PROTO_CLIENT_INTERNAL_H
#define PROTO_CLIENT_INTERNAL_H

#include "net/client/client.h"
#include "net/link/address.h"
#include "proto/command/command.h"
#include "proto/node/arena.h"

#define CLIENT_TICK_MS           CLIENT_POLL_FAST_MS
#define CLIENT_QUEUE_COMMANDS    65536 /* default of queue_commands_max */
#define CLIENT_WINDOW_FRAMES     16    /* default of window_frames */
#define CLIENT_WINDOW_FRAMES_MAX 256
#define CLIENT_FRAME_BYTES_MAX   (256u << 10) /* of one request that is sent */
#define CLIENT_OUTPUT_SIZE_MAX   (32u << 20)  /* queued on one link */
#define CLIENT_IDLE_TIMEOUT_MS   10000
#define CLIENT_FORGET_MS         10000 /* a member that nobody names is no longer called */
#define CLIENT_RECONNECT_MAX_MS  500   /* between attempts at a node that does not answer */
#define CLIENT_BACKOFF_DIVISOR   8     /* and at most this part of the time since it last did */
#define CLIENT_BEHIND_MS         1000  /* a node that is further behind than this is read last */
#define CLIENT_LATE_MS           50 /* a read that waits longer: has the node what it waits for? */
#define CLIENT_RELIEVE_MS        10000 /* a leader is read for so long, before a follower is looked for */
#define CLIENT_TIME_BACK_MS      1000 /* clocks that are further apart are not smoothed over */
#define CLIENT_COMPLAIN_MS       1000 /* a node that is away so long is worth a line in the log */
#define CLIENT_RENEW_AGAIN_MS    1000 /* between attempts at a node that refuses a new credential */
#define CLIENT_BUSY_RETRY_MIN_MS 5
#define CLIENT_BUSY_RETRY_MAX_MS 1000

/* The lowest two bits of a request's id say who waits for its response. */
enum { ID_FRAME = 0, ID_CALL = 1, ID_POLL = 2, ID_KIND_MASK = 3 };

/* How the link to a node changes over to another credential: client_renew.c. */
struct client_renewal {
    struct link *next;        /* connects with the new credential; NULL: none does */
    struct link *previous;    /* was replaced, and still owes answers; NULL: none does */
    uint32_t next_credential; /* client.credential_number when `next` began */
    uint64_t replaced_ms;     /* when `previous` was replaced */
    uint64_t again_ms;        /* no further attempt before */
    bool complained;
};

struct client_node {
    struct client *client;
    char address[CLIENT_ADDRESS_SIZE];
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    uint64_t id;       /* 0: never connected */
    bool given;        /* an endpoint of the configuration: never forgotten */
    uint64_t named_ms; /* when a status last named it as a member */
    struct link *link;
    bool open;
    uint32_t credential; /* client.credential_number when the link began */
    bool revoked;        /* it says that the present credential was revoked */
    bool unverified;     /* it may be of another founding: client_founding.c */
    bool has_report;     /* the current one was sent on this link: client_report.c */
    struct client_renewal renewal;
    uint64_t next_connect_ms, backoff_ms;
    uint64_t failing_ms;               /* since when no attempt succeeded; 0: there was none */
    unsigned attempts;                 /* since then */
    char trouble[CLIENT_TROUBLE_SIZE]; /* why the last one failed */
    bool complained;                   /* of this trouble, in the log */
    bool is_refused;                   /* its link closes, because it belongs to: */
    uint8_t other_cluster[LINK_CLUSTER_ID_SIZE]; /* zero: none that is known of */
    uint64_t poll_id, poll_sent_ms;              /* id 0: none outstanding */
    uint64_t opened_ms;                          /* the link */
    LIST_HEAD(call_list, client_call) calls;     /* in flight to it */
    uint32_t leader_calls;                       /* of these, asked of whoever leads */
    uint64_t heard_ms;                           /* of its last status, which says: */
    uint64_t term, applied_index;
    uint64_t orders_placed; /* valid if counts_orders */
    bool counts_orders;
    int64_t time_ms;
    uint64_t leader_id;
    uint64_t index_before; /* applied_index at least CLIENT_BEHIND_MS before */
    uint64_t index_mark;   /* as of mark_ms: index_before is that next */
    uint64_t mark_ms;
    uint64_t lacks;   /* a read waited in vain for this index: no reader until it is applied */
    uint64_t quit_ms; /* a read was left unanswered: no reader until it is heard after that */
    bool ready, passes_on;
    uint32_t startup_phase;
    uint64_t startup_done, startup_total;
};

/* One Submit frame on its way. Stays until it is answered, its link is gone, or it is given up
 * because another node leads. A request that met its deadline leaves its place empty. */
TAILQ_HEAD(submit_list, client_submit);

struct client_frame {
    uint64_t id;
    struct client_node *node;
    uint64_t sent_ms;
    uint32_t count;
    struct client_frame *next;
    struct client_submit *requests[CLIENT_FRAME_COMMANDS_MAX];
};

struct client {
    uv_loop_t *loop;
    struct link_identity identity; /* cluster_id: as configured */
    uint8_t
        cluster_id[LINK_CLUSTER_ID_SIZE]; /* whose nodes count; zero: of the first that answers */
    uint64_t founding_id;                 /* of that cluster; 0: not known */
    bool replaced;                        /* client_cluster_is_replaced */
    bool fixed_endpoints, silent, direct, closing;
    uint32_t credential_number; /* counts the changes of identity.keys.credential */
    bool renewing;              /* some link may have an earlier credential */
    bool revocation_logged;
    bool reads_replaced_link; /* the answer that is being read came by an earlier credential */
    struct client_node nodes[CLIENT_NODES_MAX];
    size_t nodes_count;
    size_t turn;         /* where the search for a reader goes on */
    uint64_t members_ms; /* when a node that knows the leader last named the members */

    struct client_node *reader;   /* NULL: to be chosen. It may have failed since. */
    uint64_t reader_ms;           /* when it was */
    uint64_t shown_index;         /* client_show_index */
    struct client_shared *shared; /* NULL: it acts alone */
    int64_t told_ms;              /* the last client_time_ms */

    struct client_node *leader; /* NULL: unknown. Its link is open. */
    bool detour;                /* leader does not lead: it passes on */
    uint64_t leader_heard_ms;   /* when somebody last said of itself that it leads */
    uint64_t term;              /* the highest heard of */
    uint32_t format;            /* in force; it only rises */
    uint64_t hint_ms;           /* when a hint was last followed */
    uint64_t counted_leader;    /* by leader_changes_total */

    uv_timer_t timer;
    uv_idle_t idle; /* active while something was queued in this iteration */
    uv_check_t check;
    unsigned handles, links; /* still to close */
    void (*done)(void *ctx);
    void *done_ctx;

    char person[BY_SIZE_MAX + 1];
    bool has_author;
    struct command_author author; /* who uses it */

    uint8_t *report; /* packed, without the contacts; NULL: this is no gateway */
    size_t report_size;
    bool reports_contacts;

    uint64_t sequence; /* of ids */
    struct arena arena;

    /* commands */
    uint32_t queue_commands_max, window_frames;
    struct submit_list queue;           /* waiting for a frame, in order */
    struct submit_list later;           /* waiting for not_before_ms */
    struct client_frame *frames;        /* in flight, newest first */
    struct client_frame *spare;         /* for reuse */
    struct timer_heap submit_deadlines; /* of all that are unanswered */
    double drain_per_ms;                /* answers, averaged */
    uint64_t drained;                   /* since the last tick */
    uint8_t *out;                       /* CLIENT_FRAME_BYTES_MAX */
    char refusal[CLIENT_TROUBLE_SIZE];  /* client_refusal */

    /* calls */
    struct client_call *slots[CLIENT_CALLS_MAX];
    uint32_t generations[CLIENT_CALLS_MAX];
    uint32_t free_slots[CLIENT_CALLS_MAX];
    uint32_t free_count;
    struct call_list unsent;          /* calls that are not in flight */
    struct timer_heap call_deadlines; /* of all unanswered calls */
    struct timer_heap late_calls;     /* in flight to a reader, by when it is to be looked at */
    bool calls_wait;                  /* some may be sent now */

    uint64_t submits_total, frames_total, retries_total, unknown_total, refused_total,
        leader_changes_total, orders_placed_total;
};

/* client.c */
void client_wake(struct client *c); /* something was queued: flush in this iteration */
uint64_t client_next_id(struct client *c, unsigned kind);
void client_set_leader(struct client *c, struct client_node *node);
/* NOT_LEADER from this node; hint_id 0: it knows of none. */
void client_not_leader(struct client *c, struct client_node *from, uint64_t hint_id);
struct client_node *client_find_node(struct client *c, uint64_t id);
/* Asks for its status now, unless that is under way. */
void client_hurry(struct client_node *n);

/* What was sent to n for the leader has time to be answered: n is c->leader, or another link to the
 * same node, which is known under two addresses. c->leader is there. */
bool client_still_leads(const struct client *c, const struct client_node *n, uint64_t now_ms);

/* Nobody names it as a member any more. */
bool client_node_forgotten(const struct client *c, const struct client_node *n);

/* It has owed its status for longer than CLIENT_SUSPECT_MS: it may be frozen. */
bool client_node_suspect(const struct client_node *n, uint64_t now_ms);

/* Begins another link to the node, with the present credential. */
struct link *client_connect(struct client *c, struct client_node *n);

/* client_renew.c */
/* Once a tick: begins new links, and closes replaced ones that owe nothing. */
void client_renew_tick(struct client *c, uint64_t now_ms);
/* n->renewal.next is open: it takes the place of n->link. */
void client_renew_opened(struct client *c, struct client_node *n);
/* One of the links in n->renewal has ended. */
void client_renew_closed(struct client *c, struct client_node *n, const struct link *l,
                         const char *reason);
void client_renew_stop(struct client_node *n); /* closes both */
/* Takes note if this answer says that the credential was revoked. True: that was an earlier credential, so the request
 * is to be sent again. */
bool client_renew_hear(struct client *c, struct client_node *n, uint32_t status,
                       uint32_t forbidden);

/* client_report.c */
/* Every node gets the report again with its next poll. */
void client_report_changed(struct client *c);
/* The report with the contacts. The caller frees its data. c->report is there. */
ProtobufCBinaryData client_report_pack(struct client *c);

/* client_cluster.c */
/* A node has proved that it holds the key, and that it is of this cluster. False: not of ours, close
 * its link. */
bool client_cluster_admits(struct client *c, struct client_node *n,
                           const uint8_t id[static LINK_CLUSTER_ID_SIZE]);
/* Why no link to it stands: the reason, or that it was not admitted. */
const char *client_cluster_trouble(struct client_node *n, const char *reason,
                                   char text[static CLIENT_TROUBLE_SIZE]);

/* client_founding.c */
/* Sets n->unverified by the node's status. False: it is of another founding, and nothing that it says counts. */
bool client_founding_check(struct client *c, struct client_node *n,
                           const Holdfast__NodeStatusResult *s);
void client_founding_link_opened(struct client *c, struct client_node *n);
/* The known cluster has a leader, or a restored one has taken its place. */
void client_founding_found(struct client *c);

/* client_submit.c */
/* How long to wait after BUSY: as the node says, within bounds. */
uint32_t client_retry_ms(uint64_t wait_ms);
void client_submit_flush(struct client *c);
void client_submit_tick(struct client *c, uint64_t now_ms);
void client_submit_response(struct client *c, struct client_node *node, uint64_t id,
                            const void *data, size_t size);
void client_submit_link_lost(struct client *c, struct client_node *node);
void client_submit_end(struct client *c); /* the client closes */
/* The leader has owed an answer for longer than CLIENT_SUSPECT_MS. */
bool client_submit_suspects(const struct client *c, uint64_t now_ms);

/* client_call.c */
void client_call_flush(struct client *c);
void client_call_tick(struct client *c, uint64_t now_ms);
void client_call_response(struct client *c, struct client_node *node, uint64_t id, const void *data,
                          size_t size);
void client_call_link_lost(struct client *c, struct client_node *node);
void client_call_end(struct client *c);

/* client_shared.c: the client has joined a cluster. That becomes the shared one if it is the first or has taken over.
 * Otherwise the client belongs to the shared one afterwards. */
void client_shared_agree(struct client *c, bool has_taken_over);
/* The founding id that the clients have agreed on; `reported` becomes it if there is none. 0: there is none. */
uint64_t client_shared_agree_founding(struct client *c, uint64_t reported);
/* Returns whether this client is the first to notice the change, and so is to log it. */
bool client_shared_note_replaced(struct client *c, bool replaced);

#endif
