/* cluster format: which format is in force, what each member's program reads, and raising it
 * (docs/internals/design/engine.md). The leader decides whether it may be raised
 * (server/group/settings.c); what it refuses is printed in its words. */
#include <inttypes.h>

#include "base/check.h"
#include "proto/format.h"
#include "proto/format_rules.h"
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
    ctl_print(
        ctl,
        "format=IN FORCE, raised_at, readers=MEMBERS READ, raise_to=CAN BE RAISED TO, not_released",
        record);
    if (possible) {
        ctl_hint("holdfastctl cluster format raise --to %u (this cannot be undone)", released);
    }
    ctl_free(response);
    return CTL_OK;
}

static enum ctl_exit raise_format(struct ctl *ctl, uint32_t format)
{
    Holdfast__FormatRaise body = HOLDFAST__FORMAT_RAISE__INIT;
    body.format = format;
    return cluster_change_setting(ctl, ASK(FORMAT_RAISE, &body), "the format was not raised");
}

/* ---- the warnings of a raise ---- */

#define WARNINGS_MAX 6

/* By the format that is reached: what existing programs must expect, and what still follows the old rules. */
static const char *const warnings[][WARNINGS_MAX] = {
    [2] = {"an order that costs nothing is paid immediately",
           "payments that format 1 rejected are missing from the list of payments to refund"},
    [3] = {"in sales with open_to_all_at, only the shop can grant eligibility, unless you set "
           "eligibility_granted_by to users"},
    [5] = {"sku import assumes that a file's committed units may be unshipped orders of this "
           "cluster. If the other system does not know these orders, add --column "
           "unavailable=HEADING to your imports, or they can oversell",
           "backend API keys can discount an order down to a total of 0, and the extras of payment "
           "events count"},
    [6] = {"your payment adapter must report every dispute with the reason chargeback, or a won "
           "dispute can stay recorded as a refund",
           "winning a dispute that was reported before the raise still removes the refunds that "
           "you had recorded: record them again",
           "an old checkout can still use a voucher that you removed before the raise",
           "refunded orders become restockable, even if you have added their units by hand"},
    [7] = {"a checkout that reports order_version must read it from the order, not assume 1",
           "after a refunded price cut, a return can refund less: pay out refunded_now",
           "without PostgreSQL, orders that left memory before the raise do not count against the "
           "limits per user",
           "stock that you added before the raise stays available to the buyers of closed sales",
           "a pause that began before the raise keeps no hold",
           "orders that were placed before the raise keep their exemption from strikes, and their "
           "version"},
    [8] = {"orders that were loaded from PostgreSQL before the raise make no room for new ones"},
    [9] = {"if you have ever accepted a loss of PostgreSQL, run 'holdfastctl persist accept-loss' "
           "again, so that the cluster records it",
           "every sold unit counts as on hand: before you count with --on-hand, run 'holdfastctl "
           "order ship --paid-before TIME'"},
    [10] = {NULL},
};
_Static_assert(ARRAY_COUNT(warnings) == FORMAT_NEWEST + 1, "one row for each format");

static void warn_of_format(uint32_t format)
{
#define RULE_BEFORE(name, since, before) [RULE_##name] = (before),
    static const char *const corrected[] = {FORMAT_RULES(RULE_BEFORE)};
#undef RULE_BEFORE
    for (enum format_rule rule = 0; rule < ARRAY_COUNT(corrected); rule++) {
        if (rule_format(rule) == format) {
            ctl_say("format %u corrects this: %s", format, corrected[rule]);
        }
    }
    for (size_t i = 0; i < WARNINGS_MAX && warnings[format][i] != NULL; i++) {
        ctl_say("warning for format %u: %s", format, warnings[format][i]);
    }
}

/* A confirmation's text is not enough, because --confirm skips it. */
static enum ctl_exit warn_of_crossed_formats(struct ctl *ctl, uint64_t to)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    uint32_t from = response->node_status->format;
    ctl_free(response);
    for (uint32_t format = from + 1; format <= to && format <= FORMAT_NEWEST; format++) {
        warn_of_format(format);
    }
    if (from < to) {
        ctl_say("all differences are in docs/reference/upgraded-clusters.md");
    }
    return CTL_OK;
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
    if (!to->given) {
        ctl_say("raise requires --to FORMAT: nothing was changed");
        ctl_hint("holdfastctl cluster format, which shows whether a newer format is available");
        return CTL_USAGE;
    }
    enum ctl_exit rv = warn_of_crossed_formats(ctl, to->u64);
    if (rv != CTL_OK) {
        return rv;
    }
    rv =
        ctl_confirm(ctl, ctl_text(ctl, "to"),
                    "releases that do not support format %" PRIu64
                    " will no longer start on this data; this cannot be undone%s",
                    to->u64,
                    to->u64 > FORMAT_RELEASED
                        ? ". This format is not released yet: its layout may still change, and the "
                          "final release may be unable to open this data. Use it only for tests"
                        : "");
    rv = rv == CTL_OK ? raise_format(ctl, (uint32_t)to->u64) : rv;
    return rv == CTL_OK ? show(ctl) : rv;
}
