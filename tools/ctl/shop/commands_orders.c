/* Rows of the command table for orders and payments, and the leases and denials of those who order.
 * See table.h. In the order in which help and docs list them. */
#include "proto/record/order_text.h"
#include "tools/ctl/core/commands.h"

#define ORDER_COLUMNS                                                                              \
    "id=ORDER, sale, user, status, amount:money, currency, lines, created_at=CREATED, pay_by, "    \
    "version, reference, refunded_amount:money=REFUNDED"
/* Lists have no room for them. */
#define TEXT_COLUMN(ID, name, size_max, format, by_buyers) ", " #name
#define LEASE_COLUMNS                                      "name=LEASE, owner, token, expires_at=EXPIRES"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define LEASE_TOKEN \
    {"token", CTL_U64, "N", "the fencing token that acquire printed", .min = 1, .max = INT64_MAX, \
     .flags = CTL_REQUIRED}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"order get", "show an order", "Prints one order, however old it is: past ones are read from PostgreSQL.",
     "holdfastctl order get 00000G0008041\n",
     OPERANDS(ORDER_OPERAND),
     READS(GET_ORDER, ORDER_COLUMNS ", replaces, replaced_by" ORDER_FURTHER_TEXTS(TEXT_COLUMN))},
    {"order payments", "show what was paid for an order, and refunded",
     "Prints the payments that were reported for the order, and its refunds: when, how much, why, and by whom.\nThey are read from PostgreSQL.",
     "holdfastctl order payments 00000G0008041\n",
     OPERANDS(ORDER_OPERAND),
     .role = CTL_READER, .run = order_payments},
    {"order list", "list orders",
     "Prints orders, newest first, also those of past sales, which are read from PostgreSQL. While that is\n"
     "away the command prints what the nodes have in memory, says so, and ends with exit status 3.",
     "holdfastctl order list --sale launch --status pending_payment\n"
     "holdfastctl order list --user alice --from 2026-11-01T00:00:00Z --all\n",
     OPTIONS(
       {"sale", CTL_ID, "SALE", "only of this sale"},
       {"user", CTL_USER, "USER", "only of this user"},
       {"reference", CTL_ID, "TEXT", "only with this reference"},
       {"status", CTL_CHOICE, "STATUS", "only in this status, or in several: paid,refunded",
        .choices = "pending_payment|paid|cancelled|expired|refund_due|refunded",
        .flags = CTL_REPEATED},
       {"from", CTL_TIME, "TIME", "placed at or after: 2026-11-11, yesterday, -24h or RFC 3339",
        .flags = CTL_PAST},
       {"to", CTL_TIME, "TIME", "placed before", .flags = CTL_PAST},
       LIST_OPTIONS),
     .role = CTL_READER, .run = order_list, .asks = HOLDFAST__REQUEST__BODY_LIST_ORDERS,
     .columns = ORDER_COLUMNS},
    {"order place", "place an order for a user",
     "Reserves all lines or none. The order holds its units until its payment deadline.",
     "holdfastctl order place launch --user alice --line phone-x\n"
     "holdfastctl order place launch --user alice --line phone-x=2 --idempotency-key cart-4711\n",
     OPERANDS(SALE_OPERAND), OPTIONS(
       {"user", CTL_USER, "USER", "who buys", .flags = CTL_REQUIRED},
       {"line", CTL_TEXT, "SKU[=UNITS]", "a SKU and its quantity (1); may be repeated",
        .flags = CTL_REQUIRED | CTL_REPEATED},
       {"reference", CTL_ID, "TEXT", "the shop's own name for the order, such as a cart's number"},
       {"note", CTL_TEXT, "TEXT", "what shop or buyer want to say about it"}),
     .role = CTL_WRITER, .run = order_place_run},
    {"order pay", "report a payment",
     "Applies a payment as the payment platform would report it; --idempotency-key is the payment's id.\n"
     "With the id of a payment that 'payment list' shows, all of that money pays the order; not if its reason\n"
     "is LATE: another order waits for its refund then. With any other id, or none, new money is recorded.\n"
     "Another amount than the order costs is refused, and not recorded. A payment after the deadline is\n"
     "settled as the sale's late payment policy says.",
     "holdfastctl order pay 00000G0008041 --idempotency-key evt-1\n"
     "holdfastctl order pay 00000G0008041 --amount 79900 --currency EUR\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"amount", CTL_U64, "N", "the amount paid, in minor units; default: the order's amount",
        .max = INT64_MAX},
       {"currency", CTL_TEXT, "CODE", "with --amount: ISO 4217, such as EUR"}),
     .role = CTL_WRITER, .run = order_pay_run},
    {"order cancel", "cancel an unpaid order", "Its units go back on sale.",
     "holdfastctl order cancel 00000G0008041\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"line", CTL_TEXT, "SKU[=UNITS]", "take back these units (1) only; may be repeated",
        .flags = CTL_REPEATED},
       {"user", CTL_USER, "USER", "refuse unless the order belongs to this user"}),
     .role = CTL_WRITER, .run = order_cancel_run},
    {"order replace", "order something else instead of an unpaid order",
     "The new order takes the place of the old one in one step: units that the old one holds are free for\nit. If it is refused, the old order stays as it is. The new order has an id and a payment deadline of\nits own.",
     "holdfastctl order replace 00000G0008041 --line phone-x --line case=2\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"line", CTL_TEXT, "SKU[=UNITS]", "a SKU and its quantity (1); may be repeated",
        .flags = CTL_REQUIRED | CTL_REPEATED},
       {"user", CTL_USER, "USER", "refuse unless the order belongs to this user"},
       {"reference", CTL_ID, "TEXT", "its reference; default: that of the old order"},
       {"note", CTL_TEXT, "TEXT", "its note; default: that of the old order"}),
     .role = CTL_WRITER, .run = order_replace_run},
    {"order extend", "give more time to pay for an order",
     "Moves the payment deadline of an unpaid order to a later time, at most a year from now; the order holds\nits units until then. An order that has expired cannot be extended: place a new one.",
     "holdfastctl order extend 00000G0008041 --for 30m\n"
     "holdfastctl order extend 00000G0008041 --until 2030-12-24T18:00:00Z\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"for", CTL_DURATION, "TIME", "so much longer than the present deadline", .min = 1,
        .max = DURATION_MS_MAX},
       {"until", CTL_TIME, "TIME", "the new deadline: RFC 3339, or +2h from now"}),
     .role = CTL_WRITER, .run = order_extend_run},
    {"order set", "change what is written about an order",
     "The reference is the shop's own name for the order: 1 to 64 bytes of visible text. order list finds\norders by it, and several can have the same one. The note is for people: shop and buyer see it.",
     "holdfastctl order set 00000G0008041 --reference R-2026-4711\n"
     "holdfastctl order set 00000G0008041 --note 'leave it with the neighbours'\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"reference", CTL_TEXT, "TEXT", "the shop's own name for the order; '' removes it"},
       {"note", CTL_TEXT, "TEXT", "what shop or buyer want to say about it; '' removes it"}),
     .role = CTL_WRITER, .run = order_set_run},
    {"order refund", "refund an order, or a part of it",
     "Refunds all that is left of the order, or the units of --line, or --amount of its money. The order\nstays paid until everything is refunded. --restock puts the units back on sale. Moving the money is the\npayment platform's job: the answer says how much.",
     "holdfastctl order refund 00000G0008041 --restock --reason returned\n"
     "holdfastctl order refund 00000G0008041 --line phone-x=1\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"line", CTL_TEXT, "SKU[=UNITS]", "refund these units (1) only; may be repeated",
        .flags = CTL_REPEATED},
       {"amount", CTL_U64, "N", "refund this much money only, in minor units", .min = 1,
        .max = INT64_MAX},
       {"restock", CTL_FLAG, NULL, "put the units back on sale"},
       REASON_OPTION),
     .role = CTL_WRITER, .run = order_refund_run},
    {"order prune", "delete old orders",
     "Deletes orders from PostgreSQL, with their lines, payments and refunds, that were placed and last changed longer\n"
     "ago than this, are over, and are no longer in the nodes' memory. Orders with money to return stay, and so\n"
     "do those whose events are still in the outbox: prune that first. What they sold and took is kept as sums,\n"
     "which audit counts. Orders of that time can no longer be changed. Works in small\n"
     "batches while orders continue; if it was interrupted, run it again.",
     "holdfastctl order prune --older-than 10y --dry-run\n"
     "holdfastctl order prune --older-than 10y --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("only orders of this age, such as 3650d or 10y"),
       {"dry-run", CTL_FLAG, NULL, "show the number of orders, and change nothing"}),
     .role = CTL_OPERATOR, .severe = true, .run = order_prune},

    {"payment list", "list payments to return",
     "Prints the payments whose money must go back: it came too late, with another amount, for an order that\nwas cancelled or paid already, or for none.",
     "holdfastctl payment list\n",
     OPTIONS(LIST_OPTIONS),
     READS(LIST_PAYMENTS,
           "payment_id=PAYMENT, amount:money, currency, refunded_amount:money=BACK, reason, "
           "order_id=ORDER, received_at=RECEIVED, paid_at=SENT, unreadable")},
    {"payment returned", "say that a payment's money was returned",
     "Takes the payment off the list. An order that waited for this refund is refunded then. Moving the money\nis the payment platform's job: do it first. Saying it again changes nothing.",
     "holdfastctl payment returned ch_81\n",
     OPERANDS({"PAYMENT", CTL_TEXT, NULL, "the payment's id", .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .run = payment_returned_run},

    {"lease acquire", "take a named lock",
     "Prints a fencing token that grows with each new holder. Pass it to every system that you write to\nunder this lock, so that it can refuse an older token.",
     "holdfastctl lease acquire nightly-report --owner worker-1 --ttl 5m\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "the lease's name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "the holder of the lease", .flags = CTL_REQUIRED},
       {"ttl", CTL_DURATION, "TIME", "how long", .initial = "30s", .min = 1,
        .max = DURATION_MS_MAX}),
     .role = CTL_WRITER, .run = lease_acquire_run, .columns = LEASE_COLUMNS},
    {"lease renew", "keep a named lock longer", "Only the holder can do this, with the token that acquire printed.",
     "holdfastctl lease renew nightly-report --owner worker-1 --token 7 --ttl 5m\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "the lease's name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "the holder of the lease", .flags = CTL_REQUIRED},
       LEASE_TOKEN,
       {"ttl", CTL_DURATION, "TIME", "how long from now", .initial = "30s", .min = 1,
        .max = DURATION_MS_MAX}),
     .role = CTL_WRITER, .run = lease_renew_run, .columns = LEASE_COLUMNS},
    {"lease release", "release a named lock", "Only the holder can do this, with the token that acquire printed.",
     "holdfastctl lease release nightly-report --owner worker-1 --token 7\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "the lease's name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "the holder of the lease", .flags = CTL_REQUIRED},
       LEASE_TOKEN),
     .role = CTL_WRITER, .run = lease_release_run, .columns = LEASE_COLUMNS},
    {"lease list", "list leases", "Prints the leases that are held.", "holdfastctl lease list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_LEASES, LEASE_COLUMNS)},

    {"denylist add", "deny a user",
     "The user's new orders are refused, forever or until a time. Existing orders stay.",
     "holdfastctl denylist add mallory --reason 'many accounts' --until +30d --confirm mallory\n",
     OPERANDS(USER_OPERAND),
     OPTIONS(REASON_OPTION, {"until", CTL_TIME, "TIME", "RFC 3339 or +30d; default: forever"}),
     .role = CTL_WRITER, .severe = true, .run = denylist_add},
    {"denylist remove", "let a user buy again", "Ends a denial.",
     "holdfastctl denylist remove mallory --confirm mallory\n",
     OPERANDS(USER_OPERAND), .role = CTL_WRITER, .severe = true, .run = denylist_remove},
    {"denylist list", "list denied users", "Prints users with a denial or strikes.",
     "holdfastctl denylist list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_DENIALS, "user, denied, until, strikes, reason")},
};
/* clang-format on */
const struct ctl_table ctl_orders_commands = {rows, ARRAY_COUNT(rows)};
