/* Who did what: one of the reads of order_reads.h.
 *
 * PostgreSQL is asked first, and says which entry is its newest. What is newer comes from memory, which has them all but
 * after a long absence of PostgreSQL. Both know the same filters: here matches(), there HISTORY_AUDIT in
 * storage/postgres/reader/archive_history.c. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/record/audit.h"
#include "proto/record/order_id.h"
#include "server/group/reads/order_read.h"
#include "server/group/reads/views.h"

/* ---- filters ---- */

/* "gateway/berlin-1" → "berlin-1", "stock.adjust" → "stock" */
static struct str behind(struct str s, char mark)
{
    const char *at = s.len > 0 ? memchr(s.ptr, mark, s.len) : NULL;
    return at == NULL ? STR_LITERAL("") : (struct str){at + 1, s.len - (uint32_t)(at + 1 - s.ptr)};
}

static struct str before(struct str s, char mark)
{
    const char *at = memchr(s.ptr, mark, s.len);
    return at == NULL ? s : (struct str){s.ptr, (uint32_t)(at - s.ptr)};
}

static bool matches(const struct audit_filter *f, const struct audit_view *v)
{
    const struct audit_texts *t = &v->texts;
    struct str by = str_from(f->by), action = str_from(f->action), about = str_from(f->about);
    struct str done = str_from(audit_action_name(v->action));
    return (by.len == 0 || str_equal(t->person, by) || str_equal(t->credential, by) ||
            str_equal(behind(t->credential, '/'), by)) &&
           (action.len == 0 || str_equal(done, action) || str_equal(before(done, '.'), action)) &&
           (about.len == 0 || str_equal(t->about, about) ||
            (!f->hides_users && str_equal(t->user, about)) ||
            (f->order != 0 && v->order == f->order)) &&
           v->time_ms >= f->from_ms && (f->to_ms == 0 || v->time_ms < f->to_ms) &&
           (!f->refused || v->outcome != RESULT_OK);
}

/* NULL, or what is wrong. */
static const char *read_question(struct archive_history *q, const Holdfast__ListAuditLog *list)
{
    struct audit_filter *f = &q->audit;
    uint64_t order;
    *q = (struct archive_history){
        .kind = HISTORY_AUDIT, .limit = list->limit != 0 ? list->limit : VIEWS_LIST_LIMIT_DEFAULT};
    f->from_ms = list->from_ms > 0 ? list->from_ms : 0;
    f->to_ms = list->to_ms;
    f->refused = list->refused;
    f->order = order_id_parse(str_from(list->about), &order) == 0 ? order : 0;
    return q->limit > VIEWS_LIST_LIMIT_MAX ? "limit must be at most 500"
           : f->to_ms < 0                  ? "the end of the time range must not be negative"
           : !str_copy(f->by, sizeof f->by, str_from(list->by)) ||
                   !str_copy(f->action, sizeof f->action, str_from(list->action)) ||
                   !str_copy(f->about, sizeof f->about, str_from(list->about))
               ? "a filter value is too long"
           : list->cursor[0] != '\0' && !str_to_u64(str_from(list->cursor), &q->before)
               ? "the cursor is not valid for this list"
               : NULL;
}

/* ---- the answer ---- */

static Holdfast__AuditEntry *message_of(const struct audit_view *v, struct arena *arena)
{
    Holdfast__AuditEntry *m = arena_alloc(arena, sizeof *m);
    holdfast__audit_entry__init(m);
    m->id = v->id;
    m->number = v->number;
    m->time_ms = v->time_ms;
    m->action = arena_text(arena, str_from(audit_action_name(v->action)));
    m->outcome = arena_text(arena, str_from(audit_outcome_name(v->outcome)));
    m->credential = arena_text(arena, v->texts.credential);
    m->person = arena_text(arena, v->texts.person);
    m->address = arena_text(arena, v->texts.from);
    m->about = arena_text(arena, v->texts.about);
    m->order = v->order;
    m->user = arena_text(arena, v->texts.user);
    m->amount = v->amount;
    m->currency = arena_text(arena, str_from(v->currency));
    m->reason = arena_text(arena, v->texts.reason);
    return m;
}

/* Those after the entry `persisted`, the newest first. */
static size_t list_memory(const struct engine *e, const struct archive_history *q,
                          uint64_t persisted, void **items, struct arena *arena)
{
    struct audit_view page[32];
    uint64_t before = q->before;
    size_t count = 0;
    for (size_t got = 1; got > 0;) {
        got = engine_read_audit_log(e, before, page, ARRAY_COUNT(page));
        for (size_t i = 0; i < got; i++) {
            if (page[i].id <= persisted || count == q->limit) {
                return count;
            }
            if (matches(&q->audit, &page[i])) {
                items[count++] = message_of(&page[i], arena);
            }
            before = page[i].id;
        }
    }
    return count;
}

static void respond(struct order_read *r, const struct archive_history *q,
                    const struct archive_answer *rows)
{
    struct arena *arena = &r->owner->arena;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    void **items = arena_alloc(arena, q->limit * sizeof items[0]);
    size_t count = list_memory(r->owner->group->engine, q, rows->persisted, items, arena);
    for (uint32_t i = 0; i < rows->count && count < q->limit; i++) {
        items[count++] = rows->entries[i].message;
    }
    if (count == q->limit) {
        const Holdfast__AuditEntry *last = items[count - 1];
        response.next_cursor = arena_alloc(arena, 24);
        snprintf(response.next_cursor, 24, "%" PRIu64, last->id);
    }
    views_put_list(&response, HOLDFAST__RESPONSE__BODY_AUDIT_LOG, items, count, arena);
    order_read_respond(r, &response);
    arena_reset(arena);
}

static void audit_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    if (answer->outcome == ARCHIVE_AWAY) {
        order_read_respond_away(r, answer->reason);
    } else if (r->owner->group->engine_absent) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_BUSY, LOADING);
    } else {
        respond(r, r->audit, answer);
    }
    archive_answer_free(answer);
    order_read_free(r);
}

void audit_reads_take(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request)
{
    const struct group *g = reads->group;
    struct order_read *r = order_read_create(reads, from, request);
    struct archive_history *q = r->audit = check_malloc(sizeof *q);
    const char *wrong = read_question(q, request->list_audit_log);
    q->audit.hides_users = request->redacted;
    if (wrong != NULL) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_MALFORMED, wrong);
    } else if (!engine_has_database(g->engine)) {
        respond(r, q, &(struct archive_answer){.count = 0});
    } else if (g->archive == NULL) {
        order_read_respond_away(r, "this node has no postgres-url");
    } else {
        archive_list_history(g->archive, q, audit_cb, r);
        return;
    }
    order_read_free(r);
}
