/* commands: what the files of the command table share: see table.h. */
#ifndef TOOLS_CTL_COMMANDS_H
#define TOOLS_CTL_COMMANDS_H

#include "base/check.h"
#include "proto/limits.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/table.h"

/* Rows of struct ctl_parameter. */
/* clang-format off */
#define PARAMETERS(...) (const struct ctl_parameter[]){__VA_ARGS__}
/* clang-format on */
#define OPERANDS(...)                                                                              \
    .operands = PARAMETERS(__VA_ARGS__), .operands_count = ARRAY_COUNT((PARAMETERS(__VA_ARGS__)))
#define OPTIONS(...)                                                                               \
    .options = PARAMETERS(__VA_ARGS__), .options_count = ARRAY_COUNT((PARAMETERS(__VA_ARGS__)))

/* Commands that ask one thing, and print the answer. */
#define READS(what, text)                                                                          \
    .role = CTL_READER, .run = ctl_read, .asks = HOLDFAST__REQUEST__BODY_##what, .columns = (text)

struct ctl_table {
    const struct ctl_command *commands;
    size_t count;
};

extern const struct ctl_table ctl_host_commands, ctl_stock_commands, ctl_sales_commands,
    ctl_orders_commands, ctl_cluster_commands, ctl_services_commands, ctl_backup_commands;

/* ---- parameters that several commands have ---- */

/* A row of a table in a macro would be taken for a block of statements. */
/* clang-format off */
#define LIST_OPTIONS \
    {"limit", CTL_U64, "N", "maximum number of results", .initial = "100", .min = 1, \
     .max = 10000000}, \
    {"all", CTL_FLAG, NULL, "print all results"}
#define EXPECTED_VERSION \
    {"expected-version", CTL_U64, "N", \
     "refuse unless the object has this version; 0: it must not exist"}
#define POSTGRES_URL \
    {"postgres-url", CTL_TEXT, "URL", "libpq URL without a password (use PGPASSFILE)", \
     .environment = "HOLDFAST_POSTGRES_URL"}
#define POSTGRES_SERVERS \
    POSTGRES_URL, {"postgres-servers-file", CTL_FILE, "FILE", \
     "additional PostgreSQL servers, as on the nodes: one NAME URL per line", \
     .environment = "HOLDFAST_POSTGRES_SERVERS_FILE"}
#define ONE_SERVER \
    {"server", CTL_TEXT, "NAME", \
     "only this PostgreSQL server; 'main' is the server of --postgres-url; default: all"}
#define REASON_OPTION \
    {"reason", CTL_TEXT, "TEXT", "reason to record with the change", .initial = "", \
     .max = REASON_SIZE_MAX}
#define OLDER_THAN(what) \
    {"older-than", CTL_DURATION, "TIME", what, .min = 3600000, .max = 3153600000000, \
     .flags = CTL_REQUIRED}
#define SKU_OPERAND {"SKU", CTL_ID, NULL, "SKU (product id)", .flags = CTL_REQUIRED}
#define ORDER_OPERAND {"ORDER", CTL_ORDER, NULL, "order id", .flags = CTL_REQUIRED}
#define SALE_OPERAND {"SALE", CTL_ID, NULL, "sale id", .flags = CTL_REQUIRED}
#define USER_OPERAND {"USER", CTL_USER, NULL, "user id", .flags = CTL_REQUIRED}
/* clang-format on */

#endif
