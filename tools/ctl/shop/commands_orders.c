/* Rows of the command table for orders and payments, and the leases and denials of those who order.
 * See table.h. In the order in which help and docs list them. */
#include "proto/record/order_text.h"
#include "tools/ctl/core/commands.h"
#include "tools/ctl/shipments/order_ship.h"

#define ORDER_COLUMNS                                                                              \
    "order_id=ORDER, sale_id=SALE, user_id=USER, status, amount:money, currency, "                 \
    "lines:ordered, created_at=CREATED, pay_by, "                                                  \
    "version, reference, refunded_amount:money=REFUNDED"
#define TOTAL_COLUMNS ", goods_amount:money=GOODS, extras:list, payment_pending, paid_with"
#define HELD_COLUMN   ", lines:held=HOLDS"
/* Lists have no room for them. */
#define TEXT_COLUMN(ID, name, size_max, format, by_buyers) ", " #name
#define LEASE_COLUMNS                                      "name=LEASE, owner, fencing_token=TOKEN, expires_at=EXPIRES"

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define LEASE_TOKEN \
    {"token", CTL_U64, "N", "fencing token from 'lease acquire'", .min = 1, .max = INT64_MAX, \
     .flags = CTL_REQUIRED}
#define LINE_OPTION(more_flags, about) \
    {"line", CTL_TEXT, "SKU[=UNITS]", about, .flags = (more_flags) | CTL_REPEATED, \
     .repeats_max = ORDER_LINES_MAX}
#define PRICE_OPTION(about) \
    {"price", CTL_TEXT, "SKU=AMOUNT", "in a catalogue sale: " about "; repeatable", .flags = CTL_REPEATED, \
     .repeats_max = ORDER_LINES_MAX}
#define ACCEPT_OUTDATED_OPTION \
    {"accept-outdated", CTL_FLAG, NULL, "confirm an order that may be outdated after 'persist accept-loss'"}
#define UNIT_OPTIONS \
    {"restock", CTL_FLAG, NULL, "put the units that the order gives back on sale again"}, \
    {"no-restock", CTL_FLAG, NULL, "write these units off"}, \
    {"shipped", CTL_FLAG, NULL, "take shipped units first, as for a return"}, \
    {"unshipped", CTL_FLAG, NULL, "take unshipped units first, as for a cancellation"}
#define EXTRA_OPTION(about) \
    {"extra", CTL_TEXT, "LABEL=AMOUNT", about, .flags = CTL_REPEATED, .repeats_max = EXTRAS_MAX}
/* clang-format on */

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"order get", "show an order",
     "Prints one order. Older orders that are no longer in the nodes' memory are read from\n"
     "PostgreSQL.\n"
     "\n"
     "LINES is what was ordered. HOLDS is what the order still has, after refunds, exchanges,\n"
     "cancellation or expiry. SHIPPED is the part of that which has left the shelf.\n"
     "\n"
     "AMOUNT is the total: GOODS, the sum of the order lines, plus EXTRAS. A paid order with\n"
     "REPLACED BY was exchanged and has given up its units. An order with PAID WITH was created\n"
     "by an exchange; the order that it names has the payment.",
     "holdfastctl order get 00000G0008041\n",
     OPERANDS(ORDER_OPERAND),
     READS(GET_ORDER, ORDER_COLUMNS ", replaces, replaced_by" ORDER_FURTHER_TEXTS(TEXT_COLUMN)
                      TOTAL_COLUMNS HELD_COLUMN ", exchanges_closed, goodwill_amount:money=GOODWILL"
                      ", lines:shipped=SHIPPED")},
    {"order payments", "show the payments and refunds of an order",
     "Lists the payments that were reported for an order and its refunds, with time, amount,\n"
     "reason and author. They are read from PostgreSQL.",
     "holdfastctl order payments 00000G0008041\n",
     OPERANDS(ORDER_OPERAND),
     .role = CTL_READER, .run = order_payments},
    {"order list", "list orders",
     "Lists orders, newest first. Older orders are read from PostgreSQL. If PostgreSQL\n"
     "is unavailable, the command lists the orders in the nodes' memory, reports that the list\n"
     "is incomplete and exits with status 3.\n"
     "\n"
     "At a terminal, the table shortens long lists of order lines.\n"
     "A warehouse credential can list orders with --sku or --unshipped, and does not see buyers,\n"
     "prices or texts.",
     "holdfastctl order list --sale launch --status pending_payment\n"
     "holdfastctl order list --user alice --from -30d --all\n"
     "holdfastctl order list --sku mug --unshipped\n",
     OPTIONS(
       {"sale", CTL_ID, "SALE", "only orders in this sale"},
       {"user", CTL_USER, "USER", "only orders of this user"},
       {"reference", CTL_ID, "TEXT", "only orders with this reference"},
       {"status", CTL_CHOICE, "STATUS", "only orders with these statuses, separated by commas",
        .choices = "pending_payment|paid|cancelled|expired|refund_due|refunded",
        .flags = CTL_REPEATED},
       {"from", CTL_TIME, "TIME",
        "only orders placed at or after this time: YYYY-MM-DD, yesterday, -24h or RFC 3339",
        .flags = CTL_PAST},
       {"to", CTL_TIME, "TIME", "only orders placed before this time", .flags = CTL_PAST},
       {"sku", CTL_ID, "SKU", "only orders that hold units of this SKU, also as a part of a kit"},
       {"unshipped", CTL_FLAG, NULL, "only paid orders with units left to ship; with --sku, of that SKU"},
       LIST_OPTIONS),
     .role = CTL_READER, .run = order_list, .asks = HOLDFAST__REQUEST__BODY_LIST_ORDERS,
     .columns = ORDER_COLUMNS TOTAL_COLUMNS ", replaced_by" HELD_COLUMN},
    {"order place", "place an order for a user",
     "Places an order and reserves its units until the payment deadline. Either all order\n"
     "lines are reserved or the order is refused.\n"
     "\n"
     "An order can have 16 order lines, or 100 in a catalogue sale. There, --price states the\n"
     "prices, and even an order that costs nothing must be confirmed with 'order pay'.",
     "holdfastctl order place launch --user alice --line phone-x\n"
     "holdfastctl order place launch --user alice --line phone-x=2 --idempotency-key cart-4711\n"
     "holdfastctl order place launch --user alice --line phone-x --extra Delivery=4.90\n"
     "holdfastctl order place shop --user alice --line mug=2 --price mug=12.90\n",
     OPERANDS(SALE_OPERAND), OPTIONS(
       {"user", CTL_USER, "USER", "the buyer", .flags = CTL_REQUIRED},
       LINE_OPTION(CTL_REQUIRED, "order line: a SKU and its quantity (default: 1); repeatable"),
       PRICE_OPTION("the price of one unit (such as 12.90; default: 0)"),
       {"reference", CTL_ID, "TEXT",
        "the shop's own identifier for the order, such as a cart number"},
       {"note", CTL_TEXT, "TEXT", "a note from the shop or the buyer"},
       EXTRA_OPTION("delivery, tax or a fee (such as 4.90); negative for a discount; repeatable")),
     .role = CTL_WRITER, .run = order_place_run},
    {"order pay", "record a payment for an order",
     "Records a payment as if the payment platform had reported it. Pass the payment id as\n"
     "--idempotency-key.\n"
     "\n"
     "If the id belongs to a payment shown by 'payment list', the full amount of that payment\n"
     "is applied to the order. This is refused if the payment was LATE for another order,\n"
     "because that order is waiting for the refund. With any other id, or without an id, a new\n"
     "payment is recorded. If a restore has lost the order, the command is refused, but a\n"
     "payment with an id, --amount and --currency is added to the list.\n"
     "\n"
     "A payment whose amount differs from the order total is refused and is not recorded. A\n"
     "payment after the deadline is handled according to the sale's late payment policy.\n"
     "With --accept-late, you can accept it nevertheless, even from the next sale's stock. That\n"
     "also works for an order that is refund_due, until the refund of its payment has begun.\n"
     "\n"
     "If the payment includes delivery, tax or a discount that the order does not have, pass\n"
     "all extras with --extra. They replace the extras of the order and change its total.",
     "holdfastctl order pay 00000G0008041 --idempotency-key evt-1\n"
     "holdfastctl order pay 00000G0008041 --amount 799.00 --currency EUR\n"
     "holdfastctl order pay 00000G0008041 --idempotency-key evt-2 --extra Delivery=4.90\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"amount", CTL_U64, "AMOUNT", "amount paid (such as 4.90); default: the order total",
        .max = INT64_MAX, .flags = CTL_MONEY},
       {"currency", CTL_TEXT, "CODE",
        "ISO 4217 currency code, such as EUR; required with --amount"},
       EXTRA_OPTION("an extra that was paid (such as 4.90); repeatable; '' for none"),
       {"accept-late", CTL_FLAG, NULL, "accept a late payment that the sale refuses"}),
     .role = CTL_WRITER, .run = order_pay_run},
    {"order cancel", "cancel an unpaid order",
     "Cancels an unpaid order and makes its units available again. With --line, only the\n"
     "specified units are cancelled.",
     "holdfastctl order cancel 00000G0008041\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       LINE_OPTION(0, "cancel only this SKU and quantity (default: 1); repeatable"),
       {"user", CTL_USER, "USER", "refuse unless the order belongs to this user"}),
     .role = CTL_WRITER, .run = order_cancel_run},
    {"order replace", "replace an unpaid order with a new one",
     "Atomically replaces an unpaid order with a new order, which can use the units that the\n"
     "old order reserved. The new order has its own id and payment deadline. If the new order\n"
     "is refused, the old order is unchanged.\n"
     "\n"
     "In a catalogue sale, a SKU keeps its price unless --price changes it. If the order has\n"
     "prices, each new SKU needs one.",
     "holdfastctl order replace 00000G0008041 --line phone-x --line case=2\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       LINE_OPTION(CTL_REQUIRED, "order line: a SKU and its quantity (default: 1); repeatable"),
       PRICE_OPTION("the price of one unit (such as 12.90)"),
       {"user", CTL_USER, "USER", "refuse unless the order belongs to this user"},
       {"reference", CTL_ID, "TEXT", "reference of the new order; default: same as the old order"},
       {"note", CTL_TEXT, "TEXT", "note of the new order; default: same as the old order"}),
     .role = CTL_WRITER, .run = order_replace_run},
    {"order exchange", "exchange the units of an order, or hand it to another user",
     "Atomically moves a paid or unpaid order to other units, to another user, or both. This\n"
     "creates a new order in the same sale, also after the sale has closed. If the new order\n"
     "is refused, the old order is unchanged.\n"
     "\n"
     "An unpaid order is cancelled, and the new order keeps its payment deadline. A paid order\n"
     "keeps its payment and gives up its units; the new order is paid and has the amount 0.\n"
     "\n"
     "If a paid order is exchanged for cheaper units, the difference is recorded as a refund.\n"
     "This command does not transfer money. It prints the amount that you must refund through\n"
     "your payment platform, unless you use the checkout service, which does that for you.\n"
     "More expensive units require --waive-difference.\n"
     "\n"
     "Unshipped units go on sale again. Shipped units require --restock or --no-restock, and\n"
     "a part of a partly shipped order line requires --shipped or --unshipped.\n"
     "\n"
     "--line lists all units of the new order. If it leaves out more SKUs or more units than\n"
     "it adds, name each SKU that is left out as SKU=0.\n"
     "\n"
     "After a hand-over, the previous owner has none of the order's units. If the new owner\n"
     "gets fewer, the others are refunded, which requires --restock or --no-restock.",
     "holdfastctl order exchange 00000G0008041 --line shirt-l\n"
     "holdfastctl order exchange 00000G0008041 --line shirt-l --line cap=2\n"
     "holdfastctl order exchange 00000G0008041 --user bob\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       LINE_OPTION(0, "a SKU of the new order and its quantity (default: 1); repeatable; "
                      "list every unit that it is to have"),
       PRICE_OPTION("the price of one unit of a new SKU; required if the order has prices"),
       {"user", CTL_USER, "USER", "hand the order to this user; default: its current owner"},
       {"waive-difference", CTL_FLAG, NULL, "accept more expensive units at no extra charge"},
       UNIT_OPTIONS,
       ACCEPT_OUTDATED_OPTION),
     .role = CTL_WRITER, .run = order_exchange_run},
    {"order extend", "extend the payment deadline of an order",
     "Moves the payment deadline of an unpaid order to a later time, at most one year from\n"
     "now. The units stay reserved until the new deadline. An expired order cannot be\n"
     "extended; place a new order instead.",
     "holdfastctl order extend 00000G0008041 --for 30m\n"
     "holdfastctl order extend 00000G0008041 --until +2h\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"for", CTL_DURATION, "TIME", "time to add to the current deadline", .min = 1,
        .max = DURATION_MS_MAX},
       {"until", CTL_TIME, "TIME", "new deadline: RFC 3339, or relative to now, such as +2h"}),
     .role = CTL_WRITER, .run = order_extend_run},
    {"order set", "change the details of an order, or close it to exchanges",
     "Changes the reference or the note of an order. The reference is the shop's own\n"
     "identifier for the order: 1 to 64 bytes of printable text. It does not have to be\n"
     "unique, and 'order list' can search for it. The note is free text. The sale page does\n"
     "not show it, but it is not private: the buyer can read it through the API.\n"
     "\n"
     "--extra replaces all extras of an unpaid order, such as delivery, tax and discounts, and\n"
     "changes its total. A discount has a negative amount.\n"
     "\n"
     "--exchanges closed stops the buyer from exchanging the order, for example because you\n"
     "are shipping it. Staff can still exchange it.",
     "holdfastctl order set 00000G0008041 --reference R-4711\n"
     "holdfastctl order set 00000G0008041 --note 'leave it with the neighbours'\n"
     "holdfastctl order set 00000G0008041 --extra Delivery=4.90 --extra 'Voucher=-5.00'\n"
     "holdfastctl order set 00000G0008041 --exchanges closed\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       {"reference", CTL_TEXT, "TEXT", "the shop's own identifier for the order; '' removes it"},
       {"note", CTL_TEXT, "TEXT", "a note from the shop or the buyer; '' removes it"},
       EXTRA_OPTION("an extra (such as 4.90); repeatable; replaces the current list; '' removes all"),
       {"exchanges", CTL_CHOICE, "STATE", "whether the buyer can exchange the order",
        .choices = "open|closed"}),
     .role = CTL_WRITER, .run = order_set_run},
    {"order ship", "record that the units of an order have left the shelf",
     "Records a shipment of all units that a paid order has left to ship, or of those given with\n"
     "--line. It lowers the SKUs' units on hand, and the buyer can no longer exchange the order.\n"
     "\n"
     "Run it before the parcel leaves. It is refused if the order no longer holds the units, if\n"
     "they have been shipped already, or if they are not on hand. While the cluster is on hold,\n"
     "it only records a parcel that has already left, with an idempotency key that begins with\n"
     "restore-.\n"
     "\n"
     "With --paid-before, an existing shop begins to report shipments: all orders paid before\n"
     "that time count as shipped, except rehearsals. An order that an exchange created counts\n"
     "from the exchange. No webhooks are sent. The command is refused if a SKU's units on hand\n"
     "would fall below 0. It works while the shop sells. If it is interrupted, run it again.\n"
     "\n"
     "Run 'order prune' first: it keeps an order until the import's event has left the outbox.\n"
     "All pruned orders count, so the time cannot precede them. They are read through\n"
     "--postgres-url, which a warehouse credential needs even if there are none. In a cluster\n"
     "without PostgreSQL, all orders that it has deleted count, whenever they were paid.",
     "holdfastctl order ship 00000G0008041\n"
     "holdfastctl order ship 00000G0008041 --line mug=2 --idempotency-key parcel-17\n"
     "holdfastctl order ship --paid-before '2026-12-24 06:00 +01:00' --dry-run\n",
     OPERANDS({"ORDER", CTL_ORDER, NULL, "order id; omit it with --paid-before"}), OPTIONS(
       LINE_OPTION(0, "ship only this SKU and quantity (default: 1); repeatable"),
       ACCEPT_OUTDATED_OPTION,
       {"paid-before", CTL_TIME, "TIME",
        "ship all orders paid before this time: YYYY-MM-DD, -24h, now or RFC 3339", .flags = CTL_PAST},
       {"dry-run", CTL_FLAG, NULL, "with --paid-before: check and count without changing anything"},
       POSTGRES_SERVERS),
     .role = CTL_WRITER, .severe = true, .severe_with = "paid-before", .run = order_ship_run},
    {"order unship", "correct a shipment that was recorded by mistake",
     "Marks the shipped units of an order as unshipped, or only those given with --line. They\n"
     "count as on hand again, and the order keeps them. For a return, use 'order refund'.",
     "holdfastctl order unship 00000G0008041\n"
     "holdfastctl order unship 00000G0008041 --line mug\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       LINE_OPTION(0, "correct only this SKU and quantity (default: 1); repeatable"),
       ACCEPT_OUTDATED_OPTION),
     .role = CTL_WRITER, .run = order_unship_run},
    {"order refund", "refund an order in full or in part",
     "Records a refund of everything that has not been refunded yet. For a partial refund,\n"
     "specify units with --line or an amount with --amount. The order keeps the status paid\n"
     "until it is fully refunded. Units are refunded less their share of any discounts.\n"
     "Delivery and other charges are refunded with the last unit, but not a fee that you kept.\n"
     "\n"
     "With both --line and --amount, the units are refunded for exactly that amount.\n"
     "\n"
     "Without --restock, the units are written off. Backorders, and unshipped units in a shop\n"
     "that records shipments, require --restock or --no-restock. A part of a partly shipped\n"
     "order line requires --shipped or --unshipped.\n"
     "\n"
     "After a refund that named no units, a refund of some units needs --amount. To avoid that,\n"
     "mark compensation and refunded delivery charges with --goodwill. An --amount without\n"
     "--line needs --additional if the payment platform may have reported the same refund.\n"
     "\n"
     "This command does not transfer money. It prints the amount that you must refund through\n"
     "your payment platform, unless you use the checkout service, which does that for you.\n"
     "That service pays nothing if the first word of --reason is 'manual'.",
     "holdfastctl order refund 00000G0008041 --restock --reason returned\n"
     "holdfastctl order refund 00000G0008041 --amount 20.00 --goodwill --reason scratch\n"
     "holdfastctl order refund 00000G0008041 --line phone-x=1 --no-restock\n",
     OPERANDS(ORDER_OPERAND), OPTIONS(
       LINE_OPTION(0, "refund only this SKU and quantity (default: 1); repeatable"),
       {"amount", CTL_U64, "AMOUNT", "refund only this amount (such as 4.90)",
        .max = INT64_MAX, .flags = CTL_MONEY},
       {"goodwill", CTL_FLAG, NULL, "this --amount pays for no units, as with compensation or a delivery charge"},
       {"additional", CTL_FLAG, NULL, "this --amount is not a refund that the payment platform has reported"},
       UNIT_OPTIONS,
       ACCEPT_OUTDATED_OPTION,
       REASON_OPTION),
     .role = CTL_WRITER, .run = order_refund_run},
    {"order prune", "delete old orders",
     "Deletes old orders from PostgreSQL, together with their order lines, payments and\n"
     "refunds. An order is deleted if it is finished, was placed and last changed longer ago\n"
     "than --older-than, and is no longer in the nodes' memory. The units and revenue of\n"
     "deleted orders are kept as totals, which 'audit' includes. Afterwards, no order from\n"
     "that period can be changed.\n"
     "\n"
     "Orders with a payment to refund are kept. Orders whose events are still in the outbox\n"
     "are also kept, so run 'outbox prune' first. If the shop records shipments, the period\n"
     "ends before the oldest paid order with unshipped units, and the exit status is 1.\n"
     "\n"
     "The command works in small batches while the cluster accepts orders. If it is\n"
     "interrupted, run it again.",
     "holdfastctl order prune --older-than 10y --dry-run\n"
     "holdfastctl order prune --older-than 10y --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("minimum age of the orders, such as 3650d or 10y"),
       {"dry-run", CTL_FLAG, NULL, "count the orders without deleting them"}),
     .role = CTL_OPERATOR, .severe = true, .run = order_prune},

    {"payment list", "list payments to refund",
     "Lists the payments that must be refunded. These payments arrived too late, had the wrong\n"
     "amount, were for an order that was cancelled or already paid, or matched no order.\n"
     "The checkout service refunds its own payments, or mails you if it cannot.\n"
     "\n"
     "A refund that failed at the payment platform is listed too, with the reason REFUND_FAILED.\n"
     "\n"
     "A payment with a review reason may have paid its order after all, or may be a failed refund\n"
     "that you have paid by other means. Check your own records before you refund it.",
     "holdfastctl payment list\n",
     OPTIONS(LIST_OPTIONS),
     READS(LIST_PAYMENTS,
           "payment_id=PAYMENT, amount:money, currency, refunded_amount:money=REFUNDED, reason, "
           "order_id=ORDER, received_at=RECEIVED, paid_at=SENT, unreadable, review_reason=REVIEW")},
    {"payment returned", "mark a payment as refunded",
     "Removes a payment from the list of payments to refund. If an order was waiting for this\n"
     "refund, its status becomes refunded. Repeating the command has no effect.\n"
     "\n"
     "This command does not transfer money. Refund the payment through your payment platform\n"
     "first. The checkout service does not refund a payment that you have marked.",
     "holdfastctl payment returned ch_81\n",
     OPERANDS({"PAYMENT", CTL_TEXT, NULL, "payment id", .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .run = payment_returned_run},
    {"payment refunded", "record a refund or chargeback at the payment platform",
     "Records how much of a payment the platform has refunded in total, like the event\n"
     "payment.refunded. Use it for an event that the platform will not send again, as after a\n"
     "restore. Repeating the command has no effect. It needs an admin credential.\n"
     "\n"
     "With --as-of, a later report can lower the total. Give it the --reason 'chargeback' for a\n"
     "won dispute, 'refund' for a failed refund that you still owe, or 'withdrawn' for a refund\n"
     "that the buyer is no longer to get.",
     "holdfastctl payment refunded ch_81 --order 00000G0008041 --total 5.00 --currency EUR --as-of now\n",
     OPERANDS({"PAYMENT", CTL_KEY, NULL, "payment id", .flags = CTL_REQUIRED}), OPTIONS(
       {"total", CTL_U64, "AMOUNT", "sum of all its refunds and chargebacks (such as 4.90)",
        .max = INT64_MAX, .flags = CTL_REQUIRED | CTL_MONEY},
       {"currency", CTL_TEXT, "CODE", "ISO 4217 currency code, such as EUR", .flags = CTL_REQUIRED},
       {"order", CTL_ORDER, "ORDER", "order that the payment was for (default: found by the payment id)"},
       {"as-of", CTL_TIME, "TIME", "when the total was valid; required for a total of 0"},
       REASON_OPTION),
     .role = CTL_WRITER, .run = payment_refunded_run},

    {"lease acquire", "acquire a lease (a named lock)",
     "Acquires a lease and prints its fencing token, a number that increases with each new\n"
     "holder. Pass the token to every system that you write to while you hold the lease, so\n"
     "that the system can reject writes with an older token.",
     "holdfastctl lease acquire nightly-report --owner worker-1 --ttl 5m\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "lease name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "name of the lease holder", .flags = CTL_REQUIRED},
       {"ttl", CTL_DURATION, "TIME", "time until the lease expires", .initial = "30s", .min = 1,
        .max = DURATION_MS_MAX}),
     .role = CTL_WRITER, .run = lease_acquire_run, .columns = LEASE_COLUMNS},
    {"lease renew", "extend a lease",
     "Extends a lease. Only the holder can renew it, using the token that 'lease acquire'\n"
     "printed.",
     "holdfastctl lease renew nightly-report --owner worker-1 --token 7 --ttl 5m\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "lease name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "name of the lease holder", .flags = CTL_REQUIRED},
       LEASE_TOKEN,
       {"ttl", CTL_DURATION, "TIME", "time from now until the lease expires",
        .initial = "30s", .min = 1,
        .max = DURATION_MS_MAX}),
     .role = CTL_WRITER, .run = lease_renew_run, .columns = LEASE_COLUMNS},
    {"lease release", "release a lease",
     "Releases a lease. Only the holder can release it, using the token that 'lease acquire'\n"
     "printed.",
     "holdfastctl lease release nightly-report --owner worker-1 --token 7\n",
     OPERANDS({"LEASE", CTL_ID, NULL, "lease name", .flags = CTL_REQUIRED}), OPTIONS(
       {"owner", CTL_ID, "NAME", "name of the lease holder", .flags = CTL_REQUIRED},
       LEASE_TOKEN),
     .role = CTL_WRITER, .run = lease_release_run, .columns = LEASE_COLUMNS},
    {"lease list", "list leases",
     "Lists the leases that are currently held.",
     "holdfastctl lease list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_LEASES, LEASE_COLUMNS)},

    {"denylist add", "block a user from ordering",
     "Refuses new orders from a user, permanently or until the time given with --until.\n"
     "Existing orders are not affected.",
     "holdfastctl denylist add mallory --reason 'many accounts' --until +30d --confirm mallory\n",
     OPERANDS(USER_OPERAND),
     OPTIONS(REASON_OPTION, {"until", CTL_TIME, "TIME",
        "when the block ends: RFC 3339 or +30d; default: never"}),
     .role = CTL_WRITER, .severe = true, .run = denylist_add},
    {"denylist remove", "allow a blocked user to order again",
     "Removes a user from the denylist.",
     "holdfastctl denylist remove mallory --confirm mallory\n",
     OPERANDS(USER_OPERAND), .role = CTL_WRITER, .severe = true, .run = denylist_remove},
    {"denylist list", "list blocked users and users with strikes",
     "Lists the users who are on the denylist or have strikes. A strike is an order that\n"
     "expired unpaid.",
     "holdfastctl denylist list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_DENIALS, "user_id=USER, denied, until, strikes, reason")},
};
/* clang-format on */
const struct ctl_table ctl_orders_commands = {rows, ARRAY_COUNT(rows)};
