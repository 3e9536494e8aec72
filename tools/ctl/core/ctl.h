/* ctl: what every command of holdfastctl gets, and how it talks to the cluster.
 *
 * What it owns: the connection (opened at the first request, closed by main), the deadline of each
 * request, the translation of every way a request can end into an exit status and a message that
 * names the next thing to try. What it refuses: to retry what may have happened without the same
 * idempotency key; to print anything but data on standard output.
 *
 * Happy path: a handler fills a command or a request → ctl_submit or ctl_ask → CTL_OK and the
 * answer → records to output. Any other exit status was already explained on standard error: the
 * handler hands it on. */
#ifndef TOOLS_CTL_CTL_H
#define TOOLS_CTL_CTL_H

#include <jansson.h>

#include "base/text.h"
#include "net/client/client.h"
#include "proto/limits.h"
#include "proto/node.pb-c.h"
#include "proto/node/cluster_id.h"
#include "proto/problem/problem.h"
#include "proto/record/records.h"
#include "proto/record/words.h"
#include "tools/ctl/core/output.h"
#include "tools/ctl/core/parse.h"
#include "tools/ctl/core/table.h"

#define CTL_SCOPE        "k:ctl" /* whose idempotency keys ours are: proto/command/command.h */
#define CTL_NODES_MAX    CLIENT_NODES_MAX
#define CTL_KEY_SIZE     32  /* of a random idempotency key, with its NUL */
#define CTL_PAGE_ITEMS   500 /* asked for at once by lists */
#define CTL_ATTEMPTS_MAX 20  /* see ctl_name_attempt */
#define CTL_CLUSTER_SIZE CLUSTER_ID_TEXT_SIZE

struct ctl {
    struct ctl_arguments arguments;
    struct output output;
    uint64_t timeout_ms;
    struct client_sync *session; /* NULL until the first request */
    char key[CTL_KEY_SIZE];      /* a random key, made when none was given */
    int64_t now_ms;       /* the cluster's time when it was first needed: now, +10s; 0: not yet */
    struct text resolved; /* relative times as they were resolved: " --opens 2026-…" */
    uint32_t credential_kind; /* of the session; 0: it has the cluster key */
    bool has_changed;   /* a step of this command is done: no message may say that nothing was */
    bool order_is_lost; /* the order that was last not found has an id that a restore has lost */
    char author[BY_SIZE_MAX + 1]; /* "holdfastctl (ann)", for the histories; set by ctl_open */
};

/* ---- arguments ---- */

/* The value of an operand or option, which must be one of the command's: given tells whether it has one. */
const struct ctl_value *ctl_value(const struct ctl *ctl, const char *name);
/* Shorthands: the text (NULL when not given); whether it was given. */
const char *ctl_text(const struct ctl *ctl, const char *name);
bool ctl_given(const struct ctl *ctl, const char *name);
struct str ctl_str(const struct ctl *ctl, const char *name);

/* ---- messages (ctl.c) ---- */

/* "holdfastctl: …" on standard error. Both take printf's arguments; hint is the "try:" line. */
void ctl_say(const char *format, ...) __attribute__((format(printf, 1, 2)));
void ctl_hint(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* What is wrong with the command line; the hint is the command's --help. Returns CTL_USAGE. */
enum ctl_exit ctl_usage(const struct ctl *ctl, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A list ended at --limit. */
void ctl_say_more(size_t printed);

/* Whether a person is there to answer a question that a script must not get. */
bool ctl_can_ask(const struct ctl *ctl);

/* Asks before something severe. name: what must be typed, or given by --confirm; format: the sentence
 * of what will happen. Returns CTL_OK to go on. */
enum ctl_exit ctl_confirm(struct ctl *ctl, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- what was not done (refusal.c) ---- */

/* Explains a refusal of the engine, and prints it with -o json. c: the refused command, or NULL. */
void ctl_refused(struct ctl *ctl, const struct reply *r, const struct command *c);
/* With -o json: the problem, as over HTTP. The caller explains it. */
void ctl_print_problem(struct ctl *ctl, enum problem p);
/* The same with the fields that a refusal has. */
void ctl_print_refusal(struct ctl *ctl, const struct reply *r);

/* In place of what the credential does not allow to read. */
#define CTL_HIDDEN "not visible to you"

/* ---- requests (session.c) ---- */

/* Whether the open session's credential is of one of these kinds, or may do everything. For what a command shows only if
 * it may: to ask in vain leaves an entry in the audit log. */
bool ctl_may(const struct ctl *ctl, uint32_t kinds);

/* Reads the cluster's key. CTL_USAGE after saying why it cannot be used. */
enum ctl_exit ctl_read_keys(const char *file, struct link_keys *keys);
/* Connects if that was not done. */
enum ctl_exit ctl_open(struct ctl *ctl);
void ctl_close(struct ctl *ctl);

/* Submits with scope, key and deadline filled in (a scope or key already there is kept). CTL_OK:
 * the engine did it. Else it was explained. reply may be NULL. */
enum ctl_exit ctl_submit(struct ctl *ctl, struct command *command, struct reply *reply);
/* The same, but a refusal with this result is the caller's to explain: CTL_REFUSED without a word. */
enum ctl_exit ctl_submit_unless(struct ctl *ctl, struct command *command, struct reply *reply,
                                enum result handled);
/* The same, but every result of the engine is CTL_OK and the caller's to look at. */
enum ctl_exit ctl_submit_quietly(struct ctl *ctl, struct command *command, struct reply *reply);

/* For what is read, changed and sent with the version that was read; again, when somebody else was faster. Returns the
 * key of the attempt `number`, from 1: another version is another command. Of the user's KEY it makes KEY, KEY.2 and
 * so on; "": there is none, and ctl_submit makes a new one. */
struct str ctl_name_attempt(struct ctl *ctl, int number, char key[static KEY_SIZE_MAX + 1]);
/* Others were faster CTL_ATTEMPTS_MAX times. what: "sale". */
void ctl_say_changing(const char *what);

/* Who runs this program; behind sudo, who did before. */
const char *ctl_user(void);
/* After a change of a SKU: its units as the reply has them. more: an object whose members are printed with
 * -o json, too; freed; or NULL. */
void sku_print_reply(struct ctl *ctl, const char *id, const struct reply *r, json_t *more);

/* What a node is asked. */
struct ctl_question {
    Holdfast__Request__BodyCase what;
    void *body; /* the message that goes with it, lent; NULL: as ctl_make_body makes it */
    /* CLIENT_TARGET_*, a node's id, or CTL_TARGET_CHOSEN. The leader tells the newest state. */
    uint64_t target;
    uint64_t min_index;       /* that a node must have applied to answer */
    uint64_t timeout_ms;      /* 0: that of the command */
    uint32_t node_timeout_ms; /* for how long the node may try; 0: as long */
    bool redacted; /* a response without buyers and prices will do: server/session/redact.h */
};
#define CTL_TARGET_CHOSEN (UINT64_MAX - 2) /* as --consistency says */
/* ASK(GET_SALE, &body, CLIENT_TARGET_LEADER) */
#define ASK(what, ...) (&(struct ctl_question){HOLDFAST__REQUEST__BODY_##what, __VA_ARGS__})

/* A request's message, whose fields are the operands and options with their names, "id" the first operand. The caller's
 * to free. */
void *ctl_make_body(const struct ctl *ctl, Holdfast__Request__BodyCase what);

/* CTL_OK: *response has STATUS_OK and the body that answers this question. It is the caller's: ctl_free. Else it was
 * explained, and *response is NULL. */
enum ctl_exit ctl_ask(struct ctl *ctl, const struct ctl_question *q, Holdfast__Response **response);
/* The same for what may not be there: CTL_OK with *response NULL then. */
enum ctl_exit ctl_find(struct ctl *ctl, const struct ctl_question *q,
                       Holdfast__Response **response);
/* Reports that ctl_find found nothing, as ctl_ask does. Returns CTL_REFUSED. */
enum ctl_exit ctl_refuse_not_found(struct ctl *ctl);
/* If a connected node is too old for this program, returns a static text with the step to take. The session must be open. */
const char *ctl_explain_outdated(const struct ctl *ctl);
/* Like ctl_ask, but without a word on standard error; *wrong then says why (static text), and *response is what came, or NULL. */
enum ctl_exit ctl_ask_quietly(struct ctl *ctl, const struct ctl_question *q,
                              Holdfast__Response **response, const char **wrong);
void ctl_free(Holdfast__Response *response); /* or NULL */

/* ---- what the nodes say of the cluster (status.c) ---- */

/* The NodeStatus of a target. CTL_OK: response->node_status is there and the caller's, else it was
 * explained (or *wrong says why) and *response is NULL. */
enum ctl_exit ctl_read_status(struct ctl *ctl, uint64_t target, Holdfast__Response **response);
enum ctl_exit ctl_read_status_quietly(struct ctl *ctl, uint64_t target, uint64_t timeout_ms,
                                      Holdfast__Response **response, const char **wrong);
/* The cluster's id, from its leader. */
enum ctl_exit ctl_read_cluster(struct ctl *ctl, char id[static CTL_CLUSTER_SIZE]);

/* The value of a CTL_TIME argument in ms since 1970; a relative one counts from the cluster's
 * replicated time (asked once). Not given: 0. */
enum ctl_exit ctl_resolve_time(struct ctl *ctl, const struct ctl_value *value, int64_t *ms);

struct ctl_member {
    uint64_t id;
    uint32_t role; /* 0 spare, 1 standby, 2 voter */
    bool is_member, leads, connected;
    uint64_t match_index, last_index; /* what it has of the log, and the node that was asked */
    char node_address[CLIENT_ADDRESS_SIZE], raft_address[CLIENT_ADDRESS_SIZE];
};
/* For how long one node of several is asked: the others should not wait for a dead one. */
uint64_t ctl_node_patience_ms(const struct ctl *ctl);
const char *ctl_role_name(uint32_t role); /* of a member: "voter" */
/* The members of the cluster, in order of id, as the leader (or any node, when there is none)
 * tells. */
enum ctl_exit ctl_members(struct ctl *ctl, struct ctl_member members[static CTL_NODES_MAX],
                          size_t *count);
/* The same of a target. Only the leader knows who is connected, and how far. */
enum ctl_exit ctl_members_of(struct ctl *ctl, uint64_t target,
                             struct ctl_member members[static CTL_NODES_MAX], size_t *count);

/* ---- lists, and what is printed (record.c) ---- */

/* A list, page by page: while (ctl_next_page(ctl, &pages)) { … }, then pages.rv. Who stops earlier frees the page. */
struct ctl_pages {
    struct ctl_question question; /* with filters in its body */
    bool quiet;                   /* as ctl_ask_quietly */
    Holdfast__Response *page;
    void *const *items;        /* of the page */
    const struct record *kind; /* of them */
    size_t count;
    enum ctl_exit rv;
    const char *wrong;
    Holdfast__Status status; /* after a failure: what the node said, if it did */
};
bool ctl_next_page(struct ctl *ctl, struct ctl_pages *p);

/* Reads what the command asks (table.h) up to --limit, or all with --all, and prints it. keep: NULL for all records. */
enum ctl_exit ctl_print_list(struct ctl *ctl, void *body,
                             bool (*keep)(const void *body, const json_t *record));
/* The same with choices that ctl_print_list takes from the command table. */
struct ctl_listing {
    struct ctl_question question;
    const char *columns;
    bool (*keep)(const void *body, const json_t *record);
    json_t *(*make_record)(const void *message); /* NULL: with all its fields */
};
enum ctl_exit ctl_print_listing(struct ctl *ctl, const struct ctl_listing *listing);
/* A whole command: asks for one thing or a list, by its operands and options, and prints it. */
ctl_handler ctl_read;

/* Prints a record, or an array of them; takes it. */
void ctl_print(struct ctl *ctl, const char *columns, json_t *records);
/* The same of a command: what the columns name and the record lacks comes from the reply. */
void ctl_print_reply(struct ctl *ctl, const char *columns, json_t *record, const struct reply *r);
enum ctl_exit ctl_submit_and_print(struct ctl *ctl, struct command *command, const char *columns,
                                   json_t *record);

/* protobuf-c's structs hold char * that packing only reads: lends a text, "" for NULL. */
char *ctl_lend(const char *text);

/* Reads a file of at most size_max bytes; "-": standard input. False with a sentence in *wrong. */
bool ctl_read_file(const char *path, size_t size_max, struct text *data, struct text *wrong);
/* The same for a text that Windows may have saved: it loses a byte order mark, UTF-16 becomes UTF-8, and CRLF becomes LF. */
bool ctl_read_text(const char *path, size_t size_max, struct text *data, struct text *wrong);
/* Reads a file that holds one JSON object, the caller's. NULL with a sentence in *wrong. */
json_t *ctl_read_json(const char *path, struct text *wrong);
/* Random digits and letters, 5 bits each, without those that look alike; and a NUL. */
#define CTL_RANDOM_LETTERS "0123456789abcdefghjkmnpqrstvwxyz"
void ctl_random_letters(char *out, size_t count);

/* ---- helpers for records ---- */

/* A text from elsewhere, which may have been cut within a character: what is not UTF-8 becomes '?'.
 */
json_t *ctl_json_text(const char *text);
/* RFC 3339, or null for 0. */
json_t *ctl_json_time(int64_t ms);
json_t *ctl_json_u64(uint64_t n);
json_t *ctl_json_order(uint64_t id);
/* A message of the node protocol, with all its fields. */
json_t *ctl_record(const struct record *r, const void *message);
json_t *ctl_record_value(const struct record_field *f, const void *message);
/* Some of its fields: "version, changed_at=time_ms". A time has another name than in the message. */
json_t *ctl_fields(const void *message, const char *names);
json_t *ctl_text_or_null(const char *text); /* null for "" and NULL */
/* Adds currency_decimals, if ISO 4217 knows the currency. */
void ctl_put_decimals(json_t *record, const char *currency);
/* Adds amount, currency and currency_decimals of a payment or refund. An amount that nobody can read is none. */
void ctl_put_money(json_t *record, int64_t amount, const char *currency);

/* ---- handlers, one file a resource ---- */

ctl_handler sku_put_run, sku_adjust, sku_count, sku_write_off, sku_missing, sku_import, sku_export;
ctl_handler sale_prune, sale_clear_run, sale_put_run, sale_pause, sale_resume, sale_close,
    sale_reopen, sale_draw_run, sale_verify_draw;
ctl_handler page_set_run;
ctl_handler eligibility_grant_run, eligibility_revoke_run, line_list;
/* Sends the grant for each user of --file. */
enum ctl_exit eligibility_grant_file(struct ctl *ctl, struct command *grant);
ctl_handler order_list, order_place_run, order_pay_run, order_cancel_run, order_replace_run,
    order_exchange_run, order_extend_run, order_set_run, order_refund_run, order_prune,
    order_payments;
ctl_handler lease_acquire_run, lease_renew_run, lease_release_run;
ctl_handler payment_returned_run, payment_refunded_run;
ctl_handler denylist_add, denylist_remove;
ctl_handler member_list, member_move_leader, members_add, members_promote, members_demote,
    members_remove, members_move, members_replace, endpoint_status, endpoint_health, endpoint_hash;
ctl_handler node_metrics, node_drain_run, node_undrain, node_verify, node_rebuild, log_inspect;
ctl_handler migrations_up, migrations_status, persist_status, persist_adopt, persist_accept_loss;
ctl_handler snapshot_save, snapshot_inspect, snapshot_verify, snapshot_restore;
ctl_handler backup_run, backup_verify, backup_restore;
ctl_handler keys_add, keys_list, keys_remove;
ctl_handler credential_create;
ctl_handler credential_revoke_run;
ctl_handler webhooks_add, webhooks_list, webhooks_test, webhooks_rotate_secret, webhooks_enable,
    webhooks_disable, webhooks_remove, webhooks_clear_warning;
ctl_handler outbox_list, outbox_retry, outbox_skip, outbox_replay, outbox_prune;
ctl_handler shards_list, shards_move;
ctl_handler user_erase;
ctl_handler audit_run, audit_log_run;
ctl_handler cluster_format, cluster_database, cluster_status, cluster_init, cluster_resume;
ctl_handler cluster_apply_losses;
ctl_handler demo_up, demo_down, demo_status;
ctl_handler config_export, config_import;
ctl_handler setup_run, recover_run;
ctl_handler completion_print;
ctl_handler context_add, context_list, context_use, context_remove, check_run, top_run;
ctl_handler version_print;
ctl_handler trace_show;
ctl_handler serve_run;
ctl_handler line_enter_run, line_leave_run, line_show;

void sale_print_changed(struct ctl *ctl, const char *id, const struct reply *r);
/* Asks the leader to change a setting of the cluster; says why it was not. what: "the format was not
 * raised". */
enum ctl_exit cluster_change_setting(struct ctl *ctl, const struct ctl_question *q,
                                     const char *what);
/* Says how the demo's gateway reads this file of API keys again. False: it is no demo's. */
bool demo_hint_reload(const char *api_keys_file);

#endif
