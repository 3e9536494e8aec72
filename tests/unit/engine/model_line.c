/* The line of a sale and its draw: entries, and the turns after the commands of a batch. */
#include "tests/unit/engine/model_commands.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/check.h"

#define TURNS_MAX 256 /* the engine's */

/* ---- who waits ---- */

static bool is_closed_draw(const struct model *m, int sale)
{
    const struct model_sale *s = &m->sales[sale];
    return s->now.draws_ms != 0 && (s->stage != DRAW_OPEN || m->time >= s->now.draws_ms);
}

static bool has_rank(const struct model_member *x)
{
    return !x->gone && x->entry.state == ENTRY_WAITING && x->entry.ranked;
}

int model_entry_part(const struct model *m, const struct model_entry *x)
{
    return m->skus[x->sku].parts[0];
}

static int64_t entry_units(const struct model *m, const struct model_entry *x)
{
    return (int64_t)x->quantity * m->skus[x->sku].takes[model_entry_part(m, x)];
}

static bool waits_for(const struct model *m, int member, int sku)
{
    return has_rank(&m->members[member]) && m->skus[m->members[member].entry.sku].takes[sku] > 0;
}

static bool is_waited_for(const struct model *m, int sku)
{
    for (int i = 0; i < m->members_count; i++) {
        if (waits_for(m, i, sku)) {
            return true;
        }
    }
    return false;
}

enum entry_state model_entry_state(const struct model *m, int member)
{
    const struct model_member *x = &m->members[member];
    bool sells =
        model_phase(m, x->sale) != SALE_CLOSED && model_offer_of(m, x->sale, x->entry.sku) >= 0;
    return x->entry.state == ENTRY_WAITING && !sells ? ENTRY_OVER : x->entry.state;
}

bool model_is_ahead(const struct model *m, int a, int b)
{
    const struct model_entry *x = &m->members[a].entry, *y = &m->members[b].entry;
    return x->rank != y->rank ? x->rank < y->rank : x->id < y->id;
}

int model_waiting(const struct model *m, int sale)
{
    int count = 0;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        count += !x->gone && x->sale == sale && x->entry.state == ENTRY_WAITING ? 1 : 0;
    }
    return count;
}

static int count_draw(const struct model *m, int sale)
{
    int count = 0;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        count += !x->gone && x->sale == sale && x->entry.in_draw ? 1 : 0;
    }
    return count;
}

static void note_on_sale(struct model *m, int part, struct model_turn t)
{
    m->skus[part].on_sale = model_available(m, part);
    m->skus[part].kept = t.units;
    m->skus[part].kept_until = t.until;
    m->skus[part].kept_left = t.paused ? t.until - m->time : 0;
}

/* Somebody waits for its parts whose sale goes on, or may. Older formats know only the first part. */
static void wake(struct model *m, int sku)
{
    for (uint32_t i = 0; i < (m->format >= 6 ? m->skus[sku].parts_count : 1); i++) {
        int part = m->skus[sku].parts[i];
        if (!is_waited_for(m, part)) {
            continue;
        }
        if (!m->skus[part].has_turns) {
            note_on_sale(m, part, (struct model_turn){.member = -1, .kept_for = -1});
        }
        m->skus[part].has_turns = true;
        m->skus[part].turns = m->time;
    }
}

void model_look(struct model *m, int sku)
{
    if (m->skus[sku].has_turns) { /* else only sales that are over have entries for it */
        m->skus[sku].turns = m->time;
    }
}

void model_units_moved(struct model *m, int part)
{
    for (int i = 0; i < m->members_count && m->skus[part].has_turns; i++) {
        const struct model_sku *s = &m->skus[m->members[i].entry.sku];
        for (uint32_t p = 0; waits_for(m, i, part) && p < s->parts_count; p++) {
            model_look(m, s->parts[p]);
        }
    }
}

void model_units_returned(struct model *m, int sku)
{
    model_look(m, sku);
    for (int i = 0; i < m->members_count && m->skus[sku].has_turns; i++) {
        if (waits_for(m, i, sku) && m->members[i].entry.keep == KEEP_LAPSED) {
            m->members[i].entry.keep = KEEP_NOT_BEGUN;
            m->reached[PATH_LINE_KEPT_AGAIN]++;
        }
    }
}

void model_look_at_sale(struct model *m, int sale)
{
    for (int i = 0; i < m->sales[sale].now.offers_count; i++) {
        wake(m, model_find_sku(m, m->sales[sale].now.offers[i].sku));
    }
}

static void end_entry(struct model *m, int member, enum entry_state state)
{
    struct model_member *x = &m->members[member];
    const struct model_sku *s = &m->skus[x->entry.sku];
    bool ranked = x->entry.ranked;
    x->entry.state = state;
    x->entry.ranked = false;
    x->entry.in_draw = x->entry.in_draw && is_closed_draw(m, x->sale);
    for (uint32_t i = 0; i < s->parts_count; i++) {
        if (!is_waited_for(m, s->parts[i])) {
            m->skus[s->parts[i]].has_turns = false;
        } else if ((ranked && m->sales[x->sale].now.line_hold_ms != 0) ||
                   model_is_idle(m, x->sale)) {
            model_look(m, s->parts[i]); /* another entry may be the first now */
        }
    }
}

void model_entry_forget(struct model *m, int member)
{
    if (m->members[member].entry.state == ENTRY_WAITING) {
        end_entry(m, member, ENTRY_LEFT);
    }
    m->members[member].entry = (struct model_entry){.state = ENTRY_NONE};
}

/* ---- commands ---- */

static uint64_t make_id(const struct model *m, uint64_t arrival)
{
    uint8_t text[24], hash[crypto_hash_sha256_BYTES];
    memcpy(text, m->hash_seed, 16);
    store_u64(text + 16, arrival);
    crypto_hash_sha256(hash, text, sizeof text);
    return load_u64(hash);
}

enum result model_enter(struct model *m, const struct model_order *o, const uint32_t *mention,
                        struct reply *r)
{
    int member = model_find_member(m, o->sale, o->user);
    const struct command_sale *d = &m->sales[o->sale].now;
    enum sale_phase phase = model_phase(m, o->sale);
    if (member >= 0 && model_entry_state(m, member) == ENTRY_WAITING) {
        const struct model_entry *x = &m->members[member].entry;
        bool same = x->sku == o->lines[0].sku && x->quantity == o->lines[0].quantity;
        r->token = x->id;
        r->created_ms = x->entered;
        r->flags |= same ? REPLY_EXISTED : 0;
        return same ? RESULT_OK : RESULT_IN_LINE;
    }
    if (phase == SALE_CLOSED || phase == SALE_PAUSED) {
        r->sale_phase = (uint8_t)phase;
        return phase == SALE_CLOSED ? RESULT_SALE_CLOSED : RESULT_SALE_PAUSED;
    }
    if (d->allocation == ALLOCATION_FIRST_COME && phase != SALE_OPEN) {
        r->sale_phase = (uint8_t)phase;
        r->opens_ms = d->opens_ms;
        return RESULT_SALE_NOT_OPEN;
    }
    if (d->allocation == ALLOCATION_DRAW && is_closed_draw(m, o->sale)) {
        r->expires_ms = d->draws_ms;
        return RESULT_LINE_CLOSED;
    }
    if (m->skus[o->lines[0].sku].parts_count > 1 && m->format < 6) {
        r->detail = HAS_PARTS_NO_LINE;
        return RESULT_SKU_HAS_PARTS;
    }
    enum result refusal = model_check_user(m, o, NULL, mention, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    if (m->users[o->user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (member < 0 && model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    member = model_member_of(m, o->sale, o->user);
    model_entry_forget(m, member);
    uint64_t arrival = m->index << 12 | m->position;
    bool draws = d->allocation == ALLOCATION_DRAW;
    m->members[member].entry = (struct model_entry){.state = ENTRY_WAITING,
                                                    .id = make_id(m, arrival),
                                                    .sku = o->lines[0].sku,
                                                    .quantity = o->lines[0].quantity,
                                                    .entered = m->time,
                                                    .rank = draws ? 0 : arrival,
                                                    .ranked = !draws,
                                                    .in_draw = draws};
    if (!draws) {
        wake(m, m->members[member].entry.sku);
    }
    r->token = m->members[member].entry.id;
    r->created_ms = m->time;
    return RESULT_OK;
}

enum result model_line_leave(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->line.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    int member = model_find_member(m, sale, model_find_user(m, c->line.user));
    enum entry_state state = member >= 0 ? m->members[member].entry.state : ENTRY_NONE;
    if (state != ENTRY_WAITING && state != ENTRY_LEFT) {
        r->order = member >= 0 ? m->members[member].entry.order : 0;
        return model_not_found(r, SUBJECT_ENTRY);
    }
    r->token = m->members[member].entry.id;
    r->created_ms = m->members[member].entry.entered;
    if (state == ENTRY_WAITING) {
        end_entry(m, member, ENTRY_LEFT);
    }
    return RESULT_OK;
}

enum result model_sale_draw(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->sale_draw.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    struct model_sale *s = &m->sales[sale];
    if (s->now.allocation != ALLOCATION_DRAW) {
        return model_not_found(r, SUBJECT_DRAW);
    }
    r->version = s->version;
    if (s->value.len > 0) {
        return str_equal(s->value, c->sale_draw.value) ? RESULT_OK : RESULT_DRAWN;
    }
    if (s->stage != DRAW_SEALED) {
        r->opens_ms = s->now.draws_ms;
        return RESULT_NOT_DRAWN;
    }
    s->value = c->sale_draw.value;
    s->stage = DRAW_RANKING;
    model_change_state(m, sale, c, c->sale_draw.by);
    r->version = s->version;
    return RESULT_OK;
}

bool model_spoils_draw(const struct model *m, int sale, const struct command_sale *next)
{
    const struct command_sale *old = &m->sales[sale].now;
    bool draws = old->allocation == ALLOCATION_DRAW, will = next->allocation == ALLOCATION_DRAW;
    if (draws != will) {
        return count_draw(m, sale) > 0 || model_waiting(m, sale) > 0;
    }
    return draws && !model_same_draw(old, next) && is_closed_draw(m, sale) &&
           count_draw(m, sale) > 0;
}

/* ---- draws ---- */

static void seal(struct model *m, int sale)
{
    struct model_sale *s = &m->sales[sale];
    crypto_hash_sha256_state hash;
    crypto_hash_sha256_init(&hash);
    uint64_t last = 0;
    s->entries = 0;
    for (int left = count_draw(m, sale); left > 0; left--, s->entries++) { /* the next larger id */
        uint64_t next = UINT64_MAX;
        for (int i = 0; i < m->members_count; i++) {
            const struct model_member *x = &m->members[i];
            bool takes_part = !x->gone && x->sale == sale && x->entry.in_draw;
            next = takes_part && x->entry.id > last && x->entry.id < next ? x->entry.id : next;
        }
        char line[18];
        snprintf(line, sizeof line, "%016" PRIx64 "\n", next);
        crypto_hash_sha256_update(&hash, (const uint8_t *)line, 17);
        last = next;
    }
    crypto_hash_sha256_final(&hash, s->seal);
    s->stage = DRAW_SEALED;
}

static void rank(struct model *m, int sale)
{
    struct model_sale *s = &m->sales[sale];
    for (int i = 0; i < m->members_count; i++) {
        struct model_member *x = &m->members[i];
        if (x->gone || x->sale != sale || !x->entry.in_draw || x->entry.state != ENTRY_WAITING) {
            continue;
        }
        char text[256];
        uint8_t hash[crypto_hash_sha256_BYTES];
        int size = snprintf(text, sizeof text, "%.*s\n%.*s\n%016" PRIx64, (int)s->value.len,
                            s->value.ptr, (int)s->now.id.len, s->now.id.ptr, x->entry.id);
        crypto_hash_sha256(hash, (const uint8_t *)text, (unsigned long long)size);
        x->entry.rank = 0;
        for (int k = 0; k < 8; k++) {
            x->entry.rank = x->entry.rank << 8 | hash[k];
        }
        m->reached[PATH_DRAW_CONTESTED] += is_waited_for(m, model_entry_part(m, &x->entry));
        x->entry.ranked = true;
        wake(m, x->entry.sku);
    }
    s->stage = DRAW_DONE;
    model_look_at_sale(m, sale);
    for (int i = 0; i < s->now.offers_count && s->now.line_hold_ms != 0; i++) {
        const struct model_sku *offered = &m->skus[model_find_sku(m, s->now.offers[i].sku)];
        for (uint32_t p = 0; p < offered->parts_count; p++) {
            m->skus[offered->parts[p]].on_sale = INT64_MIN / 2; /* all its units are new */
        }
    }
}

/* The draw that goes on next; -1: none. */
static int first_draw(const struct model *m)
{
    int best = -1;
    for (int i = 0; i < m->sales_count; i++) {
        const struct model_sale *s = &m->sales[i];
        bool goes_on = s->now.allocation == ALLOCATION_DRAW && s->stage != DRAW_SEALED &&
                       s->stage != DRAW_DONE;
        if (goes_on && (best < 0 || s->now.draws_ms < m->sales[best].now.draws_ms)) {
            best = i;
        }
    }
    return best;
}

/* ---- turns ---- */

/* The first entry of a sale that wants no more than so many units of this SKU; -1: none. */
static int first_entry(const struct model *m, int sale, int sku, int64_t units)
{
    int best = -1;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        if (x->sale == sale && waits_for(m, i, sku) && entry_units(m, &x->entry) <= units &&
            (best < 0 || model_is_ahead(m, i, best))) {
            best = i;
        }
    }
    return best;
}

/* The units that a waiting line can get. Of the offers that share it, the smallest allowance counts. */
static int64_t free_for_line(const struct model *m, int sale, int sku)
{
    const struct command_sale *d = &m->sales[sale].now;
    int64_t allowance = -1;
    for (int i = 0; i < d->offers_count; i++) {
        const struct model_sku *s = &m->skus[model_find_sku(m, d->offers[i].sku)];
        int64_t own = (int64_t)d->offers[i].oversell_allowance * s->takes[sku];
        if (s->parts_count == 1 && s->parts[0] == sku && (allowance < 0 || own < allowance)) {
            allowance = own;
        }
    }
    return allowance < 0 ? 0 : model_available(m, sku) + allowance;
}

/* Until when the free units are kept for the first entry of a sale; 0: they are not. */
static int64_t kept_until(const struct model *m, int first, int64_t free)
{
    const struct model_entry *x = &m->members[first].entry;
    const struct command_sale *d = &m->sales[m->members[first].sale].now;
    int64_t lacking = entry_units(m, x) - free;
    int64_t until = (x->keep == KEEP_RUNS ? x->kept_since : m->time) + (int64_t)d->line_hold_ms;
    bool worth_it = free > 0 && lacking > 0;
    return worth_it && x->keep != KEEP_LAPSED && m->time < until && until < d->closes_ms ? until
                                                                                         : 0;
}

struct turn {
    int member,
        kept_for; /* whose turn it is, or else for whom the free units are kept; -1: nobody */
    int64_t next; /* if it is nobody's turn: when that may change */
    int64_t until;
};

static struct turn find_older_turn(const struct model *m, int sku)
{
    struct turn t = {-1, -1, INT64_MAX, 0};
    for (int sale = 0; sale < m->sales_count && t.member < 0 && t.kept_for < 0; sale++) {
        const struct command_sale *d = &m->sales[sale].now;
        enum sale_phase phase = model_phase(m, sale);
        int first = first_entry(m, sale, sku, INT64_MAX);
        if (first < 0 || phase == SALE_CLOSED) {
            continue;
        }
        int64_t change = m->time < d->opens_ms ? d->opens_ms : d->closes_ms;
        bool draws = d->allocation == ALLOCATION_DRAW && m->sales[sale].stage != DRAW_DONE;
        if (phase == SALE_OPEN && !d->draft && !draws) {
            int64_t free = free_for_line(m, sale, sku), until = kept_until(m, first, free);
            t.kept_for = until != 0 ? first : -1;
            t.member = until != 0 ? -1 : first_entry(m, sale, sku, free);
            change = until != 0 ? until : change;
            t.until = until;
        }
        t.next = change < t.next ? change : t.next;
    }
    return t;
}

static struct model_turn find_turn(const struct model *m, int part)
{
    if (m->format >= 6) {
        return model_find_turn(m, part);
    }
    struct turn t = find_older_turn(m, part);
    return (struct model_turn){t.member, t.kept_for, t.kept_for >= 0 ? INT64_MAX / 2 : 0, t.until};
}

/* When a sale with entries for the part opens or closes next, or units are no longer kept. */
static int64_t next_look(const struct model *m, int part, struct model_turn t)
{
    if (m->format < 6) {
        return find_older_turn(m, part).next;
    }
    int64_t next = t.kept_for >= 0 && !t.paused ? t.until : INT64_MAX;
    for (int i = 0; i < m->members_count; i++) {
        const struct command_sale *d = &m->sales[m->members[i].sale].now;
        int64_t change = m->time < d->opens_ms ? d->opens_ms : d->closes_ms;
        if (waits_for(m, i, part) && model_phase(m, m->members[i].sale) != SALE_CLOSED &&
            change < next) {
            next = change;
        }
    }
    for (int sale = 0; next != INT64_MAX && sale < m->sales_count; sale++) {
        const struct command_sale *d = &m->sales[sale].now;
        for (int i = 0; model_is_idle(m, sale) && i < d->offers_count; i++) {
            if (m->skus[model_find_sku(m, d->offers[i].sku)].takes[part] > 0 &&
                d->closes_ms < next) {
                next = d->closes_ms;
            }
        }
    }
    return next;
}

int64_t model_left_by_entries(const struct model *m, int part, int64_t free)
{
    struct model_turn t = m->format >= 6 ? model_find_claim(m, part) : find_turn(m, part);
    return t.member >= 0 ? 0 : t.kept_for >= 0 && t.spare < free ? t.spare : free;
}

int64_t model_offer_kept(const struct model *m, int sale, int sku, uint32_t allowance)
{
    int64_t free = model_offer_free(m, sku, allowance), left = free;
    for (uint32_t i = 0; free > 0 && i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        struct model_turn t = find_turn(m, part);
        bool is_kept = m->skus[part].has_turns && t.kept_for >= 0;
        int64_t made = is_kept ? model_makes(m, sku, part, t.spare) : free;
        left = made < left ? made : left;
        int64_t awaited = model_sells(m, sale) ? model_units_awaited_elsewhere(m, part, sale) : 0;
        int64_t spare = model_available(m, part) - awaited;
        made = awaited > 0 ? model_makes(m, sku, part, spare > 0 ? spare : 0) : free;
        left = made < left ? made : left;
    }
    return free - left;
}

void model_turns_change_rules(struct model *m)
{
    for (int part = 0; part < m->skus_count; part++) {
        if (m->skus[part].has_turns) {
            if (m->format < 6) {
                note_on_sale(m, part, find_turn(m, part));
            }
            model_look(m, part);
        }
    }
}

/* It is nobody's turn: the time for which units are kept begins, or is over. */
static void note_keeping(struct model *m, int sku, int kept_for)
{
    for (int i = 0; i < m->members_count; i++) {
        struct model_entry *x = &m->members[i].entry;
        if (i == kept_for && x->keep == KEEP_NOT_BEGUN) {
            x->keep = KEEP_RUNS;
            x->kept_since = m->time;
            m->reached[PATH_LINE_KEPT]++;
        } else if (i != kept_for && waits_for(m, i, sku) && x->keep == KEEP_RUNS) {
            x->keep = KEEP_LAPSED;
            m->reached[PATH_LINE_LAPSED]++;
        }
    }
}

static int first_sku(const struct model *m)
{
    int best = -1;
    if (!model_room_beside_margin(m, 2) || m->order_slots.live == m->limits.orders_max) {
        return -1;
    }
    for (int i = 0; i < m->skus_count; i++) {
        const struct model_sku *s = &m->skus[i];
        best = s->has_turns && (best < 0 || s->turns < m->skus[best].turns) ? i : best;
    }
    return best;
}

static void take_turn(struct model *m, int member)
{
    struct model_member *x = &m->members[member];
    struct model_order o = {.sale = x->sale, .user = x->user, .texts = {STR_LITERAL("")}};
    o.lines_count = 1;
    o.lines[0].sku = x->entry.sku;
    o.lines[0].quantity = x->entry.quantity;
    o.from_line = o.has_turn = o.keyless = true;
    o.instant = m->format >= 7 && !x->entry.in_draw && x->entry.rank >> 12 == m->index;
    uint64_t id = model_place_turn(m, &o);
    end_entry(m, member, id != 0 ? ENTRY_ORDERED : ENTRY_OVER);
    x->entry.order = id;
    m->reached[PATH_PARTS_TURN] += id != 0 && m->skus[x->entry.sku].has_parts;
    m->reached[PATH_KIT_TURN] += id != 0 && m->skus[x->entry.sku].parts_count > 1;
    m->reached[PATH_LINE_SERVED] += id != 0 && x->entry.keep == KEEP_RUNS;
}

void model_end_batch(struct model *m, uint32_t commands)
{
    int sale = first_draw(m);
    if (sale >= 0 && m->sales[sale].now.draws_ms <= m->time) {
        (m->sales[sale].stage == DRAW_RANKING ? rank : seal)(m, sale);
    }
    if (m->began_on_hold || m->is_on_hold) {
        return;
    }
    CHECK(commands <= BATCH_COMMANDS_MAX - TURNS_MAX);
    m->position = BATCH_COMMANDS_MAX - TURNS_MAX;
    for (int sku; (sku = first_sku(m)) >= 0 && m->skus[sku].turns <= m->time;) {
        struct model_turn t = find_turn(m, sku);
        if (t.member >= 0) {
            take_turn(m, t.member);
            m->position++;
            continue;
        }
        m->skus[sku].turns = next_look(m, sku, t);
        m->skus[sku].has_turns = m->skus[sku].turns != INT64_MAX;
        if (m->format >= 6) {
            m->reached[PATH_LINE_KEPT_NEW] += t.kept_for >= 0;
            m->reached[PATH_LINE_KEPT_SOME] += t.kept_for >= 0 && t.units < model_available(m, sku);
            m->reached[PATH_LINE_KEPT_PAUSED] += t.paused;
            note_on_sale(m, sku, t);
            if (m->format >= 7 && find_turn(m, sku).kept_for != t.kept_for) {
                m->skus[sku].turns = m->time;
            }
        } else if (m->skus[sku].has_turns) {
            note_keeping(m, sku, t.kept_for);
        }
    }
}

int64_t model_line_due(const struct model *m)
{
    int sale = first_draw(m), sku = first_sku(m);
    int64_t draw = sale >= 0 ? m->sales[sale].now.draws_ms : INT64_MAX;
    return sku >= 0 && m->skus[sku].turns < draw ? m->skus[sku].turns : draw;
}
