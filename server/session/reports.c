/* See reports.h. */
#include "server/session/reports.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "net/link/address.h"
#include "proto/credential.h"
#include "proto/node/gateway_report.h"

struct report {
    TAILQ_ENTRY(report) beside;
    uint32_t sessions;
    char credential[CREDENTIAL_NAME_SIZE], address[ADDRESS_HOST_SIZE];
    size_t size; /* 0: it is listed without a report */
    uint8_t packed[];
};

struct reports {
    TAILQ_HEAD(report_list, report) list;
    size_t count, size;
};

struct reports *reports_create(void)
{
    struct reports *all = check_calloc(1, sizeof *all);
    TAILQ_INIT(&all->list);
    return all;
}

void reports_destroy(struct reports *all)
{
    CHECK(all->count == 0);
    free(all);
}

/* A node passes on requests of callers whose permissions this node cannot see. */
static bool is_of_node(const struct session *s)
{
    return link_peer_id(s->link) != 0;
}

/* ---- receiving ---- */

void reports_end_session(struct reports *all, struct session *s)
{
    struct report *r = s->report;
    s->report = NULL;
    if (r != NULL && --r->sessions == 0) {
        TAILQ_REMOVE(&all->list, r, beside);
        all->count--;
        all->size -= r->size;
        free(r);
    }
}

static struct report *find(const struct reports *all, const struct session *s,
                           ProtobufCBinaryData packed)
{
    for (struct report *r = TAILQ_FIRST(&all->list); r != NULL; r = TAILQ_NEXT(r, beside)) {
        if (r->size == packed.len && strcmp(r->credential, link_peer_name(s->link)) == 0 &&
            strcmp(r->address, link_remote(s->link)) == 0 &&
            (r->size == 0 || memcmp(r->packed, packed.data, r->size) == 0)) {
            return r;
        }
    }
    return NULL;
}

static struct report *add(struct reports *all, const struct session *s, ProtobufCBinaryData packed)
{
    struct report *r = check_calloc(1, sizeof *r + packed.len);
    (void)str_copy(r->credential, sizeof r->credential, str_from(link_peer_name(s->link)));
    (void)str_copy(r->address, sizeof r->address, str_from(link_remote(s->link)));
    r->size = packed.len;
    if (r->size > 0) {
        memcpy(r->packed, packed.data, r->size);
    }
    TAILQ_INSERT_TAIL(&all->list, r, beside);
    all->count++;
    all->size += r->size;
    return r;
}

void reports_receive(struct reports *all, struct session *s, const Holdfast__NodeStatus *request,
                     struct arena *arena)
{
    ProtobufCBinaryData packed = request->report;
    bool may_be_gateway = (s->rights & (CREDENTIALS_OF_GATEWAYS | CREDENTIAL_ADMIN)) != 0;
    if (packed.len == 0 || !may_be_gateway || is_of_node(s)) {
        return;
    }
    session_note_service(s, "gateway");
    reports_end_session(all, s);
    struct report *r = find(all, s, packed);
    if (r == NULL && (all->size + packed.len > REPORTS_SIZE_MAX ||
                      gateway_report_unpack(arena, packed.data, packed.len) == NULL)) {
        packed.len = 0;
        r = find(all, s, packed);
    }
    s->report = r != NULL ? r : add(all, s, packed);
    s->report->sessions++;
}

/* ---- showing ---- */

bool reports_are_visible(const struct session *s)
{
    return (s->rights & (CREDENTIAL_READS_CLUSTER | CREDENTIAL_ADMIN | CREDENTIAL_NODE)) != 0 &&
           !is_of_node(s);
}

static uint64_t mask(const uint8_t *salt, const void *data, size_t size)
{
    uint64_t masked;
    _Static_assert(sizeof masked == crypto_shorthash_BYTES, "the hash fills it");
    crypto_shorthash((uint8_t *)&masked, data, size, salt);
    return masked;
}

/* A key's ID would let its reader test guesses of a weak key offline. The salt never leaves this node. */
static void mask_report(Holdfast__GatewayReport *r, const uint8_t *salt, bool shows_ids)
{
    for (size_t i = 0; i < r->n_keys; i++) {
        Holdfast__ReportedKey *key = r->keys[i];
        key->fingerprint = mask(salt, key->id, API_KEY_ID_DIGITS);
        if (!shows_ids) {
            key->id[0] = '\0';
        }
    }
    for (size_t i = 0; i < r->n_secrets; i++) {
        uint64_t *fingerprint = &r->secrets[i]->fingerprint;
        *fingerprint = mask(salt, fingerprint, sizeof *fingerprint);
    }
}

void reports_fill(const struct reports *all, const struct session *s, Holdfast__NodeConfig *m,
                  struct arena *arena)
{
    uint8_t salt[crypto_shorthash_KEYBYTES];
    crypto_shorthash_keygen(salt);
    m->gateways = arena_alloc(arena, (all->count + 1) * sizeof(void *));
    for (struct report *r = TAILQ_FIRST(&all->list); r != NULL; r = TAILQ_NEXT(r, beside)) {
        Holdfast__ConnectedGateway *g = arena_alloc(arena, sizeof *g);
        holdfast__connected_gateway__init(g);
        g->credential = r->credential;
        g->address = r->address;
        g->report = r->size > 0 ? gateway_report_unpack(arena, r->packed, r->size) : NULL;
        if (g->report != NULL) {
            mask_report(g->report, salt, (s->rights & (CREDENTIAL_ADMIN | CREDENTIAL_NODE)) != 0);
        }
        m->gateways[m->n_gateways++] = g;
    }
}
