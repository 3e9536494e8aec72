/* The command table: what comes with every command, the groups, and the commands on the whole. Those
 * of a group stand in commands_*.c. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

#include <string.h>

#include "base/check.h"
#include "proto/credential.h"
#include "tools/ctl/trace/trace_slowest.h"

/* ---- options that come with every command, a role, or being severe ---- */

static const struct ctl_parameter global_options[] = {
    {"output", CTL_CHOICE, "FORMAT", "output format: table for people, json or plain for programs",
     .letter = 'o', .choices = "table|json|plain", .initial = "table",
     .environment = "HOLDFAST_OUTPUT"},
    {"no-color", CTL_FLAG, NULL, "no color (also NO_COLOR, or when the output is not a terminal)"},
    {"endpoints", CTL_TEXT, "HOST:PORT,...", "node addresses; one reachable node is enough",
     .initial = "127.0.0.1:7101", .environment = "HOLDFAST_ENDPOINTS"},
    {"cluster-key-file", CTL_FILE, "FILE", "your credential, or the cluster's key; mode 0600",
     .environment = "HOLDFAST_CLUSTER_KEY_FILE"},
    {"timeout", CTL_DURATION, "TIME", "how long to wait for an answer", .initial = "10s", .min = 1,
     .max = 3600000, .environment = "HOLDFAST_TIMEOUT"},
    {"context", CTL_CONTEXT, "NAME", "the cluster with this name in 'context list'",
     .environment = "HOLDFAST_CONTEXT"},
};

static const struct ctl_parameter reader_options[] = {
    {"consistency", CTL_CHOICE, "WHICH",
     "strong: linearizable, from the leader; local: the state of any node",
     .choices = "strong|local", .initial = "strong"},
};

static const struct ctl_parameter writer_options[] = {
    {"idempotency-key", CTL_KEY, "KEY",
     "the same key is executed only once; default: a random key"},
};

static const struct ctl_parameter severe_options[] = {
    {"confirm", CTL_TEXT, "NAME", "confirms without a question: the name of what is changed"},
    {"yes", CTL_FLAG, NULL, "confirms"},
};

#define SHARED(title, options)                                                                     \
    {                                                                                              \
        title, options, ARRAY_COUNT(options)                                                       \
    }
const struct ctl_shared_options ctl_shared_options[CTL_SHARED] = {
    [CTL_SHARED_GLOBAL] = SHARED("Of every command:", global_options),
    [CTL_SHARED_WRITER] = SHARED("Of commands that change business data:", writer_options),
    [CTL_SHARED_READER] = SHARED("Of commands that read:", reader_options),
    [CTL_SHARED_SEVERE] = SHARED("Of destructive commands:", severe_options),
};

/* ---- options of single commands ---- */

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define DEMO_DIR \
    {"dir", CTL_DIRECTORY, "DIR", "directory of its data, logs and secrets", .initial = ".demo", \
     .environment = "HOLDFAST_DEMO_DIR"}
/* clang-format on */

/* ---- groups and commands ---- */

const struct ctl_group ctl_groups[] = {
    {"demo", "a whole cluster on this machine"},
    {"context", "clusters by names of your own"},
    {"sku", "products and their units"},
    {"sale", "what is on offer, when, and to which users"},
    {"page", "what the sale page shows of the shop"},
    {"eligibility", "the right to order in a sale"},
    {"line", "people who wait for units of a sale"},
    {"order", "purchases"},
    {"payment", "money that must go back"},
    {"lease", "named locks with fencing tokens"},
    {"denylist", "users whose orders are refused"},
    {"cluster", "the cluster as a whole"},
    {"member", "the nodes of the cluster"},
    {"endpoint", "status and health of the nodes"},
    {"node", "one node"},
    {"log", "a node's write-ahead log"},
    {"snapshot", "backups, and clusters made from them"},
    {"migrate", "PostgreSQL's schema"},
    {"persist", "writing to PostgreSQL"},
    {"shard", "which PostgreSQL server has which orders"},
    {"credential", "who may ask the nodes for what"},
    {"key", "API keys of back ends and operators"},
    {"webhook", "where events are delivered"},
    {"user", "a person's data in PostgreSQL"},
    {"outbox", "the progress of each sink, the events that it refused, and old events"},
};
const size_t ctl_groups_count = ARRAY_COUNT(ctl_groups);

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command demo_commands[] = {
    {"demo up", "start a local cluster",
     "Starts nodes, gateways, a relay and a private PostgreSQL (Debian's binaries, on a Unix socket)\nwith their data under --dir, on free loopback ports, and waits until the cluster accepts orders.\nProcesses that already run are left alone: run it again to start missing ones. Nothing outside\nthe directory is changed. It prints how to reach the cluster; DIR/env sets the same for a shell\nand unsets what other clusters left there. Both name the first gateway; 'demo status' shows all.",
     "holdfastctl demo up\n"
     "holdfastctl demo up --dir /tmp/try --nodes 1 --no-postgres\n",
     OPTIONS(
       DEMO_DIR,
       {"nodes", CTL_U64, "N", "the number of nodes", .initial = "3", .min = 1, .max = 9},
       {"gateways", CTL_U64, "N",
        "the number of gateways, each with a port of its own; it can be another each time",
        .initial = "1", .min = 1, .max = 16},
       {"postgres-url", CTL_TEXT, "URL", "use this database instead of a private one"},
       {"postgres-servers", CTL_U64, "N",
        "the number of private databases; with 2, each has half of the shards", .initial = "1",
        .min = 1, .max = 2},
       {"no-postgres", CTL_FLAG, NULL, "without PostgreSQL and relay"},
       {"bin", CTL_DIRECTORY, "DIR", "directory of the programs, if they are not found"},
       {"node-config", CTL_FILE, "FILE",
        "more options for the nodes, in the format of holdfastd --config"},
       {"shop", CTL_FILE, "FILE",
        "also run this shop, a Python program such as examples/shop/shop.py; its buyers pay "
        "there"},
       {"wait", CTL_DURATION, "TIME", "how long the cluster may take to be ready", .initial = "60s",
        .min = 1, .max = 3600000}),
     .role = CTL_LOCAL, .run = demo_up},
    {"demo down", "stop the local cluster",
     "Stops only the processes that demo up started (known by process id and start time): it asks them\nto stop, waits, then kills them. The data stay for the next demo up unless --wipe is given.",
     "holdfastctl demo down\n"
     "holdfastctl demo down --wipe --yes\n",
     OPTIONS(DEMO_DIR, {"wipe", CTL_FLAG, NULL, "also remove its data"}),
     .role = CTL_LOCAL, .severe = true, .severe_with = "wipe", .run = demo_down},
    {"demo status", "show the local cluster's processes",
     "Lists the processes that demo up started, whether they run, their log files, and where they answer\n"
     "/metrics and /readyz. Exit status 1 when one of them is not running.",
     "holdfastctl demo status\n"
     "holdfastctl demo status -o json\n",
     OPTIONS(DEMO_DIR), .role = CTL_LOCAL, .run = demo_status},
};
static const struct ctl_command general_commands[] = {
    {"audit", "prove that every unit is accounted for",
     "Checks on every node: the invariants by a full scan, equal digests at one log index, and available +\nreserved + sold = received + missing for each SKU. With a PostgreSQL URL it also checks, once the\npersister has caught up: every order row by row, sums per SKU and per status, eligibilities,\npayments, watermarks, and that each event is in the outbox exactly once. Exit status 0 only when all\nof this is right. While new orders arrive the sums cannot be compared; the output then says so.",
     "holdfastctl audit --postgres-url postgresql://holdfast@db1/shop\n"
     "holdfastctl audit --no-postgres -o json\n",
     OPTIONS(
       POSTGRES_SERVERS,
       {"no-postgres", CTL_FLAG, NULL, "compare the nodes only"},
       {"wait", CTL_DURATION, "TIME", "how long the persister may take to catch up",
        .initial = "30s", .min = 1, .max = 3600000}),
     .role = CTL_OPERATOR, .run = audit_run},
    {"audit-log", "show who did what",
     "Lists what people and programs with a credential did to stock, sales, orders and the cluster itself, and\nwhat was refused to them, newest first. What buyers do is not in it. WHO is the person, or the credential if\nnobody was named. Needs data format 4.\nThe entries are kept in PostgreSQL, for good. A cluster without PostgreSQL keeps the newest 16,384.",
     "holdfastctl audit-log --since -24h\n"
     "holdfastctl audit-log --by ann --action stock\n"
     "holdfastctl audit-log --about phone-x --refused -o json\n",
     OPTIONS(
       {"by", CTL_TEXT, "NAME", "only of this person or credential: ann, warehouse/ann", .min = 1,
        .max = CREDENTIAL_NAME_SIZE - 1},
       {"action", CTL_TEXT, "ACTION", "only this action, such as stock.adjust, or all of stock",
        .min = 1, .max = 31},
       {"about", CTL_TEXT, "WHAT", "only about this SKU, sale, order, user, node and so on",
        .min = 1, .max = KEY_SIZE_MAX},
       {"since", CTL_TIME, "TIME", "at or after: 2026-11-11, yesterday, -24h or RFC 3339",
        .flags = CTL_PAST},
       {"until", CTL_TIME, "TIME", "before", .flags = CTL_PAST},
       {"refused", CTL_FLAG, NULL, "only what was refused"},
       LIST_OPTIONS),
     .role = CTL_READER, .run = audit_log_run, .asks = HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG,
     .columns = "happened_at=TIME, who, address=FROM, action, subject=ABOUT, amount:money, currency, outcome,"
                " reason"},
    {"status", "show whether the cluster is healthy",
     "Shows leader, ready nodes, orders, and how far PostgreSQL is behind. Exit status 0: all is healthy.\nExit status 1, with a line for each problem, when an operator must act: there is no leader; a node\ndoes not answer or is not ready; a disk is nearly full; a node cannot write checkpoints; a clock\ndisagrees with the majority's; PostgreSQL is configured but not connected, or more than 30 s behind; a\nlimit of the cluster is reached; a draw waits for its public value. Lines with 'warning:' tell what\nwill need somebody soon.\nIf the status begins with 'degraded', orders are still accepted unless it says otherwise.",
     "holdfastctl status\n", .role = CTL_OPERATOR, .run = cluster_status},
    {"trace", "show where the time of requests goes",
     "Reads a file that a gateway writes with --trace-file, or what an OpenTelemetry Collector has made of\n"
     "it. Needs no node. Prints how long each stage of a request took, and its share of the whole time:\n"
     "  read       the gateway reads the request, until its command is ready\n"
     "  gather     the command waits for others that leave at the same time\n"
     "  network    between gateway and leader, there and back, and in sockets\n"
     "  queue      the command waits for the leader's next batch\n"
     "  replicate  until a majority has the batch on disk\n"
     "    sync     the leader's own disk\n"
     "    follow   the follower that the leader waited for: from arrival to disk\n"
     "  apply      the leader carries it out and answers\n"
     "  answer     the gateway answers\n"
     "  other      what no stage covers: the gateway answered alone, or the leader told no times\n\n"
     "sync and follow run within replicate, at the same time. Median and p99 are up to 3 % too high.\n"
     "Without --request: the requests that the file has most of. Refused orders stand among the others:\n"
     "--status 201 leaves them out.",
     "holdfastctl trace traces.json\n"
     "holdfastctl trace traces.json --request 'POST /v1/orders' --slowest 10\n"
     "holdfastctl trace traces.json --request 'POST /v1/orders' --status 201\n"
     "holdfastctl trace traces.json --id 184ea4732c9dd5a500000000000000bc\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the file, - for standard input", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"request", CTL_TEXT, "NAME", "only requests with this method and route"},
       {"status", CTL_U64, "CODE", "only requests that were answered with this HTTP status",
        .min = 100, .max = TRACE_STATUS_MAX},
       {"slowest", CTL_U64, "N", "print the N slowest requests instead", .min = 1,
        .max = TRACE_SLOWEST_MAX},
       {"id", CTL_TEXT, "ID", "draw the request with this trace id or request id instead"}),
     .role = CTL_LOCAL, .run = trace_show},
    {"top", "watch the cluster",
     "Shows each second: the verdict of 'status', orders and refusals a second, how long commits take, what\nwaits, each node with its disk and clock, and the open sales with what is left. q ends it. Without a\nterminal, with --once or for programs it prints one picture. Rates are of the last second. While no\nnode answers, the last picture stays and says for how long.\n\nThe most active sales come first. 'refused by nodes' (refused_per_second with -o json and -o plain)\nleaves out what gateways refuse by themselves, which is most of a crowd: their metric\nholdfast_orders_refused_early_total counts it.",
     "holdfastctl top\n"
     "holdfastctl top -o json\n",
     OPTIONS({"once", CTL_FLAG, NULL, "print one picture, and end"}),
     .role = CTL_OPERATOR, .run = top_run},
    {"completion", "print a completion script", "Prints completions for bash, zsh or fish.",
     "holdfastctl completion bash > /etc/bash_completion.d/holdfastctl\n",
     OPERANDS(
       {"SHELL", CTL_CHOICE, NULL, "which shell", .choices = "bash|zsh|fish",
        .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = completion_print},
    {"version", "print the version", "Prints the version of holdfastctl.",
     "holdfastctl version\n", .role = CTL_LOCAL, .run = version_print},
};
/* clang-format on */
static const struct ctl_table demo_table = {demo_commands, ARRAY_COUNT(demo_commands)};
static const struct ctl_table general_table = {general_commands, ARRAY_COUNT(general_commands)};

/* ---- walking the table ---- */

static bool has_own(const struct ctl_command *command, const char *name)
{
    size_t i = 0;
    while (i < command->options_count && strcmp(command->options[i].name, name) != 0) {
        i++;
    }
    return i < command->options_count;
}

const struct ctl_parameter *ctl_option_at(const struct ctl_command *command, size_t index)
{
    const bool has[CTL_SHARED] = {[CTL_SHARED_GLOBAL] = true,
                                  [CTL_SHARED_WRITER] = command->role == CTL_WRITER,
                                  [CTL_SHARED_READER] = command->role == CTL_READER,
                                  [CTL_SHARED_SEVERE] = command->severe};
    if (index < command->options_count) {
        return &command->options[index];
    }
    index -= command->options_count;
    for (int i = CTL_SHARED; i-- > 0;) { /* what every command has comes last */
        for (size_t j = 0; has[i] && j < ctl_shared_options[i].count; j++) {
            const struct ctl_parameter *shared = &ctl_shared_options[i].items[j];
            if (!has_own(command, shared->name) && index-- == 0) {
                return shared;
            }
        }
    }
    return NULL;
}

static const struct ctl_table *const tables[] = {
    &demo_table,          &ctl_host_commands,    &ctl_stock_commands,    &ctl_sales_commands,
    &ctl_orders_commands, &ctl_cluster_commands, &ctl_services_commands, &general_table,
};

const struct ctl_command *ctl_command_at(size_t index)
{
    for (size_t i = 0; i < ARRAY_COUNT(tables); i++) {
        if (index < tables[i]->count) {
            return &tables[i]->commands[index];
        }
        index -= tables[i]->count;
    }
    return NULL;
}

const struct ctl_command *ctl_find_command(const char *path)
{
    const struct ctl_command *command;
    for (size_t i = 0; (command = ctl_command_at(i)) != NULL; i++) {
        if (strcmp(command->path, path) == 0) {
            return command;
        }
    }
    return NULL;
}
