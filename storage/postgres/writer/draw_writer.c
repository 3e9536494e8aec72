/* See draw_writer.h. */
#include "storage/postgres/writer/draw_writer.h"

#include <sodium.h>
#include <stdlib.h>

#include "storage/postgres/connection/persister_lane.h"
#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister_escape.h"

/* Adds a page unless it is empty, and returns how many entries are stored. Pages are written in order, so the last one tells.
 * In another cluster's database, it writes nothing and returns no row. */
static const char put_sql[] =
    "WITH home AS (SELECT FROM holdfast.cluster WHERE cluster_id = $cluster),"
    " put AS (INSERT INTO holdfast.draw_lists (seal, entries_before, sale_id, entry_ids)"
    " SELECT $seal, $before, $sale, $ids FROM home WHERE $count > 0 ON CONFLICT DO NOTHING)"
    " SELECT greatest($before + $count, (SELECT entries_before + octet_length(entry_ids) / 17"
    " FROM holdfast.draw_lists WHERE seal = $seal ORDER BY entries_before DESC LIMIT 1)) FROM home";

struct draw_writer {
    const char *url;
    char cluster[33]; /* hex digits */
    draw_writer_cb finished;
    void *ctx;
    struct lane lane;
    bool is_sent;     /* the result of a statement is still to be read */
    uint32_t cursor;  /* the round has finished the lists up to this one */
    uint8_t seal[32]; /* of the list that is being copied */
    bool is_counted;  /* PostgreSQL has said how much of that list it has: */
    uint64_t stored;
    char error[sizeof((struct lane *)0)->error];
};

struct draw_writer *draw_writer_create(const char *url, const uint8_t cluster_id[16],
                                       draw_writer_cb finished, void *ctx)
{
    struct draw_writer *w = check_calloc(1, sizeof *w);
    w->url = url;
    w->finished = finished;
    w->ctx = ctx;
    sodium_bin2hex(w->cluster, sizeof w->cluster, cluster_id, 16);
    return w;
}

void draw_writer_rest(struct draw_writer *w)
{
    lane_close(&w->lane);
    w->is_sent = false;
    w->is_counted = false;
    w->cursor = 0;
}

void draw_writer_destroy(struct draw_writer *w)
{
    if (w != NULL) {
        draw_writer_rest(w);
        free(w);
    }
}

const char *draw_writer_error(const struct draw_writer *w)
{
    return w->error;
}

static enum draw_round fail(struct draw_writer *w, const char *error)
{
    (void)str_copy(w->error, sizeof w->error, (struct str){error, (uint32_t)strcspn(error, "\n")});
    draw_writer_rest(w);
    return DRAW_ROUND_FAILED;
}

/* Sends the next page of the list. The first page is empty, and only asks where to continue. */
static void send_page(struct draw_writer *w, const struct engine *e,
                      const struct draw_list_view *list, uint64_t now_ms)
{
    uint64_t ids[DRAW_PAGE_IDS];
    uint64_t before = w->is_counted ? w->stored : 0;
    uint64_t cursor = before;
    size_t count = w->is_counted ? engine_list_draw(e, list->sale, &cursor, ids, DRAW_PAGE_IDS) : 0;
    struct text page = TEXT_INIT;
    for (size_t i = 0; i < count; i++) {
        text_appendf(&page, "%016" PRIx64 "\n", ids[i]);
    }
    char seal[2 * sizeof w->seal + 1];
    sodium_bin2hex(seal, sizeof seal, w->seal, sizeof w->seal);
    struct arena arena;
    arena_init(&arena);
    bool is_utf8 = w->lane.encoding[0] == '\0';
    const struct sql_value values[] = {
        {"cluster", .text = str_from(w->cluster)},
        {"seal", .text = str_from(seal)},
        {"sale", .text = is_utf8 ? list->sale : persister_escape_text(list->sale, &arena)},
        {"ids", .text = str_from(text_cstring(&page))},
        {"before", before},
        {"count", count},
        {NULL},
    };
    struct text sql = TEXT_INIT;
    sql_put(&sql, put_sql, values);
    lane_query(&w->lane, text_cstring(&sql), NULL, 0, now_ms);
    w->is_sent = true;
    text_close(&sql);
    text_close(&page);
    arena_close(&arena);
}

/* Finds the next list that PostgreSQL is not known to have. False: the round is over. */
static bool find_unfinished(struct draw_writer *w, const struct engine *e,
                            struct draw_list_view *list)
{
    for (; engine_next_draw_list(e, w->cursor, list); w->cursor = list->cursor) {
        if (memcmp(w->seal, list->seal, sizeof w->seal) != 0) {
            memcpy(w->seal, list->seal, sizeof w->seal);
            w->is_counted = false;
        }
        if (list->is_whole && (!w->is_counted || w->stored < list->entries)) {
            return true;
        }
        if (w->finished != NULL) {
            w->finished(w->ctx, list);
        }
    }
    return false;
}

enum draw_round draw_writer_tick(struct draw_writer *w, const struct engine *e, uint64_t now_ms)
{
    enum lane_state state =
        w->lane.state == LANE_CLOSED ? LANE_CLOSED : lane_tick(&w->lane, false, now_ms);
    if (state == LANE_CONNECTING || state == LANE_BUSY) {
        return DRAW_ROUND_RUNNING;
    }
    if (state == LANE_FAILED || (w->is_sent && w->lane.sqlstate[0] != '\0')) {
        return fail(w, w->lane.error);
    }
    if (w->is_sent) {
        if (lane_rows(&w->lane) == 0) {
            return fail(w, "the database does not belong to this cluster");
        }
        w->stored = strtoull(lane_value(&w->lane, 0, 0), NULL, 10);
        w->is_counted = true;
        w->is_sent = false;
    }
    struct draw_list_view list;
    if (find_unfinished(w, e, &list)) {
        if (state == LANE_CLOSED) {
            lane_open(&w->lane, w->url, now_ms);
        } else {
            send_page(w, e, &list, now_ms);
        }
        return DRAW_ROUND_RUNNING;
    }
    if (w->cursor == 0) { /* without lists in memory, it needs no connection */
        lane_close(&w->lane);
    }
    w->cursor = 0;
    w->is_counted = false;
    return DRAW_ROUND_DONE;
}
