/* The client's credential changes, or is revoked.
 *
 * A node knows a link by the credential that opened it, so a new credential needs new links. Each is opened beside the
 * one in use:
 *
 *     client_set_key → `next` connects → it is open, and takes the place of the link → `previous` brings the answers
 *     that it owes → it is closed
 *
 * Failure modes: a node does not accept the new credential: the link in use stays, the log says so, and the client tries
 * again. The earlier credential is revoked before its links are replaced: what was refused for that is sent again. */
#include <sodium.h>
#include <string.h>

#include "base/log.h"
#include "net/client/client_internal.h"

void client_set_key(struct client *c, const struct link_keys *keys)
{
    const struct credential *before = &c->identity.keys.credential, *now = &keys->credential;
    bool same = strcmp(before->name, now->name) == 0 &&
                sodium_memcmp(before->key, now->key, sizeof now->key) == 0;
    c->identity.keys = *keys;
    if (same) {
        return;
    }
    c->credential_number++;
    c->renewing = true;
    c->revocation_logged = false;
    for (size_t i = 0; i < c->nodes_count; i++) {
        c->nodes[i].revoked = false;
        c->nodes[i].renewal.complained = false;
        c->nodes[i].renewal.again_ms = 0;
    }
}

static const char *credential_name(const struct client *c)
{
    const char *name = c->identity.keys.credential.name;
    return name[0] != '\0' ? name : "cluster-key";
}

/* Whether something that was sent before the link was replaced has no answer yet. */
static bool previous_owes(const struct client *c, const struct client_node *n)
{
    for (const struct client_frame *f = c->frames; f != NULL; f = f->next) {
        if (f->node == n && f->sent_ms <= n->renewal.replaced_ms) {
            return true;
        }
    }
    for (const struct client_call *req = LIST_FIRST(&n->calls); req != NULL;
         req = LIST_NEXT(req, beside)) {
        if (req->sent_ms <= n->renewal.replaced_ms) {
            return true;
        }
    }
    return false;
}

void client_renew_tick(struct client *c, uint64_t now_ms)
{
    bool waits = false, connected = false;
    for (size_t i = 0; c->renewing && i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        struct client_renewal *r = &n->renewal;
        bool outdated = n->link != NULL && n->credential != c->credential_number;
        if (r->previous != NULL) {
            if (now_ms > r->replaced_ms && !previous_owes(c, n)) {
                link_close(r->previous);
            }
        } else if (outdated && n->open && r->next == NULL && now_ms >= r->again_ms) {
            r->next_credential = c->credential_number;
            r->next = client_connect(c, n);
        }
        waits = waits || outdated || r->previous != NULL;
        connected = connected || n->open;
    }
    if (connected && !waits) {
        c->renewing = false;
        if (!c->silent) {
            log_info("all connections to nodes use the new credential credential=%s",
                     credential_name(c));
        }
    }
}

void client_renew_opened(struct client *c, struct client_node *n)
{
    struct client_renewal *r = &n->renewal;
    r->previous = n->link;
    r->replaced_ms = uv_now(c->loop);
    n->link = r->next;
    n->credential = r->next_credential;
    r->next = NULL;
    n->poll_id = 0;
    c->calls_wait = true;
    client_hurry(n);
}

void client_renew_closed(struct client *c, struct client_node *n, const struct link *l,
                         const char *reason)
{
    struct client_renewal *r = &n->renewal;
    if (l == r->previous) {
        r->previous = NULL;
        if (!c->closing && previous_owes(c, n)) {
            client_submit_link_lost(c, n);
            client_call_link_lost(c, n);
        }
        return;
    }
    r->next = NULL;
    r->again_ms = uv_now(c->loop) + CLIENT_RENEW_AGAIN_MS;
    if (n->open && !r->complained && !c->silent && !c->closing) {
        log_warn("no connection to node %s with the new credential %s: %s; still using the "
                 "previous credential for this node",
                 n->address, credential_name(c), reason);
        r->complained = true;
    }
}

void client_renew_stop(struct client_node *n)
{
    if (n->renewal.next != NULL) {
        link_close(n->renewal.next);
    }
    if (n->renewal.previous != NULL) {
        link_close(n->renewal.previous);
    }
}

/* ---- revoked ---- */

bool client_renew_hear(struct client *c, struct client_node *n, uint32_t status, uint32_t forbidden)
{
    if (status != HOLDFAST__STATUS__STATUS_FORBIDDEN ||
        forbidden != HOLDFAST__FORBIDDEN__FORBIDDEN_REVOKED) {
        return false;
    }
    if (c->reads_replaced_link) {
        return true;
    }
    n->revoked = true;
    if (!c->revocation_logged && !c->silent) {
        log_error("credential %s was revoked: the nodes refuse every request. Put a credential "
                  "with a different name in cluster-key-file, then reload",
                  credential_name(c));
        c->revocation_logged = true;
    }
    return false;
}

const char *client_revoked(const struct client *c)
{
    for (size_t i = 0; i < c->nodes_count; i++) {
        if (c->nodes[i].revoked) {
            return credential_name(c);
        }
    }
    return NULL;
}
