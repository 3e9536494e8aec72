/* See exchange_lines.h. */
#include "tools/ctl/shop/exchange_lines.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/shop/item_options.h"

/* A SKU that the order holds, and that no --line names. */
struct unnamed_sku {
    const char *id;
    uint32_t held;
};

struct comparison {
    size_t added_count; /* a SKU is added if the order gets more of it */
    int64_t lost_units; /* that the order gives back, less the added ones */
    size_t zero_count;  /* of the order's SKUs that are named as SKU=0 */
    size_t unnamed_count;
    struct unnamed_sku unnamed[ORDER_LINES_MAX];
};

static uint64_t count_held(const Holdfast__Order *o, struct str sku)
{
    for (size_t i = 0; i < o->n_lines; i++) {
        if (str_equal(sku, str_from(o->lines[i]->sku))) {
            return o->lines[i]->quantity - o->lines[i]->refunded;
        }
    }
    return 0;
}

/* Counts the units of the SKU in the command's order lines from `first` on. */
static uint64_t count_wanted(const struct command *c, size_t first, struct str sku)
{
    uint64_t units = 0;
    for (size_t i = first; i < c->order_exchange.lines_count; i++) {
        const struct command_line *line = &c->order_exchange.lines[i];
        units += str_equal(sku, line->sku) ? line->quantity : 0;
    }
    return units;
}

static void compare(const struct ctl *ctl, const Holdfast__Order *o, const struct command *c,
                    struct comparison *x)
{
    CHECK(o->n_lines <= ORDER_LINES_MAX);
    for (size_t i = 0; i < c->order_exchange.lines_count; i++) {
        struct str sku = c->order_exchange.lines[i].sku;
        bool is_last_mention = count_wanted(c, i + 1, sku) == 0;
        if (is_last_mention && count_wanted(c, 0, sku) > count_held(o, sku)) {
            x->added_count++;
            x->lost_units -= (int64_t)(count_wanted(c, 0, sku) - count_held(o, sku));
        }
    }
    for (size_t i = 0; i < o->n_lines; i++) {
        struct str sku = str_from(o->lines[i]->sku);
        uint32_t held = (uint32_t)count_held(o, sku);
        uint64_t wanted = count_wanted(c, 0, sku);
        x->lost_units += wanted < held ? (int64_t)(held - wanted) : 0;
        if (held == 0 || wanted > 0) {
            continue;
        }
        if (option_names_sku(ctl, sku)) {
            x->zero_count++;
        } else {
            x->unnamed[x->unnamed_count++] =
                (struct unnamed_sku){.id = o->lines[i]->sku, .held = held};
        }
    }
}

static void append_given_options(const struct ctl *ctl, struct text *t)
{
    const struct ctl_value *order = ctl_value(ctl, "ORDER");
    for (size_t i = 0; i < ctl->arguments.count; i++) {
        const struct ctl_value *v = &ctl->arguments.values[i];
        if (!v->explicit || v == order) {
            continue;
        }
        if (v->parameter->type == CTL_FLAG) {
            text_appendf(t, " --%s", v->parameter->name);
        } else if ((v->parameter->flags & CTL_REPEATED) == 0) {
            text_appendf(t, " --%s %s", v->parameter->name, shell_word(v->text));
        } else {
            for (size_t k = 0; k < v->items_count; k++) {
                text_appendf(t, " --%s %s", v->parameter->name, shell_word(v->items[k]));
            }
        }
    }
}

static void show_command(const struct ctl *ctl, const struct comparison *x, bool keeps)
{
    struct text options = TEXT_INIT;
    append_given_options(ctl, &options);
    for (const struct unnamed_sku *s = x->unnamed; s < x->unnamed + x->unnamed_count; s++) {
        text_appendf(&options, " --line %s=%" PRIu32, shell_word(s->id), keeps ? s->held : 0);
    }
    ctl_hint("holdfastctl order exchange %s%s  # %s", ctl_text(ctl, "ORDER"),
             text_cstring(&options),
             keeps ? "keeps them; lower each number by the units that are replaced"
                   : "gives back all of them");
    text_close(&options);
}

enum ctl_exit exchange_lines_check(const struct ctl *ctl, const Holdfast__Order *o,
                                   const struct command *c)
{
    bool holds_units = o->status == ORDER_PAID || o->status == ORDER_PENDING_PAYMENT;
    if (!holds_units || c->order_exchange.lines_count == 0) {
        return CTL_OK;
    }
    struct comparison x = {};
    compare(ctl, o, c, &x);
    bool replaces_all = x.unnamed_count + x.zero_count <= x.added_count && x.lost_units <= 0;
    if (x.unnamed_count == 0 || replaces_all) {
        return CTL_OK;
    }
    ctl_say("nothing was changed: the new order gets only the units in --line, which leaves out "
            "more than it adds. Name each SKU of the order with the units that stay, or with 0");
    show_command(ctl, &x, true);
    show_command(ctl, &x, false);
    return CTL_USAGE;
}
