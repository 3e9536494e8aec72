/* What `holdfastctl setup` has made on this host: units, PostgreSQL, directories, files and certbot's renewal.
 *
 * setup already finds out from the host which of its steps are not done, so this reports the plan and the warnings of a dry
 * run. The cure for each step is to let setup carry it out. */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/core/shell.h"

#define SUBJECT "setup"

bool checkup_find_setup(const struct checkup *c, struct checkup_setup *found)
{
    char path[PATH_MAX + 16];
    struct stat status;
    struct text wrong = TEXT_INIT;
    snprintf(path, sizeof path, "%s/setup.json", host_config_directory());
    bool is_own = ctl_value(c->ctl, "config")->items_count == 0 && stat(path, &status) == 0 &&
                  status.st_uid == geteuid();
    json_t *record = is_own ? ctl_read_json(path, &wrong) : NULL;
    found->uses_systemd = strcmp(host_config_directory(), SERVICES_CONFIG_DIR) == 0 &&
                          !json_is_false(json_object_get(record, "systemd"));
    snprintf(found->command, sizeof found->command, "holdfastctl setup%s%s",
             found->uses_systemd ? "" : " --dir ",
             found->uses_systemd ? "" : shell_word(host_config_directory()));
    json_decref(record);
    text_close(&wrong);
    return is_own;
}

static const char *after(const char *text, const char *prefix)
{
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix)
                                                                      : NULL;
}

/* setup prints each problem on a line, and its cure on the next one. */
static void report_messages(struct checkup *c, char *messages, bool has_failed, const char *cure)
{
    const char *line = strsep(&messages, "\n");
    while (line != NULL) {
        const char *next = strsep(&messages, "\n"), *message = after(line, "holdfastctl: ");
        const char *warning = after(message, "warning: "), *hint = after(next, "try: ");
        if (warning != NULL ||
            (has_failed && message != NULL && strcmp(message, "nothing was changed") != 0)) {
            checkup_tell(c, VERDICT_WARNING, SUBJECT, hint != NULL ? hint : cure, "%s",
                         warning != NULL ? warning : message);
        }
        line = next;
    }
}

void checkup_setup(struct checkup *c)
{
    struct checkup_setup setup;
    char program[PATH_MAX] = "", cure[sizeof setup.command + 8];
    if (!checkup_find_setup(c, &setup) ||
        readlink("/proc/self/exe", program, sizeof program - 1) <= 0) {
        return;
    }
    snprintf(cure, sizeof cure, "%s --yes", setup.command);
    const char *arguments[] = {program,
                               "setup",
                               "--dry-run",
                               "-o",
                               "json",
                               setup.uses_systemd ? NULL : "--dir",
                               host_config_directory(),
                               NULL};
    struct text output = TEXT_INIT, messages = TEXT_INIT;
    int status = child_run(&(struct child_options){.arguments = arguments}, &output, &messages);
    size_t warnings = c->warnings;
    report_messages(c, messages.data, status != 0, cure);
    json_t *plan = status == 0 ? json_loads(text_cstring(&output), 0, NULL) : NULL;
    for (size_t i = 0; i < json_array_size(plan); i++) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, cure, "this remains to be done: %s",
                     json_string_value(json_object_get(json_array_get(plan, i), "action")));
    }
    if (c->warnings == warnings && status != 0) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, cure, "the work of setup could not be checked");
    } else if (c->warnings == warnings) {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "everything that setup has made is in place");
    }
    json_decref(plan);
    text_close(&output);
    text_close(&messages);
}
