/* Makes a script smaller. Each change is kept if the script still breaks the rule. */
#include "base/check.h"
#include "tests/fairness/search/script.h"

/* The first steps initialize the engine and raise its format. Nodes apply no command before its format is in force. */
#define FIXED_STEPS 2

static bool breaks(const struct script *s, enum fairness_rule rule)
{
    struct trial t;
    trial_begin(&t);
    trial_continue(&t, s);
    trial_end(&t);
    return (t.broken >> rule & 1) != 0;
}

static bool try_without(struct script *s, enum fairness_rule rule, uint32_t first, uint32_t count)
{
    static struct script smaller;
    smaller.count = s->count - count;
    memcpy(smaller.steps, s->steps, first * sizeof *s->steps);
    memcpy(smaller.steps + first, s->steps + first + count,
           (smaller.count - first) * sizeof *s->steps);
    if (!breaks(&smaller, rule)) {
        return false;
    }
    s->count = smaller.count;
    memcpy(s->steps, smaller.steps, s->count * sizeof *s->steps);
    return true;
}

static bool remove_steps(struct script *s, enum fairness_rule rule)
{
    uint32_t before = s->count;
    for (uint32_t count = s->count / 2; count > 0; count /= 2) {
        for (uint32_t end = s->count; end >= FIXED_STEPS + count; end -= count) {
            (void)try_without(s, rule, end - count, count);
        }
    }
    return s->count < before;
}

/* c may borrow from the step. NULL: only time passes. */
static bool try_command(struct script *s, enum fairness_rule rule, struct step *step,
                        const struct command *c)
{
    const struct step old = *step;
    struct step next = old;
    next.size = c != NULL ? command_encode(c, next.command, sizeof next.command) : 0;
    if ((c != NULL && next.size == 0) ||
        (next.size == old.size && memcmp(next.command, old.command, old.size) == 0)) {
        return false;
    }
    *step = next;
    if (breaks(s, rule)) {
        return true;
    }
    *step = old;
    return false;
}

/* Makes the nth simplification of a sale. Returns false if there are fewer. */
static bool simplify_sale(struct command_sale *d, uint32_t n)
{
    enum { HOLD, ELIGIBILITY, ALLOCATION, OPENING, OFFERS };
    if (n == HOLD) {
        d->line_hold_ms = 0;
    } else if (n == ELIGIBILITY) {
        d->eligibility_required = false;
    } else if (n == ALLOCATION) {
        d->allocation = ALLOCATION_FIRST_COME;
        d->draws_ms = 0;
        d->draw_source = STR_LITERAL("");
    } else if (n == OPENING) {
        d->opens_ms = 0;
    } else if (n - OFFERS < d->offers_count) {
        d->offers[n - OFFERS].oversell_allowance = 0;
    } else if (n - OFFERS < 2u * d->offers_count) {
        uint32_t gone = n - OFFERS - d->offers_count;
        d->offers[gone] = d->offers[--d->offers_count];
    } else {
        return false;
    }
    return true;
}

static bool simplify_step(struct script *s, enum fairness_rule rule, struct step *step)
{
    struct command c;
    bool alone = step[-1].index != step->index;
    alone = alone && (step == &s->steps[s->count - 1] || step[1].index != step->index);
    bool changed = alone && try_command(s, rule, step, NULL);
    for (uint32_t n = 0; step->size > 0; n++) {
        CHECK(command_decode(&c, step->command, step->size) == 0);
        if (c.kind != COMMAND_SALE_PUT || !simplify_sale(&c.sale_put, n)) {
            break;
        }
        changed = try_command(s, rule, step, &c) || changed;
    }
    return changed;
}

void script_shrink(struct script *s, enum fairness_rule rule)
{
    CHECK(breaks(s, rule));
    for (bool changed = true; changed;) {
        changed = remove_steps(s, rule);
        for (uint32_t i = FIXED_STEPS; i < s->count; i++) {
            changed = simplify_step(s, rule, &s->steps[i]) || changed;
        }
    }
}
