/* Shipments, the units on hand and their counts, from docs/internals/design/stock.md. */
#include <sys/param.h>

#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

static bool knows_shelf(const struct model *m)
{
    return format_has_rule(m->format, RULE_SHELF_IS_KNOWN);
}

/* ---- figures ---- */

static int64_t shipped_units(const struct model *m, int part)
{
    int64_t units = m->skus[part].imported;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        for (uint32_t i = 0; o->status == ORDER_PAID && i < o->lines_count; i++) {
            units += (int64_t)o->lines[i].shipped * m->skus[o->lines[i].sku].takes[part];
        }
    }
    return units;
}

static int64_t units_on_hand(const struct model *m, int part)
{
    int64_t withheld = m->awaits_withheld ? 0 : MAX(m->skus[part].withheld, 0);
    return m->skus[part].received + withheld + m->skus[part].to_restock - shipped_units(m, part);
}

struct model_shelf model_shelf(const struct model *m, int sku)
{
    if (!knows_shelf(m)) {
        return (struct model_shelf){.on_hand = 0};
    }
    const struct model_sku *s = &m->skus[sku];
    struct model_shelf shelf = {.on_hand = INT64_MAX, .last_move = m->all_moved};
    int64_t in_stock = INT64_MAX;
    for (uint32_t i = 0; i < s->parts_count; i++) {
        int part = s->parts[i];
        in_stock = MIN(
            in_stock, model_makes(m, sku, part, units_on_hand(m, part) - m->skus[part].to_restock));
        shelf.on_hand = MIN(shelf.on_hand, model_makes(m, sku, part, units_on_hand(m, part)));
        shelf.last_move.index = MAX(shelf.last_move.index, m->skus[part].last_move.index);
        shelf.last_move.time = MAX(shelf.last_move.time, m->skus[part].last_move.time);
    }
    shelf.to_restock = shelf.on_hand - in_stock;
    shelf.shipped =
        s->has_parts ? MAX(model_figures(m, sku).received - in_stock, 0) : shipped_units(m, sku);
    return shelf;
}

void model_move_shelf(struct model *m, int sku)
{
    for (uint32_t i = 0; knows_shelf(m) && i < m->skus[sku].parts_count; i++) {
        m->skus[m->skus[sku].parts[i]].last_move = (struct model_move){m->index, m->time};
    }
}

void model_move_all_shelves(struct model *m, int64_t time)
{
    m->all_moved = (struct model_move){m->index, MAX(time, m->all_moved.time)};
}

/* ---- shipments ---- */

static void note_shipment(struct model *m, bool counts)
{
    if (counts && !m->records_shipments) {
        m->records_shipments = true;
        m->first_shipment_event = m->events_next;
    }
}

bool model_has_shipped(const struct model_order *o)
{
    bool has_shipped = false;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        has_shipped = has_shipped || o->lines[i].shipped > 0 || o->lines[i].consumed_shipped > 0;
    }
    return has_shipped;
}

uint32_t model_shipped_among(const struct model_order *o, uint32_t line, uint32_t units,
                             bool shipped_first)
{
    uint32_t shipped = o->lines[line].shipped;
    uint32_t unshipped = o->lines[line].quantity - o->lines[line].refunded - shipped;
    return shipped_first ? MIN(units, shipped) : units - MIN(units, unshipped);
}

struct model_event *model_change_shipped(struct model *m, int order, const uint32_t *units,
                                         int sign, enum shipment_cause cause,
                                         const struct command *c)
{
    static const enum event_kind kinds[] = {
        [SHIPMENT_SHIP] = EVENT_ORDER_SHIPPED,
        [SHIPMENT_UNSHIP] = EVENT_ORDER_UNSHIPPED,
        [SHIPMENT_IMPORT] = EVENT_ORDER_SHIPMENT_IMPORTED,
        [SHIPMENT_REFUND] = EVENT_ORDER_UPDATED,
        [SHIPMENT_EXCHANGE] = EVENT_ORDER_UPDATED,
    };
    struct model_order *o = &m->orders[order];
    struct refund_view change = {.total_amount = 0};
    bool has_changed = false;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        change.quantity[i] = sign * (int32_t)units[i];
        o->lines[i].shipped += (uint32_t)change.quantity[i];
        change.total_quantity[i] = o->lines[i].shipped;
        if (units[i] > 0) {
            has_changed = true;
            model_move_shelf(m, o->lines[i].sku);
            m->reached[PATH_KIT_SHIPPED] += m->skus[o->lines[i].sku].has_parts;
            m->reached[PATH_CART_SHIPPED] += i >= OFFERED_LINES_MAX;
        }
    }
    if (!has_changed) {
        return NULL;
    }
    m->reached[PATH_SHIPPED_RECALLED] += o->last_event == 0;
    model_set_status(m, order, ORDER_PAID);
    struct model_event *v = model_add_order_event(m, kinds[cause], order);
    v->shipment = cause;
    v->refund = change;
    v->by_key = model_by_key(m, c);
    return v;
}

static uint32_t movable_units(const struct model_order *o, uint32_t line, enum command_kind kind)
{
    uint32_t held = o->lines[line].quantity - o->lines[line].refunded;
    return kind == COMMAND_ORDER_SHIP ? held - o->lines[line].shipped : o->lines[line].shipped;
}

static enum result choose_units(const struct model *m, const struct command *c,
                                const struct model_order *o, uint32_t *units, struct reply *r)
{
    uint32_t count = c->order_ship.lines_count;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        units[i] = count == 0 ? movable_units(o, i, c->kind) : 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        int sku = model_find_sku(m, c->order_ship.lines[i].sku);
        uint32_t at = 0;
        while (at < o->lines_count && o->lines[at].sku != sku) {
            at++;
        }
        if (at == o->lines_count) {
            r->line = i + 1;
            return model_not_found(r, SUBJECT_ORDER_SKU);
        }
        units[at] += model_line_units(c->order_ship.lines, count, i);
        if (units[at] > movable_units(o, at, c->kind)) {
            r->line = i + 1;
            r->detail = movable_units(o, at, c->kind);
            return RESULT_SHIPMENT_TOO_LARGE;
        }
    }
    return RESULT_OK;
}

static enum result check_shelf(struct model *m, const struct model_order *o, const uint32_t *units,
                               struct reply *r)
{
    struct model_units parcel = {0};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        model_units_add(m, &parcel, o->lines[i].sku, units[i]);
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        const struct model_sku *s = &m->skus[o->lines[i].sku];
        for (uint32_t k = 0; units[i] > 0 && k < s->parts_count; k++) {
            int part = s->parts[k];
            if (parcel.of[part] > units_on_hand(m, part)) {
                m->about_sku = part;
                r->line = i + 1;
                r->detail = s->has_parts ? k + 1 : 0;
                r->amount = parcel.of[part] - units_on_hand(m, part);
                return RESULT_NOT_ON_HAND;
            }
        }
    }
    return RESULT_OK;
}

static void record_shipment(struct model *m, int order, const uint32_t *units,
                            const struct command *c, struct reply *r)
{
    struct model_order *o = &m->orders[order];
    if (c->order_ship.is_import && m->first_import_event == 0) {
        m->first_import_event = m->events_next;
    }
    if (c->kind == COMMAND_ORDER_SHIP) {
        note_shipment(m, m->format >= 10);
        o->exchanges_closed = true;
        model_change_shipped(m, order, units, 1,
                             c->order_ship.is_import ? SHIPMENT_IMPORT : SHIPMENT_SHIP, c);
    } else {
        model_change_shipped(m, order, units, -1, SHIPMENT_UNSHIP, c);
    }
    model_order_reply(o, r);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        r->moved_units += units[i];
        r->unshipped_units += movable_units(o, i, COMMAND_ORDER_SHIP);
    }
}

enum result model_order_ship(struct model *m, const struct command *c, struct reply *r)
{
    if (c->order_ship.lines_count > 0 && c->key.len == 0) {
        return RESULT_INVALID;
    }
    int order = model_settle(m, c->order_ship.order);
    if (order < 0) {
        return model_unknown_order(m, c->order_ship.order, r);
    }
    const struct model_order *o = &m->orders[order];
    if (o->status != ORDER_PAID || model_was_exchanged(o) || o->rehearsed) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        r->detail = o->rehearsed ? SHIP_ORDER_REHEARSED : 0;
        return RESULT_ORDER_NOT_SHIPPABLE;
    }
    static const uint32_t none[ORDER_LINES_MAX];
    uint32_t units[ORDER_LINES_MAX] = {0};
    enum result refusal = choose_units(m, c, o, units, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    if (memcmp(units, none, sizeof none) == 0) {
        return RESULT_SHIPMENT_TOO_LARGE;
    }
    if (model_row_is_suspect(m, o) && !c->order_ship.accept_outdated) {
        return model_refuse_outdated(m, o, r);
    }
    if (c->kind == COMMAND_ORDER_SHIP && check_shelf(m, o, units, r) != RESULT_OK) {
        return RESULT_NOT_ON_HAND;
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    record_shipment(m, order, units, c, r);
    return RESULT_OK;
}

void model_find_shipments(struct model *m)
{
    note_shipment(m, m->first_import_event != 0);
    for (int sku = 0; sku < m->skus_count; sku++) {
        if (!m->skus[sku].has_parts && shipped_units(m, sku) > 0) {
            note_shipment(m, true);
        }
    }
}

/* ---- requests with two meanings ---- */

static enum result check_shipped_is_clear(struct model *m, const struct command *c,
                                          const struct model_order *o, const uint32_t *units,
                                          struct reply *r)
{
    const struct command_line *named;
    (void)command_lines(c, &named);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t held = o->lines[i].quantity - o->lines[i].refunded;
        bool is_partly_shipped = o->lines[i].shipped > 0 && o->lines[i].shipped < held;
        if (is_partly_shipped && units[i] > 0 && units[i] < held) {
            r->line = 1;
            while (model_find_sku(m, named[r->line - 1].sku) != o->lines[i].sku) {
                r->line++;
            }
            r->detail = AMBIGUOUS_SHIPPED;
            return RESULT_AMBIGUOUS_REQUEST;
        }
    }
    return RESULT_OK;
}

enum result model_check_meaning(struct model *m, const struct command *c,
                                const struct model_order *o, const uint32_t *units, struct reply *r)
{
    if ((c->omitted & COMMAND_FIELD_SHIPPED) != 0 &&
        check_shipped_is_clear(m, c, o, units, r) != RESULT_OK) {
        return RESULT_AMBIGUOUS_REQUEST;
    }
    if ((c->omitted & COMMAND_FIELD_RESTOCK) == 0 || o->status != ORDER_PAID) {
        return RESULT_OK;
    }
    bool is_exchange = c->kind == COMMAND_ORDER_EXCHANGE;
    bool shipped_first =
        is_exchange ? c->order_exchange.shipped_first : c->order_refund.shipped_first;
    struct model_units unshipped = {0};
    uint32_t shipped = 0;
    uint32_t all = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t sent = model_shipped_among(o, i, units[i], shipped_first);
        model_units_add(m, &unshipped, o->lines[i].sku, units[i] - sent);
        shipped += sent;
        all += units[i];
    }
    bool is_ambiguous = is_exchange && shipped > 0;
    for (int part = 0; !is_exchange && part < m->skus_count; part++) {
        int64_t missing = m->skus[part].missing;
        if (unshipped.of[part] > missing &&
            (m->records_shipments || model_available(m, part) + missing < 0)) {
            is_ambiguous = true;
        }
    }
    if (!is_ambiguous) {
        return RESULT_OK;
    }
    r->detail = is_exchange ? AMBIGUOUS_RETURN : AMBIGUOUS_UNSHIPPED;
    r->moved_units = shipped < all ? shipped : 0;
    r->amount = is_exchange || c->order_refund.lines_count > 0 ? 0 : c->order_refund.amount;
    return RESULT_AMBIGUOUS_REQUEST;
}

/* ---- orders that have left memory ---- */

static int64_t unshipped_by(const struct model *m, const struct model_order *o, int part)
{
    int64_t units = 0;
    for (uint32_t i = 0; o->status == ORDER_PAID && i < o->lines_count; i++) {
        units +=
            (int64_t)movable_units(o, i, COMMAND_ORDER_SHIP) * m->skus[o->lines[i].sku].takes[part];
    }
    return units;
}

static int64_t importable_units(const struct model *m, int part)
{
    int64_t units = -m->skus[part].imported;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        units += o->gone ? unshipped_by(m, o, part) : 0;
    }
    return units;
}

bool model_was_imported(const struct model *m, const struct model_order *o)
{
    for (int part = 0; part < m->skus_count; part++) {
        if (m->skus[part].imported > 0 && unshipped_by(m, o, part) > importable_units(m, part)) {
            return true;
        }
    }
    return false;
}

int model_find_rival(const struct model *m, const struct model_order *o)
{
    int first = -1;
    for (int part = 0; part < m->skus_count; part++) {
        int64_t lacking = unshipped_by(m, o, part) - importable_units(m, part);
        int64_t claimed = 0;
        for (int i = 0; lacking > 0 && i < m->orders_count; i++) {
            const struct model_order *x = &m->orders[i];
            if (x->gone || !model_row_is_suspect(m, x) || unshipped_by(m, x, part) == 0) {
                continue;
            }
            claimed += unshipped_by(m, x, part);
            const struct model_order *best = first >= 0 ? &m->orders[first] : x;
            if (x->evictable_since < best->evictable_since ||
                (x->evictable_since == best->evictable_since && x->slot <= best->slot)) {
                first = i;
            }
        }
        if (claimed < lacking) {
            return -1;
        }
    }
    return first;
}

enum result model_shipped_import(struct model *m, const struct command *c, struct reply *r)
{
    int sku = model_find_sku(m, c->shipped_import.sku);
    if (sku < 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    struct model_sku *s = &m->skus[sku];
    m->about_sku = sku;
    r->version = s->version;
    if (s->has_parts) {
        return model_has_no_stock(r);
    }
    int64_t units = MIN(c->shipped_import.units - s->imported, importable_units(m, sku));
    if (units <= 0) {
        return RESULT_OK;
    }
    if (units > units_on_hand(m, sku)) {
        r->amount = units - units_on_hand(m, sku);
        return RESULT_NOT_ON_HAND;
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (m->first_import_event == 0) {
        m->first_import_event = m->events_next;
    }
    note_shipment(m, m->format >= 10);
    s->imported += units;
    model_move_shelf(m, sku);
    model_add_stock_event(m, EVENT_STOCK_SHIPMENT_IMPORTED, sku)->stock.change = units;
    r->moved_units = units;
    return RESULT_OK;
}

/* ---- units that wait for a restock ---- */

void model_end_to_restock(struct model *m, int part, int64_t units)
{
    units = MIN(units, m->skus[part].to_restock);
    if (units > 0) {
        m->skus[part].to_restock -= units;
        model_move_shelf(m, part);
        m->reached[PATH_TO_RESTOCK_ENDED]++;
    }
}

/* ---- counts ---- */

enum result model_count_on_hand(struct model *m, const struct command *c, int sku, struct reply *r)
{
    struct model_sku *s = &m->skus[sku];
    int64_t difference = c->stock_count.counted - units_on_hand(m, sku) + s->to_restock;
    if (m->awaits_withheld || !model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (s->received + difference > STOCK_MAX) {
        return RESULT_INSUFFICIENT_STOCK;
    }
    int64_t lacking = -difference - MAX(model_available(m, sku), 0);
    if (lacking > 0) {
        s->missing += lacking;
        m->reached[PATH_COUNT_LEAVES_MISSING]++;
    }
    if (difference > 0) {
        model_note_addition(m, sku);
    }
    if (difference != 0) {
        model_move_shelf(m, sku);
    }
    s->received += difference;
    model_end_to_restock(m, sku, s->to_restock);
    s->counted = m->events_next;
    model_watch_stock(m);
    model_add_entry(m, c, sku, STOCK_COUNT, difference, c->stock_count.by, c->stock_count.reason);
    r->amount = difference;
    r->missing_units = s->missing;
    return RESULT_OK;
}

void model_date_write_off(struct model *m, int order, bool ends_order)
{
    struct model_order *o = &m->orders[order];
    bool has_earlier = false;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        has_earlier = has_earlier || o->lines[i].written_off > 0;
    }
    if (knows_shelf(m) && (ends_order || o->rehearsed) && !has_earlier) {
        o->written_off_event = m->events_next;
    }
}

bool model_was_counted(const struct model *m, const struct model_order *o, int sku)
{
    bool are_all_counted = true;
    for (uint32_t i = 0; i < m->skus[sku].parts_count; i++) {
        const struct model_sku *part = &m->skus[m->skus[sku].parts[i]];
        are_all_counted = are_all_counted && part->counted > o->written_off_event;
    }
    return are_all_counted;
}

/* ---- confirmations ---- */

/* The order's own units are the last in the queue of paid ones. A kit lacks as many units as its scarcest part does. */
int64_t model_units_uncovered(struct model *m, const struct model_order *o)
{
    struct model_units explained = {0};
    int64_t total = 0;
    for (uint32_t i = 0; knows_shelf(m) && i < o->lines_count; i++) {
        int sku = o->lines[i].sku;
        int offer = model_offer_of(m, o->sale, sku);
        int64_t oversold = offer >= 0 ? m->sales[o->sale].now.offers[offer].oversell_allowance : 0;
        int64_t units = 0;
        for (uint32_t k = 0; k < m->skus[sku].parts_count; k++) {
            int part = m->skus[sku].parts[k];
            int64_t backorders = model_is_catalogue(m, o->sale)
                                     ? MAX(-m->skus[part].floor, 0)
                                     : oversold * m->skus[sku].takes[part];
            int64_t spare = m->skus[part].received + backorders - model_sold(m, part);
            units = MAX(units, -model_makes(m, sku, part, spare + explained.of[part]));
        }
        units = MIN(units, o->lines[i].quantity - o->lines[i].shipped);
        model_units_add(m, &explained, sku, units);
        total += units;
    }
    m->reached[PATH_CONFIRMED_MISSING] += total > 0;
    return total;
}
