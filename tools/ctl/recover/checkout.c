/* The checkout service's database during a recovery. It gets the newest intact dump, unless it has survived.
 *
 * That also holds with --time, because the addresses of later orders are needed to settle them. The dump is loaded in one
 * transaction, under the lock of the service's migrations, so a service that starts meanwhile waits for it. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "tools/ctl/backup/checkout_dumps.h"
#include "tools/ctl/backup/pg_program.h"
#include "tools/ctl/backup/pg_versions.h"
#include "tools/ctl/postgres/postgres.h"
#include "tools/ctl/recover/recover.h"

#define DATABASE "the checkout service's database"

/* What integrations/checkout/setup creates: the backup's URL up to its port, and the roles with their permissions. */
#define LOCAL_SERVER "?host=/var/run/postgresql&port="
#define LOCAL_URL    "postgresql://holdfast-backup@/" SERVICES_CHECKOUT LOCAL_SERVER
#define OWNER        "\"" SERVICES_CHECKOUT "\""
#define READER       "\"holdfast-backup\""
#define CREATE_ROLE(name)                                                                          \
    "DO 'BEGIN CREATE ROLE " name " LOGIN; EXCEPTION WHEN duplicate_object THEN END';"
#define PERMISSIONS_SQL                                                                            \
    "REVOKE ALL ON DATABASE " OWNER " FROM PUBLIC;"                                                \
    "GRANT CONNECT ON DATABASE " OWNER " TO " READER ";"                                           \
    "ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO " READER ";"                               \
    "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO " READER ";"                               \
    "ALTER DEFAULT PRIVILEGES GRANT SELECT ON SEQUENCES TO " READER

#define LOCK_SQL "SELECT pg_advisory_lock(hashtextextended('checkout schema', 0))"
#define USED_SQL "SELECT FROM checkout.buyers UNION ALL SELECT FROM checkout.sessions LIMIT 1"
#define RUNNING_SQL                                                                                \
    "SELECT FROM pg_stat_activity"                                                                 \
    " WHERE datname = current_database() AND application_name = '" SERVICES_CHECKOUT "'"

static bool is_local(const struct recovery *r)
{
    return r->setup.uses_systemd && strncmp(r->checkout.url, LOCAL_URL, strlen(LOCAL_URL)) == 0;
}

/* ---- in a child process, because the local server authenticates by the system user ---- */

struct outcome {
    bool is_done;
    enum checkout_state state;
    char installation[BACKUP_SERVER_SIZE];
    char error[BACKUP_ERROR_SIZE];
};

struct task {
    const struct recovery *r;
    const char *name; /* on the local server: of the user, the role and the database */
    int (*run)(const struct task *task, PGconn *c, struct outcome *outcome); /* returns 0 or -1 */
    int dump_fd;
};

static int fail_with_message(PGconn *c, struct outcome *outcome)
{
    const char *message = PQerrorMessage(c);
    return backup_fail(outcome->error, "%.*s", (int)strcspn(message, "\n"), message);
}

static int create_local(const struct task *task, PGconn *c, struct outcome *outcome)
{
    (void)task;
    bool good = postgres_execute(c, CREATE_ROLE(OWNER) CREATE_ROLE(READER));
    if (good && postgres_value(c, "SELECT FROM pg_database WHERE datname = $1", SERVICES_CHECKOUT,
                               NULL, 0) != 1) {
        good = postgres_execute(c, "CREATE DATABASE " OWNER " OWNER " OWNER
                                   " ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0");
    }
    return good ? 0 : fail_with_message(c, outcome);
}

static int inspect(const struct task *task, PGconn *c, struct outcome *outcome)
{
    if (checkout_dumps_read_installation(c, outcome->installation, outcome->error) < 0) {
        return -1;
    }
    if (strcmp(outcome->installation, task->r->checkout.dump.server) == 0) {
        outcome->state = CHECKOUT_INTACT;
        return 0;
    }
    bool has_schema = outcome->installation[0] != '\0';
    if (has_schema && postgres_value(c, USED_SQL, NULL, NULL, 0) != 0) {
        outcome->state = CHECKOUT_REPLACED;
        return 0;
    }
    outcome->state = CHECKOUT_LOST;
    /* It would go on marking its payments with the ID of the empty database. */
    if (has_schema && !is_local(task->r) && postgres_value(c, RUNNING_SQL, NULL, NULL, 0) != 0) {
        return backup_fail(outcome->error, "the service is running on an empty database; stop it");
    }
    if (postgres_value(c, "SELECT WHERE has_database_privilege(current_database(), 'CREATE')", NULL,
                       NULL, 0) != 1) {
        return backup_fail(outcome->error,
                           "the role %s may not create the schema; use the service's own role",
                           PQuser(c));
    }
    return 0;
}

static int load(const struct task *task, PGconn *c, struct outcome *outcome)
{
    char set_aside[64 + BACKUP_SERVER_SIZE];
    if (postgres_value(c, LOCK_SQL, NULL, NULL, 0) != 1) {
        return fail_with_message(c, outcome);
    }
    int result = inspect(task, c, outcome);
    if (result < 0 || outcome->state != CHECKOUT_LOST) {
        return result;
    }
    snprintf(set_aside, sizeof set_aside, "ALTER SCHEMA checkout RENAME TO checkout_%s",
             outcome->installation);
    if ((outcome->installation[0] != '\0' && !postgres_execute(c, set_aside)) ||
        (is_local(task->r) && !postgres_execute(c, PERMISSIONS_SQL))) {
        return fail_with_message(c, outcome);
    }
    if (dup2(task->dump_fd, STDIN_FILENO) < 0 || (is_local(task->r) && chdir("/") < 0)) {
        return backup_fail(outcome->error, "cannot run pg_restore: %s", strerror(errno));
    }
    outcome->state = CHECKOUT_INTACT;
    result = pg_program_run(
        HOST_WORDS("pg_restore", "--single-transaction", "--no-privileges", "--no-tablespaces"), c,
        outcome->error);
    if (result < 0) {
        pg_versions_explain(task->dump_fd, c, outcome->error);
    }
    return result;
}

static void run_task_cb(const void *question, void *result)
{
    const struct task *task = question;
    struct outcome *outcome = result;
    char url[SETUP_URL_SIZE + 128];
    struct connect_config config = {.url = task->r->checkout.url,
                                    .application_name = "holdfastctl",
                                    .purpose = CONNECT_SESSION,
                                    .timeout_ms = task->r->session.timeout_ms};
    if (is_local(task->r)) {
        snprintf(url, sizeof url, "postgresql://%s@/%s" LOCAL_SERVER "%s", task->name, task->name,
                 config.url + strlen(LOCAL_URL));
        config.url = url;
    }
    PGconn *c = connect_database(&config, outcome->error);
    outcome->is_done = c != NULL && task->run(task, c, outcome) == 0;
    PQfinish(c);
}

static struct outcome run_task(struct task task)
{
    struct outcome outcome = {.is_done = false};
    const struct passwd *user = is_local(task.r) ? host_user(&task.r->setup, task.name) : NULL;
    if (!checkup_run_as(user, run_task_cb, &task, &outcome, sizeof outcome)) {
        outcome = (struct outcome){.error = "a child process failed"};
    }
    return outcome;
}

/* ---- the check and the step ---- */

static bool accept_outcome(struct recovery *r, const struct outcome *outcome)
{
    if (outcome->is_done) {
        r->checkout.state = outcome->state;
        return true;
    }
    ctl_say("cannot restore " DATABASE ": %s", outcome->error);
    ctl_hint("correct that, or " SERVICES_CHECKOUT_URL
             " in %s. If the database is lost, create an empty one. Without "
             "that variable, only the cluster is recovered",
             files_path(&r->setup, services[SERVICE_BACKUP].file).text);
    return false;
}

static bool choose_dump(const char *directory, struct backup_file *dump)
{
    char error[BACKUP_ERROR_SIZE];
    struct backup_folder folder;
    bool found = false;
    if (checkout_dumps_list(directory, &folder, error) < 0) {
        ctl_say("warning: %s", error);
    }
    for (size_t i = folder.files[BACKUP_DUMP].count; !found && i-- > 0;) {
        *dump = folder.files[BACKUP_DUMP].items[i];
        found = backup_dump_verify(dump->path, error) == 0;
        if (!found) {
            ctl_say("warning: skipping the dump %s", error);
        }
    }
    backup_folder_close(&folder);
    return found;
}

bool recover_checkout_inspect(struct recovery *r, const char *directory)
{
    struct recover_checkout *checkout = &r->checkout;
    bool has_url = files_read_backup_variable(&r->setup, SERVICES_CHECKOUT_URL, checkout->url,
                                              sizeof checkout->url) &&
                   checkout->url[0] != '\0';
    if (!choose_dump(directory, &checkout->dump)) {
        checkout->state = has_url ? CHECKOUT_NO_DUMP : CHECKOUT_NONE;
    } else if (!has_url) {
        checkout->state = CHECKOUT_NO_URL;
    } else {
        const struct outcome outcome =
            run_task((struct task){.r = r, .name = SERVICES_CHECKOUT, .run = inspect});
        if (!outcome.is_done && is_local(r)) {
            checkout->state = CHECKOUT_LOST; /* the step inspects it again when the server runs */
        } else if (!accept_outcome(r, &outcome)) {
            return false;
        }
    }
    recover_checkout_warn(r);
    return true;
}

static bool prepare_local(struct recovery *r)
{
    struct outcome outcome =
        run_task((struct task){.r = r, .name = "postgres", .run = create_local});
    if (outcome.is_done) {
        outcome = run_task((struct task){.r = r, .name = SERVICES_CHECKOUT, .run = inspect});
    }
    if (!accept_outcome(r, &outcome)) {
        return false;
    }
    bool must_stop =
        r->checkout.state == CHECKOUT_LOST &&
        (units_is("is-enabled", SERVICES_CHECKOUT) || units_is("is-active", SERVICES_CHECKOUT));
    return !must_stop || host_must(HOST_WORDS("systemctl", "stop", SERVICES_CHECKOUT));
}

bool recover_checkout_restore(struct recovery *r)
{
    const struct backup_file *dump = &r->checkout.dump;
    if (is_local(r) && !prepare_local(r)) {
        return false;
    }
    if (r->checkout.state != CHECKOUT_LOST) {
        return true;
    }
    /* Without the record, a repeated command would report that the database has survived. */
    r->record.checkout_ms = (int64_t)dump->index;
    if (!recover_record_write(r, r->record.stage)) {
        return false;
    }
    int fd = open(dump->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        ctl_say("cannot read %s: %s", dump->path, strerror(errno));
        return false;
    }
    const struct outcome outcome =
        run_task((struct task){.r = r, .name = SERVICES_CHECKOUT, .run = load, .dump_fd = fd});
    close(fd);
    return accept_outcome(r, &outcome);
}

/* ---- what the user is told ---- */

void recover_checkout_describe_dump(int64_t time_ms, struct text *t)
{
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(time_ms, time);
    text_appendf(t, "its dump of %s (%" PRId64 " min old)", time,
                 (clock_wall_ms() - time_ms) / 60000);
}

void recover_checkout_warn(const struct recovery *r)
{
    if (r->checkout.state == CHECKOUT_NO_DUMP) {
        ctl_say("warning: " DATABASE " is NOT restored: the backup has no intact dump of it");
        /* In a merged folder, a dump of the new, empty database would be the newest. */
        ctl_hint("if it is lost, move the backup's folder " CHECKOUT_DUMPS_FOLDER
                 " away, put that of another copy in its place, and repeat this command");
    } else if (r->checkout.state == CHECKOUT_NO_URL) {
        ctl_say("warning: " DATABASE
                " is NOT restored: backup.conf does not set " SERVICES_CHECKOUT_URL);
        ctl_hint("if it is lost, set that variable or run holdfast-checkout-setup, and repeat this "
                 "command");
    } else if (r->checkout.state == CHECKOUT_REPLACED) {
        ctl_say("warning: " DATABASE
                " is NOT restored: it is not the one that was backed up, but has buyers");
        ctl_hint("stop the service, run ALTER SCHEMA checkout RENAME TO checkout_old, and repeat "
                 "this command. The service then forgets the payments in that schema: save its "
                 "warehouse list first, and make their refunds in Stripe's dashboard. Drop "
                 "the schema afterwards, because erasures do not reach it");
    }
}
