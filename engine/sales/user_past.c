/* Orders that have left memory still count against their user's limits. Since format 7.
 *
 * Users do not stay in memory for this, so that they can be erased. A command that needs the totals is answered ARCHIVED, as
 * if its order had left (order_recall.c). The leader adds them up from PostgreSQL and proposes COMMAND_USER_RECALL. Orders leave
 * only when their sale can no longer open, so an ordinary order never waits for this.
 *
 * The totals are stale if one of the user's paid orders has left memory or come back since they were read. They are then read
 * again.
 *
 * A cluster without PostgreSQL needs no recall: a member stays until all orders of its sale have left, and counts its own. */
#include "engine/sales/user_past.h"

#include "engine/sales/sale.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"

static bool is_counted(const struct engine *e, uint32_t sale)
{
    return rule_in_force(e, RULE_LIMITS_OUTLAST_RETENTION) && !sale_is_catalogue(e, sale);
}

const struct member_past *user_past_find(const struct engine *e, uint32_t sale, uint32_t member)
{
    const struct member_past *past = member_past_at(e, member); /* record 0 is empty */
    bool is_known = past->is_complete != 0 || !is_counted(e, sale) || !has_database(e) ||
                    sale_orders_left(e, sale) == 0;
    return is_known ? past : NULL;
}

void user_past_add_order(struct engine *e, uint32_t member, uint32_t units)
{
    if (is_counted(e, member_at(e, member)->sale)) {
        struct member_past *past = member_past_edit(e, member);
        past->moved_index = e->root->index;
        past->orders++;
        past->units += units;
    }
}

void user_past_reset(struct engine *e, uint32_t member)
{
    if (is_counted(e, member_at(e, member)->sale)) {
        *member_past_edit(e, member) = (struct member_past){.moved_index = e->root->index};
    }
}

void user_past_forget(struct engine *e, uint32_t member)
{
    uint32_t sale = member_at(e, member)->sale;
    uint64_t moved_index = member_past_at(e, member)->moved_index;
    if (moved_index > sale_course_at(e, sale)->moved_index) {
        sale_course_edit(e, sale)->moved_index = moved_index;
    }
}

enum result user_recall(struct engine *e, const struct command *c, struct reply *r)
{
    const struct command_user_recall *totals = &c->user_recall;
    uint32_t sale = sale_find(e, totals->sale);
    if (!has_database(e) || sale == 0) {
        return RESULT_INVALID;
    }
    uint64_t user_hash = hash_str(&e->secret, totals->user);
    uint32_t user = user_find(e, totals->user, user_hash);
    uint32_t member = user != 0 ? member_find(e, sale, user) : 0;
    /* Without an order of the sale in memory, no command needs the totals, and nothing would remove a new member. */
    if (sale_at(e, sale)->orders_in_memory == 0 || user_past_find(e, sale, member) != NULL) {
        return RESULT_OK;
    }
    if (member_past_at(e, member)->moved_index > totals->read_index ||
        sale_course_at(e, sale)->moved_index > totals->read_index) {
        return RESULT_ARCHIVED;
    }
    enum result room = member_check_room(e, user, member, r);
    if (room != RESULT_OK) {
        return room;
    }

    /* Must succeed from here. */
    if (member == 0) {
        member = member_add(e, sale, &user, totals->user, user_hash);
    }
    struct member_past *past = member_past_edit(e, member);
    past->orders = totals->orders;
    past->units = totals->units;
    past->is_complete = 1;
    return RESULT_OK;
}
