/* Rows of the command table for SKUs and their units.
 * See table.h. In the order in which help and docs list them. */
#include "tools/ctl/core/commands.h"
#include "tools/ctl/shop/sku_list.h"

#define SKU_COLUMNS                                                                                \
    "id=SKU, title, available, reserved, sold, received, version, missing, parts:list, "           \
    "shipped, on_hand, stock_version, moved_at=MOVED, floor, to_restock"
#define MISSING_COLUMNS                                                                            \
    "order_id=ORDER, reference, sale_id=SALE, user_id=USER, status, created_at=CREATED, units, "   \
    "missing"

/* The lines of the texts stay as they are printed. */
/* clang-format off */
#define YES_OPTION /* stock_confirm.h */ \
    {"yes", CTL_FLAG, NULL, "skip the prompt that appears if units will be missing or none left for sale"}
static const struct ctl_command rows[] = {
    {"sku put", "create a SKU or change its settings",
     "Creates a SKU with no units. If the SKU exists, the command changes only the settings\n"
     "that you pass. To add or remove units, use 'sku adjust'.\n"
     "\n"
     "A SKU that is created with --part has no stock of its own: an order for it takes units\n"
     "of its parts. Use it for a kit, a pack, or several prices on one pool of stock. The parts\n"
     "must exist, cannot have parts themselves, and cannot be changed later.\n"
     "\n"
     "Carts cannot take the available units below the floor. A floor of -50 allows 50\n"
     "backorders, and a floor of 3 keeps a safety stock. Drops ignore the floor.",
     "holdfastctl sku put phone-x --title 'Phone X, 256 GB'\n"
     "holdfastctl sku put phone-x --low 20\n"
     "holdfastctl sku put phone-x --floor -50\n"
     "holdfastctl sku put starter-kit --part phone-x --part case=2\n",
     OPERANDS(SKU_OPERAND), OPTIONS(
       {"title", CTL_TEXT, "TEXT", "display title", .initial = "",
        .max = TITLE_SIZE_MAX},
       {"low", CTL_U64, "N", "report low stock when available units fall to N; 0: never",
        .max = STOCK_MAX},
       {"floor", CTL_I64, "N", "carts cannot take the available units below N; a new SKU has 0"},
       {"part", CTL_TEXT, "SKU[=UNITS]",
        "a part of the SKU and its quantity (default: 1); repeatable", .flags = CTL_REPEATED,
        .repeats_max = SKU_PARTS_MAX},
       EXPECTED_VERSION),
     .role = CTL_WRITER, .run = sku_put_run},
    {"sku get", "show a SKU",
     "Prints the quantities of a SKU. They always satisfy available + reserved + sold =\n"
     "received + missing. For a SKU that is made of parts, they are what its scarcest part\n"
     "allows.\n"
     "\n"
     "The units on hand should be on the shelf: received + withheld + to restock - shipped.\n"
     "The stock version changes whenever the shelf moves.",
     "holdfastctl sku get phone-x\n"
     "holdfastctl sku get phone-x -o json\n",
     OPERANDS(SKU_OPERAND), READS(GET_SKU, SKU_COLUMNS)},
    {"sku list", "list SKUs",
     "Prints all SKUs and their quantities. A SKU that is made of parts shows the units of\n"
     "its parts again, so leave it out when you add up quantities.",
     "holdfastctl sku list\n"
     "holdfastctl sku list --prefix phone- --stock low\n",
     OPTIONS(
       {"prefix", CTL_TEXT, "TEXT", "only SKUs whose ID begins with this text", .max = ID_SIZE_MAX},
       {"stock", CTL_CHOICE, "LEVEL", "only SKUs that are low on stock, sold out, or missing units",
        .choices = "low|sold_out|missing"},
       LIST_OPTIONS),
     .role = CTL_READER, .run = sku_list, .asks = HOLDFAST__REQUEST__BODY_LIST_SKUS,
     .columns = SKU_COLUMNS},
    {"sku adjust", "add or remove units",
     "Increases or decreases the available units of a SKU. Reserved and sold units cannot be\n"
     "removed with this command. If such units are lost or damaged, use 'sku write-off'.",
     "holdfastctl sku adjust phone-x +100 --reason 'first delivery'\n"
     "holdfastctl sku adjust phone-x -3 --reason damaged\n",
     OPERANDS(
       SKU_OPERAND,
       {"DELTA", CTL_I64, NULL, "number of units to add; a negative number removes units",
        .flags = CTL_REQUIRED}),
     OPTIONS(REASON_OPTION, YES_OPTION), .role = CTL_WRITER, .run = sku_adjust},
    {"sku count", "record a physical stock count",
     "Corrects the stock of a SKU to match a physical count. With --on-hand, give all units on\n"
     "the shelf, including those that orders hold. The difference is booked as a delivery or a\n"
     "write-off. A low count is never refused: units that orders need become missing. This\n"
     "form requires that you report shipments with 'order ship'.\n"
     "\n"
     "Read the stock version with 'sku get' before you count, and pass it as --stock-version.\n"
     "The count is then refused if the shelf has moved in between.\n"
     "\n"
     "The older form, with UNITS, ignores shipments. It expects the available and reserved\n"
     "units on the shelf, plus the sold units given by --unshipped. It is refused if it is\n"
     "lower than the reserved and unshipped units together. After a restore, units that are\n"
     "withheld for lost orders count as sold. While orders can be paid, give --sold with\n"
     "--unshipped. Otherwise, units that were paid after you determined --unshipped count as\n"
     "shipped, and go on sale again.",
     "holdfastctl sku count phone-x --on-hand 37 --reason 'yearly count'\n"
     "holdfastctl sku count phone-x 37 --unshipped 5 --sold 20\n",
     OPERANDS(
       SKU_OPERAND,
       {"UNITS", CTL_U64, NULL, "number of units on the shelf, in the older form",
        .max = STOCK_MAX}),
     OPTIONS(
       {"on-hand", CTL_U64, "N", "number of units on the shelf", .max = STOCK_MAX},
       {"stock-version", CTL_U64, "N", "refuse unless the SKU still has this stock version",
        .min = 1, .max = INT64_MAX},
       {"unshipped", CTL_U64, "N",
        "how many of the counted units are sold but not shipped; default: all sold units",
        .max = STOCK_MAX},
       {"sold", CTL_U64, "N",
        "the SKU's sold units when you determined --unshipped; default: the current number",
        .max = STOCK_MAX},
       REASON_OPTION, YES_OPTION),
     .role = CTL_WRITER, .run = sku_count},
    {"sku write-off", "write off lost or damaged units",
     "Removes lost or damaged units from stock, starting with available units. If you write\n"
     "off more units than are available, the rest are reserved or sold units. They are recorded\n"
     "as missing, and the command lists the affected orders.\n"
     "\n"
     "No order is cancelled automatically. Refund the affected orders or wait for a delivery.\n"
     "A delivery replaces the missing units before any of its units go on sale.",
     "holdfastctl sku write-off phone-x 12 --reason 'a pallet fell'\n",
     OPERANDS(
       SKU_OPERAND,
       {"UNITS", CTL_U64, NULL, "number of units to write off", .min = 1, .max = STOCK_MAX,
        .flags = CTL_REQUIRED}),
     OPTIONS(REASON_OPTION, YES_OPTION), .role = CTL_WRITER, .run = sku_write_off,
     .columns = MISSING_COLUMNS},
    {"sku missing", "list the orders affected by missing units",
     "Lists the orders that cannot be fulfilled because units were written off. Unpaid orders\n"
     "are listed before paid orders, each group newest first. The list ends when the orders in\n"
     "it account for all missing units. For a SKU with parts, query each part.",
     "holdfastctl sku missing phone-x --all\n",
     OPERANDS(SKU_OPERAND), OPTIONS(LIST_OPTIONS),
     .role = CTL_READER, .run = sku_missing, .asks = HOLDFAST__REQUEST__BODY_LIST_MISSING,
     .columns = MISSING_COLUMNS},
    {"sku changes", "show the stock history of a SKU",
     "Lists every change to the received units of a SKU, newest first, with its author and\n"
     "reason. The history covers adjustments, counts, write-offs and refunds without\n"
     "restocking. It is read from PostgreSQL.\n"
     "\n"
     "With --shipments, it also lists every change to the shipped units, in a further column.\n"
     "The two columns together explain the units on hand.",
     "holdfastctl sku changes phone-x\n"
     "holdfastctl sku changes phone-x --shipments\n",
     OPERANDS(SKU_OPERAND),
     OPTIONS({"shipments", CTL_FLAG, NULL, "include the changes to the shipped units"}, LIST_OPTIONS),
     .role = CTL_READER, .run = sku_changes, .asks = HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES,
     .columns = "changed_at=WHEN, kind, change, received, available, by, reason, order"},
    {"sku import", "create and update SKUs from a CSV file",
     "Imports a CSV file as saved by a spreadsheet. The first line names the columns, in any\n"
     "order:\n"
     "\n"
     "    sku       the SKU\n"
     "    title     the display title\n"
     "    received  the total of all units ever received, including sold units\n"
     "    add       the units of a new delivery; received is then the total before it\n"
     "    export    identifies the export that the file came from; set by 'sku export'\n"
     "\n"
     "Empty cells, and SKUs that are not in the file, are left unchanged. A total gives units\n"
     "only to a SKU that has never had any, so record later deliveries in the column add. A\n"
     "total is reduced only if you pass --lower.\n"
     "\n"
     "The whole file is validated first, and errors are reported with their line numbers. If\n"
     "there is one, nothing is changed unless you pass --skip-bad-rows. The rows are then\n"
     "applied one by one. If the import is interrupted, run the same command again. It applies\n"
     "only the remaining rows, and no row is counted twice.\n"
     "\n"
     "Each export represents one delivery: the units in the add column are added once, no\n"
     "matter how often you import the file. Export a new file for the next delivery. If the\n"
     "file was exported more than 20 hours ago or was written by hand, name the delivery with\n"
     "--idempotency-key.\n"
     "\n"
     "Exports from shop and ERP systems can be imported unchanged. They contain the current\n"
     "stock instead of the total received. With --counted-at, each row is applied like\n"
     "'sku count --on-hand', and SKUs that have moved since that time are skipped and listed.\n"
     "This requires that you report shipments. If you do not, use --shipped-until instead to\n"
     "give the time up to which paid orders were shipped.",
     "holdfastctl sku import stock.csv --dry-run\n"
     "holdfastctl sku import stock.csv --reason 'delivery 4711'\n"
     "holdfastctl sku import inventory_export.csv --counted-at -20m\n"
     "holdfastctl sku import inventory_export.csv --shipped-until -20m\n",
     OPERANDS({"FILE", CTL_FILE, NULL, "CSV file, or - for standard input", .flags = CTL_REQUIRED}),
     OPTIONS(
       {"dry-run", CTL_FLAG, NULL, "validate the file and show the changes without applying them"},
       {"lower", CTL_FLAG, NULL, "remove units if the file has fewer than the cluster; implied by --counted-at"},
       {"known-only", CTL_FLAG, NULL, "skip unknown SKUs instead of creating them"},
       {"skip-bad-rows", CTL_FLAG, NULL, "list the rows that have errors and import the others"},
       {"column", CTL_TEXT, "NAME=HEADING",
        "map a column to a heading, such as sku=Artikelcode or stock=Menge; repeatable",
        .flags = CTL_REPEATED},
       {"counted-at", CTL_TIME, "TIME",
        "the file lists the units on hand at this time, when the count or export began"},
       {"shipped-until", CTL_TIME, "TIME",
        "orders paid before this time count as shipped; not later than the export"},
       {"reason", CTL_TEXT, "TEXT", "reason to record in the stock history", .initial = "import",
        .max = REASON_SIZE_MAX},
       {"encoding", CTL_TEXT, "NAME",
        "file encoding, such as windows-1250; default: UTF-8, UTF-16 or Windows-1252"},
       {"decimal", CTL_CHOICE, "MARK", "decimal mark, if a number such as 1.000 is ambiguous",
        .choices = "point|comma"},
       YES_OPTION),
     .role = CTL_WRITER, .run = sku_import},
    {"sku export", "export all SKUs as CSV",
     "Prints all SKUs as CSV with the columns sku, title, received, add and export. To record\n"
     "a delivery, redirect the output to a file, enter the delivered units in the empty add\n"
     "column, and pass the file to 'sku import'. SKUs that are made of parts are left out.\n"
     "\n"
     "Values that a spreadsheet would evaluate as a formula or convert to a number are\n"
     "prefixed with an apostrophe. The import removes it.",
     "holdfastctl sku export\n"
     "holdfastctl sku export --separator semicolon\n",
     OPTIONS(
       {"separator", CTL_CHOICE, "WHICH",
        "column separator; use semicolon for Excel with a decimal comma",
        .choices = "comma|semicolon|tab", .initial = "comma"}),
     .role = CTL_READER, .run = sku_export},
};
/* clang-format on */
const struct ctl_table ctl_stock_commands = {rows, ARRAY_COUNT(rows)};
