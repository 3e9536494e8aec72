/* archive: reads orders that have left the state machine's memory from PostgreSQL.
 *
 * What it owns: two threads for each PostgreSQL server, each with a connection and a bounded queue of
 * questions, one for single orders and one for lists, which can be slow; and the translation of rows into
 * the views that the engine gives. What it refuses: to hold up the loop; to say "there is no such order"
 * when it cannot know.
 *
 * Happy path: archive_get_order → the thread of the server that had the order's shard last connects if it
 * must → one query reads the order, whose database it is, and how far it has the events → the answer comes
 * on the loop. A list of all orders asks every server and merges the answers (archive_merge.h).
 *
 * Failure modes, all of them ARCHIVE_AWAY with a reason for people: PostgreSQL is not reachable (then
 * questions are refused at once, and the threads try to connect again with backoff), is too slow, is
 * that of another cluster, lacks events that were acknowledged (a standby that lags, a restored
 * backup), or too many questions wait. With several servers the others are asked before that: a shard may
 * have moved. A list of all orders needs every server.
 *
 * Threads: every function is for the loop's thread, and every callback comes there. */
#ifndef STORAGE_ARCHIVE_H
#define STORAGE_ARCHIVE_H

#include <uv.h>

#include "base/text.h"
#include "engine/views.h"
#include "proto/credential.h"
#include "proto/node/arena.h"
#include "storage/postgres/connection/servers.h"

#define ARCHIVE_QUESTIONS_MAX 1024  /* for one order, that wait or are being answered */
#define ARCHIVE_LISTS_MAX     256   /* the same for lists */
#define ORDER_PAGE_LINES_MAX  8000  /* order lines at which a page of orders ends early */
#define ARCHIVE_TIMEOUT_MS    4000  /* from the question to its answer */
#define ARCHIVE_WINDOW        20000 /* rows that one list looks at for those with a status or time */
#define ARCHIVE_KITS_MAX      10000 /* that one question names */

/* A SKU and the kits that contain it: see engine_find_kits. They are lent until the function that takes them returns. */
struct archive_skus {
    const struct sku_part *items;
    size_t count;
};

struct archive_config {
    uv_loop_t *loop;
    const struct postgres_servers *servers; /* copied */
    uint8_t cluster_id[16];                 /* rows of another cluster are not read */
};

enum archive_outcome {
    ARCHIVE_FOUND,
    ARCHIVE_ABSENT, /* the database has everything that was acknowledged, and no such order */
    ARCHIVE_AWAY,   /* nobody can tell now */
};

/* Lists that are not of orders, and the messages that their entries are (proto/node/node.proto). */
enum archive_history_kind {
    HISTORY_NONE,
    HISTORY_STOCK,     /* the ledger of a SKU: StockChange, newest first */
    HISTORY_SHELF,     /* the same with the SKU's shipments, from all servers */
    HISTORY_HELD_BACK, /* the ledger entries of a whole shard that held_back.h reads: likewise */
    HISTORY_SALE,      /* SaleChange, newest first */
    HISTORY_MONEY,     /* what was paid for an order, and what went back: Money, newest first */
    HISTORY_SINKS,     /* how far webhooks and other receivers of events are: Sink, by name */
    HISTORY_AUDIT,     /* who did what: AuditEntry, newest first; on the first server */
    HISTORY_DRAW, /* the page of a sealed list with the last entry before `before`: DrawPage; likewise */
};

/* Which entries of the audit log: those that match all of these. What is empty or 0 matches. */
struct audit_filter {
    char by[CREDENTIAL_NAME_SIZE]; /* a person, a credential, or its part behind the slash */
    char action[32];               /* "stock.adjust", or "stock" */
    char about[KEY_SIZE_MAX + 1];  /* a SKU, a sale, a node, a user and so on, or an order: */
    uint64_t order;                /* then its id; else 0 */
    int64_t from_ms, to_ms;        /* at or after from, before to */
    bool refused;                  /* only what was refused */
    bool hides_users;              /* `about` matches no user */
};

struct archive_history {
    enum archive_history_kind kind;
    char of[ID_SIZE_MAX + 1]; /* the SKU, the sale, the seal in hex */
    uint64_t order;           /* the order */
    uint32_t shard, shards;   /* of its events; of the cluster */
    uint32_t limit;           /* of a draw: its entries. Of changes: at most so many, */
    uint64_t before;          /* and only those before this event; 0: all */
    uint64_t persisted;       /* see archive_get_order */
    bool held_back;           /* of a ledger: only the entries about the units of lost orders */
    struct audit_filter audit;
    struct archive_skus skus; /* of HISTORY_SHELF */
};

struct archive_entry {
    uint64_t sequence; /* of its event; of HISTORY_AUDIT: its id */
    void *message;
};

/* One block of memory: the views borrow from it, not from the engine. */
struct archive_answer {
    enum archive_outcome outcome;
    char reason[256];  /* of ARCHIVE_AWAY: one line for people */
    bool is_elsewhere; /* of ARCHIVE_AWAY: the shard does not lie on the server that was asked */
    uint32_t shards;   /* of a list of all orders: how many lie there, and a sum that tells which */
    uint64_t shards_sum;
    struct archive_answer *parts; /* that orders borrow from, too */
    uint64_t persisted; /* the database had all events of its shards, or entries, up to here */
    uint32_t count;     /* of ARCHIVE_FOUND */
    /* Of a list: every order that matches from this id on is there; 0: every one that matches. */
    uint64_t complete_from;
    struct archive_entry *entries; /* of a history; then there are no orders */
    struct arena arena;            /* of the entries */
    uint64_t paid_with;            /* of HISTORY_MONEY: see struct order_view */
    uint64_t paid_order;           /* of a list with a payment: see engine_find_paid_order */
    struct order_view orders[];
};

/* The answer is the callee's: archive_answer_free. */
typedef void (*archive_cb)(void *ctx, struct archive_answer *answer);
void archive_answer_free(struct archive_answer *answer);

struct archive;
/* Returns 0 or -1 (threads, memory). Does not connect yet. */
int archive_create(const struct archive_config *config, struct archive **archive);

/* How much is read of a refunded order. Each level includes those before it. */
enum archive_detail {
    DETAIL_CONSUMED, /* line_view.consumed */
    DETAIL_SHELF,    /* consumed_shipped, written_off_event and has_platform_refund */
};

/* Asks for one order. persisted: the database has all events of the order's shard up to this
 * sequence, as the engine knows it when it has no such order: engine_events_acked. A database that
 * has less is AWAY. cb is called once, never before this returns. */
void archive_get_order(struct archive *a, uint64_t id, uint64_t persisted,
                       enum archive_detail detail, archive_cb cb, void *ctx);

/* Asks for the newest `limit` orders that match, newest first: ARCHIVE_FOUND, also with none. Fewer than there
 * are, when more than ARCHIVE_WINDOW must be looked at: see complete_from. The filter's texts are lent until
 * return. persisted: as above, of all shards, or with filter->user of the user's shard. */
struct archive_list {
    const struct order_filter *filter;
    uint32_t limit;
    uint32_t shards;     /* of the cluster: a list lacks none */
    uint32_t user_shard; /* with filter->user */
    uint64_t persisted;
    bool with_consumed; /* as DETAIL_CONSUMED */
    /* With filter->reference, it asks for paid_order too. Without, it replaces the filter: the list has the orders that were paid
     * with this ID and one of PAYMENT_SUFFIXES, each with its payment. Empty: neither. */
    struct str payment;
    struct archive_skus skus; /* with filter->sku; without any, orders of all SKUs match */
};
void archive_list_orders(struct archive *a, const struct archive_list *list, archive_cb cb,
                         void *ctx);

/* ARCHIVE_FOUND, also without entries; ARCHIVE_ABSENT: PostgreSQL has no such order, or not the whole list of the draw. */
void archive_list_history(struct archive *a, const struct archive_history *history, archive_cb cb,
                          void *ctx);

/* holdfast_archive_* families. */
void archive_write_metrics(const struct archive *a, struct text *t);

/* Answers what waits with ARCHIVE_AWAY, stops the thread and frees; then done is called, on the
 * loop. */
void archive_destroy(struct archive *a, void (*done)(void *ctx), void *ctx);

/* Answers all further questions with ARCHIVE_AWAY and this reason, which is borrowed. NULL ends that. */
void archive_refuse(struct archive *a, const char *reason);

#endif
