/* What the pages of sales show of the shop: for all sales, or for the one that the path names. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

const Holdfast__Page *sale_page_of(const Holdfast__Sale *s)
{
    static const Holdfast__Page empty = HOLDFAST__PAGE__INIT;
    return s != NULL ? s->page : &empty;
}

static void answer(struct exchange *x, const Holdfast__Sale *s)
{
    bool public = sales_is_public(x);
    if (s == NULL || (public && sale_needs_key(s))) {
        problem_send_missing(x, "sale");
        return;
    }
    const Holdfast__Page *page = sale_page_of(s);
    struct json_writer w = body_begin(x);
    json_put_fields(&w, &record_page, page, 0);
    if (!public) {
        json_key(&w, STR_LITERAL("own"));
        json_array_begin(&w);
        for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
            if ((page->named >> i & 1) != 0) {
                json_text(&w, str_from(page_rules[i].name));
            }
        }
        json_array_end(&w);
    }
    response_field(x, "Cache-Control", str_from(public ? PAGE_CACHE_CONTROL : "no-store"));
    body_send(x, &w, 200);
}

static void got_sale(struct exchange *x, const Holdfast__Response *r)
{
    answer(x, r->sales->items[0]);
}

static void answer_or_ask(struct exchange *x)
{
    const Holdfast__Sale *s;
    if (sales_is_public(x) && x->query_count == 0 && hot_sales_peek(x, &s)) {
        answer(x, s);
    } else {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SALE, 0, got_sale);
    }
}

void sale_page_get(struct exchange *x)
{
    if (!sales_is_public(x) || !hot_sales_await(x, answer_or_ask)) {
        answer_or_ask(x);
    }
}

void sale_page_get_common(struct exchange *x)
{
    Holdfast__GetPage all = HOLDFAST__GET_PAGE__INIT;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_PAGE, &all, 0, reads_answer_one);
}

/* A merge patch: null takes a field away, as an empty text does. */
void sale_page_patch(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_PAGE_SET};
    char why[PAGE_WHY_SIZE];
    c.page_set.sale = x->params[0].ptr != NULL ? x->params[0] : STR_LITERAL("");
    for (enum page_field i = 0; i < PAGE_FIELD_COUNT; i++) {
        const char *name = page_rules[i].name;
        struct str text = STR_LITERAL("");
        bool named = json_read_text(&f, name, false, UINT32_MAX, &text) ||
                     json_is_null(json_object_get(f.object, name));
        if (named && !sale_page_name(&c.page_set.page, i, text, why)) {
            json_fault_set(f.fault, "", name, why);
        }
    }
    json_read_over(&f, "own");
    if (!body_is_good(x, &f)) {
        return;
    }
    if (c.page_set.page.named == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "", "Send at least one field to change.");
    } else {
        upstream_submit(x, &c, upstream_answer_done);
    }
}
