/* The format in force (proto/format.h): raising it. Rules ask format_in_force (state.h). */
#include "engine/cluster/format.h"

#include "engine/event_queue.h"
#include "engine/payments/payment_part.h"
#include "engine/turns/turns.h"
#include "proto/format.h"

/* One entry, whatever the size of the state: the tables of the new format are there, and empty. Format 3 tells of
 * what older ones kept to themselves, and each format from 6 on looks at all waiting lines again. */
enum result format_raise(struct engine *e, const struct command *c, struct reply *r)
{
    (void)r;
    if (format_in_force(e, c->format_raise.format)) {
        return RESULT_OK; /* asked again */
    }
    CHECK(c->format_raise.format <= FORMAT_NEWEST); /* else batch_judge has ended the process */
    bool to_3 = c->format_raise.format > 2 && !format_in_force(e, 3);
    if (to_3 && event_room(e) < payment_parts(e)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    struct scalars *s = scalars_edit(e, 0);
    if (to_3) {
        s->format_2_index = format_in_force(e, 2) ? s->format_index : e->root->index;
        s->event_oldest = e->root->event_first;
    }
    if (c->format_raise.format >= 6) {
        turns_change_rules(e);
    }
    e->root->format = c->format_raise.format;
    s->format_index = e->root->index;
    s->format_ms = e->root->time_ms;
    if (to_3) {
        payment_parts_tell(e);
    }
    return RESULT_OK;
}
