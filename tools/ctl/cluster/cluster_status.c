/* status: whether the cluster is healthy, in one record. */
#include <stdio.h>

#include "base/check.h"
#include "net/client/backup_health.h"
#include "tools/ctl/cluster/differences.h"
#include "tools/ctl/cluster/sinks.h"
#include "tools/ctl/cluster/survey.h"
#include "tools/ctl/core/shell.h"

static void add_problem(void *problems, const char *problem)
{
    json_array_append_new(problems, ctl_json_text(problem));
}

/* Draws that wait for their public value: nobody can order in these sales until somebody gives it. A sentence for each, as
 * the leader knows them. Sales that cannot be read are left out without a word: what is wrong is told already. */
static json_t *read_draws_due(struct ctl *ctl, uint64_t leader)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.skip_closed = true;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list, leader},
                              .quiet = true};
    json_t *lines = json_array();
    while (ctl_may(ctl, CREDENTIAL_READS_SALES) && ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Sale *s = pages.items[i];
            if (s->draw_stage == DRAW_SEALED && s->phase != SALE_CLOSED) {
                json_array_append_new(
                    lines, json_sprintf("%s waits for %s: holdfastctl sale draw %s VALUE", s->id,
                                        s->draw_source, shell_word(s->id)));
            }
        }
    }
    return lines;
}

/* How PostgreSQL is, by the leader. NULL: it does not say, or not to us. The caller frees the answer. */
static Holdfast__Response *read_persist_status(struct ctl *ctl, struct survey *s)
{
    Holdfast__Response *response = NULL;
    const char *wrong;
    if (s->view.leader == NULL || !s->view.leader->persister_configured) {
        return NULL;
    }
    if (!ctl_may(ctl, CREDENTIAL_READS_CLUSTER)) {
        s->view.persist_hidden = true;
        return NULL;
    }
    if (ctl_ask_quietly(ctl, ASK(PERSIST_STATUS, NULL, s->view.leader->id), &response, &wrong) ==
        CTL_OK) {
        return response;
    }
    s->view.persist_hidden =
        response != NULL && response->status == HOLDFAST__STATUS__STATUS_FORBIDDEN;
    ctl_free(response);
    return NULL;
}

static json_t *limits_list(const Holdfast__NodeStatusResult *leader)
{
    json_t *list = json_array();
    for (size_t i = 0; leader != NULL && i < leader->n_limits; i++) {
        json_array_append_new(list, ctl_fields(leader->limits[i], "name, used, max"));
    }
    return list;
}

static void say_warnings(const json_t *warnings)
{
    size_t i;
    json_t *warning;
    json_array_foreach(warnings, i, warning)
    {
        ctl_say("warning: %s", json_string_value(warning));
    }
}

/* Of the nodes and of draws: the hint is about the nodes. */
static void say_problems(const json_t *problems, size_t draws_count)
{
    size_t i;
    json_t *problem;
    json_array_foreach(problems, i, problem)
    {
        ctl_say("%s", json_string_value(problem));
    }
    if (i > draws_count) {
        ctl_hint("holdfastctl endpoint health, holdfastctl persist status");
    }
}

/* Its warning is a member of its own, because scripts may treat any item of "warnings" as an alarm. */
static void put_backup(json_t *record, const struct cluster_view *view)
{
    struct backup_health backup = backup_health_of(view);
    const Holdfast__BackupState *report = backup.report;
    json_object_set_new(record, "backup_state", json_string(backup.state));
    json_object_set_new(record, "backup_age_ms",
                        report != NULL ? ctl_json_u64(report->age_ms) : json_null());
    json_object_set_new(record, "backup_verified_at",
                        ctl_json_time(report != NULL ? report->verified_ms : 0));
    json_object_set_new(record, "backup_warning", ctl_text_or_null(backup.warning));
}

/* "ok, 0.2 s old" */
static json_t *describe_backup(const json_t *record)
{
    const char *state = json_string_value(json_object_get(record, "backup_state"));
    const json_t *age = json_object_get(record, "backup_age_ms");
    double s = (double)json_integer_value(age) / 1000;
    return json_is_null(age) ? json_string(state)
           : s < 120         ? json_sprintf("%s, %.1f s old", state, s)
           : s < 7200        ? json_sprintf("%s, %.0f min old", state, s / 60)
                             : json_sprintf("%s, %.0f h old", state, s / 3600);
}

json_t *survey_summarize(struct ctl *ctl, struct survey *s, size_t *draws_count)
{
    const Holdfast__NodeStatusResult *leader = s->view.leader;
    json_t *problems = json_array(), *warnings = json_array();
    json_t *record = json_pack(
        "{s:I, s:I, s:I, s:I, s:I}", "leader_id", (json_int_t)(leader != NULL ? leader->id : 0),
        "term", (json_int_t)(leader != NULL ? leader->term : 0), "nodes", (json_int_t)s->view.count,
        "nodes_ready", (json_int_t)s->ready, "clocks_suspect", (json_int_t)s->clocks_suspect);
    Holdfast__Response *persist = read_persist_status(ctl, s);
    s->view.persist = persist != NULL ? persist->persist_status : NULL;
    const char *verdict = cluster_judge(&s->view, add_problem, problems);
    json_t *draws = leader != NULL ? read_draws_due(ctl, leader->id) : json_array();
    *draws_count = json_array_size(draws);
    verdict = json_array_size(problems) == 0 && *draws_count > 0
                  ? "degraded: a draw waits for its public value"
                  : verdict;
    json_array_extend(problems, draws);
    json_decref(draws);
    cluster_warn(&s->view, add_problem, warnings);
    if (leader != NULL) {
        uint64_t lag_ms = s->view.persist != NULL ? s->view.persist->lag_ms : 0;
        json_t *more =
            ctl_fields(leader, "applied_index, time=time_ms, orders, events_pending, shards");
        json_object_set_new(more, "postgres",
                            json_string(leader->persister_configured ? "configured" : "none"));
        json_object_set_new(more, "postgres_state", json_string(cluster_postgres_state(&s->view)));
        json_object_set_new(more, "persist_lag_ms",
                            s->view.persist_hidden ? json_null()
                                                   : json_integer((json_int_t)lag_ms));
        json_object_update(record, more);
        json_decref(more);
    }
    json_object_set_new(record, "status", json_string(verdict));
    json_object_set_new(record, "problems", problems);
    json_object_set_new(record, "warnings", warnings);
    json_object_set_new(record, "limits", limits_list(leader));
    put_backup(record, &s->view);
    cluster_put_raise(record, leader);
    s->view.persist = NULL;
    ctl_free(persist);
    return record;
}

#define COLUMNS                                                                                    \
    "status, leader_id=LEADER, term, nodes, nodes_ready, applied_index, time=CLUSTER TIME, "       \
    "clocks_suspect, orders=ORDERS IN MEMORY, postgres=POSTGRESQL, "                               \
    "events_pending=EVENTS TO PERSIST, shards, persist_lag_ms=OLDEST EVENT TO PERSIST, MS"

enum ctl_exit cluster_status(struct ctl *ctl)
{
    struct survey s;
    enum ctl_exit rv = survey_take(ctl, &s);
    if (rv != CTL_OK) {
        survey_close(&s);
        return rv;
    }
    size_t draws_count;
    bool for_people = ctl->output.format == OUTPUT_TABLE;
    json_t *record = survey_summarize(ctl, &s, &draws_count);
    json_t *problems = json_incref(json_object_get(record, "problems"));
    json_t *warnings = json_incref(json_object_get(record, "warnings"));
    /* Like the backup's warning, these are kept out of "warnings". */
    bool has_sinks = s.view.leader != NULL && s.view.leader->persister_configured;
    json_t *sink_warnings = has_sinks ? sinks_read_warnings(ctl) : json_null();
    json_object_set(record, "sink_warnings", sink_warnings);
    json_t *config_warnings = differences_find(ctl, &s.view);
    json_object_set(record, "config_warnings", config_warnings);
    if (for_people && s.view.leader == NULL) { /* programs get the 0 */
        json_object_set_new(record, "leader_id", json_null());
        json_object_set_new(record, "term", json_null());
    } else if (for_people) {
        json_object_set(record, "postgres", json_object_get(record, "postgres_state"));
    }
    if (for_people && s.view.persist_hidden) {
        json_object_set_new(record, "postgres", json_string("configured; details are " CTL_HIDDEN));
        json_object_set_new(record, "persist_lag_ms", json_string(CTL_HIDDEN));
    }
    if (for_people) {
        json_object_set_new(record, "backup", describe_backup(record));
    }
    ctl_print(ctl,
              for_people ? COLUMNS ", backup"
                         : COLUMNS ", postgres_state, backup_state, backup_age_ms",
              record);
    survey_say_waiting(&s);
    say_problems(problems, draws_count);
    say_warnings(warnings);
    say_warnings(sink_warnings);
    say_warnings(config_warnings);
    const char *backup_warning = backup_health_of(&s.view).warning;
    if (backup_warning != NULL) {
        ctl_say("warning: %s", backup_warning);
    }
    survey_say_drained(&s);
    cluster_say_raise(s.view.leader);
    rv = s.view.leader != NULL && json_array_size(problems) == 0 ? CTL_OK : CTL_FAILURE;
    json_decref(problems);
    json_decref(warnings);
    json_decref(sink_warnings);
    json_decref(config_warnings);
    survey_close(&s);
    return rv;
}
