/* sku count|write-off: stock as a warehouse knows it. */
#include <inttypes.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"

enum ctl_exit sku_count(struct ctl *ctl)
{
    const struct ctl_value *unshipped = ctl_value(ctl, "unshipped");
    const char *id = ctl_text(ctl, "SKU");
    struct command command = {.kind = COMMAND_STOCK_COUNT};
    command.stock_count.sku = str_from(id);
    command.stock_count.counted = (int64_t)ctl_value(ctl, "UNITS")->u64;
    command.stock_count.unshipped = unshipped->given ? (int64_t)unshipped->u64 : -1;
    command.stock_count.reason = ctl_str(ctl, "reason");
    struct reply reply;
    enum ctl_exit rv = ctl_submit_unless(ctl, &command, &reply, RESULT_INVALID);
    if (rv == CTL_OK) {
        sku_print_reply(ctl, id, &reply, NULL);
    } else if (rv == CTL_REFUSED && reply.result == RESULT_INVALID) {
        ctl_print_problem(ctl, PROBLEM_INVALID_REQUEST);
        ctl_say("--unshipped %" PRIu64 " is too much: only %" PRId64 " units of %s are sold",
                unshipped->u64, reply.sold, id);
        ctl_hint("holdfastctl sku get %s", shell_word(id));
    } else if (rv == CTL_REFUSED && reply.result == RESULT_INSUFFICIENT_STOCK) {
        int64_t sold = unshipped->given ? (int64_t)unshipped->u64 : reply.sold;
        int64_t promised = reply.reserved + sold;
        ctl_say("%" PRId64 " units should be there at least: %" PRId64 " are reserved, and %" PRId64
                " %s",
                promised, reply.reserved, sold,
                unshipped->given ? "sold and not shipped" : "sold, which all count as not shipped");
        if (!unshipped->given) {
            ctl_hint("--unshipped N, with those of the sold units that are still on the shelf");
        } else {
            /* More than are promised and not there: a write-off takes the available ones first. */
            ctl_hint("if %" PRId64 " units are gone: holdfastctl sku write-off %s %" PRId64,
                     reply.amount, shell_word(id), reply.amount);
        }
    }
    return rv;
}

/* ---- orders whose units are missing ---- */

/* The first page; NULL: it cannot be had now. */
static json_t *read_missing(struct ctl *ctl, const char *id, bool *more)
{
    Holdfast__ListMissing body = HOLDFAST__LIST_MISSING__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_MISSING, &body, CLIENT_TARGET_LEADER},
        .quiet = true};
    body.sku = ctl_lend(id);
    if (!ctl_next_page(ctl, &pages)) {
        return NULL;
    }
    json_t *records = json_array();
    for (size_t i = 0; i < pages.count; i++) {
        json_array_append_new(records, ctl_record(&record_missing_order, pages.items[i]));
    }
    *more = pages.page->next_cursor[0] != '\0';
    ctl_free(pages.page);
    return records;
}

static void print_written_off(struct ctl *ctl, const char *id, const struct reply *r)
{
    bool more = true, json = ctl->output.format == OUTPUT_JSON;
    json_t *orders = r->amount > 0 ? read_missing(ctl, id, &more) : json_array();
    json_t *also = json_pack("{s:I, s:O?}", "missing", (json_int_t)r->amount, "orders", orders);
    sku_print_reply(ctl, id, r, also);
    if (r->amount > 0) {
        ctl_say("%" PRId64 " of the units are promised to orders, and missing now", r->amount);
    }
    if (r->amount > 0 && !json && orders != NULL) {
        ctl_print(ctl, ctl->arguments.command->columns, json_incref(orders));
    }
    if (r->amount > 0 && more) {
        ctl_hint("holdfastctl sku missing %s --all shows the orders that cannot be served",
                 shell_word(id));
    } else if (r->amount > 0) {
        ctl_hint("refund these orders, or wait for a delivery: it serves them first");
    }
    json_decref(orders);
}

enum ctl_exit sku_write_off(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SKU");
    struct command command = {.kind = COMMAND_STOCK_WRITE_OFF};
    command.stock_write_off.sku = str_from(id);
    command.stock_write_off.units = (int64_t)ctl_value(ctl, "UNITS")->u64;
    command.stock_write_off.reason = ctl_str(ctl, "reason");
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, &command, &reply);
    if (rv == CTL_OK) {
        print_written_off(ctl, id, &reply);
    }
    return rv;
}
