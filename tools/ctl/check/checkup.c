/* check: see checkup.h. */
#include "tools/ctl/check/checkup.h"

#include <errno.h>
#include <grp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"

static const char *const words[] = {"ok", "warning", "wrong"};
static const char *const colors[] = {"\033[32m", "\033[33m", "\033[31m"};

static void print_verdict(const struct output *o, enum verdict verdict, const char *subject,
                          const char *detail, const char *cure)
{
    struct text line = TEXT_INIT;
    const char *end = output_paint(o, "\033[0m");
    if (o->format == OUTPUT_TABLE) {
        text_appendf(&line, "%s%-7s%s  %-13s  ", output_paint(o, colors[verdict]), words[verdict],
                     end, subject);
        output_append_harmless(&line, detail);
        if (cure != NULL) {
            text_appendf(&line, "\n         %-13s  try: ", "");
            output_append_harmless(&line, cure);
        }
        fprintf(o->file, "%s\n", text_cstring(&line));
    }
    text_close(&line);
    fflush(o->file); /* the next subject may take seconds */
}

void checkup_tell(struct checkup *c, enum verdict verdict, const char *subject, const char *cure,
                  const char *format, ...)
{
    char *detail;
    va_list arguments;
    va_start(arguments, format);
    CHECK(vasprintf(&detail, format, arguments) >= 0);
    va_end(arguments);
    c->wrong += verdict == VERDICT_WRONG ? 1 : 0;
    c->warnings += verdict == VERDICT_WARNING ? 1 : 0;
    print_verdict(&c->ctl->output, verdict, subject, detail, cure);
    json_array_append_new(c->records, json_pack("{s:s, s:s, s:o, s:o}", "verdict", words[verdict],
                                                "subject", subject, "detail", ctl_json_text(detail),
                                                "cure", ctl_text_or_null(cure)));
    free(detail);
}

const char *checkup_value(const struct checkup_program *p, const char *option)
{
    return json_string_value(json_object_get(p->values, option));
}

bool checkup_become(const struct passwd *user)
{
    return user == NULL || (initgroups(user->pw_name, user->pw_gid) == 0 &&
                            setgid(user->pw_gid) == 0 && setuid(user->pw_uid) == 0);
}

bool checkup_run_as(const struct passwd *user, checkup_look look, const void *question,
                    void *result, size_t size)
{
    int ends[2], status = 0;
    if (pipe(ends) != 0) {
        return false;
    }
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        bool good = checkup_become(user);
        if (good) {
            look(question, result);
            good = write(ends[1], result, size) == (ssize_t)size; /* less than a pipe holds */
        }
        _exit(good ? 0 : 1);
    }
    close(ends[1]);
    size_t got = 0;
    for (ssize_t n; child > 0 && (n = read(ends[0], (char *)result + got, size - got)) > 0;) {
        got += (size_t)n;
    }
    close(ends[0]);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return got == size && status == 0;
}

void checkup_clear_environment(void)
{
    extern char **environ;
    for (size_t i = 0; environ[i] != NULL;) {
        char name[128];
        bool is_cleared = str_copy(name, sizeof name,
                                   (struct str){environ[i], (uint32_t)strcspn(environ[i], "=")}) &&
                          (strncmp(name, "HOLDFAST_", 9) == 0 || strncmp(name, "PG", 2) == 0) &&
                          strcmp(name, "PGPASSWORD") != 0 && strcmp(name, "PGPASSFILE") != 0;
        i = is_cleared && unsetenv(name) == 0 ? 0 : i + 1;
    }
}

enum ctl_exit check_run(struct ctl *ctl)
{
    struct checkup c = {.ctl = ctl, .records = json_array(), .claims = json_array()};
    checkup_programs(&c);
    for (size_t i = 0; i < c.programs_count; i++) {
        if (strcmp(c.programs[i].name, "holdfastd") == 0) {
            checkup_limits(&c, &c.programs[i], checkup_disk(&c, &c.programs[i]));
        }
    }
    checkup_clock(&c);
    for (size_t i = 0; i < c.programs_count; i++) {
        checkup_ports(&c, &c.programs[i]);
    }
    checkup_cluster(&c);
    checkup_database(&c);
    checkup_setup(&c);
    if (ctl->output.format != OUTPUT_TABLE) {
        ctl_print(ctl, "verdict, subject, detail, cure", json_incref(c.records));
    }
    if (c.wrong + c.warnings > 0) {
        ctl_say("%zu wrong, %zu warning%s", c.wrong, c.warnings, c.warnings == 1 ? "" : "s");
    }
    for (size_t i = 0; i < c.programs_count; i++) {
        json_decref(c.programs[i].values);
    }
    json_decref(c.claims);
    json_decref(c.records);
    return c.wrong == 0 ? CTL_OK : CTL_FAILURE;
}
