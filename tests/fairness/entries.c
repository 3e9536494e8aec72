/* The entries of all waiting lines. The checker ranks them itself: by the order of the replies that made them, or by the
 * published formula of a draw. */
#include <sodium.h>
#include <stdio.h>

#include "tests/fairness/internal.h"

void entries_add(struct fairness *f, const struct reply *reply)
{
    const struct command *c = &f->command;
    bool entered = c->kind == COMMAND_LINE_ENTER ||
                   (c->kind == COMMAND_ORDER_PLACE && (reply->flags & REPLY_ENTERED) != 0);
    if (!entered || (reply->flags & REPLY_EXISTED) != 0) {
        return;
    }
    f->had_entries = true;
    f->entries = array_grow(f->entries, f->entries_count, sizeof *f->entries);
    f->entries[f->entries_count++] = (struct entry){.id = reply->token,
                                                    .sale = name_copy(command_about(c)),
                                                    .user = name_copy(command_user(c))};
}

/* docs/guides/waiting-line.md, "Verify a draw". */
static uint64_t rank_in_draw(const struct sale_view *sale, uint64_t entry)
{
    char text[DRAW_TEXT_SIZE_MAX + ID_SIZE_MAX + 32];
    uint8_t hash[crypto_hash_sha256_BYTES];
    int size = snprintf(text, sizeof text, "%.*s\n%.*s\n%016" PRIx64, STR_ARGS(sale->draw_value),
                        STR_ARGS(sale->id), entry);
    crypto_hash_sha256(hash, (const uint8_t *)text, (unsigned)size);
    uint64_t rank = 0;
    for (size_t i = 0; i < sizeof rank; i++) {
        rank = rank << 8 | hash[i];
    }
    return rank;
}

static void entry_read(const struct engine *e, struct entry *x, uint64_t arrival)
{
    struct entry_view v;
    struct sale_view sale;
    if (!engine_get_entry(e, name_str(&x->sale), name_str(&x->user), &v) || v.id != x->id) {
        x->state = ENTRY_NONE;
        return;
    }
    x->state = v.state;
    x->entered_ms = v.entered_ms;
    x->order = v.order;
    if (v.state != ENTRY_WAITING && v.state != ENTRY_ORDERED) {
        return;
    }
    const struct command_line wish = {.sku = v.sku, .quantity = v.quantity};
    CHECK(engine_get_sale(e, v.sale, &sale));
    CHECK(request_read(e, &sale, v.user, wish, &x->request));
    x->rank = x->request.drawn ? rank_in_draw(&sale, x->id) : arrival;
}

void entries_read(struct fairness *f)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        entry_read(f->engine, &f->entries[i], i);
    }
}

/* An entry that is over waits again if its sale is extended, or its offer returns. */
void entries_trim(struct fairness *f)
{
    size_t kept = 0;
    for (size_t i = 0; i < f->entries_count; i++) {
        if (f->entries[i].state == ENTRY_WAITING || f->entries[i].state == ENTRY_OVER) {
            f->entries[kept++] = f->entries[i];
        }
    }
    f->entries_count = kept;
}

bool entry_is_active(const struct entry *x)
{
    return x->state == ENTRY_WAITING && x->request.selling;
}

bool entry_precedes(const struct entry *a, const struct entry *b)
{
    return str_equal(a->request.sale, b->request.sale) && a->rank < b->rank;
}

int64_t entries_limit_cart(const struct fairness *f, struct str pool, int64_t allowance)
{
    int64_t wanted = 0;
    for (const struct entry *x = f->entries; x < f->entries + f->entries_count; x++) {
        const struct need *n = x->state == ENTRY_WAITING ? request_need(&x->request, pool) : NULL;
        if (n == NULL) {
            continue;
        }
        if (engine_format(f->engine) >= 10 && request_is_fillable(&x->request, NULL)) {
            wanted += n->units;
        }
        allowance = smaller(allowance, -wanted);
    }
    return allowance;
}

bool entries_hold_back(const struct fairness *f, const struct request *r, bool is_entry,
                       const struct taken *taken)
{
    if (engine_format(f->engine) < 10) {
        return false;
    }
    for (const struct need *n = r->needs; n < r->needs + r->count; n++) {
        int64_t wanted = 0;
        for (const struct entry *x = f->entries; x < f->entries + f->entries_count; x++) {
            const struct request *other = &x->request;
            if (x->state != ENTRY_WAITING || other->selling || other->too_large ||
                other->opens_ms >= r->closes_ms ||
                (is_entry && !leftovers_sale_is_older(f, other->sale, r->sale))) {
                continue;
            }
            const struct need *rival = request_need(other, n->pool);
            wanted += rival != nullptr && need_is_fillable(rival, taken) ? rival->units : 0;
        }
        if (wanted > 0 && n->units + wanted > n->free + taken_from(taken, n->pool)) {
            return true;
        }
    }
    return false;
}
