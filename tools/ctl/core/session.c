/* The connection of one run of holdfastctl: see ctl.h. proto/client follows the leader and retries
 * what is safe; here its outcomes become exit statuses and messages. */
#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/options.h"
#include "net/client/cluster_health.h"
#include "net/link/address.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "proto/record/new_id.h"
#include "proto/record/order_id.h"
#include "proto/record/tool_key.h"
#include "proto/recovery/restore_key.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/host_config.h"
#include "tools/ctl/core/outcome.h"

#define NOT_BEGUN_PATIENCE_MS 1000 /* after a request that found no leader */

enum ctl_exit ctl_read_keys(const char *file, struct link_keys *keys)
{
    if (link_read_keys(keys, file) == 0) {
        return CTL_OK;
    }
    bool forbidden = access(file, R_OK) != 0 && errno == EACCES;
    ctl_say("the credential or cluster key in %s cannot be used", file);
    ctl_hint("%s", forbidden ? "the same command with sudo, or as a user whose group may read "
                               "that file"
                             : "a file with a credential or with the nodes' cluster key, and "
                               "mode 0600");
    return CTL_USAGE;
}

/* Who ran sudo, or NULL. */
static const char *sudo_user(void)
{
    const char *name = getenv("SUDO_USER");
    return name != NULL && name[0] != '\0' ? name : NULL;
}

enum ctl_exit ctl_open(struct ctl *ctl)
{
    if (ctl->session != NULL) {
        return CTL_OK;
    }
    const char *key_file = ctl_text(ctl, "cluster-key-file");
    if (key_file == NULL) {
        ctl_say("no credential: give --cluster-key-file or HOLDFAST_CLUSTER_KEY_FILE, or name it "
                "in %s",
                host_config_path());
        ctl_hint("holdfastctl demo up, then: . .demo/env");
        return CTL_USAGE;
    }
    struct client_config config = {.silent = true}; /* say_unreachable tells why */
    if (ctl_read_keys(key_file, &config.keys) != CTL_OK) {
        return CTL_USAGE;
    }
    ctl->credential_kind = credential_kind_of(config.keys.credential.name);
    /* A credential names its owner. Behind sudo it can be the host's, so the user of sudo is named instead; the nodes
     * accept that name only from an admin credential. */
    config.person = ctl->credential_kind == 0 || sudo_user() != NULL ? ctl_user() : "";
    if (snprintf(ctl->author, sizeof ctl->author, "holdfastctl (%s)", ctl_user()) >=
        (int)sizeof ctl->author) {
        str_copy(ctl->author, sizeof ctl->author, str_from("holdfastctl"));
    }
    char *list = check_strdup(ctl_text(ctl, "endpoints"));
    const char *endpoints[CLIENT_NODES_MAX];
    char *rest = list;
    enum ctl_exit rv = CTL_OK;
    for (char *item; rv == CTL_OK && (item = strsep(&rest, ",")) != NULL;) {
        item += strspn(item, " ");
        item[strcspn(item, " ")] = '\0';
        if (item[0] == '\0') {
            continue;
        }
        if (config.endpoints_count == CLIENT_NODES_MAX) {
            ctl_say("more than %d endpoints", CLIENT_NODES_MAX);
            rv = CTL_USAGE;
            break;
        }
        char host[ADDRESS_HOST_SIZE];
        uint16_t port;
        if (address_parse(item, host, &port) != 0) {
            ctl_say("'%s' is not a valid address", item);
            ctl_hint("--endpoints 127.0.0.1:7101 or --endpoints node-1:7101");
            rv = CTL_USAGE;
        }
        endpoints[config.endpoints_count++] = item;
    }
    config.endpoints = endpoints;
    if (rv == CTL_OK && config.endpoints_count == 0) {
        ctl_say("no endpoints: give --endpoints HOST:PORT,... or HOLDFAST_ENDPOINTS");
        rv = CTL_USAGE;
    }
    if (rv == CTL_OK && client_sync_open(&config, &ctl->session) != 0) {
        ctl->session = NULL;
        ctl_hint("holdfastctl status --endpoints 127.0.0.1:7101");
        rv = CTL_USAGE;
    }
    sodium_memzero(&config.keys, sizeof config.keys);
    free(list);
    return rv;
}

bool ctl_may(const struct ctl *ctl, uint32_t kinds)
{
    return ctl->credential_kind == 0 || (credential_with_included(ctl->credential_kind) &
                                         (kinds | CREDENTIAL_ADMIN | CREDENTIAL_NODE)) != 0;
}

void ctl_close(struct ctl *ctl)
{
    text_close(&ctl->resolved);
    if (ctl->session != NULL) {
        client_sync_close(ctl->session);
        ctl->session = NULL;
    }
}

/* ---- what went wrong, in words ---- */

/* A node can be known under several addresses, of which some are out of date. */
static size_t count_connected(const struct client_info *info, const Holdfast__NodeStatusResult *s)
{
    size_t count = 0;
    for (size_t m = 0; m < s->n_members; m++) {
        bool connected = false;
        for (size_t i = 0; i < info->nodes_count; i++) {
            connected =
                connected || (info->nodes[i].connected && info->nodes[i].id == s->members[m]->id);
        }
        count += connected ? 1 : 0;
    }
    return count;
}

/* Some nodes answer. A cluster that has not begun has no leader either; its nodes say what they wait for. */
static void say_no_leader(struct ctl *ctl, const struct client_info *info, const char *waited)
{
    Holdfast__Response *response;
    const char *wrong,
        *done = ctl->has_changed ? "the changes made so far remain in effect" : "nothing was done";
    bool told = ctl_read_status_quietly(ctl, CLIENT_TARGET_ANY, NOT_BEGUN_PATIENCE_MS, &response,
                                        &wrong) == CTL_OK;
    const Holdfast__NodeStatusResult *s = told ? response->node_status : NULL;
    bool waits = told && s->waiting_for[0] != '\0';
    if (waits) {
        ctl_say("no leader, so nothing was done. Node %" PRIu64 " has no data and waits for %s",
                s->id, s->waiting_for);
    } else if (told && s->n_members > 0) {
        ctl_say("%zu of %zu nodes answer, but no leader was found within %s: %s",
                count_connected(info, s), s->n_members, waited, done);
    } else {
        ctl_say("some nodes answer, but no leader was found within %s: %s", waited, done);
    }
    ctl_hint("%s", waits ? "holdfastctl status" : "holdfastctl endpoint health");
    if (told) {
        ctl_free(response);
    }
}

const char *ctl_explain_outdated(const struct ctl *ctl)
{
    static char why[CLUSTER_OUTDATED_SIZE];
    struct client_info info;
    client_get_info(client_sync_client(ctl->session), &info);
    for (size_t i = 0; i < info.nodes_count; i++) {
        if (info.nodes[i].connected && info.nodes[i].trouble[0] != '\0') {
            (void)str_copy(why, sizeof why, str_from(info.nodes[i].trouble));
            return why;
        }
    }
    return nullptr;
}

static void say_unreachable(struct ctl *ctl)
{
    char waited[OPTION_NUMBER_SIZE];
    option_format_number(OPTION_DURATION, ctl->timeout_ms, waited);
    ctl_print_problem(ctl, PROBLEM_NO_LEADER);
    const char *outdated = ctl_explain_outdated(ctl);
    if (outdated != nullptr) {
        ctl_say("%s", outdated);
        return;
    }
    struct client_info info;
    client_get_info(client_sync_client(ctl->session), &info);
    size_t known = info.nodes_count, connected = 0;
    for (size_t i = 0; i < known; i++) {
        connected += info.nodes[i].connected ? 1 : 0;
    }
    if (connected == 0) {
        ctl_say("none of the nodes at %s answered within %s", ctl_text(ctl, "endpoints"), waited);
        for (size_t i = 0; i < known; i++) {
            const char *trouble = info.nodes[i].trouble;
            ctl_say("%s: %s", info.nodes[i].address, trouble[0] != '\0' ? trouble : "no answer");
        }
        if (known > 0 && strstr(info.nodes[0].trouble, "credential") != NULL) {
            ctl_hint("a credential from an administrator: holdfastctl credential create --help");
        } else if (getenv("HOLDFAST_DEMO_DIR") != NULL) {
            ctl_hint("holdfastctl demo status, or another --endpoints or --cluster-key-file");
        } else {
            ctl_hint("another --endpoints or --cluster-key-file, or other values in %s",
                     host_config_path());
        }
    } else {
        say_no_leader(ctl, &info, waited);
    }
}

/* What a node's status means here: how the command ends, and why. */
static enum ctl_exit explain_status(Holdfast__Status status, const char **wrong)
{
    static const struct {
        enum ctl_exit rv;
        const char *wrong;
    } known[] = {
        [HOLDFAST__STATUS__STATUS_NOT_FOUND] = {CTL_REFUSED, "not found"},
        [HOLDFAST__STATUS__STATUS_REFUSED] = {CTL_REFUSED, "not possible now"},
        [HOLDFAST__STATUS__STATUS_FORBIDDEN] = {CTL_REFUSED, "not allowed"},
        [HOLDFAST__STATUS__STATUS_TIMEOUT] = {CTL_UNREACHABLE,
                                              "the node could not serve the read in time"},
        [HOLDFAST__STATUS__STATUS_NOT_LEADER] = {CTL_UNREACHABLE, "the node is not the leader"},
        [HOLDFAST__STATUS__STATUS_BUSY] = {CTL_UNREACHABLE, "the node is busy"},
        [HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN] = {CTL_UNKNOWN,
                                                      "the node could not confirm the change"},
        [HOLDFAST__STATUS__STATUS_MALFORMED] = {CTL_FAILURE,
                                                "the node does not understand the request"},
        [HOLDFAST__STATUS__STATUS_UNSUPPORTED] =
            {CTL_FAILURE, "the node runs an older release, or the data format that this needs is "
                          "not in force (holdfastctl cluster format)"},
    };
    bool there = (size_t)status < ARRAY_COUNT(known) && known[status].wrong != NULL;
    *wrong = there ? known[status].wrong : "unrecognized response from the node";
    return there ? known[status].rv : CTL_FAILURE;
}

/* ---- commands ---- */

static const char *own_key(struct ctl *ctl)
{
    if (ctl->key[0] == '\0') {
        memcpy(ctl->key, TOOL_KEY_PREFIX, TOOL_KEY_PREFIX_SIZE);
        ctl_random_letters(ctl->key + TOOL_KEY_PREFIX_SIZE, TOOL_KEY_LETTERS);
    }
    return ctl->key;
}
static_assert(CTL_KEY_SIZE > TOOL_KEY_PREFIX_SIZE + TOOL_KEY_LETTERS, "the key and its NUL");

/* key: of a command that may have happened; empty: it can be given again without one. */
static void say_unknown(struct ctl *ctl, struct str key)
{
    char waited[OPTION_NUMBER_SIZE];
    option_format_number(OPTION_DURATION, ctl->timeout_ms, waited);
    ctl_print_problem(ctl, PROBLEM_OUTCOME_UNKNOWN);
    ctl_say("outcome unknown: no answer within %s; it may or may not have happened", waited);
    if (key.len == 0) {
        ctl_hint("the same command again: it is safe to retry");
    } else {
        ctl_hint("the same command with --idempotency-key %.*s%s: it is executed at most once",
                 (int)key.len, key.ptr, text_cstring(&ctl->resolved));
    }
}

/* A node of an earlier release cannot tell a field that came later from damage, so it calls a valid command malformed. */
static bool needs_newer_format(const struct ctl *ctl, const struct command *command,
                               enum client_outcome outcome)
{
    uint8_t encoded[COMMAND_SIZE_MAX];
    uint32_t in_force = format_max(client_format(client_sync_client(ctl->session)), FORMAT_SERVED);
    return (outcome == CLIENT_UNSUPPORTED || outcome == CLIENT_MALFORMED) &&
           command->kind != COMMAND_FORMAT_RAISE &&
           command_encode(command, encoded, sizeof encoded) > 0 &&
           command_format(command) > in_force;
}

static enum ctl_exit refuse_for_format(struct ctl *ctl, uint32_t needed)
{
    ctl_print_problem(ctl, PROBLEM_UNSUPPORTED);
    ctl_say("this needs data format %u, and the cluster has an older one; nothing was changed",
            needed);
    ctl_hint("upgrade all nodes and gateways, then: holdfastctl cluster format raise");
    return CTL_REFUSED;
}

static enum ctl_exit refuse_shipment_on_hold(struct ctl *ctl, uint64_t order)
{
    char id[ORDER_ID_TEXT_SIZE];
    order_id_format(order, id);
    ctl_print_problem(ctl, PROBLEM_ON_HOLD);
    ctl_say("the cluster is on hold, and may have forgotten a shipment or refund of this order: "
            "nothing was shipped");
    ctl_hint("if the parcel is still here, keep it until selling has resumed");
    ctl_hint("if it has already left, record it then; or now, after a restore or a rollback: this "
             "command again, with --idempotency-key restore-ship-%s",
             id);
    return CTL_REFUSED;
}

/* Whether the hold after a restore refuses this command only until the list of losses is applied. */
static bool waits_for_losses(struct ctl *ctl, const struct command *c)
{
    if (restore_key_has_prefix(c)) {
        return false;
    }
    if (c->kind == COMMAND_STOCK_COUNT) {
        return ctl_may(ctl, CREDENTIAL_MANAGER);
    }
    return c->kind == COMMAND_ORDER_REFUND && c->order_refund.restock;
}

static enum ctl_exit refuse_before_losses(struct ctl *ctl)
{
    ctl_print_problem(ctl, PROBLEM_ON_HOLD);
    ctl_say("the cluster is on hold, and has not resumed selling: nothing was changed. After a "
            "restore, the list of losses may add the same units");
    ctl_hint("holdfastctl status, which says why the cluster is on hold");
    ctl_hint("after a restore: holdfastctl cluster apply-losses FILE, then this command again");
    ctl_hint("if you will apply no further row of that list: this command again, with an "
             "--idempotency-key that begins with restore-");
    return CTL_REFUSED;
}

/* Why a command got no reply. */
enum ctl_exit ctl_explain_outcome(struct ctl *ctl, enum client_outcome outcome, struct str key)
{
    static const struct {
        enum problem problem;
        enum ctl_exit rv;
        const char *what, *hint;
    } known[] = {
        [CLIENT_QUEUE_FULL] = {PROBLEM_QUEUE_FULL, CTL_UNREACHABLE,
                               "the leader's queue is full: nothing was changed",
                               "the same command again, later"},
        [CLIENT_LOW_SPACE] = {PROBLEM_LOW_SPACE, CTL_REFUSED,
                              "the leader's disk is short of space: nothing was changed",
                              "holdfastctl endpoint status shows the free space of each node; make "
                              "room there"},
        [CLIENT_ON_HOLD] =
            {PROBLEM_ON_HOLD, CTL_REFUSED,
             "the cluster is on hold, and has not resumed selling: nothing was changed",
             "holdfastctl status, which says what the cluster waits for"},
        [CLIENT_MALFORMED] = {PROBLEM_INVALID_REQUEST, CTL_USAGE,
                              "invalid command: a value is outside the limits in "
                              "docs/reference/limits.md"},
        [CLIENT_UNSUPPORTED] =
            {PROBLEM_UNSUPPORTED, CTL_REFUSED,
             "the cluster cannot do this yet: its nodes run an older release, or "
             "the data format that this needs is not in force; nothing was changed",
             "holdfastctl cluster format shows which of the two applies"},
        [CLIENT_FORBIDDEN] =
            {PROBLEM_FORBIDDEN, CTL_REFUSED,
             "your credential does not allow this: nothing was changed",
             "ask for a credential of another kind: docs/operations/credentials.md"},
    };
    if (outcome == CLIENT_UNKNOWN) {
        say_unknown(ctl, key);
        return CTL_UNKNOWN;
    }
    if ((size_t)outcome >= ARRAY_COUNT(known) || known[outcome].what == NULL) {
        say_unreachable(ctl);
        return CTL_UNREACHABLE;
    }
    ctl_print_problem(ctl, known[outcome].problem);
    const char *refusal = client_refusal(client_sync_client(ctl->session));
    if (outcome == CLIENT_FORBIDDEN &&
        refusal[0] != '\0') { /* of the credential, not the command */
        ctl_say("%s: nothing was changed", refusal);
        ctl_hint("ask an administrator for a new credential, with another name");
        return known[outcome].rv;
    }
    const char *what = known[outcome].what;
    const char *untrue = ctl->has_changed ? strstr(what, ": nothing was changed") : NULL;
    ctl_say("%.*s", (int)(untrue != NULL ? (size_t)(untrue - what) : strlen(what)), what);
    if (known[outcome].hint != NULL) {
        ctl_hint("%s", known[outcome].hint);
    } else {
        ctl_hint("holdfastctl %s --help", ctl->arguments.command->path);
    }
    return known[outcome].rv;
}

const char *ctl_user(void)
{
    const char *before = sudo_user();
    const struct passwd *user = getpwuid(getuid());
    const char *name = before != NULL ? before : user != NULL ? user->pw_name : "";
    static char number[16]; /* of containers, whose users have no names */
    snprintf(number, sizeof number, "uid %u", (unsigned)getuid());
    return str_is_name(str_from(name), BY_SIZE_MAX) ? name : number;
}

enum ctl_exit ctl_submit(struct ctl *ctl, struct command *command, struct reply *reply)
{
    return ctl_submit_unless(ctl, command, reply, RESULT_OK);
}

enum ctl_exit ctl_submit_unless(struct ctl *ctl, struct command *command, struct reply *reply,
                                enum result handled)
{
    struct reply own = {0};
    reply = reply != NULL ? reply : &own;
    enum ctl_exit rv = ctl_submit_quietly(ctl, command, reply);
    if (rv != CTL_OK) {
        return rv;
    }
    if (reply->result != RESULT_OK && reply->result != handled) {
        ctl_refused(ctl, reply, command);
    }
    if (reply->result == RESULT_INVALID && reply->detail != 0) {
        return CTL_USAGE; /* only the cluster knows which kind of sale the options must suit */
    }
    return reply->result == RESULT_OK ? CTL_OK : CTL_REFUSED;
}

enum ctl_exit ctl_submit_quietly(struct ctl *ctl, struct command *command, struct reply *reply)
{
    const struct reply own = {0};
    const char *bad = new_id_find_bad(command, true);
    if (bad != NULL) {
        ctl_say("nothing was done: " NEW_ID_RULE "; choose another id for the %s%s", bad,
                command->kind == COMMAND_SKU_PUT || command->kind == COMMAND_SALE_PUT
                    ? ", or give --expected-version to change one that exists"
                    : "");
        *reply = own;
        return CTL_USAGE;
    }
    /* `payment returned` names the person itself. */
    bool signs = command_kind_has_by(command->kind) && command->kind != COMMAND_PAYMENT_RETURNED;
    enum ctl_exit rv = ctl_open(ctl);
    if (rv != CTL_OK) {
        *reply = own;
        return rv;
    }
    if (signs) {
        command_set_by(command, str_from(ctl->author));
    }
    if (command->scope.len == 0) {
        command->scope = str_from(CTL_SCOPE);
    }
    bool takes_key = ctl->arguments.command->role == CTL_WRITER;
    const char *given = takes_key ? ctl_text(ctl, "idempotency-key") : NULL;
    if (command->key.len == 0 && command->kind != COMMAND_DIGEST_MARK) {
        command->key = str_from(given != NULL ? given : own_key(ctl));
    }
    enum client_outcome outcome = client_sync_submit(ctl->session, command, ctl->timeout_ms, reply);
    if (needs_newer_format(ctl, command, outcome)) {
        return refuse_for_format(ctl, command_format(command));
    }
    if (outcome == CLIENT_ON_HOLD && command->kind == COMMAND_ORDER_SHIP) {
        return refuse_shipment_on_hold(ctl, command->order_ship.order);
    }
    if (outcome == CLIENT_ON_HOLD && takes_key && waits_for_losses(ctl, command)) {
        return refuse_before_losses(ctl);
    }
    if (outcome != CLIENT_OK) {
        return ctl_explain_outcome(ctl, outcome, takes_key ? command->key : (struct str){"", 0});
    }
    return CTL_OK;
}

/* ---- requests ---- */

/* What is answered with what. The others change something, and are answered with a status alone. */
#define ANSWER(request, response)                                                                  \
    HOLDFAST__REQUEST__BODY_##request, HOLDFAST__RESPONSE__BODY_##response
static const struct answer {
    Holdfast__Request__BodyCase what;
    Holdfast__Response__BodyCase body;
    bool one; /* a list of one */
} answers[] = {
    {ANSWER(GET_SKU, SKUS), .one = true},
    {ANSWER(LIST_SKUS, SKUS)},
    {ANSWER(GET_SALE, SALES), .one = true},
    {ANSWER(LIST_SALES, SALES)},
    {ANSWER(GET_PAGE, PAGES), .one = true},
    {ANSWER(GET_ORDER, ORDERS), .one = true},
    {ANSWER(LIST_ORDERS, ORDERS)},
    {ANSWER(GET_ELIGIBILITY, ELIGIBILITIES), .one = true},
    {ANSWER(LIST_ELIGIBILITIES, ELIGIBILITIES)},
    {ANSWER(GET_DENIAL, DENIALS), .one = true},
    {ANSWER(LIST_DENIALS, DENIALS)},
    {ANSWER(GET_BUYER, BUYER)},
    {ANSWER(LIST_ENTRIES, ENTRIES)},
    {ANSWER(LIST_LEASES, LEASES)},
    {ANSWER(LIST_PAYMENTS, PAYMENTS)},
    {ANSWER(GET_ORDER_MONEY, ORDER_MONEY)},
    {ANSWER(LIST_MISSING, MISSING)},
    {ANSWER(LIST_STOCK_CHANGES, STOCK_CHANGES)},
    {ANSWER(LIST_SALE_CHANGES, SALE_CHANGES)},
    {ANSWER(LIST_SINKS, SINKS)},
    {ANSWER(LIST_AUDIT_LOG, AUDIT_LOG)},
    {ANSWER(LIST_REVOKED, REVOKED)},
    {ANSWER(NODE_STATUS, NODE_STATUS)},
    {ANSWER(PERSIST_STATUS, PERSIST_STATUS)},
    {ANSWER(MARKED_DIGEST, DIGEST)},
    {ANSWER(CHECK_INVARIANTS, CHECK_INVARIANTS)},
    {ANSWER(METRICS, METRICS)},
    {ANSWER(SNAPSHOT_OPEN, SNAPSHOT_OPEN)},
    {ANSWER(SNAPSHOT_CHUNK, SNAPSHOT_CHUNK)},
    {ANSWER(LOG_READ, LOG_READ)},
};

/* NULL: a status alone. */
static const struct answer *answer_to(Holdfast__Request__BodyCase what)
{
    for (size_t i = 0; i < ARRAY_COUNT(answers); i++) {
        if (answers[i].what == what) {
            return &answers[i];
        }
    }
    return NULL;
}

/* CLIENT_TARGET_* or a node, and how new a state it must have for that. */
static uint64_t choose_target(const struct ctl *ctl, uint64_t target, Holdfast__Request *request)
{
    if (target == CTL_TARGET_CHOSEN) {
        bool local = strcmp(ctl_text(ctl, "consistency"), "local") == 0;
        target = local ? CLIENT_TARGET_ANY : CLIENT_TARGET_LEADER;
    }
    request->consistency = target == CLIENT_TARGET_LEADER
                               ? HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG
                           : request->min_index != 0 ? HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX
                                                     : HOLDFAST__CONSISTENCY__CONSISTENCY_LOCAL;
    return target;
}

/* The operand or option with the name of a field, in capitals or not; NULL: there is none. */
static const struct ctl_value *find_value(const struct ctl_arguments *a, const char *field)
{
    bool first = strcmp(field, "id") == 0;
    for (size_t i = 0; i < a->count; i++) {
        if (first || strcasecmp(a->values[i].parameter->name, field) == 0) {
            return &a->values[i];
        }
    }
    return NULL;
}

void *ctl_make_body(const struct ctl *ctl, Holdfast__Request__BodyCase what)
{
    const ProtobufCMessageDescriptor *d =
        protobuf_c_message_descriptor_get_field(&holdfast__request__descriptor, what)->descriptor;
    ProtobufCMessage *body = check_calloc(1, d->sizeof_message);
    protobuf_c_message_init(d, body);
    for (unsigned i = 0; i < d->n_fields; i++) {
        const struct ctl_value *v = find_value(&ctl->arguments, d->fields[i].name);
        char *to = (char *)body + d->fields[i].offset;
        if (v != NULL && d->fields[i].type == PROTOBUF_C_TYPE_STRING) {
            *(char **)(void *)to = ctl_lend(v->text);
        } else if (v != NULL && d->fields[i].type == PROTOBUF_C_TYPE_UINT64) {
            *(uint64_t *)(void *)to = v->u64;
        }
    }
    return body;
}

static const char *why_unreachable(const struct ctl *ctl, uint64_t target)
{
    bool names_node = target != CLIENT_TARGET_LEADER && target != CLIENT_TARGET_ANY;
    const char *outdated = names_node ? nullptr : ctl_explain_outdated(ctl);
    return outdated != nullptr ? outdated : "not reachable";
}

enum ctl_exit ctl_ask_quietly(struct ctl *ctl, const struct ctl_question *q,
                              Holdfast__Response **response, const char **wrong)
{
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    *response = NULL;
    *wrong = "";
    enum ctl_exit rv = ctl_open(ctl);
    if (rv != CTL_OK) {
        return rv;
    }
    request.body_case = q->what;
    void *own = q->body == NULL ? ctl_make_body(ctl, q->what) : NULL;
    request.get_sku = own != NULL ? own : q->body; /* all bodies share one place */
    request.min_index = q->min_index;
    request.redacted = q->redacted;
    request.timeout_ms = q->node_timeout_ms;
    uint64_t target = choose_target(ctl, q->target, &request);
    enum client_outcome outcome =
        client_sync_call(ctl->session, &request, target,
                         q->timeout_ms != 0 ? q->timeout_ms : ctl->timeout_ms, response);
    free(own);
    const struct answer *answer = answer_to(q->what);
    if (outcome != CLIENT_OK) {
        *wrong = outcome == CLIENT_UNKNOWN ? "no answer in time" : why_unreachable(ctl, target);
        return outcome == CLIENT_MALFORMED                   ? CTL_FAILURE
               : outcome == CLIENT_UNKNOWN && answer == NULL ? CTL_UNKNOWN
                                                             : CTL_UNREACHABLE;
    }
    Holdfast__Status status = (*response)->status;
    if (status != HOLDFAST__STATUS__STATUS_OK) {
        return explain_status(status, wrong);
    }
    void *const *items;
    size_t count;
    (void)records_in(*response, &items, &count);
    if (answer != NULL && ((*response)->body_case != answer->body || (answer->one && count != 1))) {
        *wrong = "unexpected response from the node";
        return CTL_FAILURE;
    }
    return CTL_OK;
}

/* Names the list in which to look, when the command's group has one. */
enum ctl_exit ctl_refuse_not_found(struct ctl *ctl)
{
    ctl_print_problem(ctl, PROBLEM_NOT_FOUND);
    char list[64];
    const char *path = ctl->arguments.command->path;
    int len = (int)strcspn(path, " ");
    ctl_say("not found%s", ctl->order_is_lost
                               ? ": by its id, the order was probably lost in a restore or in a "
                                 "data loss of PostgreSQL"
                               : "");
    snprintf(list, sizeof list, "%.*s list", len, path);
    if (ctl_find_command(list) != NULL) {
        ctl_hint("holdfastctl %s", list);
    }
    return CTL_REFUSED;
}

enum ctl_exit ctl_ask(struct ctl *ctl, const struct ctl_question *q, Holdfast__Response **response)
{
    enum ctl_exit rv = ctl_find(ctl, q, response);
    return rv == CTL_OK && *response == NULL ? ctl_refuse_not_found(ctl) : rv;
}

/* An id that no member has is a typing error. */
static void say_node_unreachable(struct ctl *ctl, uint64_t id, const char *wrong)
{
    struct ctl_member members[CTL_NODES_MAX];
    size_t count = 0;
    bool is_member = false;
    enum ctl_exit rv = ctl_members(ctl, members, &count);
    for (size_t i = 0; i < count; i++) {
        is_member |= members[i].id == id;
    }
    if (rv == CTL_OK && !is_member) {
        ctl_say("node %" PRIu64 " is not a member", id);
        ctl_hint("holdfastctl member list");
    } else if (rv == CTL_OK) {
        ctl_say("node %" PRIu64 ": %s", id, wrong);
        ctl_hint("holdfastctl endpoint health");
    }
}

enum ctl_exit ctl_find(struct ctl *ctl, const struct ctl_question *q, Holdfast__Response **response)
{
    const char *wrong;
    enum ctl_exit rv = ctl_ask_quietly(ctl, q, response, &wrong);
    if (rv == CTL_OK || ctl->session == NULL) {
        return rv;
    }
    if (rv == CTL_UNKNOWN) {
        const char *message = *response != NULL ? (*response)->message : "";
        ctl_say("it is not known whether this was done: %s", message[0] != '\0' ? message : wrong);
        ctl_hint("the same command again: it is safe to retry");
    } else if (*response == NULL && q->target != CLIENT_TARGET_LEADER &&
               q->target < CTL_TARGET_CHOSEN) {
        say_node_unreachable(ctl, q->target, wrong);
    } else if (*response == NULL) {
        say_unreachable(ctl);
    } else if ((*response)->status == HOLDFAST__STATUS__STATUS_NOT_FOUND) {
        ctl->order_is_lost = (*response)->may_be_lost;
        rv = CTL_OK;
    } else if ((*response)->archive_away) {
        ctl_print_problem(ctl, PROBLEM_ARCHIVE_AWAY);
        ctl_say("%s", (*response)->message);
        ctl_hint("the same command again, later; holdfastctl persist status");
        rv = CTL_UNREACHABLE;
    } else if ((*response)->status == HOLDFAST__STATUS__STATUS_UNSUPPORTED &&
               strcmp((*response)->message, PROBLEM_UNKNOWN_REQUEST) != 0) {
        ctl_print_problem(ctl, PROBLEM_UNSUPPORTED);
        ctl_say("%s", (*response)->message);
        if ((*response)->needs_format != 0) {
            ctl_hint("holdfastctl cluster format shows whether this cluster can be raised to "
                     "format %u",
                     (*response)->needs_format);
        }
        rv = CTL_REFUSED;
    } else {
        const char *message = (*response)->message;
        ctl_say("%s%s%s", wrong, message[0] != '\0' ? ": " : "", message);
    }
    ctl_free(*response);
    *response = NULL;
    return rv;
}
