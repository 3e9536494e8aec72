/* lease acquire|renew|release. */
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

static enum ctl_exit change(struct ctl *ctl, enum command_kind kind)
{
    struct command command = {.kind = kind};
    command.lease.name = ctl_str(ctl, "LEASE");
    command.lease.owner = ctl_str(ctl, "owner");
    command.lease.token = kind == COMMAND_LEASE_ACQUIRE ? 0 : ctl_value(ctl, "token")->u64;
    command.lease.ttl_ms = kind == COMMAND_LEASE_RELEASE ? 0 : ctl_value(ctl, "ttl")->u64;
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, &command, &reply);
    if (rv != CTL_OK) {
        return rv;
    }
    bool held = kind != COMMAND_LEASE_RELEASE;
    json_t *record = json_pack("{s:s, s:s, s:o, s:o, s:b, s:o}", "name", ctl_text(ctl, "LEASE"),
                               "owner", ctl_text(ctl, "owner"), "fencing_token",
                               ctl_json_u64(held ? reply.token : command.lease.token), "expires_at",
                               held ? ctl_json_time(reply.expires_ms) : json_null(), "held",
                               (int)held, "log_index", ctl_json_u64(reply.index));
    ctl_print(ctl, ctl->arguments.command->columns, record);
    return CTL_OK;
}

enum ctl_exit lease_acquire_run(struct ctl *ctl)
{
    return change(ctl, COMMAND_LEASE_ACQUIRE);
}

enum ctl_exit lease_renew_run(struct ctl *ctl)
{
    return change(ctl, COMMAND_LEASE_RENEW);
}

enum ctl_exit lease_release_run(struct ctl *ctl)
{
    return change(ctl, COMMAND_LEASE_RELEASE);
}
