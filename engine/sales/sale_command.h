/* sale_command: the commands that change a sale. */
#ifndef ENGINE_SALE_COMMAND_H
#define ENGINE_SALE_COMMAND_H

#include "engine/sales/sale_history.h"
#include "engine/state/state.h"

enum result sale_draw(struct engine *e, const struct command *c, struct reply *r);
enum result sale_put(struct engine *e, const struct command *c, struct reply *r);
enum result sale_control(struct engine *e, const struct command *c, struct reply *r);
/* The sale has changed: counts it, tells who did it, and looks at who waits. */
void sale_note_change(struct engine *e, uint32_t sale, const struct sale_terms *old,
                      const struct command *c, struct str by);
/* The sale runs, and stops for now; by whom the command says. */
void sale_hold(struct engine *e, uint32_t sale, const struct command *c);

#endif
