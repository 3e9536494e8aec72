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

/* Of the entries that the nodes keep. */
struct findings {
    size_t named; /* they name the person in one of the given roles */
    size_t staff; /* they name the person as staff */
    size_t
        harmed; /* erasing staff of that name changes a text in them that is not about the person */
};

static enum ctl_exit scan(struct ctl *ctl, const char *user, unsigned as, struct findings *found)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER}};
    size_t seen = 0;
    *found = (struct findings){0};
    while (seen < NODE_ENTRIES && ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count && seen < NODE_ENTRIES; i++, seen++) {
            const Holdfast__AuditEntry *e = pages.items[i];
            const struct person_entry entry = {str_from(e->action), str_from(e->credential),
                                               str_from(e->person), str_from(e->about)};
            bool staff = (as & PERSON_STAFF) != 0 && person_is_staff_in(&entry, str_from(user));
            bool buyer = (as & PERSON_BUYER) != 0 && strcmp(e->user, user) == 0;
            found->named += staff || buyer ? 1 : 0;
            found->staff += staff ? 1 : 0;
            found->harmed += person_format_4_harms(&entry, str_from(user)) ? 1 : 0;
        }
    }
    ctl_free(pages.page);
    return pages.rv;
}

enum ctl_exit user_log_count(struct ctl *ctl, const char *user, unsigned as, size_t *count)
{
    struct findings found;
    enum ctl_exit rv = scan(ctl, user, as, &found);
    *count = found.named;
    return rv;
}

enum ctl_exit user_log_forget(struct ctl *ctl, const char *user, const char *pseudonym, unsigned as)
{
    struct findings found = {0};
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    /* Format 4 also renames texts that are not about the person: see person_format_4_renames. */
    bool can_harm = (as & PERSON_STAFF) != 0 && response->node_status->format < 5;
    ctl_free(response);
    rv = can_harm ? scan(ctl, user, as, &found) : CTL_OK;
    if (rv != CTL_OK) {
        return rv;
    }
    if (found.harmed > 0 && found.staff > 0) {
        ctl_say("in the nodes' copy of the audit log, the name is also replaced in %zu entries "
                "where an unrelated value ends in /%s",
                found.harmed, user);
    } else if (found.harmed > 0 && (as & PERSON_BUYER) != 0) {
        as = PERSON_BUYER; /* no entry names such staff */
    } else if (found.harmed > 0) {
        user = pseudonym; /* changes no entry, but the erasure still gets its own */
    }
    struct command command = {.kind = COMMAND_AUTHOR_ERASE};
    command.author_erase.person = str_from(user);
    command.author_erase.pseudonym = str_from(pseudonym);
    command.author_erase.as = (uint8_t)as;
    return ctl_submit(ctl, &command, NULL);
}
