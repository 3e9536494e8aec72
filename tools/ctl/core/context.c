#include "tools/ctl/core/context.h"

#include <dirent.h>
#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/postgres/postgres.h"

#define CURRENT_CONTEXT     "current-context"
#define CLUSTER_PATIENCE_MS 1000

static char in_force[ID_SIZE_MAX + 1]; /* "": none */

bool context_path(char path[static PATH_MAX], const char *inside)
{
    const char *configured = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    const struct passwd *user = home == NULL || home[0] != '/' ? getpwuid(getuid()) : NULL;
    home = user != NULL ? user->pw_dir : home;
    int size = configured != NULL && configured[0] == '/'
                   ? snprintf(path, PATH_MAX, "%s/holdfast%s", configured, inside)
               : home != NULL && home[0] == '/'
                   ? snprintf(path, PATH_MAX, "%s/.config/holdfast%s", home, inside)
                   : PATH_MAX;
    return size < PATH_MAX;
}

bool context_file(char path[static PATH_MAX], const char *name)
{
    char inside[ID_SIZE_MAX + 32];
    snprintf(inside, sizeof inside, "/contexts/%s.ini", name);
    return context_path(path, inside);
}

json_t *context_names(void)
{
    char directory[PATH_MAX];
    json_t *names = json_array();
    DIR *d = context_path(directory, "/contexts") ? opendir(directory) : NULL;
    for (struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        size_t len = strlen(e->d_name);
        if (len > 4 && strcmp(e->d_name + len - 4, ".ini") == 0 &&
            str_is_identifier((struct str){e->d_name, (uint32_t)(len - 4)}, ID_SIZE_MAX) &&
            e->d_name[0] != '.') {
            json_array_append_new(names, json_stringn(e->d_name, len - 4));
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    return names;
}

/* Each directory on the way to a file, as far as they lack. */
static void make_directories(const char *file)
{
    char path[PATH_MAX];
    (void)str_copy(path, sizeof path, str_from(file));
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0700); /* after a failure the file cannot be written, and that is said */
        *slash = '/';
    }
}

int context_write(const char *path, const struct text *text, bool replace)
{
    char new[PATH_MAX + 16], directory[PATH_MAX];
    make_directories(path);
    (void)str_copy(directory, sizeof directory,
                   (struct str){path, (uint32_t)(strrchr(path, '/') - path)});
    snprintf(new, sizeof new, "%s/.new-XXXXXX", directory);
    int fd = mkostemp(new, O_CLOEXEC); /* with mode 0600 */
    if (fd < 0) {
        return -1;
    }
    errno = ENOSPC;
    bool written = write(fd, text->data, text->len) == (ssize_t)text->len && fsync(fd) == 0;
    int rv = !written ? -1 : replace ? rename(new, path) : link(new, path);
    int error = errno;
    close(fd);
    (void)unlink(new);
    (void)file_sync(directory);
    errno = error;
    return rv;
}

/* A context can be given by the path of its file, such as the ctl.ini of `setup --dir`. */
static bool is_path(const char *context)
{
    return context != NULL && context[0] == '/';
}

enum ctl_exit context_find(char name[static ID_SIZE_MAX + 1])
{
    const char *given = getenv("HOLDFAST_CONTEXT"), *from = "HOLDFAST_CONTEXT";
    char path[PATH_MAX], line[ID_SIZE_MAX + 2];
    name[0] = '\0';
    if (is_path(given)) {
        return CTL_OK;
    }
    if (given == NULL || given[0] == '\0') {
        /* Who runs this as a service's user, with the home of another one, has no contexts. */
        if (!context_path(path, "/" CURRENT_CONTEXT) || access(path, R_OK) != 0) {
            return CTL_OK;
        }
        given = file_read_line(path, line, sizeof line) == 0 ? line : "";
        from = path;
    }
    if (!str_is_identifier(str_from(given), ID_SIZE_MAX)) {
        ctl_say("%s%s: '%s' is not a valid context name", from, from == path ? ":1" : "", given);
        ctl_hint("holdfastctl context list, then holdfastctl context use NAME");
        return CTL_USAGE;
    }
    (void)str_copy(name, ID_SIZE_MAX + 1, str_from(given));
    return CTL_OK;
}

bool context_read(const char *path)
{
    if (host_config_read(path) != 0) {
        ctl_hint("correct that line, or remove the file %s and add the context again", path);
        return false;
    }
    const struct host_config *c = host_config_given();
    const char *lacks = c->endpoints == NULL          ? "endpoints"
                        : c->cluster_key_file == NULL ? "cluster-key-file"
                                                      : NULL;
    if (lacks != NULL) {
        ctl_say("%s: the section [holdfastctl] has no line '%s = …'", path, lacks);
        ctl_hint("add that line, or remove the file and add the context again");
        return false;
    }
    if (c->postgres_url != NULL && connect_url_has_password(c->postgres_url)) {
        ctl_say("%s: postgres-url must not contain a password", path);
        ctl_hint("put the URL in a file with mode 0600, and set postgres-url-file = FILE instead");
        return false;
    }
    return true;
}

static enum ctl_exit enter(struct ctl *ctl, const char *name, bool by_flag)
{
    char path[PATH_MAX];
    if (is_path(name)) {
        if (!str_copy(path, sizeof path, str_from(name)) || access(name, R_OK) != 0) {
            ctl_say("cannot read the context %s: %s", name, strerror(errno));
            return CTL_USAGE;
        }
        host_config_set_directory(path);
    } else if (!context_file(path, name) || access(path, F_OK) != 0) {
        ctl_say("there is no context '%s': nothing was done", name);
        ctl_hint("holdfastctl context list, or holdfastctl context add %s --endpoints "
                 "HOST:PORT,... --cluster-key-file FILE",
                 shell_word(name));
        return CTL_USAGE;
    }
    const struct ctl_value *url = parse_find(&ctl->arguments, "postgres-url");
    bool needs_url = url != NULL && !url->explicit;
    if (!context_read(path) || (needs_url && !host_config_read_url())) {
        return CTL_USAGE;
    }
    (void)str_copy(in_force, sizeof in_force, str_from(name));
    if (by_flag) {
        host_config_outrank_environment();
    }
    return CTL_OK;
}

enum ctl_exit context_enter(struct ctl *ctl)
{
    const struct ctl_value *flag = parse_find(&ctl->arguments, "context");
    char name[ID_SIZE_MAX + 1];
    if (strncmp(ctl->arguments.command->path, "context ", 8) == 0) {
        return CTL_OK; /* they mend what is wrong */
    }
    if (flag->explicit) {
        return enter(ctl, flag->text, true);
    }
    const char *variable = getenv("HOLDFAST_CONTEXT");
    if (is_path(variable)) {
        return enter(ctl, variable, false);
    }
    enum ctl_exit rv = context_find(name);
    if (rv != CTL_OK || name[0] != '\0') {
        return rv != CTL_OK ? rv : enter(ctl, name, false);
    }
    const struct ctl_value *url = parse_find(&ctl->arguments, "postgres-url");
    bool good = host_config_read(HOST_CONFIG_PATH) == 0 &&
                (url == NULL || url->explicit || host_config_read_url());
    return good ? CTL_OK : CTL_USAGE;
}

void context_describe(struct ctl *ctl, struct text *t)
{
    const char *endpoints = ctl_text(ctl, "endpoints"), *theirs = host_config_given()->endpoints;
    Holdfast__Response *response = NULL;
    const char *wrong;
    if (in_force[0] != '\0' && theirs != NULL && strcmp(endpoints, theirs) == 0) {
        text_appendf(t, "context %s, ", in_force);
    }
    if (ctl_given(ctl, "cluster-key-file") &&
        ctl_read_status_quietly(ctl, CLIENT_TARGET_ANY, CLUSTER_PATIENCE_MS, &response, &wrong) ==
            CTL_OK &&
        response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        char id[CTL_CLUSTER_SIZE];
        cluster_id_format(response->node_status->cluster_id.data, id);
        text_appendf(t, "cluster %s, ", id);
    }
    text_appendf(t, "at %s", endpoints);
    ctl_free(response);
}
