/* What the nodes say of themselves and each other, and the cluster's time, by which relative times are counted. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "net/client/cluster_health.h"
#include "tools/ctl/core/ctl.h"

#define LEADER_PATIENCE_MS 2000 /* for one that most nodes follow */
#define NODE_PATIENCE_MS   2000
#define BLANK_PATIENCE_MS  300 /* the same when the cluster may not have begun */

enum ctl_exit ctl_read_status(struct ctl *ctl, uint64_t target, Holdfast__Response **response)
{
    return ctl_ask(ctl, ASK(NODE_STATUS, NULL, target), response);
}

enum ctl_exit ctl_read_status_quietly(struct ctl *ctl, uint64_t target, uint64_t timeout_ms,
                                      Holdfast__Response **response, const char **wrong)
{
    enum ctl_exit rv = ctl_ask_quietly(
        ctl, ASK(NODE_STATUS, NULL, target, .timeout_ms = timeout_ms), response, wrong);
    if (rv != CTL_OK) {
        ctl_free(*response);
        *response = NULL;
    }
    return rv;
}

enum ctl_exit ctl_read_cluster(struct ctl *ctl, char id[static CTL_CLUSTER_SIZE])
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    if (response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        cluster_id_format(response->node_status->cluster_id.data, id);
    } else {
        ctl_say("the leader did not report the cluster id");
        rv = CTL_FAILURE;
    }
    ctl_free(response);
    return rv;
}

/* Asks the leader: what it stamps next is later, so that a sale that opens now is open. */
static enum ctl_exit read_now(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    ctl->now_ms = response->node_status->time_ms;
    if (ctl->now_ms <= 0) { /* a cluster in which nothing has happened yet */
        ctl->now_ms = response->node_status->wall_ms;
    }
    ctl_free(response);
    return CTL_OK;
}

enum ctl_exit ctl_resolve_time(struct ctl *ctl, const struct ctl_value *value, int64_t *ms)
{
    *ms = value->given ? value->i64 : 0;
    if (!value->given || !value->relative) {
        char zoned[PARSE_ZONED_SIZE];
        if (value->given && parse_time_zoned(value->text, zoned) &&
            strstr(zoned, "+00:00 ") == NULL) {
            ctl_say("--%s %s is %s", value->parameter->name, value->text, zoned);
        }
        return CTL_OK;
    }
    enum ctl_exit rv = ctl->now_ms == 0 ? read_now(ctl) : CTL_OK;
    if (rv != CTL_OK) {
        return rv;
    }
    *ms = ctl->now_ms + value->i64 > 0 ? ctl->now_ms + value->i64 : 1;
    if (*ms > TIME_MS_MAX) {
        ctl_say("'%s' for --%s is after the year 9999", value->text, value->parameter->name);
        return CTL_USAGE;
    }
    /* A retry under the same key must be the same command, down to the millisecond. */
    char text[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(*ms, text);
    text_appendf(&ctl->resolved, " --%s %s", value->parameter->name, text);
    return CTL_OK;
}

uint64_t ctl_node_patience_ms(const struct ctl *ctl)
{
    return ctl->timeout_ms < NODE_PATIENCE_MS ? ctl->timeout_ms : NODE_PATIENCE_MS;
}

static int compare_members(const void *a, const void *b)
{
    const struct ctl_member *x = a, *y = b;
    return x->id < y->id ? -1 : x->id > y->id ? 1 : 0;
}

/* A node that knows no leader may have an old list: a spare is sent no newer one. */
static void prefer_leader(struct ctl *ctl, Holdfast__Response **response)
{
    Holdfast__Response *newer;
    const char *wrong;
    const Holdfast__NodeStatusResult *s = (*response)->node_status;
    uint64_t patience_ms = s->last_index > 0 ? LEADER_PATIENCE_MS : BLANK_PATIENCE_MS;
    patience_ms = patience_ms < ctl->timeout_ms ? patience_ms : ctl->timeout_ms;
    if (s->leader_id == 0 &&
        ctl_read_status_quietly(ctl, CLIENT_TARGET_LEADER, patience_ms, &newer, &wrong) == CTL_OK) {
        ctl_free(*response);
        *response = newer;
    }
}

enum ctl_exit ctl_members_of(struct ctl *ctl, uint64_t target,
                             struct ctl_member members[static CTL_NODES_MAX], size_t *count)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, target, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    prefer_leader(ctl, &response);
    const Holdfast__NodeStatusResult *status = response->node_status;
    *count = 0;
    for (size_t i = 0; i < status->n_members && *count < CTL_NODES_MAX; i++) {
        const Holdfast__Member *m = status->members[i];
        struct ctl_member *to = &members[(*count)++];
        bool itself = m->id == status->id;
        *to = (struct ctl_member){.id = m->id,
                                  .role = m->role,
                                  .is_member = true,
                                  .leads = m->id == status->leader_id,
                                  .connected = m->connected || itself,
                                  .match_index = itself ? status->last_index : m->match_index,
                                  .last_index = status->last_index};
        str_copy(to->node_address, sizeof to->node_address, str_from(m->node_address));
        str_copy(to->raft_address, sizeof to->raft_address, str_from(m->raft_address));
    }
    if (*count == 0) { /* a node that does not know the members yet: at least itself */
        members[(*count)++] = (struct ctl_member){.id = status->id, .role = MEMBER_VOTER};
    }
    qsort(members, *count, sizeof members[0], compare_members);
    ctl_free(response);
    return CTL_OK;
}

enum ctl_exit ctl_members(struct ctl *ctl, struct ctl_member members[static CTL_NODES_MAX],
                          size_t *count)
{
    return ctl_members_of(ctl, CLIENT_TARGET_ANY, members, count);
}
