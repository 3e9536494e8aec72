/* sale pause|resume|close|clear. sale_put.c has put. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"

void sale_print_changed(struct ctl *ctl, const char *id, const struct reply *r)
{
    ctl_print_reply(ctl, "id=SALE, phase, version, log_index, replayed",
                    json_pack("{s:s}", "id", id), r);
}

/* ---- pause, resume, close ---- */

static enum ctl_exit control(struct ctl *ctl, enum command_kind kind)
{
    const char *id = ctl_text(ctl, "SALE");
    const struct ctl_value *expected = ctl_value(ctl, "expected-version");
    struct command command = {.kind = kind};
    command.sale_control.sale = str_from(id);
    command.sale_control.expected_version = expected->given ? expected->u64 : COMMAND_VERSION_ANY;
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, &command, &reply);
    if (rv == CTL_OK) {
        sale_print_changed(ctl, id, &reply);
    }
    return rv;
}

enum ctl_exit sale_pause(struct ctl *ctl)
{
    return control(ctl, COMMAND_SALE_PAUSE);
}

enum ctl_exit sale_resume(struct ctl *ctl)
{
    return control(ctl, COMMAND_SALE_RESUME);
}

enum ctl_exit sale_close(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SALE");
    enum ctl_exit rv =
        ctl_confirm(ctl, id, "sale %s will be closed: it will accept no more orders", id);
    return rv == CTL_OK ? control(ctl, COMMAND_SALE_CLOSE) : rv;
}

/* In steps, until nothing is left. */
enum ctl_exit sale_clear_run(struct ctl *ctl)
{
    const char *id = ctl_text(ctl, "SALE");
    enum ctl_exit rv = ctl_confirm(ctl, id,
                                   "all orders of the rehearsal %s will be cancelled or refunded, "
                                   "and all eligibilities revoked",
                                   id);
    struct reply reply = {.detail = 1};
    const char *given = ctl_text(ctl, "idempotency-key");
    for (int step = 1; rv == CTL_OK && reply.detail != 0; step++) {
        char key[KEY_SIZE_MAX + 1];
        struct command command = {.kind = COMMAND_SALE_CLEAR};
        if (given != NULL) { /* one for each step */
            snprintf(key, sizeof key, "%.100s.%d", given, step);
            command.key = str_from(key);
        }
        command.sale_control.sale = str_from(id);
        ctl->key[0] = '\0';
        rv = ctl_submit(ctl, &command, &reply);
    }
    if (rv == CTL_OK) {
        sale_print_changed(ctl, id, &reply);
        ctl_say("to repeat the rehearsal, use new payment ids: old ones return their original "
                "responses");
        ctl_hint("holdfastctl sale resume %s", shell_word(id));
    }
    return rv;
}
