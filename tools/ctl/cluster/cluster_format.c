/* cluster format: which format is in force, what each member's program reads, and raising it
 * (docs/internals/design/engine.md). The leader decides whether it may be raised
 * (server/group/settings.c); what it refuses is printed in its words. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/format.h"
#include "tools/ctl/cluster/survey.h"
#include "tools/ctl/core/ctl.h"

/* The members as the leader knows them. Returns the newest format that all of them read. */
static uint32_t put_members(json_t *record, const Holdfast__NodeStatusResult *s)
{
    struct text words = TEXT_INIT;
    json_t *members = json_array();
    uint32_t common = UINT32_MAX;
    for (size_t i = 0; i < s->n_members; i++) {
        const Holdfast__Member *m = s->members[i];
        common = m->format_newest < common ? m->format_newest : common;
        if (m->format_newest == 0) {
            text_appendf(&words, "%s%" PRIu64 ": not known yet", i > 0 ? ", " : "", m->id);
        } else {
            text_appendf(&words, "%s%" PRIu64 ": up to %u", i > 0 ? ", " : "", m->id,
                         m->format_newest);
        }
        json_array_append_new(members, json_pack("{s:I, s:I}", "id", (json_int_t)m->id,
                                                 "format_newest", (json_int_t)m->format_newest));
    }
    json_object_set_new(record, "readers", json_string(text_cstring(&words)));
    json_object_set_new(record, "members", members);
    text_close(&words);
    return s->n_members > 0 ? common : 0;
}

void cluster_put_raise(json_t *record, const Holdfast__NodeStatusResult *leader)
{
    json_object_set_new(record, "raise_due_at",
                        ctl_json_time(leader != NULL ? leader->raise_due_ms : 0));
    json_object_set_new(record, "raise_waits_for",
                        ctl_text_or_null(leader != NULL ? leader->raise_obstacle : NULL));
}

void cluster_say_raise(const Holdfast__NodeStatusResult *leader)
{
    if (leader == NULL || leader->raise_to == 0) {
        return;
    }
    if (leader->raise_obstacle[0] != '\0') {
        ctl_say("the raise to data format %" PRIu32 " waits, because %s", leader->raise_to,
                leader->raise_obstacle);
    } else if (leader->raise_due_ms != 0) {
        char due[CLOCK_RFC3339_SIZE];
        clock_format_rfc3339(leader->raise_due_ms, due);
        ctl_say("the cluster raises itself to data format %" PRIu32
                " at %s. Until then, you can roll back to the previous release. To end the wait, "
                "run holdfastctl cluster format raise",
                leader->raise_to, due);
    }
}

static enum ctl_exit show(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__NodeStatusResult *s = response->node_status;
    json_t *record = json_pack("{s:I, s:o, s:I}", "format", (json_int_t)s->format, "raised_at",
                               ctl_json_time(s->format_raised_ms), "raised_index",
                               (json_int_t)s->format_raised_index);
    uint32_t common = put_members(record, s);
    uint32_t released = common < FORMAT_RELEASED ? common : FORMAT_RELEASED;
    bool possible = released > s->format;
    json_object_set_new(record, "raise_to", possible ? json_integer(released) : json_null());
    json_object_set_new(record, "not_released",
                        FORMAT_NEWEST > FORMAT_RELEASED ? json_integer(FORMAT_NEWEST)
                                                        : json_null());
    cluster_put_raise(record, s);
    ctl_print(
        ctl,
        "format=IN FORCE, raised_at, readers=MEMBERS READ, raise_to=CAN BE RAISED TO, not_released",
        record);
    cluster_say_raise(s);
    ctl_free(response);
    return CTL_OK;
}

static enum ctl_exit raise_format(struct ctl *ctl, uint32_t format)
{
    Holdfast__FormatRaise body = HOLDFAST__FORMAT_RAISE__INIT;
    body.format = format;
    return cluster_change_setting(ctl, ASK(FORMAT_RAISE, &body), "the format was not raised");
}

enum ctl_exit cluster_format(struct ctl *ctl)
{
    const struct ctl_value *to = ctl_value(ctl, "to");
    if (!ctl_given(ctl, "ACTION")) {
        if (to->given) { /* nobody shall believe that it was raised */
            ctl_say("--to requires the action raise: nothing was changed");
            ctl_hint("holdfastctl cluster format, which shows whether a newer format is available");
            return CTL_USAGE;
        }
        return show(ctl);
    }
    uint32_t format = to->given ? (uint32_t)to->u64 : FORMAT_RELEASED;
    char name[16];
    snprintf(name, sizeof name, "%" PRIu32, format);
    enum ctl_exit rv =
        ctl_confirm(ctl, name,
                    "releases that do not support format %s will no longer start on this data; "
                    "this cannot be undone%s",
                    name,
                    format > FORMAT_RELEASED
                        ? ". This format is not released yet: its layout may still change, and the "
                          "final release may be unable to open this data. Use it only for tests"
                        : "");
    rv = rv == CTL_OK ? raise_format(ctl, format) : rv;
    return rv == CTL_OK ? show(ctl) : rv;
}
