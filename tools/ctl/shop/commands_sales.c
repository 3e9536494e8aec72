/* Rows of the command table for sales, and the right to order in them.
 * See table.h. In the order in which help and docs list them. */
#include "proto/record/sale_option_table.h"
#include "tools/ctl/core/commands.h"
#include "tools/ctl/shop/sale_list.h"

/* The flag, the choice of --reset and the column of each of SALE_LATER_OPTIONS. */
/* clang-format off */
#define LATER_OPTION(kind, member, flag, heading, format, low, high, about) {flag, OPTION_##kind(about, high)},
#define OPTION_FLAG(about, high)     CTL_FLAG, NULL, about
#define OPTION_U32(about, high)      CTL_U64, "N", about, .max = (high)
#define OPTION_U64(about, high)      CTL_U64, "N", about, .max = (high)
#define OPTION_DURATION(about, high) CTL_DURATION, "TIME", about, .max = (high)
#define OPTION_TIME(about, high)     CTL_TIME, "TIME", about
#define LATER_RESET(kind, member, flag, ...) "|" flag
#define LATER_COLUMN(kind, member, flag, heading, ...) ", " #member COLUMN_##kind "=" heading
#define COLUMN_FLAG
#define COLUMN_U32
#define COLUMN_U64
#define COLUMN_DURATION ":time"
#define COLUMN_TIME
/* clang-format on */

static const char list_columns[] =
    "id=SALE, title, phase, sold_out, opens_at=OPENS, closes_at=CLOSES, orders_placed:net=PLACED, "
    "orders_paid:net=PAID, orders_expired=EXPIRED, version";

/* Programs read them by their place: a new one comes last. */
static const char one_columns[] =
    "id=SALE, title, phase, sold_out, eligibility_opens_at=ELIGIBILITY OPENS, "
    "eligibility_closes_at=ELIGIBILITY CLOSES, opens_at=OPENS, closes_at=CLOSES, "
    "payment_timeout_ms:time=PAYMENT TIMEOUT, late_payment, eligibility_required, "
    "eligibilities_granted, eligibility_limit, eligibility_ratio_permille, "
    "orders_per_user_max=ORDERS PER USER, units_per_user_max=UNITS PER USER, strikes_max=STRIKES, "
    "denial_ms:time=DENIAL, currency, offers, orders_placed:net, orders_paid:net, "
    "orders_expired, orders_cancelled:net, version, open_to_all_at=OPEN TO ALL, draft, rehearsal, "
    "figures_hidden, "
    "allocation, line_payment_timeout_ms:time=LINE PAYMENT TIMEOUT, waiting=WAITING IN LINE, "
    "draws_at=DRAWS, draw_source, token_claims, changed_at=CHANGED, changed_by, "
    "eligibility_granted_by, offers:parts=MADE OF PARTS" SALE_LATER_OPTIONS(LATER_COLUMN);

static const char page_columns[] =
    "shop, description, picture_url, picture_text, logo_url, "
    "accent, home_url, help_url, returns_url, "
    "terms_url, privacy_url, imprint_url, price_note, language, robots";

#define ELIGIBILITY_COLUMNS                                                                        \
    "sale_id=SALE, user_id=USER, granted, granted_at=SINCE, orders, units, use_by"
#define ENTRY_COLUMNS                                                                              \
    "user_id=USER, state, sku, quantity, people_ahead, units_ahead, entered_at=SINCE, "            \
    "order_id=ORDER, entry_id=ENTRY"

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"sale put", "create or update a sale",
     "Creates a sale or updates an existing one. A new sale requires at least one offer, a\n"
     "currency, an opening time and a closing time. Times can be relative to the cluster's\n"
     "clock, such as now, +10s or -5m.\n"
     "\n"
     "A catalogue sale (--catalogue) offers every SKU at the prices that each order states. It\n"
     "requires only a currency, opens immediately and need not end. It has no offers,\n"
     "eligibility, waiting line, strikes or limits per user.\n"
     "\n"
     "With --file, the definition is read from a JSON file with the fields of PUT\n"
     "/v1/sales/{id}. The output of 'sale get -o json' is also accepted. Flags override the\n"
     "file.\n"
     "\n"
     "If the cluster feeds the checkout service, a sale's first free offer needs\n"
     "--free-orders-wait, or --reset free-orders-wait if free orders need no address and no\n"
     "delivery charge.\n"
     "\n"
     "A closed sale accepts these changes without being reopened: --late-payment refund, an\n"
     "earlier or reset --buyer-exchange-until, and an earlier --closes.\n"
     "\n"
     "An update normally changes only the fields and offers that you specify. However, if the\n"
     "flags and the file together specify everything that a new sale requires, they are\n"
     "treated as a complete definition: offers that are not listed are removed, and fields\n"
     "that the file omits are reset to their defaults.",
     "holdfastctl sale put launch --currency EUR --offer phone-x=799.00,max=2 --opens now --closes +1h\n"
     "holdfastctl sale put launch --offer phone-x=699.00\n"
     "holdfastctl sale put launch --file launch.json --expected-version 3\n"
     "holdfastctl sale put shop --catalogue --currency EUR\n",
     OPERANDS(SALE_OPERAND), OPTIONS(
       {"file", CTL_FILE, "FILE", "read the definition from a JSON file, or - for standard input"},
       {"title", CTL_TEXT, "TEXT", "display title", .max = TITLE_SIZE_MAX},
       {"currency", CTL_TEXT, "CODE", "ISO 4217 currency code, such as EUR"},
       {"offer", CTL_TEXT, "SKU=PRICE[,max=N][,oversell=N]",
        "SKU and price (such as 149.00); max: units per order; oversell: units "
        "beyond stock; repeatable", .flags = CTL_REPEATED, .repeats_max = SALE_OFFERS_MAX},
       {"draft", CTL_FLAG, NULL,
        "accept no orders and show the sale only to API keys; --reset draft publishes it"},
       {"rehearsal", CTL_FLAG, NULL,
        "make the sale a test run: its events are marked, and 'sale clear' undoes it"},
       {"figures-hidden", CTL_FLAG, NULL,
        "show the public whether units are left, but not how many"},
       {"remove-offer", CTL_ID, "SKU", "remove the offer for this SKU; repeatable",
        .flags = CTL_REPEATED},
       {"reset", CTL_CHOICE, "FIELD", "reset a field to its default; repeatable",
        .choices = "title|eligibility-window|eligibility-required|open-to-all|draft|rehearsal|"
                   "figures-hidden|token-claims|eligibility-granted-by" SALE_LATER_OPTIONS(LATER_RESET),
        .flags = CTL_REPEATED},
       {"opens", CTL_TIME, "TIME", "opening time: RFC 3339, now or +10s"},
       {"closes", CTL_TIME, "TIME", "closing time"},
       {"eligibility-opens", CTL_TIME, "TIME",
        "start of the period in which eligibilities are granted"},
       {"eligibility-closes", CTL_TIME, "TIME",
        "end of the period in which eligibilities are granted"},
       {"eligibility-required", CTL_FLAG, NULL,
        "only eligible users can order (implied by --open-to-all)"},
       {"open-to-all", CTL_TIME, "TIME",
        "time from which all users can order, with or without an eligibility"},
       {"eligibility-granted-by", CTL_CHOICE, "WHO",
        "whether users can request an eligibility or only the shop grants it (default: users; "
        "shop with --open-to-all)", .choices = "users|shop"},
       {"eligibility-limit", CTL_U64, "N", "maximum number of eligibilities; 0: no limit",
        .max = STOCK_MAX},
       {"eligibility-ratio-permille", CTL_U64, "N",
        "maximum number of eligibilities per 1000 units on offer; 0: no limit", .max = UINT32_MAX},
       {"orders-per-user", CTL_U64, "N",
        "maximum number of pending or paid orders per user (default: 1)", .min = 1,
        .max = UINT32_MAX},
       {"units-per-user", CTL_U64, "N",
        "maximum number of units per user, over all orders; 0: no limit", .max = UINT32_MAX},
       {"payment-timeout", CTL_DURATION, "TIME",
        "how long an unpaid order reserves its units (default: 15m)",
        .min = 1, .max = DURATION_MS_MAX},
       {"late-payment", CTL_CHOICE, "POLICY",
        "how to handle a payment after the deadline (default: accept_if_available)",
        .choices = "refund|accept_if_available"},
       {"strikes", CTL_U64, "N",
        "add a user to the denylist after N orders expire unpaid; 0: never", .max = UINT32_MAX},
       {"denial", CTL_DURATION, "TIME", "how long such a user stays on the denylist; 0s: forever",
        .max = DURATION_MS_MAX},
       {"allocation", CTL_CHOICE, "HOW",
        "allocate units by order time, by waiting line or by draw (default: first_come)",
        .choices = "first_come|line|draw"},
       {"line-payment-timeout", CTL_DURATION, "TIME",
        "payment timeout for orders from the waiting line; 0s: same as --payment-timeout",
        .max = DURATION_MS_MAX},
       {"draws", CTL_TIME, "TIME", "for a draw: the time at which entries close"},
       {"draw-source", CTL_TEXT, "TEXT",
        "for a draw: describes the public value, unknown until entries close, that ranks them",
        .min = 1,
        .max = DRAW_TEXT_SIZE_MAX},
       {"token-claim", CTL_TEXT, "NAME[=AGE]",
        "claim required in user tokens, with an optional maximum age, such as captcha_at=10m; "
        "repeatable; replaces the current list", .flags = CTL_REPEATED, .repeats_max = SALE_CLAIMS_MAX},
       SALE_LATER_OPTIONS(LATER_OPTION)
       EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sale_put_run},
    {"sale get", "show a sale",
     "Prints the definition, the current phase and the statistics of a sale.\n"
     "\n"
     "The tables of sales count an order once, however often it was replaced, exchanged or\n"
     "handed over. -o json and -o plain count each new order.",
     "holdfastctl sale get launch\n",
     OPERANDS(SALE_OPERAND), READS(GET_SALE, one_columns)},
    {"sale list", "list sales",
     "Lists all sales with their current phase and statistics.",
     "holdfastctl sale list\n"
     "holdfastctl sale list --phase open,paused\n",
     OPTIONS(LIST_OPTIONS,
             {"phase", CTL_TEXT, "PHASES", "only sales in these phases, separated by commas", .max = 128}),
     .role = CTL_READER, .run = sale_list_run, .asks = HOLDFAST__REQUEST__BODY_LIST_SALES,
     .columns = list_columns},
    {"sale pause", "pause a sale",
     "Refuses new orders with SALE_PAUSED until you run 'sale resume'. Existing orders can\n"
     "still be paid, and they still expire.",
     "holdfastctl sale pause launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .run = sale_pause},
    {"sale resume", "resume a paused sale",
     "Ends the pause, so that the sale accepts orders again.",
     "holdfastctl sale resume launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .run = sale_resume},
    {"sale close", "close a sale",
     "Refuses new orders. Orders that are awaiting payment can still be paid. You can undo\n"
     "this with 'sale reopen', by default for 24 hours.",
     "holdfastctl sale close launch --confirm launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .severe = true,
     .run = sale_close},
    {"sale reopen", "reopen a closed sale",
     "Reopens a sale that was closed or has reached its closing time. If the closing time has\n"
     "passed, set a new one with --closes. Per-user limits and eligibilities continue to\n"
     "apply.\n"
     "\n"
     "A sale can be reopened until the cluster discards its per-user data, by default 24 hours\n"
     "after the sale ends. After that, choose a new ID for the next sale. A catalogue sale can\n"
     "be reopened at any time.",
     "holdfastctl sale reopen launch --closes +2h\n",
     OPERANDS(SALE_OPERAND),
     OPTIONS({"closes", CTL_TIME, "TIME", "new closing time; default: unchanged"}, EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sale_reopen},
    {"sale clear", "reset a rehearsal",
     "Pauses a rehearsal, cancels and refunds all its orders, returns their units to stock,\n"
     "removes its eligibilities and strikes, and resets its statistics. The idempotency keys\n"
     "of its orders can be used again, but payment ids cannot.\n"
     "\n"
     "You can then repeat the rehearsal. To turn it into the real sale, run 'sale put' with\n"
     "--reset rehearsal and then 'sale resume'.\n"
     "\n"
     "A rehearsal can be cleared until the cluster discards its per-user data, by default 24\n"
     "hours after the sale ends.",
     "holdfastctl sale clear dress-rehearsal --confirm dress-rehearsal\n",
     OPERANDS(SALE_OPERAND), .role = CTL_WRITER, .severe = true, .run = sale_clear_run},
    {"sale changes", "show the change history of a sale",
     "Lists the changes to a sale and its offers, newest first, with the author and the old\n"
     "and new value of each field. The history is read from PostgreSQL.",
     "holdfastctl sale changes launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(LIST_OPTIONS),
     READS(LIST_SALE_CHANGES, "changed_at=WHEN, version, by, sku, fields=CHANGE")},
    {"sale prune", "delete old entries from the history of sales",
     "Deletes old entries from the change history that 'sale changes' shows. The sales\n"
     "themselves are kept. The command works in small batches. If it is interrupted, run it\n"
     "again.",
     "holdfastctl sale prune --older-than 2y --dry-run\n"
     "holdfastctl sale prune --older-than 2y --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("minimum age of the entries, such as 730d or 2y"),
       {"dry-run", CTL_FLAG, NULL, "count the entries without deleting them"}),
     .role = CTL_OPERATOR, .severe = true, .run = sale_prune},

    {"sale draw", "rank the entries of a draw by a public value",
     "Ranks the entries of a draw by the public value. Units are then allocated to the entries\n"
     "with the lowest ranks. Entries must be closed and the entry list must be sealed first. A\n"
     "draw can be made only once, so check the value carefully.",
     "holdfastctl sale draw launch 8d61d9100567de44 --confirm launch\n",
     OPERANDS(
       SALE_OPERAND,
       {"VALUE", CTL_TEXT, NULL, "the public value announced with --draw-source",
        .min = 1, .max = DRAW_TEXT_SIZE_MAX,
        .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .severe = true, .run = sale_draw_run},
    {"sale verify-draw", "verify the result of a draw from published data",
     "Verifies that the entry list is the one that was sealed, recomputes the ranks and prints\n"
     "the entries in rank order. The command needs only two public HTTP responses and does not\n"
     "connect to the cluster.\n"
     "\n"
     "The list includes users who left the draw after it was sealed. For example, if there are\n"
     "two units and the first or second entry has left, the third entry receives a unit.",
     "holdfastctl sale verify-draw draw.json entries.txt\n"
     "holdfastctl sale verify-draw draw.json entries.txt --entry 9f1c07be5a3d2210\n",
     OPERANDS(
       {"DRAW", CTL_FILE, NULL, "file with the response of GET /v1/sales/{sale}/draw",
        .flags = CTL_REQUIRED},
       {"ENTRIES", CTL_FILE, NULL, "file with all pages of GET /v1/sales/{sale}/draw/entries",
        .flags = CTL_REQUIRED}),
     OPTIONS(
       {"entry", CTL_TEXT, "ID", "show only the position of this entry", .min = 16, .max = 16},
       LIST_OPTIONS),
     .role = CTL_LOCAL, .run = sale_verify_draw},

    {"page set", "set the branding and links of the sale page",
     "Changes the sale page settings that you specify. With SALE, the settings apply to that\n"
     "sale. Without SALE, they are the defaults for all sales. An empty value ('') removes a\n"
     "setting. Caches may serve the old page for a few minutes.\n"
     "\n"
     "Images are loaded from your own host, which must be listed in the gateway option\n"
     "picture-hosts.",
     "holdfastctl page set --shop Halden --accent '#7a1f5c' --home-url https://halden.example\n"
     "holdfastctl page set launch --picture-url https://halden.example/t7.jpg --picture-text 'A small radio'\n",
     OPERANDS({"SALE", CTL_ID, NULL, "sale id; default: all sales"}), OPTIONS(
       {"shop", CTL_TEXT, "TEXT", "name of the shop"},
       {"description", CTL_TEXT, "TEXT", "product description: plain text of up to 1000 bytes"},
       {"picture-url", CTL_TEXT, "URL", "product image"},
       {"picture-text", CTL_TEXT, "TEXT", "alternative text for the product image"},
       {"logo-url", CTL_TEXT, "URL", "logo, shown instead of the shop's name"},
       {"accent", CTL_TEXT, "COLOUR", "accent colour, such as '#7a1f5c'"},
       {"home-url", CTL_TEXT, "URL", "target of the logo and of the button shown after payment"},
       {"help-url", CTL_TEXT, "URL", "link to your help page, shown below the button"},
       {"returns-url", CTL_TEXT, "URL", "link to your returns policy"},
       {"terms-url", CTL_TEXT, "URL", "link to your terms and conditions"},
       {"privacy-url", CTL_TEXT, "URL", "link to your privacy policy"},
       {"imprint-url", CTL_TEXT, "URL", "link to your legal notice (imprint)"},
       {"price-note", CTL_TEXT, "TEXT",
        "text next to the price, such as 'plus delivery | de: zzgl. Versand'"},
       {"language", CTL_TEXT, "CODE",
        "language for link previews, and fallback for the browser's language (default: en)"},
       {"robots", CTL_TEXT, "WORD",
        "'index' lets search engines list the page (default: noindex)"}),
     .role = CTL_WRITER, .run = page_set_run, .columns = page_columns},
    {"page get", "show the settings of the sale page",
     "Prints the effective page settings of a sale, including those inherited from the\n"
     "defaults for all sales. Without SALE, it prints only the defaults.",
     "holdfastctl page get\n"
     "holdfastctl page get launch\n",
     OPERANDS({"SALE", CTL_ID, NULL, "sale id; default: the settings for all sales"}), READS(GET_PAGE, page_columns)},

    {"line enter", "add a user to the waiting line",
     "Adds a user to the waiting line of a sale. A user can have one entry per sale. When it\n"
     "is the user's turn, the entry becomes an order automatically.",
     "holdfastctl line enter launch alice phone-x\n"
     "holdfastctl line enter launch bob phone-x --quantity 2\n",
     OPERANDS(
       SALE_OPERAND,
       USER_OPERAND,
       {"SKU", CTL_ID, NULL, "the SKU that the user wants", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"quantity", CTL_U64, "N", "number of units",
        .initial = "1", .min = 1, .max = QUANTITY_MAX}),
     .role = CTL_WRITER, .run = line_enter_run, .columns = ENTRY_COLUMNS},
    {"line leave", "remove a user from the waiting line",
     "Removes the user's entry. A user who enters again starts at the end of the waiting line.",
     "holdfastctl line leave launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_WRITER, .run = line_leave_run},
    {"line show", "show a user's position in the waiting line",
     "Prints the SKU and quantity that the user is waiting for, and how many people and units\n"
     "are ahead.",
     "holdfastctl line show launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_READER, .run = line_show,
     .columns = ENTRY_COLUMNS},
    {"line list", "list the entries of the waiting line",
     "Lists the waiting line for each SKU of the sale, in rank order.\n"
     "\n"
     "With --not-drawn, it lists the participants of a draw who got no order and did not leave,\n"
     "even after the sale has closed. This is refused until the winners have their orders.",
     "holdfastctl line list launch --limit 20\n"
     "holdfastctl line list launch --not-drawn --all -o json\n",
     OPERANDS(SALE_OPERAND), OPTIONS(
       {"not-drawn", CTL_FLAG, NULL, "list the participants who got no order in the draw"},
       LIST_OPTIONS),
     .role = CTL_READER, .run = line_list, .asks = HOLDFAST__REQUEST__BODY_LIST_ENTRIES,
     .columns = ENTRY_COLUMNS},

    {"eligibility grant", "make a user eligible to order in a sale",
     "Grants a user an eligibility for a sale. A user can have one eligibility per sale. If\n"
     "the user already has one, the command reports this and updates only --use-by.\n"
     "\n"
     "An eligibility that is not used by the --use-by time is revoked and can be granted to\n"
     "another user.\n"
     "\n"
     "With --file, the command grants an eligibility to every user in FILE: a text file with\n"
     "one user id per line, with or without the heading user_id, or the column of a CSV file\n"
     "that you name with --column. If a line is invalid, nothing is granted. A value that is\n"
     "probably not a user id is granted with a warning. Users whom the sale refuses are listed,\n"
     "and the others become eligible. You can safely repeat the command.",
     "holdfastctl eligibility grant launch alice\n"
     "holdfastctl eligibility grant launch --file members.csv\n"
     "holdfastctl eligibility grant launch --file newsletter.csv --column 'Email Address'\n"
     "holdfastctl eligibility grant launch bob --use-by +24h\n",
     OPERANDS(SALE_OPERAND, {"USER", CTL_USER, NULL, "user id; required without --file"}), OPTIONS(
       {"file", CTL_FILE, "FILE", "file with one user id per line; - means standard input"},
       {"column", CTL_TEXT, "HEADING", "the column with the user ids, if the file has several"},
       {"encoding", CTL_TEXT, "NAME", "file encoding, such as windows-1252; needed for non-ASCII ids unless it is UTF-8 or UTF-16"},
       {"use-by", CTL_TIME, "TIME",
        "time by which the user must order: RFC 3339 or +24h; default: no deadline"}),
     .role = CTL_WRITER, .run = eligibility_grant_run},
    {"eligibility get", "show a user's eligibility",
     "Prints whether the user is eligible to order in the sale, and how many orders and units\n"
     "the user has.",
     "holdfastctl eligibility get launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), READS(GET_ELIGIBILITY, ELIGIBILITY_COLUMNS)},
    {"eligibility list", "list eligibilities",
     "Lists the eligibilities of all sales, or of one sale with --sale.",
     "holdfastctl eligibility list --sale launch --limit 20\n",
     OPTIONS({"sale", CTL_ID, "SALE", "only eligibilities for this sale"}, LIST_OPTIONS),
     READS(LIST_ELIGIBILITIES, ELIGIBILITY_COLUMNS)},
    {"eligibility revoke", "revoke a user's eligibility",
     "Revokes a user's eligibility for a sale. Existing orders are not affected.",
     "holdfastctl eligibility revoke launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_WRITER, .run = eligibility_revoke_run},
};
/* clang-format on */
const struct ctl_table ctl_sales_commands = {rows, ARRAY_COUNT(rows)};
