/* audit-log: who did what. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/audit.h"
#include "tools/ctl/core/ctl.h"

/* Entries have numbers without holes: what lacks between two neighbours of the list was lost. */
static struct {
    bool any;
    uint64_t number, lost; /* of the entry before; how many are lost in all */
    char newer[32];        /* its time */
    char from[32], to[32]; /* they happened between these times */
} seen;

static void look_for_gap(const json_t *record)
{
    uint64_t number = (uint64_t)json_integer_value(json_object_get(record, "number"));
    const char *time = json_string_value(json_object_get(record, "happened_at"));
    if (seen.number > number + 1) {
        if (seen.lost == 0) {
            str_copy(seen.to, sizeof seen.to, str_from(seen.newer));
        }
        str_copy(seen.from, sizeof seen.from, str_from(time));
        seen.lost += seen.number - number - 1;
    }
    seen.number = number; /* after a restored backup they begin again where it was made */
    str_copy(seen.newer, sizeof seen.newer, str_from(time));
}

static bool has_filters(const Holdfast__ListAuditLog *q)
{
    return q->refused || q->by[0] != '\0' || q->action[0] != '\0' || q->about[0] != '\0';
}

static bool look_at(const void *body, const json_t *record)
{
    seen.any = true;
    if (!has_filters(body)) {
        look_for_gap(record);
    }
    return true;
}

/* "stock.adjust", or "stock" */
static bool is_action(const char *name)
{
    size_t size = strlen(name);
    for (unsigned action = 0; action <= UINT8_MAX; action++) {
        const char *known = audit_action_name((uint8_t)action);
        if (strcmp(known, AUDIT_UNKNOWN) != 0 && strncmp(known, name, size) == 0 &&
            (known[size] == '\0' || known[size] == '.')) {
            return true;
        }
    }
    return false;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* An empty list would say that nobody did it. */
static enum ctl_exit refuse_action(const char *name)
{
    const char *names[UINT8_MAX + 1];
    struct text all = TEXT_INIT;
    for (unsigned action = 0; action <= UINT8_MAX; action++) {
        names[action] = audit_action_name((uint8_t)action);
    }
    qsort(names, ARRAY_COUNT(names), sizeof names[0], compare_names);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        bool again = i > 0 && strcmp(names[i], names[i - 1]) == 0; /* some have two numbers */
        if (!again && strcmp(names[i], AUDIT_UNKNOWN) != 0) {
            text_appendf(&all, "%s%s", all.len > 0 ? ", " : "", names[i]);
        }
    }
    ctl_say("unknown action '%s'. The actions are: %s", name, text_cstring(&all));
    ctl_hint("one of these actions, or the part before the dot, such as --action stock");
    text_close(&all);
    return CTL_USAGE;
}

static void say_nothing_found(const Holdfast__ListAuditLog *q)
{
    if (q->by[0] != '\0') {
        ctl_say("no entries by '%s'. --by takes a person or a credential as shown in the WHO "
                "column, such as ann or warehouse/ann",
                q->by);
    }
    if (q->about[0] != '\0') {
        ctl_say("no entries about '%s'. --about takes the full id of a SKU, sale, order, user or "
                "credential, or a node such as 'node 2'",
                q->about);
    }
}

enum ctl_exit audit_log_run(struct ctl *ctl)
{
    Holdfast__ListAuditLog *body = ctl_make_body(ctl, HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG);
    char action[32] = "";
    for (size_t i = 0; i + 1 < sizeof action && body->action[i] != '\0'; i++) {
        action[i] = (char)tolower((unsigned char)body->action[i]);
    }
    body->action = action;
    body->refused = ctl_given(ctl, "refused");
    enum ctl_exit rv = action[0] != '\0' && !is_action(action) ? refuse_action(action) : CTL_OK;
    rv = rv == CTL_OK ? ctl_resolve_time(ctl, ctl_value(ctl, "since"), &body->from_ms) : rv;
    rv = rv == CTL_OK ? ctl_resolve_time(ctl, ctl_value(ctl, "until"), &body->to_ms) : rv;
    if (rv == CTL_OK && body->to_ms != 0 && body->from_ms >= body->to_ms) {
        rv = ctl_usage(ctl, "--until must be after --since");
    }
    rv = rv == CTL_OK ? ctl_print_list(ctl, body, look_at) : rv;
    if (seen.lost > 0) {
        ctl_say("%" PRIu64 " entries between %s and %s are lost: PostgreSQL was unavailable for "
                "longer than the nodes could keep them in memory",
                seen.lost, seen.from, seen.to);
    }
    if (rv == CTL_OK && !seen.any) {
        say_nothing_found(body);
    }
    free(body);
    return rv;
}
