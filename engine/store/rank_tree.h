/* Entries in order, each of one quantity: which is first, how many are before one, and the first that
 * wants no more than so much. All in O(log n): each node knows how many entries and units are in its
 * subtree, and the least and the largest quantity there.
 *
 * A treap: a search tree by key that is a heap by chance, so it stays flat whatever comes in which
 * order. Derived: rebuilt when loading, and no outcome depends on its shape. A node has the slot of the
 * record that it stands for. */
#ifndef ENGINE_RANK_TREE_H
#define ENGINE_RANK_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/store/memory.h"

/* Compared field by field, in this order. The slot tells equal ones apart. */
struct rank_key {
    uint32_t sku, sale;
    uint64_t rank, id;
    uint32_t slot;
};

bool rank_key_is_before(const struct rank_key *a, const struct rank_key *b);

struct rank_node {
    struct rank_key key;
    uint32_t quantity;
    uint32_t left, right;        /* slots; 0: none */
    uint32_t count, least, most; /* of the subtree */
    uint64_t units;              /* likewise */
};

struct rank_tree {
    struct rank_node *nodes; /* by slot */
    uint32_t root;
};

void rank_tree_place(struct rank_tree *t, struct memory *m, uint32_t slots_max);
/* Puts key.slot in. */
void rank_tree_insert(struct rank_tree *t, struct rank_key key, uint32_t quantity);
/* Takes a slot out; it must be in. */
void rank_tree_remove(struct rank_tree *t, uint32_t slot);
/* Moves the entries from one key up to another into a tree that shares the nodes and has no entry between these keys. */
void rank_tree_move(struct rank_tree *t, struct rank_key from, struct rank_key to,
                    struct rank_tree *target);

/* What is before a key, whether that is in the tree or not. */
struct rank_sum {
    uint32_t count;
    uint64_t units;
};
struct rank_sum rank_tree_before(const struct rank_tree *t, struct rank_key key);
/* The units of the entries from one key up to another that have no more than quantity_max, or `enough` if that is less. It
 * takes O(log n) for each larger entry that it skips or for each entry that it counts, whichever are fewer. */
uint64_t rank_tree_units(const struct rank_tree *t, struct rank_key from, struct rank_key to,
                         uint32_t quantity_max, uint64_t enough);
/* The first slot at or behind `from` with no more than quantity_max; 0: none. */
uint32_t rank_tree_first(const struct rank_tree *t, struct rank_key from, uint32_t quantity_max);
/* The slot that has `before` others before it; 0: there are not so many. */
uint32_t rank_tree_at(const struct rank_tree *t, uint32_t before);

#endif
