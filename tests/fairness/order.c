/* Order: nobody gets a unit while an earlier entry fits the free units, and neither a buyer's exchange nor a cart takes one
 * that an entry waits for. The checks run after the units were taken, and add them back to the stock. */
#include "tests/fairness/internal.h"

#define ENTRY "%.*s waits for %u x %.*s in sale %.*s"
#define ENTRY_ARGS(x)                                                                              \
    STR_ARGS((x)->request.user), (x)->request.quantity, STR_ARGS((x)->request.sku),                \
        STR_ARGS((x)->request.sale)

static bool takes_from(const struct taken *taken, const struct request *r)
{
    for (uint32_t i = 0; i < r->count; i++) {
        if (taken_from(taken, r->needs[i].pool) > 0) {
            return true;
        }
    }
    return false;
}

static bool was_due(const struct fairness *f, const struct entry *x, const struct taken *taken)
{
    return request_fits(&x->request, taken) && !progress_may_delay(f, x, taken) &&
           !entries_hold_back(f, &x->request, true, taken);
}

static void check_direct(struct fairness *f, const struct taken *taken)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        if (entry_is_active(x) && takes_from(taken, &x->request)) {
            require(f, ORDER_DIRECT, !was_due(f, x, taken),
                    ENTRY ", which are free, and an order takes from them", ENTRY_ARGS(x));
        }
    }
}

/* What an exchange or a cart leaves of a pool must cover all entries that could be filled, whether their sales are open or not. */
static void check_rest(struct fairness *f, const struct taken *taken, struct str pool, bool is_cart)
{
    const struct entry *named = NULL; /* preferably one whose sale gives no turns yet */
    int64_t wanted = 0;
    int64_t left = INT64_MIN;
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        const struct need *n = x->state == ENTRY_WAITING ? request_need(&x->request, pool) : NULL;
        if (n == NULL || !request_is_fillable(&x->request, taken)) {
            continue;
        }
        wanted += n->units;
        if (left < n->free + n->allowance) {
            left = n->free + n->allowance;
        }
        if (named == NULL || !x->request.selling) {
            named = x;
        }
    }
    if (named == NULL) {
        return;
    }
    enum fairness_rule rule = named->request.selling ? ORDER_EXCHANGE : ORDER_EXCHANGE_EARLY;
    require(f, is_cart ? ORDER_CART : rule, wanted <= left,
            ENTRY ", and %s leaves %" PRId64 " x %.*s for entries that want %" PRId64,
            ENTRY_ARGS(named), is_cart ? "a cart" : "a buyer's exchange", left, STR_ARGS(pool),
            wanted);
}

static void check_rests(struct fairness *f, const struct taken *taken, bool is_cart)
{
    for (uint32_t i = 0; i < taken->count; i++) {
        if (taken->items[i].units > 0) {
            check_rest(f, taken, taken->items[i].pool, is_cart);
        }
    }
}

void order_check_cart(struct fairness *f, const struct holding *after, const struct taken *taken)
{
    struct sale_view sale;
    if (engine_get_sale(f->engine, name_str(&after->sale), &sale) && sale.catalogue) {
        check_rests(f, taken, true);
    }
}

void order_check_command(struct fairness *f, const struct holding *after, const struct taken *taken)
{
    enum command_kind kind = f->command.kind;
    if (kind == COMMAND_PAYMENT_APPLY || kind == COMMAND_PAYMENT_REPORT) {
        return; /* a late payment reclaims its units if they are free */
    }
    check_direct(f, taken);
    order_check_cart(f, after, taken);
    if (kind == COMMAND_ORDER_EXCHANGE && command_is_of_user(&f->command)) {
        check_rests(f, taken, false);
    }
}

void order_check_turn(struct fairness *f, const struct entry *served, const struct taken *taken)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        bool waited = entry_is_active(x) || (x->state == ENTRY_ORDERED && x->order > served->order);
        if (waited && entry_precedes(x, served) &&
            requests_compete(&x->request, &served->request)) {
            require(f, ORDER_TURN, !was_due(f, x, taken),
                    ENTRY ", which are free, and the later entry of %.*s is served", ENTRY_ARGS(x),
                    STR_ARGS(served->request.user));
        }
    }
}
