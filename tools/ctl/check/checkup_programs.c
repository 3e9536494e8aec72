/* The programs' configuration files, by their own --check-config. */
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/core/shell.h"

#define SUBJECT       "configuration"
#define ANSWER_SIZE   65536
#define MESSAGE_SIZE  512
#define SERVICE_FILES SERVICES_CONFIG_DIR "/"

struct answer {
    int status; /* from child_run */
    char out[ANSWER_SIZE], error[ANSWER_SIZE];
};

/* Rewrites the lines of a log in JSON as lines of text: "TIME LEVEL PROGRAM: MESSAGE". */
static void rewrite_as_text(char log[static ANSWER_SIZE])
{
    struct text text = TEXT_INIT;
    for (char *rest = log, *line; (line = strsep(&rest, "\n")) != NULL;) {
        const char *time, *level, *program, *message;
        json_t *record = json_loads(line, 0, NULL);
        if (json_unpack(record, "{s:s, s:s, s:s, s:s}", "time", &time, "level", &level, "program",
                        &program, "message", &message) == 0) {
            text_appendf(&text, "%s %s %s: %s\n", time, level, program, message);
        } else {
            text_appendf(&text, "%s\n", line);
        }
        json_decref(record);
    }
    snprintf(log, ANSWER_SIZE, "%s", text_cstring(&text));
    text_close(&text);
}

static void prepare_cb(const void *context)
{
    const struct passwd *user = context;
    if (user != NULL && !checkup_become(user)) {
        child_fail("become the user", user->pw_name);
    }
    checkup_clear_environment();
}

static void ask(const char *path, const char *file, const struct passwd *user, bool is_gateway,
                struct answer *a)
{
    /* A gateway reports on its certificate in the log, which its file may silence. */
    const char *log_level = is_gateway ? "--log-level=info" : NULL;
    const char *arguments[] = {path, "--config", file, "--check-config", log_level, NULL};
    struct child_options options = {.prepare = prepare_cb, .context = user, .arguments = arguments};
    struct text output = TEXT_INIT, errors = TEXT_INIT;
    a->status = child_run(&options, &output, &errors);
    snprintf(a->out, sizeof a->out, "%s", text_cstring(&output));
    snprintf(a->error, sizeof a->error, "%s", text_cstring(&errors));
    rewrite_as_text(a->error);
    text_close(&output);
    text_close(&errors);
}

/* "name = value ; where it came from", as options_print_values has it. */
static json_t *read_values(char *out)
{
    json_t *values = json_object();
    for (char *line; (line = strsep(&out, "\n")) != NULL;) {
        char *value = strstr(line, " = "), *end = NULL;
        for (char *c = line; (c = strstr(c, " ; ")) != NULL; c++) {
            end = c;
        }
        if (value == NULL || end == NULL || end < value + 3) {
            continue;
        }
        *value = *end = '\0';
        value += 3;
        if (strchr("\"'", value[0]) != NULL && end > value + 1 && end[-1] == value[0]) {
            end[-1] = '\0';
            value++;
        }
        json_object_set_new(values, line, ctl_json_text(value));
    }
    return values;
}

/* The first line without the program's name, which stands elsewhere: "holdfastd: …", or as it is logged, "TIME LEVEL
 * holdfastd: …". */
static char *first_line(char *error, const char *program)
{
    error[strcspn(error, "\n")] = '\0';
    char *message = isdigit((unsigned char)error[0]) ? strstr(error, ": ") : NULL;
    size_t len = strlen(program);
    return message != NULL                                          ? message + 2
           : strncmp(error, program, len) == 0 && error[len] == ':' ? error + len + 2
                                                                    : error;
}

/* Whether a line is the option parser's note about a '#' in an unquoted value. */
static bool is_note(const char *line)
{
    return strstr(line, ": note: ") != NULL;
}

static bool is_logged_as(const char *line, const char *level)
{
    const char *space = isdigit((unsigned char)line[0]) ? strchr(line, ' ') : NULL;
    return space != NULL && strncmp(space + 1, level, strlen(level)) == 0;
}

/* Returns why a program refused its file. Notes and warnings can precede the reason. */
static const char *find_reason(char *errors, const char *program)
{
    for (char *line; (line = strsep(&errors, "\n")) != NULL;) {
        if (line[0] != '\0' && !is_note(line) && !is_logged_as(line, "warn") &&
            !is_logged_as(line, "info")) {
            return first_line(line, program);
        }
    }
    return "the program failed without an error message";
}

/* Reports each note and warning of a program that accepted its file. */
static void report_warnings(struct checkup *c, char *errors, const char *program)
{
    for (char *line; (line = strsep(&errors, "\n")) != NULL;) {
        if (line[0] != '\0' && !is_logged_as(line, "info")) {
            const char *cure = is_note(line) ? "put the intended value in quotes"
                                             : "correct it, unless it is intended";
            checkup_tell(c, VERDICT_WARNING, SUBJECT, cure, "%s: %s", program,
                         first_line(line, program));
        }
    }
}

/* Removes the line of the log whose message begins like this, and copies that message; it is empty if there is none. */
static void take_message(char *log, const char *beginning, char message[static MESSAGE_SIZE])
{
    char *found = strstr(log, beginning);
    message[0] = '\0';
    if (found == NULL) {
        return;
    }
    char *before = memrchr(log, '\n', (size_t)(found - log)), *next = strchrnul(found, '\n');
    snprintf(message, MESSAGE_SIZE, "%.*s", (int)(next - found), found);
    next += *next == '\n' ? 1 : 0;
    memmove(before != NULL ? before + 1 : log, next, strlen(next) + 1);
}

static void report_certificate(struct checkup *c, const char *loaded, const char *expiring)
{
    if (expiring[0] != '\0') {
        checkup_tell(c, strstr(expiring, "expired") != NULL ? VERDICT_WRONG : VERDICT_WARNING,
                     "certificate", "renew it; see docs/operations/gateways.md", "%s", expiring);
    } else if (loaded[0] != '\0') {
        checkup_tell(c, VERDICT_OK, "certificate", NULL, "holdfast-gateway %s", loaded);
    }
}

/* False: the program does not take the file, and that was not told because of `quiet`. */
static bool look_at(struct checkup *c, const struct service *p, const char *file, bool quiet)
{
    static struct answer a;
    char path[4096], cure[4400];
    bool service = strncmp(file, SERVICE_FILES, strlen(SERVICE_FILES)) == 0 && geteuid() == 0;
    if (!file_find(p->places, path, sizeof path)) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "install it, or remove the file",
                     "%s is not installed on this host, so %s was not checked", p->program, file);
        return true;
    }
    const struct passwd *user = service ? getpwnam(p->user) : NULL;
    struct passwd *kept = NULL;
    if (user != NULL) { /* getpwnam's is overwritten by the next one */
        kept = check_malloc(sizeof *kept);
        *kept = *user;
        kept->pw_name = ctl_lend(p->user);
    }
    ask(path, file, kept, strcmp(p->program, "holdfast-gateway") == 0, &a);
    char loaded[MESSAGE_SIZE], expiring[MESSAGE_SIZE];
    take_message(a.error, "loaded the TLS certificate ", loaded);
    take_message(a.error, "the TLS certificate expire", expiring);
    if (a.status != 0 && quiet) {
        free(kept);
        return false;
    }
    bool too_few_rights =
        geteuid() != 0 && strncmp(file, SERVICE_FILES, strlen(SERVICE_FILES)) == 0;
    if (a.status != 0 && too_few_rights) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "sudo holdfastctl check",
                     "%s could not be checked as this user: %s", file,
                     find_reason(a.error, p->program));
        free(kept);
        return true;
    }
    if (a.status != 0) {
        struct checkup_setup setup;
        snprintf(cure, sizeof cure, "%scorrect the file, then run %s --config %s --check-config",
                 checkup_find_setup(c, &setup)
                     ? "follow the advice under 'setup' below, if there is any. Otherwise "
                     : "",
                 p->program, shell_word(file));
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure, "%s rejects %s: %s", p->program, file,
                     find_reason(a.error, p->program));
        free(kept);
        return true;
    }
    report_warnings(c, a.error, p->program);
    checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "%s accepts %s", p->program, file);
    report_certificate(c, loaded, expiring);
    if (c->programs_count < CHECKUP_PROGRAMS_MAX) {
        c->programs[c->programs_count++] =
            (struct checkup_program){p->program, file, kept, read_values(a.out), p->unit};
    }
    return true;
}

/* ---- holdfastctl's own file ---- */

struct ctl_file {
    bool good;
    char endpoints[2048], key_file[PATH_MAX], url[4096], url_file[PATH_MAX], error[512];
};

static void keep(char *to, size_t size, const char *value)
{
    snprintf(to, size, "%s", value != NULL ? value : "");
}

/* In a process of its own: it replaces the file that this command was started with. */
static void read_ctl_file(const void *path, void *result)
{
    struct ctl_file *f = result;
    int error = memfd_create("error", MFD_CLOEXEC);
    f->good = error >= 0 && dup2(error, STDERR_FILENO) >= 0 && host_config_read(path) == 0;
    const struct host_config *given = host_config_given();
    keep(f->endpoints, sizeof f->endpoints, given->endpoints);
    keep(f->key_file, sizeof f->key_file, given->cluster_key_file);
    keep(f->url, sizeof f->url, given->postgres_url);
    keep(f->url_file, sizeof f->url_file, given->postgres_url_file);
    f->good = f->good && host_config_read_url();
    ssize_t size = pread(error, f->error, sizeof f->error - 1, 0);
    f->error[size > 0 ? size : 0] = '\0';
}

/* Its values get the names that the other programs have for them. */
static void look_at_ctl(struct checkup *c, const char *file)
{
    struct ctl_file f = {.good = false};
    if (!checkup_run_as(NULL, read_ctl_file, file, &f, sizeof f) || !f.good) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT,
                     "correct the file; docs/operations/manual-setup.md has an example",
                     "holdfastctl rejects %s: %s", file, first_line(f.error, "holdfastctl"));
        return;
    }
    checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "holdfastctl accepts %s", file);
    if (c->programs_count == CHECKUP_PROGRAMS_MAX) {
        return;
    }
    const char *const pairs[][2] = {{"nodes", f.endpoints},
                                    {"cluster-key-file", f.key_file},
                                    {"postgres-url", f.url},
                                    {"postgres-url-file", f.url_file}};
    json_t *values = json_object();
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        if (pairs[i][1][0] != '\0') {
            json_object_set_new(values, pairs[i][0], ctl_json_text(pairs[i][1]));
        }
    }
    c->programs[c->programs_count++] =
        (struct checkup_program){"holdfastctl", file, NULL, values, "holdfastctl"};
}

/* ---- all files ---- */

/* Whether a file that was named may be this service's. Of the two gateways, the file's name tells which. */
static bool may_configure(const char *file, enum service_kind kind)
{
    const char *slash = strrchr(file, '/');
    bool is_admin = strcmp(slash != NULL ? slash + 1 : file, services[SERVICE_ADMIN].file) == 0;
    return kind != SERVICE_BACKUP && kind != (is_admin ? SERVICE_GATEWAY : SERVICE_ADMIN);
}

/* The programs that have a section in the file. Without sections it is for the one that takes it. */
static void look_at_named(struct checkup *c, const char *file)
{
    struct text text = TEXT_INIT, wrong = TEXT_INIT;
    bool any = false;
    if (!ctl_read_file(file, 1 << 20, &text, &wrong)) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, "--config with another path", "cannot read %s: %s",
                     file, text_cstring(&wrong));
        any = true;
    }
    for (enum service_kind i = 0; i < SERVICES && wrong.len == 0; i++) {
        char section[64];
        snprintf(section, sizeof section, "[%s]", services[i].program);
        if (may_configure(file, i) && strcasestr(text_cstring(&text), section) != NULL) {
            any = look_at(c, &services[i], file, false);
        }
    }
    if (wrong.len == 0 && strcasestr(text_cstring(&text), "[holdfastctl]") != NULL) {
        look_at_ctl(c, file);
        any = true;
    }
    for (enum service_kind i = 0; i < SERVICES && !any; i++) {
        any = may_configure(file, i) && look_at(c, &services[i], file, true);
    }
    if (!any) {
        (void)look_at(c, &services[SERVICE_NODE], file, false);
    }
    text_close(&text);
    text_close(&wrong);
}

void checkup_programs(struct checkup *c)
{
    const struct ctl_value *named = ctl_value(c->ctl, "config");
    bool any = named->items_count > 0;
    for (size_t i = 0; i < named->items_count; i++) {
        look_at_named(c, named->items[i]);
    }
    for (enum service_kind i = 0; i < SERVICES && named->items_count == 0; i++) {
        static char files[SERVICES][PATH_MAX + 32]; /* c->programs borrows them */
        snprintf(files[i], sizeof files[i], "%s/%s", host_config_directory(), services[i].file);
        if (i != SERVICE_BACKUP && access(files[i], F_OK) == 0) {
            any = look_at(c, &services[i], files[i], false);
        }
    }
    if (!any) {
        checkup_tell(
            c, VERDICT_WARNING, SUBJECT,
            "--config FILE for each configuration file; docs/operations/manual-setup.md has "
            "examples",
            "there is no configuration file in %s, so the disk and the ports were not checked",
            host_config_directory());
    }
}
