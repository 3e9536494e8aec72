/* sale: definitions of sales and what follows from them, with their history. */
#ifndef ENGINE_SALE_H
#define ENGINE_SALE_H

#include "engine/state/state.h"

enum result sale_put(struct engine *e, const struct command *c, struct reply *r);
enum result sale_control(struct engine *e, const struct command *c, struct reply *r);
enum result sale_clear(struct engine *e, const struct command *c, struct reply *r);

/* ---- sale.c ---- */

/* A sale's definition with all that stands beside it. */
struct sale_terms {
    struct sale sale;
    struct sale_more more;
    struct sale_line line;
    struct sale_claims claims;
    struct offer offers[SALE_OFFERS_MAX];
};

struct str sale_id(const struct sale *s);
uint32_t sale_find(const struct engine *e, struct str id);
enum sale_phase sale_phase_at(const struct sale *s, int64_t time_ms);
/* Nobody can order in a draft, or get a right to: for them there is no such sale. */
bool sale_is_draft(const struct engine *e, uint32_t sale);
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
/* The sale has changed: counts it, tells who did it, and looks at who waits. */
void sale_note_change(struct engine *e, uint32_t sale, const struct sale_terms *old,
                      const struct command *c, struct str by);
/* Entries that wait for its SKUs may have their turns. */
void sale_look(struct engine *e, uint32_t sale);
/* The sale runs, and stops for now; by whom the command says. */
void sale_hold(struct engine *e, uint32_t sale, const struct command *c);
/* Whether only those who are eligible can order now. */
bool sale_needs_right(const struct engine *e, uint32_t sale);
/* Who grants rights in it. Before format 3 users could always ask: GRANTED_BY_UNNAMED. */
enum granted_by sale_granted_by(const struct engine *e, uint32_t sale);
/* The offer of a SKU in a sale; NULL: not on offer. */
const struct offer *sale_offer(const struct engine *e, uint32_t sale, uint32_t sku);
/* When a record of the sale may be forgotten that ended at end_ms. */
int64_t sale_retention_end(const struct engine *e, uint32_t sale, int64_t end_ms);
/* Retires one member of an ended sale, or parks the sale until nothing needs its members. */
void sale_retire_step(struct engine *e, uint32_t sale);
/* An order of the sale is in memory again: its member stays until that has left. */
void sale_count_recalled(struct engine *e, uint32_t sale);
/* Orders of the sale that are not in memory any more. */
uint64_t sale_orders_left(const struct engine *e, uint32_t sale);
/* Something that the sale was parked for is gone. */
void sale_unpark(struct engine *e, uint32_t sale);

/* ---- rehearsal.c ---- */

/* The answer to this command is kept now. If it is about a buyer of a rehearsal, clearing frees its key. */
void rehearsal_note_answer(struct engine *e, const struct command *c, uint32_t answer);
bool rehearsal_has_cleared(const struct engine *e, uint32_t answer);

/* ---- sale_history.c ---- */

void sale_terms_read(const struct engine *e, uint32_t slot, struct sale_terms *out);
/* Whether the change can be told. */
bool sale_history_has_room(const struct engine *e, const struct sale_terms *old,
                           const struct sale_terms *now);
/* Tells how the sale differs from what it was; by: who changed it. */
void sale_history_add(struct engine *e, uint32_t slot, const struct sale_terms *old, struct str by);
void sale_change_read(const struct engine *e, uint32_t slot, struct event_view *out);

#endif
