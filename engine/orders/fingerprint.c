/* Owns: what must be the same when a key comes again: the fingerprint of a command.
 *
 * It covers the kind and the bytes of the body, but not who says it: one person may finish what another
 * has begun. Of one payment there may be several reports: only order, amount and currency count.
 *
 * Since format 2 it does not matter either how the lines are written. A shop that reads its cart again to
 * repeat an order may get the lines in another sequence, or the units of a SKU in two lines. So the
 * fingerprint covers the lines summed and sorted by SKU. What format 1 has kept covers them as they were
 * written, and is still found by that.
 *
 * A refusal may name a line, which may be another one in the repetition. So an answer keeps the place
 * that the line's SKU has among the sorted ones. */
#include "engine/orders/fingerprint.h"

#include "base/bytes.h"

static int compare_skus(struct str a, struct str b)
{
    int order = memcmp(a.ptr, b.ptr, a.len < b.len ? a.len : b.len);
    return order != 0 ? order : (int)a.len - (int)b.len;
}

/* Whether the SKU is there. *place is where it is in by_sku, or belongs. */
static bool find_place(const struct line_sums *sums, struct str sku, uint32_t *place)
{
    uint32_t low = 0, high = sums->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        int order = compare_skus(sku, sums->line[sums->by_sku[middle]].sku);
        if (order == 0) {
            *place = middle;
            return true;
        }
        if (order < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *place = low;
    return false;
}

void lines_sum(const struct command_line *lines, uint32_t count, struct line_sums *out)
{
    out->count = out->second_price = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t place;
        if (!find_place(out, lines[i].sku, &place)) {
            memmove(&out->by_sku[place + 1], &out->by_sku[place], out->count - place);
            out->by_sku[place] = (uint8_t)out->count;
            out->line[out->count] = lines[i];
            out->mention[out->count++] = i + 1;
            continue;
        }
        struct command_line *sum = &out->line[out->by_sku[place]];
        sum->quantity += lines[i].quantity; /* ORDER_LINES_MAX × QUANTITY_MAX fits */
        bool same_price =
            sum->has_price == lines[i].has_price && sum->unit_price == lines[i].unit_price;
        if (!same_price && out->second_price == 0) {
            out->second_price = i + 1;
        }
    }
}

/* The body without its author. (No command of format 1 says it.) */
static uint64_t hash_body(const struct engine *e, const struct command *c, uint32_t size)
{
    struct str by = command_by(c);
    uintptr_t begin = (uintptr_t)c->body, at = (uintptr_t)by.ptr;
    if (at <= begin || at > begin + size) { /* it does not say it */
        return hash_bytes(&e->secret, c->body, size);
    }
    size_t before = at - 1 - begin, rest = before + 1 + by.len; /* its length stands before it */
    uint64_t hash = hash_bytes(&e->secret, c->body, before);
    return rest == size
               ? hash
               : hash_pair(&e->secret, hash,
                           hash_bytes(&e->secret, (const uint8_t *)c->body + rest, size - rest));
}

void fingerprint_take(const struct engine *e, struct intent *in)
{
    const struct command *c = &in->command;
    bool report = c->kind == COMMAND_PAYMENT_REPORT;
    enum command_kind kind = report ? COMMAND_PAYMENT_APPLY : c->kind;
    uint32_t size = report ? PAYMENT_IDENTITY_SIZE : c->body_size;
    in->fingerprint = hash_pair(&e->secret, hash_body(e, c, size), (uint64_t)kind);
    in->fingerprint_as_written = in->fingerprint;
}

void fingerprint_take_payment(const struct engine *e, struct intent *in)
{
    uint8_t identity[PAYMENT_IDENTITY_SIZE];
    memcpy(identity, in->command.body, sizeof identity);
    store_u64(identity, in->command.payment.order);
    in->fingerprint = hash_pair(&e->secret, hash_bytes(&e->secret, identity, sizeof identity),
                                COMMAND_PAYMENT_APPLY);
}

static void sorted_lines(const struct command *c, struct line_sums *out)
{
    const struct command_line *lines = NULL;
    uint32_t count = command_lines(c, &lines);
    lines_sum(lines, count, out);
}

/* The same as hash_body for the body that has the sorted lines instead of its own. An author, if there is
 * one, ends the body. */
static uint64_t hash_sorted(const struct engine *e, const struct command *c,
                            const struct command_line *lines, uint32_t count)
{
    struct line_sums sorted;
    sorted_lines(c, &sorted);
    if (sorted.second_price != 0) { /* it must not pass for a retry of a valid request */
        return hash_body(e, c, c->body_size);
    }
    struct str last = lines[count - 1].sku, by = command_by(c);
    const uint8_t *begin = (const uint8_t *)lines[0].sku.ptr - 2; /* their count, and a length */
    const uint8_t *behind = (const uint8_t *)last.ptr + last.len + sizeof lines->quantity;
    behind += lines[count - 1].has_price ? sizeof lines->unit_price : 0;
    const uint8_t *end = c->body + c->body_size - (by.len > 0 ? 1 + by.len : 0);

    uint8_t body[COMMAND_SIZE_MAX];
    struct writer w = writer_init(body, sizeof body);
    writer_bytes(&w, c->body, (size_t)(begin - c->body));
    writer_u8(&w, (uint8_t)sorted.count);
    for (uint32_t i = 0; i < sorted.count; i++) {
        const struct command_line *line = &sorted.line[sorted.by_sku[i]];
        writer_str8(&w, line->sku);
        writer_u32(&w, line->quantity | (line->has_price ? COMMAND_LINE_HAS_PRICE : 0));
        if (line->has_price) {
            writer_u64(&w, (uint64_t)line->unit_price);
        }
    }
    writer_bytes(&w, behind, (size_t)(end - behind));
    CHECK(!w.failed);
    return hash_bytes(&e->secret, body, writer_size(&w));
}

void fingerprint_unite_lines(const struct engine *e, struct intent *in)
{
    if (in->command.kind == COMMAND_ORDER_PLACE && in->command.order_place.lines_count == 1) {
        return; /* the order of a rush */
    }
    const struct command_line *lines = NULL;
    uint32_t count = command_lines(&in->command, &lines);
    if (count > 1) {
        in->fingerprint = hash_pair(&e->secret, hash_sorted(e, &in->command, lines, count),
                                    (uint64_t)in->command.kind);
    }
}

/* Whether the reply names a line that may have another place among the sorted ones. */
static bool names_moved_line(const struct intent *in, const struct reply *r)
{
    return r->line != 0 && r->result != RESULT_ORDER_LIMIT_REACHED && /* whose `line` is none */
           in->fingerprint != in->fingerprint_as_written;
}

void fingerprint_keep_line(const struct intent *in, struct reply *r)
{
    if (names_moved_line(in, r)) {
        struct line_sums sorted;
        sorted_lines(&in->command, &sorted);
        uint32_t place = 0;
        while (place < sorted.count && sorted.mention[sorted.by_sku[place]] != r->line) {
            place++;
        }
        r->line = place + 1;
    }
}

void fingerprint_tell_line(const struct intent *in, uint64_t kept, struct reply *r)
{
    if (names_moved_line(in, r) &&
        kept == in->fingerprint) { /* else format 1 kept it, as written */
        struct line_sums sorted;
        sorted_lines(&in->command, &sorted);
        r->line = r->line <= sorted.count ? sorted.mention[sorted.by_sku[r->line - 1]] : 0;
    }
}

struct hash128 idempotency_key_hash(const struct engine *e, struct str scope, struct str key)
{
    uint8_t buffer[2 + SCOPE_SIZE_MAX + KEY_SIZE_MAX]; /* as it stands in an encoded command */
    CHECK(scope.len <= SCOPE_SIZE_MAX && key.len <= KEY_SIZE_MAX);
    buffer[0] = (uint8_t)scope.len;
    memcpy(buffer + 1, scope.ptr, scope.len);
    buffer[1 + scope.len] = (uint8_t)key.len;
    memcpy(buffer + 2 + scope.len, key.ptr, key.len);
    return hash_bytes128(&e->secret, buffer, 2 + scope.len + key.len);
}
