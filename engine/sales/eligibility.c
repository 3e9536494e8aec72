/* Eligibilities: the right to order in a sale, at most one per user, given out while the sale's
 * eligibility window is open and its over-granting limits allow. Taking one away leaves placed
 * orders alone.
 *
 * Since format 3 the sale says who grants them: its users ask for themselves, or the shop alone invites. The
 * shop can do so before the window opens, and while the sale is a draft.
 *
 * A right can have an end (since format 2): from then on its user cannot order. If there is no order that
 * is live or paid, the right is taken away, and counts no longer: somebody else can have it.
 *
 * These revocations may fill only half of the event backlog, so that orders still have room. A
 * sale's open_to_all_at needs no work per member: it is one comparison per order. */
#include "engine/sales/eligibility.h"

#include "engine/event_queue.h"
#include "engine/sales/denial.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/user.h"

static bool is_eligible(const struct engine *e, uint32_t member)
{
    return member != 0 && (member_at(e, member)->flags & MEMBER_GRANTED) != 0;
}

/* Rights may exceed units by an agreed ratio: granted ≤ units × permille / 1000. */
bool eligibility_rights_left(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    uint64_t granted = s->eligibilities_granted + 1;
    if (s->eligibility_limit != 0 && granted > s->eligibility_limit) {
        return false;
    }
    if (s->eligibility_ratio_permille == 0) {
        return true;
    }
    uint64_t units = sale_units(e, sale);
    __extension__ typedef unsigned __int128 wide;
    return (wide)granted * 1000 <= (wide)units * s->eligibility_ratio_permille;
}

/* Whether the shop grants it, by rules that users' own requests do not have. */
static bool is_invitation(const struct engine *e, const struct command *c)
{
    return rule_in_force(e, RULE_SHOP_INVITES) && !command_is_of_user(c);
}

static enum result check_window(const struct engine *e, const struct sale *s, bool invitation,
                                struct reply *r)
{
    int64_t now = e->root->time_ms;
    bool window = s->eligibility_opens_ms != 0 || s->eligibility_closes_ms != 0;
    if (window && now >= s->eligibility_closes_ms && sale_phase_at(s, now) != SALE_CLOSED) {
        r->sale_phase = (uint8_t)sale_phase_at(s, now);
        if (!rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS)) {
            return RESULT_SALE_CLOSED;
        }
        r->opens_ms = s->eligibility_opens_ms;
        r->expires_ms = s->eligibility_closes_ms;
        return RESULT_ELIGIBILITY_CLOSED;
    }
    enum result running = sale_check_running(e, s, r);
    if (running != RESULT_OK) {
        return running;
    }
    if (window && now < s->eligibility_opens_ms && !invitation) {
        r->sale_phase = SALE_SCHEDULED;
        r->opens_ms = s->eligibility_opens_ms;
        return RESULT_SALE_NOT_OPEN;
    }
    return RESULT_OK;
}

/* The checks behind those of the sale's phase, in order. */
static enum result check_grant(const struct engine *e, uint32_t sale, uint32_t user,
                               uint32_t member, struct reply *r)
{
    if (user != 0 && user_denied(e, user_at(e, user))) {
        r->expires_ms = user_at(e, user)->denied_until_ms;
        return RESULT_DENYLISTED;
    }
    if (!eligibility_rights_left(e, sale)) {
        return RESULT_ELIGIBILITY_EXHAUSTED;
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    return member_check_room(e, user, member, r);
}

static struct event *add_event(struct engine *e, enum event_kind kind, uint32_t member)
{
    const struct member *m = member_at(e, member);
    struct event *v = event_add(e, kind, user_at(e, m->user)->shard);
    v->member = member;
    v->marks = sale_more_at(e, m->sale)->rehearsal != 0 ? EVENT_REHEARSED : 0;
    sale_edit(e, m->sale)->last_event = e->root->event_next - 1;
    return v;
}

/* ---- rights that end ---- */

static void set_end(struct engine *e, uint32_t member, int64_t use_by_ms, int64_t ends_ms)
{
    if ((member_at(e, member)->flags & MEMBER_HAS_END) == 0 && use_by_ms == 0) {
        return;
    }
    struct member *m = member_edit(e, member);
    struct member_more *more = member_more_edit(e, member);
    if (ends_ms != 0) {
        due_heap_put(&e->right_ends, member, ends_ms);
    } else if (more->ends_ms != 0) {
        due_heap_remove(&e->right_ends, member);
    }
    more->use_by_ms = use_by_ms;
    more->ends_ms = ends_ms;
    m->flags = use_by_ms != 0 ? m->flags | MEMBER_HAS_END : m->flags & ~(uint32_t)MEMBER_HAS_END;
}

bool eligibility_in_time(const struct engine *e, uint32_t member)
{
    return (member_at(e, member)->flags & MEMBER_HAS_END) == 0 ||
           e->root->time_ms < member_more_at(e, member)->use_by_ms;
}

static void take_away(struct engine *e, uint32_t member, bool lapsed)
{
    struct member *m = member_edit(e, member);
    m->flags &= ~(uint32_t)MEMBER_GRANTED;
    sale_edit(e, m->sale)->eligibilities_granted--;
    set_end(e, member, 0, 0);
    add_event(e, EVENT_ELIGIBILITY_REVOKED, member)->result = lapsed ? 1 : 0;
}

void eligibility_take_away(struct engine *e, uint32_t member)
{
    take_away(e, member, false);
}

void eligibility_end(struct engine *e, uint32_t member)
{
    if (member_at(e, member)->orders > 0) {
        set_end(e, member, member_more_at(e, member)->use_by_ms, 0);
    } else {
        take_away(e, member, true);
    }
}

void eligibility_order_ended(struct engine *e, uint32_t member)
{
    if (member_at(e, member)->orders == 0 && !eligibility_in_time(e, member)) {
        set_end(e, member, member_more_at(e, member)->use_by_ms, e->root->time_ms);
    }
}

void eligibility_forget(struct engine *e, uint32_t member)
{
    set_end(e, member, 0, 0);
}

/* ---- commands ---- */

/* The user has it already: perhaps with another end. None given: as it is. */
static enum result renew(struct engine *e, uint32_t member, int64_t use_by_ms, struct reply *r)
{
    bool has_end = (member_at(e, member)->flags & MEMBER_HAS_END) != 0;
    int64_t present = has_end ? member_more_at(e, member)->use_by_ms : 0;
    if (use_by_ms != 0 && use_by_ms != present) {
        if (!event_room_for(e, 1)) {
            return RESULT_BACKLOG_FULL;
        }
        set_end(e, member, use_by_ms, use_by_ms);
        add_event(e, EVENT_ELIGIBILITY_GRANTED, member)->amount = use_by_ms;
        present = use_by_ms;
    }
    r->flags |= REPLY_EXISTED;
    r->created_ms = member_at(e, member)->granted_ms;
    r->expires_ms = present;
    return RESULT_OK;
}

enum result eligibility_grant(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    uint32_t sale = in->sale != 0 ? in->sale : sale_find(e, c->eligibility.sale);
    if (c->eligibility.use_by_ms != 0 && c->eligibility.use_by_ms <= e->root->time_ms) {
        return RESULT_INVALID; /* it would be over before it begins */
    }
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = sale;
    bool invitation = is_invitation(e, c);
    if (sale_is_draft(e, sale) && !invitation) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    uint32_t user = user_find(e, c->eligibility.user, in->user_hash);
    uint32_t member = user != 0 ? member_find(e, sale, user) : 0;
    int64_t use_by_ms = c->eligibility.use_by_ms;
    bool over = member != 0 && !eligibility_in_time(e, member) && member_at(e, member)->orders == 0;
    if (over && !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (over) { /* it has ended, only the batch had not come to it */
        eligibility_end(e, member);
    }
    if (is_eligible(e, member)) {
        return renew(e, member, use_by_ms, r);
    }
    if (sale_granted_by(e, sale) == GRANTED_BY_SHOP && !invitation) {
        r->detail = GRANTED_BY_SHOP;
        return RESULT_NOT_ELIGIBLE;
    }
    enum result refusal;
    if ((refusal = sale_check_claims(e, sale, c, r)) != RESULT_OK ||
        (refusal = check_window(e, sale_at(e, sale), invitation, r)) != RESULT_OK ||
        (refusal = check_grant(e, sale, user, member, r)) != RESULT_OK) {
        return refusal;
    }

    /* Must succeed from here. */
    if (member == 0) {
        member = member_add(e, sale, &user, c->eligibility.user, in->user_hash);
    }
    struct member *m = member_edit(e, member);
    m->flags |= MEMBER_GRANTED | MEMBER_EVER_GRANTED;
    m->granted_ms = e->root->time_ms;
    sale_edit(e, sale)->eligibilities_granted++;
    set_end(e, member, use_by_ms, use_by_ms);
    add_event(e, EVENT_ELIGIBILITY_GRANTED, member)->amount = use_by_ms;
    r->created_ms = m->granted_ms;
    r->expires_ms = use_by_ms;
    return RESULT_OK;
}

enum result eligibility_revoke(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    uint32_t sale = in->sale != 0 ? in->sale : sale_find(e, c->eligibility.sale);
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = sale;
    uint32_t user = user_find(e, c->eligibility.user, in->user_hash);
    uint32_t member = user != 0 ? member_find(e, sale, user) : 0;
    if (!is_eligible(e, member)) {
        return refuse_not_found(r, SUBJECT_ELIGIBILITY);
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    take_away(e, member, false);
    r->created_ms = member_at(e, member)->granted_ms;
    return RESULT_OK;
}
