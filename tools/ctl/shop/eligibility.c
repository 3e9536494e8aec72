/* eligibility grant|revoke. */
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

static enum ctl_exit change(struct ctl *ctl, struct command *command)
{
    const char *sale = ctl_text(ctl, "SALE"), *user = ctl_text(ctl, "USER");
    struct reply reply;
    command->eligibility.sale = str_from(sale);
    command->eligibility.user = str_from(user);
    enum ctl_exit rv = ctl_submit(ctl, command, &reply);
    if (rv == CTL_OK) {
        json_t *record =
            json_pack("{s:s, s:s, s:s, s:s, s:b, s:o}", "sale", sale, "sale_id", sale, "user", user,
                      "user_id", user, "granted", command->kind == COMMAND_ELIGIBILITY_GRANT,
                      "use_by", ctl_json_time(reply.expires_ms));
        ctl_print_reply(ctl, "sale, user, granted, existed=EXISTED BEFORE, log_index, use_by",
                        record, &reply);
    }
    return rv;
}

enum ctl_exit eligibility_grant_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ELIGIBILITY_GRANT};
    bool has_file = ctl_given(ctl, "file");
    if (has_file == ctl_given(ctl, "USER")) {
        return ctl_usage(ctl, has_file ? "give either USER or --file, not both"
                                       : "give either USER or --file");
    }
    if (ctl_given(ctl, has_file ? "idempotency-key" : "encoding")) {
        return ctl_usage(
            ctl, has_file ? "--file takes no --idempotency-key: it is safe to repeat without one"
                          : "--encoding needs --file");
    }
    enum ctl_exit rv =
        ctl_resolve_time(ctl, ctl_value(ctl, "use-by"), &command.eligibility.use_by_ms);
    return rv == CTL_OK ? (has_file ? eligibility_grant_file : change)(ctl, &command) : rv;
}

enum ctl_exit eligibility_revoke_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ELIGIBILITY_REVOKE};
    return change(ctl, &command);
}
