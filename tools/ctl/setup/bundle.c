/* Bundles: one file for each host, with the record that the host will have and the secrets that all hosts share.
 *
 * Each host derives its own credentials and configuration from its bundle, exactly as a single host does from its answers. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/setup/setup.h"

static const char *const shared_secrets[] = {"root.key", "user.secret", "payment.secret",
                                             "api-keys", SETUP_CERTIFICATE};

struct setup_path bundle_name(size_t node_id)
{
    struct setup_path name;
    snprintf(name.text, sizeof name.text, "host-%zu.bundle", node_id);
    return name;
}

/* ---- reading ---- */

/* path: its name in messages. */
static json_t *load_from(const char *source, const char *path)
{
    struct text wrong = TEXT_INIT;
    json_t *bundle = ctl_read_json(source, &wrong);
    const json_t *files = json_object_get(bundle, "files");
    bool is_complete = json_is_string(json_object_get(files, "pgpass"));
    for (size_t i = 0; i < ARRAY_COUNT(shared_secrets); i++) {
        is_complete =
            is_complete && json_string_length(json_object_get(files, shared_secrets[i])) > 0;
    }
    if (!is_complete) {
        /* A parser's message would quote secrets. */
        bool is_unreadable = bundle == NULL && strncmp(text_cstring(&wrong), "line ", 5) != 0;
        ctl_say("cannot use %s as a bundle: %s", strcmp(path, "-") == 0 ? "the input" : path,
                is_unreadable ? text_cstring(&wrong) : "it is incomplete or not a bundle");
        ctl_hint("a file that 'holdfastctl setup --hosts A,B,C' wrote, such as host-1.bundle");
        json_decref(bundle);
        bundle = NULL;
    }
    text_close(&wrong);
    return bundle;
}

static void adopt_secrets(struct setup *s, const json_t *bundle)
{
    const char *name;
    json_t *content;
    json_object_foreach(json_object_get(bundle, "files"), name, content)
    {
        if (json_is_string(content)) {
            json_object_set(s->files, name, content);
        }
    }
}

static bool has_text(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value != NULL && strcmp(value, text) == 0;
}

static void refuse_other_node(const struct setup *s, const json_t *bundle)
{
    size_t id = (size_t)json_integer_value(json_object_get(bundle, "node_id"));
    ctl_say("this host is already node %zu of the cluster %s, and the bundle is for another node "
            "or cluster",
            s->node_id, s->cluster_id);
    if (has_text(bundle, "cluster_id", s->cluster_id) && members_is_successor(id, s->node_id)) {
        ctl_hint("node %zu was replaced. To let this machine join as node %zu, stop its services, "
                 "move the contents of %s and %s elsewhere, and repeat this command",
                 s->node_id, id, s->dir, s->data_dir);
    } else {
        ctl_hint("this host's own bundle, or holdfastctl setup without a bundle");
    }
}

bool bundle_read(struct setup *s, const char *path)
{
    json_t *bundle = load_from(path, path);
    bool good = bundle != NULL;
    if (good && s->progress == PROGRESS_NONE) {
        good = state_unpack(s, bundle, path);
    } else if (good &&
               (!has_text(bundle, "cluster_id", s->cluster_id) ||
                json_integer_value(json_object_get(bundle, "node_id")) != (json_int_t)s->node_id)) {
        refuse_other_node(s, bundle);
        good = false;
    }
    if (good) {
        adopt_secrets(s, bundle);
    }
    json_decref(bundle);
    return good;
}

/* ---- writing ---- */

bool bundles_adopt_members(struct setup *s, const struct setup_members *members,
                           const char *new_hosts)
{
    struct text names = TEXT_INIT;
    size_t number = 0; /* the highest of a host */
    bool good = members_find(members, s->node_id) != NULL;
    if (!good) {
        ctl_say("this host's node %zu is not among the members", s->node_id);
        ctl_hint("the same command on a host of holdfastctl member list");
    }
    for (size_t i = 0; good && i < members->count; i++) {
        const struct setup_member *m = &members->items[i];
        char raft[2 * CLIENT_ADDRESS_SIZE], node[2 * CLIENT_ADDRESS_SIZE];
        snprintf(raft, sizeof raft, "%s:%d", m->host, SETUP_PORT_RAFT);
        snprintf(node, sizeof node, "%s:%d", m->host, SETUP_PORT_NODE);
        good = strcmp(raft, m->raft) == 0 && strcmp(node, m->node) == 0;
        if (!good) {
            ctl_say("node %zu has the addresses %s and %s, but setup can only write %s and %s",
                    m->id, m->raft, m->node, raft, node);
            ctl_hint("the manual steps of docs/operations/cluster.md");
        }
        text_appendf(&names, "%s,", m->host);
        number = MAX(number, m->id % SETUP_ID_STEP);
    }
    text_appendf(&names, "%s", new_hosts);
    good = good && answers_set(s, "hosts", text_cstring(&names));
    for (size_t i = 0; good && i < s->hosts_count; i++) {
        s->ids[i] = i < members->count ? members->items[i].id : members_choose_id(s, ++number);
    }
    s->hosts_known = members->count;
    text_close(&names);
    return good;
}

/* The new hosts get the configuration of a new installation, because a changed option may name files that they lack. */
static void warn_of_edits(const struct setup *s)
{
    for (enum service_kind kind = 0; kind < SERVICE_BACKUP; kind++) {
        struct text names = TEXT_INIT;
        files_append_edits(s, services[kind].file, &names);
        if (names.len > 0) {
            ctl_say("warning: the new hosts will not get your changes to %s:%s",
                    files_path(s, services[kind].file).text, text_cstring(&names));
            ctl_hint("make the same changes on the new hosts before you send buyers to them");
        }
        text_close(&names);
    }
}

/* A restore can have given this node another address than node.ini has. A cluster that is down cannot be asked. */
static bool check_own_address(const struct setup *s)
{
    struct text members = TEXT_INIT;
    const char *host = host_name(s, s->node_id);
    char address[2 * ADDRESS_HOST_SIZE];
    snprintf(address, sizeof address, "\t%s:%d\t", host, SETUP_PORT_NODE);
    bool good = host_run_ctl(s, HOST_WORDS("member", "list", "-o", "plain", "--timeout", "2s"),
                             &members) != 0 ||
                strstr(text_cstring(&members), address) != NULL;
    if (!good) {
        ctl_say(
            "this node's address in the cluster is not %s:%d, so the new hosts could not reach it",
            host, SETUP_PORT_NODE);
        ctl_hint("holdfastctl member move %zu %s:%d %s:%d", s->node_id, host, SETUP_PORT_RAFT, host,
                 SETUP_PORT_NODE);
    }
    text_close(&members);
    return good;
}

/* Makes s->url lead to this host's PostgreSQL from other hosts. TLS settings of the administrator's are kept. */
static bool share_local_postgres(struct setup *s, const char *url)
{
    if (s->database == DATABASE_LOCAL && local_tls_is_needed(s)) {
        ctl_say("this host's PostgreSQL has no certificate yet that the new hosts could verify");
        ctl_hint("run 'holdfastctl setup --yes', which creates one, and repeat this command");
        return false;
    }
    struct text shared = TEXT_INIT;
    text_appendf(&shared, "%s", url);
    if (files_exist(s, SETUP_POSTGRES_CERTIFICATE) && strstr(url, "sslmode=") == nullptr &&
        strstr(url, "sslrootcert=") == nullptr) {
        text_appendf(&shared,
                     "%csslmode=verify-full&sslrootcert=", strchr(url, '?') != nullptr ? '&' : '?');
        database_append_encoded(&shared, files_path(s, SETUP_POSTGRES_CERTIFICATE).text);
    }
    bool good = database_parse_url(s, text_cstring(&shared), host_name(s, s->node_id));
    text_close(&shared);
    return good;
}

/* The new hosts use what this host uses now, but they reach a local PostgreSQL by this host's name, and have no certbot. */
static bool prepare_growing(struct setup *s)
{
    char url[SETUP_URL_SIZE];
    for (size_t i = 0; i < ARRAY_COUNT(shared_secrets); i++) {
        if (!files_exist(s, shared_secrets[i])) {
            ctl_say("%s is missing, and the new hosts need it",
                    files_path(s, shared_secrets[i]).text);
            return false;
        }
    }
    struct sizes sizes;
    if (sizes_choose(&s->machine, &sizes)) {
        warn_of_edits(s);
    }
    const struct certificate_state installed = certificate_inspect(s);
    if (installed.origin != ORIGIN_MISSING && !installed.is_valid) {
        ctl_say("the certificate in %s is damaged or expired, so the new hosts would refuse it",
                files_path(s, SETUP_CERTIFICATE).text);
        ctl_hint("renew it on this host first: run setup with --certificate and valid files, or "
                 "with --certificate self-signed");
        return false;
    }
    bool is_self_signed = installed.origin == ORIGIN_SELF_SIGNED;
    if (!answers_set(s, "certificate",
                     is_self_signed ? "self-signed" : files_path(s, SETUP_CERTIFICATE).text)) {
        return false;
    }
    if (!is_self_signed) {
        ctl_say("warning: the new hosts get a copy of the certificate, which you must renew there "
                "too: see docs/operations/gateways.md");
    }
    if (s->database == DATABASE_NONE) {
        return true;
    }
    if (!files_read_option(s, "node.ini", "postgres-url", url, sizeof url)) {
        ctl_say("%s has no postgres-url", files_path(s, "node.ini").text);
        return false;
    }
    bool is_local = strstr(url, "@localhost") != NULL;
    if (!(is_local ? share_local_postgres(s, url) : database_parse_url(s, url, NULL))) {
        return false;
    }
    memcpy(url, s->url, sizeof url);
    return answers_set(s, "postgres", url);
}

/* Whoever wrote a bundle, or could read it, knows its root key. */
static json_t *load_own(const char *path)
{
    struct stat status;
    json_t *bundle = NULL;
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode) &&
        status.st_uid == geteuid() && (status.st_mode & 077) == 0) {
        char opened[32];
        snprintf(opened, sizeof opened, "/proc/self/fd/%d", fd);
        bundle = load_from(opened, path);
    } else {
        ctl_say("%s already exists, but it is not a private file of this user, so others may know "
                "its secrets",
                path);
        ctl_hint("run setup in a directory of your own, such as your home directory");
    }
    if (fd >= 0) {
        close(fd);
    }
    return bundle;
}

/* Without the sticky bit, every user could replace the bundles before they are used. */
static bool check_directory(void)
{
    struct stat status;
    if (stat(".", &status) == 0 && (status.st_mode & (S_IWOTH | S_ISVTX)) == S_IWOTH) {
        ctl_say("every user can replace files in the current directory");
        ctl_hint("run setup in a directory of your own, such as your home directory");
        return false;
    }
    return true;
}

/* Continues an interrupted run with the secrets of a bundle that it wrote. */
static bool adopt_earlier(struct setup *s, const char *path, bool is_first)
{
    json_t *bundle = load_own(path);
    const char *cluster_id = json_string_value(json_object_get(bundle, "cluster_id"));
    bool fits = cluster_id != NULL && json_equal(json_object_get(bundle, "answers"), s->answers) &&
                ((is_first && s->hosts_known == 0) || strcmp(cluster_id, s->cluster_id) == 0);
    if (bundle != NULL && !fits) {
        ctl_say("%s already exists and was written with different answers", path);
        ctl_hint("use another working directory, or remove the bundles if no host has used them");
    }
    bool good = fits && state_unpack(s, bundle, path);
    if (good) {
        adopt_secrets(s, bundle);
    }
    json_decref(bundle);
    return good;
}

static bool write_bundle(struct setup *s, size_t node_id, json_t *shared)
{
    json_t *bundle = state_pack(s);
    json_object_set_new(bundle, "node_id", ctl_json_u64(node_id));
    json_object_set(bundle, "files", shared);
    char *json = json_dumps(bundle, JSON_INDENT(2));
    CHECK(json != NULL);
    bool good = files_write(bundle_name(node_id).text, json, 0600);
    free(json);
    json_decref(bundle);
    return good;
}

/* It replaces those that exist, so none that has appeared in the meantime survives. */
bool bundles_write_files(struct setup *s)
{
    json_t *shared = files_pack_shared(s);
    bool good = shared != NULL;
    files_remove_temporary(".");
    for (size_t i = s->hosts_known; good && i < s->hosts_count; i++) {
        good = write_bundle(s, s->ids[i], shared);
    }
    json_decref(shared);
    return good;
}

static void print_bundles(const struct setup *s)
{
    json_t *records = json_array();
    for (size_t i = s->hosts_known; i < s->hosts_count; i++) {
        json_array_append_new(records,
                              json_pack("{s:I, s:s, s:s}", "node_id", (json_int_t)s->ids[i], "host",
                                        s->hosts[i], "bundle", bundle_name(s->ids[i]).text));
    }
    ctl_print(s->ctl, "node_id=NODE, host, bundle", records);
    (void)fflush(stdout);
}

static void explain_next(const struct setup *s)
{
    const char *dir = s->uses_systemd ? "" : " --dir DIR";
    fprintf(stderr,
            "\nInstall holdfast on each host, and run setup there with the host's bundle:\n");
    for (size_t i = s->hosts_known; i < s->hosts_count; i++) {
        fprintf(stderr, "  ssh root@%s holdfastctl setup -%s --yes < %s\n", shell_word(s->hosts[i]),
                dir, bundle_name(s->ids[i]).text);
    }
    fprintf(stderr,
            "On the host itself, the command is: holdfastctl setup BUNDLE%s\n"
            "The bundles contain the root key. Delete them afterwards.\n",
            dir);
}

void bundles_print(const struct setup *s)
{
    print_bundles(s);
    if (!s->is_dry) {
        explain_next(s);
    }
}

bool bundles_prepare(struct setup *s)
{
    bool good =
        check_directory() && (s->hosts_known == 0 || (check_own_address(s) && prepare_growing(s)));
    bool is_first = true;
    for (size_t i = s->hosts_known; good && i < s->hosts_count; i++) {
        if (access(bundle_name(s->ids[i]).text, F_OK) == 0) {
            good = adopt_earlier(s, bundle_name(s->ids[i]).text, is_first);
            is_first = false;
        }
    }
    s->node_id = 0; /* this machine need not be one of the new hosts */
    return good && preflight_bundles(s);
}

enum ctl_exit bundles_write(struct setup *s)
{
    if (!bundles_prepare(s)) {
        ctl_say("nothing was changed");
        return CTL_FAILURE;
    }
    struct sizes sizes;
    CHECK(sizes_choose(&s->machine, &sizes));
    fprintf(stderr, "Plan:\n  1. write a bundle for each new host into this directory, with %s\n",
            sizes.summary);
    if (!s->is_dry && !bundles_write_files(s)) {
        return CTL_FAILURE;
    }
    bundles_print(s);
    return CTL_OK;
}
