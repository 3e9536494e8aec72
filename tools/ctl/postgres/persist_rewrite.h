/* persist_rewrite: rows of what the nodes have in memory and PostgreSQL has lost, without the events that told of it.
 *
 * What it owns: the comparison, and the rows of orders, rights to order, and payments that must go back. What it refuses:
 * nothing; the caller sees to it that every event of the time of rewrite_find is written before rewrite_missing.
 *
 * Rows that changed since they were read are newer than what was found, and are left alone. */
#ifndef TOOLS_CTL_PERSIST_REWRITE_H
#define TOOLS_CTL_PERSIST_REWRITE_H

#include "tools/ctl/postgres/servers.h"

/* What the leader says of its events and of PostgreSQL. */
struct rewrite_leader {
    bool connected;
    /* The leader has not yet imported the withheld units from the stock history. */
    bool has_withheld_in_ledger;
    uint64_t index;         /* of the last log entry that it had applied */
    uint64_t events_oldest; /* from here on it can write again */
    uint64_t events_first;  /* all before are in PostgreSQL, as far as it knows */
    uint64_t events_next;
    size_t servers;
    uint32_t shards;
    uint64_t acked[SHARDS_MAX];
    char error[300];
};
enum ctl_exit rewrite_ask_leader(struct ctl *ctl, struct rewrite_leader *l);

/* Arrays of records that PostgreSQL lacks, or has as they were before. */
struct rewrite_missing {
    json_t *orders, *eligibilities, *payments;
    uint64_t events_next; /* when it was begun to look */
};
enum ctl_exit rewrite_find(struct ctl *ctl, struct ctl_servers *s, struct rewrite_missing *m);
bool rewrite_any(const struct rewrite_missing *m);
void rewrite_release(struct rewrite_missing *m);

struct rewritten { /* rows */
    json_int_t orders, eligibilities, payments;
    json_int_t unpaid; /* orders among them that were paid, by a payment that PostgreSQL lacks */
};
enum ctl_exit rewrite_missing(struct ctl *ctl, struct ctl_servers *s,
                              const struct rewrite_missing *m, struct rewritten *written);

#endif
