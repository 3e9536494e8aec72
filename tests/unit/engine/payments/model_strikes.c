/* Strikes against users who did not pay, the denials that follow, and how a payment takes them back. */
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"
#include "proto/format_rules.h"

static uint32_t strikes_that(const struct model *m, int user, enum strike_state state)
{
    uint32_t count = 0;
    for (int i = 0; i < m->strikes_count; i++) {
        count += m->strikes[i].user == user && m->strikes[i].state == state ? 1 : 0;
    }
    return count;
}

static void strikes_become(struct model *m, int user, enum strike_state from, enum strike_state to)
{
    for (int i = 0; i < m->strikes_count; i++) {
        struct model_strike *s = &m->strikes[i];
        if (s->user == user && s->state == from) {
            s->state = to;
        }
    }
}

void model_strikes_forget(struct model *m, int user, bool all)
{
    strikes_become(m, user, STRIKE_BEHIND_DENIAL, STRIKE_GONE);
    if (all) {
        strikes_become(m, user, STRIKE_COUNTS, STRIKE_GONE);
    }
}

void model_strike(struct model *m, int order)
{
    int user = m->orders[order].user;
    const struct command_sale *d = &m->sales[m->orders[order].sale].now;
    struct model_user *u = &m->users[user];
    CHECK(m->strikes_count < MODEL_ORDERS_MAX);
    m->strikes[m->strikes_count++] =
        (struct model_strike){m->format >= 2 ? order : -1, user, STRIKE_COUNTS};
    u->last_strike += m->format >= 2;
    if (format_has_rule(m->format, RULE_STRIKES_OUTLAST_RETENTION)) {
        u->last_strike =
            u->last_strike > m->last_strike_id ? u->last_strike : m->last_strike_id + 1;
        m->orders[order].strike_id = m->last_strike_id = u->last_strike;
    }
    if (++u->strikes < d->strikes_max) {
        return;
    }
    u->strikes = 0;
    int64_t until = d->denial_ms == 0 ? 0 : m->time + (int64_t)d->denial_ms;
    bool lasts_longer = u->denied && (u->until == 0 || (until != 0 && until <= u->until));
    bool by_strikes = !lasts_longer || strikes_that(m, user, STRIKE_BEHIND_DENIAL) > 0;
    if (!lasts_longer) {
        u->denied = true;
        u->until = until;
        strcpy(u->reason, "unpaid");
    }
    strikes_become(m, user, STRIKE_COUNTS,
                   by_strikes && m->format >= 2 ? STRIKE_BEHIND_DENIAL : STRIKE_GONE);
    u->strikes_needed = d->strikes_max;
}

void model_strike_stays(struct model *m, int order)
{
    for (int i = 0; i < m->strikes_count; i++) {
        m->strikes[i].order = m->strikes[i].order == order ? -1 : m->strikes[i].order;
    }
}

/* The order was paid after all, or had been in time. */
void model_forgive(struct model *m, int order)
{
    int user = m->orders[order].user;
    struct model_user *u = &m->users[user];
    for (int i = 0; i < m->strikes_count; i++) {
        struct model_strike *s = &m->strikes[i];
        if (s->order != order || s->state == STRIKE_GONE) {
            continue;
        }
        bool counted = s->state == STRIKE_COUNTS;
        s->state = STRIKE_GONE;
        uint32_t behind = strikes_that(m, user, STRIKE_BEHIND_DENIAL);
        if (counted) {
            u->strikes--;
        } else if (behind < u->strikes_needed) {
            u->denied = false;
            u->until = 0;
            u->strikes += behind;
            strikes_become(m, user, STRIKE_BEHIND_DENIAL, STRIKE_COUNTS);
        }
    }
}
