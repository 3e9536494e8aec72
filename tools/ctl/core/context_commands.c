/* context add|list|use|remove: see context.h. */
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "net/link/address.h"
#include "tools/ctl/core/context.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/postgres/postgres.h"

#define COLUMNS "name=CONTEXT, current, endpoints, cluster_key_file=KEY FILE, postgres=POSTGRESQL"

static enum ctl_exit no_directory(void)
{
    ctl_say("there is no directory for contexts: HOME is not set");
    ctl_hint("set HOME, or set XDG_CONFIG_HOME to a directory such as /root/.config");
    return CTL_FAILURE;
}

static enum ctl_exit cannot_write(const char *path)
{
    ctl_say("cannot write %s: %s", path, strerror(errno));
    ctl_hint("set XDG_CONFIG_HOME to a writable directory");
    return CTL_FAILURE;
}

/* ---- the environment ---- */

/* Whether a variable wins over the file that was read last, and says something else. An empty one wins, too. */
static bool wins(const char *variable, const char *in_file)
{
    const char *value = getenv(variable);
    return value != NULL && (in_file == NULL || strcmp(value, in_file) != 0);
}

/* Whether commands that use the context whose file was read last get other values from the environment. `tell`: says
 * which. */
static bool is_overridden(bool tell)
{
    const struct host_config *c = host_config_given();
    const struct {
        const char *variable, *in_file;
    } values[] = {{"HOLDFAST_ENDPOINTS", c->endpoints},
                  {"HOLDFAST_CLUSTER_KEY_FILE", c->cluster_key_file},
                  {"HOLDFAST_POSTGRES_URL", c->postgres_url},
                  {"HOLDFAST_POSTGRES_SERVERS_FILE", c->postgres_servers_file}};
    bool any = false;
    for (size_t i = 0; i < ARRAY_COUNT(values); i++) {
        bool won = wins(values[i].variable, values[i].in_file);
        any = any || won;
        if (won && tell) {
            ctl_say("warning: %s is set in this shell and overrides the context",
                    values[i].variable);
            ctl_hint("unset %s", values[i].variable);
        }
    }
    return any;
}

/* ---- add ---- */

/* Appends "name = value" as base/config/options_file.c reads it. False: it cannot be written there. */
static bool put_value(struct text *t, const char *name, const char *value)
{
    char quote = strchr(value, '"') == NULL ? '"' : '\'';
    bool control = false;
    for (const char *c = value; *c != '\0'; c++) {
        control = control || (unsigned char)*c < ' ';
    }
    text_appendf(t, "%s = %c%s%c\n", name, quote, value, quote);
    return !control && strchr(value, quote) == NULL;
}

/* A path is good in every directory. */
static void put_path(struct text *t, const char *path)
{
    char directory[PATH_MAX];
    if (path[0] != '/' && getcwd(directory, sizeof directory) != NULL) {
        text_appendf(t, "%s/", directory);
    }
    text_appendf(t, "%s", path);
}

static enum ctl_exit check_endpoints(struct ctl *ctl)
{
    const struct ctl_value *v = ctl_value(ctl, "endpoints");
    char host[ADDRESS_HOST_SIZE], item[CLIENT_ADDRESS_SIZE];
    uint16_t port;
    for (const char *at = v->text; *at != '\0'; at += strspn(at, ", ")) {
        size_t len = strcspn(at, ", ");
        if (!str_copy(item, sizeof item, (struct str){at, (uint32_t)len}) ||
            address_parse(item, host, &port) != 0) {
            return ctl_usage(ctl, "'%.*s' is not an address such as node-1:7101", (int)len, at);
        }
        at += len;
    }
    return CTL_OK;
}

/* What would fail later, and then nobody looks here. */
static enum ctl_exit check_values(struct ctl *ctl)
{
    enum ctl_exit rv = check_endpoints(ctl);
    const char *url = ctl_text(ctl, "postgres-url");
    char error[CONNECT_ERROR_SIZE];
    struct link_keys keys;
    if (rv != CTL_OK) {
        return rv;
    }
    if (ctl_text(ctl, "NAME")[0] == '.') {
        return ctl_usage(ctl, "a context name must not begin with a dot");
    }
    if (url != NULL && ctl_given(ctl, "postgres-url-file")) {
        return ctl_usage(ctl, "--postgres-url and --postgres-url-file cannot be used together");
    }
    if (url != NULL && connect_url_has_password(url)) {
        ctl_say("a context must not contain a password: nothing was written");
        ctl_hint("put the URL in a file with mode 0600 and pass --postgres-url-file, or replace "
                 "the password in the URL with ?passfile=FILE");
        return CTL_USAGE;
    }
    if (url != NULL && !connect_url_is_good(url, error)) {
        return ctl_usage(ctl, "--postgres-url: %s", error);
    }
    rv = ctl_read_keys(ctl_text(ctl, "cluster-key-file"), &keys);
    sodium_memzero(&keys, sizeof keys);
    return rv;
}

/* Of the context whose file was read last. `chosen`: commands use it, as far as the environment does not win. */
static json_t *record_of(const char *name, bool chosen)
{
    const struct host_config *c = host_config_given();
    bool current = chosen && !is_overridden(false);
    json_t *record = json_pack("{s:o, s:b, s:o, s:o, s:o, s:o, s:o}", "name", ctl_json_text(name),
                               "current", (int)current, "endpoints", ctl_text_or_null(c->endpoints),
                               "cluster_key_file", ctl_text_or_null(c->cluster_key_file),
                               "postgres_url", ctl_text_or_null(c->postgres_url),
                               "postgres_url_file", ctl_text_or_null(c->postgres_url_file),
                               "postgres_servers_file", ctl_text_or_null(c->postgres_servers_file));
    const char *postgres = c->postgres_url != NULL ? "postgres_url" : "postgres_url_file";
    json_object_set(record, "postgres", json_object_get(record, postgres));
    return record;
}

enum ctl_exit context_add(struct ctl *ctl)
{
    static const char *const names[] = {"endpoints", "cluster-key-file", "postgres-url",
                                        "postgres-url-file", "postgres-servers-file"};
    const char *name = ctl_text(ctl, "NAME");
    char path[PATH_MAX], current[ID_SIZE_MAX + 1];
    struct text file = TEXT_INIT;
    enum ctl_exit rv = check_values(ctl);
    text_appendf(&file, "[holdfastctl]\n");
    for (size_t i = 0; rv == CTL_OK && i < ARRAY_COUNT(names); i++) {
        const struct ctl_value *v = ctl_value(ctl, names[i]);
        struct text value = TEXT_INIT;
        if (v->text != NULL && v->parameter->type == CTL_FILE) {
            put_path(&value, v->text);
        } else if (v->text != NULL) {
            text_appendf(&value, "%s", v->text);
        }
        if (v->text != NULL && !put_value(&file, names[i], text_cstring(&value))) {
            rv = ctl_usage(ctl, "--%s must not contain control characters or both kinds of quotes",
                           names[i]);
        }
        text_close(&value);
    }
    if (rv == CTL_OK && !context_file(path, name)) {
        rv = no_directory();
    }
    if (rv == CTL_OK && context_write(path, &file, ctl_given(ctl, "force")) != 0) {
        rv = errno == EEXIST ? CTL_REFUSED : cannot_write(path);
        if (rv == CTL_REFUSED) {
            ctl_say("context '%s' already exists: nothing was changed", name);
            ctl_hint("the same command with --force to replace it");
        }
    }
    text_close(&file);
    if (rv != CTL_OK || !context_read(path)) {
        return rv != CTL_OK ? rv : CTL_FAILURE;
    }
    bool in_force = context_find(current) == CTL_OK && strcmp(current, name) == 0;
    ctl_print(ctl, COLUMNS, record_of(name, in_force));
    if (!in_force) {
        ctl_hint("holdfastctl context use %s", shell_word(name));
    }
    return CTL_OK;
}

/* ---- list ---- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(json_string_value(json_object_get(*(json_t *const *)a, "name")),
                  json_string_value(json_object_get(*(json_t *const *)b, "name")));
}

enum ctl_exit context_list(struct ctl *ctl)
{
    char current[ID_SIZE_MAX + 1], path[PATH_MAX];
    enum ctl_exit rv = context_find(current) == CTL_OK ? CTL_OK : CTL_FAILURE;
    json_t *records = json_array(), *names = context_names(), *name;
    bool found = current[0] == '\0';
    size_t i;
    json_array_foreach(names, i, name)
    {
        bool in_force = strcmp(current, json_string_value(name)) == 0;
        found = found || in_force;
        if (!context_file(path, json_string_value(name)) || !context_read(path)) {
            rv = CTL_FAILURE;
            continue;
        }
        json_array_append_new(records, record_of(json_string_value(name), in_force));
        if (in_force) {
            (void)is_overridden(true);
        }
    }
    json_decref(names);
    ctl_print(ctl, COLUMNS, output_sorted(records, compare_names));
    if (!found) {
        ctl_say("the selected context '%s' does not exist, so other commands will fail", current);
        ctl_hint("holdfastctl context use NAME, or holdfastctl context use --none");
        rv = CTL_FAILURE;
    } else if (i == 0 && rv == CTL_OK) {
        ctl_say("there are no contexts");
        ctl_hint("holdfastctl context add --help");
    }
    return rv;
}

/* ---- use, remove ---- */

static enum ctl_exit no_context(const char *name)
{
    ctl_say("there is no context '%s': nothing was changed", name);
    ctl_hint("holdfastctl context list");
    return CTL_REFUSED;
}

/* No context is in force any more, but for what the environment says. */
static enum ctl_exit use_none(void)
{
    char path[PATH_MAX];
    if (!context_path(path, "/current-context")) {
        return no_directory();
    }
    if (unlink(path) != 0 && errno != ENOENT) {
        return cannot_write(path);
    }
    ctl_say("no context is in use: commands use " HOST_CONFIG_PATH " and their defaults");
    return CTL_OK;
}

enum ctl_exit context_use(struct ctl *ctl)
{
    const char *name = ctl_text(ctl, "NAME");
    char path[PATH_MAX];
    if ((name != NULL) == ctl_given(ctl, "none")) {
        return ctl_usage(ctl, "'context use' needs a NAME or --none");
    }
    if (name == NULL) {
        return use_none();
    }
    if (!context_file(path, name)) {
        return no_directory();
    }
    if (access(path, F_OK) != 0) {
        return no_context(name);
    }
    if (!context_read(path)) {
        return CTL_FAILURE;
    }
    struct text line = TEXT_INIT;
    text_appendf(&line, "%s\n", name);
    enum ctl_exit rv =
        context_path(path, "/current-context") && context_write(path, &line, true) == 0
            ? CTL_OK
            : cannot_write(path);
    text_close(&line);
    if (rv == CTL_OK) {
        const char *other = getenv("HOLDFAST_CONTEXT");
        bool chosen = other == NULL || other[0] == '\0' || strcmp(other, name) == 0;
        ctl_print(ctl, COLUMNS, record_of(name, chosen));
        if (!chosen) {
            ctl_say("warning: HOLDFAST_CONTEXT is set in this shell and overrides the context");
            ctl_hint("unset HOLDFAST_CONTEXT");
        }
        (void)is_overridden(true);
    }
    return rv;
}

enum ctl_exit context_remove(struct ctl *ctl)
{
    const char *name = ctl_text(ctl, "NAME");
    char path[PATH_MAX], used[PATH_MAX], current[ID_SIZE_MAX + 2] = "";
    if (!context_file(path, name)) {
        return no_directory();
    }
    if (unlink(path) != 0) {
        return errno == ENOENT ? no_context(name) : cannot_write(path);
    }
    bool was_used = context_path(used, "/current-context") &&
                    file_read_line(used, current, sizeof current) == 0 &&
                    strcmp(current, name) == 0;
    ctl_print(ctl, "name=CONTEXT, removed",
              json_pack("{s:o, s:b}", "name", ctl_json_text(name), "removed", 1));
    return was_used ? use_none() : CTL_OK;
}
