/* claims: what sales ask for in the tokens of their users, and whether a caller's token has it.
 *
 * The state machine lets a user take part in such a sale only when the command says that the token was
 * checked for the claims that the sale asks for now. So a gateway that does not know a change of the sale
 * yet lets nobody in; and a request that was accepted gets its first answer
 * again, whatever has become of the token. API keys are not asked: back ends answer for their users. */
#ifndef GATEWAY_CLAIMS_H
#define GATEWAY_CLAIMS_H

#include "gateway/api/exchange.h"
#include "gateway/api/sales/buyer_state.h"

struct claims;
struct claims *claims_create(void);
void claims_destroy(struct claims *c);

/* A node has told this of a sale: the next command need not find it out. */
void claims_learn(struct gateway *g, const Holdfast__Sale *s);

/* Somebody has changed the sale through this gateway, who will try it at once. */
void claims_forget(struct gateway *g, struct str sale, uint64_t version);

/* The name of a claim that the caller's token needs soon, for what this state lets the user do next; NULL:
 * none. Borrows from the sale. */
const char *claims_needed(const struct exchange *x, const Holdfast__Sale *s,
                          struct buyer_status status, int64_t now_ms);
/* When the result of claims_needed can change by time alone; INT64_MAX: never. */
int64_t claims_change_ms(const struct exchange *x, const Holdfast__Sale *s,
                         struct buyer_status status, int64_t now_ms);

/* CLAIM_REQUIRED as a value within another answer. */
struct lacking_claim;
void claims_write_problem(struct json_writer *w, const struct lacking_claim *c);

/* upstream_submit_how for a command by which a user takes part in a sale: says for which version of the sale the token was
 * checked, and refuses who lacks a claim. */
void claims_submit(struct exchange *x, struct command *c, unsigned how, exchange_reply_cb done);

#endif
