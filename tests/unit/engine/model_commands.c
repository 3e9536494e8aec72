/* Applies one command to the model: checks its idempotency key, runs the function of its kind, and
 * remembers the answer. What a kind does stands in the file of its subject: model_stock.c,
 * model_sales.c, model_orders.c, payments/, model_archive.c, model_locks.c. */
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"

enum result model_not_found(struct reply *r, enum reply_subject subject)
{
    r->detail = subject;
    return RESULT_NOT_FOUND;
}

enum result model_full(struct reply *r, enum engine_limit limit)
{
    r->detail = limit;
    return RESULT_CAPACITY;
}

bool model_version_differs(uint64_t expected, uint64_t is)
{
    return expected != COMMAND_VERSION_ANY && expected != is;
}

/* Events of format 2 name the API key; the generator has one. */
bool model_by_key(const struct model *m, const struct command *c)
{
    return m->format >= 2 && str_equal(c->scope, STR_LITERAL("k:test"));
}

struct str model_sender(const struct command *c)
{
    bool of_user = c->scope.len > 2 && c->scope.ptr[0] == 'u' && c->scope.ptr[1] == ':';
    return of_user ? (struct str){c->scope.ptr + 2, c->scope.len - 2} : STR_LITERAL("");
}

/* The order a command is about; -1 when there is none. */
int model_settle(struct model *m, uint64_t id)
{
    int order = model_find_order(m, id);
    if (order >= 0) {
        m->about_sale = m->orders[order].sale;
        m->about_sku = m->orders[order].lines[0].sku;
        if (m->orders[order].status == ORDER_PENDING_PAYMENT &&
            m->orders[order].pay_by <= m->time) {
            model_expire(m, order);
        }
    }
    return order;
}

void model_order_reply(const struct model_order *o, struct reply *r)
{
    r->order = o->id;
    r->order_status = (uint8_t)o->status;
    r->amount = o->amount;
    memcpy(r->currency, o->currency, 4);
}

static enum result do_ack(struct model *m, const struct command *c)
{
    for (uint32_t i = 0; i < c->persist_ack.count; i++) {
        const struct command_ack *a = &c->persist_ack.acks[i];
        if (a->shard >= m->shards || a->sequence >= m->events_next) {
            return RESULT_INVALID;
        }
    }
    for (uint32_t i = 0; i < c->persist_ack.count; i++) {
        const struct command_ack *a = &c->persist_ack.acks[i];
        bool lost = a->sequence < m->acked[a->shard];
        if (lost && (m->format < 3 || a->sequence + 1 < m->events_oldest)) {
            continue;
        }
        m->acked[a->shard] = a->sequence;
        if (lost && a->sequence < m->events_first) {
            m->events_first = a->sequence + 1;
        }
    }
    model_trim(m);
    return RESULT_OK;
}

static enum result raise_format(struct model *m, uint32_t format)
{
    bool to_3 = m->format < 3 && format >= 3;
    if (to_3 && model_room(m) < model_parts(m)) {
        return RESULT_BACKLOG_FULL;
    }
    m->raised = m->format < 2 && format >= 2 ? m->index : m->raised;
    if (m->format < format && format >= 6) {
        model_turns_change_rules(m);
    }
    if (m->format < 8 && format >= 8) {
        model_request_retention_pass(m);
    }
    if (m->format < 9 && format >= 9) {
        m->awaits_withheld = m->index >= (1ull << 32) && !m->no_database;
        model_move_all_shelves(m, m->time);
    }
    if (m->format < 10 && format >= 10) {
        model_find_shipments(m);
    }
    m->format = m->format < format ? format : m->format;
    if (to_3) {
        model_parts_tell(m);
    }
    return RESULT_OK;
}

/* An earlier format ignores the extras of a payment. The options of a sale never reach it: the node refuses them. */
static bool needs_format_5(const struct command *c)
{
    const struct order_view *q = &c->order_recall.order;
    bool consumed = false;
    switch ((int)c->kind) {
    case COMMAND_ORDER_EXCHANGE:
    case COMMAND_PAYMENT_PROGRESS:
        return true;
    case COMMAND_SKU_PUT:
        return c->sku_put.parts.count > 0;
    case COMMAND_ORDER_PLACE:
        return c->order_place.extras.count > 0;
    case COMMAND_ORDER_DESCRIBE:
        return c->order_describe.sets_extras;
    case COMMAND_ORDER_RECALL:
        for (uint32_t i = 0; i < q->lines_count; i++) {
            consumed = consumed || q->lines[i].consumed > 0;
        }
        return consumed;
    default:
        return false;
    }
}

static enum result run(struct model *m, const struct command *c, struct reply *r)
{
    if (m->format < 5 && needs_format_5(c)) {
        m->reached[PATH_FORMAT_REFUSED]++;
        r->order = c->kind == COMMAND_ORDER_RECALL ? c->order_recall.order.id : 0;
        return RESULT_INVALID;
    }
    enum result unsuited = model_check_kind_of_sale(m, c, r);
    if (unsuited != RESULT_OK) {
        return unsuited;
    }
    switch (c->kind) {
    case COMMAND_INIT:
        return RESULT_INVALID;
    case COMMAND_SKU_PUT:
        return model_sku_put(m, c, r);
    case COMMAND_STOCK_ADJUST:
        return model_stock_adjust(m, c, r);
    case COMMAND_STOCK_COUNT:
        return model_stock_count(m, c, r);
    case COMMAND_STOCK_WRITE_OFF:
        return model_stock_write_off(m, c, r);
    case COMMAND_SALE_PUT:
        return model_sale_put(m, c, r);
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
        return model_sale_control(m, c, r);
    case COMMAND_SALE_CLEAR:
        return model_sale_clear(m, c, r);
    case COMMAND_ELIGIBILITY_GRANT:
        return model_eligibility_grant(m, c, r);
    case COMMAND_ELIGIBILITY_REVOKE:
        return model_eligibility_revoke(m, c, r);
    case COMMAND_ORDER_PLACE:
        return model_order_place(m, c, r);
    case COMMAND_ORDER_CANCEL:
        return model_order_cancel(m, c, r);
    case COMMAND_ORDER_REPLACE:
        return model_order_replace(m, c, r);
    case COMMAND_ORDER_EXTEND:
        return model_order_extend(m, c, r);
    case COMMAND_ORDER_REFERENCE:
    case COMMAND_ORDER_DESCRIBE:
        return model_order_describe(m, c, r);
    case COMMAND_PAYMENT_APPLY:
    case COMMAND_PAYMENT_REPORT:
        return model_payment_apply(m, c, r);
    case COMMAND_PAYMENT_RETURNED:
        return model_mark_returned(m, c, r);
    case COMMAND_PAYMENT_REFUNDED:
        return model_payment_refund(m, c, r);
    case COMMAND_ORDER_REFUND:
        return model_order_refund(m, c, r);
    case COMMAND_ORDER_SHIP:
    case COMMAND_ORDER_UNSHIP:
        return model_order_ship(m, c, r);
    case COMMAND_SHIPPED_IMPORT:
        return model_shipped_import(m, c, r);
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        return model_lease(m, c, r);
    case COMMAND_DENY_PUT:
    case COMMAND_DENY_REMOVE:
        return model_deny(m, c, r);
    case COMMAND_PERSIST_ACK:
        return do_ack(m, c);
    case COMMAND_DIGEST_MARK:
        return RESULT_OK;
    case COMMAND_FORMAT_RAISE:
        return raise_format(m, c->format_raise.format);
    case COMMAND_LIMITS_RAISE:
        model_refunds_forget(m);
        (void)command_limits_raise(&m->limits, &c->limits_raise);
        return RESULT_OK;
    case COMMAND_ORDER_RECALL:
        return model_order_recall(m, c, r);
    case COMMAND_USER_RECALL:
        return model_user_recall(m, c, r);
    case COMMAND_DATABASE_SET:
        return model_database_set(m, c);
    case COMMAND_LOSS_RECORD:
        return model_loss_record(m, c);
    case COMMAND_ORDERS_PRUNE:
        return model_orders_prune(m, c);
    case COMMAND_LINE_ENTER:
        return model_line_enter(m, c, r);
    case COMMAND_LINE_LEAVE:
        return model_line_leave(m, c, r);
    case COMMAND_SALE_DRAW:
        return model_sale_draw(m, c, r);
    case COMMAND_DRAW_STORED:
        return model_draw_stored(m, c, r);
    case COMMAND_HOLD_SET:
        if (m->is_on_hold && c->hold_set.reason == HOLD_REASON_NONE) {
            model_move_all_shelves(m, m->leader_time > m->time ? m->leader_time : m->time);
        }
        m->is_on_hold = c->hold_set.reason != HOLD_REASON_NONE;
        return RESULT_OK;
    case COMMAND_WITHHELD_IMPORT:
        return model_withheld_import(m, c, r);
    case COMMAND_NOTE:
        return RESULT_OK;
    case COMMAND_ORDER_EXCHANGE:
        return model_order_exchange(m, c, r);
    case COMMAND_PAYMENT_PROGRESS:
        return model_payment_progress(m, c, r);
    case COMMAND_PAGE_SET:
        return model_page_set(m, c, r);
    case COMMAND_CREDENTIAL_REVOKE:
        return model_credential_revoke(m, c, r);
    case COMMAND_AUTHOR_ERASE:
        return model_author_erase(m, c, r);
    }
    CHECK_UNREACHABLE();
}

static void witness(const struct model *m, int sale, int sku, struct reply *r)
{
    r->flags &= (uint8_t)~REPLY_STOCK_HIDDEN;
    if (sku >= 0) {
        struct model_figures f = model_figures(m, sku);
        r->available = f.available;
        r->reserved = f.reserved;
        r->sold = f.sold;
        r->flags |= sale >= 0 && m->sales[sale].now.figures_hidden ? REPLY_STOCK_HIDDEN : 0;
    }
}

static int find_answer(const struct model *m, const struct command *c)
{
    for (int i = 0; i < m->answers_count; i++) {
        const struct model_answer *a = &m->answers[i];
        if (!a->gone && str_equal(a->scope, c->scope) && str_equal(a->key, c->key)) {
            return i;
        }
    }
    return -1;
}

bool model_payment_answer(const struct model *m, struct str payment, uint64_t *order)
{
    const struct command c = {.scope = STR_LITERAL("pay"), .key = payment};
    int known = find_answer(m, &c);
    if (known < 0 || m->answers[known].order >= 0) { /* an order was placed under this key */
        return false;
    }
    const struct reply *r = &m->answers[known].reply;
    *order = r->result == RESULT_OK ? r->order : 0;
    return true;
}

/* Who says it is no part of a command. Returns false where it does not tell. */
static bool forget_author(struct command *c)
{
    bool part = c->order_refund.lines_count > 0 || c->order_refund.amount > 0;
    const struct str nobody = {"", 0};
    switch ((int)c->kind) {
    case COMMAND_STOCK_ADJUST:
        c->stock_adjust.by = nobody;
        return true;
    case COMMAND_STOCK_COUNT:
        c->stock_count.by = nobody;
        return true;
    case COMMAND_STOCK_WRITE_OFF:
        c->stock_write_off.by = nobody;
        return true;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
    case COMMAND_SALE_CLEAR:
        c->sale_control.by = nobody;
        return true;
    case COMMAND_SALE_DRAW:
        c->sale_draw.by = nobody;
        return true;
    case COMMAND_PAYMENT_RETURNED:
        c->payment_returned.by = nobody;
        return true;
    case COMMAND_ORDER_EXCHANGE:
        c->order_exchange.by = nobody;
        return true;
    case COMMAND_ORDER_REFUND: /* of a whole order the encoding is another one then */
        c->order_refund.by = part || c->order_refund.by.len == 0 ? nobody : STR_LITERAL("-");
        return true;
    default:
        return false;
    }
}

/* The lines of an order that the command has; NULL: it has none. */
static struct command_line *lines_of(struct command *c, uint8_t **count)
{
    switch ((int)c->kind) {
    case COMMAND_ORDER_PLACE:
        *count = &c->order_place.lines_count;
        return c->order_place.lines;
    case COMMAND_ORDER_REPLACE:
        *count = &c->order_replace.lines_count;
        return c->order_replace.lines;
    case COMMAND_ORDER_EXCHANGE:
        *count = &c->order_exchange.lines_count;
        return c->order_exchange.lines;
    case COMMAND_ORDER_CANCEL:
        *count = &c->order_cancel.lines_count;
        return c->order_cancel.lines;
    case COMMAND_ORDER_REFUND:
        *count = &c->order_refund.lines_count;
        return c->order_refund.lines;
    case COMMAND_ORDER_SHIP:
    case COMMAND_ORDER_UNSHIP:
        *count = &c->order_ship.lines_count;
        return c->order_ship.lines;
    default:
        return NULL;
    }
}

/* The SKU of a line, from 1. */
static struct str line_sku(const struct command *c, uint32_t line)
{
    const struct command_line *lines = NULL;
    return command_lines(c, &lines) > 0 && line > 0 ? lines[line - 1].sku : (struct str){"", 0};
}

static uint32_t first_line_of(const struct command *c, struct str sku)
{
    uint32_t line = 1;
    while (!str_equal(line_sku(c, line), sku)) {
        line++;
    }
    return line;
}

/* Swaps and adds up neighbours until each SKU has one line, in the order of their ids. Units beyond QUANTITY_MAX stay in further
 * lines, so that the command still encodes. */
static bool unite_lines(struct command *c)
{
    uint8_t *count;
    struct command_line *l = lines_of(c, &count);
    if (l == NULL || model_second_price(l, *count) != 0) {
        return false;
    }
    for (uint32_t i = 0; i + 1 < *count;) {
        char a[ID_SIZE_MAX + 1], b[ID_SIZE_MAX + 1];
        CHECK(str_copy(a, sizeof a, l[i].sku) && str_copy(b, sizeof b, l[i + 1].sku));
        int order = strcmp(a, b);
        if (order < 0 || (order == 0 && l[i].quantity == QUANTITY_MAX)) {
            i++;
            continue;
        }
        if (order == 0 && l[i].quantity + l[i + 1].quantity > QUANTITY_MAX) {
            l[i + 1].quantity -= QUANTITY_MAX - l[i].quantity;
            l[i].quantity = QUANTITY_MAX;
        } else if (order == 0) {
            l[i].quantity += l[i + 1].quantity;
            memmove(&l[i + 1], &l[i + 2], (*count - i - 2) * sizeof *l);
            (*count)--;
        } else {
            const struct command_line first = l[i];
            l[i] = l[i + 1];
            l[i + 1] = first;
        }
        i = i > 0 ? i - 1 : 0;
    }
    return true;
}

/* What makes two commands the same: kind and body, without scope and key. united: however its lines are
 * written. */
static uint32_t body_of(const struct command *c, bool united, const uint8_t *encoded, size_t size,
                        uint8_t out[MODEL_BODY_MAX])
{
    size_t versions = (c->claims_version != 0 ? 4u : 0u) + (c->if_version != 0 ? 8u : 0u);
    size_t head = 3 + versions + c->scope.len + c->key.len;
    uint8_t unsigned_one[COMMAND_SIZE_MAX];
    struct command copy = *c;
    bool changed = united && unite_lines(&copy);
    copy.author.from.len = 0;
    copy.is_repeated = false;
    copy.withheld_change = 0;
    copy.departed_change = 0;
    if (forget_author(&copy) || changed || author_is_known(&c->author) ||
        command_has_recovery_fields(c)) {
        size = command_encode(&copy, unsigned_one, sizeof unsigned_one);
        encoded = unsigned_one;
    }
    CHECK(size - head + 1 <= MODEL_BODY_MAX);
    out[0] = (uint8_t)c->kind;
    memcpy(out + 1, encoded + head, size - head);
    if (c->kind == COMMAND_PAYMENT_REPORT) { /* the same payment, whatever else is told of it */
        out[0] = COMMAND_PAYMENT_APPLY;
        return 1 + PAYMENT_IDENTITY_SIZE;
    }
    return (uint32_t)(size - head + 1);
}

static bool is_body(const struct model_answer *a, const uint8_t *body, uint32_t size)
{
    return a->body_size == size && memcmp(a->body, body, size) == 0;
}

static void replay(const struct model *m, const struct command *c, const struct model_answer *a,
                   struct reply *r)
{
    uint64_t index = r->index;
    bool places = c->kind == COMMAND_ORDER_PLACE;
    int64_t time = r->time_ms, available = a->reply.available;
    *r = a->reply;
    r->index = index;
    r->time_ms = time;
    r->flags |= REPLY_REPLAYED;
    r->available = r->reserved = r->sold = 0;
    r->line = a->line_sku.len > 0 ? first_line_of(c, a->line_sku) : r->line;
    witness(m, places ? model_find_sale(m, c->order_place.sale) : a->sale, a->sku, r);
    if (r->result == RESULT_SOLD_OUT) {
        r->available = available;
    }
}

static void remember(struct model *m, const struct command *c, const uint8_t *body, uint32_t size,
                     const struct reply *r)
{
    CHECK(m->answers_count < MODEL_ANSWERS_MAX);
    struct model_answer *a = &m->answers[m->answers_count++];
    bool order =
        c->kind == COMMAND_ORDER_PLACE && r->result == RESULT_OK && (r->flags & REPLY_ENTERED) == 0;
    *a = (struct model_answer){.scope = c->scope, .key = c->key, .body_size = size, .reply = *r};
    CHECK(m->bodies_size + size <= sizeof m->bodies);
    a->body = memcpy(m->bodies + m->bodies_size, body, size);
    m->bodies_size += size;
    a->first_sku = line_sku(c, 1);
    a->line_sku = line_sku(c, r->result == RESULT_ORDER_LIMIT_REACHED ? 0 : r->line);
    a->order = order ? m->orders_count - 1 : -1;
    a->slot = order ? 0 : model_slot_take(&m->answer_slots);
    a->sale = m->about_sale;
    bool of_buyer = (command_order(c) != 0 || command_user(c).len > 0) &&
                    c->kind != COMMAND_PAYMENT_APPLY && c->kind != COMMAND_PAYMENT_REPORT &&
                    c->kind != COMMAND_PAYMENT_REFUNDED;
    bool rehearsed = a->sale >= 0 && m->sales[a->sale].now.rehearsal && m->format >= 4;
    a->rehearsal = of_buyer && rehearsed && !order ? a->sale : -1;
    a->sku = order ? m->orders[m->orders_count - 1].lines[0].sku : m->about_sku;
    if (c->kind == COMMAND_ORDER_PLACE && r->result != RESULT_OK && m->format >= 2) {
        a->sale = -1; /* a refusal is kept for its time, however long the sale is */
    }
    a->due = model_retention_end(m, a->sale, m->time);
}

/* Makes a payment event name the order that its own has become. Returns an order that must be recalled first, or 0. */
static uint64_t follow_hand_over(struct model *m, struct command *c)
{
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    uint64_t unknown = 0, *id = pays                                  ? &c->payment.order
                                : c->kind == COMMAND_PAYMENT_PROGRESS ? &c->payment_progress.order
                                : c->kind == COMMAND_PAYMENT_REFUNDED ? &c->payment_refunded.order
                                                                      : NULL;
    struct reply unused = {0};
    if (id != NULL) {
        uint64_t followed = model_follow_hand_over(m, *id, &unknown);
        if (pays) {
            c->payment.is_outdated = model_is_outdated(m, c, followed);
        }
        *id = followed;
    }
    return unknown != 0 && model_unknown_order(m, unknown, &unused) == RESULT_ARCHIVED ? unknown
                                                                                       : 0;
}

/* A payment's ID counts as reused only once the orders that its report leads to are in memory. */
static void recall_before_conflict(struct model *m, const struct command *c, uint64_t archived,
                                   struct reply *r)
{
    if ((c->kind != COMMAND_PAYMENT_APPLY && c->kind != COMMAND_PAYMENT_REPORT) || m->format < 8) {
        return;
    }
    uint64_t id = archived != 0 ? archived : c->payment.order;
    struct reply recall = {.index = m->index, .origin_index = m->index, .time_ms = m->time};
    if (id != 0 && model_find_order(m, id) < 0 &&
        model_unknown_order(m, id, &recall) == RESULT_ARCHIVED) {
        *r = recall;
        r->result = RESULT_ARCHIVED;
    }
}

/* Returns false: it was done before. */
static bool apply(struct model *m, uint32_t position, struct command *c, const void *encoded,
                  size_t size, struct reply *r)
{
    const struct reply blank = {.index = m->index, .origin_index = m->index, .time_ms = m->time};
    uint8_t body[MODEL_BODY_MAX], written[MODEL_BODY_MAX];
    uint32_t body_size = body_of(c, m->format >= 2, encoded, size, body);
    uint32_t written_size = body_of(c, false, encoded, size, written);
    uint64_t archived = follow_hand_over(m, c);
    if (c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT) {
        memcpy(body + 1, &c->payment.order, sizeof c->payment.order);
    }
    bool keyed = c->key.len > 0;
    *r = blank;
    m->position = position;
    m->about_sale = m->about_sku = -1;
    int known = keyed ? find_answer(m, c) : -1;
    struct model_answer *a = &m->answers[known >= 0 ? known : 0];
    bool same = is_body(a, body, body_size) || is_body(a, written, written_size);
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    bool unrecorded = known >= 0 && same && pays && a->reply.result == RESULT_NOT_FOUND &&
                      a->reply.origin_index < m->raised; /* under format 1 */
    if (known >= 0 && (a->cleared || unrecorded || model_payment_is_corrected(m, c))) {
        a->gone = true;
        model_slot_give(&m->answer_slots, a->slot);
        known = -1;
    }
    if (known >= 0) {
        if (!same) {
            r->result = RESULT_IDEMPOTENCY_KEY_REUSED;
            recall_before_conflict(m, c, archived, r);
        } else {
            replay(m, c, a, r);
            m->reached[PATH_CART_REORDERED] +=
                model_is_catalogue(m, a->sale) && !str_equal(a->first_sku, line_sku(c, 1));
            r->flags |= model_payment_flags(m, c);
        }
        return false;
    }
    uint32_t max = m->limits.idempotency_max;
    bool no_room = keyed && m->answer_slots.live == max;
    bool reports = pays && m->format >= 2; /* its order or the list of those to return knows it */
    if (no_room && !reports && (c->kind != COMMAND_ORDER_PLACE || c->order_place.or_line)) {
        r->result = (uint8_t)model_full(r, LIMIT_IDEMPOTENCY);
        return true;
    }
    bool holds = model_condition_holds(m, c, r);
    r->order = archived != 0 ? archived : r->order;
    r->result = (uint8_t)(archived != 0 ? RESULT_ARCHIVED
                          : holds       ? run(m, c, r)
                                        : RESULT_STALE_VERSION);
    model_watch_stock(m);
    int64_t can_be_ordered = r->available;
    witness(m, m->about_sale, m->about_sku, r);
    if (r->result == RESULT_SOLD_OUT && m->format >= 2) {
        r->available = can_be_ordered;
    }
    if (r->result == RESULT_IDEMPOTENCY_KEY_REUSED && m->format >= 8) {
        recall_before_conflict(m, c, archived, r);
        return true;
    }
    bool leaves_key_free = (r->result == RESULT_INVALID && r->detail != 0) ||
                           r->result == RESULT_ORDER_OUTDATED || r->result == RESULT_NOT_ON_HAND ||
                           r->result == RESULT_ORDER_NOT_SHIPPABLE ||
                           r->result == RESULT_AMBIGUOUS_REQUEST;
    if (!keyed || leaves_key_free || r->result == RESULT_BACKLOG_FULL ||
        r->result == RESULT_CAPACITY || r->result == RESULT_ARCHIVED ||
        r->result == RESULT_CLAIM_REQUIRED ||
        (reports && (no_room || (r->result != RESULT_OK && model_is_no_money(m, c))))) {
        return true;
    }
    bool crowded = c->kind == COMMAND_ORDER_PLACE && m->format >= 2 &&
                   m->answer_slots.live >= max - max / 16; /* the rest is for others */
    if ((no_room || crowded) && r->result != RESULT_OK) {
        *r = blank;
        r->result = (uint8_t)model_full(r, LIMIT_IDEMPOTENCY);
        return true;
    }
    remember(m, c, body, body_size, r);
    return true;
}

void model_apply(struct model *m, uint32_t position, const struct command *c, const void *encoded,
                 size_t size, struct reply *r)
{
    struct command own = *c; /* a payment event may come to name another order */
    if (apply(m, position, &own, encoded, size, r) && author_is_known(&c->author) &&
        (m->format < 9 || r->result != RESULT_ARCHIVED)) {
        model_audit_add(m, &own, r);
    }
}
