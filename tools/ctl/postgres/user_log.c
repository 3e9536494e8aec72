#include "tools/ctl/postgres/user_log.h"

#include <string.h>

#include "proto/command/command.h"
#include "proto/record/person.h"
#include "tools/ctl/core/shell.h"

#define NODE_ENTRIES 16384 /* the newest, which nodes keep: AUDIT_ENTRIES of the engine */

void user_log_name_credentials(struct ctl *ctl, const char *user)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    Holdfast__List all = HOLDFAST__LIST__INIT;
    Holdfast__Response *response;
    const char *wrong, *name;
    json_t *valid = json_object(), *value;
    body.by = ctl_lend(user);
    body.limit = CTL_PAGE_ITEMS;
    enum ctl_exit rv =
        ctl_ask_quietly(ctl, ASK(LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER), &response, &wrong);
    for (size_t i = 0; rv == CTL_OK && i < response->audit_log->n_items; i++) {
        const char *credential = response->audit_log->items[i]->credential;
        if (str_equal(person_of_credential(str_from(credential)), str_from(user))) {
            json_object_set_new(valid, credential, json_true());
        }
    }
    ctl_free(response);
    struct ctl_pages revoked = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_REVOKED, &all, CLIENT_TARGET_LEADER},
        .quiet = true};
    while (json_object_size(valid) > 0 && ctl_next_page(ctl, &revoked)) {
        for (size_t i = 0; i < revoked.count; i++) {
            json_object_del(valid, ((const Holdfast__RevokedCredential *)revoked.items[i])->name);
        }
    }
    ctl_free(revoked.page);
    json_object_foreach(valid, name, value)
    {
        ctl_say("the credential %s is still valid: using or revoking it later puts the name in the "
                "audit log again",
                name);
        ctl_hint("holdfastctl credential revoke %s, before this command", shell_word(name));
    }
    json_decref(valid);
}

enum ctl_exit user_log_count(struct ctl *ctl, const char *user, unsigned as, size_t *count)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER}};
    size_t seen = 0;
    *count = 0;
    while (seen < NODE_ENTRIES && ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count && seen < NODE_ENTRIES; i++, seen++) {
            const Holdfast__AuditEntry *e = pages.items[i];
            const struct person_entry entry = {str_from(e->action), str_from(e->credential),
                                               str_from(e->person), str_from(e->about)};
            bool staff = (as & PERSON_STAFF) != 0 && person_is_staff_in(&entry, str_from(user));
            bool buyer = (as & PERSON_BUYER) != 0 && strcmp(e->user, user) == 0;
            *count += staff || buyer ? 1 : 0;
        }
    }
    ctl_free(pages.page);
    return pages.rv;
}

enum ctl_exit user_log_forget(struct ctl *ctl, const char *user, const char *pseudonym, unsigned as)
{
    struct command command = {.kind = COMMAND_AUTHOR_ERASE};
    command.author_erase.person = str_from(user);
    command.author_erase.pseudonym = str_from(pseudonym);
    command.author_erase.as = (uint8_t)as;
    return ctl_submit(ctl, &command, NULL);
}
