#include "server/session/author.h"

#include <string.h>

#include "base/check.h"
#include "proto/node/submit_frame.h"
#include "proto/record/person.h"
#include "server/session/rights.h"

#define MACHINES (CREDENTIALS_OF_GATEWAYS | CREDENTIAL_NODE) /* the others belong to people */

static const struct str nobody = {"", 0};

/* Of who may name somebody: what can stand in a command. */
static struct str name_or(struct str text, uint32_t size_max, struct str otherwise)
{
    return text.len > 0 && str_is_name(text, size_max) ? text : otherwise;
}

bool author_of(const struct session *s, const struct command_author *given, bool asked,
               struct command_author *author)
{
    if (!asked && given == NULL &&
        (s->rights == RIGHTS_ALL || (s->rights & (CREDENTIAL_ADMIN | MACHINES)) != 0)) {
        return false; /* a crowd's orders come here */
    }
    struct str credential = str_from(link_peer_name(s->link));
    struct str from =
        name_or(str_from(link_remote(s->link)), AUTHOR_FROM_SIZE_MAX, STR_LITERAL("-"));
    bool shared = s->rights == RIGHTS_ALL;
    uint32_t kind = shared ? 0 : credential_kind_of(credential.ptr);
    /* A credential can have a longer name than a command has room for. */
    struct str owner = name_or(person_of_credential(credential), BY_SIZE_MAX, nobody);
    *author = (struct command_author){credential, owner, from};
    if (kind == CREDENTIAL_NODE) {
        if (given == NULL) {
            return false;
        }
        bool proved = credential_name_is_valid(given->credential);
        author->credential = proved ? given->credential : nobody;
    } else if (!shared && kind != CREDENTIAL_ADMIN && kind != CREDENTIAL_SHOP) {
        return asked || given != NULL || (kind & MACHINES) == 0;
    }
    if (given != NULL) {
        author->person = name_or(given->person, BY_SIZE_MAX, author->person);
        author->from = name_or(given->from, AUTHOR_FROM_SIZE_MAX, from);
    }
    return asked || given != NULL;
}

void author_sign(struct command *c, const struct command_author *author)
{
    struct str owner = person_of_credential(author->credential);
    if (owner.len > 0 && str_equal(owner, author->person)) {
        command_set_by(c, owner);
    }
    c->author = *author;
}

bool author_read(const Holdfast__Author *message, struct command_author *author)
{
    if (message != NULL) {
        *author = (struct command_author){str_from(message->credential), str_from(message->person),
                                          str_from(message->from)};
    }
    return message != NULL;
}

Holdfast__Author *author_message(Holdfast__Author *message, struct author_names *names,
                                 const struct command_author *author)
{
    (void)str_copy(names->credential, sizeof names->credential, author->credential);
    (void)str_copy(names->person, sizeof names->person, author->person);
    (void)str_copy(names->from, sizeof names->from, author->from);
    message->credential = names->credential;
    message->person = names->person;
    message->from = names->from;
    return message;
}

static struct str keep(char **at, struct str text)
{
    memcpy(*at, text.len > 0 ? text.ptr : "", text.len);
    *at += text.len;
    return (struct str){*at - text.len, text.len};
}

void author_copy(struct author_copy *to, const struct command_author *from)
{
    char *at = to->texts;
    CHECK(from->credential.len <= CREDENTIAL_NAME_SIZE && from->person.len <= BY_SIZE_MAX &&
          from->from.len <= AUTHOR_FROM_SIZE_MAX);
    to->author.credential = keep(&at, from->credential);
    to->author.person = keep(&at, from->person);
    to->author.from = keep(&at, from->from);
}

bool author_remove_mark(struct command_author *given)
{
    struct str name = given->credential;
    if (name.len == 0 || name.ptr[0] != AUTHOR_PROGRAM_MARK[0]) {
        return false;
    }
    given->credential = (struct str){name.ptr + 1, name.len - 1};
    return true;
}

void author_add_mark(struct command_author *author, char memory[static CREDENTIAL_NAME_SIZE])
{
    char *at = memory;
    CHECK(author->credential.len < CREDENTIAL_NAME_SIZE);
    (void)keep(&at, STR_LITERAL(AUTHOR_PROGRAM_MARK));
    (void)keep(&at, author->credential);
    author->credential = (struct str){memory, author->credential.len + 1};
}

bool author_is_staff(const struct command_author *author)
{
    return author != NULL && !(credential_name_is_valid(author->credential) &&
                               credential_kind_of(author->credential.ptr) == CREDENTIAL_SHOP);
}
