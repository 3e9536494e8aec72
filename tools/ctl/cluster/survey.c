#include "tools/ctl/cluster/survey.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"

#define PHASE_WAITING 4u /* NodeStatusResult.startup_phase: for a cluster to begin */

const char *survey_role_name(uint32_t role)
{
    return role == 2 ? "leader" : role == 1 ? "candidate" : role == 0 ? "follower" : "?";
}

/* "79 GiB", "512 MiB, low" */
static json_t *disk_text(const Holdfast__NodeStatusResult *s)
{
    bool large = s->disk_free_bytes >= 10ull << 30;
    return s->disk_free_bytes == 0
               ? json_string("not known")
               : json_sprintf("%" PRIu64 " %s%s", s->disk_free_bytes >> (large ? 30 : 20),
                              large ? "GiB" : "MiB", s->disk_low ? ", low" : "");
}

/* "installing 45 %", "waiting", "drained"; empty: the node serves. */
static json_t *progress_text(const Holdfast__NodeStatusResult *s)
{
    static const char *const phases[] = {"", "loading", "replaying", "installing"};
    char text[64] = "";
    if (s->startup_phase > 0 && s->startup_phase < ARRAY_COUNT(phases)) {
        unsigned percent =
            s->startup_total > 0 ? (unsigned)(s->startup_done * 100 / s->startup_total) : 0;
        snprintf(text, sizeof text, "%s %u %%", phases[s->startup_phase], percent);
    } else if (s->startup_phase == PHASE_WAITING) {
        snprintf(text, sizeof text, "waiting");
    } else if (s->draining) {
        snprintf(text, sizeof text, "drained");
    }
    return json_string(text);
}

static json_t *status_record(const struct ctl_member *m, const Holdfast__NodeStatusResult *s)
{
    char cluster[2 * LINK_CLUSTER_ID_SIZE + 1] = "";
    for (size_t i = 0; i < s->cluster_id.len && i < LINK_CLUSTER_ID_SIZE; i++) {
        snprintf(cluster + 2 * i, 3, "%02x", s->cluster_id.data[i]);
    }
    json_t *record = ctl_fields(
        s,
        "ready, term, leader_id, last_index, commit_index, applied_index, first_index, "
        "checkpoint_index, checkpoint_at=checkpoint_wall_ms, time=time_ms, wall=wall_ms, "
        "uptime_ms, orders, events_pending, persister_configured, installing, elections, shards, "
        "version, commit, disk_free_bytes, disk_low_bytes, disk_low, log_write_age_ms, "
        "checkpoint_failures, clock_offset_ms, clock_suspect, format, format_newest, "
        "startup_phase, startup_done, startup_total, waiting_for, draining");
    json_object_set_new(record, "id", ctl_json_u64(m->id));
    json_object_set_new(record, "address", json_string(m->node_address));
    json_object_set_new(record, "reachable", json_true());
    json_object_set_new(record, "role", json_string(survey_role_name(s->role)));
    json_object_set_new(record, "cluster_id", json_string(cluster));
    json_object_set_new(record, "disk", disk_text(s));
    json_object_set_new(record, "progress", progress_text(s));
    return record;
}

enum ctl_exit survey_take(struct ctl *ctl, struct survey *s)
{
    *s = (struct survey){.nodes = json_array()};
    struct ctl_member members[CTL_NODES_MAX];
    enum ctl_exit rv = ctl_members(ctl, members, &s->view.count);
    for (size_t i = 0; rv == CTL_OK && i < s->view.count; i++) {
        const struct ctl_member *m = &members[i];
        const char *wrong;
        bool spare = m->role == MEMBER_SPARE;
        s->view.members[i] = (struct cluster_member){.id = m->id, .role = m->role};
        if (ctl_read_status_quietly(ctl, m->id, ctl_node_patience_ms(ctl), &s->answers[i],
                                    &wrong) != CTL_OK) {
            json_array_append_new(s->nodes,
                                  json_pack("{s:I, s:s, s:b, s:s}", "id", (json_int_t)m->id,
                                            "address", m->node_address, "reachable", 0, "role",
                                            spare ? "spare" : wrong));
            s->silent += spare ? 0 : 1;
            continue;
        }
        const Holdfast__NodeStatusResult *status = s->answers[i]->node_status;
        s->view.members[i].status = status;
        json_t *record = status_record(m, status);
        if (spare) {
            json_object_set_new(record, "role", json_string("spare"));
        }
        json_array_append_new(s->nodes, record);
        s->ready += status->ready ? 1 : 0;
        s->clocks_suspect += status->clock_suspect ? 1 : 0;
    }
    cluster_find_leader(&s->view);
    return rv;
}

/* A cluster that has not begun is not ill: its nodes say what is missing. */
void survey_say_waiting(const struct survey *s)
{
    size_t waiting = 0;
    for (size_t i = 0; i < s->view.count; i++) {
        const Holdfast__NodeStatusResult *n = s->view.members[i].status;
        if (n != NULL && n->waiting_for[0] != '\0') {
            ctl_say("node %" PRIu64 " has no data and is waiting for %s", n->id, n->waiting_for);
            waiting++;
        }
    }
    if (2 * waiting > s->view.count) {
        ctl_say("if this cluster has sold before, do not start it empty: run holdfastctl recover "
                "with its backup");
    }
}

/* Somebody meant it, so it is no problem; but it is easily forgotten, and then nobody can take over. */
void survey_say_drained(const struct survey *s)
{
    for (size_t i = 0; i < s->view.count; i++) {
        const Holdfast__NodeStatusResult *n = s->view.members[i].status;
        if (n != NULL && n->draining) {
            ctl_say(
                "node %" PRIu64
                " is drained: it avoids leadership until you run 'holdfastctl node undrain %" PRIu64
                "' or restart it",
                n->id, n->id);
        }
    }
}

void survey_close(struct survey *s)
{
    json_decref(s->nodes);
    for (size_t i = 0; i < s->view.count; i++) {
        ctl_free(s->answers[i]);
    }
}
