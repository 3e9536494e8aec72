/* Rows of the command table for what works beside the nodes: PostgreSQL, the API keys of gateways, and the sinks of relays.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

/* A word alone stands for all that begins with it. */
#define EVENT_TYPES                                                                                \
    "order|order.placed|order.paid|order.cancelled|order.expired|order.refund_due|order.refunded|" \
    "order.partially_refunded|order.updated|"                                                      \
    "payment|payment.rejected|payment.unmatched|payment.returned|payment.partially_returned|"      \
    "eligibility|eligibility.granted|"                                                             \
    "eligibility.revoked|"                                                                         \
    "sale|sale.changed|stock|stock.changed|stock.sold_out|stock.available|stock.low"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define SINK {"SINK", CTL_TEXT, NULL, "the sink's name", .flags = CTL_REQUIRED}
/* clang-format on */

/* clang-format off */
#define EVENTS_OPERANDS \
    SINK, \
    {"EVENT", CTL_U64, NULL, "sequence of an event; may be repeated", .min = 1, .max = INT64_MAX, \
    .flags = CTL_REPEATED}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"migrate up", "bring PostgreSQL's schema up to date",
     "Creates the schema in a new database, and brings an older one to the same. Nodes go on writing meanwhile.\nNothing is reverted.",
     "holdfastctl migrate up --postgres-url postgresql://holdfast@db1/shop\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = migrations_up},
    {"migrate status", "show which migrations are applied",
     "Changes nothing. Exit status 1 when some are missing.",
     "holdfastctl migrate status --postgres-url postgresql://holdfast@db1/shop\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = migrations_status},
    {"persist status", "show which events PostgreSQL has",
     "Asks the leader, which writes to PostgreSQL. Exit status 1 when it has no connection.",
     "holdfastctl persist status\n", .role = CTL_OPERATOR, .run = persist_status},
    {"persist adopt", "let a restored cluster use the old database",
     "Sets the old cluster's database back to the log index of the snapshot FILE, in one transaction, and\nassigns it to the restored cluster. FILE must be the one that this cluster was restored from: its leader is\nasked, at --endpoints. Newer rows are moved to the table holdfast.set_aside; orders that\nchanged since get their earlier state back. Until then the restored cluster's nodes refuse this\ndatabase. Afterwards the old cluster cannot write to it: run this command only when the old cluster\nis gone permanently. --dry-run shows how many rows are affected.",
     "holdfastctl persist adopt shop.snapshot --cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--postgres-url postgresql://holdfast@db1/shop --dry-run\n"
     "holdfastctl persist adopt shop.snapshot --cluster-id 3c7a8a4e-62c8-4c3f-9f3b-0f6f1f0f7a11 "
     "--postgres-url postgresql://holdfast@db1/shop --yes\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the snapshot", .flags = CTL_REQUIRED}), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"cluster-id", CTL_TEXT, "UUID", "the restored cluster's id, as given to snapshot restore",
        .flags = CTL_REQUIRED},
       {"dry-run", CTL_FLAG, NULL, "show what would be set aside, and change nothing"}),
     .role = CTL_LOCAL, .severe = true, .run = persist_adopt},
    {"persist accept-loss", "go on after PostgreSQL has lost events for good",
     "PostgreSQL was restored from a backup, or failed over to a server that lacks more than the nodes have\nin memory: they write nothing, so that a gap does not pass unseen. Bring back the server that has\neverything, if there is one. Else this command gives up what is lost, and the leader writes again from\nits oldest event on. Then orders, rights to order, and payments that must go back, get rows again if\nthe cluster still has them in memory. The output says which events are lost. --dry-run says so, too, and\nchanges nothing. Interrupted, the same command goes on. It needs the rights of 'migrate up'.",
     "holdfastctl persist accept-loss --dry-run\n"
     "holdfastctl persist accept-loss --confirm loss\n",
     OPTIONS(
       POSTGRES_SERVERS,
       {"dry-run", CTL_FLAG, NULL, "show what is lost, and change nothing"},
       {"wait", CTL_DURATION, "TIME", "how long the leader may take to write its events",
        .initial = "60s", .min = 1, .max = 3600000}),
     .role = CTL_OPERATOR, .severe = true, .run = persist_accept_loss},

    {"shard list", "show which PostgreSQL server each shard lies on",
     "Orders, events and payments are divided into shards by user. UP TO is the last event that PostgreSQL\nhas of the shard. Exit status 1 when a shard lies on none of the servers, or on more than one.",
     "holdfastctl shard list\n"
     "holdfastctl shard list --postgres-servers-file /etc/holdfast/postgres.servers\n",
     OPTIONS(POSTGRES_SERVERS), .role = CTL_OPERATOR, .run = shards_list},
    {"shard move", "move shards to another PostgreSQL server",
     "Moves one shard after the other while orders run. The events of the shard that is being moved wait in\nmemory, and its past orders cannot be read meanwhile. If the command is interrupted, the same command\nfinishes the move. It needs every server, the rights of 'migrate up', and nodes that all know the\nserver.",
     "holdfastctl shard move 32-63 --to b\n"
     "holdfastctl shard move 7 12 --to main\n",
     OPERANDS(
       {"SHARD", CTL_TEXT, NULL, "a shard, or several such as 32-63; may be repeated",
        .flags = CTL_REQUIRED | CTL_REPEATED}),
     OPTIONS(
       POSTGRES_SERVERS,
       {"to", CTL_TEXT, "NAME", "the server's name; 'main' is the one of --postgres-url",
        .flags = CTL_REQUIRED}),
     .role = CTL_OPERATOR, .run = shards_move},

    {"credential create", "make a credential for a component or a person",
     "Writes a file with the credential, which takes the place of the cluster's key: for\nholdfast-gateway --cluster-key-file, and for people who use holdfastctl. It is made from the root key\nthat the nodes have; they need not be told of it. The part before the slash says what it may do:\ngateway (buyers and shop), admin (everything), operator (nodes, backups), manager (sales and stock),\nwarehouse (stock), support, finance, viewer (reads everything).",
     "holdfastctl credential create gateway/berlin-1 berlin-1.credential --root-key-file root.key\n"
     "holdfastctl credential create warehouse/tom tom.credential --root-key-file root.key\n",
     OPERANDS(
       {"NAME", CTL_TEXT, NULL, "kind/name", .flags = CTL_REQUIRED},
       {"FILE", CTL_FILE, NULL, "the file to make; there must be none", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"root-key-file", CTL_FILE, "FILE", "the root key, as the nodes have it",
        .initial = "/etc/holdfast/root.key", .environment = "HOLDFAST_ROOT_KEY_FILE"}),
     .role = CTL_LOCAL, .run = credential_create},
    {"credential revoke", "refuse a credential from now on",
     "All nodes refuse the credential, also on connections that are open. It could be made again from the root\nkey, so its name is refused for good: give the next one another name. `member remove` does it for nodes.",
     "holdfastctl credential revoke gateway/berlin-1 --confirm gateway/berlin-1\n",
     OPERANDS({"NAME", CTL_TEXT, NULL, "kind/name", .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .severe = true, .run = credential_revoke_run},
    {"credential list", "list revoked credentials",
     "Lists the credentials that the nodes refuse. The others are not known to them: each is made from the root\nkey, and `credential create` tells nobody.",
     "holdfastctl credential list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_REVOKED, "name, revoked_at")},
    {"key add", "make an API key for a caller",
     "Adds a line to the gateway's file of API keys and shows the new key only this once; the file holds\nits SHA-256. A caller can have several keys: to replace one, add another, let the caller switch to it,\nand remove the old one. Each gateway reads the file of its own host: copy it to all of them, then\nreload the gateways.",
     "holdfastctl key add shop-backend backend\n"
     "holdfastctl key add anna support\n"
     "holdfastctl key add prometheus viewer -o json\n",
     OPERANDS(
       {"NAME", CTL_CALLER, NULL, "the caller's name; several keys can have the same name",
        .flags = CTL_REQUIRED},
       {"ROLE", CTL_CHOICE, NULL, "the caller's role",
        .choices = "admin|backend|finance|manager|operator|payments|support|viewer|warehouse",
        .flags = CTL_REQUIRED}),
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's file of API keys",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .run = keys_add},
    {"key list", "list API keys and their callers", "The keys themselves are not stored and cannot be shown.",
     "holdfastctl key list\n",
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's file of API keys",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .run = keys_list},
    {"key remove", "revoke an API key", "Removes its line from the gateway's file of API keys. A gateway on another host accepts the key until\nthe changed file is copied there and that gateway is reloaded. The caller's other keys stay valid.",
     "holdfastctl key remove 9f86d081884c --confirm 9f86d081884c\n",
     OPERANDS({"ID", CTL_TEXT, NULL, "the key's id, as key list shows it", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"api-keys-file", CTL_FILE, "FILE", "the gateway's file of API keys",
        .initial = "/etc/holdfast/api-keys", .environment = "HOLDFAST_API_KEYS_FILE"}),
     .role = CTL_LOCAL, .severe = true, .run = keys_remove},

    {"webhook add", "deliver events to a URL",
     "New events are delivered from now on, by holdfast-relay. A webhook gets them by HTTP, signed with a\nsecret that this command creates and shows only once. A nats:// or tls:// URL names a broker with\nJetStream, which needs no secret. Credentials are stored in the database unencrypted, and not shown.",
     "holdfastctl webhook add points https://points.example/holdfast --type order.paid --type order.refunded\n"
     "holdfastctl webhook add bus nats://127.0.0.1:4222 --from-start\n",
     OPERANDS(
       {"SINK", CTL_TEXT, NULL, "a name for it: 1 to 63 of the characters a-z 0-9 -",
        .flags = CTL_REQUIRED},
       {"URL", CTL_TEXT, NULL,
        "http(s)://… of a receiver, or nats://… of a broker: also of several servers, with "
        "commas", .flags = CTL_REQUIRED}),
     OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"type", CTL_CHOICE, "TYPE",
        "only these events, several with commas; default: all; may be repeated",
        .choices = EVENT_TYPES, .flags = CTL_REPEATED},
       {"from-start", CTL_FLAG, NULL, "also deliver the events that are already in the outbox"},
       {"credentials-file", CTL_FILE, "FILE", "user:password or a token that the sink requires"}),
     .role = CTL_OPERATOR, .run = webhooks_add},
    {"webhook list", "list sinks", "Prints where events are delivered. Secrets are not shown again.",
     "holdfastctl webhook list\n",
     OPTIONS(POSTGRES_SERVERS, ONE_SERVER), .role = CTL_OPERATOR, .run = webhooks_list},
    {"webhook test", "send a test event to a sink",
     "Sends an event of the type holdfast.test from this machine, signed like all others, and shows the\nanswer. Exit status 1 when the sink did not accept it.",
     "holdfastctl webhook test points\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"ca-file", CTL_FILE, "FILE", "CA certificates to trust instead of the system's",
        .environment = "HOLDFAST_CA_FILE"}),
     .role = CTL_OPERATOR, .run = webhooks_test},
    {"webhook rotate-secret", "give a webhook a new secret",
     "Shows the new secret only this once. For a day events are signed with the old secret, too, so that\nthe receiver has time to switch.",
     "holdfastctl webhook rotate-secret points\n"
     "holdfastctl webhook rotate-secret points --at-once\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"at-once", CTL_FLAG, NULL, "stop using the old secret now, because it has leaked"}),
     .role = CTL_OPERATOR, .run = webhooks_rotate_secret},
    {"webhook enable", "deliver to a sink again",
     "Delivery continues with the first event that was not delivered. The relay disables a sink that\nanswers 410.",
     "holdfastctl webhook enable points\n",
     OPERANDS(SINK), OPTIONS(POSTGRES_SERVERS, ONE_SERVER),
     .role = CTL_OPERATOR, .run = webhooks_enable},
    {"webhook disable", "stop delivery to a sink for now", "Its events wait in the outbox.",
     "holdfastctl webhook disable points --reason 'moves to another host'\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"reason", CTL_TEXT, "TEXT", "the reason, which webhook list shows"}),
     .role = CTL_OPERATOR, .run = webhooks_disable},
    {"webhook remove", "forget a sink", "Its progress, its secret and its list of refused events are deleted.",
     "holdfastctl webhook remove points --confirm points\n",
     OPERANDS(SINK), OPTIONS(POSTGRES_SERVERS, ONE_SERVER), .role = CTL_OPERATOR, .severe = true,
     .run = webhooks_remove},

    {"outbox list", "show the progress of each sink",
     "For each sink: the event up to which everything was delivered, the number of pending events, the age\nof the oldest, and the refused events: those that will be tried again (retry), those that wait for an\nearlier one of the same order (waiting), and those without attempts left (dead). --state lists them.",
     "holdfastctl outbox list\n"
     "holdfastctl outbox list points --state dead\n",
     OPERANDS({"SINK", CTL_TEXT, NULL, "only this sink"}), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"state", CTL_CHOICE, "STATE", "list the refused events in this state, instead of the sums",
        .choices = "retry|waiting|dead"},
       LIST_OPTIONS),
     .role = CTL_OPERATOR, .run = outbox_list},
    {"outbox retry", "send refused events again now",
     "Each event gets all its attempts again. Events that wait for it follow once it is accepted.",
     "holdfastctl outbox retry points 4711 4712\n"
     "holdfastctl outbox retry points --all --yes\n",
     OPERANDS(EVENTS_OPERANDS), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"all", CTL_FLAG, NULL, "all events that are dead or wait for the next attempt"}),
     .role = CTL_OPERATOR,
     .severe = true, .severe_with = "all", .run = outbox_retry},
    {"outbox skip", "skip refused events",
     "The sink never gets them; later events of the same order follow.",
     "holdfastctl outbox skip points 4711\n"
     "holdfastctl outbox skip points --all --confirm points\n",
     OPERANDS(EVENTS_OPERANDS),
     OPTIONS(POSTGRES_SERVERS, ONE_SERVER, {"all", CTL_FLAG, NULL, "all dead events"}),
     .role = CTL_OPERATOR,
     .severe = true, .severe_with = "all", .run = outbox_skip},
    {"outbox replay", "deliver events to a sink again",
     "Starts at an event or a time, as far back as the outbox goes. Events keep their ids, so that a\nreceiver can recognize repeated ones.",
     "holdfastctl outbox replay points --since -2h --dry-run\n"
     "holdfastctl outbox replay points --from 4711 --confirm points\n",
     OPERANDS(SINK), OPTIONS(
       POSTGRES_SERVERS,
       ONE_SERVER,
       {"from", CTL_U64, "EVENT", "from the event with this sequence on", .min = 1,
        .max = INT64_MAX},
       {"since", CTL_TIME, "TIME", "from this time on: 2026-11-11, yesterday, -24h or RFC 3339",
        .flags = CTL_PAST},
       {"dry-run", CTL_FLAG, NULL, "show the number of events, and change nothing"}),
     .role = CTL_OPERATOR, .severe = true, .run = outbox_replay},
    {"outbox prune", "delete old events",
     "Deletes the events that are older than a time and were delivered by every sink, disabled ones\n"
     "included. The last event of each order and eligibility is kept elsewhere: persist adopt needs it. A\n"
     "backup from before the deleted events can no longer take over the database. Works in small batches\n"
     "while orders continue; if it was interrupted, run it again. Exit status 1 when a sink still needs\n"
     "some of the old events: they stay.",
     "holdfastctl outbox prune --older-than 90d --dry-run\n"
     "holdfastctl outbox prune --older-than 90d --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("only events of this age, such as 90d or 2y"),
       {"dry-run", CTL_FLAG, NULL, "show the number of events, and change nothing"}),
     .role = CTL_OPERATOR, .severe = true, .run = outbox_prune},

    {"user erase", "erase a person's data",
     "Replaces the user's id by a random one in all orders, eligibilities and events in PostgreSQL, and\n"
     "deletes the reasons that people typed. Sums stay the same, and nothing leads from the new id to the\n"
     "person. Who changed sales or stock under that name is replaced there and in the audit log, too: --only\n"
     "tells an employee from a buyer of the same name. This cannot be undone.\n"
     "Refused while the cluster still needs the user: the message says until when. Backups and what other\n"
     "systems have received are out of reach.",
     "holdfastctl user erase alice --dry-run\n"
     "holdfastctl user erase alice --confirm alice\n"
     "holdfastctl user erase tom --only staff\n",
     OPERANDS(USER_OPERAND), OPTIONS(
       POSTGRES_SERVERS,
       {"only", CTL_CHOICE, "WHO",
        "staff: who works for the shop, with no look at orders; buyer: who orders; default: both",
        .choices = "staff|buyer"},
       {"dry-run", CTL_FLAG, NULL, "show the number of rows, and change nothing"}),
     .role = CTL_OPERATOR, .severe = true, .run = user_erase},
};
/* clang-format on */
const struct ctl_table ctl_services_commands = {rows, ARRAY_COUNT(rows)};
