/* line enter|leave|show|list: who waits for units of a sale. */
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

static enum ctl_exit show(struct ctl *ctl, uint64_t target)
{
    Holdfast__GetBuyer body = HOLDFAST__GET_BUYER__INIT;
    Holdfast__Response *response;
    body.sale = ctl_lend(ctl_text(ctl, "SALE"));
    body.user = ctl_lend(ctl_text(ctl, "USER"));
    body.without_sale = true;
    enum ctl_exit rv = ctl_ask(ctl, ASK(GET_BUYER, &body, target), &response);
    if (rv == CTL_OK && response->buyer->entry != NULL) {
        ctl_print(ctl, ctl->arguments.command->columns,
                  ctl_record(&record_entry, response->buyer->entry));
    } else if (rv == CTL_OK) {
        ctl_say("%s never entered the waiting line or draw of this sale", body.user);
        rv = CTL_REFUSED;
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit line_show(struct ctl *ctl)
{
    return show(ctl, CTL_TARGET_CHOSEN);
}

enum ctl_exit line_enter_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_LINE_ENTER};
    command.line.sale = ctl_str(ctl, "SALE");
    command.line.user = ctl_str(ctl, "USER");
    command.line.wish.sku = ctl_str(ctl, "SKU");
    command.line.wish.quantity = (uint32_t)ctl_value(ctl, "quantity")->u64;
    enum ctl_exit rv = ctl_submit(ctl, &command, NULL);
    return rv == CTL_OK ? show(ctl, CLIENT_TARGET_LEADER) : rv;
}

enum ctl_exit line_leave_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_LINE_LEAVE};
    command.line.sale = ctl_str(ctl, "SALE");
    command.line.user = ctl_str(ctl, "USER");
    return ctl_submit_and_print(ctl, &command, "sale_id=SALE, user_id=USER, state, log_index",
                                json_pack("{s:s, s:s, s:s}", "sale_id", ctl_text(ctl, "SALE"),
                                          "user_id", ctl_text(ctl, "USER"), "state",
                                          entry_state_name(ENTRY_LEFT)));
}

enum ctl_exit line_list(struct ctl *ctl)
{
    Holdfast__List body = HOLDFAST__LIST__INIT;
    body.sale = ctl_lend(ctl_text(ctl, "SALE"));
    body.not_drawn = ctl_given(ctl, "not-drawn");
    return ctl_print_list(ctl, &body, NULL);
}
