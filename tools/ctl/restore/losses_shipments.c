/* The lost shipments. See losses.h.
 *
 * A shipment of an order that the backup has is repeated at once, because the warehouse would otherwise ship it again. That is
 * possible until the order's first lost exchange, won dispute or refund of shipped units. Those are only listed, so the shipments
 * after them are listed too. A refund of unshipped units is no obstacle: it takes the same units before and after a shipment.
 *
 * `order ship --paid-before` leaves an event for every order. Orders that have no other lost event get one row together, and
 * their events are kept as text, because a million JSON objects would not fit into memory. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

#define IMPORTED       "order.shipment_imported"
#define WINDOW_IMPORTS 256
#define KEY_LETTERS    24

/* ---- events ---- */

bool losses_is_shipment(const json_t *event)
{
    return losses_is_type(event, "order.shipped") || losses_is_type(event, "order.unshipped") ||
           losses_is_type(event, IMPORTED);
}

bool losses_is_listed_shipment(const json_t *event)
{
    return losses_is_shipment(event) && json_object_get(event, "is_replayed") == NULL;
}

static int64_t sum_shipped_now(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    int64_t sum = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        sum += losses_number(json_array_get(lines, i), "shipped_now");
    }
    return sum;
}

bool losses_attach_shipment(struct losses *l, const char *order, json_t *event)
{
    l->has_shipments = l->has_shipments || json_object_get(event, "shipment_cause") != NULL;
    if (!losses_is_type(event, "order.updated") ||
        json_object_get(event, "shipment_cause") == NULL) {
        if (json_object_get(l->lowered, order) != NULL) {
            json_object_set(event, "shipment", json_object_get(l->lowered, order));
            json_object_del(l->lowered, order);
        }
        return false;
    }
    json_t *events = json_object_get(l->orders, order);
    if (sum_shipped_now(event) < 0) {
        json_object_set(l->lowered, order, event);
    } else if (json_array_size(events) > 0) {
        json_object_set(json_array_get(events, json_array_size(events) - 1), "shipment", event);
    }
    return true;
}

void losses_take_import(struct losses *l, json_t *event)
{
    json_t *events = json_object_get(l->orders, losses_text(event, "order"));
    l->any = l->has_shipments = true;
    if (events != NULL) {
        size_t at = json_array_size(events);
        while (at > 0 && losses_number(json_array_get(events, at - 1), "sequence") >
                             losses_number(event, "sequence")) {
            at--;
        }
        json_array_insert(events, at, event);
        return;
    }
    const json_t *lines = json_object_get(event, "lines");
    json_t *brief = json_pack("{s:s, s:I}", "order", losses_text(event, "order"), "sequence",
                              (json_int_t)losses_number(event, "sequence"));
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        json_array_append_new(losses_array(brief, "lines"),
                              json_pack("{s:s, s:I}", "sku", losses_text(line, "sku"),
                                        "shipped_now",
                                        (json_int_t)losses_number(line, "shipped_now")));
    }
    char *text = json_dumps(brief, JSON_COMPACT);
    CHECK(text != NULL);
    text_append(&l->imports, text, strlen(text) + 1);
    l->imports_count++;
    free(text);
    json_decref(brief);
}

/* Returns a new array of {sku, quantity}: the units that the event ships, or marks as unshipped. */
static json_t *list_moved_lines(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    json_t *moved = json_array();
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        json_int_t units = llabs(losses_number(line, "shipped_now"));
        if (units > 0) {
            json_array_append_new(
                moved, json_pack("{s:s, s:I}", "sku", losses_text(line, "sku"), "quantity", units));
        }
    }
    return moved;
}

json_t *losses_shipped_lines(const json_t *events)
{
    for (size_t i = json_array_size(events); i-- > 0;) {
        const json_t *event = json_array_get(events, i);
        const json_t *lines = json_object_get(
            losses_is_shipment(event) ? event : json_object_get(event, "shipment"), "lines");
        json_t *shipped = json_array();
        for (size_t k = 0; k < json_array_size(lines); k++) {
            const json_t *line = json_array_get(lines, k);
            if (losses_number(line, "shipped") > 0) {
                json_array_append_new(shipped,
                                      json_pack("{s:s, s:O}", "sku", losses_text(line, "sku"),
                                                "quantity", json_object_get(line, "shipped")));
            }
        }
        if (lines != NULL) {
            return shipped;
        }
        json_decref(shipped);
    }
    return json_array();
}

bool losses_took_shipped_first(const json_t *given, const json_t *placed)
{
    const json_t *lines = json_object_get(json_object_get(given, "shipment"), "lines");
    bool any = false;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        const char *sku = losses_text(line, "sku");
        const json_t *kept = losses_find_line(json_object_get(placed, "shipment"), sku);
        int64_t taken = -losses_number(line, "shipped_now") - losses_number(kept, "shipped_now");
        int64_t left = losses_number(line, "shipped") + losses_number(kept, "shipped_now");
        int64_t returned = losses_number(losses_find_line(given, sku), "refunded_now") -
                           losses_number(losses_find_line(placed, sku), "quantity");
        if (taken < returned && left > 0) {
            return false; /* It took an unshipped unit although a shipped one was left. */
        }
        any = any || taken > 0;
    }
    return any;
}

/* ---- rows ---- */

static bool is_correction(const json_t *event)
{
    return losses_is_type(event, "order.unshipped");
}

static void write_step_name(char out[static 40], const json_t *event)
{
    snprintf(out, 40, "ship-%" PRId64, losses_number(event, "sequence"));
}

static json_t *add_row(struct losses *l, const json_t *event, enum loss_action action)
{
    const char *order = losses_text(event, "order");
    json_t *moved = json_pack("{s:o}", "lines", list_moved_lines(event));
    struct text units = TEXT_INIT;
    losses_write_lines(&units, moved);
    json_t *row =
        losses_add(l, "shipment", order, action, "%s: %s",
                   is_correction(event) ? "marked as unshipped" : "shipped", text_cstring(&units));
    losses_set_change(row, is_correction(event) ? "order.unship" : "order.ship", "{s:O, s:b}",
                      "lines", json_object_get(moved, "lines"), "imported",
                      losses_is_type(event, IMPORTED));
    text_close(&units);
    json_decref(moved);
    return row;
}

static void mark_refused(json_t *row, const struct reply *reply)
{
    losses_set_action(row, LOSS_MANUAL);
    losses_describe(row, "; the cluster has refused to record it again (%s), so correct it by hand",
                    result_code((enum result)reply->result));
    losses_set_obstacle(row, "refused");
    losses_add_task(row, "repeat_by_hand");
}

static void expect_entry(struct losses *l, json_t *row, const json_t *event)
{
    losses_expect(l, row,
                  json_pack("{s:s, s:s}", "action",
                            is_correction(event) ? "order.unship" : "order.ship", "order",
                            losses_text(event, "order")));
}

void losses_list_shipment(struct losses *l, const json_t *event)
{
    const char *order = losses_text(event, "order");
    json_t *row = add_row(l, event, LOSS_MANUAL);
    const json_t *lines = json_object_get(json_object_get(row, "details"), "lines");
    struct text options = TEXT_INIT;
    char step[40];
    write_step_name(step, event);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        text_appendf(&options, "--line=%s=%" PRId64 " ", shell_word(losses_text(line, "sku")),
                     losses_number(line, "quantity"));
    }
    losses_add_order_command(row, is_correction(event) ? "unship" : "ship",
                             losses_find_event(l, order, "order.exchange_placed") != NULL,
                             "%s--idempotency-key %s", text_cstring(&options),
                             losses_key(l, step, order));
    if (!is_correction(event)) {
        losses_describe(row, "; the cluster does not know that yet, so do not ship them again");
    }
    expect_entry(l, row, event);
    text_close(&options);
}

/* ---- what is repeated ---- */

/* The command borrows from the event. */
static void prepare_shipment(const struct losses *l, const json_t *event,
                             struct losses_command *out)
{
    const json_t *lines = json_object_get(event, "lines");
    char step[40];
    write_step_name(step, event);
    struct command *c = losses_begin_command(l, out, step, losses_text(event, "order"));
    c->kind = is_correction(event) ? COMMAND_ORDER_UNSHIP : COMMAND_ORDER_SHIP;
    c->order_ship.is_import = losses_is_type(event, IMPORTED);
    (void)order_id_parse(str_from(losses_text(event, "order")), &c->order_ship.order);
    for (size_t i = 0; i < json_array_size(lines) && i < ORDER_LINES_MAX; i++) {
        const json_t *line = json_array_get(lines, i);
        uint32_t units = (uint32_t)llabs(losses_number(line, "shipped_now"));
        if (units > 0) {
            c->order_ship.lines[c->order_ship.lines_count++] =
                (struct command_line){.sku = str_from(losses_text(line, "sku")), .quantity = units};
        }
    }
}

static enum ctl_exit replay_shipment(struct losses *l, json_t *event)
{
    struct losses_command s = {.reply = {.result = RESULT_OK}};
    prepare_shipment(l, event, &s);
    enum ctl_exit rv = losses_submit(l, &s.command, &s.reply);
    json_t *row = add_row(l, event, LOSS_REPLAYED);
    if (s.reply.result != RESULT_OK) {
        mark_refused(row, &s.reply);
    }
    json_object_set_new(event, "is_replayed", json_true());
    return rv;
}

static bool stops_replay(const json_t *event)
{
    return json_object_get(event, "shipment") != NULL || losses_restores_units(event) ||
           losses_is_type(event, "order.exchanged");
}

enum ctl_exit losses_replay_shipments(struct losses *l, const json_t *events)
{
    size_t end = 0;
    while (end < json_array_size(events) && !stops_replay(json_array_get(events, end))) {
        end++;
    }
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < end; i++) {
        json_t *event = json_array_get(events, i);
        if (!losses_is_shipment(event)) {
            continue;
        }
        rv = replay_shipment(l, event);
        /* Its audit entry must not pass for that of a listed shipment. */
        if (end < json_array_size(events) && !losses_is_type(event, IMPORTED)) {
            json_t *unlisted = json_object();
            expect_entry(l, unlisted, event);
            json_decref(unlisted);
        }
    }
    return rv;
}

/* Repeats the next imports from *next on, and lists those that are refused. */
static enum ctl_exit replay_window(struct losses *l, struct losses_command *window,
                                   const char **next)
{
    json_t *events = json_array();
    size_t count = 0;
    for (; count < WINDOW_IMPORTS && *next < l->imports.data + l->imports.len; count++) {
        json_t *event = json_loads(*next, 0, NULL);
        CHECK(event != NULL);
        json_object_set_new(event, "type", json_string(IMPORTED));
        json_array_append_new(events, event);
        prepare_shipment(l, event, &window[count]);
        *next += strlen(*next) + 1;
    }
    enum ctl_exit rv = losses_submit_together(l, window, count);
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        if (window[i].reply.result != RESULT_OK) {
            mark_refused(add_row(l, json_array_get(events, i), LOSS_MANUAL), &window[i].reply);
        }
    }
    json_decref(events);
    return rv;
}

static enum ctl_exit replay_imports(struct losses *l)
{
    json_t *row = losses_add(l, "shipment", "imported", LOSS_REPLAYED,
                             "the earlier shipments of %zu %s were imported",
                             COUNTED(l->imports_count, "order"));
    losses_set_change(row, "shipments.import", "{s:I}", "orders", (json_int_t)l->imports_count);
    if (l->dry) {
        return CTL_OK;
    }
    struct losses_command *window = check_calloc(WINDOW_IMPORTS, sizeof window[0]);
    const char *next = l->imports.data;
    enum ctl_exit rv = CTL_OK;
    while (rv == CTL_OK && next < l->imports.data + l->imports.len) {
        rv = replay_window(l, window, &next);
    }
    free(window);
    return rv;
}

/* The command states a total, so each run can use a new key. A refusal for lack of units is thus not final: the stock row adds
 * them. */
static enum ctl_exit replay_pruned(struct losses *l, const char *sku, int64_t units)
{
    char key[KEY_LETTERS + 1];
    ctl_random_letters(key, KEY_LETTERS);
    struct command c = {.kind = COMMAND_SHIPPED_IMPORT,
                        .key = str_from(key),
                        .shipped_import = {.sku = str_from(sku),
                                           .units = losses_number(l->pruned_before, sku) + units}};
    struct reply reply = {.result = RESULT_OK};
    enum ctl_exit rv = l->dry ? CTL_OK : losses_submit(l, &c, &reply);
    json_t *row =
        losses_add(l, "shipment", sku, LOSS_REPLAYED,
                   "%" PRId64 " %s of pruned orders counted as shipped", COUNTED(units, "unit"));
    losses_set_change(row, "stock.import-shipped", "{s:I}", "units", (json_int_t)units);
    if (reply.result != RESULT_OK) {
        mark_refused(row, &reply);
    }
    return rv;
}

enum ctl_exit losses_settle_imports(struct losses *l)
{
    enum ctl_exit rv = CTL_OK;
    const char *sku;
    json_t *units;
    json_object_foreach(l->pruned_shipped, sku, units)
    {
        rv = rv == CTL_OK ? replay_pruned(l, sku, json_integer_value(units)) : rv;
    }
    return rv == CTL_OK && l->imports_count > 0 ? replay_imports(l) : rv;
}
