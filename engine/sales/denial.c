/* The denylist: users refused until a time or for good, put there by an admin or by strikes. A
 * strike is one reservation that expired unpaid, in a sale that counts them.
 *
 * Since format 2 strikes have numbers: when the payment comes after all, its strike is taken back,
 * from those that count now or from those behind the denial. Numbers rise; those above counted_from
 * count, those above denied_from up to there are behind the denial:
 *
 *     1 … denied_from │ … behind the denial … counted_from │ … user.strikes … last
 *
 * Since format 8 the numbers rise across all users. An order can come back from PostgreSQL after its user has left memory and
 * earned new strikes, and its number then lies below all of these. */
#include "engine/sales/denial.h"

#include "engine/sales/user.h"

bool user_denied(const struct engine *e, const struct user *u)
{
    return u->denied != 0 && (u->denied_until_ms == 0 || u->denied_until_ms > e->root->time_ms);
}

/* The denial is not, or no longer, one of strikes. */
static void forget_behind(struct engine *e, uint32_t slot)
{
    if (user_strikes_at(e, slot)->behind != 0) {
        struct user_strikes *n = user_strikes_edit(e, slot);
        n->denied_from = n->counted_from;
        n->behind = 0;
    }
}

static void set_denial(struct engine *e, uint32_t slot, int64_t until_ms, struct str reason)
{
    struct user *u = user_edit(e, slot);
    if (u->denied != 0 && u->denied_until_ms != 0) {
        due_heap_remove(&e->denial_ends, slot);
    }
    text_drop(e, u->reason);
    forget_behind(e, slot);
    e->denied_users += u->denied == 0 ? 1 : 0;
    u->denied = 1;
    u->denied_until_ms = until_ms;
    u->reason = text_put(e, reason);
    if (until_ms != 0) {
        due_heap_put(&e->denial_ends, slot, until_ms);
    }
}

static void clear_denial(struct engine *e, uint32_t slot)
{
    struct user *u = user_edit(e, slot);
    if (u->denied != 0 && u->denied_until_ms != 0) {
        due_heap_remove(&e->denial_ends, slot);
    }
    text_drop(e, u->reason);
    forget_behind(e, slot);
    e->denied_users -= u->denied;
    u->reason = 0;
    u->denied = 0;
    u->denied_until_ms = 0;
}

void denial_end(struct engine *e, uint32_t slot)
{
    clear_denial(e, slot);
    user_release(e, slot);
}

/* The strikes counted so far are spent: they deny, or lengthen a denial, or change nothing. */
static void spend_strikes(struct engine *e, uint32_t slot, const struct sale *s, uint32_t count,
                          bool by_strikes, const struct user_strikes *before)
{
    struct user_strikes *n = user_strikes_edit(e, slot);
    n->behind = by_strikes ? before->behind + count : 0;
    n->denied_from = !by_strikes           ? n->last
                     : before->behind != 0 ? before->denied_from
                                           : before->counted_from;
    n->counted_from = n->last;
    n->needed = s->strikes_max;
}

uint32_t denial_next_strike(const struct engine *e, uint32_t slot)
{
    uint32_t of_user = user_strikes_at(e, slot)->last;
    uint32_t of_all = (uint32_t)scalars_at(e, 0)->last_strike; /* 0 before format 8 */
    return (of_user > of_all ? of_user : of_all) + 1;
}

static uint32_t number_strike(struct engine *e, uint32_t slot)
{
    uint32_t number = denial_next_strike(e, slot);
    struct user_strikes *n = user_strikes_edit(e, slot);
    if (n->last == 0) {
        n->counted_from = n->denied_from = number - 1;
    }
    n->last = number;
    if (rule_in_force(e, RULE_STRIKES_OUTLAST_RETENTION)) {
        scalars_edit(e, 0)->last_strike = number;
    }
    return number;
}

uint32_t denial_strike(struct engine *e, uint32_t slot, const struct sale *s)
{
    struct user *u = user_edit(e, slot);
    bool numbered = rule_in_force(e, RULE_STRIKES_ARE_NUMBERED);
    uint32_t number = numbered ? number_strike(e, slot) : 0;
    u->strikes++;
    if (u->strikes < s->strikes_max) {
        return number;
    }
    uint32_t count = u->strikes;
    const struct user_strikes before = *user_strikes_at(e, slot);
    u->strikes = 0;
    int64_t until_ms = s->denial_ms != 0 ? e->root->time_ms + (int64_t)s->denial_ms : 0;
    bool longer = u->denied == 0 || until_ms == 0 || until_ms > u->denied_until_ms;
    bool denies = longer && !(u->denied != 0 && u->denied_until_ms == 0);
    if (denies) {
        set_denial(e, slot, until_ms, STR_LITERAL("unpaid"));
    }
    if (numbered) {
        spend_strikes(e, slot, s, count, denies || before.behind != 0, &before);
    }
    return number;
}

void denial_take_back(struct engine *e, uint32_t slot, uint32_t strike)
{
    const struct user_strikes n = *user_strikes_at(e, slot);
    if (strike > n.counted_from) {
        struct user *u = user_edit(e, slot);
        u->strikes -= u->strikes > 0 ? 1 : 0;
    } else if (strike > n.denied_from && n.behind != 0) {
        struct user_strikes *now = user_strikes_edit(e, slot);
        now->behind--;
        if (now->behind < n.needed) { /* too few for a denial: they count again */
            now->behind = 0;
            now->counted_from = n.denied_from;
            clear_denial(e, slot);
            user_edit(e, slot)->strikes += n.behind - 1;
        }
    }
}

enum result denial_put(struct engine *e, const struct command *c, struct reply *r)
{
    int64_t until_ms = c->deny.until_ms;
    if (until_ms != 0 && until_ms <= e->root->time_ms) {
        return RESULT_INVALID; /* it would be over before it begins */
    }
    uint64_t hash = hash_str(&e->secret, c->deny.user);
    uint32_t slot = user_find(e, c->deny.user, hash);
    if (slot == 0 && slab_full(e, TABLE_USER)) {
        return refuse_capacity(r, LIMIT_USERS);
    }

    /* Must succeed from here. */
    if (slot == 0) {
        slot = user_add(e, c->deny.user, hash);
    }
    if (user_denied(e, user_at(e, slot))) {
        r->flags |= REPLY_EXISTED;
    }
    set_denial(e, slot, until_ms, c->deny.reason);
    r->expires_ms = until_ms;
    return RESULT_OK;
}

enum result denial_remove(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot = user_find(e, c->deny.user, hash_str(&e->secret, c->deny.user));
    if (slot == 0 || (!user_denied(e, user_at(e, slot)) && user_at(e, slot)->strikes == 0)) {
        return refuse_not_found(r, SUBJECT_USER);
    }

    /* Must succeed from here. */
    clear_denial(e, slot);
    user_edit(e, slot)->strikes = 0;
    if (user_strikes_at(e, slot)->last != 0) { /* none of them can be taken back any more */
        struct user_strikes *n = user_strikes_edit(e, slot);
        n->counted_from = n->denied_from = n->last;
    }
    user_release(e, slot);
    return RESULT_OK;
}
