/* The format in force (proto/format.h): raising it. Rules ask rule_in_force (state.h). */
#include "engine/cluster/format.h"

#include <sys/param.h>

#include "engine/cluster/limits.h"
#include "engine/event_queue.h"
#include "engine/payments/payment_part.h"
#include "engine/recovery/hold_older.h"
#include "engine/recovery/withheld.h"
#include "engine/sales/retention.h"
#include "engine/shelf/order_shipped.h"
#include "engine/shelf/shelf.h"
#include "engine/turns/turns.h"
#include "proto/format.h"

static bool brings_rule(const struct engine *e, const struct command *c, enum format_rule rule)
{
    return format_has_rule(c->format_raise.format, rule) && !rule_in_force(e, rule);
}

/* The number of the raise's own events for which the queue has no room. */
static uint32_t count_excess_events(const struct engine *e, const struct command *c)
{
    if (!brings_rule(e, c, RULE_PARTIAL_RETURN_HAS_EVENT)) {
        return 0;
    }
    return (uint32_t)MAX(payment_parts(e) - event_room(e), 0);
}

static void grow_event_queue(struct engine *e, uint32_t events, struct reply *r)
{
    const struct command raise = {.kind = COMMAND_LIMITS_RAISE,
                                  .limits_raise.events_max = e->root->events_max + events};
    CHECK(limits_raise(e, &raise, r) == RESULT_OK);
    CHECK(event_room(e) == payment_parts(e));
}

struct command engine_make_raise(const struct engine *e, uint32_t format)
{
    struct command c = {
        .kind = COMMAND_FORMAT_RAISE, .scope = STR_LITERAL("sys"), .format_raise.format = format};
    /* Release 0.7.0 stops at this flag, so it is set only if the raise would otherwise be refused. */
    c.format_raise.makes_room = count_excess_events(e, &c) > 0;
    return c;
}

/* One entry, whatever the size of the state: the tables of the new format are there, and empty. Format 3 tells of
 * what older ones kept to themselves, and each format from 6 on looks at all waiting lines again. */
enum result format_raise(struct engine *e, const struct command *c, struct reply *r)
{
    if (format_in_force(e, c->format_raise.format)) {
        return RESULT_OK; /* asked again */
    }
    CHECK(c->format_raise.format <= FORMAT_NEWEST); /* else batch_judge has ended the process */
    bool reports_parts = brings_rule(e, c, RULE_PARTIAL_RETURN_HAS_EVENT);
    bool notes_shipments = brings_rule(e, c, RULE_UNRESTOCKED_UNITS_STAY);
    uint32_t excess_events = count_excess_events(e, c);
    bool can_grow = c->format_raise.makes_room && brings_rule(e, c, RULE_EVENTS_MAX_CAN_GROW) &&
                    excess_events <= LIMIT_VALUE_MAX - e->root->events_max;
    if (excess_events > 0 && !can_grow) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    struct scalars *s = scalars_edit(e, 0);
    if (brings_rule(e, c, RULE_FIRST_RAISE_IS_KEPT)) {
        s->format_2_index = e->root->format != FORMAT_INITIAL ? s->format_index : e->root->index;
    }
    if (brings_rule(e, c, RULE_EVENTS_ARE_KEPT)) {
        s->event_oldest = e->root->event_first;
    }
    if (format_has_rule(c->format_raise.format, RULE_TURNS_BY_PART)) {
        turns_change_rules(e);
    }
    if (brings_rule(e, c, RULE_RETENTION_FOLLOWS_CLOSING)) {
        retention_request_pass(e);
    }
    if (brings_rule(e, c, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        /* A rollback's hold needs COMMAND_HOLD_SET in the same entry, because earlier raises did not convert it. */
        s->hold = hold_older_reason(e);
    }
    if (brings_rule(e, c, RULE_WITHHELD_UNITS_ARE_COUNTED)) {
        withheld_await_import(e);
    }
    if (brings_rule(e, c, RULE_SHELF_IS_KNOWN)) {
        shelf_note_all_moved(e, e->root->time_ms);
    }
    e->root->format = c->format_raise.format;
    s->format_index = e->root->index;
    s->format_ms = e->root->time_ms;
    if (excess_events > 0) {
        grow_event_queue(e, excess_events, r);
    }
    if (notes_shipments) {
        shipments_note_earlier(e);
    }
    if (reports_parts) {
        payment_parts_tell(e);
    }
    return RESULT_OK;
}
