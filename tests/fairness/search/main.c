/* fairness-search: greedy buyers against the engine, under the checker.
 *
 *     fairness-search [--seed N] [--count N] [--format N] [--features MASK] [--show RULE] [--mixed 1] [--stop 1]
 *
 * Each seed uses a random subset of the generator's features, or those of --features. The run fails, and prints a shrunk script,
 * if a violation is none of the format's known faults. From 2,000 seeds on, it also fails unless it finds each of these that is not rare,
 * or if a rule has nothing to decide in the newest format.
 * --show prints the shrunk script of every violation of one rule. --mixed adds the generator's default mix and tiny limits, which
 * can use any feature. --stop ends the search after the first run with an unknown violation. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "engine/state/status.h"
#include "proto/format.h"
#include "tests/fairness/search/run.h"
#include "tests/unit/rounds.h"

#define COUNT_COMPLETE 2000 /* seeds */

/* How a format breaks the rules of the next one. */
static const struct fault {
    const char *what;
    uint32_t needs;          /* a set of enum greedy_feature */
    enum fairness_rule rule; /* that the search must see broken */
    uint32_t consequences;   /* a bit for each other rule that it can break */
    bool rare;               /* a short search may miss it */
} faults[] = {
    {.what = "a request for more than exists freezes the sale",
     .needs = GREEDY_LINES | GREEDY_HOLDS,
     .rule = PROGRESS_UNFILLABLE},
    {.what = "buyers renew a hold", .needs = GREEDY_LINES | GREEDY_HOLDS, .rule = PROGRESS_OVERDUE},
    {.what = "units are kept for an entry whose offer was withdrawn",
     .needs = GREEDY_LINES | GREEDY_KITS | GREEDY_OFFER_CHANGES,
     .rule = PROGRESS_NO_HOLD,
     .rare = true},
    {.what = "an entry gets only the smallest allowance of its pool, and is passed",
     .needs = GREEDY_LINES | GREEDY_KITS | GREEDY_ALLOWANCES,
     .rule = ORDER_DIRECT,
     .consequences = 1u << ORDER_TURN | 1u << PROGRESS_NO_HOLD},
    {.what = "an exchange takes a unit of the next sale",
     .needs = GREEDY_LINES | GREEDY_BUYER_EXCHANGES,
     .rule = ORDER_EXCHANGE_EARLY},
    {.what = "an exchange takes a unit that a larger request waits for",
     .needs = GREEDY_LINES | GREEDY_BUYER_EXCHANGES,
     .rule = ORDER_EXCHANGE},
    {.what = "a price rise buys more units",
     .needs = GREEDY_BUYER_EXCHANGES | GREEDY_PRICE_CHANGES,
     .rule = VALUE_MORE_UNITS},
    {.what = "a buyer's exchange reprices an order line that stays",
     .needs = GREEDY_BUYER_EXCHANGES | GREEDY_PRICE_CHANGES,
     .rule = VALUE_REPRICED,
     .consequences = 1u << VALUE_REFUND},
    {.what = "a staff member's exchange does the same",
     .needs = GREEDY_STAFF_EXCHANGES | GREEDY_PRICE_CHANGES,
     .rule = VALUE_REPRICED,
     .consequences = 1u << VALUE_REFUND},
    {.what = "a waived difference is spread over the order lines that stay",
     .needs = GREEDY_STAFF_EXCHANGES | GREEDY_WAIVERS,
     .rule = VALUE_REFUND},
    {.what = "a late payment exceeds the limits per user", .rule = LIMITS_EXCEEDED},
    {.what = "a late payment takes kept units",
     .needs = GREEDY_LINES | GREEDY_HOLDS,
     .rule = ORDER_HOLD,
     .rare = true},
    {.what = "an order line that is off offer spoils a swap beside it",
     .needs = GREEDY_OFFER_CHANGES,
     .rule = VALUE_SWAP,
     .rare = true},

    {.what = "refunded money buys more units",
     .needs = GREEDY_BUYER_EXCHANGES | GREEDY_AMOUNT_REFUNDS,
     .rule = VALUE_HELD_MONEY},
    {.what = "a discount buys more units",
     .needs = GREEDY_BUYER_EXCHANGES | GREEDY_EXTRAS,
     .rule = VALUE_HELD_MONEY},
    {.what = "a refunded price cut buys a dearer unit",
     .needs = GREEDY_BUYER_EXCHANGES | GREEDY_AMOUNT_REFUNDS | GREEDY_PRICE_CHANGES,
     .rule = VALUE_REFUNDED_MONEY},
    {.what = "a staff member's exchange refunds a price cut again",
     .needs = GREEDY_STAFF_EXCHANGES | GREEDY_AMOUNT_REFUNDS | GREEDY_PRICE_CHANGES,
     .rule = VALUE_REFUNDED_MONEY},
    {.what = "a return does the same",
     .needs = GREEDY_AMOUNT_REFUNDS | GREEDY_PRICE_CHANGES,
     .rule = VALUE_RETURN},
    {.what = "orders that have left memory do not count",
     .needs = GREEDY_RETENTION,
     .rule = LIMITS_OVER_TIME},
    {.what = "a pause ends a hold",
     .needs = GREEDY_LINES | GREEDY_HOLDS | GREEDY_PAUSES,
     .rule = ORDER_HOLD_PAUSED},
    {.what = "buyers of a closed sale take the stock of the next", .rule = ORDER_NEXT_SALE},
    {.what = "an exchange adds gifts in a closed sale",
     .needs = GREEDY_BUYER_EXCHANGES,
     .rule = VALUE_GIFTS},
    {.what = "a buyer cancels a gift that is being shipped", .rule = VALUE_CLOSED_GIFT},
    {.what = "an entry that cannot be filled blocks others",
     .needs = GREEDY_LINES,
     .rule = PROGRESS_BLOCKED},
};

static bool is_fault_of(const struct fault *fault, uint32_t format)
{
    return fairness_rule_format(fault->rule) == format + 1;
}

struct search {
    struct run_options run;
    uint64_t count;
    bool fixed_features, stops;
    const char *shown;                   /* the name of a rule; NULL: none */
    uint64_t found[ARRAY_COUNT(faults)]; /* in runs in which no other fault explains it */
    uint64_t silent[FAIRNESS_RULES]; /* decisions in runs in which no fault can break the rule */
    uint64_t unknown;
};

/* Returns how many known faults can break the rule in this run, and one of them. */
static uint32_t find_faults(const struct run_options *run, enum fairness_rule rule, size_t *one)
{
    uint32_t features = run->mixed ? GREEDY_ALL : run->features;
    uint32_t count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(faults); i++) {
        bool breaks = faults[i].rule == rule || (faults[i].consequences >> rule & 1) != 0;
        if (breaks && is_fault_of(&faults[i], run->format) && (faults[i].needs & ~features) == 0) {
            *one = i;
            count++;
        }
    }
    return count;
}

static void show(const struct run_options *run, const struct script *script,
                 enum fairness_rule rule)
{
    static struct script shrunk;
    struct trial t;
    shrunk = *script;
    script_shrink(&shrunk, rule);
    printf("%s: fairness-search --seed %" PRIu64
           " --count 1 --format %u --features %#x --mixed %d\n",
           fairness_rule_name(rule), run->seed, run->format, run->features, run->mixed);
    trial_begin(&t);
    t.prints = true;
    trial_continue(&t, &shrunk);
    trial_end(&t);
}

static void search_seed(struct search *s)
{
    static struct script script;
    struct trial t;
    if (!s->fixed_features) {
        struct prng prng = prng_init(~s->run.seed);
        s->run.features = (uint32_t)prng_below(&prng, GREEDY_ALL + 1);
        s->run.features |= prng_one_in(&prng, 2) ? (uint32_t)prng_below(&prng, GREEDY_ALL + 1) : 0;
    }
    trial_begin(&t);
    run_random(&s->run, &script, &t);
    for (enum fairness_rule rule = 0; rule < FAIRNESS_RULES; rule++) {
        size_t fault = 0;
        uint32_t count = find_faults(&s->run, rule, &fault);
        s->silent[rule] += count == 0 ? fairness_decisions(t.checker, rule) : 0;
        if ((t.broken >> rule & 1) == 0) {
            continue;
        }
        s->found[fault] += count == 1 && faults[fault].rule == rule;
        s->unknown += count == 0;
        if (s->shown != NULL ? strcmp(s->shown, fairness_rule_name(rule)) == 0 : count == 0) {
            show(&s->run, &script, rule);
        }
    }
    trial_end(&t);
}

/* Returns whether each known fault was found and, in the newest format, each rule had something to decide. */
static bool print_summary(const struct search *s)
{
    bool complete = true;
    for (size_t i = 0; i < ARRAY_COUNT(faults); i++) {
        if (!is_fault_of(&faults[i], s->run.format)) {
            continue;
        }
        printf("%-21s broken in %5" PRIu64 " runs: %s\n", fairness_rule_name(faults[i].rule),
               s->found[i], faults[i].what);
        complete = complete && (s->found[i] > 0 || faults[i].rare);
    }
    for (enum fairness_rule rule = 0; rule < FAIRNESS_RULES; rule++) {
        printf("%-21s decided %7" PRIu64 " times in runs without a known fault\n",
               fairness_rule_name(rule), s->silent[rule]);
        /* The search has no catalogue, so it leaves carts to the property test and the simulator. */
        bool must_decide = s->run.format == FORMAT_NEWEST && rule != ORDER_CART;
        complete = complete && (s->silent[rule] > 0 || !must_decide);
    }
    printf("%" PRIu64 " unknown violations in %" PRIu64 " runs\n", s->unknown, s->count);
    return complete;
}

static bool parse_option(struct search *s, const char *name, const char *text)
{
    char *end;
    uint64_t value = strtoull(text, &end, 0);
    if (strcmp(name, "--show") == 0) {
        s->shown = text;
        return true;
    }
    if (strcmp(name, "--seed") == 0) {
        s->run.seed = value;
    } else if (strcmp(name, "--count") == 0) {
        s->count = value;
    } else if (strcmp(name, "--format") == 0 && value >= GREEDY_FORMAT && value <= FORMAT_NEWEST) {
        s->run.format = (uint32_t)value;
    } else if (strcmp(name, "--features") == 0 && value <= GREEDY_ALL) {
        s->run.features = (uint32_t)value;
        s->fixed_features = true;
    } else if (strcmp(name, "--mixed") == 0) {
        s->run.mixed = value != 0;
    } else if (strcmp(name, "--stop") == 0) {
        s->stops = value != 0;
    } else {
        return false;
    }
    return end != text && *end == '\0';
}

int main(int argc, char **argv)
{
    struct search s = {.run = {.seed = 1, .format = FORMAT_NEWEST},
                       .count = (uint64_t)rounds_of(COUNT_COMPLETE)};
    for (int i = 1; i < argc; i += 2) {
        if (i + 1 == argc || !parse_option(&s, argv[i], argv[i + 1])) {
            fprintf(stderr, "usage: fairness-search [--seed N] [--count N] [--format N] "
                            "[--features MASK] [--show RULE] [--mixed 1] [--stop 1]\n");
            return 2;
        }
    }
    for (uint64_t i = 0; i < s.count; i++, s.run.seed++) {
        search_seed(&s);
        if (s.stops && s.unknown > 0) {
            return 1;
        }
    }
    bool complete = print_summary(&s);
    bool must_be_complete = s.count >= COUNT_COMPLETE && !s.fixed_features && !s.run.mixed;
    return s.unknown == 0 && (complete || !must_be_complete) ? 0 : 1;
}
