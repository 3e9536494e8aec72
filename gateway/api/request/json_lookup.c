/* See json_lookup.h. */
#include "gateway/api/request/json_lookup.h"

#include <stdio.h>

#include "proto/json/json_cursor.h"

static bool take_ids(struct cursor *c, struct lookup *out)
{
    out->count = 0;
    do {
        struct str id;
        if (out->count == LOOKUP_SKUS_MAX || !take_string(c, &id) ||
            !str_is_name(id, ID_SIZE_MAX)) {
            return false;
        }
        out->ids[out->count++] = id;
    } while (take(c, ','));
    return true;
}

bool json_lookup_read_plain(struct str body, struct lookup *out)
{
    if (body.len == 0) {
        return false;
    }
    struct cursor c = {body.ptr, body.ptr + body.len};
    struct str key;
    return take(&c, '{') && take_string(&c, &key) && str_equal(key, STR_LITERAL("skus")) &&
           take(&c, ':') && take(&c, '[') && take_ids(&c, out) && take(&c, ']') && take(&c, '}') &&
           is_at_end(&c);
}

void json_lookup_read(struct json_fields *f, struct lookup *out)
{
    const json_t *skus = json_read_objects(f, "skus", 1, LOOKUP_SKUS_MAX);
    out->count = json_array_size(skus);
    for (size_t i = 0; i < out->count; i++) {
        out->ids[i] = str_from(json_string_value(json_array_get(skus, i)));
        if (!str_is_name(out->ids[i], ID_SIZE_MAX)) {
            char position[24];
            snprintf(position, sizeof position, "%zu", i);
            json_fault_set(f->fault, "/skus", position, ID_RULE);
        }
    }
}
