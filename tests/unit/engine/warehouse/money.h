/* money: what has become of an order's payment at the payment platform, kept apart from the engine, and what its buyer is due.
 *
 * The shop pays back whatever the engine's reply tells it to. An order has at most one irregularity, because the shop itself
 * could not say what is due after several. */
#ifndef TESTS_UNIT_ENGINE_WAREHOUSE_MONEY_H
#define TESTS_UNIT_ENGINE_WAREHOUSE_MONEY_H

#include "tests/unit/engine/warehouse/shop.h"

enum irregularity : uint8_t {
    IRREGULAR_NONE,
    IRREGULAR_ADVANCE,  /* the platform has refunded a unit that the order still holds */
    IRREGULAR_SCRATCH,  /* the shop has refunded a little for a flaw */
    IRREGULAR_GOODWILL, /* the same, and it has marked that refund as goodwill */
    IRREGULAR_FEE,      /* the shop has kept a fee for a unit that it took back */
    IRREGULAR_UNKNOWN,  /* after an exchange, or a won dispute that restored fewer units */
};

struct money {
    int64_t paid;
    int64_t refunded;    /* by the platform, without a chargeback */
    int64_t last_refund; /* of that: the shop's latest refund, which can still fail */
    int64_t debt;        /* recorded by the shop, and not yet refunded by the platform */
    int64_t failed;      /* of that: what is listed as a failed refund */
    bool has_failed;     /* From then on, a won dispute lists the whole debt. */
    bool had_advance;    /* The platform has made a refund that the shop had not recorded. */
    bool is_disputed;    /* the platform has taken the rest back, and refunds nothing meanwhile */
    int64_t disputed_units; /* that the order held before that */
    enum irregularity irregularity;
    struct basket advanced; /* the unit of IRREGULAR_ADVANCE, until it is taken back */
};

static inline int64_t money_left(const struct money *m)
{
    return m->paid - m->refunded - m->debt;
}

/* What the buyer is due for giving back these units. */
int64_t money_due_for(const struct money *m, struct basket units);
/* Whether a refund of units can have more than one right amount. */
bool money_is_in_doubt(const struct money *m);
/* The engine has told the shop to pay this amount for these units. */
void money_record_refund(struct money *m, struct basket units, int64_t amount);
/* The platform refunds the debt, or its last refund fails. */
void money_execute_debt(struct money *m);
void money_fail_last_refund(struct money *m);

#endif
