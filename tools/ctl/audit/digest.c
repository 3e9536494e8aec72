/* Happy path: COMMAND_DIGEST_MARK → its index → MarkedDigest of each node until it has one. Failure
 * modes: a node that is down or does not get there in time is reported as unknown, and then the
 * digests count as not equal: silence proves nothing. */
#include "tools/ctl/audit/digest.h"

#include <string.h>

#include "base/clock.h"
#include "net/client/cluster_health.h"
#include "proto/command/command.h"

#define DIGEST_POLL_MS 20

/* One node until it has the mark or the timeout is over: each has its own, for a dead node must not take it from
 * those behind it. */
static void ask(struct ctl *ctl, struct digest_node *node, uint64_t index)
{
    uint64_t deadline_ms = clock_monotonic_ms() + ctl->timeout_ms;
    Holdfast__MarkedDigest body = HOLDFAST__MARKED_DIGEST__INIT;
    body.index = index;
    for (;;) {
        uint64_t now = clock_monotonic_ms();
        if (now >= deadline_ms) {
            return;
        }
        Holdfast__Response *response;
        enum ctl_exit rv = ctl_ask_quietly(
            ctl, ASK(MARKED_DIGEST, &body, node->member.id, index, .timeout_ms = deadline_ms - now),
            &response, &node->wrong);
        bool forgotten = rv == CTL_REFUSED && response->index >= index;
        if (rv == CTL_OK) {
            node->known = true;
            node->digest = response->digest;
        } else if (forgotten) {
            node->wrong = "does not remember the mark"; /* restarted, or caught up by an install */
        }
        ctl_free(response);
        if (node->known || forgotten) {
            return;
        }
        clock_sleep_ms(DIGEST_POLL_MS);
    }
}

/* Spares get no log: they have no digest. */
static void choose_nodes(const struct ctl_member *members, size_t count,
                         struct digest_report *report)
{
    for (size_t i = 0; i < count; i++) {
        if (members[i].role != MEMBER_SPARE) {
            report->nodes[report->count++] =
                (struct digest_node){.member = members[i], .wrong = "no answer in time"};
        }
    }
}

/* Of two that as many nodes have, that of the first node. */
static uint64_t find_common(const struct digest_report *r)
{
    uint64_t common = 0;
    size_t most = 0;
    for (size_t i = 0; i < r->count; i++) {
        size_t same = 0;
        for (size_t k = 0; k < r->count && r->nodes[i].known; k++) {
            same += r->nodes[k].known && r->nodes[k].digest == r->nodes[i].digest;
        }
        if (same > most) {
            most = same;
            common = r->nodes[i].digest;
        }
    }
    return common;
}

bool digest_agrees(const struct digest_report *report, const struct digest_node *node)
{
    return node->known && node->digest == report->digest;
}

enum ctl_exit digest_collect(struct ctl *ctl, struct digest_report *report)
{
    *report = (struct digest_report){0};
    struct ctl_member members[CTL_NODES_MAX];
    size_t count;
    enum ctl_exit rv = ctl_members(ctl, members, &count);
    if (rv != CTL_OK) {
        return rv;
    }
    struct command command = {.kind = COMMAND_DIGEST_MARK, .scope = STR_LITERAL("sys")};
    struct reply reply;
    rv = ctl_submit(ctl, &command, &reply);
    if (rv != CTL_OK) {
        return rv;
    }
    report->index = reply.index;
    choose_nodes(members, count, report);
    for (size_t i = 0; i < report->count; i++) {
        ask(ctl, &report->nodes[i], report->index);
    }
    report->digest = find_common(report);
    report->equal = true;
    for (size_t i = 0; i < report->count; i++) {
        report->equal = report->equal && digest_agrees(report, &report->nodes[i]);
    }
    return CTL_OK;
}
