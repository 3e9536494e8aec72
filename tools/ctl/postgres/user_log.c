#include "tools/ctl/postgres/user_log.h"

#include <string.h>

#include "proto/command/command.h"
#include "proto/credential.h"
#include "tools/ctl/core/shell.h"

/* "warehouse/tom" is Tom's. */
static bool is_owner(const char *credential, const char *user)
{
    const char *slash = strchr(credential, '/');
    return slash != NULL && strcmp(slash + 1, user) == 0;
}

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
        uint32_t kind = credential_kind_of(credential);
        if (is_owner(credential, user) && kind != CREDENTIAL_GATEWAY && kind != CREDENTIAL_NODE) {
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
        ctl_say("the credential %s still works: who uses or revokes it later is named again", name);
        ctl_hint("holdfastctl credential revoke %s, before this command", shell_word(name));
    }
    json_decref(valid);
}

/* As erase_in_entry of engine/audit_log.c finds them. */
static bool names(const Holdfast__AuditEntry *e, const char *user, unsigned as)
{
    bool staff =
        strcmp(e->person, user) == 0 || is_owner(e->credential, user) || is_owner(e->about, user);
    return ((as & PERSON_STAFF) != 0 && staff) ||
           ((as & PERSON_BUYER) != 0 && strcmp(e->user, user) == 0);
}

enum ctl_exit user_log_count(struct ctl *ctl, const char *user, unsigned as, size_t *count)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER}};
    *count = 0;
    while (ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            *count += names(pages.items[i], user, as) ? 1 : 0;
        }
    }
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
