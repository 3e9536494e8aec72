/* setup: turns six answers into a running host. docs/internals/design/setup.md
 *
 * Happy path: collect the answers (answers.c) → check everything that can be wrong, without changing anything
 * (preflight.c, certificate.c, database.c) → print the steps that are not done yet → confirm → run them (steps.c) → check.
 * With several hosts, the answers and the shared secrets go into bundles instead (bundle.c), and each host continues from
 * its bundle. On a host that has a record, a flag corrects its answer (change.c), and what is broken is repaired (repair.c,
 * members.c). --replace puts a new host in the place of a lost one (replace.c).
 *
 * Failure modes: every step finds out from the host whether it is done, and can be interrupted anywhere. A function that
 * returns false has already printed the cause and the cure. */
#ifndef TOOLS_CTL_SETUP_H
#define TOOLS_CTL_SETUP_H

#include <libpq-fe.h>
#include <pwd.h>

#include "net/link/address.h"
#include "tools/ctl/backup/config_host.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/serve/environment_file.h"
#include "tools/ctl/setup/sizes.h"

#define SETUP_HOSTS_MAX     7
#define SETUP_PATH_SIZE     256 /* of a directory that an answer names */
#define SETUP_URL_SIZE      2048
#define SETUP_PASSWORD_SIZE 512

/* A replacement's node ID is this much higher than that of the lost node, so the last digit remains the host's number. */
#define SETUP_ID_STEP 10

#define SETUP_HOST_SIZE   (ADDRESS_HOST_SIZE + 2) /* an IPv6 address is in brackets */
#define SETUP_DIGEST_SIZE 65

#define SETUP_RECORD      "setup.json"
#define SETUP_SHOP_KEY    "shop-system.key"
#define SETUP_ACME_DIR    "/var/lib/holdfast-acme"
#define SETUP_CERTIFICATE "tls.pem"
#define SETUP_SELF_SIGNED "self-signed.crt" /* the public part, for clients */

/* The key and certificate of the PostgreSQL that setup has installed, and the public part, for the other hosts. */
#define SETUP_POSTGRES_KEY         "local-postgres.pem"
#define SETUP_POSTGRES_CERTIFICATE "local-postgres.crt"

/* The record of `recover`, and its stage until the node is started. */
#define SETUP_RECOVERY_RECORD "recover.json"
#define SETUP_RECOVERY_BEGUN  "begun"

/* The first line of a certificate that certbot may replace. */
#define SETUP_CERTBOT_MARK "# Installed by certbot"

#define SETUP_PORT_RAFT 7001
#define SETUP_PORT_NODE 7101
/* Listeners on the loopback interface, which no question asks for. */
#define SETUP_NODE_MONITORING    "127.0.0.1:7201"
#define SETUP_GATEWAY_MONITORING "127.0.0.1:8082"
#define SETUP_ADMIN_API          "127.0.0.1:8083"
#define SETUP_RELAY_MONITORING   "127.0.0.1:8090"

enum setup_certificate { CERTIFICATE_SELF_SIGNED, CERTIFICATE_CERTBOT, CERTIFICATE_FILE };
enum setup_database { DATABASE_LOCAL, DATABASE_URL, DATABASE_NONE };

/* What the record says is done. It never goes back. */
enum setup_progress {
    PROGRESS_NONE,       /* there is no record */
    PROGRESS_ANSWERED,   /* the answers are fixed */
    PROGRESS_CONFIGURED, /* the files and the data directory exist, and are never created again */
    PROGRESS_RUNNING,    /* the node has been a member of a running cluster */
};

/* What a corrected answer still needs after the files were changed. The lower bits are restarts, by service_kind. The record
 * stores these values. */
enum setup_pending {
    PENDING_RELOAD =
        1U << SERVICES, /* of the public gateways, which reload the administration gateway */
    PENDING_MOVE = 1U << (SERVICES + 1), /* the cluster has the node's previous address */
};

struct setup_path {
    char text[2 * SETUP_PATH_SIZE];
};

struct setup {
    struct ctl *ctl;
    bool uses_systemd; /* false with --dir */
    bool is_dry;
    char dir[SETUP_PATH_SIZE], data_dir[SETUP_PATH_SIZE];

    /* The answers as texts, by the names of their flags, and what they mean. */
    json_t *answers;
    char hosts[SETUP_HOSTS_MAX][SETUP_HOST_SIZE];
    size_t hosts_count;
    char domain[ADDRESS_HOST_SIZE];
    uint16_t port;
    enum setup_certificate certificate;
    char chain_file[SETUP_PATH_SIZE], key_file[SETUP_PATH_SIZE];
    enum setup_database database;
    char url
        [SETUP_URL_SIZE]; /* without password and passfile; for DATABASE_LOCAL, once the server runs */
    char backup_dir[SETUP_PATH_SIZE];
    char listen_admin[ADDRESS_HOST_SIZE + 8];
    bool has_shop_system; /* the public gateway gets a shop/ credential */

    /* The rest of the record, which a bundle has too. */
    size_t node_id; /* of this host */
    size_t
        ids[SETUP_HOSTS_MAX]; /* of the hosts' nodes: 1, 2, 3 and so on, until a host is replaced */
    size_t hosts_known;       /* joining: this many hosts form the cluster already; otherwise 0 */
    size_t replaced_id;       /* of the lost node whose place this host takes, or 0 */
    bool has_shop_key; /* setup has added the shop system's API key, even if it is gone since */
    /* Of the certificate files when they were last installed; empty if that is not known. */
    char certificate_digest[SETUP_DIGEST_SIZE];
    char cluster_id[CLUSTER_ID_TEXT_SIZE];
    struct machine machine;
    enum setup_progress progress;
    unsigned pending; /* setup_pending; a bundle does not have it */
    json_t *intended; /* the answers of a correction that was interrupted, or NULL */

    struct setup *before; /* as the record had it before the flags were applied, or NULL */
    json_t *files;        /* contents by name: from a bundle, or generated and not written yet */
    char password[SETUP_PASSWORD_SIZE];
    bool awaits_restart; /* this run has asked for a restart of `serve` */
    bool
        has_history; /* the database or the backup has belonged to this cluster before: never found it again */
};

/* ---- answers.c ---- */

/* Sets the directories from --dir. */
enum ctl_exit answers_choose_directories(struct setup *s);
/* Takes the answers from flags, questions and defaults. */
enum ctl_exit answers_collect(struct setup *s);
/* The answers of a record or a bundle are loaded: applies the flags, and keeps the earlier state in s->before. */
enum ctl_exit answers_reconcile(struct setup *s);
/* Whether this run repeats or corrects a recorded answer. */
bool answers_is_given(const struct setup *s, const char *name);
/* Whether it corrects that answer; with a NULL name, any answer. */
bool answers_is_changed(const struct setup *s, const char *name);
/* Validates a host's name, and gives it the form in which it is stored. */
bool answers_parse_host(const char *name, char normal[static SETUP_HOST_SIZE]);
/* Validates and stores one answer. */
bool answers_set(struct setup *s, const char *name, const char *text);
const char *answers_get(const struct setup *s, const char *name);
/* Validates and stores all answers of a record. */
bool answers_load(struct setup *s, const json_t *answers);

/* ---- change.c: corrected answers ---- */

/* Refuses a correction that is unsafe or contradicts the administrator's edits. Adds what it will need to s->pending. */
bool change_check(struct setup *s);
void change_describe(struct setup *s, struct text *t);
bool change_apply(struct setup *s);

/* ---- repair.c: files that were lost, or have the wrong permissions ---- */

/* Whether root.key is there, and is still the key that the node uses. */
bool repair_has_root_key(const struct setup *s);
/* Warns of what setup cannot repair. */
void repair_warn(const struct setup *s);
void repair_describe(struct setup *s, struct text *t);
bool repair_files(struct setup *s);

/* ---- members.c: the lists of nodes ---- */

struct setup_member {
    size_t id;
    char host[SETUP_HOST_SIZE], raft[SETUP_HOST_SIZE + 8], node[SETUP_HOST_SIZE + 8];
    bool is_voter, is_connected; /* only the cluster knows */
};

struct setup_members {
    struct setup_member items[CTL_NODES_MAX];
    size_t count;
};

/* The voters and standbys, by ID. False: no leader has responded. It prints nothing. */
bool members_ask_cluster(const struct setup *s, struct setup_members *members);
/* The members in node.ini. */
void members_read_configured(const struct setup *s, struct setup_members *members);
const struct setup_member *members_find(const struct setup_members *members, size_t id);
bool members_is_successor(size_t id, size_t earlier_id);
/* The member that has replaced this node, or NULL. */
const struct setup_member *members_find_successor(const struct setup_members *members, size_t id);
/* This ID for a new node, or the next one with its last digit if setup has revoked it. */
size_t members_choose_id(const struct setup *s, size_t id);
void members_describe(struct setup *s, struct text *t);
bool members_update(struct setup *s);

/* ---- replace.c ---- */

enum ctl_exit replace_run(const struct setup *s);

/* ---- state.c: the record ---- */

/* A random one. */
void state_make_cluster_id(char text[static CLUSTER_ID_TEXT_SIZE]);
/* The answers and the rest of the record, without secrets. */
json_t *state_pack(const struct setup *s);
bool state_unpack(struct setup *s, const json_t *record, const char *origin);
/* Loads DIR/setup.json if it exists. */
bool state_read(struct setup *s);
bool state_write(struct setup *s, enum setup_progress progress);

/* ---- bundle.c ---- */

struct setup_path bundle_name(size_t node_id);
/* Makes the hosts those of a cluster's members, followed by the new ones, whose names are separated by commas. */
bool bundles_adopt_members(struct setup *s, const struct setup_members *members,
                           const char *new_hosts);
/* Writes a bundle for every host that is not in the cluster yet into the current directory. */
enum ctl_exit bundles_write(struct setup *s);
/* Its three parts. After the first, s no longer describes this host. */
bool bundles_prepare(struct setup *s);
bool bundles_write_files(struct setup *s);
void bundles_print(const struct setup *s);
/* Loads a bundle, which must fit the host's record if it has one. */
bool bundle_read(struct setup *s, const char *path);

/* ---- files.c ---- */

/* Who can read a file. Root always can. */
enum setup_access { ACCESS_ROOT, ACCESS_SERVICE, ACCESS_GATEWAYS, ACCESS_ALL };

struct setup_file {
    const char *name;
    enum service_kind service; /* without it, the host does not get the file */
    enum setup_access access;
    bool is_shared; /* the same on all hosts, so a bundle has it */
    /* Appends the content, or nothing if this host needs no such file. */
    bool (*generate)(struct setup *s, const struct setup_file *f, struct text *t);
    const char *credential; /* its name without the node's ID */
    const char *source;     /* another file with the same content */
};
extern const struct setup_file setup_files[];
extern const size_t setup_files_count;

struct config_attributes files_attributes(const struct setup *s, const struct setup_file *f);
struct setup_path files_path(const struct setup *s, const char *name);
bool files_exist(const struct setup *s, const char *name);
/* The content of a file: from DIR if it is there, else from the bundle, else generated. NULL: it cannot be had. */
const char *files_content(struct setup *s, const char *name);
/* The name of a file that setup would write and that exists, or NULL. */
const char *files_find_existing(const struct setup *s);
/* The secrets that all hosts share, by name. */
json_t *files_pack_shared(struct setup *s);
bool files_write_missing(struct setup *s);
/* Appends the line of api-keys for a caller's name and role, and for the key in a file of DIR. */
bool files_append_key_line(struct setup *s, const char *caller, const char *file, struct text *t);
void files_append_line_of_key(const char *caller, const char *key, struct text *t);
/* Adds the names of the credentials that setup can have given to a node's host, and that are not revoked. */
void files_list_credentials(const struct setup *s, size_t node_id, struct words *names);
/* Whether a new host could not have this node ID, because its credentials would be refused. */
bool files_are_credentials_revoked(const struct setup *s, size_t node_id);
/* Writes one of setup's files, and keeps a copy of a secret that it replaces. */
bool files_replace(const struct setup *s, const char *name, const char *content);
/* The same with what the answers and the other files ask for now. */
bool files_generate_again(struct setup *s, const char *name);
/* Appends the content of a file in DIR. */
bool files_read(const struct setup *s, const char *name, struct text *content);
/* Changes the content of a file in DIR, and keeps its owner and mode. */
bool files_rewrite(const struct setup *s, const char *name, const char *content);
/* Copies a file that is about to be replaced to NAME.1, NAME.2 and so on, which only the current user can read. */
bool files_keep_copy(const struct setup *s, const char *name);
/* Writes any file atomically, for the current user. */
bool files_write(const char *path, const char *content, mode_t mode);
/* Removes what an interrupted write has left in a directory. */
void files_remove_temporary(const char *directory);

/* ---- shop_key.c: the shop system's API key ---- */

bool shop_key_generate(struct setup *s, const struct setup_file *f, struct text *t);
/* Appends its line of api-keys, if the host has that key. */
bool shop_key_append_line(struct setup *s, struct text *t);
/* Whether a corrected answer adds or removes the key. */
bool shop_key_is_changed(const struct setup *s);
bool shop_key_apply(struct setup *s);

/* ---- settings.c: the options in the configuration files ---- */

/* Reads an option from one of the .ini files in DIR. False: the file does not set it. */
bool files_read_option(const struct setup *s, const char *file, const char *option, char *value,
                       size_t size);
/* Whether the option names this file of DIR. */
bool settings_names_file(const struct setup *s, const char *file, const char *option,
                         const char *name);
/* Reads a variable from backup.conf. False: the file does not set it. */
bool files_read_backup_variable(const struct setup *s, const char *name, char *value, size_t size);
/* Appends the options that an .ini file in DIR sets differently than setup would, as " name" each. */
void files_append_edits(const struct setup *s, const char *file, struct text *names);

/* Passes each option of an .ini file in DIR to `visit`, also repeated ones, until that returns false. */
typedef bool (*settings_cb)(const char *name, const char *value, void *context);
bool settings_visit(const struct setup *s, const char *file, settings_cb visit, void *context);
/* Changes the value of an option that the file sets, and keeps the rest of the file. */
bool settings_replace(const struct setup *s, const char *file, const char *option,
                      const char *value);
/* The same for an option that may be repeated. Only its first line remains. */
bool settings_set_list(const struct setup *s, const char *file, const char *option,
                       const char *value);
/* Appends the options whose value contains the text, as " name" each. */
void settings_append_mentions(const struct setup *s, const char *file, const char *text,
                              struct text *names);
/* Appends a configuration file as it must be after the change from s->before to s, and the options that the change concerns,
 * as " name" each. False: one of them has a value of the administrator's that setup cannot adapt. */
bool settings_merge(const struct setup *s, const char *file, struct text *content,
                    struct text *names);

/* ---- config.c: the configuration files ---- */

#define CONFIG_FILES (SERVICES + 1)
/* The file of a service_kind, and after those ctl.ini. */
const char *config_file(size_t index);
/* Appends the text of one of these files. */
void config_generate(const struct setup *s, const char *file, struct text *t);
/* Whether this host runs the service. */
bool config_runs(const struct setup *s, enum service_kind kind);
/* Whether that node's host runs the backup. */
bool config_has_backup(size_t node_id);
bool config_redirects(const struct setup *s);
/* The URL with a password file of DIR. */
void config_append_url(const struct setup *s, const char *passfile, struct text *t);

/* ---- certificate.c ---- */

/* Appends a new key and a self-signed certificate for the domain and the hosts. */
void certificate_generate(const struct setup *s, const char *common_name, long days,
                          struct text *pem);
/* What follows the key in such a text; "" if it has no certificate. */
const char *certificate_public_part(const char *pem);
/* Appends the key and the chain: the files of the answer, or a new self-signed certificate. */
bool certificate_provide(const struct setup *s, struct text *pem);
/* Whether a gateway can use this key and chain for the domain. */
bool certificate_check(const struct setup *s, const char *pem);

enum certificate_origin { ORIGIN_MISSING, ORIGIN_SELF_SIGNED, ORIGIN_CERTBOT, ORIGIN_OWN };
struct certificate_state {
    enum certificate_origin origin;
    bool is_complete; /* the key and the chain can be loaded */
    bool is_valid;    /* and it has not expired */
    bool is_overdue;  /* for its renewal */
    bool has_domain;
    int64_t begins_ms, expires_ms;
};
/* Examines tls.pem, and prints nothing. */
struct certificate_state certificate_inspect(const struct setup *s);
struct certificate_state certificate_inspect_files(const struct setup *s, const char *chain,
                                                   const char *key);
/* Refuses answers that would leave a certificate for another domain, and warns of one that setup will not repair. */
bool certificate_check_installed(const struct setup *s);
/* Whether this run installs the files of --certificate. */
bool certificate_is_replaced(const struct setup *s);
/* Notes in s that tls.pem has the files of the answer, if that names files. */
void certificate_note_installed(struct setup *s);
void certificate_describe(struct setup *s, struct text *t);
bool certificate_install(struct setup *s);

/* ---- certbot.c ---- */

/* Whether certbot must obtain a certificate. */
bool certbot_is_pending(const struct setup *s);
/* Refuses a gateway that cannot answer the challenge, and warns of renewals that would not be installed. */
bool certbot_check(const struct setup *s);
void certbot_describe(struct setup *s, struct text *t);
bool certbot_run(struct setup *s);
/* Ends the renewals, and keeps certbot's files. */
bool certbot_stop_renewing(void);

/* ---- database.c ---- */

/* Writes a libpq URL or connection string to s->url in a form that needs no quoting, and keeps its password apart. host:
 * replaces that of the text, unless NULL. */
bool database_parse_url(struct setup *s, const char *text, const char *host);
/* Appends a value of a URL's query. */
void database_append_encoded(struct text *t, const char *value);
/* Connects to s->url and checks that the cluster can use the database. Sets password and has_history. */
bool database_check(struct setup *s, bool warns);
/* How many events the database at s->url has stored; 0 if it cannot be asked. */
uint64_t database_count_events(const struct setup *s);
/* Applies the migrations to s->url, with the password in DIR. */
bool database_create_schema(struct setup *s);
/* The line of a password file, and back. */
void database_append_passfile(const char *password, struct text *t);
void database_read_passfile(struct setup *s, const char *content);

/* ---- local_postgres.c: Debian's PostgreSQL on this host ---- */

bool local_postgres_is_running(struct setup *s);
/* Appends what keeps the server from running now, after a boot or after a failure. */
void local_postgres_describe_start(struct setup *s, struct text *t);
bool local_postgres_start(struct setup *s);
/* Refuses a role or database that setup has not created for this cluster. The server runs. */
bool local_postgres_check(struct setup *s);
void local_postgres_describe_database(struct setup *s, struct text *t);
bool local_postgres_create_database(struct setup *s);
/* False: there is no server. */
bool local_postgres_find_port(const struct setup *s, char port[static 8]);
/* Connects as the superuser, in a process of the user postgres. NULL with a line in error, of CONNECT_ERROR_SIZE. */
PGconn *local_postgres_connect(const char *port, char *error);

/* ---- local_tls.c: the certificate of that server ---- */

/* Whether other hosts may use the server, and could not verify it. */
bool local_tls_is_needed(const struct setup *s);
bool local_tls_install(struct setup *s);

/* ---- preflight.c ---- */

/* Checks that files can be written at a path, which need not exist yet, and that its disk has this much free. */
bool preflight_writable(const char *path, uint64_t free_min);
/* Whether the path is the directory or lies within it. */
bool preflight_is_below(const char *path, const char *directory);
/* Checks that this is root, on a host with systemd and the package. */
bool preflight_system(const struct setup *s);
/* Refuses a host that was configured by hand. */
bool preflight_unconfigured(const struct setup *s);
/* Checks this host before anything is changed, and prints warnings. */
bool preflight_host(struct setup *s);
/* Checks one answer against this host, so that a question can be asked again at once. */
bool preflight_answer(struct setup *s, const char *name);
/* Checks what is needed to write bundles. */
bool preflight_bundles(struct setup *s);

/* ---- steps.c ---- */

struct setup_step {
    /* Appends what the step will do, or nothing if it is done or not needed. */
    void (*describe)(struct setup *s, struct text *t);
    bool (*run)(struct setup *s);
};
extern const struct setup_step setup_steps[];
extern const size_t setup_steps_count;

/* The data directory was created, and is now empty or gone. */
bool steps_data_is_lost(const struct setup *s);
/* For `recover`: the directories and the local PostgreSQL of a host that has got only its configuration back. */
void steps_describe_empty_host(struct setup *s, struct text *t);
bool steps_prepare_empty_host(struct setup *s);
/* Whether the database belongs on this host, and is missing or stopped. */
bool steps_lack_local_database(struct setup *s);

/* ---- plan.c ---- */

/* Returns an item for each step: its description, or null if it is done. */
json_t *plan_make(struct setup *s, const struct setup_step *steps, size_t count);
/* Prints the plan for a person, or with --dry-run as data. Returns the number of steps that are not done. */
size_t plan_print(const struct setup *s, const json_t *plan);
/* count: as plan_print has returned it. */
bool plan_run(struct setup *s, const struct setup_step *steps, const json_t *plan, size_t count);

/* ---- units.c: the services under systemd ---- */

/* state: "is-active", "is-enabled" or "is-failed" */
bool units_is(const char *state, const char *unit);
/* Whether it is stopped or disabled. A masked unit is left to the administrator. */
bool units_needs_start(const char *unit);
/* Empty content removes the file. */
bool units_write_drop_in(const char *path, const char *content);
/* Adds the units that run a service. The public gateway can have instances that share its port. */
void units_list(enum service_kind kind, struct words *units);
void units_describe_start(struct setup *s, struct text *t);
bool units_start(struct setup *s);
/* The restarts and the reload of s->pending. */
void units_describe_restart(struct setup *s, struct text *t);
bool units_restart(struct setup *s);
/* Prints the last lines. */
void units_print_log(const char *unit);
/* Waits until a service answers at the address, or with a NULL address until the cluster has a leader. */
bool units_wait(const struct setup *s, const char *unit, const char *address, const char *path);
/* Waits until each unit of a gateway answers the path with status 200. */
bool units_wait_for_gateway(const struct setup *s, enum service_kind kind, const char *path);

/* ---- host.c: programs, users and ports of this host ---- */

#define HOST_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Runs a program and returns its exit status, negative if it did not end normally. Its standard output and error go to `output`;
 * if that is NULL, to standard error. */
int host_run(const char *const *words, struct text *output);
/* The same without output, unless the program fails. */
bool host_must(const char *const *words);
/* Runs holdfastctl against this host's cluster, whatever contexts and variables the user has. */
int host_run_ctl(const struct setup *s, const char *const *words, struct text *output);
bool host_must_ctl(const struct setup *s, const char *const *words);
/* Returns what it prints as JSON, or NULL if it fails. Its messages are dropped. */
json_t *host_query_ctl(const struct setup *s, const char *const *words);
bool host_has_leader(const struct setup *s);
/* Locks DIR, if it exists, until this process and the programs that it starts have ended. The next setup therefore waits for
 * an installation that an interrupted one has left running. */
bool host_lock_directory(const struct setup *s);
/* Creates a directory with this mode, and its parents, as far as they are missing. */
bool host_make_directory(const char *path, mode_t mode);
/* The same, and gives it to a service's user. */
bool host_prepare_directory(const struct setup *s, const char *path, const char *owner,
                            mode_t mode);
bool host_has_package(const char *name);
bool host_install_package(const char *name);
/* The account that a service runs as, under systemd or under `serve`. NULL: it runs as the current user, or the name is
 * NULL. Valid until the next call. */
const struct passwd *host_user(const struct setup *s, const char *name);
/* mode: as for access(2). */
bool host_can_access(const struct setup *s, const char *user, const char *path, int mode);
/* The name of a node's host among the answers, or NULL. */
const char *host_name(const struct setup *s, size_t node_id);
/* "HOST:PORT" of such a node. */
struct setup_path host_address(const struct setup *s, size_t node_id, int port);
/* Whether something accepts connections at HOST:PORT. With an HTTP path, it must also answer that with status 200. */
bool host_answers(const char *address, const char *path);

#endif
