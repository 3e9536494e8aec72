/* The losses of stock. See losses.h.
 *
 * Lost stock changes, restocked refunds, cancelled missing units (losses_booked.c) and the units of lost orders are added up for
 * each SKU, because a lost order may have taken units of a lost delivery. A negative sum is taken off sale at once. A positive sum is only listed,
 * because PostgreSQL may lack the last orders that took them. The units of lost orders are also recorded as withheld or departed,
 * for later stock counts: proto/recovery/withheld.h.
 *
 * A catalogue can lose orders for tens of thousands of SKUs, so each step sends the commands of many SKUs together.
 *
 * Failure modes: only a cluster on hold can be oversold by a command. If selling has resumed, or if an earlier release has already
 * been refused, a SKU can have fewer units than must be taken. The rest is listed as a shortfall: the SKU's sales are paused,
 * and their rows lower the oversell allowances (losses_changes.c). A SKU with both missing and oversold units needs two commands.
 * If a run ends between them, and staff change that SKU's stock before the next run, the SKU must be counted. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/reply.h"
#include "proto/recovery/held_back.h"
#include "server/start/restore.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

#define REASON   "held back after a restore"
#define REPEATED "repeated after a restore"

_Static_assert(HELD_BACK_INDEX_MIN <= RESTORE_INDEX_GAP && HELD_BACK_TERM_MIN <= RESTORE_TERMS,
               "stock counts recognize a restored cluster by these");

#define WINDOW_SKUS 256

struct sku_loss {
    const char *id;
    int64_t sum, held, departed;
    int64_t missing;             /* that the SKU must have afterwards */
    const json_t *figures;       /* see losses_follow_figures */
    const json_t *first_entry;   /* its oldest lost ledger entry, or NULL */
    Holdfast__Response *before;  /* NULL: the cluster lacks the SKU */
    struct losses_command *step; /* the current one */
    char reason[REASON_SIZE_MAX + 1];
};

/* The key counts as reused if an earlier run has done the step. */
static bool is_done(const struct reply *reply)
{
    return reply->result == RESULT_OK || reply->result == RESULT_IDEMPOTENCY_KEY_REUSED;
}

static bool has_lost_orders(const struct sku_loss *s)
{
    return s->held > 0 || s->departed > 0;
}

/* Whether lost orders need more units than are available. An adjustment then oversells the SKU. */
static bool oversells(const struct sku_loss *s, int64_t units)
{
    const Holdfast__Sku *sku = s->before->skus->items[0];
    return (has_lost_orders(s) && units > sku->available) || units > sku->received;
}

static void prepare_removal(const struct losses *l, struct sku_loss *s, int64_t units,
                            const char *step, bool is_write_off)
{
    struct command *c = losses_begin_command(l, s->step, step, s->id);
    if (is_write_off) {
        c->kind = COMMAND_STOCK_WRITE_OFF;
        c->stock_write_off.sku = str_from(s->id);
        c->stock_write_off.reason = STR_LITERAL(REASON);
        c->stock_write_off.units = units;
    } else {
        c->kind = COMMAND_STOCK_ADJUST;
        c->stock_adjust.sku = str_from(s->id);
        c->stock_adjust.reason = STR_LITERAL(REASON);
        c->stock_adjust.delta = -units;
    }
}

/* An earlier run may have sent another command for the step, for example in an older format. Its outcome counts. */
static enum ctl_exit recall_reply(struct losses *l, struct sku_loss *s)
{
    return s->step->reply.result == RESULT_IDEMPOTENCY_KEY_REUSED
               ? losses_read_refusal(l, &s->step->command, &s->step->reply)
               : CTL_OK;
}

/* After a refused removal, takes as many units as the SKU has, and subtracts them from *left. */
static enum ctl_exit take_part(struct losses *l, struct sku_loss *s, int64_t *left)
{
    /* The refusal is stored under its key, so a second run gets the same number. */
    int64_t most = MIN(s->step->reply.amount, *left);
    if (s->step->reply.result != RESULT_INSUFFICIENT_STOCK || most <= 0) {
        return CTL_OK;
    }
    prepare_removal(l, s, most, "hold-part", !oversells(s, most));
    enum ctl_exit rv = losses_submit(l, &s->step->command, &s->step->reply);
    rv = rv == CTL_OK ? recall_reply(l, s) : rv;
    *left -= s->step->reply.result == RESULT_OK ? most : 0;
    return rv;
}

/* A SKU that was lost too is created, if it needs a record. */
static enum ctl_exit read_sku(struct losses *l, struct sku_loss *s)
{
    enum ctl_exit rv = losses_find_sku(l->ctl, s->id, &s->before);
    if (rv != CTL_OK || !has_lost_orders(s) || l->dry) {
        return rv;
    }
    if (s->before == NULL) {
        struct command put = {
            .kind = COMMAND_SKU_PUT,
            .key = str_from(losses_key(l, "put", s->id)),
            .sku_put = {.sku = str_from(s->id), .title = STR_LITERAL(""), .expected_version = 0}};
        rv = losses_submit(l, &put, &s->step->reply);
        rv = rv == CTL_OK ? losses_find_sku(l->ctl, s->id, &s->before) : rv;
    }
    return rv;
}

/* Prepares the count that changes nothing and records units of lost orders in the ledger. */
static void prepare_record(struct losses *l, struct sku_loss *s, bool have_departed)
{
    int64_t units = have_departed ? s->departed : s->held;
    s->step->command.key = STR_LITERAL("");
    if (units <= 0 || l->dry || s->before == NULL) {
        return;
    }
    const Holdfast__Sku *sku = s->before->skus->items[0];
    held_back_write_reason(s->reason, units, have_departed, clock_wall_ms());
    struct command *c =
        losses_begin_command(l, s->step, have_departed ? "departed" : "record", s->id);
    c->kind = COMMAND_STOCK_COUNT;
    c->if_version = command_if_stock(sku->version, sku->received);
    c->stock_count.sku = str_from(s->id);
    c->stock_count.reason = str_from(s->reason);
    c->stock_count.counted = sku->received > 0 ? sku->received : 0;
    c->stock_count.unshipped = -1;
}

static enum ctl_exit record_units(struct losses *l, struct sku_loss *skus, size_t count,
                                  bool have_departed)
{
    for (size_t i = 0; i < count; i++) {
        prepare_record(l, &skus[i], have_departed);
    }
    enum ctl_exit rv = losses_submit_together(l, skus[0].step, count);
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        if (!is_done(&skus[i].step->reply)) {
            ctl_refused(l->ctl, &skus[i].step->reply, &skus[i].step->command);
            rv = CTL_REFUSED;
        }
    }
    return rv;
}

/* Returns the write-off after which s->missing units are missing, as far as the SKU has received them. */
static int64_t size_write_off(const struct sku_loss *s)
{
    const Holdfast__Sku *sku = s->before->skus->items[0];
    if (s->missing <= sku->missing) {
        return 0;
    }
    int64_t units = s->missing - sku->missing + (sku->available > 0 ? sku->available : 0);
    return units < sku->received ? units : sku->received;
}

static enum ctl_exit has_step_run(struct losses *l, const struct sku_loss *s, const char *step,
                                  bool *has_run)
{
    enum step_outcome outcome;
    enum ctl_exit rv = losses_find_step(l->ctl, losses_key(l, step, s->id), &outcome);
    *has_run = outcome != STEP_UNKNOWN;
    return rv;
}

/* Writes off the part of the *left units that is not oversold, and subtracts it. This comes first, because a write-off
 * cannot take `received` below zero. */
static enum ctl_exit write_off_part(struct losses *l, struct sku_loss *s, int64_t *left)
{
    const json_t *first = s->first_entry;
    bool is_settled = false, has_run = false;
    enum ctl_exit rv = has_step_run(l, s, "hold", &is_settled);
    rv = rv == CTL_OK ? has_step_run(l, s, "hold-missing", &has_run) : rv;
    if (rv != CTL_OK || is_settled || first == NULL) {
        return rv;
    }
    int64_t in_backup = losses_number(first, "received") - losses_number(first, "change");
    int64_t units = has_run ? in_backup - s->before->skus->items[0]->received : size_write_off(s);
    if (units <= 0 || units >= *left) {
        return CTL_OK;
    }
    prepare_removal(l, s, units, "hold-missing", true);
    rv = losses_submit(l, &s->step->command, &s->step->reply);
    *left -= rv == CTL_OK && is_done(&s->step->reply) ? units : 0;
    return rv;
}

/* Prepares the command that takes the SKU's negative sum off sale. Units that were missing become missing again. */
static enum ctl_exit prepare_hold(struct losses *l, struct sku_loss *s)
{
    int64_t left = -s->sum;
    bool has_missing = s->missing > 0;
    bool is_write_off = !oversells(s, left) || (has_missing && size_write_off(s) >= left);
    enum ctl_exit rv = has_missing && !is_write_off ? write_off_part(l, s, &left) : CTL_OK;
    prepare_removal(l, s, left, "hold", is_write_off);
    return rv;
}

static enum ctl_exit take_off_sale(struct losses *l, struct sku_loss *skus, size_t count)
{
    enum ctl_exit rv = CTL_OK;
    for (struct sku_loss *s = skus; rv == CTL_OK && s < skus + count; s++) {
        s->step->command.key = STR_LITERAL("");
        if (s->before != NULL && s->sum < 0) {
            rv = prepare_hold(l, s);
        }
    }
    rv = rv == CTL_OK ? losses_submit_together(l, skus[0].step, count) : rv;
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        rv = recall_reply(l, &skus[i]);
    }
    return rv;
}

/* Whether the SKU had or has missing units, or may have got some from take_off_sale. */
static bool may_have_missing(const struct losses *l, const struct sku_loss *s)
{
    const Holdfast__Sku *sku = s->before->skus->items[0];
    return s->missing > 0 || sku->missing > 0 || sku->available + s->sum < 0 ||
           json_object_get(l->oversold, s->id) != NULL ||
           json_is_true(json_object_get(s->figures, "must_record"));
}

static enum ctl_exit state_oversold(struct losses *l, struct sku_loss *skus, size_t count)
{
    struct losses_command *counts = check_calloc(count, sizeof counts[0]);
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < count; i++) {
        struct sku_loss *s = &skus[i];
        if (s->before != NULL && may_have_missing(l, s)) {
            rv = losses_prepare_oversold(l, s->id, s->figures, &counts[i], s->reason);
        }
    }
    rv = rv == CTL_OK ? losses_submit_together(l, counts, count) : rv;
    free(counts);
    return rv;
}

/* Marks the row if orders lack units after the write-off, as when two histories have sold the same ones. */
static enum ctl_exit mark_missing_units(struct losses *l, const char *id, json_t *row)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_sku(l->ctl, id, &response);
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Sku *sku = response->skus->items[0];
    json_int_t missing = sku->missing;
    json_int_t oversold = -sku->available;
    if (oversold > 0) {
        losses_describe(row, "; it is oversold by %lld until the next delivery or release",
                        oversold);
        losses_add_details(row, "{s:I}", "oversold", oversold);
    }
    if (missing > 0) {
        losses_describe(
            row, "; its orders now lack %lld, so add stock, or refund and release lost orders",
            missing);
        losses_add_details(row, "{s:I}", "missing", missing);
    }
    if (missing > 0 || oversold > 0) {
        losses_add_task(row, "cover_missing_units");
    }
    ctl_free(response);
    return rv;
}

static enum ctl_exit finish_sku(struct losses *l, struct sku_loss *s)
{
    const char *id = s->id;
    int64_t sum = s->sum;
    bool is_new = s->before == NULL && (!has_lost_orders(s) || !l->dry);
    /* A dry run does not create a lost SKU. */
    bool is_taken = s->before != NULL ? is_done(&s->step->reply) : !is_new;
    int64_t left = sum < 0 && !is_taken ? -sum : 0;
    enum ctl_exit rv = left > 0 && s->before != NULL ? take_part(l, s, &left) : CTL_OK;
    if (rv == CTL_OK && sum < 0 && left < -sum) {
        json_t *row = losses_add(l, "stock", id, LOSS_HELD_BACK,
                                 "%" PRId64 " %s taken off sale for lost orders and stock changes",
                                 -sum - left, -sum - left == 1 ? "unit is" : "units are");
        losses_set_change(row, "stock.decrease", "{s:I}", "units", (json_int_t)(-sum - left));
        rv = mark_missing_units(l, id, row);
    }
    if (rv == CTL_OK && (sum > 0 || is_new)) {
        json_t *row =
            losses_add(l, "stock", id, LOSS_MANUAL,
                       "%s%" PRId64 " delivered or restocked units are left after lost orders",
                       is_new ? "the SKU is new; " : "", sum > 0 ? sum : 0);
        bool has_missing = s->before != NULL && s->before->skus->items[0]->missing > 0;
        losses_set_change(row, "stock.increase", "{s:I, s:b, s:b}", "units",
                          (json_int_t)(sum > 0 ? sum : 0), "created", is_new, "has_missing_units",
                          has_missing);
        if (has_missing) {
            losses_describe(row, "; add them before any refund or exchange of this SKU, which "
                                 "would cancel its missing units");
        }
        if (is_new) {
            losses_add_command(row, "command", "sku put -- %s", shell_word(id));
        }
        if (sum > 0) {
            losses_add_command(row, "command",
                               "sku adjust --reason '" REPEATED "' --idempotency-key "
                               "%s -- %s %" PRId64,
                               losses_key(l, "add", id), shell_word(id), sum);
            losses_expect(l, row,
                          json_pack("{s:s, s:s, s:s}", "action", "stock.adjust", "about", id,
                                    "reason", REPEATED));
        }
    }
    if (rv == CTL_OK && left > 0) {
        losses_count(l->short_skus, id, left);
        json_t *row = losses_add(
            l, "stock", id, LOSS_MANUAL,
            "lost orders have %" PRId64 " more units than can be taken off sale, so the "
            "SKU's sales are paused: lower their oversell allowances with the commands of "
            "their rows before you resume them. After the next delivery, you can raise them "
            "again and run: holdfastctl sku write-off --reason '" REASON "' -- %s %" PRId64,
            left, shell_word(id), left);
        losses_set_change(row, "stock.shortfall", "{s:I}", "units", (json_int_t)left);
        losses_set_obstacle(row, "not_in_stock");
        losses_add_step(row, "deferred_steps", "sku write-off --reason '" REASON "' -- %s %" PRId64,
                        shell_word(id), left);
    }
    return rv;
}

/* Returns a new object with the oldest lost ledger entry of each SKU. */
static json_t *index_first_entries(const struct losses *l)
{
    json_t *entries = json_object();
    for (size_t i = json_array_size(l->stock_changes); i-- > 0;) {
        json_t *entry = json_array_get(l->stock_changes, i);
        json_object_set(entries, losses_text(entry, "sku"), entry);
    }
    return entries;
}

/* A SKU's missing units can change although it has no sum, for example by a repeated late payment. */
static void add_to_sums(struct losses *l, json_t *skus)
{
    json_t *value;
    const char *sku;
    json_object_foreach(skus, sku, value)
    {
        losses_count(l->units, sku, 0);
    }
}

static enum ctl_exit settle_skus(struct losses *l)
{
    struct sku_loss *skus = check_calloc(WINDOW_SKUS, sizeof skus[0]);
    struct losses_command *steps = check_calloc(WINDOW_SKUS, sizeof steps[0]);
    enum ctl_exit rv = CTL_OK;
    json_t *figures = losses_follow_figures(l);
    json_t *first_entries = index_first_entries(l);
    add_to_sums(l, figures);
    add_to_sums(l, l->oversold);
    void *next = json_object_iter(l->units);
    while (rv == CTL_OK && next != NULL) {
        size_t count = 0;
        for (; next != NULL && count < WINDOW_SKUS; next = json_object_iter_next(l->units, next)) {
            const char *id = json_object_iter_key(next);
            steps[count].command.key = STR_LITERAL("");
            skus[count] =
                (struct sku_loss){.id = id,
                                  .step = &steps[count],
                                  .sum = losses_number(l->units, id),
                                  .missing = losses_number(json_object_get(figures, id), "missing"),
                                  .figures = json_object_get(figures, id),
                                  .departed = losses_number(l->departed, id),
                                  .first_entry = json_object_get(first_entries, id),
                                  .held = losses_number(l->held_back, id)};
            count++;
        }
        for (size_t i = 0; rv == CTL_OK && i < count; i++) {
            rv = read_sku(l, &skus[i]);
        }
        rv = rv == CTL_OK ? record_units(l, skus, count, false) : rv;
        rv = rv == CTL_OK ? record_units(l, skus, count, true) : rv;
        rv = rv == CTL_OK ? take_off_sale(l, skus, count) : rv;
        rv = rv == CTL_OK ? state_oversold(l, skus, count) : rv;
        for (size_t i = 0; i < count; i++) {
            rv = rv == CTL_OK ? finish_sku(l, &skus[i]) : rv;
            ctl_free(skus[i].before);
        }
    }
    json_decref(figures);
    json_decref(first_entries);
    free(steps);
    free(skus);
    return rv;
}

static enum ctl_exit pause_if_short(struct losses *l, const Holdfast__Sale *sale)
{
    for (size_t i = 0; i < sale->n_offers && sale->phase != SALE_CLOSED; i++) {
        if (json_object_get(l->short_skus, sale->offers[i]->sku) != NULL) {
            struct command c = {.kind = COMMAND_SALE_PAUSE,
                                .key = str_from(losses_key(l, "pause", sale->id)),
                                .sale_control = {.sale = str_from(sale->id),
                                                 .expected_version = COMMAND_VERSION_ANY}};
            struct reply reply;
            (void)losses_array(l->sale_changes, sale->id); /* so that it gets a row */
            return l->dry ? CTL_OK : losses_submit(l, &c, &reply);
        }
    }
    return CTL_OK;
}

static enum ctl_exit pause_short_sales(struct losses *l)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list, CLIENT_TARGET_LEADER}};
    enum ctl_exit rv = CTL_OK;
    while (ctl_next_page(l->ctl, &pages)) {
        for (size_t i = 0; rv == CTL_OK && i < pages.count; i++) {
            rv = pause_if_short(l, pages.items[i]);
        }
    }
    return rv != CTL_OK ? rv : pages.rv;
}

/* The lost entries may include those of an earlier restore. A release among them must lower `withheld` again. */
static void count_held_back(struct losses *l, const char *sku, const json_t *change)
{
    const char *name = losses_text(change, "kind");
    enum stock_change_kind kind = strcmp(name, "count") == 0 ? STOCK_COUNT : STOCK_ADJUSTMENT;
    struct str reason = str_from(losses_text(change, "reason"));
    struct held_back held = {0};
    struct held_back_end end;
    if (strcmp(name, "write_off") == 0) {
        return;
    }
    if (held_back_read_end(kind, losses_number(change, "change"), reason, &end)) {
        char subject[sizeof end.order + sizeof " released"];
        snprintf(subject, sizeof subject, "%s %s", end.order,
                 end.is_shipped ? "shipped" : "released");
        json_t *ends = losses_object(l->ends, sku);
        /* A release that is taken back cancels a lost one first. */
        int64_t sum = losses_number(ends, subject) + end.units;
        json_object_set_new(ends, subject, json_integer(sum > 0 ? sum : 0));
        held.units = sum < 0 ? -sum : 0;
    } else {
        held_back_add_entry(&held, kind, losses_number(change, "change"), reason);
    }
    losses_count(l->held_back, sku, held.units);
    losses_count(l->departed, sku, held.departed);
}

enum ctl_exit losses_settle_stock(struct losses *l)
{
    json_t *value;
    const char *sku;
    json_object_foreach(l->returned, sku, value) /* so far only the restocked ones */
    {
        losses_count(l->units, sku, json_integer_value(value));
    }
    for (size_t i = 0; i < json_array_size(l->stock_changes); i++) {
        const json_t *change = json_array_get(l->stock_changes, i);
        const char *reason = losses_text(change, "reason");
        sku = losses_text(change, "sku");
        if (strcmp(losses_text(change, "kind"), "refund") == 0) {
            int64_t units = -losses_number(change, "change"); /* negative after a won dispute */
            if (units > 0 && json_object_get(l->absent, losses_text(change, "order")) == NULL) {
                losses_count(l->returned, sku, units);
            }
            continue; /* these units were sold, and the refund has its own row */
        }
        losses_count(l->units, sku, losses_number(change, "change"));
        count_held_back(l, sku, change);
        json_t *row =
            losses_add(l, "stock_change", sku, LOSS_NONE,
                       "%s of %+" PRId64 " by %s%s%s; it is included in the SKU's stock row",
                       losses_text(change, "kind"), losses_number(change, "change"),
                       losses_text(change, "by"), reason[0] != '\0' ? ": " : "", reason);
        losses_set_change(row, "stock.change", "{s:s, s:I, s:s, s:o}", "kind",
                          losses_text(change, "kind"), "units",
                          (json_int_t)losses_number(change, "change"), "by",
                          losses_text(change, "by"), "reason", ctl_text_or_null(reason));
    }
    losses_count_taken_from_stock(l);
    losses_book_cancelled(l);
    enum ctl_exit rv = settle_skus(l);
    rv = rv == CTL_OK ? losses_repeat_ends(l) : rv;
    rv = rv == CTL_OK ? losses_repeat_counts(l, false) : rv;
    losses_add_short_parts(l);
    return rv == CTL_OK && json_object_size(l->short_skus) > 0 ? pause_short_sales(l) : rv;
}
