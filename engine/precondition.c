/* What the caller expects of the thing that a command is about, compared in the same step as the change: of two that
 * expect the same one is too late.
 *
 * Orders, SKUs and sales have a version. What has none is there or not. What has one and does not exist, or belongs to
 * somebody else, is left to the command: its own refusal says more. */
#include "engine/precondition.h"

#include "engine/orders/order.h"
#include "engine/orders/order_settle.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"
#include "engine/views.h"

static bool is_version(uint64_t version, const struct command *c, struct reply *r)
{
    if (version != c->if_version) {
        r->version = version;
    }
    return version == c->if_version;
}

static bool order_holds(struct engine *e, uint64_t id, struct str user, const struct command *c,
                        struct reply *r)
{
    uint32_t slot = order_settle(e, id);
    if (slot == 0) {
        return true;
    }
    struct str owner = user_id(e, user_at(e, member_at(e, order_at(e, slot)->member)->user));
    return (user.len > 0 && !str_equal(user, owner)) || is_version(order_version(e, slot), c, r);
}

/* Of a change of stock: the definition, and the units too if the caller has seen them. */
static bool stock_holds(struct engine *e, struct str sku, const struct command *c, struct reply *r)
{
    uint32_t slot = sku_find(e, sku, hash_str(&e->secret, sku));
    const struct sku *s = sku_at(e, slot);
    e->about.sku = slot;
    return slot == 0 || sku_has_parts(e, slot) ||
           c->if_version == command_if_stock(s->version, s->received) ||
           is_version(s->version, c, r);
}

static bool sale_holds(struct engine *e, struct str sale, const struct command *c, struct reply *r)
{
    uint32_t slot = sale_find(e, sale);
    return slot == 0 || is_version(sale_at(e, slot)->version, c, r);
}

/* Whether the denial, right, entry or lease is there: as who asks for it is told. */
static bool is_there(const struct engine *e, const struct command *c)
{
    struct denial_view denial;
    struct eligibility_view right;
    struct entry_view entry;
    struct lease_view lease;
    switch ((int)c->kind) { /* an int: those that have a version do not come here */
    case COMMAND_ELIGIBILITY_REVOKE:
        return engine_get_eligibility(e, c->eligibility.sale, c->eligibility.user, &right) &&
               right.granted;
    case COMMAND_LINE_LEAVE:
        return engine_get_entry(e, c->line.sale, c->line.user, &entry) &&
               entry.state == ENTRY_WAITING;
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        return engine_get_lease(e, c->lease.name, &lease);
    default:
        return engine_get_denial(e, c->deny.user, &denial) && denial.denied;
    }
}

bool precondition_holds(struct engine *e, const struct command *c, struct reply *r)
{
    uint64_t order = command_order(c);
    if (order != 0) {
        return order_holds(e, order, command_owner(c), c, r);
    }
    switch ((int)c->kind) { /* an int: the others are about what has no version */
    case COMMAND_STOCK_ADJUST:
        return stock_holds(e, c->stock_adjust.sku, c, r);
    case COMMAND_STOCK_COUNT:
        return stock_holds(e, c->stock_count.sku, c, r);
    case COMMAND_STOCK_WRITE_OFF:
        return stock_holds(e, c->stock_write_off.sku, c, r);
    case COMMAND_SALE_CLEAR:
        return sale_holds(e, c->sale_control.sale, c, r);
    case COMMAND_SALE_DRAW:
        return sale_holds(e, c->sale_draw.sale, c, r);
    default:
        return is_there(e, c) == (c->if_version == COMMAND_IF_PRESENT);
    }
}
