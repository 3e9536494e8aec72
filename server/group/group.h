/* group: one replicated log, and everything on this node that belongs to it.
 *
 * What it owns: the state machine, its replica, its checkpoints and the parts below, each with a
 * header and a state of its own. What it refuses: to know sessions, options, disks and clocks of the
 * process: it gets a
 * configuration, and asks `struct group_host` for the rest.
 *
 *     group_create → group_join (what was loaded from the disk) → group_tick, group_turn …
 *                  → group_end → group_is_busy no more → group_close
 *
 * The fields of `struct group` are for the parts of the group and for the process's status. Only
 * group.c writes them. Everything runs on the loop's thread. */
#ifndef SERVER_GROUP_GROUP_H
#define SERVER_GROUP_GROUP_H

#include "base/histogram.h"
#include "engine/store/block.h"
#include "proto/command/capacity.h"
#include "raft/replica.h"
#include "server/group/checkpoint_driver.h"
#include "server/group/fine_timer.h"
#include "server/group/persist_driver.h"
#include "server/group/requester.h"
#include "server/group/submit_queue.h"
#include "server/group/warm_up.h"

struct engine;

/* Exit status when the log holds what only a newer version knows: to start again does not help. */
#define GROUP_EXIT_OUTDATED 76 /* EX_PROTOCOL */

#define NODE_IDLE_BATCH_MS          500 /* without commands the leader lets time pass this often */
#define NODE_REQUEST_TIMEOUT_MS     5000 /* for what waits: reads, saves, changes of the membership */
#define NODE_REQUEST_TIMEOUT_MAX_MS 60000
#define NODE_INSTALL_TIMEOUT_MS     600000 /* as the replica's: how long a ticket is good */

struct group_config {
    uint64_t id; /* of this node */
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE];
    struct link_keys keys;
    /* Where to look for members that the log's configuration does not know. */
    struct replica_member members[REPLICA_MEMBERS_MAX];
    size_t members_count;
    /* of a new cluster: COMMAND_INIT */
    uint32_t shards;
    struct command_limits limits;
    struct command_limits room; /* that the state gets in memory: engine_make_room */
    struct checkpoint_limits checkpoints;
    uint64_t catch_up_rate; /* bytes a second of checkpoints given to others; 0: unlimited */
    const struct postgres_servers *postgres; /* lent; none: no persister, no archive */
};

/* The cluster's time, which the process keeps (server/clock/clock.h). */
struct group_clock {
    /* A batch with this time was applied. fresh: of a leader that leads now, and is another node. */
    void (*heard)(void *ctx, int64_t batch_ms, bool fresh, uint64_t monotonic_ns);
    void (*lead)(void *ctx, int64_t last_ms); /* this node leads; last_ms: the last time applied */
    void (*follow)(void *ctx);
    bool (*ready)(void *ctx);     /* leader: batches can be stamped */
    int64_t (*now_ms)(void *ctx); /* only when ready */
    /* What peers are told and tell, as in struct replica_hooks; read leaves the term out. */
    void (*read)(void *ctx, struct replica_clock *clock);
    void (*sample)(void *ctx, uint64_t from_id, bool from_leader, const struct replica_clock *clock,
                   uint64_t sent_ns, uint64_t received_ns);
};

/* What the process does for a group. */
struct group_host {
    const struct group_clock *clock;
    void *clock_ctx;
    void (*settled)(void *ctx);                            /* as in struct replica_hooks */
    void (*answered)(void *ctx, struct submit_work *work); /* as in struct submit_queue_callbacks */
    /* Whether a connected gateway or backup service cannot read the format. If so, it writes which one. */
    bool (*find_older_service)(void *ctx, uint32_t format, char *name, size_t size);
    void *ctx;
};

struct archive;
struct audit_copy;
struct draw_copy;
struct order_reads;
struct recalls;
struct read_requests;
struct snapshots;
struct backup_source;
struct members;
struct settings;
struct two_histories;
struct withheld_import;
struct beginning;
struct format_raise;
struct installs;
struct chunk_source;

struct group {
    uv_loop_t *loop;
    struct group_config config;
    struct group_host host;

    struct engine *engine;    /* empty until group_join, and while an install is being loaded */
    bool engine_absent;       /* that is so now: no reads */
    struct checkpoint *store; /* NULL until group_join, as the replica */
    struct replica *replica;
    enum replica_role role;
    bool ready;
    uint64_t term, leader_id;
    uint64_t applied_index;      /* log index */
    uint64_t commands_index;     /* the entries after it, up to applied_index, held no commands */
    uint64_t loaded_index;       /* the last entry that was on the disk when the node started */
    uint64_t applied_bytes;      /* of batches, since the node started */
    uint64_t transfer_ms;        /* when it was last tried to give leadership away */
    bool removed;                /* this node is no member any more */
    uint64_t hold_released_term; /* hold.c's own: the term in which this leader may end the hold */
    bool has_history_hold;       /* two_histories.c's own: this leader keeps the cluster on hold */
    bool has_start_hold;         /* likewise, until it has compared the histories */
    bool
        doubts_database; /* likewise: the first server is not known to have this cluster's history */

    struct submit_queue *queue;
    struct persist_driver *persist;
    struct archive *archive; /* NULL: no PostgreSQL is configured */
    struct audit_copy *audit_copy;
    struct draw_copy *draw_copy;
    struct recalls *recalls;
    struct checkpoint_driver checkpoints;
    struct warm_up warm_up;
    struct installs *installs;
    struct chunk_source *chunks;
    struct snapshots *snapshots;
    struct backup_source *backup;
    struct read_requests *reads;
    struct order_reads *order_reads;
    struct members *members;
    struct settings *settings;
    struct beginning *beginning;
    struct format_raise *format_raise;
    struct two_histories *histories;
    struct withheld_import *withheld;

    /* group.c's own */
    bool ended;             /* group_end was called */
    uint64_t idle_batch_ms; /* loop time of the last batch applied */
    struct fine_timer pace; /* a batch is due: submit_queue */
    unsigned handles_open;
    void (*closed)(void *ctx);
    void *closed_ctx;

    /* figures */
    uint64_t leader_changes;
    struct histogram apply_ns;
};

/* What a start reads from the disk (server/start/start.c): checkpoint and log. */
struct group_state {
    struct engine *engine;
    struct checkpoint *store;
    struct replica *replica; /* opened, not started */
    struct replica_config config;
    bool has_position; /* false: there is no checkpoint */
    struct replica_position position;
};

/* An empty group that answers status. Borrows what config and host point to. */
struct group *group_create(uv_loop_t *loop, const struct group_config *config,
                           const struct group_host *host);
/* Takes over what was loaded, and joins the peers. Returns 0, or -1 after logging. */
int group_join(struct group *g, struct group_state *state);

/* All that happens now and then, in this order:
 *
 *     warm_up             memory that the next orders will touch
 *     checkpoint_driver   a checkpoint that is due      (these two not while an install is under way)
 *     persist_driver      starts once the number of shards is known
 *     installs            is the source of an install still there?
 *     snapshots           saves whose checkpoint is there
 *     backup_source       log records for the continuous backup
 *     read_requests       reads whose time is over
 *     members             the change of the membership under way
 *     settings            the same for settings of the cluster
 *     two_histories       whether PostgreSQL has another history of this cluster
 *     withheld_import     the withheld units of an older format, after a raise
 *     format_raise        the raise to a newer data format, once everything reads it
 *     audit_copy          new entries of the audit log go to PostgreSQL
 *     draw_copy           so do the sealed lists of draws
 *     group_turn
 *
 * draining: the node is about to stop; nothing new is begun. */
void group_tick(struct group *g, uint64_t now_ms, bool draining);
/* At the end of each turn of the loop: proposes what has gathered, feeds the persister, answers
 * reads, gives chunks of checkpoints. */
void group_turn(struct group *g, bool draining);

/* Refuses what waits and takes nothing more. */
void group_end(struct group *g);
/* Something is still in the hands of other threads. Called after group_end, until it is false. */
bool group_is_busy(struct group *g);
/* Closes persister, replica and checkpoint, then frees the group. */
void group_close(struct group *g, void (*closed)(void *ctx), void *ctx);

/* Queues a command of the leader itself, whose reply is not kept. Returns false if the queue is full. */
struct command;
bool group_propose_own(struct group *g, const struct command *command);

/* The format in which commands are applied, and thus what may be proposed (proto/format.h). At least FORMAT_SERVED. */
uint32_t group_format(const struct group *g);
/* Whether the state is in a format below FORMAT_SERVED. Until a leader has raised it, commands and reads get BUSY. */
bool group_awaits_raise(const struct group *g);
/* Where a member listens for us, by the newest configuration, else by config.members. False: nobody
 * knows. */
bool group_member_address(const struct group *g, uint64_t id,
                          char address[static REPLICA_ENDPOINT_SIZE]);
/* A client of the other members; NULL: there are none. direct: as struct client_config has it. */
struct client *group_connect_members(const struct group *g, bool direct);
/* Hands leadership over; to_id 0: to the most up to date. */
enum replica_status group_hand_over(struct group *g, uint64_t to_id);

/* Answers, and says at which index and time. */
void group_respond(struct group *g, struct requester *to, uint64_t id, Holdfast__Response *r);
/* Answers with a status alone, with what belongs to it: the leader's address, or when to try
 * again. */
void group_respond_status(struct group *g, struct requester *r, uint64_t id,
                          Holdfast__Status status, const char *message);

/* ---- for the parts ---- */

/* When a request that waits is over: its own patience, within bounds. */
uint64_t group_request_timeout_ms(const Holdfast__Request *request);
/* engine_load_block, and says so when the state is of a format that this program cannot read. */
int group_load_block(void *engine, const struct engine_block *block);
/* engine_judge_block, and says the same. */
int group_judge_block(const struct engine_block *block);
/* The state goes, and a new one will come: returns the old engine, which is the caller's now. */
struct engine *group_empty_engine(struct group *g);
/* The state is this one from now on; returns the empty engine that stood in. */
struct engine *group_replace_engine(struct group *g, struct engine *engine,
                                    const struct replica_position *position);

#endif
