/* cluster apply-losses: chooses the jobs, previews them, asks, and reports their results. See apply.h. */
#include "tools/ctl/restore/apply.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/advice.h"
#include "base/check.h"
#include "proto/credential.h"
#include "server/start/restore.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/resume.h"

#define COLUMNS "key, kind, id, result, amount:money, currency, description"

struct apply {
    struct ctl *ctl;
    char cluster[CTL_CLUSTER_SIZE];
    bool is_on_hold;
    bool was_raised; /* since the restore, so the list can be that of an earlier release */
    json_t *rows;
    json_t *unpaid; /* from apply_find_unpaid; empty without --release-unpaid */
    struct apply_withheld *withheld;
    struct apply_journal journal;
    struct apply_job *jobs;
    size_t count;
};

static bool has_steps(const json_t *row, const char *member)
{
    return json_array_size(json_object_get(row, member)) > 0;
}

static bool has_result(const struct apply_job *job, const char *result)
{
    return strcmp(losses_text(job->report, "result"), result) == 0;
}

static size_t count_results(const struct apply *a, const char *result)
{
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++) {
        count += has_result(&a->jobs[i], result) ? 1 : 0;
    }
    return count;
}

/* ---- choosing ---- */

static bool is_releasing(const struct apply *a)
{
    return ctl_given(a->ctl, "release") || ctl_given(a->ctl, "release-unpaid");
}

static bool is_named(const struct ctl_value *option, const char *name)
{
    for (size_t i = 0; i < option->items_count; i++) {
        if (strcmp(option->items[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Checks that each value of the option is the `field` of a row that has steps in `member`. */
static enum ctl_exit check_named(const struct apply *a, const char *name, const char *field,
                                 const char *member)
{
    const struct ctl_value *option = ctl_value(a->ctl, name);
    for (size_t n = 0; n < option->items_count; n++) {
        bool is_found = false;
        for (size_t i = 0; !is_found && i < json_array_size(a->rows); i++) {
            const json_t *row = json_array_get(a->rows, i);
            is_found =
                has_steps(row, member) && strcmp(losses_text(row, field), option->items[n]) == 0;
        }
        if (!is_found) {
            return ctl_usage(a->ctl, "--%s %s: no row with this %s has %s", name, option->items[n],
                             field, member);
        }
    }
    return CTL_OK;
}

static enum ctl_exit check_shipped(const struct apply *a)
{
    const struct ctl_value *option = ctl_value(a->ctl, "shipped");
    for (size_t n = 0; n < option->items_count; n++) {
        const char *id = option->items[n];
        bool is_found = false;
        for (size_t i = 0; !is_found && i < json_array_size(a->rows); i++) {
            const json_t *row = json_array_get(a->rows, i);
            is_found = apply_has_withheld(row) && strcmp(losses_text(row, "id"), id) == 0;
        }
        if (!is_found) {
            return ctl_usage(a->ctl, "--shipped %s: no row with this id has withheld units", id);
        }
        if (is_named(ctl_value(a->ctl, "release"), id)) {
            return ctl_usage(a->ctl, "order %s cannot be both released and shipped", id);
        }
    }
    return CTL_OK;
}

static enum ctl_exit check_withheld_known(const struct apply *a)
{
    if (!ctl_given(a->ctl, "shipped") || a->withheld->is_known) {
        return CTL_OK;
    }
    ctl_say("the cluster has not read its withheld units from PostgreSQL yet: nothing was done");
    ctl_hint("holdfastctl persist status, then the same command again");
    return CTL_REFUSED;
}

static void add_job(struct apply *a, const json_t *row, const char *member, const char *suffix)
{
    static const char *const copied[] = {"key",      "kind",        "id",       "change", "amount",
                                         "currency", "description", "obstacle", "tasks"};
    struct apply_job *job = &a->jobs[a->count++];
    *job = (struct apply_job){
        .row = row, .steps = json_object_get(row, member), .report = json_object()};
    snprintf(job->name, sizeof job->name, "%s%s", losses_text(row, "key"), suffix);
    for (size_t i = 0; i < ARRAY_COUNT(copied); i++) {
        json_t *value = json_object_get(row, copied[i]);
        json_object_set(job->report, copied[i], value != NULL ? value : json_null());
    }
    losses_set_money(job->report, json_object_get(row, "amount"), json_object_get(row, "currency"));
    json_object_update_new(job->report,
                           json_pack("{s:n, s:n, s:n, s:n, s:O}", "result", "code", "message",
                                     "new_order_id", "steps", json_object_get(row, member)));
}

/* An order that may be paid gets a job without steps, so that the report names it. */
static void add_unpaid_job(struct apply *a, const json_t *row, json_t *doubt)
{
    struct apply_job *job = &a->jobs[a->count];
    add_job(a, row, "release_steps", ".release");
    if (json_is_string(doubt) && !apply_has_begun(&a->journal, job->name)) {
        job->steps = NULL;
        json_object_set(job->report, "message", doubt);
    }
}

static void add_shipment_job(struct apply *a, const json_t *row)
{
    struct apply_job *job = &a->jobs[a->count];
    add_job(a, row, "release_steps", ".shipped");
    job->steps = NULL;
    job->is_shipment = true;
    json_object_set_new(job->report, "steps", json_array());
}

/* The job that repeats a row's change is named by the row's key alone, which is what other rows require. */
static void choose_jobs(struct apply *a)
{
    const struct ctl_value *release = ctl_value(a->ctl, "release");
    const struct ctl_value *deferred = ctl_value(a->ctl, "deferred");
    const struct ctl_value *shipped = ctl_value(a->ctl, "shipped");
    a->jobs = check_calloc(json_array_size(a->rows) + deferred->items_count + 1, sizeof *a->jobs);
    for (size_t i = 0; i < json_array_size(a->rows); i++) {
        const json_t *row = json_array_get(a->rows, i);
        bool is_open = strcmp(losses_text(row, "action"), "manual") == 0 ||
                       json_array_size(json_object_get(row, "tasks")) > 0;
        json_t *doubt = json_object_get(a->unpaid, losses_text(row, "key"));
        if (apply_has_withheld(row) && is_named(shipped, losses_text(row, "id"))) {
            add_shipment_job(a, row);
        } else if (has_steps(row, "release_steps") && is_named(release, losses_text(row, "id"))) {
            add_job(a, row, "release_steps", ".release");
        } else if (has_steps(row, "release_steps") && doubt != NULL) {
            add_unpaid_job(a, row, doubt);
        } else if (is_open && !is_releasing(a) && !deferred->given && !shipped->given) {
            add_job(a, row, "steps", "");
        }
    }
    /* These come last, because the write-off of a shortfall can need the released units. */
    for (size_t i = 0; i < json_array_size(a->rows); i++) {
        const json_t *row = json_array_get(a->rows, i);
        if (is_named(deferred, losses_text(row, "key"))) {
            add_job(a, row, "deferred_steps", has_steps(row, "steps") ? ".deferred" : "");
        }
    }
}

/* ---- planning ---- */

static bool is_met(const struct apply *a, const json_t *planned, const char *key)
{
    return apply_is_done(&a->journal, key) || json_object_get(planned, key) != NULL;
}

static int64_t count_released(const struct apply_job *job, const char *sku)
{
    const json_t *held = json_object_get(json_object_get(job->row, "details"), "held_back");
    return job->steps == json_object_get(job->row, "release_steps") ? losses_number(held, sku) : 0;
}

/* Whether this run releases as many units as the row of a shortfall lacks, and then writes them off. */
static bool covers_shortfall(const struct apply *a, const json_t *row)
{
    int64_t units = losses_number(json_object_get(row, "details"), "units");
    for (size_t i = 0; i < a->count; i++) {
        units -= count_released(&a->jobs[i], losses_text(row, "id"));
    }
    return units <= 0 && is_named(ctl_value(a->ctl, "deferred"), losses_text(row, "key"));
}

/* Until a SKU's shortfall is written off, a release would add units that were never taken off sale. Returns that row, or NULL. */
static const json_t *find_shortfall(const struct apply *a, const struct apply_job *job)
{
    for (size_t i = 0; is_releasing(a) && i < json_array_size(a->rows); i++) {
        const json_t *row = json_array_get(a->rows, i);
        if (strcmp(losses_text(row, "change"), "stock.shortfall") == 0 &&
            count_released(job, losses_text(row, "id")) > 0 &&
            !apply_is_done(&a->journal, losses_text(row, "key")) && !covers_shortfall(a, row)) {
            return row;
        }
    }
    return NULL;
}

/* Returns a new string that says why the job must not run, or NULL. planned: the jobs that are assumed to succeed. */
static json_t *find_blocker(const struct apply *a, const struct apply_job *job,
                            const json_t *planned)
{
    const json_t *required = json_object_get(job->row, "requires");
    bool is_next = true; /* no required row will still change its order or sale */
    for (size_t i = 0; i < json_array_size(required); i++) {
        const char *key = json_string_value(json_array_get(required, i));
        if (!is_met(a, planned, key)) {
            return json_sprintf("it requires row %s, which has not been applied", key);
        }
        is_next = is_next && apply_is_done(&a->journal, key);
    }
    if (has_steps(job->row, "steps") && job->steps != json_object_get(job->row, "steps") &&
        !is_met(a, planned, losses_text(job->row, "key"))) {
        return json_string("the row itself has not been applied");
    }
    const json_t *shortfall = find_shortfall(a, job);
    if (shortfall != NULL) {
        return json_sprintf("SKU %s has a shortfall of %" PRId64
                            ", which must not go on sale: release orders with at least that many "
                            "units in one command, and add --deferred %s",
                            losses_text(shortfall, "id"),
                            losses_number(json_object_get(shortfall, "details"), "units"),
                            losses_text(shortfall, "key"));
    }
    bool releases_units = json_object_get(json_array_get(job->steps, 0), "undo") != NULL;
    if (releases_units && !a->is_on_hold && !apply_has_begun(&a->journal, job->name)) {
        return json_string("selling has resumed, so a buyer could take the units of this exchange; "
                           "see docs/reference/restore-losses.md#if-you-have-already-resumed");
    }
    if (is_next && strcmp(losses_text(job->row, "kind"), "exchange") == 0 &&
        !apply_has_begun(&a->journal, job->name)) {
        return apply_check_exchange(a->ctl, &a->journal, job->row);
    }
    return NULL;
}

static bool has_begun(const struct apply *a, const json_t *row, const char *suffix)
{
    char name[sizeof a->jobs->name];
    snprintf(name, sizeof name, "%s%s", losses_text(row, "key"), suffix);
    return apply_has_begun(&a->journal, name);
}

/* Like find_blocker, for the jobs that end the withholding of a row's units. */
static json_t *check_withheld(const struct apply *a, const struct apply_job *job, bool *is_done)
{
    if (!job->is_shipment && job->steps != json_object_get(job->row, "release_steps")) {
        return NULL;
    }
    if (!job->is_shipment && has_begun(a, job->row, ".shipped")) {
        return json_string(APPLY_WAS_SHIPPED);
    }
    if (job->is_shipment && has_begun(a, job->row, ".release")) {
        return json_string(APPLY_WAS_RELEASED);
    }
    if (job->is_shipment && strcmp(losses_text(job->row, "kind"), "exchange") == 0 &&
        (a->is_on_hold || has_begun(a, job->row, ""))) {
        return json_string("apply the exchange, and ship its new order with holdfastctl order ship "
                           "after the hold; "
                           "--shipped is for an exchange that was left out, and also needs the "
                           "hold to have ended");
    }
    return apply_check_withheld(a->withheld, job, apply_count_finished(&a->journal, job->name),
                                is_done);
}

static void set_result(const struct apply *a, const struct apply_job *job, const char *result)
{
    json_object_set_new(job->report, "result", json_string(result));
    if (strcmp(losses_text(job->row, "kind"), "exchange") == 0) {
        const char *order = losses_text(a->journal.values, losses_text(job->row, "id"));
        json_object_set_new(job->report, "new_order_id", ctl_text_or_null(order));
    }
}

/* Sets the result that the job has before it runs, and returns whether it can run. */
static bool plan_job(const struct apply *a, const struct apply_job *job, const json_t *planned)
{
    if (apply_is_done(&a->journal, job->name)) {
        set_result(a, job, "already_applied");
        return false;
    }
    if (json_array_size(job->steps) == 0 && !job->is_shipment) {
        set_result(a, job, has_steps(job->row, "deferred_steps") ? "deferred" : "manual");
        return false;
    }
    bool is_done = false;
    json_t *blocker = job->is_shipment ? NULL : find_blocker(a, job, planned);
    blocker = blocker != NULL ? blocker : check_withheld(a, job, &is_done);
    if (is_done) {
        set_result(a, job, "already_applied");
        return false;
    }
    bool can_run = blocker == NULL;
    set_result(a, job, can_run ? "pending" : "blocked");
    json_object_set_new(job->report, "message", can_run ? json_null() : blocker);
    return can_run;
}

static void plan_jobs(const struct apply *a)
{
    json_t *planned = json_object();
    for (size_t i = 0; i < a->count; i++) {
        if (plan_job(a, &a->jobs[i], planned)) {
            json_object_set_new(planned, a->jobs[i].name, json_true());
        }
    }
    json_decref(planned);
}

/* ---- printing ---- */

static void write_step(struct text *t, const json_t *step)
{
    const json_t *arguments = json_object_get(step, "arguments");
    for (size_t i = 0; i < json_array_size(arguments); i++) {
        text_appendf(t, " ");
        output_append_harmless(t, shell_word(json_string_value(json_array_get(arguments, i))));
    }
    char *input = json_dumps(json_object_get(step, "input"), JSON_COMPACT);
    if (input != NULL) {
        text_appendf(t, " with the input ");
        output_append_harmless(t, input);
    }
    free(input);
}

/* Appends what does not fit into the table: the steps that are still to run, a new order's ID, and why the job failed. */
static void write_notes(struct text *t, const struct apply_job *job)
{
    const char *key = losses_text(job->row, "key");
    for (size_t i = 0; has_result(job, "pending") && i < json_array_size(job->steps); i++) {
        text_appendf(t, "\n%s will run:", key);
        write_step(t, json_array_get(job->steps, i));
    }
    if (losses_text(job->report, "new_order_id")[0] != '\0') {
        text_appendf(t, "\n%s created order ", key);
        output_append_harmless(t, losses_text(job->report, "new_order_id"));
    }
    if (losses_text(job->report, "message")[0] != '\0') {
        text_appendf(t, "\n%s %s: ", key, losses_text(job->report, "result"));
        output_append_harmless(t, losses_text(job->report, "message"));
    }
}

static void print_jobs(const struct apply *a, struct output output)
{
    json_t *reports = json_array();
    struct text notes = TEXT_INIT;
    bool is_table = output.format == OUTPUT_TABLE;
    for (size_t i = 0; i < a->count; i++) {
        json_array_append(reports, a->jobs[i].report);
        write_notes(&notes, &a->jobs[i]);
    }
    output.width = 0; /* no description is cut off */
    output_print(&output, is_table ? COLUMNS : COLUMNS ", new_order_id, code, message", reports);
    if (is_table && notes.len > 0) {
        fprintf(output.file, "%s\n", text_cstring(&notes));
    }
    (void)fflush(output.file);
    text_close(&notes);
}

/* Whether the list ends early, because lost orders contain a SKU that must be created first. */
static bool is_incomplete(const struct apply *a)
{
    for (size_t i = 0; i < json_array_size(a->rows); i++) {
        const json_t *details = json_object_get(json_array_get(a->rows, i), "details");
        if (json_is_true(json_object_get(details, "ordered"))) {
            return true;
        }
    }
    return false;
}

static enum ctl_exit summarize(const struct apply *a)
{
    size_t failed = count_results(a, "failed"), blocked = count_results(a, "blocked");
    ctl_say("%zu applied, %zu already applied, %zu failed, %zu blocked, %zu deferred, %zu manual",
            count_results(a, "applied"), count_results(a, "already_applied"), failed, blocked,
            count_results(a, "deferred"), count_results(a, "manual"));
    if (count_results(a, "unknown") > 0) {
        ctl_say("the outcome of one row is unknown, so the later rows were not tried");
        ctl_hint("the same command again%s", a->is_on_hold ? ", before you resume selling" : "");
        return CTL_UNKNOWN;
    }
    if (failed + blocked > 0) {
        ctl_hint("remove the cause, and run the same command again%s",
                 a->is_on_hold ? "; a draw or a grant may have to wait until selling has resumed"
                               : "");
        return CTL_FAILURE;
    }
    if (a->is_on_hold && is_incomplete(a)) {
        ctl_hint("the list was incomplete: when all of its SKUs exist, save and apply it again");
    } else if (a->is_on_hold) {
        ctl_hint("finish the steps in docs/reference/restore-losses.md, then holdfastctl cluster "
                 "resume");
    }
    return CTL_OK;
}

/* ---- running ---- */

/* Whether the row may run only if the cluster still lists it with the same steps. A list from before a raise repeats refunds and
 * exchanges under other keys, and has the shipments that settling now repeats by itself. */
static bool can_be_outdated(const struct apply *a, const json_t *row)
{
    const char *kind = losses_text(row, "kind");
    bool moves_units = strcmp(kind, "refund") == 0 || strcmp(kind, "exchange") == 0 ||
                       strcmp(kind, "shipment") == 0;
    return strcmp(kind, "sale") == 0 || (a->was_raised && moves_units);
}

/* A saved list is a dry run, so its replayed payments and held-back units may still be outstanding. The steps rely on them. */
static enum ctl_exit settle_first(const struct apply *a)
{
    const char *url;
    json_t *rows = NULL, *keys = json_object();
    enum ctl_exit rv = postgres_url(a->ctl, true, &url);
    rv = rv == CTL_OK ? resume_settle(a->ctl, &rows) : rv;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_object_set_new(keys, losses_text(json_array_get(rows, i), "key"), json_true());
    }
    for (size_t i = 0; rv == CTL_OK && i < a->count; i++) {
        const json_t *row = a->jobs[i].row;
        if (has_result(&a->jobs[i], "pending") && can_be_outdated(a, row) &&
            json_object_get(a->journal.values, losses_text(row, "key")) == NULL &&
            json_object_get(keys, losses_text(row, "key")) == NULL) {
            ctl_say("the row of %s %s is out of date: no row was applied", losses_text(row, "kind"),
                    losses_text(row, "id"));
            ctl_hint("save the list again with holdfastctl cluster resume --dry-run -o json");
            rv = CTL_REFUSED;
        }
    }
    json_decref(rows);
    json_decref(keys);
    return rv;
}

static enum ctl_exit confirm(const struct apply *a, size_t pending)
{
    struct ctl *ctl = a->ctl;
    if (!ctl_may(ctl, CREDENTIAL_ADMIN)) {
        ctl_say("applying losses needs an admin credential: nothing was done");
        ctl_hint("the same command with --cluster-key-file FILE");
        return CTL_REFUSED;
    }
    if (!ctl_given(ctl, "yes") && !ctl_given(ctl, "confirm")) {
        print_jobs(a, (struct output){.format = OUTPUT_TABLE, .file = stderr});
    }
    const char *effect =
        "webhooks get the events again, so your shop must not refund or ship twice";
    if (is_releasing(a)) {
        effect = "the released units go on sale, so these orders must not be shipped";
    } else if (ctl_given(ctl, "shipped")) {
        effect = "the units of these orders will no longer count as on hand";
    }
    return ctl_confirm(ctl, a->cluster, "%zu pending %s will be applied; %s",
                       COUNTED(pending, "row"), effect);
}

static enum ctl_exit read_cluster(struct apply *a)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_cluster(a->ctl, a->cluster);
    rv = rv == CTL_OK ? ctl_read_status(a->ctl, CLIENT_TARGET_LEADER, &response) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    a->is_on_hold = response->node_status->on_hold_since_ms != 0;
    a->was_raised = response->node_status->format_raised_index + RESTORE_INDEX_GAP / 2 >
                    response->node_status->last_index;
    a->withheld->is_known = response->node_status->knows_withheld;
    a->withheld->is_settled = !a->is_on_hold;
    bool has_two_histories = response->node_status->two_histories;
    ctl_free(response);
    if (has_two_histories) {
        ctl_say("nothing was done: " ADVICE_TWO_HISTORIES);
        return CTL_REFUSED;
    }
    for (size_t i = 0; i < json_array_size(a->rows); i++) {
        const char *theirs = losses_text(json_array_get(a->rows, i), "cluster_id");
        if (strcmp(theirs, a->cluster) != 0) {
            ctl_say("the list belongs to cluster %s, but this is cluster %s: nothing was done",
                    theirs, a->cluster);
            ctl_hint(
                "holdfastctl cluster resume --dry-run -o json prints this cluster's list; save it "
                "under another name, because it lacks the lost orders of earlier restores");
            return CTL_REFUSED;
        }
    }
    return CTL_OK;
}

static enum ctl_exit run_jobs(struct apply *a)
{
    static const char *const results[] = {
        [APPLY_DONE] = "applied", [APPLY_FAILED] = "failed", [APPLY_UNKNOWN] = "unknown"};
    enum ctl_exit rv = read_cluster(a); /* the hold may have ended while we asked */
    if (rv == CTL_OK && a->is_on_hold && !is_incomplete(a)) {
        rv = settle_first(a);
    }
    /* Settling waits until the withheld units are known. */
    rv = rv == CTL_OK && !a->withheld->is_known ? read_cluster(a) : rv;
    a->withheld->is_settled = true;
    json_object_clear(a->withheld->ledgers);
    enum apply_outcome outcome = APPLY_DONE;
    for (size_t i = 0; rv == CTL_OK && outcome != APPLY_UNKNOWN && i < a->count; i++) {
        const struct apply_job *job = &a->jobs[i];
        json_object_clear(a->withheld->planned);
        if (has_result(job, "pending") && plan_job(a, job, NULL)) {
            outcome = job->is_shipment ? apply_record_shipment(a->withheld, &a->journal, job)
                                       : apply_run_job(a->ctl, &a->journal, job);
            set_result(a, job, results[outcome]);
        }
    }
    return rv;
}

/* Whether the journal has every row that moves units. An empty journal proves nothing, because no run has settled the losses. */
static bool has_applied_stock(const struct apply *a)
{
    for (size_t i = 0; i < json_array_size(a->rows); i++) {
        const json_t *row = json_array_get(a->rows, i);
        if (resume_row_moves_units(row) && !apply_is_done(&a->journal, losses_text(row, "key"))) {
            return false;
        }
    }
    return json_object_size(a->journal.values) > 0 && !is_incomplete(a);
}

static enum ctl_exit apply_rows(struct apply *a)
{
    bool is_dry = ctl_given(a->ctl, "dry-run");
    if (json_array_size(a->rows) == 0) {
        ctl_say("the list is empty");
    }
    if (!apply_journal_open(&a->journal, ctl_text(a->ctl, "FILE"), a->cluster, is_dry)) {
        return CTL_FAILURE;
    }
    choose_jobs(a);
    plan_jobs(a);
    size_t pending = count_results(a, "pending");
    if (!is_dry && pending > 0) {
        enum ctl_exit rv = confirm(a, pending);
        rv = rv == CTL_OK ? run_jobs(a) : rv;
        if (rv != CTL_OK) {
            return rv;
        }
    }
    print_jobs(a, a->ctl->output);
    if (is_dry) {
        return CTL_OK;
    }
    enum ctl_exit rv = summarize(a);
    bool permits_counts = rv != CTL_UNKNOWN && a->is_on_hold && ctl_may(a->ctl, CREDENTIAL_ADMIN) &&
                          has_applied_stock(a);
    enum ctl_exit permitted = permits_counts ? resume_permit_counts(a->ctl) : CTL_OK;
    return rv != CTL_OK ? rv : permitted;
}

enum ctl_exit cluster_apply_losses(struct ctl *ctl)
{
    struct apply_withheld withheld = {
        .ctl = ctl, .ledgers = json_object(), .planned = json_object()};
    struct apply a = {.ctl = ctl, .unpaid = json_object(), .withheld = &withheld};
    enum ctl_exit rv = apply_read_list(ctl_text(ctl, "FILE"), &a.rows);
    rv = rv == CTL_OK ? check_named(&a, "release", "id", "release_steps") : rv;
    rv = rv == CTL_OK ? check_named(&a, "deferred", "key", "deferred_steps") : rv;
    rv = rv == CTL_OK ? check_shipped(&a) : rv;
    rv = rv == CTL_OK ? read_cluster(&a) : rv;
    rv = rv == CTL_OK ? check_withheld_known(&a) : rv;
    if (rv == CTL_OK && ctl_given(ctl, "release-unpaid")) {
        rv = apply_find_unpaid(ctl, a.rows, a.unpaid);
    }
    rv = rv == CTL_OK ? apply_rows(&a) : rv;
    for (size_t i = 0; i < a.count; i++) {
        json_decref(a.jobs[i].report);
    }
    free(a.jobs);
    apply_journal_close(&a.journal);
    json_decref(a.rows);
    json_decref(a.unpaid);
    json_decref(withheld.ledgers);
    json_decref(withheld.planned);
    return rv;
}
