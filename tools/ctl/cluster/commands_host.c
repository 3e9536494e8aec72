/* Rows of the command table for who works with clusters from this host. See table.h. In the order in which help
 * and docs list them. */
#include "tools/ctl/core/commands.h"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define CONTEXT_OPERAND(help, kind) {"NAME", CTL_CONTEXT, NULL, help, .flags = (kind)}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"context add", "give a cluster a name",
     "Writes down how to reach a cluster: addresses, the path of its key, and its database. Other commands\nthen need only --context NAME, or nothing after 'context use'. Keys and passwords stay in their files.\nThe file is ~/.config/holdfast/contexts/NAME.ini, in the form of /etc/holdfast/ctl.ini, which does not\ncount while a context is in use.",
     "holdfastctl context add shop --endpoints 10.0.0.1:7101,10.0.0.2:7101 --cluster-key-file /etc/holdfast/admin.credential\n"
     "holdfastctl context add test --endpoints test-1:7101 --cluster-key-file test.key --postgres-url-file test.url\n",
     OPERANDS(CONTEXT_OPERAND("a name for the cluster", CTL_REQUIRED)), OPTIONS(
       {"endpoints", CTL_TEXT, "HOST:PORT,...", "addresses of its nodes", .flags = CTL_REQUIRED},
       {"cluster-key-file", CTL_FILE, "FILE", "your credential, or the cluster's key; mode 0600",
        .flags = CTL_REQUIRED, .environment = "HOLDFAST_CLUSTER_KEY_FILE"},
       {"postgres-url", CTL_TEXT, "URL", "its database: a libpq URL without a password"},
       {"postgres-url-file", CTL_FILE, "FILE", "a file that holds the URL, with its password"},
       {"postgres-servers-file", CTL_FILE, "FILE",
        "further PostgreSQL servers, as the nodes have it: a line NAME URL for each"},
       {"force", CTL_FLAG, NULL, "replace an existing context"}),
     .role = CTL_LOCAL, .run = context_add},
    {"context list", "list contexts",
     "CURRENT is the one that commands use. There is none while a variable such as HOLDFAST_ENDPOINTS wins over\nit: a warning names the variable. Exit status 1 when a file is wrong, or the current one is missing.",
     "holdfastctl context list\n", .role = CTL_LOCAL, .run = context_list},
    {"context use", "use a context from now on",
     "For this user, in all shells. HOLDFAST_CONTEXT does the same for one shell, --context for one command.\nFlags win over --context, that over HOLDFAST_ENDPOINTS and the other variables, and those over\nHOLDFAST_CONTEXT and this command.",
     "holdfastctl context use shop\n"
     "holdfastctl context use --none\n",
     OPERANDS(CONTEXT_OPERAND("the context", 0)), OPTIONS(
       {"none", CTL_FLAG, NULL, "use none: /etc/holdfast/ctl.ini and the defaults count again"}),
     .role = CTL_LOCAL, .run = context_use},
    {"context remove", "forget a context",
     "Deletes its file. The cluster, its key and its database stay as they are.",
     "holdfastctl context remove shop\n",
     OPERANDS(CONTEXT_OPERAND("the context", CTL_REQUIRED)),
     .role = CTL_LOCAL, .run = context_remove},

    {"check", "examine this host before a start or a change",
     "Needs no running node, and changes nothing. Looks at the configuration of the installed programs, the\ndata directory and its disk, the clock, ports, key files, the other nodes, and PostgreSQL. Each line is\nok, a warning or wrong, with what to do. Exit status 1 when something is wrong. Run it as root: then it\nsees what the services' users may do.",
     "holdfastctl check\n"
     "holdfastctl check --config node.ini --config gateway.ini\n",
     OPTIONS(
       {"config", CTL_FILE, "FILE",
        "a program's configuration file; may be repeated; default: those in /etc/holdfast",
        .flags = CTL_REPEATED},
       POSTGRES_URL),
     .role = CTL_LOCAL, .run = check_run},
};
/* clang-format on */
const struct ctl_table ctl_host_commands = {rows, ARRAY_COUNT(rows)};
