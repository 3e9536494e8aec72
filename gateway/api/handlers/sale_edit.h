/* sale_edit: changes a part of a sale. Reads the sale at the leader, has its document changed, and
 * puts the result with the version that was read, again when somebody was faster. */
#ifndef GATEWAY_SALE_EDIT_H
#define GATEWAY_SALE_EDIT_H

#include "gateway/api/exchange.h"

struct command_sale;
struct sale_edit {
    /* Changes what GET gives of the sale, perhaps several times, each time from a newer version.
     * False: it has answered. */
    bool (*change)(struct exchange *x, json_t *sale);
    /* Answers. s: the sale as it is now; borrowed. */
    void (*done)(struct exchange *x, const struct command_sale *s, uint64_t version);
    bool offer; /* it is about one offer: the body's fields are those of the offer */
};

/* The body, if there is one, is x->document already. */
void sale_edit_begin(struct exchange *x, const struct sale_edit *edit);

#endif
