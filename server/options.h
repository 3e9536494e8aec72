/* options: how holdfastd is configured: flags over environment over file over default
 * (base/config/options.h). */
#ifndef SERVER_OPTIONS_H
#define SERVER_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/config/options.h"
#include "base/log.h"
#include "net/link/address.h"
#include "proto/command/capacity.h"
#include "proto/node/cluster_id.h"
#include "raft/replica.h"
#include "storage/postgres/connection/servers.h"

/* One member of the cluster: --member ID=RAFT_HOST:PORT/NODE_HOST:PORT */
struct node_member {
    uint64_t id;
    char raft_address[REPLICA_ENDPOINT_SIZE];
    char node_address[REPLICA_ENDPOINT_SIZE];
};

#define NODE_HTTP_DEFAULT "127.0.0.1:7201"

struct node_options {
    uint64_t id;
    const char *data_dir;
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE];
    struct link_keys keys;
    const char *key_file; /* of the root key, or else of the cluster key, at the start */
    struct node_member members[REPLICA_MEMBERS_MAX];
    size_t members_count;
    char raft_host[ADDRESS_HOST_SIZE], node_host[ADDRESS_HOST_SIZE]; /* where to listen */
    uint16_t raft_port, node_port;
    char http_host[ADDRESS_HOST_SIZE]; /* of /metrics and the like; "": nowhere */
    uint16_t http_port;
    bool http_wanted; /* asked for: the node does not start without it */
    struct postgres_servers postgres;
    uint32_t shards;
    struct command_limits limits; /* of a new cluster: COMMAND_INIT */
    struct command_limits room;   /* what its limits may be raised to; 0: not said */
    uint64_t election_timeout_ms, segment_size, trailing_entries;
    uint64_t checkpoint_entries, checkpoint_size, checkpoint_interval_ms;
    uint64_t catch_up_rate;     /* bytes a second of checkpoints given to others; 0: unlimited */
    uint64_t catch_up_log_size; /* kept in the log for peers that catch up, at most */
    uint64_t log_write_deadline_ms, low_space; /* low_space: bytes, 0: no guard */
    bool log_sync;
    bool new_cluster; /* an empty data directory begins a new cluster */
    enum log_level log_level;
};

/* Parses and checks everything, reads the key file. OPTIONS_HELP: it was asked for help, or to check
 * only. OPTIONS_INVALID: said why on stderr. */
enum options_result node_options_parse(struct node_options *o, int argc, char **argv);

/* Whether a cluster can begin with the limits. If not: said which on stderr. Those of a cluster that
 * exists have no effect, so they keep none of its nodes from starting. */
enum options_result node_options_check_limits(void);

/* Reads cluster key and log level again, from the same arguments. Returns 0, or -1 after logging what is
 * wrong: then nothing is different. */
int node_options_reload(struct node_options *o, int argc, char **argv);

/* Says of each limit that was given, by flag, environment or file, and is not what the cluster has, what comes
 * of it. Again after a reload: then of those that have changed. */
void node_options_warn_limits(const struct command_limits *cluster, uint32_t shards);

/* "1=127.0.0.1:7001/127.0.0.1:7101"; false: it is no such text. */
bool node_member_parse(const char *text, struct node_member *m);
/* The member with this id; NULL: none. */
const struct node_member *node_options_member(const struct node_options *o, uint64_t id);

#endif
