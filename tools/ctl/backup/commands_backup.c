/* Commands for the continuous backup. */
#include "tools/ctl/core/commands.h"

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
       {"keep", CTL_DURATION, "TIME", "how far back a restore must be able to go",
        .initial = "7d", .min = 1000, .max = 100 * PARSE_YEAR_MS},
       POSTGRES_SERVERS,
       {"no-postgres", CTL_FLAG, NULL, "do not dump PostgreSQL, because you back it up yourself"}),
     .role = CTL_OPERATOR, .run = backup_run},
};
/* clang-format on */

const struct ctl_table ctl_backup_commands = {commands, ARRAY_COUNT(commands)};
