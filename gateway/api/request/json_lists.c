/* See json_lists.h. */
#include "gateway/api/request/json_lists.h"

static void read_extra(struct json_fields *f, struct extra *out)
{
    *out = (struct extra){{"", 0}, 0};
    if (json_read_text(f, "label", true, EXTRA_LABEL_SIZE_MAX, &out->label) &&
        out->label.len == 0) {
        json_fault_set(f->fault, f->path, "label", "A label must not be empty.");
    }
    json_read_int(f, "amount", true, -EXTRA_AMOUNT_MAX, EXTRA_AMOUNT_MAX, &out->amount);
}

bool json_read_extras(struct json_fields *f, struct extras *out)
{
    json_t *array = json_read_objects(f, "extras", 0, EXTRAS_MAX);
    for (out->count = 0; !f->fault->set && out->count < json_array_size(array); out->count++) {
        struct json_fields element = json_read_element(f, "extras", array, out->count);
        read_extra(&element, &out->items[out->count]);
        json_read_end(&element);
    }
    return json_object_get(f->object, "extras") != NULL;
}

/* Some languages have no integers. */
static void make_amount_whole(json_t *extra)
{
    const json_t *amount = json_object_get(extra, "amount");
    double real = json_real_value(amount);
    if (json_is_real(amount) && real >= -(double)EXTRA_AMOUNT_MAX &&
        real <= (double)EXTRA_AMOUNT_MAX && (double)(json_int_t)real == real) {
        (void)json_object_set_new(extra, "amount", json_integer((json_int_t)real));
    }
}

/* Platforms have longer names for delivery options, and a payment must not be rejected for that. */
static void shorten_label(json_t *extra)
{
    json_t *label = json_object_get(extra, "label");
    if (json_string_length(label) > EXTRA_LABEL_SIZE_MAX) {
        struct str text = {json_string_value(label), (uint32_t)json_string_length(label)};
        text = str_utf8_prefix(text, EXTRA_LABEL_SIZE_MAX);
        (void)json_object_set_new(extra, "label", json_stringn(text.ptr, text.len));
    }
}

bool json_read_reported_extras(json_t *fields, struct extras *out, struct json_fault *fault)
{
    struct json_fields f = {.object = fields, .fault = fault};
    fault->set = false;
    json_t *array = json_read_objects(&f, "extras", 0, EXTRAS_MAX);
    for (out->count = 0; !fault->set && out->count < json_array_size(array); out->count++) {
        struct json_fields element = json_read_element(&f, "extras", array, out->count);
        make_amount_whole(element.object);
        shorten_label(element.object);
        read_extra(&element, &out->items[out->count]);
    }
    out->count = fault->set ? 0 : out->count;
    return array != NULL && !fault->set;
}

void json_read_parts(struct json_fields *f, struct sku_parts *out)
{
    const json_t *given = json_object_get(f->object, "parts");
    out->count = 0;
    if (given == NULL || json_is_null(given)) {
        json_read_over(f, "parts");
        return;
    }
    json_t *array = json_read_objects(f, "parts", 1, SKU_PARTS_MAX);
    for (; !f->fault->set && out->count < json_array_size(array); out->count++) {
        struct json_fields element = json_read_element(f, "parts", array, out->count);
        struct sku_part *part = &out->items[out->count];
        int64_t quantity = 0;
        json_read_id(&element, "sku", true, &part->sku);
        json_read_int(&element, "quantity", true, 1, PART_QUANTITY_MAX, &quantity);
        json_read_end(&element);
        part->quantity = (uint32_t)quantity;
    }
}
