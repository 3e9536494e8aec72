/* Rows of the command table for what works beside the nodes: PostgreSQL, the API keys of gateways, and the sinks of relays.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

/* A word alone stands for all that begins with it. */
#define EVENT_TYPES                                                                                \
    "order|order.placed|order.paid|order.cancelled|order.expired|order.refund_due|order.refunded|" \
    "order.partially_refunded|order.updated|order.exchanged|order.exchange_placed|"                \
    "order.shipped|order.unshipped|"                                                               \
    "payment|payment.rejected|payment.unmatched|payment.returned|payment.partially_returned|"      \
    "eligibility|eligibility.granted|"                                                             \
    "eligibility.revoked|"                                                                         \
    "sale|sale.changed|stock|stock.changed|stock.sold_out|stock.available|stock.low"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define SINK {"SINK", CTL_TEXT, NULL, "sink name", .flags = CTL_REQUIRED}
/* clang-format on */

/* clang-format off */
#define EVENTS_OPERANDS \
    SINK, \
    {"EVENT", CTL_U64, NULL, "sequence number of an event; repeatable", .min = 1, \
     .max = INT64_MAX, .flags = CTL_REPEATED}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"migrate up", "create or upgrade the PostgreSQL schema",
     "Creates the schema in a new database, or upgrades an existing schema to the current\n"
     "version. While the schema is too old for the nodes, they keep selling and their events\n"
     "wait in memory. They resume writing by themselves. Migrations are never reverted.",
     "holdfastctl migrate up --postgres-url postgresql://holdfast@db1/shop\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = migrations_up},
    {"migrate status", "show which migrations are applied",
     "Shows which migrations are applied, without changing the database. The exit status is 1\n"
     "if any are missing.",
     "holdfastctl migrate status --postgres-url postgresql://holdfast@db1/shop\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = migrations_status},
    {"persist status", "show the progress of writing to PostgreSQL",
     "Shows which events the leader has written to PostgreSQL. The exit status is 1 if the\n"
     "leader is not connected to PostgreSQL.",
     "holdfastctl persist status\n",
     .role = CTL_OPERATOR, .run = persist_status},
    {"persist adopt", "assign the old database to a restored cluster",
     "Rolls the old cluster's database back to the log index of the snapshot FILE and assigns\n"
     "it to the restored cluster, in one transaction. Newer rows are moved to the table\n"
     "holdfast.set_aside, and orders that changed after the snapshot return to their earlier\n"
     "state. The restored cluster refuses to use the database until it is adopted.\n"
     "\n"
     "The command then settles and lists what the old cluster did after the snapshot, as\n"
     "'cluster resume' describes. The cluster stays on hold until you run 'cluster resume',\n"
     "because the last orders may have reached neither the backup nor PostgreSQL.\n"
     "\n"
     "FILE must be the snapshot from which the cluster was restored. The command verifies this\n"
     "with the leader of the cluster at --endpoints, which must be running.\n"
     "\n"
     "The old cluster can no longer write to the database afterwards, so stop it permanently.\n"
     "The command refuses if an old node stays connected to the database for --timeout. Use\n"
     "--dry-run to see how many rows are affected.",
     "holdfastctl persist adopt shop.snapshot --cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--postgres-url postgresql://holdfast@db1/shop --dry-run\n"
     "holdfastctl persist adopt shop.snapshot --cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--postgres-url postgresql://holdfast@db1/shop --yes\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "snapshot file", .flags = CTL_REQUIRED}), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"cluster-id", CTL_TEXT, "UUID",
        "id of the restored cluster, as passed to 'snapshot restore'", .flags = CTL_REQUIRED},
       {"dry-run", CTL_FLAG, NULL, "show which rows would be moved, without changing anything"}),
     .role = CTL_LOCAL, .severe = true, .run = persist_adopt},
    {"persist accept-loss", "resume writing after PostgreSQL has lost events",
     "After a restore from backup or a failover, PostgreSQL may lack events that the nodes no\n"
     "longer have in memory. The nodes then stop writing to it, so that the gap does not go\n"
     "unnoticed. If a server with the complete data still exists, bring that server back\n"
     "instead of using this command. If a continuous backup is running, the command first\n"
     "shows how to rebuild the database from it, which loses nothing.\n"
     "\n"
     "This command accepts the loss and reports which events are lost. The leader resumes\n"
     "writing from the oldest event that it still has. Rows are then recreated for the orders,\n"
     "eligibilities and payments to refund that are still in the cluster's memory.\n"
     "\n"
     "The cluster also records the loss. Rows of older orders may be outdated, so such an\n"
     "order then gives back units only with --accept-outdated.\n"
     "\n"
     "The command needs the same database permissions as 'migrate up'. If it is interrupted,\n"
     "run it again.",
     "holdfastctl persist accept-loss --dry-run\n"
     "holdfastctl persist accept-loss --confirm loss\n",
     OPTIONS(
       POSTGRES_SERVERS,
       {"dry-run", CTL_FLAG, NULL, "show which events are lost without changing anything"},
       {"wait", CTL_DURATION, "TIME", "how long to wait for the leader to write its events",
        .initial = "60s", .min = 1, .max = 3600000}),
     .role = CTL_OPERATOR, .severe = true, .run = persist_accept_loss},

    {"shard list", "show which PostgreSQL server stores each shard",
     "Lists the shards and their servers. Orders, events and payments are divided into shards\n"
     "by user. The UP TO column shows the last event of the shard that PostgreSQL has stored.\n"
     "The exit status is 1 if a shard is on no server or on more than one.",
     "holdfastctl shard list\n"
     "holdfastctl shard list --postgres-servers-file /etc/holdfast/postgres.servers\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = shards_list},
    {"shard move", "move shards to another PostgreSQL server",
     "Moves shards one at a time while the cluster continues to accept orders. While a shard\n"
     "is being moved, its new events are queued in memory and its past orders cannot be read.\n"
     "If the command is interrupted, run it again to finish the move.\n"
     "\n"
     "All PostgreSQL servers must be reachable, and every node must be configured with the\n"
     "target server. The command needs the same database permissions as 'migrate up'.",
     "holdfastctl shard move 32-63 --to b\n"
     "holdfastctl shard move 7 12 --to main\n",
     OPERANDS(
       {"SHARD", CTL_TEXT, NULL, "shard number, or a range such as 32-63; repeatable",
        .flags = CTL_REQUIRED | CTL_REPEATED}),
     OPTIONS(
       POSTGRES_SERVERS,
       {"to", CTL_TEXT, "NAME", "target server; 'main' is the server of --postgres-url",
        .flags = CTL_REQUIRED}),
     .role = CTL_OPERATOR, .run = shards_move},

    {"credential create", "create a credential for a component or a person",
     "Writes a new credential to FILE. A gateway or a user of holdfastctl passes this file as\n"
     "--cluster-key-file, in place of the cluster key. The credential is derived from the root\n"
     "key that the nodes have, so you do not need to register it with them.\n"
     "\n"
     "The part of NAME before the slash determines the permissions: gateway (requests of\n"
     "buyers and the back end), shop (a gateway that also serves API keys with the role shop),\n"
     "admin (everything), operator (nodes and backups), manager (sales and stock), warehouse\n"
     "(stock), support, finance or viewer (read everything).",
     "holdfastctl credential create gateway/berlin-1 berlin-1.credential --root-key-file root.key\n"
     "holdfastctl credential create warehouse/tom tom.credential --root-key-file root.key\n",
     OPERANDS(
       {"NAME", CTL_TEXT, NULL, "credential name, in the form kind/name", .flags = CTL_REQUIRED},
       {"FILE", CTL_FILE, NULL, "file to create; must not exist", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"root-key-file", CTL_FILE, "FILE", "file with the root key of the nodes",
        .initial = "/etc/holdfast/root.key", .environment = "HOLDFAST_ROOT_KEY_FILE"}),
     .role = CTL_LOCAL, .run = credential_create},
    {"credential revoke", "revoke a credential",
     "Makes all nodes reject the credential, including on open connections. The name is\n"
     "revoked permanently, because the same credential could be derived from the root key\n"
     "again. Use a different name for its replacement. A node's credential cannot be revoked.\n"
     "Use 'member remove' instead, and replace the root key if it may have leaked.",
     "holdfastctl credential revoke gateway/berlin-1 --confirm gateway/berlin-1\n",
     OPERANDS({"NAME", CTL_TEXT, NULL, "credential name, in the form kind/name", .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .severe = true, .run = credential_revoke_run},
    {"credential list", "list revoked credentials",
     "Lists the revoked credentials. Valid credentials cannot be listed, because 'credential\n"
     "create' derives them from the root key without contacting the nodes.",
     "holdfastctl credential list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_REVOKED, "name, revoked_at")},
    {"key add", "create an API key",
     "Creates an API key and adds its SHA-256 hash to the gateway's API key file. The key\n"
     "itself is shown only once. Each gateway reads the file on its own host, so add the new\n"
     "line to the file on the other hosts, and then reload the gateways.\n"
     "\n"
     "A caller can have several keys. To rotate a key, add a new one, switch the caller to it,\n"
     "and remove the old one.",
     "holdfastctl key add shop-backend backend\n"
     "holdfastctl key add anna support\n"
     "holdfastctl key add prometheus viewer -o json\n",
     OPERANDS(
       {"NAME", CTL_CALLER, NULL, "name of the caller; several keys can have the same name",
        .flags = CTL_REQUIRED},
       {"ROLE", CTL_CHOICE, NULL, "the caller's role",
        .choices = "admin|backend|finance|manager|operator|payments|shop|support|viewer|warehouse",
        .flags = CTL_REQUIRED}),
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's API key file",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .run = keys_add},
    {"key list", "list API keys and their callers",
     "Lists the entries of the API key file. The keys themselves are not stored and cannot be\n"
     "shown.",
     "holdfastctl key list\n",
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's API key file",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .run = keys_list},
    {"key remove", "revoke an API key",
     "Removes a key from the gateway's API key file. A gateway on another host accepts the key\n"
     "until you change its file too and reload it. With an admin credential, this command names\n"
     "each running gateway that still accepts the key, and what to run there. The caller's\n"
     "other keys remain valid.",
     "holdfastctl key remove 9f86d081884c --confirm 9f86d081884c\n",
     OPERANDS({"ID", CTL_TEXT, NULL, "key id, as shown by 'key list'", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's API key file",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .severe = true, .run = keys_remove},

    {"webhook add", "add a sink that receives events",
     "Adds a sink, a destination to which holdfast-relay delivers new events. An HTTP or HTTPS\n"
     "URL creates a webhook. Its requests are signed with a secret that this command generates\n"
     "and shows only once. A nats:// or tls:// URL refers to a NATS broker with JetStream,\n"
     "which needs no signing secret.\n"
     "\n"
     "A webhook with the name 'checkout' and a path that ends in /events/holdfast counts as the\n"
     "checkout service. Staff are then told that the service executes their refunds.\n"
     "\n"
     "The credentials of a sink are stored unencrypted in the database and are never shown.",
     "holdfastctl webhook add points https://points.example/holdfast --type order.paid --type order.refunded\n"
     "holdfastctl webhook add bus nats://127.0.0.1:4222 --from-start\n",
     OPERANDS(
       {"SINK", CTL_TEXT, NULL, "sink name: 1 to 63 characters from a-z, 0-9 and -",
        .flags = CTL_REQUIRED},
       {"URL", CTL_TEXT, NULL,
        "http(s):// URL of a receiver, or nats:// URLs of a broker, separated by commas",
        .flags = CTL_REQUIRED}),
     OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"type", CTL_CHOICE, "TYPE",
        "event types to deliver, separated by commas; repeatable (default: all)",
        .choices = EVENT_TYPES, .flags = CTL_REPEATED},
       {"from-start", CTL_FLAG, NULL, "also deliver the events that are already in the outbox"},
       {"credentials-file", CTL_FILE, "FILE",
        "file with the user:password or token that the sink requires"}),
     .role = CTL_OPERATOR, .run = webhooks_add},
    {"webhook list", "list sinks",
     "Lists the sinks to which events are delivered. Secrets are not shown.",
     "holdfastctl webhook list\n",
     OPTIONS(POSTGRES_SERVERS, ONE_SERVER), .role = CTL_OPERATOR, .run = webhooks_list},
    {"webhook test", "send a test event to a sink",
     "Sends an event of type holdfast.test from this machine and shows the response. The event\n"
     "is signed like any other. The exit status is 1 if the sink does not accept it.",
     "holdfastctl webhook test points\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"ca-file", CTL_FILE, "FILE",
        "CA certificates to trust instead of the system's (for NATS: in addition)",
        .environment = "HOLDFAST_CA_FILE"}),
     .role = CTL_OPERATOR, .run = webhooks_test},
    {"webhook rotate-secret", "rotate the signing secret of a webhook",
     "Generates a new signing secret and shows it only once. For one day, events are signed\n"
     "with both the old and the new secret, so that the receiver has time to switch.",
     "holdfastctl webhook rotate-secret points\n"
     "holdfastctl webhook rotate-secret points --at-once\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"at-once", CTL_FLAG, NULL,
        "stop using the old secret immediately, for example after a leak"}),
     .role = CTL_OPERATOR, .run = webhooks_rotate_secret},
    {"webhook enable", "resume delivery to a sink",
     "Resumes delivery, starting with the first undelivered event. Use it after 'webhook\n"
     "disable', or after the relay has disabled a sink because it responded with HTTP status\n"
     "410.",
     "holdfastctl webhook enable points\n",
     OPERANDS(SINK), OPTIONS(POSTGRES_SERVERS, ONE_SERVER),
     .role = CTL_OPERATOR, .run = webhooks_enable},
    {"webhook disable", "pause delivery to a sink",
     "Pauses delivery to a sink. Its events stay in the outbox until you run 'webhook enable'.",
     "holdfastctl webhook disable points --reason 'receiver maintenance'\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"reason", CTL_TEXT, "TEXT", "reason to show in 'webhook list'"}),
     .role = CTL_OPERATOR, .run = webhooks_disable},
    {"webhook remove", "delete a sink",
     "Deletes a sink, together with its delivery position, its secret and its list of failed\n"
     "events.",
     "holdfastctl webhook remove points --confirm points\n",
     OPERANDS(SINK), OPTIONS(POSTGRES_SERVERS, ONE_SERVER), .role = CTL_OPERATOR, .severe = true,
     .run = webhooks_remove},
    {"webhook clear-warning", "clear the warning that sinks may be missing",
     "Sinks are stored only in PostgreSQL. After PostgreSQL has lost data, 'status' therefore\n"
     "warns that sinks may be missing or outdated. Check 'webhook list', add the missing sinks\n"
     "with --from-start, and then run this command.",
     "holdfastctl webhook clear-warning\n",
     OPTIONS(POSTGRES_SERVERS, ONE_SERVER), .role = CTL_OPERATOR, .run = webhooks_clear_warning},

    {"outbox list", "show the delivery progress of each sink",
     "Shows for each sink the event up to which delivery is complete, the number of pending\n"
     "events, the age of the oldest pending event, and the number of failed events in each\n"
     "state:\n"
     "\n"
     "    retry    delivery will be attempted again\n"
     "    waiting  the event is blocked by an earlier event of the same order\n"
     "    dead     all delivery attempts have failed\n"
     "\n"
     "Use --state to list the events in one of these states.",
     "holdfastctl outbox list\n"
     "holdfastctl outbox list points --state dead\n",
     OPERANDS({"SINK", CTL_TEXT, NULL, "only this sink"}), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"state", CTL_CHOICE, "STATE",
        "list the failed events in this state instead of the totals",
        .choices = "retry|waiting|dead"},
       LIST_OPTIONS),
     .role = CTL_OPERATOR, .run = outbox_list},
    {"outbox retry", "retry failed events now",
     "Retries failed events immediately and resets their attempt count. When the sink accepts\n"
     "an event, the events that were waiting for it are delivered.",
     "holdfastctl outbox retry points 4711 4712\n"
     "holdfastctl outbox retry points --all --yes\n",
     OPERANDS(EVENTS_OPERANDS), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"all", CTL_FLAG, NULL, "retry all events in the states dead and retry"}),
     .role = CTL_OPERATOR,
     .severe = true, .severe_with = "all", .run = outbox_retry},
    {"outbox skip", "skip failed events",
     "Skips failed events, so that the sink never receives them. Later events of the same\n"
     "order are then delivered.",
     "holdfastctl outbox skip points 4711\n"
     "holdfastctl outbox skip points --all --confirm points\n",
     OPERANDS(EVENTS_OPERANDS),
     OPTIONS(POSTGRES_SERVERS, ONE_SERVER, {"all", CTL_FLAG, NULL, "skip all dead events"}),
     .role = CTL_OPERATOR,
     .severe = true, .severe_with = "all", .run = outbox_skip},
    {"outbox replay", "deliver past events to a sink again",
     "Delivers events again, starting at an event or a time. Only events that are still in the\n"
     "outbox can be replayed. Events keep their ids, so that the receiver can detect\n"
     "duplicates.",
     "holdfastctl outbox replay points --since -2h --dry-run\n"
     "holdfastctl outbox replay points --from 4711 --confirm points\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"from", CTL_U64, "EVENT", "start at the event with this sequence number", .min = 1,
        .max = INT64_MAX},
       {"since", CTL_TIME, "TIME", "start at this time: YYYY-MM-DD, yesterday, -24h or RFC 3339",
        .flags = CTL_PAST},
       {"dry-run", CTL_FLAG, NULL, "count the events without replaying them"}),
     .role = CTL_OPERATOR, .severe = true, .run = outbox_replay},
    {"outbox prune", "delete old events",
     "Deletes events that are older than --older-than and were delivered to every sink,\n"
     "including disabled sinks. If a sink still needs some of the old events, they are kept\n"
     "and the exit status is 1.\n"
     "\n"
     "The last event of each order and eligibility is stored separately, because 'persist\n"
     "adopt' needs it. A cluster restored from a backup that is older than the deleted events\n"
     "can no longer adopt the database.\n"
     "\n"
     "The command works in small batches while the cluster accepts orders. If it is\n"
     "interrupted, run it again.",
     "holdfastctl outbox prune --older-than 90d --dry-run\n"
     "holdfastctl outbox prune --older-than 90d --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("minimum age of the events, such as 90d or 2y"),
       {"dry-run", CTL_FLAG, NULL, "count the events without deleting them"}),
     .role = CTL_OPERATOR, .severe = true, .run = outbox_prune},

    {"user erase", "erase a person's data",
     "Replaces the user id with a random id in all orders, eligibilities and events in\n"
     "PostgreSQL, and deletes the free-text reasons. Totals do not change, and the new id\n"
     "cannot be traced back to the person. This cannot be undone.\n"
     "\n"
     "The name is also replaced where it appears as the author of a change, in the history of\n"
     "sales, stock and shipments and in the audit log. If an employee and a buyer have the same\n"
     "name, use --only to select one of them.\n"
     "\n"
     "The request is refused while the cluster still needs the user's data; the message says\n"
     "until when. The command does not erase backups or data that was sent to other systems.",
     "holdfastctl user erase alice --dry-run\n"
     "holdfastctl user erase alice --confirm alice\n"
     "holdfastctl user erase tom --only staff\n",
     OPERANDS(USER_OPERAND), OPTIONS(
       POSTGRES_SERVERS,
       {"only", CTL_CHOICE, "WHO",
        "erase only the employee (orders are not checked) or only the buyer (default: both)",
        .choices = "staff|buyer"},
       {"dry-run", CTL_FLAG, NULL, "count the rows without changing them"}),
     .role = CTL_OPERATOR, .severe = true, .run = user_erase},
};
/* clang-format on */
const struct ctl_table ctl_services_commands = {rows, ARRAY_COUNT(rows)};
