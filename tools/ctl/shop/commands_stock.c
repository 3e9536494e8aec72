/* Rows of the command table for SKUs and their units.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"

#define SKU_COLUMNS "id=SKU, title, available, reserved, sold, received, version, missing"
#define MISSING_COLUMNS                                                                            \
    "order_id=ORDER, reference, sale_id=SALE, user_id=USER, status, created_at=CREATED, units, "   \
    "missing"

/* The lines of the texts stay as they are printed. */
/* clang-format off */
static const struct ctl_command rows[] = {
    {"sku put", "create a SKU or change its title",
     "Creates the SKU with no units, or changes what is given of an existing one. Add and take units with\n"
     "sku adjust.",
     "holdfastctl sku put phone-x --title 'Phone X, 256 GB'\n"
     "holdfastctl sku put phone-x --low 20\n",
     OPERANDS(SKU_OPERAND), OPTIONS(
       {"title", CTL_TEXT, "TEXT", "the title that people see", .initial = "",
        .max = TITLE_SIZE_MAX},
       {"low", CTL_U64, "N", "report that stock is low with N units available; 0: never",
        .max = STOCK_MAX},
       EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sku_put_run},
    {"sku get", "show a SKU", "Prints its quantities: available + reserved + sold = received + missing.",
     "holdfastctl sku get phone-x\n"
     "holdfastctl sku get phone-x -o json\n",
     OPERANDS(SKU_OPERAND), READS(GET_SKU, SKU_COLUMNS)},
    {"sku list", "list SKUs", "Prints all SKUs and their quantities.", "holdfastctl sku list\n",
     OPTIONS(LIST_OPTIONS), READS(LIST_SKUS, SKU_COLUMNS)},
    {"sku adjust", "add or take units",
     "Adds units to what is available, or takes some away. Units that are reserved or sold cannot be\n"
     "taken: if they are gone, use sku write-off.",
     "holdfastctl sku adjust phone-x +100 --reason 'first delivery'\n"
     "holdfastctl sku adjust phone-x -3 --reason damaged\n",
     OPERANDS(
       SKU_OPERAND,
       {"DELTA", CTL_I64, NULL, "units to add; negative: to take away", .flags = CTL_REQUIRED}),
     OPTIONS(REASON_OPTION), .role = CTL_WRITER, .run = sku_adjust},
    {"sku count", "tell how many units are on the shelf",
     "Brings the figures in line with the shelf. There lies what is available, what is reserved, and what\n"
     "is sold and not shipped yet; the difference is added to what is available, or taken from it. A count\n"
     "below what is promised to orders is refused.",
     "holdfastctl sku count phone-x 37 --unshipped 5\n"
     "holdfastctl sku count phone-x 37 --reason 'yearly count'\n",
     OPERANDS(
       SKU_OPERAND,
       {"UNITS", CTL_U64, NULL, "the number of units on the shelf", .max = STOCK_MAX,
        .flags = CTL_REQUIRED}),
     OPTIONS(
       {"unshipped", CTL_U64, "N", "sold units among them; default: all that are sold",
        .max = STOCK_MAX},
       REASON_OPTION),
     .role = CTL_WRITER, .run = sku_count},
    {"sku write-off", "record that units are gone, also such as orders hold",
     "Takes units away that are lost or broken: free ones first. If more are gone than were free, orders hold\n"
     "units that are missing. These orders are shown. None of them is cancelled: refund them, or wait for a\n"
     "delivery, which serves them before anything goes on sale.",
     "holdfastctl sku write-off phone-x 12 --reason 'a pallet fell'\n",
     OPERANDS(
       SKU_OPERAND,
       {"UNITS", CTL_U64, NULL, "the number of units that are gone", .min = 1, .max = STOCK_MAX,
        .flags = CTL_REQUIRED}),
     OPTIONS(REASON_OPTION), .role = CTL_WRITER, .run = sku_write_off,
     .columns = MISSING_COLUMNS},
    {"sku missing", "list the orders whose units are missing",
     "Unpaid orders come first, then paid ones, each the latest first, until they hold as many units as are\n"
     "missing.",
     "holdfastctl sku missing phone-x --all\n",
     OPERANDS(SKU_OPERAND), OPTIONS(LIST_OPTIONS), READS(LIST_MISSING, MISSING_COLUMNS)},
    {"sku changes", "show who changed the units of a SKU, and why",
     "Prints all changes of the units received, newest first: adjustments, counts, write-offs, and refunds\n"
     "that brought no units back. They are read from PostgreSQL.",
     "holdfastctl sku changes phone-x\n",
     OPERANDS(SKU_OPERAND), OPTIONS(LIST_OPTIONS),
     READS(LIST_STOCK_CHANGES, "changed_at=WHEN, kind, change, received, available, by, reason, order")},
    {"sku import", "create and change many SKUs from a CSV file",
     "Reads a file as spreadsheets save it. The first line names the columns, in any order:\n"
     "  sku       the SKU\n"
     "  title     the title that people see\n"
     "  received  the total of units that ever came in, sold ones included: not a change\n"
     "  add       units that come in now; received is then the total before them\n"
     "  export    which export a file with add comes from; sku export fills it in\n"
     "An empty cell changes nothing, and neither does a SKU that is not in the file. The whole file is\n"
     "checked before anything is changed; each fault is named with its line. Then it is applied row by\n"
     "row. If that is interrupted, run the same command again: it does only what is missing, and nothing\n"
     "counts twice. A total is lowered only with --lower.\n"
     "One export is one delivery: units in the column add come in once, however often the file is imported.\n"
     "Export again for the next delivery. A file that is older than 20 hours, or was written by hand, needs\n"
     "a name for its delivery: --idempotency-key.\n"
     "Exports of shops and ERP systems are read as they are. They count the units that are there now (stock),\n"
     "so once units are sold the command must know until when these were shipped: --shipped-until.",
     "holdfastctl sku import stock.csv --dry-run\n"
     "holdfastctl sku import stock.csv --reason 'delivery 4711'\n"
     "holdfastctl sku import inventory_export.csv --shipped-until '2026-12-24 06:00 +01:00'\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "the file, - for standard input", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"dry-run", CTL_FLAG, NULL, "check everything and print what would change"},
       {"lower", CTL_FLAG, NULL, "take units away where the file has fewer"},
       {"known-only", CTL_FLAG, NULL, "create no SKUs: leave out those that are not known here"},
       {"column", CTL_TEXT, "NAME=HEADING",
        "which column is which, such as sku=Artikelcode or stock=Menge; may be repeated",
        .flags = CTL_REPEATED},
       {"shipped-until", CTL_TIME, "TIME",
        "in a count: units that were paid until then are no longer there; at most the time of the file"},
       {"reason", CTL_TEXT, "TEXT", "the reason, which is recorded", .initial = "import",
        .max = REASON_SIZE_MAX},
       {"encoding", CTL_TEXT, "NAME",
        "the file's encoding, such as windows-1250; default: UTF-8, UTF-16 or Windows-1252"},
       {"decimal", CTL_CHOICE, "MARK",
        "the decimal mark of the file, when a number such as 1.000 can mean two things",
        .choices = "point|comma"}),
     .role = CTL_WRITER, .run = sku_import},
    {"sku export", "write all SKUs as a CSV file",
     "Prints the columns sku, title, received, add and export for a spreadsheet and for sku import: redirect\n"
     "it to a file, and write what arrives into add, which is empty. An apostrophe stands in front of texts\n"
     "that a spreadsheet would run as a formula or shorten as a number; sku import removes it.",
     "holdfastctl sku export\n"
     "holdfastctl sku export --separator semicolon\n",
     OPTIONS(
       {"separator", CTL_CHOICE, "WHICH",
        "between columns; semicolon: for Excel in countries with a decimal comma",
        .choices = "comma|semicolon|tab", .initial = "comma"}),
     .role = CTL_READER, .run = sku_export},
};
/* clang-format on */
const struct ctl_table ctl_stock_commands = {rows, ARRAY_COUNT(rows)};
