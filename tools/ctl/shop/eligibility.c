/* eligibility grant|revoke. */
#include "proto/command/command.h"
#include "tools/ctl/cluster/sinks.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"

static enum ctl_exit change(struct ctl *ctl, struct command *command)
{
    const char *sale = ctl_text(ctl, "SALE"), *user = ctl_text(ctl, "USER");
    struct reply reply;
    command->eligibility.sale = str_from(sale);
    command->eligibility.user = str_from(user);
    enum ctl_exit rv = ctl_submit(ctl, command, &reply);
    if (rv == CTL_OK) {
        json_t *record = json_pack("{s:s, s:s, s:b, s:o}", "sale_id", sale, "user_id", user,
                                   "granted", command->kind == COMMAND_ELIGIBILITY_GRANT, "use_by",
                                   ctl_json_time(reply.expires_ms));
        ctl_print_reply(
            ctl, "sale_id=SALE, user_id=USER, granted, existed=EXISTED BEFORE, log_index, use_by",
            record, &reply);
        sinks_warn_if_address(ctl, user);
    }
    return rv;
}

/* Whoever grants eligibilities expects that other users cannot order. */
static void warn_if_open_to_others(struct ctl *ctl)
{
    Holdfast__Response *response;
    const char *wrong, *id = ctl_text(ctl, "SALE");
    if (ctl_ask_quietly(ctl, ASK(GET_SALE, NULL, CLIENT_TARGET_LEADER), &response, &wrong) !=
        CTL_OK) {
        ctl_free(response);
        return;
    }
    const Holdfast__Sale *sale = response->sales->items[0];
    const char *why = NULL, *reset = "";
    if (!sale->eligibility_required) {
        why = "does not require an eligibility";
    } else if (sale->open_to_all_ms != 0 && sale->open_to_all_ms <= response->time_ms) {
        why = "is already open to all";
        reset = " --reset open-to-all";
    } else if (sale->granted_by_now != GRANTED_BY_SHOP) {
        why = "lets users request an eligibility themselves";
    }
    if (why != NULL) {
        ctl_say("warning: sale %s %s, so other users can order too", id, why);
        ctl_hint("holdfastctl sale put %s --eligibility-required --eligibility-granted-by shop%s",
                 shell_word(id), reset);
    }
    ctl_free(response);
}

enum ctl_exit eligibility_grant_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ELIGIBILITY_GRANT};
    bool has_file = ctl_given(ctl, "file");
    if (has_file == ctl_given(ctl, "USER")) {
        return ctl_usage(ctl, has_file ? "give either USER or --file, not both"
                                       : "give either USER or --file");
    }
    if (has_file && ctl_given(ctl, "idempotency-key")) {
        return ctl_usage(ctl,
                         "--file takes no --idempotency-key: it is safe to repeat without one");
    }
    if (!has_file && (ctl_given(ctl, "encoding") || ctl_given(ctl, "column"))) {
        return ctl_usage(ctl, "--encoding and --column need --file");
    }
    enum ctl_exit rv =
        ctl_resolve_time(ctl, ctl_value(ctl, "use-by"), &command.eligibility.use_by_ms);
    rv = rv == CTL_OK ? (has_file ? eligibility_grant_file : change)(ctl, &command) : rv;
    bool may_have_granted = rv == CTL_OK || (has_file && rv == CTL_REFUSED);
    if (may_have_granted && ctl_may(ctl, CREDENTIAL_READS_SALES)) {
        warn_if_open_to_others(ctl);
    }
    return rv;
}

enum ctl_exit eligibility_revoke_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ELIGIBILITY_REVOKE};
    return change(ctl, &command);
}
