/* One offer of a sale: PUT adds or replaces it, PATCH changes what the body names (RFC 7396), DELETE
 * takes it away. The others stay as they are.
 *
 * The state machine has only whole sales: sale_edit.c reads the sale, has its list of offers changed
 * here, and puts it back. So the checks are those of the sale. */
#include "gateway/api/handlers/sale_edit.h"

#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "proto/record/sale_definition.h"

static struct str sku_of(const json_t *offer)
{
    const json_t *sku = json_object_get(offer, "sku");
    return (struct str){json_string_value(sku), (uint32_t)json_string_length(sku)};
}

/* Its position in the list; the list's size when there is none. */
static size_t find(const json_t *offers, struct str sku)
{
    size_t i = 0;
    while (i < json_array_size(offers) && !str_equal(sku_of(json_array_get(offers, i)), sku)) {
        i++;
    }
    return i;
}

/* The path names the SKU: the body may do so, too, and must not name another. */
static bool read_offer(struct exchange *x)
{
    struct json_fields f = body_read(x);
    json_read_own_id(&f, "sku", x->params[1]);
    if (body_is_refused(x)) {
        return false;
    }
    json_object_set_new(x->document, "sku", json_stringn(x->params[1].ptr, x->params[1].len));
    return true;
}

static void answer(struct exchange *x, const struct command_sale *s, uint64_t version)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "sale_id", text, s->id);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        const struct command_offer *o = &s->offers[i];
        if (str_equal(o->sku, x->params[1])) {
            json_put(&w, "sku", text, o->sku);
            json_put(&w, "unit_price", int, o->unit_price);
            json_put(&w, "units_per_order_max", uint, o->units_per_order_max);
            json_put(&w, "oversell_allowance", uint, o->oversell_allowance);
        }
    }
    json_put(&w, "version", uint, version);
    response_fieldf(x, "ETag", "\"%llu\"", (unsigned long long)version);
    body_send(x, &w, 200);
}

/* ---- PUT ---- */

static bool put(struct exchange *x, json_t *sale)
{
    if (json_is_true(json_object_get(sale, "catalogue"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "path:sale",
                     "A catalogue sale has no offers. It sells every SKU at the price that the "
                     "order states.");
        return false;
    }
    json_t *offers = json_object_get(sale, "offers");
    size_t at = find(offers, x->params[1]);
    if (at == SALE_OFFERS_MAX) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "path:sku", "A sale can offer at most 64 SKUs.");
        return false;
    }
    CHECK((at < json_array_size(offers) ? json_array_set(offers, at, x->document)
                                        : json_array_append(offers, x->document)) == 0);
    return true;
}

void offers_put(struct exchange *x)
{
    static const struct sale_edit edit = {.change = put, .done = answer, .offer = true};
    if (read_offer(x)) {
        sale_edit_begin(x, &edit);
    }
}

/* ---- PATCH ---- */

static bool merge(struct exchange *x, json_t *sale)
{
    json_t *offers = json_object_get(sale, "offers");
    size_t at = find(offers, x->params[1]);
    if (at == json_array_size(offers)) {
        problem_send_missing(x, "offer");
        return false;
    }
    CHECK(json_object_update(json_array_get(offers, at), x->document) == 0);
    return true;
}

void offers_patch(struct exchange *x)
{
    static const struct sale_edit edit = {.change = merge, .done = answer, .offer = true};
    if (read_offer(x)) {
        sale_edit_begin(x, &edit);
    }
}

/* ---- DELETE ---- */

static void removed(struct exchange *x, const struct command_sale *s, uint64_t version)
{
    (void)s;
    response_fieldf(x, "ETag", "\"%llu\"", (unsigned long long)version);
    response_send(x, 204);
}

static bool take_away(struct exchange *x, json_t *sale)
{
    json_t *offers = json_object_get(sale, "offers");
    size_t at = find(offers, x->params[1]);
    if (at < json_array_size(offers) && json_array_size(offers) == 1) {
        problem_send(
            x, PROBLEM_INVALID_REQUEST, "path:sku",
            "A sale must offer at least one SKU. Add another offer first, or close the sale.");
        return false;
    }
    /* An attempt without an answer may have taken it away. */
    if (at == json_array_size(offers) && x->command.size == 0) {
        problem_send_missing(x, "offer");
        return false;
    }
    json_array_remove(offers, at);
    return true;
}

void offers_remove(struct exchange *x)
{
    static const struct sale_edit edit = {.change = take_away, .done = removed, .offer = true};
    sale_edit_begin(x, &edit);
}
