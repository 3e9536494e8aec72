/* The tables of the state, one row each. A row is all that a new table needs besides the struct of
 * its records in records.h: layout, accessors (sku_at, sku_edit), digest, checkpoint, loading and
 * engine_check follow from it.
 *
 *   KEPT  records that are never given back, or whose slots follow from something else
 *   SLAB  records that are taken and given back (slab_take, slab_give); `link` is the 32-bit field
 *         in which a free record holds the slot of the next free one
 *   SIDE  more fields for the records of another table: the same slot, zero when that one is taken,
 *         zeroed when it is given back. A record grows by a side table; its own struct never does.
 *
 * `records` may read the limits in r, the root record. `format` is the one in which the table came
 * (proto/format.h): until it is in force, the table is empty, and an empty table counts nothing in
 * digest and checkpoint. So raising the format converts nothing.
 *
 * Storage values: ids are only added, and a row does not change once a release has written it. */
#ifndef ENGINE_SCHEMA_H
#define ENGINE_SCHEMA_H

/* clang-format off */
#define STATE_TABLES(KEPT, SLAB, SIDE) \
    /*   id  name       struct     records per block, records, link, format */ \
    KEPT( 0, ROOT,      root,        1, 1, 1) \
    KEPT( 1, WATERMARK, watermark, 128, r->shards, 1) \
    KEPT( 2, SKU,       sku,         4, r->skus_max + 1, 1) \
    KEPT( 3, SALE,      sale,        1, r->sales_max + 1, 1) \
    KEPT( 4, OFFER,     offer, SALE_OFFERS_MAX, (r->sales_max + 1) * SALE_OFFERS_MAX, 1) \
    SLAB( 5, USER,      user,       16, r->users_max + 1, members, 1) \
    SLAB( 6, MEMBER,    member,     16, r->eligibilities_max + 1, user, 1) \
    SLAB( 7, ORDER,     order,       8, r->orders_max + 1, member, 1) \
    SLAB( 8, LINES,     lines,       8, r->orders_max * (OFFERED_LINES_MAX / LINES_PER_RECORD) + 1, next, 1) \
    SLAB( 9, ANSWER,    answer,      8, r->idempotency_max + 1, detail, 1) \
    SLAB(10, LEASE,     lease,       4, r->leases_max + 1, unused, 1) \
    KEPT(11, EVENT,     event,      16, r->events_max, 1) \
    SLAB(12, TEXT,      text_16,    64, TEXTS_MAX(r), link, 1) \
    SLAB(13, TEXT_32,   text_32,    32, TEXTS_MAX(r), link, 1) \
    SLAB(14, TEXT_64,   text_64,    16, TEXTS_MAX(r), link, 1) \
    SLAB(15, TEXT_136,  text_136,    4, TEXTS_MAX(r), link, 1) \
    KEPT(16, SCALARS,   scalars,     1, 1, 2) \
    KEPT(17, SLABS,     slab,       64, SLABS_MAX, 2) \
    SIDE(18, ORDER_MORE, order_more, 64, ORDER, 2) \
    SIDE(19, EVENT_MORE, event_more, 64, EVENT, 2) \
    KEPT(20, RECALL_NOTE, recall_note, 64, RECALL_NOTES, 2) \
    SIDE(21, EVENT_STOCK, event_stock, 4, EVENT, 2) \
    SIDE(22, LINES_MORE, lines_more, 64, LINES, 2) \
    SIDE(23, EVENT_REFUND, event_refund, 4, EVENT, 2) \
    SIDE(24, SALE_MORE, sale_more, 8, SALE, 2) \
    SIDE(25, EVENT_BY, event_by, 8, EVENT, 2) \
    SIDE(26, ORDER_PAYMENT, order_payment, 32, ORDER, 2) \
    SIDE(27, EVENT_PAYMENT, event_payment, 16, EVENT, 2) \
    SIDE(28, USER_STRIKES,  user_strikes,  32, USER, 2) \
    SLAB(29, PAYMENT_NOTE,  payment_note,  4, PAYMENT_NOTES_MAX(r) + 1, link, 2) \
    SLAB(30, RETURNABLE,    returnable,    4, RETURNABLES_MAX(r) + 1, link, 2) \
    SIDE(31, ORDER_DETAILS, order_details, 8, ORDER, 2) \
    SIDE(32, EVENT_DETAILS, event_details, 8, EVENT, 2) \
    SIDE(33, SKU_MORE, sku_more, 16, SKU, 2) \
    SLAB(34, SALE_CHANGE,   sale_change,   1, SALE_CHANGES, sale, 2) \
    SIDE(35, MEMBER_MORE,   member_more,   64, MEMBER, 2) \
    SIDE(36, LINE_ENTRY,    line_entry,    16, MEMBER, 2) \
    SIDE(37, SALE_LINE,     sale_line,     2, SALE, 2) \
    SIDE(38, SALE_CLAIMS,   sale_claims,   2, SALE, 2) \
    SIDE(39, CLAIMS_CHANGE, claims_change, 1, SALE_CHANGE, 2) \
    KEPT(40, REFUND_NOTE,   refund_note,   32, REFUND_NOTES(r) + 1, 2) \
    SIDE(41, ANSWER_MORE,   answer_more,   16, ANSWER, 3) \
    KEPT(42, REFUND_TOTAL,  refund_total,  16, REFUND_TOTALS(r) + 1, 3) \
    SIDE(43, ORDER_TEXTS,   order_texts,   4, ORDER, 3) \
    SIDE(44, EVENT_TEXTS,   event_texts,   4, EVENT, 3) \
    KEPT(45, AUDIT_ENTRY,   audit_entry,   2, AUDIT_ENTRIES + 1, 4) \
    KEPT(46, REVOKED,       revoked,       8, REVOKED_MAX + 1, 4) \
    KEPT(47, PAGE_PART,     page_part,     1, (r->sales_max + 1) * PAGE_PARTS, 4) \
    SIDE(48, SALE_REHEARSAL,   sale_rehearsal,   64, SALE, 4) \
    SIDE(49, ANSWER_REHEARSAL, answer_rehearsal, 64, ANSWER, 4) \
    SIDE(50, SALE_SETTINGS, sale_settings, 8, SALE, 5) \
    SIDE(51, ORDER_TOTAL,   order_total,   32, ORDER, 5) \
    SLAB(52, EXTRA_RECORD,  extra_record,  16, EXTRA_RECORDS_MAX(r) + 1, next, 5) \
    SIDE(53, EVENT_EXTRAS,  event_extras,  64, EVENT, 5) \
    SIDE(54, ORDER_HOLD,    order_hold,    32, ORDER, 5) \
    SIDE(55, SKU_MAKEUP,    sku_makeup,    16, SKU, 5) \
    SIDE(56, ENTRY_HOLD,    entry_hold,    64, MEMBER, 5) \
    SIDE(57, SKU_KEPT,      sku_kept,      32, SKU, 6) \
    KEPT(58, WRITE_OFF,     write_off,     8, WRITE_OFFS_MAX + 1, 6) \
    SIDE(59, SALE_SUCCESSIONS, sale_successions, 64, SALE, 6) \
    SIDE(60, REFUND_CLAIM,  refund_claim,  64, REFUND_TOTAL, 6) \
    SIDE(61, SKU_ADDITIONS, sku_additions, 4, SKU, 7) \
    SIDE(62, SALE_COURSE,   sale_course,   16, SALE, 7) \
    SIDE(63, MEMBER_PAST,   member_past,   32, MEMBER, 7) \
    SLAB(64, LONG_REFUND,   long_refund,   1, LONG_REFUNDS_MAX + 1, link, 8) \
    SIDE(65, SKU_SHELF,     sku_shelf,      8, SKU, 9) \
    SIDE(66, ORDER_SHELF,   order_shelf,   64, ORDER, 9) \
    SIDE(67, LINES_SHELF,   lines_shelf,   64, LINES, 9) \
    SIDE(68, SKU_TO_RESTOCK, sku_to_restock, 64, SKU, 10)
/* clang-format on */

#define KEPT_ID(id, NAME, record, per_block, records, format)       TABLE_##NAME = (id),
#define SLAB_ID(id, NAME, record, per_block, records, link, format) TABLE_##NAME = (id),
#define SIDE_ID(id, NAME, record, per_block, BASE, format)          TABLE_##NAME = (id),
enum table_id {
    STATE_TABLES(KEPT_ID, SLAB_ID, SIDE_ID) TABLE_COUNT, /* one more than the last row's id */
};
#undef KEPT_ID
#undef SLAB_ID
#undef SIDE_ID

#endif
