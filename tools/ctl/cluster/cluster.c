/* What looks at nodes: endpoint status|health|hash, node metrics. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/audit/digest.h"
#include "tools/ctl/cluster/survey.h"
#include "tools/ctl/core/ctl.h"

#define LAG_POLL_MS 100
#define LAG_MAX     64 /* entries: as the leader's rule for a promotion */

enum ctl_exit endpoint_status(struct ctl *ctl)
{
    struct survey s;
    enum ctl_exit rv = survey_take(ctl, &s);
    if (rv == CTL_OK) {
        ctl_print(
            ctl,
            "id=NODE, address, role, ready, progress, term, commit_index=COMMITTED, "
            "applied_index=APPLIED, checkpoint_index=CHECKPOINT, orders, events_pending=EVENTS, "
            "disk=DISK FREE, clock_offset_ms=CLOCK MS, clock_suspect=SUSPECT, version, commit",
            json_incref(s.nodes));
        if (s.silent > 0) {
            ctl_say("%zu of %zu nodes do not respond: start them, or check their addresses and "
                    "root keys",
                    s.silent, s.view.count);
            ctl_hint("holdfastctl endpoint health");
            rv = CTL_FAILURE;
        }
        survey_say_waiting(&s);
        survey_say_drained(&s);
    }
    survey_close(&s);
    return rv;
}

/* ---- who lacks entries ---- */

struct lag {
    uint64_t last_index;           /* what the leader had when we came */
    uint64_t match[CTL_NODES_MAX]; /* what each member has of it, in the survey's order */
};

static bool is_behind(const struct lag *lag, size_t i)
{
    return lag->match[i] + LAG_MAX < lag->last_index;
}

/* How far the leader knows each member to be that says it is ready. Spares get no log. Returns whether one is
 * behind. */
static bool note_matches(const struct survey *s, const Holdfast__NodeStatusResult *leader,
                         struct lag *lag)
{
    bool any = false;
    for (size_t i = 0; i < s->view.count; i++) {
        const struct cluster_member *member = &s->view.members[i];
        bool ready = member->status != NULL && member->status->ready;
        lag->match[i] = UINT64_MAX - LAG_MAX;
        for (size_t k = 0; ready && k < leader->n_members; k++) {
            const Holdfast__Member *m = leader->members[k];
            if (m->id == member->id && m->id != leader->id && m->role != 0) {
                lag->match[i] = m->match_index;
            }
        }
        any = any || is_behind(lag, i);
    }
    return any;
}

/* A node is ready as soon as it knows a leader, and may lack much of the log then: no majority could do
 * without the others. Under load everybody is some entries behind, so a member has a moment to get what the
 * leader had. */
static void find_lag(struct ctl *ctl, const struct survey *s, struct lag *lag)
{
    uint64_t deadline_ms = clock_monotonic_ms() + ctl_node_patience_ms(ctl);
    *lag = (struct lag){.last_index = 0};
    if (s->view.leader == NULL) {
        return;
    }
    lag->last_index = s->view.leader->last_index;
    bool behind = note_matches(s, s->view.leader, lag);
    while (behind && clock_monotonic_ms() < deadline_ms) {
        Holdfast__Response *response;
        const char *wrong;
        clock_sleep_ms(LAG_POLL_MS);
        if (ctl_read_status_quietly(ctl, CLIENT_TARGET_LEADER, ctl_node_patience_ms(ctl), &response,
                                    &wrong) != CTL_OK) {
            return;
        }
        behind = note_matches(s, response->node_status, lag);
        ctl_free(response);
    }
}

/* What is wrong with a member; NULL: nothing. */
static const char *find_ailment(const struct cluster_member *m, const struct lag *lag, size_t i,
                                char progress[static 80])
{
    const Holdfast__NodeStatusResult *s = m->status;
    if (m->role == MEMBER_SPARE) {
        return NULL;
    }
    if (s == NULL) {
        return "does not answer: start it, or compare its address and root key";
    }
    if (!s->ready || s->leader_id == 0) {
        return s->waiting_for[0] != '\0' ? "has no data and waits: see below"
               : s->installing           ? "is being filled from its peers"
               : s->leader_id == 0       ? "knows no leader"
                                         : "is not ready";
    }
    snprintf(progress, 80, "has %" PRIu64 " of %" PRIu64 " entries", lag->match[i],
             lag->last_index);
    return s->disk_low                  ? "its disk is nearly full"
           : s->checkpoint_failures > 0 ? "cannot write checkpoints: see its log"
           : is_behind(lag, i)          ? progress
                                        : NULL;
}

enum ctl_exit endpoint_health(struct ctl *ctl)
{
    struct survey s;
    enum ctl_exit rv = survey_take(ctl, &s);
    json_t *records = json_array(), *node;
    size_t i, unhealthy = 0;
    struct lag lag;
    find_lag(ctl, &s, &lag);
    json_array_foreach(s.nodes, i, node)
    {
        const struct cluster_member *m = &s.view.members[i];
        char progress[80];
        const char *ailment = find_ailment(m, &lag, i, progress);
        const char *detail = ailment != NULL           ? ailment
                             : m->role == MEMBER_SPARE ? "spare: it gets no log, and need not run"
                                                       : survey_role_name(m->status->role);
        json_array_append_new(records,
                              json_pack("{s:O, s:O, s:b, s:s}", "id", json_object_get(node, "id"),
                                        "address", json_object_get(node, "address"), "healthy",
                                        ailment == NULL, "detail", detail));
        unhealthy += ailment != NULL ? 1 : 0;
    }
    if (rv == CTL_OK) {
        ctl_print(ctl, "id=NODE, address, healthy:verdict, detail", records);
        if (unhealthy > 0) {
            ctl_say("%zu of %zu nodes are not healthy", unhealthy, s.view.count);
            survey_say_waiting(&s);
            ctl_hint("holdfastctl endpoint status, and check the log of that node");
            rv = CTL_FAILURE;
        }
        survey_say_drained(&s);
    } else {
        json_decref(records);
    }
    survey_close(&s);
    return rv;
}

enum ctl_exit endpoint_hash(struct ctl *ctl)
{
    struct digest_report report;
    enum ctl_exit rv = digest_collect(ctl, &report);
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *records = json_array();
    for (size_t i = 0; i < report.count; i++) {
        const struct digest_node *n = &report.nodes[i];
        char digest[17] = "-";
        if (n->known) {
            snprintf(digest, sizeof digest, "%016" PRIx64, n->digest);
        }
        json_array_append_new(
            records, json_pack("{s:I, s:I, s:s, s:b, s:s}", "id", (json_int_t)n->member.id, "index",
                               (json_int_t)report.index, "digest", digest, "equal",
                               (int)digest_agrees(&report, n), "detail", n->known ? "" : n->wrong));
    }
    ctl_print(ctl, "id=NODE, index, digest, equal:verdict, detail", records);
    if (!report.equal) {
        ctl_say("the digests at index %" PRIu64 " differ, or not every node has provided one",
                report.index);
        ctl_hint("holdfastctl endpoint status");
    }
    return report.equal ? CTL_OK : CTL_FAILURE;
}

enum ctl_exit node_metrics(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(METRICS, NULL, ctl_value(ctl, "ID")->u64), &response);
    if (rv == CTL_OK) {
        fputs(response->metrics, stdout); /* its own format, whatever --output says */
    }
    ctl_free(response);
    return rv;
}
