/* random_commands: see random_commands.h. */
#include "tests/unit/engine/random_commands.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "proto/record/order_id.h"

static const char *const skus[] = {"A", "B", "C", "sku:with:a:longer:name:than:the:others", "X"};
static const char *const sales[] = {"s", "t", "v", "x"};
static const char *const users[] = {
    "u1",
    "u2",
    "u3",
    "user-with-an-id-of-forty-bytes-0123456789",
    "user-with-an-id-of-sixty-four-bytes-0123456789012345678901234567",
    "w"};
static const char *const names[] = {"L", "M", "N"};
static const char *const titles[] = {"", "title", "another title"};
static const char longest_reason[] = "a reason that is about as long as a reason may be: one "
                                     "hundred and twenty bytes, more or less, "
                                     "with nothing in it";
static const char *const reasons[] = {
    "", "why not", "a reason that takes more than one of the small classes of texts",
    longest_reason};
static const char *const people[] = {
    "", "ann", "a name as long as it may be: sixty-four bytes, and not one more"};
static const char *const credentials[] = {"gateway/g1", "warehouse/ann", "admin/u1"};
static const char *const references[] = {"", "cart 1", "R/2", "größer"};
static const char *const values[] = {"drand 4711: 5f", "77", "größer"};
static const char *const claims[] = {"captcha_at", "https://shop.example/phone.verified"};
#define AGAIN "-again"
static char keys[1024][KEY_SIZE_MAX + 1];

#define PICK(run, list) str_from(list[prng_below(&(run)->prng, ARRAY_COUNT(list))])

static uint32_t below(struct random_commands *r, uint32_t bound)
{
    return (uint32_t)prng_below(&r->prng, bound);
}

static bool one_in(struct random_commands *r, uint32_t n)
{
    return prng_one_in(&r->prng, n);
}

static uint64_t some_version(struct random_commands *r)
{
    return one_in(r, 4) ? below(r, 4) : COMMAND_VERSION_ANY;
}

static uint64_t some_order(struct random_commands *r)
{
    const struct model *m = r->model;
    if (m->orders_count == 0 || one_in(r, 20)) {
        return order_id_make(1 + below(r, 9), below(r, 3), 0);
    }
    int recent = m->orders_count < 6 || one_in(r, 4) ? m->orders_count : 6;
    return m->orders[m->orders_count - 1 - (int)below(r, (uint32_t)recent)].id;
}

static void make_allocation(struct random_commands *r, struct command_sale *d)
{
    d->allocation = one_in(r, 2) ? (uint8_t)below(r, ALLOCATION_MAX + 1) : ALLOCATION_FIRST_COME;
    d->line_payment_timeout_ms = one_in(r, 2) ? 0 : 1 + below(r, 400);
    if (d->allocation == ALLOCATION_DRAW) {
        int64_t left = d->closes_ms - r->time_ms;
        d->draws_ms = r->time_ms + below(r, (uint32_t)(left < 600 ? left : 600));
        d->draw_source = PICK(r, values);
    }
}

static void make_claims(struct random_commands *r, struct command_claims *c)
{
    c->count = one_in(r, 4) ? (uint8_t)(1 + below(r, ARRAY_COUNT(claims))) : 0;
    for (uint32_t i = 0; i < c->count; i++) {
        c->items[i].name = str_from(claims[i]);
        c->items[i].max_age_ms = one_in(r, 2) ? 0 : CLAIM_AGE_MS_MIN * (1 + below(r, 2));
    }
}

static void make_sale(struct random_commands *r, struct command_sale *d)
{
    int64_t now = r->time_ms;
    d->id = PICK(r, sales);
    d->title = PICK(r, titles);
    d->expected_version = some_version(r);
    memcpy(d->currency, one_in(r, 4) ? "JPY" : "EUR", 4);
    d->opens_ms = now + (one_in(r, 3) ? below(r, 300) : 0);
    d->closes_ms = d->opens_ms + 1 + below(r, one_in(r, 6) ? 300 : 9000);
    if (one_in(r, 3)) {
        d->eligibility_opens_ms = now + below(r, 50);
        d->eligibility_closes_ms = d->eligibility_opens_ms + below(r, 200);
        if (d->eligibility_closes_ms > d->closes_ms) {
            d->closes_ms = d->eligibility_closes_ms;
        }
    }
    d->payment_timeout_ms = 1 + below(r, 400);
    d->late_payment = (uint8_t)below(r, 2);
    d->eligibility_required = one_in(r, 3);
    d->orders_per_user_max = 1 + below(r, 3);
    d->units_per_user_max = one_in(r, 2) ? 0 : 1 + below(r, 12);
    d->eligibility_limit = one_in(r, 2) ? 0 : 1 + below(r, 4);
    d->eligibility_ratio_permille = one_in(r, 2) ? 0 : 50 * (1 + below(r, 12));
    d->strikes_max = below(r, 3);
    d->denial_ms = one_in(r, 3) ? 0 : 1 + below(r, 300);
    if (r->model->format >= 2) {
        d->draft = one_in(r, 15);
        d->figures_hidden = one_in(r, 8);
        d->reopen = one_in(r, 2);
        d->rehearsal = one_in(r, 4);
        d->open_to_all_ms = one_in(r, 4) ? now + below(r, 500) : 0;
        d->by = one_in(r, 3) ? PICK(r, users) : str_from("");
        make_allocation(r, d);
        make_claims(r, &d->claims);
    }
    if (r->model->format >= 3) {
        d->granted_by = (uint8_t)below(r, GRANTED_BY_MAX + 1);
    }
#define CHOOSE(kind, member, flag, heading, since, min, max, about)                                \
    if (r->model->format >= (since) && one_in(r, 3)) {                                             \
        d->member = (SALE_TYPE_##kind)((min) + (uint64_t)below(r, 400) % ((max) - (min) + 1));     \
    }
    SALE_LATER_OPTIONS(CHOOSE)
#undef CHOOSE
    uint32_t first = below(r, 4), count = 1 + below(r, 4);
    for (uint32_t i = 0; i < count; i++) {
        d->offers[d->offers_count++] = (struct command_offer){
            str_from(skus[one_in(r, 60) && i == 0 ? 4 : (first + i) % 4]), below(r, 5) * 10,
            1 + below(r, 6), one_in(r, 3) ? below(r, 4) : 0};
    }
}

/* Mostly one that exists. */
static struct str some_sale(struct random_commands *r)
{
    const struct model *m = r->model;
    return m->sales_count > 0 && !one_in(r, 20)
               ? m->sales[below(r, (uint32_t)m->sales_count)].now.id
               : PICK(r, sales);
}

/* A user, mostly one who may order there. */
static struct str some_user(struct random_commands *r, struct str sale)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->members_count && !one_in(r, 3); i++) {
        const struct model_member *x = &m->members[below(r, (uint32_t)m->members_count)];
        if (x->granted && str_equal(m->sales[x->sale].now.id, sale)) {
            return m->users[x->user].id;
        }
    }
    return PICK(r, users);
}

/* Format 1 knows none. */
static struct str some_reference(struct random_commands *r)
{
    return r->model->format >= 2 && one_in(r, 3) ? PICK(r, references) : str_from("");
}

static void make_texts(struct random_commands *r, struct str texts[static ORDER_TEXT_COUNT])
{
    static const char *const notes[] = {"", "ring twice", "für Oma", "ring twice, then leave it"};
    texts[ORDER_TEXT_REFERENCE] = some_reference(r);
    texts[ORDER_TEXT_NOTE] = r->model->format >= 3 && one_in(r, 3) ? PICK(r, notes) : str_from("");
}

/* Likewise: sometimes enough, sometimes not. */
static struct command_price some_price(struct random_commands *r)
{
    bool agreed = r->model->format >= 2 && one_in(r, 4);
    return (struct command_price){agreed, agreed ? below(r, 300) : 0};
}

static void make_order(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->order_place.sale = some_sale(r);
    c->order_place.user = some_user(r, c->order_place.sale);
    uint32_t count = one_in(r, 3) ? 1 + below(r, one_in(r, 4) ? ORDER_LINES_MAX : 4) : 1;
    c->order_place.lines_count = (uint8_t)count;
    const struct command_sale *d = NULL;
    for (int i = 0; i < m->sales_count; i++) {
        d = str_equal(m->sales[i].now.id, c->order_place.sale) ? &m->sales[i].now : d;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct command_line *l = &c->order_place.lines[i];
        bool any = d == NULL || one_in(r, 50);
        l->sku = any ? PICK(r, skus) : d->offers[below(r, d->offers_count)].sku;
        l->quantity = 1 + (count > 2 || !one_in(r, 3) ? 0 : below(r, 5));
    }
    make_texts(r, c->order_place.texts);
    c->order_place.or_line = count == 1 && m->format >= 2 && one_in(r, 3);
    c->order_place.price = some_price(r);
}

/* Often in a draw that is open, for the same as others. */
static void make_wish(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    make_order(r, &place);
    c->line.sale = place.order_place.sale;
    c->line.user = place.order_place.user;
    c->line.wish = place.order_place.lines[0];
    for (int i = 0; i < m->sales_count; i++) {
        const struct command_sale *d = &m->sales[i].now;
        if (d->allocation == ALLOCATION_DRAW && r->time_ms < d->draws_ms && !one_in(r, 4)) {
            c->line.sale = d->id;
            c->line.user = PICK(r, users);
            c->line.wish = (struct command_line){d->offers[0].sku, 1};
        }
    }
}

/* Mostly a sale that draws, and needs a value. */
static void make_draw(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->sale_draw.sale = some_sale(r);
    for (int i = 0; i < m->sales_count && !one_in(r, 6); i++) {
        if (m->sales[i].stage == DRAW_SEALED) {
            c->sale_draw.sale = m->sales[i].now.id;
        }
    }
    c->sale_draw.value = PICK(r, values);
    c->sale_draw.by = one_in(r, 3) ? PICK(r, users) : str_from("");
}

static void make_payment(struct random_commands *r, struct command *c)
{
    c->payment.order = some_order(r);
    memcpy(c->payment.currency, "EUR", 4);
    c->payment.amount = below(r, 100);
    for (int i = 0; i < r->model->orders_count; i++) {
        if (r->model->orders[i].id == c->payment.order && !one_in(r, 8)) {
            c->payment.amount = r->model->orders[i].amount;
            memcpy(c->payment.currency, r->model->orders[i].currency, 4);
        }
    }
}

/* Lines of an order: mostly what it has, sometimes more than is left. Returns how many; 0: there is
 * no such order. */
static uint8_t some_lines(struct random_commands *r, uint64_t order, struct command_line *lines)
{
    const struct model *m = r->model;
    const struct model_order *o = NULL;
    for (int i = 0; i < m->orders_count; i++) {
        o = m->orders[i].id == order ? &m->orders[i] : o;
    }
    uint32_t count = o == NULL ? 0 : 1 + below(r, one_in(r, 3) ? 4 : 1);
    for (uint32_t i = 0; i < count; i++) {
        lines[i].sku =
            one_in(r, 30) ? PICK(r, skus) : m->skus[o->lines[below(r, o->lines_count)].sku].id;
        lines[i].quantity = 1 + below(r, 2);
    }
    return (uint8_t)count;
}

static void make_part(struct random_commands *r, struct command *c)
{
    if (!one_in(r, 3)) {
        c->order_refund.lines_count = some_lines(r, c->order_refund.order, c->order_refund.lines);
    }
    if (c->order_refund.lines_count == 0) {
        c->order_refund.amount = 1 + below(r, 60);
        c->order_refund.restock = false;
    }
}

static void make_replacement(struct random_commands *r, struct command *c)
{
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    make_order(r, &place);
    c->order_replace.order = some_order(r);
    c->order_replace.user = one_in(r, 6) ? PICK(r, users) : str_from("");
    c->order_replace.lines_count =
        one_in(r, 3) ? 0 : some_lines(r, c->order_replace.order, c->order_replace.lines);
    if (c->order_replace.lines_count == 0) {
        c->order_replace.lines_count = place.order_place.lines_count;
        memcpy(c->order_replace.lines, place.order_place.lines, sizeof place.order_place.lines);
    }
    memcpy(c->order_replace.texts, place.order_place.texts, sizeof c->order_replace.texts);
    c->order_replace.price = place.order_place.price;
}

/* Mostly of one that is not paid yet. */
static void make_extension(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    int64_t pay_by = r->time_ms;
    c->order_extend.order = some_order(r);
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->status == ORDER_PENDING_PAYMENT && one_in(r, 2)) {
            c->order_extend.order = o->id;
            pay_by = o->pay_by;
        }
    }
    if (one_in(r, 2)) {
        c->order_extend.extend_ms = one_in(r, 20) ? DURATION_MS_MAX : 1 + below(r, 300);
    } else {
        c->order_extend.pay_by_ms = pay_by + below(r, 300) - (one_in(r, 6) ? 20 : 0);
    }
}

/* What came later than PAYMENT_APPLY. */
static void make_report(struct random_commands *r, struct command *c)
{
    make_payment(r, c);
    c->payment.order = one_in(r, 12) ? below(r, 3) : c->payment.order;
    c->payment.amount = one_in(r, 20) ? 0 : c->payment.amount;
    c->payment.paid_ms = one_in(r, 2) ? 0 : r->time_ms + 20 - (int64_t)below(r, 400);
    c->payment.paid_ms = c->payment.paid_ms < 0 ? 0 : c->payment.paid_ms;
    c->payment.event = one_in(r, 3) ? str_from(keys[below(r, 1024)]) : str_from("");
    c->payment.unreadable = one_in(r, 6) ? str_from("amount 19,99 €") : str_from("");
}

/* A payment that came too late is told once more, with the time when it was sent. */
static void time_anew(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    for (int i = m->returns_count - 1; i >= 0; i--) {
        const struct model_return *p = &m->returns[i];
        if (!p->gone && p->why == RESULT_OK) {
            c->key = p->id;
            c->payment.order = p->order;
            c->payment.amount = p->amount;
            memcpy(c->payment.currency, p->currency, 4);
            return;
        }
    }
}

/* Mostly one that is to be returned, or any other. */
static struct str some_payment(struct random_commands *r)
{
    const struct model *m = r->model;
    struct str payment = str_from(keys[below(r, 1024)]);
    for (int i = 0; i < m->returns_count && !one_in(r, 6); i++) {
        payment = m->returns[i].gone ? payment : m->returns[i].id;
    }
    return payment;
}

static void make_returned(struct random_commands *r, struct command *c)
{
    c->payment_returned.payment = some_payment(r);
    c->payment_returned.by = one_in(r, 2) ? PICK(r, users) : str_from("");
}

/* Refunds fail, and disputes are won: the newest total may be any. */
static void date_refund(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    if (m->format >= 3 && !one_in(r, 3)) {
        if (m->refund_totals_count > 0 && !one_in(r, 3)) {
            uint32_t known = below(r, (uint32_t)m->refund_totals_count);
            c->payment_refunded.payment = m->refund_totals[known].payment;
            memcpy(c->payment_refunded.currency, "EUR", 4);
        }
        c->payment_refunded.as_of_ms = 1 + r->made + below(r, 20);
        c->payment_refunded.amount = one_in(r, 4) ? 0 : c->payment_refunded.amount;
    }
}

/* Mostly of a payment that paid an order, or must go back. */
static void make_platform_refund(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->payment_refunded.payment = some_payment(r);
    c->payment_refunded.amount = 1 + below(r, 200);
    memcpy(c->payment_refunded.currency, one_in(r, 5) ? "JPY" : "EUR", 4);
    c->payment_refunded.reason = PICK(r, reasons);
    for (int i = m->orders_count - 1; i >= 0 && !one_in(r, 3); i--) {
        const struct model_order *o = &m->orders[i];
        if (o->payment.ptr != NULL && !one_in(r, 4)) {
            c->payment_refunded.payment = o->payment;
            struct str *id =
                &c->payment_refunded.payment; /* reported anew: mostly by its first id */
            bool again = id->len > strlen(AGAIN) &&
                         memcmp(id->ptr + id->len - strlen(AGAIN), AGAIN, strlen(AGAIN)) == 0;
            id->len -= again && !one_in(r, 4) ? (uint32_t)strlen(AGAIN) : 0;
            c->payment_refunded.order = one_in(r, 2) ? o->id : 0;
            c->payment_refunded.amount = 1 + below(r, one_in(r, 2) ? 10 : (uint32_t)o->amount + 1);
            memcpy(c->payment_refunded.currency, o->currency, 4);
            return;
        }
    }
    c->payment_refunded.order = one_in(r, 3) ? some_order(r) : 0;
}

static void make_lease(struct random_commands *r, struct command *c)
{
    c->lease.name = PICK(r, names);
    c->lease.owner = PICK(r, users);
    if (c->kind != COMMAND_LEASE_ACQUIRE) {
        c->lease.token = r->model->token > 1 && one_in(r, 4)
                             ? r->model->token - 1
                             : r->model->token + (r->model->token == 0);
        for (int i = 0; i < r->model->leases_count; i++) {
            const struct model_lease *l = &r->model->leases[i];
            if (!l->gone && str_equal(l->name, c->lease.name) && !one_in(r, 4)) {
                c->lease.owner = l->owner;
                c->lease.token = l->token - (l->token > 1 && one_in(r, 5) ? 1 : 0);
            }
        }
    }
    c->lease.ttl_ms = c->kind == COMMAND_LEASE_RELEASE ? 0 : 1 + below(r, 300);
}

static void make_ack(struct random_commands *r, struct command *c)
{
    bool all = one_in(r, 2);
    c->persist_ack.count = all ? r->model->shards : 1;
    for (uint32_t i = 0; i < c->persist_ack.count; i++) {
        c->persist_ack.acks[i].shard =
            all ? i : below(r, r->model->shards + (one_in(r, 20) ? 1 : 0));
        c->persist_ack.acks[i].sequence =
            all ? r->model->events_next - 1
                : prng_below(&r->prng, r->model->events_next + (one_in(r, 20) ? 1 : 0));
    }
}

static uint64_t some_unknown_order(struct random_commands *r)
{
    return order_id_make(1 + below(r, 9), BATCH_COMMANDS_MAX / 2 - below(r, 3), 0);
}

/* An order that left memory, as PostgreSQL has it; sometimes one that never was. Repeated later it may
 * be in memory again, or have changed and left once more. */
static void make_recall(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    const struct model_order *o = NULL;
    for (int tries = 0; tries < 20 && m->orders_count > 0 && (o == NULL || !o->gone); tries++) {
        o = &m->orders[below(r, (uint32_t)m->orders_count)];
    }
    struct order_view *q = &c->order_recall.order;
    c->order_recall.read_index = m->index;
    if (o == NULL || !o->gone || one_in(r, 10)) {
        q->id = some_unknown_order(r);
        return;
    }
    q->id = o->id;
    q->status = o->status;
    q->version = o->version;
    q->sale = m->sales[o->sale].now.id;
    q->user = m->users[o->user].id;
    memcpy(q->texts, o->texts, sizeof q->texts);
    q->payment = o->payment;
    memcpy(q->currency, o->currency, 4);
    q->amount = o->amount;
    q->from_line = o->from_line;
    bool has_money = o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE;
    q->refunded_amount = has_money ? o->refunded : 0;
    q->created_ms = o->created;
    q->pay_by_ms = o->pay_by;
    q->changed_ms = o->changed;
    q->replaces = o->replaces;
    q->replaced_by = o->replaced_by;
    q->rehearsal = o->rehearsed;
    q->lines_count = o->lines_count;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        q->lines[i].sku = m->skus[o->lines[i].sku].id;
        q->lines[i].quantity = o->lines[i].quantity;
        q->lines[i].unit_price = o->lines[i].price;
        q->lines[i].refunded = o->status == ORDER_PAID ? o->lines[i].refunded : 0;
    }
}

/* A few fields, some as long as they may be: pages come to fill several records. */
static void make_page(struct random_commands *r, struct command *c)
{
    static char letters[DESCRIPTION_SIZE_MAX + 26];
    for (size_t i = 0; i < sizeof letters; i++) {
        letters[i] = (char)('a' + i % 26);
    }
    c->page_set.sale = one_in(r, 3) ? str_from("") : some_sale(r);
    for (int n = 0; n < 3; n++) {
        uint32_t i = below(r, PAGE_FIELD_COUNT), sizes[] = {0, 5, page_rules[i].size_max};
        c->page_set.page.named |= 1u << i;
        c->page_set.page.texts[i] = (struct str){letters + below(r, 26), sizes[below(r, 3)]};
    }
}

static enum command_kind some_kind(struct random_commands *r)
{
    static const uint8_t weights[COMMAND_KIND_MAX + 1] = {
        [COMMAND_INIT] = 1,
        [COMMAND_SKU_PUT] = 6,
        [COMMAND_STOCK_ADJUST] = 8,
        [COMMAND_SALE_PUT] = 10,
        [COMMAND_SALE_PAUSE] = 2,
        [COMMAND_SALE_RESUME] = 5,
        [COMMAND_SALE_CLOSE] = 1,
        [COMMAND_SALE_CLEAR] = 3,
        [COMMAND_ELIGIBILITY_GRANT] = 16,
        [COMMAND_ELIGIBILITY_REVOKE] = 4,
        [COMMAND_ORDER_PLACE] = 60,
        [COMMAND_ORDER_CANCEL] = 8,
        [COMMAND_ORDER_REPLACE] = 10,
        [COMMAND_PAYMENT_APPLY] = 24,
        [COMMAND_ORDER_REFUND] = 8,
        [COMMAND_LEASE_ACQUIRE] = 5,
        [COMMAND_LEASE_RENEW] = 3,
        [COMMAND_LEASE_RELEASE] = 3,
        [COMMAND_DENY_PUT] = 3,
        [COMMAND_DENY_REMOVE] = 4,
        [COMMAND_PERSIST_ACK] = 14,
        [COMMAND_DIGEST_MARK] = 1,
        [COMMAND_FORMAT_RAISE] = 3,
        [COMMAND_LIMITS_RAISE] = 2,
        [COMMAND_ORDER_RECALL] = 24,
        [COMMAND_STOCK_COUNT] = 4,
        [COMMAND_STOCK_WRITE_OFF] = 4,
        [COMMAND_DATABASE_SET] = 1,
        [COMMAND_PAYMENT_REPORT] = 24,
        [COMMAND_PAYMENT_RETURNED] = 3,
        [COMMAND_PAYMENT_REFUNDED] = 10,
        [COMMAND_ORDER_EXTEND] = 8,
        [COMMAND_ORDER_REFERENCE] = 6,
        [COMMAND_ORDER_DESCRIBE] = 6,
        [COMMAND_ORDERS_PRUNE] = 1,
        [COMMAND_LINE_ENTER] = 30,
        [COMMAND_LINE_LEAVE] = 4,
        [COMMAND_SALE_DRAW] = 8,
        [COMMAND_NOTE] = 2,
        [COMMAND_CREDENTIAL_REVOKE] = 1,
        [COMMAND_AUTHOR_ERASE] = 1,
        [COMMAND_PAGE_SET] = 3,
    };
    uint32_t total = 0;
    for (int i = 0; i <= COMMAND_KIND_MAX; i++) {
        total += weights[i];
    }
    uint32_t at = below(r, total);
    int kind = 0;
    while (at >= weights[kind]) {
        at -= weights[kind++];
    }
    return (enum command_kind)kind;
}

/* One of them goes up, or none: asked again. The names of SKUs are few. */
static void make_limits(struct random_commands *r, struct command *c)
{
    enum engine_limit which = LIMIT_SALES + below(r, LIMIT_RAISABLE_MAX - LIMIT_SALES + 1);
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_RAISABLE_MAX; i++) {
        uint32_t now = command_limits_get(&r->model->limits, i);
        command_limits_set(&c->limits_raise, i, now + (i == which ? below(r, 4) : 0));
    }
}

static void make_body(struct random_commands *r, struct command *c)
{
    switch (c->kind) {
    case COMMAND_INIT:
        c->init.shards = 1;
        c->init.limits = r->model->limits;
        return;
    case COMMAND_SKU_PUT:
        c->sku_put.sku = str_from(skus[below(r, 4)]);
        c->sku_put.title = PICK(r, titles);
        c->sku_put.expected_version = some_version(r);
        c->sku_put.sets_low_units = r->model->format >= 2 && one_in(r, 2);
        c->sku_put.low_units = c->sku_put.sets_low_units ? below(r, 6) : 0;
        return;
    case COMMAND_STOCK_ADJUST:
        c->stock_adjust.sku = str_from(skus[below(r, one_in(r, 20) ? 5 : 4)]);
        c->stock_adjust.delta = one_in(r, 3) ? -1 - (int64_t)below(r, 5) : 1 + (int64_t)below(r, 9);
        c->stock_adjust.reason = PICK(r, reasons);
        if (r->model->format >= 2) {
            c->stock_adjust.by = PICK(r, people);
        }
        return;
    case COMMAND_STOCK_COUNT:
        c->stock_count.sku = str_from(skus[below(r, one_in(r, 20) ? 5 : 4)]);
        c->stock_count.counted = below(r, 60);
        c->stock_count.unshipped = one_in(r, 2) ? -1 : (int64_t)below(r, 6);
        c->stock_count.reason = PICK(r, reasons);
        c->stock_count.by = PICK(r, people);
        return;
    case COMMAND_STOCK_WRITE_OFF:
        c->stock_write_off.sku = str_from(skus[below(r, one_in(r, 20) ? 5 : 4)]);
        c->stock_write_off.units = 1 + below(r, 5);
        for (int i = 0; i < r->model->skus_count; i++) { /* mostly some that orders hold, too */
            int64_t free = model_available(r->model, i);
            bool more = str_equal(r->model->skus[i].id, c->stock_write_off.sku) && free > 0;
            c->stock_write_off.units += more && !one_in(r, 4) ? free : 0;
        }
        c->stock_write_off.reason = PICK(r, reasons);
        c->stock_write_off.by = PICK(r, people);
        return;
    case COMMAND_SALE_PUT:
        make_sale(r, &c->sale_put);
        return;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
        c->sale_control.sale = some_sale(r);
        c->sale_control.expected_version = some_version(r);
        c->sale_control.by = r->model->format >= 2 && one_in(r, 3) ? PICK(r, users) : str_from("");
        return;
    case COMMAND_SALE_CLEAR:
        c->sale_control.sale = some_sale(r);
        c->sale_control.by = one_in(r, 3) ? PICK(r, users) : str_from("");
        return;
    case COMMAND_ELIGIBILITY_GRANT:
    case COMMAND_ELIGIBILITY_REVOKE:
        c->eligibility.sale = some_sale(r);
        if (c->kind == COMMAND_ELIGIBILITY_GRANT && r->model->format >= 2 && one_in(r, 3)) {
            c->eligibility.use_by_ms = r->time_ms + below(r, 400);
        }
        c->eligibility.user = c->kind == COMMAND_ELIGIBILITY_REVOKE
                                  ? some_user(r, c->eligibility.sale)
                                  : PICK(r, users);
        return;
    case COMMAND_ORDER_PLACE:
        make_order(r, c);
        return;
    case COMMAND_ORDER_CANCEL:
        c->order_cancel.order = some_order(r);
        c->order_cancel.user = one_in(r, 2) ? PICK(r, users) : str_from("");
        if (r->model->format >= 2 && one_in(r, 2)) {
            c->order_cancel.lines_count =
                some_lines(r, c->order_cancel.order, c->order_cancel.lines);
        }
        return;
    case COMMAND_ORDER_REPLACE:
        make_replacement(r, c);
        return;
    case COMMAND_ORDER_EXTEND:
        make_extension(r, c);
        return;
    case COMMAND_ORDER_REFERENCE:
        c->order_reference.order = some_order(r);
        c->order_reference.reference = PICK(r, references);
        return;
    case COMMAND_ORDER_DESCRIBE:
        c->order_describe.order = some_order(r);
        c->order_describe.given = 1 + below(r, (1u << ORDER_TEXT_COUNT) - 1);
        make_texts(r, c->order_describe.texts);
        for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
            if ((c->order_describe.given >> i & 1) == 0) {
                c->order_describe.texts[i] = str_from("");
            }
        }
        return;
    case COMMAND_PAYMENT_APPLY:
        make_payment(r, c);
        return;
    case COMMAND_PAYMENT_REPORT:
        make_report(r, c);
        return;
    case COMMAND_PAYMENT_RETURNED:
        make_returned(r, c);
        return;
    case COMMAND_PAYMENT_REFUNDED:
        make_platform_refund(r, c);
        date_refund(r, c);
        return;
    case COMMAND_ORDER_REFUND:
        c->order_refund.order = some_order(r);
        c->order_refund.restock = one_in(r, 2);
        c->order_refund.reason = PICK(r, reasons);
        c->order_refund.by = r->model->format >= 2 && one_in(r, 3) ? PICK(r, people) : str_from("");
        if (r->model->format >= 2 && !one_in(r, 4)) {
            make_part(r, c);
        }
        return;
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        make_lease(r, c);
        return;
    case COMMAND_DENY_PUT:
        c->deny.user = PICK(r, users);
        c->deny.reason = PICK(r, reasons);
        c->deny.until_ms = one_in(r, 4) ? 0 : r->time_ms + below(r, 300);
        return;
    case COMMAND_DENY_REMOVE:
        c->deny.user = PICK(r, users);
        return;
    case COMMAND_PERSIST_ACK:
        make_ack(r, c);
        return;
    case COMMAND_DIGEST_MARK:
        return;
    case COMMAND_FORMAT_RAISE:
        c->format_raise.format = FORMAT_NEWEST;
        return;
    case COMMAND_LIMITS_RAISE:
        make_limits(r, c);
        return;
    case COMMAND_ORDER_RECALL:
        make_recall(r, c);
        return;
    case COMMAND_DATABASE_SET:
        c->database_set.none = one_in(r, 2);
        return;
    case COMMAND_LINE_ENTER:
        make_wish(r, c);
        return;
    case COMMAND_LINE_LEAVE:
        c->line.sale = some_sale(r);
        c->line.user = PICK(r, users);
        return;
    case COMMAND_SALE_DRAW:
        make_draw(r, c);
        return;
    case COMMAND_NOTE:
        c->note.action = (uint8_t)(1 + below(r, 200));
        c->note.outcome = (uint8_t)below(r, 256);
        c->note.about = PICK(r, users);
        c->note.reason = PICK(r, reasons);
        c->note.user = one_in(r, 2) ? PICK(r, users) : str_from("");
        c->note.order = one_in(r, 2) ? some_order(r) : 0;
        c->note.amount = (int64_t)below(r, 9) - 4;
        return;
    case COMMAND_ORDER_EXCHANGE:
    case COMMAND_PAYMENT_PROGRESS:
        return;
    case COMMAND_PAGE_SET:
        make_page(r, c);
        return;
    case COMMAND_CREDENTIAL_REVOKE:
        c->credential_revoke.name = PICK(r, credentials);
        return;
    case COMMAND_AUTHOR_ERASE:
        c->author_erase.person = one_in(r, 2) ? STR_LITERAL("ann") : PICK(r, users);
        c->author_erase.pseudonym = STR_LITERAL("erased-1");
        c->author_erase.as = (uint8_t)(1 + below(r, 3));
        return;
    case COMMAND_ORDERS_PRUNE:
        c->orders_prune.before_index = /* mostly old ones, so that others still come back */
            1 + below(r, (uint32_t)r->model->index / (one_in(r, 8) ? 1 : 8) + 2);
        return;
    }
    CHECK_UNREACHABLE();
}

/* The newest that expired in a sale that takes late payments; NULL: there is none. */
static const struct model_order *some_late_order(const struct model *m)
{
    for (int i = m->orders_count - 1; i >= 0; i--) {
        const struct model_order *o = &m->orders[i];
        if (!o->gone && o->status == ORDER_EXPIRED &&
            m->sales[o->sale].now.late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE) {
            return o;
        }
    }
    return NULL;
}

/* Somebody else reserves a unit of an order that has expired, the others are taken from stock, and then its payment comes:
 * chance hardly ever puts these three in a row. */
static void resell(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    const struct model_order *late = some_late_order(m);
    int64_t available = late != NULL ? model_available(m, late->lines[0].sku) : 0;
    r->reselling--;
    if (late == NULL) {
        return;
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        c->order_place.sale = m->sales[late->sale].now.id;
        c->order_place.user = some_user(r, c->order_place.sale);
        c->order_place.lines_count = 1;
        c->order_place.lines[0] = (struct command_line){m->skus[late->lines[0].sku].id, 1};
    } else if (c->kind == COMMAND_STOCK_ADJUST && available > 0) {
        c->stock_adjust.sku = m->skus[late->lines[0].sku].id;
        c->stock_adjust.delta = -available;
    } else if (c->kind == COMMAND_PAYMENT_APPLY) {
        c->payment.order = late->id;
        c->payment.amount = late->amount;
        memcpy(c->payment.currency, late->currency, 4);
    }
}

/* A user asks, whose token was mostly checked for what the sale asks for. */
static void let_user_ask(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    struct str sale = c->kind == COMMAND_ORDER_PLACE  ? c->order_place.sale
                      : c->kind == COMMAND_LINE_ENTER ? c->line.sale
                                                      : c->eligibility.sale;
    c->scope = STR_LITERAL("u:test");
    for (int i = 0; i < m->sales_count && m->format >= 2; i++) {
        if (str_equal(m->sales[i].now.id, sale) && !one_in(r, 6)) {
            c->claims_version = (uint32_t)m->sales[i].claims_version;
        }
    }
}

/* The same request, written in another way. */
static void write_otherwise(struct random_commands *r, struct command_line *lines, uint8_t *count)
{
    uint32_t at = below(r, *count), other = below(r, *count);
    const struct command_line line = lines[at];
    lines[at] = lines[other];
    lines[other] = line;
    if (line.quantity > 1 && *count < ORDER_LINES_MAX && one_in(r, 2)) {
        lines[other].quantity--;
        lines[(*count)++] = (struct command_line){line.sku, 1};
    }
}

/* Mostly what is so: SKUs and sales have changed a few times, orders once or twice. */
static void expect_something(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    bool of_stock = c->kind == COMMAND_STOCK_ADJUST || c->kind == COMMAND_STOCK_COUNT ||
                    c->kind == COMMAND_STOCK_WRITE_OFF;
    bool has_version = of_stock || c->kind == COMMAND_SALE_CLEAR || c->kind == COMMAND_SALE_DRAW ||
                       c->kind == COMMAND_ORDER_CANCEL || c->kind == COMMAND_ORDER_REPLACE ||
                       c->kind == COMMAND_ORDER_EXTEND || c->kind == COMMAND_ORDER_REFERENCE ||
                       c->kind == COMMAND_ORDER_DESCRIBE || c->kind == COMMAND_ORDER_REFUND;
    const struct model_sku *s = &m->skus[m->skus_count > 0 ? below(r, (uint32_t)m->skus_count) : 0];
    c->if_version = !has_version               ? COMMAND_IF_PRESENT - below(r, 2)
                    : of_stock && one_in(r, 2) ? command_if_stock(s->version, s->received)
                                               : 1 + below(r, 4);
}

static void ask_again(struct random_commands *r, struct command *c)
{
    *c = r->history[below(r, r->history_count)];
    if (c->kind == COMMAND_ORDER_PLACE && !c->order_place.or_line && one_in(r, 2)) {
        write_otherwise(r, c->order_place.lines, &c->order_place.lines_count);
    } else if (c->kind == COMMAND_ORDER_REPLACE && one_in(r, 2)) {
        write_otherwise(r, c->order_replace.lines, &c->order_replace.lines_count);
    } else if (c->kind == COMMAND_ORDER_CANCEL && c->order_cancel.lines_count > 0) {
        write_otherwise(r, c->order_cancel.lines, &c->order_cancel.lines_count);
    } else if (c->kind == COMMAND_ORDER_REFUND && c->order_refund.lines_count > 0) {
        write_otherwise(r, c->order_refund.lines, &c->order_refund.lines_count);
    }
}

void random_command(struct random_commands *r, struct command *c)
{
    if (r->lone > 0) {
        *c = r->lone-- == 2
                 ? (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {FORMAT_NEWEST}}
                 : (struct command){.kind = COMMAND_DATABASE_SET, .database_set = {true}};
        return;
    }
    if (r->history_count > 0 && r->made > 10 && one_in(r, 8)) {
        ask_again(r, c);
        return;
    }
    memset(c, 0, sizeof *c);
    c->kind = some_kind(r);
    if (r->made < 10) { /* first there must be something to sell */
        static const uint8_t kinds[] = {COMMAND_SKU_PUT, COMMAND_STOCK_ADJUST, COMMAND_SALE_PUT};
        c->kind = (enum command_kind)kinds[r->made < 4 ? 0 : r->made < 8 ? 1 : 2];
    } else if (r->made == 10 && one_in(r, 2)) {
        c->kind = COMMAND_FORMAT_RAISE; /* else late in the run, or never */
    } else if (r->reselling > 0 || (r->made % 4 == 0 && some_late_order(r->model) != NULL)) {
        static const uint8_t kinds[] = {COMMAND_PAYMENT_APPLY, COMMAND_STOCK_ADJUST,
                                        COMMAND_ORDER_PLACE};
        r->reselling = r->reselling > 0 ? r->reselling : ARRAY_COUNT(kinds);
        c->kind = (enum command_kind)kinds[r->reselling - 1];
    }
    for (int i = 0; i < r->model->sales_count; i++) { /* somebody has waited for the value */
        bool sealed = r->model->sales[i].stage == DRAW_SEALED;
        c->kind = sealed && one_in(r, 4) ? COMMAND_SALE_DRAW : c->kind;
    }
    if (r->model->format < 2 && c->kind == COMMAND_PAYMENT_REPORT) {
        c->kind = COMMAND_PAYMENT_APPLY;
    } else if (r->model->format < 2 && c->kind == COMMAND_PAYMENT_RETURNED) {
        c->kind = COMMAND_ORDER_REFUND;
    }
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    bool settles = c->kind == COMMAND_ORDER_CANCEL || pays || c->kind == COMMAND_ORDER_REFUND;
    bool in_force = c->kind <= COMMAND_FORMAT_RAISE ||
                    r->model->format >= (c->kind >= COMMAND_NOTE           ? 4
                                         : c->kind >= COMMAND_LIMITS_RAISE ? 3
                                                                           : 2);
    bool recalls_nothing = c->kind == COMMAND_ORDER_RECALL && r->model->no_database;
    if ((settles && r->model->orders_count == 0) || !in_force || recalls_nothing) {
        c->kind = COMMAND_ORDER_PLACE;
    }
    make_body(r, c);
    if (r->reselling > 0) {
        resell(r, c);
    }
    if (r->model->format >= 3 && command_kind_is(c->kind, KIND_TAKES_CONDITION) && one_in(r, 6)) {
        expect_something(r, c);
    }
    if (r->made < 4) {
        c->sku_put.sku = str_from(skus[r->made]);
    } else if (r->made < 8) {
        c->stock_adjust.sku = str_from(skus[r->made - 4]);
        c->stock_adjust.delta = 1 + below(r, 30);
    }
    r->made++;
    if (pays || !one_in(r, 12)) {
        c->scope = pays ? STR_LITERAL("pay") : STR_LITERAL("k:test");
        c->key = str_from(keys[one_in(r, 12) ? below(r, r->keys + 1) : ++r->keys % 1024]);
    }
    if (command_kind_is(c->kind, KIND_TAKES_PART) && one_in(r, 2)) {
        let_user_ask(r, c);
    }
    if (r->model->format >= 4 && !command_kind_is(c->kind, KIND_OF_NODES) && one_in(r, 3)) {
        c->author = (struct command_author){one_in(r, 3) ? str_from("") : PICK(r, credentials),
                                            PICK(r, people), STR_LITERAL("192.0.2.7")};
    }
    if (c->kind == COMMAND_PAYMENT_REPORT && one_in(r, 4)) {
        c->key = some_payment(r); /* somebody corrects a report */
        if (one_in(r, 3)) {
            time_anew(r, c);
        }
    } else if (c->kind == COMMAND_PAYMENT_REPORT && r->model->refund_notes_count > 0 &&
               one_in(r, 4)) { /* its refund came first */
        c->key = r->model->refund_notes[r->model->refund_notes_count - 1].payment;
    } else if (c->kind == COMMAND_PAYMENT_REFUNDED) {
        c->scope = STR_LITERAL("pay");
        c->key = str_from("");
    }
    r->history[r->history_count < RANDOM_HISTORY_MAX ? r->history_count++
                                                     : below(r, RANDOM_HISTORY_MAX)] = *c;
}

void random_commands_init(struct random_commands *r, uint64_t seed, const struct model *model)
{
    *r = (struct random_commands){.prng = prng_init(seed), .model = model};
    r->lone = one_in(r, 8) ? 2 : 0;
    /* once */
    for (size_t i = 0; keys[ARRAY_COUNT(keys) - 1][0] == '\0' && i < ARRAY_COUNT(keys); i++) {
        snprintf(keys[i], sizeof keys[i], "%s%zu%s",
                 i % 7 == 0 ? "a-key-that-is-longer-than-the-smallest-classes-of-texts-0123456789-"
                            : "k",
                 i % 3 == 2 ? i - 1 : i, i % 3 == 2 ? AGAIN : "");
    }
}
