/* Clusters without PostgreSQL, by a setting of their own: nothing tells a state machine whether one
 * day a database will come for its events, and so it keeps them and, when their queue is full, stops
 * selling.
 *
 * With the setting, events are dropped when the next one comes, and never are too many. What memory
 * forgets is gone for good, so finished orders stay longer than their retention: until orders_max,
 * users_max or eligibilities_max need their room.
 *
 * It is set before a database has taken anything, and taken back before anything was dropped. Else a
 * database would begin in the middle, with changes of orders that it does not have.
 *
 * Dropping events whenever the queue is full would instead lose orders silently during an
 * outage. */
#include "engine/cluster/database.h"

#include "engine/event_queue.h"
#include "engine/sales/draw.h"
#include "engine/sales/sale.h"
#include "engine/state/status.h"

enum result database_set(struct engine *e, const struct command *c, struct reply *r)
{
    (void)r;
    bool none = c->database_set.none;
    if (!engine_can_set_database(e, none)) {
        return RESULT_INVALID;
    }

    /* Must succeed from here. */
    if (none == has_database(e)) {
        scalars_edit(e, 0)->no_database = none ? 1 : 0;
    }
    event_trim(e, EVENTS_TRIM_MAX);
    if (none && rule_in_force(e, RULE_DRAW_LIST_IS_STORED)) {
        for (uint32_t sale = 0; (sale = draw_next_sale(e, sale)) != 0;) {
            sale_unpark(e, sale); /* nobody will store the list of its draw */
        }
    }
    return RESULT_OK;
}

static bool nearly_full(const struct engine *e, enum table_id id)
{
    uint32_t max = e->tables.table[id].records_allowed - 1;
    return slab_live(e, id) + max / ROOM_SHARE >= max;
}

bool orders_need_room(const struct engine *e)
{
    return nearly_full(e, TABLE_ORDER) || nearly_full(e, TABLE_LINES) ||
           nearly_full(e, TABLE_USER) || nearly_full(e, TABLE_MEMBER);
}

bool orders_may_retire(const struct engine *e)
{
    return has_database(e) || orders_need_room(e);
}
