/* archive_rows: the result of a query of archive_sql.h as an answer. */
#ifndef STORAGE_ARCHIVE_ROWS_H
#define STORAGE_ARCHIVE_ROWS_H

#include <libpq-fe.h>

#include "storage/postgres/reader/archive_sql.h"

/* The answer that the rows are: also ARCHIVE_AWAY, when they cannot be relied on. row: the question's place in a batch, or 0. */
struct archive_answer *archive_read_rows(const struct archive_question *q,
                                         const uint8_t cluster_id[16], const PGresult *rows,
                                         int row);
struct archive_answer *archive_answer_away(const char *reason);
struct archive_answer *archive_answer_elsewhere(void);
/* Why rows cannot be relied on; NULL: they can. cluster: whose they are, as hex digits, "" if nobody's;
 * has: the events that are there, needed: those that must be. */
const char *archive_find_trouble(const uint8_t cluster_id[16], const char *cluster, uint64_t has,
                                 uint64_t needed);

/* Copies a text to *at, which moves on. */
struct str archive_keep_text(const PGresult *rows, int row, int column, char **at);

#endif
