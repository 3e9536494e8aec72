/* See order_ship.h. If the shelf lacks units, the engine's reply has only the positions of the order line and of the part. The
 * order and the SKU are then read, so that the refusal can name the SKU and the adjustment that allows the shipment. */
#include "tools/ctl/shipments/order_ship.h"

#include <inttypes.h>

#include "proto/command/command.h"
#include "proto/record/order_id.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/shipments/shipment_import.h"
#include "tools/ctl/shop/item_options.h"

#define SHIP_COLUMNS   "order_id=ORDER, status, shipped_now, remaining, log_index, replayed"
#define UNSHIP_COLUMNS "order_id=ORDER, status, unshipped_now, remaining, log_index, replayed"

/* A warehouse credential cannot get an order, but it can list orders in their redacted form. The cursor says below which
 * ID the list begins: server/group/reads/order_list.c. */
static bool read_line_sku(struct ctl *ctl, uint64_t order, uint32_t line,
                          char sku[static ID_SIZE_MAX + 1])
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong = NULL;
    char cursor[1 + ORDER_ID_TEXT_SIZE] = "o";
    order_id_format(order + 1, cursor + 1);
    list.archive = true;
    list.cursor = cursor;
    list.limit = 1;
    enum ctl_exit rv =
        ctl_may(ctl, CREDENTIAL_READS_ORDERS)
            ? ctl_ask_quietly(ctl, ASK(GET_ORDER, NULL, CLIENT_TARGET_LEADER), &response, &wrong)
            : ctl_ask_quietly(ctl, ASK(LIST_ORDERS, &list, CLIENT_TARGET_LEADER, .redacted = true),
                              &response, &wrong);
    const Holdfast__Order *o =
        rv == CTL_OK && response->orders->n_items > 0 ? response->orders->items[0] : NULL;
    bool is_found = o != NULL && o->id == order && line >= 1 && line <= o->n_lines &&
                    str_copy(sku, ID_SIZE_MAX + 1, str_from(o->lines[line - 1]->sku));
    ctl_free(response);
    return is_found;
}

static bool read_part_sku(struct ctl *ctl, const char *kit, uint32_t part,
                          char sku[static ID_SIZE_MAX + 1])
{
    Holdfast__GetSku get = HOLDFAST__GET_SKU__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong = NULL;
    get.id = ctl_lend(kit);
    bool is_found =
        ctl_may(ctl, CREDENTIAL_GATEWAY | CREDENTIAL_WAREHOUSE) &&
        ctl_ask_quietly(ctl, ASK(GET_SKU, &get, CLIENT_TARGET_LEADER), &response, &wrong) ==
            CTL_OK &&
        part <= response->skus->items[0]->n_parts &&
        str_copy(sku, ID_SIZE_MAX + 1, str_from(response->skus->items[0]->parts[part - 1]->sku));
    ctl_free(response);
    return is_found;
}

static void explain_not_on_hand(struct ctl *ctl, uint64_t order, const struct reply *r)
{
    char ordered[ID_SIZE_MAX + 1] = "";
    char part[ID_SIZE_MAX + 1] = "";
    if (!read_line_sku(ctl, order, r->line, ordered)) {
        ctl_refused(ctl, r, NULL);
        return;
    }
    struct text lacking = TEXT_INIT;
    const char *adjusted = shell_word(ordered);
    if (r->detail == 0) {
        text_appendf(&lacking, "%s", ordered);
    } else if (read_part_sku(ctl, ordered, r->detail, part)) {
        text_appendf(&lacking, "%s, a part of %s", part, ordered);
        adjusted = shell_word(part);
    } else {
        text_appendf(&lacking, "part %" PRIu32 " of %s", r->detail, ordered);
        adjusted = "PART";
    }
    ctl_print_refusal(ctl, r);
    ctl_say("refused: %s: the shelf lacks %" PRId64 " %s of %s. Nothing was shipped.",
            result_code(RESULT_NOT_ON_HAND), COUNTED(r->amount, "unit"), text_cstring(&lacking));
    ctl_hint("if a delivery was not booked: holdfastctl sku adjust %s +%" PRId64
             ", then this command again",
             adjusted, r->amount);
    ctl_hint("if the units are there for another reason, count the shelf with them: holdfastctl "
             "sku count %s --on-hand N",
             adjusted);
    text_close(&lacking);
}

static enum ctl_exit submit_shipment(struct ctl *ctl, enum command_kind kind)
{
    struct command command = {.kind = kind};
    struct reply reply = {.result = RESULT_OK};
    command.order_ship.order = ctl_value(ctl, "ORDER")->u64;
    command.order_ship.accept_outdated = ctl_given(ctl, "accept-outdated");
    enum ctl_exit rv =
        option_read_lines(ctl, command.order_ship.lines, &command.order_ship.lines_count);
    rv = rv == CTL_OK ? ctl_submit_unless(ctl, &command, &reply, RESULT_NOT_ON_HAND) : rv;
    if (rv == CTL_REFUSED && reply.result == RESULT_NOT_ON_HAND) {
        explain_not_on_hand(ctl, command.order_ship.order, &reply);
    }
    if (rv != CTL_OK) {
        return rv;
    }
    bool ships = kind == COMMAND_ORDER_SHIP;
    json_t *record =
        json_pack("{s:o, s:I, s:I}", "order_id", ctl_json_order(reply.order),
                  ships ? "shipped_now" : "unshipped_now", (json_int_t)reply.moved_units,
                  "remaining", (json_int_t)reply.unshipped_units);
    ctl_print_reply(ctl, ships ? SHIP_COLUMNS : UNSHIP_COLUMNS, record, &reply);
    return CTL_OK;
}

enum ctl_exit order_ship_run(struct ctl *ctl)
{
    if (ctl_given(ctl, "ORDER") == ctl_given(ctl, "paid-before")) {
        return ctl_usage(ctl, "give either an order or --paid-before");
    }
    if (ctl_given(ctl, "ORDER")) {
        return ctl_given(ctl, "dry-run") ? ctl_usage(ctl, "--dry-run needs --paid-before")
                                         : submit_shipment(ctl, COMMAND_ORDER_SHIP);
    }
    if (ctl_given(ctl, "line")) {
        return ctl_usage(ctl,
                         "--paid-before ships whole orders, and cannot be combined with --line");
    }
    return shipment_import_run(ctl);
}

enum ctl_exit order_unship_run(struct ctl *ctl)
{
    return submit_shipment(ctl, COMMAND_ORDER_UNSHIP);
}
