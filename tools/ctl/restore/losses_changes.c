/* The losses of changes to sales, eligibilities, the denylist and credentials. See losses.h. None of them is repeated
 * automatically, because a restore to an earlier time may be meant to undo it. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

/* ---- sales ---- */

/* The last value of each field that changed. */
struct sale_loss {
    const char *id;
    json_t *fields;
    json_t *offers;                /* SKU: its fields */
    const Holdfast__Sale *present; /* NULL: the backup does not have the sale */
};

static void fold_change(struct sale_loss *s, const json_t *change)
{
    const char *sku = losses_text(change, "sku"), *name;
    json_t *to = s->fields, *field;
    if (sku[0] != '\0') {
        if (json_object_get(s->offers, sku) == NULL) {
            json_object_set_new(s->offers, sku, json_object());
        }
        to = json_object_get(s->offers, sku);
    }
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
                        const json_t *fields)
{
    const Holdfast__Offer *present = find_offer(s->present, sku);
    const json_t *price = json_object_get(fields, "unit_price");
    if (json_is_null(price) || (price == NULL && present == NULL)) {
        if (present != NULL) {
            text_appendf(t, " --remove-offer=%s", shell_word(sku));
        }
        return;
    }
    text_appendf(t, " --offer=%s=%" PRId64, shell_word(sku),
                 price != NULL ? (int64_t)json_integer_value(price) : present->unit_price);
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
        if (json_object_get(s->offers, sku) != NULL || find_offer(s->present, sku) != NULL) {
            return true;
        }
    }
    return false;
}

/* Sets the row's command to the `sale put` that restores the definition, if that changed. */
static void add_definition(json_t *row, const struct sale_loss *s)
{
    struct text offers = TEXT_INIT;
    json_t *definition = json_copy(s->fields), *fields;
    const char *sku;
    json_object_del(definition, "paused");
    json_object_del(definition, "closed");
    json_object_del(definition, "drawn");
    json_object_foreach(s->offers, sku, fields)
    {
        write_offer(&offers, s, sku, fields);
    }
    if (json_object_size(definition) > 0) {
        char *json = json_dumps(definition, JSON_COMPACT);
        CHECK(json != NULL);
        json_object_set_new(row, "command",
                            json_sprintf("printf %%s %s | holdfastctl sale put --file -%s -- %s",
                                         shell_word(json), text_cstring(&offers),
                                         shell_word(s->id)));
        free(json);
    } else if (offers.len > 0) {
        losses_add_command(row, "command", "sale put%s -- %s", text_cstring(&offers),
                           shell_word(s->id));
    }
    json_decref(definition);
    text_close(&offers);
}

static void add_sale_row(struct losses *l, const struct sale_loss *s, const char *by)
{
    const json_t *closed = json_object_get(s->fields, "closed");
    const json_t *paused = json_object_get(s->fields, "paused");
    bool is_closed = s->present != NULL && s->present->phase == SALE_CLOSED;
    struct text names = TEXT_INIT;
    const char *name;
    json_t *value;
    json_object_foreach(s->fields, name, value)
    {
        text_appendf(&names, "%s%s", names.len > 0 ? ", " : "", name);
    }
    json_object_foreach(s->offers, name, value)
    {
        text_appendf(&names, "%sthe offer of %s", names.len > 0 ? ", " : "", name);
    }
    if (json_is_false(closed) && is_closed) { /* first, because a closed sale cannot be changed */
        const char *closes = losses_text(s->fields, "closes_at");
        losses_add_command(losses_add(l, "sale", s->id, LOSS_MANUAL, "reopened by %s", by),
                           "command", "sale reopen%s%s -- %s",
                           closes[0] != '\0' ? " --closes=" : "", closes, shell_word(s->id));
    }
    json_t *row = losses_add(
        l, "sale", s->id, LOSS_MANUAL, "%s by %s%s%s", s->present == NULL ? "created" : "changed",
        by, s->present == NULL ? "" : ": ", s->present == NULL ? "" : text_cstring(&names));
    text_close(&names);
    add_definition(row, s);
    if (json_is_true(closed)) {
        losses_add_command(row, "command", "sale close --yes -- %s", shell_word(s->id));
    } else if (json_is_true(paused) || offers_short_sku(l, s)) {
        losses_add_command(row, "command", "sale pause -- %s", shell_word(s->id));
    } else if (json_is_false(paused) && s->present != NULL) {
        losses_add_command(row, "command", "sale resume -- %s", shell_word(s->id));
    }
}

static enum ctl_exit list_sale(struct losses *l, const char *id, const json_t *changes)
{
    Holdfast__GetSale body = HOLDFAST__GET_SALE__INIT;
    Holdfast__Response *response;
    body.id = ctl_lend(id);
    enum ctl_exit rv = ctl_find(l->ctl, ASK(GET_SALE, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    struct sale_loss s = {.id = id,
                          .fields = json_object(),
                          .offers = json_object(),
                          .present = response != NULL ? response->sales->items[0] : NULL};
    const json_t *change = NULL;
    for (size_t i = 0; i < json_array_size(changes); i++) {
        change = json_array_get(changes, i);
        fold_change(&s, change);
    }
    add_sale_row(l, &s, losses_text(change, "by"));
    json_decref(s.fields);
    json_decref(s.offers);
    ctl_free(response);
    return CTL_OK;
}

/* ---- eligibilities ---- */

static void list_eligibility(struct losses *l, const json_t *event)
{
    const char *sale = losses_text(event, "sale"), *user = losses_text(event, "user");
    const char *use_by = losses_text(event, "use_by");
    bool granted = json_is_true(json_object_get(event, "granted"));
    if (json_object_get(event, "lapsed") != NULL || json_object_get(event, "rehearsal") != NULL) {
        return;
    }
    json_t *row = losses_add(l, "eligibility", user, LOSS_MANUAL, "%s for %s",
                             granted ? "granted" : "revoked", sale);
    losses_add_command(row, "command", "eligibility %s%s%s -- %s %s", granted ? "grant" : "revoke",
                       use_by[0] != '\0' ? " --use-by=" : "", use_by, shell_word(sale),
                       shell_word(user));
}

/* ---- what only the audit log knows ---- */

static void list_entry(struct losses *l, const json_t *entry)
{
    const char *action = losses_text(entry, "action"), *reason = losses_text(entry, "reason");
    const char *about = losses_text(entry, "about"), *user = losses_text(entry, "user");
    bool denies = strcmp(action, "denylist.put") == 0;
    bool puts_sku = strcmp(action, "sku.put") == 0;
    const json_t *kit = puts_sku ? json_object_get(l->lost_parts, about) : NULL;
    if (kit == entry || json_is_true(kit)) {
        return; /* it has a row; if that has no command, this one would create it without parts */
    }
    const char *advice = denies ? "; add --until if the denial was temporary"
                         : strcmp(action, "person.erase") == 0
                             ? "; the restore brought the person's data back: after selling has "
                               "resumed, repeat user erase with the name from your own records"
                             : "";
    json_t *row = losses_add(l, "staff_change", user[0] != '\0' ? user : about, LOSS_MANUAL,
                             "%s by %s%s", action, losses_text(entry, "by"), advice);
    if (denies) {
        losses_add_command(row, "command", "denylist add --yes --reason=%s -- %s",
                           shell_word(reason), shell_word(user));
    } else if (strcmp(action, "denylist.remove") == 0) {
        losses_add_command(row, "command", "denylist remove --yes -- %s", shell_word(user));
    } else if (strcmp(action, "credential.revoke") == 0) {
        losses_add_command(row, "command", "credential revoke --yes -- %s", shell_word(about));
    } else if (puts_sku && losses_number(entry, "amount") > 0) {
        (void)losses_add_kit_command(l, row, entry);
    } else if (puts_sku) {
        losses_add_command(row, "command", "sku put --title=%s -- %s", shell_word(reason),
                           shell_word(about));
    } else if (strcmp(action, "sale.draw") == 0) {
        losses_add_command(row, "command", "sale draw --yes -- %s %s", shell_word(about),
                           shell_word(reason));
    } else if (strcmp(action, "sale.clear") == 0) {
        losses_add_command(row, "command", "sale clear --yes -- %s", shell_word(about));
    }
}

static void list_entries(struct losses *l, bool of_skus)
{
    for (size_t i = 0; i < json_array_size(l->entries); i++) {
        const json_t *entry = json_array_get(l->entries, i);
        if ((strcmp(losses_text(entry, "action"), "sku.put") == 0) == of_skus) {
            list_entry(l, entry);
        }
    }
}

enum ctl_exit losses_list_changes(struct losses *l)
{
    enum ctl_exit rv = CTL_OK;
    const char *id;
    json_t *value;
    list_entries(l, true); /* before the sales that offer these SKUs */
    json_object_foreach(l->sale_changes, id, value)
    {
        rv = rv == CTL_OK ? list_sale(l, id, value) : rv;
    }
    json_object_foreach(l->eligibilities, id, value)
    {
        list_eligibility(l, value);
    }
    list_entries(l, false);
    return rv;
}
