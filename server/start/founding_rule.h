/* founding_rule: when nodes without data may begin a cluster
 * (docs/internals/design/replication.md).
 *
 * The rule: a node is a founding member only after every other member of its list has said that it
 * has nothing, or no more than the first entry of this very cluster. So whatever was acknowledged
 * before, on whichever node it is, is found first.
 *
 * Pure: what peers say goes in, the next step comes out. founding.c asks and acts. */
#ifndef SERVER_FOUNDING_RULE_H
#define SERVER_FOUNDING_RULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/node.pb-c.h"

struct node_options;

/* NodeStatusResult.founding */
enum founding_report {
    FOUNDING_REPORT_NONE =
        0, /* it has data, or a cluster fills it; or a program that says nothing */
    FOUNDING_REPORT_WAITS = 1, /* it has not heard every member */
    FOUNDING_REPORT_MAY_BEGIN = 2,
};

enum founding_state {
    FOUNDING_SILENT = 0, /* not heard, or still loading */
    FOUNDING_BLANK,      /* no entry, no term, no checkpoint */
    FOUNDING_BEGUN,      /* it founded: its log has the first entry and no other */
    FOUNDING_DATA,
};

#define FOUNDING_DIFFERENCE_SIZE 256

/* What a member says of itself. */
struct founding_peer {
    uint64_t id;
    enum founding_state state;
    bool told;     /* to begin */
    bool ready;    /* it has heard every member, too */
    bool knows_us; /* its list has this node */
    uint64_t term;
    char difference[FOUNDING_DIFFERENCE_SIZE]; /* between its list of members and ours; "": none */
};

/* Reads the status of the member p->id. o: whose list of members counts here. */
void founding_read_status(struct founding_peer *p, const Holdfast__NodeStatusResult *s,
                          const struct node_options *o);

enum founding_step {
    FOUNDING_WAIT_PEER,  /* `about` is silent */
    FOUNDING_WAIT_LIST,  /* `about` has another list of members */
    FOUNDING_WAIT_WORD,  /* nobody has data, and nobody was told to begin */
    FOUNDING_WAIT_READY, /* told, but `about` has not heard every member */
    FOUNDING_BEGIN,
    FOUNDING_JOIN, /* `about` has data: there is a cluster, and it fills this node */
};

struct founding_decision {
    enum founding_step step;
    size_t about;  /* place in peers */
    uint64_t term; /* FOUNDING_BEGIN: the newest that a member is in */
};

/* peers: every member of the list but this node. told: this node was told to begin; that any other
 * was is as good. */
struct founding_decision founding_decide(const struct founding_peer *peers, size_t count,
                                         bool told);

#endif
