/* What runs at the members' addresses. During a recovery, that can be nodes of the old cluster and of the new one at the same
 * time. A client stays with the first cluster that it meets, so each node is asked in a session of its own. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "tools/ctl/recover/recover.h"

#define ASK_TIMEOUT_MS 3000
#define LOAD_WAIT_MS   600000
#define POLL_MS        100
#define PHASE_LOADING  1 /* NodeStatusResult.startup_phase */

struct status {
    char cluster_id[CTL_CLUSTER_SIZE];
    uint64_t last_index;
    bool is_on_hold, is_loading;
};

static void set_endpoints(struct ctl *session, const char *endpoints)
{
    struct ctl_value *values = session->arguments.values;
    ctl_close(session);
    values[ctl_value(session, "endpoints") - values].text = endpoints;
}

/* target: the ID of the node at the address, or CLIENT_TARGET_LEADER. Prints nothing. */
static bool ask(struct ctl *session, const char *address, uint64_t target, struct status *status)
{
    const char *endpoints = ctl_text(session, "endpoints");
    Holdfast__Response *response;
    const char *wrong;
    set_endpoints(session, address);
    bool answers =
        ctl_read_status_quietly(session, target, ASK_TIMEOUT_MS, &response, &wrong) == CTL_OK &&
        response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE;
    if (answers) {
        cluster_id_format(response->node_status->cluster_id.data, status->cluster_id);
        status->last_index = response->node_status->last_index;
        status->is_on_hold = response->node_status->on_hold_since_ms != 0;
        status->is_loading = response->node_status->startup_phase == PHASE_LOADING;
    }
    ctl_free(response);
    set_endpoints(session, endpoints);
    return answers;
}

/* A node listens before it has loaded its data, and does not know its log until then. */
static bool ask_node(struct ctl *session, const struct checkup_member *m, struct status *status)
{
    uint64_t deadline_ms = clock_monotonic_ms() + LOAD_WAIT_MS;
    while (ask(session, m->node, strtoull(m->id, NULL, 10), status) &&
           clock_monotonic_ms() < deadline_ms) {
        if (!status->is_loading) {
            return true;
        }
        clock_sleep_ms(POLL_MS);
    }
    return false;
}

static void add_node(struct recover_survey *survey, const struct recovery *r,
                     const struct recover_record *record, const struct checkup_member *m,
                     const struct status *node)
{
    if (strcmp(node->cluster_id, record->cluster_id) != 0) {
        survey->others++;
        if (node->is_on_hold && strtoull(m->id, NULL, 10) != r->setup.node_id) {
            memcpy(survey->held_address, m->node, sizeof m->node);
        }
        if (node->last_index > survey->other_index) {
            survey->other_index = node->last_index;
            memcpy(survey->other_address, m->node, sizeof m->node);
        }
    } else if (node->last_index + 1 >= record->first_index) {
        survey->restored++;
        survey->has_begun = survey->has_begun || node->last_index >= record->first_index;
        memcpy(survey->address, m->node, sizeof m->node);
    }
}

/* This host's own data is read from its directory. */
static void add_unasked(struct recover_survey *survey, const struct recovery *r,
                        const struct checkup_member *m)
{
    size_t len = strlen(survey->unasked);
    if (strtoull(m->id, NULL, 10) != r->setup.node_id) {
        snprintf(survey->unasked + len, sizeof survey->unasked - len, "%snode %s at %s",
                 len > 0 ? ", " : "", m->id, m->node);
    }
}

struct recover_survey nodes_survey(struct recovery *r, const struct recover_record *record)
{
    struct recover_survey survey = {0};
    struct checkup_member m;
    struct status status;
    for (const char *at = r->members; checkup_next_member(&at, &m); survey.count++) {
        if (!host_answers(m.node, NULL)) {
            add_unasked(&survey, r, &m);
            continue;
        }
        survey.listening++;
        if (ask_node(&r->session, &m, &status)) {
            add_node(&survey, r, record, &m, &status);
        } else {
            survey.silent++;
            add_unasked(&survey, r, &m);
        }
    }
    if (survey.has_begun && ask(&r->session, survey.address, CLIENT_TARGET_LEADER, &status)) {
        survey.has_leader = true;
        survey.is_on_hold = status.is_on_hold;
    }
    return survey;
}

bool nodes_find_other_leader(struct recovery *r, const struct recover_survey *survey,
                             char cluster_id[static CTL_CLUSTER_SIZE])
{
    struct status leader;
    if (survey->other_index == 0 ||
        !ask(&r->session, survey->other_address, CLIENT_TARGET_LEADER, &leader)) {
        return false;
    }
    memcpy(cluster_id, leader.cluster_id, CTL_CLUSTER_SIZE);
    return true;
}

bool nodes_is_own_listening(const struct recovery *r)
{
    struct checkup_member m;
    return installation_find_member(r, r->setup.node_id, &m) && host_answers(m.node, NULL);
}
