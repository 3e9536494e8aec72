/* See link_handshake.h. Both MACs cover both nonces, so a recorded handshake cannot be replayed.
 * Their labels differ, so a MAC cannot be reflected to its sender. They also cover the versions,
 * the service and all ids, so an intermediary cannot downgrade the version or change an
 * identity. */
#include "net/link/link_handshake.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"

#define LINK_MAGIC 0x4B4C4648u /* "HFLK" */

_Static_assert(LINK_MAC_SIZE == crypto_generichash_BYTES, "BLAKE2b-256");
_Static_assert(LINK_KEY_SIZE == crypto_generichash_KEYBYTES, "keyed BLAKE2b");

/* The label differs by direction, so that neither side's MAC can be reflected to it. */
static const char label_server[24] = "holdfast link 1 server";
static const char label_client[24] = "holdfast link 1 client";

/* As on the wire. */
struct hello {
    uint32_t magic;
    uint16_t version_min, version_max;
    uint32_t service, version;
    uint64_t id;
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE], nonce[LINK_NONCE_SIZE];
};
_Static_assert(sizeof(struct hello) == LINK_HELLO_SIZE, "no padding");

static bool has_plain_key(const struct link_identity *own)
{
    return sodium_is_zero(own->keys.shared, LINK_KEY_SIZE) != 1;
}

uint16_t link_version_min(const struct link_identity *own)
{
    return has_plain_key(own) ? LINK_VERSION_PLAIN : LINK_VERSION_TLS;
}

uint16_t link_version_max(const struct link_identity *own)
{
    bool encrypts = own->keys.credential.name[0] != '\0' || credential_has_root(&own->keys.roots);
    return encrypts ? LINK_VERSION_TLS : LINK_VERSION_PLAIN;
}

static void hello_encode(uint8_t out[static LINK_HELLO_SIZE], const struct link_identity *own,
                         uint32_t version, const uint8_t nonce[static LINK_NONCE_SIZE])
{
    struct hello h = {LINK_MAGIC,
                      link_version_min(own),
                      link_version_max(own),
                      (uint32_t)own->service,
                      version,
                      own->id,
                      {0},
                      {0}};
    memcpy(h.cluster_id, own->cluster_id, sizeof h.cluster_id);
    memcpy(h.nonce, nonce, sizeof h.nonce);
    memcpy(out, &h, sizeof h);
}

static struct hello hello_decode(const uint8_t in[static LINK_HELLO_SIZE])
{
    struct hello h;
    memcpy(&h, in, sizeof h);
    return h;
}

static void handshake_mac(const struct link_handshake *h, const uint8_t key[static LINK_KEY_SIZE],
                          const char label[static 24], uint8_t mac[static LINK_MAC_SIZE])
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, key, LINK_KEY_SIZE, LINK_MAC_SIZE);
    crypto_generichash_update(&state, (const uint8_t *)label, 24);
    crypto_generichash_update(&state, h->client_hello, LINK_HELLO_SIZE);
    crypto_generichash_update(&state, h->server_hello, LINK_HELLO_SIZE);
    crypto_generichash_final(&state, mac, LINK_MAC_SIZE);
    sodium_memzero(&state, sizeof state);
}

/* What both sides ask of the other's hello, in order of precedence. Cluster ids are compared by the
 * caller, since each side has its own rule for an unknown one. */
static enum link_handshake_result hello_judge(const struct hello *peer,
                                              const struct link_identity *own)
{
    if (peer->magic != LINK_MAGIC || peer->version_min > peer->version_max) {
        return LINK_HANDSHAKE_NOT_LINK;
    }
    if (peer->version_max < link_version_min(own) || peer->version_min > link_version_max(own)) {
        return LINK_HANDSHAKE_VERSION;
    }
    if (peer->service != (uint32_t)own->service) {
        return LINK_HANDSHAKE_SERVICE;
    }
    /* Consensus is spoken between different nodes only. */
    if (own->service == LINK_SERVICE_RAFT && (peer->id == 0 || peer->id == own->id)) {
        return LINK_HANDSHAKE_IDENTITY;
    }
    return LINK_HANDSHAKE_OK;
}

/* The key of ours that a MAC was made with; NULL: none. */
static const uint8_t *handshake_key(const struct link_handshake *h, const struct link_identity *own,
                                    const char label[static 24],
                                    const uint8_t mac[static LINK_MAC_SIZE])
{
    for (const uint8_t *key = own->keys.shared; key < own->keys.shared + sizeof own->keys.shared;
         key += LINK_KEY_SIZE) {
        uint8_t expected[LINK_MAC_SIZE];
        if (key != own->keys.shared && sodium_is_zero(key, LINK_KEY_SIZE) == 1) {
            continue; /* there is no second one */
        }
        handshake_mac(h, key, label, expected);
        if (sodium_memcmp(expected, mac, LINK_MAC_SIZE) == 0) {
            return key;
        }
    }
    return NULL;
}

static bool cluster_equal(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, LINK_CLUSTER_ID_SIZE) == 0; /* not secret */
}

static bool cluster_unknown(const uint8_t *id)
{
    return sodium_is_zero(id, LINK_CLUSTER_ID_SIZE) == 1;
}

void link_handshake_begin(struct link_handshake *h, const struct link_identity *own,
                          const uint8_t nonce[static LINK_NONCE_SIZE])
{
    memset(h, 0, sizeof *h);
    h->version_min = link_version_min(own);
    h->version_max = link_version_max(own);
    memcpy(h->cluster_id, own->cluster_id, LINK_CLUSTER_ID_SIZE);
    hello_encode(h->client_hello, own, 0, nonce);
}

enum link_handshake_result link_handshake_answer(struct link_handshake *h,
                                                 const struct link_identity *own,
                                                 const uint8_t nonce[static LINK_NONCE_SIZE],
                                                 const uint8_t hello[static LINK_HELLO_SIZE],
                                                 uint8_t reply[static LINK_SERVER_REPLY_SIZE])
{
    memset(h, 0, sizeof *h);
    h->version_min = link_version_min(own);
    h->version_max = link_version_max(own);
    struct hello peer = hello_decode(hello);
    enum link_handshake_result result = hello_judge(&peer, own);
    if (result != LINK_HANDSHAKE_OK && result != LINK_HANDSHAKE_VERSION) {
        return result;
    }
    h->peer_version_min = peer.version_min;
    h->peer_version_max = peer.version_max;
    bool client_may_learn = own->service != LINK_SERVICE_RAFT && cluster_unknown(peer.cluster_id);
    if (!client_may_learn && !cluster_equal(peer.cluster_id, own->cluster_id)) {
        return LINK_HANDSHAKE_CLUSTER;
    }
    h->peer_id = peer.id;
    if (!has_plain_key(own)) { /* only encrypted links are taken, and this is none */
        result = LINK_HANDSHAKE_VERSION;
    }
    uint16_t newest = link_version_max(own);
    h->version = result == LINK_HANDSHAKE_VERSION ? 0
                 : peer.version_max < newest      ? peer.version_max
                                                  : newest;
    memcpy(h->cluster_id, own->cluster_id, LINK_CLUSTER_ID_SIZE);
    memcpy(h->client_hello, hello, LINK_HELLO_SIZE);
    hello_encode(h->server_hello, own, h->version, nonce);
    memcpy(reply, h->server_hello, LINK_HELLO_SIZE);
    handshake_mac(h, own->keys.shared, label_server, reply + LINK_HELLO_SIZE);
    return result;
}

bool link_handshake_offers_tls(const uint8_t reply[static LINK_SERVER_REPLY_SIZE])
{
    struct hello peer = hello_decode(reply);
    return peer.magic == LINK_MAGIC && peer.version_max >= LINK_VERSION_TLS;
}

enum link_handshake_result link_handshake_prove(struct link_handshake *h,
                                                const struct link_identity *own,
                                                const uint8_t reply[static LINK_SERVER_REPLY_SIZE],
                                                uint8_t proof[static LINK_MAC_SIZE])
{
    struct hello peer = hello_decode(reply);
    enum link_handshake_result result = hello_judge(&peer, own);
    h->peer_version_min = peer.version_min;
    h->peer_version_max = peer.version_max;
    if (result != LINK_HANDSHAKE_OK) {
        return result;
    }
    if (peer.version < link_version_min(own) || peer.version > link_version_max(own)) {
        return LINK_HANDSHAKE_VERSION;
    }
    if (!cluster_unknown(own->cluster_id) && !cluster_equal(peer.cluster_id, own->cluster_id)) {
        return LINK_HANDSHAKE_CLUSTER;
    }
    memcpy(h->server_hello, reply, LINK_HELLO_SIZE);
    const uint8_t *key = handshake_key(h, own, label_server, reply + LINK_HELLO_SIZE);
    if (key == NULL) {
        return LINK_HANDSHAKE_KEY;
    }
    h->peer_id = peer.id;
    h->version = peer.version;
    memcpy(h->cluster_id, peer.cluster_id, LINK_CLUSTER_ID_SIZE);
    handshake_mac(h, key, label_client, proof);
    return LINK_HANDSHAKE_OK;
}

enum link_handshake_result link_handshake_verify(struct link_handshake *h,
                                                 const struct link_identity *own,
                                                 const uint8_t proof[static LINK_MAC_SIZE])
{
    return handshake_key(h, own, label_client, proof) != NULL ? LINK_HANDSHAKE_OK
                                                              : LINK_HANDSHAKE_KEY;
}

const char *link_handshake_text(enum link_handshake_result result)
{
    static const char *const texts[] = {
        [LINK_HANDSHAKE_OK] = "ok",
        [LINK_HANDSHAKE_NOT_LINK] = "peer does not speak this protocol",
        [LINK_HANDSHAKE_VERSION] = "no common protocol version",
        [LINK_HANDSHAKE_SERVICE] = "peer wants another service (raft and node ports mixed up?)",
        [LINK_HANDSHAKE_CLUSTER] = "peer belongs to another cluster",
        [LINK_HANDSHAKE_IDENTITY] = "peer sent no node id, or this node's own id",
        [LINK_HANDSHAKE_KEY] = "peer does not hold the cluster key",
    };
    return texts[result];
}

void link_handshake_describe(const struct link_handshake *h, enum link_handshake_result result,
                             char *out, size_t size)
{
    if (result == LINK_HANDSHAKE_VERSION && h->peer_version_min == LINK_VERSION_TLS) {
        snprintf(out, size, "it accepts only encrypted connections, which need a credential file");
    } else if (result == LINK_HANDSHAKE_VERSION && h->version_min == LINK_VERSION_TLS) {
        snprintf(out, size, "it has no credential, and only encrypted connections are accepted");
    } else if (result == LINK_HANDSHAKE_VERSION) {
        snprintf(out, size,
                 "peer speaks link versions %u to %u, this program %u to %u: upgrade the older one",
                 h->peer_version_min, h->peer_version_max, h->version_min, h->version_max);
    } else {
        snprintf(out, size, "%s", link_handshake_text(result));
    }
}
