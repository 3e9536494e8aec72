/* Owns: what this gateway knows of the claims that sales ask for.
 *
 * Happy path: the crowd looks at the sale before it opens → claims_learn → an order comes, its token has the
 * claims → the command says so, and is submitted. A sale that asks for nothing costs a look into a table.
 *
 * Failure modes: the token lacks a claim, or this gateway does not know what the sale asks for → the command is
 * submitted all the same: only the state machine knows whether the same was done before, which needs no claims.
 * Else it refuses the command, and keeps nothing. Then the gateway reads the sale if it has to, and submits the
 * command again or answers 403 CLAIM_REQUIRED. */
#include "gateway/api/upstream/claims.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/clock.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/order_requests.h"
#include "gateway/api/upstream/upstream.h"
#include "gateway/auth/token_claim.h"
#include "proto/command/command.h"

#define PLACES    1024 /* a power of two */
#define TRIES_MAX 4    /* the sale is changed each time, or the nodes disagree */

struct known_sale {
    char id[ID_SIZE_MAX + 1];
    uint64_t version;
    uint32_t claims_version; /* 0: it asks for nothing */
    struct command_claims claims;
    char names[SALE_CLAIMS_MAX][CLAIM_SIZE_MAX + 1];
};

struct claims {
    struct known_sale sales[PLACES];
};

struct claims *claims_create(void)
{
    struct claims *c = check_calloc(1, sizeof *c);
    return c;
}

void claims_destroy(struct claims *c)
{
    free(c);
}

static struct known_sale *place_of(struct gateway *g, struct str sale)
{
    return &g->claims->sales[XXH3_64bits(sale.ptr, sale.len) & (PLACES - 1)];
}

/* NULL: it asks for nothing, or nobody has told this gateway. */
static struct known_sale *find(struct gateway *g, struct str sale)
{
    struct known_sale *k = place_of(g, sale);
    return k->claims_version != 0 && str_equal(str_from(k->id), sale) ? k : NULL;
}

void claims_learn(struct gateway *g, const Holdfast__Sale *s)
{
    struct known_sale *k = place_of(g, str_from(s->id));
    bool same = strcmp(k->id, s->id) == 0;
    if (same ? s->version < k->version
             : s->n_claims == 0) { /* of a node that is behind; or nothing */
        return;
    }
    *k = (struct known_sale){.version = s->version, .claims_version = s->claims_version};
    str_copy(k->id, sizeof k->id, str_from(s->id));
    for (size_t i = 0; i < s->n_claims && i < SALE_CLAIMS_MAX; i++) {
        str_copy(k->names[i], sizeof k->names[i], str_from(s->claims[i]->name));
        k->claims.items[i] =
            (struct command_claim){str_from(k->names[i]), s->claims[i]->max_age_ms};
        k->claims.count++;
    }
}

void claims_forget(struct gateway *g, struct str sale, uint64_t version)
{
    struct known_sale *k = find(g, sale);
    if (k != NULL) {
        k->version = version; /* a copy from before the change is not learned again */
        k->claims_version = 0;
    }
}

static int64_t read_claim(const struct exchange *x, struct str name)
{
    return auth_claim(x->gateway->auth_cache, x->http.request.fields[FIELD_AUTHORIZATION], name);
}

/* The first claim that the caller's token lacks; NULL: none. k may be NULL. */
static const struct command_claim *find_lacking(const struct exchange *x,
                                                const struct known_sale *k, enum claim_fault *fault)
{
    int64_t leeway_ms = x->gateway->tokens.leeway_s * 1000;
    for (uint32_t i = 0; k != NULL && i < k->claims.count; i++) {
        const struct command_claim *c = &k->claims.items[i];
        *fault =
            token_claim_check(read_claim(x, c->name), c->max_age_ms, clock_wall_ms(), leeway_ms);
        if (*fault != CLAIM_GOOD) {
            return c;
        }
    }
    return NULL;
}

/* ---- what a buyer's page should know early ---- */

/* When the user can do something for which a claim is asked; 0: that is not to be seen. */
static int64_t next_use_ms(struct buyer_status s, int64_t now_ms)
{
    switch (s.state) {
    case BUYER_ELIGIBILITY:
    case BUYER_OPEN:
    case BUYER_SOLD_OUT:
    case BUYER_EXPIRED:
    case BUYER_PAUSED:
        return now_ms;
    case BUYER_SOON:
    case BUYER_GRANTED:
    case BUYER_WAITING:
        return s.until_ms == 0 || s.until_ms > now_ms ? s.until_ms : now_ms;
    case BUYER_EXHAUSTED:
    case BUYER_LINE:
    case BUYER_DRAW:
    case BUYER_NOT_DRAWN:
    case BUYER_TURN:
    case BUYER_PENDING:
    case BUYER_PAID:
    case BUYER_DENIED:
    case BUYER_CLOSED:
    case BUYER_STATES:
        return 0;
    }
    CHECK_UNREACHABLE();
}

const char *claims_needed(const struct exchange *x, const Holdfast__Sale *s,
                          struct buyer_status status, int64_t now_ms)
{
    int64_t use_ms = next_use_ms(status, now_ms), wall_ms = clock_wall_ms();
    for (size_t i = 0; use_ms != 0 && i < s->n_claims; i++) {
        const Holdfast__TokenClaim *c = s->claims[i];
        if (token_claim_is_needed(read_claim(x, str_from(c->name)), c->max_age_ms, wall_ms,
                                  wall_ms + (use_ms - now_ms),
                                  x->gateway->tokens.leeway_s * 1000)) {
            return c->name;
        }
    }
    return NULL;
}

int64_t claims_change_ms(const struct exchange *x, const Holdfast__Sale *s,
                         struct buyer_status status, int64_t now_ms)
{
    int64_t use_ms = next_use_ms(status, now_ms);
    int64_t first_ms = INT64_MAX;
    for (size_t i = 0; use_ms != 0 && i < s->n_claims; i++) {
        int64_t max_age_ms = (int64_t)s->claims[i]->max_age_ms;
        int64_t change_ms = use_ms - max_age_ms / 2; /* nobody is asked earlier */
        if (change_ms <= now_ms) {
            change_ms = read_claim(x, str_from(s->claims[i]->name)) + max_age_ms;
        }
        if (max_age_ms != 0 && change_ms > now_ms && change_ms < first_ms) {
            first_ms = change_ms;
        }
    }
    return first_ms;
}

/* ---- commands ---- */

static struct str sale_of(const struct command *c)
{
    return c->kind == COMMAND_ORDER_PLACE  ? c->order_place.sale
           : c->kind == COMMAND_LINE_ENTER ? c->line.sale
                                           : c->eligibility.sale;
}

/* For which version of the sale the caller's token was checked; 0: for none. */
static uint32_t checked_version(const struct exchange *x, const struct command *c)
{
    enum claim_fault fault;
    const struct known_sale *k = x->caller.role == ROLE_USER ? find(x->gateway, sale_of(c)) : NULL;
    return k != NULL && find_lacking(x, k, &fault) == NULL ? k->claims_version : 0;
}

static void read_command(const struct exchange *x, struct command *c)
{
    CHECK(command_decode(c, x->command.bytes, x->command.size) == 0);
}

static void put_fields(struct json_writer *w, const struct lacking_claim *c)
{
    json_put(w, "claim", text, str_from(c->name));
    if (c->max_age_ms != 0) {
        json_put(w, "max_age_ms", uint, c->max_age_ms);
    }
}

static void answer(struct exchange *x, const struct lacking_claim *c)
{
    struct json_writer w = problem_begin(x, PROBLEM_CLAIM_REQUIRED, claim_fault_detail(c->fault));
    put_fields(&w, c);
    problem_end(x, &w, PROBLEM_CLAIM_REQUIRED);
}

void claims_write_problem(struct json_writer *w, const struct lacking_claim *c)
{
    problem_open(w, PROBLEM_CLAIM_REQUIRED, claim_fault_detail(c->fault));
    put_fields(w, c);
    json_object_end(w);
}

/* The token has what the sale asks for, or it is refused. r: what the cluster said. */
static void settle(struct exchange *x, const struct reply *r)
{
    struct command c;
    enum claim_fault fault;
    read_command(x, &c);
    const struct command_claim *claim = find_lacking(x, find(x->gateway, sale_of(&c)), &fault);
    if (claim == NULL) {
        claims_submit(x, &c, x->command.how, x->command.done);
        return;
    }
    struct lacking_claim lacking = {.fault = fault, .max_age_ms = claim->max_age_ms};
    CHECK(str_copy(lacking.name, sizeof lacking.name, claim->name));
    x->gateway->orders[RESULT_CLAIM_REQUIRED] += c.kind == COMMAND_ORDER_PLACE ? 1 : 0;
    if (x->tracked != NULL) {
        order_requests_finish_lacking(x, r, &lacking);
    }
    if (!x->http.answered) {
        answer(x, &lacking);
    }
}

static void cannot_read(struct exchange *x)
{
    if (x->tracked != NULL) {
        order_requests_finish(x, CLIENT_NO_LEADER, NULL);
    }
    if (!x->http.answered) {
        problem_send_retry(x, PROBLEM_NO_LEADER,
                           "The request was not executed. Try again with the same key.", 1000);
    }
}

static void sale_read(struct exchange *x, const Holdfast__Response *response)
{
    if (!upstream_is_there(response)) {
        cannot_read(x);
        return;
    }
    const struct reply refusal = {.result = RESULT_CLAIM_REQUIRED, .index = response->index};
    claims_learn(x->gateway, response->sales->items[0]);
    settle(x, &refusal);
}

/* The state machine lets nobody in whose token was not checked for what the sale asks for now. */
static bool look(struct exchange *x, const struct reply *r)
{
    struct command c;
    if (r->result != RESULT_CLAIM_REQUIRED) {
        return false;
    }
    read_command(x, &c);
    const struct known_sale *k = find(x->gateway, sale_of(&c));
    x->log_index = r->index;
    if (++x->claims_tries > TRIES_MAX) {
        cannot_read(x);
    } else if (k != NULL && k->claims_version == (uint32_t)r->version) {
        settle(x, r);
    } else {
        Holdfast__GetSale get = HOLDFAST__GET_SALE__INIT;
        char id[ID_SIZE_MAX + 1];
        CHECK(str_copy(id, sizeof id, sale_of(&c)));
        get.id = id;
        upstream_read(x, HOLDFAST__REQUEST__BODY_GET_SALE, &get, UPSTREAM_NEWEST | UPSTREAM_ALL,
                      sale_read);
    }
    return true;
}

void claims_submit(struct exchange *x, struct command *c, unsigned how, exchange_reply_cb done)
{
    c->claims_version = checked_version(x, c);
    x->command.on_refusal = look;
    upstream_submit_how(x, c, how, done);
}
