/* See key_gateways.h. */
#include "tools/ctl/cluster/key_gateways.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/node/gateway_report.h"
#include "tools/ctl/cluster/gateways.h"
#include "tools/ctl/core/shell.h"

enum key_change { KEY_ADDED, KEY_REMOVED };

struct inquiry {
    const char *file;
    const char *line; /* of a new key */
    char id[API_KEY_ID_DIGITS + 1];
    Holdfast__Response *responses[CTL_NODES_MAX];
    size_t responses_count;
    struct gateways gateways;
};

/* ---- asking ---- */

/* Whether the client has already failed to connect to the node at this address. */
static bool is_down(struct ctl *ctl, const char *address)
{
    struct client_info info;
    client_get_info(client_sync_client(ctl->session), &info);
    for (size_t i = 0; i < info.nodes_count; i++) {
        if (strcmp(info.nodes[i].address, address) == 0) {
            return !info.nodes[i].connected && info.nodes[i].trouble[0] != '\0';
        }
    }
    return false;
}

static bool has_connection(struct ctl *ctl)
{
    struct client_info info;
    client_get_info(client_sync_client(ctl->session), &info);
    for (size_t i = 0; i < info.nodes_count; i++) {
        if (info.nodes[i].connected) {
            return true;
        }
    }
    return false;
}

/* Asks all nodes, because a gateway may reach only some. Returns why nothing is known, or NULL. */
static const char *ask_nodes(struct ctl *ctl, struct inquiry *q)
{
    Holdfast__Response *first;
    const char *wrong;
    if (!has_connection(ctl) ||
        ctl_read_status_quietly(ctl, CLIENT_TARGET_ANY, ctl_node_patience_ms(ctl), &first,
                                &wrong) != CTL_OK) {
        bool revoked = client_revoked(client_sync_client(ctl->session)) != NULL;
        return revoked ? "your credential was revoked" : "no node responds";
    }
    for (size_t i = 0; i < first->node_status->n_members && i < CTL_NODES_MAX; i++) {
        const Holdfast__Member *m = first->node_status->members[i];
        Holdfast__Response *response =
            is_down(ctl, m->node_address) ? NULL : gateways_ask_node(ctl, m->id, false);
        if (response != NULL) {
            q->responses[q->responses_count++] = response;
            gateways_add(&q->gateways, response->node_status->config);
        }
    }
    ctl_free(first);
    return q->responses_count > 0 ? NULL : "no node reports its gateways";
}

/* ---- which gateways ---- */

static bool accepts(const Holdfast__ConnectedGateway *g, const void *inquiry)
{
    const struct inquiry *q = inquiry;
    for (size_t i = 0; i < g->report->n_keys; i++) {
        if (strcmp(g->report->keys[i]->id, q->id) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether it reads the very file that this command has changed. Cloned machines can have the same host name, so its process
 * must exist here too. */
static bool reads_this_file(const Holdfast__ConnectedGateway *g, const struct inquiry *q)
{
    char host[HOST_NAME_MAX + 1] = "";
    struct stat own, theirs;
    return gethostname(host, sizeof host - 1) == 0 && strcmp(host, g->report->host) == 0 &&
           stat(q->file, &own) == 0 && stat(g->report->keys_file, &theirs) == 0 &&
           own.st_dev == theirs.st_dev && own.st_ino == theirs.st_ino &&
           (kill((pid_t)g->report->pid, 0) == 0 || errno == EPERM);
}

/* A new key is meant for the gateways that read this file, and for those that should have the same keys. If none reads it,
 * it is a master copy for all files of its name. */
static bool should_accept(const Holdfast__ConnectedGateway *g, const void *inquiry)
{
    const struct inquiry *q = inquiry;
    bool has_reader = false, matches = false;
    for (size_t i = 0; i < q->gateways.count; i++) {
        const Holdfast__ConnectedGateway *reader = q->gateways.items[i];
        if (reads_this_file(reader, q)) {
            has_reader = true;
            matches = matches || gateway_files_match(reader, reader->report->keys_file, g,
                                                     g->report->keys_file);
        }
    }
    return !accepts(g, q) &&
           (has_reader ? matches : gateway_same_file_name(g->report->keys_file, q->file));
}

/* ---- naming them ---- */

static void name_place(const struct inquiry *q, enum key_change change,
                       const Holdfast__ConnectedGateway *g)
{
    struct text t = TEXT_INIT;
    bool is_here = reads_this_file(g, q);
    gateway_append_host(&t, g);
    text_appendf(&t, change == KEY_ADDED ? " does not accept this key yet. "
                                         : " still accepts this key. ");
    text_appendf(&t, "Run %s: ", is_here ? "here" : "there");
    if (change == KEY_ADDED && !is_here) {
        /* A copy of the whole file could bring a removed key back. A repeated line is an error. */
        text_appendf(&t, "grep -q %s %s || ", q->id, shell_word(g->report->keys_file));
        text_appendf(&t, "printf '\\n%%s\\n' %s", shell_word(q->line));
        text_appendf(&t, " >> %s; ", shell_word(g->report->keys_file));
    } else if (!is_here) {
        gateway_append_removal(&t, g, q->id);
    }
    gateway_append_reload(&t, &q->gateways, g);
    ctl_say("a gateway on %s", text_cstring(&t));
    text_close(&t);
}

static void name_unreported(const struct inquiry *q, enum key_change change)
{
    json_t *named = json_object();
    for (size_t i = 0; i < q->responses_count; i++) {
        const Holdfast__NodeConfig *config = q->responses[i]->node_status->config;
        for (size_t k = 0; k < config->n_gateways; k++) {
            const Holdfast__ConnectedGateway *g = config->gateways[k];
            struct text who = TEXT_INIT;
            text_appendf(&who, "%s at %s",
                         g->credential[0] != '\0' ? g->credential
                                                  : "a program with the cluster key",
                         g->address);
            if (g->report == NULL && json_object_get(named, text_cstring(&who)) == NULL) {
                json_object_set_new(named, text_cstring(&who), json_true());
                ctl_say("%s does not report its keys, so it may %s. If it "
                        "is a gateway, update its file and reload it",
                        text_cstring(&who),
                        change == KEY_ADDED ? "not accept this key yet" : "still accept this key");
            }
            text_close(&who);
        }
    }
    json_decref(named);
}

static void name_gateways(struct ctl *ctl, enum key_change change, const char *file,
                          const char *digest, const char *line)
{
    struct inquiry q = {.file = file, .line = line};
    if (ctl->session == NULL) {
        return;
    }
    for (size_t i = 0; i < API_KEY_ID_DIGITS; i++) {
        q.id[i] = (char)tolower((unsigned char)digest[i]);
    }
    const char *wrong =
        ctl_may(ctl, CREDENTIAL_ADMIN) ? ask_nodes(ctl, &q) : "that requires an admin credential";
    if (wrong != NULL) {
        ctl_say("cannot check which gateways accept this key: %s", wrong);
    }
    for (size_t i = 0; i < q.gateways.count; i++) {
        if (gateway_is_first_at_place(&q.gateways, i, change == KEY_ADDED ? should_accept : accepts,
                                      &q)) {
            name_place(&q, change, q.gateways.items[i]);
        }
    }
    name_unreported(&q, change);
    for (size_t i = 0; i < q.responses_count; i++) {
        ctl_free(q.responses[i]);
    }
    free(q.gateways.items);
}

void key_gateways_name_lacking(struct ctl *ctl, const char *file, const char *name,
                               const char *role, const char *digest)
{
    struct text line = TEXT_INIT;
    text_appendf(&line, "%s %s %s", name, role, digest);
    name_gateways(ctl, KEY_ADDED, file, digest, text_cstring(&line));
    text_close(&line);
}

void key_gateways_name_accepting(struct ctl *ctl, const char *file, const char *digest)
{
    name_gateways(ctl, KEY_REMOVED, file, digest, NULL);
}
