/* setup --replace OLD=NEW, on a surviving host: puts a new host in the place of one that is lost.
 *
 * Happy path: write the new host's bundle → revoke the old host's credentials → remove its node → add the new node as a standby →
 * update this host's lists of nodes. The new host's own setup makes its node a voter (steps.c).
 *
 * The old node goes first, because the new one may have its address. That costs no safety, since a dead voter does not help
 * a majority. The new node has a new ID, so the old machine is harmless if it returns.
 *
 * Failure modes: the same command continues after an interruption. Until the new node is added, node.ini still names the old
 * one, and afterwards only the bundle and the lists are written again. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/setup/setup.h"

struct replacement {
    struct setup own;        /* this host; the first member, so that a step can find the rest */
    struct setup bundle;     /* the new host */
    struct setup_member old; /* its ID is 0 if an earlier run has done all that concerns it */
    struct setup_member new;
    struct setup_members members;    /* as the cluster has them now */
    struct setup_members configured; /* as node.ini has them */
};

static struct replacement *replacement_of(struct setup *s)
{
    return (struct replacement *)s;
}

/* ---- the two hosts ---- */

static bool parse_names(struct replacement *r)
{
    const char *text = ctl_text(r->own.ctl, "replace");
    const char *equals = strchrnul(text, '=');
    char *old = strndup(text, (size_t)(equals - text));
    CHECK(old != NULL);
    bool good = answers_parse_host(old, r->old.host) &&
                answers_parse_host(*equals == '=' ? equals + 1 : old, r->new.host);
    free(old);
    return good;
}

static const struct setup_member *find_host(const struct setup_members *members, const char *host)
{
    for (size_t i = 0; i < members->count; i++) {
        if (strcasecmp(members->items[i].host, host) == 0) {
            return &members->items[i];
        }
    }
    return NULL;
}

/* A node that has been removed already is still in node.ini. */
static const struct setup_member *find_old(const struct replacement *r)
{
    const struct setup_member *member = find_host(&r->members, r->old.host);
    return member != NULL ? member : find_host(&r->configured, r->old.host);
}

/* An earlier run has added the new node, and its host has not been set up since. */
static const struct setup_member *find_added(const struct replacement *r)
{
    const struct setup_member *named = find_host(&r->members, r->new.host);
    const struct setup_member *old = find_old(r);
    bool is_added = named != NULL && named->id > SETUP_ID_STEP && !named->is_voter &&
                    !named->is_connected &&
                    (old == NULL || old == named || members_is_successor(named->id, old->id));
    return is_added ? named : NULL;
}

static bool find_old_host(struct replacement *r)
{
    const struct setup_member *old = find_old(r);
    if (old == NULL) {
        ctl_say("no member of the cluster is on the host %s", r->old.host);
        ctl_hint("holdfastctl member list. To correct a mistyped new name, replace that name");
        return false;
    }
    if (old->is_connected || old->id == r->own.node_id) {
        ctl_say("node %zu on %s is %s", old->id, old->host,
                old->id == r->own.node_id ? "this host's own node" : "still running");
        ctl_hint("check the name. To retire a host that works, shut it down, and run this command "
                 "on another host");
        return false;
    }
    const struct setup_member *successor = members_find_successor(&r->members, old->id);
    if (successor != NULL) {
        ctl_say("node %zu on %s has already taken the place of %s", successor->id, successor->host,
                old->host);
        if (strcasecmp(successor->host, r->new.host) == 0) {
            ctl_hint(
                "holdfastctl setup without --replace, which updates this host's lists of nodes");
        } else {
            ctl_hint("to replace that host in turn: holdfastctl setup --replace %s=%s",
                     shell_word(successor->host), shell_word(r->new.host));
        }
        return false;
    }
    r->old = *old;
    return true;
}

static bool check_new_host(const struct replacement *r)
{
    const struct setup_member *named = find_host(&r->members, r->new.host);
    if (named != NULL && named->id != r->old.id) {
        ctl_say("%s already runs node %zu", named->host, named->id);
        ctl_hint("the name of a new host");
        return false;
    }
    if (r->own.uses_systemd && checkup_locate_host(r->new.host) == ENOENT) {
        ctl_say("the name %s does not resolve on this host", r->new.host);
        ctl_hint("add it to your DNS, or to /etc/hosts on every host");
        return false;
    }
    return true;
}

static bool choose_nodes(struct replacement *r)
{
    const struct setup_member *added = find_added(r);
    if (added != NULL) {
        r->new = *added;
        return true;
    }
    if (!find_old_host(r) || !check_new_host(r)) {
        return false;
    }
    r->new.id = members_choose_id(&r->own, r->old.id + SETUP_ID_STEP);
    snprintf(r->new.raft, sizeof r->new.raft, "%s:%d", r->new.host, SETUP_PORT_RAFT);
    snprintf(r->new.node, sizeof r->new.node, "%s:%d", r->new.host, SETUP_PORT_NODE);
    return true;
}

/* The bundle has the hosts that stay, and then the new one. */
static bool prepare_bundle(struct replacement *r)
{
    struct setup_members hosts = {0};
    for (size_t i = 0; i < r->members.count; i++) {
        const struct setup_member *m = &r->members.items[i];
        if (m->id != r->old.id && m->id != r->new.id) {
            hosts.items[hosts.count++] = *m;
        }
    }
    struct setup *s = &r->bundle;
    *s = r->own;
    s->answers = json_deep_copy(r->own.answers);
    s->files = json_object();
    s->replaced_id = r->new.id - SETUP_ID_STEP;
    if (!bundles_adopt_members(s, &hosts, r->new.host)) {
        return false;
    }
    s->ids[s->hosts_known] = r->new.id;
    return bundles_prepare(s);
}

/* ---- the steps ---- */

static void describe_bundle(struct setup *s, struct text *t)
{
    const struct replacement *r = replacement_of(s);
    text_appendf(t, "write %s for %s into this directory", bundle_name(r->new.id).text,
                 r->new.host);
}

static bool write_bundle(struct setup *s)
{
    return bundles_write_files(&replacement_of(s)->bundle);
}

static void describe_removal(struct setup *s, struct text *t)
{
    const struct replacement *r = replacement_of(s);
    if (members_find(&r->members, r->old.id) != NULL) {
        text_appendf(t, "remove node %zu on %s from the cluster permanently", r->old.id,
                     r->old.host);
    }
}

static bool remove_old_node(struct setup *s)
{
    char id[24];
    snprintf(id, sizeof id, "%zu", replacement_of(s)->old.id);
    return host_must_ctl(s, HOST_WORDS("member", "remove", id, "--yes"));
}

static void describe_revocation(struct setup *s, struct text *t)
{
    const struct replacement *r = replacement_of(s);
    if (r->old.id != 0) {
        text_appendf(t, "revoke the credentials that setup made for %s", r->old.host);
    }
}

static bool revoke_credentials(struct setup *s)
{
    const struct replacement *r = replacement_of(s);
    struct words names = {0};
    files_list_credentials(s, r->old.id, &names);
    bool good = true;
    for (size_t i = 0; good && i < names.count; i++) {
        good = host_must_ctl(s, HOST_WORDS("credential", "revoke", names.items[i], "--yes"));
    }
    words_close(&names);
    if (!good) {
        ctl_say("%s was not replaced, because its credentials are still valid", r->old.host);
        ctl_hint("correct the cause, and run this command again. To replace only the node, see "
                 "docs/operations/cluster.md, Replace a dead node");
    }
    return good;
}

static void describe_addition(struct setup *s, struct text *t)
{
    const struct replacement *r = replacement_of(s);
    if (members_find(&r->members, r->new.id) == NULL) {
        text_appendf(t, "add node %zu on %s as a standby", r->new.id, r->new.host);
    }
}

static bool add_new_node(struct setup *s)
{
    const struct setup_member *new = &replacement_of(s)->new;
    char id[24];
    snprintf(id, sizeof id, "%zu", new->id);
    return host_must_ctl(s, HOST_WORDS("member", "add", id, new->raft, new->node));
}

static void describe_lists(struct setup *s, struct text *t)
{
    (void)s;
    text_appendf(t, "update the lists of nodes on this host");
}

static const struct setup_step steps[] = {
    {describe_bundle, write_bundle},     {describe_revocation, revoke_credentials},
    {describe_removal, remove_old_node}, {describe_addition, add_new_node},
    {describe_lists, members_update},
};

/* ---- the whole ---- */

static void explain_rest(const struct replacement *r)
{
    const char *dir = r->own.uses_systemd ? "" : " --dir DIR";
    fprintf(stderr, "Then update the lists of nodes on the other hosts:\n");
    for (size_t i = 0; i < r->bundle.hosts_known; i++) {
        if (r->bundle.ids[i] != r->own.node_id) {
            fprintf(stderr, "  ssh root@%s holdfastctl setup%s --yes\n",
                    shell_word(r->bundle.hosts[i]), dir);
        }
    }
    if (config_has_backup(r->new.id)) {
        fprintf(stderr,
                "\n%s ran the backup, and the new host takes that over. Before you set it up, copy "
                "the backup\nfrom your other site to %s there.\n",
                r->old.host, r->bundle.backup_dir);
    }
    fprintf(stderr,
            "\nThe old disk still holds the root key and the shop's secrets. If anybody else can "
            "read it,\nfor example because it was stolen or returned unerased, replace them too: "
            "see\ndocs/operations/credentials.md, Replace the root key.\n");
}

static bool check_replacement(struct replacement *r)
{
    if (!members_ask_cluster(&r->own, &r->members)) {
        ctl_say("the cluster has no leader, and cannot change its members without one");
        ctl_hint("holdfastctl status. Without a majority of the hosts, see "
                 "docs/operations/backup-and-restore.md");
        return false;
    }
    members_read_configured(&r->own, &r->configured);
    return choose_nodes(r) && prepare_bundle(r);
}

static enum ctl_exit carry_out(struct replacement *r)
{
    struct setup *s = &r->own;
    json_t *plan = plan_make(s, steps, ARRAY_COUNT(steps));
    size_t count = plan_print(s, plan);
    enum ctl_exit rv =
        s->is_dry ? CTL_OK : ctl_confirm(s->ctl, "setup", "setup will carry out this plan");
    if (rv == CTL_OK && !s->is_dry) {
        rv = plan_run(s, steps, plan, count) ? CTL_OK : CTL_FAILURE;
    }
    if (rv == CTL_OK && !s->is_dry) {
        bundles_print(&r->bundle);
        explain_rest(r);
    }
    json_decref(plan);
    return rv;
}

enum ctl_exit replace_run(const struct setup *s)
{
    if (answers_is_changed(s, NULL)) {
        return ctl_usage(s->ctl, "--replace cannot change an answer. Do that in a separate run");
    }
    struct replacement *r = check_calloc(1, sizeof *r);
    r->own = *s;
    enum ctl_exit rv = CTL_USAGE;
    if (parse_names(r) && check_replacement(r)) {
        rv = carry_out(r);
    } else if (r->new.host[0] != '\0') {
        ctl_say("nothing was changed");
        rv = CTL_FAILURE;
    }
    json_decref(r->bundle.answers);
    json_decref(r->bundle.files);
    free(r);
    return rv;
}
