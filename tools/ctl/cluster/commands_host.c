/* Rows of the command table for who works with clusters from this host. See table.h. In the order in which help
 * and docs list them. */
#include "tools/ctl/core/commands.h"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define CONTEXT_OPERAND(help, kind) {"NAME", CTL_CONTEXT, NULL, help, .flags = (kind)}
#define PASSPHRASE_FILE \
    {"passphrase-file", CTL_FILE, "FILE", \
     "file whose first line is the passphrase; default: ask at the terminal"}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"setup", "set up this host, or write bundles for several hosts",
     "Sets up a node, an HTTPS gateway, an administration gateway, a relay, PostgreSQL and the\n"
     "continuous backup, with their secrets, credentials and units. Run it as root. At a\n"
     "terminal, it asks for each of the first six options that you omit.\n"
     "\n"
     "The command checks the answers before it changes anything, and shows its plan. You can\n"
     "repeat it after any interruption. To correct an answer later, run it again with that\n"
     "option. It then changes only the lines that follow from the answer, keeps your own edits,\n"
     "and restarts the services concerned. Without options, it repairs what it has set up.\n"
     "\n"
     "With several --hosts, it only writes one bundle for each host into the current directory.\n"
     "Each host then runs setup with its bundle. See docs/operations/cluster.md.\n"
     "\n"
     "With --replace, it removes a lost host from the cluster, revokes its credentials, and\n"
     "writes the bundle for its replacement. See docs/operations/cluster.md.",
     "holdfastctl setup\n"
     "holdfastctl setup --domain shop.example --certificate certbot --yes\n"
     "holdfastctl setup --hosts one,two,three --postgres postgresql://holdfast@db/shop\n"
     "holdfastctl setup host-1.bundle\n"
     "holdfastctl setup --replace three=four\n",
     OPERANDS({"BUNDLE", CTL_FILE, NULL, "this host's bundle; - means standard input"}),
     OPTIONS(
       {"hosts", CTL_TEXT, "NAME,...",
        "names by which the hosts reach each other; default: this host's name"},
       {"domain", CTL_TEXT, "NAME[:PORT]",
        "name and port that buyers use; default: the first host, and 443 (8443 with --dir)"},
       {"certificate", CTL_TEXT, "SOURCE",
        "certbot, self-signed (the default), a PEM file with chain and key, or CHAIN,KEY"},
       {"postgres", CTL_TEXT, "DATABASE",
        "local (the default on one host), none, or a URL with the password in PGPASSWORD"},
       {"backup-dir", CTL_DIRECTORY, "DIR",
        "directory of the backup; default: /var/lib/holdfast-backup"},
       {"shop-system", CTL_TEXT, "yes|no",
        "create an API key with the role shop, and let it pay and refund orders; default: no"},
       {"listen-admin", CTL_TEXT, "ADDR",
        "address of the dashboard and the administration API; default: 127.0.0.1:8081"},
       {"replace", CTL_TEXT, "OLD[=NEW]",
        "replace the lost host OLD by the host NEW, which by default has the same name"},
       {"dir", CTL_DIRECTORY, "DIR",
        "set up DIR for 'holdfastctl serve', as the current user and without systemd"},
       {"dry-run", CTL_FLAG, NULL, "check the answers and print the plan, but change nothing"}),
     .role = CTL_LOCAL, .severe = true, .run = setup_run},
    {"recover", "bring a lost cluster back from its backup",
     "Restores the node and the database from a backup directory, and starts the services as a\n"
     "new cluster. The host needs its configuration; on a new host, run 'config import' first.\n"
     "With several hosts, run the command first on the one that has the backup. It writes\n"
     "recover.bundle into the current directory, which is the BACKUP of the other hosts.\n"
     "If the checkout service's database was lost too, it is restored from its newest dump.\n"
     "\n"
     "The command checks everything before it changes anything, and shows its plan. It refuses\n"
     "while the old cluster runs. Without --time or --index, it also refuses if an intact node\n"
     "has changes that the backup lacks. It moves old data aside and deletes nothing. You can\n"
     "repeat it after any interruption.\n"
     "\n"
     "The new cluster is on hold until you run 'cluster resume'. Before that, report your payment\n"
     "platform's last payments and refunds again. See docs/operations/backup-and-restore.md.",
     "holdfastctl recover /var/lib/holdfast-backup\n"
     "holdfastctl recover /mnt/backup --time 2026-12-24T17:59:00Z\n"
     "holdfastctl recover recover.bundle\n",
     OPERANDS({"BACKUP", CTL_FILE, NULL,
               "backup directory, one cluster's folder in it, or a bundle; - means standard input",
               .flags = CTL_REQUIRED}),
     OPTIONS(
       {"time", CTL_TIME, "TIME", "restore the state at this cluster time; default: the newest",
        .flags = CTL_PAST},
       {"index", CTL_U64, "INDEX", "restore the state after this log entry", .min = 1,
        .max = INT64_MAX},
       {"dir", CTL_DIRECTORY, "DIR", "recover the installation in DIR, which 'holdfastctl serve' runs"},
       {"dry-run", CTL_FLAG, NULL, "check the backup and print the plan, but change nothing"}),
     .role = CTL_LOCAL, .severe = true, .run = recover_run},

    {"context add", "save a cluster's connection settings under a name",
     "Creates a context, which stores the node addresses, the path of the credential or key\n"
     "file, and the database of a cluster. Select the context with --context NAME, or make it\n"
     "the default with 'context use'. Keys and passwords are not copied; they stay in their\n"
     "own files.\n"
     "\n"
     "The context is saved as ~/.config/holdfast/contexts/NAME.ini, in the format of\n"
     "/etc/holdfast/ctl.ini. While a context is in use, /etc/holdfast/ctl.ini is ignored.",
     "holdfastctl context add shop --endpoints 10.0.0.1:7101,10.0.0.2:7101 --cluster-key-file /etc/holdfast/admin.credential\n"
     "holdfastctl context add test --endpoints test-1:7101 --cluster-key-file test.key --postgres-url-file test.url\n",
     OPERANDS(CONTEXT_OPERAND("context name", CTL_REQUIRED)), OPTIONS(
       {"endpoints", CTL_TEXT, "HOST:PORT,...", "addresses of the cluster's nodes",
        .flags = CTL_REQUIRED},
       {"cluster-key-file", CTL_FILE, "FILE",
        "file with your credential or the cluster key (mode 0600)",
        .flags = CTL_REQUIRED, .environment = "HOLDFAST_CLUSTER_KEY_FILE"},
       {"postgres-url", CTL_TEXT, "URL",
        "libpq URL of the cluster's database, without a password"},
       {"postgres-url-file", CTL_FILE, "FILE",
        "file that contains the database URL, including the password"},
       {"postgres-servers-file", CTL_FILE, "FILE",
        "additional PostgreSQL servers, as on the nodes: one NAME URL per line"},
       {"force", CTL_FLAG, NULL, "replace an existing context"}),
     .role = CTL_LOCAL, .run = context_add},
    {"context list", "list contexts",
     "Lists the saved contexts. The CURRENT column marks the context that commands use. If an\n"
     "environment variable such as HOLDFAST_ENDPOINTS overrides that context, none is marked\n"
     "and a warning names the variable. The exit status is 1 if a context file is invalid or\n"
     "the current context is missing.",
     "holdfastctl context list\n",
     .role = CTL_LOCAL, .run = context_list},
    {"context use", "set the current context",
     "Sets the current context for your user account, in all shells. To select a context for\n"
     "one shell, set HOLDFAST_CONTEXT to its name, or to the absolute path of a ctl.ini. To select\n"
     "it for one command, pass --context.\n"
     "\n"
     "The order of precedence, highest first, is: flags, --context, environment variables such\n"
     "as HOLDFAST_ENDPOINTS, HOLDFAST_CONTEXT, and the current context.",
     "holdfastctl context use shop\n"
     "holdfastctl context use --none\n",
     OPERANDS(CONTEXT_OPERAND("context name", 0)), OPTIONS(
       {"none", CTL_FLAG, NULL,
        "unset the current context; /etc/holdfast/ctl.ini and the defaults apply again"}),
     .role = CTL_LOCAL, .run = context_use},
    {"context remove", "delete a context",
     "Deletes the context file. The cluster, its key file and its database are not affected.",
     "holdfastctl context remove shop\n",
     OPERANDS(CONTEXT_OPERAND("context name", CTL_REQUIRED)),
     .role = CTL_LOCAL, .run = context_remove},

    {"config export", "save keys and configuration in an encrypted file",
     "Saves /etc/holdfast and every file that its .ini files refer to, such as keys,\n"
     "credentials, secrets, password files and certificates, with their modes and owners. The\n"
     "export is encrypted with a passphrase of at least 12 characters and has mode 0600. Run\n"
     "the command as root on every host, and again after each change. /etc/holdfast-checkout is\n"
     "included if it exists. A node's data and backups are left out, wherever they are.\n"
     "\n"
     "If the context is the ctl.ini of 'setup --dir', the command saves that directory instead,\n"
     "and needs no root.\n"
     "\n"
     "The output lists what was included. If a file cannot be read, the command names it and\n"
     "exits with status 1. An existing FILE is replaced only if it is an earlier export and the\n"
     "new export is complete.",
     "holdfastctl config export host-1.config\n"
     "holdfastctl config export host-1.config /root/shop.key --passphrase-file /root/passphrase\n",
     OPERANDS(
       {"FILE", CTL_FILE, NULL, "file to write", .flags = CTL_REQUIRED},
       {"PATH", CTL_FILE, NULL, "additional files or directories to include",
        .flags = CTL_REPEATED}),
     OPTIONS(
       PASSPHRASE_FILE,
       {"config-dir", CTL_DIRECTORY, "DIR", "directory of the configuration files",
        .initial = "/etc/holdfast"}),
     .role = CTL_LOCAL, .run = config_export},
    {"config import", "restore keys and configuration from an export",
     "Writes the files of 'config export' to their original paths, with their modes and owners.\n"
     "Run it as root after you have installed the package, which creates the service accounts.\n"
     "\n"
     "The command asks for confirmation only if it would replace a file with different content.\n"
     "It changes nothing if the passphrase is wrong, if FILE is damaged, or if a path leads\n"
     "through a symbolic link. It never writes a node's data or backups, even if FILE has them.",
     "holdfastctl config import host-1.config --dry-run\n"
     "holdfastctl config import host-1.config\n"
     "holdfastctl config import host-1.config --root /mnt --confirm replace\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "file that 'config export' wrote", .flags = CTL_REQUIRED}),
     OPTIONS(
       PASSPHRASE_FILE,
       {"root", CTL_DIRECTORY, "DIR", "write the files below this directory", .initial = "/"},
       {"dry-run", CTL_FLAG, NULL, "list the files without changing anything"}),
     .role = CTL_LOCAL, .severe = true, .run = config_import},

    {"check", "check this host before a start or a change",
     "Checks the configuration of the installed programs, the data directory and its disk, the\n"
     "memory, the clock, ports, key files, the gateway's certificate, the other nodes and\n"
     "PostgreSQL. On a host that setup has made, it also lists what setup would repair. The\n"
     "command changes nothing and does not need a running node. Run it as root, so that it can\n"
     "check the permissions of the service accounts.\n"
     "\n"
     "Each check is reported as ok, warning or wrong, with advice on how to fix it. The exit\n"
     "status is 1 if any check is reported as wrong.",
     "holdfastctl check\n"
     "holdfastctl check --config node.ini --config gateway.ini\n",
     OPTIONS(
       {"config", CTL_FILE, "FILE",
        "configuration file to check; repeatable; default: the files in /etc/holdfast",
        .flags = CTL_REPEATED},
       POSTGRES_URL),
     .role = CTL_LOCAL, .run = check_run},
    {"serve", "run this host's services in the foreground",
     "Runs the services whose files are in DIR, as their systemd units would: node.ini,\n"
     "gateway.ini, admin.ini, relay.ini and backup.conf. It validates all files first, restarts\n"
     "services that fail, and writes their logs to standard error. It can run as PID 1 of a\n"
     "container. SIGHUP reloads the services. SIGTERM or SIGINT stops them in order, and a second\n"
     "signal kills them.\n"
     "\n"
     "If the node or the public gateway exits with an error that a restart cannot fix, the command\n"
     "stops the other services and exits with the same status. See docs/operations/serve.md.",
     "holdfastctl serve\n"
     "holdfastctl serve /srv/shop --log-format json\n",
     OPERANDS({"DIR", CTL_DIRECTORY, NULL, "directory of the configuration files",
               .initial = "/etc/holdfast"}),
     OPTIONS(
       {"log-format", CTL_CHOICE, "FORMAT", "format of the log, for all services",
        .choices = "text|json", .initial = "text", .environment = "HOLDFAST_LOG_FORMAT"},
       {"no-sandbox", CTL_FLAG, NULL, "run without Landlock; the public gateway can then read the root key"}),
     .role = CTL_LOCAL, .run = serve_run},
};
/* clang-format on */
const struct ctl_table ctl_host_commands = {rows, ARRAY_COUNT(rows)};
