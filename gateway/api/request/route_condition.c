/* Owns: how preconditions are written (RFC 9110 §13): If-Match before If-None-Match, strong comparison for the first,
 * weak for the second. What they mean for each route that writes: precondition.c.
 *
 * An ETag is "VERSION" or "VERSION.HASH". That of a SKU is "VERSION.RECEIVED.SOLD.HASH".
 * A write compares only the version, and a change of stock RECEIVED too: the rest changes with each order.
 *
 * Failure modes: malformed → 400; needed and missing → 428; not met, whatever the resource is like → 412. */
#include "gateway/api/request/route_parts.h"
#include "gateway/api/response.h"
#include "proto/command/command.h"

/* Reads digits up to a dot or the end, and takes them off the text. */
static bool take_number(struct str *text, uint64_t *value)
{
    uint32_t i = 0;
    *value = 0;
    for (; i < text->len && text->ptr[i] >= '0' && text->ptr[i] <= '9' && i < 18; i++) {
        *value = *value * 10 + (uint64_t)(text->ptr[i] - '0');
    }
    bool ends = i == text->len || text->ptr[i] == '.';
    uint32_t taken = i < text->len ? i + 1 : i;
    *text = (struct str){text->ptr + taken, text->len - taken};
    return ends;
}

/* "7" or "7.hash" (as GET gives it) → 7; 0: not ours. "7.14.3.hash" → the first two numbers for a change of stock. */
static uint64_t version_of(struct str opaque, bool of_stock)
{
    uint64_t version, units;
    if (!take_number(&opaque, &version)) {
        return 0;
    }
    bool has_units = of_stock && take_number(&opaque, &units) && opaque.len > 0;
    return has_units ? command_if_stock(version, (int64_t)units) : version;
}

/* "7.14.3.hash" → 3; -1: it has no such number. */
static int64_t sold_of(struct str opaque)
{
    uint64_t version, received, sold;
    bool has_sold = take_number(&opaque, &version) && take_number(&opaque, &received) &&
                    take_number(&opaque, &sold) && opaque.len > 0;
    return has_sold && sold <= STOCK_MAX ? (int64_t)sold : -1;
}

/* Takes W/ and the quotes away. False: this is no entity tag. */
static bool open_tag(struct str element, struct str *opaque, bool *weak)
{
    *weak = element.len > 2 && element.ptr[0] == 'W' && element.ptr[1] == '/';
    if (*weak) {
        element = (struct str){element.ptr + 2, element.len - 2};
    }
    if (element.len < 2 || element.ptr[0] != '"' || element.ptr[element.len - 1] != '"') {
        return false;
    }
    *opaque = (struct str){element.ptr + 1, element.len - 2};
    return memchr(opaque->ptr, '"', opaque->len) == NULL &&
           memchr(opaque->ptr, ' ', opaque->len) == NULL;
}

static bool add_tag(void *ctx, struct str element)
{
    struct route_tags *t = ctx;
    struct str opaque;
    bool weak;
    if (str_equal(element, STR_LITERAL("*"))) {
        t->malformed = t->malformed || t->given;
        t->given = t->any = true;
        return true;
    }
    t->malformed = t->malformed || t->any || !open_tag(element, &opaque, &weak);
    t->given = true;
    if (!t->malformed) {
        uint64_t version = version_of(opaque, t->of_stock);
        bool found =
            version != 0 && (version == t->present || version == command_if_definition(t->present));
        t->weak = t->weak || weak;
        if (!weak && version != 0 && version != t->version) {
            t->version = version;
            t->versions++;
        }
        t->found = t->found || found;
        t->found_strong = t->found_strong || (!weak && found);
        int64_t sold = !weak && found ? sold_of(opaque) : -1;
        if (sold >= 0 && (t->sold < 0 || sold < t->sold)) {
            t->sold = sold;
        }
    }
    return true;
}

struct route_tags route_read_tags(const struct exchange *x, enum http_field field, uint64_t present)
{
    struct route_tags t = {
        .present = present, .of_stock = x->route->subject == ABOUT_STOCK, .sold = -1};
    http_field_list(&x->http.request, field, add_tag, &t);
    t.malformed = t.malformed || (!t.given && x->http.request.fields[field].ptr != NULL);
    return t;
}

static const char *explain_no_match(const struct route_tags *match, bool has_version)
{
    return !has_version  ? "This resource has no ETag. Use `*` to require that it exists."
           : match->weak ? "This ETag is weak (W/) and cannot match a version. A proxy that "
                           "compresses responses may have changed it. Send it without W/."
                         : "This ETag does not identify a version of the resource.";
}

bool route_read_precondition(struct exchange *x)
{
    const struct str *fields = x->http.request.fields;
    x->expected_version = COMMAND_VERSION_ANY;
    if (x->route->method == HTTP_GET) {
        return true;
    }
    if (fields[FIELD_IF_MATCH].ptr == NULL && fields[FIELD_IF_NONE_MATCH].ptr == NULL) {
        return !(x->route->flags & ROUTE_IF_MATCH) ||
               route_refuse(x, PROBLEM_VERSION_REQUIRED, "header:If-Match",
                            "Send If-Match with the ETag of the resource to replace, or "
                            "If-None-Match: * to create one.");
    }
    struct route_tags match = route_read_tags(x, FIELD_IF_MATCH, 0);
    struct route_tags none = route_read_tags(x, FIELD_IF_NONE_MATCH, match.version);
    enum precondition_subject about = x->route->subject;
    bool has_version = route_has_version(about);
    if (match.malformed || none.malformed) {
        return route_refuse(x, PROBLEM_INVALID_REQUEST,
                            match.malformed ? "header:If-Match" : "header:If-None-Match",
                            "Send ETags as GET returns them, with their quotes, or *.");
    }
    if (match.given && !match.any && (match.versions == 0 || !has_version)) {
        return route_refuse(x, PROBLEM_STALE_VERSION, "header:If-Match",
                            explain_no_match(&match, has_version));
    }
    if (none.any && about == ABOUT_PLACE) {
        return route_refuse(x, PROBLEM_STALE_VERSION, "header:If-None-Match",
                            "This resource always exists, so If-None-Match: * fails.");
    }
    if (match.given && (none.any || (match.versions == 1 && none.found))) {
        return route_refuse(x, PROBLEM_STALE_VERSION, "header:If-None-Match",
                            "If-Match and If-None-Match contradict each other.");
    }
    if (match.versions == 1) {
        x->expected_version = match.version;
    } else if (none.any) {
        x->expected_version = 0;
    }
    return true;
}
