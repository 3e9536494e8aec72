/* sku count|write-off|missing: stock as a warehouse knows it. */
#include <inttypes.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "proto/command/dated_count.h"
#include "proto/credential.h"
#include "proto/recovery/withheld.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/shop/stock_confirm.h"
#include "tools/ctl/shop/withheld_wait.h"

/* Leaves *withheld unchanged if the SKU has no withheld units. The count itself reports a SKU that does not exist. */
static enum ctl_exit read_withheld(struct ctl *ctl, const char *id, int64_t *withheld)
{
    bool is_restored = false;
    enum ctl_exit rv = withheld_wait(ctl, &is_restored);
    if (rv != CTL_OK || !is_restored) {
        return rv;
    }
    Holdfast__GetSku body = HOLDFAST__GET_SKU__INIT;
    Holdfast__Response *response;
    body.id = ctl_lend(id);
    rv = ctl_find(ctl, ASK(GET_SKU, &body, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK && response != NULL) {
        *withheld = withheld_of_sku(response->skus->items[0]);
        ctl_free(response);
    }
    return rv;
}

/* Takes the held-back units out of the command, and says so. *units is their number. */
static enum ctl_exit deduct_held_back(struct ctl *ctl, const char *id, struct command *c,
                                      int64_t *units)
{
    int64_t withheld = 0;
    enum ctl_exit rv = read_withheld(ctl, id, &withheld);
    *units = withheld_deduct(withheld, &c->stock_count.counted, &c->stock_count.unshipped);
    if (withheld > 0) {
        ctl_say("units that are held back for lost orders count as sold: %" PRId64 "%s", withheld,
                ctl_given(ctl, "unshipped") ? "; --unshipped must include those on the shelf" : "");
    }
    if (c->stock_count.counted < 0) {
        ctl_print_problem(ctl, PROBLEM_INSUFFICIENT_STOCK);
        ctl_say("the count is lower than the number of units that are sold and not shipped");
        ctl_hint("--unshipped N, where N is the number of sold units that are still on the shelf");
        return CTL_REFUSED;
    }
    return rv;
}

static enum ctl_exit refuse_unshipped(struct ctl *ctl, const char *id, int64_t sold)
{
    ctl_print_problem(ctl, PROBLEM_INVALID_REQUEST);
    ctl_say("--unshipped %" PRIu64 " is too high: only %" PRId64 " units of %s are sold",
            ctl_value(ctl, "unshipped")->u64, sold, id);
    ctl_hint("holdfastctl sku get %s", shell_word(id));
    return CTL_REFUSED;
}

/* The units that an undated count adds may be those of orders that it did not know. */
static void warn_if_undated(const struct command *count, const struct reply *reply)
{
    int64_t unshipped = count->stock_count.unshipped;
    if (unshipped >= 0 && reply->sold > unshipped && reply->amount > 0) {
        ctl_say(
            "warning: the count raised the stock by %" PRId64
            ". If orders were paid after you determined --unshipped, their units are on sale again",
            reply->amount);
        ctl_hint("the same count with --sold N, where N is the SKU's sold units at that time");
    }
}

static enum ctl_exit count_in_older_form(struct ctl *ctl)
{
    const struct ctl_value *unshipped = ctl_value(ctl, "unshipped");
    const struct ctl_value *sold_then = ctl_value(ctl, "sold");
    const char *id = ctl_text(ctl, "SKU");
    struct command command = {.kind = COMMAND_STOCK_COUNT};
    command.stock_count.sku = str_from(id);
    command.stock_count.counted = (int64_t)ctl_value(ctl, "UNITS")->u64;
    command.stock_count.unshipped = unshipped->given ? (int64_t)unshipped->u64 : -1;
    command.stock_count.stock_version = ctl_value(ctl, "stock-version")->u64;
    command.stock_count.reason = ctl_str(ctl, "reason");
    struct reply reply;
    int64_t held;
    enum ctl_exit rv = deduct_held_back(ctl, id, &command, &held);
    if (rv == CTL_OK && sold_then->given &&
        !dated_count_set_sold(&command, (int64_t)sold_then->u64)) {
        return refuse_unshipped(ctl, id, (int64_t)sold_then->u64 + held);
    }
    rv = rv == CTL_OK ? stock_confirm_command(ctl, &command) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = ctl_submit_unless(ctl, &command, &reply, RESULT_INVALID);
    if (rv == CTL_OK) {
        sku_print_reply(ctl, id, &reply, NULL);
        warn_if_undated(&command, &reply);
    } else if (rv == CTL_REFUSED && reply.result == RESULT_INVALID) {
        return refuse_unshipped(ctl, id, reply.sold + held);
    } else if (rv == CTL_REFUSED && reply.result == RESULT_INSUFFICIENT_STOCK) {
        int64_t sold = unshipped->given ? (int64_t)unshipped->u64 : reply.sold + held;
        if (unshipped->given && sold_then->given) {
            sold += reply.sold - (int64_t)sold_then->u64; /* paid since the count */
        }
        int64_t promised = reply.reserved + sold;
        ctl_say("the count must be at least %" PRId64 ": %" PRId64
                " units are reserved and %" PRId64 " are %s",
                promised, reply.reserved, sold,
                unshipped->given ? "sold and not shipped" : "sold (all count as not shipped)");
        if (!unshipped->given) {
            ctl_hint(
                "--unshipped N, where N is the number of sold units that are still on the shelf");
        } else {
            /* More than are promised and not there: a write-off takes the available ones first. */
            ctl_hint("if %" PRId64 " units are lost: holdfastctl sku write-off %s %" PRId64,
                     reply.amount, shell_word(id), reply.amount);
        }
    }
    return rv;
}

static enum ctl_exit count_on_hand(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SKU");
    struct command command = {.kind = COMMAND_STOCK_COUNT};
    command.stock_count.sku = str_from(id);
    command.stock_count.is_on_hand = true;
    command.stock_count.counted = (int64_t)ctl_value(ctl, "on-hand")->u64;
    command.stock_count.unshipped = -1;
    command.stock_count.stock_version = ctl_value(ctl, "stock-version")->u64;
    command.stock_count.reason = ctl_str(ctl, "reason");
    struct reply reply;
    bool is_restored = false;
    enum ctl_exit rv = withheld_wait(ctl, &is_restored);
    rv = rv == CTL_OK ? stock_confirm_command(ctl, &command) : rv;
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *record = json_pack(
        "{s:s, s:I, s:I, s:I}", "id", id, "on_hand", (json_int_t)command.stock_count.counted,
        "change", (json_int_t)reply.amount, "missing", (json_int_t)reply.missing_units);
    ctl_print_reply(ctl,
                    "id=SKU, available, reserved, sold, version, log_index, replayed, on_hand, "
                    "change, missing",
                    record, &reply);
    if (reply.missing_units > 0) {
        ctl_say("orders are missing %zu %s of %s", COUNTED(reply.missing_units, "unit"), id);
        ctl_hint("holdfastctl sku missing %s --all shows the orders that cannot be fulfilled",
                 shell_word(id));
    }
    return CTL_OK;
}

enum ctl_exit sku_count(struct ctl *ctl)
{
    if (!ctl_given(ctl, "on-hand")) {
        return ctl_given(ctl, "UNITS") ? count_in_older_form(ctl)
                                       : ctl_usage(ctl, "'sku count' needs UNITS or --on-hand");
    }
    if (ctl_given(ctl, "UNITS") || ctl_given(ctl, "unshipped") || ctl_given(ctl, "sold")) {
        return ctl_usage(ctl, "--on-hand cannot be combined with UNITS, --unshipped or --sold, "
                              "which belong to the older form of a count");
    }
    return count_on_hand(ctl);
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

enum ctl_exit sku_missing(struct ctl *ctl)
{
    Holdfast__Response *response = NULL;
    const char *wrong;
    const uint32_t read_skus =
        CREDENTIAL_GATEWAY | CREDENTIAL_VIEWER | CREDENTIAL_MANAGER | CREDENTIAL_WAREHOUSE;
    enum ctl_exit rv = ctl_read(ctl);
    if (rv == CTL_OK && ctl_may(ctl, read_skus) &&
        ctl_ask_quietly(ctl, ASK(GET_SKU, NULL, CTL_TARGET_CHOSEN), &response, &wrong) == CTL_OK) {
        const Holdfast__Sku *sku = response->skus->items[0];
        if (sku->n_parts > 0) {
            ctl_say("this SKU has no stock of its own: its orders are listed under its parts");
        }
        for (size_t i = 0; i < sku->n_parts; i++) {
            ctl_hint("holdfastctl sku missing %s", shell_word(sku->parts[i]->sku));
        }
    }
    ctl_free(response);
    return rv;
}

static void print_written_off(struct ctl *ctl, const char *id, const struct reply *r)
{
    bool more = true, json = ctl->output.format == OUTPUT_JSON;
    json_t *orders = r->amount > 0 ? read_missing(ctl, id, &more) : json_array();
    json_t *also = json_pack("{s:I, s:O?}", "missing", (json_int_t)r->amount, "orders", orders);
    sku_print_reply(ctl, id, r, also);
    if (r->amount > 0) {
        ctl_say("%" PRId64 " of the units belong to orders and are now missing", r->amount);
    }
    if (r->amount > 0 && !json && orders != NULL) {
        ctl_print(ctl, ctl->arguments.command->columns, json_incref(orders));
    }
    if (r->amount > 0 && more) {
        ctl_hint("holdfastctl sku missing %s --all shows the orders that cannot be fulfilled",
                 shell_word(id));
    } else if (r->amount > 0) {
        ctl_hint(
            "refund these orders, or wait for a delivery: it replaces the missing units first");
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
    enum ctl_exit rv = stock_confirm_command(ctl, &command);
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv == CTL_OK) {
        print_written_off(ctl, id, &reply);
    }
    return rv;
}
