/* sale_page: what the page of a sale shows. */
#ifndef ENGINE_SALE_PAGE_H
#define ENGINE_SALE_PAGE_H

#include "engine/state/state.h"

enum result page_set(struct engine *e, const struct command *c, struct reply *r);

#endif
