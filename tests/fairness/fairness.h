/* fairness: checks the properties progress, value, order and limits while an engine applies batches. README.md states them.
 * The checker reads commands, replies and views, and shares no logic with the engine or its reference model. */
#ifndef TESTS_FAIRNESS_FAIRNESS_H
#define TESTS_FAIRNESS_FAIRNESS_H

#include "engine/engine.h"

/* The first data format that must keep any of the rules. Earlier formats are final, and break them. */
#define FAIRNESS_FORMAT 6u
/* The checker has room for an engine with so many SKUs. */
#define FAIRNESS_SKUS_MAX 30

enum fairness_rule {
    PROGRESS_NO_HOLD,
    PROGRESS_UNFILLABLE,
    PROGRESS_OVERDUE,
    PROGRESS_REFUSED,
    PROGRESS_BLOCKED,
    VALUE_UNPAID_ORDER,
    VALUE_REPRICED,
    VALUE_MORE_UNITS,
    VALUE_CREATED,
    VALUE_REFUND,
    VALUE_SWAP,
    VALUE_HELD_MONEY,
    VALUE_REFUNDED_MONEY,
    VALUE_RETURN,
    VALUE_GIFTS,
    VALUE_CLOSED_GIFT,
    ORDER_DIRECT,
    ORDER_TURN,
    ORDER_EXCHANGE,
    ORDER_EXCHANGE_EARLY,
    ORDER_HOLD,
    ORDER_HOLD_PAUSED,
    ORDER_NEXT_SALE,
    ORDER_CART,
    LIMITS_EXCEEDED,
    LIMITS_OVER_TIME,
    LIMITS_REFUSED,
    FAIRNESS_RULES,
};
const char *fairness_rule_name(enum fairness_rule rule); /* "progress/overdue" */
/* The first data format that must keep the rule. */
uint32_t fairness_rule_format(enum fairness_rule rule);

struct fairness_options {
    bool
        checks_ahead; /* each rule is enforced one format early, so that the checker finds known faults */
    /* Is called for each violation, and may return. The text is lent until then. */
    void (*report)(void *context, enum fairness_rule rule, const char *text);
    void *context;
};

struct fairness *fairness_create(struct fairness_options options);
void fairness_destroy(struct fairness *f);

/* Calls engine_apply, and checks what it does. A checker must see every batch of one engine that follows COMMAND_INIT. */
void fairness_apply(struct fairness *f, struct engine *e, uint64_t index, const void *batch,
                    size_t size, engine_reply_cb reply, void *reply_context);

/* How often the rule had something to decide, with either verdict. */
uint64_t fairness_decisions(const struct fairness *f, enum fairness_rule rule);

#endif
