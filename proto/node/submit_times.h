/* submit_times: when a Submit reached each stage of its way through the cluster, by the clock of the node that leads. It
 * goes back with the Response of a Submit that asks for it (`traced`), and is the message SubmitTimes of node.proto. */
#ifndef PROTO_SUBMIT_TIMES_H
#define PROTO_SUBMIT_TIMES_H

#include <stddef.h>
#include <stdint.h>

#define SUBMIT_TIMES_FOLLOWERS_MAX 8 /* as many as a leader has */

/* In ns; 0: not known. Where commands of one Submit went in several batches, the last one counts. */
struct submit_times {
    uint64_t node; /* that led */
    uint64_t came_ns;
    uint64_t proposed_ns;  /* its batch has left the queue */
    uint64_t stored_ns;    /* ... is synced on this node */
    uint64_t committed_ns; /* ... on a majority */
    uint64_t answered_ns;  /* everything is carried out, the Response leaves */
    uint32_t followers_count;
    struct submit_times_follower {
        uint64_t node;
        uint64_t acknowledged_ns;
        uint64_t held_ns;                    /* how long it took there, until it was synced */
    } followers[SUBMIT_TIMES_FOLLOWERS_MAX]; /* that had acknowledged it by then */
};

/* The field `times`, to be appended to a packed Response. Returns its size. */
#define SUBMIT_TIMES_SIZE_MAX 512
size_t submit_times_write(const struct submit_times *t, uint8_t out[static SUBMIT_TIMES_SIZE_MAX]);

/* Reads what the field holds. Returns 0, or -1: it is malformed. */
int submit_times_read(struct submit_times *t, const void *data, size_t size);

#endif
