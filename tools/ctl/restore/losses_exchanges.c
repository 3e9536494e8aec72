/* The lost exchanges of paid orders that the backup has, and the refunds of exchanged orders. See losses.h.
 *
 * The restored order still holds what it gave back. So only what an exchange took in addition is held back, and a hand-over
 * holds back nothing. What it restocked counts as a lost delivery, as with a refund, and its command restocks nothing. The
 * stock is therefore right whether or not anybody runs that command. An exchange is only listed, because its events may make a
 * shop ship or send money a second time.
 *
 * The command releases the held-back units and exchanges the order. If the exchange is refused, it takes them off sale again.
 * The new order gets another id than the lost one, which a shell variable passes on to the next exchange. Steps have
 * "creates_order" and "uses_order" for that. Refunds name the first order, whose id stays.
 *
 * The commands follow those of the sales, so they meet the last prices. An exchange at other prices could refund another amount.
 * It gets no command, and nor does anything later in its chain. The exchange of a cart states its prices instead. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/record/order_text.h"
#include "proto/recovery/held_back.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

/* The two events of an exchange. Each is written with the shard of its order, so PostgreSQL can lack one: NULL. */
struct exchange {
    const json_t *given, *placed;
    const char *old_id, *new_id;
    bool is_cart, has_refund;
    json_t *taken;  /* SKU: the units that it took in addition */
    json_t *prices; /* SKU: its price at the exchange, if that changed later; "": the currency */
};

/* The command restocks nothing, so it takes all parts of a new kit, even those that the old order has. */
static void count_units(struct losses *l, struct exchange *x)
{
    json_t *added = json_object(), *value;
    const char *sku;
    losses_count_lines(l, added, x->placed, "quantity", 1);
    losses_count_passed_on(l, added, x->given, x->placed, -1);
    json_object_foreach(added, sku, value)
    {
        int64_t units = json_integer_value(value);
        if (units > 0) {
            losses_count(x->taken, sku, units);
            losses_count(l->held_back, sku, units);
            losses_count(l->units, sku, -units);
        }
    }
    if (losses_is_lost_delivery(x->given)) {
        losses_count_lines(l, l->returned, x->given, "refunded_now", 1);
        losses_count_passed_on(l, l->returned, x->given, x->placed, -1);
    }
    json_decref(added);
}

/* ---- prices ---- */

/* A hand-over of the same units does not depend on prices. */
static bool changes_units(const struct exchange *x)
{
    const json_t *given = json_object_get(x->given, "lines");
    size_t held = 0;
    for (size_t i = 0; i < json_array_size(given); i++) {
        const json_t *line = json_array_get(given, i);
        int64_t units = losses_number(line, "refunded_now");
        held += units > 0 ? 1 : 0;
        if (units !=
            losses_number(losses_find_line(x->placed, losses_text(line, "sku")), "quantity")) {
            return true;
        }
    }
    return held != json_array_size(json_object_get(x->placed, "lines"));
}

/* Appends what a field of the sale (sku "") or of an offer was at the exchange, if its last value is another. */
static void write_if_changed(struct text *t, const struct losses *l, const struct exchange *x,
                             const char *sku, const char *name)
{
    const json_t *changes = json_object_get(l->sale_changes, losses_text(x->placed, "sale"));
    const json_t *then = NULL, *last = NULL;
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        const json_t *field = json_object_get(json_object_get(change, "fields"), name);
        if (field != NULL && strcmp(losses_text(change, "sku"), sku) == 0 &&
            losses_number(change, "sequence") > losses_number(x->placed, "sequence")) {
            then = then != NULL ? then : json_object_get(field, "old");
            last = json_object_get(field, "new");
        }
    }
    if (then == NULL || json_equal(then, last)) {
        return;
    }
    json_object_set_new(x->prices, sku, json_deep_copy(then));
    text_appendf(t, "%s",
                 t->len > 0 ? ", " : "the sale's prices changed after the exchange (at the time, ");
    if (json_is_string(then)) {
        text_appendf(t, "its %s was %s", name, json_string_value(then));
    } else if (json_is_null(then)) {
        text_appendf(t, "%s was not on offer", sku);
    } else {
        text_appendf(t, "%s cost %" PRId64, sku, (int64_t)json_integer_value(then));
    }
}

/* Writes to an empty text why the command would meet other prices than the exchange did, if so. */
static void write_changed_prices(struct text *t, const struct losses *l, const struct exchange *x)
{
    const json_t *wanted = json_object_get(x->placed, "lines"),
                 *given = json_object_get(x->given, "lines");
    write_if_changed(t, l, x, "", "currency");
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        write_if_changed(t, l, x, losses_text(json_array_get(wanted, i), "sku"), "unit_price");
    }
    for (size_t i = 0; i < json_array_size(given); i++) {
        const char *sku = losses_text(json_array_get(given, i), "sku");
        if (losses_number(json_array_get(given, i), "refunded_now") > 0 &&
            losses_find_line(x->placed, sku) == NULL) {
            write_if_changed(t, l, x, sku, "unit_price");
        }
    }
    if (t->len > 0) {
        text_appendf(t, "). The sale must have its latest prices again before selling resumes. "
                        "With the earlier prices set temporarily");
    }
}

/* Moves the row's command into its description, for a person who has removed the obstacle. Scripts find it by the words
 * before it. Its steps become deferred. */
static void withhold_command(json_t *row, const char *obstacle, const char *why)
{
    if (losses_text(row, "command")[0] != '\0') {
        losses_describe(row, "; no command is listed, because %s, this repeats it: %s", why,
                        losses_text(row, "command"));
        json_object_set_new(row, "command", json_null());
        json_object_set(row, "deferred_steps", json_object_get(row, "steps"));
        json_object_set_new(row, "steps", json_array());
        losses_set_obstacle(row, obstacle);
    }
}

/* ---- texts ---- */

/* Whether the new order's last reference or note is another than the command gives it: the old order's last one, or after a
 * hand-over none. */
static bool needs_text(const struct losses *l, const struct exchange *x, const char *name)
{
    bool copies = strcmp(losses_text(x->placed, "user"), losses_text(x->given, "user")) == 0;
    return strcmp(losses_text(losses_last_event(l, x->new_id), name),
                  copies ? losses_text(losses_last_event(l, x->old_id), name) : "") != 0;
}

static bool needs_texts(const struct losses *l, const struct exchange *x)
{
    bool any = false;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        any = any || needs_text(l, x, order_text_rules[i].name);
    }
    return any;
}

static void list_texts(struct losses *l, const struct exchange *x)
{
    json_t *row =
        losses_add(l, "order_change", x->new_id, LOSS_MANUAL, "the reference or note was changed");
    const json_t *last = losses_last_event(l, x->new_id);
    losses_set_change(row, "order.texts", "{s:o, s:o}", "reference",
                      ctl_text_or_null(losses_text(last, "reference")), "note",
                      ctl_text_or_null(losses_text(last, "note")));
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        const char *name = order_text_rules[i].name;
        if (needs_text(l, x, name)) {
            losses_add_order_command(row, "set", true, "--%s=%s", name,
                                     shell_word(losses_text(last, name)));
            losses_expect(l, row,
                          json_pack("{s:s, s:s}", "action", "order.describe", "order", x->new_id));
        }
    }
}

/* ---- closed to the buyer's exchanges ---- */

static bool is_shipped_later(const struct losses *l, const struct exchange *x)
{
    return losses_find_event(l, x->new_id, "order.shipped") != NULL ||
           losses_find_event(l, x->new_id, "order.shipment_imported") != NULL;
}

/* Whether the new order was closed or opened after it had taken over the state of the old one. A shipment closes it anyway. */
static bool needs_closing(const struct losses *l, const struct exchange *x)
{
    return !is_shipped_later(l, x) &&
           json_is_true(json_object_get(losses_last_event(l, x->new_id), "exchanges_closed")) !=
               json_is_true(json_object_get(x->placed, "exchanges_closed"));
}

static void list_closing(struct losses *l, const struct exchange *x)
{
    json_t *row = losses_list_closing(l, losses_last_event(l, x->new_id), true);
    losses_expect(l, row, json_pack("{s:s, s:s}", "action", "order.describe", "order", x->new_id));
}

/* ---- the command ---- */

/* Writes the words that release the held-back units of the exchange's SKU with this number, or take them off sale again. */
static void write_adjustment(struct text *t, const struct losses *l, const struct exchange *x,
                             const char *sku, size_t number, bool release)
{
    char step[32];
    snprintf(step, sizeof step, "%s-%zu", release ? "release" : "retake", number);
    text_clear(t);
    text_appendf(
        t, "sku adjust%s --reason '" HELD_BACK_RELEASE "%s' --idempotency-key %s -- %s %s%" PRId64,
        release ? "" : " --yes", x->new_id, losses_key(l, step, x->new_id), shell_word(sku),
        release ? "" : "-", losses_number(x->taken, sku));
}

/* currency: see money_spell. */
static void write_lines(struct text *t, const struct exchange *x, const char *currency)
{
    const json_t *lines = json_object_get(x->placed, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        text_appendf(t, " --line=%s=%" PRId64, shell_word(losses_text(line, "sku")),
                     losses_number(line, "quantity"));
        if (x->is_cart) {
            char price[MONEY_TEXT_SIZE];
            text_appendf(t, " --price=%s=%s", shell_word(losses_text(line, "sku")),
                         money_spell(losses_number(line, "unit_price"), currency, price));
        }
    }
}

/* Adds the step of the exchange itself, and appends it to the shell command t. */
static void add_exchange(json_t *row, struct text *t, const struct losses *l,
                         const struct exchange *x)
{
    const char *user = losses_text(x->placed, "user");
    struct text lines = TEXT_INIT, options = TEXT_INIT;
    write_lines(&lines, x, nullptr);
    if (strcmp(user, losses_text(x->given, "user")) != 0) {
        text_appendf(&options, " --user=%s", shell_word(user));
    }
    if (!x->is_cart || !x->has_refund) {
        text_appendf(&options, " --waive-difference");
    }
    text_appendf(&options,
                 losses_took_shipped_first(x->given, x->placed) ? " --shipped" : " --unshipped");
    text_appendf(&options, " --no-restock --idempotency-key %s",
                 losses_refund_key(l, x->given, "exchange", x->new_id));
    json_t *step = losses_add_step(row, "steps", "order exchange %s%s%s", x->old_id,
                                   text_cstring(&lines), options.data);
    json_object_set_new(step, "creates_order", json_string(x->new_id));

    bool is_followed = losses_find_event(l, x->new_id, "order.exchanged") != NULL ||
                       needs_texts(l, x) || needs_closing(l, x) || is_shipped_later(l, x) ||
                       losses_find_event(l, x->new_id, "order.unshipped") != NULL;
    if (is_followed) {
        text_appendf(t, "order_%s=$(", x->new_id);
    }
    if (losses_find_event(l, x->old_id, "order.exchange_placed") != NULL) {
        json_object_set_new(step, "uses_order", json_string(x->old_id));
        text_appendf(t, "holdfastctl order exchange " LOSSES_NEW_ID, x->old_id);
    } else {
        text_appendf(t, "holdfastctl order exchange %s", x->old_id);
    }
    write_lines(t, x, losses_text(x->placed, "currency"));
    text_appendf(t, "%s%s", options.data, is_followed ? " -o plain)" : "");
    text_close(&lines);
    text_close(&options);
}

static void set_command(json_t *row, const struct losses *l, const struct exchange *x)
{
    struct text t = TEXT_INIT, undo = TEXT_INIT, words = TEXT_INIT;
    const json_t *units;
    const char *sku;
    size_t number = 0;
    json_object_foreach(x->taken, sku, units)
    {
        write_adjustment(&words, l, x, sku, ++number, true);
        json_t *step = losses_add_step(row, "steps", "%s", words.data);
        text_appendf(&t, "holdfastctl %s && ", words.data);
        write_adjustment(&words, l, x, sku, number, false);
        json_object_set_new(step, "undo", losses_make_step(words.data));
        text_appendf(&undo, "holdfastctl %s; ", words.data);
    }
    if (number == 0) {
        add_exchange(row, &t, l, x);
    } else {
        text_appendf(&t, "{ ");
        add_exchange(row, &t, l, x);
        text_appendf(&t, " || { %sfalse; }; }", text_cstring(&undo));
    }
    json_object_set_new(row, "command", json_string(text_cstring(&t)));
    text_close(&t);
    text_close(&undo);
    text_close(&words);
}

/* ---- rows ---- */

/* The units that the old order gave back, with their prices in that order. */
static json_t *list_given_lines(const json_t *given)
{
    json_t *lines = losses_refunded_lines(given);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *line = json_array_get(lines, i);
        const json_t *original = losses_find_line(given, losses_text(line, "sku"));
        json_object_set(line, "unit_price", json_object_get(original, "unit_price"));
    }
    return lines;
}

static void set_exchange_change(json_t *row, const struct exchange *x)
{
    losses_set_change(row, "order.exchange", "{s:s, s:O?, s:o?, s:O, s:b}", "replaces", x->old_id,
                      "previous_user_id", json_object_get(x->given, "user"), "lines",
                      x->given != NULL ? list_given_lines(x->given) : NULL, "held_back", x->taken,
                      "depends_on_prices", !x->is_cart && changes_units(x));
    losses_add_details(row, "{s:O?}", "earlier_currency", json_object_get(x->prices, ""));
    json_object_del(x->prices, "");
    losses_add_details(row, "{s:O}", "earlier_prices", x->prices);
    if (x->given == NULL) {
        losses_set_obstacle(row, "old_order_unknown");
        losses_add_task(row, "repeat_by_hand");
    }
}

/* difference: the refund that the exchange made, or NULL. Returns whether its row has a command. */
static bool list_exchange(struct losses *l, const json_t *placed, const json_t *difference,
                          bool is_cart)
{
    struct exchange x = {.placed = placed,
                         .old_id = losses_text(placed, "replaces"),
                         .new_id = losses_text(placed, "order"),
                         .is_cart = is_cart,
                         .has_refund = difference != NULL,
                         .taken = json_object(),
                         .prices = json_object()};
    struct text t = TEXT_INIT;
    x.given = losses_find_event(l, x.old_id, "order.exchanged");
    count_units(l, &x);
    text_appendf(&t, "order %s was exchanged for an order of user %s: ", x.old_id,
                 losses_text(placed, "user"));
    losses_write_lines(&t, placed);
    json_t *row = losses_add(
        l, "exchange", x.new_id, LOSS_MANUAL, "%s%s%s%s", text_cstring(&t),
        json_object_size(x.taken) > 0 ? "; its new units are held back" : "",
        difference != NULL ? "; the difference was refunded" : "",
        x.given == NULL ? "; PostgreSQL has no record of the units that the old order returned"
                        : "");
    losses_set_money(row, json_object_get(difference, "refunded_now"),
                     json_object_get(difference, "currency"));
    losses_set_order(row, placed, NULL);
    text_clear(&t);
    if (x.given != NULL) {
        set_command(row, l, &x);
        losses_expect(l, row,
                      json_pack("{s:s, s:s}", "action", "order.exchange", "order", x.old_id));
        if (!x.is_cart && changes_units(&x)) {
            write_changed_prices(&t, l, &x);
        }
        if (needs_texts(l, &x)) {
            list_texts(l, &x);
        }
        if (needs_closing(l, &x)) {
            list_closing(l, &x);
        }
    }
    if (t.len > 0) {
        withhold_command(row, "prices_changed", text_cstring(&t));
    }
    set_exchange_change(row, &x);
    losses_add_details(row, "{s:O?}", "refunded_total",
                       json_object_get(difference, "refunded_amount"));
    text_close(&t);
    json_decref(x.taken);
    json_decref(x.prices);
    return losses_text(row, "command")[0] != '\0';
}

/* Returns whether the other half is there, so that no row is needed. */
static bool list_half_exchange(struct losses *l, const json_t *given)
{
    const char *new_id = losses_text(given, "replaced_by");
    if (losses_find_event(l, new_id, "order.exchange_placed") == NULL) {
        json_t *row = losses_add(
            l, "exchange", new_id, LOSS_MANUAL,
            "order %s of %s was exchanged, but PostgreSQL has no record of the new order: "
            "find out what it contained, and repeat the exchange with 'order exchange' "
            "before selling resumes",
            losses_text(given, "order"), losses_text(given, "user"));
        losses_set_change(row, "order.exchange", "{s:s, s:s, s:o}", "replaces",
                          losses_text(given, "order"), "previous_user_id",
                          losses_text(given, "user"), "lines", list_given_lines(given));
        losses_set_obstacle(row, "new_order_unknown");
        losses_add_task(row, "repeat_by_hand");
        return false;
    }
    return true;
}

static int64_t price_of(const json_t *event, const char *member)
{
    const json_t *lines = json_object_get(event, "lines");
    int64_t price = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        price += losses_number(line, member) * losses_number(line, "unit_price");
    }
    return price;
}

/* Whether the next event of a chain is a refund that the same command made: the difference after an exchange for cheaper
 * units, or the units after the money. The refund's reason alone cannot tell, because an erasure removes it. */
static bool is_second_half(const struct losses *l, const json_t *event, const json_t *next)
{
    bool of_units = json_object_get(next, "paid_with") != NULL;
    if (!losses_is_refund(next) ||
        losses_number(next, "log_index") != losses_number(event, "log_index")) {
        return false;
    }
    if (losses_is_refund(event)) {
        return of_units && json_object_get(event, "paid_with") == NULL;
    }
    const json_t *given = losses_find_event(l, losses_text(event, "replaces"), "order.exchanged");
    const char *reason = losses_text(next, "reason");
    return !of_units && losses_is_type(event, "order.exchange_placed") &&
           (reason[0] == '\0' || strcmp(reason, "exchange") == 0) &&
           price_of(given, "refunded_now") > price_of(event, "quantity");
}

static void list_chain(struct losses *l, const char *first, const json_t *unsorted, bool is_cart)
{
    const json_t **events = losses_sort_events(unsorted);
    bool is_whole = true; /* every exchange so far has a command */
    for (size_t i = 0; events[i] != NULL; i++) {
        const json_t *event = events[i];
        const json_t *second = is_second_half(l, event, events[i + 1]) ? events[++i] : NULL;
        size_t row = json_array_size(l->rows);
        if (losses_is_type(event, "order.exchange_placed")) {
            is_whole = list_exchange(l, event, second, is_cart) && is_whole;
        } else if (losses_is_type(event, "order.exchanged")) {
            is_whole = list_half_exchange(l, event) && is_whole;
        } else if (losses_is_refund(event)) {
            losses_list_refund(l, first, event, second != NULL ? second : event, true);
        } else if (losses_is_listed_shipment(event)) {
            losses_list_shipment(l, event);
        }
        for (; !is_whole && row < json_array_size(l->rows); row++) {
            withhold_command(json_array_get(l->rows, row), "earlier_exchange",
                             "an earlier exchange has no command either. After that exchange, "
                             "in the same shell");
        }
    }
    free((void *)events);
}

enum ctl_exit losses_list_exchanges(struct losses *l)
{
    json_t *chains = json_object(), *events;
    const char *id;
    json_object_foreach(l->orders, id, events)
    {
        const json_t *last = losses_last_event(l, id);
        const char *first = losses_first_order(last);
        if (first == NULL || json_object_get(l->absent, first) != NULL ||
            json_object_get(last, "rehearsal") != NULL) {
            continue;
        }
        json_array_extend(losses_array(chains, first), events);
    }
    enum ctl_exit rv = CTL_OK;
    json_object_foreach(chains, id, events)
    {
        Holdfast__Response *sale = NULL;
        rv = losses_find_sale(l, losses_text(json_array_get(events, 0), "sale"), &sale);
        if (rv != CTL_OK) {
            break;
        }
        list_chain(l, id, events, sale != NULL && sale->sales->items[0]->catalogue);
        ctl_free(sale);
    }
    json_decref(chains);
    return rv;
}
