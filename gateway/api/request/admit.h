/* admit: asks gateway/admission whether a request may run, in the words of the API. */
#ifndef GATEWAY_ADMIT_H
#define GATEWAY_ADMIT_H

#include "gateway/api/exchange.h"

/* The head is read, and nothing is wrong with it. Sets x->refusal if the body is not worth reading. */
void admit_head(struct exchange *x);
/* The same for a request that is to be forwarded. */
void admit_forwarded_head(struct exchange *x, bool is_event);
/* The request is complete. Unless it is refused already, it gets a slot, or x->refusal is set. */
void admit_request(struct exchange *x);
/* The body has named the sale. Returns false after answering. */
bool admit_sale(struct exchange *x, struct str sale);

/* Answers a refusal of admit_head or admit_request. */
void admit_answer_refusal(struct exchange *x);

struct option_list;
/* Reads the operator's limits. Returns 0, or -1 after logging which is wrong. g NULL: only that. */
int admit_set_limits(struct gateway *g, const struct option_list *texts);

#endif
