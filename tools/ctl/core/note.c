/* Audit entries for changes that bypass the state machine: to PostgreSQL, to a key file or to a data directory.
 *
 * Happy path: the handler makes its change → ctl_note checks that the cluster has a leader → COMMAND_NOTE.
 *
 * Failure modes: the change is already made, so a missing entry causes a warning and never changes the exit status. Some
 * of these commands run before the first node does, so a cluster that is not running is not waited for. */
#include "tools/ctl/core/note.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "proto/command/command.h"

#define KEY_LETTERS 24

/* Runs the client until one node is connected, or until the first attempt at every node has failed. */
static bool reaches_a_node(struct ctl *ctl)
{
    uv_loop_t *loop = client_sync_loop(ctl->session);
    uv_update_time(loop);
    for (uint64_t end_ms = uv_now(loop) + ctl->timeout_ms; uv_now(loop) < end_ms;) {
        struct client_info info;
        size_t failed = 0;
        client_get_info(client_sync_client(ctl->session), &info);
        for (size_t i = 0; i < info.nodes_count; i++) {
            if (info.nodes[i].connected) {
                return true;
            }
            failed += info.nodes[i].trouble[0] != '\0' ? 1 : 0;
        }
        if (failed == info.nodes_count) {
            return false;
        }
        uv_run(loop, UV_RUN_ONCE);
    }
    return false;
}

/* Returns why the target cannot take an entry, or NULL. */
static const char *check_node(struct ctl *ctl, uint64_t target)
{
    Holdfast__Response *response;
    const char *wrong;
    if (ctl_read_status_quietly(ctl, target, ctl->timeout_ms, &response, &wrong) != CTL_OK) {
        bool revoked = client_revoked(client_sync_client(ctl->session)) != NULL;
        return revoked ? "your credential was revoked" : "no leader responds";
    }
    bool started = response->node_status->waiting_for[0] == '\0';
    ctl_free(response);
    return started ? NULL : "the cluster is not initialized yet";
}

/* Returns why there is no entry, or NULL. */
static const char *submit(struct ctl *ctl, const struct command *note)
{
    struct reply reply;
    if (ctl_open(ctl) != CTL_OK) {
        return "the connection settings are invalid";
    }
    if (!reaches_a_node(ctl)) {
        return "no node responds";
    }
    const char *wrong = check_node(ctl, CLIENT_TARGET_ANY);
    wrong = wrong == NULL ? check_node(ctl, CLIENT_TARGET_LEADER) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    /* A node would record a forbidden note as a denied change, although the change was made. */
    if (!ctl_may(ctl, CREDENTIAL_GATEWAY | CREDENTIAL_OPERATOR)) {
        return "an audit entry requires an admin or operator credential";
    }
    bool done = client_sync_submit(ctl->session, note, ctl->timeout_ms, &reply) == CLIENT_OK &&
                reply.result == RESULT_OK;
    return done ? NULL : "the leader did not confirm the entry";
}

enum ctl_exit ctl_note(struct ctl *ctl, enum ctl_exit rv, enum audit_action action,
                       const char *about, const char *format, ...)
{
    const struct ctl_value *dry_run = parse_find(&ctl->arguments, "dry-run");
    if ((rv != CTL_OK && rv != CTL_UNKNOWN) || (dry_run != NULL && dry_run->given)) {
        return rv;
    }
    const char *credential = ctl_text(ctl, "cluster-key-file");
    if (credential == NULL || access(credential, R_OK) != 0) {
        if (isatty(STDERR_FILENO)) { /* a script with only database access stays quiet */
            ctl_say("warning: this change is not in the audit log: no credential is available");
        }
        return rv;
    }
    char details[REASON_SIZE_MAX + 1], reason[2 * REASON_SIZE_MAX], key[KEY_LETTERS + 1];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(details, sizeof details, format, arguments);
    va_end(arguments);
    snprintf(reason, sizeof reason, "%s%s%s", ctl->arguments.command->path,
             details[0] != '\0' ? ": " : "", details);
    ctl_random_letters(key, KEY_LETTERS);
    const struct command note = {
        .kind = COMMAND_NOTE,
        .scope = STR_LITERAL(CTL_SCOPE),
        .key = str_from(key),
        .note = {.action = (uint8_t)action,
                 .outcome = rv == CTL_OK ? RESULT_OK : AUDIT_NOT_KNOWN,
                 .about = str_utf8_prefix(str_from(about), KEY_SIZE_MAX),
                 .reason = str_utf8_prefix(str_from(reason), REASON_SIZE_MAX)}};
    const char *wrong = submit(ctl, &note);
    if (wrong != NULL) {
        ctl_say("warning: this change is not in the audit log: %s", wrong);
    }
    return rv;
}
