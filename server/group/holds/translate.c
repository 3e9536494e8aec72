/* See translate.h. */
#include "server/group/holds/translate.h"

#include "engine/state/status.h"
#include "proto/recovery/held_back.h"
#include "proto/recovery/restore_key.h"

enum translation translate_command(const struct group *g, struct command *c)
{
    bool is_repeated = !c->is_repeated && restore_key_marks(c);
    int64_t withheld_change =
        c->withheld_change == 0 ? held_back_change_of(c, engine_index(g->engine)) : 0;
    if (!is_repeated && withheld_change == 0) {
        return TRANSLATION_NONE;
    }
    c->is_repeated |= is_repeated;
    c->withheld_change += withheld_change;
    if (command_can_be_proposed(c, group_format(g))) {
        return TRANSLATION_DONE;
    }
    /* A new leader may not have applied the raise yet. */
    return g->ready ? TRANSLATION_NONE : TRANSLATION_LATER;
}
