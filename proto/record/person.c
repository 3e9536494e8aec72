#include "proto/record/person.h"

#include "proto/credential.h"

struct str person_of_credential(struct str credential)
{
    if (!credential_name_is_valid(credential) ||
        (credential_kind_of(credential.ptr) & (CREDENTIALS_OF_GATEWAYS | CREDENTIAL_NODE)) != 0) {
        return STR_LITERAL("");
    }
    const char *name = (const char *)memchr(credential.ptr, '/', credential.len) + 1;
    return (struct str){name, credential.len - (uint32_t)(name - credential.ptr)};
}

static bool is_of_group(struct str action, struct str prefix)
{
    return action.len > prefix.len && memcmp(action.ptr, prefix.ptr, prefix.len) == 0;
}

struct str person_of_subject(struct str action, struct str about)
{
    const char *slash = about.len > 0 ? memchr(about.ptr, '/', about.len) : NULL;
    if (slash != NULL && is_of_group(action, STR_LITERAL("key."))) {
        return (struct str){slash + 1, about.len - (uint32_t)(slash + 1 - about.ptr)};
    }
    return is_of_group(action, STR_LITERAL("credential.")) ? person_of_credential(about)
                                                           : STR_LITERAL("");
}

bool person_is_staff_in(const struct person_entry *entry, struct str name)
{
    return str_equal(entry->person, name) ||
           str_equal(person_of_credential(entry->credential), name) ||
           str_equal(person_of_subject(entry->action, entry->about), name);
}
