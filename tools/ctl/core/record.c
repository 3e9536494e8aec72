/* What nodes answer, as holdfastctl prints it: with the names that fields have over HTTP, and the shorter ones that some
 * had here first. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "proto/record/sale_definition.h"
#include "tools/ctl/core/ctl.h"

static json_t *list_of(const struct record_field *f, const struct record_value *v)
{
    json_t *list = json_array();
    for (size_t i = 0; i < v->count; i++) {
        json_array_append_new(list, ctl_record(f->of, v->items[i]));
    }
    return list;
}

/* Every field is there: programs need not ask. */
static json_t *empty_value(const struct record_field *f)
{
    bool counts = (f->how & SHOW_KINDS) == SHOW_PLAIN && f->message_type != RECORD_CHARS;
    return f->message_type == RECORD_LIST  ? json_array()
           : f->message_type == RECORD_INT ? json_false()
           : counts                        ? json_integer(0)
                                           : json_null();
}

json_t *ctl_record_value(const struct record_field *f, const void *message)
{
    struct record_value v;
    record_read(f, message, &v);
    switch (v.kind) {
    case VALUE_NONE:
        return f->is_known != NULL ? json_null() : empty_value(f);
    case VALUE_NUMBER:
        return json_integer(v.number);
    case VALUE_BOOL:
        return json_boolean(v.number != 0);
    case VALUE_TEXT:
        return ctl_json_text(v.text);
    case VALUE_TIME:
        return ctl_json_time(v.number);
    case VALUE_JSON:
        return json_loads(v.text, JSON_DECODE_ANY, NULL);
    case VALUE_LIST:
        return list_of(f, &v);
    }
    CHECK_UNREACHABLE();
}

/* Who did it, and to what, in one text each: for tables. */
static void put_summary(json_t *record, const Holdfast__AuditEntry *e)
{
    static const char *const names[] = {"order_id", "about", "user_id"};
    struct text subject = TEXT_INIT;
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        const char *name = json_string_value(json_object_get(record, names[i]));
        if (name != NULL) {
            text_appendf(&subject, "%s%s", subject.len > 0 ? " " : "", name);
        }
    }
    const char *who = e->person[0] != '\0' ? e->person : e->credential;
    json_object_set_new(record, "who", ctl_json_text(who[0] != '\0' ? who : "cluster key"));
    json_object_set_new(record, "subject", ctl_text_or_null(text_cstring(&subject)));
    if (e->amount == 0) {
        json_object_set_new(record, "amount", json_null()); /* it does not say */
    }
    ctl_put_decimals(record, e->currency); /* of units there is none */
    text_close(&subject);
}

/* What follows from several fields of a message. */
static void put_more(json_t *record, const struct record *r, const void *message)
{
    if (r == &record_payment) {
        const Holdfast__Payment *p = message;
        json_object_set_new(record, "state", json_string("to_return"));
        ctl_put_money(record, p->amount, p->currency);
    } else if (r == &record_entry) {
        const Holdfast__Entry *e = message;
        json_object_set_new(record, "people_ahead",
                            e->ranked ? ctl_json_u64(e->ahead_people) : json_null());
        json_object_set_new(record, "units_ahead",
                            e->ranked ? ctl_json_u64(e->ahead_units) : json_null());
    } else if (r == &record_audit_entry) {
        put_summary(record, message);
    }
}

json_t *ctl_record(const struct record *r, const void *message)
{
    json_t *record = json_object();
    Holdfast__Sale sale;
    if (r == &record_sale) {
        sale = sale_shown(message);
        message = &sale;
    }
    for (const struct record_field *f = r->fields; f < r->fields + r->count; f++) {
        if (f->json == NULL) {
            continue;
        }
        json_object_set_new(record, f->json, ctl_record_value(f, message));
        if ((f->how & SHOW_KINDS) == SHOW_CURRENCY) {
            ctl_put_decimals(record, json_string_value(json_object_get(record, f->json)));
        }
    }
    put_more(record, r, message);
    return record;
}

/* ---- single fields of a message ---- */

static json_t *read_field(const void *message, const char *name, bool is_time)
{
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
        ((const ProtobufCMessage *)message)->descriptor, name);
    CHECK(f != NULL && f->label != PROTOBUF_C_LABEL_REPEATED);
    const void *at = (const char *)message + f->offset;
    switch ((int)f->type) {
    case PROTOBUF_C_TYPE_STRING:
        return ctl_json_text(*(char *const *)at);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean(*(const protobuf_c_boolean *)at);
    case PROTOBUF_C_TYPE_UINT32:
        return json_integer(*(const uint32_t *)at);
    default:
        return is_time ? ctl_json_time(*(const int64_t *)at) : json_integer(*(const int64_t *)at);
    }
}

json_t *ctl_fields(const void *message, const char *names)
{
    json_t *record = json_object();
    char word[80];
    for (size_t len; *names != '\0'; names += len + strspn(names + len, ", ")) {
        len = strcspn(names, ",");
        CHECK(str_copy(word, sizeof word, (struct str){names, (uint32_t)len}));
        char *field = strchr(word, '=');
        bool is_time = field != NULL && strstr(field, "_ms") != NULL;
        if (field != NULL) {
            *field++ = '\0';
        }
        json_object_set_new(record, word,
                            read_field(message, field != NULL ? field : word, is_time));
    }
    return record;
}

json_t *ctl_text_or_null(const char *text)
{
    return text != NULL && text[0] != '\0' ? ctl_json_text(text) : json_null();
}

/* ---- replies to commands ---- */

static bool is_column(const char *columns, const char *name)
{
    size_t len = strlen(name);
    for (const char *c = columns; (c = strstr(c, name)) != NULL; c += len) {
        if ((c == columns || c[-1] == ' ') && strchr(",:=", c[len]) != NULL) {
            return true;
        }
    }
    return false;
}

void ctl_print_reply(struct ctl *ctl, const char *columns, json_t *record, const struct reply *r)
{
    const struct {
        const char *name;
        json_t *value;
    } fields[] = {
        {"status", json_string(order_status_name(r->order_status))},
        {"phase", json_string(sale_phase_name(r->sale_phase))},
        {"amount", json_integer(r->amount)},
        {"currency", json_stringn(r->currency, strnlen(r->currency, sizeof r->currency))},
        {"pay_by", ctl_json_time(r->pay_by_ms)},
        {"available", json_integer(r->available)},
        {"reserved", json_integer(r->reserved)},
        {"sold", json_integer(r->sold)},
        {"version", ctl_json_u64(r->version)},
        {"existed", json_boolean((r->flags & REPLY_EXISTED) != 0)},
        {"log_index", ctl_json_u64(r->index)},
        {"replayed", json_boolean((r->flags & REPLY_REPLAYED) != 0)},
    };
    for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
        if (is_column(columns, fields[i].name) && json_object_get(record, fields[i].name) == NULL) {
            json_object_set(record, fields[i].name, fields[i].value);
        }
        json_decref(fields[i].value);
    }
    ctl_print(ctl, columns, record);
}

enum ctl_exit ctl_submit_and_print(struct ctl *ctl, struct command *command, const char *columns,
                                   json_t *record)
{
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, command, &reply);
    if (rv == CTL_OK) {
        ctl_print_reply(ctl, columns, record, &reply);
    } else {
        json_decref(record);
    }
    return rv;
}

/* ---- lists ---- */

/* A member of a request, by its name. */
static void *member_of(void *body, const char *name)
{
    const ProtobufCMessageDescriptor *d = ((const ProtobufCMessage *)body)->descriptor;
    return (char *)body + protobuf_c_message_descriptor_get_field_by_name(d, name)->offset;
}

/* A node says within the page if it has no list of those who were not drawn. */
static enum ctl_exit check_not_drawn(struct ctl *ctl, const struct ctl_pages *p)
{
    struct reply refusal;
    const Holdfast__List *asked = p->question.body;
    if (p->question.what != HOLDFAST__REQUEST__BODY_LIST_ENTRIES || !asked->not_drawn) {
        return CTL_OK;
    }
    const Holdfast__Entries *entries = p->page->entries;
    if (reply_decode(&refusal, entries->refusal.data, entries->refusal.len) == 0) {
        ctl_refused(ctl, &refusal, NULL);
        return CTL_REFUSED;
    }
    return CTL_OK;
}

bool ctl_next_page(struct ctl *ctl, struct ctl_pages *p)
{
    Holdfast__Response *last = p->page; /* its cursor is lent */
    p->page = NULL;
    if (last != NULL && last->next_cursor[0] == '\0') {
        ctl_free(last);
        return false;
    }
    uint32_t *limit = member_of(p->question.body, "limit");
    *limit = *limit != 0 ? *limit : CTL_PAGE_ITEMS;
    *(char **)member_of(p->question.body, "cursor") =
        last != NULL ? last->next_cursor : ctl_lend("");
    p->rv = p->quiet ? ctl_ask_quietly(ctl, &p->question, &p->page, &p->wrong)
                     : ctl_ask(ctl, &p->question, &p->page);
    ctl_free(last);
    p->rv = p->rv == CTL_OK ? check_not_drawn(ctl, p) : p->rv;
    if (p->rv == CTL_OK) {
        p->kind = records_in(p->page, &p->items, &p->count);
        return true;
    }
    p->status = p->page != NULL ? p->page->status : HOLDFAST__STATUS__STATUS_OK;
    ctl_free(p->page);
    p->page = NULL;
    return false;
}

static enum ctl_exit check_sale(struct ctl *ctl, char *sale)
{
    Holdfast__GetSale body = HOLDFAST__GET_SALE__INIT;
    Holdfast__Response *response;
    body.id = sale;
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_SALE, &body, CTL_TARGET_CHOSEN), &response);
    if (rv == CTL_OK && response == NULL) {
        ctl_say("there is no sale '%s'", sale);
        ctl_hint("holdfastctl sale list");
        return CTL_REFUSED;
    }
    ctl_free(response);
    return rv;
}

/* The history of a sale has prices without a currency. This adds the sale's present one to the changes, which come newest
 * first, back to the version that set it. Older prices stay in minor units. */
static void add_currency_to_changes(struct ctl *ctl, json_t *changes)
{
    Holdfast__Response *response;
    const char *wrong;
    json_int_t since = 0;
    size_t i;
    json_t *change;
    json_array_foreach(changes, i, change)
    {
        const json_t *currency = json_object_get(json_object_get(change, "fields"), "currency");
        if (since == 0 && json_is_string(json_object_get(currency, "old"))) {
            since = json_integer_value(json_object_get(change, "version"));
        }
    }
    if (ctl_ask_quietly(ctl, ASK(GET_SALE, NULL, CTL_TARGET_CHOSEN), &response, &wrong) == CTL_OK) {
        json_array_foreach(changes, i, change)
        {
            if (json_integer_value(json_object_get(change, "version")) > since) {
                json_object_set_new(change, "currency",
                                    ctl_json_text(response->sales->items[0]->currency));
            }
        }
    }
    ctl_free(response);
}

enum ctl_exit ctl_print_list(struct ctl *ctl, void *body,
                             bool (*keep)(const void *body, const json_t *record))
{
    const struct ctl_command *command = ctl->arguments.command;
    const struct ctl_listing listing = {.question = {command->asks, body, CTL_TARGET_CHOSEN},
                                        .columns = command->columns,
                                        .keep = keep};
    return ctl_print_listing(ctl, &listing);
}

enum ctl_exit ctl_print_listing(struct ctl *ctl, const struct ctl_listing *listing)
{
    void *body = listing->question.body;
    uint64_t limit = ctl_given(ctl, "all") ? UINT64_MAX : ctl_value(ctl, "limit")->u64;
    struct ctl_pages pages = {.question = listing->question};
    json_t *records = json_array();
    bool more = false;
    if (listing->keep == NULL && limit < CTL_PAGE_ITEMS) {
        *(uint32_t *)member_of(body, "limit") = (uint32_t)limit;
    }
    while (!more && ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            json_t *record = listing->make_record != NULL ? listing->make_record(pages.items[i])
                                                          : ctl_record(pages.kind, pages.items[i]);
            bool kept = listing->keep == NULL || listing->keep(body, record);
            more = more || (kept && json_array_size(records) == limit);
            if (kept && !more) {
                json_array_append(records, record);
            }
            json_decref(record);
        }
        more = more || (json_array_size(records) == limit && pages.page->next_cursor[0] != '\0');
    }
    ctl_free(pages.page);
    size_t printed = json_array_size(records);
    if (pages.rv != CTL_OK && (printed == 0 || ctl->output.format == OUTPUT_JSON)) {
        json_decref(records);
        return pages.rv;
    }
    if (pages.rv != CTL_OK) {
        ctl_say("the list is incomplete: only the %zu results read before the error are shown",
                printed);
    }
    if (listing->question.what == HOLDFAST__REQUEST__BODY_LIST_SALE_CHANGES &&
        ctl->output.format != OUTPUT_JSON) {
        add_currency_to_changes(ctl, records);
    }
    ctl_print(ctl, listing->columns, records);
    if (more) {
        ctl_say_more(printed);
    }
    /* An empty list of a mistyped sale would be a wrong answer. */
    const Holdfast__List *asked = body;
    bool of_sale = asked->base.descriptor == &holdfast__list__descriptor && asked->sale[0] != '\0';
    return pages.rv == CTL_OK && printed == 0 && of_sale ? check_sale(ctl, asked->sale) : pages.rv;
}

enum ctl_exit ctl_read(struct ctl *ctl)
{
    const struct ctl_command *command = ctl->arguments.command;
    Holdfast__Response *response;
    if (parse_find(&ctl->arguments, "limit") != NULL) {
        void *body = ctl_make_body(ctl, command->asks);
        enum ctl_exit listed = ctl_print_list(ctl, body, NULL);
        free(body);
        return listed;
    }
    enum ctl_exit rv =
        ctl_ask(ctl, &(struct ctl_question){command->asks, NULL, CTL_TARGET_CHOSEN}, &response);
    if (rv == CTL_OK) {
        void *const *items;
        size_t count;
        const struct record *kind = records_in(response, &items, &count);
        ctl_print(ctl, command->columns, ctl_record(kind, items[0]));
    }
    ctl_free(response);
    return rv;
}
