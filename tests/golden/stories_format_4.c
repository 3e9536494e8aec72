/* stories_format_4: see stories_format_4.h. */
#include "tests/golden/stories_format_4.h"

#include "proto/record/audit.h"
#include "tests/golden/sales.h"

static const char *const credentials[] = {"", "warehouse/tom", "admin/ann", "gateway/g1"};
static const char *const people[] = {"", "tom", "ann", "a"};

static void sign(struct life *l, struct command *c)
{
    c->author =
        (struct command_author){str_from(credentials[below(l, 4)]), str_from(people[below(l, 4)]),
                                str_from(one_in(l, 2) ? "192.0.2.7" : "2001:db8::7")};
}

/* People change stock and denials, and some of it is refused, or asked for again. */
static void story_people(struct life *l)
{
    uint64_t order = life_place_order(l, l->user, 1);
    struct command adjust = {.kind = COMMAND_STOCK_ADJUST};
    adjust.stock_adjust.sku = str_from(sales_skus[0]);
    adjust.stock_adjust.delta = one_in(l, 3) ? -STOCK_MAX : 2;
    adjust.stock_adjust.reason = str_from("found");
    sign(l, &adjust);
    (void)life_submit(l, &adjust);
    struct command cancel = {.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = order};
    cancel.order_cancel.user = str_from("");
    cancel.if_version = one_in(l, 2) ? 1 : 0;
    sign(l, &cancel);
    if (order != 0) {
        (void)life_submit(l, &cancel);
        sign(l, &cancel); /* somebody else asks again */
        (void)life_submit(l, &cancel);
    }
    struct command deny = {.kind = COMMAND_DENY_PUT, .deny.user = l->user};
    deny.deny.reason = str_from("too many accounts");
    deny.deny.until_ms = l->now_ms + 20;
    sign(l, &deny);
    (void)life_submit(l, &deny);
    deny = (struct command){.kind = COMMAND_DENY_REMOVE, .deny.user = l->user};
    sign(l, &deny);
    (void)life_submit(l, &deny);
}

static void story_notes(struct life *l)
{
    struct command c = {.kind = COMMAND_NOTE};
    c.note.action = (uint8_t)(AUDIT_NOTES + below(l, 13));
    c.note.outcome = one_in(l, 2) ? 0 : AUDIT_FORBIDDEN;
    c.note.about = str_from("node 3");
    c.note.reason = str_from("");
    c.note.user = one_in(l, 2) ? l->user : str_from("");
    c.note.order = below(l, 3);
    c.note.amount = (int64_t)below(l, 9) - 4;
    sign(l, &c);
    (void)life_submit(l, &c);
    life_ask_again(l);
}

/* A credential ends, and a person is forgotten. */
static void story_endings(struct life *l)
{
    struct command revoke = {.kind = COMMAND_CREDENTIAL_REVOKE};
    revoke.credential_revoke.name = str_from(credentials[1 + below(l, 3)]);
    sign(l, &revoke);
    (void)life_submit(l, &revoke);
    struct command erase = {.kind = COMMAND_AUTHOR_ERASE};
    erase.author_erase.person = str_from(people[1 + below(l, 3)]);
    erase.author_erase.pseudonym = str_from("erased-1");
    erase.author_erase.as = (uint8_t)(1 + below(l, 3));
    (void)life_submit(l, &erase);
}

/* The shop says what pages show: for all sales, for this one, and for one that there is not. */
static void story_pages(struct life *l)
{
    static char letters[DESCRIPTION_SIZE_MAX];
    const struct str sales[] = {str_from(""), l->sale.id, l->sale.id, str_from("none")};
    struct command c = {.kind = COMMAND_PAGE_SET, .page_set.sale = sales[below(l, 4)]};
    for (size_t i = 0; i < sizeof letters; i++) {
        letters[i] = (char)('a' + i % 26);
    }
    c.page_set.page.named = 1 + (uint32_t)below(l, (1u << PAGE_FIELD_COUNT) - 1);
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        const uint32_t sizes[] = {0, 5, page_rules[i].size_max};
        c.page_set.page.texts[i] = (struct str){letters, sizes[below(l, 3)]};
    }
    sign(l, &c);
    (void)life_submit(l, &c);
}

void (*const stories_format_4[STORIES_FORMAT_4])(struct life *l) = {
    story_people,
    story_notes,
    story_endings,
    story_pages,
};
