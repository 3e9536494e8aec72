/* denylist add|remove. */
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

static enum ctl_exit change(struct ctl *ctl, struct command *command, const char *what)
{
    const char *user = ctl_text(ctl, "USER");
    bool denied = command->kind == COMMAND_DENY_PUT;
    command->deny.user = str_from(user);
    enum ctl_exit rv = ctl_confirm(ctl, user, "user %s %s", user, what);
    if (rv == CTL_OK && denied) {
        rv = ctl_resolve_time(ctl, ctl_value(ctl, "until"), &command->deny.until_ms);
    }
    struct reply reply = {.result = RESULT_OK};
    rv = rv == CTL_OK ? ctl_submit_unless(ctl, command, &reply, RESULT_INVALID) : rv;
    if (rv == CTL_REFUSED && reply.result == RESULT_INVALID) {
        ctl_print_problem(ctl, PROBLEM_INVALID_REQUEST);
        ctl_say("--until is in the past: nothing was changed");
        ctl_hint("--until +1h, or omit --until to block the user permanently");
    } else if (rv == CTL_OK) {
        ctl_print_reply(ctl, "user_id=USER, denied, until, existed=EXISTED BEFORE, log_index",
                        json_pack("{s:s, s:b, s:o}", "user_id", user, "denied", (int)denied,
                                  "until", denied ? ctl_json_time(reply.expires_ms) : json_null()),
                        &reply);
    }
    return rv;
}

enum ctl_exit denylist_add(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_DENY_PUT};
    command.deny.reason = ctl_str(ctl, "reason");
    return change(ctl, &command, "will not be able to buy anything");
}

enum ctl_exit denylist_remove(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_DENY_REMOVE};
    return change(ctl, &command, "will be able to buy again, with no strikes");
}
