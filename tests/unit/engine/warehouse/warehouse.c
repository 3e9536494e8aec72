/* See warehouse.h. The engine is trusted only for what each order holds, which is what the shop has promised its buyer. */
#include "tests/unit/engine/warehouse/warehouse.h"

#include <sys/param.h>

#include "base/check.h"
#include "proto/format_rules.h"

void warehouse_open(struct warehouse *w, struct shop_backend *backend, uint32_t format)
{
    *w = (struct warehouse){.is_older = !format_has_rule(format, RULE_SHELF_IS_KNOWN)};
    shop_open(&w->shop, backend, format);
}

/* ---- the check ---- */

const char *violation_text(enum violation violation)
{
    static const char *const texts[] = {
        [VIOLATION_NONE] = "none",
        [VIOLATION_PHANTOM] = "a unit is on sale or promised that does not exist",
        [VIOLATION_OFF_SALE] = "a free unit is not on sale after a current count",
        [VIOLATION_FLOOR] = "carts have taken `available` below the floor",
        [VIOLATION_SHIPPED] = "an order's shipped units are not those that have left",
        [VIOLATION_COUNT_SPOILED] = "a count was refused although staff booked nothing meanwhile",
        [VIOLATION_CONFIRMED] = "a confirmation does not report the units that are missing",
        [VIOLATION_WRITTEN_OFF] = "units were written off unasked, or although they never arrived",
        [VIOLATION_AMOUNT] = "a refund does not pay what the buyer is due",
        [VIOLATION_DEBT] =
            "a failed refund has changed the order, or its debt is not listed correctly",
        [VIOLATION_QUESTION] = "a request with one meaning was refused as ambiguous",
    };
    return texts[violation];
}

void warehouse_require(struct warehouse *w, bool holds, enum violation violation)
{
    if (!holds && w->violation == VIOLATION_NONE) {
        w->violation = violation;
    }
}

/* The units of a part that an order with this status has yet to get. */
static int64_t units_owed_to(const struct warehouse *w, const struct parcels *p, int part,
                             enum order_status status)
{
    struct basket held;
    struct basket shipped;
    if (p->order == 0 || shop_read_order(&w->shop, p->order, &held, &shipped) != status) {
        return 0;
    }
    return basket_parts(held, part) - basket_parts(p->sent, part);
}

static int64_t units_owed(const struct warehouse *w, int part, enum order_status status)
{
    int64_t units = 0;
    for (const struct parcels *p = w->orders; p < w->orders + WAREHOUSE_ORDERS; p++) {
        units += units_owed_to(w, p, part, status);
    }
    return units;
}

static int64_t units_promised(const struct warehouse *w, int part)
{
    return units_owed(w, part, ORDER_PAID) + units_owed(w, part, ORDER_PENDING_PAYMENT);
}

static int64_t units_existing(const struct warehouse *w, int part)
{
    int64_t units = w->shelves[part].present + w->shelves[part].arriving;
    for (const struct parcels *p = w->orders; p < w->orders + WAREHOUSE_ORDERS; p++) {
        units += basket_parts(p->picked, part);
    }
    return units;
}

/* The units that exist, or of whose loss the engine has not been told. */
static int64_t units_credible(const struct warehouse *w, int part)
{
    return units_existing(w, part) + w->shelves[part].broken + w->shelves[part].lost;
}

static void check_shipped(struct warehouse *w, const struct parcels *p)
{
    struct basket held;
    struct basket shipped;
    if (p->order != 0 && !w->is_older) {
        (void)shop_read_order(&w->shop, p->order, &held, &shipped);
        warehouse_require(w, memcmp(&shipped, &p->sent, sizeof shipped) == 0, VIOLATION_SHIPPED);
    }
}

/* A shortage must show as missing units or as backorders, because a delivery goes on sale once it has covered both. */
enum violation warehouse_check(struct warehouse *w)
{
    for (int part = 0; part < PARTS; part++) {
        const struct sku_view v = shop_read_sku(&w->shop, part);
        int64_t free = units_credible(w, part) - units_promised(w, part);
        warehouse_require(w, v.available - v.missing <= free && v.available <= MAX(free, 0),
                          VIOLATION_PHANTOM);
        warehouse_require(w, v.available >= MIN(v.floor, 0), VIOLATION_FLOOR);
    }
    for (const struct parcels *p = w->orders; p < w->orders + WAREHOUSE_ORDERS; p++) {
        check_shipped(w, p);
    }
    return w->violation;
}

/* ---- stock ---- */

enum result warehouse_book(struct warehouse *w, struct reply reply)
{
    w->bookings += reply.result == RESULT_OK ? 1 : 0;
    return (enum result)reply.result;
}

void warehouse_book_delivery(struct warehouse *w, int part, int64_t units)
{
    CHECK(warehouse_book(w, shop_adjust(&w->shop, part, units)) == RESULT_OK);
    w->shelves[part].arriving += units;
}

void warehouse_put_away(struct warehouse *w, int part)
{
    w->shelves[part].present += w->shelves[part].arriving;
    w->shelves[part].arriving = 0;
}

static int64_t take_off(struct shelf *s, int64_t units)
{
    units = MIN(units, s->present);
    s->present -= units;
    return units;
}

void warehouse_break(struct warehouse *w, int part, int64_t units)
{
    w->shelves[part].broken += take_off(&w->shelves[part], units);
}

void warehouse_lose(struct warehouse *w, int part, int64_t units)
{
    w->shelves[part].lost += take_off(&w->shelves[part], units);
}

/* The engine refuses to write off more than it has received. The loss then stays unreported until the next count. */
void warehouse_book_breakage(struct warehouse *w, int part)
{
    struct shelf *s = &w->shelves[part];
    if (s->broken > 0 &&
        warehouse_book(w, shop_write_off(&w->shop, part, s->broken)) != RESULT_OK) {
        s->lost += s->broken;
    }
    s->broken = 0;
}

/* ---- counts ---- */

void warehouse_look_up(struct warehouse *w, int part)
{
    w->shelves[part].count = (struct count){
        .stage = COUNT_LOOKED_UP, .seen = shop_read_sku(&w->shop, part), .bookings = w->bookings};
}

void warehouse_take_count(struct warehouse *w, int part)
{
    struct shelf *s = &w->shelves[part];
    s->count.stage = COUNT_TAKEN;
    s->count.found = s->present;
    s->count.lost = s->lost;
}

/* An undated count says how many sold units it includes. A dated one is a total: the units found, and those that were sold and
 * not on the shelf at the look-up. Its condition is the SKU's ETag. */
static void write_older_count(const struct warehouse *w, int part, struct command *c)
{
    const struct count *n = &w->shelves[part].count;
    int64_t unshipped = MIN(units_owed(w, part, ORDER_PAID), n->found);
    if (n->seen.version == 0) {
        c->stock_count.unshipped = unshipped;
    } else {
        c->stock_count.counted += n->seen.sold - unshipped;
        c->if_version = command_if_stock(n->seen.version, n->seen.received);
    }
}

/* Whether the count has found every unit that exists, and no other. */
static bool is_current(const struct warehouse *w, int part)
{
    return w->shelves[part].count.found == units_existing(w, part);
}

enum result warehouse_send_count(struct warehouse *w, int part)
{
    struct shelf *s = &w->shelves[part];
    struct command c = {.kind = COMMAND_STOCK_COUNT,
                        .stock_count = {.sku = shop_sku_id(part),
                                        .counted = s->count.found,
                                        .unshipped = -1,
                                        .is_on_hand = !w->is_older,
                                        .stock_version = s->count.seen.stock_version}};
    CHECK(s->count.stage == COUNT_TAKEN);
    if (w->is_older) {
        write_older_count(w, part, &c);
    }
    const struct reply reply = shop_send(&w->shop, &c);
    if (reply.result == RESULT_STALE_VERSION) {
        warehouse_require(w, w->bookings != s->count.bookings, VIOLATION_COUNT_SPOILED);
    } else { /* The warehouse has reported its losses, even if the engine refuses them. */
        s->lost -= s->count.lost;
    }
    if (reply.result == RESULT_OK && is_current(w, part)) {
        const struct sku_view v = shop_read_sku(&w->shop, part);
        warehouse_require(w, v.available - v.missing >= s->count.found - units_promised(w, part),
                          VIOLATION_OFF_SALE);
        w->current_counts++;
    }
    w->bookings += reply.result == RESULT_OK && reply.amount != 0 ? 1 : 0;
    s->count = (struct count){.stage = COUNT_NONE};
    return (enum result)reply.result;
}

/* ---- orders ---- */

bool warehouse_is_done(const struct warehouse *w, const struct parcels *p)
{
    for (int part = 0; part < PARTS; part++) {
        if (basket_parts(p->picked, part) > 0 || units_owed_to(w, p, part, ORDER_PAID) > 0 ||
            units_owed_to(w, p, part, ORDER_PENDING_PAYMENT) > 0) {
            return false;
        }
    }
    return p->money.failed == 0;
}

void warehouse_confirm(struct warehouse *w, struct parcels *p)
{
    const struct reply reply = shop_pay(&w->shop, p->order);
    p->money = (struct money){.paid = reply.amount};
    if (reply.result != RESULT_OK || reply.missing_units > 0) {
        return;
    }
    for (int part = 0; part < PARTS; part++) {
        int64_t backorders = MAX(-shop_read_sku(&w->shop, part).floor, 0);
        warehouse_require(w,
                          units_owed_to(w, p, part, ORDER_PAID) == 0 ||
                              units_owed(w, part, ORDER_PAID) <=
                                  units_credible(w, part) + backorders,
                          VIOLATION_CONFIRMED);
    }
}

void warehouse_pick(struct warehouse *w, struct parcels *p, struct basket b)
{
    for (int part = 0; part < PARTS; part++) {
        if (basket_parts(b, part) > w->shelves[part].present) {
            return;
        }
    }
    for (int part = 0; part < PARTS; part++) {
        w->shelves[part].present -= basket_parts(b, part);
    }
    for (int sku = 0; sku < SKUS; sku++) {
        p->picked.of[sku] += b.of[sku];
    }
}

enum result warehouse_ship(struct warehouse *w, struct parcels *p)
{
    enum result result =
        w->is_older
            ? RESULT_OK
            : warehouse_book(w, shop_ship(&w->shop, COMMAND_ORDER_SHIP, p->order, p->picked));
    for (int sku = 0; result == RESULT_OK && sku < SKUS; sku++) {
        p->sent.of[sku] += p->picked.of[sku];
    }
    for (int part = 0; result != RESULT_OK && part < PARTS; part++) {
        w->shelves[part].present += basket_parts(p->picked, part);
    }
    p->picked = (struct basket){.of = {0}};
    w->has_shipped = w->has_shipped || (result == RESULT_OK && !w->is_older);
    return result;
}

void warehouse_end_sent(struct warehouse *w, struct parcels *p, struct basket b, bool are_back)
{
    for (int sku = 0; sku < SKUS; sku++) {
        p->sent.of[sku] -= b.of[sku];
    }
    for (int part = 0; are_back && part < PARTS; part++) {
        w->shelves[part].arriving += basket_parts(b, part);
    }
}

enum result warehouse_unship(struct warehouse *w, struct parcels *p, struct basket b)
{
    enum result result = warehouse_book(w, shop_ship(&w->shop, COMMAND_ORDER_UNSHIP, p->order, b));
    if (result == RESULT_OK) {
        warehouse_end_sent(w, p, b, true);
    }
    return result;
}
