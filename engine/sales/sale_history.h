/* sale_history: who changed what of a sale. */
#ifndef ENGINE_SALE_HISTORY_H
#define ENGINE_SALE_HISTORY_H

#include "engine/state/state.h"

/* A sale's definition with all that stands beside it. */
struct sale_terms {
    struct sale sale;
    struct sale_more more;
    struct sale_line line;
    struct sale_claims claims;
    struct sale_settings settings;
    struct offer offers[SALE_OFFERS_MAX];
};

void sale_terms_read(const struct engine *e, uint32_t slot, struct sale_terms *out);
/* Whether the change can be told. */
bool sale_history_has_room(const struct engine *e, const struct sale_terms *old,
                           const struct sale_terms *now);
/* Tells how the sale differs from what it was; by: who changed it. */
void sale_history_add(struct engine *e, uint32_t slot, const struct sale_terms *old, struct str by);

#endif
