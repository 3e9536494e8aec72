/* archive_sql: a question of the archive as SQL. It knows no connection. archive_rows.h reads the result.
 *
 * Each query is one statement, so that it sees one state of the database: whose it is, how far it has
 * the events, and the orders. But PostgreSQL plans it before that, and a shard whose tables are attached
 * in between is in the state and not in the plan. So with several servers, a statement before it notes
 * which shards are there, and only those count. */
#ifndef STORAGE_ARCHIVE_SQL_H
#define STORAGE_ARCHIVE_SQL_H

#include "base/text.h"
#include "engine/views.h"
#include "storage/postgres/reader/archive.h"

/* Tells which shards a database has, summed up; archive_merge.c has the same. */
#define ARCHIVE_SHARD_SUM "(shard + 1)::bigint * (shard + 1) * (shard + 1)"

/* holdfast.watermark without shards that arrived since the statement before; all, where there was none. */
#define ARCHIVE_WATERMARK                                                                          \
    "(SELECT * FROM holdfast.watermark WHERE shard = ANY (coalesce("                               \
    "nullif(current_setting('holdfast.shards', true), '')::int[], ARRAY[shard]))) AS here"

/* Two columns: how many shards the database has, and their sum. */
#define ARCHIVE_SHARDS_SQL                                                                         \
    "(SELECT count(*) FROM " ARCHIVE_WATERMARK "),"                                                \
    " (SELECT coalesce(sum(" ARCHIVE_SHARD_SUM "), 0) FROM " ARCHIVE_WATERMARK ")"

struct archive_question {
    uint64_t id;        /* 0: a list */
    bool with_consumed; /* of a list: line_view.consumed, which one order always has */
    bool with_shelf;    /* of one order: see DETAIL_SHELF */
    struct order_filter filter;
    uint32_t limit;
    uint32_t shard;         /* of the order, or of filter.user */
    uint64_t persisted;     /* the database must have the events up to here */
    bool is_one_of_several; /* servers: shards may come and go */
    char texts[3 * ID_SIZE_MAX + REFERENCE_SIZE_MAX]; /* of the filter */
    char payment[KEY_SIZE_MAX + 1];                   /* see struct archive_list */
    struct archive_skus skus;                         /* of the list or the history */
    struct archive_history history;                   /* not HISTORY_NONE: this is the question */
};

#define ARCHIVE_PREPARED_SHARDS_MAX 64 /* limits the memory that plans take in PostgreSQL */

/* The prepared statements of a connection. All zero for a new one. */
struct archive_session {
    bool is_own; /* the column pid has shown that no pooler is in between */
    bool is_prepared[ARCHIVE_PREPARED_SHARDS_MAX][DETAIL_SHELF + 1]; /* by shard and detail */
    bool is_batch_prepared[DETAIL_SHELF + 1];
};

/* Appends the query to sql. timeout_ms: when the server gives it up. If the query fails, the session must end. */
void archive_write_sql(const struct archive_question *q, struct archive_session *session,
                       uint64_t timeout_ms, struct text *sql);
/* The same for several single orders, which are read with the same detail. */
void archive_write_batch_sql(const struct archive_question *const *questions, size_t count,
                             struct archive_session *session, uint64_t timeout_ms,
                             struct text *sql);

/* Appends their IDs as an array of texts. */
void archive_put_skus(struct archive_skus skus, struct text *sql);

#endif
