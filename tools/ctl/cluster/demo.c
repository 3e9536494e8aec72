/* demo up|down|status: a whole cluster on one machine. tools/local/demo.py does it, with what starts clusters for the fault
 * tool and the tests; here the data's owner is asked before they go, and answers are printed. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/host_paths.h"
#include "base/file.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/core/ctl.h"

/* Has it done; *answer is what is to be printed, NULL for nothing. */
static enum ctl_exit ask(json_t *request, json_t **answer)
{
    *answer = NULL;
    char path[PATH_MAX];
    bool found = file_find(FILE_TOOL("local/demo.py"), path, sizeof path);
    char *text = json_dumps(request, JSON_COMPACT);
    /* The request goes in the environment, because every user could read an argument. */
    CHECK(text != NULL && setenv("HOLDFAST_DEMO", text, 1) == 0);
    free(text);
    json_decref(request);
    if (!found) {
        ctl_say("%s is missing: the holdfast installation is incomplete", path);
        return CTL_FAILURE;
    }
    const char *arguments[] = {host_paths_python(), "-B", path, NULL};
    struct child_options options = {.parent_death_signal = SIGTERM, .arguments = arguments};
    struct text output = TEXT_INIT;
    int status = child_run(&options, &output, NULL);
    if (status == CHILD_ERROR) {
        ctl_say("cannot run %s: %s", path, strerror(errno));
    } else if (status == CHILD_CANNOT_EXECUTE) {
        ctl_hint("install Python 3.9 or newer, which the demo needs");
        status = CTL_FAILURE;
    }
    *answer = json_loads(text_cstring(&output), 0, NULL);
    text_close(&output);
    return status >= 0 ? (enum ctl_exit)status : CTL_FAILURE;
}

/* The command line: its values, and the names of those that were typed. */
static json_t *request_of(const struct ctl *ctl, const char *command)
{
    json_t *options = json_object(), *typed = json_array();
    for (size_t i = 0; i < ctl->arguments.count; i++) {
        const struct ctl_value *v = &ctl->arguments.values[i];
        enum ctl_type type = v->parameter->type;
        if (v->given) {
            json_object_set_new(options, v->parameter->name,
                                type == CTL_FLAG                          ? json_true()
                                : type == CTL_U64 || type == CTL_DURATION ? ctl_json_u64(v->u64)
                                                                          : ctl_json_text(v->text));
        }
        if (v->explicit) {
            json_array_append_new(typed, json_string(v->parameter->name));
        }
    }
    return json_pack("{s:s, s:o, s:o}", "command", command, "options", options, "typed", typed);
}

static enum ctl_exit run(struct ctl *ctl, const char *command, const char *columns)
{
    json_t *answer;
    enum ctl_exit rv = ask(request_of(ctl, command), &answer);
    if (answer != NULL) {
        ctl_print(ctl, columns, answer);
    }
    return rv;
}

enum ctl_exit demo_up(struct ctl *ctl)
{
    const char *wrong = NULL;
    if (ctl_given(ctl, "no-postgres") && ctl_given(ctl, "postgres-url")) {
        wrong = "--no-postgres and --postgres-url cannot be used together";
    } else if (ctl_value(ctl, "postgres-servers")->u64 == 2 &&
               (ctl_given(ctl, "no-postgres") || ctl_given(ctl, "postgres-url"))) {
        wrong = "--postgres-servers 2 starts the demo's own servers, so it cannot be used with "
                "--no-postgres or --postgres-url";
    }
    if (wrong != NULL) {
        return ctl_usage(ctl, "%s", wrong);
    }
    return run(ctl, "up",
               "dir=DIRECTORY, url=GATEWAY, admin_url=ADMIN, endpoints=NODES, "
               "postgres_url=POSTGRESQL, env=ENVIRONMENT, monitoring, shop_url=SHOP");
}

enum ctl_exit demo_down(struct ctl *ctl)
{
    char state[PATH_MAX + 16];
    const char *dir = ctl_text(ctl, "dir");
    snprintf(state, sizeof state, "%s/demo.json", dir);
    enum ctl_exit rv =
        ctl_given(ctl, "wipe") && access(state, F_OK) == 0
            ? ctl_confirm(ctl, "demo", "the demo cluster in %s and all its data will be removed",
                          dir)
            : CTL_OK;
    return rv == CTL_OK ? run(ctl, "down", "dir=DIRECTORY, stopped, wiped=DATA REMOVED") : rv;
}

enum ctl_exit demo_status(struct ctl *ctl)
{
    return run(ctl, "status", "name=PROCESS, pid, alive, address, log, monitoring");
}

bool demo_hint_reload(const char *api_keys_file)
{
    static const char tail[] = "/secrets/api-keys";
    char *whole = realpath(api_keys_file, NULL), state[PATH_MAX + 16];
    size_t len = whole != NULL ? strlen(whole) : 0, tail_len = sizeof tail - 1;
    bool found = len > tail_len && strcmp(whole + len - tail_len, tail) == 0;
    if (found) {
        json_t *answer;
        whole[len - tail_len] = '\0';
        snprintf(state, sizeof state, "%s/demo.json", whole);
        found =
            access(state, F_OK) == 0 && ask(json_pack("{s:s, s:{s:s}, s:[]}", "command", "reload",
                                                      "options", "dir", whole, "typed"),
                                            &answer) == CTL_OK;
    }
    free(whole);
    return found;
}
