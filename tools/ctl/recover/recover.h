/* recover: from a backup directory to a running cluster that is on hold.
 * docs/internals/design/backups.md
 *
 * Happy path: read the host's configuration (installation.c) → replay the backup into a temporary snapshot, or take that from
 * a bundle (source.c, bundle.c) → refuse whatever is wrong, without changing anything (guards.c, database.c) → print the plan
 * → confirm → run it (steps.c) → print the summary (summary.c).
 *
 * The host with the backup makes all decisions, and restores and adopts the database. The other hosts get the decisions and
 * the snapshot in a bundle. Whichever host finds that the cluster has a leader settles the losses.
 *
 * Failure modes: the decisions are recorded before any data changes (record.c), and are final once the node is restored. Every
 * step finds out from the host whether it is done, so the same command continues after any interruption. A function that
 * returns false has already printed the cause and the cure. */
#ifndef TOOLS_CTL_RECOVER_H
#define TOOLS_CTL_RECOVER_H

#include <limits.h>

#include "storage/backup/folder.h"
#include "storage/checkpoint/snapshot.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/servers.h"
#include "tools/ctl/setup/setup.h"

#define RECOVER_RECORD SETUP_RECOVERY_RECORD
#define RECOVER_BUNDLE "recover.bundle"

#define RECOVER_SURVIVOR_ADVICE                                                                    \
    "see \"If a node has survived\" in docs/operations/backup-and-restore.md"

#define RECOVER_MEMBERS_SIZE  4096
#define RECOVER_WORK_DIR_SIZE 64

enum recover_stage {
    STAGE_NONE,     /* there is no record */
    STAGE_BEGUN,    /* the node has never run */
    STAGE_STARTED,  /* the node may have run, so it is never restored again */
    STAGE_FINISHED, /* the command has reached its end */
};

/* What DIR/recover.json says. A bundle has it too. */
struct recover_record {
    enum recover_stage stage;
    char request[PATH_MAX + 128]; /* the backup directory and the options, as one text */
    char cluster_id[CTL_CLUSTER_SIZE];
    char from_id[CTL_CLUSTER_SIZE]; /* of the cluster that was backed up */
    uint64_t index;                 /* of the restored state */
    int64_t time_ms;                /* the same in cluster time */
    uint64_t first_index;           /* of the new cluster */
    int64_t checkout_ms;            /* of the dump that the checkout service got, or 0 */
    bool has_database;
    char members[RECOVER_MEMBERS_SIZE]; /* "1=RAFT/NODE,2=RAFT/NODE" */
};

enum recover_ending {
    ENDING_WAITING, /* for the other hosts */
    ENDING_ON_HOLD,
    ENDING_RESUMED, /* since an earlier run */
};

/* The checkout service's database. */
enum checkout_state {
    CHECKOUT_NONE, /* the shop does not use the service */
    CHECKOUT_NO_DUMP,
    CHECKOUT_NO_URL,
    CHECKOUT_LOST,     /* it is empty, or a new one that nobody has used */
    CHECKOUT_REPLACED, /* it is a new one with buyers or payments */
    CHECKOUT_INTACT,   /* it has survived, or was restored */
};

struct recover_checkout {
    enum checkout_state state;
    char url[SETUP_URL_SIZE];
    struct backup_file dump;
};

struct recovery {
    struct setup setup; /* comes first, because a step gets its address */
    bool is_made_by_setup;
    char members[RECOVER_MEMBERS_SIZE]; /* as node.ini lists them */
    struct ctl session;                 /* to the nodes and the database of DIR/ctl.ini */

    struct recover_record record;
    struct recover_record earlier; /* as it was found on this host */

    bool has_backup; /* false: the operand is a bundle */
    char folder[BACKUP_PATH_SIZE];
    char work_dir[RECOVER_WORK_DIR_SIZE],
        snapshot[128];             /* in the working directory, while the command runs */
    struct snapshot_header header; /* of that snapshot */
    uint64_t known_index; /* the highest log index that an earlier cluster is known to have used */
    int64_t known_ms;     /* when the newest snapshot of any backup was saved */
    uint64_t saved_index; /* the highest log index in the name of any backup's file */
    uint64_t old_index;   /* up to which an old node that is still intact may have changes, or 0 */
    char unasked[RECOVER_MEMBERS_SIZE]; /* as in struct recover_survey */

    bool has_two_histories;
    bool has_later_changes; /* the backup continues PostgreSQL's history after the restored state */
    char abandoned[128];    /* the snapshot that histories_choose_state has replaced, or empty */

    bool needs_dump, needs_adoption, has_adopted_server, has_old_server;
    bool needs_bundle;
    bool joins_empty; /* the cluster is selling already, so its leader fills this node */

    struct recover_checkout checkout;

    enum recover_ending ending;
    bool is_served; /* this host's services keep running after the command */
    json_t *losses; /* the rows of `cluster resume` */
};

static inline struct recovery *recovery_of(struct setup *s)
{
    return (struct recovery *)s;
}

/* ---- record.c ---- */

json_t *recover_record_pack(const struct recover_record *record);
bool recover_record_unpack(struct recover_record *record, const json_t *object, const char *origin);
/* Loads r->earlier, if the host has a record. */
bool recover_record_read(struct recovery *r);
bool recover_record_write(struct recovery *r, enum recover_stage stage);

/* ---- installation.c: this host's configuration and services ---- */

/* Reads and checks the configuration, and prepares r->session. */
bool installation_read(struct recovery *r);
/* Prints how to get a credential that recover can use. */
void installation_hint_credential(const struct recovery *r);
/* Finds a node in r->members. */
bool installation_find_member(const struct recovery *r, uint64_t id, struct checkup_member *member);
/* Whether the data directory belongs to this cluster. */
bool installation_has_data_of(const struct recovery *r, const char *cluster_id);
/* Runs holdfastctl with -o json, and returns what it prints. Its messages pass through. NULL: it has failed. */
json_t *installation_run_ctl(const char *const *words);

/* ---- nodes.c: the nodes at the members' addresses ---- */

struct recover_survey {
    size_t count, listening;
    size_t silent; /* they listen, but do not answer */
    /* The other hosts' nodes that gave no answer: "node 2 at ADDRESS, node 3 at ADDRESS". */
    char unasked[RECOVER_MEMBERS_SIZE];

    /* The cluster of the record. */
    size_t restored; /* nodes that have its data */
    bool has_begun;  /* it has had a leader, so its nodes may have voted and acknowledged entries */
    bool has_leader, is_on_hold;
    char address[CLIENT_ADDRESS_SIZE];

    /* Other clusters, and the node with the longest log among them. */
    size_t others;
    uint64_t other_index;
    char other_address[CLIENT_ADDRESS_SIZE];
    char held_address[CLIENT_ADDRESS_SIZE]; /* of one on another host that is on hold, or empty */
};
/* Asks each member of node.ini. It waits for those that are loading their data, and prints nothing. */
struct recover_survey nodes_survey(struct recovery *r, const struct recover_record *record);
bool nodes_find_other_leader(struct recovery *r, const struct recover_survey *survey,
                             char cluster_id[static CTL_CLUSTER_SIZE]);
bool nodes_is_own_listening(const struct recovery *r);

/* ---- source.c: the backup directory ---- */

/* Fills r->record, either for a new recovery or from the one that this command continues, and writes r->snapshot if a step
 * may need it. */
bool source_read(struct recovery *r, const char *directory);
/* The option that chooses an earlier state: "time", "index" or NULL. */
const char *source_find_target(const struct recovery *r);
/* Refuses the backup of another shop, and warns of an outdated one, a wrong clock and different members. */
bool source_check(const struct recovery *r, const char *directory);
/* Refuses a backup that cannot fill the database, if that is empty. */
bool source_check_dumps(const struct recovery *r);
/* Sets it in the record of a new recovery. Refuses if no indexes are left. */
bool source_choose_first_index(struct recovery *r);

/* ---- bundle.c ---- */

/* As source_read, from a bundle. */
bool recover_bundle_read(struct recovery *r, const char *path);
bool recover_bundle_write(const struct recovery *r);

/* ---- guards.c ---- */

/* Refuses while another cluster runs on these hosts, and notes how far its log has come. */
bool guards_check_old_cluster(struct recovery *r);
/* Refuses the newest state of a backup if an intact old node has later changes. */
bool guards_check_newer_nodes(const struct recovery *r);
/* Loads r->snapshot, and sets r->header. Refuses if it is damaged, or this host's credential is revoked in it. */
bool guards_check_snapshot(struct recovery *r, const char *origin);
/* Refuses a working directory in which another user could replace root's temporary files. */
bool guards_check_working_directory(void);
/* Refuses a path that would be moved aside with the old data. */
bool guards_check_outside_data(const struct recovery *r, const char *path);

/* ---- database.c ---- */

/* Finds out whose the database is. Refuses one that belongs to an unrelated cluster, or that a node still writes to. */
bool recover_database_inspect(struct recovery *r);
/* Compares the chosen state with the database, and chooses an earlier one if their histories differ. */
bool recover_database_compare(struct recovery *r);
bool recover_database_restore(struct recovery *r);
bool recover_database_adopt(struct recovery *r);

/* ---- histories.c: after a rollback. The servers are those of the old cluster. ---- */

/* Replaces r->snapshot and its position in r->record by an earlier state, if the two histories require that. */
bool histories_choose_state(struct recovery *r, const struct ctl_servers *servers);
/* Lets the list of losses know the events that only this snapshot file has. */
bool histories_record_strays(const char *snapshot, const struct ctl_servers *servers);

/* ---- checkout.c ---- */

/* Fills r->checkout. Refuses a database that cannot be reached or filled. */
bool recover_checkout_inspect(struct recovery *r, const char *directory);
bool recover_checkout_restore(struct recovery *r);
/* Appends the time and the age of a dump. */
void recover_checkout_describe_dump(int64_t time_ms, struct text *t);
/* Explains why the database is not restored, although it may be lost. */
void recover_checkout_warn(const struct recovery *r);

/* ---- steps.c, settle.c, summary.c ---- */

extern const struct setup_step recover_steps[];
extern const size_t recover_steps_count;

/* Waits for the cluster, and settles its losses if it has a leader. Sets r->ending. */
bool settle_run(struct recovery *r);
void summary_print(const struct recovery *r);

#endif
