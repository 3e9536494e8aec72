/* Property test: the engine against model.c, on random sequences of commands.
 *
 *     property [--seed N] [--count N] [--steps N]
 *
 * Each seed picks tiny limits and mixes all commands, replays, reused keys and unknown ids. After
 * every batch: every reply, every view, all events, the next deadline and the figures equal the
 * model's; engine_check finds nothing; a second engine, loaded from a checkpoint some time ago, has
 * the same digest. Checkpoints are taken in slices while commands go on, some of them fail. A
 * failing seed is printed with what to run to see it again. */
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/batch.h"
#include "tests/unit/engine/apply.h"
#include "tests/unit/engine/block_store.h"
#include "tests/unit/engine/model_parts.h"
#include "tests/unit/engine/random_commands.h"
#include "tests/unit/rounds.h"

#define BATCH_MAX 6

struct staged {
    uint32_t table, number, size;
    uint8_t data[ENGINE_BLOCK_SIZE_MAX];
};

struct run {
    uint64_t seed;
    uint64_t step;
    struct random_commands random;
    struct engine *engine, *second; /* second: loaded from a checkpoint, follows */
    struct model *model;
    uint64_t index;
    struct reply got[BATCH_MAX], got_second[BATCH_MAX];
    struct reply wanted[BATCH_MAX];
    struct block_store store; /* the last durable checkpoint */
    struct staged *staged;
    size_t staged_count, staged_max;
    bool checkpointing;
    uint64_t frozen_index, frozen_digest;
};

static uint64_t seed_now; /* read by the handler */

/* check: the function it stands in, by which tests/planted asks for it. */
#define fail(run, ...) fail_of((run), __func__, __VA_ARGS__)

static _Noreturn void __attribute__((format(printf, 3, 4)))
fail_of(const struct run *r, const char *check, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fprintf(stderr, "seed %" PRIu64 " step %" PRIu64 ": %s: ", r->seed, r->step, check);
    vfprintf(stderr, format, args);
    va_end(args);
    fprintf(stderr, "\nagain: property --seed %" PRIu64 " --count 1\n", r->seed);
    exit(1);
}

/* A CHECK of the engine has said what is wrong, not where. */
static void handle_abort(int signal_number)
{
    char line[128];
    int size =
        snprintf(line, sizeof line,
                 "signal %d at seed %" PRIu64 "\nagain: property --seed %" PRIu64 " --count 1\n",
                 signal_number, seed_now, seed_now);
    ssize_t ignored = write(STDERR_FILENO, line, (size_t)size);
    (void)ignored;
    _exit(1);
}

#define EXPECT(run, condition, what)                                                               \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail(run, "%s:%d: %s: %s", __FILE__, __LINE__, what, #condition);                      \
        }                                                                                          \
    } while (0)

static uint32_t below(struct run *r, uint32_t bound)
{
    return (uint32_t)prng_below(&r->random.prng, bound);
}

static bool one_in(struct run *r, uint32_t n)
{
    return prng_one_in(&r->random.prng, n);
}

/* ---- comparing ---- */

static uint64_t results_seen[RESULT_MAX + 1], events_seen[EVENT_KIND_MAX + 1];
static uint64_t audited_seen, replays_seen, checkpoints_seen, restarts_seen;

static void compare_reply(struct run *r, uint32_t i, const struct command *c)
{
    uint8_t got[REPLY_SIZE], wanted[REPLY_SIZE];
    results_seen[r->got[i].result]++;
    replays_seen += (r->got[i].flags & REPLY_REPLAYED) != 0 ? 1 : 0;
    const struct reply *a = &r->got[i], *b = &r->wanted[i];
    reply_encode(a, got);
    reply_encode(b, wanted);
    if (memcmp(got, wanted, REPLY_SIZE) != 0) {
        fail(r,
             "command %u (kind %d): %s detail %u flags %u order %" PRIx64 " available %" PRId64
             ", the model: %s detail %u flags %u order %" PRIx64 " available %" PRId64,
             i, c->kind, result_code((enum result)a->result), a->detail, a->flags, a->order,
             a->available, result_code((enum result)b->result), b->detail, b->flags, b->order,
             b->available);
    }
    if (r->second != NULL) {
        reply_encode(&r->got_second[i], got);
        EXPECT(r, memcmp(got, wanted, REPLY_SIZE) == 0, "the loaded engine answers otherwise");
    }
}

static void compare_sku(struct run *r, int i)
{
    const struct model *m = r->model;
    struct sku_view v;
    EXPECT(r, engine_get_sku(r->engine, m->skus[i].id, &v), "SKU");
    EXPECT(r, v.version == m->skus[i].version, "SKU");
    EXPECT(r, str_equal(v.title, str_from(m->skus[i].title)), "SKU");
    EXPECT(r, v.available == model_shown_available(m, i), "SKU");
    EXPECT(r, v.missing == m->skus[i].missing && v.low_units == m->skus[i].low_units, "SKU");
    EXPECT(r, v.available + v.reserved + v.sold == v.received + v.missing, "SKU");
    EXPECT(r, v.reserved == model_reserved(m, i), "SKU");
    EXPECT(r, v.sold == model_sold(m, i), "SKU");
    EXPECT(r, v.received == m->skus[i].received, "SKU");
    EXPECT(r, v.oversell_allowance == m->skus[i].allowance, "SKU");
    EXPECT(r, v.available >= -v.oversell_allowance, "oversold");
}

static void compare_draw(struct run *r, int i, const struct sale_view *v)
{
    const struct model_sale *s = &r->model->sales[i];
    const struct command_sale *d = &s->now;
    bool sealed = s->stage >= DRAW_SEALED, closed = model_phase(r->model, i) == SALE_CLOSED;
    EXPECT(r, v->allocation == d->allocation, "line");
    EXPECT(r, v->line_payment_timeout_ms == d->line_payment_timeout_ms, "line");
    EXPECT(r, v->waiting == (uint64_t)(closed ? 0 : model_waiting(r->model, i)), "line");
    EXPECT(r, v->draws_ms == d->draws_ms && str_equal(v->draw_source, d->draw_source), "draw");
    EXPECT(r, v->draw_stage == s->stage && str_equal(v->draw_value, s->value), "draw");
    EXPECT(r, v->draw_entries == (sealed ? s->entries : 0), "draw");
    EXPECT(r, !sealed || memcmp(v->draw_seal, s->seal, sizeof s->seal) == 0, "draw");
}

static void compare_sale(struct run *r, int i)
{
    static struct sale_view v;
    const struct model *m = r->model;
    const struct command_sale *d = &m->sales[i].now;
    EXPECT(r, engine_get_sale(r->engine, d->id, &v), "sale");
    EXPECT(r, v.version == m->sales[i].version, "sale");
    EXPECT(r, v.phase == model_phase(m, i), "sale");
    EXPECT(r, v.closes_ms == d->closes_ms && v.opens_ms == d->opens_ms, "sale");
    EXPECT(r, v.offers_count == d->offers_count, "sale");
    EXPECT(r, v.draft == d->draft && v.figures_hidden == d->figures_hidden, "sale");
    EXPECT(r, v.rehearsal == d->rehearsal && v.open_to_all_ms == d->open_to_all_ms, "sale");
    EXPECT(r, v.granted_by == model_named(d), "sale");
#define COMPARE(kind, member, ...) EXPECT(r, v.member == d->member, #member);
    SALE_LATER_OPTIONS(COMPARE)
#undef COMPARE
    EXPECT(r, command_claims_equal(&v.claims, &d->claims), "claims");
    EXPECT(r, v.claims_version == m->sales[i].claims_version, "claims");
    EXPECT(r, v.changed_ms == m->sales[i].changed, "sale");
    EXPECT(r, str_equal(v.changed_by, m->sales[i].changed_by), "sale");
    EXPECT(r, v.eligibilities_granted == model_granted(m, i), "sale");
    compare_draw(r, i, &v);
    EXPECT(r, v.orders_placed == model_events_of(m, i, EVENT_ORDER_PLACED), "sale");
    EXPECT(r, v.orders_paid == model_events_of(m, i, EVENT_ORDER_PAID), "sale");
    EXPECT(r, v.orders_expired == model_events_of(m, i, EVENT_ORDER_EXPIRED), "sale");
    EXPECT(r, v.orders_cancelled == model_cancelled(m, i), "sale");
}

/* One entry, and who is ahead of it. */
static void compare_entry(struct run *r, int member)
{
    const struct model *m = r->model;
    const struct model_member *x = &m->members[member];
    struct entry_view v;
    bool there = engine_get_entry(r->engine, m->sales[x->sale].now.id, m->users[x->user].id, &v);
    EXPECT(r, there == (x->entry.state != ENTRY_NONE), "entry");
    if (!there) {
        return;
    }
    EXPECT(r, v.id == x->entry.id && v.state == model_entry_state(m, member), "entry");
    EXPECT(r, str_equal(v.sku, m->skus[x->entry.sku].id), "entry");
    EXPECT(r, v.quantity == x->entry.quantity && v.entered_ms == x->entry.entered, "entry");
    EXPECT(r, v.order == x->entry.order, "entry");
    EXPECT(r, v.ranked == (v.state == ENTRY_WAITING && x->entry.ranked), "entry");
    uint64_t people = 0, units = 0;
    for (int i = 0; i < m->members_count && v.ranked; i++) {
        const struct model_member *y = &m->members[i];
        bool ahead = !y->gone && y->sale == x->sale && y->entry.ranked && i != member &&
                     y->entry.sku == x->entry.sku && model_is_ahead(m, i, member);
        people += ahead ? 1 : 0;
        units += ahead ? y->entry.quantity : 0;
    }
    EXPECT(r, v.ahead_people == people && v.ahead_units == units, "place in line");
}

static void compare_order(struct run *r, int i)
{
    static struct order_view v;
    const struct model *m = r->model;
    const struct model_order *o = &m->orders[i];
    bool there = engine_get_order(r->engine, o->id, &v);
    EXPECT(r, there == !o->gone, "order");
    if (!there) {
        return;
    }
    EXPECT(r, v.status == o->status && v.version == o->version, "order");
    EXPECT(r, v.amount == o->amount && v.pay_by_ms == o->pay_by, "order");
    EXPECT(r, v.created_ms == o->created && v.changed_ms == o->changed, "order");
    EXPECT(r, v.refunded_amount == o->refunded && v.rehearsal == o->rehearsed, "order");
    EXPECT(r, v.from_line == o->from_line, "order");
    EXPECT(r, strcmp(v.currency, o->currency) == 0, "order");
    EXPECT(r, str_equal(v.user, m->users[o->user].id), "order");
    EXPECT(r, str_equal(v.sale, m->sales[o->sale].now.id), "order");
    for (int text = 0; text < ORDER_TEXT_COUNT; text++) {
        EXPECT(r, str_equal(v.texts[text], o->texts[text]), "text of an order");
    }
    EXPECT(r, v.replaces == o->replaces && v.replaced_by == o->replaced_by, "order");
    EXPECT(r, v.lines_count == o->lines_count, "order");
    for (uint32_t l = 0; l < v.lines_count; l++) {
        EXPECT(r, str_equal(v.lines[l].sku, m->skus[o->lines[l].sku].id), "order line");
        EXPECT(r, v.lines[l].quantity == o->lines[l].quantity, "order line");
        EXPECT(r, v.lines[l].refunded == o->lines[l].refunded, "order line");
        EXPECT(r, v.lines[l].unit_price == o->lines[l].price, "order line");
    }
}

/* A member that had gone may have come back with a recalled order: as another one. */
static bool has_successor(const struct model *m, int member)
{
    const struct model_member *x = &m->members[member];
    for (int i = member + 1; i < m->members_count; i++) {
        if (m->members[i].sale == x->sale && m->members[i].user == x->user) {
            return true;
        }
    }
    return false;
}

static void compare_users(struct run *r)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        struct eligibility_view v;
        if (x->gone && has_successor(m, i)) {
            continue;
        }
        bool there =
            engine_get_eligibility(r->engine, m->sales[x->sale].now.id, m->users[x->user].id, &v);
        EXPECT(r, there == !x->gone, "eligibility");
        if (there) {
            EXPECT(r, v.granted == x->granted && v.granted_ms == x->granted_ms, "eligibility");
            EXPECT(r, v.use_by_ms == x->use_by, "eligibility");
            EXPECT(r, v.orders == model_member_orders(m, x->sale, x->user), "eligibility");
            EXPECT(r, v.units == model_member_units(m, x->sale, x->user), "eligibility");
            compare_entry(r, i);
        }
    }
    for (int i = 0; i < m->users_count; i++) {
        const struct model_user *u = &m->users[i];
        struct denial_view v;
        bool there = engine_get_denial(r->engine, u->id, &v);
        EXPECT(r, there == (u->denied || u->strikes > 0), "denial");
        if (there) {
            EXPECT(r, v.denied == model_user_denied(m, i) && v.until_ms == u->until, "denial");
            EXPECT(r, v.strikes == u->strikes, "denial");
            EXPECT(r, !u->denied || str_equal(v.reason, str_from(u->reason)), "denial");
        }
    }
    for (int i = 0; i < m->leases_count; i++) {
        const struct model_lease *l = &m->leases[i];
        struct lease_view v;
        if (!l->gone && l->expires > m->time) {
            EXPECT(r, engine_get_lease(r->engine, l->name, &v), "lease");
            EXPECT(r, v.token == l->token && v.expires_ms == l->expires, "lease");
        }
    }
}

static void compare_stock_change(struct run *r, const struct stock_change_view *v,
                                 const struct model_event *x)
{
    EXPECT(r, str_equal(v->sku, r->model->skus[x->stock.sku].id), "stock change");
    EXPECT(r, v->kind == x->stock.kind && v->change == x->stock.change, "stock change");
    EXPECT(r, v->received == x->stock.received && v->available == x->stock.available,
           "stock change");
    EXPECT(r, v->reserved == x->stock.reserved && v->sold == x->stock.sold, "stock change");
    EXPECT(r, v->missing == x->stock.missing && v->order == x->stock.order, "stock change");
    EXPECT(r, str_equal(v->by, x->stock.by), "stock change");
    EXPECT(r, str_equal(v->reason, str_from(x->reason)), "stock change");
}

static void compare_sale_change(struct run *r, const struct event_view *v,
                                const struct model_event *x)
{
    const struct sale_change_view *c = &v->sale_change;
    int term = c->sku.len > 0 ? TERM_UNIT_PRICE : TERM_CLOSES;
    EXPECT(r, str_equal(v->sale, r->model->sales[x->sale].now.id), "change of a sale");
    EXPECT(r, str_equal(c->sku, x->change.sku) && str_equal(v->by, x->change.by),
           "change of a sale");
    EXPECT(r, v->version == x->version, "change of a sale");
    EXPECT(r, c->existed == x->change.existed && c->exists == x->change.exists, "change of a sale");
    EXPECT(r, c->before[term] == x->change.before && c->after[term] == x->change.after,
           "change of a sale");
}

static void compare_events(struct run *r)
{
    const struct model *m = r->model;
    EXPECT(r, engine_events_first(r->engine) == m->events_first, "events");
    EXPECT(r, engine_events_next(r->engine) == m->events_next, "events");
    EXPECT(r, engine_events_oldest(r->engine) == m->events_oldest, "events");
    for (uint32_t i = 0; i < m->shards; i++) {
        EXPECT(r, engine_events_acked(r->engine, i) == m->acked[i], "events");
    }
    static struct event_view views[64];
    uint64_t at = m->events_first;
    for (size_t got; (got = engine_read_events(r->engine, at, views, 64)) > 0;) {
        for (size_t i = 0; i < got; i++, at++) {
            const struct event_view *v = &views[i];
            const struct model_event *x = &m->events[at - 1];
            EXPECT(r, v->sequence == at && v->kind == x->kind && v->index == x->index, "event");
            EXPECT(r, v->time_ms == x->time && v->shard == x->shard, "event");
            if (event_is_about_stock(v->kind)) {
                compare_stock_change(r, &v->stock, x);
                continue;
            }
            if (v->kind == EVENT_SALE_CHANGED) {
                compare_sale_change(r, v, x);
                continue;
            }
            EXPECT(r, v->rehearsal == x->rehearsal && v->lapsed == x->lapsed, "event");
            EXPECT(r, v->use_by_ms == x->use_by, "event");
            struct str none = {"", 0};
            EXPECT(r, str_equal(v->user, x->user < 0 ? none : m->users[x->user].id), "event");
            EXPECT(r, str_equal(v->sale, x->sale < 0 ? none : m->sales[x->sale].now.id), "event");
            EXPECT(r, v->paid_ms == x->paid && str_equal(v->note, str_from(x->note)), "event");
            EXPECT(r, str_equal(v->unreadable, x->unreadable), "event");
            EXPECT(r, v->payment_order == x->payment_order && v->reported == x->reported, "event");
            EXPECT(r, x->order < 0 || v->order.id == m->orders[x->order].id, "event");
            EXPECT(r, v->status == x->status && v->version == x->version, "event");
            EXPECT(r, v->order.pay_by_ms == x->pay_by, "event");
            for (int text = 0; text < ORDER_TEXT_COUNT; text++) {
                EXPECT(r, str_equal(v->order.texts[text], x->texts[text]), "text of an event");
            }
            EXPECT(r, v->order.replaces == x->replaces && v->order.replaced_by == x->replaced_by,
                   "event");
            EXPECT(r, v->amount == x->amount && strcmp(v->currency, x->currency) == 0, "event");
            EXPECT(r, v->restocked == x->restocked, "event");
            EXPECT(r, memcmp(&v->refund, &x->refund, sizeof v->refund) == 0, "event");
            EXPECT(r, str_equal(v->payment, str_from(x->payment)), "event");
            EXPECT(r,
                   str_equal(v->by, str_from(x->by_key        ? "test"
                                             : x->by_platform ? "platform"
                                                              : "")),
                   "event");
            EXPECT(r, str_equal(v->reason, str_from(x->reason)), "event");
        }
    }
    EXPECT(r, at == m->events_next, "events");
}

static void compare_returns(struct run *r)
{
    const struct model *m = r->model;
    static struct return_view page[3];
    uint64_t cursor = 0;
    int left = 0;
    for (int i = 0; i < m->returns_count; i++) {
        left += m->returns[i].gone ? 0 : 1;
    }
    do {
        size_t count = engine_list_returns(r->engine, &cursor, page, 3);
        for (size_t i = 0; i < count; i++, left--) {
            const struct return_view *v = &page[i];
            int at = 0;
            while (at < m->returns_count &&
                   (m->returns[at].gone || !str_equal(m->returns[at].id, v->payment))) {
                at++;
            }
            EXPECT(r, at < m->returns_count, "a payment to return");
            const struct model_return *p = &m->returns[at];
            EXPECT(r, v->order == p->order && v->reported == p->reported, "a payment to return");
            EXPECT(r, v->amount == p->amount && strcmp(v->currency, p->currency) == 0,
                   "a payment to return");
            EXPECT(r, v->refunded_amount == p->refunded, "a payment to return");
            EXPECT(r, v->received_ms == p->received && v->paid_ms == p->paid,
                   "a payment to return");
            EXPECT(r, str_equal(v->unreadable, p->unreadable), "a payment to return");
        }
    } while (cursor != 0);
    EXPECT(r, left == 0, "payments to return");
}

static void compare_audit_log(struct run *r)
{
    const struct model *m = r->model;
    static struct audit_view page[7];
    uint64_t before = 0;
    int at = m->audit_count;
    for (size_t got; (got = engine_read_audit_log(r->engine, before, page, 7)) > 0;) {
        for (size_t i = 0; i < got; i++) {
            const struct audit_view *v = &page[i];
            EXPECT(r, --at >= 0, "audit log");
            const struct model_audit *x = &m->audit[at];
            EXPECT(r, v->id == x->id && v->number == (uint64_t)at + 1, "audit log");
            EXPECT(r, v->time_ms == x->time && v->order == x->order, "audit log");
            EXPECT(r, v->action == x->action && v->outcome == x->outcome, "audit log");
            EXPECT(r, v->amount == x->amount, "audit log");
            EXPECT(r, strcmp(v->currency, x->currency) == 0, "audit log");
            EXPECT(r, str_equal(v->texts.credential, str_from(x->credential)), "audit log");
            EXPECT(r, str_equal(v->texts.person, x->person), "audit log");
            EXPECT(r, str_equal(v->texts.from, x->from), "audit log");
            EXPECT(r, str_equal(v->texts.about, str_from(x->about)), "audit log");
            EXPECT(r, str_equal(v->texts.user, x->user), "audit log");
            EXPECT(r, str_equal(v->texts.reason, x->reason), "audit log");
            before = v->id;
        }
    }
    EXPECT(r, at == 0, "audit log");
    audited_seen =
        audited_seen > (uint64_t)m->audit_count ? audited_seen : (uint64_t)m->audit_count;
    uint64_t after = 0;
    for (size_t got; (got = engine_read_audit_log_after(r->engine, after, page, 7)) > 0;) {
        for (size_t i = 0; i < got; i++) {
            EXPECT(r, at < m->audit_count && page[i].id == m->audit[at++].id, "audit log");
            after = page[i].id;
        }
    }
    EXPECT(r, at == m->audit_count, "audit log");
    EXPECT(r, engine_revocations(r->engine) == (uint64_t)m->revoked_count, "revoked");
    for (int i = 0; i < m->revoked_count; i++) {
        EXPECT(r, engine_is_revoked(r->engine, m->revoked[i]), "revoked");
    }
}

static void compare_pages(struct run *r)
{
    const struct model *m = r->model;
    for (int sale = -1; sale < m->sales_count; sale++) {
        const struct sale_page *own = &m->pages[sale + 1];
        struct sale_page v;
        EXPECT(r, engine_get_page(r->engine, sale < 0 ? str_from("") : m->sales[sale].now.id, &v),
               "page");
        for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
            bool said = own->texts[i].len > 0;
            bool of_own_picture = i == PAGE_PICTURE_TEXT && own->picture_url.len > 0;
            struct str text = said || of_own_picture ? own->texts[i] : m->pages[0].texts[i];
            EXPECT(r, str_equal(v.texts[i], text), "page");
            EXPECT(r, (v.named >> i & 1) == (sale >= 0 && said), "page");
        }
    }
}

static void compare_state(struct run *r)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->skus_count; i++) {
        compare_sku(r, i);
    }
    for (int i = 0; i < m->sales_count; i++) {
        compare_sale(r, i);
    }
    for (int i = 0; i < m->orders_count; i++) {
        compare_order(r, i);
    }
    compare_users(r);
    compare_events(r);
    compare_returns(r);
    compare_audit_log(r);
    compare_pages(r);
    EXPECT(r, engine_next_due_ms(r->engine) == model_next_due(m), "next due");
    struct engine_stats s;
    engine_get_stats(r->engine, &s);
    EXPECT(r, s.orders == m->order_slots.live && s.users == m->user_slots.live, "figures");
    EXPECT(r, s.idempotency_keys == m->answer_slots.live && s.leases == m->lease_slots.live,
           "figures");
    EXPECT(r, s.orders_pending == model_pending(m), "figures");
    char text[256];
    if (engine_check(r->engine, text, sizeof text) != 0) {
        fail(r, "engine_check: %s", text);
    }
}

static void compare_lists(struct run *r)
{
    const struct model *m = r->model;
    static struct order_view page[3];
    for (int u = 0; u < m->users_count; u++) {
        for (int s = -1; s < m->sales_count; s++) {
            size_t wanted = 0, got = 0;
            for (int i = 0; i < m->orders_count; i++) {
                const struct model_order *o = &m->orders[i];
                wanted += !o->gone && o->user == u && (s < 0 || o->sale == s) ? 1 : 0;
            }
            uint64_t cursor = 0;
            struct str sale = s < 0 ? str_from("") : m->sales[s].now.id;
            do {
                size_t count =
                    engine_list_orders(r->engine, sale, m->users[u].id, &cursor, page, 3);
                for (size_t i = 0; i < count; i++, got++) {
                    EXPECT(r, str_equal(page[i].user, m->users[u].id), "list of orders");
                    EXPECT(r, s < 0 || str_equal(page[i].sale, sale), "list of orders");
                }
            } while (cursor != 0);
            EXPECT(r, got == wanted, "list of orders");
        }
    }
    size_t all = 0, granted = 0, ever = 0;
    uint64_t cursor = 0;
    do {
        all += engine_list_orders(r->engine, str_from(""), str_from(""), &cursor, page, 3);
    } while (cursor != 0);
    EXPECT(r, all == m->order_slots.live, "list of all orders");
    static struct eligibility_view rights[3];
    do {
        granted += engine_list_eligibilities(r->engine, str_from(""), &cursor, rights, 3);
    } while (cursor != 0);
    for (int i = 0; i < m->members_count; i++) {
        ever += !m->members[i].gone && m->members[i].ever ? 1 : 0;
    }
    EXPECT(r, granted == ever, "list of eligibilities");
}

/* All who wait, in the order of their turns. */
static void compare_lines(struct run *r)
{
    const struct model *m = r->model;
    static struct entry_view page[3];
    for (int s = 0; s < m->sales_count; s++) {
        uint64_t cursor = 0, count;
        int listed = 0, last = -1;
        do {
            count = engine_list_entries(r->engine, m->sales[s].now.id, &cursor, page, 3);
            for (uint64_t i = 0; i < count; i++, listed++) {
                int member = 0;
                while (m->members[member].gone || m->members[member].entry.id != page[i].id) {
                    member++;
                }
                const struct model_entry *x = &m->members[member].entry;
                bool same = last >= 0 && x->ranked && x->sku == m->members[last].entry.sku;
                EXPECT(r, x->state == ENTRY_WAITING && m->members[member].sale == s, "line");
                EXPECT(r, !same || model_is_ahead(m, last, member), "line");
                last = member;
            }
        } while (cursor != 0);
        int wanted = 0;
        for (int i = 0; i < m->members_count; i++) {
            const struct model_member *x = &m->members[i];
            wanted += !x->gone && x->sale == s && x->entry.state == ENTRY_WAITING &&
                              (!x->entry.ranked || model_offer_of(m, s, x->entry.sku) >= 0)
                          ? 1
                          : 0;
        }
        EXPECT(r, listed == wanted, "line");
    }
}

/* The sequence of the event that placed it, if that is still kept; else 0. */
static uint64_t placed_by(const struct model *m, int order)
{
    for (uint64_t q = m->events_first; q < m->events_next; q++) {
        const struct model_event *v = &m->events[q - 1];
        if (v->kind == EVENT_ORDER_PLACED && v->order == order) {
            return q;
        }
    }
    return 0;
}

/* What memory adds to a database that has the events up to `persisted`: exactly the orders that it lacks, or
 * with a status or reference also those that have changed since; or the newest of them, and from which on they are all. */
static void compare_fresh(struct run *r, uint64_t persisted, int sale, uint32_t statuses,
                          struct str reference, size_t max)
{
    const struct model *m = r->model;
    static uint64_t ids[MODEL_ORDERS_MAX];
    struct order_filter f = {.statuses = statuses, .reference = reference};
    bool changes = statuses != 0 || reference.len > 0;
    f.sale = sale < 0 ? f.sale : m->sales[sale].now.id;
    uint64_t complete_from;
    size_t count, known = 0;
    enum fresh_orders fresh =
        engine_find_fresh_orders(r->engine, &f, persisted, ids, max, &count, &complete_from);
    for (size_t i = 1; i < count; i++) {
        EXPECT(r, ids[i] < ids[i - 1], "fresh orders: the largest id first");
    }
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        uint64_t event = changes ? o->last_event : placed_by(m, i);
        bool wanted = !o->gone && event > persisted && event >= m->events_first &&
                      (sale < 0 || o->sale == sale) &&
                      (reference.len == 0 || str_equal(o->reference, reference)) &&
                      (statuses == 0 || (statuses >> o->status & 1) != 0);
        bool found = false;
        for (size_t k = 0; k < count; k++) {
            found = found || ids[k] == o->id;
        }
        known += found ? 1 : 0;
        EXPECT(r, !found || wanted, "fresh orders: one too many");
        EXPECT(r,
               found || !wanted || fresh == FRESH_TOO_MANY ||
                   (fresh == FRESH_SOME && o->id < complete_from),
               "fresh orders: one is missing");
    }
    EXPECT(r, known == count && count <= max, "fresh orders");
}

static void compare_found(struct run *r)
{
    const struct model *m = r->model;
    static uint64_t ids[MODEL_ORDERS_MAX];
    for (int u = 0; u < m->users_count; u++) {
        struct order_filter f = {.user = m->users[u].id};
        size_t count = engine_find_user_orders(r->engine, &f, ids, MODEL_ORDERS_MAX), at = 0;
        for (int i = m->orders_count - 1; i >= 0; i--) {
            const struct model_order *o = &m->orders[i];
            if (!o->gone && o->user == u) {
                EXPECT(r, at < count && ids[at] == o->id, "orders of a user");
                at++;
            }
        }
        EXPECT(r, at == count, "orders of a user");
    }
    struct str none = {"", 0};
    const struct order_filter referring = {.reference = STR_LITERAL("R/2")};
    size_t count = engine_find_referring_orders(r->engine, &referring, ids, MODEL_ORDERS_MAX),
           at = 0;
    for (int i = m->orders_count - 1; i >= 0; i--) {
        const struct model_order *o = &m->orders[i];
        if (!o->gone && str_equal(o->reference, referring.reference)) {
            EXPECT(r, at < count && ids[at] == o->id, "orders with a reference");
            at++;
        }
    }
    EXPECT(r, at == count, "orders with a reference");
    uint64_t first = m->events_first - 1, last = m->events_next - 1;
    for (int sale = -1; sale < m->sales_count && sale < 2; sale++) {
        for (int i = 0; i < 3; i++) {
            uint64_t persisted = first + (last - first) * (uint64_t)i / 2;
            compare_fresh(r, persisted, sale, 0, none, MODEL_ORDERS_MAX);
            compare_fresh(r, persisted, sale, 0, STR_LITERAL("R/2"), MODEL_ORDERS_MAX);
            compare_fresh(r, persisted, sale, 0, none, 2);
            compare_fresh(r, persisted, sale, 1u << ORDER_PAID | 1u << ORDER_EXPIRED, none,
                          MODEL_ORDERS_MAX);
            compare_fresh(r, persisted, sale, 1u << ORDER_PENDING_PAYMENT, none, 2);
        }
    }
}

/* ---- checkpoints ---- */

static void stage(void *ctx, const struct engine_block *block)
{
    struct run *r = ctx;
    for (size_t i = 0; i < r->staged_count; i++) {
        EXPECT(r, r->staged[i].table != block->table || r->staged[i].number != block->number,
               "a block was handed over twice");
    }
    if (r->staged_count == r->staged_max) {
        r->staged_max = r->staged_max * 2 + 64;
        r->staged = realloc(r->staged, r->staged_max * sizeof *r->staged);
        CHECK(r->staged != NULL);
    }
    struct staged *s = &r->staged[r->staged_count++];
    s->table = block->table;
    s->number = block->number;
    s->size = block->size;
    if (block->size > 0) {
        memcpy(s->data, block->data, block->size);
    }
}

static struct engine *load(struct run *r, uint64_t index, uint64_t digest)
{
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_RAISABLE_MAX; i++) { /* or none */
        command_limits_set(&r->store.room, i, one_in(r, 2) ? below(r, 100) : 0);
    }
    struct engine *e = block_store_load(&r->store, index, digest, one_in(r, 2));
    char text[256];
    EXPECT(r, engine_digest(e) == digest, "digest of a loaded engine");
    EXPECT(r, engine_index(e) == index, "index of a loaded engine");
    if (engine_check(e, text, sizeof text) != 0) {
        fail(r, "engine_check of a loaded engine: %s", text);
    }
    return e;
}

/* Ends the checkpoint under way; what a disk would hold afterwards is checked by loading it. */
static void end_checkpoint(struct run *r)
{
    bool durable = !one_in(r, 4);
    while (durable && engine_checkpoint_step(r->engine, 3) > 0) {
    }
    EXPECT(r, !durable || engine_checkpoint_digest(r->engine) == r->frozen_digest,
           "digest of a checkpoint");
    engine_checkpoint_end(r->engine, durable);
    r->checkpointing = false;
    for (size_t i = 0; durable && i < r->staged_count; i++) {
        const struct staged *s = &r->staged[i];
        block_store_put(&r->store, &(struct engine_block){s->table, s->number, s->data, s->size});
    }
    r->staged_count = 0;
    checkpoints_seen++;
    if (durable) {
        engine_destroy(load(r, r->frozen_index, r->frozen_digest));
    }
}

static void begin_checkpoint(struct run *r)
{
    r->frozen_index = r->index;
    /* Of its twin, so that it has to work its own out while it goes on. */
    r->frozen_digest = engine_digest(r->second != NULL ? r->second : r->engine);
    engine_checkpoint_begin(r->engine, stage, r);
    r->checkpointing = true;
}

/* Restarts: the loaded engine takes the place of the main or of the second one. */
static void restart(struct run *r)
{
    if (r->checkpointing) {
        end_checkpoint(r);
    }
    engine_checkpoint_begin(r->engine, block_store_put, &r->store);
    while (engine_checkpoint_step(r->engine, 5) > 0) {
    }
    engine_checkpoint_end(r->engine, true);
    struct engine *loaded = load(r, r->index, engine_digest(r->engine));
    if (one_in(r, 2)) {
        struct engine *old = r->engine; /* the loaded one continues from the same checkpoint */
        r->engine = loaded;
        loaded = old;
    }
    engine_destroy(r->second);
    r->second = loaded;
    restarts_seen++;
}

static void maybe_checkpoint(struct run *r)
{
    if (!r->checkpointing && one_in(r, 10)) {
        begin_checkpoint(r);
    } else if (r->checkpointing && one_in(r, 3)) {
        engine_checkpoint_step(r->engine, below(r, 6));
    } else if (r->checkpointing && one_in(r, 6)) {
        end_checkpoint(r);
    } else if (one_in(r, 20)) {
        restart(r);
    }
}

/* ---- a run ---- */

static void take_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    struct reply *replies = ctx;
    replies[position] = *reply;
}

static void one_batch(struct run *r)
{
    static uint8_t buffer[BATCH_SIZE_MAX], encoded[COMMAND_SIZE_MAX];
    static struct command c[BATCH_MAX];
    r->random.time_ms += one_in(r, 3)    ? below(r, 100)
                         : one_in(r, 30) ? below(r, 1500)
                         : one_in(r, 60) ? 10000 /* what lasts is reported */
                                         : below(r, 4);
    r->index += 1 + below(r, 3);
    int64_t batch_time =
        one_in(r, 10) && r->random.time_ms > 50 ? r->random.time_ms - 50 : r->random.time_ms;
    model_begin_batch(r->model, r->index, batch_time);
    struct batch_builder b;
    batch_begin(&b, buffer, sizeof buffer);
    uint32_t count = one_in(r, 8) ? 0 : one_in(r, 3) ? 1 + below(r, BATCH_MAX) : 1;
    for (uint32_t i = 0; i < count; i++) {
        random_command(&r->random, &c[i]);
        size_t size = command_encode(&c[i], encoded, sizeof encoded);
        EXPECT(r, size > 0, "the generator made what does not encode");
        EXPECT(r, batch_add(&b, encoded, size), "the batch is full");
        model_apply(r->model, i, &c[i], encoded, size, &r->wanted[i]);
    }
    model_end_batch(r->model, count);
    size_t size = batch_end(&b, batch_time);
    engine_apply(r->engine, r->index, buffer, size, take_reply, r->got);
    if (r->second != NULL) {
        engine_apply(r->second, r->index, buffer, size, take_reply, r->got_second);
        engine_settle(r->engine, below(r, 6));
        EXPECT(r, !one_in(r, 8) || engine_digest(r->second) == engine_digest(r->engine),
               "digests differ");
    }
    for (uint32_t i = 0; i < count; i++) {
        compare_reply(r, i, &c[i]);
    }
}

static void init(struct run *r)
{
    struct command c = {.kind = COMMAND_INIT};
    static const uint32_t retentions[] = {0, 50, 300, 3000};
    c.init.shards = 1 + below(r, 4);
    for (size_t i = 0; i < sizeof c.init.hash_seed; i++) {
        c.init.hash_seed[i] = (uint8_t)prng_next(&r->random.prng);
    }
    c.init.limits = (struct command_limits){
        .skus_max = 4 + below(r, 2) - (one_in(r, 12) ? 1 : 0),
        .sales_max = 2 + below(r, 3),
        .users_max = one_in(r, 4) ? 2 + below(r, 5) : 8,
        .eligibilities_max = 2 + below(r, 20),
        .orders_max = 1 + below(r, one_in(r, 5) ? 4 : 80),
        .idempotency_max = one_in(r, 6) ? 1 + below(r, 16) : 300,
        .leases_max = 1 + below(r, 3),
        .events_max = 1 + below(r, one_in(r, 4) ? 30 : 400),
        .expiries_per_batch_max = 1 + below(r, one_in(r, 2) ? 3 : 50),
        .idempotency_retention_ms = retentions[below(r, 4)],
    };
    r->index = 1;
    r->random.time_ms = 1000;
    EXPECT(r, apply_command(r->engine, r->index, r->random.time_ms, &c).result == RESULT_OK,
           "init");
    model_init(r->model, &c);
    model_begin_batch(r->model, r->index, r->random.time_ms);
}

static uint64_t run_seed(uint64_t seed, uint64_t steps)
{
    static struct run run;
    struct run *r = &run;
    seed_now = seed;
    struct staged *staged = r->staged; /* keeps its memory */
    size_t staged_max = r->staged_max;
    *r = (struct run){.seed = seed, .staged = staged, .staged_max = staged_max};
    r->engine = engine_create();
    r->model = calloc(1, sizeof *r->model);
    CHECK(r->model != NULL);
    random_commands_init(&r->random, seed, r->model);
    init(r);
    for (r->step = 1; r->step <= steps; r->step++) {
        one_batch(r);
        compare_state(r);
        maybe_checkpoint(r);
    }
    compare_lists(r);
    compare_lines(r);
    compare_found(r);
    for (uint64_t i = 1; i < r->model->events_next; i++) {
        events_seen[r->model->events[i - 1].kind]++;
    }
    if (r->checkpointing) {
        end_checkpoint(r);
    }
    uint64_t digest = engine_digest(r->engine);
    engine_destroy(r->engine);
    engine_destroy(r->second);
    free(r->model);
    block_store_clear(&r->store);
    return digest;
}

/* A long run that never meets one of the answers tests less than it seems to. */
static void print_coverage(bool demand)
{
    for (int i = 0; i <= RESULT_MAX; i++) {
        printf("%-24s %" PRIu64 "\n", result_code((enum result)i), results_seen[i]);
        CHECK(!demand || results_seen[i] > 0);
    }
    for (int i = EVENT_ORDER_PLACED; i <= EVENT_KIND_MAX; i++) {
        printf("%-24s %" PRIu64 "\n", event_kind_name((enum event_kind)i), events_seen[i]);
        CHECK(!demand || events_seen[i] > 0);
    }
    printf("%-24s %" PRIu64 "\n%-24s %" PRIu64 "\n%-24s %" PRIu64 "\n", "replays", replays_seen,
           "checkpoints", checkpoints_seen, "restarts", restarts_seen);
    printf("%-24s %" PRIu64 "\n", "longest audit log", audited_seen);
}

int main(int argc, char **argv)
{
    uint64_t seed = 1, count = (uint64_t)rounds_of(1000), steps = 120;
    signal(SIGABRT, handle_abort);
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = strtoull(argv[i + 1], NULL, 10);
        if (strcmp(argv[i], "--seed") == 0) {
            seed = value;
        } else if (strcmp(argv[i], "--count") == 0) {
            count = value;
        } else if (strcmp(argv[i], "--steps") == 0) {
            steps = value;
        }
    }
    uint64_t digests = 0;
    for (uint64_t i = 0; i < count; i++) {
        digests += run_seed(seed + i, steps);
    }
    print_coverage(count >= 500);
    fflush(stdout);
    CHECK(run_seed(seed, steps) == run_seed(seed, steps)); /* nothing but the seed decides */
    printf("%" PRIu64 " sequences of %" PRIu64 " batches from seed %" PRIu64 ", digests %016" PRIx64
           "\n",
           count, steps, seed, digests);
    return 0;
}
