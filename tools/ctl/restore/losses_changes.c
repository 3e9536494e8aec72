/* The losses of changes to sales, and of what only the audit log knows. See losses.h. None of them is repeated automatically,
 * because a restore to an earlier time may be meant to undo it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

#define UTF8_CHARACTER_SIZE_MAX 4

/* ---- sales ---- */

/* The last value of each field that changed. */
struct sale_loss {
    const char *id;
    json_t *fields;
    json_t *offers;                /* SKU: its fields */
    const Holdfast__Sale *present; /* NULL: the backup does not have the sale */
    bool is_backdated; /* its new closing time has passed, so the sale must be closed first */
};

static void fold_change(struct sale_loss *s, const json_t *change)
{
    const char *sku = losses_text(change, "sku"), *name;
    json_t *to = sku[0] != '\0' ? losses_object(s->offers, sku) : s->fields, *field;
    json_object_foreach(json_object_get(change, "fields"), name, field)
    {
        json_object_set(to, name, json_object_get(field, "new"));
    }
}

static const Holdfast__Offer *find_offer(const Holdfast__Sale *sale, const char *sku)
{
    for (size_t i = 0; sale != NULL && i < sale->n_offers; i++) {
        if (strcmp(sale->offers[i]->sku, sku) == 0) {
            return sale->offers[i];
        }
    }
    return NULL;
}

static void write_offer(struct text *t, const struct sale_loss *s, const char *sku,
                        const json_t *fields, const char *currency)
{
    const Holdfast__Offer *present = find_offer(s->present, sku);
    const json_t *price = json_object_get(fields, "unit_price");
    if (json_is_null(price) || (price == NULL && present == NULL)) {
        if (present != NULL) {
            text_appendf(t, " --remove-offer=%s", shell_word(sku));
        }
        return;
    }
    char spelled[MONEY_TEXT_SIZE];
    int64_t amount = price != NULL ? json_integer_value(price) : present->unit_price;
    text_appendf(t, " --offer=%s=%s", shell_word(sku), money_spell(amount, currency, spelled));
    if (json_object_get(fields, "units_per_order_max") != NULL) {
        text_appendf(t, ",max=%" PRId64, losses_number(fields, "units_per_order_max"));
    }
    if (json_object_get(fields, "oversell_allowance") != NULL) {
        text_appendf(t, ",oversell=%" PRId64, losses_number(fields, "oversell_allowance"));
    }
}

static bool offers_short_sku(const struct losses *l, const struct sale_loss *s)
{
    const char *sku;
    json_t *units;
    json_object_foreach(l->short_skus, sku, units)
    {
        if (json_is_true(json_object_get(s->fields, "catalogue")) ||
            json_object_get(s->offers, sku) != NULL || find_offer(s->present, sku) != NULL) {
            return true;
        }
    }
    return false;
}

/* Lost pre-orders have used up a part of the oversell allowance, which the restored SKU cannot record. Returns
 * whether the sale has an allowance to lower. */
static bool lower_allowance(const struct losses *l, struct sale_loss *s, const char *sku,
                            int64_t units)
{
    const Holdfast__Offer *present = find_offer(s->present, sku);
    const json_t *changed = json_object_get(json_object_get(s->offers, sku), "oversell_allowance");
    const json_t *restored = json_object_get(json_object_get(l->allowances, s->id), sku);
    int64_t allowance = present != NULL ? present->oversell_allowance : 0;
    if (changed != NULL || restored != NULL) {
        allowance = json_integer_value(changed != NULL ? changed : restored);
    }
    if (allowance == 0) {
        return false;
    }
    json_object_set_new(losses_object(s->offers, sku), "oversell_allowance",
                        json_integer(allowance > units ? allowance - units : 0));
    return true;
}

/* `sale put` can refuse a new free offer unless it is told whether free orders wait. */
static void state_free_orders(json_t *definition, const struct sale_loss *s)
{
    const char *sku;
    json_t *fields;
    json_object_foreach(s->offers, sku, fields)
    {
        const json_t *price = json_object_get(fields, "unit_price");
        if (json_is_integer(price) && json_integer_value(price) == 0 &&
            json_object_get(definition, "free_orders_wait") == nullptr) {
            json_object_set_new(
                definition, "free_orders_wait",
                json_boolean(s->present != nullptr && s->present->free_orders_wait));
        }
    }
}

/* Sets the row's command to the `sale put` that restores the definition, if that changed. */
static void add_definition(json_t *row, const struct sale_loss *s)
{
    struct text offers = TEXT_INIT, typed = TEXT_INIT;
    const char *currency = json_string_value(json_object_get(s->fields, "currency"));
    if (currency == nullptr && s->present != nullptr) {
        currency = s->present->currency;
    }
    json_t *definition = json_copy(s->fields), *fields;
    const char *sku;
    json_object_del(definition, "paused");
    json_object_del(definition, "closed");
    json_object_del(definition, "drawn");
    if (s->is_backdated) {
        json_object_del(definition, "closes_at");
    }
    state_free_orders(definition, s);
    json_object_foreach(s->offers, sku, fields)
    {
        write_offer(&offers, s, sku, fields, nullptr);
        write_offer(&typed, s, sku, fields, currency);
    }
    if (json_object_size(definition) > 0) {
        char *json = json_dumps(definition, JSON_COMPACT);
        CHECK(json != NULL);
        json_object_set_new(row, "command",
                            json_sprintf("printf %%s %s | holdfastctl sale put --file -%s -- %s",
                                         shell_word(json), text_cstring(&typed),
                                         shell_word(s->id)));
        free(json);
        json_t *step = losses_add_step(row, "steps", "sale put --file -%s -- %s",
                                       text_cstring(&offers), shell_word(s->id));
        json_object_set(step, "input", definition);
    } else if (offers.len > 0) {
        json_object_set_new(
            row, "command",
            json_sprintf("holdfastctl sale put%s -- %s", text_cstring(&typed), shell_word(s->id)));
        losses_add_step(row, "steps", "sale put%s -- %s", text_cstring(&offers), shell_word(s->id));
    }
    json_decref(definition);
    text_close(&typed);
    text_close(&offers);
}

static void add_control(struct losses *l, json_t *row, const char *sale, const char *verb)
{
    losses_add_details(row, "{s:s}", "control", verb);
    losses_add_command(row, "command", "sale %s%s -- %s", verb,
                       strcmp(verb, "close") == 0 ? " --yes" : "", shell_word(sale));
    losses_expect(l, row, json_pack("{s:s+, s:s}", "action", "sale.", verb, "about", sale));
}

/* The reopening comes first, because a closed sale cannot be changed. */
static void list_reopening(struct losses *l, const struct sale_loss *s, const char *by)
{
    if (json_is_false(json_object_get(s->fields, "closed")) && s->present != NULL &&
        s->present->phase == SALE_CLOSED) {
        const char *closes = losses_text(s->fields, "closes_at");
        json_t *row = losses_add(l, "sale", s->id, LOSS_MANUAL, "reopened by %s", by);
        losses_set_change(row, "sale.reopen", "{s:s, s:o}", "by", by, "closes_at",
                          ctl_text_or_null(closes));
        losses_add_command(row, "command", "sale reopen%s%s -- %s",
                           closes[0] != '\0' ? " --closes=" : "", closes, shell_word(s->id));
    }
}

static void describe_changes(struct text *t, const struct sale_loss *s, const char *by)
{
    const char *name, *separator = ": ";
    json_t *value;
    text_appendf(t, "%s by %s", s->present == NULL ? "created" : "changed", by);
    if (s->present == NULL) {
        return;
    }
    json_object_foreach(s->fields, name, value)
    {
        text_appendf(t, "%s%s", separator, name);
        separator = ", ";
    }
    json_object_foreach(s->offers, name, value)
    {
        text_appendf(t, "%sthe offer of %s", separator, name);
        separator = ", ";
    }
}

static json_t *add_sale_row(struct losses *l, const struct sale_loss *s, const char *description)
{
    const json_t *paused = json_object_get(s->fields, "paused");
    json_t *row = losses_add(l, "sale", s->id, LOSS_MANUAL, "%s", description);
    losses_set_change(row, "sale.put", "{s:b, s:O, s:O, s:n}", "created", s->present == NULL,
                      "fields", s->fields, "offers", s->offers, "control");
    add_definition(row, s);
    if (losses_text(row, "command")[0] != '\0') {
        losses_expect(l, row, json_pack("{s:s, s:s}", "action", "sale.put", "about", s->id));
    }
    if (s->is_backdated) {
        add_control(l, row, s->id, "close");
        losses_add_command(row, "command", "sale put --closes=%s -- %s",
                           losses_text(s->fields, "closes_at"), shell_word(s->id));
    } else if (json_is_true(json_object_get(s->fields, "closed"))) {
        add_control(l, row, s->id, "close");
    } else if (json_is_true(paused) || offers_short_sku(l, s)) {
        add_control(l, row, s->id, "pause");
    } else if (json_is_false(paused) && s->present != NULL) {
        add_control(l, row, s->id, "resume");
    }
    /* A draw has a row of its own, if the old cluster had an audit log. */
    if (losses_text(row, "command")[0] == '\0' &&
        l->origin.format >= command_kind_format(COMMAND_NOTE)) {
        losses_set_action(row, LOSS_NONE);
    }
    return row;
}

static bool is_backdated(const struct sale_loss *s, int64_t now_ms)
{
    int64_t closes_ms = 0;
    return s->present->phase != SALE_CLOSED &&
           clock_parse_rfc3339(str_from(losses_text(s->fields, "closes_at")), &closes_ms) == 0 &&
           closes_ms <= now_ms;
}

static enum ctl_exit list_sale(struct losses *l, const char *id, const json_t *changes)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sale(l, id, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    struct sale_loss s = {.id = id,
                          .fields = json_object(),
                          .offers = json_object(),
                          .present = response != NULL ? response->sales->items[0] : NULL};
    struct text description = TEXT_INIT;
    const char *by = "", *sku;
    json_t *units;
    bool is_lowered = false;
    for (size_t i = 0; i < json_array_size(changes); i++) {
        fold_change(&s, json_array_get(changes, i));
        by = losses_text(json_array_get(changes, i), "by");
    }
    s.is_backdated = response != NULL && is_backdated(&s, response->time_ms);
    if (json_array_size(changes) > 0) {
        list_reopening(l, &s, by);
        describe_changes(&description, &s, by);
    }
    json_object_foreach(l->short_skus, sku, units)
    {
        is_lowered = lower_allowance(l, &s, sku, json_integer_value(units)) || is_lowered;
    }
    if (is_lowered) {
        text_appendf(
            &description,
            "%slost pre-orders have used its oversell allowance, which the command lowers; "
            "to continue the sale afterwards, run: holdfastctl sale resume -- %s",
            description.len > 0 ? "; " : "", shell_word(id));
    }
    if (description.len > 0) {
        json_t *row = add_sale_row(l, &s, description.data);
        losses_add_details(row, "{s:o, s:b}", "by", ctl_text_or_null(by), "lowers_allowance",
                           is_lowered);
        if (is_lowered) {
            losses_add_step(row, "deferred_steps", "sale resume -- %s", shell_word(id));
        }
    }
    text_close(&description);
    json_decref(s.fields);
    json_decref(s.offers);
    ctl_free(response);
    return CTL_OK;
}

/* ---- what only the audit log knows ---- */

static const char *advise(const json_t *entry)
{
    if (losses_is_action(entry, "person.erase")) {
        return "; the restore brought the person's data back: after selling has resumed, repeat "
               "user erase with the name from your own records";
    }
    if (losses_is_action(entry, "sale.clear")) {
        return "; first run the refund rows of its orders, or their units are restocked twice";
    }
    if (losses_is_action(entry, "sale.draw")) {
        return "; if the backup is older than the end of the entries, run the command after "
               "selling has resumed";
    }
    return "";
}

/* Whether the sale was created as a rehearsal, or turned into one, after the backup. The cluster then has nothing to clear. */
static bool is_new_rehearsal(const struct losses *l, const char *sale)
{
    const json_t *changes = json_object_get(l->sale_changes, sale);
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *fields = json_object_get(json_array_get(changes, i), "fields");
        const json_t *field = json_object_get(fields, "rehearsal");
        if (field != NULL) {
            return json_is_true(json_object_get(field, "new"));
        }
    }
    return false;
}

/* An entry sku.put that sets a floor has the text "floor -50; Mug". Returns false if this one only has a title.
 * A title of that form from before data format 9 is taken for a floor, because a lost raise need not leave an audit entry. */
static bool read_floor(const json_t *entry, int64_t *floor, const char **title)
{
    static const char prefix[] = "floor ";
    const char *text = losses_text(entry, "reason");
    char *end, canonical[32];
    if (strncmp(text, prefix, strlen(prefix)) != 0) {
        return false;
    }
    *floor = strtoll(text + strlen(prefix), &end, 10);
    *title = *end != '\0' ? end + strlen("; ") : end;
    int size = snprintf(canonical, sizeof canonical, "%s%" PRId64, prefix, *floor);
    return size == end - text && (*end == '\0' || strncmp(end, "; ", strlen("; ")) == 0);
}

/* An entry that sets no floor has only the title, unless that looks like a floor: "floor kept; floor 3". */
static void add_title_command(json_t *row, const json_t *entry)
{
    static const char prefix[] = "floor kept; ";
    const char *text = losses_text(entry, "reason");
    bool has_prefix = strncmp(text, prefix, strlen(prefix)) == 0;
    const char *title = has_prefix ? text + strlen(prefix) : text;
    if (has_prefix && strlen(text) > REASON_SIZE_MAX - UTF8_CHARACTER_SIZE_MAX) {
        losses_describe(row, "; the audit entry may have cut off the end of its title");
    }
    if (has_prefix) {
        losses_add_details(row, "{s:s}", "title", title);
    }
    losses_add_command(row, "command", "sku put --title=%s -- %s", shell_word(title),
                       shell_word(losses_text(entry, "about")));
}

static void add_sku_command(json_t *row, const json_t *entry)
{
    const char *sku = losses_text(entry, "about"), *text = losses_text(entry, "reason"), *title;
    int64_t floor;
    if (!read_floor(entry, &floor, &title)) {
        add_title_command(row, entry);
        return;
    }
    /* The floor can have pushed the end of the title out of the entry. A text is cut between characters. */
    bool is_cut = strlen(text) > REASON_SIZE_MAX - UTF8_CHARACTER_SIZE_MAX;
    losses_describe(row, "; its floor is %" PRId64, floor);
    losses_add_details(row, "{s:I, s:s?}", "floor", (json_int_t)floor, "title",
                       is_cut ? NULL : title);
    if (is_cut) {
        losses_describe(row,
                        "; the command keeps the title, which the audit entry may have cut off: %s",
                        title);
    }
    losses_add_command(row, "command", "sku put%s%s --floor=%" PRId64 " -- %s",
                       is_cut ? "" : " --title=", is_cut ? "" : shell_word(title), floor,
                       shell_word(sku));
}

static void set_entry_change(json_t *row, const json_t *entry)
{
    const char *action = losses_text(entry, "action"), *reason = losses_text(entry, "reason");
    losses_set_change(row, action, "{s:s}", "by", losses_text(entry, "by"));
    if (strcmp(action, "sku.put") == 0) {
        losses_add_details(row, "{s:s, s:i, s:[]}", "title", reason, "parts_count", 0, "parts");
    } else if (strcmp(action, "person.erase") != 0 && strcmp(action, "format.raise") != 0) {
        losses_add_details(row, "{s:s}", "sale_id", losses_text(entry, "about"));
    }
    if (strcmp(action, "sale.draw") == 0) {
        losses_add_details(row, "{s:s}", "value", reason);
    }
}

static void list_entry(struct losses *l, const json_t *entry)
{
    const char *action = losses_text(entry, "action"), *reason = losses_text(entry, "reason");
    const char *about = losses_text(entry, "about"), *user = losses_text(entry, "user");
    bool puts_sku = strcmp(action, "sku.put") == 0;
    const json_t *kit = puts_sku ? json_object_get(l->lost_parts, about) : NULL;
    if (kit == entry || json_is_true(kit)) {
        return; /* it has a row; if that has no command, this one would create it without parts */
    }
    if (losses_is_repeated_raise(entry)) {
        return;
    }
    if (strcmp(action, "sale.clear") == 0 && is_new_rehearsal(l, about)) {
        return;
    }
    json_t *row = losses_add(l, "staff_change", user[0] != '\0' ? user : about, LOSS_MANUAL,
                             "%s by %s%s", action, losses_text(entry, "by"), advise(entry));
    set_entry_change(row, entry);
    losses_expect(l, row,
                  json_pack("{s:s, s:s, s:s, s:s}", "action", action, "about", about, "user", user,
                            "reason", reason));
    if (puts_sku && losses_number(entry, "amount") > 0) {
        (void)losses_add_kit_command(l, row, entry);
    } else if (puts_sku) {
        add_sku_command(row, entry);
    } else if (strcmp(action, "sale.draw") == 0) {
        losses_add_command(row, "command", "sale draw --yes -- %s %s", shell_word(about),
                           shell_word(reason));
    } else if (strcmp(action, "sale.clear") == 0) {
        losses_add_command(row, "command", "sale clear --yes -- %s", shell_word(about));
    } else if (strcmp(action, "line.leave") == 0) {
        losses_add_command(row, "command", "line leave -- %s %s", shell_word(about),
                           shell_word(user));
    } else {
        losses_add_task(row, "repeat_by_hand");
    }
}

/* A sale may offer a new SKU. Clearing a rehearsal pauses it, and only then can it become the real sale. */
static bool precedes_sales(const json_t *entry)
{
    return losses_is_action(entry, "sku.put") || losses_is_action(entry, "sale.clear");
}

static void list_entries(struct losses *l, bool before_sales)
{
    for (size_t i = 0; i < json_array_size(l->entries); i++) {
        const json_t *entry = json_array_get(l->entries, i);
        if (precedes_sales(entry) != before_sales || losses_is_access(entry)) {
            continue;
        }
        if (strncmp(losses_text(entry, "action"), "webhook.", strlen("webhook.")) == 0) {
            losses_list_webhook(l, entry);
        } else {
            list_entry(l, entry);
        }
    }
}

enum ctl_exit losses_list_changes(struct losses *l)
{
    const char *id;
    json_t *value;
    list_entries(l, true);
    enum ctl_exit rv = CTL_OK;
    json_object_foreach(l->sale_changes, id, value)
    {
        rv = rv == CTL_OK ? list_sale(l, id, value) : rv;
    }
    json_object_foreach(l->eligibilities, id, value)
    {
        rv = rv == CTL_OK ? losses_settle_eligibility(l, id, value) : rv;
    }
    list_entries(l, false);
    return rv;
}
