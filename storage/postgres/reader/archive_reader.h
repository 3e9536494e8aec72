/* archive_reader: the thread that asks PostgreSQL, and its queue. See archive.h.
 *
 * It connects when there is something to ask. After a connection failed, or found the database not migrated, it is "away": what is
 * asked is refused at once, and it goes on trying, so that it is there again soon after the database. A
 * connection that breaks under a question is opened again, and the question asked once more.
 *
 * When many single orders wait, as when a day's orders are shipped, one query reads them together. Searches by SKU or
 * by unshipped units let other questions pass. */
#ifndef STORAGE_ARCHIVE_READER_H
#define STORAGE_ARCHIVE_READER_H

#include "storage/postgres/reader/archive_sql.h"

struct archive_request {
    struct archive_request *next;
    struct archive_question question;
    uint64_t deadline_ms; /* CLOCK_MONOTONIC */
    bool asked_before;    /* on a connection that broke */
    struct archive_answer *answer;
    /* the loop's */
    archive_cb cb;
    void *ctx;
    uint64_t asked_ns;
    size_t server;                  /* that is asked */
    uint32_t shard;                 /* that it is about */
    bool of_shard;                  /* any server may have it; else the question is for this one */
    unsigned asked;                 /* servers, as bits */
    struct archive_answer *trouble; /* of a server that was asked before */
};

struct archive_reader;

/* answered is called on the thread when there is something to take. NULL: no thread, no memory. */
struct archive_reader *archive_reader_create(const char *url, const uint8_t cluster_id[16],
                                             void (*answered)(void *ctx), void *ctx);
/* Takes the request over until archive_reader_take gives it back, with an answer. */
void archive_reader_put(struct archive_reader *r, struct archive_request *request);
/* Those that are answered, in a list; NULL: none. */
struct archive_request *archive_reader_take(struct archive_reader *r);
/* The last connection failed, and there has been none since. */
bool archive_reader_is_away(struct archive_reader *r);
/* Gives up what the thread is doing, waits for its end and frees; what was not answered comes back,
 * answered with ARCHIVE_AWAY. */
struct archive_request *archive_reader_destroy(struct archive_reader *r);

#endif
