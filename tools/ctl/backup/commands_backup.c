/* Commands for the continuous backup. */
#include "tools/ctl/core/commands.h"
#include "tools/ctl/core/services.h"

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command commands[] = {
    {"backup run", "back up the cluster continuously into a directory",
     "Runs until it is stopped. It saves the committed log several times a second, and a snapshot\n"
     "and a dump of every PostgreSQL server at intervals. It verifies what it has saved, and\n"
     "removes files that are no longer needed. 'status' shows the age of the backup.\n"
     "\n"
     "It needs a credential of the kind operator or admin, and pg_dump. The files are not\n"
     "encrypted. See docs/operations/continuous-backup.md.",
     "holdfastctl backup run /var/backups/holdfast\n"
     "holdfastctl backup run /mnt/backup --keep 30d --no-postgres\n",
     OPERANDS({"DIR", CTL_DIRECTORY, NULL, "backup directory",
               .initial = "/var/lib/holdfast-backup"}),
     OPTIONS(
       {"snapshot-every", CTL_DURATION, "TIME", "time between snapshots, and between dumps",
        .initial = "1h", .min = 1000, .max = PARSE_YEAR_MS},
       {"keep", CTL_DURATION, "TIME", "how long to keep restore points",
        .initial = "7d", .min = 1000, .max = 100 * PARSE_YEAR_MS},
       POSTGRES_SERVERS,
       {"no-postgres", CTL_FLAG, NULL, "do not dump PostgreSQL; use this if you back it up yourself"},
       {"checkout-postgres-url", CTL_TEXT, "URL",
        "also dump the checkout service's database, every two minutes",
        .environment = SERVICES_CHECKOUT_URL},
       {"log-format", CTL_CHOICE, "FORMAT", "format of log messages", .choices = "text|json",
        .initial = "text", .environment = "HOLDFAST_LOG_FORMAT"}),
     .role = CTL_OPERATOR, .run = backup_run},
    {"backup verify", "check a backup directory and list what can be restored",
     "Verifies the checksums of all snapshots, log segments and PostgreSQL dumps. It replays the\n"
     "log from each snapshot to the next and compares the digests, which needs as much memory as\n"
     "a node. Each line of the output is a range within which any point in time can be restored.\n"
     "\n"
     "The exit status is 1 if the log has a gap, a file is damaged, or a server's last dump is\n"
     "missing. An incomplete final write, or a backup without dumps, is only a warning.",
     "holdfastctl backup verify /var/lib/holdfast-backup\n",
     OPERANDS({"DIR", CTL_DIRECTORY, NULL, "backup directory, or the folder of one cluster in it",
               .flags = CTL_REQUIRED}),
     .role = CTL_LOCAL, .run = backup_verify},
    {"backup restore", "restore a snapshot and the database from a backup directory",
     "Replays the saved log and writes the newest state, or the state at --time or --index, to\n"
     "FILE. Continue with 'snapshot restore FILE' on each host and 'persist adopt FILE'.\n"
     "If the log has a gap or a damaged segment, the command fails and prints the last index that\n"
     "can be restored before it. If DIR contains several clusters, the command uses the newest\n"
     "one that existed at the requested time. If that one may be an abandoned restore, you must\n"
     "pass one cluster's folder as DIR.\n"
     "\n"
     "An empty database is loaded from the saved dump with pg_restore, and the role that connects\n"
     "becomes the owner. A database that is older than FILE, such as one from your own backup, is\n"
     "rolled forward from the log. A database that is newer is not changed, and one that belongs\n"
     "to another cluster is refused. If the command is interrupted, run it again. The schema\n"
     "of an earlier release is migrated first.",
     "holdfastctl backup restore /mnt/backup shop.snapshot --postgres-url postgresql://holdfast@db1/shop\n"
     "holdfastctl backup restore /mnt/backup shop.snapshot --time 2026-12-24T17:59:00Z --no-postgres\n",
     OPERANDS({"DIR", CTL_DIRECTORY, NULL, "backup directory, or the folder of one cluster in it",
               .flags = CTL_REQUIRED},
              {"FILE", CTL_FILE, NULL, "snapshot file to write", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"time", CTL_TIME, "TIME", "restore the state at this cluster time", .flags = CTL_PAST},
       {"index", CTL_U64, "INDEX", "restore the state after this log entry", .min = 1,
        .max = INT64_MAX},
       POSTGRES_SERVERS,
       {"no-postgres", CTL_FLAG, NULL, "write only the snapshot file"}),
     .role = CTL_LOCAL, .run = backup_restore},
};
/* clang-format on */

const struct ctl_table ctl_backup_commands = {commands, ARRAY_COUNT(commands)};
