/* Cases that no result or event kind tells apart. The model counts them, and a long run must reach each. */
#ifndef TESTS_UNIT_ENGINE_MODEL_PATHS_H
#define TESTS_UNIT_ENGINE_MODEL_PATHS_H

#define MODEL_PATHS(X)                                                                             \
    X(TIME_STOOD_STILL, "hold: time stood still")                                                  \
    X(WITHHELD_RELEASED, "withheld: released")                                                     \
    X(KIT_SHIPPED, "shipped: kit")                                                                 \
    X(SHIPPED_RECALLED, "shipped: recalled")                                                       \
    X(SHIPPED_WRITTEN_OFF, "shipped: written off")                                                 \
    X(SHIPPED_AGAIN, "shipped: dispute won")                                                       \
    X(SHIPPED_KEPT, "shipped: kept in an exchange")                                                \
    X(SHIPPED_GIFT_CANCELLED, "shipped: gift cancelled")                                           \
    X(TO_RESTOCK, "to restock: by the platform")                                                   \
    X(TO_RESTOCK_ENDED, "to restock: back in stock")                                               \
    X(BACKORDER_FREED, "refund: backorder freed")                                                  \
    X(COUNT_OUTDATED, "count: outdated")                                                           \
    X(COUNT_LEAVES_MISSING, "count: units missing")                                                \
    X(COUNTED_TAKEN_BACK, "count: units taken back")                                               \
    X(CONFIRMED_MISSING, "payment: units missing")                                                 \
    X(EXTRAS_PLACED, "extras: placed")                                                             \
    X(EXTRAS_CHANGED, "extras: changed")                                                           \
    X(EXTRAS_PAID, "extras: with a payment")                                                       \
    X(EXTRAS_IGNORED, "extras: ignored")                                                           \
    X(EXTRAS_KEPT, "extras: kept")                                                                 \
    X(EXTRAS_DROPPED, "extras: dropped")                                                           \
    X(EXTRAS_FIT_NOW, "extras: fit now")                                                           \
    X(EXTRAS_OUTDATED, "extras: outdated")                                                         \
    X(FREE_ORDER_WAITS, "free order waits")                                                        \
    X(DISCOUNT_SHARED, "discount shared")                                                          \
    X(STRIKE_SPARED, "strike spared")                                                              \
    X(STRIKE_RECALLED, "strike recalled")                                                          \
    X(GOODWILL, "refund: goodwill")                                                                \
    X(AMOUNT_ASKED, "refund: amount asked")                                                        \
    X(FEE_KEPT, "refund: fee kept")                                                                \
    X(DEDUCTED, "refund: deduction")                                                               \
    X(HOLD_BEGUN, "payment: under way")                                                            \
    X(HOLD_ENDED, "payment: failed")                                                               \
    X(HOLD_EXPIRED, "payment: failed late")                                                        \
    X(HOLD_EXTENDED, "payment: extended")                                                          \
    X(ATTEMPT_FORGOTTEN, "payment: forgotten")                                                     \
    X(HOLD_RETURNED, "payment: gone")                                                              \
    X(REFUND_FAILED, "refund: failed")                                                             \
    X(DEBT_PAID, "refund: sent again")                                                             \
    X(CLAIM_KEPT, "dispute: claim kept")                                                           \
    X(REVIEW_LOST, "review: lost")                                                                 \
    X(REVIEW_DELETED, "review: deleted")                                                           \
    X(LEFT_TO_IDLE_SALE, "line: left to an idle sale")                                             \
    X(REVIEW_UNNAMED, "review: no payment ID")                                                     \
    X(BUYER_OUTDATES_CHARGES, "buyer would outdate charges")                                       \
    X(PAYMENT_STAYS_KNOWN, "payment ID stays with its order")                                      \
    X(REVIEW_UNKNOWN, "review: unknown payment")                                                   \
    X(ORDER_OUTDATED, "order: outdated")                                                           \
    X(EXCHANGE_UNPAID, "exchange: unpaid")                                                         \
    X(EXCHANGE_BY_BUYER, "exchange: by buyer")                                                     \
    X(EXCHANGE_HANDED_OVER, "exchange: hand-over")                                                 \
    X(EXCHANGE_AGAIN, "exchange: again")                                                           \
    X(EXCHANGE_CHEAPER, "exchange: cheaper")                                                       \
    X(EXCHANGE_WAIVED, "exchange: waived")                                                         \
    X(EXCHANGE_NO_RESTOCK, "exchange: no restock")                                                 \
    X(EXCHANGE_REFUNDED, "exchange: refunded")                                                     \
    X(EXCHANGE_CHARGEBACK, "exchange: chargeback")                                                 \
    X(EXCHANGE_CLEARED, "exchange: cleared")                                                       \
    X(EXCHANGE_RECALLED, "exchange: recalled")                                                     \
    X(PAIR_ARCHIVED, "other order: archived")                                                      \
    X(PAIR_LOST, "other order: lost")                                                              \
    X(RESTORED, "sold again")                                                                      \
    X(RESTORED_EXCHANGED, "sold again: exchanged")                                                 \
    X(RESTORED_RECALLED, "sold again: recalled")                                                   \
    X(RESTOCKED, "restocked after its refund")                                                     \
    X(RESTOCKED_SOME, "restocked after its refund: some")                                          \
    X(CLEARED_WRITE_OFF, "rehearsal: written off and restocked")                                   \
    X(PARTS_SHARED, "parts: shared")                                                               \
    X(PARTS_OVERSOLD, "parts: oversold")                                                           \
    X(PARTS_MISSING, "parts: missing")                                                             \
    X(PARTS_TURN, "parts: turn")                                                                   \
    X(PARTS_COUNTED_ONCE, "parts: counted once")                                                   \
    X(LINE_KEPT, "line: units kept")                                                               \
    X(LINE_SERVED, "line: kept and served")                                                        \
    X(LINE_LAPSED, "line: hold lapsed")                                                            \
    X(LINE_KEPT_AGAIN, "line: may keep again")                                                     \
    X(LINE_KEPT_NEW, "line: new units kept")                                                       \
    X(LINE_KEPT_SOME, "line: some units kept")                                                     \
    X(KIT_TURN, "line: turn of a kit")                                                             \
    X(DRAW_CONTESTED, "draw: contested")                                                           \
    X(LINE_KEPT_PAUSED, "line: kept during a pause")                                               \
    X(INSTANT_TURN_STRIKE, "line: strike without waiting")                                         \
    X(VERSION_CONTINUED, "extras: version continued")                                              \
    X(EXCHANGE_MONEY_GONE, "exchange: money gone")                                                 \
    X(EXCHANGE_GIFTS, "exchange: gifts refused")                                                   \
    X(ADDITIONS_MERGED, "leftover: additions merged")                                              \
    X(LEFTOVER_EXCEEDED, "leftover: exceeded")                                                     \
    X(TIGHTENED, "closed sale: tightened")                                                         \
    X(RETENTION_SHORTENED, "retention: shortened")                                                 \
    X(LATE_ACCEPTED, "late payment: accepted by the shop")                                         \
    X(EVICTED, "eviction")                                                                         \
    X(EVICTED_EARLY, "eviction: no grace")                                                         \
    X(EVICTION_DEFERRED, "eviction: deferred")                                                     \
    X(USER_WANTED, "past: wanted")                                                                 \
    X(USER_RECALLED, "past: recalled")                                                             \
    X(PAST_COUNTED, "past: counted")                                                               \
    X(FORMAT_REFUSED, "needs format 5")

/* Runs with a catalogue must reach these instead. The first ones are in the order of enum invalid_request. */
#define CATALOGUE_PATHS(X)                                                                         \
    X(INVALID_TOO_MANY_LINES, "invalid: too many lines")                                           \
    X(INVALID_TOO_MANY_UNITS, "invalid: too many units")                                           \
    X(INVALID_PRICE_NOT_ALLOWED, "invalid: price not allowed")                                     \
    X(INVALID_SECOND_PRICE, "invalid: second price")                                               \
    X(INVALID_PRICE_MISSING, "invalid: price missing")                                             \
    X(INVALID_PRICE_IS_FIXED, "invalid: price is fixed")                                           \
    X(INVALID_IN_CATALOGUE, "invalid: in catalogue")                                               \
    X(INVALID_KIND_IS_FIXED, "invalid: kind is fixed")                                             \
    X(CART_FORBIDDEN, "cart: user refused")                                                        \
    X(CART_FREE, "cart: free")                                                                     \
    X(CART_LONGEST, "cart: 100 order lines")                                                       \
    X(CART_KIT, "long cart: kit")                                                                  \
    X(CART_REPLACED, "long cart: replaced")                                                        \
    X(CART_EXCHANGED, "long cart: exchanged")                                                      \
    X(CART_REFUNDED, "long cart: part refunded")                                                   \
    X(CART_SOLD_AGAIN, "long cart: sold again")                                                    \
    X(CART_RECALLED, "long cart: recalled")                                                        \
    X(CART_PRICE_KEPT, "cart: price kept")                                                         \
    X(CART_REPRICED, "cart: new price")                                                            \
    X(CART_CURRENCY_KEPT, "cart: currency kept")                                                   \
    X(CART_DEADLINE_KEPT, "cart: deadline kept")                                                   \
    X(CART_PAID_LATE, "cart: paid late")                                                           \
    X(CART_REFUND_DUE, "cart: refund due")                                                         \
    X(CART_NOTHING_DUE, "cart: no refund of 0")                                                    \
    X(CART_YIELDS, "cart: entries first")                                                          \
    X(CART_REORDERED, "cart: retry reordered")                                                     \
    X(CART_USER_LEFT, "cart: user left")                                                           \
    X(CART_SHIPPED, "long cart: shipped")                                                          \
    X(CART_BACKORDERED, "floor: backorder")                                                        \
    X(CART_LEAVES_FLOOR, "floor: safety stock")                                                    \
    X(POOL_FULL, "order lines: full")                                                              \
    X(POOL_FULL_AT_RECALL, "order lines: no recall")                                               \
    X(CATALOGUE_REOPENED, "catalogue: reopened")
#define CATALOGUE_PATHS_FIRST PATH_INVALID_TOO_MANY_LINES

#define MODEL_PATH(name, text) PATH_##name,
enum model_path { MODEL_PATHS(MODEL_PATH) CATALOGUE_PATHS(MODEL_PATH) PATH_COUNT };
#undef MODEL_PATH

#endif
