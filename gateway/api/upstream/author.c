/* See author.h. */
#include "gateway/api/upstream/author.h"

#include "gateway/api/exchange.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/routes.h"
#include "proto/node/submit_frame.h"

_Static_assert(ID_SIZE_MAX <= BY_SIZE_MAX && PEER_ADDRESS_TEXT_SIZE - 1 <= AUTHOR_FROM_SIZE_MAX,
               "the cluster takes each name and address");

void author_write(struct author *a, const struct exchange *x)
{
    (void)str_copy(a->person, sizeof a->person, str_from(x->caller.name));
    a->names = (struct command_author){.credential = {"", 0},
                                       .person = str_from(a->person),
                                       .from = str_from(peer_address_text(x->client, a->from))};
}

const struct command_author *author_of(struct exchange *x)
{
    bool shop_changes_order = x->caller.role == ROLE_SHOP && x->route->segments_count > 2 &&
                              str_equal(x->route->segments[2], STR_LITERAL("{order}")) &&
                              x->route->handle != orders_pay;
    if ((x->caller.role & ROLES_OF_PEOPLE) == 0 && !shop_changes_order) {
        return NULL;
    }
    author_write(&x->author, x);
    /* The leader does not know the role of an API key, and a hold refuses these counts and shipments, even imported ones
     * (server/group/holds/hold.c). */
    bool warehouse_waits =
        x->caller.role == ROLE_WAREHOUSE &&
        (x->route->handle == stock_count_post || x->route->handle == stock_counts_post ||
         x->route->handle == shipments_ship);
    if (shop_changes_order || warehouse_waits) {
        x->author.names.credential = STR_LITERAL(AUTHOR_PROGRAM_MARK);
    }
    return &x->author.names;
}
