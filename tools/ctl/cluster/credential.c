/* credential create: makes a credential from the cluster's root key, on any host that has it. No node is asked: they all
 * can tell that it is theirs. credential revoke: they all refuse it. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "net/link/link.h"
#include "proto/command/command.h"
#include "proto/credential.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"

static enum ctl_exit write_credential(const char *path, const struct credential *c)
{
    char hex[2 * CREDENTIAL_KEY_SIZE + 1], line[CREDENTIAL_IDENTITY_SIZE + sizeof hex + 2];
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        ctl_say("cannot create %s: %s", path, strerror(errno));
        if (errno == EEXIST) {
            ctl_hint("choose another file name, or move the existing file away");
        }
        return CTL_FAILURE;
    }
    sodium_bin2hex(hex, sizeof hex, c->key, sizeof c->key);
    int size = snprintf(line, sizeof line, "%s %s %s\n", c->name, c->root, hex);
    bool written = write(fd, line, (size_t)size) == size && fsync(fd) == 0;
    int error = errno;
    close(fd);
    sodium_memzero(hex, sizeof hex);
    sodium_memzero(line, sizeof line);
    if (!written) {
        unlink(path);
        ctl_say("cannot write %s: %s", path, strerror(error));
        return CTL_FAILURE;
    }
    return CTL_OK;
}

static void say_unknown_kind(struct str name)
{
    struct text known = TEXT_INIT;
    const char *kind;
    for (size_t i = 1; (kind = credential_kind_at(i)) != NULL; i++) {
        text_appendf(&known, "%s%s", i > 1 ? ", " : "", kind);
    }
    ctl_say("unknown kind of credential '%.*s'. The kinds are: %s", (int)strcspn(name.ptr, "/"),
            name.ptr, text_cstring(&known));
    ctl_hint("holdfastctl credential create --help, which lists the permissions of each kind");
    text_close(&known);
}

/* Says what is wrong with the name. */
static bool is_good(struct str name)
{
    uint32_t kind = credential_kind_of(name.ptr);
    if (kind == CREDENTIAL_NODE) {
        ctl_say("nodes derive their own credentials from the root key");
        ctl_hint("holdfastctl member remove, to take a node out of the cluster");
        return false;
    }
    if (kind == 0 && strchr(name.ptr, '/') != NULL) {
        say_unknown_kind(name);
        return false;
    }
    if (!credential_name_is_valid(name)) {
        ctl_say("'%s' is not a valid credential name: expected KIND/NAME, where NAME consists of "
                "letters, digits and . _ -",
                name.ptr);
        ctl_hint("holdfastctl credential create --help lists the kinds");
        return false;
    }
    return true;
}

enum ctl_exit credential_create(struct ctl *ctl)
{
    struct str name = ctl_str(ctl, "NAME");
    struct link_keys root = {0};
    struct credential credential;
    if (!is_good(name)) {
        return CTL_USAGE;
    }
    if (link_read_key(ctl_text(ctl, "root-key-file"), root.roots.keys) != 0) {
        ctl_hint("--root-key-file with the root key of a node: docs/operations/credentials.md");
        return CTL_FAILURE; /* it said why */
    }
    credential_derive(&credential, &root.roots, name);
    if (sodium_is_zero(root.roots.keys + CREDENTIAL_KEY_SIZE, CREDENTIAL_KEY_SIZE) != 1) {
        ctl_say("the file contains two root keys: this credential is derived from the first one");
    }
    enum ctl_exit rv = write_credential(ctl_text(ctl, "FILE"), &credential);
    char root_id[CREDENTIAL_ROOT_SIZE];
    memcpy(root_id, credential.root, sizeof root_id);
    sodium_memzero(&root, sizeof root);
    sodium_memzero(&credential, sizeof credential);
    if (rv == CTL_OK) {
        ctl_print(ctl, "name, file",
                  json_pack("{s:s, s:s}", "name", name.ptr, "file", ctl_text(ctl, "FILE")));
    }
    return ctl_note(ctl, rv, AUDIT_CREDENTIAL_CREATE, name.ptr, "root key %s", root_id);
}

/* Nodes know no list of credentials, so a mistyped name is revoked as well as any other, and the credential that was meant
 * stays valid. Who did something is in the audit log. */
static void say_if_unseen(struct ctl *ctl, struct str name)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    Holdfast__Response *response;
    const char *wrong;
    body.by = ctl_lend(name.ptr);
    body.limit = 1;
    enum ctl_exit rv = ctl_ask_quietly(
        ctl,
        ASK(LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER, .timeout_ms = ctl_node_patience_ms(ctl)),
        &response, &wrong);
    bool seen = rv == CTL_OK && response->audit_log->n_items > 0;
    ctl_free(response);
    if (seen) {
        return;
    }
    if (rv != CTL_OK) {
        ctl_say("cannot read the audit log to check whether the credential '%s' has been used. If "
                "you mistyped the name, the intended credential is still valid",
                name.ptr);
    } else if ((credential_kind_of(name.ptr) & CREDENTIALS_OF_GATEWAYS) != 0) {
        ctl_say("the nodes have no list of gateway credentials. If you mistyped '%s', the intended "
                "credential is still valid",
                name.ptr);
    } else {
        ctl_say("the audit log shows no changes made with the credential '%s'. If you mistyped the "
                "name, the intended credential is still valid",
                name.ptr);
    }
    ctl_hint("check the name against the first word in the credential file");
}

enum ctl_exit credential_revoke_run(struct ctl *ctl)
{
    struct str name = ctl_str(ctl, "NAME");
    struct command command = {.kind = COMMAND_CREDENTIAL_REVOKE, .credential_revoke = {name}};
    struct reply reply;
    enum ctl_exit rv = !is_good(name) ? CTL_USAGE
                                      : ctl_confirm(ctl, name.ptr,
                                                    "all nodes will refuse %s permanently; a "
                                                    "replacement credential needs a different name",
                                                    name.ptr);
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv == CTL_OK) {
        ctl_print_reply(ctl, "name, revoked, existed=REVOKED BEFORE, log_index",
                        json_pack("{s:s, s:b}", "name", name.ptr, "revoked", 1), &reply);
        say_if_unseen(ctl, name);
    }
    return rv;
}
