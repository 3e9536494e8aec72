/* Owns: the fields of a sale in JSON, in both directions.
 *
 * Happy path: GET: sale_document_write. PUT: json_read_body → sale_document_read → a command. PATCH:
 * what GET writes, merged with the body, is read in the same way.
 *
 * Refuses: fields that no answer has. Fields that answers have and nobody sets (phase, figures) are
 * ignored when they come back. */
#include "proto/json/sale_document.h"

#include <stdio.h>

#include "proto/command/catalogue.h"
#include "proto/record/currency.h"
#include "proto/record/sale_definition.h"
#include "proto/record/sale_options.h"

enum sale_phase sale_document_phase(const Holdfast__Sale *s, int64_t now_ms)
{
    enum sale_phase said = (enum sale_phase)s->phase;
    if (now_ms == 0) {
        return said;
    }
    if (said == SALE_CLOSED || now_ms >= s->closes_ms) {
        return SALE_CLOSED;
    }
    if (said == SALE_PAUSED || now_ms >= s->opens_ms) {
        return said == SALE_PAUSED ? said : SALE_OPEN;
    }
    if (said == SALE_SCHEDULED && s->eligibility_closes_ms != 0 &&
        now_ms >= s->eligibility_opens_ms) {
        said = SALE_ELIGIBILITY;
    }
    return said == SALE_ELIGIBILITY && now_ms >= s->eligibility_closes_ms ? SALE_WAITING : said;
}

bool sale_document_is_incomplete(const Holdfast__Sale *s)
{
    bool unknown = s->base.n_unknown_fields > 0;
    for (size_t i = 0; i < s->n_offers; i++) {
        unknown = unknown || s->offers[i]->base.n_unknown_fields > 0;
    }
    for (size_t i = 0; i < s->n_claims; i++) {
        unknown = unknown || s->claims[i]->base.n_unknown_fields > 0;
    }
    return unknown;
}

void sale_document_write(struct json_writer *w, const Holdfast__Sale *s, bool public,
                         int64_t now_ms)
{
    Holdfast__Sale shown = sale_shown(s);
    shown.phase = sale_document_phase(s, now_ms);
    json_record(w, &record_sale, &shown,
                !public             ? 0
                : s->figures_hidden ? SHOW_INTERNAL | SHOW_IF_TRUE | SHOW_FIGURE
                                    : SHOW_INTERNAL | SHOW_IF_TRUE);
}

/* What GET tells of it and nobody sets, so that what GET gave can be sent back. */
static void read_over_figures(struct json_fields *f, const struct record *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->fields[i].json != NULL) {
            json_read_over(f, r->fields[i].json);
        }
    }
}

static void read_offers(struct json_fields *f, struct command_sale *s)
{
    json_t *offers = json_read_objects(f, "offers", s->catalogue ? 0 : 1, SALE_OFFERS_MAX);
    for (size_t i = 0; offers != NULL && !f->fault->set && i < json_array_size(offers); i++) {
        struct json_fields o = json_read_element(f, "offers", offers, i);
        struct command_offer *to = &s->offers[i];
        int64_t units = QUANTITY_MAX, oversell = 0;
        json_read_id(&o, "sku", true, &to->sku);
        json_read_int(&o, "unit_price", true, 0, UNIT_PRICE_MAX, &to->unit_price);
        json_read_int(&o, "units_per_order_max", false, 1, QUANTITY_MAX, &units);
        json_read_int(&o, "oversell_allowance", false, 0, UINT32_MAX, &oversell);
        read_over_figures(&o, &record_offer);
        json_read_end(&o);
        to->units_per_order_max = (uint32_t)units;
        to->oversell_allowance = (uint32_t)oversell;
        s->offers_count = (uint8_t)(i + 1);
        for (size_t j = 0; j < i && !f->fault->set; j++) {
            if (str_equal(s->offers[j].sku, to->sku)) {
                json_fault_set(f->fault, o.path, "sku", "A sale must not list a SKU twice.");
            }
        }
    }
}

static void read_claims(struct json_fields *f, struct command_claims *c)
{
    json_t *claims = json_read_objects(f, "token_claims", 0, SALE_CLAIMS_MAX);
    for (size_t i = 0; claims != NULL && !f->fault->set && i < json_array_size(claims); i++) {
        struct json_fields o = json_read_element(f, "token_claims", claims, i);
        struct command_claim *to = &c->items[i];
        int64_t max_age_ms = 0;
        json_read_text(&o, "name", true, CLAIM_SIZE_MAX, &to->name);
        json_read_int(&o, "max_age_ms", false, 0, DURATION_MS_MAX, &max_age_ms);
        json_read_end(&o);
        if (o.fault->set) {
            return;
        }
        to->max_age_ms = (uint64_t)max_age_ms;
        c->count = (uint8_t)(i + 1);
        if (!str_is_name(to->name, CLAIM_SIZE_MAX)) {
            json_fault_set(
                f->fault, o.path, "name",
                "The name of a claim must be visible text without leading or trailing spaces.");
        } else if (max_age_ms != 0 && max_age_ms < CLAIM_AGE_MS_MIN) {
            json_fault_set(
                f->fault, o.path, "max_age_ms",
                "This is less than a second. The age is in milliseconds: ten minutes is 600000.");
        }
        for (size_t j = 0; j < i; j++) {
            if (str_equal(c->items[j].name, to->name)) {
                json_fault_set(f->fault, o.path, "name", "A sale must not list a claim twice.");
            }
        }
    }
}

static void read_currency(struct json_fields *f, const char *present, char out[static 4])
{
    if (json_read_currency(f, "currency", out) && !currency_is_known(out) &&
        (present == NULL || strcmp(present, out) != 0)) {
        json_fault_set(f->fault, "", "currency", "ISO 4217 has no currency with this code.");
    }
}

static void read_number(struct json_fields *f, const struct sale_option *o, int64_t *out)
{
    if (json_read_int(f, o->name, false, o->min, o->max, out) && *out != 0 &&
        *out < o->nonzero_min) {
        char detail[120];
        snprintf(detail, sizeof detail, "This number must be 0, or between %lld and %lld.",
                 (long long)o->nonzero_min, (long long)o->max);
        json_fault_set(f->fault, "", o->name, detail);
    }
}

/* currency: see sale_document_read. */
static void read_option(struct json_fields *f, const struct sale_option *o, const char *currency,
                        struct command_sale *s)
{
    int64_t number = s->catalogue ? catalogue_initial(o) : o->initial;
    size_t word = 0;
    bool yes = false;
    switch (o->type) {
    case SALE_OPTION_TEXT:
        json_read_text(f, o->name, false, (uint32_t)o->max, sale_option_member(o, s));
        return;
    case SALE_OPTION_CURRENCY:
        read_currency(f, currency, s->currency);
        return;
    case SALE_OPTION_TIME:
        json_read_time(f, o->name, o->needed && !s->catalogue, &number);
        break;
    case SALE_OPTION_NUMBER:
        read_number(f, o, &number);
        break;
    case SALE_OPTION_YES:
        json_read_bool(f, o->name, false, &yes);
        number = yes;
        break;
    case SALE_OPTION_WORD:
        if (json_read_word(f, o->name, false, o->words, (size_t)(o->max - o->min + 1), &word)) {
            number = o->min + (int64_t)word;
        }
        break;
    }
    sale_option_set(o, s, number);
}

static void check_draw(struct json_fields *f, const struct command_sale *s)
{
    if (s->allocation != ALLOCATION_DRAW) {
        if (s->draws_ms != 0 || s->draw_source.len > 0) {
            json_fault_set(f->fault, "", s->draws_ms != 0 ? "draws_at" : "draw_source",
                           "This field is allowed only with the allocation \"draw\". Send null.");
        }
    } else if (s->draws_ms == 0 || s->draws_ms >= s->closes_ms) {
        json_fault_set(
            f->fault, "", "draws_at",
            "A draw needs a closing time for its entries, which must be before the sale closes.");
    } else if (s->draw_source.len == 0) {
        json_fault_set(f->fault, "", "draw_source",
                       "A draw must specify which public value will rank the entries.");
    }
}

void sale_document_read(struct json_fields *f, struct command_sale *s, const char *currency)
{
    json_read_own_id(f, "id", s->id);
    s->catalogue =
        json_is_true(json_object_get(f->object, "catalogue")); /* the defaults depend on it */
    for (size_t i = 0; i < sale_options_count; i++) {
        read_option(f, &sale_options[i], currency, s);
    }
    s->eligibility_required |= s->open_to_all_ms != 0 && !s->catalogue; /* members come first */
    read_claims(f, &s->claims);
    read_offers(f, s);
    read_over_figures(f, &record_sale);
    json_read_over(f, "currency_decimals");
    json_read_end(f);
    if (f->fault->set) {
        return;
    }
    const char *foreign = catalogue_foreign_option(s);
    if (foreign != NULL) {
        json_fault_set(f->fault, "", foreign, "A catalogue sale cannot have this option.");
    } else if (s->closes_ms <= s->opens_ms) {
        json_fault_set(f->fault, "", "closes_at", "A sale must close after it opens.");
    } else if ((s->eligibility_opens_ms == 0) != (s->eligibility_closes_ms == 0)) {
        json_fault_set(f->fault, "",
                       s->eligibility_opens_ms == 0 ? "eligibility_opens_at"
                                                    : "eligibility_closes_at",
                       "An eligibility window needs both a start and an end.");
    } else if (s->eligibility_closes_ms < s->eligibility_opens_ms ||
               s->eligibility_closes_ms > s->closes_ms) {
        json_fault_set(f->fault, "", "eligibility_closes_at",
                       "An eligibility window must end after it begins and before the sale ends.");
    } else {
        check_draw(f, s);
    }
}
