/* Sessions: authenticated links of gateways, tools and peers, and the Submit path.
 *
 * Happy path of a Submit: the frame is read in place; each command is decoded once to prove that it
 * is well-formed (what is in the log must decode on every replica) and copied into the batch being
 * filled; the frame's work waits for its last reply and is answered by one response.
 *
 * Failure modes: not leading → NOT_LEADER with a hint, or the leader's answer if the caller asks for it
 * (pass_on.h); no room → BUSY for each command that did not fit; the disk is short of space → LOW_SPACE
 * for what grows the state; on hold after a restore → ON_HOLD (group/holds/hold.h); of a kind beyond the format in force → UNSUPPORTED for that command; not
 * well-formed, or a kind that only the node itself may propose → MALFORMED for that command. A session
 * whose output is full is closed: its client tries again with the same keys. */
#include "server/session/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "proto/node/submit_frame.h"
#include "proto/node/submit_times.h"
#include "server/group/copies/audit_copy.h"
#include "server/group/format_raise.h"
#include "server/group/holds/hold.h"
#include "server/group/holds/translate.h"
#include "server/group/holds/withheld_import.h"
#include "server/group/recalls.h"
#include "server/health/disk_guard.h"
#include "server/node_internal.h"
#include "server/session/author.h"
#include "server/session/notes.h"
#include "server/session/pass_on.h"
#include "server/session/redact.h"
#include "server/session/reports.h"
#include "server/session/requests.h"
#include "server/session/rights.h"

struct frame_work {
    struct submit_work work;
    struct session *session;
    uint64_t id;
    struct submit_times times; /* of work, if the caller asks */
    struct submit_outcome outcomes[];
};

struct sessions {
    struct node *node;
    struct link_server *listener;
    uint32_t count, shared_key_count; /* links; open ones without a credential */
    char shared_key_from[ADDRESS_HOST_SIZE];
    LIST_HEAD(, session) services;
    struct arena arena; /* of the request being handled */
    uint8_t *out;       /* for responses: grows */
    size_t out_capacity;
};

/* ---- responses ---- */

static uint8_t *out_reserve(struct sessions *all, size_t size)
{
    if (size > all->out_capacity) {
        all->out_capacity = size * 2;
        all->out = check_realloc(all->out, all->out_capacity);
    }
    return all->out;
}

static void send_bytes(struct session *s, const void *data, size_t size)
{
    if (s->link != NULL && link_send(s->link, data, size, NULL, 0) < 0) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN,
                     "session closed: the peer does not read its responses");
        link_close(s->link);
    }
}

static void send_response(struct session *s, const Holdfast__Response *response)
{
    size_t size = holdfast__response__get_packed_size(response);
    uint8_t *out = out_reserve(s->node->sessions, size);
    holdfast__response__pack(response, out);
    send_bytes(s, out, size);
}

static void respond_cb(struct requester *r, const Holdfast__Response *response)
{
    struct session *s = container_of(r, struct session, requester);
    notes_answer(s, response);
    if (!redact_is_needed(s->rights, response)) {
        send_response(s, response);
        return;
    }
    struct arena arena;
    Holdfast__Response redacted = *response;
    arena_init(&arena);
    redact_response(&redacted, &arena);
    send_response(s, &redacted);
    arena_close(&arena);
}

static void unused_cb(struct requester *r)
{
    free(container_of(r, struct session, requester));
}

void session_respond_status(struct session *s, uint64_t id, Holdfast__Status status,
                            const char *message)
{
    group_respond_status(s->node->group, &s->requester, id, status, message);
}

/* ---- Submit ---- */

void session_answered(void *node, struct submit_work *work)
{
    struct node *n = node;
    struct group *g = n->group;
    if (notes_submitted(n->notes, work)) {
        return;
    }
    struct frame_work *f = container_of(work, struct frame_work, work);
    struct session *s = f->session;
    bool busy = false, low = false, leaderless = work->count > 0;
    for (uint32_t i = 0; i < work->count; i++) {
        busy = busy || work->outcomes[i].status == HOLDFAST__STATUS__STATUS_BUSY;
        low = low || work->outcomes[i].status == HOLDFAST__STATUS__STATUS_LOW_SPACE;
        leaderless = leaderless && work->outcomes[i].status == HOLDFAST__STATUS__STATUS_NOT_LEADER;
    }
    if (FAILPOINT_DROP("session/before-answer",
                       "commands are carried out, or refused; no answer is out")) {
        free(f);
        requester_release(&s->requester);
        return;
    }
    if (s->link != NULL && leaderless) {
        session_respond_status(s, f->id, HOLDFAST__STATUS__STATUS_NOT_LEADER,
                               ""); /* with the hint */
    } else if (s->link != NULL) {
        uint8_t *out =
            out_reserve(n->sessions, SUBMIT_RESPONSE_HEAD_MAX + SUBMIT_TIMES_SIZE_MAX +
                                         (size_t)work->count * SUBMIT_RESPONSE_OUTCOME_MAX);
        size_t size =
            submit_response_write(out, f->id, engine_index(g->engine), engine_time_ms(g->engine),
                                  low    ? DISK_GUARD_RETRY_MS
                                  : busy ? submit_queue_retry_after_ms(g->queue)
                                         : 0,
                                  work->outcomes, work->count);
        if (work->times != NULL) {
            work->times->node = n->options->id;
            work->times->answered_ns = clock_monotonic_ns();
            size += submit_times_write(work->times, out + size);
        }
        send_bytes(s, out, size);
    }
    free(f);
    requester_release(&s->requester);
}

/* author: for the audit log; NULL: nobody. */
static Holdfast__Status take_command(struct session *s, struct submit_work *work, uint32_t position,
                                     const void *data, size_t size,
                                     const struct command_author *author, bool by_program)
{
    struct node *n = s->node;
    struct command c;
    uint8_t rewritten[COMMAND_SIZE_MAX]; /* c borrows from the original, not from this */
    if (command_kind_of(data, size) > COMMAND_KIND_MAX) { /* of a newer client */
        return HOLDFAST__STATUS__STATUS_UNSUPPORTED;
    }
    int decoded = size <= COMMAND_SIZE_MAX ? command_decode(&c, data, size) : -1;
    if (decoded == COMMAND_NEWER) { /* likewise */
        return HOLDFAST__STATUS__STATUS_UNSUPPORTED;
    }
    if (decoded < 0 || command_kind_is(c.kind, KIND_OF_NODES) || author_is_known(&c.author) ||
        command_has_recovery_fields(&c) || !command_is_admissible(&c)) {
        return HOLDFAST__STATUS__STATUS_MALFORMED;
    }
    if (format_raise_owns(&c)) {
        return HOLDFAST__STATUS__STATUS_FORBIDDEN;
    }
    if (group_awaits_raise(n->group)) {
        return HOLDFAST__STATUS__STATUS_BUSY;
    }
    if (author != NULL) {
        author_sign(&c, author);
    }
    uint32_t format = group_format(n->group);
    if (format < FORMAT_NEWEST && !command_can_be_proposed(&c, format)) { /* until it is raised */
        return HOLDFAST__STATUS__STATUS_UNSUPPORTED;
    }
    if (translate_command(n->group, &c) || author != NULL) {
        size = command_encode(&c, rewritten, sizeof rewritten);
        data = rewritten;
        CHECK(size > 0);
    }
    if (!hold_admits(n->group, &c, !by_program && author_is_staff(author))) {
        return HOLDFAST__STATUS__STATUS_ON_HOLD;
    }
    if (!disk_guard_admits(n->disk, &c)) {
        return HOLDFAST__STATUS__STATUS_LOW_SPACE;
    }
    if (recalls_hold(n->group->recalls, &c)) {
        return HOLDFAST__STATUS__STATUS_BUSY;
    }
    if (command_changes_lost_units(&c)) {
        withheld_import_restart(n->group->withheld);
    }
    return submit_queue_add(n->group->queue, work, position, data, size)
               ? HOLDFAST__STATUS__STATUS_OK
               : HOLDFAST__STATUS__STATUS_BUSY;
}

static void session_submit(struct session *s, struct submit_request *r)
{
    struct node *n = s->node;
    const void *command;
    size_t size;
    bool passes_on = r->pass_on && n->pass_on != NULL && pass_on_ready(n->pass_on);
    if (!node_takes_submits(n) && !passes_on) {
        session_respond_status(s, r->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        return;
    }
    if (r->count == 0 || r->count > NODE_SUBMIT_COMMANDS_MAX || r->group != 0) {
        session_respond_status(s, r->id, HOLDFAST__STATUS__STATUS_MALFORMED,
                               "a Submit has 1 to 4096 commands, for group 0");
        return;
    }
    const struct submit_queue_stats *queue = submit_queue_stats(n->group->queue);
    bool must_wait = r->has_author && r->count > 1 && !passes_on &&
                     audit_copy_is_behind(n->group->audit_copy, queue->queued + queue->in_flight);
    struct frame_work *f = check_malloc(sizeof *f + r->count * sizeof f->outcomes[0]);
    f->session = s;
    f->id = r->id;
    /* One more than there are, so that nothing is answered before all are in. */
    f->work =
        (struct submit_work){.count = r->count, .remaining = r->count + 1, .outcomes = f->outcomes};
    if (r->traced && !passes_on) {
        f->times = (struct submit_times){.came_ns = clock_monotonic_ns()};
        f->work.times = &f->times;
    }
    requester_retain(&s->requester);
    FAILPOINT("session/submit", "commands came, none is queued");
    const struct command_author *given = r->has_author ? &r->author : NULL, *author = NULL;
    struct command_author known;
    char marked[CREDENTIAL_NAME_SIZE];
    bool by_program = author_remove_mark(&r->author);
    if (author_of(s, given, false, &known)) {
        author = &known;
        if (by_program && passes_on) {
            author_add_mark(&known, marked);
        }
    }
    for (uint32_t i = 0; submit_request_next(r, &command, &size); i++) {
        Holdfast__Status status =
            !rights_allow_encoded(s->rights, command, size) ? HOLDFAST__STATUS__STATUS_FORBIDDEN
            : must_wait                                     ? HOLDFAST__STATUS__STATUS_BUSY
            : passes_on
                ? pass_on_command(n->pass_on, &f->work, i, command, size, r->timeout_ms, author)
                : take_command(s, &f->work, i, command, size, author, by_program);
        if (status == HOLDFAST__STATUS__STATUS_FORBIDDEN) {
            notes_refuse_command(s, command, size, given);
        }
        if (status != HOLDFAST__STATUS__STATUS_OK) {
            f->outcomes[i].status = (uint8_t)status;
            f->work.remaining--;
        }
    }
    if (--f->work.remaining == 0) {
        session_answered(n, &f->work);
    }
}

/* ---- links ---- */

/* The credential does not allow it, or was revoked. */
static void refuse_request(struct session *s, const Holdfast__Request *request)
{
    char text[160];
    snprintf(text, sizeof text, "the credential %s %s", link_peer_name(s->link),
             s->rights == 0 ? "was revoked" : "does not allow this");
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    response.status = HOLDFAST__STATUS__STATUS_FORBIDDEN;
    response.forbidden = s->rights == 0 ? HOLDFAST__FORBIDDEN__FORBIDDEN_REVOKED
                                        : HOLDFAST__FORBIDDEN__FORBIDDEN_NOT_PERMITTED;
    response.message = text;
    group_respond(s->node->group, &s->requester, request->id, &response);
    notes_refuse_request(s, request);
}

static void refuse_outdated(struct session *s, uint64_t id)
{
    static struct log_repeat repeat;
    log_repeated(&repeat, LOG_LEVEL_ERROR,
                 "the program at %s is too old for this cluster, and is refused: upgrade it "
                 "(docs/operations/upgrade.md)",
                 link_remote(s->link));
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    response.status = HOLDFAST__STATUS__STATUS_FORBIDDEN;
    response.forbidden = HOLDFAST__FORBIDDEN__FORBIDDEN_NOT_PERMITTED;
    response.message = "this program is too old for the cluster's data format: upgrade it "
                       "(docs/operations/upgrade.md)";
    group_respond(s->node->group, &s->requester, id, &response);
}

bool session_is_outdated(const struct session *s)
{
    return s->format_newest != 0 && s->format_newest < group_format(s->node->group);
}

/* A client begins each link with a status request, which shows its release. A node without data asks in the same way as an
 * outdated program (founding_peers.c), so the status itself is never refused, and nodes are not reported here. */
static void identify_program(struct session *s, const Holdfast__NodeStatus *request)
{
    s->format_newest = request->knows_reports ? format_max(request->format_newest, FORMAT_SERVED)
                                              : FORMAT_SERVED - 1;
    if (session_is_outdated(s) && link_peer_id(s->link) == 0) {
        session_note_service(s, "program");
    }
}

void session_note_service(struct session *s, const char *kind)
{
    if (s->service == NULL) {
        s->service = kind;
        LIST_INSERT_HEAD(&s->node->sessions->services, s, beside);
    }
}

bool session_find_older_service(void *node, uint32_t format, char *name, size_t size)
{
    const struct sessions *all = ((struct node *)node)->sessions;
    const struct session *s = all != NULL ? LIST_FIRST(&all->services) : NULL;
    while (s != NULL && s->format_newest >= format) {
        s = LIST_NEXT(s, beside);
    }
    if (s != NULL) {
        snprintf(name, size, "the %s at %s", s->service, link_remote(s->link));
    }
    return s != NULL;
}

/* A credential can be revoked while its links are open. */
static void renew_rights(struct session *s)
{
    const struct engine *e = s->node->group->engine;
    uint64_t revocations = engine_revocations(e);
    if (revocations > s->revocations) {
        s->revocations = revocations;
        if (engine_is_revoked(e, str_from(link_peer_name(s->link)))) {
            s->rights = 0;
        }
    }
}

static void frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    struct session *s = ctx;
    struct sessions *all = s->node->sessions;
    struct submit_request r;
    renew_rights(s);
    if (submit_request_open(&r, data, size) < 0) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN, "malformed request from peer=%llu",
                     (unsigned long long)link_peer_id(l));
        link_close(l);
        return;
    }
    if (r.is_submit && s->rights != 0 && !session_is_outdated(s)) {
        session_submit(s, &r);
        return;
    }
    Holdfast__Request *request = holdfast__request__unpack(&all->arena.allocator, size, data);
    bool asks_status = request != NULL && request->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS;
    if (asks_status && s->format_newest == 0) {
        identify_program(s, request->node_status);
    }
    if (request != NULL) {
        redact_audit_request(s->rights, request);
    }
    if (request == NULL) {
        link_close(l);
    } else if (session_is_outdated(s) && !asks_status) {
        refuse_outdated(s, request->id);
    } else if (request->body_case == HOLDFAST__REQUEST__BODY__NOT_SET && s->rights != 0 &&
               s->rights != RIGHTS_ALL) {
        /* A newer client sent it. It is not passed on: the leader would run it with this node's permissions. */
        session_respond_status(s, request->id, HOLDFAST__STATUS__STATUS_UNSUPPORTED,
                               "this version does not know the request");
    } else if (!rights_allow_request(s->rights, request->body_case) &&
               !redact_request(s->rights, request)) {
        refuse_request(s, request);
    } else if (request->pass_on && s->node->pass_on != NULL &&
               s->node->group->role != REPLICA_LEADER) {
        struct command_author given, author;
        bool has_given = author_read(request->author, &given);
        bool known = author_of(s, has_given ? &given : NULL, true, &author);
        pass_on_request(s->node->pass_on, &s->requester, request, known ? &author : NULL);
    } else {
        if (request
                ->redacted) { /* A read that waits keeps the frame, which still has the filters. */
            uint8_t *frame = arena_alloc(&all->arena, holdfast__request__get_packed_size(request));
            size = holdfast__request__pack(request, frame);
            data = frame;
        }
        notes_begin(s, request);
        request_dispatch(s, request, data, size, &all->arena);
    }
    arena_reset(&all->arena);
}

static void open_cb(struct link *l, void *ctx)
{
    struct session *s = ctx;
    struct sessions *all = s->node->sessions;
    s->rights = rights_of(link_peer_name(l));
    if (s->rights == RIGHTS_ALL) {
        all->shared_key_count++;
        (void)str_copy(all->shared_key_from, sizeof all->shared_key_from, str_from(link_remote(l)));
    }
    log_debug("session opened peer=%llu credential=%s", (unsigned long long)link_peer_id(l),
              link_peer_name(l));
}

static void closed_cb(struct link *l, void *ctx, const char *reason)
{
    struct session *s = ctx;
    notes_answer(s, NULL);
    log_debug("session ended peer=%llu reason=\"%s\"", (unsigned long long)link_peer_id(l), reason);
    reports_end_session(s->node->reports, s);
    if (s->service != NULL) {
        LIST_REMOVE(s, beside);
    }
    s->link = NULL;
    s->requester.gone = true;
    s->node->sessions->count--;
    s->node->sessions->shared_key_count -= s->rights == RIGHTS_ALL;
    requester_release(&s->requester);
}

static void *accept_cb(void *ctx, struct link *l)
{
    static const struct requester_callbacks callbacks = {respond_cb, unused_cb};
    struct sessions *all = ctx;
    struct session *s = check_calloc(1, sizeof *s);
    s->requester = (struct requester){.callbacks = &callbacks, .references = 1}; /* the link's */
    s->node = all->node;
    s->link = l;
    all->count++;
    return s;
}

struct sessions *sessions_create(struct node *n)
{
    static const struct link_callbacks callbacks = {open_cb, frame_cb, closed_cb};
    const struct node_options *o = n->options;
    struct link_options options = {.frame_size_max = NODE_FRAME_SIZE_MAX,
                                   .output_size_max = NODE_OUTPUT_SIZE_MAX,
                                   .idle_timeout_ms = NODE_SESSION_IDLE_MS};
    struct link_identity identity = {.service = LINK_SERVICE_NODE, .id = o->id};
    struct sessions *all = check_calloc(1, sizeof *all);
    all->node = n;
    arena_init(&all->arena);
    identity.keys = o->keys;
    memcpy(identity.cluster_id, o->cluster_id, sizeof identity.cluster_id);
    int rv = link_listen(n->loop, o->node_host, o->node_port, NODE_SESSIONS_MAX, &identity,
                         &options, &callbacks, accept_cb, all, &all->listener);
    if (rv < 0) {
        log_error("cannot listen on %s:%u: %s", o->node_host, o->node_port, uv_strerror(rv));
        sessions_destroy(all);
        return NULL;
    }
    log_info("listening for requests address=%s:%u", o->node_host, link_server_port(all->listener));
    return all;
}

void sessions_set_key(struct sessions *all, const struct link_keys *keys)
{
    link_server_set_key(all->listener, keys);
}

void sessions_close(struct sessions *all, void (*done)(void *ctx), void *ctx)
{
    link_server_close(all->listener, done, ctx);
}

void sessions_destroy(struct sessions *all)
{
    arena_close(&all->arena);
    free(all->out);
    free(all);
}

uint32_t sessions_shared_key(const struct sessions *all, const char **from)
{
    *from = all->shared_key_from;
    return all->shared_key_count;
}

uint32_t sessions_count(const struct sessions *all)
{
    return all->count;
}
