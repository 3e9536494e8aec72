/* Requests of people: each has a form, written once, of which a few digits and the token change. Only who has an order needs
 * more. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/order_id.h"
#include "tools/bench/rush/rush.h"

#define USER_DIGITS  8 /* PEOPLE_MAX */
#define CLICK_DIGITS 3

static void write_user(const struct rush *r, uint32_t number, char user[static ID_SIZE_MAX + 1])
{
    int n = snprintf(user, ID_SIZE_MAX + 1, "%s-u%0*u", r->catalog.sale, USER_DIGITS, number);
    CHECK(n > 0 && n <= ID_SIZE_MAX);
}

uint32_t rush_find_person(const struct rush *r, const char *user)
{
    char wanted[ID_SIZE_MAX + 1];
    size_t prefix = strlen(r->catalog.sale) + 2;
    uint64_t number = strlen(user) == prefix + USER_DIGITS ? strtoull(user + prefix, NULL, 10) : 0;
    if (number >= r->people.count) {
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

static void make_form(struct rush *r, struct rush_form *f, const struct request *request)
{
    request_write(&f->text, request);
    f->token_at = find(&f->text, request->bearer);
    f->user_at = find(&f->text, request->key);
    if (f->user_at != 0) { /* SALE-u00000000-000 */
        f->clicks_at = f->user_at + strlen(request->key) - CLICK_DIGITS;
        f->user_at = f->clicks_at - 1 - USER_DIGITS;
    }
    CHECK(r->catalog.sale[0] != '\0' && (request->bearer == NULL || f->token_at != 0));
}

void rush_make_forms(struct rush *r)
{
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE], key[KEY_SIZE_MAX + 1], path[160], body[256];
    write_user(r, 0, user);
    user_tokens_write(&r->tokens, user, token);
    snprintf(key, sizeof key, "%s-%0*d", user, CLICK_DIGITS, 0);
    snprintf(path, sizeof path, "/v1/sales/%s%s", r->catalog.sale, r->options.ask_me ? "/me" : "");
    snprintf(body, sizeof body, "{\"sale_id\":\"%s\",\"lines\":[{\"sku\":\"%s\",\"quantity\":1}]}",
             r->catalog.sale, r->catalog.sku);
    struct request look = {.method = "GET",
                           .path = path,
                           .host = http_client_host(r->gateways.list[0]),
                           .bearer = r->options.ask_me ? token : NULL};
    struct request order = {.method = "POST",
                            .path = "/v1/orders",
                            .host = look.host,
                            .bearer = token,
                            .key = key,
                            .body = body};
    make_form(r, &r->forms[FORM_LOOK], &look);
    make_form(r, &r->forms[FORM_REPEAT], &order);
    order.headers = "Holdfast-First-Try: 1\r\n";
    make_form(r, &r->forms[FORM_FIRST_TRY], &order);
}

static void fill(const struct rush *r, const struct rush_form *f, uint32_t number, struct text *to)
{
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE];
    text_append(to, f->text.data, f->text.len);
    if (f->token_at != 0) {
        write_user(r, number, user);
        size_t size = user_tokens_write(&r->tokens, user, token);
        memcpy(to->data + f->token_at, token, size);
    }
    if (f->user_at != 0) {
        request_write_digits(to->data + f->user_at, USER_DIGITS, number);
        request_write_digits(to->data + f->clicks_at, CLICK_DIGITS, r->people.list[number].clicks);
    }
}

static void write_cancellation(const struct rush *r, uint32_t number, struct text *to)
{
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE], id[ORDER_ID_TEXT_SIZE], path[64];
    write_user(r, number, user);
    user_tokens_write(&r->tokens, user, token);
    order_id_format(r->orders[r->people.list[number].order].id, id);
    snprintf(path, sizeof path, "/v1/orders/%s/cancel", id);
    request_write(to, &(struct request){.method = "POST",
                                        .path = path,
                                        .host = http_client_host(r->gateways.list[0]),
                                        .bearer = token,
                                        .key = "cancel"});
}

void rush_write_request(struct rush *r, uint32_t number, struct text *to)
{
    const struct person *p = &r->people.list[number];
    char event[64];
    text_clear(to);
    switch ((enum person_stage)p->stage) {
    case PERSON_LOOKS:
        fill(r, &r->forms[FORM_LOOK], number, to);
        break;
    case PERSON_WANTS:
        fill(r, &r->forms[p->attempts == 0 ? FORM_FIRST_TRY : FORM_REPEAT], number, to);
        break;
    case PERSON_PAYS:
        snprintf(event, sizeof event, "%s-%" PRIu32, r->catalog.sale, p->order);
        catalog_write_payment(&r->target, event, r->orders[p->order].id, r->catalog.unit_price, to);
        break;
    case PERSON_CANCELS:
        write_cancellation(r, number, to);
        break;
    case PERSON_PAID:
    case PERSON_CANCELLED:
    case PERSON_LAPSED:
    case PERSON_LEFT:
    case PERSON_LOST:
    case PERSON_STAGES:
        CHECK_UNREACHABLE(); /* they do nothing */
    }
}
