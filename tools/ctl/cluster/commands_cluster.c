/* Rows of the command table for the cluster, its nodes and their data.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define MEMBER_ID(name, help) \
    {name, CTL_U64, NULL, help, .min = 1, .max = UINT32_MAX, .flags = CTL_REQUIRED}
#define DATA_DIR \
    {"DIR", CTL_DIRECTORY, NULL, "the node's data directory (--data-dir)", .flags = CTL_REQUIRED}
#define MEMBER_ADDRESSES \
    {"RAFT", CTL_TEXT, NULL, "its address for other nodes: 10.0.0.4:7001", \
     .flags = CTL_REQUIRED}, \
    {"NODE", CTL_TEXT, NULL, "its address for gateways and tools: 10.0.0.4:7101", \
     .flags = CTL_REQUIRED}
#define MEMBER_WAIT \
    {"wait", CTL_DURATION, "TIME", "how long the node may take to catch up", .initial = "10m", \
     .min = 1, .max = DURATION_MS_MAX}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"cluster init", "start a new cluster, once",
     "Start every node first, with an empty data directory and the same list of members: the nodes wait.\nThis command asks each member of the list. If one does not answer, has data, belongs to another\ncluster or has another list, the command refuses and changes nothing. Otherwise it brings\nPostgreSQL's schema up to date, if it knows the database, starts the cluster and waits until all\nnodes are ready. If it was interrupted, run it again. If the cluster exists already, nothing happens\nand the exit status is 0: `created` tells the two cases apart.\nThe cluster uses the newest released data format; if PostgreSQL's schema or a member's program is too\nold for it, an older one, and the command says so.",
     "holdfastctl cluster init --endpoints 10.0.0.1:7101\n"
     "holdfastctl cluster init --yes -o json\n",
     OPTIONS(
       {"wait", CTL_DURATION, "TIME", "how long members may take to start and to elect a leader",
        .initial = "30s", .min = 0, .max = 3600000},
       POSTGRES_SERVERS),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_init},
    {"cluster format", "show which data format is in force, or raise it",
     "A new release can bring a new data format. It is used only after an administrator raises the format;\nuntil then every node can go back to the previous release. This command shows the format in force,\nthe formats that each member's program reads, and whether a newer one can be put in force.\nWith raise: puts the format in force at once. This cannot be undone: programs that do not read the\nformat no longer start on this data. Refused until every member runs a program that reads it, and\nPostgreSQL has the migrations that it needs (migrate up).",
     "holdfastctl cluster format\n",
     OPERANDS({"ACTION", CTL_CHOICE, NULL, "put a newer format in force", .choices = "raise"}),
     OPTIONS({"to", CTL_U64, "FORMAT", "with raise: the new format", .min = 2, .max = UINT32_MAX}),
     .role = CTL_OPERATOR,
     .severe = true, .run = cluster_format},

    {"cluster database", "say that the cluster has no PostgreSQL",
     "A cluster keeps all events until PostgreSQL has taken them, and takes no new orders when their queue\nis full. With none: it has no database, and never will. No events are kept, so selling never stops\nfor them. Finished orders stay in memory until orders_max needs their room, then the oldest are\nforgotten for good. Refused if PostgreSQL has taken anything of this cluster.\nWith postgresql: it will have one after all. Only as long as nothing has happened yet.\nWithout WHICH: shows what is so.",
     "holdfastctl cluster database\n"
     "holdfastctl cluster database none --yes\n",
     OPERANDS({"WHICH", CTL_CHOICE, NULL, "what the cluster has", .choices = "none|postgresql"}),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_database},

    {"member list", "list the cluster's nodes",
     "Prints the members as the leader sees them: role, connection and replication progress.",
     "holdfastctl member list\n", .role = CTL_OPERATOR, .run = member_list},
    {"member move-leader", "make another node the leader",
     "Hands leadership over. No acknowledged order is lost; orders wait for some milliseconds.",
     "holdfastctl member move-leader --yes\n"
     "holdfastctl member move-leader 2 --confirm 2\n",
     OPERANDS(
       {"ID", CTL_U64, NULL, "the new leader; default: the most up-to-date node", .min = 1,
        .max = INT64_MAX}),
     .role = CTL_OPERATOR, .severe = true, .run = member_move_leader},

    {"member add", "add a node to the cluster",
     "The new node is a standby, which receives all data but does not vote, or a spare, which receives\nnone. Start it on an empty directory, before or after this command.\nA new machine gets a new id. The id of a removed node can be used again only with an empty data\ndirectory, and only if the old machine never runs with it again: two machines with one id can lose\ndata. Repeating the command is safe.",
     "holdfastctl member add 4 10.0.0.4:7001 10.0.0.4:7101\n",
     OPERANDS(MEMBER_ID("ID", "the new node's id; no other machine may have it"), MEMBER_ADDRESSES),
     OPTIONS(
       {"as", CTL_CHOICE, "ROLE", "a standby receives all data, a spare none", .initial = "standby",
        .choices = "standby|spare"}),
     .role = CTL_OPERATOR, .run = members_add},
    {"member promote", "make a member a voter",
     "Waits until the node has almost caught up with the leader, then lets it vote and count for the\nmajority. If it was interrupted or ran out of time, run it again.",
     "holdfastctl member promote 4\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), OPTIONS(MEMBER_WAIT),
     .role = CTL_OPERATOR, .run = members_promote},
    {"member demote", "take a member's vote away",
     "The node stays a member, as a standby or a spare. Refused when too few of the remaining voters are\nconnected and caught up. A leader first hands leadership over.",
     "holdfastctl member demote 4 --yes\n"
     "holdfastctl member demote 4 --to spare --confirm 4\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), OPTIONS(
       {"to", CTL_CHOICE, "ROLE", "its new role", .initial = "standby",
        .choices = "standby|spare"}),
     .role = CTL_OPERATOR,
     .severe = true, .run = members_demote},
    {"member move", "tell the others where a node runs now",
     "For a node that keeps its id and its data, and gets another address: stop it, move its data directory\nif it runs on another machine, start it with the new addresses, then run this. It must never run at\nboth places. Refused while the node is connected at its present address, and when too few of the\nother voters are connected and caught up.",
     "holdfastctl member move 3 10.0.1.3:7001 10.0.1.3:7101 --confirm 3\n",
     OPERANDS(MEMBER_ID("ID", "the node's id"), MEMBER_ADDRESSES),
     .role = CTL_OPERATOR, .severe = true, .run = members_move},
    {"member remove", "remove a node from the cluster",
     "The removed node stops, and cannot start on its data directory again. Refused when too few of the\nremaining voters are connected and caught up. A leader first hands leadership over.",
     "holdfastctl member remove 4 --confirm 4\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), .role = CTL_OPERATOR,
     .severe = true, .run = members_remove},
    {"member replace", "replace a node by a new one",
     "Adds the new node as a standby, waits until it has caught up, promotes it if the old one votes,\nthen removes the old one, which may be dead. Start the new node on an empty directory first. If the\ncommand was interrupted or ran out of time, run it again.",
     "holdfastctl member replace 2 4 10.0.0.4:7001 10.0.0.4:7101 --confirm 2\n",
     OPERANDS(
       MEMBER_ID("OLD", "the node to remove, running or not"),
       MEMBER_ID("NEW", "the new node's id; no other machine may have it"),
       MEMBER_ADDRESSES),
     OPTIONS(MEMBER_WAIT), .role = CTL_OPERATOR,
     .severe = true, .run = members_replace},

    {"endpoint status", "show every node's state",
     "Asks each node. Exit status 1 when one does not answer.",
     "holdfastctl endpoint status\n", .role = CTL_OPERATOR, .run = endpoint_status},
    {"endpoint health", "show which nodes are healthy",
     "A node is healthy when it answers, is ready, knows a leader and has what the leader has. Exit status 1\nwhen one is not.",
     "holdfastctl endpoint health\n", .role = CTL_OPERATOR, .run = endpoint_health},
    {"endpoint hash", "compare the state of all nodes",
     "Asks every node for the digest of its state at one log index. Exit status 1 when the digests differ\nor a node cannot give one.",
     "holdfastctl endpoint hash\n", .role = CTL_OPERATOR, .run = endpoint_hash},

    {"node drain", "keep a node from leading",
     "If the node leads, it hands leadership over. It does not lead again until node undrain.",
     "holdfastctl node drain 2 --confirm 2\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), .role = CTL_OPERATOR, .severe = true, .run = node_drain_run},
    {"node undrain", "let a node lead again", "Ends a drain.", "holdfastctl node undrain 2\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), .role = CTL_OPERATOR, .run = node_undrain},
    {"node metrics", "print a node's metrics",
     "Prints the text format of Prometheus, whatever --output says. Prometheus reads the same from the\nnode itself (--listen-http of holdfastd).",
     "holdfastctl node metrics 2\n",
     OPERANDS(MEMBER_ID("ID", "the node's id")), .role = CTL_OPERATOR, .run = node_metrics},
    {"node verify", "check a data directory without starting the node",
     "Checks identity, checkpoint and log of a stopped node, and changes nothing: checksums, structure,\nthe digest of the whole state, and whether the parts belong together. Exit status 0: the node can\nstart with it; 1: it cannot, because the data is damaged (the output names file, offset and cure) or\nthe node was removed from its cluster; 4: a node is running there.",
     "holdfastctl node verify /var/lib/holdfast/node-1\n"
     "holdfastctl node verify /var/lib/holdfast/node-1 -o json\n",
     OPERANDS(DATA_DIR), .role = CTL_LOCAL, .run = node_verify},
    {"node rebuild", "move a data directory aside, to refill it from the peers",
     "Moves everything to DIR.damaged-TIME (into DIR/damaged-TIME when DIR is a mount point) and deletes\nnothing. The node then starts empty and is filled by the others; it does not vote until it has every\nentry that it may have acknowledged. This needs a majority of healthy voters: if a majority is\ndamaged, or with a single node, restore a backup instead. Exit status 4: a node is running there.",
     "holdfastctl node rebuild /var/lib/holdfast/node-1 --yes\n",
     OPERANDS(DATA_DIR), .role = CTL_LOCAL, .severe = true, .run = node_rebuild},
    {"log inspect", "show what a write-ahead log holds, damaged or not",
     "For troubleshooting: shows segments with their first and last entries, term and vote, an incomplete\nend, gaps, and damage with its offset. Changes nothing, and continues after damage. DIR is a data\ndirectory or the log directory in it. Exit status 0: the node can start with this log; 1: it is\ndamaged; 4: a node is running there.",
     "holdfastctl log inspect /var/lib/holdfast/node-1\n"
     "holdfastctl log inspect /var/lib/holdfast/node-1 --entries -o json\n",
     OPERANDS(DATA_DIR), OPTIONS({"entries", CTL_FLAG, NULL, "also list every record of the log"}),
     .role = CTL_LOCAL, .run = log_inspect},

    {"snapshot save", "back up the whole state into a file",
     "Reads the state at one log index from one node, while orders continue, and writes FILE with\nchecksums, mode 0600. FILE appears only when it is complete and on disk; an existing one is replaced\nonly with --force. Any node that has caught up can be used: without --node the command asks a\nfollower, to spare the leader.",
     "holdfastctl snapshot save /backup/shop-2026-11-22.snapshot\n"
     "holdfastctl snapshot save shop.snapshot --node 2 --newest\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the snapshot to write", .flags = CTL_REQUIRED}), OPTIONS(
       {"node", CTL_U64, "ID", "the node to read from; default: a healthy follower", .min = 1,
        .max = INT64_MAX},
       {"newest", CTL_FLAG, NULL,
        "use the newest existing checkpoint instead of writing a new one"},
       {"force", CTL_FLAG, NULL, "replace an existing FILE"}),
     .role = CTL_OPERATOR, .run = snapshot_save},
    {"snapshot inspect", "show the header of a snapshot",
     "Reads the header only: cluster, log index, time, digest. To check the rest for damage, use\nsnapshot verify.",
     "holdfastctl snapshot inspect shop.snapshot\n"
     "holdfastctl snapshot inspect shop.snapshot -o json\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the snapshot", .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = snapshot_inspect},
    {"snapshot verify", "prove that a snapshot can be restored",
     "Reads all of it, checks every checksum, loads the state into memory, compares its digest and\n"
     "checks the invariants. Needs as much memory as a node. Exit status 1 when anything is wrong, with\n"
     "the offset.",
     "holdfastctl snapshot verify /backup/shop-2026-11-22.snapshot\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the snapshot", .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = snapshot_verify},
    {"snapshot restore", "make a data directory from a snapshot",
     "Creates the data directory of one member of a new cluster. Run it for every member with the same\nFILE, members and cluster id, then start holdfastd on each directory with the same --id, --member\nand --cluster-id. The cluster id must be a new one: the restored cluster and the old one never\nconnect to each other, and the restored one refuses the old one's PostgreSQL rows. Log indexes\ncontinue 2^32 later, so that no order id is used twice. Existing data is never overwritten. As root, the files\nget the owner of the directory.",
     "holdfastctl snapshot restore shop.snapshot --data-dir /var/lib/holdfast --id 1 "
     "--cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--member 1=10.0.0.1:7001/10.0.0.1:7101 --member 2=10.0.0.2:7001/10.0.0.2:7101 "
     "--member 3=10.0.0.3:7001/10.0.0.3:7101\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the snapshot", .flags = CTL_REQUIRED}), OPTIONS(
       {"data-dir", CTL_DIRECTORY, "DIR",
        "the data directory to create; it must be missing or empty", .flags = CTL_REQUIRED},
       {"id", CTL_U64, "N", "the id of the node that will use it", .min = 1, .max = UINT32_MAX,
        .flags = CTL_REQUIRED},
       {"member", CTL_TEXT, "ID=RAFT/NODE",
        "a member of the new cluster, as in holdfastd --member; repeat for each",
        .flags = CTL_REQUIRED | CTL_REPEATED},
       {"cluster-id", CTL_TEXT, "UUID", "the new cluster's id, the same for all its members",
        .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = snapshot_restore},
};
/* clang-format on */
const struct ctl_table ctl_cluster_commands = {rows, ARRAY_COUNT(rows)};
