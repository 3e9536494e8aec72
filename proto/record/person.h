/* person: whose credential a name is, and whether an audit entry is about a member of staff. This is the only definition
 * in C. holdfast.credential_owner and holdfast.subject_owner (erase.sql) are its counterparts in PostgreSQL.
 *
 * Since data format 5, COMMAND_AUTHOR_ERASE decides by person_of_credential and person_of_subject. A further kind of
 * credential that belongs to no person, or a further action "key.…" or "credential.…", therefore needs a new format. */
#ifndef PROTO_PERSON_H
#define PROTO_PERSON_H

#include "base/str.h"

/* "tom" of "warehouse/tom". Empty for the credential of a gateway or a node, and for a text that names no credential. */
struct str person_of_credential(struct str credential);

/* Whose credential or API key (ROLE/NAME) an audit entry is about: the end of its subject, or empty. The subject of any other
 * action is a SKU, a sale or the like, even if it looks like a credential. */
struct str person_of_subject(struct str action, struct str about);

/* The texts of an audit entry in which staff can appear. `action` is a name such as "credential.revoke". */
struct person_entry {
    struct str action, credential, person, about;
};

/* Whether the person acted, or the entry is about one of the person's credentials or API keys. The name is not empty. */
bool person_is_staff_in(const struct person_entry *entry, struct str name);

/* Whether COMMAND_AUTHOR_ERASE with PERSON_STAFF rewrites this credential or subject in data format 4: it does so with
 * every text that ends in a slash and the name, such as the SKU "shoe/42". The rule is final for that format. */
static inline bool person_format_4_renames(struct str text, struct str name)
{
    uint32_t prefix = text.len > name.len ? text.len - name.len : 0;
    return prefix >= 2 && text.ptr[prefix - 1] == '/' &&
           memcmp(text.ptr + prefix, name.ptr, name.len) == 0;
}

#endif
