/* Rows of the command table for sales, and the right to order in them.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

static const char list_columns[] =
    "id=SALE, title, phase, sold_out, opens_at=OPENS, closes_at=CLOSES, orders_placed=PLACED, "
    "orders_paid=PAID, orders_expired=EXPIRED, version";

/* Programs read them by their place: a new one comes last. */
static const char one_columns[] =
    "id=SALE, title, phase, sold_out, eligibility_opens_at=ELIGIBILITY OPENS, "
    "eligibility_closes_at=ELIGIBILITY CLOSES, opens_at=OPENS, closes_at=CLOSES, "
    "payment_timeout_ms:time=PAYMENT TIMEOUT, late_payment, eligibility_required, "
    "eligibilities_granted, eligibility_limit, eligibility_ratio_permille, "
    "orders_per_user_max=ORDERS PER USER, units_per_user_max=UNITS PER USER, strikes_max=STRIKES, "
    "denial_ms:time=DENIAL, currency, offers, orders_placed, orders_paid, orders_expired, "
    "orders_cancelled, version, open_to_all_at=OPEN TO ALL, draft, rehearsal, figures_hidden, "
    "allocation, line_payment_timeout_ms:time=LINE PAYMENT TIMEOUT, waiting=WAITING IN LINE, "
    "draws_at=DRAWS, draw_source, token_claims, changed_at=CHANGED, changed_by, "
    "eligibility_granted_by";

static const char page_columns[] =
    "shop, description, picture_url, picture_text, logo_url, "
    "accent, home_url, help_url, returns_url, "
    "terms_url, privacy_url, imprint_url, price_note, language, robots";

#define ELIGIBILITY_COLUMNS "sale, user, granted, granted_at=SINCE, orders, units, use_by"
#define ENTRY_COLUMNS                                                                              \
    "user_id=USER, state, sku, quantity, people_ahead, units_ahead, entered_at=SINCE, "            \
    "order_id=ORDER, entry_id=ENTRY"

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"sale put", "create a sale or change it",
     "Changes what the flags name; the rest of an existing sale stays as it is, also the other offers. A\n"
     "new sale needs at least one offer, a currency and the times to open and close. Times may be relative\n"
     "to the cluster's clock: now, +10s, -5m.\n"
     "\n"
     "--file takes a JSON file with the fields of PUT /v1/sales/{id}, also as sale get -o json prints them;\n"
     "flags win over it.\n"
     "\n"
     "Flags and file that together name all that a new sale needs are taken as a whole: offers that they do\n"
     "not name are taken out of the sale, and what a file leaves out gets its default.",
     "holdfastctl sale put launch --currency EUR --offer phone-x=79900,max=2 --opens now --closes +1h\n"
     "holdfastctl sale put launch --offer phone-x=69900\n"
     "holdfastctl sale put launch --file launch.json --expected-version 3\n",
     OPERANDS(SALE_OPERAND), OPTIONS(
       {"file", CTL_FILE, "FILE", "read the definition from a JSON file, - for standard input"},
       {"title", CTL_TEXT, "TEXT", "the title that people see", .max = TITLE_SIZE_MAX},
       {"currency", CTL_TEXT, "CODE", "ISO 4217, such as EUR"},
       {"offer", CTL_TEXT, "SKU=PRICE[,max=N][,oversell=N]",
        "a SKU and its price in minor units; max: units of one order; may be repeated",
        .flags = CTL_REPEATED},
       {"draft", CTL_FLAG, NULL,
        "nobody can order, and only callers with an API key see it; --reset draft publishes it"},
       {"rehearsal", CTL_FLAG, NULL,
        "play the sale before the real one: its events are marked, and sale clear takes everything "
        "back"},
       {"figures-hidden", CTL_FLAG, NULL, "the public sees whether units are left, not how many"},
       {"remove-offer", CTL_ID, "SKU", "take a SKU out of the sale; may be repeated",
        .flags = CTL_REPEATED},
       {"reset", CTL_CHOICE, "FIELD", "give a field its default again; may be repeated",
        .choices = "title|eligibility-window|eligibility-required|open-to-all|draft|rehearsal|"
                   "figures-hidden|token-claims|eligibility-granted-by",
        .flags = CTL_REPEATED},
       {"opens", CTL_TIME, "TIME", "when the sale opens: RFC 3339, now or +10s"},
       {"closes", CTL_TIME, "TIME", "when the sale closes"},
       {"eligibility-opens", CTL_TIME, "TIME", "the time in which eligibilities are granted"},
       {"eligibility-closes", CTL_TIME, "TIME", "until when"},
       {"eligibility-required", CTL_FLAG, NULL,
        "only users with an eligibility may order (always so with --open-to-all)"},
       {"open-to-all", CTL_TIME, "TIME",
        "from then on everybody may order what is left, with or without an eligibility"},
       {"eligibility-granted-by", CTL_CHOICE, "WHO",
        "the users, who ask for their own, or the shop alone (shop with --open-to-all, else users)",
        .choices = "users|shop"},
       {"eligibility-limit", CTL_U64, "N", "most eligibilities; 0: no limit", .max = STOCK_MAX},
       {"eligibility-ratio-permille", CTL_U64, "N",
        "most eligibilities, in thousandths of the units on offer; 0: no limit", .max = UINT32_MAX},
       {"orders-per-user", CTL_U64, "N", "most live or paid orders of one user (1)", .min = 1,
        .max = UINT32_MAX},
       {"units-per-user", CTL_U64, "N", "most units in all orders of one user; 0: no limit",
        .max = UINT32_MAX},
       {"payment-timeout", CTL_DURATION, "TIME", "how long an unpaid order holds its units (15m)",
        .min = 1, .max = DURATION_MS_MAX},
       {"late-payment", CTL_CHOICE, "POLICY",
        "what happens to a payment after that (accept_if_available)",
        .choices = "refund|accept_if_available"},
       {"strikes", CTL_U64, "N", "number of unpaid orders after which a user is denied; 0: never",
        .max = UINT32_MAX},
       {"denial", CTL_DURATION, "TIME", "how long such a denial lasts; 0s: forever",
        .max = DURATION_MS_MAX},
       {"allocation", CTL_CHOICE, "HOW",
        "who gets the units: who orders first, who entered the line first, or chance (first_come)",
        .choices = "first_come|line|draw"},
       {"line-payment-timeout", CTL_DURATION, "TIME",
        "how long an order from the line can be paid; 0s: as long as others",
        .max = DURATION_MS_MAX},
       {"draws", CTL_TIME, "TIME", "of a draw: when its entries close"},
       {"draw-source", CTL_TEXT, "TEXT",
        "of a draw: which public value, not known yet then, will rank the entries", .min = 1,
        .max = DRAW_TEXT_SIZE_MAX},
       {"token-claim", CTL_TEXT, "NAME[=AGE]",
        "a claim that users' tokens must have, such as captcha_at=10m: a time, and not older; may "
        "be repeated: these are all", .flags = CTL_REPEATED},
       EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sale_put_run},
    {"sale get", "show a sale", "Prints its definition, its phase and its figures.",
     "holdfastctl sale get launch\n",
     OPERANDS(SALE_OPERAND), READS(GET_SALE, one_columns)},
    {"sale list", "list sales", "Prints all sales with their phase and figures.",
     "holdfastctl sale list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_SALES, list_columns)},
    {"sale pause", "refuse new orders for now",
     "New orders are refused with SALE_PAUSED until sale resume; payments and expiry continue.",
     "holdfastctl sale pause launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .run = sale_pause},
    {"sale resume", "accept orders again", "Ends a pause.", "holdfastctl sale resume launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .run = sale_resume},
    {"sale close", "end a sale",
     "New orders are refused. Orders that wait for payment can still be paid. sale reopen can undo\nit for a day.",
     "holdfastctl sale close launch --confirm launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(EXPECTED_VERSION), .role = CTL_WRITER, .severe = true,
     .run = sale_close},
    {"sale reopen", "let a closed sale go on",
     "Opens a sale that was closed, or whose time is over: then with a new end. Limits and eligibilities of\nusers hold on. It is possible until the cluster forgets the sale's users, 24 hours after its end by\ndefault.",
     "holdfastctl sale reopen launch --closes +2h\n",
     OPERANDS(SALE_OPERAND),
     OPTIONS({"closes", CTL_TIME, "TIME", "the new end; default: as it is"}, EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sale_reopen},
    {"sale clear", "take everything of a rehearsal back",
     "Pauses the sale, cancels and refunds all its orders, puts their units back on sale, and takes rights and\n"
     "strikes back. Its figures begin at zero. Afterwards it can be played again, or become the real sale:\n"
     "sale put --reset rehearsal, then sale resume. The idempotency keys of its orders are free again; ids of\n"
     "payments are not. Clearing is possible until the cluster forgets the sale's users, 24 hours after its\n"
     "end by default.",
     "holdfastctl sale clear dress-rehearsal --confirm dress-rehearsal\n",
     OPERANDS(SALE_OPERAND), .role = CTL_WRITER, .severe = true, .run = sale_clear_run},
    {"sale changes", "show who changed a sale, and what",
     "Prints changes of the sale and of its offers, newest first, with the old and the new value of each\n"
     "field. They are read from PostgreSQL.",
     "holdfastctl sale changes launch\n",
     OPERANDS(SALE_OPERAND), OPTIONS(LIST_OPTIONS),
     READS(LIST_SALE_CHANGES, "changed_at=WHEN, version, by, sku, fields=CHANGE")},
    {"sale prune", "delete old entries of the sales' histories",
     "Deletes what sale changes shows of the time before. The sales themselves stay. Works in small batches;\n"
     "if it was interrupted, run it again.",
     "holdfastctl sale prune --older-than 2y --dry-run\n"
     "holdfastctl sale prune --older-than 2y --yes\n",
     OPTIONS(
       POSTGRES_SERVERS,
       OLDER_THAN("only entries of this age, such as 730d or 2y"),
       {"dry-run", CTL_FLAG, NULL, "show the number of entries, and change nothing"}),
     .role = CTL_OPERATOR, .severe = true, .run = sale_prune},

    {"sale draw", "rank the entries of a draw by a public value",
     "A draw can be made when its entries are closed and their list is sealed, and only once: look at the value\n"
     "twice. From then on units go to the entries of least rank.",
     "holdfastctl sale draw launch 8d61d9100567de44 --confirm launch\n",
     OPERANDS(
       SALE_OPERAND,
       {"VALUE", CTL_TEXT, NULL, "the public value", .min = 1, .max = DRAW_TEXT_SIZE_MAX,
        .flags = CTL_REQUIRED}),
     .role = CTL_WRITER, .severe = true, .run = sale_draw_run},
    {"sale verify-draw", "work the ranks of a draw out again from what was published",
     "Needs no cluster, only two answers that anybody can get. Checks that the list of entries is the one that\n"
     "was sealed, and prints the entries by rank. Those who have left since then are in the list, too: with two\n"
     "units the entry at place 3 gets one if the first or second has left.",
     "holdfastctl sale verify-draw draw.json entries.txt\n"
     "holdfastctl sale verify-draw draw.json entries.txt --entry 9f1c07be5a3d2210\n",
     OPERANDS(
       {"DRAW", CTL_FILE, NULL, "the answer of GET /v1/sales/{sale}/draw", .flags = CTL_REQUIRED},
       {"ENTRIES", CTL_FILE, NULL, "that of GET /v1/sales/{sale}/draw/entries, all pages",
        .flags = CTL_REQUIRED}),
     OPTIONS(
       {"entry", CTL_TEXT, "ID", "show the place of this entry only", .min = 16, .max = 16},
       LIST_OPTIONS),
     .role = CTL_LOCAL, .run = sale_verify_draw},

    {"page set", "say what the sale page shows: name, picture, colour, links",
     "Changes what the flags name, for one sale, or without SALE for all. What is set for a sale wins over\n"
     "what is set for all. An empty value ('') takes a field away. Caches may show the old page for some minutes.\n"
     "\n"
     "Pictures stay on your host. The gateways' option picture-hosts must name it.",
     "holdfastctl page set --shop Halden --accent '#7a1f5c' --home-url https://halden.example\n"
     "holdfastctl page set launch --picture-url https://halden.example/t7.jpg --picture-text 'A small radio'\n",
     OPERANDS({"SALE", CTL_ID, NULL, "the sale; default: all"}), OPTIONS(
       {"shop", CTL_TEXT, "TEXT", "the shop's name"},
       {"description", CTL_TEXT, "TEXT", "what is sold: plain text of up to 1000 bytes"},
       {"picture-url", CTL_TEXT, "URL", "a picture of it"},
       {"picture-text", CTL_TEXT, "TEXT", "what the picture shows, for those who cannot see it"},
       {"logo-url", CTL_TEXT, "URL", "a picture in place of the shop's name"},
       {"accent", CTL_TEXT, "COLOUR", "the shop's colour, such as '#7a1f5c'"},
       {"home-url", CTL_TEXT, "URL", "where the logo leads, and the button after paying"},
       {"help-url", CTL_TEXT, "URL", "a link under the button"},
       {"returns-url", CTL_TEXT, "URL", "likewise"},
       {"terms-url", CTL_TEXT, "URL", "likewise"},
       {"privacy-url", CTL_TEXT, "URL", "likewise"},
       {"imprint-url", CTL_TEXT, "URL", "likewise: who runs the shop"},
       {"price-note", CTL_TEXT, "TEXT", "stands at the price, such as 'VAT included, plus delivery'"},
       {"language", CTL_TEXT, "CODE",
        "for browsers that ask for none that there is, and for previews of links (en)"},
       {"robots", CTL_TEXT, "WORD", "index: search engines may list the page (noindex)"}),
     .role = CTL_WRITER, .run = page_set_run, .columns = page_columns},
    {"page get", "show what the sale page shows of the shop",
     "Prints what the page of a sale shows, with what is set for all sales; without SALE, only that.",
     "holdfastctl page get\n"
     "holdfastctl page get launch\n",
     OPERANDS({"SALE", CTL_ID, NULL, "the sale; default: what all show"}), READS(GET_PAGE, page_columns)},

    {"line enter", "let a user wait for units of a sale",
     "A user has one entry in a sale. When it is its turn, it becomes an order by itself.",
     "holdfastctl line enter launch alice phone-x\n"
     "holdfastctl line enter launch bob phone-x --quantity 2\n",
     OPERANDS(
       SALE_OPERAND,
       USER_OPERAND,
       {"SKU", CTL_ID, NULL, "what the user waits for", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"quantity", CTL_U64, "N", "how many units", .initial = "1", .min = 1, .max = QUANTITY_MAX}),
     .role = CTL_WRITER, .run = line_enter_run, .columns = ENTRY_COLUMNS},
    {"line leave", "take a user out of the line", "Whoever enters again is the last one.",
     "holdfastctl line leave launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_WRITER, .run = line_leave_run},
    {"line show", "show a user's place in the line", "Prints what the user waits for, and who is ahead.",
     "holdfastctl line show launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_READER, .run = line_show,
     .columns = ENTRY_COLUMNS},
    {"line list", "list who waits, by rank", "Prints the line of each SKU of the sale.",
     "holdfastctl line list launch --limit 20\n",
     OPERANDS(SALE_OPERAND), OPTIONS(LIST_OPTIONS), READS(LIST_ENTRIES, ENTRY_COLUMNS)},

    {"eligibility grant", "give a user the right to order",
     "A user has at most one for each sale: granting it again changes nothing but --use-by, and reports that.\n"
     "If it was not used by then, it is taken away, and somebody else can have it.",
     "holdfastctl eligibility grant launch alice\n"
     "holdfastctl eligibility grant launch bob --use-by +24h\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), OPTIONS(
       {"use-by", CTL_TIME, "TIME",
        "until when the user must have ordered: RFC 3339 or +24h; default: no end"}),
     .role = CTL_WRITER, .run = eligibility_grant_run},
    {"eligibility get", "show a user's eligibility",
     "Prints whether the user may order, and how many orders and units the user has.",
     "holdfastctl eligibility get launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), READS(GET_ELIGIBILITY, ELIGIBILITY_COLUMNS)},
    {"eligibility list", "list eligibilities", "Prints eligibilities, of one sale or of all.",
     "holdfastctl eligibility list --sale launch --limit 20\n",
     OPTIONS({"sale", CTL_ID, "SALE", "only of this sale"}, LIST_OPTIONS),
     READS(LIST_ELIGIBILITIES, ELIGIBILITY_COLUMNS)},
    {"eligibility revoke", "take the right to order away", "Orders already placed stay.",
     "holdfastctl eligibility revoke launch alice\n",
     OPERANDS(SALE_OPERAND, USER_OPERAND), .role = CTL_WRITER, .run = eligibility_revoke_run},
};
/* clang-format on */
const struct ctl_table ctl_sales_commands = {rows, ARRAY_COUNT(rows)};
