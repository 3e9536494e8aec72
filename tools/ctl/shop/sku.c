/* sku put|adjust; the others that are about units: stock.c. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/shop/item_options.h"
#include "tools/ctl/shop/stock_confirm.h"

void sku_print_reply(struct ctl *ctl, const char *id, const struct reply *r, json_t *more)
{
    json_t *record = json_pack("{s:s}", "id", id);
    if (more != NULL) {
        json_object_update(record, more);
        json_decref(more);
    }
    ctl_print_reply(ctl, "id=SKU, available, reserved, sold, version, log_index, replayed", record,
                    r);
}

/* The attempt `number`, from 1, to put a SKU whose title stays: with the version that the title was read with, so
 * that nobody's new title is taken back. *again: somebody was faster. */
static enum ctl_exit put_with_present_title(struct ctl *ctl, const struct command *wanted,
                                            int number, bool *again, struct reply *reply)
{
    const bool chosen = ctl_given(ctl, "expected-version");
    char key[KEY_SIZE_MAX + 1];
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_SKU, NULL, CLIENT_TARGET_LEADER), &response);
    const Holdfast__Sku *present =
        rv == CTL_OK && response != NULL ? response->skus->items[0] : NULL;
    struct command command = {.kind = COMMAND_SKU_PUT, .sku_put = wanted->sku_put};
    if (present != NULL) {
        command.sku_put.title = str_from(present->title);
    }
    if (!chosen) {
        command.sku_put.expected_version = present != NULL ? present->version : 0;
    }
    if (present != NULL && !chosen && command.sku_put.parts.count == 0 &&
        (!command.sku_put.sets_floor || command.sku_put.floor == present->floor) &&
        (!command.sku_put.sets_low_units || command.sku_put.low_units == present->low_units)) {
        *reply = (struct reply){.available = present->available, /* as it shall be */
                                .reserved = present->reserved,
                                .sold = present->sold,
                                .version = present->version,
                                .index = response->index};
    } else if (rv == CTL_OK) {
        command.key = ctl_name_attempt(ctl, number, key);
        rv = ctl_submit_unless(ctl, &command, reply, chosen ? RESULT_OK : RESULT_STALE_VERSION);
        *again = rv == CTL_REFUSED && reply->result == RESULT_STALE_VERSION && !chosen;
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit sku_put_run(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SKU");
    const struct ctl_value *expected = ctl_value(ctl, "expected-version");
    struct command command = {.kind = COMMAND_SKU_PUT};
    command.sku_put.sku = str_from(id);
    command.sku_put.title = ctl_str(ctl, "title");
    command.sku_put.expected_version = expected->given ? expected->u64 : COMMAND_VERSION_ANY;
    command.sku_put.sets_low_units = ctl_given(ctl, "low");
    command.sku_put.low_units = (int64_t)ctl_value(ctl, "low")->u64;
    command.sku_put.sets_floor = ctl_given(ctl, "floor");
    command.sku_put.floor = ctl_value(ctl, "floor")->i64;
    if (command.sku_put.floor < -FLOOR_MAX || command.sku_put.floor > FLOOR_MAX) {
        return ctl_usage(ctl, "--floor must be from %d to %d", -FLOOR_MAX, FLOOR_MAX);
    }
    struct reply reply;
    enum ctl_exit rv = option_read_parts(ctl, &command.sku_put.parts);
    if (rv != CTL_OK) {
        return rv;
    }
    bool again = !ctl_value(ctl, "title")->explicit;
    if (!again) {
        rv = ctl_submit(ctl, &command, &reply);
    }
    for (int number = 1; again && number <= CTL_ATTEMPTS_MAX; number++) {
        again = false;
        rv = put_with_present_title(ctl, &command, number, &again, &reply);
    }
    if (again) {
        ctl_say_changing("SKU");
    }
    if (rv == CTL_OK) {
        sku_print_reply(ctl, id, &reply, NULL);
    }
    return rv;
}

enum ctl_exit sku_adjust(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SKU");
    struct command command = {.kind = COMMAND_STOCK_ADJUST};
    command.stock_adjust.sku = str_from(id);
    command.stock_adjust.delta = ctl_value(ctl, "DELTA")->i64;
    command.stock_adjust.reason = ctl_str(ctl, "reason");
    if (command.stock_adjust.delta == 0) {
        ctl_say("an adjustment by 0 changes nothing");
        ctl_hint("holdfastctl sku adjust %s +100", shell_word(id));
        return CTL_USAGE;
    }
    if (command.stock_adjust.delta > STOCK_MAX || command.stock_adjust.delta < -STOCK_MAX) {
        ctl_say("DELTA must be from %" PRId64 " to %" PRId64, -(int64_t)STOCK_MAX,
                (int64_t)STOCK_MAX);
        return CTL_USAGE;
    }
    enum ctl_exit rv = stock_confirm_command(ctl, &command);
    if (rv != CTL_OK) {
        return rv;
    }
    struct reply reply;
    rv = ctl_submit(ctl, &command, &reply);
    if (rv == CTL_OK) {
        sku_print_reply(ctl, id, &reply, NULL);
    } else if (rv == CTL_REFUSED && reply.result == RESULT_INSUFFICIENT_STOCK &&
               command.stock_adjust.delta < 0) {
        ctl_hint("if the units are lost or damaged: holdfastctl sku write-off %s %" PRId64,
                 shell_word(id), -command.stock_adjust.delta);
    }
    return rv;
}
