/* archive_history: the lists that are not of orders, as SQL, and their rows as messages. As archive_sql.h. */
#ifndef STORAGE_ARCHIVE_HISTORY_H
#define STORAGE_ARCHIVE_HISTORY_H

#include <libpq-fe.h>

#include "base/text.h"
#include "storage/postgres/reader/archive.h"

void archive_write_history_sql(const struct archive_history *h, struct text *sql);
struct archive_answer *archive_read_history(const struct archive_history *h,
                                            const uint8_t cluster_id[16], const PGresult *rows);
/* An answer that has room for so many entries, and none yet; their messages belong into its arena. */
struct archive_answer *archive_answer_entries(uint32_t entries_max);

#endif
