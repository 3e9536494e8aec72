#include "server/session/notes.h"
#include "proto/format.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "base/name_limit.h"
#include "engine/state/status.h"
#include "proto/command/reply.h"
#include "proto/record/audit.h"
#include "server/node_internal.h"
#include "server/session/author.h"
#include "server/session/pass_on.h"

#define NOTES_MAX        1000 /* that wait; more are lost, and the log of the node says so */
#define NOTE_AGAIN_MS    200
#define NOTE_TIMEOUT_MS  5000
#define REFUSALS_MAX     20  /* of one credential at once, */
#define REFUSAL_EVERY_MS 500 /* and one more so often */
#define READS_KNOWN      256
#define READ_AGAIN_MS    86400000

struct note {
    TAILQ_ENTRY(note) beside;
    const struct session *session; /* that waits for an answer; NULL: the outcome is known */
    uint64_t request;
    struct author_copy author;
    uint8_t action, outcome;
    char about[KEY_SIZE_MAX + 1], user[ID_SIZE_MAX + 1], reason[REASON_SIZE_MAX + 1], key[64];
    uint64_t order;
    int64_t amount;
    struct submit_work work;
    struct submit_outcome submitted;
    bool under_way;
    uint64_t again_ms;
};

struct known_read {
    uint64_t until_ms;
    uint32_t hash; /* of who tried what */
};

struct notes {
    struct node *node;
    TAILQ_HEAD(, note) list;
    uint32_t count;
    uint64_t sequence;
    struct name_limit refusals;           /* by credential */
    struct known_read reads[READS_KNOWN]; /* that were refused, and noted */
    size_t next_read;
    uint64_t begun; /* tells this run of the process from others */
};

struct notes *notes_create(struct node *n)
{
    struct notes *all = check_calloc(1, sizeof *all);
    all->node = n;
    CHECK(uv_random(NULL, NULL, &all->begun, sizeof all->begun, 0, NULL) == 0);
    TAILQ_INIT(&all->list);
    return all;
}

static void drop(struct notes *all, struct note *note)
{
    TAILQ_REMOVE(&all->list, note, beside);
    all->count--;
    free(note);
}

void notes_destroy(struct notes *all)
{
    while (!TAILQ_EMPTY(&all->list)) {
        drop(all, TAILQ_FIRST(&all->list));
    }
    free(all);
}

static struct note *add(struct notes *all, const struct command_author *author, uint8_t action)
{
    if (all->count == NOTES_MAX) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN,
                     "audit entries of this node are being dropped: too many are waiting for a "
                     "leader to accept them");
        return NULL;
    }
    struct note *note = check_calloc(1, sizeof *note);
    note->action = action;
    author_copy(&note->author, author);
    snprintf(note->key, sizeof note->key, "note-%" PRIu64 "-%" PRIx64 "-%" PRIu64,
             all->node->options->id, all->begun, ++all->sequence);
    TAILQ_INSERT_TAIL(&all->list, note, beside);
    all->count++;
    return note;
}

/* ---- requests ---- */

static uint8_t describe(const struct node *n, const Holdfast__Request *r, char *about, size_t size)
{
    uint64_t node = 0;
    uint8_t action = 0;
    switch ((int)r->body_case) {
    case HOLDFAST__REQUEST__BODY_MEMBER_ADD:
        action = AUDIT_MEMBER_ADD;
        node = r->member_add->id;
        break;
    case HOLDFAST__REQUEST__BODY_MEMBER_ASSIGN:
        action = AUDIT_MEMBER_ASSIGN;
        node = r->member_assign->id;
        break;
    case HOLDFAST__REQUEST__BODY_MEMBER_REMOVE:
        action = AUDIT_MEMBER_REMOVE;
        node = r->member_remove->id;
        break;
    case HOLDFAST__REQUEST__BODY_MEMBER_MOVE:
        action = AUDIT_MEMBER_MOVE;
        node = r->member_move->id;
        break;
    case HOLDFAST__REQUEST__BODY_MOVE_LEADER:
        action = AUDIT_LEADER_MOVE;
        node = r->move_leader->to_id;
        break;
    case HOLDFAST__REQUEST__BODY_DRAIN:
        action = r->drain->on ? AUDIT_NODE_DRAIN : AUDIT_NODE_UNDRAIN;
        node = n->options->id;
        break;
    case HOLDFAST__REQUEST__BODY_SNAPSHOT_OPEN:
        action = AUDIT_SNAPSHOT_SAVE;
        node = n->options->id;
        break;
    case HOLDFAST__REQUEST__BODY_CLUSTER_BEGIN:
        action = AUDIT_CLUSTER_BEGIN;
        break;
    case HOLDFAST__REQUEST__BODY_FORMAT_RAISE:
        action = AUDIT_FORMAT_RAISE;
        snprintf(about, size, "format %u", r->format_raise->format);
        break;
    case HOLDFAST__REQUEST__BODY_CLUSTER_RESUME:
        if (engine_hold(n->group->engine) == HOLD_REASON_RESTORE) {
            char time[CLOCK_RFC3339_SIZE];
            clock_format_rfc3339(engine_time_ms(n->group->engine), time);
            action = AUDIT_CLUSTER_RESUME;
            snprintf(about, size, "restored backup of %s", time);
        } else if (n->group->has_history_hold) {
            action = AUDIT_CLUSTER_RESUME;
            snprintf(about, size, "despite two histories");
        } else if (n->group->has_start_hold) {
            action = AUDIT_CLUSTER_RESUME;
            snprintf(about, size, "without comparing with PostgreSQL");
        }
        break;
    case HOLDFAST__REQUEST__BODY_DATABASE_SET:
        action = AUDIT_DATABASE_SET;
        snprintf(about, size, r->database_set->none ? "none" : "postgresql");
        break;
    default:
        break;
    }
    if (node != 0) {
        snprintf(about, size, "node %" PRIu64, node);
    }
    return action;
}

void notes_begin(struct session *s, const Holdfast__Request *request)
{
    struct notes *all = s->node->notes;
    struct command_author given, author;
    char about[KEY_SIZE_MAX + 1] = "";
    uint8_t action = describe(s->node, request, about, sizeof about);
    bool has_given = author_read(request->author, &given);
    if (action == 0 || !author_of(s, has_given ? &given : NULL, true, &author)) {
        return;
    }
    struct note *note = add(all, &author, action);
    if (note != NULL) {
        note->session = s;
        note->request = request->id;
        memcpy(note->about, about, sizeof about);
    }
}

/* A node's message can be longer than a reason. It is cut between characters, or no command could carry it. */
static void set_reason(struct note *note, struct str message)
{
    message.len = message.len < REASON_SIZE_MAX ? message.len : REASON_SIZE_MAX;
    while (message.len > 0 && !str_is_utf8(message)) {
        message.len--;
    }
    CHECK(str_copy(note->reason, sizeof note->reason, message));
}

void notes_answer(struct session *s, const Holdfast__Response *r)
{
    struct notes *all = s->node->notes;
    struct note *note, *next;
    for (note = TAILQ_FIRST(&all->list); note != NULL; note = next) {
        next = TAILQ_NEXT(note, beside);
        if (note->session != s || (r != NULL && note->request != r->id)) {
            continue;
        }
        note->session = NULL;
        if (r == NULL) {
            note->outcome = AUDIT_NOT_KNOWN;
        } else if (r->status == HOLDFAST__STATUS__STATUS_NOT_LEADER ||
                   r->status == HOLDFAST__STATUS__STATUS_BUSY) {
            drop(all, note); /* it is asked again */
        } else if (r->status != HOLDFAST__STATUS__STATUS_OK) {
            bool unknown = r->status == HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN;
            note->outcome = unknown ? AUDIT_NOT_KNOWN : AUDIT_REFUSED;
            set_reason(note, str_from(r->message));
        }
    }
}

/* ---- refusals ---- */

static struct note *add_refusal(struct session *s, uint8_t action,
                                const struct command_author *given)
{
    struct command_author author;
    struct notes *all = s->node->notes;
    bool allowed = name_limit_take(&all->refusals, link_peer_name(s->link), REFUSALS_MAX,
                                   REFUSAL_EVERY_MS, uv_now(all->node->loop));
    struct note *note =
        allowed && author_of(s, given, true, &author) ? add(all, &author, action) : NULL;
    if (note != NULL) {
        note->outcome = AUDIT_FORBIDDEN;
        set_reason(note, str_from(s->rights == 0 ? "revoked" : ""));
    }
    return note;
}

void notes_refuse_command(struct session *s, const void *command, size_t size,
                          const struct command_author *given)
{
    struct command c;
    struct note *note = NULL;
    if (size <= COMMAND_SIZE_MAX && command_decode(&c, command, size) == 0) {
        note = add_refusal(s, c.kind == COMMAND_NOTE ? c.note.action : (uint8_t)c.kind, given);
    }
    if (note != NULL) {
        (void)str_copy(note->about, sizeof note->about, command_about(&c));
        (void)str_copy(note->user, sizeof note->user, command_user(&c));
        if (note->reason[0] == '\0') {
            (void)str_copy(note->reason, sizeof note->reason, command_reason(&c));
        }
        note->order = command_order(&c);
        note->amount = command_number(&c);
    }
}

/* Once a day for each credential and kind of request: dashboards ask all the time. */
static void refuse_read(struct session *s, const char *what, const struct command_author *given)
{
    struct notes *all = s->node->notes;
    const char *credential = link_peer_name(s->link);
    uint64_t now_ms = uv_now(all->node->loop);
    /* With the rights: what is tried after a revocation is noted anew. */
    uint32_t hash = crc32c(crc32c(s->rights, credential, strlen(credential)), what, strlen(what));
    for (size_t i = 0; i < READS_KNOWN; i++) {
        if (all->reads[i].hash == hash && all->reads[i].until_ms > now_ms) {
            return;
        }
    }
    struct note *note = add_refusal(s, AUDIT_READ, given);
    if (note != NULL) { /* else the next attempt is noted */
        all->reads[all->next_read++ % READS_KNOWN] =
            (struct known_read){now_ms + READ_AGAIN_MS, hash};
        (void)str_copy(note->about, sizeof note->about, str_from(what));
    }
}

void notes_refuse_request(struct session *s, const Holdfast__Request *request)
{
    struct command_author named, author;
    const struct command_author *given = author_read(request->author, &named) ? &named : NULL;
    char about[KEY_SIZE_MAX + 1] = "";
    uint8_t action = describe(s->node, request, about, sizeof about);
    if (action != 0) {
        struct note *note = add_refusal(s, action, given);
        if (note != NULL) {
            memcpy(note->about, about, sizeof about);
        }
        return;
    }
    /* The credential was revoked. Buyers' orders have no author, and get no entries of their own. */
    if (request->body_case == HOLDFAST__REQUEST__BODY_SUBMIT &&
        author_of(s, given, false, &author)) {
        const Holdfast__Submit *submit = request->submit;
        for (size_t i = 0; i < submit->n_commands; i++) {
            notes_refuse_command(s, submit->commands[i].data, submit->commands[i].len, given);
        }
        return;
    }
    const ProtobufCFieldDescriptor *what = protobuf_c_message_descriptor_get_field(
        &holdfast__request__descriptor, (unsigned)request->body_case);
    refuse_read(s, what != NULL ? what->name : "unknown", given);
}

/* ---- sending ---- */

static void submit(struct notes *all, struct note *note)
{
    struct node *n = all->node;
    uint8_t encoded[COMMAND_SIZE_MAX];
    bool leads = node_takes_submits(n);
    struct command c = {.kind = COMMAND_NOTE,
                        .scope = STR_LITERAL("sys"),
                        .key = str_from(note->key),
                        .note = {.action = note->action,
                                 .outcome = note->outcome,
                                 .about = str_from(note->about),
                                 .user = str_from(note->user),
                                 .reason = str_from(note->reason),
                                 .order = note->order,
                                 .amount = note->amount}};
    if (leads) {
        c.author = note->author.author;
    }
    size_t size = command_encode(&c, encoded, sizeof encoded);
    if (size == 0) { /* a text that people cannot read */
        note->about[0] = note->user[0] = note->reason[0] = '\0';
        return;
    }
    note->work = (struct submit_work){.count = 1, .remaining = 1, .outcomes = &note->submitted};
    note->under_way =
        leads ? submit_queue_add(n->group->queue, &note->work, 0, encoded, size)
              : pass_on_ready(n->pass_on) &&
                    pass_on_command(n->pass_on, &note->work, 0, encoded, size, NOTE_TIMEOUT_MS,
                                    &note->author.author) == HOLDFAST__STATUS__STATUS_OK;
}

void notes_tick(struct notes *all, uint64_t now_ms)
{
    struct node *n = all->node;
    struct note *note, *next;
    bool records = engine_format(n->group->engine) >= FORMAT_SERVED;
    for (note = TAILQ_FIRST(&all->list); note != NULL && !n->closing; note = next) {
        next = TAILQ_NEXT(note, beside);
        if (note->session != NULL || note->under_way || now_ms < note->again_ms) {
            continue;
        }
        note->again_ms = now_ms + NOTE_AGAIN_MS;
        if (records) {
            submit(all, note);
        }
    }
}

bool notes_submitted(struct notes *all, struct submit_work *work)
{
    struct note *note;
    TAILQ_FOREACH(note, &all->list, beside)
    {
        if (&note->work == work) {
            note->under_way = false;
            if (note->submitted.status == HOLDFAST__STATUS__STATUS_OK) {
                drop(all, note);
            }
            return true;
        }
    }
    return false;
}
