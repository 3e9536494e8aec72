#include "proto/record/person.h"

#include "proto/credential.h"

struct str person_of_credential(struct str credential)
{
    if (!credential_name_is_valid(credential) ||
        (credential_kind_of(credential.ptr) & (CREDENTIAL_GATEWAY | CREDENTIAL_NODE)) != 0) {
        return STR_LITERAL("");
    }
    const char *name = (const char *)memchr(credential.ptr, '/', credential.len) + 1;
    return (struct str){name, credential.len - (uint32_t)(name - credential.ptr)};
}

/* The subject of any other action is a SKU, a sale or the like, even if it looks like a credential. */
static bool is_about_credential_of(const struct person_entry *entry, struct str name)
{
    const struct str prefix = STR_LITERAL("credential.");
    return entry->action.len > prefix.len &&
           memcmp(entry->action.ptr, prefix.ptr, prefix.len) == 0 &&
           str_equal(person_of_credential(entry->about), name);
}

bool person_is_staff_in(const struct person_entry *entry, struct str name)
{
    return str_equal(entry->person, name) ||
           str_equal(person_of_credential(entry->credential), name) ||
           is_about_credential_of(entry, name);
}

bool person_format_4_harms(const struct person_entry *entry, struct str name)
{
    return (person_format_4_renames(entry->credential, name) &&
            !str_equal(person_of_credential(entry->credential), name)) ||
           (person_format_4_renames(entry->about, name) && !is_about_credential_of(entry, name));
}
