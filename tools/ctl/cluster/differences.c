/* See differences.h. docs/operations/monitoring.md has the rules for users.
 *
 * Happy path: read each node's configuration and its gateways' reports → compare databases, lists of nodes, API keys and
 * secrets → one sentence for each host that needs a repair.
 *
 * Failure modes: a program that does not answer or report is left out. Nobody can tell which of two
 * copies of a file is right, and the majority may have a removed key, so those sentences name both sides. */
#include "tools/ctl/cluster/differences.h"

#include <inttypes.h>
#include <stdlib.h>

#include "net/link/address.h"
#include "tools/ctl/cluster/gateways.h"
#include "tools/ctl/core/services.h"
#include "tools/ctl/core/shell.h"

#define ASK_AGAIN_MS   25 /* while a node identifies its databases */
#define ASK_TIMES_MAX  80
#define KEYS_NAMED_MAX 3 /* in one sentence */

struct comparison {
    const struct cluster_view *view;
    Holdfast__Response *configs[CTL_NODES_MAX]; /* by place in the view; NULL: not known */
    struct gateways gateways;
    struct text sentence;
    json_t *warnings;
};

/* Ends the sentence. The gateways of a host often lead to the same one. */
static void warn(struct comparison *c)
{
    json_t *warning = ctl_json_text(text_cstring(&c->sentence));
    bool is_new = true;
    for (size_t i = 0; i < json_array_size(c->warnings); i++) {
        is_new = is_new && !json_equal(json_array_get(c->warnings, i), warning);
    }
    if (is_new) {
        json_array_append(c->warnings, warning);
    }
    json_decref(warning);
    text_clear(&c->sentence);
}

static const Holdfast__NodeConfig *config_of(const struct comparison *c, size_t index)
{
    return c->configs[index] != NULL ? c->configs[index]->node_status->config : NULL;
}

/* As the leader knows it; NULL: it is no member. */
static const Holdfast__Member *find_member(const struct comparison *c, uint64_t id)
{
    for (size_t i = 0; i < c->view->leader->n_members; i++) {
        if (c->view->leader->members[i]->id == id) {
            return c->view->leader->members[i];
        }
    }
    return NULL;
}

/* "node 2 at two:7101" */
static void append_node(struct comparison *c, size_t index)
{
    const Holdfast__Member *m = find_member(c, c->view->members[index].id);
    text_appendf(&c->sentence, "node %" PRIu64, c->view->members[index].id);
    if (m != NULL) {
        text_appendf(&c->sentence, " at %s", m->node_address);
    }
}

/* Returns false, and appends nothing, if setup does not manage that host. */
static bool append_setup(struct comparison *c, const char *setup_dir, const char *options)
{
    if (setup_dir[0] == '\0') {
        return false;
    }
    text_appendf(&c->sentence, ". Run there: holdfastctl setup%s --yes", options);
    if (strcmp(setup_dir, SERVICES_CONFIG_DIR) != 0) {
        text_appendf(&c->sentence, " --dir %s", shell_word(setup_dir));
    }
    return true;
}

/* ---- databases ---- */

static bool has_database(const struct cluster_member *m)
{
    return m->status != NULL && m->role != MEMBER_SPARE && m->status->persister_configured;
}

static bool is_identified(const Holdfast__NodeConfig *config)
{
    bool identified = config != NULL && config->n_databases > 0;
    for (size_t i = 0; identified && i < config->n_databases; i++) {
        identified = config->databases[i]->error[0] == '\0';
    }
    return identified;
}

/* The node with which the others are compared: one that has reached its databases, and preferably the leader. Returns
 * view->count if no node has a database. */
static size_t choose_reference(const struct comparison *c)
{
    size_t best = c->view->count;
    int best_rank = -1;
    for (size_t i = 0; i < c->view->count; i++) {
        const struct cluster_member *m = &c->view->members[i];
        int rank =
            (is_identified(config_of(c, i)) ? 2 : 0) + (m->status == c->view->leader ? 1 : 0);
        if (has_database(m) && rank > best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

static const Holdfast__DatabaseIdentity *find_server(const Holdfast__NodeConfig *config,
                                                     const char *name)
{
    for (size_t i = 0; i < config->n_databases; i++) {
        if (strcmp(config->databases[i]->server, name) == 0) {
            return config->databases[i];
        }
    }
    return NULL;
}

/* Compares one server of the reference. */
static void compare_server(struct comparison *c, size_t index, size_t reference,
                           const Holdfast__DatabaseIdentity *theirs)
{
    const Holdfast__DatabaseIdentity *own = find_server(config_of(c, index), theirs->server);
    uint64_t other = c->view->members[reference].id;
    bool is_first = theirs == config_of(c, reference)->databases[0];
    const char *option = is_first ? "postgres-url" : "postgres-servers-file";
    bool differs = own != NULL && own->identity[0] != '\0' && theirs->identity[0] != '\0' &&
                   strcmp(own->identity, theirs->identity) != 0;
    if (own != NULL && own->error[0] == '\0' && !differs) {
        return;
    }
    append_node(c, index);
    if (own == NULL) {
        text_appendf(&c->sentence, " lacks the PostgreSQL server '%s' of node %" PRIu64,
                     theirs->server, other);
    } else if (differs) {
        text_appendf(&c->sentence, " uses another database (%s) than node %" PRIu64 " (%s)",
                     own->location, other, theirs->location);
    } else {
        text_appendf(&c->sentence,
                     " cannot connect to PostgreSQL, although node %" PRIu64 " can (%s)", other,
                     own->error);
    }
    text_appendf(&c->sentence, ". Correct %s and restart the node%s", option,
                 own != NULL && !differs ? ", or let the server admit its host" : "");
    warn(c);
}

static void compare_databases(struct comparison *c)
{
    size_t reference = choose_reference(c);
    if (reference == c->view->count || c->view->leader->no_database) {
        return;
    }
    const Holdfast__NodeConfig *theirs = config_of(c, reference);
    for (size_t i = 0; i < c->view->count; i++) {
        const struct cluster_member *m = &c->view->members[i];
        const Holdfast__NodeConfig *own = config_of(c, i);
        if (m->status != NULL && m->role != MEMBER_SPARE && !has_database(m)) {
            append_node(c, i);
            text_appendf(&c->sentence,
                         " has no database, so nothing is persisted while it leads. Give it the "
                         "postgres-url of node %" PRIu64 " and restart it",
                         c->view->members[reference].id);
            warn(c);
        } else if (own != NULL && own->n_databases > 0 && is_identified(theirs)) {
            for (size_t k = 0; k < theirs->n_databases; k++) {
                compare_server(c, i, reference, theirs->databases[k]);
            }
        }
    }
}

/* ---- lists of nodes ---- */

/* A name server is asked only if the spellings differ. What it cannot decide counts as equal. */
static bool leads_to(const char *listed, const char *actual)
{
    char hosts[2][ADDRESS_HOST_SIZE], why[256];
    uint16_t ports[2];
    if (strcmp(listed, actual) == 0 ||
        address_resolve(actual, hosts[0], &ports[0], why, sizeof why) != 0) {
        return true;
    }
    return address_resolve(listed, hosts[1], &ports[1], why, sizeof why) == 0 &&
           ports[0] == ports[1] && strcmp(hosts[0], hosts[1]) == 0;
}

/* A node may list only itself, and its own entry says where it listens, which need not be where others reach it. */
static const Holdfast__Member *find_outdated_member(const struct comparison *c, size_t index)
{
    const Holdfast__NodeConfig *config = config_of(c, index);
    for (size_t i = 0; config != NULL && i < config->n_members; i++) {
        const Holdfast__Member *listed = config->members[i];
        const Holdfast__Member *actual = find_member(c, listed->id);
        if (listed->id != c->view->members[index].id &&
            (actual == NULL || !leads_to(listed->node_address, actual->node_address))) {
            return listed;
        }
    }
    return NULL;
}

static void check_node_list(struct comparison *c, size_t index)
{
    const Holdfast__Member *outdated = find_outdated_member(c, index);
    const Holdfast__NodeStatusResult *leader = c->view->leader;
    if (outdated == NULL) {
        return;
    }
    append_node(c, index);
    text_appendf(&c->sentence, " lists node %" PRIu64 " at %s, which is not a member", outdated->id,
                 outdated->node_address);
    if (!append_setup(c, config_of(c, index)->setup_dir, "")) {
        text_appendf(&c->sentence, ". Configure it with: member =");
        for (size_t i = 0; i < leader->n_members; i++) {
            const Holdfast__Member *m = leader->members[i];
            text_appendf(&c->sentence, "%s%" PRIu64 "=%s/%s", i > 0 ? "," : " ", m->id,
                         m->raft_address, m->node_address);
        }
    }
    warn(c);
}

static const Holdfast__Member *find_member_at(const struct comparison *c, const char *address)
{
    for (size_t i = 0; i < c->view->leader->n_members; i++) {
        if (strcmp(c->view->leader->members[i]->node_address, address) == 0) {
            return c->view->leader->members[i];
        }
    }
    return NULL;
}

/* An address at which nobody has answered may be another name of a member that is down. */
static const char *find_outdated_contact(const struct comparison *c,
                                         const Holdfast__GatewayReport *r)
{
    bool all_answer = true;
    for (size_t i = 0; i < c->view->count; i++) {
        all_answer = all_answer && c->view->members[i].status != NULL;
    }
    for (size_t i = 0; i < r->n_contacts; i++) {
        const Holdfast__ReportedContact *contact = r->contacts[i];
        bool is_gone = contact->node != 0 ? find_member(c, contact->node) == NULL
                                          : contact->failed && all_answer;
        if (is_gone && find_member_at(c, contact->address) == NULL) {
            return contact->address;
        }
    }
    return NULL;
}

/* Whether the cluster can have a majority while all listed nodes are down. An address that is not a member's own may be a
 * load balancer's. */
static bool lists_too_few(const struct comparison *c, const Holdfast__GatewayReport *r)
{
    size_t voters = 0, listed = 0;
    for (size_t i = 0; i < c->view->leader->n_members; i++) {
        voters += c->view->leader->members[i]->role == MEMBER_VOTER ? 1 : 0;
    }
    for (size_t i = 0; i < r->n_contacts; i++) {
        const Holdfast__Member *m = find_member_at(c, r->contacts[i]->address);
        if (m == NULL) {
            return false;
        }
        listed += m->role == MEMBER_VOTER ? 1 : 0;
    }
    return r->n_contacts > 0 && 2 * listed < voters;
}

static void check_gateway_list(struct comparison *c, const Holdfast__ConnectedGateway *g)
{
    const Holdfast__NodeStatusResult *leader = c->view->leader;
    const char *outdated = find_outdated_contact(c, g->report);
    if (outdated == NULL && !lists_too_few(c, g->report)) {
        return;
    }
    text_appendf(&c->sentence, "a gateway on ");
    gateway_append_host(&c->sentence, g);
    if (outdated != NULL) {
        text_appendf(&c->sentence, " lists %s, which is not a member", outdated);
    } else {
        text_appendf(&c->sentence, " lists too few nodes to find the cluster while they are down");
    }
    if (append_setup(c, g->report->setup_dir, "")) {
        text_appendf(&c->sentence, ". If you have edited that list, set: nodes =");
    } else {
        text_appendf(&c->sentence,
                     ". Configure the gateway that listens on %s with: nodes =", g->report->listen);
    }
    for (size_t i = 0; i < leader->n_members; i++) {
        text_appendf(&c->sentence, "%s%s", i > 0 ? "," : " ", leader->members[i]->node_address);
    }
    warn(c);
}

/* An even number of voters survives no more failures than one fewer would. */
static void check_voters(struct comparison *c)
{
    size_t voters = 0, standby = c->view->count;
    for (size_t i = 0; i < c->view->count; i++) {
        const struct cluster_member *m = &c->view->members[i];
        voters += m->role == MEMBER_VOTER ? 1 : 0;
        standby = m->role == MEMBER_STANDBY && m->status != NULL ? i : standby;
    }
    if (voters % 2 == 0 && standby < c->view->count) {
        append_node(c, standby);
        text_appendf(&c->sentence,
                     " does not vote. With %zu voters instead of %zu, the cluster would survive "
                     "one more failure. Run: holdfastctl member promote %" PRIu64,
                     voters + 1, voters, c->view->members[standby].id);
        warn(c);
    }
}

/* ---- API keys and secrets ---- */

/* Whether setup has configured it, with a credential of this kind. */
static bool is_set_up_as(const Holdfast__ConnectedGateway *g, enum credential_kind kind)
{
    return g->report->setup_dir[0] != '\0' && credential_kind_of(g->credential) == kind;
}

/* A gateway without a shop credential would reserve a cart, and then refuse its payment. */
static void check_shop_system(struct comparison *c, const Holdfast__ConnectedGateway *g)
{
    for (size_t i = 0; is_set_up_as(g, CREDENTIAL_GATEWAY) && i < c->gateways.count; i++) {
        if (is_set_up_as(c->gateways.items[i], CREDENTIAL_SHOP)) {
            text_appendf(&c->sentence, "a gateway on ");
            gateway_append_host(&c->sentence, g);
            text_appendf(&c->sentence, " does not serve a shop system, although one on ");
            gateway_append_host(&c->sentence, c->gateways.items[i]);
            text_appendf(&c->sentence, " does. If you no longer have a shop system, run "
                                       "holdfastctl setup --shop-system no on the second host. "
                                       "Otherwise the first host needs the change");
            (void)append_setup(c, g->report->setup_dir, " --shop-system yes");
            warn(c);
            return;
        }
    }
}

static void check_reloaded(struct comparison *c, const Holdfast__ConnectedGateway *g)
{
    if (g->report->keys_file_changed) {
        text_appendf(&c->sentence, "a gateway on ");
        gateway_append_host(&c->sentence, g);
        text_appendf(&c->sentence,
                     " has not loaded the changed file %s; if a reload has failed, its log says "
                     "why. Run there: ",
                     g->report->keys_file);
        gateway_append_reload(&c->sentence, &c->gateways, g);
        warn(c);
    }
}

static bool has_key(const Holdfast__GatewayReport *r, const Holdfast__ReportedKey *key)
{
    for (size_t i = 0; i < r->n_keys; i++) {
        const Holdfast__ReportedKey *own = r->keys[i];
        if (own->fingerprint == key->fingerprint && strcmp(own->name, key->name) == 0 &&
            strcmp(own->role, key->role) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether `other` lacks one of the keys of g, although it should have the same. A reload comes first: it may end the
 * difference. */
static bool lacks_keys(const Holdfast__ConnectedGateway *other, const void *g)
{
    const Holdfast__GatewayReport *r = ((const Holdfast__ConnectedGateway *)g)->report;
    if (r->keys_file_changed || other->report->keys_file_changed ||
        !gateway_files_match(g, r->keys_file, other, other->report->keys_file)) {
        return false;
    }
    for (size_t i = 0; i < r->n_keys; i++) {
        if (!has_key(other->report, r->keys[i])) {
            return true;
        }
    }
    return false;
}

/* Describes how g differs from the first gateway that lacks some of its keys. */
static void compare_keys(struct comparison *c, const Holdfast__ConnectedGateway *g,
                         const Holdfast__ConnectedGateway *other)
{
    struct text removals = TEXT_INIT;
    size_t count = 0;
    text_appendf(&c->sentence, "a gateway on ");
    gateway_append_host(&c->sentence, g);
    text_appendf(&c->sentence, " accepts API keys that one on ");
    gateway_append_host(&c->sentence, other);
    text_appendf(&c->sentence, " does not:");
    for (size_t i = 0; i < g->report->n_keys; i++) {
        const Holdfast__ReportedKey *key = g->report->keys[i];
        if (has_key(other->report, key) || ++count > KEYS_NAMED_MAX) {
            continue;
        }
        text_appendf(&c->sentence, "%s %s (%s%s%s)", count > 1 ? "," : "", key->name, key->role,
                     key->id[0] != '\0' ? ", " : "", key->id);
        if (key->id[0] != '\0') {
            gateway_append_removal(&removals, g, key->id);
        }
    }
    if (count > KEYS_NAMED_MAX) {
        text_appendf(&c->sentence, " and %zu more", count - KEYS_NAMED_MAX);
    }
    text_appendf(&c->sentence,
                 ". If they are new, add their lines from %s on %s to that file on the other "
                 "hosts, and reload the gateways. If they were removed, run ",
                 g->report->keys_file, g->report->host);
    if (removals.len > 0) {
        text_appendf(&c->sentence, "on %s: %s", g->report->host, text_cstring(&removals));
        gateway_append_reload(&c->sentence, &c->gateways, g);
    } else {
        text_appendf(&c->sentence,
                     "holdfastctl status with an admin credential to see the command");
    }
    warn(c);
    text_close(&removals);
}

/* The first gateway that lacks keys of g, or NULL. */
static const Holdfast__ConnectedGateway *find_lacking(const struct gateways *all,
                                                      const Holdfast__ConnectedGateway *g)
{
    for (size_t i = 0; i < all->count; i++) {
        if (lacks_keys(all->items[i], g)) {
            return all->items[i];
        }
    }
    return NULL;
}

static bool has_more_keys(const Holdfast__ConnectedGateway *g, const void *all)
{
    return find_lacking(all, g) != NULL;
}

/* The secret of `other` that should equal this one of g, or NULL. */
static const Holdfast__ReportedSecret *find_counterpart(const Holdfast__ConnectedGateway *g,
                                                        const Holdfast__ReportedSecret *secret,
                                                        const Holdfast__ConnectedGateway *other)
{
    for (size_t i = 0; i < other->report->n_secrets; i++) {
        const Holdfast__ReportedSecret *theirs = other->report->secrets[i];
        if (strcmp(theirs->option, secret->option) == 0 &&
            gateway_files_match(g, secret->file, other, theirs->file)) {
            return theirs;
        }
    }
    return NULL;
}

static size_t count_agreeing(const struct gateways *all, const Holdfast__ConnectedGateway *g,
                             const Holdfast__ReportedSecret *secret)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const Holdfast__ReportedSecret *theirs = find_counterpart(g, secret, all->items[i]);
        count += theirs != NULL && theirs->fingerprint == secret->fingerprint ? 1 : 0;
    }
    return count;
}

/* Names g if another value is more common than its own, or equally common and reported earlier. */
static void compare_secret(struct comparison *c, size_t index,
                           const Holdfast__ReportedSecret *secret)
{
    const struct gateways *all = &c->gateways;
    const Holdfast__ConnectedGateway *g = all->items[index];
    size_t own = count_agreeing(all, g, secret);
    for (size_t i = 0; i < all->count; i++) {
        const Holdfast__ReportedSecret *theirs = find_counterpart(g, secret, all->items[i]);
        if (theirs == NULL || theirs->fingerprint == secret->fingerprint ||
            count_agreeing(all, all->items[i], theirs) + (i < index ? 1 : 0) <= own) {
            continue;
        }
        text_appendf(&c->sentence, "a gateway on ");
        gateway_append_host(&c->sentence, g);
        text_appendf(&c->sentence, " has loaded another %s than one on ", secret->option);
        gateway_append_host(&c->sentence, all->items[i]);
        text_appendf(&c->sentence,
                     ". Copy the correct %s to every host, and reload the gateways where it has "
                     "changed. On %s: ",
                     secret->file, g->report->host);
        gateway_append_reload(&c->sentence, all, g);
        warn(c);
        return;
    }
}

/* ---- all of it ---- */

static void pause_briefly(struct ctl *ctl)
{
    uv_sleep(ASK_AGAIN_MS);
    uv_update_time(client_sync_loop(ctl->session));
}

static void read_configs(struct ctl *ctl, struct comparison *c)
{
    const struct cluster_view *v = c->view;
    size_t with_database = 0;
    for (size_t i = 0; i < v->count; i++) {
        with_database += has_database(&v->members[i]) ? 1 : 0;
    }
    for (size_t i = 0; i < v->count; i++) {
        if (v->members[i].status != NULL && v->members[i].role != MEMBER_SPARE) {
            c->configs[i] = gateways_ask_node(ctl, v->members[i].id, with_database > 1);
        }
    }
    for (size_t i = 0, times = 0; i < v->count; i++) {
        while (c->configs[i] != NULL && config_of(c, i)->identifying && times++ < ASK_TIMES_MAX) {
            pause_briefly(ctl);
            ctl_free(c->configs[i]);
            c->configs[i] = gateways_ask_node(ctl, v->members[i].id, false);
        }
    }
}

/* Fingerprints can be compared only within one response. Every gateway connects to every node, so one node is enough. */
static void choose_gateways(struct comparison *c)
{
    const Holdfast__NodeConfig *best = NULL;
    for (size_t i = 0; i < c->view->count; i++) {
        const Holdfast__NodeConfig *config = config_of(c, i);
        if (config != NULL && (best == NULL || config->n_gateways > best->n_gateways)) {
            best = config;
        }
    }
    if (best != NULL) {
        gateways_add(&c->gateways, best);
    }
}

json_t *differences_find(struct ctl *ctl, const struct cluster_view *view)
{
    struct comparison c = {.view = view, .warnings = json_array()};
    if (view->leader == NULL) { /* nobody knows who the members are */
        return c.warnings;
    }
    if (ctl_may(ctl, CREDENTIAL_READS_CLUSTER)) {
        read_configs(ctl, &c);
        choose_gateways(&c);
    }
    compare_databases(&c);
    check_voters(&c);
    for (size_t i = 0; i < view->count; i++) {
        check_node_list(&c, i);
    }
    for (size_t i = 0; i < c.gateways.count; i++) {
        const Holdfast__ConnectedGateway *g = c.gateways.items[i];
        check_gateway_list(&c, g);
        check_shop_system(&c, g);
        check_reloaded(&c, g);
        if (gateway_is_first_at_place(&c.gateways, i, has_more_keys, &c.gateways)) {
            compare_keys(&c, g, find_lacking(&c.gateways, g));
        }
        for (size_t k = 0; k < g->report->n_secrets; k++) {
            compare_secret(&c, i, g->report->secrets[k]);
        }
    }
    for (size_t i = 0; i < view->count; i++) {
        ctl_free(c.configs[i]);
    }
    free(c.gateways.items);
    text_close(&c.sentence);
    return c.warnings;
}
