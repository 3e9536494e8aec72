/* The sealed list of a draw: one of the reads of order_reads.h.
 *
 * A page comes from memory while all entries are there, and from PostgreSQL afterwards. The cursor is a position in the list, so
 * it is valid for both. If neither has the whole list, the answer is NOT_FOUND, because a short list would not match the seal. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/state/status.h"
#include "engine/views.h"
#include "server/group/reads/order_read.h"
#include "server/group/reads/views.h"

#define ID_LINE_SIZE 17 /* 16 hex digits and a line feed */
#define GONE         "the sealed list is neither in memory nor in PostgreSQL"

static void respond(struct order_read *r, uint64_t *ids, size_t count)
{
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    Holdfast__DrawIds page = HOLDFAST__DRAW_IDS__INIT;
    char cursor[17];
    page.ids = ids;
    page.n_ids = count;
    response.body_case = HOLDFAST__RESPONSE__BODY_DRAW_IDS;
    response.draw_ids = &page;
    if (r->draw.position + count < r->draw.entries) {
        (void)snprintf(cursor, sizeof cursor, "%" PRIx64, r->draw.position + count);
        response.next_cursor = cursor;
    }
    order_read_respond(r, &response);
}

/* Returns the number of IDs that the stored page has from the requested position on. */
static size_t parse_page(const struct draw_question *q, const Holdfast__DrawPage *page,
                         uint64_t *ids)
{
    size_t lines = strlen(page->entry_ids) / ID_LINE_SIZE;
    size_t count = 0;
    for (uint64_t i = q->position - page->entries_before; i < lines && count < q->limit; i++) {
        ids[count++] = strtoull(page->entry_ids + i * ID_LINE_SIZE, NULL, 16);
    }
    return count;
}

static void draw_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    uint64_t ids[DRAW_PAGE_IDS];
    bool is_found = answer->outcome == ARCHIVE_FOUND && answer->count > 0;
    size_t count = is_found ? parse_page(&r->draw, answer->entries[0].message, ids) : 0;
    if (answer->outcome == ARCHIVE_AWAY) {
        order_read_respond_away(r, answer->reason);
    } else if (count == 0) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_NOT_FOUND, GONE);
    } else {
        respond(r, ids, count);
    }
    archive_answer_free(answer);
    order_read_free(r);
}

/* Returns NULL, or what is wrong. */
static const char *parse_question(struct draw_question *q, const Holdfast__List *request,
                                  uint64_t entries)
{
    char *end;
    q->entries = entries;
    q->limit = request->limit != 0 ? request->limit : DRAW_PAGE_IDS;
    q->position = strtoull(request->cursor, &end, 16);
    if (request->limit > VIEWS_LIST_LIMIT_MAX) {
        return "limit: 1 to 500";
    }
    bool is_valid = request->cursor[0] == '\0' || (*end == '\0' && q->position != 0);
    return is_valid ? NULL : "the cursor is not valid";
}

void draw_reads_take(struct order_reads *reads, struct requester *from,
                     const Holdfast__Request *request)
{
    const struct group *g = reads->group;
    struct order_read *r = order_read_create(reads, from, request);
    struct draw_list_view list = {.entries = 0};
    bool is_sealed = engine_get_draw_list(g->engine, str_from(request->list_draw->sale), &list);
    const char *wrong = parse_question(&r->draw, request->list_draw, list.entries);
    if (wrong != NULL) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_MALFORMED, wrong);
    } else if (list.is_whole || (is_sealed && r->draw.position >= list.entries)) {
        uint64_t ids[DRAW_PAGE_IDS];
        uint64_t cursor = r->draw.position;
        respond(r, ids, engine_list_draw(g->engine, list.sale, &cursor, ids, r->draw.limit));
    } else if (!is_sealed || !engine_has_database(g->engine)) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_NOT_FOUND, GONE);
    } else if (g->archive == NULL) {
        order_read_respond_away(r, "this node has no postgres-url");
    } else {
        struct archive_history question = {
            .kind = HISTORY_DRAW, .limit = (uint32_t)list.entries, .before = r->draw.position + 1};
        sodium_bin2hex(question.of, sizeof question.of, list.seal, crypto_hash_sha256_BYTES);
        archive_list_history(g->archive, &question, draw_cb, r);
        return;
    }
    order_read_free(r);
}
