/* sale_option_table: the scalar options of a sale, one row each.
 *
 * A row gives the option's member in the command, the view and the state, its limits and default, its JSON input, its
 * entry in the sale's history and its OpenAPI schema. A row of SALE_LATER_OPTIONS also gives its encoding in the command,
 * its JSON output, and its flag and column in holdfastctl. docs/internals/changing.md explains how to add one.
 *
 * kind:  FLAG, U32, U64, DURATION (ms), TIME (ms since 1970; 0: none), or WORD (an enum; early options only) */
#ifndef PROTO_SALE_OPTION_TABLE_H
#define PROTO_SALE_OPTION_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/limits.h"

/* clang-format off */

/* The options since format 5. Each is 0 by default, and is then absent from commands and responses. The member is also the
 * name in JSON, and `min` applies to values other than 0. The description serves OpenAPI and holdfastctl.
 *
 * Wire and storage values: a row keeps its position, new rows come last, and released limits never become stricter.
 *
 *     kind, member, flag, column heading, format, min, max, description */
#define SALE_LATER_OPTIONS(X) \
    X(DURATION, pending_payment_timeout_ms, "pending-payment-timeout", "PENDING PAYMENT TIMEOUT", 5, \
      1000, 60 * INT64_C(86400000), \
      "how long a pending payment can keep an order's units reserved, from 1 second to 60 days (default: off)") \
    X(DURATION, line_hold_ms, "line-hold", "LINE HOLD", 5, 1, 86400000, \
      "how long returned units are kept for the first entry of the waiting line, at most 24 hours (default: off)") \
    X(TIME, buyer_exchange_until, "buyer-exchange-until", "BUYER EXCHANGE UNTIL", 5, 1, TIME_MS_MAX, \
      "until when buyers can exchange their units for others at the same price, also after the sale (default: off)") \
    X(FLAG, free_orders_wait, "free-orders-wait", "FREE ORDERS WAIT", 6, 1, 1, \
      "an order that costs nothing waits for a payment like any other, so that delivery can be added (default: off)") \
    X(FLAG, catalogue, "catalogue", "CATALOGUE", 8, 1, 1, \
      "the sale offers every SKU at the prices that each order states, and need not end; set at creation (default: off)")

/* The options of formats 1 to 3; this list is closed. They are validated in this order. Their encoding (command_sale.c),
 * their JSON output (records.c) and their flags and columns (commands_sales.c) each have a released order of their own,
 * and are listed there.
 *
 *     kind, member, record and field in struct sale_terms, enum sale_term, name in JSON, flag, more of struct sale_option */
#define SALE_EARLY_OPTIONS(X) \
    X(TIME, eligibility_opens_ms, sale, eligibility_opens_ms, TERM_ELIGIBILITY_OPENS, \
      "eligibility_opens_at", "eligibility-opens", .needed = false) \
    X(TIME, eligibility_closes_ms, sale, eligibility_closes_ms, TERM_ELIGIBILITY_CLOSES, \
      "eligibility_closes_at", "eligibility-closes", .needed = false) \
    X(TIME, opens_ms, sale, opens_ms, TERM_OPENS, "opens_at", "opens", .needed = true) \
    X(TIME, closes_ms, sale, closes_ms, TERM_CLOSES, "closes_at", "closes", .needed = true) \
    X(DURATION, payment_timeout_ms, sale, payment_timeout_ms, TERM_PAYMENT_TIMEOUT, \
      "payment_timeout_ms", "payment-timeout", .min = 1, .max = DURATION_MS_MAX, .initial = 900000) \
    X(WORD, late_payment, sale, late_payment, TERM_LATE_PAYMENT, "late_payment", "late-payment", \
      .max = LATE_PAYMENT_ACCEPT_IF_AVAILABLE, .initial = LATE_PAYMENT_ACCEPT_IF_AVAILABLE, \
      .words = {"refund", "accept_if_available"}) \
    X(TIME, open_to_all_ms, more, open_to_all_ms, TERM_OPEN_TO_ALL, "open_to_all_at", "open-to-all", \
      .about = "the time from which everyone can order, with or without eligibility") \
    X(FLAG, eligibility_required, sale, eligibility_required, TERM_ELIGIBILITY_REQUIRED, \
      "eligibility_required", "eligibility-required", .about = "always true if there is an open_to_all_at") \
    X(WORD, granted_by, more, granted_by, TERM_GRANTED_BY, "eligibility_granted_by", "eligibility-granted-by", \
      .min = GRANTED_BY_USERS, .max = GRANTED_BY_MAX, .initial = GRANTED_BY_UNNAMED, .words = {"users", "shop"}, \
      .about = "users: users can also request their own eligibility; shop: only API keys and holdfastctl grant it. " \
               "Default: shop if there is an open_to_all_at, otherwise users") \
    X(U32, orders_per_user_max, sale, orders_per_user_max, TERM_ORDERS_PER_USER, \
      "orders_per_user_max", "orders-per-user", .min = 1, .max = UINT32_MAX, .initial = 1) \
    X(U32, units_per_user_max, sale, units_per_user_max, TERM_UNITS_PER_USER, \
      "units_per_user_max", "units-per-user", .max = UINT32_MAX) \
    X(U64, eligibility_limit, sale, eligibility_limit, TERM_ELIGIBILITY_LIMIT, \
      "eligibility_limit", "eligibility-limit", .max = STOCK_MAX) \
    X(U32, eligibility_ratio_permille, sale, eligibility_ratio_permille, TERM_ELIGIBILITY_RATIO, \
      "eligibility_ratio_permille", "eligibility-ratio-permille", .max = UINT32_MAX) \
    X(U32, strikes_max, sale, strikes_max, TERM_STRIKES, "strikes_max", "strikes", .max = UINT32_MAX) \
    X(DURATION, denial_ms, sale, denial_ms, TERM_DENIAL, "denial_ms", "denial", .max = DURATION_MS_MAX) \
    X(FLAG, draft, more, draft, TERM_DRAFT, "draft", "draft", \
      .about = "nobody can order, and only callers with an API key see the sale") \
    X(FLAG, rehearsal, more, rehearsal, TERM_REHEARSAL, "rehearsal", "rehearsal", \
      .about = "the sale is a test run and can be cleared") \
    X(FLAG, figures_hidden, more, figures_hidden, TERM_FIGURES_HIDDEN, "figures_hidden", "figures-hidden", \
      .about = "callers without an API key see whether units are left, not how many") \
    X(WORD, allocation, sale, allocation, TERM_ALLOCATION, "allocation", "allocation", \
      .max = ALLOCATION_MAX, .words = {"first_come", "line", "draw"}, .about = "how units are allocated") \
    X(DURATION, line_payment_timeout_ms, line, payment_timeout_ms, TERM_LINE_PAYMENT_TIMEOUT, \
      "line_payment_timeout_ms", "line-payment-timeout", .max = DURATION_MS_MAX, \
      .about = "the time to pay an order from the waiting line; 0: payment_timeout_ms") \
    X(TIME, draws_ms, line, draws_ms, TERM_DRAWS, "draws_at", "draws", .about = "for a draw: when entries close")

/* Both kinds of rows begin with the kind and the member. */
#define SALE_OPTIONS(X) SALE_EARLY_OPTIONS(X) SALE_LATER_OPTIONS(X)

/* The C type of each kind. */
#define SALE_TYPE_FLAG     bool
#define SALE_TYPE_WORD     uint8_t
#define SALE_TYPE_U32      uint32_t
#define SALE_TYPE_U64      uint64_t
#define SALE_TYPE_DURATION uint64_t
#define SALE_TYPE_TIME     int64_t

/* The members of a struct that has all options. */
#define SALE_OPTION_MEMBER(kind, member, ...) SALE_TYPE_##kind member;
#define SALE_OPTION_MEMBERS                   SALE_OPTIONS(SALE_OPTION_MEMBER)

/* The position of each later option, such as SALE_LATER_line_hold_ms. */
#define SALE_LATER_POSITION(kind, member, ...) SALE_LATER_##member,
enum { SALE_LATER_OPTIONS(SALE_LATER_POSITION) SALE_LATER_COUNT };
/* clang-format on */

#endif
