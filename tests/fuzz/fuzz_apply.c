/* The state machine under any sequence of well-formed commands (engine/engine.h).
 *
 * Input: a script. Each step is one byte and what it needs: a command made of small numbers (so
 * that users, keys and orders meet), a whole encoded command as it stands, the end of the batch,
 * time that passes, a checkpoint with a restart. Limits are so small that each is reached.
 * Asserted after every batch: no invariant is broken; every reply is one that the wire can carry; a
 * twin that applied the same has the same digest; what a checkpoint gave loads to the same
 * digest. */
#include <stdio.h>
#include <stdlib.h>

#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "tests/fuzz/commands.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/engine/block_store.h"

#define BATCHES_MAX 64

static struct block_store store;
static uint8_t batch_memory[BATCH_SIZE_MAX], encoded[COMMAND_SIZE_MAX];

struct run {
    struct engine *engine, *twin;
    struct batch_builder batch;
    uint64_t index;
    int64_t time_ms;
    uint32_t batches, replies;
};

void fuzz_begin(void) {}

static void check_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    struct run *r = ctx;
    struct reply again;
    uint8_t out[REPLY_SIZE], out_again[REPLY_SIZE];
    CHECK(position == r->replies++);
    CHECK(reply->index == r->index);
    CHECK(reply->origin_index <= reply->index);
    reply_encode(reply, out);
    CHECK(reply_decode(&again, out, sizeof out) == 0);
    reply_encode(&again, out_again);
    CHECK(memcmp(out, out_again, sizeof out) == 0);
}

static void end_batch(struct run *r)
{
    char text[256];
    uint32_t count = r->batch.count;
    size_t size = batch_end(&r->batch, r->time_ms);
    if (batch_judge(batch_memory, size, text, sizeof text) < 0) { /* a node ends here */
        batch_begin(&r->batch, batch_memory, sizeof batch_memory);
        return;
    }
    r->index++;
    r->batches++;
    r->replies = 0;
    engine_apply(r->engine, r->index, batch_memory, size, check_reply, r);
    CHECK(r->replies == count);
    engine_apply(r->twin, r->index, batch_memory, size, NULL, NULL);
    if (engine_check(r->engine, text, sizeof text) != 0) {
        fprintf(stderr, "after batch %u: %s\n", r->batches, text);
        CHECK_UNREACHABLE();
    }
    batch_begin(&r->batch, batch_memory, sizeof batch_memory);
}

/* The twin goes on from a checkpoint of the engine. */
static void restart(struct run *r)
{
    end_batch(r);
    block_store_checkpoint(&store, r->engine);
    uint64_t digest = engine_digest(r->engine);
    CHECK(engine_digest(r->twin) == digest);
    engine_destroy(r->twin);
    store.room.orders_max = r->batches % 3 * 100; /* its memory may be laid out in another way */
    r->twin = block_store_load(&store, r->index, digest, r->batches % 2 == 1);
    CHECK(engine_digest(r->twin) == digest);
}

static const char *const words[] = {"A", "B", "C", "u1", "u2", "u3", "s", "t"};

static struct str word(uint8_t at)
{
    return str_from(words[at % ARRAY_COUNT(words)]);
}

/* Of an order that one of the last batches may have placed. */
static uint64_t some_order(const struct run *r, uint8_t at)
{
    uint64_t back = at & 15, position = (uint64_t)(at >> 4);
    uint64_t index = r->index > back ? r->index - back : 1;
    return index << 22 | position << 10 | (at % 4u);
}

/* Format 1 knows none. */
static struct str some_reference(const struct run *r, uint8_t at)
{
    static const char *const references[] = {"", "", "17", "cart 18"};
    return str_from(references[engine_format(r->engine) >= 2 ? at % ARRAY_COUNT(references) : 0]);
}

/* A small command: the example of its kind with other numbers. */
static void make_command(struct run *r, struct reader *in, struct command *c)
{
    uint8_t kind = reader_u8(in), a = reader_u8(in), b = reader_u8(in), d = reader_u8(in);
    static char keys[16][4];
    static const char *const scopes[] = {"k:shop", "u:u1", "u:u2", "pay"};
    CHECK(commands_example(1 + kind % (COMMANDS_EXAMPLES - 1u), c)); /* all but COMMAND_INIT */
    snprintf(keys[d % 16], sizeof keys[0], "k%u", d % 16u);
    if (c->key.len > 0 && d % 16 != 0) {
        c->key = str_from(keys[d % 16]);
        c->scope = str_from(scopes[d / 16 % 4]);
    }
    switch (c->kind) {
    case COMMAND_STOCK_ADJUST:
        c->stock_adjust.sku = word(a % 3);
        c->stock_adjust.delta = (int8_t)b != 0 ? (int8_t)b : 1;
        break;
    case COMMAND_SALE_PUT: {
        struct command_sale *s = &c->sale_put;
        s->id = word(6 + a % 2u);
        s->opens_ms = b * 100;
        s->closes_ms = s->opens_ms + 1 + d * 200;
        s->payment_timeout_ms = 1 + a * 20u;
        s->eligibility_required = (a & 2) != 0;
        s->late_payment = (uint8_t)((a >> 2) & 1);
        s->orders_per_user_max = 1 + ((a >> 3) & 3);
        s->units_per_user_max = (uint32_t)(a >> 5);
        s->eligibility_limit = d % 4u;
        s->eligibility_ratio_permille = (d & 4) != 0 ? 1500 : 0;
        s->strikes_max = (d >> 3) & 3;
        s->denial_ms = (d & 32) != 0 ? 0 : 300;
        s->offers[0].oversell_allowance = (uint32_t)(d >> 6);
        s->rehearsal = (b & 64) != 0;
        s->granted_by = (b & 128) != 0 && engine_format(r->engine) >= 3 ? 1 + a % 2u : 0;
        if (s->allocation == ALLOCATION_DRAW && s->closes_ms > 2) {
            s->draws_ms = s->closes_ms / 2;
        } else if (s->allocation == ALLOCATION_DRAW) { /* too short for a draw */
            s->allocation = ALLOCATION_LINE;
            s->draws_ms = 0;
            s->draw_source = word(0);
            s->draw_source.len = 0;
        }
        break;
    }
    case COMMAND_ELIGIBILITY_GRANT:
    case COMMAND_ELIGIBILITY_REVOKE:
        c->eligibility.user = word(3 + a % 3u);
        c->eligibility.sale = word(6 + b % 2u);
        c->eligibility.use_by_ms = c->kind == COMMAND_ELIGIBILITY_GRANT ? d : 0;
        break;
    case COMMAND_ORDER_PLACE:
        c->order_place.user = word(3 + a % 3u);
        c->order_place.sale = word(6 + a / 4 % 2u);
        c->order_place.lines_count = (uint8_t)(1 + (b & 1));
        c->order_place.lines[0] = (struct command_line){word((b >> 1) % 3), 1 + (b >> 3 & 3)};
        c->order_place.lines[1] = (struct command_line){word((b >> 5) % 3), 1 + (b >> 7)};
        c->order_place.reference = some_reference(r, d);
        break;
    case COMMAND_ORDER_CANCEL:
        c->order_cancel.order = some_order(r, a);
        c->order_cancel.user = b % 4 == 0 ? str_from("") : word(3 + b % 3u);
        break;
    case COMMAND_ORDER_REPLACE:
        c->order_replace.order = some_order(r, a);
        c->order_replace.lines_count = 1;
        c->order_replace.lines[0] = (struct command_line){word(b % 3u), 1 + (d & 3)};
        c->order_replace.reference = some_reference(r, d);
        break;
    case COMMAND_ORDER_EXTEND:
        c->order_extend.order = some_order(r, a);
        if (b % 2 == 0) {
            c->order_extend.extend_ms = 1 + d * 8u;
        } else {
            c->order_extend.pay_by_ms = r->time_ms + d * 8;
        }
        break;
    case COMMAND_ORDER_REFERENCE:
        c->order_reference.order = some_order(r, a);
        c->order_reference.reference = some_reference(r, b);
        break;
    case COMMAND_ORDER_DESCRIBE:
        c->order_describe.order = some_order(r, a);
        c->order_describe.given = 1u << ORDER_TEXT_NOTE;
        c->order_describe.note = some_reference(r, b);
        break;
    case COMMAND_PAYMENT_APPLY:
        c->payment.order = some_order(r, a);
        c->payment.amount = b % 4 == 0 ? 1 : (b & 15) * 1999 + (b >> 4) * 500;
        break;
    case COMMAND_PAYMENT_REPORT:
        c->payment.order = b % 5 == 0 ? a : some_order(r, a);
        c->payment.amount = b % 4 == 0 ? 1 : (b & 15) * 1999 + (b >> 4) * 500;
        c->payment.paid_ms = d % 2 == 0 ? 0 : r->time_ms - d;
        c->scope = str_from("pay");
        break;
    case COMMAND_PAYMENT_RETURNED:
        if (d % 16 != 0) { /* the key of a report */
            c->payment_returned.payment = str_from(keys[d % 16]);
        }
        break;
    case COMMAND_PAYMENT_REFUNDED:
        c->payment_refunded.payment = str_from(keys[d % 16]);
        c->payment_refunded.order = b % 2 == 0 ? 0 : some_order(r, a);
        c->payment_refunded.amount = 1 + b * 100;
        c->payment_refunded.as_of_ms = d % 3 == 0 ? 1 + a : 0;
        memcpy(c->payment_refunded.currency, "EUR", 4);
        break;
    case COMMAND_ORDER_REFUND:
        c->order_refund.order = some_order(r, a);
        c->order_refund.restock = b % 2 == 0;
        break;
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        c->lease.name = word(a % 3);
        c->lease.owner = word(3 + b % 3u);
        c->lease.token = c->kind == COMMAND_LEASE_ACQUIRE ? 0 : 1 + d % 8u;
        break;
    case COMMAND_DENY_PUT:
        c->deny.until_ms = b % 4 == 0 ? 0 : r->time_ms + b * 10;
        c->deny.user = word(3 + a % 3u);
        break;
    case COMMAND_DENY_REMOVE:
        c->deny.user = word(3 + a % 3u);
        break;
    case COMMAND_NOTE:
        c->note.outcome = a;
        break;
    case COMMAND_AUTHOR_ERASE:
        c->author_erase.person = word(3 + a % 3u);
        break;
    case COMMAND_PAGE_SET:
        c->page_set.sale = a % 3u == 0 ? STR_LITERAL("") : word(6 + a % 2u);
        c->page_set.page.named = 1u + b;
        break;
    case COMMAND_CREDENTIAL_REVOKE:
        break;
    case COMMAND_PERSIST_ACK:
        c->persist_ack.acks[0] = (struct command_ack){a % 4u, b};
        c->persist_ack.acks[1] = (struct command_ack){(a + 1) % 4u, d};
        break;
    case COMMAND_SKU_PUT:
        c->sku_put.sku = word(a % 3);
        c->sku_put.expected_version = b % 4 == 0 ? COMMAND_VERSION_ANY : b % 4u;
        break;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
    case COMMAND_SALE_CLEAR:
        c->sale_control.sale = word(6 + a % 2u);
        break;
    case COMMAND_LINE_ENTER:
    case COMMAND_LINE_LEAVE:
        c->line.sale = word(6 + a % 2u);
        c->line.user = word(3 + b % 3u);
        if (c->kind == COMMAND_LINE_ENTER) {
            c->line.wish = (struct command_line){word(d % 3u), 1 + d / 3u % 4u};
        }
        break;
    case COMMAND_SALE_DRAW:
        c->sale_draw.sale = word(6 + a % 2u);
        break;
    case COMMAND_ORDER_RECALL:
        c->order_recall.order.id = (uint64_t)(1 + a % 16u) << 22;
        c->order_recall.read_index = 1 + b;
        c->order_recall.order.status = d % 2u != 0   ? ORDER_NONE
                                       : d % 4u == 0 ? ORDER_PAID
                                                     : ORDER_CANCELLED;
        c->order_recall.order.user = word(3 + d % 3u);
        break;
    case COMMAND_STOCK_COUNT:
        c->stock_count.sku = word(a % 3u);
        c->stock_count.counted = b % 64u;
        c->stock_count.unshipped = (int64_t)(d % 4u) - 1;
        break;
    case COMMAND_STOCK_WRITE_OFF:
        c->stock_write_off.sku = word(a % 3u);
        c->stock_write_off.units = 1 + b % 64u;
        break;
    case COMMAND_DATABASE_SET:
        c->database_set.none = a % 2u == 0;
        break;
    case COMMAND_ORDERS_PRUNE:
        c->orders_prune.before_index = 1 + a % 16u;
        break;
    case COMMAND_LIMITS_RAISE:
        c->limits_raise.orders_max += a % 8u;
        c->limits_raise.idempotency_max += b % 8u;
        c->limits_raise.users_max += d % 8u;
        break;
    case COMMAND_INIT:
    case COMMAND_DIGEST_MARK:
    case COMMAND_FORMAT_RAISE:
        break;
    }
    if (command_kind_is(c->kind, KIND_TAKES_CONDITION) && d >= 224 &&
        engine_format(r->engine) >= 3) {
        c->if_version = b % 2 == 0 ? COMMAND_IF_PRESENT : 1 + b / 2 % 4u;
    }
}

/* As the server does, which takes no command before its format is in force. */
static bool is_admitted(const struct run *r, const struct command *c)
{
    return c->kind == COMMAND_FORMAT_RAISE || command_format(c) <= engine_format(r->engine);
}

static void add(struct run *r, const void *data, size_t size)
{
    if (!batch_add(&r->batch, data, size)) {
        end_batch(r);
        CHECK(batch_add(&r->batch, data, size));
    }
}

static void step(struct run *r, struct reader *in)
{
    struct command c;
    uint8_t what = reader_u8(in);
    if (what < 160) {
        make_command(r, in, &c);
        size_t n = command_encode(&c, encoded, sizeof encoded);
        if (n > 0 && is_admitted(r, &c)) {
            add(r, encoded, n);
        }
    } else if (what < 176) {
        uint16_t size = reader_u16(in);
        struct str given = fuzz_str(in, size);
        if (command_decode(&c, given.ptr, given.len) == 0 && is_admitted(r, &c)) {
            add(r, given.ptr, given.len);
        }
    } else if (what < 216) {
        end_batch(r);
    } else if (what < 248) {
        end_batch(r);
        r->time_ms += 1 << reader_u8(in) % 18;
    } else if (what < 252) {
        restart(r);
    } else {
        (void)engine_settle(r->engine, what % 4u);
    }
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct reader in = reader_init(data, size);
    struct run r = {.engine = engine_create(), .twin = engine_create(), .time_ms = 1000};
    batch_begin(&r.batch, batch_memory, sizeof batch_memory);
    CHECK(batch_add(&r.batch, encoded, commands_encode_init(encoded, sizeof encoded)));
    end_batch(&r);
    while (!fuzz_done(&in) && r.batches < BATCHES_MAX) {
        step(&r, &in);
    }
    end_batch(&r);
    CHECK(engine_digest(r.engine) == engine_digest(r.twin));
    if (r.batches > 8) {
        restart(&r);
    }
    block_store_clear(&store);
    engine_destroy(r.engine);
    engine_destroy(r.twin);
}

void fuzz_seeds(void)
{
    /* A sale from its beginning: stock, sale, right, orders, payment, time, late payment,
     * refund. */
    static const uint8_t story[] = {
        1,    0,   0, 0, 0, 1, 1,    1,   0,   0,  200, 1, 2,   0, 20, 1,   1, 2, 1,   9,
        2,    200, 1, 3, 8, 0, 200,  200, 220, 10, 1,   4, 0,   0, 0,  200, 1, 5, 0,   10,
        0x13, 200, 1, 5, 1, 8, 0x24, 1,   6,   1,  3,   5, 200, 1, 7,  2,   0, 6, 200, 240,
        16,   1,   6, 3, 1, 7, 200,  249, 1,   8,  4,   1, 8,   1, 16, 0,   9, 0, 200};
    fuzz_seed("story", story, sizeof story);
    /* What format 2 brought: raise; stock; a sale and a rehearsal; orders that
     * are extended, named, paid and replaced; money without an order, returned; units written off and
     * counted; restart; refund; the rehearsal cleared; late money, returned; an order recalled; old
     * ones pruned; no PostgreSQL any more. */
    static const uint8_t newer[] = {
        1,  20,  0,   0,   0,   200, 1,  0,   0,  0,   0,   1,   0,   1,   0,   0,  200, 1,
        2,  0,   60,  1,   1,   2,   1,  60,  2,  200, 1,   3,   28,  0,   192, 1,  3,   29,
        64, 192, 200, 220, 13,  1,   5,  0,   0,  49,  200, 1,   5,   1,   0,   50, 200, 1,
        5,  4,   0,   57,  200, 200, 1,  24,  2,  0,   9,   1,   25,  2,   3,   0,  1,   29,
        3,  1,   8,   1,   29,  0,   5,  4,   1,  30,  0,   0,   4,   1,   28,  0,  2,   10,
        1,  22,  1,   40,  1,   1,   26, 2,   0,  5,   200, 250, 200, 200, 1,   7,  7,   1,
        6,  200, 1,   9,   1,   0,   0,  1,   31, 1,   0,   0,   200, 220, 12,  1,  29,  10,
        1,  7,   1,   30,  0,   0,   7,  200, 1,  21,  1,   50,  2,   1,   27,  3,  0,   0,
        1,  23,  0,   0,   0,   200, 1,  5,   2,  0,   59,  1,   23,  1,   0,   0,  200, 250};
    fuzz_seed("story-newer", newer, sizeof newer);
    uint8_t out[512];
    struct command c;
    for (unsigned i = 1; commands_example(i, &c); i++) {
        char name[32];
        uint8_t *at = out;
        if (command_format(&c) > 1) { /* raise it first */
            static const uint8_t raise[] = {0, 20, 0, 0, 0, 200};
            memcpy(at, raise, sizeof raise);
            at += sizeof raise;
        }
        *at++ = 0;
        *at++ = (uint8_t)(i - 1);
        *at++ = 1;
        *at++ = 2;
        *at++ = 3;
        *at++ = 200;
        size_t n = command_encode(&c, at + 3, sizeof out - 24);
        *at++ = 170;
        store_u16(at, (uint16_t)n);
        at += 2 + n;
        *at++ = 200;
        snprintf(name, sizeof name, "kind-%02d-%u", (int)c.kind, i);
        fuzz_seed(name, out, (size_t)(at - out));
    }
}
