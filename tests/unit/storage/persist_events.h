/* persist_events: the events from which a test builds rows and payloads. */
#ifndef TESTS_UNIT_STORAGE_PERSIST_EVENTS_H
#define TESTS_UNIT_STORAGE_PERSIST_EVENTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/check.h"
#include "engine/views.h"
#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/persister_json.h"

static uint64_t memory[64][PERSISTER_EVENT_SIZE_MAX / 8];
static const struct persister_event *events[64];
static size_t count;

/* Adds an event of order (or eligibility of user) `id`. */
static inline struct event_view add(enum event_kind kind, uint64_t id, enum order_status status,
                                    uint64_t version)
{
    static char users[64][8];
    struct event_view v = {
        .sequence = count + 1,
        .index = 100 + count,
        .time_ms = 1795359600123 + (int64_t)count,
        .kind = kind,
        .shard = (uint32_t)(id % 4),
        .status = status,
        .version = version,
        .sale = STR_LITERAL("spring"),
    };
    users[count][0] = 'u';
    users[count][1] = (char)('0' + id);
    v.user = str_from(users[count]);
    if (kind != EVENT_ELIGIBILITY_GRANTED && kind != EVENT_ELIGIBILITY_REVOKED) {
        v.order = (struct order_view){.id = id << 22,
                                      .amount = 1990,
                                      .currency = "EUR",
                                      .created_ms = 1000,
                                      .pay_by_ms = 901000,
                                      .created_index = 7,
                                      .lines_count = 2};
        v.order.lines[0] =
            (struct line_view){.sku = STR_LITERAL("red"), .quantity = 1, .unit_price = 990};
        v.order.lines[1] =
            (struct line_view){.sku = STR_LITERAL("blue"), .quantity = 2, .unit_price = 500};
    }
    if (kind == EVENT_ORDER_PAID || kind == EVENT_ORDER_REFUND_DUE ||
        kind == EVENT_PAYMENT_REJECTED) {
        v.payment = STR_LITERAL("evt.1");
        v.amount = 1991;
        memcpy(v.currency, "USD", 4);
    }
    return v;
}

static inline void keep(const struct event_view *v)
{
    CHECK(persister_event_write(v, memory[count]) <= sizeof memory[0]);
    events[count] = (const struct persister_event *)memory[count];
    count++;
}

static inline void expect_payload(const struct event_view *v, const char *type, const char *payload)
{
    count = 0;
    keep(v);
    struct text t = TEXT_INIT;
    persister_write_payload(&t, events[0]);
    json_t *expected = json_loads(payload, 0, NULL);
    json_t *written = json_loads(text_cstring(&t), JSON_REJECT_DUPLICATES, NULL);
    if (!json_equal(written, expected) || t.len != strlen(payload)) { /* jsonb orders the keys */
        fail_msg("%s is not %s", text_cstring(&t), payload);
    }
    json_decref(written);
    json_decref(expected);
    assert_string_equal(event_kind_name(events[0]->kind), type);
    text_close(&t);
}

#endif
