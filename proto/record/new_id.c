/* See new_id.h. */
#include "proto/record/new_id.h"
#include "proto/command/command.h"

bool new_id_is_good(struct str id)
{
    return !str_equal(id, STR_LITERAL(".")) && !str_equal(id, STR_LITERAL(".."));
}

static const char *check(struct str id, const char *what)
{
    return new_id_is_good(id) ? NULL : what;
}

static const char *check_put(struct str id, const char *what, uint64_t expected_version,
                             bool any_is_new)
{
    bool may_be_new =
        expected_version == 0 || (any_is_new && expected_version == COMMAND_VERSION_ANY);
    return may_be_new ? check(id, what) : NULL;
}

const char *new_id_find_bad(const struct command *c, bool any_is_new)
{
    switch (command_kind_creates(c->kind)) {
    case CREATES_SKU:
        return check_put(c->sku_put.sku, "sku", c->sku_put.expected_version, any_is_new);
    case CREATES_SALE:
        return check_put(c->sale_put.id, "sale", c->sale_put.expected_version, any_is_new);
    case CREATES_USER:
        return check(command_user(c), "user");
    case CREATES_LEASE:
        return check(c->lease.name, "lease");
    case CREATES_NOTHING:
        break;
    }
    return NULL;
}
