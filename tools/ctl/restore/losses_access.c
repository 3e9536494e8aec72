/* The losses of revoked credentials and API keys, of the denylist, of eligibilities and of an accepted loss of
 * PostgreSQL. See losses.h.
 *
 * What takes access away is repeated, because a forgotten command would let somebody in whom the shop had locked out. What
 * gives access is only listed. Of several changes to one user, the last one counts. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "net/link/link.h"
#include "proto/command/reply.h"
#include "proto/format_rules.h"
#include "proto/json/api_keys.h"
#include "proto/record/person.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/postgres/loss_record.h"
#include "tools/ctl/restore/losses.h"

/* The key names the audit entry, so that a later run does not undo what staff have changed during the hold. */
static enum ctl_exit submit(struct losses *l, const json_t *entry, struct command *c, bool *done)
{
    struct reply reply;
    char id[24];
    snprintf(id, sizeof id, "%" PRId64, losses_number(entry, "id"));
    c->key = str_from(losses_key(l, "entry", id));
    enum ctl_exit rv = losses_submit(l, c, &reply);
    *done = rv == CTL_OK && reply.result == RESULT_OK;
    return rv;
}

/* ---- credentials ---- */

static bool is_own_credential(const struct losses *l, const char *name)
{
    struct link_keys keys;
    bool is_own = link_read_keys(&keys, ctl_text(l->ctl, "cluster-key-file")) == 0 &&
                  strcmp(keys.credential.name, name) == 0;
    sodium_memzero(&keys, sizeof keys);
    return is_own;
}

/* An erasure replaces the owner's name in the audit entry. */
static bool has_erased_owner(const struct losses *l, const char *name)
{
    struct str owner = person_of_credential(str_from(name));
    for (size_t i = 0; owner.len > 0 && i < json_array_size(l->entries); i++) {
        const json_t *entry = json_array_get(l->entries, i);
        if (losses_is_action(entry, "person.erase") &&
            str_equal(owner, str_from(losses_text(entry, "about")))) {
            return true;
        }
    }
    return false;
}

static enum ctl_exit revoke_credential(struct losses *l, const json_t *entry)
{
    const char *name = losses_text(entry, "about");
    const char *obstacle, *code = "refused";
    enum ctl_exit rv = CTL_OK;
    bool done = false;
    if (is_own_credential(l, name)) { /* without it, nothing else could be settled */
        obstacle = "; it is still valid, because this command uses it: create another admin "
                   "credential and run cluster resume with that, which revokes this one";
        code = "own_credential";
    } else if (has_erased_owner(l, name)) {
        obstacle = "; it is still valid, because its owner's name was erased: repeat credential "
                   "revoke with the name from your own records";
        code = "name_erased";
    } else {
        struct command c = {.kind = COMMAND_CREDENTIAL_REVOKE,
                            .credential_revoke = {.name = str_from(name)}};
        rv = submit(l, entry, &c, &done);
        obstacle = done ? "" : "; the cluster has refused to revoke it again";
    }
    json_t *row = losses_add(l, "staff_change", name, done ? LOSS_REPLAYED : LOSS_MANUAL,
                             "credential.revoke by %s%s", losses_text(entry, "by"), obstacle);
    losses_set_change(row, "credential.revoke", "{s:s}", "by", losses_text(entry, "by"));
    if (!done) {
        losses_set_obstacle(row, code);
        losses_add_task(row, "repeat_by_hand");
    }
    return rv;
}

/* ---- an accepted loss of PostgreSQL ---- */

/* Without this record, the cluster would trust outdated rows again: tools/ctl/postgres/loss_record.h. */
static enum ctl_exit record_loss(struct losses *l, const json_t *entry)
{
    uint64_t index = (uint64_t)losses_number(entry, "id") / BATCH_COMMANDS_MAX;
    struct command c = {.kind = COMMAND_LOSS_RECORD, .loss_record = {.before_index = index + 1}};
    bool done;
    enum ctl_exit rv = submit(l, entry, &c, &done);
    json_t *row = losses_add(l, "staff_change", "postgres", done ? LOSS_REPLAYED : LOSS_MANUAL,
                             "persist.accept-loss by %s; %s", losses_text(entry, "by"),
                             done ? LOSS_CONSEQUENCE : "run persist accept-loss again");
    losses_set_change(row, "persist.accept-loss", "{s:s}", "by", losses_text(entry, "by"));
    if (!done) {
        losses_set_obstacle(row, "refused");
        losses_add_task(row, "repeat_by_hand");
    }
    return rv;
}

/* ---- API keys ---- */

/* The file that the `key` commands use on this host. */
static const char *api_keys_path(void)
{
    const char *path = host_config_value("HOLDFAST_API_KEYS_FILE");
    return path != NULL && path[0] != '\0' ? path : SERVICES_CONFIG_DIR "/api-keys";
}

/* The reason of the entry ends with the key's id, which is the beginning of its digest. NULL if it has none. */
static const char *api_key_id(const json_t *entry)
{
    const char *at = strstr(losses_text(entry, "reason"), ": id ");
    return at != NULL ? at + strlen(": id ") : NULL;
}

bool losses_has_api_key(const json_t *entry)
{
    static struct api_keys keys;
    struct text file = TEXT_INIT, error = TEXT_INIT;
    char why[160];
    const char *id = api_key_id(entry);
    bool is_read = id != NULL &&
                   ctl_read_file(api_keys_path(), API_KEYS_FILE_SIZE_MAX, &file, &error) &&
                   api_keys_parse(&keys, str_from(text_cstring(&file)), why, sizeof why) == 0;
    text_close(&file);
    text_close(&error);
    for (size_t i = 0; is_read && i < keys.count; i++) {
        char digest[2 * sizeof keys.keys[i].digest + 1];
        sodium_bin2hex(digest, sizeof digest, keys.keys[i].digest, sizeof keys.keys[i].digest);
        if (strncmp(digest, id, strlen(id)) == 0) {
            return true;
        }
    }
    return false;
}

/* The removal is only listed, because a person must also copy the file to the other hosts and reload the gateways. */
static void list_api_key(struct losses *l, const json_t *entry)
{
    json_t *row = losses_add(l, "staff_change", losses_text(entry, "about"), LOSS_MANUAL,
                             "key.remove by %s; the API key is valid again: after the command, "
                             "copy the file to the other hosts and reload all gateways",
                             losses_text(entry, "by"));
    losses_set_change(row, "key.remove", "{s:s, s:s}", "by", losses_text(entry, "by"), "key_id",
                      api_key_id(entry));
    losses_add_task(row, "distribute_key_file");
    losses_add_command(row, "command", "key remove --yes -- %s", shell_word(api_key_id(entry)));
}

/* ---- the denylist ---- */

static enum ctl_exit deny(struct losses *l, const char *user, const json_t *entry)
{
    struct str reason = str_utf8_prefix(str_from(losses_text(entry, "reason")), REASON_SIZE_MAX);
    struct command c = {.kind = COMMAND_DENY_PUT,
                        .deny = {.user = str_from(user),
                                 .reason = reason,
                                 .until_ms = losses_number(entry, "amount")}};
    bool done;
    enum ctl_exit rv = submit(l, entry, &c, &done);
    bool knows_end = losses_was_written_in(l, entry, rule_format(RULE_AUDIT_KEEPS_AMOUNTS));
    const char *outcome = "the denial is permanent";
    if (!done) {
        outcome = "the cluster has refused to repeat it";
    } else if (c.deny.until_ms != 0) {
        outcome = "the denial keeps its end";
    } else if (!knows_end) {
        outcome = "the denial is now permanent: if it was temporary, run denylist add --until";
    }
    json_t *row = losses_add(l, "staff_change", user, done ? LOSS_REPLAYED : LOSS_MANUAL,
                             "denylist.put by %s; %s", losses_text(entry, "by"), outcome);
    losses_set_change(row, "denylist.put", "{s:s, s:o}", "by", losses_text(entry, "by"), "until",
                      ctl_json_time(c.deny.until_ms));
    if (!done) {
        losses_set_obstacle(row, "refused");
        losses_add_task(row, "repeat_by_hand");
    } else if (c.deny.until_ms == 0 && !knows_end) {
        losses_add_task(row, "check_denial_end");
    }
    return rv;
}

static enum ctl_exit list_removal(struct losses *l, const char *user, const json_t *entry)
{
    Holdfast__GetDenial body = HOLDFAST__GET_DENIAL__INIT;
    Holdfast__Response *response;
    body.user = ctl_lend(user);
    enum ctl_exit rv = ctl_find(l->ctl, ASK(GET_DENIAL, &body, CLIENT_TARGET_LEADER), &response);
    const Holdfast__Denial *denial = response != NULL ? response->denials->items[0] : NULL;
    bool is_listed = denial != NULL && (denial->denied || denial->strikes > 0);
    json_t *row = losses_add(l, "staff_change", user, is_listed ? LOSS_MANUAL : LOSS_NONE,
                             "denylist.remove by %s%s", losses_text(entry, "by"),
                             is_listed ? "" : "; the user is not on the denylist");
    losses_set_change(row, "denylist.remove", "{s:s}", "by", losses_text(entry, "by"));
    if (is_listed) {
        losses_add_command(row, "command", "denylist remove --yes -- %s", shell_word(user));
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit losses_settle_access(struct losses *l)
{
    json_t *last = json_object(), *entry;
    const char *user;
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < json_array_size(l->entries); i++) {
        entry = json_array_get(l->entries, i);
        if (losses_is_action(entry, "credential.revoke")) {
            rv = revoke_credential(l, entry);
        } else if (losses_is_action(entry, "key.remove")) {
            list_api_key(l, entry);
        } else if (losses_is_action(entry, "persist.accept-loss")) {
            rv = record_loss(l, entry);
        } else if (losses_is_access(entry)) {
            json_object_set(last, losses_text(entry, "user"), entry);
        }
    }
    json_object_foreach(last, user, entry)
    {
        if (rv == CTL_OK) {
            rv = losses_is_action(entry, "denylist.put") ? deny(l, user, entry)
                                                         : list_removal(l, user, entry);
        }
    }
    json_decref(last);
    return rv;
}

bool losses_is_access(const json_t *entry)
{
    return losses_is_action(entry, "credential.revoke") || losses_is_action(entry, "key.remove") ||
           losses_is_action(entry, "denylist.put") || losses_is_action(entry, "denylist.remove") ||
           losses_is_action(entry, "persist.accept-loss");
}

/* ---- eligibilities ---- */

enum ctl_exit losses_settle_eligibility(struct losses *l, const char *id, const json_t *event)
{
    const char *sale = losses_text(event, "sale"), *user = losses_text(event, "user");
    const char *use_by = losses_text(event, "use_by");
    if (json_object_get(event, "lapsed") != NULL || json_object_get(event, "rehearsal") != NULL) {
        return CTL_OK;
    }
    if (json_is_true(json_object_get(event, "granted"))) {
        json_t *row = losses_add(l, "eligibility", user, LOSS_MANUAL, "granted for %s", sale);
        losses_set_change(row, "eligibility.grant", "{s:s, s:o}", "sale_id", sale, "use_by",
                          ctl_text_or_null(use_by));
        losses_add_command(row, "command", "eligibility grant%s%s -- %s %s",
                           use_by[0] != '\0' ? " --use-by=" : "", use_by, shell_word(sale),
                           shell_word(user));
        losses_expect(l, row,
                      json_pack("{s:s, s:s, s:s}", "action", "eligibility.grant", "about", sale,
                                "user", user));
        return CTL_OK;
    }
    struct command c = {.kind = COMMAND_ELIGIBILITY_REVOKE,
                        .key = str_from(losses_key(l, "revoke", id)),
                        .eligibility = {.sale = str_from(sale), .user = str_from(user)}};
    struct reply reply;
    json_t *row = losses_add(l, "eligibility", user, LOSS_REPLAYED, "revoked for %s", sale);
    losses_set_change(row, "eligibility.revoke", "{s:s}", "sale_id", sale);
    /* A refusal means that the grant is lost too. */
    return l->dry ? CTL_OK : losses_submit(l, &c, &reply);
}
