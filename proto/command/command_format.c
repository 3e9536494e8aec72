/* Which data format a command needs: one table, from which both the leader and the engine check.
 *
 * The leader answers STATUS_UNSUPPORTED to a request that needs a newer format. The engine answers RESULT_INVALID if such a
 * command is in the log nevertheless, as the recall of a row that was changed by hand can be. */
#include "proto/command/command_internal.h"
#include "proto/format.h"
#include "proto/format_rules.h"

/* Who checks a row. Released engines let some commands and fields pass, and their decisions are final. LEADER marks those. It
 * has no effect on a format after LENIENT_FORMAT_MAX, so the engine does check a new option of a sale. */
enum checker { BOTH, LEADER };
#define LENIENT_FORMAT_MAX 7u

#define IS(name)      (kind == COMMAND_##name)
#define RECALLED      (&c->order_recall.order)
#define IS_CART(body) command_lines_need_catalogue((body).lines, (body).lines_count)

/* A new field adds a row with BOTH, unless it is in one of the tables to which the first rows refer. */
/* clang-format off */
#define COMMAND_FORMATS(TABLE, FIELD) \
    /*    command              checker             the format that another table requires */ \
    TABLE(true,                kind_checker(kind), command_kind_format(kind)) \
    TABLE(IS(SALE_PUT),        LEADER,             command_sale_format(&c->sale_put)) \
    TABLE(IS(PAGE_SET),        LEADER,             sale_page_format(&c->page_set.page)) \
    TABLE(IS(ORDER_PLACE),     BOTH,               further_texts_format(c->order_place.texts)) \
    TABLE(IS(ORDER_REPLACE),   BOTH,               order_texts_format(c->order_replace.texts)) \
    TABLE(IS(ORDER_DESCRIBE),  BOTH,               order_texts_given_format(c->order_describe.given)) \
    TABLE(IS(ORDER_RECALL),    BOTH,               order_texts_format(RECALLED->texts)) \
    TABLE(IS(LIMITS_RAISE),    BOTH,               limits_format(&c->limits_raise)) \
    /*    command                checker format, if it has this */ \
    FIELD(true,                  BOTH,  10, c->omitted != 0) \
    FIELD(IS(ORDER_RECALL),      BOTH,  10, RECALLED->status != ORDER_NONE && RECALLED->has_platform_refund) \
    FIELD(true,                  BOTH,   9, command_has_recovery_fields(c)) \
    FIELD(IS(ORDER_EXCHANGE),    BOTH,   9, c->order_exchange.accept_outdated) \
    FIELD(IS(ORDER_REFUND),      BOTH,   9, c->order_refund.accept_outdated) \
    FIELD(IS(ORDER_EXCHANGE),    BOTH,   9, c->order_exchange.shipped_first) \
    FIELD(IS(ORDER_REFUND),      BOTH,   9, c->order_refund.shipped_first) \
    FIELD(IS(ORDER_RECALL),      BOTH,   9, command_recall_has_format_9(RECALLED)) \
    FIELD(IS(SKU_PUT),           BOTH,   9, c->sku_put.sets_floor) \
    FIELD(IS(STOCK_COUNT),       BOTH,   9, command_counts_shelf(c)) \
    FIELD(IS(PAYMENT_REPORT),    BOTH,   8, c->payment.accept_late) \
    FIELD(IS(ORDER_CANCEL),      BOTH,   8, IS_CART(c->order_cancel)) \
    FIELD(IS(ORDER_EXCHANGE),    BOTH,   8, IS_CART(c->order_exchange)) \
    FIELD(IS(ORDER_PLACE),       BOTH,   8, IS_CART(c->order_place)) \
    FIELD(IS(ORDER_REFUND),      BOTH,   8, IS_CART(c->order_refund)) \
    FIELD(IS(ORDER_REFUND),      BOTH,   8, c->order_refund.goodwill) \
    FIELD(IS(ORDER_RECALL),      BOTH,   8, RECALLED->goodwill_amount != 0 || RECALLED->strike_id != 0) \
    FIELD(IS(ORDER_REPLACE),     BOTH,   8, IS_CART(c->order_replace)) \
    FIELD(IS(ORDER_RECALL),      BOTH,   8, RECALLED->lines_count > OFFERED_LINES_MAX) \
    FIELD(IS(ORDER_DESCRIBE),    BOTH,   6, c->order_describe.sets_exchanges) \
    FIELD(IS(ORDER_RECALL),      BOTH,   6, RECALLED->status != ORDER_NONE && RECALLED->exchanges_closed) \
    FIELD(IS(ORDER_RECALL),      BOTH,   6, RECALLED->extras_version != 0) \
    FIELD(IS(ORDER_REFUND),      BOTH,   6, command_refund_states_both(c)) \
    FIELD(IS(PAYMENT_REPORT),    LEADER, 6, c->payment.has_extras && c->payment.order_version != 0) \
    FIELD(IS(ORDER_DESCRIBE),    BOTH,   5, c->order_describe.sets_extras) \
    FIELD(IS(ORDER_PLACE),       BOTH,   5, c->order_place.extras.count > 0) \
    FIELD(IS(ORDER_RECALL),      BOTH,   5, command_recall_has_format_5(RECALLED)) \
    FIELD(IS(PAYMENT_REPORT),    LEADER, 5, c->payment.has_extras) \
    FIELD(IS(SKU_PUT),           BOTH,   5, c->sku_put.parts.count > 0) \
    FIELD(true,                  LEADER, 4, author_is_known(&c->author)) \
    FIELD(IS(ORDER_RECALL),      LEADER, 3, command_recall_is_newer(RECALLED)) \
    FIELD(IS(PAYMENT_REFUNDED),  LEADER, 3, c->payment_refunded.as_of_ms != 0) \
    FIELD(true,                  LEADER, 3, c->if_version != 0) \
    FIELD(IS(ELIGIBILITY_GRANT), LEADER, 2, c->eligibility.use_by_ms != 0) \
    FIELD(IS(ORDER_CANCEL),      LEADER, 2, c->order_cancel.lines_count > 0) \
    FIELD(IS(ORDER_PLACE),       BOTH,   2, command_place_is_newer(c)) \
    FIELD(IS(ORDER_REFUND),      LEADER, 2, is_partial_refund(c)) \
    FIELD(IS(SKU_PUT),           LEADER, 2, c->sku_put.sets_low_units) \
    FIELD(true,                  LEADER, 2, c->claims_version != 0) \
    FIELD(true,                  LEADER, 2, command_by(c).len > 0) \
    FIELD(true,                  LEADER, 2, !command_has_plain_ids(c)) /* last, because it encodes the command */
/* clang-format on */

static enum checker kind_checker(enum command_kind kind)
{
    switch ((int)kind) { /* an int: the list is final */
    case COMMAND_INIT:   /* these two put their own format in force */
    case COMMAND_FORMAT_RAISE:
    case COMMAND_STOCK_COUNT:
    case COMMAND_ORDER_REPLACE:
    case COMMAND_PAYMENT_REPORT:
    case COMMAND_PAYMENT_RETURNED:
    case COMMAND_SALE_CLEAR:
    case COMMAND_SALE_DRAW:
    case COMMAND_LINE_ENTER:
    case COMMAND_LINE_LEAVE:
    case COMMAND_NOTE:
    case COMMAND_CREDENTIAL_REVOKE:
    case COMMAND_AUTHOR_ERASE:
    case COMMAND_PAGE_SET:
        return LEADER;
    default:
        return BOTH;
    }
}

/* A plain order is spared the call. command_place_is_newer covers the reference. */
static uint32_t further_texts_format(const struct str texts[static ORDER_TEXT_COUNT])
{
    return order_texts_more(texts) ? order_texts_format(texts) : FORMAT_INITIAL;
}

static uint32_t limits_format(const struct command_limits *raised)
{
    return raised->events_max != 0 ? rule_format(RULE_EVENTS_MAX_CAN_GROW) : FORMAT_INITIAL;
}

static bool is_checked(enum checker checker, uint32_t format, bool is_engine)
{
    return !is_engine || checker == BOTH || format > LENIENT_FORMAT_MAX;
}

/* The table is inlined, so that the compiler chooses the rows of an order. */
#define FORMAT_INLINE static inline __attribute__((always_inline))

/* The highest of `needed` and the formats of the command's rows. A field that cannot raise it is not read. */
FORMAT_INLINE uint32_t format_needed(const struct command *c, enum command_kind kind,
                                     uint32_t needed, bool is_engine)
{
#define FIELD(is_command, checker, format, is_used)                                                \
    if (is_command) {                                                                              \
        uint32_t since = (format);                                                                 \
        if (since > needed && is_checked(checker, since, is_engine) && (is_used)) {                \
            needed = since;                                                                        \
        }                                                                                          \
    }
#define TABLE(is_command, checker, format) FIELD(is_command, checker, format, true)
    COMMAND_FORMATS(TABLE, FIELD)
#undef TABLE
#undef FIELD
    return needed;
}

FORMAT_INLINE bool fits(const struct command *c, uint32_t format, bool is_engine)
{
    if (c->kind == COMMAND_ORDER_PLACE) {
        return format_needed(c, COMMAND_ORDER_PLACE, format, is_engine) == format;
    }
    return format_needed(c, c->kind, format, is_engine) == format;
}

uint32_t command_format(const struct command *c)
{
    return format_needed(c, c->kind, FORMAT_INITIAL, false);
}

bool command_can_be_proposed(const struct command *c, uint32_t format)
{
    return fits(c, format, false);
}

bool command_can_be_applied(const struct command *c, uint32_t format)
{
    return fits(c, format, true);
}
