/* The format in force (proto/format.h): raising it, and telling which it is. Rules ask
 * format_in_force (state.h). */
#include "proto/format.h"
#include "engine/event_queue.h"
#include "engine/parts.h"
#include "engine/payments/payment.h"

/* One entry, whatever the size of the state: the tables of the new format are there, and empty. Format 3 tells of
 * what older ones kept to themselves. */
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
    e->root->format = c->format_raise.format;
    s->format_index = e->root->index;
    s->format_ms = e->root->time_ms;
    if (to_3) {
        payment_parts_tell(e);
    }
    return RESULT_OK;
}

uint64_t format_2_since(const struct engine *e)
{
    const struct scalars *s = scalars_at(e, 0);
    return format_in_force(e, 3) ? s->format_2_index : s->format_index;
}

uint64_t engine_format(const struct engine *e)
{
    return e->root->format;
}

struct engine_raise engine_last_raise(const struct engine *e)
{
    const struct scalars *s = engine_initialized(e) ? scalars_at(e, 0) : NULL;
    return s != NULL ? (struct engine_raise){s->format_index, s->format_ms}
                     : (struct engine_raise){0, 0};
}
