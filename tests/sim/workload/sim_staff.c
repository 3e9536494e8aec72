/* sim_staff: what format 4 adds to the engine's workload: authors with credentials, the audit log, revocations, erasures
 * and sale pages. Everything follows from a command's number and draws no chances, so the faults of a seed stay the same. */
#include "base/check.h"
#include "proto/command/command.h"
#include "proto/record/audit.h"
#include "tests/sim/workload/workload.h"

#define STAFF_COMMAND_EVERY 101
#define AUTHOR_EVERY        23

/* "user3" is also a buyer. */
static const char *const people[] = {"ann", "tom", "user3", "berlin-1"};
static const char *const credentials[] = {"admin/ann", "warehouse/tom", "support/user3",
                                          "gateway/berlin-1", ""};

static void replace_command(uint64_t turn, struct command *c)
{
    struct str person = str_from(people[turn / 4 % ARRAY_COUNT(people)]);
    struct str credential = str_from(credentials[turn / 4 % ARRAY_COUNT(people)]);
    *c = (struct command){.scope = STR_LITERAL("sys")};
    switch (turn % 4) {
    case 0:
        c->kind = COMMAND_NOTE;
        c->note.action = AUDIT_READ;
        c->note.outcome = AUDIT_FORBIDDEN;
        c->note.about = STR_LITERAL("order.list");
        c->note.user = person;
        return;
    case 1:
        c->kind = COMMAND_CREDENTIAL_REVOKE;
        c->credential_revoke.name = credential;
        return;
    case 2:
        c->kind = COMMAND_AUTHOR_ERASE;
        c->author_erase.person = person;
        c->author_erase.pseudonym = STR_LITERAL("erased-1");
        c->author_erase.as = (uint8_t)(1 + turn % (PERSON_STAFF | PERSON_BUYER));
        return;
    default:
        c->kind = COMMAND_PAGE_SET;
        c->page_set.page.named = 1u << PAGE_SHOP;
        c->page_set.page.shop = person;
        return;
    }
}

void sim_machine_staff(uint64_t number, struct command *c)
{
    if (command_kind_is(c->kind, KIND_OF_NODES)) {
        return;
    }
    bool replaced = number % STAFF_COMMAND_EVERY == 0;
    if (replaced) {
        replace_command(number / STAFF_COMMAND_EVERY, c);
    }
    if (replaced || number % AUTHOR_EVERY == 0) {
        size_t who = number % ARRAY_COUNT(credentials);
        c->author = (struct command_author){str_from(credentials[who]),
                                            str_from(people[who % ARRAY_COUNT(people)]),
                                            STR_LITERAL("192.0.2.7")};
    }
}
