/* Runs the steps of one job, and records each in the journal. See apply.h.
 *
 * The cluster stores a refusal under its idempotency key, so a retry after a failure needs a new key. Steps without a listed key
 * get one that counts the failures. So do the steps of an exchange, which is undone after a failure and cannot succeed twice,
 * and the platform's reports, which state a total.
 * Other listed keys never change: they keep a refund or a delivery from being applied both here and by its shell command. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/restore/apply.h"

#define KEY_OPTION "--idempotency-key"
#define PATH_WORDS 2 /* "order set"; the order is the next argument */

struct run {
    const struct ctl *ctl;
    struct apply_journal *journal;
    const struct apply_job *job;
    size_t finished; /* the steps that are in effect */
    json_int_t failures;
    bool is_undoing;
};

bool apply_is_done(const struct apply_journal *j, const char *name)
{
    return json_is_true(json_object_get(json_object_get(j->values, name), "done"));
}

size_t apply_count_finished(const struct apply_journal *j, const char *name)
{
    return (size_t)losses_number(json_object_get(j->values, name), "finished");
}

bool apply_has_begun(const struct apply_journal *j, const char *name)
{
    return apply_count_finished(j, name) > 0;
}

static bool save_progress(const struct run *r)
{
    return apply_journal_put(r->journal, r->job->name,
                             json_pack("{s:I, s:I, s:b, s:b}", "finished", (json_int_t)r->finished,
                                       "failures", r->failures, "undoing", r->is_undoing, "done",
                                       r->finished >= json_array_size(r->job->steps)));
}

/* ---- the command line ---- */

/* The child inherits the environment, so it needs only the connection options of our command line. */
static void add_connection(json_t *words, const struct ctl *ctl, const struct ctl_command *command)
{
    const struct ctl_parameter *option;
    for (size_t i = 0; (option = ctl_option_at(command, i)) != NULL; i++) {
        const struct ctl_value *ours = parse_find(&ctl->arguments, option->name);
        if (option->environment != NULL && ours != NULL && ours->explicit &&
            strcmp(option->name, "output") != 0) {
            json_array_insert_new(words, PATH_WORDS, json_string_nocheck(ours->text));
            json_array_insert_new(words, PATH_WORDS, json_sprintf("--%s", option->name));
        }
    }
}

static void set_idempotency_key(json_t *words, const struct run *r)
{
    for (size_t i = PATH_WORDS; i + 1 < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        if (strcmp(word, "--") == 0) {
            break;
        }
        if (strcmp(word, KEY_OPTION) != 0) {
            continue;
        }
        bool cannot_succeed_twice =
            strcmp(losses_text(r->job->row, "kind"), "exchange") == 0 ||
            strcmp(losses_text(r->job->row, "change"), "payment.refunded") == 0;
        if (r->failures > 0 && cannot_succeed_twice) {
            const char *key = json_string_value(json_array_get(words, i + 1));
            json_array_set_new(words, i + 1, json_sprintf("%s.%lld", key, r->failures));
        }
        return;
    }
    /* The cluster's ID tells this restore from an earlier one, whose keys are in the backup. */
    json_array_insert_new(words, PATH_WORDS,
                          json_sprintf(KEY_OPTION "=loss-%s-%s-%zu-%lld",
                                       losses_text(r->job->row, "cluster_id"), r->job->name,
                                       r->finished, r->failures));
}

/* Returns the words after the program's name, or NULL if the step's order has no new ID yet. */
static json_t *make_words(const struct run *r, const json_t *step)
{
    const struct ctl_command *command = apply_find_command(step);
    const char *lost = losses_text(step, "uses_order");
    const char *order = losses_text(r->journal->values, lost);
    if (lost[0] != '\0' && order[0] == '\0') {
        return NULL;
    }
    json_t *words = json_copy(json_object_get(step, "arguments"));
    if (lost[0] != '\0') {
        json_array_set_new(words, PATH_WORDS, json_string(order));
    }
    if (command->role == CTL_WRITER) {
        set_idempotency_key(words, r);
    }
    add_connection(words, r->ctl, command);
    json_array_insert_new(words, PATH_WORDS, json_string("--output=json"));
    return words;
}

/* ---- one step ---- */

/* Returns as child_run does. The child never reads our standard input. */
static int run_child(const json_t *words, const json_t *input, struct text *output,
                     struct text *errors)
{
    const char **arguments = check_calloc(json_array_size(words) + 2, sizeof(char *));
    arguments[0] = "/proc/self/exe";
    for (size_t i = 0; i < json_array_size(words); i++) {
        arguments[i + 1] = json_string_value(json_array_get(words, i));
    }
    int status = CHILD_ERROR;
    int fd = memfd_create("input", MFD_CLOEXEC);
    if (fd >= 0 && (input == NULL || json_dumpfd(input, fd, JSON_ENCODE_ANY) == 0) &&
        lseek(fd, 0, SEEK_SET) == 0) {
        const struct child_options options = {
            .input_fd = fd, .parent_death_signal = SIGKILL, .arguments = arguments};
        status = child_run(&options, output, errors);
    }
    if (status == CHILD_ERROR) {
        text_appendf(errors, "cannot run the step: %s", strerror(errno));
    } else if (status < 0) {
        text_appendf(errors, "the step was ended by signal %d", -status);
    }
    if (fd >= 0) {
        close(fd);
    }
    free((void *)arguments);
    return status;
}

/* Appends lines to the report's message, without the program's name. Hints are left out, because they advise on a command line
 * that the user has not typed. */
static void add_message(const struct run *r, const char *lines)
{
    static const char program[] = "holdfastctl: ", hint[] = "try: ";
    struct text message = TEXT_INIT;
    text_appendf(&message, "%s", losses_text(r->job->report, "message"));
    while (*lines != '\0') {
        if (strncmp(lines, program, strlen(program)) == 0) {
            lines += strlen(program);
        }
        size_t length = strcspn(lines, "\n");
        if (strncmp(lines, hint, strlen(hint)) != 0) {
            text_appendf(&message, "%s%.*s", message.len > 0 ? "; " : "", (int)length, lines);
        }
        lines += length + strspn(lines + length, "\n");
    }
    json_object_set_new(r->job->report, "message", ctl_json_text(text_cstring(&message)));
    text_close(&message);
}

static enum apply_outcome run_step(const struct run *r, const json_t *step)
{
    json_t *words = make_words(r, step);
    if (words == NULL) {
        add_message(r, "the journal does not have the exchange that creates this order");
        return APPLY_FAILED;
    }
    struct text output = TEXT_INIT, errors = TEXT_INIT;
    int status = run_child(words, json_object_get(step, "input"), &output, &errors);
    json_t *response = json_loads(text_cstring(&output), 0, NULL);
    const char *created = losses_text(step, "creates_order");
    enum apply_outcome outcome = APPLY_DONE;
    if (status != CTL_OK) {
        bool is_certain = status == CTL_REFUSED || status == CTL_USAGE || status == CTL_FAILURE;
        outcome = is_certain ? APPLY_FAILED : APPLY_UNKNOWN;
        json_object_set_new(r->job->report, "code",
                            ctl_text_or_null(losses_text(response, "code")));
        add_message(r, text_cstring(&errors));
    } else if (created[0] != '\0' &&
               !apply_journal_put(r->journal, created,
                                  json_string(losses_text(response, "order_id")))) {
        outcome = APPLY_UNKNOWN;
    }
    json_decref(response);
    json_decref(words);
    text_close(&output);
    text_close(&errors);
    return outcome;
}

/* ---- all steps ---- */

static const json_t *find_undo(const struct run *r)
{
    return r->finished == 0
               ? NULL
               : json_object_get(json_array_get(r->job->steps, r->finished - 1), "undo");
}

/* Undoes the finished steps that say how, last first, and counts the failure. */
static enum apply_outcome roll_back(struct run *r)
{
    for (r->is_undoing = true; find_undo(r) != NULL; r->finished--) {
        enum apply_outcome outcome = save_progress(r) ? run_step(r, find_undo(r)) : APPLY_UNKNOWN;
        if (outcome != APPLY_DONE) {
            add_message(r, "the units that were released for this exchange may still be on sale");
            return outcome;
        }
    }
    r->is_undoing = false;
    r->failures++;
    return save_progress(r) ? APPLY_DONE : APPLY_UNKNOWN;
}

enum apply_outcome apply_run_job(const struct ctl *ctl, struct apply_journal *j,
                                 const struct apply_job *job)
{
    const json_t *progress = json_object_get(j->values, job->name);
    struct run r = {.ctl = ctl,
                    .journal = j,
                    .job = job,
                    .finished = (size_t)losses_number(progress, "finished"),
                    .failures = losses_number(progress, "failures"),
                    .is_undoing = json_is_true(json_object_get(progress, "undoing"))};
    enum apply_outcome outcome = APPLY_DONE;
    if (r.is_undoing) {
        add_message(&r, "the exchange was refused in an earlier run");
        outcome = APPLY_FAILED;
    } else if (progress == NULL && !save_progress(&r)) {
        outcome = APPLY_UNKNOWN;
    }
    while (outcome == APPLY_DONE && r.finished < json_array_size(job->steps)) {
        outcome = run_step(&r, json_array_get(job->steps, r.finished));
        if (outcome == APPLY_DONE) {
            r.finished++;
            outcome = save_progress(&r) ? APPLY_DONE : APPLY_UNKNOWN;
        }
    }
    if (outcome == APPLY_FAILED && roll_back(&r) == APPLY_UNKNOWN) {
        return APPLY_UNKNOWN;
    }
    return outcome;
}
