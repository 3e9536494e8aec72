#include "engine/store/rank_tree.h"

#include "base/check.h"

#ifndef RANK_TREE_VISIT /* a test counts the nodes that are looked at */
#define RANK_TREE_VISIT()
#endif

void rank_tree_place(struct rank_tree *t, struct memory *m, uint32_t slots_max)
{
    *t = (struct rank_tree){.nodes = memory_take(m, (size_t)slots_max + 1, sizeof *t->nodes)};
}

bool rank_key_is_before(const struct rank_key *a, const struct rank_key *b)
{
    RANK_TREE_VISIT();
    if (a->sku != b->sku) {
        return a->sku < b->sku;
    }
    if (a->sale != b->sale) {
        return a->sale < b->sale;
    }
    if (a->rank != b->rank) {
        return a->rank < b->rank;
    }
    return a->id != b->id ? a->id < b->id : a->slot < b->slot;
}

/* The same for a slot each time, and without a pattern over slots that follow each other. */
static uint32_t chance_of(uint32_t slot)
{
    uint64_t z = slot * 0x9E3779B97F4A7C15u;
    z = (z ^ (z >> 32)) * 0xD6E8FEB86659FD93u;
    return (uint32_t)(z >> 32);
}

/* Sums a node up again, after one of its subtrees has changed. */
static void sum_up(struct rank_tree *t, uint32_t slot)
{
    struct rank_node *n = &t->nodes[slot];
    const struct rank_node *l = &t->nodes[n->left], *r = &t->nodes[n->right]; /* 0: all zero */
    n->count = 1 + l->count + r->count;
    n->units = n->quantity + l->units + r->units;
    n->least = n->quantity;
    n->least = n->left != 0 && l->least < n->least ? l->least : n->least;
    n->least = n->right != 0 && r->least < n->least ? r->least : n->least;
    n->most = l->most > n->quantity ? l->most : n->quantity;
    n->most = r->most > n->most ? r->most : n->most;
}

/* Cuts a subtree into what is before the key and the rest. */
static void split(struct rank_tree *t, uint32_t slot, const struct rank_key *key, uint32_t *before,
                  uint32_t *rest)
{
    if (slot == 0) {
        *before = *rest = 0;
        return;
    }
    struct rank_node *n = &t->nodes[slot];
    if (rank_key_is_before(&n->key, key)) {
        split(t, n->right, key, &n->right, rest);
        *before = slot;
    } else {
        split(t, n->left, key, before, &n->left);
        *rest = slot;
    }
    sum_up(t, slot);
}

/* Joins two subtrees of which one is before the other. */
static uint32_t join(struct rank_tree *t, uint32_t before, uint32_t behind)
{
    RANK_TREE_VISIT();
    if (before == 0 || behind == 0) {
        return before != 0 ? before : behind;
    }
    if (chance_of(before) > chance_of(behind)) {
        t->nodes[before].right = join(t, t->nodes[before].right, behind);
        sum_up(t, before);
        return before;
    }
    t->nodes[behind].left = join(t, before, t->nodes[behind].left);
    sum_up(t, behind);
    return behind;
}

static uint32_t insert(struct rank_tree *t, uint32_t at, uint32_t slot)
{
    struct rank_node *n = &t->nodes[slot];
    if (at == 0 || chance_of(slot) > chance_of(at)) {
        split(t, at, &n->key, &n->left, &n->right);
        sum_up(t, slot);
        return slot;
    }
    if (rank_key_is_before(&n->key, &t->nodes[at].key)) {
        t->nodes[at].left = insert(t, t->nodes[at].left, slot);
    } else {
        t->nodes[at].right = insert(t, t->nodes[at].right, slot);
    }
    sum_up(t, at);
    return at;
}

void rank_tree_insert(struct rank_tree *t, struct rank_key key, uint32_t quantity)
{
    CHECK(key.slot != 0 && t->nodes[key.slot].count == 0);
    t->nodes[key.slot] = (struct rank_node){.key = key, .quantity = quantity};
    t->root = insert(t, t->root, key.slot);
}

static uint32_t take_out(struct rank_tree *t, uint32_t at, uint32_t slot)
{
    CHECK(at != 0);
    struct rank_node *n = &t->nodes[at];
    if (at == slot) {
        return join(t, n->left, n->right);
    }
    if (rank_key_is_before(&t->nodes[slot].key, &n->key)) {
        n->left = take_out(t, n->left, slot);
    } else {
        n->right = take_out(t, n->right, slot);
    }
    sum_up(t, at);
    return at;
}

void rank_tree_remove(struct rank_tree *t, uint32_t slot)
{
    t->root = take_out(t, t->root, slot);
    t->nodes[slot] = (struct rank_node){.quantity = 0};
}

void rank_tree_move(struct rank_tree *t, struct rank_key from, struct rank_key to,
                    struct rank_tree *target)
{
    CHECK(t->nodes == target->nodes);
    uint32_t first = rank_tree_first(t, from, UINT32_MAX);
    if (first == 0 || !rank_key_is_before(&t->nodes[first].key, &to)) {
        return;
    }
    uint32_t before, moved, behind;
    split(t, t->root, &from, &before, &behind);
    split(t, behind, &to, &moved, &behind);
    t->root = join(t, before, behind);
    split(target, target->root, &from, &before, &behind);
    target->root = join(target, join(target, before, moved), behind);
}

struct rank_sum rank_tree_before(const struct rank_tree *t, struct rank_key key)
{
    struct rank_sum sum = {0, 0};
    for (uint32_t at = t->root; at != 0;) {
        const struct rank_node *n = &t->nodes[at];
        if (rank_key_is_before(&n->key, &key)) {
            sum.count += t->nodes[n->left].count + 1;
            sum.units += t->nodes[n->left].units + n->quantity;
            at = n->right;
        } else {
            at = n->left;
        }
    }
    return sum;
}

struct units_search {
    uint32_t quantity_max;
    uint64_t enough, found;
};

/* from, to: NULL if the whole subtree is within that bound. */
static void sum_units(const struct rank_tree *t, uint32_t at, const struct rank_key *from,
                      const struct rank_key *to, struct units_search *s)
{
    const struct rank_node *n = &t->nodes[at];
    RANK_TREE_VISIT();
    if (at == 0 || n->least > s->quantity_max || s->found >= s->enough) {
        return;
    }
    if (from == NULL && to == NULL && n->most <= s->quantity_max) {
        s->found += n->units;
    } else if (from != NULL && rank_key_is_before(&n->key, from)) {
        sum_units(t, n->right, from, to, s);
    } else if (to != NULL && !rank_key_is_before(&n->key, to)) {
        sum_units(t, n->left, from, to, s);
    } else {
        s->found += n->quantity <= s->quantity_max ? n->quantity : 0;
        sum_units(t, n->left, from, NULL, s);
        sum_units(t, n->right, NULL, to, s);
    }
}

uint64_t rank_tree_units(const struct rank_tree *t, struct rank_key from, struct rank_key to,
                         uint32_t quantity_max, uint64_t enough)
{
    struct units_search s = {.quantity_max = quantity_max, .enough = enough};
    sum_units(t, t->root, &from, &to, &s);
    return s.found < enough ? s.found : enough;
}

/* The first of a subtree; from: NULL, or only at or behind it. Only along the path to `from` can the
 * search for a small one come back empty-handed, so it visits no more than two paths. */
static uint32_t first(const struct rank_tree *t, uint32_t at, const struct rank_key *from,
                      uint32_t quantity_max)
{
    const struct rank_node *n = &t->nodes[at];
    RANK_TREE_VISIT();
    if (at == 0 || n->least > quantity_max) {
        return 0;
    }
    if (from != NULL && rank_key_is_before(&n->key, from)) {
        return first(t, n->right, from, quantity_max);
    }
    uint32_t found = first(t, n->left, from, quantity_max);
    if (found != 0 || n->quantity <= quantity_max) {
        return found != 0 ? found : at;
    }
    return first(t, n->right, NULL, quantity_max);
}

uint32_t rank_tree_first(const struct rank_tree *t, struct rank_key from, uint32_t quantity_max)
{
    return first(t, t->root, &from, quantity_max);
}

uint32_t rank_tree_at(const struct rank_tree *t, uint32_t before)
{
    uint32_t at = t->root;
    while (at != 0) {
        const struct rank_node *n = &t->nodes[at];
        uint32_t left = t->nodes[n->left].count;
        RANK_TREE_VISIT();
        if (before == left) {
            return at;
        }
        at = before < left ? n->left : n->right;
        before -= before < left ? 0 : left + 1;
    }
    return 0;
}
