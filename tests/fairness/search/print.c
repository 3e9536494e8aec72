/* Prints a step as one line: log index, time, sender, command and reply. An order is named by its log index and position. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tests/fairness/search/script.h"

static void print_text(const char *before, struct str text)
{
    if (text.len > 0) {
        printf("%s%.*s", before, (int)text.len, text.ptr);
    }
}

static void print_number(const char *name, int64_t number)
{
    if (number != 0) {
        printf(" %s=%" PRId64, name, number);
    }
}

static void print_order(uint64_t id)
{
    if (id != 0) {
        uint64_t first = order_id_make(order_id_index(id), 0, order_id_shard(id));
        printf(" #%" PRIu64 ".%" PRIu64, order_id_index(id), (id - first) / SHARDS_MAX);
    }
}

static void print_lines(const struct command_line *lines, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        printf(" %ux%.*s", lines[i].quantity, (int)lines[i].sku.len, lines[i].sku.ptr);
    }
}

static void print_sale(const struct command_sale *d)
{
    printf(" %s %s", allocation_name((enum allocation)d->allocation), d->currency);
    print_number("opens", d->opens_ms);
    print_number("closes", d->closes_ms);
    print_number("draws", d->draws_ms);
    print_number("timeout", (int64_t)d->payment_timeout_ms);
    print_number("hold", (int64_t)d->line_hold_ms);
    print_number("eligibility", d->eligibility_required);
    print_number("orders_per_user", d->orders_per_user_max);
    print_number("units_per_user", d->units_per_user_max);
    for (const struct command_offer *o = d->offers; o < d->offers + d->offers_count; o++) {
        print_text(" ", o->sku);
        printf("=%" PRId64, o->unit_price);
        print_number("oversell", o->oversell_allowance);
    }
}

static void print_body(const struct command *c)
{
    if (c->kind == COMMAND_SKU_PUT) {
        for (uint32_t i = 0; i < c->sku_put.parts.count; i++) {
            printf(" %u", c->sku_put.parts.items[i].quantity);
            print_text("x", c->sku_put.parts.items[i].sku);
        }
    } else if (c->kind == COMMAND_SALE_PUT) {
        print_sale(&c->sale_put);
    } else if (c->kind == COMMAND_LINE_ENTER) {
        print_lines(&c->line.wish, 1);
    } else if (c->kind == COMMAND_ORDER_PLACE) {
        print_lines(c->order_place.lines, c->order_place.lines_count);
        print_number("or_line", c->order_place.or_line);
    } else if (c->kind == COMMAND_ORDER_CANCEL) {
        print_lines(c->order_cancel.lines, c->order_cancel.lines_count);
    } else if (c->kind == COMMAND_ORDER_REPLACE) {
        print_lines(c->order_replace.lines, c->order_replace.lines_count);
    } else if (c->kind == COMMAND_ORDER_EXCHANGE) {
        print_lines(c->order_exchange.lines, c->order_exchange.lines_count);
        print_number("waive", c->order_exchange.waive_difference);
        print_number("no_restock", !c->order_exchange.restock);
    } else if (c->kind == COMMAND_ORDER_REFUND) {
        print_lines(c->order_refund.lines, c->order_refund.lines_count);
        print_number("amount", c->order_refund.amount);
        print_number("restock", c->order_refund.restock);
        print_number("goodwill", c->order_refund.goodwill);
    } else if (c->kind == COMMAND_ORDER_DESCRIBE) {
        print_number("closed", c->order_describe.exchanges_closed);
        for (uint32_t i = 0; i < c->order_describe.extras.count; i++) {
            print_number("extra", c->order_describe.extras.items[i].amount);
        }
    } else {
        print_number("number", command_number(c));
    }
}

void step_print(const struct step *step, const struct reply *reply)
{
    struct command c;
    printf("  %4" PRIu64 " %5" PRId64 " ms ", step->index, step->time_ms);
    if (reply == NULL) {
        printf("time passes\n");
        return;
    }
    CHECK(command_decode(&c, step->command, step->size) == 0);
    const char *action = command_kind_action(c.kind);
    printf("%s ", command_is_of_user(&c) ? "buyer" : "staff");
    if (action != NULL) {
        printf("%s", action);
    } else {
        printf("command-%d", c.kind);
    }
    print_text(" ", command_about(&c));
    print_order(command_order(&c));
    print_text(" ", command_user(&c));
    print_body(&c);
    printf(" -> %s", result_code((enum result)reply->result));
    print_order(reply->order);
    print_number("amount", reply->amount);
    print_number("refunded", reply->refunded_amount);
    if (reply->order_status == ORDER_REFUND_DUE) {
        printf(" refund_due");
    }
    printf("\n");
}
