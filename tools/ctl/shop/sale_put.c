/* sale put: what the command line and the file name is changed, the rest of the sale stays.
 *
 * Happy path: parse → read the sale at the leader, as the JSON that sale get prints → lay file and flags over it →
 * read the result as PUT /v1/sales/{id} reads it → put it with the version that was read, again when somebody was
 * faster. What nobody names of a new sale gets its default.
 *
 * Whole definitions replace, as they always did: when file and flags name all that a new sale needs,
 * the offers named are the whole list, and a file's definition is the whole definition. So a program
 * that puts the same sale again and again can take things away by leaving them out.
 *
 * Failure modes: usage errors are found before anything is changed. An unknown outcome: the same
 * command again is safe, for what is done already is no change. With a key of the user's the second
 * attempt has the key `KEY.2`, since another version is another command. */
#include <string.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "proto/json/sale_document.h"
#include "proto/record/sale_options.h"
#include "tools/ctl/cluster/sinks.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/shop/sale_catalogue.h"
#include "tools/ctl/shop/sale_warnings.h"

/* What was asked for, apart from the sale as it is: objects with the fields that a sale has in JSON. */
struct wish {
    struct ctl *ctl;
    json_t *file;                    /* NULL: none */
    json_t *flags;                   /* null: its default again */
    bool whole;                      /* both name all that a new sale needs */
    const struct ctl_value *removed; /* offers; NULL: none */
    bool reopen;                     /* a sale that there is, and may be closed */
};

/* What a sale needs, and how it is given. */
static const struct {
    const char *field, *flag;
    bool by_catalogues;
} needed[] = {{"offers", "--offer SKU=PRICE", false},
              {"currency", "--currency EUR", true},
              {"opens_at", "--opens now", false},
              {"closes_at", "--closes +1h", false}};

static bool is_catalogue(const json_t *sale)
{
    return json_is_true(json_object_get(sale, "catalogue"));
}

/* Not null, and no empty list. */
static bool has(const json_t *sale, const char *field)
{
    const json_t *value = json_object_get(sale, field);
    return value != NULL && !json_is_null(value) &&
           (!json_is_array(value) || json_array_size(value) > 0);
}

/* The place of a SKU in a list of offers; that behind the last one: it is not there. */
static size_t find_offer(const json_t *offers, const char *sku)
{
    size_t i = 0;
    for (; i < json_array_size(offers); i++) {
        const char *other = json_string_value(json_object_get(json_array_get(offers, i), "sku"));
        if (other != NULL && strcmp(other, sku) == 0) {
            break;
        }
    }
    return i;
}

/* ---- what was asked for ---- */

/* "SKU=PRICE[,max=N][,oversell=N]", read from its end, for a SKU may hold commas and equals signs. A decimal price stays
 * a text until the currency is known. */
static json_t *parse_offer(const char *text)
{
    char copy[256];
    uint64_t n;
    json_t *offer = json_object();
    bool good = str_copy(copy, sizeof copy, str_from(text));
    for (char *comma; good && (comma = strrchr(copy, ',')) != NULL; *comma = '\0') {
        const char *name = strncmp(comma, ",max=", 5) == 0         ? "units_per_order_max"
                           : strncmp(comma, ",oversell=", 10) == 0 ? "oversell_allowance"
                                                                   : NULL;
        if (name == NULL || !str_to_u64(str_from(strchr(comma, '=') + 1), &n)) {
            break;
        }
        json_object_set_new(offer, name, ctl_json_u64(n));
    }
    char *equals = good ? strrchr(copy, '=') : NULL;
    bool is_decimal = equals != NULL && parse_is_decimal(equals + 1);
    if (equals == NULL || (!is_decimal && !str_to_u64(str_from(equals + 1), &n))) {
        json_decref(offer);
        return NULL;
    }
    *equals = '\0';
    json_object_set_new(offer, "sku", json_string(copy));
    json_object_set_new(offer, "unit_price",
                        is_decimal ? json_string(equals + 1) : ctl_json_u64(n));
    return offer;
}

/* "NAME[=AGE]"; a name may hold an equals sign, too. */
static json_t *parse_claim(const char *text)
{
    const char *equals = strrchr(text, '=');
    uint64_t age_ms;
    if (equals == NULL) {
        return json_pack("{s:s}", "name", text);
    }
    return parse_duration(equals + 1, &age_ms) == 0 && age_ms > 0
               ? json_pack("{s:s%, s:I}", "name", text, (size_t)(equals - text), "max_age_ms",
                           (json_int_t)age_ms)
               : NULL;
}

/* An option that may be repeated: its values are the elements of a field. form: what each must be. */
static enum ctl_exit read_list(struct wish *w, const char *option, json_t *(*parse)(const char *),
                               const char *form, const char *field)
{
    const struct ctl_value *v = ctl_value(w->ctl, option);
    json_t *list = json_array();
    for (size_t i = 0; i < v->items_count; i++) {
        json_t *item = parse(v->items[i]);
        if (item == NULL) {
            json_decref(list);
            return ctl_usage(w->ctl, "'%s' for --%s must be %s", v->items[i], option, form);
        }
        json_array_append_new(list, item);
    }
    if (v->items_count > 0) {
        json_object_set(w->flags, field, list);
    }
    json_decref(list);
    return CTL_OK;
}

static enum ctl_exit read_offers(struct wish *w)
{
    enum ctl_exit rv = read_list(w, "offer", parse_offer,
                                 "SKU=PRICE[,max=UNITS][,oversell=UNITS], with a PRICE such as "
                                 "149.00",
                                 "offers");
    const json_t *offers = json_object_get(w->flags, "offers");
    for (size_t i = 0; i < json_array_size(offers); i++) {
        const json_t *sku = json_object_get(json_array_get(offers, i), "sku");
        if (find_offer(offers, json_string_value(sku)) < i) {
            return ctl_usage(w->ctl, "invalid sale: a SKU is offered twice");
        }
    }
    return rv;
}

static enum ctl_exit read_flag(struct wish *w, const struct sale_option *o)
{
    const struct ctl_value *v = ctl_value(w->ctl, o->flag);
    int64_t time_ms = 0;
    enum ctl_exit rv = o->type == SALE_OPTION_TIME ? ctl_resolve_time(w->ctl, v, &time_ms) : CTL_OK;
    if (v->given) {
        json_object_set_new(w->flags, o->name,
                            o->type == SALE_OPTION_TIME     ? ctl_json_time(time_ms)
                            : o->type == SALE_OPTION_NUMBER ? ctl_json_u64(v->u64)
                            : o->type == SALE_OPTION_YES    ? json_true()
                                                            : json_string(v->text));
    }
    return rv;
}

/* --reset, and what only a draw has. */
static void read_resets(struct wish *w)
{
    static const char *const fields[][2] = {{"eligibility-window", "eligibility_opens_at"},
                                            {"eligibility-window", "eligibility_closes_at"},
                                            {"token-claims", "token_claims"}};
    const struct ctl_value *resets = ctl_value(w->ctl, "reset");
    const char *allocation = ctl_text(w->ctl, "allocation");
    for (size_t i = 0; i < resets->items_count; i++) {
        for (size_t k = 0; k < ARRAY_COUNT(fields); k++) {
            if (strcmp(resets->items[i], fields[k][0]) == 0) {
                json_object_set_new(w->flags, fields[k][1], json_null());
            }
        }
        for (size_t k = 0; k < sale_options_count; k++) {
            if (strcmp(resets->items[i], sale_options[k].flag) == 0) {
                json_object_set_new(w->flags, sale_options[k].name, json_null());
            }
        }
    }
    if (allocation != NULL && strcmp(allocation, "draw") != 0) {
        json_object_set_new(w->flags, "draws_at", json_null());
        json_object_set_new(w->flags, "draw_source", json_null());
    }
}

static enum ctl_exit read_wish(struct wish *w)
{
    const char *path = ctl_text(w->ctl, "file");
    struct text wrong = TEXT_INIT;
    read_resets(w);
    enum ctl_exit rv = read_offers(w);
    rv = rv == CTL_OK ? read_list(w, "token-claim", parse_claim,
                                  "NAME or NAME=AGE, such as captcha_at=10m", "token_claims")
                      : rv;
    if (rv == CTL_OK && path != NULL && (w->file = ctl_read_json(path, &wrong)) == NULL) {
        rv = ctl_usage(w->ctl, "%s: %s", path, text_cstring(&wrong));
    }
    text_close(&wrong);
    for (size_t i = 0; rv == CTL_OK && i < sale_options_count; i++) {
        rv = read_flag(w, &sale_options[i]);
    }
    bool catalogue = is_catalogue(w->flags) || is_catalogue(w->file);
    w->whole = true;
    for (size_t i = 0; i < ARRAY_COUNT(needed); i++) {
        if (!catalogue || needed[i].by_catalogues) {
            w->whole =
                w->whole && (has(w->flags, needed[i].field) || has(w->file, needed[i].field));
        }
    }
    return rv;
}

/* ---- laid over the sale ---- */

/* Changes, adds, and with a whole list drops offers. What flags do not name of an offer stays. */
static json_t *lay_offers(const struct wish *w, json_t *before)
{
    const json_t *named = json_object_get(w->flags, "offers");
    json_t *offers = json_array();
    if (named == NULL || !w->whole) {
        json_array_extend(offers, before);
    }
    for (size_t i = 0; i < json_array_size(named); i++) {
        json_t *offer = json_array_get(named, i);
        const char *sku = json_string_value(json_object_get(offer, "sku"));
        json_t *old = json_array_get(before, find_offer(before, sku));
        json_t *merged = old != NULL ? json_copy(old) : json_object();
        size_t at = find_offer(offers, sku);
        json_object_update(merged, offer);
        json_array_remove(offers, at);
        json_array_insert_new(offers, at, merged);
    }
    for (size_t i = 0; w->removed != NULL && i < w->removed->items_count; i++) {
        json_array_remove(offers, find_offer(offers, w->removed->items[i]));
    }
    return offers;
}

static bool replaces_all(const struct wish *w)
{
    return w->whole && w->file != NULL;
}

/* The sale as it shall be. present: as it is, or NULL. */
static json_t *lay_over(const struct wish *w, const Holdfast__Sale *present)
{
    bool anew = present == NULL || replaces_all(w);
    json_t *sale = anew ? json_object() : ctl_record(&record_sale, present);
    json_object_update(sale, w->file);
    json_t *offers = lay_offers(w, json_object_get(sale, "offers"));
    json_object_update(sale, w->flags);
    json_object_set_new(sale, "offers", offers);
    json_object_del(sale, "id"); /* a file may be that of another sale */
    return sale;
}

/* Converts the decimal prices of --offer by the currency that the sale will have, and checks the others. */
static enum ctl_exit convert_prices(const struct wish *w, json_t *document)
{
    const char *currency = json_string_value(json_object_get(document, "currency"));
    const json_t *named = json_object_get(w->flags, "offers");
    const json_t *offers = json_object_get(document, "offers");
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && currency != NULL && i < json_array_size(named); i++) {
        const char *sku = json_string_value(json_object_get(json_array_get(named, i), "sku"));
        const json_t *given = json_object_get(json_array_get(named, i), "unit_price");
        uint64_t price = 0;
        if (!json_is_string(given)) {
            rv = money_check_whole(w->ctl, json_integer_value(given), currency);
        } else {
            rv = money_convert(w->ctl, json_string_value(given), currency, &price);
            json_object_set_new(json_array_get(offers, find_offer(offers, sku)), "unit_price",
                                ctl_json_u64(price));
        }
    }
    return rv;
}

/* Texts borrow from the document. */
static enum ctl_exit read_definition(const struct wish *w, json_t *document,
                                     const Holdfast__Sale *present, struct command_sale *sale)
{
    struct json_fault fault = {.set = false};
    struct json_fields fields = {.object = document, .fault = &fault};
    bool catalogue = is_catalogue(document);
    if (present != NULL && catalogue != (present->catalogue != 0)) {
        ctl_refused(w->ctl,
                    &(struct reply){.result = RESULT_INVALID, .detail = INVALID_KIND_IS_FIXED},
                    NULL);
        return CTL_USAGE;
    }
    if (present != NULL && !catalogue && w->removed != NULL && !has(document, "offers")) {
        return ctl_usage(w->ctl, "a sale needs at least one offer: add another with --offer, or "
                                 "pause or close the sale");
    }
    /* What a file lacks may be there under a misspelt name: then it is told below. */
    for (size_t i = 0; w->file == NULL && i < ARRAY_COUNT(needed); i++) {
        if ((!catalogue || needed[i].by_catalogues) && !has(document, needed[i].field)) {
            return ctl_usage(w->ctl, "a sale needs %s (or that field in --file)", needed[i].flag);
        }
    }
    sale_document_read(&fields, sale, present != NULL ? present->currency : NULL);
    const char *foreign =
        catalogue && !w->reopen ? sale_catalogue_foreign_flag(w->ctl, sale) : NULL;
    if (foreign != NULL) {
        return ctl_usage(w->ctl, "a catalogue sale cannot have --%s", foreign);
    }
    if (fault.set) {
        return ctl_usage(w->ctl, "%s: %s", fault.field + strspn(fault.field, "/"), fault.detail);
    }
    return CTL_OK;
}

/* ---- one attempt ---- */

/* A definition that names all it needs replaces whatever there is, and under a key of the user's it is the
 * same command each time. What only names changes must not undo those of others. */
static uint64_t expected_version(const struct wish *w, const Holdfast__Sale *present)
{
    struct ctl *ctl = w->ctl;
    const struct ctl_value *expected = ctl_value(ctl, "expected-version");
    return expected->given                                 ? expected->u64
           : w->whole && ctl_given(ctl, "idempotency-key") ? COMMAND_VERSION_ANY
           : present != NULL                               ? present->version
                                                           : 0;
}

static enum ctl_exit refuse_incomplete(struct ctl *ctl)
{
    ctl_print_problem(ctl, PROBLEM_UNSUPPORTED);
    ctl_say("the sale has fields of a later release, which this program would reset; nothing was "
            "changed");
    ctl_hint("upgrade holdfastctl");
    return CTL_REFUSED;
}

/* Whether it names only what a closed sale can tighten. Such a command can be repeated, while any other is refused. */
static bool names_only_ends(const struct wish *w)
{
    static const char *const ends[] = {"late_payment", "buyer_exchange_until", "closes_at",
                                       "eligibility_closes_at"};
    size_t named = 0;
    for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
        named += json_object_get(w->flags, ends[i]) != NULL ? 1 : 0;
        named += json_object_get(w->file, ends[i]) != NULL ? 1 : 0;
    }
    return !w->reopen && named > 0 &&
           named == json_object_size(w->flags) + json_object_size(w->file);
}

static bool pays_free_orders_at_once(const struct command_sale *sale)
{
    for (uint32_t i = 0; i < sale->offers_count; i++) {
        if (sale->offers[i].unit_price == 0) {
            return !sale->free_orders_wait;
        }
    }
    return false;
}

/* The checkout service takes the address and the delivery charge with the payment, so there a free offer has two meanings. */
static enum ctl_exit check_free_offers(const struct wish *w, const struct command_sale *old,
                                       const struct command_sale *sale)
{
    bool is_stated = json_object_get(w->flags, "free_orders_wait") != nullptr ||
                     json_object_get(w->file, "free_orders_wait") != nullptr;
    if (is_stated || !pays_free_orders_at_once(sale) || pays_free_orders_at_once(old) ||
        sinks_find_refunder(w->ctl) != REFUNDER_CHECKOUT) {
        return CTL_OK;
    }
    return ctl_usage(w->ctl,
                     "the checkout service asks for the address and charges delivery only with a "
                     "payment. Add --free-orders-wait to send free orders through it, or "
                     "--reset free-orders-wait if they need neither");
}

/* The attempt `number`, from 1. *again: somebody was faster. */
static enum ctl_exit attempt(const struct wish *w, int number, bool *again)
{
    struct ctl *ctl = w->ctl;
    const char *id = ctl_text(ctl, "SALE");
    const bool expected = ctl_given(ctl, "expected-version");
    Holdfast__Response *response = NULL;
    enum ctl_exit rv =
        (w->reopen ? ctl_ask : ctl_find)(ctl, ASK(GET_SALE, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__Sale *present = response != NULL ? response->sales->items[0] : NULL;
    const bool incomplete = present != NULL && sale_document_is_incomplete(present);
    if (incomplete && !replaces_all(w)) {
        ctl_free(response);
        return refuse_incomplete(ctl);
    }
    struct command command = {.kind = COMMAND_SALE_PUT,
                              .sale_put = {.id = str_from(id), .title = STR_LITERAL("")}};
    struct command_sale *sale = &command.sale_put, old = {.offers_count = 0};
    json_t *document = lay_over(w, present);
    rv = convert_prices(w, document);
    rv = rv == CTL_OK ? read_definition(w, document, present, sale) : rv;
    sale->expected_version = expected_version(w, present);
    if (present != NULL) {
        sale_definition_read(present, &old);
    }
    rv = rv == CTL_OK ? check_free_offers(w, &old, sale) : rv;
    struct reply reply = {0};
    if (rv == CTL_OK && present != NULL && !expected && !incomplete &&
        (present->phase != SALE_CLOSED || names_only_ends(w)) &&
        sale_definition_equal(sale, &old)) {
        reply = (struct reply){.version = present->version, /* as it shall be */
                               .sale_phase = (uint8_t)present->phase,
                               .index = response->index};
    } else if (rv == CTL_OK) {
        char key[KEY_SIZE_MAX + 1];
        sale->reopen = w->reopen;
        command.key = ctl_name_attempt(ctl, number, key);
        rv = ctl_submit_unless(ctl, &command, &reply, expected ? RESULT_OK : RESULT_STALE_VERSION);
        *again = rv == CTL_REFUSED && reply.result == RESULT_STALE_VERSION && !expected;
    }
    if (rv == CTL_OK && ctl->output.format == OUTPUT_TABLE) { /* shows what the prices mean */
        ctl_print_reply(ctl, "id=SALE, phase, version, log_index, replayed, currency, offers",
                        json_pack("{s:s, s:s, s:o}", "id", id, "currency", sale->currency, "offers",
                                  sale->catalogue
                                      ? json_string("every SKU")
                                      : json_incref(json_object_get(document, "offers"))),
                        &reply);
    } else if (rv == CTL_OK) {
        sale_print_changed(ctl, id, &reply);
    }
    if (rv == CTL_OK && reply.sale_phase != SALE_CLOSED && (!sale->catalogue || present == NULL)) {
        sale_catalogue_warn(ctl, sale);
    }
    if (rv == CTL_OK) {
        sale_warnings_print(ctl, &old, sale, &reply);
    }
    json_decref(document);
    ctl_free(response);
    return rv;
}

/* rv: of reading the wish, which ends here. */
static enum ctl_exit put(struct wish *w, enum ctl_exit rv)
{
    bool again = rv == CTL_OK;
    for (int number = 1; again && number <= CTL_ATTEMPTS_MAX; number++) {
        again = false;
        rv = attempt(w, number, &again);
    }
    if (again) {
        ctl_say_changing("sale");
    }
    json_decref(w->flags);
    json_decref(w->file);
    return rv;
}

enum ctl_exit sale_put_run(struct ctl *ctl)
{
    struct wish w = {.ctl = ctl, .flags = json_object(), .removed = ctl_value(ctl, "remove-offer")};
    return put(&w, read_wish(&w));
}

/* A put of nothing but the end, that also opens what was closed. */
enum ctl_exit sale_reopen(struct ctl *ctl)
{
    struct wish w = {.ctl = ctl, .flags = json_object(), .reopen = true};
    return put(&w, read_flag(&w, sale_option_find("closes_at")));
}
