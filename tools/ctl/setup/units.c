/* The services under systemd: starting them, restarting them after a corrected answer, and waiting for them.
 *
 * The administrator may have replaced holdfast-gateway by instances of holdfast-gateway@ (docs/operations/gateways.md).
 * Starting the former would stop those, so every action here applies to the units that are in use. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "tools/ctl/setup/setup.h"

#define WAIT_MS 120000
#define POLL_MS 200

#define RESTARTS_MASK ((1U << SERVICES) - 1)

bool units_is(const char *state, const char *unit)
{
    struct text output = TEXT_INIT;
    int status = host_run(HOST_WORDS("systemctl", state, "--quiet", unit), &output);
    text_close(&output);
    return status == 0;
}

bool units_needs_start(const char *unit)
{
    struct text state = TEXT_INIT;
    bool is_enabled = host_run(HOST_WORDS("systemctl", "is-enabled", unit), &state) == 0;
    bool needs = is_enabled ? !units_is("is-active", unit)
                            : strstr(text_cstring(&state), "disabled\n") != NULL;
    text_close(&state);
    return needs;
}

bool units_write_drop_in(const char *path, const char *content)
{
    struct setup_path directory;
    snprintf(directory.text, sizeof directory.text, "%.*s", (int)(strrchr(path, '/') - path), path);
    bool good = content[0] == '\0'
                    ? host_must(HOST_WORDS("rm", path))
                    : host_make_directory(directory.text, 0755) && files_write(path, content, 0644);
    return good && host_must(HOST_WORDS("systemctl", "daemon-reload"));
}

/* Those that are enabled or running. */
static void list_instances(struct words *units)
{
    struct text loaded = TEXT_INIT;
    (void)host_run(HOST_WORDS("systemctl", "list-units", "--all", "--plain", "--no-legend",
                              "--full", "holdfast-gateway@*"),
                   &loaded);
    for (char *rest = loaded.data, *line; (line = strsep(&rest, "\n")) != NULL;) {
        line[strcspn(line, " ")] = '\0';
        if (strchr(line, '@') != NULL &&
            (units_is("is-enabled", line) || units_is("is-active", line))) {
            words_add(units, line);
        }
    }
    text_close(&loaded);
}

void units_list(enum service_kind kind, struct words *units)
{
    size_t count = units->count;
    if (kind == SERVICE_GATEWAY && !units_is("is-active", services[kind].unit)) {
        list_instances(units);
    }
    if (units->count == count) {
        words_add(units, services[kind].unit);
    }
}

/* ---- waiting ---- */

void units_print_log(const char *unit)
{
    (void)host_run(HOST_WORDS("journalctl", "--no-pager", "-o", "cat", "-n", "10", "-u", unit),
                   NULL);
}

bool units_wait(const struct setup *s, const char *unit, const char *address, const char *path)
{
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    while (!(address != NULL ? host_answers(address, path) : host_has_leader(s))) {
        if (clock_monotonic_ms() >= deadline_ms ||
            (s->uses_systemd && units_is("is-failed", unit))) {
            ctl_say("%s did not become ready%s", unit,
                    s->uses_systemd ? ". Its log ends with:" : "");
            if (s->uses_systemd) {
                units_print_log(unit);
            }
            ctl_hint("holdfastctl check");
            return false;
        }
        clock_sleep_ms(POLL_MS);
    }
    return true;
}

/* A listener that the administrator has moved is left to `check`. */
static bool wait_for_gateway_unit(const struct setup *s, enum service_kind kind, const char *unit,
                                  const char *path)
{
    char address[ADDRESS_HOST_SIZE + 8];
    const char *instance = strchr(unit, '@');
    if (instance != NULL) {
        snprintf(address, sizeof address, "127.0.0.1:%.*s", (int)strcspn(instance + 1, "."),
                 instance + 1);
        return units_wait(s, unit, address, path);
    }
    bool is_public = kind == SERVICE_GATEWAY;
    return !files_read_option(s, services[kind].file, is_public ? "listen-admin" : "listen",
                              address, sizeof address) ||
           strcmp(address, is_public ? SETUP_GATEWAY_MONITORING : SETUP_ADMIN_API) != 0 ||
           units_wait(s, unit, address, path);
}

bool units_wait_for_gateway(const struct setup *s, enum service_kind kind, const char *path)
{
    struct words units = {0};
    bool good = true;
    units_list(kind, &units);
    for (size_t i = 0; good && i < units.count; i++) {
        good = wait_for_gateway_unit(s, kind, units.items[i], path);
    }
    words_close(&units);
    return good;
}

/* ---- starting ---- */

static void list_stopped(const struct setup *s, struct words *stopped)
{
    for (enum service_kind kind = 0; kind < SERVICES; kind++) {
        struct words units = {0};
        if (s->progress < PROGRESS_CONFIGURED ? config_runs(s, kind)
                                              : files_exist(s, services[kind].file)) {
            units_list(kind, &units);
        }
        for (size_t i = 0; i < units.count; i++) {
            if (units_needs_start(units.items[i])) {
                words_add(stopped, units.items[i]);
            }
        }
        words_close(&units);
    }
}

void units_describe_start(struct setup *s, struct text *t)
{
    struct words stopped = {0};
    if (s->uses_systemd && !steps_data_is_lost(s)) {
        list_stopped(s, &stopped);
    }
    for (size_t i = 0; i < stopped.count; i++) {
        text_appendf(t, "%s%s", i == 0 ? "enable and start " : ", ", stopped.items[i]);
        if (units_is("is-failed", stopped.items[i])) {
            text_appendf(t, " (it has failed: see journalctl -u %s)", stopped.items[i]);
        }
    }
    words_close(&stopped);
}

bool units_start(struct setup *s)
{
    struct words stopped = {0};
    bool good = host_must(HOST_WORDS("systemctl", "daemon-reload"));
    list_stopped(s, &stopped);
    for (size_t i = 0; good && i < stopped.count; i++) {
        good = host_must(HOST_WORDS("systemctl", "enable", "--now", stopped.items[i]));
    }
    words_close(&stopped);
    return good;
}

/* ---- restarting ---- */

/* Returns "restart", "reload" or NULL. */
static const char *find_action(const struct setup *s, enum service_kind kind)
{
    if ((s->pending & 1U << kind) != 0) {
        return "restart";
    }
    return kind == SERVICE_GATEWAY && (s->pending & PENDING_RELOAD) != 0 ? "reload" : NULL;
}

void units_describe_restart(struct setup *s, struct text *t)
{
    /* If data-dir was changed but the data was not moved yet, the node would start empty. */
    for (enum service_kind kind = 0; kind < SERVICES && !steps_data_is_lost(s); kind++) {
        const char *action = find_action(s, kind);
        if (action != NULL && s->uses_systemd) {
            text_appendf(t, "%s%s %s", t->len > 0 ? ", " : "", action, services[kind].unit);
        } else if (action != NULL && t->len == 0) {
            text_appendf(t, "ask you to apply the change to holdfastctl serve");
        }
    }
}

/* A running service has not read the edits since its start, and a mistake among them would keep it down. */
static bool check_config(const struct setup *s, enum service_kind kind)
{
    const struct service *service = &services[kind];
    const struct setup_path file = files_path(s, service->file);
    if (kind == SERVICE_BACKUP || !files_exist(s, service->file) ||
        host_must(HOST_WORDS("runuser", "-u", service->user, "--", service->program, "--config",
                             file.text, "--check-config"))) {
        return true;
    }
    ctl_say("%s rejects %s, so no service was restarted", service->program, file.text);
    ctl_hint("correct that file");
    return false;
}

/* Instances take turns, so that their shared port stays open. A unit that is not running is left to units_start. */
static bool restart_service(const struct setup *s, enum service_kind kind, const char *action)
{
    struct words units = {0};
    bool good = true;
    units_list(kind, &units);
    for (size_t i = 0; good && i < units.count; i++) {
        const char *unit = units.items[i];
        if (!units_is("is-active", unit)) {
            continue;
        }
        good = host_must(HOST_WORDS("systemctl", action, unit));
        if (good && kind == SERVICE_NODE) {
            good = units_wait(s, unit, host_address(s, s->node_id, SETUP_PORT_NODE).text, NULL);
        } else if (good && (kind == SERVICE_GATEWAY || kind == SERVICE_ADMIN)) {
            good = wait_for_gateway_unit(s, kind, unit, "/livez");
        }
    }
    words_close(&units);
    return good;
}

bool units_restart(struct setup *s)
{
    if (!s->uses_systemd) {
        s->awaits_restart = (s->pending & RESTARTS_MASK) != 0;
        ctl_say("if holdfastctl serve is running, %s",
                s->awaits_restart ? "restart it" : "send it SIGHUP");
    }
    for (enum service_kind kind = 0; s->uses_systemd && kind < SERVICES; kind++) {
        if (find_action(s, kind) != NULL && !check_config(s, kind)) {
            return false;
        }
    }
    for (enum service_kind kind = 0; s->uses_systemd && kind < SERVICES; kind++) {
        const char *action = find_action(s, kind);
        if (action != NULL && !restart_service(s, kind, action)) {
            return false;
        }
    }
    s->pending &= ~(RESTARTS_MASK | PENDING_RELOAD);
    return state_write(s, s->progress);
}
