/* The answers: one table gives each its question, its default and its validation. Flags, the terminal, the record and bundles
 * all pass through it, so nothing reaches a configuration file unchecked. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/postgres.h"
#include "tools/ctl/setup/setup.h"

#define PORT_HTTPS        443
#define PORT_UNPRIVILEGED 8443

/* ---- validation ---- */

/* Configuration files, URLs and unit files would each need their own quoting for other characters. */
static bool is_plain_path(const char *path)
{
    for (const unsigned char *c = (const unsigned char *)path; *c != '\0'; c++) {
        if (*c < 0x80 && !isalnum(*c) && strchr("/._-+@", *c) == NULL) {
            return false;
        }
    }
    return true;
}

/* The absolute form of a path, without empty components and without ".". */
static bool make_absolute(const char *text, char path[static SETUP_PATH_SIZE])
{
    char current[SETUP_PATH_SIZE] = "";
    if (text[0] != '/' && getcwd(current, sizeof current) == NULL) {
        ctl_say("cannot use the relative path %s: %s", text, strerror(errno));
        return false;
    }
    struct text whole = TEXT_INIT, normal = TEXT_INIT;
    text_appendf(&whole, "%s/%s", current, text);
    for (char *rest = whole.data, *part; (part = strsep(&rest, "/")) != NULL;) {
        if (part[0] != '\0' && strcmp(part, ".") != 0) {
            text_appendf(&normal, "/%s", part);
        }
    }
    struct str result = str_from(normal.len > 0 ? text_cstring(&normal) : "/");
    bool good = text[0] != '\0' && str_is_utf8(result) && str_copy(path, SETUP_PATH_SIZE, result);
    if (!good) {
        ctl_say("'%s' is not a path of 1 to %d bytes in UTF-8", text, SETUP_PATH_SIZE - 1);
    }
    text_close(&whole);
    text_close(&normal);
    return good;
}

static bool parse_directory(const char *text, char path[static SETUP_PATH_SIZE])
{
    if (!make_absolute(text, path)) {
        return false;
    }
    if (!is_plain_path(path) || strstr(path, "/..") != NULL || text[0] == '~') {
        ctl_say("the directory '%s' may contain only letters, digits and / . _ - + @, and no '..'",
                path);
        ctl_hint("another directory, with its absolute path");
        return false;
    }
    return true;
}

bool answers_parse_host(const char *name, char normal[static SETUP_HOST_SIZE])
{
    char address[2 * ADDRESS_HOST_SIZE], host[ADDRESS_HOST_SIZE];
    uint16_t port;
    bool is_bare_ipv6 = strchr(name, ':') != NULL && name[0] != '[';
    snprintf(address, sizeof address, is_bare_ipv6 ? "[%.100s]:1" : "%.100s:1", name);
    if (address_parse(address, host, &port) != 0 || host[0] == '\0') {
        ctl_say("'%s' is not a host name or an IP address of at most %d characters", name,
                ADDRESS_HOST_SIZE - 1);
        ctl_hint("names without ports, such as --hosts one.internal,two.internal,three.internal");
        return false;
    }
    snprintf(normal, SETUP_HOST_SIZE, strchr(host, ':') != NULL ? "[%s]" : "%s", host);
    return true;
}

static bool add_host(struct setup *s, const char *name)
{
    if (s->hosts_count == SETUP_HOSTS_MAX) {
        ctl_say("setup supports at most %d hosts", SETUP_HOSTS_MAX);
        return false;
    }
    char *added = s->hosts[s->hosts_count];
    if (!answers_parse_host(name, added)) {
        return false;
    }
    for (size_t i = 0; i < s->hosts_count; i++) {
        if (strcasecmp(s->hosts[i], added) == 0) {
            ctl_say("the host %s is listed twice", added);
            return false;
        }
    }
    s->hosts_count++;
    return true;
}

static bool is_loopback(const char *host)
{
    return strcmp(host, "[::1]") == 0 ||
           (strncmp(host, "127.", 4) == 0 && address_is_numeric(host));
}

static bool parse_hosts(struct setup *s, const char *text, struct text *normal)
{
    char *copy = strdup(text), *rest = copy;
    CHECK(copy != NULL);
    bool good = true;
    s->hosts_count = 0;
    for (char *name; good && (name = strsep(&rest, ", ")) != NULL;) {
        good = name[0] == '\0' || add_host(s, name);
    }
    free(copy);
    /* A replacement keeps the number of hosts that the administrator has chosen. */
    if (good && s->hosts_count % 2 == 0 && s->replaced_id == 0) {
        ctl_say("a cluster needs 1, 3, 5 or 7 hosts: an even number tolerates no more failures "
                "than one host fewer");
        return false;
    }
    for (size_t i = 0; good && i < s->hosts_count; i++) {
        if (s->hosts_count > 1 && is_loopback(s->hosts[i])) {
            ctl_say("the other hosts cannot reach a node at %s", s->hosts[i]);
            ctl_hint("the names by which the hosts reach each other%s",
                     s->progress == PROGRESS_NONE ? ""
                                                  : "; first rename this host with --hosts NAME");
            return false;
        }
        text_appendf(normal, "%s%s", i > 0 ? "," : "", s->hosts[i]);
    }
    return good;
}

static bool parse_domain(struct setup *s, const char *text, struct text *normal)
{
    char address[2 * ADDRESS_HOST_SIZE];
    text += strncasecmp(text, "https://", 8) == 0 ? 8 : 0;
    int size = (int)strlen(text);
    size -= size > 0 && text[size - 1] == '/' ? 1 : 0;
    snprintf(address, sizeof address, "%.*s", size, text);
    const char *colon = strrchr(address, ':');
    if (colon == NULL || strchr(colon, ']') != NULL) {
        snprintf(address, sizeof address, "%.*s:%d", size, text,
                 s->uses_systemd ? PORT_HTTPS : PORT_UNPRIVILEGED);
    }
    if (address_parse(address, s->domain, &s->port) != 0 || s->domain[0] == '\0' || s->port == 0) {
        ctl_say("'%s' is not a domain name of at most %d ASCII characters, or an IP address", text,
                ADDRESS_HOST_SIZE - 1);
        ctl_hint("shop.example, or shop.example:8443 for another port; write an international name "
                 "in its xn-- form");
        return false;
    }
    text_appendf(normal, "%s", address);
    return true;
}

static bool check_certbot(const struct setup *s)
{
    if (!s->uses_systemd || s->hosts_count > 1) {
        ctl_say("setup uses certbot only on a single host with systemd");
        ctl_hint(
            "--certificate FILE; docs/operations/gateways.md explains renewal on several hosts");
        return false;
    }
    if (address_is_numeric(s->domain) || strchr(s->domain, '.') == NULL) {
        ctl_say("certbot needs a public domain name, and %s is not one", s->domain);
        ctl_hint("--domain shop.example, or --certificate self-signed");
        return false;
    }
    return true;
}

static bool parse_certificate(struct setup *s, const char *text, struct text *normal)
{
    bool is_certbot = strcmp(text, "certbot") == 0;
    if (is_certbot || strcmp(text, "self-signed") == 0) {
        s->certificate = is_certbot ? CERTIFICATE_CERTBOT : CERTIFICATE_SELF_SIGNED;
        text_appendf(normal, "%s", text);
        return !is_certbot || check_certbot(s);
    }
    const char *comma = strchrnul(text, ',');
    char *chain = strndup(text, (size_t)(comma - text));
    CHECK(chain != NULL);
    bool good = make_absolute(chain, s->chain_file) &&
                make_absolute(*comma == ',' ? comma + 1 : text, s->key_file);
    free(chain);
    s->certificate = CERTIFICATE_FILE;
    text_appendf(normal, "%s,%s", s->chain_file, s->key_file);
    return good;
}

static bool parse_postgres(struct setup *s, const char *text, struct text *normal)
{
    s->database = strcmp(text, "local") == 0  ? DATABASE_LOCAL
                  : strcmp(text, "none") == 0 ? DATABASE_NONE
                                              : DATABASE_URL;
    if (s->database == DATABASE_LOCAL && (!s->uses_systemd || s->hosts_count > 1)) {
        ctl_say("setup installs PostgreSQL only on a single host with systemd");
        ctl_hint("--postgres postgresql://ROLE@HOST/DATABASE, with the password in PGPASSWORD");
        return false;
    }
    if (s->database == DATABASE_URL && !database_parse_url(s, text, NULL)) {
        return false;
    }
    text_appendf(normal, "%s", s->database == DATABASE_URL ? s->url : text);
    return true;
}

static bool parse_backup_dir(struct setup *s, const char *text, struct text *normal)
{
    bool good = parse_directory(text, s->backup_dir);
    text_appendf(normal, "%s", s->backup_dir);
    return good;
}

static bool parse_listen_admin(struct setup *s, const char *text, struct text *normal)
{
    char host[ADDRESS_HOST_SIZE];
    uint16_t port = 0;
    if (!str_copy(s->listen_admin, sizeof s->listen_admin, str_from(text)) ||
        address_parse(text, host, &port) != 0 || !address_is_numeric(host) || port < 1024) {
        ctl_say("--listen-admin: '%s' is not an IP address with a port above 1023", text);
        ctl_hint("--listen-admin 127.0.0.1:8181");
        return false;
    }
    text_appendf(normal, "%s", text);
    return true;
}

static bool parse_shop_system(struct setup *s, const char *text, struct text *normal)
{
    s->has_shop_system = strcasecmp(text, "yes") == 0 || strcasecmp(text, "y") == 0;
    if (!s->has_shop_system && strcasecmp(text, "no") != 0 && strcasecmp(text, "n") != 0) {
        ctl_say("--shop-system: '%s' is neither yes nor no", text);
        return false;
    }
    text_appendf(normal, s->has_shop_system ? "yes" : "no");
    return true;
}

/* ---- defaults ---- */

/* Under systemd, a name that does not resolve is refused later, with its remedy. */
static const char *default_hosts(const struct setup *s)
{
    static char name[256];
    (void)gethostname(name, sizeof name - 1);
    return s->uses_systemd || checkup_locate_host(name) != ENOENT ? name : "localhost";
}

static const char *default_domain(const struct setup *s)
{
    return s->hosts[0];
}

static const char *default_postgres(const struct setup *s)
{
    return s->uses_systemd && s->hosts_count == 1 ? "local" : "";
}

static const char *default_backup_dir(const struct setup *s)
{
    static struct setup_path path;
    path = files_path(s, "backup");
    return strcmp(s->dir, SERVICES_CONFIG_DIR) == 0 ? SERVICES_BACKUP_DIR : path.text;
}

/* ---- the table ---- */

/* An answer may depend on those above it. */
static const struct answer {
    const char *name;     /* of its flag */
    const char *question; /* NULL: only the flag gives it */
    bool (*parse)(struct setup *s, const char *text, struct text *normal);
    const char *initial; /* the default, unless a function chooses it */
    const char *(*choose_initial)(const struct setup *s);
} answers[] = {
    {"hosts",
     "Which hosts run holdfast? Give this host's name, or three names separated by commas.",
     parse_hosts, .choose_initial = default_hosts},
    {"domain", "Which domain name do buyers use? Add :PORT if the default port is in use.",
     parse_domain, .choose_initial = default_domain},
    {"certificate",
     "Which certificate? 'certbot' gets one from Let's Encrypt, and accepts its terms of service.\n"
     "Browsers warn about 'self-signed'. For your own, give its PEM file, or CHAIN,KEY.",
     parse_certificate, .initial = "self-signed"},
    {"postgres",
     "Which PostgreSQL? 'local' installs it on a single host. Otherwise give a URL such as\n"
     "postgresql://ROLE:PASSWORD@HOST/DATABASE, or 'none' to run without webhooks and history.",
     parse_postgres, .choose_initial = default_postgres},
    {"backup-dir", "Which directory holds the backup? Choose one on another disk if you can.",
     parse_backup_dir, .choose_initial = default_backup_dir},
    {"shop-system",
     "Will a shop system confirm and refund orders with an API key over the public address?\n"
     "'yes' creates that key, and lets the public gateway refund orders. You can do this later.",
     parse_shop_system, .initial = "no"},
    {"listen-admin", NULL, parse_listen_admin, .initial = "127.0.0.1:8081"},
};

bool answers_set(struct setup *s, const char *name, const char *text)
{
    const struct answer *a = answers;
    while (strcmp(a->name, name) != 0) {
        CHECK(++a < answers + ARRAY_COUNT(answers));
    }
    struct text normal = TEXT_INIT;
    bool good = a->parse(s, text, &normal);
    if (good) {
        json_object_set_new(s->answers, name, ctl_json_text(text_cstring(&normal)));
    }
    text_close(&normal);
    return good;
}

const char *answers_get(const struct setup *s, const char *name)
{
    return json_string_value(json_object_get(s->answers, name));
}

bool answers_load(struct setup *s, const json_t *given)
{
    for (size_t i = 0; i < ARRAY_COUNT(answers); i++) {
        const char *text = json_string_value(json_object_get(given, answers[i].name));
        if (text == NULL && strcmp(answers[i].name, "shop-system") == 0) {
            text = "no"; /* release 0.2.0 did not ask */
        }
        if (text == NULL || !answers_set(s, answers[i].name, text)) {
            return false;
        }
    }
    return true;
}

enum ctl_exit answers_choose_directories(struct setup *s)
{
    s->uses_systemd = !ctl_given(s->ctl, "dir");
    if (!parse_directory(s->uses_systemd ? SERVICES_CONFIG_DIR : ctl_text(s->ctl, "dir"), s->dir)) {
        return CTL_USAGE;
    }
    bool is_standard = strcmp(s->dir, SERVICES_CONFIG_DIR) == 0;
    return parse_directory(is_standard ? SERVICES_DATA_DIR : files_path(s, "data").text,
                           s->data_dir)
               ? CTL_OK
               : CTL_USAGE;
}

static bool set_from_flag(struct setup *s, const char *name)
{
    const char *text = ctl_text(s->ctl, name);
    char error[CONNECT_ERROR_SIZE];
    if (strcmp(name, "postgres") == 0 &&
        !connect_url_fits_command_line(text, "--postgres", error)) {
        ctl_say("%s", error);
        ctl_hint("the password in PGPASSWORD or ~/.pgpass");
        return false;
    }
    return answers_set(s, name, text);
}

/* Asks until the answer is valid. False: the input has ended. */
static bool ask(struct setup *s, const struct answer *a, const char *initial)
{
    char *line = NULL;
    size_t capacity = 0;
    bool good = false;
    fprintf(stderr, "\n%s\n", a->question);
    while (!good) {
        fprintf(stderr, initial[0] != '\0' ? "%s [%s]: " : "%s%s: ", a->name, initial);
        if (getline(&line, &capacity, stdin) < 0) {
            ctl_say("no answer: nothing was changed");
            break;
        }
        char *text = line + strspn(line, " \t");
        for (size_t size = strlen(text); size > 0 && isspace((unsigned char)text[size - 1]);) {
            text[--size] = '\0';
        }
        const char *chosen = text[0] != '\0' ? text : initial;
        good = chosen[0] != '\0' && answers_set(s, a->name, chosen) && preflight_answer(s, a->name);
    }
    free(line);
    return good;
}

enum ctl_exit answers_collect(struct setup *s)
{
    bool asks = isatty(STDIN_FILENO) && isatty(STDERR_FILENO) && !ctl_given(s->ctl, "yes") &&
                !ctl_given(s->ctl, "confirm");
    if (asks && !preflight_unconfigured(s)) {
        return CTL_FAILURE;
    }
    bool good = true;
    for (const struct answer *a = answers; good && a < answers + ARRAY_COUNT(answers); a++) {
        const char *initial = a->initial != NULL ? a->initial : a->choose_initial(s);
        if (ctl_given(s->ctl, a->name)) {
            good = set_from_flag(s, a->name);
        } else if (asks && a->question != NULL) {
            good = ask(s, a, initial);
        } else if (initial[0] != '\0') {
            good = answers_set(s, a->name, initial);
        } else {
            good = false;
            (void)ctl_usage(s->ctl, "--%s is required, because it has no default in this case",
                            a->name);
        }
    }
    s->has_shop_key = s->has_shop_system;
    return good ? CTL_OK : CTL_USAGE;
}

bool answers_is_given(const struct setup *s, const char *name)
{
    return s->before != NULL && (ctl_given(s->ctl, name) || answers_is_changed(s, name));
}

bool answers_is_changed(const struct setup *s, const char *name)
{
    if (s->before == NULL || name == NULL) {
        return s->before != NULL && !json_equal(s->before->answers, s->answers);
    }
    return strcmp(answers_get(s->before, name), answers_get(s, name)) != 0;
}

/* An answer without a flag is validated again, because it may depend on one that has changed. After an interrupted
 * correction, the files have a mixture of the recorded and the intended answers, and can be changed to either. */
static bool reconcile(struct setup *s, const char *name)
{
    const char *recorded = answers_get(s->before, name);
    const char *intended = json_string_value(json_object_get(s->before->intended, name));
    const char *latest = intended != NULL ? intended : recorded;
    if (!(ctl_given(s->ctl, name) ? set_from_flag(s, name) : answers_set(s, name, latest))) {
        return false;
    }
    if (!answers_is_changed(s, name) && strcmp(latest, recorded) != 0) {
        return answers_set(s->before, name, latest);
    }
    if (ctl_given(s->ctl, "BUNDLE") && answers_is_changed(s, name)) {
        ctl_say("--%s was already set to %s when the bundle was written", name, recorded);
        ctl_hint("the same command without --%s; afterwards, correct it with holdfastctl setup "
                 "--%s on each host",
                 name, name);
        return false;
    }
    return true;
}

/* A flag that repeats the record must not undo what the administrator has written into a file since. */
static void keep_edited(const struct setup *s, const char *name, char *value, const char *edited,
                        size_t size)
{
    if (answers_is_changed(s, name)) {
        return;
    }
    if (answers_is_given(s, name) && strcmp(value, edited) != 0) {
        ctl_say("warning: --%s only repeats the earlier answer, so your later setting %s stays",
                name, edited);
        ctl_hint("--%s %s first, and then --%s %s", name, edited, name, value);
    }
    memcpy(value, edited, size);
}

enum ctl_exit answers_reconcile(struct setup *s)
{
    s->before = check_malloc(sizeof *s->before);
    *s->before = *s;
    s->before->answers = json_deep_copy(s->answers);
    /* The hosts come last, because the other answers were valid for the hosts that they were given with. */
    for (size_t i = 1; i <= ARRAY_COUNT(answers); i++) {
        if (!reconcile(s, answers[i % ARRAY_COUNT(answers)].name)) {
            return CTL_USAGE;
        }
    }
    keep_edited(s, "backup-dir", s->backup_dir, s->before->backup_dir, sizeof s->backup_dir);
    keep_edited(s, "listen-admin", s->listen_admin, s->before->listen_admin,
                sizeof s->listen_admin);
    return CTL_OK;
}
