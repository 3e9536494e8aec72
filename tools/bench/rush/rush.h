/* rush: a sale for which far more people come than there are units, from the first look to the last payment.
 *
 * Each of them has a user, a token, a patience and moments of their own, and does what a buyer's page does:
 *
 *     LOOKS → WANTS ──→ PAYS → PAID
 *             │  ▲└───→ CANCELS → CANCELLED, or LAPSED: never pays. The unit comes back.
 *             ▼  │
 *     refused: comes again when the answer says so, or has no patience left → LEFT. The key is new, except after retry_same_key
 *     no answer: the same key again, without the mark of a first try, until the outcome is known
 *
 * People are many and connections few, as behind a proxy: who is due takes the next free connection, to whichever gateway.
 * In the end everybody who left is called again for units that are still free: so all of them must go.
 *
 * rush_request.c writes requests; rush_person.c is what somebody does with an answer;
 * rush_stage.c plays the whole; witness.c and rush_check.c judge it; rush_report.c tells it; rush.c has the options. */
#ifndef TOOLS_BENCH_RUSH_H
#define TOOLS_BENCH_RUSH_H

#include "tools/bench/gateways.h"
#include "tools/bench/run.h"
#include "tools/bench/rush/witness.h"
#include "tools/bench/usage.h"
#include "tools/bench/user_tokens.h"

enum person_stage {
    /* something is planned or under way */
    PERSON_LOOKS, /* at the sale */
    PERSON_WANTS, /* a unit: presses the button */
    PERSON_PAYS,  /* an order */
    PERSON_CANCELS,
    /* nothing will happen by itself any more */
    PERSON_PAID,
    PERSON_CANCELLED,
    PERSON_LAPSED, /* has an order and will never pay it */
    PERSON_LEFT,   /* without an order */
    PERSON_LOST,   /* nobody knows what became of the order: the run has failed */
};

struct rush_options {
    uint64_t people, units;
    uint64_t lead_ms, within_ms, patience_ms, payment_timeout_ms, limit_ms;
    uint64_t cancel_percent, lapse_percent; /* of the orders */
    bool ask_me;
    struct option_list gateways;
};

struct rush_order {
    uint64_t id;
    uint32_t expires_ms;  /* not before this, if nobody pays */
    uint32_t returned_ms; /* by then it has expired; 0 if its buyer means to pay or cancel */
};

/* Until the sale opens; until everybody has pressed the button once, before the leader is killed and after that; the rest. */
enum rush_phase { PHASE_BEFORE, PHASE_RUSH, PHASE_NEW_LEADER, PHASE_REST, PHASES };

/* A request in which only digits and the token change. */
struct rush_form {
    struct text text;
    size_t token_at, user_at, clicks_at; /* 0: it has none */
};
enum { FORM_LOOK, FORM_FIRST_TRY, FORM_REPEAT, FORMS };

struct rush {
    struct rush_options options;
    struct run run;
    struct gateways gateways;
    struct user_tokens tokens;
    struct rush_form forms[FORMS];
    struct witness witness;
    uint32_t opens_not_before_ms, opens_ms, end_ms;
    bool last_call;
    bool overdue; /* the time was over before everybody was done */
    /* the account */
    uint64_t pressed, left, cancelled, lapsed, paid, paid_late;
    struct rush_order *orders; /* by person.order */
    uint32_t granted;
    uint32_t swept,
        expired;          /* among the first `swept` orders, `expired` have returned their unit */
    uint32_t returned_ms; /* by then all unpaid orders have expired */
    uint32_t
        found_open_ms; /* when somebody first got an answer of the open sale; UINT32_MAX: not yet */
    uint64_t granted_early, not_open_late;
    uint32_t gone_ms; /* when the last unit was gone for the first time; 0: never */
    struct tally answers[PERSON_CANCELS + 1]; /* by what was asked */
    struct tally unexpected;                  /* refusals for which there was no reason */
    struct histogram latency_look;            /* ns, from the intended moment */
    /* of orders: from the intended moment; of those that were granted; from sending; between these two moments */
    struct histogram latency, latency_granted, latency_sent, late;
    /* what it costs */
    struct usage usage;
    enum rush_phase phase;
    struct {
        uint64_t requests, own_ns, time_ns;
    } phases[PHASES];
    uint64_t phase_ns, phase_own_ns; /* when it began */
    uint64_t tick_ns, paused_max_ns; /* how long this program did not look who is due */
    uint64_t rested_ns;              /* how long it had nothing to do, until that tick */
    /* In the rush, how long people waited because this program was late, and because all connections were in use. */
    uint64_t slow_ns, full_ns;
    uint64_t refused_before, refused_early; /* by the gateways alone */
    bool refused_known;
};

/* ---- rush_request.c ---- */

void rush_make_forms(struct rush *r);
/* Appends a form with the person's token and key. */
void rush_fill_form(const struct rush *r, unsigned form, uint32_t number, struct text *to);
/* The `write` of each action. */
void rush_write_look(struct crowd_call *call);
void rush_write_order(struct crowd_call *call);
void rush_write_payment(struct crowd_call *call);
void rush_write_cancellation(struct crowd_call *call);
/* Returns the number of a user's id; NOBODY: it is none of ours. */
uint32_t rush_find_person(const struct rush *r, const char *user);

/* ---- rush_person.c ---- */

extern const struct crowd_action rush_actions[];
void rush_begin_person(struct rush *r, uint32_t number);

/* ---- rush_stage.c ---- */

/* Returns 0, or -1 after saying why. */
int rush_play(struct rush *r);
/* What was used until now belongs to the phase that ends. */
void rush_begin_phase(struct rush *r, enum rush_phase phase);
/* Counts an order that was granted. */
void rush_granted(struct rush *r, const struct crowd_call *call);
/* The crowd's on_tick. */
void rush_tick(void *ctx, uint64_t now);

/* ---- rush_check.c, rush_report.c ---- */

/* Returns the number of figures that are wrong, or -1 when the cluster could not be asked. */
int rush_check(struct rush *r);
void rush_report(struct rush *r);
void rush_print_json(const struct rush *r, int wrong);

#endif
