/* stock: SKUs, their units, and what the ledger and the shop are told of them. */
#ifndef ENGINE_STOCK_H
#define ENGINE_STOCK_H

#include "engine/state/state.h"

enum result sku_put(struct engine *e, const struct command *c, struct reply *r);
enum result stock_adjust(struct engine *e, const struct command *c, struct reply *r);
enum result stock_count(struct engine *e, const struct command *c, struct reply *r);
enum result stock_write_off(struct engine *e, const struct command *c, struct reply *r);

/* ---- stock.c ---- */

struct str sku_id(const struct sku *s);
uint32_t sku_find(const struct engine *e, struct str id, uint64_t hash); /* 0: none */
/* Moves between the three quantities of a SKU; the caller has checked that they are there. */
void stock_reserve(struct engine *e, uint32_t sku, int64_t units); /* available → reserved */
void stock_release(struct engine *e, uint32_t sku, int64_t units); /* reserved → available */
void stock_commit(struct engine *e, uint32_t sku, int64_t units);  /* reserved → sold */
void stock_sell(struct engine *e, uint32_t sku, int64_t units);    /* available → sold */
void stock_restock(struct engine *e, uint32_t sku, int64_t units); /* sold → available */
/* The same as stock_reserve for an order that takes the place of another: the units that one held, and
 * that were missing, are missing again. missing: how many that were before the other was given up. */
void stock_reserve_again(struct engine *e, uint32_t sku, int64_t units, int64_t missing);
/* sold → gone. Those that are missing are gone already: returns how many are gone by this. */
int64_t stock_consume(struct engine *e, uint32_t sku, int64_t units);
/* Units come in; negative: they are gone, and those that orders hold are missing. */
void stock_receive(struct engine *e, uint32_t sku, int64_t units);
/* Units that are free, as everybody is told: below zero only as far as offers may oversell. */
int64_t stock_available(const struct engine *e, uint32_t sku);

/* ---- stock_change.c ---- */

/* What the ledger is told of a change. */
struct stock_entry {
    enum stock_change_kind kind;
    int64_t change;
    struct str by, reason;
    uint64_t order; /* 0: none */
};

/* Adds the entry of a change that was just made; there is room for its event. */
void stock_add_entry(struct engine *e, uint32_t sku, const struct stock_entry *entry);
/* Who asks, when the command does not say. */
struct str stock_changed_by(const struct command *c, struct str by);

/* ---- stock_report.c ---- */

/* Storage values. The larger, the worse. */
enum stock_level { STOCK_PLENTY = 0, STOCK_LOW = 1, STOCK_SOLD_OUT = 2 };
enum stock_turn { STOCK_TURN_NONE = 0, STOCK_TURN_WORSE = 1, STOCK_TURN_BETTER = 2 };

/* `available` or `low_units` of a SKU have changed: there may be something to report. */
void stock_watch(struct engine *e, uint32_t sku);
/* The time has come to report it. */
void stock_report(struct engine *e, uint32_t sku);

#endif
