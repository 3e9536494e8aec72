/* See translate.h. */
#include "server/group/holds/translate.h"

#include "proto/recovery/held_back.h"
#include "proto/recovery/restore_key.h"

bool translate_command(const struct group *g, struct command *c)
{
    c->is_repeated = restore_key_marks(c);
    c->is_booked = restore_key_is_booked(c);
    c->states_oversold = c->is_repeated && c->kind == COMMAND_STOCK_COUNT &&
                         held_back_read_oversold(c->stock_count.reason, &c->oversold);
    struct held_back change = held_back_change_of(c, g->applied_index);
    c->withheld_change = change.units;
    c->departed_change = change.departed;
    return command_has_recovery_fields(c);
}
