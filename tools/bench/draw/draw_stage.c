/* What happens around the people of a draw: the sale, the seal, the value, the turns. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/draw/draw.h"

#define LOOK_MS 100
#define SOURCE  "random bytes of this computer, made after the list is sealed"

/* ---- time passes ---- */

/* Runs the loop for so long, with the people in it. */
static void pass_time(struct draw *d, uint64_t time_ms)
{
    uint64_t until = clock_monotonic_ms() + time_ms;
    while (clock_monotonic_ms() < until) {
        uv_run(d->run.target.loop, UV_RUN_ONCE);
    }
}

static bool is_late(const struct draw *d)
{
    return clock_monotonic_ns() > d->run.report.began_ns + d->options.limit_ms * 1000000;
}

/* ---- the sale ---- */

static int find_cluster(struct run *run)
{
    if (run->kill_leader) {
        return run_find_leader(run);
    }
    if (run->target.state_path == NULL) {
        return cluster_find_ctl(&run->cluster, run->ctl);
    }
    return cluster_init(&run->cluster, &run->target, run->ctl, run->restart_command);
}

static int create_sale(struct draw *d)
{
    const struct draw_options *o = &d->options;
    d->run.catalog = catalog_plan("draw", d->run.name, o->units);
    d->run.catalog.draws_ms = clock_wall_ms() + (int64_t)(o->enter_ms + o->enter_ms / 2);
    d->run.catalog.draw_source = SOURCE;
    d->run.catalog.opens_ms = d->run.catalog.draws_ms;
    d->run.catalog.payment_timeout_ms = o->payment_timeout_ms;
    return catalog_create(&d->run.target, &d->run.catalog);
}

int draw_prepare(struct draw *d)
{
    const struct draw_options *o = &d->options;
    struct crowd *crowd = &d->run.crowd;
    if (find_cluster(&d->run) != 0 || run_connect(&d->run) != 0) {
        return -1;
    }
    d->run.report.began_ns = clock_monotonic_ns();
    if (create_sale(d) != 0) {
        return -1;
    }
    run_open_crowd(&d->run,
                   (struct crowd_options){.actions = entrant_actions,
                                          .ctx = d,
                                          .people = (uint32_t)o->buyers,
                                          .span_ms = (uint32_t)(o->enter_ms + o->limit_ms)});
    crowd->start_ns = d->run.report.began_ns;
    d->entrants = check_calloc(o->buyers, sizeof *d->entrants);
    for (unsigned i = 0; i < o->buyers; i++) {
        snprintf(d->entrants[i].user, sizeof d->entrants[i].user, "%s-u%u", d->run.catalog.sale, i);
        crowd_plan(crowd, crowd_person(crowd, i), ENTRANT_ENTERING,
                   crowd_random_ms(crowd, o->enter_ms));
    }
    crowd_start(crowd, d->run.target.loop);
    report_tell(
        &d->run.report,
        "%s: %d units are drawn among all who enter within %.1f s, regardless of who is first",
        d->run.catalog.sale, (int)o->units, (double)o->enter_ms * 1.5 / 1e3);
    return 0;
}

/* ---- the draw ---- */

/* Waits until the draw is in this state, and gives what was published of it; NULL after saying why. */
static json_t *await_state(struct draw *d, const char *state)
{
    char path[128];
    snprintf(path, sizeof path, "/v1/sales/%s/draw", d->run.catalog.sale);
    for (;;) {
        struct answer a;
        if (target_expect(&d->run.target, TARGET_PUBLIC, "GET", path, NULL, NULL, &a) != 0) {
            return NULL;
        }
        if (strcmp(json_member_text(a.json, "state"), state) == 0) {
            return a.json;
        }
        if (is_late(d)) {
            fprintf(stderr,
                    "the draw did not reach the state '%s' within %d s; its state is '%s'\n", state,
                    (int)(d->options.limit_ms / 1000), json_member_text(a.json, "state"));
            answer_close(&a);
            return NULL;
        }
        answer_close(&a);
        pass_time(d, LOOK_MS / 4);
    }
}

/* Nobody could know this value when the list was sealed. */
static int enter_value(struct draw *d)
{
    uint8_t bytes[16];
    char value[2 * sizeof bytes + 1], path[128];
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(value, sizeof value, bytes, sizeof bytes);
    snprintf(path, sizeof path, "/v1/sales/%s/draw", d->run.catalog.sale);
    int rc = target_expect(&d->run.target, TARGET_ADMIN, "POST", path, NULL,
                           json_pack("{s:s}", "value", value), NULL);
    if (rc == 0) {
        report_tell(&d->run.report,
                    "the random value that determines the ranks is created only now: %s", value);
    }
    return rc;
}

int draw_enter(struct draw *d)
{
    while (d->run.crowd.busy > 0) {
        uv_run(d->run.target.loop, UV_RUN_ONCE);
        if (run_wants_kill(&d->run) && d->entered >= d->options.buyers / 2) {
            run_kill_leader(&d->run, d->entered, "entries");
        }
    }
    if (d->run.killed && run_restart_node(&d->run) != 0) {
        return -1;
    }
    json_t *sealed = await_state(d, "sealed");
    if (sealed == NULL) {
        return -1;
    }
    report_tell(&d->run.report, "%d buyers have entered, and the list is sealed: SHA-256 %.16s...",
                (int)d->entered, json_member_text(sealed, "seal"));
    json_decref(sealed);
    if (enter_value(d) != 0) {
        return -1;
    }
    json_t *done = await_state(d, "done");
    json_decref(done);
    return done != NULL ? 0 : -1;
}

/* ---- the turns ---- */

/* Who has an order now? At any moment these must be the first places, without a gap. */
static int look(struct draw *d)
{
    struct catalog_order *orders;
    size_t count;
    if (catalog_list(&d->run.target, &d->run.catalog, &orders, &count) != 0) {
        return -1;
    }
    uint32_t now_ms = crowd_time_ms(&d->run.crowd, clock_monotonic_ns());
    for (size_t i = 0; i < count; i++) {
        struct entrant *b = entrant_find(d, orders[i].user);
        if (b == NULL || b->place == 0 || b->place > count) {
            d->out_of_turn++;
        } else {
            entrant_take_turn(d, b, &orders[i], now_ms);
        }
    }
    free(orders);
    return 0;
}

int draw_sell(struct draw *d)
{
    const struct draw_options *o = &d->options;
    uint64_t moved_up = 0;
    bool told = false;
    int rc = 0;
    while (rc == 0 && d->paid + d->lost_paying < o->units && d->out_of_turn == 0 && !is_late(d)) {
        rc = look(d);
        if (!told && d->moved_up == 0 && d->paid >= o->payers) {
            told = true;
            report_tell(&d->run.report, "ranks 1 to %d got an order automatically; %d have paid",
                        (int)o->units, (int)d->paid);
        }
        if (d->moved_up > moved_up) {
            report_tell(&d->run.report,
                        "%d buyers did not pay in time; their units go to the next ranks",
                        (int)(d->moved_up - moved_up));
            moved_up = d->moved_up;
        }
        pass_time(d, LOOK_MS);
    }
    if (rc == 0 && d->paid < o->units && d->out_of_turn == 0) {
        if (is_late(d)) {
            fprintf(stderr, "time limit of %d s reached: ", (int)(o->limit_ms / 1000));
        }
        fprintf(stderr, "%d of %d units paid\n", (int)d->paid, (int)o->units);
        rc = -1;
    } else if (rc == 0) {
        report_tell(&d->run.report, "all %d units are paid", (int)d->paid);
    }
    return rc;
}
