/* The list of losses: its rows and how they are printed. See losses.h. */
#include "tools/ctl/restore/losses.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/reply.h"
#include "proto/format.h"
#include "proto/record/order_id.h"
#include "proto/recovery/restore_key.h"
#include "tools/ctl/core/window.h"

#define RETRY_PAUSE_MS 50

void losses_init(struct losses *l, struct ctl *ctl, struct backup_point backup, bool dry)
{
    *l = (struct losses){.ctl = ctl,
                         .backup = backup,
                         .origin = {.format = FORMAT_SERVED},
                         .dry = dry,
                         .orders = json_object(),
                         .returnable = json_object(),
                         .stock_changes = json_array(),
                         .sale_changes = json_object(),
                         .eligibilities = json_object(),
                         .entries = json_array(),
                         .payments = json_object(),
                         .allowances = json_object(),
                         .oversold = json_object(),
                         .lowered = json_object(),
                         .pruned_shipped = json_object(),
                         .pruned_before = json_object(),
                         .written_off = json_object(),
                         .written_back = json_object(),
                         .departed = json_object(),
                         .ends = json_object(),
                         .counted_first = json_object(),
                         .strays = json_array(),
                         .stray_names = json_object(),
                         .stray_changes = json_array(),
                         .expected = json_array(),
                         .lost_parts = json_object(),
                         .absent = json_object(),
                         .restocking = json_object(),
                         .units = json_object(),
                         .returned = json_object(),
                         .held_back = json_object(),
                         .short_skus = json_object(),
                         .rows = json_array()};
}

void losses_close(struct losses *l)
{
    json_t *const all[] = {
        l->orders,     l->returnable,     l->stock_changes, l->sale_changes, l->eligibilities,
        l->entries,    l->units,          l->held_back,     l->short_skus,   l->rows,
        l->lost_parts, l->absent,         l->payments,      l->allowances,   l->expected,
        l->returned,   l->restocking,     l->strays,        l->stray_names,  l->stray_changes,
        l->lowered,    l->pruned_shipped, l->pruned_before, l->written_off,  l->written_back,
        l->departed,   l->ends,           l->counted_first, l->oversold};
    for (size_t i = 0; i < ARRAY_COUNT(all); i++) {
        json_decref(all[i]);
    }
    free(l->sequences.items);
    text_close(&l->imports);
    known_skus_clear(&l->skus);
}

const char *losses_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

int64_t losses_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

void losses_count(json_t *counts, const char *name, int64_t number)
{
    json_object_set_new(counts, name, json_integer(losses_number(counts, name) + number));
}

json_t *losses_object(json_t *object, const char *name)
{
    if (json_object_get(object, name) == NULL) {
        json_object_set_new(object, name, json_object());
    }
    return json_object_get(object, name);
}

json_t *losses_array(json_t *object, const char *name)
{
    if (json_object_get(object, name) == NULL) {
        json_object_set_new(object, name, json_array());
    }
    return json_object_get(object, name);
}

bool losses_is_action(const json_t *entry, const char *action)
{
    return strcmp(losses_text(entry, "action"), action) == 0;
}

/* ---- events of orders ---- */

bool losses_is_type(const json_t *event, const char *type)
{
    return strcmp(losses_text(event, "type"), type) == 0;
}

bool losses_is_refund(const json_t *event)
{
    return losses_is_type(event, "order.refunded") ||
           losses_is_type(event, "order.partially_refunded");
}

static int by_sequence(const void *a, const void *b)
{
    int64_t x = losses_number(*(const json_t *const *)a, "sequence"),
            y = losses_number(*(const json_t *const *)b, "sequence");
    return (x > y) - (x < y);
}

const json_t **losses_sort_events(const json_t *events)
{
    size_t count = json_array_size(events);
    const json_t **sorted = check_calloc(count + 1, sizeof(json_t *));
    for (size_t i = 0; i < count; i++) {
        sorted[i] = json_array_get(events, i);
    }
    qsort((void *)sorted, count, sizeof(json_t *), by_sequence);
    return sorted;
}

const json_t *losses_last_event(const struct losses *l, const char *order)
{
    const json_t *events = json_object_get(l->orders, order);
    return json_array_get(events, json_array_size(events) - 1);
}

const json_t *losses_find_event(const struct losses *l, const char *order, const char *type)
{
    const json_t *events = json_object_get(l->orders, order);
    for (size_t i = json_array_size(events); i-- > 0;) {
        if (losses_is_type(json_array_get(events, i), type)) {
            return json_array_get(events, i);
        }
    }
    return NULL;
}

const char *losses_first_order(const json_t *event)
{
    const char *status = losses_text(event, "status");
    if (json_object_get(event, "paid_with") != NULL) {
        return losses_text(event, "paid_with");
    }
    bool was_paid = strcmp(status, "paid") == 0 || strcmp(status, "refunded") == 0;
    return was_paid && json_object_get(event, "replaced_by") != NULL ? losses_text(event, "order")
                                                                     : NULL;
}

void losses_write_lines(struct text *t, const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        text_appendf(t, "%s%" PRId64 " x %s", i > 0 ? ", " : "", losses_number(line, "quantity"),
                     losses_text(line, "sku"));
    }
}

/* ---- rows ---- */

void losses_set_action(json_t *row, enum loss_action action)
{
    static const char *const actions[] = {[LOSS_NONE] = "none",
                                          [LOSS_REPLAYED] = "replayed",
                                          [LOSS_HELD_BACK] = "held_back",
                                          [LOSS_MANUAL] = "manual"};
    json_object_set_new(row, "action", json_string(actions[action]));
    json_object_set_new(row, "repeated", action == LOSS_MANUAL ? json_false() : json_null());
}

json_t *losses_add(struct losses *l, const char *kind, const char *id, enum loss_action action,
                   const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *description = json_vsprintf(format, arguments);
    va_end(arguments);
    json_t *row =
        json_pack("{s:s, s:s, s:n, s:n, s:n, s:o, s:n, s:n}", "kind", kind, "id", id, "action",
                  "amount", "currency", "description", description, "command", "release_command");
    CHECK(row != NULL); /* all texts come from JSON, so they are UTF-8 */
    losses_set_action(row, action);
    static const char *const members[] = {"cluster_id", "key", "change", "obstacle"};
    static const char *const lists[] = {"tasks", "requires", "steps", "release_steps",
                                        "deferred_steps"};
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        json_object_set_new(row, members[i], json_null());
    }
    (void)losses_object(row, "details");
    for (size_t i = 0; i < ARRAY_COUNT(lists); i++) {
        (void)losses_array(row, lists[i]);
    }
    json_array_append_new(l->rows, row);
    return row;
}

void losses_describe(json_t *row, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *more = json_vsprintf(format, arguments);
    va_end(arguments);
    CHECK(more != NULL);
    json_object_set_new(
        row, "description",
        json_sprintf("%s%s", losses_text(row, "description"), json_string_value(more)));
    json_decref(more);
}

static void add_details(json_t *row, const char *format, va_list arguments)
{
    json_t *details = json_vpack_ex(NULL, 0, format, arguments);
    CHECK(json_object_update_new(losses_object(row, "details"), details) == 0);
}

void losses_add_details(json_t *row, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add_details(row, format, arguments);
    va_end(arguments);
}

void losses_set_change(json_t *row, const char *change, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add_details(row, format, arguments);
    va_end(arguments);
    json_object_set_new(row, "change", json_string(change));
}

void losses_add_task(json_t *row, const char *task)
{
    json_array_append_new(losses_array(row, "tasks"), json_string(task));
}

void losses_set_obstacle(json_t *row, const char *obstacle)
{
    json_object_set_new(row, "obstacle", json_string(obstacle));
}

void losses_set_money(json_t *row, const json_t *amount, const json_t *currency)
{
    if (json_is_integer(amount) && json_is_string(currency)) {
        ctl_put_money(row, json_integer_value(amount), json_string_value(currency));
    }
}

void losses_set_order(json_t *row, const json_t *last, const json_t *paid)
{
    json_t *order = json_pack(
        "{s:O?, s:O?, s:O?, s:O?, s:O?, s:O?, s:O*, s:O*, s:O*}", "status",
        json_object_get(last, "status"), "user_id", json_object_get(last, "user"), "sale_id",
        json_object_get(last, "sale"), "lines", json_object_get(last, "lines"), "payment_id",
        json_object_get(paid, "payment"), "reference", json_object_get(last, "reference"), "extras",
        json_object_get(last, "extras"), "paid_with", json_object_get(last, "paid_with"),
        "payment_pending", json_object_get(last, "payment_pending"));
    json_object_set_new(row, "order", order);
}

/* ---- commands ---- */

const char *losses_key(const struct losses *l, const char *step, const char *id)
{
    static char key[KEY_SIZE_MAX + 1];
    restore_key_write(key, l->last_index, step, id);
    return key;
}

enum ctl_exit losses_read_refusal(struct losses *l, const struct command *c, struct reply *reply)
{
    Holdfast__GetPlaced body = HOLDFAST__GET_PLACED__INIT;
    Holdfast__Response *response;
    char scope[SCOPE_SIZE_MAX + 1], key[KEY_SIZE_MAX + 1];
    (void)str_copy(scope, sizeof scope, c->scope.len > 0 ? c->scope : STR_LITERAL(CTL_SCOPE));
    (void)str_copy(key, sizeof key, c->key);
    body.scope = scope;
    body.key = key;
    enum ctl_exit rv = ctl_find(l->ctl, ASK(GET_PLACED, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK || response == NULL ||
        reply_decode(reply, response->placed.data, response->placed.len) < 0) {
        *reply = (struct reply){.result = RESULT_OK};
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit losses_submit(struct losses *l, struct command *c, struct reply *reply)
{
    if (l->dry) {
        return losses_read_refusal(l, c, reply);
    }
    /* Many repeated commands can fill the queue of events faster than PostgreSQL empties it. */
    uint64_t deadline_ms = clock_monotonic_ms() + l->ctl->timeout_ms;
    enum ctl_exit rv = ctl_submit_quietly(l->ctl, c, reply);
    while (rv == CTL_OK && result_is_try_again((enum result)reply->result) &&
           clock_monotonic_ms() < deadline_ms) {
        clock_sleep_ms(RETRY_PAUSE_MS);
        rv = ctl_submit_quietly(l->ctl, c, reply);
    }
    l->ctl->has_changed = l->ctl->has_changed || rv == CTL_OK;
    if (rv == CTL_OK && result_is_try_again((enum result)reply->result)) {
        ctl_refused(l->ctl, reply, c);
        rv = CTL_REFUSED;
    }
    return rv;
}

struct command *losses_begin_command(const struct losses *l, struct losses_command *c,
                                     const char *step, const char *id)
{
    restore_key_write(c->key, l->last_index, step, id);
    memset(&c->command, 0, sizeof c->command);
    c->command.scope = STR_LITERAL(CTL_SCOPE);
    c->command.key = str_from(c->key);
    return &c->command;
}

enum ctl_exit losses_submit_together(struct losses *l, struct losses_command *commands,
                                     size_t count)
{
    enum ctl_exit rv = ctl_open(l->ctl);
    struct window_item *items = check_calloc(count, sizeof items[0]);
    for (size_t i = 0; rv == CTL_OK && !l->dry && i < count; i++) {
        struct command *c = &commands[i].command;
        uint8_t encoded[COMMAND_SIZE_MAX];
        if (c->key.len == 0) {
            continue;
        }
        command_set_by(c, str_from(l->ctl->author));
        size_t size = command_encode(c, encoded, sizeof encoded);
        if (size <= sizeof items[i].command) { /* A larger one is sent alone. */
            memcpy(items[i].command, encoded, size);
            items[i].size = size;
        }
        l->ctl->has_changed = true;
    }
    window_send(l->ctl, items, count);
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        commands[i].reply = (struct reply){.result = RESULT_OK};
        if (items[i].has_reply && !result_is_try_again((enum result)items[i].reply.result)) {
            commands[i].reply = items[i].reply;
        } else if (commands[i].command.key.len > 0) {
            rv = losses_submit(l, &commands[i].command, &commands[i].reply);
        }
    }
    free(items);
    return rv;
}

enum ctl_exit losses_find_step(struct ctl *ctl, const char *key, enum step_outcome *outcome)
{
    Holdfast__GetPlaced body = HOLDFAST__GET_PLACED__INIT;
    Holdfast__Response *response;
    struct reply reply;
    body.scope = ctl_lend(CTL_SCOPE);
    body.key = ctl_lend(key);
    body.of_count = true; /* which finds the key of any command */
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_PLACED, &body, CLIENT_TARGET_LEADER), &response);
    *outcome = STEP_UNKNOWN;
    if (response != NULL &&
        reply_decode(&reply, response->placed.data, response->placed.len) >= 0) {
        *outcome = reply.result == RESULT_OK ? STEP_DONE : STEP_REFUSED;
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit losses_find_sku(struct ctl *ctl, const char *id, Holdfast__Response **response)
{
    Holdfast__GetSku body = HOLDFAST__GET_SKU__INIT;
    body.id = ctl_lend(id);
    return ctl_find(ctl, ASK(GET_SKU, &body, CLIENT_TARGET_LEADER), response);
}

enum ctl_exit losses_find_sale(struct losses *l, const char *id, Holdfast__Response **response)
{
    Holdfast__GetSale body = HOLDFAST__GET_SALE__INIT;
    body.id = ctl_lend(id);
    return ctl_find(l->ctl, ASK(GET_SALE, &body, CLIENT_TARGET_LEADER), response);
}

enum ctl_exit losses_find_order(struct losses *l, const char *id, Holdfast__Response **response)
{
    Holdfast__GetOrder body = HOLDFAST__GET_ORDER__INIT;
    (void)order_id_parse(str_from(id), &body.id);
    return ctl_find(l->ctl, ASK(GET_ORDER, &body, CLIENT_TARGET_LEADER), response);
}

/* ---- printing ---- */

static void print_commands(const struct losses *l, const char *member, const char *heading)
{
    struct text line = TEXT_INIT;
    for (size_t i = 0; i < json_array_size(l->rows); i++) {
        const json_t *row = json_array_get(l->rows, i);
        const char *command = losses_text(row, member);
        if (command[0] == '\0') {
            continue;
        }
        if (heading != NULL) {
            fprintf(l->ctl->output.file, "\n%s\n", heading);
            heading = NULL;
        }
        text_clear(&line);
        output_append_harmless(&line, command);
        fprintf(l->ctl->output.file, "  %s\n", text_cstring(&line));
    }
    text_close(&line);
}

#define COLUMNS "kind, id, action, amount:money, currency, description"

void losses_print(const struct losses *l)
{
    if (l->ctl->output.format != OUTPUT_TABLE) {
        ctl_print(l->ctl, COLUMNS ", command, release_command, repeated", json_incref(l->rows));
    } else if (json_array_size(l->rows) > 0) {
        struct output whole = l->ctl->output;
        whole.width = 0; /* no description is cut off */
        output_print(&whole, COLUMNS ", repeated", json_incref(l->rows));
        print_commands(l, "command",
                       "To repeat the changes marked manual, run these commands in this order:");
        print_commands(l, "release_command",
                       "Each of these commands puts the units of a lost order back on sale. Run it "
                       "only if that order will not be shipped:");
    }
}
