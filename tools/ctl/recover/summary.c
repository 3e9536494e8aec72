/* The last screen of a recovery: up to when holdfast knows what happened, the sums of the losses, and what to do next. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/recover/recover.h"
#include "tools/ctl/restore/losses.h"

/* Returns {action: {kind: the number of rows}}. */
static json_t *sum_losses(const json_t *rows)
{
    json_t *sums = json_object();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *action = losses_text(row, "action");
        losses_count(losses_object(sums, action), losses_text(row, "kind"), 1);
    }
    return sums;
}

static bool has_restored_checkout(const struct recovery *r)
{
    return r->checkout.state == CHECKOUT_INTACT && r->record.checkout_ms != 0;
}

static json_t *pack_checkout(const struct recovery *r)
{
    if (r->checkout.state == CHECKOUT_NONE) {
        return json_null();
    }
    if (has_restored_checkout(r)) {
        return json_pack("{s:s, s:o}", "state", "restored", "time",
                         ctl_json_time(r->record.checkout_ms));
    }
    return json_pack("{s:s, s:n}", "state",
                     r->checkout.state == CHECKOUT_INTACT ? "unchanged" : "not_restored", "time");
}

static void explain_checkout(const struct recovery *r)
{
    if (has_restored_checkout(r)) {
        struct text dump = TEXT_INIT;
        recover_checkout_describe_dump(r->record.checkout_ms, &dump);
        fprintf(stderr,
                "The checkout service's database was restored from %s.\n"
                "Orders that were shipped since then are on the warehouse list again.\n"
                "Mark them as shipped, and repeat later address corrections and erasures.\n"
                "Do so when the service has logged 'caught up with Stripe'.\n",
                text_cstring(&dump));
        if (r->ending != ENDING_ON_HOLD) {
            fprintf(stderr, "Start that service: see docs/operations/backup-and-restore.md.\n");
        }
        text_close(&dump);
    } else if (r->checkout.state == CHECKOUT_INTACT) {
        fprintf(stderr, "The checkout service's database has survived, and was not changed.\n");
    }
    recover_checkout_warn(r);
}

static void print_result(const struct recovery *r, json_t *sums)
{
    static const char *const states[] = {
        [ENDING_WAITING] = "waiting", [ENDING_ON_HOLD] = "on_hold", [ENDING_RESUMED] = "selling"};
    const struct recover_record *record = &r->record;
    ctl_print(r->setup.ctl, "cluster_id=CLUSTER, time=COMPLETE UNTIL, state",
              json_pack("{s:s, s:s, s:I, s:o, s:I, s:s, s:O, s:o}", "cluster_id",
                        record->cluster_id, "from_cluster_id", record->from_id, "index",
                        (json_int_t)record->index, "time", ctl_json_time(record->time_ms),
                        "first_index", (json_int_t)record->first_index, "state", states[r->ending],
                        "losses", r->ending == ENDING_ON_HOLD ? sums : json_null(), "checkout",
                        pack_checkout(r)));
    (void)fflush(stdout);
}

/* "  need your decision: 3 (refund, sale)" */
static void explain_action(json_t *sums, const char *action, const char *meaning)
{
    struct text kinds = TEXT_INIT;
    json_int_t total = 0;
    const char *kind;
    const json_t *count;
    json_object_foreach(json_object_get(sums, action), kind, count)
    {
        text_appendf(&kinds, "%s%s", kinds.len > 0 ? ", " : " (", kind);
        total += json_integer_value(count);
    }
    fprintf(stderr, "  %s: %lld%s%s\n", meaning, (long long)total, text_cstring(&kinds),
            kinds.len > 0 ? ")" : "");
    text_close(&kinds);
}

static void explain_missing_units(const json_t *rows)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *details = json_object_get(json_array_get(rows, i), "details");
        if (losses_number(details, "missing") > 0 || losses_number(details, "oversold") > 0) {
            count++;
        }
    }
    if (count > 0) {
        fprintf(stderr, "  SKUs with too few units for all of their orders: %zu\n", count);
    }
}

static void explain_hold(const struct recovery *r, json_t *sums)
{
    char time[CLOCK_RFC3339_SIZE];
    unsigned step = 0;
    bool has_losses = json_object_size(sums) > 0;
    clock_format_rfc3339(r->record.time_ms, time);
    fprintf(stderr, "\nThe cluster is on hold: it accepts no orders or payments yet.\n");
    if (has_losses) {
        fprintf(stderr, "The database has recorded changes after the backup:\n");
        fprintf(stderr, "  lost orders whose units are off sale: %lld\n",
                (long long)losses_number(json_object_get(sums, "held_back"), "order"));
        explain_action(sums, "replayed", "changes that were repeated");
        explain_action(sums, "manual", "changes that need your decision");
        explain_missing_units(r->losses);
    }
    fprintf(
        stderr,
        "holdfast cannot know of %s after %s.\n"
        "Their units would be sold again. Later refunds and exchanges are missing too.\n\nNext:\n",
        has_losses ? "other orders" : "orders", time);
    if (!r->is_served) {
        fprintf(stderr, "  %u. Start the services: holdfastctl serve %s\n", ++step, r->setup.dir);
    }
    if (strcmp(r->setup.dir, SERVICES_CONFIG_DIR) != 0) {
        fprintf(stderr, "  %u. For the other commands: export HOLDFAST_CONTEXT=%s\n", ++step,
                shell_word(files_path(&r->setup, "ctl.ini").text));
    }
    if (r->checkout.state == CHECKOUT_INTACT) {
        fprintf(stderr,
                "  %u. Set up and restart the checkout service: see "
                "docs/operations/backup-and-restore.md.\n",
                ++step);
    }
    if (has_losses) {
        fprintf(stderr,
                "  %u. Save and read the list: holdfastctl cluster resume --dry-run -o json > "
                "losses.json\n"
                "     Preview and apply it: holdfastctl cluster apply-losses losses.json\n"
                "     Settle the rest as docs/reference/restore-losses.md says.\n",
                ++step);
    }
    fprintf(stderr,
            "  %u. Report all payments, refunds and disputes again, from ten minutes before that\n"
            "     time, and repeat exchanges. Follow every step of \"Check the last payments\"\n"
            "     in docs/operations/backup-and-restore.md.\n",
            ++step);
    if (r->checkout.state != CHECKOUT_NONE) {
        fprintf(
            stderr,
            "     PAYMENT_ID must begin with pi_, or the checkout service refunds the payment.\n");
    }
    fprintf(stderr, "  %u. Resume selling: holdfastctl cluster resume\n", ++step);
    fprintf(stderr, "  %u. Run holdfastctl check, and export each host's configuration again.\n",
            ++step);
}

static void explain_serving(const struct recovery *r)
{
    if (!r->is_served) {
        fprintf(stderr, "Start this host's services: holdfastctl serve %s\n", r->setup.dir);
    }
}

static void explain_waiting(const struct recovery *r)
{
    const struct setup *s = &r->setup;
    const char *dir = s->uses_systemd ? "" : " --dir DIR";
    fprintf(stderr, "\nThis host is recovered. The cluster starts when most of its hosts are, and "
                    "stays on hold.\n");
    explain_serving(r);
    if (r->needs_bundle) {
        struct checkup_member m;
        fprintf(stderr, "%s the other hosts:\n", r->is_served ? "Recover" : "Then recover");
        for (const char *at = r->record.members; checkup_next_member(&at, &m);) {
            char host[ADDRESS_HOST_SIZE];
            uint16_t port;
            if (strtoull(m.id, NULL, 10) != s->node_id && address_parse(m.node, host, &port) == 0) {
                fprintf(stderr,
                        "  ssh root@%s holdfastctl recover -%s --yes < " RECOVER_BUNDLE "\n",
                        shell_word(host), dir);
            }
        }
        fprintf(stderr, "The bundle contains your orders. Delete it afterwards.\n");
    }
    fprintf(stderr, "%s\n",
            s->uses_systemd
                ? "The last host prints the summary. So does this command, if you repeat it then."
                : "When most hosts run, repeat this command, which prints the summary.");
}

void summary_print(const struct recovery *r)
{
    json_t *sums = sum_losses(r->losses);
    fprintf(stderr, "\n");
    print_result(r, sums);
    switch (r->ending) {
    case ENDING_WAITING:
        explain_waiting(r);
        break;
    case ENDING_ON_HOLD:
        explain_hold(r, sums);
        break;
    case ENDING_RESUMED:
        fprintf(stderr, "\nThis recovery is complete, and the cluster has resumed selling.\n");
        explain_serving(r);
        break;
    }
    explain_checkout(r);
    json_decref(sums);
}
