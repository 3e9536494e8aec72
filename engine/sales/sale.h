/* sale: finds a sale and answers questions about it. */
#ifndef ENGINE_SALE_H
#define ENGINE_SALE_H

#include "engine/state/state.h"

/* Whether no member of the sale may leave memory yet. Without PostgreSQL, members count the orders that have left. */
static inline bool members_needed(const struct engine *e, const struct sale *s)
{
    bool retire_together = !rule_in_force(e, RULE_IDLE_MEMBERS_RETIRE) || !has_database(e);
    return (retire_together && s->orders_in_memory > 0) || s->last_event >= e->root->event_first;
}

/* Nobody enters or leaves the list any more. */
bool draw_is_closed(const struct engine *e, uint32_t sale);
bool draw_is_done(const struct engine *e, uint32_t sale);
/* It is a draw, and not all its entries have ranks yet. */
bool draw_is_pending(const struct engine *e, uint32_t sale);
uint32_t sale_find(const struct engine *e, struct str id);
enum sale_phase sale_phase_at(const struct sale *s, int64_t time_ms);
/* Nobody can order in a draft, or get a right to: for them there is no such sale. */
bool sale_is_draft(const struct engine *e, uint32_t sale);
/* Whether its waiting entries can become orders now. */
bool sale_gives_turns(const struct engine *e, uint32_t sale);
/* Whether only a pause keeps it from giving turns. A pause that began before format 7 does not count. */
bool sale_holds_are_paused(const struct engine *e, uint32_t sale);
/* How long it has been paused since its opening, including the present pause. */
int64_t sale_paused_total_ms(const struct engine *e, uint32_t sale);
/* Marks an answer about this sale whose witness is not for buyers. sale 0: it is about none. */
void sale_hide_witness(const struct engine *e, uint32_t sale, struct reply *r);
/* RESULT_OK, or the refusal of what a closed or paused sale does not do. */
enum result sale_check_running(const struct engine *e, const struct sale *s, struct reply *r);
/* RESULT_OK, or the refusal of a user whose token nobody has checked for the claims that the sale asks
 * for. Back ends answer for the users they act for. */
enum result sale_check_claims(const struct engine *e, uint32_t sale, const struct command *c,
                              struct reply *r);
/* Names borrow from the record. */
struct command_claims sale_claims_read(const struct sale_claims *s);
/* Whether only those who are eligible can order now. */
bool sale_needs_right(const struct engine *e, uint32_t sale);
/* Who grants rights in it. Before format 3 users could always ask: GRANTED_BY_UNNAMED. */
enum granted_by sale_granted_by(const struct engine *e, uint32_t sale);
/* The offer of a SKU in a sale; NULL: not on offer. A catalogue offers every SKU, without a price. */
const struct offer *sale_offer(const struct engine *e, uint32_t sale, uint32_t sku);
/* The most units of a SKU that the limits allow in one order; 0: it is not on offer. */
uint32_t sale_quantity_max(const struct engine *e, uint32_t sale, uint32_t sku);
/* Whether it offers the part, by itself or in a kit. */
bool sale_offers_part(const struct engine *e, uint32_t sale, uint32_t part);
/* When a record of the sale may be forgotten that ended at end_ms. */
int64_t sale_retention_end(const struct engine *e, uint32_t sale, int64_t end_ms);
/* Whether a closed sale still has all its per-user data, without which it must stay closed. */
bool sale_can_reopen(const struct engine *e, const struct sale *s);
/* An order of the sale is in memory again: its member stays until that has left. */
void sale_count_recalled(struct engine *e, uint32_t sale);
/* Something that the sale was parked for is gone. */
void sale_unpark(struct engine *e, uint32_t sale);

#endif
