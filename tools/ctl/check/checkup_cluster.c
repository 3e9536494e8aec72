/* The other nodes, as the programs of this host know them: reachable at both ports, with this host's key, and of the
 * same cluster. */
#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "net/client/backup_health.h"
#include "net/link/address.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/core/shell.h"

#define SUBJECT     "cluster"
#define PATIENCE_MS 2000

bool checkup_next_member(const char **at, struct checkup_member *m)
{
    char item[2 * CLIENT_ADDRESS_SIZE + 32];
    *m = (struct checkup_member){.id = ""};
    *at += strspn(*at, ", ");
    size_t len = strcspn(*at, ", ");
    if (len == 0 || !str_copy(item, sizeof item, (struct str){*at, (uint32_t)len})) {
        return false;
    }
    *at += len;
    char *rest = item, *id = strsep(&rest, "="), *raft = strsep(&rest, "/");
    return raft != NULL && rest != NULL && str_copy(m->id, sizeof m->id, str_from(id)) &&
           str_copy(m->raft, sizeof m->raft, str_from(raft)) &&
           str_copy(m->node, sizeof m->node, str_from(rest));
}

bool checkup_find_member(const struct checkup_program *node, const char *id,
                         struct checkup_member *m)
{
    const char *at = checkup_value(node, "member");
    while (at != NULL && checkup_next_member(&at, m)) {
        if (id != NULL && strcmp(m->id, id) == 0) {
            return true;
        }
    }
    *m = (struct checkup_member){.id = ""};
    return false;
}

/* Nothing listens there: that is so before the first start, and nothing else is wrong. */
static void tell_silent(struct checkup *c, const char *address)
{
    checkup_tell(c, VERDICT_WARNING, SUBJECT,
                 "start that node; it must be running before you stop this one",
                 "no node is running at %s: the connection was refused", address);
}

/* ---- the port for other nodes ---- */

static int connect_to(const struct addrinfo *a)
{
    const struct timeval timeout = {.tv_sec = PATIENCE_MS / 1000};
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
        connect(fd, a->ai_addr, a->ai_addrlen) == 0) {
        return fd;
    }
    int error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    if (fd >= 0) {
        close(fd);
    }
    return -error;
}

int checkup_connect(const char *address)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    if (address_parse(address, host, &port) != 0) {
        return -EINVAL;
    }
    if (getaddrinfo(host, strrchr(address, ':') + 1, &hints, &found) != 0) {
        return -EADDRNOTAVAIL;
    }
    int result = connect_to(found);
    for (const struct addrinfo *a = found->ai_next; a != NULL && result < 0; a = a->ai_next) {
        int fd = connect_to(a);
        result = fd >= 0 ? fd : result; /* the error of the preferred address */
    }
    freeaddrinfo(found);
    return result;
}

/* Connects and hangs up. Returns 0 or an errno. */
static int reach(const char *address)
{
    int fd = checkup_connect(address);
    if (fd < 0) {
        return -fd;
    }
    close(fd);
    return 0;
}

/* ---- the port for gateways and tools ---- */

/* False: it was called before with this address. Several programs of a host know the same nodes. */
static bool is_new(struct checkup *c, const char *address)
{
    bool new = json_object_get(c->known_nodes, address) == NULL;
    json_object_set_new(c->known_nodes, address, json_true());
    return new;
}

static const char *cure_of(const char *trouble, const struct link_keys *keys)
{
    if (strstr(trouble, "another service") != NULL) {
        return "use the node's port for gateways and tools (7101), not its Raft port (7001)";
    }
    if (keys->credential.name[0] == '\0') {
        return "allow this host through the firewall, and give all hosts the same cluster key";
    }
    return "use the node's port for gateways (7101, not the Raft port) and open it in the "
           "firewall; check that all nodes have the same root key, and that the credentials were "
           "created from it";
}

/* cluster_id: what the configuration says; NULL: nothing. */
static void judge_node(struct checkup *c, const char *address, const struct link_keys *keys,
                       const char *cluster_id)
{
    struct client_config config = {
        .silent = true, .endpoints = &address, .endpoints_count = 1, .keys = *keys};
    struct client_sync *session;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Response *response = NULL;
    char id[CTL_CLUSTER_SIZE] = "";
    const char *name = keys->credential.name;
    bool new_address = is_new(c, address);
    /* A node that was judged is asked again for each further credential: that may be revoked. */
    bool asks = new_address || (name[0] != '\0' && json_object_get(c->known_nodes, name) == NULL &&
                                reach(address) == 0);
    int opened = asks ? client_sync_open(&config, &session) : -1;
    sodium_memzero(&config.keys, sizeof config.keys);
    if (opened != 0) {
        return;
    }
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    enum client_outcome outcome =
        client_sync_call(session, &request, CLIENT_TARGET_ANY, PATIENCE_MS, &response);
    struct client_info info;
    client_get_info(client_sync_client(session), &info);
    const char *trouble = info.nodes_count > 0 ? info.nodes[0].trouble : "";
    if (outcome == CLIENT_OK && response->node_status != NULL &&
        response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        cluster_id_format(response->node_status->cluster_id.data, id);
    }
    bool new_credential = outcome == CLIENT_OK && is_new(c, name);
    bool revoked = client_revoked(client_sync_client(session)) != NULL;
    if (revoked && new_credential) {
        checkup_tell(c, VERDICT_WRONG, "key",
                     "holdfastctl credential create with a new name; reload a gateway to make it "
                     "use the new file",
                     "credential %s was revoked", name);
    } else if (revoked || !new_address) {
        /* that was told */
    } else if (outcome == CLIENT_OK && cluster_id != NULL && strcasecmp(id, cluster_id) != 0) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, "set the same cluster-id on all hosts",
                     "the node at %s belongs to cluster %s, but this node belongs to cluster %s",
                     address, id, cluster_id);
    } else if (outcome == CLIENT_OK) {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "the node at %s responds and has the same key",
                     address);
    } else if (strstr(trouble, "refused") != NULL) {
        tell_silent(c, address);
    } else {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, cure_of(trouble, keys),
                     "the node at %s cannot be used: %s", address,
                     trouble[0] != '\0' ? trouble : "no response");
    }
    ctl_free(response);
    client_sync_close(session);
}

static void append_own_cure(const struct checkup *c, const struct checkup_program *node,
                            const char *host, struct text *cure)
{
    char name[256] = "";
    struct checkup_setup setup;
    (void)gethostname(name, sizeof name - 1);
    if (checkup_find_setup(c, &setup) && strchr(checkup_value(node, "member"), ',') == NULL &&
        checkup_locate_host(name) == 0) {
        text_appendf(cure, "%s --hosts %s --yes", setup.command, shell_word(name));
    } else if (address_is_numeric(host)) {
        text_appendf(cure, "docs/operations/cluster.md, Change a node's address");
    } else {
        text_appendf(cure, "map %s to this host's address in /etc/hosts or in your DNS", host);
    }
}

/* This host's node need not run, but its address must lead here. Behind NAT, it is not one of this host's own. A node that
 * has never started may be meant for another container. */
static void judge_own_address(struct checkup *c, const struct checkup_program *node,
                              const char *address)
{
    char host[ADDRESS_HOST_SIZE], bracketed[ADDRESS_HOST_SIZE + 2], log[PATH_MAX];
    uint16_t port;
    if (address_parse(address, host, &port) != 0) {
        return;
    }
    snprintf(bracketed, sizeof bracketed, strchr(host, ':') != NULL ? "[%s]" : "%s", host);
    int error = checkup_locate_host(bracketed);
    if (error == 0 ||
        (error != ENOENT && (checkup_value(node, "listen-node") != NULL || reach(address) == 0))) {
        return;
    }
    const char *data_dir = checkup_value(node, "data-dir");
    snprintf(log, sizeof log, "%s/log", data_dir != NULL ? data_dir : "");
    struct text cure = TEXT_INIT;
    append_own_cure(c, node, host, &cure);
    checkup_tell(
        c, access(log, F_OK) == 0 ? VERDICT_WRONG : VERDICT_WARNING, SUBJECT, text_cstring(&cure),
        "gateways cannot reach this host's node at %s, because %s", address,
        error == ENOENT ? "that name does not resolve" : "that is not an address of this host");
    text_close(&cure);
}

static void judge_members(struct checkup *c, const struct checkup_program *node)
{
    const char *at = checkup_value(node, "member"), *id = checkup_value(node, "id");
    struct checkup_member m;
    struct link_keys keys;
    bool keyed = checkup_read_keys(node, &keys); /* else that was told */
    while (at != NULL && checkup_next_member(&at, &m)) {
        if (id != NULL && strcmp(m.id, id) == 0) {
            (void)is_new(c, m.node);
            judge_own_address(c, node, m.node);
            continue;
        }
        int error = reach(m.raft);
        if (error == ECONNREFUSED) {
            tell_silent(c, m.raft);
            continue;
        }
        if (error != 0) {
            checkup_tell(
                c, VERDICT_WRONG, SUBJECT,
                "check the address in the member option, the network, and that host's firewall",
                "node %s cannot be reached at %s: %s", m.id, m.raft, strerror(error));
            continue;
        }
        if (keyed) {
            judge_node(c, m.node, &keys, checkup_value(node, "cluster-id"));
        }
    }
    sodium_memzero(&keys, sizeof keys);
}

Holdfast__Response *checkup_ask_own_node(const struct checkup_program *node)
{
    struct checkup_member self;
    const char *address = self.node;
    struct client_config config = {.silent = true, .endpoints = &address, .endpoints_count = 1};
    struct client_sync *session;
    bool opened = checkup_find_member(node, checkup_value(node, "id"), &self) &&
                  reach(address) == 0 && checkup_read_keys(node, &config.keys) &&
                  client_sync_open(&config, &session) == 0;
    sodium_memzero(&config.keys, sizeof config.keys);
    if (!opened) {
        return NULL;
    }
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Response *response = NULL;
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    if (client_sync_call(session, &request, CLIENT_TARGET_ANY, PATIENCE_MS, &response) !=
            CLIENT_OK ||
        response->body_case != HOLDFAST__RESPONSE__BODY_NODE_STATUS) {
        ctl_free(response);
        response = NULL;
    }
    client_sync_close(session);
    return response;
}

/* Reports a backup that has stopped or is incomplete. A cluster that has none yet is left to `status`. */
static void check_backup(struct checkup *c, const struct checkup_program *node)
{
    Holdfast__Response *response = checkup_ask_own_node(node);
    struct cluster_view view = {.count = 1};
    view.members[0].status = response != NULL ? response->node_status : NULL;
    const struct backup_health backup = backup_health_of(&view);
    if (backup.report != NULL && backup.warning != NULL) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT,
                     "docs/operations/continuous-backup.md, Monitor the backup", "%s",
                     backup.warning);
    }
    ctl_free(response);
}

/* ---- all of it ---- */

static void judge_endpoints(struct checkup *c, const char *list, const struct link_keys *keys)
{
    char address[CLIENT_ADDRESS_SIZE];
    for (const char *at = list; at != NULL && *at != '\0'; at += strspn(at, ", ")) {
        size_t len = strcspn(at, ", ");
        if (str_copy(address, sizeof address, (struct str){at, (uint32_t)len})) {
            judge_node(c, address, keys, NULL);
        }
        at += len;
    }
}

void checkup_cluster(struct checkup *c)
{
    const char *key_file = ctl_text(c->ctl, "cluster-key-file");
    struct link_keys keys;
    checkup_keys(c);
    c->known_nodes = json_object();
    for (size_t i = 0; i < c->programs_count; i++) {
        const struct checkup_program *p = &c->programs[i];
        if (strcmp(p->name, "holdfastd") == 0) {
            judge_members(c, p);
            check_backup(c, p);
        } else if (checkup_value(p, "nodes") != NULL && checkup_read_keys(p, &keys)) {
            judge_endpoints(c, checkup_value(p, "nodes"), &keys);
        }
    }
    if (key_file != NULL && link_read_keys(&keys, key_file) == 0) {
        judge_endpoints(c, ctl_text(c->ctl, "endpoints"), &keys);
    }
    json_decref(c->known_nodes);
    sodium_memzero(&keys, sizeof keys);
}
