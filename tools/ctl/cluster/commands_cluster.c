/* Rows of the command table for the cluster, its nodes and their data.
 * See table.h. In the order in which help and docs list them. */
#include "proto/record/order_id.h"
#include "server/start/restore.h"
#include "tools/ctl/core/commands.h"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define MEMBER_ID(name, help) \
    {name, CTL_U64, NULL, help, .min = 1, .max = UINT32_MAX, .flags = CTL_REQUIRED}
#define DATA_DIR \
    {"DIR", CTL_DIRECTORY, NULL, "the node's data directory (--data-dir)", .flags = CTL_REQUIRED}
#define MEMBER_ADDRESSES \
    {"RAFT", CTL_TEXT, NULL, "address for other nodes, such as 10.0.0.4:7001", \
     .flags = CTL_REQUIRED}, \
    {"NODE", CTL_TEXT, NULL, "address for gateways and tools, such as 10.0.0.4:7101", \
     .flags = CTL_REQUIRED}
#define MEMBER_WAIT \
    {"wait", CTL_DURATION, "TIME", "how long to wait for the node to catch up", \
     .initial = "10m", .min = 1, .max = DURATION_MS_MAX}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"cluster init", "initialize a new cluster",
     "Initializes a new cluster. First start every node with an empty data directory and the\n"
     "same member list. The nodes then wait for this command.\n"
     "\n"
     "The command contacts every member. It changes nothing if a member does not respond,\n"
     "already has data, belongs to another cluster or has a different member list. Otherwise,\n"
     "it migrates the PostgreSQL schema if a database is configured, starts the cluster and\n"
     "waits until all nodes are ready.\n"
     "\n"
     "If the nodes are empty but PostgreSQL contains the history of this cluster id, the nodes\n"
     "have lost their data. The command then refuses with status 4, and you must restore a\n"
     "backup. It therefore also refuses if the nodes use PostgreSQL and it cannot read every\n"
     "server. Nodes without a postgres-url need no database.\n"
     "\n"
     "If the command is interrupted, run it again. If the cluster already exists, the command\n"
     "does nothing and exits with status 0. The output field `created` shows whether it\n"
     "created the cluster.\n"
     "\n"
     "The cluster uses the newest released data format that all members read.",
     "holdfastctl cluster init --endpoints 10.0.0.1:7101\n"
     "holdfastctl cluster init --yes -o json\n",
     OPTIONS(
       {"wait", CTL_DURATION, "TIME",
        "how long to wait for the members to start and elect a leader",
        .initial = "30s", .min = 0, .max = 3600000},
       POSTGRES_SERVERS),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_init},
    {"cluster format", "show or raise the data format",
     "Shows the active data format, the formats that each member supports, and what the\n"
     "automatic raise waits for. A new release can introduce a new data format. The cluster\n"
     "activates it by itself, seven days after every node, connected gateway and backup\n"
     "service runs that release and PostgreSQL is migrated. Until then, you can roll back to\n"
     "the previous release.\n"
     "\n"
     "The action raise skips the seven days. This cannot be undone: releases that do not\n"
     "support the format can no longer start on the cluster's data. The request is refused\n"
     "while one of the other conditions is not met, and while the cluster is on hold.",
     "holdfastctl cluster format\n",
     OPERANDS({"ACTION", CTL_CHOICE, NULL, "activate a newer format", .choices = "raise"}),
     OPTIONS({"to", CTL_U64, "FORMAT", "with raise: the format to activate (default: the newest released one)",
        .min = 2, .max = UINT32_MAX}),
     .role = CTL_OPERATOR,
     .severe = true, .run = cluster_format},

    {"cluster database", "show or set whether the cluster uses PostgreSQL",
     "By default, a cluster keeps every event until it is stored in PostgreSQL, and refuses\n"
     "new orders when the event queue is full. Without WHICH, the command shows the current\n"
     "setting.\n"
     "\n"
     "The value none declares that the cluster will never have a database. Events are not\n"
     "kept, so a full event queue cannot stop a sale. Finished orders stay in memory until\n"
     "orders-max, users-max or eligibilities-max is nearly reached; the oldest are then\n"
     "discarded permanently. The change is refused if the leader has a postgres-url, or if\n"
     "PostgreSQL has already stored data from this cluster.\n"
     "\n"
     "The value postgresql restores the default. This is possible only if the cluster has not\n"
     "yet produced any events.",
     "holdfastctl cluster database\n"
     "holdfastctl cluster database none --yes\n",
     OPERANDS({"WHICH", CTL_CHOICE, NULL, "the database of the cluster", .choices = "none|postgresql"}),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_database},

    {"cluster apply-losses", "repeat the changes that a restore has lost",
     "Repeats the refunds, exchanges, deliveries and staff changes in a saved list of losses.\n"
     "It shows what it will do, asks for confirmation, and reports the result of each row. To\n"
     "leave a change out, remove its row from the file. If a row fails, the rows that require\n"
     "it are left out, the others are applied, and the exit status is 1.\n"
     "\n"
     "Progress is recorded in losses-CLUSTER.journal, in the directory of FILE. Run the command\n"
     "again after an interruption or a failure: it skips what has been applied.\n"
     "\n"
     "The command needs an admin credential, and does not end the hold. It releases the units\n"
     "of lost orders only with --release or --release-unpaid, records their shipment only with\n"
     "--shipped, and runs deferred steps only with --deferred. With these options, it applies\n"
     "nothing else. See docs/reference/restore-losses.md.",
     "holdfastctl cluster apply-losses losses.json --dry-run\n"
     "holdfastctl cluster apply-losses losses.json\n"
     "holdfastctl cluster apply-losses losses.json --release 0000A1C000R07\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the output of 'cluster resume --dry-run -o json'", .flags = CTL_REQUIRED}),
     OPTIONS(
       POSTGRES_SERVERS,
       {"release", CTL_TEXT, "ORDER", "put the units of this lost order back on sale; repeatable",
        .flags = CTL_REPEATED},
       {"release-unpaid", CTL_FLAG, NULL,
        "release every lost order that is listed as unpaid and has no known or pending payment"},
       {"shipped", CTL_TEXT, "ORDER",
        "record that the withheld units of this lost order have left the shelf; repeatable",
        .flags = CTL_REPEATED},
       {"deferred", CTL_TEXT, "KEY", "run the deferred steps of the row with this key; repeatable",
        .flags = CTL_REPEATED},
       {"dry-run", CTL_FLAG, NULL, "show what would be done without changing anything"}),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_apply_losses},

    {"cluster resume", "end the hold after a restore or a start",
     "A cluster that was restored from a backup is on hold: it accepts no orders or payments,\n"
     "and no reservation expires. This command ends the hold.\n"
     "\n"
     "The command lists every order, payment, refund and staff change that PostgreSQL has and\n"
     "the backup lacks. Like 'persist adopt', it repeats the lost payments and cancellations of\n"
     "restored orders, repeats revocations and denials, and takes the units of lost orders off\n"
     "sale, which needs an admin credential. Other changes are listed with the command that\n"
     "repeats them. Before it ends the hold, it names those that have not been repeated.\n"
     "\n"
     "Use --dry-run first, save the list, and apply it with 'cluster apply-losses'. After the\n"
     "hold, --dry-run still lists the losses of the last restore.\n"
     "\n"
     "After a start of all nodes, the cluster is on hold until it has compared its data with\n"
     "PostgreSQL. That hold ends by itself. To sell while PostgreSQL is down, pass --no-postgres.\n"
     "\n"
     "A cluster whose nodes were rolled back is on hold too, and needs 'recover'. This command\n"
     "ends that hold only with --overrule. See docs/operations/rollback.md.",
     "holdfastctl cluster resume --dry-run\n"
     "holdfastctl cluster resume --dry-run -o json > losses.json\n"
     "holdfastctl cluster resume --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       {"no-postgres", CTL_FLAG, NULL, "the database is lost or down: resume without asking it"},
       {"dry-run", CTL_FLAG, NULL, "list the losses without changing anything"},
       {"overrule", CTL_FLAG, NULL, "sell although PostgreSQL has another history; units can be sold twice"}),
     .role = CTL_OPERATOR, .severe = true, .run = cluster_resume},

    {"member list", "list the members of the cluster",
     "Lists each member with its role, connection state and replication progress, as seen by\n"
     "the leader.",
     "holdfastctl member list\n",
     .role = CTL_OPERATOR, .run = member_list},
    {"member move-leader", "transfer leadership to another node",
     "Transfers leadership to another node. No acknowledged order is lost. New orders are\n"
     "delayed by a few milliseconds.",
     "holdfastctl member move-leader --yes\n"
     "holdfastctl member move-leader 2 --confirm 2\n",
     OPERANDS(
       {"ID", CTL_U64, NULL, "id of the new leader; default: the most up-to-date node", .min = 1,
        .max = INT64_MAX}),
     .role = CTL_OPERATOR, .severe = true, .run = member_move_leader},

    {"member add", "add a node to the cluster",
     "Adds a node as a standby or a spare. A standby replicates all data but does not vote. A\n"
     "spare receives no data. Start the node with an empty data directory, before or after you\n"
     "run this command. The command is safe to repeat.\n"
     "\n"
     "Give each new machine a new id. Reuse the id of a removed node only with an empty data\n"
     "directory, and only if the old machine will never run with that id again. Two machines\n"
     "with the same id can cause data loss.",
     "holdfastctl member add 4 10.0.0.4:7001 10.0.0.4:7101\n",
     OPERANDS(MEMBER_ID("ID", "id of the new node; must be unique"), MEMBER_ADDRESSES),
     OPTIONS(
       {"as", CTL_CHOICE, "ROLE", "a standby replicates all data; a spare receives none",
        .initial = "standby",
        .choices = "standby|spare"}),
     .role = CTL_OPERATOR, .run = members_add},
    {"member promote", "make a member a voter",
     "Waits until the node has nearly caught up with the leader, and then makes it a voter\n"
     "that counts towards the majority. If the command is interrupted or times out, run it\n"
     "again.",
     "holdfastctl member promote 4\n",
     OPERANDS(MEMBER_ID("ID", "node id")), OPTIONS(MEMBER_WAIT),
     .role = CTL_OPERATOR, .run = members_promote},
    {"member demote", "make a voter a standby or a spare",
     "Removes a node's vote. The node remains a member, as a standby or a spare. If it is the\n"
     "leader, it transfers leadership first. The request is refused if too few of the\n"
     "remaining voters are connected and up to date.",
     "holdfastctl member demote 4 --yes\n"
     "holdfastctl member demote 4 --to spare --confirm 4\n",
     OPERANDS(MEMBER_ID("ID", "node id")), OPTIONS(
       {"to", CTL_CHOICE, "ROLE", "new role of the node", .initial = "standby",
        .choices = "standby|spare"}),
     .role = CTL_OPERATOR,
     .severe = true, .run = members_demote},
    {"member move", "change the addresses of a member",
     "Changes the addresses of a node that keeps its id and its data. First stop the node,\n"
     "move its data directory if it changes machines, and start it with the new addresses.\n"
     "Then run this command. The node must never run at both addresses at the same time.\n"
     "\n"
     "The request is refused if the node is still connected at its old address, or if too few\n"
     "of the other voters are connected and up to date.",
     "holdfastctl member move 3 10.0.1.3:7001 10.0.1.3:7101 --confirm 3\n",
     OPERANDS(MEMBER_ID("ID", "node id"), MEMBER_ADDRESSES),
     .role = CTL_OPERATOR, .severe = true, .run = members_move},
    {"member remove", "remove a node from the cluster",
     "Removes a node from the cluster. The node stops and cannot be started with its data\n"
     "directory again. If it is the leader, it transfers leadership first. The request is\n"
     "refused if too few of the remaining voters are connected and up to date.\n"
     "\n"
     "A spare does not learn that it was removed, so you must stop it yourself.",
     "holdfastctl member remove 4 --confirm 4\n",
     OPERANDS(MEMBER_ID("ID", "node id")), .role = CTL_OPERATOR,
     .severe = true, .run = members_remove},
    {"member replace", "replace a node with a new one",
     "Adds the new node as a standby, waits until it has caught up, promotes it if the old\n"
     "node is a voter, and removes the old node. The old node does not have to be running.\n"
     "\n"
     "Start the new node with an empty data directory before you run this command. If the\n"
     "command is interrupted or times out, run it again.",
     "holdfastctl member replace 2 4 10.0.0.4:7001 10.0.0.4:7101 --confirm 2\n",
     OPERANDS(
       MEMBER_ID("OLD", "id of the node to remove"),
       MEMBER_ID("NEW", "id of the new node; must be unique"),
       MEMBER_ADDRESSES),
     OPTIONS(MEMBER_WAIT), .role = CTL_OPERATOR,
     .severe = true, .run = members_replace},

    {"endpoint status", "show the status of every node",
     "Queries each node for its status. The exit status is 1 if a node does not respond.",
     "holdfastctl endpoint status\n",
     .role = CTL_OPERATOR, .run = endpoint_status},
    {"endpoint health", "show which nodes are healthy",
     "Checks the health of each node. A node is healthy if it responds, is ready, knows the\n"
     "leader and has caught up with it. The exit status is 1 if a node is unhealthy.",
     "holdfastctl endpoint health\n",
     .role = CTL_OPERATOR, .run = endpoint_health},
    {"endpoint hash", "compare the state of all nodes",
     "Compares the state digests of all nodes at the same log index. The exit status is 1 if\n"
     "the digests differ or a node cannot provide one.",
     "holdfastctl endpoint hash\n",
     .role = CTL_OPERATOR, .run = endpoint_hash},

    {"node drain", "prevent a node from being the leader",
     "Prevents a node from leading while another node can, until you run 'node undrain' or\n"
     "restart the node. If the node is the leader, it transfers leadership.",
     "holdfastctl node drain 2 --confirm 2\n",
     OPERANDS(MEMBER_ID("ID", "node id")), .role = CTL_OPERATOR, .severe = true, .run = node_drain_run},
    {"node undrain", "allow a drained node to be the leader again",
     "Reverses 'node drain', so that the node can become the leader again.",
     "holdfastctl node undrain 2\n",
     OPERANDS(MEMBER_ID("ID", "node id")), .role = CTL_OPERATOR, .run = node_undrain},
    {"node metrics", "print a node's metrics",
     "Prints the metrics of a node in the Prometheus text format, regardless of --output.\n"
     "Prometheus can scrape the same metrics from the address given to holdfastd with\n"
     "--listen-http.",
     "holdfastctl node metrics 2\n",
     OPERANDS(MEMBER_ID("ID", "node id")), .role = CTL_OPERATOR, .run = node_metrics},
    {"node verify", "check the data directory of a stopped node",
     "Checks the identity, checkpoint and log of a stopped node without changing them. The\n"
     "check covers checksums, file structure, the digest of the whole state, and whether the\n"
     "files belong together.\n"
     "\n"
     "The exit status is 0 if the node can start with this directory, and 4 if a node is\n"
     "running in it. It is 1 if the node was removed from its cluster or the data is damaged.\n"
     "For damaged data, the output shows the file, the offset and how to repair it.",
     "holdfastctl node verify /var/lib/holdfast/node-1\n"
     "holdfastctl node verify /var/lib/holdfast/node-1 -o json\n",
     OPERANDS(DATA_DIR), .role = CTL_LOCAL, .run = node_verify},
    {"node rebuild", "move a node's data aside so that it is replicated again",
     "Moves the contents of the data directory to DIR.damaged-TIME, or to DIR/damaged-TIME if\n"
     "DIR is a mount point. Nothing is deleted. At its next start, the node copies the data\n"
     "from the other nodes. It does not vote until it has every log entry that it may have\n"
     "acknowledged.\n"
     "\n"
     "A rebuild requires a majority of healthy voters. If a majority is damaged, or the\n"
     "cluster has only one node, restore a backup instead. The exit status is 4 if a node is\n"
     "running in DIR.",
     "holdfastctl node rebuild /var/lib/holdfast/node-1 --yes\n",
     OPERANDS(DATA_DIR), .role = CTL_LOCAL, .severe = true, .run = node_rebuild},
    {"log inspect", "show the contents of a write-ahead log",
     "Shows the structure of a write-ahead log for troubleshooting: each segment with its\n"
     "first and last entry, the term and vote, an incomplete final write, gaps, and the offset\n"
     "of any damage. The command changes nothing and continues reading after damage. DIR is a\n"
     "data directory or the log directory inside it.\n"
     "\n"
     "The exit status is 0 if the node can start with this log, 1 if the log is damaged, and 4\n"
     "if a node is running in DIR.",
     "holdfastctl log inspect /var/lib/holdfast/node-1\n"
     "holdfastctl log inspect /var/lib/holdfast/node-1 --entries -o json\n",
     OPERANDS(DATA_DIR), OPTIONS({"entries", CTL_FLAG, NULL, "also list every log record"}),
     .role = CTL_LOCAL, .run = log_inspect},

    {"snapshot save", "back up the cluster's state to a file",
     "Writes a consistent snapshot of the whole state to FILE while the cluster continues to\n"
     "accept orders. The file has checksums and mode 0600, and appears only after it is\n"
     "completely written to disk. An existing file is replaced only with --force.\n"
     "\n"
     "The snapshot can be read from any node that is up to date. By default, the command uses\n"
     "a follower to avoid load on the leader.",
     "holdfastctl snapshot save /backup/shop.snapshot\n"
     "holdfastctl snapshot save shop.snapshot --node 2 --newest\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "snapshot file to write", .flags = CTL_REQUIRED}), OPTIONS(
       {"node", CTL_U64, "ID", "node to read from; default: a healthy follower", .min = 1,
        .max = INT64_MAX},
       {"newest", CTL_FLAG, NULL,
        "use the newest existing checkpoint instead of writing a new one"},
       {"force", CTL_FLAG, NULL, "replace an existing FILE"}),
     .role = CTL_OPERATOR, .run = snapshot_save},
    {"snapshot inspect", "show the header of a snapshot",
     "Prints the header of a snapshot: cluster, log index, time and digest. The rest of the\n"
     "file is not read. To check it for damage, use 'snapshot verify'.",
     "holdfastctl snapshot inspect shop.snapshot\n"
     "holdfastctl snapshot inspect shop.snapshot -o json\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "snapshot file", .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = snapshot_inspect},
    {"snapshot verify", "verify that a snapshot can be restored",
     "Reads the whole snapshot, verifies every checksum, loads the state into memory, and\n"
     "checks its digest and invariants. This needs as much memory as a running node. If a\n"
     "check fails, the command reports the offset and exits with status 1.",
     "holdfastctl snapshot verify /backup/shop.snapshot\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "snapshot file", .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = snapshot_verify},
    {"snapshot restore", "create a data directory from a snapshot",
     "Creates the data directory for one member of a new cluster. Run the command for every\n"
     "member with the same FILE, member list and cluster id. Then start holdfastd on each\n"
     "directory with the same --id, --member and --cluster-id values.\n"
     "\n"
     "The cluster id must be new. This prevents the restored cluster from connecting to the\n"
     "old cluster or accepting its rows in PostgreSQL. The log index advances with the age of\n"
     "the snapshot, so that no order id is used twice, even if you restore it again. Restore the\n"
     "member with the lowest id first, and pass its INDEX GAP to the others as --index-gap.\n"
     "'recover' does all this for you.\n"
     "\n"
     "Existing data is never overwritten. If you run the command as root, the files are\n"
     "assigned to the owner of the directory.",
     "holdfastctl snapshot restore shop.snapshot --data-dir /var/lib/holdfast --id 1 "
     "--cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--member 1=10.0.0.1:7001/10.0.0.1:7101 --member 2=10.0.0.2:7001/10.0.0.2:7101 "
     "--member 3=10.0.0.3:7001/10.0.0.3:7101\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "snapshot file", .flags = CTL_REQUIRED}), OPTIONS(
       {"data-dir", CTL_DIRECTORY, "DIR", "data directory to create; must be empty or not exist",
        .flags = CTL_REQUIRED},
       {"id", CTL_U64, "N", "id of the node that will use the directory",
        .min = 1, .max = UINT32_MAX,
        .flags = CTL_REQUIRED},
       {"member", CTL_TEXT, "ID=RAFT/NODE",
        "member of the new cluster, as for holdfastd --member; repeat for each member",
        .flags = CTL_REQUIRED | CTL_REPEATED, .repeats_max = 9},
       {"cluster-id", CTL_TEXT, "UUID", "id of the new cluster; the same for all members",
        .flags = CTL_REQUIRED},
       {"index-gap", CTL_U64, "N", "number of log indexes to skip, as printed for the first member",
        .min = RESTORE_INDEX_GAP, .max = ORDER_ID_INDEX_MAX},
       {"first-index", CTL_U64, "INDEX", "first log index of the new cluster, instead of a gap; the same for all members",
        .min = 1, .max = ORDER_ID_INDEX_MAX}),
     .role = CTL_LOCAL, .run = snapshot_restore},
};
/* clang-format on */
const struct ctl_table ctl_cluster_commands = {rows, ARRAY_COUNT(rows)};
