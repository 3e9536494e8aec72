/* See json_payment.h. */
#include "gateway/api/request/json_payment.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "gateway/api/request/json_lists.h"
#include "gateway/api/request/json_mend.h"
#include "proto/record/currency.h"
#include "proto/record/new_id.h"
#include "proto/record/order_id.h"

#define REAL_EXACT_MAX 9007199254740992.0 /* 2^53: a double has every whole number up to here */

static struct str text_of(const json_t *value)
{
    return json_is_string(value)
               ? (struct str){json_string_value(value), (uint32_t)json_string_length(value)}
               : (struct str){NULL, 0};
}

/* Adds "name value" to what nobody can read, on one line; what has no room is cut between two
 * characters. A text has quotes where they are the fault, because a number belongs there. */
static void keep_unreadable(struct payment_body *out, const char *name, const json_t *value)
{
    const size_t style = JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15);
    if (value == NULL || json_is_null(value)) {
        return;
    }
    bool plain = json_is_string(value) && strstr(name, "amount") == NULL;
    char *dumped = plain ? NULL : json_dumps(value, style);
    const char *written = plain ? json_string_value(value) : dumped;
    CHECK(written != NULL);
    size_t begin = strlen(out->unreadable);
    snprintf(out->unreadable + begin, sizeof out->unreadable - begin, "%s%s %s",
             begin > 0 ? ", " : "", name, written);
    free(dumped);
    size_t end = strlen(out->unreadable);
    while (!str_is_utf8((struct str){out->unreadable, (uint32_t)end})) {
        end--;
    }
    out->unreadable[end] = '\0';
    for (char *c = out->unreadable + begin; *c != '\0'; c++) {
        unsigned char first = (unsigned char)c[0], second = (unsigned char)c[1];
        if (first == 0xC2 && second < 0xA0) { /* U+0080 to U+009F: terminals obey them, too */
            c[0] = c[1] = ' ';
        }
        *c = first < ' ' || first == 0x7F ? ' ' : *c;
    }
}

/* 1999.0 is a whole number, too: some languages have no others. */
static bool read_whole(const json_t *value, int64_t *out)
{
    double real = json_real_value(value);
    if (json_is_integer(value)) {
        *out = json_integer_value(value);
        return *out >= 0;
    }
    *out = real >= 0 && real <= REAL_EXACT_MAX ? (int64_t)real : -1;
    return json_is_real(value) && (double)*out == real;
}

/* name: of the field with the amount. */
static void read_money(const json_t *fields, const char *name, uint16_t fault,
                       struct payment_body *out)
{
    const json_t *amount = json_object_get(fields, name);
    const json_t *currency = json_object_get(fields, "currency");
    int64_t units;
    bool whole = read_whole(amount, &units);
    bool named = currency_normalize(text_of(currency), out->currency) &&
                 strcmp(out->currency, CURRENCY_UNREADABLE) != 0;
    if (whole && named) {
        out->amount = units;
        return;
    }
    memcpy(out->currency, CURRENCY_UNREADABLE, sizeof out->currency);
    out->faults |= (uint16_t)((whole ? 0 : fault) | (named ? 0 : PAYMENT_CURRENCY_UNREADABLE));
    keep_unreadable(out, name, amount);
    keep_unreadable(out, "currency", currency);
}

/* Buyers type the id into a bank transfer, so it is read as Crockford's base 32 is meant to be: blanks
 * and hyphens do not matter, O is 0, I and L are 1. */
static bool parse_typed_order(struct str text, uint64_t *order)
{
    char id[ORDER_ID_TEXT_SIZE];
    uint32_t digits = 0;
    for (uint32_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (c == ' ' || c == '-') {
            continue;
        }
        if (digits == sizeof id - 1) {
            return false;
        }
        id[digits++] = strchr("Oo", c) != NULL ? '0' : strchr("IiLl", c) != NULL ? '1' : c;
    }
    return order_id_parse((struct str){id, digits}, order) == 0;
}

static void read_order(const json_t *fields, struct payment_body *out)
{
    const json_t *value = json_object_get(fields, "order_id");
    const json_t *reference = json_object_get(fields, "reference");
    if (value == NULL || json_is_null(value)) {
        if (str_is_name(text_of(reference), REFERENCE_SIZE_MAX)) {
            out->reference = text_of(reference);
            return;
        }
        out->faults |= PAYMENT_ORDER_MISSING;
        keep_unreadable(out, "reference", reference);
    } else if (!parse_typed_order(text_of(value), &out->order)) {
        out->faults |= PAYMENT_ORDER_UNREADABLE;
        keep_unreadable(out, "order_id", value);
    }
}

struct str json_payment_keep_id(struct str id, char out[static PAYMENT_ID_SIZE])
{
    uint8_t hash[16];
    uint32_t size = 0, read = 0;
    bool can_be_plain = new_id_is_good(id);
    for (; read < id.len && size <= KEY_SIZE_MAX; read++) {
        bool plain = can_be_plain && str_is_identifier((struct str){id.ptr + read, 1}, 1);
        size += (uint32_t)snprintf(out + size, PAYMENT_ID_SIZE - size, plain ? "%c" : "~%02X",
                                   (unsigned char)id.ptr[read]);
    }
    if (read < id.len || size > KEY_SIZE_MAX) {
        CHECK(crypto_generichash(hash, sizeof hash, (const uint8_t *)id.ptr, id.len, NULL, 0) == 0);
        size = KEY_SIZE_MAX - 2 * sizeof hash;
        out[size - 1] = '~';
        sodium_bin2hex(out + size, 2 * sizeof hash + 1, hash, sizeof hash);
        size = KEY_SIZE_MAX;
    }
    return (struct str){out, size};
}

static void read_id(const json_t *fields, struct payment_body *out)
{
    const json_t *value = json_object_get(fields, "payment_id");
    if (json_is_integer(value)) {
        int n = snprintf(out->id_text, sizeof out->id_text, "%lld",
                         (long long)json_integer_value(value));
        out->id = (struct str){out->id_text, (uint32_t)n};
    } else if (text_of(value).len > 0) {
        out->id = json_payment_keep_id(text_of(value), out->id_text);
    } else if (value != NULL && !json_is_null(value)) {
        out->faults |= PAYMENT_ID_UNREADABLE;
        keep_unreadable(out, "payment_id", value);
    }
}

static int64_t read_time(const json_t *fields, const char *name, uint16_t fault,
                         struct payment_body *out)
{
    const json_t *value = json_object_get(fields, name);
    int64_t ms = 0, seconds = 0;
    if (value == NULL || json_is_null(value)) {
        return 0;
    }
    if (read_whole(value, &seconds) || str_to_u64(text_of(value), (uint64_t *)&seconds)) {
        ms = seconds >= 0 && seconds <= TIME_MS_MAX / 1000 ? seconds * 1000 : 0;
    } else if (clock_parse_rfc3339(text_of(value), &ms) != 0) {
        ms = 0;
    }
    if (ms > 0 && ms <= TIME_MS_MAX) {
        return ms;
    }
    out->faults |= fault;
    keep_unreadable(out, name, value);
    return 0;
}

/* It may be a string, as the metadata of a platform is. */
static void read_order_version(const json_t *fields, struct payment_body *out)
{
    const json_t *value = json_object_get(fields, "order_version");
    int64_t version = 0;
    if (!out->has_extras || value == NULL || json_is_null(value)) {
        return;
    }
    bool is_number =
        read_whole(value, &version) || str_to_u64(text_of(value), (uint64_t *)&version);
    if (is_number && version >= 1 && (uint64_t)version <= ORDER_VERSION_MAX) {
        out->order_version = (uint64_t)version;
    } else {
        out->faults |= PAYMENT_VERSION_UNREADABLE;
    }
}

void json_payment_explain(uint16_t faults, char out[static PAYMENT_FAULTS_SIZE])
{
    static const char *const sentences[] = {
        "order_id is missing. Send the ID that POST /v1/orders returned, or the order's reference "
        "as a string.",
        "order_id is not an order ID (13 digits of Crockford's base 32).",
        "amount must be a whole number of minor units without quotes, such as 1999 for 19.99 EUR.",
        "currency must be three letters (ISO 4217), such as EUR.",
        "payment_id must be a string or an integer. The event's ID is used instead.",
        "paid_at is neither an RFC 3339 time such as 2026-11-22T20:00:00Z nor seconds since 1970. "
        "The time of this report is used until the payment is reported with a valid time.",
        "refunded_amount must be a whole number of minor units without quotes, such as 500 for "
        "5.00 EUR. It is the total refunded from the payment so far, and must be above 0 without "
        "as_of.",
        "payment_id must be the ID with which the payment was reported.",
        "as_of is neither an RFC 3339 time such as 2026-11-22T20:00:00Z nor seconds since 1970. "
        "Without it, refunded_amount can only increase.",
        "No order has this reference.",
        "Several orders have this reference.",
        "order_version is not the version of an order, and was ignored.",
    };
    size_t size = 0;
    out[0] = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(sentences); i++) {
        if ((faults & 1u << i) != 0) {
            size += (size_t)snprintf(out + size, PAYMENT_FAULTS_SIZE - size, "%s%s",
                                     size > 0 ? " " : "", sentences[i]);
        }
    }
    CHECK(size < PAYMENT_FAULTS_SIZE);
}

/* Of an event about a payment that another event reports: no other id stands for it. */
static void read_needed_id(const json_t *fields, struct payment_body *out)
{
    read_id(fields, out);
    if (out->id.len == 0) {
        out->faults = (uint16_t)((out->faults & ~PAYMENT_ID_UNREADABLE) | PAYMENT_ID_MISSING);
    }
}

/* What went back of a payment. The order may be missing: the payment tells it. */
static void read_refund(const json_t *fields, struct payment_body *out)
{
    struct str reason = text_of(json_object_get(fields, "reason"));
    read_order(fields, out);
    read_money(fields, "refunded_amount", PAYMENT_REFUND_UNREADABLE, out);
    read_needed_id(fields, out);
    out->as_of_ms = read_time(fields, "as_of", PAYMENT_AS_OF_UNREADABLE, out);
    out->faults &= (uint16_t)~PAYMENT_ORDER_MISSING;
    bool nothing =
        out->amount == 0 && out->as_of_ms == 0 && strcmp(out->currency, CURRENCY_UNREADABLE) != 0;
    out->faults |= nothing ? PAYMENT_REFUND_UNREADABLE : 0;
    out->reason = reason.len > REASON_SIZE_MAX ? (struct str){reason.ptr, REASON_SIZE_MAX} : reason;
    while (out->reason.len > 0 && !str_is_utf8(out->reason)) { /* cut within a character */
        out->reason.len--;
    }
}

/* Reads a body that the strict parser refuses, for instance because of a number in a field that is
 * passed over. A field that is given twice has its last value. */
static bool read_mended(struct str body, json_t **root)
{
    struct json_mended mended = json_mend(body);
    json_t *read = json_loadb(mended.ptr, mended.size, 0, NULL);
    free(mended.ptr);
    if (!json_is_object(read)) {
        json_decref(read);
        return false;
    }
    json_decref(*root);
    *root = read;
    return true;
}

bool json_payment_read(struct str body, json_t **root, struct payment_body *out,
                       struct json_fault *fault)
{
    struct json_fields top;
    *out = (struct payment_body){.succeeded = false};
    json_read_body(body, root, &top, fault);
    if (fault->set && !read_mended(body, root)) {
        return false;
    }
    fault->set = false;
    out->type = text_of(json_object_get(*root, "type"));
    out->succeeded = str_equal(out->type, STR_LITERAL("payment.succeeded"));
    out->refunded = str_equal(out->type, STR_LITERAL("payment.refunded"));
    out->pending = str_equal(out->type, STR_LITERAL("payment.pending"));
    out->failed = str_equal(out->type, STR_LITERAL("payment.failed"));
    if (!out->succeeded && !out->refunded && !out->pending && !out->failed) {
        return true;
    }
    json_t *fields = *root, *data = json_object_get(*root, "data");
    if (json_is_object(data) && json_object_get(fields, "order_id") == NULL &&
        json_object_get(fields, out->succeeded ? "amount" : "payment_id") == NULL) {
        fields = data;
    }
    if (out->refunded) {
        read_refund(fields, out);
        return true;
    }
    read_order(fields, out);
    if (!out->succeeded) {
        read_needed_id(fields, out);
        return true;
    }
    out->has_extras = json_read_reported_extras(fields, &out->extras, &out->extras_fault);
    read_order_version(fields, out);
    read_money(fields, "amount", PAYMENT_AMOUNT_UNREADABLE, out);
    read_id(fields, out);
    out->paid_ms = read_time(fields, "paid_at", PAYMENT_TIME_UNREADABLE, out);
    return true;
}
