#include "raft/message.h"

#include <string.h>

#include "base/check.h"
#include "raft/membership.h"
#include "raft/replica.h"

_Static_assert(MESSAGE_CONFIGURATION_MAX == REPLICA_CONFIGURATION_SIZE_MAX, "one limit, two names");
_Static_assert(MESSAGE_DATA_MAX == REPLICA_TICKET_SIZE_MAX, "one limit, two names");
_Static_assert(MESSAGE_MEMBERS_MAX == REPLICA_MEMBERS_MAX, "one limit, two names");
_Static_assert(RECORD_DATA_SIZE_MAX == REPLICA_ENTRY_SIZE_MAX, "one limit, two names");

/* Indexes and terms beyond this are nonsense; below it sums cannot overflow. */
#define NUMBER_MAX ((uint64_t)1 << 62)

#define FLAG_VOTE_DISRUPT  1u
#define FLAG_VOTE_PRE      2u
#define FLAG_VOTE_GRANTED  1u
#define FLAG_CLOCK         1u
#define FLAG_CLOCK_LEADS   2u
#define FLAG_CLOCK_SUSPECT 4u
#define FLAG_HELLO_TWO_WAY 1u /* Release 0.7.0 answers only a hello that has it. */

/* As on the wire. What a, b, c and d mean depends on the kind. */
struct header {
    uint8_t kind;
    uint8_t reserved;
    uint16_t flags;
    uint32_t count;
    uint64_t term;
    uint64_t a, b, c;
    uint16_t features, capacity;
    uint32_t configuration_size;
    uint32_t data_size;
    uint32_t reserved2;
    uint64_t d;
};
_Static_assert(sizeof(struct header) == MESSAGE_HEADER_SIZE, "written as it is in memory");

/* What the core expects in `version` of a message that has all fields of 0.22.1. */
static const uint8_t versions[] = {
    [MESSAGE_APPEND_ENTRIES] = 0,   [MESSAGE_APPEND_ENTRIES_RESULT] = 1,
    [MESSAGE_REQUEST_VOTE] = 2,     [MESSAGE_REQUEST_VOTE_RESULT] = 2,
    [MESSAGE_INSTALL_SNAPSHOT] = 0, [MESSAGE_TIMEOUT_NOW] = 1,
};

static size_t padded(size_t size)
{
    return (size + 7) & ~(size_t)7;
}

/* ---- encode ---- */

static enum message_kind kind_of(const struct message_out *m)
{
    return m->raft != NULL ? (enum message_kind)m->raft->type : m->kind;
}

size_t message_size(const struct message_out *m)
{
    size_t size = MESSAGE_HEADER_SIZE;
    if (kind_of(m) == MESSAGE_APPEND_ENTRIES) {
        unsigned count = m->raft->append_entries.n_entries;
        if (count > MESSAGE_ENTRIES_MAX) {
            return 0;
        }
        for (unsigned i = 0; i < count; i++) {
            size += record_size(m->records[i]);
        }
    } else if (kind_of(m) == MESSAGE_INSTALL_SNAPSHOT || kind_of(m) == MESSAGE_HELLO) {
        if (m->configuration_size > MESSAGE_CONFIGURATION_MAX || m->data_size > MESSAGE_DATA_MAX) {
            return 0;
        }
        size += padded(m->configuration_size) + padded(m->data_size);
    }
    return size <= MESSAGE_SIZE_MAX ? size : 0;
}

static uint8_t *put_padded(uint8_t *at, const void *data, size_t size)
{
    if (size > 0) {
        memcpy(at, data, size);
        memset(at + size, 0, padded(size) - size);
    }
    return at + padded(size);
}

/* A flag of the header, and the field that it stands for. */
static void map_flag(struct header *h, uint16_t flag, bool *field, bool to_header)
{
    if (!to_header) {
        *field = (h->flags & flag) != 0;
    } else if (*field) {
        h->flags |= flag;
    }
}

/* Copies the fields of a message of the core into the header, or back. */
#define MAP(in_header, field)                                                                      \
    do {                                                                                           \
        if (to_header) {                                                                           \
            h->in_header = m->field;                                                               \
        } else {                                                                                   \
            m->field = h->in_header;                                                               \
        }                                                                                          \
    } while (0)

static void map_raft(struct header *h, struct raft_message *m, bool to_header)
{
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        MAP(term, append_entries.term);
        MAP(a, append_entries.prev_log_index);
        MAP(b, append_entries.prev_log_term);
        MAP(c, append_entries.leader_commit);
        MAP(count, append_entries.n_entries);
        return;
    case RAFT_APPEND_ENTRIES_RESULT:
        MAP(term, append_entries_result.term);
        MAP(a, append_entries_result.rejected);
        MAP(b, append_entries_result.last_log_index);
        MAP(features, append_entries_result.features);
        MAP(capacity, append_entries_result.capacity);
        return;
    case RAFT_REQUEST_VOTE:
        MAP(term, request_vote.term);
        MAP(a, request_vote.last_log_index);
        MAP(b, request_vote.last_log_term);
        map_flag(h, FLAG_VOTE_DISRUPT, &m->request_vote.disrupt_leader, to_header);
        map_flag(h, FLAG_VOTE_PRE, &m->request_vote.pre_vote, to_header);
        return;
    case RAFT_REQUEST_VOTE_RESULT:
        MAP(term, request_vote_result.term);
        MAP(features, request_vote_result.features);
        MAP(capacity, request_vote_result.capacity);
        map_flag(h, FLAG_VOTE_GRANTED, &m->request_vote_result.vote_granted, to_header);
        map_flag(h, FLAG_VOTE_PRE, &m->request_vote_result.pre_vote, to_header);
        return;
    case RAFT_INSTALL_SNAPSHOT:
        MAP(term, install_snapshot.term);
        MAP(a, install_snapshot.last_index);
        MAP(b, install_snapshot.last_term);
        MAP(c, install_snapshot.conf_index);
        return;
    case RAFT_TIMEOUT_NOW:
        MAP(term, timeout_now.term);
        MAP(a, timeout_now.last_log_index);
        MAP(b, timeout_now.last_log_term);
        return;
    }
    CHECK_UNREACHABLE();
}

void message_encode(const struct message_out *m, void *at)
{
    struct header h = {.kind = (uint8_t)kind_of(m)};
    if (m->raft != NULL) {
        map_raft(&h, (struct raft_message *)(uintptr_t)m->raft, true); /* which is only read */
        if (h.kind == MESSAGE_APPEND_ENTRIES_RESULT) {
            h.c = m->held_ns;
        }
    } else {
        h.term = m->term;
        h.a = m->seq;
        h.b = m->index;
    }
    if (h.kind == MESSAGE_HELLO) {
        h.flags = FLAG_HELLO_TWO_WAY;
    }
    if (h.kind == MESSAGE_PONG && m->clock.monotonic_ns != 0) {
        h.flags = (uint16_t)(FLAG_CLOCK | (m->clock.leads ? FLAG_CLOCK_LEADS : 0) |
                             (m->clock.suspect ? FLAG_CLOCK_SUSPECT : 0));
        h.b = m->clock.monotonic_ns;
        h.c = m->clock.wall_ms;
        h.d = m->clock.cluster_ns;
    }
    uint8_t *body = (uint8_t *)at + MESSAGE_HEADER_SIZE;
    if (h.kind == MESSAGE_APPEND_ENTRIES) {
        for (uint32_t i = 0; i < h.count; i++) {
            size_t size = record_size(m->records[i]);
            memcpy(body, m->records[i], size);
            body += size;
        }
    } else if (h.kind == MESSAGE_INSTALL_SNAPSHOT || h.kind == MESSAGE_HELLO) {
        h.configuration_size = (uint32_t)m->configuration_size;
        h.data_size = (uint32_t)m->data_size;
        body = put_padded(body, m->configuration, m->configuration_size);
        put_padded(body, m->data, m->data_size);
    }
    memcpy(at, &h, sizeof h);
}

/* ---- decode ---- */

/* Records that continue prev, in order, and fill the space exactly. */
static int decode_records(const struct header *h, const uint8_t *body, size_t size,
                          struct message *m)
{
    if (h->count > MESSAGE_ENTRIES_MAX || h->b > h->term || (h->a == 0 && h->b != 0)) {
        return -1;
    }
    m->records = (const struct record_header *)(const void *)body;
    m->records_size = size;
    uint64_t term = h->b;
    for (uint32_t i = 0; i < h->count; i++) {
        if (record_check(body, size) != RECORD_VALID) {
            return -1;
        }
        const struct record_header *record = (const struct record_header *)(const void *)body;
        if (record->type == RECORD_VOTE || record->index != h->a + 1 + i || record->term < term ||
            record->term > h->term) {
            return -1;
        }
        term = record->term;
        body += record_size(record);
        size -= record_size(record);
    }
    return size == 0 ? 0 : -1;
}

static int decode_parts(const struct header *h, const uint8_t *body, size_t size, struct message *m)
{
    if (h->configuration_size > MESSAGE_CONFIGURATION_MAX || h->data_size > MESSAGE_DATA_MAX ||
        size != padded(h->configuration_size) + padded(h->data_size)) {
        return -1;
    }
    m->configuration = body;
    m->configuration_size = h->configuration_size;
    m->data = body + padded(h->configuration_size);
    m->data_size = h->data_size;
    return 0;
}

static int decode_install(const struct header *h, const uint8_t *body, size_t size,
                          struct message *m)
{
    struct membership membership;
    if (decode_parts(h, body, size, m) != 0 || h->a == 0 || h->b > h->term || h->c > h->a ||
        membership_decode(m->configuration, m->configuration_size, &membership) != 0) {
        return -1;
    }
    return 0;
}

int message_decode(const void *data, size_t size, struct message *m)
{
    struct header h;
    if (size < sizeof h || size > MESSAGE_SIZE_MAX) {
        return -1;
    }
    memcpy(&h, data, sizeof h);
    const uint8_t *body = (const uint8_t *)data + sizeof h;
    size -= sizeof h;
    if (h.term >= NUMBER_MAX || h.a >= NUMBER_MAX || h.b >= NUMBER_MAX || h.c >= NUMBER_MAX) {
        return -1;
    }
    *m = (struct message){.kind = (enum message_kind)h.kind};
    m->raft.type = (enum raft_message_type)h.kind;
    if (h.kind >= MESSAGE_APPEND_ENTRIES && h.kind <= MESSAGE_TIMEOUT_NOW) {
        m->raft.append_entries.version = versions[h.kind]; /* all of them begin with it */
        map_raft(&h, &m->raft, false);
    }
    switch ((enum message_kind)h.kind) {
    case MESSAGE_APPEND_ENTRIES:
        return h.term > 0 ? decode_records(&h, body, size, m) : -1;
    case MESSAGE_INSTALL_SNAPSHOT:
        return decode_install(&h, body, size, m);
    case MESSAGE_HELLO:
        m->seq = h.a;
        m->index = h.b;
        return decode_parts(&h, body, size, m);
    case MESSAGE_APPEND_ENTRIES_RESULT:
        m->held_ns = h.c;
        break;
    case MESSAGE_REQUEST_VOTE:
    case MESSAGE_REQUEST_VOTE_RESULT:
    case MESSAGE_TIMEOUT_NOW:
        break;
    case MESSAGE_READ:
    case MESSAGE_READ_ACK:
    case MESSAGE_REFILL:
    case MESSAGE_REFILL_ACK:
    case MESSAGE_REMOVED:
    case MESSAGE_WILLING:
    case MESSAGE_PING:
    case MESSAGE_INVITE:
        m->term = h.term;
        m->seq = h.a;
        m->index = h.b;
        break;
    case MESSAGE_PONG:
        m->term = h.term;
        m->seq = h.a;
        if ((h.flags & FLAG_CLOCK) != 0) {
            if (h.b == 0) {
                return -1; /* clocks are there, but none runs: see struct replica_clock */
            }
            m->clock = (struct replica_clock){h.b,
                                              h.c,
                                              h.d,
                                              (h.flags & FLAG_CLOCK_LEADS) != 0,
                                              (h.flags & FLAG_CLOCK_SUSPECT) != 0,
                                              h.term};
        }
        return size == 0 && h.d < NUMBER_MAX ? 0 : -1;
    default:
        return -1;
    }
    return size == 0 ? 0 : -1;
}
