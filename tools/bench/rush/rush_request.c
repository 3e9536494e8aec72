/* Requests of people: each has a form, written once, of which a few digits and the token change. Only who has an order needs
 * more. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/bench/rush/rush.h"

#define USER_DIGITS  8 /* PEOPLE_MAX */
#define CLICK_DIGITS 3

static void write_user(const struct rush *r, uint32_t number, char user[static ID_SIZE_MAX + 1])
{
    int n = snprintf(user, ID_SIZE_MAX + 1, "%s-u%0*u", r->run.catalog.sale, USER_DIGITS, number);
    CHECK(n > 0 && n <= ID_SIZE_MAX);
}

uint32_t rush_find_person(const struct rush *r, const char *user)
{
    char wanted[ID_SIZE_MAX + 1];
    size_t prefix = strlen(r->run.catalog.sale) + 2;
    uint64_t number = strlen(user) == prefix + USER_DIGITS ? strtoull(user + prefix, NULL, 10) : 0;
    if (number >= r->options.people) {
        return NOBODY;
    }
    write_user(r, (uint32_t)number, wanted);
    return strcmp(user, wanted) == 0 ? (uint32_t)number : NOBODY;
}

static size_t find(const struct text *text, const char *mark)
{
    const char *at = mark != NULL ? strstr(text->data, mark) : NULL;
    return at != NULL ? (size_t)(at - text->data) : 0;
}

/* f->text has the request. */
static void make_form(struct rush *r, struct rush_form *f, const struct request *request)
{
    f->token_at = find(&f->text, request->bearer);
    f->user_at = find(&f->text, request->key);
    if (f->user_at != 0) { /* SALE-u00000000-000 */
        f->clicks_at = f->user_at + strlen(request->key) - CLICK_DIGITS;
        f->user_at = f->clicks_at - 1 - USER_DIGITS;
    }
    CHECK(r->run.catalog.sale[0] != '\0' && (request->bearer == NULL || f->token_at != 0));
}

void rush_make_forms(struct rush *r)
{
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE], key[KEY_SIZE_MAX + 1], path[160];
    write_user(r, 0, user);
    user_tokens_write(&r->tokens, user, token);
    snprintf(key, sizeof key, "%s-%0*d", user, CLICK_DIGITS, 0);
    snprintf(path, sizeof path, "/v1/sales/%s%s", r->run.catalog.sale,
             r->options.ask_me ? "/me" : "");
    struct request look = {.method = "GET",
                           .path = path,
                           .host = http_client_host(r->gateways.list[0]),
                           .bearer = r->options.ask_me ? token : NULL};
    struct request order = {.host = look.host, .bearer = token, .key = key};
    request_write(&r->forms[FORM_LOOK].text, &look);
    make_form(r, &r->forms[FORM_LOOK], &look);
    catalog_write_order(&r->run.catalog, NULL, order, &r->forms[FORM_REPEAT].text);
    make_form(r, &r->forms[FORM_REPEAT], &order);
    order.headers = "Holdfast-First-Try: 1\r\n";
    catalog_write_order(&r->run.catalog, NULL, order, &r->forms[FORM_FIRST_TRY].text);
    make_form(r, &r->forms[FORM_FIRST_TRY], &order);
}

void rush_fill_form(const struct rush *r, unsigned form, uint32_t number, struct text *to)
{
    const struct rush_form *f = &r->forms[form];
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE];
    text_append(to, f->text.data, f->text.len);
    if (f->token_at != 0) {
        write_user(r, number, user);
        size_t size = user_tokens_write(&r->tokens, user, token);
        memcpy(to->data + f->token_at, token, size);
    }
    if (f->user_at != 0) {
        request_write_digits(to->data + f->user_at, USER_DIGITS, number);
        request_write_digits(to->data + f->clicks_at, CLICK_DIGITS,
                             crowd_person(&r->run.crowd, number)->clicks);
    }
}

void rush_write_look(struct crowd_call *call)
{
    rush_fill_form(call->ctx, FORM_LOOK, call->number, &call->request);
}

void rush_write_order(struct crowd_call *call)
{
    struct rush *r = call->ctx;
    bool first_try = call->person->attempts == 0;
    if (first_try) {
        histogram_add(&r->late,
                      crowd_since_ns(call->crowd, call->person->wanted_ms, call->sent_ns));
    }
    rush_fill_form(r, first_try ? FORM_FIRST_TRY : FORM_REPEAT, call->number, &call->request);
}

void rush_write_payment(struct crowd_call *call)
{
    const struct rush *r = call->ctx;
    uint32_t order = call->person->order;
    char event[64];
    snprintf(event, sizeof event, "%s-%" PRIu32, r->run.catalog.sale, order);
    catalog_write_payment(&r->run.target, event, r->orders[order].id, r->run.catalog.unit_price,
                          &call->request);
}

void rush_write_cancellation(struct crowd_call *call)
{
    const struct rush *r = call->ctx;
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE], id[ORDER_ID_TEXT_SIZE], path[64];
    write_user(r, call->number, user);
    user_tokens_write(&r->tokens, user, token);
    order_id_format(r->orders[call->person->order].id, id);
    snprintf(path, sizeof path, "/v1/orders/%s/cancel", id);
    request_write(&call->request, &(struct request){.method = "POST",
                                                    .path = path,
                                                    .host = http_client_host(r->gateways.list[0]),
                                                    .bearer = token,
                                                    .key = "cancel"});
}
